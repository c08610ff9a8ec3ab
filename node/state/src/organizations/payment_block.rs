//! The record that the payment gateway rejects a seller's payments.

use std::collections::BTreeSet;

use marquee_schema::Stored;
use serde::Deserialize;

use super::entity::Organization;

/// The reason why the gateway rejects a seller's payments.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum PaymentBlockReason {
    /// The gateway has disabled charges on the account.
    #[stored(since = 14)]
    Disabled,
    /// The seller has revoked the operator's access.
    #[stored(since = 14)]
    Disconnected,
    /// The gateway allows no platform fee between the operator's and the seller's countries.
    #[stored(since = 14)]
    FeeUnsupported,
    /// Any other setting of the account, such as a currency without payment methods.
    #[stored(since = 14)]
    Rejected,
}

impl PaymentBlockReason {
    /// Returns the reason's name in findings and translation keys.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Disabled => "charges-disabled",
            Self::Disconnected => "account-disconnected",
            Self::FeeUnsupported => "fee-unsupported",
            Self::Rejected => "charges-rejected",
        }
    }
}

/// A confirmed, lasting rejection of a seller's online payments.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 14, fields = 5)]
pub struct PaymentBlock {
    /// Name of the payment gateway.
    pub gateway: String,
    /// The connected account, or `None` for the operator's.
    pub account: Option<String>,
    /// The cause.
    pub reason: PaymentBlockReason,
    /// The codes of the affected currencies. Empty if the whole account is affected.
    pub currencies: BTreeSet<String>,
    /// The log time at which this account's block began, in Unix milliseconds.
    pub since_ms: u64,
}

impl PaymentBlock {
    /// Creates a block of a whole account. The state machine dates it.
    #[must_use]
    pub fn new(gateway: &str, account: Option<&str>, reason: PaymentBlockReason) -> Self {
        let gateway = gateway.to_owned();
        let account = account.map(str::to_owned);
        Self { gateway, account, reason, currencies: BTreeSet::new(), since_ms: 0 }
    }

    /// Returns whether payments in a currency are rejected.
    #[must_use]
    pub fn covers(&self, currency: &str) -> bool {
        self.currencies.is_empty() || self.currencies.contains(currency)
    }

    /// Returns whether the block affects every seller on the operator's account.
    #[must_use]
    pub fn is_shared(&self) -> bool {
        self.account.is_none() && self.currencies.is_empty()
    }

    /// Returns the block as it is stored in place of `previous`: a block of the same account keeps its start.
    #[must_use]
    pub fn continuing(self, previous: Option<&Self>, now_ms: u64) -> Self {
        let previous = previous.filter(|previous| previous.account == self.account);
        Self { since_ms: previous.map_or(now_ms, |previous| previous.since_ms), ..self }
    }

    /// Returns whether the seller's new orders go to the blocked account. `None` is a seller without a record.
    pub(super) fn is_account_of(&self, seller: Option<&Organization>) -> bool {
        let payout = seller.and_then(|seller| seller.payout_account.as_ref());
        let payout = payout.filter(|payout| payout.is_ready && payout.gateway == self.gateway);
        payout.map(|payout| &payout.account) == self.account.as_ref()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use marquee_ledger::OrganizationId;

    use super::super::{OrganizationIndex, OrganizationSupplement, PayoutAccount};
    use super::*;

    #[test]
    fn only_a_block_of_the_operators_whole_account_affects_other_sellers_on_it() {
        let sellers = [1, 2, 3].map(OrganizationId);
        let mut index = OrganizationIndex::default();
        let mut connected = Organization::implicit(sellers[2], String::new());
        connected.payout_account = Some(PayoutAccount {
            gateway: "stripe".to_owned(),
            account: "acct_1".to_owned(),
            is_ready: true,
        });
        index.insert(Arc::new(connected));
        let mut affected = |payment_block: Option<PaymentBlock>| {
            let supplement = OrganizationSupplement { payment_block, ..OrganizationSupplement::default() };
            index.set_supplement(sellers[0], Some(Arc::new(supplement)));
            sellers.map(|id| index.payment_block(id).is_some())
        };
        let mut block = PaymentBlock::new("stripe", None, PaymentBlockReason::Disabled);
        assert_eq!(affected(Some(block.clone())), [true, true, false]);
        block.currencies.insert("MXN".to_owned());
        assert!(block.covers("MXN") && !block.covers("EUR"));
        assert_eq!(affected(Some(block)), [true, false, false]);
        assert_eq!(affected(None), [false; 3]);
    }
}
