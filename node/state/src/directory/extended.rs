//! The directory's commands and results from feature level 14 on; see `docs/compatibility.md`.

use bytes::Bytes;
use marquee_ledger::migration::{HandoverPoint, MigrationState};
use marquee_replication::NodeId;
use marquee_schema::Stored;
use serde::Deserialize;

use super::command::{Change, Command, Outcome, Refusal};
use super::entity::{NodeDescription, OfficeKeys, Placement, TokenHash};
use crate::partition::Partition;

/// A command that the exhaustive [`Command`] lacks.
#[derive(Debug, Clone, PartialEq, Stored, Deserialize)]
pub enum ExtendedCommand {
    /// Replaces a [`NamedRecord`] by compare-and-set. Repeating the latest write succeeds and changes nothing.
    #[stored(since = 14, fields = 3)]
    PutRecord {
        /// The record's name.
        name: String,
        /// The version to replace, or 0 to create the record.
        expected_version: u64,
        /// The new value.
        value: Bytes,
    },
    /// Applies a command and replaces a [`NamedRecord`], or does neither. A repetition is refused.
    #[stored(since = 14, fields = 5)]
    ApplyAndPutRecord {
        /// The record's name.
        name: String,
        /// The version to replace, or 0 to create the record.
        expected_version: u64,
        /// The new value.
        value: Bytes,
        /// The nodes, groups, placements, shard map and placement rules that must still have these values.
        unchanged: Vec<Change>,
        /// The command to apply.
        command: Box<Command>,
    },
    /// Like [`Command::IssueOfficeToken`], and confirms that the box office got these venues after the backup.
    #[stored(since = 14, fields = 3)]
    IssueReenrollmentToken {
        /// The hash of the token's secret.
        hash: TokenHash,
        /// The expiry time, in Unix milliseconds.
        expires_ms: u64,
        /// The numbers of existing venues.
        venues: Vec<u32>,
    },
    /// Admits a confined box office that survived a restore as a new node. Until that node starts, repeating the
    /// command with any box office token returns the same outcome.
    #[stored(since = 14, fields = 4)]
    ReenrollOffice {
        /// The hash of a box office token.
        token: TokenHash,
        /// The node's self-description.
        facts: Box<NodeDescription>,
        /// The new keys. Their identity key selects the box office's former record.
        keys: OfficeKeys,
        /// The data that the box office brings.
        claims: Box<OfficeClaims>,
    },
    /// Ends a move to a solo group as a takeover by its source, at the epoch after the move's. Idempotent.
    #[stored(since = 20, fields = 4)]
    TakeBackVenue {
        /// The venue's number.
        venue: u32,
        /// Target epoch of the move.
        epoch: u64,
        /// A node that has a replica of the source.
        by: NodeId,
        /// A point in the destination's history before it could have sold the venue.
        base: HandoverPoint,
    },
    /// Stores what a survivor remembers of the history that a recovery has lost. Only the recovery's own log entry
    /// has this command.
    #[stored(since = 14, fields = 2)]
    RecoverRecords {
        /// The highest node id known to be issued. New nodes get higher ones.
        last_node: NodeId,
        /// The records to insert or replace.
        records: Vec<Change>,
    },
}

impl ExtendedCommand {
    #[expect(clippy::unused_self, reason = "every part's extended command has this method")]
    pub(crate) const fn partition(&self) -> Partition {
        Partition::Directory
    }

    pub(crate) const fn is_idempotent(&self) -> bool {
        match self {
            Self::PutRecord { .. }
            | Self::ApplyAndPutRecord { .. }
            | Self::IssueReenrollmentToken { .. }
            | Self::TakeBackVenue { .. }
            | Self::ReenrollOffice { .. } => true,
            Self::RecoverRecords { .. } => false,
        }
    }

    /// Returns the command to submit instead if the group's feature level is too low for this one.
    pub(crate) const fn fallback(&self) -> Option<Command> {
        match self {
            Self::PutRecord { .. }
            | Self::ApplyAndPutRecord { .. }
            | Self::IssueReenrollmentToken { .. }
            | Self::TakeBackVenue { .. }
            | Self::ReenrollOffice { .. }
            | Self::RecoverRecords { .. } => None,
        }
    }
}

/// The result of a successful [`ExtendedCommand`].
#[derive(Debug, Clone, PartialEq, Stored, Deserialize)]
pub enum ExtendedOutcome {
    /// An outcome that a [`Command`] can have, too.
    #[stored(since = 14)]
    Base(Outcome),
    /// A box office was admitted again.
    #[stored(since = 14, fields = 3)]
    OfficeReenrolled {
        /// Its new id.
        node: NodeId,
        /// The keys of its first attempt.
        keys: OfficeKeys,
        /// The placements of the accepted claims, each with a takeover from or by its new group.
        placements: Vec<Placement>,
    },
}

/// The reason why an [`ExtendedCommand`] was refused. A refused command changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum ExtendedRefusal {
    /// A refusal that a [`Command`] can get, too.
    #[error(transparent)]
    #[stored(since = 14)]
    Base(Refusal),
    /// The record no longer has the expected version.
    #[error("the record was changed concurrently")]
    #[stored(since = 14)]
    VersionConflict,
    /// No restored group waits for the box office with this key.
    #[error("this box office's group was not restored, or it was reported stolen or has already re-enrolled")]
    #[stored(since = 14)]
    OfficeNotRestored,
    /// The box office's token must name all these venues.
    #[error("the restored data does not show that the venues {0:?} were assigned to this box office")]
    #[stored(since = 14)]
    UnconfirmedVenues(Vec<u32>),
    /// The directory knows neither the box office nor any of its venues.
    #[error("neither this box office nor any of its venues is in the restored data")]
    #[stored(since = 14)]
    NoRestoredVenue,
}

marquee_schema::extends!(ExtendedOutcome: Outcome, ExtendedRefusal: Refusal);

/// The result of an [`ExtendedCommand`].
pub type ExtendedResult = Result<ExtendedOutcome, ExtendedRefusal>;

/// A versioned value that the state machine does not interpret. Unlike the directory's other records, it is not
/// published to the feed, so it stays on the replicas of the directory's group.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 14, fields = 3)]
pub struct NamedRecord {
    /// The number of writes; 0 if the record does not exist. A restore or recovery can set it back.
    pub version: u64,
    /// The log time of the last write, in Unix milliseconds.
    pub changed_ms: u64,
    /// The value, in an encoding of the writer's choice.
    pub value: Bytes,
}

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
