//! Connected accounts, the operator's fee and marketing consent. They use no randomness, so they leave a seed's actions
//! unchanged.

use marquee_ledger::command::PaymentChoice;
use marquee_ledger::customers::marketing::MarketingChoice;
use marquee_ledger::payments::connected_charge::ConnectedCharge;
use marquee_ledger::{Command, OrderId, levels};

use super::oracle::Invariant;
use super::rounding::divide;
use super::steps::gateway::{ItemKind, Stage};
use super::world::{Method, World};
use crate::fixture::sandbox_payment;

const BASIS_POINTS: u32 = 333;

impl World {
    /// Returns the payment of the next web purchase. From feature level 11 on, most are on a connected account.
    pub(super) fn next_payment(&self) -> PaymentChoice {
        if self.ledger.level < levels::ORGANIZATIONS {
            return sandbox_payment();
        }
        let number = self.purchases.len();
        let connected = ConnectedCharge {
            account: format!("acct_{number}"),
            basis_points: BASIS_POINTS,
            // The largest fixed part exceeds the price of a cheap seat.
            fixed: [30, 0, 1_500][number % 3],
            step: [1, 10][number % 2],
            // The ledger must replace this value.
            fee: -1,
        };
        PaymentChoice {
            connected: (number % 5 != 4).then(|| Box::new(connected)),
            marketing: MarketingChoice::at_checkout(number % 4 != 3),
            ..sandbox_payment()
        }
    }

    /// Records the account and fee that a new order must have, and compares them with its charge.
    pub(super) fn record_account(&mut self, order: OrderId, payment: &PaymentChoice, total: i64) {
        let Some(requested) = payment.connected.as_deref() else { return };
        let uncapped = (total * i64::from(BASIS_POINTS) + 5_000) / 10_000 + i64::from(requested.fixed);
        let step = i64::from(requested.step);
        let max = if self.ledger.level < levels::WHOLE_PURCHASES { total } else { (total - 1).max(0) };
        self.accounts
            .insert(order, ConnectedCharge { fee: uncapped.min(max) / step * step, ..requested.clone() });
        if total > 0 {
            let charged = self.charges[&order].connected.clone();
            self.check_account(order, charged.as_deref());
        }
    }

    /// Checks the account and fee of an order, or of its charge or refund.
    pub(super) fn check_account(&mut self, order: OrderId, found: Option<&ConnectedCharge>) {
        let expected = self.accounts.get(&order);
        if found != expected {
            let details = format!("{order:?} has {found:?} instead of {expected:?}");
            self.report(Invariant::AccountNeverChanges, details);
        }
    }

    /// Withdraws the consent of one web purchase, which may never have had any.
    pub(super) fn withdraw_consent(&mut self, turn: usize) -> Option<()> {
        let index = turn.checked_rem(self.purchases.len())?;
        let purchase = &self.purchases[index];
        let order = purchase.order.as_ref().filter(|_order| purchase.method == Method::Web)?.id;
        self.apply(Command::WithdrawMarketingConsent { order, by: None }).unwrap();
        self.purchases[index].consent = Some(false);
        Some(())
    }

    /// Checks a purchase's consent and refunded fee once all messages have arrived.
    pub(super) fn check_fee_and_consent(&mut self, index: usize) {
        let purchase = &self.purchases[index];
        let Some(order) = &purchase.order else { return };
        let is_consent_right = order.choice.marketing.map(|choice| choice.is_granted) == purchase.consent;
        let fee = self.accounts.get(&order.id).map_or(0, |charge| charge.fee);
        let total = purchase.due();
        // Below feature level 15, a refund that a rollback lost is booked like one from the dashboard, without its fee.
        let returns_fee = |kind| {
            matches!(kind, ItemKind::Refund(_)) || (kind == ItemKind::LostRefund && self.has_transactions())
        };
        let paid = self.sum_items(index, |item| returns_fee(item.kind) && item.stage == Stage::Paid);
        let refunded = order.refunded_platform_fee();
        let is_pro_rata = refunded == divide(fee * paid, total.max(1), 1);
        self.reached.extend((0 < refunded && refunded < fee).then_some("FeePartlyRefunded"));
        self.reached.extend((purchase.is_lost && fee > 0).then_some("ConnectedPaymentRecovered"));
        self.check(is_pro_rata && (0..=fee).contains(&refunded), Invariant::FeeRefundIsProRata, index);
        self.check(is_consent_right, Invariant::ConsentFollowsBuyer, index);
    }
}
