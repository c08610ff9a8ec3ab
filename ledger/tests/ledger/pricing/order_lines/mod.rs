//! The price calculation, and order lines in holds, orders, refunds, erasure and recovery.

mod answers;
pub(crate) mod sale;
mod worked_examples;

use marquee_ledger::catalog::terms::{PRICE_MAX, Terms};
use marquee_ledger::checkout::input::{Checkout, HoldOptions, Repricing};
use marquee_ledger::command::{CancellingParty, OrderRequest, PaymentChoice, PlacedHold};
use marquee_ledger::pricing::{FeeScope, PricingRefusal, Question, Reduction, tax_totals};
use marquee_ledger::recovery::lost_payments::{GatewayRefund, LostPurchase, PaymentRecovery};
use marquee_ledger::recovery::rollback::RollbackCause;
use marquee_ledger::{Command, HoldId, Money, Order, OrderId, Outcome, Refusal, levels};
use sale::{cancel, off, sale};

use crate::fixture::{self, HALL, PERFORMANCE, TestLedger};
use crate::recovery::rollbacks::roll_back;

fn expect_hold(stage: &mut TestLedger, command: Command) -> PlacedHold {
    let outcome = stage.apply_command(command).unwrap();
    let Outcome::Held(held) = outcome else { panic!("{outcome:?}") };
    held
}

fn reprice(hold: HoldId, concessions: Option<Vec<u8>>, options: HoldOptions) -> Command {
    Command::Reprice(Box::new(Repricing { hold, secret: fixture::secret_for("ann"), concessions, options }))
}

fn place_order(stage: &mut TestLedger, hold: HoldId, checkout: Checkout) -> Result<Order, Refusal> {
    let payment = PaymentChoice { checkout: Some(Box::new(checkout)), ..fixture::sandbox_payment() };
    let request = OrderRequest {
        hold,
        secret: fixture::secret_for("ann"),
        buyer: fixture::guest_buyer("ann"),
        payment,
    };
    let outcome = stage.apply_command(Command::PlaceOrder(request))?;
    let Outcome::Ordered { order, .. } = outcome else { panic!("{outcome:?}") };
    Ok(read_order(stage, order))
}

fn read_order(stage: &TestLedger, id: OrderId) -> Order {
    stage.read(|reader| reader.order(id)).unwrap().unwrap()
}

fn amend(stage: &mut TestLedger, terms: Terms) {
    stage
        .apply_command(Command::AmendPerformance { performance: PERFORMANCE, terms, keeps_kinds: false })
        .unwrap();
}

#[test]
fn random_sales_add_up_and_rounding_changes_no_price() {
    for seed in 0..2_000 {
        let mut dice = fastrand::Rng::with_seed(seed);
        let (currency, step) = [("EUR", 1), ("JPY", 1), ("KWD", 10)][dice.usize(..3)];
        let prices: Vec<i64> = (0..dice.usize(1..12)).map(|_| dice.i64(-500..9_000).max(0) * step).collect();
        let mut percent = || format!("{}.{:04}", dice.u8(..50), dice.u16(..10_000));
        let [rate, fee_rate, fee, group, tier] = [(); 5].map(|()| percent());
        let code =
            [off(&fee), Reduction::Amount(dice.i64(0..5_000)), Reduction::SetPrice(dice.i64(0..5_000))];
        let plain = sale(currency, &prices);
        let taxed = if dice.bool() { plain.tax_added(&rate) } else { plain.tax_included(&rate) };
        let random = taxed
            .fee(FeeScope::Ticket, dice.i64(0..300), &fee)
            .fee_tax(&fee_rate)
            .fee(FeeScope::Order, dice.i64(0..300), &fee)
            .grossed_up()
            .group(dice.u16(1..5), &group, dice.u16(..2))
            .tier(dice.u64(..2), off(&tier))
            .code(code[dice.usize(..3)])
            .add_on(dice.i64(0..900), dice.u16(..4))
            .donation(dice.i64(0..3) * 100);

        let (shown, per_line) = random.price().unwrap();
        let (_shown, once) = random.rounded_on_total().price().unwrap();
        let total = shown.iter().sum::<i64>() + per_line.extras();
        for pricing in [&per_line, &once] {
            assert!(pricing.is_consistent_with(shown.iter().copied(), total), "seed {seed}");
            assert!(pricing.lines.iter().all(|line| line.amount() % step == 0), "seed {seed}");
        }
        for (line, other) in per_line.lines.iter().zip(&once.lines) {
            assert!(line.amount() == other.amount() && (line.net - other.net).abs() <= 1, "seed {seed}");
        }
        for sum in tax_totals(&once.lines) {
            // The net sum is within half a minor unit of its exact value.
            let divisor = 1_000_000 + i64::from(sum.rate.unwrap_or_default().0);
            let error = sum.net * divisor - (sum.net + sum.tax) * 1_000_000;
            assert!(2 * error.abs() <= divisor, "seed {seed}");
        }
    }
}

#[test]
fn spreading_keeps_the_total_and_the_order_of_the_rules_does_not_matter() {
    for seed in 0..500 {
        let mut dice = fastrand::Rng::with_seed(seed);
        let (currency, step) = [("EUR", 1), ("JPY", 1), ("KWD", 10)][dice.usize(..3)];
        let prices: Vec<i64> = (0..dice.usize(1..12)).map(|_| dice.i64(100..9_000) * step).collect();
        let taxed = sale(currency, &prices).tax_added("8.875").fee(FeeScope::Ticket, 30, "2.9").grossed_up();
        let one_rule = taxed.fee(FeeScope::Order, 0, "1.5").group(dice.u16(2..5), "70", 1);
        let spread = one_rule.price().unwrap().1;
        let unspread = one_rule.price_at(levels::ORDER_LINES).unwrap().1;
        assert_eq!(spread.total(), unspread.total(), "seed {seed}");

        let mut several = sale(currency, &prices);
        for _rule in 0..3 {
            several = several.group(dice.u16(2..7), &dice.u8(5..=100).to_string(), dice.u16(..3));
        }
        let best = several.price().unwrap();
        let mut totals = Vec::new();
        // Alternating swaps visit all six orders.
        for first in [0, 1, 0, 1, 0, 1] {
            several.rules.group_discounts.swap(first, first + 1);
            assert_eq!(several.price().unwrap(), best, "seed {seed}");
            totals.push(several.price_at(levels::ORDER_LINES).unwrap().1.total());
        }
        assert_eq!(totals.into_iter().min(), Some(best.1.total()), "seed {seed}");
    }
}

#[test]
fn group_discount_is_on_every_ticket_that_earned_it_from_level_15() {
    let offer = sale("EUR", &[5_000; 4]).group(3, "100", 1);
    for (level, expected) in [
        (levels::ORDER_LINES, [("Group", 0), ("", 5_000), ("", 5_000), ("", 5_000)]),
        (levels::TRANSACTIONS, [("Group", 3_333), ("Group", 3_333), ("Group", 3_334), ("", 5_000)]),
    ] {
        let mut stage = offer.open(100);
        stage.level = level;
        let pricing = expect_hold(&mut stage, Command::Hold(offer.hold_request())).pricing.unwrap();
        let lines: Vec<_> = pricing.lines.iter().map(|line| (line.name.as_str(), line.amount())).collect();
        assert_eq!(lines, expected);
    }
}

#[test]
fn oversized_orders_are_rejected_without_overflow() {
    let with_fees = |tickets: usize, price: i64, fees: usize| {
        let taxed = sale("EUR", &vec![price; tickets]).tax_added("100");
        (0..fees).fold(taxed, |sale, _nth| sale.fee(FeeScope::Ticket, price, "100")).price().err()
    };
    assert_eq!(with_fees(200, 1_000, 10), None);
    assert_eq!(with_fees(1, PRICE_MAX, 20), None);
    assert_eq!(with_fees(200, 1_000, 20), Some(PricingRefusal::OrderTooLarge));
    assert_eq!(with_fees(200, PRICE_MAX, 10), Some(PricingRefusal::OrderTooLarge));
}

#[test]
fn repricing_keeps_the_seats_the_expiry_and_the_tier() {
    let offer = sale("EUR", &[2_000, 1_000]).tier(fixture::START_MS + 1, off("10")).add_on(300, 1);
    let mut stage = offer.open(100);
    let held = expect_hold(&mut stage, Command::Hold(offer.hold_request()));
    assert_eq!(held.total.amount, 1_800 + 900 + 300);
    stage.now_ms += 60_000;
    let donation = HoldOptions { donation: 500, ..HoldOptions::default() };
    for (command, refusal) in [
        (
            reprice(held.hold, Some(vec![1]), HoldOptions::default()),
            PricingRefusal::TicketTypeCount(2).into(),
        ),
        (reprice(held.hold, Some(vec![1, 9]), HoldOptions::default()), Refusal::UnknownPrice),
        (reprice(held.hold, Some(vec![1, 1]), donation), PricingRefusal::InvalidDonation.into()),
    ] {
        assert_eq!(stage.apply_command(command), Err(refusal));
        assert_eq!(stage.read(|reader| reader.hold(held.hold)).unwrap().unwrap().total(), 3_000);
    }
    let changed = expect_hold(&mut stage, reprice(held.hold, Some(vec![1, 1]), HoldOptions::default()));
    assert_eq!((changed.total.amount, changed.expires_at_ms), (1_800, held.expires_at_ms));
    stage.audit();
}

#[test]
fn hold_from_before_the_upgrade_is_ordered_without_lines_unless_the_tax_changed() {
    let mut stage = TestLedger::new();
    stage.level = levels::ORGANIZATIONS;
    let layout = fixture::parse_layout("....");
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    stage
        .apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms: fixture::default_terms() })
        .unwrap();
    let [first, second] =
        [0, 1].map(|seat| expect_hold(&mut stage, Command::Hold(fixture::hold_seats("ann", &[seat]))).hold);
    stage.level = levels::ORDER_LINES;
    assert_eq!(place_order(&mut stage, first, Checkout::default()).unwrap().pricing, None);

    let rules = Some(sale("USD", &[]).tax_added("10").rules.into());
    amend(&mut stage, Terms { rules, ..fixture::default_terms() });
    assert_eq!(place_order(&mut stage, second, Checkout::default()), Err(PricingRefusal::TaxChanged.into()));
    expect_hold(&mut stage, reprice(second, None, HoldOptions::default()));
    assert_eq!(place_order(&mut stage, second, Checkout::default()).unwrap().total, 1_100);
    stage.audit();
}

#[test]
fn checkout_is_checked_and_its_details_are_erased_with_the_buyer() {
    let mut offer = sale("EUR", &[40]);
    let key = "diet".to_owned();
    let label = "Diet".to_owned();
    offer.rules.questions.push(Question {
        key: key.clone(),
        label,
        choices: Vec::new(),
        is_required: true,
        is_shown_at_door: false,
    });
    offer.buy(&mut offer.open(100));

    let mut stage = offer.open(100);
    let held = expect_hold(&mut stage, Command::Hold(offer.hold_request()));
    let answered = Checkout { answers: vec![(key.clone(), "Vegan".to_owned())], ..Checkout::default() };
    for (checkout, refusal) in [
        (Checkout::default(), PricingRefusal::InvalidAnswer(key)),
        (Checkout { expected_total: Some(39), ..answered.clone() }, PricingRefusal::TotalChanged(held.total)),
        (
            Checkout { minimum_charge: 50, ..answered.clone() },
            PricingRefusal::BelowMinimum(Money { amount: 50, ..held.total }),
        ),
    ] {
        assert_eq!(place_order(&mut stage, held.hold, checkout), Err(refusal.into()));
    }
    let order = place_order(&mut stage, held.hold, answered).unwrap();
    assert_eq!(order.details.unwrap().answers[0].answer, "Vegan");
    stage.apply_command(Command::Anonymise { orders: vec![order.id], account: None, erasure: None }).unwrap();
    assert_eq!(read_order(&stage, order.id).details, None);
}

#[test]
fn group_that_forbids_partial_returns_binds_only_the_buyer() {
    let mut offer = sale("EUR", &[1_000; 3]).group(3, "20", 0);
    offer.rules.group_discounts[0].allows_partial_returns = false;
    let mut stage = offer.open(100);
    let id = offer.buy(&mut stage);
    let order = read_order(&stage, id);
    assert_eq!(order.cancellable_by_buyer(&[], stage.now_ms), [0, 1, 2]);
    assert!(order.cancellable_by_buyer(&[0], stage.now_ms).is_empty(), "one ticket was used");
    assert_eq!(
        cancel(&mut stage, id, &[0], CancellingParty::Buyer),
        Err(PricingRefusal::PartialGroupReturn.into())
    );
    assert_eq!(cancel(&mut stage, id, &[0], CancellingParty::Seller), Ok(800));
    assert_eq!(cancel(&mut stage, id, &[1, 2], CancellingParty::Buyer), Ok(1_600));
}

#[test]
fn lost_payment_is_recovered_with_its_lines_and_its_refund_reverses_the_extras() {
    let offer = sale("EUR", &[2_000]).tax_added("19").fee(FeeScope::Order, 100, "0").donation(500);
    let mut original = offer.open(100);
    let id = offer.buy(&mut original);
    let lost = read_order(&original, id);
    let purchase = LostPurchase {
        performance: PERFORMANCE,
        layout_version: 1,
        hold: lost.hold,
        seats: vec![lost.tickets[0].place],
        buyer: lost.buyer,
        secret: lost.secret,
        seller: String::new(),
        connected: None,
        pricing: lost.pricing.clone(),
        replaces: None,
    };
    let gateway = "sandbox".to_owned();
    let intent = "pi".to_owned();
    let paid = Money { amount: 2_380 + 119 + 500, currency: lost.currency };
    let recovery = PaymentRecovery {
        order: id,
        purchase,
        gateway,
        intent: intent.clone(),
        paid,
        refunds: Vec::new(),
        rebooks: true,
    };

    // The backup has the hold as it was before the buyer added the donation.
    let mut stage = offer.open(100);
    let held = expect_hold(&mut stage, Command::Hold(fixture::hold_seats("ann", &[0])));
    assert_eq!(held.hold, lost.hold);
    roll_back(&mut stage, RollbackCause::Restore, 1);
    let mut edited = recovery.clone();
    edited.purchase.pricing.as_mut().unwrap().lines[1].net = i64::MAX;
    assert_eq!(stage.apply_command(Command::RecoverPayment(Box::new(edited))), Err(Refusal::AmountMismatch));
    stage.apply_command(Command::RecoverPayment(Box::new(recovery))).unwrap();
    assert_eq!(read_order(&stage, id).pricing, lost.pricing);
    stage.audit();

    let refund = GatewayRefund {
        name: "re".to_owned(),
        key: None,
        amount: paid.amount,
        has_failed: false,
        void_tickets: Some(vec![0]),
        fees: 0,
    };
    stage.apply_command(Command::RecoverRefunds { order: id, intent, refunds: vec![refund] }).unwrap();
    assert_eq!(read_order(&stage, id).live_amount(), 0);
    stage.audit();
}
