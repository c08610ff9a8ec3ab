//! Organizers' webhook endpoints. They are stored with the organizer's account, so the leader of the
//! account's Raft group handles these requests.

use axum::extract::{Path, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use jiff::Timestamp;
use marquee_config::Receivers;
use marquee_services::webhooks::{Changes, Error, Webhooks};
use marquee_state::accounts::Role;
use marquee_state::visible::visible;
use marquee_state::webhooks::command::URL_BYTES_MAX;
use marquee_state::webhooks::{
    Attempt, Delivery, DeliveryId, Endpoint, EndpointId, Kind, Kinds, Place, Refusal, Secret, Standing,
    State as Fate,
};
use marquee_webhooks::{Reach, secret_text};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::extract::{Caller, Idempotency, Json, List, Page};
use super::instant::instant;
use super::problem::Problem;
use super::routing::Routes;
use super::{App, kinds, routes};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::WEBHOOK_ENDPOINTS, routes!(list))
        .api(&routes::WEBHOOK_ENDPOINTS_POST, routes!(add))
        .api(&routes::WEBHOOK_ENDPOINT, routes!(read))
        .api(&routes::WEBHOOK_ENDPOINT_PATCH, routes!(change))
        .api(&routes::WEBHOOK_ENDPOINT_DELETE, routes!(remove))
        .api(&routes::WEBHOOK_SECRET, routes!(roll))
        .api(&routes::WEBHOOK_TEST, routes!(test))
        .api(&routes::WEBHOOK_DELIVERIES, routes!(log))
        .api(&routes::WEBHOOK_DELIVERY_REPLAY, routes!(replay))
        .api(&routes::WEBHOOK_REPLAY, routes!(replay_since))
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

/// Webhook endpoint fields to update.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = WebhookEndpointPatch)]
struct EndpointPatch {
    /// URL of the endpoint.
    #[schema(example = "https://example.com/webhooks")]
    url: Option<String>,
    /// Event types to send.
    kinds: Option<Vec<String>>,
    /// Whether deliveries are sent. Events that occur while it is disabled are sent once it is enabled.
    enabled: Option<bool>,
}

/// The start of the period to replay.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = WebhookReplayForm)]
struct ReplayForm {
    /// An RFC 3339 timestamp.
    #[schema(example = "2026-12-05T19:30:00Z")]
    since: String,
}

/// A webhook endpoint.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = WebhookEndpoint)]
pub(crate) struct EndpointBody {
    /// Unique id of the endpoint.
    #[schema(example = "whe_0197f3a0b2c44d5e8f90a1b2c3d4e5f6")]
    id: String,
    /// URL of the endpoint.
    url: String,
    /// Event types sent to the endpoint.
    kinds: Vec<&'static str>,
    /// `on`, `off`, or `gone` if the endpoint responded with 410.
    status: &'static str,
    /// Creation time.
    added_at: String,
    /// The signing secret. Returned only when it is created or rotated.
    #[serde(skip_serializing_if = "Option::is_none")]
    secret: Option<String>,
}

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
    attempts: Vec<AttemptBody>,
}

/// One attempt to deliver a webhook.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = WebhookAttempt)]
struct AttemptBody {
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
struct ReplayBody {
    /// Number of deliveries queued again.
    count: u32,
}

impl From<Endpoint> for EndpointBody {
    fn from(endpoint: Endpoint) -> Self {
        Self {
            id: endpoint.id.to_string(),
            kinds: endpoint.kinds.iter().map(Kind::word).collect(),
            status: match endpoint.standing {
                Standing::On => "on",
                Standing::Off => "off",
                Standing::Gone(_) => "gone",
            },
            added_at: instant(endpoint.added_ms),
            url: endpoint.url,
            secret: None,
        }
    }
}

impl EndpointBody {
    fn with_secret(endpoint: Endpoint) -> Self {
        let secret = Some(secret_text(&endpoint.secret.0));
        Self { secret, ..endpoint.into() }
    }
}

impl From<Delivery> for DeliveryBody {
    fn from(delivery: Delivery) -> Self {
        let attempt = |attempt: Attempt| AttemptBody {
            at: instant(attempt.at_ms),
            took_ms: attempt.took_ms,
            status: attempt.status,
            answer: attempt.said,
        };
        let (status, next_at) = match delivery.state {
            Fate::Waiting(next_ms) => ("waiting", Some(instant(next_ms))),
            Fate::Delivered => ("delivered", None),
            Fate::GivenUp => ("given_up", None),
        };
        Self {
            id: delivery.id.to_string(),
            r#type: delivery.happening.kind.word(),
            at: instant(delivery.told_ms),
            status,
            next_at,
            attempts: delivery.attempts.into_iter().map(attempt).collect(),
        }
    }
}

impl From<Error> for Problem {
    fn from(error: Error) -> Self {
        match error {
            Error::Refused(refusal @ (Refusal::UnknownEndpoint | Refusal::UnknownDelivery)) => {
                Self::new(kinds::NOT_FOUND).detail(refusal.to_string())
            }
            Error::Refused(refusal @ (Refusal::TooManyEndpoints | Refusal::TooMuch)) => {
                Self::new(kinds::INVALID).detail(refusal.to_string())
            }
            Error::Replica(failure) => failure.into(),
        }
    }
}

/// Returns the network destinations that the configuration allows, or `None` if webhooks are disabled.
#[must_use]
pub const fn reach(receivers: Receivers) -> Option<Reach> {
    match receivers {
        Receivers::Public => Some(Reach::Public),
        Receivers::Any => Some(Reach::Any),
        Receivers::None => None,
    }
}

/// Returns the webhook service for the caller, who must be an organizer.
///
/// # Errors
/// `forbidden` without the organizer role; `not-found` if webhooks are disabled.
pub fn own<'a>(app: &'a App, caller: &Caller) -> Result<Webhooks<'a>, Problem> {
    let by = caller.require(Role::Organizer)?;
    if reach(app.settings.cluster.webhooks.receivers).is_none() {
        return Err(Problem::new(kinds::NOT_FOUND).detail("webhooks are disabled in the configuration"));
    }
    Ok(Webhooks::of(&app.replica, by.account))
}

/// Validates and normalizes an endpoint URL.
///
/// # Errors
/// `invalid` if the URL is malformed or not allowed.
pub fn address(app: &App, url: &str) -> Result<String, Problem> {
    let url = visible(url).trim().to_owned();
    if url.len() > URL_BYTES_MAX {
        return Err(Problem::invalid("/url", &format!("must have at most {URL_BYTES_MAX} characters")));
    }
    let reach = reach(app.settings.cluster.webhooks.receivers).unwrap_or(Reach::Public);
    marquee_webhooks::check(&url, reach).map_err(|unfit| Problem::invalid("/url", &unfit.to_string()))?;
    Ok(url)
}

/// Parses a list of event type names.
///
/// # Errors
/// `invalid` if the list is empty or contains an unknown name.
pub fn chosen(words: &[String]) -> Result<Kinds, Problem> {
    let known = Kind::ALL.map(Kind::word).join(", ");
    let kinds: Option<Kinds> = words.iter().map(|word| Kind::by_word(word)).collect();
    let kinds = kinds.filter(|kinds| !kinds.are_none() && words.len() <= Kind::ALL.len());
    kinds.ok_or_else(|| Problem::invalid("/kinds", &format!("must list one or more of: {known}")))
}

/// List webhook endpoints
#[utoipa::path(
    operation_id = "list_webhook_endpoints",
    get, path = routes::WEBHOOK_ENDPOINTS.path, tag = "organizing",
    responses((status = 200, description = "The endpoints, oldest first", body = List<EndpointBody>)),
)]
async fn list(State(app): State<App>, caller: Caller) -> Result<axum::Json<List<EndpointBody>>, Problem> {
    let items = own(&app, &caller)?.list()?.into_iter().map(EndpointBody::from).collect();
    Ok(axum::Json(List::new(items, None::<()>)))
}

/// Create a webhook endpoint
///
/// The endpoint receives changes to the bookings and performances of your events, signed according to
/// Standard Webhooks. The response contains the signing secret, which is not shown again. An account can have
/// up to ten endpoints.
#[utoipa::path(
    post, path = routes::WEBHOOK_ENDPOINTS_POST.path, tag = "organizing", request_body = EndpointForm,
    responses((status = 201, description = "The endpoint with its secret", body = EndpointBody)),
)]
async fn add(
    State(app): State<App>,
    caller: Caller,
    idempotency: Idempotency,
    Json(form): Json<EndpointForm>,
) -> Result<Response, Problem> {
    let url = address(&app, &form.url)?;
    let wanted = form.kinds.as_deref().map_or_else(|| Ok(Kind::ALL.into_iter().collect()), chosen)?;
    let mut id = [0; 16];
    id.copy_from_slice(&idempotency.secret("endpoint")[..16]);
    let secret = Secret(marquee_state::keys::random());
    let added = own(&app, &caller)?.add(EndpointId(u128::from_be_bytes(id)), url, wanted, secret).await?;
    let location = format!("{}/{}", routes::WEBHOOK_ENDPOINTS.path, added.id);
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
async fn read(
    State(app): State<App>,
    Path(id): Path<String>,
    caller: Caller,
) -> Result<axum::Json<EndpointBody>, Problem> {
    Ok(axum::Json(own(&app, &caller)?.find(named(&id)?)?.into()))
}

/// Update a webhook endpoint
#[utoipa::path(
    operation_id = "update_webhook_endpoint",
    patch, path = routes::WEBHOOK_ENDPOINT_PATCH.path, tag = "organizing", request_body = EndpointPatch,
    params(("id" = String, Path, description = "The endpoint")),
    responses((status = 200, description = "The updated endpoint", body = EndpointBody)),
)]
async fn change(
    State(app): State<App>,
    Path(id): Path<String>,
    caller: Caller,
    Json(patch): Json<EndpointPatch>,
) -> Result<axum::Json<EndpointBody>, Problem> {
    let changes = Changes {
        url: patch.url.map(|url| address(&app, &url)).transpose()?,
        kinds: patch.kinds.as_deref().map(chosen).transpose()?,
        is_on: patch.enabled,
    };
    Ok(axum::Json(own(&app, &caller)?.change(named(&id)?, changes).await?.into()))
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
async fn remove(
    State(app): State<App>,
    Path(id): Path<String>,
    caller: Caller,
) -> Result<StatusCode, Problem> {
    own(&app, &caller)?.remove(named(&id)?).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Rotate a webhook endpoint's secret
///
/// For one day, deliveries are signed with both the old and the new secret.
#[utoipa::path(
    post, path = routes::WEBHOOK_SECRET.path, tag = "organizing",
    params(("id" = String, Path, description = "The endpoint")),
    responses((status = 200, description = "The endpoint with its new secret", body = EndpointBody)),
)]
async fn roll(
    State(app): State<App>,
    Path(id): Path<String>,
    caller: Caller,
    idempotency: Idempotency,
) -> Result<axum::Json<EndpointBody>, Problem> {
    let secret = Secret(idempotency.secret("webhooks"));
    let endpoint = own(&app, &caller)?.roll(named(&id)?, secret).await?;
    Ok(axum::Json(EndpointBody::with_secret(endpoint)))
}

/// Send a test webhook
///
/// Sends an event of type `test` without data. The delivery log shows the endpoint's response.
#[utoipa::path(
    post, path = routes::WEBHOOK_TEST.path, tag = "organizing",
    params(("id" = String, Path, description = "The endpoint")),
    responses((status = 202, description = "The test is queued")),
)]
async fn test(State(app): State<App>, Path(id): Path<String>, caller: Caller) -> Result<StatusCode, Problem> {
    own(&app, &caller)?.test(named(&id)?).await?;
    Ok(StatusCode::ACCEPTED)
}

/// List a webhook endpoint's deliveries
///
/// Includes the responses to the latest attempts. The log is retained for 30 days, up to the latest 50,000
/// deliveries.
#[utoipa::path(
    get, path = routes::WEBHOOK_DELIVERIES.path, tag = "organizing",
    params(("id" = String, Path, description = "The endpoint"), Page),
    responses((status = 200, description = "The deliveries, newest first", body = List<DeliveryBody>)),
)]
async fn log(
    State(app): State<App>,
    Path(id): Path<String>,
    caller: Caller,
    page: Page,
) -> Result<axum::Json<List<DeliveryBody>>, Problem> {
    let webhooks = own(&app, &caller)?;
    let mut told = webhooks.log(named(&id)?, page.position::<Place>()?, page.limit + 1)?;
    let has_more = told.len() > page.limit;
    told.truncate(page.limit);
    let next = told.last().filter(|_last| has_more).map(|last| (last.told_ms, last.id));
    Ok(axum::Json(List::new(told.into_iter().map(DeliveryBody::from).collect(), next)))
}

/// Replay a webhook delivery
///
/// Sends the delivery to its endpoint again, with the same id.
#[utoipa::path(
    post, path = routes::WEBHOOK_DELIVERY_REPLAY.path, tag = "organizing",
    params(
        ("id" = String, Path, description = "The endpoint"),
        ("delivery" = String, Path, description = "The delivery's id"),
    ),
    responses((status = 202, description = "The delivery is queued")),
)]
async fn replay(
    State(app): State<App>,
    Path((id, delivery)): Path<(String, String)>,
    caller: Caller,
) -> Result<StatusCode, Problem> {
    let unknown = |_no_id| Problem::from(Error::Refused(Refusal::UnknownDelivery));
    let delivery: DeliveryId = delivery.parse().map_err(unknown)?;
    own(&app, &caller)?.replay(named(&id)?, delivery).await?;
    Ok(StatusCode::ACCEPTED)
}

/// Replay all webhook deliveries since a given time
///
/// Each delivery is sent again with its original id.
#[utoipa::path(
    post, path = routes::WEBHOOK_REPLAY.path, tag = "organizing", request_body = ReplayForm,
    params(("id" = String, Path, description = "The endpoint")),
    responses((status = 202, description = "The deliveries are queued", body = ReplayBody)),
)]
async fn replay_since(
    State(app): State<App>,
    Path(id): Path<String>,
    caller: Caller,
    Json(form): Json<ReplayForm>,
) -> Result<(StatusCode, axum::Json<ReplayBody>), Problem> {
    let since: Timestamp = form.since.parse().map_err(|_no_instant| {
        Problem::invalid("/since", "must be a timestamp such as 2026-12-05T19:30:00Z")
    })?;
    let since_ms = u64::try_from(since.as_millisecond()).unwrap_or_default();
    let count = own(&app, &caller)?.replay_since(named(&id)?, since_ms).await?;
    Ok((StatusCode::ACCEPTED, axum::Json(ReplayBody { count })))
}

/// Parses the endpoint id in a path.
///
/// # Errors
/// `not-found` if the text is not an endpoint id.
pub fn named(id: &str) -> Result<EndpointId, Problem> {
    id.parse().map_err(|_no_id| Error::Refused(Refusal::UnknownEndpoint).into())
}
