//! How operators see a failing background worker.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use axum::body::Body;
use axum::http::Request;
use http_body_util::BodyExt;
use marquee_http::{App, monitor};
use serde_json::Value;
use tokio::process::Command;
use tower::ServiceExt;

use crate::fixtures::test_cluster::{TestCluster, with_timeout};

const METRIC_LABELS: &str = r#"{group="g2",worker="flaky"}"#;

pub(crate) async fn fetch_metrics(app: &App) -> String {
    let request = Request::get("/metrics").body(Body::empty()).unwrap();
    let response = monitor::router(app.clone()).oneshot(request).await.unwrap();
    String::from_utf8(response.into_body().collect().await.unwrap().to_bytes().into()).unwrap()
}

async fn read_worker_metric(app: &App, name: &str) -> u64 {
    let text = fetch_metrics(app).await;
    let prefix = format!("marquee_worker_{name}{METRIC_LABELS} ");
    text.lines().find_map(|line| line.strip_prefix(&prefix)).expect(&text).parse().unwrap()
}

/// Runs `marquee cluster status` against a node until its exit status and output are as expected. Returns the output.
async fn await_status(
    town: &TestCluster,
    node: u64,
    flags: &[&str],
    (code, expected): (i32, &str),
) -> String {
    let mut command = Command::new(env!("CARGO_BIN_EXE_marquee"));
    command.args(["cluster", "status", "--node", &format!("http://{}", town.address(node))]);
    command.args(["--access-token", town.operator_token()]).args(flags);
    let polling = async {
        loop {
            let output = command.output().await.unwrap();
            let text = String::from_utf8(output.stdout).unwrap();
            if output.status.code() == Some(code) && text.contains(expected) {
                return text;
            }
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    };
    with_timeout(expected, polling).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_panicking_worker_is_restarted_and_reported_until_it_recovers() {
    let town = TestCluster::open(2, 1).await;
    town.wait_for_leader(2, 2).await;
    let app = town.app(2);
    let is_broken = Arc::new(AtomicBool::new(true));
    let worker = app.replica.register_worker("flaky");
    let breaks = Arc::clone(&is_broken);
    let task = tokio::spawn(async move {
        let start = || async {
            worker.run_round(async { assert!(!breaks.load(Ordering::Relaxed), "injected panic") }).await;
            std::future::pending().await
        };
        worker.run_on_leader(start).await;
    });

    // Node 1 learns of the failure by gossip.
    for node in [2, 1] {
        let text = await_status(&town, node, &[], (1, "worker-failing")).await;
        assert!(text.contains("Background worker g2/flaky keeps failing on n2"), "{text}");
    }
    let json = await_status(&town, 1, &["--json"], (1, "worker-failing")).await;
    let json: Value = serde_json::from_str(&json).unwrap();
    let finding = json["findings"].as_array().unwrap().iter().find(|found| found["code"] == "worker-failing");
    let finding = finding.unwrap();
    assert!(json["healthy"] == false && finding["node"] == "n2" && finding["group"] == "g2", "{json}");
    assert_eq!(read_worker_metric(app, "failing").await, 1);
    assert!(
        read_worker_metric(app, "restarts_total").await >= 3
            && read_worker_metric(app, "panics_total").await >= 3
    );
    let last_success = read_worker_metric(app, "last_success_timestamp_seconds").await;

    is_broken.store(false, Ordering::Relaxed);
    for node in [2, 1] {
        await_status(&town, node, &["--json"], (0, "healthy")).await;
    }
    assert_eq!(read_worker_metric(app, "failing").await, 0);
    let advancing = async {
        while read_worker_metric(app, "last_success_timestamp_seconds").await <= last_success {
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    };
    with_timeout("a later success", advancing).await;

    // The node's own workers are listed, and none of them has exited.
    let text = fetch_metrics(app).await;
    for labels in [r#"{group="g2",worker="outbox-tasks"}"#, r#"{group="",worker="search-index"}"#] {
        assert!(text.contains(&format!("marquee_worker_failing{labels} 0")), "{text}");
    }
    let restarts = text.lines().filter(|line| line.starts_with("marquee_worker_restarts_total"));
    assert_eq!(restarts.filter(|line| !line.ends_with(" 0")).count(), 1, "{text}");
    task.abort();
    town.stop_all().await;
}
