//! Tests of membership, gossip and the feed with box offices, which no node can connect to.

use std::collections::BTreeMap;
use std::time::Duration;

use marquee_replication::NodeId;
use marquee_replication::membership::Liveness;
use marquee_replication::transport::{LinkConditions, MemoryNetwork, NetworkConditions};
use tokio::time::{Instant, sleep};

use super::gossip_cluster::{
    Node, NodeOptions, all_alive, become_leader, member_liveness, node_address, publish_object,
    start_cluster, start_node, wait_until,
};

const BOX_OFFICES: u64 = 12;

/// Full nodes have the lowest numbers.
struct Chain {
    network: MemoryNetwork,
    nodes: BTreeMap<u64, Node>,
    full_nodes: u64,
}

fn lossy_network() -> MemoryNetwork {
    let delay = Duration::from_millis(10);
    let link = LinkConditions { delay, jitter: delay, loss_per_mille: 10, ..LinkConditions::default() };
    MemoryNetwork::with_conditions(NetworkConditions::new(3, link))
}

fn cut(network: &MemoryNetwork, one: u64, others: impl IntoIterator<Item = u64>) {
    for other in others {
        network.cut_link(NodeId(one), NodeId(other));
        network.cut_link(NodeId(other), NodeId(one));
    }
}

fn sees(node: &Node, peer: u64, state: Liveness) -> bool {
    member_liveness(node).get(&peer) == Some(&state)
}

impl Chain {
    async fn start(full_nodes: u64) -> Self {
        Self::start_with(full_nodes, |_node| true).await
    }

    /// Nodes that do not know the box offices behave like those of version 0.1.2.
    async fn start_with(full_nodes: u64, knows_offices: impl Fn(u64) -> bool) -> Self {
        let mut chain = Self { network: lossy_network(), nodes: BTreeMap::new(), full_nodes };
        for number in 1..=full_nodes + BOX_OFFICES {
            chain.start_node(number, 1, knows_offices(number));
        }
        let is_complete = |node: &Node| member_liveness(node).len() == chain.nodes.len() && all_alive(node);
        wait_until("the first node knows all others", 20, || is_complete(&chain.nodes[&1])).await;
        sleep(Duration::from_secs(6)).await;
        chain
    }

    fn offices(&self) -> impl Iterator<Item = u64> + use<> {
        self.full_nodes + 1..=self.full_nodes + BOX_OFFICES
    }

    fn start_node(&mut self, number: u64, incarnation: u64, knows_offices: bool) {
        if number > self.full_nodes {
            self.network.put_behind_router(NodeId(number));
        }
        let node = start_node(&self.network, number, &NodeOptions { incarnation, ..NodeOptions::default() });
        node.membership.add_box_offices(self.offices().map(NodeId).filter(|_office| knows_offices));
        node.membership.announce(&[(NodeId(1), node_address(1))]);
        self.nodes.insert(number, node);
    }

    /// Checks for this long that none of the `observers` considers any node down, except `except`.
    async fn assert_stays_up(&self, seconds: u64, observers: &[u64], except: u64) {
        let start = Instant::now();
        while start.elapsed() < Duration::from_secs(seconds) {
            for observer in observers {
                for (peer, state) in member_liveness(&self.nodes[observer]) {
                    assert!(state.is_active() || peer == except, "{observer} sees {peer} as {state:?}");
                }
            }
            sleep(Duration::from_millis(50)).await;
        }
    }

    fn rejoins(&self) -> u64 {
        self.nodes.values().map(|node| node.membership.metrics().rejoined).sum()
    }
}

#[tokio::test(start_paused = true)]
async fn connected_box_offices_stay_up_and_contact_only_full_nodes() {
    let chain = Chain::start(1).await;
    let unsent = || chain.offices().map(|office| chain.nodes[&office].gossip.metrics().unsent).sum::<u64>();
    chain.assert_stays_up(30, &[1, 2], 0).await;
    assert_eq!(chain.rejoins(), 0);
    assert_eq!(unsent(), 0);
    assert!(chain.nodes.values().all(|node| member_liveness(node).len() == chain.nodes.len()));
}

#[tokio::test(start_paused = true)]
async fn an_outage_is_noticed_on_both_sides_as_quickly_as_between_full_nodes() {
    let network = lossy_network();
    let mesh = start_cluster(&network, 3 + BOX_OFFICES, &NodeOptions::default()).await;
    sleep(Duration::from_secs(6)).await;
    cut(&network, 4, mesh.keys().copied());
    let in_mesh = wait_until("down", 20, || (1..=3).all(|node| sees(&mesh[&node], 4, Liveness::Down))).await;
    drop(mesh);

    let chain = Chain::start(3).await;
    cut(&chain.network, 4, 1..=3);
    let is_noticed =
        |node| sees(&chain.nodes[&node], 4, Liveness::Down) && sees(&chain.nodes[&4], node, Liveness::Down);
    let in_chain = wait_until("down", 20, || (1..=3).all(is_noticed)).await;
    assert!(in_chain <= in_mesh + Duration::from_millis(200), "{in_chain:?} instead of {in_mesh:?}");
    assert!(sees(&chain.nodes[&4], 5, Liveness::Down), "an offline box office knows of no live node");

    // The returning box office has considered every node down.
    chain.network.heal();
    chain.assert_stays_up(10, &[1, 2, 3, 5], 4).await;
    assert!(all_alive(&chain.nodes[&1]) && all_alive(&chain.nodes[&4]));
    assert_eq!(chain.rejoins(), chain.nodes[&4].membership.metrics().rejoined);
}

#[tokio::test(start_paused = true)]
async fn a_box_office_that_reaches_only_one_full_node_stays_up() {
    let chain = Chain::start(3).await;
    cut(&chain.network, 4, [2, 3]);
    chain.assert_stays_up(40, &[1, 2, 3], 0).await;
    assert!(sees(&chain.nodes[&4], 1, Liveness::Alive) && sees(&chain.nodes[&4], 2, Liveness::Down));
}

#[tokio::test(start_paused = true)]
async fn the_verdicts_of_an_isolated_full_node_take_no_box_office_down() {
    let chain = Chain::start(3).await;
    cut(&chain.network, 3, chain.nodes.keys().copied());
    wait_until("node 3 is down", 5, || sees(&chain.nodes[&1], 3, Liveness::Down)).await;
    chain.assert_stays_up(10, &[1, 2], 3).await;
    assert!(sees(&chain.nodes[&3], 4, Liveness::Down));
    chain.network.heal();
    chain.assert_stays_up(20, &[1, 2], 3).await;
    assert!((1..=3).all(|node| all_alive(&chain.nodes[&node])));
}

#[tokio::test(start_paused = true)]
async fn box_offices_return_to_a_restarted_server_and_leave_gracefully() {
    let mut chain = Chain::start(1).await;
    chain.start_node(1, 2, true);
    let server = &chain.nodes[&1];
    wait_until("all have returned", 3, || {
        chain.offices().all(|office| sees(server, office, Liveness::Alive))
    })
    .await;
    chain.nodes[&2].membership.leave().await;
    wait_until("node 2 has left", 1, || sees(server, 2, Liveness::Left)).await;
}

#[tokio::test(start_paused = true)]
async fn a_server_ignores_the_verdicts_of_box_offices_that_probe_each_other() {
    let chain = Chain::start_with(1, |node| node == 1 || node.is_multiple_of(2)).await;
    chain.assert_stays_up(30, &[1], 0).await;
}

#[tokio::test(start_paused = true)]
async fn upgraded_box_offices_stay_up_beside_full_nodes_of_the_previous_release() {
    for (full_nodes, observers) in [(1, &[1, 4][..]), (3, &[1, 2, 3, 4])] {
        let chain = Chain::start_with(full_nodes, |node| node != 1).await;
        chain.assert_stays_up(30, observers, 0).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_restarted_server_notices_a_box_office_that_failed_meanwhile() {
    let mut chain = Chain::start(1).await;
    cut(&chain.network, 2, [1]);
    chain.start_node(1, 2, true);
    let server = &chain.nodes[&1];
    wait_until("the other box offices have listed it", 20, || sees(server, 2, Liveness::Alive)).await;
    wait_until("it is down", 4, || sees(server, 2, Liveness::Down)).await;
}

#[tokio::test(start_paused = true)]
async fn a_change_reaches_full_nodes_at_once_and_box_offices_within_two_seconds() {
    let chain = Chain::start(3).await;
    become_leader(&chain.nodes[&1]);
    sleep(Duration::from_secs(3)).await;
    for index in 2..12 {
        let id = index.to_string();
        publish_object(&chain.nodes[&1], index, &id, Some("changed"));
        let has_it = |node: u64| chain.nodes[&node].sink.bodies().contains_key(&id);
        let elapsed = wait_until("the full nodes have it", 1, || has_it(2) && has_it(3)).await;
        assert!(elapsed < Duration::from_millis(200), "{elapsed:?}");
        wait_until("the box offices have it", 2, || chain.offices().all(has_it)).await;
    }
}
