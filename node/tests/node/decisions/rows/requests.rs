//! Sends a request to every route, and counts the rows that it reads.

use std::collections::{BTreeMap, BTreeSet};

use axum::body::Body;
use axum::http::{Method, Request};
use marquee_http::monitor;
use marquee_http::routing::find_route;
use marquee_ledger::store::rows_read;
use tower::ServiceExt as _;

use super::{Cost, Report, TABLE};
use crate::decisions::scenario::Scenario;
use crate::decisions::{access, read_sections, route_table, split_word};

/// A request of `routes.txt` is sent by the first of these that it admits. Signing in bypasses the page cache.
const CALLERS: [&str; 4] = ["Owner", "Buyer", "Customer", "Operator"];

struct RouteSurvey<'s> {
    scenario: &'s mut Scenario,
    report: &'s mut Report,
    /// The indexes of the routes that have accepted a request.
    accepted: BTreeSet<usize>,
    /// The last rejection by route index.
    rejections: BTreeMap<usize, String>,
}

pub(super) async fn measure(scenario: &mut Scenario, report: &mut Report) {
    let monitor = monitor::router(scenario.node().app.clone());
    for path in ["/metrics", "/readyz"] {
        let before = rows_read::unattributed();
        monitor.clone().oneshot(Request::get(path).body(Body::empty()).unwrap()).await.unwrap();
        report
            .costs
            .insert(format!("GET {path}"), Cost { rows: rows_read::unattributed() - before, size: 0 });
    }

    let groups = read_sections(route_table::TABLE, "group");
    let caller_for = |case: &access::Case| {
        let admitted = access::callers(&groups, &case.audience, "active");
        CALLERS.into_iter().find(|caller| admitted.contains(*caller)).unwrap_or("Buyer")
    };
    let (reads, writes): (Vec<&access::Case>, Vec<&access::Case>) =
        access::CASES.iter().partition(|case| case.request.starts_with("GET"));
    let mut survey = RouteSurvey { scenario, report, accepted: BTreeSet::new(), rejections: BTreeMap::new() };
    // Reads come first, because the objects that writes create would dilute the difference between the chains.
    for case in reads {
        survey.send(caller_for(case), &case.request).await;
    }
    for section in read_sections(TABLE, "measure") {
        for request in &section.lines {
            if let Some(rejection) = survey.send(&section.title, request).await {
                survey.report.failures.push(format!("{request}: {rejection}"));
            }
        }
    }
    for (caller, request) in valid_parity_requests() {
        survey.send(&caller, &request).await;
    }
    for case in writes {
        if !survey.accepted.contains(&case.route_index) {
            survey.send(caller_for(case), &case.request).await;
        }
    }
    survey.check_coverage();
}

/// Returns the first allowed caller of each pair, with both requests for its first accepted input.
fn valid_parity_requests() -> Vec<(String, String)> {
    let mut requests = Vec::new();
    for pair in route_table::pairs() {
        let mut inputs = pair.lines[2..].iter().flat_map(|line| line.split("; ")).map(split_word);
        if let Some((_decision, value)) = inputs.find(|input| input.0 == "accepted") {
            let (page_value, api_value) = value.split_once(" | ").unwrap_or((value, value));
            for (request, value) in pair.lines.iter().zip([page_value, api_value]) {
                requests.push((split_word(&pair.title).0.to_owned(), request.replace('$', value)));
            }
        }
    }
    requests
}

impl RouteSurvey<'_> {
    /// Records a request's cost, and returns its rejection, if any.
    async fn send(&mut self, caller: &str, request: &str) -> Option<String> {
        let (request, awaited) = request.split_once(" | then ").unwrap_or((request, ""));
        let name = format!("{caller} {}", request.trim_end());
        // This creates the request's resources, whose rows must not count.
        let line = match self.scenario.expand(&format!("{request} <{caller}>")).await {
            Ok(line) => line,
            Err(error) => {
                self.report.failures.push(format!("{name}: {error}"));
                return None;
            }
        };
        let (method, target) = split_word(&line);
        let path = target.split([' ', '?']).next().unwrap();
        let Some(found) = find_route(&method.parse::<Method>().unwrap(), path) else {
            return Some("no route matches".to_owned());
        };
        let before = rows_read::unattributed();
        let outcome = self.scenario.call(caller, request).await.unwrap();
        self.scenario.expand(awaited).await.unwrap();
        let cost = self.report.costs.entry(name).or_default();
        cost.rows += rows_read::unattributed() - before;
        cost.size += content_bytes(&outcome.response.body) as u64;
        if outcome.decision == "accepted" {
            self.accepted.insert(found.route.index);
            return None;
        }
        self.rejections.insert(found.route.index, outcome.describe());
        Some(outcome.describe())
    }

    fn check_coverage(&mut self) {
        for row in route_table::ROWS.iter() {
            let name = row.name();
            let rejection = self.rejections.get(&row.route.index).map_or("no request", String::as_str);
            self.report.failures.push(match (self.accepted.contains(&row.route.index), row.is_unavailable) {
                (false, false) => {
                    format!("{name} needs a valid request in its row or in {TABLE}: {rejection}")
                }
                (true, true) => format!("{name} works, but {} lists it as unavailable", route_table::TABLE),
                (true, false) | (false, true) => continue,
            });
        }
    }
}

/// Returns the size of a body, without a page's header and footer. A workbook counts as its unpacked sheets.
fn content_bytes(body: &[u8]) -> usize {
    if let Ok(archive) = rawzip::ZipArchive::from_slice(body) {
        let mut entries = archive.entries();
        let mut bytes = 0;
        while let Some(entry) = entries.next_entry().unwrap() {
            if entry.file_path().as_bytes().starts_with(b"xl/worksheets/") {
                bytes += usize::try_from(entry.uncompressed_size_hint()).unwrap();
            }
        }
        return bytes;
    }
    let text = std::str::from_utf8(body).unwrap_or_default();
    let main = text.split_once("<main").and_then(|(_header, rest)| rest.split_once("</main>"));
    main.map_or(body.len(), |(content, _footer)| content.len())
}
