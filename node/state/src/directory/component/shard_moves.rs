//! The directory's record of the account shard move in progress.

use std::sync::Arc;

use marquee_ledger::FatalError;
use marquee_replication::GroupId;

use super::{ApplyContext, ApplyError};
use crate::directory::{Change, GroupKind, Outcome, Refusal, SHARD_COUNT, ShardMap, ShardMove};

impl ApplyContext<'_, '_> {
    pub(super) fn begin_shard_move(&mut self, shard: u32, to: GroupId) -> Result<Outcome, ApplyError> {
        let destination = self.group(to)?.ok_or(Refusal::UnknownGroup)?;
        if shard >= SHARD_COUNT || destination.kind != GroupKind::Shared {
            return Err(Refusal::InvalidShardMove.into());
        }
        let mut shards = self.tables.shards()?;
        let from = shards.group(shard);
        match shards.moving {
            Some(moving) if (moving.shard, moving.to) == (shard, to) => {
                return Ok(Outcome::ShardMoving(shards.epoch));
            }
            Some(moving) => return Err(Refusal::ShardMoving { shard: moving.shard }.into()),
            None if from == to => return Ok(Outcome::Done),
            None => {}
        }
        let epoch = shards.epoch + 1;
        shards.epoch = epoch;
        shards.moving = Some(ShardMove { shard, from, to });
        self.put_shards(shards)?;
        Ok(Outcome::ShardMoving(epoch))
    }

    pub(super) fn switch_shard(&mut self, epoch: u64) -> Result<Outcome, ApplyError> {
        let mut shards = self.tables.shards()?;
        let moving = shards.move_at(epoch).ok_or(Refusal::ShardNotMoving)?;
        if let Some(owner) = shards.groups.get_mut(moving.shard as usize) {
            *owner = moving.to;
        }
        shards.arrivals.insert(moving.shard, epoch);
        self.put_shards(shards)?;
        Ok(Outcome::Done)
    }

    pub(super) fn end_shard_move(&mut self, epoch: u64, owner: GroupId) -> Result<Outcome, ApplyError> {
        let shards = self.tables.shards()?;
        if shards.move_at(epoch).is_none_or(|moving| shards.group(moving.shard) != owner) {
            return Err(Refusal::ShardNotMoving.into());
        }
        self.put_shards(ShardMap { moving: None, ..shards })?;
        Ok(Outcome::Done)
    }

    /// Ends the move from or to a group that is written off. The other group then serves or deletes its copy,
    /// depending on whether it is the owner.
    pub(super) fn end_shard_move_of(&mut self, lost: GroupId) -> Result<(), FatalError> {
        let shards = self.tables.shards()?;
        if shards.moving.is_some_and(|moving| moving.from == lost || moving.to == lost) {
            self.put_shards(ShardMap { moving: None, ..shards })?;
        }
        Ok(())
    }

    pub(super) fn put_shards(&mut self, shards: ShardMap) -> Result<(), FatalError> {
        self.tables.put_shards(&shards)?;
        self.changes.push(Change::Shards(Arc::new(shards)));
        Ok(())
    }
}
