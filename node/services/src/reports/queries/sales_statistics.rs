//! Sales statistics, summed on the leader from the ledger's counters per performance.

use std::collections::BTreeMap;

use marquee_cluster::replica::Failure;
use marquee_ledger::reports::sales_totals::{CurrencySales, Day, MoneyTotals, TicketTypeSales};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{Currency, PerformanceId, SalesTotals};
use serde::{Deserialize, Serialize};

/// Combined sales of a set of performances.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SalesSummary {
    /// Number of performances whose sales are not counted yet, and so are missing from these totals.
    pub uncounted: u64,
    /// Number of online holds placed since counting of holds began.
    pub holds: u64,
    /// Number of those holds that led to a purchase.
    pub holds_bought: u64,
    /// Sales by currency.
    pub sales: BTreeMap<Currency, CurrencySales>,
    /// Number of seat map views. Never sent to nodes that do not support feature level 6.
    #[serde(skip_serializing_if = "is_zero")]
    pub views: u64,
}

const fn is_zero(number: &u64) -> bool {
    *number == 0
}

/// An inclusive range of days.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct DayRange {
    /// The first day.
    pub from: Day,
    /// The last day.
    pub until: Day,
}

impl DayRange {
    /// All days.
    pub const ALL_TIME: Self = Self { from: 0, until: Day::MAX };
}

impl SalesSummary {
    /// Adds a performance's sales. Daily figures are limited to `period`.
    pub fn add(&mut self, turnover: SalesTotals, period: DayRange) {
        self.views += turnover.views();
        let (holds, bought) = turnover.online_holds();
        self.holds += holds;
        self.holds_bought += bought;
        for (currency, sales) in turnover.sales {
            add_sales(self.sales.entry(currency).or_default(), &sales, period);
        }
    }

    /// Adds the totals of `other`.
    pub fn merge(&mut self, other: &Self) {
        self.uncounted += other.uncounted;
        self.views += other.views;
        self.holds += other.holds;
        self.holds_bought += other.holds_bought;
        for (currency, sales) in &other.sales {
            add_sales(self.sales.entry(*currency).or_default(), sales, DayRange::ALL_TIME);
        }
    }
}

pub(crate) fn add_sales(all: &mut CurrencySales, more: &CurrencySales, period: DayRange) {
    let MoneyTotals { net, refunded, at_stake } = more.sums;
    all.sums.net += net;
    all.sums.refunded += refunded;
    all.sums.at_stake += at_stake;
    for (day, sold) in more.days.range(period.from..=period.until) {
        *all.days.entry(*day).or_default() += *sold;
    }
    for (kind, TicketTypeSales { tickets, amount }) in &more.types {
        let all = all.types.entry(*kind).or_default();
        all.tickets += tickets;
        all.amount += amount;
    }
}

/// Returns the totals for each set of performances, using only the ledger's counters.
///
/// # Errors
/// If reading the state fails.
pub(crate) fn sum_sales(
    ledger: &Reader<'_>,
    sets: &[Vec<PerformanceId>],
    period: DayRange,
) -> Result<Vec<SalesSummary>, Failure> {
    let add_up = |performances: &Vec<PerformanceId>| {
        let mut sum = SalesSummary::default();
        for performance in performances {
            match ledger.sales_totals(*performance)?.filter(SalesTotals::is_complete) {
                Some(turnover) => sum.add(turnover, period),
                None => sum.uncounted += u64::from(ledger.has_orders(*performance)?),
            }
        }
        Ok(sum)
    };
    sets.iter().map(add_up).collect()
}

/// How often each seat and area of a hall was sold.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SeatSalesCounts {
    /// Number of performances counted. Performances without sales are skipped.
    pub performances: u32,
    /// For each seat, the number of performances at which it was sold.
    pub seats: Vec<u32>,
    /// For each area, the tickets sold across all performances.
    pub areas: Vec<u64>,
}

/// Counts how often each seat and area was sold. The performances must share a seat map.
///
/// # Errors
/// If reading the state fails.
pub(crate) fn count_seat_sales(
    ledger: &Reader<'_>,
    performances: &[PerformanceId],
) -> Result<SeatSalesCounts, Failure> {
    use marquee_ledger::change::SeatStatus;
    let mut sold = SeatSalesCounts::default();
    for id in performances {
        let (Some(seats), Some(counts)) = (ledger.availability(*id)?, ledger.performance(*id)?) else {
            continue;
        };
        if counts.seats.booked == 0 && counts.areas.iter().all(|area| area.booked == 0) {
            continue;
        }
        sold.performances += 1;
        sold.seats.resize(sold.seats.len().max(seats.statuses.len()), 0);
        for (count, status) in sold.seats.iter_mut().zip(&seats.statuses) {
            *count += u32::from(*status == SeatStatus::Booked);
        }
        sold.areas.resize(sold.areas.len().max(counts.areas.len()), 0);
        for (count, area) in sold.areas.iter_mut().zip(&counts.areas) {
            *count += u64::from(area.booked);
        }
    }
    Ok(sold)
}
