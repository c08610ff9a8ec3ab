//! Decides whether a gateway error turns a refund into a debt.
//!
//! A rejection that can have a temporary cause is retried. Staff cannot settle a pending refund by other means, so one
//! that the gateway still rejects after days becomes a debt. Outages and faults of the API key never do. Payment
//! methods limit the age of a refundable payment, so an unexplained rejection for an old one becomes a debt at once.
//!
//! A refund that may have been paid stays pending while its payment is disputed or charged back. Once it is a debt, a
//! late success still closes it, and any part that a chargeback covered becomes an unpaid balance. If that dispute is
//! won, or a covering dashboard refund fails, the covered part becomes such a debt too, and is not sent again.

use marquee_ledger::OrderId;
use marquee_ledger::orders::order::RefundId;
use marquee_ledger::payments::debts::UNCONFIRMED_REFUND;
use marquee_payments::{FailureOutcome, GatewayError};

use crate::payments::merchants::GATEWAY_UNKNOWN;

/// How long rejections are retried. Stripe can repeat its first response to an idempotency key for a day.
const RETRY_PERIOD_MS: u64 = 3 * 86_400_000;
/// The default period for refunds of a `paypal` payment. No documented error code of Stripe identifies its end.
const REFUND_PERIOD_MS: u64 = 180 * 86_400_000;

/// The rejections of one refund that this leader has received.
pub(super) struct Rejections {
    order: OrderId,
    refund: RefundId,
    first_ms: Option<u64>,
    is_logged: bool,
}

impl Rejections {
    pub(crate) const fn new(order: OrderId, refund: RefundId) -> Self {
        Self { order, refund, first_ms: None, is_logged: false }
    }

    /// Returns the failure message if the refund becomes a debt, or `None` if it must be retried. `may_exist` means that
    /// an earlier request may have created the refund.
    pub(crate) fn record(&mut self, error: &GatewayError, may_exist: bool, now_ms: u64) -> Option<String> {
        let is_account_gone = error.is_account_unavailable()
            || matches!(error, GatewayError::Refused { code, .. } if code == GATEWAY_UNKNOWN);
        if error.is_refund_impossible() || (is_account_gone && !may_exist) {
            return Some(error.to_string());
        }
        let is_rejection = error.outcome() == FailureOutcome::Refused;
        if is_rejection && !may_exist && self.is_too_old(error, now_ms) {
            tracing::warn!(order = %self.order, refund = self.refund.0, %error, "the gateway rejected the refund of a payment that is over 180 days old; it becomes a debt that the seller must pay another way");
            return Some(error.to_string());
        }
        if is_rejection && now_ms.saturating_sub(*self.first_ms.get_or_insert(now_ms)) >= RETRY_PERIOD_MS {
            return Some(if may_exist {
                format!("{UNCONFIRMED_REFUND}: {error}")
            } else {
                error.to_string()
            });
        }
        let is_key_fault = error.is_permission_denied() || matches!(error, GatewayError::Unauthorized { .. });
        if (is_rejection || is_key_fault) && !self.is_logged {
            self.is_logged = true;
            if is_key_fault || error.is_unknown_payment() {
                tracing::error!(order = %self.order, refund = self.refund.0, %error, "the gateway rejected a refund; will retry; check the API key and its permissions");
            } else {
                tracing::error!(order = %self.order, refund = self.refund.0, %error, "the gateway rejected a refund; will retry for three days, and then list it as a debt");
            }
        }
        None
    }

    /// Returns whether the payment's age is the likely cause of a rejection, because the error names no other one.
    fn is_too_old(&self, error: &GatewayError, now_ms: u64) -> bool {
        let has_other_cause = error.is_unknown_payment()
            || matches!(error, GatewayError::Refused { code, .. } if code == "balance_insufficient");
        !has_other_cause && now_ms.saturating_sub(self.order.millis()) > REFUND_PERIOD_MS
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_certain_or_lasting_rejection_creates_a_debt() {
        for (code, may_exist, expected) in [
            ("charge_already_refunded", false, [true, true]),
            ("account_invalid", false, [true, true]),
            ("account_invalid", true, [false, true]),
            (GATEWAY_UNKNOWN, true, [false, true]),
            ("resource_missing", false, [false, true]),
            ("balance_insufficient", false, [false, true]),
            ("a_new_code", false, [false, true]),
            ("permission_denied", false, [false, false]),
            ("charge_disputed", false, [false, false]),
        ] {
            let error = GatewayError::Refused { code: code.to_owned(), message: String::new() };
            let mut rejections = Rejections::new(OrderId(1 << 8), RefundId(0));
            let failures = [0, RETRY_PERIOD_MS].map(|now_ms| rejections.record(&error, may_exist, now_ms));
            assert!(failures.iter().flatten().all(|text| text.starts_with(UNCONFIRMED_REFUND) == may_exist));
            assert_eq!(failures.map(|failure| failure.is_some()), expected, "{code}");
        }
    }

    #[test]
    fn an_unexplained_rejection_for_an_old_payment_creates_a_debt_at_once() {
        let order = OrderId::from_parts(1_764_000_000_000, 7, 41);
        for (code, may_exist, age_ms, expected) in [
            ("invalid_request_error", false, REFUND_PERIOD_MS + 1, true),
            ("invalid_request_error", false, REFUND_PERIOD_MS, false),
            ("invalid_request_error", true, REFUND_PERIOD_MS + 1, false),
            ("balance_insufficient", false, REFUND_PERIOD_MS + 1, false),
            ("resource_missing", false, REFUND_PERIOD_MS + 1, false),
            ("permission_denied", false, REFUND_PERIOD_MS + 1, false),
        ] {
            let error = GatewayError::Refused { code: code.to_owned(), message: String::new() };
            let failure =
                Rejections::new(order, RefundId(0)).record(&error, may_exist, order.millis() + age_ms);
            assert_eq!(failure.is_some(), expected, "{code}");
        }
    }
}
