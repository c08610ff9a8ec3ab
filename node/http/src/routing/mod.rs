//! Route metadata and lookup.
//!
//! The table in [`routes`] has one line per method and path. [`find_route`] looks a request up in it, so that the
//! request can be forwarded to the responsible leader before it is handled. [`Routes`] wraps each handler in
//! its route's role check. Registering a handler requires a table entry, so no handler can bypass the table.

mod capabilities;
pub mod documentation;
pub mod erased_handler;
mod handlers;
mod partition_lookup;
mod policy;
pub(crate) mod seller_scope;
pub mod visibility;

use std::borrow::Cow;
use std::sync::LazyLock;

use axum::http::{Method, Uri};
use axum::routing::MethodFilter;
pub use handlers::Routes;
pub(crate) use handlers::authorize;
use marquee_state::accounts::Role;
use marquee_state::organizations::Permission;
pub(crate) use partition_lookup::{RoutingInput, claimed_account, partition_of_id};
pub use policy::{Auditing, Caching, RouteFlag, RoutePolicy, Shedding};
pub(crate) use policy::{RouteKind, request_cost};

use super::routes;

/// A route's method, path, routing rule, authorization and limits. [`Route::policy`] returns its other columns.
#[derive(Debug)]
pub struct Route {
    /// The position in [`routes::ALL`]. It can differ between versions.
    pub index: usize,
    /// The method. `HEAD` requests use the `GET` route.
    pub method: Method,
    /// The method as a router filter.
    pub filter: MethodFilter,
    /// The path, with its parameters in braces.
    pub path: &'static str,
    /// The node that handles the request.
    pub decider: RoutingRule,
    /// The required authorization.
    pub who: AccessRule,
    /// The permission that a member of an organization needs.
    pub permission: Option<Permission>,
    /// The rate limit class.
    pub rate: RateLimitClass,
    /// The body size limit.
    pub body: BodyLimit,
}

/// Determines which node handles a request. A request without a usable routing key is handled by the
/// receiving node, which usually rejects it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RoutingRule {
    /// Any node handles the request from its copy of the catalog. A stale response reports its age.
    Copy,
    /// Any node.
    Anywhere,
    /// Any node except a confined box office (a venue's node without the cluster's secrets), which forwards
    /// the request to the directory's leader.
    FullNode,
    /// The leader for the venue or account of the path's `{id}`.
    Id,
    /// The leader for the session's account or, on a route for members, for their organization.
    Session,
    /// The leader of the group that stores all events, which belong to no venue.
    Events,
    /// The leader for the account with the e-mail address in the body.
    Email,
    /// The leader for the account of the body's `refresh_token`.
    RefreshToken,
    /// The leader for the account of the form's token, which comes from an e-mailed link.
    AccountLink,
    /// The leader for the body's `hold_id`.
    HoldId,
    /// The leader for the body's `hall_id`.
    HallId,
    /// The leader for the body's `performance_id`.
    PerformanceId,
    /// The leader for the box office that the caller's member key belongs to. If the caller is an account,
    /// the leader for the venue of the first scanned ticket in the body.
    Door,
}

/// The authorization that a route requires. For [`Organizer`](Self::Organizer), the guard also checks the route's
/// permission for the resource in the path. Otherwise the handler or its service checks the resource.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AccessRule {
    /// No authentication required.
    Anyone,
    /// A caller with access to the resource: by its token, as its owner, or as its seller.
    Holder,
    /// Any signed-in account.
    SignedIn,
    /// A member of the organization that owns the resource, with the route's permission.
    Organizer,
    /// Box office staff: a member key, or the account of a clerk or of the venue's organizer.
    Staff,
    /// An account with the support role.
    Support,
    /// An account with the operator role.
    Operator,
}

impl AccessRule {
    /// Returns the required role, or `None` if no single role is required. Membership in an organization
    /// replaces the organizer role.
    #[must_use]
    pub const fn required_role(self) -> Option<Role> {
        match self {
            Self::Anyone | Self::Holder | Self::SignedIn | Self::Staff => None,
            Self::Organizer => Some(Role::Organizer),
            Self::Support => Some(Role::Support),
            Self::Operator => Some(Role::Operator),
        }
    }
}

/// The rate limit class of a route. It is descriptive: a handler applies the sign-in limit itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RateLimitClass {
    /// Limited by `limits.per_address` and `limits.per_account`.
    Default,
    /// Also limited by `limits.sign_in`, because the route reveals whether a password is correct or an e-mail
    /// address is registered.
    Guess,
}

/// The body size limit of a route.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BodyLimit {
    /// Limited by the `limits.body` setting.
    Small,
    /// Limited by the `limits.upload` setting. An unauthorized caller is rejected before the body is read.
    Large,
    /// The image size limit. An unauthorized caller is rejected before the body is read.
    Photo,
}

/// The route that a request matched.
#[derive(Debug, Clone, Copy)]
pub struct RouteMatch<'p> {
    /// The route.
    pub route: &'static Route,
    /// The value of the path's `{id}` parameter.
    pub id: Option<&'p str>,
}

impl RouteMatch<'_> {
    /// Returns whether the request matched `route`.
    #[must_use]
    pub fn is(&self, route: &'static Route) -> bool {
        std::ptr::eq(self.route, route)
    }
}

/// Finds the route for a request, or `None` if there is none.
#[must_use]
pub fn find_route<'p>(method: &Method, path: &'p str) -> Option<RouteMatch<'p>> {
    static PATHS: LazyLock<matchit::Router<Vec<&'static Route>>> = LazyLock::new(build_path_index);
    let method = if method == Method::HEAD { &Method::GET } else { method };
    let found = PATHS.at(path).ok()?;
    let route = found.value.iter().find(|route| route.method == *method)?;
    Some(RouteMatch { route, id: found.params.get("id") })
}

/// Returns the path's `{id}` as the handler gets it, which is percent-decoded. It is empty if the route has none.
pub(crate) fn decoded_id<'p>(method: &Method, path: &'p str) -> Cow<'p, str> {
    let id = find_route(method, path).and_then(|found| found.id).unwrap_or_default();
    form_urlencoded::parse(id.as_bytes()).next().map(|(id, _value)| id).unwrap_or_default()
}

/// Returns the URI with its `{id}` percent-decoded, or `None` if it has no encoded id. Requests are normalized as they
/// enter the node, so that forwarding, caches and guards see the same id as the handler.
pub(crate) fn normalized_uri(method: &Method, uri: &Uri) -> Option<Uri> {
    let path = uri.path();
    if !path.contains('%') {
        return None;
    }
    // `decoded_id` stops at a form's separators.
    let encoded = find_route(method, path)?.id.filter(|id| !id.contains(['&', '=']))?;
    let id = decoded_id(method, path);
    let id: &str = &id;
    // No id has other characters. Decoding them could change the path's structure.
    if id == encoded || !id.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-')) {
        return None;
    }
    let segments: Vec<&str> =
        path.split('/').map(|segment| if segment == encoded { id } else { segment }).collect();
    let mut target = segments.join("/");
    if let Some(query) = uri.query() {
        target.extend(["?", query]);
    }
    let mut parts = uri.clone().into_parts();
    parts.path_and_query = Some(target.parse().ok()?);
    Uri::from_parts(parts).ok()
}

fn build_path_index() -> matchit::Router<Vec<&'static Route>> {
    let mut routes = routes::ALL.to_vec();
    routes.sort_by_key(|route| route.path);
    let mut paths = matchit::Router::new();
    for same in routes.chunk_by(|one, other| one.path == other.path) {
        if let Err(conflict) = paths.insert(same[0].path, same.to_vec()) {
            // A test looks up every route, so it would catch this.
            tracing::error!(path = same[0].path, %conflict, "route conflicts with another path and was not added to the lookup table");
        }
    }
    paths
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn routes_for_members_declare_a_sufficient_permission() {
        for route in routes::ALL {
            assert!(route.who != AccessRule::Organizer || route.permission.is_some(), "{route:?}");
            let is_read_only = route.permission.is_some_and(Permission::is_read_only);
            // Every member may leave. The state machine checks the removal of others.
            let is_leaving = route.index == routes::ORGANIZATION_MEMBER_DELETE.index
                || route.index == routes::ORGANIZER_TEAM_REMOVAL.index;
            assert!(route.method.is_safe() || !is_read_only || is_leaving, "{route:?}");
        }
    }

    #[test]
    fn only_the_id_of_a_uri_is_decoded() {
        for (uri, expected) in [
            ("/v1/events/%65vt%5f1?q=%5F", Some("/v1/events/evt_1?q=%5F")),
            ("https://shop.test/v1/halls/a%5F1/seat-map", Some("https://shop.test/v1/halls/a_1/seat-map")),
            ("/v1/events/evt_1", None),
            ("/v1/events/evt%255F1", None),
            ("/v1/events/evt%%35F1", None),
            ("/v1/events/evt%5F1=2", None),
            ("/v1/events/evt_1%2Freviews", None),
            ("/v1/%65vents", None),
        ] {
            let normalized = normalized_uri(&Method::GET, &Uri::from_static(uri));
            assert_eq!(normalized, expected.map(Uri::from_static), "{uri}");
        }
    }

    #[test]
    fn every_route_matches_its_own_path() {
        for (index, route) in routes::ALL.iter().enumerate() {
            assert_eq!(route.index, index);
            let path = route.path.replace("{*name}", "a/b.js").replace(['{', '}'], "");
            let found = find_route(&route.method, &path).unwrap_or_else(|| panic!("{route:?}"));
            assert!(found.is(route), "{path} matched {:?}", found.route);
            assert_eq!(found.id.is_some(), route.path.contains("{id}"), "{path}");
        }
        assert!(find_route(&Method::HEAD, "/v1/events").is_some_and(|found| found.is(&routes::EVENTS)));
        for (method, path) in
            [(Method::GET, "/nothing"), (Method::DELETE, "/v1/events"), (Method::GET, "/v1/events/")]
        {
            assert!(find_route(&method, path).is_none(), "{method} {path}");
        }
    }
}
