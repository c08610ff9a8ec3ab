//! Visitors, who join, poll a random node each time and hold one seat, and cheaters, who try to skip the queue.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::Context as _;
use marquee_cluster::waiting_room::queue::{
    QueueAnswer, QueueKey, RoomMode, RoomStatus, Token, arrival_place, draw_value,
};
use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::holds::hold::CustomerKey;
use marquee_ledger::waiting_room::RoomPass;
use marquee_ledger::{Command, levels};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use super::auditor::{Invariant, check};
use super::cluster::Cluster;
use super::venue::{PERFORMANCE, hold_command};
use super::{END_MS, OPENS_MS, PlantedBug, START_MS, Scenario, TICK_MS};

/// Visitors who miss the draw arrive within this time.
const LATE_PERIOD_MS: u64 = 20_000;
/// Of the visitors whom the run cannot admit, one in this many polls. The nodes' samples retain the others, because a
/// run is shorter than the sample period.
const FAR_BACK_POLLING_RATIO: usize = 100;
/// One in this many visitors repeats each poll at a second node.
const COMPARISON_RATIO: usize = 5;
/// Requests for holds are batched into one log entry at this interval.
const BATCH_MS: u64 = 1_000;
/// The seat that cheaters try to hold. Visitors never take it.
const CHEATERS_SEAT: SeatIndex = 0;

pub(super) struct Crowd {
    bug: Option<PlantedBug>,
    rng: StdRng,
    key: QueueKey,
    forger_key: QueueKey,
    /// The arrival time and the true place of each visitor, in order of arrival.
    visitors: Vec<(u64, u64)>,
    arrived: usize,
    /// Visitors up to this place poll as the nodes advise.
    front_place: u64,
    /// The visitors who poll at each time, with their signed tokens.
    polls: BTreeMap<u64, Vec<(usize, String)>>,
    /// Passes that have yet to reach the leader, each with the node that forwards it.
    passes: Vec<(usize, String)>,
    first_pass: Option<String>,
    last_seat: SeatIndex,
}

impl Crowd {
    /// Plans the arrivals, and gives the auditor the places that the published rules prescribe for them.
    pub(super) fn new(scenario: Scenario, cluster: &mut Cluster) -> Self {
        let key = QueueKey::derive(&[1; 32]);
        let room = cluster.room.id;
        let late = scenario.visitors as u64 / 10;
        let count = scenario.visitors as u64;
        let early = count - late;
        let plan = |visitor: u64| {
            let id = key.token(room, PERFORMANCE, CustomerKey(visitor.into()), 0).visitor;
            let at_ms = match visitor.checked_sub(early) {
                None => START_MS + (OPENS_MS - START_MS) * visitor / early,
                Some(nth) => OPENS_MS + LATE_PERIOD_MS * nth / late,
            };
            let at_ms = at_ms - at_ms % TICK_MS;
            (
                at_ms,
                if at_ms < OPENS_MS {
                    draw_value(scenario.seed.into(), id)
                } else {
                    arrival_place(at_ms, id)
                },
            )
        };
        let visitors: Vec<(u64, u64)> = (0..count).map(plan).collect();
        let mut places: Vec<u64> = visitors.iter().map(|(_at_ms, place)| *place).collect();
        places.sort_unstable();
        let front = u64::from(scenario.admissions_per_minute) * (END_MS - OPENS_MS) / 60_000;
        let front_place = places.get(front as usize).copied().unwrap_or(u64::MAX);
        cluster.auditor.places = places;
        Self {
            bug: scenario.bug,
            rng: StdRng::seed_from_u64(!scenario.seed),
            key,
            forger_key: QueueKey::derive(&[2; 32]),
            visitors,
            arrived: 0,
            front_place,
            polls: BTreeMap::new(),
            passes: Vec::new(),
            first_pass: None,
            last_seat: CHEATERS_SEAT,
        }
    }

    pub(super) fn tick(&mut self, cluster: &mut Cluster, now_ms: u64) -> anyhow::Result<()> {
        while self.visitors.get(self.arrived).is_some_and(|(at_ms, _place)| *at_ms <= now_ms) {
            self.enter(cluster, self.arrived, None, now_ms)?;
            self.arrived += 1;
        }
        for (visitor, token) in self.polls.remove(&now_ms).unwrap_or_default() {
            self.enter(cluster, visitor, Some(&token), now_ms)?;
        }
        if now_ms >= OPENS_MS && now_ms.is_multiple_of(BATCH_MS) {
            self.submit_holds(cluster, now_ms)?;
        }
        Ok(())
    }

    /// Submits a pass that was valid once.
    pub(super) fn try_expired_pass(&self, cluster: &mut Cluster, now_ms: u64) -> anyhow::Result<()> {
        let pass = self.first_pass.as_deref().context("nobody was admitted")?;
        let results =
            cluster.venue.apply(vec![self.hold(CHEATERS_SEAT, pass)], levels::WAITING_ROOMS, now_ms)?;
        Ok(cluster.auditor.check_cheat("an expired pass", &results[0])?)
    }

    /// Joins or polls at a random node.
    fn enter(
        &mut self,
        cluster: &mut Cluster,
        visitor: usize,
        signed: Option<&str>,
        now_ms: u64,
    ) -> anyhow::Result<()> {
        let node = self.rng.random_range(0..cluster.boards.len());
        let place = self.visitors[visitor].1;
        let status = self.status_at(cluster, node)?;
        let token = match signed {
            Some(text) => self.key.verify_token(text).context("a node rejected a genuine token")?,
            None => self.join(cluster, node, &status, visitor, now_ms),
        };
        let actual = token.place(Some(cluster.room.seed.0));
        check(actual == Some(place), Invariant::PlaceIsFair, || {
            format!("visitor {visitor} has place {actual:?} instead of {place} at node {node}")
        })?;
        let answer = self.answer(cluster, node, &status, token, now_ms)?;
        if let Some(pass) = answer.pass {
            cluster.auditor.check_pass(node, place)?;
            self.passes.push((node, pass));
            return Ok(());
        }
        if signed.is_some() && !status.awaits_draw() {
            cluster.auditor.record_position(place, answer.position);
            // A node adds the late arrivals that only it knows to their positions, so only the draw is compared.
            let other = (node + 1) % cluster.boards.len();
            if visitor.is_multiple_of(COMPARISON_RATIO)
                && token.joined_ms == 0
                && self.status_at(cluster, other)? == status
            {
                let second = self.answer(cluster, other, &status, token, now_ms)?;
                cluster.auditor.positions_compared += 1;
                check(second == answer, Invariant::PlaceIsFair, || {
                    format!("{answer:?} differs from {second:?}")
                })?;
            }
        }
        if place <= self.front_place || visitor.is_multiple_of(FAR_BACK_POLLING_RATIO) {
            self.polls.entry(now_ms + answer.poll_seconds * 1_000).or_default().push((visitor, answer.token));
        }
        Ok(())
    }

    fn status_at(&self, cluster: &Cluster, node: usize) -> anyhow::Result<Arc<RoomStatus>> {
        let board = &cluster.boards[node];
        let mut status = board.cached(PERFORMANCE).context("a node has forgotten the room")?;
        if self.bug == Some(PlantedBug::FailOpen) && board.is_stale(PERFORMANCE) {
            Arc::make_mut(&mut status).mode = RoomMode::Open;
        }
        Ok(status)
    }

    fn join(
        &self,
        cluster: &Cluster,
        node: usize,
        status: &RoomStatus,
        visitor: usize,
        now_ms: u64,
    ) -> Token {
        let owner = CustomerKey(visitor as u128);
        let mut token = cluster.boards[node].with_sample(status, PERFORMANCE, |local| {
            self.key.join(status, local, PERFORMANCE, owner, now_ms)
        });
        if self.bug == Some(PlantedBug::NoDraw) {
            token.joined_ms = now_ms;
        } else if self.bug == Some(PlantedBug::VisitorIdPerNode) {
            token.visitor ^= node as u64;
        }
        token
    }

    fn answer(
        &self,
        cluster: &Cluster,
        node: usize,
        status: &RoomStatus,
        token: Token,
        now_ms: u64,
    ) -> anyhow::Result<QueueAnswer> {
        Ok(cluster.boards[node].with_sample(status, PERFORMANCE, |local| {
            self.key.answer(status, local, PERFORMANCE, token, now_ms)
        })?)
    }

    /// Applies one log entry with the requests of the cheaters, and of the admitted visitors who reach the leader.
    fn submit_holds(&mut self, cluster: &mut Cluster, now_ms: u64) -> anyhow::Result<()> {
        if !(0..cluster.boards.len()).any(|node| cluster.reaches_leader(node)) {
            return Ok(());
        }
        // Place 0 is admitted with the first threshold, so from then on each pass has only the named flaw.
        let pass = RoomPass { room: cluster.room.id, owner: CustomerKey(u128::MAX), place: 0 };
        let cheats = [
            ("no pass", String::new()),
            ("a forged pass", self.forger_key.sign_pass(&pass)),
            ("another room's pass", self.key.sign_pass(&RoomPass { room: pass.room + 1, ..pass })),
            (
                "a token for a pass",
                self.key.sign_token(&self.key.token(pass.room, PERFORMANCE, pass.owner, 0)),
            ),
        ];
        let mut commands: Vec<_> =
            cheats.iter().map(|(_name, text)| self.hold(CHEATERS_SEAT, text)).collect();
        for (node, text) in std::mem::take(&mut self.passes) {
            if cluster.reaches_leader(node) {
                self.last_seat += 1;
                commands.push(self.hold(self.last_seat, &text));
                self.first_pass.get_or_insert(text);
            } else {
                self.passes.push((node, text));
            }
        }
        let mut level = levels::WAITING_ROOMS;
        if self.bug == Some(PlantedBug::PassUnchecked) {
            level = levels::AFTER_SALES;
            // That level has no command with a pass.
            commands.truncate(1);
        }
        for (index, result) in cluster.venue.apply(commands, level, now_ms)?.iter().enumerate() {
            match cheats.get(index) {
                Some((name, _text)) => cluster.auditor.check_cheat(name, result)?,
                None => cluster.auditor.check_hold(result, now_ms)?,
            }
        }
        cluster.reload(now_ms)
    }

    /// Returns the command that a node submits for a request with `text` as its pass.
    fn hold(&self, seat: SeatIndex, text: &str) -> Command {
        let mut pass = self.key.verify_pass(text);
        if self.bug == Some(PlantedBug::SignatureUnchecked) {
            pass = pass.or_else(|| self.forger_key.verify_pass(text));
        }
        hold_command(seat).with_pass(pass)
    }
}
