//! Image routes. Events and venues share the same handlers under separate paths.

mod body;
mod serving;

use axum::extract::{FromRequest, FromRequestParts, Path, Request, State};
use axum::http::request::Parts;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
pub(crate) use body::{PictureBody, ROLES};
use body::{PictureImport, PictureOrder, PicturePatch, UploadQuery};
use marquee_cluster::pictures::ReplicateError;
use marquee_services::pictures::{AddError, Album, Unfit};
use marquee_state::catalog::pictures::Pictured;
use marquee_state::catalog::showcase::{Picture, PictureHash};
pub(crate) use serving::{is_picture, serve};
use utoipa_axum::router::UtoipaMethodRouter;
use utoipa_axum::routes;

use crate::extract::{Caller, Idempotency, Json, List, Query, RawBody};
use crate::organizing::writer;
use crate::routing::{self, Route, Routes};
use crate::{App, Problem, kinds, routes};

pub(crate) fn router(app: &App) -> Routes {
    let all: [(&'static Route, &'static Route, UtoipaMethodRouter<App>); 6] = [
        (&routes::EVENT_PICTURES, &routes::VENUE_PICTURES, routes!(list_pictures)),
        (&routes::EVENT_PICTURES_POST, &routes::VENUE_PICTURES_POST, routes!(upload_picture)),
        (&routes::EVENT_PICTURES_IMPORT, &routes::VENUE_PICTURES_IMPORT, routes!(import_picture)),
        (&routes::EVENT_PICTURES_ORDER, &routes::VENUE_PICTURES_ORDER, routes!(order_pictures)),
        (&routes::EVENT_PICTURE_PATCH, &routes::VENUE_PICTURE_PATCH, routes!(describe_picture)),
        (&routes::EVENT_PICTURE_DELETE, &routes::VENUE_PICTURE_DELETE, routes!(remove_picture)),
    ];
    all.into_iter().fold(Routes::new(app), |routes, (of_event, of_venue, handler)| {
        routes.api(of_event, handler.clone()).api(of_venue, for_venues(of_venue, handler))
    })
}

/// Reuses an event image handler for a venue route, adjusting its OpenAPI path and operation id.
fn for_venues(
    route: &Route,
    (schemas, mut documented, handler): UtoipaMethodRouter<App>,
) -> UtoipaMethodRouter<App> {
    for mut item in std::mem::take(&mut documented.paths).into_values() {
        let operations = [&mut item.get, &mut item.post, &mut item.put, &mut item.patch, &mut item.delete];
        for operation in operations.into_iter().flatten() {
            operation.operation_id = operation.operation_id.take().map(|id| format!("{id}_of_venue"));
        }
        documented.paths.insert(route.path.to_owned(), item);
    }
    (schemas, documented, handler)
}

/// The images of the event or venue in the path. Extraction fails unless the caller may edit them.
struct Own(Album);

impl FromRequestParts<App> for Own {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let writer = writer(app, &Caller::of(parts, app)?)?;
        let path = parts.uri.path();
        let id = routing::find(&parts.method, path).and_then(|found| found.id).unwrap_or_default();
        let of = match path.starts_with(routes::VENUES.path) {
            true => id.parse().map(Pictured::Venue).map_err(|_no_id| Problem::new(kinds::UNKNOWN_VENUE))?,
            false => id.parse().map(Pictured::Event).map_err(|_no_id| Problem::new(kinds::UNKNOWN_EVENT))?,
        };
        Ok(Self(Album::open(writer, of).await?))
    }
}

/// List your images
///
/// Returns the current images for editing. The public sees them in the `pictures` field of the event or
/// venue.
#[utoipa::path(
    get, path = routes::EVENT_PICTURES.path, tag = "organizing",
    params(("id" = String, Path, description = "The event's or venue's id")),
    responses((status = 200, description = "All images, in gallery order", body = List<PictureBody>)),
)]
async fn list_pictures(Own(album): Own) -> Response {
    listed(&album)
}

/// Upload an image
///
/// Send the file as the body. JPEG, PNG, WebP and GIF are accepted and detected by content. Metadata is
/// removed. Uploading the same file twice adds it once.
#[utoipa::path(
    post, path = routes::EVENT_PICTURES_POST.path, tag = "organizing",
    params(("id" = String, Path, description = "The event's or venue's id"), UploadQuery),
    request_body(description = "The image file", content(("image/*"))),
    responses((status = 201, description = "The stored image", body = PictureBody)),
)]
async fn upload_picture(
    State(app): State<App>,
    Own(mut album): Own,
    Query(query): Query<UploadQuery>,
    key: Idempotency,
    request: Request,
) -> Result<Response, Problem> {
    let upload = async { RawBody::from_request(request, &app).await.map(|body| body.0) };
    let master = app.pictures.receive(upload).await?;
    let caption = query.caption()?;
    Ok(added(&album.add(&app.pictures.store, key.key(), master, caption).await?))
}

/// Import an image from a URL
///
/// The node downloads the image once and stores it like an upload.
#[utoipa::path(
    post, path = routes::EVENT_PICTURES_IMPORT.path, tag = "organizing", request_body = PictureImport,
    params(("id" = String, Path, description = "The event's or venue's id")),
    responses((status = 201, description = "The stored image", body = PictureBody)),
)]
async fn import_picture(
    State(app): State<App>,
    Own(mut album): Own,
    key: Idempotency,
    Json(form): Json<PictureImport>,
) -> Result<Response, Problem> {
    let (url, caption) = (form.url.clone(), form.caption()?);
    let master = app.pictures.download(&url).await?;
    Ok(added(&album.add(&app.pictures.store, key.key(), master, caption).await?))
}

/// Reorder images
#[utoipa::path(
    put, path = routes::EVENT_PICTURES_ORDER.path, tag = "organizing", request_body = PictureOrder,
    params(("id" = String, Path, description = "The event's or venue's id")),
    responses((status = 200, description = "All images, in their new order", body = List<PictureBody>)),
)]
async fn order_pictures(
    Own(mut album): Own,
    key: Idempotency,
    Json(form): Json<PictureOrder>,
) -> Result<Response, Problem> {
    let hashes = form.hashes.iter().map(|hash| hash_in(hash)).collect::<Result<_, _>>()?;
    album.order(key.key(), hashes).await?;
    Ok(listed(&album))
}

/// Update an image's role, alt text or focal point
#[utoipa::path(
    patch, path = routes::EVENT_PICTURE_PATCH.path, tag = "organizing", request_body = PicturePatch,
    params(("id" = String, Path, description = "The event's or venue's id"), ("hash" = String, Path, description = "The image's hash")),
    responses((status = 200, description = "The updated image", body = PictureBody)),
)]
async fn describe_picture(
    Own(mut album): Own,
    Path((_id, hash)): Path<(String, String)>,
    key: Idempotency,
    Json(patch): Json<PicturePatch>,
) -> Result<Response, Problem> {
    let hash = hash_in(&hash)?;
    let caption = patch.caption()?;
    album.describe(key.key(), hash, caption).await?;
    let picture = album.picture(hash).ok_or_else(|| Problem::new(kinds::UNKNOWN_PICTURE))?;
    Ok(axum::Json(PictureBody::new(picture)).into_response())
}

/// Delete an image
#[utoipa::path(
    delete, path = routes::EVENT_PICTURE_DELETE.path, tag = "organizing",
    params(("id" = String, Path, description = "The event's or venue's id"), ("hash" = String, Path, description = "The image's hash")),
    responses((status = 204, description = "The image was deleted")),
)]
async fn remove_picture(
    Own(mut album): Own,
    Path((_id, hash)): Path<(String, String)>,
    key: Idempotency,
) -> Result<StatusCode, Problem> {
    let hash = hash_in(&hash)?;
    album.remove(key.key(), hash).await?;
    Ok(StatusCode::NO_CONTENT)
}

fn hash_in(text: &str) -> Result<PictureHash, Problem> {
    text.parse().map_err(|_no_hash| Problem::new(kinds::UNKNOWN_PICTURE))
}

fn listed(album: &Album) -> Response {
    axum::Json(List::new(PictureBody::all(album.pictures()), None::<()>)).into_response()
}

fn added(picture: &Picture) -> Response {
    let body = PictureBody::new(picture);
    (StatusCode::CREATED, [(header::LOCATION, body.url.clone())], axum::Json(body)).into_response()
}

impl From<Unfit> for Problem {
    fn from(unfit: Unfit) -> Self {
        let cause = match unfit {
            Unfit::Svg => "svg",
            Unfit::Heif => "heif",
            Unfit::Unknown => "format",
            Unfit::TooManyPixels => "pixels",
            Unfit::Damaged => "damaged",
        };
        Self::new(kinds::PICTURE_UNFIT).detail(unfit.to_string()).with("cause", cause)
    }
}

impl From<AddError> for Problem {
    fn from(error: AddError) -> Self {
        let detail = error.to_string();
        match error {
            AddError::Unfit(unfit) => unfit.into(),
            AddError::Download(_) | AddError::NoDownloads => {
                Self::new(kinds::PICTURE_UNREACHABLE).error("/url", detail)
            }
            AddError::Replicate(ReplicateError::NoMajority { .. }) => {
                Self::new(kinds::PICTURE_UNAVAILABLE).detail(detail).retry_after(serving::RETRY)
            }
            AddError::Replicate(ReplicateError::Failed(failure)) => failure.into(),
            AddError::Write(error) => error.into(),
        }
    }
}
