//! Lists the orders that a release below feature level 9 left wrong, whatever their age or sales channel.
//!
//! A chargeback of that time is corrected by reporting its current state again. The other faults need a person.

use futures_util::future::join_all;
use futures_util::{StreamExt, stream};
use marquee_ledger::OrderId;
use marquee_ledger::orders::order::Refund;
use marquee_ledger::payments::debts::LegacyFault;
use marquee_payments::{DisputeId, EventId};

use super::merchants::Merchant;
use super::paid_order_check::{MAX_CONCURRENT_CHECKS, unless_refused};
use super::reconciliation::{Discrepancy, DiscrepancyKind, LegacyFinding, LookupError, ReconciliationPage};
use crate::outbox::Outbox;
use crate::payments::queries::debts::{LegacyFaultsQuery, LegacyOrder};

/// The maximum number of faulty orders per page.
const PAGE_SIZE: usize = 20;
/// Distinguishes these pages' cursors from event ids and from the cursors of the paid order check.
const CURSOR_PREFIX: &str = "legacy_";

/// Returns the cursor of the page that starts after the order `after`.
pub(super) fn cursor(after: OrderId) -> EventId {
    EventId::new(format!("{CURSOR_PREFIX}{after}"))
}

pub(super) fn parse_cursor(cursor: &EventId) -> Option<OrderId> {
    cursor.as_str().strip_prefix(CURSOR_PREFIX)?.parse().ok()
}

impl Outbox {
    /// Checks the next page of orders placed after `after`, and corrects their chargebacks if `repairs` is set.
    pub(super) async fn find_legacy_faults(
        &self,
        gateway: &str,
        after: OrderId,
        repairs: bool,
    ) -> ReconciliationPage {
        let context = self.0.replica.context();
        let query = |group| context.query(group, LegacyFaultsQuery { after, limit: PAGE_SIZE });
        let mut page = ReconciliationPage::default();
        let mut orders = Vec::<LegacyOrder>::new();
        let mut ends = Vec::<OrderId>::new();
        for scan in join_all(self.0.replica.selling_groups().into_iter().map(query)).await {
            match scan {
                Ok(scan) => {
                    orders.extend(scan.orders);
                    // A cursor that does not advance would repeat this page forever.
                    ends.extend(scan.stopped_at.filter(|last| *last > after));
                }
                Err(failure) => {
                    tracing::warn!(%failure, "failed to check a group's orders for legacy faults; reconciliation skips them");
                    page.unread += 1;
                }
            }
        }
        // The page ends where the first group stopped, so that the next page skips no order.
        orders.sort_by_key(|found| found.order);
        let end = ends.into_iter().chain(orders.get(PAGE_SIZE - 1).map(|last| last.order)).min();
        orders.retain(|found| end.is_none_or(|end| found.order <= end));
        page.next = end.map(cursor);
        let checks = stream::iter(orders).map(|found| async move {
            let correction = self.correct_chargebacks(gateway, &found, repairs).await;
            (found, correction)
        });
        for (found, correction) in checks.buffered(MAX_CONCURRENT_CHECKS).collect::<Vec<_>>().await {
            page.unread += usize::from(correction.is_err());
            let correction = correction.ok().flatten();
            let is_corrected = correction.as_ref().is_some_and(|correction| correction.is_mended);
            if !found.faults.iter().copied().any(is_chargeback_fault) {
                page.differences.extend(correction);
            }
            page.legacy_faults.extend(found.faults.iter().map(|fault| LegacyFinding {
                order: found.order,
                fault: *fault,
                is_repaired: is_corrected && is_chargeback_fault(*fault),
            }));
        }
        page
    }

    /// Reports an order's legacy chargebacks again if `repairs` is set. Returns `None` if the gateway knows none
    /// of them.
    async fn correct_chargebacks(
        &self,
        gateway: &str,
        found: &LegacyOrder,
        repairs: bool,
    ) -> Result<Option<Discrepancy>, LookupError> {
        // These orders are older than connected accounts.
        let merchant = Merchant::operator(gateway);
        let Some(known) = self.client(merchant) else { return Ok(None) };
        let order = found.order;
        let mut intent = None;
        for name in &found.chargebacks {
            let Some(dispute) = unless_refused(order, known.dispute(DisputeId::new(name.as_str())).await)?
            else {
                continue;
            };
            if repairs && !self.record_dispute(merchant, dispute.id).await {
                return Err(LookupError);
            }
            intent = Some(dispute.intent);
        }
        let Some(intent) = intent else { return Ok(None) };
        let stored = self.fetch_order(order).await.ok().flatten().ok_or(LookupError)?;
        let is_mended = !stored.refunds.iter().any(Refund::is_legacy_chargeback);
        Ok(Some(Discrepancy { order, intent, kind: DiscrepancyKind::Disputed, is_mended }))
    }
}

const fn is_chargeback_fault(fault: LegacyFault) -> bool {
    matches!(fault, LegacyFault::ChargebackKeepsSeats | LegacyFault::RefundedAndChargedBack)
}
