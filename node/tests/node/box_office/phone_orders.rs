//! A phone order, from the clerk's request to the caller's tickets.

use marquee_http::credentials::guest_tokens;
use marquee_ledger::command::Secret;
use marquee_state::accounts::Role;
use serde_json::json;

use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::messaging::transactional_email::{first_link, start_with_mail, wait_for_email};
use crate::web::pages::{Browser, assert_page, body_text};

const EMAIL: &str = "eve@example.com";

#[tokio::test]
async fn a_caller_pays_a_reservation_through_the_emailed_link() {
    let (show, catcher) = start_with_mail().await;
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let clerk = [("authorization", bearer.as_str())];
    let form = json!({"selection": {"seats": [show.seat_id(0).await]}, "name": "Eve"});
    let reservation = show.post(&show.performance_path("reservations"), &clerk, &form).await.json();
    let id = reservation["id"].as_str().unwrap();
    let link_path = format!("/v1/reservations/{id}/payment-link");
    for invalid in [json!({"email": "eve"}), json!({"email": EMAIL, "expires_in_minutes": 0})] {
        assert_eq!(show.post(&link_path, &clerk, &invalid).await.status, 422, "{invalid}");
    }
    assert_eq!(show.post(&link_path, &clerk, &json!({"email": EMAIL})).await.json()["is_queued"], true);
    let link = first_link(&wait_for_email(&catcher, EMAIL, "Pay for your tickets: Harbour Lights").await);

    // All reservations share a placeholder holder, which must not grant access.
    let checkout_path = format!("/checkout/{id}");
    let mut other = Browser::new(&show.house);
    other.cookies.insert("marquee_offer".to_owned(), guest_tokens::encode(Secret(0)));
    assert_eq!(other.get(&checkout_path).await.status, 410);

    let mut caller = Browser::new(&show.house);
    for card in ["card_declined", "card_ok"] {
        let opened = caller.get(&link).await;
        let checkout = caller.follow(&opened).await;
        assert_page(&checkout, 200, "Checkout");
        assert!(body_text(&checkout).contains(EMAIL));
        let fields = [("email", EMAIL), ("name", "Eve"), ("method", card)];
        let paid = caller.submit_once(&checkout, &checkout_path, &fields).await;
        let booking = caller.follow(&paid).await;
        if card == "card_ok" {
            assert_page(&booking, 200, "Your tickets");
        } else {
            assert!(body_text(&booking).contains(&checkout_path), "the page offers no second attempt");
        }
    }

    let opened = other.get(&link).await;
    assert!(body_text(&other.follow(&opened).await).contains("You have already ordered these tickets"));
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    let search = format!("/v1/offices/{venue}/bookings?performance_id={}", show.performance);
    let found = show.get(&search, &clerk).await.json();
    assert_eq!(found["reservations"], json!([]));
    assert_eq!(found["items"][0]["taken_by"], ORGANIZER.to_string());
    show.close().await;
}

#[tokio::test]
async fn a_link_works_without_email_and_reports_a_sale_at_the_till() {
    let show = SalesFixture::open().await;
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let clerk = [("authorization", bearer.as_str())];
    let form = json!({"selection": {"seats": [show.seat_id(0).await]}, "name": "Eve"});
    let reservation = show.post(&show.performance_path("reservations"), &clerk, &form).await.json();
    let id = reservation["id"].as_str().unwrap();
    let link = show
        .post(&format!("/v1/reservations/{id}/payment-link"), &clerk, &json!({"email": EMAIL}))
        .await
        .json();
    assert_eq!(link["is_queued"], false);
    let url = link["url"].as_str().unwrap();
    let mut caller = Browser::new(&show.house);
    let opened = caller.get(&url[url.find("/checkout/").unwrap()..]).await;
    assert_page(&caller.follow(&opened).await, 200, "Checkout");

    let till = show.performance.office().till(1);
    let till_transaction =
        json!({"sale": {"performance_id": show.performance, "reservation_id": id}, "tender": "cash"});
    for (action, body) in [("opening", json!({"currency": "USD", "float": 0})), ("trades", till_transaction)]
    {
        let response = show.post(&format!("/v1/tills/{till}/{action}"), &clerk, &body).await;
        assert!(response.status.is_success(), "{response:?}");
    }
    assert!(body_text(&caller.follow(&opened).await).contains("You have already ordered these tickets"));
    show.close().await;
}
