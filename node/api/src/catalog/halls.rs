//! Halls and their seat maps.

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use marquee_formats::drawing::{Drawing, build_seat_map, to_drawing};
use marquee_http::caches::shared_cache::{unversioned_response, versioned_response};
use marquee_http::catalog::hall_body::{HallBody, run_blocking};
use marquee_http::catalog::layout_cache::{HallLayoutCache, LayoutFormat, SerializedLayout};
use marquee_http::extract::{Access, Id, IdempotencyKey, IfMatch, IfNoneMatch, Json, PagedList, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::{HallId, VenueId};
use marquee_services::catalog::CatalogWriter;
use marquee_services::problem::{Problem, kinds};
use marquee_state::catalog::SeatMap;
use marquee_state::catalog::command::Action;
use marquee_state::catalog::validation::{KEY_CHARS_MAX, TEXT_CHARS_MAX};
use serde::Deserialize;
use utoipa::ToSchema;

use crate::catalog::organizer_access::{created_response, expected_version, updated_response, validate_form};
use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::VENUE_HALLS, api_handler!(list_halls))
        .api_route(&routes::VENUE_HALLS_POST, api_handler!(create_hall))
        .api_route(&routes::HALL, api_handler!(read_hall))
        .api_route(&routes::HALL_PUT, api_handler!(rename_hall))
        .api_route(&routes::HALL_DELETE, api_handler!(delete_hall))
        .api_route(&routes::HALL_SEAT_MAP, api_handler!(read_seat_map))
        .api_route(&routes::HALL_SEAT_MAP_PUT, api_handler!(put_seat_map))
}

/// Details of a new hall.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct HallForm {
    /// Your own identifier for the hall, unique among your halls.
    #[serde(default)]
    key: Option<String>,
    /// Name of the hall.
    #[schema(example = "Main hall")]
    name: String,
    /// The seating layout.
    seat_map: Drawing,
}

constraints!(HallForm { key: non_blank_line(KEY_CHARS_MAX), name: non_blank_line(TEXT_CHARS_MAX) });

/// A new name for a hall.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = HallName)]
pub(crate) struct RenameHallForm {
    /// Name of the hall.
    #[schema(example = "Great hall")]
    name: String,
}

constraints!(RenameHallForm { name: non_blank_line(TEXT_CHARS_MAX) });

/// Selects a seat map version and format.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct SeatMapQuery {
    /// Seat map version. Defaults to the latest.
    pub(crate) version: Option<u32>,
    /// Return the original drawing with its blocks and tables, if it was stored, instead of individual seats.
    #[serde(default)]
    pub(crate) as_drawn: bool,
}

/// List a venue's halls
#[utoipa::path(
    operation_id = "list_halls",
    get, path = routes::VENUE_HALLS.path, tag = "catalog", params(("id" = String, Path, description = "The venue's id")),
    responses((status = 200, description = "All halls of the venue", body = PagedList<HallBody>)),
)]
async fn list_halls(
    State(app): State<App>,
    Id(id): Id<VenueId>,
    has: IfNoneMatch,
) -> Result<Response, Problem> {
    let list = {
        let index = app.replica.catalog_cache().read();
        index.venue(id).ok_or_else(|| Problem::new(kinds::UNKNOWN_VENUE))?;
        PagedList::new(index.halls_of(id).map(|hall| HallBody::new(hall)).collect(), None::<()>)
    };
    unversioned_response(&has, &list)
}

/// Create a hall
///
/// The seat map is a drawing made of blocks of rows, tables, stadium bowls, general-admission areas or
/// individual seats.
#[utoipa::path(
    operation_id = "create_hall",
    post, path = routes::VENUE_HALLS_POST.path, tag = "organizing", request_body = HallForm,
    params(("id" = String, Path, description = "The venue's id")),
    responses((status = 201, description = "The new hall", body = HallBody)),
)]
async fn create_hall(
    State(app): State<App>,
    Id(venue): Id<VenueId>,
    Access(grant): Access,
    key: IdempotencyKey,
    Json(form): Json<HallForm>,
) -> Result<Response, Problem> {
    let writer = CatalogWriter::for_grant(&app.replica, &grant);
    let seat_map = Box::new(validate_drawing(form.seat_map, "/seat_map").await?);
    submit_new_hall(
        &app,
        &writer,
        &key,
        Action::CreateHall { venue, key: form.key, name: form.name, seat_map },
    )
    .await
}

/// Creates a hall and returns the 201 response.
pub(crate) async fn submit_new_hall(
    app: &App,
    writer: &CatalogWriter,
    key: &IdempotencyKey,
    action: Action,
) -> Result<Response, Problem> {
    let created = writer.create(key.key(), action).await?;
    let id = created.hall().ok_or_else(|| Problem::unexpected(&created))?;
    let body = HallBody::load(app, id)?;
    Ok(created_response(&routes::HALL.path.replace("{id}", &id.to_string()), body.version, body))
}

/// Get a hall
#[utoipa::path(
    operation_id = "read_hall",
    get, path = routes::HALL.path, tag = "catalog", params(("id" = String, Path, description = "The hall's id")),
    responses((status = 200, description = "The hall", body = HallBody)),
)]
async fn read_hall(
    State(app): State<App>,
    Id(id): Id<HallId>,
    has: IfNoneMatch,
) -> Result<Response, Problem> {
    let body = HallBody::load(&app, id)?;
    versioned_response(&has, body.version, &body)
}

/// Rename a hall
#[utoipa::path(
    operation_id = "rename_hall",
    put, path = routes::HALL_PUT.path, tag = "organizing", request_body = RenameHallForm,
    params(("id" = String, Path, description = "The hall's id"), ("If-Match" = String, Header, description = "The hall's current ETag")),
    responses((status = 200, description = "The renamed hall", body = HallBody)),
)]
async fn rename_hall(
    State(app): State<App>,
    Id(id): Id<HallId>,
    Access(grant): Access,
    if_match: IfMatch,
    key: IdempotencyKey,
    Json(form): Json<RenameHallForm>,
) -> Result<Response, Problem> {
    let rename = Action::RenameHall { hall: id, version: if_match.version(), name: form.name };
    submit_hall_change(&app, &CatalogWriter::for_grant(&app.replica, &grant), &key, id, rename).await
}

/// Applies a change to a hall and returns the updated hall.
pub(crate) async fn submit_hall_change(
    app: &App,
    writer: &CatalogWriter,
    key: &IdempotencyKey,
    id: HallId,
    action: Action,
) -> Result<Response, Problem> {
    writer.write(key.key(), action).await?;
    let body = HallBody::load(app, id)?;
    Ok(updated_response(body.version, body))
}

/// Delete a hall
///
/// Fails while the hall has performances.
#[utoipa::path(
    operation_id = "delete_hall",
    delete, path = routes::HALL_DELETE.path, tag = "organizing", params(("id" = String, Path, description = "The hall's id")),
    responses((status = 204, description = "The hall was deleted")),
)]
async fn delete_hall(
    State(app): State<App>,
    Id(id): Id<HallId>,
    Access(grant): Access,
    if_match: Option<IfMatch>,
    key: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    let delete = Action::DeleteHall { hall: id, version: expected_version(if_match) };
    CatalogWriter::for_grant(&app.replica, &grant).write(key.key(), delete).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Get a hall's seat map
///
/// Lists every seat individually, in a form that you can edit and send back. The `ETag` is valid for updating
/// the hall.
#[utoipa::path(
    get, path = routes::HALL_SEAT_MAP.path, tag = "catalog",
    params(("id" = String, Path, description = "The hall's id"), SeatMapQuery),
    responses((status = 200, description = "The seat map", body = Drawing)),
)]
async fn read_seat_map(
    State(app): State<App>,
    Id(id): Id<HallId>,
    Query(query): Query<SeatMapQuery>,
    has: IfNoneMatch,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let form = if query.as_drawn { LayoutFormat::Drawn } else { LayoutFormat::Traced };
    HallLayoutCache::respond(app, id, (query.version, form), (has, headers), move |map, _name| {
        let kept = map.drawing.as_deref().filter(|_json| query.as_drawn);
        let kept = kept.and_then(|json| serde_json::from_str::<Drawing>(json).ok());
        serde_json::to_vec(&kept.unwrap_or_else(|| to_drawing(map))).map(SerializedLayout::from)
    })
    .await
}

/// Replace a hall's seat map
///
/// Creates a new version. Existing performances keep their version; see a performance's `seat_map_version`.
#[utoipa::path(
    put, path = routes::HALL_SEAT_MAP_PUT.path, tag = "organizing", request_body = Drawing,
    params(("id" = String, Path, description = "The hall's id"), ("If-Match" = String, Header, description = "The hall's ETag")),
    responses((status = 200, description = "The hall with its seat map's version", body = HallBody)),
)]
async fn put_seat_map(
    State(app): State<App>,
    Id(id): Id<HallId>,
    Access(grant): Access,
    if_match: IfMatch,
    key: IdempotencyKey,
    Json(drawing): Json<Drawing>,
) -> Result<Response, Problem> {
    let writer = CatalogWriter::for_grant(&app.replica, &grant);
    let seat_map = Box::new(validate_drawing(drawing, "").await?);
    let action = Action::PutSeatMap { hall: id, version: if_match.version(), seat_map };
    submit_hall_change(&app, &writer, &key, id, action).await
}

async fn validate_drawing(drawing: Drawing, pointer: &'static str) -> Result<SeatMap, Problem> {
    run_blocking(move || validate_form(|faults| build_seat_map(&drawing, pointer, faults))).await
}
