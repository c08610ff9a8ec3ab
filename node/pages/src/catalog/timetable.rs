//! A venue's program by day and event. A page includes `timetable.html`, which lists the style sheets that it needs.
//!
//! The days with performances are divided into periods of [`PERIOD_DAYS`]. A busy period has a tab per day and shows
//! one day. Any other period is shown whole. Days are [program days](program_day). A performance that has
//! started and is still on sale is listed under today.

use std::ops::Range;
use std::sync::Arc;

use jiff::civil::Date;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{EventId, VenueId};
use marquee_services::organizations::storefronts::Shop;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::program_day;
use marquee_texts::FormattedTime;
use marquee_views::catalog::start_text::format_program_day;

use super::event::details::key_facts;
use super::event::showtimes::{ShowtimeButton, listed_day, shared_price_notice};
use super::images::ImageView;
use crate::site::page_context::PageContext;

const PERIOD_DAYS: usize = 14;
/// A period is busy if its days average more performances than this.
const LISTED_PER_DAY_MAX: usize = 2;

/// Selects the performances of a timetable.
pub(crate) struct TimetableScope<'s> {
    pub(crate) venue: VenueId,
    pub(crate) shop: &'s Shop,
    pub(crate) now_ms: u64,
}

/// The data of `timetable.html`.
#[derive(Default)]
pub(crate) struct Timetable {
    /// The first day with performances from the requested day on.
    pub(crate) day: Option<Date>,
    /// Empty if the whole period is shown.
    pub(crate) tabs: Vec<DayTab>,
    /// Ordered by their first showtime.
    pub(crate) events: Vec<TimetableEvent>,
    pub(crate) earlier_href: Option<String>,
    pub(crate) later_href: Option<String>,
    pub(crate) has_waitlist: bool,
}

pub(crate) struct DayTab {
    pub(crate) href: String,
    pub(crate) when: FormattedTime,
    pub(crate) is_current: bool,
}

pub(crate) struct TimetableEvent {
    pub(crate) id: EventId,
    pub(crate) href: String,
    pub(crate) title: String,
    pub(crate) poster: ImageView,
    /// Age rating, running time and genres.
    pub(crate) facts: String,
    pub(crate) showtimes: Vec<ShowtimeButton>,
}

struct ProgramDay {
    date: Date,
    /// From the day's first listed performance to its end, in Unix milliseconds.
    span_ms: Range<u64>,
}

impl Timetable {
    /// Builds the timetable for `requested`, or else for the next day with performances. The caller must not have
    /// locked the catalog.
    pub(crate) fn build(
        page_context: &PageContext,
        scope: &TimetableScope<'_>,
        requested: Option<Date>,
    ) -> Self {
        let app = &page_context.app;
        let texts = page_context.texts();
        let (mut timetable, performances) = Self::select(page_context, scope, requested).unwrap_or_default();
        let catalog = app.replica.catalog_cache().read();
        for performance in &performances {
            let showtime = ShowtimeButton::new(app, &catalog, texts, performance, scope.now_ms);
            if let Some(listed) = timetable.events.iter_mut().find(|listed| listed.id == performance.event) {
                listed.showtimes.push(showtime);
            } else if let Some(event) = catalog.event(performance.event) {
                timetable.events.push(TimetableEvent {
                    id: event.id,
                    href: format!(
                        "{}?at={}&date={}",
                        scope.shop.event_path(&catalog, event),
                        scope.venue,
                        performance.id
                    ),
                    title: event.facts.title.clone(),
                    poster: ImageView::poster(event),
                    facts: key_facts(texts, &event.facts).join(" · "),
                    showtimes: vec![showtime],
                });
            }
        }
        timetable
    }

    /// Returns the timetable without its events, and the performances to show. Returns `None` if there are none.
    fn select(
        page_context: &PageContext,
        scope: &TimetableScope<'_>,
        requested: Option<Date>,
    ) -> Option<(Self, Vec<Arc<Performance>>)> {
        let app = &page_context.app;
        let now_ms = scope.now_ms;
        let catalog = app.replica.catalog_cache().read();
        let mut days = std::iter::successors(scope.next_day(&catalog, now_ms), |day| {
            scope.next_day(&catalog, day.span_ms.end)
        });
        let mut earlier = None;
        let (period, current) = loop {
            let period: Vec<ProgramDay> = days.by_ref().take(PERIOD_DAYS).collect();
            if let Some(current) = period.iter().position(|day| Some(day.date) >= requested) {
                break (period, current);
            }
            earlier = Some(period.first()?.date);
        };
        let period_ms = period.first()?.span_ms.start..period.last()?.span_ms.end;
        let is_busy =
            scope.performances(&catalog, period_ms.clone()).nth(LISTED_PER_DAY_MAX * period.len()).is_some();
        let current = &period[current];
        let zone = catalog.time_zone(scope.venue);
        let href = |date: Date| scope.href(&format!("day={date}#timetable"));
        let tabs = period.iter().filter(|_day| is_busy).map(|day| DayTab {
            href: href(day.date),
            when: format_program_day(page_context.texts(), day.span_ms.start, &zone, now_ms),
            is_current: day.date == current.date,
        });
        let timetable = Self {
            day: Some(current.date),
            tabs: tabs.collect(),
            events: Vec::new(),
            earlier_href: earlier.map(href),
            later_href: days.next().map(|day| href(day.date)),
            has_waitlist: app.settings().cluster.mail.is_enabled(),
        };
        let shown_ms = if is_busy { current.span_ms.clone() } else { period_ms };
        let performances = scope.performances(&catalog, shown_ms).cloned().collect();
        Some((timetable, performances))
    }

    /// Returns the line above a showtime: its day if there are no tabs, or its time zone after a change of clocks.
    pub(crate) fn label<'b>(&self, showtime: &'b ShowtimeButton) -> &'b str {
        match self.tabs.iter().find(|tab| tab.is_current) {
            None => &showtime.day.date,
            Some(tab) if tab.when.zone != showtime.when.zone => &showtime.when.zone,
            Some(_) => "",
        }
    }
}

impl TimetableEvent {
    pub(crate) fn shared_price_notice(&self) -> &str {
        shared_price_notice(&self.showtimes)
    }
}

impl TimetableScope<'_> {
    /// Returns the path of the venue's page with more query parameters.
    pub(crate) fn href(&self, query: &str) -> String {
        let path = self.shop.venue_path(self.venue);
        let separator = if path.contains('?') { '&' } else { '?' };
        format!("{path}{separator}{query}")
    }

    fn performances<'c>(
        &self,
        catalog: &'c CatalogIndex,
        span_ms: Range<u64>,
    ) -> impl Iterator<Item = &'c Arc<Performance>> {
        catalog
            .listed_at_venue(self.venue, span_ms.start)
            .skip_while(move |performance| performance.schedule.starts_at_ms.max(self.now_ms) < span_ms.start)
            .take_while(move |performance| performance.schedule.starts_at_ms < span_ms.end)
            .filter(move |performance| {
                performance.status == PerformanceStatus::Scheduled
                    && catalog.listed_event(performance.event).is_some_and(|event| self.shop.includes(event))
            })
    }

    fn next_day(&self, catalog: &CatalogIndex, from_ms: u64) -> Option<ProgramDay> {
        let first = self.performances(catalog, from_ms..u64::MAX).next()?;
        let date = listed_day(catalog, first, self.now_ms);
        let start_ms = first.schedule.starts_at_ms.max(self.now_ms);
        let end_ms = program_day::start_ms(&catalog.time_zone(self.venue), date.tomorrow().ok()?)?;
        Some(ProgramDay { date, span_ms: start_ms..end_ms.max(start_ms + 1) })
    }
}
