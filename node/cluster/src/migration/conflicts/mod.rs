//! Resolves the sales that a group made after its venue was taken over.
//!
//! Sales, returns and scans that do not clash with the new owner's are merged. An order that ended with no valid
//! tickets, no pending payment and no failed or held refund is copied, so that its buyer can still see it. All other
//! orders wait for an operator's verdict, and wait again if its refund fails or the new owner rejects its debt.
//!
//! Each step is a single idempotent log entry. The request that makes the new owner import (adopt) an order has
//! one idempotency key per verdict, so a delayed request cannot import an order after the verdict has changed.
//!
//! Changes to halls and performances, kills, receipts and reservations are not merged: the new owner's
//! version wins. They are listed with the [differing cards](marquee_ledger::recovery::unmerged), and the rows are kept
//! until an operator has reviewed them.

mod merge;
mod purchases;

use std::collections::BTreeMap;

use futures_util::future::join_all;
use marquee_ledger::box_office::activity::Activity;
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::operations::migration::{
    Conflict, ConflictCause, ConflictOutcome, ConflictVerdict, HandoverPoint, MergeStep, MigrationAction,
    MigrationPhase, MigrationState, MigrationStep, OrderImport,
};
use marquee_ledger::orders::eligibility::PaymentState;
use marquee_ledger::orders::order::Order;
use marquee_ledger::plural::counted;
use marquee_ledger::recovery::unmerged::RecordDifference;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{OrderId, PerformanceId, Request, RequestKey};
use marquee_replication::GroupId;
use marquee_state::catalog::migration::{ChangedRecord, RecordId, RecordKind};
use marquee_state::directory::{Command, ForcedTakeover, NodeStatus, Placement};
use marquee_state::machine::Answer;
use marquee_state::partition::Partition;

use super::{MoveCoordinator, MoveError};
use crate::queries::stored_orders::OrdersByIdQuery;
use crate::queries::venues::{
    RecordDifferencesQuery, UnmergedRecordsQuery, VenueManifestQuery, VenueStateQuery,
};
use crate::replica::{Failure, Replica, Snapshot};

/// Number of orders fetched from the new owner per query.
const ORDER_BATCH_SIZE: usize = 200;
/// Number of purchases resolved at once. Each order takes two round trips, and does not admit until it is merged.
const CONCURRENT_PURCHASES_MAX: usize = 32;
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
        let command = marquee_ledger::Command::Merge { venue, step: Box::new(MergeStep::EndClaims) };
        replica.submit(None, command).await?;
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

impl ConflictingOrder {
    /// Returns whether the order may be resolved together with other purchases. The other orders keep their place in
    /// the sequence, because they free seats by an exchange or a return, or create or credit cards.
    fn is_independent(&self) -> bool {
        self.order.kind().is_admission()
            && self.order.replacement().is_none()
            && self.order.valid_tickets().count() == self.order.tickets.len()
            && !self.order.has_detached_extras()
            && self.order.balance(PostingAccount::Goodwill) == 0
    }
}

impl ConflictResolver<'_> {
    /// Resolves as many conflicts as possible. Returns whether none remain.
    async fn resolve_all(&self) -> Result<bool, MoveError> {
        let open = self.open_conflicts()?;
        let known = self.fetch_owner_versions(&open).await?;
        let mut is_all = true;
        for run in open.chunk_by(|one, next| one.is_independent() && next.is_independent()) {
            let mut purchases: BTreeMap<OrderId, Vec<&ConflictingOrder>> = BTreeMap::new();
            for entry in run {
                purchases.entry(entry.order.purchase_id()).or_default().push(entry);
            }
            let purchases: Vec<_> = purchases.into_values().collect();
            for batch in purchases.chunks(CONCURRENT_PURCHASES_MAX) {
                let attempts = batch.iter().map(|entries| self.resolve_in_sequence(entries, &known));
                for is_resolved in join_all(attempts).await {
                    is_all &= is_resolved?;
                }
            }
        }
        Ok(is_all)
    }

    /// Resolves the orders of one purchase. Returns whether all of them were resolved.
    async fn resolve_in_sequence(
        &self,
        entries: &[&ConflictingOrder],
        known: &BTreeMap<OrderId, Order>,
    ) -> Result<bool, MoveError> {
        let mut is_all = true;
        for entry in entries {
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

    /// Returns whether the new owner lacks local changes to the venue's halls, performances or cards. If so, the
    /// rows are kept until an operator has reviewed the changes and triggers their deletion.
    async fn has_unmerged_changes(&self, base: HandoverPoint) -> Result<bool, MoveError> {
        if !differing_records(self.replica, self.replica.id(), self.venue).await?.is_empty() {
            return Ok(true);
        }
        let changed = changes_to_review(&self.replica.snapshot()?, self.venue, base.link.now_ms)?;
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
                if !self.copy_closed_order(entry).await? {
                    return Ok(false);
                }
            }
            ConflictOutcome::Kept if order.has_other_orders() => {
                if !self.keep_purchase(order.id).await? {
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
        self.close(order, end).await?;
        Ok(true)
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
        let answer = context.send_command(owner, command.encode(), true).await?;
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

/// Returns a venue's changes after `after_ms`: edits to halls and performances, kills, capacities, and box office
/// activity other than the scans that are merged.
pub(crate) fn changes_to_review(
    snapshot: &Snapshot,
    venue: u32,
    after_ms: u64,
) -> Result<Vec<ChangedRecord>, Failure> {
    let mut changed = snapshot.catalog().changed_since(venue, after_ms)?;
    for (performance, killed) in snapshot.ledger()?.killed_since(venue, after_ms)? {
        let name = RecordId { kind: RecordKind::Performance, id: performance.0, version: 0 };
        let label =
            format!("({} out of sale: {})", counted(killed.seats.len(), "seat", "seats"), killed.reason);
        // No record has hash 0, so this always counts as a difference from the new owner.
        changed.push(ChangedRecord { name, hash: 0, label, updated_ms: killed.at_ms });
    }
    let ledger = snapshot.ledger()?;
    for id in ledger.performances(None, usize::MAX)?.into_iter().filter(|id| id.partition() == venue) {
        for area in ledger.area_counts(id)?.into_iter().filter(|area| area.set_at_ms > after_ms) {
            let name = RecordId { kind: RecordKind::Performance, id: id.0, version: 0 };
            let label = format!("(capacity {}, {} withheld)", area.capacity, area.withheld);
            changed.push(ChangedRecord { name, hash: 0, label, updated_ms: area.set_at_ms });
        }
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
            Activity::Scans(performance) if are_scans_merged(snapshot, performance, after_ms)? => {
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

/// Returns the cards and renewals that the group `from` changed after it lost the venue, and that differ at the new owner.
///
/// # Errors
/// If a group does not respond, or the new owner's version cannot compare them.
pub async fn differing_records(
    replica: &Replica,
    from: GroupId,
    venue: u32,
) -> Result<Vec<RecordDifference>, Failure> {
    let context = replica.context();
    let records = context.query_owner(from, Partition::Here, UnmergedRecordsQuery(venue)).await?;
    if records.is_empty() {
        return Ok(Vec::new());
    }
    context.query_owner(from, Partition::Venue(venue), RecordDifferencesQuery { venue, records }).await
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
    use marquee_ledger::store::command_log::ChainLink;
    use marquee_replication::NodeId;

    use super::*;

    #[test]
    fn payment_results_go_to_the_group_that_has_the_order() {
        let here = GroupId(3);
        let there = GroupId(2);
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
