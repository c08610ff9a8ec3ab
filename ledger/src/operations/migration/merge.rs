//! Merging a yielded venue's changes into its new owner.
//!
//! The yielding group lists the changed orders as [conflicts](super::Conflict). New orders are adopted with a `Keep`
//! verdict, and the steps here do the rest at the owner. Each is idempotent, requests no payment or refund, and replaces
//! no buyer. Their data may come from a confined box office, so the owner validates it.

use std::collections::BTreeMap;

use marquee_schema::Stored;
use serde::Deserialize;

use super::OrderImport;
use crate::box_office::till::DoorNote;
use crate::command::SeatOrArea;
use crate::customers::Customer;
use crate::customers::contact::ContactDetails;
use crate::customers::identity::CustomerRows;
use crate::door::TicketAttendance;
use crate::ids::{HoldId, OfficeId, OrderId, PerformanceId, TICKETS_PER_ORDER_MAX, TicketId};
use crate::money::Purchase;
use crate::orders::order::{Order, OrderStatus, TicketStatus};
use crate::orders::rows::OrderRows;
use crate::privacy::erasure::{DeferredErasure, DeferredErasures};
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;
use crate::tickets::attendees::Attendees;

/// Maximum number of claims in one [`MergeStep::ClaimSeats`]. A longer list is rejected.
pub const SEAT_CLAIMS_MAX: usize = 200;

/// A step that the owner of a venue applies for the group that yielded it.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum MergeStep {
    /// Takes the seats of orders that the owner has not booked off sale, now or as soon as they are free. Repeating a
    /// claim acknowledges the seats that it has gained.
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
    /// Ends up to [`SEAT_CLAIMS_MAX`] claims that have outlasted their takeover. Their numbered seats stay killed until
    /// the seller releases them, because buyers may have tickets for them.
    #[stored(since = 20)]
    EndClaims,
    /// Changes nothing, but is refused with [`OrdersClash`](crate::Refusal::OrdersClash) if some orders of a new
    /// purchase cannot be adopted.
    #[stored(since = 21, fields = 2)]
    CheckOrders {
        /// All orders of the purchase, oldest first.
        orders: Vec<OrderImport>,
        /// The rows of each order.
        rows: Vec<OrderRows>,
    },
}

/// The seats and admissions that an order has in the yielding group.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 4)]
pub struct SeatClaim {
    pub(crate) order: OrderId,
    pub(crate) performance: PerformanceId,
    pub(crate) hold: HoldId,
    pub(crate) seats: Vec<SeatOrArea>,
}

/// The owner's record of a [`SeatClaim`]. The numbered seats that it has taken are in a kill.
#[derive(Stored, Deserialize)]
#[stored(since = 20, fields = 4)]
pub(crate) struct ClaimRecord {
    pub(crate) performance: PerformanceId,
    /// The seats and admissions that have not been free yet.
    pub(crate) missing: Vec<SeatOrArea>,
    /// The area of each admission that the claim has taken.
    pub(crate) areas: Vec<u16>,
    /// Whether the claim has gained a seat since it was last sent, so that its order's adoption may succeed now.
    pub(crate) has_new_seats: bool,
}

/// The records of an order that change without the order itself, such as its scans.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 4)]
pub struct RemainingRecords {
    pub(crate) order: Order,
    pub(crate) scans: Vec<(TicketId, TicketAttendance)>,
    pub(crate) note: DoorNote,
    pub(crate) erasures: Vec<DeferredErasure>,
    #[stored(since = 21)]
    #[serde(default)]
    pub(crate) contact: ContactDetails,
    #[stored(since = 22)]
    #[serde(default)]
    pub(crate) attendees: Attendees,
    #[stored(since = 22)]
    #[serde(default)]
    pub(crate) customer: Option<Box<Customer>>,
}

impl SeatClaim {
    /// Returns `None` if the order has no seats or admissions.
    #[must_use]
    pub fn of(order: &Order) -> Option<Self> {
        let tickets = order.tickets.iter().filter(|ticket| ticket.status != TicketStatus::Cancelled);
        order.occupies_seats().then(|| Self {
            order: order.id,
            performance: order.performance,
            hold: order.hold,
            seats: tickets.map(|ticket| ticket.place.place).collect(),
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
        stored.is_none_or(|order| matches!(order.status, OrderStatus::AwaitingPayment | OrderStatus::Expired))
    }

    pub(crate) fn is_valid_at(&self, venue: u32) -> bool {
        [self.order.partition(), self.performance.partition()] == [venue; 2]
            && TicketId(self.order.0).order() == self.order
            && self.seats.len() <= TICKETS_PER_ORDER_MAX
    }
}

impl ClaimRecord {
    pub(crate) fn read_all(
        rows: &impl OfficeRows,
        performance: PerformanceId,
    ) -> Result<BTreeMap<OrderId, Self>, FatalError> {
        let mut claims = rows.all::<Self>(performance.office().0)?;
        claims.retain(|(_order, claim)| claim.performance == performance);
        Ok(claims.into_iter().map(|(order, claim)| (OrderId(order), claim)).collect())
    }

    pub(crate) fn admissions(&self) -> impl Iterator<Item = SeatOrArea> + '_ {
        self.areas.iter().copied().map(SeatOrArea::Area)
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
    /// Returns whether a claim at `venue` must be sent, because it is new or has gained a seat.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn is_claim_due(&self, venue: u32, claim: &SeatClaim) -> Result<bool, FatalError> {
        if !claim.is_valid_at(venue) {
            return Ok(false);
        }
        if let Some(record) =
            self.read_office_record::<ClaimRecord>(OfficeId::for_venue(venue).0, claim.order.0)?
        {
            return Ok(record.has_new_seats);
        }
        Ok(SeatClaim::is_needed(self.order(claim.order)?.as_ref())
            && self.performance_record(claim.performance)?.is_some())
    }

    /// Returns whether any conflicting order claims seats at the venue.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn has_seat_claims(&self, venue: u32) -> Result<bool, FatalError> {
        self.with_office_table(|rows| rows.has_any::<ClaimRecord>(OfficeId::for_venue(venue).0))
    }

    /// Returns the data for [`MergeStep::Finish`].
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn remaining_records(&self, order: &Order) -> Result<RemainingRecords, FatalError> {
        let erasures =
            self.read_office_record::<DeferredErasures>(order.performance.office().0, order.id.0)?;
        let supplement = self.stored_supplement(order.id)?;
        Ok(RemainingRecords {
            order: order.clone(),
            scans: self.ticket_scans(order)?,
            note: self.note_or_default(order)?,
            erasures: erasures.unwrap_or_default().0,
            contact: supplement.contact,
            attendees: supplement.attendees,
            customer: self.customer_to_adopt(order.id)?,
        })
    }
}
