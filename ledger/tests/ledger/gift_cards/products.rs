//! Selling gift cards and passes through an undated performance.

use marquee_ledger::command::{AreaRequest, HoldRequest, Holder, OrderRequest, Selection};
use marquee_ledger::gift_cards::products::{CardHoldRequest, CardProduct, CardProductKind, InvalidProduct};
use marquee_ledger::orders::eligibility::{Action, Party};
use marquee_ledger::reports::sales_totals::UtcOffsets;
use marquee_ledger::{Command, Outcome, PerformanceId, Refusal, levels};

use crate::fixture::{self, TestLedger, VENUE, secret_for};

const PRODUCT: PerformanceId = PerformanceId::from_parts(3, VENUE, 3);

fn product(kind: CardProductKind) -> CardProduct {
    CardProduct::new("Card".to_owned(), fixture::default_terms().currency, kind)
}

fn gift_card(suggested: i64, min: i64, max: i64) -> CardProduct {
    product(CardProductKind::GiftCard { suggested: vec![suggested], min, max })
}

fn pass(visits: u16, visit_value: i64, per_performance: u16) -> CardProduct {
    product(CardProductKind::Pass { visits, visit_value, per_performance, covers_up_to: Some(1_200) })
}

fn offer(ledger: &mut TestLedger, product: CardProduct) -> Result<Outcome, Refusal> {
    ledger.submit(None, &Command::OfferCards { performance: PRODUCT, product: Box::new(product) })
}

fn selling(product: CardProduct) -> TestLedger {
    let mut ledger = TestLedger::new();
    ledger.level = levels::CARDS;
    offer(&mut ledger, product).unwrap();
    ledger
}

fn hold(ledger: &mut TestLedger, amount: Option<i64>, quantity: u16) -> Result<Outcome, Refusal> {
    let mut request = CardHoldRequest::new(PRODUCT, Holder::Guest(1), secret_for("ann"));
    request.amount = amount;
    request.quantity = quantity;
    request.message = "Enjoy".to_owned();
    ledger.submit(None, &Command::HoldCards(Box::new(request)))
}

#[test]
fn an_invalid_product_names_its_field() {
    for (product, field) in [
        (gift_card(5, 0, 9), InvalidProduct::Bounds),
        (gift_card(5, 9, 1), InvalidProduct::Bounds),
        (gift_card(10, 1, 9), InvalidProduct::Suggested),
        (gift_card(5, 1, i64::MAX), InvalidProduct::TooHigh),
        (pass(0, 900, 1), InvalidProduct::Visits),
        (pass(10, 0, 1), InvalidProduct::VisitValue),
        (pass(10, i64::MAX, 1), InvalidProduct::TooHigh),
        (pass(10, 1_201, 1), InvalidProduct::CoversUpTo),
        (pass(10, 900, 11), InvalidProduct::PerPerformance),
    ] {
        assert_eq!(product.check(), Err(field), "{product:?}");
    }
}

#[test]
fn cards_are_held_only_within_the_bounds_and_never_as_tickets() {
    let mut ledger = selling(gift_card(2_000, 1_000, 5_000));
    for (amount, quantity, refusal) in [
        (Some(999), 1, Refusal::UnknownPrice),
        (Some(5_001), 1, Refusal::UnknownPrice),
        (None, 1, Refusal::UnknownPrice),
        (Some(1_000), 0, Refusal::EmptySelection),
        (Some(1_000), 21, Refusal::TooManyPlaces { max: 20 }),
    ] {
        assert_eq!(hold(&mut ledger, amount, quantity), Err(refusal));
    }
    let selection = Selection::Areas(vec![AreaRequest { area: 0, concession: 0, quantity: 1 }]);
    let as_ticket = HoldRequest { performance: PRODUCT, ..fixture::hold_request("ann", selection) };
    assert_eq!(ledger.apply_command(Command::Hold(as_ticket)), Err(Refusal::UnknownPrice));
    hold(&mut ledger, Some(5_000), 20).unwrap();
    ledger.audit();
}

#[test]
fn a_sold_pass_keeps_its_held_price_and_is_no_admission() {
    let mut ledger = selling(pass(10, 900, 2));
    ledger
        .apply_command(Command::CountTurnover {
            performance: PRODUCT,
            clock: UtcOffsets::default(),
            limit: 9,
        })
        .unwrap();
    let Ok(Outcome::Held(held)) = hold(&mut ledger, None, 2) else { panic!("not held") };
    assert_eq!(offer(&mut ledger, pass(5, 900, 2)), Err(Refusal::InvalidCardProduct));
    offer(&mut ledger, pass(10, 1_000, 2)).unwrap();
    ledger.reopen();
    let request = OrderRequest {
        hold: held.hold,
        secret: secret_for("ann"),
        buyer: fixture::guest_buyer("ann"),
        payment: fixture::sandbox_payment(),
    };
    let Ok(Outcome::Ordered { order, total, .. }) = ledger.apply_command(Command::PlaceOrder(request)) else {
        panic!("not ordered")
    };
    assert_eq!(total.amount, 18_000);
    ledger.apply_command(fixture::capture_command(order, total.amount)).unwrap();
    ledger.read(|reader| {
        assert_eq!(reader.order_supplement(order).unwrap().card_message, "Enjoy");
        let totals = reader.sales_totals(PRODUCT).unwrap().unwrap();
        assert_eq!((totals.booked, totals.waiting, totals.sales.len()), (0, 0, 0));
        let order = reader.order(order).unwrap().unwrap();
        assert_eq!(order.permits(Action::Cancel, Party::Seller, 0, false), Ok(()));
        for (action, party) in [
            (Action::Admit, Party::Scanner),
            (Action::Transfer, Party::Buyer),
            (Action::Cancel, Party::Buyer),
            (Action::Exchange, Party::Seller),
            (Action::Remind, Party::System),
        ] {
            assert!(order.permits(action, party, 0, false).is_err(), "{action:?}");
        }
    });
    ledger.audit();
}
