//! Lists of an account's orders. The orders may belong to many groups, and a group that does not respond, such
//! as an offline box office, affects only its own orders.

use std::collections::BTreeSet;
use std::time::Duration;

use marquee_cluster::queries::stored_orders::OrdersByIdQuery;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, Order, OrderId, OrganizationId};
use marquee_replication::GroupId;
use marquee_state::organizations::Resource;
use marquee_state::partition::Partition;

use super::lifecycle::OrderWithReceipt;
use crate::NodeServices;
use crate::sales::SalesService;
use crate::transfers::offers::tickets_transferred_to;

/// How long a list waits for a group before it reports the group's orders as unavailable. It outlasts an
/// election.
pub const GROUP_TIMEOUT: Duration = Duration::from_secs(3);
/// The batch size for reading an account's orders.
const ORDER_BATCH_SIZE: usize = 100;

/// Selects orders from an account's index, which also lists orders in which it only holds or held a ticket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OrderFilter {
    /// Orders that the account placed.
    Bought,
    /// Orders with tickets that were transferred to the account.
    Received,
    /// Both kinds.
    Any,
}

impl OrderFilter {
    fn accepts(self, order: &Order, account: AccountId) -> bool {
        let is_bought = order.buyer.account == Some(account);
        let is_received = tickets_transferred_to(order, account).next().is_some();
        match self {
            Self::Bought => is_bought,
            Self::Received => is_received,
            Self::Any => is_bought || is_received,
        }
    }
}

/// Where a list reads its orders.
#[derive(Clone, Copy)]
pub enum OrderSource<'n> {
    /// Only the venues' leaders, which must respond within this time.
    Leaders(Duration),
    /// If a leader does not respond, this node's replica, which may be behind. A booking's page does the same.
    LeadersOrReplicas(&'n dyn NodeServices),
}

/// A page of an account's orders, newest first.
#[derive(Debug, Default)]
pub struct OrderPage {
    /// The orders that match the filter.
    pub orders: Vec<OrderWithReceipt>,
    /// Orders whose groups did not respond. They may or may not match the filter.
    pub unavailable: Vec<OrderId>,
    /// The value of `before` for the next page, or `None` on the last page.
    pub next: Option<OrderId>,
}

impl OrderPage {
    /// Returns whether the page leaves out orders that could not be read.
    #[must_use]
    pub fn is_partial(&self) -> bool {
        !self.unavailable.is_empty()
    }

    /// Keeps the newest `limit` orders, available or not, and sets the cursor if that removes any.
    fn truncate(&mut self, limit: usize) {
        let mut ids: Vec<OrderId> = self.orders.iter().map(|proved| proved.order.id).collect();
        ids.extend(&self.unavailable);
        ids.sort_by_key(|id| std::cmp::Reverse(*id));
        if let Some(&first_removed) = ids.get(limit) {
            self.orders.retain(|proved| proved.order.id > first_removed);
            self.unavailable.retain(|id| *id > first_removed);
            self.next = ids[..limit].last().copied();
        }
    }
}

impl SalesService {
    /// Returns a page of an account's orders before the cursor `before`. Unavailable orders count toward
    /// `limit`. Links guest bookings before the first page.
    ///
    /// # Errors
    /// If the account's own group does not respond.
    pub async fn list_account_orders(
        &self,
        account: AccountId,
        filter: OrderFilter,
        before: Option<OrderId>,
        limit: usize,
    ) -> Result<OrderPage, Failure> {
        let source = OrderSource::Leaders(GROUP_TIMEOUT);
        self.list_account_orders_from(account, None, filter, before, limit, source).await
    }

    /// Like [`list_account_orders`](Self::list_account_orders), optionally for one seller.
    ///
    /// # Errors
    /// If the account's own group does not respond.
    #[compile_once]
    pub async fn list_account_orders_from(
        &self,
        account: AccountId,
        seller: Option<OrganizationId>,
        filter: OrderFilter,
        mut before: Option<OrderId>,
        limit: usize,
        source: OrderSource<'_>,
    ) -> Result<OrderPage, Failure> {
        if before.is_none() {
            self.link_guest_orders(account).await;
        }
        let context = self.0.replica.context();
        let here = self.0.replica.id();
        let seller_of =
            |order: &Order| Resource::sale(order).organization(&self.0.replica.catalog_cache().read());
        // Read one extra order to find out whether there is another page.
        let batch_size = limit.saturating_add(1).max(ORDER_BATCH_SIZE);
        let mut page = OrderPage::default();
        let mut silent = BTreeSet::<GroupId>::new();
        loop {
            let ids = context.account_order_ids(here, account, before, batch_size).await?;
            before = ids.last().copied();
            let is_end = ids.len() < batch_size;
            let found = self.read_orders_skipping(&ids, source, &mut silent).await;
            page.unavailable.extend(found.unavailable);
            page.orders.extend(found.orders.into_iter().filter(|OrderWithReceipt { order, .. }| {
                filter.accepts(order, account) && (seller.is_none() || seller_of(order) == seller)
            }));
            if is_end || page.orders.len() + page.unavailable.len() > limit {
                page.truncate(limit);
                return Ok(page);
            }
        }
    }

    /// Reads orders of any venues as one page.
    #[compile_once]
    pub async fn read_orders(&self, ids: &[OrderId], source: OrderSource<'_>) -> OrderPage {
        self.read_orders_skipping(ids, source, &mut BTreeSet::new()).await
    }

    /// Does not wait for the `silent` groups again, and adds those that do not respond.
    async fn read_orders_skipping(
        &self,
        ids: &[OrderId],
        source: OrderSource<'_>,
        silent: &mut BTreeSet<GroupId>,
    ) -> OrderPage {
        let replica = &self.0.replica;
        let context = replica.context();
        let venue_of = |id: &OrderId| Partition::Venue(id.partition());
        let group_of = |id: &OrderId| context.owning_group(venue_of(id), replica.id());
        let wait = match source {
            OrderSource::Leaders(wait) => wait,
            OrderSource::LeadersOrReplicas(node) => {
                silent.extend(ids.iter().filter(|id| node.is_box_office_only(id.partition())).map(group_of));
                GROUP_TIMEOUT
            }
        };
        let (mut unavailable, asked): (Vec<OrderId>, Vec<OrderId>) =
            ids.iter().copied().partition(|id| silent.contains(&group_of(id)));
        let found = context.reachable_orders(replica.id(), &asked, wait).await;
        silent.extend(found.unavailable.iter().map(group_of));
        unavailable.extend(found.unavailable);
        let mut orders = found.orders;
        if matches!(source, OrderSource::LeadersOrReplicas(_)) {
            // An order that the replica lacks stays unavailable, because the leader may have it.
            unavailable.retain(|id| {
                let copy = replica.query_local(venue_of(id), OrdersByIdQuery(vec![*id])).unwrap_or_default();
                let is_missing = copy.is_empty();
                orders.extend(copy);
                is_missing
            });
            orders.sort_by_key(|(order, _receipt)| std::cmp::Reverse(order.id));
        }
        let orders = orders.into_iter().map(|(order, receipt)| OrderWithReceipt { order, receipt }).collect();
        OrderPage { orders, unavailable, next: None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unavailable_orders_count_toward_the_page_size() {
        for (limit, kept, next) in [(2, 2, Some(OrderId(5))), (3, 3, None)] {
            let unavailable = vec![OrderId(9), OrderId(5), OrderId(3)];
            let mut page = OrderPage { unavailable, ..OrderPage::default() };
            page.truncate(limit);
            assert_eq!((page.unavailable.len(), page.next), (kept, next));
        }
    }
}
