//! Limits on anonymous clients that hold seats without paying.

use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use marquee_cluster::context::NodeContext;
use marquee_cluster::replica::{Clock, Replica, ReplicaOptions};
use marquee_config::Settings;
use marquee_ledger::command::{BestAvailable, HoldRequest, Holder, PlacedHold, Secret, Selection};
use marquee_ledger::{PerformanceId, Refusal};
use marquee_replication::{GroupNetwork, GroupOptions, NodeId, Store, StoreOptions};
use marquee_services::holds::live::LiveUpdates;
use marquee_services::holds::unpaid_limit::{ClientNetwork, UnpaidSeatLimiter};
use marquee_services::sales::{SalesError, SalesService};
use marquee_services::tickets::codes::TicketKeys;
use marquee_state::catalog::{Action, ActionRequest, Actor, CreatedEntity, Outcome};
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::keys::KeyFolder;
use marquee_state::levels;
use serde_json::json;

use crate::fixtures::sales_fixture::{self, BUYER, HoldTerms, ORGANIZER, SalesFixture};
use crate::web::pages::Browser;

const MINUTE_MS: u64 = 60_000;

/// A selling service with a 600-seat hall and a clock that the test controls.
pub(crate) struct SellingFixture {
    pub(crate) selling: SalesService,
    pub(crate) replica: Replica,
    pub(crate) clock: Arc<AtomicU64>,
    pub(crate) performance: PerformanceId,
    _folder: tempfile::TempDir,
}

impl SellingFixture {
    pub(crate) async fn open() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let store = Store::open(StoreOptions::new(folder.path())).unwrap();
        let time = Arc::new(AtomicU64::new(1_800_000_000_000));
        let clock: Clock = {
            let time = Arc::clone(&time);
            Arc::new(move || time.load(Ordering::Relaxed))
        };
        let unpaid = Arc::new(UnpaidSeatLimiter::new(Settings::default().cluster.selling.places_per_address));
        let options = ReplicaOptions {
            group: GroupOptions::new(DIRECTORY_GROUP, NodeId(1), Arc::clone(&clock)),
            network: GroupNetwork::standalone(),
            founds: true,
            ledger: marquee_ledger::Options::default(),
            level_max: levels::LATEST,
            clock: Arc::clone(&clock),
            context: NodeContext::standalone(clock),
        };
        let replica = Replica::open(&store, options, vec![Arc::clone(&unpaid) as _]).await.unwrap();
        replica.raise_feature_level().await.unwrap();
        let keys = Arc::new(TicketKeys::open(&KeyFolder::open(folder.path()).unwrap()).unwrap());
        let settings = Settings::default().cluster;
        let selling =
            SalesService::new(replica.clone(), Arc::<LiveUpdates>::default(), unpaid, keys, &settings);

        let create = async |action| {
            let by = Actor { account: ORGANIZER, operator: false };
            match replica.submit_catalog(None, ActionRequest { by, action }).await.unwrap() {
                Ok(Outcome::Created(created)) => created[0],
                other => panic!("{other:?}"),
            }
        };
        let facts = sales_fixture::venue_facts("Fox Theater");
        let CreatedEntity::Venue(venue) =
            create(Action::CreateVenue { number: None, key: None, facts }).await
        else {
            panic!()
        };
        let seat_map = Box::new(sales_fixture::seat_map_with_rows(60));
        let hall = Action::CreateHall { venue, key: None, name: "Main".to_owned(), seat_map };
        let CreatedEntity::Hall(hall) = create(hall).await else { panic!() };
        let events = vec![(None, sales_fixture::event_facts())];
        let CreatedEntity::Event(event) = create(Action::CreateEvents { events }).await else { panic!() };
        let offer = sales_fixture::default_offer(
            &HoldTerms { hold_ms: 10 * MINUTE_MS, ticket_limit: 10 },
            time.load(Ordering::Relaxed),
        );
        let action = Action::CreatePerformance { key: None, event, event_owner: None, hall, offer };
        let CreatedEntity::Performance(performance) = create(action).await else { panic!() };
        Self { selling, replica, clock: time, performance, _folder: folder }
    }

    /// Holds the best seats as an anonymous client whose IP address is derived from `address`.
    async fn hold(&self, address: u32, quantity: usize) -> Result<PlacedHold, SalesError> {
        let secret = u128::from_be_bytes(marquee_state::keys::random_bytes());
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
            options: None,
        };
        let from = ClientNetwork::from_ip(IpAddr::V4(Ipv4Addr::from(0xcb00_7100 + address)));
        self.selling.place_hold(Some(from), None, request).await
    }

    /// Holds ten seats at a time from each IP address until refused. Returns the number of seats held.
    async fn hold_until_refused(&self, addresses: std::ops::Range<u32>) -> usize {
        let mut seats = 0;
        for address in addresses {
            while let Ok(held) = self.hold(address, 10).await {
                seats += held.places.len();
            }
        }
        seats
    }

    /// Advances the clock and expires the holds that are due.
    async fn advance_minutes(&self, minutes: u64) {
        self.clock.fetch_add(minutes * MINUTE_MS, Ordering::Relaxed);
        let command = marquee_ledger::Command::ExpireHolds { limit: 1_000 };
        self.replica
            .submit_ledger(marquee_ledger::Request { key: None, command })
            .await
            .unwrap()
            .result
            .unwrap();
    }
}

#[tokio::test]
async fn thirty_buyers_on_one_network_hold_two_seats_each() {
    let home = SellingFixture::open().await;
    for _buyer in 0..30 {
        home.hold(0, 2).await.unwrap();
    }
}

#[tokio::test]
async fn unpaid_holds_cannot_keep_a_hall_off_sale() {
    let home = SellingFixture::open().await;
    assert_eq!(home.hold_until_refused(0..1).await, 60, "one IP address holds a tenth of the hall");
    assert_eq!(home.hold_until_refused(1..12).await, 540, "many IP addresses together hold the rest");
    let sold_out = home.hold(100, 2).await;
    assert!(matches!(sold_out, Err(SalesError::Refused(Refusal::NoneSideBySide { .. }))), "{sold_out:?}");

    home.advance_minutes(10).await;
    assert_eq!(home.hold_until_refused(0..10).await, 0, "they cannot hold the seats again after expiry");
    for buyer in 100..150 {
        home.hold(buyer, 4).await.unwrap();
    }
    home.advance_minutes(10).await;
    assert_eq!(home.hold_until_refused(0..10).await, 0, "they are still blocked one hold period later");
    home.advance_minutes(11).await;
    assert_eq!(home.hold_until_refused(0..1).await, 60, "the limit resets eventually");
}

#[tokio::test]
async fn one_network_holds_at_most_half_a_small_hall_on_every_route() {
    let mut settings = Settings::default();
    settings.http.trusted_proxies = vec!["127.0.0.0/8".parse().unwrap()];
    let show = SalesFixture::open_with(HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, settings).await;
    let stranger = ("x-forwarded-for", "203.0.113.9");
    let other = ("x-forwarded-for", "203.0.113.10");
    let floor = show.seat_map().await["areas"][0]["id"].clone();
    let wish = |quantity: u32| json!({"areas": [{"area": floor, "quantity": quantity}]});
    let holds = show.performance_path("holds");
    // The limit is 55 of the 110 seats and standing places.
    let start = std::time::Instant::now();
    let first = show.post(&holds, &[stranger], &wish(50)).await.json();
    let refused = show.post(&holds, &[stranger], &wish(6)).await;
    let problem = refused.assert_problem(429, "too-much-unpaid");
    let wait: u64 = refused.header("retry-after").parse().unwrap();
    // The cooldown is twice the time from the request, not from its log entry, to the end of the hold.
    let latency = 2 * start.elapsed().as_secs() + 2;
    assert!(problem["max"] == 55 && wait.abs_diff(1_800) <= latency, "{problem}, {wait} s");

    let mut purchase = wish(6);
    purchase["performance_id"] = json!(show.performance.to_string());
    purchase["payment"] = json!({"method": "card_ok"});
    purchase["email"] = json!("ada@example.com");
    let bookings = format!("/v1/events/{}/bookings", show.event);
    show.post(&bookings, &[stranger], &purchase).await.assert_problem(429, "too-much-unpaid");
    let mut browser = Browser::behind_proxy(&show.house, "203.0.113.9");
    let path = format!("/performances/{}", show.performance);
    let page = browser.get(&path).await;
    let fields = [("quantity", "6"), ("where", "a0")];
    let page = browser.submit(&page, &format!("{path}/hold"), &fields).await;
    assert_eq!(page.status, 429);
    assert!(String::from_utf8_lossy(&page.body).contains("Too many tickets are reserved from your network"));

    assert_eq!(show.post(&holds, &[other], &wish(6)).await.status, 201, "other networks are unaffected");
    let staff = show.bearer(BUYER, &[marquee_state::accounts::Role::BoxOffice]);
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
