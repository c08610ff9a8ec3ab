//! Gift cards and passes as their holders see and use them. A seat costs $45.00.

use serde_json::{Value, json};

use crate::accounts::email_verification::sign_in_browser;
use crate::back_office::organizer_browser;
use crate::checkout::page::{assert_shows, submit};
use crate::fixtures::sales_fixture::SalesFixture;
use crate::fixtures::test_node::TestResponse;
use crate::gift_cards::sales::{offer, pdf_text};
use crate::gift_cards::spending::{import, issue, submit_cards, venue};
use crate::web::pages::{Browser, body_text, field_value};

/// Holds seats, and returns the checkout with its path.
async fn open_checkout(
    show: &SalesFixture,
    browser: &mut Browser<'_>,
    quantity: &str,
) -> (TestResponse, String) {
    let seats = format!("/performances/{}", show.performance);
    let page = browser.get(&seats).await;
    let held = browser.submit(&page, &format!("{seats}/hold"), &[("quantity", quantity)]).await;
    (browser.follow(&held).await, held.header("location").to_owned())
}

#[tokio::test]
async fn a_pass_shows_its_balance_and_is_offered_to_the_account_that_paid_with_it() {
    let show = Box::pin(SalesFixture::open()).await;
    let pass = json!({"visits": 10, "visit_value": 900, "visits_per_performance": 3});
    let product = offer(&show, &json!({"name": "Ten visits", "currency": "USD", "pass": pass})).await;
    let bearer = show.sign_up("ada@example.com", "Ada").await;
    let signed_in = [("authorization", bearer.as_str()), ("prefer", "wait=30")];
    let holds = format!("/v1/card-products/{product}/holds");
    let hold = show.post(&holds, &signed_in, &json!({"message": "Enjoy"})).await.json();
    let order = json!({"holds": [{"hold_id": hold["id"], "hold_token": hold["token"]}], "payment": {"method": "card_ok"}});
    let bought = show.post("/v1/purchases", &signed_in, &order).await.json();
    let id = bought["bookings"][0]["id"].as_str().unwrap();
    let export: Value = show.get("/v1/accounts/me/export", &signed_in).await.json();
    assert_eq!(export["bookings"][0]["card_message"], "Enjoy");

    let mut ada = sign_in_browser(&show, "ada@example.com").await;
    let booking = ada.get(&format!("/bookings/{id}")).await;
    let code = &body_text(&booking).split_once("sold-card-code\">").unwrap().1[..19];
    let (page, checkout) = open_checkout(&show, &mut ada, "2").await;
    assert_eq!(field_value(&page, "own_card"), "", "a pass that was only bought may be a gift");
    let page = submit(&mut ada, &page, &checkout, &[("code", code)]).await;
    assert_shows(&page, 200, &["data-testid=\"review\"", "Pass visit", "$9.00", "$18.00"]);
    assert!(!body_text(&page).contains("<span class=\"money\">$45.00"));
    assert_eq!(submit_cards(&mut ada, &page, &checkout, &[]).await.status, 303);

    assert_shows(&ada.get(&format!("/bookings/{id}")).await, 200, &["Remaining: 8 visits", "card-qr"]);
    let pdf = pdf_text(&ada.get(&format!("/bookings/{id}/gift-cards.pdf")).await);
    assert!(pdf.contains("8 visits") && pdf.contains("Balance as of"), "{pdf}");
    let staff = organizer_browser(&show.house).get(&format!("/organizer/orders/{id}")).await;
    assert_shows(&staff, 200, &["Remaining: 8 visits"]);

    let (page, checkout) = open_checkout(&show, &mut ada, "1").await;
    let reference = field_value(&page, "own_card");
    assert_eq!(field_value(&page, "cards"), "", "the pass is not selected");
    show.sign_up("bob@example.com", "Bob").await;
    let mut bob = sign_in_browser(&show, "bob@example.com").await;
    let (other, path) = open_checkout(&show, &mut bob, "1").await;
    let other = submit(&mut bob, &other, &format!("{path}/changes"), &[("own_card", &reference)]).await;
    assert_shows(&other, 200, &["This card is not valid here"]);
    let page = submit(&mut ada, &page, &format!("{checkout}/changes"), &[("own_card", &reference)]).await;
    assert_shows(&page, 200, &["7 visits"]);
    assert!(!body_text(&page).contains(&code[..9]) && !body_text(&page).contains("use-own-card"));
    assert_eq!(submit_cards(&mut ada, &page, &checkout, &[]).await.status, 303);
    assert_shows(&ada.get(&format!("/bookings/{id}")).await, 200, &["Remaining: 7 visits"]);
    show.close().await;
}

#[tokio::test]
async fn the_promo_code_field_shares_the_limit_on_wrong_cards() {
    let show = Box::pin(SalesFixture::open()).await;
    assert_eq!(import(&show, "", "Code,PIN,Balance\n1001,77,5\n").await.status, 200);
    let generated = issue(&show, 700).await;
    let mut browser = Browser::new(&show.house);
    let (page, checkout) = open_checkout(&show, &mut browser, "1").await;
    let changes = format!("{checkout}/changes");
    for field in ["code", "card_code"] {
        let applied = submit(&mut browser, &page, &changes, &[(field, "1001:77")]).await;
        assert_eq!(field_value(&applied, "expected_rest"), "4000", "{field}");
    }

    let balance = format!("/venues/{}/balance", venue(&show));
    let form = browser.get(&balance).await;
    for guess in 0..10 {
        assert_eq!(browser.submit(&form, &balance, &[("code", "1001:77")]).await.status, 200);
        let wrong = submit(&mut browser, &page, &changes, &[("code", &format!("200{guess}:77"))]).await;
        assert_shows(&wrong, 422, &["code-fault"]);
    }
    assert_eq!(browser.submit(&form, &balance, &[("code", "1001:77")]).await.status, 429);
    for (code, rest) in [("1001:77", ""), (generated["code"].as_str().unwrap(), "3800")] {
        let applied = submit(&mut browser, &page, &changes, &[("code", code)]).await;
        assert_eq!(field_value(&applied, "expected_rest"), rest);
    }
    show.close().await;
}
