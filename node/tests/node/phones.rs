//! SMS and push notifications, from entering a phone number to delivery at the operator's relay.

use data_encoding::BASE64;
use marquee_config::{Relay, Secret, SecretSource, Settings};
use marquee_mail::Catcher;
use serde_json::{Value, json};

use crate::holders::move_start;
use crate::notifying::buys;
use crate::organizer::led_on;
use crate::pages::text;
use crate::proving::{prove, signed_in};
use crate::show::Show;
use crate::webhooks::{Program, Says, hmac};
use crate::writing::{letter, link, open_with};

const KEY: [u8; 32] = [7; 32];
const PHONE: &str = "/v1/notifications/phone";
const PREFERENCES: &str = "/v1/notifications/preferences";

async fn open(relay: &Program) -> (Show, Catcher) {
    let mut settings = Settings::default();
    settings.cluster.relay = Relay {
        url: Some(relay.url.clone()),
        secret: Some(SecretSource::Text(Secret::new(format!("whsec_{}", BASE64.encode(&KEY))))),
        sms: vec!["+1".to_owned()],
        push: true,
        ..Relay::default()
    };
    open_with(settings).await
}

/// Returns the id and body of the relay's next message, after checking its signature.
async fn next(relay: &mut Program) -> (String, Value) {
    let (id, headers, body) = relay.next().await;
    let signed = [id.as_bytes(), headers["webhook-timestamp"].as_bytes(), &body].join(&b'.');
    assert_eq!(headers["webhook-signature"], format!("v1,{}", BASE64.encode(&hmac(&KEY, &signed))));
    (id, serde_json::from_slice(&body).unwrap())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn verified_phone_number_gets_the_selected_notifications() {
    let mut relay = Program::start(Vec::new()).await;
    let (show, catcher) = open(&relay).await;
    let ann = show.sign_up("ann@example.com", "Ann Archer").await;
    let by = [("authorization", &*ann)];
    let name = async |number: &str| show.send("PUT", PHONE, &by, &json!({ "number": number })).await;
    name("+12025550143").await.problem(409, "address-unproved");
    let mut browser = signed_in(&show, "ann@example.com").await;
    prove(&mut browser, &link(&letter(&catcher, "ann@example.com", "Confirm your address").await)).await;
    name("+447700900123").await.problem(422, "number-unreached");

    let page = browser.get("/account/preferences").await;
    let wrong = browser.submit(&page, "/account/phone", &[("number", "202 555 0143")]).await;
    assert!(
        text(&wrong).contains("with its country code") && text(&wrong).contains("value=\"202 555 0143\"")
    );
    for _click in 0..2 {
        led_on(&browser.submit(&page, "/account/phone", &[("number", "+1 (202) 555-0143")]).await);
    }
    let (_id, sent) = next(&mut relay).await;
    assert_eq!([&sent["type"], &sent["data"]["to"], &sent["data"]["kind"]], ["sms", "+12025550143", "code"]);
    show.post(&format!("{PHONE}/proof"), &by, &json!({"code": "1000000"})).await.problem(422, "wrong-code");
    let code = &sent["data"]["text"].as_str().unwrap()[..6];
    led_on(&browser.submit(&page, "/account/phone/proof", &[("code", code)]).await);
    led_on(&browser.submit(&page, "/account/preferences", &[("sms_changes", "on"), ("week", "on")]).await);
    assert_eq!(
        show.get(PREFERENCES, &by).await.json(),
        json!({"sms": ["changes"], "push": [], "reminders": ["week"]})
    );

    let order = buys(&show, &ann, 0).await;
    move_start(&show).await;
    let (_id, sent) = next(&mut relay).await;
    let words = sent["data"]["text"].as_str().unwrap();
    assert!(
        words.starts_with("New time: Harbour Lights\n") && words.ends_with(order["id"].as_str().unwrap()),
        "{words}"
    );
    let phone = &show.get("/v1/accounts/me/export", &by).await.json()["phone"];
    assert_eq!((&phone["number"], phone["messages"].as_array().unwrap().len()), (&json!("+12025550143"), 2));

    assert_eq!(show.send("DELETE", PHONE, &by, &Value::Null).await.status, 204);
    assert_eq!(show.get(PHONE, &by).await.json()["number"], Value::Null);
    for nth in 1..5 {
        assert_eq!(name(&format!("+1202555010{nth}")).await.status, 202);
    }
    name("+12025550105").await.problem(429, "codes-enough");
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn failed_relay_delivery_is_retried_with_the_same_id() {
    let mut relay = Program::start(vec![Says::Status(503)]).await;
    let (show, _catcher) = open(&relay).await;
    let ann = show.sign_up("ann@example.com", "Ann Archer").await;
    let by = [("authorization", &*ann), ("accept-language", "de")];
    show.send("PUT", PREFERENCES, &by, &json!({"push": ["all"]})).await.problem(422, "invalid");
    assert_eq!(
        show.send("PUT", PREFERENCES, &by, &json!({"push": ["bookings"], "sms": ["bookings"]})).await.status,
        200
    );
    buys(&show, &ann, 0).await;
    let ((id, sent), (again, same)) = (next(&mut relay).await, next(&mut relay).await);
    assert_eq!((id, &sent["data"]), (again, &same["data"]));
    assert_eq!([&sent["type"], &sent["data"]["title"]], ["push", "Ihre Tickets: Harbour Lights"]);
    assert_eq!(sent["data"]["account_id"], show.get("/v1/accounts/me", &by).await.json()["id"]);
    assert_eq!(
        show.get(PHONE, &by).await.json()["messages"].as_array().unwrap().len(),
        1,
        "no SMS without a number"
    );
    show.close().await;
}
