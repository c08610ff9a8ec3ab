//! Reads one group's part of an [order list](crate::queries::order_list).

use marquee_ledger::Order;
use marquee_ledger::read::Reader;
use marquee_state::sales_index::views::orders::{OrderList, Recency, split_recency};
use marquee_state::sales_index::{SalesIndex, Scope, View};

use super::order_search::{Keywords, SeatLabelCache};
use super::{MAX_SCANNED_ORDERS, SCAN_BATCH_SIZE};
use crate::queries::indexed::Selection;
use crate::queries::order_list::{CHANNELS, GroupOrders, OrderListCursor, OrderListQuery};
use crate::replica::Failure;

pub(crate) fn read_page(
    query: &OrderListQuery,
    selection: &Selection,
    index: &SalesIndex,
    ledger: &Reader<'_>,
) -> Result<GroupOrders, Failure> {
    let mut listing = Listing {
        query,
        index,
        ledger,
        scopes: index.scopes(View::Orders, &selection.venues, selection.seller)?,
        lists: query.filter.lists(),
        position: query.after.0.to_vec(),
        orders_read: 0,
        page: GroupOrders::default(),
    };
    let (words, mut seats) = (Keywords::new(&query.filter.words), SeatLabelCache::default());
    listing.add_newest(&mut |order| Ok(words.is_empty() || seats.matches(ledger, order, &words)?))?;
    Ok(listing.page)
}

/// Decides whether a candidate is listed at its position.
type Check<'c> = &'c mut dyn FnMut(&Order) -> Result<bool, Failure>;

/// A page that is being filled. Candidates are offered in the order of their positions.
struct Listing<'l, 't> {
    query: &'l OrderListQuery,
    index: &'l SalesIndex,
    ledger: &'l Reader<'t>,
    scopes: Vec<Scope>,
    lists: Vec<OrderList>,
    /// The position of the last candidate, or the cursor. It ends with a [`Recency`].
    position: Vec<u8>,
    orders_read: usize,
    page: GroupOrders,
}

impl Listing<'_, '_> {
    const fn is_full(&self) -> bool {
        self.page.stopped_at.is_some()
    }

    /// Adds the order at the position `prefix` + `recency` if it passes the filter and `check`.
    fn offer(&mut self, prefix: &[u8], recency: &Recency, check: Check<'_>) -> Result<(), Failure> {
        let (position, (placed_at_ms, id)) = ([prefix, &recency[..]].concat(), split_recency(recency));
        if self.is_full() || position <= self.position || !self.query.filter.sold_ms().contains(&placed_at_ms)
        {
            return Ok(());
        }
        self.orders_read += 1;
        if let Some(order) = self.ledger.order(id)?
            && self.lists.iter().all(|list| OrderList::of(&order).contains(list))
            && check(&order)?
        {
            if self.page.orders.len() == self.query.limit {
                self.page.stopped_at = Some(OrderListCursor(self.position.clone().into()));
                return Ok(());
            }
            self.page.orders.push((OrderListCursor(position.clone().into()), order));
        }
        if self.orders_read == MAX_SCANNED_ORDERS + self.page.orders.len() {
            self.page.stopped_at = Some(OrderListCursor(position.clone().into()));
        }
        self.position = position;
        Ok(())
    }

    fn add_newest(&mut self, check: Check<'_>) -> Result<(), Failure> {
        let (mut after, mut count) = (self.position.last_chunk().copied(), self.query.limit + 1);
        loop {
            let candidates = self.newest_candidates(after, count)?;
            for candidate in &candidates {
                self.offer(&[], candidate, check)?;
            }
            if self.is_full() || candidates.len() < count {
                return Ok(());
            }
            (after, count) = (candidates.last().copied(), SCAN_BATCH_SIZE.min(2 * count));
        }
    }

    /// Returns the next `count` orders of the filter's sparsest list, which is the one that reaches back furthest.
    fn newest_candidates(&self, after: Option<Recency>, count: usize) -> Result<Vec<Recency>, Failure> {
        let sold_ms = self.query.filter.sold_ms();
        let read =
            |lists: &[OrderList]| self.index.newest_orders(&self.scopes, lists, &sold_ms, after, count);
        let mut sparsest = Vec::new();
        for list in self.lists.iter().filter(|list| list.is_stored()) {
            let candidates = read(&[*list])?;
            if candidates.len() < count {
                return Ok(candidates);
            }
            if candidates.last() > sparsest.last() {
                sparsest = candidates;
            }
        }
        Ok(if sparsest.is_empty() { read(&CHANNELS.map(OrderList::Channel))? } else { sparsest })
    }
}
