//! Nodes serve the scripts of other releases during an upgrade.

use std::collections::BTreeMap;

use bytes::Bytes;
use marquee_cluster::membership::release_assets::AssetBundle;
use marquee_replication::NodeId;
use serde_json::Value;

use crate::fixtures::test_cluster::TestCluster;

/// Makes `node` announce a release with one script, and waits until `observer` knows. Returns the hash.
async fn announce(cluster: &TestCluster, node: u64, observer: u64, script: &'static str) -> String {
    let bundle = AssetBundle::new(&BTreeMap::from([("api.js".to_owned(), Bytes::from(script))]));
    let hash = bundle.hash().to_owned();
    cluster.app(node).net.as_ref().unwrap().announce_assets(bundle);
    cluster
        .wait_until("the announcement has arrived", observer, |app| {
            let net = app.net.as_ref().unwrap();
            let gossip = net.gossip.watch_values().borrow().clone();
            app.replica.context().views.current().groups().len() == 3
                && net.live_peers().contains(&NodeId(node))
                && gossip.get(&NodeId(node)).and_then(|values| values.get("assets")) == Some(&hash)
        })
        .await;
    hash
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn scripts_of_another_release_come_only_from_a_full_node() {
    let mut cluster = TestCluster::open(2, 1).await;
    cluster.join_confined(3, 1).await;
    let get = async |node, hash: &str, name: &str| {
        cluster.send(node, "GET", &format!("/assets/{hash}/{name}"), &Value::Null).await
    };

    // Every node announces the hash that its pages use.
    let page = cluster.send(2, "GET", "/sign-in", &Value::Null).await;
    let own = String::from_utf8_lossy(&page.body).split_once("/assets/").unwrap().1[..16].to_owned();
    cluster
        .wait_until("the other full node has announced its assets", 1, |app| {
            app.net.as_ref().unwrap().asset_sources(&app.replica.context().views.current(), &own)
                == [NodeId(2)]
        })
        .await;

    for (asking, script) in [(1, "for a full node"), (3, "for a box office")] {
        let hash = announce(&cluster, 2, asking, script).await;
        let asset = get(asking, &hash, "api.js").await;
        assert_eq!(asset.body, script);
        assert_eq!(asset.header("content-type"), "text/javascript; charset=utf-8");
        assert!(asset.header("cache-control").contains("immutable"));
        get(asking, &hash, "nodes.js").await.assert_problem(404, "not-found");
    }

    // Neither a box office's bundle is used, nor a full node's that has another hash than it announces.
    let hash = announce(&cluster, 3, 1, "from a box office").await;
    let own_script = get(1, &own, "api.js").await.body;
    for sources in [0, 1] {
        let net = cluster.app(1).net.as_ref().unwrap();
        let count = || net.asset_sources(&cluster.app(1).replica.context().views.current(), &hash).len();
        cluster.wait_until("the sources are known", 1, |_app| count() == sources).await;
        let asset = get(1, &hash, "api.js").await;
        assert_eq!((&asset.body, asset.header("cache-control")), (&own_script, "no-cache"));
        cluster.app(2).net.as_ref().unwrap().gossip.set("assets", hash.clone());
    }
    cluster.stop_all().await;
}
