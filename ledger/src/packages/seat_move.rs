//! Moving a subscriber to other seats at all remaining performances of a series.
//!
//! Each order gets an [exchange](crate::exchanges) whose difference is waived. The new orders keep the buyer's link.

use marquee_schema::Stored;
use redb::ReadableTable;
use serde::Deserialize;

use super::{Package, RenewalStatus, ReservedDate, SeatMap, SubscribedSeats, is_upcoming};
use crate::catalog::layout::SeatIndex;
use crate::command::{PricedSeat, SeatOrArea};
use crate::ids::{HallId, OfficeId, OrderId, PackageId, PerformanceId, TicketId};
use crate::orders::eligibility::TicketState;
use crate::orders::history::Actor;
use crate::orders::order::Order;
use crate::orders::supplement::OrderSupplement;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::{OfficeRows, group_scope};
use crate::store::tables;
use crate::store::tables::{IdKey, PerformanceRecord};

/// The gateway name of the orders that a seat move creates. They have no payment of their own.
pub(crate) const SEAT_MOVE_GATEWAY: &str = "seat_move";

/// Arguments of [`Command::MoveSubscriber`](crate::Command::MoveSubscriber).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 21, fields = 3)]
pub struct SeatMoveRequest {
    pub(crate) order: OrderId,
    pub(crate) seats: Vec<SeatIndex>,
    pub(crate) by: Actor,
}

/// A subscription's seats since its latest move.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 21, fields = 3)]
pub(crate) struct MovedSeats {
    pub(crate) hall: HallId,
    pub(crate) layout_version: u32,
    /// Each seat with its ticket's index in the set's orders.
    pub(crate) seats: Vec<(u8, SeatIndex)>,
}

/// The reason why a subscriber cannot be moved.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum SeatMoveRefusal {
    /// See [`Reader::movable_subscription`].
    #[error("the booking is no fixed series with an unused ticket of its own for a coming performance")]
    #[stored(since = 21)]
    NotMovable,
    /// The request does not have this number of different seats.
    #[error("choose as many different seats as the subscription has: {0}")]
    #[stored(since = 21)]
    SeatCount(u32),
    /// No ticket would change.
    #[error("the subscriber already has these seats")]
    #[stored(since = 21)]
    SameSeats,
    /// The performance has another seat map than the first remaining one.
    #[error("a performance uses another hall or seat map")]
    #[stored(since = 21)]
    OtherSeatMap(PerformanceId),
    /// A seat is taken, or has no price for the ticket's type.
    #[error("a seat is not available at one of the performances")]
    #[stored(since = 21, fields = 2)]
    SeatUnavailable {
        /// A performance at which the subscriber has a ticket or a kept seat.
        performance: PerformanceId,
        /// The seat in that performance's seat map.
        seat: SeatIndex,
    },
    /// The tickets for one performance cannot be exchanged.
    #[error("{reason}")]
    #[stored(since = 21, fields = 2)]
    Exchange {
        /// The tickets' performance.
        performance: PerformanceId,
        /// The refusal that an exchange of these tickets would get.
        #[serde(deserialize_with = "marquee_schema::unnested")]
        reason: Box<Refusal>,
    },
}

/// The tickets that a move of a subscriber covers.
pub struct MovableSubscription {
    /// Identifies the subscription.
    pub first_order: OrderId,
    /// The series.
    pub package: PackageId,
    /// The subscription's seats with the keys of their ticket types. A move needs as many.
    pub seats: Vec<(SeatOrArea, String)>,
    /// Earliest first, and never empty. A move's seats refer to the seat map of the first.
    pub dates: Vec<MovableDate>,
    /// Further performances at which the subscriber's seats are kept, so that the new ones must be free too.
    pub reserved_dates: Vec<PerformanceId>,
    /// The ticket index of each of the `seats`.
    pub(crate) indices: Vec<u8>,
}

/// A subscriber's tickets for one coming performance.
pub struct MovableDate {
    /// A performance of the series.
    pub performance: PerformanceId,
    /// The valid tickets, except for those that were used, transferred or offered. Never empty.
    pub tickets: Vec<(TicketId, PricedSeat)>,
    /// The seats of all valid tickets.
    held: Vec<SeatOrArea>,
    pub(crate) seat_map: SeatMap,
    starts_at_ms: u64,
}

impl SeatMoveRequest {
    /// Moves the subscription that `order` belongs to. `seats` are all of its seats afterward, including any that it keeps.
    /// The caller must check that `by` may exchange tickets.
    #[must_use]
    pub const fn new(order: OrderId, seats: Vec<SeatIndex>, by: Actor) -> Self {
        Self { order, seats, by }
    }
}

impl MovableSubscription {
    pub(crate) fn read(
        orders: &impl ReadableTable<&'static IdKey, &'static [u8]>,
        performances: &impl ReadableTable<&'static IdKey, &'static [u8]>,
        rows: &impl OfficeRows,
        id: OrderId,
        now_ms: u64,
    ) -> Result<Option<Self>, FatalError> {
        let supplement = |id: OrderId| -> Result<OrderSupplement, FatalError> {
            Ok(rows.one(OfficeId::for_venue(id.partition()).0, id.0)?.unwrap_or_default())
        };
        let record = |id: PerformanceId| tables::read_record::<PerformanceRecord>(performances, id.0);
        let Some(first_order) = supplement(id)?.package.and_then(|sale| sale.added_to.or(sale.first_order()))
        else {
            return Ok(None);
        };
        let first = supplement(first_order)?;
        let subscribed = SubscribedSeats::read(orders, &first)?;
        let Some((sale, subscribed)) = first.package.filter(|sale| sale.is_fixed).zip(subscribed) else {
            return Ok(None);
        };
        let Some(latest) = record(subscribed.latest.performance)? else { return Ok(None) };
        let mut sold = sale.orders;
        let mut reserved_dates = Vec::new();
        let package = rows.one::<Package>(group_scope(id.partition()), sale.package.0)?;
        for added in package.iter().flat_map(|package| &package.added) {
            let Some(row) = rows.one::<ReservedDate>(added.performance.0, first_order.0)? else { continue };
            sold.extend(row.order.map(|order| (added.performance, order)));
            let keeps_seats = row.reservation.is_some() || !(added.is_released || row.kept.seats.is_empty());
            if keeps_seats && record(added.performance)?.is_some_and(|record| is_upcoming(&record, now_ms)) {
                reserved_dates.push(added.performance);
            }
        }
        let mut dates = Vec::new();
        for (performance, order) in sold {
            if let Some(record) = record(performance)?.filter(|record| is_upcoming(record, now_ms)) {
                dates.push(MovableDate::read(orders, rows, performance, &record, order)?);
            }
        }
        dates.retain(|date| !date.tickets.is_empty());
        dates.sort_by_key(|date| date.starts_at_ms);
        Ok((!dates.is_empty()).then(|| Self {
            first_order,
            package: sale.package,
            seats: subscribed.at(&latest.terms).0,
            dates,
            reserved_dates,
            indices: subscribed.indices(),
        }))
    }

    /// Returns the new seat for each of the subscription's seats, or `None` unless `wanted` has as many different ones.
    /// A seat that is in both lists keeps its ticket.
    pub(crate) fn pair_seats(&self, wanted: &[SeatIndex]) -> Option<Vec<SeatIndex>> {
        if wanted.len() != self.seats.len() || super::count_distinct(wanted) != wanted.len() {
            return None;
        }
        let mut added = wanted.to_vec();
        added.retain(|seat| self.position(SeatOrArea::Seat(*seat)).is_none());
        added.sort_unstable();
        let mut added = added.into_iter();
        let paired = self.seats.iter().map(|(place, _ticket_type)| match place {
            SeatOrArea::Seat(seat) if wanted.contains(seat) => Some(*seat),
            SeatOrArea::Seat(_) | SeatOrArea::Area(_) => added.next(),
        });
        paired.collect()
    }

    /// Returns a date's tickets that change, sorted, each with its new seat and its concession. A ticket that was reseated
    /// for this date alone gets one of the `paired` seats that the others leave.
    pub(crate) fn changes(
        &self,
        date: &MovableDate,
        paired: &[SeatIndex],
    ) -> Vec<(TicketId, (SeatIndex, u8))> {
        let mut left = paired.to_vec();
        left.retain(|seat| !date.held.contains(&SeatOrArea::Seat(*seat)));
        let mut tickets = date.tickets.clone();
        tickets.retain(|(_id, old)| paired.iter().all(|seat| SeatOrArea::Seat(*seat) != old.place));
        tickets.sort_by_key(|(_id, old)| self.position(old.place).is_none());
        let mut changes = Vec::new();
        for (id, old) in tickets.into_iter().take(left.len()) {
            let own =
                self.position(old.place).and_then(|own| left.iter().position(|seat| *seat == paired[own]));
            changes.push((id, (left.remove(own.unwrap_or(0)), old.concession)));
        }
        changes.sort_unstable();
        changes
    }

    pub(crate) fn position(&self, place: SeatOrArea) -> Option<usize> {
        self.seats.iter().position(|(own, _ticket_type)| *own == place)
    }
}

impl MovableDate {
    /// Follows the exchanges of the order `sold`. Tickets that were swapped for another performance do not count.
    fn read(
        orders: &impl ReadableTable<&'static IdKey, &'static [u8]>,
        rows: &impl OfficeRows,
        performance: PerformanceId,
        record: &PerformanceRecord,
        sold: OrderId,
    ) -> Result<Self, FatalError> {
        let mut date = Self {
            performance,
            tickets: Vec::new(),
            held: Vec::new(),
            seat_map: (record.terms.hall, record.terms.layout_version),
            starts_at_ms: record.terms.starts_at_ms,
        };
        let mut unread = vec![sold];
        while let Some(id) = unread.pop() {
            let Some(order) = tables::read_order(orders, id)? else { continue };
            unread.extend(order.successors().iter().map(|later| later.order));
            if order.performance != performance {
                continue;
            }
            let used = rows.used_tickets(&order)?;
            for index in order.valid_ticket_indices() {
                let seat = order.tickets[index].place;
                date.held.push(seat.place);
                if order.ticket_state(index) == TicketState::Own && !used.contains(&index) {
                    // The cast is safe: an order has at most 200 tickets.
                    date.tickets.push((id.ticket(index as u8), seat));
                }
            }
        }
        Ok(date)
    }
}

impl Order {
    /// Returns whether staff created the order by moving a subscriber.
    #[must_use]
    pub fn is_seat_move(&self) -> bool {
        self.choice.gateway == SEAT_MOVE_GATEWAY
    }

    /// Returns whether one move created this order and `other`, an order of the same purchase.
    #[must_use]
    pub fn was_moved_with(&self, other: &Self) -> bool {
        self.is_seat_move() && other.is_seat_move() && self.placed_at_ms == other.placed_at_ms
    }
}

impl Reader<'_> {
    /// Returns the tickets that a move of an order's subscription would cover. Returns `None` if there are none, or if the
    /// order belongs to no fixed series.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn movable_subscription(
        &self,
        id: OrderId,
        now_ms: u64,
    ) -> Result<Option<MovableSubscription>, FatalError> {
        let found = self.with_office_table(|rows| {
            MovableSubscription::read(self.orders_table()?, self.performances_table()?, rows, id, now_ms)
        })?;
        let Some(mut series) = found else { return Ok(None) };
        let mut renewals = self.next_renewals(series.first_order)?;
        renewals.retain(|(_next, renewal)| renewal.status == RenewalStatus::Open);
        for id in renewals.into_iter().flat_map(|(next, _renewal)| next.definition.performances) {
            let seat_map =
                self.performance_record(id)?.map(|date| (date.terms.hall, date.terms.layout_version));
            series.reserved_dates.extend((seat_map == Some(series.dates[0].seat_map)).then_some(id));
        }
        Ok(Some(series))
    }
}
