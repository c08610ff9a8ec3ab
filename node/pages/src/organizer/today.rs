//! The dashboard's performances of today, and its sales of today and the last seven days. Each venue is queried
//! separately, because it has its own time zone and its home node may be unreachable.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use marquee_cluster::queries::dashboard::AdmissionsQuery;
use marquee_cluster::reports::sales::DayRange;
use marquee_http::Problem;
use marquee_ledger::sales_totals::{Day, DaySales};
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{Currency, OfficeId, PerformanceId, VenueId, levels};
use marquee_services::office::office_level;
use marquee_services::selling::reports::analysis::add_daily_sales;
use marquee_services::selling::reports::scope::OrganizerScope;
use marquee_state::catalog::entity::Performance;
use marquee_state::organizations::Permission;

use super::access::OrganizerContext;
use super::analytics::current_day;
use super::dashboard::{UpcomingPerformanceRow, performance_row};
use super::localizer::Localizer;

/// How long the dashboard waits for a query.
const QUERY_TIMEOUT: Duration = Duration::from_millis(400);
/// Limits on the venues that are queried, the performances whose sales are summed, and the rows per page.
const VENUES_MAX: usize = 50;
const PERFORMANCES_MAX: usize = 5_000;
const ROWS_MAX: usize = 50;
/// A performance that starts further from now than this is not today in any time zone.
const LONGEST_DAY_MS: u64 = 26 * 3_600_000;

pub(super) struct TodayRow {
    pub(super) title: String,
    pub(super) line: UpcomingPerformanceRow,
    /// `None` if it is unknown, or hidden from the member.
    pub(super) admitted: Option<String>,
}

/// Sales after refunds in one period.
pub(super) struct PeriodSales {
    pub(super) amount: String,
    pub(super) tickets: String,
}

pub(super) struct RecentSales {
    pub(super) today: PeriodSales,
    pub(super) week: PeriodSales,
    /// Whether some performances are missing from the sums.
    pub(super) is_partial: bool,
}

/// Returns the result of a query, or `None` if it fails or is slow.
pub(super) async fn if_prompt<T, E>(query: impl Future<Output = Result<T, E>>) -> Option<T> {
    tokio::time::timeout(QUERY_TIMEOUT, Box::pin(query)).await.ok()?.ok()
}

/// Returns the published performances that the member may see, by start time.
pub(super) fn own_performances(organizer: &OrganizerContext) -> Vec<Arc<Performance>> {
    let owner = organizer.grant.organization.owner();
    let scope = if organizer.is_operator() { OrganizerScope::All } else { OrganizerScope::Of(owner) };
    let mut all = scope.performances_for(
        &organizer.grant,
        &organizer.page_context.app.replica.catalog_cache().read(),
        None,
    );
    all.sort_unstable_by_key(|performance| (performance.schedule.starts_at_ms, performance.id));
    all
}

/// Returns the date at a venue at a given time.
fn local_day(organizer: &OrganizerContext, venue: VenueId, at_ms: u64) -> Day {
    current_day(at_ms, &organizer.page_context.app.replica.catalog_cache().read().time_zone(venue))
}

/// Returns a page of the published performances that take place today, and the first one of the next page.
fn select_performances(organizer: &OrganizerContext, skip: usize) -> Vec<Arc<Performance>> {
    let (catalog, now_ms) =
        (organizer.page_context.app.replica.catalog_cache().read(), organizer.localizer.now_ms());
    let window = now_ms.saturating_sub(LONGEST_DAY_MS)..now_ms + LONGEST_DAY_MS;
    let candidates: Vec<_> = if organizer.is_operator() {
        catalog.schedule(window).collect()
    } else {
        catalog.organization_schedule(organizer.grant.organization, window).collect()
    };
    let today = candidates.into_iter().filter(|performance| {
        let (venue, starts_ms) = (performance.venue, performance.schedule.starts_at_ms);
        let owner = catalog.event(performance.event).map(|event| event.stamp.owner);
        performance.status == PerformanceStatus::Scheduled
            && owner.is_some_and(|owner| organizer.grant.covers(owner, Some(venue.partition())))
            && local_day(organizer, venue, starts_ms) == local_day(organizer, venue, now_ms)
    });
    today.skip(skip).take(ROWS_MAX + 1).cloned().collect()
}

/// Returns a page of today's performances, and whether more follow.
pub(super) async fn list_performances(
    organizer: &OrganizerContext,
    skip: usize,
) -> Result<(Vec<TodayRow>, bool), Problem> {
    let app = &organizer.page_context.app;
    let mut shown = select_performances(organizer, skip);
    let has_more = shown.len() > ROWS_MAX;
    shown.truncate(ROWS_MAX);
    let ids: Vec<PerformanceId> = shown.iter().map(|performance| performance.id).collect();
    let admitted = join_all(ids.iter().map(|id| count_admitted(organizer, *id))).await;
    let counts = app.selling.fetch_seat_counts(&ids).await?;
    let mut rows = Vec::with_capacity(shown.len());
    for ((performance, counts), admitted) in shown.iter().zip(counts).zip(admitted) {
        let event = app.replica.catalog_cache().read().event_or_draft(performance.event).cloned();
        rows.push(TodayRow {
            title: event.map(|event| event.facts.title.clone()).unwrap_or_default(),
            line: performance_row(organizer, performance, counts),
            admitted: admitted.map(|count| organizer.localizer.count("dashboard-admitted", count.into())),
        });
    }
    Ok((rows, has_more))
}

async fn count_admitted(organizer: &OrganizerContext, id: PerformanceId) -> Option<u32> {
    let (replica, venue) = (&organizer.page_context.app.replica, id.partition());
    if !organizer.grant.has(Permission::ViewSales)
        || office_level(replica, OfficeId::for_venue(venue)) < levels::ORGANIZATIONS
    {
        return None;
    }
    let query = AdmissionsQuery(vec![id]);
    if_prompt(replica.context().query_venue(replica.id(), venue, &query)).await?.pop()
}

/// Sums the sales of the latest performances. Returns `None` if there are none, or the member may not see sales.
pub(super) async fn sum_recent_sales(
    organizer: &OrganizerContext,
    own: &[Arc<Performance>],
) -> Option<RecentSales> {
    if !organizer.grant.has(Permission::ViewSales) {
        return None;
    }
    let default_currency = own.last()?.sale.currency;
    let mut venues: BTreeMap<VenueId, Vec<Arc<Performance>>> = BTreeMap::new();
    for performance in own.iter().rev().take(PERFORMANCES_MAX) {
        venues.entry(performance.venue).or_default().push(Arc::clone(performance));
    }
    let mut is_partial = own.len() > PERFORMANCES_MAX || venues.len() > VENUES_MAX;
    let (mut days, mut queries) = (Vec::new(), Vec::new());
    for (venue, performances) in venues.iter().take(VENUES_MAX) {
        let day = local_day(organizer, *venue, organizer.localizer.now_ms());
        let period = DayRange { from: day.saturating_sub(6), until: day };
        days.push(day);
        queries.push(if_prompt(organizer.page_context.app.selling.analyze_sales(performances, period)));
    }
    let analyses = join_all(queries).await;
    let (mut today, mut week) = (BTreeMap::new(), BTreeMap::new());
    for (day, analysis) in days.into_iter().zip(analyses) {
        is_partial |= analysis.as_ref().is_none_or(|analysis| analysis.total.uncounted > 0);
        let Some(analysis) = analysis else { continue };
        for (currency, sales) in &analysis.total.sales {
            add_daily_sales(today.entry(*currency).or_default(), sales.days.get(&day).into_iter());
            add_daily_sales(week.entry(*currency).or_default(), sales.days.values());
        }
    }
    Some(RecentSales {
        today: PeriodSales::new(&organizer.localizer, &today, default_currency),
        week: PeriodSales::new(&organizer.localizer, &week, default_currency),
        is_partial,
    })
}

impl PeriodSales {
    fn new(localizer: &Localizer, sums: &BTreeMap<Currency, DaySales>, default_currency: Currency) -> Self {
        let nonzero = sums.iter().filter(|(_currency, sum)| sum.sold != sum.refunded);
        let amounts: Vec<String> = nonzero
            .map(|(currency, sum)| localizer.format_money(sum.sold - sum.refunded, *currency))
            .collect();
        let tickets: i64 = sums.values().map(|sum| sum.tickets).sum();
        Self {
            amount: if amounts.is_empty() {
                localizer.format_money(0, default_currency)
            } else {
                amounts.join(" + ")
            },
            tickets: match u64::try_from(tickets) {
                Ok(count) => localizer.count("org-tickets", count),
                Err(_negative) => localizer.with("org-tickets", "count", &localizer.format_signed(tickets)),
            },
        }
    }
}
