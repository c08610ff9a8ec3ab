//! The interface that each component of a group's state implements.
//!
//! A component is a subject area outside the ledger, such as accounts. It is a module with its own commands,
//! results and tables, and the rules by which commands change them. It is registered in `machine/components.rs`
//! and constructed in `Machine::new`. The machine handles everything that components share: idempotency keys, the
//! journal, ownership checks and publishing changes to every node.
//!
//! **Architecture invariant**: components cannot access each other. A component that needs another's data gets it
//! through [`EntryContext`], within the same log entry.

use marquee_ledger::operations::migration::StoredAnswer;
use marquee_ledger::{FatalError, LogPosition, TableVisitor};
use marquee_replication::Level;
use redb::{ReadTransaction, WriteTransaction};

use crate::catalog::LedgerAccess;
use crate::directory::ShardOccupancy;
use crate::machine::PublicChange;
use crate::partition::Partition;

/// The result of a command: either it was applied, or it was refused and changed nothing.
pub type CommandResult<P> = Result<<P as Component>::Outcome, <P as Component>::Refusal>;

/// The log entry being applied.
pub struct EntryContext<'e> {
    /// The write transaction on the state.
    pub state: &'e WriteTransaction,
    /// The entry's index and time.
    pub at: LogPosition,
    /// The feature level whose rules apply.
    pub level: Level,
    /// Access to the ledger, for the catalog.
    pub sales: &'e mut dyn LedgerAccess,
    /// Access to the account shards in use, for the directory.
    pub residents: &'e dyn ShardOccupancy,
}

/// A component of a group's state.
pub trait Component: Sized {
    /// The commands that the component accepts.
    type Command;
    /// The result of a successful command.
    type Outcome;
    /// The reason why a command was refused.
    type Refusal;
    /// A change made by a command, reported to subscribers.
    type Change;

    /// Creates missing tables, and reports existing records in `all` as if they had just been created.
    ///
    /// # Errors
    /// Fails on a storage error.
    fn open(&mut self, state: &WriteTransaction, all: &mut Vec<Self::Change>) -> Result<(), FatalError>;

    /// Visits all tables in a fixed order.
    ///
    /// # Errors
    /// Returns the visitor's error.
    fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error>;

    /// Applies a command.
    ///
    /// # Errors
    /// Fails on a storage error.
    fn apply(
        &mut self,
        entry: &mut EntryContext<'_>,
        command: &Self::Command,
        changes: &mut Vec<Self::Change>,
    ) -> Result<CommandResult<Self>, FatalError>;

    /// Returns the partition of a command, which determines the group that handles it.
    fn partition(command: &Self::Command) -> Partition;

    /// Processes a change, and returns its public form if it is shared with every node.
    fn publish(&mut self, change: Self::Change, now_ms: u64) -> Option<PublicChange>;

    /// Returns all of this component's public data as of one commit.
    ///
    /// # Errors
    /// Fails on a storage error.
    fn news(_state: &ReadTransaction, _namespace: &str) -> Result<Vec<PublicChange>, FatalError> {
        Ok(Vec::new())
    }

    /// Returns whether a command is safe to retry without an idempotency key.
    fn may_repeat(_command: &Self::Command) -> bool {
        false
    }

    /// Returns whether a refusal is temporary, such as during a venue migration, so that a retry may succeed.
    /// Such a refusal is not recorded in the journal.
    fn is_transient(_refusal: &Self::Refusal) -> bool {
        false
    }

    /// If the command moves a venue or shard into this group, returns its owner number in the journal and the
    /// idempotency records from its previous group.
    fn brings(_command: &Self::Command) -> Option<(u32, &[StoredAnswer])> {
        None
    }
}

/// A stand-in for the ledger and the other components, for testing one component in isolation.
#[cfg(test)]
pub(crate) struct NoDependencies;

#[cfg(test)]
impl LedgerAccess for NoDependencies {
    fn ask(
        &mut self,
        command: marquee_ledger::Command,
    ) -> Result<Result<marquee_ledger::Outcome, marquee_ledger::Refusal>, FatalError> {
        panic!("this part does not sell: {command:?}")
    }
}

#[cfg(test)]
impl ShardOccupancy for NoDependencies {
    fn occupied(&self) -> Result<std::collections::BTreeSet<u32>, FatalError> {
        Ok(std::collections::BTreeSet::new())
    }
}
