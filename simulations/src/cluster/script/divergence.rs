//! Scripts in which one replica skips a hold, so that its state differs from the others'.

use marquee_replication::NodeId;

use super::steps::{Admission, FIRST_NODE, FOLLOWER, GROUP, LEADER};
use crate::cluster::convergence;
use crate::cluster::frontend::ClientRequest;
use crate::cluster::plan::DivergingNode;
use crate::cluster::situation::Situation;
use crate::cluster::world::World;

/// A follower skips a hold while it catches up.
pub(super) fn diverge_follower(world: &mut World) -> Option<()> {
    world.begin_script()?;
    world.wait_for_state_sync(FOLLOWER)?;
    world.stop(FOLLOWER)?;
    let index = hold_seat(world)?;
    restart_skipping(world, FOLLOWER, index)?;
    world.end_script()
}

/// The leader answers a free order and crashes. When it replays its log, it skips an earlier hold, so the order gets
/// another id. The repair must not book the order a second time.
pub(super) fn diverge_leader(world: &mut World) -> Option<()> {
    world.begin_script()?;
    let request = world.choose_seat(Admission::Free, 1)?;
    let hold = world.hold(&request)?;
    world.wait_for_state_sync(LEADER)?;
    let index = hold_seat(world)?;
    world.order(&request, hold)?;
    restart_skipping(world, LEADER, index)?;
    world.reach(Situation::DivergedFreeOrder)?;
    world.end_script()
}

/// Two replicas differ, and the third one needs a snapshot before it could break the tie.
pub(super) fn diverge_without_majority(world: &mut World) -> Option<()> {
    world.plan.log_entries_kept = 4;
    world.begin_script()?;
    world.wait_for_state_sync(FOLLOWER)?;
    let last_index = world.metrics(LEADER)?.last_index;
    let index = last_index + 20;
    restart_skipping(world, FOLLOWER, index)?;
    world.wait_until("the follower catches up", convergence::have_same_index)?;
    world.stop(FIRST_NODE)?;
    while world.metrics(LEADER)?.last_index + 1 < index {
        world.send(&ClientRequest::Touch(GROUP))?;
    }
    world.wait_until("the leader purges its log", |world| {
        world.metrics(LEADER).is_some_and(|metrics| metrics.first_index > last_index + 1)
    })?;
    hold_seat(world)?;
    world.reach(Situation::NoMajorityState)?;
    world.restart(FIRST_NODE)?;
    world.reach(Situation::SnapshotWithheld)?;
    world.end_script()
}

/// Holds a seat and returns the index of that entry.
fn hold_seat(world: &mut World) -> Option<u64> {
    let request = world.choose_seat(Admission::Free, 0)?;
    world.hold(&request)?;
    Some(world.metrics(LEADER)?.applied_index)
}

fn restart_skipping(world: &mut World, node: NodeId, index: u64) -> Option<()> {
    world.plan.mutant = Some(DivergingNode { node, at: index });
    world.auditor.expect_divergence(node);
    world.restart(node)
}
