//! Searching the audit log, for the API and the pages.

use axum::extract::Path;
use marquee_http::extract::{Access, PagedList, Pagination, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::OrganizationId;
use marquee_services::RequestContext;
use marquee_services::organizations::audit_log;
use marquee_services::organizations::audit_log::AuditRow;
use marquee_services::organizations::audit_queries::AuditQuery;
use marquee_services::problem::{Problem, kinds};
use marquee_state::audit::PLATFORM_LOG;
use marquee_views::organizations::audit_params::AuditParams;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ORGANIZATION_AUDIT_LOG, api_handler!(search_organization_audit_log))
        .api_route(&routes::PLATFORM_AUDIT_LOG, api_handler!(search_platform_audit_log))
}

async fn list(
    context: &RequestContext,
    log: OrganizationId,
    params: &AuditParams,
    page: &Pagination,
) -> Result<axum::Json<PagedList<AuditRow>>, Problem> {
    let query =
        AuditQuery { log, filter: params.to_filter()?, before: page.decode_cursor()?, limit: page.limit };
    let (rows, next) = audit_log::search(context, query).await?;
    Ok(axum::Json(PagedList::new(rows, next)))
}

/// Search an organization's audit log
///
/// A request reads at most 10,000 entries, so a page can be short or empty and still have `next`.
#[utoipa::path(
    get, path = routes::ORGANIZATION_AUDIT_LOG.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization"), AuditParams, Pagination),
    responses((status = 200, description = "The entries, newest first", body = PagedList<AuditRow>)),
)]
async fn search_organization_audit_log(
    context: RequestContext,
    Access(grant): Access,
    Path(id): Path<String>,
    Query(params): Query<AuditParams>,
    page: Pagination,
) -> Result<axum::Json<PagedList<AuditRow>>, Problem> {
    let id: OrganizationId = id.parse().map_err(|_no_id| Problem::new(kinds::UNKNOWN_ORGANIZATION))?;
    context.organizations().find(Some(context.account()?), id).await?;
    list(&context, grant.organization, &params, &page).await
}

/// Search the platform's audit log
///
/// It contains the actions of operators and support staff, and their access to personal data.
#[utoipa::path(
    get, path = routes::PLATFORM_AUDIT_LOG.path, tag = "organizing",
    params(AuditParams, Pagination),
    responses((status = 200, description = "The entries, newest first", body = PagedList<AuditRow>)),
)]
async fn search_platform_audit_log(
    context: RequestContext,
    Query(params): Query<AuditParams>,
    page: Pagination,
) -> Result<axum::Json<PagedList<AuditRow>>, Problem> {
    list(&context, PLATFORM_LOG, &params, &page).await
}
