//! The leader, the nodes, the messages between them and the faults.

use std::ops::Range;
use std::rc::Rc;

use marquee_cluster::rpc::encode_message;
use marquee_cluster::waiting_room::queue::{DRAW_END, Pressure, REPORT_INTERVAL_MS, RoomMode, Sale};
use marquee_cluster::waiting_room::{ActiveRoom, RoomBoard, StatusUpdate};
use marquee_ledger::waiting_room::{RoomCommand, WaitingRoom};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde::Serialize;

use super::auditor::Auditor;
use super::venue::{PERFORMANCE, Venue, room_command, schedule_command};
use super::{OPENS_MS, PlantedBug, START_MS, Scenario, TICK_MS, Traffic};

/// The interval of the leader's room worker.
const LEADER_TICK_MS: u64 = 200;
/// The feed delays each copy of a status by up to this time, so statuses overtake each other.
const FEED_DELAY_MS_MAX: u64 = 1_500;
const NO_QUORUM_SECONDS: u64 = 15;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Fault {
    /// The leader is lost. Its successor has only the ledger.
    Failover,
    /// A fifth of the nodes are disconnected.
    Partition,
    /// All nodes are disconnected. The same leader continues afterward, with its old controller.
    NoQuorum,
}

pub(super) struct Cluster {
    pub(super) venue: Venue,
    pub(super) auditor: Auditor,
    pub(super) boards: Vec<RoomBoard>,
    /// The room as of the last log entry.
    pub(super) room: WaitingRoom,
    pub(super) traffic: Traffic,
    /// The time after the draw in which the leader could commit.
    pub(super) admitting_ms: u64,
    scenario: Scenario,
    rng: StdRng,
    sale: Sale,
    leader: ActiveRoom,
    term: u64,
    faults: Vec<(Range<u64>, Fault)>,
    fault: Option<Fault>,
    /// Seconds without a quorum since the last threshold. Only [`PlantedBug::CatchUp`] uses them.
    missed_seconds: u64,
    /// Published statuses, each with its earliest time of delivery and its node.
    in_transit: Vec<(u64, usize, Rc<StatusUpdate>)>,
}

impl Cluster {
    /// Schedules the room, and gives every node its first status.
    pub(super) fn new(scenario: Scenario) -> anyhow::Result<Self> {
        let mut rng = StdRng::seed_from_u64(scenario.seed);
        let faults = plan_faults(&mut rng);
        let mut venue = Venue::new(scenario.admissions_per_minute)?;
        venue.commit(schedule_command(scenario.admissions_per_minute, scenario.seed), START_MS)?;
        let (room, sale) = venue.read(START_MS)?;
        let mut cluster = Self {
            venue,
            auditor: Auditor::new(scenario),
            boards: (0..scenario.nodes).map(|_node| RoomBoard::default()).collect(),
            room,
            traffic: Traffic::default(),
            admitting_ms: 0,
            scenario,
            rng,
            sale,
            leader: ActiveRoom::new(PERFORMANCE, START_MS),
            term: 1,
            faults,
            fault: None,
            missed_seconds: 0,
            in_transit: Vec::new(),
        };
        let update = cluster.read_status(START_MS);
        for node in 0..scenario.nodes {
            cluster.deliver(node, update.clone(), true)?;
        }
        Ok(cluster)
    }

    pub(super) fn tick(&mut self, now_ms: u64) -> anyhow::Result<()> {
        let fault = self
            .faults
            .iter()
            .find(|(period, _fault)| period.contains(&now_ms))
            .map(|(_period, fault)| *fault);
        match std::mem::replace(&mut self.fault, fault) {
            Some(Fault::Failover) if fault.is_none() => self.elect_leader(now_ms)?,
            Some(Fault::NoQuorum) => self.missed_seconds = NO_QUORUM_SECONDS,
            Some(Fault::Failover | Fault::Partition) | None => {}
        }
        for (due_ms, node, update) in std::mem::take(&mut self.in_transit) {
            if due_ms <= now_ms && self.is_connected(node) {
                self.deliver(node, StatusUpdate::clone(&update), false)?;
            } else {
                self.in_transit.push((due_ms, node, update));
            }
        }
        for node in 0..self.boards.len() {
            if (now_ms + node as u64 * TICK_MS).is_multiple_of(REPORT_INTERVAL_MS) {
                self.send_reports(node, now_ms)?;
            }
        }
        if self.can_commit() {
            self.admitting_ms += if self.room.is_drawn { TICK_MS } else { 0 };
            if now_ms.is_multiple_of(LEADER_TICK_MS) {
                self.step_leader(now_ms)?;
            }
        }
        Ok(())
    }

    /// Runs one round of the leader's room worker.
    pub(super) fn step_leader(&mut self, now_ms: u64) -> anyhow::Result<()> {
        if !self.leader.is_due(now_ms) {
            return Ok(());
        }
        let mut update = self.read_status(now_ms);
        let planned = self.leader.plan_advance(&update.status, &self.room, Pressure::default(), now_ms);
        if let Some(threshold) = planned.and_then(|threshold| self.distort_threshold(threshold)) {
            self.advance(threshold, now_ms)?;
            update = self.read_status(now_ms);
        }
        if self.leader.finish_step(&update.status, now_ms) {
            self.count_message(&update, now_ms);
            let update = Rc::new(update);
            for node in 0..self.boards.len() {
                let due_ms = now_ms + self.rng.random_range(0..=FEED_DELAY_MS_MAX);
                self.in_transit.push((due_ms, node, Rc::clone(&update)));
            }
        }
        Ok(())
    }

    pub(super) fn reaches_leader(&self, node: usize) -> bool {
        self.can_commit() && self.is_connected(node)
    }

    /// Reads and audits the room. Call it after each log entry.
    pub(super) fn reload(&mut self, now_ms: u64) -> anyhow::Result<()> {
        (self.room, self.sale) = self.venue.read(now_ms)?;
        Ok(self.auditor.check_ledger(self.room.admissions.threshold, now_ms)?)
    }

    fn can_commit(&self) -> bool {
        matches!(self.fault, Some(Fault::Partition) | None)
    }

    fn is_connected(&self, node: usize) -> bool {
        match self.fault {
            Some(Fault::NoQuorum) => false,
            Some(Fault::Partition) => node >= self.boards.len().div_ceil(5),
            Some(Fault::Failover) | None => true,
        }
    }

    fn elect_leader(&mut self, now_ms: u64) -> anyhow::Result<()> {
        self.term += 1;
        self.leader = ActiveRoom::new(PERFORMANCE, now_ms);
        self.venue.reopen()?;
        if self.scenario.bug == Some(PlantedBug::RoomRecreated) {
            self.venue.commit(room_command(RoomCommand::Close), now_ms)?;
            self.venue.commit(schedule_command(self.scenario.admissions_per_minute, 0), now_ms)?;
            self.reload(now_ms)?;
        }
        // An outdated command of the previous leader reaches the log.
        self.advance(self.room.admissions.threshold / 2, now_ms)
    }

    fn advance(&mut self, threshold: u64, now_ms: u64) -> anyhow::Result<()> {
        self.traffic.commands += 1;
        self.venue.commit(room_command(RoomCommand::Advance { room: self.room.id, threshold }), now_ms)?;
        self.reload(now_ms)
    }

    /// Applies the planted bugs of the leader to a planned threshold.
    fn distort_threshold(&mut self, threshold: u64) -> Option<u64> {
        let bug = self.scenario.bug;
        let current = self.room.admissions.threshold;
        if bug == Some(PlantedBug::NoHeartbeats) && threshold == 0 && self.room.is_drawn {
            return None;
        }
        if bug == Some(PlantedBug::CatchUp) && threshold > current {
            let missed = (threshold - current).saturating_mul(std::mem::take(&mut self.missed_seconds));
            return Some(threshold.saturating_add(missed).min(DRAW_END));
        }
        Some(threshold)
    }

    fn send_reports(&mut self, node: usize, now_ms: u64) -> anyhow::Result<()> {
        for query in self.boards[node].take_reports(now_ms) {
            if !self.reaches_leader(node) {
                continue;
            }
            self.count_message(&query, now_ms);
            if let Some((_room, sample)) = query.report {
                self.leader.merge_report(&self.room, sample);
            }
            let update = self.read_status(now_ms);
            self.count_message(&update, now_ms);
            self.deliver(node, update, true)?;
        }
        Ok(())
    }

    fn read_status(&mut self, now_ms: u64) -> StatusUpdate {
        let status = self.leader.status(RoomMode::Scheduled, &self.room, self.sale, now_ms);
        StatusUpdate { version: (self.term, self.venue.index, now_ms), status }
    }

    fn deliver(&mut self, node: usize, mut update: StatusUpdate, is_confirmed: bool) -> anyhow::Result<()> {
        if self.scenario.bug == Some(PlantedBug::VersionsIgnored) {
            update.version = (0, 0, 0);
        }
        let board = &self.boards[node];
        board.store(PERFORMANCE, update, is_confirmed);
        let threshold = board.cached(PERFORMANCE).map_or(0, |status| status.threshold);
        Ok(self.auditor.check_node(node, threshold)?)
    }

    fn count_message(&mut self, message: &impl Serialize, now_ms: u64) {
        if now_ms >= OPENS_MS {
            self.traffic.messages += 1;
            self.traffic.bytes += encode_message(message).len() as u64;
        }
    }
}

/// Returns faults that follow the draw, with quiet periods between them. The last one ends within 66 seconds of the
/// start of the sale.
fn plan_faults(rng: &mut StdRng) -> Vec<(Range<u64>, Fault)> {
    let mut kinds = [
        (Fault::Failover, 3),
        (Fault::Partition, 10),
        (Fault::Failover, 3),
        (Fault::NoQuorum, NO_QUORUM_SECONDS),
    ];
    kinds.rotate_left(rng.random_range(0..4_usize));
    let mut faults = Vec::new();
    let mut end_ms = OPENS_MS + 3_000;
    for (fault, seconds) in kinds {
        let start_ms = end_ms + rng.random_range(5_000..8_000_u64);
        end_ms = start_ms + seconds * 1_000;
        faults.push((start_ms..end_ms, fault));
    }
    faults
}
