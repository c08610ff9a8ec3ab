//! Scripts for elections, leadership transfers and clocks.

use std::time::Duration;

use marquee_replication::timeouts_for_round_trip;

use super::steps::{Admission, FIRST_NODE, FOLLOWER, GROUP, LEADER};
use crate::cluster::convergence;
use crate::cluster::faults::UNTIL_HEALED_MS;
use crate::cluster::frontend::{ClientRequest, ClientResponse};
use crate::cluster::history::{Reply, SeatAction};
use crate::cluster::situation::Situation;
use crate::cluster::world::World;

/// A leader misses its replacement and a sale. The successor crashes, and the old leader is asked for the seat.
pub(super) fn depose_leader(world: &mut World) -> Option<()> {
    world.begin_script()?;
    world.cut_links(vec![(FIRST_NODE, LEADER), (FOLLOWER, LEADER)], UNTIL_HEALED_MS);
    world.pause(LEADER)?;
    world.wait_until("another node leads", |world| world.leader().is_some_and(|node| node != LEADER))?;
    world.buy(Admission::Free, 0)?;
    world.stop(world.leader()?)?;
    world.reach(Situation::DeposedLeaderWithoutSuccessor)?;
    world.resume(LEADER)?;
    let performance = world.performance(Admission::Free)?.performance;
    let read = world.auditor.begin_operation((performance, 0), SeatAction::Look);
    if let Some(ClientResponse::Seat(seat)) = world.send_to(LEADER, ClientRequest::Seat(performance, 0)) {
        world.auditor.end_operation((performance, 0), read, Reply::Seen(seat));
        world.auditor.check_histories();
    }
    world.end_script()
}

/// The leader crashes. The node that missed a sale campaigns first, because the other one has long timeouts.
pub(super) fn let_lagging_node_campaign(world: &mut World) -> Option<()> {
    world.begin_script()?;
    let round_trip = Duration::from_millis(300);
    world.node(FIRST_NODE)?.assume_round_trip(round_trip);
    world.wait_until("the timeouts have changed", |world| {
        world
            .replica(FIRST_NODE)
            .is_some_and(|at| at.group().timeouts() == timeouts_for_round_trip(round_trip))
    })?;
    world.partition(&[FOLLOWER], &[FIRST_NODE, LEADER]);
    world.buy(Admission::Free, 0)?;
    world.stop(LEADER)?;
    world.network.heal();
    let is_elected = |world: &World, node| world.metrics(node).is_some_and(|of| of.home == Some(node));
    world.wait_until("a node is elected", |world| {
        is_elected(world, FIRST_NODE) || is_elected(world, FOLLOWER)
    })?;
    if is_elected(world, FOLLOWER) {
        world.auditor.record_violation("a node that lacks an acknowledged sale was elected".to_owned());
    }
    world.reach(Situation::HeartbeatSlowerThanElection)?;
    world.end_script()
}

/// A leader hands over and gets a request. Its successor's announcement has arrived, but no Raft message has.
pub(super) fn stall_handover(world: &mut World) -> Option<()> {
    world.begin_script()?;
    world.wait_until("the followers catch up", convergence::have_same_index)?;
    world.send_in_background(LEADER, ClientRequest::HandOver(GROUP, FOLLOWER));
    world.cut_links(vec![(FIRST_NODE, LEADER), (FOLLOWER, LEADER)], UNTIL_HEALED_MS);
    world.wait_until("another node leads", |world| world.leader().is_some_and(|node| node != LEADER))?;
    let successor = world.leader()?;
    let term = world.metrics(successor)?.term;
    world.replica(LEADER)?.context().home_client.record_hint(GROUP, successor, term);
    world.send_in_background(LEADER, ClientRequest::Touch(GROUP));
    world.reach(Situation::RequestDuringHandover)?;
    world.end_script()
}

/// The leader's clock jumps ahead by a day before a sale.
pub(super) fn set_clock_ahead(world: &mut World) -> Option<()> {
    world.begin_script()?;
    world.sites.get_mut(&LEADER)?.set_clock_error(24 * 3_600_000);
    world.reach(Situation::LeaderClockAhead)?;
    world.buy(Admission::Paid, 0)?;
    world.sites.get_mut(&LEADER)?.set_clock_error(0);
    world.end_script()
}
