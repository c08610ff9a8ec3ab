//! The audit log component of the state machine.

use std::collections::BTreeSet;
use std::convert::Infallible;

use marquee_ledger::{FatalError, OrganizationId, TableVisitor};
use marquee_schema::Stored;
use redb::WriteTransaction;
use serde::Deserialize;

use super::RETENTION_MS;
use super::entity::AuditEntry;
use super::tables::{TableNames, Tables};
use crate::component::{CommandResult, Component, EntryContext};
use crate::machine::PublicChange;
use crate::partition::Partition;

/// The maximum number of entries in a command.
pub const ENTRIES_MAX: usize = 100;
/// The maximum length of each text of an entry.
pub const TEXT_BYTES_MAX: usize = 500;

/// A command of the audit log.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Command {
    /// Adds the entries whose ids the log does not have yet, and deletes some expired entries of any log.
    #[stored(since = 11, fields = 2)]
    Append {
        /// An organization, or [`PLATFORM_LOG`](super::PLATFORM_LOG).
        log: OrganizationId,
        /// The new entries. A time in the future is replaced by the group's time.
        entries: Vec<AuditEntry>,
    },
}

/// The result of a successful command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum Outcome {
    /// The log has all the entries.
    #[stored(since = 11)]
    Appended,
}

/// The reason why a command was refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// The command exceeds [`ENTRIES_MAX`] or [`TEXT_BYTES_MAX`].
    #[error("the audit log entries are too many or too long")]
    #[stored(since = 11)]
    TooLarge,
}

/// The audit logs of one group's account shards.
pub struct Audit {
    names: TableNames,
    /// Set when a command deletes expired entries. The state machine resets it.
    pub(crate) has_expired_rows: bool,
}

impl Audit {
    /// Creates the component with its tables under `namespace`.
    #[must_use]
    pub fn new(namespace: &str) -> Self {
        Self { names: TableNames::new(namespace), has_expired_rows: false }
    }

    /// Returns the account shards that have entries.
    pub(crate) fn shards(&self, state: &WriteTransaction) -> Result<BTreeSet<u32>, FatalError> {
        self.names.shards(state)
    }
}

fn is_too_long(entry: &AuditEntry) -> bool {
    [&entry.action, &entry.target, &entry.request_id, &entry.detail]
        .iter()
        .any(|text| text.len() > TEXT_BYTES_MAX)
}

impl Component for Audit {
    type Command = Command;
    type Outcome = Outcome;
    type Refusal = Refusal;
    type Change = Infallible;

    /// Does nothing, because the tables are created on first use; see `tables`.
    fn open(&mut self, _state: &WriteTransaction, _all: &mut Vec<Infallible>) -> Result<(), FatalError> {
        Ok(())
    }

    fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        self.names.visit_tables(visitor)
    }

    fn apply(
        &mut self,
        entry: &mut EntryContext<'_>,
        command: &Command,
        _changes: &mut Vec<Infallible>,
    ) -> Result<CommandResult<Self>, FatalError> {
        let Command::Append { log, entries } = command;
        if entries.len() > ENTRIES_MAX || entries.iter().any(is_too_long) {
            return Ok(Err(Refusal::TooLarge));
        }
        let mut tables = Tables::open(entry.state, &self.names)?;
        let now_ms = entry.at.now_ms;
        self.has_expired_rows |=
            tables.delete_before(now_ms.saturating_sub(RETENTION_MS), 2 * ENTRIES_MAX)?;
        for new in entries {
            tables.add(
                *log,
                &AuditEntry { id: new.stored_id(), at_ms: new.at_ms.min(now_ms), ..new.clone() },
            )?;
        }
        Ok(Ok(Outcome::Appended))
    }

    fn partition(command: &Command) -> Partition {
        let Command::Append { log, .. } = command;
        Partition::Shard(log.partition())
    }

    fn publish(&mut self, change: Infallible, _now_ms: u64) -> Option<PublicChange> {
        match change {}
    }

    fn may_repeat(_command: &Command) -> bool {
        true
    }
}
