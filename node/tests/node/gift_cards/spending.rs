//! Paying with gift cards and passes, and managing them. A seat costs $45.00.

use http_body_util::Full;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::back_office::organizer_browser;
use crate::checkout::page::{assert_shows, submit};
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::{TestResponse, build_request};
use crate::messaging::transactional_email::{first_link, start_with_mail, wait_for_email};
use crate::web::pages::{Browser, body_text, field_value};

pub(crate) fn venue(show: &SalesFixture) -> String {
    show.house.app.selling.performance(show.performance).unwrap().venue.to_string()
}

fn text<'v>(value: &'v Value, name: &str) -> &'v str {
    value[name].as_str().unwrap_or_else(|| panic!("no {name} in {value}"))
}

async fn manage(show: &SalesFixture, path: &str, body: &Value) -> TestResponse {
    Box::pin(show.post(path, &[("authorization", &show.bearer(ORGANIZER, &[Role::Organizer]))], body)).await
}

pub(crate) async fn issue(show: &SalesFixture, amount: i64) -> Value {
    let body = json!({"venue_id": venue(show), "currency": "USD", "amount": amount, "reason": "Prize"});
    let card = manage(show, "/v1/gift-cards", &body).await.json();
    assert_eq!(card["balance"], amount, "{card}");
    card
}

pub(crate) async fn import(show: &SalesFixture, query: &str, file: &str) -> TestResponse {
    let path = format!("/v1/venues/{}/gift-card-imports?currency=USD{query}", venue(show));
    let request =
        build_request("POST", &path).header("authorization", show.bearer(ORGANIZER, &[Role::Organizer]));
    show.house.send(request.body(Full::from(file.to_owned())).unwrap()).await
}

async fn look_up(show: &SalesFixture, code: &str) -> TestResponse {
    Box::pin(show.post(&format!("/v1/venues/{}/gift-card-lookups", venue(show)), &[], &json!({"code": code})))
        .await
}

async fn purchase(show: &SalesFixture, hold: &Value, code: &str, method: Option<&str>) -> TestResponse {
    let body = json!({
        "holds": [{"hold_id": hold["id"], "hold_token": hold["token"]}], "gift_cards": [code],
        "payment": method.map(|method| json!({"method": method})), "email": "ada@example.com",
    });
    Box::pin(show.post("/v1/purchases", &[("prefer", "wait=30")], &body)).await
}

/// Submits the checkout form with the cards that `page` shows.
pub(crate) async fn submit_cards(
    browser: &mut Browser<'_>,
    page: &TestResponse,
    path: &str,
    more: &[(&str, &str)],
) -> TestResponse {
    let cards = field_value(page, "cards").replace("&#38;", "&").replace("&amp;", "&");
    let rest = field_value(page, "expected_rest");
    let mut fields = vec![("cards", cards.as_str()), ("expected_rest", rest.as_str())];
    fields.extend_from_slice(more);
    submit(browser, page, path, &fields).await
}

#[tokio::test]
async fn an_unusable_card_is_explained_and_keeps_the_hold() {
    let show = Box::pin(SalesFixture::open()).await;
    let file = "Code,PIN,Balance,Valid until\n1001,77,45,\n1002,77,45,2020-01-31\n";
    assert_eq!(import(&show, "&dry_run=true", file).await.json()["counts"]["new"], 2);
    import(&show, "", &format!("{file}1003,,much,\n")).await.assert_problem(422, "invalid");
    look_up(&show, "1001:77").await.assert_problem(422, "gift-card-unknown");
    assert_eq!(import(&show, "", file).await.json()["counts"]["imported"], 2);
    let seat = show.seat_id(0).await;
    for (code, status) in [("1002:77", 409), ("1001:77", 201)] {
        let body = json!({
            "performance_id": show.performance.to_string(), "seats": [seat], "gift_cards": [code],
            "payment": {"method": "card_ok"}, "email": "ada@example.com",
        });
        assert_eq!(
            show.post(&format!("/v1/events/{}/bookings", show.event), &[], &body).await.status,
            status
        );
    }
    assert_eq!(import(&show, "", file).await.status, 200);

    let card = issue(&show, 2_000).await;
    let changes = format!("/v1/gift-cards/{}/changes", text(&card, "id"));
    let blocked = manage(&show, &changes, &json!({"action": "block", "reason": "Lost"})).await.json();
    assert!(blocked["status"] == "blocked" && blocked["code"].is_null(), "{blocked}");
    let hold = show.hold(&[1]).await;
    for (code, status, problem) in [
        ("AAAA-BBBB-CCCC-DDDD", 422, "gift-card-unknown"),
        ("1001", 422, "gift-card-pin"),
        ("1001:78", 422, "gift-card-unknown"),
        ("1001:77", 409, "gift-card-empty"),
        ("1002:77", 409, "gift-card-expired"),
        (text(&card, "code"), 409, "gift-card-blocked"),
    ] {
        purchase(&show, &hold, code, Some("card_ok")).await.assert_problem(status, problem);
    }
    let replaced = manage(&show, &changes, &json!({"action": "replace", "reason": "Lost"})).await.json();
    let code = text(&replaced, "code");
    purchase(&show, &hold, code, None).await.assert_problem(409, "total-changed");
    let paid = purchase(&show, &hold, code, Some("card_ok")).await;
    assert_eq!(paid.json()["bookings"][0]["status"], "booked", "{paid:?}");
    assert!(!body_text(&paid).contains(code));
    assert_eq!(look_up(&show, code).await.json()["balance"], 0);
    show.close().await;
}

#[tokio::test]
async fn wrong_guesses_are_limited_without_locking_out_the_network() {
    let show = Box::pin(SalesFixture::open()).await;
    let rows: Vec<String> = (1_001..1_060).map(|code| format!("{code},77,5")).collect();
    assert_eq!(import(&show, "", &format!("code,pin,balance\n{}", rows.join("\n"))).await.status, 200);
    let card = issue(&show, 500).await;
    for pin in 0..5 {
        assert_eq!(look_up(&show, &format!("1001:{pin}")).await.status, 422);
    }
    look_up(&show, "1001:77").await.assert_problem(429, "gift-card-guesses");

    let path = format!("/venues/{}/balance", venue(&show));
    let mut browser = Browser::new(&show.house);
    let form = browser.get(&path).await;
    for guess in 0..12 {
        let page = browser.submit(&form, &path, &[("code", &format!("AAAA-BBBB-CCCC-{guess}"))]).await;
        assert_eq!(page.status, if guess < 10 { 422 } else { 429 });
    }
    let mut is_limited = false;
    for code in 2_000..2_070 {
        is_limited |= look_up(&show, &format!("{code}:77")).await.status == 429;
    }
    assert!(is_limited);
    assert_eq!(look_up(&show, "1002:77").await.status, 200, "others on the network are not affected");

    // Trying one PIN on many real cards is the only way to the network's hourly limit.
    for code in 1_003..1_058 {
        assert!(look_up(&show, &format!("{code}:11")).await.status.is_client_error());
    }
    look_up(&show, "1002:77").await.assert_problem(429, "gift-card-guesses");
    let page = browser.submit(&form, &path, &[("code", text(&card, "code"))]).await;
    assert_shows(&page, 200, &["$5.00", "Works only at Fox Theater"]);
    show.close().await;
}

#[tokio::test]
async fn the_checkout_charges_only_the_rest_that_it_showed() {
    let show = Box::pin(SalesFixture::open()).await;
    let seats = format!("/performances/{}", show.performance);
    let other = show.hold(&[0]).await;
    let mut browser = Browser::new(&show.house);
    let page = browser.get(&seats).await;
    let held = browser.submit(&page, &format!("{seats}/hold"), &[("quantity", "2")]).await;
    let checkout = held.header("location");
    let changes = format!("{checkout}/changes");
    assert!(!body_text(&browser.follow(&held).await).contains("card-box"), "the venue has no cards yet");
    let file = "Code;PIN;Visits left;Value per visit;Per performance\n20002000;77;10;8,00;1\n";
    assert_eq!(import(&show, "", file).await.status, 200);
    let card = issue(&show, 6_000).await;
    let page = browser.follow(&held).await;
    let page = submit_cards(&mut browser, &page, &changes, &[("card_code", "20002000")]).await;
    assert_shows(&page, 200, &["needs a PIN", "$90.00"]);
    let page =
        submit_cards(&mut browser, &page, &changes, &[("card_code", "20002000"), ("card_pin", "77")]).await;
    assert_shows(&page, 200, &["$53.00", "9 visits"]);

    // Ordering with a card that was only typed shows its part first.
    let page = submit_cards(&mut browser, &page, checkout, &[("card_code", text(&card, "code"))]).await;
    assert_shows(&page, 200, &["data-testid=\"review\""]);
    let page = browser.get(checkout).await;
    assert_eq!(field_value(&page, "expected_rest"), "0");

    let spent = purchase(&show, &other, text(&card, "code"), None).await.json();
    let documents = format!("/v1/bookings/{}/documents", text(&spent["bookings"][0], "id"));
    let issued = manage(&show, &documents, &json!({})).await.json();
    assert_eq!(issued["items"][0]["tenders"], json!(["gift_card"]), "{issued}");
    let page = submit_cards(&mut browser, &page, checkout, &[]).await;
    assert_shows(&page, 409, &["$30.00"]);
    let paid = submit_cards(&mut browser, &page, checkout, &[]).await;
    assert_shows(
        &browser.follow(&paid).await,
        200,
        &["$23.00 paid by gift card or pass", "Pass …2000 (1 visit)"],
    );
    let review = browser.get(&format!("{}/cancel?review=all", paid.header("location"))).await;
    assert_shows(&review, 200, &["1 visit goes back to pass …2000", "$15.00 goes back to gift card"]);
    show.close().await;
}

#[tokio::test]
async fn only_the_buyer_gets_the_code_of_credit() {
    let (show, catcher) = Box::pin(start_with_mail()).await;
    let card = issue(&show, 2_000).await;
    let paid = purchase(&show, &show.hold(&[0, 1]).await, text(&card, "code"), Some("card_ok")).await.json();
    let booking = &paid["bookings"][0];
    let id = text(booking, "id");
    let body = json!({"tickets": [booking["tickets"][0]["id"]], "as_credit": true});
    let canceled = manage(&show, &format!("/v1/bookings/{id}/cancellation"), &body).await;
    assert_eq!(canceled.status, 200, "{canceled:?}");
    let email = wait_for_email(&catcher, "ada@example.com", "Booking partly canceled: Harbour Lights").await;
    assert!(email.contains("$20.00 goes back to gift card"), "{email}");
    let code = &email.split_once("Use the code ").unwrap().1[..19];
    assert_eq!(look_up(&show, code).await.json()["balance"], 2_500);
    assert_eq!(look_up(&show, text(&card, "code")).await.json()["balance"], 2_000);
    let mut buyer = Browser::new(&show.house);
    let opened = buyer.get(&first_link(&email)).await;
    assert_shows(&buyer.follow(&opened).await, 200, &[code]);
    let page = organizer_browser(&show.house).get(&format!("/bookings/{id}")).await;
    assert_shows(&page, 200, &["$25.00 in credit"]);
    assert!(!body_text(&page).contains(code) && !body_text(&canceled).contains(code));
    show.close().await;
}

#[tokio::test]
async fn staff_issue_find_and_block_a_card() {
    let show = Box::pin(SalesFixture::open()).await;
    let mut staff = organizer_browser(&show.house);
    let path = format!("/organizer/venues/{}/gift-cards/new", venue(&show));
    let page = staff.get(&path).await;
    let issued = staff
        .submit(&page, &path, &[("amount", "5"), ("visits", "5"), ("currency", "USD"), ("reason", "Raffle")])
        .await;
    assert_shows(&issued, 200, &["5 visits", "data:application/pdf;base64,JVBER"]);
    let code = &body_text(&issued).split_once("data-testid=\"new-code\">").unwrap().1[..19];
    let path = format!("/organizer/gift-cards/{}", text(&look_up(&show, code).await.json(), "id"));
    let list = staff.get("/organizer/gift-cards").await;
    for (search, count) in [("", 1), (code, 1), (&code[15..], 1), ("UUUU", 0)] {
        let found = staff.submit(&list, "/organizer/gift-cards", &[("code", search)]).await;
        assert_eq!(body_text(&found).matches("data-testid=\"card-row\"").count(), count, "{search}");
    }
    let blocked = staff.submit(&issued, &path, &[("change", "block"), ("reason", "Stolen")]).await;
    let page = staff.follow(&blocked).await;
    assert_shows(&page, 200, &["Blocked", "Stolen", "Raffle", "$25.00"]);
    assert!(!body_text(&page).contains(code));
    show.close().await;
}
