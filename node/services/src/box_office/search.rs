//! Finds orders and reservations for counter and door staff. It reads only the office's ledger and this node's
//! catalog copy, so it works offline. The functions block; call them on a blocking thread.

use std::collections::{BTreeMap, BTreeSet};

use marquee_cluster::queries::ReadQuery as _;
use marquee_cluster::queries::indexed::{IndexQuery, Selection};
use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::change::SeatStatus;
use marquee_ledger::orders::order::TicketStatus;
use marquee_ledger::packages::{MAX_RENEWALS, Renewal, RenewalStatus};
use marquee_ledger::{BookingNumber, HoldId, OfficeId, Order, OrderId, PackageId, PerformanceId, RenewalId};
use marquee_search::fold::fold;
use marquee_state::catalog::entity::Performance;

use super::reservations::OpenReservation;
use super::{read_ledger, staff};
use crate::box_office::queries::reservations::ReservationQuery;
use crate::orders::queries::lookup::{Lookup, LookupQuery};
use crate::orders::queries::order_list::OrderFilter;
use crate::orders::search::keywords::Keywords;
use crate::orders::search::order_search::{
    IndexedMatches, OrderSearchQuery, START_CURSOR, indexed_matches, needs_scan, search_orders_with,
    search_purchases,
};
use crate::orders::search::references::{orders_of_caller, referenced_orders};
use crate::orders::shown_number::numbered_order;

/// Maximum number of performances that one page of a venue-wide search reads.
const PERFORMANCES_PER_PAGE_MAX: usize = 500;

/// A performance's position in a venue-wide search: 0 for the preferred, 1 for an upcoming and 2 for a past
/// performance, then the distance of its start in milliseconds, then its id.
pub(super) type SearchPosition = (u8, u64, PerformanceId);

/// Where a venue-wide search continues: the time of its first page, which fixes the order of the performances, the
/// next performance, and the last order scanned in it if that performance has been started.
pub(super) type VenueCursor = (u64, SearchPosition, Option<OrderId>);

/// The results of a search.
#[derive(Debug, Default)]
pub(super) struct Matches {
    /// Orders that are or were paid, or that await a bank transfer.
    pub(crate) orders: Vec<Order>,
    /// Open reservations.
    pub(super) reservations: Vec<OpenReservation>,
}

impl Matches {
    fn new(mut orders: Vec<Order>, reservations: Vec<OpenReservation>) -> Self {
        orders.retain(is_findable);
        Self { orders, reservations }
    }
}

fn is_findable(order: &Order) -> bool {
    order.awaits_transfer() || order.tickets.iter().all(|ticket| ticket.status != TicketStatus::Pending)
}

/// Looks up `text` as a booking number, invoice number, transfer reference, or an imported order's number or barcode.
/// A booking number also finds the other orders whose tickets show it, if `is_in_scope` accepts them. Returns `None` if
/// the venue has no such order.
pub(super) fn find_by_number(
    replica: &Replica,
    office: OfficeId,
    text: &str,
    is_in_scope: &dyn Fn(&Order) -> bool,
) -> Result<Option<Matches>, Failure> {
    let snapshot = replica.snapshot()?;
    let ledger = snapshot.ledger()?;
    let mut orders = referenced_orders(&snapshot.sales_index()?, &ledger, &[office.venue()], text)?;
    let compact = |text: &str| text.replace(|letter: char| !letter.is_alphanumeric(), "").to_uppercase();
    let is_typed = |id: OrderId| compact(text).contains(&compact(&BookingNumber::from(id).to_string()));
    let mut sharing = Vec::new();
    for named in orders.iter().filter(|order| order.has_other_orders() && is_typed(order.id)) {
        let purchase = ledger.purchase(named.id)?.map(|purchase| purchase.orders).unwrap_or_default();
        let others = purchase.iter().filter(|other| other.id != named.id && is_in_scope(other));
        sharing.extend(others.filter(|other| numbered_order(other, &purchase) == named.id).cloned());
    }
    orders.append(&mut sharing);
    orders.sort_by_key(|order| !is_in_scope(order));
    Ok((!orders.is_empty()).then(|| Matches::new(orders, Vec::new())))
}

/// Returns the [`orders_of_caller`] for a phone number. Those with valid tickets come first, the upcoming ones before
/// the past ones.
pub(super) fn find_by_phone(replica: &Replica, office: OfficeId, text: &str) -> Result<Vec<Order>, Failure> {
    let snapshot = replica.snapshot()?;
    let mut orders =
        orders_of_caller(&snapshot.sales_index()?, &snapshot.ledger()?, &[office.venue()], text)?;
    orders.retain(is_findable);
    let now_ms = replica.now_ms();
    let catalog = replica.catalog_cache().read();
    orders.sort_by_cached_key(|order| {
        let performance = catalog.performance_or_draft(order.performance);
        (order.valid_tickets().next().is_none(), performance.map(|date| search_position(date, None, now_ms)))
    });
    Ok(orders)
}

/// Returns the similar names and the open renewals of a venue-wide search. See [`LookupQuery::new`] for `listed`.
pub(super) fn look_up(
    replica: &Replica,
    office: OfficeId,
    text: &str,
    listed: Option<Vec<OrderId>>,
) -> Result<Lookup, Failure> {
    let query = LookupQuery::new(Selection::new(None, [office.venue()]), OrderFilter::matching(text), listed);
    let mut found = query.read(replica, &replica.snapshot()?)?;
    found.orders.retain(|(_rank, order)| is_findable(order));
    found.subscribers.retain(|(_rank, subscriber)| subscriber.renewal.status == RenewalStatus::Open);
    Ok(found)
}

/// Returns a page of one performance's matches and the cursor of the next page. The first page has all matching
/// reservations.
pub(super) fn find_in_performance(
    replica: &Replica,
    performance: PerformanceId,
    text: &str,
    after: Option<OrderId>,
    limit: usize,
) -> Result<(Matches, Option<OrderId>), Failure> {
    let query = OrderSearchQuery {
        performances: vec![performance],
        after: after.unwrap_or(START_CURSOR),
        words: Keywords::new(text),
        limit,
    };
    let snapshot = replica.snapshot()?;
    let ledger = snapshot.ledger()?;
    let index = snapshot.sales_index()?;
    let mut indexed = IndexedMatches::new();
    if !query.words.is_empty()
        && !needs_scan(&index, &ledger, performance, text)?
        && let Some(mut matches) = indexed_matches(&index, performance.partition(), text)?
    {
        indexed.insert(performance, matches.remove(&performance).unwrap_or_default());
    }
    let page = search_orders_with(&ledger, &query, &indexed)?;
    let reservations = if after.is_none() {
        ReservationQuery::new(text).in_performance(&ledger, performance)?
    } else {
        Vec::new()
    };
    Ok((Matches::new(page.orders, reservations), page.next.map(|next| next.1)))
}

/// Where a search of several performances continues: the position of a performance, and the last order scanned in it.
pub(super) type ListCursor = (usize, Option<OrderId>);

/// Like [`find_in_performance`], for each of `performances` in turn.
pub(super) fn find_in_performances(
    replica: &Replica,
    performances: &[PerformanceId],
    text: &str,
    cursor: Option<ListCursor>,
    limit: usize,
) -> Result<(Matches, Option<ListCursor>), Failure> {
    let (first, mut after) = cursor.unwrap_or_default();
    let mut all = Matches::default();
    for (position, performance) in performances.iter().enumerate().skip(first) {
        if all.orders.len() >= limit {
            return Ok((all, Some((position, None))));
        }
        let (found, next) =
            find_in_performance(replica, *performance, text, after.take(), limit - all.orders.len())?;
        all.orders.extend(found.orders);
        all.reservations.extend(found.reservations);
        if next.is_some() {
            return Ok((all, Some((position, next))));
        }
    }
    Ok((all, None))
}

/// Returns a page of matches from the `preferred` performance, then the venue's upcoming performances, then its
/// past ones. A page reads a bounded number of orders and performances, so it may be empty and still have a cursor.
pub(super) fn find_in_venue(
    replica: &Replica,
    office: OfficeId,
    preferred: Option<PerformanceId>,
    text: &str,
    cursor: Option<VenueCursor>,
    limit: usize,
) -> Result<(Matches, Option<VenueCursor>), Failure> {
    search_venue(replica, office, preferred, text, cursor, PageLimit::Orders(limit))
}

/// Like [`find_in_venue`], but returns one order of each purchase: its first match that has valid tickets, or else its
/// first match.
pub(super) fn find_purchases(
    replica: &Replica,
    office: OfficeId,
    preferred: Option<PerformanceId>,
    text: &str,
    cursor: Option<VenueCursor>,
    limit: usize,
) -> Result<(Matches, Option<VenueCursor>), Failure> {
    search_venue(replica, office, preferred, text, cursor, PageLimit::Purchases(limit))
}

/// The size of a page, and the unit that it lists.
#[derive(Clone, Copy)]
enum PageLimit {
    Orders(usize),
    Purchases(usize),
}

fn search_venue(
    replica: &Replica,
    office: OfficeId,
    preferred: Option<PerformanceId>,
    text: &str,
    cursor: Option<VenueCursor>,
    page_limit: PageLimit,
) -> Result<(Matches, Option<VenueCursor>), Failure> {
    let (PageLimit::Orders(limit) | PageLimit::Purchases(limit)) = page_limit;
    let (now_ms, first, after) = cursor.unwrap_or_else(|| (replica.now_ms(), (0, 0, PerformanceId(0)), None));
    let words = Keywords::new(text);
    let snapshot = replica.snapshot()?;
    let ledger = snapshot.ledger()?;
    let index = snapshot.sales_index()?;
    let reserved = ReservationQuery::new(text);
    let (mut indexed, mut positions);
    if let Some(matches) = indexed_matches(&index, office.venue(), text)? {
        indexed = matches;
        let venue = Selection::new(None, [office.venue()]);
        for found in reserved.clone().read(&venue, &index, &snapshot)? {
            indexed.entry(found.performance).or_default();
        }
        if let Some(performance) = preferred {
            if needs_scan(&index, &ledger, performance, text)? {
                indexed.remove(&performance);
            } else {
                indexed.entry(performance).or_default();
            }
        }
        let catalog = replica.catalog_cache().read();
        let performances =
            indexed.keys().copied().chain(preferred).filter_map(|id| catalog.performance_or_draft(id));
        positions =
            Vec::from_iter(performances.map(|performance| search_position(performance, preferred, now_ms)));
    } else {
        indexed = IndexedMatches::new();
        positions = search_positions(replica, office, preferred, now_ms);
    }
    positions.sort_unstable();
    positions.dedup();
    let searched: BTreeMap<PerformanceId, SearchPosition> =
        positions.iter().map(|position| (position.2, *position)).collect();
    positions.retain(|position| *position >= first);
    // The cursor's performance may have been rescheduled since.
    let after = after.filter(|_order| positions.first() == Some(&first));

    let mut performances = Vec::new();
    let mut reservations = Vec::new();
    for &(_, _, performance) in positions.iter().take(PERFORMANCES_PER_PAGE_MAX) {
        // A performance's reservations are on the page that starts it.
        if after.is_none() || !performances.is_empty() {
            reservations.extend(reserved.in_performance(&ledger, performance)?);
        }
        performances.push(performance);
        if reservations.len() >= limit {
            break;
        }
    }
    let query = OrderSearchQuery { performances, after: after.unwrap_or(START_CURSOR), words, limit };
    let page = match page_limit {
        PageLimit::Orders(_) => search_orders_with(&ledger, &query, &indexed)?,
        PageLimit::Purchases(_) => search_purchases(&ledger, &query, &indexed, |order| {
            let position = searched.get(&order.performance).filter(|_position| is_findable(order))?;
            Some((order.valid_tickets().next().is_none(), *position))
        })?,
    };
    let stopped_in =
        page.next.and_then(|(last, _order)| query.performances.iter().position(|id| *id == last));
    if let Some(index) = stopped_in {
        reservations
            .retain(|(_id, _customer, hold)| query.performances[..=index].contains(&hold.performance));
    }
    let next = positions
        .get(stopped_in.unwrap_or(query.performances.len()))
        .map(|position| (now_ms, *position, page.next.map(|(_performance, order)| order)));
    Ok((Matches::new(page.orders, reservations), next))
}

/// Returns the order or reservation that has a seat, if there is one.
pub(super) fn find_by_seat(
    replica: &Replica,
    performance: PerformanceId,
    seat: SeatIndex,
) -> Result<Matches, Failure> {
    read_ledger(replica, |ledger| {
        Ok(match ledger.seat_owner(performance, seat)? {
            Some((SeatStatus::Booked, owner)) => {
                Matches::new(ledger.order(OrderId(owner))?.into_iter().collect(), Vec::new())
            }
            Some((SeatStatus::Held, owner)) => {
                let mut reservations = ledger.reservations(performance)?;
                reservations.retain(|(id, ..)| id.0 == owner);
                Matches::new(Vec::new(), reservations)
            }
            Some((SeatStatus::Free | SeatStatus::Killed, _)) | None => Matches::default(),
        })
    })
}

/// Returns a page of the orders that have one of a performance's listed seats, oldest first, and the cursor of the next
/// page. The first page has all such reservations.
pub(super) fn find_by_seats(
    replica: &Replica,
    seats: &[(PerformanceId, Vec<SeatIndex>)],
    after: Option<OrderId>,
    limit: usize,
) -> Result<(Matches, Option<OrderId>), Failure> {
    read_ledger(replica, |ledger| {
        let mut orders = BTreeSet::new();
        let mut reservations = Vec::new();
        for (performance, seats) in seats {
            let mut holds = BTreeSet::new();
            for seat in seats {
                match ledger.seat_owner(*performance, *seat)? {
                    Some((SeatStatus::Booked, owner)) => _ = orders.insert(OrderId(owner)),
                    Some((SeatStatus::Held, owner)) => _ = holds.insert(HoldId(owner)),
                    Some((SeatStatus::Free | SeatStatus::Killed, _)) | None => {}
                }
            }
            // An order that awaits a bank transfer still holds its seats.
            for id in &holds {
                orders.extend(ledger.hold(*id)?.and_then(|hold| hold.order));
            }
            if after.is_none() && !holds.is_empty() {
                let open = ledger.reservations(*performance)?;
                reservations.extend(open.into_iter().filter(|(id, ..)| holds.contains(id)));
            }
        }
        let mut remaining = orders.into_iter().filter(|id| Some(*id) > after);
        let page: Vec<OrderId> = remaining.by_ref().take(limit).collect();
        let next = remaining.next().and(page.last().copied());
        Ok((Matches::new(ledger.orders(&page)?, reservations), next))
    })
}

/// Returns up to `limit` open renewals after `after` whose subscriber's name or e-mail address matches `text`.
pub(super) fn find_open_renewals(
    replica: &Replica,
    package: PackageId,
    text: &str,
    after: Option<RenewalId>,
    limit: usize,
) -> Result<Vec<Renewal>, Failure> {
    let keywords = Keywords::new(text);
    let is_match = |Renewal { status, buyer, .. }: &Renewal| {
        *status == RenewalStatus::Open && keywords.matches(&fold(&format!("{} {}", buyer.name, buyer.email)))
    };
    let renewals = read_ledger(replica, |ledger| ledger.renewals(package, after, MAX_RENEWALS))?;
    Ok(renewals.into_iter().filter(is_match).take(limit).collect())
}

/// Returns the positions of all the venue's performances, of any age.
fn search_positions(
    replica: &Replica,
    office: OfficeId,
    preferred: Option<PerformanceId>,
    now_ms: u64,
) -> Vec<SearchPosition> {
    let Some(venue) = staff::office_venue(replica, office) else { return Vec::new() };
    let catalog = replica.catalog_cache().read();
    catalog
        .upcoming_at_venue(venue.id, 0)
        .map(|performance| search_position(performance, preferred, now_ms))
        .collect()
}

/// Returns a performance's position in a venue-wide search that began at `now_ms`.
fn search_position(
    performance: &Performance,
    preferred: Option<PerformanceId>,
    now_ms: u64,
) -> SearchPosition {
    let starts_at_ms = performance.schedule.starts_at_ms;
    let rank = if preferred == Some(performance.id) { 0 } else { 1 + u8::from(starts_at_ms < now_ms) };
    (rank, starts_at_ms.abs_diff(now_ms), performance.id)
}
