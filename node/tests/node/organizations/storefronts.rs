//! Storefronts: their URLs, and that they show only their seller's public events.

use std::sync::Arc;

use marquee_ledger::{EventId, OrganizationId};
use marquee_services::organizations::storefronts::event_path;
use marquee_state::catalog::command::Change;
use marquee_state::catalog::{CatalogCache, Event};
use marquee_state::organizations::SLUGS_MAX;
use serde_json::{Value, json};

use crate::back_office::organizer_browser;
use crate::fixtures::host_fixture::give_host;
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::organizations::seller_hosts::seller_url;
use crate::organizations::status::{Seller, id_of};
use crate::search::queries::{search_page, wait_for_index};
use crate::web::pages::{Browser, body_text};

pub(crate) fn path_of_event(show: &SalesFixture, id: EventId) -> String {
    let catalog = show.house.app.replica.catalog_cache().read();
    event_path(&catalog, catalog.event_or_draft(id).unwrap())
}

async fn page(show: &SalesFixture, path: &str) -> String {
    let response = show.house.get(path).await;
    assert_eq!(response.status, 200, "{path}");
    body_text(&response).to_owned()
}

async fn assert_canonical(show: &SalesFixture, path: &str, expected: &str) {
    let page = page(show, path).await;
    let url = page.split_once("rel=\"canonical\" href=\"").unwrap().1.split('"').next().unwrap();
    assert!(url.ends_with(expected), "{path} has the canonical URL {url}");
}

async fn approved_seller(show: &SalesFixture) -> Seller<'_> {
    let seller = Seller::apply(show).await;
    seller.set_status("active").await;
    seller
}

async fn add_event(seller: &Seller<'_>, title: &str) -> EventId {
    id_of(&seller.ok("POST", "events", json!({"kind": "theatre", "title": title})).await).parse().unwrap()
}

async fn set_slug(seller: &Seller<'_>, slug: &str) -> TestResponse {
    seller.call("PUT", "~/storefront", json!({"slug": slug})).await
}

/// Schedules the host's "Winter Tale" and a guest's "Winter Revue" in one hall. Returns the venue and the host's event.
async fn share_a_hall(show: &SalesFixture, host: &Seller<'_>) -> (String, EventId) {
    let guest = Seller::of_fixture(show);
    let (venue, hall) = host.add_venue().await;
    host.ok("POST", "~/shares", json!({"venue_id": venue, "organization_id": guest.id})).await;
    let tale = add_event(host, "Winter Tale").await;
    let revue = add_event(&guest, "Winter Revue").await;
    host.schedule(&tale.to_string(), &hall, 11, 0).await;
    guest.schedule(&revue.to_string(), &hall, 10, 0).await;
    wait_for_index(show, async || search_page(show, "q=winter").await["total"] == 2).await;
    (venue, tale)
}

#[tokio::test]
async fn former_slugs_keep_working_and_stay_reserved() {
    let show = SalesFixture::without_webhooks().await;
    let seller = Seller::apply(&show).await;
    let rival = Seller::of_fixture(&show);
    assert_eq!(show.house.get(&format!("/s/{}", seller.id)).await.status, 404);
    assert_eq!(set_slug(&seller, "early").await.status, 403);
    seller.set_status("active").await;
    let poster = path_of_event(&show, add_event(&seller, "Our Town").await);
    assert!(poster.starts_with("/s/riverside/our-town-"), "{poster}");

    assert_eq!(set_slug(&seller, "quay").await.json()["former_slugs"], json!(["riverside"]));
    assert_canonical(&show, "/s/Riverside", "/s/quay").await;
    assert_canonical(&show, &poster, &poster.replace("riverside", "quay")).await;
    seller.ok("PATCH", "~", json!({"terms": "No dogs"})).await;
    assert!(page(&show, &format!("/sellers/{}", seller.id)).await.contains("href=\"/s/quay\""));
    for taken in ["riverside", "quay", "riverside-7kxqmb"] {
        set_slug(&rival, taken).await.assert_problem(409, "organization-conflict");
    }
    let (first, second) = tokio::join!(set_slug(&seller, "stage"), set_slug(&rival, "stage"));
    assert_ne!(first.status.is_success(), second.status.is_success());

    for number in 2 + usize::from(first.status.is_success())..SLUGS_MAX {
        assert_eq!(set_slug(&seller, &format!("quay-{number}")).await.status, 200);
    }
    set_slug(&seller, "one-more").await.assert_problem(409, "organization-conflict");
    assert_eq!(set_slug(&seller, "riverside").await.json()["slug"], "riverside");
    show.close().await;
}

#[tokio::test]
async fn an_organizer_without_a_record_has_a_storefront_and_renames_it() {
    let show = SalesFixture::open().await;
    // Printed URLs depend on this code.
    let derived = "/s/shop-9nnfhx";
    assert!(page(&show, derived).await.contains("Harbour Lights"));
    let mut browser = organizer_browser(&show.house);
    let path = "/organizer/storefront";
    let form = browser.get(path).await;
    assert!(body_text(&form).contains(&format!("href=\"{derived}\" data-testid=\"shop-link\"")));
    let id = OrganizationId::from_owner(ORGANIZER).to_string();
    let rejected = browser.submit(&form, path, &[("organization", id.as_str()), ("slug", "a/b")]).await;
    assert!(body_text(&rejected).contains("Use 3 to 40 characters"));
    let saved = browser.submit(&rejected, path, &[("organization", id.as_str()), ("slug", "Harbour")]).await;
    assert_eq!(saved.status, 303);
    assert_canonical(&show, derived, "/s/harbour").await;
    show.close().await;
}

#[tokio::test]
async fn records_from_before_storefronts_get_distinct_slugs() {
    let show = SalesFixture::without_webhooks().await;
    let seller = approved_seller(&show).await.id;
    {
        let stored = show.house.app.replica.catalog_cache().read();
        let old = CatalogCache::default();
        // These ids have the same code.
        let events = [3_999, 5_218]
            .map(|id| Arc::new(Event { id: EventId(id), ..Event::clone(stored.event(show.event).unwrap()) }));
        old.publish(events.iter().rev().cloned().map(Change::Event));
        old.publish([Change::Organization(Arc::clone(stored.organizations().get(seller).unwrap()))]);
        let old = old.read();
        let slug = old.storefront_slug(seller);
        assert!(slug.starts_with("riverside-"), "{slug}");
        assert_eq!([old.seller_by_slug(&slug), stored.seller_by_slug(&slug)], [Some(seller); 2]);
        assert_eq!(old.event_slug(&events[1]), events[1].id.to_string());
        for event in &events {
            assert_eq!(
                old.event_by_slug(OrganizationId::from_owner(ORGANIZER), &old.event_slug(event)),
                Some(event)
            );
        }
    }
    show.close().await;
}

#[tokio::test]
async fn event_urls_are_distinct_and_survive_a_new_title() {
    let show = SalesFixture::without_webhooks().await;
    let seller = approved_seller(&show).await;
    let mut posters = Vec::new();
    for title in ["Hamlet", "Hamlet", "Search", "Timetable", "Чайка", "?!"] {
        let id = add_event(&seller, title).await;
        let path = path_of_event(&show, id);
        assert!(page(&show, &path).await.contains(&format!("<h1>{title}</h1>")), "{path}");
        assert!(page(&show, "/sitemap-0.xml").await.contains(&format!("{path}</loc>")), "{path}");
        assert_canonical(&show, &format!("/events/{id}"), &path).await;
        posters.push((id, path));
    }
    for (id, poster) in posters {
        seller.ok("PUT", &format!("events/{id}"), json!({"kind": "theatre", "title": "Lear"})).await;
        let current = path_of_event(&show, id);
        assert!(current.starts_with("/s/riverside/lear-"), "{current}");
        assert_canonical(&show, &poster, &current).await;
    }
    assert!(page(&show, "/sitemap-0.xml").await.contains("/s/riverside</loc>"));
    show.close().await;
}

#[tokio::test]
async fn a_storefront_shows_nothing_of_other_sellers() {
    let show = SalesFixture::without_webhooks().await;
    let seller = approved_seller(&show).await;
    let guest = Seller::of_fixture(&show);
    let (venue, tale) = share_a_hall(&show, &seller).await;
    // These rank higher, and would fill a page of results.
    for _copy in 0..30 {
        add_event(&guest, "Winter").await;
    }
    wait_for_index(&show, async || search_page(&show, "q=winter").await["total"] == 32).await;
    let pages = ["", "/search", "/search?q=winter", "/timetable", "/feed.atom"]
        .map(|page| format!("/s/riverside{page}"));
    for path in pages.iter().map(String::as_str).chain(["/v1/suggest?q=win&storefront=riverside"]) {
        let text = page(&show, path).await;
        assert!(text.contains(&path_of_event(&show, tale)), "{path}");
        for foreign in ["Revue", "Harbour Lights", "/s/shop-", "href=\"/events/", "href=\"/venues/"] {
            assert!(!text.contains(foreign), "{path} contains {foreign}");
        }
    }
    assert_eq!(show.house.get(&format!("/s/riverside/{}", show.event)).await.status, 404);
    let as_guest = page(&show, &format!("/s/{}/timetable?at={venue}", guest.id)).await;
    assert!(as_guest.contains("Winter Revue") && !as_guest.contains("Winter Tale"));

    let first = page(&show, &format!("/s/{}?kind=theatre", guest.id)).await;
    let cursor = first.split_once("cursor=").unwrap().1.split('"').next().unwrap();
    let second = page(&show, &format!("/s/{}?kind=theatre&cursor={cursor}", guest.id)).await;
    assert_eq!([first, second].map(|text| text.matches("/winter-").count()), [24, 7]);

    // A card does not count canceled performances.
    let (_venue, hall) = seller.add_venue().await;
    seller.schedule(&tale.to_string(), &hall, 12, 0).await;
    let last = seller.schedule(&tale.to_string(), &hall, 13, 0).await;
    seller.ok("POST", &format!("performances/{last}/cancellation"), json!({"reason": "Storm"})).await;
    let text = page(&show, "/s/riverside?kind=theatre").await;
    assert!(text.contains("2 performances") && !text.contains("3 performances"), "{text}");
    show.close().await;
}

#[tokio::test]
async fn cached_pages_follow_suspensions_and_takedowns() {
    let show = SalesFixture::without_webhooks().await;
    let seller = approved_seller(&show).await;
    let (_venue, tale) = share_a_hall(&show, &seller).await;
    let event_page = path_of_event(&show, tale);
    let buyer = show.sign_up("reader@example.com", "Feed Reader").await;
    let assert_listed = async |is_listed: bool| {
        for path in ["/s/riverside", "/s/riverside/search?q=winter", "/s/riverside/timetable"] {
            let response = show.house.get(path).await;
            assert_eq!(response.header("cache-control"), "public, max-age=0, s-maxage=1", "{path}");
            assert_eq!(body_text(&response).contains(&event_page), is_listed, "{path}");
        }
        let feed = show.get("/v1/feed", &[("authorization", &buyer)]).await;
        assert_eq!(body_text(&feed).contains(&tale.to_string()), is_listed, "{feed:?}");
    };
    assert_listed(true).await;
    seller.set_status("suspended").await;
    assert_listed(false).await;
    assert_eq!(show.house.get(&event_page).await.status, 200, "ticket holders still need the page");
    seller.set_status("active").await;
    seller.operator().ok("PUT", &format!("events/{tale}/takedown"), Value::Null).await;
    assert_listed(false).await;
    assert_eq!(show.house.get(&event_page).await.status, 404);
    show.close().await;
}

#[tokio::test]
async fn a_sellers_host_has_its_canonical_urls() {
    let show = SalesFixture::without_webhooks().await;
    let (_venue, tale) = share_a_hall(&show, &approved_seller(&show).await).await;
    let id = OrganizationId::from_owner(ORGANIZER);
    give_host(&show.house.app, id, "own.test").await;
    let own = path_of_event(&show, show.event);
    let foreign = path_of_event(&show, tale);
    let mut browser = Browser::on_host(&show.house.address, "own.test");
    for path in ["/", "/search", "/feed.atom", "/sitemap-0.xml"] {
        let response = browser.get(path).await;
        assert!(body_text(&response).contains(&own) && !body_text(&response).contains(&foreign), "{path}");
    }
    let url = seller_url(&show.house.app, ORGANIZER);
    assert_canonical(&show, &format!("/s/{id}"), &format!("{url}/")).await;
    assert_canonical(&show, &own, &format!("{url}{own}")).await;
    let sitemap = page(&show, "/sitemap-0.xml").await;
    assert!(sitemap.contains(&foreign) && !sitemap.contains(&own));
    show.close().await;
}

#[tokio::test]
async fn a_single_sellers_storefront_replaces_the_marketplace() {
    let show = SalesFixture::without_webhooks().await;
    let seller = approved_seller(&show).await;
    let (venue, tale) = share_a_hall(&show, &seller).await;
    let context = show.house.app.replica.context();
    context.change_settings(|settings| {
        settings.cluster.site.single_seller = seller.id.to_string();
    });

    for (path, id) in [
        ("/v1/events".to_owned(), tale.to_string()),
        ("/v1/search?q=winter".to_owned(), tale.to_string()),
        (format!("/v1/venues/{venue}/events"), tale.to_string()),
        ("/v1/venues".to_owned(), venue.clone()),
    ] {
        let list = show.house.get(&path).await.json();
        assert_eq!(list["items"].as_array().unwrap().iter().map(id_of).collect::<Vec<_>>(), [id], "{path}");
    }
    let widget = format!("/embed/venues/{venue}");
    let venue = format!("/venues/{venue}");
    for path in [
        "/",
        "/search?q=winter",
        "/v1/search?q=winter",
        "/v1/suggest?q=win",
        "/feed.atom",
        "/sitemap-0.xml",
        &venue,
        &widget,
    ] {
        let text = page(&show, path).await;
        assert!(text.contains(&path_of_event(&show, tale)) && !text.contains("/s/shop-"), "{path}");
    }
    for path in ["/calendar.ics", "/v1/feed"] {
        let text = page(&show, path).await;
        assert!(text.contains("Winter Tale") && !text.contains("Revue"), "{path}: {text}");
    }
    assert_canonical(&show, "/s/riverside", "/").await;
    let foreign_venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    for path in [
        format!("/events/{}", show.event),
        path_of_event(&show, show.event),
        format!("/venues/{foreign_venue}"),
        format!("/embed/venues/{foreign_venue}"),
        format!("/performances/{}", show.performance),
        "/sell".to_owned(),
    ] {
        assert_eq!(show.house.get(&path).await.status, 404, "{path}");
    }
    seller.call("POST", "organizations", json!({"name": "Second"})).await.assert_problem(403, "forbidden");
    show.close().await;
}

#[tokio::test]
async fn only_the_marketplace_labels_promoted_events() {
    let show = SalesFixture::without_webhooks().await;
    let seller = approved_seller(&show).await;
    let (_venue, tale) = share_a_hall(&show, &seller).await;
    seller.ok("PUT", &format!("events/{tale}/promotion"), Value::Null).await;
    for (path, has_label) in [
        ("/", true),
        ("/search?q=winter", true),
        ("/s/riverside", false),
        ("/s/riverside/search?q=winter", false),
    ] {
        let text = page(&show, path).await;
        assert!(text.contains("Tale"), "{path}");
        assert_eq!(text.contains("data-testid=\"promoted\""), has_label, "{path}");
    }
    show.close().await;
}
