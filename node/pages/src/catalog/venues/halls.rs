//! The seat map editor, and the page that takes a performance's seats off sale.
//!
//! The page contains only the toolbar and an empty canvas. Its scripts (`assets/editor/`) load the hall
//! through the API and save it with the version they loaded, so concurrent edits are never silently
//! overwritten.

use askama::Template;
use axum::response::Response;
use marquee_http::extract::Id;
use marquee_ledger::{HallId, PerformanceId, VenueId};
use marquee_services::problem::Problem;
use marquee_state::catalog::VenueKind;
use marquee_texts::FormattedTime;

use crate::back_office::access::OrganizerContext;
use crate::site::page_context::{NavItem, PageLayout};

#[derive(Template)]
#[template(path = "catalog/staff/hall.html")]
struct HallEditorPage {
    frame: PageLayout,
    /// Empty for a new hall.
    hall_id: String,
    venue_id: String,
    venue: String,
    name: String,
    stage_shape: &'static str,
}

#[derive(Template)]
#[template(path = "catalog/staff/kills.html")]
struct SeatKillsPage {
    frame: PageLayout,
    performance_id: String,
    title: String,
    when: FormattedTime,
    hall: String,
}

const fn default_stage_shape(kind: VenueKind) -> &'static str {
    if matches!(kind, VenueKind::Cinema) { "screen" } else { "stage" }
}

/// Shows the editor for a new hall in a venue.
pub(crate) async fn show_new_hall(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
) -> Result<Response, Problem> {
    let venue = organizer.load_venue(id)?;
    organizer.render(&HallEditorPage {
        frame: organizer.layout(NavItem::Organize),
        hall_id: String::new(),
        venue_id: id.to_string(),
        venue: venue.facts.name.clone(),
        name: String::new(),
        stage_shape: default_stage_shape(venue.facts.kind),
    })
}

/// Shows the editor for an existing hall.
pub(crate) async fn show_hall_editor(
    organizer: OrganizerContext,
    Id(id): Id<HallId>,
) -> Result<Response, Problem> {
    let hall = organizer.app.replica.catalog_cache().read().hall(id).cloned();
    let hall = hall.ok_or_else(|| Problem::not_found("hall"))?;
    // A hall belongs to the owner of its venue.
    let venue = organizer.load_venue(hall.venue)?;
    organizer.render(&HallEditorPage {
        frame: organizer.layout(NavItem::Organize),
        hall_id: id.to_string(),
        venue_id: hall.venue.to_string(),
        venue: venue.facts.name.clone(),
        name: hall.name.clone(),
        stage_shape: default_stage_shape(venue.facts.kind),
    })
}

/// Shows the page for taking a performance's seats off sale and releasing them.
pub(crate) async fn show_seat_kills(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
) -> Result<Response, Problem> {
    let details = organizer.load_performance(id)?;
    let frame = organizer.layout(NavItem::Organize);
    let now_ms = organizer.app.now_ms();
    organizer.render(&SeatKillsPage {
        performance_id: id.to_string(),
        title: details.event.facts.title.clone(),
        when: frame.texts().format_time(details.performance.schedule.starts_at_ms, &details.zone, now_ms),
        hall: details.hall.name.clone(),
        frame,
    })
}
