//! Import and export of halls as pretix seating plans.

use axum::extract::State;
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use marquee_formats::drawing::Drawing;
use marquee_formats::import::place_of;
use marquee_formats::pretix::{self, Lost, Plan};
use marquee_ledger::{HallId, VenueId};
use marquee_state::catalog::SeatMap;
use marquee_state::catalog::checks::Fault;
use marquee_state::catalog::command::Action;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::drawn_halls::{Draft, DrawnHalls, Form};
use super::extract::{Caller, Id, Idempotency, IfMatch, IfNoneMatch, Query, RawBody, parse};
use super::halls::{HallBody, SeatMapQuery, blocking};
use super::organizing::{changed, made, writer};
use super::problem::Problem;
use super::routing::Routes;
use super::{App, kinds, routes};

/// Response header that counts the hall features missing from an exported plan.
const LEFT_OUT: HeaderName = HeaderName::from_static("x-left-out");

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::HALL_PLAN, routes!(read))
        .api(&routes::HALL_PLAN_PUT, routes!(put))
        .api(&routes::VENUE_HALL_PLANS, routes!(create))
}

/// The dry-run option of a plan import.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct DryRun {
    /// Validate the plan and return a preview without saving anything.
    #[serde(default)]
    dry_run: bool,
}

/// Options for creating a hall from a plan.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct Called {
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
    left_out: Vec<LeftOut>,
    /// Notes on hall features that a plan cannot express, and on values that were reinterpreted.
    notes: Vec<LeftOut>,
    /// The resulting seat map.
    seat_map: Drawing,
}

/// A hall imported from a plan.
#[derive(Debug, Serialize, ToSchema)]
struct HallOfPlan {
    #[serde(flatten)]
    hall: HallBody,
    /// Parts of the plan that were not imported.
    left_out: Vec<LeftOut>,
    /// Further notes on the import.
    notes: Vec<LeftOut>,
}

/// The changed hall, or a preview for a dry run.
#[derive(Serialize, ToSchema)]
#[serde(untagged)]
#[allow(dead_code, reason = "only describes the response")]
#[allow(clippy::large_enum_variant, reason = "never constructed")]
enum PlanReplacement {
    Hall(HallOfPlan),
    Preview(PlanPreview),
}

/// A note about one part of a plan.
#[derive(Debug, Serialize, ToSchema)]
struct LeftOut {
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
async fn read(
    State(app): State<App>,
    Id(id): Id<HallId>,
    Query(query): Query<SeatMapQuery>,
    has: IfNoneMatch,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let write = |map: &SeatMap, name: &str| {
        let counts = Lost::of(map).counts();
        let words: Vec<String> = counts.into_iter().map(|(name, count)| format!("{name}={count}")).collect();
        let left_out = HeaderValue::from_str(&words.join(", ")).ok().filter(|_value| !words.is_empty());
        let json = serde_json::to_vec(&pretix::write(name, map))?;
        Ok(Draft { json, said: left_out.map(|value| (LEFT_OUT, value)) })
    };
    DrawnHalls::answer(app, id, (query.version, Form::Pretix), (has, headers), write).await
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
        DryRun,
    ),
    responses((status = 200, description = "The updated hall, or a `PlanPreview` with `dry_run`", body = PlanReplacement)),
)]
async fn put(
    State(app): State<App>,
    Id(id): Id<HallId>,
    caller: Caller,
    if_match: IfMatch,
    key: Idempotency,
    Query(query): Query<DryRun>,
    RawBody(body): RawBody,
) -> Result<Response, Problem> {
    let writer = writer(&app, &caller)?;
    let plan = plan(body).await?;
    if query.dry_run {
        return Ok(axum::Json(PlanPreview::from(plan)).into_response());
    }
    let action = Action::PutSeatMap { hall: id, version: if_match.version(), seat_map: Box::new(plan.map) };
    writer.write(key.key(), action).await?;
    let hall = HallBody::of(&app, id)?;
    Ok(changed(hall.version, HallOfPlan::new(hall, plan.left_out, plan.notes)))
}

/// Create a hall from a pretix seating plan
///
/// Every error in the plan is reported with its JSON pointer and line number.
#[utoipa::path(
    operation_id = "create_hall_from_seating_plan",
    post, path = routes::VENUE_HALL_PLANS.path, tag = "organizing", request_body = Object,
    params(("id" = String, Path, description = "The venue's id"), Called),
    responses(
        (status = 201, description = "The new hall", body = HallOfPlan),
        (status = 200, description = "The preview, with `dry_run`", body = PlanPreview),
    ),
)]
async fn create(
    State(app): State<App>,
    Id(venue): Id<VenueId>,
    caller: Caller,
    key: Idempotency,
    Query(called): Query<Called>,
    RawBody(body): RawBody,
) -> Result<Response, Problem> {
    let writer = writer(&app, &caller)?;
    let plan = plan(body).await?;
    if called.dry_run {
        return Ok((StatusCode::OK, axum::Json(PlanPreview::from(plan))).into_response());
    }
    let name = called.name.unwrap_or(plan.name);
    let action = Action::CreateHall { venue, key: called.key, name, seat_map: Box::new(plan.map) };
    let created = writer.create(key.key(), action).await?;
    let id = created.hall().ok_or_else(|| Problem::unexpected(&created))?;
    let hall = HallBody::of(&app, id)?;
    let path = routes::HALL.path.replace("{id}", &id.to_string());
    Ok(made(&path, hall.version, HallOfPlan::new(hall, plan.left_out, plan.notes)))
}

/// Parses a plan on the blocking pool, because a stadium plan is slow to parse.
async fn plan(body: Bytes) -> Result<Plan, Problem> {
    blocking(move || {
        let value: Value = parse(&body)?;
        pretix::read(&value).map_err(|faults| {
            let text = String::from_utf8_lossy(&body);
            let tell = |problem: Problem, fault: Fault| {
                let (line, _column) = place_of(&text, &fault.pointer);
                problem.error_at(line, fault.pointer, fault.detail)
            };
            faults.into_iter().fold(Problem::new(kinds::INVALID), tell)
        })
    })
    .await
}

impl From<Plan> for PlanPreview {
    fn from(plan: Plan) -> Self {
        Self {
            name: plan.name,
            seats: plan.map.seats.len(),
            left_out: told(plan.left_out),
            notes: told(plan.notes),
            seat_map: plan.drawing,
        }
    }
}

impl HallOfPlan {
    fn new(hall: HallBody, left_out: Vec<Fault>, notes: Vec<Fault>) -> Self {
        Self { hall, left_out: told(left_out), notes: told(notes) }
    }
}

fn told(faults: Vec<Fault>) -> Vec<LeftOut> {
    faults.into_iter().map(|fault| LeftOut { pointer: fault.pointer, detail: fault.detail }).collect()
}
