//! The cluster directory: the nodes and groups, and which group owns each venue and account shard.
//!
//! Every group's state machine includes this component, but only group 1 populates it. The feed distributes its
//! records to all nodes, where an in-memory [`DirectoryView`] resolves ownership locally. An empty directory means a
//! single node, on which everything belongs to group 1.
//!
//! A *solo* group is always led by the node that founded it, with no automatic failover. An operator can
//! force a takeover of its venues ([`Command::Seize`]). The placement then records the replica from which the
//! venue is copied. It keeps this [`ForcedTakeover`] until any sales missing from the copy are reconciled.
//!
//! A node that joined with a box office token is confined to the venues listed in its [`ConfinedOffice`].
//!
//! Placements carry an epoch. The previous owner refuses requests based on an outdated placement, and the
//! caller then looks it up again.
//!
//! **Architecture invariant**: this module takes network addresses only from its records, and never blocks.

pub mod command;
mod component;
pub mod entity;
mod erased_people;
mod named_record;
mod office_claims;
mod rules;
mod signing_keys;
mod tables;
#[cfg(test)]
mod tests;
mod view;

pub use command::{Change, Command, Outcome, Refusal};
pub use component::Directory;
pub(crate) use component::ShardOccupancy;
pub use entity::{
    ConfinedOffice, EdgeCredentialRecord, ForcedTakeover, GroupKind, GroupRecord, JoiningNodeKey,
    NodeDescription, NodeRecord, NodeStatus, OfficeKeys, Placement, Point, SHARD_COUNT, ShardMap, ShardMove,
    TokenHash,
};
pub use erased_people::ErasedPersonRecord;
use marquee_replication::GroupId;
pub use named_record::NamedRecord;
pub use office_claims::{OfficeClaims, VenueClaim};
pub use rules::{PlacementRule, PlacementRules, RegionRule};
pub use signing_keys::{KeyKind, SigningKeyRecord};
pub use tables::Snapshot;
pub use view::{DirectoryView, SharedDirectoryView};

/// The group that holds the directory. It is also the first node's own group.
pub const DIRECTORY_GROUP: GroupId = GroupId(1);

/// The name of the record with the cluster settings. It is the only named record that contains secrets.
pub const SETTINGS_RECORD: &str = "settings";

/// The name of the record with the erasures that wait for offline venues. It contains e-mail addresses.
pub const PENDING_ERASURES_RECORD: &str = "pending-erasures";

/// The name of the record with the changes of e-mail address that have yet to reach some venues. It contains e-mail
/// addresses.
pub const PENDING_EMAIL_CHANGES_RECORD: &str = "pending-email-changes";
