//! Queries about the [changes that a restore discarded](marquee_ledger::recovery::discarded).

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::recovery::discarded::{ChangeId, ChangeSummary};
use marquee_ledger::{OrderId, PerformanceId};
use serde::{Deserialize, Serialize};

/// Lists a group's discarded changes in order of id.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct DiscardedChangesQuery {
    first: Option<ChangeId>,
    limit: usize,
}

impl DiscardedChangesQuery {
    /// Selects up to `limit` changes, starting at `first`.
    #[must_use]
    pub const fn new(first: Option<ChangeId>, limit: usize) -> Self {
        Self { first, limit }
    }
}

remote_query!(DiscardedChanges(DiscardedChangesQuery));

impl ReadQuery for DiscardedChangesQuery {
    type Answer = Vec<ChangeSummary>;

    const READS_MANY: bool = true;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.ledger()?.discarded_changes(self.first, self.limit)?)
    }
}

/// Checks whether an order for the performance belongs to an unexplained change.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct HasDiscardedOrdersQuery(pub PerformanceId);

remote_query!(HasDiscardedOrders(HasDiscardedOrdersQuery));

impl ReadQuery for HasDiscardedOrdersQuery {
    type Answer = bool;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        vec![self.0.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.ledger()?.has_discarded_orders(self.0)?)
    }
}

/// Checks whether an order belongs to an unexplained change.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct IsDiscardedOrderQuery(OrderId);

impl From<OrderId> for IsDiscardedOrderQuery {
    fn from(order: OrderId) -> Self {
        Self(order)
    }
}

remote_query!(IsDiscardedOrder(IsDiscardedOrderQuery));

impl ReadQuery for IsDiscardedOrderQuery {
    type Answer = bool;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        vec![self.0.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.ledger()?.is_discarded_order(self.0)?)
    }
}
