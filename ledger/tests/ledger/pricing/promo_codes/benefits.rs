//! The tickets that count as uses, the ways in which uses come back, and edits.

use marquee_ledger::Command;
use marquee_ledger::command::{OrderRequest, PaymentResult};
use marquee_ledger::exchanges::ExchangeRequest;
use marquee_ledger::operations::sandbox::SandboxSales;
use marquee_ledger::pricing::promo_codes::CodeEdit;
use marquee_ledger::pricing::{Fee, FeeScope, GroupDiscount, LineRefund};

use super::*;

fn terms_with(rules: SalesRules) -> Terms {
    Terms { rules: Some(Arc::new(rules)), ..fixture::default_terms() }
}

fn single_use() -> PromoCode {
    PromoCode { max_uses: Some(1), ..half_off() }
}

/// Holds a child's and an adult's ticket with the code, and returns their prices.
fn hold_pair(ledger: &mut TestLedger) -> Vec<i64> {
    let held = hold(ledger, "HALF", Selection::Seats(vec![(0, 1), (1, 0)])).unwrap();
    held.places.iter().map(|seat| seat.price).collect()
}

fn pay(ledger: &mut TestLedger, order: OrderId) {
    let due = ledger.read(|reader| reader.order(order)).unwrap().unwrap().amount_due();
    if due > 0 {
        apply(ledger, fixture::capture_command(order, due)).unwrap();
    }
}

fn decline(ledger: &mut TestLedger, order: OrderId) {
    let result = PaymentResult::Declined { code: "card_declined".to_owned(), message: String::new() };
    apply(ledger, Command::SettlePayment { order, result }).unwrap();
}

/// Cancels one ticket. Returns the code's uses and spent budget.
fn cancel(ledger: &mut TestLedger, order: OrderId, ticket: u8, ground: CancellingParty) -> (u32, i64) {
    let tickets = vec![order.ticket(ticket)];
    let reason = String::new();
    apply(ledger, Command::CancelTickets { order, tickets, ground, reason, by: None }).unwrap();
    (usage(ledger).used, usage(ledger).used_discount)
}

#[test]
fn remaining_uses_and_budget_go_to_the_tickets_that_save_the_most() {
    let mut ledger = with_max_uses(1);
    assert_eq!(hold_pair(&mut ledger), [500, 500]);
    assert_eq!(hold(&mut ledger, "HALF", adults(&[2, 3])), Err(PromoRefusal::UsedUp(0).into()));

    let terms = fixture::default_terms();
    let code = PromoCode { budget: Some(499), currency: Some(terms.currency), ..half_off() };
    assert_eq!(hold_pair(&mut open(terms, code)), [250, 1_000]);
}

#[test]
fn only_a_benefit_is_a_use() {
    let none = SalesRules::default;
    let fee = Fee {
        name: "Fee".to_owned(),
        scope: FeeScope::Ticket,
        fixed: 100,
        percent: Percent(0),
        is_grossed_up: false,
        tax_rate: None,
        refund: LineRefund::ByPolicy,
        is_online_only: false,
    };
    let name = "Pair".to_owned();
    let percent = Percent(500_000);
    let pair = GroupDiscount { name, min_tickets: 2, percent, cheapest: 0, allows_partial_returns: true };
    let currency = Some(fixture::default_terms().currency);
    let set_price = PromoCode { reduction: Some(Reduction::SetPrice(1_100)), currency, ..single_use() };
    let access = || PromoCode { reduction: None, ..single_use() };
    let waiver = || PromoCode { waives_fees: true, ..access() };
    let both_types = PromoCode { concessions: fixture::default_terms().concessions, ..access() };
    for (rules, code, prices, uses) in [
        (none(), set_price, [500, 1_000], 0),
        (none(), PromoCode { presale_from_ms: Some(1), ..access() }, [500, 1_000], 0),
        (none(), waiver(), [500, 1_000], 0),
        (SalesRules { fees: vec![fee], ..none() }, waiver(), [600, 1_000], 1),
        (SalesRules { hidden_concessions: vec![1], ..none() }, both_types, [500, 1_000], 1),
        (SalesRules { group_discounts: vec![pair], ..none() }, half_off(), [250, 500], 0),
    ] {
        let mut ledger = open(terms_with(rules), code.clone());
        assert_eq!(hold_pair(&mut ledger), prices, "{code:?}");
        assert_eq!(usage(&ledger).held, uses, "{code:?}");
    }
}

#[test]
fn every_unlocked_seat_needs_a_use() {
    let terms = Terms { on_sale_from_ms: START_MS + 60_000, ..fixture::default_terms() };
    let mut ledger = open(terms, PromoCode { presale_from_ms: Some(1), ..single_use() });
    assert_eq!(hold(&mut ledger, "HALF", adults(&[0, 1])), Err(PromoRefusal::UsedUp(1).into()));

    let code = PromoCode { reduction: None, kill_reason: Some("Press".to_owned()), ..single_use() };
    let mut ledger = open(fixture::default_terms(), code);
    let seats = vec![6, 7];
    let reason = "Press".to_owned();
    apply(&mut ledger, Command::Kill { performance: PERFORMANCE, seats, reason }).unwrap();
    assert_eq!(hold(&mut ledger, "HALF", adults(&[6, 7])), Err(PromoRefusal::UsedUp(1).into()));
    let held = hold(&mut ledger, "HALF", adults(&[5, 6])).unwrap();
    reprice(&mut ledger, held.hold, "HALF").unwrap();
    assert_eq!(usage(&ledger).held, 1);
}

#[test]
fn going_live_kills_the_unlocked_seats_again() {
    let code = PromoCode { kill_reason: Some("Press".to_owned()), ..half_off() };
    let mut ledger = open(fixture::default_terms(), code);
    ledger.level = marquee_schema::Level(18);
    let seats = vec![5, 6, 7];
    let reason = "Press".to_owned();
    apply(&mut ledger, Command::Kill { performance: PERFORMANCE, seats, reason }).unwrap();
    let statuses = |ledger: &TestLedger| {
        ledger.read(|reader| reader.availability(PERFORMANCE).unwrap().unwrap().statuses)
    };
    let before = statuses(&ledger);
    let order = buy(&mut ledger, &[4, 5, 6]);
    pay(&mut ledger, order);
    cancel(&mut ledger, order, 1, CancellingParty::Seller);
    hold(&mut ledger, "HALF", adults(&[7])).unwrap();
    // The first attempt is interrupted.
    for steps_max in [1, usize::MAX] {
        let steps = ledger.read(|reader| reader.plan_sandbox_removal(&mut SandboxSales::default()).unwrap());
        for step in steps.into_iter().take(steps_max) {
            ledger.submit(None, &Command::RemoveSandboxSales(step)).unwrap();
        }
    }
    assert_eq!(statuses(&ledger), before);
    hold(&mut ledger, "HALF", adults(&[5, 6, 7])).unwrap();
}

#[test]
fn going_live_finds_an_unlocked_seat_in_a_renumbered_hall() {
    let code = PromoCode { kill_reason: Some("Press".to_owned()), ..half_off() };
    let mut ledger = open(fixture::default_terms(), code);
    ledger.level = marquee_schema::Level(18);
    let performance = PERFORMANCE;
    let seats = vec![5];
    let reason = "Press".to_owned();
    apply(&mut ledger, Command::Kill { performance, seats, reason }).unwrap();
    let order = buy(&mut ledger, &[5]);
    pay(&mut ledger, order);
    cancel(&mut ledger, order, 0, CancellingParty::Seller);
    let mut layout = fixture::parse_layout("..... .....");
    layout.rows[0].seats.remove(0);
    apply(&mut ledger, Command::DefineLayout { hall: HALL, version: 2, layout }).unwrap();
    let terms = Terms { layout_version: 2, ..fixture::default_terms() };
    apply(&mut ledger, Command::AmendPerformance { performance, terms, keeps_kinds: true }).unwrap();
    for step in ledger.read(|reader| reader.plan_sandbox_removal(&mut SandboxSales::default()).unwrap()) {
        ledger.submit(None, &Command::RemoveSandboxSales(step)).unwrap();
    }
    assert_eq!([4, 5].map(|seat| hold(&mut ledger, "", adults(&[seat])).is_ok()), [false, true]);
}

#[test]
fn declined_hold_passes_its_uses_only_to_its_buyer() {
    let by_bob = |seat| {
        Command::Hold(HoldRequest { options: options("HALF").boxed(), ..fixture::hold_seats("bob", &[seat]) })
    };
    let mut ledger = with_max_uses(2);
    apply(&mut ledger, by_bob(9)).unwrap();
    let order = buy(&mut ledger, &[0]);
    assert_eq!(hold(&mut ledger, "HALF", adults(&[1])), Err(PromoRefusal::UsedUp(0).into()));
    decline(&mut ledger, order);
    assert_eq!(apply(&mut ledger, by_bob(8)), Err(PromoRefusal::UsedUp(0).into()));
    let next = hold(&mut ledger, "", adults(&[1])).unwrap();
    reprice(&mut ledger, next.hold, "HALF").unwrap();
    assert_eq!(usage(&ledger).held, 2);
    let late = apply(&mut ledger, fixture::capture_command(order, 500));
    assert_eq!(late, Ok(Outcome::Settled { status: OrderStatus::Unfulfilled }));

    // Knowing a single-use code is not enough to release the hold.
    let mut ledger = with_max_uses(1);
    let order = buy(&mut ledger, &[0]);
    decline(&mut ledger, order);
    assert_eq!(apply(&mut ledger, by_bob(1)), Err(PromoRefusal::UsedUp(0).into()));
    assert_eq!(usage(&ledger).held, 1);
}

#[test]
fn only_the_sellers_cancellation_returns_a_use() {
    for sold_at in [levels::ORDER_LINES, levels::TRANSACTIONS] {
        let mut ledger = with_max_uses(3);
        ledger.level = sold_at;
        let order = buy(&mut ledger, &[0, 1, 2]);
        pay(&mut ledger, order);
        ledger.level = levels::TRANSACTIONS;
        assert_eq!(cancel(&mut ledger, order, 0, CancellingParty::Buyer), (3, 1_500));
        assert_eq!(cancel(&mut ledger, order, 1, CancellingParty::Seller), (2, 1_000));
        let performance = PERFORMANCE;
        let reason = "Illness".to_owned();
        apply(&mut ledger, Command::CancelPerformance { performance, reason }).unwrap();
        apply(&mut ledger, Command::CancelOrders { performance, limit: 10 }).unwrap();
        assert_eq!(usage(&ledger), CodeUsage { used: 1, used_discount: 500, ..CodeUsage::default() });
    }
}

#[test]
fn use_follows_its_ticket_through_an_exchange() {
    let mut ledger =
        open(terms_with(SalesRules { allows_exchange: true, ..SalesRules::default() }), single_use());
    let order = buy(&mut ledger, &[0, 1]);
    pay(&mut ledger, order);
    let hold = fixture::hold_seats("ann", &[5, 6]);
    let request =
        ExchangeRequest { order, tickets: Vec::new(), hold, pass: None, by: None, waives_difference: false };
    let Ok(Outcome::Held(held)) = apply(&mut ledger, Command::Exchange(Box::new(request))) else { panic!() };
    let secret = fixture::secret_for("ann");
    let buyer = fixture::guest_buyer("ann");
    let request = OrderRequest { hold: held.hold, secret, buyer, payment: fixture::sandbox_payment() };
    let Ok(Outcome::Ordered { order, .. }) = apply(&mut ledger, Command::PlaceOrder(request)) else {
        panic!()
    };
    assert_eq!(cancel(&mut ledger, order, 1, CancellingParty::Seller), (1, 500));
    assert_eq!(cancel(&mut ledger, order, 0, CancellingParty::Seller), (0, 0));
}

#[test]
fn edit_keeps_the_counters_and_revives_no_code() {
    let edit = |ledger: &mut TestLedger, max: u32| {
        let code = PromoCode { code: "HALF".to_owned(), max_uses: Some(max), ..half_off() };
        let edit = CodeEdit::new(VENUE, fixture::default_terms().event, code, false);
        ledger.submit(None, &Command::EditCode(Box::new(edit))).is_ok()
    };
    let mut ledger = with_max_uses(1);
    hold(&mut ledger, "HALF", adults(&[0])).unwrap();
    assert!(!edit(&mut ledger, 0));
    assert!(edit(&mut ledger, 2));
    assert_eq!(hold(&mut ledger, "HALF", adults(&[1, 2])).unwrap().total.amount, 1_500);
    for (change, exists) in [(CodeChange::SetActive(false), true), (CodeChange::Delete, false)] {
        manage(&mut ledger, PromoAction::Change { code: "HALF".to_owned(), is_limited: true, change })
            .unwrap();
        assert_eq!(edit(&mut ledger, 9), exists);
        assert_eq!(hold(&mut ledger, "HALF", adults(&[3])), Err(PromoRefusal::Unknown.into()));
    }
}
