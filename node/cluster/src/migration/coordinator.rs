//! One attempt to move a venue.

use std::time::Duration;

use marquee_ledger::migration::{Act, Arrival, Piece, Settlement, Stage, Standing, Step};
use marquee_replication::{GroupId, Level};
use marquee_state::catalog::migration::{Item, ItemKind, Manifest, hash_of};
use marquee_state::catalog::{self, Action, By, Outcome, Refusal};
use marquee_state::directory;
use marquee_state::machine::{Answer, Command, encode_command};
use tokio::time::Instant;

use super::Halt;
use super::batch::{self, Batch, Known, Origin, SourceState};
use super::progress::Phase;
use crate::queries::venues::{VenueItems, VenueStanding};
use crate::replica::{Failure, Replica};

/// If a round sends at most this many rows and entities, the venue is frozen for the next one.
const SHORT_ROUND: u64 = 200;
/// Maximum rounds before the venue is frozen anyway. Otherwise, a rush of sales could outrun the copy
/// forever.
const ROUNDS_MAX: u32 = 12;
/// Maximum attempts to pass the destination's completeness check before the move is cancelled.
const COPIES_MAX: u32 = 3;
/// Number of rows deleted per step.
const CLEARED_AT_ONCE: u32 = 1_000;
/// Pause between deletion steps, so that sales get priority in the log.
const CLEARING_PAUSE: Duration = Duration::from_millis(5);
/// Pause before retrying to record a finished move in the directory.
const DIRECTORY_PAUSE: Duration = Duration::from_millis(20);

/// Drives one attempt to move a venue from this group (the source) to another (the destination).
pub(super) struct Coordinator<'h> {
    replica: &'h Replica,
    origin: Origin,
    venue: u32,
    epoch: u64,
    to: GroupId,
    attempt: u64,
    /// Number of batches that the destination has received in this attempt.
    pieces: u64,
    known: Known,
    /// The destination's feature level when last queried. It never decreases.
    level_there: Level,
}

/// How far a venue move had progressed when the current attempt started.
enum Begun {
    /// The venue is still selling here.
    Selling,
    /// An earlier attempt froze the venue.
    Frozen,
    /// The destination already owns the venue.
    Settled,
    /// The destination permanently rejects this move, because an earlier attempt began to cancel the move.
    ShutOut,
}

impl<'h> Coordinator<'h> {
    pub(super) fn new(replica: &'h Replica, venue: u32, epoch: u64, to: GroupId) -> Self {
        Self::from_copy(replica, Origin::replica(replica), venue, (epoch, to))
    }

    /// Creates a coordinator that reads from `origin`.
    pub(super) fn from_copy(
        replica: &'h Replica,
        origin: Origin,
        venue: u32,
        (epoch, to): (u64, GroupId),
    ) -> Self {
        let (known, level_there) = (Known::default(), Level::FIRST);
        Self { replica, origin, venue, epoch, to, attempt: 0, pieces: 0, known, level_there }
    }

    /// Moves the venue, resuming from wherever an earlier attempt stopped.
    pub(super) async fn run(mut self) -> Result<(), Halt> {
        let (venue, moves) = (self.venue, &self.replica.context().moves);
        match self.begin().await? {
            Begun::Settled => {}
            Begun::ShutOut => return self.call_off().await,
            begun @ (Begun::Selling | Begun::Frozen) => {
                if matches!(begun, Begun::Selling) {
                    self.copy().await?;
                    self.check_level().await?;
                }
                let frozen_at = Instant::now();
                moves.enter(venue, Phase::Frozen);
                let attempt = self.attempt;
                self.here(Act::Depart { attempt }).await?;
                if !self.settle().await? {
                    tracing::error!(
                        venue,
                        epoch = self.epoch,
                        "failed to hand the venue over to the destination; cancelling the move"
                    );
                    return self.call_off().await;
                }
                self.tell_directory().await?;
                let frozen = frozen_at.elapsed();
                moves.thawed(venue, frozen);
                tracing::info!(venue, to = %self.to, epoch = self.epoch, ?frozen, "venue moved");
                return self.forget().await;
            }
        }
        self.tell_directory().await?;
        self.forget().await
    }

    /// Starts an attempt at both the source and the destination.
    async fn begin(&mut self) -> Result<Begun, Halt> {
        let stage = self.here(Act::Prepare).await?.stage;
        let (copying, begun) = match stage {
            Stage::Copied(copying) => (copying, Begun::Selling),
            Stage::Departed(copying) => (copying, Begun::Frozen),
            Stage::Owned | Stage::Arriving(_) | Stage::Leaving | Stage::Gone | Stage::Yielded(_) => {
                return Err(Halt::Overtaken);
            }
        };
        self.attempt = copying.attempt;
        self.replica.context().moves.begin(self.venue, self.epoch, self.attempt);
        let awaited = self.there(Act::Await { attempt: self.attempt }, Batch::default(), None).await;
        if let Err(Halt::Refused(Refusal::Sale(marquee_ledger::Refusal::StaleStep))) = awaited
            && self.is_shut_out().await?
        {
            return Ok(Begun::ShutOut);
        }
        match awaited?.stage {
            Stage::Owned => Ok(Begun::Settled),
            Stage::Arriving(arrival) => {
                self.known.through = arrival.through;
                self.learn(arrival).await?;
                Ok(begun)
            }
            Stage::Copied(_) | Stage::Departed(_) | Stage::Leaving | Stage::Gone | Stage::Yielded(_) => {
                Err(Halt::Overtaken)
            }
        }
    }

    /// Records the data that the destination already has.
    async fn learn(&mut self, arrival: Arrival) -> Result<(), Halt> {
        self.pieces = arrival.pieces;
        let items = self.replica.context().query(self.to, VenueItems(self.venue)).await?;
        self.known.items = items.into_iter().collect();
        Ok(())
    }

    /// Starts an attempt that sends everything. Any data already at the destination must come from the same
    /// snapshot.
    pub(super) async fn begin_from_copy(&mut self, attempt: u64) -> Result<(), Halt> {
        self.attempt = attempt;
        self.replica.context().moves.begin(self.venue, self.epoch, attempt);
        match self.there(Act::Await { attempt }, Batch::default(), None).await?.stage {
            Stage::Arriving(arrival) => self.learn(arrival).await,
            Stage::Owned
            | Stage::Copied(_)
            | Stage::Departed(_)
            | Stage::Leaving
            | Stage::Gone
            | Stage::Yielded(_) => Err(Halt::Overtaken),
        }
    }

    async fn is_shut_out(&self) -> Result<bool, Halt> {
        let standing = self.replica.context().query(self.to, VenueStanding(self.venue)).await?;
        Ok(standing.epoch >= self.epoch && matches!(standing.stage, Stage::Leaving | Stage::Gone))
    }

    /// Copies the venue while it keeps selling. Each round sends the changes since the previous one.
    async fn copy(&mut self) -> Result<(), Halt> {
        for _round in 0..ROUNDS_MAX {
            let mut crates = batch::read(&self.origin, self.venue, self.known.clone());
            let mut sent = 0;
            while let Some(next) = crates.recv().await {
                sent += self.send(next?).await?;
            }
            self.replica.context().moves.sent(self.venue, 0, true);
            if sent <= SHORT_ROUND {
                break;
            }
        }
        Ok(())
    }

    /// Sends the rest of the frozen venue and transfers ownership. Returns whether that succeeded.
    async fn settle(&mut self) -> Result<bool, Halt> {
        for _copy in 0..COPIES_MAX {
            let origin = self.origin.clone();
            let bill = batch::bill(&origin, self.venue);
            let settled = async {
                let (bill, last) = tokio::try_join!(bill, self.send_all_but_last())?;
                self.settle_with(bill, last).await
            };
            match settled.await {
                Ok(_owned) => return Ok(true),
                Err(Halt::Refused(Refusal::Sale(marquee_ledger::Refusal::Incomplete))) => {
                    tracing::warn!(
                        venue = self.venue,
                        "venue is incomplete at the destination; copying it again"
                    );
                    self.known = Known::default();
                }
                // The destination may take long to reach this feature level, and buyers are waiting.
                Err(Halt::EarlierRules { .. }) => return Ok(false),
                Err(halt) => return Err(halt),
            }
        }
        Ok(false)
    }

    pub(super) async fn send_all_but_last(&mut self) -> Result<Batch, Halt> {
        let mut crates = batch::read(&self.origin, self.venue, self.known.clone());
        let mut last = crates.recv().await.ok_or(Halt::Overtaken)??;
        while let Some(next) = crates.recv().await {
            let full = std::mem::replace(&mut last, next?);
            self.send(full).await?;
        }
        Ok(last)
    }

    pub(super) async fn settle_with(&mut self, bill: SourceState, mut last: Batch) -> Result<Standing, Halt> {
        self.check_level().await?;
        let piece = self.piece(&mut last);
        let SourceState { digest, departure, manifest } = bill;
        let act = Act::Settle(Settlement { last: piece, digest, departure });
        self.there(act, last, Some(manifest)).await
    }

    /// Checks that the destination's feature level can read all data read here so far. A replica running an
    /// older version would halt on newer data.
    async fn check_level(&mut self) -> Result<(), Halt> {
        let here = self.replica.group().level();
        if self.level_there < here {
            self.level_there = self.replica.status_of(self.to).await?.level;
        }
        if self.level_there < here {
            return Err(Halt::EarlierRules { to: self.to, here, there: self.level_there });
        }
        Ok(())
    }

    /// Sends a batch and returns the number of rows and entities in it.
    async fn send(&mut self, mut full: Batch) -> Result<u64, Halt> {
        self.check_level().await?;
        let count = full.count();
        let through = full.through;
        let hash = |item: &Item| match item.name.kind {
            ItemKind::Map => 0,
            ItemKind::Venue | ItemKind::Hall | ItemKind::Performance => hash_of(&item.record.0),
        };
        let hashes: Vec<_> = full.items.iter().map(|item| (item.name, hash(item))).collect();
        let piece = self.piece(&mut full);
        match self.there(Act::Arrive(piece), full, None).await?.stage {
            Stage::Arriving(arrival) => self.pieces = arrival.pieces,
            Stage::Owned
            | Stage::Copied(_)
            | Stage::Departed(_)
            | Stage::Leaving
            | Stage::Gone
            | Stage::Yielded(_) => {
                return Err(Halt::Overtaken);
            }
        }
        self.known.through = through.unwrap_or(self.known.through);
        self.known.items.extend(hashes);
        self.replica.context().moves.sent(self.venue, count, false);
        Ok(count)
    }

    fn piece(&self, of: &mut Batch) -> Piece {
        let (rows, answers) = (std::mem::take(&mut of.rows), std::mem::take(&mut of.answers));
        Piece::new(self.attempt, self.pieces, rows, answers, of.through)
    }

    /// Records the finished move in the directory.
    pub(super) async fn tell_directory(&self) -> Result<(), Halt> {
        let (venue, epoch, to) = (self.venue, self.epoch, self.to);
        loop {
            let finish = directory::Command::FinishMove { venue, epoch, to };
            match self.replica.directory(None, finish).await {
                Ok(told) => {
                    told?;
                    return Ok(());
                }
                // Buyers are waiting for this, so retry for as long as this node is the leader.
                Err(failure) if self.replica.is_home() => {
                    tracing::debug!(venue, %failure, "failed to record the move in the directory; retrying");
                    tokio::time::sleep(DIRECTORY_PAUSE).await;
                }
                Err(failure) => return Err(failure.into()),
            }
        }
    }

    /// Deletes the venue's rows from this group.
    pub(super) async fn forget(self) -> Result<(), Halt> {
        self.replica.context().moves.enter(self.venue, Phase::Clearing);
        while self.treat_here(Act::Forget { limit: CLEARED_AT_ONCE }).await? == CLEARED_AT_ONCE {
            tokio::time::sleep(CLEARING_PAUSE).await;
        }
        self.replica.context().moves.enter(self.venue, Phase::Done);
        Ok(())
    }

    /// Makes the destination permanently reject this move and delete the data it received.
    pub(super) async fn discard_there(&self) -> Result<(), Halt> {
        while self.treat_there(Act::Discard { limit: CLEARED_AT_ONCE }).await? == CLEARED_AT_ONCE {
            tokio::time::sleep(CLEARING_PAUSE).await;
        }
        Ok(())
    }

    /// Cancels the move. The order matters: fence off the destination permanently, resume sales here, then
    /// abort the move in the directory so that no other group gets this epoch.
    pub(super) async fn call_off(self) -> Result<(), Halt> {
        self.discard_there().await?;
        self.here(Act::Stay).await?;
        let abort = directory::Command::AbortMove { venue: self.venue, epoch: self.epoch };
        self.replica.directory(None, abort).await??;
        self.replica.context().moves.enter(self.venue, Phase::CalledOff);
        Ok(())
    }

    pub(super) async fn here(&self, act: Act) -> Result<Standing, Halt> {
        let command = self.command(act, Batch::default(), None);
        stands(self.replica.propose_here(command).await?)
    }

    async fn there(&self, act: Act, with: Batch, manifest: Option<Manifest>) -> Result<Standing, Halt> {
        let command = self.command(act, with, manifest);
        stands(self.replica.context().command(self.to, command, true).await?)
    }

    async fn treat_here(&self, act: Act) -> Result<u32, Halt> {
        let command = self.command(act, Batch::default(), None);
        treated(self.replica.propose_here(command).await?)
    }

    async fn treat_there(&self, act: Act) -> Result<u32, Halt> {
        let command = self.command(act, Batch::default(), None);
        treated(self.replica.context().command(self.to, command, true).await?)
    }

    fn command(&self, act: Act, with: Batch, manifest: Option<Manifest>) -> bytes::Bytes {
        let ledger = Step { venue: self.venue, epoch: self.epoch, act };
        let step =
            catalog::migration::Step { ledger, items: with.items, manifest, answers: with.part_answers };
        // Account 0 stands for the cluster itself.
        let by = By { account: marquee_ledger::AccountId(0), operator: true };
        let command = catalog::Command { by, action: Action::Transfer(Box::new(step)) };
        encode_command(&Command::Catalog { key: None, command })
    }
}

fn stands(answer: Answer) -> Result<Standing, Halt> {
    let outcome = ledger_outcome(answer)?;
    let marquee_ledger::Outcome::Stands(standing) = outcome else { return Err(misplaced(&outcome)) };
    Ok(standing)
}

fn treated(answer: Answer) -> Result<u32, Halt> {
    let outcome = ledger_outcome(answer)?;
    let marquee_ledger::Outcome::Treated { count } = outcome else { return Err(misplaced(&outcome)) };
    Ok(count)
}

fn ledger_outcome(answer: Answer) -> Result<marquee_ledger::Outcome, Halt> {
    let Answer::Catalog(result) = answer else { return Err(misplaced(&answer)) };
    let outcome = result?;
    let Outcome::Transferred(outcome) = outcome else { return Err(misplaced(&outcome)) };
    Ok(outcome)
}

pub(super) fn misplaced(answer: &impl std::fmt::Debug) -> Halt {
    let what = format!("unexpected response to a move step: {answer:?}");
    Halt::Failed(Failure::Broken(marquee_ledger::Broken::Contradiction { what }))
}
