//! Moves account shards between groups.
//!
//! The directory requests a move, and the leader of the source group carries it out. [`marquee_state::shards`]
//! lists the steps. Each is idempotent and stored, so a new leader resumes the move; an interrupted copy starts
//! again. Every leader also brings its own shards in line with the directory, which cleans up after a canceled
//! move or a write-off.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use marquee_ledger::store::command_log::venue_answers;
use marquee_replication::GroupId;
use marquee_state::directory::{self, DIRECTORY_GROUP, ShardMap, ShardMove};
use marquee_state::machine::Command;
use marquee_state::shards::{self, RowReader, ShardBatch, ShardPhase, ShardState, Step};
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::blocking::is_single_threaded;
use crate::placement::check::{GroupHoldings, can_serve_shard, directory_of};
use crate::replica::{Failure, Replica, Snapshot};

/// Interval between checks of the group's shards while no move is in progress.
const IDLE_INTERVAL: Duration = Duration::from_secs(1);
/// Interval between checks and retries during a move.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// A move that has failed for this long before the switch is canceled, so that the shard accepts writes again.
const CANCEL_AFTER: Duration = Duration::from_secs(15);
/// How long the destination may take to delete its leftover rows.
const PREPARE_TIMEOUT: Duration = Duration::from_secs(60);
/// How long to wait for deliveries in flight. A slower one may be repeated by the destination.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(30);
/// The maximum age of the idempotency records that move with a shard.
const ANSWER_AGE_MAX_MS: u64 = 3_600_000;
/// The maximum number of those records.
const ANSWERS_MAX: usize = 10_000;

/// Tracks this node's e-mail, SMS and webhook deliveries, so that a move can wait until their results are recorded.
#[derive(Debug, Default)]
pub struct DeliveriesInFlight(Mutex<Vec<Arc<()>>>);

/// Marks deliveries as in flight until it and all of its clones are dropped.
#[derive(Debug, Clone)]
pub struct DeliveryGuard {
    _count: Arc<()>,
}

impl DeliveriesInFlight {
    /// Returns a guard. Take it before reading the queue, and keep it until the results are committed.
    #[must_use]
    pub fn begin(&self) -> DeliveryGuard {
        let mut guards = self.0.lock();
        let count = Arc::new(());
        guards.retain(|guard| Arc::strong_count(guard) > 1);
        guards.push(Arc::clone(&count));
        DeliveryGuard { _count: count }
    }

    /// Waits for the guards that exist now, but not for later ones.
    async fn wait(&self) {
        let earlier: Vec<_> = self.0.lock().iter().map(Arc::downgrade).collect();
        while earlier.iter().any(|guard| guard.strong_count() > 1) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}

/// The reason a move was interrupted.
#[derive(Debug, thiserror::Error)]
enum MoveError {
    #[error(transparent)]
    Failed(#[from] Failure),
    #[error("a move step was rejected: {0}")]
    Refused(#[from] shards::Refusal),
    #[error("the directory rejected the command: {0}")]
    Directory(#[from] directory::Refusal),
    #[error("the destination is not ready to receive the shard: its phase is {0:?}")]
    NotReady(ShardPhase),
}

/// Drives the group's shard moves while this node is the leader. Runs until dropped.
pub async fn run_shard_move_worker(replica: Replica) {
    let worker = replica.register_worker("shard-moves");
    let start = || async {
        let mut changes = replica.context().views.subscribe();
        let mut first_failure = None;
        loop {
            let view = replica.context().views.current();
            let round = Box::pin(advance(&replica, view.shards(), &mut first_failure));
            let result = worker.try_round(round).await;
            if let Err(error) = &result {
                tracing::info!(group = %replica.id(), %error, "account shard move interrupted; will retry");
            }
            let is_involved =
                view.shards().moving.is_some_and(|moving| [moving.from, moving.to].contains(&replica.id()));
            let pause = if is_involved && result.is_ok() { POLL_INTERVAL } else { IDLE_INTERVAL };
            _ = tokio::time::timeout(pause, changes.changed()).await;
        }
    };
    worker.run_on_leader(start).await;
}

/// Runs one round. `first_failure` is the epoch of the last move that failed, and the time of its first failure.
async fn advance(
    replica: &Replica,
    map: &ShardMap,
    first_failure: &mut Option<(u64, Instant)>,
) -> Result<(), MoveError> {
    let states = replica.snapshot()?.shards()?;
    for (shard, state) in states.0 {
        let steps = ShardSteps { replica, shard, epoch: state.epoch };
        match next_cleanup(replica.id(), map, shard, state) {
            Some(Cleanup::Step(step)) => _ = steps.submit(replica.id(), step).await?,
            Some(Cleanup::DeleteRows) => steps.delete_rows().await?,
            None => {}
        }
    }
    let Some(moving) = map.moving.filter(|moving| moving.from == replica.id()) else { return Ok(()) };
    let steps = ShardSteps { replica, shard: moving.shard, epoch: map.epoch };
    if map.group(moving.shard) == moving.from
        && let Err(error) = steps.copy_and_switch(moving.to).await
    {
        let since = first_failure.filter(|(epoch, _since)| *epoch == map.epoch).map(|(_epoch, since)| since);
        let since = since.unwrap_or_else(Instant::now);
        *first_failure = Some((map.epoch, since));
        if since.elapsed() >= CANCEL_AFTER {
            steps.end_move(moving.from).await?;
            tracing::error!(shard = moving.shard, to = %moving.to, %error, "failed to copy an account shard; canceled the move");
        }
        return Err(error);
    }
    steps.hand_over(moving).await
}

/// A group's own work on a shard, apart from driving a move.
#[derive(Debug, PartialEq, Eq)]
enum Cleanup {
    Step(Step),
    DeleteRows,
}

/// Decides what `group` must do with its copy of a shard. `map` may be outdated.
fn next_cleanup(group: GroupId, map: &ShardMap, shard: u32, state: ShardState) -> Option<Cleanup> {
    if state.epoch > map.epoch {
        return None;
    }
    if let Some(moving) = map.move_at(state.epoch) {
        // The source keeps its rows until the destination serves.
        return (moving.to == group && state.phase == ShardPhase::Deleting).then_some(Cleanup::DeleteRows);
    }
    let is_owner = map.group(shard) == group && state.epoch >= map.arrival(shard);
    Some(Cleanup::Step(match state.phase {
        ShardPhase::Draining | ShardPhase::Frozen | ShardPhase::Received if is_owner => Step::Serve,
        ShardPhase::Draining | ShardPhase::Frozen | ShardPhase::Received | ShardPhase::Receiving => {
            Step::Release
        }
        ShardPhase::Deleting => return Some(Cleanup::DeleteRows),
        // Only a write-off assigns a shard to a group that does not have it.
        ShardPhase::Absent if is_owner && group == DIRECTORY_GROUP => Step::ServeEmpty,
        ShardPhase::Absent | ShardPhase::Serving => return None,
    }))
}

/// Returns the commands that end a shard move in restored groups: the owner that the directory names serves the shard.
///
/// A frozen shard would reject the erasures that a restore repeats. Workers delete the other copy later. A shard
/// whose owner is missing or lacks a complete copy is left unchanged.
#[must_use]
pub fn commands_after_restore(groups: &BTreeMap<GroupId, GroupHoldings>) -> Vec<(GroupId, Command)> {
    let Some(map) = directory_of(groups).map(|directory| &directory.shards) else { return Vec::new() };
    let has_owner =
        |shard: u32| groups.contains_key(&map.group(shard)) && can_serve_shard(groups, map, shard);
    let step = |shard, epoch, step| Command::Shards(shards::Command { shard, epoch, step });
    let mut commands = Vec::new();
    if let Some(moving) = map.moving.filter(|moving| has_owner(moving.shard)) {
        let epoch = map.epoch;
        let owner = map.group(moving.shard);
        if owner == moving.to && groups.contains_key(&moving.from) {
            commands.push((moving.from, step(moving.shard, epoch, Step::Release)));
        }
        let command = directory::Command::EndShardMove { epoch, owner };
        commands.push((DIRECTORY_GROUP, Command::Directory { key: None, command }));
    }
    let ended = ShardMap { moving: None, ..map.clone() };
    for (&group, holdings) in groups {
        for (&shard, &state) in &holdings.shard_states {
            if has_owner(shard)
                && next_cleanup(group, &ended, shard, state) == Some(Cleanup::Step(Step::Serve))
            {
                commands.push((group, step(shard, state.epoch, Step::Serve)));
            }
        }
    }
    commands
}

/// Submits the steps for one shard at one epoch.
struct ShardSteps<'r> {
    replica: &'r Replica,
    shard: u32,
    epoch: u64,
}

impl ShardSteps<'_> {
    async fn submit(&self, group: GroupId, step: Step) -> Result<ShardState, MoveError> {
        let command = shards::Command { shard: self.shard, epoch: self.epoch, step };
        Ok(Box::pin(self.replica.submit_shard_step(group, command)).await??)
    }

    async fn submit_to_directory(&self, command: directory::Command) -> Result<(), MoveError> {
        Box::pin(self.replica.submit_directory(None, command)).await??;
        Ok(())
    }

    async fn end_move(&self, owner: GroupId) -> Result<(), MoveError> {
        self.submit_to_directory(directory::Command::EndShardMove { epoch: self.epoch, owner }).await
    }

    async fn copy_and_switch(&self, to: GroupId) -> Result<(), MoveError> {
        let here = self.replica.id();
        let started = Instant::now();
        let prepare = Step::Prepare { level: self.replica.group().level().0 };
        let mut there = self.submit(to, prepare.clone()).await?;
        while there.phase == ShardPhase::Deleting && started.elapsed() < PREPARE_TIMEOUT {
            tokio::time::sleep(POLL_INTERVAL.max(started.elapsed() / 4)).await;
            there = self.submit(to, prepare.clone()).await?;
        }
        let own = self.replica.snapshot()?.shards()?.get(self.shard);
        let is_frozen = (own.epoch, own.phase) == (self.epoch, ShardPhase::Frozen);
        if there.phase == ShardPhase::Absent {
            if !is_frozen {
                self.submit(here, Step::Drain).await?;
                _ = tokio::time::timeout(DRAIN_TIMEOUT, self.replica.context().deliveries.wait()).await;
            }
            self.submit(here, Step::Freeze).await?;
            self.copy_rows(to, there.attempt).await?;
        } else if there.phase != ShardPhase::Received || !is_frozen {
            // A verified copy is outdated if a restore or recovery has undone the freeze.
            return Err(MoveError::NotReady(there.phase));
        }
        self.submit_to_directory(directory::Command::SwitchShard { epoch: self.epoch }).await
    }

    async fn copy_rows(&self, to: GroupId, attempt: u64) -> Result<(), MoveError> {
        let scan = Scan::new(self.replica, RowReader::for_copy, self.shard)?;
        // The freeze may have been committed by another leader, after this node's snapshot.
        let own = scan.snapshot.shards()?.get(self.shard);
        if (own.epoch, own.phase) != (self.epoch, ShardPhase::Frozen) {
            return Err(shards::Refusal::Outdated.into());
        }
        let snapshot = Arc::clone(&scan.snapshot);
        let owner = shards::journal_owner(self.shard);
        let since_ms = self.replica.now_ms().saturating_sub(ANSWER_AGE_MAX_MS);
        let answers = run_blocking(move || {
            let (state, journal) = snapshot.parts_journal();
            Ok(venue_answers(state, &journal, owner, 0, since_ms, ANSWERS_MAX)?)
        });
        let mut next = Some(ShardBatch { answers: answers.await?, ..ShardBatch::default() });
        let mut number = 0;
        let mut digest = [0; 32];
        while let Some(batch) = next {
            digest = batch.extend_digest(&digest);
            self.submit(to, Step::Store { attempt, number, batch }).await?;
            number += 1;
            next = scan.next_batch().await?;
        }
        self.submit(to, Step::Verify { attempt, digest }).await?;
        Ok(())
    }

    /// Completes a move after the directory has switched the owner.
    async fn hand_over(&self, moving: ShardMove) -> Result<(), MoveError> {
        // This node's directory may still show a move that an earlier round has ended.
        if self.submit(moving.from, Step::Release).await?.phase == ShardPhase::Deleting {
            self.submit(moving.to, Step::Serve).await?;
            tracing::info!(shard = self.shard, from = %moving.from, to = %moving.to, epoch = self.epoch, "account shard moved");
            self.delete_rows().await?;
        }
        self.end_move(moving.to).await
    }

    async fn delete_rows(&self) -> Result<(), MoveError> {
        let scan = Scan::new(self.replica, RowReader::for_deletion, self.shard)?;
        // The steps are rejected unless this snapshot is from the current deletion.
        let here = self.replica.id();
        let attempt = scan.snapshot.shards()?.get(self.shard).attempt;
        while let Some(ShardBatch { table, rows, .. }) = scan.next_batch().await? {
            let keys = rows.into_iter().map(|(key, _value)| key).collect();
            self.submit(here, Step::Delete { attempt, table, keys }).await?;
        }
        self.submit(here, Step::FinishDeletion { attempt }).await?;
        Ok(())
    }
}

/// Reads a shard's rows from one snapshot, on a blocking thread.
struct Scan {
    snapshot: Arc<Snapshot>,
    reader: Arc<Mutex<RowReader>>,
}

impl Scan {
    fn new(replica: &Replica, new_reader: fn(&str, u32) -> RowReader, shard: u32) -> Result<Self, Failure> {
        let reader = new_reader(&replica.id().table_prefix(), shard);
        Ok(Self { snapshot: Arc::new(replica.snapshot()?), reader: Arc::new(Mutex::new(reader)) })
    }

    async fn next_batch(&self) -> Result<Option<ShardBatch>, Failure> {
        let snapshot = Arc::clone(&self.snapshot);
        let reader = Arc::clone(&self.reader);
        run_blocking(move || Ok(reader.lock().next_batch(snapshot.transaction())?)).await
    }
}

async fn run_blocking<T: Send + 'static>(
    read: impl FnOnce() -> Result<T, Failure> + Send + 'static,
) -> Result<T, Failure> {
    if is_single_threaded() {
        return read();
    }
    tokio::task::spawn_blocking(read).await.unwrap_or(Err(Failure::Stopping))
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;
    use crate::placement::check::Assignments;

    #[test]
    fn cleanup_follows_the_directory_only_after_the_move_has_ended() {
        let g1 = DIRECTORY_GROUP;
        let g2 = GroupId(2);
        let ended = ShardMap { epoch: 1, ..ShardMap::default() };
        let moving = ShardMap { moving: Some(ShardMove { shard: 5, from: g1, to: g2 }), ..ended.clone() };
        let stale = ShardMap::default();
        let step = |step| Some(Cleanup::Step(step));
        for (group, map, phase, expected) in [
            (g1, &stale, ShardPhase::Frozen, None),
            (g1, &stale, ShardPhase::Absent, None),
            (g1, &moving, ShardPhase::Frozen, None),
            (g1, &moving, ShardPhase::Deleting, None),
            (g2, &moving, ShardPhase::Received, None),
            (g2, &moving, ShardPhase::Deleting, Some(Cleanup::DeleteRows)),
            (g1, &ended, ShardPhase::Frozen, step(Step::Serve)),
            (g2, &ended, ShardPhase::Received, step(Step::Release)),
            (g1, &ended, ShardPhase::Absent, step(Step::ServeEmpty)),
            (g2, &ended, ShardPhase::Absent, None),
        ] {
            let state = ShardState { epoch: 1, phase, ..ShardState::default() };
            assert_eq!(next_cleanup(group, map, 5, state), expected, "{group} {phase:?} {map:?}");
        }
    }

    #[test]
    fn restore_unfreezes_the_owner_only_if_its_copy_is_complete() {
        let g1 = DIRECTORY_GROUP;
        let g2 = GroupId(2);
        let step = |group, step| (group, Command::Shards(shards::Command { shard: 5, epoch: 1, step }));
        let end = |owner| {
            (
                g1,
                Command::Directory {
                    key: None,
                    command: directory::Command::EndShardMove { epoch: 1, owner },
                },
            )
        };
        for (owner, destination, expected) in [
            (g1, ShardPhase::Received, vec![end(g1), step(g1, Step::Serve)]),
            (g2, ShardPhase::Received, vec![step(g1, Step::Release), end(g2), step(g2, Step::Serve)]),
            (g2, ShardPhase::Receiving, Vec::new()),
        ] {
            let moving = Some(ShardMove { shard: 5, from: g1, to: g2 });
            let mut shards = ShardMap { epoch: 1, moving, ..ShardMap::default() };
            shards.groups[5] = owner;
            let [mut first, second] = [ShardPhase::Frozen, destination].map(|phase| GroupHoldings {
                shard_states: BTreeMap::from([(5, ShardState { epoch: 1, phase, ..ShardState::default() })]),
                ..GroupHoldings::default()
            });
            first.directory = Some(Assignments { shards, ..Assignments::default() });
            assert_eq!(commands_after_restore(&BTreeMap::from([(g1, first), (g2, second)])), expected);
        }
    }

    #[tokio::test]
    async fn drain_waits_only_for_earlier_deliveries() {
        let deliveries = DeliveriesInFlight::default();
        let earlier = deliveries.begin();
        let mut drained = Box::pin(deliveries.wait());
        assert!(drained.as_mut().now_or_never().is_none());
        let _later = deliveries.begin();
        drop(earlier);
        drained.await;
    }
}
