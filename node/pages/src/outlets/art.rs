//! Generated posters and backdrops. Pages ask for them with the version of their subject, so caches may keep them long.

use std::sync::Arc;

use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use marquee_http::extract::Id;
use marquee_http::{App, Problem};
use marquee_ledger::{EventId, VenueId};
use marquee_print::art::Subject;
use marquee_state::catalog::entity::Event;

pub(crate) async fn event_poster(State(app): State<App>, Id(id): Id<EventId>) -> Result<Response, Problem> {
    Ok(served(subject(&*event(&app, id)?).poster()))
}

pub(crate) async fn event_backdrop(State(app): State<App>, Id(id): Id<EventId>) -> Result<Response, Problem> {
    Ok(served(subject(&*event(&app, id)?).backdrop()))
}

pub(crate) async fn venue_backdrop(State(app): State<App>, Id(id): Id<VenueId>) -> Result<Response, Problem> {
    let venue = app.replica.catalog_copy().read().venue(id).cloned();
    let facts = &venue.as_ref().ok_or_else(|| Problem::not_found("venue"))?.facts;
    // Houses are named after lakes and streets: only their kind chooses the motif.
    Ok(served(Subject { kind: facts.kind.word(), title: "", id: id.0 }.backdrop()))
}

/// What an event's art is made of.
pub(crate) fn subject(event: &Event) -> Subject<'_> {
    Subject { kind: event.facts.kind.word(), title: &event.facts.title, id: event.id.0 }
}

fn event(app: &App, id: EventId) -> Result<Arc<Event>, Problem> {
    app.replica.catalog_copy().read().event(id).cloned().ok_or_else(|| Problem::not_found("event"))
}

fn served(svg: String) -> Response {
    ([(header::CONTENT_TYPE, "image/svg+xml"), (header::CACHE_CONTROL, "public, max-age=86400")], svg)
        .into_response()
}
