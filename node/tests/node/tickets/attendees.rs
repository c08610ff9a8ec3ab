//! Names on tickets, from the checkout to the door. `purchase_actions` covers the other kinds of purchase.

use jiff::{SignedDuration, Timestamp};
use marquee_ledger::OrderId;
use marquee_services::NodeServices as _;
use marquee_state::wallets::PassId;
use serde_json::{Value, json};

use crate::back_office::organizer_browser;
use crate::box_office::{expect_str, open_till};
use crate::catalog::visitor_notes::put_event;
use crate::checkout::page::{add_performance, assert_shows, submit};
use crate::fixtures::sales_fixture::SalesFixture;
use crate::fixtures::test_node::TestResponse;
use crate::gift_cards::sales::pdf_text;
use crate::messaging::transactional_email::{start_with_mail, wait_for_email};
use crate::web::pages::{Browser, body_text};

pub(super) async fn set_policy(show: &SalesFixture, policy: Value) {
    let saved = put_event(show, &show.event.to_string(), json!({"ticket_policy": policy})).await;
    assert_eq!(saved.status, 200, "{saved:?}");
}

/// Buys two tickets through the API.
async fn buy(show: &SalesFixture, performance: &str, attendees: Value) -> TestResponse {
    let purchase = json!({
        "performance_id": performance, "best_available": {"quantity": 2}, "payment": {"method": "card_ok"},
        "email": "ada@example.com", "name": "Ada", "attendees": attendees,
    });
    show.post(&format!("/v1/events/{}/bookings", show.event), &[("prefer", "wait=30")], &purchase).await
}

/// Changes the name on a booking's first ticket as its buyer.
pub(super) async fn rename(show: &SalesFixture, booking: &Value, name: &str) -> TestResponse {
    let path = format!("/v1/bookings/{}/attendees", expect_str(&booking["id"]));
    let body = json!({"names": {expect_str(&booking["tickets"][0]["id"]): name}});
    show.send("PATCH", &path, &[("x-order-token", expect_str(&booking["token"]))], &body).await
}

#[tokio::test]
async fn the_checkout_requires_names_and_the_tickets_show_them() {
    let (show, catcher) = Box::pin(start_with_mail()).await;
    set_policy(&show, json!({"attendee_names": true})).await;
    let mut browser = Browser::new(&show.house);
    let seats = format!("/performances/{}", show.performance);
    let page = browser.get(&seats).await;
    let held = browser.submit(&page, &format!("{seats}/hold"), &[("quantity", "2")]).await;
    let checkout = held.header("location");
    let page = browser.follow(&held).await;
    let page =
        submit(&mut browser, &page, checkout, &[("attendee.0", "Ida Lund"), ("attendee.1", " ")]).await;
    assert_shows(&page, 422, &["Enter the name of each attendee.", "value=\"Ida Lund\"", "attendee-fault"]);
    let names = [("attendee.0", "Ida Lund"), ("attendee.1", "Jo <Berg>")];
    let buyer = [("method", "card_declined"), ("email", "ada@example.com"), ("name", "Ada")];
    Box::pin(browser.submit(&page, checkout, &[buyer.as_slice(), names.as_slice()].concat())).await;
    let page = browser.get(checkout).await;
    assert_shows(&page, 200, &["value=\"Ida Lund\""]);
    let ordered = submit(&mut browser, &page, checkout, &names).await;
    let path = ordered.header("location");
    let page = browser.follow(&ordered).await;
    assert_shows(&page, 200, &["Ida Lund", "attendees-link"]);
    assert!(!body_text(&page).contains("<Berg>"));

    let order: OrderId = path.trim_start_matches("/bookings/").parse().unwrap();
    let pdf = pdf_text(&browser.get(&format!("{path}/tickets.pdf")).await);
    let email = wait_for_email(&catcher, "ada@example.com", "Your tickets: Harbour Lights").await;
    let export = organizer_browser(&show.house).get(&format!("/organizer{seats}/orders.csv")).await;
    for text in [pdf.as_str(), email.as_str(), body_text(&export)] {
        assert!(text.contains("Ida Lund") && text.contains("Jo <Berg>"), "{text}");
    }
    for step in ["cancel", "cancel?review=all"] {
        assert_shows(
            &organizer_browser(&show.house).get(&format!("{path}/{step}")).await,
            200,
            &["· Ida Lund"],
        );
    }
    let app = &show.house.app;
    let stored = app.selling.order_with_receipt(order).unwrap().unwrap().order;
    for (serial, is_named) in [(0, true), (1, false)] {
        let id = PassId { ticket: order.ticket(0), serial, language: "en".to_owned() };
        let pass = app.pass_composer().pass(&stored, &id).unwrap().unwrap();
        assert_eq!(
            pass.attendee.is_some_and(|name| name.value == "Ida Lund"),
            is_named,
            "a void pass has no name"
        );
    }
    show.close().await;
}

#[tokio::test]
async fn the_door_follows_a_changed_name_until_the_ticket_is_used() {
    let show = Box::pin(SalesFixture::without_webhooks()).await;
    set_policy(&show, json!({"attendee_names": true})).await;
    let (office, seller, clerk) = open_till(&show).await;
    let performance = show.performance.to_string();
    let refused = buy(&show, &performance, json!(["A", "B", "C"])).await;
    refused.assert_problem(422, "invalid");
    let booking = buy(&show, &performance, json!(["Ida Lund"])).await.json();
    let door = async |list: &str| {
        clerk.get(&format!("offices/{office}/door/{list}?performances={performance}")).await["items"][0]
            .take()
    };
    let versions =
        async || [door("manifests").await["names_version"].take(), door("names").await["version"].take()];
    let before = versions().await;
    assert_eq!(rename(&show, &booking, "Jo Berg").await.json()["tickets"][0]["attendee"], "Jo Berg");
    let after = versions().await;
    assert!(before[0] != after[0] && before[1] != after[1], "{before:?} {after:?}");
    let unencrypted = door("names").await["guests"][0]["tickets"][0].take();
    assert_eq!(unencrypted["name"], "Jo Berg");
    let mut fields = Vec::from_iter(unencrypted.as_object().unwrap().keys());
    fields.sort();
    assert_eq!(fields, ["category", "id", "name", "place"]);

    for scope in [format!("performance_id={performance}"), "all_performances=true".to_owned()] {
        let search =
            async |words: &str| clerk.get(&format!("offices/{office}/bookings?{scope}&q={words}")).await;
        let found = search("berg").await;
        let tickets = &found["items"][0]["tickets"];
        assert_eq!([&tickets[0]["name"], &tickets[1]["name"]], ["Jo Berg", "Ada"], "{found}");
        assert_eq!(search("lund").await["items"], json!([]));
    }
    let scan = json!({"code": booking["tickets"][0]["code"], "performance_ids": [performance]});
    assert_eq!(clerk.post("checkins", scan).await["ticket"]["name"], "Jo Berg");

    rename(&show, &booking, "Kai Holm").await.assert_problem(409, "name-locked");
    let path = format!("bookings/{}/attendees", expect_str(&booking["id"]));
    let ticket = expect_str(&booking["tickets"][0]["id"]);
    seller
        .send("PATCH", &path, json!({"names": {ticket: "Kai Holm"}}))
        .await
        .assert_problem(409, "name-locked");
    let removed = seller.send("PATCH", &path, json!({"names": {ticket: ""}})).await;
    assert_eq!((removed.status.as_u16(), &removed.json()["tickets"][0]["attendee"]), (200, &Value::Null));
    show.close().await;
}

#[tokio::test]
async fn after_the_deadline_only_staff_change_a_name() {
    let show = Box::pin(SalesFixture::open()).await;
    let starts_at = Timestamp::now() + SignedDuration::from_hours(72);
    let start = json!({"starts_at": starts_at.strftime("%Y-%m-%dT%H:%M").to_string()});
    let seats = add_performance(&show, &start).await;
    let booking = buy(&show, seats.trim_start_matches("/performances/"), json!([])).await.json();
    rename(&show, &booking, "Ida").await.assert_problem(409, "name-locked");
    set_policy(&show, json!({"attendee_names": true, "name_deadline_hours": 24})).await;
    assert_eq!(rename(&show, &booking, "Ida").await.status, 200);
    set_policy(&show, json!({"attendee_names": true, "name_deadline_hours": 120})).await;
    rename(&show, &booking, "Jo").await.assert_problem(409, "name-locked");
    assert_eq!(rename(&show, &booking, "Ida").await.status, 200, "a retry succeeds");

    // An update without a policy keeps the stored one.
    let event = put_event(&show, &show.event.to_string(), json!({})).await.json();
    assert_eq!(
        event["ticket_policy"],
        json!({"attendee_names": true, "name_deadline_hours": 120, "transfers": true})
    );
    let mut staff = organizer_browser(&show.house);
    let path = format!("/organizer/orders/{}/attendees", expect_str(&booking["id"]));
    let form = staff.get(&path).await;
    let saved = staff.submit(&form, &path, &[(expect_str(&booking["tickets"][0]["id"]), "Jo Berg")]).await;
    assert_shows(&staff.follow(&saved).await, 200, &["Jo Berg"]);
    show.close().await;
}
