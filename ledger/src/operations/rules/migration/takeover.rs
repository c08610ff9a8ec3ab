//! Giving up a venue after a forced takeover, and resolving the orders that this group sold in the meantime.

use redb::ReadableTable;

use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::command::Outcome;
use crate::door::TicketAttendance;
use crate::ids::{OfficeId, OrderId, TicketId};
use crate::levels;
use crate::operations::migration::{
    Conflict, ConflictCause, ConflictOutcome, ConflictVerdict, GatewayResult, HandoverPoint, MigrationPhase,
    MigrationState,
};
use crate::orders::order::{Order, OrderStatus};
use crate::orders::rules::history::Cause;
use crate::orders::supplement::OrderSupplement;
use crate::payments::debts::{Debt, DebtKind};
use crate::payments::rules::gateway_updates::GatewayUpdate;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::{OfficeRows, ReportedOrder};
use crate::store::tables::{PairKey, order_key, split_pair};
use crate::store::{record, tables};

/// Cancellation reason shown to the buyer when a takeover conflict is resolved with a refund.
const CANCELLATION_REASON: &str =
    "The box office that sold it was cut off, and the venue had been taken over.";

/// This group is about to delete the venue's rows, so a debt must be paid or move to the new owner first.
const FAILED_REFUND_OBJECTION: &str =
    "the refund failed: refund the order again, or keep it so that the venue's owner lists the debt";

impl LedgerEntry<'_> {
    /// Stops selling the venue and records its conflicts. Reads every order of the venue once, which blocks
    /// the group's other commands for that time.
    pub(super) fn yield_venue(&mut self, venue: u32, epoch: u64, base: HandoverPoint) -> CommandResult {
        let before = self.migration_state(venue);
        match before.stage {
            MigrationPhase::Yielded(_) if before.epoch == epoch => return Ok(Outcome::Stands(before)),
            MigrationPhase::Owned | MigrationPhase::Copied(_) | MigrationPhase::Departed(_)
                if before.epoch < epoch => {}
            MigrationPhase::Owned
            | MigrationPhase::Copied(_)
            | MigrationPhase::Departed(_)
            | MigrationPhase::Arriving(_)
            | MigrationPhase::Leaving
            | MigrationPhase::Gone
            | MigrationPhase::Yielded(_) => return Err(Refusal::StaleStep.into()),
        }
        // All checks passed; no rejection past this point.
        let after = MigrationState { epoch, stage: MigrationPhase::Yielded(base) };
        for (id, hold) in self.venue_holds(venue)? {
            match (before.should_expire_hold(hold.order), after.should_expire_hold(hold.order)) {
                (true, false) => self.memory.unindex_hold(id, &hold),
                (false, true) => self.memory.index_hold(id, &hold),
                (true, true) | (false, false) => {}
            }
        }
        if self.level >= levels::TAKEOVER_MERGE {
            for order in self.orders_scanned_since(venue, base.link.now_ms)? {
                self.save_conflict(venue, &Conflict::new(order, ConflictCause::Changed))?;
            }
        }
        if self.level >= levels::SHARED_RECOVERY {
            for (id, supplement) in
                self.tables.offices.all::<OrderSupplement>(OfficeId::for_venue(venue).0)?
            {
                if supplement.contact.last_entered_ms() >= Some(base.link.now_ms)
                    && tables::read_order(&*self.tables.orders, OrderId(id))?.is_some()
                {
                    self.save_conflict(venue, &Conflict::new(OrderId(id), ConflictCause::Changed))?;
                }
            }
        }
        if self.has_customers() {
            for order in self.orders_with_new_details(venue, base.link.now_ms)? {
                self.save_conflict(venue, &Conflict::new(order, ConflictCause::Changed))?;
            }
        }
        for order in self.orders_changed_after(venue, base.link.index)? {
            let origin = if base.is_before(order) { ConflictCause::Late } else { ConflictCause::Changed };
            self.save_conflict(venue, &Conflict::new(order, origin))?;
        }
        self.delete_tracked_changes(venue)?;
        Ok(self.save_migration_state(venue, after)?)
    }

    pub(super) fn record_verdict(
        &mut self,
        venue: u32,
        epoch: u64,
        id: OrderId,
        verdict: ConflictVerdict,
    ) -> CommandResult {
        // The merge may have resolved the conflict since the operator listed it.
        let is_fulfilled = matches!(
            (self.load_conflict(venue, epoch, id)?.end, verdict),
            (Some(ConflictOutcome::Kept), ConflictVerdict::Keep)
                | (Some(ConflictOutcome::Same), ConflictVerdict::Leave)
        );
        if is_fulfilled && self.level >= levels::TAKEOVER_MERGE {
            return Ok(Outcome::Done);
        }
        let mut conflict = self.load_open_conflict(venue, epoch, id)?;
        match conflict.verdict {
            Some(known) if known == verdict => return Ok(Outcome::Done),
            Some(_) => return Err(Refusal::Judged.into()),
            None => {}
        }
        let mut order = self.load_order(id)?;
        // A branch order's id is reserved when the allotment is created, so the id does not show whether the
        // new owner has the order.
        let may_be_late = verdict != ConflictVerdict::Leave
            && self.tables.offices.one::<ReportedOrder>(order.performance.0, id.0)?.is_some();
        let is_repaid_by_hand =
            verdict == ConflictVerdict::Leave && conflict.objection.is_some() && self.has_only_debts(id)?;
        if !is_repaid_by_hand {
            check_verdict(&order, if may_be_late { ConflictCause::Late } else { conflict.origin }, verdict)?;
        }
        // All checks passed; no rejection past this point.
        let mut has_debt = false;
        if verdict == ConflictVerdict::Refund {
            for debt in failed_refunds(&order) {
                self.retry_refund(&mut order, debt, &Cause::system(CANCELLATION_REASON))?;
                has_debt |= order.refunds[usize::from(debt.refund.0)].is_unconfirmed();
                self.save_order(&mut order)?;
            }
            self.cancel_conflicting_order(&mut order)?;
        }
        // A debt that cannot be retried must move to the new owner, which takes another verdict.
        conflict.verdict = (!has_debt).then_some(verdict);
        conflict.verdicts += 1;
        conflict.objection = has_debt.then(|| FAILED_REFUND_OBJECTION.to_owned());
        self.save_conflict(venue, &conflict)?;
        Ok(Outcome::Done)
    }

    pub(super) fn apply_late_result(
        &mut self,
        venue: u32,
        epoch: u64,
        id: OrderId,
        news: &GatewayResult,
    ) -> CommandResult {
        let conflict = self.load_conflict(venue, epoch, id)?;
        if !conflict.is_open() {
            return Ok(Outcome::Done);
        }
        let outcome = match news {
            GatewayResult::Payment(result) => self.settle_payment(id, result)?,
            GatewayResult::Refund { refund, result } => self.settle_refund(id, *refund, result)?,
            GatewayResult::AtGateway { intent, name, amount, act } => {
                self.record_gateway_update(id, GatewayUpdate { intent, name, amount: *amount, act: *act })?
            }
        };
        // All checks passed; no rejection past this point. If the conflict is being resolved with a refund, a
        // late payment is refunded immediately.
        if conflict.verdict == Some(ConflictVerdict::Refund) {
            let mut order = self.load_order(id)?;
            self.cancel_conflicting_order(&mut order)?;
            if !failed_refunds(&order).is_empty() {
                let objection = Some(FAILED_REFUND_OBJECTION.to_owned());
                self.save_conflict(venue, &Conflict { verdict: None, objection, ..conflict })?;
            }
        }
        Ok(outcome)
    }

    pub(super) fn retract_verdict(
        &mut self,
        venue: u32,
        epoch: u64,
        id: OrderId,
        why: &str,
    ) -> CommandResult {
        let mut conflict = self.load_open_conflict(venue, epoch, id)?;
        let is_merge = self.level >= levels::TAKEOVER_MERGE
            && conflict.origin == ConflictCause::Changed
            && conflict.verdict.is_none();
        let is_rejected_debt = conflict.verdict != Some(ConflictVerdict::Leave) && self.has_only_debts(id)?;
        if conflict.verdict != Some(ConflictVerdict::Keep) && !is_merge && !is_rejected_debt {
            return Err(Refusal::StaleStep.into());
        }
        // All checks passed; no rejection past this point.
        conflict.verdict = None;
        conflict.objection = Some(why.to_owned());
        self.save_conflict(venue, &conflict)?;
        Ok(Outcome::Done)
    }

    pub(super) fn close_conflict(
        &mut self,
        venue: u32,
        epoch: u64,
        id: OrderId,
        end: ConflictOutcome,
    ) -> CommandResult {
        let mut conflict = self.load_conflict(venue, epoch, id)?;
        match conflict.end {
            Some(known) if known == end => return Ok(Outcome::Done),
            Some(_) => return Err(Refusal::NoConflict.into()),
            None => {}
        }
        let is_over = self.load_order(id)?.is_closed();
        let fits = match (end, conflict.origin, conflict.verdict) {
            (ConflictOutcome::Refunded, _, verdict) => verdict == Some(ConflictVerdict::Refund) && is_over,
            (ConflictOutcome::Void, origin, verdict) => {
                verdict.is_none() && origin == ConflictCause::Late && is_over
            }
            (ConflictOutcome::Kept, _, verdict) => verdict == Some(ConflictVerdict::Keep),
            (ConflictOutcome::Left, _, verdict) => verdict == Some(ConflictVerdict::Leave),
            (ConflictOutcome::Same, origin, _) => origin == ConflictCause::Changed,
        };
        if !fits {
            return Err(Refusal::StaleStep.into());
        }
        // All checks passed; no rejection past this point.
        conflict.end = Some(end);
        self.save_conflict(venue, &conflict)?;
        Ok(Outcome::Done)
    }

    /// Prepares the deletion of a venue that another group has taken over. Rejects the command if any
    /// conflict is still open.
    pub(super) fn prepare_venue_deletion(&mut self, venue: u32) -> Result<(), ApplyError> {
        for row in self.tables.conflicts.range((venue, 0)..=(venue, u128::MAX))? {
            if record::decode::<Conflict>(row?.1.value())?.is_open() {
                return Err(Refusal::InConflict.into());
            }
        }
        let standing = self.migration_state(venue);
        for (id, hold) in self.venue_holds(venue)? {
            if standing.should_expire_hold(hold.order) {
                self.memory.unindex_hold(id, &hold);
            }
        }
        Ok(())
    }

    pub(super) fn delete_conflicts(&mut self, venue: u32) -> Result<(), FatalError> {
        self.tables.conflicts.retain_in((venue, 0)..=(venue, u128::MAX), |_order, _conflict| false)?;
        Ok(())
    }

    /// Cancels and refunds a booked order. For a pending order, expires the hold; a late payment is then
    /// refunded too.
    fn cancel_conflicting_order(&mut self, order: &mut Order) -> Result<(), FatalError> {
        match order.status {
            OrderStatus::AwaitingPayment => {
                let hold = tables::read_hold(&*self.tables.holds, order.hold.0)?;
                let hold = hold.ok_or_else(|| {
                    FatalError::contradiction(format!("{} awaits payment without a hold", order.id))
                })?;
                self.free_hold(order.hold, &hold)
            }
            OrderStatus::Booked => {
                self.cancel_order(order, CANCELLATION_REASON)?;
                self.save_order(order)
            }
            OrderStatus::Expired
            | OrderStatus::Declined
            | OrderStatus::Unfulfilled
            | OrderStatus::Cancelled => Ok(()),
        }
    }

    /// Returns whether a refund of another order may draw on this order's payment. After a takeover, it may not if the
    /// new owner has the order, because the payment still pays for its tickets there.
    pub(crate) fn may_draw_on(&self, id: OrderId) -> Result<bool, FatalError> {
        Ok(!self.has_yielded(id.partition()) || self.late_conflict(id)?.is_some())
    }

    /// Like [`may_draw_on`](Self::may_draw_on), and keeps the order's conflict open until that refund is paid.
    pub(crate) fn claim_for_refund(&mut self, id: OrderId) -> Result<bool, FatalError> {
        if self.has_yielded(id.partition())
            && let Some(conflict) = self.late_conflict(id)?.filter(|conflict| !conflict.is_open())
        {
            let reopened = Conflict { verdict: Some(ConflictVerdict::Refund), end: None, ..conflict };
            self.save_conflict(id.partition(), &reopened)?;
        }
        self.may_draw_on(id)
    }

    /// Returns whether nothing is left of an order but money that staff owe its buyer. If the new owner rejects such an
    /// order, an operator must repay the money and then leave the order.
    fn has_only_debts(&self, id: OrderId) -> Result<bool, ApplyError> {
        let order = self.load_order(id)?;
        Ok(self.level >= levels::SHARED_RECOVERY && order.is_closed() && !order.debts().is_empty())
    }

    fn has_yielded(&self, venue: u32) -> bool {
        matches!(self.migration_state(venue).stage, MigrationPhase::Yielded(_))
    }

    fn late_conflict(&self, id: OrderId) -> Result<Option<Conflict>, FatalError> {
        let known = self.tables.conflicts.get((id.partition(), id.0))?;
        let known: Option<Conflict> = known.map(|bytes| record::decode(bytes.value())).transpose()?;
        Ok(known.filter(|conflict| conflict.origin == ConflictCause::Late))
    }

    fn load_open_conflict(&self, venue: u32, epoch: u64, id: OrderId) -> Result<Conflict, ApplyError> {
        let conflict = self.load_conflict(venue, epoch, id)?;
        if conflict.is_open() { Ok(conflict) } else { Err(Refusal::NoConflict.into()) }
    }

    fn load_conflict(&self, venue: u32, epoch: u64, id: OrderId) -> Result<Conflict, ApplyError> {
        let standing = self.migration_state(venue);
        if standing.epoch != epoch || !matches!(standing.stage, MigrationPhase::Yielded(_)) {
            return Err(Refusal::StaleStep.into());
        }
        let known = self.tables.conflicts.get((venue, id.0))?;
        let known = known.map(|bytes| record::decode(bytes.value())).transpose()?;
        known.ok_or_else(|| Refusal::NoConflict.into())
    }

    fn save_conflict(&mut self, venue: u32, conflict: &Conflict) -> Result<(), FatalError> {
        self.tables.conflicts.insert((venue, conflict.order.0), record::encode(conflict).as_slice())?;
        Ok(())
    }

    fn orders_scanned_since(&self, venue: u32, since_ms: u64) -> Result<Vec<OrderId>, FatalError> {
        let mut orders = Vec::new();
        for performance in self.memory.venue_performances(venue) {
            for (ticket, scans) in self.tables.offices.all::<TicketAttendance>(performance.0)? {
                let order = TicketId(ticket).order();
                if scans.changed_at_ms >= since_ms
                    && tables::read_order(&*self.tables.orders, order)?.is_some()
                {
                    orders.push(order);
                }
            }
        }
        Ok(orders)
    }

    fn orders_changed_after(&self, venue: u32, index: u64) -> Result<Vec<OrderId>, FatalError> {
        let mut orders = Vec::new();
        for performance in self.memory.venue_performances(venue) {
            let first = order_key(performance, OrderId(0));
            let last = order_key(performance, OrderId(u128::MAX));
            for row in self.tables.performance_orders.range::<&PairKey>(&first..=&last)? {
                let id = OrderId(split_pair(row?.0.value()).1);
                let order = tables::read_order(&*self.tables.orders, id)?
                    .ok_or_else(|| FatalError::contradiction(format!("{performance} has no order {id}")))?;
                if order.changed_at_index > index {
                    orders.push(id);
                }
            }
        }
        Ok(orders)
    }
}

/// Returns the refunds that failed at feature level 9 or later and are still owed.
fn failed_refunds(order: &Order) -> Vec<Debt> {
    let is_unpaid = |debt: &Debt| {
        debt.kind == DebtKind::Failed && order.refunds[usize::from(debt.refund.0)].status.is_unsent()
    };
    order.debts().into_iter().filter(is_unpaid).collect()
}

/// Rejects a verdict that is not allowed for this order.
fn check_verdict(order: &Order, origin: ConflictCause, verdict: ConflictVerdict) -> Result<(), Refusal> {
    let why = match (verdict, origin) {
        (ConflictVerdict::Refund, ConflictCause::Late) => return Ok(()),
        (ConflictVerdict::Keep, ConflictCause::Late) => {
            let has_debt = order.refunds.iter().any(|refund| refund.status.is_unsent());
            if (order.status == OrderStatus::Booked || has_debt) && !order.has_pending_gateway_work() {
                return Ok(());
            }
            "only an order that is booked, and of which no money is under way, can be kept"
        }
        (ConflictVerdict::Leave, ConflictCause::Changed) => {
            let is_refund_open = order.refunds.iter().any(|refund| refund.task.is_some());
            if !is_refund_open {
                return Ok(());
            }
            "money of it is on its way back: wait until it has arrived"
        }
        (ConflictVerdict::Refund | ConflictVerdict::Keep, ConflictCause::Changed) => {
            "the venue's owner has this order as it was: cancel it there if need be, and leave it"
        }
        (ConflictVerdict::Leave, ConflictCause::Late) => {
            "the venue's owner does not know this order: keep it or refund it"
        }
    };
    Err(Refusal::Invalid(why.to_owned()))
}
