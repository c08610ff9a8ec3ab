//! The organizer's waiting room page, and its effect on the visitor's pages.

use std::time::Duration;

use crate::back_office::{element_text, expect_redirect, organizer_browser};
use crate::fixtures::sales_fixture::SalesFixture;
use crate::operations::workers::fetch_metrics;
use crate::web::pages::{Browser, assert_page, body_text, field_value};

#[tokio::test]
async fn a_room_is_scheduled_paused_and_removed() {
    let show = SalesFixture::open().await;
    let mut organizer = organizer_browser(&show.house);
    let mut guest = Browser::new(&show.house);
    let seats = format!("/performances/{}", show.performance);
    let here = format!("/organizer{seats}/waiting-room");
    let queue = format!("{seats}/queue");
    let seat_page = guest.get(&seats).await;
    let form = organizer.get(&here).await;
    assert_page(&form, 200, "Waiting room");

    let invalid = organizer.submit(&form, &here, &[("action", "save"), ("rate", "0")]).await;
    assert_eq!((invalid.status.as_u16(), field_value(&invalid, "rate").as_str()), (422, "0"));
    organizer.cookies.insert("marquee_lang".to_owned(), "de".to_owned());
    for (fields, words) in [
        ([("action", "save"), ("rate", "0")], "Schreiben Sie eine Zahl von"),
        ([("action", "save"), ("rate", "many")], "Schreiben Sie eine ganze Zahl."),
        ([("action", "message"), ("message", "two\nlines")], ": Höchstens"),
    ] {
        let invalid = organizer.submit(&form, &here, &fields).await;
        assert!(body_text(&invalid).contains(words), "{}", body_text(&invalid));
    }
    organizer.cookies.remove("marquee_lang");
    let other = show.other_performance.to_string();
    let settings = [("action", "save"), ("rate", "60"), ("performance", other.as_str())];
    expect_redirect(&organizer.submit(&form, &here, &settings).await);
    expect_redirect(&organizer.submit(&form, &here, &[("action", "pause")]).await);
    let message = [("action", "message"), ("message", "Back at noon")];
    expect_redirect(&organizer.submit(&form, &here, &message).await);
    let room = organizer.get(&here).await;
    assert!(element_text(&room, "room-state").contains("paused"));
    assert!(body_text(&room).contains(&format!("value=\"{other}\" checked")));

    let has_room_metrics = |text: String| {
        let names = ["visitors", "admissions_per_minute"];
        names.iter().all(|name| text.contains(&format!("# TYPE marquee_waiting_room_{name} gauge\n")))
    };
    let exported = async {
        while !has_room_metrics(fetch_metrics(&show.house.app).await) {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), exported).await.expect("the room's metrics are missing");

    // The cached seat map is replaced at once, and a hold from the old page leads to the queue.
    assert!(body_text(&guest.get(&seats).await).contains("data-testid=\"room-join\""));
    let held = guest.submit(&seat_page, &format!("{seats}/hold"), &[("quantity", "1")]).await;
    assert_eq!(expect_redirect(&held), queue);
    let before = guest.get(&queue).await;
    assert!(!guest.cookies.keys().any(|name| name.starts_with("marquee_queue")), "a GET must not join");
    expect_redirect(&guest.submit(&before, &queue, &[]).await);
    // A browser that joins again sends its token, so it keeps its place whatever identity it has by then.
    let token = |browser: &Browser<'_>| {
        browser.cookies.iter().find(|cookie| cookie.0.starts_with("marquee_queue")).unwrap().1.clone()
    };
    let joined = token(&guest);
    guest.cookies.remove("marquee_guest");
    expect_redirect(&guest.submit(&seat_page, &queue, &[]).await);
    assert_eq!(token(&guest), joined);
    // Both performances share the room, and so the place.
    let waiting = guest.get(&format!("/performances/{other}/queue")).await;
    assert!(body_text(&waiting).contains("data-testid=\"room-joined\""));
    assert_eq!(element_text(&waiting, "room-message"), "Back at noon");

    expect_redirect(&organizer.submit_once(&form, &here, &[("action", "remove")]).await);
    assert_eq!(expect_redirect(&guest.get(&queue).await), seats);
    show.close().await;
}
