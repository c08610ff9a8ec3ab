//! Rules that apply to performances with an `Occupancy`: the end of sales, refunds after rescheduling, refund
//! rounding, and per-account ticket limits.

use marquee_ledger::command::{CancelGround, Holder, OrderRequest};
use marquee_ledger::order::{Buyer, OrderStatus};
use marquee_ledger::terms::{Moved, Occupancy, RefundPolicy, Terms};
use marquee_ledger::{AccountId, Command, HoldId, OrderId, Outcome, Refusal};

use crate::stage::{self, HALL, PERFORMANCE, SHOW_MS, START_MS, Stage};

const HOUR_MS: u64 = 3_600_000;
const END_MS: u64 = SHOW_MS + 2 * HOUR_MS;

/// Returns terms for a two-hour show whose sales window extends past its end.
fn terms() -> Terms {
    let occupancy = Some(Occupancy { until_ms: END_MS, is_shared: false, ends_sale: true, moved: None });
    Terms { occupancy, on_sale_until_ms: SHOW_MS + 48 * HOUR_MS, ..stage::terms() }
}

fn open(terms: Terms) -> Stage {
    let mut stage = Stage::new();
    let layout = stage::hall("....");
    stage.command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    stage.command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    stage
}

fn hold(stage: &mut Stage, who: &str, seats: &[u32]) -> Result<HoldId, Refusal> {
    let held = stage.command(Command::Hold(stage::hold_seats(who, seats)))?;
    let Outcome::Held(held) = held else { panic!("{held:?}") };
    Ok(held.hold)
}

fn order(stage: &mut Stage, hold: HoldId, who: &str, buyer: Buyer) -> Result<OrderId, Refusal> {
    let request = OrderRequest { hold, secret: stage::secret(who), buyer, payment: stage::choice() };
    let ordered = stage.command(Command::PlaceOrder(request))?;
    let Outcome::Ordered { order, .. } = ordered else { panic!("{ordered:?}") };
    Ok(order)
}

/// Buys and pays for seats of the first category.
fn buy(stage: &mut Stage, who: &str, seats: &[u32]) -> OrderId {
    let hold = hold(stage, who, seats).unwrap();
    let order = order(stage, hold, who, stage::buyer(who)).unwrap();
    stage.command(stage::captured(order, 1_000 * seats.len() as i64)).unwrap();
    order
}

/// Cancels the whole order as the buyer and returns the refund amount.
fn cancel(stage: &mut Stage, order: OrderId) -> Result<i64, Refusal> {
    let (tickets, ground, reason) = (Vec::new(), CancelGround::Buyer, "ill".to_owned());
    let cancelled = stage.command(Command::CancelTickets { order, tickets, ground, reason, by: None })?;
    let Outcome::Refunding { amount, .. } = cancelled else { panic!("{cancelled:?}") };
    Ok(amount.amount)
}

#[test]
fn sales_end_when_the_performance_ends() {
    let mut stage = open(terms());
    let held = hold(&mut stage, "ann", &[0]).unwrap();
    let late = hold(&mut stage, "bob", &[1]).unwrap();
    let unpaid = order(&mut stage, held, "ann", stage::buyer("ann")).unwrap();
    stage.now_ms += HOUR_MS;
    stage.command(Command::ExpireHolds { limit: 10 }).unwrap();

    stage.now_ms = END_MS - 1;
    let last = hold(&mut stage, "eve", &[2]).unwrap();
    stage.now_ms = END_MS;
    assert_eq!(hold(&mut stage, "dan", &[3]), Err(Refusal::SaleOver));
    assert_eq!(order(&mut stage, last, "eve", stage::buyer("eve")), Err(Refusal::SaleOver));
    assert_eq!(order(&mut stage, late, "bob", stage::buyer("bob")), Err(Refusal::UnknownHold));

    // A payment that arrives after the performance has ended is refunded.
    stage.command(stage::captured(unpaid, 1_000)).unwrap();
    let unpaid = stage.read(|reader| reader.order(unpaid)).unwrap().unwrap();
    assert_eq!((unpaid.status, unpaid.refunds.len()), (OrderStatus::Unfulfilled, 1));
    stage.audit();
}

#[test]
fn estimated_end_time_does_not_end_sales() {
    let mut all_day = terms();
    all_day.occupancy = all_day.occupancy.map(|occupancy| Occupancy { ends_sale: false, ..occupancy });
    let mut stage = open(all_day);
    stage.now_ms = END_MS + HOUR_MS;
    buy(&mut stage, "ann", &[0]);
}

#[test]
fn rescheduling_gives_earlier_buyers_a_full_refund_window() {
    let strict = RefundPolicy { until_ms_before: 24 * HOUR_MS, share_basis_points: 0, halves_up: false };
    let mut stage = open(Terms { refund: strict, ..terms() });
    let (early, patient) = (buy(&mut stage, "ann", &[0]), buy(&mut stage, "bob", &[1]));
    assert_eq!(cancel(&mut stage, patient), Ok(0), "the policy refunds nothing");
    let patient = buy(&mut stage, "bob", &[1]);

    stage.now_ms += HOUR_MS;
    let starts_at_ms = SHOW_MS + 1_000 * HOUR_MS;
    let whole_until_ms = START_MS + 300 * HOUR_MS;
    let moved = Some(Moved { bought_before_ms: stage.now_ms, whole_until_ms });
    let occupancy =
        Some(Occupancy { until_ms: starts_at_ms + 2 * HOUR_MS, is_shared: false, ends_sale: true, moved });
    let terms = Terms { starts_at_ms, occupancy, refund: strict, ..terms() };
    stage.command(Command::AmendPerformance { performance: PERFORMANCE, terms, keeps_kinds: false }).unwrap();
    let later = buy(&mut stage, "eve", &[2]);

    let shown = stage.read(|reader| reader.order(early)).unwrap().unwrap();
    assert_eq!((shown.back_of(1_000, whole_until_ms - 1), shown.back_of(1_000, whole_until_ms)), (1_000, 0));
    assert_eq!(cancel(&mut stage, early), Ok(1_000));
    assert_eq!(cancel(&mut stage, later), Ok(0), "the order was placed after the rescheduling");
    stage.now_ms = whole_until_ms;
    assert_eq!(cancel(&mut stage, patient), Ok(0), "the full-refund deadline has passed");
    stage.audit();
}

#[test]
fn refunds_round_half_a_cent_up() {
    let half = RefundPolicy { until_ms_before: 0, share_basis_points: 3_335, halves_up: false };
    for (occupancy, back) in [(terms().occupancy, 334), (None, 333)] {
        let mut stage = open(Terms { refund: half, occupancy, ..terms() });
        let order = buy(&mut stage, "ann", &[0]);
        assert_eq!(cancel(&mut stage, order), Ok(back));
    }
}

#[test]
fn others_cannot_use_up_an_accounts_limit_with_its_email_address() {
    let account = AccountId::from_parts(1, 3, 4);
    let fan = Buyer { account: Some(account), ..stage::buyer("fan") };
    for (occupancy, fans) in [(terms().occupancy, Ok(())), (None, Err(Refusal::TicketLimit { limit: 2 }))] {
        let mut stage = open(Terms { ticket_limit: 2, occupancy, ..terms() });
        let strange = hold(&mut stage, "stranger", &[0, 1]).unwrap();
        order(&mut stage, strange, "stranger", stage::buyer("fan")).unwrap();

        let mut request = stage::hold_seats("fan", &[2]);
        request.holder = Holder::Account(account);
        let Ok(Outcome::Held(held)) = stage.command(Command::Hold(request)) else {
            panic!("failed to hold a free seat")
        };
        assert_eq!(order(&mut stage, held.hold, "fan", fan.clone()).map(|_order| ()), fans);
        // A guest is still limited by e-mail address.
        let guest = hold(&mut stage, "guest", &[3]).unwrap();
        let refused = order(&mut stage, guest, "guest", stage::buyer("fan"));
        assert_eq!(refused, Err(Refusal::TicketLimit { limit: 2 }));
        stage.audit();
    }
}
