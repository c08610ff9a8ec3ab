//! Tests of membership changes in a running group.

use std::collections::BTreeSet;
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use marquee_replication::{HandOverError, Members, MembersError, NodeId, timeouts};

use crate::cluster::{Cluster, guarded};

fn nodes(ids: impl IntoIterator<Item = u64>) -> BTreeSet<NodeId> {
    ids.into_iter().map(NodeId).collect()
}

fn members(voters: BTreeSet<NodeId>, learners: BTreeSet<NodeId>) -> Members {
    Members { voters, learners, is_changing: false }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn group_grows_to_three_voters_and_replaces_a_dead_one() {
    let mut cluster = Cluster::new();
    cluster.found(1).await;
    cluster.write("alone").await;
    cluster.open(2).await;
    cluster.open(3).await;
    cluster.set_voters(1, 1..=3).await;
    cluster.write("three").await;
    assert_eq!(cluster.node(1).group.members(), members(nodes(1..=3), nodes([])));

    cluster.kill(3).await;
    cluster.open(4).await;
    let home = cluster.home().await;
    cluster.set_voters(home, [1, 2, 4]).await;
    cluster.write("replaced").await;
    let lines = cluster.same_everywhere().await;
    assert_eq!(lines.len(), 3);
    for node in cluster.running() {
        assert_eq!(node.group.members(), members(nodes([1, 2, 4]), nodes([])));
    }
    // The new voter counts toward the quorum: the group survives losing one of the old ones.
    cluster.kill(1).await;
    cluster.write("with the new one").await;
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn interrupted_membership_change_completes_when_retried() {
    let mut cluster = Cluster::new();
    cluster.found(1).await;
    cluster.open(2).await;
    cluster.open(3).await;
    let group = &cluster.node(1).group;
    {
        let mut changing = pin!(group.set_members(nodes(1..=3), nodes([])));
        let half_way = std::future::poll_fn(|context| {
            if group.members().is_changing {
                return Poll::Ready(());
            }
            changing
                .as_mut()
                .poll(context)
                .map(|done| panic!("the change completed before it could be interrupted: {done:?}"))
        });
        guarded("the first half of the change", half_way).await;
    }
    assert_eq!(group.members().voters, nodes(1..=3), "the joint configuration includes all voters");
    guarded("the second half of the change", group.set_members(nodes(1..=3), nodes([]))).await.unwrap();
    assert_eq!(group.members(), members(nodes(1..=3), nodes([])));
    cluster.kill(1).await;
    cluster.write("without the first").await;
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn change_without_a_live_quorum_does_not_stall_the_group() {
    let mut cluster = Cluster::of(3).await;
    cluster.kill(3).await;
    // Wait until the leader notices that node 3 is unresponsive.
    tokio::time::sleep(2 * cluster.options(1).timeouts.election_max).await;
    let home = cluster.home().await;
    let changing = cluster.node(home).group.set_members(nodes([home, 3]), nodes([]));
    let changed = tokio::time::timeout(Duration::from_secs(1), changing).await;
    assert!(!matches!(changed, Ok(Ok(()))), "two voters have no quorum if one is dead");
    cluster.write("still there").await;
    cluster.open(4).await;
    let home = cluster.home().await;
    cluster.set_voters(home, [home, 3, 4]).await;
    cluster.write("with another one").await;
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn learner_replicates_the_state_but_is_not_part_of_the_quorum() {
    let mut cluster = Cluster::of(1).await;
    for number in 0..30 {
        cluster.write(&number.to_string()).await;
    }
    cluster.open(2).await;
    guarded("adding a learner", cluster.node(1).group.set_members(nodes([1]), nodes([2]))).await.unwrap();
    cluster.write("with a learner").await;
    assert_eq!(cluster.same_everywhere().await.len(), 31);
    assert_eq!(cluster.node(1).group.members(), members(nodes([1]), nodes([2])));
    cluster.kill(2).await;
    cluster.write("without the learner").await;
    assert!(cluster.node(1).group.lags().contains_key(&NodeId(2)));
    cluster.node(1).group.read_barrier().await.unwrap();
    // Keep working beyond the quorum timeout, since a sole voter needs no other node's response.
    let lease = timeouts(Duration::ZERO).election_max;
    for nth in 0..10 {
        tokio::time::sleep(lease / 2).await;
        cluster.write(&format!("cut off {nth}")).await;
        cluster.node(1).group.read_barrier().await.unwrap();
        assert!(cluster.node(1).group.home().borrow().is_home);
    }
    cluster.open(2).await;
    assert_eq!(cluster.same_everywhere().await.len(), 42, "the learner has caught up");
    // Remove the learner, which returns the group to a single member.
    guarded("removing the learner", cluster.node(1).group.set_members(nodes([1]), nodes([]))).await.unwrap();
    assert!(cluster.node(1).group.lags().is_empty());
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn removed_replica_can_rejoin() {
    let mut cluster = Cluster::of(3).await;
    cluster.write("one").await;
    cluster.set_voters(1, [1, 2]).await;
    cluster.write("two").await;
    cluster.stop(3).await;
    cluster.open(3).await;
    cluster.set_voters(1, 1..=3).await;
    cluster.write("three").await;
    assert_eq!(cluster.same_everywhere().await.len(), 3);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn twenty_leadership_transfers_lose_no_commands() {
    let cluster = Cluster::of(3).await;
    for round in 0..20 {
        cluster.write(&round.to_string()).await;
        let home = cluster.home().await;
        let next = home % 3 + 1;
        cluster.hand_over(home, next).await;
        cluster.node(next).home_when(|view| view.is_home).await;
    }
    assert_eq!(cluster.same_everywhere().await.len(), 20);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_membership_changes_and_transfers_are_rejected() {
    let mut cluster = Cluster::of(3).await;
    let home = cluster.home().await;
    let group = &cluster.node(home).group;
    assert_eq!(group.set_members(nodes([]), nodes([])).await, Err(MembersError::NoVoters));
    let twice = group.set_members(nodes(1..=3), nodes([2])).await;
    assert_eq!(twice, Err(MembersError::VoterAndLearner { node: NodeId(2) }));
    let others: Vec<u64> = (1..=3).filter(|id| *id != home).collect();
    let leaves = group.set_members(nodes(others.clone()), nodes([])).await;
    assert_eq!(leaves, Err(MembersError::HomeWouldLeave));
    assert_eq!(group.hand_over(NodeId(9)).await, Err(HandOverError::NotVoter { to: NodeId(9) }));
    group.hand_over(NodeId(home)).await.unwrap();

    let replica = &cluster.node(others[0]).group;
    cluster.node(others[0]).home_when(|view| view.home == Some(NodeId(home))).await;
    let not_home = Some(NodeId(home));
    let refused = replica.hand_over(NodeId(others[0])).await;
    assert_eq!(refused, Err(HandOverError::NotHome { home: not_home }));
    let refused = replica.set_members(nodes(1..=3), nodes([4])).await;
    assert_eq!(refused, Err(MembersError::NotHome { home: not_home }));

    cluster.kill(others[1]).await;
    guarded("a leadership transfer to a dead node", async {
        // Retry until the node is noticed as unresponsive. The others may elect a new leader in the meantime.
        loop {
            let home = cluster.home().await;
            match cluster.node(home).group.hand_over(NodeId(others[1])).await.unwrap_err() {
                HandOverError::Behind { .. } => return,
                HandOverError::NotTaken { .. } | HandOverError::NotHome { .. } => {}
                other @ (HandOverError::NotVoter { .. } | HandOverError::Stopped) => panic!("{other}"),
            }
        }
    })
    .await;
    cluster.write("still there").await;
    cluster.stop_all().await;
}
