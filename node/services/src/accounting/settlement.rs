//! Selecting, summing and closing the periods of a seller's [books].

use jiff::civil::Date;
use jiff::tz::TimeZone;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::accounting::AccountingPeriod;
use marquee_ledger::{OrganizationId, RequestKey, VenueId};
use marquee_state::organizations::{Denial, Grant, Permission, Resource};

use crate::accounting::books;
use crate::accounting::books::{Books, VenueBooks};
use crate::accounting::queries::book_sums::BookSums;
use crate::payments::comparison_job::{ComparisonProgress, compare_or_resume};
use crate::payments::settlement::{ComparisonError, GatewayComparison};
use crate::reports::params::{ReportPeriod, invalid_param, non_empty_param, time_of_days};
use crate::{NodeServices, Problem, RequestContext};

/// A settlement report before it is formatted.
#[derive(Debug)]
pub struct Settlement {
    /// The sums of the venues that responded.
    pub totals: BookSums,
    /// The venues that did not respond.
    pub unreachable: Vec<(VenueBooks, Failure)>,
    /// The comparison with the gateway for the venues that responded, if it was requested.
    pub comparison: Option<Result<GatewayComparison, ComparisonError>>,
    /// Set if the comparison runs or ran in the background. Until it has finished, `comparison` is an error.
    pub comparison_job: Option<ComparisonProgress>,
}

impl Settlement {
    /// Reads the report.
    #[compile_once]
    pub async fn load(node: &dyn NodeServices, mut books: Books, compares: bool) -> Self {
        let (totals, unreachable) = books.sums().await;
        books.venues.retain(|venue| unreachable.iter().all(|(missing, _failure)| missing.id != venue.id));
        let mut comparison = None;
        let mut comparison_job = None;
        if compares {
            let (compared, job) = compare_or_resume(node, &books).await;
            if let (Err(error), None) = (&compared, &job) {
                tracing::warn!(%error, "failed to compare a settlement report with the gateway; the report omits the comparison");
            }
            comparison = Some(compared);
            comparison_job = job;
        }
        Self { totals, unreachable, comparison, comparison_job }
    }
}

/// Returns an organization's books at one venue, or at all of the caller's venues.
///
/// # Errors
/// `invalid-query` or `not-found` for the venue, or if the caller may not view sales.
pub fn open_books(
    context: &RequestContext,
    organization: OrganizationId,
    venue_id: &Option<String>,
) -> Result<Books, Problem> {
    let grant = context.authorize(Permission::ViewSales, Resource::AnyVenueOf(organization))?;
    granted_books(context.node(), &grant, venue_id)
}

/// Returns the caller's books at the chosen venue, or at all venues.
pub(crate) fn granted_books(
    node: &dyn NodeServices,
    grant: &Grant,
    venue_id: &Option<String>,
) -> Result<Books, Problem> {
    let mut books = Books::new(node.replica(), grant);
    if let Some(text) = non_empty_param(venue_id) {
        let id = text.parse::<VenueId>().map_err(|error| invalid_param("venue_id", &error.to_string()))?;
        books.venues.retain(|venue| venue.id == id);
        if books.venues.is_empty() {
            return Err(Problem::not_found("venue"));
        }
    }
    Ok(books)
}

/// Limits `books` to the chosen period, or else to `days` in each venue's time zone. Returns the first and last day.
///
/// # Errors
/// If a parameter is invalid, the period does not exist, or its venue does not respond.
#[compile_once]
pub async fn select_period(
    books: &mut Books,
    period: &Option<String>,
    days: &ReportPeriod,
) -> Result<(Date, Date), Problem> {
    let zone = books.venues.first().map_or(TimeZone::UTC, |venue| venue.zone.clone());
    let (from, to) = days.days(&zone, books.replica.clock_ms())?;
    let Some(text) = non_empty_param(period) else {
        books.venues.iter_mut().for_each(|venue| venue.time = time_of_days(from, to, &venue.zone));
        return Ok((from, to));
    };
    let last_entry = text.parse::<u64>().map_err(|error| invalid_param("period", &error.to_string()))?;
    if books.venues.len() != 1 {
        return Err(Problem::not_found("period").detail("a period belongs to one venue: set venue_id"));
    }
    let found = books.periods(books.venues[0].id, last_entry, 1).await?.pop();
    let period = found.filter(|period| period.last_entry == last_entry);
    let period = period.ok_or_else(|| Problem::not_found("period"))?;
    let days = period_days(&period);
    let venue = &mut books.venues[0];
    venue.zone = period_zone(&period);
    venue.time = period.from_ms..period.until_ms;
    venue.period = Some(period);
    Ok(days)
}

/// Closes a period on the venue's home node: that of `seller` if it is a guest there, and otherwise the owner's.
///
/// # Errors
/// If the caller may not close the venue's periods, the day is invalid, or there is nothing to close.
#[compile_once]
pub async fn close_period(
    context: &RequestContext,
    key: Option<RequestKey>,
    venue: VenueId,
    seller: Option<OrganizationId>,
    through: Option<&str>,
    last_entry: Option<u64>,
) -> Result<AccountingPeriod, Problem> {
    let owner = Resource::Venue(venue).organization(&context.replica().catalog_cache().read());
    let guest = seller.filter(|seller| {
        owner != Some(*seller) && books::selling_venues(context.replica(), *seller).contains(&venue)
    });
    let grant = context
        .authorize(Permission::SettleBalances, guest.map_or(Resource::Venue(venue), Resource::AnyVenueOf))?;
    if !grant.covers(grant.organization.owner(), Some(venue.partition())) {
        return Err(Denial::Venue.into());
    }
    let through = through.map(str::parse::<Date>).transpose();
    let through =
        through.map_err(|_invalid| Problem::invalid("/through", "enter a date such as 2026-11-30"))?;
    let zone = context.replica().catalog_cache().read().time_zone(venue);
    let until_ms = through.map(|day| time_of_days(day, day, &zone).end);
    Ok(books::close_seller_period(context.replica(), key, venue, guest, until_ms, last_entry, grant.account)
        .await?)
}

/// Returns the first and last day of a period.
#[must_use]
pub fn period_days(period: &AccountingPeriod) -> (Date, Date) {
    let zone = period_zone(period);
    (local_date(period.from_ms, &zone), local_date(period.until_ms.saturating_sub(1), &zone))
}

/// Returns the day of a time in Unix milliseconds.
#[must_use]
pub fn local_date(at_ms: u64, zone: &TimeZone) -> Date {
    zone.to_datetime(jiff::Timestamp::from_millisecond(at_ms as i64).unwrap_or(jiff::Timestamp::MAX)).date()
}

fn period_zone(period: &AccountingPeriod) -> TimeZone {
    TimeZone::get(&period.time_zone).unwrap_or(TimeZone::UTC)
}
