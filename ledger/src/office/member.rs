//! Who and what works at an office: clerks, scanners and resellers' programs.
//!
//! They are kept with the office, so that they are known while its line is cut. Each proves itself by a random key, of which the
//! ledger has the hash: nothing is signed, and dismissing a member ends its keys with the same commit.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::ids::AccountId;
use crate::migration::Blob;

/// The most members of an office.
pub const MEMBERS_MAX: usize = 1_000;
/// In how many browsers a clerk is signed in at a time; the oldest key goes.
pub const KEYS_MAX: usize = 8;
/// How long a clerk stays signed in.
pub const SHIFT_MS: u64 = 24 * 3_600_000;
/// How long an invitation can be used.
pub const INVITATION_MS: u64 = 24 * 3_600_000;

/// A clerk, a scanner or a reseller's program.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 5)]
pub struct Member {
    /// Never given to another one.
    pub number: u64,
    /// Stands on receipts; a clerk signs in by it. No two of an office have the same.
    pub name: String,
    /// What it may do.
    pub duty: Duty,
    /// Gives a key, once.
    pub invitation: Option<Pass>,
    /// The keys that prove it, the oldest first.
    pub keys: Vec<Pass>,
}

/// What a member may do.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Duty {
    /// Sells and scans.
    #[stored(since = 7, fields = 2)]
    Clerk {
        /// The platform's account that works as this clerk without signing in again.
        account: Option<AccountId>,
        /// The hash of the password that counts at this office; the ledger does not look into it.
        password: Option<Blob>,
    },
    /// Scans.
    #[stored(since = 7, fields = 2)]
    Scanner {
        /// The only gate that it scans at.
        gate: String,
        /// Whether it may look for people by name, and let them in without a code.
        may_search: bool,
    },
    /// Sells what is allotted to its branch, on invoice.
    #[stored(since = 7)]
    Reseller,
}

/// A key or an invitation, as the ledger knows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 2)]
pub struct Pass {
    /// The hash of the secret.
    pub hash: u128,
    /// When it ends, in milliseconds since 1970.
    pub until_ms: u64,
}

impl Pass {
    /// Whether a secret with this hash is good at that instant.
    #[must_use]
    pub const fn admits(&self, hash: u128, now_ms: u64) -> bool {
        self.hash == hash && now_ms < self.until_ms
    }
}

/// Somebody begins or ends to work at an office.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum MemberAct {
    /// Adds a member.
    #[stored(since = 7, fields = 3)]
    Enrol {
        /// See [`Member::name`].
        name: String,
        /// What it may do.
        duty: Duty,
        /// The hash of its invitation; clerks have a password instead.
        invitation: Option<u128>,
    },
    /// Removes the member with this number, and its keys.
    #[stored(since = 7)]
    Dismiss(u64),
    /// Gives a member a key.
    #[stored(since = 7, fields = 3)]
    SignIn {
        /// Its number.
        member: u64,
        /// The hash of the invitation that is spent for it; none for a clerk whose password was right.
        invitation: Option<u128>,
        /// The hash of the key.
        key: u128,
    },
    /// Ends a key.
    #[stored(since = 7, fields = 2)]
    SignOut {
        /// Whose.
        member: u64,
        /// Its hash.
        key: u128,
    },
}
