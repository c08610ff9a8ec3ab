//! `/organizer/venues/{id}/office`: a venue's till and door staff, branches and allotments.
//!
//! The scripts (`assets/office/`) load each section separately, so an offline branch does not block the rest
//! of the page.

use askama::Template;
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::extract::Id;
use marquee_ledger::{OfficeId, VenueId};

use super::super::web::visit::{NavItem, PageContext, PageLayout};
use super::access::OrganizerContext;

#[derive(Template)]
#[template(path = "organizer/office.html")]
struct BoxOfficePage {
    frame: PageLayout,
    office: OfficeId,
    venue_id: VenueId,
    venue: String,
}

/// Shows the box office of one of the organizer's venues.
pub(super) async fn show_box_office(
    page_context: PageContext,
    Id(id): Id<VenueId>,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize(page_context)?;
    let venue = organizer.load_venue(id)?;
    organizer.page_context.render(&BoxOfficePage {
        frame: organizer.page_context.layout(NavItem::Organize),
        office: OfficeId::for_venue(id.partition()),
        venue_id: id,
        venue: venue.facts.name.clone(),
    })
}
