//! Sales statistics queries, answered by the venue's home node.

use marquee_ledger::PerformanceId;
use serde::{Deserialize, Serialize};

use super::{Ask, venues_of};
use crate::books::sales::{self, Period, SalesSum, SoldPlaces};
use crate::replica::{Failure, Replica, Snapshot};

/// Fetches the sales of each set of performances in a period.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SalesOf {
    /// The sets of performances. Categories and concessions are identified by index, so they must match
    /// within a set.
    pub sets: Vec<Vec<PerformanceId>>,
    /// The days to include.
    pub period: Period,
}

impl Ask for SalesOf {
    type Answer = Vec<SalesSum>;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        venues_of(self.sets.iter().flatten().map(|performance| performance.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        sales::add_up(&state.ledger()?, &self.sets, self.period)
    }
}

/// Counts how often each seat and area was sold, across performances that share a seat map.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SoldPlacesOf(pub Vec<PerformanceId>);

impl Ask for SoldPlacesOf {
    type Answer = SoldPlaces;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        venues_of(self.0.iter().map(|performance| performance.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        sales::sold_places(&state.ledger()?, &self.0)
    }
}
