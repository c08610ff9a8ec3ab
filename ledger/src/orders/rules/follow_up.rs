//! Keeps customers reachable when a performance is canceled or its venue changes.

use crate::apply::{CommandResult, LedgerEntry};
use crate::box_office::rules::RESERVATION_HOLDER;
use crate::change::{OutboxTask, VenueChange};
use crate::command::Outcome;
use crate::holds::hold::Hold;
use crate::ids::PerformanceId;
use crate::levels;
use crate::orders::order::{Order, TicketStatus};

impl LedgerEntry<'_> {
    pub(crate) fn announce_venue_change(
        &mut self,
        performances: &[PerformanceId],
        change: VenueChange,
    ) -> CommandResult {
        for &performance in performances {
            if self.has_orders(performance)? {
                let index = self.notification_index(performance.partition());
                self.add_task(OutboxTask::AnnounceVenueChange { performance, change, index })?;
            }
        }
        Ok(Outcome::Done)
    }

    /// Returns whether a hold stays open when its performance is canceled. A reservation does, because staff
    /// need its name and phone number. It cannot be sold, and ends as usual: by release or by expiry.
    pub(crate) fn outlasts_cancellation(&self, hold: &Hold) -> bool {
        let is_being_paid = self.level >= levels::ORDER_SUPPLEMENTS && hold.order.is_some();
        self.level >= levels::CANCELLATION_FOLLOW_UP && hold.holder == RESERVATION_HOLDER && !is_being_paid
    }

    /// Marks the valid tickets of an order whose performance is canceled. Call it before canceling them. The
    /// caller must save the order.
    pub(crate) fn mark_cancelled_with_performance(&self, order: &mut Order) {
        if self.level < levels::CANCELLATION_FOLLOW_UP {
            return;
        }
        for ticket in order.tickets.iter_mut().filter(|ticket| ticket.status == TicketStatus::Valid) {
            ticket.cancelled_with_performance = true;
        }
    }
}
