//! Paying by bank transfer, and complimentary tickets.

use marquee_config::{AllowedEndpoints, Settings};
use marquee_ledger::{OrderId, OrganizationId};
use marquee_services::accounts::signed_links::{AccountLink, LinkAction};
use marquee_services::box_office::read_ledger;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::accounts::email_verification::{sign_in_browser, verify_email};
use crate::back_office::signed_in_browser;
use crate::catalog::editing::{CatalogClient, performance_body};
use crate::fixtures::sales_fixture::{ORGANIZER, PASSWORD, STRANGER, SalesFixture};
use crate::messaging::transactional_email::{start_with_mail_settings, wait_for_email};
use crate::web::pages::body_text;
use crate::webhooks::MockEndpoint;

const IBAN: &str = "DE89 3704 0044 0532 0130 00";

/// Enters the seller's IBAN, and subscribes an endpoint to the events of bank transfers.
async fn set_up_seller(show: &SalesFixture, seller: OrganizationId) -> MockEndpoint {
    let token = show.bearer(seller.owner(), &[Role::Organizer]);
    let headers = [("authorization", token.as_str())];
    let path = format!("/v1/organizations/{seller}/invoicing");
    let bank = json!({"bank": {"holder": "Riverside", "iban": IBAN}});
    assert_eq!(show.send("PUT", &path, &headers, &bank).await.status, 200);
    let endpoint = MockEndpoint::start(Vec::new()).await;
    let kinds = [
        "booking.payment_requested",
        "booking.payment_recorded",
        "booking.expired",
        "booking.payment_reversed",
    ];
    let added =
        show.post("/v1/webhook-endpoints", &headers, &json!({"url": endpoint.url, "kinds": kinds})).await;
    assert_eq!(added.json()["kinds"], json!(kinds));
    endpoint
}

async fn assert_box_office_finds_only_on_request(show: &SalesFixture, unpaid: &Value) {
    let id: OrderId = unpaid["id"].as_str().unwrap().parse().unwrap();
    let replica = &show.house.app.replica;
    let office = read_ledger(replica, |ledger| ledger.order(id)).unwrap().unwrap().performance.office();
    let token = show.bearer(ORGANIZER, &[Role::Operator]);
    let headers = [("authorization", token.as_str())];
    let path = format!("/v1/offices/{office}/bookings?q={id}");
    assert_eq!(show.get(&path, &headers).await.json()["items"], json!([]));
    let found = show.get(&format!("{path}&include_unpaid=true"), &headers).await.json();
    assert_eq!(found["items"][0]["due_at_till"], unpaid["total"]["amount"]);
}

/// Expects the webhooks of two orders: one withdrawn, and one paid in two parts, overpaid by mistake, and corrected.
async fn expect_webhooks(endpoint: &mut MockEndpoint, total: i64) {
    let mut expected = vec![
        json!(["booking.payment_requested", total]),
        json!(["booking.payment_requested", total]),
        json!(["booking.expired", null]),
        json!(["booking.payment_recorded", 1]),
        json!(["booking.payment_recorded", total - 1]),
        json!(["booking.payment_recorded", 2]),
        json!(["booking.payment_reversed", 2]),
    ];
    while !expected.is_empty() {
        let payload: Value = serde_json::from_slice(&endpoint.next_delivery().await.2).unwrap();
        let event = json!([payload["type"], payload["data"]["amount"]["amount"]]);
        let position = expected.iter().position(|known| *known == event);
        expected.remove(position.unwrap_or_else(|| panic!("unexpected webhook: {payload}")));
    }
}

#[tokio::test]
async fn a_verified_buyer_pays_by_transfer_or_withdraws_the_order() {
    let mut settings = Settings::default();
    settings.cluster.webhooks.receivers = AllowedEndpoints::Any;
    let (show, catcher) = start_with_mail_settings(settings).await;
    let host = CatalogClient::organizer(&show.house, 1);
    let made = Box::pin(host.create_fixture()).await;
    let mut body = performance_body(&made.event, &made.hall);
    body["pay_later"] = json!({"days": 7, "max_tickets": 4, "instructions": "IBAN DE00 <b>"});
    assert_eq!(
        Box::pin(host.put(&format!("/v1/performances/{}", made.performance), "*", body)).await.status,
        200
    );

    let token = show.sign_up("ann@example.com", "Ann").await;
    let ann = [("authorization", token.as_str())];
    let buy = format!("/v1/events/{}/bookings", made.event);
    let purchase = json!({"performance_id": made.performance, "best_available": {"quantity": 2}, "payment": {"method": "bank_transfer"}});
    show.post(&buy, &ann, &purchase).await.assert_problem(403, "bank-transfer-unverified");
    let app = &show.house.app;
    let account = show.get("/v1/accounts/me", &ann).await.json()["id"].as_str().unwrap().parse().unwrap();
    let link = AccountLink::new(
        account,
        LinkAction::ProveAddress,
        &"ann@example.com".parse().unwrap(),
        app.now_ms(),
    );
    let mut browser = Box::pin(sign_in_browser(&show, "ann@example.com")).await;
    let proof = format!("/account/address/proof?token={}", link.token(&app.request_secret));
    assert_eq!(Box::pin(verify_email(&mut browser, &proof)).await.status, 303);

    let venue = made.venue.parse().unwrap();
    let owner = app.replica.catalog_cache().read().venue(venue).unwrap().stamp.owner;
    let mut endpoint = Box::pin(set_up_seller(&show, OrganizationId::from_owner(owner))).await;

    let first = show.post(&buy, &ann, &purchase).await.json();
    let second = show.post(&buy, &ann, &purchase).await.json();
    show.post(&buy, &ann, &purchase).await.assert_problem(409, "bank-transfer-not-offered");
    assert_eq!(
        (&first["status"], &first["bank_transfer"]["reference"]),
        (&json!("awaiting_payment"), &first["number"])
    );
    Box::pin(assert_box_office_finds_only_on_request(&show, &first)).await;
    let path = |order: &Value| format!("/bookings/{}", order["id"].as_str().unwrap());
    let documents = show.get(&format!("/v1{}/documents", path(&first)), &ann).await.json();
    assert_eq!(documents["items"][0]["kind"], "invoice");

    let page = browser.get(&path(&second)).await;
    let text = body_text(&page);
    assert!(text.contains("IBAN DE00 &") && !text.contains(r#"data-testid="payment-pending""#), "{text}");
    assert!(text.contains(IBAN), "{text}");
    assert_eq!(browser.submit(&page, &format!("{}/withdrawal", path(&second)), &[]).await.status, 303);
    let open = host.get(&format!("/v1/venues/{}/open-balances", made.venue)).await.json();
    assert_eq!((&open["items"][0]["amount_due"], &open["items"][1]), (&first["total"], &Value::Null));
    let export = format!("/organizer/performances/{}/orders.csv?per=order", made.performance);
    let export = signed_in_browser(&show.house, owner, &[Role::Organizer]).get(&export).await;
    let total = first["total"]["amount"].as_i64().unwrap();
    let refunded_due_total = format!(",0.00,{0}.{1:02},{0}.{1:02},", total / 100, total % 100);
    assert!(body_text(&export).contains(&refunded_due_total), "{}", body_text(&export));

    let payments = format!("/v1{}/invoice-payments", path(&first));
    let part = |day: &str| json!({"amount": 1, "value_date": day, "reason": "Statement 3"});
    host.post(&payments, part("soon")).await.assert_problem(422, "invalid");
    for day in ["0001-01-01", "2999-01-01"] {
        host.post(&payments, part(day)).await.assert_problem(422, "value-date-out-of-range");
    }
    let earlier =
        jiff::Timestamp::from_millisecond(app.now_ms() as i64 - 2 * 86_400_000).unwrap().to_string();
    let partial = host.post(&payments, part(&earlier[..10])).await.json();
    assert_eq!((&partial["status"], &partial["amount_due"]["amount"]), (&first["status"], &json!(total - 1)));
    let subject = format!("Payment reminder: {}", first["event_title"].as_str().unwrap());
    let email = wait_for_email(&catcher, "ann@example.com", &subject).await;
    assert!(email.contains("We have received") && email.contains(IBAN), "{email}");
    let paid = host.post(&payments, json!({"reason": "Statement 4"})).await.json();
    assert_eq!((&paid["status"], &paid["payment"]["status"]), (&json!("booked"), &json!("captured")));
    for route in [&payments, &format!("/v1{}/payment-reversals", path(&first))] {
        assert_eq!(host.post(route, json!({"amount": 2, "reason": "Typo"})).await.status, 200);
    }
    expect_webhooks(&mut endpoint, total).await;

    for _order in 2..10 {
        let order = show.post(&buy, &ann, &purchase).await.json();
        assert!(
            show.post(&format!("/v1{}/cancellation", path(&order)), &ann, &json!({}))
                .await
                .status
                .is_success()
        );
    }
    show.post(&buy, &ann, &purchase).await.assert_problem(429, "bank-transfer-quota");
    let password = json!({"current_password": PASSWORD});
    let deleted = show.send("DELETE", "/v1/accounts/me", &ann, &password).await;
    assert_eq!(deleted.header("marquee-retained-data"), "invoice_recipient, ticket_count");
    show.close().await;
}

#[tokio::test]
async fn an_organizer_issues_comps_through_the_api_and_the_page() {
    let show = SalesFixture::open().await;
    let path = format!("/performances/{}/comps", show.performance);
    let comp = json!({"best_available": {"quantity": 2}, "email": "critic@example.com", "reason": "Press"});
    let stranger = show.bearer(STRANGER, &[Role::Organizer]);
    show.post(&format!("/v1{path}"), &[("authorization", &stranger)], &comp)
        .await
        .assert_problem(403, "forbidden");
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let order = show.post(&format!("/v1{path}"), &[("authorization", &organizer)], &comp).await.json();
    assert_eq!((&order["status"], &order["total"]["amount"]), (&json!("booked"), &json!(0)));
    assert_eq!(order["history"][0]["reason"], "Press");

    let path = format!("/organizer/performances/{}/comps", show.other_performance);
    let mut browser = signed_in_browser(&show.house, ORGANIZER, &[Role::Organizer]);
    let page = browser.get(&path).await;
    let fields =
        |seats| [("row", "a"), ("seats", seats), ("email", "critic@example.com"), ("reason", "Press")];
    let rejected = browser.submit(&page, &path, &fields("1, 99")).await;
    assert!(body_text(&rejected).contains("does not exist"), "{}", body_text(&rejected));
    let issued = browser.submit(&rejected, &path, &fields("1, 2")).await;
    assert!(body_text(&browser.follow(&issued).await).contains("Issued as complimentary tickets"));
    show.close().await;
}
