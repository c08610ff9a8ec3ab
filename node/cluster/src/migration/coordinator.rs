//! One attempt to move a venue.

use std::time::Duration;

use marquee_ledger::operations::migration::{
    Cutover, DestinationProgress, HandoverPoint, MigrationAction, MigrationPhase, MigrationState,
    MigrationStep, MoveDecision, RowBatch,
};
use marquee_replication::{GroupId, Level, NodeId};
use marquee_state::catalog::migration::{CatalogRecord, Manifest, RecordKind, hash_record};
use marquee_state::catalog::{self, Action, Actor, Outcome, Refusal};
use marquee_state::directory;
use marquee_state::machine::{Answer, Command};

use super::MoveError;
use super::batch::{self, Batch, DestinationState, SnapshotSource, SourceState};
use super::cancellation::{decide_move, is_canceled};
use super::pacing::{CopyPosition, LAG_BATCHES_MAX, StandbyPacer};
use super::progress::MovePhase;
use super::standby::{ArrivalQuery, wait_for_standby};
use super::takeover::with_takeover_gaps;
use crate::queries::venues::{VenueManifestQuery, VenueStateQuery};
use crate::replica::{Failure, Replica};

/// If a round sends at most this many rows and entities, the venue is frozen for the next one.
const FREEZE_THRESHOLD_ROWS: u64 = 200;
/// Maximum rounds before the venue is frozen anyway. Otherwise, a rush of sales could outrun the copy
/// forever.
const MAX_COPY_ROUNDS: u32 = 12;
/// Maximum attempts to pass the destination's completeness check before the move is cancelled.
const MAX_HANDOVER_ATTEMPTS: u32 = 3;
/// How often a batch of the first copy round is sent. An interruption would start that round over.
const FIRST_ROUND_SENDS_MAX: u32 = 4;
/// How long the destination may take to audit a box office's venue. Peers allow at most two minutes.
const AUDIT_TIMEOUT: Duration = Duration::from_secs(120);
/// Number of rows deleted or skipped per step.
pub(super) const DELETE_BATCH_SIZE: u32 = 1_000;
/// Pause between deletion steps, so that sales get priority in the log.
const DELETE_PAUSE: Duration = Duration::from_millis(5);
/// Pause before retrying to record a finished move in the directory.
const DIRECTORY_RETRY_DELAY: Duration = Duration::from_millis(20);
/// Added to the stamps of a venue that is taken back. The destination has published it with its own stamps, which
/// earlier takeovers of other venues may have raised. This exceeds the gaps of 256 of them.
const TAKE_BACK_STAMP_GAP: u64 = 1 << 40;

/// Drives one attempt to move a venue from this group (the source) to another (the destination).
pub(super) struct MoveCoordinator<'h> {
    replica: &'h Replica,
    origin: SnapshotSource,
    venue: u32,
    epoch: u64,
    to: GroupId,
    attempt: u64,
    /// Number of batches that the destination has received in this attempt.
    pieces: u64,
    known: DestinationState,
    /// The destination's feature level when last queried. It never decreases.
    level_there: Level,
}

/// How far a venue move had progressed when the current attempt started.
enum ResumePoint {
    /// The venue is still selling here.
    Selling,
    /// An earlier attempt froze the venue.
    Frozen,
    /// The destination already owns the venue.
    Settled,
    /// The destination permanently rejects this move, because an earlier attempt began to cancel the move.
    ShutOut,
}

impl<'h> MoveCoordinator<'h> {
    pub(super) fn new(replica: &'h Replica, venue: u32, epoch: u64, to: GroupId) -> Self {
        Self::with_source(replica, SnapshotSource::from_replica(replica), venue, (epoch, to))
    }

    /// Creates a coordinator that reads from `origin`.
    pub(super) fn with_source(
        replica: &'h Replica,
        origin: SnapshotSource,
        venue: u32,
        (epoch, to): (u64, GroupId),
    ) -> Self {
        let known = DestinationState::default();
        let level_there = Level::FIRST;
        Self { replica, origin, venue, epoch, to, attempt: 0, pieces: 0, known, level_there }
    }

    /// Moves the venue, resuming from wherever an earlier attempt stopped.
    pub(super) async fn run(mut self) -> Result<(), MoveError> {
        let venue = self.venue;
        let moves = &self.replica.context().moves;
        let is_owned_there = match self.copy_and_hand_over().await {
            Err(
                rejection @ MoveError::Refused(
                    Refusal::Invalid(_) | Refusal::Sale(marquee_ledger::Refusal::Invalid(_)),
                ),
            ) => {
                tracing::error!(venue, to = %self.to, %rejection, "the destination rejects the venue; canceling the move");
                moves.record_interruption(venue, &rejection.to_string());
                false
            }
            Err(MoveError::Canceled) => return self.resume_at_source().await,
            result => result?,
        };
        if !is_owned_there {
            return self.cancel().await;
        }
        // Until the directory records the move, writing off a lost destination returns the venue to this group.
        self.wait_for_standby(None).await?;
        self.record_in_directory().await?;
        moves.set_phase(venue, MovePhase::Clearing);
        let frozen = moves.progress(venue).and_then(|progress| progress.frozen_ms).map(Duration::from_millis);
        let frozen = frozen.map(tracing::field::debug);
        tracing::info!(venue, to = %self.to, epoch = self.epoch, frozen, "venue moved");
        self.delete_source_rows().await
    }

    /// Returns whether the destination owns the venue. Otherwise, the move must be canceled.
    async fn copy_and_hand_over(&mut self) -> Result<bool, MoveError> {
        match self.begin_attempt().await? {
            ResumePoint::Settled => return Ok(true),
            ResumePoint::ShutOut => return Ok(false),
            ResumePoint::Selling => {
                self.copy_venue().await?;
                self.check_feature_level().await?;
                self.decide(MoveDecision::Pending).await?;
            }
            ResumePoint::Frozen => {}
        }
        self.replica.context().moves.set_phase(self.venue, MovePhase::Frozen);
        self.step_at_source(MigrationAction::Depart { attempt: self.attempt }).await?;
        let is_handed_over = self.hand_over().await?;
        if !is_handed_over {
            tracing::error!(
                venue = self.venue,
                epoch = self.epoch,
                "failed to hand the venue over to the destination; cancelling the move"
            );
        }
        Ok(is_handed_over)
    }

    /// Starts an attempt at both the source and the destination.
    async fn begin_attempt(&mut self) -> Result<ResumePoint, MoveError> {
        let stage = self.step_at_source(MigrationAction::Prepare).await?.stage;
        let (copying, begun) = match stage {
            MigrationPhase::Copied(copying) => (copying, ResumePoint::Selling),
            MigrationPhase::Departed(copying) => (copying, ResumePoint::Frozen),
            MigrationPhase::Owned
            | MigrationPhase::Arriving(_)
            | MigrationPhase::Leaving
            | MigrationPhase::Gone
            | MigrationPhase::Yielded(_) => {
                return Err(MoveError::Overtaken);
            }
        };
        self.attempt = copying.attempt;
        self.replica.context().moves.begin(self.venue, self.epoch, self.attempt);
        if matches!(begun, ResumePoint::Frozen) {
            self.replica.context().moves.set_phase(self.venue, MovePhase::Frozen);
        }
        let awaited = self
            .step_at_destination(MigrationAction::Await { attempt: self.attempt }, Batch::default(), None)
            .await;
        if let Err(MoveError::Refused(Refusal::Sale(marquee_ledger::Refusal::StaleStep))) = awaited
            && self.is_fenced_off().await?
        {
            return Ok(ResumePoint::ShutOut);
        }
        if let Err(MoveError::Refused(Refusal::Sale(marquee_ledger::Refusal::LeftOver))) = awaited
            && self.is_deleting_old_copy().await?
        {
            self.replica.context().moves.record_progress(self.venue);
            return Err(MoveError::OldCopy { to: self.to });
        }
        match awaited?.stage {
            MigrationPhase::Owned => Ok(ResumePoint::Settled),
            MigrationPhase::Arriving(arrival) => {
                self.known.through = arrival.through;
                self.load_destination_state(arrival).await?;
                Ok(begun)
            }
            MigrationPhase::Copied(_)
            | MigrationPhase::Departed(_)
            | MigrationPhase::Leaving
            | MigrationPhase::Gone
            | MigrationPhase::Yielded(_) => Err(MoveError::Overtaken),
        }
    }

    /// Records the data that the destination already has.
    async fn load_destination_state(&mut self, arrival: DestinationProgress) -> Result<(), MoveError> {
        self.pieces = arrival.pieces;
        let items = self.replica.context().query(self.to, VenueManifestQuery(self.venue)).await?;
        self.known.items = items.into_iter().collect();
        Ok(())
    }

    /// Starts an attempt that sends everything. Any data already at the destination must come from the same
    /// snapshot.
    pub(super) async fn begin_from_snapshot(&mut self, attempt: u64) -> Result<(), MoveError> {
        self.attempt = attempt;
        self.replica.context().moves.begin(self.venue, self.epoch, attempt);
        match self
            .step_at_destination(MigrationAction::Await { attempt }, Batch::default(), None)
            .await?
            .stage
        {
            MigrationPhase::Arriving(arrival) => self.load_destination_state(arrival).await,
            MigrationPhase::Owned
            | MigrationPhase::Copied(_)
            | MigrationPhase::Departed(_)
            | MigrationPhase::Leaving
            | MigrationPhase::Gone
            | MigrationPhase::Yielded(_) => Err(MoveError::Overtaken),
        }
    }

    async fn is_fenced_off(&self) -> Result<bool, MoveError> {
        let standing = self.replica.context().query(self.to, VenueStateQuery(self.venue)).await?;
        Ok(standing.epoch >= self.epoch
            && matches!(standing.stage, MigrationPhase::Leaving | MigrationPhase::Gone))
    }

    /// Returns whether the destination has rows of an earlier move, which its leader deletes without anybody's help.
    async fn is_deleting_old_copy(&self) -> Result<bool, MoveError> {
        let state = self.replica.context().query(self.to, VenueStateQuery(self.venue)).await?;
        Ok(matches!(
            state.stage,
            MigrationPhase::Departed(_) | MigrationPhase::Arriving(_) | MigrationPhase::Leaving
        ))
    }

    /// Copies the venue while it keeps selling, until a box office's standby has it too. Each round sends the changes
    /// since the previous one.
    async fn copy_venue(&mut self) -> Result<(), MoveError> {
        let mut pacer = StandbyPacer::new(self.replica, self.venue, self.to);
        for _round in 0..MAX_COPY_ROUNDS {
            let sent = self.copy_round(&mut pacer).await?;
            self.replica.context().moves.record_sent(self.venue, 0, true);
            if sent <= FREEZE_THRESHOLD_ROWS {
                break;
            }
        }
        // Keep selling while the standbys are down or lagging.
        let confirmed = self.wait_for_standby(Some(self.known.through)).await;
        if confirmed.is_err() {
            pacer.wait_for(self.position(0)).await;
        }
        confirmed
    }

    /// Returns the number of rows and entities sent.
    async fn copy_round(&mut self, pacer: &mut StandbyPacer<'_>) -> Result<u64, MoveError> {
        let mut batches = batch::stream_batches(&self.origin, self.venue, self.known.clone());
        let mut sent = 0;
        let mut is_first = true;
        while let Some(batch) = batches.recv().await {
            let batch = batch?;
            let is_last = batch.through.is_some();
            sent += self.send_batch(batch).await?;
            // A round of one batch is too small to delay anything.
            if !(is_first && is_last) {
                pacer.wait_for(self.position(if is_last { 0 } else { LAG_BATCHES_MAX })).await;
                if is_canceled(self.replica, self.venue, self.epoch).await? {
                    return Err(MoveError::Canceled);
                }
            }
            is_first = false;
        }
        Ok(sent)
    }

    /// Returns the position that is `lag` batches behind the destination's leader.
    const fn position(&self, lag: u64) -> CopyPosition {
        CopyPosition { epoch: self.epoch, attempt: self.attempt, batches: self.pieces.saturating_sub(lag) }
    }

    /// Waits until a standby has the copy up to this index of the source's log, or else the cutover.
    async fn wait_for_standby(&self, copied_through: Option<u64>) -> Result<(), MoveError> {
        let query = ArrivalQuery { venue: self.venue, epoch: self.epoch, copied_through };
        wait_for_standby(self.replica, self.to, query).await
    }

    /// Sends the rest of the frozen venue and transfers ownership. Returns whether that succeeded.
    async fn hand_over(&mut self) -> Result<bool, MoveError> {
        for _copy in 0..MAX_HANDOVER_ATTEMPTS {
            let origin = self.origin.clone();
            let bill = batch::read_source_state(&origin, self.venue);
            let settled = async {
                let (bill, last) = tokio::try_join!(bill, self.send_all_but_last())?;
                self.commit_to_handover(bill.departure).await?;
                self.transfer_ownership(bill, last, None).await
            };
            match settled.await {
                Ok(_owned) => return Ok(true),
                Err(MoveError::Refused(Refusal::Sale(marquee_ledger::Refusal::Incomplete))) => {
                    tracing::warn!(
                        venue = self.venue,
                        "venue is incomplete at the destination; copying it again"
                    );
                    self.known = DestinationState::default();
                    // A destination that audits the venue has stored the last batch.
                    let state = self.replica.context().query(self.to, VenueStateQuery(self.venue)).await?;
                    if let MigrationPhase::Arriving(arrival) = state.stage {
                        self.pieces = arrival.pieces;
                    }
                }
                // The destination may take long to reach this feature level, and buyers are waiting.
                Err(MoveError::EarlierRules { .. }) => return Ok(false),
                Err(halt) => return Err(halt),
            }
        }
        Ok(false)
    }

    /// Records that the cutover may be sent. From then on, the move cannot be canceled without the destination.
    async fn commit_to_handover(&self, departure: HandoverPoint) -> Result<(), MoveError> {
        let context = self.replica.context();
        // A box office has no failover, and may have gone offline while the frozen venue was read.
        if context.views.current().is_box_office(NodeId(self.to.0)) {
            context.query(self.to, VenueStateQuery(self.venue)).await?;
        }
        self.decide(MoveDecision::HandOver(departure)).await
    }

    /// Records a decision at the source. Fails if the move was canceled.
    async fn decide(&self, decision: MoveDecision) -> Result<(), MoveError> {
        let in_force = decide_move(self.replica, self.replica.id(), self.venue, self.epoch, decision).await?;
        if in_force.is_none_or(|in_force| in_force == MoveDecision::Cancel) {
            return Err(MoveError::Overtaken);
        }
        Ok(())
    }

    /// Resumes the frozen venue as a takeover. This group must be the coordinator's destination.
    pub(super) async fn take_back(mut self) -> Result<(), MoveError> {
        let mut state = batch::read_source_state(&self.origin, self.venue).await?;
        state.manifest.stamp += TAKE_BACK_STAMP_GAP;
        let lost_after = Some(state.departure.counter);
        self.transfer_ownership(with_takeover_gaps(state), Batch::default(), lost_after).await?;
        tracing::warn!(
            venue = self.venue,
            epoch = self.epoch,
            "took the venue back from an interrupted move"
        );
        Ok(())
    }

    pub(super) async fn send_all_but_last(&mut self) -> Result<Batch, MoveError> {
        let mut crates = batch::stream_batches(&self.origin, self.venue, self.known.clone());
        let mut last = crates.recv().await.ok_or(MoveError::Overtaken)??;
        while let Some(next) = crates.recv().await {
            let full = std::mem::replace(&mut last, next?);
            self.send_batch(full).await?;
        }
        Ok(last)
    }

    /// Performs the cutover. `lost_after` is set for a takeover; see [`Cutover::lost_after`].
    pub(super) async fn transfer_ownership(
        &mut self,
        bill: SourceState,
        mut last: Batch,
        lost_after: Option<u64>,
    ) -> Result<MigrationState, MoveError> {
        self.check_feature_level().await?;
        let piece = self.take_ledger_piece(&mut last);
        let SourceState { digest, departure, manifest } = bill;
        let act = MigrationAction::Settle(Cutover { last: piece, digest, departure, lost_after });
        let context = self.replica.context();
        if lost_after.is_some() || context.views.current().office_of(self.replica.id()).is_none() {
            return self.step_at_destination(act, last, Some(manifest)).await;
        }
        let command = self.encode_step(act, last, Some(manifest));
        extract_venue_state(context.send_slow_command(self.to, command, true, AUDIT_TIMEOUT).await?)
    }

    /// Checks that the destination's feature level can read all data read here so far. A replica running an
    /// older version would halt on newer data.
    async fn check_feature_level(&mut self) -> Result<(), MoveError> {
        let here = self.replica.group().level();
        if self.level_there < here {
            self.level_there = self.replica.fetch_group_status(self.to).await?.level;
        }
        if self.level_there < here {
            return Err(MoveError::EarlierRules { to: self.to, here, there: self.level_there });
        }
        Ok(())
    }

    /// Sends a batch and returns the number of rows and entities in it.
    async fn send_batch(&mut self, mut full: Batch) -> Result<u64, MoveError> {
        self.check_feature_level().await?;
        let count = full.count();
        let through = full.through;
        let hash = |item: &CatalogRecord| match item.name.kind {
            RecordKind::Map => 0,
            RecordKind::Venue | RecordKind::Hall | RecordKind::Performance => hash_record(&item.record.0),
        };
        let hashes: Vec<_> = full.items.iter().map(|item| (item.name, hash(item))).collect();
        let piece = self.take_ledger_piece(&mut full);
        let command = self.encode_step(MigrationAction::Arrive(piece), full, None);
        let mut sends_left =
            if self.known.through == 0 && self.pieces > 0 { FIRST_ROUND_SENDS_MAX } else { 1 };
        let answer = loop {
            sends_left -= 1;
            match self.replica.context().send_command(self.to, command.clone(), true).await {
                Err(Failure::OutcomeUnknown | Failure::NotHome { .. }) if sends_left > 0 => {}
                result => break result?,
            }
        };
        match extract_venue_state(answer)?.stage {
            MigrationPhase::Arriving(arrival) => self.pieces = arrival.pieces,
            MigrationPhase::Owned
            | MigrationPhase::Copied(_)
            | MigrationPhase::Departed(_)
            | MigrationPhase::Leaving
            | MigrationPhase::Gone
            | MigrationPhase::Yielded(_) => {
                return Err(MoveError::Overtaken);
            }
        }
        self.known.through = through.unwrap_or(self.known.through);
        self.known.items.extend(hashes);
        self.replica.context().moves.record_sent(self.venue, count, false);
        Ok(count)
    }

    fn take_ledger_piece(&self, of: &mut Batch) -> RowBatch {
        let rows = std::mem::take(&mut of.rows);
        let answers = std::mem::take(&mut of.answers);
        RowBatch::new(self.attempt, self.pieces, rows, answers, of.through)
    }

    /// Records the finished move in the directory.
    pub(super) async fn record_in_directory(&self) -> Result<(), MoveError> {
        let venue = self.venue;
        let epoch = self.epoch;
        let to = self.to;
        loop {
            let finish = directory::Command::FinishMove { venue, epoch, to };
            match self.replica.submit_directory(None, finish).await {
                Ok(reported) => {
                    reported?;
                    return Ok(());
                }
                // Buyers are waiting for this, so retry for as long as this node is the leader.
                Err(failure) if self.replica.is_leader() => {
                    tracing::debug!(venue, %failure, "failed to record the move in the directory; retrying");
                    tokio::time::sleep(DIRECTORY_RETRY_DELAY).await;
                }
                Err(failure) => return Err(failure.into()),
            }
        }
    }

    /// Deletes the venue's rows from this group.
    pub(super) async fn delete_source_rows(self) -> Result<(), MoveError> {
        self.replica.context().moves.set_phase(self.venue, MovePhase::Clearing);
        while self.delete_batch_at_source(MigrationAction::Forget { limit: DELETE_BATCH_SIZE }).await?
            == DELETE_BATCH_SIZE
        {
            tokio::time::sleep(DELETE_PAUSE).await;
        }
        self.replica.context().moves.set_phase(self.venue, MovePhase::Done);
        Ok(())
    }

    /// Makes the destination permanently reject this move and delete the data it received.
    pub(super) async fn discard_at_destination(&self) -> Result<(), MoveError> {
        while self.delete_batch_at_destination(MigrationAction::Discard { limit: DELETE_BATCH_SIZE }).await?
            == DELETE_BATCH_SIZE
        {
            tokio::time::sleep(DELETE_PAUSE).await;
        }
        Ok(())
    }

    /// Cancels the move. The order matters: fence off the destination permanently, resume sales here, then
    /// abort the move in the directory so that no other group gets this epoch.
    pub(super) async fn cancel(self) -> Result<(), MoveError> {
        // The venue may be frozen, so sales resume before the destination's deletion, which can take minutes.
        self.delete_batch_at_destination(MigrationAction::Discard { limit: 0 }).await?;
        self.step_at_source(MigrationAction::Stay).await?;
        self.discard_at_destination().await?;
        self.resume_at_source().await
    }

    /// Cancels a move to a group that was written off, and so needs no fencing.
    pub(super) async fn abandon(self) -> Result<(), MoveError> {
        // Only a move that has started can be aborted. The step is rejected if the move is aborted already.
        match self.step_at_source(MigrationAction::Prepare).await {
            Ok(_) | Err(MoveError::Refused(_)) => {}
            Err(error) => return Err(error),
        }
        self.resume_at_source().await
    }

    /// Ends a move whose cutover is ruled out.
    pub(super) async fn resume_at_source(&self) -> Result<(), MoveError> {
        self.step_at_source(MigrationAction::Stay).await?;
        let abort = directory::Command::AbortMove { venue: self.venue, epoch: self.epoch };
        self.replica.submit_directory(None, abort).await??;
        self.replica.context().moves.set_phase(self.venue, MovePhase::CalledOff);
        Ok(())
    }

    pub(super) async fn step_at_source(&self, act: MigrationAction) -> Result<MigrationState, MoveError> {
        extract_venue_state(self.propose_at_source(act).await?)
    }

    async fn propose_at_source(&self, act: MigrationAction) -> Result<Answer, Failure> {
        self.replica.raise_to_served_level().await?;
        self.replica.propose_locally(self.encode_step(act, Batch::default(), None)).await
    }

    async fn step_at_destination(
        &self,
        act: MigrationAction,
        with: Batch,
        manifest: Option<Manifest>,
    ) -> Result<MigrationState, MoveError> {
        let command = self.encode_step(act, with, manifest);
        extract_venue_state(self.replica.context().send_command(self.to, command, true).await?)
    }

    async fn delete_batch_at_source(&self, act: MigrationAction) -> Result<u32, MoveError> {
        extract_row_count(self.propose_at_source(act).await?)
    }

    async fn delete_batch_at_destination(&self, act: MigrationAction) -> Result<u32, MoveError> {
        let command = self.encode_step(act, Batch::default(), None);
        extract_row_count(self.replica.context().send_command(self.to, command, true).await?)
    }

    fn encode_step(&self, act: MigrationAction, with: Batch, manifest: Option<Manifest>) -> bytes::Bytes {
        encode_migration_step(MigrationStep { venue: self.venue, epoch: self.epoch, act }, with, manifest)
    }
}

pub(super) fn encode_migration_step(
    ledger: MigrationStep,
    with: Batch,
    manifest: Option<Manifest>,
) -> bytes::Bytes {
    let step = catalog::migration::CatalogMigrationStep {
        ledger,
        items: with.items,
        manifest,
        answers: with.part_answers,
    };
    // Account 0 stands for the cluster itself.
    let by = Actor { account: marquee_ledger::AccountId(0), operator: true };
    let command = catalog::ActionRequest { by, action: Action::Transfer(Box::new(step)) };
    Command::Catalog { key: None, command: catalog::Command::Act(command) }.encode()
}

pub(super) fn extract_venue_state(answer: Answer) -> Result<MigrationState, MoveError> {
    let outcome = ledger_outcome(answer)?;
    let marquee_ledger::Outcome::Stands(standing) = outcome else {
        return Err(unexpected_response(&outcome));
    };
    Ok(standing)
}

pub(super) fn extract_row_count(answer: Answer) -> Result<u32, MoveError> {
    let outcome = ledger_outcome(answer)?;
    let marquee_ledger::Outcome::Treated { count } = outcome else {
        return Err(unexpected_response(&outcome));
    };
    Ok(count)
}

fn ledger_outcome(answer: Answer) -> Result<marquee_ledger::Outcome, MoveError> {
    let Answer::Catalog(result) = answer else { return Err(unexpected_response(&answer)) };
    let outcome = result?;
    let Outcome::Transferred(outcome) = outcome else { return Err(unexpected_response(&outcome)) };
    Ok(outcome)
}

pub(super) fn unexpected_response(answer: &impl std::fmt::Debug) -> MoveError {
    let what = format!("unexpected response to a move step: {answer:?}");
    MoveError::Failed(Failure::Broken(marquee_ledger::FatalError::Contradiction { what }))
}
