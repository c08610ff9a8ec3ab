//! Commands of the organizations component, their results and their limits.

use std::sync::Arc;

use marquee_ledger::accounting::documents::InvoiceSettings;
use marquee_ledger::{AccountId, EventId, OrganizationId, VenueId};
use marquee_schema::Stored;
use serde::Deserialize;

use super::account_mapping::AccountMapping;
use super::entity::{Membership, OrganizationStatus, PayoutAccount, PlatformFee, SecurityPolicy, VenueShare};
use super::host_name::HostCheck;
use super::payment_block::PaymentBlock;
use super::permissions::Permission;
use super::profile::ProfileField;
use super::shares::TillConsent;
use super::supplement::OperatorControls;
use crate::accounts::EmailAddress;
use crate::catalog::terms::{TermsLayer, TermsRefusal, TermsScope};
use crate::directory::TokenHash;

/// The maximum number of members of an organization.
pub(crate) const MEMBERS_MAX: usize = 200;
/// The maximum number of open invitations of an organization.
pub(crate) const INVITATIONS_MAX: usize = 100;
/// The maximum number of API keys of an organization.
pub(crate) const API_KEYS_MAX: usize = 50;
/// The maximum number of venue shares of an organization.
pub(crate) const SHARES_MAX: usize = 500;
/// The maximum number of venues that a role can be limited to.
pub const MEMBER_VENUES_MAX: usize = 50;
/// An account that belongs to this many organizations cannot create or join another.
pub(crate) const ORGANIZATIONS_PER_ACCOUNT_MAX: usize = 20;
/// How long an invitation is valid: seven days.
pub const INVITATION_LIFETIME_MS: u64 = 7 * 24 * 3_600_000;
/// The minimum interval between two records of an API key's use.
pub const KEY_USE_INTERVAL_MS: u64 = 3_600_000;

/// A command of the organizations component.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Command {
    /// Creates an organization with a new id, in its owner's account shard.
    #[stored(since = 11, fields = 3)]
    Create {
        /// The first owner.
        owner: AccountId,
        /// Pending or active, according to the operator's sign-up setting.
        status: OrganizationStatus,
        /// The validated profile.
        profile: Vec<ProfileField>,
    },
    /// Changes an organization.
    #[stored(since = 11, fields = 4)]
    Change {
        /// The organization to change.
        organization: OrganizationId,
        /// If set and the organization has no record, it is an organizer's own, and is stored under this name.
        implicit_name: Option<String>,
        /// The acting member or API key, or `None` for an operator or the node. The role is checked again here,
        /// because it may have changed since the request was authorized.
        by: Option<AccountId>,
        /// The change.
        edit: Box<Edit>,
    },
    /// Adds an account to the team, and deletes the invitation.
    #[stored(since = 11, fields = 4)]
    Accept {
        /// The inviting organization.
        organization: OrganizationId,
        /// The hash of the invitation's token.
        hash: TokenHash,
        /// The joining account.
        account: AccountId,
        /// The account's e-mail address, which must be the invited one.
        email: EmailAddress,
    },
    /// Removes a deleted account from all teams. An organization without other members is closed.
    #[stored(since = 11)]
    ForgetAccount(AccountId),
    /// Deletes a declined organization. Its catalog stays hidden until the caller deletes that too.
    #[stored(since = 13, prefixed)]
    DeleteApplication(OrganizationId),
}

/// A change to one organization.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Edit {
    /// Replaces these fields of the profile.
    #[stored(since = 11)]
    Profile(Vec<ProfileField>),
    /// Replaces the security policy.
    #[stored(since = 11)]
    Policy(SecurityPolicy),
    /// Stores an invitation, which replaces any other to the same e-mail address.
    #[stored(since = 11, fields = 4)]
    Invite {
        /// A random id.
        id: u128,
        /// The hash of the token in the e-mailed link.
        hash: TokenHash,
        /// The invited e-mail address.
        email: EmailAddress,
        /// The access that the new member gets.
        membership: Membership,
    },
    /// Deletes the invitation with this id.
    #[stored(since = 11)]
    RevokeInvitation(u128),
    /// Replaces a member's role and venues.
    #[stored(since = 11, fields = 2)]
    SetMembership(AccountId, Membership),
    /// Removes a member. Members may always remove themselves.
    #[stored(since = 11)]
    RemoveMember(AccountId),
    /// Adds an API key with a new id.
    #[stored(since = 11, fields = 4)]
    CreateApiKey {
        /// The name that its creator chose.
        name: String,
        /// The hash of the key's secret.
        hash: TokenHash,
        /// The key's access.
        membership: Membership,
        /// When the key stops working, in Unix milliseconds.
        expires_ms: Option<u64>,
        /// The origins to which a Website key may return buyers after a payment.
        #[stored(since = 23)]
        #[serde(default)]
        return_origins: Vec<String>,
    },
    /// Deletes an API key.
    #[stored(since = 11)]
    RevokeApiKey(AccountId),
    /// Sets an API key's last use to the current time, at most once in [`KEY_USE_INTERVAL_MS`].
    #[stored(since = 11)]
    RecordKeyUse(AccountId),
    /// Lets another organization schedule performances at a venue.
    #[stored(since = 11)]
    Share(VenueShare),
    /// Ends a share. Existing performances stay.
    #[stored(since = 11)]
    Unshare(VenueShare),
    /// Approves, suspends or reinstates the organization.
    #[stored(since = 11)]
    Status(OrganizationStatus),
    /// Sets the organization's own fee, or returns to the default.
    #[stored(since = 11)]
    Fee(Option<PlatformFee>),
    /// Connects, updates or disconnects the gateway account. It stays reserved for this organization afterwards,
    /// because orders refer to it. Until it is disconnected, an account is neither replaced by another at the same
    /// gateway nor marked as not ready; such an edit has no effect.
    #[stored(since = 11)]
    PayoutAccount(Option<PayoutAccount>),
    /// Creates a credential and records its creator. A plain [`Edit`] records the acting member, but no operator.
    #[stored(since = 13, fields = 2, prefixed)]
    WithCreator {
        /// An [`Edit::CreateApiKey`], or an [`Edit::PayoutAccount`] that starts or resumes onboarding.
        #[serde(deserialize_with = "marquee_schema::unnested")]
        edit: Box<Self>,
        /// The acting account.
        creator: AccountId,
    },
    /// Replaces the operator's settings.
    #[stored(since = 13, prefixed)]
    Controls(OperatorControls),
    /// Replaces the settings for documents.
    #[stored(since = 15, prefixed)]
    Invoicing(InvoiceSettings),
    /// Replaces the accounts and tax codes for the daily summary.
    #[stored(since = 15, prefixed)]
    AccountMapping(AccountMapping),
    /// Replaces or deletes a price list, or the terms of the organization or of a venue.
    #[stored(since = 17, fields = 3, prefixed)]
    Terms {
        /// The layer to change.
        scope: TermsScope,
        /// Its expected version; 0 if it is not stored.
        version: u64,
        /// Its new content.
        layer: Option<Arc<TermsLayer>>,
    },
    /// Sets the storefront's slug, which must be well-formed. Its former slugs stay reserved.
    #[stored(since = 18, prefixed)]
    Slug(String),
    /// Takes one of the organization's events down, or restores it with `false`.
    #[stored(since = 13, fields = 2, prefixed)]
    Takedown(EventId, bool),
    /// Changes a member's access, or removes the member for `None`. Also revokes the API keys and office members that
    /// the member created and could no longer create.
    #[stored(since = 13, fields = 2, prefixed)]
    RevokeAccess(AccountId, Option<Membership>),
    /// Confirms that the payout account is the organization's, and cancels its replacement.
    #[stored(since = 13, prefixed)]
    ConfirmPayoutAccount,
    /// Stores the gateway account that this owner is setting up to replace the payout account.
    #[stored(since = 13, fields = 2, prefixed)]
    StartPayoutReplacement(PayoutAccount, AccountId),
    /// Switches to the replacement with this gateway id, unless it was canceled.
    #[stored(since = 13, prefixed)]
    FinishPayoutReplacement(String),
    /// Names the venue whose journal takes the gateway's fees and payouts.
    #[stored(since = 15, prefixed)]
    PayoutVenue(VenueId),
    /// Starts or stops importing the fees and payouts of the operator's account into the organization's journal.
    #[stored(since = 15, prefixed)]
    ImportOperatorAccount(bool),
    /// Sets whether a guest's performances may overlap others. Has no effect on a share that has ended.
    #[stored(since = 13, fields = 2, prefixed)]
    AllowOverlap(VenueShare, bool),
    /// Sets the rights of another organization's tills over this one's sales.
    #[stored(since = 13, fields = 2, prefixed)]
    TillConsent(VenueId, TillConsent),
    /// Ends a member's clerk passwords, unused setup links and booking links. The membership stays.
    #[stored(since = 13, prefixed)]
    EndSignIns(AccountId),
    /// Claims a normalized host name for the storefront, or removes the claim.
    #[stored(since = 18, prefixed)]
    HostName(Option<String>),
    /// Records a check of a host name. Proven ownership takes the name from its previous owner.
    #[stored(since = 18, fields = 3, prefixed)]
    HostCheck {
        /// The name that was checked.
        name: String,
        /// Identifies the claim that was checked.
        claimed_ms: u64,
        /// The result.
        check: HostCheck,
    },
    /// Records that the gateway rejects the payments, or accepts them again. A block of a former account is ignored.
    #[stored(since = 14, prefixed)]
    PaymentBlock(Option<PaymentBlock>),
}

impl Edit {
    /// Returns the edit that changes a member's access, or removes the member for `None`.
    #[must_use]
    pub fn for_access(account: AccountId, access: Option<Membership>) -> Self {
        access.map_or(Self::RemoveMember(account), |access| Self::SetMembership(account, access))
    }

    /// Returns the permission that a member needs, or `None` if no member may make this change.
    #[must_use]
    pub fn permission(&self) -> Option<Permission> {
        match self {
            Self::Profile(_) => Some(Permission::EditProfile),
            Self::Policy(_)
            | Self::Invite { .. }
            | Self::RevokeInvitation(_)
            | Self::SetMembership(..)
            | Self::RemoveMember(_)
            | Self::CreateApiKey { .. }
            | Self::RevokeApiKey(_) => Some(Permission::ManageTeam),
            Self::Share(_) | Self::Unshare(_) => Some(Permission::EditCatalog),
            Self::PayoutAccount(_) => Some(Permission::ManagePayouts),
            Self::RecordKeyUse(_) | Self::Status(_) | Self::Fee(_) => None,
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
            Self::AllowOverlap(share, _allows) => Self::Share(*share).permission(),
            Self::PayoutVenue(_) => Some(Permission::ManagePayouts),
            Self::Slug(_) => Some(Permission::EditProfile),
            Self::AccountMapping(_) => Some(Permission::SettleBalances),
            Self::TillConsent(..) | Self::Terms { .. } => Some(Permission::EditCatalog),
        }
    }
}

/// An open invitation to join a team. It contains personal data, so it is not in the catalog copy.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 11, fields = 6)]
pub struct Invitation {
    /// Unique id of the invitation.
    pub id: u128,
    /// The hash of the token in the e-mailed link.
    pub hash: TokenHash,
    /// The invited e-mail address.
    pub email: EmailAddress,
    /// The access that the new member gets.
    pub membership: Membership,
    /// The inviting owner, or `None` for an operator. The invitation ends if this account stops being an owner.
    pub by: Option<AccountId>,
    /// The expiry time, in Unix milliseconds.
    pub expires_ms: u64,
}

/// The result of a successful command.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 11, fields = 2)]
pub struct Outcome {
    /// The affected organizations with their current versions.
    pub versions: Vec<(OrganizationId, u64)>,
    /// The id of the API key that was created.
    pub api_key: Option<AccountId>,
}

/// The reason why a command was refused. A refused command changes nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// The organization does not exist.
    #[error("there is no such organization")]
    #[stored(since = 11)]
    UnknownOrganization,
    /// The account is not in the team.
    #[error("there is no such member")]
    #[stored(since = 11)]
    UnknownMember,
    /// The API key does not exist or was revoked.
    #[error("there is no such API key")]
    #[stored(since = 11)]
    UnknownApiKey,
    /// The invitation to revoke does not exist.
    #[error("there is no such invitation")]
    #[stored(since = 11)]
    UnknownInvitation,
    /// The token belongs to no open invitation.
    #[error("the invitation has expired, was revoked or was already accepted")]
    #[stored(since = 11)]
    InvitationOver,
    /// The accepting account has another e-mail address than the invited one.
    #[error("the invitation is for another e-mail address")]
    #[stored(since = 11)]
    OtherEmail,
    /// The accepting account is already in the team.
    #[error("you are already a member of this organization")]
    #[stored(since = 11)]
    AlreadyMember,
    /// The acting member lacks the permission.
    #[error("your role does not allow this")]
    #[stored(since = 11)]
    NotAllowed,
    /// The acting principal is an API key.
    #[error("an API key cannot manage the team, API keys or payouts")]
    #[stored(since = 11)]
    NotByApiKey,
    /// The team would have no owner.
    #[error("an organization needs an owner; make another member an owner first")]
    #[stored(since = 11)]
    LastOwner,
    /// An owner would be limited to venues.
    #[error("an owner cannot be limited to venues")]
    #[stored(since = 11)]
    LimitedOwner,
    /// Suspension would give a pending organization more rights than it has.
    #[error("an organization that has not been approved cannot be suspended")]
    #[stored(since = 11)]
    NotApproved,
    /// Declining would not stop the sales of an approved organization.
    #[error("an approved organization cannot be declined; suspend it instead")]
    #[stored(since = 11)]
    AlreadyApproved,
    /// Another organization has, or once had, this gateway account.
    #[error("the gateway account belongs to another organization")]
    #[stored(since = 11)]
    PayoutAccountTaken,
    /// The team is full.
    #[error("an organization has at most {MEMBERS_MAX} members")]
    #[stored(since = 11)]
    TooManyMembers,
    /// Too many invitations are open.
    #[error("an organization has at most {INVITATIONS_MAX} open invitations")]
    #[stored(since = 11)]
    TooManyInvitations,
    /// Too many API keys exist. Expired keys count until they are revoked.
    #[error("an organization has at most {API_KEYS_MAX} API keys")]
    #[stored(since = 11)]
    TooManyApiKeys,
    /// Too many shares exist.
    #[error("an organization has at most {SHARES_MAX} venue shares")]
    #[stored(since = 11)]
    TooManyShares,
    /// The account cannot create or join another organization.
    #[error("an account belongs to at most {ORGANIZATIONS_PER_ACCOUNT_MAX} organizations")]
    #[stored(since = 11)]
    TooManyOrganizations,
    /// A creator was given for a command that creates nothing.
    #[error("only a new credential can have a creator")]
    #[stored(since = 13, prefixed)]
    UnexpectedCreator,
    /// Another storefront has or had the slug, or it looks like a derived one.
    #[error("the slug is not available")]
    #[stored(since = 18, prefixed)]
    SlugTaken,
    /// The organization has reserved [`SLUGS_MAX`](super::SLUGS_MAX) slugs.
    #[error("the organization has too many slugs")]
    #[stored(since = 18, prefixed)]
    TooManySlugs,
    /// A price list or other terms cannot be stored.
    #[error(transparent)]
    #[stored(since = 17, prefixed)]
    Terms(TermsRefusal),
}
