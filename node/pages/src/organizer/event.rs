//! `/organizer/events/{id}`: an event with its performances. The cost of a page depends only on the rows it
//! shows, and the full list is streamed.

use std::time::Duration;

use askama::Template;
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::extract::{Id, Page, Query, cursor_of};
use marquee_http::programme::preview_path;
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{EventId, PerformanceId};
use marquee_services::selling::books::counted::Of;
use marquee_state::catalog::Performance;
use serde::Deserialize;

use super::super::visit::{Frame, Here, Visit};
use super::dates::{self, DATES, Row, Shown, Wanted};
use super::programme::EventPanel;
use super::rights::Desk;
use super::shown::{Crumb, amounts};

/// Timeout for computing the event's revenue.
const COUNT_WAIT: Duration = Duration::from_millis(150);

/// Number of upcoming performances checked for hall conflicts, and number of conflicts listed.
const TWICE_LOOKED: usize = 2_000;
const TWICE_TOLD: usize = 10;

#[derive(Template)]
#[template(path = "organizer/event.html")]
struct EventPage {
    frame: Frame,
    trail: Vec<Crumb>,
    here: String,
    public_href: String,
    analytics_href: String,
    title: String,
    kind: String,
    /// `None` while it is still being computed.
    takings: Option<TakingsView>,
    panel: EventPanel,
    dates_count: String,
    filter: FilterView,
    rows: Vec<Row>,
    /// Whether this is the full list, whose rows are streamed after the page is rendered.
    is_whole: bool,
    next: Option<String>,
    /// Link to the full list.
    whole_href: String,
    /// Confirmation with the number of performances just created.
    made: Option<String>,
    /// A summary with the number of hall conflicts, and the first few of them.
    twice: Option<(String, Vec<String>)>,
    /// Whether the organizer has a hall.
    has_hall: bool,
}

struct TakingsView {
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
pub(super) struct Filter {
    from: String,
    show: String,
    /// Whether to list all performances on one page.
    whole: bool,
    made: Option<u64>,
}

/// Finds upcoming performances that overlap another one in the same hall without being marked as sharing it.
fn hall_twice(desk: &Desk, event: EventId) -> Option<(String, Vec<String>)> {
    let say = &desk.say;
    let catalog = desk.visit.app.replica.catalog_copy().read();
    let ahead = catalog.ahead_of(event, say.now_ms()).take(TWICE_LOOKED);
    let other = |shown: &std::sync::Arc<Performance>| {
        let (hall, schedule) = (catalog.hall(shown.hall)?, shown.schedule);
        let is_meant = schedule.shares_hall() || shown.status == PerformanceStatus::Cancelled;
        let (from_ms, until_ms) = (schedule.starts_at_ms, schedule.hall_until_ms());
        let other = catalog.in_hall(hall, Some(shown.id), from_ms, until_ms).filter(|_other| !is_meant)?;
        // An overlap is intended if either performance is marked as sharing the hall.
        let title =
            &catalog.event_or_draft(other.event).filter(|_event| !other.schedule.shares_hall())?.facts.title;
        Some(format!("{}: {title}", say.when(from_ms, &catalog.zone(shown.venue)).text))
    };
    let mut dates: Vec<String> = ahead.filter_map(other).collect();
    let count = dates.len();
    dates.truncate(TWICE_TOLD);
    (count > 0).then(|| (say.count("org-hall-twice", count as u64), dates))
}

/// Shows an event with its performances.
pub(super) async fn event(
    visit: Visit,
    Id(id): Id<EventId>,
    Query(filter): Query<Filter>,
    page: Page,
) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let event = desk.event(id)?;
    let say = desk.say;
    let shown = Shown::of(&filter.show);
    let after = page.position::<(u64, PerformanceId)>()?;
    let most = if filter.whole { usize::MAX } else { DATES };
    let ((performances, more), fault, dates_count, has_hall) = {
        let catalog = desk.visit.app.replica.catalog_copy().read();
        let (from_ms, fault) = match dates::from_of(&catalog, id, &filter.from) {
            Ok(from_ms) => (from_ms.unwrap_or_else(|| shown.begins_ms(say.now_ms())), None),
            Err(()) => (shown.begins_ms(say.now_ms()), Some(say.t("org-filter-from-fault"))),
        };
        let own = |owner| desk.is_shown(owner);
        let has_hall = catalog.halls().any(|hall| own(hall.stamp.owner));
        (
            dates::walk(&catalog, &Wanted { event: id, shown, from_ms, after, now_ms: say.now_ms() }, most),
            fault,
            catalog.performances_of(id).count(),
            has_hall,
        )
    };
    let rows = if filter.whole { Vec::new() } else { dates::rows(&desk.visit.app, &say, &performances)? };
    let takings = desk.visit.app.selling.takings(Of::Event(id), COUNT_WAIT).await;
    let currency = performances.first().map(|performance| performance.sale.currency);
    let here = format!("/organizer/events/{id}");
    let last = performances.last().filter(|_last| more);
    let next = last.and_then(|last| cursor_of((last.schedule.starts_at_ms, last.id)));
    let frame = desk.visit.frame(Here::Organize);
    let address = |name: &str, value: &str| {
        let mut query = form_urlencoded::Serializer::new(String::new());
        query.append_pair("show", shown.word()).append_pair("from", &filter.from);
        format!("{here}?{}", query.append_pair(name, value).finish())
    };
    let page = EventPage {
        frame: frame.clone(),
        trail: vec![Crumb::desk(&say)],
        public_href: preview_path(&event).unwrap_or_else(|| format!("/events/{id}")),
        analytics_href: format!("/organizer/analytics?event={id}"),
        title: event.facts.title.clone(),
        kind: say.kind(event.facts.kind),
        takings: takings.map(|takings| TakingsView {
            revenue: amounts(&say, &takings, currency, |sums| sums.net),
            refunded: amounts(&say, &takings, currency, |sums| sums.refunded),
            tickets: say.number(takings.tickets),
            orders: say.number(takings.booked),
        }),
        panel: EventPanel::new(&desk, &event),
        dates_count: say.count("org-dates-all", dates_count as u64),
        filter: FilterView {
            shown: Shown::ALL.map(|each| (each.word(), each.name(&say), each == shown)).into(),
            fault,
            from: filter.from.clone(),
        },
        rows,
        is_whole: filter.whole && !performances.is_empty(),
        next: next.map(|cursor| address("cursor", &cursor)),
        whole_href: address("whole", "true"),
        made: filter.made.map(|made| say.count("org-performances-made", made)),
        has_hall,
        twice: hall_twice(&desk, id),
        here: here.clone(),
    };
    match page.is_whole {
        true => dates::show_all(&desk.visit, &page, frame, performances),
        false => desk.visit.show(&page),
    }
}
