//! The table's rows: one venue in a two-node cluster, with a performance for each reason.

use http_body_util::Full;
use marquee_config::{Mail, MailServer};
use marquee_http::App;
use marquee_ledger::catalog::layout::SeatKind;
use marquee_ledger::command::Secret as LedgerSecret;
use marquee_ledger::orders::order::{Buyer, OrderStatus};
use marquee_ledger::waitlist::Party;
use marquee_ledger::{EventId, HallId, PerformanceId, VenueId};
use marquee_mail::MailCatcher;
use marquee_outbound::Secret;
use marquee_payments::sandbox::{DEFAULT_API_KEY, SandboxOptions, Server};
use marquee_replication::GroupId;
use marquee_state::catalog::entity::PriceCategory;
use marquee_state::catalog::seat_map::SeatFlags;
use marquee_state::catalog::{Action, CreatedEntity, SeatMap};
use serde_json::{Value, json};
use tokio::net::TcpListener;

use super::Reason;
use crate::fixtures::sales_fixture;
use crate::fixtures::test_cluster::TestCluster;
use crate::fixtures::test_node::{build_request, send};
use crate::web::pages::{Browser, body_text};

/// The node without a replica of the venue.
pub(super) const REMOTE: u64 = 1;
/// The venue's home node.
pub(super) const HOME: u64 = 2;
/// The stalls are the first seats. Two on the balcony follow, and then a wheelchair space and its companion seat.
const STALLS: usize = 40;

pub(super) struct Theater {
    pub(super) cluster: TestCluster,
    pub(super) venue: VenueId,
    /// Seat ids in seat map order.
    pub(super) seats: Vec<String>,
    /// A booking that can be exchanged for any performance.
    pub(super) booking: String,
    hall: HallId,
    floor: Value,
    /// A performance with free seats, which completes every package.
    other_date: PerformanceId,
    sandbox: Server,
    _catcher: MailCatcher,
}

pub(super) struct Show {
    pub(super) reason: Reason,
    pub(super) title: String,
    pub(super) event: EventId,
    pub(super) performance: PerformanceId,
    pub(super) package: String,
}

impl Theater {
    pub(super) async fn open() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let sandbox = Server::start(listener, SandboxOptions::new(Secret::new(DEFAULT_API_KEY))).unwrap();
        let catcher = MailCatcher::start().await.unwrap();
        let servers = vec![MailServer { url: catcher.smtp_url(), ..MailServer::default() }];
        let mail = Mail { from: "tickets@example.com".to_owned(), servers, ..Mail::default() };
        let cluster = TestCluster::with_mail(2, 1, sandbox.base_url(), mail).await;
        let number = Some(cluster.place_venue(REMOTE, GroupId(HOME)).await);
        let action =
            Action::CreateVenue { number, key: None, facts: sales_fixture::venue_facts("Fox Theater") };
        let CreatedEntity::Venue(venue) = cluster.create_in_catalog(REMOTE, action).await else { panic!() };
        let action =
            Action::CreateHall { venue, key: None, name: "Main".to_owned(), seat_map: Box::new(seat_map()) };
        let CreatedEntity::Hall(hall) = cluster.create_in_catalog(REMOTE, action).await else { panic!() };
        let mut theater = Self {
            cluster,
            venue,
            seats: Vec::new(),
            booking: String::new(),
            hall,
            floor: Value::Null,
            other_date: PerformanceId(0),
            sandbox,
            _catcher: catcher,
        };
        let mut encore = terms(Reason::OnSale);
        encore["starts_at"] = json!("2099-07-01T19:30");
        encore["prices"] = json!(
            ["stalls", "floor", "balcony", "access"].map(|key| json!({"category": key, "amount": 1_000}))
        );
        theater.other_date = theater.create("Encore", false, encore).await.1;
        let mut map =
            theater.call("GET", &format!("performances/{}/seats", theater.other_date), Value::Null).await;
        theater.floor = map["areas"][0]["id"].take();
        theater.seats = map["seats"].as_array().unwrap().iter().map(id_of).collect();
        theater.booking = theater.buy(theater.other_date, &theater.seats[..1]).await;
        theater
    }

    /// Creates a row's performance with all stalls off sale, and applies the reason to its cheap tickets.
    pub(super) async fn put_on_sale(&self, reason: Reason) -> Show {
        // Distinct words, so that a search for one finds no other.
        let titles = "Amber Bishop Cactus Dolphin Engine Falcon Guitar Harbor Island Jungle Kettle Lemon Mirror Needle";
        let title = titles.split(' ').nth(reason as usize).unwrap().to_owned();
        let (event, performance) = self.create(&title, reason == Reason::OfferedToParty, terms(reason)).await;
        let public = cheap_price(reason).filter(|(_category, concession)| *concession == "adult");
        let categories = public.map(|(category, _concession)| category).into_iter().chain(["stalls"]);
        let price = |category| json!({"category": category, "concession": "adult", "amount": 1_500});
        let prices: Vec<Value> = categories.map(price).collect();
        let mut package =
            json!({"name": "Season", "performance_ids": [performance, self.other_date], "prices": prices});
        if reason == Reason::ReservedForRenewal {
            package["renewal"] = json!({"until": "2099-01-01T00:00:00Z"});
        }
        let package = id_of(&self.call("POST", "packages", package).await);
        let show = Show { reason, title, event, performance, package };
        self.kill(&show, &self.seats[..STALLS]).await;
        Box::pin(self.apply_reason(&show)).await;
        show
    }

    async fn apply_reason(&self, show: &Show) {
        let id = show.performance;
        let balcony = &self.seats[STALLS..STALLS + 2];
        match show.reason {
            Reason::OnSale
            | Reason::Unpriced
            | Reason::HiddenType
            | Reason::Wheelchair
            | Reason::StandingOnSale
            | Reason::StandingUnpriced => {}
            Reason::Sold => _ = self.buy(id, balcony).await,
            Reason::Held => _ = self.hold(id, json!({"seats": balcony})).await,
            Reason::TierSoldOut => _ = self.hold(id, json!({"seats": balcony[..1]})).await,
            Reason::StandingFull => {
                _ = self.hold(id, json!({"areas": [{"area": self.floor, "quantity": 2}]})).await
            }
            Reason::Killed => self.kill(show, balcony).await,
            Reason::Allotted => {
                let branch = self
                    .call("POST", &format!("venues/{}/branches", self.venue), json!({"name": "Kiosk"}))
                    .await;
                let allotment = json!({"branch_id": branch["id"], "seats": balcony});
                self.call("POST", &format!("performances/{id}/allotments"), allotment).await;
            }
            Reason::ReservedForRenewal => {
                let request =
                    build_request("POST", &format!("/v1/packages/{}/subscriber-imports", show.package))
                        .header("authorization", format!("Bearer {}", self.cluster.operator_token()));
                let file = Full::from("email,row,seat\nada@example.com,5,1\nada@example.com,5,2\n");
                let imported = send(self.cluster.address(HOME), request.body(file).unwrap()).await;
                assert!(imported.status.is_success(), "{imported:?}");
            }
            Reason::OfferedToParty => {
                let hold = self.hold(id, json!({"seats": balcony})).await;
                let takes_parties = |app: &App| app.selling.takes_waiting_parties(id);
                self.cluster.wait_until("the waiting list is open", HOME, takes_parties).await;
                let party = Party { size: 2, category: None, may_sit_apart: false };
                let email = "bo@example.com".to_owned();
                let contact = Buyer { account: None, email, name: String::new(), language: "en".to_owned() };
                let selling = &self.cluster.app(HOME).selling;
                selling.join_as_party(id, party, contact, LedgerSecret(7)).await.unwrap();
                self.call("DELETE", &format!("holds/{hold}"), Value::Null).await;
            }
        }
    }

    /// Gives a performance the prices that belong to `reason`.
    pub(super) async fn set_terms(&self, show: &Show, reason: Reason) {
        let request = build_request("PUT", &format!("/v1/performances/{}", show.performance))
            .header("authorization", format!("Bearer {}", self.cluster.operator_token()))
            .header("content-type", "application/json")
            .header("if-match", "*");
        let body = Full::from(terms(reason).to_string());
        let updated = send(self.cluster.address(HOME), request.body(body).unwrap()).await;
        assert_eq!(updated.status, 200, "{updated:?}");
    }

    pub(super) async fn kill(&self, show: &Show, seats: &[String]) {
        let kill = json!({"seats": seats, "reason": "Camera"});
        self.call("POST", &format!("performances/{}/kills", show.performance), kill).await;
    }

    /// Waits until both nodes have the home node's counts and prices from the feed.
    pub(super) async fn wait_for_feed(&self, show: &Show) {
        let is_current = |app: &App| {
            let current = self.cluster.app(HOME).selling.public_availability(show.performance);
            let known = app.selling.performance(show.performance);
            known.is_some_and(|known| {
                app.replica.context().spread.public_availability(&known, app.now_ms()) == current
            })
        };
        for node in [HOME, REMOTE] {
            self.cluster.wait_until("the availability is published", node, is_current).await;
        }
    }

    /// Calls the API as the operator.
    pub(super) async fn call(&self, method: &str, path: &str, body: Value) -> Value {
        let response = self.cluster.send(REMOTE, method, &format!("/v1/{path}"), &body).await;
        assert!(response.status.is_success(), "{method} {path}: {response:?}");
        if response.body.is_empty() { Value::Null } else { response.json() }
    }

    /// Gets a page as a guest, and so through the page cache.
    pub(super) async fn page(&self, node: u64, path: &str) -> String {
        let address = self.cluster.address(node);
        let mut browser = Browser::on_host(&address, "localhost");
        let mut page = browser.get(path).await;
        if page.status.is_redirection() {
            page = browser.get(page.header("location")).await;
        }
        assert_eq!(page.status, 200, "{path}: {}", body_text(&page));
        body_text(&page).to_owned()
    }

    pub(super) async fn close(self) {
        self.cluster.stop_all().await;
        self.sandbox.stop().await;
    }

    async fn create(
        &self,
        title: &str,
        has_offers: bool,
        mut performance: Value,
    ) -> (EventId, PerformanceId) {
        let event = json!({"kind": "concert", "title": title, "waitlist_offers": has_offers});
        let event: EventId = id_of(&self.call("POST", "events", event).await).parse().unwrap();
        let is_known = |app: &App| app.replica.catalog_cache().read().event(event).is_some();
        self.cluster.wait_until("the event is known", HOME, is_known).await;
        performance["event_id"] = json!(event);
        performance["hall_id"] = json!(self.hall);
        let id: PerformanceId = id_of(&self.call("POST", "performances", performance).await).parse().unwrap();
        let is_known = |app: &App| app.selling.performance_details(id).is_some();
        self.cluster.wait_until("the performance is known", REMOTE, is_known).await;
        (event, id)
    }

    async fn hold(&self, performance: PerformanceId, selection: Value) -> String {
        id_of(&self.call("POST", &format!("performances/{performance}/holds"), selection).await)
    }

    async fn buy(&self, performance: PerformanceId, seats: &[String]) -> String {
        let hold = self.hold(performance, json!({"seats": seats})).await;
        let purchase = json!({"hold_id": hold, "payment": {"method": "card_ok"}});
        let id = id_of(&self.call("POST", "bookings", purchase).await);
        let is_booked = |app: &App| {
            let order = app.replica.snapshot().unwrap().ledger().unwrap().order(id.parse().unwrap()).unwrap();
            order.is_some_and(|order| order.status == OrderStatus::Booked)
        };
        self.cluster.wait_until("the booking is paid", HOME, is_booked).await;
        id
    }
}

fn id_of(object: &Value) -> String {
    object["id"].as_str().unwrap().to_owned()
}

/// Returns the category and the ticket type of the reason's cheap tickets, if they have a price.
const fn cheap_price(reason: Reason) -> Option<(&'static str, &'static str)> {
    match reason {
        Reason::Unpriced | Reason::StandingUnpriced => None,
        Reason::HiddenType => Some(("balcony", "press")),
        Reason::Wheelchair => Some(("access", "adult")),
        Reason::StandingOnSale | Reason::StandingFull => Some(("floor", "adult")),
        Reason::OnSale
        | Reason::Sold
        | Reason::Held
        | Reason::Killed
        | Reason::Allotted
        | Reason::ReservedForRenewal
        | Reason::OfferedToParty
        | Reason::TierSoldOut => Some(("balcony", "adult")),
    }
}

fn terms(reason: Reason) -> Value {
    let mut prices = vec![json!({"category": "stalls", "amount": 9_000})];
    prices.extend(cheap_price(reason).map(
        |(category, concession)| json!({"category": category, "concession": concession, "amount": 1_000}),
    ));
    let mut terms = json!({
        "starts_at": "2099-06-01T19:30", "currency": "USD", "prices": prices, "shares_hall": true, "allows_exchange": true,
        "concessions": ["adult", {"key": "press", "hidden": true}], "hold_minutes": 30,
    });
    if reason == Reason::TierSoldOut {
        terms["tiers"] = json!([{"name": "Early bird", "quantity": 1, "amount_off": 500}]);
    }
    terms
}

/// Four rows of stalls, a row with the four other seats, and a floor for two.
fn seat_map() -> SeatMap {
    let mut map = sales_fixture::seat_map_with_rows(5);
    let category = |name: &str| PriceCategory {
        key: name.to_lowercase(),
        name: name.to_owned(),
        color: "#336699".to_owned(),
    };
    map.categories = ["Stalls", "Floor", "Balcony", "Access"].map(category).to_vec();
    map.areas[0].capacity = 2;
    map.rows[4].seats = 4;
    let seats = &mut map.seats;
    seats.x.truncate(STALLS + 4);
    seats.y.truncate(STALLS + 4);
    seats.labels.truncate(STALLS + 4);
    seats.categories.splice(STALLS.., [2, 2, 3, 3]);
    seats.flags.splice(
        STALLS + 2..,
        [SeatKind::Accessible, SeatKind::Companion].map(|kind| SeatFlags::new(kind, false)),
    );
    map
}
