//! The account mapping and the daily summary, through the pages and the API.

use marquee_ledger::OrganizationId;
use marquee_state::accounts::Role;
use serde_json::json;

use crate::back_office::organizer_browser;
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::web::pages::body_text;

/// Returns the account and amount of each row of a file for Xero.
fn xero_lines(file: &TestResponse) -> Vec<String> {
    assert_eq!(file.header("content-type"), "text/csv; charset=utf-8", "{file:?}");
    let rows = csv::Reader::from_reader(&file.body[..]).into_records().map(Result::unwrap);
    rows.map(|row| format!("{} {}", &row[3], &row[5])).collect()
}

#[tokio::test]
async fn a_closed_period_exports_once_its_accounts_are_mapped() {
    let show = Box::pin(SalesFixture::open()).await;
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let id = OrganizationId::from_owner(ORGANIZER).to_string();
    let seller = [("authorization", bearer.as_str())];
    show.book(&show.hold(&[0]).await, "card_ok").await;
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    let closed =
        show.post(&format!("/v1/venues/{venue}/accounting-periods"), &seller, &json!({})).await.json();
    show.book(&show.hold(&[1]).await, "card_ok").await;
    let selection = format!("venue_id={venue}&period={}", closed["last_entry"]);
    let list = format!("/v1/accounting/summary?{selection}");
    let download = format!("/v1/accounting/summary.csv?{selection}");
    let summary_page = format!("/organizer/accounting/summary?{selection}");

    let mut browser = organizer_browser(&show.house);
    let path = "/organizer/account-mapping";
    let page = browser.get(path).await;
    let fields = [
        ("organization", id.as_str()),
        ("program", "xero"),
        ("rates-1-account", "gateway"),
        ("rates-1-tax_rate", "none"),
        ("rates-1-code", "615"),
    ];
    assert_eq!(browser.submit(&page, path, &fields).await.status, 303);
    let incomplete = show.get(&download, &seller).await;
    incomplete.assert_problem(409, "accounts-unmapped");
    assert_eq!(incomplete.json()["unmapped"][0]["account"], "tickets");
    assert!(body_text(&browser.get(&summary_page).await).contains("<li>Ticket revenue"));

    let path = format!("/v1/organizations/{id}/account-mapping");
    let mut mapping = show.get(&path, &seller).await.json();
    mapping["accounts"] = json!({"tickets": "200", "deferred_revenue": "835", "revenue_adjustment": "205"});
    assert_eq!(show.send("PUT", &path, &seller, &mapping).await.json(), mapping);
    let file = show.get(&download, &seller).await;
    assert_eq!(
        xero_lines(&file),
        ["615 45.00", "200 -45.00", "835 -45.00", "205 45.00", "835 45.00", "205 -45.00"]
    );

    let listed = show.get(&list, &seller).await.json();
    let link =
        format!("/organizer/accounting/summary.csv?file={}", listed["files"][0]["name"].as_str().unwrap());
    assert!(body_text(&browser.get(&summary_page).await).contains(&link));
    assert_eq!(browser.get(&format!("{link}&{selection}")).await.body, file.body);
    show.get(&format!("{download}&file=other.csv"), &seller).await.assert_problem(400, "invalid-query");
    show.close().await;
}
