//! `/organizer/venues/{id}/reports`: a venue's box office reports for a period, and their exports.

use std::collections::BTreeMap;

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use marquee_http::App;
use marquee_http::extract::{Id, Query};
use marquee_ledger::{AccountId, OrganizationId, VenueId};
use marquee_services::box_office::venue_report;
use marquee_services::box_office::venue_report::PeriodReport;
use marquee_services::problem::Problem;
use marquee_services::reports::params::ReportPeriod;
use marquee_state::catalog::entity::Venue;
use serde::Deserialize;

use crate::back_office::access::OrganizerContext;
use crate::back_office::localizer::Localizer;
use crate::back_office::spreadsheet::{Cell, Format, Row, Spreadsheet};
use crate::back_office::view_models::Breadcrumb;
use crate::site::page_context::{NavItem, PageContext, PageLayout};
use crate::support::staff_names::load_account_names;

/// Maximum number of rows that the page shows for each report. Exports have all rows.
const SHOWN_ROWS_MAX: usize = 200;
/// The last column appears only if the period has a payout, so that the download keeps its released layout.
const CLERK_COLUMNS: &[&str] = &[
    "clerk",
    "voided_tickets",
    "voided",
    "returned_tickets",
    "returned",
    "comps",
    "currency",
    "refunds_paid_out",
];

#[derive(Template)]
#[template(path = "box_office/reports.html")]
struct ReportsPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    venue: String,
    here: String,
    from: String,
    to: String,
    sections: Vec<ReportSection>,
}

pub(crate) struct ReportSection {
    pub(crate) name: &'static str,
    pub(crate) title: String,
    pub(crate) about: String,
    pub(crate) columns: Vec<ShownCell>,
    pub(crate) rows: Vec<Vec<ShownCell>>,
    pub(crate) is_truncated: bool,
}

pub(crate) struct ShownCell {
    pub(crate) label: String,
    pub(crate) text: String,
    pub(crate) is_number: bool,
}

#[derive(Debug, Clone, Copy, Default, Deserialize)]
#[serde(rename_all = "snake_case")]
enum ReportKind {
    #[default]
    Closings,
    Clerks,
    Takings,
    Resellers,
}

/// The report to export.
#[derive(Debug, Deserialize)]
pub(crate) struct ReportChoice {
    #[serde(default)]
    report: ReportKind,
}

/// Shows all reports of a venue.
pub(crate) async fn show_reports(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
    Query(period): Query<ReportPeriod>,
) -> Result<Response, Problem> {
    let app = &organizer.app;
    let venue = organizer.load_venue(id)?;
    let report = venue_report::load(&organizer.context(), id, &period).await?;
    let names = load_clerk_names(&organizer.page_context, &report).await;
    let sections = [ReportKind::Closings, ReportKind::Clerks, ReportKind::Takings, ReportKind::Resellers]
        .map(|kind| {
            ReportSection::new(
                &organizer.localizer,
                kind.table(&report),
                &kind.rows(app, &venue, &report, &names),
            )
        });
    let name = &venue.facts.name;
    let path = format!("/organizer/venues/{id}");
    organizer.render(&ReportsPage {
        frame: organizer.layout(NavItem::Organize),
        here: format!("{path}/reports"),
        trail: vec![Breadcrumb::dashboard(&organizer.localizer), Breadcrumb::new(path, name.clone())],
        venue: name.clone(),
        from: report.from.to_string(),
        to: report.to.to_string(),
        sections: sections.into(),
    })
}

/// Exports one report.
pub(crate) async fn export_report(
    organizer: OrganizerContext,
    uri: Uri,
    Id(id): Id<VenueId>,
    Query(period): Query<ReportPeriod>,
    Query(ReportChoice { report: kind }): Query<ReportChoice>,
) -> Result<Response, Problem> {
    let app = &organizer.app;
    let venue = organizer.load_venue(id)?;
    let report = venue_report::load(&organizer.context(), id, &period).await?;
    let names = load_clerk_names(&organizer.page_context, &report).await;
    Ok(kind.table(&report).respond(Format::from_uri(&uri), kind.rows(app, &venue, &report, &names)))
}

/// A receipt names an organizer or operator who worked the till by their account id.
async fn load_clerk_names(page_context: &PageContext, report: &PeriodReport) -> BTreeMap<AccountId, String> {
    let figures = &report.figures;
    let closers = figures.closings.iter().map(|closing| &closing.receipt.clerk);
    let clerks = closers.chain(figures.clerks.keys().map(|(clerk, _currency)| clerk));
    let accounts: Vec<AccountId> = clerks.filter_map(|clerk| clerk.parse().ok()).collect();
    load_account_names(page_context, accounts.into_iter()).await
}

impl ReportKind {
    fn table(self, report: &PeriodReport) -> Spreadsheet {
        match self {
            Self::Closings => Spreadsheet {
                name: "closings",
                columns: &[
                    "closed_at",
                    "till",
                    "session",
                    "clerk",
                    "expected",
                    "counted",
                    "difference",
                    "card",
                    "invoice",
                    "currency",
                ],
            },
            Self::Clerks => {
                let count = CLERK_COLUMNS.len() - usize::from(report.figures.payouts.is_empty());
                Spreadsheet { name: "clerks", columns: &CLERK_COLUMNS[..count] }
            }
            Self::Takings => {
                Spreadsheet { name: "takings", columns: &["seller", "cash", "card", "invoice", "currency"] }
            }
            Self::Resellers => Spreadsheet {
                name: "resellers",
                columns: &[
                    "reseller",
                    "seller",
                    "tickets",
                    "sold",
                    "invoiced",
                    "voided",
                    "owed",
                    "currency",
                    "commission",
                    "remitted",
                ],
            },
        }
    }

    fn rows(
        self,
        app: &App,
        venue: &Venue,
        report: &PeriodReport,
        names: &BTreeMap<AccountId, String>,
    ) -> Vec<Row> {
        let clerk_name = |clerk: &String| {
            Cell::text(clerk.parse::<AccountId>().ok().and_then(|id| names.get(&id)).unwrap_or(clerk))
        };
        let figures = &report.figures;
        let mut rows = Vec::new();
        match self {
            Self::Closings => {
                for closing in &figures.closings {
                    let receipt = &closing.receipt;
                    let session = &closing.session;
                    let money = |amount| Cell::Money(amount, receipt.currency);
                    rows.push(vec![
                        Cell::LocalTime(receipt.at_ms, report.zone.clone()),
                        Cell::Integer(closing.till.number().into()),
                        Cell::Integer(receipt.session.into()),
                        clerk_name(&receipt.clerk),
                        money(session.drawer_balance()),
                        money(receipt.amount),
                        money(closing.difference()),
                        money(session.card),
                        money(session.invoice),
                        Cell::text(receipt.currency.code()),
                    ]);
                }
            }
            Self::Clerks => {
                for ((clerk, currency), totals) in &figures.clerks {
                    let mut row = vec![
                        clerk_name(clerk),
                        Cell::Integer(totals.voided_tickets),
                        Cell::Money(totals.voided, *currency),
                        Cell::Integer(totals.returned_tickets),
                        Cell::Money(totals.returned, *currency),
                        Cell::Integer(totals.comps),
                        Cell::text(currency.code()),
                    ];
                    let paid_out = figures.payouts.get(&(clerk.clone(), *currency)).copied().unwrap_or(0);
                    row.extend((!figures.payouts.is_empty()).then_some(Cell::Money(paid_out, *currency)));
                    rows.push(row);
                }
            }
            Self::Takings => {
                for ((seller, currency), takings) in &figures.takings {
                    let mut row = vec![seller.map_or(Cell::Empty, |seller| seller_name(app, venue, seller))];
                    row.extend(
                        [takings.cash, takings.card, takings.invoice].map(|sum| Cell::Money(sum, *currency)),
                    );
                    row.push(Cell::text(currency.code()));
                    rows.push(row);
                }
            }
            Self::Resellers => {
                for (key, totals) in &figures.resellers {
                    let (name, _office, seller, currency) = key;
                    let balance = figures.reseller_balance(key);
                    let mut row = vec![
                        Cell::text(name),
                        seller_name(app, venue, *seller),
                        Cell::Integer(totals.tickets),
                    ];
                    let sums = [totals.sold, totals.invoiced, totals.voided, balance.owed];
                    row.extend(sums.map(|sum| Cell::Money(sum, *currency)));
                    row.push(Cell::text(currency.code()));
                    row.extend([balance.commission, balance.remitted].map(|sum| Cell::Money(sum, *currency)));
                    rows.push(row);
                }
            }
        }
        rows
    }
}

/// An organization without a name is listed under the venue's name if it owns the venue, and else under its id.
fn seller_name(app: &App, venue: &Venue, seller: OrganizationId) -> Cell {
    let catalog = app.replica.catalog_cache().read();
    let name = catalog.organizations().get(seller).map(|organization| organization.profile.name.clone());
    Cell::Text(match name.filter(|name| !name.is_empty()) {
        Some(name) => name,
        None if seller.owner() == venue.stamp.owner => venue.facts.name.clone(),
        None => seller.to_string(),
    })
}

impl ReportSection {
    pub(crate) fn new(localizer: &Localizer, table: Spreadsheet, rows: &[Row]) -> Self {
        Self::with_limit(localizer, table, rows, SHOWN_ROWS_MAX)
    }

    pub(crate) fn with_limit(localizer: &Localizer, table: Spreadsheet, rows: &[Row], limit: usize) -> Self {
        let texts = localizer.texts();
        // Formatted amounts already show their currency.
        let label = |column: &&str| (*column != "currency").then(|| texts.word("report-column", column));
        let labels: Vec<Option<String>> = table.columns.iter().map(label).collect();
        let show_row = |row: &Row| -> Vec<ShownCell> {
            labels
                .iter()
                .zip(row)
                .filter_map(|(label, cell)| Some(ShownCell::new(localizer, label.as_ref()?, cell)))
                .collect()
        };
        Self {
            name: table.name,
            title: texts.word("report-title", table.name),
            about: texts.word("report-about", table.name),
            columns: rows.first().map(show_row).unwrap_or_default(),
            rows: rows.iter().take(limit).map(show_row).collect(),
            is_truncated: rows.len() > limit,
        }
    }
}

impl ShownCell {
    fn new(localizer: &Localizer, label: &str, cell: &Cell) -> Self {
        let text = match cell {
            Cell::Empty => String::new(),
            Cell::Text(text) => text.clone(),
            Cell::Integer(number) => number.to_string(),
            Cell::Money(amount, currency) => localizer.format_money(*amount, *currency),
            Cell::LocalTime(at_ms, zone) | Cell::Timestamp(at_ms, zone) => {
                localizer.format_time(*at_ms, zone).text
            }
        };
        Self { label: label.to_owned(), text, is_number: matches!(cell, Cell::Integer(_) | Cell::Money(..)) }
    }
}
