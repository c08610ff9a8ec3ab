//! Migration of a venue's catalog entities to another group, together with its ledger data.
//!
//! Each step of [`marquee_ledger::operations::migration`] has a catalog counterpart in the same log entry. Entities are
//! few, and are copied whole before the venue is frozen. After the freeze, changed entities are sent again,
//! along with a *manifest* that lists every entity and its hash. The destination *settles* (takes ownership)
//! once it has exactly those entities.
//!
//! No change events are published when a venue leaves a group or is purged from it, so every node keeps its
//! current view. After settling, the new group publishes all of the venue's entities again, with higher
//! sequence numbers (*stamps*) than the previous group used, so that its versions win.

use marquee_ledger::operations::migration::{Blob, MigrationStep, StoredAnswer};
use marquee_schema::Stored;
use serde::Deserialize;

/// One step of a venue migration.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct CatalogMigrationStep {
    /// The ledger's part of the step.
    pub ledger: MigrationStep,
    /// The entities that accompany an arriving chunk of ledger data.
    pub items: Vec<CatalogRecord>,
    /// The complete list of entities, sent with the step in which the destination takes ownership.
    pub manifest: Option<Manifest>,
    /// The idempotency records of the venue's catalog commands.
    pub answers: Vec<StoredAnswer>,
}

/// A catalog record in transit.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct CatalogRecord {
    /// The record's identifier.
    pub name: RecordId,
    /// The encoded record, as stored in its table.
    pub record: Blob,
}

/// The identifier of a catalog record.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct RecordId {
    /// The record's type.
    pub kind: RecordKind,
    /// The entity's id, or the hall's id for a seat map.
    pub id: u128,
    /// A seat map's version; 0 for the others.
    pub version: u32,
}

/// A record that was modified after a given time.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct ChangedRecord {
    /// The record's identifier.
    pub name: RecordId,
    /// The hash of its record.
    pub hash: u128,
    /// The display name. For a performance, an optional description of the change.
    pub label: String,
    /// The modification time, in Unix milliseconds.
    pub updated_ms: u64,
}

/// The type of a catalog record.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum RecordKind {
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

/// The complete list of a venue's catalog records.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct Manifest {
    /// Each record with its hash. Seat maps are immutable, so their hash is 0.
    pub items: Vec<(RecordId, u128)>,
    /// The source group's id counter, from which the destination continues.
    pub counter: u64,
    /// An upper bound on the sequence numbers of all change events that the source has published or will
    /// publish for the venue.
    pub stamp: u64,
}

/// A venue's migration status in this group's catalog.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub(super) struct MigrationStatus {
    /// The epoch of the venue's placement in this group.
    pub(super) epoch: u64,
    /// The current stage.
    pub(super) stage: MigrationStage,
}

/// The stage of a venue's migration in this group's catalog.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub(super) enum MigrationStage {
    /// This group owns the venue and accepts writes.
    #[stored(since = 0)]
    Owned,
    /// The venue is leaving and accepts no writes.
    #[stored(since = 0)]
    Frozen,
    /// The venue is still being copied into this group.
    #[stored(since = 0)]
    Arriving,
    /// The venue has left this group.
    #[stored(since = 0)]
    Gone,
}

impl MigrationStage {
    /// Returns whether this group publishes change events for the venue. A frozen venue is not published:
    /// another group may already own it, and this group's outdated events could have higher sequence numbers
    /// and override the new owner's. All nodes keep the data that was published earlier.
    pub(super) const fn publishes_changes(self) -> bool {
        match self {
            Self::Owned => true,
            Self::Frozen | Self::Arriving | Self::Gone => false,
        }
    }
}

/// Returns a record's hash for the manifest.
#[must_use]
pub fn hash_record(record: &[u8]) -> u128 {
    let mut hash = [0; 16];
    blake3::Hasher::new().update(record).finalize_xof().fill(&mut hash);
    u128::from_le_bytes(hash)
}

/// Extracts the venue number from an id.
pub(super) const fn venue_number_of(id: u128) -> u32 {
    (id >> 48) as u32
}
