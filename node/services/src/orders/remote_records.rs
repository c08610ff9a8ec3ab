//! Scans, door notes and purchases for orders that are rendered away from their venue's leader.

use std::collections::BTreeMap;

use futures_util::future::join_all;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::door::TicketAttendance;
use marquee_ledger::money::PurchaseView;
use marquee_ledger::orders::answers::AnswerChange;
use marquee_ledger::orders::purchase::PurchaseRecord;
use marquee_ledger::orders::supplement::OrderSupplement;
use marquee_ledger::packages::PackageSale;
use marquee_ledger::tickets::attendees::Attendees;
use marquee_ledger::{BookingNumber, Order, OrderId, TicketId};
use marquee_state::partition::Partition;

use super::account_lists::{GROUP_TIMEOUT, OrderPage};
use crate::door::order_status::DoorStatus;
use crate::orders::queries::order_records::{OrderRecords, OrderRecordsQuery};
use crate::orders::shown_number::numbered_order;
use crate::sales::SalesService;

/// The records of orders whose venues have no replica on this node. Those of other orders are read locally.
#[derive(Debug)]
pub struct RemoteRecords(BTreeMap<OrderId, OrderRecords>);

impl RemoteRecords {
    /// Returns the empty set, for a request that runs on a replica of its order.
    #[must_use]
    pub fn none() -> &'static Self {
        static NONE: RemoteRecords = RemoteRecords(BTreeMap::new());
        &NONE
    }

    /// Fetches the records that this node lacks.
    ///
    /// # Errors
    /// If a venue's leader does not respond.
    #[compile_once]
    pub async fn fetch(replica: &Replica, orders: &[OrderId]) -> Result<Self, Failure> {
        let venues = by_remote_venue(replica, orders, OrderId::partition);
        let mut queries = Vec::new();
        for (venue, ids) in &venues {
            queries
                .push(replica.query_nearest(Partition::Venue(*venue), OrderRecordsQuery::new(ids.clone())));
        }
        let answers = join_all(queries).await;
        let mut records = BTreeMap::<OrderId, OrderRecords>::new();
        for (ids, answer) in venues.into_values().zip(answers) {
            records.extend(ids.into_iter().zip(answer?).filter_map(|(id, found)| Some((id, found?))));
        }
        Ok(Self(records))
    }

    /// Like [`fetch`](Self::fetch), for a page's orders. If a venue's leader has stopped responding since the page was
    /// read, its orders become unavailable.
    #[compile_once]
    pub async fn for_page(replica: &Replica, page: &mut OrderPage) -> Self {
        let ids: Vec<OrderId> = page.orders.iter().map(|stored| stored.order.id).collect();
        let venues = by_remote_venue(replica, &ids, OrderId::partition);
        let mut queries = Vec::new();
        for ids in venues.values() {
            queries.push(tokio::time::timeout(GROUP_TIMEOUT, Self::fetch(replica, ids)));
        }
        let answers = join_all(queries).await;
        let mut records = BTreeMap::<OrderId, OrderRecords>::new();
        for (ids, answer) in venues.values().zip(answers) {
            if let Ok(Ok(found)) = answer {
                records.extend(found.0);
            } else {
                page.orders.retain(|stored| !ids.contains(&stored.order.id));
                page.unavailable.extend(ids);
            }
        }
        Self(records)
    }

    /// See [`SalesService::door_status`].
    ///
    /// # Errors
    /// If storage fails.
    pub fn door_status(&self, selling: &SalesService, order: &Order) -> Result<DoorStatus, Failure> {
        let Some(records) = self.0.get(&order.id) else { return selling.door_status(order) };
        Ok(DoorStatus { used: records.used.clone(), is_blocked_by_staff: records.is_blocked_by_staff })
    }

    /// See [`SalesService::ticket_attendances`].
    ///
    /// # Errors
    /// If storage fails.
    pub fn ticket_attendances(
        &self,
        selling: &SalesService,
        order: &Order,
    ) -> Result<Vec<(TicketId, TicketAttendance)>, Failure> {
        let Some(records) = self.0.get(&order.id) else { return selling.ticket_attendances(order) };
        Ok(records.attendances.clone())
    }

    /// Returns the corrections of an order's answers, oldest first.
    ///
    /// # Errors
    /// If storage fails.
    pub fn answer_changes(
        &self,
        selling: &SalesService,
        order: &Order,
    ) -> Result<Vec<AnswerChange>, Failure> {
        if let Some(records) = self.0.get(&order.id) {
            return Ok(records.answer_changes.clone());
        }
        let Some(snapshot) = selling.door_snapshot(order)? else { return Ok(Vec::new()) };
        Ok(snapshot.ledger()?.answer_changes(order.id)?)
    }

    /// See [`SalesService::purchase_view`].
    ///
    /// # Errors
    /// If storage fails.
    pub fn purchase_view<'o>(
        &self,
        selling: &SalesService,
        order: &'o Order,
    ) -> Result<PurchaseView<'o>, Failure> {
        let Some(records) = self.0.get(&order.id) else { return selling.purchase_view(order) };
        PurchaseView::new(order, selling.order_level(order), || Ok(records.state.clone()))
    }

    /// Returns the set that an order of a season ticket was sold in.
    pub(crate) fn package_sale(
        &self,
        selling: &SalesService,
        order: &Order,
    ) -> Result<Option<PackageSale>, Failure> {
        match self.0.get(&order.id) {
            Some(records) => Ok(records.supplement().package),
            None => selling.read_purchase(order, |ledger| Ok(ledger.order_supplement(order.id)?.package)),
        }
    }

    /// Returns an order's further fields, or their defaults.
    ///
    /// # Errors
    /// If storage fails.
    pub fn supplement(&self, selling: &SalesService, order: &Order) -> Result<OrderSupplement, Failure> {
        if let Some(records) = self.0.get(&order.id) {
            return Ok(records.supplement());
        }
        let Some(snapshot) = selling.door_snapshot(order)? else { return Ok(OrderSupplement::default()) };
        Ok(snapshot.ledger()?.order_supplement(order.id)?)
    }

    /// Returns the names on an order's tickets.
    ///
    /// # Errors
    /// If storage fails.
    pub fn attendees(&self, selling: &SalesService, order: &Order) -> Result<Attendees, Failure> {
        if let Some(records) = self.0.get(&order.id) {
            return Ok(records.supplement().attendees);
        }
        let mut later = self.0.values().flat_map(|records| &records.later_attendees);
        if let Some((_id, attendees)) = later.find(|(id, _attendees)| *id == order.id) {
            return Ok(attendees.clone());
        }
        let Some(snapshot) = selling.door_snapshot(order)? else { return Ok(Attendees::default()) };
        Ok(snapshot.ledger()?.attendees(order.id)?)
    }

    /// Returns the number by which the buyer's page and e-mails name the purchase of `order`.
    ///
    /// # Errors
    /// If storage fails.
    pub fn booking_number(&self, selling: &SalesService, order: &Order) -> Result<BookingNumber, Failure> {
        Ok(numbered_order(order, &selling.purchase_orders(order, self)?).into())
    }

    /// See [`SalesService::purchase`].
    ///
    /// # Errors
    /// If storage fails.
    pub fn purchase(&self, selling: &SalesService, order: &Order) -> Result<Option<PurchaseRecord>, Failure> {
        let Some(records) = self.0.get(&order.id) else { return selling.purchase(order) };
        Ok(records.purchase())
    }
}

/// Groups ids by venue number, and keeps the venues of which this node has no current replica.
pub(crate) fn by_remote_venue<T: Copy>(
    replica: &Replica,
    ids: &[T],
    venue_of: fn(T) -> u32,
) -> BTreeMap<u32, Vec<T>> {
    let mut venues = BTreeMap::<u32, Vec<T>>::new();
    for &id in ids {
        venues.entry(venue_of(id)).or_default().push(id);
    }
    venues.retain(|venue, _ids| replica.replica_for(Partition::Venue(*venue)).is_none());
    venues
}
