//! The customer's page, the list of people and the mailing list agree about who is one person.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use marquee_ledger::PerformanceId;
use serde_json::{Value, json};

use super::actions::open_annex;
use super::audiences::{Seed, all_items, buy, download, sell};
use crate::back_office::organizer_browser;
use crate::box_office::{OfficeClient, expect_str, open_till};
use crate::checkout::baskets::add_play;
use crate::checkout::page::assert_shows;
use crate::fixtures::sales_fixture::SalesFixture;
use crate::web::pages::body_text;

const FAMILY: &str = "family@example.com";

/// A person as the test knows them.
struct Person {
    name: &'static str,
    /// The first is the current one.
    emails: Vec<&'static str>,
    /// Each booking with the index of its venue.
    bookings: Vec<(usize, Value)>,
    /// The step at which they last bought.
    last_step: usize,
    /// Whether each venue has taken part in their last merge.
    merged_at: [bool; 2],
}

/// A seller's history at two venues, and the facts that follow from it.
struct History<'s> {
    show: &'s SalesFixture,
    seller: OfficeClient,
    performances: [PerformanceId; 2],
    people: Vec<Person>,
    /// The latest choice on each e-mail address.
    consents: BTreeMap<&'static str, bool>,
    /// The e-mail address of each booking, with the booking.
    sent_to: Vec<(&'static str, Value)>,
}

impl Person {
    fn has_bought_at(&self, venue: usize) -> bool {
        self.bookings.iter().any(|booking| booking.0 == venue)
    }

    fn booking_id(&self) -> &str {
        expect_str(&self.bookings[0].1["id"])
    }
}

impl<'s> History<'s> {
    async fn open(show: &'s SalesFixture) -> Self {
        let (_office, seller, _clerk) = open_till(show).await;
        let annex = expect_str(&open_annex(&seller).await["id"]).parse().unwrap();
        let people = [
            ("Ann Lee", FAMILY),
            ("Bo Lee", FAMILY),
            ("Cy Lee", FAMILY),
            ("Di Ray", "di@example.com"),
            ("Dee Ray", "dee@example.com"),
            ("Ed Roe", "ed@example.com"),
        ];
        let people = people.map(|(name, email)| Person {
            name,
            emails: vec![email],
            bookings: Vec::new(),
            last_step: 0,
            merged_at: [false; 2],
        });
        Self {
            show,
            seller,
            performances: [show.performance, annex],
            people: people.into(),
            consents: BTreeMap::new(),
            sent_to: Vec::new(),
        }
    }

    async fn buy(&mut self, seed: &mut Seed, step: usize) {
        let venue = step % 2;
        let buyer = seed.below(self.people.len() as u64) as usize;
        let person = &mut self.people[buyer];
        // A venue learns of further e-mail addresses only through a merge.
        let known = if person.merged_at[venue] { person.emails.len() } else { 1 };
        let email = person.emails[seed.below(known as u64) as usize];
        let has_consent = seed.below(3) > 0;
        let fields = json!({"name": person.name, "email": email, "marketing_consent": has_consent});
        let booking = buy(self.show, self.performances[venue], fields).await;
        if has_consent {
            self.consents.insert(email, true);
        }
        // Staff give each relative a customer record.
        if email == FAMILY {
            let id = expect_str(&booking["id"]);
            let path = format!("bookings/{id}/customer");
            if self.seller.get(&path).await["customer_name"] == person.name {
                self.seller.send_ok("PATCH", &path, json!({"note": format!("Step {step}")})).await;
            } else {
                self.seller.post(&format!("customers/{id}/move"), json!({})).await;
            }
        }
        self.sent_to.push((email, booking.clone()));
        person.bookings.push((venue, booking));
        person.last_step = step;
    }

    async fn withdraw(&mut self, seed: &mut Seed) {
        let (email, booking) = &self.sent_to[seed.below(self.sent_to.len() as u64) as usize];
        let path = format!("/v1/bookings/{}/consent-withdrawal", expect_str(&booking["id"]));
        let token = [("x-order-token", expect_str(&booking["token"]))];
        assert_eq!(self.show.post(&path, &token, &Value::Null).await.status, 200);
        self.consents.insert(email, false);
        // A withdrawal would win a tie with the next purchase.
        tokio::time::sleep(Duration::from_millis(2)).await;
    }

    async fn merge(&mut self, seed: &mut Seed) {
        let pick = |people: &[Person], seed: &mut Seed| {
            let buyers =
                Vec::from_iter((0..people.len()).filter(|index| !people[*index].bookings.is_empty()));
            buyers[seed.below(buyers.len() as u64) as usize]
        };
        let other = self.people.remove(pick(&self.people, seed));
        let survivor = pick(&self.people, seed);
        let person = &mut self.people[survivor];
        let path = format!("customers/{}/merge", person.booking_id());
        self.seller.post(&path, json!({"customer": other.booking_id()})).await;
        for email in other.emails {
            if !person.emails.contains(&email) {
                person.emails.push(email);
            }
        }
        person.bookings.extend(other.bookings);
        person.last_step = person.last_step.max(other.last_step);
        person.merged_at = [0, 1].map(|venue| person.has_bought_at(venue));
    }

    fn has_consent(&self, email: &str) -> bool {
        self.consents.get(email) == Some(&true)
    }

    /// Returns the people who have bought, at one venue or at any, latest purchase first.
    fn buyers(&self, venue: Option<usize>) -> Vec<&Person> {
        let has_bought = |person: &&Person| {
            person.bookings.iter().any(|booking| venue.is_none_or(|venue| venue == booking.0))
        };
        let mut buyers: Vec<&Person> = self.people.iter().filter(has_bought).collect();
        buyers.sort_by_key(|person| std::cmp::Reverse(person.last_step));
        buyers
    }

    async fn check_rows_and_pages(&self) {
        let items = all_items(&self.seller, "people?q=").await;
        let expected = self.buyers(None);
        assert_eq!(names(&items), Vec::from_iter(expected.iter().map(|person| person.name)));
        let mut staff = organizer_browser(&self.show.house);
        for (item, person) in items.iter().zip(expected) {
            let count = person.bookings.len();
            let spend: i64 =
                person.bookings.iter().map(|booking| booking.1["total"]["amount"].as_i64().unwrap()).sum();
            let totals = [&item["orders"], &item["tickets"], &item["net_spend"][0]["amount"]];
            assert_eq!(totals, [&json!(count), &json!(count), &json!(spend)], "{item}");
            let emails = item["emails"].as_array().unwrap().iter();
            let listed =
                emails.map(|email| (expect_str(&email["email"]), email["marketing_consent"] == true));
            let known = person.emails.iter().map(|email| (*email, self.has_consent(email)));
            assert_eq!(BTreeMap::from_iter(listed), BTreeMap::from_iter(known), "{item}");

            let page =
                staff.get(&format!("/organizer/orders/{}/customer", expect_str(&item["booking_id"]))).await;
            assert_shows(&page, 200, &[person.name, &format!("<span>Bookings</span><span>{count}</span>")]);
            assert_eq!(body_text(&page).matches("data-testid=\"purchase\"").count(), count, "{item}");
        }
    }

    async fn check_audience(&self, venue: Option<usize>) {
        let event = venue.map(|venue| self.show.house.app.selling.performance(self.performances[venue]));
        let filter =
            format!("event_id={}", event.flatten().map(|date| date.event.to_string()).unwrap_or_default());
        let buyers = self.buyers(venue);
        for wanted in [true, false] {
            let items = all_items(&self.seller, &format!("people?{filter}&marketing_consent={wanted}")).await;
            let expected = buyers
                .iter()
                .filter(|person| wanted == person.emails.iter().any(|email| self.has_consent(email)));
            assert_eq!(
                names(&items),
                Vec::from_iter(expected.map(|person| person.name)),
                "{filter} {wanted}"
            );
        }
        let rows = download(self.show, &format!("/organizer/customers.csv?{filter}&consent=yes")).await;
        let mut mailed: Vec<&str> = rows.iter().map(|row| row["email"].as_str()).collect();
        mailed.sort_unstable();
        let emails = BTreeSet::from_iter(buyers.iter().flat_map(|person| person.emails.iter().copied()));
        assert_eq!(
            mailed,
            Vec::from_iter(emails.into_iter().filter(|email| self.has_consent(email))),
            "{filter}"
        );
        for row in &rows {
            let is_user =
                |person: &&Person| person.name == row["name"] && person.emails.contains(&&*row["email"]);
            assert!(buyers.iter().any(is_user), "{filter}: {row:?}");
            assert!(self.people.iter().any(|person| person.name == row["consent_name"]), "{row:?}");
        }
    }
}

fn names(items: &[Value]) -> Vec<&str> {
    items.iter().map(|item| expect_str(&item["name"])).collect()
}

#[tokio::test]
async fn random_histories_agree_with_a_model() {
    let mut has_second_mailbox = false;
    let mut has_shared_mailbox = false;
    for number in 1..=3 {
        let show = SalesFixture::without_webhooks().await;
        let mut history = Box::pin(History::open(&show)).await;
        let mut seed = Seed(number);
        for step in 0..16 {
            Box::pin(history.buy(&mut seed, step)).await;
            if step % 4 == 2 {
                history.withdraw(&mut seed).await;
            }
            if step % 5 == 2 && step > 5 {
                history.merge(&mut seed).await;
            }
            if step % 5 == 0 && step > 0 {
                Box::pin(history.check_rows_and_pages()).await;
                for venue in [None, Some(0), Some(1)] {
                    Box::pin(history.check_audience(venue)).await;
                }
                let buyers = history.buyers(None);
                let mut others = buyers.iter().flat_map(|person| &person.emails[1..]);
                has_second_mailbox |= others.any(|email| history.has_consent(email));
                let relatives = buyers.iter().filter(|person| person.emails.contains(&FAMILY)).count();
                has_shared_mailbox |= relatives > 1 && history.has_consent(FAMILY);
            }
        }
        drop(history);
        show.close().await;
    }
    assert!(has_second_mailbox && has_shared_mailbox, "the seeds must cover both kinds of consent");
}

#[tokio::test]
async fn an_events_audience_has_the_names_of_its_buyers() {
    let show = SalesFixture::without_webhooks().await;
    let (_office, seller, clerk) = open_till(&show).await;
    let play = Box::pin(add_play(&show, "Hamlet", 1, json!({}))).await;
    let other_play = play.trim_start_matches("/performances/").parse().unwrap();
    super::contacts::sell(&show, &clerk, json!({"name": "Postal Buyer", "contact": {"address": "2 Quay"}}))
        .await;
    super::contacts::sell(&show, &clerk, json!({"name": "No Record"})).await;
    buy(&show, show.performance, json!({"name": "Mother", "email": FAMILY, "marketing_consent": true})).await;
    buy(&show, other_play, json!({"name": "Son", "email": FAMILY})).await;

    assert_eq!(names(&all_items(&seller, "people?q=").await), ["Son", "Postal Buyer"]);
    let event = show.house.app.selling.performance(show.performance).unwrap().event;
    let rows = download(&show, &format!("/organizer/customers.csv?event_id={event}")).await;
    let listed = Vec::from_iter(rows.iter().map(|row| [&row["name"], &row["email"], &row["address"]]));
    assert_eq!(listed, [["Mother", FAMILY, ""], ["Postal Buyer", "", "2 Quay"]]);

    // Only the son has a customer record, so his page also shows his mother's order.
    let email = "roe@example.com";
    let son = json!({"name": "Ed Roe", "email": email, "contact": {"address": "7 Mill Lane"}});
    super::contacts::sell(&show, &clerk, son).await;
    buy(&show, other_play, json!({"name": "Flo Roe", "email": email})).await;
    let other_event = show.house.app.selling.performance(other_play).unwrap().event;
    for (event, expected) in
        [(other_event, ["Flo Roe", email, ""]), (event, ["Ed Roe", email, "7 Mill Lane"])]
    {
        let rows = download(&show, &format!("/organizer/customers.csv?event_id={event}")).await;
        assert_eq!([&rows[0]["name"], &rows[0]["email"], &rows[0]["address"]], expected);
    }
    show.close().await;
}

#[tokio::test]
async fn each_user_of_a_placeholder_email_address_has_a_row() {
    let show = SalesFixture::without_webhooks().await;
    let (_office, seller, clerk) = open_till(&show).await;
    let annex = expect_str(&open_annex(&seller).await["id"]).parse().unwrap();
    let placeholder = "none@example.com";
    let mut buyers = vec!["Regular".to_owned()];
    sell(&show, &clerk, &buyers[0], placeholder).await;
    for number in 0..12 {
        let performance = if number % 3 == 0 { show.performance } else { annex };
        buyers.insert(0, format!("Guest {number}"));
        buy(&show, performance, json!({"name": buyers[0], "email": placeholder})).await;
    }
    let items = all_items(&seller, "people?q=").await;
    assert_eq!(names(&items), buyers);
    assert!(items.iter().all(|item| item["orders"] == 1), "{items:?}");
    show.close().await;
}

#[tokio::test]
async fn an_exchange_gives_tickets_but_is_not_a_purchase() {
    let show = SalesFixture::without_webhooks().await;
    let (_office, seller, _clerk) = open_till(&show).await;
    let first = buy(&show, show.performance, json!({"name": "Ann", "email": "ann@example.com"})).await;
    buy(&show, show.performance, json!({"name": "Bo", "email": "bo@example.com"})).await;
    let seat = json!({"selection": {"best_available": {"quantity": 1}}});
    let held = seller.post(&format!("bookings/{}/exchanges", expect_str(&first["id"])), seat).await;
    let checkout =
        json!({"hold_id": held["id"], "hold_token": held["token"], "payment": {"method": "card_ok"}});
    assert_eq!(show.post("/v1/bookings", &[("prefer", "wait=30")], &checkout).await.status, 201);

    let event = show.house.app.selling.performance(show.performance).unwrap().event;
    for list in ["people", "customers"] {
        for filter in [String::new(), event.to_string()] {
            let items = all_items(&seller, &format!("{list}?event_id={filter}")).await;
            assert_eq!(names(&items), ["Bo", "Ann"], "{list} {filter}");
            assert_eq!([&items[1]["orders"], &items[1]["tickets"]], [1, 1], "{list} {filter}");
        }
    }
    show.close().await;
}
