//! `/organizer/events/{id}/pictures` and `/organizer/venues/{id}/pictures`: image management.
//!
//! The page contains the translations and the template of an image card. Its scripts (`assets/images/`)
//! call the API.

use askama::Template;
use axum::response::Response;
use marquee_http::extract::Id;
use marquee_images::{MEGAPIXELS_ANY_FORMAT, MEGAPIXELS_MAX, UPLOAD_BYTES_MAX};
use marquee_ledger::{EventId, VenueId};
use marquee_services::problem::Problem;
use marquee_state::catalog::validation::TEXT_CHARS_MAX;

use crate::back_office::access::OrganizerContext;
use crate::site::page_context::{NavItem, PageLayout};

#[derive(Template)]
#[template(path = "catalog/staff/images.html")]
struct ImagesPage {
    frame: PageLayout,
    /// Path of the public event or venue page. The API path and the organizer page's path are formed by
    /// adding a prefix to it.
    path: String,
    name: String,
    /// Performers who can have a portrait. `None` for a venue, which has no poster either.
    performers: Option<Vec<String>>,
    limits: String,
    bytes_max: usize,
    alt_chars_max: usize,
}

pub(crate) async fn show_event_images(
    organizer: OrganizerContext,
    Id(id): Id<EventId>,
) -> Result<Response, Problem> {
    let event = organizer.load_event(id)?;
    render_page(&organizer, format!("/events/{id}"), &event.facts.title, Some(event.facts.performers.clone()))
}

pub(crate) async fn show_venue_images(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
) -> Result<Response, Problem> {
    render_page(&organizer, format!("/venues/{id}"), &organizer.load_venue(id)?.facts.name, None)
}

fn render_page(
    organizer: &OrganizerContext,
    path: String,
    name: &str,
    performers: Option<Vec<String>>,
) -> Result<Response, Problem> {
    organizer.render(&ImagesPage {
        frame: organizer.layout(NavItem::Organize),
        path,
        name: name.to_owned(),
        performers,
        limits: organizer.localizer.texts().with3(
            "album-limits",
            ("megabytes", UPLOAD_BYTES_MAX >> 20),
            ("megapixels", MEGAPIXELS_ANY_FORMAT),
            ("baseline", MEGAPIXELS_MAX),
        ),
        bytes_max: UPLOAD_BYTES_MAX,
        alt_chars_max: TEXT_CHARS_MAX,
    })
}
