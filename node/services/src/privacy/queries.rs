//! The query for the data that an account's deletion leaves in its orders.

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::privacy::erasure::RetainedData;
use marquee_ledger::{AccountId, Order, OrderId};
use serde::{Deserialize, Serialize};

/// Returns the data that stays if an account is erased from orders of one group.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RetainedDataQuery {
    account: AccountId,
    orders: Vec<OrderId>,
}

impl RetainedDataQuery {
    /// Creates the query. It ignores the orders that the account did not place.
    #[must_use]
    pub const fn new(account: AccountId, orders: Vec<OrderId>) -> Self {
        Self { account, orders }
    }
}

remote_query!(RetainedData(RetainedDataQuery));

impl ReadQuery for RetainedDataQuery {
    type Answer = RetainedData;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        self.orders.iter().map(|order| order.partition()).collect()
    }

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut orders = Vec::new();
        for id in self.orders {
            orders.extend(ledger.order(id)?.filter(|order| order.buyer.account == Some(self.account)));
        }
        retained_in(replica, state, &orders)
    }
}

/// Returns the data that stays if the buyers of these orders are erased now.
///
/// # Errors
/// If storage fails.
pub(crate) fn retained_in(
    replica: &Replica,
    state: &Snapshot,
    orders: &[Order],
) -> Result<RetainedData, Failure> {
    let ledger = state.ledger()?;
    let mut retained = RetainedData::default();
    for order in orders {
        retained = retained.union(ledger.retained_data(order, 0, replica.now_ms())?);
    }
    Ok(retained)
}
