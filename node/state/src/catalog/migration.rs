//! How a venue's entities move to another group, with what its ledger has of it.
//!
//! The catalog's part of each step of [`marquee_ledger::migration`] is in the same log entry as the ledger's. Entities are
//! whole objects, and few: they are copied before the venue is frozen; when it is, those that differ are sent again, and
//! the *manifest* names all that there is, each with its hash. The destination settles when it has just these.
//!
//! Nothing is told when a venue departs or is forgotten: every node goes on with what it knows. When the venue has
//! settled, all of it is told by its new group, with stamps above those of its former one.

use marquee_ledger::migration::{Blob, KeptAnswer};
use marquee_schema::Stored;
use serde::Deserialize;

/// A step of a venue's move.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct Step {
    /// What the ledger does.
    pub ledger: marquee_ledger::migration::Step,
    /// Entities that go with an arriving piece.
    pub items: Vec<Item>,
    /// All that there is, when the venue settles.
    pub manifest: Option<Manifest>,
    /// Answers that keys were given for what was asked of the catalog.
    pub answers: Vec<KeptAnswer>,
}

/// A record of the catalog on its way.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct Item {
    /// Which.
    pub name: ItemName,
    /// As it stands in its table.
    pub record: Blob,
}

/// Which record of the catalog.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct ItemName {
    /// What it is.
    pub kind: ItemKind,
    /// Its id; that of its hall for a seat map.
    pub id: u128,
    /// A seat map's version; 0 for the others.
    pub version: u32,
}

/// Something that was written after an instant.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct ChangedItem {
    /// What.
    pub name: ItemName,
    /// The hash of its record.
    pub hash: u128,
    /// What people call it; of a performance, what was done with it, if that is not all of it.
    pub label: String,
    /// When, in milliseconds since 1970.
    pub updated_ms: u64,
}

/// What a record is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum ItemKind {
    /// A venue.
    #[stored(since = 0)]
    Venue,
    /// A hall.
    #[stored(since = 0)]
    Hall,
    /// A version of a hall's seat map.
    #[stored(since = 0)]
    Map,
    /// A performance.
    #[stored(since = 0)]
    Performance,
}

/// All that there is of a venue.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct Manifest {
    /// Each with the hash of its record; that of a seat map, which never changes, is 0.
    pub items: Vec<(ItemName, u128)>,
    /// The last number that an id of the source has: whoever takes over counts on from there.
    pub counter: u64,
    /// No news of it that the source has told, or will tell, has a higher stamp.
    pub stamp: u64,
}

/// Where a venue stands with a group's catalog.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub(super) struct Migration {
    /// The epoch of the group's placement of it.
    pub(super) epoch: u64,
    /// How far it is.
    pub(super) stage: MigrationStage,
}

/// How far a venue is with a group's catalog.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub(super) enum MigrationStage {
    /// It is written here.
    #[stored(since = 0)]
    Owned,
    /// Nobody writes to it.
    #[stored(since = 0)]
    Frozen,
    /// It is not here whole yet.
    #[stored(since = 0)]
    Arriving,
    /// It is not here any more.
    #[stored(since = 0)]
    Gone,
}

impl MigrationStage {
    /// Whether the group tells what the venue is. While it is frozen, another group may have it already, whose news have
    /// lower stamps than this one's by then; all nodes know what was told before.
    pub(super) const fn is_told(self) -> bool {
        match self {
            Self::Owned => true,
            Self::Frozen | Self::Arriving | Self::Gone => false,
        }
    }
}

/// The hash by which a manifest knows a record.
#[must_use]
pub fn hash_of(record: &[u8]) -> u128 {
    let mut hash = [0; 16];
    blake3::Hasher::new().update(record).finalize_xof().fill(&mut hash);
    u128::from_le_bytes(hash)
}

/// The venue that an id names.
pub(super) const fn owner_in(id: u128) -> u32 {
    (id >> 48) as u32
}
