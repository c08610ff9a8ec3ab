//! The feed's wire format: a version byte, then a MessagePack structure with named fields.

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::object::{EphemeralObject, FeedKey, FeedObject, FeedVersion};
use crate::identity::{GroupId, NodeId};

const VERSION: u8 = 1;
/// The approximate total size of the objects in one message or frame, in bytes. A single object may be
/// larger.
pub(super) const CHUNK_BYTES: usize = 1 << 20;

/// A message of [`TrafficKind::FeedBroadcast`](crate::transport::TrafficKind::FeedBroadcast).
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum FeedMessage {
    Broadcast(Broadcast),
    Fleeting(EphemeralBroadcast),
    Summary(HashSummary),
    Heads(HeadList),
}

/// A change to a group's objects, broadcast by its leader to all nodes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Broadcast {
    /// The leader that started the broadcast.
    pub(super) origin: NodeId,
    pub(super) group: GroupId,
    /// `objects` contains all of the group's changes between `from` and `to`, unless `is_partial` is set.
    pub(super) from: FeedVersion,
    pub(super) to: FeedVersion,
    /// The changed objects. Empty if they are too large to broadcast; receivers then pull them.
    pub(super) objects: Vec<FeedObject>,
    /// Whether changes between `from` and `to` may be missing and must be pulled.
    pub(super) is_partial: bool,
    /// The log position up to which the forwarding node has all of the group's changes.
    pub(super) head: FeedVersion,
    /// The number of remaining hops.
    pub(super) hops: u8,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct EphemeralBroadcast {
    pub(super) objects: Vec<EphemeralObject>,
    pub(super) hops: u8,
}

/// A hash summary of a node's feed contents.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct HashSummary {
    /// The hashes of the groups' log positions, per bucket.
    pub(super) heads: Bytes,
    /// The hashes of the ephemeral objects, per bucket. Omitted from most summaries.
    #[serde(default)]
    pub(super) fleeting: Option<Bytes>,
}

/// The sender's log position (head) for each group in the selected hash buckets.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct HeadList {
    /// A bitmask of the selected buckets.
    pub(super) buckets: u64,
    /// The group id, log epoch and log index of each group.
    pub(super) heads: Vec<(u64, u64, u64)>,
    /// Whether the receiver should reply with its own list if it has newer changes than the sender.
    pub(super) asks: bool,
}

/// The first frame of a stream of [`TrafficKind::FeedPull`](crate::transport::TrafficKind::FeedPull).
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum PullRequest {
    /// Requests the changes after this log position.
    Range { group: GroupId, after: FeedVersion },
    /// Requests all of the group's objects.
    Snapshot { group: GroupId },
    /// Requests these objects, in any group.
    Lookup { keys: Vec<FeedKey> },
}

/// A response frame of a pull.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum PullResponse {
    /// A chunk of objects in index order. For a range request, everything up to `complete_to` has now been
    /// sent.
    Piece { objects: Vec<FeedObject>, complete_to: FeedVersion },
    /// The end of the response.
    End { complete_to: FeedVersion, watermark: u64 },
    /// The range's tombstones were pruned, so the requester must fetch a snapshot.
    TakeSnapshot,
    /// This node is not ahead of the requester.
    NotAhead,
    /// This node is serving too many pulls.
    Busy,
}

pub(super) fn encode(message: &impl Serialize) -> Bytes {
    let mut payload = vec![VERSION];
    // Writing to a `Vec` cannot fail, and MessagePack supports all of these types.
    let _ = rmp_serde::encode::write_named(&mut payload, message);
    Bytes::from(payload)
}

/// Decodes a payload. Returns `None` if it has another version or is malformed.
pub(super) fn decode<T: DeserializeOwned>(payload: &[u8]) -> Option<T> {
    match payload.split_first()? {
        (&VERSION, rest) => rmp_serde::from_slice(rest).ok(),
        (_other, _rest) => None,
    }
}

/// Splits objects into chunks of about `bytes_max` bytes, such as [`CHUNK_BYTES`].
pub(super) fn split_into_chunks<T>(
    objects: Vec<T>,
    bytes: impl Fn(&T) -> usize,
    bytes_max: usize,
) -> Vec<Vec<T>> {
    let mut pieces = Vec::new();
    let mut piece = Vec::new();
    let mut length = 0;
    for object in objects {
        length += bytes(&object) + 64;
        if length > bytes_max && !piece.is_empty() {
            pieces.push(std::mem::take(&mut piece));
            length = bytes(&object) + 64;
        }
        piece.push(object);
    }
    if !piece.is_empty() {
        pieces.push(piece);
    }
    pieces
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_version_and_truncated_payload_are_rejected() {
        let good = encode(&FeedMessage::Heads(HeadList { buckets: 1, heads: vec![(1, 2, 3)], asks: true }));
        assert!(decode::<FeedMessage>(&good).is_some());
        let mut other = good.to_vec();
        other[0] = 2;
        assert!(decode::<FeedMessage>(&other).is_none());
        for length in 0..good.len() {
            assert!(decode::<FeedMessage>(&good[..length]).is_none());
        }
    }

    #[test]
    fn chunks_contain_all_objects_in_order() {
        let objects: Vec<usize> = vec![10, 500, 10, 10, 2_000, 10];
        let pieces = split_into_chunks(objects.clone(), |bytes| *bytes, 700);
        assert_eq!(pieces.concat(), objects);
        assert_eq!(pieces.len(), 4);
    }
}
