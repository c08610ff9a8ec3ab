//! The data that a box office presents when it re-enrolls after a restore.

use marquee_ledger::operations::migration::{HandoverPoint, MigrationState};
use marquee_replication::NodeId;
use marquee_schema::Stored;
use serde::Deserialize;

/// A re-enrolling box office's account of its place in the lost cluster. It names only venues that still exist.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 14, fields = 4)]
pub struct OfficeClaims {
    pub(super) former: NodeId,
    pub(super) ticket_key: [u8; 32],
    pub(super) venues: Vec<VenueClaim>,
    pub(super) branch_venues: Vec<u32>,
}

impl OfficeClaims {
    /// Describes the `former` node, whose tickets the public `ticket_key` verifies. It hosted branches of
    /// `branch_venues`.
    #[must_use]
    pub const fn new(
        former: NodeId,
        ticket_key: [u8; 32],
        venues: Vec<VenueClaim>,
        branch_venues: Vec<u32>,
    ) -> Self {
        Self { former, ticket_key, venues, branch_venues }
    }
}

/// A re-enrolling box office's copy of a venue.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 14, fields = 4)]
pub struct VenueClaim {
    pub(super) venue: u32,
    /// The last epoch at which the box office sold the venue.
    pub(super) epoch: u64,
    /// `false` if the box office has already yielded the venue to a takeover.
    pub(super) is_owner: bool,
    pub(super) base: HandoverPoint,
}

impl VenueClaim {
    /// Describes a venue that the box office owns or has yielded. `base` is the end of the history that the box office
    /// shares with the venue's current owner.
    #[must_use]
    pub fn new(venue: u32, state: MigrationState, base: HandoverPoint) -> Self {
        let is_owner = state.ownership_epoch().is_some();
        Self { venue, epoch: state.epoch.saturating_sub(u64::from(!is_owner)), is_owner, base }
    }
}
