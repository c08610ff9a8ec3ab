//! Direct write access to the files of a stopped node, without a running store.

use redb::{Database, ReadTransaction, ReadableDatabase, WriteTransaction};

use super::error::StoreError;
use super::log::{self, LogChange, LogFound, LogReadError};
use super::record::LogRecord;
use super::witness::Witness;
use super::{StoreOptions, Volume, open_volume, sync_folder, upgrade};

/// The open `log.redb` and `state.redb`. The node cannot start while they are held.
pub(crate) struct Files {
    log: Database,
    state: Database,
    options: StoreOptions,
}

impl Files {
    /// Creates both files. Fails if either exists.
    pub(crate) fn create(options: &StoreOptions) -> Result<Self, StoreError> {
        for volume in [Volume::Log, Volume::State] {
            let file = options.file(volume);
            if file.exists() {
                let source = std::io::Error::from(std::io::ErrorKind::AlreadyExists);
                return Err(StoreError::Io { file, source });
            }
        }
        Self::open_or_make(options)
    }

    /// Opens the files of a stopped node.
    pub(crate) fn open(options: &StoreOptions) -> Result<Self, StoreError> {
        for volume in [Volume::Log, Volume::State] {
            let file = options.file(volume);
            if !file.exists() {
                return Err(StoreError::Missing { file });
            }
        }
        let files = Self::open_or_make(options)?;
        Witness::open(options, log::commits(&files.log).map_err(|error| files.error(Volume::Log, error))?)?;
        Ok(files)
    }

    fn open_or_make(options: &StoreOptions) -> Result<Self, StoreError> {
        // Open the log first: its file lock guards the whole data folder.
        let log = open_volume(options, Volume::Log)?;
        upgrade::add_checksums(options, Volume::State)?;
        let state = open_volume(options, Volume::State)?;
        sync_folder(&options.data_dir)?;
        let files = Self { log, state, options: options.clone() };
        log::create_tables(&files.log).map_err(|error| files.error(Volume::Log, error))?;
        Ok(files)
    }

    pub(crate) fn read_state(&self) -> Result<ReadTransaction, StoreError> {
        self.state.begin_read().map_err(|error| self.error(Volume::State, error))
    }

    pub(crate) fn write_state(&self) -> Result<WriteTransaction, StoreError> {
        self.state.begin_write().map_err(|error| self.error(Volume::State, error))
    }

    pub(crate) fn groups(&self) -> Result<Vec<u64>, StoreError> {
        log::groups(&self.log).map_err(|error| self.error(Volume::Log, error))
    }

    pub(crate) fn find_log(&self, group: u64) -> Result<LogFound, StoreError> {
        log::find(&self.log, group).map_err(|error| self.log_error(error))
    }

    pub(crate) fn read_log(
        &self,
        group: u64,
        first: u64,
        end: u64,
    ) -> Result<Vec<LogRecord<bytes::Bytes>>, StoreError> {
        log::read(&self.log, group, first, end, usize::MAX).map_err(|error| self.log_error(error))
    }

    /// Writes log changes, which are durable when this returns.
    pub(crate) fn change_log(&self, changes: &[(u64, LogChange)]) -> Result<(), StoreError> {
        let changed = || {
            let transaction = self.log.begin_write()?;
            log::write_changes(&transaction, changes)?;
            transaction.commit()?;
            Ok::<(), redb::Error>(())
        };
        changed().map_err(|error| self.error(Volume::Log, error))
    }

    pub(crate) fn state_error(&self, error: impl Into<redb::Error>) -> StoreError {
        self.error(Volume::State, error)
    }

    /// Returns an error that reports corruption in the data folder.
    pub(crate) fn damaged(&self, damage: &str) -> StoreError {
        StoreError::Damaged { file: self.options.data_dir.clone(), damage: damage.to_owned() }
    }

    fn log_error(&self, error: LogReadError) -> StoreError {
        error.told(self.options.file(Volume::Log))
    }

    fn error(&self, volume: Volume, error: impl Into<redb::Error>) -> StoreError {
        StoreError::database(self.options.file(volume), error)
    }
}
