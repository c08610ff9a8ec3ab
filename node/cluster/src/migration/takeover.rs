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

use std::time::Duration;

use marquee_ledger::FatalError;
use marquee_ledger::operations::migration::{HandoverPoint, MigrationPhase, MigrationState};
use marquee_ledger::store::read::Reader;
use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::{self, ForcedTakeover, Placement};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::batch::{self, SnapshotSource, SourceState};
use super::coordinator::MoveCoordinator;
use super::progress::MovePhase;
use super::{CHECK_INTERVAL, MoveError};
use crate::context::NodeContext;
use crate::queries::venues::VenueStateQuery;
use crate::queries::{ReadQuery, RemoteQuery as _};
use crate::remote_query;
use crate::replica::{Failure, Replica, Snapshot};
use crate::rpc::{Reply, decode_message};
use crate::workers::Worker;

/// Number of ids that the new owner skips, out of 2^40, because the source may keep allocating ids while
/// disconnected.
const ID_COUNTER_GAP: u64 = 1 << 28;
/// Added to the version numbers (stamps) of change events, so that the new owner's events supersede any that
/// the disconnected source still produces.
const CHANGE_STAMP_GAP: u64 = 1 << 32;
/// How long a replica has to answer a [`HasVenueQuery`].
const REPLICA_TIMEOUT: Duration = Duration::from_secs(2);

/// Runs the takeovers that the directory assigns to this node for the replica's group. Runs until dropped.
pub async fn run_takeover_worker(replica: Replica, own: NodeId) {
    let worker = replica.register_worker("venue-takeovers");
    worker.run(|| take_over_venues(&worker, &replica, own)).await;
}

async fn take_over_venues(worker: &Worker, replica: &Replica, own: NodeId) {
    let context = replica.context().clone();
    let mut changes = context.views.subscribe();
    loop {
        let view = context.views.current();
        let mut is_idle = true;
        for placement in view.takeovers() {
            let seizure = placement.takeover_in_progress();
            let ours = seizure.filter(|seizure| seizure.by == own && seizure.from == replica.id());
            let Some((seizure, to)) = ours.zip(placement.moving_to) else { continue };
            is_idle = false;
            if let Err(halt) =
                worker.try_round(TakeoverAttempt { replica, placement, seizure, to }.run()).await
            {
                let venue = placement.venue;
                context.moves.record_interruption(venue, &halt.to_string());
                tracing::info!(group = %replica.id(), venue, %halt, "venue takeover interrupted; will retry");
            }
        }
        if is_idle {
            worker.record_success();
        }
        tokio::select! {
            changed = changes.changed() => if changed.is_err() { return },
            () = tokio::time::sleep(CHECK_INTERVAL) => {}
        }
    }
}

/// Sends a venue from a fixed snapshot to the group that will own it at the given epoch, and transfers
/// ownership.
pub(super) async fn transfer_venue(
    replica: &Replica,
    copy: &SnapshotSource,
    venue: u32,
    to: (u64, GroupId),
    attempt: u64,
) -> Result<(), MoveError> {
    let mut coordinator = MoveCoordinator::with_source(replica, copy.clone(), venue, to);
    coordinator.begin_from_snapshot(attempt).await?;
    let (bill, last) =
        tokio::try_join!(batch::read_source_state(copy, venue), coordinator.send_all_but_last())?;
    let lost_after = Some(bill.departure.counter);
    replica.context().moves.set_phase(venue, MovePhase::Frozen);
    coordinator.transfer_ownership(with_takeover_gaps(bill), last, lost_after).await?;
    Ok(())
}

/// Skips the ids and stamps that a disconnected owner may still use.
pub(super) fn with_takeover_gaps(mut state: SourceState) -> SourceState {
    state.departure.counter += ID_COUNTER_GAP;
    state.manifest.counter += ID_COUNTER_GAP;
    state.manifest.stamp += CHANGE_STAMP_GAP;
    state
}

/// Returns whether a replica has the venue's current stay in its group. A replica that ends before the venue's creation
/// or arrival has the same migration state as one that created the venue, so only its catalog distinguishes them.
///
/// `is_published` says whether the public catalog has the venue. A placement alone does not prove that it exists.
pub(super) fn has_venue(
    ledger: &Reader<'_>,
    catalog: &marquee_state::catalog::Snapshot<'_>,
    placement: &Placement,
    is_published: bool,
) -> Result<bool, FatalError> {
    let state = ledger.migration_state(placement.venue)?;
    let Some(owned_at) = state.ownership_epoch() else { return Ok(false) };
    // Leaving and returning takes two epochs. One is a canceled move, and each restart of a takeover adds another.
    if placement.epoch.saturating_sub(owned_at) >= 2 && placement.takeover_in_progress().is_none() {
        return Ok(false);
    }
    if state == MigrationState::NEVER_MIGRATED && (placement.epoch > 0 || is_published) {
        return Ok(!catalog.manifest(placement.venue)?.is_empty());
    }
    Ok(true)
}

fn is_published(replica: &Replica, venue: u32) -> bool {
    replica.catalog_cache().read().venue_by_number(venue).is_some()
}

/// Checks whether a replica can supply a venue's takeover. Any replica answers for itself.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct HasVenueQuery {
    placement: Placement,
}

remote_query!(HasVenue(HasVenueQuery));

impl ReadQuery for HasVenueQuery {
    type Answer = bool;

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        Ok(has_venue(
            &ledger,
            &state.catalog(),
            &self.placement,
            is_published(replica, self.placement.venue),
        )?)
    }
}

/// Returns whether `node` confirms that its replica of the owning group lacks the venue.
///
/// The result is `false` if the node does not respond, or runs a version without this query.
pub async fn replica_lacks_venue(context: &NodeContext, node: NodeId, placement: Placement) -> bool {
    let request = HasVenueQuery { placement }.to_request();
    let deadline = Instant::now() + REPLICA_TIMEOUT;
    let reply = context.home_client.send_to_node(node, placement.group, &request, deadline);
    let Ok(Some(Reply::Answer(answer))) = tokio::time::timeout_at(deadline, reply).await else {
        return false;
    };
    decode_message::<bool>(&answer) == Some(false)
}

/// One takeover attempt.
struct TakeoverAttempt<'t> {
    replica: &'t Replica,
    placement: &'t Placement,
    seizure: ForcedTakeover,
    to: GroupId,
}

impl TakeoverAttempt<'_> {
    async fn run(&self) -> Result<(), MoveError> {
        let epoch = self.seizure.epoch;
        let there = self.destination_state().await?;
        if there.ownership_epoch() == Some(epoch) {
            return self.finish().await;
        }
        let is_shut_out =
            there.epoch >= epoch && matches!(there.stage, MigrationPhase::Leaving | MigrationPhase::Gone);
        if self.seizure.is_overtaking || is_shut_out {
            return self.restart().await;
        }
        let origin = SnapshotSource::from_fixed_snapshot(self.replica)?;
        let base = self.snapshot_position(&origin)?;
        if self.seizure.base.is_some_and(|known| known != base) {
            return self.restart().await;
        }
        self.submit_to_directory(directory::Command::SetBase { venue: self.placement.venue, epoch, base })
            .await?;
        let earlier = match there.stage {
            MigrationPhase::Arriving(arrival) if there.epoch == epoch => arrival.attempt,
            MigrationPhase::Owned
            | MigrationPhase::Copied(_)
            | MigrationPhase::Departed(_)
            | MigrationPhase::Arriving(_)
            | MigrationPhase::Leaving
            | MigrationPhase::Gone
            | MigrationPhase::Yielded(_) => 0,
        };
        // Add a random number, so that two coordinators that see the same state are unlikely to pick the same
        // attempt number. The destination rejects the lower one.
        let [chance] = marquee_state::keys::random_bytes::<1>();
        transfer_venue(
            self.replica,
            &origin,
            self.placement.venue,
            (epoch, self.to),
            earlier + 1 + u64::from(chance),
        )
        .await?;
        self.finish().await
    }

    /// Returns the snapshot's position. Fails unless the group owns the venue in that snapshot.
    fn snapshot_position(&self, origin: &SnapshotSource) -> Result<HandoverPoint, MoveError> {
        let copy = origin.snapshot()?;
        let ledger = copy.ledger()?;
        if !has_venue(
            &ledger,
            &copy.catalog(),
            self.placement,
            is_published(self.replica, self.placement.venue),
        )? {
            return Err(MoveError::NoCopy);
        }
        Ok(ledger.handover_point()?)
    }

    /// Records the completed takeover in the directory.
    async fn finish(&self) -> Result<(), MoveError> {
        let coordinator = self.coordinator(SnapshotSource::from_fixed_snapshot(self.replica)?);
        coordinator.record_in_directory().await?;
        let ForcedTakeover { from, epoch, .. } = self.seizure;
        let venue = self.placement.venue;
        self.replica.context().moves.set_phase(venue, MovePhase::Done);
        tracing::warn!(venue, %from, to = %self.to, epoch, "venue takeover completed");
        Ok(())
    }

    async fn restart(&self) -> Result<(), MoveError> {
        let venue = self.placement.venue;
        let epoch = self.seizure.epoch;
        self.coordinator(SnapshotSource::from_fixed_snapshot(self.replica)?).discard_at_destination().await?;
        self.submit_to_directory(directory::Command::SeizeAgain { venue, epoch }).await
    }

    async fn destination_state(&self) -> Result<MigrationState, MoveError> {
        Ok(self.replica.context().query(self.to, VenueStateQuery(self.placement.venue)).await?)
    }

    async fn submit_to_directory(&self, command: directory::Command) -> Result<(), MoveError> {
        self.replica.submit_directory(None, command).await??;
        Ok(())
    }

    fn coordinator(&self, origin: SnapshotSource) -> MoveCoordinator<'_> {
        MoveCoordinator::with_source(
            self.replica,
            origin,
            self.placement.venue,
            (self.seizure.epoch, self.to),
        )
    }
}
