//! Hides applicants' catalogs and taken-down events from everyone but their members and operators.

use axum::RequestExt as _;
use axum::extract::{Path, Request, State};
use axum::http::request::Parts;
use axum::middleware::Next;
use axum::response::Response;
use marquee_services::context::access;
use marquee_services::problem::{Problem, kinds};
use marquee_state::organizations::{Capability, Permission, Resource};

use super::Route;
use crate::App;
use crate::extract::{Caller, DraftAccess, PageCaller};

/// Guards a route with [`RouteFlag::Moderated`](super::RouteFlag::Moderated).
pub(super) async fn hide_unless_public(
    State((app, route)): State<(App, &'static Route)>,
    mut request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let id = request.extract_parts::<Path<String>>().await.ok();
    let hidden =
        id.and_then(|Path(id)| Resource::from_id(&id)).filter(|resource| !is_public(&app, *resource));
    let Some(resource) = hidden else { return Ok(next.run(request).await) };
    let (mut parts, body) = request.into_parts();
    if !may_view(&app, &mut parts, resource) {
        return Err(Problem::new(match (route.is_api(), resource) {
            (true, Resource::Venue(_)) => kinds::UNKNOWN_VENUE,
            (true, Resource::Hall(_)) => kinds::UNKNOWN_HALL,
            (true, Resource::Event(_)) => kinds::UNKNOWN_EVENT,
            _ => kinds::NOT_FOUND,
        }));
    }
    Ok(DraftAccess(true).prevent_caching(next.run(Request::from_parts(parts, body)).await))
}

/// A draft's preview link and images count as publishing, because the seller can still edit the draft.
pub fn is_public(app: &App, resource: Resource) -> bool {
    let catalog = app.replica.catalog_cache().read();
    let is_draft = resource.event(&catalog).is_some_and(|event| catalog.draft(event).is_some());
    catalog.allows(if is_draft { Capability::Publish } else { Capability::BePublic }, resource)
}

/// Returns whether the caller is an operator, or a member who may view the resource.
pub fn may_view(app: &App, parts: &mut Parts, resource: Resource) -> bool {
    let caller = parts.extensions.get::<PageCaller>().map(|caller| *caller.caller());
    matches!(
        caller.or_else(|| Caller::authenticate(parts, app).ok()),
        Some(Caller::Account(claims)) if access::is_allowed(&app.replica, &claims, Permission::View, resource)
    )
}
