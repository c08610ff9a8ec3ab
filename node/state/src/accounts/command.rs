//! What can be asked of the accounts, and what they answer.

use marquee_ledger::{AccountId, EventId, OrderId};
use marquee_schema::Stored;
use serde::Deserialize;

use super::agent::UserAgent;
use super::email::EmailAddress;
use super::follows::{FOLLOWS_MAX, Followed};
use super::lists::{LISTED_MAX, LISTS_MAX, ListEdit};
use super::passwords::PasswordHash;
use super::person::{PersonName, ZipCode};
use super::refresh::RefreshHash;
use super::roles::Roles;
use super::tokens::SessionId;

/// The most sessions of an account: another one ends the one that was used least recently.
pub const SESSIONS_MAX: usize = 20;
/// The most orders that one [`Command::FinishDeletion`] names.
pub const ORDERS_MAX: usize = 200;
/// For how long a refresh token that was exchanged can be handed in again, in milliseconds: the answer may be lost, and
/// a browser's tabs may exchange the same token at the same time.
pub const REFRESH_GRACE_MS: u64 = 30_000;

/// What is asked. Where a `version` is named, the command is refused as [`Refusal::Stale`] when the account has another.
/// Where a `credential` is named, it is the number of the password that was checked, and the command is refused as
/// [`Refusal::CredentialChanged`] when the account has another.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Command {
    /// Makes an account.
    #[stored(since = 0)]
    Create(Create),
    /// Changes what is told, or else nothing.
    #[stored(since = 0)]
    Update(Update),
    /// Removes an account with everything that is known of the person, and ends its sessions. Its orders are listed as
    /// unfinished until they have been anonymised too.
    #[stored(since = 0, fields = 3)]
    Delete {
        /// Which.
        account: AccountId,
        /// Which version is removed.
        version: Option<u64>,
        /// Which password was checked.
        credential: Option<u64>,
    },
    /// Gives an account these roles. Its sessions end if it loses one.
    #[stored(since = 0, fields = 3)]
    SetRoles {
        /// Which.
        account: AccountId,
        /// Which version is changed.
        version: Option<u64>,
        /// What it may do from then on.
        roles: Roles,
    },
    /// Begins a session.
    #[stored(since = 0)]
    OpenSession(OpenSession),
    /// Exchanges a refresh token. One that was exchanged longer than [`REFRESH_GRACE_MS`] ago, or never issued, ends the
    /// session: somebody else has a copy of it.
    #[stored(since = 0)]
    RefreshSession(RefreshSession),
    /// Ends a session. Idempotent.
    #[stored(since = 0, fields = 2)]
    EndSession {
        /// Whose.
        account: AccountId,
        /// Which.
        session: SessionId,
    },
    /// Ends the sessions of an account.
    #[stored(since = 0, fields = 2)]
    EndSessions {
        /// Whose.
        account: AccountId,
        /// All but this one.
        except: Option<SessionId>,
    },
    /// Notes that an order is an account's. Idempotent. If the account is gone, the order waits to be anonymised.
    #[stored(since = 0, fields = 2)]
    IndexOrder {
        /// Whose.
        account: AccountId,
        /// Which.
        order: OrderId,
    },
    /// Notes that these orders of a deleted account were anonymised, and its reviews of these events removed. Idempotent.
    #[stored(since = 0, fields = 3)]
    FinishDeletion {
        /// Whose they were.
        account: AccountId,
        /// Which: at most [`ORDERS_MAX`].
        orders: Vec<OrderId>,
        /// Of which events: at most [`ORDERS_MAX`].
        #[serde(default)]
        reviews: Vec<EventId>,
    },
    /// Notes that an account has a review of an event, or is about to. Idempotent. If the account is gone, the review waits
    /// to be removed.
    #[stored(since = 0, fields = 2)]
    NoteReview {
        /// Whose.
        account: AccountId,
        /// Of which event.
        event: EventId,
    },
    /// Follows something. Idempotent.
    #[stored(since = 0, fields = 2)]
    Follow {
        /// Who.
        account: AccountId,
        /// What.
        what: Followed,
        /// In which language they read news of it, as a BCP 47 tag; empty for no news. Of level 5.
        #[stored(since = 5)]
        #[serde(default)]
        language: String,
    },
    /// Follows something no more. Idempotent.
    #[stored(since = 0, fields = 2)]
    Unfollow {
        /// Who.
        account: AccountId,
        /// What.
        what: Followed,
    },
    /// An address is proved: the account's own, or the next one, which the account has from then on. Idempotent. Of level 6, as all below.
    #[stored(since = 6, fields = 2)]
    ProveAddress {
        /// Whose.
        account: AccountId,
        /// Which.
        email: EmailAddress,
    },
    /// Whoever is at an address that the account has, or had lately, keeps it: the account gets no other one, or goes back to it. All
    /// sessions end, and the password is another.
    #[stored(since = 6, fields = 3)]
    KeepAddress {
        /// Whose.
        account: AccountId,
        /// Which.
        email: EmailAddress,
        /// The next password, hashed.
        password: PasswordHash,
    },
    /// Changes a list of events. Of level 8.
    #[stored(since = 8, fields = 3)]
    EditList {
        /// Whose.
        account: AccountId,
        /// The list's name.
        name: String,
        /// What is changed.
        edit: ListEdit,
    },
}

impl Command {
    /// The account shard that the command is for.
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
            | Self::ProveAddress { account, .. }
            | Self::KeepAddress { account, .. }
            | Self::FinishDeletion { account, .. } => account.partition(),
        }
    }
}

/// The command [`Command::Create`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 6)]
pub struct Create {
    /// The number of the shard that its e-mail address belongs to; its id names it.
    pub shard: u32,
    /// No other account has it, whatever its case.
    pub email: EmailAddress,
    /// The person's name.
    pub name: PersonName,
    /// Where the person looks for events.
    pub zip: Option<ZipCode>,
    /// What it may do.
    pub roles: Roles,
    /// The password, hashed.
    pub password: PasswordHash,
}

/// The command [`Command::Update`]. What is `None` stays as it is.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 8)]
pub struct Update {
    /// Which account.
    pub account: AccountId,
    /// Which version is changed.
    pub version: Option<u64>,
    /// Which password was checked.
    pub credential: Option<u64>,
    /// Another e-mail address, at once. It is not proved, and one that was to follow does not.
    pub email: Option<EmailAddress>,
    /// Another name.
    pub name: Option<PersonName>,
    /// Another postal code, or none.
    pub zip: Option<ZipChange>,
    /// Another password, hashed. All sessions end, except `keep`.
    pub password: Option<PasswordHash>,
    /// The session in which the password is changed.
    pub keep: Option<SessionId>,
    /// Another e-mail address, which it gets once that is proved. Of level 6.
    #[stored(since = 6)]
    #[serde(default)]
    pub next_email: Option<EmailAddress>,
}

/// What becomes of a postal code. (An option in an option would not survive the log: `MessagePack` has one nil.)
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum ZipChange {
    /// It is this one.
    #[stored(since = 0)]
    To(ZipCode),
    /// There is none.
    #[stored(since = 0)]
    Removed,
}

/// The command [`Command::OpenSession`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 7)]
pub struct OpenSession {
    /// Whose.
    pub account: AccountId,
    /// Which password was checked.
    pub credential: u64,
    /// The session's id, made at random.
    pub session: SessionId,
    /// The hash of its first refresh token.
    pub refresh: RefreshHash,
    /// How long its tokens are good for.
    pub lifetimes: Lifetimes,
    /// The same password, hashed at another cost.
    pub rehash: Option<PasswordHash>,
    /// What it is begun with.
    #[serde(default)]
    pub agent: UserAgent,
}

/// The command [`Command::RefreshSession`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 5)]
pub struct RefreshSession {
    /// Whose.
    pub account: AccountId,
    /// Which.
    pub session: SessionId,
    /// The hash of the refresh token that was handed in.
    pub presented: RefreshHash,
    /// The hash of the one that it is exchanged against.
    pub next: RefreshHash,
    /// How long the tokens are good for.
    pub lifetimes: Lifetimes,
}

/// How long tokens are good for, in milliseconds. The settings say so; the command brings it along, since replicas must
/// agree.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct Lifetimes {
    /// An access token.
    pub access_ms: u64,
    /// A refresh token, and with it the session.
    pub refresh_ms: u64,
}

/// What came of a command that was not refused. There is nothing personal in it: it is kept with the command's key.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Outcome {
    /// An account was made, at version 1.
    #[stored(since = 0)]
    Created(AccountId),
    /// The account was changed.
    #[stored(since = 0, fields = 1)]
    Updated {
        /// The version that it has.
        version: u64,
    },
    /// The account is gone.
    #[stored(since = 0)]
    Deleted,
    /// The session goes on: this is what its access token says.
    #[stored(since = 0)]
    Session(Continued),
    /// A refresh token came a second time: the session was ended.
    #[stored(since = 0)]
    Reused,
    /// So many sessions were ended.
    #[stored(since = 0, fields = 1)]
    Ended {
        /// How many.
        count: u32,
    },
    /// It is noted.
    #[stored(since = 0)]
    Noted,
}

/// A session that goes on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 5)]
pub struct Continued {
    /// Whose.
    pub account: AccountId,
    /// Which.
    pub session: SessionId,
    /// What the account may do.
    pub roles: Roles,
    /// When its access token expires.
    pub access_until_ms: u64,
    /// When its refresh token expires.
    pub expires_ms: u64,
}

/// Why a command was not carried out. A refusal touches nothing.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// No such account. A retry is of no use.
    #[error("there is no such account")]
    #[stored(since = 0)]
    UnknownAccount,
    /// No such session, or it has ended. A retry is of no use.
    #[error("there is no such session, or it has ended")]
    #[stored(since = 0)]
    UnknownSession,
    /// Another account has the e-mail address. A retry is of no use.
    #[error("there is an account with this e-mail address")]
    #[stored(since = 0)]
    EmailTaken,
    /// The account was changed meanwhile. Read it again; a retry is useful with what is there then.
    #[error("the account has version {version}")]
    #[stored(since = 0, fields = 1)]
    Stale {
        /// The version that it has.
        version: u64,
    },
    /// The password was changed since it was checked. Check it again.
    #[error("the password was changed meanwhile")]
    #[stored(since = 0)]
    CredentialChanged,
    /// More orders or reviews than one command may name.
    #[error("at most {ORDERS_MAX} orders at once")]
    #[stored(since = 0)]
    TooManyOrders,
    /// The account follows as much as it may.
    #[error("at most {FOLLOWS_MAX} things can be followed")]
    #[stored(since = 0)]
    TooManyFollows,
    /// The address is neither the account's nor to be. A retry is of no use. Of level 6.
    #[error("the account has another e-mail address")]
    #[stored(since = 6)]
    OtherAddress,
    /// There is no room for another list, or in this one. Remove something first. Of level 8.
    #[error("an account has at most {LISTS_MAX} lists of at most {LISTED_MAX} events")]
    #[stored(since = 8)]
    ListsFull,
}

impl Refusal {
    /// The stable number.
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
        }
    }
}

/// What changed, for what is kept in memory and for who waits for work.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Change {
    /// An account was made, changed or removed.
    Account(AccountId),
    /// A session ended while access tokens of it may be within their time.
    SessionEnded {
        /// Which.
        session: SessionId,
        /// Until when access tokens of it must be refused, in milliseconds since 1970.
        until_ms: u64,
    },
    /// A deleted account has orders that are to be anonymised.
    DeletionUnfinished(AccountId),
}
