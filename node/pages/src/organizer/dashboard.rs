//! `/organizer`: what needs attention, today's performances, recent sales, and the organizer's events with their
//! next performances and revenue.

use std::sync::Arc;

use askama::Template;
use axum::response::Response;
use marquee_cluster::queries::indexed::Gaps;
use marquee_http::Problem;
use marquee_http::extract::{Pagination, Query, encode_cursor};
use marquee_ledger::PerformanceId;
use marquee_services::selling::reports::queries::SeatStatusCounts;
use marquee_state::catalog::entity::{Event, Performance};
use marquee_state::organizations::{Permission, Resource};
use marquee_texts::FormattedTime;
use serde::Deserialize;

use super::super::web::visit::{NavItem, PageContext, PageLayout};
use super::access::OrganizerContext;
use super::attention::{self, AttentionItem};
use super::today::{self, RecentSales, TodayRow};
use super::view_models::{OccupancyBar, format_amounts};

/// Events per page, and performances per event.
const PAGE_SIZE: usize = 12;
const PERFORMANCES_PER_EVENT: usize = 3;

#[derive(Template)]
#[template(path = "organizer/dashboard.html")]
struct DashboardPage {
    frame: PageLayout,
    sees_all: bool,
    attention: Vec<AttentionItem>,
    today: Vec<TodayRow>,
    more_today: Option<String>,
    sales: Option<RecentSales>,
    gaps: Gaps,
    needs_setup: bool,
    cards: Vec<DashboardEventCard>,
    next: Option<String>,
}

struct DashboardEventCard {
    href: String,
    title: String,
    kind: String,
    is_draft: bool,
    is_promoted: bool,
    dates: Vec<UpcomingPerformanceRow>,
    dates_count: String,
    shows_sales: bool,
    /// `None` if some sales would be missing.
    revenue: Option<String>,
    tickets: Option<String>,
}

pub(super) struct UpcomingPerformanceRow {
    href: String,
    when: FormattedTime,
    place: String,
    /// `None` if the member may not see sales.
    bar: Option<OccupancyBar>,
}

/// An event with its next performances and their total number.
struct EventOverview {
    event: Arc<Event>,
    next: Vec<Arc<Performance>>,
    count: usize,
    /// Whether the member may see the sales at every venue where the event plays.
    shows_sales: bool,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct DashboardQuery {
    /// The number of today's performances on earlier pages.
    skip_today: usize,
}

/// Shows the dashboard.
pub(super) async fn show_dashboard(
    page_context: PageContext,
    Query(query): Query<DashboardQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize(page_context)?;
    let skip = page.decode_cursor::<usize>()?.unwrap_or(0);
    let (own, more) = list_own_events(&organizer, skip);
    let frame = organizer.page_context.layout(NavItem::Organize);
    let needs_setup = frame.may_open("/organizer/setup") && !super::setup::is_complete(&organizer);
    let localizer = organizer.localizer;
    let selling = &organizer.page_context.app.selling;
    let ids: Vec<PerformanceId> = own.iter().flat_map(|own| &own.next).map(|next| next.id).collect();
    let mut counts = selling.fetch_seat_counts(&ids).await?.into_iter();
    let reported = own.iter().filter(|own| own.shows_sales).map(|own| own.event.id).collect();
    let ((revenues, mut gaps), attention, today, (sales, sales_gaps)) = tokio::join!(
        selling.event_revenues(reported),
        Box::pin(attention::list_items(&organizer, &frame)),
        Box::pin(today::list_performances(&organizer, query.skip_today)),
        Box::pin(today::sum_recent_sales(&organizer)),
    );
    gaps.merge(sales_gaps);
    let (today, has_more_today) = today?;
    let mut cards = Vec::with_capacity(own.len());
    let mut revenues = revenues.into_iter();
    for own in &own {
        let takings = if own.shows_sales { revenues.next().flatten() } else { None };
        let currency = own.next.first().map(|next| next.sale.currency);
        let dates = own.next.iter().zip(counts.by_ref().take(own.next.len()));
        let dates = dates.map(|(performance, counts)| performance_row(&organizer, performance, counts));
        cards.push(DashboardEventCard {
            href: format!("/organizer/events/{}", own.event.id),
            title: own.event.facts.title.clone(),
            kind: localizer.event_kind_label(own.event.facts.kind),
            is_draft: own.event.is_draft(),
            is_promoted: own.event.showcase.is_promoted,
            dates: dates.collect(),
            dates_count: localizer.count("org-dates", own.count as u64),
            shows_sales: own.shows_sales,
            revenue: takings
                .as_ref()
                .map(|takings| format_amounts(&localizer, takings, currency, |sums| sums.net)),
            tickets: takings.as_ref().map(|takings| localizer.count("org-tickets", takings.tickets)),
        });
    }
    let next = more.then_some(skip.saturating_add(PAGE_SIZE)).and_then(encode_cursor);
    organizer.page_context.render(&DashboardPage {
        frame,
        sees_all: organizer.is_operator(),
        attention,
        more_today: has_more_today
            .then(|| format!("/organizer?skip_today={}", query.skip_today + today.len())),
        today,
        sales,
        gaps,
        needs_setup,
        cards,
        next: next.map(|cursor| format!("/organizer?cursor={cursor}")),
    })
}

/// Returns a page of the organizer's events, and whether more follow. Events are ordered by next performance;
/// past ones come last, newest first.
fn list_own_events(organizer: &OrganizerContext, skip: usize) -> (Vec<EventOverview>, bool) {
    let now_ms = organizer.localizer.now_ms();
    let catalog = organizer.page_context.app.replica.catalog_cache().read();
    let own = catalog
        .events_by_next_performance(organizer.grant.event_scope(), now_ms)
        .filter(|event| organizer.can_access(event.stamp.owner));
    let own: Vec<_> = own.skip(skip).take(PAGE_SIZE + 1).collect();
    let more = own.len() > PAGE_SIZE;
    let shown = own.into_iter().take(PAGE_SIZE).map(|event| {
        let id = event.id;
        let scheduled = marquee_ledger::terms::PerformanceStatus::Scheduled;
        let next = catalog.upcoming_for_event(id, now_ms).filter(|next| {
            next.status == scheduled
                && organizer.grant.is_within_venue_limit(&catalog, Resource::Performance(next.id))
        });
        EventOverview {
            event: Arc::clone(event),
            next: next.take(PERFORMANCES_PER_EVENT).cloned().collect(),
            count: catalog.upcoming_count(id, now_ms),
            shows_sales: organizer.grant.has(Permission::ViewSales)
                && organizer.grant.is_within_venue_limit(&catalog, Resource::Event(id)),
        }
    });
    (shown.collect(), more)
}

pub(super) fn performance_row(
    organizer: &OrganizerContext,
    performance: &Performance,
    counts: Option<SeatStatusCounts>,
) -> UpcomingPerformanceRow {
    let bar =
        organizer.grant.has(Permission::ViewSales).then(|| OccupancyBar::new(&organizer.localizer, counts));
    // A performance's own page consists of sales figures.
    let subpage = if bar.is_some() { "" } else { "/orders" };
    let catalog = organizer.page_context.app.replica.catalog_cache().read();
    let zone = catalog.time_zone(performance.venue);
    let venue = catalog.venue(performance.venue).map_or("", |venue| venue.facts.name.as_str());
    let hall = catalog.hall(performance.hall).map_or("", |hall| hall.name.as_str());
    let place = if hall == venue { venue.to_owned() } else { format!("{venue}, {hall}") };
    UpcomingPerformanceRow {
        href: format!("/organizer/performances/{}{subpage}", performance.id),
        when: organizer.localizer.format_time(performance.schedule.starts_at_ms, &zone),
        place,
        bar,
    }
}
