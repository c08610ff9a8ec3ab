//! Chooses the gateway account and the operator's fee for a new order.

use std::sync::Arc;

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::command::PaymentChoice;
use marquee_ledger::connected_charge::ConnectedCharge;
use marquee_ledger::{HoldId, OrganizationId, PerformanceId};
use marquee_payments::stripe::amount_step;
use marquee_state::organizations::Organization;

use super::SalesService;
use crate::organizations::fee_for;

impl SalesService {
    /// Returns the connected account on which a new order for the performance is charged, and the name of its
    /// seller. `None` means the operator's account.
    #[must_use]
    pub fn connected_seller(&self, performance: PerformanceId) -> Option<(String, String)> {
        let seller = seller_of(&self.0.replica, performance)??;
        Some((ready_account(&seller, self.gateway_name())?.to_owned(), merchant_name(&seller)))
    }

    /// Like [`choose_account`](Self::choose_account), for the performance of a hold.
    pub(super) fn choose_account_for_hold(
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
    /// The order never falls back to the operator's account. A group below feature level 11 rejects the command. If this
    /// node does not know the seller, the account stays empty, so that the ledger can still answer a retry but places
    /// no order.
    pub(super) fn choose_account(&self, payment: &mut PaymentChoice, performance: Option<PerformanceId>) {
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
        let fee = fee_for(&seller, &self.0.organizations);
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
    let event = catalog.event_or_draft(catalog.performance_or_draft(performance)?.event)?;
    Some(catalog.organizations().get(OrganizationId::from_owner(event.stamp.owner)).cloned())
}

/// Returns the organization's account at the gateway, once its onboarding has finished.
pub(crate) fn ready_account<'o>(organization: &'o Organization, gateway: &str) -> Option<&'o str> {
    let payout = organization.payout_account.as_ref()?;
    (payout.is_ready && payout.gateway == gateway).then_some(payout.account.as_str())
}

pub(super) fn merchant_name(organization: &Organization) -> String {
    let profile = &organization.profile;
    if profile.legal_name.is_empty() { profile.name.clone() } else { profile.legal_name.clone() }
}
