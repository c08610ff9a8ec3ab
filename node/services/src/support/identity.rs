//! Decides how much is known about a requester's identity.
//!
//! Anyone can type any e-mail address into a question, or sign up with it. An e-mail address is verified only
//! if it is the current one of the requester's account and the account has confirmed it. The address stored
//! in a conversation is never evidence.

use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::AccountId;
use marquee_ledger::orders::order::Buyer;
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::has_email;
use marquee_state::support::Requester;

/// A requester's identity, based on the current state of their account.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequesterIdentity {
    /// The requester's account; `None` for guests.
    pub account: Option<AccountId>,
    /// The e-mail address that receives replies.
    pub email: EmailAddress,
    /// Whether the requester has confirmed `email`.
    pub is_email_verified: bool,
}

/// The evidence that a booking belongs to a requester.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BookingOwnership {
    /// The requester's account made the booking, or has confirmed the guest buyer's e-mail address.
    Verified,
    /// The guest buyer's e-mail address is the requester's, but the requester has not confirmed it.
    Claimed,
    /// The booking has another account or e-mail address.
    Unrelated,
}

impl RequesterIdentity {
    /// Looks up the requester's account. If it is deleted or unreachable, the e-mail address is unverified.
    #[compile_once]
    pub async fn load(replica: &Replica, requester: &Requester) -> Self {
        let account = match requester.account {
            Some(id) => replica.context().account(replica.id(), id).await.ok().flatten(),
            None => None,
        };
        Self {
            account: requester.account,
            is_email_verified: account.as_ref().is_some_and(|account| account.address.is_proved),
            email: account.map_or_else(|| requester.email.clone(), |account| account.email),
        }
    }

    /// Returns the evidence that the requester is this buyer.
    #[must_use]
    pub fn ownership(&self, buyer: &Buyer) -> BookingOwnership {
        match buyer.account {
            Some(account) if self.account == Some(account) => BookingOwnership::Verified,
            Some(_other) => BookingOwnership::Unrelated,
            None if !has_email(buyer, &self.email) => BookingOwnership::Unrelated,
            None if self.is_email_verified => BookingOwnership::Verified,
            None => BookingOwnership::Claimed,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::BookingOwnership::{Claimed, Unrelated, Verified};
    use super::*;

    #[test]
    fn only_an_account_or_a_confirmed_email_proves_ownership() {
        let own = Some(AccountId(1));
        let other = Some(AccountId(2));
        for (account, email, is_email_verified, bought_by, expected) in [
            (None, "vera@example.com", false, None, Claimed),
            (None, "vera@example.com", false, other, Unrelated),
            (own, "vera@example.com", false, None, Claimed),
            (own, "Vera@example.com", true, None, Verified),
            (own, "vera@example.com", true, other, Unrelated),
            (own, "max@example.com", true, None, Unrelated),
            (own, "max@example.com", false, own, Verified),
        ] {
            let identity = RequesterIdentity { account, email: email.parse().unwrap(), is_email_verified };
            let buyer = Buyer {
                account: bought_by,
                email: "vera@example.com".to_owned(),
                name: String::new(),
                language: String::new(),
            };
            assert_eq!(identity.ownership(&buyer), expected, "{identity:?}, {bought_by:?}");
        }
    }
}
