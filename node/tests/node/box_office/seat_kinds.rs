//! Wheelchair spaces and companion seats, wherever their tickets are named.

use marquee_state::catalog::seat_map::SeatFlags;
use marquee_state::catalog::{Action, ActionRequest, Actor};
use serde_json::{Value, json};

use super::{OfficeClient, expect_str, open_till};
use crate::back_office::organizer_browser;
use crate::fixtures::sales_fixture::{HoldTerms, ORGANIZER, SalesFixture, default_offer, default_seat_map};
use crate::gift_cards::sales::pdf_text;
use crate::imports::orders::upload;
use crate::messaging::transactional_email::{
    first_link, start_with_mail, start_with_mail_settings, wait_for_email,
};
use crate::packages::pages::{IMPORTING, SUBSCRIBERS, Season, post};
use crate::tickets::wallets::providers::MockProviders;
use crate::web::pages::{Browser, body_text};

/// The `seat_kind` and its words for the first three seats of row A.
const KINDS: [Option<(&str, &str)>; 3] =
    [Some(("wheelchair", "wheelchair space")), Some(("companion", "companion seat")), None];

/// Gives the performance a new seat map with wheelchair spaces at A1 and B1, and companion seats at A2 and B2.
async fn mark_seats(show: &SalesFixture) {
    let performance = show.house.app.selling.performance(show.performance).unwrap();
    let mut seat_map = Box::new(default_seat_map());
    for first in [0, 5] {
        seat_map.seats.flags[first] = SeatFlags(SeatFlags::ACCESSIBLE);
        seat_map.seats.flags[first + 1] = SeatFlags(SeatFlags::COMPANION);
    }
    let mut offer = default_offer(&HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, 0);
    offer.seat_map_version = Some(2);
    offer.schedule = performance.schedule;
    apply(show, Action::PutSeatMap { hall: performance.hall, version: None, seat_map }).await;
    apply(show, Action::UpdatePerformance { performance: performance.id, version: None, offer }).await;
}

async fn apply(show: &SalesFixture, action: Action) {
    let command = ActionRequest { by: Actor { account: ORGANIZER, operator: false }, action };
    Box::pin(show.house.app.replica.submit_catalog(None, command)).await.unwrap().unwrap();
}

/// Opens a page, also through the redirect that stores a link's key.
async fn read_page(browser: &mut Browser<'_>, path: &str) -> String {
    let mut page = Box::pin(browser.get(path)).await;
    if page.status.is_redirection() {
        page = Box::pin(browser.follow(&page)).await;
    }
    assert_eq!(page.status, 200, "{path}");
    body_text(&page).to_owned()
}

/// The texts and the API objects that name one ticket, by where they appear.
#[derive(Default)]
struct Mentions {
    texts: Vec<(&'static str, String)>,
    objects: Vec<(&'static str, Value)>,
}

impl Mentions {
    /// Buys a seat, and returns its booking.
    async fn buy(&mut self, show: &SalesFixture, seat: usize, email: &str) -> Value {
        let hold = show.hold(&[seat]).await;
        self.objects.push(("hold", hold["seats"][0].clone()));
        let order = json!({
            "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"}, "email": email,
        });
        let booking = show.post("/v1/bookings", &[("prefer", "wait=30")], &order).await.json();
        self.objects.push(("booking", booking["tickets"][0].clone()));
        booking
    }

    async fn read_as_buyer(&mut self, show: &SalesFixture, wallets: &MockProviders, booking: &Value) {
        let path = format!("/bookings/{}", expect_str(&booking["id"]));
        let token = expect_str(&booking["token"]);
        let mut buyer = Browser::new(&show.house);
        self.texts.push(("booking page", read_page(&mut buyer, &format!("{path}?key={token}")).await));
        for page in ["cancel", "cancel?review=all", "calendar.ics"] {
            let text = read_page(&mut buyer, &format!("{path}/{page}")).await;
            // A calendar file folds long lines.
            self.texts.push((page, text.replace("\r\n ", "")));
        }
        for file in ["tickets.pdf?size=a4", "tickets.pdf?size=receipt"] {
            self.texts.push((file, pdf_text(&buyer.get(&format!("{path}/{file}")).await)));
        }
        let pass = format!("/v1/tickets/{}/ticket.pkpass", expect_str(&booking["tickets"][0]["id"]));
        let pass = wallets.verify_pass(&show.get(&pass, &[("x-order-token", token)]).await);
        for side in ["auxiliaryFields", "backFields"] {
            self.texts.push((side, pass["eventTicket"][side].to_string()));
        }
    }

    async fn read_as_staff(&mut self, show: &SalesFixture, clerk: &OfficeClient, booking: &Value) {
        let id = expect_str(&booking["id"]);
        let mut seller = organizer_browser(&show.house);
        self.texts.push(("order page", read_page(&mut seller, &format!("/organizer/orders/{id}")).await));
        let export = format!("/organizer/performances/{}/orders.csv", show.performance);
        let export = read_page(&mut seller, &export).await;
        let row = export.lines().find(|row| row.starts_with(id)).unwrap();
        let cell = row.rsplit(',').nth(1).filter(|cell| !cell.is_empty());
        self.objects.push(("export", json!({"seat_kind": cell})));

        let search =
            format!("offices/{}/bookings?q={}", show.performance.office(), expect_str(&booking["number"]));
        let found = clerk.get(&search).await["items"][0].take();
        self.texts.push(("till's purchase", found["purchase_details"].to_string()));
        let scan = json!({"code": booking["tickets"][0]["code"], "performance_ids": [show.performance]});
        let scanned = clerk.post("checkins", scan).await["ticket"].take();
        for (place, ticket) in [("till", found["tickets"][0].clone()), ("scan", scanned)] {
            self.texts.push((place, ticket["kind"].to_string()));
            self.objects.push((place, ticket));
        }
    }

    /// Returns the mentions that lack the ticket's kind, or have another.
    fn faults(&self, kind: Option<(&str, &str)>) -> Vec<String> {
        let mut faults = Vec::new();
        for (place, text) in &self.texts {
            let text = text.to_lowercase().split_whitespace().collect::<Vec<_>>().join(" ");
            let named: Vec<_> = KINDS.into_iter().flatten().filter(|kind| text.contains(kind.1)).collect();
            if named != kind.as_slice() {
                faults.push(format!("{place} names {named:?} instead of {kind:?}"));
            }
        }
        for (place, object) in &self.objects {
            if !object.is_object() || object["seat_kind"].as_str() != kind.map(|kind| kind.0) {
                faults.push(format!("{place} has {object} instead of {kind:?}"));
            }
        }
        faults
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_kind_is_marked_wherever_its_ticket_is_named() {
    let wallets = MockProviders::start("1h").await;
    let (show, catcher) = Box::pin(start_with_mail_settings(wallets.settings())).await;
    mark_seats(&show).await;
    // The performance keeps its version of the map.
    let hall = show.house.app.selling.performance(show.performance).unwrap().hall;
    apply(&show, Action::PutSeatMap { hall, version: None, seat_map: Box::new(default_seat_map()) }).await;
    let (_office, _organizer, clerk) = open_till(&show).await;
    let mut faults = Vec::new();
    for (seat, kind) in KINDS.into_iter().enumerate() {
        let mut mentions = Mentions::default();
        let buyer = format!("buyer{seat}@example.com");
        let booking = Box::pin(mentions.buy(&show, seat, &buyer)).await;
        let confirmation = wait_for_email(&catcher, &buyer, "Your tickets: Harbour Lights").await;
        mentions.texts.push(("confirmation", confirmation));
        Box::pin(mentions.read_as_buyer(&show, &wallets, &booking)).await;

        let friend = format!("friend{seat}@example.com");
        let transfer = format!("/v1/tickets/{}/transfer", expect_str(&booking["tickets"][0]["id"]));
        let token = [("x-order-token", expect_str(&booking["token"]))];
        show.post(&transfer, &token, &json!({"email": friend, "name": "Gus"})).await;
        let offer = wait_for_email(&catcher, &friend, "A ticket for you: Harbour Lights").await;
        let page = read_page(&mut Browser::new(&show.house), &first_link(&offer)).await;
        mentions.texts.extend([("transfer e-mail", offer), ("transfer page", page)]);

        Box::pin(mentions.read_as_staff(&show, &clerk, &booking)).await;
        faults.extend(mentions.faults(kind));
    }
    assert!(faults.is_empty(), "{faults:#?}");

    let mut guest = Browser::new(&show.house);
    let path = format!("/performances/{}", show.performance);
    let page = guest.get(&path).await;
    let held =
        guest.submit(&page, &format!("{path}/hold"), &[("quantity", "2"), ("accessible", "yes")]).await;
    let checkout = read_page(&mut guest, held.header("location")).await;
    assert!(
        checkout.contains("BEST, wheelchair space") && checkout.contains("BEST, companion seat"),
        "{checkout}"
    );
    show.close().await;
}

#[tokio::test]
async fn renewals_and_the_subscriber_list_mark_the_kinds() {
    let (show, catcher) = Box::pin(start_with_mail()).await;
    mark_seats(&show).await;
    let season = Box::pin(Season::new(&show, json!({}))).await;
    let package = Box::pin(season.create(&IMPORTING)).await;
    season.import(&package, "", SUBSCRIBERS).await;
    let mut seller = organizer_browser(&show.house);
    let renewals = format!("/organizer{package}/renewals");
    post(&mut seller, &renewals, &[("step", "invite")]).await;
    let invitation = wait_for_email(&catcher, "ada@example.com", "Renew your seats: Fridays").await;
    let page = read_page(&mut Browser::new(&show.house), &first_link(&invitation)).await;
    for text in [invitation, page, read_page(&mut seller, &renewals).await] {
        assert!(
            text.contains("seat 1 (wheelchair space)") && text.contains("seat 2 (companion seat)"),
            "{text}"
        );
    }
    let download = read_page(&mut seller, &format!("/organizer{package}/subscribers.csv")).await;
    let cells =
        r#","Stalls, row A, seat 1; Stalls, row A, seat 2",,"Stalls, row A, seat 1","Stalls, row A, seat 2""#;
    assert!(download.lines().any(|row| row.ends_with(cells)), "{download}");
    show.close().await;
}

#[tokio::test]
async fn staff_list_the_sold_and_reserved_seats_and_the_export_imports_again() {
    let mut show = Box::pin(SalesFixture::without_webhooks()).await;
    // These seats are sold before the map marks them.
    let mut bookings = Vec::new();
    for seats in [[0, 3].as_slice(), &[2], &[1]] {
        bookings.push(show.book(&show.hold(seats).await, "card_ok").await.json()["id"].take());
    }
    mark_seats(&show).await;
    let (office, organizer, clerk) = open_till(&show).await;
    for (seat, name) in [(5, "Wanda"), (7, "Sam")] {
        let reservation = json!({"selection": {"seats": [show.seat_id(seat).await]}, "name": name});
        clerk.post(&format!("performances/{}/reservations", show.performance), reservation).await;
    }
    let list =
        format!("offices/{office}/bookings?performance_id={}&accessible=true&limit=1", show.performance);
    let usher = json!({"name": "North", "duty": "scanner", "may_search": true});
    let usher = organizer.set_up_device(office, usher).await;
    let first = usher.get(&list).await;
    let second = usher.get(&format!("{list}&cursor={}", expect_str(&first["next"]))).await;
    assert_eq!([&first["items"][0]["id"], &second["items"][0]["id"]], [&bookings[0], &bookings[2]]);
    assert_eq!((&second["next"], &second["reservations"]), (&Value::Null, &json!([])));
    let [reservation] = &first["reservations"].as_array().unwrap()[..] else { panic!("{first}") };
    assert_eq!(reservation["name"], "Wanda");
    assert_eq!(reservation["places"][0]["seat_kind"], "wheelchair");

    let export = format!("/organizer/performances/{}/orders.csv", show.performance);
    let export = read_page(&mut organizer_browser(&show.house), &export).await;
    let export = export.replace(&show.performance.to_string(), &show.other_performance.to_string());
    show.performance = show.other_performance;
    // The import asks what the order status `booked` means, unless that column is left out.
    let preview = upload(&show, "dry_run=true&columns=%7B%22order_status%22:%22%22%7D", &export).await;
    assert!(preview["error_count"] == 0 && preview["tickets"]["new"] == 4, "{preview}");
    show.close().await;
}
