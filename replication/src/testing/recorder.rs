//! A minimal state machine that stores each command as a row.

use std::sync::Arc;

use bytes::Bytes;
use redb::{ReadTransaction, ReadableTable, ReadableTableMetadata as _, TableDefinition, WriteTransaction};

use crate::{Digest, DigestAt, Machine, MachineError, Position, TableVisitor};

const RECORDS: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("g1.records");

/// A state machine that stores each command under the next sequence number and returns that number.
#[derive(Debug, Default)]
pub struct Recorder {
    next: u64,
}

impl Recorder {
    /// Returns the number of commands recorded in `state`.
    ///
    /// # Errors
    /// If the table cannot be read.
    pub fn count(state: &ReadTransaction) -> Result<u64, MachineError> {
        Ok(state.open_table(RECORDS)?.len()?)
    }
}

impl Machine for Recorder {
    type Answer = u64;

    fn open(&mut self, state: &WriteTransaction) -> Result<(), MachineError> {
        let records = state.open_table(RECORDS)?;
        self.next = records.last()?.map_or(0, |(number, _)| number.value() + 1);
        Ok(())
    }

    fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), MachineError> {
        visitor.table(RECORDS)
    }

    fn digests(&self) -> DigestAt {
        Arc::new(|_state, index| {
            let mut digest = [0; 32];
            digest[..8].copy_from_slice(&index.to_le_bytes());
            Ok(Digest(digest))
        })
    }

    fn apply(
        &mut self,
        state: &WriteTransaction,
        _at: Position,
        commands: &[Bytes],
        answers: &mut Vec<u64>,
    ) -> Result<(), MachineError> {
        let mut records = state.open_table(RECORDS)?;
        for command in commands {
            records.insert(self.next, &command[..])?;
            answers.push(self.next);
            self.next += 1;
        }
        Ok(())
    }

    fn committed(&mut self) {}
}
