//! Charges on a seller's own gateway account, and the operator's fee on them.
//!
//! The gateway moves the fee from the seller to the operator. It is not part of an order's postings, which record the
//! money between the buyer and the seller.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::command::PaymentChoice;
use crate::orders::order::{GatewayRefundState, Order, Refund, RefundStatus};

/// The seller's gateway account and the operator's fee. Neither changes once the order is placed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 11, fields = 5)]
pub struct ConnectedCharge {
    /// The gateway's id for the account. The ledger rejects an order for which it is empty.
    pub account: String,
    /// The fee's share of the total, in hundredths of a percent.
    pub basis_points: u32,
    /// The fee's fixed part, in minor units.
    pub fixed: u32,
    /// The number of minor units that the gateway needs the fee to be a multiple of.
    pub step: u32,
    /// The fee in minor units. The ledger computes it, because the total may be unknown until it picks the seats.
    pub fee: i64,
}

impl ConnectedCharge {
    /// Returns the fee on a total: the share rounded half up, plus the fixed part, capped at the total, and rounded
    /// down to the step.
    #[must_use]
    pub fn fee_on(&self, total: i64) -> i64 {
        let fee = share(total, self.basis_points.into(), 10_000).saturating_add(self.fixed.into()).min(total);
        fee - fee % i64::from(self.step.max(1))
    }

    /// Returns the fee on a new charge. It stays below the charge, as Stripe requires.
    pub(crate) fn fee_below(&self, charge: i64) -> i64 {
        let fee = self.fee_on(charge);
        if fee > 0 && fee == charge { fee - i64::from(self.step.max(1)) } else { fee }
    }
}

impl PaymentChoice {
    /// Returns the connected account, or `None` for the operator's account.
    #[must_use]
    pub fn account(&self) -> Option<&str> {
        self.connected.as_ref().map(|connected| connected.account.as_str())
    }
}

impl Refund {
    /// The epoch of a gateway entry for a refund that the ledger requested in a lost history. Such an entry has no
    /// idempotency key, so it needs no real epoch. Requires feature level 15.
    pub(crate) const RECOVERED_EPOCH: u64 = u64::MAX;

    /// Returns whether the ledger requested the refund, and the gateway paid it.
    fn returns_platform_fee(&self) -> bool {
        self.status == RefundStatus::Settled || self.is_recovered()
    }

    fn is_recovered(&self) -> bool {
        self.epoch == Self::RECOVERED_EPOCH
            && self.status.gateway_state() == Some(GatewayRefundState::Refunded)
    }
}

impl Order {
    /// Returns the sum of the paid refunds that the ledger requested in a lost history, in minor units.
    pub(crate) fn recovered_refunds(&self) -> i64 {
        self.refunds.iter().filter(|refund| refund.is_recovered()).map(|refund| refund.amount).sum()
    }

    /// Returns the part of the operator's fee that the ledger's paid refunds have returned, in minor units. A refund in
    /// the gateway's dashboard and a chargeback return none.
    #[must_use]
    pub fn refunded_platform_fee(&self) -> i64 {
        let fee = self.choice.connected.as_ref().map_or(0, |connected| connected.fee);
        let paid = self.refunds.iter().filter(|refund| refund.returns_platform_fee());
        share(fee, paid.map(|refund| refund.amount).sum(), (self.amount_due() - self.paid_by_cards()).max(1))
            .min(fee)
    }
}

/// Returns `amount * part / whole`, rounded half up.
fn share(amount: i64, part: i64, whole: i64) -> i64 {
    let amount = i128::from(amount);
    let part = i128::from(part);
    let whole = i128::from(whole);
    i64::try_from((amount * part + whole / 2) / whole).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fee_is_rounded_capped_and_a_multiple_of_the_step() {
        for (basis_points, fixed, step, total, expected) in [
            (250, 30, 1, 10_000, 280),
            (250, 0, 1, 1_020, 26),
            (250, 0, 1, 1_019, 25),
            (250, 99, 1, 50, 50),
            (250, 99, 1, 0, 0),
            (250, 0, 10, 5_150, 120),
            (0, 0, 0, 5_000, 0),
            (u32::MAX, u32::MAX, 1, i64::MAX, i64::MAX),
        ] {
            let charge = ConnectedCharge { basis_points, fixed, step, ..ConnectedCharge::default() };
            assert_eq!(charge.fee_on(total), expected, "{charge:?} on {total}");
        }
    }

    #[test]
    fn fee_stays_one_step_below_the_charge() {
        for (step, total, expected) in [(1, 50, 49), (10, 50, 40), (10, 55, 50), (1, 61, 60), (1, 0, 0)] {
            let charge = ConnectedCharge { fixed: 60, step, ..ConnectedCharge::default() };
            assert_eq!(charge.fee_below(total), expected);
        }
    }
}
