//! What a part of a group's state is.
//!
//! A part is a subject beside the ledger, such as the accounts: a folder with its commands, what they are answered, its
//! tables, and the rules by which commands change them. It comes to the others by its line in
//! `machine/parts.rs`, and is made in `Machine::new`; all that they have in common is done there: keys that make a repetition
//! harmless, the journal, who decides, and news for every node.
//!
//! **Architecture invariant**: parts do not see each other. What one must know of another it asks by [`Entry`], within the
//! same entry of the log.

use marquee_ledger::migration::KeptAnswer;
use marquee_ledger::{Broken, Position, TableVisitor};
use marquee_replication::Level;
use redb::{ReadTransaction, WriteTransaction};

use crate::catalog::Sales;
use crate::directory::Residents;
use crate::machine::Public;
use crate::partition::Partition;

/// What came of a command: it was carried out, or refused and touched nothing.
pub type Decision<P> = Result<<P as Part>::Outcome, <P as Part>::Refusal>;

/// The entry of the log at hand.
pub struct Entry<'e> {
    /// The state that it changes.
    pub state: &'e WriteTransaction,
    /// Its index and time.
    pub at: Position,
    /// The rules that it goes by.
    pub level: Level,
    /// The ledger, for the catalog.
    pub sales: &'e mut dyn Sales,
    /// The accounts, for the directory.
    pub residents: &'e dyn Residents,
}

/// A part of a group's state.
pub trait Part: Sized {
    /// What it is asked.
    type Command;
    /// What is answered when a command was carried out.
    type Outcome;
    /// Why a command is not carried out.
    type Refusal;
    /// What a command changes, for those who follow.
    type Change;

    /// Creates missing tables, and tells what is in them as if it had just been made.
    ///
    /// # Errors
    /// When the storage broke.
    fn open(&mut self, state: &WriteTransaction, all: &mut Vec<Self::Change>) -> Result<(), Broken>;

    /// Shows all tables, in an order that does not change.
    ///
    /// # Errors
    /// What the visitor says.
    fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error>;

    /// Applies a command.
    ///
    /// # Errors
    /// When the storage broke.
    fn apply(
        &mut self,
        entry: &mut Entry<'_>,
        command: &Self::Command,
        changes: &mut Vec<Self::Change>,
    ) -> Result<Decision<Self>, Broken>;

    /// Who decides about a command.
    fn partition(command: &Self::Command) -> Partition;

    /// Takes note of a change, and makes the news of it that every node may know.
    fn tell(&mut self, change: Self::Change, now_ms: u64) -> Option<Public>;

    /// All that every node may know of what a group has, as of one commit.
    ///
    /// # Errors
    /// When the storage broke.
    fn news(_state: &ReadTransaction, _namespace: &str) -> Result<Vec<Public>, Broken> {
        Ok(Vec::new())
    }

    /// Whether a command may be sent more than once without a key.
    fn may_repeat(_command: &Self::Command) -> bool {
        false
    }

    /// The feature level that a group needs for a command. Implement it with [`marquee_schema::Stored::required_level`].
    fn level(_command: &Self::Command) -> Level {
        Level::FIRST
    }

    /// Whether the same command may be answered otherwise a moment later, by another group. Such a refusal is not kept.
    fn is_transient(_refusal: &Self::Refusal) -> bool {
        false
    }

    /// A venue that a command brings, with the answers that keys were given where it was.
    fn brings(_command: &Self::Command) -> Option<(u32, &[KeptAnswer])> {
        None
    }
}

/// For tests of one part: there is nothing beside it.
#[cfg(test)]
pub(crate) struct Nobody;

#[cfg(test)]
impl Sales for Nobody {
    fn ask(
        &mut self,
        command: marquee_ledger::Command,
    ) -> Result<Result<marquee_ledger::Outcome, marquee_ledger::Refusal>, Broken> {
        panic!("this part does not sell: {command:?}")
    }
}

#[cfg(test)]
impl Residents for Nobody {
    fn occupied(&self) -> Result<std::collections::BTreeSet<u32>, Broken> {
        Ok(std::collections::BTreeSet::new())
    }
}
