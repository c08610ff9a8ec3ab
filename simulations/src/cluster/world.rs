//! The simulated world: nodes, clients, the network and a virtual clock that advances one millisecond at a
//! time on one thread.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::error::Error as _;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::VenueId;
use marquee_replication::testing::{PowerSupply, SeededRng, SimulatedDisk, corrupt_pages};
use marquee_replication::transport::{MemoryNetwork, NetworkConditions};
use marquee_replication::{DivergenceStatus, GroupId, InjectedBugs, NodeId};
use marquee_services::outbox::Gateways;
use marquee_state::directory::{DirectoryView, GroupKind};
use parking_lot::Mutex;

use super::admin::{AdminClient, OperatorAction, START_MS, StatusBoard};
use super::auditor::{AuditCounts, Auditor};
use super::commerce::{self, CommerceAudit, CommerceStats};
use super::customers::{ClientContext, Customer, RunPhase, SimClient};
use super::faults::ScheduledAction;
use super::frontend::{ClientRequest, NodeEndpoints};
use super::gateway::SimulatedGateway;
use super::identity_file::{IdentityFile, StartRecords};
use super::office::{self, OfficeStats, Scenario};
use super::pipeline_faults::PipelineFaults;
use super::plan::{Plan, PlanConstraints};
use super::script::Script;
use super::sim_node::{
    ClientRuntime, Disks, NodeEnvironment, Settings, SimNode, default_round_trip, node_name,
};
use super::situation::{self, Situation};
use super::trace::{Trace, note};
use super::{convergence, recovery, self_repair};

/// Interval between cluster-wide checks, in milliseconds.
const CHECK_INTERVAL_MS: u64 = 20;
/// Interval between the commerce audit's checks, which read every order. A multiple of `CHECK_INTERVAL_MS`.
const COMMERCE_INTERVAL_MS: u64 = 100;
/// Interval between the checks of all seats and orders in the self-repair scenario, which has few sales. A multiple
/// of `CHECK_INTERVAL_MS`.
const SELF_REPAIR_SALES_INTERVAL_MS: u64 = 200;
/// Timeout for convergence after the last fault, in milliseconds.
pub(super) const CONVERGENCE_TIMEOUT_MS: u64 = 90_000;
/// Time until the operator resolves a divergence that has no majority, in milliseconds.
const RECONCILE_DELAY_MS: u64 = 5_000;
/// Number of earlier disk states retained per node.
const DISK_COPIES_MAX: usize = 3;
/// Minimum number of replicas that a group needs before it can lose one.
pub(super) const REPLICAS_MIN: usize = 3;

/// Panic messages that have not been handled yet.
static PANICS: Mutex<Vec<String>> = Mutex::new(Vec::new());

/// Options for running a seed.
#[derive(Clone, Copy, Debug, Default)]
pub struct Options {
    /// Constraints on the plan.
    pub wishes: PlanConstraints,
    /// Bugs injected into the nodes to test the checks.
    pub sabotage: InjectedBugs,
    /// If set, runs the box office scenario instead of the customer workload.
    pub office: Option<Scenario>,
    /// If set, runs the recovery scenario instead of the other two.
    pub recovery: Option<recovery::Scenario>,
    /// Whether to run the commerce scenario instead of the customer workload. In the recovery scenario, it adds documents.
    pub commerce: bool,
    /// Whether to print the trace while running.
    pub prints_trace: bool,
}

/// The result of running a seed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// The violations found.
    pub violations: Vec<String>,
    /// Hash of the trace. It is the same in every run of the seed.
    pub hash: String,
    /// Number of lines in the trace.
    pub lines: u64,
    /// Elapsed virtual time, in milliseconds.
    pub virtual_ms: u64,
    /// Number of nodes, including lost and removed ones.
    pub nodes: u64,
    /// Number of node crashes and shutdowns.
    pub crashes: u64,
    /// Statistics on what was audited.
    pub counts: AuditCounts,
    /// Statistics of the box office scenario, if it ran.
    pub office: Option<OfficeStats>,
    /// Statistics of the recovery scenario, if it ran.
    pub recovery: Option<recovery::RecoveryStats>,
    /// Statistics of the commerce audit, if it ran.
    pub commerce: Option<CommerceStats>,
    /// The situations that the run reached.
    pub situations: BTreeSet<Situation>,
}

/// Runs a seed.
///
/// # Errors
/// Fails if a runtime cannot be created.
pub fn run(seed: u64, options: Options) -> std::io::Result<Outcome> {
    if options.recovery.is_none() && options.office.is_some_and(|scenario| scenario.seizes_by_timeout) {
        // Random staff rarely sell a seized seat on both sides before the bug has another effect.
        return Script::named("unanswered-recall").expect("the script is listed").run(seed, options);
    }
    let plan = Plan::new(seed, options.wishes);
    let plan = match (options.recovery, options.office) {
        (Some(scenario), _) => recovery::plan::adapt_plan(plan, seed, scenario),
        (None, Some(_office)) => office::plan::adapt_plan(plan, seed),
        (None, None) if options.commerce => commerce::adapt_plan(plan, seed),
        (None, None) => plan,
    };
    run_plan(seed, plan, options, |world| {
        world.commerce = options.commerce.then(|| CommerceAudit::new(world.auditor.clone()));
        match (options.recovery, options.office, world.commerce.clone()) {
            (Some(scenario), ..) => recovery::run_scenario(world, seed, scenario),
            (None, Some(scenario), _) => office::run_scenario(world, seed, scenario),
            (None, None, Some(audit)) => commerce::run_seed(world, &audit, seed),
            (None, None, None) => world.run_scenario(),
        }
    })
}

/// Runs a scenario or script in a new world. `steps` returns `None` if it cannot continue, which is a violation.
pub(super) fn run_plan(
    seed: u64,
    plan: Plan,
    options: Options,
    steps: impl FnOnce(&mut World) -> Option<()>,
) -> std::io::Result<Outcome> {
    // Collect panics instead of printing them, because injected corruption makes the database panic.
    std::panic::set_hook(Box::new(|panic| PANICS.lock().push(panic.to_string())));
    let mut world = World::new(seed, plan, options)?;
    note!(world.trace, "{:?}", world.plan);
    if steps(&mut world).is_none() && world.auditor.violations().is_empty() {
        world.auditor.record_violation(format!("a step of the scenario failed; {}", world.describe_stall()));
    }
    let (hash, lines) = world.trace.hash();
    let virtual_ms = world.now_ms;
    let counts = world.auditor.counts();
    let nodes = world.sites.len() as u64;
    let crashes = world.crashes;
    Ok(Outcome {
        violations: world.auditor.violations(),
        hash,
        lines,
        virtual_ms,
        nodes,
        crashes,
        counts,
        office: world.office_stats.take(),
        recovery: world.recovery_stats,
        commerce: world.commerce.as_ref().map(CommerceAudit::stats),
        situations: situation::take_reached(),
    })
}

/// A node's machine, whether running or not.
pub(super) struct Host {
    pub(super) life: Option<SimNode>,
    pub(super) content: DiskContents,
    /// Disk contents at earlier shutdowns, oldest first.
    copies: VecDeque<DiskContents>,
    pub(super) starts: u64,
    pub(super) skew_ms: Arc<AtomicI64>,
    /// The part of `skew_ms` that comes from a wrong-clock fault of hours or days.
    pub(super) wrong_by_ms: i64,
    /// Time of the next restart.
    pub(super) back_at_ms: Option<u64>,
    pub(super) paused_until_ms: u64,
    /// Whether its files are corrupted. Such a node may fail at any time and is then replaced.
    pub(super) is_rotten: bool,
    /// Number of pages to corrupt while the node is down.
    pub(super) rots: u64,
    /// Whether its disks were rolled back. Its peers reject such a node, and it is then replaced.
    pub(super) is_outdated: bool,
    /// Whether the node is permanently down.
    pub(super) is_given_up: bool,
}

impl Host {
    /// Returns whether the disks were neither corrupted nor rolled back.
    pub(super) const fn has_intact_disks(&self) -> bool {
        !self.is_rotten && !self.is_outdated
    }

    /// Returns the oldest retained disk state that peers would recognize as outdated.
    pub(super) fn outdated_disks(&self) -> Option<&DiskContents> {
        let latest = self.life.as_ref()?.disks.belonging.contents();
        self.copies.iter().find(|copy| copy.kept.is_outdated_by(&latest))
    }

    /// Sets the clock error, replacing any previous one.
    pub(super) fn set_clock_error(&mut self, by_ms: i64) {
        self.skew_ms.fetch_add(by_ms - self.wrong_by_ms, Ordering::Relaxed);
        self.wrong_by_ms = by_ms;
    }
}

/// A node's disk contents while it is down.
#[derive(Clone, Default)]
pub(super) struct DiskContents {
    pub(super) log: Vec<u8>,
    pub(super) state: Vec<u8>,
    pub(super) feed: Vec<u8>,
    /// The pages written by the log's last commit, which are never corrupted.
    ///
    /// The database would mistake corruption there for a write torn by the power cut and roll the commit
    /// back. An acknowledged entry would then have one copy fewer than its quorum assumes. No replica can
    /// detect that after a power cut, because `log.witness` is not synced.
    log_latest: BTreeSet<usize>,
    kept: StartRecords,
}

/// A group's leader with the highest term, as the simulation sees it.
pub(super) struct GroupLeader {
    pub(super) node: NodeId,
    pub(super) replica: Replica,
    pub(super) term: u64,
}

/// The state of one simulation run.
pub(crate) struct World {
    pub(super) plan: Plan,
    pub(super) options: Options,
    pub(super) trace: Trace,
    pub(super) dice: SeededRng,
    pub(super) now_ms: u64,
    clock_ms: Arc<AtomicU64>,
    pub(super) network: MemoryNetwork,
    doors: NodeEndpoints,
    pub(super) gateway: SimulatedGateway,
    pub(super) auditor: Auditor,
    pub(super) outside: ClientRuntime,
    pub(super) public: ClientContext,
    pub(super) board: StatusBoard,
    pub(super) sites: BTreeMap<NodeId, Host>,
    /// Scheduled ends of temporary faults, ordered by time.
    pub(super) endings: BTreeMap<(u64, u64), ScheduledAction>,
    pub(super) ended: u64,
    visitors: u64,
    crashes: u64,
    /// The time since which every group has had a leader and its assigned replicas.
    pub(super) settled_at_ms: Option<u64>,
    /// See [`Settings::has_offices`].
    pub(super) has_offices: bool,
    /// Whether the nodes run the self-repair controller without the rest of its scenario.
    pub(super) runs_controller: bool,
    /// Set if the run uses the features of the commerce scenario.
    pub(super) commerce: Option<CommerceAudit>,
    pub(super) office_stats: Option<OfficeStats>,
    pub(super) recovery_stats: Option<recovery::RecoveryStats>,
    /// Whether the fault phase has ended.
    pub(super) is_healed: bool,
    /// Groups that have diverged without a majority, with the time of detection or of the operator's last
    /// attempt.
    split: BTreeMap<GroupId, u64>,
    /// Set if the nodes run the controller, shard moves and replicated settings.
    pub(super) self_repair: Option<Arc<self_repair::Scenario>>,
}

impl World {
    pub(super) fn new(seed: u64, plan: Plan, options: Options) -> std::io::Result<Self> {
        let trace = Trace::new(options.prints_trace);
        let mut dice = SeededRng::new(seed ^ 0x5eed);
        let network = MemoryNetwork::with_conditions(NetworkConditions::new(seed, plan.link));
        let gateway = SimulatedGateway::new(dice.fork(1), plan.gateway_lost_per_mille);
        let auditor = Auditor::new(trace.clone(), plan.mutant.map(|mutant| mutant.node));
        let doors = NodeEndpoints::default();
        let stage = Arc::<RunPhase>::default();
        let public =
            ClientContext { doors: doors.clone(), auditor: auditor.clone(), trace: trace.clone(), stage };
        Ok(Self {
            plan,
            options,
            trace,
            dice,
            now_ms: 0,
            clock_ms: Arc::default(),
            network,
            doors,
            gateway,
            auditor,
            outside: ClientRuntime::new()?,
            public,
            board: StatusBoard::default(),
            sites: BTreeMap::new(),
            endings: BTreeMap::new(),
            ended: 0,
            visitors: 0,
            crashes: 0,
            settled_at_ms: None,
            has_offices: false,
            runs_controller: false,
            commerce: None,
            office_stats: None,
            recovery_stats: None,
            is_healed: false,
            split: BTreeMap::new(),
            self_repair: None,
        })
    }

    /// Builds the cluster and puts the performances of two venues on sale.
    pub(super) fn set_up_cluster(&mut self) -> Option<()> {
        self.add_node(NodeId(1));
        let director = self.new_admin_client();
        self.outside.spawn(director.set_up_cluster(self.plan.nodes));
        self.wait_until("the performances are on sale", |world| world.board.is_on_sale())
    }

    fn run_scenario(&mut self) -> Option<()> {
        self.set_up_cluster()?;
        note!(self.trace, "customers start buying");
        self.spawn_customers();
        self.run_fault_phase();
        convergence::converge_and_check(self);
        Some(())
    }

    pub(super) fn spawn_customers(&mut self) {
        let shows = self.auditor.performance_specs();
        for number in 0..self.plan.customers {
            let customer = Customer::new(
                format!("c{number}"),
                self.public.clone(),
                self.dice.fork(100 + number),
                shows.clone(),
            );
            self.outside.spawn(customer.run());
        }
        let nodes: Vec<NodeId> = self.sites.keys().copied().collect();
        for node in nodes {
            let watcher = Customer::new(
                format!("w{node}"),
                self.public.clone(),
                self.dice.fork(500 + node.0),
                shows.clone(),
            );
            self.outside.spawn(watcher.poll_seats(node));
        }
        let copy = self.leaders().into_values().next().map(|at| Arc::clone(at.replica.catalog_cache()));
        let venues: Vec<VenueId> =
            copy.map(|copy| copy.read().venues_all().map(|venue| venue.id).collect()).unwrap_or_default();
        let organizer = self.new_admin_client();
        self.outside.spawn(organizer.edit_catalog(venues));
    }

    pub(super) fn run_fault_phase(&mut self) {
        let begin_ms = self.now_ms;
        let faults = self.plan.faults.clone();
        for (at_ms, fault) in faults {
            self.run_until(begin_ms + at_ms);
            if !self.auditor.violations().is_empty() {
                return;
            }
            self.inject_fault(fault);
        }
        self.run_until(begin_ms + self.plan.storm_ms);
    }

    /// Creates a client that acts as the operator.
    pub(super) fn new_admin_client(&mut self) -> AdminClient {
        self.visitors += 1;
        let dice = self.dice.fork(10_000 + self.visitors);
        let visitor = SimClient::new(format!("operator {}", self.visitors), self.public.clone(), dice);
        AdminClient { visitor, board: self.board.clone() }
    }

    /// Starts an operator action in the background.
    pub(super) fn spawn_operator_action(&mut self, role: OperatorAction) {
        let director = self.new_admin_client();
        self.outside.spawn(director.perform(role));
    }

    /// Sends a request to one node in the next step, and ignores the response.
    pub(super) fn send_in_background(&self, node: NodeId, request: ClientRequest) {
        let endpoints = self.doors.clone();
        self.outside.spawn(async move { _ = endpoints.send(node, request, Duration::ZERO).await });
    }

    // Advancing time.

    pub(super) fn run_until(&mut self, until_ms: u64) {
        while self.now_ms < until_ms {
            self.step();
        }
    }

    /// Advances time while `is_so` holds. Returns `false` if that takes longer than `patience_ms`.
    pub(super) fn run_while(&mut self, patience_ms: u64, is_so: impl Fn(&Self) -> bool) -> bool {
        let until_ms = self.now_ms + patience_ms;
        while is_so(self) {
            if self.now_ms >= until_ms {
                return false;
            }
            self.step();
        }
        true
    }

    /// Advances the world by one millisecond.
    pub(super) fn step(&mut self) {
        self.now_ms += 1;
        self.clock_ms.store(self.now_ms, Ordering::Relaxed);
        self.trace.set_now(self.now_ms);
        self.run_due_actions();
        self.apply_node_changes();
        self.start_due_nodes();
        let running: Vec<NodeId> =
            self.sites.iter().filter(|(_, site)| site.life.is_some()).map(|(node, _)| *node).collect();
        let first = self.dice.next_below(running.len().max(1) as u64) as usize;
        for node in running.iter().cycle().skip(first).take(running.len()) {
            self.step_node(*node);
        }
        self.outside.run_until(self.now_ms);
        if self.now_ms.is_multiple_of(CHECK_INTERVAL_MS) {
            self.run_periodic_checks();
        }
        if let Some(scenario) = &self.self_repair {
            scenario.audit_step(self);
        }
    }

    /// Runs one node for a millisecond, then handles any crash or failure and audits its replicas.
    fn step_node(&mut self, node: NodeId) {
        let Some(site) = self.sites.get_mut(&node) else { return };
        let Some(life) = &site.life else { return };
        if site.paused_until_ms > self.now_ms {
            return;
        }
        life.run_until(self.now_ms);
        // Record the leaders even if the node has just crashed, because it may already have sent a response
        // as leader.
        for replica in life.seen.replicas() {
            self.auditor.record_leader(replica.id(), *replica.watch_leader().borrow());
        }
        let panics = std::mem::take(&mut *PANICS.lock());
        let failure = life.seen.failure().or_else(|| panics.into_iter().next());
        if life.pace.has_crashed() || life.power.is_off() {
            self.crash(node, "injected crash");
        } else if let Some(failure) = failure {
            self.handle_node_failure(node, &failure);
        } else {
            let auditor = self.auditor.clone();
            let replicas = life.seen.replicas();
            let now_ms = START_MS + self.now_ms;
            self.read_node_state(node, || {
                replicas.iter().try_for_each(|replica| auditor.check_replica(node, replica, now_ms))
            });
        }
    }

    /// Reads a node's state. Corruption makes the read fail or the database panic. The node is then replaced,
    /// as an operator would do.
    fn read_node_state(&mut self, node: NodeId, read: impl FnOnce() -> Result<(), Failure>) {
        match catch_unwind(AssertUnwindSafe(read)) {
            Ok(Ok(())) => {}
            Ok(Err(failure)) => {
                let cause = failure.source().map(|cause| format!(": {cause}"));
                self.handle_node_failure(node, &format!("{failure}{}", cause.unwrap_or_default()));
            }
            Err(_panicked) => {
                let panics = std::mem::take(&mut *PANICS.lock());
                self.handle_node_failure(node, &panics.concat());
            }
        }
    }

    /// Handles a node that stopped by itself. This is a violation unless its disks were corrupted or rolled
    /// back, or it is the node that deliberately misapplies an entry.
    fn handle_node_failure(&mut self, node: NodeId, failure: &str) {
        note!(self.trace, "{} failed: {failure}", node_name(node));
        let is_sound = self.sites.get(&node).is_none_or(Host::has_intact_disks);
        let is_mutant = self.plan.mutant.is_some_and(|mutant| mutant.node == node);
        Situation::CorruptionStopsNode.record_if(self.sites.get(&node).is_some_and(|site| site.is_rotten));
        self.crash(node, "failure");
        if let Some(site) = self.sites.get_mut(&node) {
            site.is_given_up = true;
            site.back_at_ms = None;
        }
        if !is_sound || is_mutant {
            self.spawn_operator_action(OperatorAction::Replace { node });
        } else {
            self.auditor.record_violation(format!(
                "{} failed although its disks are intact: {failure}",
                node_name(node)
            ));
        }
    }

    // Starting and stopping nodes.

    /// Adds a node and schedules its first start.
    pub(super) fn add_node(&mut self, node: NodeId) {
        let site = Host {
            life: None,
            content: DiskContents::default(),
            copies: VecDeque::new(),
            starts: 0,
            skew_ms: Arc::default(),
            wrong_by_ms: 0,
            back_at_ms: Some(self.now_ms),
            paused_until_ms: 0,
            is_rotten: false,
            rots: 0,
            is_outdated: false,
            is_given_up: false,
        };
        self.sites.insert(node, site);
    }

    fn start_due_nodes(&mut self) {
        let due = |site: &Host| site.life.is_none() && site.back_at_ms.is_some_and(|at| at <= self.now_ms);
        let due: Vec<NodeId> =
            self.sites.iter().filter(|(_, site)| due(site)).map(|(node, _)| *node).collect();
        for node in due {
            self.start_node(node);
        }
    }

    fn start_node(&mut self, node: NodeId) {
        let peers: Vec<NodeId> = self.sites.keys().copied().filter(|peer| *peer != node).collect();
        let seed = self.dice.next_below(1 << 40);
        let dice = self.dice.fork(node.0);
        let ledger = self.plan.ledger_options(node, SeededRng::new(seed));
        let mutant = self.plan.mutant.filter(|mutant| mutant.node == node);
        let Some(site) = self.sites.get_mut(&node) else { return };
        site.starts += 1;
        site.back_at_ms = None;
        site.paused_until_ms = 0;
        if self.plan.keys_rot && site.starts == 2 {
            let keys: Vec<_> =
                self.auditor.performances().iter().map(|performance| performance.0.to_be_bytes()).collect();
            note!(self.trace, "corrupted keys on {}", node_name(node));
            corrupt_keys(&mut site.content.state, &keys);
        }
        if site.rots > 0 {
            let mut dice = dice.clone();
            let DiskContents { log, state, log_latest, .. } = &mut site.content;
            let spoiled = if dice.chance(500) {
                corrupt_pages(log, site.rots, log_latest, &mut dice)
            } else {
                corrupt_pages(state, site.rots, &BTreeSet::new(), &mut dice)
            };
            site.rots = 0;
            note!(self.trace, "corrupted {spoiled} pages on {}", node_name(node));
        }
        let settings = Settings {
            node,
            starts: site.starts,
            seed,
            peers,
            replicas: self.plan.replicas,
            wan: self.plan.wan,
            sync_interval: self.plan.sync_interval,
            log_entries_kept: self.plan.log_entries_kept,
            sabotage: InjectedBugs { leaves_out_at: mutant.map(|mutant| mutant.at), ..self.options.sabotage },
            level_max: self.plan.level_max(node, site.starts),
            ledger,
            has_offices: self.has_offices,
            has_commerce: self.commerce.is_some(),
        };
        let gateways = Gateways::from([("sandbox".to_owned(), Arc::new(self.gateway.clone()) as _)]);
        let surroundings = NodeEnvironment {
            network: self.network.clone(),
            doors: self.doors.clone(),
            gateways,
            auditor: self.auditor.clone(),
        };
        let power = PowerSupply::default();
        let content = std::mem::take(&mut site.content);
        let disks = Disks {
            log: SimulatedDisk::new(content.log, &power),
            state: SimulatedDisk::new(content.state, &power),
            feed: SimulatedDisk::new(content.feed, &power),
            belonging: IdentityFile::new(content.kept, &power),
        };
        let pace = PipelineFaults::new(dice, self.plan.step_ms_max);
        let world_ms = Arc::clone(&self.clock_ms);
        let skew_ms = Arc::clone(&site.skew_ms);
        let clock = Arc::new(move || {
            let time_ms = START_MS + world_ms.load(Ordering::Relaxed);
            time_ms.saturating_add_signed(skew_ms.load(Ordering::Relaxed))
        });
        note!(self.trace, "{} starts", node_name(node));
        let scenario = self.self_repair.clone();
        match SimNode::start_with(
            settings,
            surroundings,
            disks,
            (power, pace),
            (self.now_ms, clock),
            scenario,
            self.runs_controller,
        ) {
            Ok(life) => site.life = Some(life),
            Err(error) => {
                self.auditor.record_violation(format!("{} cannot be started: {error}", node_name(node)))
            }
        }
    }

    /// Cuts a node's power and saves what survives on its disks.
    pub(super) fn crash(&mut self, node: NodeId, why: &str) {
        let mut dice = self.dice.fork(node.0);
        let Some(site) = self.sites.get_mut(&node) else { return };
        let Some(life) = site.life.take() else { return };
        note!(self.trace, "{} is down: {why}", node_name(node));
        self.crashes += 1;
        self.network.leave(node);
        self.doors.close(node);
        self.auditor.forget_node(node);
        if let Some(scenario) = &self.self_repair {
            scenario.forget_node(node);
        }
        let disks = life.crash();
        // Ignore panics caused by dropping the node's tasks.
        PANICS.lock().clear();
        site.content = DiskContents {
            log: disks.log.content_after_crash(&mut dice),
            state: disks.state.content_after_crash(&mut dice),
            feed: disks.feed.content_after_crash(&mut dice),
            log_latest: disks.log.last_synced_pages(),
            kept: disks.belonging.contents(),
        };
        site.copies.push_back(site.content.clone());
        if site.copies.len() > DISK_COPIES_MAX {
            site.copies.pop_front();
        }
        if !site.is_given_up && site.back_at_ms.is_none() {
            site.back_at_ms = Some(self.now_ms + 1_000);
        }
    }

    pub(super) fn is_running(&self, node: NodeId) -> bool {
        self.sites.get(&node).is_some_and(|site| site.life.is_some())
    }

    fn apply_node_changes(&mut self) {
        for (node, kind) in self.board.take_starts() {
            if kind == GroupKind::Solo {
                self.network.put_behind_router(node);
            }
            self.add_node(node);
        }
        for node in self.board.take_removals() {
            if let Some(site) = self.sites.get_mut(&node) {
                site.is_given_up = true;
                site.back_at_ms = None;
            }
            self.crash(node, "removed from the cluster");
        }
    }

    // Cluster-wide checks.

    /// Returns each group's leader with the highest term.
    pub(super) fn leaders(&self) -> BTreeMap<GroupId, GroupLeader> {
        let mut homes: BTreeMap<GroupId, GroupLeader> = BTreeMap::new();
        for (node, replica) in self.replicas() {
            let view = *replica.watch_leader().borrow();
            let is_later = homes.get(&replica.id()).is_none_or(|other| other.term < view.term);
            if view.is_home && is_later {
                homes.insert(replica.id(), GroupLeader { node, replica, term: view.term });
            }
        }
        homes
    }

    /// Returns all replicas on running nodes.
    pub(super) fn replicas(&self) -> Vec<(NodeId, Replica)> {
        let lives = self.sites.iter().filter_map(|(node, site)| Some((*node, site.life.as_ref()?)));
        lives
            .flat_map(|(node, life)| life.seen.replicas().into_iter().map(move |home| (node, home)))
            .collect()
    }

    /// Returns the directory as its leader sees it.
    pub(super) fn directory_view(&self) -> Option<Arc<DirectoryView>> {
        let homes = self.leaders();
        homes.get(&GroupId(1)).map(|at| at.replica.context().views.current())
    }

    fn run_periodic_checks(&mut self) {
        if self.is_healed {
            // Production nodes measure round-trip times and correct unsuitable timeouts whenever they are
            // followers.
            let round_trip = default_round_trip(self.plan.wan);
            self.sites
                .values()
                .filter_map(|site| site.life.as_ref())
                .for_each(|life| life.assume_round_trip(round_trip));
        }
        self.reconcile_diverged_groups();
        let homes = self.leaders();
        situation::detect_situations(self, &homes);
        let view = homes.get(&GroupId(1)).map(|at| at.replica.context().views.current());
        let is_founded = view.as_ref().is_some_and(|view| !view.nodes().is_empty());
        let is_settled = view.is_some_and(|view| self.unsettled_reason(&view, &homes).is_none());
        self.settled_at_ms = if is_settled { self.settled_at_ms.or(Some(self.now_ms)) } else { None };
        self.board.set_status(is_founded, is_settled);
        if self.now_ms.is_multiple_of(COMMERCE_INTERVAL_MS)
            && let Some(audit) = self.commerce.clone()
        {
            for at in homes.values() {
                if self.is_running(at.node) {
                    self.read_node_state(at.node, || audit.check_leader(&at.replica));
                }
            }
        }
        if self.has_offices {
            // The box office scenario has its own audit.
            return;
        }
        if self.self_repair.is_some() && !self.now_ms.is_multiple_of(SELF_REPAIR_SALES_INTERVAL_MS) {
            return;
        }
        let auditor = self.auditor.clone();
        for at in homes.values() {
            // Skip a node that failed during an earlier read in this loop.
            if self.is_running(at.node) {
                self.read_node_state(at.node, || auditor.check_leader(at.node, &at.replica, at.term));
            }
        }
        let homes = homes.into_iter().filter(|(_, at)| self.is_running(at.node));
        let homes = homes.map(|(group, at)| (group, (at.replica, at.term))).collect();
        auditor.check_single_owner(&homes);
    }

    /// Makes the operator choose the correct state for groups that have diverged without a majority. The
    /// operator knows which nodes had faulty memory or disks.
    fn reconcile_diverged_groups(&mut self) {
        let mut split = BTreeMap::<GroupId, Vec<NodeId>>::new();
        for (node, replica) in self.replicas() {
            if matches!(replica.group().metrics().standing, DivergenceStatus::NoMajority { .. }) {
                split.entry(replica.id()).or_default().push(node);
            }
        }
        self.split.retain(|group, _since| split.contains_key(group));
        for (group, nodes) in split {
            let since_ms = *self.split.entry(group).or_insert(self.now_ms);
            let is_mutant = |node: &NodeId| self.plan.mutant.is_some_and(|mutant| mutant.node == *node);
            let is_sound = |node: &NodeId| self.sites.get(node).is_none_or(Host::has_intact_disks);
            let sound = nodes.iter().filter(|node| !is_mutant(node)).min_by_key(|node| !is_sound(node));
            if let Some(right) = sound.copied().filter(|_| since_ms + RECONCILE_DELAY_MS <= self.now_ms) {
                self.split.insert(group, self.now_ms);
                self.spawn_operator_action(OperatorAction::Reconcile { group, right });
            }
        }
    }

    /// Describes the first reason why the cluster is not settled: a node is down, a venue is moving, or a
    /// group lacks its leader or replicas.
    pub(super) fn unsettled_reason(
        &self,
        view: &DirectoryView,
        homes: &BTreeMap<GroupId, GroupLeader>,
    ) -> Option<String> {
        // Self-repair leaves a dead node in the cluster, without replicas.
        let is_replaced = |node: NodeId| {
            self.self_repair.is_some()
                && self.sites.get(&node).is_some_and(|site| site.is_given_up)
                && view.groups().values().all(|group| !group.replicas.contains(&node))
        };
        for node in view.members().filter(|node| !is_replaced(node.id)) {
            let life = self.sites.get(&node.id).and_then(|site| site.life.as_ref());
            if !life.is_some_and(|life| life.seen.is_open()) {
                return Some(format!("{} is not running", node_name(node.id)));
            }
        }
        if let Some(placement) = view.placements().values().find(|placement| placement.moving_to.is_some()) {
            return Some(format!("a venue is still moving: {placement:?}"));
        }
        for group in view.groups().values() {
            let wanted: BTreeSet<NodeId> = group.replicas.iter().copied().collect();
            let Some(at) = homes.get(&group.id) else {
                return Some(format!("group {} has no leader", group.id));
            };
            let members = at.replica.group().members();
            let (voters, learners): (BTreeSet<NodeId>, BTreeSet<NodeId>) =
                wanted.iter().partition(|node| group.kind == GroupKind::Shared || **node == group.preferred);
            if wanted.len() < REPLICAS_MIN || members.voters != voters || members.learners != learners {
                return Some(format!(
                    "group {} (leader {}, term {}) should have replicas {wanted:?} but has {members:?}; lags {:?}",
                    group.id,
                    node_name(at.node),
                    at.term,
                    at.replica.group().replica_lags(),
                ));
            }
        }
        None
    }

    /// Describes why the cluster is currently not settled, if it is not.
    pub(super) fn why_unsettled(&self) -> Option<String> {
        match self.directory_view() {
            Some(view) => self.unsettled_reason(&view, &self.leaders()),
            None => Some("the directory has no leader".to_owned()),
        }
    }
}

/// In every page that contains one of the keys, flips the last bit of the first occurrence.
fn corrupt_keys(state: &mut [u8], keys: &[[u8; 16]]) {
    for page in state.chunks_exact_mut(4_096).filter(|page| **page != [0; 4_096]) {
        if let Some(at) = page.array_windows().position(|bytes| keys.contains(bytes)) {
            page[at + 15] ^= 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use marquee_ledger::FatalError;

    use super::*;

    fn single_node_world(is_rotten: bool) -> World {
        let plan = Plan::new(1, PlanConstraints { nodes: None, calm: true });
        let mut world = World::new(1, plan, Options::default()).unwrap();
        world.add_node(NodeId(1));
        world.sites.get_mut(&NodeId(1)).unwrap().is_rotten = is_rotten;
        world
    }

    #[test]
    fn read_failure_is_a_violation_only_on_healthy_disks() {
        for (is_rotten, violations) in [(true, 0), (false, 1)] {
            let mut world = single_node_world(is_rotten);
            world
                .read_node_state(NodeId(1), || Err(FatalError::Damaged { what: "a seat".to_owned() }.into()));
            assert!(world.sites[&NodeId(1)].is_given_up);
            assert_eq!(world.auditor.violations().len(), violations);
        }
    }
}
