//! Waiting rooms on an edge node.
//!
//! The first request for a queue is forwarded. From then on, the edge node exchanges its sample of visitors for the
//! room's status twice per second, and answers visitors itself. It forwards whatever it cannot decide, such as a join
//! that involves an account.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

use axum::body::{Body, HttpBody};
use axum::extract::Request;
use axum::http::{HeaderMap, Method};
use axum::response::{IntoResponse, Response};
use futures_util::future::join_all;
use marquee_cluster::rpc;
use marquee_cluster::waiting_room::queue::{
    NODE_SAMPLE_PERIOD_MS, QueueKey, REPORT_INTERVAL_MS, RollingSample, RoomMode, RoomStatus,
};
use marquee_cluster::waiting_room::{RoomQuery, ask_leader_briefly};
use marquee_config::RateLimit;
use marquee_ledger::PerformanceId;
use marquee_ledger::command::Secret;
use marquee_ledger::holds::hold::CustomerKey;
use marquee_services::problem::{Problem, kinds};
use marquee_services::waiting_room::queue::{queue_key, room_status};
use marquee_state::keys::random_bytes;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::upstream::Upstream;
use super::{Edge, has_credentials};
use crate::extract::{Caller, parse_json};
use crate::limits::rate_limits::TokenBuckets;
use crate::waiting_room::passes::{QueueForm, place_response};
use crate::{App, routes, routing};

/// Maximum number of performances whose queues an edge node serves. Further queues are forwarded.
const ROOMS_MAX: usize = 256;
/// Maximum size of a visitor's request that is answered locally.
const FORM_BYTES_MAX: usize = 1 << 10;
/// Maximum size of a report or of a status.
const MESSAGE_BYTES_MAX: usize = 64 << 10;
/// Timeout for a report. The room's requests are then forwarded again.
const REPORT_TIMEOUT: Duration = Duration::from_secs(3);
/// A room is forgotten after this time without a request. It exceeds the longest interval between polls.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// The queues that an edge node serves.
pub(super) struct EdgeQueues {
    rooms: Mutex<BTreeMap<PerformanceId, Room>>,
    /// The limit per IP address, for the requests that never reach a full node.
    limit: TokenBuckets,
}

struct Room {
    /// The latest update and the time of its arrival, once there is one.
    update: Option<(RoomUpdate, Instant)>,
    visitors: RollingSample,
    requested: Instant,
}

/// A full node's response to a report.
#[derive(Serialize, Deserialize)]
struct RoomUpdate {
    /// The bytes of the [`QueueKey`].
    key: [u8; 32],
    status: RoomStatus,
    /// The full node's time. Arrivals are ordered by it, so the edge node's own clock does not matter.
    now_ms: u64,
}

impl EdgeQueues {
    pub(super) fn new(per_address: RateLimit) -> Self {
        Self { rooms: Mutex::default(), limit: TokenBuckets::new("address", per_address) }
    }

    /// Reports visitors and refreshes the statuses. Runs until dropped.
    pub(super) async fn maintain(&self, upstream: &Upstream) {
        loop {
            let mut reports = Vec::new();
            for query in self.take_reports() {
                reports.push(self.report(upstream, query));
            }
            tokio::join!(join_all(reports), tokio::time::sleep(Duration::from_millis(REPORT_INTERVAL_MS)));
        }
    }

    /// Returns the number of performances whose queues are answered locally.
    pub(super) fn served_count(&self) -> usize {
        self.rooms.lock().values().filter(|room| room.update.is_some()).count()
    }

    fn take_reports(&self) -> Vec<RoomQuery> {
        let mut rooms = self.rooms.lock();
        rooms.retain(|_performance, room| room.requested.elapsed() < IDLE_TIMEOUT);
        let mut queries = Vec::new();
        for (performance, Room { update, visitors, .. }) in rooms.iter_mut() {
            let report = update.as_ref().map(|(RoomUpdate { status, now_ms, .. }, _received)| {
                (status.room, visitors.collect(status.seed, status.threshold, NODE_SAMPLE_PERIOD_MS, *now_ms))
            });
            let report = report.filter(|(_room, waiting)| !waiting.is_empty());
            queries.push(RoomQuery { performance: *performance, report });
        }
        queries
    }

    async fn report(&self, upstream: &Upstream, query: RoomQuery) {
        let update = tokio::time::timeout(REPORT_TIMEOUT, send_report(upstream, &query)).await.ok().flatten();
        let mut rooms = self.rooms.lock();
        let Some(update) = update else {
            rooms.remove(&query.performance);
            return;
        };
        if let Some(room) = rooms.get_mut(&query.performance) {
            if room.update.as_ref().is_some_and(|(old, _received)| old.status.room != update.status.room) {
                room.visitors = RollingSample::default();
            }
            room.update = Some((update, Instant::now()));
        }
    }

    /// Starts to fetch the status of a performance's room.
    fn watch(&self, performance: PerformanceId) {
        let mut rooms = self.rooms.lock();
        if rooms.len() < ROOMS_MAX {
            let room =
                || Room { update: None, visitors: RollingSample::default(), requested: Instant::now() };
            rooms.entry(performance).or_insert_with(room);
        }
    }

    /// Answers a visitor, or returns `None` if a full node must decide.
    fn answer(
        &self,
        id: PerformanceId,
        headers: &HeaderMap,
        body: &[u8],
        count_join: impl FnOnce() -> Result<(), Problem>,
    ) -> Option<Response> {
        let form: QueueForm = if body.is_empty() { QueueForm::default() } else { parse_json(body).ok()? };
        let mut rooms = self.rooms.lock();
        let Room { update, visitors, requested } = rooms.get_mut(&id)?;
        *requested = Instant::now();
        let (RoomUpdate { key, status, now_ms }, received) = update.as_ref()?;
        let key = QueueKey::from_bytes(*key);
        let now_ms = now_ms + received.elapsed().as_millis() as u64;
        let token = match form.token {
            Some(text) => key.verify_token(&text).filter(|token| token.room == status.room)?,
            None if status.settings.require_account || has_credentials(headers) => return None,
            None => {
                if status.mode == RoomMode::Scheduled
                    && let Err(problem) = count_join()
                {
                    return Some(problem.into_response());
                }
                let guest = Caller::Guest(None).hold_owner(Secret(u128::from_be_bytes(random_bytes())));
                key.join(status, visitors, id, CustomerKey::from_holder(guest), now_ms)
            }
        };
        let answer = key.answer(status, visitors, id, token, now_ms);
        drop(rooms);
        Some(answer.map_or_else(|error| Problem::from(error).into_response(), place_response))
    }
}

/// Returns the performance if the request is a small `POST` to its queue.
pub(super) fn requested_queue(request: &Request) -> Option<PerformanceId> {
    let is_small = request.body().size_hint().upper().is_some_and(|bytes| bytes <= FORM_BYTES_MAX as u64);
    if request.method() != Method::POST || !is_small {
        return None;
    }
    let found = routing::find_route(request.method(), request.uri().path())?;
    found.id.filter(|_id| found.route.path == routes::PERFORMANCE_QUEUE_POST.path)?.parse().ok()
}

/// Answers a request for which [`requested_queue`] returned `id`, locally if possible.
pub(super) async fn serve_visitor(
    edge: &Edge,
    id: PerformanceId,
    request: Request,
    client: IpAddr,
) -> Result<Response, Problem> {
    let network = edge.rate_limiter.limited_network(client);
    if network.is_some_and(|network| !edge.queues.limit.try_acquire(network)) {
        return Ok(Problem::new(kinds::RATE_LIMITED).retry_after(Duration::from_secs(1)).into_response());
    }
    let (parts, body) = request.into_parts();
    let body = axum::body::to_bytes(body, FORM_BYTES_MAX).await;
    let body = body.map_err(|_interrupted| Problem::new(kinds::REQUEST_TIMEOUT))?;
    let count_join = || network.map_or(Ok(()), |network| edge.rate_limiter.count_queue_join(network));
    if let Some(response) = edge.queues.answer(id, &parts.headers, &body, count_join) {
        return Ok(response);
    }
    let response = edge.upstream.forward(Request::from_parts(parts, Body::from(body)), Some(client)).await?;
    if response.status().is_success() {
        edge.queues.watch(id);
    }
    Ok(response)
}

async fn send_report(upstream: &Upstream, query: &RoomQuery) -> Option<RoomUpdate> {
    let mut request = Request::new(Body::from(rpc::encode_message(query)));
    *request.method_mut() = Method::POST;
    let response = upstream.forward(request, None).await.ok()?;
    let body = axum::body::to_bytes(response.into_body(), MESSAGE_BYTES_MAX).await.ok()?;
    rpc::decode_message::<Option<RoomUpdate>>(&body)?
}

/// On a full node: passes an edge node's report to the leader, and responds with the room's status.
pub(super) async fn serve_report(app: App, body: Body) -> Response {
    let update = tokio::time::timeout(REPORT_TIMEOUT, relay_report(&app, body)).await.ok().flatten();
    rpc::encode_message(&update).into_response()
}

/// Returns `None` if the edge node should forward the queue's requests.
async fn relay_report(app: &App, body: Body) -> Option<RoomUpdate> {
    let body = axum::body::to_bytes(body, MESSAGE_BYTES_MAX).await.ok()?;
    let query: RoomQuery = rpc::decode_message(&body)?;
    let context = app.replica.context();
    let id = query.performance;
    // A confined box office that lacks its venue's secret signs tokens with a key of its own.
    if app.is_remote_box_office(context.views.current().group_of_venue(id.partition())) {
        return None;
    }
    if query.report.is_some() {
        ask_leader_briefly(context, app.replica.id(), query).await;
    }
    let status = room_status(app, id, None).await.ok().filter(|status| status.mode != RoomMode::Open)?;
    let key = queue_key(app, id).to_bytes();
    Some(RoomUpdate { key, status: RoomStatus::clone(&status), now_ms: app.now_ms() })
}
