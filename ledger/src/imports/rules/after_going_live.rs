//! Books imported orders again after [going live](crate::operations::sandbox) has emptied the journal and the totals.

use std::slice;

use crate::apply::LedgerEntry;
use crate::apply::state_updates::{FREE_SEAT, booked_by};
use crate::change::OutboxTask;
use crate::checkout::rules::orders::set_booked;
use crate::command::{CancellingParty, SeatOrArea};
use crate::door::{TicketAttendance, Visitors};
use crate::ids::PerformanceId;
use crate::imports::records::OrderOrigin;
use crate::money::commit::SeatRelease;
use crate::money::{Purchase, PurchaseChange, read_purchase};
use crate::orders::history::OrderAction;
use crate::orders::order::{Order, OrderStatus, Refund, RefundStatus, TicketStatus};
use crate::orders::rules::history::Cause;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

impl LedgerEntry<'_> {
    /// Stores an order whose row was deleted, and which still has its numbered seats. Notifies nobody.
    pub(crate) fn keep_imported_order(&mut self, mut order: Order) -> Result<(), FatalError> {
        let purchase = read_purchase(&*self.tables.offices, &order)?;
        let refunds = purchase.iter().flat_map(|purchase| &purchase.card_refunds);
        let credit: i64 = refunds.filter(|refund| refund.order == order.id).map(|refund| refund.amount).sum();
        if order.has_exchanges() || credit > 0 {
            self.rebook_without_exchanges(&mut order, credit)?;
        } else {
            // Only an exchange adds a test payment, so all refunds of this order stay.
            self.rebook_purchase(purchase.as_ref(), slice::from_ref(&order))?;
            self.save_order(&mut order)?;
        }
        let admissions = order
            .valid_tickets()
            .map(|(_index, ticket)| ticket.place.place)
            .filter(|place| matches!(place, SeatOrArea::Area(_)));
        self.inventory_mut(order.performance)?.transition_seats(
            admissions,
            FREE_SEAT,
            booked_by(order.id),
        )?;
        self.add_confirmations(&order)?;
        self.recount_visitors(&order)?;
        let holders = order.tickets.iter().filter_map(|ticket| ticket.transferred.as_ref()?.holder.account);
        for account in holders.chain(order.buyer.account) {
            self.add_task(OutboxTask::IndexOrder { account, order: order.id })?;
        }
        if order.status == OrderStatus::Booked {
            self.resume_cancellation(order.performance)?;
        }
        Ok(())
    }

    /// Replaces the order's money with its sale and the cancellation of the tickets that are no longer valid. Their
    /// buyer paid real money, so the seller owes their price, unless it has been refunded. `credit` went to test cards.
    fn rebook_without_exchanges(&mut self, order: &mut Order, credit: i64) -> Result<(), FatalError> {
        let refunded = OrderOrigin::read(&*self.tables.offices, order)?.canceled;
        // The cast is safe: an order has at most 200 tickets.
        let (elsewhere, owed): (Vec<usize>, Vec<usize>) = (0..order.tickets.len())
            .filter(|index| order.tickets[*index].status != TicketStatus::Valid)
            .partition(|index| refunded.contains(&(*index as u8)));
        let by_hand = order.refunds.iter().filter(|refund| refund.status == RefundStatus::PaidOtherwise);
        let paid = by_hand.map(|refund| refund.amount).sum::<i64>() - credit;
        self.tables.offices.delete_record::<Purchase>(order.performance.office().0, order.id.0)?;
        order.postings.retain(|posting| posting.remark.as_ref().is_some_and(|remark| is_kept(remark.action)));
        order.refunds.clear();
        order.purchase = None;
        order.tickets.iter_mut().for_each(|ticket| ticket.is_charged_back = false);
        set_booked(order);
        self.book_sale(order, false)?;
        self.save_order(order)?;

        let cause = Cause::system("");
        let party = CancellingParty::Seller;
        for (tickets, change) in [
            (&elsewhere, PurchaseChange::CancelElsewhere { tickets: &elsewhere }),
            (&owed, PurchaseChange::Cancel { tickets: &owed, party, refund: None }),
        ] {
            if tickets.is_empty() {
                continue;
            }
            let plan = self.plan_checked(order, change, &cause)?;
            // These seats were released earlier, and may belong to another order by now.
            self.commit(order, plan, SeatRelease::NeverBooked, &cause)?;
            if order.valid_tickets().next().is_some() {
                order.status = OrderStatus::Booked;
            }
            self.save_order(order)?;
        }
        self.rebook_paid_refund(order, paid, &cause)
    }

    /// Marks up to `paid` of the order's only debt as paid by hand.
    fn rebook_paid_refund(
        &mut self,
        order: &mut Order,
        paid: i64,
        cause: &Cause<'_>,
    ) -> Result<(), FatalError> {
        let Some(debt) = order.debts().pop().filter(|_debt| paid > 0) else { return Ok(()) };
        if paid < debt.amount {
            let refund = &mut order.refunds[usize::from(debt.refund.0)];
            refund.amount = paid;
            let rest = Refund { amount: debt.amount - paid, ..refund.clone() };
            order.refunds.push(rest);
        }
        let mut plan = self.plan_checked(order, PurchaseChange::RefundPaidOtherwise(debt.refund), cause)?;
        // The buyer was notified when the seller paid.
        plan.effects.clear();
        self.commit(order, plan, SeatRelease::NeverBooked, cause)?;
        self.save_order(order)
    }

    fn recount_visitors(&mut self, order: &Order) -> Result<(), FatalError> {
        let rows = &mut self.tables.offices;
        let scope = order.performance.0;
        for index in (0..=u8::MAX).take(order.tickets.len()) {
            let Some(scans) = rows.one::<TicketAttendance>(scope, order.id.ticket(index).0)? else {
                continue;
            };
            let mut visitors: Visitors = rows.one(scope, 0)?.unwrap_or_default();
            visitors.admitted += u32::from(scans.is_used());
            visitors.inside += scans.entries - scans.exits;
            visitors.objections +=
                scans.passages.iter().filter(|passage| passage.objection.is_some()).count() as u32;
            rows.put_record(scope, 0, &visitors)?;
        }
        Ok(())
    }

    /// Replaces the deleted outbox task of a canceled performance that still has valid tickets.
    fn resume_cancellation(&mut self, performance: PerformanceId) -> Result<(), FatalError> {
        let mut offer = self.inventory_mut(performance)?.offer.clone();
        if let Some(progress) = offer.called_off.as_mut().filter(|progress| progress.task.is_none()) {
            progress.task = Some(self.add_task(OutboxTask::CancelOrders { performance })?);
            self.save_performance(performance, &offer)?;
            self.inventory_mut(performance)?.set_performance(offer);
        }
        Ok(())
    }
}

/// Returns whether a remark stays in the order's history, because it refers to no deleted money, receipt or order.
const fn is_kept(action: OrderAction) -> bool {
    matches!(
        action,
        OrderAction::Sold
            | OrderAction::BuyerChanged { .. }
            | OrderAction::UsedTicketsReturned { .. }
            | OrderAction::TransferOffered(_)
            | OrderAction::TransferAccepted(_)
            | OrderAction::TransferWithdrawn(_)
            | OrderAction::DoorNoteChanged { .. }
            | OrderAction::AttendanceConfirmed
            | OrderAction::LinkedToAccount
            | OrderAction::MarketingConsentWithdrawn
    )
}
