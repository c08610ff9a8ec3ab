//! An organization's API keys.

use axum::http::StatusCode;
use jiff::Timestamp;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{IdempotencyKey, Json, PagedList};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::VenueId;
use marquee_services::checkout::return_urls::ORIGINS_MAX;
use marquee_services::organizations::api_keys::{NewApiKey, format_id, parse_id};
use marquee_services::organizations::credentials::{CredentialCreator, api_key_creators};
use marquee_services::organizations::{Error, use_cases};
use marquee_services::problem::Problem;
use marquee_state::catalog::validation::TEXT_CHARS_MAX;
use marquee_state::organizations::command::MEMBER_VENUES_MAX;
use marquee_state::organizations::{ApiKey, Edit, MemberRole, Permission, Refusal};
use marquee_views::organizations::input::parse_membership;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::OrganizationRequest;
use super::team::venue_ids;
use crate::constraints::constraints;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ORGANIZATION_API_KEYS, api_handler!(list_api_keys))
        .api_route(&routes::ORGANIZATION_API_KEYS_POST, api_handler!(create_api_key))
        .api_route(&routes::ORGANIZATION_API_KEY_DELETE, api_handler!(revoke_api_key))
}

/// Details of a new API key.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ApiKeyForm {
    /// A name that says what uses the key.
    #[schema(example = "Accounting export")]
    name: String,
    /// The key's role. No key can manage the team, API keys or payouts. Only `website` can hold and book seats, and
    /// it can do nothing else.
    role: String,
    /// The only venues that the role applies to. Defaults to the whole organization.
    #[schema(value_type = Option<Vec<String>>)]
    venues: Option<Vec<VenueId>>,
    /// When the key stops working, as an RFC 3339 timestamp. Defaults to never.
    #[schema(example = "2099-12-31T00:00:00Z")]
    expires_at: Option<String>,
    /// For the role `website`: the origins, such as `https://cinema.example`, that a payment's `return_url` may have.
    #[serde(default)]
    return_origins: Vec<String>,
}

constraints!(ApiKeyForm {
    name: non_blank_line(TEXT_CHARS_MAX),
    role: one_of(MemberRole::OF_KEYS.map(MemberRole::name)),
    venues: array_of(0..=MEMBER_VENUES_MAX, prefixed_id(VenueId::PREFIX)),
    expires_at: string_format("date-time"),
    return_origins: max_items(ORIGINS_MAX)
});

/// A credential for programs.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OrganizationApiKey)]
struct ApiKeyBody {
    /// Unique id of the key.
    id: String,
    /// The name that its creator chose.
    name: String,
    /// The key's role.
    role: &'static str,
    /// The only venues that the role applies to. Empty means the whole organization.
    venues: Vec<String>,
    /// The origins that a payment's `return_url` may have. Empty unless the role is `website`.
    return_origins: Vec<String>,
    /// Creation time.
    created_at: String,
    /// The creator; null if unknown.
    created_by: Option<CredentialCreator>,
    /// When the key stops working.
    expires_at: Option<String>,
    /// The last use, updated at most once an hour.
    last_used_at: Option<String>,
    /// The bearer token. Returned only on creation.
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<String>,
}

impl ApiKeyBody {
    fn new(key: &ApiKey, created_by: Option<CredentialCreator>) -> Self {
        Self {
            id: format_id(key.id),
            name: key.name.clone(),
            role: key.membership.role.name(),
            venues: venue_ids(&key.membership),
            return_origins: key.return_origins.clone(),
            created_at: format_timestamp(key.created_ms),
            expires_at: key.expires_ms.map(format_timestamp),
            last_used_at: key.last_used_ms.map(format_timestamp),
            created_by,
            key: None,
        }
    }
}

/// List an organization's API keys
#[utoipa::path(
    get, path = routes::ORGANIZATION_API_KEYS.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The keys, oldest first", body = PagedList<ApiKeyBody>)),
)]
async fn list_api_keys(request: OrganizationRequest) -> Result<axum::Json<PagedList<ApiKeyBody>>, Problem> {
    let record = use_cases::load(&request.context, request.record.id, Permission::ManageTeam).await?;
    let mut creators = api_key_creators(request.context.replica(), record.id).await;
    let items = record.api_keys.iter().map(|key| ApiKeyBody::new(key, creators.remove(&key.id)));
    Ok(axum::Json(PagedList::new(items.collect(), None::<()>)))
}

/// Create an API key
///
/// The response contains the key, which is not shown again.
#[utoipa::path(
    post, path = routes::ORGANIZATION_API_KEYS_POST.path, tag = "organizing", request_body = ApiKeyForm,
    params(("id" = String, Path, description = "The organization")),
    responses((status = 201, description = "The key with its bearer token", body = ApiKeyBody)),
)]
async fn create_api_key(
    request: OrganizationRequest,
    key: IdempotencyKey,
    Json(form): Json<ApiKeyForm>,
) -> Result<(StatusCode, axum::Json<ApiKeyBody>), Problem> {
    let expires_at =
        form.expires_at.as_deref().map(str::parse::<Timestamp>).transpose().map_err(|_no_instant| {
            Problem::invalid("/expires_at", "must be a timestamp such as 2099-12-31T00:00:00Z")
        })?;
    let new = NewApiKey {
        name: form.name,
        membership: parse_membership(&form.role, form.venues)?,
        expires_ms: expires_at.map(|at| u64::try_from(at.as_millisecond()).unwrap_or_default()),
        return_origins: form.return_origins,
        secret: key.derive_secret("api key"),
    };
    let (created, text) =
        use_cases::create_api_key(&request.context, key.key(), request.record.id, new).await?;
    let creator = api_key_creators(request.context.replica(), request.record.id).await.remove(&created.id);
    Ok((
        StatusCode::CREATED,
        axum::Json(ApiKeyBody { key: Some(text), ..ApiKeyBody::new(&created, creator) }),
    ))
}

/// Revoke an API key
///
/// Every connected node rejects the key within seconds.
#[utoipa::path(
    delete, path = routes::ORGANIZATION_API_KEY_DELETE.path, tag = "organizing",
    params(
        ("id" = String, Path, description = "The organization"),
        ("key" = String, Path, description = "The key's id"),
    ),
    responses((status = 204, description = "The key was revoked")),
)]
async fn revoke_api_key(request: OrganizationRequest) -> Result<StatusCode, Problem> {
    let id = parse_id(request.parameter("key")).ok_or(Error::Refused(Refusal::UnknownApiKey))?;
    request.apply(None, Edit::RevokeApiKey(id)).await?;
    Ok(StatusCode::NO_CONTENT)
}
