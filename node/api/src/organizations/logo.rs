//! Upload and removal of an organization's logo.

use axum::extract::{FromRequest, Request, State};
use axum::http::StatusCode;
use marquee_http::extract::RawBody;
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_services::organizations::use_cases;
use marquee_services::problem::Problem;
use marquee_state::organizations::{Edit, ProfileField};

use super::{OrganizationBody, OrganizationRequest, OrganizationResult};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ORGANIZATION_LOGO_PUT, api_handler!(upload_logo))
        .api_route(&routes::ORGANIZATION_LOGO_DELETE, api_handler!(delete_logo))
}

/// Set an organization's logo
///
/// Send a JPEG, PNG, WebP or GIF file as the body. It replaces the current logo, and counts toward the image quota.
#[utoipa::path(
    put, path = routes::ORGANIZATION_LOGO_PUT.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization")),
    request_body(description = "The image file", content(("image/*"))),
    responses((status = 200, description = "The updated organization", body = OrganizationBody)),
)]
async fn upload_logo(
    State(app): State<App>,
    target: OrganizationRequest,
    request: Request,
) -> OrganizationResult {
    let upload = async { RawBody::from_request(request, &app).await.map(|body| body.0) };
    let record = use_cases::set_logo(&target.context, target.record.id, upload).await?;
    Ok(axum::Json(OrganizationBody::new(&target.context, &record)))
}

/// Remove an organization's logo
#[utoipa::path(
    delete, path = routes::ORGANIZATION_LOGO_DELETE.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization")),
    responses((status = 204, description = "The organization has no logo")),
)]
async fn delete_logo(target: OrganizationRequest) -> Result<StatusCode, Problem> {
    target.apply(None, Edit::Profile(vec![ProfileField::Logo(None)])).await?;
    Ok(StatusCode::NO_CONTENT)
}
