//! The forms and the API for capacities and withheld tickets, and the warning before an edit stops a package's sale.

use marquee_ledger::PerformanceId;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::back_office::{element_text, expect_redirect, invalid_fields, organizer_browser};
use crate::checkout::page::add_performance;
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::pricing::sales_rule_pages::submit;
use crate::web::pages::{body_text, field_value};

async fn call(show: &SalesFixture, method: &str, path: &str, body: &Value) -> TestResponse {
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    Box::pin(show.send(method, path, &[("authorization", bearer.as_str())], body)).await
}

async fn add_date(show: &SalesFixture, starts_at: &str) -> PerformanceId {
    let path = add_performance(show, &json!({"starts_at": starts_at, "shares_hall": true})).await;
    path.trim_start_matches("/performances/").parse().unwrap()
}

async fn hold(show: &SalesFixture, id: PerformanceId, quantity: u32) -> u16 {
    let seats = show.get(&format!("/v1/performances/{id}/seats"), &[]).await.json();
    let body = json!({"areas": [{"area": seats["areas"][0]["id"], "quantity": quantity}]});
    show.post(&format!("/v1/performances/{id}/holds"), &[], &body).await.status.as_u16()
}

fn capacity(show: &SalesFixture, id: PerformanceId) -> u32 {
    show.house.app.selling.area_counts(id).unwrap()[0].capacity
}

#[tokio::test]
async fn every_count_shows_a_performances_own_capacity_and_no_withheld_ticket_as_free() {
    let show = Box::pin(SalesFixture::open()).await;
    let id = show.performance;
    let mut browser = organizer_browser(&show.house);
    assert_eq!(hold(&show, id, 4).await, 201);
    let path = format!("/organizer/performances/{id}/capacity");
    let form = browser.get(&path).await;
    for (field, number) in [("capacity", "3"), ("capacity", ""), ("withheld", "97"), ("withheld", "-1")] {
        assert_eq!(invalid_fields(&submit(&mut browser, &form, &path, &[(field, number)]).await), [field]);
    }
    let saved = submit(&mut browser, &form, &path, &[("capacity", "12"), ("withheld", "5")]).await;
    let page = browser.get(&expect_redirect(&saved)).await;
    assert_eq!([element_text(&page, "withheld"), element_text(&page, "free")], ["5", "13"]);
    assert!(body_text(&page).contains("0 of 22 sold"), "{}", body_text(&page));

    let area = show.seat_map().await["areas"][0].clone();
    assert_eq!([&area["capacity"], &area["free"]], [12, 3]);
    let shown = show.get(&format!("/v1/performances/{id}"), &[]).await.json();
    let availability = &shown["availability"];
    assert_eq!([&availability["capacity"], &availability["free"], &availability["left"]], [22, 13, 13]);
    assert_eq!(show.house.app.selling.performance_details(id).unwrap().hall.latest_map_version(), 1);
    assert_eq!(hold(&show, id, 4).await, 409);

    // A form that was loaded before a comp must not withhold its ticket again.
    let form = browser.get(&path).await;
    let comps = json!({"areas": [{"area": area["id"], "quantity": 2}], "name": "Band", "email": "band@example.com", "reason": "Band"});
    let issued = call(&show, "POST", &format!("/v1/performances/{id}/comps"), &comps).await;
    assert_eq!(issued.status, 201, "{issued:?}");
    expect_redirect(&submit(&mut browser, &form, &path, &[("capacity", "13")]).await);
    let read = call(&show, "PATCH", &format!("/v1/performances/{id}/capacity"), &json!({})).await.json();
    let expected = json!({
        "key": "floor", "name": "Floor", "capacity": 13, "default_capacity": 100, "sold": 2, "held": 4, "withheld": 3, "free": 4,
    });
    assert_eq!(read["areas"], json!([expected]));

    let guests = json!({"text": "Crew, 3", "area": area["id"]});
    let added = call(&show, "POST", &format!("/v1/performances/{id}/guests"), &guests).await;
    assert!(added.status.is_success(), "{added:?}");
    let form = browser.get(&path).await;
    assert!(body_text(&form).contains("name=\"release\""), "{}", body_text(&form));
    expect_redirect(&submit(&mut browser, &form, &path, &[("release", "true")]).await);
    assert_eq!(show.house.app.selling.area_counts(id).unwrap()[0].withheld_with_comps(), 0);
    show.close().await;
}

#[tokio::test]
async fn a_bulk_change_covers_all_upcoming_performances_or_none() {
    let show = Box::pin(SalesFixture::open()).await;
    let mut dates = vec![show.performance];
    // More than the other bulk edits take.
    for minute in 0..201 {
        dates.push(add_date(&show, &format!("2099-12-05T{:02}:{:02}", 10 + minute / 60, minute % 60)).await);
    }
    assert_eq!(hold(&show, dates[201], 5).await, 201);
    let hall = show.house.app.selling.performance(show.performance).unwrap().hall;
    let path = format!("/organizer/events/{}/bulk-edit", show.event);
    let mut browser = organizer_browser(&show.house);
    let form = browser.get(&format!("{path}?change=capacity&upcoming=yes&from=")).await;
    let area = format!("{hall}/floor");

    let refused = submit(&mut browser, &form, &path, &[("area", &area), ("capacity", "4")]).await;
    let fault = element_text(&refused, "fault");
    let when =
        fault.strip_prefix("Enter at least 5, the number of tickets that are sold or held for ").unwrap();
    assert!(when.contains("Dec 5, 2099") && when.contains("1:20 PM") && !when.contains("UTC"), "{when}");
    assert!(dates.iter().all(|id| capacity(&show, *id) == 100));

    let changed = submit(&mut browser, &form, &path, &[("area", &area), ("capacity", "60")]).await;
    assert_eq!(element_text(&changed, "capacity-notice"), "202 performances were changed");
    assert!(dates.iter().all(|id| capacity(&show, *id) == 60));
    assert_eq!(capacity(&show, show.other_performance), 100, "it is in another hall");

    let api = format!("/v1/events/{}/capacity", show.event);
    call(&show, "PATCH", &api, &json!({"withheld": 56})).await.assert_problem(422, "invalid");
    let body = json!({"performance_ids": [show.other_performance], "capacity": 70});
    assert_eq!(call(&show, "PATCH", &api, &body).await.json(), json!({"performances": 1}));
    assert_eq!([show.performance, show.other_performance].map(|id| capacity(&show, id)), [60, 70]);
    show.close().await;
}

#[tokio::test]
async fn an_edit_that_stops_a_package_names_it_first_and_the_list_says_why() {
    let show = Box::pin(SalesFixture::open()).await;
    let second = add_date(&show, "2099-12-05T19:30").await;
    let mut browser = organizer_browser(&show.house);
    let prices = json!([{"category": "floor", "concession": "adult", "amount": 2_500}]);
    let package =
        json!({"name": "Weekend pass", "performance_ids": [show.performance, second], "prices": prices});
    assert_eq!(call(&show, "POST", "/v1/packages", &package).await.status, 201);
    let hall = show.house.app.selling.performance(second).unwrap().hall;
    let mut map = show.get(&format!("/v1/halls/{hall}/seat-map"), &[]).await.json();
    map["sections"][0]["areas"][0]["capacity"] = json!(120);
    map["price_categories"][0]["name"] = json!("Premium");
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let headers = [("authorization", bearer.as_str()), ("if-match", "*")];
    assert_eq!(show.send("PUT", &format!("/v1/halls/{hall}/seat-map"), &headers, &map).await.status, 200);

    let path = format!("/organizer/performances/{second}/edit");
    let form = browser.get(&path).await;
    let without_price = submit(&mut browser, &form, &path, &[("price-1-0", "")]).await;
    let deleted = browser.submit(&form, &format!("/organizer/performances/{second}/deletion"), &[]).await;
    let grid = format!("{hall}@2/adult");
    let version = [("seat_map_version", "2"), ("grid", grid.as_str())];
    let other_version = submit(&mut browser, &form, &path, &version).await;
    for (warned, words) in [
        (&without_price, "Nobody could buy"),
        (&deleted, "would lose a performance"),
        (&other_version, "Nobody could buy"),
    ] {
        assert_eq!(warned.status, 409, "{}", body_text(warned));
        assert!(body_text(warned).contains("Weekend pass") && body_text(warned).contains(words), "{words}");
    }
    assert!(body_text(&browser.get("/organizer/packages").await).contains(">On sale<"));

    let digest = field_value(&other_version, "confirmed_packages");
    let confirmed = [version[0], version[1], ("confirmed_packages", digest.as_str())];
    expect_redirect(&submit(&mut browser, &form, &path, &confirmed).await);
    let list = browser.get("/organizer/packages").await;
    assert!(
        body_text(&list).contains("use different seat map versions")
            && !body_text(&list).contains(">On sale<")
    );

    // The event's other hall has the same key under its first name.
    let event = format!("/organizer/events/{}", show.event);
    let prices = browser.get(&format!("{event}/terms")).await;
    assert!(["Premium / BEST", "BEST / Premium"].iter().any(|row| body_text(&prices).contains(row)));

    let editor = format!("/organizer/halls/{hall}");
    let bulk = format!("{event}/bulk-edit");
    for listing in [&editor, &event] {
        let page = browser.get(listing).await;
        assert_eq!(
            element_text(&page, "outdated-summary"),
            "1 upcoming performance still sells an older seat map."
        );
    }
    let change = browser.get(&format!("{bulk}?change=seat-map&upcoming=yes&outdated_in={hall}")).await;
    let preview = submit(&mut browser, &change, &bulk, &[]).await;
    assert!(body_text(&preview).contains("Capacity: 110 → 130"), "{}", body_text(&preview));
    let changed = submit(&mut browser, &preview, &bulk, &[("confirm", "yes")]).await;
    assert_eq!(element_text(&changed, "bulk-summary"), "1 performance was changed");
    assert_eq!(capacity(&show, show.performance), 120);
    assert!(!body_text(&browser.get(&editor).await).contains("outdated-summary"));
    assert!(body_text(&browser.get("/organizer/packages").await).contains(">On sale<"));

    // A deletion that an order prevents is rejected without a warning about the package.
    show.book(&show.hold(&[0]).await, "card_ok").await;
    for sold in [event, format!("/organizer/performances/{}", show.performance)] {
        let edit = browser.get(&format!("{sold}/edit")).await;
        let refused = browser.submit(&edit, &format!("{sold}/deletion"), &[]).await;
        assert_eq!(refused.status, 409, "{}", body_text(&refused));
        assert!(!body_text(&refused).contains("confirmed_packages"), "{sold}");
    }
    show.close().await;
}
