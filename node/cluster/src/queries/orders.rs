//! Order queries, answered by the venue's home node.

use marquee_ledger::journal::ChainLink;
use marquee_ledger::{Order, OrderId, PerformanceId};
use serde::{Deserialize, Serialize};

use super::{Ask, venues_of};
use crate::books::finding::{self, OrderWish, OrdersFound};
use crate::books::takings::{self, Takings};
use crate::replica::{Failure, Replica, Snapshot};

/// Fetches orders, each with the journal's hash chain link for its last change. Unknown ids are skipped.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Orders(pub Vec<OrderId>);

impl Ask for Orders {
    type Answer = Vec<(Order, Option<ChainLink>)>;

    fn sold(&self) -> Vec<u32> {
        venues_of(self.0.iter().map(|order| order.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let prove = |order: Order| {
            let receipt = ledger.receipt(order.changed_at_index)?;
            Ok((order, receipt))
        };
        ledger.orders(&self.0)?.into_iter().map(prove).collect()
    }
}

impl Ask for OrderWish {
    type Answer = OrdersFound;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        venues_of(self.performances.iter().map(|performance| performance.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<OrdersFound, Failure> {
        finding::find(&state.ledger()?, &self)
    }
}

/// Looks up an order by booking number.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OrderNumbered {
    /// The venue's number.
    pub venue: u32,
    /// The booking number in text form.
    pub number: String,
}

impl Ask for OrderNumbered {
    type Answer = Vec<OrderId>;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        vec![self.venue]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let Ok(number) = self.number.parse() else { return Ok(Vec::new()) };
        Ok(state.ledger()?.order_by_number(number)?.into_iter().collect())
    }
}

/// Fetches the revenue totals of performances.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct TakingsOf(pub Vec<PerformanceId>);

impl Ask for TakingsOf {
    type Answer = Box<Takings>;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        venues_of(self.0.iter().map(|performance| performance.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(Box::new(takings::count(&state.ledger()?, &self.0)?))
    }
}
