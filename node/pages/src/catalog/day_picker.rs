//! The day picker of an event with many performances: a date field and the nearby days. The shop and exchanges list
//! the chosen day's performances below it.
//!
//! It reads only the days that it shows. Days are program days in each venue's time zone.

use std::ops::Range;
use std::sync::Arc;

use jiff::ToSpan;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use marquee_http::App;
use marquee_ledger::{EventId, VenueId};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::program_day;
use marquee_texts::{FormattedTime, Texts};

use super::event::showtimes::listed_day;
use super::sale_state::SaleState;

/// An event with up to this many performances gets a plain list.
pub(crate) const PLAIN_LIST_MAX: usize = 10;
/// The number of days that are shown beside the chosen one.
const NEARBY_DAYS: usize = 6;
/// Days without performances are shown if there are at most this many in a row, and otherwise skipped.
const GAP_DAYS_MAX: usize = 2;
/// The largest offset of a time zone from UTC.
const OFFSET_MS_MAX: u64 = 14 * 3_600_000;
/// A later day is shown as this one, so that the days around it can be computed.
const LAST_DAY: Date = Date::constant(9000, 1, 1);

/// The performances of one event that a visitor can choose from.
pub(crate) struct Run<'c> {
    pub(crate) catalog: &'c CatalogIndex,
    pub(crate) event: EventId,
    /// `None` for all venues.
    pub(crate) venue: Option<VenueId>,
    /// The candidates that have already started. They are listed under today.
    pub(crate) started: Vec<&'c Arc<Performance>>,
    pub(crate) is_offered: &'c dyn Fn(&Performance) -> bool,
    pub(crate) now_ms: u64,
}

pub(crate) struct DayPicker {
    pub(crate) chosen: PickerDay,
    /// The chosen day's performances, by start time.
    pub(crate) performances: Vec<Arc<Performance>>,
    /// The chosen day and its neighbors, in order.
    pub(crate) tabs: Vec<DayTab>,
    /// The closest earlier and later day with performances.
    pub(crate) nearest: Vec<PickerDay>,
    pub(crate) today: Date,
    /// The page's path. Empty for the current one.
    pub(crate) path: String,
    /// The id of the element that a chosen day scrolls to.
    pub(crate) anchor: &'static str,
    /// The query parameters that another day keeps.
    pub(crate) kept: Vec<(&'static str, String)>,
}

pub(crate) struct PickerDay {
    pub(crate) date: Date,
    pub(crate) when: FormattedTime,
}

pub(crate) struct DayTab {
    pub(crate) day: PickerDay,
    /// `open`, `full`, `over` or `closed`.
    pub(crate) state: &'static str,
    /// Label of the state. Empty for `open`.
    pub(crate) note: String,
}

impl DayPicker {
    /// Opens the `wanted` day, or the first one if that is missing or past. Returns `None` if the run has at most
    /// `list_max` performances or only one day, so that a plain list serves better.
    pub(crate) fn new(
        app: &App,
        texts: Texts,
        run: &Run<'_>,
        wanted: Option<Date>,
        list_max: usize,
    ) -> Option<Self> {
        run.all().nth(list_max)?;
        let first = run.all().next()?;
        let first_day = run.day_of(first);
        run.day_after(first_day)?;
        let today = program_day::at(&run.catalog.time_zone(first.venue), run.now_ms);
        let chosen = wanted.filter(|day| *day >= today).unwrap_or(first_day).min(LAST_DAY);
        let name = |date: Date| {
            let at_ms = program_day::start_ms(&TimeZone::UTC, date).unwrap_or(0);
            PickerDay { date, when: texts.format_time(at_ms, &TimeZone::UTC, run.now_ms) }
        };
        let tabs = run.days_around(chosen).into_iter().map(|date| {
            let (state, note) = run.state_on(app, date);
            DayTab {
                day: name(date),
                state,
                note: note.map(|key| texts.t(key).into_owned()).unwrap_or_default(),
            }
        });
        Some(Self {
            chosen: name(chosen),
            performances: run.on(chosen).cloned().collect(),
            tabs: tabs.collect(),
            nearest: run.day_before(chosen).into_iter().chain(run.day_after(chosen)).map(name).collect(),
            today,
            path: String::new(),
            anchor: "performances",
            kept: Vec::new(),
        })
    }

    /// Returns the URL of the page for another day.
    pub(crate) fn href(&self, day: &PickerDay) -> String {
        let mut query = form_urlencoded::Serializer::new(String::new());
        query.append_pair("day", &day.date.to_string()).extend_pairs(&self.kept);
        format!("{}?{}#{}", self.path, query.finish(), self.anchor)
    }
}

impl<'c> Run<'c> {
    /// Iterates over all performances, by start time.
    pub(crate) fn all(&self) -> impl Iterator<Item = &'c Arc<Performance>> {
        self.between(0..u64::MAX).filter(|performance| (self.is_offered)(performance))
    }

    /// Iterates over the candidates that are listed within a period.
    fn between(&self, period_ms: Range<u64>) -> impl DoubleEndedIterator<Item = &'c Arc<Performance>> {
        let started = if period_ms.contains(&self.now_ms) { self.started.clone() } else { Vec::new() };
        let from_ms = period_ms.start.max(self.now_ms);
        let starts_ms = from_ms..period_ms.end.max(from_ms);
        let catalog = self.catalog;
        let upcoming: Box<dyn DoubleEndedIterator<Item = &'c Arc<Performance>> + 'c> = match self.venue {
            Some(venue) => Box::new(catalog.run_schedule(self.event, venue, starts_ms)),
            None => Box::new(catalog.event_schedule(self.event, starts_ms)),
        };
        started.into_iter().chain(upcoming)
    }

    /// Returns a period that contains a day at all of the run's venues.
    fn period_ms(&self, day: Date) -> Range<u64> {
        let (zone, margin_ms) = match self.venue {
            Some(venue) => (self.catalog.time_zone(venue), 0),
            None => (TimeZone::UTC, OFFSET_MS_MAX),
        };
        let start_ms = |day| program_day::start_ms(&zone, day).unwrap_or(u64::MAX);
        start_ms(day).saturating_sub(margin_ms)
            ..start_ms(day.saturating_add(1.day())).saturating_add(margin_ms)
    }

    fn day_of(&self, performance: &Performance) -> Date {
        listed_day(self.catalog, performance, self.now_ms)
    }

    fn on(&self, day: Date) -> impl Iterator<Item = &'c Arc<Performance>> {
        self.between(self.period_ms(day))
            .filter(move |shown| self.day_of(shown) == day && (self.is_offered)(shown))
    }

    fn day_after(&self, day: Date) -> Option<Date> {
        let mut later = self.between(self.period_ms(day.tomorrow().ok()?).start..u64::MAX);
        later
            .find(|shown| self.day_of(shown) > day && (self.is_offered)(shown))
            .map(|shown| self.day_of(shown))
    }

    fn day_before(&self, day: Date) -> Option<Date> {
        let mut earlier = self.between(0..self.period_ms(day.yesterday().ok()?).end);
        earlier
            .rfind(|shown| self.day_of(shown) < day && (self.is_offered)(shown))
            .map(|shown| self.day_of(shown))
    }

    /// Returns the days of the tabs. `day` is in the middle, unless the run begins or ends near it.
    fn days_around(&self, day: Date) -> Vec<Date> {
        let mut before = nearby_days(day, -1, |day| self.day_before(day));
        let mut after = nearby_days(day, 1, |day| self.day_after(day));
        before.truncate(NEARBY_DAYS - after.len().min(NEARBY_DAYS / 2));
        after.truncate(NEARBY_DAYS - before.len());
        before.into_iter().rev().chain([day]).chain(after).collect()
    }

    /// Returns a day's state and the message key of its label. Sold out takes precedence over canceled or ended,
    /// because it has a waitlist.
    fn state_on(&self, app: &App, day: Date) -> (&'static str, Option<&'static str>) {
        let mut state = ("closed", Some("day-closed"));
        for performance in self.on(day) {
            let is_sold_out = app.replica.public_availability(performance, self.now_ms).is_sold_out();
            state = match SaleState::of(app, performance, is_sold_out, self.now_ms) {
                SaleState::OnSale | SaleState::NotYet | SaleState::BoxOffice | SaleState::Stopped => {
                    return ("open", None);
                }
                SaleState::SoldOut => ("full", Some("sold-out")),
                SaleState::Ended | SaleState::Cancelled if state.0 == "full" => state,
                SaleState::Ended => ("over", Some("sale-is-over")),
                SaleState::Cancelled => ("over", Some("cancelled")),
            };
        }
        state
    }
}

/// Returns at least [`NEARBY_DAYS`] days on one side of `day`, if there are that many. `next` finds the closest day with
/// performances in the direction of `step`.
fn nearby_days(mut day: Date, step: i32, next: impl Fn(Date) -> Option<Date>) -> Vec<Date> {
    let mut days = Vec::new();
    while days.len() < NEARBY_DAYS
        && let Some(found) = next(day)
    {
        let gap = day.series(step.days()).skip(1).take_while(|between| *between != found);
        let gap: Vec<Date> = gap.take(GAP_DAYS_MAX + 1).collect();
        if gap.len() <= GAP_DAYS_MAX {
            days.extend(gap);
        }
        days.push(found);
        day = found;
    }
    days
}
