//! The filters and details of the customer list, and the withdrawals of consent.

use std::collections::{BTreeMap, BTreeSet};

use marquee_ledger::{EventId, PerformanceId};
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::back_office::organizer_browser;
use crate::box_office::{OfficeClient, best_seats_sale, expect_str, open_till, till_path};
use crate::checkout::baskets::add_play;
use crate::checkout::page::assert_shows;
use crate::fixtures::sales_fixture::{STRANGER, SalesFixture};
use crate::imports::orders::upload;
use crate::web::pages::body_text;

type CsvRow = BTreeMap<String, String>;

/// A linear congruential generator.
pub(super) struct Seed(pub(super) u64);

impl Seed {
    pub(super) fn below(&mut self, end: u64) -> u64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % end
    }

    fn email(&mut self) -> String {
        format!("person{}@example.com", self.below(14))
    }
}

/// Books one seat online, with further fields of the request.
pub(crate) async fn buy(show: &SalesFixture, performance: PerformanceId, mut fields: Value) -> Value {
    fields["performance_id"] = json!(performance);
    fields["best_available"] = json!({"quantity": 1});
    fields["payment"] = json!({"method": "card_ok"});
    let path = format!("/v1/events/{}/bookings", event_of(show, performance));
    let booked = show.post(&path, &[("prefer", "wait=30")], &fields).await;
    assert_eq!(booked.status, 201, "{booked:?}");
    booked.json()
}

/// Sells one seat at the till to a customer with a note. Returns the booking's id.
pub(crate) async fn sell(show: &SalesFixture, clerk: &OfficeClient, name: &str, email: &str) -> String {
    let mut sale = best_seats_sale(show.performance, 1);
    sale["name"] = json!(name);
    sale["email"] = json!(email);
    sale["contact"] = json!({"note": format!("About {name}")});
    let till_transactions = till_path(show.performance.office(), "/trades");
    expect_str(
        &clerk.post(&till_transactions, json!({"sale": sale, "tender": "cash"})).await["booking"]["id"],
    )
    .to_owned()
}

fn event_of(show: &SalesFixture, performance: PerformanceId) -> EventId {
    show.house.app.selling.performance(performance).unwrap().event
}

pub(super) async fn download(show: &SalesFixture, path: &str) -> Vec<CsvRow> {
    let response = organizer_browser(&show.house).get(path).await;
    assert_shows(&response, 200, &[]);
    let text = body_text(&response).trim_start_matches('\u{feff}');
    csv::Reader::from_reader(text.as_bytes()).deserialize().map(Result::unwrap).collect()
}

/// Follows the cursors through pages of three items.
pub(crate) async fn all_items(seller: &OfficeClient, path: &str) -> Vec<Value> {
    let mut items = Vec::new();
    let mut cursor = String::new();
    loop {
        let page = seller.get(&format!("{path}&limit=3{cursor}")).await;
        items.extend(page["items"].as_array().unwrap().clone());
        let Some(next) = page["next"].as_str() else { return items };
        cursor = format!("&cursor={next}");
    }
}

async fn add_series(seller: &OfficeClient, name: &str, dates: [PerformanceId; 2]) -> String {
    let prices = json!([{"category": "best", "concession": "adult", "amount": 6_000}]);
    let series =
        seller.post("packages", json!({"name": name, "performance_ids": dates, "prices": prices})).await;
    expect_str(&series["id"]).to_owned()
}

/// Imports old orders, and then sells and cancels at random. Returns the e-mail addresses that have consented.
async fn sell_at_random(
    show: &SalesFixture,
    seller: &OfficeClient,
    clerk: &OfficeClient,
    plays: [PerformanceId; 2],
    packages: &[String],
) -> BTreeSet<String> {
    let mut seed = Seed(165);
    let mut lines = vec!["order,seat,price,status,email,order_date,order_time".to_owned()];
    for (number, seat) in ["A1", "A2", "A3", "A4", "A5", "B1", "B2", "B3", "B4", "B5"].into_iter().enumerate()
    {
        lines.push(format!(
            "{},{seat},45,paid,{},2020-03-0{},12:00",
            number + 1,
            seed.email(),
            1 + seed.below(6)
        ));
    }
    upload(show, "", &lines.join("\n")).await;
    let mut consenting = BTreeSet::new();
    for step in 0..12 {
        let email = seed.email();
        if step % 3 == 0 {
            let series = json!({"package_id": packages[step % 2], "dates": [best_seats_sale(plays[0], 1)]});
            let basket = json!({"sale": {"packages": [series], "name": "Kim", "email": email}});
            let till_transactions = till_path(show.performance.office(), "/trades");
            clerk.post(&till_transactions, json!({"basket": basket, "tender": "cash"})).await;
            continue;
        }
        let has_consent = seed.below(2) == 0;
        consenting.extend(has_consent.then(|| email.clone()));
        let buyer = json!({"email": email, "name": "Kim", "marketing_consent": has_consent});
        let booking = buy(show, plays[step % 2], buyer).await;
        if seed.below(3) == 0 {
            seller.post(&format!("bookings/{}/cancellation", expect_str(&booking["id"])), json!({})).await;
        }
    }
    consenting
}

#[tokio::test]
async fn filters_equal_a_recomputation_from_the_order_export() {
    let show = SalesFixture::without_webhooks().await;
    let (_office, seller, clerk) = open_till(&show).await;
    let mut plays = [show.performance; 2];
    for (index, (title, day)) in [("Hamlet", 1), ("Medea", 2)].into_iter().enumerate() {
        let path = Box::pin(add_play(&show, title, day, json!({}))).await;
        plays[index] = path.trim_start_matches("/performances/").parse().unwrap();
    }
    let packages =
        [add_series(&seller, "Fridays", plays).await, add_series(&seller, "Matinees", plays).await];
    let consenting = Box::pin(sell_at_random(&show, &seller, &clerk, plays, &packages)).await;
    let orders = download(&show, "/organizer/orders.csv?per=order").await;
    assert_eq!(orders.iter().filter(|order| order["placed_at"].starts_with("2020")).count(), 10);
    assert!(orders.iter().any(|order| order["valid_tickets"] == "0"));

    let holds = |email: &str, column: &str, wanted: &str| {
        let mut valid =
            orders.iter().filter(|order| order["buyer_email"] == email && order["valid_tickets"] != "0");
        wanted.is_empty()
            || valid.any(|order| order[column] == wanted || (wanted == "any" && !order[column].is_empty()))
    };
    let mut last_days = BTreeMap::<&str, &str>::new();
    for order in &orders {
        let last = last_days.entry(&order["buyer_email"]).or_default();
        *last = (*last).max(&order["placed_at"][..10]);
    }
    let event =
        |performance: PerformanceId| (event_of(&show, performance).to_string(), performance.to_string());
    let events = [(String::new(), String::new()), event(show.performance), event(plays[1])];
    let mut results = BTreeSet::new();
    for (event, performance) in &events {
        for (package, name) in [("", ""), ("any", "any"), (packages[1].as_str(), "Matinees")] {
            for (from, to) in [("", ""), ("2020-03-03", ""), ("", "2020-03-04"), ("2020-03-02", "2020-03-05")]
            {
                for consent in [None, Some(true), Some(false)] {
                    let mut expected = last_days.clone();
                    expected.retain(|email, day| {
                        holds(email, "performance", performance)
                            && holds(email, "package", name)
                            && *day >= from
                            && (to.is_empty() || *day <= to)
                            && consent.is_none_or(|wanted| wanted == consenting.contains(*email))
                    });
                    let expected: Vec<&str> = expected.into_keys().collect();
                    let query = format!(
                        "event_id={event}&package_id={package}&last_purchase_from={from}&last_purchase_to={to}"
                    );
                    let api =
                        consent.map(|wanted| format!("&marketing_consent={wanted}")).unwrap_or_default();
                    let items = all_items(&seller, &format!("customers?{query}{api}")).await;
                    let mut listed: Vec<&str> = items.iter().map(|item| expect_str(&item["email"])).collect();
                    listed.sort_unstable();
                    assert_eq!(listed, expected, "{query}{api}");
                    results.insert(expected);
                }
            }
        }
    }
    assert!(results.len() >= 20, "the seed must tell the filters apart: {results:?}");

    // The page finds an event by its title, and its downloads keep the filters.
    let page = organizer_browser(&show.house).get("/organizer/customers?title=med&package_id=any").await;
    let file = format!("/organizer/customers.csv?event_id={}&package_id=any&", events[2].0);
    assert_shows(&page, 200, &[&file.replace('&', "&#38;"), "Matinees"]);
    let subscribers = last_days.keys().filter(|email| holds(email, "package", "any")).count();
    assert_eq!(body_text(&page).matches("data-testid=\"customer\"").count(), subscribers);
    assert_eq!(download(&show, &file).await.len(), subscribers);
    for query in ["event_id=1", "package_id=all", "last_purchase_from=2020-03-02&last_purchase_to=2020-03-01"]
    {
        seller
            .send("GET", &format!("customers?{query}"), Value::Null)
            .await
            .assert_problem(400, "invalid-query");
    }
    show.close().await;
}

#[tokio::test]
async fn a_shared_email_address_is_listed_with_only_its_last_buyers_details() {
    let show = SalesFixture::without_webhooks().await;
    let (_office, seller, clerk) = open_till(&show).await;
    let family = "family@example.com";
    sell(&show, &clerk, "Ann Lee", family).await;
    // Until the e-mail address is known to be shared, another name is taken for another spelling.
    buy(&show, show.performance, json!({"email": family, "name": "A. Lee"})).await;
    assert_eq!(seller.get("customers").await["items"][0]["contact"]["note"], "About Ann Lee");
    sell(&show, &clerk, "Bo Lee", family).await;
    sell(&show, &clerk, "Cy Lee", family).await;
    for (name, note) in [("Bo Lee", "About Bo Lee"), ("Di Lee", "")] {
        buy(&show, show.performance, json!({"email": family, "name": name})).await;
        let rows = download(&show, "/organizer/customers.csv").await;
        // An order under a further name belongs to the oldest customer.
        let person = if note.is_empty() { "Ann Lee" } else { name };
        assert_eq!((rows.len(), rows[0]["name"].as_str()), (3, person));
        assert_eq!(rows[0]["note"], format!("About {person}"));
        let items = all_items(&seller, "customers?q=").await;
        assert_eq!((items.len(), &items[0]["name"]), (1, &json!(name)));
        assert_eq!(items[0]["contact"]["note"], note);
    }
    buy(&show, show.performance, json!({"email": family, "name": "Bo Lee", "marketing_consent": true})).await;
    let last = buy(&show, show.performance, json!({"email": family, "name": "Cy Lee"})).await;
    let rows = download(&show, "/organizer/customers.csv?consent=yes").await;
    assert_eq!(rows.len(), 1);
    assert_eq!((rows[0]["name"].as_str(), rows[0]["consent_name"].as_str()), ("Cy Lee", "Bo Lee"));
    let page = format!("/organizer/orders/{}/customer", expect_str(&last["id"]));
    assert_shows(&organizer_browser(&show.house).get(&page).await, 200, &["Bo Lee gave this consent"]);
    show.close().await;
}

#[tokio::test]
async fn withdrawals_list_every_consent_that_has_ended_and_no_erased_email_address() {
    let show = SalesFixture::without_webhooks().await;
    let (_office, seller, _clerk) = open_till(&show).await;
    let consent =
        |name: &str| json!({"email": format!("{name}@example.com"), "name": name, "marketing_consent": true});
    let mut bookings = BTreeMap::new();
    for name in ["twice", "twice", "returns", "erased", "both", "handed", "stays"] {
        bookings.insert(name, buy(&show, show.performance, consent(name)).await);
    }
    let mailing_list = download(&show, "/organizer/customers.csv?consent=yes").await;
    for (name, action) in [
        ("twice", "consent-withdrawal"),
        ("returns", "consent-withdrawal"),
        ("erased", "erasure"),
        ("both", "consent-withdrawal"),
        ("both", "erasure"),
    ] {
        let path = format!("/v1/bookings/{}/{action}", expect_str(&bookings[name]["id"]));
        let token = [("x-order-token", expect_str(&bookings[name]["token"]))];
        assert_eq!(show.post(&path, &token, &Value::Null).await.status, 200);
    }
    buy(&show, show.performance, consent("returns")).await;
    let handed = format!("bookings/{}", expect_str(&bookings["handed"]["id"]));
    seller
        .send_ok(
            "PATCH",
            &handed,
            json!({"email": "other@example.com", "handover": true, "reason": "Resold"}),
        )
        .await;

    let rows = download(&show, "/organizer/customers/withdrawals.csv?since=2020-01-01").await;
    let listed: Vec<_> = rows.iter().map(|row| (row["email"].as_str(), row["reason"].as_str())).collect();
    assert_eq!(
        listed,
        [("twice@example.com", "withdrawn"), ("", "removed"), ("", "removed"), ("", "removed")]
    );
    let remaining = mailing_list.iter().filter(|contact| {
        !rows
            .iter()
            .any(|row| row["email"] == contact["email"] || row["booking_id"] == contact["consent_booking_id"])
    });
    let remaining: Vec<&str> = remaining.map(|contact| contact["email"].as_str()).collect();
    assert_eq!(remaining, ["stays@example.com", "returns@example.com"]);

    let items = all_items(&seller, "consent-withdrawals?since=").await;
    assert_eq!((items.len(), &items[3]["email"]), (4, &Value::Null));
    let since = format!("consent-withdrawals?since={}", expect_str(&items[3]["at"]));
    assert_eq!(all_items(&seller, &since).await.last(), items.last());
    assert!(all_items(&seller, "consent-withdrawals?since=2099-01-01").await.is_empty());
    seller
        .send("GET", "consent-withdrawals?since=3.5", Value::Null)
        .await
        .assert_problem(400, "invalid-query");
    let stranger = show.bearer(STRANGER, &[Role::Organizer]);
    let others = show.get("/v1/consent-withdrawals", &[("authorization", &stranger)]).await;
    assert_eq!(others.json()["items"], json!([]));
    show.close().await;
}
