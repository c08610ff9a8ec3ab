//! The totals and orders of e-mail addresses that have bought tickets, whatever their case.

use std::collections::BTreeMap;

use marquee_cluster::queries::indexed::{Gaps, IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_compile_once::compile_once;
use marquee_ledger::customers::marketing::MarketingChoice;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{Currency, FatalError, Order, OrderId, PerformanceId, TicketId};
use marquee_state::sales_index::views::customers::{CustomerSums, is_purchase};
use marquee_state::sales_index::views::orders::{Recency, recency, split_recency};
use marquee_state::sales_index::{SalesIndex, Scope, View};
use serde::{Deserialize, Serialize};

use super::listed_people::ListedPerson;
use crate::orders::queries::purchase_rows::PurchaseRows;

/// A position in a list of customers or of their orders: the time and id of a purchase. It contains no personal data.
pub type CustomerCursor = (u64, OrderId);

/// The totals of one e-mail address, or of one person.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Customer {
    /// The e-mail address, in lowercase.
    pub email: String,
    /// The name on the latest purchase, or the person's.
    pub name: String,
    /// Number of purchases, including canceled ones. An exchange is not another purchase.
    pub orders: u32,
    /// Number of valid tickets, including those transferred to others.
    pub tickets: u32,
    /// Revenue after refunds and chargebacks, in minor units.
    pub net_spend: Vec<(Currency, i64)>,
    /// The latest purchase. Every listed customer has one. An exchange counts only if they have no other order.
    pub last_purchase: Option<CustomerCursor>,
    /// The performance of the latest purchase.
    pub last_performance: Option<PerformanceId>,
    /// The latest explicit choice about marketing to `email`.
    pub marketing: Option<MarketingChoice>,
    /// Set in the rows of a list of people.
    #[serde(skip)]
    pub person: Option<Box<ListedPerson>>,
}

/// One page of a customer's orders.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct CustomerOrders {
    /// Newest first.
    pub orders: Vec<Order>,
    /// Their tickets that were used for entry. A list [per purchase](CustomerOrdersQuery::per_purchase) has at least
    /// those of all orders of its purchases.
    pub used_tickets: Vec<TicketId>,
    /// Set if older orders follow.
    pub next: Option<CustomerCursor>,
}

/// Fetches one group's totals of some customers.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CustomerTotalsQuery {
    emails: Vec<String>,
    as_of_ms: u64,
}

/// Fetches a page of one customer's orders.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CustomerOrdersQuery {
    email: String,
    selects_consents: bool,
    #[serde(default)]
    is_per_purchase: bool,
    after: Option<CustomerCursor>,
    limit: usize,
}

impl Customer {
    /// Returns whether the organization may send marketing e-mail.
    #[must_use]
    pub fn has_consent(&self) -> bool {
        self.marketing.is_some_and(|choice| choice.is_granted)
    }

    /// Returns the totals of one booked order.
    pub(super) fn of_order(order: &Order) -> Self {
        let mut customer = Self { email: order.buyer.email.to_lowercase(), ..Self::default() };
        customer.set_last_purchase(order);
        customer.add_sums(&CustomerSums::of_orders([order]));
        customer
    }

    pub(super) fn is_within(&self, venues: &[u32]) -> bool {
        self.last_purchase.is_none_or(|(_at_ms, order)| venues.contains(&order.partition()))
            && self.last_performance.is_none_or(|last| venues.contains(&last.partition()))
    }

    fn set_last_purchase(&mut self, order: &Order) {
        self.last_purchase = Some((order.placed_at_ms, order.id));
        self.last_performance = Some(order.performance);
        self.name.clone_from(&order.buyer.name);
    }

    fn add_sums(&mut self, totals: &[CustomerSums]) {
        for sums in totals.iter().filter(|sums| sums.purchases > 0) {
            self.orders += u32::try_from(sums.purchases - sums.exchanges).unwrap_or(0);
            self.tickets += u32::try_from(sums.tickets).unwrap_or(0);
            self.net_spend.push((sums.currency, sums.net_spend));
        }
    }

    pub(super) fn merge(&mut self, other: Self) {
        self.marketing = MarketingChoice::latest(self.marketing, other.marketing);
        self.orders = self.orders.saturating_add(other.orders);
        self.tickets = self.tickets.saturating_add(other.tickets);
        for (currency, amount) in other.net_spend {
            match self.net_spend.binary_search_by_key(&currency, |spend| spend.0) {
                Ok(index) => self.net_spend[index].1 = self.net_spend[index].1.saturating_add(amount),
                Err(index) => self.net_spend.insert(index, (currency, amount)),
            }
        }
        if other.last_purchase > self.last_purchase {
            self.last_purchase = other.last_purchase;
            self.last_performance = other.last_performance;
            self.name = other.name;
        }
    }
}

impl CustomerOrdersQuery {
    /// Selects the purchases behind the cursor `after`.
    #[must_use]
    pub fn purchases(email: &str, after: Option<CustomerCursor>, limit: usize) -> Self {
        Self { email: email.to_lowercase(), selects_consents: false, is_per_purchase: false, after, limit }
    }

    /// Selects only the customer's oldest order of each purchase.
    #[must_use]
    pub fn per_purchase(self) -> Self {
        Self { is_per_purchase: true, ..self }
    }

    /// Selects the orders that store marketing consent, including unpaid ones.
    #[must_use]
    pub fn consents(email: &str, after: Option<CustomerCursor>, limit: usize) -> Self {
        Self { selects_consents: true, ..Self::purchases(email, after, limit) }
    }

    /// Returns whether the query selects an order, on any page.
    #[must_use]
    pub fn selects(&self, order: &Order) -> bool {
        let is_wanted = match self.selects_consents {
            true => order.choice.marketing.is_some_and(|choice| choice.is_granted),
            false => is_purchase(order, u64::MAX),
        };
        is_wanted && order.buyer.email.to_lowercase() == self.email
    }
}

/// Returns the totals of each distinct e-mail address, which must be in lowercase. The totals end with the last
/// purchase as of `as_of_ms`.
#[compile_once]
pub async fn customer_totals(
    replica: &Replica,
    selection: &Selection,
    emails: Vec<String>,
    as_of_ms: u64,
) -> (Vec<Customer>, Gaps) {
    let mut customers = BTreeMap::<String, Customer>::new();
    for email in emails {
        customers.insert(email.clone(), Customer { email, ..Customer::default() });
    }
    if customers.is_empty() {
        return (Vec::new(), Gaps::default());
    }
    let query = CustomerTotalsQuery { emails: customers.keys().cloned().collect(), as_of_ms };
    let (groups, gaps) = replica.query_index(selection, query).await;
    for part in groups.into_iter().flatten() {
        if let Some(customer) = customers.get_mut(&part.email) {
            customer.merge(part);
        }
    }
    (customers.into_values().collect(), gaps)
}

/// Returns a page of a customer's orders from all selected venues.
#[compile_once]
pub async fn customer_orders(
    replica: &Replica,
    selection: &Selection,
    query: CustomerOrdersQuery,
) -> (CustomerOrders, Gaps) {
    let limit = query.limit;
    let mut page = CustomerOrders::default();
    let is_per_purchase = query.is_per_purchase;
    let (groups, gaps) = replica.query_index(selection, query).await;
    let position = |order: &Order| (order.placed_at_ms, order.id);
    for group in groups {
        page.used_tickets.extend(group.used_tickets);
        for order in group.orders {
            let index = page.orders.partition_point(|other| position(other) > position(&order));
            page.orders.insert(index, order);
        }
    }
    if page.orders.len() > limit {
        page.orders.truncate(limit);
        page.next = page.orders.last().map(position);
        page.used_tickets
            .retain(|ticket| is_per_purchase || page.orders.iter().any(|order| order.id == ticket.order()));
    }
    (page, gaps)
}

remote_query!(CustomerTotals(Indexed<CustomerTotalsQuery>));

impl IndexQuery for CustomerTotalsQuery {
    type Answer = Vec<Customer>;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let reader = CustomerReader::new(selection, index, state)?;
        let mut customers = Vec::new();
        for email in self.emails {
            let customer = reader.totals(&email, self.as_of_ms)?;
            if customer.last_purchase.is_some() || customer.marketing.is_some() {
                customers.push(Customer { email, ..customer });
            }
        }
        Ok(customers)
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer.iter().all(|customer| customer.is_within(venues))
    }
}

remote_query!(CustomerOrders(Indexed<CustomerOrdersQuery>));

impl IndexQuery for CustomerOrdersQuery {
    /// Has one order too many if others follow, and no cursor.
    type Answer = CustomerOrders;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let reader = CustomerReader::new(selection, index, state)?;
        let mut page = CustomerOrders::default();
        let mut purchases = PurchaseRows::default();
        let rank = |order: &Order| Ok::<_, FatalError>(self.selects(order).then_some(()));
        reader.for_each_order(&self.email, self.after, &mut |order| {
            if self.selects(&order)
                && (!self.is_per_purchase || purchases.is_row(&reader.ledger, &order, rank)?)
            {
                page.orders.push(order);
            }
            Ok(page.orders.len() <= self.limit)
        })?;
        for order in &page.orders {
            let purchase = if self.is_per_purchase { reader.ledger.purchase(order.id)? } else { None };
            for order in purchase.as_ref().map_or(std::slice::from_ref(order), |all| all.orders.as_slice()) {
                // An order has at most 200 tickets, so the position fits in a `u8`.
                let used = reader.ledger.used_tickets(order)?;
                page.used_tickets.extend(used.into_iter().map(|position| order.id.ticket(position as u8)));
            }
        }
        Ok(page)
    }

    fn is_trusted(answer: &CustomerOrders, venues: &[u32]) -> bool {
        answer.orders.iter().all(|order| {
            venues.contains(&order.id.partition()) && venues.contains(&order.performance.partition())
        }) && answer.used_tickets.iter().all(|ticket| venues.contains(&ticket.order().partition()))
    }
}

/// Reads the selected orders of one group.
pub(crate) struct CustomerReader<'r> {
    pub(crate) index: &'r SalesIndex,
    pub(crate) ledger: Reader<'r>,
    pub(crate) scopes: Vec<Scope>,
}

impl<'r> CustomerReader<'r> {
    pub(crate) fn new(
        selection: &Selection,
        index: &'r SalesIndex,
        state: &'r Snapshot,
    ) -> Result<Self, Failure> {
        let scopes = index.scopes(View::Orders, &selection.venues, selection.seller)?;
        Ok(Self { index, ledger: state.ledger()?, scopes })
    }

    /// Returns the totals of a lowercase e-mail address, without that address. It reads no order before the last purchase.
    fn totals(&self, email: &str, as_of_ms: u64) -> Result<Customer, FatalError> {
        let (mut totals, marketing) = self.index.customer_sums(&self.scopes, email)?;
        let mut customer = Customer { marketing, ..Customer::default() };
        if totals.iter().any(|sums| sums.purchases > 0) {
            let subtract = &mut |order: &Order| totals.iter_mut().for_each(|sums| sums.subtract(order));
            if let Some(order) = self.last_purchase(email, as_of_ms, subtract)? {
                customer.set_last_purchase(&order);
            }
        }
        customer.add_sums(&totals);
        Ok(customer)
    }

    /// Returns the newest order of a lowercase e-mail address that was booked by `as_of_ms` and is no exchange, or else
    /// its newest exchange. Passes the newer orders that were not booked by then to `on_unbooked`.
    pub(super) fn last_purchase(
        &self,
        email: &str,
        as_of_ms: u64,
        on_unbooked: &mut dyn FnMut(&Order),
    ) -> Result<Option<Order>, FatalError> {
        let mut last = None;
        if email.is_empty() {
            return Ok(last);
        }
        self.for_each_order(email, None, &mut |order| {
            if !is_purchase(&order, as_of_ms) {
                on_unbooked(&order);
                return Ok(true);
            }
            let is_exchange = order.replacement().is_some();
            if !is_exchange || last.is_none() {
                last = Some(order);
            }
            Ok(is_exchange)
        })?;
        Ok(last)
    }

    /// Passes the orders of a lowercase e-mail address to `on_order`, newest first, until it returns `false`.
    pub(crate) fn for_each_order(
        &self,
        email: &str,
        after: Option<CustomerCursor>,
        on_order: &mut dyn FnMut(Order) -> Result<bool, FatalError>,
    ) -> Result<(), FatalError> {
        self.index.for_each_order_of_buyer(&self.scopes, email, &cursor_position(after), &mut |position| {
            Ok(match self.ledger.order(split_recency(&position).1)? {
                Some(order) if order.buyer.email.to_lowercase() == email => on_order(order)?,
                Some(_) | None => true,
            })
        })
    }
}

/// Without a cursor, returns a position before all orders.
pub(crate) fn cursor_position(cursor: Option<CustomerCursor>) -> Recency {
    cursor.map(|(placed_at_ms, order)| recency(placed_at_ms, order)).unwrap_or_default()
}
