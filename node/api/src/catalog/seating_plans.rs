//! Import and export of halls as pretix seating plans.

use axum::extract::State;
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use marquee_formats::drawing::Drawing;
use marquee_formats::import::pointer_line_column;
use marquee_formats::pretix::{self, ImportedSeatingPlan, LostFeatures};
use marquee_http::catalog::hall_body::{HallBody, run_blocking};
use marquee_http::catalog::layout_cache::{HallLayoutCache, LayoutFormat, SerializedLayout};
use marquee_http::extract::{Access, Id, IdempotencyKey, IfMatch, IfNoneMatch, Query, RawBody, parse_json};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::{HallId, VenueId};
use marquee_services::catalog::CatalogWriter;
use marquee_services::problem::{Problem, kinds};
use marquee_state::catalog::SeatMap;
use marquee_state::catalog::command::Action;
use marquee_state::catalog::validation::FieldFault;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::catalog::halls::SeatMapQuery;
use crate::catalog::organizer_access::{created_response, updated_response};

/// Response header that counts the hall features missing from an exported plan.
const LEFT_OUT_HEADER: HeaderName = HeaderName::from_static("x-left-out");

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::HALL_PLAN, api_handler!(export_seating_plan))
        .api_route(&routes::HALL_PLAN_PUT, api_handler!(replace_seating_plan))
        .api_route(&routes::VENUE_HALL_PLANS, api_handler!(create_hall_from_plan))
}

/// The dry-run option of a plan import.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct DryRunQuery {
    /// Validate the plan and return a preview without saving anything.
    #[serde(default)]
    dry_run: bool,
}

/// Options for creating a hall from a plan.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct PlanImportQuery {
    /// Name of the hall. Defaults to the plan's name.
    name: Option<String>,
    /// Your own identifier for the hall, unique among your halls.
    key: Option<String>,
    /// Validate the plan and return a preview without saving anything.
    #[serde(default)]
    dry_run: bool,
}

/// The preview of a plan import.
#[derive(Debug, Serialize, ToSchema)]
struct PlanPreview {
    /// The plan's name.
    name: String,
    /// Number of seats in the plan.
    seats: usize,
    /// Parts of the plan that cannot be imported.
    left_out: Vec<ImportNote>,
    /// Notes on hall features that a plan cannot express, and on values that were reinterpreted.
    notes: Vec<ImportNote>,
    /// The resulting seat map.
    seat_map: Drawing,
}

/// A hall imported from a plan.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = HallOfPlan)]
struct ImportedHallBody {
    #[serde(flatten)]
    hall: HallBody,
    /// Parts of the plan that were not imported.
    left_out: Vec<ImportNote>,
    /// Further notes on the import.
    notes: Vec<ImportNote>,
}

/// The changed hall, or a preview for a dry run.
#[derive(Serialize, ToSchema)]
#[serde(untagged)]
#[allow(dead_code, reason = "only describes the response")]
#[allow(clippy::large_enum_variant, reason = "never constructed")]
#[schema(as = PlanReplacement)]
enum ReplacePlanResponse {
    Hall(ImportedHallBody),
    Preview(PlanPreview),
}

/// A note about one part of a plan.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = LeftOut)]
struct ImportNote {
    /// JSON pointer to that part.
    #[schema(example = "/zones/0/areas/1")]
    pointer: String,
    /// Text of the note.
    detail: String,
}

/// Export a hall as a pretix seating plan
///
/// The output follows pretix's `seating-plan.schema.json`. In that format, accessible seats become ordinary
/// seats and general-admission areas are only shapes. `X-Left-Out` counts the features that the plan cannot
/// express.
#[utoipa::path(
    operation_id = "export_seating_plan",
    get, path = routes::HALL_PLAN.path, tag = "catalog",
    params(("id" = String, Path, description = "The hall's id"), SeatMapQuery),
    responses((status = 200, description = "The plan", body = Object, headers(
        ("X-Left-Out" = String, description = "Features missing from the plan, if any: `accessible=4, companion=4, restricted_view=2, \
         standing=1000`"),
    ))),
)]
async fn export_seating_plan(
    State(app): State<App>,
    Id(id): Id<HallId>,
    Query(query): Query<SeatMapQuery>,
    has: IfNoneMatch,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let write = |map: &SeatMap, name: &str| {
        let counts = LostFeatures::from_seat_map(map).counts();
        let words: Vec<String> = counts.into_iter().map(|(name, count)| format!("{name}={count}")).collect();
        let left_out = HeaderValue::from_str(&words.join(", ")).ok().filter(|_value| !words.is_empty());
        let json = serde_json::to_vec(&pretix::write(name, map))?;
        Ok(SerializedLayout { json, said: left_out.map(|value| (LEFT_OUT_HEADER, value)) })
    };
    HallLayoutCache::respond(app, id, (query.version, LayoutFormat::Pretix), (has, headers), write).await
}

/// Replace a hall's seat map with a pretix seating plan
///
/// Every error in the plan is reported with its JSON pointer and line number. Existing performances keep
/// their seat map version.
#[utoipa::path(
    operation_id = "replace_seating_plan",
    put, path = routes::HALL_PLAN_PUT.path, tag = "organizing", request_body = Object,
    params(
        ("id" = String, Path, description = "The hall's id"),
        ("If-Match" = String, Header, description = "The hall's ETag"),
        DryRunQuery,
    ),
    responses((status = 200, description = "The updated hall, or a `PlanPreview` with `dry_run`", body = ReplacePlanResponse)),
)]
async fn replace_seating_plan(
    State(app): State<App>,
    Id(id): Id<HallId>,
    Access(grant): Access,
    if_match: IfMatch,
    key: IdempotencyKey,
    Query(query): Query<DryRunQuery>,
    RawBody(body): RawBody,
) -> Result<Response, Problem> {
    let writer = CatalogWriter::for_grant(&app.replica, &grant);
    let plan = parse_plan(body).await?;
    if query.dry_run {
        return Ok(axum::Json(PlanPreview::from(plan)).into_response());
    }
    let action = Action::PutSeatMap { hall: id, version: if_match.version(), seat_map: Box::new(plan.map) };
    writer.write(key.key(), action).await?;
    let hall = HallBody::load(&app, id)?;
    Ok(updated_response(hall.version, ImportedHallBody::new(hall, plan.left_out, plan.notes)))
}

/// Create a hall from a pretix seating plan
///
/// Every error in the plan is reported with its JSON pointer and line number.
#[utoipa::path(
    operation_id = "create_hall_from_seating_plan",
    post, path = routes::VENUE_HALL_PLANS.path, tag = "organizing", request_body = Object,
    params(("id" = String, Path, description = "The venue's id"), PlanImportQuery),
    responses(
        (status = 201, description = "The new hall", body = ImportedHallBody),
        (status = 200, description = "The preview, with `dry_run`", body = PlanPreview),
    ),
)]
async fn create_hall_from_plan(
    State(app): State<App>,
    Id(venue): Id<VenueId>,
    Access(grant): Access,
    key: IdempotencyKey,
    Query(called): Query<PlanImportQuery>,
    RawBody(body): RawBody,
) -> Result<Response, Problem> {
    let writer = CatalogWriter::for_grant(&app.replica, &grant);
    let plan = parse_plan(body).await?;
    if called.dry_run {
        return Ok((StatusCode::OK, axum::Json(PlanPreview::from(plan))).into_response());
    }
    let name = called.name.unwrap_or(plan.name);
    let action = Action::CreateHall { venue, key: called.key, name, seat_map: Box::new(plan.map) };
    let created = writer.create(key.key(), action).await?;
    let id = created.hall().ok_or_else(|| Problem::unexpected(&created))?;
    let hall = HallBody::load(&app, id)?;
    let path = routes::HALL.path.replace("{id}", &id.to_string());
    Ok(created_response(&path, hall.version, ImportedHallBody::new(hall, plan.left_out, plan.notes)))
}

/// Parses a plan on the blocking pool, because a stadium plan is slow to parse.
async fn parse_plan(body: Bytes) -> Result<ImportedSeatingPlan, Problem> {
    run_blocking(move || {
        let document: pretix::PlanDocument = parse_json(&body)?;
        document.read().map_err(|faults| {
            let text = String::from_utf8_lossy(&body);
            let notify = |problem: Problem, fault: FieldFault| {
                let (line, _column) = pointer_line_column(&text, &fault.pointer);
                problem.with_field_error_at(line, fault.pointer, fault.detail)
            };
            faults.into_iter().fold(Problem::new(kinds::INVALID), notify)
        })
    })
    .await
}

impl From<ImportedSeatingPlan> for PlanPreview {
    fn from(plan: ImportedSeatingPlan) -> Self {
        Self {
            name: plan.name,
            seats: plan.map.seats.len(),
            left_out: to_import_notes(plan.left_out),
            notes: to_import_notes(plan.notes),
            seat_map: plan.drawing,
        }
    }
}

impl ImportedHallBody {
    fn new(hall: HallBody, left_out: Vec<FieldFault>, notes: Vec<FieldFault>) -> Self {
        Self { hall, left_out: to_import_notes(left_out), notes: to_import_notes(notes) }
    }
}

fn to_import_notes(faults: Vec<FieldFault>) -> Vec<ImportNote> {
    faults.into_iter().map(|fault| ImportNote { pointer: fault.pointer, detail: fault.detail }).collect()
}
