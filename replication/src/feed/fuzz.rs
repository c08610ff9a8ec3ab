//! The fuzz target for the feed's [wire format](super::wire).

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::object::{EphemeralObject, FeedKey, FeedObject, FeedVersion};
use super::wire::{self, EphemeralBroadcast, FeedMessage, HashSummary, HeadList, PullRequest, PullResponse};
use crate::identity::GroupId;

/// Decodes `input` as every kind of feed payload, and returns whether it is a valid one.
///
/// # Panics
/// If an accepted payload changes when it is encoded and decoded again.
#[must_use]
pub fn check_feed_frame(input: &[u8]) -> bool {
    [check::<FeedMessage>(input), check::<PullRequest>(input), check::<PullResponse>(input)].contains(&true)
}

fn check<T: Serialize + DeserializeOwned>(input: &[u8]) -> bool {
    let Some(message) = wire::decode::<T>(input) else { return false };
    let encoded = wire::encode(&message);
    assert_eq!(wire::decode::<T>(&encoded).map(|again| wire::encode(&again)), Some(encoded));
    true
}

/// Returns valid payloads of each kind that [`check_feed_frame`] decodes.
#[must_use]
pub fn sample_feed_frames() -> Vec<Bytes> {
    let group = GroupId(1);
    let version = FeedVersion { epoch: 1, index: 9 };
    let key = FeedKey { kind: 1, id: Bytes::from_static(b"id") };
    let body = Bytes::from_static(b"body");
    let object = FeedObject { key: key.clone(), group, version, body: Some(body.clone()) };
    let ephemeral = EphemeralObject { group, key: key.clone(), seq: (1, 2), body: body.clone() };
    vec![
        wire::encode(&FeedMessage::Fleeting(EphemeralBroadcast { objects: vec![ephemeral], hops: 2 })),
        wire::encode(&FeedMessage::Summary(HashSummary { heads: body, fleeting: None })),
        wire::encode(&FeedMessage::Heads(HeadList { buckets: 1, heads: vec![(1, 1, 9)], asks: true })),
        wire::encode(&PullRequest::Range { group, after: version }),
        wire::encode(&PullRequest::Lookup { keys: vec![key] }),
        wire::encode(&PullResponse::Piece { objects: vec![object], complete_to: version }),
    ]
}
