//! Reconciles the ledger with the gateway: every payment, refund and dispute in the ledger must exist at the
//! gateway with the same amount and status.
//!
//! This takes one call per paid order and one per refund or dispute. An outdated status is repaired. Other
//! differences need manual review: the gateway's records determine the bank balance, and no command can fix that.

use futures_util::future::join_all;
use futures_util::{StreamExt, stream};
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::orders::order::{GatewayRefundState, Refund, RefundId, RefundStatus};
use marquee_ledger::{Order, OrderId};
use marquee_payments::{
    self as payments, DisputeId, EventId, GatewayError, IntentId, IntentStatus, PaymentGateway,
};

use super::external_reversals::{to_dispute_state, to_refund_state};
use super::legacy_faults;
use super::merchants::{Merchant, is_unknown_to_gateway};
use super::reconciliation::{Discrepancy, DiscrepancyKind, LookupError, ReconciliationPage};
use crate::outbox::Outbox;
use crate::payments::queries::payments::PaidOrdersQuery;
use crate::refunds::gateway_refunds;

/// The number of orders per page.
const PAGE_SIZE: usize = 50;
/// The number of orders compared concurrently.
pub(super) const MAX_CONCURRENT_CHECKS: usize = 8;

/// A difference in one order, with the refund or dispute whose current state may repair it.
type Finding = (DiscrepancyKind, Option<Outdated>);

/// A refund or dispute whose status at the gateway differs from the ledger's.
#[derive(PartialEq, Eq)]
enum Outdated {
    Refund(payments::RefundId),
    Dispute(DisputeId),
}

impl Outbox {
    /// Compares the next page of paid orders placed after `after`, and repairs the ledger if `repairs` is set.
    pub(crate) async fn compare_paid_orders(
        &self,
        gateway: &str,
        after: OrderId,
        repairs: bool,
    ) -> ReconciliationPage {
        let context = self.0.replica.context();
        let groups = self.0.replica.selling_groups();
        let wish = || PaidOrdersQuery { after, limit: PAGE_SIZE };
        let mut orders = Vec::new();
        let mut unread = 0;
        for found in join_all(groups.into_iter().map(|group| context.query(group, wish()))).await {
            match found {
                Ok(found) => orders.extend(found.into_iter().map(|(order, _receipt)| order)),
                Err(failure) => {
                    tracing::warn!(%failure, "failed to read a group's orders; reconciliation skips them");
                    unread += 1;
                }
            }
        }
        // Every group returned its first page, so the overall first page is among the results.
        orders.sort_by_key(|order| order.id);
        let next = orders.get(PAGE_SIZE - 1).map(|last| EventId::new(last.id.to_string()));
        let next = next.or_else(|| Some(legacy_faults::cursor(OrderId(0))));
        orders.truncate(PAGE_SIZE);
        orders.retain(|order| order.choice.gateway == gateway);
        let count = orders.len();
        let compared = stream::iter(orders).map(|order| async move {
            let account = order.choice.account().map(str::to_owned);
            (account, self.reconcile_order(gateway, order, repairs).await)
        });
        let mut differences = Vec::new();
        let mut failed_accounts = Vec::new();
        for (account, found) in compared.buffered(MAX_CONCURRENT_CHECKS).collect::<Vec<_>>().await {
            match found {
                Ok(found) => differences.extend(found),
                Err(LookupError) => {
                    unread += 1;
                    failed_accounts.extend(account);
                }
            }
        }
        failed_accounts.sort();
        failed_accounts.dedup();
        ReconciliationPage {
            orders: count,
            differences,
            unread,
            failed_accounts,
            next,
            ..ReconciliationPage::default()
        }
    }

    async fn reconcile_order(
        &self,
        gateway: &str,
        order: Order,
        repairs: bool,
    ) -> Result<Vec<Discrepancy>, LookupError> {
        let merchant = Merchant { gateway, account: order.choice.account() };
        let (Some(known), Some(intent)) = (self.client(merchant), &order.intent) else {
            return Ok(Vec::new());
        };
        let id = order.id;
        let intent = IntentId::new(intent.as_str());
        let found = compare_with_gateway(&*known, &order, &intent).await?;
        let mut remaining = None;
        let mut has_unknown_tickets = false;
        if repairs && found.iter().any(|finding| finding.1.is_some()) {
            for finding in &found {
                match &finding.1 {
                    Some(Outdated::Refund(refund)) => {
                        _ = self.record_refund(merchant, refund.clone(), None).await
                    }
                    Some(Outdated::Dispute(dispute)) => {
                        has_unknown_tickets |=
                            self.replay_dispute(merchant, id, &intent, dispute.clone()).await;
                    }
                    None => {}
                }
            }
            let repaired = self.fetch_order(id).await.ok().flatten().ok_or(LookupError)?;
            remaining = Some(compare_with_gateway(&*known, &repaired, &intent).await?);
        }
        let differences = found.iter().map(|finding| Discrepancy {
            order: id,
            intent: intent.clone(),
            kind: finding.0,
            is_mended: remaining.as_ref().is_some_and(|remaining| !remaining.contains(finding)),
        });
        let unknown_tickets = has_unknown_tickets.then(|| Discrepancy {
            order: id,
            intent: intent.clone(),
            kind: DiscrepancyKind::TicketsUnknown,
            is_mended: false,
        });
        Ok(differences.chain(unknown_tickets).collect())
    }
}

/// Returns the differences between an order and the gateway's records.
async fn compare_with_gateway(
    gateway: &dyn PaymentGateway,
    order: &Order,
    intent: &IntentId,
) -> Result<Vec<Finding>, LookupError> {
    let payment = unless_refused(order.id, gateway.intent(intent.clone()).await)?;
    let Some(payment) = payment.filter(|payment| payment.status == IntentStatus::Succeeded) else {
        return Ok(vec![(DiscrepancyKind::NotPaid, None)]);
    };
    let mut findings = Vec::new();
    if payment.amount.minor != captured_amount(order) || payment.amount.currency != order.currency.code() {
        findings.push((DiscrepancyKind::OtherAmount, None));
    }
    for (number, refund) in order.refunds.iter().enumerate() {
        findings.extend(match &refund.status {
            // A task is working on the refund, or it has not been sent.
            RefundStatus::Requested | RefundStatus::Held => None,
            RefundStatus::AtGateway { name, act } => {
                compare_gateway_entry(gateway, order.id, refund, (name.as_str(), *act)).await?
            }
            RefundStatus::Settled
            | RefundStatus::Failed { .. }
            | RefundStatus::Unpaid { .. }
            | RefundStatus::Retried
            | RefundStatus::Dropped
            | RefundStatus::PaidOtherwise
            | RefundStatus::WrittenOff => {
                // An order has at most a few thousand refunds, so the cast cannot truncate.
                let key = gateway_refunds::idempotency_key(order.id, RefundId(number as u16), refund.epoch);
                // An older sandbox refuses this lookup.
                let found = unless_refused(order.id, gateway.find_refund(intent.clone(), key).await)?;
                found.and_then(|found| compare_own_refund(refund, found))
            }
        });
    }
    Ok(findings)
}

/// Compares a refund that Marquee requested and no longer waits for.
fn compare_own_refund(refund: &Refund, found: Option<payments::Refund>) -> Option<Finding> {
    let is_settled = refund.status == RefundStatus::Settled;
    let Some(found) = found else { return is_settled.then_some((DiscrepancyKind::NotRefunded, None)) };
    match (&found.status, is_settled) {
        (payments::RefundStatus::Failed { .. }, true) => {
            Some((DiscrepancyKind::RefundFailed, Some(Outdated::Refund(found.id))))
        }
        (payments::RefundStatus::Failed { .. }, false) => None,
        (payments::RefundStatus::Succeeded, true) if found.amount.minor == refund.amount => None,
        (payments::RefundStatus::Succeeded | payments::RefundStatus::Pending, true) => {
            Some((DiscrepancyKind::NotRefunded, None))
        }
        (payments::RefundStatus::Succeeded | payments::RefundStatus::Pending, false) => {
            Some((DiscrepancyKind::UnexpectedRefund, None))
        }
    }
}

/// Compares a refund or dispute that originated at the gateway.
async fn compare_gateway_entry(
    gateway: &dyn PaymentGateway,
    order: OrderId,
    entry: &Refund,
    (name, stored): (&str, GatewayRefundState),
) -> Result<Option<Finding>, LookupError> {
    let (state, amount, outdated) = match stored {
        GatewayRefundState::Refunded | GatewayRefundState::RefundFailed => {
            let found = unless_refused(order, gateway.refund_status(payments::RefundId::new(name)).await)?;
            let Some(found) = found else { return Ok(Some((DiscrepancyKind::NotRefunded, None))) };
            (to_refund_state(&found.status), found.amount.minor, Outdated::Refund(found.id))
        }
        GatewayRefundState::Disputed | GatewayRefundState::DisputeWon | GatewayRefundState::DisputeLost => {
            let found = unless_refused(order, gateway.dispute(DisputeId::new(name)).await)?;
            let Some(found) = found else { return Ok(Some((DiscrepancyKind::Disputed, None))) };
            (to_dispute_state(found.status), found.amount.minor, Outdated::Dispute(found.id))
        }
    };
    // The money stays withdrawn during an appeal, so the ledger keeps the dispute as lost.
    let is_appeal = stored == GatewayRefundState::DisputeLost && state == Some(GatewayRefundState::Disputed);
    if state == Some(stored) || is_appeal {
        // The search for legacy faults corrects a capped chargeback.
        let differs = amount != entry.amount && !entry.is_legacy_chargeback();
        return Ok(differs.then_some((DiscrepancyKind::OtherAmount, None)));
    }
    let kind = match outdated {
        Outdated::Dispute(_) => DiscrepancyKind::Disputed,
        Outdated::Refund(_) if state == Some(GatewayRefundState::RefundFailed) => {
            DiscrepancyKind::RefundFailed
        }
        Outdated::Refund(_) if stored == GatewayRefundState::RefundFailed => {
            DiscrepancyKind::UnexpectedRefund
        }
        Outdated::Refund(_) => DiscrepancyKind::NotRefunded,
    };
    Ok(Some((kind, Some(outdated))))
}

/// Returns a lookup's result, or `None` if the gateway does not know the object or the kind of lookup.
pub(crate) fn unless_refused<T>(
    order: OrderId,
    result: Result<T, GatewayError>,
) -> Result<Option<T>, LookupError> {
    match result {
        Ok(found) => Ok(Some(found)),
        Err(error) if is_unknown_to_gateway(&error) => Ok(None),
        Err(error) => {
            tracing::debug!(%order, %error, "failed to compare an order with the gateway");
            Err(LookupError)
        }
    }
}

/// Returns the captured amount according to the ledger, in minor units. An order's first posting is its
/// payment.
fn captured_amount(order: &Order) -> i64 {
    let lines = order.capture_posting().into_iter().flat_map(|posting| &posting.lines);
    lines
        .filter(|(account, _amount)| *account == PostingAccount::Gateway)
        .map(|(_account, amount)| amount)
        .sum()
}
