//! The use cases for an organization's webhook endpoints. They must run in the group that stores its shard.

use marquee_cluster::queries::ReadQuery as _;
use marquee_compile_once::compile_once;
use marquee_config::AllowedEndpoints;
use marquee_ledger::OrganizationId;
use marquee_state::keys::random_bytes;
use marquee_state::organizations::{Permission, Resource};
use marquee_state::sanitize::normalize_text;
use marquee_state::webhooks::command::URL_BYTES_MAX;
use marquee_state::webhooks::{
    Command, Delivery, DeliveryCursor, DeliveryId, Endpoint, EndpointId, Refusal, Secret, WebhookEventType,
    WebhookEventTypes,
};
use marquee_webhooks::DestinationPolicy;

use super::{Error, WebhookEndpoints, extract_endpoint};
use crate::organizations::credentials::{Creators, CredentialCreator, creator_for};
use crate::webhooks::queries::EndpointCreatorsQuery;
use crate::{NodeServices, Problem, RequestContext, kinds};

/// An endpoint with its creator, if that is known.
pub type AttributedEndpoint = (Endpoint, Option<CredentialCreator>);

/// Lists the endpoints, oldest first.
///
/// # Errors
/// If the caller may not manage webhooks, or storage fails.
#[compile_once]
pub async fn list(
    context: &RequestContext,
    organization: OrganizationId,
) -> Result<Vec<AttributedEndpoint>, Problem> {
    let WebhookEndpoints { replica, account } = authorize(context, organization)?;
    let endpoints = EndpointCreatorsQuery(account).read(replica, &replica.snapshot()?)?;
    let ids = endpoints.iter().filter_map(|(_endpoint, origin)| origin.creator).collect();
    let creators = Creators::load(replica, ids).await;
    Ok(endpoints.into_iter().map(|(endpoint, origin)| (endpoint, creators.get(origin.creator))).collect())
}

/// Returns one endpoint.
///
/// # Errors
/// If the caller may not manage webhooks, or the endpoint does not exist.
#[compile_once]
pub async fn find(
    context: &RequestContext,
    organization: OrganizationId,
    id: EndpointId,
) -> Result<AttributedEndpoint, Problem> {
    attribute(context, authorize(context, organization)?.find(id)?).await
}

/// Adds an endpoint, by default for all event types. A retry must pass the same `id`.
///
/// # Errors
/// If the caller may not manage webhooks, or the endpoint is invalid or one too many.
#[compile_once]
pub async fn create(
    context: &RequestContext,
    organization: OrganizationId,
    id: EndpointId,
    url: &str,
    event_types: Option<&[String]>,
) -> Result<AttributedEndpoint, Problem> {
    let account = authorize(context, organization)?.account;
    let url = validate_url(context.node(), url)?;
    let kinds = match event_types {
        Some(names) => parse_event_types(names)?,
        None => WebhookEventTypes::from_iter(WebhookEventType::ALL.into_iter()),
    };
    submit_as_caller(context, Command::Add { account, id, url, kinds, secret: Secret(random_bytes()) }).await
}

/// Changes the given fields of an endpoint.
///
/// # Errors
/// If the caller may not manage webhooks, or the endpoint is invalid or does not exist.
#[compile_once]
pub async fn update(
    context: &RequestContext,
    organization: OrganizationId,
    id: EndpointId,
    url: Option<&str>,
    event_types: Option<&[String]>,
    is_on: Option<bool>,
) -> Result<AttributedEndpoint, Problem> {
    let account = authorize(context, organization)?.account;
    let url = url.map(|url| validate_url(context.node(), url)).transpose()?;
    let kinds = event_types.map(parse_event_types).transpose()?;
    submit_as_caller(context, Command::Change { account, id, url, kinds, is_on }).await
}

/// Rotates an endpoint's signing secret. A retry must pass the same `secret`.
///
/// # Errors
/// If the caller may not manage webhooks, or the endpoint does not exist.
#[compile_once]
pub async fn rotate_secret(
    context: &RequestContext,
    organization: OrganizationId,
    id: EndpointId,
    secret: Secret,
) -> Result<AttributedEndpoint, Problem> {
    let account = authorize(context, organization)?.account;
    submit_as_caller(context, Command::Roll { account, id, secret }).await
}

/// Deletes an endpoint and its delivery log.
///
/// # Errors
/// If the caller may not manage webhooks, or the group does not respond.
#[compile_once]
pub async fn delete(
    context: &RequestContext,
    organization: OrganizationId,
    id: EndpointId,
) -> Result<(), Problem> {
    Ok(authorize(context, organization)?.remove(id).await?)
}

/// Queues a test event.
///
/// # Errors
/// If the caller may not manage webhooks, or the endpoint does not exist.
#[compile_once]
pub async fn send_test_event(
    context: &RequestContext,
    organization: OrganizationId,
    id: EndpointId,
) -> Result<DeliveryId, Problem> {
    Ok(authorize(context, organization)?.send_test_event(id).await?)
}

/// Queues the delivery with this id again.
///
/// # Errors
/// If the caller may not manage webhooks, or the delivery does not exist.
#[compile_once]
pub async fn replay(
    context: &RequestContext,
    organization: OrganizationId,
    id: EndpointId,
    delivery: &str,
) -> Result<(), Problem> {
    let endpoints = authorize(context, organization)?;
    let delivery = delivery.parse().map_err(|_no_id| Error::Refused(Refusal::UnknownDelivery))?;
    Ok(endpoints.replay(id, delivery).await?)
}

/// Queues all deliveries since a Unix time again, and returns their number.
///
/// # Errors
/// If the caller may not manage webhooks, or the endpoint does not exist.
#[compile_once]
pub async fn replay_since(
    context: &RequestContext,
    organization: OrganizationId,
    id: EndpointId,
    since_ms: u64,
) -> Result<u32, Problem> {
    Ok(authorize(context, organization)?.replay_since(id, since_ms).await?)
}

/// Returns a page of an endpoint's deliveries, newest first, and the next page's cursor.
///
/// # Errors
/// If the caller may not manage webhooks, or the endpoint does not exist.
pub fn deliveries(
    context: &RequestContext,
    organization: OrganizationId,
    id: EndpointId,
    before: Option<DeliveryCursor>,
    limit: usize,
) -> Result<(Vec<Delivery>, Option<DeliveryCursor>), Problem> {
    let mut deliveries = authorize(context, organization)?.delivery_log(id, before, limit + 1)?;
    let has_more = deliveries.len() > limit;
    deliveries.truncate(limit);
    let next = deliveries.last().filter(|_last| has_more).map(|last| (last.queued_ms, last.id));
    Ok((deliveries, next))
}

/// Returns the network destinations that the configuration allows, or `None` if webhooks are disabled.
#[must_use]
pub const fn allowed_destinations(receivers: AllowedEndpoints) -> Option<DestinationPolicy> {
    match receivers {
        AllowedEndpoints::Public => Some(DestinationPolicy::Public),
        AllowedEndpoints::Any => Some(DestinationPolicy::Any),
        AllowedEndpoints::None => None,
    }
}

/// Validates and normalizes an endpoint URL.
///
/// # Errors
/// `invalid` if the URL is malformed or not allowed.
pub(crate) fn validate_url(node: &dyn NodeServices, url: &str) -> Result<String, Problem> {
    let url = normalize_text(url);
    if url.len() > URL_BYTES_MAX {
        return Err(Problem::invalid("/url", &format!("must have at most {URL_BYTES_MAX} characters")));
    }
    let reach =
        allowed_destinations(node.settings().cluster.webhooks.receivers).unwrap_or(DestinationPolicy::Public);
    marquee_webhooks::check_url(&url, reach)
        .map_err(|invalid| Problem::invalid("/url", &invalid.to_string()))?;
    Ok(url)
}

/// Parses a list of event type names.
///
/// # Errors
/// `invalid` if the list is empty or contains an unknown name.
pub(crate) fn parse_event_types(words: &[String]) -> Result<WebhookEventTypes, Problem> {
    let known: Vec<&str> = WebhookEventType::ALL.into_iter().map(WebhookEventType::as_str).collect();
    let kinds: Option<Vec<_>> = words
        .iter()
        .map(|word| WebhookEventType::ALL.into_iter().find(|kind| kind.as_str() == word.as_str()))
        .collect();
    let kinds =
        kinds.filter(|kinds| (1..=known.len()).contains(&kinds.len())).map(WebhookEventTypes::from_iter);
    kinds
        .ok_or_else(|| Problem::invalid("/kinds", &format!("must list one or more of: {}", known.join(", "))))
}

/// Parses the endpoint id in a path.
///
/// # Errors
/// `not-found` if the text is not an endpoint id.
pub fn parse_endpoint_id(id: &str) -> Result<EndpointId, Problem> {
    id.parse().map_err(|_no_id| Error::Refused(Refusal::UnknownEndpoint).into())
}

/// Checks that the configuration allows webhooks.
///
/// # Errors
/// `not-found` if it does not.
pub(crate) fn require_enabled(node: &dyn NodeServices) -> Result<(), Problem> {
    let destinations = allowed_destinations(node.settings().cluster.webhooks.receivers);
    destinations
        .map(drop)
        .ok_or_else(|| Problem::new(kinds::NOT_FOUND).detail("webhooks are disabled in the configuration"))
}

fn authorize(
    context: &RequestContext,
    organization: OrganizationId,
) -> Result<WebhookEndpoints<'_>, Problem> {
    context.authorize(Permission::ManageWebhooks, Resource::Organization(organization))?;
    require_enabled(context.node())?;
    Ok(WebhookEndpoints::for_account(context.replica(), organization.owner()))
}

async fn submit_as_caller(context: &RequestContext, command: Command) -> Result<AttributedEndpoint, Problem> {
    let creator = creator_for(&context.replica().catalog_cache().read(), context.account()?.account);
    let command = Command::WithCreator { command: Box::new(command), creator };
    let outcome = context.replica().submit(None, command).await?.map_err(Error::Refused)?;
    attribute(context, extract_endpoint(outcome)?).await
}

async fn attribute(context: &RequestContext, endpoint: Endpoint) -> Result<AttributedEndpoint, Problem> {
    let origin = context.replica().snapshot()?.webhooks().supplement(endpoint.account, endpoint.id);
    let creator = origin.map_err(|error| Error::Replica(error.into()))?.creator;
    Ok((endpoint, Creators::load_one(context.replica(), creator).await))
}
