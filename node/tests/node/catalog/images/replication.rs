//! Replication of image files across three nodes.

use std::fs;

use marquee_http::App;
use marquee_ledger::AccountId;
use marquee_server::backup;
use marquee_server::backup::FolderError;
use marquee_services::catalog::CatalogWriter;
use marquee_state::backup::BackupRecord;
use marquee_state::catalog::Action;
use marquee_state::catalog::presentation::ImageHash;
use marquee_state::levels;
use serde_json::json;

use super::{OrganizerClient, generate_gif, image_directory, thumbnail_path, write_backup};
use crate::fixtures::sales_fixture::venue_facts;
use crate::fixtures::test_cluster::TestCluster;

fn client_for_node(town: &TestCluster, node: u64) -> OrganizerClient {
    OrganizerClient { address: town.address(node), token: town.operator_token().to_owned() }
}

/// Waits until each node leads its own group, with `voters` voters and a feature level that supports images.
async fn wait_until_settled(town: &TestCluster, voters: usize) {
    let is_settled = |app: &App| {
        let status = app.replica.status();
        app.replica.is_leader()
            && status.voters.len() == voters
            && status.level >= levels::IMAGES_AND_DRAFTS
            && app.net.as_ref().unwrap().live_peers().len() == 2
            && app.replica.context().views.current().groups().len() == 3
    };
    for node in 1..=3 {
        town.wait_until("the groups are settled", node, is_settled).await;
    }
}

async fn assert_serves(town: &TestCluster, node: u64, hash: &str) {
    town.wait_until("the image is known", node, |app| app.images.store.is_referenced(hash.parse().unwrap()))
        .await;
    let served = client_for_node(town, node).get(&thumbnail_path(hash)).await;
    assert_eq!((served.status.as_u16(), served.header("vary")), (200, ""), "{served:?}");
}

/// Asserts that a backup on `node`, which does not have the image, contains it.
async fn assert_backup_fetches(town: &TestCluster, node: u64, hash: &str) {
    town.wait_until("the image is known", node, |app| app.images.store.is_referenced(hash.parse().unwrap()))
        .await;
    let app = town.app(node);
    let folder = tempfile::tempdir().unwrap();
    assert!(!image_directory(app).join(hash).exists() && app.images.store.cache().read(hash).is_none());
    let key = write_backup(app, folder.path()).await;
    let mut images = Vec::new();
    let summary = backup::read_records(&folder.path().join("backup"), &key, &mut |record| {
        if let BackupRecord::Image(master) = record {
            images.push(ImageHash::from_content(master).to_string());
        }
        Ok::<(), FolderError>(())
    });
    assert_eq!(summary.unwrap().coverage.unwrap().images_missing, 0);
    assert_eq!(images, [hash]);
}

#[tokio::test(flavor = "multi_thread")]
async fn upload_needs_a_majority_and_missing_or_corrupt_copies_are_repaired() {
    let town = TestCluster::open(3, 3).await;
    wait_until_settled(&town, 3).await;
    let olga = client_for_node(&town, 2);
    let event = client_for_node(&town, 1).create_event().await;
    let [first, second, third] = [1, 2, 3].map(|node| image_directory(town.app(node)));

    // A file in place of the directory makes writes fail, like a full disk.
    fs::write(&first, "").unwrap();
    fs::write(&third, "").unwrap();
    olga.upload(&event, generate_gif(20, 30)).await.assert_problem(503, "picture-unavailable");
    assert_eq!(client_for_node(&town, 1).public_image_fields(&event, "hash").await, json!([]));
    fs::remove_file(&first).unwrap();
    let hash = olga.add_image(&event, 20, 30).await;
    assert!(first.join(&hash).exists() && second.join(&hash).exists());

    fs::remove_file(&third).unwrap();
    olga.add_image(&event, 30, 20).await;
    town.wait_until("node 3 has fetched the missing image", 3, |_app| third.join(&hash).exists()).await;

    let sound = fs::read(first.join(&hash)).unwrap();
    let mut rotten = sound.clone();
    rotten[40] ^= 1;
    fs::write(first.join(&hash), rotten).unwrap();
    assert_serves(&town, 1, &hash).await;
    assert_eq!(fs::read(first.join(&hash)).unwrap(), sound);
    town.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn images_move_with_their_venue_and_are_cached_and_backed_up_by_other_nodes() {
    let mut town = TestCluster::open(2, 1).await;
    town.join_confined(3, 1).await;
    wait_until_settled(&town, 1).await;
    let create = Action::CreateVenue { number: None, key: None, facts: venue_facts("Fox") };
    let writer = CatalogWriter::new(town.app(1).replica.clone(), AccountId(1), true);
    let id = writer.create(None, create).await.unwrap().venue().unwrap();
    let venue = format!("/v1/venues/{id}");
    let hash = client_for_node(&town, 2).add_image(&venue, 30, 20).await;
    assert_serves(&town, 3, &hash).await;
    assert_eq!(
        [1, 2, 3].map(|node| image_directory(town.app(node)).join(&hash).exists()),
        [true, false, false]
    );
    assert_backup_fetches(&town, 2, &hash).await;
    client_for_node(&town, 3).upload(&venue, generate_gif(9, 9)).await.assert_problem(403, "forbidden");

    for node in [2, 3] {
        let path = format!("/v1/cluster/venues/{id}/move");
        let begun = town.send(1, "POST", &path, &json!({"to": format!("node-{node}")})).await;
        assert_eq!(begun.status, 200, "{begun:?}");
        let has_moved =
            |app: &App| app.replica.context().views.current().group_of_venue(id.partition()).0 == node;
        town.wait_until("the venue has moved", 1, has_moved).await;
        town.wait_until("the image has moved too", node, |app| {
            has_moved(app) && image_directory(app).join(&hash).exists()
        })
        .await;
    }
    let own = client_for_node(&town, 3).add_image(&venue, 9, 9).await;
    assert_serves(&town, 3, &own).await;
    town.stop_all().await;
}
