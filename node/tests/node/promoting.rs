//! Venue takeover: a box office sells offline, another node takes over its venue, and the conflicting sales
//! are resolved.

use std::ffi::OsString;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use http_body_util::Full;
use marquee_node::catalog::Action;
use marquee_node::cluster::migration::takeover;
use marquee_node::http::App;
use marquee_node::payments::sandbox::USUAL_API_KEY;
use marquee_node::replica::Replica;
use marquee_replication::{GroupId, NodeId};
use serde_json::{Value, json};

use crate::house::{Answer, ask, send};
use crate::show;
use crate::town::guarded;
use crate::trio::{OnSale, Trio};

/// Node number of the box office.
pub(crate) const COUNTER: u64 = 3;
static KEYS: AtomicUsize = AtomicUsize::new(0);

/// A three-node cluster whose third node is a box office with a venue on sale.
pub(crate) struct Fair {
    pub(crate) trio: Trio,
    pub(crate) on_sale: OnSale,
}

/// A guest's order.
pub(crate) struct Bought {
    pub(crate) id: String,
    token: String,
    /// URL at which the buyer approves the payment, if approval is required.
    pay_at: String,
}

impl Fair {
    async fn open() -> Self {
        let trio = Trio::with_box_office(Some(COUNTER)).await;
        let on_sale = trio.sell_in(COUNTER, 2).await;
        Self { trio, on_sale }
    }

    pub(crate) async fn confined() -> Self {
        let trio = Trio::with_confined().await;
        let on_sale = trio.sell_in(COUNTER, 2).await;
        Self { trio, on_sale }
    }

    async fn post(&self, node: u64, path: &str, body: &Value) -> Answer {
        let key = format!("guest-{}", KEYS.fetch_add(1, Ordering::Relaxed));
        let request = ask("POST", path)
            .header("content-type", "application/json")
            .header("prefer", "wait=30")
            .header("idempotency-key", key)
            .body(Full::<Bytes>::from(body.to_string()))
            .unwrap();
        guarded("an answer", send(self.trio.town.address(node), request)).await
    }

    pub(crate) async fn hold(&self, node: u64, seat: usize) -> Answer {
        let path = format!("/v1/performances/{}/holds", self.on_sale.performance);
        self.post(node, &path, &json!({ "seats": [self.on_sale.seats[seat]] })).await
    }

    pub(crate) async fn buy(&self, node: u64, seat: usize) -> Bought {
        self.order(node, seat, "card_ok", "booked").await
    }

    /// Orders a seat with the given test card and asserts the resulting status.
    async fn order(&self, node: u64, seat: usize, card: &str, status: &str) -> Bought {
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
        Bought { id: text(&ordered["id"]), token: text(&ordered["token"]), pay_at }
    }

    /// Approves the payment at the gateway, as the buyer would.
    async fn approve(order: &Bought) {
        let url: axum::http::Uri = order.pay_at.parse().unwrap();
        let address = url.authority().unwrap().as_str().parse().unwrap();
        let intent = url.path().split('/').nth(2).unwrap();
        let request = ask("POST", &format!("/control/intents/{intent}/complete"));
        let request = request.header("authorization", format!("Bearer {USUAL_API_KEY}"));
        let approved = send(address, request.body(Full::default()).unwrap());
        let approved = guarded("the gateway's answer", approved).await;
        assert_eq!(approved.status, 200, "{approved:?}");
    }

    /// Waits until an order has the given status.
    async fn until(&self, node: u64, order: &Bought, status: &str) {
        let stands = async {
            while self.read(node, order).await["status"] != status {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        guarded(&format!("an order is {status}"), stands).await;
    }

    /// Reads the order as its buyer.
    pub(crate) async fn read(&self, node: u64, order: &Bought) -> Value {
        let request = ask("GET", &format!("/v1/bookings/{}", order.id)).header("x-order-token", &order.token);
        let request = request.body(Full::default()).unwrap();
        let read = guarded("an answer", send(self.trio.town.address(node), request)).await;
        assert_eq!(read.status, 200, "{read:?}");
        read.json()
    }

    pub(crate) async fn operator(&self, node: u64, method: &str, path: &str, body: &Value) -> Answer {
        self.trio.ask(node, method, path, body).await
    }

    /// Runs a `marquee cluster` command against a node as the operator.
    pub(crate) async fn command(&self, node: u64, words: &[&str]) -> ExitCode {
        let url = format!("http://{}", self.trio.town.address(node));
        let asking = ["--node", &url, "--access-token", self.trio.town.operator()];
        let line = ["marquee", "cluster"].iter().chain(words).chain(&asking);
        let line: Vec<OsString> = line.map(OsString::from).collect();
        // The CLI starts its own runtime, so it needs its own thread.
        let ran = tokio::task::spawn_blocking(move || marquee_node::cli::run(line));
        guarded("a command", ran).await.unwrap()
    }

    async fn promote(&self, form: &Value, query: &str) -> Answer {
        let path = format!("/v1/cluster/venues/{}/promotion{query}", self.on_sale.venue.partition());
        self.operator(1, "POST", &path, form).await
    }

    /// Polls a node's conflict report until it satisfies `is_so`.
    async fn conflicts_when(&self, node: u64, what: &str, is_so: impl Fn(&Value) -> bool) -> Value {
        let path = format!("/v1/cluster/venues/{}/conflicts", self.on_sale.venue.partition());
        let look = async {
            loop {
                let told = self.operator(node, "GET", &path, &Value::Null).await.json();
                if is_so(&told) {
                    return told;
                }
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        guarded(what, look).await
    }

    async fn until_found(&self, node: u64, code: &str) {
        let found = async {
            while !self.findings(node).await.iter().any(|found| found == code) {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        guarded(&format!("{code} is found"), found).await;
    }

    async fn until_not_found(&self, node: u64, codes: &[&str]) {
        let gone = async {
            while self.findings(node).await.iter().any(|found| codes.contains(&found.as_str())) {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        guarded("the findings are cleared", gone).await;
    }

    pub(crate) async fn findings(&self, node: u64) -> Vec<String> {
        let cluster = self.operator(node, "GET", "/v1/cluster", &Value::Null).await.json();
        let findings = cluster["findings"].as_array().unwrap().iter();
        findings.map(|finding| finding["code"].as_str().unwrap().to_owned()).collect()
    }

    /// Waits until the other nodes have replicated the box office's whole log.
    pub(crate) async fn until_copied(&self) {
        let is_copied = |app: &App| {
            let counter = app.replica.context().replica(GroupId(COUNTER)).unwrap();
            let lags = counter.group().lags();
            lags.len() == 2 && lags.values().all(|lag| *lag == 0)
        };
        self.trio.town.until("the replicas have caught up", COUNTER, is_copied).await;
        let index = self.applied(COUNTER);
        for node in [1, 2] {
            let has_all = |app: &App| applied(app) >= index;
            self.trio.town.until("the replica has applied the log", node, has_all).await;
        }
    }

    fn applied(&self, node: u64) -> u64 {
        applied(self.trio.town.app(node))
    }
}

fn applied(app: &App) -> u64 {
    app.replica.context().replica(GroupId(COUNTER)).unwrap().status().applied_index
}

fn entry<'t>(told: &'t Value, order: &Bought) -> &'t Value {
    let entries = told["conflicts"].as_array().unwrap();
    entries.iter().find(|entry| entry["order"] == order.id.as_str()).unwrap_or_else(|| panic!("{told}"))
}

/// Orders placed at the box office while it is offline.
struct Late {
    /// Its seat is later sold to someone else.
    contested: Bought,
    kept: Bought,
    /// Cancelled before any other node learns of it.
    cancelled: Bought,
    unpaid: Bought,
}

impl Fair {
    /// Stops the other nodes and sells at the box office, then stops the box office and restarts the others.
    async fn cut_off(&mut self) -> Late {
        self.trio.town.stop(1).await;
        self.trio.town.stop(2).await;
        let contested = self.buy(COUNTER, 1).await;
        // The box office also sells offline after a restart.
        self.trio.town.stop(COUNTER).await;
        self.trio.town.start(COUNTER).await;
        self.trio.town.until_home(COUNTER, COUNTER).await;
        let late = Late {
            contested,
            kept: self.buy(COUNTER, 2).await,
            cancelled: self.buy(COUNTER, 3).await,
            unpaid: self.order(COUNTER, 11, "card_two_step", "awaiting_payment").await,
        };
        let cancel = format!("/v1/bookings/{}/cancellation", late.cancelled.id);
        let cancelling = self.operator(COUNTER, "POST", &cancel, &json!({})).await;
        assert_eq!(cancelling.status, 200, "{cancelling:?}");
        let (venue, facts) = (self.on_sale.venue, show::venue_facts("Renamed Theater"));
        self.trio.change(COUNTER, Action::UpdateVenue { venue, version: None, facts }).await;

        self.trio.town.stop(COUNTER).await;
        self.trio.town.start(1).await;
        self.trio.town.start(2).await;
        let is_known = |app: &App| app.replica.context().home_client.home_of(GroupId(1)).is_some();
        self.trio.town.until("the directory has a leader", 1, is_known).await;
        late
    }

    /// Makes node 2 take over the venue.
    async fn take_over(&self) {
        let refused = async {
            loop {
                let refused = self.promote(&json!({}), "").await;
                if refused.status != 409 || refused.json()["code"] != "home-alive" {
                    return refused;
                }
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        let refused = guarded("the box office is detected as down", refused).await;
        let words = refused.problem(409, "loss-not-accepted")["detail"].to_string();
        assert!(words.contains("The replica lacks all changes"), "{words}");
        let plan = self.promote(&json!({ "to": "node-2" }), "?plan=true").await.json();
        let step = &plan["steps"][0];
        assert_eq!((&plan["decided"], &step["kind"]), (&json!(false), &json!("venue-taken-over")), "{plan}");
        let by_box_office = self.promote(&json!({ "to": "node-3", "accept_loss": true }), "").await;
        by_box_office.problem(422, "unfit-successor");
        let taken = self.promote(&json!({ "to": "node-2", "accept_loss": true }), "").await;
        assert_eq!((taken.status.as_u16(), &taken.json()["decided"]), (200, &json!(true)), "{taken:?}");
        let number = self.on_sale.venue.partition();
        for node in [1, 2] {
            let is_taken = |app: &App| {
                let placement = app.replica.context().views.now().placements()[&number];
                placement.group == GroupId(2) && placement.seized().is_some()
            };
            self.trio.town.until("the venue is taken over", node, is_taken).await;
        }
        self.until_found(1, "loss-unknown").await;
    }

    /// Restarts the box office and returns the conflict report with its offline sales.
    async fn comes_to_light(&mut self) -> Value {
        self.trio.town.start(COUNTER).await;
        let is_told = |told: &Value| {
            // The box office may also learn of the pending payment before it steps down. That order then ends
            // as `same`.
            let entries = told["conflicts"].as_array().unwrap();
            let end = |entry: &Value| entry["end"].as_str().unwrap_or("open").to_owned();
            let count = |wanted: &str| entries.iter().filter(|entry| end(entry) == wanted).count();
            let mut places = entries.iter().flat_map(|entry| entry["places"].as_array().unwrap());
            let is_known = places.all(|place| place["there"] != "unknown");
            (count("open"), count("void")) == (3, 1) && count("same") <= 1 && is_known
        };
        let told = self.conflicts_when(1, "the offline sales are listed", is_told).await;
        let takeover = &told["takeover"];
        assert_eq!((&takeover["state"], &takeover["open"]), (&json!("listed"), &json!(3)), "{told}");
        self.until_found(2, "conflicts").await;
        told
    }

    async fn judge(&self, order: &Bought, verdict: &str) -> Answer {
        let path = format!("/v1/cluster/conflicts/{}/verdict", order.id);
        self.operator(2, "POST", &path, &json!({ "verdict": verdict })).await
    }

    /// Resolves each conflict as an operator would.
    async fn decide(&self, late: &Late, known: &Bought) {
        let settle = format!("/v1/cluster/venues/{}/conflicts/settlement", self.on_sale.venue.partition());
        self.operator(1, "POST", &settle, &json!({})).await.problem(409, "in-conflict");
        assert_eq!(self.judge(&late.contested, "keep").await.status, 204);
        let is_refused = |told: &Value| !entry(told, &late.contested)["objection"].is_null();
        let told = self.conflicts_when(2, "keeping the contested seat is rejected", is_refused).await;
        assert_eq!(entry(&told, &late.contested)["verdict"], Value::Null, "{told}");
        assert_eq!(self.judge(&late.contested, "refund").await.status, 204);
        self.judge(known, "refund").await.problem(404, "unknown-conflict");
        assert_eq!(self.judge(&late.kept, "keep").await.status, 204);
        assert_eq!(self.judge(&late.unpaid, "refund").await.status, 204);
        self.conflicts_when(1, "no order is in conflict", |told| told["takeover"]["open"] == 0).await;
        assert_eq!(
            self.operator(1, "POST", &settle, &json!({})).await.status,
            204,
            "settling acknowledges the conflicting rename"
        );
        self.conflicts_when(1, "the takeover is settled", |told| told["takeover"].is_null()).await;
        self.operator(1, "POST", &settle, &json!({})).await.problem(404, "unknown-conflict");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn offline_box_office_sales_are_kept_or_refunded() {
    is_kept_or_paid_back(Fair::open().await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn offline_confined_box_office_sales_are_kept_or_refunded() {
    is_kept_or_paid_back(Fair::confined().await).await;
}

async fn is_kept_or_paid_back(mut fair: Fair) {
    let before = fair.buy(1, 0).await;
    let paying = fair.order(1, 10, "card_two_step", "awaiting_payment").await;
    fair.until_copied().await;
    let there = fair.promote(&json!({ "accept_loss": true }), "").await;
    there.problem(409, "home-alive");

    let late = fair.cut_off().await;
    fair.take_over().await;
    assert_eq!(fair.read(1, &before).await["status"], "booked", "replicated sales survive the takeover");
    // The new owner completes a pending payment by looking it up at the gateway by order id.
    Fair::approve(&paying).await;
    fair.until(1, &paying, "booked").await;
    // A seat whose sale was never replicated is on sale again.
    let there = fair.buy(1, 1).await;

    let told = fair.comes_to_light().await;
    let of = entry(&told, &late.contested);
    assert_eq!(
        (&of["origin"], &of["status"], &of["email"], &of["places"][0]["there"], &of["places"][0]["order"]),
        (&json!("late"), &json!("booked"), &json!("guest-1@example.com"), &json!("booked"), &json!(there.id)),
        "{of}"
    );
    assert_eq!(entry(&told, &late.kept)["places"][0]["there"], "free", "{told}");
    let renamed = &told["changes"][0];
    assert_eq!((&renamed["kind"], &renamed["name"]), (&json!("venue"), &json!("Renamed Theater")), "{told}");
    assert_eq!(
        fair.read(COUNTER, &late.cancelled).await["status"],
        "cancelled",
        "the cancelled order is still readable"
    );
    // The box office no longer sells locally. It forwards requests to the new owner.
    fair.hold(COUNTER, 1).await.problem(409, "seats-taken");
    fair.trio.audits().await;

    fair.decide(&late, &before).await;
    for node in 1..=3 {
        let index = fair.trio.town.app(node).replica.catalog_copy().read();
        let venue = index.venue(fair.on_sale.venue).unwrap();
        assert_eq!(venue.facts.name, "Move Theater", "the new owner's venue name wins");
    }
    let paid_back = fair.read(1, &late.contested).await;
    let refund = &paid_back["refunds"][0];
    assert_eq!((&paid_back["status"], &refund["status"]), (&json!("cancelled"), &json!("settled")));
    // The abandoned payment was cancelled at the gateway.
    let unpaid = fair.read(1, &late.unpaid).await;
    assert_eq!((&unpaid["status"], &unpaid["payment"]["status"]), (&json!("lapsed"), &json!("declined")));
    let valid = fair.read(1, &late.kept).await;
    assert_eq!((&valid["status"], &valid["tickets"][0]["status"]), (&json!("booked"), &json!("valid")));
    assert_eq!(fair.read(COUNTER, &there).await["status"], "booked");
    fair.hold(1, 2).await.problem(409, "seats-taken");
    let audits = fair.trio.audits().await;
    let tickets: Vec<_> = audits.iter().map(|(_group, report)| report.tickets_valid).collect();
    assert_eq!(tickets, [0, 4, 0], "only the new owner has tickets");
    fair.until_not_found(1, &["conflicts", "loss-unknown", "takeover"]).await;
    fair.trio.close().await;
}

/// Repeatedly starts an extra takeover coordinator for node 2 and aborts it midway.
async fn meddle(replica: Replica, over: Arc<AtomicBool>) {
    for nth in 1.. {
        if over.load(Ordering::Relaxed) {
            return;
        }
        let life = Duration::from_millis(nth * 7 % 40 + 1);
        _ = tokio::time::timeout(life, takeover::look_after(replica.clone(), NodeId(2))).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn crashing_and_competing_coordinators_take_over_a_venue_once() {
    let mut fair = Fair::open().await;
    let mut sold = Vec::new();
    for seat in 0..4 {
        sold.push(fair.buy(1, seat).await);
    }
    fair.until_copied().await;
    fair.trio.town.stop(COUNTER).await;
    let over = Arc::<AtomicBool>::default();
    let replica = fair.trio.town.app(2).replica.context().replica(GroupId(COUNTER)).unwrap();
    let meddlers = [(); 2].map(|()| tokio::spawn(meddle(replica.clone(), Arc::clone(&over))));
    drop(replica);
    let taken = async {
        while fair.promote(&json!({ "to": "node-2", "accept_loss": true }), "").await.status != 200 {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    guarded("the box office is detected as down", taken).await;
    // The takeover may or may not finish while the coordinators compete.
    tokio::time::sleep(Duration::from_secs(2)).await;
    over.store(true, Ordering::Relaxed);
    for meddler in meddlers {
        meddler.await.unwrap();
    }
    let number = fair.on_sale.venue.partition();
    let is_taken = |app: &App| app.replica.context().views.now().placements()[&number].group == GroupId(2);
    fair.trio.town.until("the venue is taken over", 1, is_taken).await;
    for (seat, order) in sold.iter().enumerate() {
        assert_eq!(fair.read(1, order).await["status"], "booked");
        fair.hold(1, seat).await.problem(409, "seats-taken");
    }
    fair.buy(1, 4).await;
    // The replica was complete, so there are no conflicts and the box office drops the venue automatically.
    fair.trio.town.start(COUNTER).await;
    fair.conflicts_when(1, "the takeover is settled", |told| told["takeover"].is_null()).await;
    let audits = fair.trio.audits().await;
    let tickets: Vec<_> = audits.iter().map(|(_group, report)| report.tickets_valid).collect();
    assert_eq!(tickets, [0, 5, 0]);
    fair.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn permanently_lost_box_office_is_taken_over_and_removed() {
    let mut fair = Fair::open().await;
    let order = fair.buy(2, 0).await;
    let sent_to = fair.trio.town.app(1).geo.all();
    let sent_to: Vec<_> = sent_to.iter().map(|candidate| candidate.node.0).collect();
    assert_eq!(sent_to, [1, 2], "customers are not sent to a box office");
    fair.until_copied().await;
    fair.trio.town.stop(COUNTER).await;
    let number = fair.on_sale.venue.partition();
    fair.until_found(1, "solo-away").await;
    let refused = fair.command(1, &["promote", "node-3"]).await;
    assert_eq!(refused, ExitCode::FAILURE, "promotion requires --accept-loss");
    assert_eq!(fair.command(1, &["promote", "node-3", "--plan"]).await, ExitCode::SUCCESS);
    let view = fair.trio.town.app(1).replica.context().views.now();
    assert_eq!(view.placements()[&number].seizure, None, "a plan changes nothing");
    assert_eq!(fair.command(1, &["promote", "node-3", "--accept-loss"]).await, ExitCode::SUCCESS);
    let is_taken =
        |app: &App| app.replica.context().views.now().placements()[&number].group != GroupId(COUNTER);
    fair.trio.town.until("the venue is taken over", 1, is_taken).await;
    assert_eq!(fair.read(2, &order).await["status"], "booked");
    fair.buy(2, 1).await;

    // The takeover cannot be settled while the box office might still return.
    let venue = number.to_string();
    let settle = ["conflicts", venue.as_str(), "--settle"];
    assert_eq!(fair.command(1, &settle).await, ExitCode::FAILURE);
    assert_eq!(
        fair.command(2, &["conflicts"]).await,
        ExitCode::FAILURE,
        "an unsettled takeover fails the check"
    );
    let removed = fair.operator(1, "POST", "/v1/cluster/nodes/n3/removal", &Value::Null).await;
    assert_eq!(removed.status, 200, "{removed:?}");
    let is_removed = |app: &App| app.replica.context().views.now().members().count() == 2;
    fair.trio.town.until("the box office is removed", 1, is_removed).await;
    fair.command(1, &settle).await;
    fair.conflicts_when(2, "the takeover is settled", |told| told["takeover"].is_null()).await;
    assert_eq!(fair.command(2, &["conflicts"]).await, ExitCode::SUCCESS);
    fair.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn drill_simulates_a_takeover_and_changes_nothing() {
    let mut fair = Fair::confined().await;
    fair.buy(1, 0).await;
    fair.until_copied().await;
    let placements = |fair: &Fair| fair.trio.town.app(1).replica.context().views.now().placements().clone();
    let (before, path) = (placements(&fair), format!("/v1/cluster/venues/{}/drill", fair.on_sale.venue));
    // One of the two nodes runs the drill, and the other forwards the request to it.
    for node in [1, 2] {
        let told = fair.operator(node, "POST", &path, &Value::Null).await.json();
        assert_eq!(
            [&told["failures"], &told["orders"], &told["tickets"]],
            [&json!([]), &json!(1), &json!(1)],
            "{told}"
        );
        assert_eq!(told["plan"]["steps"][0]["kind"], "venue-taken-over", "{told}");
        let ends = told["conflicts"].as_array().unwrap().iter();
        let ends: Value = ends.map(|order| json!([order["places"][0]["there"], order["end"]])).collect();
        assert_eq!(ends, json!([["booked", "refunded"], ["free", "kept"]]), "{told}");
    }
    assert_eq!(fair.command(1, &["drill", "box-office-lost"]).await, ExitCode::SUCCESS);
    for other in ["node-2", "No Such Theater"] {
        assert_eq!(fair.command(1, &["drill", "box-office-lost", other]).await, ExitCode::FAILURE);
    }
    assert_eq!(placements(&fair), before);
    fair.buy(1, 1).await;
    let orders: Vec<_> = fair.trio.audits().await.iter().map(|(_group, report)| report.orders).collect();
    assert_eq!(orders, [0, 0, 2]);

    let shared = format!("/v1/cluster/venues/{}/drill", fair.trio.sell(1).await.venue);
    fair.operator(1, "POST", &shared, &Value::Null).await.problem(409, "not-solo");
    fair.trio.town.stop(COUNTER).await;
    assert_eq!(fair.command(2, &["drill", "box-office-lost", "node-3"]).await, ExitCode::SUCCESS);
    fair.trio.close().await;
}
