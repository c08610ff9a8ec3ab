//! The definition of a person for ticket limits, draws, waitlists and quotas.
//!
//! Requests come from the same person if they share an account or a [`mailbox`]. This only counts toward limits. Two
//! spellings may belong to different people, so ownership, sign-in and erasure use the exact e-mail address.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::command::Holder;
use crate::holds::hold::CustomerKey;
use crate::orders::order::Buyer;

/// Marks a performance whose orders and waiting parties from below feature level 13 are counted by mailbox.
#[derive(Stored, Deserialize)]
#[stored(since = 13)]
pub(crate) struct CountedByMailbox;

/// A performance's ticket limit before it was lowered. It still applies to the payments of earlier orders.
#[derive(Stored, Deserialize)]
#[stored(since = 13)]
pub(crate) struct FormerLimit(pub(crate) u16);

/// Returns an e-mail address in lowercase, without a `+tag`, and without the dots that Gmail ignores. Stored counts
/// depend on the result, so changing it needs a feature level.
#[must_use]
pub fn mailbox(email: &str) -> String {
    let email = email.trim().to_lowercase();
    let Some((local, domain)) = email.rsplit_once('@') else { return email };
    // A leading plus sign, as in a phone number, starts no tag.
    let tag = local.match_indices('+').find(|(position, _sign)| *position > 0);
    let local = tag.map_or(local, |(position, _sign)| &local[..position]);
    match domain {
        "gmail.com" | "googlemail.com" => format!("{}@gmail.com", local.replace('.', "")),
        _ => format!("{local}@{domain}"),
    }
}

impl CustomerKey {
    /// Returns the key that all e-mail addresses of a [`mailbox`] share.
    #[must_use]
    pub fn from_mailbox(email: &str) -> Self {
        Self::from_email(&mailbox(email))
    }

    /// Returns the key that counts the part of this mailbox's tickets that unpaid orders claim.
    pub(crate) const fn claim_key(self) -> Self {
        Self(self.0.wrapping_add(u128::from_be_bytes(*b"unpaid, unproved")))
    }

    /// Returns the key that counts the part of this customer's held seats that would replace tickets of theirs.
    pub(crate) const fn reseating_key(self) -> Self {
        Self(self.0.wrapping_add(u128::from_be_bytes(*b"replaces tickets")))
    }
}

impl Buyer {
    /// Returns the keys of the account and of the mailbox, in this order.
    pub(crate) fn person_keys(&self) -> Vec<CustomerKey> {
        self.keys(CustomerKey::from_mailbox)
    }

    /// Returns the keys that count below feature level 13: the account and the exact e-mail address.
    pub(crate) fn exact_keys(&self) -> Vec<CustomerKey> {
        self.keys(CustomerKey::from_email)
    }

    fn keys(&self, email_key: fn(&str) -> CustomerKey) -> Vec<CustomerKey> {
        let account = self.account.map(|account| CustomerKey::from_holder(Holder::Account(account)));
        account.into_iter().chain((!self.email.is_empty()).then(|| email_key(&self.email))).collect()
    }
}
