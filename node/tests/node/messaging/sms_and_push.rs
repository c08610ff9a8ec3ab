//! SMS and push notifications, from entering a phone number to delivery at the operator's relay.

use data_encoding::BASE64;
use marquee_config::{RelaySettings, Secret, SecretSource, Settings};
use marquee_mail::MailCatcher;
use marquee_services::messaging::quotas;
use marquee_state::messages::quotas::QuotaCharge;
use serde_json::{Value, json};

use crate::accounts::email_verification::{sign_in_browser, verify_email};
use crate::back_office::expect_redirect;
use crate::fixtures::sales_fixture::SalesFixture;
use crate::messaging::holder_notifications::postpone_performance;
use crate::messaging::notifications::buy_seat;
use crate::messaging::transactional_email::{first_link, start_with_mail_settings, wait_for_email};
use crate::web::pages::body_text;
use crate::webhooks::{MockEndpoint, ScriptedResponse, hmac};

const RELAY_SIGNING_KEY: [u8; 32] = [7; 32];
const PHONE_PATH: &str = "/v1/notifications/phone";
const PREFERENCES_PATH: &str = "/v1/notifications/preferences";

async fn start_with_relay(relay: &MockEndpoint) -> (SalesFixture, MailCatcher) {
    start_with_relay_settings(relay, Settings::default()).await
}

async fn start_with_relay_settings(
    relay: &MockEndpoint,
    mut settings: Settings,
) -> (SalesFixture, MailCatcher) {
    settings.cluster.relay = RelaySettings {
        url: Some(relay.url.clone()),
        secret: Some(SecretSource::Text(Secret::new(format!("whsec_{}", BASE64.encode(&RELAY_SIGNING_KEY))))),
        sms: vec!["+1".to_owned()],
        push: true,
        ..RelaySettings::default()
    };
    start_with_mail_settings(settings).await
}

/// Returns the id and body of the relay's next message, after checking its signature.
async fn next_relay_message(relay: &mut MockEndpoint) -> (String, Value) {
    let (id, headers, body) = relay.next_delivery().await;
    let signed = [id.as_bytes(), headers["webhook-timestamp"].as_bytes(), &body].join(&b'.');
    assert_eq!(
        headers["webhook-signature"],
        format!("v1,{}", BASE64.encode(&hmac(&RELAY_SIGNING_KEY, &signed)))
    );
    (id, serde_json::from_slice(&body).unwrap())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn used_up_sms_budget_stops_everything_but_codes_and_changes() {
    let mut relay = MockEndpoint::start(Vec::new()).await;
    let mut settings = Settings::default();
    settings.cluster.visitor_quotas.sms_per_day = 1;
    let (show, catcher) = start_with_relay_settings(&relay, settings).await;
    let ann = show.sign_up("ann@example.com", "Ann Archer").await;
    let by = [("authorization", &*ann)];
    let mut browser = sign_in_browser(&show, "ann@example.com").await;
    let link = first_link(&wait_for_email(&catcher, "ann@example.com", "Confirm your address").await);
    verify_email(&mut browser, &link).await;
    let name = async |number: &str| show.send("PUT", PHONE_PATH, &by, &json!({ "number": number })).await;
    // A notification has used up the budget. The first code is still sent.
    let notification = vec![QuotaCharge::sms(1)];
    assert!(quotas::count(&show.house.app.replica, 7, notification).await.is_ok());
    assert_eq!(name("+12025550143").await.status, 202);
    assert_eq!(name("+12025550144").await.assert_problem(429, "message-quota")["limit"], "sms_per_day");
    let (_id, sent) = next_relay_message(&mut relay).await;
    let code = &sent["data"]["text"].as_str().unwrap()[..6];
    let page = browser.get("/account/preferences").await;
    expect_redirect(&browser.submit(&page, "/account/phone/proof", &[("code", code)]).await);
    let wanted = [("sms_bookings", "on"), ("sms_changes", "on")];
    expect_redirect(&browser.submit(&page, "/account/preferences", &wanted).await);

    buy_seat(&show, &ann, 0).await;
    postpone_performance(&show).await;
    let (_id, sent) = next_relay_message(&mut relay).await;
    assert!(sent["data"]["text"].as_str().unwrap().starts_with("New time:"), "{sent}");
    let removed = browser.submit(&page, "/account/phone/removal", &[]).await;
    assert!(!body_text(&browser.follow(&removed).await).contains("/account/phone/removal"));
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn verified_phone_number_gets_the_selected_notifications() {
    let mut relay = MockEndpoint::start(Vec::new()).await;
    let (show, catcher) = start_with_relay(&relay).await;
    let ann = show.sign_up("ann@example.com", "Ann Archer").await;
    let by = [("authorization", &*ann)];
    let name = async |number: &str| show.send("PUT", PHONE_PATH, &by, &json!({ "number": number })).await;
    name("+12025550143").await.assert_problem(409, "address-unproved");
    let mut browser = sign_in_browser(&show, "ann@example.com").await;
    verify_email(
        &mut browser,
        &first_link(&wait_for_email(&catcher, "ann@example.com", "Confirm your address").await),
    )
    .await;
    name("+447700900123").await.assert_problem(422, "number-unreached");

    let page = browser.get("/account/preferences").await;
    let wrong = browser.submit(&page, "/account/phone", &[("number", "202 555 0143")]).await;
    assert!(
        body_text(&wrong).contains("with its country code")
            && body_text(&wrong).contains("value=\"202 555 0143\"")
    );
    for _click in 0..2 {
        expect_redirect(&browser.submit(&page, "/account/phone", &[("number", "+1 (202) 555-0143")]).await);
    }
    let (_id, sent) = next_relay_message(&mut relay).await;
    assert_eq!([&sent["type"], &sent["data"]["to"], &sent["data"]["kind"]], ["sms", "+12025550143", "code"]);
    show.post(&format!("{PHONE_PATH}/proof"), &by, &json!({"code": "1000000"}))
        .await
        .assert_problem(422, "wrong-code");
    let code = &sent["data"]["text"].as_str().unwrap()[..6];
    expect_redirect(&browser.submit(&page, "/account/phone/proof", &[("code", code)]).await);
    expect_redirect(
        &browser.submit(&page, "/account/preferences", &[("sms_changes", "on"), ("week", "on")]).await,
    );
    assert_eq!(
        show.get(PREFERENCES_PATH, &by).await.json(),
        json!({"sms": ["changes"], "push": [], "reminders": ["week"]})
    );

    let order = buy_seat(&show, &ann, 0).await;
    postpone_performance(&show).await;
    let (_id, sent) = next_relay_message(&mut relay).await;
    let words = sent["data"]["text"].as_str().unwrap();
    assert!(
        words.starts_with("New time: Harbour Lights\n") && words.ends_with(order["id"].as_str().unwrap()),
        "{words}"
    );
    let phone = &show.get("/v1/accounts/me/export", &by).await.json()["phone"];
    assert_eq!((&phone["number"], phone["messages"].as_array().unwrap().len()), (&json!("+12025550143"), 2));

    assert_eq!(show.send("DELETE", PHONE_PATH, &by, &Value::Null).await.status, 204);
    assert_eq!(show.get(PHONE_PATH, &by).await.json()["number"], Value::Null);
    for nth in 1..5 {
        assert_eq!(name(&format!("+1202555010{nth}")).await.status, 202);
    }
    name("+12025550105").await.assert_problem(429, "codes-enough");
    let app = &show.house.app;
    let used = app.replica.snapshot().unwrap().messages().sms_budget_used(app.now_ms()).unwrap();
    assert_eq!(used, 6, "five codes and the time change count toward the SMS budget");
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn failed_relay_delivery_is_retried_with_the_same_id() {
    let mut relay = MockEndpoint::start(vec![ScriptedResponse::Status(503)]).await;
    let (show, _catcher) = start_with_relay(&relay).await;
    let ann = show.sign_up("ann@example.com", "Ann Archer").await;
    let by = [("authorization", &*ann), ("accept-language", "de")];
    show.send("PUT", PREFERENCES_PATH, &by, &json!({"push": ["all"]})).await.assert_problem(422, "invalid");
    assert_eq!(
        show.send("PUT", PREFERENCES_PATH, &by, &json!({"push": ["bookings"], "sms": ["bookings"]}))
            .await
            .status,
        200
    );
    buy_seat(&show, &ann, 0).await;
    let (id, sent) = next_relay_message(&mut relay).await;
    let (again, same) = next_relay_message(&mut relay).await;
    assert_eq!((id, &sent["data"]), (again, &same["data"]));
    assert_eq!([&sent["type"], &sent["data"]["title"]], ["push", "Ihre Tickets: Harbour Lights"]);
    assert_eq!(sent["data"]["account_id"], show.get("/v1/accounts/me", &by).await.json()["id"]);
    assert_eq!(
        show.get(PHONE_PATH, &by).await.json()["messages"].as_array().unwrap().len(),
        1,
        "no SMS without a number"
    );
    show.close().await;
}
