//! Generated posters and backdrops. Their URLs include the version of the event or venue, so they can be
//! cached for a long time.

use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use marquee_http::App;
use marquee_http::extract::{Id, Query};
use marquee_ledger::{EventId, VenueId};
use marquee_print::art::ArtworkSubject;
use marquee_services::problem::Problem;
use serde::Deserialize;

const PUBLIC_CACHE_CONTROL: &str = "public, max-age=86400";

/// Query with a draft's preview key.
#[derive(Deserialize)]
pub(crate) struct ArtworkQuery {
    #[serde(default)]
    key: String,
}

pub(crate) async fn event_poster(
    State(app): State<App>,
    Id(id): Id<EventId>,
    Query(link): Query<ArtworkQuery>,
) -> Result<Response, Problem> {
    serve_event_artwork(&app, id, &link, |subject| subject.poster())
}

pub(crate) async fn event_backdrop(
    State(app): State<App>,
    Id(id): Id<EventId>,
    Query(link): Query<ArtworkQuery>,
) -> Result<Response, Problem> {
    serve_event_artwork(&app, id, &link, |subject| subject.backdrop())
}

pub(crate) async fn venue_backdrop(State(app): State<App>, Id(id): Id<VenueId>) -> Result<Response, Problem> {
    let venue = app.replica.catalog_cache().read().venue(id).cloned();
    let facts = &venue.as_ref().ok_or_else(|| Problem::not_found("venue"))?.facts;
    // Choose the artwork by the venue's kind only. Names often mention lakes or streets, which would select
    // an unrelated scene.
    Ok(svg_response(
        ArtworkSubject { kind: facts.kind.word(), title: "", id: id.0 }.backdrop(),
        PUBLIC_CACHE_CONTROL,
    ))
}

fn serve_event_artwork(
    app: &App,
    id: EventId,
    link: &ArtworkQuery,
    paint: fn(ArtworkSubject<'_>) -> String,
) -> Result<Response, Problem> {
    let event = app.replica.catalog_cache().read().event_or_preview(id, &link.key).cloned();
    let event = event.ok_or_else(|| Problem::not_found("event"))?;
    let svg = paint(ArtworkSubject { kind: event.facts.kind.word(), title: &event.facts.title, id: id.0 });
    Ok(svg_response(svg, if event.is_draft() { "no-store" } else { PUBLIC_CACHE_CONTROL }))
}

fn svg_response(svg: String, caching: &'static str) -> Response {
    ([(header::CONTENT_TYPE, "image/svg+xml"), (header::CACHE_CONTROL, caching)], svg).into_response()
}
