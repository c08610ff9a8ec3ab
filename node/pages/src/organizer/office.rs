//! `/organizer/venues/{id}/office`: a venue's till and door staff, branches and allotments.
//!
//! The scripts (`assets/office/`) load each section separately, so an offline branch does not block the rest
//! of the page.

use askama::Template;
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::extract::Id;
use marquee_ledger::{OfficeId, VenueId};

use super::super::visit::{Frame, Here, Visit};
use super::rights::Desk;

#[derive(Template)]
#[template(path = "organizer/office.html")]
struct OfficePage {
    frame: Frame,
    office: OfficeId,
    venue_id: VenueId,
    venue: String,
}

/// Shows the box office of one of the organizer's venues.
pub(super) async fn office(visit: Visit, Id(id): Id<VenueId>) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let venue = desk.venue(id)?;
    desk.visit.show(&OfficePage {
        frame: desk.visit.frame(Here::Organize),
        office: OfficeId::own(id.partition()),
        venue_id: id,
        venue: venue.facts.name.clone(),
    })
}
