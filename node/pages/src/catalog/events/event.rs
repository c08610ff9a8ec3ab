//! `/organizer/events/{id}`: an event with its performances. The cost of a page depends only on the rows it
//! shows, and the full list is streamed.

use std::collections::BTreeMap;
use std::sync::Arc;

use askama::Template;
use axum::response::Response;
use marquee_cluster::queries::indexed::Gaps;
use marquee_http::extract::{Id, Pagination, Query, encode_cursor};
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{EventId, HallId, PerformanceId};
use marquee_services::organizations::storefronts::event_path;
use marquee_services::problem::Problem;
use marquee_services::reports::scope::RevenueScope;
use marquee_state::catalog::Performance;
use marquee_state::organizations::{Permission, Resource};
use marquee_views::catalog::preview::preview_path;
use serde::Deserialize;

use super::performance_table::{self, PerformanceRow, PerformanceSelector, ROWS_PER_PAGE, StatusFilter};
use super::publishing::PublicationPanel;
use crate::back_office::access::OrganizerContext;
use crate::back_office::overview::setup;
use crate::back_office::view_models::{Breadcrumb, format_amounts};
use crate::catalog::performances::add_ons::AddOnTable;
use crate::catalog::venues::outdated_maps::OutdatedMaps;
use crate::site::formatting::type_label;
use crate::site::page_context::{NavItem, PageLayout, random_token};

/// Number of hall conflicts listed. The page states their total.
const CONFLICTS_SHOWN_MAX: usize = 10;
/// How long before a performance an overlapping one is looked for.
const CONFLICT_LOOKBACK_MS: u64 = 24 * 3_600_000;

#[derive(Template)]
#[template(path = "catalog/staff/event.html")]
struct EventPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    here: String,
    /// Idempotency key of the form that duplicates the event.
    request: String,
    public_href: String,
    analytics_href: String,
    title: String,
    kind: String,
    /// `None` if some sales would be missing.
    takings: Option<RevenueView>,
    add_ons: AddOnTable,
    gaps: Gaps,
    panel: PublicationPanel,
    dates_count: String,
    /// Whether the event has any performance, regardless of the filter.
    has_performances: bool,
    /// A single performance needs no filter or bulk actions.
    has_several: bool,
    has_seats: bool,
    /// Whether a listed performance has a general admission area.
    has_areas: bool,
    filter: FilterView,
    rows: Vec<PerformanceRow>,
    /// Whether this is the full list, whose rows are streamed after the page is rendered.
    is_whole: bool,
    next: Option<String>,
    /// Link to the full list.
    whole_href: String,
    /// Confirmation with the number of performances just created.
    made: Option<String>,
    /// A summary with the number of hall conflicts, and the first few of them.
    twice: Option<(String, Vec<String>)>,
    outdated: OutdatedMaps,
    /// Whether the organizer has a hall.
    has_hall: bool,
    needs_payouts: bool,
    /// Whether the member has access to every venue where the event plays.
    covers_event: bool,
    shows_sales: bool,
}

struct RevenueView {
    revenue: String,
    refunded: String,
    tickets: String,
    orders: String,
}

struct FilterView {
    from: String,
    shown: Vec<(&'static str, String, bool)>,
    fault: Option<String>,
}

/// Query parameters that filter the performances.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct PerformanceListQuery {
    from: String,
    show: String,
    /// Whether to list all performances on one page.
    whole: bool,
    made: Option<u64>,
}

fn has_areas(organizer: &OrganizerContext, performance: &Performance) -> bool {
    let catalog = organizer.app.replica.catalog_cache().read();
    let map = catalog.hall(performance.hall).and_then(|hall| hall.map_summary(performance.seat_map_version));
    map.is_some_and(|map| map.standing > 0)
}

/// Finds upcoming performances that overlap another one in the same hall without being marked as sharing it.
fn find_hall_conflicts(organizer: &OrganizerContext, event: EventId) -> Option<(String, Vec<String>)> {
    let localizer = &organizer.localizer;
    let catalog = organizer.app.replica.catalog_cache().read();
    let mut conflicts = BTreeMap::new();
    for venue in catalog.event_venues(event) {
        let mut upcoming = catalog.run_schedule(event, venue, localizer.now_ms()..u64::MAX);
        let Some(first) = upcoming.next() else { continue };
        let until_ms = upcoming.next_back().unwrap_or(first).schedule.occupied_until_ms();
        let from_ms = first.schedule.starts_at_ms.saturating_sub(CONFLICT_LOOKBACK_MS);
        // For each hall, the performance so far that ends last.
        let mut occupants: BTreeMap<HallId, &Arc<Performance>> = BTreeMap::new();
        for next in catalog.venue_schedule(venue, from_ms..until_ms) {
            if next.status == PerformanceStatus::Cancelled || next.schedule.shares_hall() {
                continue;
            }
            let Some(previous) = occupants.insert(next.hall, next) else { continue };
            let occupied_until_ms = previous.schedule.occupied_until_ms();
            if occupied_until_ms <= next.schedule.starts_at_ms {
                continue;
            }
            if occupied_until_ms > next.schedule.occupied_until_ms() {
                occupants.insert(next.hall, previous);
            }
            for (own, other) in [(previous, next), (next, previous)] {
                if own.event == event
                    && own.schedule.starts_at_ms >= localizer.now_ms()
                    && let Some(other) = catalog.event_or_draft(other.event)
                {
                    conflicts
                        .insert((own.schedule.starts_at_ms, own.id), (venue, other.facts.title.as_str()));
                }
            }
        }
    }
    let count = conflicts.len();
    let dates: Vec<String> = conflicts
        .into_iter()
        .take(CONFLICTS_SHOWN_MAX)
        .map(|((start_ms, _id), (venue, title))| {
            format!("{}: {title}", localizer.format_time(start_ms, &catalog.time_zone(venue)).text)
        })
        .collect();
    (count > 0).then(|| (localizer.count("org-hall-twice", count as u64), dates))
}

/// Shows an event with its performances.
pub(crate) async fn show_event(
    organizer: OrganizerContext,
    Id(id): Id<EventId>,
    Query(filter): Query<PerformanceListQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    let event = organizer.load_event(id)?;
    let localizer = organizer.localizer;
    let dates_count = organizer.app.replica.catalog_cache().read().performance_count(id);
    let has_several = dates_count > 1;
    let shown = if has_several || !filter.show.is_empty() {
        StatusFilter::from_query_value(&filter.show)
    } else {
        StatusFilter::All
    };
    let is_whole = filter.whole && has_several;
    let after = page.decode_cursor::<(u64, PerformanceId)>()?;
    let most = if is_whole { usize::MAX } else { ROWS_PER_PAGE };
    let ((performances, more), fault, has_hall) = {
        let catalog = organizer.app.replica.catalog_cache().read();
        let (from_ms, fault) = match performance_table::parse_day_start(&catalog, id, &filter.from) {
            Ok(from_ms) => (from_ms.unwrap_or_else(|| shown.default_start_ms(localizer.now_ms())), None),
            Err(()) => {
                (shown.default_start_ms(localizer.now_ms()), Some(localizer.t("org-filter-from-fault")))
            }
        };
        let has_hall = catalog.halls().any(|hall| organizer.grant.may_schedule_in(&catalog, hall.id));
        (
            performance_table::select_performances(
                &organizer.app,
                &catalog,
                &organizer.grant,
                &PerformanceSelector { event: id, shown, from_ms, after, now_ms: localizer.now_ms() },
                most,
            ),
            fault,
            has_hall,
        )
    };
    let last = performances.last().filter(|_last| more);
    let next = last.and_then(|last| encode_cursor((last.schedule.starts_at_ms, last.id)));
    let covers_event = organizer.is_allowed(Permission::ViewOrders, Resource::Event(id));
    let shows_sales = covers_event && organizer.grant.has(Permission::ViewSales);
    let rows = if is_whole {
        Vec::new()
    } else {
        performance_table::build_rows(&organizer.app, &localizer, &performances).await?
    };
    let reported = if shows_sales { vec![id] } else { Vec::new() };
    let (mut revenues, gaps) = organizer.app.selling.event_revenues(reported).await;
    let (add_ons, gaps) = match shows_sales && gaps.is_empty() {
        true => AddOnTable::load(&organizer, RevenueScope::Event(id)).await?,
        false => (AddOnTable::default(), gaps),
    };
    let currency = performances.first().map(|performance| performance.sale.currency);
    let here = format!("/organizer/events/{id}");
    let frame = organizer.layout(NavItem::Organize);
    let address = |name: &str, value: &str| {
        let mut query = form_urlencoded::Serializer::new(String::new());
        query.append_pair("show", shown.query_value()).append_pair("from", &filter.from);
        format!("{here}?{}", query.append_pair(name, value).finish())
    };
    let page = EventPage {
        frame: frame.clone(),
        trail: vec![Breadcrumb::dashboard(&localizer)],
        public_href: preview_path(&event)
            .unwrap_or_else(|| event_path(&organizer.app.replica.catalog_cache().read(), &event)),
        analytics_href: format!("/organizer/analytics?event={id}"),
        title: event.facts.title.clone(),
        kind: type_label(localizer.texts(), "kind", event.facts.kind.word()),
        add_ons,
        gaps,
        takings: revenues.pop().flatten().map(|takings| RevenueView {
            revenue: format_amounts(&localizer, &takings, currency, |sums| sums.net),
            refunded: format_amounts(&localizer, &takings, currency, |sums| sums.refunded),
            tickets: localizer.format_number(takings.tickets),
            orders: localizer.format_number(takings.booked),
        }),
        panel: PublicationPanel::new(&organizer, &event),
        dates_count: localizer.count("org-dates-all", dates_count as u64),
        has_performances: dates_count > 0,
        has_several,
        has_seats: organizer.event_has_seats(id),
        has_areas: performances.iter().any(|performance| has_areas(&organizer, performance)),
        filter: FilterView {
            shown: StatusFilter::ALL
                .map(|each| (each.query_value(), each.label(&localizer), each == shown))
                .into(),
            fault,
            from: filter.from.clone(),
        },
        rows,
        is_whole: is_whole && !performances.is_empty(),
        next: next.map(|cursor| address("cursor", &cursor)),
        whole_href: address("whole", "true"),
        made: filter.made.map(|made| localizer.count("org-performances-made", made)),
        has_hall,
        needs_payouts: setup::needs_payouts(&organizer),
        covers_event,
        shows_sales,
        twice: find_hall_conflicts(&organizer, id),
        outdated: OutdatedMaps::of_event(&organizer, id),
        here: here.clone(),
        request: random_token(),
    };
    match page.is_whole {
        true => performance_table::stream_all_rows(&organizer.page_context, &page, frame, performances),
        false => organizer.render(&page),
    }
}
