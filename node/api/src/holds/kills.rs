//! Kills: taking seats off sale and putting them back on sale.

use axum::http::StatusCode;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Id, IdempotencyKey, Json, PagedList};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::PerformanceId;
use marquee_ledger::catalog::layout::SeatIndex;
use marquee_services::RequestContext;
use marquee_services::catalog::REASON_CHARS_MAX;
use marquee_services::catalog::hall::SeatIdPrefix;
use marquee_services::holds::inventory;
use marquee_services::orders::access::authorize_performance;
use marquee_services::problem::{Problem, kinds};
use marquee_state::organizations::Permission;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::PERFORMANCE_KILLS, api_handler!(list_killed_seats))
        .api_route(&routes::PERFORMANCE_KILLS_POST, api_handler!(kill_seats))
        .api_route(&routes::PERFORMANCE_KILLS_DELETE, api_handler!(revive_seats))
}

/// Seats to take off sale.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = KillForm)]
pub(crate) struct KillSeatsForm {
    /// Seat ids from `GET /v1/performances/{id}/seats`.
    #[schema(example = json!(["k3v9-14"]))]
    seats: Vec<String>,
    /// Internal reason; customers do not see it.
    #[schema(example = "Behind the sound desk.")]
    reason: String,
}

constraints!(KillSeatsForm {
    seats: each_item(seat_id()),
    reason: combine_constraints(length_range(1..=REASON_CHARS_MAX), json!({"pattern": r"\S"}))
});

/// Seats to put back on sale.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = ReviveForm)]
pub(crate) struct ReviveSeatsForm {
    /// Seat ids from `GET /v1/performances/{id}/seats`.
    seats: Vec<String>,
}

constraints!(ReviveSeatsForm { seats: each_item(seat_id()) });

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
    responses((status = 200, description = "All seats that are off sale", body = PagedList<KilledSeats>)),
)]
async fn list_killed_seats(
    Id(id): Id<PerformanceId>,
    context: RequestContext,
) -> Result<axum::Json<PagedList<KilledSeats>>, Problem> {
    let (tag, killed) = inventory::list_killed_seats(&context, id)?;
    let items = killed.into_iter().map(|killed| KilledSeats {
        seats: killed.seats.iter().map(|seat| tag.seat_id(*seat).to_string()).collect(),
        reason: killed.reason,
        at: format_timestamp(killed.at_ms),
    });
    Ok(axum::Json(PagedList::new(items.collect(), None::<()>)))
}

/// Take seats off sale
///
/// The request is atomic: it fails if any of the seats is held or booked.
#[utoipa::path(
    post, operation_id = "kill_seats", path = routes::PERFORMANCE_KILLS_POST.path, tag = "organizing", request_body = KillSeatsForm,
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 204, description = "The seats are off sale")),
)]
async fn kill_seats(
    Id(performance): Id<PerformanceId>,
    context: RequestContext,
    key: IdempotencyKey,
    Json(form): Json<KillSeatsForm>,
) -> Result<StatusCode, Problem> {
    let seats = parse_seat_ids(authorize_performance(&context, Permission::View, performance)?, &form.seats)?;
    inventory::kill_seats(&context, key.key(), performance, seats, form.reason).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Put seats back on sale
#[utoipa::path(
    delete, operation_id = "revive_seats", path = routes::PERFORMANCE_KILLS_DELETE.path, tag = "organizing", request_body = ReviveSeatsForm,
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 204, description = "The seats are on sale")),
)]
async fn revive_seats(
    Id(performance): Id<PerformanceId>,
    context: RequestContext,
    key: IdempotencyKey,
    Json(form): Json<ReviveSeatsForm>,
) -> Result<StatusCode, Problem> {
    let seats = parse_seat_ids(authorize_performance(&context, Permission::View, performance)?, &form.seats)?;
    inventory::revive_seats(&context, key.key(), performance, seats).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Parses seat ids into indexes. The ledger checks that the indexes exist in the hall.
pub(crate) fn parse_seat_ids(tag: SeatIdPrefix, ids: &[String]) -> Result<Vec<SeatIndex>, Problem> {
    let seat = |(nth, id): (usize, &String)| {
        let index = id.rsplit_once('-').and_then(|(_tag, index)| index.parse().ok());
        // Re-encode the index and compare, which rejects ids of another hall or seat map version.
        index.filter(|index| tag.seat_id(*index).to_string() == *id).ok_or_else(|| {
            Problem::new(kinds::UNKNOWN_SEAT)
                .with_field_error(format!("/seats/{nth}"), format!("seat {id} does not exist"))
        })
    };
    ids.iter().enumerate().map(seat).collect()
}
