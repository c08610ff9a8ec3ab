//! A seed's run: the usual faults, mixed with nodes that die, return and join.

use std::sync::Arc;
use std::time::Duration;

use marquee_replication::{GroupId, NodeId, PipelineStep};
use tokio::time::sleep;

use super::status::long_outage_ms;
use super::{Scenario, run_for, stop_node};
use crate::cluster::admin::OperatorAction;
use crate::cluster::customers::Customer;
use crate::cluster::plan::{Fault, Plan, PlanConstraints};
use crate::cluster::trace::note;
use crate::cluster::world::{REPLICAS_MIN, World};

/// Duration of the fault phase in milliseconds, without the time spent waiting for repairs.
const FAULT_PHASE_MS: u64 = 5_000;
/// One in this many seeds has an outage that outlasts the detection time.
const LONG_OUTAGE_PERIOD: u64 = 7;
/// One in this many seeds lets all shards move.
const UNPINNED_PERIOD: u64 = 25;
const NODE_EVENTS: [Event; 4] = [Event::Death, Event::LateReturn, Event::MassOutage, Event::Join];

#[derive(Clone, Copy, Debug)]
enum Event {
    Fault(Fault),
    Death,
    /// A node is down for about the grace period, or much longer.
    LateReturn,
    /// Half of the nodes stop at once, and return one by one.
    MassOutage,
    Join,
}

/// Returns a local network's plan, without the faults after which an operator must remove a node.
pub(super) fn plan(seed: u64, constraints: PlanConstraints) -> Plan {
    let nodes = constraints.nodes.or(Some(if seed.is_multiple_of(3) { 5 } else { 4 }));
    let mut plans = (0..u64::MAX)
        .map(|attempt| Plan::new(seed ^ (attempt << 48), PlanConstraints { nodes, ..constraints }));
    let mut plan = plans.find(|plan| !plan.wan).expect("most plans have a local network");
    plan.faults.retain(|(at_ms, fault)| {
        *at_ms < FAULT_PHASE_MS
            && !matches!(
                fault,
                Fault::Rot { .. } | Fault::PutBack { .. } | Fault::WrongClock { .. } | Fault::Replace { .. }
            )
    });
    Plan {
        replicas: REPLICAS_MIN,
        customers: 1,
        begins_earlier: false,
        keys_rot: false,
        mutant: None,
        storm_ms: FAULT_PHASE_MS,
        ..plan
    }
}

pub(super) fn run_scenario(world: &mut World, seed: u64) -> Option<()> {
    let scenario = Scenario::set_up(world, !seed.is_multiple_of(UNPINNED_PERIOD))?;
    spawn_clients(world, &scenario);
    let has_faults = !world.options.wishes.calm;
    let mut events: Vec<_> =
        world.plan.faults.iter().map(|(at_ms, fault)| (*at_ms, Event::Fault(*fault))).collect();
    if has_faults {
        events.push((scenario.random(1_000), NODE_EVENTS[seed as usize % NODE_EVENTS.len()]));
        for _event in 0..scenario.random(3) {
            events.push((scenario.random(FAULT_PHASE_MS), scenario.pick(&NODE_EVENTS)?));
        }
    }
    events.sort_by_key(|(at_ms, _event)| *at_ms);
    let mut elapsed_ms = 0;
    for (at_ms, event) in events {
        run_for(world, at_ms - elapsed_ms)?;
        elapsed_ms = at_ms;
        inject(world, &scenario, event)?;
    }
    run_for(world, FAULT_PHASE_MS - elapsed_ms)?;
    if has_faults && seed.is_multiple_of(LONG_OUTAGE_PERIOD) {
        cause_long_outage(world, &scenario)?;
    }
    scenario.wait_until_stable(world)?;
    scenario.audit_stable_cluster(world)
}

/// Blocks a node's commit pipeline for longer than the detection time.
pub(super) fn hang_disk(world: &mut World, node: NodeId, step: PipelineStep) -> Option<()> {
    note!(world.trace, "fault: {node} hangs at {step:?}");
    let pipeline = world.sites.get(&node)?.life.as_ref()?.pace.clone();
    let duration_ms = long_outage_ms(world);
    pipeline.set_hanging_step(Some(step));
    run_for(world, duration_ms)?;
    pipeline.set_hanging_step(None);
    Some(())
}

fn spawn_clients(world: &mut World, scenario: &Arc<Scenario>) {
    let rng = world.dice.fork(100);
    let performances = world.auditor.performance_specs();
    world.outside.spawn(Customer::new("customer".to_owned(), world.public.clone(), rng, performances).run());
    let member = Arc::clone(scenario);
    scenario.spawn_client(world, "using accounts", async move {
        while !member.clients.stage.is_closing() {
            Arc::clone(&member).use_accounts().await;
            sleep(Duration::from_millis(member.random(800))).await;
        }
    });
    let operator = Arc::clone(scenario);
    scenario.spawn_client(world, "changing settings", async move {
        for _round in 0..2 {
            sleep(Duration::from_millis(operator.random(FAULT_PHASE_MS / 2))).await;
            Arc::clone(&operator).run_settings_round().await;
        }
    });
    if world.dice.chance(300) {
        let operator = Arc::clone(scenario);
        scenario.spawn_client(world, "pausing self-repair", async move {
            sleep(Duration::from_millis(operator.random(FAULT_PHASE_MS / 2))).await;
            Arc::clone(&operator).pause_controller().await;
            sleep(Duration::from_millis(1_000 + operator.random(2_000))).await;
            operator.resume_controller().await;
        });
    }
}

fn inject(world: &mut World, scenario: &Scenario, event: Event) -> Option<()> {
    match event {
        // The operator keeps the length of a list, which would shrink a new group that grows meanwhile.
        Event::Fault(Fault::Reshuffle { .. }) if !has_full_lists(world) => {}
        Event::Fault(fault) => world.inject_fault(fault),
        Event::Death => {
            world.wait_until("every group can lose a voter", is_redundant)?;
            let node = world.select_node(scenario.random(1_000))?;
            let host = world.sites.get_mut(&node)?;
            host.is_given_up = true;
            host.back_at_ms = None;
            world.crash(node, "permanent loss");
            scenario.reach(if scenario.has_reached("node-lost") { "second-node-lost" } else { "node-lost" });
            if surviving_nodes(world).len() < REPLICAS_MIN {
                inject(world, scenario, Event::Join)?;
            }
        }
        Event::LateReturn => {
            let node = world.select_node(scenario.random(1_000))?;
            stop_node(world, node, 1_000 + scenario.random(3_000));
        }
        Event::MassOutage => {
            let mut nodes = surviving_nodes(world);
            for _node in 0..nodes.len().div_ceil(2) {
                let node = nodes.swap_remove(scenario.random(nodes.len() as u64) as usize);
                stop_node(world, node, 1_500 + scenario.random(2_500));
            }
            scenario.reach("nodes-stopped-together");
        }
        Event::Join => {
            world.spawn_operator_action(OperatorAction::Join);
            scenario.reach("node-joined");
        }
    }
    Some(())
}

/// Ends the other faults, which could interrupt the outage, and keeps a group from committing.
fn cause_long_outage(world: &mut World, scenario: &Scenario) -> Option<()> {
    world.heal();
    let group = GroupId(1 + scenario.random(world.plan.nodes));
    world.wait_until("the group has a leader", |world| world.leaders().contains_key(&group))?;
    let (leader, voters) =
        world.leaders().get(&group).map(|leader| (leader.node, leader.replica.group().members().voters))?;
    let duration_ms = long_outage_ms(world);
    scenario.reach("long-outage");
    match scenario.random(4) {
        0 => return hang_disk(world, leader, PipelineStep::StateTaken),
        1 => return hang_disk(world, leader, PipelineStep::LogTaken),
        2 => voters
            .into_iter()
            .filter(|voter| *voter != leader)
            .for_each(|voter| stop_node(world, voter, duration_ms)),
        _ => {
            note!(world.trace, "fault: all links are cut");
            let mut nodes = surviving_nodes(world);
            while let Some(node) = nodes.pop() {
                world.partition(&[node], &nodes);
            }
        }
    }
    run_for(world, duration_ms)
}

fn surviving_nodes(world: &World) -> Vec<NodeId> {
    world.sites.iter().filter(|(_node, host)| !host.is_given_up).map(|(node, _host)| *node).collect()
}

fn has_full_lists(world: &World) -> bool {
    world
        .directory_view()
        .is_some_and(|view| view.groups().values().all(|group| group.replicas.len() >= REPLICAS_MIN))
}

/// Returns whether every node's group has enough voters, and no member that is lost for good.
fn is_redundant(world: &World) -> bool {
    let leaders = world.leaders();
    let survivors = surviving_nodes(world);
    world.sites.keys().all(|node| {
        leaders.get(&GroupId(node.0)).is_some_and(|leader| {
            let members = leader.replica.group().members();
            !members.is_changing
                && members.voters.len() >= REPLICAS_MIN
                && members.voters.union(&members.learners).all(|member| survivors.contains(member))
        })
    })
}
