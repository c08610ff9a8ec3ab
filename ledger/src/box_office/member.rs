//! Members of a box office: clerks, scanners and resellers' API clients.
//!
//! Members are stored with their office, so they can authenticate while it is offline. Each uses a random
//! access key, and the ledger stores only its hash. There are no signed tokens, so removing a member revokes
//! its keys in the same commit.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::ids::AccountId;
use crate::operations::migration::Blob;
use crate::orders::eligibility::Prohibition;

/// Maximum number of members per office.
pub const MEMBERS_MAX: usize = 1_000;
/// Maximum number of access keys per member, one for each signed-in browser. A new sign-in beyond this evicts
/// the oldest key.
pub(crate) const MAX_KEYS_PER_MEMBER: usize = 8;
/// Lifetime of a clerk's sign-in, in milliseconds.
pub(crate) const SIGN_IN_LIFETIME_MS: u64 = 24 * 3_600_000;
/// Lifetime of an invitation, in milliseconds.
pub const INVITATION_LIFETIME_MS: u64 = 24 * 3_600_000;

/// A clerk, a scanner or a reseller's API client.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 5)]
pub struct Member {
    /// Unique member number. Never reused.
    pub number: u64,
    /// Name printed on receipts and used by clerks to sign in. Unique within the office, ignoring ASCII case.
    pub name: String,
    /// The member's role.
    #[serde(rename = "duty")]
    pub role: OfficeRole,
    /// A single-use invitation that can be exchanged for an access key.
    pub invitation: Option<HashedCredential>,
    /// The member's access keys, oldest first.
    pub keys: Vec<HashedCredential>,
    /// The member's permissions as a clerk. Ignored for other roles.
    #[stored(since = 9)]
    #[serde(default)]
    pub permissions: ClerkPermissions,
}

/// Something that a clerk needs permission for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[repr(u8)]
pub enum ClerkPermission {
    /// Take tickets back, exchange them, and pay out refunds that are owed.
    #[stored(since = 9)]
    Refund = 1,
    /// Undo a sale of the current till session.
    #[stored(since = 9)]
    Void = 2,
    /// Issue complimentary tickets.
    #[stored(since = 9)]
    Comp = 4,
    /// Take cash out of the drawer.
    #[stored(since = 9)]
    CashOut = 8,
    /// Block or unblock an order at the door.
    #[stored(since = 9)]
    Block = 16,
    /// Take back tickets that were used for entry. The return also needs `Refund` or `Void`.
    #[stored(since = 9)]
    ReturnUsed = 32,
}

impl ClerkPermission {
    /// Every permission, in the order in which pages list them.
    pub const ALL: [Self; 6] =
        [Self::Refund, Self::Void, Self::Comp, Self::CashOut, Self::Block, Self::ReturnUsed];

    /// Returns the permission's name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Refund => "refund",
            Self::Void => "void",
            Self::Comp => "comp",
            Self::CashOut => "cash_out",
            Self::Block => "block",
            Self::ReturnUsed => "return_used",
        }
    }
}

/// A set of [`ClerkPermission`]s. The default has all except [`ReturnUsed`](ClerkPermission::ReturnUsed).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0)]
pub struct ClerkPermissions(u8);

impl ClerkPermissions {
    /// Every permission, as the venue's owner has.
    pub const ALL: Self = Self(63);

    /// Returns whether the set has `permission`.
    #[must_use]
    pub const fn contains(self, permission: ClerkPermission) -> bool {
        self.0 & permission as u8 != 0
    }

    /// Checks that the set has `permission`.
    ///
    /// # Errors
    /// Names the missing permission.
    pub const fn require(self, permission: ClerkPermission) -> Result<(), Prohibition> {
        if self.contains(permission) { Ok(()) } else { Err(Prohibition::NeedsPermission(permission)) }
    }

    /// Returns the permissions in the set.
    pub fn iter(self) -> impl Iterator<Item = ClerkPermission> {
        ClerkPermission::ALL.into_iter().filter(move |permission| self.contains(*permission))
    }
}

impl Default for ClerkPermissions {
    fn default() -> Self {
        Self(Self::ALL.0 & !(ClerkPermission::ReturnUsed as u8))
    }
}

impl FromIterator<ClerkPermission> for ClerkPermissions {
    fn from_iter<I: IntoIterator<Item = ClerkPermission>>(permissions: I) -> Self {
        Self(permissions.into_iter().fold(0, |bits, permission| bits | permission as u8))
    }
}

/// The role of a box office member.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum OfficeRole {
    /// A clerk, who can sell and scan tickets.
    #[stored(since = 7, fields = 2)]
    Clerk {
        /// The platform account that can act as this clerk without a separate sign-in.
        account: Option<AccountId>,
        /// Hash of the clerk's password for this office. Opaque to the ledger.
        password: Option<Blob>,
    },
    /// A door scanner.
    #[stored(since = 7, fields = 2)]
    Scanner {
        /// The gate that the scanner is restricted to.
        gate: String,
        /// Whether the scanner may search by name and admit people without a code.
        may_search: bool,
    },
    /// A reseller, which sells its branch's allotments on invoice.
    #[stored(since = 7)]
    Reseller,
}

/// The stored form of an access key or invitation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 2)]
pub struct HashedCredential {
    /// The hash of the secret.
    pub hash: u128,
    /// Expiry time, in Unix milliseconds.
    pub until_ms: u64,
}

impl HashedCredential {
    /// Returns whether `hash` matches and has not expired at `now_ms`.
    #[must_use]
    pub const fn is_valid_for(&self, hash: u128, now_ms: u64) -> bool {
        self.hash == hash && now_ms < self.until_ms
    }
}

/// A membership or sign-in operation.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum MemberCommand {
    /// Adds a member.
    #[stored(since = 7, fields = 3)]
    Enrol {
        /// See [`Member::name`].
        name: String,
        /// The new member's role.
        #[serde(rename = "duty")]
        role: OfficeRole,
        /// Hash of the member's invitation. Clerks use a password instead.
        invitation: Option<u128>,
        /// See [`Member::permissions`].
        #[stored(since = 9)]
        #[serde(default)]
        permissions: ClerkPermissions,
    },
    /// Replaces the permissions of the clerk with this number.
    #[stored(since = 9, fields = 2)]
    SetPermissions(u64, ClerkPermissions),
    /// Removes the member with this number and revokes its keys.
    #[stored(since = 7)]
    Dismiss(u64),
    /// Issues an access key to a member.
    #[stored(since = 7, fields = 3)]
    SignIn {
        /// The member's number.
        member: u64,
        /// Hash of the invitation being redeemed, or `None` for a clerk whose password the caller has
        /// verified.
        invitation: Option<u128>,
        /// Hash of the new key.
        key: u128,
    },
    /// Revokes an access key.
    #[stored(since = 7, fields = 2)]
    SignOut {
        /// The member's number.
        member: u64,
        /// Hash of the key to revoke.
        key: u128,
    },
}
