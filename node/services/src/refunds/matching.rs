//! Matches a refund at the gateway with a refund in the ledger.
//!
//! A refund's number is its position in the order, and a rollback can give that position to another refund. Only
//! the whole idempotency key, which includes the rollback epoch, identifies a refund.

use marquee_cluster::migration::conflicts::{OwningLedger, ledger_for_order};
use marquee_cluster::replica::Failure;
use marquee_ledger::orders::order::Refund;
use marquee_ledger::{Order, OrderId};

use super::gateway_refunds;
use crate::outbox::Outbox;
use crate::payments::reconciliation::LookupError;

/// Returns the order's refund that has this idempotency key. If Marquee created the key and there is none, a rollback
/// has lost the refund.
pub(crate) fn find_by_key<'o>(order: &'o Order, key: &str) -> Option<&'o Refund> {
    let (number, epoch) = gateway_refunds::parse_number_and_epoch(key)?;
    order.requested_refund(number, epoch)
}

impl Outbox {
    /// Returns an order from the ledger that records its gateway results. Fails if that ledger cannot be read now.
    pub(crate) async fn fetch_recording_order(&self, id: OrderId) -> Result<Option<Order>, LookupError> {
        let order = match self.read_recording_order(id) {
            Ok((OwningLedger::NotYet, _order)) => return Err(LookupError),
            Ok((OwningLedger::Partition, None)) => self.fetch_order(id).await,
            Ok((OwningLedger::Here(_) | OwningLedger::Partition, order)) => Ok(order),
            Err(failure) => Err(failure),
        };
        order.map_err(|error| {
            tracing::debug!(order = %id, %error, "failed to read an order");
            LookupError
        })
    }

    /// Returns the ledger that records an order's gateway results, and the order if this replica is current for it.
    fn read_recording_order(&self, id: OrderId) -> Result<(OwningLedger, Option<Order>), Failure> {
        let replica = &self.0.replica;
        let owner = ledger_for_order(replica, id)?;
        let is_current = matches!(owner, OwningLedger::Here(_))
            || (replica.is_leader() && replica.sells_venue(id.partition())?);
        let order = if is_current { replica.snapshot()?.ledger()?.order(id)? } else { None };
        Ok((owner, order))
    }
}
