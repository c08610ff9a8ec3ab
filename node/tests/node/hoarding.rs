//! Limits on anonymous clients that hold seats without paying.

use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use marquee_config::Settings;
use marquee_ledger::command::{BestAvailable, Held, HoldRequest, Holder, Secret, Selection};
use marquee_ledger::{PerformanceId, Refusal};
use marquee_node::catalog::{Action, By, Command, Created, Outcome};
use marquee_node::cluster::context::NodeContext;
use marquee_node::directory::DIRECTORY;
use marquee_node::keys::KeyFolder;
use marquee_node::levels;
use marquee_node::replica::{Clock, Replica, ReplicaOptions};
use marquee_node::selling::codes::TicketKeys;
use marquee_node::selling::live::Live;
use marquee_node::selling::unpaid::{Network, Unpaid};
use marquee_node::selling::{NotDone, Selling};
use marquee_replication::{GroupNetwork, GroupOptions, NodeId, Store, StoreOptions};
use serde_json::json;

use crate::pages::Browser;
use crate::show::{self, BUYER, ORGANIZER, Show, Terms};

const MINUTE_MS: u64 = 60_000;

/// A selling service with a 600-seat hall and a clock that the test controls.
struct Home {
    selling: Selling,
    replica: Replica,
    clock: Arc<AtomicU64>,
    performance: PerformanceId,
    _folder: tempfile::TempDir,
}

impl Home {
    async fn open() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let store = Store::open(StoreOptions::new(folder.path())).unwrap();
        let time = Arc::new(AtomicU64::new(1_800_000_000_000));
        let clock: Clock = {
            let time = Arc::clone(&time);
            Arc::new(move || time.load(Ordering::Relaxed))
        };
        let unpaid = Arc::new(Unpaid::new(Settings::default().cluster.selling.places_per_address));
        let options = ReplicaOptions {
            group: GroupOptions::new(DIRECTORY, NodeId(1), Arc::clone(&clock)),
            network: GroupNetwork::alone(),
            founds: true,
            ledger: marquee_ledger::Options::default(),
            level_max: levels::LATEST,
            clock: Arc::clone(&clock),
            context: NodeContext::alone(clock),
        };
        let replica = Replica::open(&store, options, vec![Arc::clone(&unpaid) as _]).await.unwrap();
        replica.raise(replica.first_limits()).await.unwrap();
        let keys = Arc::new(TicketKeys::open(&KeyFolder::open(folder.path()).unwrap()).unwrap());
        let settings = Settings::default().cluster;
        let selling = Selling::new(replica.clone(), Arc::<Live>::default(), unpaid, keys, &settings);

        let create = async |action| {
            let by = By { account: ORGANIZER, operator: false };
            match replica.catalog(None, Command { by, action }).await.unwrap() {
                Ok(Outcome::Created(created)) => created[0],
                other => panic!("{other:?}"),
            }
        };
        let facts = show::venue_facts("Fox Theater");
        let Created::Venue(venue) = create(Action::CreateVenue { number: None, key: None, facts }).await
        else {
            panic!()
        };
        let seat_map = Box::new(show::rows_of_ten(60));
        let hall = Action::CreateHall { venue, key: None, name: "Main".to_owned(), seat_map };
        let Created::Hall(hall) = create(hall).await else { panic!() };
        let events = vec![(None, show::event_facts())];
        let Created::Event(event) = create(Action::CreateEvents { events }).await else { panic!() };
        let offer =
            show::offer(&Terms { hold_ms: 10 * MINUTE_MS, ticket_limit: 10 }, time.load(Ordering::Relaxed));
        let action = Action::CreatePerformance { key: None, event, event_owner: None, hall, offer };
        let Created::Performance(performance) = create(action).await else { panic!() };
        Self { selling, replica, clock: time, performance, _folder: folder }
    }

    /// Holds the best seats as an anonymous client whose IP address is derived from `address`.
    async fn hold(&self, address: u32, quantity: usize) -> Result<Held, NotDone> {
        let secret = u128::from_be_bytes(marquee_node::keys::random());
        let best = BestAvailable {
            concessions: vec![0; quantity],
            section: None,
            category: None,
            accessible: false,
        };
        let request = HoldRequest {
            performance: self.performance,
            holder: Holder::Guest(secret),
            selection: Selection::BestAvailable(best),
            secret: Secret(secret),
        };
        let from = Network::of(IpAddr::V4(Ipv4Addr::from(0xcb00_7100 + address)));
        self.selling.hold(Some(from), None, request).await
    }

    /// Holds ten seats at a time from each IP address until refused. Returns the number of seats held.
    async fn grab(&self, addresses: std::ops::Range<u32>) -> usize {
        let mut seats = 0;
        for address in addresses {
            while let Ok(held) = self.hold(address, 10).await {
                seats += held.places.len();
            }
        }
        seats
    }

    /// Advances the clock and expires the holds that are due.
    async fn later(&self, minutes: u64) {
        self.clock.fetch_add(minutes * MINUTE_MS, Ordering::Relaxed);
        let command = marquee_ledger::Command::ExpireHolds { limit: 1_000 };
        self.replica.ledger(marquee_ledger::Request { key: None, command }).await.unwrap().result.unwrap();
    }
}

#[tokio::test]
async fn unpaid_holds_cannot_keep_a_hall_off_sale() {
    let home = Home::open().await;
    assert_eq!(home.grab(0..1).await, 60, "one IP address holds a tenth of the hall");
    assert_eq!(home.grab(1..12).await, 540, "many IP addresses together hold the rest");
    let sold_out = home.hold(100, 2).await;
    assert!(matches!(sold_out, Err(NotDone::Refused(Refusal::NoneSideBySide { .. }))), "{sold_out:?}");

    home.later(10).await;
    assert_eq!(home.grab(0..10).await, 0, "they cannot hold the seats again after expiry");
    for buyer in 100..150 {
        home.hold(buyer, 4).await.unwrap();
    }
    home.later(10).await;
    assert_eq!(home.grab(0..10).await, 0, "they are still blocked one hold period later");
    home.later(11).await;
    assert_eq!(home.grab(0..1).await, 60, "the limit resets eventually");
}

#[tokio::test]
async fn one_network_holds_at_most_half_a_small_hall_on_every_route() {
    let mut settings = Settings::default();
    settings.http.trusted_proxies = vec!["127.0.0.0/8".parse().unwrap()];
    let show = Show::with(Terms { hold_ms: 600_000, ticket_limit: 0 }, settings).await;
    let (stranger, other) = (("x-forwarded-for", "203.0.113.9"), ("x-forwarded-for", "203.0.113.10"));
    let floor = show.seats().await["areas"][0]["id"].clone();
    let wish = |quantity: u32| json!({"areas": [{"area": floor, "quantity": quantity}]});
    let holds = show.path("holds");
    // The limit is 55 of the 110 seats and standing places.
    let first = show.post(&holds, &[stranger], &wish(50)).await.json();
    let refused = show.post(&holds, &[stranger], &wish(6)).await;
    let problem = refused.problem(429, "too-much-unpaid");
    let wait: u64 = refused.header("retry-after").parse().unwrap();
    assert!(problem["max"] == 55 && (1_790..=1_800).contains(&wait), "{problem}, {wait} s");

    let mut purchase = wish(6);
    purchase["performance_id"] = json!(show.performance.to_string());
    purchase["payment"] = json!({"method": "card_ok"});
    purchase["email"] = json!("ada@example.com");
    let bookings = format!("/v1/events/{}/bookings", show.event);
    show.post(&bookings, &[stranger], &purchase).await.problem(429, "too-much-unpaid");
    let mut browser = Browser::behind_proxy(&show.house, "203.0.113.9");
    let path = format!("/performances/{}", show.performance);
    let page = browser.get(&path).await;
    let fields = [("quantity", "6"), ("where", "a0")];
    let page = browser.submit(&page, &format!("{path}/hold"), &fields).await;
    assert_eq!(page.status, 429);
    assert!(String::from_utf8_lossy(&page.body).contains("Too many seats are reserved from your network"));

    assert_eq!(show.post(&holds, &[other], &wish(6)).await.status, 201, "other networks are unaffected");
    let staff = show.bearer(BUYER, &[marquee_node::accounts::Role::BoxOffice]);
    let counter = [stranger, ("authorization", staff.as_str())];
    assert_eq!(show.post(&holds, &counter, &wish(6)).await.status, 201, "box office staff are exempt");
    assert_eq!(show.post(&holds, &[], &wish(6)).await.status, 201, "loopback is exempt in this test");

    // Paid seats no longer count toward the limit.
    assert_eq!(show.book(&first, "card_ok").await.json()["status"], "booked");
    let paid = show.post(&bookings, &[stranger, ("prefer", "wait=30")], &purchase).await.json();
    assert_eq!(paid["status"], "booked");
    assert_eq!(show.post(&holds, &[stranger], &wish(20)).await.status, 201);
    show.close().await;
}
