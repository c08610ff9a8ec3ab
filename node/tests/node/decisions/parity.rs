//! Sends the same input to a page and to its API route, and compares both decisions with `parity.txt`.

use std::collections::BTreeSet;

use axum::http::Method;
use marquee_node::http::routes;
use marquee_node::http::routing::find_route;

use super::scenario::Scenario;
use super::{read_sections, split_word};

const TABLE: &str = "parity.txt";

#[tokio::test]
async fn pages_and_api_routes_give_the_same_decisions() {
    let mut scenario = Box::pin(Scenario::open("active")).await;
    let mut failures = Vec::new();
    for pair in read_sections(TABLE, "pair") {
        let (allowed, denied) = pair.title.split_once(" | ").unwrap_or((pair.title.as_str(), ""));
        let [page, api, inputs @ ..] = pair.lines.as_slice() else {
            panic!("incomplete pair: {:?}", pair.lines)
        };
        assert!(!inputs.is_empty(), "{page} has no input");
        for input in inputs.iter().flat_map(|line| line.split("; ")) {
            let (decision, value) = split_word(input);
            let (page_value, api_value) = value.split_once(" | ").unwrap_or((value, value));
            for caller in denied.split_whitespace().chain(allowed.split_whitespace()) {
                let expected = match (allowed.split_whitespace().any(|name| name == caller), decision) {
                    (true, _) => vec![decision],
                    (false, "accepted") => vec!["denied"],
                    // There are two reasons to reject this request, and either may be reported.
                    (false, _) => vec!["denied", decision],
                };
                for request in [page.replace('$', page_value), api.replace('$', api_value)] {
                    let result = match scenario.call(caller, &request).await {
                        Ok(outcome) if expected.contains(&outcome.decision.as_str()) => continue,
                        Ok(outcome) => outcome.describe(),
                        Err(error) => error,
                    };
                    failures.push(format!("{request}\n    {caller} expected {expected:?}, but got {result}"));
                }
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    scenario.close().await;
}

#[test]
fn every_form_is_paired_or_has_a_reason_not_to_be() {
    let route_of = |request: &str| {
        let (method, rest) = split_word(request);
        let path = rest.split([' ', '?']).next().unwrap();
        let found = find_route(&method.parse::<Method>().unwrap(), path);
        found.unwrap_or_else(|| panic!("no route matches {request}")).route
    };
    let mut covered = BTreeSet::new();
    for pair in read_sections(TABLE, "pair") {
        let (page, api) = (route_of(&pair.lines[0]), route_of(&pair.lines[1]));
        assert!(!page.path.starts_with("/v1/") && api.path.starts_with("/v1/"), "{:?}", pair.lines);
        covered.insert(page.index);
    }
    for section in read_sections(TABLE, "unpaired") {
        for line in &section.lines {
            assert!(!section.title.is_empty(), "{line} needs a reason");
            assert!(covered.insert(route_of(line).index), "{line} is paired or listed twice");
        }
    }
    let forms = routes::ALL.iter().filter(|route| !route.method.is_safe() && !route.path.starts_with("/v1/"));
    let missing: Vec<_> =
        forms.filter(|route| !covered.contains(&route.index)).map(|route| route.path).collect();
    assert!(missing.is_empty(), "add these forms to {TABLE}: {missing:#?}");
}
