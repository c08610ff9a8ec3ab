//! The queries for orders that the cluster layer itself needs.

use marquee_ledger::store::command_log::ChainLink;
use marquee_ledger::{EventId, Order, OrderId, PerformanceId};
use marquee_replication::GroupId;
use marquee_state::directory::DirectoryView;
use serde::{Deserialize, Serialize};

use crate::box_office::admission::is_order_trusted;
use crate::queries::{ConfinedAccess, ReadQuery, distinct_venues};
use crate::remote_query;
use crate::replica::{Failure, Replica, Snapshot};

/// Fetches orders, each with the journal's hash chain link for its last change. Unknown ids are skipped.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OrdersByIdQuery(pub Vec<OrderId>);

remote_query!(Orders(OrdersByIdQuery) -> Orders);

impl ReadQuery for OrdersByIdQuery {
    type Answer = Vec<(Order, Option<ChainLink>)>;

    const CONFINED_ACCESS: ConfinedAccess<Self> =
        Some(|query, sender| query.0.iter().all(|order| sender.covers_partition(order.partition())));

    fn sold(&self) -> Vec<u32> {
        distinct_venues(self.0.iter().map(|order| order.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let prove = |order: Order| {
            let receipt = ledger.chain_link_at(order.changed_at_index)?;
            Ok((order, receipt))
        };
        ledger.orders(&self.0)?.into_iter().map(prove).collect()
    }

    fn is_answer_trusted(orders: &Self::Answer, view: &DirectoryView, group: GroupId) -> bool {
        orders.iter().all(|(order, _receipt)| is_order_trusted(view, group, order))
    }
}

/// Fetches the event and performance of those orders that have seats. It is much cheaper than an [`OrdersByIdQuery`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OrderedPerformancesQuery(pub(crate) Vec<OrderId>);

remote_query!(OrderedPerformances(OrderedPerformancesQuery));

impl ReadQuery for OrderedPerformancesQuery {
    type Answer = Vec<(EventId, PerformanceId)>;

    fn sold(&self) -> Vec<u32> {
        distinct_venues(self.0.iter().map(|order| order.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let found = self.0.into_iter().filter_map(|id| ledger.ordered_performance(id).transpose());
        Ok(found.collect::<Result<Vec<_>, _>>()?)
    }
}
