//! This node's signs that a seller cannot be paid. The outboxes of all groups record them, and one worker checks them.

use std::collections::BTreeMap;
use std::time::Duration;

use marquee_ledger::OrganizationId;
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::payments::card_testing::CardTestingMonitor;

/// The number of consecutive rejections from which an account is reported.
const REJECTIONS_MIN: u64 = 3;
/// An account's rejections are forgotten this long after the last one.
const REJECTION_LIFETIME: Duration = Duration::from_secs(3_600);
/// The name of the operator's account among the ids of connected accounts.
const OPERATOR_ACCOUNT: &str = "operator";

/// The sellers to check, and each gateway account's rejections. An account of `None` is the operator's.
#[derive(Debug, Default)]
pub struct MerchantSignals {
    /// The signs that somebody is testing stolen cards.
    pub card_testing: CardTestingMonitor,
    requests: Mutex<BTreeMap<OrganizationId, bool>>,
    /// The number of consecutive rejections, and the time of the last.
    rejections: Mutex<BTreeMap<String, (u64, Instant)>>,
    /// The consecutive rejections that do not name the buyer's input, by account and seller.
    suspicions: Mutex<BTreeMap<String, BTreeMap<OrganizationId, u64>>>,
}

impl MerchantSignals {
    /// Requests a check of a seller's account. `is_suspect` means that a charge was rejected.
    pub fn request_check(&self, seller: OrganizationId, is_suspect: bool) {
        *self.requests.lock().entry(seller).or_default() |= is_suspect;
    }

    /// Removes and returns the requests.
    pub fn take_requests(&self) -> BTreeMap<OrganizationId, bool> {
        std::mem::take(&mut *self.requests.lock())
    }

    /// Counts a rejection that is not the buyer's fault.
    pub fn count_rejection(&self, account: Option<&str>) {
        let account = account.unwrap_or(OPERATOR_ACCOUNT);
        let mut rejections = self.rejections.lock();
        let count = rejections.get(account).map_or(0, |(count, _at)| *count);
        rejections.insert(account.to_owned(), (count + 1, Instant::now()));
    }

    /// Counts a rejection that may be the fault of the seller's account, and requests a check.
    pub fn suspect(&self, account: Option<&str>, seller: OrganizationId) {
        let account = account.unwrap_or(OPERATOR_ACCOUNT).to_owned();
        *self.suspicions.lock().entry(account).or_default().entry(seller).or_default() += 1;
        self.request_check(seller, true);
    }

    /// Returns whether several of a seller's charges were rejected since the account last accepted one.
    pub fn keeps_failing(&self, account: Option<&str>, seller: OrganizationId) -> bool {
        let suspicions = self.suspicions.lock();
        let sellers = suspicions.get(account.unwrap_or(OPERATOR_ACCOUNT));
        sellers.and_then(|sellers| sellers.get(&seller)).is_some_and(|count| *count >= REJECTIONS_MIN)
    }

    /// Forgets an account's rejections.
    pub fn clear_rejections(&self, account: Option<&str>) {
        self.rejections.lock().remove(account.unwrap_or(OPERATOR_ACCOUNT));
        self.suspicions.lock().remove(account.unwrap_or(OPERATOR_ACCOUNT));
    }

    /// Returns the accounts whose latest charges were all rejected, each with the number of those charges.
    pub fn rejecting_accounts(&self) -> Vec<(String, u64)> {
        let mut rejections = self.rejections.lock();
        rejections.retain(|_account, (_count, at)| at.elapsed() < REJECTION_LIFETIME);
        let counts = rejections.iter().map(|(account, (count, _at))| (account.clone(), *count));
        counts.filter(|(_account, count)| *count >= REJECTIONS_MIN).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_consecutive_rejections_of_one_account_are_reported() {
        let signals = MerchantSignals::default();
        for _round in 0..REJECTIONS_MIN {
            assert!(signals.rejecting_accounts().is_empty());
            signals.clear_rejections(Some("acct_1"));
            signals.count_rejection(Some("acct_1"));
            signals.count_rejection(None);
        }
        assert_eq!(signals.rejecting_accounts(), [("operator".to_owned(), REJECTIONS_MIN)]);
    }
}
