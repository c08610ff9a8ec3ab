//! Injects the planned faults into the simulated cluster and ends them when they are due.

use std::sync::atomic::Ordering;
use std::time::Duration;

use marquee_replication::testing::SeededRng;
use marquee_replication::transport::LinkConditions;
use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::NodeStatus;

use super::admin::OperatorAction;
use super::plan::{CrashPoint, Fault};
use super::situation::Situation;
use super::trace::note;
use super::world::{DiskContents, Host, REPLICAS_MIN, World};

/// How long the cluster must have been settled before a node may be lost permanently, in milliseconds.
const SETTLED_MS_MIN: u64 = 3_000;

/// Downtime of a node during an upgrade, in milliseconds. `UPGRADE_INTERVAL_MS` is the interval between nodes.
const UPGRADE_DOWNTIME_MS: u64 = 300;
const UPGRADE_INTERVAL_MS: u64 = 4_000;

/// Downtime of a node that restarts with a wrong clock, in milliseconds.
const CLOCK_RESET_DOWNTIME_MS: u64 = 200;

/// Delay before another attempt to roll back a node's disks, in milliseconds.
const ROLLBACK_RETRY_MS: u64 = 100;

/// The duration of a fault that lasts until [`World::heal`], in milliseconds.
pub(super) const UNTIL_HEALED_MS: u64 = 3_600_000;

/// A scheduled action, usually the end of a fault.
pub(super) enum ScheduledAction {
    Mend(Vec<(NodeId, NodeId)>),
    FineWeather,
    FastDisk(NodeId),
    RightClock(NodeId),
    /// Retries a disk rollback that was postponed because the cluster could not afford to lose a node.
    PutBack {
        node: u64,
        back_ms: u64,
    },
    /// Restarts a node with the latest version.
    Updated(NodeId),
}

impl World {
    /// Maps a random number from the fault plan to a node. Even numbers select a leader of a group with
    /// venues, if there is one.
    pub(super) fn select_node(&self, place: u64) -> Option<NodeId> {
        let mut nodes: Vec<NodeId> =
            self.sites.iter().filter(|(_, site)| !site.is_given_up).map(|(node, _)| *node).collect();
        if place.is_multiple_of(2) {
            let homes = self.leaders();
            let view = self.directory_view();
            let sells = |group: GroupId| {
                let mut placements = view.iter().flat_map(|view| view.placements().values());
                placements.any(|placement| placement.group == group)
            };
            let selling: Vec<NodeId> =
                homes.iter().filter(|(group, _)| sells(**group)).map(|(_, at)| at.node).collect();
            if !selling.is_empty() {
                nodes = selling;
            }
        }
        let place = (place / 2) as usize;
        (!nodes.is_empty()).then(|| nodes[place % nodes.len()])
    }

    /// Injects a fault.
    pub(super) fn inject_fault(&mut self, fault: Fault) {
        note!(self.trace, "fault: {fault:?}");
        match fault {
            Fault::Cut { from, to, both, for_ms } => {
                if let (Some(from), Some(to)) = (self.select_node(from), self.select_node(to)) {
                    let mut ways = vec![(from, to)];
                    ways.extend(both.then_some((to, from)));
                    self.cut_links(ways, for_ms);
                }
            }
            Fault::Isolate { node, out, inward, for_ms } => self.isolate(node, (out, inward), for_ms),
            Fault::Split { sides, for_ms } => self.partition_network(sides, for_ms),
            Fault::Weather { link, for_ms } => {
                self.set_all_links(link);
                self.schedule_action(for_ms, ScheduledAction::FineWeather);
            }
            Fault::Crash { node, how, back_ms } => self.inject_crash(node, how, back_ms),
            Fault::PowerCut { back_ms } => self.cut_power(back_ms),
            Fault::Rot { node, pages, back_ms } => self.corrupt_disks(node, pages, back_ms),
            Fault::PutBack { node, back_ms } => self.roll_back_disks(node, back_ms),
            Fault::Pause { node, for_ms } => {
                let until_ms = self.now_ms + for_ms;
                self.with_host(node, |site| site.paused_until_ms = until_ms);
            }
            Fault::Skew { node, by_ms } => {
                self.with_host(node, |site| _ = site.skew_ms.fetch_add(by_ms, Ordering::Relaxed));
            }
            Fault::WrongClock { node, by_ms, for_ms } => self.set_wrong_clock(node, by_ms, for_ms),
            Fault::SlowDisk { node, step_ms_max, for_ms } => {
                let Some(node) = self.select_node(node) else { return };
                self.set_disk_delay(node, step_ms_max);
                self.schedule_action(for_ms, ScheduledAction::FastDisk(node));
            }
            Fault::Drain { node, for_ms } => {
                if let Some(node) = self.select_node(node) {
                    self.spawn_operator_action(OperatorAction::Drain { node, for_ms });
                }
            }
            Fault::Reshuffle { group, dice } => self.reassign_replicas(group, dice),
            Fault::HandOver { group, to } => self.transfer_leadership(group, to),
            Fault::Move { venue, to } => self.move_venue(venue, to),
            Fault::Pace { node, round_trip_ms } => {
                let life = self.select_node(node).and_then(|node| self.sites.get(&node)?.life.as_ref());
                if let Some(life) = life {
                    life.assume_round_trip(Duration::from_millis(round_trip_ms));
                }
            }
            Fault::Join => self.spawn_operator_action(OperatorAction::Join),
            Fault::Replace { node } => {
                if let Some(node) = self.select_node(node).filter(|_node| self.can_lose_node()) {
                    self.spawn_operator_action(OperatorAction::Replace { node });
                }
            }
        }
    }

    fn isolate(&mut self, node: u64, (out, inward): (bool, bool), for_ms: u64) {
        let Some(node) = self.select_node(node) else { return };
        let others = self.sites.keys().copied().filter(|other| *other != node);
        let ways = others.flat_map(|other| {
            [out.then_some((node, other)), inward.then_some((other, node))].into_iter().flatten()
        });
        self.cut_links(ways.collect(), for_ms);
    }

    fn partition_network(&mut self, sides: u64, for_ms: u64) {
        let side = |node: &NodeId| sides >> (node.0 % 16) & 1;
        let nodes: Vec<NodeId> = self.sites.keys().copied().collect();
        let ways = nodes.iter().flat_map(|from| nodes.iter().map(move |to| (*from, *to)));
        self.cut_links(ways.filter(|(from, to)| side(from) != side(to)).collect(), for_ms);
    }

    pub(super) fn cut_power(&mut self, back_ms: u64) {
        Situation::PowerCut.record_if(self.sites.values().filter(|site| site.life.is_some()).count() > 1);
        Situation::PowerCutWithoutFirstNode
            .record_if(self.sites.get(&NodeId(1)).is_some_and(|first| first.is_given_up));
        let nodes: Vec<NodeId> = self.sites.keys().copied().collect();
        for (nth, node) in (0..).zip(nodes) {
            self.schedule_restart(node, back_ms + 40 * nth);
            self.crash(node, "cluster-wide power cut");
        }
    }

    fn corrupt_disks(&mut self, node: u64, pages: u64, back_ms: u64) {
        let Some(node) = self.select_node(node).filter(|_node| self.can_lose_node()) else { return };
        if let Some(site) = self.sites.get_mut(&node) {
            site.is_rotten = true;
            site.rots = pages;
        }
        self.schedule_restart(node, back_ms);
        self.crash(node, "stopped to corrupt its files");
    }

    /// Rolls a node's disks back to an earlier shutdown as soon as the cluster can afford to lose a node, if
    /// necessary after the fault phase.
    fn roll_back_disks(&mut self, node: u64, back_ms: u64) {
        // Corruption may stay undetected until the end of the run, and the other nodes must remain intact
        // until then.
        if !self.corrupted_nodes().is_empty() {
            return;
        }
        if !self.can_lose_node() {
            return self.schedule_action(ROLLBACK_RETRY_MS, ScheduledAction::PutBack { node, back_ms });
        }
        let old = self.sites.iter().filter_map(|(node, site)| Some((*node, site.outdated_disks()?.clone())));
        let mut old: Vec<_> = old.collect();
        if old.is_empty() {
            return;
        }
        let (node, disks) = old.swap_remove(node as usize % old.len());
        self.restart_with_disks(node, disks, back_ms);
    }

    pub(super) fn restart_with_disks(&mut self, node: NodeId, disks: DiskContents, back_ms: u64) {
        self.schedule_restart(node, back_ms);
        self.crash(node, "stopped to roll back its disks");
        if let Some(site) = self.sites.get_mut(&node) {
            site.is_outdated = true;
            site.content = disks;
        }
    }

    /// Gives a node a wrong clock. The median clock must stay correct, so this requires two other nodes and
    /// no other wrong clock.
    fn set_wrong_clock(&mut self, node: u64, by_ms: i64, for_ms: Option<u64>) {
        let there = || self.sites.values().filter(|site| !site.is_given_up);
        if there().count() < REPLICAS_MIN || there().any(|site| site.wrong_by_ms != 0) {
            return;
        }
        let Some(node) = self.select_node(node) else { return };
        match for_ms {
            Some(for_ms) => self.schedule_action(for_ms, ScheduledAction::RightClock(node)),
            None => {
                self.schedule_restart(node, CLOCK_RESET_DOWNTIME_MS);
                self.crash(node, "restarting with a wrong clock");
            }
        }
        if let Some(site) = self.sites.get_mut(&node) {
            site.set_clock_error(by_ms);
        }
    }

    fn with_host(&mut self, node: u64, change: impl FnOnce(&mut Host)) {
        if let Some(site) = self.select_node(node).and_then(|node| self.sites.get_mut(&node)) {
            change(site);
        }
    }

    /// Returns whether every group has enough healthy replicas to lose one permanently. A membership change
    /// in progress is not observable, so this also requires the cluster to have been settled for a while.
    fn can_lose_node(&self) -> bool {
        let is_whole = |site: &Host| site.is_given_up || site.has_intact_disks();
        let is_calm = self.settled_at_ms.is_some_and(|since_ms| since_ms + SETTLED_MS_MIN <= self.now_ms);
        is_calm && self.sites.values().all(is_whole)
    }

    fn inject_crash(&mut self, node: u64, how: CrashPoint, back_ms: u64) {
        let Some(node) = self.select_node(node) else { return };
        self.schedule_restart(node, back_ms);
        match how {
            CrashPoint::Now => self.crash(node, "immediate crash"),
            CrashPoint::AtStep(step, passes) => {
                if let Some(life) = self.sites.get(&node).and_then(|site| site.life.as_ref()) {
                    life.pace.crash_at(step, passes);
                }
            }
            CrashPoint::AtOperation(operations) => {
                if let Some(life) = self.sites.get(&node).and_then(|site| site.life.as_ref()) {
                    life.power.cut_after(operations);
                }
            }
        }
    }

    /// Schedules the restart of a node that is about to crash.
    pub(super) fn schedule_restart(&mut self, node: NodeId, back_ms: u64) {
        let back_at_ms = self.now_ms + back_ms;
        if let Some(site) = self.sites.get_mut(&node).filter(|site| !site.is_given_up) {
            site.back_at_ms = Some(back_at_ms);
        }
    }

    /// Blocks all traffic between two sets of nodes until the network is healed.
    pub(super) fn partition(&mut self, nodes: &[NodeId], others: &[NodeId]) {
        for node in nodes {
            let links = others.iter().flat_map(|other| [(*node, *other), (*other, *node)]);
            self.cut_links(links.collect(), UNTIL_HEALED_MS);
        }
    }

    pub(super) fn cut_links(&mut self, ways: Vec<(NodeId, NodeId)>, for_ms: u64) {
        for (from, to) in &ways {
            Situation::OneWayPartition
                .record_if(!ways.contains(&(*to, *from)) && self.is_running(*from) && self.is_running(*to));
            self.network.cut_link(*from, *to);
        }
        self.schedule_action(for_ms, ScheduledAction::Mend(ways));
    }

    fn set_all_links(&self, link: LinkConditions) {
        self.network.change_conditions(|weather| weather.set_all(link));
    }

    fn schedule_action(&mut self, for_ms: u64, ending: ScheduledAction) {
        self.ended += 1;
        self.endings.insert((self.now_ms + for_ms, self.ended), ending);
    }

    pub(super) fn run_due_actions(&mut self) {
        while let Some(entry) = self.endings.first_entry().filter(|entry| entry.key().0 <= self.now_ms) {
            let ending = entry.remove();
            self.run_action(ending);
        }
    }

    fn run_action(&mut self, ending: ScheduledAction) {
        match ending {
            ScheduledAction::Mend(ways) => {
                ways.iter().for_each(|(from, to)| self.network.restore_link(*from, *to))
            }
            ScheduledAction::FineWeather => self.set_all_links(self.plan.link),
            ScheduledAction::FastDisk(node) => self.set_disk_delay(node, self.plan.step_ms_max),
            ScheduledAction::RightClock(node) => {
                if let Some(site) = self.sites.get_mut(&node) {
                    site.set_clock_error(0);
                }
            }
            ScheduledAction::PutBack { node, back_ms } => self.roll_back_disks(node, back_ms),
            ScheduledAction::Updated(node) => {
                self.schedule_restart(node, UPGRADE_DOWNTIME_MS);
                self.crash(node, "upgrade");
            }
        }
    }

    fn set_disk_delay(&self, node: NodeId, step_ms_max: u64) {
        if let Some(life) = self.sites.get(&node).and_then(|site| site.life.as_ref()) {
            life.pace.set_step_ms_max(step_ms_max);
        }
    }

    /// Ends all faults and restarts every node that is not permanently lost.
    pub(super) fn heal(&mut self) {
        for ending in std::mem::take(&mut self.endings).into_values() {
            self.run_action(ending);
        }
        self.network.heal();
        self.gateway.heal();
        self.schedule_upgrades(0, UPGRADE_INTERVAL_MS);
        self.is_healed = true;
        for site in self.sites.values_mut() {
            site.paused_until_ms = 0;
            if site.life.is_none() && !site.is_given_up {
                site.back_at_ms = Some(self.now_ms);
            }
        }
    }

    /// Schedules a rolling upgrade of the nodes that still run the earlier version.
    pub(super) fn schedule_upgrades(&mut self, delay_ms: u64, interval_ms: u64) {
        let is_earlier = |(node, site): &(&NodeId, &Host)| {
            site.life.is_some() && self.plan.awaits_upgrade(**node, site.starts)
        };
        let earlier: Vec<NodeId> = self.sites.iter().filter(is_earlier).map(|(node, _site)| *node).collect();
        for (nth, node) in (0..).zip(earlier) {
            self.schedule_action(delay_ms + interval_ms * nth, ScheduledAction::Updated(node));
        }
    }

    /// Returns whether all disk rollbacks have happened and the affected nodes were rejected by their peers.
    pub(super) fn are_rollbacks_rejected(&self) -> bool {
        let is_to_come =
            self.endings.values().any(|ending| matches!(ending, ScheduledAction::PutBack { .. }));
        !is_to_come && self.sites.values().all(|site| site.is_given_up || !site.is_outdated)
    }

    /// Returns the nodes with disk corruption that they have not detected yet.
    pub(super) fn corrupted_nodes(&self) -> Vec<NodeId> {
        let rotten = self.sites.iter().filter(|(_, site)| site.is_rotten && !site.is_given_up);
        rotten.map(|(node, _)| *node).collect()
    }

    fn reassign_replicas(&mut self, group: u64, dice: u64) {
        let Some(view) = self.directory_view() else { return };
        let groups: Vec<_> = view.groups().values().collect();
        let mut active: Vec<NodeId> = view
            .nodes()
            .values()
            .filter(|node| node.status == NodeStatus::Active)
            .map(|node| node.id)
            .collect();
        if groups.is_empty() || active.len() < REPLICAS_MIN {
            return;
        }
        let group = groups[group as usize % groups.len()];
        let mut dice = SeededRng::new(dice);
        let mut replicas = Vec::new();
        let wanted = group.replicas.len().min(active.len());
        while replicas.len() < wanted {
            replicas.push(active.remove(dice.next_below(active.len() as u64) as usize));
        }
        self.spawn_operator_action(OperatorAction::Reshuffle { group: group.id, replicas });
    }

    fn move_venue(&mut self, venue: u64, to: u64) {
        let Some(view) = self.directory_view() else { return };
        let venues: Vec<u32> = view.placements().keys().copied().collect();
        let groups: Vec<GroupId> = view.groups().keys().copied().collect();
        let venue = venues.get(venue as usize % venues.len().max(1));
        if let (Some(venue), Some(to)) = (venue, groups.get(to as usize % groups.len().max(1))) {
            self.spawn_operator_action(OperatorAction::Move { venue: *venue, to: *to });
        }
    }

    fn transfer_leadership(&mut self, group: u64, to: u64) {
        let homes: Vec<_> = self.leaders().into_iter().collect();
        let Some((group, at)) = homes.get(group as usize % homes.len().max(1)) else { return };
        let voters: Vec<NodeId> = at.replica.group().members().voters.into_iter().collect();
        if let Some(to) = voters.get(to as usize % voters.len().max(1)) {
            self.spawn_operator_action(OperatorAction::HandOver { group: *group, to: *to });
        }
    }
}
