//! Online orders that are paid by bank transfer.

use std::ops::ControlFlow;
use std::sync::Arc;

use marquee_ledger::accounting::JournalSelection;
use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::change::{OrderNotice, OutboxTask};
use marquee_ledger::command::{CancellingParty, PaymentChoice};
use marquee_ledger::money::currency::{Money, PostingAccount};
use marquee_ledger::orders::order::{BANK_TRANSFER_GATEWAY, Buyer, OrderStatus, RefundId};
use marquee_ledger::payments::bank_transfer::BankPayment;
use marquee_ledger::payments::bank_transfer::BankTransferRefusal::{
    CapReached, NotOffered, TooManyOpenOrders, Underpaid,
};
use marquee_ledger::payments::bank_transfer::PaymentEventKind::{Ended, Recorded, Requested};
use marquee_ledger::payments::debts::{DebtAction, DebtKind, DebtSettlement};
use marquee_ledger::pricing::{PayLater, SalesRules};
use marquee_ledger::reports::sales_totals::UtcOffsets;
use marquee_ledger::{AccountId, Change, Command, Order, OrderId, Outcome, Refusal, levels};

use crate::fixture::{self, HALL, PERFORMANCE, SHOW_START_MS, START_MS, TestLedger, VENUE};

const HOUR_MS: u64 = 3_600_000;

/// Tickets cost 10.00, and five of them may await a transfer.
fn terms() -> Terms {
    let pay_later = Some(PayLater { days: 7, max_tickets: 5, instructions: "IBAN DE00".to_owned() });
    Terms {
        rules: Some(Arc::new(SalesRules { pay_later, ..SalesRules::default() })),
        ..fixture::default_terms()
    }
}

fn open_ledger() -> TestLedger {
    let mut ledger = TestLedger::new();
    ledger.level = levels::ORDER_LINES;
    let layout = fixture::parse_layout("........");
    ledger.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    ledger.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms: terms() }).unwrap();
    ledger
}

fn place(ledger: &mut TestLedger, account: u128, seats: &[u32]) -> Result<OrderId, Refusal> {
    let buyer = Buyer { account: Some(AccountId(account)), ..fixture::guest_buyer("ann") };
    let payment = PaymentChoice { gateway: BANK_TRANSFER_GATEWAY.to_owned(), ..fixture::sandbox_payment() };
    let outcome =
        ledger.apply_command(Command::Buy { hold: fixture::hold_seats("ann", seats), buyer, payment })?;
    let Outcome::Ordered { order, .. } = outcome else { panic!("{outcome:?}") };
    Ok(order)
}

fn settle(ledger: &mut TestLedger, order: OrderId, action: DebtAction) -> Result<Outcome, Refusal> {
    ledger.apply_command(Command::SettleDebt(DebtSettlement {
        order,
        action,
        reason: String::new(),
        by: AccountId(9),
    }))
}

fn cancel(ledger: &mut TestLedger, order: OrderId) {
    let tickets = Vec::new();
    let reason = String::new();
    let ground = CancellingParty::Buyer;
    ledger.apply_command(Command::CancelTickets { order, tickets, ground, reason, by: None }).unwrap();
}

fn audited(ledger: &TestLedger, order: OrderId) -> Order {
    ledger.audit();
    ledger.read(|reader| reader.order(order)).unwrap().unwrap()
}

fn debts(order: &Order) -> Vec<(DebtKind, i64)> {
    order.debts().iter().map(|debt| (debt.kind, debt.amount)).collect()
}

#[test]
fn recording_the_payment_books_the_seats_and_refunds_are_debts() {
    let mut ledger = open_ledger();
    let id = place(&mut ledger, 1, &[0, 1]).unwrap();
    let order = audited(&ledger, id);
    let due = order.transfer_due().unwrap();
    assert_eq!((due.due_at_ms, due.instructions), (SHOW_START_MS - 48 * HOUR_MS, "IBAN DE00"));
    assert_eq!(order.charge_task, None);
    assert_eq!(ledger.read(|reader| reader.open_balances(VENUE, None, 9)).unwrap().len(), 1);
    assert_eq!(ledger.apply_command(fixture::capture_command(id, 2_000)), Err(Refusal::UnknownOrder));

    let underpaid = Underpaid(Money { amount: 2_000, currency: order.currency });
    assert_eq!(settle(&mut ledger, id, DebtAction::InvoicePaid(Some(1_999))), Err(underpaid.into()));
    settle(&mut ledger, id, DebtAction::InvoicePaid(Some(2_050))).unwrap();
    assert_eq!(settle(&mut ledger, id, DebtAction::InvoicePaid(None)), Err(Refusal::NoDebt));
    let order = audited(&ledger, id);
    assert_eq!((order.status, order.balance(PostingAccount::Bank)), (OrderStatus::Booked, 2_050));

    cancel(&mut ledger, id);
    assert_eq!(debts(&audited(&ledger, id)), [(DebtKind::Manual, 50), (DebtKind::Manual, 2_000)]);
    for refund in [0, 1] {
        settle(&mut ledger, id, DebtAction::PaidOtherwise(RefundId(refund))).unwrap();
    }
    assert_eq!(audited(&ledger, id).balance(PostingAccount::Bank), 0);
    assert!(ledger.read(|reader| reader.open_balances(VENUE, None, 9)).unwrap().is_empty());
}

#[test]
fn open_transfers_are_limited_per_account_and_performance() {
    let mut ledger = open_ledger();
    let orders = [0, 1, 2].map(|seat| place(&mut ledger, 1, &[seat]).unwrap());
    assert_eq!(place(&mut ledger, 1, &[3]), Err(TooManyOpenOrders.into()));
    assert_eq!(place(&mut ledger, 2, &[3, 4, 5]), Err(CapReached.into()));
    cancel(&mut ledger, orders[0]);
    assert!(audited(&ledger, orders[0]).has_missed_transfer());
    place(&mut ledger, 1, &[0, 3, 4]).unwrap();
    ledger.now_ms = SHOW_START_MS - 71 * HOUR_MS;
    assert_eq!(place(&mut ledger, 2, &[7]), Err(NotOffered.into()));
}

#[test]
fn a_payment_after_expiry_books_free_seats_and_is_otherwise_owed() {
    let mut ledger = open_ledger();
    let [first, second] = [0, 1].map(|seat| place(&mut ledger, 1, &[seat]).unwrap());
    ledger.now_ms = SHOW_START_MS - 48 * HOUR_MS;
    ledger.apply_command(Command::ExpireHolds { limit: 10 }).unwrap();
    assert!(audited(&ledger, first).has_missed_transfer());
    ledger.apply_command(Command::Hold(fixture::hold_seats("bob", &[1]))).unwrap();
    for order in [first, second] {
        settle(&mut ledger, order, DebtAction::InvoicePaid(None)).unwrap();
    }
    assert_eq!(audited(&ledger, first).status, OrderStatus::Booked);
    let second = audited(&ledger, second);
    assert_eq!((second.status, debts(&second)), (OrderStatus::Unfulfilled, vec![(DebtKind::Manual, 1_000)]));
}

#[test]
fn an_earlier_start_moves_the_due_date_and_a_cancellation_ends_the_order() {
    let mut ledger = open_ledger();
    let id = place(&mut ledger, 1, &[0]).unwrap();
    let starts_at_ms = START_MS + 80 * HOUR_MS;
    let terms = Terms { starts_at_ms, on_sale_until_ms: starts_at_ms, ..terms() };
    ledger
        .apply_command(Command::AmendPerformance { performance: PERFORMANCE, terms, keeps_kinds: false })
        .unwrap();
    let order = audited(&ledger, id);
    let hold = ledger.read(|reader| reader.hold(order.hold)).unwrap().unwrap();
    assert_eq!([hold.expires_at_ms, order.transfer_due().unwrap().due_at_ms], [START_MS + 32 * HOUR_MS; 2]);
    ledger
        .apply_command(Command::CancelPerformance { performance: PERFORMANCE, reason: "Ill".to_owned() })
        .unwrap();
    assert!(audited(&ledger, id).has_missed_transfer());
}

/// Returns a UTC time. Day 0 is the Friday of `START_MS`.
const fn utc(day: u64, hour: u64) -> u64 {
    START_MS - 8 * HOUR_MS + (24 * day + hour) * HOUR_MS
}

fn current_ledger() -> TestLedger {
    let mut ledger = open_ledger();
    ledger.level = levels::TRANSACTIONS;
    ledger.emits_webhook_events = true;
    ledger
}

fn reschedule(ledger: &mut TestLedger, starts_at_ms: u64) {
    let terms = Terms { starts_at_ms, on_sale_until_ms: starts_at_ms, ..terms() };
    ledger
        .apply_command(Command::AmendPerformance { performance: PERFORMANCE, terms, keeps_kinds: false })
        .unwrap();
}

/// Expires holds at `now_ms`, and returns the notifications.
fn advance(ledger: &mut TestLedger, now_ms: u64) -> Vec<OrderNotice> {
    ledger.now_ms = now_ms;
    ledger.apply_command(Command::ExpireHolds { limit: 20 }).unwrap();
    let notice = |change: &Change| {
        if let Change::Task { task: OutboxTask::Notify { notice, .. }, .. } = change {
            Some(*notice)
        } else {
            None
        }
    };
    ledger.changes.iter().filter_map(notice).collect()
}

fn pay(ledger: &mut TestLedger, order: OrderId, amount: Option<i64>) -> Order {
    settle(ledger, order, DebtAction::InvoicePaid(amount)).unwrap();
    audited(ledger, order)
}

#[test]
fn a_transfer_is_due_at_the_end_of_a_business_day_with_a_reminder_and_a_grace_period() {
    let mut ledger = current_ledger();
    reschedule(&mut ledger, utc(40, 18));
    // The clocks go forward in the night after the due date.
    let clock = UtcOffsets(vec![(0, 3_600), (utc(11, 1), 7_200)]);
    ledger.apply_command(Command::CountTurnover { performance: PERFORMANCE, clock, limit: 9 }).unwrap();
    // It is already Saturday at the venue, so the seven days end on a Monday.
    ledger.now_ms = utc(0, 23);
    let id = place(&mut ledger, 1, &[0]).unwrap();
    assert_eq!(audited(&ledger, id).transfer_due().unwrap().due_at_ms, utc(10, 23) - 1_000);
    for (at_ms, notice) in [(utc(6, 8), OrderNotice::PaymentDue), (utc(12, 22), OrderNotice::Expired)] {
        ledger.reopen();
        assert!(advance(&mut ledger, at_ms - 1).is_empty());
        assert!(audited(&ledger, id).awaits_transfer());
        assert_eq!(advance(&mut ledger, at_ms), [notice]);
    }
    assert_eq!(audited(&ledger, id).receivable(), 0);
}

#[test]
fn the_grace_period_ends_before_a_performance_that_was_brought_forward() {
    let mut ledger = current_ledger();
    reschedule(&mut ledger, utc(40, 18));
    let id = place(&mut ledger, 1, &[0]).unwrap();
    reschedule(&mut ledger, utc(5, 18));
    assert_eq!(audited(&ledger, id).transfer_due().unwrap().due_at_ms, utc(4, 0) - 1_000);
    assert!(
        advance(&mut ledger, utc(5, 6) - 1).is_empty(),
        "a missed reminder is not sent after the due date"
    );
    assert_eq!(advance(&mut ledger, utc(5, 6)), [OrderNotice::Expired]);
}

#[test]
fn tickets_need_the_total_or_a_write_off() {
    for (level, receivable) in [(levels::ORDER_LINES, 0), (levels::TRANSACTIONS, 1_000)] {
        let mut ledger = open_ledger();
        ledger.level = level;
        let [paid, short] = [0, 1].map(|seat| place(&mut ledger, 1, &[seat]).unwrap());
        assert_eq!(audited(&ledger, paid).receivable(), receivable);
        ledger.level = levels::TRANSACTIONS;
        assert_eq!(settle(&mut ledger, short, DebtAction::WriteOffInvoice), Err(Refusal::NoDebt));
        for amount in [0, -1, i64::MAX] {
            let result = settle(&mut ledger, paid, DebtAction::InvoicePaid(Some(amount)));
            assert!(matches!(result, Err(Refusal::Invalid(_))), "{result:?}");
        }
        for id in [paid, short] {
            let order = pay(&mut ledger, id, Some(950));
            assert_eq!((order.status, order.open_amount()), (OrderStatus::AwaitingPayment, 50));
        }
        let order = pay(&mut ledger, paid, Some(80));
        assert_eq!((order.status, debts(&order)), (OrderStatus::Booked, vec![(DebtKind::Manual, 30)]));
        settle(&mut ledger, short, DebtAction::WriteOffInvoice).unwrap();
        assert_eq!(audited(&ledger, short).status, OrderStatus::Booked);
        cancel(&mut ledger, short);
        assert_eq!(debts(&audited(&ledger, short)), [(DebtKind::Manual, 950)]);
    }
}

#[test]
fn a_written_off_remainder_allows_an_exchange_and_is_never_refunded() {
    let mut ledger = current_ledger();
    let old = place(&mut ledger, 1, &[0]).unwrap();
    pay(&mut ledger, old, Some(950));
    settle(&mut ledger, old, DebtAction::WriteOffInvoice).unwrap();
    let new = crate::exchanges::exchange_as_support(&mut ledger, old, &[1]);
    cancel(&mut ledger, new);
    assert_eq!(debts(&audited(&ledger, old)), [(DebtKind::Manual, 950)]);
}

#[test]
fn a_partial_payment_is_owed_back_unless_the_rest_books_the_seats() {
    let mut ledger = current_ledger();
    let [late, withdrawn, displaced] = [0, 1, 2].map(|seat| place(&mut ledger, 1, &[seat]).unwrap());
    for id in [late, withdrawn, displaced] {
        pay(&mut ledger, id, Some(400));
    }
    cancel(&mut ledger, withdrawn);
    advance(&mut ledger, SHOW_START_MS - 12 * HOUR_MS);
    for id in [late, withdrawn, displaced] {
        let order = audited(&ledger, id);
        assert_eq!((order.status, debts(&order)), (OrderStatus::Declined, vec![(DebtKind::Manual, 400)]));
        let events = ledger.read(|reader| reader.payment_events(&order)).unwrap();
        let events: Vec<_> = events.iter().map(|event| (event.kind, event.amount)).collect();
        assert_eq!(events, [(Requested, 1_000), (Recorded(None), 400), (Ended, 400)]);
    }
    assert_eq!(pay(&mut ledger, late, Some(100)).transfer_shortfall(), 500);
    settle(&mut ledger, withdrawn, DebtAction::PaidOtherwise(RefundId(0))).unwrap();
    for id in [late, withdrawn] {
        let order = pay(&mut ledger, id, None);
        assert_eq!((order.status, order.balance(PostingAccount::Bank)), (OrderStatus::Booked, 1_000));
        assert!(!order.has_open_balance());
        assert_eq!(order.returned_amounts().map(|(_at_ms, amount)| amount).sum::<i64>(), 0);
    }
    ledger.apply_command(Command::Hold(fixture::hold_seats("bob", &[2]))).unwrap();
    let written_off = settle(&mut ledger, displaced, DebtAction::WriteOffInvoice);
    assert!(matches!(written_off, Err(Refusal::SeatsTaken { .. })), "{written_off:?}");
    let order = pay(&mut ledger, displaced, None);
    assert_eq!((order.status, order.balance(PostingAccount::Owed)), (OrderStatus::Unfulfilled, -1_000));
}

#[test]
fn the_journal_has_the_value_date_of_a_payment() {
    let mut ledger = current_ledger();
    let id = place(&mut ledger, 1, &[0]).unwrap();
    ledger.now_ms = utc(2, 9);
    let mut record = |value_at_ms| {
        let payment = BankPayment::new(id, None, value_at_ms, String::new(), AccountId(9));
        ledger.submit(None, &Command::RecordPayment(Box::new(payment)))
    };
    for value_at_ms in [0, utc(3, 0)] {
        assert_eq!(record(value_at_ms), Err(Refusal::InvalidValueDate));
    }
    record(utc(1, 0)).unwrap();
    let mut dates = Vec::new();
    let scanned = ledger.read(|reader| {
        reader.scan_journal_rows(VENUE, &JournalSelection::Numbers(1..=9), 0, |_number, row| {
            dates.push((row.at_ms(), row.value_at_ms()));
            ControlFlow::Continue(())
        })
    });
    scanned.unwrap();
    assert_eq!(dates, [(START_MS, START_MS), (utc(2, 9), utc(1, 0))]);
}
