//! Archived copies of a replica's state that diverged from the majority.
//!
//! Operations that only the diverged replica acknowledged are recorded nowhere else. When the replica
//! replaces its state, it therefore keeps its old tables under new names until an operator has resolved those
//! operations.
//!
//! ```text
//! table   replication.leftovers     (group, number) → checksummed MessagePack
//! tables  NAME.parted-NUMBER        the old tables, unchanged
//! ```

use std::collections::BTreeSet;
use std::sync::Arc;

use parking_lot::Mutex;
use redb::{ReadTransaction, ReadableTable, TableDefinition, TableError, WriteTransaction};
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;

use super::snapshot::SnapshotTables;
use super::state::RunningMachine;
use crate::identity::GroupId;
use crate::machine::MachineError;
use crate::store::ErasureMarks;
use crate::store::progress::ApplyProgress;
use crate::store::record::{RecordCorruption, add_checksum, verify_checksum};
use crate::store::state::{GroupProgress, StateJob};

/// Separates an archived table's original name from the number of its diverged state.
pub(super) const ARCHIVED_TABLE_INFIX: &str = ".parted-";

const DIVERGED_STATES_TABLE: TableDefinition<'_, (u64, u64), &[u8]> =
    TableDefinition::new("replication.leftovers");

/// A former state of this node that diverged from the majority. Its tables are readable through
/// [`Group::snapshot`](crate::Group::snapshot), under different names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DivergedState {
    /// The id of this diverged state, unique within its group. It is the state's last applied index, or
    /// higher if that number was taken.
    pub number: u64,
    /// The first log index at which the diverged state differs from the majority's state.
    pub since: u64,
    /// The last log index that was applied to the diverged state.
    pub applied: u64,
    /// The last log index for which this node may have responded to callers from this state. If it is less
    /// than `since`, no caller ever saw a diverged result.
    pub answered: u64,
    tables: BTreeSet<String>,
}

#[derive(Serialize, Deserialize)]
struct DivergedStateRow {
    since: u64,
    applied: u64,
    answered: u64,
    tables: BTreeSet<String>,
}

/// The metadata row of a diverged state is corrupt.
#[derive(Debug, thiserror::Error)]
#[error("the metadata of diverged state {number} of group {group} is damaged: {damage}")]
struct CorruptDivergedState {
    group: GroupId,
    number: u64,
    damage: RecordCorruption,
}

impl DivergedState {
    /// Returns the name under which one of the state machine's tables was set aside, or `None` if this state
    /// has no such table.
    #[must_use]
    pub fn table_name(&self, name: &str) -> Option<String> {
        self.tables.contains(name).then(|| archived_table_name(name, self.number))
    }
}

fn archived_table_name(name: &str, number: u64) -> String {
    format!("{name}{ARCHIVED_TABLE_INFIX}{number}")
}

/// Archives the group's current tables as a diverged state by renaming them.
pub(super) fn archive_tables(
    state: &WriteTransaction,
    group: GroupId,
    tables: &SnapshotTables,
    since: u64,
    progress: &ApplyProgress,
) -> Result<(), MachineError> {
    let applied = progress.applied.map_or(0, |at| at.index);
    let answered = progress.answered;
    let mut leftovers = state.open_table(DIVERGED_STATES_TABLE)?;
    let last = leftovers.range((group.0, 0)..=(group.0, u64::MAX))?.next_back().transpose()?;
    // Two diverged states may end at the same index.
    let number = applied.max(last.map_or(0, |(key, _)| key.value().1 + 1));
    let mut kept = BTreeSet::new();
    for table in tables.iter() {
        if table.put_aside(state, &archived_table_name(table.name(), number))? {
            kept.insert(table.name().to_owned());
        }
    }
    let row = rmp_serde::to_vec_named(&DivergedStateRow { since, applied, answered, tables: kept })?;
    leftovers.insert((group.0, number), add_checksum(group.0, number, &row).as_slice())?;
    Ok(())
}

/// Lists the group's diverged states, oldest first.
pub(super) fn list_states(
    state: &ReadTransaction,
    group: GroupId,
) -> Result<Vec<DivergedState>, MachineError> {
    let table = match state.open_table(DIVERGED_STATES_TABLE) {
        Err(TableError::TableDoesNotExist(_)) => return Ok(Vec::new()),
        table => table?,
    };
    let mut leftovers = Vec::new();
    for row in table.range((group.0, 0)..=(group.0, u64::MAX))? {
        let (key, row) = row?;
        let (_, number) = key.value();
        leftovers.push(decode_row(group, number, row.value())?);
    }
    Ok(leftovers)
}

fn decode_row(group: GroupId, number: u64, row: &[u8]) -> Result<DivergedState, MachineError> {
    let damaged = |damage| CorruptDivergedState { group, number, damage };
    let row = verify_checksum(group.0, number, row).map_err(damaged)?;
    let DivergedStateRow { since, applied, answered, tables } =
        rmp_serde::from_slice(row).map_err(|_unreadable| damaged(RecordCorruption::Content))?;
    Ok(DivergedState { number, since, applied, answered, tables })
}

/// A job that deletes a diverged state.
pub(super) struct RemoveJob {
    pub(super) group: GroupId,
    pub(super) number: u64,
    pub(super) running: Arc<Mutex<RunningMachine>>,
    pub(super) done: oneshot::Sender<()>,
}

impl StateJob for RemoveJob {
    fn apply(&mut self, state: &WriteTransaction) -> Result<GroupProgress, MachineError> {
        let mut leftovers = state.open_table(DIVERGED_STATES_TABLE)?;
        if let Some(row) = leftovers.remove((self.group.0, self.number))? {
            for name in decode_row(self.group, self.number, row.value())?.tables {
                let name = archived_table_name(&name, self.number);
                // Tables are deleted by name, so the key and value types do not matter.
                state.delete_table(TableDefinition::<(), ()>::new(&name))?;
            }
        }
        let progress = self.running.lock().progress.clone();
        Ok(GroupProgress { group: self.group.0, progress })
    }

    fn mark_erasures(&self, state: &WriteTransaction) -> Result<(), redb::Error> {
        ErasureMarks::update(state, self.group.0, &|marks| marks.mark(&[]))
    }

    fn committed(self: Box<Self>) {
        // The caller may have stopped waiting.
        let _ = self.done.send(());
    }
}
