//! The organizations part's commands and results from feature level 13 on; see `docs/compatibility.md`.

use std::sync::Arc;

use marquee_ledger::documents::InvoiceSettings;
use marquee_ledger::{AccountId, EventId, OrganizationId, VenueId};
use marquee_schema::Stored;
use serde::Deserialize;

use super::account_mapping::AccountMapping;
use super::command::{Command, Edit, Outcome, Refusal};
use super::entity::{Membership, PayoutAccount, VenueShare};
use super::extension::OperatorControls;
use super::host_name::HostCheck;
use super::part::Organizations;
use super::payment_block::PaymentBlock;
use super::permissions::Permission;
use super::shares::TillConsent;
use crate::catalog::terms::{TermsLayer, TermsRefusal, TermsScope};
use crate::partition::Partition;

/// A command that the exhaustive [`Command`] lacks.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum ExtendedCommand {
    /// Changes an organization, like [`Command::Change`].
    #[stored(since = 13, fields = 4)]
    Change {
        /// The organization to change.
        organization: OrganizationId,
        /// If set and the organization has no record, it is an organizer's own, and is stored under this name.
        implicit_name: Option<String>,
        /// The acting member or API key, or `None` for an operator or the node.
        by: Option<AccountId>,
        /// The change.
        edit: Box<ExtendedEdit>,
    },
    /// Deletes a declined organization. Its catalog stays hidden until the caller deletes that too.
    #[stored(since = 13)]
    DeleteApplication(OrganizationId),
}

impl ExtendedCommand {
    pub(crate) const fn partition(&self) -> Partition {
        Organizations::PARTITION
    }

    pub(crate) const fn is_idempotent(&self) -> bool {
        match self {
            Self::Change { .. } => false,
            Self::DeleteApplication(_) => true,
        }
    }

    /// Returns the command to submit instead if the group's feature level is too low for this one.
    pub(crate) fn fallback(&self) -> Option<Command> {
        match self {
            Self::Change { organization, implicit_name, by, edit } => Some(Command::Change {
                organization: *organization,
                implicit_name: implicit_name.clone(),
                by: *by,
                edit: Box::new(edit.fallback()?),
            }),
            Self::DeleteApplication(_) => None,
        }
    }
}

/// A change to one organization that the exhaustive [`Edit`] lacks.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum ExtendedEdit {
    /// Creates a credential and records its creator. A plain [`Edit`] records the acting member, but no operator.
    #[stored(since = 13, fields = 2)]
    WithCreator {
        /// An [`Edit::CreateApiKey`], or an [`Edit::PayoutAccount`] that starts or resumes onboarding.
        edit: Box<Edit>,
        /// The acting account.
        creator: AccountId,
    },
    /// Replaces the operator's settings.
    #[stored(since = 13)]
    Controls(OperatorControls),
    /// Replaces the settings for documents.
    #[stored(since = 15)]
    Invoicing(InvoiceSettings),
    /// Replaces the accounts and tax codes for the daily summary.
    #[stored(since = 15)]
    AccountMapping(AccountMapping),
    /// Replaces or deletes a price list, or the terms of the organization or of a venue.
    #[stored(since = 17, fields = 3)]
    Terms {
        /// The layer to change.
        scope: TermsScope,
        /// Its expected version; 0 if it is not stored.
        version: u64,
        /// Its new content.
        layer: Option<Arc<TermsLayer>>,
    },
    /// Sets the storefront's slug, which must be well-formed. Its former slugs stay reserved.
    #[stored(since = 18)]
    Slug(String),
    /// Takes one of the organization's events down, or restores it with `false`.
    #[stored(since = 13, fields = 2)]
    Takedown(EventId, bool),
    /// Changes a member's access, or removes the member for `None`. Also revokes the API keys and office members that
    /// the member created and could no longer create.
    #[stored(since = 13, fields = 2)]
    RevokeAccess(AccountId, Option<Membership>),
    /// Confirms that the payout account is the organization's, and cancels its replacement.
    #[stored(since = 13)]
    ConfirmPayoutAccount,
    /// Stores the gateway account that this owner is setting up to replace the payout account.
    #[stored(since = 13, fields = 2)]
    StartPayoutReplacement(PayoutAccount, AccountId),
    /// Switches to the replacement with this gateway id, unless it was canceled.
    #[stored(since = 13)]
    FinishPayoutReplacement(String),
    /// Names the venue whose journal takes the gateway's fees and payouts.
    #[stored(since = 15)]
    PayoutVenue(VenueId),
    /// Starts or stops importing the fees and payouts of the operator's account into the organization's journal.
    #[stored(since = 15)]
    ImportOperatorAccount(bool),
    /// Sets whether a guest's performances may overlap others. Has no effect on a share that has ended.
    #[stored(since = 13, fields = 2)]
    AllowOverlap(VenueShare, bool),
    /// Sets the rights of another organization's tills over this one's sales.
    #[stored(since = 13, fields = 2)]
    TillConsent(VenueId, TillConsent),
    /// Ends a member's clerk passwords, unused setup links and booking links. The membership stays.
    #[stored(since = 13)]
    EndSignIns(AccountId),
    /// Claims a normalized host name for the storefront, or removes the claim.
    #[stored(since = 18)]
    HostName(Option<String>),
    /// Records a check of a host name. Proven ownership takes the name from its previous owner.
    #[stored(since = 18, fields = 3)]
    HostCheck {
        /// The name that was checked.
        name: String,
        /// Identifies the claim that was checked.
        claimed_ms: u64,
        /// The result.
        check: HostCheck,
    },
    /// Records that the gateway rejects the payments, or accepts them again. A block of a former account is ignored.
    #[stored(since = 14)]
    PaymentBlock(Option<PaymentBlock>),
}

impl ExtendedEdit {
    /// Returns the permission that a member needs, or `None` if no member may make this change.
    #[must_use]
    pub fn permission(&self) -> Option<Permission> {
        match self {
            Self::WithCreator { edit, .. } => edit.permission(),
            Self::Controls(_)
            | Self::ImportOperatorAccount(_)
            | Self::Takedown(..)
            | Self::EndSignIns(_)
            | Self::HostCheck { .. }
            | Self::PaymentBlock(_) => None,
            Self::HostName(_) => Some(Permission::EditProfile),
            Self::RevokeAccess(..) | Self::ConfirmPayoutAccount | Self::StartPayoutReplacement(..) => {
                Some(Permission::ManageTeam)
            }
            Self::FinishPayoutReplacement(_) | Self::Invoicing(_) => Some(Permission::ManagePayouts),
            Self::AllowOverlap(share, _allows) => Edit::Share(*share).permission(),
            Self::PayoutVenue(_) => Some(Permission::ManagePayouts),
            Self::Slug(_) => Some(Permission::EditProfile),
            Self::AccountMapping(_) => Some(Permission::SettleBalances),
            Self::TillConsent(..) | Self::Terms { .. } => Some(Permission::EditCatalog),
        }
    }

    fn fallback(&self) -> Option<Edit> {
        match self {
            Self::WithCreator { edit, .. } => Some(Edit::clone(edit)),
            Self::RevokeAccess(account, access) => Some(Edit::for_access(*account, access.clone())),
            Self::ConfirmPayoutAccount
            | Self::StartPayoutReplacement(..)
            | Self::FinishPayoutReplacement(_)
            | Self::PayoutVenue(_)
            | Self::ImportOperatorAccount(_)
            | Self::AllowOverlap(..)
            | Self::HostName(_)
            | Self::HostCheck { .. }
            | Self::Controls(_)
            | Self::Invoicing(_)
            | Self::Slug(_)
            | Self::AccountMapping(_)
            | Self::Terms { .. }
            | Self::Takedown(..)
            | Self::EndSignIns(_)
            | Self::PaymentBlock(_)
            | Self::TillConsent(..) => None,
        }
    }
}

/// The result of a successful [`ExtendedCommand`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum ExtendedOutcome {
    /// An outcome that a [`Command`] can have, too.
    #[stored(since = 13)]
    Base(Outcome),
}

/// The reason why an [`ExtendedCommand`] was refused. A refused command changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum ExtendedRefusal {
    /// A refusal that a [`Command`] can get, too.
    #[error(transparent)]
    #[stored(since = 13)]
    Base(Refusal),
    /// A creator was given for a command that creates nothing.
    #[error("only a new credential can have a creator")]
    #[stored(since = 13)]
    UnexpectedCreator,
    /// Another storefront has or had the slug, or it looks like a derived one.
    #[error("the slug is not available")]
    #[stored(since = 18)]
    SlugTaken,
    /// The organization has reserved [`SLUGS_MAX`](super::SLUGS_MAX) slugs.
    #[error("the organization has too many slugs")]
    #[stored(since = 18)]
    TooManySlugs,
    /// A price list or other terms cannot be stored.
    #[error(transparent)]
    #[stored(since = 17)]
    Terms(TermsRefusal),
}

marquee_schema::extends!(ExtendedOutcome: Outcome, ExtendedRefusal: Refusal);

/// The result of an [`ExtendedCommand`].
pub type ExtendedResult = Result<ExtendedOutcome, ExtendedRefusal>;
