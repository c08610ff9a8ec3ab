//! Ticket transfers: offering, accepting and cancelling.
//!
//! Each step increments the ticket's serial and so changes its code. The sender has seen the original code,
//! the code during the offer is shown to nobody, and the final code is shown only to the resulting holder.

use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::change::{OutboxTask, SellerEvent, TicketNotice};
use crate::checkout::rules::orders::check_buyer;
use crate::command::{Outcome, Secret};
use crate::ids::TicketId;
use crate::orders::eligibility::{Action, Party};
use crate::orders::history::{Actor, MAX_REMARKS_FOR_TRANSFERS, OrderAction};
use crate::orders::order::{Buyer, Order, OrderStatus, TicketStatus, TicketTransfer};
use crate::orders::rules::history::Cause;
use crate::privacy::rules::erased_tables::Erased;
use crate::refunds::rules::cancellations::resolve_ticket_indices;
use crate::refusal::Refusal;
use crate::transfers::staff_transfer::StaffTransfer;

impl LedgerEntry<'_> {
    pub(crate) fn transfer_ticket(&mut self, id: TicketId, to: &Buyer) -> CommandResult {
        let (order, index) = self.load_valid_ticket(id)?;
        let actor = holder_of(&order, index);
        self.offer_tickets(order, &[index], to, Party::Holder, actor)
    }

    pub(crate) fn transfer_for_holder(&mut self, transfer: &StaffTransfer) -> CommandResult {
        let order = self.load_order(transfer.order)?;
        if order.status != OrderStatus::Booked {
            return Err(Refusal::NotBooked.into());
        }
        if transfer.tickets.is_empty() {
            return Err(Refusal::EmptySelection.into());
        }
        let tickets = resolve_ticket_indices(&order, &transfer.tickets)?;
        let actor = Actor::Account(transfer.by);
        match &transfer.to {
            Some(to) => self.offer_tickets(order, &tickets, to, Party::Seller, actor),
            None => self.withdraw_offers(order, &tickets, actor),
        }
    }

    pub(crate) fn accept_ticket(
        &mut self,
        id: TicketId,
        serial: u32,
        holder: &Buyer,
        secret: Secret,
    ) -> CommandResult {
        let (mut order, index) = self.load_valid_ticket(id)?;
        check_buyer(holder)?;
        let ticket = &order.tickets[index];
        if ticket.offered.is_none() || ticket.serial != serial {
            return Err(Refusal::NotOffered.into());
        }
        if self.has_after_sales_rules() {
            self.check_rules(&order, Action::Transfer, Party::Holder, &[index])?;
        }
        // All checks passed; no rejection past this point.
        let giver = order.holder(ticket);
        let from = Buyer {
            account: giver.account,
            email: String::new(),
            name: giver.name.clone(),
            language: String::new(),
        };
        let buyer = order.buyer.account;
        let transferred = if holder.account.is_some() && holder.account == buyer {
            None
        } else {
            if let Some(account) = holder.account {
                self.add_task(OutboxTask::IndexOrder { account, order: order.id })?;
            }
            if !holder.language.is_empty() {
                self.notify_holder(order.id, index, TicketNotice::Accepted)?;
            }
            Some(TicketTransfer { holder: holder.clone(), secret, from })
        };
        // The cast is safe: an order has at most 200 tickets.
        self.enqueue_webhook_event(SellerEvent::Passed { order: order.id, ticket: index as u8 })?;
        let ticket = &mut order.tickets[index];
        ticket.offered = None;
        ticket.transferred = transferred;
        self.remove_names(&order, &|named, _name| named == index)?;
        self.note_erased(Erased::TicketHolder);
        let actor = holder_of(&order, index);
        self.record_transfer_step(order, &[index], OrderAction::TransferAccepted, actor)
    }

    pub(crate) fn cancel_ticket_transfer(&mut self, id: TicketId) -> CommandResult {
        let (order, index) = self.load_valid_ticket(id)?;
        let actor = holder_of(&order, index);
        self.withdraw_offers(order, &[index], actor)
    }

    fn offer_tickets(
        &mut self,
        mut order: Order,
        tickets: &[usize],
        to: &Buyer,
        party: Party,
        actor: Actor,
    ) -> CommandResult {
        check_buyer(to)?;
        self.check_rules(&order, Action::Transfer, party, tickets)?;
        self.check_history_length(&order, MAX_REMARKS_FOR_TRANSFERS)?;
        // All checks passed; no rejection past this point.
        for index in tickets {
            if order.tickets[*index].offered.replace(to.clone()).is_some() {
                self.note_erased(Erased::TicketHolder);
            }
            if !to.language.is_empty() {
                self.notify_holder(order.id, *index, TicketNotice::Offered)?;
            }
        }
        self.record_transfer_step(order, tickets, OrderAction::TransferOffered, actor)
    }

    fn withdraw_offers(&mut self, mut order: Order, tickets: &[usize], actor: Actor) -> CommandResult {
        if tickets.iter().any(|index| order.tickets[*index].offered.is_none()) {
            return Err(Refusal::NotOffered.into());
        }
        // All checks passed; no rejection past this point.
        for index in tickets {
            order.tickets[*index].offered = None;
        }
        self.note_erased(Erased::TicketHolder);
        self.record_transfer_step(order, tickets, OrderAction::TransferWithdrawn, actor)
    }

    /// Returns the order and index of a valid ticket.
    fn load_valid_ticket(&self, id: TicketId) -> Result<(Order, usize), ApplyError> {
        let order = self.load_order(id.order())?;
        if order.status != OrderStatus::Booked {
            return Err(Refusal::NotBooked.into());
        }
        let index = id.index().map_or(usize::MAX, usize::from);
        match order.tickets.get(index).map(|ticket| ticket.status) {
            Some(TicketStatus::Valid) => Ok((order, index)),
            Some(TicketStatus::Pending | TicketStatus::Cancelled) | None => {
                Err(Refusal::UnknownTicket.into())
            }
        }
    }

    /// Adds the step to the order's history, replaces the tickets' codes and saves the order. The outcome has the last
    /// ticket's serial.
    fn record_transfer_step(
        &mut self,
        mut order: Order,
        tickets: &[usize],
        action: fn(u8) -> OrderAction,
        actor: Actor,
    ) -> CommandResult {
        let epoch = self.rollback_epoch(order.id.partition());
        let cause = Cause::by(actor);
        let mut serial = 0;
        for index in tickets {
            // The cast is safe: an order has at most 200 tickets.
            self.add_remark(&mut order, action(*index as u8), &cause);
            order.tickets[*index].replace_code(epoch);
            serial = order.tickets[*index].serial;
        }
        self.save_order(&mut order)?;
        Ok(Outcome::Transferred { serial })
    }
}

/// Returns the ticket's current holder as an actor.
fn holder_of(order: &Order, index: usize) -> Actor {
    if order.tickets[index].transferred.is_some() { Actor::Holder } else { Actor::Buyer }
}
