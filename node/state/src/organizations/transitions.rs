//! The ways out of each status. The state machine applies these rules, so a change needs a feature level.

use marquee_schema::Level;

use super::command::Refusal;
use super::entity::OrganizationStatus;
use crate::levels;

impl OrganizationStatus {
    /// Checks that a decision may replace this status with `next`.
    pub(super) const fn check_decision(self, next: Self) -> Result<(), Refusal> {
        match (self, next) {
            (Self::Pending | Self::Declined, Self::Pending | Self::Declined | Self::Active)
            | (Self::Active | Self::Suspended, Self::Active | Self::Suspended) => Ok(()),
            (Self::Pending | Self::Declined, Self::Suspended) => Err(Refusal::NotApproved),
            (Self::Active | Self::Suspended, Self::Pending | Self::Declined) => Err(Refusal::AlreadyApproved),
        }
    }

    /// Returns the status after the last member's account was deleted.
    pub(super) fn without_members(self, level: Level) -> Self {
        match self {
            Self::Pending | Self::Declined if level >= levels::EXTENSIONS => Self::Declined,
            Self::Pending | Self::Declined | Self::Active | Self::Suspended => Self::Suspended,
        }
    }

    /// Returns whether entering this status revokes the open invitations.
    pub(super) fn revokes_invitations(self, level: Level) -> bool {
        match self {
            Self::Pending | Self::Active => false,
            Self::Declined | Self::Suspended => level >= levels::EXTENSIONS,
        }
    }

    /// Returns whether the organization can be deleted: it has never sold, and can no longer add to the catalog.
    pub(super) const fn is_deletable(self) -> bool {
        match self {
            Self::Declined => true,
            Self::Pending | Self::Active | Self::Suspended => false,
        }
    }
}
