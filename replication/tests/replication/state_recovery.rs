//! Tests that a node that lost its state recovers it from its peers.

use crate::cluster::Cluster;
use crate::groups_snapshot::write_until_purged;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replica_that_lost_its_state_fetches_the_leaders_and_votes_again() {
    let mut cluster = Cluster::with_log_retention(2);
    cluster.start_voters(3).await;
    for lost in [2, 1] {
        // Purge the log, so that the state cannot be rebuilt from it.
        write_until_purged(&cluster, "before").await;
        cluster.assert_converged().await;
        while cluster.node(lost).group.metrics().first_index <= 2 {
            cluster.write("more").await;
        }
        cluster.stop(lost).await;
        cluster.delete_state_file(lost);
        cluster.write("without it").await;
        cluster.start_node(lost).await;
        let lines = cluster.assert_converged().await;
        assert!(lines.iter().any(|line| line.command == "without it"));
    }
    // The quorum for this write needs both recovered nodes.
    cluster.stop(3).await;
    cluster.write("with it").await;
    assert_eq!(cluster.assert_converged().await.last().unwrap().command, "with it");
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replica_that_lost_its_state_helps_elect_the_leader_that_supplies_one() {
    let mut cluster = Cluster::with_log_retention(2);
    cluster.start_voters(3).await;
    write_until_purged(&cluster, "before").await;
    while cluster.node(2).group.metrics().first_index <= 2 {
        cluster.write("more").await;
    }
    cluster.write("the last").await;
    let lines = cluster.assert_converged().await;
    for node in 1..=3 {
        cluster.stop(node).await;
    }
    cluster.delete_state_file(2);
    // Node 1 stays down permanently.
    cluster.start_node(3).await;
    cluster.start_node(2).await;
    assert!(cluster.assert_converged().await.starts_with(&lines));
    cluster.write("with it").await;
    assert_eq!(cluster.assert_converged().await.last().unwrap().command, "with it");
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stateless_replica_with_the_longest_log_fetches_a_candidates_state() {
    let mut cluster = Cluster::with_log_retention(4);
    cluster.start_voters(3).await;
    write_until_purged(&cluster, "before").await;
    while cluster.node(2).group.metrics().first_index <= 2 {
        cluster.write("more").await;
    }
    cluster.assert_converged().await;
    cluster.stop(3).await;
    cluster.write("without the third").await;
    cluster.stop(1).await;
    cluster.stop(2).await;
    cluster.delete_state_file(2);
    cluster.start_node(3).await;
    cluster.start_node(2).await;
    cluster.write("without the first").await;
    assert!(cluster.assert_converged().await.iter().any(|line| line.command == "without the third"));
    cluster.stop_all().await;
}
