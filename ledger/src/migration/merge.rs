//! Merging a yielded venue's changes into its new owner.
//!
//! The yielding group lists the changed orders as [conflicts](super::Conflict). New orders are adopted with a `Keep`
//! verdict, and the steps here do the rest at the owner. Each is idempotent, requests no payment or refund, and replaces
//! no buyer. Their data may come from a confined box office, so the owner validates it.

use marquee_schema::Stored;
use serde::Deserialize;

use super::OrderImport;
use crate::change::SeatStatus;
use crate::command::SeatOrArea;
use crate::commerce::Purchase;
use crate::erasure::{DeferredErasure, DeferredErasures};
use crate::error::FatalError;
use crate::hold::Hold;
use crate::ids::{HoldId, OrderId, PerformanceId, TicketId};
use crate::office::door::TicketAttendance;
use crate::office::till::DoorNote;
use crate::order::{Order, OrderStatus, TicketStatus};
use crate::order_rows::OrderRows;
use crate::read::Reader;

/// Maximum number of claims in one [`MergeStep::ClaimSeats`]. A longer list is rejected.
pub const SEAT_CLAIMS_MAX: usize = 200;

/// A step that the owner of a venue applies for the group that yielded it.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[non_exhaustive]
pub enum MergeStep {
    /// Kills the free seats of orders that the owner lacks or has let expire. Adopting an order books them.
    #[stored(since = 20)]
    ClaimSeats(Vec<SeatClaim>),
    /// Books the returns and finished refunds of a purchase that the owner has left unchanged.
    #[stored(since = 20, fields = 3)]
    Returns {
        /// All orders of the purchase, oldest first.
        orders: Vec<OrderImport>,
        /// The purchase's lines and payments, if the yielding group stores them.
        record: Option<Box<Purchase>>,
        /// The rows of each order.
        rows: Vec<OrderRows>,
    },
    /// Adds an order's remaining records, and puts the seats that it still claims back on sale.
    #[stored(since = 20)]
    Finish(Box<RemainingRecords>),
}

/// The numbered seats that an order has in the yielding group.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 4)]
pub struct SeatClaim {
    pub(crate) order: OrderId,
    pub(crate) performance: PerformanceId,
    pub(crate) hold: HoldId,
    pub(crate) seats: Vec<u32>,
}

/// The scans, door note and deferred erasures of an order, which its adoption does not include.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 4)]
pub struct RemainingRecords {
    pub(crate) order: Order,
    pub(crate) scans: Vec<(TicketId, TicketAttendance)>,
    pub(crate) note: DoorNote,
    pub(crate) erasures: Vec<DeferredErasure>,
}

impl SeatClaim {
    /// Returns `None` if the order has no seats or admissions.
    #[must_use]
    pub fn of(order: &Order) -> Option<Self> {
        let tickets = order.tickets.iter().filter(|ticket| ticket.status != TicketStatus::Cancelled);
        let seats = tickets.filter_map(|ticket| match ticket.place.place {
            SeatOrArea::Seat(seat) => Some(seat),
            SeatOrArea::Area(_) => None,
        });
        order.occupies_seats().then(|| Self {
            order: order.id,
            performance: order.performance,
            hold: order.hold,
            seats: seats.collect(),
        })
    }

    /// Returns the claiming order.
    #[must_use]
    pub const fn order(&self) -> OrderId {
        self.order
    }

    /// Returns whether the owner's version of an order leaves its seats unprotected. It expires if only the yielding
    /// group has recorded the payment.
    pub(crate) fn is_needed(stored: Option<&Order>) -> bool {
        stored.is_none_or(|order| order.status == OrderStatus::Lapsed)
    }

    pub(crate) fn is_for_venue(&self, venue: u32) -> bool {
        [self.order.partition(), self.performance.partition()] == [venue; 2]
    }

    /// Returns whether the owner's copy of the order's hold, such as a reservation that was picked up, is obsolete.
    pub(crate) fn supersedes(&self, hold: &Hold) -> bool {
        hold.performance == self.performance && hold.order.is_none()
    }
}

impl RemainingRecords {
    /// Returns whether a ticket of the order was scanned.
    #[must_use]
    pub const fn has_scans(&self) -> bool {
        !self.scans.is_empty()
    }
}

impl Reader<'_> {
    /// Returns whether a claim at `venue` would take a seat off sale or end a hold.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn has_unclaimed_seats(&self, venue: u32, claim: &SeatClaim) -> Result<bool, FatalError> {
        if !claim.is_for_venue(venue) || !SeatClaim::is_needed(self.order(claim.order)?.as_ref()) {
            return Ok(false);
        }
        let Some(performance) = self.performance(claim.performance)? else { return Ok(false) };
        let counts = performance.seats;
        let seat_count = counts.free + counts.held + counts.booked + counts.killed;
        for seat in claim.seats.iter().filter(|seat| **seat < seat_count) {
            let owner = self.seat_owner(claim.performance, *seat)?;
            if owner.is_none_or(|(status, _owner)| status == SeatStatus::Free) {
                return Ok(true);
            }
        }
        Ok(self.hold(claim.hold)?.is_some_and(|hold| claim.supersedes(&hold)))
    }

    /// Returns the data for [`MergeStep::Finish`].
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn remaining_records(&self, order: &Order) -> Result<RemainingRecords, FatalError> {
        let erasures =
            self.read_office_record::<DeferredErasures>(order.performance.office().0, order.id.0)?;
        Ok(RemainingRecords {
            order: order.clone(),
            scans: self.ticket_scans(order)?,
            note: self.note_or_default(order)?,
            erasures: erasures.unwrap_or_default().0,
        })
    }
}
