//! Order search for support staff, by e-mail address, name or seat instead of a booking number.
//!
//! An e-mail address is looked up in its own shard, through the messages sent to it at any time. Other terms
//! are searched in the orders of upcoming and recent performances. Both searches are bounded, and the result
//! indicates when it may be incomplete.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::join_all;
use marquee_cluster::queries::messages::OrdersAt;
use marquee_cluster::queries::orders::Orders;
use marquee_cluster::replica::Failure;
use marquee_ledger::{AccountId, Order, OrderId, PerformanceId};
use marquee_replication::GroupId;
use marquee_state::accounts::{EmailAddress, shard_of};
use marquee_state::messages::is_at;
use marquee_state::partition::Partition;

use super::finding::{FROM_FIRST, OrderWish, Words};
use crate::selling::Selling;

/// The maximum number of orders returned.
pub const FOUND_MAX: usize = 30;
/// The maximum number of orders read per e-mail address. Some may belong to other buyers who transferred a
/// ticket to it.
const READ_MAX: usize = 200;
/// The maximum number of upcoming performances searched.
const AHEAD_MAX: usize = 400;
const BEHIND_MAX: usize = 100;
/// The maximum age of the past performances searched, in milliseconds.
const BEHIND_MS: u64 = 30 * 24 * 3_600_000;
/// The timeout for a group's response.
const ANSWER_MAX: Duration = Duration::from_secs(3);

/// The result of an order search.
#[derive(Debug, Default)]
pub struct Sought {
    /// The matching orders, newest first.
    pub orders: Vec<Order>,
    /// Whether matches may be missing, because a group did not respond or a limit was reached.
    pub is_partial: bool,
}

impl Selling {
    /// Finds the orders whose name, e-mail address or seats contain all words of `text`. `seller` restricts
    /// the search to one organizer's events.
    pub async fn seek(&self, text: &str, seller: Option<AccountId>) -> Sought {
        let words = Words::new(text);
        if words.are_none() {
            return Sought::default();
        }
        let by_address = async {
            match text.trim().parse::<EmailAddress>() {
                Ok(address) => self.bought_at(&address, seller).await,
                Err(_other_words) => Sought::default(),
            }
        };
        let (mut found, near) = tokio::join!(by_address, self.near(&words, seller));
        let known: BTreeSet<OrderId> = found.orders.iter().map(|order| order.id).collect();
        found.orders.extend(near.orders.into_iter().filter(|order| !known.contains(&order.id)));
        found.is_partial |= near.is_partial;
        found.cut()
    }

    /// Finds the orders placed with an e-mail address. `seller` restricts the search to one organizer's
    /// events.
    pub async fn bought_at(&self, address: &EmailAddress, seller: Option<AccountId>) -> Sought {
        let (replica, to) = (&self.0.replica, address.clone());
        let context = replica.context();
        let shard = context.group(Partition::Shard(shard_of(address)), replica.id());
        let asked = within(context.query(shard, OrdersAt { to, limit: READ_MAX })).await;
        let ids = match asked {
            Ok(ids) => ids,
            Err(failure) => {
                tracing::warn!(%failure, "order search is incomplete: failed to look up an e-mail address");
                return Sought { is_partial: true, ..Sought::default() };
            }
        };
        let mut by_group: BTreeMap<GroupId, Vec<OrderId>> = BTreeMap::new();
        for id in ids {
            let group = context.group(Partition::Venue(id.partition()), replica.id());
            by_group.entry(group).or_default().push(id);
        }
        let mut found = Sought::default();
        for answer in
            join_all(by_group.into_iter().map(|(group, ids)| within(context.query(group, Orders(ids))))).await
        {
            let orders = found.of(answer);
            let own = orders.into_iter().flatten().map(|(order, _receipt)| order);
            found
                .orders
                .extend(own.filter(|order| is_at(&order.buyer, address) && self.is_of(order, seller)));
        }
        found.cut()
    }

    /// Finds the orders of upcoming and recent performances that contain all of `words`.
    async fn near(&self, words: &Words, seller: Option<AccountId>) -> Sought {
        let replica = &self.0.replica;
        let mut by_group: BTreeMap<GroupId, Vec<PerformanceId>> = BTreeMap::new();
        for id in self.near_dates(seller) {
            let group = replica.context().group(Partition::Venue(id.partition()), replica.id());
            by_group.entry(group).or_default().push(id);
        }
        let asked = by_group.into_values().map(|performances| {
            let first = performances[0];
            let wish = OrderWish { performances, after: FROM_FIRST, words: words.clone(), limit: FOUND_MAX };
            async move { within(replica.context().query_performances(replica.id(), first, &wish)).await }
        });
        let mut found = Sought::default();
        for answer in join_all(asked).await {
            if let Some(some) = found.of(answer) {
                found.is_partial |= some.next.is_some();
                found.orders.extend(some.orders);
            }
        }
        found.cut()
    }

    fn near_dates(&self, seller: Option<AccountId>) -> Vec<PerformanceId> {
        let now_ms = self.0.replica.now_ms();
        let catalog = self.0.replica.catalog_copy().read();
        let is_own = |event| catalog.event(event).is_some_and(|event| Some(event.stamp.owner) == seller);
        let dates = |from_ms, until_ms| {
            let dates = catalog.starting(from_ms, until_ms);
            dates.filter(|date| seller.is_none() || is_own(date.event)).map(|date| date.id)
        };
        let mut near: Vec<_> = dates(now_ms, u64::MAX).take(AHEAD_MAX).collect();
        let behind: Vec<_> = dates(now_ms.saturating_sub(BEHIND_MS), now_ms).collect();
        near.extend(behind.into_iter().rev().take(BEHIND_MAX));
        near
    }

    fn is_of(&self, order: &Order, seller: Option<AccountId>) -> bool {
        let catalog = self.0.replica.catalog_copy().read();
        let owner = catalog.event(order.event).map(|event| event.stamp.owner);
        seller.is_none() || owner == seller
    }
}

impl Sought {
    /// Returns a group's response. On an error, marks the result as partial.
    fn of<T>(&mut self, answer: Result<T, Failure>) -> Option<T> {
        answer
            .inspect_err(|failure| {
                tracing::warn!(%failure, "order search is incomplete: a group did not respond");
                self.is_partial = true;
            })
            .ok()
    }

    /// Sorts the orders newest first and truncates them to `FOUND_MAX`.
    fn cut(mut self) -> Self {
        self.orders.sort_by_key(|order| std::cmp::Reverse(order.id));
        self.is_partial |= self.orders.len() > FOUND_MAX;
        self.orders.truncate(FOUND_MAX);
        self
    }
}

async fn within<T>(asked: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    tokio::time::timeout(ANSWER_MAX, asked).await.unwrap_or(Err(Failure::OutcomeUnknown))
}
