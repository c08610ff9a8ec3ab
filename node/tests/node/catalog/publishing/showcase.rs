//! Promoted events, trailers, screening formats, and embedding the schedule in another website.

use serde_json::{Value, json};

use super::{create_as_organizer, import_with_update, movie_body, performance_body, send_as_organizer};
use crate::fixtures::sales_fixture::SalesFixture;
use crate::search::queries::{search_page, wait_for_index};
use crate::web::pages::body_text;

#[tokio::test]
async fn an_organizer_promotes_three_events_at_a_time() {
    let show = SalesFixture::open().await;
    let mut events = vec![format!("/v1/events/{}", show.event)];
    for _ in 0..3 {
        events.push(format!("/v1/events/{}", create_as_organizer(&show, "/v1/events", movie_body()).await));
    }
    for (method, nth, path, status) in [
        ("PUT", 0, "/promotion", 200),
        ("PUT", 1, "/promotion", 200),
        ("PUT", 2, "/promotion", 200),
        ("PUT", 2, "/promotion", 200),
        ("PUT", 3, "/promotion", 409),
        ("DELETE", 2, "/promotion", 200),
        ("PUT", 3, "/promotion", 200),
        ("PUT", 2, "/promotion", 409),
        ("DELETE", 1, "", 204),
        ("PUT", 2, "/promotion", 200),
    ] {
        let answer = send_as_organizer(&show, method, &format!("{}{path}", events[nth]), Value::Null).await;
        assert_eq!(answer.status, status, "{method} {nth}{path}");
    }
    assert_eq!(send_as_organizer(&show, "PUT", &events[2], movie_body()).await.json()["is_promoted"], true);
    wait_for_index(&show, async || search_page(&show, "q=harbour").await["items"][0]["is_promoted"] == true)
        .await;
    show.close().await;
}

#[tokio::test]
async fn waitlist_offers_are_kept_if_omitted() {
    let show = SalesFixture::open().await;
    let path = format!("/v1/events/{}", show.event);
    for (form, then) in [
        (json!({"title": "Harbour", "waitlist_offers": true}), json!(true)),
        (json!({"title": "Harbour Lights"}), json!(true)),
        (json!({"title": "Harbour", "waitlist_offers": false}), Value::Null),
    ] {
        assert_eq!(send_as_organizer(&show, "PUT", &path, form).await.status, 200);
        assert_eq!(show.get(&path, &[]).await.json()["waitlist_offers"], then);
    }
    show.close().await;
}

#[tokio::test]
async fn trailer_must_be_a_web_url_and_is_kept_if_omitted() {
    let show = SalesFixture::open().await;
    let path = format!("/v1/events/{}", show.event);
    let kept = json!("https://example.com/Watch?v=1");
    for (trailer, status, then) in [
        (json!(" Https://example.com/Watch?v=1 "), 200, &kept),
        (Value::Null, 200, &kept),
        (json!("javascript://example.com/%0Aalert(1)"), 422, &kept),
        (json!("https://example.com@example.org/"), 422, &kept),
        (json!("https://"), 422, &kept),
        (json!(format!("https://example.com/{}", "x".repeat(500))), 422, &kept),
        (json!(""), 200, &Value::Null),
    ] {
        let answer =
            send_as_organizer(&show, "PUT", &path, json!({"title": "Harbour", "trailer": trailer})).await;
        assert_eq!(answer.status, status, "{trailer}");
        assert_eq!(&show.get(&path, &[]).await.json()["trailer"], then, "{trailer}");
    }
    show.close().await;
}

#[tokio::test]
async fn formats_are_set_by_api_and_imports_and_kept_if_omitted() {
    let show = SalesFixture::open().await;
    let event = create_as_organizer(&show, "/v1/events", movie_body()).await;
    let mut form = performance_body(&show, &event);
    form["formats"] = json!(["original", "3D"]);
    let id = create_as_organizer(&show, "/v1/performances", form.clone()).await;
    let path = format!("/v1/performances/{id}");
    let formats = async || show.get(&path, &[]).await.json()["formats"].clone();
    form["formats"] = json!(["4d"]);
    assert_eq!(
        send_as_organizer(&show, "PUT", &path, form.clone()).await.assert_problem(422, "invalid")["errors"]
            [0]["pointer"],
        "/formats/0"
    );
    assert_eq!(
        send_as_organizer(&show, "PUT", &path, performance_body(&show, &event)).await.json()["formats"],
        json!(["3d", "original"])
    );
    assert!(
        body_text(&show.get(&format!("/performances/{id}"), &[]).await)
            .contains("Zanzibar Nights (3D, Original version)")
    );

    let hall = form["hall_id"].as_str().unwrap();
    for (column, cell, then) in [
        ("ticket_limit", "4", json!(["3d", "original"])),
        ("formats", "IMAX; Dubbed", json!(["imax", "dubbed"])),
        ("formats", "", json!([])),
    ] {
        let table =
            format!("id,event,hall,starts_at,{column}\n{id},{event},{hall},2099-05-01T19:30,{cell}\n");
        assert_eq!(
            import_with_update(&show, "dates.csv", &table, false).await.unwrap().updated.performances,
            1
        );
        assert_eq!(formats().await, then, "{column} {cell}");
    }
    let screening = json!({
        "@context": "https://schema.org", "@type": "ScreeningEvent", "@id": id, "identifier": event,
        "name": "Zanzibar Nights", "startDate": "2099-05-01T19:30", "videoFormat": "IMAX 3D, 4K",
        "location": {"name": "Fox Theater", "identifier": hall},
        "workPresented": {"trailer": {"url": "https://example.com/a b.mp4", "embedUrl": "https://example.com/trailer"}},
    });
    import_with_update(&show, "screening.jsonld", &screening.to_string(), false).await.unwrap();
    let page = show.get(&format!("/events/{event}"), &[]).await;
    for reported in [r#""videoFormat":["3D","IMAX"]"#, r#""url":"https://example.com/trailer""#] {
        assert!(body_text(&page).contains(reported), "{reported}");
    }
    show.close().await;
}

#[tokio::test]
async fn only_the_embedded_schedule_can_be_framed_and_it_sets_no_cookie() {
    let show = SalesFixture::open().await;
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    let page = show.get(&format!("/embed/venues/{venue}?lang=de-AT"), &[]).await;
    assert_eq!(
        ["x-frame-options", "set-cookie", "content-language"].map(|name| page.header(name)),
        ["", "", "de"]
    );
    let seats = format!("/performances/{}", show.performance);
    assert!(body_text(&page).contains(&seats));
    for path in [&seats, &format!("/venues/{venue}"), "/till", "/embed/nothing"] {
        let page = show.get(path, &[("accept", "text/html")]).await;
        assert_eq!(page.header("x-frame-options"), "DENY", "{path}");
    }
    show.close().await;
}
