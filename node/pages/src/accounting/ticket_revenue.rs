//! `/organizer/accounting/ticket-revenue`: net ticket revenue by event.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use marquee_http::extract::Query;
use marquee_ledger::Currency;
use marquee_ledger::accounting::TicketRevenue;
use marquee_services::accounting::books::Books;
use marquee_services::accounting::items::TicketRevenueReport;
use marquee_services::problem::Problem;
use marquee_services::reports::params::{ReportPeriod, non_empty_param};
use marquee_views::accounting::params::{PeriodChoice, VenueChoice};

use super::settlement_report::money_row;
use crate::back_office::access::OrganizerContext;
use crate::back_office::spreadsheet::{Cell, Format, Row, Spreadsheet};
use crate::back_office::view_models::Breadcrumb;
use crate::box_office::reports::ReportSection;
use crate::orders::staff::order_filters::encode_param;
use crate::site::page_context::{NavItem, PageLayout};

/// The page shows the leading columns, and `imported_sales` only if there are any.
const TABLE: Spreadsheet = Spreadsheet {
    name: "ticket-revenue",
    columns: &[
        "event",
        "ticket_sales",
        "ticket_refunds",
        "net_revenue",
        "currency",
        "imported_sales",
        "event_id",
    ],
};

#[derive(Template)]
#[template(path = "accounting/ticket_revenue.html")]
struct TicketRevenuePage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    /// Each venue's id and name, and whether it is selected.
    venues: Vec<(String, String, bool)>,
    from: String,
    to: String,
    /// The query string that repeats the selection.
    selection: String,
    is_period: bool,
    warnings: Vec<String>,
    section: ReportSection,
}

pub(crate) async fn show_ticket_revenue(
    organizer: OrganizerContext,
    Query(venue): Query<VenueChoice>,
    Query(period): Query<PeriodChoice>,
    Query(days): Query<ReportPeriod>,
) -> Result<Response, Problem> {
    let localizer = &organizer.localizer;
    let report = load_report(&organizer, &venue, &period, &days).await?;
    let has_imports = report.events.iter().any(|event| event.revenue.imported != 0);
    let row = |label: String, revenue: TicketRevenue, currency: Currency| {
        let mut row = revenue_row(label, revenue, currency);
        row.extend(has_imports.then_some(Cell::Money(revenue.imported, currency)));
        row
    };
    let events = report.events.iter().map(|event| row(event.title.clone(), event.revenue, event.currency));
    let totals = report.totals().into_iter();
    let totals = totals.map(|(currency, revenue)| row(localizer.t("accounting-total"), revenue, currency));
    let rows: Vec<Row> = events.chain(totals).collect();
    let table = Spreadsheet { columns: &TABLE.columns[..TABLE.columns.len() - 1], ..TABLE };
    let venue_id = non_empty_param(&venue.venue_id).unwrap_or_default();
    let period = non_empty_param(&period.period);
    let time = match period {
        Some(last_entry) => encode_param("period", last_entry),
        None => format!("from={}&to={}&", report.from, report.to),
    };
    let venues = Books::new(&organizer.app.replica, &organizer.grant).venues.into_iter();
    let missing = report.unreachable.iter();
    organizer.render(&TicketRevenuePage {
        frame: organizer.layout(NavItem::Organize),
        trail: vec![Breadcrumb::new("/organizer/accounting", localizer.t("accounting-title"))],
        venues: venues
            .map(|listed| (listed.id.to_string(), listed.name, listed.id.to_string() == venue_id))
            .collect(),
        from: report.from.to_string(),
        to: report.to.to_string(),
        selection: format!("{time}venue_id={venue_id}"),
        is_period: period.is_some(),
        warnings: missing
            .map(|(venue, _failure)| localizer.with("accounting-venue-unavailable", "venue", &venue.name))
            .collect(),
        // The totals come last, so the page shows every event.
        section: ReportSection::with_limit(localizer, table, &rows, usize::MAX),
    })
}

/// Exports the report without its totals. Fails instead of omitting a venue.
pub(crate) async fn export_ticket_revenue(
    organizer: OrganizerContext,
    uri: Uri,
    Query(venue): Query<VenueChoice>,
    Query(period): Query<PeriodChoice>,
    Query(days): Query<ReportPeriod>,
) -> Result<Response, Problem> {
    let mut report = load_report(&organizer, &venue, &period, &days).await?;
    if let Some((_venue, failure)) = report.unreachable.pop() {
        return Err(failure.into());
    }
    let rows = report.events.into_iter().map(|event| {
        let mut row = revenue_row(event.title, event.revenue, event.currency);
        row.extend([
            Cell::Money(event.revenue.imported, event.currency),
            Cell::Text(event.event.to_string()),
        ]);
        row
    });
    Ok(TABLE.respond(Format::from_uri(&uri), rows.collect()))
}

async fn load_report(
    organizer: &OrganizerContext,
    venue: &VenueChoice,
    period: &PeriodChoice,
    days: &ReportPeriod,
) -> Result<TicketRevenueReport, Problem> {
    let seller = organizer.grant.organization;
    TicketRevenueReport::load(&organizer.context(), seller, &venue.venue_id, &period.period, days).await
}

fn revenue_row(label: String, revenue: TicketRevenue, currency: Currency) -> Row {
    money_row(vec![Cell::Text(label)], &[revenue.sales, revenue.reductions, revenue.net()], currency)
}
