//! Organizers' webhook endpoints. They are stored in the organization's shard, so the leader of that
//! shard's Raft group handles these requests.

use axum::extract::Path;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use jiff::Timestamp;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Access, IdempotencyKey, Json, PagedList, Pagination};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_services::RequestContext;
use marquee_services::problem::Problem;
use marquee_services::webhooks::use_cases;
use marquee_services::webhooks::use_cases::parse_endpoint_id;
use marquee_state::webhooks::command::URL_BYTES_MAX;
use marquee_state::webhooks::{
    Attempt, Delivery, DeliveryStatus as Fate, EndpointId, Secret, WebhookEventType,
};
use marquee_views::webhooks::bodies::EndpointBody;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::WEBHOOK_ENDPOINTS, api_handler!(list_endpoints))
        .api_route(&routes::WEBHOOK_ENDPOINTS_POST, api_handler!(create_endpoint))
        .api_route(&routes::WEBHOOK_ENDPOINT, api_handler!(read_endpoint))
        .api_route(&routes::WEBHOOK_ENDPOINT_PATCH, api_handler!(update_endpoint))
        .api_route(&routes::WEBHOOK_ENDPOINT_DELETE, api_handler!(delete_endpoint))
        .api_route(&routes::WEBHOOK_SECRET, api_handler!(rotate_secret))
        .api_route(&routes::WEBHOOK_TEST, api_handler!(send_test_event))
        .api_route(&routes::WEBHOOK_DELIVERIES, api_handler!(list_deliveries))
        .api_route(&routes::WEBHOOK_DELIVERY_REPLAY, api_handler!(replay_delivery))
        .api_route(&routes::WEBHOOK_REPLAY, api_handler!(replay_deliveries_since))
}

/// Details of a new webhook endpoint.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = WebhookEndpointForm)]
struct EndpointForm {
    /// A public URL that begins with `https://`.
    #[schema(example = "https://example.com/webhooks")]
    url: String,
    /// Event types to send. Defaults to all.
    kinds: Option<Vec<String>>,
}

constraints!(EndpointForm {
    url: max_length(URL_BYTES_MAX),
    kinds: array_of(
        1..=WebhookEventType::ALL.len(),
        one_of(WebhookEventType::ALL.map(WebhookEventType::as_str))
    )
});

/// Webhook endpoint fields to update.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = WebhookEndpointPatch)]
struct EndpointPatchBody {
    /// URL of the endpoint.
    #[schema(example = "https://example.com/webhooks")]
    url: Option<String>,
    /// Event types to send.
    kinds: Option<Vec<String>>,
    /// Whether deliveries are sent. Events that occur while it is disabled are sent once it is enabled.
    enabled: Option<bool>,
}

constraints!(EndpointPatchBody {
    url: max_length(URL_BYTES_MAX),
    kinds: array_of(
        1..=WebhookEventType::ALL.len(),
        one_of(WebhookEventType::ALL.map(WebhookEventType::as_str))
    )
});

/// The start of the period to replay.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = WebhookReplayForm)]
struct ReplayForm {
    /// An RFC 3339 timestamp.
    #[schema(example = "2026-12-05T19:30:00Z")]
    since: String,
}

constraints!(ReplayForm { since: string_format("date-time") });

/// A webhook delivery, sent or pending.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = WebhookDelivery)]
struct DeliveryBody {
    /// Unique id of the delivery, sent in the `webhook-id` header.
    #[schema(example = "whd_0197f3a0b2c44d5e8f90a1b2c3d4e5f6")]
    id: String,
    /// The event type.
    r#type: &'static str,
    /// Time at which the delivery was queued.
    at: String,
    /// `waiting`, `delivered` or `given_up`.
    status: &'static str,
    /// Time of the next attempt, while the delivery is waiting.
    next_at: Option<String>,
    /// The most recent attempts, oldest first.
    attempts: Vec<DeliveryAttemptBody>,
}

/// One attempt to deliver a webhook.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = WebhookAttempt)]
struct DeliveryAttemptBody {
    /// Time of the attempt.
    at: String,
    /// Duration in milliseconds.
    took_ms: u32,
    /// HTTP status of the response; null if there was no response.
    status: Option<u16>,
    /// The start of the response body, or the reason why there was no response.
    answer: String,
}

/// The result of a replay request.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = WebhookReplay)]
struct ReplayResultBody {
    /// Number of deliveries queued again.
    count: u32,
}

impl From<Delivery> for DeliveryBody {
    fn from(delivery: Delivery) -> Self {
        let attempt = |attempt: Attempt| DeliveryAttemptBody {
            at: format_timestamp(attempt.at_ms),
            took_ms: attempt.took_ms,
            status: attempt.status,
            answer: attempt.said,
        };
        let (status, next_at) = match delivery.state {
            Fate::Waiting(next_ms) => ("waiting", Some(format_timestamp(next_ms))),
            Fate::Delivered => ("delivered", None),
            Fate::GivenUp => ("given_up", None),
        };
        Self {
            id: delivery.id.to_string(),
            r#type: delivery.event_type().as_str(),
            at: format_timestamp(delivery.queued_ms),
            status,
            next_at,
            attempts: delivery.attempts.into_iter().map(attempt).collect(),
        }
    }
}

/// List webhook endpoints
#[utoipa::path(
    operation_id = "list_webhook_endpoints",
    get, path = routes::WEBHOOK_ENDPOINTS.path, tag = "organizing",
    responses((status = 200, description = "The endpoints, oldest first", body = PagedList<EndpointBody>)),
)]
async fn list_endpoints(
    context: RequestContext,
    Access(grant): Access,
) -> Result<axum::Json<PagedList<EndpointBody>>, Problem> {
    let items =
        use_cases::list(&context, grant.organization).await?.into_iter().map(EndpointBody::from).collect();
    Ok(axum::Json(PagedList::new(items, None::<()>)))
}

/// Create a webhook endpoint
///
/// The endpoint receives changes to the bookings and performances of your events, signed according to
/// Standard Webhooks. The response contains the signing secret, which is not shown again. An account can have
/// up to ten endpoints.
#[utoipa::path(
    post, operation_id = "create_webhook_endpoint", path = routes::WEBHOOK_ENDPOINTS_POST.path, tag = "organizing", request_body = EndpointForm,
    responses((status = 201, description = "The endpoint with its secret", body = EndpointBody)),
)]
async fn create_endpoint(
    context: RequestContext,
    Access(grant): Access,
    idempotency: IdempotencyKey,
    Json(form): Json<EndpointForm>,
) -> Result<Response, Problem> {
    let mut id = [0; 16];
    id.copy_from_slice(&idempotency.derive_secret("endpoint")[..16]);
    let id = EndpointId(u128::from_be_bytes(id));
    let added = use_cases::create(&context, grant.organization, id, &form.url, form.kinds.as_deref()).await?;
    let location = format!("{}/{id}", routes::WEBHOOK_ENDPOINTS.path);
    let body = axum::Json(EndpointBody::with_secret(added));
    Ok((StatusCode::CREATED, [(header::LOCATION, location)], body).into_response())
}

/// Get a webhook endpoint
#[utoipa::path(
    operation_id = "read_webhook_endpoint",
    get, path = routes::WEBHOOK_ENDPOINT.path, tag = "organizing",
    params(("id" = String, Path, description = "The endpoint")),
    responses((status = 200, description = "The endpoint", body = EndpointBody)),
)]
async fn read_endpoint(
    context: RequestContext,
    Path(id): Path<String>,
    Access(grant): Access,
) -> Result<axum::Json<EndpointBody>, Problem> {
    Ok(axum::Json(use_cases::find(&context, grant.organization, parse_endpoint_id(&id)?).await?.into()))
}

/// Update a webhook endpoint
#[utoipa::path(
    operation_id = "update_webhook_endpoint",
    patch, path = routes::WEBHOOK_ENDPOINT_PATCH.path, tag = "organizing", request_body = EndpointPatchBody,
    params(("id" = String, Path, description = "The endpoint")),
    responses((status = 200, description = "The updated endpoint", body = EndpointBody)),
)]
async fn update_endpoint(
    context: RequestContext,
    Path(id): Path<String>,
    Access(grant): Access,
    Json(patch): Json<EndpointPatchBody>,
) -> Result<axum::Json<EndpointBody>, Problem> {
    let id = parse_endpoint_id(&id)?;
    let url = patch.url.as_deref();
    let kinds = patch.kinds.as_deref();
    Ok(axum::Json(
        use_cases::update(&context, grant.organization, id, url, kinds, patch.enabled).await?.into(),
    ))
}

/// Delete a webhook endpoint
///
/// Also deletes its delivery log.
#[utoipa::path(
    operation_id = "delete_webhook_endpoint",
    delete, path = routes::WEBHOOK_ENDPOINT_DELETE.path, tag = "organizing",
    params(("id" = String, Path, description = "The endpoint")),
    responses((status = 204, description = "The endpoint was deleted")),
)]
async fn delete_endpoint(
    context: RequestContext,
    Path(id): Path<String>,
    Access(grant): Access,
) -> Result<StatusCode, Problem> {
    use_cases::delete(&context, grant.organization, parse_endpoint_id(&id)?).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Rotate a webhook endpoint's secret
///
/// For one day, deliveries are signed with both the old and the new secret.
#[utoipa::path(
    post, operation_id = "rotate_webhook_secret", path = routes::WEBHOOK_SECRET.path, tag = "organizing",
    params(("id" = String, Path, description = "The endpoint")),
    responses((status = 200, description = "The endpoint with its new secret", body = EndpointBody)),
)]
async fn rotate_secret(
    context: RequestContext,
    Path(id): Path<String>,
    Access(grant): Access,
    idempotency: IdempotencyKey,
) -> Result<axum::Json<EndpointBody>, Problem> {
    let secret = Secret(idempotency.derive_secret("webhooks"));
    let endpoint =
        use_cases::rotate_secret(&context, grant.organization, parse_endpoint_id(&id)?, secret).await?;
    Ok(axum::Json(EndpointBody::with_secret(endpoint)))
}

/// Send a test webhook
///
/// Sends an event of type `test` without data. The delivery log shows the endpoint's response.
#[utoipa::path(
    post, operation_id = "send_test_webhook", path = routes::WEBHOOK_TEST.path, tag = "organizing",
    params(("id" = String, Path, description = "The endpoint")),
    responses((status = 202, description = "The test is queued")),
)]
async fn send_test_event(
    context: RequestContext,
    Path(id): Path<String>,
    Access(grant): Access,
    _harmless_twice: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    use_cases::send_test_event(&context, grant.organization, parse_endpoint_id(&id)?).await?;
    Ok(StatusCode::ACCEPTED)
}

/// List a webhook endpoint's deliveries
///
/// Includes the responses to the latest attempts. The log is retained for 30 days, up to the latest 50,000
/// deliveries.
#[utoipa::path(
    get, operation_id = "list_webhook_deliveries", path = routes::WEBHOOK_DELIVERIES.path, tag = "organizing",
    params(("id" = String, Path, description = "The endpoint"), Pagination),
    responses((status = 200, description = "The deliveries, newest first", body = PagedList<DeliveryBody>)),
)]
async fn list_deliveries(
    context: RequestContext,
    Path(id): Path<String>,
    Access(grant): Access,
    page: Pagination,
) -> Result<axum::Json<PagedList<DeliveryBody>>, Problem> {
    let (deliveries, next) = use_cases::deliveries(
        &context,
        grant.organization,
        parse_endpoint_id(&id)?,
        page.decode_cursor()?,
        page.limit,
    )?;
    Ok(axum::Json(PagedList::new(deliveries.into_iter().map(DeliveryBody::from).collect(), next)))
}

/// Replay a webhook delivery
///
/// Sends the delivery to its endpoint again, with the same id.
#[utoipa::path(
    post, operation_id = "replay_webhook_delivery", path = routes::WEBHOOK_DELIVERY_REPLAY.path, tag = "organizing",
    params(
        ("id" = String, Path, description = "The endpoint"),
        ("delivery" = String, Path, description = "The delivery's id"),
    ),
    responses((status = 202, description = "The delivery is queued")),
)]
async fn replay_delivery(
    context: RequestContext,
    Path((id, delivery)): Path<(String, String)>,
    Access(grant): Access,
    _harmless_twice: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    use_cases::replay(&context, grant.organization, parse_endpoint_id(&id)?, &delivery).await?;
    Ok(StatusCode::ACCEPTED)
}

/// Replay all webhook deliveries since a given time
///
/// Each delivery is sent again with its original id.
#[utoipa::path(
    post, operation_id = "replay_since", path = routes::WEBHOOK_REPLAY.path, tag = "organizing", request_body = ReplayForm,
    params(("id" = String, Path, description = "The endpoint")),
    responses((status = 202, description = "The deliveries are queued", body = ReplayResultBody)),
)]
async fn replay_deliveries_since(
    context: RequestContext,
    Path(id): Path<String>,
    Access(grant): Access,
    _harmless_twice: IdempotencyKey,
    Json(form): Json<ReplayForm>,
) -> Result<(StatusCode, axum::Json<ReplayResultBody>), Problem> {
    let since: Timestamp = form.since.parse().map_err(|_no_instant| {
        Problem::invalid("/since", "must be a timestamp such as 2026-12-05T19:30:00Z")
    })?;
    let since_ms = u64::try_from(since.as_millisecond()).unwrap_or_default();
    let count =
        use_cases::replay_since(&context, grant.organization, parse_endpoint_id(&id)?, since_ms).await?;
    Ok((StatusCode::ACCEPTED, axum::Json(ReplayResultBody { count })))
}
