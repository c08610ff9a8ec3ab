//! The state transitions of a venue migration. See [`migration`](crate::operations::migration) for the protocol.

mod cleanup;
mod decision;
mod merge;
mod order_adoption;
mod purchase_adoption;
mod row_import;
mod seat_claims;
mod takeover;

use redb::ReadableTable;

use crate::apply::{CommandResult, LedgerEntry};
use crate::change::Change;
use crate::command::Outcome;
use crate::holds::hold::Hold;
use crate::ids::HoldId;
use crate::operations::migration::{
    Cutover, DestinationProgress, Digest, MigrationAction, MigrationPhase, MigrationState, MigrationStep,
    MoveDecision, RowBatch, SourceProgress, venue_from_key,
};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::tables::SeatsKey;
use crate::store::{record, tables};

impl LedgerEntry<'_> {
    pub(crate) fn apply_migration_step(&mut self, step: &MigrationStep) -> CommandResult {
        let MigrationStep { venue, epoch, act } = step;
        let venue = *venue;
        let epoch = *epoch;
        match act {
            MigrationAction::Prepare => self.start_migration_attempt(venue, epoch),
            MigrationAction::Depart { attempt } => self.freeze_venue(venue, epoch, *attempt),
            MigrationAction::Stay => self.abort_migration(venue, epoch),
            MigrationAction::Forget { limit } => self.delete_migrated_venue(venue, epoch, *limit),
            MigrationAction::Await { attempt } => self.accept_migration_attempt(venue, epoch, *attempt),
            MigrationAction::Arrive(piece) => self.receive_batch(venue, epoch, piece),
            MigrationAction::Settle(settlement) => self.cut_over(venue, epoch, settlement),
            MigrationAction::Discard { limit } => self.discard_incoming_venue(venue, epoch, *limit),
            MigrationAction::Yield { base } => self.yield_venue(venue, epoch, *base),
            MigrationAction::Judge { order, verdict } => self.record_verdict(venue, epoch, *order, *verdict),
            MigrationAction::Late { order, news } => self.apply_late_result(venue, epoch, *order, news),
            MigrationAction::Withdraw { order, why } => self.retract_verdict(venue, epoch, *order, why),
            MigrationAction::Close { order, end } => self.close_conflict(venue, epoch, *order, *end),
            MigrationAction::Adopt(adoption) => self.adopt_order(venue, adoption, None, None),
        }
    }

    // Steps applied at the source.

    fn start_migration_attempt(&mut self, venue: u32, epoch: u64) -> CommandResult {
        let standing = self.migration_state(venue);
        let stage = match standing.stage {
            MigrationPhase::Owned if standing.epoch < epoch => MigrationPhase::Copied(SourceProgress {
                from: standing.epoch,
                attempt: 1,
                since: self.at.index,
            }),
            MigrationPhase::Copied(copying) if standing.epoch == epoch => {
                MigrationPhase::Copied(SourceProgress { attempt: copying.attempt + 1, ..copying })
            }
            MigrationPhase::Departed(copying) if standing.epoch == epoch => {
                MigrationPhase::Departed(SourceProgress { attempt: copying.attempt + 1, ..copying })
            }
            MigrationPhase::Owned
            | MigrationPhase::Copied(_)
            | MigrationPhase::Departed(_)
            | MigrationPhase::Arriving(_)
            | MigrationPhase::Leaving
            | MigrationPhase::Gone
            | MigrationPhase::Yielded(_) => return Err(Refusal::StaleStep.into()),
        };
        // All checks passed; no rejection past this point.
        Ok(self.save_migration_state(venue, MigrationState { epoch, stage })?)
    }

    fn freeze_venue(&mut self, venue: u32, epoch: u64, attempt: u64) -> CommandResult {
        let standing = self.migration_state(venue);
        let copying = match standing.stage {
            MigrationPhase::Copied(copying) if standing.epoch == epoch && copying.attempt == attempt => {
                copying
            }
            MigrationPhase::Departed(copying) if standing.epoch == epoch && copying.attempt == attempt => {
                return Ok(Outcome::Stands(standing));
            }
            MigrationPhase::Owned
            | MigrationPhase::Copied(_)
            | MigrationPhase::Departed(_)
            | MigrationPhase::Arriving(_)
            | MigrationPhase::Leaving
            | MigrationPhase::Gone
            | MigrationPhase::Yielded(_) => return Err(Refusal::StaleStep.into()),
        };
        // All checks passed; no rejection past this point. Stop expiring the frozen venue's holds; the next
        // owner will expire them.
        for (id, hold) in self.venue_holds(venue)? {
            self.memory.unindex_hold(id, &hold);
        }
        Ok(self.save_migration_state(
            venue,
            MigrationState { epoch, stage: MigrationPhase::Departed(copying) },
        )?)
    }

    fn abort_migration(&mut self, venue: u32, epoch: u64) -> CommandResult {
        let standing = self.migration_state(venue);
        let was_frozen = match standing.stage {
            MigrationPhase::Owned if standing.epoch == epoch => return Ok(Outcome::Stands(standing)),
            MigrationPhase::Copied(_) if standing.epoch == epoch => false,
            MigrationPhase::Departed(_) if standing.epoch == epoch => true,
            MigrationPhase::Owned
            | MigrationPhase::Copied(_)
            | MigrationPhase::Departed(_)
            | MigrationPhase::Arriving(_)
            | MigrationPhase::Leaving
            | MigrationPhase::Gone
            | MigrationPhase::Yielded(_) => return Err(Refusal::StaleStep.into()),
        };
        // All checks passed; no rejection past this point.
        if was_frozen {
            for (id, hold) in self.venue_holds(venue)? {
                self.memory.index_hold(id, &hold);
            }
        }
        self.delete_tracked_changes(venue)?;
        Ok(self.save_migration_state(venue, MigrationState { epoch, stage: MigrationPhase::Owned })?)
    }

    fn delete_migrated_venue(&mut self, venue: u32, epoch: u64, limit: u32) -> CommandResult {
        let standing = self.migration_state(venue);
        match standing.stage {
            MigrationPhase::Departed(_) | MigrationPhase::Leaving | MigrationPhase::Gone
                if standing.epoch == epoch => {}
            MigrationPhase::Yielded(_) if standing.epoch == epoch => self.prepare_venue_deletion(venue)?,
            MigrationPhase::Owned
            | MigrationPhase::Copied(_)
            | MigrationPhase::Departed(_)
            | MigrationPhase::Arriving(_)
            | MigrationPhase::Leaving
            | MigrationPhase::Gone
            | MigrationPhase::Yielded(_) => return Err(Refusal::StaleStep.into()),
        }
        Ok(self.delete_venue_rows(venue, epoch, limit)?)
    }

    // Steps applied at the destination.

    fn accept_migration_attempt(&mut self, venue: u32, epoch: u64, attempt: u64) -> CommandResult {
        let known = self.memory.migration_state(venue);
        let fresh = DestinationProgress { attempt, pieces: 0, through: 0, digest: Digest::default() };
        let arrival = match known.map(|known| (known.epoch, known.stage)) {
            None if self.has_venue_rows(venue)? => return Err(Refusal::LeftOver.into()),
            None => fresh,
            Some((at, MigrationPhase::Owned)) if at == epoch => {
                return Ok(Outcome::Stands(MigrationState { epoch, stage: MigrationPhase::Owned }));
            }
            Some((at, MigrationPhase::Gone)) if at < epoch => fresh,
            Some((at, MigrationPhase::Arriving(known))) if at == epoch && known.attempt == attempt => known,
            Some((at, MigrationPhase::Arriving(known))) if at == epoch && known.attempt < attempt => {
                // Keep the rows received so far. The new attempt resends those that have changed.
                DestinationProgress { attempt, pieces: 0, ..known }
            }
            Some((at, _stage)) if at >= epoch => return Err(Refusal::StaleStep.into()),
            Some((_at, _stage)) => return Err(Refusal::LeftOver.into()),
        };
        // All checks passed; no rejection past this point.
        Ok(self.save_migration_state(
            venue,
            MigrationState { epoch, stage: MigrationPhase::Arriving(arrival) },
        )?)
    }

    fn receive_batch(&mut self, venue: u32, epoch: u64, piece: &RowBatch) -> CommandResult {
        let standing = self.migration_state(venue);
        let mut arrival = match standing.stage {
            MigrationPhase::Owned if standing.epoch == epoch => return Ok(Outcome::Stands(standing)),
            MigrationPhase::Arriving(arrival)
                if standing.epoch == epoch && arrival.attempt == piece.attempt =>
            {
                arrival
            }
            MigrationPhase::Owned
            | MigrationPhase::Copied(_)
            | MigrationPhase::Departed(_)
            | MigrationPhase::Arriving(_)
            | MigrationPhase::Leaving
            | MigrationPhase::Gone
            | MigrationPhase::Yielded(_) => return Err(Refusal::StaleStep.into()),
        };
        if piece.number < arrival.pieces {
            return Ok(Outcome::Stands(standing));
        }
        row_import::validate_batch(venue, arrival, piece)?;
        // All checks passed; no rejection past this point.
        arrival.digest = self.digest_after_rows(venue, &piece.rows, arrival.digest)?;
        self.import_batch(venue, piece)?;
        arrival.pieces += 1;
        arrival.through = piece.through.unwrap_or(arrival.through);
        Ok(self.save_migration_state(
            venue,
            MigrationState { epoch, stage: MigrationPhase::Arriving(arrival) },
        )?)
    }

    fn cut_over(&mut self, venue: u32, epoch: u64, settlement: &Cutover) -> CommandResult {
        let standing = self.migration_state(venue);
        let arrival = match standing.stage {
            MigrationPhase::Owned if standing.epoch == epoch => return Ok(Outcome::Stands(standing)),
            MigrationPhase::Arriving(arrival) if standing.epoch == epoch => arrival,
            MigrationPhase::Departed(_) => return self.take_back_venue(venue, epoch, settlement),
            MigrationPhase::Owned
            | MigrationPhase::Copied(_)
            | MigrationPhase::Arriving(_)
            | MigrationPhase::Leaving
            | MigrationPhase::Gone
            | MigrationPhase::Yielded(_) => return Err(Refusal::StaleStep.into()),
        };
        let last = &settlement.last;
        if arrival.attempt != last.attempt {
            return Err(Refusal::StaleStep.into());
        }
        row_import::validate_batch(venue, arrival, last)?;
        if self.digest_after_rows(venue, &last.rows, arrival.digest)? != settlement.digest {
            return Err(Refusal::Incomplete.into());
        }
        // All checks passed; no rejection past this point.
        self.import_batch(venue, last)?;
        self.numbers.id = self.numbers.id.max(settlement.departure.counter);
        self.memory.load_rollback(&self.tables, venue)?;
        if let Some(last_counter) = settlement.lost_after {
            self.record_takeover(venue, settlement.departure.link.now_ms, last_counter)?;
        }
        self.enqueue_staged_tasks(venue)?;
        for (id, hold) in self.venue_holds(venue)? {
            self.memory.index_hold(id, &hold);
        }
        for performance in self.memory.venue_performances(venue) {
            self.changes.push(Change::Performance(performance));
        }
        Ok(self.save_migration_state(venue, MigrationState { epoch, stage: MigrationPhase::Owned })?)
    }

    fn discard_incoming_venue(&mut self, venue: u32, epoch: u64, limit: u32) -> CommandResult {
        match self.memory.migration_state(venue).map(|known| (known.epoch, known.stage)) {
            None if self.has_venue_rows(venue)? => return Err(Refusal::LeftOver.into()),
            None => {}
            Some((at, MigrationPhase::Arriving(_))) if at <= epoch => {}
            Some((at, MigrationPhase::Leaving | MigrationPhase::Gone)) if at <= epoch => {}
            Some((
                _at,
                MigrationPhase::Owned
                | MigrationPhase::Copied(_)
                | MigrationPhase::Departed(_)
                | MigrationPhase::Arriving(_)
                | MigrationPhase::Leaving
                | MigrationPhase::Gone
                | MigrationPhase::Yielded(_),
            )) => return Err(Refusal::StaleStep.into()),
        }
        Ok(self.delete_venue_rows(venue, epoch, limit)?)
    }

    // Helpers for both sides.

    /// Stores a venue's new migration state and emits the change event.
    fn save_migration_state(&mut self, venue: u32, standing: MigrationState) -> Result<Outcome, FatalError> {
        self.memory.set_migration_state(venue, standing);
        self.notebook.set_tracking(venue, standing.tracks_changes());
        // A decision lasts through all attempts of its migration.
        let decision =
            self.stored_move_decision(venue)?.filter(|_decision| MoveDecision::applies_to(standing));
        let row = decision.map_or_else(|| record::encode(&standing), |decision| decision.to_row(standing));
        self.write_migration_row(venue, &row)?;
        self.changes.push(Change::Venue { venue, standing });
        Ok(Outcome::Stands(standing))
    }

    fn delete_tracked_changes(&mut self, venue: u32) -> Result<(), FatalError> {
        self.tables.notes.retain_in((venue, 0)..=(venue, u64::MAX), |_entry, _names| false)?;
        Ok(())
    }

    /// Returns all open holds of a venue. Scans the keys of all open holds.
    fn venue_holds(&self, venue: u32) -> Result<Vec<(HoldId, Hold)>, FatalError> {
        let mut holds = Vec::new();
        for row in self.tables.holds.range::<&tables::IdKey>(..)? {
            let (key, bytes) = row?;
            if venue_from_key(key.value()) == venue {
                let id = HoldId(u128::from_be_bytes(*key.value()));
                holds.push((id, record::decode(bytes.value())?));
            }
        }
        Ok(holds)
    }

    /// Returns whether the venue has layouts or performances here. A venue that has such rows but no
    /// migration state was created in this group.
    fn has_venue_rows(&self, venue: u32) -> Result<bool, FatalError> {
        let is_its = |key: &[u8]| venue_from_key(key) == venue;
        for row in self.tables.layouts.range::<&SeatsKey>(..)? {
            if is_its(row?.0.value()) {
                return Ok(true);
            }
        }
        Ok(!self.memory.venue_performances(venue).is_empty())
    }
}
