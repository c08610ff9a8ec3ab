//! Routes for the terms of an organization, venue or event.

use axum::response::Response;
use marquee_formats::forms::terms::{REFUND_HOURS_MAX, TIMEOUT_MINUTES_MAX};
use marquee_formats::forms::{PartialTermsForm, TermsPriceForm};
use marquee_http::extract::{Access, Id, IdempotencyKey, IfMatch, Json, Pagination};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::pricing::MAX_RULES;
use marquee_ledger::{EventId, OrganizationId, VenueId};
use marquee_services::RequestContext;
use marquee_services::pricing::terms::{LayerChange, layer_zone, read_layer};
use marquee_services::problem::Problem;
use marquee_state::catalog::rules::INSTRUCTIONS_CHARS_MAX;
use marquee_state::catalog::terms::{TermsLayer, TermsScope};
use marquee_state::catalog::validation::{
    CONCESSIONS_MAX, PRICE_MAX, PRICES_MAX, REFUND_PERCENT_MAX, TEXT_CHARS_MAX,
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::changes::{DryRunQuery, Preview, ReportBody, submit};
use crate::catalog::organizer_access::{updated_response, validate_form};
use crate::constraints::constraints;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ORGANIZATION_TERMS, api_handler!(read_organization_terms))
        .api_route(&routes::ORGANIZATION_TERMS_PUT, api_handler!(update_organization_terms))
        .api_route(&routes::VENUE_TERMS, api_handler!(read_venue_terms))
        .api_route(&routes::VENUE_TERMS_PUT, api_handler!(update_venue_terms))
        .api_route(&routes::EVENT_TERMS, api_handler!(read_event_terms))
        .api_route(&routes::EVENT_TERMS_PUT, api_handler!(update_event_terms))
}

constraints!(PartialTermsForm {
    currency: currency_code(),
    concessions: array_of(1..=CONCESSIONS_MAX, non_blank_line(TEXT_CHARS_MAX)),
    prices: max_items(PRICES_MAX),
    hidden_concessions: max_properties(CONCESSIONS_MAX),
    refund_until_hours_before: at_most(REFUND_HOURS_MAX),
    refund_share_percent: at_most(REFUND_PERCENT_MAX),
    ticket_limit: at_most(u16::MAX),
    hold_minutes: number_range(1..=TIMEOUT_MINUTES_MAX),
    extension_minutes: number_range(0..=TIMEOUT_MINUTES_MAX),
    payment_minutes: number_range(1..=TIMEOUT_MINUTES_MAX),
    fees: max_items(MAX_RULES),
    tiers: max_items(MAX_RULES),
    group_discounts: max_items(MAX_RULES),
    add_ons: max_items(MAX_RULES),
    questions: max_items(MAX_RULES),
    donation_note: max_length(INSTRUCTIONS_CHARS_MAX)
});

constraints!(TermsPriceForm {
    category: non_blank_line(TEXT_CHARS_MAX),
    concession: non_blank_line(TEXT_CHARS_MAX),
    amount: number_range(0..=PRICE_MAX)
});

/// The terms that the performances of an organization, venue or event inherit.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct SharedTermsForm {
    /// Only for an event: the id of its price list, `none`, or the default `auto` for the best automatic list.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    price_list: Option<String>,
    /// The fields that are set. An empty object deletes them all. Of these three, only an event can set `tax`.
    terms: PartialTermsForm,
}

constraints!(SharedTermsForm { price_list: price_list_choice() });

impl SharedTermsForm {
    fn to_change(
        &self,
        context: &RequestContext,
        organization: OrganizationId,
        scope: TermsScope,
        if_match: IfMatch,
    ) -> Result<LayerChange, Problem> {
        let zone = layer_zone(context, organization, scope);
        validate_form(|faults| {
            let mut layer = TermsLayer::new(
                faults.with_prefix("/terms", |faults| self.terms.to_terms(None, &zone, faults)),
            );
            layer.price_list =
                faults.ok_or_record("/price_list", self.price_list.as_deref().unwrap_or("auto").parse())?;
            let layer = (layer != TermsLayer::default()).then_some(layer);
            Some(LayerChange::new(organization, scope, if_match.version(), layer))
        })
    }
}

fn read_terms(
    context: &RequestContext,
    organization: OrganizationId,
    scope: TermsScope,
) -> Result<Response, Problem> {
    let layer = read_layer(context, organization, scope)?;
    let price_list = matches!(scope, TermsScope::Event(_)).then(|| layer.price_list.to_string());
    Ok(updated_response(
        layer.version,
        SharedTermsForm { price_list, terms: PartialTermsForm::from_terms(&layer.terms) },
    ))
}

/// Get an organization's terms
#[utoipa::path(
    get, path = routes::ORGANIZATION_TERMS.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization's id")),
    responses((status = 200, description = "The terms of sale", body = SharedTermsForm)),
)]
async fn read_organization_terms(
    context: RequestContext,
    Id(id): Id<OrganizationId>,
) -> Result<Response, Problem> {
    read_terms(&context, id, TermsScope::Organization)
}

/// Replace an organization's terms
///
/// Updates the performances that inherit them. Holds and sold tickets keep their prices.
#[utoipa::path(
    put, path = routes::ORGANIZATION_TERMS_PUT.path, tag = "organizing", request_body = SharedTermsForm,
    params(
        DryRunQuery, Pagination, ("id" = String, Path, description = "The organization's id"),
        ("If-Match" = String, Header, description = "The current ETag of the terms"),
    ),
    responses((status = 200, description = "The effect on performances", body = ReportBody)),
)]
async fn update_organization_terms(
    context: RequestContext,
    Id(id): Id<OrganizationId>,
    if_match: IfMatch,
    preview: Preview,
    key: IdempotencyKey,
    Json(form): Json<SharedTermsForm>,
) -> Result<Response, Problem> {
    let change = form.to_change(&context, id, TermsScope::Organization, if_match)?;
    submit(&context, key.key(), preview, change).await
}

/// Get your terms for a venue
#[utoipa::path(
    get, path = routes::VENUE_TERMS.path, tag = "organizing",
    params(("id" = String, Path, description = "The venue's id")),
    responses((status = 200, description = "The terms of sale", body = SharedTermsForm)),
)]
async fn read_venue_terms(
    context: RequestContext,
    Id(id): Id<VenueId>,
    Access(grant): Access,
) -> Result<Response, Problem> {
    read_terms(&context, grant.organization, TermsScope::Venue(id))
}

/// Replace your terms for a venue
///
/// Updates the performances that inherit them. Holds and sold tickets keep their prices.
#[utoipa::path(
    put, path = routes::VENUE_TERMS_PUT.path, tag = "organizing", request_body = SharedTermsForm,
    params(
        DryRunQuery, Pagination, ("id" = String, Path, description = "The venue's id"),
        ("If-Match" = String, Header, description = "The current ETag of the terms"),
    ),
    responses((status = 200, description = "The effect on performances", body = ReportBody)),
)]
async fn update_venue_terms(
    context: RequestContext,
    Id(id): Id<VenueId>,
    Access(grant): Access,
    if_match: IfMatch,
    preview: Preview,
    key: IdempotencyKey,
    Json(form): Json<SharedTermsForm>,
) -> Result<Response, Problem> {
    let change = form.to_change(&context, grant.organization, TermsScope::Venue(id), if_match)?;
    submit(&context, key.key(), preview, change).await
}

/// Get an event's terms
#[utoipa::path(
    get, path = routes::EVENT_TERMS.path, tag = "organizing",
    params(("id" = String, Path, description = "The event's id")),
    responses((status = 200, description = "The terms of sale", body = SharedTermsForm)),
)]
async fn read_event_terms(
    context: RequestContext,
    Id(id): Id<EventId>,
    Access(grant): Access,
) -> Result<Response, Problem> {
    read_terms(&context, grant.organization, TermsScope::Event(id))
}

/// Replace an event's terms
///
/// Updates the performances that inherit them. Holds and sold tickets keep their prices.
#[utoipa::path(
    put, path = routes::EVENT_TERMS_PUT.path, tag = "organizing", request_body = SharedTermsForm,
    params(
        DryRunQuery, Pagination, ("id" = String, Path, description = "The event's id"),
        ("If-Match" = String, Header, description = "The current ETag of the terms"),
    ),
    responses((status = 200, description = "The effect on performances", body = ReportBody)),
)]
async fn update_event_terms(
    context: RequestContext,
    Id(id): Id<EventId>,
    Access(grant): Access,
    if_match: IfMatch,
    preview: Preview,
    key: IdempotencyKey,
    Json(form): Json<SharedTermsForm>,
) -> Result<Response, Problem> {
    let change = form.to_change(&context, grant.organization, TermsScope::Event(id), if_match)?;
    submit(&context, key.key(), preview, change).await
}
