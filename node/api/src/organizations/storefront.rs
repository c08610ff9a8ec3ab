//! The URL of an organization's storefront.

use marquee_http::extract::{CanonicalUrl, Json};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_services::organizations::storefront_settings::{StorefrontSettings, read_settings, set_slug};
use marquee_services::problem::Problem;
use marquee_state::slugs::SLUG_CHARS;
use serde::Deserialize;
use utoipa::ToSchema;

use super::OrganizationRequest;
use crate::constraints::constraints;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ORGANIZATION_STOREFRONT, api_handler!(read_storefront))
        .api_route(&routes::ORGANIZATION_STOREFRONT_PUT, api_handler!(set_storefront_slug))
}

/// A storefront's new URL.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct StorefrontForm {
    /// The name in `/s/{slug}`: words of `a-z` and `0-9`, joined by hyphens.
    slug: String,
}

constraints!(StorefrontForm {
    slug: combine_constraints(
        length_range(SLUG_CHARS),
        matching_pattern("[a-z0-9]+(-[a-z0-9]+)*", "riverside-players")
    )
});

/// Get an organization's storefront
#[utoipa::path(
    get, path = routes::ORGANIZATION_STOREFRONT.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The storefront", body = StorefrontSettings)),
)]
async fn read_storefront(
    request: OrganizationRequest,
    base_url: CanonicalUrl,
) -> Result<axum::Json<StorefrontSettings>, Problem> {
    Ok(axum::Json(read_settings(&request.context, request.record.id, &base_url.0).await?))
}

/// Change a storefront's slug
///
/// Former slugs keep working, and no other organization can take them. A slug that is taken, or would be the
/// organization's eleventh, is rejected with `organization-conflict`.
#[utoipa::path(
    put, path = routes::ORGANIZATION_STOREFRONT_PUT.path, tag = "organizing", request_body = StorefrontForm,
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The updated storefront", body = StorefrontSettings)),
)]
async fn set_storefront_slug(
    request: OrganizationRequest,
    base_url: CanonicalUrl,
    Json(form): Json<StorefrontForm>,
) -> Result<axum::Json<StorefrontSettings>, Problem> {
    set_slug(&request.context, None, request.record.id, &form.slug).await?;
    read_storefront(request, base_url).await
}
