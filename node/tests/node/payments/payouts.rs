//! Selling on an organization's own account at the sandbox gateway.

use std::net::SocketAddr;
use std::time::Duration;

use jiff::Timestamp;
use marquee_http::App;
use marquee_ledger::OrganizationId;
use marquee_ledger::orders::order::OrderStatus;
use marquee_outbound::{Secret, StandardWebhook};
use marquee_payments::sandbox::{DEFAULT_API_KEY, DEFAULT_WEBHOOK_SECRET};
use marquee_services::accounts::signed_links::{AccountLink, LinkAction};
use marquee_services::operations::collect_cluster_status;
use marquee_state::accounts::Role;
use marquee_state::organizations::MemberRole;
use serde_json::{Value, json};

use crate::accounts::email_verification::{sign_in_browser, verify_email};
use crate::back_office::organizer_browser;
use crate::box_office::credentials::join;
use crate::catalog::editing::{CatalogClient, performance_body};
use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::{build_request, try_send_unlogged};
use crate::messaging::transactional_email::{start_with_mail, wait_for_email};
use crate::payments::gateway_changes::run_reconciliation;
use crate::recovery::venue_takeover::{BOX_OFFICE_NODE, BoxOfficeCluster};
use crate::web::pages::body_text;

/// Sends a request to the sandbox, on a connected account if `account` is set.
pub(crate) async fn call_gateway(
    gateway: SocketAddr,
    method: &str,
    path: &str,
    account: Option<&str>,
    body: &Value,
) -> Value {
    let mut request = build_request(method, path)
        .header("authorization", format!("Bearer {DEFAULT_API_KEY}"))
        .header("content-type", "application/json")
        .header("idempotency-key", "test");
    if let Some(account) = account {
        request = request.header("x-account", account);
    }
    let body = if body.is_null() { String::new() } else { body.to_string() };
    let response = try_send_unlogged(gateway, request.body(body.into()).unwrap()).await.unwrap();
    assert!(response.status.is_success(), "{response:?}");
    response.json()
}

/// Delivers a signed event, because the fixture's gateway sends no webhooks.
async fn deliver(show: &SalesFixture, kind: &str, account: &str, object: &Value) {
    let now = Timestamp::now();
    let event = json!({"id": "evt_1", "created_ms": now.as_millisecond(), "type": kind, "account": account, "object": object});
    let body = json!({"type": "events", "timestamp": now, "data": [event]});
    let signer = StandardWebhook::new(&Secret::new(DEFAULT_WEBHOOK_SECRET)).unwrap();
    let headers = signer.sign("1", body.to_string().as_bytes(), now);
    let headers: Vec<_> =
        headers.iter().map(|(name, value)| (name.as_str(), value.to_str().unwrap())).collect();
    assert_eq!(show.post("/v1/webhooks/sandbox", &headers, &body).await.status, 204);
}

#[tokio::test]
async fn an_organization_connects_an_account_and_sells_on_it() {
    let show = SalesFixture::open().await;
    let app = &show.house.app;
    let id = OrganizationId::from_owner(ORGANIZER);
    let seller = show.bearer(ORGANIZER, &[Role::Organizer]);
    let operator = show.bearer(STRANGER, &[Role::Operator]);
    let seller = [("authorization", seller.as_str())];
    let operator = [("authorization", operator.as_str())];
    let path = |rest: &str| format!("/v1/organizations/{id}/{rest}");
    let stored = || {
        let catalog = app.replica.catalog_cache().read();
        catalog.organizations().get(id).unwrap().payout_account.clone().unwrap()
    };

    let mut browser = organizer_browser(&show.house);
    let page = browser.get("/organizer/payouts").await;
    let started =
        browser.submit(&page, "/organizer/payouts", &[("organization", id.to_string().as_str())]).await;
    let account = stored().account;
    assert!(body_text(&started).contains(&format!("/accounts/{account}/")), "{}", body_text(&started));
    assert_eq!(show.get(&path("payouts"), &seller).await.json()["status"], "onboarding");
    let control = format!("/control/accounts/{account}");
    call_gateway(show.gateway_address(), "POST", &control, None, &json!({"status": "ready"})).await;
    assert!(body_text(&browser.get("/organizer/payouts").await).contains("data-status=\"ready\""));
    assert!(stored().is_ready);

    // A disconnected account does not come back. This time, its webhook reports it as ready.
    assert_eq!(show.send("DELETE", &path("payouts"), &operator, &Value::Null).await.status, 204);
    show.post(&path("payouts/onboarding?country=Portugal"), &seller, &Value::Null)
        .await
        .assert_problem(422, "invalid");
    assert_eq!(show.post(&path("payouts/onboarding"), &seller, &Value::Null).await.status, 200);
    assert!(!stored().is_ready);
    assert_ne!(stored().account, account);
    let account = stored().account;
    let control = format!("/control/accounts/{account}");
    let ready =
        call_gateway(show.gateway_address(), "POST", &control, None, &json!({"status": "ready"})).await;
    deliver(&show, "account.updated", &account, &ready).await;
    deliver(&show, "account.updated", &account, &json!({"id": account, "status": "onboarding"})).await;
    assert!(stored().is_ready);

    let fee = json!({"basis_points": 0, "fixed": 100});
    assert_eq!(show.send("PUT", &path("fee"), &operator, &fee).await.status, 200);
    let read = |booking: &Value| {
        let id = booking["id"].as_str().unwrap().parse().unwrap();
        app.selling.order_with_receipt(id).unwrap().unwrap().order
    };
    let paid = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let order = read(&paid);
    let refund = json!({"amount": order.total / 2, "reason": "restricted view"});
    let refunded = show.post(&format!("/v1/bookings/{}/refunds", order.id), &seller, &refund).await;
    assert!(refunded.status.is_success(), "{refunded:?}");
    let settled = async {
        while read(&paid).refunded_platform_fee() == 0 {
            run_reconciliation(&show, "").await;
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), settled).await.unwrap();
    let intent = format!("/v1/intents/{}", order.intent.as_deref().unwrap());
    let charge = call_gateway(show.gateway_address(), "GET", &intent, Some(&account), &Value::Null).await;
    assert_eq!(charge["connected"], json!({"account": account, "fee_minor": 100, "fee_refunded_minor": 50}));
    let page = browser.get(&format!("/organizer/orders/{}", order.id)).await;
    assert!(body_text(&page).contains("\"platform-fee-refunded\">$0.50<"), "{}", body_text(&page));
    let declined = show.book(&show.hold(&[9]).await, "card_declined").await.json();
    let page = browser.get(&format!("/organizer/orders/{}", read(&declined).id)).await;
    assert!(page.status == 200 && !body_text(&page).contains("platform-fee"), "no fee was charged");

    // Another seller pays itself, and names an unpaid order in the payment.
    let unpaid = show.book(&show.hold(&[1]).await, "card_two_step").await.json();
    let payment = json!({
        "order": unpaid["id"], "amount_minor": read(&unpaid).total, "currency": "USD", "method": "card_ok",
        "email": "eve@example.com", "return_url": "https://shop.example/",
    });
    let foreign =
        call_gateway(show.gateway_address(), "POST", "/v1/intents", Some("acct_other"), &payment).await;
    assert_eq!(foreign["status"], "succeeded");
    deliver(&show, "intent.updated", "acct_other", &foreign).await;
    let differences = run_reconciliation(&show, "").await;
    assert!(differences.is_empty(), "{differences:?}");
    assert_eq!(read(&unpaid).status, OrderStatus::AwaitingPayment);
    show.close().await;
}

async fn wait_for_block(show: &SalesFixture, is_blocked: bool) {
    let path = format!("/v1/performances/{}", show.performance);
    let changed = async {
        while show.get(&path, &[]).await.json()["online_payment_blocked"] != is_blocked {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    with_timeout("the payment block changes", changed).await;
}

#[tokio::test]
async fn a_seller_that_cannot_be_paid_is_paused_until_the_gateway_accepts_payments() {
    let show = SalesFixture::open().await;
    let app = &show.house.app;
    let id = OrganizationId::from_owner(ORGANIZER);
    let seller = show.bearer(ORGANIZER, &[Role::Organizer]);
    let seller = [("authorization", seller.as_str())];
    let payouts = format!("/v1/organizations/{id}/payouts");
    assert_eq!(show.post(&format!("{payouts}/onboarding"), &seller, &Value::Null).await.status, 200);
    let account = show.get(&payouts, &seller).await.json();
    let gateway = show.gateway_address();
    let control = format!("/control/accounts/{}", account["account"].as_str().unwrap());
    call_gateway(gateway, "POST", &control, None, &json!({"status": "ready"})).await;
    assert_eq!(show.get(&payouts, &seller).await.json()["status"], "ready");
    let first = show.hold(&[0]).await;
    let second = show.hold(&[1]).await;

    call_gateway(gateway, "POST", &control, None, &json!({"status": "disconnected"})).await;
    let rejected = show.book(&first, "card_ok").await.json();
    assert!(rejected["status"] != "awaiting_payment" && rejected["status"] != "booked", "{rejected}");
    wait_for_block(&show, true).await;
    let seats = json!({"best_available": {"quantity": 1}});
    let refused = show.post(&show.performance_path("holds"), &[], &seats).await;
    for response in [refused, show.book(&second, "card_ok").await] {
        assert!(body_text(&response).contains("sales-suspended"), "{response:?}");
    }
    let mut browser = organizer_browser(&show.house);
    for (path, expected) in [
        (format!("/events/{}", show.event), "payment-blocked"),
        (format!("/events/{}", show.event), "showing stopped"),
        (format!("/events/{}", show.event), "schema.org/OutOfStock"),
        ("/".to_owned(), "Not on sale online"),
        (format!("/organizer/performances/{}", show.performance), "data-status=\"stopped\""),
        (format!("/performances/{}", show.performance), "payment-blocked"),
        ("/organizer/setup".to_owned(), "was disconnected"),
        ("/organizer/payouts".to_owned(), "was disconnected"),
    ] {
        assert!(body_text(&browser.get(&path).await).contains(expected), "{path}");
    }
    let home = browser.get("/").await;
    for highlight in ["feature", "shelf-", "picks-"] {
        assert!(!body_text(&home).contains(&format!("data-testid=\"{highlight}")), "{highlight}");
    }
    let status = Box::pin(collect_cluster_status(app, 0)).await;
    assert!(status.findings.iter().any(|finding| finding.code == "seller-blocked"), "{status:?}");

    call_gateway(gateway, "POST", &control, None, &json!({"status": "ready"})).await;
    wait_for_block(&show, false).await;
    assert_eq!(show.book(&second, "card_ok").await.json()["status"], "booked");
    assert!(Box::pin(collect_cluster_status(app, 0)).await.healthy);
    let notifications = show.get("/v1/notifications", &seller).await;
    assert_eq!(
        body_text(&notifications).matches("Buyers cannot pay you online").count(),
        1,
        "{notifications:?}"
    );
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn confined_office_charges_and_refunds_on_the_sellers_current_account() {
    let cluster = Box::pin(BoxOfficeCluster::open_confined()).await;
    let town = &cluster.trio.town;
    let gateway = cluster.trio.gateway_address();
    let id = OrganizationId::from_owner(ORGANIZER);
    let path = |rest: &str| format!("/v1/organizations/{id}/{rest}");
    let is_connected = |app: &App| {
        let catalog = app.replica.catalog_cache().read();
        let payout = catalog.organizations().get(id).and_then(|record| record.payout_account.as_ref());
        payout.is_some_and(|payout| payout.is_ready)
    };
    let has_level = |app: &App| app.replica.group().level() >= marquee_state::levels::ORGANIZATIONS;
    cluster.trio.wait_until("the groups support organizations", has_level).await;

    let fee = town.send(1, "PUT", &path("fee"), &json!({"basis_points": 0, "fixed": 100})).await;
    assert_eq!(fee.status, 200, "{fee:?}");
    let started = town.send(1, "POST", &path("payouts/onboarding"), &Value::Null).await;
    assert_eq!(started.status, 200, "{started:?}");
    let payouts = town.send(1, "GET", &path("payouts"), &Value::Null).await.json();
    let account = payouts["account"].as_str().unwrap();
    let control = format!("/control/accounts/{account}");
    call_gateway(gateway, "POST", &control, None, &json!({"status": "ready"})).await;
    assert_eq!(town.send(1, "GET", &path("payouts"), &Value::Null).await.json()["status"], "ready");
    cluster.trio.wait_until("the account has propagated", is_connected).await;

    let bought = cluster.buy(BOX_OFFICE_NODE, 0).await;
    let office = town.app(BOX_OFFICE_NODE);
    let order = office.selling.order_with_receipt(bought.id.parse().unwrap()).unwrap().unwrap().order;
    let refund = json!({"amount": order.total / 2, "reason": "restricted view"});
    let refunded =
        town.send(BOX_OFFICE_NODE, "POST", &format!("/v1/bookings/{}/refunds", order.id), &refund).await;
    assert_eq!(refunded.status, 200, "{refunded:?}");
    let settled = async {
        while cluster.get_order(BOX_OFFICE_NODE, &bought).await["refunds"][0]["status"] != "settled" {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    with_timeout("the refund is settled", settled).await;
    let intent = format!("/v1/intents/{}", order.intent.as_deref().unwrap());
    let charge = call_gateway(gateway, "GET", &intent, Some(account), &Value::Null).await;
    assert_eq!(charge["connected"], json!({"account": account, "fee_minor": 100, "fee_refunded_minor": 50}));

    // The full node relays no charge to an account that the seller no longer has.
    assert_eq!(town.send(1, "DELETE", &path("payouts"), &Value::Null).await.status, 204);
    town.wait_until("the account is disconnected", 1, |app| !is_connected(app)).await;
    let request = json!({
        "key": bought.id, "order": bought.id, "amount": {"minor": order.total, "currency": "USD"},
        "method": "card_ok", "email": "", "return_url": "",
    });
    let call = json!({"Charge": [request, ""]}).to_string();
    let response = Box::pin(town.app(1).outbox.handle_relayed_call(order.id, call.as_bytes())).await;
    let response = String::from_utf8(response).unwrap();
    assert!(response.contains("not on its seller's gateway account"), "{response}");
    cluster.trio.close().await;
}

#[tokio::test]
async fn owners_are_emailed_and_a_block_allows_free_orders_and_bank_transfers() {
    let (show, catcher) = start_with_mail().await;
    let app = &show.house.app;
    let id = OrganizationId::from_owner(ORGANIZER);
    let seller = show.bearer(ORGANIZER, &[Role::Organizer]);
    let host = CatalogClient::with_bearer(&show.house, &seller);
    let fixture = Box::pin(host.create_fixture()).await;
    let seller = [("authorization", seller.as_str())];
    let payouts = format!("/v1/organizations/{id}/payouts");
    assert_eq!(show.post(&format!("{payouts}/onboarding"), &seller, &Value::Null).await.status, 200);
    let account = show.get(&payouts, &seller).await.json()["account"].as_str().unwrap().to_owned();
    let gateway = show.gateway_address();
    let control = format!("/control/accounts/{account}");
    call_gateway(gateway, "POST", &control, None, &json!({"status": "ready"})).await;
    assert_eq!(show.get(&payouts, &seller).await.json()["status"], "ready");

    let email = "ann@example.com";
    let token = show.sign_up("ann@example.com", "Ann").await;
    let ann = [("authorization", token.as_str()), ("prefer", "wait=30")];
    let owner = show.get("/v1/accounts/me", &ann).await.json()["id"].as_str().unwrap().parse().unwrap();
    let link = AccountLink::new(owner, LinkAction::ProveAddress, &email.parse().unwrap(), app.now_ms());
    let mut browser = Box::pin(sign_in_browser(&show, email)).await;
    let proof = format!("/account/address/proof?token={}", link.token(&app.request_secret));
    assert_eq!(Box::pin(verify_email(&mut browser, &proof)).await.status, 303);
    join(app, ORGANIZER, owner, MemberRole::Owner).await;

    let performance = format!("/v1/performances/{}", fixture.performance);
    let mut terms = performance_body(&fixture.event, &fixture.hall);
    terms["pay_later"] = json!({"days": 7, "max_tickets": 4, "instructions": "IBAN DE00"});
    assert_eq!(Box::pin(host.put(&performance, "*", terms)).await.status, 200);

    // The account passes its check, as when only confirmations are rejected.
    for _charge in 0..3 {
        app.replica.context().merchants.suspect(Some(account.as_str()), id);
    }
    wait_for_email(&catcher, email, "Your online payments are failing").await;
    assert!(!app.selling.is_payment_blocked(show.performance));

    call_gateway(gateway, "POST", &control, None, &json!({"status": "disconnected"})).await;
    show.book(&show.hold(&[0]).await, "card_ok").await;
    assert!(
        wait_for_email(&catcher, email, "Buyers cannot pay you online").await.contains("/organizer/setup")
    );
    let bookings = format!("/v1/events/{}/bookings", fixture.event);
    let purchase = |method: &str| json!({"performance_id": fixture.performance, "best_available": {"quantity": 1}, "payment": {"method": method}});
    let rejected = show.post(&bookings, &ann, &purchase("card_ok")).await;
    assert!(body_text(&rejected).contains("sales-suspended"), "{rejected:?}");
    let transfer = show.post(&bookings, &ann[..1], &purchase("bank_transfer")).await;
    assert_eq!(transfer.json()["status"], "awaiting_payment", "{transfer:?}");

    // One ticket type stays paid, so the block still covers the performance.
    let mut terms = performance_body(&fixture.event, &fixture.hall);
    terms["prices"][0]["amount"] = json!(0);
    assert_eq!(Box::pin(host.put(&performance, "*", terms)).await.status, 200);
    assert_eq!(show.get(&performance, &[]).await.json()["online_payment_blocked"], true);
    let free = show.post(&bookings, &ann, &purchase("card_ok")).await;
    assert_eq!(free.json()["status"], "booked", "{free:?}");
    show.close().await;
}
