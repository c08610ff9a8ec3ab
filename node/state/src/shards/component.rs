//! The shards component of the state machine.

use marquee_ledger::operations::migration::StoredAnswer;
use marquee_ledger::store::record::encode;
use marquee_ledger::{FatalError, TableVisitor};
use redb::WriteTransaction;

use super::command::{Command, Refusal, ShardPhase, ShardState, Step};
use super::rows::ShardTables;
use super::{ShardStates, journal_owner, table_name};
use crate::component::{Component, EntryContext};
use crate::directory::SHARD_COUNT;
use crate::machine::PublicChange;
use crate::partition::Partition;
use crate::tables::{RecordBytes, TableName};

/// The shard moves of one group. Unlike other components, it writes to their tables, but only to the rows of a shard
/// that they are not serving.
pub struct Shards {
    name: TableName<u32, RecordBytes>,
    tables: ShardTables,
    /// A copy of the table, because every write to a shard is checked against it.
    states: ShardStates,
}

impl Shards {
    /// Creates the component with its table under `namespace`.
    #[must_use]
    pub fn new(namespace: &str) -> Self {
        Self {
            name: table_name(namespace),
            tables: ShardTables::new(namespace),
            states: ShardStates::default(),
        }
    }

    /// Returns whether a move keeps this group from accepting writes to a partition.
    pub(crate) fn rejects_writes(&self, partition: Partition) -> bool {
        let Partition::Shard(shard) = partition else { return false };
        !matches!(self.states.get(shard).phase, ShardPhase::Serving | ShardPhase::Draining)
    }

    /// Writes or deletes the command's rows, and returns the shard's next state.
    fn run_step(
        &self,
        entry: &EntryContext<'_>,
        command: &Command,
    ) -> Result<Result<ShardState, Refusal>, FatalError> {
        use crate::shards::command::ShardPhase::{
            Absent, Deleting, Draining, Frozen, Received, Receiving, Serving,
        };

        let shard = command.shard;
        let epoch = command.epoch;
        if shard >= SHARD_COUNT {
            return Ok(Err(Refusal::Malformed));
        }
        let before = self.states.get(shard);
        let is_new = epoch > before.epoch;
        let is_in = |phases: &[ShardPhase]| epoch == before.epoch && phases.contains(&before.phase);
        let enter = |phase| ShardState { epoch, phase, ..before };
        let deleting =
            ShardState { epoch, phase: Deleting, attempt: entry.at.index, ..ShardState::default() };
        Ok(Ok(match &command.step {
            Step::Prepare { level } if entry.level.0 < *level => return Ok(Err(Refusal::LevelTooLow)),
            Step::Prepare { .. } if is_new || is_in(&[Receiving]) => deleting,
            Step::Prepare { .. } if epoch == before.epoch => before,
            Step::Drain if is_new && before.phase == Serving => enter(Draining),
            Step::Drain if is_in(&[Draining, Frozen]) => before,
            Step::Freeze if is_in(&[Draining, Frozen]) => enter(Frozen),
            Step::Store { attempt, number, batch }
                if is_in(&[Absent, Receiving]) && *attempt == before.attempt && *number <= before.batches =>
            {
                if *number < before.batches {
                    return Ok(Ok(before));
                }
                if !self.tables.store(entry.state, batch, entry.at.now_ms)? {
                    return Ok(Err(Refusal::Malformed));
                }
                ShardState {
                    batches: number + 1,
                    digest: batch.extend_digest(&before.digest),
                    ..enter(Receiving)
                }
            }
            Step::Verify { attempt, digest }
                if is_in(&[Receiving, Received]) && *attempt == before.attempt =>
            {
                if *digest != before.digest {
                    return Ok(Err(Refusal::DigestMismatch));
                }
                enter(Received)
            }
            Step::Serve if is_in(&[Serving, Draining, Frozen, Received]) => enter(Serving),
            Step::ServeEmpty if is_in(&[Serving, Absent]) => enter(Serving),
            Step::Release if is_new || is_in(&[Draining, Frozen, Receiving, Received]) => deleting,
            Step::Release if is_in(&[Deleting, Absent]) => before,
            Step::Delete { attempt, table, keys } if is_in(&[Deleting]) && *attempt == before.attempt => {
                if !self.tables.delete(entry.state, shard, table, keys)? {
                    return Ok(Err(Refusal::Malformed));
                }
                before
            }
            Step::FinishDeletion { attempt } if is_in(&[Deleting, Absent]) && *attempt == before.attempt => {
                enter(Absent)
            }
            Step::Prepare { .. }
            | Step::Drain
            | Step::Freeze
            | Step::Store { .. }
            | Step::Verify { .. }
            | Step::Serve
            | Step::ServeEmpty
            | Step::Release
            | Step::Delete { .. }
            | Step::FinishDeletion { .. } => return Ok(Err(Refusal::Outdated)),
        }))
    }
}

impl Component for Shards {
    type Command = Command;
    type Outcome = ShardState;
    type Refusal = Refusal;
    /// A shard that has started to serve, and whose queued work is therefore due.
    type Change = u32;

    fn open(&mut self, state: &WriteTransaction, _all: &mut Vec<u32>) -> Result<(), FatalError> {
        let states = ShardStates::from_table(&self.name.open(state)?)?;
        self.states = states;
        Ok(())
    }

    fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        visitor.table(self.name.definition())
    }

    fn apply(
        &mut self,
        entry: &mut EntryContext<'_>,
        command: &Command,
        changes: &mut Vec<u32>,
    ) -> Result<Result<ShardState, Refusal>, FatalError> {
        let result = self.run_step(entry, command)?;
        if let Ok(after) = &result
            && *after != self.states.get(command.shard)
        {
            self.name.open(entry.state)?.insert(command.shard, encode(after).as_slice())?;
            self.states.0.insert(command.shard, *after);
            changes.extend((after.phase == ShardPhase::Serving).then_some(command.shard));
        }
        Ok(result)
    }

    fn partition(_command: &Command) -> Partition {
        Partition::Here
    }

    fn publish(&mut self, _shard: u32, _now_ms: u64) -> Option<PublicChange> {
        None
    }

    fn may_repeat(_command: &Command) -> bool {
        true
    }

    fn is_transient(refusal: &Refusal) -> bool {
        *refusal == Refusal::Moved
    }

    fn brings(command: &Command) -> Option<(u32, &[StoredAnswer])> {
        let Step::Store { batch, .. } = &command.step else { return None };
        Some((journal_owner(command.shard), batch.answers.as_slice()))
    }
}
