//! Reads one group's part of an [order list](crate::orders::queries::order_list).
//!
//! Each matching order has one *position*, which depends only on the order and the query. Groups therefore agree on the
//! sort order, and no order is on two pages. A position is the best kind of match, a phrase's term, and the [`Recency`].

use marquee_cluster::queries::indexed::Selection;
use marquee_cluster::replica::Failure;
use marquee_ledger::Order;
use marquee_ledger::store::read::Reader;
use marquee_state::sales_index::views::orders::{OrderList, Recency, recency, split_recency};
use marquee_state::sales_index::views::terms::{Person, Posting};
use marquee_state::sales_index::{KeyRange, SalesIndex, Scope, View};

use super::purchase_rows::PurchaseRows;
use crate::orders::queries::order_list::{GroupOrders, OrderFilter, OrderListCursor, OrderListQuery};
use crate::orders::search::keywords::{Keywords, names_seat};
use crate::orders::search::name_search::{NameMatch, NameSearch};
use crate::orders::search::order_search::{MAX_SCANNED_ORDERS, SCAN_BATCH_SIZE, SeatLabelCache, needs_scan};
use crate::orders::search::references::{orders_of_caller, referenced_orders};

// The kinds of match, best first.
const REFERENCE: u8 = 0;
const PHRASE: u8 = 1;
const SCATTERED: u8 = 2;
const SCANNED: u8 = 3;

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
        matcher: Matcher::new(query, index, ledger)?,
        purchases: PurchaseRows::default(),
        position: query.after.0.to_vec(),
        rejected: 0,
        page: GroupOrders::default(),
    };
    let text = query.filter.words.trim();
    if text.is_empty() {
        listing.add_newest()?;
    } else if !listing.matcher.words.is_empty() {
        listing.add_referenced(selection)?;
        if listing.matcher.names.is_some() {
            let search = NameSearch::new(text);
            listing.add_phrases(&search)?;
            listing.add_scattered(&search)?;
        }
        if listing.matcher.is_scanning {
            listing.add_newest()?;
        }
    }
    Ok(listing.page)
}

/// Decides whether and how an order matches a query.
struct Matcher<'l> {
    filter: &'l OrderFilter,
    lists: Vec<OrderList>,
    words: Keywords,
    /// The orders that the query names by their number or a phone number.
    referenced: Vec<Recency>,
    /// `None` if the search does not use the index of names.
    names: Option<NameSearch>,
    /// Whether seats, sections and parts of words match too.
    is_scanning: bool,
    seats: SeatLabelCache,
}

impl<'l> Matcher<'l> {
    fn new(query: &'l OrderListQuery, index: &SalesIndex, ledger: &Reader<'_>) -> Result<Self, Failure> {
        let filter = &query.filter;
        let text = filter.words.trim();
        let words = Keywords::new(text);
        let is_only_scanning = match filter.performance {
            _ if words.is_empty() => true,
            // A search that began as a scan stays one, even if the performance has grown since.
            Some(performance) => {
                query.after.0.starts_with(&[SCANNED]) || needs_scan(index, ledger, performance, text)?
            }
            None => false,
        };
        Ok(Self {
            filter,
            lists: filter.lists(),
            words,
            referenced: Vec::new(),
            names: (!is_only_scanning).then(|| NameSearch::new(text)),
            is_scanning: is_only_scanning || names_seat(text) || filter.event.is_some(),
            seats: SeatLabelCache::default(),
        })
    }

    /// Returns the order's position without its [`Recency`], or `None` if the order does not match.
    fn prefix(&mut self, ledger: &Reader<'_>, order: &Order) -> Result<Option<Vec<u8>>, Failure> {
        if !self.filter.sold_ms().contains(&order.placed_at_ms)
            || !self.lists.iter().all(|list| OrderList::of(order).contains(list))
        {
            return Ok(None);
        }
        if self.referenced.contains(&recency(order.placed_at_ms, order.id)) {
            return Ok(Some(vec![REFERENCE]));
        }
        let named = self.names.as_ref().map(|search| best_match(search, ledger, order)).transpose()?;
        Ok(match named.flatten() {
            Some(NameMatch::Phrase(term)) => Some([&[PHRASE], &term[..]].concat()),
            Some(NameMatch::Scattered) => Some(vec![SCATTERED]),
            None if !self.is_scanning => None,
            None => (self.words.is_empty() || self.seats.matches(ledger, order, &self.words)?)
                .then(|| vec![SCANNED]),
        })
    }
}

fn best_match(search: &NameSearch, ledger: &Reader<'_>, order: &Order) -> Result<Option<NameMatch>, Failure> {
    let people = Person::with_attendees(order, &ledger.attendees(order.id)?);
    Ok(people.iter().filter_map(|person| search.check(person)).min())
}

/// A page that is being filled. Candidates are offered in the order of their positions.
struct Listing<'l, 't> {
    query: &'l OrderListQuery,
    index: &'l SalesIndex,
    ledger: &'l Reader<'t>,
    scopes: Vec<Scope>,
    matcher: Matcher<'l>,
    purchases: PurchaseRows,
    /// The position of the last candidate, or the cursor. It ends with a [`Recency`].
    position: Vec<u8>,
    rejected: usize,
    page: GroupOrders,
}

impl Listing<'_, '_> {
    const fn is_full(&self) -> bool {
        self.page.stopped_at.is_some()
    }

    /// Returns whether the page can take no more matches of this kind.
    fn is_past(&self, kind: u8) -> bool {
        self.is_full() || self.position.first().is_some_and(|current| *current > kind)
    }

    /// Returns whether the order is listed among the matches with this `prefix`.
    fn is_listed(&mut self, prefix: &[u8], order: &Order) -> Result<bool, Failure> {
        let mut rank = |order: &Order| self.matcher.prefix(self.ledger, order);
        Ok(rank(order)?.as_deref() == Some(prefix)
            && (!self.query.filter.is_per_purchase || self.purchases.is_row(self.ledger, order, rank)?))
    }

    /// Adds the order if it is listed at the position `prefix` + `candidate`. Unless `may_match`, the candidate is
    /// rejected unread.
    fn offer(&mut self, prefix: &[u8], candidate: &Recency, may_match: bool) -> Result<(), Failure> {
        let position = [prefix, &candidate[..]].concat();
        let (placed_at_ms, id) = split_recency(candidate);
        if self.is_full() || position <= self.position {
            return Ok(());
        }
        if may_match
            && self.query.filter.sold_ms().contains(&placed_at_ms)
            && let Some(order) = self.ledger.order(id)?
            && self.is_listed(prefix, &order)?
        {
            if self.page.orders.len() == self.query.limit {
                self.page.stopped_at = Some(OrderListCursor(self.position.clone().into()));
                return Ok(());
            }
            self.page.orders.push((OrderListCursor(position.clone().into()), order));
        } else {
            self.rejected += 1;
            if self.rejected == MAX_SCANNED_ORDERS {
                self.page.stopped_at = Some(OrderListCursor(position.clone().into()));
            }
        }
        self.position = position;
        Ok(())
    }

    fn add_referenced(&mut self, selection: &Selection) -> Result<(), Failure> {
        let mut candidates = Vec::new();
        let text = &self.query.filter.words;
        let mut orders = referenced_orders(self.index, self.ledger, &selection.venues, text)?;
        orders.extend(orders_of_caller(self.index, self.ledger, &selection.venues, text)?);
        for order in orders {
            let seller = match self.index.scope_of(order.performance)? {
                Some(scope) => Some(scope.seller),
                None => self.ledger.event_seller(order.id.partition(), order.event)?.organization,
            };
            if selection.seller.is_none() || selection.seller == seller {
                candidates.push(recency(order.placed_at_ms, order.id));
            }
        }
        candidates.sort_unstable();
        self.matcher.referenced.clone_from(&candidates);
        for candidate in &candidates {
            self.offer(&[REFERENCE], candidate, true)?;
        }
        Ok(())
    }

    fn allows_performance(&self, posting: &Posting) -> bool {
        self.query.filter.performance.is_none_or(|performance| performance == posting.performance)
    }

    fn add_phrases(&mut self, search: &NameSearch) -> Result<(), Failure> {
        let scopes = self.scopes.clone();
        for phrase in &search.phrases {
            let keys = KeyRange::prefixed(phrase)
                .starting_at(self.position.strip_prefix(&[PHRASE]).unwrap_or_default());
            let mut rows = self.index.scan_terms(&scopes, &keys)?.peekable();
            while let Some(row) = rows.next() {
                if self.is_past(PHRASE) {
                    return Ok(());
                }
                let posting = Posting::decode(&row?)?;
                let prefix = [&[PHRASE], &posting.term[..]].concat();
                let key = [&posting.term[..], &posting.order[..]].concat();
                let is_wanted = self.allows_performance(&posting);
                let here = Some(NameMatch::Phrase(posting.term));
                let may_match = is_wanted && search.check(&posting.person) == here;
                // Two people in an order can share a term, and then also a position.
                if !may_match && matches!(rows.peek(), Some(Ok(next)) if next.key().starts_with(&key)) {
                    continue;
                }
                self.offer(&prefix, &posting.order, may_match)?;
            }
        }
        Ok(())
    }

    fn add_scattered(&mut self, search: &NameSearch) -> Result<(), Failure> {
        if self.is_past(SCATTERED) {
            return Ok(());
        }
        let Some(word) = search.rarest_word(self.index, &self.scopes)? else { return Ok(()) };
        let mut candidates = Vec::new();
        search.for_each_match(self.index, &self.scopes, word, &mut |posting, found| {
            candidates.extend(
                (found == NameMatch::Scattered && self.allows_performance(posting)).then_some(posting.order),
            );
        })?;
        candidates.sort_unstable();
        for candidate in &candidates {
            self.offer(&[SCATTERED], candidate, true)?;
        }
        Ok(())
    }

    fn add_newest(&mut self) -> Result<(), Failure> {
        let mut after: Option<Recency> =
            self.position.strip_prefix(&[SCANNED]).and_then(<[u8]>::first_chunk).copied();
        if after.is_none() && self.is_past(SCATTERED) {
            // The page is full, or the cursor is no position.
            return Ok(());
        }
        let mut count = self.query.limit + 1;
        loop {
            let candidates = self.newest_candidates(after, count)?;
            for candidate in &candidates {
                self.offer(&[SCANNED], candidate, true)?;
            }
            if self.is_full() || candidates.len() < count {
                return Ok(());
            }
            after = candidates.last().copied();
            count = SCAN_BATCH_SIZE.min(2 * count);
        }
    }

    /// Returns the next `count` orders of the filter's sparsest list, which is the one that reaches back furthest.
    fn newest_candidates(&self, after: Option<Recency>, count: usize) -> Result<Vec<Recency>, Failure> {
        let sold_ms = self.query.filter.sold_ms();
        let read =
            |lists: &[OrderList]| self.index.newest_orders(&self.scopes, lists, &sold_ms, after, count);
        let mut sparsest = Vec::new();
        for list in self.matcher.lists.iter().filter(|list| list.is_stored()) {
            let candidates = read(&[*list])?;
            if candidates.len() < count {
                return Ok(candidates);
            }
            if candidates.last() > sparsest.last() {
                sparsest = candidates;
            }
        }
        Ok(if sparsest.is_empty() { read(OrderList::ALL_ORDERS)? } else { sparsest })
    }
}
