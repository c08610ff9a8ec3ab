//! The tickets that one scanned code can check in: the valid ones of its booking that the buyer still holds.

use marquee_cluster::replica::Failure;
use marquee_ledger::office::door::Denial;
use marquee_ledger::order::{Ticket, TicketStatus};
use marquee_ledger::{Order, TicketId};
use marquee_services::office::read_ledger;
use marquee_services::selling::codes::TicketClaims;
use serde::Serialize;
use utoipa::ToSchema;

use crate::App;

/// Consecutive tickets of a booking that a door treats alike. The last byte of a ticket's id is its index plus one.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct TicketRun {
    /// Index of the first ticket.
    from: u8,
    /// Index of the last ticket.
    to: u8,
    /// Index of the price category, as used in the door manifest's `bars`.
    category: u8,
    /// The serial number of the tickets' codes, as used in the door manifest's `revoked`.
    serial: u32,
}

impl TicketRun {
    /// Returns the group of the ticket at `index`, or nothing if the ticket is alone. Every encrypted name carries its
    /// group, so a list of ids would grow with the square of a booking's size.
    pub(super) fn group_of(order: &Order, index: u8) -> Vec<Self> {
        let members = || (0..=u8::MAX).zip(&order.tickets).filter(|(_index, ticket)| is_with_buyer(ticket));
        let mut runs: Vec<Self> = Vec::new();
        if members().nth(1).is_none() || !members().any(|(member, _ticket)| member == index) {
            return runs;
        }
        for (index, ticket) in members() {
            let run = Self { from: index, to: index, category: ticket.place.category, serial: ticket.serial };
            match runs.last_mut() {
                Some(last)
                    if last.to + 1 == index && last.category == run.category && last.serial == run.serial =>
                {
                    last.to = index;
                }
                _ => runs.push(run),
            }
        }
        runs
    }
}

/// Returns the claims of another ticket of the booking that `shown` belongs to. If `shown` is outdated, or either ticket
/// has another holder, they have a serial number that the ledger denies. It then still records an offline entry.
pub(super) fn companion_claims(
    app: &App,
    shown: TicketClaims,
    companion: TicketId,
) -> Result<Result<TicketClaims, Denial>, Failure> {
    let order = read_ledger(&app.replica, |ledger| ledger.order(shown.ticket.order()))?;
    let order = order.filter(|order| order.id == companion.order());
    let find = |id: TicketId| order.as_ref()?.tickets.get(usize::from(id.index()?));
    let (Some(own), Some(other)) = (find(shown.ticket), find(companion)) else {
        return Ok(Err(Denial::Unknown));
    };
    let is_entitled = own.serial == shown.serial && is_with_buyer(own) && is_with_buyer(other);
    Ok(Ok(TicketClaims {
        ticket: companion,
        serial: if is_entitled { other.serial } else { u32::MAX },
        ..shown
    }))
}

fn is_with_buyer(ticket: &Ticket) -> bool {
    ticket.status == TicketStatus::Valid && ticket.gift.is_none() && ticket.offered.is_none()
}
