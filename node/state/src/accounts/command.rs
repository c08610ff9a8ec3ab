//! Account commands and their results.

use marquee_ledger::{AccountId, EventId, OrderId};
use marquee_schema::Stored;
use serde::Deserialize;

use super::email::EmailAddress;
use super::event_lists::{LIST_EVENTS_MAX, LISTS_MAX, ListEdit};
use super::follows::{FOLLOWS_MAX, FollowTarget};
use super::passwords::PasswordHash;
use super::personal_data::{PersonName, ZipCode};
use super::refresh_token::RefreshHash;
use super::revocations::SessionRoles;
use super::roles::Roles;
use super::second_factor::{OneTimeCode, SecondFactorAction};
use super::tokens::SessionId;
use super::user_agent::UserAgent;

/// The maximum number of sessions per account. Opening another ends the least recently used one.
pub(crate) const SESSIONS_MAX: usize = 20;
/// The maximum number of orders in one [`Command::FinishDeletion`].
pub(crate) const DELETION_BATCH_MAX: usize = 200;
/// How long a used refresh token may be presented again, in milliseconds. The response may have been lost, or
/// several browser tabs may refresh at once.
pub(crate) const REFRESH_GRACE_MS: u64 = 30_000;

/// An account command.
///
/// If `version` is given and differs from the account's, the command is refused with [`Refusal::Stale`].
/// `credential` is the version number of the password that the caller verified. If it is given and the
/// password has changed since, the command is refused with [`Refusal::CredentialChanged`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Command {
    /// Creates an account.
    #[stored(since = 0)]
    Create(CreateAccount),
    /// Updates the given fields atomically.
    #[stored(since = 0)]
    Update(UpdateAccount),
    /// Deletes an account with all its personal data, and ends its sessions. The deletion is listed as
    /// unfinished until the account's orders are anonymized too.
    #[stored(since = 0, fields = 3)]
    Delete {
        /// The account to delete.
        account: AccountId,
        /// The expected account version.
        version: Option<u64>,
        /// The version number of the password that the caller verified.
        credential: Option<u64>,
    },
    /// Replaces an account's roles. Ends its sessions if it loses a role.
    #[stored(since = 0, fields = 3)]
    SetRoles {
        /// The account to change.
        account: AccountId,
        /// The expected account version.
        version: Option<u64>,
        /// The new roles.
        roles: Roles,
    },
    /// Starts a session.
    #[stored(since = 0)]
    OpenSession(OpenSession),
    /// Exchanges a refresh token for a new one. A token that was never issued, or was used more than
    /// `REFRESH_GRACE_MS` ago, ends the session, because it indicates a stolen copy.
    #[stored(since = 0)]
    RefreshSession(RefreshSession),
    /// Ends a session. Idempotent.
    #[stored(since = 0, fields = 2)]
    EndSession {
        /// The account that owns the session.
        account: AccountId,
        /// The session to end.
        session: SessionId,
    },
    /// Ends all sessions of an account.
    #[stored(since = 0, fields = 2)]
    EndSessions {
        /// The account to sign out.
        account: AccountId,
        /// A session to keep.
        except: Option<SessionId>,
    },
    /// Records that an order belongs to an account. Idempotent. If the account was deleted, the order is
    /// queued for anonymization.
    #[stored(since = 0, fields = 2)]
    IndexOrder {
        /// The buyer's account.
        account: AccountId,
        /// The order to record.
        order: OrderId,
    },
    /// Records that these orders of a deleted account were anonymized and its reviews of these events
    /// removed. Idempotent.
    #[stored(since = 0, fields = 3)]
    FinishDeletion {
        /// The deleted account.
        account: AccountId,
        /// The anonymized orders, at most `DELETION_BATCH_MAX`.
        orders: Vec<OrderId>,
        /// The events whose reviews were removed, at most `DELETION_BATCH_MAX`.
        #[serde(default)]
        reviews: Vec<EventId>,
    },
    /// Records that an account has reviewed an event, or is about to. Idempotent. If the account was deleted,
    /// the review is queued for removal.
    #[stored(since = 0, fields = 2)]
    NoteReview {
        /// The author's account.
        account: AccountId,
        /// The reviewed event.
        event: EventId,
    },
    /// Follows an event, venue or performer. Idempotent.
    #[stored(since = 0, fields = 2)]
    Follow {
        /// The follower's account.
        account: AccountId,
        /// The event, venue or performer to follow.
        what: FollowTarget,
        /// The notification language as a BCP 47 tag; empty for no notifications. Requires feature level 5.
        #[stored(since = 5)]
        #[serde(default)]
        language: String,
    },
    /// Unfollows an event, venue or performer. Idempotent.
    #[stored(since = 0, fields = 2)]
    Unfollow {
        /// The follower's account.
        account: AccountId,
        /// The event, venue or performer to unfollow.
        what: FollowTarget,
    },
    /// Marks the current or pending e-mail address as verified. A pending address then replaces the current
    /// one. Idempotent. Requires feature level 6.
    #[stored(since = 6, fields = 2)]
    ProveAddress {
        /// The account to change.
        account: AccountId,
        /// The verified e-mail address.
        email: EmailAddress,
    },
    /// Lets the owner of the original e-mail address recover the account: cancels a pending change of
    /// address, or reverts a recent one. Also replaces the password and ends all sessions. Requires feature
    /// level 6.
    #[stored(since = 6, fields = 3)]
    KeepAddress {
        /// The account to recover.
        account: AccountId,
        /// The e-mail address to keep or restore.
        email: EmailAddress,
        /// The hash of the new password.
        password: PasswordHash,
    },
    /// Edits a list of events. Requires feature level 8.
    #[stored(since = 8, fields = 3)]
    EditList {
        /// The account that owns the list.
        account: AccountId,
        /// The list's name.
        name: String,
        /// The edit to apply.
        edit: ListEdit,
    },
    /// Uses or changes an account's second factor. Requires feature level 11.
    #[stored(since = 11, fields = 2)]
    SecondFactor {
        /// The account that owns the second factor.
        account: AccountId,
        /// The action to apply.
        action: SecondFactorAction,
    },
}

impl Command {
    /// Returns the account shard that the command targets.
    #[must_use]
    pub const fn shard(&self) -> u32 {
        match self {
            Self::Create(create) => create.shard,
            Self::Update(update) => update.account.partition(),
            Self::OpenSession(open) => open.account.partition(),
            Self::RefreshSession(refresh) => refresh.account.partition(),
            Self::Delete { account, .. }
            | Self::SetRoles { account, .. }
            | Self::EndSession { account, .. }
            | Self::EndSessions { account, .. }
            | Self::IndexOrder { account, .. }
            | Self::NoteReview { account, .. }
            | Self::Follow { account, .. }
            | Self::Unfollow { account, .. }
            | Self::EditList { account, .. }
            | Self::SecondFactor { account, .. }
            | Self::ProveAddress { account, .. }
            | Self::KeepAddress { account, .. }
            | Self::FinishDeletion { account, .. } => account.partition(),
        }
    }
}

/// The arguments of [`Command::Create`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 6)]
pub struct CreateAccount {
    /// The shard of the e-mail address. It becomes part of the account id.
    pub shard: u32,
    /// The e-mail address, which must be unique ignoring case.
    pub email: EmailAddress,
    /// The person's name.
    pub name: PersonName,
    /// The postal code for finding nearby events.
    pub zip: Option<ZipCode>,
    /// The account's roles.
    pub roles: Roles,
    /// The password hash.
    pub password: PasswordHash,
}

/// The arguments of [`Command::Update`]. Fields that are `None` stay unchanged.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 8)]
pub struct UpdateAccount {
    /// The account to change.
    pub account: AccountId,
    /// The expected account version.
    pub version: Option<u64>,
    /// The version number of the password that the caller verified.
    pub credential: Option<u64>,
    /// A new e-mail address that takes effect immediately. It is unverified, and any pending address is
    /// discarded.
    pub email: Option<EmailAddress>,
    /// A new name.
    pub name: Option<PersonName>,
    /// Sets or removes the postal code.
    pub zip: Option<ZipChange>,
    /// The hash of a new password. Ends all sessions except `keep`.
    pub password: Option<PasswordHash>,
    /// The session that changes the password, which stays signed in.
    pub keep: Option<SessionId>,
    /// A new e-mail address that takes effect once it is verified. Requires feature level 6.
    #[stored(since = 6)]
    #[serde(default)]
    pub next_email: Option<EmailAddress>,
}

/// A change to the postal code. A nested `Option` would not round-trip through the log, because MessagePack
/// has only one nil.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum ZipChange {
    /// Sets the postal code.
    #[stored(since = 0)]
    To(ZipCode),
    /// Removes the postal code.
    #[stored(since = 0)]
    Removed,
}

/// The arguments of [`Command::OpenSession`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 7)]
pub struct OpenSession {
    /// The account that signs in.
    pub account: AccountId,
    /// The version number of the password that the caller verified.
    pub credential: u64,
    /// The session's randomly generated id.
    pub session: SessionId,
    /// The hash of the session's first refresh token.
    pub refresh: RefreshHash,
    /// The lifetimes of the session's tokens.
    pub lifetimes: TokenLifetimes,
    /// A replacement hash of the same password, made with the current cost parameters.
    pub rehash: Option<PasswordHash>,
    /// The client's user agent.
    #[serde(default)]
    pub agent: UserAgent,
    /// The code, which an account with a second factor requires.
    #[stored(since = 11)]
    #[serde(default)]
    pub code: Option<OneTimeCode>,
}

/// The arguments of [`Command::RefreshSession`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 5)]
pub struct RefreshSession {
    /// The account that owns the session.
    pub account: AccountId,
    /// The session to refresh.
    pub session: SessionId,
    /// The hash of the refresh token that the client presented.
    pub presented: RefreshHash,
    /// The hash of the new refresh token.
    pub next: RefreshHash,
    /// The lifetimes of the new tokens.
    pub lifetimes: TokenLifetimes,
}

/// Token lifetimes in milliseconds. They come from the settings, but are part of the command so that all
/// replicas agree.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct TokenLifetimes {
    /// The lifetime of an access token.
    pub access_ms: u64,
    /// The lifetime of a refresh token, and therefore of the session.
    pub refresh_ms: u64,
}

/// The result of a successful command. It is stored with the idempotency key, so it contains no personal
/// data.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Outcome {
    /// The account was created with version 1.
    #[stored(since = 0)]
    Created(AccountId),
    /// The account was changed.
    #[stored(since = 0, fields = 1)]
    Updated {
        /// The account's current version.
        version: u64,
    },
    /// The account was deleted.
    #[stored(since = 0)]
    Deleted,
    /// The session was started or refreshed. Carries the claims for its access token.
    #[stored(since = 0)]
    Session(SessionGrant),
    /// A refresh token was reused, so the session was ended.
    #[stored(since = 0)]
    Reused,
    /// Sessions were ended.
    #[stored(since = 0, fields = 1)]
    Ended {
        /// The number of ended sessions.
        count: u32,
    },
    /// The change was recorded.
    #[stored(since = 0)]
    Noted,
    /// The one-time code is wrong or was used before. This is not a refusal, because the attempt is counted.
    #[stored(since = 11)]
    CodeWrong,
}

/// A session that was started or refreshed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 5)]
pub struct SessionGrant {
    /// The account that owns the session.
    pub account: AccountId,
    /// The session's id.
    pub session: SessionId,
    /// The account's roles.
    pub roles: Roles,
    /// When the session's access token expires, in Unix milliseconds.
    pub access_until_ms: u64,
    /// When the session's refresh token expires, in Unix milliseconds.
    pub expires_ms: u64,
    /// Whether the session has presented a second factor.
    #[stored(since = 11)]
    #[serde(default)]
    pub has_second_factor: bool,
}

/// The reason why a command was refused. A refused command changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// The account does not exist. Not retryable.
    #[error("there is no such account")]
    #[stored(since = 0)]
    UnknownAccount,
    /// The session does not exist or has ended. Not retryable.
    #[error("there is no such session, or it has ended")]
    #[stored(since = 0)]
    UnknownSession,
    /// Another account uses the e-mail address. Not retryable.
    #[error("there is an account with this e-mail address")]
    #[stored(since = 0)]
    EmailTaken,
    /// The account was modified concurrently. Reload it and retry.
    #[error("the account has version {version}")]
    #[stored(since = 0, fields = 1)]
    Stale {
        /// The account's current version.
        version: u64,
    },
    /// The password changed after it was verified. Verify it again.
    #[error("the password was changed meanwhile")]
    #[stored(since = 0)]
    CredentialChanged,
    /// The command lists too many orders or reviews.
    #[error("at most {DELETION_BATCH_MAX} orders at once")]
    #[stored(since = 0)]
    TooManyOrders,
    /// The account has reached its limit of follows.
    #[error("an account can follow at most {FOLLOWS_MAX} events, venues and performers")]
    #[stored(since = 0)]
    TooManyFollows,
    /// The e-mail address is neither the account's current nor its pending one. Not retryable. Added in
    /// feature level 6.
    #[error("the account has another e-mail address")]
    #[stored(since = 6)]
    OtherAddress,
    /// The account has too many lists, or this list is full. Remove a list or an event before retrying. Added
    /// in feature level 8.
    #[error("an account has at most {LISTS_MAX} lists of at most {LIST_EVENTS_MAX} events")]
    #[stored(since = 8)]
    ListsFull,
    /// The account has a second factor. Retry with a code.
    #[error("a one-time code is required")]
    #[stored(since = 11)]
    CodeRequired,
    /// The account is locked after repeated wrong codes. Retry later, or with a recovery code.
    #[error("too many wrong codes")]
    #[stored(since = 11, fields = 1)]
    TooManyWrongCodes {
        /// The time until the lock ends, in milliseconds.
        wait_ms: u64,
    },
    /// The account already has a second factor. Not retryable.
    #[error("two-factor authentication is already enabled")]
    #[stored(since = 11)]
    SecondFactorEnabled,
    /// The account has no second factor. Not retryable.
    #[error("two-factor authentication is not enabled")]
    #[stored(since = 11)]
    NoSecondFactor,
}

impl Refusal {
    /// Returns the refusal's stable numeric code.
    #[must_use]
    pub const fn code(&self) -> u16 {
        match self {
            Self::UnknownAccount => 1,
            Self::UnknownSession => 2,
            Self::EmailTaken => 10,
            Self::Stale { .. } => 11,
            Self::CredentialChanged => 12,
            Self::OtherAddress => 13,
            Self::TooManyOrders => 20,
            Self::TooManyFollows => 21,
            Self::ListsFull => 22,
            Self::CodeRequired => 30,
            Self::TooManyWrongCodes { .. } => 31,
            Self::SecondFactorEnabled => 32,
            Self::NoSecondFactor => 33,
        }
    }
}

/// A change notification for in-memory state and background workers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Change {
    /// An account was created, updated or deleted.
    Account(AccountId),
    /// A session ended, and some of its access tokens may not have expired yet.
    SessionEnded {
        /// The ended session.
        session: SessionId,
        /// The time until which its access tokens must be rejected, in Unix milliseconds.
        until_ms: u64,
    },
    /// A session's access tokens have outdated roles.
    SessionRoles(SessionRoles),
    /// A deleted account has orders that must be anonymized.
    DeletionUnfinished(AccountId),
}
