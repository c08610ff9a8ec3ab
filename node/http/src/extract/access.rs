//! Authorization of an organization's members, for the routes with
//! [`AccessRule::Organizer`](crate::routing::AccessRule).

use axum::extract::FromRequestParts;
use axum::http::HeaderMap;
use axum::http::request::Parts;
use marquee_ledger::{
    AccountId, AllotmentId, HallId, OfficeId, Order, OrderId, OrganizationId, PackageId, PerformanceId,
    VenueId,
};
use marquee_services::box_office::staff::office_venue;
use marquee_services::context::access;
use marquee_services::orders::permissions::OrderRole;
use marquee_services::problem::{Problem, kinds};
use marquee_state::accounts::{Claims, Role, Roles};
use marquee_state::catalog::cache::{CatalogIndex, CatalogUsage};
use marquee_state::organizations::{Denial, Grant, Permission, Resource};

use super::Caller;
use crate::App;
use crate::credentials::cookies;
use crate::routing::{Route, RouteFlag, decoded_id};

/// The header with which an API client selects one of the caller's organizations.
pub(crate) const ORGANIZATION_HEADER: &str = "marquee-organization";
/// The cookie with which a browser selects one of the visitor's organizations.
pub const ORGANIZATION_COOKIE: &str = "organization";

/// The caller's authorization for the route's permission and the resource in its path.
///
/// If this node's catalog copy lacks that resource, the grant is for the acting organization. A handler must
/// therefore either write through a [`CatalogWriter`](marquee_services::catalog::CatalogWriter), or call
/// [`App::authorize`] for the object that it loads.
#[derive(Debug, Clone)]
pub struct Access(pub Grant);

impl FromRequestParts<App> for Access {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _app: &App) -> Result<Self, Problem> {
        parts.extensions.get::<Self>().cloned().ok_or_else(|| missing_permission(parts))
    }
}

fn missing_permission(parts: &Parts) -> Problem {
    tracing::error!(path = parts.uri.path(), "request rejected: the route table declares no permission");
    Problem::new(kinds::INTERNAL)
}

impl Access {
    /// Authorizes a request to a route for members.
    pub fn check(app: &App, route: &Route, caller: &Caller, parts: &Parts) -> Result<Self, Problem> {
        let claims = caller.account()?;
        if !app.is_seller(claims) {
            caller.require(Role::Organizer)?;
        }
        let permission = route.permission.ok_or_else(|| missing_permission(parts))?;
        let id = decoded_id(&parts.method, parts.uri.path());
        let id: &str = &id;
        // A product has the ids of a performance and an event, but none of their pages or operations.
        let event =
            Resource::from_id(id).and_then(|resource| resource.event(&app.replica.catalog_cache().read()));
        if event.is_some_and(|event| event.is_card_product()) && !route.path.contains("/card-products/") {
            return Err(Problem::new(kinds::NOT_FOUND));
        }
        if let Some(resource) = resource_in_path(app, permission, id) {
            match access::authorize(&app.replica, claims, permission, resource) {
                Err(Denial::UnknownResource) => {}
                Err(Denial::NotAMember)
                    if route.has(RouteFlag::OwnData) && !is_founder(app, claims, resource) => {}
                Err(denial) => return Err(access::explain(&app.replica, denial, permission, resource)),
                Ok(grant) => return Ok(Self(grant)),
            }
        }
        let is_organizer = claims.roles.may_act_as(Role::Organizer);
        let acting = acting_organization(
            &app.replica.catalog_cache().read(),
            &parts.headers,
            claims.account,
            Some(is_organizer),
        )?;
        let grant = app.authorize(caller, permission, Resource::AnyVenueOf(acting))?;
        if venue_number(id).is_some_and(|venue| !grant.covers(acting.owner(), Some(venue))) {
            tracing::info!(account = %claims.account, id, "access denied: the caller is limited to other venues");
            return Err(Denial::Venue.into());
        }
        Ok(Self(grant))
    }
}

/// Returns whether the resource's organization has the id of the caller's account. Messages under that id are
/// the organization's, also after the caller has left it.
fn is_founder(app: &App, claims: &Claims, resource: Resource) -> bool {
    resource.organization(&app.replica.catalog_cache().read())
        == Some(OrganizationId::from_owner(claims.account))
}

fn resource_in_path(app: &App, permission: Permission, id: &str) -> Option<Resource> {
    // The box office belongs to the venue, also for a guest's performance.
    if permission == Permission::ManageBoxOffice {
        let venue = office_venue(&app.replica, OfficeId::for_venue(venue_number(id)?))?;
        return Some(Resource::Venue(venue.id));
    }
    if let Ok(id) = id.parse::<PackageId>() {
        let package = app.selling.stored_package(id).ok()??;
        return package.definition.performances.last().copied().map(Resource::Performance);
    }
    match id.parse::<OrderId>() {
        Ok(order) => Some(Resource::sale(&app.selling.order_with_receipt(order).ok()??.order)),
        Err(_other_kind) => Resource::from_id(id),
    }
}

/// Returns the number of the venue that an id belongs to.
fn venue_number(id: &str) -> Option<u32> {
    let number = id.parse().map(VenueId::partition);
    number
        .or_else(|_other_kind| id.parse().map(HallId::partition))
        .or_else(|_other_kind| id.parse().map(PerformanceId::partition))
        .or_else(|_other_kind| id.parse().map(PackageId::partition))
        .or_else(|_other_kind| id.parse().map(AllotmentId::partition))
        .or_else(|_other_kind| id.parse().map(OfficeId::venue))
        .ok()
}

/// Returns the organization that the header or else the cookie names. The result is not authorized yet.
#[must_use]
pub fn selected_organization(headers: &HeaderMap) -> Option<OrganizationId> {
    let named = headers.get(ORGANIZATION_HEADER).and_then(|id| id.to_str().ok());
    named.or_else(|| cookies::get(headers, ORGANIZATION_COOKIE))?.trim().parse().ok()
}

/// Returns the organization for a request that names no resource: the one in the header, else the one in the
/// cookie, else the account's own or first one. The result is not authorized yet.
///
/// `is_organizer` is `None` if the request has no access token that shows the account's roles.
pub(crate) fn acting_organization(
    catalog: &CatalogIndex,
    headers: &HeaderMap,
    account: AccountId,
    is_organizer: Option<bool>,
) -> Result<OrganizationId, Problem> {
    if let Some(named) = headers.get(ORGANIZATION_HEADER) {
        return named.to_str().ok().and_then(|id| id.trim().parse().ok()).ok_or_else(|| {
            Problem::new(kinds::INVALID_HEADER).detail("Marquee-Organization must be an organization's id")
        });
    }
    let own = OrganizationId::from_owner(account);
    let has_own = is_organizer.unwrap_or_else(|| catalog.usage(account) != CatalogUsage::default());
    let joined = catalog.organizations().of_member(account).map(|record| record.id).filter(|id| *id != own);
    let choices: Vec<OrganizationId> = has_own.then_some(own).into_iter().chain(joined).collect();
    // The cookie outlasts a membership, and may have been set for another account.
    let selected = selected_organization(headers);
    Ok(selected.filter(|id| choices.contains(id)).or_else(|| choices.first().copied()).unwrap_or(own))
}

impl App {
    /// Checks that the caller has a permission for a resource.
    ///
    /// # Errors
    /// `unauthenticated` for guests; otherwise the problem for the [`Denial`].
    pub fn authorize(
        &self,
        caller: &Caller,
        permission: Permission,
        resource: Resource,
    ) -> Result<Grant, Problem> {
        self.context(caller).authorize(permission, resource)
    }

    /// Checks that a caller who acts as an order's seller has a permission. Buyers and support staff pass.
    ///
    /// # Errors
    /// See [`authorize`](Self::authorize).
    pub fn authorize_seller(
        &self,
        caller: &Caller,
        permission: Permission,
        order: &Order,
        role: OrderRole,
    ) -> Result<(), Problem> {
        self.context(caller).authorize_seller(permission, order, role)
    }

    /// Returns whether the account is an organizer, an operator or a member of an organization.
    #[must_use]
    pub fn is_seller(&self, claims: &Claims) -> bool {
        if claims.roles.may_act_as(Role::Organizer) {
            return true;
        }
        let catalog = self.replica.catalog_cache().read();
        let mut joined = catalog.organizations().of_member(claims.account);
        claims.roles != Roles::BUYER_ONLY && joined.any(|record| record.id.owner() != claims.account)
    }
}
