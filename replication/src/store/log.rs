//! `log.redb`: the entries and votes of all groups, written by one thread.
//!
//! ```text
//! table  log.entries   (group, index) → entry record      see `record`
//! table  log.votes     group → checksummed vote           encoded by the group
//! table  log.purged    group → checksummed point          the last purged entry
//! table  log.deleted   group → checksummed point          the last entry of a log that was deleted
//! table  log.files     0 → checksummed number             the unique id of these files
//! table  log.heads     group → checksummed head           what the other tables must contain for the group
//!                      2⁶⁴ − 1 → checksummed number       the commit count, see `witness`
//! ```
//!
//! Rows are looked up by key, so a flipped bit in a key could silently hide a vote or the last entries. To
//! detect that, each group has a head record, which is written together with every change to them. The
//! record also has the commit index at the time of the last append, which only disaster recovery uses.
//!
//! The thread writes all queued jobs, of any group, in one transaction with one fsync (group commit), then
//! notifies the senders in job order. Votes and appends therefore stay ordered.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use bytes::Bytes;
use redb::{
    Database, Durability, ReadableDatabase, ReadableTable, Table, TableDefinition, TableError, TableHandle,
    WriteTransaction,
};

use super::DatabaseFile;
use super::commit_witness::{self, CommitWitness};
use super::error::{StoreError, StoreFailure};
use super::executor::{JobReceiver, PipelineExecutor, PipelineStep};
use super::failure::FailureFlag;
use super::record::{LogPoint, LogRecord, RecordCorruption, add_checksum, read_u64, verify_checksum};

pub(super) const ENTRIES_TABLE: TableDefinition<'_, (u64, u64), &[u8]> = TableDefinition::new("log.entries");
const VOTES_TABLE: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("log.votes");
const PURGE_POINTS_TABLE: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("log.purged");
const DELETED_LOGS_TABLE: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("log.deleted");
const FILES_ID_TABLE: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("log.files");

const SUMMARIES_TABLE: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("log.heads");
/// The key of the commit counter in [`SUMMARIES_TABLE`]. The counter is stored there because every commit writes to
/// that table anyway, so it costs no extra page write.
const COMMIT_COUNT_KEY: u64 = u64::MAX;

/// The maximum number of jobs per transaction, which bounds memory use and latency.
const BATCH_JOBS_MAX: usize = 1024;

/// Called on the log thread when the job is durable or has failed.
pub(crate) type CompletionCallback = Box<dyn FnOnce(io::Result<()>) + Send>;

/// A pending write to a group's log.
pub(crate) struct LogJob {
    pub(crate) group: u64,
    pub(crate) change: LogChange,
    pub(crate) done: CompletionCallback,
}

pub(crate) enum LogChange {
    /// Appends entries, and raises [`LogMetadata::committed`].
    Append {
        records: Vec<LogRecord<Bytes>>,
        committed: u64,
    },
    Vote(Vec<u8>),
    /// Removes the entries at and after this index.
    Truncate {
        from: u64,
    },
    /// Removes the entries up to and including this one.
    Purge {
        upto: LogPoint,
    },
    /// Records `last` as [`LogMetadata::deleted`].
    MarkDeleted {
        last: LogPoint,
    },
    /// Empties the log, and keeps the vote.
    Delete,
}

impl LogChange {
    const fn removes_entries(&self) -> bool {
        matches!(self, Self::Truncate { .. } | Self::Purge { .. } | Self::Delete)
    }
}

/// A group's stored vote, last purged entry and last entry, as read from the log file.
#[derive(Clone, Debug, Default)]
pub(crate) struct LogMetadata {
    pub(crate) vote: Option<Vec<u8>>,
    pub(crate) purged: Option<LogPoint>,
    pub(crate) last: Option<LogPoint>,
    /// The last entry of a log that this node has deleted, or has begun to delete.
    pub(crate) deleted: Option<LogPoint>,
    /// A lower bound of the commit index.
    pub(crate) committed: u64,
}

/// The advice appended to errors about a corrupt file.
pub(super) const RECOVERY_ADVICE: &str =
    "join this node to its cluster again, or restore a backup if it is a standalone node";

/// An error reading the log.
#[derive(Debug, thiserror::Error)]
pub(crate) enum LogReadError {
    #[error("entry {index} of the log of group g{group} is damaged: {damage}; {RECOVERY_ADVICE}")]
    EntryDamaged { group: u64, index: u64, damage: RecordCorruption },
    #[error("the log of group g{group} is missing entry {index}; {RECOVERY_ADVICE}")]
    EntryMissing { group: u64, index: u64 },
    #[error("the {what} of group g{group} is damaged: {damage}; {RECOVERY_ADVICE}")]
    RowDamaged { group: u64, what: &'static str, damage: RecordCorruption },
    #[error("the log of group g{group} has lost its {what}; {RECOVERY_ADVICE}")]
    Lost { group: u64, what: &'static str },
    #[error("the id of the data files is damaged: {damage}; {RECOVERY_ADVICE}")]
    NumberDamaged { damage: RecordCorruption },
    #[error("the log cannot be read: {0}")]
    Database(#[from] redb::Error),
}

impl LogReadError {
    /// Converts this to the store's public error type.
    pub(super) fn into_store_error(self, file: PathBuf) -> StoreError {
        match self {
            Self::Database(error) => StoreError::from_database_error(file, error),
            Self::EntryDamaged { .. }
            | Self::EntryMissing { .. }
            | Self::Lost { .. }
            | Self::NumberDamaged { .. }
            | Self::RowDamaged { .. } => StoreError::Damaged { file, damage: self.to_string() },
        }
    }
}

/// A summary of what a group's log must contain, used to detect lost rows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct LogSummary {
    /// The index after the last entry.
    end: u64,
    /// Whether a vote is stored.
    has_vote: bool,
    /// See [`LogMetadata::committed`]. Older versions ignore these bytes and do not write them.
    committed: u64,
}

impl LogSummary {
    fn encode(self) -> [u8; 17] {
        let mut bytes = [0; 17];
        bytes[..8].copy_from_slice(&self.end.to_le_bytes());
        bytes[8] = self.has_vote.into();
        bytes[9..].copy_from_slice(&self.committed.to_le_bytes());
        bytes
    }

    fn decode(bytes: &[u8]) -> Result<Self, RecordCorruption> {
        let has_vote = *bytes.get(8).ok_or(RecordCorruption::Length)? != 0;
        Ok(Self { end: read_u64(bytes)?, has_vote, committed: read_u64(&bytes[9..]).unwrap_or(0) })
    }
}

/// The log thread's counters.
#[derive(Debug, Default)]
pub(super) struct LogCounters {
    pub(super) commits: AtomicU64,
    /// Whether no entry was removed since the last overwrite began. It is false after a start.
    pub(super) is_overwritten: AtomicBool,
}

/// The worker that writes `log.redb`.
pub(super) struct LogWriter {
    pub(super) database: Arc<Database>,
    pub(super) failure: FailureFlag,
    pub(super) counts: Arc<LogCounters>,
    pub(super) drive: PipelineExecutor,
    /// `None` if the store is not backed by files.
    pub(super) witness: Option<CommitWitness>,
}

impl LogWriter {
    /// Runs until all senders are dropped or a write fails.
    pub(super) async fn run(self, mut jobs: JobReceiver<LogJob>) {
        while let Some(first) = jobs.recv().await {
            let batch = collect_batch(first, &mut jobs);
            let (changes, answers): (Vec<_>, Vec<_>) =
                batch.into_iter().map(|job| ((job.group, job.change), job.done)).unzip();
            // If the write panics, record the failure before the waiting senders are dropped.
            let _guard = self.failure.panic_guard(DatabaseFile::Log);
            self.drive.pause_at(PipelineStep::LogTaken).await;
            match self.write(&changes) {
                Ok(()) => {
                    self.counts.commits.fetch_add(1, Ordering::Relaxed);
                    if changes.iter().any(|(_group, change)| change.removes_entries()) {
                        self.counts.is_overwritten.store(false, Ordering::SeqCst);
                    }
                    self.drive.pause_at(PipelineStep::LogWritten).await;
                    for done in answers {
                        done(Ok(()));
                        self.drive.pause_at(PipelineStep::LogNotified).await;
                    }
                }
                Err(error) => {
                    let reason = error.to_string();
                    self.failure
                        .raise(StoreFailure::Storage { volume: DatabaseFile::Log, reason: reason.clone() });
                    for done in answers {
                        done(Err(io::Error::other(reason.clone())));
                    }
                    return;
                }
            }
        }
    }

    fn write(&self, changes: &[(u64, LogChange)]) -> Result<(), redb::Error> {
        let mut transaction = self.database.begin_write()?;
        if self.drive.injected_bugs().log_unsynced {
            transaction.set_durability(Durability::None)?;
        }
        write_changes(&transaction, changes)?;
        let Some(witness) = &self.witness else { return Ok(transaction.commit()?) };
        let mut heads = transaction.open_table(SUMMARIES_TABLE)?;
        let commits = read_commit_count(&heads)? + 1;
        heads.insert(COMMIT_COUNT_KEY, commit_witness::encode_count(commits).as_slice())?;
        drop(heads);
        transaction.commit()?;
        // Ignore write errors: a witness file with too low a count never causes a false corruption report.
        let _ = witness.write_count(commits);
        Ok(())
    }
}

/// Returns the number of commits that the log thread has made to this file.
pub(super) fn commit_count(database: &Database) -> Result<u64, redb::Error> {
    read_commit_count(&database.begin_read()?.open_table(SUMMARIES_TABLE)?)
}

fn read_commit_count(heads: &impl ReadableTable<u64, &'static [u8]>) -> Result<u64, redb::Error> {
    Ok(heads.get(COMMIT_COUNT_KEY)?.and_then(|row| commit_witness::decode_count(row.value())).unwrap_or(0))
}

/// Returns the groups that have a log.
pub(super) fn group_ids(database: &Database) -> Result<Vec<u64>, redb::Error> {
    let heads = database.begin_read()?.open_table(SUMMARIES_TABLE)?;
    heads.range(..COMMIT_COUNT_KEY)?.map(|row| Ok(row?.0.value())).collect()
}

fn collect_batch(first: LogJob, jobs: &mut JobReceiver<LogJob>) -> Vec<LogJob> {
    let mut batch = vec![first];
    while batch.len() < BATCH_JOBS_MAX {
        let Some(job) = jobs.try_recv() else {
            break;
        };
        batch.push(job);
    }
    batch
}

pub(super) fn write_changes(
    transaction: &WriteTransaction,
    changes: &[(u64, LogChange)],
) -> Result<(), redb::Error> {
    let mut entries = transaction.open_table(ENTRIES_TABLE)?;
    let mut table = transaction.open_table(SUMMARIES_TABLE)?;
    let mut heads = BTreeMap::new();
    for (group, change) in changes {
        let head = match heads.entry(*group) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(unknown) => unknown.insert(read_summary(&table, *group)?),
        };
        match change {
            LogChange::Append { records, committed } => {
                head.committed = head.committed.max(*committed);
                append_records(&mut entries, *group, records)?;
                head.end = records.last().map_or(head.end, |last| last.at.index + 1);
            }
            LogChange::Vote(vote) => {
                head.has_vote = true;
                transaction
                    .open_table(VOTES_TABLE)?
                    .insert(group, add_checksum(*group, 0, vote).as_slice())?;
            }
            LogChange::Truncate { from } => {
                entries.retain_in((*group, *from)..=(*group, u64::MAX), |_, _| false)?;
                head.end = head.end.min(*from);
            }
            LogChange::Purge { upto } => {
                entries.retain_in((*group, 0)..=(*group, upto.index), |_, _| false)?;
                let sealed = add_checksum(*group, 0, &upto.encode());
                transaction.open_table(PURGE_POINTS_TABLE)?.insert(group, sealed.as_slice())?;
                head.end = head.end.max(upto.index + 1);
            }
            LogChange::MarkDeleted { last } => {
                let sealed = add_checksum(*group, 0, &last.encode());
                transaction.open_table(DELETED_LOGS_TABLE)?.insert(group, sealed.as_slice())?;
            }
            LogChange::Delete => {
                entries.retain_in((*group, 0)..=(*group, u64::MAX), |_, _| false)?;
                transaction.open_table(PURGE_POINTS_TABLE)?.remove(group)?;
                head.end = 0;
                head.committed = 0;
            }
        }
    }
    for (group, head) in heads {
        table.insert(group, add_checksum(group, 0, &head.encode()).as_slice())?;
    }
    Ok(())
}

/// Reads a group's [`LogSummary`] record before its log is changed. A corrupt record fails the write,
/// because replacing it would hide a lost vote or lost entries from the check at the next start.
fn read_summary(
    heads: &impl ReadableTable<u64, &'static [u8]>,
    group: u64,
) -> Result<LogSummary, redb::Error> {
    let Some(row) = heads.get(group)? else { return Ok(LogSummary::default()) };
    verify_checksum(group, 0, row.value()).and_then(LogSummary::decode).map_err(|corruption| {
        redb::Error::Corrupted(format!("the log head of group {group} is corrupt: {corruption}"))
    })
}

fn append_records(
    entries: &mut Table<'_, (u64, u64), &'static [u8]>,
    group: u64,
    records: &[LogRecord<Bytes>],
) -> Result<(), redb::Error> {
    for record in records {
        let mut place = entries.insert_reserve((group, record.at.index), record.encoded_length())?;
        record.encode(group, place.as_mut());
    }
    Ok(())
}

/// Creates the tables, so that readers can open them.
pub(super) fn create_tables(database: &Database) -> Result<(), redb::Error> {
    let transaction = database.begin_write()?;
    transaction.open_table(ENTRIES_TABLE)?;
    transaction.open_table(VOTES_TABLE)?;
    transaction.open_table(PURGE_POINTS_TABLE)?;
    if !transaction.list_tables()?.any(|table| table.name() == SUMMARIES_TABLE.name()) {
        backfill_summaries(&transaction)?;
    }
    transaction.commit()?;
    Ok(())
}

/// Adds a [`LogSummary`] record for each group to a file written by an older version.
fn backfill_summaries(transaction: &WriteTransaction) -> Result<(), redb::Error> {
    let mut heads = BTreeMap::<u64, LogSummary>::new();
    for row in transaction.open_table(VOTES_TABLE)?.iter()? {
        heads.entry(row?.0.value()).or_default().has_vote = true;
    }
    for row in transaction.open_table(PURGE_POINTS_TABLE)?.iter()? {
        let (group, row) = row?;
        let purged = verify_checksum(group.value(), 0, row.value()).and_then(LogPoint::decode);
        heads.entry(group.value()).or_default().end = purged.map_or(0, |purged| purged.index + 1);
    }
    for row in transaction.open_table(ENTRIES_TABLE)?.iter()? {
        let (group, index) = row?.0.value();
        heads.entry(group).or_default().end = index + 1;
    }
    let mut table = transaction.open_table(SUMMARIES_TABLE)?;
    for (group, head) in heads {
        table.insert(group, add_checksum(group, 0, &head.encode()).as_slice())?;
    }
    Ok(())
}

/// Returns the unique id of this node's data files. If they have none yet, stores and returns `fresh`.
pub(super) fn get_or_init_files_id(database: &Database, fresh: u64) -> Result<u64, LogReadError> {
    let transaction = database.begin_write().map_err(redb::Error::from)?;
    let known = {
        let mut files = transaction.open_table(FILES_ID_TABLE).map_err(redb::Error::from)?;
        let known = files.get(0).map_err(redb::Error::from)?;
        let known = known.map(|row| verify_checksum(0, 0, row.value()).and_then(read_u64));
        let known = known.transpose().map_err(|damage| LogReadError::NumberDamaged { damage })?;
        if known.is_none() {
            let sealed = add_checksum(0, 0, &fresh.to_le_bytes());
            files.insert(0, sealed.as_slice()).map_err(redb::Error::from)?;
        }
        known
    };
    transaction.commit().map_err(redb::Error::from)?;
    Ok(known.unwrap_or(fresh))
}

/// Reads a group's vote, last purged entry and last entry. Checks them against its [`LogSummary`] record to detect
/// lost rows.
pub(super) fn read_metadata(database: &Database, group: u64) -> Result<LogMetadata, LogReadError> {
    let transaction = database.begin_read().map_err(redb::Error::from)?;
    let votes = transaction.open_table(VOTES_TABLE).map_err(redb::Error::from)?;
    let purged = transaction.open_table(PURGE_POINTS_TABLE).map_err(redb::Error::from)?;
    let entries = transaction.open_table(ENTRIES_TABLE).map_err(redb::Error::from)?;

    let vote = votes.get(group).map_err(redb::Error::from)?;
    let vote = vote
        .map(|row| verify_checksum(group, 0, row.value()).map(<[u8]>::to_vec))
        .transpose()
        .map_err(|damage| LogReadError::RowDamaged { group, what: "vote", damage })?;

    let purged = purged.get(group).map_err(redb::Error::from)?;
    let purged = purged
        .map(|row| verify_checksum(group, 0, row.value()).and_then(LogPoint::decode))
        .transpose()
        .map_err(|damage| LogReadError::RowDamaged { group, what: "purge mark", damage })?;

    let deleted = match transaction.open_table(DELETED_LOGS_TABLE) {
        Err(TableError::TableDoesNotExist(_)) => None,
        table => {
            let table = table.map_err(redb::Error::from)?;
            let row = table.get(group).map_err(redb::Error::from)?;
            row.map(|row| verify_checksum(group, 0, row.value()).and_then(LogPoint::decode))
        }
    };
    let deleted = deleted.transpose().map_err(|damage| LogReadError::RowDamaged {
        group,
        what: "deletion mark",
        damage,
    })?;

    let mut range = entries.range((group, 0)..=(group, u64::MAX)).map_err(redb::Error::from)?;
    let last = match range.next_back().transpose().map_err(redb::Error::from)? {
        Some((key, row)) => Some(decode_entry(group, key.value().1, row.value())?.at),
        None => purged,
    };
    let heads = match transaction.open_table(SUMMARIES_TABLE) {
        // The file is from an older version and is only being inspected.
        Err(TableError::TableDoesNotExist(_)) => {
            return Ok(LogMetadata { vote, purged, last, deleted, committed: 0 });
        }
        heads => heads.map_err(redb::Error::from)?,
    };
    let head = heads.get(group).map_err(redb::Error::from)?;
    let head =
        head.map(|row| verify_checksum(group, 0, row.value()).and_then(LogSummary::decode)).transpose();
    let head = head.map_err(|damage| LogReadError::RowDamaged { group, what: "head", damage })?;
    let committed = head.map_or(0, |head| head.committed);
    let lost = |what| Err(LogReadError::Lost { group, what });
    match head {
        None if vote.is_some() || last.is_some() => lost("head"),
        Some(head) if head.has_vote && vote.is_none() => lost("vote"),
        Some(head) if last.map_or(0, |last| last.index + 1) < head.end => lost("last entries"),
        Some(_) | None => Ok(LogMetadata { vote, purged, last, deleted, committed }),
    }
}

/// Reads the entries in `first..end`, up to `bytes_max` bytes but at least one entry.
pub(super) fn read_entries(
    database: &Database,
    group: u64,
    first: u64,
    end: u64,
    bytes_max: usize,
) -> Result<Vec<LogRecord<Bytes>>, LogReadError> {
    let transaction = database.begin_read().map_err(redb::Error::from)?;
    let entries = transaction.open_table(ENTRIES_TABLE).map_err(redb::Error::from)?;
    let mut records = Vec::new();
    let mut next = first;
    let mut bytes = 0;
    for row in entries.range((group, first)..(group, end)).map_err(redb::Error::from)? {
        let (key, row) = row.map_err(redb::Error::from)?;
        let (_, index) = key.value();
        if index != next {
            return Err(LogReadError::EntryMissing { group, index: next });
        }
        let record = decode_entry(group, index, row.value())?;
        bytes += record.body.len();
        if bytes > bytes_max && !records.is_empty() {
            return Ok(records);
        }
        let body = Bytes::copy_from_slice(record.body);
        records.push(LogRecord { at: record.at, kind: record.kind, body });
        next += 1;
    }
    if next < end {
        return Err(LogReadError::EntryMissing { group, index: next });
    }
    Ok(records)
}

fn decode_entry(group: u64, index: u64, stored: &[u8]) -> Result<LogRecord<&[u8]>, LogReadError> {
    LogRecord::decode(group, index, stored).map_err(|damage| LogReadError::EntryDamaged {
        group,
        index,
        damage,
    })
}

#[cfg(test)]
mod tests {
    use redb::backends::InMemoryBackend;

    use super::*;

    #[test]
    fn corrupt_head_fails_the_write() {
        let database = Database::builder().create_with_backend(InMemoryBackend::new()).unwrap();
        let transaction = database.begin_write().unwrap();
        write_changes(&transaction, &[(7, LogChange::Vote(vec![1]))]).unwrap();
        let mut heads = transaction.open_table(SUMMARIES_TABLE).unwrap();
        let mut head = heads.get(7).unwrap().unwrap().value().to_vec();
        head[0] ^= 1;
        heads.insert(7, head.as_slice()).unwrap();
        drop(heads);
        let result = write_changes(&transaction, &[(7, LogChange::Truncate { from: 1 })]);
        assert!(matches!(result, Err(redb::Error::Corrupted(_))), "{result:?}");
    }
}
