//! Settling debts and invoices, and listing the orders that need the organizer's attention.

use marquee_cluster::replica::{Failure, Snapshot};
use marquee_compile_once::compile_once;
use marquee_ledger::debts::{DebtAction, DebtSettlement};
use marquee_ledger::{Command, Order, OrderId, Outcome, RequestKey, VenueId};

use super::{SalesError, SalesService, unexpected_outcome};

impl SalesService {
    /// Retries, pays or writes off a debt, or records the payment of an invoice. The reason of a retry becomes
    /// the new refund's reason, which the buyer sees; if it is empty, the failed refund's reason is used.
    ///
    /// # Errors
    /// If the group is below feature level 9, or the ledger rejects the command or does not respond.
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

    /// Returns a snapshot, unless the venue is moving: its orders may already have changed in the new group.
    pub(super) fn venue_snapshot(&self, venue: u32) -> Result<Snapshot, Failure> {
        let snapshot = self.0.replica.snapshot()?;
        let is_selling = snapshot.ledger()?.migration_state(venue)?.is_selling();
        if is_selling { Ok(snapshot) } else { Err(Failure::Moved { group: self.0.replica.id() }) }
    }
}
