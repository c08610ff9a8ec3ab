//! The state machine that a group replicates.

use std::error::Error;
use std::fmt;
use std::sync::Arc;

use bytes::Bytes;
use data_encoding::HEXLOWER;
use redb::{Key, ReadTransaction, TableDefinition, Value, WriteTransaction};
use serde::{Deserialize, Serialize};

use crate::group::TableSet;
use crate::identity::Level;

/// An entry's position in its group's log, with the time and feature level that the leader stamped on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EntryPosition {
    /// The log index. It increases by at least one from entry to entry; Raft's internal entries leave gaps.
    pub index: u64,
    /// Milliseconds since the Unix epoch. It never decreases, even across leader changes.
    pub now_ms: u64,
    /// The feature level at which to apply the entry. It never decreases.
    pub level: Level,
}

/// A hash of everything a state machine has done up to an entry. Replicas whose digests differ at one entry
/// have diverged, and differ at every later entry too.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Digest(pub [u8; 32]);

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&HEXLOWER.encode(&self.0))
    }
}

impl fmt::Debug for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Digest({self})")
    }
}

/// Returns the digest at a log index, from a transaction that includes that entry and possibly later ones.
pub type DigestLookup = Arc<dyn Fn(&ReadTransaction, u64) -> Result<Digest, MachineError> + Send + Sync>;

/// A deterministic state machine over the group's tables in `state.redb`.
///
/// It is called only on the state thread, in log order. Its only clock is [`EntryPosition::now_ms`]. Its decisions
/// must depend only on its tables, the commands and their position, and it must not touch other groups'
/// tables. After an error the transaction is aborted, the store fails and the node must stop, because the
/// machine's in-memory state may be ahead of its tables.
pub trait Machine: Send + 'static {
    /// The response to a command.
    type Answer: Send + 'static;

    /// Returns the highest feature level that the machine supports. A state or entry of a higher level stops
    /// the replica before the machine sees it.
    fn level_max(&self) -> Level {
        Level::FIRST
    }

    /// Creates missing tables and loads in-memory state. Called before the first [`apply`](Self::apply), and
    /// again between two entries whenever a snapshot from another replica has replaced the tables, which
    /// invalidates all in-memory state. [`committed`](Self::committed) is called once the replacement is
    /// committed.
    ///
    /// # Errors
    /// Any error prevents the group from opening.
    fn open(&mut self, state: &WriteTransaction) -> Result<(), MachineError>;

    /// Visits every table that the machine can have, in a fixed order. A snapshot contains the tables that
    /// exist, so a table of a later feature level must be created by the entry that raises the group to that
    /// level. Called once, after [`open`](Self::open).
    ///
    /// # Errors
    /// Returns the visitor's error.
    fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), MachineError>;

    /// Returns [`TableSet::collect`]. Each crate that uses this default compiles a B-tree for every table, so a
    /// machine with many tables should repeat it in its own implementation.
    ///
    /// # Errors
    /// Those of [`visit_tables`](Self::visit_tables).
    fn table_set(&self) -> Result<TableSet, MachineError> {
        TableSet::collect(self)
    }

    /// Returns the function that reads the digests used to compare this state with other replicas, which must
    /// have the same digest at the same entry. Called once, after [`open`](Self::open). The returned function
    /// may be called at any time, concurrently with everything else.
    fn digests(&self) -> DigestLookup;

    /// Applies one entry and pushes exactly one response per command, in order. A rejection is a response,
    /// not an error.
    ///
    /// # Errors
    /// Only for failures that make the state unusable, such as storage errors.
    fn apply(
        &mut self,
        state: &WriteTransaction,
        at: EntryPosition,
        commands: &[Bytes],
        answers: &mut Vec<Self::Answer>,
    ) -> Result<(), MachineError>;

    /// Does one short step of work on tables that are not replicated, such as an index. Returns whether it found any to
    /// do. Called only through [`Group::maintain`](crate::Group::maintain).
    ///
    /// # Errors
    /// See [`apply`](Self::apply).
    fn maintain(&mut self, _state: &WriteTransaction) -> Result<bool, MachineError> {
        Ok(false)
    }

    /// Returns the name prefixes of the tables from which the machine has erased personal data or secrets
    /// since the last call. [`Group::rewrite_erased_tables`](crate::Group::rewrite_erased_tables) rewrites them.
    fn take_erased_tables(&mut self) -> Vec<String> {
        Vec::new()
    }

    /// Returns the names of the tables that are in no snapshot but contain personal data. Their keys and values must
    /// have the type `&[u8]`.
    fn local_tables(&self) -> Vec<String> {
        Vec::new()
    }

    /// Signals that everything applied since the last call is committed and visible to readers. Called before
    /// the responses are sent.
    fn committed(&mut self);
}

/// A visitor over the tables of a state machine.
pub trait TableVisitor {
    /// Visits one table. Its key and value types must be able to decode everything they encode.
    ///
    /// # Errors
    /// Depends on the visitor.
    fn table<K: Key + 'static, V: Value + 'static>(
        &mut self,
        definition: TableDefinition<'_, K, V>,
    ) -> Result<(), MachineError>;
}

/// A fatal state machine error.
#[derive(Debug)]
pub struct MachineError(Box<dyn Error + Send + Sync>);

impl<E> From<E> for MachineError
where
    E: Error + Send + Sync + 'static,
{
    fn from(error: E) -> Self {
        Self(Box::new(error))
    }
}

impl MachineError {
    /// Formats the error and all its causes on one line.
    #[must_use]
    pub fn format_chain(&self) -> String {
        let mut line = self.0.to_string();
        let mut cause = self.0.source();
        while let Some(error) = cause {
            line.push_str(": ");
            line.push_str(&error.to_string());
            cause = error.source();
        }
        line
    }
}

// `MachineError` does not implement `Error`, so that `?` can convert any error into it.
impl fmt::Display for MachineError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
