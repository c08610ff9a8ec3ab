//! The changes to an account's balance at a gateway.

use serde::{Deserialize, Serialize};

use crate::Money;

/// One page of [`balance_transactions`](crate::PaymentGateway::balance_transactions).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BalancePage {
    /// The transactions, newest first.
    pub transactions: Vec<BalanceTransaction>,
    /// The cursor of the next page; `None` on the last page.
    pub next: Option<String>,
}

/// A change of the balance by `amount` minus both fees. It never changes afterwards.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BalanceTransaction {
    /// The reason for `amount`.
    pub kind: BalanceKind,
    /// The time of the change by the gateway's clock, in Unix milliseconds.
    pub created_ms: i64,
    /// In the currency of the balance. It is negative if money leaves, and zero if there is only a fee.
    pub amount: Money,
    /// The gateway's fee with its tax, in the currency of the balance.
    pub fee_minor: i64,
    /// The operator's fee, in the currency of the balance. A returned fee is negative.
    pub platform_fee_minor: i64,
    /// If the buyer or the bank account has another currency: `amount` and the operator's fee in that currency.
    pub converted: Option<(Money, i64)>,
}

/// The reason for a [`BalanceTransaction`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BalanceKind {
    /// A payment or refund, or its failure.
    Payment,
    /// A disputed amount was withdrawn or returned.
    Dispute,
    /// Money was sent to the bank account.
    Payout {
        /// The gateway's id for the payout.
        id: String,
        /// A time in the UTC day on which the money is expected, in Unix milliseconds.
        arrival_ms: i64,
    },
    /// The payout with this id failed or was canceled.
    PayoutFailure(String),
    /// Anything else, such as a reserve.
    Other,
}

impl BalanceTransaction {
    /// Creates a transaction without fees or conversion.
    #[must_use]
    pub const fn new(kind: BalanceKind, created_ms: i64, amount: Money) -> Self {
        Self { kind, created_ms, amount, fee_minor: 0, platform_fee_minor: 0, converted: None }
    }
}
