//! Venue takeover: a box office sells offline, another node takes over its venue, and the conflicting sales
//! are resolved.

use std::ffi::OsString;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use http_body_util::Full;
use marquee_cluster::migration::takeover;
use marquee_cluster::replica::Replica;
use marquee_http::App;
use marquee_payments::sandbox::DEFAULT_API_KEY;
use marquee_replication::{GroupId, NodeId};
use marquee_state::catalog::Action;
use serde_json::{Value, json};

use crate::fixtures::sales_fixture;
use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::{TestResponse, build_request, send};
use crate::fixtures::three_nodes::{PerformanceOnSale, ThreeNodeCluster};
use crate::operations::venue_moves::assert_stuck_move_fails_requests;
use crate::privacy::erasure::replica_tables_with;

/// Node number of the box office.
pub(crate) const BOX_OFFICE_NODE: u64 = 3;
static NEXT_IDEMPOTENCY_KEY: AtomicUsize = AtomicUsize::new(0);

/// A three-node cluster whose third node is a box office with a venue on sale.
pub(crate) struct BoxOfficeCluster {
    pub(crate) trio: ThreeNodeCluster,
    pub(crate) on_sale: PerformanceOnSale,
}

/// A guest's order.
pub(crate) struct GuestOrder {
    pub(crate) id: String,
    pub(crate) token: String,
    /// URL at which the buyer approves the payment, if approval is required.
    pay_at: String,
}

impl BoxOfficeCluster {
    async fn open() -> Self {
        let trio = ThreeNodeCluster::with_box_office(Some(BOX_OFFICE_NODE)).await;
        let on_sale = trio.put_on_sale_in(BOX_OFFICE_NODE, 2).await;
        Self { trio, on_sale }
    }

    pub(crate) async fn open_confined() -> Self {
        let trio = ThreeNodeCluster::with_confined().await;
        let on_sale = trio.put_on_sale_in(BOX_OFFICE_NODE, 2).await;
        Self { trio, on_sale }
    }

    pub(crate) async fn post(&self, node: u64, path: &str, body: &Value) -> TestResponse {
        let key = format!("guest-{}", NEXT_IDEMPOTENCY_KEY.fetch_add(1, Ordering::Relaxed));
        let request = build_request("POST", path)
            .header("content-type", "application/json")
            .header("prefer", "wait=30")
            .header("idempotency-key", key)
            .body(Full::<Bytes>::from(body.to_string()))
            .unwrap();
        with_timeout("an answer", send(self.trio.town.address(node), request)).await
    }

    pub(crate) async fn hold(&self, node: u64, seat: usize) -> TestResponse {
        let path = format!("/v1/performances/{}/holds", self.on_sale.performance);
        self.post(node, &path, &json!({ "seats": [self.on_sale.seats[seat]] })).await
    }

    pub(crate) async fn buy(&self, node: u64, seat: usize) -> GuestOrder {
        self.order(node, seat, "card_ok", "booked").await
    }

    /// Orders a seat with the given test card and asserts the resulting status.
    async fn order(&self, node: u64, seat: usize, card: &str, status: &str) -> GuestOrder {
        let hold = self.hold(node, seat).await;
        assert_eq!(hold.status, 201, "{hold:?}");
        let hold = hold.json();
        let body = json!({
            "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": card},
            "email": format!("guest-{seat}@example.com"), "name": format!("Guest {seat}"),
        });
        let ordered = self.post(node, "/v1/bookings", &body).await;
        assert_eq!(
            (ordered.status.as_u16(), &ordered.json()["status"]),
            (201, &json!(status)),
            "{ordered:?}"
        );
        let ordered = ordered.json();
        let text = |of: &Value| of.as_str().unwrap_or_default().to_owned();
        let pay_at = text(&ordered["payment"]["url"]);
        GuestOrder { id: text(&ordered["id"]), token: text(&ordered["token"]), pay_at }
    }

    /// Approves the payment at the gateway, as the buyer would.
    async fn approve_payment(order: &GuestOrder) {
        let url: axum::http::Uri = order.pay_at.parse().unwrap();
        let address = url.authority().unwrap().as_str().parse().unwrap();
        let intent = url.path().split('/').nth(2).unwrap();
        let request = build_request("POST", &format!("/control/intents/{intent}/complete"));
        let request = request.header("authorization", format!("Bearer {DEFAULT_API_KEY}"));
        let approved = send(address, request.body(Full::default()).unwrap());
        let approved = with_timeout("the gateway's answer", approved).await;
        assert_eq!(approved.status, 200, "{approved:?}");
    }

    /// Waits until an order has the given status.
    async fn wait_for_status(&self, node: u64, order: &GuestOrder, status: &str) {
        let stands = async {
            while self.get_order(node, order).await["status"] != status {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        with_timeout(&format!("an order is {status}"), stands).await;
    }

    /// Reads the order as its buyer.
    pub(crate) async fn get_order(&self, node: u64, order: &GuestOrder) -> Value {
        let request =
            build_request("GET", &format!("/v1/bookings/{}", order.id)).header("x-order-token", &order.token);
        let request = request.body(Full::default()).unwrap();
        let read = with_timeout("an answer", send(self.trio.town.address(node), request)).await;
        assert_eq!(read.status, 200, "{read:?}");
        read.json()
    }

    pub(crate) async fn send_as_operator(
        &self,
        node: u64,
        method: &str,
        path: &str,
        body: &Value,
    ) -> TestResponse {
        self.trio.send(node, method, path, body).await
    }

    /// Runs a `marquee cluster` command against a node as the operator.
    pub(crate) async fn run_cli(&self, node: u64, words: &[&str]) -> ExitCode {
        let url = format!("http://{}", self.trio.town.address(node));
        let asking = ["--node", &url, "--access-token", self.trio.town.operator_token()];
        let line = ["marquee", "cluster"].iter().chain(words).chain(&asking);
        let line: Vec<OsString> = line.map(OsString::from).collect();
        // The CLI starts its own runtime, so it needs its own thread.
        let ran = tokio::task::spawn_blocking(move || marquee_node::cli::run(line));
        with_timeout("a command", ran).await.unwrap()
    }

    async fn promote(&self, form: &Value, query: &str) -> TestResponse {
        let path = format!("/v1/cluster/venues/{}/promotion{query}", self.on_sale.venue.partition());
        self.send_as_operator(1, "POST", &path, form).await
    }

    /// Asserts that a takeover has paused the online sales of the box office's venue alone, and reopens them.
    pub(crate) async fn reopen_sales(&self) {
        let venue = self.on_sale.venue.partition();
        self.hold(1, 0).await.assert_problem(409, "sales-paused");
        self.wait_for_finding(1, "sales-paused").await;
        let pauses = self.send_as_operator(1, "GET", "/v1/cluster/sales/pauses", &Value::Null).await.json();
        let venues = pauses["venues"].as_array().unwrap().iter();
        let venues: Value = venues.map(|pause| json!([pause["venue"], pause["restored"]])).collect();
        assert_eq!((venues, &pauses["unreachable_groups"]), (json!([[venue, false]]), &json!([])));
        assert_eq!(self.run_cli(1, &["reopen-sales", "999"]).await, ExitCode::FAILURE);
        assert_eq!(self.run_cli(1, &["reopen-sales", &venue.to_string()]).await, ExitCode::SUCCESS);
    }

    /// Polls a node's conflict report until it satisfies `is_so`.
    async fn poll_conflicts(&self, node: u64, what: &str, is_so: impl Fn(&Value) -> bool) -> Value {
        let path = format!("/v1/cluster/venues/{}/conflicts", self.on_sale.venue.partition());
        let look = async {
            loop {
                let reported = self.send_as_operator(node, "GET", &path, &Value::Null).await.json();
                if is_so(&reported) {
                    return reported;
                }
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        with_timeout(what, look).await
    }

    pub(crate) async fn wait_for_finding(&self, node: u64, code: &str) {
        let found = async {
            while !self.finding_codes(node).await.iter().any(|found| found == code) {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        with_timeout(&format!("{code} is found"), found).await;
    }

    async fn wait_findings_cleared(&self, node: u64, codes: &[&str]) {
        let gone = async {
            while self.finding_codes(node).await.iter().any(|found| codes.contains(&found.as_str())) {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        with_timeout("the findings are cleared", gone).await;
    }

    pub(crate) async fn finding_codes(&self, node: u64) -> Vec<String> {
        let cluster = self.send_as_operator(node, "GET", "/v1/cluster", &Value::Null).await.json();
        let findings = cluster["findings"].as_array().unwrap().iter();
        findings.map(|finding| finding["code"].as_str().unwrap().to_owned()).collect()
    }

    /// Waits until the other nodes have replicated the box office's whole log.
    pub(crate) async fn wait_until_replicated(&self) {
        let is_copied = |app: &App| {
            let counter = app.replica.context().replica(GroupId(BOX_OFFICE_NODE)).unwrap();
            let lags = counter.group().replica_lags();
            lags.len() == 2 && lags.values().all(|lag| *lag == 0)
        };
        self.trio.town.wait_until("the replicas have caught up", BOX_OFFICE_NODE, is_copied).await;
        let index = self.applied_index(BOX_OFFICE_NODE);
        for node in [1, 2] {
            let has_all = |app: &App| box_office_applied_index(app) >= index;
            self.trio.town.wait_until("the replica has applied the log", node, has_all).await;
        }
    }

    fn applied_index(&self, node: u64) -> u64 {
        box_office_applied_index(self.trio.town.app(node))
    }
}

fn box_office_applied_index(app: &App) -> u64 {
    app.replica.context().replica(GroupId(BOX_OFFICE_NODE)).unwrap().status().applied_index
}

fn find_conflict<'t>(reported: &'t Value, order: &GuestOrder) -> &'t Value {
    let entries = reported["conflicts"].as_array().unwrap();
    entries.iter().find(|entry| entry["order"] == order.id.as_str()).unwrap_or_else(|| panic!("{reported}"))
}

/// Orders placed at the box office while it is offline.
struct OfflineOrders {
    /// Its seat is later sold to someone else.
    contested: GuestOrder,
    kept: GuestOrder,
    /// Cancelled before any other node learns of it.
    cancelled: GuestOrder,
    unpaid: GuestOrder,
}

impl BoxOfficeCluster {
    /// Stops the other nodes and sells at the box office, then stops the box office and restarts the others.
    async fn sell_offline(&mut self) -> OfflineOrders {
        self.trio.town.stop(1).await;
        self.trio.town.stop(2).await;
        let contested = self.buy(BOX_OFFICE_NODE, 1).await;
        // The box office also sells offline after a restart.
        self.trio.town.stop(BOX_OFFICE_NODE).await;
        self.trio.town.start(BOX_OFFICE_NODE).await;
        self.trio.town.wait_for_leader(BOX_OFFICE_NODE, BOX_OFFICE_NODE).await;
        let late = OfflineOrders {
            contested,
            kept: self.buy(BOX_OFFICE_NODE, 2).await,
            cancelled: self.buy(BOX_OFFICE_NODE, 3).await,
            unpaid: self.order(BOX_OFFICE_NODE, 11, "card_two_step", "awaiting_payment").await,
        };
        self.enter_note(BOX_OFFICE_NODE, &late.kept, "offlinemarker").await;
        let cancel = format!("/v1/bookings/{}/cancellation", late.cancelled.id);
        let cancelling = self.send_as_operator(BOX_OFFICE_NODE, "POST", &cancel, &json!({})).await;
        assert_eq!(cancelling.status, 200, "{cancelling:?}");
        let venue = self.on_sale.venue;
        let facts = sales_fixture::venue_facts("Renamed Theater");
        self.trio
            .town
            .apply_catalog_action(BOX_OFFICE_NODE, Action::UpdateVenue { venue, version: None, facts })
            .await;

        self.trio.town.stop(BOX_OFFICE_NODE).await;
        self.trio.town.start(1).await;
        self.trio.town.start(2).await;
        let is_known = |app: &App| app.replica.context().home_client.leader_of(GroupId(1)).is_some();
        self.trio.town.wait_until("the directory has a leader", 1, is_known).await;
        late
    }

    async fn enter_note(&self, node: u64, order: &GuestOrder, note: &str) {
        let path = format!("/v1/bookings/{}/customer", order.id);
        let saved = self.send_as_operator(node, "PATCH", &path, &json!({"note": note})).await;
        assert_eq!(saved.status, 200, "{saved:?}");
    }

    /// Erases the customer who has `note`.
    async fn erase_customer(&self, order: &GuestOrder, note: &str) {
        let path = |action: &str| format!("/v1/customers/{}/{action}", order.id);
        let data = self.send_as_operator(1, "GET", &path("export"), &Value::Null).await.json();
        assert_eq!(data["contact"]["note"], note, "{data}");
        let erased = self.send_as_operator(1, "POST", &path("erasure"), &json!({})).await;
        assert_eq!(erased.status, 204, "{erased:?}");
    }

    /// Makes node 2 take over the venue.
    async fn take_over(&self) {
        let refused = async {
            loop {
                let refused = self.promote(&json!({}), "").await;
                // The other nodes have just restarted, and may not have opened their replicas yet.
                if !matches!(refused.json()["code"].as_str(), Some("home-alive" | "unfit-successor")) {
                    return refused;
                }
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        let refused = with_timeout("the box office is detected as down", refused).await;
        let words = refused.assert_problem(409, "loss-not-accepted")["detail"].to_string();
        assert!(words.contains("The replica lacks all changes"), "{words}");
        // Node 2 has just restarted, and may not have opened its replica yet.
        let plan = async {
            loop {
                let plan = self.promote(&json!({ "to": "node-2" }), "?plan=true").await.json();
                if plan["code"] != "unfit-successor" {
                    return plan;
                }
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        let plan = with_timeout("node 2 reports its replica", plan).await;
        let step = &plan["steps"][0];
        assert_eq!((&plan["decided"], &step["kind"]), (&json!(false), &json!("venue-taken-over")), "{plan}");
        let by_box_office = self.promote(&json!({ "to": "node-3", "accept_loss": true }), "").await;
        by_box_office.assert_problem(422, "unfit-successor");
        let taken = self.promote(&json!({ "to": "node-2", "accept_loss": true }), "").await;
        assert_eq!((taken.status.as_u16(), &taken.json()["decided"]), (200, &json!(true)), "{taken:?}");
        let number = self.on_sale.venue.partition();
        for node in [1, 2] {
            let is_taken = |app: &App| {
                let placement = app.replica.context().views.current().placements()[&number];
                placement.group == GroupId(2) && placement.unreconciled_takeover().is_some()
            };
            self.trio.town.wait_until("the venue is taken over", node, is_taken).await;
        }
        self.wait_for_finding(1, "loss-unknown").await;
    }

    /// Restarts the box office and returns the conflict report with its offline sales.
    async fn reconnect_box_office(&mut self) -> Value {
        self.trio.town.start(BOX_OFFICE_NODE).await;
        let is_reported = |reported: &Value| {
            // The box office may also learn of the pending payment before it steps down. That order then ends
            // as `same`.
            let entries = reported["conflicts"].as_array().unwrap();
            let end = |entry: &Value| entry["end"].as_str().unwrap_or("open").to_owned();
            let count = |wanted: &str| entries.iter().filter(|entry| end(entry) == wanted).count();
            let mut places = entries.iter().flat_map(|entry| entry["places"].as_array().unwrap());
            let is_known = places.all(|place| place["there"] != "unknown");
            let has_clash =
                entries.iter().any(|entry| entry["origin"] == "late" && entry["objection"].is_string());
            (count("open"), count("kept"), count("void")) == (2, 1, 1)
                && has_clash
                && count("same") <= 1
                && is_known
        };
        let reported = self.poll_conflicts(1, "the offline sales are listed", is_reported).await;
        let takeover = &reported["takeover"];
        assert_eq!((&takeover["state"], &takeover["open"]), (&json!("listed"), &json!(2)), "{reported}");
        self.wait_for_finding(2, "conflicts").await;
        reported
    }

    async fn post_verdict(&self, order: &GuestOrder, verdict: &str) -> TestResponse {
        let path = format!("/v1/cluster/conflicts/{}/verdict", order.id);
        self.send_as_operator(2, "POST", &path, &json!({ "verdict": verdict })).await
    }

    /// Resolves each conflict as an operator would.
    async fn resolve_conflicts(&self, late: &OfflineOrders, known: &GuestOrder) {
        let settle = format!("/v1/cluster/venues/{}/conflicts/settlement", self.on_sale.venue.partition());
        self.send_as_operator(1, "POST", &settle, &json!({})).await.assert_problem(409, "in-conflict");
        assert_eq!(self.post_verdict(&late.contested, "keep").await.status, 204);
        let is_refused = |reported: &Value| !find_conflict(reported, &late.contested)["objection"].is_null();
        let reported = self.poll_conflicts(2, "keeping the contested seat is rejected", is_refused).await;
        assert_eq!(find_conflict(&reported, &late.contested)["verdict"], Value::Null, "{reported}");
        assert_eq!(self.post_verdict(&late.contested, "refund").await.status, 204);
        self.post_verdict(known, "refund").await.assert_problem(404, "unknown-conflict");
        assert_eq!(self.post_verdict(&late.kept, "keep").await.status, 204);
        assert_eq!(self.post_verdict(&late.unpaid, "refund").await.status, 204);
        self.poll_conflicts(1, "no order is in conflict", |reported| reported["takeover"]["open"] == 0).await;
        assert_eq!(
            self.send_as_operator(1, "POST", &settle, &json!({})).await.status,
            204,
            "settling acknowledges the conflicting rename"
        );
        self.poll_conflicts(1, "the takeover is settled", |reported| reported["takeover"].is_null()).await;
        self.send_as_operator(1, "POST", &settle, &json!({})).await.assert_problem(404, "unknown-conflict");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn offline_box_office_sales_are_kept_or_refunded() {
    assert_kept_or_refunded(BoxOfficeCluster::open().await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn offline_confined_box_office_sales_are_kept_or_refunded() {
    assert_kept_or_refunded(BoxOfficeCluster::open_confined().await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn venue_that_no_standby_has_cannot_be_promoted_but_can_be_written_off() {
    use marquee_state::directory::Command;

    let mut cluster = BoxOfficeCluster::open().await;
    let missed = cluster.trio.put_on_sale_in(2, 1).await;
    cluster.wait_until_replicated().await;
    cluster.trio.town.stop(BOX_OFFICE_NODE).await;
    // The directory records a move of which the standbys have received nothing.
    let venue = missed.venue.partition();
    let to = GroupId(BOX_OFFICE_NODE);
    for command in [Command::BeginMove { venue, to }, Command::FinishMove { venue, epoch: 1, to }] {
        cluster.trio.town.app(1).replica.submit_directory(None, command).await.unwrap().unwrap();
    }
    cluster.trio.wait_for_move(&missed, BOX_OFFICE_NODE).await;
    let is_down = async {
        while cluster.promote(&json!({}), "?plan=true").await.json()["code"] == "home-alive" {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    with_timeout("the box office is detected as down", is_down).await;

    for node in ["node-1", "node-2"] {
        let form = json!({ "to": node, "accept_loss": true });
        let refused = cluster.send_as_operator(1, "POST", "/v1/cluster/nodes/node-3/promotion", &form).await;
        let detail = refused.assert_problem(422, "unfit-successor")["detail"].to_string();
        assert!(detail.contains(&format!("before venue {venue} arrived")), "{detail}");
    }

    // The standbys can still save the other venue.
    let write_off = "/v1/cluster/groups/g3/write-off";
    let form = json!({ "accept_loss": true });
    cluster.send_as_operator(1, "POST", write_off, &form).await.assert_problem(409, "group-not-lost");
    let promoted = cluster.promote(&json!({ "to": "node-1", "accept_loss": true }), "").await;
    assert_eq!(promoted.status, 200, "{promoted:?}");
    cluster.trio.wait_for_move(&cluster.on_sale, 1).await;
    let written_off = cluster.send_as_operator(1, "POST", write_off, &form).await;
    assert_eq!(written_off.status, 200, "{written_off:?}");
    cluster.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn move_to_a_box_office_waits_for_its_standby_if_it_has_one() {
    use marquee_state::directory::Command;
    use marquee_state::levels;

    let mut trio = ThreeNodeCluster::with_unreplicated_box_office().await;
    let to = GroupId(BOX_OFFICE_NODE);
    let is_upgraded = |app: &App| {
        app.replica
            .context()
            .replica(to)
            .is_some_and(|replica| replica.group().level() >= levels::TRANSACTIONS)
    };
    trio.town.wait_until("the box office has its feature level", BOX_OFFICE_NODE, is_upgraded).await;
    let first = trio.put_on_sale(1).await;
    let second = trio.put_on_sale(1).await;
    trio.move_venue(&first, BOX_OFFICE_NODE).await;

    let add_standby = Command::SetReplicas { group: to, replicas: vec![NodeId(BOX_OFFICE_NODE), NodeId(2)] };
    trio.town.app(1).replica.submit_directory(None, add_standby).await.unwrap().unwrap();
    trio.town.wait_until("the standby replicates", 2, is_upgraded).await;
    trio.town.stop(2).await;
    let venue = second.venue.partition();
    trio.town.app(1).replica.submit_directory(None, Command::BeginMove { venue, to }).await.unwrap().unwrap();
    let is_waiting = |app: &App| {
        let reason = app.replica.context().moves.progress(venue).and_then(|progress| progress.halted);
        reason.is_some_and(|reason| reason.contains("no standby replica"))
    };
    trio.town.wait_until("the move waits for the standby", 1, is_waiting).await;
    assert!(trio.town.app(1).replica.sells_venue(venue).unwrap());

    trio.town.start(2).await;
    trio.wait_for_move(&second, BOX_OFFICE_NODE).await;
    let standby = trio.town.app(2).replica.context().replica(to).unwrap();
    let state = standby.snapshot().unwrap().ledger().unwrap().migration_state(venue).unwrap();
    assert_eq!(state.ownership_epoch(), Some(1));
    drop(standby);
    trio.close().await;
}

async fn assert_kept_or_refunded(mut fair: BoxOfficeCluster) {
    let before = fair.buy(1, 0).await;
    fair.enter_note(1, &before, "earlymarker").await;
    let paying = fair.order(1, 10, "card_two_step", "awaiting_payment").await;
    fair.wait_until_replicated().await;
    let there = fair.promote(&json!({ "accept_loss": true }), "").await;
    there.assert_problem(409, "home-alive");

    let late = fair.sell_offline().await;
    let unseen =
        fair.send_as_operator(1, "GET", &format!("/v1/bookings/{}", late.kept.id), &Value::Null).await;
    assert_eq!(unseen.status, 503, "an outdated replica must not deny a booking: {unseen:?}");
    fair.take_over().await;
    assert_eq!(fair.get_order(1, &before).await["status"], "booked", "replicated sales survive the takeover");
    // The new owner completes a pending payment by looking it up at the gateway by order id.
    BoxOfficeCluster::approve_payment(&paying).await;
    fair.wait_for_status(1, &paying, "booked").await;
    fair.reopen_sales().await;
    // A seat whose sale was never replicated is on sale again.
    let there = fair.buy(1, 1).await;
    // The box office still has this customer, and must not bring them back.
    fair.erase_customer(&before, "earlymarker").await;

    let reported = fair.reconnect_box_office().await;
    let of = find_conflict(&reported, &late.contested);
    assert_eq!(
        (&of["origin"], &of["status"], &of["email"], &of["places"][0]["there"], &of["places"][0]["order"]),
        (&json!("late"), &json!("booked"), &json!("guest-1@example.com"), &json!("booked"), &json!(there.id)),
        "{of}"
    );
    assert_eq!(find_conflict(&reported, &late.kept)["end"], "kept", "{reported}");
    // The seat of the unpaid order is off sale while that order waits.
    fair.hold(1, 11).await.assert_problem(409, "seats-taken");
    let renamed = &reported["changes"][0];
    assert_eq!(
        (&renamed["kind"], &renamed["name"]),
        (&json!("venue"), &json!("Renamed Theater")),
        "{reported}"
    );
    assert_eq!(
        fair.get_order(BOX_OFFICE_NODE, &late.cancelled).await["status"],
        "cancelled",
        "the cancelled order is still readable"
    );
    // The box office no longer sells locally. It forwards requests to the new owner.
    fair.hold(BOX_OFFICE_NODE, 1).await.assert_problem(409, "seats-taken");
    fair.trio.audit_ledgers().await;

    fair.resolve_conflicts(&late, &before).await;
    for node in 1..=3 {
        let index = fair.trio.town.app(node).replica.catalog_cache().read();
        let venue = index.venue(fair.on_sale.venue).unwrap();
        assert_eq!(venue.facts.name, "Move Theater", "the new owner's venue name wins");
    }
    let paid_back = fair.get_order(1, &late.contested).await;
    let refund = &paid_back["refunds"][0];
    assert_eq!((&paid_back["status"], &refund["status"]), (&json!("cancelled"), &json!("settled")));
    // The abandoned payment was cancelled at the gateway.
    let unpaid = fair.get_order(1, &late.unpaid).await;
    assert_eq!((&unpaid["status"], &unpaid["payment"]["status"]), (&json!("lapsed"), &json!("declined")));
    let valid = fair.get_order(1, &late.kept).await;
    assert_eq!((&valid["status"], &valid["tickets"][0]["status"]), (&json!("booked"), &json!("valid")));
    assert_eq!(fair.get_order(BOX_OFFICE_NODE, &there).await["status"], "booked");
    fair.hold(1, 2).await.assert_problem(409, "seats-taken");
    assert_eq!(fair.hold(1, 11).await.status, 201);
    let audits = fair.trio.audit_ledgers().await;
    let tickets: Vec<_> = audits.iter().map(|(_group, report)| report.tickets_valid).collect();
    assert_eq!(tickets, [0, 4, 0], "only the new owner has tickets");
    fair.wait_findings_cleared(1, &["conflicts", "loss-unknown", "takeover"]).await;
    fair.erase_customer(&late.kept, "offlinemarker").await;
    for node in 1..=3 {
        let is_erased = |app: &App| {
            let replicas = app.replica.context().replicas();
            let words = ["earlymarker", "offlinemarker"];
            replicas
                .iter()
                .all(|replica| words.iter().all(|word| replica_tables_with(replica, word).is_empty()))
        };
        fair.trio.town.wait_until("no table has an erased customer's note", node, is_erased).await;
    }
    fair.trio.close().await;
}

/// Repeatedly starts an extra takeover coordinator for node 2 and aborts it midway.
async fn run_rival_coordinator(replica: Replica, over: Arc<AtomicBool>) {
    for nth in 1.. {
        if over.load(Ordering::Relaxed) {
            return;
        }
        let life = Duration::from_millis(nth * 7 % 40 + 1);
        _ = tokio::time::timeout(life, takeover::run_takeover_worker(replica.clone(), NodeId(2))).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn crashing_and_competing_coordinators_take_over_a_venue_once() {
    let mut fair = BoxOfficeCluster::open().await;
    let mut sold = Vec::new();
    for seat in 0..4 {
        sold.push(fair.buy(1, seat).await);
    }
    fair.wait_until_replicated().await;
    fair.trio.town.stop(BOX_OFFICE_NODE).await;
    let over = Arc::<AtomicBool>::default();
    let replica = fair.trio.town.app(2).replica.context().replica(GroupId(BOX_OFFICE_NODE)).unwrap();
    let meddlers = [(); 2].map(|()| tokio::spawn(run_rival_coordinator(replica.clone(), Arc::clone(&over))));
    drop(replica);
    let taken = async {
        while fair.promote(&json!({ "to": "node-2", "accept_loss": true }), "").await.status != 200 {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    with_timeout("the box office is detected as down", taken).await;
    // The takeover may or may not finish while the coordinators compete.
    tokio::time::sleep(Duration::from_secs(2)).await;
    over.store(true, Ordering::Relaxed);
    for meddler in meddlers {
        meddler.await.unwrap();
    }
    let number = fair.on_sale.venue.partition();
    let is_taken =
        |app: &App| app.replica.context().views.current().placements()[&number].group == GroupId(2);
    fair.trio.town.wait_until("the venue is taken over", 1, is_taken).await;
    fair.reopen_sales().await;
    for (seat, order) in sold.iter().enumerate() {
        assert_eq!(fair.get_order(1, order).await["status"], "booked");
        fair.hold(1, seat).await.assert_problem(409, "seats-taken");
    }
    fair.buy(1, 4).await;
    // The replica was complete, so there are no conflicts and the box office drops the venue automatically.
    fair.trio.town.start(BOX_OFFICE_NODE).await;
    fair.poll_conflicts(1, "the takeover is settled", |reported| reported["takeover"].is_null()).await;
    let audits = fair.trio.audit_ledgers().await;
    let tickets: Vec<_> = audits.iter().map(|(_group, report)| report.tickets_valid).collect();
    assert_eq!(tickets, [0, 5, 0]);
    fair.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn offline_box_office_affects_only_its_own_bookings_and_a_move_to_it_hangs_no_request() {
    let mut fair = BoxOfficeCluster::open().await;
    let in_town = fair.trio.put_on_sale_in(1, 2).await;
    let town = &mut fair.trio.town;
    let mut orders = Vec::new();
    for on_sale in [&fair.on_sale, &in_town] {
        let path = format!("/v1/performances/{}/holds", on_sale.performance);
        let hold = town.send(1, "POST", &path, &json!({ "seats": [on_sale.seats[0]] })).await.json();
        let body =
            json!({ "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"} });
        let ordered = town.send(1, "POST", "/v1/bookings", &body).await;
        assert!(ordered.status.is_success(), "{ordered:?}");
        orders.push(ordered.json()["id"].clone());
    }
    let path = "/v1/accounts/me/bookings";
    let indexed = async {
        while town.send(1, "GET", path, &Value::Null).await.json()["items"][1].is_null() {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    with_timeout("both bookings are listed", indexed).await;

    fair.wait_until_replicated().await;
    let town = &mut fair.trio.town;
    town.stop(BOX_OFFICE_NODE).await;
    let listed = town.send(1, "GET", path, &Value::Null).await.json();
    assert_eq!((&listed["items"][0]["id"], &listed["unavailable"]), (&orders[1], &json!([orders[0]])));
    let export = town.send(1, "GET", "/v1/accounts/me/export", &Value::Null).await.json();
    assert_eq!(export["bookings"][0]["id"], orders[1]);
    assert_eq!(export["unavailable_bookings"], json!([orders[0]]));
    let open = async |path: &str| {
        let cookie = format!("marquee_access={}", town.operator_token());
        let request = build_request("GET", path).header("cookie", cookie).body(Full::default()).unwrap();
        let page = with_timeout("a page", send(town.address(1), request)).await;
        String::from_utf8_lossy(&page.body).into_owned()
    };
    assert!(open("/conversations/new").await.contains("bookings-unavailable"));
    let venue = fair.on_sale.venue.partition();
    town.wait_until("the box office is offline", 1, |app| app.is_box_office_only(venue)).await;
    let page = open("/bookings").await;
    for order in &orders {
        assert!(page.contains(&format!("/bookings/{}", order.as_str().unwrap())), "{page}");
    }
    assert!(page.contains("bookings-outdated") && !page.contains("bookings-unavailable"), "{page}");
    assert_stuck_move_fails_requests(&fair.trio, &in_town, BOX_OFFICE_NODE).await;
    fair.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn permanently_lost_box_office_is_taken_over_and_removed() {
    let mut fair = BoxOfficeCluster::open().await;
    let order = fair.buy(2, 0).await;
    let sent_to = fair.trio.town.app(1).geo.all_nodes();
    let sent_to: Vec<_> = sent_to.iter().map(|candidate| candidate.node.0).collect();
    assert_eq!(sent_to, [1, 2], "customers are not sent to a box office");
    fair.wait_until_replicated().await;
    fair.trio.town.stop(BOX_OFFICE_NODE).await;
    let number = fair.on_sale.venue.partition();
    fair.wait_for_finding(1, "solo-away").await;
    let refused = fair.run_cli(1, &["promote", "node-3"]).await;
    assert_eq!(refused, ExitCode::FAILURE, "promotion requires --accept-loss");
    assert_eq!(fair.run_cli(1, &["promote", "node-3", "--plan"]).await, ExitCode::SUCCESS);
    let view = fair.trio.town.app(1).replica.context().views.current();
    assert_eq!(view.placements()[&number].seizure, None, "a plan changes nothing");
    assert_eq!(fair.run_cli(1, &["promote", "node-3", "--accept-loss"]).await, ExitCode::SUCCESS);
    let is_taken = |app: &App| {
        app.replica.context().views.current().placements()[&number].group != GroupId(BOX_OFFICE_NODE)
    };
    fair.trio.town.wait_until("the venue is taken over", 1, is_taken).await;
    assert_eq!(fair.get_order(2, &order).await["status"], "booked");
    fair.reopen_sales().await;
    fair.buy(2, 1).await;

    // The takeover cannot be settled while the box office might still return.
    let venue = number.to_string();
    let settle = ["conflicts", venue.as_str(), "--settle"];
    assert_eq!(fair.run_cli(1, &settle).await, ExitCode::FAILURE);
    assert_eq!(
        fair.run_cli(2, &["conflicts"]).await,
        ExitCode::FAILURE,
        "an unsettled takeover fails the check"
    );
    let removed =
        fair.send_as_operator(1, "POST", "/v1/cluster/nodes/n3/removal?accept_loss=true", &Value::Null).await;
    assert_eq!(removed.status, 200, "{removed:?}");
    let is_removed = |app: &App| app.replica.context().views.current().members().count() == 2;
    fair.trio.town.wait_until("the box office is removed", 1, is_removed).await;
    fair.run_cli(1, &settle).await;
    fair.poll_conflicts(2, "the takeover is settled", |reported| reported["takeover"].is_null()).await;
    assert_eq!(fair.run_cli(2, &["conflicts"]).await, ExitCode::SUCCESS);
    fair.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_command_removes_a_lost_box_office_that_a_venue_was_moving_to() {
    let mut cluster = BoxOfficeCluster::open_confined().await;
    let order = cluster.buy(1, 0).await;
    let moving = cluster.trio.put_on_sale_in(2, 1).await;
    cluster.wait_until_replicated().await;
    cluster.trio.town.stop(BOX_OFFICE_NODE).await;
    cluster.wait_for_finding(1, "solo-away").await;
    let venue = moving.venue.partition();
    assert_eq!(
        cluster.run_cli(1, &["move", &venue.to_string(), "--to", "n3", "--json"]).await,
        ExitCode::SUCCESS
    );
    let is_moving =
        |app: &App| app.replica.context().views.current().placements()[&venue].moving_to.is_some();
    cluster.trio.wait_until("the move is known", is_moving).await;

    assert_eq!(cluster.run_cli(1, &["remove", "node-3", "--yes"]).await, ExitCode::FAILURE);
    assert!(is_moving(cluster.trio.town.app(1)), "nothing changes without --accept-loss");
    assert_eq!(cluster.run_cli(1, &["remove", "node-3", "--yes", "--accept-loss"]).await, ExitCode::SUCCESS);
    let is_retired =
        |app: &App| app.replica.context().views.current().is_written_off(GroupId(BOX_OFFICE_NODE));
    cluster.trio.wait_until("the group is retired", is_retired).await;
    cluster.trio.wait_for_move(&moving, 2).await;
    cluster.reopen_sales().await;
    assert_eq!(cluster.get_order(1, &order).await["status"], "booked");
    cluster.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn drill_simulates_a_takeover_and_changes_nothing() {
    let mut fair = BoxOfficeCluster::open_confined().await;
    fair.buy(1, 0).await;
    fair.wait_until_replicated().await;
    let placements = |fair: &BoxOfficeCluster| {
        fair.trio.town.app(1).replica.context().views.current().placements().clone()
    };
    let before = placements(&fair);
    let path = format!("/v1/cluster/venues/{}/drill", fair.on_sale.venue);
    // One of the two nodes runs the drill, and the other forwards the request to it.
    for node in [1, 2] {
        let reported = fair.send_as_operator(node, "POST", &path, &Value::Null).await.json();
        assert_eq!(
            [&reported["failures"], &reported["orders"], &reported["tickets"]],
            [&json!([]), &json!(1), &json!(1)],
            "{reported}"
        );
        assert_eq!(reported["plan"]["steps"][0]["kind"], "venue-taken-over", "{reported}");
        let ends = reported["conflicts"].as_array().unwrap().iter();
        let ends: Value = ends.map(|order| json!([order["places"][0]["there"], order["end"]])).collect();
        assert_eq!(ends, json!([["booked", "refunded"], ["free", "kept"]]), "{reported}");
    }
    assert_eq!(fair.run_cli(1, &["drill", "box-office-lost"]).await, ExitCode::SUCCESS);
    assert!(!fair.finding_codes(1).await.iter().any(|code| code == "sales-paused"));
    for other in ["node-2", "No Such Theater"] {
        assert_eq!(fair.run_cli(1, &["drill", "box-office-lost", other]).await, ExitCode::FAILURE);
    }
    assert_eq!(placements(&fair), before);
    fair.buy(1, 1).await;
    let orders: Vec<_> =
        fair.trio.audit_ledgers().await.iter().map(|(_group, report)| report.orders).collect();
    assert_eq!(orders, [0, 0, 2]);

    let shared = format!("/v1/cluster/venues/{}/drill", fair.trio.put_on_sale(1).await.venue);
    fair.send_as_operator(1, "POST", &shared, &Value::Null).await.assert_problem(409, "not-solo");
    fair.trio.town.stop(BOX_OFFICE_NODE).await;
    assert_eq!(fair.run_cli(2, &["drill", "box-office-lost", "node-3"]).await, ExitCode::SUCCESS);
    fair.trio.close().await;
}
