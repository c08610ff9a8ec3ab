//! A test coordinator that migrates a venue between two ledgers step by step.

use marquee_ledger::audit::{audit_arriving_venue, find_ownership_conflicts};
use marquee_ledger::operations::migration::{
    Blob, Cutover, DestinationProgress, MigrationAction, MigrationPhase as At, MigrationState, MigrationStep,
    RowBatch, RowUpdate, check_untrusted_batch,
};
use marquee_ledger::{Command, FatalError, Outcome, Refusal};

use crate::fixture::{TestLedger, VENUE};

/// Coordinator state for one migration attempt.
pub(crate) struct TestCoordinator {
    pub(crate) epoch: u64,
    pub(crate) attempt: u64,
    pub(crate) pieces: u64,
    /// Maximum number of rows per batch.
    pub(crate) rows_max: usize,
}

impl TestCoordinator {
    /// Starts a migration attempt at the source ledger.
    pub(crate) fn start_attempt(from: &mut TestLedger, epoch: u64, rows_max: usize) -> Self {
        let stands = from.apply_command(migration_command(epoch, MigrationAction::Prepare)).unwrap();
        let Outcome::Stands(MigrationState { stage: At::Copied(copying) | At::Departed(copying), .. }) =
            stands
        else {
            panic!("{stands:?}")
        };
        Self { epoch, attempt: copying.attempt, pieces: 0, rows_max }
    }

    /// Sends the rows that the destination is missing and returns their number.
    pub(crate) fn send_missing_rows(
        &mut self,
        from: &TestLedger,
        to: &mut TestLedger,
    ) -> Result<usize, Refusal> {
        to.now_ms = from.now_ms;
        let stands = to
            .apply_command(migration_command(self.epoch, MigrationAction::Await { attempt: self.attempt }))?;
        let Outcome::Stands(MigrationState {
            stage: At::Arriving(DestinationProgress { pieces, through, .. }),
            ..
        }) = stands
        else {
            panic!("{stands:?}")
        };
        self.pieces = pieces;
        let (rows, answers, last) = from.read(|reader| {
            let mut rows = Vec::new();
            if through == 0 {
                let all = reader.each_row::<FatalError>(VENUE, |name, value| {
                    rows.push(RowUpdate { name, value: Some(Blob(value)) });
                    Ok(())
                });
                all.unwrap();
            }
            let noted = reader.changed_row_keys(VENUE, through).unwrap();
            // After a full copy, only deletions are missing.
            let noted = noted.into_iter().map(|name| reader.row(name).unwrap());
            rows.extend(noted.filter(|row| through > 0 || row.value.is_none()));
            let answers = reader.venue_answers(VENUE, through, 0, usize::MAX).unwrap();
            (rows, answers, reader.last_index().unwrap())
        });
        let count = rows.len();
        let mut pieces: Vec<RowBatch> = rows
            .chunks(self.rows_max)
            .map(|rows| RowBatch::new(self.attempt, 0, rows.to_vec(), Vec::new(), None))
            .collect();
        pieces.push(RowBatch::new(self.attempt, 0, Vec::new(), answers, Some(last)));
        for piece in pieces {
            let piece = RowBatch::new(self.attempt, self.pieces, piece.rows, piece.answers, piece.through);
            assert_eq!(check_untrusted_batch(VENUE, &piece), Ok(()));
            let arrived =
                to.apply_command(migration_command(self.epoch, MigrationAction::Arrive(piece.clone())))?;
            // A duplicate batch is ignored.
            assert_eq!(
                to.apply_command(migration_command(self.epoch, MigrationAction::Arrive(piece)))?,
                arrived
            );
            self.pieces += 1;
        }
        Ok(count)
    }

    /// Freezes the venue, sends the remaining rows and performs the cutover.
    pub(crate) fn finish_migration(&mut self, from: &mut TestLedger, to: &mut TestLedger) {
        from.apply_command(migration_command(self.epoch, MigrationAction::Depart { attempt: self.attempt }))
            .unwrap();
        self.send_missing_rows(from, to).unwrap();
        let report = to.read(|reader| audit_arriving_venue(reader, VENUE)).unwrap();
        assert!(report.is_clean(), "{:#?}", report.violations);
        to.apply_command(cutover_command(from, to, self.epoch, self.attempt)).unwrap();
    }

    /// Deletes the source's rows in batches and returns their total number.
    pub(crate) fn delete_source_rows(&self, from: &mut TestLedger) -> u32 {
        let mut all = 0;
        loop {
            let limit = self.rows_max as u32;
            let Ok(Outcome::Treated { count }) =
                from.apply_command(migration_command(self.epoch, MigrationAction::Forget { limit }))
            else {
                panic!("the Forget step failed")
            };
            from.audit();
            all += count;
            if count < limit {
                return all;
            }
        }
    }
}

/// Builds a migration command for the test venue.
pub(crate) fn migration_command(epoch: u64, act: MigrationAction) -> Command {
    Command::Transfer(Box::new(MigrationStep { venue: VENUE, epoch, act }))
}

/// Builds the cutover command for `to` from the current state of `from`.
pub(crate) fn cutover_command(from: &TestLedger, to: &TestLedger, epoch: u64, attempt: u64) -> Command {
    let (digest, departure) =
        from.read(|reader| (reader.venue_digest(VENUE).unwrap(), reader.handover_point().unwrap()));
    let pieces = match to.ledger.migration_state(VENUE).stage {
        At::Arriving(arrival) => arrival.pieces,
        At::Owned | At::Copied(_) | At::Departed(_) | At::Leaving | At::Gone | At::Yielded(_) => 0,
    };
    let last = RowBatch::new(attempt, pieces, Vec::new(), Vec::new(), None);
    migration_command(epoch, MigrationAction::Settle(Cutover { last, digest, departure, lost_after: None }))
}

/// Asserts that at most one of the two ledgers sells the venue.
#[track_caller]
pub(crate) fn assert_one_owner(one: &TestLedger, other: &TestLedger) {
    let reports = [("one".to_owned(), &one.audit()), ("other".to_owned(), &other.audit())];
    assert_eq!(find_ownership_conflicts(&reports), Vec::<String>::new());
}
