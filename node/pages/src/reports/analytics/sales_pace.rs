//! Sales pace: a performance's tickets sold by days before the start, compared with earlier performances of
//! the event in the same hall.

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::reports::sales_totals::Day;
use marquee_services::problem::Problem;
use marquee_services::reports::analysis::date_to_day;
use marquee_services::reports::queries::sales_statistics::SalesSummary;
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::entity::Performance;

use super::chart::round_up_axis_max;
use crate::back_office::access::OrganizerContext;

/// Maximum number of earlier performances compared.
const COMPARED_PERFORMANCES_MAX: usize = 12;
/// Maximum number of days before the start that the chart covers.
const DAYS_MAX: usize = 180;
/// Offsets, in days before the performance, that get a row in the table. Today also gets one.
const TABLE_ROW_DAYS: [usize; 9] = [0, 1, 3, 7, 14, 30, 60, 90, 180];
const CHART_WIDTH: usize = 600;
const CHART_HEIGHT: i64 = 200;

/// View model of the pace chart.
pub(super) struct PaceChart {
    /// Polyline points for this performance up to today, and for the mean of the earlier ones.
    pub(super) own: String,
    pub(super) earlier: String,
    pub(super) top: String,
    pub(super) first: String,
    pub(super) words: String,
    pub(super) rows: Vec<PaceRow>,
}

/// A table row for one day before the start.
pub(super) struct PaceRow {
    pub(super) before: String,
    /// `None` if that day is in the future.
    pub(super) own: Option<String>,
    /// `None` if that day is in the future for all earlier performances.
    pub(super) earlier: Option<String>,
}

/// Cumulative valid tickets, indexed by days before the start.
struct SalesCurve {
    counts: [i64; DAYS_MAX + 1],
    /// Days left until the performance starts. Counts for those future days are not valid yet.
    left: usize,
}

/// Builds the pace chart. Returns `None` if there is no earlier performance, or while sales are still being
/// counted.
pub(super) async fn build_pace_chart(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
) -> Result<Option<PaceChart>, Problem> {
    let own = &details.performance;
    let dates: Vec<Arc<Performance>> = {
        let catalog = organizer.app.replica.catalog_cache().read();
        let earlier = catalog
            .run_schedule(own.event, own.venue, 0..own.schedule.starts_at_ms)
            .filter(|other| other.hall == own.hall && other.status == PerformanceStatus::Scheduled);
        let mut earlier: Vec<_> = earlier.rev().take(COMPARED_PERFORMANCES_MAX).cloned().collect();
        earlier.reverse();
        std::iter::once(Arc::clone(own)).chain(earlier).collect()
    };
    if dates.len() < 2 {
        return Ok(None);
    }
    let sales = organizer.app.selling.sales_per_performance(&dates).await?;
    let mut counted = dates.iter().zip(&sales).filter(|(_date, sold)| sold.uncounted == 0).peekable();
    if counted.peek().is_none_or(|(date, _sold)| date.id != own.id) {
        return Ok(None);
    }
    let day = |at_ms: u64| {
        let at = i64::try_from(at_ms).ok().and_then(|at| jiff::Timestamp::from_millisecond(at).ok());
        date_to_day(details.zone.to_datetime(at.unwrap_or(jiff::Timestamp::MAX)).date())
    };
    let today = day(organizer.localizer.now_ms());
    let curves: Vec<SalesCurve> =
        counted.map(|(date, sold)| SalesCurve::new(sold, day(date.schedule.starts_at_ms), today)).collect();
    Ok((curves.len() > 1).then(|| PaceChart::new(organizer, &curves)))
}

impl SalesCurve {
    fn new(sold: &SalesSummary, start: Day, today: Day) -> Self {
        let mut counts = [0; DAYS_MAX + 1];
        for (day, sales) in sold.sales.values().flat_map(|sales| &sales.days) {
            // Sales before the charted range are added to its first day. Sales after the day of the
            // performance are added to its last day.
            let before = (start.saturating_sub(*day) as usize).min(DAYS_MAX);
            counts[..=before].iter_mut().for_each(|count| *count += sales.tickets - sales.cancelled);
        }
        Self { counts, left: (start.saturating_sub(today) as usize).min(DAYS_MAX) }
    }

    /// Returns the tickets sold by `before` days before the start, or `None` if that day is in the future.
    fn tickets_sold_by(&self, before: usize) -> Option<i64> {
        (before >= self.left).then(|| self.counts[before])
    }
}

/// Returns the mean tickets sold by `before` days before the start, over the curves that have reached that
/// day.
fn mean_tickets_sold(curves: &[SalesCurve], before: usize) -> Option<i64> {
    let known: Vec<i64> = curves.iter().filter_map(|curve| curve.tickets_sold_by(before)).collect();
    // There are at most `COMPARED_PERFORMANCES_MAX` curves, so the cast is lossless.
    (!known.is_empty()).then(|| known.iter().sum::<i64>() / known.len() as i64)
}

impl PaceChart {
    /// Builds the chart. The first curve belongs to the reported performance, and the rest to earlier ones.
    fn new(organizer: &OrganizerContext, curves: &[SalesCurve]) -> Self {
        let localizer = &organizer.localizer;
        let own = &curves[0];
        let earlier = &curves[1..];
        let mean = |before: usize| mean_tickets_sold(earlier, before);
        // Start the chart at the first sale.
        let is_sold = |before: &usize| curves.iter().any(|curve| curve.counts[*before] > 0);
        let first =
            (1..=DAYS_MAX).rev().find(is_sold).map_or(1, |before| (before + 1).min(DAYS_MAX)).max(own.left);
        // Cancellations lower a curve, so its peak can be on any day.
        let most = (0..=first).filter_map(mean).chain(own.counts).max().unwrap_or(0);
        let top = round_up_axis_max(most);
        let points = |count: &dyn Fn(usize) -> Option<i64>| {
            let point = |before: usize| {
                let x = (first - before) * CHART_WIDTH / first.max(1);
                let y = CHART_HEIGHT - count(before)? * CHART_HEIGHT / top;
                Some(format!("{x},{y}"))
            };
            (0..=first).rev().filter_map(point).collect::<Vec<_>>().join(" ")
        };
        let format_count = |count: i64| localizer.format_number(count.unsigned_abs());
        let row_days: BTreeSet<usize> =
            TABLE_ROW_DAYS.into_iter().chain([own.left]).filter(|before| *before <= first).collect();
        let rows = row_days.into_iter().map(|before| PaceRow {
            before: localizer.count("sales-days-before", before as u64),
            own: own.tickets_sold_by(before).map(format_count),
            earlier: mean(before).map(format_count),
        });
        // The earlier performances have all reached this day.
        let now = format_count(own.counts[own.left]);
        let then = format_count(mean(own.left).unwrap_or(0));
        Self {
            own: points(&|before| own.tickets_sold_by(before)),
            earlier: points(&mean),
            top: format_count(top),
            first: localizer.count("sales-days-before", first as u64),
            words: localizer.with2("sales-pace-words", "own", &now, "earlier", &then),
            rows: rows.collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use marquee_ledger::reports::sales_totals::{CurrencySales, DaySales};

    use super::*;

    #[test]
    fn tickets_add_up_towards_the_start() {
        let mut sales = CurrencySales::default();
        for (day, tickets, cancelled) in [(90, 4, 1), (99, 2, 0), (101, 1, 0)] {
            sales.days.insert(day, DaySales { tickets, cancelled, ..DaySales::default() });
        }
        let sold =
            SalesSummary { sales: [("EUR".parse().unwrap(), sales)].into(), ..SalesSummary::default() };
        let curve = |today| SalesCurve::new(&sold, 100, today);
        let past = curve(101);
        assert_eq!([11, 10, 2, 1, 0].map(|before| past.tickets_sold_by(before)), [0, 3, 3, 5, 6].map(Some));
        // Future days are left out of the mean, rather than counted as zero or as the current total.
        let coming = curve(98);
        assert_eq!([3, 2, 1, 0].map(|before| coming.tickets_sold_by(before)), [Some(3), Some(3), None, None]);
        let both = [past, coming];
        assert_eq!(
            (mean_tickets_sold(&both, 2), mean_tickets_sold(&both, 0), mean_tickets_sold(&both[1..], 0)),
            (Some(3), Some(6), None)
        );
    }
}
