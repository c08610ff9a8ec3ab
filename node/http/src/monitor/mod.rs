//! Monitoring endpoints on a separate listener (`http.monitor`): liveness for supervisors, readiness for load
//! balancers, and Prometheus metrics. They require no authentication.

mod archive;
pub mod conditions;
mod exposition;
mod last_backup;
mod metrics;
mod process;
mod readiness;
mod recorder;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};

use axum::Router;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use marquee_services::problem::ProblemCode;
use parking_lot::Mutex;

pub use self::archive::{ArchiveLag, ArchiveStatus};
pub(crate) use self::exposition::Exposition;
pub use self::last_backup::{forget_backups, last_backup_time, record_backup};
use self::metrics::render_metrics;
pub(crate) use self::process::write_process_metrics;
pub use self::readiness::{not_ready_reason, report_readiness};
pub use self::recorder::MetricsRecorder;
use crate::App;

/// Response counters since startup.
#[derive(Debug, Default)]
pub struct ResponseCounters {
    /// Responses by the first digit of their status.
    by_class: [AtomicU64; 10],
    /// Error responses by problem code.
    refused: Mutex<BTreeMap<&'static str, u64>>,
}

impl ResponseCounters {
    pub(crate) fn record(&self, answer: &Response) {
        let class = usize::from(answer.status().as_u16() / 100);
        if let Some(count) = self.by_class.get(class) {
            count.fetch_add(1, Ordering::Relaxed);
        }
        if let Some(ProblemCode(code)) = answer.extensions().get() {
            *self.refused.lock().entry(code).or_default() += 1;
        }
    }
}

/// Builds the router for `/healthz`, `/readyz` and `/metrics`.
pub fn router(app: App) -> Router {
    Router::new()
        .route("/healthz", get(check_liveness))
        .route("/readyz", get(check_readiness))
        .route("/metrics", get(serve_metrics))
        .with_state(app)
}

/// Liveness check. Fails if the state cannot be read, in which case the node should be restarted.
async fn check_liveness(State(app): State<App>) -> Response {
    health_response(app.replica.snapshot().err().map(|failure| failure.to_string()))
}

/// Readiness check. Fails if the node should not receive customer traffic.
async fn check_readiness(State(app): State<App>) -> Response {
    health_response(not_ready_reason(&app))
}

async fn serve_metrics(State(app): State<App>) -> Response {
    let kind = (header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8");
    // Counting failed refunds reads every order that has an open balance.
    match tokio::task::spawn_blocking(move || render_metrics(&app)).await {
        Ok(text) => ([kind], text).into_response(),
        Err(error) => {
            tracing::error!(%error, "failed to collect the metrics; returning 500");
            StatusCode::INTERNAL_SERVER_ERROR.into_response()
        }
    }
}

/// Returns 200 with `ok`, or 503 with the reason.
pub(crate) fn health_response(wrong: Option<String>) -> Response {
    match wrong {
        None => (StatusCode::OK, "ok\n").into_response(),
        Some(words) => (StatusCode::SERVICE_UNAVAILABLE, format!("{words}\n")).into_response(),
    }
}
