//! Sales over time: one bar per day, or per week or month for longer periods.

use std::collections::BTreeMap;

use jiff::tz::TimeZone;
use marquee_ledger::Currency;
use marquee_ledger::reports::sales_totals::{Day, DaySales};
use marquee_services::reports::analysis::add_daily_sales;

use crate::back_office::localizer::Localizer;

const DAY_MS: u64 = 86_400_000;
/// Maximum number of daily bars and of weekly bars.
const DAILY_BARS_MAX: u32 = 92;
const WEEKLY_BARS_MAX: u32 = 104;
/// Minimum number of bar slots, so that a single bar does not fill the chart.
const BARS_MIN: usize = 14;
/// Chart height in SVG units.
const HEIGHT: i64 = 100;

/// Sales over time, as a bar chart and a table.
pub(super) struct SalesChart {
    /// Chart width in SVG units: ten per bar.
    pub(super) width: usize,
    pub(super) bars: Vec<SalesBar>,
    /// Axis labels at the top and the middle.
    pub(super) top: String,
    pub(super) middle: String,
    /// One-sentence text summary of the chart.
    pub(super) words: String,
    pub(super) title: String,
}

/// Sales in one day, week or month.
pub(super) struct SalesBar {
    pub(super) x: usize,
    pub(super) y: i64,
    pub(super) height: i64,
    pub(super) when: String,
    pub(super) tickets: String,
    pub(super) sold: String,
    pub(super) refunded: String,
}

impl SalesChart {
    /// Builds a chart that covers `span` and every day with sales. Returns `None` if nothing was sold.
    pub(super) fn new(
        localizer: &Localizer,
        days: &BTreeMap<Day, DaySales>,
        span: Option<(Day, Day)>,
        currency: Currency,
    ) -> Option<Self> {
        let first = *days.first_key_value()?.0;
        let last = *days.last_key_value()?.0;
        let (first, last) = span.map_or((first, last), |(from, until)| (first.min(from), last.max(until)));
        let span = last - first + 1;
        let (step, title) = match span {
            ..=DAILY_BARS_MAX => (1, localizer.t("sales-by-day")),
            _ if span <= 7 * WEEKLY_BARS_MAX => (7, localizer.t("sales-by-week")),
            _ => (30, localizer.t("sales-by-month")),
        };
        let mut sums = vec![DaySales::default(); (span.div_ceil(step)) as usize];
        for (day, sold) in days {
            add_daily_sales(&mut sums[((day - first) / step) as usize], std::iter::once(sold));
        }
        // If all tickets are free, chart the ticket count instead of revenue.
        let is_free = sums.iter().all(|sum| sum.sold == 0);
        let measure = |sum: &DaySales| if is_free { sum.tickets } else { sum.sold };
        let most = sums.iter().map(measure).max().unwrap_or(0);
        let top = round_up_axis_max(most);
        let notify = |amount: i64| match is_free {
            true => localizer.format_signed(amount),
            false => localizer.format_money(amount, currency),
        };
        let when = |nth: usize| format_day(localizer, first + nth as u32 * step);
        let best =
            sums.iter().enumerate().max_by_key(|(nth, sum)| (measure(sum), std::cmp::Reverse(*nth)))?;
        let words = localizer.with2("sales-best", "when", &when(best.0), "amount", &notify(most));
        let bars = sums.iter().enumerate().map(|(nth, sum)| {
            // Keep every non-zero bar visible, however small.
            let height = (measure(sum) * HEIGHT / top).max(i64::from(measure(sum) > 0));
            SalesBar {
                x: nth * 10,
                y: HEIGHT - height,
                height,
                when: when(nth),
                tickets: localizer.format_signed(sum.tickets),
                sold: localizer.format_money(sum.sold, currency),
                refunded: localizer.format_money(sum.refunded, currency),
            }
        });
        Some(Self {
            width: 10 * sums.len().max(BARS_MIN),
            bars: bars.collect(),
            top: notify(top),
            middle: if top % 2 == 0 { notify(top / 2) } else { String::new() },
            words,
            title,
        })
    }

    /// Returns the date label of the first bar.
    pub(super) fn first_label(&self) -> &str {
        self.bars.first().map_or("", |bar| &bar.when)
    }

    /// Returns the date label of the last bar if it reaches the right edge, else an empty string.
    pub(super) fn last_label(&self) -> &str {
        self.bars.last().filter(|_last| self.bars.len() >= BARS_MIN).map_or("", |bar| &bar.when)
    }
}

/// Formats a day.
pub(super) fn format_day(localizer: &Localizer, day: Day) -> String {
    localizer.format_time(u64::from(day) * DAY_MS, &TimeZone::UTC).date
}

/// Rounds up to the next value in the series 1, 2, 4, 5, 10, 20, 40 and so on.
pub(super) fn round_up_axis_max(number: i64) -> i64 {
    let mut unit = 1_i64;
    while unit.saturating_mul(10) < number {
        unit = unit.saturating_mul(10);
    }
    let steps = [1, 2, 4, 5, 10].into_iter().map(|step| unit.saturating_mul(step));
    steps.into_iter().find(|step| *step >= number).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn axis_maximum_is_a_round_number() {
        for (most, top) in [(0, 1), (1, 1), (3, 4), (10, 10), (11, 20), (4_100, 5_000), (99_999, 100_000)] {
            assert_eq!(round_up_axis_max(most), top, "{most}");
        }
    }
}
