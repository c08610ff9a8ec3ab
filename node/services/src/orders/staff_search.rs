//! Order lists and order search for organizers and support staff.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::join_all;
use marquee_cluster::queries::indexed::Selection;
use marquee_cluster::queries::stored_orders::OrdersByIdQuery;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, Order, OrderId};
use marquee_replication::GroupId;
use marquee_state::accounts::{EmailAddress, shard_of};
use marquee_state::messages::has_email;
use marquee_state::partition::Partition;

use crate::box_office::queries::reservations::{ReservationMatch, ReservationQuery};
use crate::messaging::queries::OrdersByEmailQuery;
use crate::orders::queries::order_list::{OrderFilter, OrderListCursor, OrderListPage, OrderListQuery};
use crate::orders::search::keywords::Keywords;
use crate::reports::scope::OrganizerScope;
use crate::sales::SalesService;

/// The maximum number of results. A search by e-mail address counts purchases, and the others count orders.
pub const MAX_RESULTS: usize = 30;
/// The number of an e-mail address's orders that are read at a time. Some may belong to other buyers who
/// transferred a ticket to it.
const READ_BATCH_SIZE: usize = 200;
/// The timeout for a group's response.
const QUERY_TIMEOUT: Duration = Duration::from_secs(3);

/// The result of an order search.
#[derive(Debug, Default)]
pub struct OrderMatches {
    /// The matching orders, newest first.
    pub orders: Vec<Order>,
    /// Whether matches may be missing, because a group did not respond or a limit was reached.
    pub is_partial: bool,
}

impl SalesService {
    /// Returns a page of the selected orders that pass `filter`. The caller checks the permission.
    #[compile_once]
    pub async fn list_orders(
        &self,
        selection: &Selection,
        filter: &OrderFilter,
        cursor: Option<OrderListCursor>,
        limit: usize,
    ) -> OrderListPage {
        let mut selection = selection.clone();
        selection.venues.retain(|venue| filter.performance.is_none_or(|id| id.partition() == *venue));
        let query = OrderListQuery::new(filter.clone(), cursor, limit);
        let (groups, gaps) = self.0.replica.query_index(&selection, query.clone()).await;
        query.merge(groups, gaps)
    }

    /// Returns a page of the orders that match `text`, and none for a blank text. `seller` restricts the search to one
    /// organizer's events.
    pub(crate) async fn search_orders_from(
        &self,
        text: &str,
        seller: Option<AccountId>,
        cursor: Option<OrderListCursor>,
    ) -> OrderListPage {
        if text.trim().is_empty() {
            return OrderListPage::default();
        }
        self.list_orders(&self.seller_selection(seller), &OrderFilter::matching(text), cursor, MAX_RESULTS)
            .await
    }

    /// Selects all sales of an organizer, or everybody's for `None`.
    #[must_use]
    pub fn seller_selection(&self, seller: Option<AccountId>) -> Selection {
        let scope = seller.map_or(OrganizerScope::All, OrganizerScope::Of);
        scope.selection(&self.0.replica.catalog_cache().read())
    }

    /// Returns the open reservations that match the filter's words, event and performance. A blank text or a status
    /// matches none. The caller checks the permission. Unreachable venues are left out, because the list of orders
    /// reports them.
    #[compile_once]
    pub async fn find_reservations(
        &self,
        selection: &Selection,
        filter: &OrderFilter,
    ) -> Vec<ReservationMatch> {
        if Keywords::new(&filter.words).is_empty() || filter.status.is_some() {
            return Vec::new();
        }
        let (groups, _gaps) =
            self.0.replica.query_index(selection, ReservationQuery::new(&filter.words)).await;
        let is_selected = |found: &ReservationMatch| {
            self.performance_details_or_draft(found.performance).is_some_and(|details| {
                selection.seller.is_none_or(|seller| seller.owner() == details.event.stamp.owner)
                    && filter.event.is_none_or(|event| event == details.event.id)
                    && filter.performance.is_none_or(|performance| performance == found.performance)
            })
        };
        groups.into_iter().flatten().filter(is_selected).collect()
    }

    /// Returns the first page of `search_orders_from`.
    #[compile_once]
    pub async fn search_orders(&self, text: &str, seller: Option<AccountId>) -> OrderMatches {
        let page = self.search_orders_from(text, seller, None).await;
        OrderMatches { is_partial: page.next.is_some() || !page.gaps.is_empty(), orders: page.orders }
            .sort_and_truncate()
    }

    /// Finds the orders placed with an e-mail address. `seller` restricts the search to one organizer's
    /// events.
    #[compile_once]
    pub async fn orders_by_email(&self, address: &EmailAddress, seller: Option<AccountId>) -> OrderMatches {
        let replica = &self.0.replica;
        let to = address.clone();
        let context = replica.context();
        let shard = context.owning_group(Partition::Shard(shard_of(address)), replica.id());
        let asked = with_timeout(context.query(shard, OrdersByEmailQuery { to, limit: usize::MAX })).await;
        let ids = match asked {
            Ok(ids) => ids,
            Err(failure) => {
                tracing::warn!(%failure, "order search is incomplete: failed to look up an e-mail address");
                return OrderMatches { is_partial: true, ..OrderMatches::default() };
            }
        };
        let mut found = OrderMatches::default();
        for batch in ids.chunks(READ_BATCH_SIZE) {
            let mut by_group: BTreeMap<GroupId, Vec<OrderId>> = BTreeMap::new();
            for &id in batch {
                let group = context.owning_group(Partition::Venue(id.partition()), replica.id());
                by_group.entry(group).or_default().push(id);
            }
            for answer in join_all(
                by_group
                    .into_iter()
                    .map(|(group, ids)| with_timeout(context.query(group, OrdersByIdQuery(ids)))),
            )
            .await
            {
                let orders = found.ok_or_mark_partial(answer);
                let own = orders.into_iter().flatten().map(|(order, _receipt)| order);
                found.orders.extend(own.filter(|order| {
                    has_email(&order.buyer, address) && self.belongs_to_seller(order, seller)
                }));
            }
            if found.is_partial || found.purchase_ids().len() > MAX_RESULTS {
                break;
            }
        }
        found.sort_and_truncate()
    }

    fn belongs_to_seller(&self, order: &Order, seller: Option<AccountId>) -> bool {
        let catalog = self.0.replica.catalog_cache().read();
        let owner = catalog.event(order.event).map(|event| event.stamp.owner);
        seller.is_none() || owner == seller
    }
}

impl OrderMatches {
    /// Returns a group's response. On an error, marks the result as partial.
    fn ok_or_mark_partial<T>(&mut self, answer: Result<T, Failure>) -> Option<T> {
        answer
            .inspect_err(|failure| {
                tracing::warn!(%failure, "order search is incomplete: a group did not respond");
                self.is_partial = true;
            })
            .ok()
    }

    fn purchase_ids(&self) -> BTreeSet<OrderId> {
        self.orders.iter().map(Order::purchase_id).collect()
    }

    /// Sorts the orders newest first, and keeps those of the newest `MAX_RESULTS` purchases.
    fn sort_and_truncate(mut self) -> Self {
        self.orders.sort_by_key(|order| std::cmp::Reverse(order.id));
        if let Some(dropped) = self.purchase_ids().into_iter().nth_back(MAX_RESULTS) {
            self.is_partial = true;
            self.orders.retain(|order| order.purchase_id() > dropped);
        }
        self
    }
}

pub(crate) async fn with_timeout<T>(asked: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    tokio::time::timeout(QUERY_TIMEOUT, asked).await.unwrap_or(Err(Failure::OutcomeUnknown))
}
