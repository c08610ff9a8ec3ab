//! Lets public routes return a draft to the members of its organization and to operators only.

use std::convert::Infallible;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderValue, header};
use axum::response::Response;
use marquee_ledger::{EventId, PerformanceId};
use marquee_state::organizations::{Permission, Resource};

use super::Caller;
use crate::{App, routing};

/// Whether the path's `{id}` names a draft event or an unpublished performance that the caller may see. The
/// caller is authenticated only if the id belongs to a draft.
#[derive(Debug, Clone, Copy)]
pub struct DraftAccess(pub bool);

impl DraftAccess {
    /// The `Cache-Control` header of a response that contains a draft.
    pub const CACHE_CONTROL: &str = "private, no-store";

    /// Prevents caching of a response that contains a draft.
    pub fn prevent_caching(self, mut response: Response) -> Response {
        if self.0 {
            response
                .headers_mut()
                .insert(header::CACHE_CONTROL, HeaderValue::from_static(Self::CACHE_CONTROL));
        }
        response
    }

    /// Returns whether the performance is visible to the caller.
    pub fn can_see_performance(self, app: &App, id: PerformanceId) -> bool {
        self.0 || app.selling.performance(id).is_some()
    }
}

impl FromRequestParts<App> for DraftAccess {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Infallible> {
        let Some(draft) = draft_in_path(parts, app) else { return Ok(Self(false)) };
        let grant = Caller::authenticate(parts, app)
            .and_then(|caller| app.authorize(&caller, Permission::View, Resource::Event(draft)));
        Ok(Self(grant.is_ok()))
    }
}

fn draft_in_path(parts: &Parts, app: &App) -> Option<EventId> {
    parts.headers.get(header::AUTHORIZATION).or_else(|| parts.headers.get(header::COOKIE))?;
    let id = routing::find_route(&parts.method, parts.uri.path())?.id?;
    let catalog = app.replica.catalog_cache().read();
    if let Ok(event) = id.parse::<EventId>() {
        return Some(catalog.draft(event)?.id);
    }
    let performance = catalog.performance_or_draft(id.parse().ok()?).filter(|known| !known.is_undated())?;
    (!catalog.is_published(performance)).then_some(performance.event)
}
