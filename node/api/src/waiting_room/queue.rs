//! The visitor's side of a waiting room: its queue, its public status and its passes.

use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use data_encoding::HEXLOWER;
use marquee_cluster::replica::Replica;
use marquee_cluster::waiting_room::queue::{RoomMode, RoomStatus, SaleState};
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Id, RawBody, parse_json};
use marquee_http::routing::Routes;
use marquee_http::waiting_room::passes::{QueueForm, QueuePlaceBody, place_response, room_state};
use marquee_http::{App, api_handler, routes};
use marquee_ledger::PerformanceId;
use marquee_services::RequestContext;
use marquee_services::problem::Problem;
use marquee_services::waiting_room::queue;
use marquee_views::catalog::availability::RoomTickets;
use serde::Serialize;
use utoipa::ToSchema;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::PERFORMANCE_QUEUE, api_handler!(read_queue))
        .api_route(&routes::PERFORMANCE_QUEUE_POST, api_handler!(join_queue))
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
    pub(crate) fn new(replica: &Replica, id: PerformanceId, status: &RoomStatus, frozen: bool) -> Self {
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

/// Get a queue's status
///
/// The response is the same for all callers and may be cached for a second. Any node serves it.
#[utoipa::path(
    get, operation_id = "read_queue", path = routes::PERFORMANCE_QUEUE.path, tag = "selling",
    params(("id" = String, Path, description = "The performance")),
    responses((status = 200, description = "The status of the waiting room", body = WaitingRoomBody)),
)]
async fn read_queue(State(app): State<App>, Id(id): Id<PerformanceId>) -> Result<Response, Problem> {
    let status = queue::room_status(&app, id, None).await?;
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
    _key: marquee_http::extract::IdempotencyKey,
    RawBody(body): RawBody,
) -> Result<Response, Problem> {
    let form: QueueForm = if body.is_empty() { QueueForm::default() } else { parse_json(&body)? };
    let (answer, _status) = queue::enter_queue(&context, id, form.token.as_deref()).await?;
    Ok(place_response(answer))
}
