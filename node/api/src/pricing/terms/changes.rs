//! Previews, saves and resumes changes of inherited terms.

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::response::{IntoResponse as _, Response};
use marquee_compile_once::compile_once;
use marquee_formats::forms::PartialTermsForm;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Access, IdempotencyKey, PagedList, Pagination, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::{RequestKey, VenueId};
use marquee_services::RequestContext;
use marquee_services::pricing::terms::{
    AffectedPerformance, LayerChange, ReportPage, TermsReport, outdated_performances, preview_change,
    save_change, update_outdated,
};
use marquee_services::problem::{Problem, kinds};
use marquee_state::catalog::terms::{TermsLayer, TermsScope};
use marquee_state::catalog::validation::FieldFault;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::warnings::{ENGLISH, WarningBody};
use crate::catalog::organizer_access::{created_response, updated_response};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::TERMS_UPDATES, api_handler!(list_terms_updates))
        .api_route(&routes::TERMS_UPDATES_POST, api_handler!(resume_terms_updates))
}

/// The effect of a change of terms on the performances that inherit them.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TermsReport)]
pub(super) struct ReportBody {
    /// Id of the price list that the request has created.
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<String>,
    /// Number of performances that the request has updated.
    updated: usize,
    /// Number of performances that have yet to get their new terms. They are updated in the background.
    pending: usize,
    /// Number of performances whose new terms are invalid. They keep selling on their current terms.
    blocked: usize,
    /// The pending and blocked performances. After a saved change, `GET /v1/terms-updates` has the further pages.
    performances: PagedList<AffectedBody>,
    /// After a write: accepted rules that can never apply, and implausible values. Omitted if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    warnings: Option<Vec<WarningBody>>,
}

/// A performance whose terms differ from the inherited ones.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = AffectedPerformance)]
struct AffectedBody {
    /// Id of the performance.
    id: String,
    /// Id of its event.
    event_id: String,
    /// Start time.
    starts_at: String,
    /// The current values of the fields that differ.
    before: PartialTermsForm,
    /// Their new values.
    after: PartialTermsForm,
    /// The reason why the new terms are invalid.
    blocked_because: Option<String>,
}

impl From<TermsReport> for ReportBody {
    fn from(report: TermsReport) -> Self {
        let body = |affected: &AffectedPerformance| AffectedBody {
            id: affected.performance.id.to_string(),
            event_id: affected.performance.event.to_string(),
            starts_at: format_timestamp(affected.performance.schedule.starts_at_ms),
            before: PartialTermsForm::from_terms(&affected.before),
            after: PartialTermsForm::from_terms(&affected.after),
            blocked_because: affected.problem.as_ref().map(Problem::message),
        };
        let performances = PagedList::new(report.performances.iter().map(body).collect(), report.next);
        Self {
            id: None,
            updated: report.updated,
            pending: report.pending,
            blocked: report.blocked,
            performances,
            warnings: None,
        }
    }
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct DryRunQuery {
    /// Whether to report the result without changing anything.
    pub(super) dry_run: Option<bool>,
}

/// The page that a dry run asks for, or `None` to save the change.
pub(super) struct Preview(Option<ReportPage>);

impl FromRequestParts<App> for Preview {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let Query(query) = Query::<DryRunQuery>::from_request_parts(parts, app).await?;
        let page = report_page(&Pagination::from_request_parts(parts, app).await?)?;
        Ok(Self((query.dry_run == Some(true)).then_some(page)))
    }
}

fn report_page(pagination: &Pagination) -> Result<ReportPage, Problem> {
    let page =
        ReportPage { after: pagination.decode_cursor()?, limit: pagination.limit, ..ReportPage::default() };
    Ok(page)
}

/// Previews or saves a change.
#[compile_once]
pub(super) async fn submit(
    context: &RequestContext,
    key: Option<RequestKey>,
    preview: Preview,
    change: LayerChange,
) -> Result<Response, Problem> {
    let result = match preview.0 {
        Some(page) => preview_change(context, &change, page).await,
        None => save_change(context, key, &change).await,
    };
    let report = result.map_err(|problem| nest_pointers(problem, "/terms"))?;
    let version = report.version;
    let mut body = ReportBody::from(report);
    body.warnings = WarningBody::list(change.warnings(context, ENGLISH, &TermsLayer::default()));
    if preview.0.is_some() || change.layer.is_none() {
        return Ok(axum::Json(body).into_response());
    }
    if let (TermsScope::List(id), Some(0)) = (change.scope, change.version) {
        body.id = Some(id.to_string());
        return Ok(created_response(&format!("{}/{id}", routes::PRICE_LISTS.path), version, body));
    }
    Ok(updated_response(version, body))
}

/// Moves the errors about terms under the member of the request that contains them.
pub(super) fn nest_pointers(problem: Problem, member: &str) -> Problem {
    if problem.code() != kinds::INVALID.code || problem.errors().is_empty() {
        return problem;
    }
    let faults = problem.errors().iter().map(|error| {
        let is_outside =
            ["/name", "/conditions", "/price_list"].into_iter().any(|field| error.pointer.starts_with(field));
        FieldFault {
            pointer: format!("{}{}", if is_outside { "" } else { member }, error.pointer),
            detail: error.detail.clone(),
        }
    });
    Problem::invalid_fields(faults.collect())
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct VenueQuery {
    /// Only the performances at this venue.
    #[param(value_type = Option<String>)]
    venue_id: Option<VenueId>,
}

impl VenueQuery {
    fn scope(&self) -> TermsScope {
        self.venue_id.map_or(TermsScope::Organization, TermsScope::Venue)
    }
}

/// List the performances that lack their inherited terms
///
/// The list is empty unless a change of terms is unfinished, or has made some performances' terms invalid.
#[utoipa::path(
    get, path = routes::TERMS_UPDATES.path, tag = "organizing", params(VenueQuery, Pagination),
    responses((status = 200, description = "The pending and blocked performances", body = ReportBody)),
)]
async fn list_terms_updates(
    context: RequestContext,
    Access(grant): Access,
    Query(query): Query<VenueQuery>,
    page: Pagination,
) -> Result<axum::Json<ReportBody>, Problem> {
    let report =
        outdated_performances(&context, grant.organization, query.scope(), report_page(&page)?).await?;
    Ok(axum::Json(report.into()))
}

/// Continue an unfinished change of terms
///
/// Updates performances for up to five seconds. Without this request, they are updated in the background.
#[utoipa::path(
    post, path = routes::TERMS_UPDATES_POST.path, tag = "organizing", params(VenueQuery),
    responses((status = 200, description = "The performances that are left", body = ReportBody)),
)]
async fn resume_terms_updates(
    context: RequestContext,
    Access(grant): Access,
    Query(query): Query<VenueQuery>,
    _key: IdempotencyKey,
) -> Result<axum::Json<ReportBody>, Problem> {
    Ok(axum::Json(update_outdated(&context, grant.organization, query.scope()).await?.into()))
}
