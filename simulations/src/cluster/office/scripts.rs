//! [Scripts](crate::cluster::script) for a cluster with a box office.

use std::sync::Arc;

use marquee_cluster::migration::pending_cancellations;
use marquee_cluster::replica::Replica;
use marquee_ledger::box_office::allotment::AllotmentCommand;
use marquee_ledger::box_office::member::{ClerkPermissions, MemberCommand, OfficeRole};
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::command::{SeatOrArea, Selection};
use marquee_ledger::operations::migration::{Conflict, ConflictVerdict, MigrationAction, MigrationStep};
use marquee_ledger::{AllotmentId, OfficeId, OrderId, Request, TillId};
use marquee_replication::GroupId;
use marquee_services::box_office::read_ledger;
use marquee_state::directory::Placement;
use marquee_state::machine::Command;

use super::routing::MEMBER_CREATOR;
use super::staff::{Staff, best_seats};
use super::{BOX_OFFICE, BOX_OFFICE_GROUP, PartitionSide, REGIONAL_NODES, ScenarioRun, VenueWithBranch};
use crate::cluster::admin::OperatorAction;
use crate::cluster::convergence;
use crate::cluster::frontend::{ClientRequest, RequestError};
use crate::cluster::season::{Season, Task};
use crate::cluster::waits::STEP_TIMEOUT_MS;
use crate::cluster::world::World;

/// The time for which a venue waits for a recalled allotment, in milliseconds.
const RECALL_TIMEOUT_MS: u64 = 1_000;

/// A branch gets an allotment, sells a seat and returns the rest. A node crashes at each step of the protocol.
pub(in crate::cluster) fn crash_at_every_step(world: &mut World) -> Option<()> {
    let mut run = ScenarioRun::set_up(world, 1_000)?;
    let venue = run.houses[1];
    run.allot(venue)?;
    run.sell(venue, venue.tills()[2], best_seats(1))?;
    run.wait_until("the sale is reported", |world| {
        world.leaders().values().any(|leader| {
            read_ledger(&leader.replica, |ledger| ledger.allotments(venue.performance))
                .is_ok_and(|all| all.iter().any(|allotment| allotment.reported > 0))
        })
    })?;
    run.finish();
    Some(())
}

/// A disconnected branch sells a seat of a recalled allotment, and the venue then tries to sell the same seat.
pub(in crate::cluster) fn recall_during_partition(world: &mut World) -> Option<()> {
    let mut run = ScenarioRun::set_up(world, 0)?;
    let venue = run.houses[1];
    let [_, venue_till, branch_till] = venue.tills();
    let allotment = run.allot(venue)?;
    run.world.partition(&[BOX_OFFICE], &REGIONAL_NODES);
    run.manage(venue, AllotmentCommand::Recall(allotment))?;
    run.sell(venue, branch_till, best_seats(1))?;
    let SeatOrArea::Seat(seat) = *run.books.lock().sales.values().next()?.places.first()? else {
        return None;
    };
    run.run_until(run.world.now_ms + RECALL_TIMEOUT_MS);
    if run.world.options.office.is_some_and(|scenario| scenario.seizes_by_timeout) {
        run.manage(venue, AllotmentCommand::Seize(allotment))?;
    }
    run.sell(venue, venue_till, Selection::Seats(vec![(seat, 0)]))?;
    run.finish();
    Some(())
}

/// A disconnected box office and its promoted replica sell the same seat.
pub(in crate::cluster) fn sell_on_both_sides_of_promotion(world: &mut World) -> Option<()> {
    let mut run = ScenarioRun::set_up(world, 0)?;
    let venue = run.disconnect_and_promote()?;
    for till in &venue.tills()[..2] {
        run.sell(venue, *till, Selection::Seats(vec![(0, 0)]))?;
    }
    run.finish();
    Some(())
}

/// A disconnected box office sells baskets, a renewal and a ticket for a gift card, and blocks another card. Its promoted
/// replica accepts the same gift card for a seat of one basket.
pub(in crate::cluster) fn merge_a_season(world: &mut World) -> Option<()> {
    let mut run = ScenarioRun::set_up(world, 0)?;
    let season = run.open_season()?;
    let venue = run.disconnect_and_promote()?;
    let [at_box_office, in_region] = season.tills();
    let offline = [
        Task::Basket(0),
        Task::Series(1),
        Task::Renew(0),
        Task::Ticket(0, 2),
        Task::Ticket(1, 2),
        Task::Block(1),
    ];
    let offline = offline.map(|task| (at_box_office, PartitionSide::BoxOffice, task));
    for (till, side, task) in
        offline.into_iter().chain([(in_region, PartitionSide::Region, Task::Ticket(2, 1))])
    {
        let mut clerk = run.new_staff_member("season clerk", venue, side);
        let season = season.clone();
        run.wait_for_staff(async move {
            season.perform(&mut clerk.visitor, till, task).await;
            clerk
        })?;
    }
    run.finish();
    Some(())
}

/// A disconnected box office sells a basket for performances that its promoted replica lacks. The refund's debt cannot
/// move, so its conflict must wait for the operator.
pub(in crate::cluster) fn refund_an_unknown_performance(world: &mut World) -> Option<()> {
    let mut run = ScenarioRun::set_up(world, 0)?;
    let venue = run.disconnect_and_promote()?;
    let mut admin = run.world.new_admin_client();
    admin.visitor.reaches = |node| *node == BOX_OFFICE;
    let season = run.world.wait_for(Season::open(admin, venue.venue()))?;
    let mut clerk = run.new_staff_member("season clerk", venue, PartitionSide::BoxOffice);
    run.wait_for_staff(async move {
        season.perform(&mut clerk.visitor, season.tills()[0], Task::Basket(0)).await;
        clerk
    })?;
    run.world.network.heal();
    for order in run.wait_for_objections(3)? {
        run.judge(order, ConflictVerdict::Refund)?;
    }
    let debtor = run.wait_for_objections(1)?[0];
    run.judge(debtor, ConflictVerdict::Leave)?;
    run.finish();
    Some(())
}

/// Clerks are enrolled at a branch, and at its venue before and during a move. Each must keep its creator.
pub(in crate::cluster) fn enroll_during_move(world: &mut World) -> Option<()> {
    let mut run = ScenarioRun::set_up(world, 0)?;
    let venue = run.houses[1];
    let target = GroupId(1);
    let office = venue.performance.office();
    run.wait_until("all groups reach the latest feature level", convergence::is_at_latest_level)?;
    let at_branch = run.enroll(venue.branch, "Ann")?;
    let before = run.enroll(office, "Ben")?;
    run.world.spawn_operator_action(OperatorAction::Move { venue: venue.venue(), to: target });
    let during = run.enroll(office, "Kim")?;
    run.wait_until("the venue has moved", |world| {
        world.directory_view().is_some_and(|view| view.group_of_venue(venue.venue()) == target)
    })?;
    run.finish();
    for (group, office, number) in
        [(venue.branch_group(), venue.branch, at_branch), (target, office, before), (target, office, during)]
    {
        let leader = world.leaders().remove(&group)?.replica;
        let creator = read_ledger(&leader, |ledger| ledger.member_creator(office, number)).ok()?;
        if creator != Some(MEMBER_CREATOR) {
            world
                .auditor
                .record_violation(format!("member {number} of {office} has the wrong creator: {creator:?}"));
        }
    }
    Some(())
}

/// A move away from a disconnected box office is canceled, and races with its cancellation when the box office is back.
/// A second cancellation comes after the handover. Both times, the venue must end up at the box office.
pub(in crate::cluster) fn cancel_move_from_offline_office(world: &mut World) -> Option<()> {
    let mut run = ScenarioRun::set_up(world, 0)?;
    let house = run.houses[0];
    let target = GroupId(1);
    let venue = house.venue();
    let placement = |world: &World| world.directory_view()?.placements().get(&venue).copied();
    run.wait_until("all groups reach the latest feature level", convergence::is_at_latest_level)?;
    for is_late in [false, true] {
        let before = placement(run.world)?;
        if !is_late {
            run.world.partition(&[BOX_OFFICE], &REGIONAL_NODES);
        }
        run.world.spawn_operator_action(OperatorAction::Move { venue, to: target });
        run.wait_until("the move has advanced", |world| {
            placement(world)
                .is_some_and(|now| if is_late { now.group == target } else { now.moving_to.is_some() })
        })?;
        run.request_cancellation(before)?;
        run.sell(house, house.tills()[0], best_seats(1))?;
        run.world.network.heal();
        run.wait_until("the venue is at the box office again", |world| {
            placement(world).is_some_and(|now| {
                now.epoch > before.epoch && now.group == before.group && now.moving_to.is_none()
            })
        })?;
    }
    run.finish();
    Some(())
}

impl ScenarioRun<'_> {
    /// Returns the venue that the box office keeps selling.
    fn disconnect_and_promote(&mut self) -> Option<VenueWithBranch> {
        let venue = self.houses[0];
        let heir = self.heir();
        self.wait_until("the replicas catch up", convergence::have_same_index)?;
        self.world.partition(&[BOX_OFFICE], &REGIONAL_NODES);
        self.promote(heir);
        self.wait_until("the replica is promoted", |world| {
            world.directory_view().is_some_and(|view| view.group_of_venue(venue.venue()) == GroupId(heir.0))
        })?;
        Some(venue)
    }

    /// Waits until `count` conflicts are open and all of them have an objection, and returns their orders.
    fn wait_for_objections(&mut self, count: usize) -> Option<Vec<OrderId>> {
        let books = Arc::clone(&self.books);
        let open = || -> Vec<Conflict> {
            books.lock().conflicts.values().filter(|conflict| conflict.is_open()).cloned().collect()
        };
        self.wait_until(&format!("{count} conflicts wait for the operator"), |_world| {
            open().len() == count && open().iter().all(|conflict| conflict.objection.is_some())
        })?;
        Some(open().iter().map(|conflict| conflict.order).collect())
    }

    fn judge(&mut self, order: OrderId, verdict: ConflictVerdict) -> Option<()> {
        let venue = order.partition();
        let epoch = self.world.directory_view()?.placements().get(&venue)?.epoch;
        let step = MigrationStep { venue, epoch, act: MigrationAction::Judge { order, verdict } };
        let command = marquee_ledger::Command::Transfer(Box::new(step));
        let command = Command::Ledger(Request { key: None, command }).encode();
        let books = Arc::clone(&self.books);
        let verdicts = || books.lock().conflicts[&order].verdicts;
        let before = verdicts();
        self.world.send_in_background(BOX_OFFICE, ClientRequest::Command(BOX_OFFICE_GROUP, command));
        self.wait_until("the verdict is recorded", |_world| verdicts() > before)
    }

    fn request_cancellation(&mut self, placement: Placement) -> Option<()> {
        let request = move |replica: Replica| async move {
            pending_cancellations::request(&replica, placement)
                .await
                .map_err(|_failure| RequestError::NotDone)
        };
        let mut client = self.world.new_admin_client().visitor;
        self.world.wait_for(async move {
            client.call_with_retries("canceling a move".to_owned(), request).await?;
            client.public.stage.mark_idle(&client.name);
            Some(())
        })
    }

    /// Enrolls a clerk and returns its member number.
    fn enroll(&mut self, office: OfficeId, name: &str) -> Option<u64> {
        let command = OfficeCommand::Member(MemberCommand::Enrol {
            name: name.to_owned(),
            role: OfficeRole::Clerk { account: None, password: None },
            invitation: None,
            permissions: ClerkPermissions::default(),
        });
        let mut client = self.world.new_admin_client().visitor;
        self.world.wait_for(async move {
            let response = client.send_office_action(office, command).await?;
            client.public.stage.mark_idle(&client.name);
            let Ok(Some(OfficeOutcome::Member(number))) = response.result else { return None };
            Some(number)
        })
    }

    /// Allots seats and waits until the branch has accepted them.
    fn allot(&mut self, venue: VenueWithBranch) -> Option<AllotmentId> {
        self.manage(venue, venue.allot_command(5))?;
        let accepted = |world: &World| {
            let branch = world.leaders().remove(&venue.branch_group())?.replica;
            Some(read_ledger(&branch, |ledger| ledger.open_allotments(venue.branch)).ok()?.first()?.0)
        };
        self.wait_until("the branch accepts the allotment", |world| accepted(world).is_some())?;
        accepted(self.world)
    }

    fn manage(&mut self, venue: VenueWithBranch, command: AllotmentCommand) -> Option<()> {
        let mut manager = self.new_staff_member("manager", venue, PartitionSide::Region);
        self.wait_for_staff(async move {
            manager.send_venue_action(command).await;
            manager
        })
    }

    /// Tries to sell seats. The records show whether the till accepted the sale.
    fn sell(
        &mut self,
        venue: VenueWithBranch,
        (till, side): (TillId, PartitionSide),
        seats: Selection,
    ) -> Option<()> {
        let mut clerk = self.new_staff_member("clerk", venue, side);
        self.wait_for_staff(async move {
            clerk.till_transaction(till, Some(seats), None).await;
            clerk
        })
    }

    fn wait_for_staff(&mut self, work: impl Future<Output = Staff> + Send + 'static) -> Option<()> {
        self.world.outside.spawn(async move {
            let client = work.await.visitor;
            client.public.stage.mark_idle(&client.name);
        });
        // The client starts in the next step.
        self.run_until(self.world.now_ms + 1);
        self.wait_until("the staff member has a response", convergence::are_clients_idle)
    }

    /// Like [`World::wait_until`], while injecting the allotment crashes.
    fn wait_until(&mut self, what: &str, condition: impl Fn(&World) -> bool) -> Option<()> {
        let until_ms = self.world.now_ms + STEP_TIMEOUT_MS;
        while self.world.now_ms < until_ms && !condition(self.world) && self.run_until(self.world.now_ms + 1)
        {
        }
        self.world.wait_until(what, condition)
    }
}
