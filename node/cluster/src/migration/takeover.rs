//! Takes a venue over from a replica of its solo group, without that group's leader.
//!
//! An operator requests the takeover, and the directory names the node whose replica to use. That node
//! coordinates. It takes one snapshot, records its position (the *base*) in the directory, and sends it to
//! the new owner using the steps of a normal move. The base is recorded before ownership transfers, so the
//! data transferred at an epoch always matches the recorded base. The old leader uses the base to find the
//! changes that the new owner lacks.
//!
//! After a restart, the coordinator resumes if its snapshot is unchanged. If the replica has advanced,
//! another node was named, or a normal move was in progress, the destination first fences off the epoch
//! permanently and the directory assigns the next one. If ownership has already transferred, only the
//! directory is updated.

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

/// Number of ids that the new owner skips, out of 2^40, because the source may keep allocating ids while
/// disconnected.
const COUNTER_GAP: u64 = 1 << 28;
/// Added to the version numbers (stamps) of change events, so that the new owner's events supersede any that
/// the disconnected source still produces.
const STAMP_GAP: u64 = 1 << 32;

/// Runs the takeovers that the directory assigns to this node for the replica's group. Runs until dropped.
pub async fn look_after(replica: Replica, own: NodeId) {
    let worker = replica.worker("venue-takeovers");
    worker.run(|| take_over_venues(&worker, &replica, own)).await;
}

async fn take_over_venues(worker: &Worker, replica: &Replica, own: NodeId) {
    let context = replica.context().clone();
    let mut changes = context.views.changes();
    loop {
        let view = context.views.now();
        let mut is_idle = true;
        for placement in view.seizures() {
            let seizure = placement.under_seizure();
            let ours = seizure.filter(|seizure| seizure.by == own && seizure.from == replica.id());
            let Some((seizure, to)) = ours.zip(placement.moving_to) else { continue };
            is_idle = false;
            if let Err(halt) = worker.try_round(Taking { replica, placement, seizure, to }.run()).await {
                let venue = placement.venue;
                context.moves.halted(venue, &halt.to_string());
                tracing::info!(group = %replica.id(), venue, %halt, "venue takeover interrupted; will retry");
            }
        }
        if is_idle {
            worker.succeeded();
        }
        tokio::select! {
            changed = changes.changed() => if changed.is_err() { return },
            () = tokio::time::sleep(ROUND) => {}
        }
    }
}

/// Sends a venue from a fixed snapshot to the group that will own it at the given epoch, and transfers
/// ownership.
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

/// One takeover attempt.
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
        // Add a random number, so that two coordinators that see the same state are unlikely to pick the same
        // attempt number. The destination rejects the lower one.
        let [chance] = marquee_state::keys::random::<1>();
        send(self.replica, &origin, self.placement.venue, (epoch, self.to), earlier + 1 + u64::from(chance))
            .await?;
        self.finish().await
    }

    /// Returns the snapshot's position. Fails unless the group owns the venue in that snapshot.
    fn base(&self, origin: &Origin) -> Result<Departure, Halt> {
        let copy = origin.look()?;
        let ledger = copy.ledger()?;
        if ledger.standing(self.placement.venue)?.owned_at().is_none() {
            return Err(Halt::NoCopy);
        }
        Ok(ledger.departure()?)
    }

    /// Records the completed takeover in the directory.
    async fn finish(&self) -> Result<(), Halt> {
        let coordinator = self.coordinator(Origin::copy_of(self.replica)?);
        coordinator.tell_directory().await?;
        let Seizure { from, epoch, .. } = self.seizure;
        let venue = self.placement.venue;
        self.replica.context().moves.enter(venue, Phase::Done);
        tracing::warn!(venue, %from, to = %self.to, epoch, "venue takeover completed");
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
