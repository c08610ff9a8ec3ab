//! Chooses the gateway account and the operator's fee for a new order.

use std::sync::Arc;

use marquee_cluster::replica::{Failure, Replica};
use marquee_config::SignUpMode;
use marquee_ledger::command::PaymentChoice;
use marquee_ledger::orders::order::BANK_TRANSFER_GATEWAY;
use marquee_ledger::payments::connected_charge::ConnectedCharge;
use marquee_ledger::pricing::PricingRefusal;
use marquee_ledger::{HoldId, OrganizationId, PerformanceId, Refusal};
use marquee_payments::stripe::amount_step;
use marquee_state::organizations::Organization;

use crate::organizations::payouts::payment_blocks::{
    has_payment_blocks, is_payment_blocked, is_sale_blocked, seller_id,
};
use crate::organizations::{fee_for, suspension};
use crate::sales::{SalesError, SalesService};

impl SalesService {
    /// Returns the connected account on which a new order for the performance is charged, and the name of its
    /// seller. `None` means the operator's account.
    #[must_use]
    pub fn connected_seller(&self, performance: PerformanceId) -> Option<(String, String)> {
        let seller = seller_of(&self.0.replica, performance)??;
        Some((ready_account(&seller, self.gateway_name())?.to_owned(), merchant_name(&seller)))
    }

    /// Returns whether an organization must connect an account before it can take online payments.
    #[must_use]
    pub fn needs_connected_account(&self, id: OrganizationId) -> bool {
        let catalog = self.0.replica.catalog_cache().read();
        self.requires_connected_accounts()
            && !catalog.organizations().supplement(id).controls.may_use_operator_account
            && catalog.organizations().get(id).is_some_and(|record| {
                record.is_signed_up() && ready_account(record, self.gateway_name()).is_none()
            })
    }

    /// Returns whether a performance is suspended, or has only paid tickets and a seller that cannot take payments.
    #[must_use]
    pub fn is_online_sale_stopped(&self, id: PerformanceId) -> bool {
        let catalog = self.0.replica.catalog_cache().read();
        suspension::is_suspended(&catalog, id)
            || is_sale_blocked(&catalog, id, self.0.replica.now_ms())
            || (self.is_free_only(id)
                && catalog
                    .performance_or_draft(id)
                    .is_some_and(|known| known.sale.prices.iter().all(|price| price.amount > 0)))
    }

    /// Returns whether a performance has paid tickets, and the gateway rejects their payments.
    #[must_use]
    pub fn is_payment_blocked(&self, id: PerformanceId) -> bool {
        is_payment_blocked(&self.0.replica.catalog_cache().read(), id)
    }

    /// Makes the ledger reject a paid order if its seller cannot take payments. Only the ledger knows the final
    /// total, and whether the request is a retry. Returns the function that translates that rejection.
    pub(crate) fn limit_to_free_orders(
        &self,
        payment: &mut PaymentChoice,
        performance: impl FnOnce() -> Result<Option<PerformanceId>, Failure>,
    ) -> Result<fn(SalesError) -> SalesError, Failure> {
        let may_be_blocked = payment.gateway != BANK_TRANSFER_GATEWAY
            && has_payment_blocks(&self.0.replica.catalog_cache().read());
        let is_limited = |id| self.is_free_only(id) || (may_be_blocked && self.is_payment_blocked(id));
        if !(may_be_blocked || self.requires_connected_accounts()) || !performance()?.is_some_and(is_limited)
        {
            return Ok(|error| error);
        }
        payment.checkout.get_or_insert_default().expected_total = Some(0);
        Ok(|error| {
            let is_paid =
                matches!(error, SalesError::Refused(Refusal::Pricing(PricingRefusal::TotalChanged(_))));
            if is_paid { SalesError::Suspended } else { error }
        })
    }

    /// Without a gateway, no seller can connect an account, so the rule remains only for sellers whom nobody approves.
    fn requires_connected_accounts(&self) -> bool {
        let context = self.0.replica.context();
        context.settings().cluster.organizations.require_connected_account
            && (context.has_gateway() || self.0.settings.load().organizations.sign_up == SignUpMode::Open)
    }

    fn is_free_only(&self, performance: PerformanceId) -> bool {
        self.requires_connected_accounts()
            && seller_of(&self.0.replica, performance)
                .flatten()
                .is_some_and(|seller| self.needs_connected_account(seller.id))
    }

    /// Like [`choose_account`](Self::choose_account), for the performance of a hold.
    pub(crate) fn choose_account_for_hold(
        &self,
        payment: &mut PaymentChoice,
        hold: HoldId,
    ) -> Result<(), Failure> {
        if self.has_connected_sellers(&payment.gateway) {
            let hold = self.0.replica.snapshot()?.ledger()?.hold(hold)?;
            self.choose_account(payment, hold.map(|hold| hold.performance));
        }
        Ok(())
    }

    /// Sets the account, the fee and the seller of a new order whose organization has a connected account.
    ///
    /// The order never falls back to the operator's account. If this
    /// node does not know the seller, the account stays empty, so that the ledger can still answer a retry but places
    /// no order.
    pub(crate) fn choose_account(&self, payment: &mut PaymentChoice, performance: Option<PerformanceId>) {
        let seller = performance.and_then(|performance| seller_of(&self.0.replica, performance));
        if matches!(seller, Some(None)) {
            return;
        }
        let Some((seller, performance)) =
            seller.flatten().zip(performance.and_then(|id| self.performance_or_draft(id)))
        else {
            payment.connected = self.has_connected_sellers(&payment.gateway).then(Box::default);
            return;
        };
        let Some(account) = ready_account(&seller, &payment.gateway) else { return };
        let fee = fee_for(&seller, &self.0.settings.load().organizations);
        payment.connected = Some(Box::new(ConnectedCharge {
            account: account.to_owned(),
            basis_points: fee.basis_points,
            fixed: fee.fixed,
            // The sandbox rounds like Stripe, so that a demo shows the same fees.
            step: amount_step(performance.sale.currency.code()),
            fee: 0,
        }));
        payment.seller = merchant_name(&seller);
    }

    fn has_connected_sellers(&self, gateway: &str) -> bool {
        let catalog = self.0.replica.catalog_cache().read();
        catalog.organizations().all().any(|organization| ready_account(organization, gateway).is_some())
    }
}

/// Returns the organization that owns a performance's event: `None` if the catalog copy lacks the event, and
/// `Some(None)` if the organization has no record.
pub(crate) fn seller_of(replica: &Replica, performance: PerformanceId) -> Option<Option<Arc<Organization>>> {
    let catalog = replica.catalog_cache().read();
    Some(catalog.organizations().get(seller_id(&catalog, performance)?).cloned())
}

/// Returns the organization's account at the gateway, once its onboarding has finished.
pub(crate) fn ready_account<'o>(organization: &'o Organization, gateway: &str) -> Option<&'o str> {
    let payout = organization.payout_account.as_ref()?;
    (payout.is_ready && payout.gateway == gateway).then_some(payout.account.as_str())
}

pub(crate) fn merchant_name(organization: &Organization) -> String {
    let profile = &organization.profile;
    if profile.legal_name.is_empty() { profile.name.clone() } else { profile.legal_name.clone() }
}
