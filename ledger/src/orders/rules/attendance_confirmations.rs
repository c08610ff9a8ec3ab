//! Attendance confirmations after a rescheduling, counted per ticket for the organizer.
//!
//! Each ticket records which rescheduling its buyer confirmed, so another rescheduling invalidates the
//! confirmation. The buyer cannot confirm for tickets that were transferred.

use super::history::Cause;
use crate::apply::{CommandResult, LedgerEntry};
use crate::catalog::terms::Terms;
use crate::command::Outcome;
use crate::ids::{OrderId, PerformanceId};
use crate::orders::history::{Actor, OrderAction};
use crate::orders::order::{Order, OrderStatus, Ticket, TicketStatus};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::record;
use crate::store::tables::id_key;

impl LedgerEntry<'_> {
    pub(crate) fn confirm_attendance(&mut self, id: OrderId) -> CommandResult {
        let mut order = self.load_order(id)?;
        if order.status != OrderStatus::Booked {
            return Err(Refusal::NotBooked.into());
        }
        let terms = self.inventory(order.performance)?.offer.terms.clone();
        let Some(moved) = order.rescheduling(&terms) else {
            return Err(Refusal::Invalid("the start was not moved since the order".to_owned()).into());
        };
        // All checks passed; no rejection past this point.
        let mut count = 0;
        for ticket in &mut order.tickets {
            if ticket.status == TicketStatus::Valid
                && ticket.transferred.is_none()
                && !has_confirmed(ticket, &terms)
            {
                ticket.comes_ms = moved.bought_before_ms;
                count += 1;
            }
        }
        if count > 0 {
            self.update_confirmed_count(order.performance, |coming| coming.saturating_add(count))?;
            self.add_remark(&mut order, OrderAction::AttendanceConfirmed, &Cause::by(Actor::Buyer));
            self.save_order(&mut order)?;
        }
        Ok(Outcome::Treated { count })
    }

    /// Copies the confirmations of the tickets that `order` has replaced within one performance.
    pub(crate) fn inherit_confirmations(&mut self, old: &Order, order: &mut Order) -> Result<(), FatalError> {
        let replacement = order.replacement().filter(|_replacement| old.performance == order.performance);
        let Some(replacement) = replacement.cloned() else { return Ok(()) };
        let terms = &self.inventory_mut(order.performance)?.offer.terms;
        let mut count = 0;
        for (ticket, replaced) in order.tickets.iter_mut().zip(replacement.tickets) {
            ticket.comes_ms = old.tickets[usize::from(replaced.index)].comes_ms;
            count += u32::from(has_confirmed(ticket, terms));
        }
        if count > 0 {
            self.update_confirmed_count(order.performance, |coming| coming.saturating_add(count))?;
        }
        Ok(())
    }

    /// Subtracts tickets that are being cancelled from the number of tickets whose buyers confirmed
    /// attendance after a rescheduling.
    pub(crate) fn subtract_confirmations(
        &mut self,
        order: &Order,
        tickets: &[usize],
    ) -> Result<(), FatalError> {
        if tickets.iter().all(|index| order.tickets[*index].comes_ms == 0) {
            return Ok(());
        }
        let terms = &self.inventory_mut(order.performance)?.offer.terms;
        let count =
            tickets.iter().filter(|index| has_confirmed(&order.tickets[**index], terms)).count() as u32;
        // Saturate, because an order restored from a diverged replica was never counted here.
        self.update_confirmed_count(order.performance, |coming| coming.saturating_sub(count))
    }

    /// Counts the confirmations of an adopted order's valid tickets.
    pub(crate) fn add_confirmations(&mut self, order: &Order) -> Result<(), FatalError> {
        let terms = &self.inventory_mut(order.performance)?.offer.terms;
        match order.valid_tickets().filter(|(_index, ticket)| has_confirmed(ticket, terms)).count() as u32 {
            0 => Ok(()),
            count => self.update_confirmed_count(order.performance, |coming| coming.saturating_add(count)),
        }
    }

    fn update_confirmed_count(
        &mut self,
        performance: PerformanceId,
        change: impl Fn(u32) -> u32,
    ) -> Result<(), FatalError> {
        let mut offer = self.inventory_mut(performance)?.offer.clone();
        offer.coming = change(offer.coming);
        self.tables.offers.insert(&id_key(performance.0), record::encode(&offer).as_slice())?;
        self.inventory_mut(performance)?.set_performance(offer);
        Ok(())
    }
}

/// Returns whether the ticket's buyer confirmed attendance for the current start time.
fn has_confirmed(ticket: &Ticket, terms: &Terms) -> bool {
    terms.last_rescheduling().is_some_and(|moved| ticket.comes_ms == moved.bought_before_ms)
}
