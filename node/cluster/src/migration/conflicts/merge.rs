//! Merges the changes that need no operator; see [`MergeStep`].
//!
//! The conflict records hold all progress. A purchase that the owner rejects gets an objection, and is tried again only
//! when one of its seats becomes free. A waiting conflict therefore writes nothing to either log.

use std::collections::BTreeSet;

use marquee_ledger::operations::migration::{
    ConflictCause, ConflictOutcome, ConflictVerdict, MergeStep, MigrationAction, SEAT_CLAIMS_MAX, SeatClaim,
};
use marquee_ledger::orders::order::{Order, OrderStatus};
use marquee_ledger::{Command, OrderId};
use marquee_state::partition::Partition;

use super::{ConflictResolver, ConflictingOrder, are_orders_equivalent};
use crate::migration::MoveError;
use crate::queries::venues::UnclaimedSeatsQuery;
use crate::replica::Failure;

const CHANGED_OBJECTION: &str = "the new owner's version differs in more than a return";

/// The owner's response to a step.
#[derive(PartialEq, Eq)]
enum StepResult {
    Applied,
    Rejected,
}

impl ConflictResolver<'_> {
    /// Books the returns at the owner, and gives the new orders a `Keep` verdict.
    pub(super) async fn merge(&self) -> Result<(), MoveError> {
        let with_new_seats = self.claim_seats().await?;
        // The returns come before the sales, because a returned seat may have been sold again.
        self.merge_changed_orders().await?;
        for ConflictingOrder { conflict, order, .. } in self.open_conflicts()? {
            let is_due = conflict.origin == ConflictCause::Late
                && conflict.verdict.is_none()
                && (conflict.verdicts == 0 || with_new_seats.contains(&order.id));
            if is_due && order.status == OrderStatus::Booked && !order.has_pending_gateway_work() {
                let verdict = ConflictVerdict::Keep;
                self.apply_local_step(MigrationAction::Judge { order: order.id, verdict }).await?;
            }
        }
        Ok(())
    }

    /// Sends an order's scans, and closes its conflict.
    pub(super) async fn close(&self, order: &Order, end: ConflictOutcome) -> Result<(), MoveError> {
        self.send_remaining_records(order).await?;
        self.apply_local_step(MigrationAction::Close { order: order.id, end }).await?;
        tracing::info!(order = %order.id, ?end, "order conflict resolved");
        Ok(())
    }

    /// Takes the seats of new and rejected orders off sale at the owner. Returns the orders that gained a seat.
    async fn claim_seats(&self) -> Result<BTreeSet<OrderId>, MoveError> {
        let claims: Vec<SeatClaim> = self
            .open_conflicts()?
            .iter()
            .filter(|entry| {
                entry.conflict.origin == ConflictCause::Late || entry.conflict.objection.is_some()
            })
            .filter_map(|entry| SeatClaim::of(&entry.order))
            .collect();
        let mut orders = BTreeSet::new();
        for claims in claims.chunks(SEAT_CLAIMS_MAX) {
            let query = UnclaimedSeatsQuery { venue: self.venue, claims: claims.to_vec() };
            let owner = Partition::Venue(self.venue);
            let due = self.replica.context().query_owner(self.replica.id(), owner, query).await?;
            if !due.is_empty()
                && self.send_step(MergeStep::ClaimSeats(due.clone())).await? == StepResult::Applied
            {
                orders.extend(due.iter().map(SeatClaim::order));
            }
        }
        Ok(orders)
    }

    /// Tries once to merge each order that the owner has in another version.
    async fn merge_changed_orders(&self) -> Result<(), MoveError> {
        let mut changed = self.open_conflicts()?;
        changed.retain(|entry| {
            entry.conflict.origin == ConflictCause::Changed
                && entry.conflict.objection.is_none()
                && !entry.is_only_scanned
        });
        let known = self.fetch_owner_versions(&changed).await?;
        for ConflictingOrder { order, .. } in &changed {
            if !known.get(&order.id).is_some_and(|owners| are_orders_equivalent(order, owners)) {
                self.merge_returns(order).await?;
            }
        }
        Ok(())
    }

    async fn merge_returns(&self, order: &Order) -> Result<(), MoveError> {
        let (orders, conflicts) = self.read_purchase(order.id)?;
        // An exchange is adopted with its new order, and an operator's verdict prevails.
        let waits = conflicts.iter().any(|conflict| {
            let is_untried =
                conflict.origin == ConflictCause::Late && conflict.is_open() && conflict.objection.is_none();
            is_untried || matches!(conflict.verdict, Some(ConflictVerdict::Refund | ConflictVerdict::Leave))
        });
        if waits || orders.iter().any(|import| import.order.has_pending_gateway_work()) {
            return Ok(());
        }
        let (record, rows) = self.read_records(order.id, &orders)?;
        match self.send_step(MergeStep::Returns { orders, record, rows }).await? {
            StepResult::Applied => return self.close(order, ConflictOutcome::Same).await,
            StepResult::Rejected => {
                // The owner's tickets stay valid meanwhile, and must not admit twice.
                self.send_remaining_records(order).await?;
                let why = CHANGED_OBJECTION.to_owned();
                self.apply_local_step(MigrationAction::Withdraw { order: order.id, why }).await?;
            }
        }
        Ok(())
    }

    /// An owner without the performance rejects the records, and needs none.
    async fn send_remaining_records(&self, order: &Order) -> Result<(), Failure> {
        let records = Box::new(self.replica.snapshot()?.ledger()?.remaining_records(order)?);
        self.send_step(MergeStep::Finish(records)).await.map(drop)
    }

    async fn send_step(&self, step: MergeStep) -> Result<StepResult, Failure> {
        let venue = self.venue;
        let command = Command::Merge { venue, step: Box::new(step) };
        let answer = self.replica.submit(None, command).await?;
        let Err(refusal) = answer.result else { return Ok(StepResult::Applied) };
        tracing::warn!(venue, %refusal, "the venue's new owner rejected a change; see `marquee cluster conflicts`");
        Ok(StepResult::Rejected)
    }
}
