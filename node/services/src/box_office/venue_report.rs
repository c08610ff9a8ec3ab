//! Reads a venue's box office report for a period, on the venue's home node.

use std::collections::BTreeSet;
use std::ops::Range;

use jiff::civil::Date;
use jiff::tz::TimeZone;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::orders::eligibility::Channel;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, PerformanceId, VenueId};
use marquee_state::organizations::{Permission, Resource};
use marquee_state::sales_index::views::orders::{OrderList, split_recency};
use marquee_state::sales_index::{SalesIndex, View};

use super::reports::{OfficeReport, RECORDS_MAX};
use crate::reports::params::{ReportPeriod, invalid_param, time_of_days};
use crate::{NodeServices, Problem, RequestContext};

/// A box office report with its period.
#[derive(Debug)]
pub struct PeriodReport {
    /// First day of the period.
    pub from: Date,
    /// Last day of the period.
    pub to: Date,
    /// The venue's time zone.
    pub zone: TimeZone,
    /// The figures for the period.
    pub figures: OfficeReport,
}

/// Returns the report to a caller who may see the venue's sales.
///
/// # Errors
/// The reason for a denial, or `invalid-query` if the period is invalid or has too many records.
pub async fn load(
    context: &RequestContext,
    venue: VenueId,
    period: &ReportPeriod,
) -> Result<PeriodReport, Problem> {
    context.authorize(Permission::ViewSales, Resource::Venue(venue))?;
    read(context.node(), venue, period).await
}

#[compile_once]
async fn read(
    node: &dyn NodeServices,
    venue: VenueId,
    period: &ReportPeriod,
) -> Result<PeriodReport, Problem> {
    let zone = {
        let catalog = node.replica().catalog_cache().read();
        catalog.venue(venue).ok_or_else(|| Problem::not_found("venue"))?;
        catalog.time_zone(venue)
    };
    let (from, to) = period.days(&zone, node.replica().clock_ms())?;
    let span = time_of_days(from, to, &zone);
    let replica = node.replica().clone();
    let read = move || read_figures(&replica, venue, &span);
    let figures = tokio::task::spawn_blocking(read).await.map_err(|_stopped| Failure::Stopping)??;
    let figures = figures.ok_or_else(|| {
        let detail = format!("the period has over {RECORDS_MAX} receipts and orders; choose a shorter one");
        invalid_param("from", &detail)
    })?;
    Ok(PeriodReport { from, to, zone, figures })
}

fn read_figures(
    replica: &Replica,
    venue: VenueId,
    time: &Range<u64>,
) -> Result<Option<OfficeReport>, Failure> {
    let snapshot = replica.snapshot()?;
    let number = venue.partition();
    let ledger = snapshot.ledger()?;
    let mut performances = Vec::new();
    if ledger.has_allotments(number)? {
        performances =
            performances_sold_in(&snapshot.sales_index()?, &ledger, number, time)?.unwrap_or_else(|| {
                let catalog = replica.catalog_cache().read();
                catalog.upcoming_at_venue(venue, 0).map(|performance| performance.id).collect()
            });
    }
    let seller_of =
        |id: PerformanceId| Resource::Performance(id).organization(&replica.catalog_cache().read());
    Ok(OfficeReport::read_with(&ledger, number, &seller_of, &performances, time)?)
}

/// Returns at least the performances that a till, branch or reseller sold during `time`, or `None` while the index is
/// incomplete. The journal cannot name them, because free sales have no transaction.
fn performances_sold_in(
    index: &SalesIndex,
    ledger: &Reader<'_>,
    venue: u32,
    time: &Range<u64>,
) -> Result<Option<Vec<PerformanceId>>, FatalError> {
    if !index.covers(&[venue])? {
        return Ok(None);
    }
    let scopes = index.scopes(View::Orders, &[venue], None)?;
    let lists = [Channel::Counter, Channel::Reseller].map(OrderList::Channel);
    let positions = index.newest_orders(&scopes, &lists, time, None, RECORDS_MAX)?;
    if positions.len() >= RECORDS_MAX {
        return index.performances_open_from(venue, time.start);
    }
    let mut performances = BTreeSet::new();
    for position in &positions {
        let (_placed_at_ms, id) = split_recency(position);
        performances.extend(ledger.order(id)?.map(|order| order.performance));
    }
    Ok(Some(performances.into_iter().collect()))
}
