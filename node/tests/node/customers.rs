//! The customer list and marketing consent.

use marquee_node::accounts::Role;
use serde_json::{Value, json};

use crate::organizer::signed_in_browser;
use crate::pages::{Browser, body_text};
use crate::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};

async fn buy(show: &SalesFixture, email: &str, seat: usize, consent: bool) -> Value {
    let hold = show.hold(&[seat]).await;
    let body = json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"},
        "email": email, "name": "Kim", "marketing_consent": consent,
    });
    show.post("/v1/bookings", &[("prefer", "wait=30")], &body).await.json()
}

async fn act_as_buyer(show: &SalesFixture, order: &Value, action: &str) {
    let path = format!("/v1/bookings/{}/{action}", order["id"].as_str().unwrap());
    let response =
        show.post(&path, &[("x-order-token", order["token"].as_str().unwrap())], &Value::Null).await;
    assert_eq!(response.status, 200, "{}", body_text(&response));
}

async fn list(show: &SalesFixture, query: &str) -> Value {
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    show.get(&format!("/v1/customers?{query}"), &[("authorization", &organizer)]).await.json()
}

#[tokio::test]
async fn customers_are_listed_with_their_latest_explicit_choice() {
    let show = SalesFixture::open().await;
    let first = buy(&show, "ada@example.com", 0, true).await;
    assert_eq!(first["marketing_consent"]["granted"], true);
    let second = buy(&show, "Ada@example.com", 1, false).await;
    let other = buy(&show, "bob@example.com", 2, false).await;

    let consenting = list(&show, "marketing_consent=true").await;
    assert_eq!(
        (consenting["items"].as_array().unwrap().len(), &consenting["incomplete"]),
        (1, &json!(false))
    );
    let ada = &consenting["items"][0];
    assert_eq!((&ada["email"], &ada["orders"]), (&json!("ada@example.com"), &json!(2)));
    let total = |order: &Value| order["total"]["amount"].as_i64().unwrap();
    assert_eq!(ada["net_spend"][0]["amount"], total(&first) + total(&second));
    let page = list(&show, "limit=1").await;
    assert_eq!(page["items"][0]["email"], "bob@example.com");
    let rest = list(&show, &format!("cursor={}", page["next"].as_str().unwrap())).await;
    assert_eq!(rest["items"], consenting["items"]);
    assert_eq!(list(&show, "q=ada").await["items"], consenting["items"]);
    let stranger = show.bearer(STRANGER, &[Role::Organizer]);
    assert_eq!(show.get("/v1/customers", &[("authorization", &stranger)]).await.json()["items"], json!([]));

    // The withdrawal outlasts the order through which it was made.
    act_as_buyer(&show, &second, "consent-withdrawal").await;
    act_as_buyer(&show, &second, "erasure").await;
    act_as_buyer(&show, &other, "erasure").await;
    let left = list(&show, "").await;
    assert_eq!(left["items"].as_array().unwrap().len(), 1);
    assert_eq!(left["items"][0]["marketing_consent"], false);

    let again = buy(&show, "ada@example.com", 3, true).await;
    let order = format!("/organizer/orders/{}", again["id"].as_str().unwrap());
    let mut staff = signed_in_browser(&show.house, ORGANIZER, &[Role::Organizer]);
    assert!(body_text(&staff.get("/organizer/customers").await).contains(&format!("{order}/customer")));
    let export = "/organizer/customers.csv?consent=yes";
    assert!(body_text(&staff.get(export).await).contains("ada@example.com,Kim,2,2,"));
    let history = staff.get(&format!("{order}/customer")).await;
    assert_eq!(body_text(&history).matches("data-testid=\"purchase\"").count(), 2);
    staff.submit(&history, &format!("{order}/consent-withdrawal"), &[]).await;
    assert!(!body_text(&staff.get(export).await).contains("ada@example.com"));

    let last = buy(&show, "ada@example.com", 4, true).await;
    assert!(body_text(&staff.get(export).await).contains("ada@example.com"));
    let (mut buyer, booking) =
        (Browser::new(&show.house), format!("/bookings/{}", last["id"].as_str().unwrap()));
    buyer.get(&format!("{booking}?key={}", last["token"].as_str().unwrap())).await;
    let page = buyer.get(&booking).await;
    buyer.submit(&page, &format!("{booking}/consent-withdrawal"), &[]).await;
    assert!(!body_text(&staff.get(export).await).contains("ada@example.com"));
}
