//! The one-page form for an event without seats, and changing its capacity.

use marquee_ledger::{EventId, PerformanceId};
use marquee_state::accounts::Role;
use serde_json::json;

use crate::back_office::{element_text, expect_redirect, invalid_fields, override_fields, signed_in_browser};
use crate::fixtures::sales_fixture::{STRANGER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::pricing::sales_rule_pages::submit;
use crate::web::pages::{body_text, field_value};

const PATH: &str = "/organizer/events/new-standing";
const NIGHT: [(&str, &str); 3] =
    [("title", "Techno Night"), ("starts_at", "2099-05-01T22:00"), ("price-0-0", "15")];
const PLACE: [(&str, &str); 3] = [("name", "The Cellar"), ("city", "Chicago"), ("capacity", "200")];

/// Returns the performance of the event that a submission published.
fn published(show: &SalesFixture, response: &TestResponse) -> PerformanceId {
    let event: EventId = expect_redirect(response).split(['/', '?']).nth(3).unwrap().parse().unwrap();
    let catalog = show.house.app.replica.catalog_cache().read();
    assert!(catalog.event(event).is_some(), "the event is published");
    catalog.performances_of(event).next().unwrap().id
}

/// Counts the club's venues, halls, events and performances.
fn counts(show: &SalesFixture) -> [u64; 4] {
    let usage = show.house.app.replica.catalog_cache().read().usage(STRANGER);
    [usage.venues, usage.halls, usage.events, usage.performances]
}

#[tokio::test]
async fn one_form_publishes_a_night_and_later_nights_reuse_its_place() {
    let show = Box::pin(SalesFixture::open()).await;
    let mut browser = signed_in_browser(&show.house, STRANGER, &[Role::Organizer]);
    let form = browser.get(PATH).await;
    let open = body_text(&form).split_once("\"standing-form\"").unwrap().1.split_once("<details").unwrap().0;
    assert_eq!(open.matches(" class=\"input\"").count(), 9, "{open}");

    let first = [NIGHT.as_slice(), PLACE.as_slice(), &[("tax-rate_percent", "10")]].concat();
    let wrong =
        [("title", ""), ("starts_at", "soon"), ("name", ""), ("capacity", "0"), ("price-0-0", "much")];
    let refused = submit(&mut browser, &form, PATH, &override_fields(&first, &wrong)).await;
    assert_eq!(invalid_fields(&refused), wrong.map(|(name, _value)| name));
    assert_eq!(counts(&show), [0; 4]);

    // `submit` sends each accepted form twice.
    published(&show, &submit(&mut browser, &form, PATH, &first).await);
    assert_eq!(counts(&show), [1; 4]);

    for title in ["Another Night", "Techno Night"] {
        let form = browser.get(PATH).await;
        let clash = submit(&mut browser, &form, PATH, &override_fields(&NIGHT, &[("title", title)])).await;
        assert_eq!(invalid_fields(&clash), ["starts_at"], "{title}");
        assert_eq!(counts(&show), [1; 4], "{title}");
    }
    let form = browser.get(PATH).await;
    let later = override_fields(&NIGHT, &[("starts_at", "2099-05-08T22:00")]);
    let id = published(&show, &submit(&mut browser, &form, PATH, &later).await);
    assert_eq!(counts(&show), [1, 1, 2, 2]);
    let performance = show.house.app.selling.performance(id).unwrap();
    assert_eq!((performance.sale.currency.code(), performance.sale.prices[0].amount), ("USD", 1_500));
    assert_eq!(performance.sale.rules().tax.unwrap().rate.to_string(), "10");
    show.close().await;
}

#[tokio::test]
async fn a_museum_continues_to_its_time_slots_and_gets_no_label() {
    let show = Box::pin(SalesFixture::open()).await;
    let mut browser = signed_in_browser(&show.house, STRANGER, &[Role::Organizer]);
    let form = browser.get(PATH).await;
    let fields = [NIGHT.as_slice(), PLACE.as_slice(), &[("kind", "other"), ("repeat", "yes")]].concat();
    let refused =
        submit(&mut browser, &form, PATH, &override_fields(&fields, &[("venue_kind", "zoo")])).await;
    assert_eq!(invalid_fields(&refused)[0], "venue_kind");
    let response = submit(&mut browser, &form, PATH, &fields).await;
    let details = show.house.app.selling.performance_details(published(&show, &response)).unwrap();
    let event = format!("/organizer/events/{}", details.event.id);
    assert_eq!(expect_redirect(&response), format!("{event}/series"));
    for path in [event.clone(), "/organizer/venues".to_owned(), format!("/venues/{}", details.venue.id)] {
        let page = browser.get(&path).await;
        assert!(body_text(&page).contains("<p class=\"eyebrow\"></p>"), "{path}");
    }

    // One date needs no filter or bulk actions.
    let page = browser.get(&event).await;
    let tools = ["dates-filter", "bulk-selected", "form=\"bulk\""];
    assert_eq!(tools.map(|tool| body_text(&page).contains(tool)), [false; 3]);
    show.close().await;
}

#[tokio::test]
async fn capacity_changes_for_one_night_and_covers_its_held_tickets() {
    let show = Box::pin(SalesFixture::open()).await;
    let mut browser = signed_in_browser(&show.house, STRANGER, &[Role::Organizer]);
    let form = browser.get(PATH).await;
    let first = published(&show, &submit(&mut browser, &form, PATH, &[NIGHT, PLACE].concat()).await);
    let form = browser.get(PATH).await;
    let smaller = override_fields(&NIGHT, &[("starts_at", "2099-05-08T22:00"), ("capacity", "80")]);
    let second = published(&show, &submit(&mut browser, &form, PATH, &smaller).await);
    let selling = &show.house.app.selling;
    let free = || [first, second].map(|id| selling.ledger_performance(id).unwrap().unwrap().areas[0].free);
    assert_eq!(free(), [200, 80]);

    let area =
        selling.seat_map(&selling.performance(first).unwrap()).unwrap().id_prefix().area_id(0).to_string();
    let hold = json!({"areas": [{"area": area, "quantity": 4}]});
    assert_eq!(show.post(&format!("/v1/performances/{first}/holds"), &[], &hold).await.status, 201);
    let path = format!("/organizer/performances/{first}/edit");
    let form = browser.get(&path).await;
    assert_eq!(invalid_fields(&submit(&mut browser, &form, &path, &[("capacity", "3")]).await), ["capacity"]);
    expect_redirect(&submit(&mut browser, &form, &path, &[("capacity", "250")]).await);
    assert_eq!(free(), [246, 80]);
    let hall = selling.performance_details(first).unwrap().hall;
    assert_eq!(hall.latest_map_version(), 1, "the hall's default has not changed");

    let path = format!("/organizer/halls/{}/capacity", hall.id);
    let form = browser.get(&path).await;
    let kept = submit(&mut browser, &form, &path, &[("capacity", "300")]).await;
    assert!(element_text(&kept, "capacity-notice").ends_with("Existing performances keep theirs."));
    let form = browser.get(&path).await;
    let too_low = submit(&mut browser, &form, &path, &[("capacity", "3"), ("apply", "true")]).await;
    assert_eq!(invalid_fields(&too_low), ["capacity"]);
    let form = browser.get(&path).await;
    assert_eq!((field_value(&form, "capacity").as_str(), free()), ("300", [246, 80]));
    assert_eq!(submit(&mut browser, &form, &path, &[("apply", "true")]).await.status, 200);
    assert_eq!(free(), [296, 300]);
    show.close().await;
}
