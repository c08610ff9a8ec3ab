//! Cancellations of moves whose source, a box office, was offline when the operator requested them.
//!
//! A named record of the directory stores each request, but only the source's log decides the move. When the box office
//! is back, the directory's leader proposes [`MoveDecision::Cancel`] there. If the handover came first, the move
//! finishes and the venue moves back. A takeover or another move ends the request.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use marquee_compile_once::compile_once;
use marquee_ledger::FatalError;
use marquee_ledger::operations::migration::{MigrationPhase, MoveDecision};
use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::{Change, Command, DirectoryView, NamedRecord, Placement, Refusal};
use serde::{Deserialize, Serialize};

use super::cancellation::decide_move;
use crate::context::NodeContext;
use crate::membership::net::PeerLiveness;
use crate::queries::venues::VenueStateQuery;
use crate::replica::{Failure, Replica};
use crate::workers::Worker;

const RECORD_NAME: &str = "move-cancellations";
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
const UPDATE_ATTEMPTS_MAX: usize = 5;

/// A request to cancel one move.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct PendingCancellation {
    /// The group in which the venue should end up.
    source: GroupId,
    /// The venue's epoch after the move.
    epoch: u64,
}

/// The requests by venue number.
type Requests = BTreeMap<u32, PendingCancellation>;

impl PendingCancellation {
    /// Returns the venue's placement if the move is still in progress, or has finished and can be reversed.
    fn open_placement(self, view: &DirectoryView, venue: u32) -> Option<Placement> {
        let placement = *view.placements().get(&venue)?;
        let is_open = if placement.group == self.source {
            placement.epoch < self.epoch
        } else {
            placement.epoch == self.epoch && placement.moving_to.is_none()
        };
        let is_taken_over = placement.seizure.is_some_and(|takeover| takeover.epoch >= self.epoch);
        let has_source = view.groups().contains_key(&self.source) && !view.is_written_off(self.source);
        (is_open && has_source && !is_taken_over).then_some(placement)
    }
}

/// Fetches the venues that have a pending cancellation, each with the source of its move.
///
/// # Errors
/// If the directory's leader does not respond.
#[compile_once]
pub async fn list_pending(context: &NodeContext) -> Result<BTreeMap<u32, GroupId>, Failure> {
    let mut requests = decode(&context.named_record(RECORD_NAME).await?)?;
    let view = context.views.current();
    requests.retain(|venue, request| request.open_placement(&view, *venue).is_some());
    Ok(requests.into_iter().map(|(venue, request)| (venue, request.source)).collect())
}

/// Records that the move in `placement` should be canceled.
///
/// # Errors
/// If the directory's leader does not respond.
#[compile_once]
pub async fn request(replica: &Replica, placement: Placement) -> Result<(), Failure> {
    let request = PendingCancellation { source: placement.group, epoch: placement.epoch + 1 };
    store(replica, placement.venue, Some(request)).await
}

/// Withdraws the venue's pending cancellation, if it has one.
///
/// # Errors
/// If the directory's leader does not respond.
#[compile_once]
pub async fn withdraw(replica: &Replica, venue: u32) -> Result<(), Failure> {
    store(replica, venue, None).await
}

/// Runs on a replica of the directory's group, until dropped. Only the leader acts.
#[compile_once]
pub async fn run_cancellation_worker(peers: Arc<dyn PeerLiveness>, replica: Replica) {
    let worker = replica.register_worker("move-cancellations");
    worker.run(|| watch_requests(&worker, &*peers, &replica)).await;
}

async fn watch_requests(worker: &Worker, peers: &dyn PeerLiveness, replica: &Replica) {
    loop {
        if !replica.is_leader() {
            worker.record_success();
        } else if let Err(failure) = worker.try_round(advance_requests(peers, replica)).await {
            tracing::warn!(%failure, "failed to carry out a pending cancellation of a venue move; will retry");
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

async fn advance_requests(peers: &dyn PeerLiveness, replica: &Replica) -> Result<(), Failure> {
    let record = replica.snapshot()?.directory().named_record(RECORD_NAME)?;
    let mut result = Ok(());
    for (venue, request) in decode(&record)? {
        // One venue's failure must not hold up the others.
        let step = advance_request(peers, replica, &record, venue, request).await;
        result = result.and(step);
    }
    result
}

/// Takes the next step of a request. If `record` has changed since it was read, the next round repeats the step.
async fn advance_request(
    peers: &dyn PeerLiveness,
    replica: &Replica,
    record: &NamedRecord,
    venue: u32,
    request: PendingCancellation,
) -> Result<(), Failure> {
    let PendingCancellation { source, epoch } = request;
    let mut others = decode(record)?;
    others.remove(&venue);
    let view = replica.context().views.current();
    let Some(placement) = request.open_placement(&view, venue) else {
        return replica.put_named_record(RECORD_NAME, record.version, encode(&others)).await.map(drop);
    };
    if !peers.is_alive(NodeId(source.0)) {
        return Ok(());
    }
    if placement.group == source {
        // After a handover this changes nothing, and a later round sees the finished move.
        return decide_move(replica, source, venue, epoch, MoveDecision::Cancel).await.map(drop);
    }
    // The move back could time out while the source is still deleting the venue's rows.
    if replica.context().query(source, VenueStateQuery(venue)).await?.stage != MigrationPhase::Gone {
        return Ok(());
    }
    let command = Command::ApplyAndPutRecord {
        name: RECORD_NAME.to_owned(),
        expected_version: record.version,
        value: encode(&others),
        unchanged: vec![Change::Placement(placement)],
        command: Box::new(Command::BeginMove { venue, to: source }),
    };
    match replica.submit(None, command).await? {
        Ok(_) => {
            tracing::info!(venue, to = %source, "the move finished before its cancellation; moving the venue back")
        }
        // The next pass reads the record and the placement again.
        Err(Refusal::VersionConflict) => {}
        Err(refusal) => {
            tracing::error!(venue, to = %source, %refusal, "failed to move a venue back; it stays in its new group");
            replica.put_named_record(RECORD_NAME, record.version, encode(&others)).await?;
        }
    }
    Ok(())
}

async fn store(replica: &Replica, venue: u32, request: Option<PendingCancellation>) -> Result<(), Failure> {
    for _attempt in 0..UPDATE_ATTEMPTS_MAX {
        let record = replica.context().named_record(RECORD_NAME).await?;
        let mut requests = decode(&record)?;
        let previous = requests.remove(&venue);
        requests.extend(request.map(|request| (venue, request)));
        if previous == request
            || replica.put_named_record(RECORD_NAME, record.version, encode(&requests)).await?
        {
            return Ok(());
        }
    }
    Err(Failure::Overloaded)
}

fn decode(record: &NamedRecord) -> Result<Requests, Failure> {
    if record.version == 0 {
        return Ok(Requests::new());
    }
    rmp_serde::from_slice(&record.value).map_err(|error| {
        Failure::Broken(FatalError::Damaged { what: format!("pending move cancellations: {error}") })
    })
}

fn encode(requests: &Requests) -> Bytes {
    rmp_serde::to_vec_named(requests).expect("encoding plain data cannot fail").into()
}
