//! An assigned venue opens and closes its box office while customers and clerks buy, and the link fails at every step of
//! both switches. The seed decides how long each cut lasts, and whether a node crashes with it.
//!
//! Nobody helps an opening. A manager only repeats a closing that was canceled, as its page asks.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use marquee_cluster::box_office::assignments;
use marquee_cluster::box_office::assignments::AssignmentError;
use marquee_cluster::replica::Replica;
use marquee_ledger::box_office::till::Operation;
use marquee_ledger::operations::migration::{MigrationPhase, MoveDecision};
use marquee_ledger::{HallId, PerformanceId, TillId};
use marquee_replication::GroupId;
use marquee_services::box_office::read_ledger;
use marquee_state::directory::Placement;
use parking_lot::Mutex;

use super::records::OfficeRecords;
use super::staff::{OPENING_FLOAT, Staff, open_till, send_till_operation};
use super::{
    BOX_OFFICE, BOX_OFFICE_GROUP, PRICE, REGIONAL_NODES, SEAT_COUNT, VenueWithBranch, audit, join_nodes,
};
use crate::cluster::admin::START_MS;
use crate::cluster::auditor::PerformanceSpec;
use crate::cluster::convergence;
use crate::cluster::customers::SimClient;
use crate::cluster::frontend::RequestError;
use crate::cluster::trace::note;
use crate::cluster::world::World;

const REGION: GroupId = GroupId(3);
/// Longer than the timeout of a frozen venue.
const LONG_CUT_MS: u64 = 14_000;
/// Longer than the timeout of a copy.
const LONGEST_CUT_MS: u64 = 66_000;

/// The progress of a switch, in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Step {
    Requested,
    Prepared,
    Awaited,
    Copied,
    Frozen,
    HandedOver,
    Settled,
    Recorded,
}

const STEPS: [Step; 8] = [
    Step::Requested,
    Step::Prepared,
    Step::Awaited,
    Step::Copied,
    Step::Frozen,
    Step::HandedOver,
    Step::Settled,
    Step::Recorded,
];

struct SwitchRun<'w> {
    world: &'w mut World,
    house: VenueWithBranch,
    books: Arc<Mutex<OfficeRecords>>,
}

/// Opens and closes the box office once for each step.
pub(in crate::cluster) fn cut_at_every_step(world: &mut World) -> Option<()> {
    let mut run = SwitchRun::set_up(world)?;
    for step in STEPS {
        run.open(step)?;
        run.close(step)?;
    }
    let SwitchRun { world, house, books } = run;
    convergence::converge_and_check(world);
    let mut books = books.lock();
    audit::check_sales(world, house, &mut books);
    world.office_stats = Some(books.stats(Default::default(), &[]));
    Some(())
}

impl<'w> SwitchRun<'w> {
    fn set_up(world: &'w mut World) -> Option<Self> {
        world.has_offices = true;
        world.plan.nodes = BOX_OFFICE.0;
        world.plan.customers = 2;
        join_nodes(world)?;
        let mut admin = world.new_admin_client();
        let performance = world.wait_for(async move {
            let venue = admin.build_venue(REGION).await?;
            let performance = PerformanceId::from_parts(START_MS, venue, 5);
            let at_tills = PerformanceSpec { performance, seats: SEAT_COUNT, area: 0, price: PRICE };
            admin.open_performance(HallId::from_parts(START_MS, venue, 4), 1, &at_tills).await?;
            let assign = move |replica: Replica| async move {
                let result =
                    assignments::assign(&replica, BOX_OFFICE, Some("https://door.example.com"), Some(venue))
                        .await;
                result.map_err(|_error| RequestError::NotDone)
            };
            admin.visitor.call_with_retries("assigning the venue".to_owned(), assign).await?;
            admin.visitor.public.stage.mark_idle(&admin.visitor.name);
            Some(performance)
        })?;
        world.spawn_customers();
        let books = Arc::new(Mutex::new(OfficeRecords::new(world.auditor.clone())));
        Some(Self { world, house: VenueWithBranch { performance, branch: performance.office() }, books })
    }

    /// Two clerks open their tills, one through each side, and sell until the box office has the venue.
    fn open(&mut self, step: Step) -> Option<()> {
        let epoch = self.placement()?.epoch + 1;
        let is_closing_time = Arc::new(AtomicBool::new(false));
        let office = self.house.performance.office();
        let clerks = [(office.till(1), true), (office.till(2), false)].map(|(till, is_at_venue)| {
            let mut visitor = self.world.new_admin_client().visitor;
            visitor.reaches =
                if is_at_venue { |node| *node == BOX_OFFICE } else { |node| *node != BOX_OFFICE };
            let clerk = Staff { visitor, house: self.house, books: Arc::clone(&self.books) };
            spawn(self.world, work_shift(clerk, till, Arc::clone(&is_closing_time)))
        });
        self.cut_at(step, epoch, REGION, BOX_OFFICE_GROUP)?;
        self.wait_for_placement("the box office has opened", |at| {
            at.group == BOX_OFFICE_GROUP && at.moving_to.is_none()
        })?;
        let opened = self.placement()?;
        is_closing_time.store(true, Ordering::Relaxed);
        self.world.wait_until("the tills are closed", |_world| {
            clerks.iter().all(|shift| shift.load(Ordering::Relaxed))
        })?;
        if self.placement()? != opened {
            self.world.auditor.record_violation("the venue left its box office without a closing".to_owned());
        }
        Some(())
    }

    fn close(&mut self, step: Step) -> Option<()> {
        let mut cut = Some(step);
        while self.placement()?.group == BOX_OFFICE_GROUP {
            let epoch = self.placement()?.epoch + 1;
            let manager = self.world.new_admin_client().visitor;
            let request = spawn(self.world, request_closing(manager, self.house.venue()));
            if let Some(step) = cut.take() {
                self.cut_at(step, epoch, BOX_OFFICE_GROUP, REGION)?;
            }
            self.wait_for_placement("the closing has ended", |at| at.epoch >= epoch)?;
            self.world.wait_until("the manager has a response", |_world| request.load(Ordering::Relaxed))?;
            // A repeated request may have begun another closing.
            self.wait_for_placement("the venue is at rest", |at| at.moving_to.is_none())?;
        }
        Some(())
    }

    /// Waits until the switch to `epoch` reaches `step`, and disconnects the box office for a while.
    fn cut_at(&mut self, step: Step, epoch: u64, from: GroupId, to: GroupId) -> Option<()> {
        let venue = self.house.venue();
        let reached = |world: &World| progress(world, venue, epoch, from, to);
        self.world
            .wait_until(&format!("the switch to {to} is {step:?}"), |world| reached(world) >= Some(step))?;
        if reached(self.world) != Some(step) {
            self.world.auditor.record_violation(format!("the switch to {to} skipped {step:?}"));
        }
        let for_ms = match self.world.dice.next_below(100) {
            0 => LONGEST_CUT_MS,
            1..12 => LONG_CUT_MS,
            _ => self.world.dice.between(200, 3_000),
        };
        note!(self.world.trace, "fault: the box office is cut off for {for_ms} ms");
        self.world.partition(&[BOX_OFFICE], &REGIONAL_NODES);
        if self.world.dice.chance(200) {
            let group = if self.world.dice.chance(500) { from } else { to };
            let node = self.world.leaders().get(&group)?.node;
            self.world.crash(node, "crash during a switch");
        }
        self.world.run_until(self.world.now_ms + for_ms);
        self.world.network.heal();
        Some(())
    }

    fn wait_for_placement(&mut self, what: &str, condition: impl Fn(Placement) -> bool) -> Option<()> {
        let venue = self.house.venue();
        self.world.wait_until(what, |world| placement(world, venue).is_some_and(&condition))
    }

    /// Waits for the directory's leader, which may have crashed.
    fn placement(&mut self) -> Option<Placement> {
        let venue = self.house.venue();
        if placement(self.world, venue).is_none() {
            self.wait_for_placement("the directory has a leader", |_any| true)?;
        }
        placement(self.world, venue)
    }
}

/// Starts a client's task, and returns a flag that is set once it has succeeded.
fn spawn(world: &World, task: impl Future<Output = Option<()>> + Send + 'static) -> Arc<AtomicBool> {
    let is_done = Arc::new(AtomicBool::new(false));
    let flag = Arc::clone(&is_done);
    world.outside.spawn(async move { flag.store(task.await.is_some(), Ordering::Relaxed) });
    is_done
}

fn placement(world: &World, venue: u32) -> Option<Placement> {
    world.directory_view()?.placements().get(&venue).copied()
}

/// Returns the last step that the switch to `epoch` has committed.
fn progress(world: &World, venue: u32, epoch: u64, from: GroupId, to: GroupId) -> Option<Step> {
    let placement = placement(world, venue)?;
    if placement.epoch >= epoch {
        return Some(Step::Recorded);
    }
    placement.moving_to?;
    let leaders = world.leaders();
    let read = |group: GroupId| {
        let (state, decision) = read_ledger(&leaders.get(&group)?.replica, |ledger| {
            Ok((ledger.migration_state(venue)?, ledger.move_decision(venue)?))
        })
        .ok()?;
        (state.epoch == epoch).then_some((state.stage, decision))
    };
    Some(match (read(from), read(to)) {
        (_, Some((MigrationPhase::Owned, _))) => Step::Settled,
        (Some((_, Some(MoveDecision::HandOver(_)))), _) => Step::HandedOver,
        (Some((MigrationPhase::Departed(_), _)), _) => Step::Frozen,
        (_, Some((MigrationPhase::Arriving(arrival), _))) if arrival.pieces > 0 => Step::Copied,
        (_, Some(_)) => Step::Awaited,
        (Some(_), None) => Step::Prepared,
        (None, None) => Step::Requested,
    })
}

async fn work_shift(mut clerk: Staff, till: TillId, is_closing_time: Arc<AtomicBool>) -> Option<()> {
    open_till(&mut clerk.visitor, till).await?;
    loop {
        clerk.sell_or_refund(till).await?;
        if is_closing_time.load(Ordering::Relaxed) {
            break;
        }
        clerk.visitor.sleep_between(20, 1_500).await;
    }
    send_till_operation(&mut clerk.visitor, till, Operation::Close(OPENING_FLOAT)).await?;
    clerk.visitor.public.stage.mark_idle(&clerk.visitor.name);
    Some(())
}

async fn request_closing(mut manager: SimClient, venue: u32) -> Option<()> {
    manager.reaches = |node| *node != BOX_OFFICE;
    let close = move |replica: Replica| async move {
        assignments::close(&replica, venue).await.map_err(|error| {
            if matches!(error, AssignmentError::Failed(_)) {
                RequestError::Unknown
            } else {
                RequestError::Broken(error.to_string())
            }
        })
    };
    manager.call_with_retries("closing the box office".to_owned(), close).await?;
    manager.public.stage.mark_idle(&manager.name);
    Some(())
}
