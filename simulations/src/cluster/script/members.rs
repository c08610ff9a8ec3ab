//! Scripts for failure detection and replica changes.

use std::time::Duration;

use marquee_replication::NodeId;
use marquee_replication::membership::Liveness;
use marquee_replication::transport::LinkConditions;

use super::steps::{Admission, FIRST_NODE, FOLLOWER, GROUP, LEADER};
use crate::cluster::admin::OperatorAction;
use crate::cluster::faults::UNTIL_HEALED_MS;
use crate::cluster::situation::Situation;
use crate::cluster::world::World;

/// The time after which a suspicion is no longer gossiped and a restarted node compares member lists, in milliseconds.
const GOSSIP_MS: u64 = 600;
/// A delay during which a node probes each of two peers, directly or indirectly, in milliseconds.
const REPLY_DELAY_MS: u64 = 500;
const SUSPICION_ROUNDS_MAX: u32 = 30;

/// The first node misses the leader's restart, and requests the member list of a node that suspects the restarted
/// leader. It meets the leader before the list arrives. It asks a random peer, so the fault may have to be repeated.
pub(super) fn spread_suspicion(world: &mut World) -> Option<()> {
    world.begin_script()?;
    let link = world.plan.link;
    let slow_link = LinkConditions { delay: Duration::from_millis(REPLY_DELAY_MS), ..link };
    for _round in 0..SUSPICION_ROUNDS_MAX {
        world.restart(FIRST_NODE)?;
        wait_for_full_membership(world)?;
        world.pause(FIRST_NODE)?;
        world.partition(&[FIRST_NODE], &[LEADER, FOLLOWER]);
        world.restart(LEADER)?;
        world.wait_until("the leader meets a peer", |world| considers_alive(world, LEADER, FOLLOWER))?;
        world.partition(&[LEADER], &[FOLLOWER]);
        world.wait_until("the leader is suspected", |world| !considers_alive(world, FOLLOWER, LEADER))?;
        world.run_until(world.now_ms + GOSSIP_MS);

        world.network.heal();
        world.partition(&[LEADER], &[FOLLOWER]);
        world.network.change_conditions(|links| links.set(FOLLOWER, FIRST_NODE, slow_link));
        world.resume(FIRST_NODE)?;
        world.run_until(world.now_ms + REPLY_DELAY_MS + 20);

        world.network.change_conditions(|links| links.set(FOLLOWER, FIRST_NODE, link));
        world.heal();
        wait_for_full_membership(world)?;
        if Situation::SuspicionFromMemberList.is_reached() {
            break;
        }
    }
    world.end_script()
}

/// All nodes restart while the cluster is partitioned into two halves.
pub(super) fn restart_during_partition(world: &mut World) -> Option<()> {
    world.plan.nodes = 4;
    world.begin_script()?;
    world.buy(Admission::Free, 0)?;
    world.partition(&[FIRST_NODE, LEADER], &[FOLLOWER, NodeId(4)]);
    world.cut_power(0);
    world.reach(Situation::DisjointMemberships)?;
    world.heal();
    wait_for_full_membership(world)?;
    world.end_script()
}

/// The leader is to be replaced by a node that stops responding during the change, and is then drained.
pub(super) fn block_replica_change(world: &mut World) -> Option<()> {
    world.plan.nodes = 4;
    world.begin_script()?;
    let voters = world.replica(LEADER)?.group().members().voters;
    let newcomer = world.sites.keys().copied().find(|node| !voters.contains(node))?;
    let replicas = [newcomer].into_iter().chain(voters.into_iter().filter(|node| *node != LEADER)).collect();
    world.spawn_operator_action(OperatorAction::Reshuffle { group: GROUP, replicas });
    world.wait_until("the leader adds the new replica", |world| {
        world.replica(LEADER).is_some_and(|replica| replica.group().replica_lags().contains_key(&newcomer))
    })?;
    world.partition(&[LEADER], &[newcomer]);
    world.reach(Situation::VoterChangeBlocked)?;
    world.buy(Admission::Free, 0)?;
    world.network.heal();
    world.spawn_operator_action(OperatorAction::Drain { node: newcomer, for_ms: UNTIL_HEALED_MS });
    world.reach(Situation::RemovedLeaderWithoutPreferredNode)?;
    world.wait_until("the removed leader steps down", |world| {
        world.leader().is_some_and(|node| node != LEADER)
    })?;
    world.end_script()
}

fn wait_for_full_membership(world: &mut World) -> Option<()> {
    world.wait_until("all nodes consider each other alive", |world| {
        world.sites.keys().all(|node| world.sites.keys().all(|peer| considers_alive(world, *node, *peer)))
    })
}

fn considers_alive(world: &World, node: NodeId, peer: NodeId) -> bool {
    world.node(node).and_then(|node| node.seen.liveness_of(peer)) == Some(Liveness::Alive)
}
