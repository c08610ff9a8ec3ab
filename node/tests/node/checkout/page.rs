//! The checkout page and links with a promo code, without JavaScript.

use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::pricing::promo_codes::manage;
use crate::web::pages::{Browser, body_text, field_value};

/// Returns the body of a performance whose seats cost $45.00, with further `fields`.
fn performance_body(show: &SalesFixture, fields: &Value) -> Value {
    let hall = show.house.app.selling.performance(show.performance).unwrap().hall;
    let mut body = json!({
        "event_id": show.event.to_string(), "hall_id": hall.to_string(), "starts_at": "2099-12-05T19:30",
        "currency": "USD", "prices": [{"category": "best", "amount": 4_500}, {"category": "floor", "amount": 1_500}],
    });
    body.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    body
}

/// Adds a performance to the fixture's event, and returns the path of its seat page.
pub(crate) async fn add_performance(show: &SalesFixture, fields: &Value) -> String {
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let body = performance_body(show, fields);
    let created = Box::pin(show.post("/v1/performances", &[("authorization", &bearer)], &body)).await;
    assert_eq!(created.status, 201, "{created:?}");
    format!("/performances/{}", created.json()["id"].as_str().unwrap())
}

/// Submits the checkout form with the buyer's details, the total that `page` shows, and further `fields`.
pub(crate) async fn submit(
    browser: &mut Browser<'_>,
    page: &TestResponse,
    path: &str,
    fields: &[(&str, &str)],
) -> TestResponse {
    let total = field_value(page, "expected_total");
    let details = [
        ("method", "card_ok"),
        ("email", "ada@example.com"),
        ("name", "Ada"),
        ("expected_total", total.as_str()),
    ];
    let form: Vec<_> = details.iter().chain(fields).copied().collect();
    Box::pin(browser.submit(page, path, &form)).await
}

#[track_caller]
pub(crate) fn assert_shows(page: &TestResponse, status: u16, parts: &[&str]) {
    assert_eq!(page.status, status, "{}", body_text(page));
    for part in parts {
        assert!(body_text(page).contains(part), "{part}: {}", body_text(page));
    }
}

#[tokio::test]
async fn a_buyer_confirms_every_new_total_and_keeps_what_was_typed() {
    let show = Box::pin(SalesFixture::open()).await;
    let rules = json!({
        "tax": {"rate_percent": "10", "included": false},
        "fees": [{"name": "service fee", "per": "order", "amount": 200}],
        "add_ons": [{"key": "program", "name": "Program", "amount": 500, "max_per_order": 2}],
        "donation": {"name": "New roof", "suggested_amounts": [200]},
        "questions": [{"key": "diet", "label": "Your diet", "required": true}],
    });
    let seats = add_performance(&show, &rules).await;
    let mut browser = Browser::new(&show.house);
    let page = browser.get(&seats).await;
    let held = browser.submit(&page, &format!("{seats}/hold"), &[("quantity", "2")]).await;
    let checkout = held.header("location");
    let page = browser.follow(&held).await;
    assert_shows(&page, 200, &["$101.20", "Program", "New roof", "Your diet"]);

    let page = submit(&mut browser, &page, &format!("{checkout}/changes"), &[("add_on.program", "3")]).await;
    assert_shows(&page, 422, &["id=\"add-on-fault\"", "$101.20", "value=\"ada@example.com\""]);
    let fields = [("add_on.program", "2"), ("answer.diet", "Vegan")];
    let page = submit(&mut browser, &page, &format!("{checkout}/extension"), &fields).await;
    assert_shows(&page, 200, &["$112.20", "value=\"ada@example.com\"", "value=\"Vegan\""]);
    assert!(!body_text(&page).contains("data-testid=\"extend\""));

    // Ordering with an unsaved choice only shows the new total.
    let page = submit(&mut browser, &page, checkout, &[("donation", "0"), ("own_donation", "3")]).await;
    assert_shows(&page, 200, &["data-testid=\"review\"", "$115.20"]);
    let page = submit(&mut browser, &page, checkout, &[("answer.diet", " ")]).await;
    assert_shows(&page, 422, &["id=\"answer-fault\"", "$115.20"]);

    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let path = format!("/v1{seats}");
    let headers = [("authorization", bearer.as_str()), ("if-match", "*")];
    let body = performance_body(&show, &json!({"tax": {"rate_percent": "20", "included": false}}));
    assert_eq!(Box::pin(show.send("PUT", &path, &headers, &body)).await.status, 200);
    let answer = [("answer.diet", "Vegan")];
    let page = submit(&mut browser, &page, checkout, &answer).await;
    assert_shows(&page, 409, &["The tax has changed", "$125.40", "value=\"Vegan\""]);
    assert_eq!(browser.get(checkout).await.status, 200, "an ordered hold would redirect to its booking");

    let paid = submit(&mut browser, &page, checkout, &answer).await;
    assert!(paid.header("location").starts_with("/bookings/"), "{}", body_text(&paid));
    assert_shows(&browser.follow(&paid).await, 200, &["$125.40", "Program", "New roof"]);
    show.close().await;
}

#[tokio::test]
async fn a_presale_link_sells_a_hidden_ticket_type_before_the_public_sale() {
    let show = Box::pin(SalesFixture::open()).await;
    let fields = json!({
        "on_sale_from": "2099-01-05T10:00", "concessions": ["adult", {"key": "insider", "hidden": true}],
        "prices": [
            {"category": "best", "amount": 4_500}, {"category": "floor", "amount": 1_500},
            {"category": "best", "concession": "insider", "amount": 3_100},
        ],
    });
    let seats = add_performance(&show, &fields).await;
    let code = json!({"code": "FANS", "concessions": ["insider"], "presale_from": "2020-01-01T00:00"});
    assert_eq!(manage(&show, "POST", "", code).await.status, 201);
    let mut browser = Browser::new(&show.house);
    let hold = format!("{seats}/hold");
    for page in [browser.get(&seats).await, browser.get(&format!("{seats}?code=wrong")).await] {
        assert_shows(&page, 200, &["data-testid=\"closed\"", "data-testid=\"presale\""]);
        assert!(!body_text(&page).to_lowercase().contains("insider"));
    }

    let page = browser.get(&format!("{seats}?code=fans")).await;
    assert_shows(&page, 200, &["<option value=\"insider\">", "name=\"code\" value=\"FANS\""]);
    assert_eq!(browser.submit(&page, &hold, &[("quantity", "2")]).await.status, 409);
    let held =
        browser.submit(&page, &hold, &[("quantity", "2"), ("concession", "insider"), ("code", "FANS")]).await;
    let checkout = held.header("location");
    let page = browser.follow(&held).await;
    assert_shows(&page, 200, &["$62.00", "data-testid=\"applied-code\""]);

    let page = submit(&mut browser, &page, &format!("{checkout}/changes"), &[("remove_code", "yes")]).await;
    assert_shows(&page, 409, &["$62.00", "data-testid=\"code-fault\""]);
    let paid = submit(&mut browser, &page, checkout, &[("type.0", "insider"), ("type.1", "insider")]).await;
    assert!(paid.header("location").starts_with("/bookings/"), "{}", body_text(&paid));
    assert_shows(&browser.follow(&paid).await, 200, &["$62.00"]);
    show.close().await;
}

#[tokio::test]
async fn a_code_is_carried_through_the_waiting_room() {
    let show = Box::pin(SalesFixture::open()).await;
    let room = show.performance_path("waiting-room");
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let organizer = [("authorization", bearer.as_str())];
    assert_eq!(show.send("PUT", &room, &organizer, &json!({"require_account": false})).await.status, 200);
    let seats = format!("/performances/{}", show.performance);
    let queue = format!("{seats}/queue");
    let mut joining = Browser::new(&show.house);
    let mut holding = Browser::new(&show.house);
    let page = joining.get(&seats).await;
    assert_eq!(joining.submit(&page, &queue, &[("code", "spring")]).await.header("location"), queue);
    let page = holding.get(&seats).await;
    let held =
        holding.submit(&page, &format!("{seats}/hold"), &[("quantity", "1"), ("code", "spring")]).await;
    let link = format!("{seats}?code=SPRING");
    assert_shows(&holding.follow(&held).await, 200, &["data-testid=\"room-join\"", link.as_str()]);

    assert_eq!(show.send("DELETE", &room, &organizer, &Value::Null).await.status, 204);
    for mut browser in [joining, holding] {
        assert_eq!(browser.get(&queue).await.header("location"), link);
    }
    show.close().await;
}

#[tokio::test]
async fn extension_without_checkout_fields_redirects() {
    let show = Box::pin(SalesFixture::open()).await;
    let mut browser = Browser::new(&show.house);
    let seats = add_performance(&show, &json!({})).await;
    let page = browser.get(&seats).await;
    let held = browser.submit(&page, &format!("{seats}/hold"), &[("quantity", "1")]).await;
    let checkout = held.header("location");
    let page = browser.follow(&held).await;
    let extended = browser.submit(&page, &format!("{checkout}/extension"), &[]).await;
    assert_eq!(extended.header("location"), checkout);
    assert!(!body_text(&browser.follow(&extended).await).contains("data-testid=\"extend\""));
    show.close().await;
}
