//! Calls every route of the route table as every caller in every organization status, and compares with `routes.txt`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use super::route_table::{ROWS, TABLE};
use super::scenario::Scenario;
use super::{Section, read_sections, split_word};

/// A request, and the callers that it must admit.
pub(super) struct Case {
    pub(super) route_index: usize,
    pub(super) request: String,
    pub(super) audience: String,
}

/// A case for each route, and for each of its `admit` lines.
pub(super) static CASES: LazyLock<Vec<Case>> = LazyLock::new(read_cases);

fn read_cases() -> Vec<Case> {
    let paths = read_sections(TABLE, "paths").remove(0).lines;
    let mut cases = Vec::new();
    for row in ROWS.iter() {
        for admission in &row.admissions {
            let (audience, rest) = admission.split_once(" | ").unwrap_or((admission, ""));
            let (query, mut rest) = if rest.starts_with('?') { split_word(rest) } else { ("", rest) };
            let mut replacements = Vec::new();
            while rest.starts_with('{') && split_word(rest).0.contains("}=") {
                let (replacement, after) = split_word(rest);
                replacements.push(replacement.split_once('=').unwrap());
                rest = after;
            }
            replacements.extend(paths.iter().map(|line| split_word(line)));
            let target = replacements.iter().fold(row.name(), |target, &(from, to)| target.replace(from, to));
            let request = format!("{}{query} {rest}", target.replace(['{', '}', '*'], ""));
            cases.push(Case { route_index: row.route.index, request, audience: audience.to_owned() });
        }
    }
    cases
}

/// Returns the callers that an audience includes while the organization has this status.
pub(super) fn callers(groups: &[Section], audience: &str, status: &str) -> BTreeSet<String> {
    let mut included = BTreeSet::new();
    for term in audience.split_whitespace() {
        let (name, statuses) = term.split_once('@').unwrap_or((term, status));
        if !statuses.contains(status) {
            continue;
        }
        let name = name.trim_start_matches('-');
        let group = groups.iter().map(|group| split_word(&group.title)).find(|group| group.0 == name);
        let named =
            group.map_or_else(|| BTreeSet::from([name.to_owned()]), |group| callers(groups, group.1, status));
        included = if term.starts_with('-') { &included - &named } else { &included | &named };
    }
    included
}

async fn check_status(status: &'static str) {
    let groups = read_sections(TABLE, "group");
    let everyone = callers(&groups, "everyone", status);
    let mut scenario = Box::pin(Scenario::open(status)).await;
    let mut failures = Vec::new();
    for Case { request, audience, .. } in CASES.iter() {
        let admitted = callers(&groups, audience, status);
        assert!(admitted.is_subset(&everyone), "unknown caller in {audience}");
        let mut unexpected = BTreeMap::<String, Vec<&str>>::new();
        // Admitted callers come last, because they may change the resource.
        for caller in everyone.difference(&admitted).chain(&admitted) {
            let expected: &[&str] =
                if admitted.contains(caller) { &["accepted", "invalid", "conflict"] } else { &["denied"] };
            let result = match scenario.call(caller, request).await {
                Ok(outcome) if expected.contains(&outcome.decision.as_str()) => continue,
                Ok(outcome) => format!("{} ({})", outcome.decision, outcome.summary),
                Err(error) => error,
            };
            unexpected.entry(result).or_default().push(caller.as_str());
        }
        for (result, names) in unexpected {
            failures.push(format!("{status}: {request}\n    unexpectedly {result} for {}", names.join(" ")));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    scenario.close().await;
}

#[tokio::test]
async fn routes_admit_exactly_the_expected_callers_while_pending() {
    Box::pin(check_status("pending")).await;
}

#[tokio::test]
async fn routes_admit_exactly_the_expected_callers_while_active() {
    Box::pin(check_status("active")).await;
}

#[tokio::test]
async fn routes_admit_exactly_the_expected_callers_while_suspended() {
    Box::pin(check_status("suspended")).await;
}

#[tokio::test]
async fn routes_admit_exactly_the_expected_callers_while_declined() {
    Box::pin(check_status("declined")).await;
}
