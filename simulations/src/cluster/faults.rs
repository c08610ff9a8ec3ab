//! Injects the planned faults into the simulated cluster and ends them when they are due.

use std::sync::atomic::Ordering;
use std::time::Duration;

use marquee_node::directory::NodeStatus;
use marquee_node::levels;
use marquee_replication::testing::Dice;
use marquee_replication::transport::Link;
use marquee_replication::{GroupId, NodeId};

use super::director::Duty;
use super::plan::{Crash, Fault};
use super::situation::Situation;
use super::trace::note;
use super::world::{REPLICAS_MIN, Site, World};

/// How long the cluster must have been settled before a node may be lost permanently, in milliseconds.
const CALM_FOR_MS: u64 = 3_000;

/// Downtime of a node during an upgrade, in milliseconds. `UPDATE_EVERY_MS` is the interval between nodes.
const UPDATE_MS: u64 = 300;
const UPDATE_EVERY_MS: u64 = 4_000;

/// Downtime of a node that restarts with a wrong clock, in milliseconds.
const EMPTY_MS: u64 = 200;

/// Delay before another attempt to roll back a node's disks, in milliseconds.
const PUT_BACK_AGAIN_MS: u64 = 100;

/// A scheduled action, usually the end of a fault.
pub(super) enum Ending {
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
    fn node_at(&self, place: u64) -> Option<NodeId> {
        let mut nodes: Vec<NodeId> =
            self.sites.iter().filter(|(_, site)| !site.is_given_up).map(|(node, _)| *node).collect();
        if place.is_multiple_of(2) {
            let (homes, view) = (self.homesteads(), self.view());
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
    pub(super) fn strike(&mut self, fault: Fault) {
        note!(self.trace, "fault: {fault:?}");
        match fault {
            Fault::Cut { from, to, both, for_ms } => {
                if let (Some(from), Some(to)) = (self.node_at(from), self.node_at(to)) {
                    let mut ways = vec![(from, to)];
                    ways.extend(both.then_some((to, from)));
                    self.cut(ways, for_ms);
                }
            }
            Fault::Isolate { node, out, inward, for_ms } => self.isolate(node, (out, inward), for_ms),
            Fault::Split { sides, for_ms } => self.split(sides, for_ms),
            Fault::Weather { link, for_ms } => {
                self.set_weather(link);
                self.end_later(for_ms, Ending::FineWeather);
            }
            Fault::Crash { node, how, back_ms } => self.let_crash(node, how, back_ms),
            Fault::PowerCut { back_ms } => self.cut_power(back_ms),
            Fault::Rot { node, pages, back_ms } => self.let_rot(node, pages, back_ms),
            Fault::PutBack { node, back_ms } => self.put_back(node, back_ms),
            Fault::Pause { node, for_ms } => {
                let until_ms = self.now_ms + for_ms;
                self.with_site(node, |site| site.paused_until_ms = until_ms);
            }
            Fault::Skew { node, by_ms } => {
                self.with_site(node, |site| _ = site.skew_ms.fetch_add(by_ms, Ordering::Relaxed));
            }
            Fault::WrongClock { node, by_ms, for_ms } => self.set_wrong(node, by_ms, for_ms),
            Fault::SlowDisk { node, step_ms_max, for_ms } => {
                let Some(node) = self.node_at(node) else { return };
                self.set_pace(node, step_ms_max);
                self.end_later(for_ms, Ending::FastDisk(node));
            }
            Fault::Drain { node, for_ms } => {
                if let Some(node) = self.node_at(node) {
                    self.have_done(Duty::Drain { node, for_ms });
                }
            }
            Fault::Reshuffle { group, dice } => self.reshuffle(group, dice),
            Fault::HandOver { group, to } => self.hand_over(group, to),
            Fault::Move { venue, to } => self.move_venue(venue, to),
            Fault::Pace { node, round_trip_ms } => {
                let life = self.node_at(node).and_then(|node| self.sites.get(&node)?.life.as_ref());
                if let Some(life) = life {
                    life.take_peers_for(Duration::from_millis(round_trip_ms));
                }
            }
            Fault::Join => self.have_done(Duty::Join),
            Fault::Replace { node } => {
                if let Some(node) = self.node_at(node).filter(|_node| self.can_spare_one()) {
                    self.have_done(Duty::Replace { node });
                }
            }
        }
    }

    fn isolate(&mut self, node: u64, (out, inward): (bool, bool), for_ms: u64) {
        let Some(node) = self.node_at(node) else { return };
        let others = self.sites.keys().copied().filter(|other| *other != node);
        let ways = others.flat_map(|other| {
            [out.then_some((node, other)), inward.then_some((other, node))].into_iter().flatten()
        });
        self.cut(ways.collect(), for_ms);
    }

    fn split(&mut self, sides: u64, for_ms: u64) {
        let side = |node: &NodeId| sides >> (node.0 % 16) & 1;
        let nodes: Vec<NodeId> = self.sites.keys().copied().collect();
        let ways = nodes.iter().flat_map(|from| nodes.iter().map(move |to| (*from, *to)));
        self.cut(ways.filter(|(from, to)| side(from) != side(to)).collect(), for_ms);
    }

    fn cut_power(&mut self, back_ms: u64) {
        Situation::PowerCut.reached_if(self.sites.values().filter(|site| site.life.is_some()).count() > 1);
        Situation::PowerCutWithoutFirstNode
            .reached_if(self.sites.get(&NodeId(1)).is_some_and(|first| first.is_given_up));
        let nodes: Vec<NodeId> = self.sites.keys().copied().collect();
        for (nth, node) in (0..).zip(nodes) {
            self.come_back(node, back_ms + 40 * nth);
            self.crash(node, "cluster-wide power cut");
        }
    }

    fn let_rot(&mut self, node: u64, pages: u64, back_ms: u64) {
        let Some(node) = self.node_at(node).filter(|_node| self.can_spare_one()) else { return };
        if let Some(site) = self.sites.get_mut(&node) {
            (site.is_rotten, site.rots) = (true, pages);
        }
        self.come_back(node, back_ms);
        self.crash(node, "stopped to corrupt its files");
    }

    /// Rolls a node's disks back to an earlier shutdown as soon as the cluster can afford to lose a node, if
    /// necessary after the fault phase.
    fn put_back(&mut self, node: u64, back_ms: u64) {
        // Corruption may stay undetected until the end of the run, and the other nodes must remain intact
        // until then.
        if !self.rotten().is_empty() {
            return;
        }
        if !self.can_spare_one() {
            return self.end_later(PUT_BACK_AGAIN_MS, Ending::PutBack { node, back_ms });
        }
        let old = self.sites.iter().filter_map(|(node, site)| Some((*node, site.outdated()?.clone())));
        let mut old: Vec<_> = old.collect();
        if old.is_empty() {
            return;
        }
        let (node, disks) = old.swap_remove(node as usize % old.len());
        self.come_back(node, back_ms);
        self.crash(node, "stopped to roll back its disks");
        if let Some(site) = self.sites.get_mut(&node) {
            (site.is_outdated, site.content) = (true, disks);
        }
    }

    /// Gives a node a wrong clock. The median clock must stay correct, so this requires two other nodes and
    /// no other wrong clock.
    fn set_wrong(&mut self, node: u64, by_ms: i64, for_ms: Option<u64>) {
        let there = || self.sites.values().filter(|site| !site.is_given_up);
        if there().count() < REPLICAS_MIN || there().any(|site| site.wrong_by_ms != 0) {
            return;
        }
        let Some(node) = self.node_at(node) else { return };
        match for_ms {
            Some(for_ms) => self.end_later(for_ms, Ending::RightClock(node)),
            None => {
                self.come_back(node, EMPTY_MS);
                self.crash(node, "restarting with a wrong clock");
            }
        }
        if let Some(site) = self.sites.get_mut(&node) {
            site.set_wrong(by_ms);
        }
    }

    fn with_site(&mut self, node: u64, change: impl FnOnce(&mut Site)) {
        if let Some(site) = self.node_at(node).and_then(|node| self.sites.get_mut(&node)) {
            change(site);
        }
    }

    /// Returns whether every group has enough healthy replicas to lose one permanently. A membership change
    /// in progress is not observable, so this also requires the cluster to have been settled for a while.
    fn can_spare_one(&self) -> bool {
        let is_whole = |site: &Site| site.is_given_up || site.is_sound();
        let is_calm = self.settled_at_ms.is_some_and(|since_ms| since_ms + CALM_FOR_MS <= self.now_ms);
        is_calm && self.sites.values().all(is_whole)
    }

    fn let_crash(&mut self, node: u64, how: Crash, back_ms: u64) {
        let Some(node) = self.node_at(node) else { return };
        self.come_back(node, back_ms);
        match how {
            Crash::Now => self.crash(node, "immediate crash"),
            Crash::AtStep(step, passes) => {
                if let Some(life) = self.sites.get(&node).and_then(|site| site.life.as_ref()) {
                    life.pace.crash_at(step, passes);
                }
            }
            Crash::AtOperation(operations) => {
                if let Some(life) = self.sites.get(&node).and_then(|site| site.life.as_ref()) {
                    life.power.cut_after(operations);
                }
            }
        }
    }

    /// Schedules the restart of a node that is about to crash.
    fn come_back(&mut self, node: NodeId, back_ms: u64) {
        let back_at_ms = self.now_ms + back_ms;
        if let Some(site) = self.sites.get_mut(&node).filter(|site| !site.is_given_up) {
            site.back_at_ms = Some(back_at_ms);
        }
    }

    pub(super) fn cut(&mut self, ways: Vec<(NodeId, NodeId)>, for_ms: u64) {
        for (from, to) in &ways {
            Situation::OneWayPartition
                .reached_if(!ways.contains(&(*to, *from)) && self.is_on(*from) && self.is_on(*to));
            self.network.cut(*from, *to);
        }
        self.end_later(for_ms, Ending::Mend(ways));
    }

    fn set_weather(&self, link: Link) {
        self.network.change_weather(|weather| weather.set_all(link));
    }

    fn end_later(&mut self, for_ms: u64, ending: Ending) {
        self.ended += 1;
        self.endings.insert((self.now_ms + for_ms, self.ended), ending);
    }

    pub(super) fn end_faults(&mut self) {
        while let Some(entry) = self.endings.first_entry().filter(|entry| entry.key().0 <= self.now_ms) {
            let ending = entry.remove();
            self.end(ending);
        }
    }

    fn end(&mut self, ending: Ending) {
        match ending {
            Ending::Mend(ways) => ways.iter().for_each(|(from, to)| self.network.mend(*from, *to)),
            Ending::FineWeather => self.set_weather(self.plan.link),
            Ending::FastDisk(node) => self.set_pace(node, self.plan.step_ms_max),
            Ending::RightClock(node) => {
                if let Some(site) = self.sites.get_mut(&node) {
                    site.set_wrong(0);
                }
            }
            Ending::PutBack { node, back_ms } => self.put_back(node, back_ms),
            Ending::Updated(node) => {
                self.come_back(node, UPDATE_MS);
                self.crash(node, "upgrade");
            }
        }
    }

    fn set_pace(&self, node: NodeId, step_ms_max: u64) {
        if let Some(life) = self.sites.get(&node).and_then(|site| site.life.as_ref()) {
            life.pace.set_step_ms_max(step_ms_max);
        }
    }

    /// Ends all faults and restarts every node that is not permanently lost.
    pub(super) fn heal(&mut self) {
        for ending in std::mem::take(&mut self.endings).into_values() {
            self.end(ending);
        }
        self.network.heal();
        self.gateway.heal();
        self.update_all();
        self.is_healed = true;
        for site in self.sites.values_mut() {
            site.paused_until_ms = 0;
            if site.life.is_none() && !site.is_given_up {
                site.back_at_ms = Some(self.now_ms);
            }
        }
    }

    /// Schedules a rolling upgrade of the nodes that still run the earlier version.
    fn update_all(&mut self) {
        let is_earlier = |(node, site): &(&NodeId, &Site)| {
            site.life.is_some() && self.plan.level_max(**node, site.starts) < levels::LATEST
        };
        let earlier: Vec<NodeId> = self.sites.iter().filter(is_earlier).map(|(node, _site)| *node).collect();
        for (nth, node) in (0..).zip(earlier) {
            self.end_later(UPDATE_EVERY_MS * nth, Ending::Updated(node));
        }
    }

    /// Returns whether all disk rollbacks have happened and the affected nodes were rejected by their peers.
    pub(super) fn has_no_outdated(&self) -> bool {
        let is_to_come = self.endings.values().any(|ending| matches!(ending, Ending::PutBack { .. }));
        !is_to_come && self.sites.values().all(|site| site.is_given_up || !site.is_outdated)
    }

    /// Returns the nodes with disk corruption that they have not detected yet.
    pub(super) fn rotten(&self) -> Vec<NodeId> {
        let rotten = self.sites.iter().filter(|(_, site)| site.is_rotten && !site.is_given_up);
        rotten.map(|(node, _)| *node).collect()
    }

    fn reshuffle(&mut self, group: u64, dice: u64) {
        let Some(view) = self.view() else { return };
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
        let mut dice = Dice::new(dice);
        let (mut replicas, wanted) = (Vec::new(), group.replicas.len().min(active.len()));
        while replicas.len() < wanted {
            replicas.push(active.remove(dice.roll(active.len() as u64) as usize));
        }
        self.have_done(Duty::Reshuffle { group: group.id, replicas });
    }

    fn move_venue(&mut self, venue: u64, to: u64) {
        let Some(view) = self.view() else { return };
        let venues: Vec<u32> = view.placements().keys().copied().collect();
        let groups: Vec<GroupId> = view.groups().keys().copied().collect();
        let venue = venues.get(venue as usize % venues.len().max(1));
        if let (Some(venue), Some(to)) = (venue, groups.get(to as usize % groups.len().max(1))) {
            self.have_done(Duty::Move { venue: *venue, to: *to });
        }
    }

    fn hand_over(&mut self, group: u64, to: u64) {
        let homes: Vec<_> = self.homesteads().into_iter().collect();
        let Some((group, at)) = homes.get(group as usize % homes.len().max(1)) else { return };
        let voters: Vec<NodeId> = at.replica.group().members().voters.into_iter().collect();
        if let Some(to) = voters.get(to as usize % voters.len().max(1)) {
            self.have_done(Duty::HandOver { group: *group, to: *to });
        }
    }
}
