//! A ticket as door staff see it, and the other tickets that its code can check in.

use std::sync::Arc;

use marquee_cluster::replica::Failure;
use marquee_ledger::box_office::till::DoorNote;
use marquee_ledger::command::{PricedSeat, SeatOrArea};
use marquee_ledger::door::Denial;
use marquee_ledger::orders::order::{Ticket, TicketStatus};
use marquee_ledger::pricing::OrderLine;
use marquee_ledger::store::read::Reader;
use marquee_ledger::tickets::attendees::Attendees;
use marquee_ledger::{BookingNumber, FatalError, Order, OrderId, PerformanceId, TicketId};
use serde::Serialize;

use crate::box_office::read_ledger;
use crate::box_office::seating::Seating;
use crate::box_office::staff_orders::{add_ons, door_answers};
use crate::catalog::hall::HallMap;
use crate::orders::shown_number::read_numbered_order;
use crate::sales::PerformanceDetails;
use crate::tickets::codes::TicketClaims;
use crate::{NodeServices, Problem};

/// A scanned ticket.
pub struct DoorTicket {
    /// The ticket's id.
    pub id: TicketId,
    /// The number that the buyer knows.
    pub number: BookingNumber,
    /// The title of the event.
    pub title: String,
    /// The ticket's performance.
    pub seating: Seating,
    /// The valid ticket that this one was exchanged for.
    pub replacement: Option<ReplacementTicket>,
    /// `None` if a branch has not reported the sale yet.
    pub holder: Option<TicketHolder>,
}

/// The valid ticket that has replaced an exchanged one.
pub struct ReplacementTicket {
    /// Its seat or area.
    pub seat: SeatOrArea,
    /// The seat map of its performance.
    pub map: Arc<HallMap>,
    /// Its performance, if that is another one.
    pub other_performance: Option<PerformanceDetails>,
}

/// The holder and seat of a ticket.
pub struct TicketHolder {
    /// The ticket's id.
    pub ticket: TicketId,
    /// The attendee's name, or else the holder's.
    pub name: String,
    /// The seat or area, with its price category and concession.
    pub seat: PricedSeat,
    /// The box office's note for door staff.
    pub note: String,
    /// The checkout questions that are meant for door staff, each with the buyer's answer.
    pub answers: Vec<(String, String)>,
    /// The name and quantity of each add-on of the order.
    pub add_ons: Vec<(String, u16)>,
    /// The valid tickets that the buyer holds in the order, if this is one of several.
    pub group: Vec<GroupRun>,
}

/// Consecutive tickets of an order that a door treats alike.
pub struct GroupRun {
    /// The index of the first ticket.
    pub from: u8,
    /// The index of the last ticket.
    pub to: u8,
    /// The index of the price category.
    pub category: u8,
    /// The serial number of the tickets' codes.
    pub serial: u32,
}

/// An order with the records from which its [`TicketHolder`]s are made. It is hashed into the versions of names.
#[derive(Serialize)]
pub(super) struct DoorOrder {
    pub(crate) order: Order,
    /// The order whose booking number the tickets show.
    pub(super) numbered: OrderId,
    pub(crate) attendees: Attendees,
    note: DoorNote,
    extras: Vec<OrderLine>,
}

impl DoorOrder {
    pub(crate) fn read(ledger: &Reader<'_>, order: Order) -> Result<Self, FatalError> {
        Ok(Self {
            numbered: read_numbered_order(ledger, &order)?,
            attendees: ledger.attendees(order.id)?,
            note: ledger.door_note(&order)?,
            extras: ledger.sold_extras(&order)?,
            order,
        })
    }

    pub(super) fn holder(&self, index: u8) -> Option<TicketHolder> {
        let order = &self.order;
        let seat = order.tickets.get(usize::from(index))?.place;
        Some(TicketHolder {
            ticket: order.id.ticket(index),
            name: self.attendees.ticket_name(order, index.into()).to_owned(),
            seat,
            note: self.note.text.clone(),
            answers: door_answers(order),
            add_ons: add_ons(&self.extras),
            group: GroupRun::group_of(order, index),
        })
    }
}

impl TicketHolder {
    pub(super) fn remove_personal_data(&mut self) {
        self.name.clear();
        self.note.clear();
        self.answers.clear();
    }
}

impl DoorTicket {
    /// Returns `None` if the catalog lacks the performance.
    pub(crate) fn load(
        node: &dyn NodeServices,
        id: TicketId,
        performance: PerformanceId,
    ) -> Result<Option<Self>, Problem> {
        let Some(details) = node.selling().performance_details_or_draft(performance) else { return Ok(None) };
        let known = read_ledger(node.replica(), |ledger| {
            ledger.order(id.order())?.map(|order| DoorOrder::read(ledger, order)).transpose()
        })?;
        let order = known.as_ref().map(|known| &known.order);
        Ok(Some(Self {
            id,
            number: known.as_ref().map_or_else(|| id.order(), |known| known.numbered).into(),
            title: details.event.facts.title.clone(),
            seating: Seating::published_or_draft(node, performance)?,
            replacement: order.map_or(Ok(None), |order| find_replacement(node, order, id))?,
            holder: known.as_ref().and_then(|known| known.holder(id.index()?)),
        }))
    }
}

impl GroupRun {
    /// Returns the group of the ticket at `index`, or nothing if the ticket is alone. Every encrypted name carries its
    /// group, so a list of ids would grow with the square of a booking's size.
    fn group_of(order: &Order, index: u8) -> Vec<Self> {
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
    node: &dyn NodeServices,
    shown: TicketClaims,
    companion: TicketId,
) -> Result<Result<TicketClaims, Denial>, Failure> {
    let order = read_ledger(node.replica(), |ledger| ledger.order(shown.ticket.order()))?;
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

/// Follows the exchanges of a ticket, and returns the valid one that has replaced it.
fn find_replacement(
    node: &dyn NodeServices,
    old: &Order,
    id: TicketId,
) -> Result<Option<ReplacementTicket>, Problem> {
    let successor = |order: &Order, index: u8| {
        order.successors().iter().find_map(|later| {
            Some((later.order, later.tickets.iter().position(|replaced| *replaced == index)?))
        })
    };
    let mut next = id.index().and_then(|index| successor(old, index));
    while let Some((order, index)) = next {
        let Some(new) = read_ledger(node.replica(), |ledger| ledger.order(order))? else { break };
        // The cast is safe: an order has at most 200 tickets.
        next = successor(&new, index as u8);
        if new.valid_ticket_indices().contains(&index)
            && let Some(details) = node.selling().performance_details_or_draft(new.performance)
        {
            return Ok(Some(ReplacementTicket {
                seat: new.tickets[index].place.place,
                map: node.selling().seat_map(&details.performance)?,
                other_performance: (new.performance != old.performance).then_some(details),
            }));
        }
    }
    Ok(None)
}

fn is_with_buyer(ticket: &Ticket) -> bool {
    ticket.status == TicketStatus::Valid && ticket.transferred.is_none() && ticket.offered.is_none()
}
