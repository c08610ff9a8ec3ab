//! The dashboard's performances of today, and its sales of today and the last seven days. Each venue's
//! time zone decides which day is today: the program day for performances, and the calendar day for sales.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use marquee_cluster::queries::indexed::{Gaps, Selection};
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::reports::sales_totals::{Day, DaySales};
use marquee_ledger::{Currency, PerformanceId, VenueId};
use marquee_services::problem::Problem;
use marquee_services::reports::analysis::add_daily_sales;
use marquee_services::reports::queries::dashboard::AdmissionsQuery;
use marquee_services::reports::queries::sales_statistics::DayRange;
use marquee_services::reports::queries::totals::SalesReportQuery;
use marquee_services::reports::scope::{OrganizerScope, latest_performances};
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::program_day;
use marquee_state::organizations::{Permission, Resource};
use marquee_state::partition::Partition;

use super::dashboard::{UpcomingPerformanceRow, performance_row};
use crate::back_office::access::OrganizerContext;
use crate::back_office::localizer::Localizer;
use crate::box_office::settings::StaffLinks;
use crate::reports::analytics::current_day;

/// How long the dashboard waits for a query.
const QUERY_TIMEOUT: Duration = Duration::from_secs(3);
/// Today's performances per page.
const ROWS_MAX: usize = 50;
/// A performance that starts further from now than this is not today in any time zone.
const LONGEST_DAY_MS: u64 = 26 * 3_600_000;

pub(super) struct TodayRow {
    pub(crate) title: String,
    pub(super) line: UpcomingPerformanceRow,
    /// `None` if it is unknown, or hidden from the member.
    pub(crate) admitted: Option<String>,
    /// The venue's box office, if the member may work there.
    pub(crate) office: Option<StaffLinks>,
}

/// Sales after refunds in one period.
pub(super) struct PeriodSales {
    pub(crate) amount: String,
    pub(crate) tickets: String,
}

pub(super) struct RecentSales {
    pub(super) today: PeriodSales,
    pub(crate) week: PeriodSales,
    /// Whether some performances are missing from the sums.
    pub(crate) is_partial: bool,
}

/// Returns the result of a query, or `None` if it fails or is slow.
pub(super) async fn if_prompt<T, E>(query: impl Future<Output = Result<T, E>>) -> Option<T> {
    tokio::time::timeout(QUERY_TIMEOUT, Box::pin(query)).await.ok()?.ok()
}

/// Returns the date at a venue at a given time.
fn local_day(organizer: &OrganizerContext, venue: VenueId, at_ms: u64) -> Day {
    current_day(at_ms, &organizer.app.replica.catalog_cache().read().time_zone(venue))
}

/// Returns a page of the published performances that take place today, and the first one of the next page.
fn select_performances(organizer: &OrganizerContext, skip: usize) -> Vec<Arc<Performance>> {
    let catalog = organizer.app.replica.catalog_cache().read();
    let now_ms = organizer.localizer.now_ms();
    let window = now_ms.saturating_sub(LONGEST_DAY_MS)..now_ms + LONGEST_DAY_MS;
    let candidates: Vec<_> = if organizer.is_operator() {
        catalog.schedule(window).collect()
    } else {
        catalog.organization_schedule(organizer.grant.organization, window).collect()
    };
    let today = candidates.into_iter().filter(|performance| {
        let venue = performance.venue;
        let starts_ms = performance.schedule.starts_at_ms;
        let zone = catalog.time_zone(venue);
        let owner = catalog.event(performance.event).map(|event| event.stamp.owner);
        performance.status == PerformanceStatus::Scheduled
            && owner.is_some_and(|owner| organizer.grant.covers(owner, Some(venue.partition())))
            && program_day::at(&zone, starts_ms) == program_day::at(&zone, now_ms)
    });
    today.skip(skip).take(ROWS_MAX + 1).cloned().collect()
}

/// Returns a page of today's performances, and whether more follow.
pub(super) async fn list_performances(
    organizer: &OrganizerContext,
    skip: usize,
) -> Result<(Vec<TodayRow>, bool), Problem> {
    let app = &organizer.app;
    let mut shown = select_performances(organizer, skip);
    let has_more = shown.len() > ROWS_MAX;
    shown.truncate(ROWS_MAX);
    let ids: Vec<PerformanceId> = shown.iter().map(|performance| performance.id).collect();
    let admitted = count_admitted(organizer, &ids).await;
    let counts = app.selling.fetch_seat_counts(&ids).await?;
    let mut rows = Vec::with_capacity(shown.len());
    for (performance, counts) in shown.iter().zip(counts) {
        let event = app.replica.catalog_cache().read().event_or_draft(performance.event).cloned();
        rows.push(TodayRow {
            title: event.map(|event| event.facts.title.clone()).unwrap_or_default(),
            line: performance_row(organizer, performance, counts),
            office: organizer
                .is_allowed(Permission::ManageBoxOffice, Resource::Venue(performance.venue))
                .then(|| StaffLinks::new(app, performance.venue)),
            admitted: admitted
                .get(&performance.id)
                .map(|&count| organizer.localizer.count("dashboard-admitted", count.into())),
        });
    }
    Ok((rows, has_more))
}

/// Sends one query to each group, and leaves out the performances of those that do not respond.
async fn count_admitted(organizer: &OrganizerContext, ids: &[PerformanceId]) -> BTreeMap<PerformanceId, u32> {
    let replica = &organizer.app.replica;
    let mut groups = BTreeMap::<_, Vec<PerformanceId>>::new();
    for id in ids {
        let venue = id.partition();
        if organizer.grant.has(Permission::ViewSales) {
            groups
                .entry(replica.context().owning_group(Partition::Venue(venue), replica.id()))
                .or_default()
                .push(*id);
        }
    }
    let mut queries = Vec::new();
    for (group, performances) in &groups {
        queries.push(if_prompt(replica.context().query(*group, AdmissionsQuery(performances.clone()))));
    }
    let answers = join_all(queries).await;
    let mut admitted = BTreeMap::new();
    for (performances, counts) in groups.into_values().zip(answers) {
        admitted.extend(performances.into_iter().zip(counts.unwrap_or_default()));
    }
    admitted
}

/// Returns the last performance's currency, and the member's venues by their current date. Returns `None` if there is
/// no performance, or the member may not see sales.
fn select_venues(organizer: &OrganizerContext) -> Option<(Currency, Vec<(Day, Selection)>)> {
    let grant = Some(&organizer.grant).filter(|grant| grant.has(Permission::ViewSales))?;
    let catalog = organizer.app.replica.catalog_cache().read();
    let (scope, venues): (_, Vec<_>) = if organizer.is_operator() {
        (OrganizerScope::All, catalog.venues_all().collect())
    } else {
        (OrganizerScope::Of(grant.organization.owner()), catalog.seller_venues(grant.organization).collect())
    };
    let selection = scope.selection_for(grant, &catalog);
    let currency = latest_performances(&catalog, &selection, None).next()?.sale.currency;
    let mut days = BTreeMap::<Day, Vec<u32>>::new();
    for venue in venues {
        let number = venue.id.partition();
        if selection.venues.binary_search(&number).is_ok() {
            days.entry(local_day(organizer, venue.id, organizer.localizer.now_ms()))
                .or_default()
                .push(number);
        }
    }
    Some((
        currency,
        days.into_iter().map(|(day, venues)| (day, Selection::new(selection.seller, venues))).collect(),
    ))
}

pub(super) async fn sum_recent_sales(organizer: &OrganizerContext) -> (Option<RecentSales>, Gaps) {
    let mut gaps = Gaps::default();
    let Some((default_currency, selections)) = select_venues(organizer) else { return (None, gaps) };
    let mut queries = Vec::new();
    for (day, selection) in &selections {
        let query = SalesReportQuery::days_only(DayRange { from: day.saturating_sub(6), until: *day });
        queries.push(organizer.app.selling.sales_report(selection, query));
    }
    let reports = join_all(queries).await;
    let mut today = BTreeMap::new();
    let mut week = BTreeMap::new();
    let mut has_uncounted = false;
    for ((day, _selection), (analysis, report_gaps)) in selections.iter().zip(reports) {
        gaps.merge(report_gaps);
        has_uncounted |= analysis.total.uncounted > 0;
        for (currency, sales) in &analysis.total.sales {
            add_daily_sales(today.entry(*currency).or_default(), sales.days.get(day).into_iter());
            add_daily_sales(week.entry(*currency).or_default(), sales.days.values());
        }
    }
    let sales = RecentSales {
        today: PeriodSales::new(&organizer.localizer, &today, default_currency),
        week: PeriodSales::new(&organizer.localizer, &week, default_currency),
        is_partial: has_uncounted || !gaps.is_empty(),
    };
    (Some(sales), gaps)
}

impl PeriodSales {
    fn new(localizer: &Localizer, sums: &BTreeMap<Currency, DaySales>, default_currency: Currency) -> Self {
        let nonzero = sums.iter().filter(|(_currency, sum)| sum.sold != sum.refunded);
        let amounts: Vec<String> = nonzero
            .map(|(currency, sum)| localizer.format_money(sum.sold - sum.refunded, *currency))
            .collect();
        let tickets: i64 = sums.values().map(|sum| sum.tickets - sum.cancelled).sum();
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
