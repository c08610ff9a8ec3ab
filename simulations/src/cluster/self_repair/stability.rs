//! The final phase: the cluster must regain its redundancy by itself, and then stop moving data.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use marquee_cluster::membership::net::PeerLiveness as _;
use marquee_replication::{GroupId, stored_groups};
use marquee_state::directory::DIRECTORY_GROUP;

use super::{AUDIT_INTERVAL_MS, Scenario, run_for};
use crate::cluster::convergence;
use crate::cluster::trace::note;
use crate::cluster::waits::STEP_TIMEOUT_MS;
use crate::cluster::world::World;

/// The cluster is stable after this many milliseconds without work. A round of the controller can take two seconds.
const QUIET_MS: u64 = 2_200;
/// How long a stable cluster is watched at least, in milliseconds. It exceeds the grace period.
const WATCH_MS: u64 = 1_200;

impl Scenario {
    /// Ends all faults, and waits until the controller has had nothing to do for a while.
    pub(super) fn wait_until_stable(&self, world: &mut World) -> Option<()> {
        world.heal();
        world.public.stage.is_closing.store(true, Ordering::Relaxed);
        let deadline_ms = world.now_ms + STEP_TIMEOUT_MS;
        let mut layout = Vec::new();
        let mut quiet_since_ms = world.now_ms;
        while world.now_ms < quiet_since_ms + QUIET_MS {
            run_for(world, AUDIT_INTERVAL_MS)?;
            let previous = std::mem::replace(&mut layout, self.controller.lock().layout());
            let work = self
                .unfinished_work(world)
                .or_else(|| (previous != layout).then(|| "data keeps moving".to_owned()));
            let Some(work) = work else { continue };
            if world.now_ms > deadline_ms {
                self.fail(format!(
                    "the cluster is not stable {STEP_TIMEOUT_MS} ms after the last fault: {work}"
                ));
                return None;
            }
            quiet_since_ms = world.now_ms;
        }
        note!(world.trace, "the cluster is stable");
        Some(())
    }

    /// Runs the final checks on a stable cluster, in which nothing may move meanwhile.
    pub(super) fn audit_stable_cluster(self: &Arc<Self>, world: &mut World) -> Option<()> {
        let before = self.controller.lock().layout();
        for id in self.running_nodes().into_iter().map(|node| node.id) {
            let activity = format!("waiting for a healthy status on {id}");
            self.spawn_client(world, &activity, Arc::clone(self).wait_until_healthy(id));
        }
        run_for(world, WATCH_MS)?;
        world.wait_until("all nodes have the latest settings", |_world| {
            self.running_nodes().iter().all(|node| self.has_latest_settings(node))
        })?;
        world.wait_until("the replaced replicas are deleted", |world| {
            // Listing all tables is too slow for every step.
            world.now_ms.is_multiple_of(AUDIT_INTERVAL_MS) && self.leftover_replicas().is_empty()
        })?;
        convergence::converge_and_check(world);
        let mut changes = self.controller.lock().layout();
        changes.retain(|line| !before.contains(line));
        if !changes.is_empty() {
            self.fail(format!("a stable cluster changed to {changes:?} from {before:?}"));
        }
        world.auditor.violations().is_empty().then_some(())?;
        self.audit_accounts(world)
    }

    /// Describes the first reason why data may still have to move.
    pub(super) fn unfinished_work(&self, world: &World) -> Option<String> {
        if let Some(reason) = world.why_unsettled() {
            return Some(reason);
        }
        if let Some((client, activity)) = world.public.stage.busy_clients().first() {
            return Some(format!("{client} is busy: {activity}"));
        }
        let audit = self.controller.lock();
        let leaders = world.leaders();
        if let Some(moving) = audit.view.shards().moving {
            return Some(format!("a shard is moving: {moving:?}"));
        }
        if let Some(group) =
            audit.view.groups().values().find(|group| group.replicas.len() != world.plan.replicas)
        {
            return Some(format!("wrong number of replicas in {group:?}"));
        }
        let controller =
            leaders.get(&DIRECTORY_GROUP).and_then(|leader| self.nodes.lock().get(&leader.node).cloned());
        for node in self.running_nodes() {
            let is_known = controller.as_ref().is_some_and(|controller| controller.groups.is_alive(node.id));
            if !is_known || !audit.view.groups().contains_key(&GroupId(node.id.0)) {
                return Some(format!("the controller does not know that {} is running", node.id));
            }
        }
        audit.waits.first().map(|wait| format!("the controller waits: {wait}"))
    }

    /// Describes the stored replicas that the directory assigns elsewhere. A node always keeps its own group.
    pub(super) fn leftover_replicas(&self) -> Vec<String> {
        let audit = self.controller.lock();
        let mut leftovers = Vec::new();
        for node in self.running_nodes() {
            let id = node.id;
            let is_leftover = |group: &GroupId| group.0 != id.0 && !audit.view.replicas(*group).contains(&id);
            match stored_groups(&node.groups.store) {
                Ok(stored) => leftovers
                    .extend(stored.into_keys().filter(is_leftover).map(|group| format!("{group} on {id}"))),
                Err(error) => leftovers.push(format!("unknown on {id}: {error}")),
            }
        }
        leftovers
    }
}
