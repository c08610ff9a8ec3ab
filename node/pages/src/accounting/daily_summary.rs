//! `/organizer/accounting/summary`: the files for an accounting program, or the accounts that they still need.

use askama::Template;
use axum::http::Uri;
use axum::response::{IntoResponse, Response};
use marquee_http::extract::Query;
use marquee_ledger::accounting::TaxClass;
use marquee_services::accounting::daily_summary::{DailySummary, FileChoice, SummaryFile};
use marquee_services::problem::Problem;
use marquee_services::reports::params::ReportPeriod;
use marquee_state::organizations::{AccountingProgram, Permission, Resource};
use marquee_views::accounting::params::{PeriodChoice, VenueChoice};

use crate::back_office::access::OrganizerContext;
use crate::back_office::view_models::Breadcrumb;
use crate::site::page_context::{NavItem, PageLayout};

#[derive(Template)]
#[template(path = "accounting/daily_summary.html")]
struct DailySummaryPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    period: String,
    from: String,
    to: String,
    venue_id: Option<String>,
    /// The query string that repeats the selection.
    selection: String,
    instructions: String,
    unmapped: Vec<String>,
    /// `None` if the caller may not change the mapping.
    mapping_link: Option<String>,
    files: Vec<SummaryFile>,
}

pub(crate) async fn show_summary(
    organizer: OrganizerContext,
    uri: Uri,
    Query(venue): Query<VenueChoice>,
    Query(period): Query<PeriodChoice>,
    Query(days): Query<ReportPeriod>,
) -> Result<Response, Problem> {
    let OrganizerContext { page_context, localizer, grant, .. } = organizer;
    let context = page_context.context();
    let summary =
        DailySummary::load(&context, grant.organization, &venue.venue_id, &period.period, &days).await?;
    let mut unmapped = Vec::new();
    let mut suggested = Vec::new();
    for &(account, rate) in &summary.unmapped {
        let label = localizer.texts().word("accounting-account", account);
        if let TaxClass::Rate(rate) = rate {
            unmapped
                .push(format!("{label}, {}", localizer.with("accounting-rate", "rate", &rate.to_string())));
            suggested.push(format!("add={account}:{rate}"));
        } else {
            unmapped.push(label);
        }
    }
    unmapped.dedup();
    let may_map = context.is_allowed(Permission::SettleBalances, Resource::Organization(grant.organization));
    page_context.render(&DailySummaryPage {
        frame: page_context.layout(NavItem::Organize),
        trail: vec![Breadcrumb::new("/organizer/accounting", localizer.t("accounting-title"))],
        period: localizer.format_period(summary.from, summary.to),
        from: summary.from.to_string(),
        to: summary.to.to_string(),
        venue_id: venue.venue_id,
        selection: uri.query().unwrap_or_default().to_owned(),
        instructions: localizer
            .texts()
            .word("daily-summary-import", summary.program.map_or("none", AccountingProgram::name)),
        unmapped,
        mapping_link: may_map.then(|| format!("/organizer/account-mapping?{}", suggested.join("&"))),
        files: summary.files,
    })
}

pub(crate) async fn export_summary(
    organizer: OrganizerContext,
    Query(venue): Query<VenueChoice>,
    Query(period): Query<PeriodChoice>,
    Query(days): Query<ReportPeriod>,
    Query(choice): Query<FileChoice>,
) -> Result<Response, Problem> {
    let context = organizer.context();
    let seller = organizer.grant.organization;
    let summary = DailySummary::load(&context, seller, &venue.venue_id, &period.period, &days).await?;
    let file = summary.into_file(&choice)?;
    Ok((file.headers(), file.content).into_response())
}
