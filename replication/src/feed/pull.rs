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
use super::store::{Claim, FeedStore};
use super::wire::{Answer, PIECE_BYTES, Question, decode, encode};
use crate::identity::{GroupId, NodeId};
use crate::transport::{Duplex, Kind, Transport};

/// The timeout for each frame.
const DEADLINE: Duration = Duration::from_secs(10);
/// The maximum number of pulls that a node serves concurrently.
pub(super) const ANSWERS_MAX: usize = 8;
/// The maximum number of keys per lookup request.
const LOOKUP_MAX: usize = 500;

/// A message from a pull to the feed task.
pub(super) enum Pulled {
    Piece { objects: Vec<FeedObject>, claim: Option<Claim> },
    Settled { group: GroupId, forget: Vec<FeedKey>, complete_to: FeedVersion, watermark: u64 },
    Ended { group: GroupId, peer: NodeId, failure: Option<&'static str> },
}

/// A pull of one group's objects from one peer.
pub(super) struct Pull {
    pub(super) transport: Arc<dyn Transport>,
    pub(super) store: FeedStore,
    pub(super) peer: NodeId,
    pub(super) group: GroupId,
    /// The log position up to which this node already has the group's changes.
    pub(super) after: FeedVersion,
    /// Bounded, so that a peer cannot send faster than the feed can store.
    pub(super) to_feed: mpsc::Sender<Pulled>,
}

/// The reason a pull failed, for logging.
type Failure = &'static str;

impl Pull {
    pub(super) async fn run(self) {
        let result = match self.range().await {
            Ok(true) => Ok(()),
            Ok(false) => self.snapshot().await,
            Err(failure) => Err(failure),
        };
        let ended = Pulled::Ended { group: self.group, peer: self.peer, failure: result.err() };
        // An error means that the feed has stopped.
        let _ = self.to_feed.send(ended).await;
    }

    async fn ask(&self, question: &Question) -> Result<Duplex, Failure> {
        let stream = self.transport.open(self.peer, Kind::FeedPull, DEADLINE).await;
        let mut stream = stream.map_err(|_error| "the peer is unreachable")?;
        if self.transport.is_confined(self.peer) {
            return Err("the peer is confined");
        }
        let sent = timeout(DEADLINE, stream.sender.send(encode(question))).await;
        sent.map_err(|_late| "timed out sending the request")?.map_err(|_error| "the stream broke")?;
        stream.sender.finish().map_err(|_error| "the stream broke")?;
        Ok(stream)
    }

    async fn send(&self, pulled: Pulled) -> Result<(), Failure> {
        self.to_feed.send(pulled).await.map_err(|_gone| "the feed is closed")
    }

    /// Pulls the changes that the local copy is missing. Returns `false` if a snapshot is needed instead.
    async fn range(&self) -> Result<bool, Failure> {
        let group = self.group;
        let mut stream = self.ask(&Question::Range { group, after: self.after }).await?;
        let mut from = self.after;
        loop {
            let (objects, to, is_end) = match answer(&mut stream).await? {
                Answer::Piece { objects, complete_to } => (objects, complete_to, false),
                Answer::End { complete_to, .. } => (Vec::new(), complete_to, true),
                Answer::TakeSnapshot => return Ok(false),
                Answer::NotAhead => return Err("the peer is not ahead"),
                Answer::Busy => return Err("the peer is busy"),
            };
            self.send(Pulled::Piece { objects, claim: Some(Claim { group, from, to }) }).await?;
            from = from.max(to);
            if is_end {
                return Ok(true);
            }
        }
    }

    async fn snapshot(&self) -> Result<(), Failure> {
        let group = self.group;
        let mut stream = self.ask(&Question::Snapshot { group }).await?;
        let mut seen = BTreeSet::new();
        let (complete_to, watermark) = loop {
            match answer(&mut stream).await? {
                Answer::Piece { objects, .. } => {
                    seen.extend(objects.iter().map(|object| object.key.clone()));
                    self.send(Pulled::Piece { objects, claim: None }).await?;
                }
                Answer::End { complete_to, watermark } => break (complete_to, watermark),
                Answer::NotAhead => return Err("the peer is not ahead"),
                Answer::TakeSnapshot | Answer::Busy => return Err("the peer is busy"),
            }
        };
        let index_max = if complete_to.epoch > self.after.epoch { u64::MAX } else { complete_to.index };
        let others = self.store.read(move |reader| reader.others(group, index_max, &seen)).await;
        let others = others.map_err(|_error| "cannot read the local copy")?;
        // An object missing from the snapshot may have moved to another group. Look it up on the peer first,
        // so that it is not deleted while the other group has not been pulled yet.
        let mut forget = Vec::new();
        for keys in others.chunks(LOOKUP_MAX) {
            let found = self.look_up(keys).await?;
            let found_keys: BTreeSet<&FeedKey> = found.iter().map(|object| &object.key).collect();
            forget.extend(keys.iter().filter(|key| !found_keys.contains(key)).cloned());
            self.send(Pulled::Piece { objects: found, claim: None }).await?;
        }
        self.send(Pulled::Settled { group, forget, complete_to, watermark }).await
    }

    async fn look_up(&self, keys: &[FeedKey]) -> Result<Vec<FeedObject>, Failure> {
        let mut stream = self.ask(&Question::Lookup { keys: keys.to_vec() }).await?;
        let mut found = Vec::new();
        loop {
            match answer(&mut stream).await? {
                Answer::Piece { objects, .. } => found.extend(objects),
                Answer::End { .. } => return Ok(found),
                Answer::TakeSnapshot | Answer::NotAhead | Answer::Busy => return Err("the peer is busy"),
            }
        }
    }
}

async fn answer(stream: &mut Duplex) -> Result<Answer, Failure> {
    let frame = timeout(DEADLINE, stream.receiver.receive())
        .await
        .map_err(|_late| "timed out waiting for the response")?;
    let frame = frame.map_err(|_error| "the stream broke")?.ok_or("the response ended early")?;
    decode(&frame).ok_or("the response is malformed")
}

/// Serves a pull. Returns `false` if the request was malformed.
pub(super) async fn serve(mut stream: Duplex, store: FeedStore, answers: Arc<Semaphore>) -> bool {
    let question = match timeout(DEADLINE, stream.receiver.receive()).await {
        Ok(Ok(Some(frame))) => decode::<Question>(&frame),
        Ok(Ok(None) | Err(_)) | Err(_) => return true,
    };
    let Some(question) = question else { return false };
    let Ok(_permit) = answers.try_acquire() else {
        // The peer may have stopped waiting.
        let _ = finish(&mut stream, &Answer::Busy).await;
        return true;
    };
    if let Err(reason) = serve_question(&mut stream, &store, question).await {
        tracing::debug!(reason, "failed to finish serving a feed pull");
    }
    true
}

async fn serve_question(stream: &mut Duplex, store: &FeedStore, question: Question) -> Result<(), Failure> {
    match question {
        Question::Range { group, after } => {
            let record = store.head(group);
            if record.head <= after {
                return finish(stream, &Answer::NotAhead).await;
            }
            let is_other_log = after != FeedVersion::default() && after.epoch != record.head.epoch;
            if is_other_log || after.index < record.watermark {
                return finish(stream, &Answer::TakeSnapshot).await;
            }
            serve_group(stream, store, group, after.index + 1).await
        }
        Question::Snapshot { group } => {
            if store.head(group).head == FeedVersion::default() {
                return finish(stream, &Answer::NotAhead).await;
            }
            serve_group(stream, store, group, 0).await
        }
        Question::Lookup { keys } => {
            for keys in keys.chunks(LOOKUP_MAX.min(64)) {
                let keys = keys.to_vec();
                let found = store.read(move |reader| {
                    let found = keys.iter().map(|key| reader.object(key).map(Option::into_iter));
                    Ok(found.collect::<Result<Vec<_>, _>>()?.into_iter().flatten().collect::<Vec<_>>())
                });
                let found = found.await.map_err(|_error| "cannot read the local copy")?;
                for objects in super::wire::pieces(found, FeedObject::bytes, PIECE_BYTES) {
                    send(stream, &Answer::Piece { objects, complete_to: FeedVersion::default() }).await?;
                }
            }
            finish(stream, &Answer::End { complete_to: FeedVersion::default(), watermark: 0 }).await
        }
    }
}

/// Sends a group's objects, starting at index `first`. The response is complete up to the group's log
/// position at the time the first chunk is read. Later changes have higher indexes and are left to the next
/// pull.
async fn serve_group(
    stream: &mut Duplex,
    store: &FeedStore,
    group: GroupId,
    first: u64,
) -> Result<(), Failure> {
    let mut from = (first, Vec::new());
    let mut record = None;
    loop {
        let place = from;
        let piece = store.read(move |reader| reader.piece(group, &place, PIECE_BYTES)).await;
        let piece = piece.map_err(|_error| "cannot read the local copy")?;
        let record = *record.get_or_insert(piece.head);
        if piece.head.watermark != record.watermark || piece.head.head < record.head {
            return Err("tombstones were pruned during the transfer");
        }
        if first > 0 && record.watermark >= first {
            return finish(stream, &Answer::TakeSnapshot).await;
        }
        if !piece.objects.is_empty() {
            let index =
                piece.next.as_ref().map_or(record.head.index, |(index, _key)| index.saturating_sub(1));
            let complete_to = FeedVersion { index: index.min(record.head.index), ..record.head };
            send(stream, &Answer::Piece { objects: piece.objects, complete_to }).await?;
        }
        match piece.next {
            Some(next) => from = next,
            None => {
                let end = Answer::End { complete_to: record.head, watermark: record.watermark };
                return finish(stream, &end).await;
            }
        }
    }
}

async fn send(stream: &mut Duplex, answer: &Answer) -> Result<(), Failure> {
    let frame: Bytes = encode(answer);
    let sent = timeout(DEADLINE, stream.sender.send(frame)).await;
    sent.map_err(|_late| "timed out sending the response")?.map_err(|_error| "the stream broke")
}

async fn finish(stream: &mut Duplex, answer: &Answer) -> Result<(), Failure> {
    send(stream, answer).await?;
    stream.sender.finish().map_err(|_error| "the stream broke")
}
