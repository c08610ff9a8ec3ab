//! Comparisons in the background, the import of fees and payouts, and polling for missed events, against the sandbox gateway.

use std::time::Duration;

use marquee_ledger::{OrganizationId, VenueId};
use marquee_payments::sandbox::DEFAULT_API_KEY;
use marquee_services::NodeServices;
use marquee_services::operations::ConditionKind;
use marquee_services::payments::gateway_jobs::run_gateway_jobs;
use marquee_services::payments::missed_events::run_event_polling;
use marquee_state::accounts::Role;
use marquee_state::catalog::{Action, CreatedEntity};
use serde_json::{Value, json};
use tokio::task::JoinHandle;

use crate::back_office::organizer_browser;
use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture, create_in_catalog, venue_facts};
use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::{build_request, try_send_unlogged};
use crate::organizations::status::{Seller, id_of};
use crate::payments::gateway_changes::{change_at_gateway, run_reconciliation};
use crate::payments::payouts::call_gateway;
use crate::web::pages::body_text;

const ALL_DAYS: &str = "from=2020-01-01&to=2999-01-01";

/// Starts a worker that knows only the stored state, like that of a new leader.
fn start_worker(show: &SalesFixture) -> JoinHandle<()> {
    let app = show.house.app.clone();
    tokio::spawn(async move { run_gateway_jobs(&app).await })
}

async fn stop_worker(worker: JoinHandle<()>) {
    worker.abort();
    assert!(worker.await.unwrap_err().is_cancelled());
}

async fn settlement(show: &SalesFixture, query: &str) -> Value {
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let response = show
        .get(&format!("/v1/accounting/settlement?{ALL_DAYS}{query}"), &[("authorization", &bearer)])
        .await;
    assert_eq!(response.status, 200, "{response:?}");
    response.json()
}

async fn wait_for_settlement(show: &SalesFixture, query: &str, is_ready: impl Fn(&Value) -> bool) -> Value {
    let wait = async {
        loop {
            let report = settlement(show, query).await;
            if is_ready(&report) {
                return report;
            }
            tokio::time::sleep(Duration::from_millis(400)).await;
        }
    };
    with_timeout("the gateway job", wait).await
}

async fn limit_rate(show: &SalesFixture, calls: u32) {
    let faults =
        build_request("POST", "/control/faults").header("authorization", format!("Bearer {DEFAULT_API_KEY}"));
    let faults = faults.body(json!({"rate_limited_next": calls}).to_string().into()).unwrap();
    assert_eq!(try_send_unlogged(show.gateway_address(), faults).await.unwrap().status, 204);
}

fn balance(report: &Value, account: &str, currency: &str) -> i64 {
    let mut rows = report["accounts"].as_array().unwrap().iter();
    rows.find(|row| row["account"] == account && row["currency"] == currency)
        .map_or(0, |row| row["balance"].as_i64().unwrap())
}

#[tokio::test]
async fn an_interrupted_comparison_resumes_and_equals_the_immediate_one() {
    let show = Box::pin(SalesFixture::open()).await;
    show.book(&show.hold(&[0]).await, "card_ok").await;
    let order = show.book(&show.hold(&[1]).await, "card_ok").await.json();
    change_at_gateway(&show, &order, "refund", &json!({"amount_minor": 99})).await;
    let immediate = settlement(&show, "&gateway=true").await;
    assert_eq!(immediate["gateway"]["totals"][0]["difference"], 99);
    assert!(immediate["gateway_job"].is_null());

    let started = settlement(&show, "&gateway=true&background=true").await;
    assert!(started["gateway"].is_null() && started["gateway_job"]["days_done"] == 0, "{started}");
    let mut browser = organizer_browser(&show.house);
    let path = format!("/organizer/accounting?{ALL_DAYS}&gateway=true");
    let page = browser.get(&path).await;
    assert!(body_text(&page).contains("comparison-progress") && !body_text(&page).contains("report-gateway"));
    let export =
        browser.get(&format!("/organizer/accounting/settlement.csv?{ALL_DAYS}&report=differences")).await;
    assert!(!export.status.is_success());

    limit_rate(&show, 1).await;
    let worker = start_worker(&show);
    let partial =
        wait_for_settlement(&show, "&gateway=true", |report| report["gateway_job"]["days_done"] != 0).await;
    stop_worker(worker).await;
    assert_eq!(partial["gateway_job"]["is_finished"], !partial["gateway"].is_null());

    let worker = start_worker(&show);
    let finished =
        wait_for_settlement(&show, "&gateway=true", |report| report["gateway_job"]["is_finished"] == true)
            .await;
    stop_worker(worker).await;
    assert_eq!(finished["gateway"], immediate["gateway"]);
    let days = finished["gateway_job"]["days"].as_array().unwrap().iter();
    assert_eq!(days.map(|day| day["gateway"].as_i64().unwrap()).sum::<i64>(), 8_901);
    assert!(body_text(&browser.get(&path).await).contains("report-gateway"));
    assert_eq!(settlement(&show, "&gateway=true&background=true").await["gateway_job"]["days_done"], 0);
    show.close().await;
}

#[tokio::test]
async fn fees_and_payouts_tie_the_gateway_account_to_the_bank() {
    let show = Box::pin(SalesFixture::open()).await;
    let gateway = show.gateway_address();
    let id = OrganizationId::from_owner(ORGANIZER);
    let seller = show.bearer(ORGANIZER, &[Role::Organizer]);
    let operator = show.bearer(STRANGER, &[Role::Operator]);
    let seller = [("authorization", seller.as_str())];
    let operator = [("authorization", operator.as_str())];
    let path = |rest: &str| format!("/v1/organizations/{id}/{rest}");
    assert_eq!(show.post(&path("payouts/onboarding"), &seller, &Value::Null).await.status, 200);
    let account = show.get(&path("payouts"), &seller).await.json();
    let control = format!("/control/accounts/{}", account["account"].as_str().unwrap());
    call_gateway(gateway, "POST", &control, None, &json!({"status": "ready"})).await;
    assert_eq!(show.get(&path("payouts"), &seller).await.json()["status"], "ready");
    assert_eq!(
        show.send("PUT", &path("fee"), &operator, &json!({"basis_points": 0, "fixed": 100})).await.status,
        200
    );
    call_gateway(
        gateway,
        "POST",
        "/control/fees",
        None,
        &json!({"charge_minor": 30, "dispute_minor": 1_500}),
    )
    .await;

    show.book(&show.hold(&[0]).await, "card_ok").await;
    let disputed = show.book(&show.hold(&[1]).await, "card_ok").await.json();
    change_at_gateway(&show, &disputed, "dispute", &json!({"status": "lost"})).await;
    run_reconciliation(&show, "").await;
    let pay_out = format!("{control}/payouts");
    let import = path("payouts/import");
    let payout = call_gateway(gateway, "POST", &pay_out, None, &json!({"currency": "USD"})).await;
    assert_eq!(show.post(&import, &seller, &json!({})).await.status, 202);
    let worker = start_worker(&show);
    let report = wait_for_settlement(&show, "", |report| balance(report, "bank", "USD") != 0).await;
    let accounts =
        ["gateway", "bank", "gateway_fees", "dispute_fees", "platform_fee", "platform_fee_withheld"];
    assert_eq!(accounts.map(|account| balance(&report, account, "USD")), [0, 2_740, 60, 1_500, 200, 0]);

    let fail = format!("/control/payouts/{}/fail", payout["id"].as_str().unwrap());
    call_gateway(gateway, "POST", &fail, None, &Value::Null).await;
    assert_eq!(show.post(&import, &seller, &json!({})).await.status, 202);
    let report = wait_for_settlement(&show, "", |report| balance(report, "bank", "USD") == 0).await;
    assert_eq!(balance(&report, "gateway", "USD"), 2_740);

    // The next payout goes to a bank account in euros, and into another venue's journal.
    let body = json!({"currency": "USD", "arrives_as": {"minor": 2_500, "currency": "EUR"}});
    call_gateway(gateway, "POST", &pay_out, None, &body).await;
    let foreign = json!({"venue_id": VenueId::from_parts(1, 99, 1)});
    show.post(&import, &seller, &foreign).await.assert_problem(404, "unknown-venue");
    let action = Action::CreateVenue { number: None, key: None, facts: venue_facts("Annex") };
    let CreatedEntity::Venue(annex) = create_in_catalog(&show.house, action).await else { panic!() };
    let mut browser = organizer_browser(&show.house);
    let organization = id.to_string();
    let annex = annex.to_string();
    let page = browser.get("/organizer/payouts").await;
    let fields = [("organization", organization.as_str()), ("do", "import"), ("venue_id", annex.as_str())];
    assert!(browser.submit(&page, "/organizer/payouts", &fields).await.status.is_redirection());
    wait_for_settlement(&show, &format!("&venue_id={annex}"), |report| {
        balance(report, "bank", "EUR") == 2_500
    })
    .await;
    stop_worker(worker).await;
    let report = settlement(&show, "&gateway=true").await;
    assert_eq!(accounts.map(|account| balance(&report, account, "USD")), [0, 0, 60, 1_500, 200, 0]);
    assert_eq!((balance(&report, "gateway", "EUR"), &report["gateway"]["differences"]), (0, &json!([])));
    assert_eq!(show.get(&path("payouts"), &seller).await.json()["import"]["venue_id"], annex);
    show.close().await;
}

#[tokio::test]
async fn a_rate_limited_comparison_becomes_a_job_that_finds_payments_from_before_onboarding() {
    let show = Box::pin(SalesFixture::open()).await;
    show.book(&show.hold(&[0]).await, "card_ok").await;
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let seller = [("authorization", bearer.as_str())];
    let payouts = format!("/v1/organizations/{}/payouts", OrganizationId::from_owner(ORGANIZER));
    assert_eq!(show.post(&format!("{payouts}/onboarding"), &seller, &Value::Null).await.status, 200);
    let account = show.get(&payouts, &seller).await.json();
    let control = format!("/control/accounts/{}", account["account"].as_str().unwrap());
    call_gateway(show.gateway_address(), "POST", &control, None, &json!({"status": "ready"})).await;
    assert_eq!(show.get(&payouts, &seller).await.json()["status"], "ready");

    limit_rate(&show, 100).await;
    let started = settlement(&show, "&gateway=true").await;
    assert!(started["gateway"].is_null() && started["gateway_job"]["days_done"] == 0, "{started}");
    limit_rate(&show, 0).await;
    let worker = start_worker(&show);
    let finished = wait_for_settlement(&show, "&gateway=true", |report| !report["gateway"].is_null()).await;
    stop_worker(worker).await;
    assert_eq!(finished["gateway"]["totals"][0]["gateway"], 4_500);
    show.close().await;
}

#[tokio::test]
async fn the_operators_payouts_are_imported_once_across_venues() {
    let show = Box::pin(SalesFixture::open()).await;
    let gateway = show.gateway_address();
    let id = OrganizationId::from_owner(ORGANIZER);
    let seller = show.bearer(ORGANIZER, &[Role::Organizer]);
    let operator = show.bearer(STRANGER, &[Role::Operator]);
    let seller = [("authorization", seller.as_str())];
    let operator = [("authorization", operator.as_str())];
    call_gateway(gateway, "POST", "/control/fees", None, &json!({"charge_minor": 30, "dispute_minor": 0}))
        .await;
    let mut payouts = Vec::new();
    let body = json!({"currency": "USD"});
    for seat in 0..2 {
        show.book(&show.hold(&[seat]).await, "card_ok").await;
        payouts.push(call_gateway(gateway, "POST", "/control/accounts/operator/payouts", None, &body).await);
    }
    // As after a restore of the directory, another venue has a payout that the import does not know of.
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    let entry = json!({
        "venue_id": venue, "kind": "payout", "amount": 4_470, "currency": "USD", "value_date": "2024-02-29",
        "reference": payouts[0]["id"],
    });
    assert!(show.post("/v1/accounting/statement-entries", &seller, &entry).await.status.is_success());
    let action = Action::CreateVenue { number: None, key: None, facts: venue_facts("Annex") };
    let CreatedEntity::Venue(annex) = create_in_catalog(&show.house, action).await else { panic!() };

    let import = format!("/v1/organizations/{id}/payouts/import");
    assert_eq!(show.post(&import, &seller, &json!({"venue_id": annex})).await.status, 202);
    let body = json!({"operator_account": true});
    assert_eq!(show.post(&import, &seller, &body).await.status, 403);
    assert_eq!(show.post(&import, &operator, &body).await.status, 202);
    let worker = start_worker(&show);
    let report = wait_for_settlement(&show, "", |report| balance(report, "gateway", "USD") <= 0).await;
    stop_worker(worker).await;
    assert_eq!(
        ["gateway", "bank", "gateway_fees"].map(|account| balance(&report, account, "USD")),
        [0, 8_940, 60]
    );
    // The seller's own entry does not lower the amount owed.
    assert_eq!(show.get("/v1/accounting/balances", &seller).await.json()["owed"][0]["owed"], 4_470);
    show.close().await;
}

#[tokio::test]
async fn polling_records_missed_events_of_current_and_former_accounts_and_stores_its_cursor() {
    let show = Box::pin(SalesFixture::open()).await;
    let seller = Seller::of_fixture(&show);
    let refunded = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    seller.ok("POST", "~/payouts/onboarding", Value::Null).await;
    let payouts = seller.ok("GET", "~/payouts", Value::Null).await;
    let account = payouts["account"].as_str().unwrap();
    let control = format!("/control/accounts/{account}");
    call_gateway(show.gateway_address(), "POST", &control, None, &json!({"status": "ready"})).await;
    assert_eq!(seller.ok("GET", "~/payouts", Value::Null).await["status"], "ready");
    let disputed = show.book(&show.hold(&[1]).await, "card_ok").await.json();
    seller.operator().ok("DELETE", "~/payouts", Value::Null).await;
    change_at_gateway(&show, &refunded, "refund", &json!({"amount_minor": 700})).await;
    change_at_gateway(&show, &disputed, "dispute", &json!({"status": "lost"})).await;

    let node: &dyn NodeServices = &show.house.app;
    // The second worker finds nothing new, so it can know of the missed webhooks only from the cursors.
    for _leader in 0..2 {
        node.health().report(ConditionKind::WebhooksMissed, Vec::new());
        let app = show.house.app.clone();
        let worker = tokio::spawn(async move { run_event_polling(&app).await });
        let reported = async {
            while node.health().condition_counts().get("webhooks-missed") != Some(&2) {
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        };
        with_timeout("a notice for each account", reported).await;
        stop_worker(worker).await;
    }
    for (order, account) in [(&refunded, "operator"), (&disputed, account)] {
        let stored = node.selling().order_with_receipt(id_of(order).parse().unwrap()).unwrap().unwrap();
        assert_eq!(stored.order.refunds.len(), 1, "{account}: {:?}", stored.order.refunds);
        let name = format!("gateway-events/{}/{account}", node.selling().gateway_name());
        let record = node.replica().context().named_record(&name).await.unwrap();
        let (since_ms, missed_ms): (u64, u64) = rmp_serde::from_slice(&record.value).unwrap();
        assert!((1..missed_ms).contains(&since_ms), "the cursor must advance, but overlap the last poll");
    }
    show.close().await;
}
