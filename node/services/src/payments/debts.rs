//! Settling debts and invoices, and listing the orders that need the organizer's attention.

use std::collections::BTreeSet;

use marquee_cluster::replica::{Failure, Snapshot};
use marquee_compile_once::compile_once;
use marquee_ledger::orders::order::RefundStatus;
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement};
use marquee_ledger::{Command, Order, OrderId, Outcome, PerformanceId, RequestKey, VenueId};

use crate::refunds::shared_extras::refund_for_other_performances;
use crate::reports::queries::revenue::try_for_each_order;
use crate::sales::{SalesError, SalesService, unexpected_outcome};

/// The refunds of a canceled performance that its sales totals do not show.
#[derive(Debug, Clone, Copy)]
pub struct CancellationRefunds {
    /// The number of unpaid refunds, whichever payment they draw on.
    pub unpaid: usize,
    /// The refunded fees and donations that count for the purchases' other performances, in minor units.
    pub for_other_performances: i64,
}

impl SalesService {
    /// Retries, pays or writes off a debt, or records the payment of an invoice. The reason of a retry becomes
    /// the new refund's reason, which the buyer sees; if it is empty, the failed refund's reason is used.
    ///
    /// # Errors
    /// If the ledger rejects the command or does not respond.
    #[compile_once]
    pub async fn settle_debt(
        &self,
        key: Option<RequestKey>,
        mut settlement: DebtSettlement,
    ) -> Result<(), SalesError> {
        if let DebtAction::Retry(refund) = settlement.action
            && settlement.reason.is_empty()
            && let Some(found) = self.order_with_receipt(settlement.order)?
            && let Some(failed) = found.order.refunds.get(usize::from(refund.0))
        {
            settlement.reason.clone_from(&failed.reason);
        }
        tracing::info!(order = %settlement.order, by = %settlement.by, action = ?settlement.action, "settling an order's open balance");
        let outcome = self.submit(key, Command::SettleDebt(settlement)).await?;
        let Outcome::Done = outcome else { return Err(unexpected_outcome(&outcome)) };
        Ok(())
    }

    /// Returns up to `limit` of a venue's orders that have a debt or an unpaid invoice, oldest first, after the
    /// cursor `after`.
    ///
    /// # Errors
    /// If storage fails or the venue is moving to another group.
    pub fn open_balances(
        &self,
        venue: VenueId,
        after: Option<OrderId>,
        limit: usize,
    ) -> Result<Vec<Order>, Failure> {
        let snapshot = self.venue_snapshot(venue.partition())?;
        let orders = snapshot.ledger()?.open_balances(venue.partition(), after, limit)?;
        Ok(orders)
    }

    /// Returns up to `limit` of a venue's orders of which used tickets were returned, oldest first, after the
    /// cursor `after`.
    ///
    /// # Errors
    /// If storage fails or the venue is moving to another group.
    pub fn used_returns(
        &self,
        venue: VenueId,
        after: Option<OrderId>,
        limit: usize,
    ) -> Result<Vec<Order>, Failure> {
        let snapshot = self.venue_snapshot(venue.partition())?;
        let orders = snapshot.ledger()?.used_returns(venue.partition(), after, limit)?;
        Ok(orders)
    }

    /// Sums up the refunds for a canceled performance's orders. It reads all the orders, so call it on a blocking thread.
    ///
    /// # Errors
    /// If storage fails.
    pub fn sum_cancellation_refunds(
        &self,
        performance: PerformanceId,
    ) -> Result<CancellationRefunds, Failure> {
        let snapshot = self.0.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        let mut unpaid = BTreeSet::new();
        let mut for_other_performances = 0;
        try_for_each_order(&ledger, performance, |order| {
            if order.has_other_orders()
                && order.tickets.iter().any(|ticket| ticket.cancelled_with_performance)
                && let Some(purchase) = ledger.purchase_state(order.id)?
            {
                for_other_performances += refund_for_other_performances(order, &purchase.orders);
            }
            unpaid.extend(ledger.refunds_owed_for(order)?.iter().map(|refund| (refund.payer, refund.id.0)));
            // A refund that failed below feature level 9 is not recorded as owed.
            for (index, refund) in (0..=u16::MAX).zip(&order.refunds) {
                if matches!(refund.status, RefundStatus::Failed { .. }) {
                    unpaid.insert((order.id, index));
                }
            }
            Ok(())
        })?;
        Ok(CancellationRefunds { unpaid: unpaid.len(), for_other_performances })
    }

    /// Returns a snapshot, unless the venue is moving: its orders may already have changed in the new group.
    pub(crate) fn venue_snapshot(&self, venue: u32) -> Result<Snapshot, Failure> {
        let snapshot = self.0.replica.snapshot()?;
        let is_selling = snapshot.ledger()?.migration_state(venue)?.is_selling();
        if is_selling { Ok(snapshot) } else { Err(Failure::Moved { group: self.0.replica.id() }) }
    }
}
