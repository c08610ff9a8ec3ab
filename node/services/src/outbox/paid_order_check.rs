//! Reconciles the ledger with the gateway: every payment and refund in the ledger must exist at the gateway
//! with the same amount.
//!
//! This takes one call per paid order and one per refund. Differences need manual review. The gateway's
//! records determine the bank balance, and no command can fix that.

use std::sync::Arc;

use futures_util::future::join_all;
use futures_util::{StreamExt, stream};
use marquee_cluster::queries::payments::PaidOrdersQuery;
use marquee_ledger::money::PostingAccount;
use marquee_ledger::order::{RefundId, RefundStatus};
use marquee_ledger::{Order, OrderId};
use marquee_payments::{EventId, FailureOutcome, GatewayError, IntentId, IntentStatus, PaymentGateway};

use super::reconciliation::{Discrepancy, DiscrepancyKind, LookupError, ReconciliationPage};
use super::{Outbox, refunds};

/// The number of orders per page.
const PAGE_SIZE: usize = 50;
/// The number of orders compared concurrently.
const MAX_CONCURRENT_CHECKS: usize = 8;

impl Outbox {
    /// Compares the next page of paid orders placed after `after`.
    pub(super) async fn compare_paid_orders(&self, gateway: &str, after: OrderId) -> ReconciliationPage {
        let Some(known) = self.0.gateways.get(gateway) else { return ReconciliationPage::default() };
        let context = self.0.replica.context();
        let groups: Vec<_> = match context.views.current().groups() {
            groups if groups.is_empty() => vec![self.0.replica.id()],
            groups => groups.keys().copied().collect(),
        };
        let wish = || PaidOrdersQuery { after, limit: PAGE_SIZE };
        let (mut orders, mut unread) = (Vec::new(), 0);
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
        orders.truncate(PAGE_SIZE);
        orders.retain(|order| order.choice.gateway == gateway);
        let count = orders.len();
        let compared = stream::iter(orders).map(|order| compare_with_gateway(Arc::clone(known), order));
        let mut differences = Vec::new();
        for found in compared.buffered(MAX_CONCURRENT_CHECKS).collect::<Vec<_>>().await {
            match found {
                Ok(found) => differences.extend(found),
                Err(LookupError) => unread += 1,
            }
        }
        ReconciliationPage { orders: count, differences, unread, next, ..ReconciliationPage::default() }
    }
}

/// Returns the differences between an order and the gateway's records.
async fn compare_with_gateway(
    gateway: Arc<dyn PaymentGateway>,
    order: Order,
) -> Result<Vec<Discrepancy>, LookupError> {
    let Some(intent) = order.intent.clone().map(IntentId::new) else { return Ok(Vec::new()) };
    let differs = |told| Discrepancy { order: order.id, intent: intent.clone(), told, is_mended: false };
    let mut differences = Vec::new();
    let (paid, currency) = (captured_amount(&order), order.currency.code());
    match gateway.intent(intent.clone()).await {
        Ok(found) if found.status != IntentStatus::Succeeded => {
            return Ok(vec![differs(DiscrepancyKind::NotPaid)]);
        }
        Ok(found) if found.amount.minor != paid || found.amount.currency != currency => {
            differences.push(differs(DiscrepancyKind::OtherAmount));
        }
        Ok(_same) => {}
        Err(error) if error.outcome() == FailureOutcome::Refused => {
            return Ok(vec![differs(DiscrepancyKind::NotPaid)]);
        }
        Err(error) => return Err(log_lookup_failure(&order, &error)),
    }
    for (number, refund) in order.refunds.iter().enumerate() {
        if refund.status != RefundStatus::Settled {
            continue;
        }
        // An order has at most a few thousand refunds, so the cast cannot truncate.
        let key = refunds::idempotency_key(order.id, RefundId(number as u16));
        match gateway.find_refund(intent.clone(), key).await {
            Ok(Some(found)) if found.amount.minor == refund.amount => {}
            Ok(_none_or_other) => differences.push(differs(DiscrepancyKind::NotRefunded)),
            // An older sandbox does not support this lookup.
            Err(error) if error.outcome() == FailureOutcome::Refused => {}
            Err(error) => return Err(log_lookup_failure(&order, &error)),
        }
    }
    Ok(differences)
}

fn log_lookup_failure(order: &Order, error: &GatewayError) -> LookupError {
    tracing::debug!(order = %order.id, %error, "failed to compare an order with the gateway");
    LookupError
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
