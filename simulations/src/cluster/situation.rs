//! Rare situations that a run can reach, most of them the precondition of a bug that the simulator found.
//!
//! Any code change that affects task scheduling changes what a seed does, so a seed that passes may no longer
//! test its bug. Each situation therefore has a [script](super::script) that reaches it with any seed.
//! `simulate cluster --reach` searches for random runs that reach it.
//!
//! The simulator detects a situation itself where it can. Where only the node can detect it, the node has a
//! probe: a `tracing` event whose field is the situation's name in snake case. Its condition is evaluated
//! only if a subscriber enables the event.
//!
//! ```text
//! tracing::trace!(target: "probe", bit_flip_repaired = true);
//! ```
//!
//! A detector must not affect task scheduling. It does not wait, draw random numbers or read a node's disks.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Range;

use clap::ValueEnum;
use marquee_replication::{DivergenceStatus, GroupId};
use tracing::field::{Field, Visit};
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::Layer;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::Context;
use tracing_subscriber::registry::LookupSpan;

use super::plan::{Fault, Plan, PlanConstraints};
use super::world::{GroupLeader, World};

/// Precedes the list of situations in the output of a run.
const REPORT_PREFIX: &str = "reached [";

thread_local! {
    /// The situations reached so far. Thread-local storage suffices, because a run and all of its nodes share
    /// one thread.
    static REACHED: RefCell<BTreeSet<Situation>> = RefCell::default();
}

/// A situation that a script can assert.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum Situation {
    /// All nodes lose power at once and restart at different times.
    PowerCut,
    /// All nodes lose power after the node that founded the cluster is gone for good.
    PowerCutWithoutFirstNode,
    /// The link between two running nodes is cut in one direction only.
    OneWayPartition,
    /// Two parts of the cluster, each with at least two nodes, have never heard of each other since they restarted.
    DisjointMemberships,
    /// A node starts to suspect a peer because of another node's member list, which is not gossiped to the suspect.
    SuspicionFromMemberList,
    /// A leader that is handing over rejects a request from its own node.
    RequestDuringHandover,
    /// A leader's heartbeat interval is longer than a follower's shortest election timeout.
    HeartbeatSlowerThanElection,
    /// A deposed leader still considers itself the leader, and its successor is not serving.
    DeposedLeaderWithoutSuccessor,
    /// A change of voters waits for longer than an election timeout because a new voter, or half of the new set, does not respond.
    VoterChangeBlocked,
    /// A leader is no longer among its group's replicas while the preferred node is drained or down.
    RemovedLeaderWithoutPreferredNode,
    /// A restarted node opens a replica only because it has a vote there; its copy of the directory does not list it.
    UnlistedVoterReopens,
    /// One log entry changes the same catalog or directory record twice.
    RecordChangedTwiceInEntry,
    /// After a crash, a node gives an unchanged record a higher version because its feed may have lost versions in between.
    UnchangedRecordRepublished,
    /// A node opens a replica in which a moving venue is frozen.
    FrozenVenueReopened,
    /// A venue arrives in another group with a charge that is not finished.
    ChargeMovedWithVenue,
    /// A customer's retry returns a hold that has expired and whose seats were sold to another customer.
    ExpiredHoldReported,
    /// A replica finds that its state differs from the majority's.
    ReplicaDiverged,
    /// Replicas differ, and no state has a majority.
    NoMajorityState,
    /// A leader refuses to send a snapshot because its state may be the wrong one.
    SnapshotWithheld,
    /// A replica had answered requests as the leader after it diverged, so its orders are compared with the group's.
    DivergedReplicaHadAnswered,
    /// A diverged replica has a zero-price order that must not be restored, because the group already has it
    /// or its buyer cancelled it.
    DivergedFreeOrder,
    /// A node reads a page with a flipped bit and repairs it.
    BitFlipRepaired,
    /// A node stops because of corruption on its disks.
    CorruptionStopsNode,
    /// A node restarts with disks from an earlier stop, and a peer rejects it.
    OutdatedDisksRejected,
    /// A leader's system clock is at least an hour ahead.
    LeaderClockAhead,
}

impl Situation {
    /// Records the situation for the current run if the condition holds.
    pub(super) fn record_if(self, condition: bool) {
        if condition {
            REACHED.with_borrow_mut(|reached| reached.insert(self));
        }
    }

    /// Returns whether the current run has reached the situation.
    pub(super) fn is_reached(self) -> bool {
        REACHED.with_borrow(|reached| reached.contains(&self))
    }

    /// Whether a plan has the faults that usually lead to the situation. Only the search depends on this.
    fn is_likely(self, plan: &Plan) -> bool {
        macro_rules! has {
            ($($pattern:tt)*) => { plan.faults.iter().any(|(_at_ms, fault)| matches!(fault, $($pattern)*)) };
        }
        // Whether a fault that matches the second pattern comes within a range of milliseconds after one that matches the first.
        macro_rules! follows {
            ($first:pat, $within_ms:expr, $second:pat) => {
                plan.faults.iter().any(|(first_ms, first)| match first {
                    $first => plan.faults.iter().any(|(at_ms, second)| {
                        matches!(second, $second)
                            && at_ms > first_ms
                            && $within_ms.contains(&(at_ms - first_ms))
                    }),
                    _ => false,
                })
            };
        }
        match self {
            Self::PowerCut | Self::UnchangedRecordRepublished | Self::UnlistedVoterReopens => {
                has!(Fault::PowerCut { .. })
            }
            Self::PowerCutWithoutFirstNode => {
                follows!(Fault::Replace { .. }, 1_500.., Fault::PowerCut { .. })
            }
            Self::OneWayPartition => has!(Fault::Isolate { out, inward, .. } if out != inward),
            Self::DisjointMemberships => {
                plan.nodes >= 4
                    && follows!(
                        Fault::Split { for_ms: 3_000.., .. },
                        ..1_500,
                        Fault::PowerCut { back_ms: ..1_000 }
                    )
            }
            Self::SuspicionFromMemberList | Self::DeposedLeaderWithoutSuccessor => {
                has!(Fault::Isolate { .. })
            }
            Self::RequestDuringHandover => has!(Fault::HandOver { .. } | Fault::Drain { .. }),
            Self::HeartbeatSlowerThanElection => {
                plan.wan
                    && has!(Fault::Pace { round_trip_ms: ..120, .. })
                    && has!(Fault::Pace { round_trip_ms: 300.., .. })
            }
            Self::VoterChangeBlocked => {
                plan.nodes >= 4
                    && follows!(
                        Fault::Isolate { for_ms: 1_500.., .. } | Fault::Cut { for_ms: 1_500.., .. },
                        ..1_000,
                        Fault::Reshuffle { .. }
                    )
            }
            Self::RemovedLeaderWithoutPreferredNode => {
                plan.nodes >= 4
                    && follows!(
                        Fault::Reshuffle { .. },
                        ..600,
                        Fault::Drain { .. } | Fault::Isolate { .. } | Fault::Crash { .. }
                    )
            }
            Self::RecordChangedTwiceInEntry => has!(Fault::Join | Fault::Replace { .. }),
            Self::FrozenVenueReopened => follows!(Fault::Move { .. }, ..1_000, Fault::PowerCut { .. }),
            Self::ChargeMovedWithVenue => has!(Fault::Move { .. }),
            Self::ExpiredHoldReported => has!(Fault::Isolate { for_ms: 4_000.., .. }),
            Self::ReplicaDiverged | Self::DivergedReplicaHadAnswered | Self::DivergedFreeOrder => {
                plan.mutant.is_some_and(|mutant| mutant.at < 200)
            }
            Self::NoMajorityState | Self::SnapshotWithheld => {
                plan.mutant.is_some_and(|mutant| mutant.at < 200)
                    && plan.log_entries_kept <= 16
                    && has!(Fault::Isolate { for_ms: 3_000.., .. })
            }
            Self::BitFlipRepaired => plan.keys_rot && has!(Fault::PowerCut { .. }),
            Self::CorruptionStopsNode => matches!(
                plan.faults.iter().find(|(_, fault)| !matches!(
                    fault,
                    Fault::Pace { .. } | Fault::Skew { .. } | Fault::SlowDisk { .. } | Fault::Weather { .. }
                )),
                Some((3_000.., Fault::Rot { pages: 4.., .. }))
            ),
            Self::OutdatedDisksRejected => {
                follows!(Fault::PowerCut { .. }, 1.., Fault::PutBack { .. }) && !has!(Fault::Rot { .. })
            }
            Self::LeaderClockAhead => has!(Fault::WrongClock { by_ms: 1.., for_ms: Some(1_000..), .. }),
        }
    }
}

/// Writes the name that `--reach` accepts.
impl fmt::Display for Situation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_possible_value().map_or(Ok(()), |value| f.write_str(value.get_name()))
    }
}

/// Formats situations for the output of a run.
#[must_use]
pub fn format_report(situations: &BTreeSet<Situation>) -> String {
    let names: Vec<String> = situations.iter().map(Situation::to_string).collect();
    format!("{REPORT_PREFIX}{}]", names.join(", "))
}

/// Extracts the situations from the output of a run. Returns `None` if the output has no valid [`format_report`].
#[must_use]
pub fn parse_report(output: &str) -> Option<BTreeSet<Situation>> {
    let (names, _rest) = output.rsplit_once(REPORT_PREFIX)?.1.split_once(']')?;
    names.split_terminator(", ").map(|name| Situation::from_str(name, false).ok()).collect()
}

/// Returns the seeds that are likely to reach any of the `wanted` situations, each with those situations. Seeds with the most
/// situations for their estimated cost come first.
#[must_use]
pub fn candidate_seeds(
    seeds: Range<u64>,
    wishes: PlanConstraints,
    wanted: &BTreeSet<Situation>,
) -> Vec<(u64, BTreeSet<Situation>)> {
    let mut ranked = BTreeMap::new();
    for seed in seeds {
        let plan = Plan::new(seed, wishes);
        let likely: BTreeSet<_> =
            wanted.iter().copied().filter(|situation| situation.is_likely(&plan)).collect();
        if !likely.is_empty() {
            // Building the cluster and letting it settle takes about ten simulated seconds.
            let cost = plan.nodes * (plan.storm_ms + 10_000);
            ranked.insert((cost / likely.len() as u64, seed), (seed, likely));
        }
    }
    ranked.into_values().collect()
}

/// Returns the `tracing` layer that records the nodes' probes.
#[must_use]
pub fn probe_layer<S: Subscriber + for<'a> LookupSpan<'a>>() -> impl Layer<S> {
    ProbeRecorder.with_filter(Targets::new().with_target("probe", Level::TRACE))
}

struct ProbeRecorder;

impl<S: Subscriber> Layer<S> for ProbeRecorder {
    fn on_event(&self, event: &Event<'_>, _context: Context<'_, S>) {
        event.record(&mut Self);
    }
}

impl Visit for ProbeRecorder {
    fn record_bool(&mut self, field: &Field, condition: bool) {
        // A misspelled probe is a programming error. The panic fails the run.
        let situation =
            Situation::from_str(&field.name().replace('_', "-"), false).expect("a probe names a situation");
        situation.record_if(condition);
    }

    fn record_debug(&mut self, _field: &Field, _value: &dyn fmt::Debug) {}
}

/// Returns the situations that the current run has reached, and forgets them.
pub(super) fn take_reached() -> BTreeSet<Situation> {
    REACHED.take()
}

/// Detects the situations that are visible in the nodes' in-memory state. The simulation driver calls this
/// periodically.
pub(super) fn detect_situations(world: &World, leaders: &BTreeMap<GroupId, GroupLeader>) {
    for (node, replica) in world.replicas() {
        let group = replica.group();
        let standing = group.metrics().standing;
        Situation::ReplicaDiverged.record_if(matches!(standing, DivergenceStatus::Diverged { .. }));
        Situation::NoMajorityState.record_if(matches!(standing, DivergenceStatus::NoMajority { .. }));
        let Some(leader) = leaders.get(&replica.id()) else { continue };
        let is_too_slow = leader.replica.group().timeouts().heartbeat > group.timeouts().election_min;
        Situation::HeartbeatSlowerThanElection
            .record_if(is_too_slow && leader.replica.group().members().voters.contains(&node));
        Situation::LeaderClockAhead.record_if(node == leader.node && world.sites[&node].wrong_by_ms > 0);
    }
    let running = world.sites.values().filter_map(|site| site.life.as_ref());
    let parts: Vec<_> = running.map(|life| life.seen.known_nodes()).filter(|known| known.len() > 1).collect();
    Situation::DisjointMemberships
        .record_if(parts.iter().any(|one| parts.iter().any(|other| one.is_disjoint(other))));
}
