//! Order search for support staff, by e-mail address, name or seat instead of a booking number.
//!
//! An e-mail address is looked up in its own shard, through the messages sent to it at any time. Other terms
//! are searched in the orders of upcoming and recent performances. Both searches are bounded, and the result
//! indicates when it may be incomplete.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::join_all;
use marquee_cluster::queries::indexed::Selection;
use marquee_cluster::queries::messages::OrdersByEmailQuery;
use marquee_cluster::queries::order_list::{OrderFilter, OrderListCursor, OrderListPage, OrderListQuery};
use marquee_cluster::queries::orders::OrdersByIdQuery;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, Order, OrderId, PerformanceId};
use marquee_replication::GroupId;
use marquee_state::accounts::{EmailAddress, shard_of};
use marquee_state::messages::has_email;
use marquee_state::partition::Partition;

use super::order_search::{Keywords, OrderSearchQuery, START_CURSOR};
use crate::selling::SalesService;

/// The maximum number of orders returned.
pub const MAX_RESULTS: usize = 30;
/// The maximum number of orders read per e-mail address. Some may belong to other buyers who transferred a
/// ticket to it.
const MAX_ORDERS_PER_EMAIL: usize = 200;
/// The maximum number of upcoming performances searched.
const MAX_UPCOMING_PERFORMANCES: usize = 400;
const MAX_PAST_PERFORMANCES: usize = 100;
/// The maximum age of the past performances searched, in milliseconds.
const LOOKBACK_MS: u64 = 30 * 24 * 3_600_000;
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

    /// Finds the orders whose name, e-mail address or seats contain all words of `text`. `seller` restricts
    /// the search to one organizer's events.
    #[compile_once]
    pub async fn search_orders(&self, text: &str, seller: Option<AccountId>) -> OrderMatches {
        let words = Keywords::new(text);
        if words.is_empty() {
            return OrderMatches::default();
        }
        let by_address = async {
            match text.trim().parse::<EmailAddress>() {
                Ok(address) => self.orders_by_email(&address, seller).await,
                Err(_other_words) => OrderMatches::default(),
            }
        };
        let (mut found, near) = tokio::join!(by_address, self.search_current_performances(&words, seller));
        let known: BTreeSet<OrderId> = found.orders.iter().map(|order| order.id).collect();
        found.orders.extend(near.orders.into_iter().filter(|order| !known.contains(&order.id)));
        found.is_partial |= near.is_partial;
        found.sort_and_truncate()
    }

    /// Finds the orders placed with an e-mail address. `seller` restricts the search to one organizer's
    /// events.
    #[compile_once]
    pub async fn orders_by_email(&self, address: &EmailAddress, seller: Option<AccountId>) -> OrderMatches {
        let (replica, to) = (&self.0.replica, address.clone());
        let context = replica.context();
        let shard = context.owning_group(Partition::Shard(shard_of(address)), replica.id());
        let asked =
            with_timeout(context.query(shard, OrdersByEmailQuery { to, limit: MAX_ORDERS_PER_EMAIL })).await;
        let ids = match asked {
            Ok(ids) => ids,
            Err(failure) => {
                tracing::warn!(%failure, "order search is incomplete: failed to look up an e-mail address");
                return OrderMatches { is_partial: true, ..OrderMatches::default() };
            }
        };
        let mut by_group: BTreeMap<GroupId, Vec<OrderId>> = BTreeMap::new();
        for id in ids {
            let group = context.owning_group(Partition::Venue(id.partition()), replica.id());
            by_group.entry(group).or_default().push(id);
        }
        let mut found = OrderMatches::default();
        for answer in join_all(
            by_group.into_iter().map(|(group, ids)| with_timeout(context.query(group, OrdersByIdQuery(ids)))),
        )
        .await
        {
            let orders = found.ok_or_mark_partial(answer);
            let own = orders.into_iter().flatten().map(|(order, _receipt)| order);
            found.orders.extend(
                own.filter(|order| has_email(&order.buyer, address) && self.belongs_to_seller(order, seller)),
            );
        }
        found.sort_and_truncate()
    }

    /// Finds the orders of upcoming and recent performances that contain all of `words`.
    async fn search_current_performances(&self, words: &Keywords, seller: Option<AccountId>) -> OrderMatches {
        let replica = &self.0.replica;
        let mut by_group: BTreeMap<GroupId, Vec<PerformanceId>> = BTreeMap::new();
        for id in self.recent_and_upcoming_performances(seller) {
            let group = replica.context().owning_group(Partition::Venue(id.partition()), replica.id());
            by_group.entry(group).or_default().push(id);
        }
        let asked = by_group.into_values().map(|performances| {
            let first = performances[0];
            let wish = OrderSearchQuery { performances, after: START_CURSOR, words: words.clone(), limit: MAX_RESULTS };
            async move { with_timeout(replica.context().query_performances(replica.id(), first, &wish)).await }
        });
        let mut found = OrderMatches::default();
        for answer in join_all(asked).await {
            if let Some(some) = found.ok_or_mark_partial(answer) {
                found.is_partial |= some.next.is_some();
                found.orders.extend(some.orders);
            }
        }
        found.sort_and_truncate()
    }

    fn recent_and_upcoming_performances(&self, seller: Option<AccountId>) -> Vec<PerformanceId> {
        let now_ms = self.0.replica.now_ms();
        let catalog = self.0.replica.catalog_cache().read();
        let is_own = |event| catalog.event(event).is_some_and(|event| Some(event.stamp.owner) == seller);
        let dates = |from_ms, until_ms| {
            let dates = catalog.performances_between(from_ms, until_ms);
            dates.filter(|date| seller.is_none() || is_own(date.event)).map(|date| date.id)
        };
        let mut near: Vec<_> = dates(now_ms, u64::MAX).take(MAX_UPCOMING_PERFORMANCES).collect();
        let behind: Vec<_> = dates(now_ms.saturating_sub(LOOKBACK_MS), now_ms).collect();
        near.extend(behind.into_iter().rev().take(MAX_PAST_PERFORMANCES));
        near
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

    /// Sorts the orders newest first and truncates them to `MAX_RESULTS`.
    fn sort_and_truncate(mut self) -> Self {
        self.orders.sort_by_key(|order| std::cmp::Reverse(order.id));
        self.is_partial |= self.orders.len() > MAX_RESULTS;
        self.orders.truncate(MAX_RESULTS);
        self
    }
}

pub(super) async fn with_timeout<T>(asked: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    tokio::time::timeout(QUERY_TIMEOUT, asked).await.unwrap_or(Err(Failure::OutcomeUnknown))
}
