//! Sales statistics queries, answered by the venue's home node.

use marquee_ledger::PerformanceId;
use serde::{Deserialize, Serialize};

use super::{ReadQuery, distinct_venues};
#[doc(hidden)]
pub use crate::compat::queries::sales::*;
use crate::replica::{Failure, Replica, Snapshot};
use crate::reports::sales::{self, DayRange, SalesSummary, SeatSalesCounts};

/// Fetches the sales of each set of performances in a period.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SalesQuery {
    /// The sets of performances. Categories and concessions are identified by index, so they must match
    /// within a set.
    pub sets: Vec<Vec<PerformanceId>>,
    /// The days to include.
    pub period: DayRange,
}

impl ReadQuery for SalesQuery {
    type Answer = Vec<SalesSummary>;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        distinct_venues(self.sets.iter().flatten().map(|performance| performance.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        sales::sum_sales(&state.ledger()?, &self.sets, self.period)
    }
}

/// Counts how often each seat and area was sold, across performances that share a seat map.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SeatSalesQuery(pub Vec<PerformanceId>);

impl ReadQuery for SeatSalesQuery {
    type Answer = SeatSalesCounts;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        distinct_venues(self.0.iter().map(|performance| performance.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        sales::count_seat_sales(&state.ledger()?, &self.0)
    }
}
