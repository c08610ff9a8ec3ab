//! Machine-readable listings: calendars, feeds, sitemaps and structured data.

use std::sync::Arc;

use marquee_ledger::EventId;
use marquee_state::catalog::{Action, ActionRequest, Actor, Change, Event, Outcome};
use serde_json::Value;

use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture, event_facts};
use crate::organizations::storefronts::path_of_event;

/// Returns whether every opening XML tag has a matching closing tag.
fn is_balanced_xml(xml: &str) -> bool {
    let mut open = Vec::new();
    for part in xml.split('<').skip(1) {
        let tag = part.split('>').next().unwrap();
        let name = tag.split_whitespace().next().unwrap_or_default();
        match name.strip_prefix('/') {
            Some(name) if open.pop() != Some(name) => return false,
            Some(_) => {}
            None if tag.starts_with('?') || tag.ends_with('/') => {}
            None => open.push(name),
        }
    }
    open.is_empty()
}

/// Sets the event's title, and a description with characters that need escaping.
async fn rename_event(show: &SalesFixture, title: &str) {
    let mut facts = event_facts();
    facts.title = title.to_owned();
    facts.description = "Fish & chips; <b>bold</b>,\nand more".to_owned();
    let action = Action::UpdateEvent { event: show.event, version: None, facts };
    let command = ActionRequest { by: Actor { account: ORGANIZER, operator: false }, action };
    let done = show.house.app.replica.submit_catalog(None, command).await.unwrap();
    assert!(matches!(done, Ok(Outcome::Updated { .. })), "{done:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn event_page_has_escaped_structured_data() {
    let show = SalesFixture::open().await;
    rename_event(&show, "</script><script>alert(1)</script>").await;
    let page = show.get(&format!("/events/{}", show.event), &[("accept", "text/html")]).await;
    let html = String::from_utf8(page.body.to_vec()).unwrap();
    let json = html.split_once("<script type=\"application/ld+json\">").unwrap().1;
    let json: Value = serde_json::from_str(json.split_once("</script>").unwrap().0).unwrap();
    let reported = json["@graph"].as_array().unwrap();
    assert_eq!(reported.len(), 2);
    for reported in reported {
        assert_eq!(reported["@type"], "MusicEvent");
        assert_eq!(reported["name"], "</script><script>alert(1)</script>");
        assert_eq!(reported["location"]["address"]["addressLocality"], "Oakland");
        assert_eq!(reported["offers"]["lowPrice"], "15.00");
        assert_eq!(reported["offers"]["availability"], "https://schema.org/InStock");
        assert!(
            reported["startDate"].as_str().unwrap().contains("-0"),
            "with the venue's offset: {reported}"
        );
    }
    assert!(!html.contains("<script>alert"), "{html}");
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn performances_are_exported_as_calendars() {
    let show = SalesFixture::open().await;
    rename_event(&show, "Harbour, Lights; & more").await;
    for (path, count) in
        [("/calendar.ics".to_owned(), 1), (format!("/events/{}/calendar.ics", show.event), 2)]
    {
        let answer = show.get(&path, &[]).await;
        assert_eq!(
            (answer.status.as_u16(), answer.header("content-type")),
            (200, "text/calendar; charset=utf-8")
        );
        let text = String::from_utf8(answer.body.to_vec()).unwrap();
        assert!(text.starts_with("BEGIN:VCALENDAR\r\n") && text.ends_with("END:VCALENDAR\r\n"), "{text}");
        assert_eq!(text.matches("BEGIN:VEVENT").count(), count, "{text}");
        assert!(text.contains("SUMMARY:Harbour\\, Lights\\; & more\r\n"), "{text}");
        assert!(
            text.contains("LOCATION:Fox Theater\\, 1807 Telegraph Ave\\, Oakland\\, CA\\, 94612"),
            "{text}"
        );
        assert!(text.lines().all(|line| line.len() <= 75), "lines are folded: {text}");
        assert!(text.contains(&format!("UID:{}", show.performance)), "{text}");
    }
    rename_event(&show, "END:VCALENDAR").await;
    let answer = show.get(&format!("/events/{}/calendar.ics", show.event), &[]).await;
    let text = String::from_utf8(answer.body.to_vec()).unwrap();
    let begins = text.find("BEGIN:VEVENT");
    let ends = text.find("\r\nEND:VCALENDAR\r\n");
    assert!(begins.is_some() && begins < ends && text.ends_with("END:VEVENT\r\nEND:VCALENDAR\r\n"), "{text}");
    let nothing = show.get("/calendar.ics?place=Nowhere", &[]).await;
    assert!(!String::from_utf8(nothing.body.to_vec()).unwrap().contains("VEVENT"));
    show.get(&format!("/events/{}/calendar.ics", EventId(1)), &[]).await.assert_problem(404, "unknown-event");
    show.get("/calendar.ics?date=tomorrow", &[]).await.assert_problem(422, "invalid");
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn events_appear_in_feeds_and_sitemaps() {
    let show = SalesFixture::open().await;
    rename_event(&show, "Tom & <Jerry>").await;
    let text = async |path: &str| {
        let answer = show.get(path, &[]).await;
        assert_eq!(answer.status, 200, "{answer:?}");
        String::from_utf8(answer.body.to_vec()).unwrap()
    };
    let feed = text("/feed.atom?kind=concert").await;
    assert!(is_balanced_xml(&feed), "{feed}");
    assert!(feed.contains("<title>Tom &amp; &lt;Jerry&gt;</title>"), "{feed}");
    assert!(feed.contains(&format!("/events/{}</id>", show.event)), "{feed}");
    let (head, _entries) = feed.split_once("<entry>").unwrap();
    assert!(head.contains("<author><name>Marquee</name></author>"), "{feed}");
    assert!(!text("/feed.atom?kind=movie").await.contains("<entry>"));

    let index = text("/sitemap.xml").await;
    assert!(is_balanced_xml(&index) && index.contains("/sitemap-0.xml</loc>"), "{index}");
    for path in ["/sitemap-0.xml", "/sitemap/0"] {
        let part = text(path).await;
        assert!(
            is_balanced_xml(&part) && part.contains(&format!("{}</loc>", path_of_event(&show, show.event))),
            "{part}"
        );
    }
    for path in
        ["/sitemap-1.xml", "/sitemap-x.xml", "/sitemap/1", "/sitemap/x", "/sitemap/99999999999999999999"]
    {
        show.get(path, &[]).await.assert_problem(404, "not-found");
    }
    let robots = text("/robots.txt").await;
    let rules: Vec<_> = robots.lines().filter_map(|line| line.strip_prefix("Disallow: ")).collect();
    for path in ["/account", "/bookings", "/invitations", "/new-password", "/performances", "/v1"] {
        assert!(rules.contains(&path), "{path}: {robots}");
    }
    for path in
        ["/", "/events/evt_1", "/sellers/org_1", "/assets/1/a.js", "/pictures/1/a.jpg", "/sitemap-0.xml"]
    {
        assert!(!rules.iter().any(|rule| path.starts_with(rule)), "{path}: {robots}");
    }
    show.close().await;
}

#[tokio::test]
async fn an_event_calendar_keeps_its_tag_until_it_changes() {
    let show = SalesFixture::open().await;
    let path = format!("/events/{}/calendar.ics", show.event);
    let tag = show.get(&path, &[]).await.header("etag").to_owned();
    let condition = [("if-none-match", tag.as_str())];
    assert_eq!(show.get(&path, &condition).await.status, 304);
    rename_event(&show, "Encore").await;
    assert!(String::from_utf8_lossy(&show.get(&path, &condition).await.body).contains("SUMMARY:Encore"));
    show.close().await;
}

#[tokio::test]
async fn a_performer_page_links_to_all_events() {
    let show = SalesFixture::open().await;
    let cache = show.house.app.replica.catalog_cache();
    let mut event = Event::clone(cache.read().event(show.event).unwrap());
    event.facts.performers = vec!["Ada".to_owned()];
    for nth in 1..=61_u64 {
        event.id = EventId::from_parts(nth, 0, 0);
        event.facts.title = format!("Opus {nth}.");
        cache.publish([Change::Event(Arc::new(event.clone()))]);
    }
    let first = String::from_utf8(show.get("/people/Ada", &[]).await.body.to_vec()).unwrap();
    assert!(first.contains("Opus 2.") && !first.contains("Opus 1."));
    let next = first.split_once("\" rel=\"next\"").unwrap().0.rsplit('"').next().unwrap();
    let second = String::from_utf8(show.get(next, &[]).await.body.to_vec()).unwrap();
    assert!(second.contains("Opus 1.") && !second.contains("Opus 2."));
    show.close().await;
}
