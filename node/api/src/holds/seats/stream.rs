//! Live seat updates as server-sent events.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use marquee_http::extract::{ClientIp, DraftAccess, Id, Query};
use marquee_http::holds::seat_map_json;
use marquee_http::holds::seat_source::SeatSource;
use marquee_http::limits::concurrency_limits::ConcurrencyPermit;
use marquee_http::{App, routes};
use marquee_ledger::PerformanceId;
use marquee_services::holds::live::{SeatSnapshot, SeatStreamItem, SeatWatch, StreamPacer};
use marquee_services::problem::{Problem, kinds};
use marquee_views::holds::geometry_version::geometry_version_for;
use serde::Deserialize;
use tokio::time::{Instant, Interval, MissedTickBehavior};
use tokio_util::sync::CancellationToken;

use super::geometry::visible_performance;

const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(15);
/// Server-sent event field that sets the browser's reconnection delay to one second.
const SSE_RETRY_FIELD: &[u8] = b"retry: 1000\n\n";
const LAST_EVENT_ID: &str = "last-event-id";

#[derive(Debug, Deserialize)]
pub(crate) struct StreamQuery {
    after: Option<u64>,
    packed: Option<bool>,
    geometry_version: Option<String>,
}

/// Stream a performance's seat changes
///
/// Returns server-sent events whose ids are their `seq`. The first event is `snapshot`, with
/// `{"seq", "seats": "ffhb…", "areas": [free, …]}`. `seats` has one character per seat, indexed by the number
/// after the dash in the seat's id: `f`ree, `h`eld, `b`ooked or `k`illed. Changes follow as `seats` events,
/// with `{"seq", "seats": [[number, status], …], "areas": [[number, free], …]}`. A client that reconnects
/// with `Last-Event-ID` resumes from there if the missed changes are still buffered. After a `reset` event
/// the stream ends; reload the map and reconnect. A node with many open streams sends fewer, larger events.
#[utoipa::path(
    get, operation_id = "stream_seat_changes", path = routes::PERFORMANCE_SEATS_STREAM.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The performance"),
        ("last-event-id" = Option<u64>, Header, description = "The `seq` of the last event received"),
        ("after" = Option<u64>, Query, description = "Like Last-Event-ID, for a client that has loaded the map at this `seq`"),
        ("packed" = Option<bool>, Query, description = "If true, `snapshot` has `seat_count` and `packed_seats`, as in the seat status, instead of `seats`"),
        ("geometry_version" = Option<String>, Query, description = "The version of the client's geometry. If it is not current, the only event is `reset`"),
    ),
    responses((status = 200, description = "Events", content_type = "text/event-stream", body = String)),
)]
pub(crate) async fn stream_seat_changes(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    own: DraftAccess,
    ClientIp(address): ClientIp,
    Query(query): Query<StreamQuery>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let share = app.limits.acquire_stream_slot(address)?;
    let last = headers.get(LAST_EVENT_ID).and_then(|last| last.to_str().ok()?.trim().parse().ok());
    let (watch, base) = subscribe(&app, id, own, last.or(query.after)).await?;
    let headers = [
        (header::CONTENT_TYPE, HeaderValue::from_static("text/event-stream")),
        (header::CACHE_CONTROL, HeaderValue::from_static("no-store")),
        // Ask reverse proxies not to buffer the stream.
        (header::HeaderName::from_static("x-accel-buffering"), HeaderValue::from_static("no")),
    ];
    // Check after subscribing, because a later change resets the watch.
    let performance = visible_performance(&app, id, own)?;
    let now_ms = app.now_ms();
    let current_version = || geometry_version_for(&performance, &performance.price_table(now_ms, &[]));
    if query.geometry_version.is_some_and(|loaded| loaded != current_version()) {
        return Ok((headers, seat_map_json::encode_reset_event(watch.last_seq())).into_response());
    }
    let mut first = VecDeque::from([Bytes::from_static(SSE_RETRY_FIELD)]);
    first.extend(base.map(|base| match query.packed {
        Some(true) => base.packed(seat_map_json::encode_packed_snapshot_event),
        Some(false) | None => base.encoded(seat_map_json::encode_snapshot_event),
    }));
    let mut keep_alive = tokio::time::interval(KEEP_ALIVE_INTERVAL);
    keep_alive.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let pacer = Arc::clone(&app.stream_pacer);
    let stopping = app.stopping.clone();
    let tier_end = performance
        .current_tier(now_ms)
        .and_then(|(_tier, ends_ms)| Instant::now().checked_add(Duration::from_millis(ends_ms - now_ms)));
    let state = SeatEventStream { first, watch, pacer, _share: share, keep_alive, stopping, tier_end };
    let events = futures_util::stream::unfold(state, |mut state| async {
        let event = state.next().await?;
        Some((Ok::<_, Infallible>(event), state))
    });
    Ok((headers, Body::from_stream(events)).into_response())
}

/// Subscribes to seat changes, resuming from `after` or starting with a snapshot.
async fn subscribe(
    app: &App,
    id: PerformanceId,
    own: DraftAccess,
    after: Option<u64>,
) -> Result<(SeatWatch, Option<Arc<SeatSnapshot>>), Problem> {
    let unknown = || Problem::not_found("performance");
    let busy = || {
        Problem::new(kinds::OVERLOADED)
            .detail("too many seat streams are open")
            .retry_after(Duration::from_secs(5))
    };
    if !own.can_see_performance(app, id) {
        return Err(unknown());
    }
    let source = SeatSource::of(app, id)?;
    let mut watch = source.watch(app, id, app.settings.limits.streams as usize).ok_or_else(busy)?;
    // Read after subscribing, so that no change is missed.
    let current = source.current_seq(app, id).await?;
    if after.is_some_and(|after| watch.resume(after, current)) {
        return Ok((watch, None));
    }
    let base = match source {
        SeatSource::Replica => app.selling.begin_seat_watch(id, &mut watch).await?,
        SeatSource::Mirror => app.mirror.begin_watch(id, &mut watch).await?,
    };
    Ok((watch, Some(base.ok_or_else(unknown)?)))
}

struct SeatEventStream {
    first: VecDeque<Bytes>,
    watch: SeatWatch,
    pacer: Arc<StreamPacer>,
    _share: Option<ConcurrencyPermit>,
    keep_alive: Interval,
    stopping: CancellationToken,
    /// When the prices change. The stream then ends, and a client that reconnects with its geometry version is reset.
    tier_end: Option<Instant>,
}

impl SeatEventStream {
    async fn next(&mut self) -> Option<Bytes> {
        if let Some(first) = self.first.pop_front() {
            return Some(first);
        }
        if self.tier_end.is_some_and(|end| end <= Instant::now()) {
            return None;
        }
        self.keep_alive.reset();
        tokio::select! {
            biased;
            () = self.stopping.cancelled() => None,
            news = self.watch.next_paced(&self.pacer) => match news? {
                SeatStreamItem::Seats(event) => Some(event.encoded(seat_map_json::encode_changes_event)),
                SeatStreamItem::Reset => Some(seat_map_json::encode_reset_event(self.watch.last_seq())),
            },
            _tick = self.keep_alive.tick() => Some(Bytes::from_static(b":\n\n")),
        }
    }
}
