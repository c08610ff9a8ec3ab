//! Lists and searches orders of any age through the sales index.

use std::ops::Range;

use marquee_cluster::queries::indexed::{Gaps, IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Snapshot};
use marquee_ledger::orders::eligibility::Channel;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::{EventId, Order, PerformanceId};
use marquee_state::sales_index::SalesIndex;
use marquee_state::sales_index::views::orders::OrderList;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::orders::queries::order_listing;

/// The largest page. A higher limit is lowered to it.
pub(crate) const PAGE_ORDERS_MAX: usize = 1_000;
/// The positions are sent between nodes.
const CHANNELS: [Channel; 3] = [Channel::Online, Channel::Counter, Channel::Reseller];

/// The conditions that listed orders meet. The default is all orders.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderFilter {
    /// A name, e-mail address, booking number, invoice number or transfer reference, as typed. With a `performance`
    /// or `event`, sections match too, and with an event or a small performance also parts of words.
    /// A blank text is no condition.
    pub words: String,
    /// The order's event.
    pub event: Option<EventId>,
    /// The order's performance.
    pub performance: Option<PerformanceId>,
    /// The order's current status.
    pub status: Option<OrderStatus>,
    /// The order's sales channel.
    #[serde(serialize_with = "serialize_channel", deserialize_with = "deserialize_channel")]
    pub channel: Option<Channel>,
    /// The earliest time of sale, in Unix milliseconds.
    pub from_ms: Option<u64>,
    /// The exclusive end of the times of sale, in Unix milliseconds.
    pub until_ms: Option<u64>,
    /// Only imported orders, which match no [`channel`](Self::channel).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_imported: bool,
    /// Lists only one order of each purchase: the oldest of its closest matches.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_per_purchase: bool,
}

impl OrderFilter {
    /// Returns a filter that has only [`words`](Self::words).
    #[must_use]
    pub fn matching(words: &str) -> Self {
        Self { words: words.to_owned(), ..Self::default() }
    }

    pub(crate) fn sold_ms(&self) -> Range<u64> {
        self.from_ms.unwrap_or(0)..self.until_ms.unwrap_or(u64::MAX)
    }

    /// Returns the lists that an order must be in.
    pub(crate) fn lists(&self) -> Vec<OrderList> {
        let lists = [
            self.performance.map(OrderList::Performance),
            self.event.map(OrderList::Event),
            self.status.map(OrderList::Status),
            self.channel.map(OrderList::Channel),
            self.is_imported.then_some(OrderList::Imported),
        ];
        lists.into_iter().flatten().collect()
    }
}

/// An opaque position in the results of one [`OrderFilter`].
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct OrderListCursor(pub(crate) bytes::Bytes);

/// One page of orders.
#[derive(Debug, Default)]
pub struct OrderListPage {
    /// Newest first. A search by name puts the closest matches first, and then the newest of each name.
    pub orders: Vec<Order>,
    /// Set if more orders may follow. A page is short, or even empty, if a group has rejected
    /// `MAX_SCANNED_ORDERS` candidates for it.
    pub next: Option<OrderListCursor>,
    /// The sales that the page does not cover.
    pub gaps: Gaps,
}

/// One group's part of an [`OrderListPage`].
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct GroupOrders {
    pub(crate) orders: Vec<(OrderListCursor, Order)>,
    /// The last position that was examined, unless the group has no further match.
    pub(crate) stopped_at: Option<OrderListCursor>,
}

/// Fetches a page of orders.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OrderListQuery {
    pub(crate) filter: OrderFilter,
    pub(crate) after: OrderListCursor,
    pub(crate) limit: usize,
}

impl OrderListQuery {
    /// Creates the query for the page behind `cursor`.
    #[must_use]
    pub fn new(filter: OrderFilter, cursor: Option<OrderListCursor>, limit: usize) -> Self {
        Self { filter, after: cursor.unwrap_or_default(), limit: limit.clamp(1, PAGE_ORDERS_MAX) }
    }

    /// Combines the results of several groups.
    #[must_use]
    pub fn merge(&self, groups: Vec<GroupOrders>, gaps: Gaps) -> OrderListPage {
        let mut next = groups.iter().filter_map(|group| group.stopped_at.clone()).min();
        let mut orders = Vec::<(OrderListCursor, Order)>::new();
        for (position, order) in groups.into_iter().flat_map(|group| group.orders) {
            if next.as_ref().is_none_or(|end| position <= *end) {
                let index = orders.partition_point(|other| other.0 < position);
                orders.insert(index, (position, order));
            }
            if orders.len() > self.limit {
                orders.pop();
                next = orders.last().map(|last| last.0.clone());
            }
        }
        OrderListPage { orders: orders.into_iter().map(|(_position, order)| order).collect(), next, gaps }
    }
}

remote_query!(OrderList(Indexed<OrderListQuery>));

impl IndexQuery for OrderListQuery {
    type Answer = GroupOrders;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<GroupOrders, Failure> {
        order_listing::read_page(&self, selection, index, &state.ledger()?)
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer.orders.iter().all(|(_position, order)| {
            venues.contains(&order.id.partition()) && venues.contains(&order.performance.partition())
        })
    }
}

fn serialize_channel<S: Serializer>(channel: &Option<Channel>, serializer: S) -> Result<S::Ok, S::Error> {
    CHANNELS.iter().position(|known| Some(*known) == *channel).serialize(serializer)
}

fn deserialize_channel<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Channel>, D::Error> {
    let Some(position) = Option::<usize>::deserialize(deserializer)? else { return Ok(None) };
    CHANNELS.get(position).copied().map(Some).ok_or_else(|| serde::de::Error::custom("unknown sales channel"))
}
