//! The stored records for accounts and sessions.

use marquee_ledger::AccountId;
use marquee_schema::Stored;
use serde::Deserialize;

use super::email::EmailAddress;
use super::email_state::EmailState;
use super::passwords::PasswordHash;
use super::personal_data::{PersonName, ZipCode};
use super::refresh_token::RefreshHash;
use super::roles::Roles;
use super::second_factor::SecondFactor;
use super::tokens::SessionId;
use super::user_agent::UserAgent;

/// A person's account.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 8)]
pub struct Account {
    /// The unique id of the account.
    pub id: AccountId,
    /// Incremented on every change.
    pub version: u64,
    /// The creation time, in Unix milliseconds.
    pub created_ms: u64,
    /// The time of the last change, in Unix milliseconds.
    pub updated_ms: u64,
    /// The e-mail address in its original case.
    pub email: EmailAddress,
    /// The person's name.
    pub name: PersonName,
    /// The postal code for finding nearby events.
    pub zip: Option<ZipCode>,
    /// The account's roles.
    pub roles: Roles,
    /// The verification state of the e-mail address. Added in feature level 6.
    #[stored(since = 6)]
    #[serde(default)]
    pub address: EmailState,
    /// Whether signing in requires a one-time code.
    #[stored(since = 11)]
    #[serde(default)]
    pub has_second_factor: bool,
}

/// An account's password and second factor. Stored separately, so that code that displays accounts never loads a secret.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct Credential {
    /// Incremented on every password change. Commands carry the number that was verified, so they fail if the
    /// password has changed since.
    pub number: u64,
    /// The password hash.
    pub password: PasswordHash,
    /// The second factor, which a password change leaves in place.
    #[stored(since = 11)]
    #[serde(default)]
    pub second_factor: Option<SecondFactor>,
}

/// A session. It starts at sign-in, and ends at sign-out or after a period of inactivity.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 9)]
pub struct Session {
    /// The unique id of the session.
    pub id: SessionId,
    /// The account that owns the session.
    pub account: AccountId,
    /// The hash of the current refresh token.
    pub refresh: RefreshHash,
    /// The hash of the most recently used refresh token.
    pub exchanged: Option<RefreshHash>,
    /// The start time, in Unix milliseconds.
    pub opened_ms: u64,
    /// The time of the last refresh, or the start time if there was none.
    pub refreshed_ms: u64,
    /// When the session expires unless it is refreshed.
    pub expires_ms: u64,
    /// When the session's most recent access token expires, in Unix milliseconds.
    pub access_until_ms: u64,
    /// The client's user agent at sign-in.
    #[serde(default)]
    pub agent: UserAgent,
}
