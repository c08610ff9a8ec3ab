//! Joining, ordering and paying. `mixed_features::baskets` covers declines, late payments and canceled performances.

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::checkout::basket::BasketRefusal;
use marquee_ledger::checkout::input::Checkout;
use marquee_ledger::command::{AreaRequest, HoldRequest, Holder, PaymentResult, Selection};
use marquee_ledger::orders::order::OrderStatus::{AwaitingPayment, Booked, Declined, Unfulfilled};
use marquee_ledger::orders::order::PaymentStatus;
use marquee_ledger::payments::connected_charge::ConnectedCharge;
use marquee_ledger::pricing::{PricingRefusal, QuantityLimits, Question};
use marquee_ledger::{Command, HoldId, Options, OrganizationId, Refusal};

use super::{DAY_MS, MINUTE_MS, Shop, basket, by_transfer, performance, seat_request, terms};
use crate::fixture::{self, START_MS, VENUE};
use crate::pricing::order_lines::sale::{off, sale};

fn standing(index: usize, quantity: u16) -> HoldRequest {
    let selection = Selection::Areas(vec![AreaRequest { area: 0, concession: 0, quantity }]);
    HoldRequest { selection, ..seat_request(index, 0) }
}

fn refused(hold: HoldId, refusal: Refusal) -> Refusal {
    Refusal::Basket(BasketRefusal::Hold { hold, refusal: Box::new(refusal) })
}

#[test]
fn one_charge_pays_the_quoted_total_with_one_order_fee_and_one_operator_fee() {
    let mut shop = Shop::new();
    let holds = shop.fill(0);
    let quoted = shop.0.read(|reader| {
        let mut holds = holds.map(|id| reader.hold(id).unwrap().unwrap());
        reader.price_basket(&mut holds).unwrap();
        holds.map(|hold| hold.total())
    });
    assert_eq!(quoted, [1_000, 2_600, 3_000]);

    let mut request = basket(&holds);
    request.payment.checkout =
        Some(Box::new(Checkout { expected_total: Some(6_300), ..Checkout::default() }));
    let refusal = shop.place(request.clone()).unwrap_err();
    assert!(matches!(refusal, Refusal::Pricing(PricingRefusal::TotalChanged(_))));
    request.payment.checkout =
        Some(Box::new(Checkout { expected_total: Some(6_600), ..Checkout::default() }));
    let account = "acct".to_owned();
    request.payment.connected =
        Some(Box::new(ConnectedCharge { account, basis_points: 100, fixed: 30, step: 1, fee: 0 }));
    let placed = shop.place(request).unwrap();
    assert_eq!(shop.charges(), [(placed.first_order, 6_600)]);
    assert_eq!(shop.each(&placed, |order| order.choice.connected.as_ref().unwrap().fee), [96, 0, 0]);

    let url = "https://bank.example".to_owned();
    let result = PaymentResult::ActionRequired { intent: "pi".to_owned(), url: url.clone() };
    shop.apply(Command::SettlePayment { order: placed.first_order, result }).unwrap();
    assert_eq!(shop.order(placed.orders[2]).payment, PaymentStatus::ActionRequired { url });
    assert_eq!(shop.apply(fixture::capture_command(placed.orders[2], 3_000)), Err(Refusal::UnknownOrder));
    shop.capture(&placed);
    assert_eq!(shop.statuses(&placed), [Booked; 3]);
    assert_eq!(shop.each(&placed, marquee_ledger::Order::net_revenue), quoted);
}

#[test]
fn joined_holds_share_their_expiry_for_half_an_hour_and_count_as_one() {
    let mut shop = Shop::with_options(Options { holds_per_holder_max: 2, ..Options::default() });
    let mut holds = vec![shop.hold(seat_request(0, 0)).unwrap()];
    for (index, minutes) in [(1, 19), (2, 28), (3, 30)] {
        shop.wait(9 * MINUTE_MS);
        holds.push(shop.hold(seat_request(index, 0)).unwrap());
        assert_eq!(shop.join(&holds, false), Ok(START_MS + minutes * MINUTE_MS));
    }
    assert_eq!(shop.join(&holds, true), Err(Refusal::NotExtendable));
    shop.0.reopen();
    shop.hold(seat_request(0, 1)).unwrap();
    assert_eq!(shop.hold(seat_request(0, 2)), Err(Refusal::TooManyHolds { max: 2 }));
    shop.wait(3 * MINUTE_MS);
    assert_eq!(shop.place(basket(&holds)), Err(refused(holds[0], Refusal::UnknownHold)));
}

#[test]
fn an_invalid_basket_orders_nothing() {
    let mut shop = Shop::new();
    let events = vec![(terms(0).event, OrganizationId(1)), (terms(3).event, OrganizationId(2))];
    shop.submit(&Command::RecordSellers { venue: VENUE, venue_owner: OrganizationId(1), events }).unwrap();
    let holds = [0, 1, 2, 3].map(|index| shop.hold(standing(index, 67)).unwrap());
    let elsewhere = HoldId::from_parts(1, VENUE + 1, 1);
    for (listed, refusal) in [
        (Vec::new(), BasketRefusal::HoldCount),
        (vec![holds[0]; 21], BasketRefusal::HoldCount),
        (vec![holds[0]; 2], BasketRefusal::Duplicate(holds[0])),
        (holds[..3].to_vec(), BasketRefusal::TooManyTickets),
        (vec![holds[0], holds[3]], BasketRefusal::PaidSeparately(holds[3])),
        (vec![holds[0], elsewhere], BasketRefusal::PaidSeparately(elsewhere)),
    ] {
        assert_eq!(shop.place(basket(&listed)), Err(Refusal::Basket(refusal)));
    }
    assert!(shop.charges().is_empty());
}

#[test]
fn holds_of_one_performance_share_its_ticket_limit() {
    let mut shop = Shop::new();
    shop.amend(0, Terms { ticket_limit: 3, ..terms(0) });
    let holds = [(1, 2), (2, 2), (3, 1)].map(|(guest, tickets)| {
        shop.hold(HoldRequest { holder: Holder::Guest(guest), ..standing(0, tickets) }).unwrap()
    });
    assert_eq!(shop.place(basket(&holds[..2])), Err(refused(holds[1], Refusal::TicketLimit { limit: 3 })));
    let placed = shop.place(basket(&holds[1..])).unwrap();
    shop.capture(&placed);
    assert_eq!(shop.statuses(&placed), [Booked; 2]);
}

#[test]
fn a_late_payment_does_not_overfill_an_area_that_has_room_for_each_order() {
    let mut shop = Shop::new();
    let holds = [40, 40].map(|tickets| shop.hold(standing(2, tickets)).unwrap());
    let placed = shop.place(basket(&holds)).unwrap();
    shop.wait(30 * MINUTE_MS);
    shop.hold(standing(2, 40)).unwrap();
    shop.capture(&placed);
    assert_eq!(shop.statuses(&placed), [Unfulfilled; 2]);
    assert_eq!(shop.returned(placed.first_order), 240_000);
}

#[test]
fn each_order_gets_the_answers_to_its_own_questions() {
    let mut shop = Shop::new();
    let question = Question {
        key: "meal".to_owned(),
        label: "Meal".to_owned(),
        choices: Vec::new(),
        is_required: true,
        is_shown_at_door: false,
    };
    for index in [1, 2] {
        shop.amend_rules(index, |rules| rules.questions = vec![question.clone()]);
    }
    let holds = shop.fill(0);
    let mut request = basket(&holds);
    request.payment.checkout = Some(Box::default());
    request.holds[1].answers = vec![("meal".to_owned(), "fish".to_owned())];
    let missing = PricingRefusal::InvalidAnswer("meal".to_owned());
    assert_eq!(shop.place(request.clone()), Err(refused(holds[2], missing.into())));
    request.payment.checkout.as_mut().unwrap().answers = vec![("meal".to_owned(), "soup".to_owned())];
    let placed = shop.place(request).unwrap();
    assert_eq!(shop.each(&placed, |order| order.answer("meal").to_owned()), ["", "fish", "soup"]);
}

#[test]
fn a_bank_transfer_has_the_earliest_due_date_and_ends_as_a_whole() {
    let mut shop = Shop::new();
    let alone = shop.hold(seat_request(1, 9)).unwrap();
    let alone = shop.place(by_transfer(basket(&[alone]))).unwrap();
    // Seven orders are three open transfers, which is the limit for one buyer.
    let [paid, missed] = [0, 1].map(|seat| {
        let holds = shop.fill(seat);
        shop.place(by_transfer(basket(&holds))).unwrap()
    });
    let due_at_ms = shop.order(alone.first_order).transfer_due().unwrap().due_at_ms;
    assert_eq!(shop.order(paid.first_order).transfer_due().unwrap().due_at_ms, due_at_ms);
    assert_eq!(shop.0.read(|reader| reader.open_balances(VENUE, None, 9)).unwrap().len(), 3);

    shop.record_transfer(missed.orders[2], Some(4_000));
    shop.wait(due_at_ms - START_MS - 1);
    assert_eq!(shop.statuses(&missed), [AwaitingPayment; 3]);
    shop.record_transfer(paid.first_order, Some(6_600));
    shop.wait(10 * DAY_MS);
    assert_eq!(shop.statuses(&paid), [Booked; 3]);
    assert_eq!(shop.statuses(&missed), [Declined; 3]);
    assert_eq!(shop.returned(missed.first_order), 4_000);

    shop.record_transfer(missed.first_order, Some(2_600));
    assert_eq!(shop.statuses(&missed), [Booked; 3]);
    assert_eq!(shop.returned(missed.first_order), 0);
}

#[test]
fn a_capture_after_a_decline_books_the_last_stock_unless_a_hold_was_ordered_again() {
    for is_reordered in [false, true] {
        let mut shop = Shop::new();
        for index in 0..3 {
            let mut rules = terms(index).rules().clone();
            rules.tiers = sale("USD", &[]).tier(START_MS + DAY_MS, off("50")).rules.tiers;
            shop.amend(index, Terms { ticket_limit: 1, rules: Some(rules.into()), ..terms(index) });
            let mut limits = QuantityLimits::default();
            limits.set_tier("Early", Some(1));
            shop.submit(&Command::LimitQuantities { performance: performance(index), limits }).unwrap();
        }
        let holds = shop.fill(0);
        let declined = shop.place(basket(&holds)).unwrap();
        assert_eq!(declined.total.amount, 3_300);
        shop.decline(declined.first_order);
        let retry = is_reordered.then(|| shop.place(basket(&[holds[2], holds[1]])).unwrap());
        shop.capture(&declined);
        assert_eq!(shop.statuses(&declined), [if is_reordered { Unfulfilled } else { Booked }; 3]);
        if let Some(retry) = retry {
            shop.capture(&retry);
            assert_eq!(shop.statuses(&retry), [Booked; 2]);
        }
    }
}
