//! Resolves the sales that a group made after its venue was taken over.
//!
//! Sales, returns and scans that do not clash with the new owner's are merged. An order that ended with no valid
//! tickets, no pending payment and no failed or held refund is copied, so that its buyer can still see it. All other
//! orders wait for an operator's verdict, and wait again if its refund fails.
//!
//! Each step is a single idempotent log entry. The request that makes the new owner import (adopt) an order has
//! one idempotency key per verdict, so a delayed request cannot import an order after the verdict has changed.
//!
//! Changes to halls and performances, kills, receipts and reservations are not merged: the new owner's
//! version wins. They are listed, and the rows are kept until an operator has reviewed them.

mod merge;

use std::collections::BTreeMap;

use marquee_ledger::commerce::Purchase;
use marquee_ledger::exchange::ExchangeRefusal;
use marquee_ledger::migration::{
    Conflict, ConflictCause, ConflictOutcome, ConflictVerdict, HandoverPoint, MergeStep, MigrationAction,
    MigrationPhase, MigrationState, MigrationStep, OrderImport,
};
use marquee_ledger::money::PostingAccount;
use marquee_ledger::office::activity::Activity;
use marquee_ledger::order::Order;
use marquee_ledger::order_rows::OrderRows;
use marquee_ledger::plural::counted;
use marquee_ledger::read::Reader;
use marquee_ledger::rules::PaymentState;
use marquee_ledger::{ExtendedCommand, OrderId, PerformanceId, Request, RequestKey};
use marquee_replication::GroupId;
use marquee_state::catalog::migration::{ChangedRecord, RecordId, RecordKind};
use marquee_state::directory::{Command, ForcedTakeover, NodeStatus, Placement};
use marquee_state::levels;
use marquee_state::machine::{Answer, encode_command};
use marquee_state::partition::Partition;

use super::{MoveCoordinator, MoveError};
use crate::queries::orders::OrdersByIdQuery;
use crate::queries::venues::{VenueManifestQuery, VenueStateQuery};
use crate::replica::{Failure, Replica, Snapshot};

/// Number of orders fetched from the new owner per query.
const ORDER_BATCH_SIZE: usize = 200;
/// Mixed with the order id and the number of operator decisions to form the idempotency key for importing an
/// order into the venue's new owner.
const IDEMPOTENCY_KEY_SALT: u128 = 0x6164_6f70_7469_6f6e_0000_0000_0000_0000;

/// Resolves as many conflicts as possible. Once none remain, deletes the venue's rows and updates the
/// directory.
pub(super) async fn reconcile(replica: &Replica, placement: Placement, epoch: u64) -> Result<(), MoveError> {
    let venue = placement.venue;
    let standing = replica.snapshot()?.ledger()?.migration_state(venue)?;
    if standing.epoch == epoch
        && matches!(standing.stage, MigrationPhase::Yielded(_) | MigrationPhase::Leaving)
    {
        let account = ConflictResolver { replica, venue, epoch };
        // Only a re-enrollment names a confined box office as the node that supplies the data.
        let view = replica.context().views.current();
        if placement.seizure.is_some_and(|takeover| view.offices().contains_key(&takeover.by)) {
            // Keep this copy until the box office has started with its own.
            replica.context().query(placement.group, VenueStateQuery(venue)).await?;
        }
        // Other nodes reject a removed node, but it may still reach a replica of the owner in its own process.
        let leader = replica.group().leader_view().home.and_then(|node| view.nodes().get(&node));
        if leader.is_some_and(|node| node.status == NodeStatus::Removed) {
            return Ok(());
        }
        Box::pin(account.merge()).await?;
        if let MigrationPhase::Yielded(base) = standing.stage
            && (!account.resolve_all().await? || account.has_unmerged_changes(base).await?)
        {
            return Ok(());
        }
        MoveCoordinator::new(replica, venue, epoch, placement.group).delete_source_rows().await?;
    }
    replica.submit_directory(None, Command::Reconcile { venue, epoch }).await??;
    tracing::info!(group = %replica.id(), venue, epoch, "all conflicts from the venue's takeover are resolved");
    Ok(())
}

/// Resolves as many order conflicts of a yielded venue as possible.
pub(super) async fn resolve_order_conflicts(
    replica: &Replica,
    venue: u32,
    epoch: u64,
) -> Result<(), MoveError> {
    ConflictResolver { replica, venue, epoch }.resolve_all().await.map(drop)
}

/// Ends the seat claims that remain at a venue's owner after its takeover is closed, as when the box office was removed.
pub(super) async fn end_remaining_claims(
    replica: &Replica,
    placement: Placement,
    state: MigrationState,
) -> Result<(), MoveError> {
    let venue = placement.venue;
    // A view with an earlier epoch may not show the takeover yet.
    let is_closed = placement.seizure.is_none() && (1..=placement.epoch).contains(&state.epoch);
    let has_claims =
        is_closed && state.is_selling() && replica.snapshot()?.ledger()?.has_seat_claims(venue)?;
    if has_claims {
        let command = ExtendedCommand::Merge { venue, step: Box::new(MergeStep::EndClaims) };
        replica.submit_extended(None, command).await?;
    }
    Ok(())
}

/// The conflicting orders of one venue.
struct ConflictResolver<'b> {
    replica: &'b Replica,
    venue: u32,
    epoch: u64,
}

/// A conflicting order.
struct ConflictingOrder {
    conflict: Conflict,
    order: Order,
    layout_version: u32,
    /// Whether the order itself has not changed since the takeover.
    is_only_scanned: bool,
}

impl ConflictResolver<'_> {
    /// Resolves as many conflicts as possible. Returns whether none remain.
    async fn resolve_all(&self) -> Result<bool, MoveError> {
        let open = self.open_conflicts()?;
        let known = self.fetch_owner_versions(&open).await?;
        let mut is_all = true;
        for entry in &open {
            is_all &= self.resolve_one(entry, known.get(&entry.order.id)).await?;
        }
        Ok(is_all)
    }

    fn open_conflicts(&self) -> Result<Vec<ConflictingOrder>, Failure> {
        let snapshot = self.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        let mut open = Vec::new();
        let MigrationPhase::Yielded(base) = ledger.migration_state(self.venue)?.stage else {
            return Ok(open);
        };
        for conflict in ledger.conflicts(self.venue, None, usize::MAX)?.into_iter().filter(Conflict::is_open)
        {
            let (order, layout_version) = order_with_layout(&ledger, conflict.order)?;
            let is_only_scanned = order.changed_at_index <= base.link.index;
            open.push(ConflictingOrder { conflict, order, layout_version, is_only_scanned });
        }
        Ok(open)
    }

    /// Returns whether the new owner lacks local changes to the venue's halls and performances. If so, the
    /// rows are kept until an operator has reviewed the changes and triggers their deletion.
    async fn has_unmerged_changes(&self, base: HandoverPoint) -> Result<bool, MoveError> {
        let changed =
            changes_to_review(self.replica, &self.replica.snapshot()?, self.venue, base.link.now_ms)?;
        if changed.is_empty() {
            return Ok(false);
        }
        let context = self.replica.context();
        let owner = context.owning_group(Partition::Venue(self.venue), self.replica.id());
        let items = context.query(owner, VenueManifestQuery(self.venue)).await?;
        Ok(unmerged_changes(changed, &items).next().is_some())
    }

    /// Fetches the new owner's version of each order that both groups know and that has no verdict.
    async fn fetch_owner_versions(
        &self,
        open: &[ConflictingOrder],
    ) -> Result<BTreeMap<OrderId, Order>, MoveError> {
        let unknown = |entry: &&ConflictingOrder| {
            entry.conflict.origin == ConflictCause::Changed && entry.conflict.verdict.is_none()
        };
        let ids: Vec<_> = open.iter().filter(unknown).map(|entry| entry.order.id).collect();
        if ids.is_empty() {
            return Ok(BTreeMap::new());
        }
        let context = self.replica.context();
        let owner = context.owning_group(Partition::Venue(self.venue), self.replica.id());
        let mut known = BTreeMap::new();
        for ids in ids.chunks(ORDER_BATCH_SIZE) {
            let orders = context.query(owner, OrdersByIdQuery(ids.to_vec())).await?;
            known.extend(orders.into_iter().map(|(order, _receipt)| (order.id, order)));
        }
        Ok(known)
    }

    /// Resolves an order's conflict unless it must wait for an operator's decision or a refund. Returns
    /// whether the conflict was resolved.
    async fn resolve_one(&self, entry: &ConflictingOrder, owners: Option<&Order>) -> Result<bool, MoveError> {
        let ConflictingOrder { conflict, order, .. } = entry;
        let end = match (conflict.verdict, conflict.origin) {
            (None, ConflictCause::Late) if order.is_closed() => ConflictOutcome::Void,
            (Some(ConflictVerdict::Refund), _) if order.is_closed() => ConflictOutcome::Refunded,
            (Some(ConflictVerdict::Keep), _) => ConflictOutcome::Kept,
            (Some(ConflictVerdict::Leave), _) => ConflictOutcome::Left,
            (None, ConflictCause::Changed)
                if entry.is_only_scanned
                    || owners.is_some_and(|owners| are_orders_equivalent(order, owners)) =>
            {
                ConflictOutcome::Same
            }
            (None, _) | (Some(ConflictVerdict::Refund), _) => return Ok(false),
        };
        match end {
            ConflictOutcome::Left | ConflictOutcome::Same => {}
            ConflictOutcome::Void | ConflictOutcome::Refunded => {
                // If this fails, the only consequence is that the buyer cannot view the order.
                if let Err(refusal) = self.send_to_new_owner(entry).await? {
                    tracing::warn!(order = %order.id, %refusal, "the venue's new owner rejected a void or refunded order; its buyer cannot view it");
                }
            }
            ConflictOutcome::Kept
                if order.has_other_orders() && self.replica.group().level() >= levels::CLUSTER_CONTROL =>
            {
                if let Err(why) = self.keep_purchase(order.id).await? {
                    tracing::warn!(order = %order.id, why, "failed to keep an exchange; withdrawing the verdicts on its purchase");
                    self.withdraw_purchase(order.id, &why).await?;
                    return Ok(false);
                }
            }
            ConflictOutcome::Kept => {
                if let Err(refusal) = self.send_to_new_owner(entry).await? {
                    tracing::warn!(order = %order.id, %refusal, "the venue's new owner rejected the order; withdrawing the verdict to keep it");
                    self.apply_local_step(MigrationAction::Withdraw { order: order.id, why: refusal })
                        .await?;
                    return Ok(false);
                }
            }
        }
        self.close(order, end).await
    }

    /// Has the new owner import the whole purchase of an exchanged order. The inner error is the objection.
    async fn keep_purchase(&self, id: OrderId) -> Result<Result<(), String>, MoveError> {
        let (imports, conflicts) = self.read_purchase(id)?;
        if let Some(refunded) =
            conflicts.iter().find(|conflict| conflict.verdict == Some(ConflictVerdict::Refund))
        {
            return Ok(Err(format!("{} of the same purchase is refunded", refunded.order)));
        }
        if let Some(pending) = imports.iter().find(|import| import.order.has_pending_gateway_work()) {
            return Ok(Err(format!(
                "a refund of {} is pending; try again once it is paid",
                pending.order.id
            )));
        }
        // The verdict covers the other new orders, so that none of them can be refunded here after the import.
        for OrderImport { order, .. } in &imports {
            if !order.is_closed()
                && conflicts.iter().any(|conflict| {
                    conflict.order == order.id && conflict.origin == ConflictCause::Late && conflict.is_open()
                })
            {
                self.apply_local_step(MigrationAction::Judge {
                    order: order.id,
                    verdict: ConflictVerdict::Keep,
                })
                .await?;
            }
        }
        let (orders, conflicts) = self.read_purchase(id)?;
        // All orders of the purchase share one idempotency key for each round of verdicts.
        let body: u128 = conflicts
            .iter()
            .filter(|conflict| conflict.origin == ConflictCause::Late)
            .map(|conflict| u128::from(conflict.verdicts))
            .sum();
        let first = orders.first().map_or(id, |import| import.order.id);
        let key = RequestKey { id: first.0 ^ !IDEMPOTENCY_KEY_SALT ^ body, body };
        if let Some(result) = self.send_with_record(id, Some(key), &orders).await? {
            return Ok(result);
        }
        let command =
            ExtendedCommand::AdoptPurchase { venue: self.venue, orders, record: None, rows: Vec::new() };
        match self.replica.submit_extended(Some(key), command).await {
            Ok(answer) => Ok(answer.result.map(drop).map_err(|refusal| refusal.to_string())),
            Err(Failure::TooNew { .. }) => Ok(Err(ExchangeRefusal::NotImportable.to_string())),
            Err(failure) => Err(failure.into()),
        }
    }

    /// Has the new owner import the purchase of the order `id` with its lines, payments and rows. Returns `None` if this ledger
    /// does not store them or the owner is below feature level 15. The owner must then derive them from the orders.
    async fn send_with_record(
        &self,
        id: OrderId,
        key: Option<RequestKey>,
        orders: &[OrderImport],
    ) -> Result<Option<Result<(), String>>, Failure> {
        let (record, rows) = self.read_records(id, orders)?;
        if record.is_none() && rows.iter().all(|rows| *rows == OrderRows::default()) {
            return Ok(None);
        }
        let command =
            ExtendedCommand::AdoptPurchase { venue: self.venue, orders: orders.to_vec(), record, rows };
        match self.replica.submit_extended(key, command).await {
            Ok(answer) => Ok(Some(answer.result.map(drop).map_err(|refusal| refusal.to_string()))),
            Err(Failure::TooNew { .. }) => Ok(None),
            Err(failure) => Err(failure),
        }
    }

    /// Returns the stored purchase of the order `id`, and the rows of its `orders`.
    fn read_records(
        &self,
        id: OrderId,
        orders: &[OrderImport],
    ) -> Result<(Option<Box<Purchase>>, Vec<OrderRows>), Failure> {
        let snapshot = self.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        let rows =
            orders.iter().map(|import| ledger.order_rows(import.order.id)).collect::<Result<_, _>>()?;
        let state = ledger.purchase_state(id)?.filter(|state| state.is_stored);
        Ok((state.map(|state| Box::new(state.purchase)), rows))
    }

    async fn withdraw_purchase(&self, id: OrderId, why: &str) -> Result<(), MoveError> {
        let (_imports, conflicts) = self.read_purchase(id)?;
        for conflict in conflicts {
            if conflict.is_open() && conflict.verdict == Some(ConflictVerdict::Keep) {
                self.apply_local_step(MigrationAction::Withdraw {
                    order: conflict.order,
                    why: why.to_owned(),
                })
                .await?;
            }
        }
        Ok(())
    }

    /// Returns the orders of an order's purchase, oldest first, and their conflicts.
    fn read_purchase(&self, id: OrderId) -> Result<(Vec<OrderImport>, Vec<Conflict>), Failure> {
        let snapshot = self.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        let (mut imports, mut conflicts) = (Vec::new(), Vec::new());
        for member in ledger.purchase(id)?.into_iter().flat_map(|purchase| purchase.orders) {
            let (order, layout_version) = order_with_layout(&ledger, member.id)?;
            conflicts.extend(ledger.conflict(order.id)?);
            imports.push(OrderImport { order, layout_version, keeps_day: false });
        }
        Ok((imports, conflicts))
    }

    /// Asks the group that now owns the venue to import an order into its ledger.
    async fn send_to_new_owner(&self, entry: &ConflictingOrder) -> Result<Result<(), String>, MoveError> {
        let ConflictingOrder { conflict, order, layout_version, .. } = entry;
        let adoption =
            OrderImport { order: order.clone(), layout_version: *layout_version, keeps_day: false };
        // Each verdict gets its own idempotency key.
        let id = order.id.0 ^ IDEMPOTENCY_KEY_SALT ^ u128::from(conflict.verdicts);
        let key = Some(RequestKey { id, body: u128::from(conflict.verdicts) });
        if let Some(result) = self.send_with_record(order.id, key, std::slice::from_ref(&adoption)).await? {
            return Ok(result);
        }
        let step = MigrationStep {
            venue: self.venue,
            epoch: self.epoch,
            act: MigrationAction::Adopt(Box::new(adoption)),
        };
        let command = marquee_ledger::Command::Transfer(Box::new(step));
        let command = marquee_state::machine::Command::Ledger(Request { key, command });
        let context = self.replica.context();
        let owner = context.owning_group(Partition::Venue(self.venue), self.replica.id());
        let answer = context.send_command(owner, encode_command(&command), true).await?;
        if answer.is_transient() {
            return Err(Failure::Moved { group: owner }.into());
        }
        let Answer::Ledger(answer) = answer else {
            return Err(super::coordinator::unexpected_response(&answer));
        };
        Ok(answer.result.map(drop).map_err(|refusal| refusal.to_string()))
    }

    async fn apply_local_step(&self, act: MigrationAction) -> Result<(), MoveError> {
        let step = MigrationStep { venue: self.venue, epoch: self.epoch, act };
        let command = marquee_ledger::Command::Transfer(Box::new(step));
        let answer = self.replica.submit_ledger(Request { key: None, command }).await?;
        answer.result.map_err(marquee_state::catalog::Refusal::Sale)?;
        Ok(())
    }
}

/// Loads an order and the layout version that its seats refer to.
fn order_with_layout(ledger: &Reader<'_>, id: OrderId) -> Result<(Order, u32), Failure> {
    let missing = || marquee_ledger::FatalError::Contradiction {
        what: format!("order {id} has a conflict record but does not exist"),
    };
    let order = ledger.order(id)?.ok_or_else(missing)?;
    let performance = ledger.performance(order.performance)?.ok_or_else(missing)?;
    Ok((order, performance.terms.layout_version))
}

/// Returns a venue's changes after `after_ms`: edits to halls and performances, kills, and box office
/// activity.
///
/// # Errors
/// If reading the state fails.
pub fn changed_since(snapshot: &Snapshot, venue: u32, after_ms: u64) -> Result<Vec<ChangedRecord>, Failure> {
    list_changes(snapshot, venue, after_ms, false)
}

/// Like [`changed_since`], without the scans that are merged.
pub(crate) fn changes_to_review(
    replica: &Replica,
    snapshot: &Snapshot,
    venue: u32,
    after_ms: u64,
) -> Result<Vec<ChangedRecord>, Failure> {
    if replica.group().level() < marquee_ledger::levels::TAKEOVER_MERGE {
        return changed_since(snapshot, venue, after_ms);
    }
    list_changes(snapshot, venue, after_ms, true)
}

/// Returns whether each scan after `after_ms` belongs to a conflict, and is therefore merged.
fn are_scans_merged(snapshot: &Snapshot, performance: PerformanceId, after_ms: u64) -> Result<bool, Failure> {
    let ledger = snapshot.ledger()?;
    for (ticket, scans) in ledger.scanned_tickets(performance)? {
        if scans.changed_at_ms > after_ms && ledger.conflict(ticket.order())?.is_none() {
            return Ok(false);
        }
    }
    Ok(true)
}

fn list_changes(
    snapshot: &Snapshot,
    venue: u32,
    after_ms: u64,
    merges_scans: bool,
) -> Result<Vec<ChangedRecord>, Failure> {
    let mut changed = snapshot.catalog().changed_since(venue, after_ms)?;
    for (performance, killed) in snapshot.ledger()?.killed_since(venue, after_ms)? {
        let name = RecordId { kind: RecordKind::Performance, id: performance.0, version: 0 };
        let label =
            format!("({} out of sale: {})", counted(killed.seats.len(), "seat", "seats"), killed.reason);
        // No record has hash 0, so this always counts as a difference from the new owner.
        changed.push(ChangedRecord { name, hash: 0, label, updated_ms: killed.at_ms });
    }
    let own =
        snapshot.catalog().manifest(venue)?.into_iter().find(|(name, _hash)| name.kind == RecordKind::Venue);
    for (activity, (count, updated_ms)) in snapshot.ledger()?.activity_since(after_ms)? {
        let of = |id: PerformanceId| {
            (id.partition() == venue).then_some(RecordId {
                kind: RecordKind::Performance,
                id: id.0,
                version: 0,
            })
        };
        let (name, label) = match activity {
            Activity::Receipts(till) => (
                own.filter(|_own| till.partition() == venue).map(|own| own.0),
                format!("({} of till {})", counted(count, "receipt", "receipts"), till.number()),
            ),
            Activity::Scans(performance)
                if merges_scans && are_scans_merged(snapshot, performance, after_ms)? =>
            {
                continue;
            }
            Activity::Scans(performance) => {
                (of(performance), format!("({} used at the door)", counted(count, "ticket", "tickets")))
            }
            Activity::Reservations(performance) => {
                (of(performance), format!("({})", counted(count, "reservation", "reservations")))
            }
            // A branch does not move with the venue.
            Activity::Sales(_branch) => continue,
        };
        changed.extend(name.map(|name| ChangedRecord { name, hash: 0, label, updated_ms }));
    }
    Ok(changed)
}

/// Filters `changed` to the entities that are missing or different at the new owner.
pub fn unmerged_changes(
    changed: Vec<ChangedRecord>,
    owners: &[(RecordId, u128)],
) -> impl Iterator<Item = ChangedRecord> {
    changed.into_iter().filter(|item| !owners.contains(&(item.name, item.hash)))
}

/// Returns whether two versions of an order have the same tickets, buyer and money. Remarks are ignored, because
/// a reprint or a door note needs no decision.
fn are_orders_equivalent(one: &Order, other: &Order) -> bool {
    let refunds = |of: &Order| -> Vec<_> {
        of.refunds.iter().map(|refund| (refund.amount, refund.status.clone())).collect()
    };
    let is_paid = |of: &Order| of.payment_state() == PaymentState::Paid;
    // An invoice payment or write-off may change nothing but these balances.
    let invoice = |of: &Order| (of.receivable(), of.balance(PostingAccount::Bank));
    !one.has_pending_gateway_work()
        && one.status == other.status
        && one.tickets == other.tickets
        && one.buyer == other.buyer
        && is_paid(one) == is_paid(other)
        && invoice(one) == invoice(other)
        && refunds(one) == refunds(other)
}

/// The ledger that must record an order's payment and refund results.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OwningLedger {
    /// The ledger of the venue's owner.
    Partition,
    /// This group's ledger. It yielded the venue at this epoch, and the new owner has no version of the
    /// order, or an older one.
    Here(u64),
    /// Not determined yet: the venue was taken over, and this group is about to yield it.
    NotYet,
}

/// Returns the ledger that must record an order's payment and refund results.
///
/// # Errors
/// If reading the state fails.
pub fn ledger_for_order(replica: &Replica, order: OrderId) -> Result<OwningLedger, Failure> {
    let venue = order.partition();
    let snapshot = replica.snapshot()?;
    let ledger = snapshot.ledger()?;
    let standing = ledger.migration_state(venue)?;
    let is_unmerged =
        |conflict: Conflict| !matches!(conflict.end, Some(ConflictOutcome::Kept | ConflictOutcome::Same));
    let is_listed = matches!(standing.stage, MigrationPhase::Yielded(_))
        && ledger.conflict(order)?.is_some_and(is_unmerged);
    let view = replica.context().views.current();
    let seizure = view.placements().get(&venue).and_then(|placement| placement.unreconciled_takeover());
    Ok(select_ledger(replica.id(), standing, is_listed, seizure))
}

fn select_ledger(
    group: GroupId,
    standing: MigrationState,
    is_listed: bool,
    seizure: Option<ForcedTakeover>,
) -> OwningLedger {
    let is_lost = seizure.is_some_and(|seizure| seizure.from == group && standing.epoch < seizure.epoch);
    if is_listed {
        OwningLedger::Here(standing.epoch)
    } else if is_lost {
        OwningLedger::NotYet
    } else {
        OwningLedger::Partition
    }
}

#[cfg(test)]
mod tests {
    use marquee_ledger::journal::ChainLink;
    use marquee_replication::NodeId;

    use super::*;

    #[test]
    fn payment_results_go_to_the_group_that_has_the_order() {
        let (here, there) = (GroupId(3), GroupId(2));
        let base = HandoverPoint { counter: 4, link: ChainLink { index: 9, now_ms: 9, hash: [9; 32] } };
        let seizure = |from| {
            Some(ForcedTakeover { from, by: NodeId(2), epoch: 1, base: Some(base), is_overtaking: false })
        };
        let yielded = MigrationState { epoch: 1, stage: MigrationPhase::Yielded(base) };
        for (standing, is_listed, seizure, expected) in [
            (MigrationState::NEVER_MIGRATED, false, None, OwningLedger::Partition),
            (MigrationState::NEVER_MIGRATED, false, seizure(here), OwningLedger::NotYet),
            (MigrationState::NEVER_MIGRATED, false, seizure(there), OwningLedger::Partition),
            (yielded, true, seizure(here), OwningLedger::Here(1)),
            // The new owner has the same order and the same pending task.
            (yielded, false, seizure(here), OwningLedger::Partition),
        ] {
            assert_eq!(select_ledger(here, standing, is_listed, seizure), expected, "{standing:?}");
        }
    }
}
