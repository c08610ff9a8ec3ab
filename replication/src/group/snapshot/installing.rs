//! Installs a received snapshot as the group's state.

use std::io;
use std::sync::Arc;

use parking_lot::Mutex;
use redb::WriteTransaction;
use tokio::sync::oneshot;

use super::super::consensus::{decode_membership, to_log_id};
use super::super::diverged_states;
use super::super::members::Members;
use super::super::state::{GroupStatus, RunningMachine};
use super::tables::SnapshotTables;
use crate::identity::{GroupId, NodeId};
use crate::machine::MachineError;
use crate::store::progress::ApplyProgress;
use crate::store::state::{GroupProgress, StateJob};
use crate::store::{ErasureMarks, Store};

/// The handles needed to install a snapshot into a group.
pub(in crate::group) struct SnapshotInstaller<'a> {
    pub(in crate::group) store: &'a Store,
    pub(in crate::group) group: GroupId,
    pub(in crate::group) node: NodeId,
    pub(in crate::group) running: &'a Arc<Mutex<RunningMachine>>,
    pub(in crate::group) tables: &'a SnapshotTables,
    pub(in crate::group) marks: &'a Arc<GroupStatus>,
}

impl SnapshotInstaller<'_> {
    /// Replaces the group's state with the staged snapshot and syncs it to disk. If `parted` is set, the old
    /// state diverged from the sender's at that index and is retained.
    pub(in crate::group) async fn install(
        &self,
        progress: ApplyProgress,
        diverged: Option<u64>,
    ) -> io::Result<()> {
        let (done, installed) = oneshot::channel();
        let job = InstallJob {
            group: self.group,
            running: Arc::clone(self.running),
            tables: Arc::clone(self.tables),
            marks: Arc::clone(self.marks),
            members: Members::new(&decode_membership(&progress).map_err(io::Error::other)?),
            node: self.node,
            progress: progress.clone(),
            diverged,
            done,
        };
        self.store.submit_state_job(Box::new(job)).map_err(io::Error::other)?;
        installed.await.map_err(|_dropped| io::Error::other(self.store.stopped_error()))?;
        // The log is purged next, so the state must be durable first.
        self.store.sync_state().await.map_err(io::Error::other)?;
        tracing::info!(
            group = %self.group, at = ?progress.applied.map(to_log_id), "parted" = ?diverged, "installed a snapshot from another replica"
        );
        Ok(())
    }
}

struct InstallJob {
    group: GroupId,
    running: Arc<Mutex<RunningMachine>>,
    tables: SnapshotTables,
    marks: Arc<GroupStatus>,
    members: Members,
    node: NodeId,
    progress: ApplyProgress,
    diverged: Option<u64>,
    done: oneshot::Sender<()>,
}

impl StateJob for InstallJob {
    fn apply(&mut self, state: &WriteTransaction) -> Result<GroupProgress, MachineError> {
        let mut running = self.running.lock();
        if let Some(since) = self.diverged {
            diverged_states::archive_tables(state, self.group, &self.tables, since, &running.progress)?;
        }
        for table in self.tables.iter() {
            table.replace(state)?;
        }
        self.progress.write(state, self.group.0)?;
        running.machine.open(state)?;
        running.progress = self.progress.clone();
        Ok(GroupProgress { group: self.group.0, progress: self.progress.clone() })
    }

    fn mark_erasures(&self, state: &WriteTransaction) -> Result<(), redb::Error> {
        // The snapshot can lack data that the old tables had, and that the local ones were derived from.
        let mut local = self.running.lock().machine.local_tables();
        local.extend(self.running.lock().machine.take_erased_tables());
        ErasureMarks::update(state, self.group.0, &|marks| marks.mark(&local))
    }

    fn committed(self: Box<Self>) {
        self.running.lock().machine.committed();
        self.marks.record_progress(&self.progress);
        self.marks.record_members(self.members, self.node);
        self.marks.applied.send_replace(self.progress.applied.map_or(0, |at| at.index));
        // Raft may have stopped waiting if it is shutting down.
        let _ = self.done.send(());
    }
}
