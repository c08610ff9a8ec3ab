//! The visitor's side of a waiting room: its queue, its public status and its passes.

use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use data_encoding::HEXLOWER;
use marquee_cluster::queue::{QueueAnswer, RoomMode, RoomStatus, SaleState};
use marquee_cluster::replica::Replica;
use marquee_ledger::PerformanceId;
use marquee_services::RequestContext;
use marquee_services::selling::use_cases;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::api::availability::RoomTickets;
use crate::api::timestamps::format_timestamp;
use crate::extract::{Id, RawBody, parse_json};
use crate::problem::Problem;
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::web::cookies;
use crate::{App, routes};

/// The request header that carries a pass.
pub const PASS_HEADER: &str = "x-queue-pass";
/// The start of the name of the cookie that carries a browser's pass. See [`pass_cookie_name`].
pub(crate) const PASS_COOKIE: &str = "marquee_pass";

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::PERFORMANCE_QUEUE, routes!(read_queue))
        .api_route(&routes::PERFORMANCE_QUEUE_POST, routes!(join_queue))
}

/// A request to join a queue, or to check a place in it.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct QueueForm {
    /// The token from an earlier response. Omit it to join.
    pub(crate) token: Option<String>,
}

/// A visitor's place in a queue.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = QueuePlace)]
struct QueuePlaceBody {
    /// Proof of the place. Send it with every later request.
    token: String,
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

/// The settings and live numbers of a waiting room.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = WaitingRoom)]
pub(super) struct WaitingRoomBody {
    /// `scheduled`, `unscheduled` during overload, or `none`.
    mode: &'static str,
    /// `open` without a room; otherwise `not_started`, `admitting`, `paused`, `all_held`, `sold_out`, `sale_over` or
    /// `canceled`.
    state: &'static str,
    /// The performances that share the room.
    #[schema(value_type = Vec<String>)]
    performance_ids: Vec<PerformanceId>,
    /// The organizer's limit on admissions. Null if there is none.
    admissions_per_minute: Option<u32>,
    /// Whether joining requires an account with a confirmed e-mail address.
    require_account: bool,
    /// Whether the organizer has stopped admissions.
    paused: bool,
    /// The organizer's message to waiting visitors, or an empty string.
    message: String,
    /// The start of the sale. Null if all performances are canceled.
    opens_at: Option<String>,
    /// BLAKE3 hash of the draw's seed, in hexadecimal. Null unless the room is scheduled.
    seed_hash: Option<String>,
    /// The draw's seed, in hexadecimal. Null until the draw.
    seed: Option<String>,
    /// Places below this hexadecimal number are admitted.
    threshold: String,
    /// Estimated number of waiting visitors.
    waiting: u64,
    /// The rate at which visitors are currently admitted, at most.
    current_admissions_per_minute: u32,
    /// Free seats and standing places that have a price. The room admits visitors while there are any.
    available_seats: u64,
    /// Seats and standing places that are held and may become available again.
    held_seats: u64,
    /// The tickets that the public can buy, their prices, and what has sold out.
    tickets: RoomTickets,
    /// Whether this node has lost contact with the venue's leader. Places are kept, and nobody is admitted here.
    frozen: bool,
}

impl WaitingRoomBody {
    pub(super) fn new(replica: &Replica, id: PerformanceId, status: &RoomStatus, frozen: bool) -> Self {
        let now_ms = replica.clock_ms();
        let sale = status.sale;
        Self {
            mode: match status.mode {
                RoomMode::Open => "none",
                RoomMode::Unscheduled => "unscheduled",
                RoomMode::Scheduled => "scheduled",
            },
            state: room_state(status, now_ms),
            performance_ids: status.performances.clone(),
            admissions_per_minute: status.settings.admissions_per_minute,
            require_account: status.settings.require_account,
            paused: status.is_paused,
            message: status.message.clone(),
            opens_at: (sale.state != SaleState::Canceled).then(|| format_timestamp(sale.opens_at_ms)),
            seed_hash: status.commitment.map(|hash| HEXLOWER.encode(&hash)),
            seed: status.seed.map(|seed| format!("{seed:032x}")),
            threshold: format!("{:016x}", status.threshold),
            waiting: status.waiting,
            current_admissions_per_minute: status.per_minute,
            available_seats: sale.free_seats,
            held_seats: sale.held_seats,
            tickets: RoomTickets::new(replica, id, status, now_ms),
            frozen,
        }
    }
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

/// Get a queue's status
///
/// The response is the same for all callers and may be cached for a second. Any node serves it.
#[utoipa::path(
    get, operation_id = "read_queue", path = routes::PERFORMANCE_QUEUE.path, tag = "selling",
    params(("id" = String, Path, description = "The performance")),
    responses((status = 200, description = "The status of the waiting room", body = WaitingRoomBody)),
)]
async fn read_queue(State(app): State<App>, Id(id): Id<PerformanceId>) -> Result<Response, Problem> {
    let status = use_cases::room_status(&app, id, None).await?;
    let body =
        WaitingRoomBody::new(&app.replica, id, &status, app.replica.context().spread.rooms.is_stale(id));
    Ok(([(header::CACHE_CONTROL, "public, max-age=1")], axum::Json(body)).into_response())
}

/// Join a queue, or check your place
///
/// Send no token to join, then repeat the request with the returned token until the status is `admitted`. Any node
/// serves it. A pass is valid for ten minutes from admission. Without a waiting room, you are admitted at once.
#[utoipa::path(
    post, operation_id = "join_queue", path = routes::PERFORMANCE_QUEUE_POST.path, tag = "selling",
    params(("id" = String, Path, description = "The performance")),
    request_body = QueueForm,
    responses((status = 200, description = "Your place", body = QueuePlaceBody)),
)]
async fn join_queue(
    Id(id): Id<PerformanceId>,
    context: RequestContext,
    // The request changes no stored state, so the key is only validated.
    _key: crate::extract::IdempotencyKey,
    RawBody(body): RawBody,
) -> Result<Response, Problem> {
    let form: QueueForm = if body.is_empty() { QueueForm::default() } else { parse_json(&body)? };
    let (answer, _status) = use_cases::enter_queue(&context, id, form.token.as_deref()).await?;
    Ok(place_response(answer))
}

pub(crate) fn place_response(answer: QueueAnswer) -> Response {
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
            .and_then(|text| use_cases::queue_key(app, id).verify_pass(text))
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
