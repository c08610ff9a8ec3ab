//! How sales went: what the ledger counted of performances, added up at their home.

use std::collections::BTreeMap;

use marquee_ledger::read::Reader;
use marquee_ledger::turnover::{Day, DaySales, Sales, Sums, TypeSales};
use marquee_ledger::{Currency, PerformanceId, Turnover};
use serde::{Deserialize, Serialize};

use crate::replica::Failure;

/// What some performances sold together.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SalesSum {
    /// How many of them have sold something that is not counted yet, so that it is missing here.
    pub uncounted: u64,
    /// Holds that were made since holds are counted.
    pub holds: u64,
    /// Those of them whose places were bought.
    pub holds_bought: u64,
    /// What was sold in each currency.
    pub sales: BTreeMap<Currency, Sales>,
    /// How often their seat maps were seen. Nodes that do not know level 6 are sent none.
    #[serde(skip_serializing_if = "is_zero")]
    pub views: u64,
}

const fn is_zero(number: &u64) -> bool {
    *number == 0
}

/// The days that are told, both included.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Period {
    /// The first.
    pub from: Day,
    /// The last.
    pub until: Day,
}

impl Period {
    /// All days.
    pub const ALWAYS: Self = Self { from: 0, until: Day::MAX };
}

impl SalesSum {
    /// Adds what a performance sold.
    pub fn add(&mut self, turnover: Turnover, period: Period) {
        self.views += turnover.views();
        // None is negative once it is complete.
        self.holds += u64::try_from(turnover.holds).unwrap_or(0);
        self.holds_bought += u64::try_from(turnover.holds_bought).unwrap_or(0);
        for (currency, sales) in turnover.sales {
            add_sales(self.sales.entry(currency).or_default(), &sales, period);
        }
    }

    /// Adds what others sold.
    pub fn merge(&mut self, other: &Self) {
        self.uncounted += other.uncounted;
        self.views += other.views;
        self.holds += other.holds;
        self.holds_bought += other.holds_bought;
        for (currency, sales) in &other.sales {
            add_sales(self.sales.entry(*currency).or_default(), sales, Period::ALWAYS);
        }
    }
}

fn add_sales(all: &mut Sales, more: &Sales, period: Period) {
    let Sums { net, refunded, at_stake } = more.sums;
    all.sums.net += net;
    all.sums.refunded += refunded;
    all.sums.at_stake += at_stake;
    for (day, DaySales { tickets, cancelled, sold, refunded }) in more.days.range(period.from..=period.until)
    {
        let all = all.days.entry(*day).or_default();
        all.tickets += tickets;
        all.cancelled += cancelled;
        all.sold += sold;
        all.refunded += refunded;
    }
    for (kind, TypeSales { tickets, amount }) in &more.types {
        let all = all.types.entry(*kind).or_default();
        all.tickets += tickets;
        all.amount += amount;
    }
}

/// What each set of performances sold. Nothing is read but what the ledger has counted.
///
/// # Errors
/// When the storage failed.
pub fn add_up(
    ledger: &Reader<'_>,
    sets: &[Vec<PerformanceId>],
    period: Period,
) -> Result<Vec<SalesSum>, Failure> {
    let add_up = |performances: &Vec<PerformanceId>| {
        let mut sum = SalesSum::default();
        for performance in performances {
            match ledger.turnover(*performance)?.filter(Turnover::is_complete) {
                Some(turnover) => sum.add(turnover, period),
                None => sum.uncounted += u64::from(ledger.has_orders(*performance)?),
            }
        }
        Ok(sum)
    };
    sets.iter().map(add_up).collect()
}

/// How often the places of a hall were sold.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SoldPlaces {
    /// At how many performances; those at which nothing was sold say nothing of places.
    pub performances: u32,
    /// By seat: at how many of them it was sold.
    pub seats: Vec<u32>,
    /// By area: how many places were sold, at all of them together.
    pub areas: Vec<u64>,
}

/// How often the places were sold at performances that have the same seat map.
///
/// # Errors
/// When the storage failed.
pub fn sold_places(ledger: &Reader<'_>, performances: &[PerformanceId]) -> Result<SoldPlaces, Failure> {
    use marquee_ledger::change::SeatStatus;
    let mut sold = SoldPlaces::default();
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
