//! Moving a venue between groups under purchase load.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use http_body_util::Full;
use marquee_cluster::migration;
use marquee_cluster::replica::Replica;
use marquee_http::App;
use marquee_ledger::AccountId;
use marquee_ledger::audit::Report;
use marquee_ledger::operations::migration::{MigrationAction, MigrationPhase, MigrationStep};
use marquee_replication::GroupId;
use marquee_state::catalog::migration::CatalogMigrationStep;
use marquee_state::catalog::{Action, ActionRequest, Actor, Change, Outcome};
use marquee_state::directory;
use serde_json::{Value, json};
use tokio::task::JoinSet;

use crate::fixtures::sales_fixture;
use crate::fixtures::test_cluster::{TestCluster, prepare_data_dir, with_timeout};
use crate::fixtures::test_node::{TestResponse, build_request, send, try_send, with_json_body};
use crate::fixtures::three_nodes::{PerformanceOnSale, ThreeNodeCluster};

/// Number of seats contested at the same time.
const BUYER_PAIRS: usize = 8;
/// How long a client keeps trying to find a node that responds.
const RETRY_TIMEOUT: Duration = Duration::from_secs(60);
/// Counter that gives every request in this process a unique idempotency key.
static NEXT_IDEMPOTENCY_KEY: AtomicUsize = AtomicUsize::new(0);

/// Results of the buyers' requests.
#[derive(Default)]
struct PurchaseResults {
    /// Orders by seat.
    orders: BTreeMap<usize, Value>,
    /// Latency of the slowest request.
    slowest: Duration,
}

/// Load generator. Two buyers at different nodes compete for each seat and the winner books it, until all
/// seats are sold.
struct LoadGenerator {
    on_sale: PerformanceOnSale,
    addresses: Vec<SocketAddr>,
    next: AtomicUsize,
    sold: AtomicUsize,
    /// Whether nodes may fail during the test. If so, clients retry at another node.
    is_patient: AtomicBool,
}

impl LoadGenerator {
    fn new(on_sale: &PerformanceOnSale, addresses: Vec<SocketAddr>) -> Arc<Self> {
        let on_sale = on_sale.clone();
        let (next, sold, is_patient) = Default::default();
        Arc::new(Self { on_sale, addresses, next, sold, is_patient })
    }

    fn spawn_buyers(self: &Arc<Self>) -> JoinSet<PurchaseResults> {
        let mut buyers = JoinSet::new();
        for _pair in 0..BUYER_PAIRS {
            let crowd = Arc::clone(self);
            buyers.spawn(async move { crowd.buy_until_sold_out().await });
        }
        buyers
    }

    async fn buy_until_sold_out(&self) -> PurchaseResults {
        let mut sold = PurchaseResults::default();
        loop {
            let nth = self.next.fetch_add(1, Ordering::Relaxed);
            let Some(seat) = self.on_sale.seats.get(nth) else { return sold };
            let wish = json!({ "seats": [seat] });
            let path = format!("/v1/performances/{}/holds", self.on_sale.performance);
            let (one, other) = tokio::join!(self.post(nth, &path, &wish), self.post(nth + 1, &path, &wish));
            let (held, lost) = if one.0.status == 201 { (one, other) } else { (other, one) };
            assert_eq!(held.0.status, 201, "{:?} {:?}", held.0, lost.0);
            lost.0.assert_problem(409, "seats-taken");
            let hold = held.0.json();
            let body = json!({
                "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"},
                "email": "ada@example.com", "name": "Ada",
            });
            let booked = self.post(nth + 2, "/v1/bookings", &body).await;
            assert_eq!(booked.0.status, 201, "{:?}", booked.0);
            sold.slowest = sold.slowest.max(held.1).max(lost.1).max(booked.1);
            sold.orders.insert(nth, booked.0.json());
            self.sold.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Sends a request with a unique idempotency key. With `is_patient`, retries at the next node on failure.
    async fn post(&self, node: usize, path: &str, body: &Value) -> (TestResponse, Duration) {
        let key = format!("buyer-{}", NEXT_IDEMPOTENCY_KEY.fetch_add(1, Ordering::Relaxed));
        let began = Instant::now();
        let mut node = node;
        loop {
            let request = build_request("POST", path)
                .header("content-type", "application/json")
                .header("prefer", "wait=30")
                .header("idempotency-key", &key)
                .body(Full::<Bytes>::from(body.to_string()))
                .unwrap();
            let address = self.addresses[node % self.addresses.len()];
            if !self.is_patient.load(Ordering::Relaxed) {
                return (send(address, request).await, began.elapsed());
            }
            match try_send(address, request).await {
                Ok(answer) if answer.status.as_u16() < 500 => return (answer, began.elapsed()),
                Ok(_) | Err(_) => {
                    assert!(began.elapsed() < RETRY_TIMEOUT, "no node responds");
                    tokio::time::sleep(Duration::from_millis(50)).await;
                    node += 1;
                }
            }
        }
    }

    /// Waits until `count` seats are sold.
    async fn wait_until_sold(&self, count: usize) {
        while self.sold.load(Ordering::Relaxed) < count {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }
}

async fn collect_results(mut buyers: JoinSet<PurchaseResults>) -> PurchaseResults {
    let mut all = PurchaseResults::default();
    while let Some(sold) = buyers.join_next().await {
        let sold = sold.unwrap();
        all.orders.extend(sold.orders);
        all.slowest = all.slowest.max(sold.slowest);
    }
    all
}

/// Returns the audits once only the owning group has tickets. The source group deletes its copy shortly after
/// the move.
async fn wait_for_source_cleanup(trio: &ThreeNodeCluster, owner: u64) -> Vec<(u64, Report)> {
    loop {
        let audits = trio.audit_ledgers().await;
        if audits.iter().all(|(group, report)| *group == owner || report.tickets_valid == 0) {
            return audits;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// Asserts that every seat was booked exactly once and that only the owning group has the tickets.
async fn assert_sold_once(
    trio: &ThreeNodeCluster,
    on_sale: &PerformanceOnSale,
    sold: &PurchaseResults,
    owner: u64,
) {
    assert_eq!(sold.orders.len(), on_sale.seats.len());
    let mut seats = BTreeMap::new();
    for (nth, order) in &sold.orders {
        let seat = order["tickets"][0]["seat"]["id"].as_str().or(order["seats"][0]["id"].as_str());
        let seat = seat.map_or_else(|| on_sale.seats[*nth].clone(), str::to_owned);
        assert!(seats.insert(seat, order["id"].clone()).is_none(), "a seat is sold twice: {order}");
        assert_eq!(order["status"], "booked", "{order}");
    }
    let audits =
        with_timeout("the source group deletes the moved venue", wait_for_source_cleanup(trio, owner)).await;
    for (group, report) in &audits {
        let expected = if *group == owner { on_sale.seats.len() as u64 } else { 0 };
        assert_eq!((report.tickets_valid, report.holds), (expected, 0), "group {group}");
    }
}

/// Starts moving a venue of group 1 to the unreachable group `to`, and freezes it, as if that group had failed
/// during the handover. Asserts that holds then fail instead of waiting for the move.
pub(crate) async fn assert_stuck_move_fails_requests(
    trio: &ThreeNodeCluster,
    on_sale: &PerformanceOnSale,
    to: u64,
) {
    let replica = &trio.town.app(1).replica;
    let venue = on_sale.venue.partition();
    let to = GroupId(to);
    let epoch = replica.context().views.current().placements()[&venue].epoch + 1;
    let step = |act| {
        let ledger = MigrationStep { venue, epoch, act };
        let step = CatalogMigrationStep { ledger, items: Vec::new(), manifest: None, answers: Vec::new() };
        let by = Actor { account: AccountId(0), operator: true };
        replica.submit_catalog(None, ActionRequest { by, action: Action::Transfer(Box::new(step)) })
    };
    let freeze = async {
        // Retry, because the move's own coordinator starts attempts that supersede this one.
        while replica.sells_venue(venue).unwrap() {
            let begun = replica.submit_directory(None, directory::Command::BeginMove { venue, to }).await;
            if matches!(begun, Ok(Ok(_)))
                && let Ok(Ok(Outcome::Transferred(marquee_ledger::Outcome::Stands(state)))) =
                    step(MigrationAction::Prepare).await
                && let MigrationPhase::Copied(copying) = state.stage
            {
                _ = step(MigrationAction::Depart { attempt: copying.attempt }).await;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    with_timeout("the venue is frozen", freeze).await;
    let is_moving =
        |app: &App| app.replica.context().views.current().placements()[&venue].moving_to == Some(to);
    trio.wait_until("the move is known", is_moving).await;

    let path = format!("/v1/performances/{}/holds", on_sale.performance);
    let body = json!({ "seats": [on_sale.seats.last().unwrap()] });
    let (local, forwarded) =
        tokio::join!(trio.send(1, "POST", &path, &body), trio.send(2, "POST", &path, &body));
    for response in [local, forwarded] {
        // A slow attempt leaves the outcome unknown.
        assert!(
            matches!(response.json()["code"].as_str(), Some("not-home" | "outcome-unknown")),
            "{response:?}"
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_venue_moves_twice_while_it_sells_out() {
    let mut trio = ThreeNodeCluster::open().await;
    let on_sale = trio.put_on_sale(40).await;
    let crowd = LoadGenerator::new(&on_sale, trio.addresses());
    let buyers = crowd.spawn_buyers();
    let mut pauses = Vec::new();
    let mut meanwhile = 0;
    for (sold, to) in [(20, 2), (80, 3)] {
        crowd.wait_until_sold(sold).await;
        let before = crowd.sold.load(Ordering::Relaxed);
        trio.move_venue(&on_sale, to).await;
        meanwhile += crowd.sold.load(Ordering::Relaxed) - before;
        pauses.push(trio.reported_pause(&on_sale).await);
    }
    let sold = collect_results(buyers).await;
    // Visible with `--nocapture`.
    #[allow(clippy::print_stderr, reason = "prints a measurement for the developer")]
    {
        eprintln!("frozen for {pauses:?} ms; the slowest request took {:?}", sold.slowest);
    }
    assert!(meanwhile > 0, "sales must continue during the move");
    assert!(pauses.iter().all(Option::is_some), "the coordinator reports each pause: {pauses:?}");
    assert_sold_once(&trio, &on_sale, &sold, 3).await;

    // The organizer can still edit the venue through any node, and the change reaches every node.
    let facts = sales_fixture::venue_facts("Moved Theater");
    let renamed = Action::UpdateVenue { venue: on_sale.venue, version: None, facts };
    trio.town.apply_catalog_action(2, renamed).await;
    let is_renamed = |app: &App| {
        let index = app.replica.catalog_cache().read();
        index.venue(on_sale.venue).is_some_and(|venue| venue.facts.name == "Moved Theater")
    };
    trio.wait_until("the rename has propagated", is_renamed).await;
    // Restarting the source group's leader does not undo the move or the rename.
    trio.town.stop(1).await;
    trio.town.start(1).await;
    trio.town.wait_for_leader(1, 1).await;
    trio.wait_until("the renamed venue still exists", is_renamed).await;
    let path = format!("/v1/performances/{}/seats", on_sale.performance);
    assert_eq!(trio.send(1, "GET", &path, &Value::Null).await.status, 200);
    trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn move_completes_after_the_source_leader_fails() {
    let mut trio = ThreeNodeCluster::open().await;
    let on_sale = trio.put_on_sale(30).await;
    // First move the venue to a group whose leader can be stopped.
    trio.move_venue(&on_sale, 3).await;
    let crowd = LoadGenerator::new(&on_sale, trio.addresses());
    crowd.is_patient.store(true, Ordering::Relaxed);
    let buyers = crowd.spawn_buyers();
    crowd.wait_until_sold(40).await;
    trio.begin_move(&on_sale, 1, 2).await;
    trio.town.stop(3).await;
    trio.wait_for_move(&on_sale, 2).await;
    let sold = collect_results(buyers).await;
    assert_sold_once(&trio, &on_sale, &sold, 2).await;
    trio.close().await;
}

/// Repeatedly starts an extra move coordinator for the group and aborts it midway.
async fn run_rival_coordinator(replica: Replica, over: Arc<AtomicBool>) {
    for nth in 1.. {
        if over.load(Ordering::Relaxed) {
            return;
        }
        // Vary the lifetime, so that the coordinator is aborted at different steps.
        let life = Duration::from_millis(nth * 7 % 40 + 1);
        _ = tokio::time::timeout(life, migration::run_move_worker(replica.clone())).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn crashing_and_competing_coordinators_move_a_venue_once() {
    let trio = ThreeNodeCluster::open().await;
    let on_sale = trio.put_on_sale(20).await;
    let crowd = LoadGenerator::new(&on_sale, trio.addresses());
    let buyers = crowd.spawn_buyers();
    crowd.wait_until_sold(20).await;
    let over = Arc::<AtomicBool>::default();
    let replica = trio.town.app(1).replica.clone();
    let meddlers = [(); 2].map(|()| tokio::spawn(run_rival_coordinator(replica.clone(), Arc::clone(&over))));
    drop(replica);
    trio.begin_move(&on_sale, 1, 2).await;
    // The move may or may not finish while the coordinators compete.
    tokio::time::sleep(Duration::from_secs(2)).await;
    over.store(true, Ordering::Relaxed);
    for meddler in meddlers {
        meddler.await.unwrap();
    }
    trio.wait_for_move(&on_sale, 2).await;
    let sold = collect_results(buyers).await;
    assert_sold_once(&trio, &on_sale, &sold, 2).await;
    trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn operator_plans_and_starts_a_venue_move() {
    let trio = ThreeNodeCluster::open().await;
    let on_sale = trio.put_on_sale(1).await;
    let path = |venue: &str| format!("/v1/cluster/venues/{venue}/move");
    let number = on_sale.venue.partition().to_string();
    let to = |called: &str| json!({ "to": called });
    for called in [number.as_str(), &on_sale.venue.to_string(), "Move%20Theater"] {
        let plan = trio.send(1, "POST", &format!("{}?plan=true", path(called)), &to("n2")).await.json();
        let step = &plan["steps"][0];
        assert_eq!((&plan["decided"], &step["kind"]), (&json!(false), &json!("venue-moves")), "{plan}");
        assert_eq!((&step["from"], &step["to"]), (&json!("g1"), &json!("g2")));
        assert!(step["words"].as_str().unwrap().contains("\"Move Theater\" moves"), "{step}");
    }
    let view = trio.town.app(1).replica.context().views.current();
    assert_eq!(view.group_of_venue(on_sale.venue.partition()), GroupId(1), "a plan changes nothing");
    for (called, is_similar) in [("Nowhere", false), ("theat", true), ("M%C3%93VE%20Theatre", true)] {
        let rejected = trio.send(1, "POST", &path(called), &to("n2")).await;
        rejected.assert_problem(404, "unknown-venue");
        let detail = rejected.json()["detail"].as_str().unwrap().to_owned();
        assert_eq!(detail.contains("Did you mean \"Move Theater\""), is_similar, "{detail}");
    }
    trio.send(1, "POST", &path("77"), &to("n2")).await.assert_problem(404, "unknown-venue");
    trio.send(1, "POST", &path(&number), &to("n9")).await.assert_problem(404, "unknown-node");
    let there = trio.send(1, "POST", &path(&number), &to("g1")).await.json();
    assert_eq!(there["warnings"][0]["kind"], "already-so", "{there}");
    let before = trio.send(2, "GET", &path(&number), &Value::Null).await.json();
    assert_eq!((&before["group"], &before["phase"]), (&json!("g1"), &Value::Null), "{before}");
    trio.begin_move(&on_sale, 2, 2).await;
    trio.wait_for_move(&on_sale, 2).await;
    let after = trio.send(3, "GET", &path(&number), &Value::Null).await.json();
    assert_eq!((&after["group"], &after["epoch"]), (&json!("g2"), &json!(1)), "{after}");
    trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn hold_waits_for_an_event_that_reaches_the_new_home_after_its_venue() {
    let trio = ThreeNodeCluster::open().await;
    let on_sale = trio.put_on_sale(1).await;
    trio.begin_move(&on_sale, 1, 2).await;
    trio.wait_for_move(&on_sale, 2).await;
    let home = trio.town.app(2);
    let event = home.selling.performance_details(on_sale.performance).unwrap().event;
    home.replica.catalog_cache().publish([Change::EventGone(event.id)]);
    let deliver_late = async {
        tokio::time::sleep(Duration::from_millis(300)).await;
        home.replica.catalog_cache().publish([Change::Event(Arc::clone(&event))]);
    };
    let path = format!("/v1/performances/{}/holds", on_sale.performance);
    let body = json!({ "seats": [on_sale.seats[0]] });
    let (held, ()) = tokio::join!(trio.send(2, "POST", &path, &body), deliver_late);
    assert_eq!(held.status, 201, "{held:?}");

    // If the event never arrives, the wait ends, even for a request that another node forwards and resends.
    trio.move_venue(&on_sale, 3).await;
    trio.town.app(3).replica.catalog_cache().publish([Change::EventGone(event.id)]);
    trio.send(1, "POST", &path, &body).await.assert_problem(404, "unknown-performance");
    trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_move_waits_for_the_group_of_a_box_office_that_is_starting() {
    let mut cluster = TestCluster::open(1, 1).await;
    let venue = cluster.place_venue(1, GroupId(1)).await;
    let (folder, mut settings) = prepare_data_dir(2, 1);
    settings.node.group = marquee_config::FailoverMode::Solo;
    cluster.request_join(&settings, &cluster.issue_join_token().await).await.unwrap();
    cluster
        .wait_until("the node has joined", 1, |app| app.replica.context().views.current().nodes().len() == 2)
        .await;
    assert!(!cluster.app(1).replica.context().views.current().groups().contains_key(&GroupId(2)));

    let request = build_request("POST", &format!("/v1/cluster/venues/{venue}/move"))
        .header("authorization", format!("Bearer {}", cluster.operator_token()));
    let moving = send(cluster.address(1), with_json_body(request, r#"{"to": "node-2"}"#));
    let (begun, ()) = tokio::join!(moving, cluster.start_admitted(2, (folder, settings)));
    assert_eq!(begun.json()["decided"], true, "{begun:?}");
    let has_moved = |app: &App| app.replica.context().views.current().group_of_venue(venue) == GroupId(2);
    cluster.wait_until("the venue has moved", 1, has_moved).await;
    cluster.stop_all().await;
}
