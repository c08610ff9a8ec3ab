//! Paginated listing and keyword search of the orders of performances.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use marquee_cluster::replica::Failure;
use marquee_ledger::catalog::layout::Layout;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{BookingNumber, HallId, Order, OrderId, PerformanceId};
use marquee_search::fold::fold;
use marquee_state::sales_index::views::orders::{OrderList, split_recency};
use marquee_state::sales_index::views::terms::Person;
use marquee_state::sales_index::{SalesIndex, View};
use serde::{Deserialize, Serialize};

use super::keywords::{Keywords, names_seat};
use super::name_search::NameSearch;
use crate::orders::queries::purchase_rows::PurchaseRows;

/// Maximum number of orders that one request scans.
pub(crate) const MAX_SCANNED_ORDERS: usize = 20_000;
/// Number of orders read at a time.
pub(crate) const SCAN_BATCH_SIZE: usize = 500;

/// The most orders of one performance that a search for a name scans.
const SCANNED_PERFORMANCE_ORDERS_MAX: usize = 1_000;

/// Pagination cursor: a performance and the last order scanned in it.
pub type OrderCursor = (PerformanceId, OrderId);

/// The cursor value that starts a search at a performance's first order.
pub(crate) const START_CURSOR: OrderId = OrderId(0);

/// An order search request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderSearchQuery {
    /// The performances to search, in this order.
    pub performances: Vec<PerformanceId>,
    /// In the first performance, start after this order.
    pub after: OrderId,
    /// Keywords that must all appear in the order's number, names, e-mail addresses or seat labels.
    pub words: Keywords,
    /// Maximum number of orders to return.
    pub limit: usize,
}

/// One page of matching orders.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct OrderSearchPage {
    /// Sorted by performance, then by the time they were placed.
    pub orders: Vec<Order>,
    /// Cursor for the next page, if the scan stopped early.
    pub next: Option<OrderCursor>,
}

/// Returns one page of matching orders.
///
/// # Errors
/// If reading the state fails.
pub fn search_orders(ledger: &Reader<'_>, query: &OrderSearchQuery) -> Result<OrderSearchPage, Failure> {
    search_orders_with(ledger, query, &IndexedMatches::new())
}

/// Returns whether a search in one performance reads its orders. Only a scan finds seats and sections. It also finds
/// the middle of a word, which is worth the cost in a small performance.
///
/// # Errors
/// If reading the state fails.
pub(crate) fn needs_scan(
    index: &SalesIndex,
    ledger: &Reader<'_>,
    performance: PerformanceId,
    text: &str,
) -> Result<bool, Failure> {
    let scope = index.scope_of(performance)?;
    let lists = [OrderList::Performance(performance)];
    let limit = SCANNED_PERFORMANCE_ORDERS_MAX + 1;
    if names_seat(text)
        || index.newest_orders(scope.as_slice(), &lists, &(0..u64::MAX), None, limit)?.len() < limit
    {
        return Ok(true);
    }
    let Some(sold) = ledger.performance(performance)? else { return Ok(false) };
    let Some(layout) = ledger.layout(sold.terms.hall, sold.terms.layout_version)? else { return Ok(false) };
    let keywords = Keywords::new(text);
    let mut labels = layout.sections.iter().chain(layout.areas.iter().map(|area| &area.name));
    // An initial, as in `A Smith`, does not name `Block A`.
    let is_keyword = |word: &String| word.len() > 2 && keywords.words().contains(word);
    Ok(!text.contains('@') && labels.any(|label| Keywords::new(label).words().iter().any(is_keyword)))
}

/// All matching orders of some performances.
pub type IndexedMatches = BTreeMap<PerformanceId, BTreeSet<OrderId>>;

/// Looks a name or e-mail address up in a venue's index, without reading any order. Returns `None` if only a scan
/// can answer: the text is empty or names a seat, or the index is incomplete.
///
/// # Errors
/// If reading the state fails.
pub(crate) fn indexed_matches(
    index: &SalesIndex,
    venue: u32,
    text: &str,
) -> Result<Option<IndexedMatches>, Failure> {
    let search = NameSearch::new(text);
    if search.phrases.is_empty() || names_seat(text) || !index.covers(&[venue])? {
        return Ok(None);
    }
    let scopes = index.scopes(View::Orders, &[venue], None)?;
    let mut matches = IndexedMatches::new();
    for prefix in search.phrases.iter().map(Vec::as_slice).chain(search.rarest_word(index, &scopes)?) {
        search.for_each_match(index, &scopes, prefix, &mut |posting, _found| {
            matches.entry(posting.performance).or_default().insert(split_recency(&posting.order).1);
        })?;
    }
    Ok(Some(matches))
}

/// Like [`search_orders`], but scans only the performances that are not in `indexed`.
///
/// # Errors
/// If reading the state fails.
pub fn search_orders_with(
    ledger: &Reader<'_>,
    query: &OrderSearchQuery,
    indexed: &IndexedMatches,
) -> Result<OrderSearchPage, Failure> {
    let mut halls = SeatLabelCache::default();
    scan(ledger, query, indexed, &mut |order| is_match(ledger, query, indexed, &mut halls, order))
}

/// Like [`search_orders_with`], but returns only the matching order with the lowest `rank` of each purchase. `rank` must
/// be the same for every page, and `None` for an order that no page lists.
///
/// # Errors
/// If reading the state fails.
pub(crate) fn search_purchases<R: Ord>(
    ledger: &Reader<'_>,
    query: &OrderSearchQuery,
    indexed: &IndexedMatches,
    rank: impl Fn(&Order) -> Option<R>,
) -> Result<OrderSearchPage, Failure> {
    let mut halls = SeatLabelCache::default();
    let mut purchases = PurchaseRows::default();
    let mut rank_match = |order: &Order| -> Result<Option<R>, Failure> {
        Ok(if is_match(ledger, query, indexed, &mut halls, order)? { rank(order) } else { None })
    };
    scan(ledger, query, indexed, &mut |order| {
        Ok(rank_match(order)?.is_some() && purchases.is_row(ledger, order, &mut rank_match)?)
    })
}

fn is_match(
    ledger: &Reader<'_>,
    query: &OrderSearchQuery,
    indexed: &IndexedMatches,
    halls: &mut SeatLabelCache,
    order: &Order,
) -> Result<bool, Failure> {
    match indexed.get(&order.performance) {
        Some(ids) => Ok(ids.contains(&order.id)),
        None => Ok(query.words.is_empty() || halls.matches(ledger, order, &query.words)?),
    }
}

fn scan(
    ledger: &Reader<'_>,
    query: &OrderSearchQuery,
    indexed: &IndexedMatches,
    is_listed: &mut dyn FnMut(&Order) -> Result<bool, Failure>,
) -> Result<OrderSearchPage, Failure> {
    let mut found = OrderSearchPage::default();
    let mut looked = 0;
    let mut after = query.after;
    for performance in &query.performances {
        let known = indexed.get(performance);
        let do_all_match = known.is_some() || query.words.is_empty();
        loop {
            // Read one extra order to detect whether there is a next page.
            let chunk = if do_all_match { (query.limit + 1).min(SCAN_BATCH_SIZE) } else { SCAN_BATCH_SIZE };
            let orders = match known {
                Some(ids) => ledger
                    .orders(&Vec::from_iter(ids.iter().copied().filter(|id| *id > after).take(chunk)))?,
                None => ledger.performance_orders(*performance, Some(after), chunk)?,
            };
            let is_end = orders.len() < chunk;
            for order in orders {
                if found.orders.len() == query.limit || looked == MAX_SCANNED_ORDERS {
                    found.next = Some((*performance, after));
                    return Ok(found);
                }
                looked += 1;
                after = order.id;
                if is_listed(&order)? {
                    found.orders.push(order);
                }
            }
            if is_end {
                break;
            }
        }
        after = START_CURSOR;
    }
    Ok(found)
}

/// Cache of normalized seat and area labels, loaded on first use for each hall.
#[derive(Default)]
pub(crate) struct SeatLabelCache {
    terms: BTreeMap<PerformanceId, Option<(HallId, u32)>>,
    halls: BTreeMap<(HallId, u32), HallLabels>,
}

#[derive(Default)]
struct HallLabels {
    seats: Vec<String>,
    areas: Vec<String>,
}

impl SeatLabelCache {
    /// Returns whether an order's number, people and seats contain every keyword.
    pub(crate) fn matches(
        &mut self,
        ledger: &Reader<'_>,
        order: &Order,
        words: &Keywords,
    ) -> Result<bool, Failure> {
        let mut text = order.id.to_string().replace('_', " ");
        // Tickets show the number of their purchase.
        for id in [order.id, order.purchase_id()] {
            text.push(' ');
            text.push_str(&fold(&BookingNumber::from(id).to_string()));
        }
        if let Some(names) = self.labels_for(ledger, order.performance)? {
            for ticket in &order.tickets {
                let name = match ticket.place.place {
                    SeatOrArea::Seat(seat) => names.seats.get(seat as usize),
                    SeatOrArea::Area(area) => names.areas.get(usize::from(area)),
                };
                text.push(' ');
                text.push_str(name.map_or("", String::as_str));
            }
        }
        Ok(words.matches_people(text, &Person::with_attendees(order, &ledger.attendees(order.id)?)))
    }

    fn labels_for(
        &mut self,
        ledger: &Reader<'_>,
        performance: PerformanceId,
    ) -> Result<Option<&HallLabels>, Failure> {
        let hall = match self.terms.get(&performance) {
            Some(known) => *known,
            None => {
                let sold = ledger.performance(performance)?;
                let hall = sold.map(|sold| (sold.terms.hall, sold.terms.layout_version));
                self.terms.insert(performance, hall);
                hall
            }
        };
        let Some(hall) = hall else { return Ok(None) };
        Ok(Some(match self.halls.entry(hall) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(unknown) => {
                let layout = ledger.layout(hall.0, hall.1)?;
                unknown.insert(layout.as_ref().map(HallLabels::new).unwrap_or_default())
            }
        }))
    }
}

impl HallLabels {
    fn new(layout: &Layout) -> Self {
        let section = |index: u16| layout.sections.get(usize::from(index)).map_or("", String::as_str);
        let seats = layout.rows.iter().flat_map(|row| {
            let before = fold(&format!("{} row {}", section(row.section), row.label));
            let row_label = fold(&row.label);
            row.seats.iter().map(move |seat| {
                let seat = fold(&seat.label);
                // Match `C12` and `C 12` as well as `seat 12`.
                format!("{before} seat {seat} {row_label}{seat}")
            })
        });
        Self { seats: seats.collect(), areas: layout.areas.iter().map(|area| fold(&area.name)).collect() }
    }
}
