//! A venue's box office report: till closings, voids and comps, takings by seller, and what resellers owe.

use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Id, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::{Currency, OfficeId, OrganizationId, TillId, VenueId};
use marquee_services::RequestContext;
use marquee_services::box_office::venue_report;
use marquee_services::box_office::venue_report::PeriodReport;
use marquee_services::problem::Problem;
use marquee_services::reports::params::ReportPeriod;
use serde::Serialize;
use utoipa::ToSchema;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::VENUE_REPORTS, api_handler!(read_venue_report))
}

/// Box office figures for a period. Amounts are in minor units, such as cents.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = VenueReport)]
struct VenueReportBody {
    /// First day of the period.
    from: String,
    /// Last day of the period.
    to: String,
    /// Closed sessions of the venue's own tills, oldest first.
    closings: Vec<TillClosingBody>,
    /// Voids, returns and comps at those tills, by clerk and currency.
    clerks: Vec<ClerkTotalsBody>,
    /// Sales minus returns at those tills, by seller and currency.
    takings: Vec<SellerTakingsBody>,
    /// Sales that branches and resellers have reported, by seller and currency.
    resellers: Vec<ResellerTotalsBody>,
}

/// A closed till session.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TillClosing)]
struct TillClosingBody {
    /// The till that was closed.
    #[schema(value_type = String)]
    till_id: TillId,
    /// Number of the session.
    session: u32,
    /// Number of the closing receipt.
    receipt: u64,
    /// Time of the closing.
    closed_at: String,
    /// The clerk who closed the till.
    clerk: String,
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    currency: Currency,
    /// Cash that the drawer should have held.
    expected: i64,
    /// The part of `expected` that comes from cash rounding. May be negative.
    rounding: i64,
    /// Cash that the clerk counted.
    counted: i64,
    /// Counted minus expected cash; negative if the drawer was short.
    difference: i64,
    /// Card sales minus card returns.
    card: i64,
    /// Invoiced sales minus their returns.
    invoice: i64,
}

/// The tickets that a clerk took back or gave away.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ClerkTotals)]
struct ClerkTotalsBody {
    /// The clerk's name.
    clerk: String,
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    currency: Currency,
    /// Tickets that were returned in the till session that sold them.
    voided_tickets: i64,
    /// The price of the voided tickets, gift cards and passes.
    voided: i64,
    /// All other returned tickets, including exchanges.
    returned_tickets: i64,
    /// The price of the returned tickets, gift cards and passes.
    returned: i64,
    /// The refunds that were already owed when the clerk paid them. Omitted if there were none.
    #[serde(skip_serializing_if = "Option::is_none")]
    paid_out: Option<i64>,
    /// Complimentary tickets.
    comps: i64,
}

/// The money that the venue's tills took for one organization's events.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SellerTakings)]
struct SellerTakingsBody {
    /// The organization that owns the events; null if they are no longer in the catalog.
    #[schema(value_type = Option<String>)]
    seller_id: Option<OrganizationId>,
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    currency: Currency,
    /// Cash sales minus cash returns.
    cash: i64,
    /// Card sales minus card returns.
    card: i64,
    /// Invoiced sales minus their returns.
    invoice: i64,
}

/// A branch's sales of one organization's events. Sales, refunds and payments count when the venue records them.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ResellerTotals)]
struct ResellerTotalsBody {
    /// The branch's box office.
    #[schema(value_type = String)]
    office_id: OfficeId,
    /// The branch's name.
    name: String,
    /// The organization that owns the events.
    #[schema(value_type = String)]
    seller_id: OrganizationId,
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    currency: Currency,
    /// Tickets sold, including those that were canceled later.
    tickets: i64,
    /// The price of those tickets.
    sold: i64,
    /// The part of `sold` that a till invoiced, which the buyers owe directly.
    invoiced: i64,
    /// The amount that the branch refunded itself, or that the venue's till credited to it.
    voided: i64,
    /// The recorded commissions that the branch kept.
    commission: i64,
    /// The recorded payments from the branch.
    remitted: i64,
    /// `sold` minus `invoiced`, `voided`, `commission` and `remitted`.
    owed: i64,
}

/// Get a venue's box office report
///
/// Returns till closings, voids and comps by clerk, the tills' takings by seller, and the amounts that branches
/// and resellers owe.
#[utoipa::path(
    get, path = routes::VENUE_REPORTS.path, tag = "box office",
    params(("id" = String, Path, description = "The venue's id"), ReportPeriod),
    responses((status = 200, description = "The report", body = VenueReportBody)),
)]
async fn read_venue_report(
    context: RequestContext,
    Id(id): Id<VenueId>,
    Query(period): Query<ReportPeriod>,
) -> Result<axum::Json<VenueReportBody>, Problem> {
    let PeriodReport { from, to, figures, .. } = venue_report::load(&context, id, &period).await?;
    let resellers = figures.resellers.iter().map(|(key, totals)| {
        let (name, office_id, seller_id, currency) = key.clone();
        let balance = figures.reseller_balance(key);
        ResellerTotalsBody {
            office_id,
            name,
            seller_id,
            currency,
            tickets: totals.tickets,
            sold: totals.sold,
            invoiced: totals.invoiced,
            voided: totals.voided,
            commission: balance.commission,
            remitted: balance.remitted,
            owed: balance.owed,
        }
    });
    let resellers = resellers.collect();
    let closings = figures.closings.into_iter().map(|closing| TillClosingBody {
        till_id: closing.till,
        session: closing.receipt.session,
        receipt: closing.receipt.number,
        closed_at: format_timestamp(closing.receipt.at_ms),
        currency: closing.receipt.currency,
        expected: closing.session.drawer_balance(),
        rounding: closing.session.rounding,
        counted: closing.receipt.amount,
        difference: closing.difference(),
        card: closing.session.card,
        invoice: closing.session.invoice,
        clerk: closing.receipt.clerk,
    });
    let clerks = figures.clerks.into_iter().map(|((clerk, currency), totals)| ClerkTotalsBody {
        paid_out: figures.payouts.get(&(clerk.clone(), currency)).copied(),
        clerk,
        currency,
        voided_tickets: totals.voided_tickets,
        voided: totals.voided,
        returned_tickets: totals.returned_tickets,
        returned: totals.returned,
        comps: totals.comps,
    });
    let takings = figures.takings.into_iter().map(|((seller_id, currency), takings)| SellerTakingsBody {
        seller_id,
        currency,
        cash: takings.cash,
        card: takings.card,
        invoice: takings.invoice,
    });
    Ok(axum::Json(VenueReportBody {
        from: from.to_string(),
        to: to.to_string(),
        closings: closings.collect(),
        clerks: clerks.collect(),
        takings: takings.collect(),
        resellers,
    }))
}
