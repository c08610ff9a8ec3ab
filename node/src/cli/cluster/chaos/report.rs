//! Turns the record of a run into unavailable seconds per fault, and decides whether the drill passed.

use std::path::Path;
use std::time::Duration;

use marquee_ledger::plural::counted;
use serde::Serialize;
use tokio::time::Instant;

use super::audit::Audit;
use super::faults::{FaultKind, InjectedFault};
use super::workload::{PROBE_PAUSE, Record, Sample};
use crate::cli::cluster::table::Table;

/// A successful request that takes longer than this counts as unavailable time, in full.
const SLOW_REQUEST: Duration = Duration::from_millis(200);

#[derive(Serialize)]
pub(super) struct DrillReport {
    pub(super) seed: u64,
    #[serde(flatten)]
    pub(super) run: RunReport,
    /// The run of the binary given with `--compare`. It does not affect the exit status.
    pub(super) baseline: Option<RunReport>,
}

#[derive(Serialize)]
pub(super) struct RunReport {
    binary: String,
    pub(super) passed: bool,
    failures: Vec<String>,
    /// The directory with the nodes' logs, which is kept if the run failed.
    pub(super) directory: Option<String>,
    faults: Vec<FaultReport>,
    /// The totals of the whole run.
    reads: Availability,
    holds: Availability,
    /// The median of the longest hold, over the faults that killed the venue's leader.
    leader_loss_seconds: Option<f64>,
    /// Elections in all groups, including planned transfers of leadership.
    elections: Option<u64>,
    audit: Audit,
}

/// The requests that ended between the beginning of one fault and that of the next.
#[derive(Serialize)]
struct FaultReport {
    at_seconds: f64,
    kind: String,
    node: Option<String>,
    leader: bool,
    reads: Availability,
    holds: Availability,
    /// Failed attempts of the buyers, who follow `/readyz`.
    buyer_errors: usize,
    #[serde(skip)]
    target: String,
}

#[derive(Debug, PartialEq, Serialize)]
struct Availability {
    requests: usize,
    failed: usize,
    /// The time during which a request that failed or was slow was in flight at any node.
    unavailable_seconds: f64,
    longest_seconds: f64,
}

impl Availability {
    fn new(samples: &[&Sample]) -> Self {
        let outage = |sample: &&Sample| match sample.error {
            // After a failure, the node counts as unavailable until the probe tries again.
            Some(_) => Some((sample.began, sample.ended + PROBE_PAUSE)),
            None => (sample.ended - sample.began > SLOW_REQUEST).then_some((sample.began, sample.ended)),
        };
        let mut outages: Vec<(Instant, Instant)> = samples.iter().filter_map(outage).collect();
        outages.sort_unstable();
        let mut unavailable = Duration::ZERO;
        let mut covered_until = None::<Instant>;
        for (began, ended) in outages {
            let covered = covered_until.unwrap_or(began);
            unavailable += ended.saturating_duration_since(began.max(covered));
            covered_until = Some(covered.max(ended));
        }
        let longest = samples.iter().map(|sample| sample.ended - sample.began).max().unwrap_or_default();
        Self {
            requests: samples.len(),
            failed: samples.iter().filter(|sample| sample.error.is_some()).count(),
            unavailable_seconds: seconds(unavailable),
            longest_seconds: seconds(longest),
        }
    }
}

/// Converts to seconds with three decimals.
fn seconds(duration: Duration) -> f64 {
    duration.as_millis() as f64 / 1_000.0
}

/// Returns the samples that ended from `from` on, and before `until`.
fn ended_between(samples: &[Sample], from: Option<Instant>, until: Option<Instant>) -> Vec<&Sample> {
    let is_within =
        |ended: Instant| from.is_none_or(|from| ended >= from) && until.is_none_or(|until| ended < until);
    samples.iter().filter(|sample| is_within(sample.ended)).collect()
}

/// Describes the errors among `samples`, if there are any.
fn describe_errors(samples: &[&Sample], subject: &str) -> Option<String> {
    let errors: Vec<&str> = samples.iter().filter_map(|sample| sample.error.as_deref()).collect();
    errors.first().map(|first| format!("{} {subject}; the first was {first}", errors.len()))
}

impl RunReport {
    /// `failures` are the problems found so far. This adds those in the `record`.
    pub(super) fn new(
        binary: &Path,
        injected: &[InjectedFault],
        record: &Record,
        audit: Audit,
        elections: Option<u64>,
        mut failures: Vec<String>,
    ) -> Self {
        let reads = ended_between(&record.reads, None, None);
        failures.extend(describe_errors(&reads, "catalog or search reads failed at running nodes"));
        if let Some(first) = record.abandoned.first() {
            failures.push(format!(
                "{} could not be completed; the first: {first}",
                counted(record.abandoned.len(), "purchase", "purchases")
            ));
        }
        let mut faults = Vec::new();
        let mut leader_losses = Vec::new();
        for (index, fault) in injected.iter().enumerate() {
            let from = Some(fault.began);
            let until = injected.get(index + 1).map(|next| next.began);
            let buyer_errors = ended_between(&record.buyer_errors, from, until);
            // A request that was sent earlier may have timed out because of the previous fault.
            let sent_since: Vec<&Sample> =
                buyer_errors.iter().copied().filter(|sample| sample.began >= fault.began).collect();
            if fault.kind == Some(FaultKind::Restart) {
                let subject = format!("requests failed during the planned restart at {} s", fault.at_seconds);
                failures.extend(describe_errors(&sent_since, &subject));
            }
            let holds = Availability::new(&ended_between(&record.holds, from, until));
            if fault.kind == Some(FaultKind::Kill) && fault.is_leader {
                leader_losses.push(holds.longest_seconds);
            }
            faults.push(FaultReport {
                at_seconds: fault.at_seconds,
                kind: fault.name.clone(),
                node: fault.node.clone(),
                leader: fault.is_leader,
                reads: Availability::new(&ended_between(&record.reads, from, until)),
                holds,
                buyer_errors: buyer_errors.len(),
                target: fault.target(),
            });
        }
        leader_losses.sort_by(f64::total_cmp);
        Self {
            binary: binary.display().to_string(),
            passed: failures.is_empty(),
            failures,
            directory: None,
            faults,
            reads: Availability::new(&reads),
            holds: Availability::new(&ended_between(&record.holds, None, None)),
            leader_loss_seconds: leader_losses.get(leader_losses.len() / 2).copied(),
            elections,
            audit,
        }
    }

    fn render(&self) -> String {
        let columns = [
            "at#",
            "fault",
            "node",
            "reads unavailable#",
            "holds unavailable#",
            "longest hold#",
            "buyer errors#",
        ];
        let mut table = Table::new(&columns);
        for fault in &self.faults {
            table.add_row([
                format!("{} s", fault.at_seconds),
                fault.kind.clone(),
                fault.target.clone(),
                format!("{:.2} s", fault.reads.unavailable_seconds),
                format!("{:.2} s", fault.holds.unavailable_seconds),
                format!("{:.2} s", fault.holds.longest_seconds),
                fault.buyer_errors.to_string(),
            ]);
        }
        let mut lines = vec![format!("{}\n\n{}", self.binary, table.render())];
        for (name, total) in [("Reads", &self.reads), ("Holds", &self.holds)] {
            let Availability { requests, failed, unavailable_seconds, .. } = total;
            lines.push(format!(
                "{name}: {}, {failed} failed, unavailable for {unavailable_seconds:.2} s.",
                counted(requests, "request", "requests")
            ));
        }
        lines.extend(self.elections.map(|count| format!("Elections, including planned transfers: {count}.")));
        lines.extend(
            self.leader_loss_seconds.map(|cost| format!("Killing the leader cost {cost:.2} s (median).")),
        );
        let Audit {
            orders, orders_lost, seats_sold_twice, payments, emails_missing, ledgers_verified, ..
        } = &self.audit;
        lines.push(format!(
            "Audit: {}, {orders_lost} lost, {} sold twice, {}, \
             {} missing, {ledgers_verified} ledgers verified.",
            counted(orders, "order", "orders"),
            counted(seats_sold_twice, "seat", "seats"),
            counted(payments, "payment", "payments"),
            counted(emails_missing, "e-mail", "e-mails")
        ));
        lines.extend(self.failures.iter().map(|failure| format!("FAILED: {failure}")));
        lines.extend(
            self.directory.iter().map(|directory| format!("The nodes' logs are kept in {directory}.")),
        );
        lines.join("\n") + "\n\n"
    }
}

impl DrillReport {
    pub(super) fn render(&self) -> String {
        let mut text =
            self.baseline.as_ref().map(|run| format!("Baseline: {}", run.render())).unwrap_or_default();
        text.push_str(&self.run.render());
        let before = self.baseline.as_ref().and_then(|run| run.leader_loss_seconds);
        if let Some((before, after)) = before.zip(self.run.leader_loss_seconds) {
            text.push_str(&format!(
                "Killing the leader cost {after:.2} s, and {before:.2} s with the baseline.\n"
            ));
        }
        let verdict = if self.run.passed { "passed" } else { "FAILED" };
        format!("{text}The drill {verdict}. Repeat its faults with --seed {}.\n", self.seed)
    }
}

#[cfg(test)]
mod tests {
    use super::super::faults::PlannedFault;
    use super::*;

    fn sample(start: Instant, from_ms: u64, to_ms: u64, error: Option<&str>) -> Sample {
        let at = |ms| start + Duration::from_millis(ms);
        Sample { began: at(from_ms), ended: at(to_ms), error: error.map(str::to_owned) }
    }

    #[test]
    fn overlapping_slow_and_failed_requests_count_once() {
        let start = Instant::now();
        let samples = [
            sample(start, 0, 100, None),
            sample(start, 1_100, 1_600, None),
            sample(start, 1_000, 1_400, None),
            sample(start, 1_200, 1_210, Some("refused")),
            sample(start, 3_000, 3_050, Some("refused")),
        ];
        let expected =
            Availability { requests: 5, failed: 2, unavailable_seconds: 0.7, longest_seconds: 0.5 };
        assert_eq!(Availability::new(&ended_between(&samples, None, None)), expected);
    }

    #[test]
    fn failed_reads_and_errors_during_a_planned_restart_fail_the_drill() {
        let start = Instant::now();
        let faults = [(FaultKind::Kill, 0), (FaultKind::Restart, 10)].map(|(kind, second)| InjectedFault {
            began: start + Duration::from_secs(second),
            ..PlannedFault::Fault { kind, offset: 0 }.begin(0, start)
        });
        let passes = |record: Record| {
            RunReport::new(Path::new("marquee"), &faults, &record, Audit::default(), None, Vec::new()).passed
        };
        let error_at = |ms: u64| vec![sample(start, ms, ms + 1, Some("refused"))];
        assert!(passes(Record { buyer_errors: error_at(5), holds: error_at(5), ..Record::default() }));
        assert!(!passes(Record { buyer_errors: error_at(10_005), ..Record::default() }));
        assert!(!passes(Record { reads: error_at(5), ..Record::default() }));
        assert!(!passes(Record { abandoned: vec!["status 404".to_owned()], ..Record::default() }));
    }
}
