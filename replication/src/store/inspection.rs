//! Read access to the files of a stopped node.

use std::fmt;

use bytes::Bytes;
use redb::{Database, ReadTransaction, ReadableDatabase};

use super::error::StoreError;
use super::log::{self, LogReadError};
use super::record::{LogRecord, RecordCorruption};
use super::{DatabaseFile, StoreOptions, open_database_file};

/// The open `state.redb` of a stopped node. The node cannot start while it is held.
pub struct StateInspection {
    state: Database,
    options: StoreOptions,
}

impl fmt::Debug for StateInspection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Inspection({})", self.options.data_dir.display())
    }
}

impl StateInspection {
    /// Begins a read transaction on the state of all groups.
    ///
    /// # Errors
    /// Returns the database's error.
    pub fn begin_read(&self) -> Result<ReadTransaction, StoreError> {
        self.state.begin_read().map_err(|error| {
            StoreError::from_database_error(self.options.file_path(DatabaseFile::State), error)
        })
    }
}

/// Opens the state of a stopped node for reading.
///
/// After a crash, the state is consistent as of its last sync. Later entries are only in the log until the
/// node has been started again.
///
/// # Errors
/// [`StoreError::InUse`] if the node is running, [`StoreError::Missing`] if the file does not exist,
/// [`StoreError::Refused`] if the key is wrong.
pub fn inspect_state(options: &StoreOptions) -> Result<StateInspection, StoreError> {
    Ok(StateInspection { state: open_existing(options, DatabaseFile::State)?, options: options.clone() })
}

/// The open `log.redb` of a stopped node. The node cannot start while it is held.
pub struct LogInspection {
    log: Database,
    options: StoreOptions,
}

impl fmt::Debug for LogInspection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "LogInspection({})", self.options.data_dir.display())
    }
}

impl LogInspection {
    /// Returns the first index that a group's log may contain, and all of its entries.
    pub(crate) fn records(&self, group: u64) -> Result<(u64, Vec<LogRecord<Bytes>>), StoreError> {
        let failed = |error: LogReadError| error.into_store_error(self.options.file_path(DatabaseFile::Log));
        let found = log::read_metadata(&self.log, group).map_err(failed)?;
        let first = found.purged.map_or(0, |purged| purged.index + 1);
        let end = found.last.map_or(0, |last| last.index + 1);
        Ok((first, log::read_entries(&self.log, group, first, end, usize::MAX).map_err(failed)?))
    }

    pub(crate) fn corruption_error(&self, group: u64, index: u64, damage: RecordCorruption) -> StoreError {
        LogReadError::EntryDamaged { group, index, damage }
            .into_store_error(self.options.file_path(DatabaseFile::Log))
    }
}

/// Opens the log of a stopped node for reading.
///
/// # Errors
/// Same as [`inspect_state`].
pub fn inspect_log(options: &StoreOptions) -> Result<LogInspection, StoreError> {
    Ok(LogInspection { log: open_existing(options, DatabaseFile::Log)?, options: options.clone() })
}

fn open_existing(options: &StoreOptions, volume: DatabaseFile) -> Result<Database, StoreError> {
    let file = options.file_path(volume);
    if !file.exists() {
        return Err(StoreError::Missing { file });
    }
    open_database_file(options, volume)
}
