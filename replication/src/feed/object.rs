//! The data types that the feed carries.

use std::fmt;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::identity::GroupId;

/// The maximum length of an object id, in bytes.
pub(crate) const ID_BYTES_MAX: usize = 64;
/// The maximum size of an object body, in bytes.
pub const BODY_BYTES_MAX: usize = 16 << 20;
/// The maximum size of an ephemeral object's body, in bytes.
pub(crate) const EPHEMERAL_BYTES_MAX: usize = 64 << 10;

/// The cluster-wide key of an object.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct FeedKey {
    /// The object's type. Opaque to the feed.
    pub kind: u8,
    /// The object's id within its type. At most `ID_BYTES_MAX` bytes.
    pub id: Bytes,
}

impl fmt::Debug for FeedKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.kind, self.id.escape_ascii())
    }
}

/// The version of an object, or the log position up to which a group's changes are complete (its head). Of
/// two copies of an object, the one with the higher version wins, even if different groups published them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct FeedVersion {
    /// For an object: the epoch of its placement, which increases when it moves to another group. For a
    /// group's head: the epoch of its log, which increases only when the log is replaced.
    pub epoch: u64,
    /// The index in the group's log.
    pub index: u64,
}

impl fmt::Display for FeedVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.epoch, self.index)
    }
}

/// A complete object, or its tombstone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FeedObject {
    /// The object's key.
    pub key: FeedKey,
    /// The group that publishes it.
    pub group: GroupId,
    /// The object's version.
    pub version: FeedVersion,
    /// The content, or `None` for a tombstone. At most [`BODY_BYTES_MAX`] bytes.
    pub body: Option<Bytes>,
}

impl FeedObject {
    pub(super) fn is_within_limits(&self) -> bool {
        self.key.id.len() <= ID_BYTES_MAX && self.size_bytes() <= BODY_BYTES_MAX + ID_BYTES_MAX
    }

    /// Returns the approximate size in bytes.
    pub(super) fn size_bytes(&self) -> usize {
        self.key.id.len() + self.body.as_ref().map_or(0, Bytes::len)
    }
}

/// All public objects in a replica's state, as of one log position.
#[derive(Clone, Debug, Default)]
pub struct FeedState {
    /// The log position.
    pub head: FeedVersion,
    /// The objects, with their content.
    pub objects: Vec<FeedObject>,
    /// The keys of immutable objects that [`Feed::object`](super::Feed::object) already has, whose content
    /// need not be repeated. If the local copy has lost one of them in the meantime, the state is not
    /// considered complete and [`Feed::watch_rebuilds`](super::Feed::watch_rebuilds) increases.
    pub kept: Vec<FeedKey>,
}

/// An ephemeral value that is only useful while it is recent, such as the number of available seats. Not
/// stored on disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EphemeralObject {
    /// The group that publishes it.
    pub group: GroupId,
    /// The object's key.
    pub key: FeedKey,
    /// The leader's term, and a sequence number that increases within it. The higher one wins.
    pub seq: (u64, u64),
    /// The content, at most `EPHEMERAL_BYTES_MAX` bytes. Empty if there is no longer a value.
    pub body: Bytes,
}

impl EphemeralObject {
    pub(super) fn is_within_limits(&self) -> bool {
        self.key.id.len() <= ID_BYTES_MAX && self.body.len() <= EPHEMERAL_BYTES_MAX
    }

    pub(super) fn size_bytes(&self) -> usize {
        self.key.id.len() + self.body.len()
    }
}

/// A consumer of feed objects.
///
/// A sink first receives all stored objects in batches, then every change that this node accepts, in order. A
/// sink that falls far behind receives everything again instead of the changes that it missed. Each sink is
/// called from its own thread or task, so its methods may be slow.
pub trait FeedSink: Send + Sync + 'static {
    /// Receives objects and tombstones. Versions of a key only increase, except during a full resend.
    fn take(&self, objects: &[FeedObject]);

    /// Receives ephemeral objects. Versions of a key only increase, except during a full resend.
    fn take_fleeting(&self, objects: &[EphemeralObject]);

    /// Called after each full send, even if the stored objects could not all be read.
    fn finish_full_send(&self) {}

    /// Returns whether an ephemeral object is no longer useful. The feed then drops it, and rejects it if a
    /// peer still sends it. The feed's own task calls this method, so it must be fast.
    fn is_expired(&self, _object: &EphemeralObject) -> bool {
        false
    }
}
