//! What watches over a node reads here, on an address of its own (`http.monitor`): supervisors whether it lives, load balancers
//! whether it takes customers, Prometheus how it does. Nobody is asked who they are.

mod metrics;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};

use axum::Router;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use marquee_replication::Standing;
use parking_lot::Mutex;

use crate::App;

/// What was answered since the node started.
#[derive(Debug, Default)]
pub struct Answered {
    /// By the first digit of their status.
    by_class: [AtomicU64; 10],
    /// Refusals by their code.
    refused: Mutex<BTreeMap<&'static str, u64>>,
}

/// The code of a refusal; found in the extensions of its answer.
#[derive(Debug, Clone, Copy)]
pub struct Refused(pub &'static str);

impl Answered {
    pub(crate) fn count(&self, answer: &Response) {
        let class = usize::from(answer.status().as_u16() / 100);
        if let Some(count) = self.by_class.get(class) {
            count.fetch_add(1, Ordering::Relaxed);
        }
        if let Some(Refused(code)) = answer.extensions().get() {
            *self.refused.lock().entry(code).or_default() += 1;
        }
    }
}

/// The routes.
pub fn router(app: App) -> Router {
    Router::new()
        .route("/healthz", get(lives))
        .route("/readyz", get(is_ready))
        .route("/metrics", get(tell))
        .with_state(app)
}

/// Whether restarting the node would help: its state cannot be read any more.
async fn lives(State(app): State<App>) -> Response {
    told(app.replica.snapshot().err().map(|failure| failure.to_string()))
}

/// Whether customers should be sent here.
async fn is_ready(State(app): State<App>) -> Response {
    told(why_not_ready(&app))
}

async fn tell(State(app): State<App>) -> Response {
    let kind = (header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8");
    ([kind], metrics::text(&app)).into_response()
}

/// `ok`, or what is wrong.
fn told(wrong: Option<String>) -> Response {
    match wrong {
        None => (StatusCode::OK, "ok\n").into_response(),
        Some(words) => (StatusCode::SERVICE_UNAVAILABLE, format!("{words}\n")).into_response(),
    }
}

fn why_not_ready(app: &App) -> Option<String> {
    if app.stopping.is_cancelled() {
        return Some("the node stops".to_owned());
    }
    if app.keeper.is_doubted() {
        return Some("the clock is far beyond the last entry: see `marquee clock confirm`".to_owned());
    }
    let own = app.geo.own();
    if app.geo.all().iter().any(|node| node.node == own && !node.healthy) {
        return Some("the node is drained, or the others do not hear it".to_owned());
    }
    let groups: Vec<_> = app.replica.context().replicas();
    let serves = |standing| matches!(standing, Standing::Agrees { .. });
    let is_served = groups.iter().any(|replica| {
        let metrics = replica.group().metrics();
        metrics.home.is_some() && app.hears_quorum(replica) && serves(metrics.standing)
    });
    (!is_served).then(|| {
        "no group that this node holds has a home and a quorum, or its state is not the others'".to_owned()
    })
}
