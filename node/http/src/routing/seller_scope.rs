//! Hides other sellers' objects on a seller's host.

use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::Response;
use marquee_cluster::replica::Failure;
use marquee_ledger::{HoldId, OrderId, PackageId, TicketId};
use marquee_services::SellerHost;
use marquee_services::packages::find_package;
use marquee_services::problem::{Problem, kinds};
use marquee_state::organizations::{Resource, VenueShare};

use super::{AccessRule, Route, RoutingRule, decoded_id};
use crate::App;
use crate::pipeline::seller_hosts;

/// Returns whether the receiving node checks the route, instead of [`hide_other_sellers`]. The public API needs only
/// the catalog for that, and its responses may come from a cache that all hosts share.
pub(crate) fn is_checked_on_arrival(route: &Route) -> bool {
    route.is_api() && route.who == AccessRule::Anyone
}

/// Guards a route with [`RouteFlag::SellerHost`](super::RouteFlag::SellerHost).
pub(super) async fn hide_other_sellers(
    State((app, route)): State<(App, &'static Route)>,
    request: Request,
    next: Next,
) -> Result<Response, Problem> {
    if let Some(host) = seller_hosts::from_headers(request.headers()) {
        let id = decoded_id(request.method(), request.uri().path()).into_owned();
        require_own(&app, &host, route, &id).await?;
    }
    Ok(next.run(request).await)
}

/// Checks that the path's `{id}`, if it has one, names an object of the host's seller.
pub(crate) async fn require_own(
    app: &App,
    host: &SellerHost,
    route: &Route,
    id: &str,
) -> Result<(), Problem> {
    if !route.path.contains("{id}") {
        return Ok(());
    }
    let resource = if let Ok(hold) = id.parse::<HoldId>() {
        // The handler explains that an unknown hold has expired.
        let Some(resource) = app.selling.hold_resource(hold)? else { return Ok(()) };
        Some(resource)
    } else if let Some(order) = id.parse::<OrderId>().ok().or_else(|| id.parse().ok().map(TicketId::order)) {
        Box::pin(find_order(app, route, order)).await?
    } else if let Ok(package) = id.parse::<PackageId>() {
        Some(Resource::Organization(find_package(&app.replica, package).await?.package.seller))
    } else {
        Resource::from_id(id)
    };
    match resource.is_some_and(|resource| is_own(app, host, resource)) {
        true => Ok(()),
        false => Err(Problem::new(kinds::NOT_FOUND)),
    }
}

/// A venue also counts for the sellers that it is shared with.
fn is_own(app: &App, host: &SellerHost, resource: Resource) -> bool {
    let catalog = app.replica.catalog_cache().read();
    let Some(owner) = resource.organization(&catalog) else { return false };
    if let Resource::Venue(venue) = resource
        && let Some(record) = catalog.organizations().get(owner)
        && record.shares.contains(&VenueShare { venue, guest: host.organization })
    {
        return true;
    }
    owner == host.organization
}

async fn find_order(app: &App, route: &Route, id: OrderId) -> Result<Option<Resource>, Failure> {
    if route.decider == RoutingRule::Id {
        return Ok(app.selling.order_with_receipt(id)?.map(|stored| Resource::sale(&stored.order)));
    }
    let orders = app.replica.context().orders(app.replica.id(), &[id]).await?;
    Ok(orders.first().map(|(order, _receipt)| Resource::sale(order)))
}
