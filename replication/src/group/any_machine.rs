//! A state machine without its type, so that Raft is compiled in this crate only.

use std::any::Any;

use bytes::Bytes;
use redb::WriteTransaction;

use super::snapshot::SnapshotTables;
use crate::identity::Level;
use crate::machine::{DigestLookup, EntryPosition, Machine, MachineError};

/// A [`Machine::Answer`].
pub(super) type AnyAnswer = Box<dyn Any + Send>;
/// The answers to an entry's commands. Each is boxed only when the leader delivers it.
pub(super) type AnyAnswers = Box<dyn ExactSizeIterator<Item = AnyAnswer> + Send>;

/// The methods of [`Machine`], in a form that allows trait objects.
pub(super) trait AnyMachine: Any + Send {
    fn level_max(&self) -> Level;
    fn open(&mut self, state: &WriteTransaction) -> Result<(), MachineError>;
    fn tables(&self) -> Result<SnapshotTables, MachineError>;
    fn digests(&self) -> DigestLookup;
    fn apply(
        &mut self,
        state: &WriteTransaction,
        at: EntryPosition,
        commands: &[Bytes],
    ) -> Result<AnyAnswers, MachineError>;
    fn maintain(&mut self, state: &WriteTransaction) -> Result<bool, MachineError>;
    fn take_erased_tables(&mut self) -> Vec<String>;
    fn local_tables(&self) -> Vec<String>;
    fn committed(&mut self);
}

impl<M: Machine> AnyMachine for M {
    fn level_max(&self) -> Level {
        Machine::level_max(self)
    }

    fn open(&mut self, state: &WriteTransaction) -> Result<(), MachineError> {
        Machine::open(self, state)
    }

    fn tables(&self) -> Result<SnapshotTables, MachineError> {
        Ok(self.table_set()?.0)
    }

    fn digests(&self) -> DigestLookup {
        Machine::digests(self)
    }

    fn apply(
        &mut self,
        state: &WriteTransaction,
        at: EntryPosition,
        commands: &[Bytes],
    ) -> Result<AnyAnswers, MachineError> {
        let mut answers = Vec::with_capacity(commands.len());
        Machine::apply(self, state, at, commands, &mut answers)?;
        Ok(Box::new(answers.into_iter().map(|answer| -> AnyAnswer { Box::new(answer) })))
    }

    fn maintain(&mut self, state: &WriteTransaction) -> Result<bool, MachineError> {
        Machine::maintain(self, state)
    }

    fn take_erased_tables(&mut self) -> Vec<String> {
        Machine::take_erased_tables(self)
    }

    fn local_tables(&self) -> Vec<String> {
        Machine::local_tables(self)
    }

    fn committed(&mut self) {
        Machine::committed(self);
    }
}
