//! Fixed sequences for [scripts](crate::cluster::script), and for the bugs that the audits must find.

use std::sync::Arc;

use clap::ValueEnum;
use marquee_replication::{GroupId, NodeId, PipelineStep};
use marquee_state::accounts;
use marquee_state::directory::{Command, DIRECTORY_GROUP, NodeStatus, SHARD_COUNT};

use super::accounts::create_command;
use super::random::hang_disk;
use super::settings::{INITIAL_VALUE, REFUSED_LIMIT, ticket_limit};
use super::{Scenario, run_for, stop_node, wait_for_clients};
use crate::cluster::admin::OperatorAction;
use crate::cluster::faults::UNTIL_HEALED_MS;
use crate::cluster::frontend::ClientRequest;
use crate::cluster::world::World;

/// The node that fails. Its group has a venue.
const VICTIM: NodeId = NodeId(2);
/// Long enough to detect a dead node and to let its grace period pass, in milliseconds.
const REACTION_MS: u64 = 4_000;

/// A bug whose effect the simulator causes, to prove that an audit finds it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum RepairBug {
    /// The status ignores a leader that responds but cannot commit.
    StallUnreported,
    /// A dead node's replica is dropped before it has a replacement.
    RemovedFirst,
    /// A dead node is removed from the cluster.
    DeadNodeBanned,
    /// A pause of self-repair ends by itself.
    PauseForgotten,
    /// A shard moves although the cluster is stable.
    NeedlessMove,
    /// An account disappears from its shard.
    AccountLost,
    /// An account also appears in another group.
    AccountDuplicated,
    /// A change of settings writes back an outdated value.
    SettingOverwritten,
    /// The valid part of an invalid change of settings takes effect.
    InvalidHalfApplied,
}

/// One of three nodes dies during a pause, misses a change of settings, is replaced by a new node, and returns.
pub(in crate::cluster) fn replace_and_readmit_node(world: &mut World) -> Option<()> {
    let scenario = Scenario::set_up(world, true)?;
    stop_victim_during_pause(world, &scenario)?;
    scenario.spawn_client(world, "changing settings", Arc::clone(&scenario).run_settings_round());
    run_for(world, REACTION_MS)?;
    scenario.spawn_client(world, "resuming self-repair", Arc::clone(&scenario).resume_controller());
    reach(world, &scenario, &["node-dead", "no-spare-node", "settings-changed"])?;
    world.spawn_operator_action(OperatorAction::Join);
    reach(world, &scenario, &["replica-replaced", "accounts-moved"])?;
    world.wait_until("the dead node votes nowhere", |world| {
        world.leaders().values().all(|leader| !leader.replica.group().members().voters.contains(&VICTIM))
    })?;
    scenario.wait_until_stable(world)?;
    reach(world, &scenario, &["node-returned", "replica-returned", "balancing-finished"])?;
    scenario.audit_stable_cluster(world)
}

/// A leader's state file hangs while its heartbeats continue.
pub(in crate::cluster) fn stall_commits(world: &mut World) -> Option<()> {
    let scenario = Scenario::set_up(world, true)?;
    hang_leader(world)?;
    reach(world, &scenario, &["status-commits-stalled"])?;
    scenario.wait_until_stable(world)?;
    scenario.audit_stable_cluster(world)
}

pub(super) fn expose_bug(world: &mut World, bug: RepairBug) -> Option<()> {
    let scenario = Scenario::set_up(world, true)?;
    let culprit = Arc::clone(&scenario);
    match bug {
        RepairBug::StallUnreported => {
            scenario.status.lock().dropped_finding = Some("commits-stalled");
            return hang_leader(world);
        }
        RepairBug::RemovedFirst | RepairBug::DeadNodeBanned => {
            stop_node(world, VICTIM, UNTIL_HEALED_MS);
            reach(world, &scenario, &["no-spare-node"])?;
            let command = if bug == RepairBug::RemovedFirst {
                Command::SetReplicas { group: DIRECTORY_GROUP, replicas: vec![NodeId(1), NodeId(3)] }
            } else {
                Command::SetStatus { node: VICTIM, status: NodeStatus::Removed }
            };
            world.send_in_background(NodeId(1), ClientRequest::Directory(None, command));
        }
        RepairBug::PauseForgotten => {
            stop_victim_during_pause(world, &scenario)?;
            world.outside.spawn(async move { culprit.submit_pause(false).await });
        }
        RepairBug::NeedlessMove => {
            scenario.wait_until_stable(world)?;
            let to = GroupId(world.directory_view()?.group_of_shard(0).0 % world.plan.nodes + 1);
            world.send_in_background(
                NodeId(1),
                ClientRequest::Directory(None, Command::BeginShardMove { shard: 0, to }),
            );
            return scenario.audit_stable_cluster(world);
        }
        RepairBug::AccountLost | RepairBug::AccountDuplicated => {
            scenario.wait_until_stable(world)?;
            let (email, account) = scenario.accounts.lock().first().cloned()?;
            let view = world.directory_view()?;
            let owner = view.group_of_shard(account.partition());
            let command = if bug == RepairBug::AccountLost {
                accounts::Command::Delete { account, version: None, credential: None }
            } else {
                create_command(email, (0..SHARD_COUNT).find(|shard| view.group_of_shard(*shard) != owner)?)
            };
            world.wait_for(async move { culprit.submit_to_accounts(command).await.ok() })?;
            return scenario.audit_stable_cluster(world);
        }
        RepairBug::SettingOverwritten | RepairBug::InvalidHalfApplied => {
            scenario.spawn_client(world, "changing settings", Arc::clone(&scenario).run_settings_round());
            wait_for_clients(world)?;
            scenario.audit_settings();
            let limit = if bug == RepairBug::SettingOverwritten { INITIAL_VALUE } else { REFUSED_LIMIT };
            world.wait_for(async move { culprit.change_settings(ticket_limit(limit)).await.ok() })?;
        }
    }
    run_for(world, REACTION_MS)
}

fn stop_victim_during_pause(world: &mut World, scenario: &Arc<Scenario>) -> Option<()> {
    scenario.spawn_client(world, "pausing self-repair", Arc::clone(scenario).pause_controller());
    wait_for_clients(world)?;
    stop_node(world, VICTIM, UNTIL_HEALED_MS);
    Some(())
}

fn hang_leader(world: &mut World) -> Option<()> {
    world.wait_until("the node leads its group", |world| {
        world.leaders().get(&GroupId(VICTIM.0)).is_some_and(|leader| leader.node == VICTIM)
    })?;
    hang_disk(world, VICTIM, PipelineStep::StateTaken)
}

fn reach(world: &mut World, scenario: &Scenario, situations: &[&str]) -> Option<()> {
    situations.iter().try_for_each(|situation| {
        world.wait_until(&format!("the run reaches {situation}"), |_world| scenario.has_reached(situation))
    })
}
