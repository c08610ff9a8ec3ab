//! Keeps the outbox from using the data of a buyer who was erased in a history that a restore discarded.

use std::collections::{BTreeMap, BTreeSet};

use marquee_cluster::replica::Failure;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::privacy::erasure::ErasureScope;
use marquee_ledger::{Order, OrderId};
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::rollback::erasure_record_name;
use tokio::time::{Instant, timeout_at};

use super::lost_payments::LostPayment;
use crate::messaging::queueing::SHARD_TIMEOUT;
use crate::outbox::Outbox;

impl Outbox {
    /// Anonymizes the purchase of a lost payment if its buyer was erased.
    pub(crate) async fn remove_erased_buyer(&self, lost: &mut LostPayment) -> Result<(), Failure> {
        let Some(purchase) = &mut lost.purchase else { return Ok(()) };
        self.clear_if_erased(lost.order, &mut purchase.buyer).await
    }

    /// Removes the erased buyers from these copies of orders. The ledger still has such a buyer if the order was
    /// unsettled in the restored state. Returns the orders that could not be checked.
    pub(crate) async fn hide_erased_buyers(
        &self,
        orders: &mut BTreeMap<OrderId, Order>,
    ) -> BTreeSet<OrderId> {
        let Ok(deferred) = self.with_deferred_erasure(orders) else {
            return orders.keys().copied().collect();
        };
        let deadline = Instant::now() + SHARD_TIMEOUT;
        let mut unchecked = BTreeSet::new();
        for id in deferred {
            let Some(order) = orders.get_mut(&id) else { continue };
            let result = timeout_at(deadline, Box::pin(self.clear_if_erased(id, &mut order.buyer))).await;
            // A confined box office cannot read the records, so a retry would not help.
            if !matches!(result, Ok(Ok(()) | Err(Failure::Confined))) {
                tracing::debug!(order = %id, "failed to check whether an order's buyer was erased; will retry");
                unchecked.insert(id);
            }
        }
        unchecked
    }

    /// Returns the orders whose current buyer waits to be erased.
    fn with_deferred_erasure(&self, orders: &BTreeMap<OrderId, Order>) -> Result<Vec<OrderId>, Failure> {
        let state = self.0.replica.snapshot()?;
        let ledger = state.ledger()?;
        let mut ids = Vec::new();
        for order in orders.values().filter(|order| !order.buyer.email.is_empty()) {
            let previous = order.id.0.checked_sub(1).map(OrderId);
            for (id, requests) in ledger.deferred_erasures(order.performance.partition(), previous, 1)? {
                let scopes = [ErasureScope::Account, order.buyer_erasure_scope()];
                let selects_buyer = requests.iter().any(|request| {
                    scopes.contains(&request.scope)
                        && (request.account.is_none() || request.account == order.buyer.account)
                });
                if id == order.id && selects_buyer {
                    ids.push(id);
                }
            }
        }
        Ok(ids)
    }

    async fn clear_if_erased(&self, order: OrderId, buyer: &mut Buyer) -> Result<(), Failure> {
        let mut names = vec![erasure_record_name(&order)];
        names.extend(buyer.account.map(|account| erasure_record_name(&account)));
        for name in names {
            if self.has_erasure_record(&name).await? {
                *buyer = Buyer::default();
            }
        }
        Ok(())
    }

    async fn has_erasure_record(&self, name: &str) -> Result<bool, Failure> {
        let context = self.0.replica.context();
        if let Some(directory) = context.replica(DIRECTORY_GROUP) {
            let state = directory.snapshot()?;
            // Only a restore writes these records, so a replica has them as soon as it has any state.
            if directory.is_leader() || state.index()? > 0 {
                return Ok(state.directory().named_record(name)?.version > 0);
            }
        }
        match context.named_record(name).await {
            Ok(record) => Ok(record.version > 0),
            Err(failure) => Err(failure),
        }
    }
}
