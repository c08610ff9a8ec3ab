//! Upload and removal of the site's logo.

use axum::extract::{FromRequest, Request, State};
use axum::http::StatusCode;
use marquee_http::extract::{Caller, RawBody};
use marquee_http::{App, routes};
use marquee_services::organizations::branding::site;
use marquee_services::problem::Problem;

/// Set the site's logo
///
/// Send a JPEG, PNG, WebP or GIF file as the body. The cluster stores the image, and sets `cluster.site.logo`.
#[utoipa::path(
    put, path = routes::SITE_LOGO_PUT.path, tag = "cluster",
    request_body(description = "The image file", content(("image/*"))),
    responses((status = 204, description = "The image is the site's logo")),
)]
pub(super) async fn upload_site_logo(
    State(app): State<App>,
    caller: Caller,
    request: Request,
) -> Result<StatusCode, Problem> {
    let upload = async { RawBody::from_request(request, &app).await.map(|body| body.0) };
    site::set_logo(&app.context(&caller), upload).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Remove the site's logo
#[utoipa::path(
    delete, path = routes::SITE_LOGO_DELETE.path, tag = "cluster",
    responses((status = 204, description = "The site has no logo")),
)]
pub(super) async fn delete_site_logo(State(app): State<App>, caller: Caller) -> Result<StatusCode, Problem> {
    site::remove_logo(&app.context(&caller)).await?;
    Ok(StatusCode::NO_CONTENT)
}
