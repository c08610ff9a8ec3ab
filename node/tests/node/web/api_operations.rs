//! API operations that no other test here calls successfully. Their responses are validated through `response_log`.

use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};

/// Sends a request that must succeed. Returns the JSON body, or null if there is none.
async fn send_ok(show: &SalesFixture, bearer: &str, method: &str, path: &str, body: Value) -> Value {
    let response = show.send(method, &format!("/v1/{path}"), &[("authorization", bearer)], &body).await;
    assert!(response.status.is_success(), "{method} {path}: {response:?}");
    if response.body.is_empty() { Value::Null } else { response.json() }
}

#[tokio::test]
async fn movies_and_theaters_are_the_same_as_their_events_and_venues() {
    let show = SalesFixture::open().await;
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let get = async |path: String| send_ok(&show, &organizer, "GET", &path, Value::Null).await;
    let movie = send_ok(&show, &organizer, "POST", "movies", json!({"title": "Nosferatu"})).await;
    let movie = movie["id"].as_str().unwrap();
    for rest in ["", "/details", "/performances", "/seats"] {
        assert_eq!(get(format!("movies/{movie}{rest}")).await, get(format!("events/{movie}{rest}")).await);
    }
    let venues = get("venues".to_owned()).await;
    let venue = venues["items"][0]["id"].as_str().unwrap();
    assert_eq!(get(format!("theaters/{venue}")).await, get(format!("venues/{venue}")).await);
    show.close().await;
}

#[tokio::test]
async fn a_list_is_filled_shared_and_deleted() {
    let show = SalesFixture::without_webhooks().await;
    let ann = show.sign_up("ann@example.com", "Ann").await;
    let lists = async |method, rest: &str| {
        send_ok(&show, &ann, method, &format!("accounts/me/lists{rest}"), Value::Null).await.to_string()
    };
    let event = show.event.to_string();
    lists("PUT", &format!("/Winter/events/{event}")).await;
    let private = lists("GET", "").await;
    assert!(private.contains("Winter") && private.contains(&event), "{private}");
    lists("PUT", "/Winter/link").await;
    assert_ne!(lists("GET", "").await, private);
    lists("DELETE", "/Winter/link").await;
    assert_eq!(lists("GET", "").await, private);
    lists("DELETE", &format!("/Winter/events/{event}")).await;
    assert!(!lists("GET", "").await.contains(&event));
    lists("DELETE", "/Winter").await;
    assert!(!lists("GET", "").await.contains("Winter"));
    show.close().await;
}

#[tokio::test]
async fn a_till_records_a_cash_movement() {
    let show = SalesFixture::open().await;
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let till = show.performance.office().till(1);
    let request = async |method, rest, body| {
        send_ok(&show, &organizer, method, &format!("tills/{till}/{rest}"), body).await
    };
    request("POST", "opening", json!({"currency": "USD", "float": 10_000})).await;
    let receipt = request("POST", "movements", json!({"amount": -2_500, "reason": "To the safe"})).await;
    assert_eq!(receipt["number"], 2);
    assert_eq!(request("GET", "receipts", Value::Null).await["items"][0]["number"], 2);
    show.close().await;
}
