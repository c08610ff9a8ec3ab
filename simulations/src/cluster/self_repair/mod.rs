//! The self-repair scenario: nodes die, return and join, and no operator replaces them.
//!
//! In addition to the usual code, nodes run the controller, shard moves, replicated settings, and the production
//! workers that open, close and delete replicas.
//!
//! | Module | Contents |
//! |---|---|
//! | `node` | The additional services of a node, and requests to them |
//! | `random` | A seed's faults, deaths and joins |
//! | `scripts` | Fixed sequences, and planted bugs |
//! | `controller` | The operator's commands to the controller, and the audit of its decisions |
//! | `status` | Probe writes, and the audit of the status against them |
//! | `accounts` | Sign-ups, and the audit of the shards |
//! | `settings` | Changes of settings, and their audit |
//! | `stability` | The final phase, in which data must stop moving |
//!
//! To save time, the operator pins all but six account shards, except in every 25th seed. The nodes' copies of the
//! settings are real files in `TMPDIR`, without disk faults. The scenario has no box offices, placement rules, waiting
//! rooms, wide-area links, corruption, upgrades or clocks that are wrong by hours. Of the status, it runs only the
//! checks of commits.

mod accounts;
mod controller;
mod node;
mod random;
pub(super) mod scripts;
mod settings;
mod stability;
mod status;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use marquee_ledger::AccountId;
use marquee_replication::NodeId;
use marquee_replication::testing::SeededRng;
use marquee_state::accounts::EmailAddress;
use parking_lot::Mutex;
use tempfile::TempDir;

use self::controller::ControllerAudit;
use self::node::NodeServices;
pub use self::scripts::RepairBug;
use self::settings::SettingsAudit;
use self::status::StatusAudit;
use super::customers::ClientContext;
use super::script::plan_without_faults;
use super::trace::note;
use super::world::{self, Options, Outcome, World};

/// Interval between checks of the groups' voters, in milliseconds. A change of voters takes longer.
const VOTER_INTERVAL_MS: u64 = 4;
/// Interval between the other checks, in milliseconds.
const AUDIT_INTERVAL_MS: u64 = 100;

/// Runs a seed, or the fixed steps that expose `bug`. Also returns the names of the decisions, reasons for waiting,
/// findings and faults that the run reached.
///
/// # Errors
/// Fails if a runtime cannot be created.
pub fn run(seed: u64, options: Options, bug: Option<RepairBug>) -> std::io::Result<(Outcome, Vec<String>)> {
    let plan = if bug.is_some() { plan_without_faults() } else { random::plan(seed, options.wishes) };
    let mut reached = Vec::new();
    let outcome = world::run_plan(seed, plan, options, |world| {
        let result = match bug {
            Some(bug) => scripts::expose_bug(world, bug),
            None => random::run_scenario(world, seed),
        };
        let scenario = world.self_repair.clone()?;
        reached.extend(scenario.reached.lock().iter().cloned());
        // A timeout already includes the state.
        let state = scenario.describe(world);
        if world.auditor.violations().last().is_some_and(|last| !last.ends_with(&state)) {
            world.auditor.record_violation(format!("the state at {} ms:{state}", world.now_ms));
        }
        result
    })?;
    Ok((outcome, reached))
}

/// The state that the scenario's nodes, clients and audits share.
pub(super) struct Scenario {
    clients: ClientContext,
    rng: Mutex<SeededRng>,
    /// Holds the configuration file, and a data directory for each node's copy of the settings.
    directory: TempDir,
    /// The running nodes.
    nodes: Mutex<BTreeMap<NodeId, Arc<NodeServices>>>,
    reached: Mutex<BTreeSet<String>>,
    /// The acknowledged sign-ups.
    accounts: Mutex<Vec<(EmailAddress, AccountId)>>,
    controller: Mutex<ControllerAudit>,
    settings: Mutex<SettingsAudit>,
    status: Mutex<StatusAudit>,
}

impl Scenario {
    /// Runs the checks that are due after a step of the world.
    pub(super) fn audit_step(self: &Arc<Self>, world: &World) {
        if world.now_ms.is_multiple_of(VOTER_INTERVAL_MS) {
            self.audit_voters(world);
        }
        if world.now_ms.is_multiple_of(AUDIT_INTERVAL_MS) && world.auditor.violations().is_empty() {
            if let Err(failure) = self.audit_directory(world) {
                self.fail(format!("failed to read the directory: {failure}"));
            }
            self.audit_settings();
            self.audit_status(world);
        }
    }

    /// Describes the controller and every replica, on indented lines, for a violation.
    pub(super) fn describe(&self, world: &World) -> String {
        let mut lines = vec![String::new(), format!("unfinished: {:?}", self.unfinished_work(world))];
        lines.push(format!("replicas to delete: {:?}", self.leftover_replicas()));
        lines.extend(self.controller.lock().describe());
        for (node, host) in world.sites.iter().filter(|(_node, host)| host.life.is_none()) {
            lines.push(format!("{node} is down; restart at {:?} ms", host.back_at_ms));
        }
        for node in self.running_nodes() {
            let alive = node.reachable_nodes();
            let values = settings::values_in_effect(&node);
            lines.push(format!("{} reaches {alive:?} and has the settings {values:?}", node.id));
            for replica in node.context().replicas() {
                let metrics = replica.group().metrics();
                let members = replica.group().members();
                lines.push(format!(
                    "    {}: leader {:?}, term {}, applied {} of {}, {members:?}",
                    replica.id(),
                    metrics.home,
                    metrics.term,
                    metrics.applied_index,
                    metrics.last_index,
                ));
            }
        }
        lines.join("\n    ")
    }

    /// Builds a cluster with replicated settings, performances on sale and a few accounts.
    fn set_up(world: &mut World, pins_shards: bool) -> Option<Arc<Self>> {
        let directory = settings::create_directory().inspect_err(|error| {
            world.auditor.record_violation(format!("failed to create a temporary directory: {error}"));
        });
        let scenario = Arc::new(Self {
            clients: world.public.clone(),
            rng: Mutex::new(world.dice.fork(2)),
            directory: directory.ok()?,
            nodes: Mutex::default(),
            reached: Mutex::default(),
            accounts: Mutex::default(),
            controller: Mutex::default(),
            settings: Mutex::default(),
            status: Mutex::default(),
        });
        world.self_repair = Some(Arc::clone(&scenario));
        if pins_shards {
            world.outside.spawn(Arc::clone(&scenario).keep_shards_pinned());
        }
        world.set_up_cluster()?;
        world.wait_until_ready()?;
        for shard in accounts::MOVABLE_SHARDS {
            scenario.spawn_client(world, "sign-up", Arc::clone(&scenario).sign_up(shard));
        }
        scenario.spawn_client(world, "adopting the settings", Arc::clone(&scenario).adopt_settings());
        wait_for_clients(world)?;
        Some(scenario)
    }

    /// Starts a client, which counts as busy until `work` ends.
    fn spawn_client(&self, world: &World, activity: &str, work: impl Future<Output = ()> + Send + 'static) {
        let phase = Arc::clone(&self.clients.stage);
        let name = format!("client {:x}", self.random(1 << 40));
        phase.mark_busy(&name, activity.to_owned());
        world.outside.spawn(async move {
            work.await;
            phase.mark_idle(&name);
        });
    }

    fn random(&self, below: u64) -> u64 {
        self.rng.lock().next_below(below)
    }

    fn pick<T: Clone>(&self, items: &[T]) -> Option<T> {
        self.rng.lock().pick(items).cloned()
    }

    fn reach(&self, situation: &str) {
        if self.reached.lock().insert(situation.to_owned()) {
            note!(self.clients.trace, "reached {situation}");
        }
    }

    fn has_reached(&self, situation: &str) -> bool {
        self.reached.lock().contains(situation)
    }

    fn fail(&self, violation: String) {
        self.clients.auditor.record_violation(violation);
    }
}

fn wait_for_clients(world: &mut World) -> Option<()> {
    world.wait_until("all clients have a response", super::convergence::are_clients_idle)
}

/// Advances time. Returns `None` at the first violation.
fn run_for(world: &mut World, duration_ms: u64) -> Option<()> {
    let has_failed = world.run_while(duration_ms, |world| world.auditor.violations().is_empty());
    (!has_failed).then_some(())
}

fn stop_node(world: &mut World, node: NodeId, downtime_ms: u64) {
    world.schedule_restart(node, downtime_ms);
    world.crash(node, "long outage");
}
