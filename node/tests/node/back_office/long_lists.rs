//! Very long lists of performances.

use std::io::Read;

use bytes::Bytes;
use flate2::read::GzDecoder;
use futures_util::StreamExt;
use http_body_util::{BodyExt, Full};
use hyper_util::rt::TokioIo;
use marquee_ledger::EventId;
use marquee_services::catalog::CatalogWriter;
use marquee_state::catalog::Action;
use tokio::net::TcpStream;

use super::organizer_browser;
use crate::fixtures::sales_fixture::{HoldTerms, ORGANIZER, SalesFixture, default_offer};
use crate::fixtures::test_node::{TestNode, TestResponse, build_request};
use crate::web::pages::{Browser, body_text};

const PERFORMANCE_COUNT: u64 = 13_000;

/// Adds `PERFORMANCE_COUNT` performances to the fixture's event, two hours apart.
async fn create_performances(show: &SalesFixture) {
    let now_ms = show.house.app.now_ms();
    let house = &show.house;
    let hall = {
        let catalog = house.app.replica.catalog_cache().read();
        catalog.performance(show.performance).unwrap().hall
    };
    let writer = CatalogWriter::new(house.app.replica.clone(), ORGANIZER, false);
    let terms = HoldTerms { hold_ms: 600_000, ticket_limit: 0 };
    let made = futures_util::stream::iter(0..PERFORMANCE_COUNT).map(|nth| {
        let mut offer = default_offer(&terms, now_ms);
        offer.schedule.starts_at_ms += (nth + 1) * 2 * 3_600_000;
        offer.schedule.on_sale_until_ms = offer.schedule.starts_at_ms;
        let event = show.event;
        let event_owner = None;
        writer.write(None, Action::CreatePerformance { key: None, event, event_owner, hall, offer })
    });
    let made: Vec<_> = made.buffered(512).collect().await;
    assert!(made.iter().all(Result::is_ok));
}

#[tokio::test]
async fn thirteen_thousand_performances_are_listed_in_pages() {
    let show = SalesFixture::open().await;
    create_performances(&show).await;
    let house = &show.house;
    let mut browser = organizer_browser(house);
    let event: EventId = show.event;
    let mut pages = 0;
    let mut path = format!("/organizer/events/{event}?show=all");
    let mut seen = 0;
    // Follow twelve pages, then try the filters and jump to the end.
    for _ in 0..12 {
        let page = fetch_page(&mut browser, &path).await;
        pages += 1;
        seen += body_text(&page).matches("data-testid=\"date\"").count();
        let next = body_text(&page).split_once("rel=\"next\"").map(|(before, _)| before).unwrap();
        path = next.rsplit("href=\"").next().unwrap().split('"').next().unwrap().replace("&#38;", "&");
    }
    assert_eq!((pages, seen), (12, 600), "every page is full");
    for query in ["show=coming", "show=on-sale", "show=cancelled", "show=over", "show=all&from=2029-01-01"] {
        fetch_page(&mut browser, &format!("/organizer/events/{event}?{query}")).await;
    }
    let last = browser.get(&format!("/organizer/events/{event}?show=all&from=2031-01-01")).await;
    assert!(!body_text(&last).contains("data-testid=\"date\""), "no performance is that late");
    assert_lists_stream(&show).await;
    show.close().await;
}

async fn fetch_page(browser: &mut Browser<'_>, path: &str) -> TestResponse {
    let page = browser.get(path).await;
    assert_eq!(page.status, 200, "{}", body_text(&page));
    page
}

/// Reads a long gzip-compressed response, and asserts that a browser can show its start without the rest.
async fn read_streamed(house: &TestNode, browser: &Browser<'_>, path: &str) -> String {
    let stream = TcpStream::connect(house.address).await.unwrap();
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await.unwrap();
    let connection = tokio::spawn(connection);
    let cookie = format!("marquee_access={}", browser.cookies["marquee_access"]);
    let request = build_request("GET", path).header("cookie", cookie).header("accept-encoding", "gzip");
    let answer = sender.send_request(request.body(Full::<Bytes>::default()).unwrap()).await.unwrap();
    assert_eq!(
        (answer.status().as_u16(), &answer.headers()["content-encoding"]),
        (200, &"gzip".parse().unwrap())
    );
    let packed = answer.into_body().collect().await.unwrap().to_bytes();
    connection.abort();
    // The compressor ends its output with this marker whenever it has to wait for more of the body.
    let first_flush = packed.windows(4).position(|bytes| bytes == [0, 0, 0xff, 0xff]);
    assert!(
        first_flush.is_some_and(|offset| offset * 4 < packed.len()),
        "{path}: first flush at {first_flush:?}"
    );
    let mut text = String::new();
    GzDecoder::new(&packed[..]).read_to_string(&mut text).unwrap();
    text
}

/// Asserts that unpaginated lists are complete and streamed.
async fn assert_lists_stream(show: &SalesFixture) {
    let browser = organizer_browser(&show.house);
    let event = show.event;
    // The fixture already had two performances.
    let all = PERFORMANCE_COUNT as usize + 2;
    for (path, row, begin, end) in [
        (
            format!("/organizer/events/{event}?show=all&whole=true"),
            "data-testid=\"date\"",
            "<!doctype html>",
            "</html>",
        ),
        (
            format!("/organizer/events/{event}/performances.csv"),
            "\nprf_",
            "\u{feff}id,key,event,hall,",
            "\r\n",
        ),
        (
            format!("/events/{event}/calendar.ics"),
            "BEGIN:VEVENT\r\n",
            "BEGIN:VCALENDAR\r\n",
            "END:VEVENT\r\nEND:VCALENDAR\r\n",
        ),
    ] {
        let text = read_streamed(&show.house, &browser, &path).await;
        assert_eq!(text.matches(row).count(), all, "{path}");
        assert!(text.starts_with(begin) && text.ends_with(end), "{path}");
        assert!(!text.contains("<!--rows-->"), "{path}");
    }
}
