//! Searching the audit log, for the API and the pages.

use axum::extract::Path;
use jiff::Timestamp;
use jiff::civil::Date;
use marquee_cluster::queries::audit::AuditQuery;
use marquee_ledger::{AccountId, OrganizationId};
pub use marquee_services::audit_log::AuditRow;
use marquee_services::organizations::api_keys::parse_id;
use marquee_services::{RequestContext, audit_log};
use marquee_state::audit::{AuditFilter, PLATFORM_LOG};
use serde::Deserialize;

use crate::extract::{Access, PagedList, Pagination, Query};
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, Problem, kinds, routes};

const DAY_MS: i64 = 86_400_000;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ORGANIZATION_AUDIT_LOG, routes!(search_organization_audit_log))
        .api_route(&routes::PLATFORM_AUDIT_LOG, routes!(search_platform_audit_log))
}

/// The filters in a query string. An empty value is no filter.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub struct AuditParams {
    /// The id of the acting account or API key.
    pub actor: Option<String>,
    /// Text that the action contains, such as `members` or `.export`.
    pub action: Option<String>,
    /// An id, or other text that the target or the detail contains.
    pub target: Option<String>,
    /// The start of the period: a day in UTC, or an RFC 3339 timestamp.
    pub from: Option<String>,
    /// The last day of the period in UTC, or its exclusive end as an RFC 3339 timestamp.
    pub to: Option<String>,
}

impl AuditParams {
    /// Parses the filters. An actor that is not an id matches no entry.
    ///
    /// # Errors
    /// `invalid-query` if the period is malformed.
    pub fn to_filter(&self) -> Result<AuditFilter, Problem> {
        let [actor, action, target, from, to] =
            [&self.actor, &self.action, &self.target, &self.from, &self.to]
                .map(|value| value.as_deref().map(str::trim).filter(|text| !text.is_empty()));
        Ok(AuditFilter {
            actor: actor.map(|id| parse_id(id).or_else(|| id.parse().ok()).unwrap_or(AccountId(0))),
            action: action.unwrap_or_default().to_lowercase(),
            target: target.unwrap_or_default().to_owned(),
            from_ms: from.map(|text| parse_time("from", text, 0)).transpose()?.unwrap_or_default(),
            until_ms: to.map(|text| parse_time("to", text, DAY_MS)).transpose()?,
        })
    }
}

/// Parses a timestamp, or a day to whose start it adds `day_offset_ms`.
fn parse_time(name: &str, text: &str, day_offset_ms: i64) -> Result<u64, Problem> {
    let millis = text.parse::<Timestamp>().map(Timestamp::as_millisecond).or_else(|_not_a_timestamp| {
        // The last valid day is beyond the range of `Timestamp`.
        let start = text.parse::<Date>().map(|day| day.duration_since(Date::constant(1970, 1, 1)));
        start.map(|start| start.as_secs() * 1_000 + day_offset_ms)
    });
    millis.map(|millis| u64::try_from(millis).unwrap_or_default()).map_err(|_not_a_day| {
        Problem::new(kinds::INVALID_QUERY)
            .detail(format!("{name}: must be a day such as 2030-12-31, or a timestamp"))
    })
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
