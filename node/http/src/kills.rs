//! Kills: taking seats off sale and putting them back on sale.

use axum::extract::State;
use axum::http::StatusCode;
use marquee_cluster::replica::Failure;
use marquee_ledger::layout::SeatIndex;
use marquee_ledger::{Command, PerformanceId, Request};
use marquee_services::catalog::REASON_CHARS_MAX;
use marquee_services::selling::hall::Tag;
use marquee_state::catalog::entity::Performance;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::extract::{Caller, Id, Idempotency, Json, List};
use super::instant::instant;
use super::organizing::writer;
use super::problem::Problem;
use super::routing::Routes;
use super::{App, kinds, routes};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::PERFORMANCE_KILLS, routes!(list))
        .api(&routes::PERFORMANCE_KILLS_POST, routes!(kill))
        .api(&routes::PERFORMANCE_KILLS_DELETE, routes!(revive))
}

/// Seats to take off sale.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct KillForm {
    /// Seat ids from `GET /v1/performances/{id}/seats`.
    #[schema(example = json!(["k3v9-14"]))]
    seats: Vec<String>,
    /// Internal reason; customers do not see it.
    #[schema(example = "Behind the sound desk.")]
    reason: String,
}

/// Seats to put back on sale.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ReviveForm {
    /// Seat ids from `GET /v1/performances/{id}/seats`.
    seats: Vec<String>,
}

/// Seats that were taken off sale together.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct KilledSeats {
    /// Ids of the seats that are still off sale.
    seats: Vec<String>,
    /// The organizer's internal reason.
    reason: String,
    /// Time at which the seats were taken off sale.
    at: String,
}

/// List seats that are off sale
///
/// Only the performance's organizer and operators can call this.
#[utoipa::path(
    operation_id = "list_kills",
    get, path = routes::PERFORMANCE_KILLS.path, tag = "organizing",
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 200, description = "All seats that are off sale", body = List<KilledSeats>)),
)]
async fn list(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    caller: Caller,
) -> Result<axum::Json<List<KilledSeats>>, Problem> {
    let tag = own(&app, &caller, id)?;
    let snapshot = app.replica.snapshot()?;
    let killed = snapshot.ledger()?.killed(id).map_err(Failure::from)?;
    let items = killed.into_iter().map(|killed| KilledSeats {
        seats: killed.seats.iter().map(|seat| tag.seat(*seat).to_string()).collect(),
        reason: killed.reason,
        at: instant(killed.at_ms),
    });
    Ok(axum::Json(List::new(items.collect(), None::<()>)))
}

/// Take seats off sale
///
/// The request is atomic: it fails if any of the seats is held or booked.
#[utoipa::path(
    post, path = routes::PERFORMANCE_KILLS_POST.path, tag = "organizing", request_body = KillForm,
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 204, description = "The seats are off sale")),
)]
async fn kill(
    State(app): State<App>,
    Id(performance): Id<PerformanceId>,
    caller: Caller,
    key: Idempotency,
    Json(form): Json<KillForm>,
) -> Result<StatusCode, Problem> {
    let tag = own(&app, &caller, performance)?;
    if form.reason.trim().is_empty() || form.reason.chars().count() > REASON_CHARS_MAX {
        return Err(Problem::invalid("/reason", &format!("must have 1 to {REASON_CHARS_MAX} characters")));
    }
    let command = Command::Kill { performance, seats: seats(tag, &form.seats)?, reason: form.reason };
    carry_out(&app, &key, command).await
}

/// Put seats back on sale
#[utoipa::path(
    delete, path = routes::PERFORMANCE_KILLS_DELETE.path, tag = "organizing", request_body = ReviveForm,
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 204, description = "The seats are on sale")),
)]
async fn revive(
    State(app): State<App>,
    Id(performance): Id<PerformanceId>,
    caller: Caller,
    key: Idempotency,
    Json(form): Json<ReviveForm>,
) -> Result<StatusCode, Problem> {
    let tag = own(&app, &caller, performance)?;
    let command = Command::Revive { performance, seats: seats(tag, &form.seats)? };
    carry_out(&app, &key, command).await
}

async fn carry_out(app: &App, key: &Idempotency, command: Command) -> Result<StatusCode, Problem> {
    app.replica.ledger(Request { key: key.key(), command }).await?.result?;
    Ok(StatusCode::NO_CONTENT)
}

/// Checks that the caller owns the performance or is an operator, and returns the prefix of its seat ids.
fn own(app: &App, caller: &Caller, id: PerformanceId) -> Result<Tag, Problem> {
    let by = writer(app, caller)?.by();
    let index = app.replica.catalog_copy().read();
    let performance: &Performance =
        index.performance_or_draft(id).ok_or_else(|| Problem::new(kinds::UNKNOWN_PERFORMANCE))?;
    if performance.stamp.owner != by.account && !by.operator {
        return Err(marquee_state::catalog::Refusal::NotYours.into());
    }
    Ok(Tag::new(performance.hall, performance.seat_map_version))
}

/// Parses seat ids into indexes. The ledger checks that the indexes exist in the hall.
pub(crate) fn seats(tag: Tag, ids: &[String]) -> Result<Vec<SeatIndex>, Problem> {
    let seat = |(nth, id): (usize, &String)| {
        let index = id.rsplit_once('-').and_then(|(_tag, index)| index.parse().ok());
        // Re-encode the index and compare, which rejects ids of another hall or seat map version.
        index.filter(|index| tag.seat(*index).to_string() == *id).ok_or_else(|| {
            Problem::new(kinds::UNKNOWN_SEAT)
                .error(format!("/seats/{nth}"), format!("seat {id} does not exist"))
        })
    };
    ids.iter().enumerate().map(seat).collect()
}
