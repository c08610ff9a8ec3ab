//! Tests of the organizer pages, and shared helpers for signing in, reading pages and filling in forms.

mod help;
mod long_lists;
mod navigation;

use std::time::{Duration, Instant};

use marquee_ledger::AccountId;
use marquee_state::accounts::{Role, Roles, SessionId};

use crate::fixtures::sales_fixture::ORGANIZER;
use crate::fixtures::test_node::{TestNode, TestResponse};
use crate::web::pages::{Browser, body_text};

/// Returns a browser signed in to `account` with the given roles.
pub(crate) fn signed_in_browser<'h>(house: &'h TestNode, account: AccountId, roles: &[Role]) -> Browser<'h> {
    let now_ms = house.app.now_ms();
    let roles: Roles = roles.iter().copied().collect();
    let (token, _claims) = house.app.tokens.issue(account, SessionId::random(now_ms), roles, now_ms);
    let mut browser = Browser::new(house);
    browser.cookies.insert("marquee_access".to_owned(), token);
    browser
}

pub(crate) fn organizer_browser(house: &TestNode) -> Browser<'_> {
    signed_in_browser(house, ORGANIZER, &[Role::Organizer])
}

/// Returns the names of the fields that have errors, in page order.
pub(crate) fn invalid_fields(page: &TestResponse) -> Vec<String> {
    let mut fields = Vec::new();
    for part in body_text(page).split("data-testid=\"fault\" data-field=\"").skip(1) {
        fields.push(part.split('"').next().unwrap().to_owned());
    }
    // Each error must also appear in the summary above the form, with a link to its field.
    for name in &fields {
        assert!(body_text(page).contains(&format!("href=\"#field-{name}\"")), "{name}: {}", body_text(page));
        assert!(body_text(page).contains(&format!("id=\"fault-{name}\"")), "{name}: {}", body_text(page));
        let is_one_field = !["prices", "weekdays"].contains(&name.as_str());
        assert!(!is_one_field || body_text(page).contains("aria-invalid=\"true\""), "{}", body_text(page));
    }
    fields
}

/// Returns the text of the element with this test id.
pub(crate) fn element_text(page: &TestResponse, test_id: &str) -> String {
    let mark = format!("data-testid=\"{test_id}\"");
    let rest = body_text(page)
        .split_once(mark.as_str())
        .unwrap_or_else(|| panic!("{test_id}: {}", body_text(page)))
        .1;
    let inside = rest.split_once('>').unwrap().1;
    inside.split('<').next().unwrap().replace('\u{a0}', " ")
}

/// Returns the form fields `base`, with those in `instead` replaced or added.
pub(crate) fn override_fields<'a>(
    base: &[(&'a str, &'a str)],
    instead: &[(&'a str, &'a str)],
) -> Vec<(&'a str, &'a str)> {
    let is_replaced = |name: &str| instead.iter().any(|(other, _)| *other == name);
    let mut fields: Vec<_> = base.iter().copied().filter(|(name, _)| !is_replaced(name)).collect();
    fields.extend_from_slice(instead);
    fields
}

/// Asserts that a form submission succeeded and returns the redirect target.
#[track_caller]
pub(crate) fn expect_redirect(answer: &TestResponse) -> String {
    assert_eq!(answer.status, 303, "{}", body_text(answer));
    answer.header("location").to_owned()
}

/// Polls a page until it satisfies `is_so`. Revenue is counted and refunds are executed in the background.
pub(crate) async fn poll_page(
    browser: &mut Browser<'_>,
    path: &str,
    is_so: impl Fn(&TestResponse) -> bool,
) -> TestResponse {
    let deadline = Instant::now() + Duration::from_secs(60);
    loop {
        let page = browser.get(path).await;
        assert_eq!(page.status, 200, "{}", body_text(&page));
        let is_counted = !body_text(&page).contains("data-testid=\"counting\"");
        if is_counted && is_so(&page) {
            return page;
        }
        assert!(Instant::now() < deadline, "timed out waiting for {path}: {}", body_text(&page));
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}
