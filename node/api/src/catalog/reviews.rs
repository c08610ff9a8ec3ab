//! Event reviews. They are stored in the Raft group that owns all events, whose leader handles these
//! requests.

use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use marquee_cluster::replica::Failure;
use marquee_http::caches::shared_cache::unversioned_response;
use marquee_http::extract::{Caller, Id, IfNoneMatch, Json, Pagination};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::EventId;
use marquee_services::catalog::reviews as service;
use marquee_services::catalog::reviews::validate_text;
use marquee_services::problem::{Problem, kinds};
use marquee_state::accounts::Role;
use marquee_state::reviews::entity::{REVIEW_CHARS_MAX, Review, STARS_RANGE, Stars};
use marquee_views::catalog::reviews::{RatingBody, ReviewBody};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::EVENT_REVIEWS, api_handler!(list_reviews))
        .api_route(&routes::EVENT_REVIEW_OWN, api_handler!(read_own_review))
        .api_route(&routes::EVENT_REVIEW_OWN_PUT, api_handler!(put_own_review))
        .api_route(&routes::EVENT_REVIEW_OWN_DELETE, api_handler!(delete_own_review))
        .api_route(&routes::EVENT_REVIEW_ANSWER_PUT, api_handler!(put_reply))
        .api_route(&routes::EVENT_REVIEW_ANSWER_DELETE, api_handler!(delete_reply))
        .api_route(&routes::EVENT_REVIEW_HIDDEN_PUT, api_handler!(hide_review))
        .api_route(&routes::EVENT_REVIEW_HIDDEN_DELETE, api_handler!(unhide_review))
}

/// A page of an event's reviews.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Reviews)]
pub(crate) struct ReviewPageBody {
    /// The rating across all reviews of the event.
    rating: RatingBody,
    /// The reviews, newest first.
    items: Vec<ReviewBody>,
    /// The cursor of the next page.
    next: Option<String>,
}

/// A review to create or replace.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ReviewForm {
    /// Number of stars; more is better.
    stars: u8,
    /// Optional review text.
    #[serde(default)]
    text: String,
}

constraints!(ReviewForm { stars: number_range(STARS_RANGE), text: optional_text(REVIEW_CHARS_MAX) });

/// A reply to a review.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = AnswerForm)]
struct ReplyForm {
    /// The text of the reply.
    text: String,
}

constraints!(ReplyForm { text: non_blank_text(REVIEW_CHARS_MAX) });

/// A request to hide a review.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = HideForm)]
struct HideReviewForm {
    /// The reason, which is stored and shown to the author.
    because: String,
}

constraints!(HideReviewForm { because: non_blank_text(REVIEW_CHARS_MAX) });

/// Returns a page of an event's reviews and the position of the next page.
pub(crate) fn load_page(
    app: &App,
    event: EventId,
    before: Option<u64>,
    limit: usize,
    with_hidden: bool,
) -> Result<(Vec<Review>, Option<u64>), Failure> {
    let mut reviews = app.replica.snapshot()?.reviews().list(event, before, limit + 1, with_hidden)?;
    let has_more = reviews.len() > limit;
    reviews.truncate(limit);
    let next = reviews.last().filter(|_last| has_more).map(|last| last.number);
    Ok((reviews, next))
}

/// List an event's reviews
///
/// Newest first. Support also sees hidden reviews.
#[utoipa::path(
    operation_id = "list_reviews",
    get, path = routes::EVENT_REVIEWS.path, tag = "reviews",
    params(("id" = String, Path, description = "The event's id"), Pagination),
    responses((status = 200, description = "A page of reviews", body = ReviewPageBody)),
)]
async fn list_reviews(
    State(app): State<App>,
    Id(event): Id<EventId>,
    caller: Caller,
    has: IfNoneMatch,
    page: Pagination,
) -> Result<Response, Problem> {
    require_event(&app, event)?;
    let with_hidden = caller.account().is_ok_and(|by| by.roles.may_act_as(Role::Support));
    let before = page.decode_cursor::<u64>()?;
    let (reviews, next) = load_page(&app, event, before, page.limit, with_hidden)?;
    let items = reviews.into_iter().map(ReviewBody::from).collect();
    let next = marquee_http::extract::PagedList::<()>::new(Vec::new(), next).next;
    let rating = RatingBody::for_event(&app.replica.catalog_cache().read(), event);
    let body = ReviewPageBody { rating, items, next };
    // Responses that include hidden reviews must not be cached.
    if with_hidden { Ok(axum::Json(body).into_response()) } else { unversioned_response(&has, &body) }
}

/// Get your review of an event
#[utoipa::path(
    get, operation_id = "read_own", path = routes::EVENT_REVIEW_OWN.path, tag = "reviews",
    params(("id" = String, Path, description = "The event's id")),
    responses((status = 200, description = "Your review", body = ReviewBody)),
)]
async fn read_own_review(
    State(app): State<App>,
    Id(event): Id<EventId>,
    caller: Caller,
) -> Result<axum::Json<ReviewBody>, Problem> {
    let by = caller.account()?;
    require_event(&app, event)?;
    let snapshot = app.replica.snapshot()?;
    let review = snapshot.reviews().review_by(event, by.account).map_err(Failure::from)?;
    review.map(|review| axum::Json(review.into())).ok_or_else(|| Problem::new(kinds::UNKNOWN_REVIEW))
}

/// Review an event
///
/// Requires a ticket for a past performance of the event. You can have one review per event; this creates or
/// replaces it.
#[utoipa::path(
    put, operation_id = "put_own", path = routes::EVENT_REVIEW_OWN_PUT.path, tag = "reviews", request_body = ReviewForm,
    params(("id" = String, Path, description = "The event's id")),
    responses((status = 200, description = "Your review", body = ReviewBody)),
)]
async fn put_own_review(
    State(app): State<App>,
    Id(event): Id<EventId>,
    caller: Caller,
    Json(form): Json<ReviewForm>,
) -> Result<axum::Json<ReviewBody>, Problem> {
    let stars =
        Stars::try_from(form.stars).map_err(|wrong| Problem::invalid("/stars", &wrong.to_string()))?;
    let text = validate_text("/text", &form.text)?;
    let review = service::write(&app.replica, caller.account()?, event, stars, text).await?;
    Ok(axum::Json(review.into()))
}

/// Delete your review of an event
#[utoipa::path(
    delete, operation_id = "delete_own", path = routes::EVENT_REVIEW_OWN_DELETE.path, tag = "reviews",
    params(("id" = String, Path, description = "The event's id")),
    responses((status = 204, description = "The review was deleted")),
)]
async fn delete_own_review(
    State(app): State<App>,
    Id(event): Id<EventId>,
    caller: Caller,
) -> Result<StatusCode, Problem> {
    service::remove(&app.replica, caller.account()?, event).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Reply to a review
///
/// For the event's organizer. A review has one reply; a new reply replaces it.
#[utoipa::path(
    put, operation_id = "put_answer", path = routes::EVENT_REVIEW_ANSWER_PUT.path, tag = "reviews", request_body = ReplyForm,
    params(("id" = String, Path, description = "The event's id"), ("number" = u64, Path, description = "The review's number")),
    responses((status = 200, description = "The review", body = ReviewBody)),
)]
async fn put_reply(
    State(app): State<App>,
    path: Path<(String, String)>,
    caller: Caller,
    Json(form): Json<ReplyForm>,
) -> Result<axum::Json<ReviewBody>, Problem> {
    let (event, number) = parse_review_path(&path)?;
    let text = validate_required_text("/text", &form.text)?;
    let review = service::set_reply(&app.replica, caller.account()?, event, number, Some(text)).await?;
    Ok(axum::Json(review.into()))
}

/// Delete the reply to a review
#[utoipa::path(
    delete, operation_id = "delete_answer", path = routes::EVENT_REVIEW_ANSWER_DELETE.path, tag = "reviews",
    params(("id" = String, Path, description = "The event's id"), ("number" = u64, Path, description = "The review's number")),
    responses((status = 204, description = "The reply was deleted")),
)]
async fn delete_reply(
    State(app): State<App>,
    path: Path<(String, String)>,
    caller: Caller,
) -> Result<StatusCode, Problem> {
    let (event, number) = parse_review_path(&path)?;
    service::set_reply(&app.replica, caller.account()?, event, number, None).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Hide a review
///
/// For support. The review no longer counts toward the rating, and its author sees the reason.
#[utoipa::path(
    put, operation_id = "hide_review", path = routes::EVENT_REVIEW_HIDDEN_PUT.path, tag = "reviews", request_body = HideReviewForm,
    params(("id" = String, Path, description = "The event's id"), ("number" = u64, Path, description = "The review's number")),
    responses((status = 200, description = "The review", body = ReviewBody)),
)]
async fn hide_review(
    State(app): State<App>,
    path: Path<(String, String)>,
    caller: Caller,
    Json(form): Json<HideReviewForm>,
) -> Result<axum::Json<ReviewBody>, Problem> {
    let (event, number) = parse_review_path(&path)?;
    let because = validate_required_text("/because", &form.because)?;
    let review = service::hide(&app.replica, caller.account()?, event, number, Some(because)).await?;
    Ok(axum::Json(review.into()))
}

/// Unhide a review
#[utoipa::path(
    delete, operation_id = "unhide_review", path = routes::EVENT_REVIEW_HIDDEN_DELETE.path, tag = "reviews",
    params(("id" = String, Path, description = "The event's id"), ("number" = u64, Path, description = "The review's number")),
    responses((status = 204, description = "The review is visible")),
)]
async fn unhide_review(
    State(app): State<App>,
    path: Path<(String, String)>,
    caller: Caller,
) -> Result<StatusCode, Problem> {
    let (event, number) = parse_review_path(&path)?;
    service::hide(&app.replica, caller.account()?, event, number, None).await?;
    Ok(StatusCode::NO_CONTENT)
}

fn require_event(app: &App, event: EventId) -> Result<(), Problem> {
    let index = app.replica.catalog_cache().read();
    index.event(event).map(|_event| ()).ok_or_else(|| Problem::new(kinds::UNKNOWN_EVENT))
}

fn parse_review_path(Path((event, number)): &Path<(String, String)>) -> Result<(EventId, u64), Problem> {
    let event = event.parse().map_err(|_no_id| Problem::new(kinds::UNKNOWN_EVENT))?;
    let number = number.parse().map_err(|_no_number| Problem::new(kinds::UNKNOWN_REVIEW))?;
    Ok((event, number))
}

fn validate_required_text(pointer: &str, text: &str) -> Result<String, Problem> {
    let text = validate_text(pointer, text)?;
    if text.is_empty() { Err(Problem::invalid(pointer, "must not be empty")) } else { Ok(text) }
}
