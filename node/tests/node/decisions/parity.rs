//! Sends the same input to a page and to its API route, and compares both decisions with `routes.txt`. Two
//! accepted requests must also reach the same audit logs.

use std::time::Duration;

use axum::http::Method;
use marquee_http::routing::find_route;

use super::route_table::{self, ROWS, TABLE};
use super::scenario::Scenario;
use super::split_word;

#[tokio::test]
async fn pages_and_api_routes_give_the_same_decisions() {
    let mut scenario = Box::pin(Scenario::open("active")).await;
    let mut failures = Vec::new();
    let mut has_audit_entries = false;
    for pair in route_table::pairs() {
        // The previous pair may have left a resource unusable, such as a sold-out performance.
        scenario.discard_temporary_resources();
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
    let mut missing = Vec::new();
    for row in ROWS.iter() {
        for pair in &row.pairs {
            assert_eq!(route_of(&pair.lines[0]).index, row.route.index, "{:?} is misplaced", pair.lines);
            assert!(!row.route.path.starts_with("/v1/"), "{:?}", pair.lines);
            assert!(route_of(&pair.lines[1]).path.starts_with("/v1/"), "{:?}", pair.lines);
            assert!(!row.is_unpaired, "{} is listed as unpaired", row.name());
        }
        let is_form = !row.route.method.is_safe() && !row.route.path.starts_with("/v1/");
        if is_form && row.pairs.is_empty() && !row.is_unpaired {
            missing.push(row.route.path);
        }
    }
    assert!(missing.is_empty(), "add a `pair` or `unpaired` to these forms in {TABLE}: {missing:#?}");
}
