//! The report that follows every rollback: the paused venues, and the differences from the payment gateway.
//!
//! It changes nothing, and it never fails the command that caused the rollback.

use std::path::Path;
use std::sync::Weak;
use std::time::Duration;

use jiff::Timestamp;
use marquee_cluster::context::NodeContext;
use marquee_cluster::replica::Replica;
use marquee_http::cluster::paused_sales::SalesPausesBody;
use serde::Serialize;
use tokio::time::{Instant, sleep, timeout};

use super::ConnectionArgs;
use super::client::OperatorClient;
use super::paused_sales::{REMAINING_STEP, REOPENING_STEPS, fetch_pauses, format_pauses};
use crate::cli::lost_payments::format_lost_payments;
use crate::cli::payments::{ReconciliationResult, fetch_reconciliation, format_differences};
use crate::cli::{CliError, output};

/// The longest period that a reconciliation can compare.
const DAYS_MAX: u32 = 30;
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
        self.format(REOPENING_STEPS)
    }

    /// Omits the reconciliation from the steps if it has nothing to do. A lost box office takes no further payments.
    pub(super) fn to_text_after_removal(&self) -> String {
        let is_match = |result: &ReconciliationResult| result.is_settled() && result.lost_payments.is_empty();
        self.format(if self.reconciliation.as_ref().is_some_and(is_match) {
            REMAINING_STEP
        } else {
            REOPENING_STEPS
        })
    }

    fn format(&self, steps: &str) -> String {
        let mut text = "\nReconciliation report (`marquee payments reconcile --plan`):\n".to_owned();
        if let Some(result) = &self.reconciliation {
            text.push_str(&format_differences(result, true));
            text.push_str(&format_lost_payments(&[], &result.lost_payments));
        }
        if let Some(error) = &self.error {
            text.push_str(&format!(
                "The comparison with the gateway failed: {error}\nRun that command later.\n"
            ));
        }
        if days_since_loss(&self.paused, Timestamp::now()).is_some_and(|days| days > DAYS_MAX) {
            text.push_str(&format!("Review payments that are older than {DAYS_MAX} days at the gateway.\n"));
        }
        text + &format_pauses(&self.paused, steps)
    }

    async fn fill(&mut self, client: &mut OperatorClient) -> Result<(), CliError> {
        let deadline = Instant::now() + ELECTION_WAIT;
        self.paused = fetch_pauses(client).await?;
        while !self.paused.unreachable_groups.is_empty() && Instant::now() < deadline {
            sleep(POLL_INTERVAL).await;
            self.paused = fetch_pauses(client).await?;
        }
        let days = days_since_loss(&self.paused, Timestamp::now()).unwrap_or(DAYS_MAX).min(DAYS_MAX);
        self.reconciliation = Some(fetch_reconciliation(client, days, true).await?);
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
    let mut report = match OperatorClient::new(&ConnectionArgs::local(config)) {
        Ok(mut client) => RollbackReport::fetch(&mut client).await,
        Err(error) => RollbackReport { error: Some(error.words), ..RollbackReport::default() },
    };
    // An erasure does not reach the log.
    for payment in report.reconciliation.iter_mut().flat_map(|result| &mut result.lost_payments) {
        payment.buyer = Some("(not logged)".to_owned());
    }
    tracing::warn!("online sales are paused after a rollback{}", output::escape(&report.to_text()));
}

/// Returns the number of days that reach back to the oldest loss, or `None` if no venue is paused.
fn days_since_loss(pauses: &SalesPausesBody, now: Timestamp) -> Option<u32> {
    let oldest = pauses.venues.iter().filter_map(|pause| pause.lost_since.parse::<Timestamp>().ok()).min()?;
    Some(u32::try_from(now.duration_since(oldest).as_hours() / 24).unwrap_or(0) + 1)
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
    fn comparison_reaches_back_to_the_oldest_loss() {
        for (now, days) in [("2020-03-10T13:00:00Z", 10), ("2020-01-01T00:00:00Z", 1)] {
            assert_eq!(days_since_loss(&pauses(), now.parse().unwrap()), Some(days));
        }
    }

    #[test]
    fn paused_venues_are_listed_although_the_gateway_is_down() {
        let error = Some("no route".to_owned());
        let text = RollbackReport { paused: pauses(), reconciliation: None, error }.to_text();
        for expected in ["failed: no route", "older than 30 days", "7  Globe", "reopen-sales"] {
            assert!(text.contains(expected), "{text}");
        }
    }
}
