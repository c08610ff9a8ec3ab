//! Attendance and no-shows by performance. The report uses the ledger's counts, and reads only the orders with a ticket
//! that was returned after its entry. For a performance with a scan conflict, it reads each scanned order once.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use marquee_cluster::queries::indexed::{Gaps, Selection};
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::reports::sales_totals::Day;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::program_day;
use marquee_state::sales_index::views::campaigns::CampaignSubject;

use super::analysis::date_to_day;
use crate::reports::queries::attendance::AttendanceQuery;
use crate::reports::queries::sales_statistics::DayRange;

/// Maximum number of performances in a report.
pub const PERFORMANCES_MAX: usize = 20_000;
const DAY_MS: u64 = 86_400_000;

/// The attendance of the performances that have started or have admitted somebody, latest first.
#[derive(Debug)]
pub struct AttendanceReport {
    /// One row per performance.
    pub rows: Vec<PerformanceAttendance>,
    /// Whether a limit left out earlier performances of the period.
    pub is_truncated: bool,
    /// The venues that did not respond.
    pub gaps: Gaps,
}

/// The attendance of one performance.
#[derive(Debug)]
pub struct PerformanceAttendance {
    /// The performance.
    pub performance: Arc<Performance>,
    /// The event's title.
    pub title: String,
    /// The venue's time zone.
    pub zone: TimeZone,
    /// Number of valid tickets.
    pub tickets: u32,
    /// Number of tickets that were checked in.
    pub admitted: u32,
    /// Number of valid tickets that were not checked in. `None` before the end, and if no ticket was scanned.
    pub no_shows: Option<u32>,
}

/// Returns the attendance of a subject's performances that start in `period`, on at most the latest `days_max` days that
/// have any. A single performance is reported regardless of the period. The caller must have authorized `selection`.
#[compile_once]
pub async fn attendance_report(
    replica: &Replica,
    selection: &Selection,
    subject: CampaignSubject,
    period: DayRange,
    days_max: usize,
) -> AttendanceReport {
    let now_ms = replica.now_ms();
    let mut performances = Vec::new();
    let mut is_truncated = false;
    {
        let catalog = replica.catalog_cache().read();
        let mut days = BTreeSet::new();
        for (day, performance) in latest_first(&catalog, selection, subject, period, now_ms) {
            days.insert(day);
            is_truncated = days.len() > days_max || performances.len() == PERFORMANCES_MAX;
            if is_truncated {
                break;
            }
            performances.push(Arc::clone(performance));
        }
    }
    let ids: Vec<_> = performances.iter().map(|performance| performance.id).collect();
    let venues = Selection::new(selection.seller, ids.iter().map(|id| id.partition()));
    let (answers, mut gaps) = replica.query_index(&venues, AttendanceQuery::new(ids)).await;
    // The counts do not come from the sales index.
    gaps.is_indexing = false;
    let counts: BTreeMap<_, _> = answers.into_iter().flatten().collect();
    let catalog = replica.catalog_cache().read();
    let rows = performances.into_iter().filter_map(|performance| {
        let count = counts.get(&performance.id)?;
        let zone = catalog.time_zone(performance.venue);
        let has_no_shows = count.admitted > 0 && end_ms(&performance, &zone) <= now_ms;
        (count.admitted > 0 || performance.schedule.starts_at_ms <= now_ms).then(|| PerformanceAttendance {
            title: catalog
                .event_or_draft(performance.event)
                .map(|event| event.facts.title.clone())
                .unwrap_or_default(),
            performance,
            zone,
            tickets: count.valid,
            admitted: count.admitted,
            no_shows: has_no_shows.then_some(count.unused),
        })
    });
    AttendanceReport { rows: rows.collect(), is_truncated, gaps }
}

/// Iterates over the performances that may have admitted somebody, each with its day in the venue's time zone.
fn latest_first<'c>(
    catalog: &'c CatalogIndex,
    selection: &'c Selection,
    subject: CampaignSubject,
    period: DayRange,
    now_ms: u64,
) -> impl Iterator<Item = (Day, &'c Arc<Performance>)> {
    // A day's margin on each side covers every time zone, and doors that open early.
    let from_ms = u64::from(period.from).saturating_sub(1) * DAY_MS;
    let until_ms = ((u64::from(period.until) + 2) * DAY_MS).min(now_ms + DAY_MS);
    let starts_ms = from_ms..until_ms.max(from_ms);
    let candidates: Box<dyn Iterator<Item = &'c Arc<Performance>> + 'c> = match (subject, selection.seller) {
        (CampaignSubject::Performance(id), _) => Box::new(catalog.performance_or_draft(id).into_iter()),
        (CampaignSubject::Event(event), _) => Box::new(catalog.event_schedule(event, starts_ms).rev()),
        (_, Some(seller)) => Box::new(catalog.organization_schedule(seller, starts_ms).rev()),
        (_, None) => Box::new(catalog.schedule(starts_ms).rev()),
    };
    let is_single = matches!(subject, CampaignSubject::Performance(_));
    candidates.filter_map(move |performance| {
        let start =
            Timestamp::from_millisecond(i64::try_from(performance.schedule.starts_at_ms).ok()?).ok()?;
        let day = date_to_day(catalog.time_zone(performance.venue).to_datetime(start).date());
        let is_reported = performance.status == PerformanceStatus::Scheduled
            && !performance.is_undated()
            && selection.venues.binary_search(&performance.id.partition()).is_ok()
            && (is_single || (period.from..=period.until).contains(&day));
        is_reported.then_some((day, performance))
    })
}

/// A performance without a duration, such as a club night, ends with its program day.
fn end_ms(performance: &Performance, zone: &TimeZone) -> u64 {
    let schedule = performance.schedule;
    let next_day =
        || program_day::start_ms(zone, program_day::at(zone, schedule.starts_at_ms).tomorrow().ok()?);
    schedule.known_end_ms().or_else(next_day).unwrap_or(u64::MAX)
}
