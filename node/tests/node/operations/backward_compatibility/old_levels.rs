//! Data of an earlier feature level is raised to the oldest served one, and then sells, refunds and exchanges.

use std::net::SocketAddr;
use std::time::Duration;

use marquee_replication::{GroupId, Level};
use marquee_state::levels;
use serde_json::{Value, json};

use super::{
    Recording, RecoveredNode, assert_journals_equal, get, lock_ports, sign_in, sign_in_as, wait_for_leader,
};
use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::{build_request, send, with_json_body};

/// The last data format before feature level 22.
const FORMAT_OF_LEVEL_21: &str = "23";

/// A session on a recovered node.
pub(super) struct Seller<'a> {
    pub(super) recording: &'a Recording,
    pub(super) address: SocketAddr,
    pub(super) token: &'a str,
}

impl Seller<'_> {
    async fn get(&self, path: &str) -> Value {
        get(self.address, self.token, path).await.json()
    }

    async fn post(&self, path: &str, body: Value) -> Value {
        let request = build_request("POST", path).header("authorization", format!("Bearer {}", self.token));
        let response =
            with_timeout(path, send(self.address, with_json_body(request, &body.to_string()))).await;
        assert!(response.status.is_success(), "{}, {path}: {response:?}", self.recording.name);
        response.json()
    }

    /// Sells a ticket for the performance of a recorded order. Cash needs no gateway, which the recordings lack.
    pub(super) async fn assert_sells(&self, order: &Value) {
        let performance = self.get(&format!("/v1/performances/{}", text(&order["performance_id"]))).await;
        let office = self.get(&format!("/v1/offices/{}", text(&performance["venue"]["id"]))).await;
        let till = format!("/v1/tills/{}", text(&office["tills"][0]["id"]));
        if self.get(&till).await["session"].is_null() {
            self.post(
                &format!("{till}/opening"),
                json!({"currency": order["total"]["currency"], "float": 0}),
            )
            .await;
        }
        let sale = json!({"performance_id": order["performance_id"], "selection": {"best_available": {"quantity": 1}}});
        let receipt = self.post(&format!("{till}/trades"), json!({"tender": "cash", "sale": sale})).await;
        let sold = self.get(&format!("/v1/bookings/{}", text(&receipt["sold"]["booking_id"]))).await;
        assert_eq!(sold["status"], "booked", "{}", self.recording.name);
    }

    /// Ends the pause that a restore puts on the online sales and refunds of an order's venue.
    pub(super) async fn reopen_sales(&self, order: &Value) {
        let performance = self.get(&format!("/v1/performances/{}", text(&order["performance_id"]))).await;
        let operator = Seller { token: &sign_in_as(self.address, "ops@example.com").await, ..*self };
        let path = format!("/v1/cluster/venues/{}/sales/reopening", text(&performance["venue"]["id"]));
        operator.post(&path, json!({})).await;
    }

    pub(super) async fn assert_refunds(&self, order: &Value) {
        let form = json!({"tickets": [order["tickets"][0]["id"]], "amount": 100, "reason": "Pillar"});
        let refunded = self.post(&format!("/v1/bookings/{}/refunds", text(&order["id"])), form).await;
        assert_eq!(refunded["refunds"][0]["amount"]["amount"], 100, "{}", self.recording.name);
    }

    pub(super) async fn assert_exchanges(&self, order: &Value) {
        let path = format!("/v1/bookings/{}", text(&order["id"]));
        let selection = json!({"best_available": {"quantity": order["tickets"].as_array().unwrap().len()}});
        let form = json!({"selection": selection, "waive_difference": true});
        let hold = self.post(&format!("{path}/exchanges"), form).await;
        let new =
            self.post("/v1/bookings", json!({"hold_id": hold["id"], "hold_token": hold["token"]})).await;
        assert_eq!(new["status"], "booked", "{}", self.recording.name);
        assert_ne!(self.get(&path).await["tickets"][0]["status"], "valid", "{}", self.recording.name);
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

/// Returns the paid orders for future performances that nothing has changed since, latest first.
pub(super) fn unchanged_orders<'a>(orders: &[&'a Value]) -> Vec<&'a Value> {
    let is_unchanged = |order: &&Value| {
        order["status"] == "booked"
            && order["refunds"] == json!([])
            && text(&order["starts_at"]).starts_with("2099")
    };
    orders.iter().copied().rev().filter(is_unchanged).collect()
}

fn unpack_level_21(story: &str) -> Recording {
    Recording::unpack(&Recording::directory().join(FORMAT_OF_LEVEL_21), story)
}

async fn wait_for_served_level(node: &RecoveredNode, group: GroupId) {
    let replica = node.replica(group).await;
    let raised = async {
        while replica.group().level() < levels::OLDEST_SERVED {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    with_timeout(&format!("the feature level of {group} on {}", node.name), raised).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cluster_raises_its_level_without_an_absent_node_which_then_catches_up() {
    const GROUPS: [GroupId; 3] = [GroupId(1), GroupId(2), GroupId(3)];
    let turn = lock_ports("cluster").await;
    let recording = unpack_level_21("cluster");
    let first = RecoveredNode::open(&recording, "n1").await;
    assert_eq!(first.replica(GROUPS[0]).await.group().level(), Level(21), "one node has no quorum");
    let present = [first, RecoveredNode::open(&recording, "n2").await];
    for group in GROUPS {
        wait_for_leader(&present, group).await;
        wait_for_served_level(&present[0], group).await;
    }
    let address = present[0].address;
    let seller = Seller { recording: &recording, address, token: &sign_in(address).await };
    seller.assert_sells(unchanged_orders(&recording.orders())[0]).await;

    let absent = RecoveredNode::open(&recording, "n3").await;
    for group in GROUPS {
        let index = *present[0].replica(group).await.group().watch_applied_index().borrow();
        let expected = present[0].state_at(group, index).await;
        let found = absent.state_at(group, index).await;
        assert_journals_equal("n3", group, index, expected.parts_journal().0, found.parts_journal().0);
    }
    for node in present.into_iter().chain([absent]) {
        node.close().await;
    }
    drop(turn);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn offline_box_office_raises_its_level_without_the_directory() {
    let turn = lock_ports("takeover").await;
    let recording = unpack_level_21("takeover");
    let mut settings = recording.settings("n2");
    settings.storage.data_dir = recording.data_dir("crashed", "n2");
    let office = RecoveredNode::start_without_renewal(settings).await;
    wait_for_served_level(&office, GroupId(2)).await;
    office.close().await;
    drop(turn);
}
