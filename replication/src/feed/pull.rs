//! Pulls: fetching missing objects from a peer.
//!
//! A response declares the log position up to which it is complete. The local head (the position up to which
//! the local copy is complete) advances only that far, and only after all objects before that position have
//! been stored. A peer that is not ahead responds explicitly instead of sending an empty result.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::{Semaphore, mpsc};
use tokio::time::timeout;

use super::object::{FeedKey, FeedObject, FeedVersion};
use super::store::{CompleteRange, FeedStore};
use super::wire::{CHUNK_BYTES, PullRequest, PullResponse, decode, encode};
use crate::identity::{GroupId, NodeId};
use crate::transport::{DuplexStream, TrafficKind, Transport};

/// The timeout for each frame.
const FRAME_TIMEOUT: Duration = Duration::from_secs(10);
/// The maximum number of pulls that a node serves concurrently.
pub(super) const SERVED_PULLS_MAX: usize = 8;
/// The maximum number of keys per lookup request.
const LOOKUP_KEYS_MAX: usize = 500;

/// A message from a pull to the feed task.
pub(super) enum PullEvent {
    Piece { objects: Vec<FeedObject>, claim: Option<CompleteRange> },
    Settled { group: GroupId, forget: Vec<FeedKey>, complete_to: FeedVersion, watermark: u64 },
    Ended { group: GroupId, peer: NodeId, failure: Option<&'static str> },
}

/// A pull of one group's objects from one peer.
pub(super) struct PullTask {
    pub(super) transport: Arc<dyn Transport>,
    pub(super) store: FeedStore,
    pub(super) peer: NodeId,
    pub(super) group: GroupId,
    /// The log position up to which this node already has the group's changes.
    pub(super) after: FeedVersion,
    /// Bounded, so that a peer cannot send faster than the feed can store.
    pub(super) to_feed: mpsc::Sender<PullEvent>,
}

/// The reason a pull failed, for logging.
type PullFailure = &'static str;

impl PullTask {
    pub(super) async fn run(self) {
        let result = match self.pull_range().await {
            Ok(true) => Ok(()),
            Ok(false) => self.pull_snapshot().await,
            Err(failure) => Err(failure),
        };
        let ended = PullEvent::Ended { group: self.group, peer: self.peer, failure: result.err() };
        // An error means that the feed has stopped.
        let _ = self.to_feed.send(ended).await;
    }

    async fn send_request(&self, question: &PullRequest) -> Result<DuplexStream, PullFailure> {
        let stream = self.transport.open(self.peer, TrafficKind::FeedPull, FRAME_TIMEOUT).await;
        let mut stream = stream.map_err(|_error| "the peer is unreachable")?;
        if self.transport.is_confined(self.peer) {
            return Err("the peer is confined");
        }
        let sent = timeout(FRAME_TIMEOUT, stream.sender.send(encode(question))).await;
        sent.map_err(|_late| "timed out sending the request")?.map_err(|_error| "the stream broke")?;
        stream.sender.finish().map_err(|_error| "the stream broke")?;
        Ok(stream)
    }

    async fn send_event(&self, pulled: PullEvent) -> Result<(), PullFailure> {
        self.to_feed.send(pulled).await.map_err(|_gone| "the feed is closed")
    }

    /// Pulls the changes that the local copy is missing. Returns `false` if a snapshot is needed instead.
    async fn pull_range(&self) -> Result<bool, PullFailure> {
        let group = self.group;
        let mut stream = self.send_request(&PullRequest::Range { group, after: self.after }).await?;
        let mut from = self.after;
        loop {
            let (objects, to, is_end) = match read_response(&mut stream).await? {
                PullResponse::Piece { objects, complete_to } => (objects, complete_to, false),
                PullResponse::End { complete_to, .. } => (Vec::new(), complete_to, true),
                PullResponse::TakeSnapshot => return Ok(false),
                PullResponse::NotAhead => return Err("the peer is not ahead"),
                PullResponse::Busy => return Err("the peer is busy"),
            };
            self.send_event(PullEvent::Piece { objects, claim: Some(CompleteRange { group, from, to }) })
                .await?;
            from = from.max(to);
            if is_end {
                return Ok(true);
            }
        }
    }

    async fn pull_snapshot(&self) -> Result<(), PullFailure> {
        let group = self.group;
        let mut stream = self.send_request(&PullRequest::Snapshot { group }).await?;
        let mut seen = BTreeSet::new();
        let (complete_to, watermark) = loop {
            match read_response(&mut stream).await? {
                PullResponse::Piece { objects, .. } => {
                    seen.extend(objects.iter().map(|object| object.key.clone()));
                    self.send_event(PullEvent::Piece { objects, claim: None }).await?;
                }
                PullResponse::End { complete_to, watermark } => break (complete_to, watermark),
                PullResponse::NotAhead => return Err("the peer is not ahead"),
                PullResponse::TakeSnapshot | PullResponse::Busy => return Err("the peer is busy"),
            }
        };
        let index_max = if complete_to.epoch > self.after.epoch { u64::MAX } else { complete_to.index };
        let others = self.store.read(move |reader| reader.unseen_keys(group, index_max, &seen)).await;
        let others = others.map_err(|_error| "cannot read the local copy")?;
        // An object missing from the snapshot may have moved to another group. Look it up on the peer first,
        // so that it is not deleted while the other group has not been pulled yet.
        let mut forget = Vec::new();
        for keys in others.chunks(LOOKUP_KEYS_MAX) {
            let found = self.look_up_keys(keys).await?;
            let found_keys: BTreeSet<&FeedKey> = found.iter().map(|object| &object.key).collect();
            forget.extend(keys.iter().filter(|key| !found_keys.contains(key)).cloned());
            self.send_event(PullEvent::Piece { objects: found, claim: None }).await?;
        }
        self.send_event(PullEvent::Settled { group, forget, complete_to, watermark }).await
    }

    async fn look_up_keys(&self, keys: &[FeedKey]) -> Result<Vec<FeedObject>, PullFailure> {
        let mut stream = self.send_request(&PullRequest::Lookup { keys: keys.to_vec() }).await?;
        let mut found = Vec::new();
        loop {
            match read_response(&mut stream).await? {
                PullResponse::Piece { objects, .. } => found.extend(objects),
                PullResponse::End { .. } => return Ok(found),
                PullResponse::TakeSnapshot | PullResponse::NotAhead | PullResponse::Busy => {
                    return Err("the peer is busy");
                }
            }
        }
    }
}

async fn read_response(stream: &mut DuplexStream) -> Result<PullResponse, PullFailure> {
    let frame = timeout(FRAME_TIMEOUT, stream.receiver.receive())
        .await
        .map_err(|_late| "timed out waiting for the response")?;
    let frame = frame.map_err(|_error| "the stream broke")?.ok_or("the response ended early")?;
    decode(&frame).ok_or("the response is malformed")
}

/// Serves a pull. Returns `false` if the request was malformed.
pub(super) async fn serve_pull(mut stream: DuplexStream, store: FeedStore, answers: Arc<Semaphore>) -> bool {
    let question = match timeout(FRAME_TIMEOUT, stream.receiver.receive()).await {
        Ok(Ok(Some(frame))) => decode::<PullRequest>(&frame),
        Ok(Ok(None) | Err(_)) | Err(_) => return true,
    };
    let Some(question) = question else { return false };
    let Ok(_permit) = answers.try_acquire() else {
        // The peer may have stopped waiting.
        let _ = send_last_response(&mut stream, &PullResponse::Busy).await;
        return true;
    };
    if let Err(reason) = serve_request(&mut stream, &store, question).await {
        tracing::debug!(reason, "failed to finish serving a feed pull");
    }
    true
}

async fn serve_request(
    stream: &mut DuplexStream,
    store: &FeedStore,
    question: PullRequest,
) -> Result<(), PullFailure> {
    match question {
        PullRequest::Range { group, after } => {
            let record = store.group_head(group);
            if record.head <= after {
                return send_last_response(stream, &PullResponse::NotAhead).await;
            }
            let is_other_log = after != FeedVersion::default() && after.epoch != record.head.epoch;
            if is_other_log || after.index < record.watermark {
                return send_last_response(stream, &PullResponse::TakeSnapshot).await;
            }
            send_group_objects(stream, store, group, after.index + 1).await
        }
        PullRequest::Snapshot { group } => {
            if store.group_head(group).head == FeedVersion::default() {
                return send_last_response(stream, &PullResponse::NotAhead).await;
            }
            send_group_objects(stream, store, group, 0).await
        }
        PullRequest::Lookup { keys } => {
            for keys in keys.chunks(LOOKUP_KEYS_MAX.min(64)) {
                let keys = keys.to_vec();
                let found = store.read(move |reader| {
                    let found = keys.iter().map(|key| reader.object(key).map(Option::into_iter));
                    Ok(found.collect::<Result<Vec<_>, _>>()?.into_iter().flatten().collect::<Vec<_>>())
                });
                let found = found.await.map_err(|_error| "cannot read the local copy")?;
                for objects in super::wire::split_into_chunks(found, FeedObject::size_bytes, CHUNK_BYTES) {
                    send_response(
                        stream,
                        &PullResponse::Piece { objects, complete_to: FeedVersion::default() },
                    )
                    .await?;
                }
            }
            send_last_response(
                stream,
                &PullResponse::End { complete_to: FeedVersion::default(), watermark: 0 },
            )
            .await
        }
    }
}

/// Sends a group's objects, starting at index `first`. The response is complete up to the group's log
/// position at the time the first chunk is read. Later changes have higher indexes and are left to the next
/// pull.
async fn send_group_objects(
    stream: &mut DuplexStream,
    store: &FeedStore,
    group: GroupId,
    first: u64,
) -> Result<(), PullFailure> {
    let mut from = (first, Vec::new());
    let mut record = None;
    loop {
        let place = from;
        let piece = store.read(move |reader| reader.read_chunk(group, &place, CHUNK_BYTES)).await;
        let piece = piece.map_err(|_error| "cannot read the local copy")?;
        let record = *record.get_or_insert(piece.head);
        if piece.head.watermark != record.watermark || piece.head.head < record.head {
            return Err("tombstones were pruned during the transfer");
        }
        if first > 0 && record.watermark >= first {
            return send_last_response(stream, &PullResponse::TakeSnapshot).await;
        }
        if !piece.objects.is_empty() {
            let index =
                piece.next.as_ref().map_or(record.head.index, |(index, _key)| index.saturating_sub(1));
            let complete_to = FeedVersion { index: index.min(record.head.index), ..record.head };
            send_response(stream, &PullResponse::Piece { objects: piece.objects, complete_to }).await?;
        }
        match piece.next {
            Some(next) => from = next,
            None => {
                let end = PullResponse::End { complete_to: record.head, watermark: record.watermark };
                return send_last_response(stream, &end).await;
            }
        }
    }
}

async fn send_response(stream: &mut DuplexStream, answer: &PullResponse) -> Result<(), PullFailure> {
    let frame: Bytes = encode(answer);
    let sent = timeout(FRAME_TIMEOUT, stream.sender.send(frame)).await;
    sent.map_err(|_late| "timed out sending the response")?.map_err(|_error| "the stream broke")
}

async fn send_last_response(stream: &mut DuplexStream, answer: &PullResponse) -> Result<(), PullFailure> {
    send_response(stream, answer).await?;
    stream.sender.finish().map_err(|_error| "the stream broke")
}
