//! The sellers' manual, and the Help link of the back office.

use std::collections::{BTreeMap, BTreeSet};

use marquee_state::accounts::Role;

use super::{organizer_browser, signed_in_browser};
use crate::fixtures::sales_fixture::{STRANGER, SalesFixture};
use crate::web::pages::{assert_page, body_text};

const CONTENTS: &str = "/organizer/help";
const HELP_ITEM: &str = "data-testid=\"guide\"";

fn between<'h>(html: &'h str, start: &str, end: &str) -> &'h str {
    html.split_once(start).unwrap().1.split_once(end).unwrap().0
}

/// Returns the targets of all links and images.
fn targets(html: &str) -> Vec<String> {
    let values = html.split(" href=\"").skip(1).chain(html.split(" src=\"").skip(1));
    values.map(|rest| rest.split_once('"').unwrap().0.to_owned()).collect()
}

#[tokio::test]
async fn every_page_of_the_sidebar_links_to_a_guide() {
    let show = SalesFixture::open().await;
    let mut browser = organizer_browser(&show.house);
    let mut pending = vec!["/organizer".to_owned(), "/support".to_owned()];
    let mut guides = BTreeMap::new();
    while let Some(path) = pending.pop() {
        if guides.contains_key(&path) {
            continue;
        }
        let page = browser.get(&path).await;
        let (sections, _shortcuts) = body_text(&page).split_once(HELP_ITEM).unwrap();
        let sidebar = sections.split_once("id=\"sidebar\"").unwrap().1;
        pending.extend(targets(sidebar));
        let guide = targets(between(body_text(&page), HELP_ITEM, "</li>")).remove(0);
        assert_eq!(browser.get(guide.split('#').next().unwrap()).await.status, 200, "{path}: {guide}");
        guides.insert(path, guide);
    }
    assert_eq!(guides["/organizer/packages"], "/organizer/help/guides/season-tickets");
    assert_eq!(guides["/organizer/api-keys"], "/organizer/help/organizations#api-keys");
    // A page that lacks a guide would get that of `/organizer`.
    let general = guides.remove("/organizer").unwrap();
    assert!(!guides.values().any(|guide| *guide == general || guide == CONTENTS), "{guides:#?}");
    show.close().await;
}

#[tokio::test]
async fn every_link_anchor_and_image_of_the_manual_resolves() {
    let show = SalesFixture::open().await;
    let mut browser = organizer_browser(&show.house);
    let mut pending = vec![CONTENTS.to_owned()];
    let mut pages = BTreeMap::new();
    let mut anchors = BTreeSet::new();
    while let Some(path) = pending.pop() {
        if pages.contains_key(&path) {
            continue;
        }
        let response = browser.get(&path).await;
        assert_eq!(response.status, 200, "{path}");
        if path.ends_with(".webp") {
            assert_eq!(response.header("content-type"), "image/webp");
            pages.insert(path, String::new());
            continue;
        }
        let content = between(body_text(&response), "<main", "</main>");
        assert!(!content.contains(" style="), "the policy blocks the column alignment in {path}");
        let own_text = content.split_once("class=\"stack-l\"").map_or("", |(_notice, text)| text);
        for target in targets(own_text).into_iter().filter(|target| !target.starts_with("https://")) {
            let target = if target.starts_with('#') { format!("{path}{target}") } else { target };
            anchors.extend(target.split_once('#').map(|(page, anchor)| (page.to_owned(), anchor.to_owned())));
            pending.extend(target.split('#').next().map(str::to_owned));
        }
        pages.insert(path, content.to_owned());
    }
    for (page, anchor) in &anchors {
        assert!(pages[page].contains(&format!(" id=\"{anchor}\"")), "{page}#{anchor}");
    }
    assert!(!anchors.is_empty());
    for path in [
        "/organizer/help/guides/refunds",
        "/organizer/help/refunds",
        "/organizer/help/images/till.webp",
        "/docs",
    ] {
        assert!(pages.contains_key(path), "no link leads to {path}");
    }
    show.close().await;
}

#[tokio::test]
async fn only_the_sellers_pages_are_served() {
    let show = SalesFixture::open().await;
    let mut browser = organizer_browser(&show.house);
    assert_page(&browser.get(CONTENTS).await, 200, "Help");
    for name in
        ["cluster", "SUMMARY", "prices.md", "book.toml", "images/none.webp", "images/..%2Fimages%2Ftill.webp"]
    {
        assert_eq!(browser.get(&format!("{CONTENTS}/{name}")).await.status, 404, "{name}");
    }
    // Support agents may not open the manual.
    let page = signed_in_browser(&show.house, STRANGER, &[Role::Support]).get("/support").await;
    assert!(!body_text(&page).contains(CONTENTS));
    show.close().await;
}
