//! The steady load, and the record of its requests.
//!
//! *Probes* measure availability. Each node has one that reads and one that holds seats, and a request counts only
//! if that node was expected to serve it throughout. *Buyers* act like customers behind a load balancer: they use
//! the nodes that pass `/readyz`, and retry with the same idempotency key until they get a definite response.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use super::api::{Api, ApiRequest, text_field};
use super::cluster::{Cluster, NODE_COUNT, SEATS_SOLD_PER_PERFORMANCE, Show};
use super::node::{Endpoint, RECOVERY_TIMEOUT, Service};

/// Pause between two requests of a probe, and before a buyer's retry.
pub(super) const PROBE_PAUSE: Duration = Duration::from_millis(50);
const BUYERS: u64 = 3;
const PURCHASES_PER_BUYER_AND_SECOND: u32 = 2;
const READINESS_INTERVAL: Duration = Duration::from_millis(100);
const READINESS_TIMEOUT: Duration = Duration::from_secs(1);

/// Returns the seats that a drill of this many seconds can sell, including the time that its last faults may take.
pub(super) fn seats_needed(duration_seconds: u64) -> u64 {
    (duration_seconds + 2 * RECOVERY_TIMEOUT.as_secs()) * BUYERS * u64::from(PURCHASES_PER_BUYER_AND_SECOND)
}

/// One request.
pub(super) struct Sample {
    pub(super) began: Instant,
    pub(super) ended: Instant,
    pub(super) error: Option<String>,
}

/// An order that a node acknowledged.
pub(super) struct AcknowledgedOrder {
    pub(super) id: String,
    pub(super) token: String,
    pub(super) email: String,
    /// The seats in the acknowledgment; see [`seats_of`].
    pub(super) seats: Vec<String>,
}

#[derive(Default)]
pub(super) struct Record {
    pub(super) reads: Vec<Sample>,
    pub(super) holds: Vec<Sample>,
    /// The failed attempts of buyers.
    pub(super) buyer_errors: Vec<Sample>,
    /// The errors on which a buyer gave up.
    pub(super) abandoned: Vec<String>,
    pub(super) orders: Vec<AcknowledgedOrder>,
}

/// The running probes and buyers. Dropping it aborts them.
pub(super) struct Workload {
    shared: Arc<SharedState>,
    clients: JoinSet<()>,
    _readiness_checks: JoinSet<()>,
}

struct SharedState {
    api: Api,
    show: Show,
    nodes: Vec<Arc<Endpoint>>,
    is_ready: [AtomicBool; NODE_COUNT],
    next_node: AtomicUsize,
    purchases: AtomicU64,
    is_stopping: AtomicBool,
    record: Mutex<Record>,
}

impl Workload {
    pub(super) fn start(cluster: &Cluster, show: Show) -> Self {
        let shared = Arc::new(SharedState {
            api: cluster.api.clone(),
            show,
            nodes: cluster.nodes.iter().map(|node| Arc::clone(&node.endpoint)).collect(),
            is_ready: std::array::from_fn(|_node| AtomicBool::new(true)),
            next_node: AtomicUsize::new(0),
            purchases: AtomicU64::new(0),
            is_stopping: AtomicBool::new(false),
            record: Mutex::default(),
        });
        let mut clients = JoinSet::new();
        let mut readiness_checks = JoinSet::new();
        for node in 0..NODE_COUNT {
            readiness_checks.spawn(Arc::clone(&shared).check_readiness(node));
            clients.spawn(Arc::clone(&shared).probe_reads(node));
            clients.spawn(Arc::clone(&shared).probe_holds(node));
        }
        for _buyer in 0..BUYERS {
            clients.spawn(Arc::clone(&shared).keep_buying());
        }
        Self { shared, clients, _readiness_checks: readiness_checks }
    }

    /// Lets every buyer finish its purchase, and returns the record.
    pub(super) async fn stop(mut self) -> Record {
        self.shared.is_stopping.store(true, Ordering::Relaxed);
        while self.clients.join_next().await.is_some() {}
        std::mem::take(&mut *self.shared.record.lock())
    }
}

impl SharedState {
    /// Sleeps, then returns whether the drill continues.
    async fn pause(&self, duration: Duration) -> bool {
        sleep(duration).await;
        !self.is_stopping.load(Ordering::Relaxed)
    }

    fn read_requests(&self) -> [ApiRequest; 2] {
        [ApiRequest::get(format!("/v1/events/{}", self.show.event)), ApiRequest::get("/v1/search?q=chaos")]
    }

    async fn probe_reads(self: Arc<Self>, node: usize) {
        let requests = self.read_requests();
        let mut turn = 0;
        while self.pause(PROBE_PAUSE).await {
            turn = (turn + 1) % requests.len();
            self.probe(node, Service::Reads, &requests[turn]).await;
        }
    }

    async fn probe_holds(self: Arc<Self>, node: usize) {
        while self.pause(PROBE_PAUSE).await {
            let Some(hold) = self.probe(node, Service::Everything, &hold_request(&self.show.probed)).await
            else {
                continue;
            };
            // The release is measured too, because it may be the request that a fault interrupts.
            let release = ApiRequest::delete(format!("/v1/holds/{}", text_field(&hold, "id")))
                .header("x-hold-token", &text_field(&hold, "token"));
            self.probe(node, Service::Everything, &release).await;
        }
    }

    /// Sends a request once if the node is expected to provide `service`. Returns the response if it succeeded.
    async fn probe(&self, node: usize, service: Service, request: &ApiRequest) -> Option<Value> {
        let node = &self.nodes[node];
        let began = Instant::now();
        if !node.has_provided(service, began) {
            return None;
        }
        let result = self.api.send(node.address, request).await;
        if node.has_provided(service, began) {
            let sample = Sample {
                began,
                ended: Instant::now(),
                error: result.as_ref().err().map(ToString::to_string),
            };
            let mut record = self.record.lock();
            if service == Service::Reads {
                record.reads.push(sample);
            } else {
                record.holds.push(sample);
            }
        }
        result.ok()
    }

    async fn check_readiness(self: Arc<Self>, node: usize) {
        let request = ApiRequest::get("/readyz");
        loop {
            let response =
                timeout(READINESS_TIMEOUT, self.api.send(self.nodes[node].monitor, &request)).await;
            self.is_ready[node].store(matches!(response, Ok(Ok(_))), Ordering::Relaxed);
            sleep(READINESS_INTERVAL).await;
        }
    }

    /// Returns the next node that is ready, if there is one.
    fn pick_node(&self) -> Option<usize> {
        let first = self.next_node.fetch_add(1, Ordering::Relaxed);
        let mut nodes = (0..NODE_COUNT).map(|step| (first + step) % NODE_COUNT);
        nodes.find(|node| self.is_ready[*node].load(Ordering::Relaxed))
    }

    async fn keep_buying(self: Arc<Self>) {
        while self.pause(Duration::from_secs(1) / PURCHASES_PER_BUYER_AND_SECOND).await {
            match self.buy().await {
                Ok(order) => self.record.lock().orders.push(order),
                Err(error) => self.record.lock().abandoned.push(error),
            }
        }
    }

    async fn buy(&self) -> Result<AcknowledgedOrder, String> {
        for request in &self.read_requests() {
            self.send_balanced(request).await?;
        }
        let number = self.purchases.fetch_add(1, Ordering::Relaxed);
        let index = usize::try_from(number / SEATS_SOLD_PER_PERFORMANCE).unwrap_or(usize::MAX);
        let performance = self.show.sold.get(index).ok_or("the drill's show is sold out")?;
        let hold = self.send_balanced(&hold_request(performance)).await?;
        let email = format!("buyer{number}@marquee.example");
        let order = json!({
            "hold_id": hold["id"], "hold_token": hold["token"], "email": email, "payment": {"method": "card_ok"},
        });
        let order = self.send_balanced(&ApiRequest::post("/v1/bookings", &order)).await?;
        let id = text_field(&order, "id");
        let token = text_field(&order, "token");
        Ok(AcknowledgedOrder { id, token, email, seats: seats_of(&order) })
    }

    async fn send_balanced(&self, request: &ApiRequest) -> Result<Value, String> {
        let deadline = Instant::now() + RECOVERY_TIMEOUT;
        loop {
            let began = Instant::now();
            let result = match self.pick_node() {
                Some(node) => Some(self.api.send(self.nodes[node].address, request).await),
                None => None,
            };
            let (is_transient, error) = match result {
                Some(Ok(response)) => return Ok(response),
                Some(Err(error)) => (error.is_transient(), error.to_string()),
                None => (true, "no node passes /readyz".to_owned()),
            };
            let ended = Instant::now();
            self.record.lock().buyer_errors.push(Sample { began, ended, error: Some(error.clone()) });
            if !is_transient || ended > deadline {
                return Err(error);
            }
            sleep(PROBE_PAUSE).await;
        }
    }
}

fn hold_request(performance: &str) -> ApiRequest {
    ApiRequest::post(
        format!("/v1/performances/{performance}/holds"),
        &json!({"best_available": {"quantity": 1}}),
    )
}

/// Returns the performance, row and number of each ticket in an order.
pub(super) fn seats_of(order: &Value) -> Vec<String> {
    let performance = text_field(order, "performance_id");
    let seat = |ticket: &Value| {
        format!("{performance}, row {}, seat {}", text_field(ticket, "row"), text_field(ticket, "number"))
    };
    order["tickets"].as_array().into_iter().flatten().map(seat).collect()
}
