//! Storing and adopting the [changes that a restore discarded](crate::recovery::discarded).
//!
//! An adoption takes a purchase's stored orders out of the seats and counters, and puts their final versions in.

use std::collections::BTreeSet;

use super::lost_payments::LOST_ORDER_REASON;
use super::seat_check::SeatCheck;
use crate::apply::state_updates::{FREE_SEAT, booked_by, held_by, without_prices};
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::catalog::terms::PerformanceStatus;
use crate::change::{Change, OrderNotice, OutboxTask, TicketNotice};
use crate::command::{CancellingParty, Outcome, PricedSeat, SeatOrArea};
use crate::door::{TicketAttendance, Visitors};
use crate::holds::hold::Hold;
use crate::holds::rules::ticket_limits::counted_tickets;
use crate::ids::{OrderId, PerformanceId, TicketId};
use crate::levels;
use crate::money::commit::SeatRelease;
use crate::orders::eligibility::{Action, Party};
use crate::orders::order::{Order, OrderStatus, RefundId, RefundStatus, TicketStatus};
use crate::orders::rules::history::Cause;
use crate::pricing::promo_codes::{CodeUsage, ReturnedUses};
use crate::privacy::rules::erased_tables::Erased;
use crate::recovery::discarded::{
    ChangeId, DiscardedChange, DiscardedCommand, DiscardedOrder, DiscardedRefusal, PARTNERS_MAX, merge_scans,
};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::{OfficeRows, group_scope};
use crate::store::tables;
use crate::store::tables::order_key;

/// An order's final version, and the state that it replaces.
struct Adoption<'c> {
    discarded: &'c DiscardedOrder,
    stored: Option<Order>,
    /// The hold from which the order was placed, if it survived the restore and has no other order.
    hold: Option<Hold>,
    /// Whether the order is adopted without its seats, and then refunded.
    is_refunded: bool,
}

impl LedgerEntry<'_> {
    pub(crate) fn apply_discarded(&mut self, command: &DiscardedCommand) -> CommandResult {
        let scope = group_scope(command.venue());
        match command {
            DiscardedCommand::Record(change) => {
                let mut change = DiscardedChange::clone(change);
                self.remove_erased_customers(&mut change)?;
                self.tables.offices.put_record(scope, change.id.item, &change)?;
            }
            DiscardedCommand::Adopt(id) => return self.adopt_discarded(*id, &[], false),
            DiscardedCommand::AdoptAvailable(id) => return self.adopt_discarded(*id, &[], true),
            DiscardedCommand::AdoptWith(id, partners) => return self.adopt_discarded(*id, partners, false),
            DiscardedCommand::Close(id) => self.close_discarded(*id)?,
        }
        Ok(Outcome::Done)
    }

    fn read_discarded(&self, id: ChangeId) -> Result<Option<DiscardedChange>, FatalError> {
        self.tables.offices.one(group_scope(id.venue), id.item)
    }

    fn close_discarded(&mut self, id: ChangeId) -> Result<(), FatalError> {
        // A cancellation that was recovered from the gateway does not show that the seller made it.
        for discarded in self.read_discarded(id)?.into_iter().flat_map(|change| change.orders) {
            if let Some(stored) = tables::read_order(&*self.tables.orders, discarded.order.id)?
                && discarded.differences(Some(&stored)).is_empty()
            {
                self.import_returned_uses(&stored, &discarded.rows)?;
            }
        }
        self.note_erased(Erased::Buyer);
        self.tables.offices.delete_record::<DiscardedChange>(group_scope(id.venue), id.item)
    }

    /// Returns `first`, followed by the `partners` that give up a seat which an earlier change of the result needs.
    fn add_partners(
        &self,
        first: DiscardedChange,
        partners: &[ChangeId],
    ) -> Result<Vec<DiscardedChange>, FatalError> {
        let ids: BTreeSet<ChangeId> = partners.iter().take(PARTNERS_MAX).copied().collect();
        let mut candidates = Vec::new();
        for id in ids.into_iter().filter(|id| id.venue == first.id.venue && *id != first.id) {
            let Some(change) = self.read_discarded(id)? else { continue };
            let mut freed = BTreeSet::new();
            for discarded in &change.orders {
                let stored = tables::read_order(&*self.tables.orders, discarded.order.id)?;
                freed.extend(stored.iter().flat_map(occupied_seats));
                if self.level >= levels::BOUNDED_WORK {
                    let held = held_seats(self.surviving_hold(&discarded.order)?.as_ref());
                    freed.extend(held.iter().map(|seat| (discarded.order.performance, seat.place)));
                }
            }
            candidates.push((&freed - &final_seats(&change), change));
        }
        let mut needed = final_seats(&first);
        let mut changes = vec![first];
        while let Some(index) = candidates.iter().position(|(freed, _change)| !freed.is_disjoint(&needed)) {
            let (_freed, change) = candidates.remove(index);
            needed.extend(final_seats(&change));
            changes.push(change);
        }
        Ok(changes)
    }

    fn surviving_hold(&self, order: &Order) -> Result<Option<Hold>, FatalError> {
        Ok(tables::read_hold(&*self.tables.holds, order.hold.0)?.filter(|hold| {
            hold.performance == order.performance && hold.order.is_none_or(|other| other == order.id)
        }))
    }

    fn adopt_discarded(
        &mut self,
        id: ChangeId,
        partners: &[ChangeId],
        refunds_clashes: bool,
    ) -> CommandResult {
        let change = self.read_discarded(id)?.filter(|change| !change.orders.is_empty());
        let changes = self.add_partners(change.ok_or(Refusal::UnknownOrder)?, partners)?;
        let mut adoptions = Vec::new();
        for discarded in changes.iter().flat_map(|change| &change.orders) {
            let order = &discarded.order;
            self.inventory(order.performance)?;
            let stored = tables::read_order(&*self.tables.orders, order.id)?;
            let hold = self.surviving_hold(order)?;
            adoptions.push(Adoption { discarded, stored, hold, is_refunded: false });
        }
        let replaces_orders = adoptions.iter().any(Adoption::changes_order);
        let mut check = SeatCheck::default();
        if replaces_orders
            && let Some(refusal) = self.find_adoption_obstacle(&mut check, &mut adoptions, refunds_clashes)?
        {
            return Err(Refusal::Discarded(refusal).into());
        }
        // All checks passed; no rejection past this point.
        if replaces_orders {
            for adoption in &adoptions {
                self.remove_stored_version(adoption)?;
            }
            self.free_checked_seats(check)?;
            let mut remaining = adoptions.as_slice();
            for change in &changes {
                let (own, rest) = remaining.split_at(change.orders.len());
                self.insert_purchase(change, own)?;
                remaining = rest;
            }
        }
        for adoption in &adoptions {
            let DiscardedOrder { order, rows, .. } = adoption.discarded;
            self.adopt_door_records(adoption.discarded)?;
            if let Some(stored) = tables::read_order(&*self.tables.orders, order.id)? {
                self.adopt_contact(&stored, &order.buyer, &rows.contact)?;
                self.adopt_customer(&stored, &order.buyer, rows.customer.as_deref())?;
                self.adopt_names(&stored, &order.buyer, &rows.attendees)?;
            }
            if adoption.is_refunded {
                self.refund_seatless_order(order.id)?;
            }
        }
        self.apply_discarded(&DiscardedCommand::Close(id))
    }

    fn find_adoption_obstacle(
        &mut self,
        check: &mut SeatCheck,
        adoptions: &mut [Adoption<'_>],
        refunds_clashes: bool,
    ) -> Result<Option<DiscardedRefusal>, ApplyError> {
        check.ignores_claims = self.level < levels::SHARED_RECOVERY;
        for Adoption { discarded, stored, hold, .. } in &*adoptions {
            if let Some(stored) = stored
                && (!discarded.includes(stored, self.steps)
                    || self.cancels_newly_used_ticket(discarded, stored)?)
            {
                return Ok(Some(DiscardedRefusal::ChangedSinceRestore));
            }
            // An earlier attempt to pay may still have the hold.
            if discarded.hold.is_some()
                && hold.is_none()
                && tables::read_hold(&*self.tables.holds, discarded.order.hold.0)?.is_some()
            {
                return Ok(Some(DiscardedRefusal::SeatUnavailable));
            }
            let seats = stored.iter().flat_map(booked_seats).chain(held_seats(hold.as_ref()));
            check.freed.extend(seats.map(|seat| (discarded.order.performance, seat.place)));
            check.holds.extend(hold.as_ref().map(|_hold| discarded.order.hold));
        }
        for adoption in adoptions {
            let DiscardedOrder { order, hold, layout_version, rows, .. } = adoption.discarded;
            let inventory = self.inventory(order.performance)?;
            let terms = &inventory.offer.terms;
            if terms.layout_version != *layout_version
                || terms.currency != order.currency
                || order
                    .tickets
                    .iter()
                    .any(|ticket| usize::from(ticket.place.concession) >= terms.concessions.len())
            {
                return Ok(Some(DiscardedRefusal::OtherTerms));
            }
            if order.occupies_seats() && inventory.offer.status == PerformanceStatus::Cancelled {
                return Err(Refusal::PerformanceCancelled.into());
            }
            let seats = [booked_seats(order), held_seats(hold.as_ref())].concat();
            let without_order = (refunds_clashes && is_refundable(order)).then(|| check.clone());
            if self.check_adopted_seats(check, order, seats, Some(rows))?.is_some() {
                let Some(earlier) = without_order else { return Ok(Some(DiscardedRefusal::SeatUnavailable)) };
                *check = earlier;
                adoption.is_refunded = true;
            }
        }
        Ok(None)
    }

    /// Returns whether a ticket that the discarded history canceled unused has admitted somebody since the restore.
    fn cancels_newly_used_ticket(
        &self,
        discarded: &DiscardedOrder,
        stored: &Order,
    ) -> Result<bool, FatalError> {
        Ok(self.tables.offices.used_tickets(stored)?.into_iter().any(|index| {
            stored.tickets[index].status == TicketStatus::Valid
                && discarded.order.tickets[index].status != TicketStatus::Valid
                && discarded
                    .scans
                    .iter()
                    .all(|(ticket, _scans)| ticket.index().map(usize::from) != Some(index))
        }))
    }

    fn insert_purchase(
        &mut self,
        change: &DiscardedChange,
        adoptions: &[Adoption<'_>],
    ) -> Result<(), FatalError> {
        let mut orders: Vec<Order> = adoptions.iter().map(Adoption::new_version).collect();
        self.steps.import_purchase(self, change.purchase.as_ref(), &orders)?;
        for (adoption, order) in adoptions.iter().zip(&mut orders) {
            self.insert_final_version(adoption, order)?;
            self.import_order_rows(order, &adoption.discarded.order.buyer, &adoption.discarded.rows)?;
            self.resume_adopted_refunds(order)?;
            if adoption.changes_order() && !adoption.is_refunded {
                self.notify_of_adoption(adoption.stored.as_ref(), order)?;
            }
            self.save_order(order)?;
        }
        for (adoption, order) in adoptions.iter().zip(&orders) {
            if adoption.stored.is_none()
                && let Some(replacement) = order.completed_replacement()
                && let Some(old) = orders.iter().find(|old| old.id == replacement.order)
            {
                self.track_copy_of_buyer(old, order)?;
            }
            for request in &adoption.discarded.erasures {
                self.set_deferred(order, *request, true)?;
            }
        }
        Ok(())
    }

    /// Frees the seats, counts and outbox tasks of the stored order and its hold.
    fn remove_stored_version(&mut self, adoption: &Adoption<'_>) -> Result<(), FatalError> {
        let performance = adoption.discarded.order.performance;
        let hold_id = adoption.discarded.order.hold;
        if let Some(hold) = &adoption.hold {
            self.inventory_mut(performance)?.transition_seats(
                without_prices(&hold.places),
                held_by(hold_id),
                FREE_SEAT,
            )?;
            self.remove_hold(hold_id, hold)?;
            if hold.order.is_none() {
                self.subtract_live_tickets(performance, &hold.customers, hold.places.len())?;
            }
        }
        let Some(stored) = &adoption.stored else { return Ok(()) };
        let seats = booked_seats(stored);
        self.inventory_mut(performance)?.transition_seats(
            without_prices(&seats),
            booked_by(stored.id),
            FREE_SEAT,
        )?;
        self.subtract_live_tickets(performance, &stored.customers, counted_tickets(stored))?;
        self.subtract_confirmations(stored, &stored.valid_ticket_indices())?;
        self.remove_task(stored.charge_task)?;
        stored.refunds.iter().try_for_each(|refund| self.remove_task(refund.task))
    }

    /// Takes the order's seats, and adds it to the counts and indexes. The caller must save it.
    fn insert_final_version(&mut self, adoption: &Adoption<'_>, order: &Order) -> Result<(), FatalError> {
        let performance = order.performance;
        if self.level >= levels::SHARED_RECOVERY {
            self.release_claimed_seats(order)?;
        }
        if !adoption.is_refunded {
            self.inventory_mut(performance)?.transition_seats(
                without_prices(&booked_seats(order)),
                FREE_SEAT,
                booked_by(order.id),
            )?;
        }
        if let Some(hold) = &adoption.discarded.hold {
            self.inventory_mut(performance)?.transition_seats(
                without_prices(&hold.places),
                FREE_SEAT,
                held_by(order.hold),
            )?;
            self.reserve_stock(order.hold, hold, hold.exchange.as_deref())?;
            self.reserve_code(performance, hold.pricing.as_deref())?;
            self.memory.index_hold(order.hold, hold);
            self.save_hold(order.hold, hold)?;
        }
        if !adoption.is_refunded {
            self.add_live_tickets(performance, &order.customers, counted_tickets(order))?;
            self.add_confirmations(order)?;
        }
        self.replace_code_uses(adoption, order)?;
        if adoption.stored.is_none() {
            self.count_order_hold(order)?;
            self.tables.performance_orders.insert(&order_key(performance, order.id), ())?;
        }
        let holders = order.tickets.iter().filter_map(|ticket| order.holder(ticket).account);
        for account in holders.chain(order.buyer.account).collect::<BTreeSet<_>>() {
            self.add_task(OutboxTask::IndexOrder { account, order: order.id })?;
        }
        Ok(())
    }

    fn refund_seatless_order(&mut self, id: OrderId) -> Result<(), FatalError> {
        let mut order = self.load_linked_order(id)?;
        let tickets = order.valid_ticket_indices();
        let cause = Cause::system(LOST_ORDER_REASON);
        let seats = SeatRelease::NeverBooked;
        let refund =
            self.book_cancellation(&mut order, &tickets, CancellingParty::Seller, seats, &cause)?.refund;
        if refund.is_none() {
            self.add_cancellation_remark(&mut order, &tickets, &cause);
        }
        self.notify_holders(&order, &tickets, TicketNotice::Cancelled)?;
        self.notify_buyer(&order, OrderNotice::Cancelled { refund })?;
        self.save_order(&mut order)
    }

    fn replace_code_uses(&mut self, adoption: &Adoption<'_>, order: &Order) -> Result<(), FatalError> {
        let office = order.performance.office().0;
        let before: ReturnedUses = self.tables.offices.one(office, order.id.0)?.unwrap_or_default();
        let rows = &adoption.discarded.rows;
        let after =
            ReturnedUses { tickets: rows.returned_uses.clone(), budget_shares: rows.budget_shares.clone() };
        let stored = adoption.stored.as_ref().filter(|stored| stored.was_booked());
        if let Some(uses) = stored.and_then(|stored| before.remaining(stored)) {
            self.update_usage(order.performance, &uses, CodeUsage::give_back)?;
        }
        if let Some(uses) = after.remaining(order).filter(|_uses| order.was_booked()) {
            self.update_usage(order.performance, &uses, CodeUsage::consume)?;
        }
        if after != before {
            self.tables.offices.put_record(office, order.id.0, &after)?;
        }
        Ok(())
    }

    /// Queues the refunds that were in flight, under their original idempotency keys.
    fn resume_adopted_refunds(&mut self, order: &mut Order) -> Result<(), FatalError> {
        let first_change = self.changes.len();
        for number in (0..u16::MAX).take(order.refunds.len()) {
            let refund = &order.refunds[usize::from(number)];
            if refund.status == RefundStatus::Requested
                && refund.task.is_none()
                && !order.is_paid_without_gateway()
            {
                self.send_refund(order, RefundId(number))?;
            }
        }
        // The gateway may have paid them, and its idempotency keys expire, so the outbox must look them up first.
        for change in &mut self.changes[first_change..] {
            if let Change::Task { is_begun, .. } = change {
                *is_begun = true;
            }
        }
        Ok(())
    }

    fn notify_of_adoption(&mut self, stored: Option<&Order>, order: &Order) -> Result<(), FatalError> {
        for (index, ticket) in order.valid_tickets().filter(|(_index, ticket)| ticket.transferred.is_some()) {
            if stored.is_none_or(|stored| stored.tickets[index].transferred != ticket.transferred) {
                self.notify_holder(order.id, index, TicketNotice::Accepted)?;
            }
        }
        let last_refund =
            order.refunds.iter().rposition(|refund| refund.status.is_refunded() || refund.status.is_owed());
        let refund = last_refund.and_then(|index| u16::try_from(index).ok()).map(RefundId);
        let notice = match order.status {
            OrderStatus::Booked if order.completed_replacement().is_some() => OrderNotice::Exchanged,
            OrderStatus::Booked => OrderNotice::Booked,
            // The notice about the new order covers the exchange.
            OrderStatus::Cancelled
                if (0..order.tickets.len()).all(|index| order.exchanged_for(index).is_some()) =>
            {
                return Ok(());
            }
            OrderStatus::Cancelled if order.is_charged_back() => OrderNotice::ChargedBack,
            OrderStatus::Cancelled => OrderNotice::Cancelled { refund },
            OrderStatus::Unfulfilled => OrderNotice::Unfulfilled,
            OrderStatus::AwaitingPayment => OrderNotice::PaymentDue,
            OrderStatus::Expired | OrderStatus::Declined => OrderNotice::Expired,
        };
        self.notify_buyer(order, notice)
    }

    fn adopt_door_records(&mut self, discarded: &DiscardedOrder) -> Result<(), FatalError> {
        self.adopt_scans(discarded.order.performance, &discarded.scans)?;
        let rows = &mut self.tables.offices;
        let scope = discarded.order.performance.0;
        discarded.note.iter().try_for_each(|note| rows.put_record(scope, discarded.order.id.0, note))
    }

    /// Adds the scans that only another history has.
    pub(crate) fn adopt_scans(
        &mut self,
        performance: PerformanceId,
        tickets: &[(TicketId, TicketAttendance)],
    ) -> Result<(), FatalError> {
        let rows = &mut self.tables.offices;
        let scope = performance.0;
        let objections = |scans: &TicketAttendance| {
            scans.passages.iter().filter(|passage| passage.objection.is_some()).count() as u32
        };
        for (ticket, scans) in tickets {
            let before: TicketAttendance = rows.one(scope, ticket.0)?.unwrap_or_default();
            let after = TicketAttendance { changed_at_ms: self.at.now_ms, ..merge_scans(&before, scans) };
            let mut count: Visitors = rows.one(scope, 0)?.unwrap_or_default();
            count.admitted = count.admitted + u32::from(after.is_used()) - u32::from(before.is_used());
            count.inside = count.inside + (after.entries - after.exits) - (before.entries - before.exits);
            count.objections = count.objections + objections(&after) - objections(&before);
            rows.put_record(scope, ticket.0, &after)?;
            rows.put_record(scope, 0, &count)?;
        }
        Ok(())
    }
}

impl Adoption<'_> {
    fn changes_order(&self) -> bool {
        !self.discarded.differences(self.stored.as_ref()).is_empty()
    }

    /// Returns the final version without the discarded history's task numbers. The buyer keeps a withdrawal of
    /// marketing consent and a linked account.
    fn new_version(&self) -> Order {
        let mut order = Order { charge_task: None, ..self.discarded.order.clone() };
        order.refunds.iter_mut().for_each(|refund| refund.task = None);
        if let Some(stored) = &self.stored
            && stored.buyer.email == order.buyer.email
        {
            let withdrawal = stored.choice.marketing.filter(|choice| !choice.is_granted);
            order.choice.marketing = withdrawal.or(order.choice.marketing);
            order.buyer.account = order.buyer.account.or(stored.buyer.account);
        }
        order
    }
}

/// An exchange is not refunded, because dismissing it leaves the buyer their earlier tickets.
fn is_refundable(order: &Order) -> bool {
    let may_cancel = |index: usize| order.permits(Action::Cancel, Party::System, index, false).is_ok();
    order.status == OrderStatus::Booked
        && order.replacement().is_none()
        && order.valid_ticket_indices().into_iter().all(may_cancel)
}

fn booked_seats(order: &Order) -> Vec<PricedSeat> {
    order.valid_tickets().map(|(_index, ticket)| ticket.place).collect()
}

fn held_seats(hold: Option<&Hold>) -> Vec<PricedSeat> {
    hold.map(|hold| hold.places.clone()).unwrap_or_default()
}

fn occupied_seats(order: &Order) -> Vec<(PerformanceId, SeatOrArea)> {
    let tickets =
        order.tickets.iter().filter(|ticket| ticket.status == TicketStatus::Valid || order.awaits_transfer());
    tickets.map(|ticket| (order.performance, ticket.place.place)).collect()
}

fn final_seats(change: &DiscardedChange) -> BTreeSet<(PerformanceId, SeatOrArea)> {
    change.orders.iter().flat_map(|discarded| occupied_seats(&discarded.order)).collect()
}
