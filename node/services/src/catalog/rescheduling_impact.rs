//! Predicts the refunds that buyers can claim if a performance is rescheduled.

use std::collections::BTreeSet;

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::command::CancellingParty;
use marquee_ledger::money::PurchaseView;
use marquee_ledger::orders::eligibility::{Action, Party};
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::{PerformanceId, TicketId};

use crate::reports::queries::revenue::try_for_each_order;
use crate::sales::SalesService;

/// The effect of a rescheduling on a performance's orders.
#[derive(Default)]
pub struct ReschedulingImpact {
    /// The totals if scanned tickets stay used.
    pub affected: AffectedOrders,
    /// The totals if all scans are undone.
    pub without_scans: AffectedOrders,
}

/// Totals of the orders affected by a rescheduling.
#[derive(Default)]
pub struct AffectedOrders {
    /// Number of booked orders.
    pub orders: u64,
    /// Number of their valid tickets.
    pub tickets: u64,
    /// Number of orders whose buyers can then cancel for a refund.
    pub may_cancel: u64,
    /// Total refund if all of them cancel, in minor units of the orders' currency.
    pub at_most: i64,
}

impl SalesService {
    /// Reads all orders of a performance on a blocking thread. The caller checks permissions.
    pub async fn rescheduling_impact(&self, id: PerformanceId) -> Result<ReschedulingImpact, Failure> {
        let replica = self.0.replica.clone();
        tokio::task::spawn_blocking(move || read_impact(&replica, id))
            .await
            .map_err(|_stopped| Failure::Stopping)?
    }
}

fn read_impact(replica: &Replica, id: PerformanceId) -> Result<ReschedulingImpact, Failure> {
    let snapshot = replica.snapshot()?;
    let ledger = snapshot.ledger()?;
    let used: BTreeSet<TicketId> =
        ledger.attendances(id)?.into_iter().map(|(ticket, _scans)| ticket).collect();
    let level = replica.feature_level();
    let mut impact = ReschedulingImpact::default();
    try_for_each_order(&ledger, id, |order| {
        let purchase = PurchaseView::new(order, level, || ledger.purchase_state(order.id))?;
        impact.affected.add_order(&purchase, &used);
        impact.without_scans.add_order(&purchase, &BTreeSet::new());
        Ok(())
    })?;
    Ok(impact)
}

impl AffectedOrders {
    /// Counts an order. After a rescheduling, the tickets that a buyer may cancel are refunded in full for a
    /// limited time.
    fn add_order(&mut self, purchase: &PurchaseView<'_>, used: &BTreeSet<TicketId>) {
        let order = purchase.order();
        if order.status != OrderStatus::Booked {
            return;
        }
        let mut tickets = order.valid_ticket_indices();
        self.orders += 1;
        self.tickets += tickets.len() as u64;
        tickets.retain(|index| {
            // An order has at most 200 tickets, so the index fits in a `u8`.
            let is_used = used.contains(&order.id.ticket(*index as u8));
            order.permits(Action::Cancel, Party::Buyer, *index, is_used).is_ok()
        });
        // The seller's quote is the full refund, and does not depend on the time.
        let back = purchase.cancellation_refund(&tickets, CancellingParty::Seller, 0);
        if back > 0 {
            self.may_cancel += 1;
            self.at_most += back;
        }
    }
}
