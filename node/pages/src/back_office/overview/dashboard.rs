//! `/organizer`, the Today page: recent sales, what needs attention, and today's performances.

use askama::Template;
use axum::response::Response;
use marquee_cluster::queries::indexed::Gaps;
use marquee_http::extract::{Pagination, Query, encode_cursor};
use marquee_services::problem::Problem;
use marquee_services::reports::figures::SeatStatusCounts;
use marquee_state::catalog::entity::Performance;
use marquee_state::organizations::Permission;
use marquee_texts::FormattedTime;
use marquee_views::catalog::display_text::format_venue_and_hall;
use serde::Deserialize;

use super::attention::{self, AttentionGroup};
use super::today::{self, RecentSales, TodayRow};
use crate::back_office::access::OrganizerContext;
use crate::back_office::view_models::OccupancyBar;
use crate::site::page_context::{NavItem, PageLayout, redirect_to};

#[derive(Template)]
#[template(path = "back_office/dashboard.html")]
struct DashboardPage {
    frame: PageLayout,
    sees_all: bool,
    attention: Vec<AttentionGroup>,
    today: Vec<TodayRow>,
    more_today: Option<String>,
    sales: Option<RecentSales>,
    gaps: Gaps,
    needs_setup: bool,
}

pub(crate) struct UpcomingPerformanceRow {
    pub(crate) href: String,
    pub(crate) when: FormattedTime,
    pub(crate) place: String,
    /// `None` if the member may not see sales.
    pub(crate) bar: Option<OccupancyBar>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct DashboardQuery {
    /// The number of today's performances on earlier pages.
    skip_today: usize,
}

/// Shows the Today page. A cursor belongs to the event list.
pub(crate) async fn show_dashboard(
    organizer: OrganizerContext,
    Query(query): Query<DashboardQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    if let Some(cursor) = page.decode_cursor::<usize>()?.and_then(encode_cursor) {
        return Ok(redirect_to(&format!("/organizer/events?cursor={cursor}")));
    }
    let frame = organizer.layout(NavItem::Organize);
    let needs_setup = frame.may_open("/organizer/setup") && !super::setup::is_complete(&organizer);
    let (items, today, (sales, gaps)) = tokio::join!(
        Box::pin(attention::list_items(&organizer, &frame)),
        Box::pin(today::list_performances(&organizer, query.skip_today)),
        Box::pin(today::sum_recent_sales(&organizer)),
    );
    let (today, has_more_today) = today?;
    organizer.render(&DashboardPage {
        frame,
        sees_all: organizer.is_operator(),
        attention: attention::group_by_kind(items),
        more_today: has_more_today
            .then(|| format!("/organizer?skip_today={}", query.skip_today + today.len())),
        today,
        sales,
        gaps,
        needs_setup,
    })
}

pub(crate) fn performance_row(
    organizer: &OrganizerContext,
    performance: &Performance,
    counts: Option<SeatStatusCounts>,
) -> UpcomingPerformanceRow {
    let bar =
        organizer.grant.has(Permission::ViewSales).then(|| OccupancyBar::new(&organizer.localizer, counts));
    // A performance's own page consists of sales figures.
    let subpage = if bar.is_some() { "" } else { "/orders" };
    let catalog = organizer.app.replica.catalog_cache().read();
    let zone = catalog.time_zone(performance.venue);
    let venue = catalog.venue(performance.venue).map_or("", |venue| venue.facts.name.as_str());
    let hall = catalog.hall(performance.hall).map_or("", |hall| hall.name.as_str());
    let place = format_venue_and_hall(venue, hall);
    UpcomingPerformanceRow {
        href: format!("/organizer/performances/{}{subpage}", performance.id),
        when: organizer.localizer.format_time(performance.schedule.starts_at_ms, &zone),
        place,
        bar,
    }
}
