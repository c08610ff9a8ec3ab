//! Closes idle connections when the node is near `limits.connections`, so that new clients get in.
//!
//! A connection is *idle* from the end of its last response. A request only updates a few atomics; the connections
//! are scanned only near the limit. Closing is always graceful, so a request that races with it is still answered
//! on HTTP/2, and a response that is still being written is completed.

use std::collections::HashMap;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use axum::http::Version;
use bytes::Bytes;
use http_body::{Body, Frame, SizeHint};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::pipeline::request_pipeline::ResponseBody;

/// Minimum time between two scans.
pub(super) const SCAN_INTERVAL: Duration = Duration::from_millis(100);
/// A connection that was used more recently is probably about to be used again.
const IDLE_MS_MIN: u64 = 1_000;
/// How long a closing connection counts as closed. If its client takes longer, another connection is closed.
const CLOSING_MS_MAX: u64 = 1_000;
/// A time that has not come yet.
const NEVER: u64 = u64::MAX;

type OpenConnections = Arc<Mutex<HashMap<u64, Arc<Activity>>>>;

/// The open connections of a listener.
pub(super) struct ConnectionTracker {
    open: OpenConnections,
    /// Idle connections are closed while more than this number are open: nine tenths of the limit.
    target: usize,
    next_id: u64,
    epoch: Instant,
    next_scan: Instant,
}

/// Registers a connection with its tracker until it is dropped.
pub(super) struct TrackedConnection {
    id: u64,
    open: OpenConnections,
    activity: Arc<Activity>,
}

/// Times are in milliseconds since `epoch`.
struct Activity {
    epoch: Instant,
    requests_in_flight: AtomicU32,
    http1_requests: AtomicU64,
    last_response_ms: AtomicU64,
    close_requested_ms: AtomicU64,
    close: Notify,
}

/// Marks a connection as busy until it is dropped.
pub(super) struct RequestInFlight(Arc<Activity>);

/// A response body that keeps its connection busy, which matters for streams.
pub(super) struct TrackedBody {
    body: ResponseBody,
    _request: RequestInFlight,
}

impl ConnectionTracker {
    pub(crate) fn new(limit: usize) -> Self {
        let target = limit - limit.div_ceil(10);
        let epoch = Instant::now();
        Self { open: Arc::default(), target, next_id: 0, epoch, next_scan: epoch }
    }

    pub(super) fn track(&mut self) -> TrackedConnection {
        let activity = Arc::new(Activity {
            epoch: self.epoch,
            requests_in_flight: AtomicU32::new(0),
            http1_requests: AtomicU64::new(0),
            last_response_ms: AtomicU64::new(NEVER),
            close_requested_ms: AtomicU64::new(NEVER),
            close: Notify::new(),
        });
        self.next_id += 1;
        self.open.lock().insert(self.next_id, Arc::clone(&activity));
        TrackedConnection { id: self.next_id, open: Arc::clone(&self.open), activity }
    }

    /// Asks as many idle connections to close as are open above the target, longest idle first.
    pub(super) fn close_excess(&mut self) {
        let open = self.open.lock();
        let mut excess = open.len().saturating_sub(self.target);
        if excess == 0 || Instant::now() < self.next_scan {
            return;
        }
        self.next_scan = Instant::now() + SCAN_INTERVAL;
        let now_ms = elapsed_ms(self.epoch);
        let mut idle = Vec::new();
        for activity in open.values() {
            let close_requested_ms = activity.close_requested_ms.load(Ordering::Relaxed);
            if close_requested_ms != NEVER {
                excess = excess.saturating_sub(usize::from(now_ms < close_requested_ms + CLOSING_MS_MAX));
            } else if activity.requests_in_flight.load(Ordering::Acquire) == 0 {
                let since_ms = activity.last_response_ms.load(Ordering::Relaxed);
                if now_ms.saturating_sub(since_ms) >= IDLE_MS_MIN {
                    idle.push((since_ms, activity));
                }
            }
        }
        if excess < idle.len() {
            idle.select_nth_unstable_by_key(excess, |(since_ms, _)| *since_ms);
        }
        for (_, activity) in idle.into_iter().take(excess) {
            activity.close_requested_ms.store(now_ms, Ordering::Relaxed);
            activity.close.notify_one();
        }
    }

    /// Asks every connection to close, after its requests in flight.
    pub(super) fn close_all(self) {
        self.open.lock().values().for_each(|activity| activity.close.notify_one());
    }
}

impl TrackedConnection {
    pub(crate) fn begin_request(&self, version: Version) -> RequestInFlight {
        if version < Version::HTTP_2 {
            self.activity.http1_requests.fetch_add(1, Ordering::Relaxed);
        }
        self.activity.requests_in_flight.fetch_add(1, Ordering::Relaxed);
        RequestInFlight(Arc::clone(&self.activity))
    }

    /// Returns the number of the next request, if this is an HTTP/1 connection between two requests.
    pub(super) fn awaited_http1_request(&self) -> Option<u64> {
        let count = self.activity.http1_requests.load(Ordering::Relaxed);
        (count > 0 && self.activity.requests_in_flight.load(Ordering::Acquire) == 0).then_some(count + 1)
    }

    /// Returns whether the client has sent a request.
    pub(super) fn is_used(&self) -> bool {
        self.activity.requests_in_flight.load(Ordering::Acquire) > 0
            || self.activity.last_response_ms.load(Ordering::Relaxed) != NEVER
    }

    /// Completes once, when the connection should shut down gracefully.
    pub(super) async fn close_requested(&self) {
        self.activity.close.notified().await;
    }
}

impl Drop for TrackedConnection {
    fn drop(&mut self) {
        self.open.lock().remove(&self.id);
    }
}

impl RequestInFlight {
    pub(super) fn attach_to(self, body: ResponseBody) -> TrackedBody {
        TrackedBody { body, _request: self }
    }
}

impl Drop for RequestInFlight {
    fn drop(&mut self) {
        self.0.last_response_ms.store(elapsed_ms(self.0.epoch), Ordering::Relaxed);
        self.0.requests_in_flight.fetch_sub(1, Ordering::Release);
    }
}

impl Body for TrackedBody {
    type Data = Bytes;
    type Error = <ResponseBody as Body>::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Self::Error>>> {
        Pin::new(&mut self.body).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

fn elapsed_ms(epoch: Instant) -> u64 {
    epoch.elapsed().as_millis() as u64
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    /// Scans after `ms`, and returns the indices of the connections that this scan asks to close.
    async fn scan_after(ms: u64, tracker: &mut ConnectionTracker, all: &[TrackedConnection]) -> Vec<usize> {
        tokio::time::advance(Duration::from_millis(ms)).await;
        tracker.close_excess();
        (0..all.len()).filter(|nth| all[*nth].close_requested().now_or_never().is_some()).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn only_idle_connections_are_closed_longest_idle_first() {
        let mut tracker = ConnectionTracker::new(4);
        let mut all: Vec<_> = (0..4).map(|_| tracker.track()).collect();
        // Connection 0 has sent no request yet, and connection 1 has an open stream.
        drop(all[1].begin_request(Version::HTTP_2));
        let stream = all[1].begin_request(Version::HTTP_2);
        for nth in [3, 2] {
            tokio::time::advance(Duration::from_millis(10)).await;
            drop(all[nth].begin_request(Version::HTTP_2));
        }
        assert!(scan_after(500, &mut tracker, &all).await.is_empty(), "all were used a moment ago");
        assert_eq!(scan_after(600, &mut tracker, &all).await, [3]);
        assert!(scan_after(200, &mut tracker, &all).await.is_empty(), "one closing connection is enough");
        assert_eq!(scan_after(1_000, &mut tracker, &all).await, [2], "the first client did not close");
        assert!(scan_after(5_000, &mut tracker, &all).await.is_empty(), "the rest are not idle");
        drop(stream);
        all.pop();
        assert!(scan_after(5_000, &mut tracker, &all).await.is_empty(), "the node is below the target");
    }
}
