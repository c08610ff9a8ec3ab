//! Rules that apply to performances with an `HallOccupancy`: the end of sales, refunds after rescheduling, refund
//! rounding, and per-account ticket limits.

use marquee_ledger::catalog::terms::{HallOccupancy, RefundPolicy, Rescheduling, Terms};
use marquee_ledger::command::{CancellingParty, Holder, OrderRequest};
use marquee_ledger::orders::order::{Buyer, OrderStatus};
use marquee_ledger::{AccountId, Command, HoldId, OrderId, Outcome, Refusal};

use crate::fixture::{self, FirstLevel, HALL, PERFORMANCE, SHOW_START_MS, START_MS, TestLedger};

const HOUR_MS: u64 = 3_600_000;
const SHOW_END_MS: u64 = SHOW_START_MS + 2 * HOUR_MS;

/// Returns terms for a two-hour show whose sales window extends past its end.
fn two_hour_terms() -> Terms {
    let occupancy =
        Some(HallOccupancy { until_ms: SHOW_END_MS, is_shared: false, ends_sale: true, moved: None });
    Terms { occupancy, on_sale_until_ms: SHOW_START_MS + 48 * HOUR_MS, ..fixture::default_terms() }
}

fn ledger_on_sale(terms: Terms) -> TestLedger {
    let mut stage = TestLedger::new();
    let layout = fixture::parse_layout("....");
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    stage.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    stage
}

fn place_hold(stage: &mut TestLedger, who: &str, seats: &[u32]) -> Result<HoldId, Refusal> {
    let held = stage.apply_command(Command::Hold(fixture::hold_seats(who, seats)))?;
    let Outcome::Held(held) = held else { panic!("{held:?}") };
    Ok(held.hold)
}

fn place_order(stage: &mut TestLedger, hold: HoldId, who: &str, buyer: Buyer) -> Result<OrderId, Refusal> {
    let request =
        OrderRequest { hold, secret: fixture::secret_for(who), buyer, payment: fixture::sandbox_payment() };
    let ordered = stage.apply_command(Command::PlaceOrder(request))?;
    let Outcome::Ordered { order, .. } = ordered else { panic!("{ordered:?}") };
    Ok(order)
}

/// Buys and pays for seats of the first category.
fn buy(stage: &mut TestLedger, who: &str, seats: &[u32]) -> OrderId {
    let hold = place_hold(stage, who, seats).unwrap();
    let order = place_order(stage, hold, who, fixture::guest_buyer(who)).unwrap();
    stage.apply_command(fixture::capture_command(order, 1_000 * seats.len() as i64)).unwrap();
    order
}

/// Cancels the whole order as the buyer and returns the refund amount.
fn cancel_as_buyer(stage: &mut TestLedger, order: OrderId) -> Result<i64, Refusal> {
    let tickets = Vec::new();
    let ground = CancellingParty::Buyer;
    let reason = "ill".to_owned();
    let cancelled =
        stage.apply_command(Command::CancelTickets { order, tickets, ground, reason, by: None })?;
    let Outcome::Refunding { amount, .. } = cancelled else { panic!("{cancelled:?}") };
    Ok(amount.amount)
}

#[test]
fn sales_end_when_the_performance_ends() {
    let mut stage = ledger_on_sale(two_hour_terms());
    let held = place_hold(&mut stage, "ann", &[0]).unwrap();
    let late = place_hold(&mut stage, "bob", &[1]).unwrap();
    let unpaid = place_order(&mut stage, held, "ann", fixture::guest_buyer("ann")).unwrap();
    stage.now_ms += HOUR_MS;
    stage.apply_command(Command::ExpireHolds { limit: 10 }).unwrap();

    stage.now_ms = SHOW_END_MS - 1;
    let last = place_hold(&mut stage, "eve", &[2]).unwrap();
    stage.now_ms = SHOW_END_MS;
    assert_eq!(place_hold(&mut stage, "dan", &[3]), Err(Refusal::SaleOver));
    assert_eq!(place_order(&mut stage, last, "eve", fixture::guest_buyer("eve")), Err(Refusal::SaleOver));
    assert_eq!(place_order(&mut stage, late, "bob", fixture::guest_buyer("bob")), Err(Refusal::UnknownHold));

    // A payment that arrives after the performance has ended is refunded.
    stage.apply_command(fixture::capture_command(unpaid, 1_000)).unwrap();
    let unpaid = stage.read(|reader| reader.order(unpaid)).unwrap().unwrap();
    assert_eq!((unpaid.status, unpaid.refunds.len()), (OrderStatus::Unfulfilled, 1));
    stage.audit();
}

#[test]
fn estimated_end_time_does_not_end_sales() {
    let mut all_day = two_hour_terms();
    all_day.occupancy = all_day.occupancy.map(|occupancy| HallOccupancy { ends_sale: false, ..occupancy });
    let mut stage = ledger_on_sale(all_day);
    stage.now_ms = SHOW_END_MS + HOUR_MS;
    buy(&mut stage, "ann", &[0]);
}

#[test]
fn rescheduling_gives_earlier_buyers_a_full_refund_window() {
    let strict = RefundPolicy { until_ms_before: 24 * HOUR_MS, share_basis_points: 0, halves_up: false };
    let mut stage = ledger_on_sale(Terms { refund: strict, ..two_hour_terms() });
    let early = buy(&mut stage, "ann", &[0]);
    let patient = buy(&mut stage, "bob", &[1]);
    assert_eq!(cancel_as_buyer(&mut stage, patient), Ok(0), "the policy refunds nothing");
    let patient = buy(&mut stage, "bob", &[1]);

    stage.now_ms += HOUR_MS;
    let starts_at_ms = SHOW_START_MS + 1_000 * HOUR_MS;
    let whole_until_ms = START_MS + 300 * HOUR_MS;
    let moved = Some(Rescheduling { bought_before_ms: stage.now_ms, whole_until_ms });
    let occupancy = Some(HallOccupancy {
        until_ms: starts_at_ms + 2 * HOUR_MS,
        is_shared: false,
        ends_sale: true,
        moved,
    });
    let terms = Terms { starts_at_ms, occupancy, refund: strict, ..two_hour_terms() };
    stage
        .apply_command(Command::AmendPerformance { performance: PERFORMANCE, terms, keeps_kinds: false })
        .unwrap();
    let later = buy(&mut stage, "eve", &[2]);

    let shown = stage.read(|reader| reader.order(early)).unwrap().unwrap();
    assert_eq!(
        (shown.refund_for_price(1_000, whole_until_ms - 1), shown.refund_for_price(1_000, whole_until_ms)),
        (1_000, 0)
    );
    assert_eq!(cancel_as_buyer(&mut stage, early), Ok(1_000));
    assert_eq!(cancel_as_buyer(&mut stage, later), Ok(0), "the order was placed after the rescheduling");
    stage.now_ms = whole_until_ms;
    assert_eq!(cancel_as_buyer(&mut stage, patient), Ok(0), "the full-refund deadline has passed");
    stage.audit();
}

#[test]
fn refunds_round_half_a_cent_up() {
    let half = RefundPolicy { until_ms_before: 0, share_basis_points: 3_335, halves_up: false };
    for (occupancy, back) in [(two_hour_terms().occupancy, 334), (None, 333)] {
        let mut stage = ledger_on_sale(Terms { refund: half, occupancy, ..two_hour_terms() });
        let order = buy(&mut stage, "ann", &[0]);
        assert_eq!(cancel_as_buyer(&mut stage, order), Ok(back));
    }
}

#[test]
fn others_cannot_use_up_an_accounts_limit_with_its_email_address() {
    let _level = FirstLevel::enter();
    let account = AccountId::from_parts(1, 3, 4);
    let fan = Buyer { account: Some(account), ..fixture::guest_buyer("fan") };
    for (occupancy, fans) in
        [(two_hour_terms().occupancy, Ok(())), (None, Err(Refusal::TicketLimit { limit: 2 }))]
    {
        let mut stage = ledger_on_sale(Terms { ticket_limit: 2, occupancy, ..two_hour_terms() });
        let strange = place_hold(&mut stage, "stranger", &[0, 1]).unwrap();
        place_order(&mut stage, strange, "stranger", fixture::guest_buyer("fan")).unwrap();

        let mut request = fixture::hold_seats("fan", &[2]);
        request.holder = Holder::Account(account);
        let Ok(Outcome::Held(held)) = stage.apply_command(Command::Hold(request)) else {
            panic!("failed to hold a free seat")
        };
        assert_eq!(place_order(&mut stage, held.hold, "fan", fan.clone()).map(|_order| ()), fans);
        // A guest is still limited by e-mail address.
        let guest = place_hold(&mut stage, "guest", &[3]).unwrap();
        let refused = place_order(&mut stage, guest, "guest", fixture::guest_buyer("fan"));
        assert_eq!(refused, Err(Refusal::TicketLimit { limit: 2 }));
        stage.audit();
    }
}
