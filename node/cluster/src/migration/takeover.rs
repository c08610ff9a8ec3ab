//! Takes a venue over from a copy of its solo group, without that group's home.
//!
//! An operator has decided it, and the directory names the node whose replica is the copy. That node is the coordinator: it
//! looks at its copy once, has the directory write down what that is (the *base*), and sends it to the group that is to own
//! the venue, by the steps of an ordinary move. The base stands in the directory before anything settles, so whatever
//! settles at an epoch is the copy that is written there: the old home learns from it what is missing.
//!
//! A coordinator that starts again goes on if its copy is the same. If that has come further meanwhile, or another node was
//! named, or the venue was on an ordinary move, the destination first shuts the epoch out for ever; the directory then gives
//! the next one. If the venue has settled instead, it is only told to the directory.

use marquee_ledger::migration::{Departure, Stage, Standing};
use marquee_replication::{GroupId, NodeId};
use marquee_state::catalog::migration::Manifest;
use marquee_state::directory::{self, Placement, Seizure};

use super::batch::{self, Origin, SourceState};
use super::coordinator::Coordinator;
use super::progress::Phase;
use super::{Halt, ROUND};
use crate::queries::venues::VenueStanding;
use crate::replica::Replica;
use crate::workers::Worker;

/// The source goes on giving out ids that nobody else knows of: whoever takes over leaves room for so many of them, of an id's
/// 2^40.
const COUNTER_GAP: u64 = 1 << 28;
/// And it goes on telling news; those of the new owner have higher stamps than any of these.
const STAMP_GAP: u64 = 1 << 32;

/// Takes venues of a replica's group over whenever the directory says that this node is to. Runs until it is dropped.
pub async fn look_after(replica: Replica, own: NodeId) {
    let worker = replica.worker("venue-takeovers");
    worker.run(|| take_over_venues(&worker, &replica, own)).await;
}

async fn take_over_venues(worker: &Worker, replica: &Replica, own: NodeId) {
    let context = replica.context().clone();
    let mut changes = context.views.changes();
    loop {
        let view = context.views.now();
        for placement in view.seizures() {
            let seizure = placement.under_seizure();
            let ours = seizure.filter(|seizure| seizure.by == own && seizure.from == replica.id());
            let Some((seizure, to)) = ours.zip(placement.moving_to) else { continue };
            if let Err(halt) = worker.round(Taking { replica, placement, seizure, to }.run()).await {
                let venue = placement.venue;
                context.moves.halted(venue, &halt.to_string());
                tracing::info!(group = %replica.id(), venue, %halt, "a venue is taken over later");
            }
        }
        tokio::select! {
            changed = changes.changed() => if changed.is_err() { return },
            () = tokio::time::sleep(ROUND) => {}
        }
    }
}

/// Sends a venue from a copy that does not change to the group that is to own it at an epoch, and lets it settle there.
pub(super) async fn send(
    replica: &Replica,
    copy: &Origin,
    venue: u32,
    to: (u64, GroupId),
    attempt: u64,
) -> Result<(), Halt> {
    let mut coordinator = Coordinator::from_copy(replica, copy.clone(), venue, to);
    coordinator.begin_from_copy(attempt).await?;
    let (bill, last) = tokio::try_join!(batch::bill(copy, venue), coordinator.send_all_but_last())?;
    let SourceState { digest, departure, manifest } = bill;
    let departure = Departure { counter: departure.counter + COUNTER_GAP, ..departure };
    let (counter, stamp) = (manifest.counter + COUNTER_GAP, manifest.stamp + STAMP_GAP);
    let manifest = Manifest { counter, stamp, ..manifest };
    replica.context().moves.enter(venue, Phase::Frozen);
    coordinator.settle_with(SourceState { digest, departure, manifest }, last).await?;
    Ok(())
}

/// One attempt.
struct Taking<'t> {
    replica: &'t Replica,
    placement: &'t Placement,
    seizure: Seizure,
    to: GroupId,
}

impl Taking<'_> {
    async fn run(&self) -> Result<(), Halt> {
        let epoch = self.seizure.epoch;
        let there = self.standing_there().await?;
        if there.owned_at() == Some(epoch) {
            return self.finish().await;
        }
        let is_shut_out = there.epoch >= epoch && matches!(there.stage, Stage::Leaving | Stage::Gone);
        if self.seizure.is_overtaking || is_shut_out {
            return self.begin_anew().await;
        }
        let origin = Origin::copy_of(self.replica)?;
        let base = self.base(&origin)?;
        if self.seizure.base.is_some_and(|known| known != base) {
            return self.begin_anew().await;
        }
        self.tell(directory::Command::SetBase { venue: self.placement.venue, epoch, base }).await?;
        let earlier = match there.stage {
            Stage::Arriving(arrival) if there.epoch == epoch => arrival.attempt,
            Stage::Owned
            | Stage::Copied(_)
            | Stage::Departed(_)
            | Stage::Arriving(_)
            | Stage::Leaving
            | Stage::Gone
            | Stage::Yielded(_) => 0,
        };
        // Chance keeps two coordinators apart that see the same: the later attempt shuts the other one out.
        let [chance] = marquee_state::keys::random::<1>();
        send(self.replica, &origin, self.placement.venue, (epoch, self.to), earlier + 1 + u64::from(chance))
            .await?;
        self.finish().await
    }

    /// What the copy is. It must be one of a venue that its group has.
    fn base(&self, origin: &Origin) -> Result<Departure, Halt> {
        let copy = origin.look()?;
        let ledger = copy.ledger()?;
        if ledger.standing(self.placement.venue)?.owned_at().is_none() {
            return Err(Halt::NoCopy);
        }
        Ok(ledger.departure()?)
    }

    /// Has the directory write down that the venue is where it has settled.
    async fn finish(&self) -> Result<(), Halt> {
        let coordinator = self.coordinator(Origin::copy_of(self.replica)?);
        coordinator.tell_directory().await?;
        let Seizure { from, epoch, .. } = self.seizure;
        let venue = self.placement.venue;
        self.replica.context().moves.enter(venue, Phase::Done);
        tracing::warn!(venue, %from, to = %self.to, epoch, "a venue was taken over");
        Ok(())
    }

    async fn begin_anew(&self) -> Result<(), Halt> {
        let (venue, epoch) = (self.placement.venue, self.seizure.epoch);
        self.coordinator(Origin::copy_of(self.replica)?).discard_there().await?;
        self.tell(directory::Command::SeizeAgain { venue, epoch }).await
    }

    async fn standing_there(&self) -> Result<Standing, Halt> {
        Ok(self.replica.context().query(self.to, VenueStanding(self.placement.venue)).await?)
    }

    async fn tell(&self, command: directory::Command) -> Result<(), Halt> {
        self.replica.directory(None, command).await??;
        Ok(())
    }

    fn coordinator(&self, origin: Origin) -> Coordinator<'_> {
        Coordinator::from_copy(self.replica, origin, self.placement.venue, (self.seizure.epoch, self.to))
    }
}
