//! `/organizer/accounting`: the settlement report and the closed periods.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use marquee_http::extract::{Id, Query};
use marquee_ledger::accounting::{AccountingPeriod, TaxClass};
use marquee_ledger::money::Amount;
use marquee_ledger::{BookingNumber, Currency, OrganizationId, VenueId};
use marquee_services::accounting::books::{Books, VenueBooks};
use marquee_services::accounting::queries::books::BookEntry;
use marquee_services::accounting::settlement;
use marquee_services::accounting::settlement::{Settlement, local_date, period_days};
use marquee_services::payments::comparison_job::{ComparisonProgress, start_comparison};
use marquee_services::problem::{Problem, kinds};
use marquee_services::reports::params::{ReportPeriod, time_of_days};
use marquee_state::organizations::Permission;
use marquee_views::accounting::params::{BackgroundChoice, GatewayChoice, PeriodChoice, VenueChoice};
use serde::Deserialize;

use crate::back_office::access::OrganizerContext;
use crate::back_office::localizer::Localizer;
use crate::back_office::spreadsheet::{Cell, Format, Row, Spreadsheet};
use crate::box_office::reports::ReportSection;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, random_token, redirect_to};

/// The number of closed periods that one query reads.
const PERIODS_PER_QUERY: usize = 500;

#[derive(Template)]
#[template(path = "accounting/accounting.html")]
struct AccountingPage {
    frame: PageLayout,
    /// Each venue's id and name, and whether it is selected.
    venues: Vec<(String, String, bool)>,
    from: String,
    to: String,
    /// The query string that repeats the selection.
    selection: String,
    is_period: bool,
    can_compare: bool,
    comparison_job: Option<JobView>,
    warnings: Vec<String>,
    sections: Vec<ReportSection>,
    /// The description and amount of each later entry with a value date in the selection, if they were requested.
    late_entries: Option<Vec<(String, String)>>,
    /// `None` unless one venue is selected and has responded.
    periods: Option<PeriodsView>,
}

/// A comparison with the gateway that runs or ran in the background.
struct JobView {
    is_finished: bool,
    status: String,
    warning: Option<String>,
}

struct PeriodsView {
    /// Each closed period's link and label.
    closed: Vec<(String, String)>,
    action: String,
    seller: OrganizationId,
    request: String,
    /// The last day and the name of each month that the caller can close.
    months: Vec<(String, String)>,
}

#[derive(Debug, Clone, Copy, Default, Deserialize)]
#[serde(rename_all = "snake_case")]
enum SettlementTable {
    #[default]
    Sales,
    Payments,
    Accounts,
    Days,
    #[serde(rename = "write-offs")]
    WriteOffs,
    Gateway,
    Differences,
}

/// Requests the search for later entries, which reads the rest of the journal.
#[derive(Debug, Deserialize)]
pub(crate) struct LateChoice {
    late: Option<bool>,
}

/// The table to export.
#[derive(Debug, Deserialize)]
pub(crate) struct TableChoice {
    #[serde(default)]
    report: SettlementTable,
}

#[derive(Deserialize)]
pub(crate) struct ClosingForm {
    #[serde(default)]
    through: String,
    /// The organization whose books the page showed. The caller may belong to both a guest and its host.
    seller: Option<OrganizationId>,
}

/// Shows the settlement report, and the periods if one venue is selected.
pub(crate) async fn show_accounting(
    organizer: OrganizerContext,
    Query(venue): Query<VenueChoice>,
    Query(period): Query<PeriodChoice>,
    Query(days): Query<ReportPeriod>,
    Query(GatewayChoice { gateway }): Query<GatewayChoice>,
    Query(choice): Query<BackgroundChoice>,
    Query(LateChoice { late }): Query<LateChoice>,
) -> Result<Response, Problem> {
    let app = &organizer.app;
    let localizer = &organizer.localizer;
    let is_compared = gateway.unwrap_or(false);
    let mut books =
        settlement::open_books(&organizer.context(), organizer.grant.organization, &venue.venue_id)?;
    let only = books.venues.first().filter(|_first| books.venues.len() == 1).cloned();
    let (from, to) = settlement::select_period(&mut books, &period.period, &days).await?;
    let last_entry =
        books.venues.first().and_then(|first| first.period.as_ref()).map(|closed| closed.last_entry);
    let venue_id = only.as_ref().map(|only| only.id.to_string()).unwrap_or_default();
    let selection = match last_entry {
        Some(last_entry) => format!("venue_id={venue_id}&period={last_entry}"),
        None => format!("venue_id={venue_id}&from={from}&to={to}"),
    };
    if is_compared && choice.background == Some(true) {
        start_comparison(app, &books).await?;
        return Ok(redirect_to(&format!("/organizer/accounting?{selection}&gateway=true")));
    }
    let zone = books.venues.first().map_or(TimeZone::UTC, |first| first.zone.clone());
    let mut periods = None;
    if let Some(only) = &only
        && let Ok(closed) = closed_periods(&books, only.id).await
    {
        periods = Some(PeriodsView::new(&organizer, only, &closed));
    }
    let mut warnings = Vec::new();
    let mut late_entries = None;
    if late == Some(true) {
        let (entries, is_complete) = books.late_entries().await;
        warnings.extend((!is_complete).then(|| localizer.t("accounting-late-incomplete")));
        let described = entries.iter().map(|(venue, entry)| describe_late_entry(localizer, venue, entry));
        late_entries = Some(described.collect::<Vec<_>>());
    }
    let settlement = Settlement::load(app, books, is_compared).await;
    let missing = settlement.unreachable.iter();
    warnings.extend(
        missing.map(|(missing, _failure)| {
            localizer.with("accounting-venue-unavailable", "venue", &missing.name)
        }),
    );
    let mut tables = vec![SettlementTable::Sales, SettlementTable::Payments, SettlementTable::Accounts];
    tables.extend((!settlement.totals.write_offs.is_empty()).then_some(SettlementTable::WriteOffs));
    match &settlement.comparison {
        None => {}
        Some(Err(_)) if running_job(&settlement).is_some() => {}
        Some(Err(error)) => warnings.push(localizer.texts().word("accounting-error", error.name())),
        Some(Ok(comparison)) => {
            tables.push(SettlementTable::Gateway);
            tables.extend((!comparison.differences.is_empty()).then_some(SettlementTable::Differences));
        }
    }
    let sections = tables
        .into_iter()
        .map(|table| ReportSection::new(localizer, table.sheet(), &table.rows(&settlement, Some(localizer))));
    let venues = Books::new(&app.replica, &organizer.grant).venues.into_iter();
    organizer.render(&AccountingPage {
        frame: organizer.layout(NavItem::Organize),
        venues: venues
            .map(|listed| (listed.id.to_string(), listed.name, listed.id.to_string() == venue_id))
            .collect(),
        from: from.to_string(),
        to: to.to_string(),
        selection,
        is_period: last_entry.is_some(),
        can_compare: !is_compared && app.replica.context().has_gateway(),
        comparison_job: settlement.comparison_job.as_ref().map(|job| JobView::new(localizer, job, &zone)),
        warnings,
        sections: sections.collect(),
        late_entries,
        periods,
    })
}

/// Returns the entry's description and amount, which is negative if money left.
fn describe_late_entry(localizer: &Localizer, venue: &VenueBooks, entry: &BookEntry) -> (String, String) {
    let row = &entry.row;
    let description = localizer.texts().with3(
        "accounting-late-entry",
        ("number", entry.number),
        ("value", local_date(row.value_at_ms(), &venue.zone)),
        ("recorded", local_date(row.at_ms(), &venue.zone)),
    );
    let subject =
        row.order().map_or_else(|| venue.name.clone(), |order| BookingNumber::from(order.id).to_string());
    let debits: i64 = row.lines().iter().map(|line| line.amount.max(0)).sum();
    let is_outgoing = row.transaction().is_some_and(|transaction| transaction.moved() < 0);
    let amount = if is_outgoing { -debits } else { debits };
    (format!("{subject} · {description}"), localizer.format_money(amount, row.currency()))
}

/// Closes the seller's period through the chosen month, and shows the period.
pub(crate) async fn close_period(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
    posted: PostedForm<ClosingForm>,
) -> Result<Response, Problem> {
    let key = posted.idempotency_key();
    let through = Some(posted.form.through.as_str());
    let seller = posted.form.seller.or(Some(organizer.grant.organization));
    let period = settlement::close_period(&organizer.context(), key, id, seller, through, None).await?;
    Ok(redirect_to(&period_path(id, &period)))
}

/// Exports one table of the settlement report. Fails instead of omitting a venue.
pub(crate) async fn export_settlement(
    organizer: OrganizerContext,
    uri: Uri,
    Query(venue): Query<VenueChoice>,
    Query(period): Query<PeriodChoice>,
    Query(days): Query<ReportPeriod>,
    Query(TableChoice { report: table }): Query<TableChoice>,
) -> Result<Response, Problem> {
    let mut books =
        settlement::open_books(&organizer.context(), organizer.grant.organization, &venue.venue_id)?;
    settlement::select_period(&mut books, &period.period, &days).await?;
    let compares = matches!(table, SettlementTable::Gateway | SettlementTable::Differences);
    let mut settlement = Settlement::load(&organizer.app, books, compares).await;
    if let Some((_venue, failure)) = settlement.unreachable.pop() {
        return Err(failure.into());
    }
    if let Some(job) = running_job(&settlement) {
        return Err(Problem::new(kinds::GATEWAY_FAILED).detail(describe_progress(&organizer.localizer, job)));
    }
    if let Some(Err(error)) = &settlement.comparison {
        return Err(Problem::new(kinds::GATEWAY_FAILED)
            .detail(organizer.localizer.texts().word("accounting-error", error.name())));
    }
    Ok(table.sheet().respond(Format::from_uri(&uri), table.rows(&settlement, None)))
}

/// Appends the amounts and their currency to `row`.
pub(super) fn money_row(mut row: Row, amounts: &[i64], currency: Currency) -> Row {
    row.extend(amounts.iter().map(|amount| Cell::Money(*amount, currency)));
    row.push(Cell::text(currency.code()));
    row
}

/// Returns all of the seller's closed periods at a venue, newest first.
async fn closed_periods(books: &Books, venue: VenueId) -> Result<Vec<AccountingPeriod>, Problem> {
    let mut periods = Vec::<AccountingPeriod>::new();
    loop {
        let last_entry = periods.last().map_or(u64::MAX, |oldest| oldest.last_entry.saturating_sub(1));
        let older = books.periods(venue, last_entry, PERIODS_PER_QUERY).await?;
        let is_last_page = older.len() < PERIODS_PER_QUERY;
        periods.extend(older);
        if is_last_page {
            return Ok(periods);
        }
    }
}

fn period_path(venue: VenueId, period: &AccountingPeriod) -> String {
    format!("/organizer/accounting?venue_id={venue}&period={}", period.last_entry)
}

fn running_job(settlement: &Settlement) -> Option<&ComparisonProgress> {
    settlement.comparison_job.as_ref().filter(|job| !job.is_finished())
}

fn describe_progress(localizer: &Localizer, job: &ComparisonProgress) -> String {
    localizer.with2(
        "accounting-job-progress",
        "done",
        &job.days_done.to_string(),
        "total",
        &job.days_total.to_string(),
    )
}

impl JobView {
    fn new(localizer: &Localizer, job: &ComparisonProgress, zone: &TimeZone) -> Self {
        let status = if job.is_finished() {
            localizer.with(
                "accounting-job-finished",
                "time",
                &localizer.format_time(job.started_ms, zone).text,
            )
        } else {
            describe_progress(localizer, job)
        };
        let warning = match &job.error {
            Some(name) => Some(localizer.texts().word("accounting-error", name)),
            None => job.is_truncated.then(|| localizer.t("accounting-job-truncated")),
        };
        Self { is_finished: job.is_finished(), status, warning }
    }
}

impl PeriodsView {
    fn new(organizer: &OrganizerContext, venue: &VenueBooks, periods: &[AccountingPeriod]) -> Self {
        let localizer = &organizer.localizer;
        let closed = periods.iter().map(|period| {
            let (from, to) = period_days(period);
            let label = localizer.format_period(from, to);
            (period_path(venue.id, period), label)
        });
        let month_before = |day: Date| day.first_of_month().yesterday().unwrap_or(day);
        let last_month = month_before(local_date(localizer.now_ms(), &venue.zone));
        let may_close = organizer.grant.has(Permission::SettleBalances);
        let open_from_ms = periods.first().map_or(venue.id.millis(), |latest| latest.until_ms);
        let months = std::iter::successors(Some(last_month), |day| Some(month_before(*day)))
            .map(|day| (day, time_of_days(day, day, &venue.zone)))
            .take_while(|(_day, time)| may_close && time.end > open_from_ms)
            .map(|(day, time)| (day.to_string(), localizer.format_month(time.start, &venue.zone)));
        Self {
            closed: closed.collect(),
            action: format!("/organizer/venues/{}/accounting-periods", venue.id),
            seller: organizer.grant.organization,
            request: random_token(),
            months: months.collect(),
        }
    }
}

impl SettlementTable {
    const fn sheet(self) -> Spreadsheet {
        match self {
            Self::Sales => Spreadsheet {
                name: "sales",
                columns: &["channel", "payment_method", "tax_rate", "net", "tax", "gross", "currency"],
            },
            Self::Payments => Spreadsheet {
                name: "payments",
                columns: &["payment_method", "received", "refunded", "amount", "currency"],
            },
            Self::Days => Spreadsheet {
                name: "days",
                columns: &["date", "account", "tax_rate", "debit", "credit", "currency"],
            },
            Self::WriteOffs => Spreadsheet {
                name: "write-offs",
                columns: &["booking_number", "date", "account", "amount", "currency"],
            },
            Self::Accounts => Spreadsheet {
                name: "accounts",
                columns: &["account", "debit", "credit", "balance", "currency"],
            },
            Self::Gateway => {
                Spreadsheet { name: "gateway", columns: &["journal", "gateway", "difference", "currency"] }
            }
            Self::Differences => Spreadsheet {
                name: "differences",
                columns: &["booking_number", "cause", "journal", "gateway", "difference", "currency"],
            },
        }
    }

    /// Returns the rows, with translated labels if `localizer` is given, and otherwise with stable names.
    fn rows(self, settlement: &Settlement, localizer: Option<&Localizer>) -> Vec<Row> {
        let label = |group: &str, name: &str| match localizer {
            Some(localizer) => Cell::Text(localizer.texts().word("accounting", &format!("{group}-{name}"))),
            None => Cell::text(name),
        };
        let comparison = settlement.comparison.as_ref().and_then(|compared| compared.as_ref().ok());
        let mut rows = Vec::new();
        match self {
            Self::Sales => {
                for (&(currency, channel, method, class), &Amount { net, tax, .. }) in
                    &settlement.totals.sales
                {
                    let rate = match (class, localizer) {
                        (TaxClass::Rate(rate), Some(localizer)) => {
                            Cell::Text(localizer.with("accounting-rate", "rate", &rate.to_string()))
                        }
                        _ => label("tax", &class.name()),
                    };
                    let labels = vec![
                        label("channel", method.channel_name(channel)),
                        label("method", method.name()),
                        rate,
                    ];
                    rows.push(money_row(labels, &[net, tax, net.saturating_add(tax)], currency));
                }
            }
            Self::Payments => {
                for (&(currency, method), sides) in &settlement.totals.payments {
                    let labels = vec![label("method", method.name())];
                    rows.push(money_row(labels, &[sides.debit, sides.credit, sides.balance()], currency));
                }
            }
            Self::Days => {
                for (&(day, currency, account, class), sides) in &settlement.totals.days {
                    let labels = [day.to_string(), account.name().to_owned(), class.name()].map(Cell::Text);
                    rows.push(money_row(labels.into(), &[sides.debit, sides.credit], currency));
                }
            }
            Self::WriteOffs => {
                for (&(day, order, currency, account), &amount) in &settlement.totals.write_offs {
                    let number = Cell::Text(BookingNumber::from(order).to_string());
                    let labels = vec![number, Cell::Text(day.to_string()), label("account", account.name())];
                    rows.push(money_row(labels, &[amount], currency));
                }
            }
            Self::Accounts => {
                for ((currency, account), sides) in settlement.totals.accounts() {
                    let labels = vec![label("account", account.name())];
                    rows.push(money_row(labels, &[sides.debit, sides.credit, sides.balance()], currency));
                }
            }
            Self::Gateway => {
                for (&currency, &(journal, gateway)) in comparison.into_iter().flat_map(|found| &found.totals)
                {
                    rows.push(money_row(
                        Vec::new(),
                        &[journal, gateway, journal.saturating_sub(gateway)],
                        currency,
                    ));
                }
            }
            Self::Differences => {
                for found in comparison.into_iter().flat_map(|found| &found.differences) {
                    let number = Cell::Text(BookingNumber::from(found.order).to_string());
                    let amounts = [found.journal, found.gateway, found.journal.saturating_sub(found.gateway)];
                    rows.push(money_row(
                        vec![number, label("cause", found.cause())],
                        &amounts,
                        found.currency,
                    ));
                }
            }
        }
        rows
    }
}
