//! Order queries, answered by the venue's home node.

use std::collections::BTreeMap;

use marquee_cluster::box_office::admission::is_order_trusted;
use marquee_cluster::queries::{ReadQuery, distinct_venues};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::money::Payment;
use marquee_ledger::{Currency, OrderId, PerformanceId, TicketId};
use marquee_replication::GroupId;
use marquee_state::directory::DirectoryView;
use serde::{Deserialize, Serialize};

use crate::orders::search::order_search;
use crate::orders::search::order_search::{OrderSearchPage, OrderSearchQuery};
use crate::reports::queries::revenue;
use crate::reports::queries::revenue::RevenueTotals;

/// The number of orders that [`UnreachableBuyersQuery`] reads at a time.
const ORDER_BATCH_SIZE: usize = 500;
/// The most buyers that [`UnreachableBuyersQuery`] names.
const NAMED_BUYERS_MAX: usize = 200;

/// Finds a performance's orders that have valid tickets but no e-mail address.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct UnreachableBuyersQuery(pub PerformanceId);

/// The buyers who cannot be notified of a cancellation.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct UnreachableBuyers {
    /// The number of orders, including those without a name.
    pub count: usize,
    /// Up to 200 orders with their buyers' names, in alphabetical order.
    pub named: Vec<(OrderId, String)>,
}

remote_query!(UnreachableBuyers(UnreachableBuyersQuery));

impl ReadQuery for UnreachableBuyersQuery {
    type Answer = UnreachableBuyers;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        vec![self.0.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut found = UnreachableBuyers::default();
        let mut newest = None;
        loop {
            let orders = ledger.performance_orders(self.0, newest, ORDER_BATCH_SIZE)?;
            let Some(last) = orders.last() else { break };
            newest = Some(last.id);
            for order in orders {
                if order.buyer.email.is_empty() && order.valid_tickets().next().is_some() {
                    found.count += 1;
                    if !order.buyer.name.is_empty() {
                        found.named.push((order.id, order.buyer.name));
                    }
                }
            }
        }
        found.named.sort_by_cached_key(|(_order, name)| name.to_lowercase());
        found.named.truncate(NAMED_BUYERS_MAX);
        Ok(found)
    }
}

/// Previews the refunds of canceling some performances of one venue, in their sequence.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PerformanceRefundsQuery(Vec<PerformanceId>);

impl PerformanceRefundsQuery {
    /// Creates the query.
    #[must_use]
    pub const fn new(performances: Vec<PerformanceId>) -> Self {
        Self(performances)
    }
}

remote_query!(PerformanceRefunds(PerformanceRefundsQuery));

impl ReadQuery for PerformanceRefundsQuery {
    /// The amounts of each performance, in minor units.
    type Answer = Vec<BTreeMap<Currency, i64>>;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        distinct_venues(self.0.iter().map(|performance| performance.partition()))
    }

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.ledger()?.preview_performance_refunds(&self.0, replica.feature_level(), replica.now_ms())?)
    }
}

/// Fetches the orders' own payments.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OrderPaymentsQuery(Vec<OrderId>);

impl OrderPaymentsQuery {
    /// Creates the query for orders of one venue. Unknown ids are skipped.
    #[must_use]
    pub const fn new(orders: Vec<OrderId>) -> Self {
        Self(orders)
    }
}

remote_query!(OrderPayments(OrderPaymentsQuery));

impl ReadQuery for OrderPaymentsQuery {
    type Answer = Vec<Payment>;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        distinct_venues(self.0.iter().map(|order| order.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut payments = Vec::new();
        for id in self.0 {
            let Some(found) = ledger.purchase_state(id)? else { continue };
            payments.extend(found.purchase.payments.into_iter().filter(|payment| payment.order == id));
        }
        Ok(payments)
    }
}

/// Fetches those tickets of the orders that were used, each with its first entry in Unix milliseconds.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct FirstEntriesQuery(pub Vec<OrderId>);

remote_query!(FirstEntries(FirstEntriesQuery) -> FirstEntries);

impl ReadQuery for FirstEntriesQuery {
    type Answer = Vec<(TicketId, Option<u64>)>;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        distinct_venues(self.0.iter().map(|order| order.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut entries = Vec::new();
        for order in ledger.orders(&self.0)? {
            for index in ledger.used_tickets(&order)? {
                let ticket = order.id.ticket(index as u8);
                let attendance = ledger.attendance(order.performance, ticket)?;
                entries.push((ticket, attendance.first_entry().map(|entry| entry.at_ms)));
            }
        }
        Ok(entries)
    }
}

/// Checks whether an order of the venue with this number has a debt or an open invoice.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct HasOpenBalanceQuery(pub u32);

remote_query!(HasOpenBalance(HasOpenBalanceQuery) -> Holds);

impl ReadQuery for HasOpenBalanceQuery {
    type Answer = bool;

    fn sold(&self) -> Vec<u32> {
        vec![self.0]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<bool, Failure> {
        Ok(!state.ledger()?.open_balances(self.0, None, 1)?.is_empty())
    }
}

remote_query!(PerformanceOrders(OrderSearchQuery) -> PerformanceOrders);

impl ReadQuery for OrderSearchQuery {
    type Answer = OrderSearchPage;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        distinct_venues(self.performances.iter().map(|performance| performance.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<OrderSearchPage, Failure> {
        order_search::search_orders(&state.ledger()?, &self)
    }

    fn is_answer_trusted(page: &Self::Answer, view: &DirectoryView, group: GroupId) -> bool {
        page.orders.iter().all(|order| is_order_trusted(view, group, order))
    }
}

/// Looks up an order by booking number.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OrderByNumberQuery {
    /// The venue's number.
    pub venue: u32,
    /// The booking number in text form.
    pub number: String,
}

remote_query!(OrderNumbered(OrderByNumberQuery) -> OrderIds);

impl ReadQuery for OrderByNumberQuery {
    type Answer = Vec<OrderId>;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        vec![self.venue]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let Ok(number) = self.number.parse() else { return Ok(Vec::new()) };
        Ok(state.sales_index()?.order_by_number(&state.ledger()?, number)?.into_iter().collect())
    }
}

/// Fetches the revenue totals of performances.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RevenueQuery(pub Vec<PerformanceId>);

remote_query!(Takings(RevenueQuery) -> Takings);

impl ReadQuery for RevenueQuery {
    type Answer = Box<RevenueTotals>;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        distinct_venues(self.0.iter().map(|performance| performance.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(Box::new(revenue::compute_revenue(&state.ledger()?, &self.0)?))
    }
}
