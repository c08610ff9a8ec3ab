//! Scripts for expired holds, venue moves and batched edits.

use marquee_ledger::operations::migration::MigrationPhase;
use marquee_ledger::{EventId, OrderId, OrganizationId};
use marquee_replication::GroupId;
use marquee_services::box_office::read_ledger;
use marquee_state::directory::{Command, NodeStatus};

use super::steps::{Admission, FIRST_NODE, FOLLOWER, LEADER};
use crate::cluster::admin::{OperatorAction, START_MS, organizer_identity};
use crate::cluster::convergence;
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

/// Customers buy from a recorded seller through a power cut and a venue move. Without a seller, orders would only wait
/// in the sales index, and the final check would compare no postings or sums.
pub(super) fn index_sales(world: &mut World) -> Option<()> {
    world.begin_script()?;
    let seller = OrganizationId::from_owner(organizer_identity().account);
    for spec in world.auditor.performance_specs() {
        let venue = spec.performance.partition();
        let events = vec![(EventId::from_parts(START_MS, 0, 1), seller)];
        let replica = world.replica(FIRST_NODE)?;
        let command = marquee_ledger::Command::RecordSellers { venue, venue_owner: seller, events };
        world.run_on_first_node(async move { replica.submit(None, command).await.ok() })?;
    }
    let venue = world.performance(Admission::Paid)?.performance.partition();
    // A simulated node indexes waiting rows only when it starts.
    world.wait_for_state_sync(LEADER)?;
    world.restart_all()?;
    world.plan.customers = 4;
    world.spawn_customers();
    world.wait_until("three orders are indexed", |world| indexed_orders(world, venue) >= Some(3))?;
    world.cut_power(100);
    world.wait_until("five orders are indexed", |world| indexed_orders(world, venue) >= Some(5))?;
    world.wait_until_ready()?;
    world.move_venue_and_wait(venue, GroupId(3))?;
    convergence::converge_and_check(world);
    Some(())
}

/// Counts the first orders of the venue's group. Returns `None` if the index lacks any of the venue's rows.
fn indexed_orders(world: &World, venue: u32) -> Option<usize> {
    let state = world.replica(LEADER)?.snapshot().ok()?;
    let count = state.ledger().ok()?.orders_after(OrderId(0), 10).ok()?.len();
    state.sales_index().ok()?.covers(&[venue]).ok()?.then_some(count)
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
