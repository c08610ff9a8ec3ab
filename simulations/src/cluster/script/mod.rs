//! Short fault sequences that lead to a rare [situation](super::situation) or expose an injected bug.
//!
//! Each step waits for a condition, so a script works with any seed and survives changes in task scheduling. A run
//! fails if it misses one of the script's situations. It ends with the same audit as a random run.
//!
//! | Module | Contents |
//! |---|---|
//! | `steps` | The steps that scripts share |
//! | `leaders` | Elections, leadership transfers and clocks |
//! | `members` | Failure detection and replica changes |
//! | `disks` | Power cuts, corruption and outdated disks |
//! | `divergence` | Replicas whose states differ |
//! | `sales` | Expired holds, venue moves and batched edits |
//! | `batches` | Work that takes several log entries |
//! | `people` | The ticket limit per person, and erasure |
//! | `organizations` | Suspension, takedowns, share terms and revocation |

mod batches;
mod disks;
mod divergence;
mod leaders;
mod members;
mod organizations;
mod people;
mod sales;
mod steps;

use std::time::Duration;

use marquee_replication::transport::LinkConditions;

use super::plan::Plan;
use super::situation::Situation;
use super::world::{self, Options, Outcome, World};
use super::{commerce, office, recovery, self_repair};

/// A named fault sequence.
#[derive(Clone, Copy, Debug)]
pub struct Script {
    name: &'static str,
    situations: &'static [Situation],
    /// Returns `None` if a step fails.
    steps: fn(&mut World) -> Option<()>,
}

macro_rules! scripts {
    ($($name:literal: $steps:path => [$($situation:ident),*],)+) => {
        &[$(Script { name: $name, situations: &[$(Situation::$situation),*], steps: $steps }),+]
    };
}

impl Script {
    /// Every script.
    pub const ALL: &[Self] = scripts! {
        "deposed-leader": leaders::depose_leader => [OneWayPartition, DeposedLeaderWithoutSuccessor],
        "lagging-candidate": leaders::let_lagging_node_campaign => [HeartbeatSlowerThanElection],
        "stalled-handover": leaders::stall_handover => [RequestDuringHandover],
        "wrong-clock": leaders::set_clock_ahead => [LeaderClockAhead],
        "secondhand-suspicion": members::spread_suspicion => [SuspicionFromMemberList],
        "split-restart": members::restart_during_partition => [DisjointMemberships],
        "blocked-replica-change": members::block_replica_change =>
            [VoterChangeBlocked, RemovedLeaderWithoutPreferredNode],
        "power-cut": disks::cut_power_after_sale => [PowerCut],
        "stale-feed": disks::cut_power_after_feed_sync => [UnchangedRecordRepublished],
        "log-replay": disks::replay_log => [],
        "flipped-keys": disks::flip_keys => [BitFlipRepaired],
        "outdated-disks": disks::restart_with_outdated_disks => [OutdatedDisksRejected],
        "first-node-lost": disks::lose_first_node =>
            [CorruptionStopsNode, PowerCutWithoutFirstNode, UnlistedVoterReopens],
        "diverged-follower": divergence::diverge_follower => [ReplicaDiverged],
        "diverged-leader": divergence::diverge_leader => [DivergedReplicaHadAnswered, DivergedFreeOrder],
        "no-majority": divergence::diverge_without_majority => [NoMajorityState, SnapshotWithheld],
        "late-retry": sales::retry_expired_hold => [ExpiredHoldReported],
        "interrupted-move": sales::interrupt_move => [FrozenVenueReopened, ChargeMovedWithVenue],
        "batched-edits": sales::batch_edits => [RecordChangedTwiceInEntry],
        "indexed-sales": sales::index_sales => [PowerCut],
        "endpoint-removal": batches::remove_endpoint => [PowerCut],
        "price-change": batches::change_prices => [PowerCut],
        "venue-tax": batches::change_tax => [PowerCut],
        "ticket-limit": people::race_for_ticket_limit => [PowerCut],
        "resized-hold": people::resize_hold => [PowerCut],
        "corrected-answer": people::correct_answer => [PowerCut],
        "withdrawn-rights": organizations::withdraw_rights_during_partition => [PowerCut],
        "allotment-crashes": office::scripts::crash_at_every_step => [],
        "unanswered-recall": office::scripts::recall_during_partition => [],
        "promotion": office::scripts::sell_on_both_sides_of_promotion => [],
        "season-promotion": office::scripts::merge_a_season => [],
        "rejected-debt": office::scripts::refund_an_unknown_performance => [],
        "member-creators": office::scripts::enroll_during_move => [],
        "pending-cancellation": office::scripts::cancel_move_from_offline_office => [],
        "box-office-switches": office::switches::cut_at_every_step => [],
        "thirty-box-offices": office::chain::keep_chain_connected => [],
        "commerce": commerce::reach_every_outcome => [],
        "imports": commerce::import_orders => [],
        "lost-exchanges": recovery::scripts::rebook_exchanges => [],
        "restore": recovery::scripts::restore_after_move => [],
        "recover-leader": recovery::scripts::recover_deposed_leader => [],
        "dead-node": self_repair::scripts::replace_and_readmit_node => [],
        "stalled-commits": self_repair::scripts::stall_commits => [],
    };

    /// Returns the script with this name.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|script| script.name == name)
    }

    /// Returns the name that `--script` accepts.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        self.name
    }

    /// Runs the script. The seed decides only delays and ids. Of the `options`, only the injected bugs and
    /// `is_told` apply.
    ///
    /// # Errors
    /// Fails if a runtime cannot be created.
    pub fn run(&self, seed: u64, options: Options) -> std::io::Result<Outcome> {
        world::run_plan(seed, plan_without_faults(), options, |world| {
            (self.steps)(world)?;
            let missed: Vec<_> = self.situations.iter().filter(|one| !one.is_reached()).collect();
            if !missed.is_empty() && world.auditor.violations().is_empty() {
                world.auditor.record_violation(format!("the script did not reach {missed:?}"));
            }
            Some(())
        })
    }
}

/// Returns three nodes on a fast and reliable network. A script may adjust the plan before it starts a node.
pub(super) fn plan_without_faults() -> Plan {
    let delay = Duration::from_millis(1);
    Plan {
        nodes: 3,
        replicas: 3,
        customers: 0,
        wan: false,
        link: LinkConditions { delay, jitter: delay, ..LinkConditions::default() },
        sync_interval: Duration::from_secs(1),
        step_ms_max: 0,
        log_entries_kept: 256,
        gateway_lost_per_mille: 0,
        begins_earlier: false,
        keys_rot: false,
        mutant: None,
        storm_ms: 0,
        faults: Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use clap::ValueEnum as _;

    use super::*;

    #[test]
    fn every_situation_has_a_script() {
        for situation in Situation::value_variants() {
            assert!(Script::ALL.iter().any(|script| script.situations.contains(situation)), "{situation}");
        }
    }
}
