//! Routes for the accounting journal, its periods and the settlement report.

use axum::http::{HeaderMap, StatusCode};
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{
    Access, Id, IdempotencyKey, Json, PagedList, Pagination, Query, selected_organization,
};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::accounting::{AccountingPeriod, Method};
use marquee_ledger::{AccountId, BookingNumber, Currency, OrderId, OrganizationId, VenueId};
use marquee_services::RequestContext;
use marquee_services::accounting::books::{JournalCursor, VenueBooks};
use marquee_services::accounting::queries::book_sums::BookSums;
use marquee_services::accounting::queries::books::{BookEntry, BooksPage};
use marquee_services::accounting::settlement;
use marquee_services::accounting::settlement::{local_date, period_days};
use marquee_services::payments::comparison_job::start_comparison;
use marquee_services::payments::settlement::{ComparisonError, GatewayComparison};
use marquee_services::problem::Problem;
use marquee_services::reports::params::ReportPeriod;
use marquee_views::accounting::params::{BackgroundChoice, GatewayChoice, PeriodChoice, VenueChoice};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::payments::comparison_job::ComparisonJobBody;

/// Maximum number of differing orders in an API response.
const DIFFERENCES_MAX: usize = 1_000;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ACCOUNTING_JOURNAL, api_handler!(list_journal_entries))
        .api_route(&routes::ACCOUNTING_SETTLEMENT, api_handler!(read_settlement_report))
        .api_route(&routes::ACCOUNTING_PERIODS, api_handler!(list_accounting_periods))
        .api_route(&routes::VENUE_PERIODS_POST, api_handler!(close_accounting_period))
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct EntryChoice {
    /// Whether to include the entries without an order, such as payouts, fees and floats. Defaults to false.
    all_entries: Option<bool>,
}

/// The end of the period to close. Without either field, it ends with the journal's last entry.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = PeriodClosing)]
pub(crate) struct PeriodClosingForm {
    /// The period's last day in the venue's time zone, such as `2026-11-30`. It must be over.
    #[schema(value_type = Option<String>, format = Date)]
    pub through: Option<String>,
    /// The number of the period's last entry. If both fields are set, the earlier end applies.
    pub last_entry: Option<u64>,
}

/// One balanced change to the books. Only `all_entries` returns those without an order, whose order fields are empty.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = JournalEntry)]
struct JournalEntryBody {
    /// The venue whose journal has the entry.
    #[schema(value_type = String)]
    venue_id: VenueId,
    /// The entry's number in that journal.
    number: u64,
    /// Time of the entry.
    posted_at: String,
    /// The day on the bank statement, or else the day of the entry, in the venue's time zone.
    value_date: String,
    /// The organization that sells. In a host's books, it can be a guest.
    #[schema(value_type = String)]
    seller_id: OrganizationId,
    /// The kind of change, such as `sale`, `refund` or `payout`; null for an entry from release `a98196b` or earlier.
    cause: Option<&'static str>,
    /// The gateway's id, the reference on a statement, or a reseller's name; may be empty.
    reference: String,
    /// The day of the order's performance, if it is known. In a closed period, it is the one at the closing.
    performance_date: Option<String>,
    /// Time of the original sale, or of the entry if it has no order.
    sold_at: String,
    /// The order.
    booking_id: String,
    /// The order's booking number.
    booking_number: String,
    /// The order's event.
    event_id: String,
    /// The order's performance.
    performance_id: String,
    /// `online`, `box_office`, `branch`, `reseller` or `import`.
    channel: &'static str,
    /// `gateway`, `cash`, `card`, `split`, `bank_transfer`, `invoice`, `reseller`, `paid_elsewhere`, `gift_card` or `credit`.
    payment_method: &'static str,
    /// The gateway's id for the payment; may be empty if no gateway money moved.
    gateway_reference: String,
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    currency: Currency,
    /// The lines, which sum to zero.
    lines: Vec<JournalLineBody>,
}

/// An amount on one account.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = JournalLine)]
struct JournalLineBody {
    /// The account, such as `gateway`, `tickets` or `tax`.
    account: &'static str,
    /// The rate in percent, such as `19`, or else `none` or `not_recorded`.
    tax_rate: String,
    /// Minor units. Debits are positive.
    amount: i64,
}

/// A closed period of a venue's journal.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = AccountingPeriod)]
struct AccountingPeriodBody {
    /// The venue.
    #[schema(value_type = String)]
    venue_id: VenueId,
    /// The number of the first entry.
    first_entry: u64,
    /// The number of the last entry, which identifies the period.
    last_entry: u64,
    /// First day.
    from: String,
    /// Last day.
    to: String,
    /// Time of the closing.
    closed_at: String,
    /// The account or API key that closed the period; null for a guest at the venue.
    #[schema(value_type = Option<String>)]
    closed_by: Option<AccountId>,
}

/// Sums of the journal entries of an organization's events. Amounts are in minor units, such as cents.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SettlementReport)]
struct SettlementReportBody {
    /// First day.
    from: String,
    /// Last day.
    to: String,
    /// Revenue by channel, payment method and tax rate, after cancellations and goodwill refunds.
    sales: Vec<SettlementSalesBody>,
    /// The movements on each account.
    accounts: Vec<SettlementAccountBody>,
    /// The money that buyers paid and got back, by payment method.
    payments: Vec<SettlementPaymentsBody>,
    /// The movements by day, account and tax rate.
    days: Vec<SettlementDayBody>,
    /// Bad debts and forfeited refunds.
    write_offs: Vec<SettlementWriteOffBody>,
    /// Ids of the venues that did not respond. All figures omit them.
    unavailable_venues: Vec<String>,
    /// The comparison with the gateway; null if it was not requested or failed.
    gateway: Option<GatewayComparisonBody>,
    /// Null, or why the comparison failed: `gateway_unavailable`, `venue_unavailable` or `too_many_payments`.
    gateway_error: Option<&'static str>,
    /// Null unless the comparison became a job. Until that is finished, `gateway_error` is `too_many_payments`.
    gateway_job: Option<ComparisonJobBody>,
}

/// Revenue of one channel, payment method and tax rate.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SettlementSales)]
struct SettlementSalesBody {
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    currency: Currency,
    /// As in a journal entry.
    channel: &'static str,
    /// As in a journal entry.
    payment_method: &'static str,
    /// As in a journal line.
    tax_rate: String,
    /// Revenue without tax.
    net: i64,
    /// The tax.
    tax: i64,
    /// `net` plus `tax`.
    gross: i64,
}

/// Buyers' money through one payment method.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SettlementPayments)]
struct SettlementPaymentsBody {
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    currency: Currency,
    /// `gateway`, `cash`, `card`, `bank_transfer`, `reseller`, `paid_elsewhere` or `gift_card`.
    payment_method: &'static str,
    /// The money that arrived.
    received: i64,
    /// Refunds and chargebacks.
    refunded: i64,
    /// `received` minus `refunded`.
    amount: i64,
}

/// One day's movements on one account at one tax rate.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SettlementDay)]
struct SettlementDayBody {
    /// The day in the venue's time zone.
    date: String,
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    currency: Currency,
    /// As in a journal line.
    account: &'static str,
    /// As in a journal line.
    tax_rate: String,
    /// The sum of the debits.
    debit: i64,
    /// The sum of the credits.
    credit: i64,
}

/// The amount that was written off for an order on one day.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SettlementWriteOff)]
struct SettlementWriteOffBody {
    /// The day in the venue's time zone.
    date: String,
    /// The order.
    #[schema(value_type = String)]
    booking_id: OrderId,
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    currency: Currency,
    /// `bad_debts` or `forfeited_refunds`.
    account: &'static str,
    /// The amount with tax. A loss is positive.
    amount: i64,
}

/// The movements on one account.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SettlementAccount)]
struct SettlementAccountBody {
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    currency: Currency,
    /// As in a journal line.
    account: &'static str,
    /// The sum of the debits.
    debit: i64,
    /// The sum of the credits.
    credit: i64,
    /// `debit` minus `credit`.
    balance: i64,
}

/// Payments minus refunds and chargebacks, according to the journal and to the gateway.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = GatewayComparison)]
struct GatewayComparisonBody {
    /// The totals of each currency.
    totals: Vec<GatewayAmountsBody>,
    /// Up to 1,000 orders whose amounts differ, mismatches first.
    differences: Vec<GatewayDifferenceBody>,
    /// Whether more orders differ than `differences` lists. The totals still cover all of them.
    is_truncated: bool,
}

/// The journal's and the gateway's amount.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = GatewayAmounts)]
struct GatewayAmountsBody {
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    currency: Currency,
    /// The journal's amount.
    journal: i64,
    /// The gateway's amount.
    gateway: i64,
    /// `journal` minus `gateway`.
    difference: i64,
}

/// An order whose amounts differ.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = GatewayDifference)]
struct GatewayDifferenceBody {
    /// The order.
    #[schema(value_type = String)]
    booking_id: OrderId,
    /// `timing` if both sides have the same amounts on different days, and otherwise `mismatch`.
    cause: &'static str,
    /// The order's amounts in the selected time.
    amounts: GatewayAmountsBody,
}

/// List journal entries
///
/// Returns the entries of the organization's events, by venue and number. At its own venues, it also returns the
/// money that its box office handled for guests. A page can be short or empty without being the last.
#[utoipa::path(
    get, operation_id = "list_journal_entries", path = routes::ACCOUNTING_JOURNAL.path, tag = "organizing",
    params(VenueChoice, PeriodChoice, ReportPeriod, EntryChoice, Pagination),
    responses((status = 200, description = "A page of entries", body = PagedList<JournalEntryBody>)),
)]
async fn list_journal_entries(
    context: RequestContext,
    Access(grant): Access,
    Query(venue): Query<VenueChoice>,
    Query(period): Query<PeriodChoice>,
    Query(days): Query<ReportPeriod>,
    Query(EntryChoice { all_entries }): Query<EntryChoice>,
    page: Pagination,
) -> Result<axum::Json<PagedList<JournalEntryBody>>, Problem> {
    let mut books = settlement::open_books(&context, grant.organization, &venue.venue_id)?;
    settlement::select_period(&mut books, &period.period, &days).await?;
    let cursor: Option<JournalCursor> = page.decode_cursor()?;
    let Some((venue, found, next)) = books.entries(cursor, page.limit).await? else {
        return Ok(axum::Json(PagedList::new(Vec::new(), None::<JournalCursor>)));
    };
    let entries =
        found.entries.iter().filter(|entry| all_entries == Some(true) || entry.row.order().is_some());
    let items = entries.map(|entry| JournalEntryBody::new(venue, &found, entry));
    Ok(axum::Json(PagedList::new(items.collect(), next)))
}

/// Get a settlement report
///
/// Sums the journal entries of the organization's events by channel, payment method, tax rate and account, and
/// optionally compares them with the payment gateway.
#[utoipa::path(
    get, operation_id = "read_settlement_report", path = routes::ACCOUNTING_SETTLEMENT.path, tag = "organizing",
    params(VenueChoice, PeriodChoice, ReportPeriod, GatewayChoice, BackgroundChoice),
    responses((status = 200, description = "The report", body = SettlementReportBody)),
)]
async fn read_settlement_report(
    context: RequestContext,
    Access(grant): Access,
    Query(venue): Query<VenueChoice>,
    Query(period): Query<PeriodChoice>,
    Query(days): Query<ReportPeriod>,
    Query(GatewayChoice { gateway }): Query<GatewayChoice>,
    Query(choice): Query<BackgroundChoice>,
) -> Result<axum::Json<SettlementReportBody>, Problem> {
    let mut books = settlement::open_books(&context, grant.organization, &venue.venue_id)?;
    let (from, to) = settlement::select_period(&mut books, &period.period, &days).await?;
    if gateway == Some(true) && choice.background == Some(true) {
        start_comparison(context.node(), &books).await?;
    }
    let settlement::Settlement { totals, unreachable, comparison, comparison_job, .. } =
        settlement::Settlement::load(context.node(), books, gateway.unwrap_or(false)).await;
    let sales =
        totals.sales.iter().map(|(&(currency, channel, method, class), amount)| SettlementSalesBody {
            currency,
            channel: method.channel_name(channel),
            payment_method: method.name(),
            tax_rate: class.name(),
            net: amount.net,
            tax: amount.tax,
            gross: amount.net.saturating_add(amount.tax),
        });
    let accounts = totals.accounts().into_iter().map(|((currency, account), sides)| SettlementAccountBody {
        currency,
        account: account.name(),
        debit: sides.debit,
        credit: sides.credit,
        balance: sides.balance(),
    });
    let gateway_error =
        comparison.as_ref().and_then(|compared| compared.as_ref().err()).map(ComparisonError::name);
    Ok(axum::Json(SettlementReportBody {
        from: from.to_string(),
        to: to.to_string(),
        sales: sales.collect(),
        accounts: accounts.collect(),
        payments: payment_bodies(&totals),
        days: day_bodies(&totals),
        write_offs: write_off_bodies(&totals),
        unavailable_venues: unreachable.iter().map(|(venue, _failure)| venue.id.to_string()).collect(),
        gateway: comparison.and_then(Result::ok).map(GatewayComparisonBody::from),
        gateway_error,
        gateway_job: comparison_job.map(ComparisonJobBody::from),
    }))
}

/// List closed accounting periods
///
/// Returns the periods by venue, newest first. A page can be short or empty without being the last.
#[utoipa::path(
    get, operation_id = "list_accounting_periods", path = routes::ACCOUNTING_PERIODS.path, tag = "organizing",
    params(VenueChoice, Pagination),
    responses((status = 200, description = "A page of periods", body = PagedList<AccountingPeriodBody>)),
)]
async fn list_accounting_periods(
    context: RequestContext,
    Access(grant): Access,
    Query(venue): Query<VenueChoice>,
    page: Pagination,
) -> Result<axum::Json<PagedList<AccountingPeriodBody>>, Problem> {
    let books = settlement::open_books(&context, grant.organization, &venue.venue_id)?;
    let cursor: Option<(VenueId, u64)> = page.decode_cursor()?;
    let index = books.venues.partition_point(|venue| cursor.is_some_and(|(id, _last)| venue.id < id));
    let Some(venue) = books.venues.get(index) else {
        return Ok(axum::Json(PagedList::new(Vec::new(), None::<(VenueId, u64)>)));
    };
    let last_entry = cursor.filter(|(id, _last)| *id == venue.id).map_or(u64::MAX, |(_id, last)| last);
    let periods = books.periods(venue.id, last_entry, page.limit + 1).await?;
    let next = match periods.get(page.limit) {
        Some(older) => Some((venue.id, older.last_entry)),
        None => books.venues.get(index + 1).map(|following| (following.id, u64::MAX)),
    };
    let items = periods
        .iter()
        .take(page.limit)
        .map(|period| AccountingPeriodBody::new(venue.id, period, venue.is_own));
    Ok(axum::Json(PagedList::new(items.collect(), next)))
}

/// Close an accounting period
///
/// Closes the organization's open period at the venue, up to a day or an entry. The owner and each guest close their
/// own. A period cannot be reopened, and its export never changes.
/// Fails with `nothing-to-close` if the day is not over or the open period has no such entry.
#[utoipa::path(
    post, operation_id = "close_accounting_period", path = routes::VENUE_PERIODS_POST.path, tag = "organizing",
    params(("id" = String, Path, description = "The venue's id")),
    request_body = PeriodClosingForm,
    responses((status = 201, description = "The closed period", body = AccountingPeriodBody)),
)]
async fn close_accounting_period(
    context: RequestContext,
    Access(grant): Access,
    headers: HeaderMap,
    Id(id): Id<VenueId>,
    idempotency: IdempotencyKey,
    Json(form): Json<PeriodClosingForm>,
) -> Result<(StatusCode, axum::Json<AccountingPeriodBody>), Problem> {
    let key = idempotency.key();
    let through = form.through.as_deref();
    let seller = selected_organization(&headers).or(Some(grant.organization));
    let period = settlement::close_period(&context, key, id, seller, through, form.last_entry).await?;
    Ok((StatusCode::CREATED, axum::Json(AccountingPeriodBody::new(id, &period, true))))
}

fn payment_bodies(sums: &BookSums) -> Vec<SettlementPaymentsBody> {
    let bodies = sums.payments.iter().map(|(&(currency, method), sides)| SettlementPaymentsBody {
        currency,
        payment_method: method.name(),
        received: sides.debit,
        refunded: sides.credit,
        amount: sides.balance(),
    });
    bodies.collect()
}

fn day_bodies(sums: &BookSums) -> Vec<SettlementDayBody> {
    let bodies = sums.days.iter().map(|(&(day, currency, account, rate), sides)| SettlementDayBody {
        date: day.to_string(),
        currency,
        account: account.name(),
        tax_rate: rate.name(),
        debit: sides.debit,
        credit: sides.credit,
    });
    bodies.collect()
}

fn write_off_bodies(sums: &BookSums) -> Vec<SettlementWriteOffBody> {
    let bodies = sums.write_offs.iter().map(|(&(day, booking_id, currency, account), &amount)| {
        SettlementWriteOffBody {
            date: day.to_string(),
            booking_id,
            currency,
            account: account.name(),
            amount,
        }
    });
    bodies.collect()
}

impl JournalEntryBody {
    fn new(venue: &VenueBooks, page: &BooksPage, entry: &BookEntry) -> Self {
        let row = &entry.row;
        let order = entry.row.order();
        let day = |at_ms: u64| local_date(at_ms, &venue.zone).to_string();
        let lines = entry.lines().into_iter().map(|line| JournalLineBody {
            account: line.account.name(),
            tax_rate: line.tax.name(),
            amount: line.amount,
        });
        Self {
            lines: lines.collect(),
            venue_id: venue.id,
            number: entry.number,
            posted_at: format_timestamp(row.at_ms()),
            value_date: day(row.value_at_ms()),
            seller_id: entry.seller,
            cause: row.transaction().map(|transaction| transaction.cause.name()),
            reference: row.reference().to_owned(),
            performance_date: order.and_then(|order| page.starts.get(&order.performance).copied()).map(day),
            sold_at: format_timestamp(order.map_or(row.at_ms(), |order| order.sold_at_ms)),
            booking_id: order.map(|order| order.id.to_string()).unwrap_or_default(),
            booking_number: order.map(|order| BookingNumber::from(order.id).to_string()).unwrap_or_default(),
            event_id: order.map(|order| order.event.to_string()).unwrap_or_default(),
            performance_id: order.map(|order| order.performance.to_string()).unwrap_or_default(),
            channel: order.map_or("", |order| order.method.channel_name(order.channel)),
            payment_method: row.method().map_or("", Method::name),
            gateway_reference: row.gateway_reference().to_owned(),
            currency: row.currency(),
        }
    }
}

impl AccountingPeriodBody {
    fn new(venue_id: VenueId, period: &AccountingPeriod, is_own: bool) -> Self {
        let (from, to) = period_days(period);
        Self {
            venue_id,
            first_entry: period.first_entry,
            last_entry: period.last_entry,
            from: from.to_string(),
            to: to.to_string(),
            closed_at: format_timestamp(period.closed_at_ms),
            closed_by: is_own.then_some(period.closed_by),
        }
    }
}

impl From<GatewayComparison> for GatewayComparisonBody {
    fn from(comparison: GatewayComparison) -> Self {
        let amounts = |currency: Currency, journal: i64, gateway: i64| GatewayAmountsBody {
            currency,
            journal,
            gateway,
            difference: journal.saturating_sub(gateway),
        };
        let totals = comparison.totals.into_iter().map(|(currency, sums)| amounts(currency, sums.0, sums.1));
        let differences =
            comparison.differences.iter().take(DIFFERENCES_MAX).map(|found| GatewayDifferenceBody {
                booking_id: found.order,
                cause: found.cause(),
                amounts: amounts(found.currency, found.journal, found.gateway),
            });
        let is_truncated = comparison.differences.len() > DIFFERENCES_MAX;
        Self { totals: totals.collect(), differences: differences.collect(), is_truncated }
    }
}

#[cfg(test)]
mod tests {
    use marquee_services::payments::settlement::GatewayDifference;

    use super::*;

    #[test]
    fn a_shortened_list_of_differences_is_marked() {
        let currency: Currency = "USD".parse().unwrap();
        let difference =
            GatewayDifference { order: OrderId(1), currency, journal: 100, gateway: 0, is_timing: false };
        for (count, is_truncated) in [(DIFFERENCES_MAX, false), (DIFFERENCES_MAX + 1, true)] {
            let comparison =
                GatewayComparison { differences: vec![difference; count], ..GatewayComparison::default() };
            let body = GatewayComparisonBody::from(comparison);
            assert_eq!((body.differences.len(), body.is_truncated), (DIFFERENCES_MAX, is_truncated));
        }
    }
}
