//! The box office scenario: tills and gates work on both sides of a network partition while allotments are
//! issued and returned.
//!
//! Three nodes are in regions, and the fourth is a box office with a solo group. One venue is in the solo
//! group and has a branch in a region. The other venue is in a region and has a branch at the box office.
//! Branches and takeovers are handled by the production workers, and random runs have self-repair turned on.
//! A run with a promotion also sells a season at the box office's venue.
//!
//! | Module | Contents |
//! |---|---|
//! | `plan` | Faults, partitions and the seed's variant: moves, a promotion or seizures |
//! | `routing` | Routing of requests to an office's leader |
//! | `staff` | Clerks, gates and managers |
//! | `after_sales` | An optional workload of refunds, disputes and debts, with its own audit |
//! | `allotment_crashes` | Crashes targeted at each step of an allotment |
//! | `scripts` | Fixed sequences instead of random staff and faults |
//! | `switches` | The script that opens and closes an assigned box office |
//! | `chain` | The script with thirty box offices |
//! | `records` | The record of responses to staff |
//! | `cleanup` | The operator's cleanup: recalls and conflict verdicts |
//! | `audit` | Checks of the recorded responses against the ledgers |

mod after_sales;
mod allotment_crashes;
mod audit;
pub(super) mod chain;
mod cleanup;
pub(super) mod plan;
mod records;
pub(crate) mod routing;
pub(super) mod scripts;
pub(super) mod staff;
pub(super) mod switches;

use std::sync::Arc;
use std::sync::atomic::Ordering;

use marquee_ledger::box_office::allotment::{
    AllotmentCommand, AllotmentSeats, Branch, BranchCommand, SeatShare,
};
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::operations::migration::MigrationPhase;
use marquee_ledger::{HallId, OfficeId, PerformanceId, TillId};
use marquee_replication::{GroupId, NodeId};
use marquee_services::box_office::read_ledger;
use marquee_state::directory::GroupKind;
use parking_lot::Mutex;

use self::allotment_crashes::{CrashInjector, FIRST_CRASH_PER_MILLE};
use self::plan::{Incident, ScenarioVariant};
use self::records::OfficeRecords;
pub(crate) use self::records::OfficeStats;
use self::staff::{RecallPolicy, Staff};
use super::admin::{AdminClient, OperatorAction, START_MS};
use super::auditor::PerformanceSpec;
use super::convergence;
use super::season::Season;
use super::trace::note;
use super::world::{CONVERGENCE_TIMEOUT_MS, World};

pub(super) const REGIONAL_NODES: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const BOX_OFFICE: NodeId = NodeId(4);
const BOX_OFFICE_GROUP: GroupId = GroupId(BOX_OFFICE.0);
/// The regional group that hosts the branch of the box office's venue.
const BRANCH_GROUP: GroupId = GroupId(2);
const SEAT_COUNT: u32 = 240;
/// Price of every seat, in minor units.
const PRICE: i64 = 1_250;
/// Interval between the operator's cleanup passes, in milliseconds.
const CLEANUP_INTERVAL_MS: u64 = 250;

/// Options for the scenario.
#[derive(Clone, Copy, Debug, Default)]
pub struct Scenario {
    /// Injects a bug to test the audit: a venue takes back an allotment that its branch has not returned in
    /// time. The script `unanswered-recall` then replaces the random run.
    pub seizes_by_timeout: bool,
    /// Adds the after-sales workload: refunds, disputes, debts and transfers.
    pub has_after_sales: bool,
}

/// A venue with one performance and one branch.
#[derive(Clone, Copy, Debug)]
struct VenueWithBranch {
    performance: PerformanceId,
    branch: OfficeId,
}

/// The side of the partition on which a staff member works.
#[derive(Clone, Copy, Debug)]
enum PartitionSide {
    BoxOffice,
    Region,
}

impl VenueWithBranch {
    const fn venue(self) -> u32 {
        self.performance.partition()
    }

    fn branch_group(self) -> GroupId {
        GroupId(self.branch.group().unwrap_or_default().into())
    }

    const fn allot_command(self, percent: u8) -> AllotmentCommand {
        let Self { performance, branch } = self;
        let block = AllotmentSeats::Share(SeatShare { percent, section: None, rows: Vec::new() });
        AllotmentCommand::Allot { branch, performance, block, back_ms_before: None }
    }

    /// Returns the tills: the venue has one on each side, and the branch has one on its own side.
    fn tills(self) -> [(TillId, PartitionSide); 3] {
        let own = self.performance.office();
        let side = if self.branch_group() == BOX_OFFICE_GROUP {
            PartitionSide::BoxOffice
        } else {
            PartitionSide::Region
        };
        [
            (own.till(1), PartitionSide::BoxOffice),
            (own.till(2), PartitionSide::Region),
            (self.branch.till(1), side),
        ]
    }
}

/// Runs the scenario for a seed. Returns `None` if the cluster does not become ready.
pub(super) fn run_scenario(world: &mut World, seed: u64, scenario: Scenario) -> Option<()> {
    world.runs_controller = true;
    let mut run = ScenarioRun::set_up(world, FIRST_CRASH_PER_MILLE)?;
    run.spawn_staff(match ScenarioVariant::from_seed(seed) {
        ScenarioVariant::Seizures => RecallPolicy::AcceptsLoss,
        ScenarioVariant::Moves | ScenarioVariant::Promotion => RecallPolicy::Waits,
    });
    if ScenarioVariant::from_seed(seed) == ScenarioVariant::Promotion {
        let season = run.open_season()?;
        for (till, side) in season.tills().into_iter().zip([PartitionSide::BoxOffice, PartitionSide::Region])
        {
            let clerk = run.new_staff_member("season clerk", run.houses[0], side);
            run.world.outside.spawn(season.clone().run_clerk(clerk.visitor, till));
        }
    }
    if scenario.has_after_sales {
        for number in 0..after_sales::WORKLOADS {
            let director = run.world.new_admin_client();
            run.world.outside.spawn(after_sales::run(
                director,
                run.houses[1],
                number,
                Arc::clone(&run.finished),
            ));
        }
    }
    run.run_fault_phase(seed);
    run.finish();
    Some(())
}

/// Starts the regional nodes and the box office.
fn join_nodes(world: &mut World) -> Option<()> {
    world.add_node(NodeId(1));
    let mut director = world.new_admin_client();
    world.wait_for(async move {
        director.grow_cluster(REGIONAL_NODES.len() as u64).await?;
        director.join_node(GroupKind::Solo).await?;
        director.visitor.public.stage.mark_idle(&director.visitor.name);
        Some(())
    })?;
    world.wait_until_ready()
}

/// Sets up the cluster and both venues. The box office's own venue is first in the result.
fn set_up_cluster(world: &mut World) -> Option<[VenueWithBranch; 2]> {
    join_nodes(world)?;
    let mut director = world.new_admin_client();
    world.wait_for(async move {
        let houses = [
            set_up_venue(&mut director, BOX_OFFICE_GROUP, BRANCH_GROUP).await?,
            set_up_venue(&mut director, GroupId(3), BOX_OFFICE_GROUP).await?,
        ];
        director.visitor.public.stage.mark_idle(&director.visitor.name);
        Some(houses)
    })
}

async fn set_up_venue(
    director: &mut AdminClient,
    group: GroupId,
    branch_in: GroupId,
) -> Option<VenueWithBranch> {
    let venue = director.place_venue(group).await?;
    let performance = PerformanceId::from_parts(START_MS, venue, 2);
    let show = PerformanceSpec { performance, seats: SEAT_COUNT, area: 0, price: PRICE };
    director.open_performance(HallId::from_parts(START_MS, venue, 1), 1, &show).await?;
    let visitor = &mut director.visitor;
    let name = "branch".to_owned();
    let naming =
        AllotmentCommand::Name(branch_in.0 as u32, Branch { name: name.clone(), limit: None, rule: None });
    let named = visitor.send_office_action(performance.office(), OfficeCommand::Venue(naming)).await?;
    let Ok(Some(OfficeOutcome::Branch(branch))) = named.result else { return None };
    visitor
        .send_office_action(branch, OfficeCommand::Branch(BranchCommand::Found(name)))
        .await?
        .result
        .ok()?;
    let house = VenueWithBranch { performance, branch };
    for (till, _side) in house.tills() {
        staff::open_till(visitor, till).await?;
    }
    Some(house)
}

/// The state of a run after its venues have gone on sale.
struct ScenarioRun<'w> {
    world: &'w mut World,
    houses: [VenueWithBranch; 2],
    books: Arc<Mutex<OfficeRecords>>,
    ambush: CrashInjector,
    finished: after_sales::FinishedRecords,
    season: Option<Season>,
}

impl<'w> ScenarioRun<'w> {
    fn set_up(world: &'w mut World, first_crash_per_mille: u64) -> Option<Self> {
        world.has_offices = true;
        world.plan.nodes = BOX_OFFICE.0;
        let houses = set_up_cluster(world)?;
        let books = Arc::new(Mutex::new(OfficeRecords::new(world.auditor.clone())));
        let ambush =
            CrashInjector::new(houses, first_crash_per_mille, world.dice.fork(7), world.trace.clone());
        Some(Self { world, houses, books, ambush, finished: Arc::default(), season: None })
    }

    fn open_season(&mut self) -> Option<Season> {
        let admin = self.world.new_admin_client();
        self.season = Some(self.world.wait_for(Season::open(admin, self.houses[0].venue()))?);
        self.season.clone()
    }

    /// Cleans up and runs the final audit.
    fn finish(mut self) {
        self.clean_up();
        let Self { world, houses, books, ambush, finished, season } = self;
        let crashed_in = ambush.finish();
        convergence::converge_and_check(world);
        let mut books = books.lock();
        let finished = finished.lock();
        if world.auditor.violations().is_empty() {
            audit::check_ledgers(world, houses, &mut books);
            audit::check_after_sales(world, houses[1], &finished);
            books.season_refunds = season.map_or(0, |season| season.audit(world));
        }
        world.office_stats = Some(books.stats(crashed_in, &finished));
    }

    fn spawn_staff(&mut self, recalling: RecallPolicy) {
        for house in self.houses {
            for (till, side) in house.tills() {
                let clerk = self.new_staff_member(
                    if till.office().is_venue_office() { "clerk" } else { "branch" },
                    house,
                    side,
                );
                self.world.outside.spawn(clerk.run_till(till));
            }
            for side in [PartitionSide::BoxOffice, PartitionSide::Region] {
                let gate = self.new_staff_member("gate", house, side);
                let manager = self.new_staff_member("manager", house, side);
                self.world.outside.spawn(gate.run_gate());
                self.world.outside.spawn(manager.manage_allotments(recalling));
            }
        }
    }

    fn new_staff_member(&mut self, job: &str, house: VenueWithBranch, side: PartitionSide) -> Staff {
        let mut visitor = self.world.new_admin_client().visitor;
        visitor.name = format!("{job} of {} at {side:?}", house.venue());
        visitor.reaches = match side {
            PartitionSide::BoxOffice => |node| *node == BOX_OFFICE,
            PartitionSide::Region => |node| *node != BOX_OFFICE,
        };
        Staff { visitor, house, books: Arc::clone(&self.books) }
    }

    /// Returns the node that takes over the box office's venue in a promotion.
    fn heir(&self) -> NodeId {
        let copies = self
            .world
            .directory_view()
            .and_then(|view| Some(view.groups().get(&BOX_OFFICE_GROUP)?.replicas.clone()));
        // Do not fail over to the branch's leader. The box office must be able to send updates to its branch
        // that the node taking over never receives.
        let heir = copies.into_iter().flatten().find(|node| *node != BOX_OFFICE && node.0 != BRANCH_GROUP.0);
        heir.unwrap_or(REGIONAL_NODES[0])
    }

    fn promote(&mut self, heir: NodeId) {
        let venue = self.houses[0].venue();
        self.books.lock().promoted = Some(venue);
        self.world.auditor.record_takeover(venue, BOX_OFFICE_GROUP);
        self.world.spawn_operator_action(OperatorAction::Promote { venue, by: heir });
    }

    fn run_fault_phase(&mut self, seed: u64) {
        let begin_ms = self.world.now_ms;
        let heir = self.heir();
        for (at_ms, incident) in plan::schedule_incidents(&self.world.plan, seed, heir) {
            if !self.run_until(begin_ms + at_ms) {
                return;
            }
            match incident {
                Incident::Fault(fault) => self.world.inject_fault(fault),
                Incident::LineCut { from, for_ms } => {
                    note!(
                        self.world.trace,
                        "fault: the box office is partitioned from {from:?} for {for_ms} ms"
                    );
                    let ways = from.into_iter().flat_map(|node| [(node, BOX_OFFICE), (BOX_OFFICE, node)]);
                    self.world.cut_links(ways.collect(), for_ms);
                }
                Incident::Promotion => self.promote(heir),
            }
        }
        self.run_until(begin_ms + self.world.plan.storm_ms);
    }

    /// Ends all faults and cleans up until every allotment is returned and no conflict remains.
    fn clean_up(&mut self) {
        self.world.heal();
        self.world.public.stage.is_closing.store(true, Ordering::Relaxed);
        let until_ms = self.world.now_ms + CONVERGENCE_TIMEOUT_MS;
        while self.run_until(self.world.now_ms + CLEANUP_INTERVAL_MS) {
            self.review_cards();
            let Some(left) = cleanup::start_pending_tasks(self.world, self.houses) else { return };
            if self.world.now_ms >= until_ms {
                self.world
                    .auditor
                    .record_violation(format!("cleanup timed out after {CONVERGENCE_TIMEOUT_MS} ms: {left}"));
            }
        }
    }

    /// Reads the list of differing cards, as the operator does before the box office deletes the venue.
    fn review_cards(&self) -> Option<()> {
        let season = self.season.as_ref()?;
        let owner = season.leader(self.world)?.snapshot().ok()?;
        let current = owner.ledger().ok()?;
        read_ledger(&self.world.leaders().get(&BOX_OFFICE_GROUP)?.replica, |lost| {
            let MigrationPhase::Yielded(base) = lost.migration_state(season.venue)?.stage else {
                return Ok(());
            };
            season.review_cards(lost, &current, base.link.now_ms)
        })
        .ok()
    }

    /// Runs until `until_ms`. Returns `false` as soon as there is a violation.
    fn run_until(&mut self, until_ms: u64) -> bool {
        while self.world.auditor.violations().is_empty() {
            if self.world.now_ms >= until_ms {
                return true;
            }
            self.world.step();
            self.ambush.install_hooks(self.world);
            self.record_conflicts();
        }
        false
    }

    /// Copies the conflict list, because the box office deletes it once all conflicts are settled.
    fn record_conflicts(&self) -> Option<()> {
        let mut books = self.books.lock();
        let venue = books.promoted?;
        let context = self.world.sites.get(&BOX_OFFICE)?.life.as_ref()?.seen.context()?;
        books.copied_upto =
            context.views.current().placements().get(&venue)?.unreconciled_takeover()?.base?.link.index;
        let listed = read_ledger(&context.replica(BOX_OFFICE_GROUP)?, |ledger| {
            ledger.conflicts(venue, None, usize::MAX)
        })
        .ok()?;
        books.conflicts.extend(listed.into_iter().map(|conflict| (conflict.order, conflict)));
        Some(())
    }
}
