//! The seat map editor, and the page that takes a performance's seats off sale.
//!
//! The page contains only the toolbar and an empty canvas. Its scripts (`assets/editor/`) load the hall
//! through the API and save it with the version they loaded, so concurrent edits are never silently
//! overwritten.

use askama::Template;
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::extract::Id;
use marquee_ledger::{HallId, PerformanceId, VenueId};
use marquee_texts::When;

use super::super::visit::{Frame, Here, Visit};
use super::rights::Desk;

#[derive(Template)]
#[template(path = "organizer/hall.html")]
struct HallPage {
    frame: Frame,
    /// Empty for a new hall.
    hall_id: String,
    venue_id: String,
    venue: String,
    name: String,
}

#[derive(Template)]
#[template(path = "organizer/kills.html")]
struct KillsPage {
    frame: Frame,
    performance_id: String,
    title: String,
    when: When,
    hall: String,
}

/// Shows the editor for a new hall in a venue.
pub(super) async fn blank(visit: Visit, Id(id): Id<VenueId>) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let venue = desk.venue(id)?;
    desk.visit.show(&HallPage {
        frame: desk.visit.frame(Here::Organize),
        hall_id: String::new(),
        venue_id: id.to_string(),
        venue: venue.facts.name.clone(),
        name: String::new(),
    })
}

/// Shows the editor for an existing hall.
pub(super) async fn hall(visit: Visit, Id(id): Id<HallId>) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let hall = desk.visit.app.replica.catalog_copy().read().hall(id).cloned();
    let hall = hall.ok_or_else(|| Problem::not_found("hall"))?;
    // A hall belongs to the owner of its venue.
    let venue = desk.venue(hall.venue)?;
    desk.visit.show(&HallPage {
        frame: desk.visit.frame(Here::Organize),
        hall_id: id.to_string(),
        venue_id: hall.venue.to_string(),
        venue: venue.facts.name.clone(),
        name: hall.name.clone(),
    })
}

/// Shows the page for taking a performance's seats off sale and releasing them.
pub(super) async fn kills(visit: Visit, Id(id): Id<PerformanceId>) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let showing = desk.showing(id)?;
    let frame = desk.visit.frame(Here::Organize);
    let now_ms = desk.visit.app.now_ms();
    desk.visit.show(&KillsPage {
        performance_id: id.to_string(),
        title: showing.event.facts.title.clone(),
        when: frame.texts().when(showing.performance.schedule.starts_at_ms, &showing.zone, now_ms),
        hall: showing.hall.name.clone(),
        frame,
    })
}
