//! The node's metrics recorder, which aggregates events such as requests and commits into histograms.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use marquee_compile_once::compile_once;
use marquee_replication::GroupId;
use metrics::{Histogram, NoopRecorder, Recorder, describe_histogram, histogram, with_local_recorder};
use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusRecorder};

use crate::routes;
use crate::routing::Route;

/// Upper bounds of the buckets of every histogram, in seconds.
const BUCKETS: [f64; 14] =
    [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0, 30.0];
/// Interval at which buffered samples are folded into their buckets.
const UPKEEP_INTERVAL: Duration = Duration::from_secs(2);
const REQUEST_DURATION: &str = "marquee_http_request_duration_seconds";
const COMMIT_DURATION: &str = "marquee_group_commit_duration_seconds";

/// The recorder of one node. It is never installed globally, because a process can run several nodes.
pub struct MetricsRecorder {
    prometheus: Option<PrometheusRecorder>,
    /// A histogram for each [`Route::index`], followed by one for unmatched requests. Each is registered on first
    /// use, so that unused routes add no series.
    requests: Vec<OnceLock<Histogram>>,
}

impl MetricsRecorder {
    /// Creates a recorder. A disabled one discards everything; an enabled one needs [`run_upkeep`](Self::run_upkeep).
    #[must_use]
    pub fn new(is_enabled: bool) -> Self {
        // `set_buckets` fails only for an empty list.
        let builder = PrometheusBuilder::new().set_buckets(&BUCKETS).ok().filter(|_builder| is_enabled);
        let this = Self {
            prometheus: builder.map(PrometheusBuilder::build_recorder),
            requests: vec![OnceLock::new(); routes::ALL.len() + 1],
        };
        with_local_recorder(this.recorder(), || {
            describe_histogram!(
                REQUEST_DURATION,
                "Time from receiving a request to the start of its response."
            );
            describe_histogram!(
                COMMIT_DURATION,
                "Leader only: time from appending a log entry to acknowledging it."
            );
        });
        this
    }

    /// Returns the recorder with which other components register their metrics.
    #[must_use]
    pub fn recorder(&self) -> &dyn Recorder {
        match &self.prometheus {
            Some(prometheus) => prometheus,
            None => &NoopRecorder,
        }
    }

    /// Returns a callback that records the commit latencies of `group`.
    #[must_use]
    pub fn commit_observer(&self, group: GroupId) -> Arc<dyn Fn(Duration) + Send + Sync> {
        let commits = with_local_recorder(
            self.recorder(),
            || histogram!(COMMIT_DURATION, "group" => group.to_string()),
        );
        Arc::new(move |latency: Duration| commits.record(latency))
    }

    /// Bounds the memory of the histograms, which buffer every sample until upkeep or a scrape. Never returns.
    #[compile_once]
    pub async fn run_upkeep(&self) {
        loop {
            tokio::time::sleep(UPKEEP_INTERVAL).await;
            if let Some(prometheus) = &self.prometheus {
                prometheus.handle().run_upkeep();
            }
        }
    }

    /// Records the duration of a request. The labels come from the route table, so clients cannot create series.
    pub(crate) fn record_request(&self, route: Option<&'static Route>, duration: Duration) {
        let Some(slot) = self.requests.get(route.map_or(routes::ALL.len(), |route| route.index)) else {
            return;
        };
        let register = || {
            let (method, path) =
                route.map_or(("other", "unmatched"), |route| (route.method.as_str(), route.path));
            with_local_recorder(
                self.recorder(),
                || histogram!(REQUEST_DURATION, "method" => method, "route" => path),
            )
        };
        slot.get_or_init(register).record(duration);
    }

    pub(super) fn render(&self) -> String {
        self.prometheus.as_ref().map(|prometheus| prometheus.handle().render()).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::routing::Shedding;

    #[test]
    fn the_on_sale_dashboard_shows_every_route_that_holds_or_orders() {
        let dashboard = include_str!("../../../../config/monitoring/on-sale.json");
        let (_before, pattern) = dashboard.split_once(r#"route=~\""#).unwrap();
        let shown: Vec<&str> = pattern.split_once('\\').unwrap().0.split('|').collect();
        for route in routes::ALL {
            let is_sale =
                route.method == "POST" && matches!(route.policy().shedding, Shedding::Hold | Shedding::Order);
            assert!(!is_sale || shown.contains(&route.path), "the latency panel omits {}", route.path);
        }
    }

    #[test]
    fn each_node_records_its_own_requests_by_route() {
        let node = MetricsRecorder::new(true);
        let other = MetricsRecorder::new(true);
        node.record_request(Some(&routes::HEALTH), Duration::from_millis(3));
        node.record_request(Some(&routes::HEALTH), Duration::from_millis(30));
        node.record_request(None, Duration::ZERO);
        node.commit_observer(GroupId(2))(Duration::from_millis(500));
        let text = node.render();
        for line in [
            r#"marquee_http_request_duration_seconds_bucket{method="GET",route="/health",le="0.005"} 1"#,
            r#"marquee_http_request_duration_seconds_count{method="GET",route="/health"} 2"#,
            r#"marquee_http_request_duration_seconds_count{method="other",route="unmatched"} 1"#,
            r#"marquee_group_commit_duration_seconds_sum{group="g2"} 0.5"#,
        ] {
            assert!(text.lines().any(|found| found == line), "{line}: {text}");
        }
        assert_eq!(other.render(), "");
    }
}
