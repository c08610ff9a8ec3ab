//! Runs a scenario through both kinds of recovery: merging a box office, and adopting from an archive.

use std::collections::BTreeSet;

use marquee_ledger::box_office::till::{RequestedSeats, Sale};
use marquee_ledger::box_office::till_basket::{BasketSale, BasketTransaction, TillBasket};
use marquee_ledger::command::Secret;
use marquee_ledger::operations::migration::{
    ConflictOutcome, ConflictVerdict, HandoverPoint, MergeStep, MigrationAction, OrderImport, SeatClaim,
};
use marquee_ledger::orders::order::{Buyer, OrderStatus};
use marquee_ledger::orders::rows::OrderRows;
use marquee_ledger::recovery::discarded::{
    ChangeSummary, DiscardedChange, DiscardedCommand, DiscardedRefusal,
};
use marquee_ledger::recovery::rollback::RollbackCause;
use marquee_ledger::recovery::unmerged::RecordDifference;
use marquee_ledger::{Command, OrderId, Outcome, Refusal, levels};

use crate::box_office::basket_till::{BasketTill, CASH, code, seat, tickets, till_id, whole};
use crate::checkout::baskets::{Shop, performance, seat_request};
use crate::fixture::{TestLedger, VENUE};
use crate::operations::migration_coordinator::migration_command;
use crate::recovery::takeover::take_over;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Path {
    Merge,
    Restore,
}

pub(crate) const PATHS: [Path; 2] = [Path::Merge, Path::Restore];

/// The point at which two histories diverge.
pub(crate) struct Fork {
    path: Path,
    base: HandoverPoint,
}

impl Fork {
    /// Returns the surviving history, which begins as a copy of `lost` and sells again.
    pub(crate) fn new(path: Path, lost: &mut TestLedger) -> (Self, TestLedger) {
        let mut current = TestLedger { level: lost.level, durability: lost.durability, ..TestLedger::new() };
        let base = take_over(lost, &mut current);
        if path == Path::Restore {
            current
                .apply_command(Command::RecordRollback { cause: RollbackCause::Restore, clock_ms: 1 })
                .unwrap();
            current.apply_command(Command::ReopenSales).unwrap();
        }
        lost.now_ms += 1_000;
        current.now_ms += 2_000;
        (Self { path, base }, current)
    }

    /// Takes the node's steps for every changed purchase, and stops at the first refusal.
    pub(crate) fn recover(&self, lost: &mut TestLedger, current: &mut TestLedger) -> Result<(), Refusal> {
        if self.path == Path::Restore {
            for performance in lost.read(|reader| reader.performances(None, usize::MAX)).unwrap() {
                let changes =
                    lost.read(|last| current.read(|now| last.changes_missing_from(now, performance)));
                changes.unwrap().into_iter().for_each(|change| record(current, change));
            }
            for change in discarded(current) {
                submit(current, &Command::Discarded(DiscardedCommand::Adopt(change.id)))?;
            }
            return Ok(());
        }
        step(lost, MigrationAction::Yield { base: self.base }).unwrap();
        let conflicts = lost.read(|reader| reader.conflicts(VENUE, None, usize::MAX)).unwrap();
        let ids: Vec<OrderId> = conflicts.iter().map(|conflict| conflict.order).collect();
        let orders = lost.read(|reader| reader.orders(&ids)).unwrap();
        merge(current, MergeStep::ClaimSeats(orders.iter().filter_map(SeatClaim::of).collect())).unwrap();
        for first in orders.iter().map(marquee_ledger::Order::purchase_id).collect::<BTreeSet<_>>() {
            send_purchase(lost, current, first)?;
        }
        for order in &orders {
            let records = lost.read(|reader| reader.remaining_records(order)).unwrap();
            merge(current, MergeStep::Finish(Box::new(records))).unwrap();
        }
        Ok(())
    }

    /// Returns the cards and renewals that the operator is shown.
    pub(crate) fn listed(&self, lost: &TestLedger, current: &mut TestLedger) -> Vec<RecordDifference> {
        let records = lost.read(|reader| reader.unmerged_records(VENUE, self.base.link.now_ms)).unwrap();
        if self.path == Path::Merge {
            return records
                .iter()
                .filter_map(|one| current.read(|now| now.compare_record(one)).unwrap())
                .collect();
        }
        records.into_iter().for_each(|one| record(current, one.into()));
        let open = discarded(current).into_iter().filter(|change| !change.differences.is_empty());
        open.map(|change| change.record_difference.unwrap()).collect()
    }
}

fn submit(ledger: &mut TestLedger, command: &Command) -> Result<(), Refusal> {
    let result = ledger.submit(None, command);
    ledger.audit();
    result.map(drop)
}

fn record(current: &mut TestLedger, change: DiscardedChange) {
    submit(current, &Command::Discarded(DiscardedCommand::Record(Box::new(change)))).unwrap();
}

fn discarded(current: &TestLedger) -> Vec<ChangeSummary> {
    current.read(|reader| reader.discarded_changes(None, usize::MAX)).unwrap()
}

fn step(lost: &mut TestLedger, act: MigrationAction) -> Result<Outcome, Refusal> {
    lost.apply_command(migration_command(1, act))
}

fn merge(current: &mut TestLedger, step: MergeStep) -> Result<(), Refusal> {
    submit(current, &Command::Merge { venue: VENUE, step: Box::new(step) })
}

fn read_purchase(lost: &TestLedger, first: OrderId) -> (Vec<OrderImport>, Vec<OrderRows>) {
    let orders = lost.read(|reader| reader.purchase(first)).unwrap().unwrap().orders;
    let rows = orders.iter().map(|order| lost.read(|reader| reader.order_rows(order.id)).unwrap()).collect();
    (
        orders.into_iter().map(|order| OrderImport { order, layout_version: 1, keeps_day: false }).collect(),
        rows,
    )
}

fn send_purchase(lost: &TestLedger, current: &mut TestLedger, first: OrderId) -> Result<(), Refusal> {
    let (orders, rows) = read_purchase(lost, first);
    let state = lost.read(|reader| reader.purchase_state(first)).unwrap().filter(|state| state.is_stored);
    let record = state.map(|state| Box::new(state.purchase));
    submit(current, &Command::AdoptPurchase { venue: VENUE, orders, record, rows })
}

#[test]
fn refunding_the_performance_that_clashes_leaves_the_others_valid_and_lists_the_debt() {
    for path in PATHS {
        for clash in 0..3 {
            let mut till = BasketTill::open_at_newest_level();
            let (fork, current) = Fork::new(path, &mut till.0.0);
            let mut current = Shop(current);
            let orders = till.sell(tickets(&[0, 1, 2], 0), &[], CASH).unwrap().orders;
            let is_clash = |id: &OrderId| till.0.order(*id).performance == performance(clash);
            let order = orders.iter().copied().find(is_clash).unwrap();
            current.hold(seat_request(clash, 0)).unwrap();
            let lost = &mut till.0.0;

            let refusal = fork.recover(lost, &mut current.0).unwrap_err();
            if path == Path::Merge {
                let (imports, rows) = read_purchase(lost, order);
                let checked = merge(&mut current.0, MergeStep::CheckOrders { orders: imports, rows });
                assert_eq!(checked, Err(Refusal::OrdersClash(vec![order])));
                step(lost, MigrationAction::Judge { order, verdict: ConflictVerdict::Refund }).unwrap();
                send_purchase(lost, &mut current.0, order).unwrap();
            } else {
                assert_eq!(refusal, Refusal::Discarded(DiscardedRefusal::SeatUnavailable));
                let command = DiscardedCommand::AdoptAvailable(discarded(&current.0)[0].id);
                submit(&mut current.0, &Command::Discarded(command)).unwrap();
            }

            let mut owed = 0;
            for id in orders {
                let adopted = current.order(id);
                let expected = if id == order { OrderStatus::Cancelled } else { OrderStatus::Booked };
                assert_eq!(adopted.status, expected, "{path:?} {clash}");
                owed += adopted.debts().iter().map(|debt| debt.amount).sum::<i64>();
            }
            // The second performance has its own fee of 10 %.
            assert_eq!(owed, [1_000, 2_200, 3_000][clash], "{path:?} {clash}");
            assert_eq!(current.seat_letters(clash), "h....");
        }
    }
}

#[test]
fn only_a_debt_that_the_owner_rejected_can_be_left() {
    let mut till = BasketTill::open_at_newest_level();
    let (fork, _current) = Fork::new(Path::Merge, &mut till.0.0);
    let order = till.sell(tickets(&[2], 0), &[], CASH).unwrap().orders[0];
    let lost = &mut till.0.0;
    let judge = |verdict| MigrationAction::Judge { order, verdict };
    let withdraw = || MigrationAction::Withdraw { order, why: "rejected".to_owned() };
    step(lost, MigrationAction::Yield { base: fork.base }).unwrap();
    step(lost, judge(ConflictVerdict::Keep)).unwrap();
    step(lost, withdraw()).unwrap();
    step(lost, judge(ConflictVerdict::Leave)).unwrap_err();

    step(lost, judge(ConflictVerdict::Refund)).unwrap();
    assert_eq!(step(lost, judge(ConflictVerdict::Leave)), Err(Refusal::Judged));
    step(lost, withdraw()).unwrap();
    assert_eq!(step(lost, MigrationAction::Forget { limit: 9 }), Err(Refusal::InConflict));
    step(lost, judge(ConflictVerdict::Leave)).unwrap();
    step(lost, MigrationAction::Close { order, end: ConflictOutcome::Left }).unwrap();
}

#[test]
fn a_till_accepts_cards_while_online_sales_are_paused() {
    for level in [levels::CARDS, levels::SHARED_RECOVERY] {
        let mut till = BasketTill::open();
        till.0.0.level = level;
        till.sell_cards(CASH).unwrap();
        let earlier = till.sell(tickets(&[0], 0), &[], CASH).unwrap().orders[0];
        till.0.apply(Command::RecordRollback { cause: RollbackCause::Restore, clock_ms: 1 }).unwrap();
        let basket =
            BasketSale { items: tickets(&[0], 1), cards: vec![code("GIFT")], ..BasketSale::default() };
        let sale = Sale {
            performance: performance(1),
            places: RequestedSeats::Free(seat(0)),
            buyer: Buyer::default(),
            secret: Secret(8),
            seller: String::new(),
            options: None,
            has_marketing_consent: false,
        };
        let exchange = BasketTransaction::Exchange(Box::new(sale), whole(earlier), vec![code("GIFT")]);
        for till_transaction in [BasketTransaction::Sale(basket), exchange] {
            let request = TillBasket::new(till_id(), till_transaction, CASH, Secret(7), "Kim".to_owned());
            let refusal = submit(&mut till.0.0, &Command::TransactAtTill(Box::new(request))).err();
            assert_eq!(refusal, (level == levels::CARDS).then_some(Refusal::SalesPaused));
        }
    }
}
