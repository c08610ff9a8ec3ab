//! After the purchase: the receipt e-mail, correcting the e-mail address, and a guest's list of bookings.

use marquee_services::orders::after_sales::correct_email;
use marquee_state::accounts::Role;
use serde_json::json;

use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::messaging::transactional_email::{first_link, start_with_mail, wait_for_email};
use crate::pricing::order_lines::set_rules;
use crate::web::pages::{Browser, assert_page, body_text};

const SUBJECT: &str = "Your tickets: Harbour Lights";

/// Buys two tickets as a guest, and returns the booking's path.
async fn buy(show: &SalesFixture, browser: &mut Browser<'_>, email: &str) -> String {
    let performance = format!("/performances/{}", show.performance);
    let seats = browser.get(&performance).await;
    let held =
        browser.submit(&seats, &format!("{performance}/hold"), &[("quantity", "2"), ("where", "")]).await;
    let checkout = browser.follow(&held).await;
    let form = [("method", "card_ok"), ("email", email), ("name", "Ada")];
    let paid = browser.submit(&checkout, held.header("location"), &form).await;
    assert_eq!(paid.status, 303, "{}", body_text(&paid));
    paid.header("location").to_owned()
}

#[tokio::test]
async fn only_the_buying_browser_corrects_the_email_address_and_only_twice() {
    let (show, catcher) = start_with_mail().await;
    let mut buyer = Browser::new(&show.house);
    let mut stranger = Browser::new(&show.house);
    let booking = Box::pin(buy(&show, &mut buyer, "typo@example.com")).await;
    let action = format!("{booking}/email");
    let page = buyer.get(&booking).await;
    assert!(body_text(&page).contains("We sent your tickets to typo@example.com."), "{}", body_text(&page));

    let link = stranger.get(&first_link(&wait_for_email(&catcher, "typo@example.com", SUBJECT).await)).await;
    let seen = stranger.follow(&link).await;
    assert!(!body_text(&seen).contains(&action));
    let rejected = stranger.submit(&seen, &action, &[("email", "other@example.com")]).await;
    assert!(rejected.header("location").ends_with("notice=not-corrected"));
    assert!(body_text(&stranger.get("/bookings").await).contains("Harbour Lights"));

    assert_eq!(buyer.submit(&page, &action, &[("email", "ada")]).await.status, 422);
    // The first response is lost, and the browser submits the form again with its previous cookies.
    let cookies = buyer.cookies.clone();
    buyer.submit(&page, &action, &[("email", "ada@example.org")]).await;
    buyer.cookies = cookies;
    let corrected = buyer.submit(&page, &action, &[("email", "ada@example.org")]).await;
    let page = buyer.follow(&corrected).await;
    assert_page(&page, 200, "Your tickets");
    assert_eq!(stranger.get(&booking).await.status, 404);
    assert!(!body_text(&stranger.get("/bookings").await).contains("Harbour Lights"));

    let other_tab = buyer.get(&booking).await;
    let corrected = buyer.submit(&page, &action, &[("email", "ada@example.com")]).await;
    assert!(!body_text(&buyer.follow(&corrected).await).contains(&action));
    wait_for_email(&catcher, "ada@example.com", SUBJECT).await;
    let third = buyer.submit(&other_tab, &action, &[("email", "ada@example.net")]).await;
    let page = buyer.follow(&third).await;
    assert!(body_text(&page).contains("cannot be changed here"), "{}", body_text(&page));
    assert!(body_text(&page).contains("We sent your tickets to ada@example.com."));
    show.close().await;
}

#[tokio::test]
async fn a_guests_bookings_are_listed_until_they_are_forgotten() {
    let show = SalesFixture::open().await;
    let mut browser = Browser::new(&show.house);
    let mut bookings = Vec::new();
    for email in ["ada@example.com", "bob@example.com"] {
        let booking = Box::pin(buy(&show, &mut browser, email)).await;
        assert_eq!(browser.get(&booking).await.status, 200);
        bookings.push(booking);
    }
    // Another node does not receive a booking's own cookie.
    browser.cookies.remove("marquee_order");
    let question = browser.get(&format!("{}/question", bookings[0])).await;
    assert!(body_text(&question).contains("value=\"ada@example.com\""), "{}", body_text(&question));
    let list = browser.get("/bookings").await;
    assert_eq!(body_text(&list).matches("data-testid=\"booking-card\"").count(), 2);
    let forgotten = browser.submit(&list, "/bookings", &[]).await;
    assert!(!body_text(&browser.follow(&forgotten).await).contains("data-testid=\"booking-card\""));
    assert_eq!(browser.get(&bookings[1]).await.status, 404);
    show.close().await;
}

#[tokio::test]
async fn the_email_is_a_receipt_and_the_pages_explain_cancellations() {
    let (show, catcher) = start_with_mail().await;
    set_rules(&show, "10").await;
    let purchase = json!({
        "performance_id": show.performance, "seats": [show.seat_id(0).await], "donation": 300,
        "email": "ada@example.com", "payment": {"method": "card_ok"}, "answers": {"diet": "Vegan"},
    });
    let path = format!("/v1/events/{}/bookings", show.event);
    let order = show.post(&path, &[("prefer", "wait=30")], &purchase).await.json();
    let text = wait_for_email(&catcher, "ada@example.com", SUBJECT).await;
    let html = catcher.messages()[0].html.clone();
    for part in ["$49.50", "Handling", "New roof", "$54.70", "10% tax", "$4.70", "Paid online", "#documents"]
    {
        assert!(text.contains(part) && html.contains(part), "{part}: {text}");
    }
    assert_eq!(text.matches("$49.50").count(), 1, "the tickets are listed once: {text}");
    assert!(html.contains("alt=\"Harbour Lights\""), "{html}");

    let mut browser = Browser::new(&show.house);
    browser.get(&first_link(&text)).await;
    let booking = format!("/bookings/{}", order["id"].as_str().unwrap());
    let review = browser.get(&format!("{booking}/cancel?review=all")).await;
    for fee in ["Not refunded: Handling", "Not refunded: Cancellation fee"] {
        assert!(body_text(&review).contains(fee), "{}", body_text(&review));
    }

    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let path = format!("/v1/performances/{}/cancellation", show.performance);
    let canceled = show.post(&path, &[("authorization", &*organizer)], &json!({"reason": "Storm"})).await;
    assert_eq!(canceled.status, 200);
    let page = browser.get(&booking).await;
    assert!(body_text(&page).contains("This performance has been canceled"), "{}", body_text(&page));
    assert!(!body_text(&page).contains("data-testid=\"doors\""));
    show.close().await;
}

#[tokio::test]
async fn the_use_case_refuses_a_correction_by_a_stranger() {
    let (show, _catcher) = start_with_mail().await;
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let id = order["id"].as_str().unwrap().parse().unwrap();
    let secret = marquee_ledger::command::Secret(1);
    let context = marquee_services::RequestContext::new(show.house.app.clone(), None);
    let result = correct_email(&context, None, secret, id, None, "eve@example.org").await;
    assert_eq!(result.unwrap_err().status(), 404);
    drop(context);
    show.close().await;
}
