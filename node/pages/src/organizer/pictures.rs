//! `/organizer/events/{id}/pictures` and `/organizer/venues/{id}/pictures`: image management.
//!
//! The page contains the translations and the template of an image card. Its scripts (`assets/pictures/`)
//! call the API.

use askama::Template;
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::extract::Id;
use marquee_ledger::{EventId, VenueId};
use marquee_services::pictures::{MEGAPIXELS_MAX, UPLOAD_BYTES_MAX};
use marquee_state::catalog::checks::TEXT_CHARS_MAX;

use super::super::visit::{Frame, Here, Visit};
use super::rights::Desk;

#[derive(Template)]
#[template(path = "organizer/pictures.html")]
struct PicturesPage {
    frame: Frame,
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

pub(super) async fn of_event(visit: Visit, Id(id): Id<EventId>) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let event = desk.event(id)?;
    show(&desk, format!("/events/{id}"), &event.facts.title, Some(event.facts.performers.clone()))
}

pub(super) async fn of_venue(visit: Visit, Id(id): Id<VenueId>) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    show(&desk, format!("/venues/{id}"), &desk.venue(id)?.facts.name, None)
}

fn show(desk: &Desk, path: String, name: &str, performers: Option<Vec<String>>) -> Result<Response, Problem> {
    let (megabytes, megapixels) = ((UPLOAD_BYTES_MAX >> 20).to_string(), MEGAPIXELS_MAX.to_string());
    desk.visit.show(&PicturesPage {
        frame: desk.visit.frame(Here::Organize),
        path,
        name: name.to_owned(),
        performers,
        limits: desk.say.with2("album-limits", "megabytes", &megabytes, "megapixels", &megapixels),
        bytes_max: UPLOAD_BYTES_MAX,
        alt_chars_max: TEXT_CHARS_MAX,
    })
}
