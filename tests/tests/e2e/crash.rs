//! Kills the node while customers are buying and checks that every acknowledged sale survives.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use hyper::Method;
use serde_json::{Value, json};
use tokio::sync::Notify;
use tokio::task::JoinSet;

use crate::client::Client;
use crate::process::{DemoProcess, create_temp_dir, decode_utf8, poll_until, run};
use crate::venue::TestVenue;

const CRASH_ROUNDS: usize = 4;
const BUYER_COUNT: usize = 8;

/// A sale that was acknowledged to the buyer.
#[derive(Debug, Clone)]
struct AcknowledgedSale {
    order: String,
    token: String,
    seat: String,
}

/// A request, stored so that it can be retried if the crash leaves it unanswered.
#[derive(Debug, Clone)]
struct SavedRequest {
    path: String,
    key: String,
    token: Option<String>,
    body: Value,
}

#[tokio::test]
async fn no_acknowledged_sale_is_lost_across_repeated_kills() {
    let folder = create_temp_dir();
    let data = folder.path().join("data");
    let mut demo = DemoProcess::start(&data).await;
    let stage = Arc::new(TestVenue::open(&demo.signed_in("organizer").await).await);
    let mut acknowledged = Vec::<AcknowledgedSale>::new();
    let mut asked = Vec::<SavedRequest>::new();
    for round in 0..CRASH_ROUNDS {
        let crowd = BuyerPool::start(&demo, &stage, round);
        // Kill the node after a random number of sales, not after a fixed time.
        crowd.wait_for_purchases(5 + fastrand::usize(..15)).await;
        demo.kill();
        let (bought, unanswered) = crowd.join().await;
        assert!(bought.len() >= 5, "some sales must complete before the kill");
        acknowledged.extend(bought);
        asked.extend(unanswered);
        demo = DemoProcess::start(&data).await;
        assert_sales_intact(&demo.guest(), &stage, &acknowledged).await;
    }
    // Retry every unanswered request with its original idempotency key.
    let guest = demo.guest();
    for SavedRequest { path, key, token, body } in asked {
        let mut headers = vec![("idempotency-key", key.as_str())];
        headers.extend(token.as_deref().map(|token| ("x-hold-token", token)));
        let answer = guest.send(Method::POST, &path, &headers, Some(&body)).await;
        assert_eq!(answer.status, 201, "{path} {}", answer.body);
    }
    assert_sales_intact(&guest, &stage, &acknowledged).await;
    let awaiting = async || {
        let map =
            guest.get(&format!("/v1/performances/{}/seats", stage.performance)).await.expect_status(200);
        let booked =
            map["seats"].as_array().unwrap().iter().filter(|seat| seat["status"] == "booked").count();
        (booked >= acknowledged.len()).then_some(booked)
    };
    poll_until("every acknowledged seat being booked", awaiting).await;
    demo.stop().await;

    let verified = run(&["ledger", "verify", "--data", data.to_str().unwrap(), "--json"]).await;
    assert!(verified.status.success(), "{}{}", decode_utf8(&verified.stdout), decode_utf8(&verified.stderr));
    let report: Value = serde_json::from_slice(&verified.stdout).unwrap();
    assert_eq!((&report["whole"], &report["violations_count"]), (&json!(true), &json!(0)), "{report}");
    assert!(report["tickets_valid"].as_u64().unwrap() >= acknowledged.len() as u64, "{report}");
}

/// Asserts that every acknowledged order is booked and has a seat of its own.
async fn assert_sales_intact(guest: &Client, stage: &TestVenue, acknowledged: &[AcknowledgedSale]) {
    let map = guest.get(&format!("/v1/performances/{}/seats", stage.performance)).await.expect_status(200);
    let seats = map["seats"].as_array().unwrap();
    let mut taken = std::collections::BTreeSet::new();
    for AcknowledgedSale { order, token, seat } in acknowledged {
        let headers = [("x-order-token", token.as_str())];
        let path = format!("/v1/bookings/{order}");
        let seen = guest.send(Method::GET, &path, &headers, None).await.expect_status(200);
        assert_eq!(
            (&seen["status"], &seen["tickets"][0]["status"]),
            (&json!("booked"), &json!("valid")),
            "{seen}"
        );
        assert!(taken.insert(seat), "{seat} was sold twice");
        let on_map = seats.iter().find(|on_map| on_map["id"] == seat.as_str()).unwrap();
        assert_eq!(on_map["status"], "booked", "{order} {on_map}");
    }
}

/// Buyers that each buy one seat after another until the node stops responding.
struct BuyerPool {
    buyers: JoinSet<(Vec<AcknowledgedSale>, Option<SavedRequest>)>,
    bought: Arc<AtomicUsize>,
    another: Arc<Notify>,
}

impl BuyerPool {
    fn start(demo: &DemoProcess, stage: &Arc<TestVenue>, round: usize) -> Self {
        let bought = Arc::new(AtomicUsize::new(0));
        let another = Arc::new(Notify::new());
        let mut buyers = JoinSet::new();
        for buyer in 0..BUYER_COUNT {
            let guest = demo.guest();
            let stage = stage.clone();
            let bought = bought.clone();
            let another = another.clone();
            let reported = move || {
                bought.fetch_add(1, Ordering::SeqCst);
                another.notify_one();
            };
            buyers.spawn(buy_until_crash(guest, stage, format!("{round}-{buyer}"), reported));
        }
        Self { buyers, bought, another }
    }

    async fn wait_for_purchases(&self, count: usize) {
        while self.bought.load(Ordering::SeqCst) < count {
            self.another.notified().await;
        }
    }

    async fn join(mut self) -> (Vec<AcknowledgedSale>, Vec<SavedRequest>) {
        let mut acknowledged = Vec::new();
        let mut asked = Vec::new();
        while let Some(buyer) = self.buyers.join_next().await {
            let (bought, unanswered) = buyer.unwrap();
            acknowledged.extend(bought);
            asked.extend(unanswered);
        }
        (acknowledged, asked)
    }
}

async fn buy_until_crash(
    guest: Client,
    stage: Arc<TestVenue>,
    name: String,
    reported: impl Fn(),
) -> (Vec<AcknowledgedSale>, Option<SavedRequest>) {
    let mut acknowledged = Vec::new();
    for nth in 0.. {
        let hold = SavedRequest {
            path: format!("/v1/performances/{}/holds", stage.performance),
            key: format!("{name}-{nth}-hold"),
            token: None,
            body: json!({"best_available": {"quantity": 1}}),
        };
        let Some(held) = send_once(&guest, &hold).await else { return (acknowledged, Some(hold)) };
        let order = SavedRequest {
            path: "/v1/bookings".to_owned(),
            key: format!("{name}-{nth}-order"),
            token: Some(held["token"].as_str().unwrap().to_owned()),
            body: json!({
                "hold_id": held["id"], "payment": {"method": "card_ok"},
                "email": format!("{name}-{nth}@example.org")
            }),
        };
        let Some(ordered) = send_once(&guest, &order).await else { return (acknowledged, Some(order)) };
        // An order that is still unpaid at the crash does not count as an acknowledged sale.
        if ordered["status"] == "booked" {
            acknowledged.push(AcknowledgedSale {
                order: ordered["id"].as_str().unwrap().to_owned(),
                token: ordered["token"].as_str().unwrap().to_owned(),
                seat: held["seats"][0]["id"].as_str().unwrap().to_owned(),
            });
            reported();
        }
    }
    (acknowledged, None)
}

/// Sends the request once and returns `None` if there is no response.
async fn send_once(guest: &Client, asked: &SavedRequest) -> Option<Value> {
    let mut headers = vec![("idempotency-key", asked.key.as_str())];
    headers.extend(asked.token.as_deref().map(|token| ("x-hold-token", token)));
    let answer = guest.try_send(Method::POST, &asked.path, &headers, Some(&asked.body)).await.ok()?;
    Some(answer.expect_status(201))
}
