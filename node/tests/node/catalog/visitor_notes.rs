//! An event's note for visitors: saving it, and printing it on tickets. `purchase_emails` covers the e-mails.

use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::back_office::organizer_browser;
use crate::checkout::page::assert_shows;
use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::gift_cards::sales::pdf_text;
use crate::web::pages::body_text;

/// Updates an event through the API, with `fields` besides its title.
pub(crate) async fn put_event(show: &SalesFixture, event: &str, mut fields: Value) -> TestResponse {
    let path = format!("/v1/events/{event}");
    fields["title"] = show.get(&path, &[]).await.json()["title"].take();
    let seller = show.bearer(ORGANIZER, &[Role::Organizer]);
    Box::pin(show.send("PUT", &path, &[("authorization", &seller), ("if-match", "*")], &fields)).await
}

#[tokio::test]
async fn a_note_stays_until_it_is_replaced_or_removed() {
    let show = Box::pin(SalesFixture::open()).await;
    let event = show.event.to_string();
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let stored = async || {
        show.get(&format!("/v1/events/{event}"), &[("authorization", &bearer)]).await.json()["visitor_note"]
            .take()
    };
    let saved = put_event(&show, &event, json!({"visitor_note": " Side <door>\r\nNo bags "})).await;
    assert_eq!(saved.json()["visitor_note"], "Side <door>\nNo bags");

    for (fields, pointer) in [
        (json!({"visitor_note": "x".repeat(301)}), "/visitor_note"),
        (json!({"visitor_note": 7}), "/visitor_note"),
        (json!({"visitor_note": "", "visitors_note": ""}), "/visitors_note"),
        (json!({"visitor_note": "", "duration_min": "long"}), "/duration_min"),
    ] {
        let rejected = put_event(&show, &event, fields).await;
        assert_eq!(rejected.json()["errors"][0]["pointer"], pointer, "{rejected:?}");
    }
    assert_eq!(put_event(&show, &event, json!({"host": "An older client"})).await.status, 200);
    let mut seller = organizer_browser(&show.house);
    let edit = format!("/organizer/events/{event}/edit");
    let form = seller.get(&edit).await;
    assert_shows(&form, 200, &["No bags</textarea>", "up to 300 characters"]);
    let fields = [("title", "Harbour Lights"), ("kind", "theatre"), ("visitor_note", "")];
    let copy = seller.submit_once(&form, &format!("/organizer/events/{event}/duplication"), &[]).await;
    assert_shows(&seller.follow(&copy).await, 200, &["No bags</textarea>"]);
    let form = seller.get(&edit).await;
    assert_shows(&seller.submit_once(&form, &edit, &fields).await, 303, &[]);
    assert_eq!(stored().await, Value::Null);

    let events =
        json!([{"kind": "talk", "title": "A"}, {"kind": "talk", "title": "B", "visitor_note": "Gate 2"}]);
    let path = marquee_http::routes::EVENTS_BATCH.path;
    let created = show.post(path, &[("authorization", &bearer)], &json!({"events": events})).await.json();
    assert_eq!(created["items"][0]["visitor_note"], Value::Null);
    assert_eq!(created["items"][1]["visitor_note"], "Gate 2");
    show.close().await;
}

#[tokio::test]
async fn only_the_seller_and_ticket_holders_get_the_note() {
    let show = Box::pin(SalesFixture::open()).await;
    let event = format!("/v1/events/{}", show.event);
    put_event(&show, &show.event.to_string(), json!({"visitor_note": "Door code"})).await;
    let seller = show.bearer(ORGANIZER, &[Role::Organizer]);
    let own = show.get(&event, &[("authorization", &seller)]).await;
    assert_eq!(own.json()["visitor_note"], "Door code");
    assert_eq!(own.header("cache-control"), "private, no-store");

    let stranger = show.bearer(STRANGER, &[Role::Organizer]);
    for path in [&event, &format!("{event}/details"), "/v1/events"] {
        for headers in [&[][..], &[("authorization", stranger.as_str())]] {
            let public = show.get(path, headers).await;
            assert!(body_text(&public).contains("Harbour Lights"), "{public:?}");
            assert!(!body_text(&public).contains("Door code"), "{path}");
        }
    }
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    assert_eq!(order["tickets"][0]["visitor_note"], "Door code");
    show.close().await;
}

#[tokio::test]
async fn the_longest_note_is_printed_in_full_on_every_paper() {
    let show = Box::pin(SalesFixture::open()).await;
    let note = format!("{}Enjoy the play.", "Use the side entrance. ".repeat(13).split_at(285).0);
    assert_eq!(put_event(&show, &show.event.to_string(), json!({"visitor_note": note})).await.status, 200);
    let bearer = show.sign_up("ada@example.com", "Ada").await;
    let headers = [("authorization", bearer.as_str()), ("prefer", "wait=30")];
    let purchase = json!({
        "performance_id": show.performance, "seats": [show.seat_id(0).await], "payment": {"method": "card_ok"},
    });
    let booked = show.post(&format!("/v1/events/{}/bookings", show.event), &headers, &purchase).await.json();
    for size in ["a4", "home", "receipt"] {
        let path = format!("/v1/bookings/{}/tickets.pdf?size={size}", booked["id"].as_str().unwrap());
        let text =
            pdf_text(&show.get(&path, &headers).await).split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(text.contains("Note for visitors") && text.contains("Enjoy the play."), "{size}: {text}");
    }
    show.close().await;
}
