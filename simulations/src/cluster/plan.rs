//! The plan that a seed generates: cluster size, network conditions and the fault schedule.

use std::time::Duration;

use marquee_replication::testing::SeededRng;
use marquee_replication::transport::LinkConditions;
use marquee_replication::{Level, NodeId, PipelineStep};
use marquee_state::levels;

const HOUR_MS: i64 = 3_600_000;

/// Everything that a seed decides before the run starts.
#[derive(Clone, Debug)]
pub(crate) struct Plan {
    /// Number of nodes when sales start.
    pub nodes: u64,
    /// Target number of replicas per group.
    pub replicas: usize,
    /// Number of customers.
    pub customers: u64,
    /// Whether nodes use wide-area timeouts.
    pub wan: bool,
    /// Link properties in the absence of faults.
    pub link: LinkConditions,
    /// Maximum time between syncs of the state to disk.
    pub sync_interval: Duration,
    /// Maximum delay per commit pipeline step, in milliseconds.
    pub step_ms_max: u64,
    /// Number of log entries retained for lagging replicas.
    pub log_entries_kept: u64,
    /// Gateway calls lost per thousand.
    pub gateway_lost_per_mille: u64,
    /// Whether the initial nodes run an earlier version until they restart or the faults end.
    pub begins_earlier: bool,
    /// Whether single bits of database keys flip in each node's state file during its first downtime. Nodes
    /// must tolerate this without any violation.
    pub keys_rot: bool,
    /// A node that misapplies one entry.
    pub mutant: Option<DivergingNode>,
    /// Duration of the fault phase, in milliseconds.
    pub storm_ms: u64,
    /// The faults, each with its time from the start of the fault phase, in milliseconds.
    pub faults: Vec<(u64, Fault)>,
}

/// A failure or an operator action.
///
/// Nodes, groups and venues are selected by an index into those that exist at the time, so a plan stays valid
/// however the cluster changes. Add a variant here when clusters gain a new capability.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Fault {
    /// Blocks the link between two nodes in one or both directions.
    Cut {
        /// Index of the sending node.
        from: u64,
        /// Index of the receiving node.
        to: u64,
        /// Whether the reverse direction is blocked too.
        both: bool,
        /// Duration in milliseconds.
        for_ms: u64,
    },
    /// Blocks all of a node's outgoing traffic, incoming traffic, or both.
    Isolate {
        /// Index of the node.
        node: u64,
        /// Whether outgoing traffic is blocked.
        out: bool,
        /// Whether incoming traffic is blocked.
        inward: bool,
        /// Duration in milliseconds.
        for_ms: u64,
    },
    /// Partitions the nodes into two sides.
    Split {
        /// One bit per node, which selects its side.
        sides: u64,
        /// Duration in milliseconds.
        for_ms: u64,
    },
    /// Changes the properties of all links.
    Weather {
        /// The temporary link properties.
        link: LinkConditions,
        /// Duration in milliseconds.
        for_ms: u64,
    },
    /// Crashes a node and restarts it later.
    Crash {
        /// Index of the node.
        node: u64,
        /// The point at which the node crashes.
        how: CrashPoint,
        /// Delay until the restart, in milliseconds.
        back_ms: u64,
    },
    /// Cuts the power to all nodes at once.
    PowerCut {
        /// Delay until the first restart, in milliseconds. Each further node starts slightly later.
        back_ms: u64,
    },
    /// Crashes a node and corrupts some pages of its files before it restarts.
    Rot {
        /// Index of the node.
        node: u64,
        /// Number of pages to corrupt.
        pages: u64,
        /// Delay until the restart, in milliseconds.
        back_ms: u64,
    },
    /// Crashes a node and restarts it with its disks from an earlier shutdown, as soon as the cluster can
    /// afford to lose a node.
    PutBack {
        /// Index among the nodes that have such earlier disks.
        node: u64,
        /// Delay until the restart, in milliseconds.
        back_ms: u64,
    },
    /// Suspends a node without its noticing.
    Pause {
        /// Index of the node.
        node: u64,
        /// Duration in milliseconds.
        for_ms: u64,
    },
    /// Moves a node's clock forward or back.
    Skew {
        /// Index of the node.
        node: u64,
        /// Offset in milliseconds.
        by_ms: i64,
    },
    /// Makes a node's clock wrong by hours or days, unless another node's clock already is.
    WrongClock {
        /// Index of the node.
        node: u64,
        /// Offset in milliseconds.
        by_ms: i64,
        /// Duration in milliseconds. If `None`, the node crashes and its clock stays wrong from the restart
        /// on.
        for_ms: Option<u64>,
    },
    /// Slows down a node's disks.
    SlowDisk {
        /// Index of the node.
        node: u64,
        /// Maximum delay per commit pipeline step, in milliseconds.
        step_ms_max: u64,
        /// Duration in milliseconds.
        for_ms: u64,
    },
    /// An operator drains a node and later reactivates it.
    Drain {
        /// Index of the node.
        node: u64,
        /// Duration in milliseconds.
        for_ms: u64,
    },
    /// An operator changes a group's replicas.
    Reshuffle {
        /// Index of the group.
        group: u64,
        /// Seed for choosing the replicas.
        dice: u64,
    },
    /// Transfers leadership of a group.
    HandOver {
        /// Index of the group.
        group: u64,
        /// Index of the new leader among the group's voters.
        to: u64,
    },
    /// An operator moves a venue to another group.
    Move {
        /// Index of the venue.
        venue: u64,
        /// Index of the target group.
        to: u64,
    },
    /// Makes a node assume a different round-trip time, which changes its replicas' timeouts.
    Pace {
        /// Index of the node.
        node: u64,
        /// Assumed round-trip time in milliseconds.
        round_trip_ms: u64,
    },
    /// A new node joins.
    Join,
    /// An operator removes a node permanently, and a new node joins in its place.
    Replace {
        /// Index of the node.
        node: u64,
    },
}

/// A node that skips one command of one log entry in every group that it does not lead at that time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct DivergingNode {
    /// The faulty node.
    pub node: NodeId,
    /// Index of the affected entry.
    pub at: u64,
}

/// The point at which a node crashes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CrashPoint {
    /// Immediately.
    Now,
    /// At a commit pipeline step, after passing it the given number of times.
    AtStep(PipelineStep, u64),
    /// During a disk operation, after the given number of operations.
    AtOperation(u64),
}

/// Constraints on a generated plan.
#[derive(Clone, Copy, Debug, Default)]
pub struct PlanConstraints {
    /// A fixed number of nodes.
    pub nodes: Option<u64>,
    /// Whether to omit all faults.
    pub calm: bool,
}

impl Plan {
    /// Generates the plan for a seed.
    #[must_use]
    pub(crate) fn new(seed: u64, wishes: PlanConstraints) -> Self {
        let mut dice = SeededRng::new(seed);
        let nodes = wishes.nodes.unwrap_or(match dice.next_below(10) {
            0..5 => 3,
            5..7 => 4,
            7..9 => 5,
            _ => dice.between(6, 9),
        });
        let replicas = if nodes >= 5 && dice.chance(400) { 5 } else { 3 };
        let wan = dice.chance(150);
        let link = random_link(&mut dice, wan);
        let storm_ms = dice.between(6_000, 16_000);
        let begins_earlier = SeededRng::new(seed ^ 0x7e25_1040).chance(250);
        let mut faults = Vec::new();
        if !wishes.calm {
            let mut at_ms = dice.between(50, 1_000);
            while at_ms < storm_ms {
                faults.push((at_ms, random_fault(&mut dice)));
                at_ms += dice.between(50, 2_200);
            }
            faults.extend(timeout_faults(seed, storm_ms, wan));
        }
        // Earlier versions do not compare states. If another node is permanently lost, there may be no
        // majority to identify the node that misapplied an entry.
        let can_compare =
            !wishes.calm && !begins_earlier && !faults.iter().any(|(_at, fault)| fault.loses_a_node());
        let mutant = can_compare.then(|| choose_diverging_node(seed, nodes)).flatten();
        if !wishes.calm && !begins_earlier {
            faults.extend(clock_faults(seed, storm_ms));
            if mutant.is_none() {
                faults.extend(rollback_faults(seed, storm_ms));
            }
        }
        faults.sort_by_key(|(at_ms, _fault)| *at_ms);
        Self {
            nodes,
            replicas,
            customers: dice.between(4, 10),
            wan,
            link,
            sync_interval: Duration::from_millis(*dice.pick(&[20, 100, 300, 1_000]).unwrap_or(&1_000)),
            step_ms_max: dice.next_below(4),
            log_entries_kept: *dice.pick(&[4, 16, 64, 256]).unwrap_or(&256),
            gateway_lost_per_mille: dice.next_below(200),
            begins_earlier,
            keys_rot: !wishes.calm && seed % 8 == 5,
            mutant,
            storm_ms,
            faults,
        }
    }

    /// Returns the highest feature level that a node supports after it has been started `starts` times.
    #[must_use]
    pub(crate) fn level_max(&self, node: NodeId, starts: u64) -> Level {
        if self.awaits_upgrade(node, starts) { levels::OLDEST_SERVED } else { levels::LATEST }
    }

    /// Returns whether a node still runs the previous release after it has been started `starts` times.
    pub(super) fn awaits_upgrade(&self, node: NodeId, starts: u64) -> bool {
        self.begins_earlier && node.0 <= self.nodes && starts == 1
    }

    /// Returns a node's local ledger options for one start. They are random, except on the first node, whose
    /// options initialize the cluster. Nodes at the first feature level all need the same options.
    #[must_use]
    pub(crate) fn ledger_options(&self, node: NodeId, mut dice: SeededRng) -> marquee_ledger::Options {
        let default = marquee_ledger::Options::default();
        if self.begins_earlier || node == NodeId(1) {
            return default;
        }
        marquee_ledger::Options {
            keys_max: dice.between(2, 4_000) as usize,
            seats_cached_max: dice.between(1, 4_000_000) as usize,
            places_per_hold_max: dice.between(1, 100) as u32,
            holds_per_holder_max: dice.next_below(4) as u32,
        }
    }
}

fn random_link(dice: &mut SeededRng, wan: bool) -> LinkConditions {
    let delay_ms = if wan { dice.between(20, 90) } else { dice.between(1, 4) };
    LinkConditions {
        delay: Duration::from_millis(delay_ms),
        jitter: Duration::from_millis(dice.between(0, delay_ms * 2)),
        loss_per_mille: dice.next_below(10) as u16,
        doubled_per_mille: dice.next_below(10) as u16,
        bytes_per_second: 0,
    }
}

fn random_fault(dice: &mut SeededRng) -> Fault {
    let node = dice.next_below(1_000);
    let short = |dice: &mut SeededRng| dice.between(50, 2_500);
    match dice.next_below(100) {
        0..6 => Fault::Move { venue: node, to: dice.next_below(1_000) },
        6..14 => Fault::Cut {
            from: node,
            to: dice.next_below(1_000),
            both: dice.chance(400),
            for_ms: long_duration_ms(dice),
        },
        14..26 => {
            let (out, inward) =
                *dice.pick(&[(true, true), (true, false), (false, true)]).unwrap_or(&(true, true));
            Fault::Isolate { node, out, inward, for_ms: long_duration_ms(dice) }
        }
        26..32 => Fault::Split { sides: dice.next_below(1 << 16), for_ms: long_duration_ms(dice) },
        32..38 => {
            let link = LinkConditions {
                delay: Duration::from_millis(dice.between(1, 60)),
                jitter: Duration::from_millis(dice.between(0, 120)),
                loss_per_mille: dice.next_below(150) as u16,
                doubled_per_mille: dice.next_below(150) as u16,
                bytes_per_second: if dice.chance(200) { 200_000 } else { 0 },
            };
            Fault::Weather { link, for_ms: long_duration_ms(dice) }
        }
        38..60 => Fault::Crash { node, how: random_crash_point(dice), back_ms: short(dice) },
        60..64 => Fault::PowerCut { back_ms: short(dice) },
        64..67 => Fault::Rot { node, pages: dice.between(1, 6), back_ms: short(dice) },
        67..73 => Fault::Pause { node, for_ms: short(dice) },
        73..78 => Fault::Skew { node, by_ms: dice.between(0, 8_000) as i64 - 4_000 },
        78..83 => Fault::SlowDisk { node, step_ms_max: dice.between(5, 120), for_ms: long_duration_ms(dice) },
        83..88 => Fault::Drain { node, for_ms: long_duration_ms(dice) },
        88..92 => Fault::Reshuffle { group: node, dice: dice.next_below(1 << 32) },
        92..97 => Fault::HandOver { group: node, to: dice.next_below(1_000) },
        97..98 => Fault::Join,
        _ => Fault::Replace { node },
    }
}

impl Fault {
    const fn loses_a_node(&self) -> bool {
        matches!(self, Self::Rot { .. } | Self::Replace { .. })
    }
}

/// Chooses the node that misapplies an entry. Uses a separate random generator, so that the choice does not
/// affect the rest of the plan.
fn choose_diverging_node(seed: u64, nodes: u64) -> Option<DivergingNode> {
    let mut dice = SeededRng::new(seed ^ 0x0dd1_0000);
    dice.chance(500)
        .then(|| DivergingNode { node: NodeId(dice.between(1, nodes)), at: dice.between(20, 400) })
}

/// Generates timeout changes with a separate generator, so that they do not affect the rest of the plan.
fn timeout_faults(seed: u64, storm_ms: u64, wan: bool) -> Vec<(u64, Fault)> {
    let mut dice = SeededRng::new(seed ^ 0x50ac_e000);
    let count = dice.next_below(12);
    let mut pace = |_nth| {
        let round_trip_ms = if wan { dice.between(100, 400) } else { dice.between(0, 60) };
        (dice.between(500, storm_ms), Fault::Pace { node: dice.next_below(1_000), round_trip_ms })
    };
    (0..count).map(&mut pace).collect()
}

/// Generates wrong-clock faults with a separate random generator, so that they do not affect the rest of the
/// plan.
fn clock_faults(seed: u64, storm_ms: u64) -> Vec<(u64, Fault)> {
    let mut dice = SeededRng::new(seed ^ 0xc10c_0000);
    let count = dice.next_below(4);
    let mut wrong = |_nth| {
        let unit_ms = *dice.pick(&[HOUR_MS, 24 * HOUR_MS]).unwrap_or(&HOUR_MS);
        let by_ms = unit_ms * dice.between(1, 40) as i64;
        let by_ms = if dice.chance(500) { by_ms } else { -by_ms };
        let for_ms = dice.chance(500).then(|| dice.between(100, 10_000));
        (dice.next_below(storm_ms), Fault::WrongClock { node: dice.next_below(1_000), by_ms, for_ms })
    };
    (0..count).map(&mut wrong).collect()
}

/// Generates disk rollbacks with a separate random generator, so that they do not affect the rest of the
/// plan.
fn rollback_faults(seed: u64, storm_ms: u64) -> Vec<(u64, Fault)> {
    let mut dice = SeededRng::new(seed ^ 0x01dd_15c5);
    let count = dice.next_below(3);
    let mut put_back = |_nth| {
        let at_ms = dice.between(storm_ms / 4, storm_ms);
        (at_ms, Fault::PutBack { node: dice.next_below(1_000), back_ms: dice.between(50, 2_500) })
    };
    (0..count).map(&mut put_back).collect()
}

fn long_duration_ms(dice: &mut SeededRng) -> u64 {
    dice.between(100, 5_000)
}

fn random_crash_point(dice: &mut SeededRng) -> CrashPoint {
    match dice.next_below(10) {
        0..2 => CrashPoint::Now,
        2..7 => {
            let step = dice.pick(&PipelineStep::ALL).copied().unwrap_or(PipelineStep::LogWritten);
            CrashPoint::AtStep(step, dice.next_below(6))
        }
        _ => CrashPoint::AtOperation(dice.next_below(60)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plans_depend_only_on_the_seed() {
        let reported = |seed| format!("{:?}", Plan::new(seed, PlanConstraints::default()));
        assert_eq!(reported(1), reported(1));
        assert_ne!(reported(1), reported(2));
    }

    #[test]
    fn every_kind_of_fault_occurs() {
        let plans = (0..200).map(|seed| Plan::new(seed, PlanConstraints::default()));
        let faults: Vec<_> =
            plans.flat_map(|plan| plan.faults).map(|(_, fault)| format!("{fault:?}")).collect();
        for kind in [
            "Cut",
            "Isolate",
            "Split",
            "Weather",
            "Crash",
            "PowerCut",
            "Rot",
            "PutBack",
            "Pause",
            "Skew",
            "WrongClock",
            "SlowDisk",
            "Drain",
            "Reshuffle",
            "HandOver",
            "Move",
            "Pace",
            "Join",
            "Replace",
        ] {
            assert!(faults.iter().any(|fault| fault.starts_with(kind)), "no plan contains {kind}");
        }
        for step in PipelineStep::ALL {
            assert!(
                faults.iter().any(|fault| fault.contains(&format!("{step:?}"))),
                "no plan crashes at {step:?}"
            );
        }
    }
}
