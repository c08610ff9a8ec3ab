//! Backup and restore of a group's state.
//!
//! A backup contains the same rows as the snapshot sent to a lagging replica (see
//! [`snapshot`](super::snapshot)), read from one transaction while the group keeps running. A restored group
//! has a single voter, the node it was restored for, because the other voters may have acknowledged entries
//! that the backup lacks.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::{Buf, BufMut, Bytes};
use openraft::{BasicNode, Membership, StoredMembership};
use redb::{Durability, ReadTransaction, WriteTransaction};
use serde::{Deserialize, Serialize};

use super::Group;
use super::batch::CommandBatch;
use super::consensus::{ConsensusLeaderId, ConsensusVote, encode_membership, encode_vote, to_log_id};
use super::log_replay::CommittedEntry;
use super::offline_log::OfflineEntry;
use super::snapshot::{RowBuffer, SnapshotTable, SnapshotTables, TableHeader, check_rows};
use crate::identity::{GroupId, Level, NodeId};
use crate::machine::{EntryPosition, Machine, MachineError};
use crate::store::log::LogChange;
use crate::store::progress::ApplyProgress;
use crate::store::record::LogPoint;
use crate::store::{OfflineFiles, StoreError, StoreOptions};

/// The approximate size of a chunk, in bytes. A larger row gets a chunk of its own.
const CHUNK_BYTES: usize = 1 << 20;
/// The maximum number of unsynced row bytes during a restore.
const UNSYNCED_BYTES_MAX: usize = 64 << 20;
/// The maximum number of unsynced commands during a replay.
const UNSYNCED_COMMANDS_MAX: usize = 10_000;

/// The header that precedes a group's rows in a backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupHeader {
    /// The group that was backed up.
    pub group: GroupId,
    /// The index of the last entry reflected in the rows.
    pub index: u64,
    term: u64,
    /// The group's time, in milliseconds since the Unix epoch.
    pub now_ms: u64,
    /// The group's feature level.
    pub level: Level,
    tables: Vec<TableHeader>,
}

impl BackupHeader {
    /// Returns the header that restores the same rows as another group.
    #[must_use]
    pub fn for_group(mut self, group: GroupId) -> Self {
        for table in &mut self.tables {
            table.replace_prefix(&self.group.table_prefix(), &group.table_prefix());
        }
        Self { group, ..self }
    }
}

/// Reads a group's rows in chunks.
pub struct BackupReader {
    head: BackupHeader,
    tables: Vec<Arc<dyn SnapshotTable>>,
    table: usize,
    after: Option<Vec<u8>>,
    rows: u64,
}

impl<M: Machine> Group<M> {
    /// Returns a reader over the group's state as seen by this transaction, or `None` if no entry has been
    /// applied yet.
    ///
    /// # Errors
    /// Fails if the state cannot be read.
    pub fn back_up(&self, state: &ReadTransaction) -> Result<Option<BackupReader>, MachineError> {
        let receiver = &self.inner.lasting.receiver;
        let ApplyProgress { applied: Some(applied), now_ms, level, .. } =
            ApplyProgress::read_from_snapshot(state, receiver.group.0)?
        else {
            return Ok(None);
        };
        let mut tables = Vec::new();
        for table in receiver.tables.iter() {
            if table.has_rows(state)? {
                tables.push(Arc::clone(table));
            }
        }
        let head = BackupHeader {
            group: receiver.group,
            index: applied.index,
            term: applied.term,
            now_ms,
            level,
            tables: tables.iter().map(|table| table.head()).collect(),
        };
        Ok(Some(BackupReader { head, tables, table: 0, after: None, rows: 0 }))
    }
}

impl BackupReader {
    /// Returns the header that precedes the rows.
    #[must_use]
    pub const fn header(&self) -> &BackupHeader {
        &self.head
    }

    /// Returns the number of rows read so far.
    #[must_use]
    pub const fn rows_read(&self) -> u64 {
        self.rows
    }

    /// Returns the next chunk of rows, or `None` at the end. `state` must be the transaction that the reader
    /// was created with.
    ///
    /// # Errors
    /// Fails if the state cannot be read.
    pub fn next_chunk(&mut self, state: &ReadTransaction) -> Result<Option<Bytes>, MachineError> {
        while let Some(table) = self.tables.get(self.table) {
            let mut rows = RowBuffer::default();
            // The table count always fits in a `u32`.
            rows.bytes.put_u32_le(u32::try_from(self.table).unwrap_or(u32::MAX));
            self.after = table.read(state, self.after.as_deref(), &mut rows, CHUNK_BYTES)?;
            if self.after.is_none() {
                self.table += 1;
            }
            self.rows += rows.count;
            if rows.count > 0 {
                return Ok(Some(rows.bytes.freeze()));
            }
        }
        Ok(None)
    }
}

/// An error restoring a backup.
#[derive(Debug, thiserror::Error)]
pub enum RestoreError {
    /// The files cannot be written.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The state machine rejected the restored state.
    #[error("cannot open group {group}: {reason}")]
    Machine {
        /// The affected group.
        group: GroupId,
        /// The underlying error.
        reason: String,
    },
    /// The backup was made by a newer version.
    #[error(
        "group {group} was backed up by a newer version (unknown table {table:?} or feature level \
         {level}): restore it with the version that made the backup"
    )]
    TooNew {
        /// The affected group.
        group: GroupId,
        /// The table that this version does not know. Empty if the feature level is the cause.
        table: String,
        /// The group's feature level.
        level: Level,
    },
    /// The rows are malformed.
    #[error("cannot read the rows of group {group}: the backup is damaged")]
    Damaged {
        /// The affected group.
        group: GroupId,
    },
}

/// A new set of store files into which groups are restored.
pub struct Restoration {
    files: OfflineFiles,
}

impl Restoration {
    /// Creates the files.
    ///
    /// # Errors
    /// Fails if the files already exist or cannot be created.
    pub fn begin(options: &StoreOptions) -> Result<Self, StoreError> {
        Ok(Self { files: OfflineFiles::create(options)? })
    }

    /// Like [`begin`](Self::begin), on empty backends instead of files, for simulation.
    ///
    /// # Errors
    /// Fails if the databases cannot be created.
    #[cfg(feature = "testing")]
    pub fn begin_with(
        log: impl redb::StorageBackend,
        state: impl redb::StorageBackend,
        options: &StoreOptions,
    ) -> Result<Self, StoreError> {
        Ok(Self { files: OfflineFiles::open_with(log, state, options)? })
    }

    /// Starts restoring a group. `machine` must be a new state machine for that group.
    ///
    /// # Errors
    /// Fails if this version does not support the group's tables or feature level, or if the files cannot be
    /// written.
    pub fn restore_group<M: Machine>(
        &self,
        head: BackupHeader,
        mut machine: M,
    ) -> Result<GroupRestoration<'_, M>, RestoreError> {
        let group = head.group;
        let too_new =
            |table: &str| RestoreError::TooNew { group, table: table.to_owned(), level: head.level };
        if head.level > machine.level_max() {
            return Err(too_new(""));
        }
        let tables = self.write_state(Durability::None, |state| {
            machine.open(state)?;
            Ok(machine.table_set()?.0)
        });
        let own = tables.map_err(|failed| failed.into_restore_error(group))?;
        let known: BTreeMap<String, _> = own.iter().map(|table| (table.name().to_owned(), table)).collect();
        let table = |wanted: &TableHeader| {
            let table = known.get(wanted.name()).filter(|table| table.head() == *wanted);
            table.map(|table| Arc::clone(table)).ok_or_else(|| too_new(wanted.name()))
        };
        let tables = head.tables.iter().map(table).collect::<Result<Vec<_>, _>>()?;
        Ok(GroupRestoration { of: self, head, machine, own, tables, unsynced: 0 })
    }

    /// Returns a read transaction on the groups restored so far.
    ///
    /// # Errors
    /// Fails if the state cannot be read.
    pub fn snapshot(&self) -> Result<ReadTransaction, StoreError> {
        self.files.begin_state_read()
    }

    /// Opens a completely restored group, to apply commands to it. `machine` must be a new state machine for
    /// that group.
    ///
    /// # Errors
    /// Fails if the state cannot be opened, or if the group's log has entries that its state lacks.
    pub fn open_group<M: Machine>(
        &self,
        group: GroupId,
        mut machine: M,
    ) -> Result<RestoredGroup<'_, M>, RestoreError> {
        let opened = self.write_state(Durability::None, |state| {
            machine.open(state)?;
            ApplyProgress::read(state, group.0)
        });
        let progress = opened.map_err(|failed| failed.into_restore_error(group))?;
        let logged = self.files.log_metadata(group.0)?.last;
        let Some(applied) =
            progress.applied.filter(|applied| logged.is_none_or(|last| last.index <= applied.index))
        else {
            let reason = "its state is missing or older than its log".to_owned();
            return Err(RestoreError::Machine { group, reason });
        };
        Ok(RestoredGroup { of: self, group, machine, progress, applied, unsynced: 0 })
    }

    /// Appends an entry to the log of a group whose restoration is [finished](GroupRestoration::finish).
    ///
    /// # Errors
    /// Fails if the group was not restored, or if the log cannot be written.
    pub fn append_entry(&self, group: GroupId, entry: &OfflineEntry) -> Result<(), RestoreError> {
        let last = self.files.log_metadata(group.0)?.last.ok_or(RestoreError::Damaged { group })?;
        Ok(self.files.write_log_changes(&[(
            group.0,
            LogChange::Append { records: vec![entry.to_record_after(last)], committed: 0 },
        )])?)
    }

    /// Runs `work` in its own write transaction on the state.
    fn write_state<T>(
        &self,
        durability: Durability,
        work: impl FnOnce(&WriteTransaction) -> Result<T, MachineError>,
    ) -> Result<T, WriteError> {
        let mut state = self.files.begin_state_write()?;
        state.set_durability(durability).map_err(|error| self.files.state_error(error))?;
        state.set_quick_repair(matches!(durability, Durability::Immediate));
        let done = work(&state).map_err(WriteError::Machine)?;
        state.commit().map_err(|error| self.files.state_error(error))?;
        Ok(done)
    }

    /// Makes the group's log start after `applied`, with `node` as the only voter. Returns the matching progress,
    /// which the caller writes to the state.
    fn reset_log(
        &self,
        group: GroupId,
        node: NodeId,
        applied: LogPoint,
        now_ms: u64,
        level: Level,
    ) -> Result<ApplyProgress, RestoreError> {
        let nodes = BTreeMap::from([(node, BasicNode::new(""))]);
        let members = Membership::new(vec![BTreeSet::from([node])], nodes)
            .map_err(|error| RestoreError::Machine { group, reason: error.to_string() })?;
        let progress = ApplyProgress {
            applied: Some(applied),
            now_ms,
            level,
            membership: encode_membership(&StoredMembership::new(Some(to_log_id(applied)), members)),
            arrived: Some(applied),
            answered: 0,
        };
        // Write the log first. If the restore is interrupted, the log then starts after the end of the state,
        // so the incomplete restore is detected when the group is opened.
        let leader_id = ConsensusLeaderId { term: applied.term, voted_for: node };
        let vote = encode_vote(&ConsensusVote { leader_id, committed: false });
        self.files.write_log_changes(&[
            (group.0, LogChange::Vote(vote)),
            (group.0, LogChange::Purge { upto: applied }),
        ])?;
        Ok(progress)
    }
}

/// A restored group that has not started yet. Its node is the only voter, so commands need no consensus.
pub struct RestoredGroup<'r, M> {
    of: &'r Restoration,
    group: GroupId,
    machine: M,
    progress: ApplyProgress,
    applied: LogPoint,
    /// The number of replayed commands since the last sync.
    unsynced: usize,
}

impl<M: Machine> RestoredGroup<'_, M> {
    /// Returns the group's feature level.
    #[must_use]
    pub const fn level(&self) -> Level {
        self.progress.level
    }

    /// Raises the group's feature level for the following entries, if it is lower.
    pub fn raise_level(&mut self, level: Level) {
        self.progress.level = self.progress.level.max(level);
    }

    /// Returns the group's time, in milliseconds since the Unix epoch.
    #[must_use]
    pub const fn now_ms(&self) -> u64 {
        self.progress.now_ms
    }

    /// Applies `commands` as the group's next entry, at its current time and feature level, and returns their
    /// responses. Like the rest of the restored state, the entry reaches later replicas in a snapshot.
    ///
    /// # Errors
    /// Fails if the state machine fails or the files cannot be written. The restore must then be abandoned.
    pub fn apply(&mut self, commands: &[Bytes]) -> Result<Vec<M::Answer>, RestoreError> {
        let Self { of, group, machine, progress, applied, .. } = self;
        applied.index += 1;
        progress.applied = Some(*applied);
        progress.arrived = Some(*applied);
        of.files.write_log_changes(&[(group.0, LogChange::Purge { upto: *applied })])?;
        let at = EntryPosition { index: applied.index, now_ms: progress.now_ms, level: progress.level };
        let mut answers = Vec::new();
        let written = of.write_state(Durability::Immediate, |state| {
            machine.apply(state, at, commands, &mut answers)?;
            progress.write(state, group.0)
        });
        written.map_err(|failed| failed.into_restore_error(*group))?;
        machine.committed();
        Ok(answers)
    }

    /// Applies archived entries as the original group did, and skips those that the state already has. Stops
    /// and returns `false` at the first entry whose timestamp `is_wanted` rejects. The caller ensures that no
    /// entry is missing, and calls [`finish`](Self::finish) after the last.
    ///
    /// # Errors
    /// Fails if an entry is malformed or from a newer version, or if the files cannot be written. The restore
    /// must then be abandoned.
    pub fn replay(
        &mut self,
        entries: &[CommittedEntry],
        is_wanted: &dyn Fn(u64) -> bool,
    ) -> Result<bool, RestoreError> {
        let Self { of, group, machine, progress, applied, unsynced } = self;
        let mut batches = Vec::with_capacity(entries.len());
        for entry in entries.iter().filter(|entry| entry.index > applied.index) {
            let decoded = CommandBatch::from_bytes(entry.body.clone()).decode();
            let (stamp, commands) = decoded.map_err(|_damage| RestoreError::Damaged { group: *group })?;
            if stamp.level > machine.level_max() {
                return Err(RestoreError::TooNew { group: *group, table: String::new(), level: stamp.level });
            }
            *unsynced += commands.len();
            batches.push((entry.index, stamp, commands));
        }
        let mut durability = Durability::None;
        if *unsynced >= UNSYNCED_COMMANDS_MAX {
            durability = Durability::Immediate;
            *unsynced = 0;
        }
        let written = of.write_state(durability, |state| {
            for (index, stamp, commands) in batches {
                let now_ms = progress.now_ms.max(stamp.now_ms);
                let level = progress.level.max(stamp.level);
                if !is_wanted(now_ms) {
                    return Ok(false);
                }
                machine.apply(state, EntryPosition { index, now_ms, level }, &commands, &mut Vec::new())?;
                applied.index = index;
                progress.now_ms = now_ms;
                progress.level = level;
            }
            Ok(true)
        });
        let is_complete = written.map_err(|failed| failed.into_restore_error(*group))?;
        machine.committed();
        Ok(is_complete)
    }

    /// Syncs the group, and sets its voter and time as [`GroupRestoration::finish`] does.
    ///
    /// # Errors
    /// Fails if the files cannot be written.
    pub fn finish(self, node: NodeId, now_ms: u64) -> Result<(), RestoreError> {
        let Self { of, group, progress, applied, .. } = self;
        let progress = of.reset_log(group, node, applied, progress.now_ms.max(now_ms), progress.level)?;
        let written = of.write_state(Durability::Immediate, |state| progress.write(state, group.0));
        written.map_err(|failed| failed.into_restore_error(group))
    }
}

/// An error writing to the state.
enum WriteError {
    Store(StoreError),
    Machine(MachineError),
}

impl From<StoreError> for WriteError {
    fn from(error: StoreError) -> Self {
        Self::Store(error)
    }
}

impl WriteError {
    fn into_restore_error(self, group: GroupId) -> RestoreError {
        match self {
            Self::Store(error) => error.into(),
            Self::Machine(error) => RestoreError::Machine { group, reason: error.format_chain() },
        }
    }
}

/// A group that is being restored.
pub struct GroupRestoration<'r, M> {
    of: &'r Restoration,
    head: BackupHeader,
    machine: M,
    /// All tables of the state machine, including those that the backup does not contain.
    own: SnapshotTables,
    tables: Vec<Arc<dyn SnapshotTable>>,
    unsynced: usize,
}

impl<M: Machine> GroupRestoration<'_, M> {
    /// Writes the next chunk and returns its number of rows.
    ///
    /// # Errors
    /// Fails if the rows are malformed or cannot be written.
    pub fn write_chunk(&mut self, mut rows: Bytes) -> Result<u64, RestoreError> {
        let group = self.head.group;
        let damaged = || RestoreError::Damaged { group };
        if rows.len() < 4 {
            return Err(damaged());
        }
        let table = self.tables.get(rows.get_u32_le() as usize).ok_or_else(damaged)?;
        let count = check_rows(table.as_ref(), rows.clone()).map_err(|_garbage| damaged())?;
        self.unsynced += rows.len();
        // Sync periodically, because the database reuses freed pages only after a durable commit.
        let durability =
            if self.unsynced < UNSYNCED_BYTES_MAX { Durability::None } else { Durability::Immediate };
        if matches!(durability, Durability::Immediate) {
            self.unsynced = 0;
        }
        let written = self.of.write_state(durability, |state| table.insert_incoming(state, rows));
        written.map_err(|failed| failed.into_restore_error(group))?;
        Ok(count)
    }

    /// Installs the restored tables and syncs them to disk. `node` becomes the group's only voter. The
    /// group's time advances to at least `now_ms`, which is trusted because an operator runs the restore.
    ///
    /// # Errors
    /// Fails if the state machine cannot open the restored state, or if it cannot be written.
    pub fn finish(self, node: NodeId, now_ms: u64) -> Result<(), RestoreError> {
        let Self { of, head, mut machine, own, .. } = self;
        let group = head.group;
        let applied = LogPoint { term: head.term, index: head.index };
        let progress = of.reset_log(group, node, applied, head.now_ms.max(now_ms), head.level)?;
        let written = of.write_state(Durability::Immediate, |state| {
            for table in own.iter() {
                table.replace(state)?;
            }
            progress.write(state, group.0)?;
            machine.open(state)
        });
        written.map_err(|failed| failed.into_restore_error(group))
    }
}
