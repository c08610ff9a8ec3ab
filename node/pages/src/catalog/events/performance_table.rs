//! Table rows for an event's performances: one page of them, or all of them streamed.

use std::ops::ControlFlow;
use std::sync::Arc;

use askama::Template;
use axum::response::Response;
use futures_util::TryStreamExt as _;
use jiff::tz::TimeZone;
use marquee_formats::datetime;
use marquee_http::App;
use marquee_http::responses::streaming;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{EventId, PerformanceId};
use marquee_services::problem::Problem;
use marquee_services::reports::figures::SeatStatusCounts;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Performance;
use marquee_state::organizations::{Grant, Resource};
use marquee_texts::FormattedTime;
use marquee_views::catalog::display_text::format_venue_and_hall;

use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::{Badge, OccupancyBar, performance_badge};
use crate::catalog::sale_state::SaleState;
use crate::site::page_context::{PageContext, PageLayout, render_template};

/// Performances per page, and per batch when streaming.
pub(super) const ROWS_PER_PAGE: usize = 50;

/// Status filter for performances.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum StatusFilter {
    Coming,
    OnSale,
    Cancelled,
    Over,
    All,
}

/// A batch of rows without the surrounding page.
#[derive(Template)]
#[template(path = "catalog/staff/dates.html")]
struct RowsFragment<'v> {
    frame: &'v PageLayout,
    has_several: bool,
    rows: Vec<PerformanceRow>,
}

pub(super) struct PerformanceRow {
    pub(crate) id: String,
    pub(crate) href: String,
    pub(crate) when: FormattedTime,
    pub(crate) place: String,
    pub(crate) status: Badge,
    pub(crate) bar: OccupancyBar,
    pub(crate) prices: String,
    pub(super) orders_href: String,
    pub(crate) edit_href: String,
}

impl StatusFilter {
    pub(crate) const ALL: [Self; 5] = [Self::Coming, Self::OnSale, Self::Cancelled, Self::Over, Self::All];

    pub(super) const fn query_value(self) -> &'static str {
        match self {
            Self::Coming => "coming",
            Self::OnSale => "on-sale",
            Self::Cancelled => "cancelled",
            Self::Over => "over",
            Self::All => "all",
        }
    }

    pub(super) fn from_query_value(word: &str) -> Self {
        Self::ALL.into_iter().find(|shown| shown.query_value() == word).unwrap_or(Self::Coming)
    }

    /// Returns the translated label.
    pub(crate) fn label(self, localizer: &Localizer) -> String {
        match self {
            Self::Coming => localizer.t("org-show-coming"),
            Self::OnSale => localizer.t("org-show-on-sale"),
            Self::Cancelled => localizer.t("org-show-cancelled"),
            Self::Over => localizer.t("org-show-over"),
            Self::All => localizer.t("org-show-all"),
        }
    }

    fn matches(self, app: &App, performance: &Performance, now_ms: u64) -> bool {
        let schedule = performance.schedule;
        let takes_place = performance.status == PerformanceStatus::Scheduled;
        match self {
            Self::Coming | Self::All => true,
            Self::OnSale => matches!(
                SaleState::of(app, performance, false, now_ms),
                SaleState::OnSale | SaleState::BoxOffice
            ),
            Self::Cancelled => !takes_place,
            Self::Over => schedule.starts_at_ms < now_ms,
        }
    }

    /// Returns the default start of the time range for this filter.
    pub(super) const fn default_start_ms(self, now_ms: u64) -> u64 {
        match self {
            Self::Coming | Self::OnSale => now_ms,
            Self::Cancelled | Self::Over | Self::All => 0,
        }
    }
}

/// Selects performances of an event.
pub(super) struct PerformanceSelector {
    pub(crate) event: EventId,
    pub(crate) shown: StatusFilter,
    pub(super) from_ms: u64,
    pub(crate) after: Option<(u64, PerformanceId)>,
    pub(crate) now_ms: u64,
}

/// Parses a day and returns its start in the time zone of the event's first venue.
pub(crate) fn parse_day_start(catalog: &CatalogIndex, event: EventId, text: &str) -> Result<Option<u64>, ()> {
    if text.trim().is_empty() {
        return Ok(None);
    }
    let day = datetime::parse_date(text, None).map_err(|_no_day| ())?;
    let first = catalog.performances_of(event).next();
    let zone = first.map_or(TimeZone::UTC, |first| catalog.time_zone(first.venue));
    let at = zone.to_timestamp(day.at(0, 0, 0, 0)).map_err(|_too_far| ())?;
    Ok(Some(u64::try_from(at.as_millisecond()).unwrap_or(0)))
}

/// Returns up to `most` performances at the member's venues in start order, and whether more follow.
pub(super) fn select_performances(
    app: &App,
    catalog: &CatalogIndex,
    grant: &Grant,
    wanted: &PerformanceSelector,
    most: usize,
) -> (Vec<Arc<Performance>>, bool) {
    let PerformanceSelector { event, shown, from_ms, after, now_ms } = *wanted;
    let begin = after.map_or(from_ms, |(start, _)| start.max(from_ms));
    // A list from now on begins with the performances that have started and are still on sale.
    let started = catalog
        .listed_showtimes(event, now_ms)
        .take_while(|performance| from_ms == now_ms && performance.schedule.starts_at_ms < now_ms);
    let dates = started.chain(catalog.upcoming_for_event(event, begin));
    let dates = dates.skip_while(|performance| {
        after.is_some_and(|after| (performance.schedule.starts_at_ms, performance.id) <= after)
    });
    let mut found = Vec::new();
    let walked = dates
        .take_while(|performance| shown != StatusFilter::Over || shown.matches(app, performance, now_ms));
    let walked = walked
        .filter(|performance| grant.is_within_venue_limit(catalog, Resource::Performance(performance.id)));
    let walked =
        walked.filter(|performance| shown.matches(app, performance, now_ms)).try_for_each(|performance| {
            if found.len() == most {
                return ControlFlow::Break(());
            }
            found.push(Arc::clone(performance));
            ControlFlow::Continue(())
        });
    (found, walked.is_break())
}

/// Builds the rows, including seat counts.
pub(super) async fn build_rows(
    app: &App,
    localizer: &Localizer,
    performances: &[Arc<Performance>],
) -> Result<Vec<PerformanceRow>, Problem> {
    let ids: Vec<_> = performances.iter().map(|performance| performance.id).collect();
    let counts = app.selling.fetch_seat_counts(&ids).await?;
    let catalog = app.replica.catalog_cache().read();
    let rows = performances.iter().zip(counts);
    Ok(rows
        .map(|(performance, counts)| PerformanceRow::new(app, &catalog, localizer, performance, counts))
        .collect())
}

/// Streams a page with all the given performances.
pub(super) fn stream_all_rows(
    page_context: &PageContext,
    page: &impl Template,
    frame: PageLayout,
    performances: Vec<Arc<Performance>>,
) -> Result<Response, Problem> {
    let app = page_context.app.clone();
    let localizer = Localizer::new(page_context);
    let batches = streaming::stream_batches(performances, ROWS_PER_PAGE).and_then(move |batch| {
        let app = app.clone();
        async move { build_rows(&app, &localizer, &batch).await }
    });
    let write = move |rows: Vec<PerformanceRow>| {
        render_template(&RowsFragment { frame: &frame, has_several: true, rows })
    };
    page_context.render_streamed(page, batches, write)
}

impl PerformanceRow {
    fn new(
        app: &App,
        catalog: &CatalogIndex,
        localizer: &Localizer,
        performance: &Performance,
        counts: Option<SeatStatusCounts>,
    ) -> Self {
        let venue = catalog.venue(performance.venue).map_or("", |venue| venue.facts.name.as_str());
        let hall = catalog.hall(performance.hall).map_or("", |hall| hall.name.as_str());
        let here = format!("/organizer/performances/{}", performance.id);
        let amounts = performance.sale.prices.iter().map(|price| price.amount);
        Self {
            id: performance.id.to_string(),
            when: localizer
                .format_time(performance.schedule.starts_at_ms, &catalog.time_zone(performance.venue)),
            place: format_venue_and_hall(venue, hall),
            status: performance_badge(
                app,
                localizer,
                performance,
                counts,
                catalog.draft(performance.event).is_some(),
            ),
            bar: OccupancyBar::new(localizer, counts),
            prices: localizer.format_price_range(amounts, performance.sale.currency),
            orders_href: format!("{here}/orders"),
            edit_href: format!("{here}/edit"),
            href: here,
        }
    }
}
