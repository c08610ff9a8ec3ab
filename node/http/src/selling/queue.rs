//! The visitor's side of a waiting room: its queue, its public status, and the gate in front of new holds.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use data_encoding::HEXLOWER;
use marquee_cluster::load::WorkClass;
use marquee_cluster::queue::{QueueAnswer, QueueKey, RoomMode, RoomStatus, SaleState};
use marquee_cluster::waiting_room::{self, GateRequest, Verdict};
use marquee_compile_once::compile_once;
use marquee_ledger::command::Secret;
use marquee_ledger::hold::CustomerKey;
use marquee_ledger::waiting_room::RoomPass;
use marquee_ledger::{PerformanceId, Refusal, RequestKey};
use marquee_state::levels;
use marquee_state::partition::Partition;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::api::timestamps::format_timestamp;
use crate::extract::{Caller, Id, RawBody, parse_json};
use crate::problem::Problem;
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::web::{cookies, shedding};
use crate::{App, kinds, routes};

/// The request header that carries a pass.
pub const PASS_HEADER: &str = "x-queue-pass";
/// The start of the name of the cookie that carries a browser's pass. See [`pass_cookie_name`].
pub const PASS_COOKIE: &str = "marquee_pass";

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
    /// Seats and standing places that are available.
    available_seats: u64,
    /// Seats and standing places that are held and may become available again.
    held_seats: u64,
    /// Whether this node has lost contact with the venue's leader. Places are kept, and nobody is admitted here.
    frozen: bool,
}

impl WaitingRoomBody {
    pub(super) fn new(status: &RoomStatus, frozen: bool, now_ms: u64) -> Self {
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
    let status = room_status(&app, id, None).await?;
    let body = WaitingRoomBody::new(&status, app.replica.context().spread.rooms.is_stale(id), app.now_ms());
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
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    caller: Caller,
    // The request changes no stored state, so the key is only validated.
    _key: crate::extract::IdempotencyKey,
    RawBody(body): RawBody,
) -> Result<Response, Problem> {
    let form: QueueForm = if body.is_empty() { QueueForm::default() } else { parse_json(&body)? };
    let (answer, _status) = enter_queue(&app, &caller, id, form.token.as_deref()).await?;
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

/// Joins the queue of a performance, or checks the place of `token`.
///
/// # Errors
/// `queue-token-invalid` or `queue-token-expired` for an unusable token; `unauthenticated` or `email-unconfirmed` if
/// the room requires an account; `sold-out`, `sale-over` or `performance-cancelled` if waiting is pointless.
#[compile_once]
pub async fn enter_queue(
    app: &App,
    caller: &Caller,
    id: PerformanceId,
    token: Option<&str>,
) -> Result<(QueueAnswer, Arc<RoomStatus>), Problem> {
    let key = QueueKey::derive(&app.request_secret);
    let verify = |text: &str| key.verify_token(text).ok_or_else(|| Problem::new(kinds::QUEUE_TOKEN_INVALID));
    let token = token.map(verify).transpose()?;
    let status = room_status(app, id, token.map(|token| token.room)).await?;
    let context = app.replica.context();
    if token.is_none() && status.settings.require_account {
        let account = context.account(app.replica.id(), caller.account()?.account).await?;
        if !account.is_some_and(|account| account.address.is_proved) {
            return Err(Problem::new(kinds::EMAIL_UNCONFIRMED));
        }
    }
    let now_ms = app.now_ms();
    let owner = token.map_or_else(|| queue_owner(app, caller), |token| token.owner);
    let answer = context.spread.rooms.with_sample(&status, id, |local| {
        let token = token.unwrap_or_else(|| key.join(&status, local, id, owner, now_ms));
        key.answer(&status, local, id, token, now_ms)
    });
    Ok((answer?, status))
}

/// Returns the status of a published performance's room. It is about a second old at most, unless the leader is
/// unreachable. A cached status is not used if its room differs from `expected_room`.
///
/// # Errors
/// `unknown-performance`; `update-unfinished` if the leader runs an older release; or a transient error if the
/// leader is unreachable and no status is cached.
#[compile_once]
pub async fn room_status(
    app: &App,
    id: PerformanceId,
    expected_room: Option<u128>,
) -> Result<Arc<RoomStatus>, Problem> {
    // A performance that is missing from this node's catalog may be new, so the leader decides about it.
    if app.selling.performance_or_draft(id).is_some() && app.selling.performance_details(id).is_none() {
        return Err(Problem::new(kinds::UNKNOWN_PERFORMANCE));
    }
    let context = app.replica.context();
    if context.spread.rooms.cached(id).is_none() && has_outdated_leader(app, id) {
        return Err(Problem::new(kinds::UPDATE_UNFINISHED));
    }
    let status = waiting_room::fetch_status(context, app.replica.id(), id, expected_room).await?;
    status.ok_or_else(|| Problem::new(kinds::UNKNOWN_PERFORMANCE))
}

/// Returns whether the venue's leader runs a release without waiting rooms, which would not answer a query about one.
fn has_outdated_leader(app: &App, id: PerformanceId) -> bool {
    let context = app.replica.context();
    let group = context.owning_group(Partition::Venue(id.partition()), app.replica.id());
    let (Some(net), Some((leader, _term))) = (&app.net, context.home_client.leader_of(group)) else {
        return false;
    };
    levels::announced_by_node(&net.gossip, leader).is_some_and(|level| level < levels::WAITING_ROOMS)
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
            .and_then(|text| QueueKey::derive(&app.request_secret).verify_pass(text))
            .is_some_and(|pass| pass.room == status.room && pass.place >= status.expired_below)
    })
}

/// The gate for every request that creates a hold. Returns the pass to submit with the command, which it takes from
/// [`PASS_HEADER`] or the room's [cookie](pass_cookie_name).
///
/// # Errors
/// `waiting-room` if the caller must wait, or `overloaded` at a feature level without waiting rooms.
/// A retry whose idempotency key already has a response is never rejected.
pub async fn admit_hold(
    app: &App,
    (caller, address, headers): (&Caller, IpAddr, &HeaderMap),
    performance: PerformanceId,
    key: Option<RequestKey>,
) -> Result<Option<RoomPass>, Problem> {
    let pass = headers.get(PASS_HEADER).and_then(|value| value.to_str().ok());
    let pass = pass.or_else(|| {
        let status = app.replica.context().spread.rooms.cached(performance)?;
        cookies::get(headers, &pass_cookie_name(status.room))
    });
    if pass.is_none() && !waiting_room::is_gate_active(&app.replica, performance) {
        return Ok(None);
    }
    let owner = queue_owner(app, caller);
    let client = match (caller, address) {
        (Caller::Guest(None), IpAddr::V4(address)) => address.to_ipv6_mapped().to_bits(),
        (Caller::Guest(None), IpAddr::V6(address)) => address.to_bits(),
        (Caller::Guest(Some(_)) | Caller::Account(_), _) => owner.0,
    };
    let request = GateRequest { performance, pass, owner, client };
    let load = &app.replica.context().load;
    let is_over_limit = load.is_over_purchase_limit();
    let problem =
        match waiting_room::check_gate(&app.replica, &QueueKey::derive(&app.request_secret), request)? {
            Verdict::Allow(_) if is_over_limit && app.replica.group().level() < levels::WAITING_ROOMS => {
                shedding::overload_problem()
            }
            Verdict::Allow(pass) => return Ok(pass),
            Verdict::PassRequired if pass.is_some() => Problem::from(Refusal::PassRequired)
                .detail("the pass is invalid, has expired or belongs to another waiting room"),
            Verdict::PassRequired => Problem::from(Refusal::PassRequired),
            Verdict::Wait { token, position, retry_seconds } => Problem::new(kinds::WAITING_ROOM)
                .detail("the sale is busy, and you have been given a place in the queue")
                .with_extension("token", token)
                .with_extension("position", position)
                .retry_after(Duration::from_secs(retry_seconds)),
        };
    if let Some(key) = key
        && !Box::pin(app.selling.is_key_unused(performance, key)).await
    {
        // The ledger returns the stored response, or enforces a scheduled room itself.
        return Ok(None);
    }
    if is_over_limit {
        load.record_rejection(WorkClass::NewHolds);
    }
    Err(problem)
}

/// Returns the identity that owns a new place. A guest without a cookie gets a random one.
fn queue_owner(app: &App, caller: &Caller) -> CustomerKey {
    CustomerKey::from_holder(caller.hold_owner(Secret(app.random())))
}
