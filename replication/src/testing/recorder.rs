//! A minimal state machine that stores each command as a row.

use std::sync::Arc;

use bytes::Bytes;
use redb::{ReadTransaction, ReadableTable, ReadableTableMetadata as _, TableDefinition, WriteTransaction};

use crate::{Digest, DigestLookup, EntryPosition, Machine, MachineError, TableVisitor};

const RECORDS_TABLE: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("g1.records");

/// A state machine that stores each command under the next sequence number and returns that number.
#[derive(Debug, Default)]
pub struct RecordingMachine {
    next: u64,
}

impl RecordingMachine {
    /// Returns the number of commands recorded in `state`.
    ///
    /// # Errors
    /// If the table cannot be read.
    pub fn count(state: &ReadTransaction) -> Result<u64, MachineError> {
        Ok(state.open_table(RECORDS_TABLE)?.len()?)
    }
}

impl Machine for RecordingMachine {
    type Answer = u64;

    fn open(&mut self, state: &WriteTransaction) -> Result<(), MachineError> {
        let records = state.open_table(RECORDS_TABLE)?;
        self.next = records.last()?.map_or(0, |(number, _)| number.value() + 1);
        Ok(())
    }

    fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), MachineError> {
        visitor.table(RECORDS_TABLE)
    }

    fn digests(&self) -> DigestLookup {
        Arc::new(|_state, index| {
            let mut digest = [0; 32];
            digest[..8].copy_from_slice(&index.to_le_bytes());
            Ok(Digest(digest))
        })
    }

    fn apply(
        &mut self,
        state: &WriteTransaction,
        _at: EntryPosition,
        commands: &[Bytes],
        answers: &mut Vec<u64>,
    ) -> Result<(), MachineError> {
        let mut records = state.open_table(RECORDS_TABLE)?;
        for command in commands {
            records.insert(self.next, &command[..])?;
            answers.push(self.next);
            self.next += 1;
        }
        Ok(())
    }

    fn committed(&mut self) {}
}
