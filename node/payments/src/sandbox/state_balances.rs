//! The balances of the sandbox's accounts. There are no fees or payouts unless a test asks for them.

use std::collections::{HashMap, VecDeque};

use serde::{Deserialize, Serialize};

use super::SandboxState;
use crate::sandbox::records::Rejection;
use crate::sandbox::wire::DisputeState;
use crate::{BalanceKind, BalancePage, BalanceTransaction, Money, currency};

const PAGE_SIZE: usize = 100;
/// Names the operator's account in the control routes.
const OPERATOR: &str = "operator";

#[derive(Default)]
pub(super) struct Balances {
    fees: Fees,
    /// The sum of all transactions, by account and currency.
    totals: HashMap<(String, String), i64>,
    /// The latest transactions with their numbers and accounts, oldest first.
    transactions: VecDeque<(u64, String, BalanceTransaction)>,
    last_number: u64,
    /// By the intent's number.
    pub(super) posted: HashMap<u64, PostedAmounts>,
}

/// The amounts of an intent that its account's balance includes.
#[derive(Clone, Copy, Default)]
pub(super) struct PostedAmounts {
    paid: i64,
    platform_fee: i64,
    /// `None` until there is a dispute.
    withdrawn: Option<i64>,
}

/// The body of `POST /control/fees`.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(in crate::sandbox) struct Fees {
    charge_minor: u32,
    dispute_minor: u32,
}

/// The body of `POST /control/accounts/{id}/payouts`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(in crate::sandbox) struct PayoutBody {
    currency: String,
    /// The amount that a bank account in another currency receives.
    arrives_as: Option<Money>,
}

#[derive(Serialize)]
pub(in crate::sandbox) struct PayoutView {
    id: String,
    amount_minor: i64,
}

/// The query of `GET /v1/balance_transactions`.
#[derive(Deserialize)]
pub(in crate::sandbox) struct BalanceQuery {
    from_ms: i64,
    until_ms: i64,
    after: Option<u64>,
}

impl SandboxState {
    pub(in crate::sandbox) const fn set_fees(&mut self, fees: Fees) -> Fees {
        self.balances.fees = fees;
        fees
    }

    /// Pays out an account's whole balance in one currency.
    pub(in crate::sandbox) fn pay_out(
        &mut self,
        now_ms: i64,
        account: &str,
        body: PayoutBody,
    ) -> Result<PayoutView, Rejection> {
        if account != OPERATOR {
            self.account(account)?;
        }
        let key = (account.to_owned(), body.currency.clone());
        let amount_minor = self.balances.totals.get(&key).copied().unwrap_or(0);
        if amount_minor <= 0 || body.arrives_as.as_ref().is_some_and(|money| money.minor <= 0) {
            return Err(Rejection::InvalidAmount);
        }
        if body.arrives_as.as_ref().is_some_and(|money| !currency::is_code(&money.currency)) {
            return Err(Rejection::InvalidCurrency);
        }
        let id = format!("po_{}_{}", self.setup.run, self.balances.last_number + 1);
        let kind = BalanceKind::Payout { id: id.clone(), arrival_ms: now_ms };
        let amount = Money { minor: -amount_minor, currency: body.currency };
        let converted = body.arrives_as.map(|money| (negated(&money), 0));
        self.post(account, BalanceTransaction { converted, ..BalanceTransaction::new(kind, now_ms, amount) });
        Ok(PayoutView { id, amount_minor })
    }

    /// Simulates the seller's bank returning a payout. Repeating it changes nothing.
    pub(in crate::sandbox) fn fail_payout(&mut self, now_ms: i64, id: &str) -> Result<PayoutView, Rejection> {
        let transactions = &self.balances.transactions;
        let found = transactions.iter().find(|(_number, _account, transaction)| {
            matches!(&transaction.kind, BalanceKind::Payout { id: listed, .. } if listed == id)
        });
        let (_number, account, payout) = found.cloned().ok_or(Rejection::NoSuchPayout)?;
        let kind = BalanceKind::PayoutFailure(id.to_owned());
        if transactions.iter().all(|(_number, _account, transaction)| transaction.kind != kind) {
            let converted = payout.converted.as_ref().map(|(money, _fee)| (negated(money), 0));
            let failure = BalanceTransaction::new(kind, now_ms, negated(&payout.amount));
            self.post(&account, BalanceTransaction { converted, ..failure });
        }
        Ok(PayoutView { id: id.to_owned(), amount_minor: -payout.amount.minor })
    }

    pub(in crate::sandbox) fn balance_page(
        &self,
        account: Option<&str>,
        query: &BalanceQuery,
    ) -> BalancePage {
        let selected = self.balances.transactions.iter().rev().filter(|(number, owner, transaction)| {
            owner.as_str() == account.unwrap_or(OPERATOR)
                && query.after.is_none_or(|after| *number < after)
                && (query.from_ms..query.until_ms).contains(&transaction.created_ms)
        });
        let page: Vec<_> = selected.take(PAGE_SIZE).collect();
        BalancePage {
            transactions: page.iter().map(|(_number, _account, transaction)| transaction.clone()).collect(),
            next: page.get(PAGE_SIZE - 1).map(|(number, _account, _transaction)| number.to_string()),
        }
    }

    /// Adds the changes of a captured intent to its account's balance. The operator's account has one only while a charge
    /// fee is set, so that load tests do not pay for it.
    pub(super) fn update_balance(&mut self, now_ms: i64, intent: u64) {
        let Some(record) = self.intents.get(intent) else { return };
        let (account, platform_fee) = match record.connected_view() {
            Some(connected) => (connected.account, connected.fee_minor - connected.fee_refunded_minor),
            None if self.balances.fees.charge_minor > 0 => (OPERATOR.to_owned(), 0),
            None => return,
        };
        let current = PostedAmounts {
            paid: record.captured_minor - record.refunded_minor,
            platform_fee,
            withdrawn: record
                .dispute
                .map(|state| if state == DisputeState::Won { 0 } else { record.disputed_minor }),
        };
        let currency = record.currency.clone();
        let fees = self.balances.fees;
        let transaction = |kind: BalanceKind, minor: i64, fee: Option<u32>| BalanceTransaction {
            fee_minor: fee.map_or(0, i64::from),
            ..BalanceTransaction::new(kind, now_ms, Money { minor, currency: currency.clone() })
        };
        let previous = self.balances.posted.insert(intent, current);
        let charge_fee = previous.is_none().then_some(fees.charge_minor);
        let previous = previous.unwrap_or_default();
        if (current.paid, current.platform_fee) != (previous.paid, previous.platform_fee) {
            let payment = transaction(BalanceKind::Payment, current.paid - previous.paid, charge_fee);
            let platform_fee_minor = current.platform_fee - previous.platform_fee;
            self.post(&account, BalanceTransaction { platform_fee_minor, ..payment });
        }
        if current.withdrawn != previous.withdrawn {
            let minor = previous.withdrawn.unwrap_or(0) - current.withdrawn.unwrap_or(0);
            let fee = previous.withdrawn.is_none().then_some(fees.dispute_minor);
            self.post(&account, transaction(BalanceKind::Dispute, minor, fee));
        }
    }

    fn post(&mut self, account: &str, transaction: BalanceTransaction) {
        let balances = &mut self.balances;
        let total =
            balances.totals.entry((account.to_owned(), transaction.amount.currency.clone())).or_default();
        let fees = transaction.fee_minor.saturating_add(transaction.platform_fee_minor);
        *total = total.saturating_add(transaction.amount.minor).saturating_sub(fees);
        if balances.transactions.len() >= self.setup.limits.events {
            balances.transactions.pop_front();
        }
        balances.last_number += 1;
        balances.transactions.push_back((balances.last_number, account.to_owned(), transaction));
    }
}

fn negated(money: &Money) -> Money {
    Money { minor: -money.minor, currency: money.currency.clone() }
}
