//! The search for orders, reservations and subscribers at a venue's own box office. It picks among the kinds of
//! `search`, and withholds the details that the caller may not see.

use std::collections::BTreeSet;

use http::StatusCode;
use marquee_compile_once::compile_once;
use marquee_ledger::box_office::OfficeRefusal;
use marquee_ledger::box_office::member::OfficeRole;
use marquee_ledger::{OfficeId, Order, OrderId, PerformanceId};
use serde::Serialize;

use super::contact_privacy::DetailsGuard;
use super::reservations::StaffReservation;
use super::search::{self, ListCursor, Matches, VenueCursor};
use super::seating::Seating;
use super::staff_access::{StaffPermission, authorize};
use super::staff_orders::StaffOrder;
use super::tills::products::OpenRenewal;
use super::{Parsed, run_blocking};
use crate::orders::queries::lookup::Lookup;
use crate::orders::search::keywords::Keywords;
use crate::{NodeServices, Problem, RequestContext};

/// A search by counter or door staff.
pub struct StaffSearch {
    /// A number, barcode or phone number, or words from a name, e-mail address or seat.
    pub text: Option<String>,
    /// The performances to search in. A venue-wide search starts with the first.
    pub performances: Vec<PerformanceId>,
    /// Whether to search all performances of the venue.
    pub is_venue_wide: bool,
    /// Whether a venue-wide search returns only one order of each purchase.
    pub is_per_purchase: bool,
    /// Whether to include orders that await a bank transfer.
    pub includes_unpaid: bool,
    /// The id of a seat of the first performance. It takes the place of `text`.
    pub seat: Option<String>,
    /// Whether to list those with a wheelchair space or companion seat. It takes the place of `text`.
    pub is_accessible: bool,
    /// The maximum number of orders.
    pub limit: usize,
}

/// A request's cursor, decoded for each kind of search. Only the result for the kind that runs counts.
pub struct SearchCursors {
    /// For a venue-wide search.
    pub venue: Parsed<Option<VenueCursor>>,
    /// For a search of several performances.
    pub list: Parsed<Option<ListCursor>>,
    /// For a search of one performance, or of accessible seats.
    pub order: Parsed<Option<OrderId>>,
}

/// The start of the next page. It serializes as the cursor that it contains.
#[derive(Serialize)]
#[serde(untagged)]
pub enum NextPage {
    /// See [`SearchCursors::venue`].
    Venue(VenueCursor),
    /// See [`SearchCursors::list`].
    List(ListCursor),
    /// See [`SearchCursors::order`].
    Order(OrderId),
}

/// A page of search results.
pub struct StaffSearchResults {
    /// The exact matches.
    pub exact: StaffMatches,
    /// Orders and reservations whose names resemble the text. Empty for door staff.
    pub similar: StaffMatches,
    /// Subscribers who can still renew, each with whether the name only resembles the text. Empty for door staff.
    pub subscribers: Vec<(OpenRenewal, bool)>,
    /// Whether further subscribers match.
    pub has_more_subscribers: bool,
    /// `None` on the last page.
    pub next: Option<NextPage>,
}

/// Matching orders and reservations.
pub struct StaffMatches {
    /// The orders, without ticket codes.
    pub orders: Vec<StaffOrder>,
    /// The open reservations.
    pub reservations: Vec<StaffReservation>,
}

/// Returns a page of results to staff who may search.
#[compile_once]
pub async fn search_office(
    context: &RequestContext,
    office: OfficeId,
    query: Parsed<StaffSearch>,
    cursors: SearchCursors,
) -> Result<StaffSearchResults, Problem> {
    let staff = authorize(context, office, StaffPermission::Searching)?;
    if !office.is_venue_office() {
        return Err(OfficeRefusal::OtherOffice.into());
    }
    let mut query = query?;
    query.performances.retain(|id| id.office() == office);
    let is_counter = !matches!(staff.role, Some(OfficeRole::Scanner { .. }));
    let has_words = !Keywords::new(query.text.as_deref().unwrap_or_default()).is_empty();
    let is_search = query.seat.is_some() || (has_words && !query.is_accessible);
    let guard = is_counter.then(|| DetailsGuard::new(&staff, office, is_search));
    run_blocking(context, move |node| run_search(node, office, &query, cursors, guard.as_ref())).await
}

/// `guard` is `None` for door staff.
fn run_search(
    node: &dyn NodeServices,
    office: OfficeId,
    query: &StaffSearch,
    cursors: SearchCursors,
    guard: Option<&DetailsGuard>,
) -> Result<StaffSearchResults, Problem> {
    let starts_venue_search = query.is_venue_wide
        && query.seat.is_none()
        && !query.is_accessible
        && matches!(cursors.venue, Ok(None));
    let (exact, next) = find_matches(node, office, query, cursors)?;
    let mut lookup = Lookup::default();
    let mut subscribers = Vec::new();
    if let (Some(text), Some(guard)) = (&query.text, guard)
        && starts_venue_search
    {
        let listed = next.is_none().then(|| exact.orders.iter().map(Order::purchase_id).collect());
        lookup = search::look_up(node.replica(), office, text, listed)?;
        for (_rank, found) in std::mem::take(&mut lookup.subscribers) {
            match OpenRenewal::load(node, guard, found.package, found.renewal) {
                Ok(renewal) => subscribers.push((renewal, found.is_similar)),
                Err(problem) if problem.status() == StatusCode::TOO_MANY_REQUESTS => return Err(problem),
                // A series whose dates are gone cannot be renewed, and must not fail the search.
                Err(_unrenewable) => {}
            }
        }
    }
    let similar = Matches {
        orders: lookup.orders.into_iter().map(|(_rank, order)| order).collect(),
        reservations: lookup.reservations.into_iter().map(|(_rank, open)| open).collect(),
    };
    let load = |matches: Matches| -> Result<StaffMatches, Problem> {
        let orders =
            matches.orders.into_iter().filter(|order| query.includes_unpaid || !order.awaits_transfer());
        let reservations = matches.reservations.into_iter();
        Ok(StaffMatches {
            orders: orders.map(|order| StaffOrder::found(node, order, guard)).collect::<Result<_, _>>()?,
            reservations: reservations
                .map(|open| StaffReservation::found(node, open, guard))
                .collect::<Result<_, _>>()?,
        })
    };
    Ok(StaffSearchResults {
        exact: load(exact)?,
        similar: load(similar)?,
        subscribers,
        has_more_subscribers: lookup.has_more_subscribers,
        next,
    })
}

/// Runs the kind of search that the query asks for.
fn find_matches(
    node: &dyn NodeServices,
    office: OfficeId,
    query: &StaffSearch,
    cursors: SearchCursors,
) -> Result<(Matches, Option<NextPage>), Problem> {
    let replica = node.replica();
    let text = query.text.as_deref().unwrap_or_default();
    let performances = &query.performances;
    let performance = performances.first().copied();
    if let Some(seat) = &query.seat {
        let performance = performance.ok_or_else(|| Problem::not_found("performance"))?;
        let seat = Seating::published(node, performance)?.map.seat_index(seat);
        let seat = seat.ok_or_else(|| Problem::not_found("seat"))?;
        return Ok((search::find_by_seat(replica, performance, seat)?, None));
    }
    if query.is_accessible {
        return find_accessible(node, query, cursors.order);
    }
    let is_per_purchase = query.is_per_purchase && query.is_venue_wide;
    let row_of = |order: &Order| if is_per_purchase { order.purchase_id() } else { order.id };
    let is_in_scope = |order: &Order| query.is_venue_wide || performances.contains(&order.performance);
    let is_sought = |order: &Order| performances.is_empty() || is_in_scope(order);
    let mut numbered = search::find_by_number(replica, office, text, &is_sought)?.unwrap_or_default();
    // Another system's order number can also be a name, a seat or a phone number, so it does not end the search.
    let is_exact = numbered.orders.iter().any(|order| !order.is_imported());
    numbered.orders.extend(search::find_by_phone(replica, office, text)?.into_iter().filter(is_in_scope));
    let mut listed = BTreeSet::new();
    numbered.orders.retain(|order| listed.insert(row_of(order)));
    let is_first_page;
    let (mut found, next) = if query.is_venue_wide {
        let cursor = cursors.venue?;
        if is_exact {
            return Ok((numbered, None));
        }
        is_first_page = cursor.is_none();
        let find = if is_per_purchase { search::find_purchases } else { search::find_in_venue };
        let (found, next) = find(replica, office, performance, text, cursor, query.limit)?;
        (found, next.map(NextPage::Venue))
    } else if performances.len() > 1 && !is_exact {
        let cursor = cursors.list?;
        is_first_page = cursor.is_none();
        let (found, next) = search::find_in_performances(replica, performances, text, cursor, query.limit)?;
        (found, next.map(NextPage::List))
    } else {
        let after = cursors.order?;
        let Some(performance) = performance.filter(|_id| !is_exact) else { return Ok((numbered, None)) };
        is_first_page = after.is_none();
        if is_first_page {
            Seating::published(node, performance)?;
        }
        let (found, next) = search::find_in_performance(replica, performance, text, after, query.limit)?;
        (found, next.map(NextPage::Order))
    };
    found.orders.retain(|order| !listed.contains(&row_of(order)));
    if is_first_page {
        found.orders = numbered.orders.into_iter().chain(found.orders).collect();
    }
    Ok((found, next))
}

fn find_accessible(
    node: &dyn NodeServices,
    query: &StaffSearch,
    after: Parsed<Option<OrderId>>,
) -> Result<(Matches, Option<NextPage>), Problem> {
    if query.performances.is_empty() {
        return Err(Problem::not_found("performance"));
    }
    let mut seats = Vec::with_capacity(query.performances.len());
    for id in &query.performances {
        seats.push((*id, Seating::published(node, *id)?.map.accessible_seats().collect()));
    }
    let (found, next) = search::find_by_seats(node.replica(), &seats, after?, query.limit)?;
    Ok((found, next.map(NextPage::Order)))
}
