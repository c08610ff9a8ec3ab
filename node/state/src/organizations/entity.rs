//! The stored record of an organization. Every node has a copy, so it contains no personal data of members.

use marquee_ledger::{AccountId, OrganizationId, VenueId};
use marquee_schema::Stored;
use serde::Deserialize;

use super::permissions::MemberRole;
use crate::catalog::presentation::CatalogImage;

/// A seller with its team.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 11, fields = 11)]
pub struct Organization {
    /// Unique id of the organization.
    pub id: OrganizationId,
    /// Incremented on every change.
    pub version: u64,
    /// The creation time, in Unix milliseconds.
    pub created_ms: u64,
    /// Whether the organization may sell.
    pub status: OrganizationStatus,
    /// The details that buyers see.
    pub profile: OrganizationProfile,
    /// The team. At least one member is an owner, unless the last member's account was deleted.
    pub members: Vec<Member>,
    /// The API keys that have not been revoked.
    pub api_keys: Vec<ApiKey>,
    /// The requirements for members' sessions.
    pub policy: SecurityPolicy,
    /// The connected gateway account. Without one, the organization sells on the operator's account.
    pub payout_account: Option<PayoutAccount>,
    /// The fee that the operator set for this organization, instead of the default.
    pub fee: Option<PlatformFee>,
    /// The other organizations that may schedule performances in this one's halls.
    pub shares: Vec<VenueShare>,
}

impl Organization {
    /// Returns an active organization with one owner and version 0, which means that it is not stored yet.
    pub(super) fn new(id: OrganizationId, owner: AccountId) -> Self {
        Self {
            id,
            version: 0,
            created_ms: id.millis(),
            status: OrganizationStatus::Active,
            profile: OrganizationProfile::default(),
            members: vec![Member { account: owner, membership: Membership::OWNER, joined_ms: id.millis() }],
            api_keys: Vec::new(),
            policy: SecurityPolicy::default(),
            payout_account: None,
            fee: None,
            shares: Vec::new(),
        }
    }

    /// Returns an organizer's own organization as it is before its first change.
    #[must_use]
    pub fn implicit(id: OrganizationId, name: String) -> Self {
        Self {
            profile: OrganizationProfile { name, ..OrganizationProfile::default() },
            ..Self::new(id, id.owner())
        }
    }

    /// Returns whether the organization was created by sign-up, and is not an organizer account's own.
    #[must_use]
    pub fn is_signed_up(&self) -> bool {
        super::tables::is_issued_here(self.id) && self.member(self.id.owner()).is_none()
    }

    /// Looks up a member by account. API keys are not members.
    #[must_use]
    pub fn member(&self, account: AccountId) -> Option<&Member> {
        self.members.iter().find(|member| member.account == account)
    }

    /// Returns whether `account` is the only owner.
    #[must_use]
    pub fn is_last_owner(&self, account: AccountId) -> bool {
        let owners = self.members.iter().filter(|member| member.membership.role == MemberRole::Owner);
        owners.map(|member| member.account).eq([account])
    }

    /// Returns whether other members would be left without an owner if `account` were deleted.
    #[must_use]
    pub fn needs_owner(&self, account: AccountId) -> bool {
        self.is_last_owner(account) && self.members.len() > 1
    }
}

/// The operator's decision about an organization. It determines each [`Capability`](super::Capability).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum OrganizationStatus {
    /// Waits for approval. Nothing of it is public.
    #[stored(since = 11)]
    Pending,
    /// May sell.
    #[stored(since = 11)]
    Active,
    /// Serves its existing buyers, but does not sell, publish or announce.
    #[stored(since = 11)]
    Suspended,
    /// The operator declined the application. It can still be approved until it is deleted.
    #[stored(since = 11)]
    Declined,
}

impl OrganizationStatus {
    /// Every status.
    pub const ALL: [Self; 4] = [Self::Pending, Self::Active, Self::Suspended, Self::Declined];

    /// Returns whether the organization has been approved. A later suspension does not undo that.
    #[must_use]
    pub const fn is_approved(self) -> bool {
        matches!(self, Self::Active | Self::Suspended)
    }

    /// Returns the name of the status in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Active => "active",
            Self::Suspended => "suspended",
            Self::Declined => "declined",
        }
    }

    /// Parses the name of a status.
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|status| status.name() == name)
    }
}

/// An organization's public details. An empty text means that the detail is not set.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 11, fields = 9)]
pub struct OrganizationProfile {
    /// The display name.
    pub name: String,
    /// The registered name of the legal entity.
    pub legal_name: String,
    /// The tax or VAT number.
    pub tax_number: String,
    /// The street address, on one line.
    pub street_address: String,
    /// The e-mail address for customers' questions.
    pub contact_email: String,
    /// The phone number for customers' questions.
    pub contact_phone: String,
    /// The terms of sale, as plain text.
    pub terms: String,
    /// The logo, stored like the images of the catalog.
    pub logo: Option<CatalogImage>,
    /// The brand color, as `0xRRGGBB`.
    pub color: Option<u32>,
}

/// A role, and the venues to which it applies.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 11, fields = 2)]
pub struct Membership {
    /// The role.
    pub role: MemberRole,
    /// The only venues that the role applies to. Empty means the whole organization, as for every owner.
    pub venues: Vec<VenueId>,
}

impl Membership {
    /// The membership of an owner.
    pub const OWNER: Self = Self { role: MemberRole::Owner, venues: Vec::new() };

    /// Returns whether the role applies to the venue with this number.
    #[must_use]
    pub fn covers(&self, venue: u32) -> bool {
        self.venues.is_empty() || self.venues.iter().any(|id| id.partition() == venue)
    }
}

/// An account in an organization's team.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 11, fields = 3)]
pub struct Member {
    /// The member's account.
    pub account: AccountId,
    /// The member's access.
    pub membership: Membership,
    /// The time of joining, in Unix milliseconds.
    pub joined_ms: u64,
}

/// A credential for programs. It acts like a member that has no account.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 11, fields = 7)]
pub struct ApiKey {
    /// Stands for the key wherever an acting account is named: in access tokens, order histories and the audit log.
    pub id: AccountId,
    /// The name that its creator chose.
    pub name: String,
    /// The hash of the key's random secret.
    pub hash: crate::directory::TokenHash,
    /// The key's access.
    pub membership: Membership,
    /// The creation time, in Unix milliseconds.
    pub created_ms: u64,
    /// When the key stops working, in Unix milliseconds.
    pub expires_ms: Option<u64>,
    /// The last use, in Unix milliseconds. It is written at most once an hour.
    pub last_used_ms: Option<u64>,
    /// The origins, such as `https://cinema.example`, to which a Website key may return buyers after a payment.
    #[stored(since = 23)]
    #[serde(default)]
    pub return_origins: Vec<String>,
}

/// Requirements for signing in, set by an organization for its members or by the operator for staff.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 11, fields = 2)]
pub struct SecurityPolicy {
    /// Whether access requires two-factor authentication.
    pub requires_second_factor: bool,
    /// How long after signing in a session has access, in milliseconds. `None` means as long as it lasts.
    pub session_max_ms: Option<u64>,
}

/// An organization's own account at the payment gateway.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 11, fields = 3)]
pub struct PayoutAccount {
    /// Name of the payment gateway.
    pub gateway: String,
    /// The gateway's id for the account.
    pub account: String,
    /// Whether onboarding has finished. From then on, new orders are charged on this account.
    pub is_ready: bool,
}

/// The operator's share of each charge on a connected account.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 11, fields = 2)]
pub struct PlatformFee {
    /// The share of the total, in hundredths of a percent.
    pub basis_points: u32,
    /// The amount per order, in minor units of the order's currency.
    pub fixed: u32,
}

/// Lets another organization schedule performances in a venue's halls.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 11, fields = 2)]
pub struct VenueShare {
    /// The shared venue.
    pub venue: VenueId,
    /// The organization that may schedule there.
    pub guest: OrganizationId,
}
