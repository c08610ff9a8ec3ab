//! Crashes targeted at the steps of the allotment protocol: a node dies after a step commits but before the
//! response is sent.
//!
//! The victim is either the leader that committed the step or the branch's leader, which is waiting for the
//! response. Crashes before the commit need no targeting. They leave the same state as a crash in the
//! previous step, and the plan's commit pipeline crashes already cover them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use marquee_cluster::replica::Replica;
use marquee_ledger::box_office::allotment::AllotmentStatus;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{AllotmentId, FatalError};
use marquee_replication::testing::SeededRng;
use marquee_replication::{GroupId, NodeId};
use marquee_services::box_office::read_ledger;
use parking_lot::Mutex;

use super::VenueWithBranch;
use crate::cluster::trace::{Trace, note};
use crate::cluster::world::World;

/// Crash probability per thousand for a kind of protocol step that has not had a crash yet. After the first
/// crash, `REPEAT_CRASH_PER_MILLE` applies. Scripts choose their own probability.
pub(super) const FIRST_CRASH_PER_MILLE: u64 = 300;
const REPEAT_CRASH_PER_MILLE: u64 = 10;

/// A step of the [protocol](marquee_ledger::box_office::allotment).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum AllotmentStep {
    Allot,
    Accept,
    Report,
    Relinquish,
    Reclaim,
    Settle,
}

/// A committed step. For a report, the number is the count of entries reported so far.
type CommittedStep = (AllotmentStep, AllotmentId, u32);

/// Installs crash hooks on every node.
pub(super) struct CrashInjector {
    lookout: Arc<Mutex<StepWatcher>>,
    /// For each node, its start count when its crash hook was last installed.
    armed: BTreeMap<NodeId, u64>,
}

struct StepWatcher {
    houses: [VenueWithBranch; 2],
    first_crash_per_mille: u64,
    dice: SeededRng,
    trace: Trace,
    seen: BTreeSet<CommittedStep>,
    /// The last ledger entry inspected in each group.
    read_upto: BTreeMap<GroupId, u64>,
    crashed_in: BTreeSet<AllotmentStep>,
    /// A branch group whose leader is due to crash.
    doomed: Option<GroupId>,
}

impl CrashInjector {
    pub(super) fn new(
        houses: [VenueWithBranch; 2],
        first_crash_per_mille: u64,
        dice: SeededRng,
        trace: Trace,
    ) -> Self {
        let (seen, read_upto, crashed_in) = Default::default();
        let lookout = StepWatcher {
            houses,
            first_crash_per_mille,
            dice,
            trace,
            seen,
            read_upto,
            crashed_in,
            doomed: None,
        };
        Self { lookout: Arc::new(Mutex::new(lookout)), armed: BTreeMap::new() }
    }

    /// Installs hooks on newly started nodes, and crashes a branch's leader if one is due.
    pub(super) fn install_hooks(&mut self, world: &mut World) {
        for (node, site) in &world.sites {
            if let Some(life) = &site.life
                && let Some(context) = life.seen.context()
                && self.armed.insert(*node, site.starts) != Some(site.starts)
            {
                let lookout = Arc::downgrade(&self.lookout);
                let context = Arc::downgrade(context);
                life.pace.crash_if(move || {
                    lookout.upgrade().zip(context.upgrade()).is_some_and(|(lookout, context)| {
                        context
                            .replicas()
                            .iter()
                            .any(|replica| replica.is_leader() && lookout.lock().should_crash(replica))
                    })
                });
            }
        }
        let doomed = self.lookout.lock().doomed.take();
        if let Some(node) = doomed.and_then(|group| Some(world.leaders().get(&group)?.node)) {
            world.crash(node, "crash while waiting for the venue's response");
        }
    }

    /// Disables all hooks and returns the steps in which a crash occurred.
    pub(super) fn finish(self) -> BTreeSet<AllotmentStep> {
        std::mem::take(&mut self.lookout.lock().crashed_in)
    }
}

impl StepWatcher {
    /// Returns whether a leader should crash after its latest commit.
    fn should_crash(&mut self, home: &Replica) -> bool {
        let mut fresh =
            read_ledger(home, |ledger| self.committed_steps(home.id(), ledger)).unwrap_or_default();
        fresh.retain(|(taken, _house)| self.seen.insert(*taken));
        let Some(&((step, id, _entries), house)) = fresh.last() else { return false };
        if !self.dice.chance(if self.crashed_in.contains(&step) {
            REPEAT_CRASH_PER_MILLE
        } else {
            self.first_crash_per_mille
        }) {
            return false;
        }
        note!(self.trace, "fault: crash at step {step:?} of {id}");
        self.crashed_in.insert(step);
        let hits_caller =
            matches!(step, AllotmentStep::Report | AllotmentStep::Reclaim) && self.dice.chance(400);
        if hits_caller {
            self.doomed = Some(house.branch_group());
        }
        !hits_caller
    }

    /// Returns the allotment protocol steps that a ledger shows as committed, or an empty list if the ledger
    /// has not changed since the last call.
    fn committed_steps(
        &mut self,
        group: GroupId,
        ledger: &Reader<'_>,
    ) -> Result<Vec<(CommittedStep, VenueWithBranch)>, FatalError> {
        use AllotmentStep::{Accept, Allot, Reclaim, Relinquish, Report, Settle};
        let mut taken = Vec::new();
        let index = ledger.last_index()?;
        if self.read_upto.insert(group, index) == Some(index) {
            return Ok(taken);
        }
        for house in self.houses {
            let mut note =
                |is_taken: bool, step: CommittedStep| taken.extend(is_taken.then_some((step, house)));
            for allotment in ledger.allotments(house.performance)? {
                note(true, (Allot, allotment.id, 0));
                note(allotment.reported > 0, (Report, allotment.id, allotment.reported));
                note(allotment.status == AllotmentStatus::Reclaimed, (Reclaim, allotment.id, 0));
            }
            if house.branch_group() != group {
                continue;
            }
            let open: BTreeMap<_, _> = ledger.open_allotments(house.branch)?.into_iter().collect();
            for id in open.keys().copied() {
                note(true, (Accept, id, 0));
                let held = ledger.consignment(house.branch, id)?;
                note(held.is_some_and(|held| held.is_relinquished), (Relinquish, id, 0));
            }
            for (step, id, _entries) in self.seen.iter().copied() {
                note(
                    step == Relinquish && id.partition() == house.venue() && !open.contains_key(&id),
                    (Settle, id, 0),
                );
            }
        }
        Ok(taken)
    }
}
