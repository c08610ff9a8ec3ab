//! Repricing holds, and the parts of a checkout that the node decides.

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_config::NO_GATEWAY;
use marquee_ledger::checkout::input::Repricing;
use marquee_ledger::command::{HoldRequest, PaymentChoice, PlacedHold};
use marquee_ledger::pricing::{Percent, PricingRefusal, SaleKind};
use marquee_ledger::{Command, Hold, Outcome, PerformanceId, Refusal, RequestKey};

use crate::sales::{SalesError, SalesService, unexpected_outcome};

impl SalesService {
    /// Changes a hold's ticket types and options. The hold keeps its seats and its expiry time, so it counts toward the
    /// unpaid-seat limit as before.
    ///
    /// # Errors
    /// If the seller is suspended, the hold was changed too often, or the ledger rejects the command or does not respond.
    #[compile_once]
    pub async fn reprice_hold(
        &self,
        key: Option<RequestKey>,
        repricing: Repricing,
    ) -> Result<PlacedHold, SalesError> {
        self.admit_change(&repricing)?;
        let outcome = self.submit(key, Command::Reprice(Box::new(repricing))).await?;
        let Outcome::Held(held) = outcome else { return Err(unexpected_outcome(&outcome)) };
        Ok(held)
    }

    /// Counts an attempt to change a hold, and returns the hold.
    pub(crate) fn admit_change(&self, repricing: &Repricing) -> Result<Hold, SalesError> {
        let id = repricing.hold;
        let secret = repricing.secret;
        // Only the hold's owner may use up its changes, and other requests are not worth a log entry.
        let Some(hold) = self.find_hold(id)?.filter(|found| found.secret == secret) else {
            return Err(self.missing_hold_refusal(id, Some(secret), None)?.into());
        };
        self.check_hold_not_suspended(id)?;
        if !self.0.unpaid.try_count_change(id.0) {
            return Err(Refusal::from(PricingRefusal::TooManyChanges).into());
        }
        Ok(hold)
    }

    /// Returns whether a promo code, tier or group discount may reduce the price of a request's tickets to zero.
    #[must_use]
    pub(crate) fn may_be_discounted_to_zero(&self, request: &HoldRequest) -> bool {
        if request.options.as_ref().is_some_and(|options| !options.promo_code.is_empty()) {
            return true;
        }
        let Some(performance) = self.performance(request.performance) else { return false };
        let list = performance.price_list();
        let is_free_now = |amount: i64| {
            amount > 0 && list.ticket_price(amount, self.0.replica.now_ms(), SaleKind::Online) == 0
        };
        list.rules.group_discounts.iter().any(|group| group.percent == Percent::WHOLE)
            || (!list.rules.tiers.is_empty()
                && performance.sale.prices.iter().any(|price| is_free_now(price.amount)))
    }

    /// Gives an order a checkout form, so that the ledger checks required questions, and sets the gateway's minimum
    /// charge. `performance` is called only for a gateway that has a minimum.
    ///
    /// Without a gateway, no amount reaches the minimum. Cards would leave the minimum to pay, so their orders have
    /// [another check](Self::require_cards_to_pay_all).
    pub(crate) fn complete_checkout(
        &self,
        payment: &mut PaymentChoice,
        has_cards: bool,
        performance: impl FnOnce() -> Result<Option<PerformanceId>, Failure>,
    ) -> Result<(), Failure> {
        let checkout = payment.checkout.get_or_insert_default();
        if payment.gateway == NO_GATEWAY && !has_cards {
            checkout.minimum_charge = i64::MAX;
        } else if let Some(minimum_charge) = marquee_payments::minimum_charge_of(&payment.gateway)
            && let Some(performance) = performance()?.and_then(|id| self.performance_or_draft(id))
        {
            checkout.minimum_charge = minimum_charge(performance.sale.currency.code());
        }
        Ok(())
    }
}
