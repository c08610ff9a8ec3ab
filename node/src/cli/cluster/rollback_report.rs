//! The report that follows every rollback: the paused venues, the differences from the payment gateway, and the next steps.
//!
//! It changes nothing, and it never fails the command that caused the rollback.

use std::path::Path;
use std::sync::Weak;
use std::time::Duration;

use jiff::Timestamp;
use marquee_api::recovery::paused_sales::SalesPausesBody;
use marquee_cluster::context::NodeContext;
use marquee_cluster::replica::Replica;
use marquee_services::operations::status_types::ClusterStatusBody;
use serde::Serialize;
use tokio::time::{Instant, sleep, timeout};

use super::ConnectionArgs;
use super::client::OperatorClient;
use super::paused_sales::{fetch_pauses, format_pauses};
use super::printed_commands::ConnectionOptions;
use super::recovery_steps::{FIRST_STEP, days_since_loss, fetch_cluster, format_steps};
use crate::cli::discarded::DiscardedReport;
use crate::cli::lost_payments::format_lost_payments;
use crate::cli::payments::{DAYS_MAX, ReconciliationResult, fetch_reconciliation, format_differences};
use crate::cli::{CliError, output};

/// The deadline for the whole report.
const REPORT_TIMEOUT: Duration = Duration::from_secs(60);
/// How long the report waits for groups that are still electing a leader.
const ELECTION_WAIT: Duration = Duration::from_secs(10);
/// How long a starting node looks for paused venues, while its groups open and apply their logs.
const START_WAIT: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Default, Serialize)]
pub(super) struct RollbackReport {
    paused: SalesPausesBody,
    reconciliation: Option<ReconciliationResult>,
    /// The reason why there is no reconciliation.
    error: Option<String>,
    #[serde(skip)]
    cluster: ClusterStatusBody,
}

impl RollbackReport {
    /// Call it once the rollback is recorded.
    pub(super) async fn fetch(client: &mut OperatorClient) -> Self {
        let mut report = Self::default();
        let result = timeout(REPORT_TIMEOUT, Box::pin(report.fill(client))).await;
        report.error = match result {
            Ok(result) => result.err().map(|error| error.words),
            Err(_elapsed) => Some(format!("it took more than {} seconds", REPORT_TIMEOUT.as_secs())),
        };
        report
    }

    pub(super) fn to_text(&self) -> String {
        let mut text = "\nReconciliation report:\n".to_owned();
        if let Some(result) = &self.reconciliation {
            text.push_str(&format_differences(result, true));
            text.push_str(&format_lost_payments(&[], &result.lost_payments));
            text.push_str(&result.discarded.format());
        }
        if let Some(error) = &self.error {
            text.push_str(&format!("The comparison with the gateway failed: {error}\n"));
        }
        if days_since_loss(&self.paused, Timestamp::now()).is_some_and(|days| days > DAYS_MAX) {
            text.push_str(&format!("Review payments that are older than {DAYS_MAX} days at the gateway.\n"));
        }
        text.push_str(&format_pauses(&self.paused));
        match &self.reconciliation {
            Some(result) => text + &format_steps(result, &self.paused, &self.cluster),
            None => text + FIRST_STEP,
        }
    }

    async fn fill(&mut self, client: &mut OperatorClient) -> Result<(), CliError> {
        let deadline = Instant::now() + ELECTION_WAIT;
        self.paused = fetch_pauses(client).await?;
        while !self.paused.unreachable_groups.is_empty() && Instant::now() < deadline {
            sleep(POLL_INTERVAL).await;
            self.paused = fetch_pauses(client).await?;
        }
        let days = days_since_loss(&self.paused, Timestamp::now()).unwrap_or(DAYS_MAX).min(DAYS_MAX);
        self.cluster = fetch_cluster(client).await?;
        let mut result = fetch_reconciliation(client, days, true).await?;
        result.set_discarded(DiscardedReport::list_open(client).await?);
        self.reconciliation = Some(result);
        Ok(())
    }
}

/// Logs the report if this node starts as the leader of a paused venue. A command that works on a stopped node cannot
/// print it.
pub(in crate::cli) async fn log_after_start(config: &Path, context: Weak<NodeContext>) {
    let leads_paused_venue = |replica: &Replica| {
        replica.is_leader() && replica.paused_venues().is_ok_and(|venues| !venues.is_empty())
    };
    let deadline = Instant::now() + START_WAIT;
    loop {
        sleep(POLL_INTERVAL).await;
        if context.upgrade().is_some_and(|context| context.replicas().iter().any(leads_paused_venue)) {
            break;
        }
        if Instant::now() >= deadline {
            return;
        }
    }
    let connection = ConnectionArgs::local(config);
    let mut report = match OperatorClient::new(&connection) {
        Ok(mut client) => RollbackReport::fetch(&mut client).await,
        Err(error) => RollbackReport { error: Some(error.words), ..RollbackReport::default() },
    };
    // An erasure does not reach the log.
    for payment in report.reconciliation.iter_mut().flat_map(|result| &mut result.lost_payments) {
        payment.buyer = Some("(not logged)".to_owned());
    }
    let text = ConnectionOptions::new(&connection).complete(&report.to_text());
    tracing::warn!("online sales are paused after a rollback{}", output::escape(&text));
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn pauses() -> SalesPausesBody {
        let venues = ["2020-03-09T12:00:00Z", "2020-03-01T12:00:00Z"]
            .map(|since| json!({"venue": 7, "name": "Globe", "lost_since": since, "restored": false}));
        serde_json::from_value(json!({"venues": venues, "unreachable_groups": []})).unwrap()
    }

    #[test]
    fn paused_venues_are_listed_although_the_gateway_is_down() {
        let error = Some("no route".to_owned());
        let text = RollbackReport { paused: pauses(), error, ..RollbackReport::default() }.to_text();
        for expected in ["failed: no route", "older than 30 days", "7  Globe", "reconcile --plan"] {
            assert!(text.contains(expected), "{text}");
        }
    }
}
