//! Enforces the capability that the route table requires for a seller's write.

use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::middleware::Next;
use axum::response::Response;
use marquee_ledger::{OrderId, OrganizationId};
use marquee_services::context::access;
use marquee_services::problem::Problem;
use marquee_state::accounts::{Claims, Role};
use marquee_state::organizations::{Capability, Resource};

use super::{AccessRule, Route, decoded_id};
use crate::App;
use crate::extract::{Caller, PageCaller};

/// Returns the capability that a write needs, unless the check of the route's permission already covers it.
pub(super) fn beyond_permission(route: &Route) -> Option<Capability> {
    let capability = route.policy().capability;
    (!route.method.is_safe() && route.permission?.capability() != capability).then_some(capability)
}

/// Checks a request of one of the seller's members or API keys. Operators are exempt.
pub(super) fn check(
    app: &App,
    route: &Route,
    claims: &Claims,
    seller: OrganizationId,
) -> Result<(), Problem> {
    let Some(capability) = beyond_permission(route) else { return Ok(()) };
    access::require_capability(&app.replica, claims, capability, seller)
}

/// Guards a route that the seller shares with the order's buyer or the platform's support staff.
pub(super) async fn guard_order(
    State((app, route)): State<(App, &'static Route)>,
    request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let (mut parts, body) = request.into_parts();
    check_order(&app, route, &mut parts)?;
    Ok(next.run(Request::from_parts(parts, body)).await)
}

/// Leaves unknown orders and unauthorized callers to the handler, so that they learn nothing about the seller.
fn check_order(app: &App, route: &Route, parts: &mut Parts) -> Result<(), Problem> {
    let caller = match parts.extensions.get::<PageCaller>() {
        Some(caller) => *caller.caller(),
        None => Caller::authenticate(parts, app)?,
    };
    let Ok(claims) = caller.account() else { return Ok(()) };
    let Ok(id) = decoded_id(&parts.method, parts.uri.path()).parse::<OrderId>() else { return Ok(()) };
    let Some(stored) = app.selling.order_with_receipt(id)? else { return Ok(()) };
    let is_buyer = route.who == AccessRule::Holder && stored.order.buyer.account == Some(claims.account);
    if is_buyer || claims.roles.may_act_as(Role::Support) {
        return Ok(());
    }
    let sale = Resource::sale(&stored.order);
    let grant = route
        .permission
        .and_then(|permission| access::authorize(&app.replica, claims, permission, sale).ok());
    grant.map_or(Ok(()), |grant| check(app, route, claims, grant.organization))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::routes;

    /// A box office also serves its guests' performances, so only its use cases can tell the seller.
    #[test]
    fn the_seller_of_every_guarded_route_is_known() {
        for route in routes::ALL.iter().filter(|route| beyond_permission(route).is_some()) {
            let names_order = route.who != AccessRule::Staff && route.path.contains("/bookings/{id}");
            assert!(
                route.who == AccessRule::Organizer || names_order,
                "{route:?} must name its permission's capability, and check any other in its use case"
            );
        }
    }
}
