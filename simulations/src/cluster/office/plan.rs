//! The seeded fault plan for a cluster with a box office.

use marquee_replication::NodeId;
use marquee_replication::testing::SeededRng;

use super::REGIONAL_NODES;
use crate::cluster::plan::{Fault, Plan};

/// Extra length of the fault phase in this scenario, in milliseconds. Returning an allotment takes seconds.
const EXTRA_FAULT_PHASE_MS: u64 = 10_000;

/// The variant that a seed runs in addition to partitions and crashes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ScenarioVariant {
    /// Venues move with their offices. No double sale is acceptable.
    Moves,
    /// The box office's venue is taken over from a replica while the box office keeps selling.
    Promotion,
    /// Managers seize allotments without confirmation from their branches.
    Seizures,
}

/// An event in the fault phase.
pub(super) enum Incident {
    Fault(Fault),
    /// A partition between the box office and the given nodes.
    LineCut {
        from: Vec<NodeId>,
        for_ms: u64,
    },
    Promotion,
}

impl ScenarioVariant {
    pub(super) const fn from_seed(seed: u64) -> Self {
        [Self::Moves, Self::Promotion, Self::Seizures][(seed % 3) as usize]
    }
}

/// Adapts a seed's plan to this scenario. Removes membership changes, and the faults that a single-voter
/// group cannot tolerate: damaged disks and wrong clocks.
pub(in crate::cluster) fn adapt_plan(plan: Plan, seed: u64) -> Plan {
    let fits = |fault: &Fault| match fault {
        Fault::Cut { .. }
        | Fault::Isolate { .. }
        | Fault::Split { .. }
        | Fault::Weather { .. }
        | Fault::Crash { .. }
        | Fault::PowerCut { .. }
        | Fault::Pause { .. }
        | Fault::Skew { .. }
        | Fault::SlowDisk { .. }
        | Fault::HandOver { .. }
        | Fault::Pace { .. } => true,
        Fault::Move { .. } => ScenarioVariant::from_seed(seed) == ScenarioVariant::Moves,
        Fault::Rot { .. }
        | Fault::PutBack { .. }
        | Fault::WrongClock { .. }
        | Fault::Drain { .. }
        | Fault::Reshuffle { .. }
        | Fault::Join
        | Fault::Replace { .. } => false,
    };
    let storm_ms = plan.storm_ms + EXTRA_FAULT_PHASE_MS;
    let faults = plan.faults.into_iter().filter(|(_at_ms, fault)| fits(fault));
    Plan {
        nodes: REGIONAL_NODES.len() as u64 + 1,
        replicas: REGIONAL_NODES.len(),
        customers: 0,
        begins_earlier: false,
        keys_rot: false,
        mutant: None,
        storm_ms,
        faults: faults.map(|(at_ms, fault)| (at_ms * storm_ms / plan.storm_ms, fault)).collect(),
        ..plan
    }
}

/// Returns all incidents in order, with their times from the start of the fault phase. `heir` is the node
/// that takes over the box office's venue in a forced failover.
pub(super) fn schedule_incidents(plan: &Plan, seed: u64, heir: NodeId) -> Vec<(u64, Incident)> {
    let mut dice = SeededRng::new(seed ^ 0x0ff1_ce00);
    let mut all: Vec<_> =
        plan.faults.iter().map(|(at_ms, fault)| (*at_ms, Incident::Fault(*fault))).collect();
    let cut_ms = plan.storm_ms / 2 + dice.next_below(2_000);
    let for_ms = dice.between(3_000, 6_000);
    all.push((cut_ms, Incident::LineCut { from: REGIONAL_NODES.to_vec(), for_ms }));
    match ScenarioVariant::from_seed(seed) {
        ScenarioVariant::Moves => {
            let moving = Fault::Move { venue: dice.next_below(1_000), to: dice.next_below(1_000) };
            all.push((dice.next_below(plan.storm_ms), Incident::Fault(moving)));
        }
        ScenarioVariant::Promotion => {
            let behind_ms = dice.next_below(6_000);
            all.push((
                cut_ms - behind_ms,
                Incident::LineCut { from: vec![heir], for_ms: behind_ms + for_ms },
            ));
            all.push((cut_ms + dice.between(100, 1_500), Incident::Promotion));
        }
        ScenarioVariant::Seizures => {}
    }
    all.sort_by_key(|(at_ms, _incident)| *at_ms);
    all
}
