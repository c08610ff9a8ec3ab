//! Sales statistics queries, answered by the venue's home node.

use marquee_cluster::queries::{ReadQuery, distinct_venues};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::PerformanceId;
use marquee_ledger::pricing::stock::Stock;
use marquee_ledger::store::read::{AreaCounts, Performance, SeatCounts};
use marquee_ledger::store::tables::AreaCount;
use serde::{Deserialize, Serialize};

use crate::reports::queries::sales_statistics;
use crate::reports::queries::sales_statistics::{DayRange, SalesSummary, SeatSalesCounts};

/// Fetches the sales of each set of performances in a period.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SalesQuery {
    /// The sets of performances. Categories and concessions are identified by index, so they must match
    /// within a set.
    pub sets: Vec<Vec<PerformanceId>>,
    /// The days to include.
    pub period: DayRange,
}

remote_query!(Sales(SalesQuery) -> Sales);

impl ReadQuery for SalesQuery {
    type Answer = Vec<SalesSummary>;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        distinct_venues(self.sets.iter().flatten().map(|performance| performance.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        sales_statistics::sum_sales(&state.ledger()?, &self.sets, self.period)
    }
}

/// Counts how often each seat and area was sold, across performances that share a seat map.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SeatSalesQuery(pub Vec<PerformanceId>);

remote_query!(SoldPlaces(SeatSalesQuery) -> SoldPlaces);

impl ReadQuery for SeatSalesQuery {
    type Answer = SeatSalesCounts;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        distinct_venues(self.0.iter().map(|performance| performance.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        sales_statistics::count_seat_sales(&state.ledger()?, &self.0)
    }
}

/// Fetches the counts of a performance's tiers and add-ons, or `None` if it has no quantity limits.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct StockQuery(pub PerformanceId);

remote_query!(Stock(StockQuery));

impl ReadQuery for StockQuery {
    type Answer = Option<Stock>;

    fn sold(&self) -> Vec<u32> {
        vec![self.0.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.ledger()?.stock(self.0)?)
    }
}

/// Fetches the inventory of each performance, or `None` for an unknown one.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct InventoryQuery(Vec<PerformanceId>);

impl InventoryQuery {
    /// Creates the query for performances of one group.
    #[must_use]
    pub const fn new(performances: Vec<PerformanceId>) -> Self {
        Self(performances)
    }
}

/// A performance's seat counts, in a form that can be sent to another node.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Inventory {
    /// Whether the performance ever had an order.
    pub has_orders: bool,
    seats: [u32; 4],
    areas: Vec<[u32; 3]>,
    #[serde(default)]
    area_counts: Vec<AreaCount>,
}

impl Inventory {
    fn new(performance: &Performance, area_counts: Vec<AreaCount>) -> Self {
        let SeatCounts { free, held, booked, killed } = performance.seats;
        Self {
            has_orders: performance.has_orders,
            seats: [free, held, booked, killed],
            areas: performance.areas.iter().map(|area| [area.free, area.held, area.booked]).collect(),
            area_counts,
        }
    }

    /// Returns the counts of the numbered seats.
    #[must_use]
    pub const fn seats(&self) -> SeatCounts {
        let [free, held, booked, killed] = self.seats;
        SeatCounts { free, held, booked, killed }
    }

    /// Returns the counts of each general admission area.
    #[must_use]
    pub fn areas(&self) -> Vec<AreaCounts> {
        self.areas.iter().map(|&[free, held, booked]| AreaCounts { free, held, booked }).collect()
    }

    /// Returns each area's capacity and withheld tickets too.
    #[must_use]
    pub fn area_counts(&self) -> &[AreaCount] {
        &self.area_counts
    }
}

remote_query!(Inventory(InventoryQuery));

impl ReadQuery for InventoryQuery {
    type Answer = Vec<Option<Inventory>>;

    fn sold(&self) -> Vec<u32> {
        distinct_venues(self.0.iter().map(|performance| performance.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let read = |id: &PerformanceId| {
            let Some(performance) = ledger.performance(*id)? else { return Ok(None) };
            Ok(Some(Inventory::new(&performance, ledger.area_counts(*id)?)))
        };
        self.0.iter().map(read).collect()
    }
}
