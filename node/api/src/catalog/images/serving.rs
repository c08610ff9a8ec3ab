//! Serves `/pictures/{hash}/{width}.webp` and `.jpg`. The files are public and immutable, so any cache may
//! store them. Only members and operators get an applicant's or a taken-down event's images.

use axum::extract::{Path, State};
use axum::http::request::Parts;
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use marquee_http::App;
use marquee_http::extract::{DraftAccess, ETag, IfNoneMatch};
use marquee_http::routing::visibility;
use marquee_images::Encoding;
use marquee_services::catalog::images::RETRY_AFTER;
use marquee_services::problem::{Problem, kinds};
use marquee_state::catalog::presentation::IMAGE_WIDTHS;
use marquee_state::organizations::Resource;

pub(crate) async fn serve_image(
    State(app): State<App>,
    Path((hash, file)): Path<(String, String)>,
    has: IfNoneMatch,
    mut parts: Parts,
) -> Result<Response, Problem> {
    let named = hash.parse().ok().filter(|hash| app.images.store.is_referenced(*hash));
    let (hash, (width, encoding)) =
        named.zip(parse_rendition_name(&file)).ok_or_else(|| Problem::new(kinds::UNKNOWN_IMAGE))?;
    let is_public = {
        let catalog = app.replica.catalog_cache().read();
        let owners = || catalog.images().owners(hash).map(Resource::from);
        let is_public = app.images.store.site_logo() == Some(hash)
            || owners().any(|owner| visibility::is_public(&app, owner));
        if !is_public && !owners().any(|owner| visibility::may_view(&app, &mut parts, owner)) {
            return Err(Problem::new(kinds::UNKNOWN_IMAGE));
        }
        is_public
    };
    let bytes = app.images.renditions.get_or_render(hash, width, encoding).await;
    let bytes = bytes.ok_or_else(|| Problem::new(kinds::IMAGE_UNAVAILABLE).retry_after(RETRY_AFTER))?;
    let media_type = match encoding {
        Encoding::WebP => "image/webp",
        Encoding::Jpeg => "image/jpeg",
    };
    let tag = ETag::from_parts(&[&hash.0, file.as_bytes()]);
    let mut response = has.respond(&tag, || ([(header::CONTENT_TYPE, media_type)], bytes).into_response());
    let headers = response.headers_mut();
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("public, max-age=31536000, immutable"));
    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*"));
    headers.insert("cross-origin-resource-policy", HeaderValue::from_static("cross-origin"));
    Ok(DraftAccess(!is_public).prevent_caching(response))
}

/// Parses a file name such as `640.webp`. Only a few widths are allowed, so that clients cannot force
/// unlimited rendering.
fn parse_rendition_name(file: &str) -> Option<(u32, Encoding)> {
    let (width, extension) = file.split_once('.')?;
    let encoding = [Encoding::WebP, Encoding::Jpeg].into_iter().find(|known| known.extension() == extension);
    width.parse().ok().filter(|width| IMAGE_WIDTHS.contains(width)).zip(encoding)
}
