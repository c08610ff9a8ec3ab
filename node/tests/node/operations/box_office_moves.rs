//! Moves to and from a confined box office: retries get their first outcome, and unsound data is rejected.

use std::process::ExitCode;

use http_body_util::Full;
use marquee_cluster::rpc::Reply;
use marquee_cluster::rpc::handlers::handle_command;
use marquee_http::App;
use marquee_ledger::change::OutboxTask;
use marquee_ledger::command::Secret;
use marquee_ledger::operations::migration::{
    Blob, Cutover, Digest, MigrationAction, MigrationStep, RowBatch, RowKey, RowUpdate, TableKind,
};
use marquee_ledger::orders::order::{RefundId, RefundStatus};
use marquee_ledger::store::record;
use marquee_ledger::{AccountId, Money, OrderId, PerformanceId};
use marquee_replication::GroupId;
use marquee_services::orders::after_sales::buyer_proof;
use marquee_state::catalog::migration::{CatalogMigrationStep, Manifest};
use marquee_state::catalog::{self, Action, Actor, Refusal};
use marquee_state::machine::{Answer, Command};
use serde_json::{Value, json};

use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::{TestResponse, build_request, send};
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::operations::administration::PASSWORD;
use crate::operations::interrupted_moves::sell_in_office_ledger;
use crate::recovery::venue_takeover::{BOX_OFFICE_NODE, BoxOfficeCluster};

const REGIONAL_NODE: u64 = 1;
const GUEST_COOKIE: &str = "marquee_guest=c29tZS1icm93c2VyLTAwMQ";

/// A request that can be sent again, byte for byte.
struct Repeatable {
    path: String,
    headers: Vec<(&'static str, String)>,
    body: String,
}

impl Repeatable {
    fn api(path: String, body: &Value) -> Self {
        let key = format!("{:032x}", u128::from_be_bytes(marquee_state::keys::random_bytes()));
        let headers =
            [("content-type", "application/json"), ("prefer", "wait=30"), ("idempotency-key", &key)];
        Self {
            path,
            headers: headers.map(|(name, value)| (name, value.to_owned())).into(),
            body: body.to_string(),
        }
    }

    fn form(path: String, body: String) -> Self {
        let headers = [("content-type", "application/x-www-form-urlencoded"), ("cookie", GUEST_COOKIE)];
        Self { path, headers: headers.map(|(name, value)| (name, value.to_owned())).into(), body }
    }

    fn with(mut self, name: &'static str, value: String) -> Self {
        self.headers.push((name, value));
        self
    }

    async fn send(&self, trio: &ThreeNodeCluster, node: u64) -> TestResponse {
        let mut request = build_request("POST", &self.path);
        for (name, value) in &self.headers {
            request = request.header(*name, value);
        }
        let request = request.body(Full::from(self.body.clone())).unwrap();
        with_timeout("a response", send(trio.town.address(node), request)).await
    }

    /// Returns the values that identify what the request created.
    async fn outcome(&self, trio: &ThreeNodeCluster, node: u64) -> Value {
        let response = self.send(trio, node).await;
        if response.status == 303 {
            return json!(response.header("location"));
        }
        assert_eq!(response.status, 201, "{} at n{node}: {response:?}", self.path);
        let body = response.json();
        json!({"id": body["id"], "token": body["token"], "booking": body["booking"]["id"]})
    }
}

/// Opens a till, and returns its id and the clerk's `Authorization` header.
async fn open_till(cluster: &BoxOfficeCluster) -> (String, String) {
    let office = format!("/v1/offices/{}", cluster.on_sale.venue);
    let clerk = json!({"name": "Ada", "duty": "clerk", "password": PASSWORD});
    let added = cluster.send_as_operator(1, "POST", &format!("{office}/members"), &clerk).await;
    assert_eq!(added.status, 201, "{added:?}");
    let shift =
        cluster.post(1, &format!("{office}/shifts"), &json!({"name": "Ada", "password": PASSWORD})).await;
    let bearer = format!("Bearer {}", shift.json()["key"].as_str().unwrap());
    let tills = cluster.send_as_operator(1, "GET", &office, &Value::Null).await.json();
    let till = tills["tills"][0]["id"].as_str().unwrap().to_owned();
    let opening =
        Repeatable::api(format!("/v1/tills/{till}/opening"), &json!({"currency": "USD", "float": 0}));
    let opened = opening.with("authorization", bearer.clone()).send(&cluster.trio, 1).await;
    assert!(opened.status.is_success(), "{opened:?}");
    (till, bearer)
}

async fn csrf_token(trio: &ThreeNodeCluster) -> String {
    let request =
        build_request("GET", "/sign-in").header("cookie", GUEST_COOKIE).body(Full::default()).unwrap();
    let page = with_timeout("a page", send(trio.town.address(REGIONAL_NODE), request)).await;
    let (_before, rest) =
        str::from_utf8(&page.body).unwrap().split_once("name=\"csrf-token\" content=\"").unwrap();
    rest.split('"').next().unwrap().to_owned()
}

/// Makes a till sale, and a hold and a checkout each through the API and the pages. Returns the requests with their
/// outcomes.
async fn sell_three_seats(
    cluster: &BoxOfficeCluster,
    (till, bearer): &(String, String),
    node: u64,
) -> Vec<(Repeatable, Value)> {
    let trio = &cluster.trio;
    let performance = cluster.on_sale.performance;
    let mut sent = Vec::new();
    let mut submit = async |request: Repeatable| {
        let outcome = request.outcome(trio, node).await;
        sent.push((request, outcome.clone()));
        outcome
    };
    let best = json!({"best_available": {"quantity": 1}});
    let sale = json!({"sale": {"performance_id": performance, "selection": best}, "tender": "cash"});
    submit(Repeatable::api(format!("/v1/tills/{till}/trades"), &sale).with("authorization", bearer.clone()))
        .await;
    let hold = submit(Repeatable::api(format!("/v1/performances/{performance}/holds"), &best)).await;
    let order = json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"},
        "email": "ann@example.com", "name": "Ann",
    });
    submit(Repeatable::api("/v1/bookings".to_owned(), &order)).await;
    let fields = format!("csrf={}&request=at-{node}", csrf_token(trio).await);
    let hold = Repeatable::form(format!("/performances/{performance}/hold"), format!("{fields}&quantity=1"));
    let checkout = submit(hold).await.as_str().unwrap().to_owned();
    let payment = format!("{fields}-paid&method=card_ok&email=bob%40example.com&name=Bob");
    submit(Repeatable::form(checkout, payment)).await;
    // Selecting seats again after their checkout is a new purchase, so this hold stays open.
    sent.remove(3);
    let open_hold =
        Repeatable::form(format!("/performances/{performance}/hold"), format!("{fields}-more&quantity=1"));
    let outcome = open_hold.outcome(trio, node).await;
    sent.push((open_hold, outcome));
    sent
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn requests_that_are_retried_across_a_move_get_their_first_outcome() {
    let trio = ThreeNodeCluster::with_confined().await;
    let on_sale = trio.put_on_sale(2).await;
    let cluster = BoxOfficeCluster { trio, on_sale };
    let till = open_till(&cluster).await;
    let order = OrderId::from_parts(1, cluster.on_sale.venue.partition(), 1);
    let proof_at = |node| buyer_proof(cluster.trio.town.app(node), order, Secret(7));
    let proof = proof_at(REGIONAL_NODE);
    for (first_node, to) in [(BOX_OFFICE_NODE, BOX_OFFICE_NODE), (REGIONAL_NODE, REGIONAL_NODE)] {
        let sent = Box::pin(sell_three_seats(&cluster, &till, first_node)).await;
        cluster.trio.move_venue(&cluster.on_sale, to).await;
        for (request, outcome) in &sent {
            for node in [REGIONAL_NODE, BOX_OFFICE_NODE] {
                assert_eq!(
                    request.outcome(&cluster.trio, node).await,
                    *outcome,
                    "{} at n{node}",
                    request.path
                );
            }
        }
        assert_eq!(proof_at(to), proof);
    }
    let audits = cluster.trio.audit_ledgers().await;
    assert_eq!(audits[0].1.orders, 6);
    cluster.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_queue_pass_is_valid_after_a_move() {
    let trio = ThreeNodeCluster::with_confined().await;
    let on_sale = trio.put_on_sale(1).await;
    let path = format!("/v1/performances/{}", on_sale.performance);
    let room = trio.send(1, "PUT", &format!("{path}/waiting-room"), &json!({"require_account": false})).await;
    assert_eq!(room.status, 200, "{room:?}");
    for (seat, to) in [(0, BOX_OFFICE_NODE), (1, REGIONAL_NODE)] {
        let admitted = async {
            let mut place = json!({});
            while place["pass"].is_null() {
                tokio::time::sleep(std::time::Duration::from_millis(50)).await;
                let asking = Repeatable::api(format!("{path}/queue"), &json!({"token": place["token"]}));
                place = asking.send(&trio, REGIONAL_NODE).await.json();
            }
            place["pass"].as_str().unwrap().to_owned()
        };
        let pass = with_timeout("a pass", admitted).await;
        trio.move_venue(&on_sale, to).await;
        let hold = || Repeatable::api(format!("{path}/holds"), &json!({"seats": [on_sale.seats[seat]]}));
        assert!(hold().send(&trio, to).await.status.is_client_error(), "the room requires a pass");
        hold().with("x-queue-pass", pass).outcome(&trio, to).await;
    }
    trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_box_office_gets_only_its_venues_secret_and_earlier_keys_stay_valid() {
    const OFFICE: u64 = 4;
    let mut trio = ThreeNodeCluster::unreplicated().await;
    let on_sale = trio.put_on_sale(1).await;
    let other = trio.put_on_sale(1).await;
    let secret_at = |trio: &ThreeNodeCluster, node, venue: marquee_ledger::VenueId| {
        trio.town.app(node).replica.venue_secret(venue.partition())
    };
    let best = json!({"best_available": {"quantity": 1}});
    let hold = Repeatable::api(format!("/v1/performances/{}/holds", on_sale.performance), &best);
    let outcome = hold.outcome(&trio, 1).await;
    assert_eq!(secret_at(&trio, 1, on_sale.venue), None);

    trio.town.join_confined(OFFICE, 1).await;
    let secret = secret_at(&trio, 1, on_sale.venue).unwrap();
    assert_eq!(hold.outcome(&trio, 1).await, outcome, "the key is older than the venue's secret");
    trio.move_venue(&on_sale, OFFICE).await;
    assert_eq!(secret_at(&trio, OFFICE, other.venue), None);
    assert_ne!(secret_at(&trio, 1, other.venue), Some(secret.clone()));
    trio.town.stop(1).await;
    trio.town.stop(OFFICE).await;
    trio.town.start(OFFICE).await;
    assert_eq!(
        secret_at(&trio, OFFICE, on_sale.venue),
        Some(secret.clone()),
        "it is stored for an offline start"
    );

    trio.town.start(1).await;
    trio.town.wait_for_leader(1, 1).await;
    let theft = marquee_state::directory::Command::ShutOut { node: marquee_replication::NodeId(OFFICE) };
    trio.town.stop(OFFICE).await;
    trio.town.app(1).replica.submit_directory(None, theft).await.unwrap().unwrap();
    let is_replaced =
        |app: &App| app.replica.venue_secret(on_sale.venue.partition()).is_some_and(|new| new != secret);
    trio.town.wait_until("the thief's secret is replaced", 1, is_replaced).await;
    trio.close().await;
}

fn encode_step(venue: u32, epoch: u64, act: MigrationAction, manifest: Option<Manifest>) -> bytes::Bytes {
    let ledger = MigrationStep { venue, epoch, act };
    let step = CatalogMigrationStep { ledger, items: Vec::new(), manifest, answers: Vec::new() };
    let by = Actor { account: AccountId(0), operator: true };
    let command = catalog::ActionRequest { by, action: Action::Transfer(Box::new(step)) };
    Command::Catalog { key: None, command: catalog::Command::Act(command) }.encode()
}

/// Returns a cutover that brings `rows`.
fn cutover(app: &App, rows: Vec<RowUpdate>) -> Cutover {
    let mut digest = Digest::default();
    for row in &rows {
        digest.add(&row.name, &row.value.as_ref().unwrap().0);
    }
    let departure = app.replica.snapshot().unwrap().ledger().unwrap().handover_point().unwrap();
    Cutover { last: RowBatch::new(1, 0, rows, Vec::new(), None), digest, departure, lost_after: None }
}

fn empty_manifest() -> Manifest {
    Manifest { items: Vec::new(), counter: 0, stamp: 0 }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_region_rejects_steps_that_would_stop_it_or_reach_another_venue() {
    let cluster = BoxOfficeCluster::open_confined().await;
    let other = cluster.trio.put_on_sale(1).await;
    let region = cluster.trio.town.app(REGIONAL_NODE);
    let venue = cluster.on_sale.venue.partition();
    let refund = OutboxTask::Refund {
        order: OrderId::from_parts(1, other.venue.partition(), 1),
        refund: RefundId(0),
        amount: Money { amount: 4_500, currency: "USD".parse().unwrap() },
        gateway: "sandbox".to_owned(),
        intent: "pi_1".to_owned(),
        epoch: 0,
        void_tickets: None,
        fees: 0,
        connected: None,
    };
    let task =
        |bytes| vec![RowUpdate { name: RowKey::new(TableKind::Task, &[0; 8]), value: Some(Blob(bytes)) }];
    let mut wrapping = cutover(region, Vec::new());
    wrapping.departure.counter = u64::MAX;
    for (cutover, manifest, fault) in [
        (cutover(region, task(record::encode(&refund))), empty_manifest(), "it refers to venue"),
        (cutover(region, task(vec![1, 2, 3])), empty_manifest(), "the table Task"),
        (wrapping, empty_manifest(), "counters"),
        (cutover(region, Vec::new()), Manifest { stamp: u64::MAX, ..empty_manifest() }, "counters"),
    ] {
        let step = encode_step(venue, 1, MigrationAction::Settle(cutover), Some(manifest));
        let Reply::Answer(answer) = handle_command(Some(&region.replica), step.clone()).await else {
            panic!("{fault}")
        };
        let answer = Answer::decode(&answer, &step).unwrap();
        assert!(
            matches!(&answer, Answer::Catalog(Err(Refusal::Invalid(why))) if why.contains(fault)),
            "{answer:?}"
        );
    }
    BoxOfficeCluster { on_sale: other, ..cluster }.buy_and_close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rejected_move_is_canceled_and_names_its_cause() {
    let trio = ThreeNodeCluster::with_confined().await;
    let on_sale = trio.put_on_sale(1).await;
    let cluster = BoxOfficeCluster { trio, on_sale };
    let office = cluster.trio.town.app(BOX_OFFICE_NODE);
    // The first row is rejected during the copy. The second is well-formed, and is rejected at the cutover.
    for is_well_formed in [false, true] {
        let venue = cluster.trio.town.place_venue(1, GroupId(BOX_OFFICE_NODE)).await;
        let is_placed = |app: &App| app.replica.context().views.current().placements().contains_key(&venue);
        cluster.trio.wait_until("the venue is placed", is_placed).await;
        let missing = PerformanceId::from_parts(1, venue, 1);
        let kill = if is_well_formed { record::encode(&(missing, "", 0, [0].as_slice())) } else { vec![0] };
        let row = RowUpdate {
            name: RowKey::new(TableKind::Kill, &missing.0.to_be_bytes()),
            value: Some(Blob(kill)),
        };
        plant_row(office, venue, row).await;

        assert_eq!(cluster.run_cli(1, &["move", &venue.to_string(), "--to", "g1"]).await, ExitCode::FAILURE);
        let path = format!("/v1/cluster/venues/{venue}/move");
        let is_canceled =
            |app: &App| app.replica.context().moves.progress(venue).unwrap().phase.name() == "called-off";
        cluster.trio.town.wait_until("the move has ended", BOX_OFFICE_NODE, is_canceled).await;
        let progress = cluster.send_as_operator(1, "GET", &path, &Value::Null).await.json();
        let cause = if is_well_formed { "which does not exist" } else { "the table Kill" };
        assert!(progress["halted"].as_str().unwrap().contains(cause), "{progress}");
        assert_eq!(progress["group"], "g3");
        assert!(office.replica.sells_venue(venue).unwrap());
    }
    cluster.buy_and_close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_from_a_box_office_cannot_refund_another_venues_payment() {
    let trio = ThreeNodeCluster::with_confined().await;
    let on_sale = trio.put_on_sale(1).await;
    let victim = BoxOfficeCluster { trio, on_sale };
    let paid: OrderId = victim.buy(REGIONAL_NODE, 0).await.id.parse().unwrap();
    let on_sale = victim.trio.put_on_sale_in(BOX_OFFICE_NODE, 1).await;
    let cluster = BoxOfficeCluster { on_sale, ..victim };
    let region = cluster.trio.town.app(REGIONAL_NODE);
    let paid = region.replica.snapshot().unwrap().ledger().unwrap().order(paid).unwrap().unwrap();
    let order = sell_in_office_ledger(&cluster, "card_two_step", paid.intent.as_deref().unwrap()).await;
    cluster.trio.move_venue(&cluster.on_sale, REGIONAL_NODE).await;

    let refund =
        marquee_ledger::Command::RefundOrder { order, amount: None, reason: "test".to_owned(), by: None };
    region.replica.submit_ledger_to_group(GroupId(1), refund).await.unwrap().result.unwrap();
    let is_rejected = |app: &App| {
        let order = app.replica.snapshot().unwrap().ledger().unwrap().order(order).unwrap().unwrap();
        matches!(&order.refunds[0].status, RefundStatus::Unpaid { message } if message.contains("not made for this venue"))
    };
    cluster.trio.town.wait_until("the refund has failed", REGIONAL_NODE, is_rejected).await;
    cluster.trio.close().await;
}

/// Writes a row to a box office's own ledger, as modified software could.
async fn plant_row(office: &App, venue: u32, row: RowUpdate) {
    let start = encode_step(venue, 0, MigrationAction::Await { attempt: 1 }, None);
    office.replica.propose_locally(start).await.unwrap();
    let settle = MigrationAction::Settle(cutover(office, vec![row]));
    let answer = office.replica.propose_locally(encode_step(venue, 0, settle, Some(empty_manifest()))).await;
    assert!(matches!(answer, Ok(Answer::Catalog(Ok(_)))), "{answer:?}");
}

impl BoxOfficeCluster {
    /// Asserts that the cluster's venue still sells.
    async fn buy_and_close(self) {
        self.buy(REGIONAL_NODE, 0).await;
        self.trio.close().await;
    }
}
