//! `/organizer/events`: the organization's events, with their next performance and revenue.

use std::sync::Arc;

use askama::Template;
use axum::response::Response;
use marquee_cluster::queries::indexed::Gaps;
use marquee_http::extract::{Pagination, Query};
use marquee_ledger::PerformanceId;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_services::problem::Problem;
use marquee_state::catalog::entity::{Event, Performance};
use marquee_state::organizations::{Permission, Resource};

use crate::back_office::access::OrganizerContext;
use crate::back_office::overview::dashboard::{UpcomingPerformanceRow, performance_row};
use crate::back_office::overview::search::SearchQuery;
use crate::back_office::view_models::format_amounts;
use crate::site::formatting::type_label;
use crate::site::page_context::{NavItem, PageLayout};

const PAGE_SIZE: usize = 25;

#[derive(Template)]
#[template(path = "catalog/staff/events.html")]
struct EventsPage {
    frame: PageLayout,
    words: String,
    /// Whether the page has no search text and no cursor.
    is_unfiltered: bool,
    has_sales_columns: bool,
    rows: Vec<EventRow>,
    gaps: Gaps,
    next: Option<String>,
}

struct EventRow {
    overview: EventOverview,
    upcoming: Option<UpcomingPerformanceRow>,
    /// The revenue and the number of tickets. `None` if they are hidden, or if some sales would be missing.
    sales: Option<(String, String)>,
}

pub(crate) struct EventOverview {
    pub(crate) event: Arc<Event>,
    /// The kind of event, and its number of upcoming performances.
    pub(crate) summary: String,
    next: Option<Arc<Performance>>,
    /// Whether the member may see the sales at every venue where the event plays.
    shows_sales: bool,
}

pub(crate) async fn list_events(
    organizer: OrganizerContext,
    Query(query): Query<SearchQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    let skip = page.decode_cursor::<usize>()?.unwrap_or(0);
    let (events, has_more) = find_events(&organizer, &query, skip, PAGE_SIZE);
    let localizer = &organizer.localizer;
    let selling = &organizer.app.selling;
    let ids: Vec<PerformanceId> = events.iter().filter_map(|own| Some(own.next.as_ref()?.id)).collect();
    let mut counts = selling.fetch_seat_counts(&ids).await?.into_iter();
    let reported = events.iter().filter(|own| own.shows_sales).map(|own| own.event.id).collect();
    let (revenues, gaps) = selling.event_revenues(reported).await;
    let mut revenues = revenues.into_iter();
    let mut rows = Vec::new();
    for overview in events {
        let totals = if overview.shows_sales { revenues.next().flatten() } else { None };
        let next = overview.next.as_deref();
        let sales = totals.map(|totals| {
            let currency = next.map(|next| next.sale.currency);
            (
                format_amounts(localizer, &totals, currency, |sums| sums.net),
                localizer.count("org-tickets", totals.tickets),
            )
        });
        let upcoming = next.map(|next| performance_row(&organizer, next, counts.next().flatten()));
        rows.push(EventRow { overview, upcoming, sales });
    }
    organizer.render(&EventsPage {
        frame: organizer.layout(NavItem::Organize),
        words: query.text(),
        is_unfiltered: skip == 0 && query.text().is_empty(),
        has_sales_columns: organizer.grant.has(Permission::ViewSales),
        rows,
        gaps,
        next: has_more.then(|| query.page_link("/organizer/events", skip + PAGE_SIZE)),
    })
}

/// Returns a page of the events whose title matches, and whether more follow. Matches are ordered newest first.
/// Without a search text, events are ordered by their next performance.
pub(crate) fn find_events(
    organizer: &OrganizerContext,
    query: &SearchQuery,
    skip: usize,
    limit: usize,
) -> (Vec<EventOverview>, bool) {
    let localizer = &organizer.localizer;
    let grant = &organizer.grant;
    let filter = query.filter();
    let now_ms = localizer.now_ms();
    let catalog = organizer.app.replica.catalog_cache().read();
    let candidates: Box<dyn Iterator<Item = &Arc<Event>>> = match filter.longest_word() {
        Some(word) if !grant.is_operator() => {
            Box::new(catalog.events_by_title_word(grant.organization, word))
        }
        Some(_word) => Box::new(catalog.events_in(grant.event_scope(), None).rev()),
        None => Box::new(catalog.events_by_next_performance(grant.event_scope(), now_ms)),
    };
    let events = candidates
        .filter(|event| organizer.can_access(event.stamp.owner) && filter.matches(&event.facts.title));
    let events: Vec<_> = events.skip(skip).take(limit + 1).collect();
    let has_more = events.len() > limit;
    let overviews = events.into_iter().take(limit).map(|event| {
        let started =
            catalog.listed_showtimes(event.id, now_ms).take_while(|next| next.schedule.starts_at_ms < now_ms);
        let next = started.chain(catalog.upcoming_for_event(event.id, now_ms)).find(|next| {
            next.status == PerformanceStatus::Scheduled
                && grant.is_within_venue_limit(&catalog, Resource::Performance(next.id))
        });
        let dates = localizer.count("org-dates", catalog.upcoming_count(event.id, now_ms) as u64);
        let kind = type_label(localizer.texts(), "kind", event.facts.kind.word());
        EventOverview {
            event: Arc::clone(event),
            summary: if kind.is_empty() { dates } else { format!("{kind} · {dates}") },
            next: next.cloned(),
            shows_sales: grant.has(Permission::ViewSales)
                && grant.is_within_venue_limit(&catalog, Resource::Event(event.id)),
        }
    });
    (overviews.collect(), has_more)
}
