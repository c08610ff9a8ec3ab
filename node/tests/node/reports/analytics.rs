//! Sales analytics through the API, the page and CSV, at every node and after a venue move.

use std::time::{Duration, Instant};

use http_body_util::Full;
use marquee_ledger::reports::sales_totals::UtcOffsets;
use marquee_ledger::{Command, Request};
use marquee_state::accounts::Role;
use marquee_state::catalog::{Action, Actor, CreatedEntity};
use serde_json::{Value, json};

use crate::back_office::{element_text, organizer_browser};
use crate::fixtures::sales_fixture::{
    BUYER, HoldTerms, ORGANIZER, STRANGER, SalesFixture, create_in_catalog, default_offer, default_seat_map,
    event_facts, venue_facts,
};
use crate::fixtures::test_node::build_request;
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::web::pages::{Browser, assert_page, body_text};

const TERMS: HoldTerms = HoldTerms { hold_ms: 600_000, ticket_limit: 0 };

/// Polls until all performances are counted and the report shows `tickets` tickets.
async fn wait_for_report<F: Future<Output = Value>>(read: impl Fn() -> F, tickets: i64) -> Value {
    let deadline = Instant::now() + Duration::from_secs(60);
    loop {
        let reported = read().await;
        if reported["uncounted_performances"] == 0 && reported["currencies"][0]["tickets"] == tickets {
            return reported;
        }
        assert!(Instant::now() < deadline, "timed out waiting for the report: {reported}");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

#[tokio::test]
async fn sales_are_reported_immediately_by_day_event_and_type() {
    let show = SalesFixture::open().await;
    let token = show.bearer(ORGANIZER, &[Role::Organizer]);
    let own = [("authorization", token.as_str())];
    let read = async |query: &str| show.get(&format!("/v1/analytics{query}"), &own).await;
    show.book(&show.hold(&[0, 1]).await, "card_ok").await;
    let first = wait_for_report(|| async { read("").await.json() }, 2).await;
    let dollars = &first["currencies"][0];
    assert_eq!(
        (&dollars["currency"], &dollars["sold"], &dollars["net"]),
        (&json!("USD"), &json!(9_000), &json!(9_000))
    );

    // From here on, every acknowledged sale appears in the report without delay.
    let order = show.book(&show.hold(&[7]).await, "card_ok").await.json();
    show.hold(&[9]).await;
    let reason = json!({"reason": "Ill"});
    let path = format!("/v1/bookings/{}/cancellation", order["id"].as_str().unwrap());
    let given_back = show.post(&path, &own, &reason).await;
    assert!(given_back.status.is_success(), "{given_back:?}");
    let reported = read(&format!("?event={}&currency=usd", show.event)).await.json();
    let dollars = &reported["currencies"][0];
    let figures = ["tickets", "tickets_cancelled", "sold", "refunded", "net"].map(|name| &dollars[name]);
    assert_eq!(figures, [3, 1, 13_500, 4_500, 9_000], "{reported}");
    assert_eq!(dollars["days"].as_array().unwrap().len(), 1);
    assert_eq!(dollars["days"][0]["sold"], 13_500);
    assert_eq!(dollars["events"][0]["id"], show.event.to_string());
    assert_eq!(
        dollars["types"],
        json!([{"category": "BEST", "concession": "adult", "tickets": 2, "amount": 9_000}])
    );
    let holds = &reported["conversion"]["holds"];
    let bought = &reported["conversion"]["bought"];
    assert!(holds.as_u64() > bought.as_u64(), "{reported}");

    // Views by browsers are counted; those by crawlers and scripts are not.
    let person = "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0";
    for agent in [person, person, "Mozilla/5.0 (compatible; Examplebot/2.1)", "curl/8.5"] {
        show.get(&format!("/performances/{}", show.performance), &[("user-agent", agent)]).await;
        show.house.app.views.flush(&show.house.app.replica).await;
    }
    assert_eq!(read("").await.json()["conversion"]["views"], 2);
    assert!(
        body_text(&organizer_browser(&show.house).get("/organizer/analytics").await)
            .contains("data-testid=\"views\">2<")
    );

    // Days are in the venue's time zone, and sales outside the period are excluded.
    let day = dollars["days"][0]["date"].as_str().unwrap().to_owned();
    let same = read(&format!("?from={day}&to={day}")).await.json();
    assert_eq!((&same["from"], &same["currencies"][0]["sold"]), (&json!(day), &json!(13_500)));
    let before = read("?to=2020-01-01").await.json();
    assert_eq!((&before["currencies"][0]["sold"], &before["currencies"][0]["days"]), (&json!(0), &json!([])));
    assert_eq!(read("?currency=EUR").await.json()["currencies"], json!([]));

    for (query, part) in [
        ("?from=tomorrow", "from: enter a date"),
        ("?from=2027-01-02&to=2027-01-01", "to: the last day"),
        ("?event=x", "event: "),
        ("?currency=dollars", "currency: "),
        ("?organizer=x", "organizer: "),
    ] {
        let wrong = read(query).await.assert_problem(400, "invalid-query");
        assert!(wrong["detail"].as_str().unwrap().to_lowercase().starts_with(part), "{wrong}");
    }
    read("?event=evt_00000000000000000000000001").await.assert_problem(404, "unknown-event");
    read(&format!("?organizer={STRANGER}")).await.assert_problem(403, "forbidden");
    show.get("/v1/analytics", &[]).await.assert_problem(401, "unauthenticated");
    let buyer = show.bearer(BUYER, &[]);
    show.get("/v1/analytics", &[("authorization", &buyer)]).await.assert_problem(403, "forbidden");
    let other = show.bearer(STRANGER, &[Role::Organizer]);
    let other = [("authorization", other.as_str())];
    assert_eq!(show.get("/v1/analytics", &other).await.json()["currencies"], json!([]));
    show.get(&format!("/v1/analytics?event={}", show.event), &other).await.assert_problem(403, "forbidden");
    let operator = show.bearer(STRANGER, &[Role::Operator]);
    let operator = [("authorization", operator.as_str())];
    for query in [String::new(), format!("?organizer={ORGANIZER}")] {
        let all = show.get(&format!("/v1/analytics{query}"), &operator).await.json();
        assert_eq!(all["currencies"][0]["sold"], 13_500, "{query}");
    }
    show.close().await;
}

#[tokio::test]
async fn analytics_page_shows_charts_and_exports_csv() {
    let show = SalesFixture::open().await;
    let mut browser = organizer_browser(&show.house);
    let empty = browser.get("/organizer/analytics").await;
    assert_page(&empty, 200, "Sales");
    assert!(body_text(&empty).contains("data-testid=\"nothing-sold\""), "{}", body_text(&empty));
    show.book(&show.hold(&[0, 1]).await, "card_ok").await;
    let token = show.bearer(ORGANIZER, &[Role::Organizer]);
    let own = [("authorization", token.as_str())];
    wait_for_report(|| async { show.get("/v1/analytics", &own).await.json() }, 2).await;

    let all = browser.get("/organizer/analytics").await;
    assert_eq!(["sold", "net", "tickets"].map(|id| element_text(&all, id)), ["$90.00", "$90.00", "2"]);
    assert!(body_text(&all).contains("Harbour Lights") && body_text(&all).contains("data-testid=\"chart\""));
    let of_event = format!("/organizer/analytics?event={}", show.event);
    let event = browser.get(&of_event).await;
    assert_page(&event, 200, "Harbour Lights");
    let heat = body_text(&event).split_once("data-testid=\"heat\"").expect("the hall is drawn").1;
    assert!(heat.contains("shade-4") && heat.contains(">Stalls</th>"), "{heat}");
    let performance = browser.get(&format!("/organizer/analytics?performance={}", show.performance)).await;
    assert_eq!(element_text(&performance, "sold"), "$90.00");
    let other = browser.get(&format!("/organizer/analytics?performance={}", show.other_performance)).await;
    assert!(body_text(&other).contains("data-testid=\"nothing-sold\""), "{}", body_text(&other));

    let wrong = browser.get("/organizer/analytics?from=2027-02-01&to=2027-01-01").await;
    assert!(element_text(&wrong, "sales-fault").contains("before the start date"));
    assert_eq!(browser.get("/organizer/analytics?event=evt_x").await.status, 404);
    let mut stranger = crate::back_office::signed_in_browser(&show.house, STRANGER, &[Role::Organizer]);
    assert_eq!(stranger.get(&of_event).await.status, 403);
    assert_eq!(Browser::new(&show.house).get("/organizer/analytics").await.status, 303);

    let table = async |language: &str| {
        let cookies = format!("marquee_access={}", browser.cookies["marquee_access"]);
        let request = build_request("GET", "/organizer/analytics.csv")
            .header("accept", "text/html")
            .header("accept-language", language)
            .header("cookie", cookies);
        let answer = show.house.send(request.body(Full::default()).unwrap()).await;
        assert_eq!(answer.status, 200, "{answer:?}");
        assert!(answer.header("content-disposition").contains("sales.csv"));
        body_text(&answer).to_owned()
    };
    let english = table("en").await;
    assert!(english.starts_with("\u{feff}Day,Currency,Tickets sold,"), "{english}");
    assert!(english.ends_with(",USD,2,0,90.00,0.00,90.00,0.00,90.00\r\n"), "{english}");
    let german = table("de").await;
    assert!(german.starts_with("\u{feff}Tag;Währung;"), "{german}");
    assert!(german.ends_with(";USD;2;0;90,00;0,00;90,00;0,00;90,00\r\n"), "{german}");
    show.close().await;
}

#[tokio::test]
async fn all_nodes_report_the_same_sales_after_a_venue_move() {
    let trio = ThreeNodeCluster::open().await;
    let on_sale = trio.put_on_sale_in(3, 2).await;
    let buy = async |seat: usize| {
        let wish = json!({"seats": [on_sale.seats[seat]]});
        let path = format!("/v1/performances/{}/holds", on_sale.performance);
        let hold = trio.send(1, "POST", &path, &wish).await.json();
        let body = json!({
            "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"},
            "email": "ada@example.com", "name": "Ada",
        });
        let booked = trio.send(2, "POST", "/v1/bookings", &body).await;
        assert_eq!(booked.status, 201, "{booked:?}");
    };
    let reported_by = async |node: u64, tickets: i64| {
        let read = || async { trio.send(node, "GET", "/v1/analytics", &Value::Null).await.json() };
        wait_for_report(read, tickets).await
    };
    buy(0).await;
    let first = reported_by(1, 1).await;
    for node in 2..=3 {
        assert_eq!(reported_by(node, 1).await, first);
    }
    trio.move_venue(&on_sale, 2).await;
    for node in 1..=3 {
        assert_eq!(reported_by(node, 1).await, first, "sales totals move with the venue");
        assert_eq!(trio.count_matches(node, "Ada").await, 1);
    }
    buy(1).await;
    let second = reported_by(1, 2).await;
    assert_eq!(second["currencies"][0]["sold"], 9_000);
    // The audits compare the totals with the orders.
    trio.audit_ledgers().await;
    trio.close().await;
}

async fn read_report(show: &SalesFixture) -> Value {
    let token = show.bearer(ORGANIZER, &[Role::Organizer]);
    show.get("/v1/analytics", &[("authorization", token.as_str())]).await.json()
}

#[tokio::test]
async fn totals_cover_every_venue_and_event() {
    let mut show = SalesFixture::open().await;
    for number in 0..52 {
        let mut facts = venue_facts(&format!("Cinema {number}"));
        // These two zones never have the same date.
        facts.time_zone = ["Pacific/Kiritimati", "Pacific/Pago_Pago"][number % 2].to_owned();
        let action = Action::CreateVenue { number: None, key: None, facts };
        let CreatedEntity::Venue(venue) = create_in_catalog(&show.house, action).await else { panic!() };
        let action = Action::CreateHall {
            venue,
            key: None,
            name: "Main".to_owned(),
            seat_map: Box::new(default_seat_map()),
        };
        let CreatedEntity::Hall(hall) = create_in_catalog(&show.house, action).await else { panic!() };
        let action = Action::CreateEvents { events: vec![(None, event_facts())] };
        let CreatedEntity::Event(event) = create_in_catalog(&show.house, action).await else { panic!() };
        let offer = default_offer(&TERMS, show.house.app.now_ms());
        let action = Action::CreatePerformance { key: None, event, event_owner: None, hall, offer };
        let CreatedEntity::Performance(id) = create_in_catalog(&show.house, action).await else { panic!() };
        show.performance = id;
        if number >= 26 {
            assert_eq!(show.book(&show.hold(&[0]).await, "card_ok").await.status, 201);
        }
    }
    wait_for_report(|| read_report(&show), 26).await;
    let mut browser = organizer_browser(&show.house);
    let dashboard = browser.get("/organizer").await;
    assert_eq!(element_text(&dashboard, "sales-week"), "$1,170.00");
    assert!(!body_text(&dashboard).contains("sales-partial"));
    for (query, rows, has_link) in [("", 25, true), ("?events=all", 26, false)] {
        let page = browser.get(&format!("/organizer/analytics{query}")).await;
        assert_eq!(body_text(&page).matches("/organizer/analytics?event=").count(), rows);
        assert_eq!(body_text(&page).contains("data-testid=\"all-events\""), has_link);
    }
    show.close().await;
}

#[tokio::test]
async fn ticket_types_follow_a_new_seat_map() {
    let show = SalesFixture::open().await;
    show.book(&show.hold(&[0, 1]).await, "card_ok").await;
    wait_for_report(|| read_report(&show), 2).await;
    let replica = &show.house.app.replica;
    let before = replica.catalog_cache().read().performance(show.performance).cloned().unwrap();
    let mut seat_map = Box::new(default_seat_map());
    let mut offer = default_offer(&TERMS, 0);
    seat_map.categories[0].name = "Premium".to_owned();
    offer.seat_map_version = Some(2);
    offer.schedule = before.schedule;
    for action in [
        Action::PutSeatMap { hall: before.hall, version: None, seat_map },
        Action::UpdatePerformance { performance: before.id, version: None, offer },
    ] {
        let by = Actor { account: ORGANIZER, operator: false };
        replica
            .submit_catalog(None, marquee_state::catalog::ActionRequest { by, action })
            .await
            .unwrap()
            .unwrap();
    }
    show.book(&show.hold(&[2]).await, "card_ok").await;
    assert_eq!(
        read_report(&show).await["currencies"][0]["types"],
        json!([{"category": "Premium", "concession": "adult", "tickets": 3, "amount": 13_500}])
    );
    show.close().await;
}

#[tokio::test]
async fn uncounted_orders_are_included_or_reported_as_missing() {
    let show = SalesFixture::open().await;
    for seat in 0..2 {
        show.book(&show.hold(&[seat]).await, "card_ok").await;
    }
    assert_eq!(wait_for_report(|| read_report(&show), 2).await["is_partial"], false);
    // Other UTC offsets restart the count.
    let count = async |limit: u32| {
        let command =
            Command::CountTurnover { performance: show.performance, clock: UtcOffsets::default(), limit };
        show.house.app.replica.submit_ledger(Request { key: None, command }).await.unwrap().result.unwrap();
    };
    count(1).await;
    let report = read_report(&show).await;
    assert_eq!((&report["is_partial"], &report["uncounted_performances"]), (&json!(true), &json!(1)));
    let mut browser = organizer_browser(&show.house);
    let dashboard = browser.get("/organizer").await;
    assert_eq!(element_text(&browser.get("/organizer/events").await, "revenue"), "$90.00");
    assert!(body_text(&dashboard).contains("sales-partial"));
    assert_eq!(browser.get("/organizer/analytics.csv").await.status, 503);

    count(9).await;
    let dashboard = browser.get("/organizer").await;
    assert_eq!(element_text(&browser.get("/organizer/events").await, "revenue"), "$90.00");
    assert_eq!(read_report(&show).await["currencies"][0]["sold"], 9_000);
    assert!(!body_text(&dashboard).contains("sales-partial"));
    show.close().await;
}
