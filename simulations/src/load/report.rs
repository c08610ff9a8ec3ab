//! The final report of a load test.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::time::Duration;

use serde::Serialize;

use super::audit::Findings;
use super::meter::LoadStats;

/// Results of one scenario.
#[derive(Debug, Clone, Serialize)]
pub struct ScenarioReport {
    /// Name of the scenario.
    pub name: &'static str,
    /// Number of customers.
    pub customers: u64,
    /// Number of successful operations.
    pub succeeded: u64,
    /// Successful operations per second.
    pub per_second: f64,
    /// Median latency in milliseconds.
    pub p50_ms: f64,
    /// 99th percentile latency in milliseconds.
    pub p99_ms: f64,
    /// 99.9th percentile latency in milliseconds.
    pub p999_ms: f64,
    /// Maximum latency in milliseconds.
    pub max_ms: f64,
    /// Responses with a status of 500 or above.
    pub status_5xx: u64,
    /// Rejections by problem code.
    pub refusals: BTreeMap<String, u64>,
    /// Customers that got no response.
    pub unanswered: u64,
    /// The cause of the first unanswered request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unanswered_because: Option<String>,
    /// CPU seconds used by the node, if it runs on this machine.
    pub node_cpu_s: Option<f64>,
    /// CPU seconds used by the load generator.
    pub generator_cpu_s: Option<f64>,
    /// Discrepancies found when reading everything back.
    #[serde(flatten)]
    pub findings: Findings,
}

/// Results of all scenarios. The top-level figures are meant for comparison by scripts.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// Complete purchases per second in the `purchases` scenario.
    pub purchases_per_s: Option<f64>,
    /// Holds per second in the `holds` scenario.
    pub holds_per_s: Option<f64>,
    /// Median purchase latency in milliseconds, from the `half` scenario if it ran and otherwise from
    /// `purchases`.
    pub p50_ms: Option<f64>,
    /// 99th percentile of the same latency.
    pub p99_ms: Option<f64>,
    /// 99.9th percentile of the same latency.
    pub p999_ms: Option<f64>,
    /// Total responses with a status of 500 or above.
    pub status_5xx: u64,
    /// Total rejections by problem code.
    pub refusals: BTreeMap<String, u64>,
    /// Total seats that were sold or held twice.
    pub double_booked: u64,
    /// Total acknowledged orders and holds that were lost or changed.
    pub lost: u64,
    /// Total booked seats that are in no acknowledged order.
    pub unclaimed: u64,
    /// Total customers that got no response.
    pub unanswered: u64,
    /// Results of each scenario.
    pub scenarios: Vec<ScenarioReport>,
}

impl ScenarioReport {
    /// Builds a scenario's results from its counts and audit findings.
    #[must_use]
    pub fn new(name: &'static str, customers: u64, counts: &LoadStats, findings: Findings) -> Self {
        Self {
            name,
            customers,
            succeeded: counts.succeeded,
            per_second: round_to_thousandths(counts.per_second()),
            p50_ms: round_to_thousandths(counts.latency_ms(0.5)),
            p99_ms: round_to_thousandths(counts.latency_ms(0.99)),
            p999_ms: round_to_thousandths(counts.latency_ms(0.999)),
            max_ms: round_to_thousandths(counts.latency_ms(1.0)),
            status_5xx: counts.status_5xx,
            refusals: counts.refusals.clone(),
            unanswered: counts.unanswered,
            unanswered_because: counts.unanswered_because.clone(),
            node_cpu_s: None,
            generator_cpu_s: None,
            findings,
        }
    }

    /// Adds the CPU time used during the scenario.
    #[must_use]
    pub fn with_processor_time(self, node: Option<Duration>, generator: Option<Duration>) -> Self {
        let seconds = |time: Option<Duration>| time.map(|time| round_to_thousandths(time.as_secs_f64()));
        Self { node_cpu_s: seconds(node), generator_cpu_s: seconds(generator), ..self }
    }
}

impl Report {
    /// Aggregates the results of the scenarios.
    #[must_use]
    pub fn new(scenarios: Vec<ScenarioReport>) -> Self {
        let find = |name: &str| scenarios.iter().find(|scenario| scenario.name == name);
        let latency = find("half").or_else(|| find("purchases"));
        let sum = |of: fn(&ScenarioReport) -> u64| scenarios.iter().map(of).sum();
        let mut refusals = BTreeMap::new();
        for (code, count) in scenarios.iter().flat_map(|scenario| &scenario.refusals) {
            *refusals.entry(code.clone()).or_default() += count;
        }
        Self {
            purchases_per_s: find("purchases").map(|scenario| scenario.per_second),
            holds_per_s: find("holds").map(|scenario| scenario.per_second),
            p50_ms: latency.map(|scenario| scenario.p50_ms),
            p99_ms: latency.map(|scenario| scenario.p99_ms),
            p999_ms: latency.map(|scenario| scenario.p999_ms),
            status_5xx: sum(|scenario| scenario.status_5xx),
            double_booked: sum(|scenario| scenario.findings.double_booked),
            lost: sum(|scenario| scenario.findings.lost),
            unclaimed: sum(|scenario| scenario.findings.unclaimed),
            unanswered: sum(|scenario| scenario.unanswered),
            refusals,
            scenarios,
        }
    }

    /// Returns whether the run was correct, regardless of speed: no audit findings, unanswered requests or
    /// server errors.
    #[must_use]
    pub fn is_correct(&self) -> bool {
        self.double_booked + self.lost + self.unclaimed + self.unanswered + self.status_5xx == 0
    }

    /// Writes the report as human-readable text.
    ///
    /// # Errors
    /// Fails if writing to `out` fails.
    pub fn write(&self, out: &mut impl Write) -> io::Result<()> {
        writeln!(
            out,
            "{:<10} {:>9} {:>9} {:>10} {:>9} {:>9} {:>9} {:>9} {:>7} {:>7}",
            "",
            "customers",
            "succeeded",
            "per second",
            "p50 ms",
            "p99 ms",
            "p99.9 ms",
            "max ms",
            "node s",
            "load s"
        )?;
        let seconds = |time: Option<f64>| time.map_or_else(|| "-".to_owned(), |time| format!("{time:.1}"));
        for scenario in &self.scenarios {
            writeln!(
                out,
                "{:<10} {:>9} {:>9} {:>10.0} {:>9.1} {:>9.1} {:>9.1} {:>9.1} {:>7} {:>7}",
                scenario.name,
                scenario.customers,
                scenario.succeeded,
                scenario.per_second,
                scenario.p50_ms,
                scenario.p99_ms,
                scenario.p999_ms,
                scenario.max_ms,
                seconds(scenario.node_cpu_s),
                seconds(scenario.generator_cpu_s),
            )?;
        }
        for scenario in &self.scenarios {
            for (code, count) in &scenario.refusals {
                writeln!(out, "{}: {count} rejected with {code}", scenario.name)?;
            }
            if let Some(why) = &scenario.unanswered_because {
                writeln!(out, "{}: {} got no response: {why}", scenario.name, scenario.unanswered)?;
            }
            for example in &scenario.findings.examples {
                writeln!(out, "{}: FAILED: {example}", scenario.name)?;
            }
        }
        let Self { status_5xx, double_booked, lost, unclaimed, unanswered, .. } = self;
        writeln!(
            out,
            "read back: double_booked {double_booked}, lost {lost}, unclaimed {unclaimed}, \
             unanswered {unanswered}, status_5xx {status_5xx}"
        )
    }
}

/// Rounds to three decimals, because further digits are noise.
fn round_to_thousandths(value: f64) -> f64 {
    (value * 1_000.0).round() / 1_000.0
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use super::super::meter::Meter;
    use super::*;

    fn scenario(name: &'static str, findings: Findings) -> ScenarioReport {
        let meter = Meter::start(Instant::now());
        meter.record_success(Instant::now());
        meter.record_rejection(409, "seats-taken".to_owned());
        ScenarioReport::new(name, 2, &meter.finish(), findings)
    }

    #[test]
    fn report_sums_scenarios_and_takes_latency_from_half() {
        let mut half = scenario("half", Findings::default());
        half.p99_ms = 77.0;
        let report = Report::new(vec![scenario("purchases", Findings::default()), half]);
        assert_eq!((report.p99_ms, report.holds_per_s), (Some(77.0), None));
        assert_eq!(report.refusals["seats-taken"], 2);
        assert!(report.is_correct());
    }

    #[test]
    fn any_finding_fails_the_run() {
        let lost = Findings { lost: 1, examples: vec!["gone".to_owned()], ..Findings::default() };
        let report = Report::new(vec![scenario("rush", Findings::default()), scenario("holds", lost)]);
        assert!(!report.is_correct());
        let mut reported = Vec::new();
        report.write(&mut reported).unwrap();
        let reported = String::from_utf8(reported).unwrap();
        assert!(reported.contains("holds: FAILED: gone") && reported.contains("lost 1"), "{reported}");
    }
}
