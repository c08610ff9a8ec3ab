//! Authentication by API key.
//!
//! The full node that receives a request verifies the key against its catalog copy, and replaces it with a
//! short-lived access token. Handlers, leaders and box offices therefore never see the key. The key is verified
//! on every request, and only the token is cached.

use axum::http::{HeaderMap, HeaderValue, header};
use marquee_ledger::{AccountId, OrganizationId};
use marquee_services::organizations::api_keys;
use marquee_services::problem::{Problem, kinds};
use marquee_state::accounts::Claims;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::organizations::Edit;
use marquee_state::organizations::command::KEY_USE_INTERVAL_MS;
use moka::sync::Cache;

use crate::App;
use crate::routing::{AccessRule, Route, RouteFlag};

/// The lifetime of a key's token. A token is reused for the first half, so that it outlasts forwarding.
const TOKEN_LIFETIME_MS: u64 = 120_000;
/// For this long after its creation, an unknown key may still be on its way to this node.
const PROPAGATION_MS: u64 = 5_000;
const CACHE_CAPACITY: u64 = 10_000;

/// The current access token of each API key that is in use.
pub struct ApiKeyTokenCache(Cache<AccountId, String>);

impl Default for ApiKeyTokenCache {
    fn default() -> Self {
        Self(Cache::new(CACHE_CAPACITY))
    }
}

/// Returns the API key in the `Authorization` header, if there is one.
pub(crate) fn find_key(headers: &HeaderMap) -> Option<&str> {
    let (scheme, token) = headers.get(header::AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    let token = token.trim();
    (token.starts_with(api_keys::PREFIX) && scheme.eq_ignore_ascii_case("bearer")).then_some(token)
}

/// Verifies a key, and returns the `Authorization` header that replaces it.
///
/// # Errors
/// `api-key-invalid`, or `api-key-refused` if this node or the route does not accept keys.
pub(crate) async fn exchange(app: &App, route: Option<&Route>, key: &str) -> Result<HeaderValue, Problem> {
    if app.is_confined_box_office() {
        return Err(Problem::new(kinds::API_KEY_REFUSED)
            .detail("a box office node does not accept API keys; send the request to another node"));
    }
    if let Some(id) = api_keys::unverified_id(key) {
        await_new_key(app, id).await;
    }
    let now_ms = app.now_ms();
    let verified = api_keys::verify(&app.replica.catalog_cache().read(), key, now_ms);
    let (organization, id) = verified.ok_or_else(|| Problem::new(kinds::API_KEY_INVALID))?;
    let claims = api_keys::claims(&app.replica.catalog_cache().read(), id, now_ms + TOKEN_LIFETIME_MS);
    let claims = claims.ok_or_else(|| Problem::new(kinds::API_KEY_INVALID))?;
    check_route(route, &claims)?;
    let is_fresh = |token: &String| app.tokens.check(token, now_ms + TOKEN_LIFETIME_MS / 2).is_ok();
    let token = app.api_key_tokens.0.get(&id).filter(is_fresh).unwrap_or_else(|| {
        let token = app.tokens.sign(&claims);
        app.api_key_tokens.0.insert(id, token.clone());
        record_use(app, organization, id, now_ms);
        token
    });
    HeaderValue::try_from(format!("Bearer {token}")).map_err(|_not_ascii| Problem::new(kinds::INTERNAL))
}

/// Checks that a key may call a route. A key is not a customer, so it has no account or pages. Only a Website key
/// has holds, and it has no permissions. A request without a route passes, and gets 404 or 405.
///
/// # Errors
/// `api-key-refused`.
pub(crate) fn check_route(route: Option<&Route>, key: &Claims) -> Result<(), Problem> {
    let Some(route) = route else { return Ok(()) };
    let is_public_read = route.who == AccessRule::Anyone && route.method.is_safe();
    let is_allowed = if key.is_website_key() {
        route.has(RouteFlag::Website) || (is_public_read && (route.is_api() || route.has(RouteFlag::AnyKey)))
    } else {
        (route.is_api() && (route.permission.is_some() || is_public_read)) || route.has(RouteFlag::AnyKey)
    };
    if is_allowed { Ok(()) } else { Err(Problem::new(kinds::API_KEY_REFUSED)) }
}

/// Waits briefly for a key that was just created on another node.
pub(crate) async fn await_new_key(app: &App, id: AccountId) {
    if app.now_ms().abs_diff(id.millis()) < PROPAGATION_MS {
        let is_known = move |catalog: &CatalogIndex| catalog.organizations().api_key(id).is_some();
        app.replica.context().await_catalog(&is_known).await;
    }
}

/// Updates the key's last use in the background, if the stored time is an hour old.
fn record_use(app: &App, organization: OrganizationId, id: AccountId, now_ms: u64) {
    let last_used_ms = app
        .replica
        .catalog_cache()
        .read()
        .organizations()
        .api_key(id)
        .and_then(|(_record, key)| key.last_used_ms);
    if last_used_ms.is_some_and(|last_ms| now_ms < last_ms + KEY_USE_INTERVAL_MS) {
        return;
    }
    let app = app.clone();
    tokio::spawn(async move {
        let service = app.organizations();
        let write = Box::pin(service.change(None, None, organization, Edit::RecordKeyUse(id)));
        if let Some(Err(error)) = app.stopping.run_until_cancelled(write).await {
            tracing::debug!(%organization, %error, "failed to record the use of an API key; a later request retries");
        }
    });
}
