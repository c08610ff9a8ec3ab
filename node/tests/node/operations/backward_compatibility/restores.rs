//! Restores the backups and archives of earlier releases.

use std::process::Command;

use marquee_config::ArchiveSettings;
use marquee_replication::GroupId;
use serde_json::Value;

use super::old_levels::{Seller, unchanged_orders};
use super::{Recording, RecoveredNode, assert_same_order, lock_ports, sign_in, wait_for_leader};

/// Restores the recording, and asserts that the node has exactly these orders, as the release reported them, and
/// that it sells and refunds.
async fn assert_restores(recording: &Recording, arguments: &[&str], orders: &[&Value]) {
    let restored = Command::new(env!("CARGO_BIN_EXE_marquee"))
        .args(["restore", "--config", "n1.toml", "--json", "--replace-cluster"])
        .args(arguments)
        .current_dir(recording.folder.path())
        .output()
        .unwrap();
    assert!(restored.status.success(), "{}: {}", recording.name, String::from_utf8_lossy(&restored.stderr));
    let summary: Value = serde_json::from_slice(&restored.stdout).unwrap();
    assert_eq!(summary["orders"], orders.len(), "{}: {summary}", recording.name);

    let mut settings = recording.settings("n1");
    settings.storage.data_dir = recording.folder.path().join("n1");
    settings.cluster.archive = ArchiveSettings::default();
    let node = RecoveredNode::start(settings).await;
    for group in [GroupId(1), GroupId(2)] {
        if !summary["missing"].as_array().unwrap().contains(&group.to_string().into()) {
            wait_for_leader(std::slice::from_ref(&node), group).await;
        }
    }
    let token = sign_in(node.address).await;
    for order in orders {
        assert_same_order(recording, node.address, &token, order).await;
    }
    let seller = Seller { recording, address: node.address, token: &token };
    let latest = unchanged_orders(orders)[0];
    seller.assert_sells(latest).await;
    // After a restore to a point in time, refunds wait until the discarded bookings are reconciled at the gateway.
    if !arguments.contains(&"--until") {
        seller.reopen_sales(latest).await;
        seller.assert_refunds(latest).await;
    }
    node.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backups_of_earlier_releases_are_restored() {
    // The two stories have the same ports.
    let turn = lock_ports("offices").await;
    for recording in Recording::unpack_all(|story| story == "backup") {
        let mut orders = recording.orders();
        // Such a backup has only its own node's group.
        if recording.name.ends_with("format 9") {
            orders.retain(|order| order["venue_name"] == "First House");
        }
        assert_restores(&recording, &["--from", "backup"], &orders).await;
    }
    drop(turn);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn archives_of_earlier_releases_are_restored_to_their_end_and_to_a_point_in_time() {
    let turn = lock_ports("archive").await;
    let unpack = || Recording::unpack_all(|story| story == "archive");
    for (whole, part) in unpack().zip(unpack()) {
        assert_restores(&whole, &[], &whole.orders()).await;

        let mut earlier = part.orders();
        earlier.retain(|order| part.expected["orders_until"].as_array().unwrap().contains(&order["id"]));
        assert_restores(&part, &["--until", part.expected["until"].as_str().unwrap()], &earlier).await;
    }
    drop(turn);
}
