//! Halls as seating plans of pretix.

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

/// What a plan that is read does not have of the hall.
const LEFT_OUT: HeaderName = HeaderName::from_static("x-left-out");

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::HALL_PLAN, routes!(read))
        .api(&routes::HALL_PLAN_PUT, routes!(put))
        .api(&routes::VENUE_HALL_PLANS, routes!(create))
}

/// Whether a plan is only looked at.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct DryRun {
    /// Checks the plan and answers what would become of it; nothing is written.
    #[serde(default)]
    dry_run: bool,
}

/// How the hall of a plan is called.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct Called {
    /// The hall's name; the plan's unless it is said.
    name: Option<String>,
    /// Your own name for the hall, unique among your halls.
    key: Option<String>,
    /// Checks the plan and answers what would become of it; nothing is written.
    #[serde(default)]
    dry_run: bool,
}

/// What becomes of a plan.
#[derive(Debug, Serialize, ToSchema)]
struct PlanPreview {
    /// The plan's name.
    name: String,
    /// How many seats it has.
    seats: usize,
    /// What a hall does not have of it.
    left_out: Vec<LeftOut>,
    /// What else is to be known: what a plan cannot say of a hall, and what was read otherwise than it is written.
    notes: Vec<LeftOut>,
    /// The hall as it would be.
    seat_map: Drawing,
}

/// A hall that was made of a plan.
#[derive(Debug, Serialize, ToSchema)]
struct HallOfPlan {
    #[serde(flatten)]
    hall: HallBody,
    /// What it does not have of the plan.
    left_out: Vec<LeftOut>,
    /// What else is to be known of it.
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

/// Something about a plan.
#[derive(Debug, Serialize, ToSchema)]
struct LeftOut {
    /// JSON pointer to it.
    #[schema(example = "/zones/0/areas/1")]
    pointer: String,
    /// What it is.
    detail: String,
}

/// Read a hall as a seating plan of pretix
///
/// By pretix's `seating-plan.schema.json`. Accessible seats are seats like others there, and general-admission areas are only
/// drawn: `X-Left-Out` counts what the plan has no words for.
#[utoipa::path(
    operation_id = "export_seating_plan",
    get, path = routes::HALL_PLAN.path, tag = "catalog",
    params(("id" = String, Path, description = "The hall's id"), SeatMapQuery),
    responses((status = 200, description = "The plan", body = Object, headers(
        ("X-Left-Out" = String, description = "What the plan does not say, if there is such: `accessible=4, companion=4, restricted_view=2, standing=1000`"),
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

/// Give a hall the seats of a seating plan of pretix
///
/// Every mistake of the plan is told with its JSON pointer and its line. Performances keep the version that they are sold
/// by.
#[utoipa::path(
    operation_id = "replace_seating_plan",
    put, path = routes::HALL_PLAN_PUT.path, tag = "organizing", request_body = Object,
    params(
        ("id" = String, Path, description = "The hall's id"),
        ("If-Match" = String, Header, description = "The hall's ETag"),
        DryRun,
    ),
    responses((status = 200, description = "The hall; with `dry_run` a `PlanPreview`", body = PlanReplacement)),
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

/// Make a hall of a seating plan of pretix
///
/// Every mistake of the plan is told with its JSON pointer and its line.
#[utoipa::path(
    operation_id = "create_hall_from_seating_plan",
    post, path = routes::VENUE_HALL_PLANS.path, tag = "organizing", request_body = Object,
    params(("id" = String, Path, description = "The venue's id"), Called),
    responses(
        (status = 201, description = "It is made", body = HallOfPlan),
        (status = 200, description = "With `dry_run`", body = PlanPreview),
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

/// Reads a plan. A stadium's takes a while.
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
