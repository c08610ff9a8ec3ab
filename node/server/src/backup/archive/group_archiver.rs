//! Archives one group's log and snapshots. The two run side by side, so a long snapshot does not delay the log.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use marquee_cluster::box_office::assignments::is_copy_of_closed_office;
use marquee_cluster::replica::Replica;
use marquee_http::monitor::ArchiveLag;
use marquee_replication::{CommittedEntry, NodeId};
use marquee_services::NodeServices as _;
use tokio::sync::{oneshot, watch};
use tokio::time::{Instant, sleep, timeout};

use super::layout::{Chain, Mark, Segment, SnapshotId};
use super::node_archiver::{ArchiveContext, FailureLog, RETENTION_INTERVAL, ROUND_INTERVAL};
use super::{ArchiveError, retention};
use crate::backup::copy::spawn_copy_thread;
use crate::backup::decisions::DecisionList;
use crate::backup::group_copy::GroupCopy;

/// The approximate size of a segment or a snapshot part, in bytes.
const OBJECT_BYTES: usize = 4 << 20;
const MARK_INTERVAL: Duration = Duration::from_secs(5);
/// How long a replica may take to apply the entries that are already archived.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(2);
/// How long the confirmation before a mark may delay the next round or a shutdown.
const MARK_CONFIRM_TIMEOUT: Duration = Duration::from_secs(3);
/// Number of past entries that a chain starts with, so that even an idle group's chain has a last entry.
const INITIAL_ENTRIES: u64 = 16;
const SNAPSHOT_RETRY_DELAY: Duration = Duration::from_secs(10);

/// The position at which the log continues.
struct Cursor {
    chain: Chain,
    /// Index of the last archived entry.
    index: u64,
    marked_at: Option<Instant>,
}

pub(super) struct GroupArchiver {
    context: Arc<ArchiveContext>,
    replica: Replica,
    /// The current chain, once it has a mark.
    chain: watch::Sender<Option<Chain>>,
    /// The index up to which the log is archived.
    archived_index: watch::Sender<u64>,
}

impl GroupArchiver {
    /// Archives the group until the node has stopped and the last entries are archived.
    pub(super) async fn run(context: Arc<ArchiveContext>, replica: Replica) {
        let archiver =
            Self { context, replica, chain: watch::channel(None).0, archived_index: watch::channel(0).0 };
        tokio::select! {
            () = archiver.archive_log() => {}
            () = archiver.archive_snapshots() => {}
        }
    }

    async fn archive_log(&self) {
        let lag = self.context.app.archive.track();
        let mut failures = FailureLog::default();
        let mut cursor = None;
        loop {
            let next_round = Instant::now() + ROUND_INTERVAL;
            let is_last = self.context.stop.is_cancelled();
            lag.fall_behind();
            match self.archive_new_entries(&mut cursor, is_last).await {
                Ok(()) => lag.catch_up(),
                Err(error) => failures.report(&format!("the log of {}", self.replica.id()), &error),
            }
            if is_last {
                return;
            }
            self.context.stop.run_until_cancelled(tokio::time::sleep_until(next_round)).await;
        }
    }

    async fn archive_new_entries(
        &self,
        slot: &mut Option<Cursor>,
        is_last: bool,
    ) -> Result<(), ArchiveError> {
        if slot.is_none() {
            *slot = Some(self.resume().await?);
        }
        self.upload_entries(slot).await?;
        let marked_at = slot.as_ref().and_then(|cursor| cursor.marked_at);
        if !is_last && marked_at.is_some_and(|at| at.elapsed() < MARK_INTERVAL) {
            return Ok(());
        }
        // A mark states that no entry is missing, which a deposed leader or a lagging replica cannot know.
        let until_ms = self.replica.now_ms();
        let confirmed = timeout(MARK_CONFIRM_TIMEOUT, self.confirm_current()).await;
        confirmed.map_err(|_elapsed| ArchiveError::from_source("the group's quorum does not respond"))??;
        self.upload_entries(slot).await?;
        let Some(cursor) = slot else { return Ok(()) };
        self.context.store.put(cursor.chain.mark_name(), Mark { until_ms, index: cursor.index }).await?;
        if cursor.marked_at.replace(Instant::now()).is_none() {
            self.chain.send_replace(Some(cursor.chain.clone()));
        }
        Ok(())
    }

    /// Uploads the entries that the replica has applied.
    async fn upload_entries(&self, slot: &mut Option<Cursor>) -> Result<(), ArchiveError> {
        let Some(cursor) = slot else { return Ok(()) };
        let store = &self.context.store;
        let applied = self.replica.group().metrics().applied_index;
        while cursor.index < applied {
            let Some(entries) = self.read_entries(cursor.index + 1, OBJECT_BYTES).await? else {
                // The next round starts another chain.
                *slot = None;
                return Err(ArchiveError::from_source("the entries were purged before they were archived"));
            };
            let Some(last) = entries.last().map(|entry| entry.index) else { break };
            // List the decisions first, because a failure after the segment's upload would not be retried.
            self.list_decisions(entries.clone()).await?;
            store.put(cursor.chain.segment_name(Segment { first: cursor.index + 1, last }), entries).await?;
            cursor.index = last;
        }
        self.archived_index.send_replace(applied);
        Ok(())
    }

    async fn list_decisions(&self, entries: Vec<CommittedEntry>) -> Result<(), ArchiveError> {
        let replica = self.replica.clone();
        let hash_key = self.context.store.erasure_hash_key();
        let search = tokio::task::spawn_blocking(move || -> Result<_, ArchiveError> {
            let state = replica.snapshot().map_err(ArchiveError::from_source)?;
            let office = replica.context().views.current().offices().get(&NodeId(replica.id().0)).cloned();
            let found = DecisionList::find(replica.id(), office.as_deref(), &entries, &state, hash_key);
            Ok((entries, found.map_err(ArchiveError::from_source)?))
        });
        let (entries, found) = search.await.map_err(ArchiveError::from_source)??;
        self.context.store.add_decisions(&self.context.history, self.replica.id(), &entries, found).await
    }

    /// Continues the newest chain if this replica's log has its last entry, and starts another otherwise.
    async fn resume(&self) -> Result<Cursor, ArchiveError> {
        let store = &self.context.store;
        let history = self.context.history.as_str();
        let Some((chain, mark)) = Chain::list(store, history, self.replica.id()).await?.pop() else {
            self.confirm_current().await?;
            return Ok(self.start_chain(None));
        };
        let last_segment = chain.segments(store, mark.index).await?.pop();
        self.confirm_current().await?;
        if let Some(segment) = last_segment {
            let archived = match store.get::<Vec<CommittedEntry>>(chain.segment_name(segment)).await {
                Ok(mut entries) => entries.pop(),
                Err(ArchiveError::Damaged { .. }) => None,
                Err(error) => return Err(error),
            };
            self.wait_until_applied(segment.last).await;
            let own = self.read_entries(segment.last, 0).await?.unwrap_or_default();
            if archived.is_some() && own.first() == archived.as_ref() {
                return Ok(Cursor { chain, index: segment.last, marked_at: None });
            }
        }
        // An idle group's last entry expires from the log and from the archive. The chain cannot be recognized
        // without it, but the next one follows without a gap.
        let index = last_segment.map_or(mark.index, |last| last.last);
        let metrics = self.replica.group().metrics();
        let has_expired = last_segment.is_none() || metrics.first_index > index;
        if has_expired && metrics.first_index <= index + 1 && index <= metrics.applied_index {
            let chain = Chain::after(Some(&chain), history, self.replica.id());
            return Ok(Cursor { chain, index, marked_at: None });
        }
        Ok(self.start_chain(Some(&chain)))
    }

    /// Returns whether the group's box office is closed and off. Its marks continue, so that the archive covers the night.
    async fn is_switched_off(&self) -> bool {
        let group = self.replica.id();
        if self.context.app.is_peer_alive(NodeId(group.0)) {
            return false;
        }
        let states = self.replica.snapshot().and_then(|state| Ok(state.ledger()?.migration_states()?));
        let Ok(states) = states else { return false };
        is_copy_of_closed_office(self.replica.context(), group, &states).await
    }

    /// Fails unless this replica has every entry that was committed before the call. A deposed leader or a
    /// lagging replica must not start a chain, which would supersede the current one with outdated data.
    async fn confirm_current(&self) -> Result<(), ArchiveError> {
        if self.replica.is_leader() {
            return self.replica.read_barrier().await.map_err(ArchiveError::from_source);
        }
        if self.is_switched_off().await {
            return Ok(());
        }
        let status = self.replica.context().confirmed_group_status(self.replica.id()).await;
        let status =
            status.ok_or_else(|| ArchiveError::from_source("the group's leader does not respond"))?;
        if !self.wait_until_applied(status.applied_index).await {
            return Err(ArchiveError::from_source("this node's replica lags behind the group's leader"));
        }
        Ok(())
    }

    /// Returns whether the replica applied entry `index` in time.
    async fn wait_until_applied(&self, index: u64) -> bool {
        let mut applied = self.replica.group().watch_applied_index();
        let caught_up = async { applied.wait_for(|applied| *applied >= index).await.is_ok() };
        timeout(CATCH_UP_TIMEOUT, caught_up).await.unwrap_or(false)
    }

    fn start_chain(&self, previous: Option<&Chain>) -> Cursor {
        let group = self.replica.id();
        let metrics = self.replica.group().metrics();
        let index =
            metrics.applied_index.saturating_sub(INITIAL_ENTRIES).max(metrics.first_index.saturating_sub(1));
        if previous.is_some() {
            self.context.app.archive.record_gap();
            tracing::warn!(%group, "the log does not continue the archive, which now has a gap; restarting from a snapshot");
        }
        Cursor { chain: Chain::after(previous, &self.context.history, group), index, marked_at: None }
    }

    async fn read_entries(
        &self,
        first: u64,
        bytes_max: usize,
    ) -> Result<Option<Vec<CommittedEntry>>, ArchiveError> {
        let replica = self.replica.clone();
        let read =
            tokio::task::spawn_blocking(move || replica.group().read_committed(first, bytes_max)).await;
        read.map_err(ArchiveError::from_source)?.map_err(ArchiveError::from_source)
    }

    /// Takes a snapshot for each new chain and at the configured interval, and applies the retention.
    async fn archive_snapshots(&self) {
        let lag = self.context.app.archive.track();
        let mut failures = FailureLog::default();
        let mut chains = self.chain.subscribe();
        loop {
            let chain = chains.borrow_and_update().clone();
            let mut pause = RETENTION_INTERVAL;
            if let Some(chain) = chain {
                match self.snapshot_and_expire(&chain, &lag).await {
                    Ok(due_in) => pause = pause.min(due_in),
                    Err(error) => {
                        lag.fall_behind();
                        failures.report(&format!("a snapshot of {}", self.replica.id()), &error);
                        pause = SNAPSHOT_RETRY_DELAY;
                    }
                }
            }
            tokio::select! {
                _changed = chains.changed() => {}
                () = sleep(pause) => {}
            }
        }
    }

    /// Returns the time until the next snapshot is due.
    async fn snapshot_and_expire(&self, chain: &Chain, lag: &ArchiveLag) -> Result<Duration, ArchiveError> {
        let context = &self.context;
        let store = &self.context.store;
        let interval = context.app.settings().cluster.archive.snapshot_interval;
        let age =
            chain.snapshots(store).await?.pop().map(|newest| self.replica.now_ms().abs_diff(newest.at_ms));
        let mut due_in =
            age.map_or(Duration::ZERO, |age_ms| interval.saturating_sub(Duration::from_millis(age_ms)));
        if due_in.is_zero() {
            // A chain cannot be restored before its first snapshot.
            if age.is_none() {
                lag.fall_behind();
            }
            self.upload_snapshot(chain).await?;
            due_in = interval;
        }
        lag.catch_up();
        retention::expire_group(store, &context.history, self.replica.id(), context.retention_cutoff_ms())
            .await?;
        Ok(due_in)
    }

    async fn upload_snapshot(&self, chain: &Chain) -> Result<(), ArchiveError> {
        let store = &self.context.store;
        let group = self.replica.id();
        let unreadable = || ArchiveError::from_source("the replica cannot be read");
        let copy = GroupCopy::open_local(self.replica.clone(), 0).await.ok_or_else(unreadable)?;
        let snapshot = SnapshotId { at_ms: self.replica.now_ms(), index: copy.info.index };
        let (finish, finished) = oneshot::channel();
        let records = spawn_copy_thread(move |out| copy.copy_to(group, out).map(|()| _ = finish.send(())));
        let mut records = records.map_err(ArchiveError::from_source)?;
        let mut parts = 0_u64;
        let mut is_done = false;
        while !is_done {
            let mut part = Vec::<Bytes>::new();
            let mut bytes = 0;
            while bytes < OBJECT_BYTES && !is_done {
                let record = records.recv().await;
                is_done = record.is_none();
                bytes += record.as_ref().map_or(0, Bytes::len);
                part.extend(record);
            }
            store.put(chain.part_name(snapshot, parts), part).await?;
            parts += 1;
        }
        finished.await.map_err(|_failed| unreadable())?;
        // Like a mark, a snapshot states that no entry up to its time is missing. It must not be ahead of its
        // chain's log either: after a disaster recovery, the chain could continue with entries that contradict it.
        self.confirm_current().await?;
        let applied = self.replica.group().metrics().applied_index.max(snapshot.index);
        let mut archived = self.archived_index.subscribe();
        archived.wait_for(|index| *index >= applied).await.map(drop).map_err(ArchiveError::from_source)?;
        store.put(chain.snapshot_name(snapshot), parts).await?;
        tracing::info!(%group, index = snapshot.index, "archived a snapshot");
        Ok(())
    }
}
