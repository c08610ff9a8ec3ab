//! Exchanges that a ledger lost or never saw.

use marquee_ledger::change::OutboxTask;
use marquee_ledger::exchange::ExchangeRefusal;
use marquee_ledger::lost_payments::PaymentRecovery;
use marquee_ledger::migration::{ConflictOutcome, ConflictVerdict, MigrationAction, OrderImport};
use marquee_ledger::{Command, Order, levels};

use super::{LATER, Theater, request};
use crate::fixture::TestLedger;
use crate::migration_coordinator::migration_command;
use crate::takeover::take_over;

fn import(order: Order) -> Box<OrderImport> {
    Box::new(OrderImport { order, layout_version: 1, keeps_day: true })
}

#[test]
fn a_lost_exchange_is_neither_restored_nor_rebooked() {
    let (mut diverged, mut current) = (Theater::new(), Theater::new());
    let old = diverged.buy(&[0]);
    assert_eq!(current.buy(&[0]), old);
    let new = diverged.start(request(old, LATER, &[0]));
    let recovery = diverged.tasks().into_iter().find_map(|task| {
        let OutboxTask::Charge { order, total, purchase, .. } = task else { return None };
        let (gateway, intent, refunds) = ("sandbox".to_owned(), "pi".to_owned(), Vec::new());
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
    let (mut source, mut owner) = (Theater::new(), Theater(TestLedger::new()));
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
