//! An organization's account mapping, and the daily summary that uses it.

use axum::response::{IntoResponse, Response};
use marquee_http::extract::{Access, Json, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_services::RequestContext;
use marquee_services::accounting::daily_summary::{DailySummary, FileChoice};
use marquee_services::organizations::account_mapping::{
    AccountMappingForm, RATES_MAX, read_mapping, save_mapping,
};
use marquee_services::problem::Problem;
use marquee_services::reports::params::ReportPeriod;
use marquee_state::organizations::AccountingProgram;
use marquee_views::accounting::params::{PeriodChoice, VenueChoice};
use serde::Serialize;
use utoipa::ToSchema;

use crate::constraints::constraints;
use crate::organizations::OrganizationRequest;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ACCOUNT_MAPPING, api_handler!(read_account_mapping))
        .api_route(&routes::ACCOUNT_MAPPING_PUT, api_handler!(set_account_mapping))
        .api_route(&routes::DAILY_SUMMARY, api_handler!(list_daily_summary_files))
        .api_route(&routes::DAILY_SUMMARY_CSV, api_handler!(export_daily_summary))
}

constraints!(AccountMappingForm {
    program: one_of(AccountingProgram::ALL.iter().map(|program| program.name())),
    rates: max_items(RATES_MAX)
});

/// The files that an accounting program imports for a period.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = DailySummary)]
struct DailySummaryBody {
    /// The first day.
    from: String,
    /// The last day.
    to: String,
    /// The files, by currency and day. Empty if the period has no amounts.
    files: Vec<SummaryFileBody>,
}

/// One file of a daily summary.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = DailySummaryFile)]
struct SummaryFileBody {
    /// The value for the download's `file` parameter.
    name: String,
    /// ISO 4217 code.
    currency: String,
}

/// Get an organization's account mapping
#[utoipa::path(
    get, path = routes::ACCOUNT_MAPPING.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The mapping", body = AccountMappingForm)),
)]
async fn read_account_mapping(
    request: OrganizationRequest,
) -> Result<axum::Json<AccountMappingForm>, Problem> {
    Ok(axum::Json(read_mapping(&request.context, request.record.id).await?))
}

/// Set an organization's account mapping
///
/// Replaces the whole mapping. It applies to every later download of the daily summary, also of closed periods.
#[utoipa::path(
    put, path = routes::ACCOUNT_MAPPING_PUT.path, tag = "organizing", request_body = AccountMappingForm,
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The updated mapping", body = AccountMappingForm)),
)]
async fn set_account_mapping(
    request: OrganizationRequest,
    Json(form): Json<AccountMappingForm>,
) -> Result<axum::Json<AccountMappingForm>, Problem> {
    save_mapping(&request.context, None, request.record.id, &form).await?;
    read_account_mapping(request).await
}

/// List the files of a daily summary
///
/// The summary has one entry for each day and currency, on the organization's own accounts. Fails with
/// `accounts-unmapped`, which lists the accounts, if the account mapping is incomplete.
#[utoipa::path(
    get, path = routes::DAILY_SUMMARY.path, tag = "organizing",
    params(VenueChoice, PeriodChoice, ReportPeriod),
    responses((status = 200, description = "The files", body = DailySummaryBody)),
)]
async fn list_daily_summary_files(
    context: RequestContext,
    Access(grant): Access,
    Query(venue): Query<VenueChoice>,
    Query(period): Query<PeriodChoice>,
    Query(days): Query<ReportPeriod>,
) -> Result<axum::Json<DailySummaryBody>, Problem> {
    let summary =
        DailySummary::load(&context, grant.organization, &venue.venue_id, &period.period, &days).await?;
    let from = summary.from.to_string();
    let to = summary.to.to_string();
    let files = summary
        .into_files()?
        .into_iter()
        .map(|file| SummaryFileBody { name: file.name, currency: file.currency.to_string() });
    Ok(axum::Json(DailySummaryBody { from, to, files: files.collect() }))
}

/// Download a file of a daily summary
///
/// Select the same venue and period as for the list of files.
#[utoipa::path(
    get, path = routes::DAILY_SUMMARY_CSV.path, tag = "organizing",
    params(VenueChoice, PeriodChoice, ReportPeriod, FileChoice),
    responses((status = 200, description = "The file, in the program's format", content_type = "text/csv")),
)]
async fn export_daily_summary(
    context: RequestContext,
    Access(grant): Access,
    Query(venue): Query<VenueChoice>,
    Query(period): Query<PeriodChoice>,
    Query(days): Query<ReportPeriod>,
    Query(choice): Query<FileChoice>,
) -> Result<Response, Problem> {
    let summary =
        DailySummary::load(&context, grant.organization, &venue.venue_id, &period.period, &days).await?;
    let file = summary.into_file(&choice)?;
    Ok((file.headers(), file.content).into_response())
}
