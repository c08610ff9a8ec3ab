//! How an account stands with its e-mail address: whether it is proved, which one it is to get, and which one it has left.
//!
//! An address is proved by a link that was sent to it. Another one takes the place of a proved or unproved one once it is proved itself.
//! Whoever has got hold of somebody's session and password could do that as well, so the account goes back to the address that it had, for
//! [`RETURN_MS`], by a link that was sent there. Until then nobody else can have that address.

use marquee_schema::Stored;
use serde::Deserialize;

use super::email::EmailAddress;
use super::entity::Account;

/// For how long an account can go back to the address that it had, in milliseconds: a week.
pub const RETURN_MS: u64 = 7 * 24 * 3_600_000;

/// How an account stands with its address. Accounts that were made below level 6 have not proved theirs.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 3)]
pub struct AddressState {
    /// Whether whoever has the account has read a letter that went there.
    pub is_proved: bool,
    /// The address that it gets once that is proved.
    pub next: Option<EmailAddress>,
    /// The address to which it can go back.
    pub left: Option<Left>,
}

/// An address that an account had.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 2)]
pub struct Left {
    /// Which.
    pub email: EmailAddress,
    /// Until when the account can go back to it, in milliseconds since 1970.
    pub until_ms: u64,
}

impl AddressState {
    /// The address to which the account can go back at an instant.
    #[must_use]
    pub fn returns_to(&self, now_ms: u64) -> Option<&EmailAddress> {
        self.left.as_ref().filter(|left| left.until_ms > now_ms).map(|left| &left.email)
    }
}

impl Account {
    /// Whether an address, folded, was the account's and is free again.
    pub(super) fn has_left(&self, folded: &str, now_ms: u64) -> bool {
        let left = self.address.left.as_ref().filter(|left| left.email.folded() == folded);
        left.is_some_and(|left| left.until_ms <= now_ms) && self.email.folded() != folded
    }

    /// The account with the next address in the place of the present one. Of several that it leaves in a row it can go back to the first:
    /// the others may be those of whoever took it over.
    pub(super) fn moved_on(&self, next: EmailAddress, now_ms: u64) -> Self {
        let kept = self.address.left.clone().filter(|left| left.until_ms > now_ms);
        let left = kept.unwrap_or_else(|| Left {
            email: self.email.clone(),
            until_ms: now_ms.saturating_add(RETURN_MS),
        });
        let left = Some(left).filter(|left| left.email.folded() != next.folded());
        Self { email: next, address: AddressState { is_proved: true, next: None, left }, ..self.clone() }
    }
}
