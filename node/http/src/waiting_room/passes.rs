//! The passes that a request carries, and the answers that full nodes and edge nodes give a waiting visitor.

use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use marquee_cluster::waiting_room::queue::{QueueAnswer, RoomMode, RoomStatus, SaleState};
use marquee_ledger::PerformanceId;
use marquee_services::waiting_room::queue;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::App;
use crate::credentials::cookies;

/// The start of the name of the cookie that carries a browser's pass. See [`pass_cookie_name`].
const PASS_COOKIE: &str = "marquee_pass";

/// The request header that carries a pass.
pub const PASS_HEADER: &str = "x-queue-pass";

/// A request to join a queue, or to check a place in it.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct QueueForm {
    /// The token from an earlier response. Omit it to join.
    pub token: Option<String>,
}

/// A visitor's place in a queue.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = QueuePlace)]
pub struct QueuePlaceBody {
    /// Proof of the place. Send it with every later request.
    pub token: String,
    /// `waiting` or `admitted`.
    status: &'static str,
    /// Estimated position, counted from 1, or 0 once admitted. Before the draw, it is the middle of the queue.
    position: u64,
    /// The value for the `X-Queue-Pass` header. Present once admitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pass: Option<String>,
    /// Estimated wait. Null while nobody is being admitted.
    estimated_wait_seconds: Option<u64>,
    /// The time after which to ask again.
    poll_after_seconds: u64,
}

/// Returns the `state` field of a room's public status.
#[must_use]
pub fn room_state(status: &RoomStatus, now_ms: u64) -> &'static str {
    let sale = status.sale;
    match sale.state {
        SaleState::Canceled => "canceled",
        SaleState::Over => "sale_over",
        SaleState::SoldOut => "sold_out",
        SaleState::Selling if status.mode == RoomMode::Open => "open",
        SaleState::Selling if status.is_paused => "paused",
        SaleState::Selling if status.is_admitting(now_ms) => "admitting",
        SaleState::Selling if sale.free_seats == 0 => "all_held",
        SaleState::Selling => "not_started",
    }
}

/// Builds the uncacheable JSON response with a visitor's position, or with the pass once the visitor is admitted.
pub fn place_response(answer: QueueAnswer) -> Response {
    let body = QueuePlaceBody {
        token: answer.token,
        status: if answer.pass.is_some() { "admitted" } else { "waiting" },
        position: answer.position,
        pass: answer.pass,
        estimated_wait_seconds: answer.wait_seconds,
        poll_after_seconds: answer.poll_seconds,
    };
    ([(header::CACHE_CONTROL, "no-store")], axum::Json(body)).into_response()
}

/// Returns the name of a room's pass cookie. Each room has its own, so that a browser can be in several rooms.
#[must_use]
pub fn pass_cookie_name(room: u128) -> String {
    format!("{PASS_COOKIE}_{room:x}")
}

/// Returns whether a browser has an unexpired pass for the performance, or `None` unless a scheduled room is selling
/// it. Uses only the cached status, so it does no IO, and the gate may still disagree.
#[must_use]
pub fn has_scheduled_pass(app: &App, headers: &HeaderMap, id: PerformanceId) -> Option<bool> {
    let status = app.replica.context().spread.rooms.cached(id)?;
    (status.mode == RoomMode::Scheduled && status.sale.state == SaleState::Selling).then(|| {
        cookies::get(headers, &pass_cookie_name(status.room))
            .and_then(|text| queue::queue_key(app, id).verify_pass(text))
            .is_some_and(|pass| pass.room == status.room && pass.place >= status.expired_below)
    })
}

/// Returns the unverified pass from [`PASS_HEADER`] or from the room's [cookie](pass_cookie_name).
#[must_use]
pub fn pass_from<'h>(app: &App, headers: &'h HeaderMap, performance: PerformanceId) -> Option<&'h str> {
    let pass = headers.get(PASS_HEADER).and_then(|value| value.to_str().ok());
    pass.or_else(|| {
        headers.get(header::COOKIE)?;
        let status = app.replica.context().spread.rooms.cached(performance)?;
        cookies::get(headers, &pass_cookie_name(status.room))
    })
}
