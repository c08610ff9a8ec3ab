//! Edits the purchase limits in the settings of some nodes, of all nodes, or after a crash. No sale may be
//! lost, no seat sold twice, and the cluster's limits must not change.

use std::collections::BTreeSet;

use hyper::Method;
use marquee_simulations::fleet::{Executable, Fleet};
use serde_json::{Value, json};

use crate::client::Client;
use crate::process::{binary_path, create_temp_dir, poll_until};
use crate::venue::{TestVenue, order_body};

/// A quantity that the cluster's limit allows but the lowered settings would not.
const ALLOWED_QUANTITY: u32 = 6;
/// A quantity above the cluster's default limit.
const EXCESSIVE_QUANTITY: u32 = 51;

/// A cluster with a performance on sale, and the orders acknowledged so far.
struct ClusterFixture {
    fleet: Fleet,
    stage: TestVenue,
    orders: Vec<Value>,
    attempts: u32,
}

impl ClusterFixture {
    async fn open(nodes: u8, folder: &std::path::Path) -> Self {
        let program = Executable { file: binary_path(), before: Vec::new() };
        let fleet = Fleet::start(program, nodes, folder).await.unwrap();
        let organizer =
            guest_client(&fleet, 1).sign_in("organizer@fleet.example", "correct horse battery").await;
        let stage = TestVenue::open(&organizer).await;
        Self { fleet, stage, orders: Vec::new(), attempts: 0 }
    }

    /// Returns the node that leads the venue's group.
    async fn leader(&self) -> u8 {
        poll_until("the venue's leader", async || {
            let group = self.fleet.group_of(1, &self.stage.venue).await.ok()?;
            self.fleet.groups(1).await.ok()?.get(&group)?.home
        })
        .await
    }

    /// Buys `quantity` seats through a node. Retries while the group has no leader, as the pages do.
    async fn buy(&mut self, at: u8, quantity: u32) {
        let path = format!("/v1/performances/{}/holds", self.stage.performance);
        let hold =
            self.post(at, &path, &json!({"best_available": {"quantity": quantity}})).await.expect_status(201);
        let mut order = order_body(&hold, "card_ok");
        order["email"] = format!("buyer-{}@example.org", self.attempts).into();
        let order = self.post(at, "/v1/bookings", &order).await.expect_status(201);
        assert_eq!(order["status"], "booked", "{order}");
        self.orders.push(order);
    }

    async fn post(&mut self, at: u8, path: &str, body: &Value) -> crate::client::TestResponse {
        self.attempts += 1;
        let guest = guest_client(&self.fleet, at);
        let key = format!("buyer-{}", self.attempts);
        poll_until("an answer", async || {
            // A payment that spans a change of leader can take longer than the default wait.
            let headers = [("idempotency-key", key.as_str()), ("prefer", "wait=30")];
            let answer = guest.send(Method::POST, path, &headers, Some(body)).await;
            (answer.status < 500).then_some(answer)
        })
        .await
    }

    /// Asserts that the node returns every acknowledged order unchanged and that no seat is sold twice.
    async fn assert_orders_intact(&self, at: u8) {
        let guest = guest_client(&self.fleet, at);
        let mut seats = BTreeSet::new();
        for order in &self.orders {
            let id = order["id"].as_str().unwrap();
            let token = order["token"].as_str().unwrap();
            let headers = [("x-order-token", token)];
            let seen = poll_until("a booking", async || {
                let answer = guest.send(Method::GET, &format!("/v1/bookings/{id}"), &headers, None).await;
                (answer.status < 500).then_some(answer)
            });
            let seen = seen.await.expect_status(200);
            assert_eq!(seen["status"], "booked", "{seen}");
            let places = |order: &Value| -> Vec<String> {
                let tickets = order["tickets"].as_array().unwrap().iter();
                tickets.map(|ticket| format!("{}/{}", ticket["row"], ticket["number"])).collect()
            };
            assert_eq!(places(&seen), places(order));
            for seat in places(&seen) {
                assert!(seats.insert(seat.clone()), "{seat} is sold twice");
            }
        }
        assert_eq!(self.stage.count_seats(&guest, "booked").await, seats.len());
    }

    /// Asserts that the limit from the cluster's initial settings still applies.
    async fn assert_limit_applies(&mut self, at: u8) {
        let path = format!("/v1/performances/{}/holds", self.stage.performance);
        let refused =
            self.post(at, &path, &json!({"best_available": {"quantity": EXCESSIVE_QUANTITY}})).await;
        refused.expect_problem(422, "too-many-places");
    }

    async fn stop_and_verify(mut self) {
        let members: Vec<u8> = self.fleet.running().collect();
        self.fleet.stop_all().await.unwrap();
        for member in members {
            assert_eq!(self.fleet.verify(member).unwrap()["whole"], true);
        }
    }
}

fn guest_client(fleet: &Fleet, at: u8) -> Client {
    Client::new(&format!("http://{}", fleet.address(at)))
}

#[tokio::test]
async fn editing_limits_in_a_cluster_keeps_all_sales() {
    let folder = create_temp_dir();
    let mut sale = ClusterFixture::open(3, folder.path()).await;
    let home = sale.leader().await;
    let others: Vec<u8> = sale.fleet.running().filter(|member| *member != home).collect();
    sale.buy(home, ALLOWED_QUANTITY).await;

    for (member, selling) in others.iter().zip(["places_per_hold = 5", "places_per_hold = 80"]) {
        sale.fleet.stop(*member).await.unwrap();
        sale.fleet.write_selling_settings(*member, selling).unwrap();
        sale.fleet.restart(*member).await.unwrap();
    }
    sale.buy(home, ALLOWED_QUANTITY).await;
    sale.buy(home, 2).await;
    sale.fleet.kill(home).unwrap();
    for member in &others {
        sale.buy(*member, ALLOWED_QUANTITY).await;
        sale.assert_orders_intact(*member).await;
    }

    sale.fleet.write_selling_settings(home, "places_per_hold = 3\nholds_per_buyer = 1").unwrap();
    sale.fleet.restart(home).await.unwrap();
    sale.fleet.wait_until_replicated(3).await.unwrap();
    sale.buy(home, ALLOWED_QUANTITY).await;
    sale.assert_orders_intact(home).await;

    sale.fleet.stop_all().await.unwrap();
    for member in 1..=3 {
        sale.fleet.write_selling_settings(member, "places_per_hold = 4").unwrap();
        sale.fleet.start_member(member).unwrap();
    }
    for member in 1..=3 {
        sale.fleet.wait_until_ready(member).await.unwrap();
        sale.buy(member, ALLOWED_QUANTITY).await;
        sale.assert_limit_applies(member).await;
    }
    for member in 1..=3 {
        sale.assert_orders_intact(member).await;
    }
    sale.stop_and_verify().await;
}

#[tokio::test]
async fn editing_limits_after_a_standalone_crash_keeps_all_sales() {
    let folder = create_temp_dir();
    let mut sale = ClusterFixture::open(1, folder.path()).await;
    for selling in ["places_per_hold = 5", "places_per_hold = 80", "places_per_hold = 1\nholds_per_buyer = 1"]
    {
        sale.buy(1, ALLOWED_QUANTITY).await;
        sale.buy(1, 2).await;
        sale.fleet.kill(1).unwrap();
        sale.fleet.write_selling_settings(1, selling).unwrap();
        sale.fleet.restart(1).await.unwrap();
        sale.assert_orders_intact(1).await;
        sale.assert_limit_applies(1).await;
    }
    sale.stop_and_verify().await;
}
