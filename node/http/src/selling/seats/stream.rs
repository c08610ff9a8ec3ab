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
use marquee_ledger::PerformanceId;
use marquee_services::selling::live::{SeatSnapshot, SeatStreamItem, SeatWatch};
use marquee_state::partition::Partition;
use serde::Deserialize;
use tokio::time::{Interval, MissedTickBehavior};
use tokio_util::sync::CancellationToken;

use super::json;
use crate::extract::{ClientIp, DraftAccess, Id, Query};
use crate::problem::Problem;
use crate::web::concurrency_limits::ConcurrencyPermit;
use crate::{App, kinds, routes};

const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(15);
/// Server-sent event field that sets the browser's reconnection delay to one second.
const SSE_RETRY_FIELD: &[u8] = b"retry: 1000\n\n";
const LAST_EVENT_ID: &str = "last-event-id";

#[derive(Debug, Deserialize)]
pub(crate) struct StreamQuery {
    after: Option<u64>,
}

/// Stream a performance's seat changes
///
/// Returns server-sent events whose ids are their `seq`. The first event is `snapshot`, with
/// `{"seq", "seats": "ffhb…", "areas": [free, …]}`. `seats` has one character per seat, indexed by the number
/// after the dash in the seat's id: `f`ree, `h`eld, `b`ooked or `k`illed. Changes follow as `seats` events,
/// with `{"seq", "seats": [[number, status], …], "areas": [[number, free], …]}`. A client that reconnects
/// with `Last-Event-ID` resumes from there if the missed changes are still buffered. After a `reset` event
/// the stream ends; reload the map and reconnect.
#[utoipa::path(
    get, operation_id = "stream", path = routes::PERFORMANCE_SEATS_STREAM.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The performance"),
        ("last-event-id" = Option<u64>, Header, description = "The `seq` of the last event received"),
        ("after" = Option<u64>, Query, description = "Like Last-Event-ID, for a client that has loaded the map at this `seq`"),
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
    let mut first = VecDeque::from([Bytes::from_static(SSE_RETRY_FIELD)]);
    first.extend(base.map(|base| base.encoded(json::encode_snapshot_event)));
    let mut keep_alive = tokio::time::interval(KEEP_ALIVE_INTERVAL);
    keep_alive.set_missed_tick_behavior(MissedTickBehavior::Delay);
    keep_alive.reset();
    let state = SeatEventStream { first, watch, _share: share, keep_alive, stopping: app.stopping.clone() };
    let events = futures_util::stream::unfold(state, |mut state| async {
        let event = state.next().await?;
        Some((Ok::<_, Infallible>(event), state))
    });
    let headers = [
        (header::CONTENT_TYPE, HeaderValue::from_static("text/event-stream")),
        (header::CACHE_CONTROL, HeaderValue::from_static("no-store")),
        // Ask reverse proxies not to buffer the stream.
        (header::HeaderName::from_static("x-accel-buffering"), HeaderValue::from_static("no")),
    ];
    Ok((headers, Body::from_stream(events)).into_response())
}

/// Subscribes to seat changes, resuming from `after` or starting with a snapshot. Changes come from the local
/// replica of the venue's group. If this node has no replica, they come from the group's leader, over one
/// subscription shared by all clients of this node.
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
    let (selling, mirror, max) = (&app.selling, &app.mirror, app.settings.limits.streams as usize);
    if !own.can_see_performance(app, id) {
        return Err(unknown());
    }
    let is_ours = app.replica.context().owning_group(Partition::Venue(id.partition()), app.replica.id())
        == app.replica.id();
    // The catalog may learn of a performance before the local ledger has it. In that case, use the leader.
    let is_here = is_ours && selling.ledger_performance(id)?.is_some();
    let watch = if is_here { selling.watch_seats(id, max) } else { mirror.watch_seats(id, max) };
    let mut watch = watch.ok_or_else(busy)?;
    // Read after subscribing, so that no change is missed.
    let current = if is_here {
        selling.ledger_performance(id)?.map(|sold| sold.seq)
    } else {
        mirror.current_seq(id).await?
    };
    let current = current.ok_or_else(unknown)?;
    if after.is_some_and(|after| watch.resume(after, current)) {
        return Ok((watch, None));
    }
    let base = if is_here {
        selling.begin_seat_watch(id, &mut watch).await?
    } else {
        mirror.begin_watch(id, &mut watch).await?
    };
    Ok((watch, Some(base.ok_or_else(unknown)?)))
}

struct SeatEventStream {
    first: VecDeque<Bytes>,
    watch: SeatWatch,
    _share: Option<ConcurrencyPermit>,
    keep_alive: Interval,
    stopping: CancellationToken,
}

impl SeatEventStream {
    async fn next(&mut self) -> Option<Bytes> {
        if let Some(first) = self.first.pop_front() {
            return Some(first);
        }
        tokio::select! {
            biased;
            () = self.stopping.cancelled() => None,
            news = self.watch.next() => match news? {
                SeatStreamItem::Seats(event) => Some(event.encoded(json::encode_changes_event)),
                SeatStreamItem::Reset => Some(json::encode_reset_event(self.watch.last_seq())),
            },
            _tick = self.keep_alive.tick() => Some(Bytes::from_static(b":\n\n")),
        }
    }
}
