//! The box office scenario: tills and gates work on both sides of a network partition while allotments are
//! issued and returned.
//!
//! Three nodes are in regions, and the fourth is a box office with a solo group. One venue is in the solo
//! group and has a branch in a region. The other venue is in a region and has a branch at the box office.
//! Branches and takeovers are handled by the production workers.
//!
//! | Module | Contents |
//! |---|---|
//! | `plan` | Faults, partitions and the seed's variant: moves, a promotion or seizures |
//! | [`counter`] | Routing of requests to an office's leader |
//! | `staff` | Clerks, gates and managers |
//! | `ambush` | Crashes targeted at each step of an allotment |
//! | `books` | The record of responses to staff |
//! | `chores` | The operator's cleanup: recalls and conflict verdicts |
//! | `audit` | Checks of the recorded responses against the ledgers |

mod ambush;
mod audit;
mod books;
mod chores;
pub mod counter;
pub(super) mod plan;
mod staff;

use std::sync::atomic::Ordering;
use std::sync::{Arc, OnceLock};

use marquee_ledger::office::allotment::{Branch, BranchAct, VenueAct};
use marquee_ledger::office::{OfficeAct, OfficeOutcome};
use marquee_ledger::{HallId, OfficeId, PerformanceId, TillId};
use marquee_node::directory::GroupKind;
use marquee_replication::{GroupId, NodeId};
use marquee_services::office::read;
use parking_lot::Mutex;

use self::ambush::Ambush;
use self::books::Books;
pub use self::books::Tally;
use self::plan::{Incident, Twist};
use self::staff::{Recalling, Staff};
use super::auditor::Show;
use super::closing;
use super::director::{Director, Duty, START_MS};
use super::trace::note;
use super::world::{BUILD_MS_MAX, CALM_MS_MAX, World};

const REGIONS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const BOX_OFFICE: NodeId = NodeId(4);
const SOLO: GroupId = GroupId(BOX_OFFICE.0);
/// The regional group that hosts the branch of the box office's venue.
const AGENCY: GroupId = GroupId(2);
const SEATS: u32 = 240;
/// Price of every seat, in minor units.
const PRICE: i64 = 1_250;
/// Interval between the operator's cleanup passes, in milliseconds.
const CHORES_MS: u64 = 250;

/// Options for the scenario.
#[derive(Clone, Copy, Debug, Default)]
pub struct Scenario {
    /// Injects a bug to test the audit: a venue takes back an allotment that its branch has not returned in
    /// time.
    pub seizes_by_timeout: bool,
}

/// A venue with one performance and one branch.
#[derive(Clone, Copy, Debug)]
struct House {
    performance: PerformanceId,
    branch: OfficeId,
}

/// The side of the partition on which a staff member works.
#[derive(Clone, Copy, Debug)]
enum Side {
    BoxOffice,
    Region,
}

impl House {
    const fn venue(self) -> u32 {
        self.performance.partition()
    }

    fn branch_group(self) -> GroupId {
        GroupId(self.branch.group().unwrap_or_default().into())
    }

    /// Returns the tills: the venue has one on each side, and the branch has one on its own side.
    fn tills(self) -> [(TillId, Side); 3] {
        let own = self.performance.office();
        let side = if self.branch_group() == SOLO { Side::BoxOffice } else { Side::Region };
        [(own.till(1), Side::BoxOffice), (own.till(2), Side::Region), (self.branch.till(1), side)]
    }
}

/// Runs the scenario for a seed. Returns `None` if the cluster does not become ready.
pub(super) fn play(world: &mut World, seed: u64, scenario: Scenario) -> Option<Tally> {
    world.has_offices = true;
    let Some(houses) = build(world) else {
        world.auditor.violated(format!("timed out setting up the box office: {:?}", world.why_unsettled()));
        return None;
    };
    let books = Arc::new(Mutex::new(Books::new(world.auditor.clone())));
    let ambush = Ambush::new(houses, world.dice.fork(7), world.trace.clone());
    let mut evening = Evening { world, houses, books, ambush };
    evening.employ(match (scenario.seizes_by_timeout, Twist::of(seed)) {
        (true, _) => Recalling::TimesOut,
        (false, Twist::Seizures) => Recalling::AcceptsLoss,
        (false, Twist::Moves | Twist::Promotion) => Recalling::Waits,
    });
    evening.storm(seed);
    evening.clear_up();
    let Evening { world, books, ambush, .. } = evening;
    let crashed_in = ambush.end();
    closing::close(world);
    let mut books = books.lock();
    if world.auditor.violations().is_empty() {
        audit::examine(world, houses, &mut books);
    }
    Some(books.tally(crashed_in))
}

/// Sets up the cluster and both venues. The box office's own venue is first in the result.
fn build(world: &mut World) -> Option<[House; 2]> {
    world.found(NodeId(1));
    let mut director = world.director();
    wait_for(world, async move {
        director.gather(REGIONS.len() as u64).await?;
        director.join(GroupKind::Solo).await?;
        director.visitor.public.stage.finish(&director.visitor.name);
        Some(())
    })?;
    let is_ready = |world: &World| {
        world.homesteads().contains_key(&SOLO) && world.why_unsettled().is_none() && closing::is_raised(world)
    };
    world.run_while(BUILD_MS_MAX, |world| !is_ready(world)).then_some(())?;
    let mut director = world.director();
    wait_for(world, async move {
        let houses = [
            build_house(&mut director, SOLO, AGENCY).await?,
            build_house(&mut director, GroupId(3), SOLO).await?,
        ];
        director.visitor.public.stage.finish(&director.visitor.name);
        Some(houses)
    })
}

fn wait_for<T: Copy + Send + Sync + 'static>(
    world: &mut World,
    work: impl Future<Output = Option<T>> + Send + 'static,
) -> Option<T> {
    let result = Arc::new(OnceLock::new());
    let slot = Arc::clone(&result);
    world.outside.spawn(async move { _ = slot.set(work.await) });
    world.run_while(BUILD_MS_MAX, |_world| result.get().is_none());
    *result.get()?
}

async fn build_house(director: &mut Director, group: GroupId, branch_in: GroupId) -> Option<House> {
    let venue = director.place_venue(group).await?;
    let performance = PerformanceId::from_parts(START_MS, venue, 2);
    let show = Show { performance, seats: SEATS, area: 0, price: PRICE };
    director.open_show(HallId::from_parts(START_MS, venue, 1), 1, &show).await?;
    let (visitor, name) = (&mut director.visitor, "branch".to_owned());
    let naming = VenueAct::Name(branch_in.0 as u32, Branch { name: name.clone(), limit: None, rule: None });
    let named = visitor.ask_office(performance.office(), OfficeAct::Venue(naming)).await?;
    let Ok(Some(OfficeOutcome::Branch(branch))) = named.result else { return None };
    visitor.ask_office(branch, OfficeAct::Branch(BranchAct::Found(name))).await?.result.ok()?;
    let house = House { performance, branch };
    for (till, _side) in house.tills() {
        staff::open_till(visitor, till).await?;
    }
    Some(house)
}

/// The state of a run after its venues have gone on sale.
struct Evening<'w> {
    world: &'w mut World,
    houses: [House; 2],
    books: Arc<Mutex<Books>>,
    ambush: Ambush,
}

impl Evening<'_> {
    fn employ(&mut self, recalling: Recalling) {
        for house in self.houses {
            for (till, side) in house.tills() {
                let clerk = self.hire(if till.office().is_own() { "clerk" } else { "branch" }, house, side);
                self.world.outside.spawn(clerk.serve(till));
            }
            for side in [Side::BoxOffice, Side::Region] {
                let (gate, manager) = (self.hire("gate", house, side), self.hire("manager", house, side));
                self.world.outside.spawn(gate.guard());
                self.world.outside.spawn(manager.manage(recalling));
            }
        }
    }

    fn hire(&mut self, job: &str, house: House, side: Side) -> Staff {
        let mut visitor = self.world.director().visitor;
        visitor.name = format!("{job} of {} at {side:?}", house.venue());
        visitor.reaches = match side {
            Side::BoxOffice => |node| *node == BOX_OFFICE,
            Side::Region => |node| *node != BOX_OFFICE,
        };
        Staff { visitor, house, books: Arc::clone(&self.books) }
    }

    fn storm(&mut self, seed: u64) {
        let copies = self.world.view().and_then(|view| Some(view.groups().get(&SOLO)?.replicas.clone()));
        // Do not fail over to the branch's leader. The box office must be able to send updates to its branch
        // that the node taking over never receives.
        let heir = copies.into_iter().flatten().find(|node| *node != BOX_OFFICE && node.0 != AGENCY.0);
        let (begin_ms, heir) = (self.world.now_ms, heir.unwrap_or(REGIONS[0]));
        for (at_ms, incident) in plan::incidents(&self.world.plan, seed, heir) {
            if !self.run_until(begin_ms + at_ms) {
                return;
            }
            match incident {
                Incident::Fault(fault) => self.world.strike(fault),
                Incident::LineCut { from, for_ms } => {
                    note!(
                        self.world.trace,
                        "fault: the box office is partitioned from {from:?} for {for_ms} ms"
                    );
                    let ways = from.into_iter().flat_map(|node| [(node, BOX_OFFICE), (BOX_OFFICE, node)]);
                    self.world.cut(ways.collect(), for_ms);
                }
                Incident::Promotion => {
                    let venue = self.houses[0].venue();
                    self.books.lock().promoted = Some(venue);
                    self.world.auditor.forks(venue, SOLO);
                    self.world.have_done(Duty::Promote { venue, by: heir });
                }
            }
        }
        self.run_until(begin_ms + self.world.plan.storm_ms);
    }

    /// Ends all faults and cleans up until every allotment is returned and no conflict remains.
    fn clear_up(&mut self) {
        self.world.heal();
        self.world.public.stage.is_closing.store(true, Ordering::Relaxed);
        let until_ms = self.world.now_ms + CALM_MS_MAX;
        while self.run_until(self.world.now_ms + CHORES_MS) {
            let Some(left) = chores::begin(self.world, self.houses) else { return };
            if self.world.now_ms >= until_ms {
                self.world.auditor.violated(format!("cleanup timed out after {CALM_MS_MAX} ms: {left}"));
            }
        }
    }

    /// Runs until `until_ms`. Returns `false` as soon as there is a violation.
    fn run_until(&mut self, until_ms: u64) -> bool {
        while self.world.auditor.violations().is_empty() {
            if self.world.now_ms >= until_ms {
                return true;
            }
            self.world.step();
            self.ambush.tend(self.world);
            self.note_conflicts();
        }
        false
    }

    /// Copies the conflict list, because the box office deletes it once all conflicts are settled.
    fn note_conflicts(&self) -> Option<()> {
        let mut books = self.books.lock();
        let venue = books.promoted?;
        let context = self.world.sites.get(&BOX_OFFICE)?.life.as_ref()?.seen.context()?;
        books.copied_upto = context.views.now().placements().get(&venue)?.seized()?.base?.link.index;
        let listed =
            read(&context.replica(SOLO)?, |ledger| ledger.conflicts(venue, None, usize::MAX)).ok()?;
        books.conflicts.extend(listed.into_iter().map(|conflict| (conflict.order, conflict)));
        Some(())
    }
}
