//! Staff find a caller by a misheard name, a phone number or a card's code, also before the first order.

use marquee_cluster::queries::indexed::Selection;
use marquee_ledger::OrganizationId;
use marquee_services::orders::queries::lookup::{LookupQuery, look_up};
use marquee_services::orders::queries::order_list::OrderFilter;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::back_office::{organizer_browser, signed_in_browser};
use crate::box_office::{OfficeClient, best_seats_sale, expect_str, open_till, till_path};
use crate::checkout::page::{add_performance, assert_shows};
use crate::fixtures::sales_fixture::{STRANGER, SalesFixture};
use crate::gift_cards::spending;
use crate::packages::pages::{IMPORTING, Season};
use crate::support::conversations::staff_browser;
use crate::web::pages::body_text;

async fn find(show: &SalesFixture, clerk: &OfficeClient, words: &str) -> Value {
    clerk
        .get(&format!("offices/{}/bookings?all_performances=true&q={words}", show.performance.office()))
        .await
}

/// Returns the names in one list of a search's results.
fn names(list: &Value) -> Vec<&str> {
    list.as_array().into_iter().flatten().map(|found| expect_str(&found["name"])).collect()
}

/// Returns whether a search within another seller's sales at the same venue finds anything.
async fn is_found_by_stranger(show: &SalesFixture, words: &str) -> bool {
    let selection =
        Selection::new(Some(OrganizationId::from_owner(STRANGER)), [show.performance.partition()]);
    let filter = OrderFilter::matching(words);
    let exact = show.house.app.selling.list_orders(&selection, &filter, None, 10).await;
    let found = look_up(&show.house.app.replica, vec![LookupQuery::beside(&exact, selection, filter)]).await;
    exact.orders.len() + found.orders.len() + found.reservations.len() + found.subscribers.len() > 0
}

#[tokio::test]
async fn similar_names_follow_the_exact_ones_and_stay_out_of_exports() {
    let show = SalesFixture::without_webhooks().await;
    let (office, _seller, clerk) = open_till(&show).await;
    let mut ids = Vec::new();
    for name in ["John Smith", "Jon Smyth", "Jon Novak"] {
        let mut sale = best_seats_sale(show.performance, 1);
        sale["name"] = json!(name);
        let receipt =
            clerk.post(&till_path(office, "/trades"), json!({"sale": sale, "tender": "cash"})).await;
        ids.push(expect_str(&receipt["booking"]["id"]).to_owned());
    }
    let reservation = json!({"selection": {"best_available": {"quantity": 1}}, "name": "Jon Smithe"});
    clerk.post(&format!("performances/{}/reservations", show.other_performance), reservation).await;

    let found = find(&show, &clerk, "Jon+Smyth").await;
    let lists = ["items", "similar", "reservations", "similar_reservations"].map(|list| names(&found[list]));
    assert_eq!(lists, [vec!["Jon Smyth"], vec!["John Smith"], vec![], vec!["Jon Smithe"]]);
    assert_eq!(names(&find(&show, &clerk, "Mr+Smith").await["similar"]), ["John Smith", "Jon Smyth"]);
    assert_eq!(names(&find(&show, &clerk, "Novak+Harbour").await["similar"]), ["Jon Novak"]);
    assert!(!is_found_by_stranger(&show, "Jon Smyth").await);

    let mut seller = organizer_browser(&show.house);
    let mut agent = staff_browser(&show, &[Role::Support]);
    let event_orders = format!("/organizer/events/{}/orders", show.event);
    for path in ["/organizer/search", "/organizer/orders", &event_orders, "/support"] {
        let browser = if path == "/support" { &mut agent } else { &mut seller };
        let page = browser.get(&format!("{path}?q=Jon+Smyth")).await;
        let text = body_text(&page);
        let (exact, similar) = text.split_once("found-similar").expect(path);
        let listed = |part: &str| Vec::from_iter(ids.iter().map(|id| part.contains(id.as_str())));
        assert_eq!([listed(exact), listed(similar)], [[false, true, false], [true, false, false]], "{path}");
    }
    for path in ["/organizer/orders.csv?q=Jon+Smyth", "/organizer/orders?q=Jon+Smyth&status=cancelled"] {
        let page = seller.get(path).await;
        assert!(page.status == 200 && !body_text(&page).contains("John Smith"), "{path}");
    }
    show.close().await;
}

#[tokio::test]
async fn a_phone_number_finds_its_order_until_it_is_corrected_or_erased() {
    let show = SalesFixture::without_webhooks().await;
    let (_office, seller, clerk) = open_till(&show).await;
    let path =
        Box::pin(add_performance(&show, &json!({"questions": [{"key": "mobile", "label": "Mobile"}]}))).await;
    let purchase = json!({
        "performance_id": path.trim_start_matches("/performances/"), "best_available": {"quantity": 1},
        "name": "Ada", "email": "ada@example.com", "payment": {"method": "card_ok"},
        "answers": {"mobile": "+44 (0)20 7946 0018"},
    });
    let bookings = format!("/v1/events/{}/bookings", show.event);
    let booking = show.post(&bookings, &[("prefer", "wait=30")], &purchase).await.json();
    let id = expect_str(&booking["id"]);
    for phone in ["312 555 0100", "(312) 555-0199 ext. 4"] {
        seller.send_ok("PATCH", &format!("bookings/{id}/customer"), json!({"phone": phone})).await;
    }
    // This order stores no phone number, but has the same e-mail address.
    show.book(&show.hold(&[0]).await, "card_ok").await;
    let current = ["020+7946+0018", "%2B1+312+555+0199"];
    let mut staff = organizer_browser(&show.house);
    for number in current {
        assert_eq!(names(&find(&show, &clerk, number).await["items"]), ["Ada", "Ada"], "{number}");
        assert_shows(&staff.get(&format!("/organizer/search?q={number}")).await, 200, &[id]);
    }
    assert!(names(&find(&show, &clerk, "3125550100").await["items"]).is_empty());
    assert!(!is_found_by_stranger(&show, "3125550199").await);

    let email = "ada@example.com".parse().unwrap();
    Box::pin(show.house.app.selling.erase_guest(&email)).await.unwrap();
    for number in current {
        assert!(names(&find(&show, &clerk, number).await["items"]).is_empty(), "{number}");
    }
    show.close().await;
}

#[tokio::test]
async fn an_imported_subscriber_is_found_before_the_first_order() {
    let show = SalesFixture::without_webhooks().await;
    let (_office, _seller, clerk) = open_till(&show).await;
    let season = Season::new(&show, json!({})).await;
    let package = season.create(&IMPORTING).await;
    let file = "Name;E-mail;Phone;Row;Seat\nCatherine Meyer;;312 555 0199;A;1\nBo Lind;bo@example.com;;B;1\n";
    season.import(&package, "", file).await;
    let mut staff = organizer_browser(&show.house);
    for (words, name, is_similar) in [
        ("meyer", "Catherine Meyer", false),
        ("Kathryn+Mayer", "Catherine Meyer", true),
        ("555-0199", "Catherine Meyer", false),
        ("bo@example.com", "Bo Lind", false),
    ] {
        let found = find(&show, &clerk, words).await;
        assert_eq!(names(&found["subscribers"]), [name], "{words}");
        assert_eq!(found["subscribers"][0]["is_similar"], is_similar, "{words}");
        assert!(package.ends_with(expect_str(&found["subscribers"][0]["package_id"])));
        let link = format!("/organizer{package}/renewals?q=");
        assert_shows(&staff.get(&format!("/organizer/search?q={words}")).await, 200, &[name, &link]);
    }
    for words in ["meyer", "555-0199", "bo@example.com"] {
        assert!(!is_found_by_stranger(&show, words).await, "{words}");
    }
    show.close().await;
}

#[tokio::test]
async fn the_search_box_opens_a_card_and_keeps_its_code_out_of_urls() {
    let show = SalesFixture::without_webhooks().await;
    let card = spending::issue(&show, 1_000).await;
    let generated = expect_str(&card["code"]);
    let imported = "6006491234567890";
    spending::import(&show, "", &format!("Code,Balance\n{imported},45\n")).await;
    let search = "/organizer/search";
    let mut staff = organizer_browser(&show.house);
    let page = staff.get(search).await;
    for (text, target) in [
        (generated, "/organizer/gift-cards/"),
        (imported, "/organizer/gift-cards/"),
        ("6006491234567890:77", "/organizer/gift-cards/"),
        ("Christopher Smith", "/organizer/search?q=Christopher"),
        ("312 555 0199", "/organizer/search?q=312"),
    ] {
        let response = staff.submit(&page, search, &[("q", text)]).await;
        assert!(response.header("location").starts_with(target), "{text}: {response:?}");
    }
    let mut stranger = signed_in_browser(&show.house, STRANGER, &[Role::Organizer]);
    let own_page = stranger.get(search).await;
    assert_shows(&stranger.submit_once(&own_page, search, &[("q", generated)]).await, 200, &["no-matches"]);

    // The phone number was the first of 20 wrong codes.
    for attempt in 10..29 {
        let wrong = format!("60064900000000{attempt}");
        assert_shows(&staff.submit_once(&page, search, &[("q", &wrong)]).await, 200, &["no-matches"]);
    }
    for (text, status) in [(imported, 429), (generated, 303), ("312 555 0100", 302)] {
        assert_eq!(staff.submit_once(&page, search, &[("q", text)]).await.status, status, "{text}");
    }
    show.close().await;
}
