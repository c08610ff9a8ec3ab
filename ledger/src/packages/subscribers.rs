//! The people who hold a package, and their seats.

use redb::ReadableTable;

use super::{AddedDate, Package, PackageSale, RenewalStatus, ReservedDate, Subscription};
use crate::catalog::terms::Terms;
use crate::command::{PricedSeat, SeatOrArea};
use crate::customers::contact::ContactDetails;
use crate::customers::contact_records::CustomerRecord;
use crate::customers::identity::CustomerRows;
use crate::ids::{CustomerId, HallId, OrderId, PerformanceId, RenewalId};
use crate::orders::order::{Buyer, Order};
use crate::orders::supplement::OrderSupplement;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;
use crate::store::tables;
use crate::store::tables::IdKey;

/// A hall and a version of its layout.
pub(crate) type SeatMap = (HallId, u32);

/// A subscription that has a valid ticket and was not ended.
#[derive(Debug, Clone)]
pub struct ActiveSubscription {
    /// Identifies the subscription.
    pub first_order: OrderId,
    /// The subscriber, who may be nameless.
    pub buyer: Buyer,
    /// The subscriber's details.
    pub contact: ContactDetails,
    /// The customer that the subscription is linked to.
    pub customer: Option<CustomerId>,
    /// The hall and layout version of `seats`.
    pub seat_map: (HallId, u32),
    /// The seats with the keys of their ticket types. For choose-your-own, they are those of one performance.
    pub seats: Vec<(SeatOrArea, String)>,
    /// Whether the subscription completed a renewal.
    pub is_renewed: bool,
    /// The state of its renewal for a later series.
    pub next_renewal: Option<RenewalStatus>,
    /// The upcoming performances that the series gained after this sale.
    pub added_dates: Vec<(PerformanceId, AddedDateStatus)>,
}

/// The state of a subscription on a date that the series gained.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AddedDateStatus {
    /// The subscriber has no ticket. Their seats are kept, except for these, which were taken.
    Kept(Vec<SeatOrArea>),
    /// A till can sell the seats.
    Reserved,
    /// This order has the tickets.
    Booked(OrderId),
    /// The seats were put on sale.
    Released,
}

/// The seats that a subscriber has in the series, whatever was exchanged for single dates.
pub(crate) struct SubscribedSeats {
    /// The set's last order that has a valid ticket. It has the current buyer.
    pub(crate) latest: Order,
    /// Leaves out the seats that were canceled at every performance.
    tickets: Vec<(usize, PricedSeat)>,
    /// The seat map of the latest move, if staff have moved the subscriber.
    moved_map: Option<SeatMap>,
}

impl SubscribedSeats {
    /// `first` belongs to the set's first order. Returns `None` unless the subscription is active.
    pub(crate) fn read(
        orders: &impl ReadableTable<&'static IdKey, &'static [u8]>,
        first: &OrderSupplement,
    ) -> Result<Option<Self>, FatalError> {
        let Some(sale) = first.package.as_ref().filter(|_sale| !first.is_subscription_ended) else {
            return Ok(None);
        };
        let Some(latest) = sale.latest_active_order(orders)? else { return Ok(None) };
        let mut canceled: Vec<usize> = (0..latest.tickets.len()).collect();
        for (_performance, id) in sale.orders.iter().rev() {
            if !canceled.is_empty()
                && let Some(order) = tables::read_order(orders, *id)?
            {
                let active = active_tickets(orders, &order)?;
                canceled.retain(|index| !active.contains(index));
            }
        }
        let tickets = latest.tickets.iter().map(|ticket| ticket.place).enumerate();
        let mut tickets: Vec<_> = tickets.filter(|(index, _seat)| !canceled.contains(index)).collect();
        if let Some(moved) = &first.moved_seats {
            tickets.retain_mut(|(index, seat)| {
                let new = moved.seats.iter().find(|new| usize::from(new.0) == *index);
                seat.place = new.map_or(seat.place, |new| SeatOrArea::Seat(new.1));
                new.is_some()
            });
        }
        let moved_map = first.moved_seats.as_ref().map(|moved| (moved.hall, moved.layout_version));
        Ok(Some(Self { latest, tickets, moved_map }))
    }

    /// Returns the index of each seat's ticket in the set's orders.
    pub(super) fn indices(&self) -> Vec<u8> {
        // The cast is safe: an order has at most 200 tickets.
        self.tickets.iter().map(|(index, _seat)| *index as u8).collect()
    }

    /// Returns the seats with the keys of their ticket types. `terms` are those of the latest order's performance.
    pub(crate) fn at(&self, terms: &Terms) -> (Vec<(SeatOrArea, String)>, SeatMap) {
        let seats = self.tickets.iter().map(|(_index, seat)| {
            (seat.place, terms.concessions.get(usize::from(seat.concession)).cloned().unwrap_or_default())
        });
        (seats.collect(), self.moved_map.unwrap_or((terms.hall, terms.layout_version)))
    }
}

impl PackageSale {
    /// Returns the set's last order that has a valid ticket, or one whose replacement is valid.
    pub(crate) fn latest_active_order(
        &self,
        orders: &impl ReadableTable<&'static IdKey, &'static [u8]>,
    ) -> Result<Option<Order>, FatalError> {
        for (_performance, id) in self.orders.iter().rev() {
            if let Some(order) = tables::read_order(orders, *id)?
                && !active_tickets(orders, &order)?.is_empty()
            {
                return Ok(Some(order));
            }
        }
        Ok(None)
    }

    pub(crate) fn includes(&self, performance: PerformanceId) -> bool {
        self.orders.iter().any(|(date, _order)| *date == performance)
    }
}

/// Each query fails on a storage error or a corrupt record.
impl Reader<'_> {
    /// Returns the first orders of a package's active subscriptions, in ascending order.
    pub fn subscription_ids(&self, package: &Package) -> Result<Vec<OrderId>, FatalError> {
        let ids =
            self.with_office_table(|rows| rows.items_between::<Subscription>(package.id.0, 0, u128::MAX))?;
        Ok(ids.into_iter().map(OrderId).collect())
    }

    /// Returns those of the subscriptions `ids` that are active.
    pub fn subscriptions(
        &self,
        package: &Package,
        ids: &[OrderId],
        now_ms: u64,
    ) -> Result<Vec<ActiveSubscription>, FatalError> {
        let mut later = self.packages(package.id.partition())?;
        later.retain(|next| next.definition.previous() == Some(package.id));
        let mut upcoming = Vec::new();
        for date in &package.added {
            let record = self.performance_record(date.performance)?;
            if record.is_some_and(|record| super::is_upcoming(&record, now_ms)) {
                upcoming.push(date);
            }
        }
        let mut found = Vec::new();
        for first in ids {
            let supplement = self.order_supplement(*first)?;
            let subscribed = SubscribedSeats::read(self.orders_table()?, &supplement)?;
            let Some((sale, subscribed)) = supplement.package.zip(subscribed) else { continue };
            let Some(record) = self.performance_record(subscribed.latest.performance)? else { continue };
            let (seats, seat_map) = subscribed.at(&record.terms);
            let mut next_renewal = None;
            for next in &later {
                next_renewal =
                    self.renewal(next.id, RenewalId(first.0))?.map(|row| row.status).or(next_renewal);
            }
            let mut added_dates = Vec::new();
            for date in upcoming.iter().filter(|date| !sale.includes(date.performance)) {
                added_dates.push((date.performance, self.added_date_status(date, *first, &seats)?));
            }
            let latest = CustomerRecord::Order(subscribed.latest.id);
            found.push(ActiveSubscription {
                first_order: *first,
                contact: self.contact_of(latest)?,
                customer: self.linked_id(latest)?,
                buyer: self.subscriber_of(subscribed.latest.id, subscribed.latest.buyer)?,
                seat_map,
                seats,
                is_renewed: sale.renewal.is_some(),
                next_renewal,
                added_dates,
            });
        }
        Ok(found)
    }

    /// Returns the separate bookings that the subscription of `order` has for added dates.
    pub fn added_date_orders(&self, order: &Order) -> Result<Vec<Order>, FatalError> {
        let Some(sale) = self.order_supplement(order.id)?.package else { return Ok(Vec::new()) };
        let Some((package, first)) = self.package(sale.package)?.zip(sale.first_order()) else {
            return Ok(Vec::new());
        };
        let mut ids: Vec<OrderId> = Vec::new();
        for date in &package.added {
            ids.extend(
                self.read_office_record::<ReservedDate>(date.performance.0, first.0)?
                    .and_then(|row| row.order),
            );
        }
        self.orders(&ids)
    }

    fn added_date_status(
        &self,
        date: &AddedDate,
        first: OrderId,
        seats: &[(SeatOrArea, String)],
    ) -> Result<AddedDateStatus, FatalError> {
        let row =
            self.read_office_record(date.performance.0, first.0)?.unwrap_or_else(|| ReservedDate::new(date));
        Ok(match (row.order, row.reservation) {
            (Some(order), _) => AddedDateStatus::Booked(order),
            (None, Some(_hold)) => AddedDateStatus::Reserved,
            (None, None) if row.is_released || date.is_released => AddedDateStatus::Released,
            (None, None) => {
                let is_taken = |place: &SeatOrArea| matches!(place, SeatOrArea::Seat(seat) if !row.kept.seats.contains(seat));
                AddedDateStatus::Kept(
                    seats.iter().map(|(place, _ticket_type)| *place).filter(is_taken).collect(),
                )
            }
        })
    }
}

/// Returns the indices of the tickets that are valid, or whose latest replacement is.
pub(crate) fn active_tickets(
    orders: &impl ReadableTable<&'static IdKey, &'static [u8]>,
    order: &Order,
) -> Result<Vec<usize>, FatalError> {
    let mut active = if order.was_booked() { order.valid_ticket_indices() } else { Vec::new() };
    for later in order.successors() {
        let Some(new) = tables::read_order(orders, later.order)? else { continue };
        for position in active_tickets(orders, &new)? {
            active.extend(later.tickets.get(position).copied().map(usize::from));
        }
    }
    Ok(active)
}
