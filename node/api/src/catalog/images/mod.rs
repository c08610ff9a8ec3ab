//! Image routes. Events and venues share the same handlers under separate paths.

mod body;
mod serving;

use axum::extract::{FromRequest, FromRequestParts, Path, Request, State};
use axum::http::request::Parts;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
pub(crate) use body::ImageBody;
use body::{ImageImportForm, ImageOrderForm, ImagePatch, ImageUploadQuery};
use marquee_http::extract::{Access, IdempotencyKey, Json, PagedList, Query, RawBody};
use marquee_http::routing::{RouteFlag, Routes};
use marquee_http::{App, api_handler, routes, routing};
use marquee_services::catalog::CatalogWriter;
use marquee_services::catalog::images::Album;
use marquee_services::problem::{Problem, kinds};
use marquee_state::catalog::images::ImageOwner;
use marquee_state::catalog::presentation::{CatalogImage, ImageHash};
pub(crate) use serving::serve_image;

pub(crate) fn router(app: &App) -> Routes {
    let all = [
        (&routes::EVENT_IMAGES, &routes::VENUE_IMAGES, api_handler!(list_images)),
        (&routes::EVENT_IMAGES_POST, &routes::VENUE_IMAGES_POST, api_handler!(upload_image)),
        (&routes::EVENT_IMAGES_IMPORT, &routes::VENUE_IMAGES_IMPORT, api_handler!(import_image)),
        (&routes::EVENT_IMAGES_ORDER, &routes::VENUE_IMAGES_ORDER, api_handler!(reorder_images)),
        (&routes::EVENT_IMAGE_PATCH, &routes::VENUE_IMAGE_PATCH, api_handler!(update_image)),
        (&routes::EVENT_IMAGE_DELETE, &routes::VENUE_IMAGE_DELETE, api_handler!(delete_image)),
    ];
    all.into_iter().fold(Routes::new(app), |routes, (of_event, of_venue, handler)| {
        routes.api_route(of_event, handler).api_route(of_venue, handler.with_id_suffix("_of_venue"))
    })
}

/// The images of the event or venue in the path. Extraction fails unless the caller may edit them.
struct EditableAlbum(Album);

impl FromRequestParts<App> for EditableAlbum {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let Access(grant) = Access::from_request_parts(parts, app).await?;
        let writer = CatalogWriter::for_grant(&app.replica, &grant);
        let found = routing::find_route(&parts.method, parts.uri.path());
        let id = found.and_then(|found| found.id).unwrap_or_default();
        let of = match found.is_some_and(|found| found.route.has(RouteFlag::VenueImages)) {
            true => id.parse().map(ImageOwner::Venue).map_err(|_no_id| Problem::new(kinds::UNKNOWN_VENUE))?,
            false => {
                id.parse().map(ImageOwner::Event).map_err(|_no_id| Problem::new(kinds::UNKNOWN_EVENT))?
            }
        };
        Ok(Self(Album::open(writer, of).await?))
    }
}

/// List your images
///
/// Returns the current images for editing. The public sees them in the `pictures` field of the event or
/// venue.
#[utoipa::path(
    get, operation_id = "list_pictures", path = routes::EVENT_IMAGES.path, tag = "organizing",
    params(("id" = String, Path, description = "The event's or venue's id")),
    responses((status = 200, description = "All images, in gallery order", body = PagedList<ImageBody>)),
)]
async fn list_images(EditableAlbum(album): EditableAlbum) -> Response {
    image_list_response(&album)
}

/// Upload an image
///
/// Send the file as the body. JPEG, PNG, WebP and GIF are accepted and detected by content. Metadata is
/// removed. Uploading the same file twice adds it once.
#[utoipa::path(
    post, operation_id = "upload_picture", path = routes::EVENT_IMAGES_POST.path, tag = "organizing",
    params(("id" = String, Path, description = "The event's or venue's id"), ImageUploadQuery),
    request_body(description = "The image file", content(("image/*"))),
    responses((status = 201, description = "The stored image", body = ImageBody)),
)]
async fn upload_image(
    State(app): State<App>,
    EditableAlbum(mut album): EditableAlbum,
    Query(query): Query<ImageUploadQuery>,
    key: IdempotencyKey,
    request: Request,
) -> Result<Response, Problem> {
    let upload = async { RawBody::from_request(request, &app).await.map(|body| body.0) };
    let master = app.images.receive_upload(upload).await?;
    let caption = query.into_metadata()?;
    Ok(image_created_response(&album.add(&app.images.store, key.key(), master, caption).await?))
}

/// Import an image from a URL
///
/// The node downloads the image once and stores it like an upload.
#[utoipa::path(
    post, operation_id = "import_picture", path = routes::EVENT_IMAGES_IMPORT.path, tag = "organizing", request_body = ImageImportForm,
    params(("id" = String, Path, description = "The event's or venue's id")),
    responses((status = 201, description = "The stored image", body = ImageBody)),
)]
async fn import_image(
    State(app): State<App>,
    EditableAlbum(mut album): EditableAlbum,
    key: IdempotencyKey,
    Json(form): Json<ImageImportForm>,
) -> Result<Response, Problem> {
    let url = form.url.clone();
    let caption = form.into_metadata()?;
    let master = app.images.download(&url).await?;
    Ok(image_created_response(&album.add(&app.images.store, key.key(), master, caption).await?))
}

/// Reorder images
#[utoipa::path(
    put, operation_id = "order_pictures", path = routes::EVENT_IMAGES_ORDER.path, tag = "organizing", request_body = ImageOrderForm,
    params(("id" = String, Path, description = "The event's or venue's id")),
    responses((status = 200, description = "All images, in their new order", body = PagedList<ImageBody>)),
)]
async fn reorder_images(
    EditableAlbum(mut album): EditableAlbum,
    key: IdempotencyKey,
    Json(form): Json<ImageOrderForm>,
) -> Result<Response, Problem> {
    let hashes = form.hashes.iter().map(|hash| parse_image_hash(hash)).collect::<Result<_, _>>()?;
    album.reorder(key.key(), hashes).await?;
    Ok(image_list_response(&album))
}

/// Update an image's role, alt text or focal point
#[utoipa::path(
    patch, operation_id = "describe_picture", path = routes::EVENT_IMAGE_PATCH.path, tag = "organizing", request_body = ImagePatch,
    params(("id" = String, Path, description = "The event's or venue's id"), ("hash" = String, Path, description = "The image's hash")),
    responses((status = 200, description = "The updated image", body = ImageBody)),
)]
async fn update_image(
    EditableAlbum(mut album): EditableAlbum,
    Path((_id, hash)): Path<(String, String)>,
    key: IdempotencyKey,
    Json(patch): Json<ImagePatch>,
) -> Result<Response, Problem> {
    let hash = parse_image_hash(&hash)?;
    let caption = patch.into_metadata()?;
    album.update_caption(key.key(), hash, caption).await?;
    let image = album.image(hash).ok_or_else(|| Problem::new(kinds::UNKNOWN_IMAGE))?;
    Ok(axum::Json(ImageBody::new(image)).into_response())
}

/// Delete an image
#[utoipa::path(
    delete, operation_id = "remove_picture", path = routes::EVENT_IMAGE_DELETE.path, tag = "organizing",
    params(("id" = String, Path, description = "The event's or venue's id"), ("hash" = String, Path, description = "The image's hash")),
    responses((status = 204, description = "The image was deleted")),
)]
async fn delete_image(
    EditableAlbum(mut album): EditableAlbum,
    Path((_id, hash)): Path<(String, String)>,
    key: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    let hash = parse_image_hash(&hash)?;
    album.remove(key.key(), hash).await?;
    Ok(StatusCode::NO_CONTENT)
}

fn parse_image_hash(text: &str) -> Result<ImageHash, Problem> {
    text.parse().map_err(|_no_hash| Problem::new(kinds::UNKNOWN_IMAGE))
}

fn image_list_response(album: &Album) -> Response {
    axum::Json(PagedList::new(ImageBody::from_images(album.images()), None::<()>)).into_response()
}

fn image_created_response(image: &CatalogImage) -> Response {
    let body = ImageBody::new(image);
    (StatusCode::CREATED, [(header::LOCATION, body.url.clone())], axum::Json(body)).into_response()
}
