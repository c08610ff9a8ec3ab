//! The state of an account's e-mail address: whether it is verified, any pending new address, and the
//! previous one.
//!
//! An address is verified through a link sent to it. A new address replaces the current one, verified or not,
//! once it is verified itself. An attacker with the user's session and password could do this too, so a link
//! sent to the previous address can revert the change for [`REVERT_WINDOW_MS`]. During that time no other account
//! can use the previous address. From feature level 13, an [unclaimed](Account::is_unclaimed) account releases it at
//! once.

use marquee_schema::Stored;
use serde::Deserialize;

use super::email::EmailAddress;
use super::entity::Account;
use super::roles::Roles;

/// How long a change of e-mail address can be reverted, in milliseconds: one week.
pub const REVERT_WINDOW_MS: u64 = 7 * 24 * 3_600_000;

/// The verification state of an account's e-mail address. Accounts created below feature level 6 start
/// unverified.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 3)]
pub struct EmailState {
    /// Whether the account holder has verified the address through an e-mail sent to it.
    pub is_proved: bool,
    /// The pending new address, which takes effect once it is verified.
    pub next: Option<EmailAddress>,
    /// The previous address, to which the account can revert. An expired entry for the current address records that
    /// an operator replaced a verified one.
    pub left: Option<PreviousEmail>,
}

/// An account's previous e-mail address.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 2)]
pub struct PreviousEmail {
    /// The previous address.
    pub email: EmailAddress,
    /// The deadline for reverting to the previous address, in Unix milliseconds.
    pub until_ms: u64,
}

impl EmailState {
    const fn was_ever_verified(&self) -> bool {
        self.is_proved || self.left.is_some()
    }

    /// Returns the state after an operator has set `email`. The old address is neither stored nor reserved.
    pub(super) fn replaced_by_operator(&self, email: &EmailAddress) -> Self {
        let left = self.was_ever_verified().then(|| PreviousEmail { email: email.clone(), until_ms: 0 });
        Self { left, ..Self::default() }
    }

    /// Returns the e-mail address that the account can revert to at `now_ms`.
    #[must_use]
    pub fn revertible_email(&self, now_ms: u64) -> Option<&EmailAddress> {
        self.left.as_ref().filter(|left| left.until_ms > now_ms).map(|left| &left.email)
    }
}

impl Account {
    /// Returns whether a stranger to the e-mail address may hold the account: it has never verified an address, and no
    /// operator has vouched for the account by granting it a role.
    #[must_use]
    pub fn is_unclaimed(&self) -> bool {
        !self.address.was_ever_verified() && self.roles == Roles::default()
    }

    /// Returns whether `folded` is this account's previous e-mail address and the period for reverting to it
    /// has ended, so that another account may use it.
    pub(crate) fn has_released_email(&self, folded: &str, now_ms: u64) -> bool {
        let left = self.address.left.as_ref().filter(|left| left.email.folded() == folded);
        left.is_some_and(|left| left.until_ms <= now_ms) && self.email.folded() != folded
    }

    /// Returns the account with its e-mail address changed to `next`. After several changes in a row it can
    /// revert only to the first address, because the others may be an attacker's.
    pub(super) fn with_new_email(&self, next: EmailAddress, now_ms: u64) -> Self {
        let kept = self.address.left.clone().filter(|left| left.until_ms > now_ms);
        let left = kept.unwrap_or_else(|| PreviousEmail {
            email: self.email.clone(),
            until_ms: now_ms.saturating_add(REVERT_WINDOW_MS),
        });
        let left = Some(left).filter(|left| left.email.folded() != next.folded());
        Self { email: next, address: EmailState { is_proved: true, next: None, left }, ..self.clone() }
    }
}
