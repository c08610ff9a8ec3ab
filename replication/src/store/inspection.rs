//! Read access to the files of a stopped node.

use std::fmt;

use bytes::Bytes;
use redb::{Database, ReadTransaction, ReadableDatabase};

use super::error::StoreError;
use super::log::{self, LogReadError};
use super::record::{Damage, LogRecord};
use super::{StoreOptions, Volume, open_volume};

/// The open `state.redb` of a stopped node. The node cannot start while it is held.
pub struct Inspection {
    state: Database,
    options: StoreOptions,
}

impl fmt::Debug for Inspection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Inspection({})", self.options.data_dir.display())
    }
}

impl Inspection {
    /// Begins a read transaction on the state of all groups.
    ///
    /// # Errors
    /// Returns the database's error.
    pub fn begin_read(&self) -> Result<ReadTransaction, StoreError> {
        self.state.begin_read().map_err(|error| StoreError::database(self.options.file(Volume::State), error))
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
pub fn inspect(options: &StoreOptions) -> Result<Inspection, StoreError> {
    Ok(Inspection { state: open(options, Volume::State)?, options: options.clone() })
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
        let failed = |error: LogReadError| error.told(self.options.file(Volume::Log));
        let found = log::find(&self.log, group).map_err(failed)?;
        let first = found.purged.map_or(0, |purged| purged.index + 1);
        let end = found.last.map_or(0, |last| last.index + 1);
        Ok((first, log::read(&self.log, group, first, end, usize::MAX).map_err(failed)?))
    }

    pub(crate) fn damaged(&self, group: u64, index: u64, damage: Damage) -> StoreError {
        LogReadError::EntryDamaged { group, index, damage }.told(self.options.file(Volume::Log))
    }
}

/// Opens the log of a stopped node for reading.
///
/// # Errors
/// Same as [`inspect`].
pub fn inspect_log(options: &StoreOptions) -> Result<LogInspection, StoreError> {
    Ok(LogInspection { log: open(options, Volume::Log)?, options: options.clone() })
}

fn open(options: &StoreOptions, volume: Volume) -> Result<Database, StoreError> {
    let file = options.file(volume);
    if !file.exists() {
        return Err(StoreError::Missing { file });
    }
    open_volume(options, volume)
}
