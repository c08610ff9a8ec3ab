//! Tests of nodes that advertise host names. A table replaces the system's resolver.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::Mutex;

use marquee_cluster::membership::identity::ClusterMembership;
use marquee_cluster::membership::peer_names::set_resolver;
use marquee_config::PeerName;
use marquee_replication::{GroupId, NodeId};
use serde_json::json;

use crate::fixtures::test_cluster::{TestCluster, prepare_data_dir};

/// Lookups of this name never return.
const HANGING_NAME: &str = "hanging.test:7400";

/// Has an entry for every name that was looked up.
static RECORDS: Mutex<BTreeMap<String, Option<SocketAddr>>> = Mutex::new(BTreeMap::new());

fn resolve(name: &str) -> io::Result<Vec<SocketAddr>> {
    let record = *RECORDS.lock().unwrap().entry(name.to_owned()).or_default();
    if name == HANGING_NAME {
        loop {
            std::thread::park();
        }
    }
    record.map(|address| vec![address]).ok_or_else(|| io::Error::other("unknown host"))
}

async fn restart_with_name(cluster: &mut TestCluster, node: u64, name: Option<&str>) {
    set_resolver(resolve);
    cluster.stop(node).await;
    let name = name.map(|name| PeerName::try_from(name.to_owned()).unwrap());
    ClusterMembership::save_own_name(&cluster.settings(node).storage.data_dir, name.as_ref()).unwrap();
    cluster.start(node).await;
}

async fn wait_for_name(cluster: &TestCluster, peer: u64, name: Option<&str>) {
    for (node, _running) in cluster.members() {
        let membership = &cluster.app(node).net.as_ref().unwrap().belonging;
        cluster
            .wait_until("the name is stored", node, |_app| {
                membership.advertised_name(NodeId(peer)).as_deref() == name
            })
            .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cluster_survives_a_change_of_all_ip_addresses() {
    let mut cluster = TestCluster::open(3, 3).await;
    cluster
        .wait_until("the directory has three voters", 1, |app| {
            app.replica.group().members().voters.len() == 3
        })
        .await;
    cluster.join_confined(4, 3).await;
    cluster.wait_until_formed().await;
    let name = |node: u64| format!("node-{node}.test:7400");
    let listen =
        |cluster: &TestCluster, node: u64| cluster.settings(node).network.unwrap().listen.socket_addr();
    for node in 1..=4 {
        restart_with_name(&mut cluster, node, Some(&name(node))).await;
        wait_for_name(&cluster, node, Some(&name(node))).await;
    }
    for node in 1..=4 {
        cluster.stop(node).await;
    }
    for node in 1..=4 {
        let old = listen(&cluster, node);
        RECORDS.lock().unwrap().insert(name(node), Some(old));
        cluster.settings_mut(node).network.as_mut().unwrap().listen =
            SocketAddr::from(([127, 0, 0, 2], old.port())).into();
        cluster.start(node).await;
    }
    for node in 1..=4 {
        let net = cluster.app(node).net.as_ref().unwrap();
        let is_resolved = |peer: u64| peer == node || !net.quic.resolved_addresses(NodeId(peer)).is_empty();
        cluster.wait_until("the outdated records are resolved", node, |_app| (1..=4).all(is_resolved)).await;
        assert!(net.live_peers().is_empty());
    }

    RECORDS.lock().unwrap().extend((1..=4).map(|node| (name(node), Some(listen(&cluster, node)))));
    cluster.wait_until_formed().await;
    cluster.place_venue(2, GroupId(2)).await;
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn joining_node_receives_the_names_and_works_while_the_resolver_hangs() {
    let mut cluster = TestCluster::open(1, 1).await;
    restart_with_name(&mut cluster, 1, Some(HANGING_NAME)).await;
    let body = cluster.send(1, "POST", "/v1/cluster/tokens", &json!({})).await.json();
    assert_eq!(body["address"], HANGING_NAME);
    let (folder, settings) = prepare_data_dir(2, 1);
    cluster.request_join(&settings, &cluster.issue_join_token().await).await.unwrap();
    let membership = ClusterMembership::read(folder.path()).unwrap().unwrap();
    assert_eq!(membership.advertised_name(NodeId(1)).as_deref(), Some(HANGING_NAME));

    cluster.start_admitted(2, (folder, settings)).await;
    cluster
        .wait_until("the lookup hangs", 2, |_app| RECORDS.lock().unwrap().contains_key(HANGING_NAME))
        .await;
    cluster.wait_until_formed().await;
    cluster.place_venue(2, GroupId(2)).await;
    restart_with_name(&mut cluster, 1, None).await;
    wait_for_name(&cluster, 1, None).await;
    cluster.stop_all().await;
}
