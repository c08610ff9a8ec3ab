//! Reconciles the ledger with the gateway: every payment and refund in the ledger must exist at the gateway
//! with the same amount.
//!
//! This takes one call per paid order and one per refund. Differences need manual review. The gateway's
//! records determine the bank balance, and no command can fix that.

use std::sync::Arc;

use futures_util::future::join_all;
use futures_util::{StreamExt, stream};
use marquee_cluster::queries::payments::PaidAfter;
use marquee_ledger::money::Account;
use marquee_ledger::order::{RefundId, RefundStatus};
use marquee_ledger::{Order, OrderId};
use marquee_payments::{EventId, Fate, GatewayError, IntentId, IntentStatus, PaymentGateway};

use super::reconciling::{Compared, Difference, Told, Unread};
use super::{Outbox, refunds};

/// The number of orders per page.
const PAGE: usize = 50;
/// The number of orders compared concurrently.
const AT_ONCE: usize = 8;

impl Outbox {
    /// Compares the next page of paid orders placed after `after`.
    pub(super) async fn compare_paid(&self, gateway: &str, after: OrderId) -> Compared {
        let Some(known) = self.0.gateways.get(gateway) else { return Compared::default() };
        let context = self.0.replica.context();
        let groups: Vec<_> = match context.views.now().groups() {
            groups if groups.is_empty() => vec![self.0.replica.id()],
            groups => groups.keys().copied().collect(),
        };
        let wish = || PaidAfter { after, limit: PAGE };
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
        let next = orders.get(PAGE - 1).map(|last| EventId::new(last.id.to_string()));
        orders.truncate(PAGE);
        orders.retain(|order| order.choice.gateway == gateway);
        let count = orders.len();
        let compared = stream::iter(orders).map(|order| compare(Arc::clone(known), order));
        let mut differences = Vec::new();
        for found in compared.buffered(AT_ONCE).collect::<Vec<_>>().await {
            match found {
                Ok(found) => differences.extend(found),
                Err(Unread) => unread += 1,
            }
        }
        Compared { orders: count, differences, unread, next, ..Compared::default() }
    }
}

/// Returns the differences between an order and the gateway's records.
async fn compare(gateway: Arc<dyn PaymentGateway>, order: Order) -> Result<Vec<Difference>, Unread> {
    let Some(intent) = order.intent.clone().map(IntentId::new) else { return Ok(Vec::new()) };
    let differs = |told| Difference { order: order.id, intent: intent.clone(), told, is_mended: false };
    let mut differences = Vec::new();
    let (paid, currency) = (paid(&order), order.currency.code());
    match gateway.intent(intent.clone()).await {
        Ok(found) if found.status != IntentStatus::Succeeded => return Ok(vec![differs(Told::NotPaid)]),
        Ok(found) if found.amount.minor != paid || found.amount.currency != currency => {
            differences.push(differs(Told::OtherAmount));
        }
        Ok(_same) => {}
        Err(error) if error.fate() == Fate::Refused => return Ok(vec![differs(Told::NotPaid)]),
        Err(error) => return Err(unread(&order, &error)),
    }
    for (number, refund) in order.refunds.iter().enumerate() {
        if refund.status != RefundStatus::Settled {
            continue;
        }
        // An order has at most a few thousand refunds, so the cast cannot truncate.
        let key = refunds::key(order.id, RefundId(number as u16));
        match gateway.find_refund(intent.clone(), key).await {
            Ok(Some(found)) if found.amount.minor == refund.amount => {}
            Ok(_none_or_other) => differences.push(differs(Told::NotRefunded)),
            // An older sandbox does not support this lookup.
            Err(error) if error.fate() == Fate::Refused => {}
            Err(error) => return Err(unread(&order, &error)),
        }
    }
    Ok(differences)
}

fn unread(order: &Order, error: &GatewayError) -> Unread {
    tracing::debug!(order = %order.id, %error, "failed to compare an order with the gateway");
    Unread
}

/// Returns the captured amount according to the ledger, in minor units. An order's first posting is its
/// payment.
fn paid(order: &Order) -> i64 {
    let lines = order.capture().into_iter().flat_map(|posting| &posting.lines);
    lines.filter(|(account, _amount)| *account == Account::Gateway).map(|(_account, amount)| amount).sum()
}
