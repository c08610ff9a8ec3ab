//! Records the source's [`MoveDecision`], and takes a venue back after its handover.

use redb::ReadableTable;

use crate::apply::{CommandResult, LedgerEntry};
use crate::command::Outcome;
use crate::operations::migration::{Cutover, MigrationPhase, MigrationState, MoveDecision};
use crate::refusal::Refusal;
use crate::store::error::FatalError;

impl LedgerEntry<'_> {
    pub(crate) fn decide_move(&mut self, venue: u32, epoch: u64, proposed: MoveDecision) -> CommandResult {
        if proposed == MoveDecision::Cancel && self.migration_state(venue).stage == MigrationPhase::Owned {
            // The coordinator has not started yet. If this step succeeds, so do the checks below.
            self.start_migration_attempt(venue, epoch)?;
        }
        let state = self.migration_state(venue);
        if state.epoch != epoch || !MoveDecision::applies_to(state) {
            return Err(Refusal::StaleStep.into());
        }
        let stored = self.stored_move_decision(venue)?;
        if let Some(decision) = stored.filter(|decision| *decision != MoveDecision::Pending) {
            return Ok(Outcome::MoveDecided(decision));
        }
        let is_allowed = match proposed {
            MoveDecision::Pending | MoveDecision::Cancel => state.is_selling() || stored.is_some(),
            MoveDecision::HandOver(_) => !state.is_selling(),
        };
        if !is_allowed {
            return Err(Refusal::StaleStep.into());
        }
        // All checks passed; no rejection past this point.
        self.write_migration_row(venue, &proposed.to_row(state))?;
        Ok(Outcome::MoveDecided(proposed))
    }

    /// Resumes a frozen venue as a takeover from the destination, which may have sold tickets since the handover.
    pub(super) fn take_back_venue(&mut self, venue: u32, epoch: u64, cutover: &Cutover) -> CommandResult {
        let frozen_epoch = self.migration_state(venue).epoch;
        let Some(MoveDecision::HandOver(handover)) = self.stored_move_decision(venue)? else {
            return Err(Refusal::StaleStep.into());
        };
        if epoch != frozen_epoch + 1 || cutover.lost_after.is_none() {
            return Err(Refusal::StaleStep.into());
        }
        // All checks passed; no rejection past this point.
        self.abort_migration(venue, frozen_epoch)?;
        self.numbers.id = self.numbers.id.max(cutover.departure.counter);
        self.record_takeover(venue, handover.link.now_ms, handover.counter)?;
        Ok(self.save_migration_state(venue, MigrationState { epoch, stage: MigrationPhase::Owned })?)
    }

    pub(super) fn stored_move_decision(&self, venue: u32) -> Result<Option<MoveDecision>, FatalError> {
        let Some(row) = self.tables.standings.get(venue)? else { return Ok(None) };
        MoveDecision::from_row(row.value())
    }

    pub(super) fn write_migration_row(&mut self, venue: u32, row: &[u8]) -> Result<(), FatalError> {
        self.tables.standings.insert(venue, row)?;
        Ok(())
    }
}
