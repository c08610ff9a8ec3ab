//! `/organizer/accounting/balances` and `/operator/seller-balances`: deferred revenue, and the money that sellers are owed.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use marquee_formats::forms::amount::format_for_input;
use marquee_http::extract::Query;
use marquee_ledger::OrganizationId;
use marquee_services::accounting::balances::{BalanceDay, BalanceReport};
use marquee_services::problem::Problem;
use marquee_services::reports::params::non_empty_param;
use marquee_state::organizations::Permission;
use marquee_views::accounting::params::{PeriodChoice, VenueChoice};

use super::settlement_report::money_row;
use crate::back_office::access::OrganizerContext;
use crate::back_office::localizer::Localizer;
use crate::back_office::spreadsheet::{Cell, Format, Row, Spreadsheet};
use crate::back_office::view_models::Breadcrumb;
use crate::box_office::reports::ReportSection;
use crate::site::page_context::{NavItem, PageContext, PageLayout};

const OWED: Spreadsheet = Spreadsheet {
    name: "owed",
    columns: &["seller", "owed_by", "collected", "paid_out", "owed", "currency"],
};
const CARDS: Spreadsheet = Spreadsheet { name: "cards", columns: &["account", "owed", "currency"] };
const DEFERRED: Spreadsheet =
    Spreadsheet { name: "deferred", columns: &["performance_date", "event", "net", "currency"] };
/// It has no names from the catalog, so that the export of a closed period never changes.
const DEFERRED_EXPORT: Spreadsheet = Spreadsheet {
    name: "deferred-revenue",
    columns: &["performance_date", "performance_id", "net", "currency"],
};

#[derive(Template)]
#[template(path = "accounting/accounting_balances.html")]
struct AccountingBalancesPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    title: String,
    action: &'static str,
    as_of: String,
    /// Empty for all venues.
    venue_id: String,
    /// Empty unless a closed period is selected.
    period: String,
    warnings: Vec<String>,
    /// The link and label for each debt that the caller can pay.
    payment_links: Vec<(String, String)>,
    sections: Vec<ReportSection>,
}

/// Shows an organization's balances.
pub(crate) async fn show_balances(
    organizer: OrganizerContext,
    Query(venue): Query<VenueChoice>,
    Query(period): Query<PeriodChoice>,
    Query(day): Query<BalanceDay>,
) -> Result<Response, Problem> {
    let OrganizerContext { page_context, localizer, grant, .. } = organizer;
    let context = page_context.context();
    let report =
        BalanceReport::for_seller(&context, grant.organization, &venue.venue_id, &period.period, day).await?;
    let mut sections = vec![owed_section(&page_context, &localizer, &report)];
    sections.extend(card_section(&localizer, &report));
    sections.push(deferred_section(&page_context, &localizer, &report));
    page_context.render(&AccountingBalancesPage {
        frame: page_context.layout(NavItem::Organize),
        trail: vec![Breadcrumb::new("/organizer/accounting", localizer.t("accounting-title"))],
        title: localizer.t("accounting-balances"),
        action: "/organizer/accounting/balances",
        payment_links: if grant.has(Permission::SettleBalances) {
            payment_links(&page_context, &localizer, &report, Some(grant.organization))
        } else {
            Vec::new()
        },
        as_of: report.as_of.to_string(),
        venue_id: non_empty_param(&venue.venue_id).unwrap_or_default().to_owned(),
        period: non_empty_param(&period.period).unwrap_or_default().to_owned(),
        warnings: warnings(&localizer, &report),
        sections,
    })
}

/// Shows the operator the money that it owes to sellers.
pub(crate) async fn show_seller_balances(
    page_context: PageContext,
    Query(day): Query<BalanceDay>,
) -> Result<Response, Problem> {
    let report = BalanceReport::for_operator(&page_context.context(), day).await?;
    let localizer = Localizer::new(&page_context);
    page_context.render(&AccountingBalancesPage {
        frame: page_context.layout(NavItem::Cluster),
        trail: Vec::new(),
        title: localizer.t("accounting-seller-balances"),
        action: "/operator/seller-balances",
        payment_links: payment_links(&page_context, &localizer, &report, None),
        as_of: report.as_of.to_string(),
        venue_id: String::new(),
        period: String::new(),
        warnings: warnings(&localizer, &report),
        sections: vec![owed_section(&page_context, &localizer, &report)],
    })
}

/// Exports the deferred revenue. Fails instead of omitting a venue.
pub(crate) async fn export_deferred_revenue(
    organizer: OrganizerContext,
    uri: Uri,
    Query(venue): Query<VenueChoice>,
    Query(period): Query<PeriodChoice>,
    Query(day): Query<BalanceDay>,
) -> Result<Response, Problem> {
    let context = organizer.context();
    let seller = organizer.grant.organization;
    let mut report =
        BalanceReport::for_seller(&context, seller, &venue.venue_id, &period.period, day).await?;
    if let Some((_venue, failure)) = report.unreachable.pop() {
        return Err(failure.into());
    }
    let rows = report.deferred.iter().map(|deferred| {
        let labels = vec![Cell::Text(deferred.day.to_string()), Cell::Text(deferred.performance.to_string())];
        money_row(labels, &[deferred.net], deferred.currency)
    });
    Ok(DEFERRED_EXPORT.respond(Format::from_uri(&uri), rows.collect()))
}

/// Returns an organization's name, or its id if it has none.
pub(super) fn organization_name(page_context: &PageContext, id: OrganizationId) -> String {
    let catalog = page_context.app.replica.catalog_cache().read();
    let name = catalog.organizations().get(id).map(|organization| organization.profile.name.clone());
    name.filter(|name| !name.is_empty()).unwrap_or_else(|| id.to_string())
}

/// Returns links for the debts of a host, or of the operator for `None`. A settled debt keeps its link, so that a
/// payment can be reversed.
fn payment_links(
    page_context: &PageContext,
    localizer: &Localizer,
    report: &BalanceReport,
    host: Option<OrganizationId>,
) -> Vec<(String, String)> {
    let start = match host {
        Some(_) => "/organizer/accounting/statement-entries?kind=host_payment&guest_id",
        None => "/operator/seller-payments?organization",
    };
    let links = report.debts.iter().filter(|(debt, _sides)| debt.host == host).map(|(debt, sides)| {
        let seller = debt.seller;
        let currency = debt.currency;
        let name = organization_name(page_context, seller);
        let amount = format_for_input(sides.balance(), currency);
        let label = localizer.with2("statement-pay", "seller", &name, "currency", currency.code());
        (format!("{start}={seller}&currency={currency}&amount={amount}"), label)
    });
    links.collect()
}

/// Names the venues that the figures omit.
pub(crate) fn warnings(localizer: &Localizer, report: &BalanceReport) -> Vec<String> {
    let venues = report.unreachable.iter();
    venues
        .map(|(venue, _failure)| localizer.with("accounting-venue-unavailable", "venue", &venue.name))
        .collect()
}

fn owed_section(page_context: &PageContext, localizer: &Localizer, report: &BalanceReport) -> ReportSection {
    let name = |id: OrganizationId| organization_name(page_context, id);
    let mut debts: Vec<_> = report.debts.iter().collect();
    debts.sort_by_key(|(_debt, sides)| std::cmp::Reverse(sides.balance().unsigned_abs()));
    let rows = debts.into_iter().map(|(debt, sides)| {
        let debtor = debt.host.map_or_else(|| localizer.t("accounting-operator"), name);
        let labels = vec![Cell::Text(name(debt.seller)), Cell::Text(debtor)];
        money_row(labels, &[sides.debit, sides.credit, sides.balance()], debt.currency)
    });
    // The table has no download, so the page shows all of it.
    ReportSection::with_limit(localizer, OWED, &rows.collect::<Vec<Row>>(), usize::MAX)
}

/// Returns `None` for a seller who has never had a card.
fn card_section(localizer: &Localizer, report: &BalanceReport) -> Option<ReportSection> {
    let label = || vec![Cell::Text(localizer.t("accounting-account-gift-cards"))];
    let rows: Vec<Row> = report
        .card_liability
        .iter()
        .map(|(currency, owed)| money_row(label(), &[*owed], *currency))
        .collect();
    (!rows.is_empty()).then(|| ReportSection::new(localizer, CARDS, &rows))
}

/// The totals come first, because a long table is truncated.
fn deferred_section(
    page_context: &PageContext,
    localizer: &Localizer,
    report: &BalanceReport,
) -> ReportSection {
    let catalog = page_context.app.replica.catalog_cache().read();
    let totals = report.deferred_totals().into_iter().map(|(currency, net)| {
        money_row(vec![Cell::Text(localizer.t("accounting-total")), Cell::Empty], &[net], currency)
    });
    let performances = report.deferred.iter().map(|deferred| {
        let performance = catalog.performance_or_draft(deferred.performance);
        let event = performance.and_then(|performance| catalog.event_or_draft(performance.event));
        let venue = performance.and_then(|performance| catalog.venue(performance.venue));
        let title = event.zip(venue).map_or_else(
            || deferred.performance.to_string(),
            |(event, venue)| format!("{} · {}", event.facts.title, venue.facts.name),
        );
        money_row(
            vec![Cell::Text(deferred.day.to_string()), Cell::Text(title)],
            &[deferred.net],
            deferred.currency,
        )
    });
    ReportSection::new(localizer, DEFERRED, &totals.chain(performances).collect::<Vec<Row>>())
}
