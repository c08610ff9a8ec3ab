//! Limits how many seat maps and batches a node processes at once, because each can take hundreds of
//! megabytes. A request joins the queue after its body has arrived, so a slow upload delays nobody else.
//! The memory budget for bodies bounds the queue.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::Response;
use marquee_services::problem::Problem;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::App;
use crate::extract::read_body;
use crate::routing::BodyLimit;

/// Number of requests that are processed at once.
const ACTIVE_MAX: usize = 2;

tokio::task_local! {
    static PERMIT: Arc<OwnedSemaphorePermit>;
}

/// A node's queue of requests with large bodies.
#[derive(Debug)]
pub(crate) struct LargeBodyQueue {
    active: Arc<Semaphore>,
}

impl LargeBodyQueue {
    pub(crate) fn new() -> Self {
        Self { active: Arc::new(Semaphore::new(ACTIVE_MAX)) }
    }

    /// Waits for a turn to process a body.
    async fn acquire(&self) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.active).acquire_owned().await.ok()
    }
}

/// Middleware that reads the body, and runs the handler when it is the request's turn.
pub(crate) async fn queue_request(
    State(app): State<App>,
    request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let (parts, body) = request.into_parts();
    let bytes = read_body(&app, &parts, body, BodyLimit::Large).await?;
    let permit = app.limits.large_bodies.acquire().await.ok_or_else(Problem::overloaded)?;
    Ok(PERMIT.scope(Arc::new(permit), next.run(Request::from_parts(parts, Body::from(bytes)))).await)
}

/// Returns the current request's permit, if it has one. Blocking work must hold it, because such work
/// continues after the client disconnects.
pub(crate) fn current_permit() -> Option<Arc<OwnedSemaphorePermit>> {
    PERMIT.try_with(Arc::clone).ok()
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use futures_util::FutureExt;

    use super::*;

    #[tokio::test]
    async fn third_request_waits_for_a_turn() {
        let queue = LargeBodyQueue::new();
        let first = queue.acquire().await.unwrap();
        let _second = queue.acquire().await.unwrap();
        let mut third = pin!(queue.acquire());
        assert!(third.as_mut().now_or_never().is_none());
        drop(first);
        assert!(third.await.is_some());
    }
}
