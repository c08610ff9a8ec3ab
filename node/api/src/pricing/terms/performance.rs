//! Routes for a performance's price list, its overrides and the sources of its terms.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::response::Response;
use marquee_formats::forms::PartialTermsForm;
use marquee_http::extract::{Id, IdempotencyKey, IfMatch, Json, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::PerformanceId;
use marquee_services::RequestContext;
use marquee_services::catalog::CatalogWriter;
use marquee_services::problem::{Problem, kinds};
use marquee_state::catalog::terms::{ListChoice, PartialTerms, ResolvedTerms, TermsRequest};
use marquee_state::catalog::{Action, Performance};
use marquee_state::organizations::{Permission, Resource};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::changes::{DryRunQuery, nest_pointers};
use super::warnings::WarningBody;
use crate::catalog::organizer_access::{updated_response, validate_form};
use crate::constraints::constraints;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::PERFORMANCE_TERMS, api_handler!(read_performance_terms))
        .api_route(&routes::PERFORMANCE_TERMS_PUT, api_handler!(update_performance_terms))
}

/// The resolved terms of a performance, with their sources.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PerformanceTerms)]
struct PerformanceTermsBody {
    /// The id of the chosen list, `auto` or `none`; null if the performance inherits nothing.
    price_list: Option<String>,
    /// Id of the price list that applies.
    applied_price_list: Option<String>,
    /// The performance's own fields.
    overrides: PartialTermsForm,
    /// All resolved fields.
    terms: PartialTermsForm,
    /// Each field's source: `default`, `organization`, `venue`, `last_performance`, `event`, `price_list` or `own`.
    sources: BTreeMap<String, String>,
    /// The fields that are not inherited because their amounts are in another currency, with their sources.
    skipped: BTreeMap<String, String>,
    /// The resolved prices.
    prices: Vec<ResolvedPrice>,
    /// Whether the performance is currently sold on other terms than these.
    outdated: bool,
    /// Rules that can never apply, and implausible values. Omitted if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    warnings: Option<Vec<WarningBody>>,
}

/// A price with its source.
#[derive(Debug, Serialize, ToSchema)]
struct ResolvedPrice {
    /// Key of the price category.
    category: String,
    /// Key of the ticket type.
    concession: String,
    /// The configured price, in minor units.
    amount: i64,
    /// The price for an online buyer now, including tax and per-ticket fees, if no tier is sold out.
    all_in_amount: i64,
    /// The layer that sets the price.
    source: &'static str,
}

/// The price list and overrides of a performance.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct PerformanceTermsForm {
    /// The id of a price list, `none`, or the default `auto` for the event's list or else the best automatic one.
    #[serde(default)]
    price_list: Option<String>,
    /// The performance's own fields. They replace all previous overrides.
    #[serde(default)]
    overrides: Option<PartialTermsForm>,
}

constraints!(PerformanceTermsForm { price_list: price_list_choice() });

fn load(
    context: &RequestContext,
    permission: Permission,
    id: PerformanceId,
) -> Result<(CatalogWriter, Arc<Performance>, TermsRequest), Problem> {
    let catalog = context.replica().catalog_cache().read();
    let unknown = || Problem::new(kinds::UNKNOWN_PERFORMANCE);
    let performance = catalog.performance_or_draft(id).cloned().ok_or_else(unknown)?;
    let grant = context.authorize(permission, Resource::Performance(id))?;
    let request = TermsRequest::for_performance(&catalog, &performance).ok_or_else(unknown)?;
    Ok((CatalogWriter::for_grant(context.replica(), &grant), performance, request))
}

fn render(context: &RequestContext, performance: &Performance, resolved: &ResolvedTerms) -> Response {
    let current = context.replica().catalog_cache().read().current_terms(performance);
    let prices = resolved.prices().filter_map(|(price, source)| {
        Some(ResolvedPrice {
            category: price.category.clone()?,
            concession: price.concession.clone()?,
            amount: price.amount?,
            all_in_amount: resolved.buyer_price(price.amount?, context.now_ms()),
            source: source.name(),
        })
    });
    let names = |field: &str, source: &str| (field.to_owned(), source.to_owned());
    let body = PerformanceTermsBody {
        price_list: resolved.supplement().inheritance.map(|inheritance| inheritance.price_list.to_string()),
        applied_price_list: resolved.price_list.as_ref().map(|(id, _name)| id.to_string()),
        overrides: PartialTermsForm::from_terms(resolved.overrides()),
        terms: PartialTermsForm::from_terms(&resolved.terms),
        sources: resolved
            .terms
            .fields()
            .into_iter()
            .map(|field| names(field.name(), resolved.source(field).name()))
            .collect(),
        skipped: resolved
            .skipped()
            .iter()
            .map(|(field, source)| names(field.name(), source.name()))
            .collect(),
        prices: prices.collect(),
        outdated: resolved.differs_from(&current),
        warnings: WarningBody::for_terms(&resolved.terms, Some(performance.schedule), context.now_ms()),
    };
    updated_response(performance.stamp.version, body)
}

fn render_stored(context: &RequestContext, id: PerformanceId) -> Result<Response, Problem> {
    let (writer, performance, request) = load(context, Permission::View, id)?;
    Ok(render(context, &performance, &writer.resolve_terms(&request)))
}

/// Get the sources of a performance's terms
#[utoipa::path(
    get, path = routes::PERFORMANCE_TERMS.path, tag = "organizing",
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 200, description = "The resolved terms", body = PerformanceTermsBody)),
)]
async fn read_performance_terms(
    context: RequestContext,
    Id(id): Id<PerformanceId>,
) -> Result<Response, Problem> {
    render_stored(&context, id)
}

/// Set a performance's price list and overrides
///
/// The performance inherits every other field from now on. Choosing another list also drops the fields that were
/// taken from the event's last performance. Holds and sold tickets keep their prices.
#[utoipa::path(
    put, path = routes::PERFORMANCE_TERMS_PUT.path, tag = "organizing", request_body = PerformanceTermsForm,
    params(
        DryRunQuery, ("id" = String, Path, description = "The performance's id"),
        ("If-Match" = String, Header, description = "The performance's current ETag"),
    ),
    responses((status = 200, description = "The resolved terms", body = PerformanceTermsBody)),
)]
async fn update_performance_terms(
    context: RequestContext,
    Id(id): Id<PerformanceId>,
    if_match: IfMatch,
    Query(query): Query<DryRunQuery>,
    key: IdempotencyKey,
    Json(form): Json<PerformanceTermsForm>,
) -> Result<Response, Problem> {
    let (writer, performance, mut request) = load(&context, Permission::EditCatalog, id)?;
    let validated = validate_form(|faults| {
        let choice: ListChoice =
            faults.ok_or_record("/price_list", form.price_list.as_deref().unwrap_or("auto").parse())?;
        if choice != request.inheritance.price_list {
            request = request.without_overrides();
        }
        request.inheritance.overrides = PartialTerms::default();
        let request = request.with_list(choice);
        let inherited = writer.resolve_terms(&request).terms.currency;
        let overrides = form.overrides.unwrap_or_default().to_terms(inherited, &request.zone, faults);
        let resolved = writer.resolve_terms(&request.with_overrides(overrides));
        Some((resolved.to_offer(performance.schedule, faults)?, resolved))
    });
    let (offer, resolved) = validated.map_err(|problem| nest_pointers(problem, "/overrides"))?;
    if query.dry_run == Some(true) {
        return Ok(render(&context, &performance, &resolved));
    }
    let version = if_match.version().or(Some(performance.stamp.version));
    let action = Action::UpdatePerformance { performance: id, version, offer };
    writer.write_with_terms(key.key(), action, resolved.supplement()).await?;
    render_stored(&context, id)
}
