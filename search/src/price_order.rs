//! Sorts results by the price of the tickets that are left, which the index lacks.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use jiff::Timestamp;

use crate::collector::{ExactFilters, GroupedResults};
use crate::cursor::Cursor;
use crate::document::{Accessibility, DocumentKey};
use crate::index::Snapshot;

/// Callback that returns the "from" price that a result shows, in minor units.
pub type PriceLookup<'a> = &'a dyn Fn(PricedResult) -> Option<u64>;

/// The input of a [`PriceLookup`].
#[derive(Debug, Clone, Copy)]
pub struct PricedResult {
    /// The event and venue.
    pub key: DocumentKey,
    /// The first matching start.
    pub start: Timestamp,
    /// Whether the search has a date, time, price or accessibility filter, and so selects the performance at `start`.
    pub is_for_performance: bool,
}

/// Ranks results by their shown price, as far as needed to select the first `count` after the cursor.
///
/// The indexed price is a lower bound of the shown one. A result whose shown price beats all remaining bounds is in its
/// final position, so a page needs few lookups.
pub(crate) fn rank_by_shown_price(
    snapshot: &Snapshot,
    exact: &ExactFilters,
    shown_price: PriceLookup<'_>,
    groups: &mut GroupedResults,
    after: Option<Cursor>,
    mut count: usize,
) {
    let is_for_performance =
        exact.needs_start || exact.price_max.is_some() || exact.accessibility != Accessibility::NONE;
    let mut queue: BinaryHeap<_> =
        groups.iter().map(|(group, best)| (best.rank, Reverse(*group), false)).collect();
    while count > 0
        && let Some((rank, Reverse(group), is_final)) = queue.pop()
    {
        if is_final {
            let is_on_page =
                after.is_none_or(|after| (rank, Reverse(group)) < (after.rank, Reverse(after.group)));
            count -= usize::from(is_on_page);
        } else if let Some(best) = groups.get_mut(&group) {
            let key = snapshot.columns[best.segment as usize].key(best.doc, group);
            let start = best.start.and_then(|start| Timestamp::from_second(start).ok());
            let price = start.and_then(|start| shown_price(PricedResult { key, start, is_for_performance }));
            best.rank.sort = price.map_or(0, |minor| !minor).min(rank.sort);
            queue.push((best.rank, Reverse(group), true));
        }
    }
}
