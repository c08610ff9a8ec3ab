//! Asks the gateway whether a seller can be paid. The questions contain nothing that a buyer has entered.

use marquee_ledger::PerformanceId;
use marquee_payments::stripe::amount_step;
use marquee_payments::{GatewayError, IntentId, Money};
use marquee_state::organizations::{PaymentBlock, PaymentBlockReason};

use super::merchants::Merchant;
use crate::organizations::payouts::payment_blocks::{TopPrices, seller_id};
use crate::outbox::Outbox;

/// The id of a payment that does not exist.
const UNKNOWN_INTENT: &str = "pi_marquee_probe";

impl Outbox {
    /// Records the gateway's response to a charge. A declined card is no `error`.
    pub(super) fn note_charge_result(
        &self,
        account: Option<&str>,
        error: Option<&GatewayError>,
        performance: impl FnOnce() -> Option<PerformanceId>,
    ) {
        let signals = &self.0.replica.context().merchants;
        let Some(error) = error else { return signals.clear_rejections(account) };
        if !error.may_be_merchant_fault() {
            return;
        }
        signals.count_rejection(account);
        if let Some(performance) = performance()
            && let Some(seller) = seller_id(&self.0.replica.catalog_cache().read(), performance)
        {
            signals.suspect(account, seller);
        }
    }

    /// Returns the block that the gateway's responses justify, if any. An error means that they prove nothing.
    pub(crate) async fn probe_merchant(
        &self,
        gateway: &str,
        account: Option<&str>,
        prices: &TopPrices,
        has_fee: bool,
        is_suspect: bool,
    ) -> Result<Option<PaymentBlock>, GatewayError> {
        let merchant = Merchant { gateway, account };
        let new_block = |reason: PaymentBlockReason| PaymentBlock::new(gateway, account, reason);
        if let Some(account) = account {
            match self.is_account_ready(gateway, account).await {
                Ok(true) => {}
                Ok(false) => return Ok(Some(new_block(PaymentBlockReason::Disabled))),
                Err(error) if !error.is_account_unavailable() && !error.is_permission_denied() => {
                    return Err(error);
                }
                // A restricted key may be unable to read accounts, and still be able to charge on them.
                Err(_forbidden) => {
                    let client = self.require_client(merchant)?;
                    match client.intent(IntentId::new(UNKNOWN_INTENT)).await {
                        Err(error) if error.is_account_unavailable() => {
                            return Ok(Some(new_block(PaymentBlockReason::Disconnected)));
                        }
                        Err(error) if !matches!(error, GatewayError::Refused { .. }) => return Err(error),
                        Ok(_) | Err(_) => {}
                    }
                }
            }
        }
        let mut block = None::<PaymentBlock>;
        for (currency, minor) in prices {
            let fee = if has_fee { i64::from(amount_step(currency)) } else { 0 };
            let Some(client) = self.client_with_fee(merchant, fee) else { continue };
            let amount = Money { minor: *minor, currency: currency.clone() };
            let Err(error) = client.probe_charge(amount, is_suspect).await else { continue };
            if !matches!(error, GatewayError::Refused { .. }) {
                return Err(error);
            }
            tracing::warn!(?account, %currency, %error, "the gateway rejected an account check");
            if error.is_account_disabled() {
                return Ok(Some(new_block(PaymentBlockReason::Disabled)));
            }
            let reason = if error.is_fee_unsupported() {
                PaymentBlockReason::FeeUnsupported
            } else {
                PaymentBlockReason::Rejected
            };
            block.get_or_insert_with(|| new_block(reason)).currencies.insert(currency.clone());
        }
        Ok(block)
    }
}
