//! Sales figures and balance alerts from the sums of the sales index.

use std::collections::BTreeMap;

use marquee_cluster::queries::indexed::{IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Snapshot};
use marquee_ledger::reports::sales_totals::{DaySales, TicketTypeSales};
use marquee_ledger::{Currency, EventId, HallId, OrderId, PerformanceId};
use marquee_state::sales_index::{AllTimeSales, SalesIndex};
use serde::{Deserialize, Serialize};

use crate::reports::queries::revenue::{RevenueTotals, compute_revenue};
use crate::reports::queries::sales_statistics::{DayRange, SalesSummary, add_sales};

/// The number of uncounted orders that one query reads. An event with more has no figure until they are counted.
const UNCOUNTED_ORDERS_MAX: u64 = 2_000;

/// Sums the sales of a period.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct SalesReportQuery {
    event: Option<EventId>,
    period: DayRange,
    is_days_only: bool,
}

impl SalesReportQuery {
    /// Asks for the full report on one event, or on all.
    #[must_use]
    pub const fn new(event: Option<EventId>, period: DayRange) -> Self {
        Self { event, period, is_days_only: false }
    }

    /// Asks only for the daily totals of all events.
    #[must_use]
    pub const fn days_only(period: DayRange) -> Self {
        Self { event: None, period, is_days_only: true }
    }
}

/// One group's part of a sales report.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct SalesReport {
    /// The totals. Only their days are limited to the period.
    pub total: SalesSummary,
    /// Each event's sales in the period.
    pub events: BTreeMap<(Currency, EventId), DaySales>,
    /// The valid tickets. A type can occur several times.
    pub types: Vec<HallTicketSales>,
}

/// Valid tickets of one type in one hall.
#[derive(Debug, Serialize, Deserialize)]
pub struct HallTicketSales {
    /// The currency of their prices.
    pub currency: Currency,
    /// The hall whose seat map names the category.
    pub hall: HallId,
    /// The version of that seat map.
    pub seat_map_version: u32,
    /// The price category's index in the seat map.
    pub category: u8,
    /// The concession's key.
    pub concession: String,
    /// Their number and value.
    pub sold: TicketTypeSales,
}

impl SalesReport {
    fn add_all_time(&mut self, row: &AllTimeSales) {
        self.total.views += row.views;
        self.total.holds += row.holds;
        self.total.holds_bought += row.holds_bought;
        let Some((currency, sales)) = &row.sales else { return };
        add_sales(self.total.sales.entry(*currency).or_default(), sales, DayRange::ALL_TIME);
        self.types.extend(sales.types.iter().map(|(&(category, concession), &sold)| HallTicketSales {
            currency: *currency,
            hall: row.hall,
            seat_map_version: row.seat_map_version,
            category,
            concession: row.concession(concession).to_owned(),
            sold,
        }));
    }
}

remote_query!(SalesReport(Indexed<SalesReportQuery>));

impl IndexQuery for SalesReportQuery {
    type Answer = SalesReport;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        _state: &Snapshot,
    ) -> Result<SalesReport, Failure> {
        let mut report = SalesReport::default();
        for scope in index.sales_scopes(&selection.venues, selection.seller)? {
            let days = self.period.from..=self.period.until;
            index.for_each_sales_day(scope, self.event, days, &mut |event, day, currency, sold| {
                *report.total.sales.entry(currency).or_default().days.entry(day).or_default() += sold;
                if !self.is_days_only {
                    *report.events.entry((currency, event)).or_default() += sold;
                }
            })?;
            if !self.is_days_only {
                index.all_time_sales(scope, self.event)?.iter().for_each(|row| report.add_all_time(row));
            }
        }
        for (event, _performance, _orders) in
            index.uncounted_performances(&selection.venues, selection.seller)?
        {
            report.total.uncounted += u64::from(self.event.is_none_or(|wanted| wanted == event));
        }
        Ok(report)
    }
}

/// Sums the booked orders, valid tickets and money of each event. The other counts of the result are not meaningful.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct EventRevenueQuery(pub Vec<EventId>);

remote_query!(EventRevenue(Indexed<EventRevenueQuery>));

impl IndexQuery for EventRevenueQuery {
    /// `None` for an event whose orders are still being counted.
    type Answer = Vec<Option<RevenueTotals>>;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let scopes = index.sales_scopes(&selection.venues, selection.seller)?;
        let uncounted = index.uncounted_performances(&selection.venues, selection.seller)?;
        let mut revenues = Vec::new();
        let mut orders_left = UNCOUNTED_ORDERS_MAX;
        for event in self.0 {
            let mut performances = Vec::new();
            let mut orders = 0_u64;
            for (_event, performance, count) in uncounted.iter().filter(|(other, ..)| *other == event) {
                performances.push(*performance);
                orders = orders.saturating_add(*count);
            }
            if orders > orders_left {
                revenues.push(None);
                continue;
            }
            orders_left -= orders;
            let mut revenue = compute_revenue(&ledger, &performances)?;
            for scope in &scopes {
                for row in index.all_time_sales(*scope, Some(event))? {
                    revenue.booked += row.booked;
                    if let Some((currency, sales)) = &row.sales {
                        revenue.add_currency_sales(*currency, sales);
                    }
                }
            }
            revenues.push(Some(revenue));
        }
        Ok(revenues)
    }
}

/// Finds the seller's performances with open balances. For each of the listed venues, the most urgent one is enough.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct BalanceAlertsQuery(pub Vec<u32>);

remote_query!(BalanceAlerts(Indexed<BalanceAlertsQuery>));

impl IndexQuery for BalanceAlertsQuery {
    /// Whether each performance has a failed refund.
    type Answer = BTreeMap<PerformanceId, bool>;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut alerts = BTreeMap::<PerformanceId, bool>::new();
        for &venue in &selection.venues {
            for candidate in index.balance_candidates(venue, selection.seller)? {
                let (performance, order, has_failed_refund) = candidate?;
                let before = order.0.checked_sub(1).map(OrderId);
                if alerts.contains_key(&performance)
                    || ledger.open_balances(venue, before, 1)?.first().is_none_or(|open| open.id != order)
                {
                    continue;
                }
                alerts.insert(performance, has_failed_refund);
                if self.0.contains(&venue) {
                    break;
                }
            }
        }
        Ok(alerts)
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer.keys().all(|performance| venues.contains(&performance.partition()))
    }
}
