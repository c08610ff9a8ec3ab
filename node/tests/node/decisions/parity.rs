//! Sends the same input to a page and to its API route, and compares both decisions with `parity.txt`. Two
//! accepted requests must also reach the same audit logs.

use std::collections::BTreeSet;
use std::time::Duration;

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
    let mut has_audit_entries = false;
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
                let mut request_ids = Vec::new();
                for request in [page.replace('$', page_value), api.replace('$', api_value)] {
                    let result = match scenario.call(caller, &request).await {
                        Ok(outcome) if expected.contains(&outcome.decision.as_str()) => {
                            if outcome.decision == "accepted" {
                                request_ids.push(outcome.response.header("x-request-id").to_owned());
                            }
                            continue;
                        }
                        Ok(outcome) => outcome.describe(),
                        Err(error) => error,
                    };
                    failures.push(format!("{request}\n    {caller} expected {expected:?}, but got {result}"));
                }
                if let [page_id, api_id] = request_ids.as_slice() {
                    let [of_page, of_api] =
                        Box::pin(audit_entries(&mut scenario, [page_id.as_str(), api_id.as_str()])).await;
                    has_audit_entries |= !of_page.is_empty();
                    if of_page != of_api {
                        failures.push(format!("{page}\n    {caller} logged {of_page:?}, the API {of_api:?}"));
                    }
                }
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    assert!(has_audit_entries);
    scenario.close().await;
}

/// Returns the log and the organization of each entry of two recent requests.
async fn audit_entries(scenario: &mut Scenario, request_ids: [&str; 2]) -> [Vec<String>; 2] {
    let mut found = [Vec::new(), Vec::new()];
    // A slow node stores an entry after its response.
    for _poll in 0..100 {
        found = [Vec::new(), Vec::new()];
        for log in ["GET <Org>/audit-log?limit=30", "GET /v1/audit-log?limit=30"] {
            let body = scenario.call("Operator", log).await.unwrap().response.json();
            for entry in body["items"].as_array().unwrap() {
                if let Some(index) = request_ids.iter().position(|id| entry["request_id"] == *id) {
                    found[index].push(format!("{log}: {}", entry["organization_id"]));
                }
            }
        }
        if found[0] == found[1] {
            break;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    found
}

/// Returns the body of a response that the caller must be allowed to get.
async fn read(scenario: &mut Scenario, caller: &str, request: &str) -> String {
    let outcome = scenario.call(caller, request).await.unwrap();
    assert_eq!(outcome.response.status, 200, "{request}: {}", outcome.describe());
    String::from_utf8_lossy(&outcome.response.body).into_owned()
}

#[tokio::test]
async fn pages_offer_what_their_use_cases_accept() {
    let mut scenario = Box::pin(Scenario::open("active")).await;
    for (caller, request, text, is_offered) in [
        ("Customer", "GET /sell", "name=\"legal_name\"", false),
        ("verified", "GET /sell", "name=\"legal_name\"", true),
        ("Owner", "GET /organizer/settings", "\"profile-form\"", true),
        ("Reader", "GET /organizer/settings", "action=\"/organizer/settings", false),
        ("Owner@suspended", "GET /organizer/settings", "\"profile-form\"", false),
        ("Owner@suspended", "GET /organizer/settings", "\"policy-form\"", true),
        ("Buyer", "GET /bookings/<booking.id>/exchange", "exchange-other-events", true),
    ] {
        let page = read(&mut scenario, caller, request).await;
        assert_eq!(page.contains(text), is_offered, "{caller}: {request}: {text}");
    }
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
