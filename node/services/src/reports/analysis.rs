//! Sales analytics: combines the totals counted by the performances' groups, by event and by ticket type.
//!
//! No orders are read. Each group aggregates its own data, so the data transferred and merged here grows with
//! the number of events and days, not performances.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::future::join_all;
use jiff::Span;
use jiff::civil::Date;
use marquee_cluster::queries::indexed::{Gaps, Selection};
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::reports::sales_totals::{Day, DaySales, TicketTypeSales};
use marquee_ledger::{Currency, EventId, HallId, PerformanceId, VenueId};
use marquee_replication::GroupId;
use marquee_state::catalog::entity::Performance;
use marquee_state::partition::Partition;

use crate::reports::queries::revenue::RevenueTotals;
use crate::reports::queries::sales::{SalesQuery, SeatSalesQuery};
use crate::reports::queries::sales_statistics::{DayRange, SalesSummary, SeatSalesCounts};
use crate::reports::queries::totals::{EventRevenueQuery, SalesReportQuery};
use crate::sales::SalesService;

/// The maximum number of performances per query to a group.
const MAX_PERFORMANCES_PER_QUERY: usize = 5_000;

const EPOCH_DATE: Date = jiff::civil::date(1970, 1, 1);

/// The sales analytics of a set of performances.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SalesAnalysis {
    /// The totals over all performances.
    pub total: SalesSummary,
    /// Sales per event in the period, by currency, highest revenue first.
    pub events: BTreeMap<Currency, Vec<(EventId, DaySales)>>,
    /// Valid tickets per ticket type regardless of the period, by currency.
    pub types: BTreeMap<Currency, Vec<(TicketType, TicketTypeSales)>>,
}

impl SalesAnalysis {
    fn ranked(
        total: SalesSummary,
        events: BTreeMap<(Currency, EventId), DaySales>,
        types: BTreeMap<(Currency, TicketType), TicketTypeSales>,
    ) -> Self {
        let mut analysis = Self { total, ..Self::default() };
        for ((currency, event), sold) in events {
            analysis.events.entry(currency).or_default().push((event, sold));
        }
        for ((currency, kind), sold) in types {
            analysis.types.entry(currency).or_default().push((kind, sold));
        }
        for events in analysis.events.values_mut() {
            events.sort_by_key(|(_event, sold)| Reverse((sold.sold, sold.tickets)));
        }
        for types in analysis.types.values_mut() {
            types.sort_by_key(|(_kind, sold)| Reverse((sold.amount, sold.tickets)));
        }
        analysis
    }
}

/// A ticket type: a price category and a concession.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct TicketType {
    /// The price category's name.
    pub category: String,
    /// The key of the concession.
    pub concession: String,
}

/// Groups an event's performances by seat map and concessions. Within such a set, a category or concession
/// index always means the same ticket type.
type PerformanceSetKey<'p> = (EventId, HallId, u32, &'p [String]);

/// One query to a group, covering whole or partial sets of performances.
struct QueryBatch {
    group: GroupId,
    /// The total number of performances in the query.
    performances: usize,
    /// For each entry of `sets`, its index in the overall list of sets.
    places: Vec<usize>,
    sets: Vec<Vec<PerformanceId>>,
}

impl QueryBatch {
    fn new(group: GroupId, place: usize, set: Vec<PerformanceId>) -> Self {
        Self { group, performances: set.len(), places: vec![place], sets: vec![set] }
    }

    fn add(&mut self, place: usize, set: Vec<PerformanceId>) {
        self.performances += set.len();
        self.places.push(place);
        self.sets.push(set);
    }
}

impl SalesService {
    /// Returns the sales analytics of a selection. Its cost follows the period, not the number of performances.
    #[compile_once]
    pub async fn sales_report(
        &self,
        selection: &Selection,
        query: SalesReportQuery,
    ) -> (SalesAnalysis, Gaps) {
        let (reports, gaps) = self.0.replica.query_index(selection, query).await;
        let mut total = SalesSummary::default();
        let mut events: BTreeMap<(Currency, EventId), DaySales> = BTreeMap::new();
        let mut types: BTreeMap<(Currency, TicketType), TicketTypeSales> = BTreeMap::new();
        let catalog = self.0.replica.catalog_cache().read();
        for report in reports {
            total.merge(&report.total);
            for (key, sold) in report.events {
                *events.entry(key).or_default() += sold;
            }
            for row in report.types {
                let map = catalog.hall(row.hall).and_then(|hall| hall.map_summary(row.seat_map_version));
                let category = map.and_then(|map| map.categories.get(usize::from(row.category)));
                let category = category.map(|category| category.name.clone()).unwrap_or_default();
                let sum = types
                    .entry((row.currency, TicketType { category, concession: row.concession }))
                    .or_default();
                sum.tickets += row.sold.tickets;
                sum.amount += row.sold.amount;
            }
        }
        (SalesAnalysis::ranked(total, events, types), gaps)
    }

    /// Returns each event's booked orders, valid tickets and money, in the given order. An entry is `None` if any of the
    /// event's sales would be missing from it.
    #[compile_once]
    pub async fn event_revenues(&self, events: Vec<EventId>) -> (Vec<Option<RevenueTotals>>, Gaps) {
        let replica = &self.0.replica;
        let mut event_venues: Vec<Vec<u32>> = Vec::new();
        for event in &events {
            event_venues
                .push(replica.catalog_cache().read().event_venues(*event).map(VenueId::partition).collect());
        }
        let selection = Selection::new(None, event_venues.concat());
        let (answers, gaps) = replica.query_index(&selection, EventRevenueQuery(events)).await;
        let mut revenues = Vec::new();
        for (position, venues) in event_venues.iter().enumerate() {
            let revenue = answers.iter().try_fold(RevenueTotals::default(), |mut sum, answer| {
                sum.merge(answer.get(position)?.as_ref()?);
                Some(sum)
            });
            let has_gap = venues.iter().any(|venue| gaps.is_indexing || gaps.unreachable.contains(venue));
            revenues.push(revenue.filter(|_revenue| !has_gap));
        }
        (revenues, gaps)
    }

    /// Returns the sales analytics of `performances`. Performances whose group does not respond are reported
    /// as uncounted.
    ///
    /// # Errors
    /// If no group responds, or storage fails.
    #[compile_once]
    pub async fn analyze_sales(
        &self,
        performances: &[Arc<Performance>],
        period: DayRange,
    ) -> Result<SalesAnalysis, Failure> {
        let mut sets: BTreeMap<(GroupId, PerformanceSetKey<'_>), Vec<&Arc<Performance>>> = BTreeMap::new();
        for performance in performances {
            let hall = performance.hall;
            let version = performance.seat_map_version;
            let set = (performance.event, hall, version, performance.sale.concessions.as_slice());
            sets.entry((self.owning_group(performance.id), set)).or_default().push(performance);
        }
        let sums = self
            .fetch_sales_summaries(sets.iter().map(|((group, _set), all)| (*group, all.as_slice())), period)
            .await?;
        let mut total = SalesSummary::default();
        let mut events: BTreeMap<(Currency, EventId), DaySales> = BTreeMap::new();
        let mut types: BTreeMap<(Currency, TicketType), TicketTypeSales> = BTreeMap::new();
        for (((_group, (event, ..)), performances), sum) in sets.iter().zip(&sums) {
            for (currency, sales) in &sum.sales {
                if !sales.days.is_empty() {
                    add_daily_sales(events.entry((*currency, *event)).or_default(), sales.days.values());
                }
                for ((category, concession), sold) in &sales.types {
                    let kind = self.ticket_type(performances[0], *category, *concession)?;
                    let all = types.entry((*currency, kind)).or_default();
                    all.tickets += sold.tickets;
                    all.amount += sold.amount;
                }
            }
            total.merge(sum);
        }
        Ok(SalesAnalysis::ranked(total, events, types))
    }

    /// Returns each performance's sales to date, in the given order.
    ///
    /// # Errors
    /// If no group responds.
    pub async fn sales_per_performance(
        &self,
        performances: &[Arc<Performance>],
    ) -> Result<Vec<SalesSummary>, Failure> {
        let each: Vec<[&Arc<Performance>; 1]> =
            performances.iter().map(|performance| [performance]).collect();
        let sets = each.iter().map(|one| (self.owning_group(one[0].id), one.as_slice()));
        self.fetch_sales_summaries(sets, DayRange::ALL_TIME).await
    }

    /// Returns how often each seat was sold across performances that share a seat map.
    ///
    /// # Errors
    /// If their group does not respond.
    pub async fn seat_sales_counts(
        &self,
        performances: Vec<PerformanceId>,
    ) -> Result<SeatSalesCounts, Failure> {
        let Some(first) = performances.first().copied() else { return Ok(SeatSalesCounts::default()) };
        let replica = &self.0.replica;
        replica.context().query_performances(replica.id(), first, &SeatSalesQuery(performances)).await
    }

    /// Returns the sales of each set of performances, in order. The groups are queried concurrently.
    async fn fetch_sales_summaries<'p>(
        &self,
        sets: impl Iterator<Item = (GroupId, &'p [&'p Arc<Performance>])>,
        period: DayRange,
    ) -> Result<Vec<SalesSummary>, Failure> {
        let mut inquiries: Vec<QueryBatch> = Vec::new();
        let mut count = 0;
        for (place, (group, performances)) in sets.enumerate() {
            count = place + 1;
            for some in performances.chunks(MAX_PERFORMANCES_PER_QUERY) {
                let has_room = |last: &&mut QueryBatch| {
                    last.group == group && last.performances + some.len() <= MAX_PERFORMANCES_PER_QUERY
                };
                let set = some.iter().map(|performance| performance.id).collect();
                match inquiries.last_mut().filter(has_room) {
                    Some(last) => last.add(place, set),
                    None => inquiries.push(QueryBatch::new(group, place, set)),
                }
            }
        }
        let replica = &self.0.replica;
        let ask = |QueryBatch { places, sets, .. }: QueryBatch| async move {
            let first = sets[0][0];
            let missing: Vec<_> = sets
                .iter()
                .map(|set| SalesSummary { uncounted: set.len() as u64, ..SalesSummary::default() })
                .collect();
            let query = SalesQuery { sets, period };
            (places, missing, replica.context().query_performances(replica.id(), first, &query).await)
        };
        let mut sums = vec![SalesSummary::default(); count];
        let mut failure = None;
        let mut has_answer = false;
        for (places, missing, answer) in join_all(inquiries.into_iter().map(ask)).await {
            has_answer |= answer.is_ok();
            let found = answer.unwrap_or_else(|error| {
                tracing::warn!(%error, "sales figures are incomplete: a group did not respond");
                failure.get_or_insert(error);
                missing
            });
            for (place, sum) in places.into_iter().zip(found) {
                sums[place].merge(&sum);
            }
        }
        match failure {
            Some(failure) if !has_answer => Err(failure),
            _some_answered => Ok(sums),
        }
    }

    fn owning_group(&self, performance: PerformanceId) -> GroupId {
        let replica = &self.0.replica;
        replica.context().owning_group(Partition::Venue(performance.partition()), replica.id())
    }

    fn ticket_type(
        &self,
        performance: &Performance,
        category: u8,
        concession: u8,
    ) -> Result<TicketType, Failure> {
        let map = self.seat_map(performance)?;
        let category = map.map.categories.get(usize::from(category));
        let concession = performance.sale.concessions.get(usize::from(concession));
        Ok(TicketType {
            category: category.map(|category| category.name.clone()).unwrap_or_default(),
            concession: concession.cloned().unwrap_or_default(),
        })
    }
}

/// Adds daily sales to the total `all`.
pub fn add_daily_sales<'d>(all: &mut DaySales, days: impl Iterator<Item = &'d DaySales>) {
    for day in days {
        *all += *day;
    }
}

/// Converts a date to days since 1970. Earlier dates become 0.
#[must_use]
pub fn date_to_day(date: Date) -> Day {
    let days = EPOCH_DATE.until(date).map_or(0, |span| span.get_days());
    Day::try_from(days).unwrap_or(0)
}

/// Converts days since 1970 to a date. An out-of-range day becomes the maximum date.
#[must_use]
pub fn day_to_date(day: Day) -> Date {
    let span = Span::new().try_days(day).ok();
    span.and_then(|span| EPOCH_DATE.checked_add(span).ok()).unwrap_or(Date::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn day_numbers_convert_to_and_from_dates() {
        for (day, date) in [(0, "1970-01-01"), (20_833, "2027-01-15"), (59, "1970-03-01")] {
            assert_eq!(
                (day_to_date(day).to_string(), date_to_day(date.parse().unwrap())),
                (date.to_owned(), day)
            );
        }
        assert_eq!((day_to_date(Day::MAX), date_to_day("1969-05-05".parse().unwrap())), (Date::MAX, 0));
    }
}
