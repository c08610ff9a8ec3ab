//! Scripts for expired holds, venue moves and batched edits.

use marquee_ledger::migration::MigrationPhase;
use marquee_node::directory::{Command, NodeStatus};
use marquee_replication::GroupId;
use marquee_services::office::read_ledger;

use super::steps::{Admission, FIRST_NODE, FOLLOWER, LEADER};
use crate::cluster::admin::OperatorAction;
use crate::cluster::frontend::{ClientRequest, seat_state};
use crate::cluster::history::SeatState;
use crate::cluster::situation::Situation;
use crate::cluster::world::World;

/// A buyer misses the response to a hold, and retries after the seat has been sold to another buyer.
pub(super) fn retry_expired_hold(world: &mut World) -> Option<()> {
    world.begin_script()?;
    let performance = world.performance(Admission::Paid)?.performance;
    let seat = |world: &World| seat_state(&world.replica(LEADER)?, performance, 0).ok();
    let request = world.choose_seat(Admission::Paid, 0)?;
    world.send(&request.to_hold())?;
    world.wait_until("the hold expires", |world| seat(world) == Some(SeatState::Free))?;
    let order = world.buy(Admission::Paid, 0)?;
    world.wait_until("the order is paid", |world| matches!(seat(world), Some(SeatState::Booked(_))))?;
    world.auditor.record_booking(order);
    world.hold(&request)?;
    world.end_script()
}

/// A venue moves while the gateway loses every call, and the leader restarts while the venue is frozen.
pub(super) fn interrupt_move(world: &mut World) -> Option<()> {
    world.gateway.set_loss(1_000);
    world.begin_script()?;
    let venue = world.buy(Admission::Paid, 0)?.partition();
    world.spawn_operator_action(OperatorAction::Move { venue, to: GroupId(3) });
    world.wait_until("the venue is frozen", |world| {
        let state = world
            .replica(LEADER)
            .and_then(|at| read_ledger(&at, |ledger| ledger.migration_state(venue)).ok());
        state.is_some_and(|state| matches!(state.stage, MigrationPhase::Departed(_)))
    })?;
    world.partition(&[LEADER], &[FIRST_NODE, FOLLOWER]);
    world.wait_for_state_sync(LEADER)?;
    world.restart(LEADER)?;
    world.network.heal();
    world.reach(Situation::ChargeMovedWithVenue)?;
    world.end_script()
}

/// A node is drained and reactivated in one log entry. Every node must end up with the second change.
pub(super) fn batch_edits(world: &mut World) -> Option<()> {
    world.begin_script()?;
    for status in [NodeStatus::Draining, NodeStatus::Active].repeat(3) {
        let command = Command::SetStatus { node: FOLLOWER, status };
        world.send_in_background(FIRST_NODE, ClientRequest::Directory(None, command));
    }
    world.reach(Situation::RecordChangedTwiceInEntry)?;
    world.end_script()
}
