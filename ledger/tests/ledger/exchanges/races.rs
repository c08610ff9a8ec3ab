//! Changes to the old tickets between the start of an exchange and the capture of its payment.

use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::command::{CancellingParty, PaymentResult};
use marquee_ledger::door::{DoorCommand, Scan};
use marquee_ledger::exchanges::{ExchangeRefusal, ExchangeRequest};
use marquee_ledger::orders::eligibility::Prohibition;
use marquee_ledger::orders::order::{GatewayRefundState, OrderStatus};
use marquee_ledger::{Command, OrderId, Outcome, levels};

use super::{LATER, SUPPORT, Theater, request};
use crate::fixture::{self, PERFORMANCE, SHOW_START_MS};

/// Scans the order's first ticket, and returns whether the door admits it.
pub(super) fn scan(theater: &mut Theater, order: OrderId) -> bool {
    let scan = Scan {
        key: order.0,
        ticket: order.ticket(0),
        performance: PERFORMANCE,
        serial: 0,
        gate: String::new(),
        is_exit: false,
        passed_at_ms: None,
        by: String::new(),
        day: None,
    };
    let command =
        Command::Office(PERFORMANCE.office(), Box::new(OfficeCommand::Door(DoorCommand::Scan(scan))));
    let Ok(Outcome::Office(outcome)) = theater.apply(command) else { panic!() };
    matches!(*outcome, OfficeOutcome::Scanned(result) if result.denial.is_none())
}

/// Starts an exchange for a seat that costs 10.00 more, lets `change` happen and checks that the payment is refunded.
/// Returns the number of valid tickets in the old order.
#[track_caller]
fn assert_refunded_after(change: impl FnOnce(&mut Theater, OrderId)) -> usize {
    let mut theater = Theater::new();
    theater.0.now_ms = SHOW_START_MS - 120_000;
    let old = theater.buy(&[0]);
    let new = theater.start(ExchangeRequest { by: SUPPORT, ..request(old, PERFORMANCE, &[10]) });
    change(&mut theater, old);
    let before = theater.order(old);
    assert_eq!(theater.capture(new), OrderStatus::Unfulfilled);
    assert_eq!((theater.valid([new]), theater.sent([new])), ([0], [1_000]));
    assert_eq!(theater.order(old), before);
    assert_eq!(theater.0.read(|reader| reader.seat_owner(PERFORMANCE, 10)).unwrap(), None);
    before.valid_tickets().count()
}

#[test]
fn a_scan_before_the_capture_wins() {
    assert_eq!(assert_refunded_after(|theater, old| assert!(scan(theater, old))), 1);
}

#[test]
fn after_the_capture_only_the_new_ticket_admits() {
    let mut theater = Theater::new();
    theater.0.now_ms = SHOW_START_MS - 120_000;
    let old = theater.buy(&[0]);
    let new = theater.exchange(ExchangeRequest { by: SUPPORT, ..request(old, PERFORMANCE, &[10]) });
    assert_eq!([scan(&mut theater, old), scan(&mut theater, new)], [false, true]);
}

#[test]
fn a_used_ticket_is_not_exchanged_while_an_earlier_orders_chargeback_is_unpaid() {
    let mut theater = Theater::new();
    theater.0.level = levels::IMPORTED_ORDERS;
    theater.0.now_ms = SHOW_START_MS - 120_000;
    let old = theater.buy(&[0]);
    let new = theater.exchange(ExchangeRequest { by: SUPPORT, ..request(old, PERFORMANCE, &[10]) });
    assert!(scan(&mut theater, new));
    let again = || ExchangeRequest { by: SUPPORT, ..request(new, LATER, &[10]) };
    theater.report(old, 1_000, GatewayRefundState::DisputeLost);
    assert_eq!(theater.hold(again()), Err(Prohibition::Disputed.into()));
    theater.report(old, 1_000, GatewayRefundState::DisputeWon);
    assert!(theater.hold(again()).is_ok());
}

#[test]
fn a_cancellation_before_the_capture_wins() {
    assert_eq!(assert_refunded_after(|theater, old| theater.cancel(old, &[], CancellingParty::Seller)), 0);
}

#[test]
fn a_second_exchange_before_the_capture_wins() {
    let exchange = |theater: &mut Theater, old| {
        theater.exchange(ExchangeRequest { by: SUPPORT, ..request(old, LATER, &[0]) });
    };
    assert_eq!(assert_refunded_after(exchange), 0);
}

#[test]
fn a_transfer_a_dispute_or_a_refund_before_the_capture_wins() {
    assert_refunded_after(|theater, old| {
        theater
            .apply(Command::TransferTicket { ticket: old.ticket(0), to: fixture::guest_buyer("bob") })
            .unwrap();
    });
    assert_refunded_after(|theater, old| theater.report(old, 1_000, GatewayRefundState::Disputed));
    assert_refunded_after(|theater, old| theater.report(old, 1, GatewayRefundState::Refunded));
}

#[test]
fn only_one_of_two_holds_for_the_same_ticket_can_be_ordered() {
    let mut theater = Theater::new();
    let old = theater.buy(&[0]);
    let [first, second] = [1, 2].map(|seat| theater.hold(request(old, PERFORMANCE, &[seat])).unwrap());
    theater.place(&first, fixture::sandbox_payment()).unwrap();
    assert_eq!(
        theater.place(&second, fixture::sandbox_payment()),
        Err(ExchangeRefusal::TicketsChanged.into())
    );
}

#[test]
fn a_declined_payment_keeps_the_old_tickets_and_can_be_retried() {
    let mut theater = Theater::new();
    let old = theater.buy(&[0]);
    let held = theater.hold(request(old, LATER, &[0])).unwrap();
    let order = theater.place(&held, fixture::sandbox_payment()).unwrap();
    let result = PaymentResult::Declined { code: String::new(), message: String::new() };
    theater.apply(Command::SettlePayment { order, result }).unwrap();
    assert_eq!(theater.valid([old, order]), [1, 0]);
    let retry = theater.place(&held, fixture::sandbox_payment()).unwrap();
    assert_eq!(
        [theater.capture(retry), theater.capture(order)],
        [OrderStatus::Booked, OrderStatus::Unfulfilled]
    );
    assert_eq!(theater.sent([old, order, retry]), [0, 2_000, 0]);
}

#[test]
fn a_late_payment_swaps_the_tickets_only_before_the_deadline() {
    for (hours, status, valid) in [(1, OrderStatus::Booked, [0, 1]), (101, OrderStatus::Unfulfilled, [1, 0])]
    {
        let mut theater = Theater::new();
        let old = theater.buy(&[0]);
        let new = theater.start(request(old, LATER, &[0]));
        theater.0.now_ms += hours * 3_600_000;
        theater.apply(Command::ExpireHolds { limit: 9 }).unwrap();
        assert_eq!((theater.capture(new), theater.valid([old, new])), (status, valid));
    }
}

#[test]
fn an_exchange_that_staff_started_is_extended_by_a_day_but_not_into_the_performance() {
    let extension_minutes = |level, by, minutes_to_start: u64| {
        let mut theater = Theater::new();
        theater.0.level = level;
        theater.0.now_ms = SHOW_START_MS - minutes_to_start * 60_000;
        let old = theater.buy(&[0]);
        let held = theater.hold(ExchangeRequest { by, ..request(old, PERFORMANCE, &[10]) }).unwrap();
        let extend = Command::ExtendHold { hold: held.hold, secret: fixture::secret_for("swap") };
        let Ok(Outcome::Extended { expires_at_ms }) = theater.apply(extend) else { panic!() };
        (expires_at_ms - held.expires_at_ms) / 60_000
    };
    assert_eq!(extension_minutes(levels::EXCHANGE_LINKS, SUPPORT, 5_000), 24 * 60);
    assert_eq!(extension_minutes(levels::EXCHANGE_LINKS, SUPPORT, 100), 60);
    assert_eq!(extension_minutes(levels::EXCHANGE_LINKS, SUPPORT, 20), 5);
    assert_eq!(extension_minutes(levels::EXCHANGE_LINKS, None, 5_000), 5);
    assert_eq!(extension_minutes(levels::CARDS, SUPPORT, 5_000), 5);
}
