//! Exchanges that a ledger lost or never saw.

use std::ops::ControlFlow;

use marquee_ledger::accounting::JournalSelection;
use marquee_ledger::change::OutboxTask;
use marquee_ledger::command::{CancellingParty, PaymentChoice};
use marquee_ledger::exchanges::ExchangeRefusal;
use marquee_ledger::operations::migration::{ConflictOutcome, ConflictVerdict, MigrationAction, OrderImport};
use marquee_ledger::orders::order::GatewayRefundState::{DisputeWon, Disputed};
use marquee_ledger::orders::order::RefundId;
use marquee_ledger::payments::connected_charge::ConnectedCharge;
use marquee_ledger::recovery::lost_payments::{
    GatewayRefund, PaymentRecovery, PurchaseHistory, RecoveryCommand,
};
use marquee_ledger::recovery::rollback::RollbackCause;
use marquee_ledger::{Command, Money, Order, OrderId, Refusal, levels};

use super::{LATER, Theater, request};
use crate::fixture::{self, PERFORMANCE, TestLedger, VENUE};
use crate::operations::migration_coordinator::migration_command;
use crate::recovery::takeover::take_over;

fn import(order: Order) -> Box<OrderImport> {
    Box::new(OrderImport { order, layout_version: 1, keeps_day: true })
}

#[test]
fn a_lost_exchange_is_neither_restored_nor_rebooked() {
    let mut diverged = Theater::new();
    let mut current = Theater::new();
    let old = diverged.buy(&[0]);
    assert_eq!(current.buy(&[0]), old);
    let new = diverged.start(request(old, LATER, &[0]));
    let recovery = diverged.tasks().into_iter().find_map(|task| {
        let OutboxTask::Charge { order, total, purchase, .. } = task else { return None };
        let gateway = "sandbox".to_owned();
        let intent = "pi".to_owned();
        let refunds = Vec::new();
        Some(PaymentRecovery {
            order,
            purchase: *purchase?,
            gateway,
            intent,
            paid: total,
            refunds,
            rebooks: true,
        })
    });
    diverged.capture(new);
    for command in
        [Command::Restore(import(diverged.order(new))), Command::RecoverPayment(Box::new(recovery.unwrap()))]
    {
        assert_eq!(current.apply(command), Err(ExchangeRefusal::NotImportable.into()));
    }
    assert_eq!(current.valid([old]), [1]);
}

#[test]
fn after_a_takeover_an_exchange_refunds_only_the_payments_that_the_new_owner_lacks() {
    let mut source = Theater::new();
    let mut owner = Theater(TestLedger::new());
    owner.0.level = levels::ORDER_LINES;
    let known = source.buy(&[0]);
    let base = take_over(&source.0, &mut owner.0);
    let second = source.exchange(request(known, LATER, &[0]));
    let third = source.exchange(request(second, LATER, &[10]));
    source.apply(migration_command(1, MigrationAction::Yield { base })).unwrap();
    let adoption = migration_command(1, MigrationAction::Adopt(import(source.order(third))));
    assert_eq!(owner.apply(adoption), Err(ExchangeRefusal::NotImportable.into()));

    let void = MigrationAction::Close { order: second, end: ConflictOutcome::Void };
    source.apply(migration_command(1, void)).unwrap();
    let refund = MigrationAction::Judge { order: third, verdict: ConflictVerdict::Refund };
    source.apply(migration_command(1, refund)).unwrap();
    assert_eq!((source.sent([known, second, third]), owner.valid([known])), ([0, 2_000, 3_000], [1]));
    let conflicts = source.0.read(|reader| reader.conflicts(known.partition(), None, 9)).unwrap();
    assert!(conflicts.iter().any(|conflict| conflict.order == second && conflict.is_open()));
}

/// Returns a box office, the ledger that took over its venue, and an order for seat 0 that both have.
fn taken_over(level: marquee_schema::Level) -> (Theater, Theater, OrderId) {
    let mut source = Theater::new();
    let mut owner = Theater(TestLedger::new());
    source.0.level = level;
    owner.0.level = level;
    let known = source.buy(&[0]);
    take_over(&source.0, &mut owner.0);
    (source, owner, known)
}

fn adopt(source: &Theater, owner: &mut Theater, ids: &[OrderId]) -> Result<(), Refusal> {
    let orders = ids.iter().map(|id| *import(source.order(*id))).collect();
    let state = source.0.read(|reader| reader.purchase_state(ids[0])).unwrap().unwrap();
    let record = state.is_stored.then(|| Box::new(state.purchase));
    let result =
        owner.0.submit(None, &Command::AdoptPurchase { venue: VENUE, orders, record, rows: Vec::new() });
    owner.0.audit();
    result.map(drop)
}

#[test]
fn after_a_takeover_exchanges_are_kept_with_their_whole_purchase() {
    // The first case returns to the seat that the new owner still has as booked.
    for (performance, seat) in [(PERFORMANCE, 0), (LATER, 3)] {
        let (mut source, mut owner, known) = taken_over(levels::ROLLBACK_PAUSES);
        let second = source.exchange(request(known, PERFORMANCE, &[1]));
        let third = source.exchange(request(second, performance, &[seat]));
        let incomplete = ExchangeRefusal::NotImportable.into();
        assert_eq!(adopt(&source, &mut owner, &[second, third]), Err(incomplete));
        for _attempt in 0..2 {
            adopt(&source, &mut owner, &[known, second, third]).unwrap();
            assert_eq!(owner.valid([known, second, third]), [0, 0, 1]);
        }
        owner.cancel(third, &[], CancellingParty::Seller);
        assert_eq!(owner.sent([known, second, third]).iter().sum::<i64>(), source.order(third).total);
    }
}

#[test]
fn an_exchange_is_not_kept_if_its_seat_is_sold_or_its_old_ticket_was_refunded() {
    let (mut source, mut owner, known) = taken_over(levels::ROLLBACK_PAUSES);
    let new = source.exchange(request(known, PERFORMANCE, &[1]));
    let rival = owner.buy(&[1]);
    let taken = Refusal::SeatsTaken { seats: vec![1] };
    assert_eq!(adopt(&source, &mut owner, &[known, new]), Err(taken));
    assert_eq!(owner.valid([known]), [1]);

    for order in [rival, known] {
        owner.cancel(order, &[], CancellingParty::Seller);
    }
    let changed = ExchangeRefusal::TicketsChanged.into();
    assert_eq!(adopt(&source, &mut owner, &[known, new]), Err(changed));
}

#[test]
fn an_adopted_exchange_reverses_the_tax_of_an_imported_ticket_once() {
    let mut source = Theater::new();
    let mut owner = Theater(TestLedger::new());
    let known = source.import_taxed(true, 0, 1_000);
    owner.0.level = source.0.level;
    take_over(&source.0, &mut owner.0);
    let new = source.exchange(request(known, PERFORMANCE, &[10]));
    for _attempt in 0..2 {
        adopt(&source, &mut owner, &[known, new]).unwrap();
        assert_eq!(owner.sales_and_tax(), [1_000, 800, 200]);
    }
}

/// Returns the sums of the journal's charges and movements.
fn journal_totals(theater: &Theater) -> (i64, i64) {
    let all = JournalSelection::Numbers(1..=u64::MAX);
    let mut charged = 0;
    let mut moved = 0;
    let scanned = theater.0.read(|reader| {
        reader.scan_journal_rows(VENUE, &all, 0, |_number, row| {
            charged += row.transaction().unwrap().charged();
            moved += row.transaction().unwrap().moved();
            ControlFlow::Continue(())
        })
    });
    assert_eq!(scanned.unwrap(), None);
    (charged, moved)
}

#[test]
fn an_adopted_purchase_is_journaled_once_unless_its_record_is_inconsistent() {
    let (mut source, mut owner, known) = taken_over(levels::TRANSACTIONS);
    let new = source.exchange(request(known, LATER, &[0]));
    let purchase =
        |theater: &Theater| theater.0.read(|reader| reader.purchase_state(new)).unwrap().unwrap().purchase;
    let mut record = Box::new(purchase(&source));
    record.payments[0].held += 1;
    let orders = vec![*import(source.order(known)), *import(source.order(new))];
    let command = Command::AdoptPurchase { venue: VENUE, orders, record: Some(record), rows: Vec::new() };
    assert_eq!(owner.0.submit(None, &command), Err(Refusal::AmountMismatch));
    for _attempt in 0..2 {
        adopt(&source, &mut owner, &[known, new]).unwrap();
        assert_eq!(journal_totals(&owner), (3_000, 3_000));
    }
    assert_eq!(purchase(&owner), purchase(&source));
}

/// Returns a ledger whose future is lost, its restored backup, and an order for `seat` that both have.
fn restored(seat: u32) -> (Theater, Theater, OrderId) {
    let mut lost = Theater::new();
    let mut restored = Theater::new();
    lost.0.level = levels::TRANSACTIONS;
    restored.0.level = levels::TRANSACTIONS;
    let old = lost.buy(&[seat]);
    assert_eq!(restored.buy(&[seat]), old);
    let clock_ms = restored.0.now_ms;
    restored.apply(Command::RecordRollback { cause: RollbackCause::Restore, clock_ms }).unwrap();
    (lost, restored, old)
}

/// Returns the pending refund of an order's payment as the gateway stores it.
fn sent_refund(lost: &Theater, payer: OrderId) -> (GatewayRefund, PurchaseHistory) {
    let found = lost.tasks().into_iter().find_map(|task| {
        let OutboxTask::Refund { order, refund, amount, epoch, void_tickets, fees, .. } = task else {
            return None;
        };
        let history = lost.0.read(|reader| reader.task_history(order, Some(refund))).unwrap()?;
        let name = format!("re-{order}");
        let key = Some((refund, epoch));
        let amount = amount.amount;
        (order == payer)
            .then_some((GatewayRefund { name, key, amount, has_failed: false, void_tickets, fees }, history))
    });
    found.unwrap()
}

fn recover(theater: &mut Theater, command: RecoveryCommand) -> Result<(), Refusal> {
    let result = theater.0.submit(None, &Command::Recovery(Box::new(command)));
    theater.0.audit();
    result.map(drop)
}

fn exchange_command(new: &Order, history: &PurchaseHistory, rebooks: bool) -> RecoveryCommand {
    let exchange = history.order(new.id).unwrap().exchange.clone().unwrap();
    let payment = PaymentRecovery {
        order: new.id,
        purchase: exchange.purchase,
        gateway: "sandbox".to_owned(),
        intent: format!("pi-{}", new.id),
        paid: Money { amount: new.amount_due(), currency: new.currency },
        refunds: Vec::new(),
        rebooks,
    };
    RecoveryCommand::Exchange(Box::new(payment), exchange.replacement)
}

fn refund_command(lost: &Theater, order: OrderId) -> RecoveryCommand {
    let (refund, history) = sent_refund(lost, order);
    RecoveryCommand::Refunds { order, intent: format!("pi-{order}"), refunds: vec![refund], history }
}

#[test]
fn a_lost_downgrade_is_rebooked_without_a_second_refund() {
    let (mut lost, mut restored, old) = restored(10);
    let new = lost.exchange(request(old, PERFORMANCE, &[0]));
    let (refund, history) = sent_refund(&lost, old);
    recover(&mut restored, exchange_command(&lost.order(new), &history, true)).unwrap();
    for _attempt in 0..2 {
        recover(&mut restored, refund_command(&lost, old)).unwrap();
        assert_eq!((restored.valid([old, new]), restored.sent([old, new])), ([0, 1], [0, 0]));
        assert_eq!(journal_totals(&restored), (2_000 - refund.amount, 2_000 - refund.amount));
    }
}

#[test]
fn a_lost_downgrade_that_is_not_rebooked_leaves_the_old_ticket_valid() {
    for has_history in [false, true] {
        let (mut lost, mut restored, order) = restored(10);
        lost.exchange(request(order, PERFORMANCE, &[0]));
        let refund = sent_refund(&lost, order).0;
        let kept = 2_000 - refund.amount;
        if has_history {
            recover(&mut restored, refund_command(&lost, order)).unwrap();
        } else {
            let intent = format!("pi-{order}");
            let refunds = vec![refund];
            restored.apply(Command::RecoverRefunds { order, intent, refunds }).unwrap();
        }
        assert_eq!((restored.valid([order]), journal_totals(&restored)), ([1], (kept, kept)));
    }
}

#[test]
fn a_lost_cancellation_cancels_the_tickets_that_another_payment_paid_for() {
    let (mut lost, mut restored, old) = restored(0);
    let new = lost.exchange(request(old, LATER, &[0]));
    lost.cancel(new, &[], CancellingParty::Seller);
    recover(&mut restored, exchange_command(&lost.order(new), &sent_refund(&lost, old).1, true)).unwrap();
    assert_eq!((restored.valid([old, new]), journal_totals(&restored)), ([0, 1], (3_000, 3_000)));
    recover(&mut restored, refund_command(&lost, old)).unwrap();
    assert_eq!((restored.valid([old, new]), restored.sent([old, new])), ([0, 0], [0, 0]));
    recover(&mut restored, refund_command(&lost, new)).unwrap();
    assert_eq!(journal_totals(&restored), (0, 0));
    assert!(restored.order(new).debts().is_empty());
}

#[test]
fn a_lost_cancellation_cancels_the_ticket_that_has_replaced_the_refunded_one() {
    let (_lost, mut restored, old) = restored(0);
    restored.apply(Command::ReopenSales).unwrap();
    let moved = restored.exchange(request(old, PERFORMANCE, &[1]));
    let upgraded = restored.exchange(request(moved, LATER, &[0]));
    let refunds = vec![GatewayRefund {
        name: "re".to_owned(),
        key: Some((RefundId(0), 0)),
        amount: 600,
        has_failed: false,
        void_tickets: Some(vec![0]),
        fees: 400,
    }];
    restored.apply(Command::RecoverRefunds { order: old, intent: format!("pi-{old}"), refunds }).unwrap();
    // The seller keeps the fee and owes the price of the upgrade.
    assert_eq!((restored.valid([old, moved, upgraded]), journal_totals(&restored)), ([0; 3], (400, 2_400)));
}

#[test]
fn a_lost_cancellation_follows_a_rebooked_exchange_and_a_new_one() {
    let (mut lost, mut restored, old) = restored(0);
    let rebooked = lost.exchange(request(old, PERFORMANCE, &[1]));
    lost.cancel(rebooked, &[], CancellingParty::Seller);
    let history = sent_refund(&lost, old).1;
    recover(&mut restored, exchange_command(&lost.order(rebooked), &history, true)).unwrap();
    restored.apply(Command::ReopenSales).unwrap();
    let new = restored.exchange(request(rebooked, PERFORMANCE, &[2]));
    recover(&mut restored, refund_command(&lost, old)).unwrap();
    assert_eq!((restored.valid([old, rebooked, new]), journal_totals(&restored)), ([0; 3], (0, 0)));
}

#[test]
fn the_end_of_a_dispute_does_not_send_the_other_part_of_a_lost_refund() {
    let (mut lost, mut restored, old) = restored(0);
    let new = lost.exchange(request(old, LATER, &[0]));
    lost.cancel(new, &[], CancellingParty::Seller);
    recover(&mut restored, exchange_command(&lost.order(new), &sent_refund(&lost, old).1, true)).unwrap();
    restored.report(old, 1_000, Disputed);
    recover(&mut restored, refund_command(&lost, old)).unwrap();
    restored.report(old, 1_000, DisputeWon);
    recover(&mut restored, refund_command(&lost, new)).unwrap();
    assert_eq!((restored.sent([old, new]), journal_totals(&restored)), ([0, 0], (0, 0)));
}

#[test]
fn a_lost_upgrade_whose_seat_is_taken_can_only_be_refunded() {
    let (mut lost, mut restored, old) = restored(0);
    let new = lost.start(request(old, PERFORMANCE, &[10]));
    let history = lost.0.read(|reader| reader.task_history(new, None)).unwrap().unwrap();
    restored.apply(Command::ReopenSales).unwrap();
    restored.buy(&[10]);
    assert!(recover(&mut restored, exchange_command(&lost.order(new), &history, true)).is_err());
    recover(&mut restored, exchange_command(&lost.order(new), &history, false)).unwrap();
    assert_eq!((restored.valid([old, new]), restored.sent([old, new])), ([1, 0], [0, 1_000]));
}

#[test]
fn impossible_amounts_are_rejected_before_anything_is_written() {
    let (mut lost, mut restored, old) = restored(0);
    let id = lost.buy(&[1]);
    for total in [0, 999, i64::MAX] {
        let restore = Command::Restore(import(Order { total, ..lost.order(id) }));
        assert_eq!(restored.apply(restore), Err(Refusal::AmountMismatch));
        assert_eq!(restored.0.read(|reader| reader.order(id)).unwrap(), None);
    }
    let unpaid = lost.start(request(old, LATER, &[0]));
    assert_eq!(lost.apply(fixture::capture_command(unpaid, i64::MAX)), Err(Refusal::AmountMismatch));
}

#[test]
fn a_recovered_refund_returns_the_platform_fee_if_the_ledger_requested_it() {
    for (key, returned) in [(Some((RefundId(0), 0)), 50), (None, 0)] {
        let (_lost, mut theater, old) = restored(0);
        theater.apply(Command::ReopenSales).unwrap();
        let held = theater.hold(request(old, LATER, &[0])).unwrap();
        let account =
            ConnectedCharge { account: "acct".to_owned(), basis_points: 1_000, ..Default::default() };
        let payment = PaymentChoice { connected: Some(Box::new(account)), ..fixture::sandbox_payment() };
        let order = theater.place(&held, payment).unwrap();
        theater.capture(order);
        let name = "re-1".to_owned();
        let intent = format!("pi-{order}");
        let refund = GatewayRefund { name, key, amount: 500, has_failed: false, void_tickets: None, fees: 0 };
        theater.apply(Command::RecoverRefunds { order, intent, refunds: vec![refund] }).unwrap();
        assert_eq!(theater.order(order).refunded_platform_fee(), returned);
    }
}
