//! What the node serves: each route with all that is decided before its handler runs.
//!
//! The table in [`routes`] has a line for each method and path. [`find`] looks a request up in it, so that it
//! is brought to the home that decides before anything else happens; [`Routes`] puts the handlers behind it, so that nobody
//! comes to one without the right to. A handler without a line cannot be served: the functions that take one ask for its
//! line.

mod deciding;
mod handlers;

use std::sync::LazyLock;

use axum::http::Method;
use axum::routing::MethodFilter;
pub(crate) use deciding::Asked;
pub use handlers::Routes;
pub(crate) use handlers::admit;
use marquee_state::accounts::Role;

use super::routes;

/// A route: all that is known of it beside its handler.
#[derive(Debug)]
pub struct Route {
    /// The method. `HEAD` goes where `GET` does.
    pub method: Method,
    /// The same, as the router knows it.
    pub filter: MethodFilter,
    /// The path, with its parameters in braces.
    pub path: &'static str,
    /// Whose home answers.
    pub decider: Decider,
    /// Who may use it.
    pub who: Who,
    /// How often it may be tried.
    pub rate: Rate,
    /// How large a body may be.
    pub body: Body,
}

/// Whose home answers a request. What names nobody is answered where it arrives, with a refusal most of the time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Decider {
    /// Any node, from its copy of the catalog: the answer says how old that is.
    Copy,
    /// Any node.
    Anywhere,
    /// Any node but a confined box office, which brings it to the directory's home.
    FullNode,
    /// Whom the path's `{id}` names: its venue's, or its account's.
    Id,
    /// That of the account whose session it is.
    Session,
    /// That of all events, which belong to no venue.
    Events,
    /// That of the account whose e-mail address the body names.
    Email,
    /// That of the account whose `refresh_token` the body has.
    RefreshToken,
    /// The home of the account that the form's link from a letter names.
    AccountLink,
    /// That of the body's `hold_id`.
    HoldId,
    /// That of the body's `hall_id`.
    HallId,
    /// That of the body's `performance_id`.
    PerformanceId,
    /// That of the office whose member asks; for an account, that of the first ticket that the body names.
    Door,
}

/// Who may use a route. Whose the thing is that they ask for is looked at by its service.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Who {
    /// Everybody.
    Anyone,
    /// Who proves a right to the thing: by its token, as the account that has it, or as its seller.
    Holder,
    /// Who is signed in.
    SignedIn,
    /// Who sells, with what is theirs.
    Organizer,
    /// Who works at a box office: by a member's key, or as an account of its clerk or its organizer.
    Staff,
    /// Who helps customers.
    Support,
    /// Who runs the cluster.
    Operator,
}

impl Who {
    /// The role that it takes; none if it takes none, or one of several.
    #[must_use]
    pub const fn role(self) -> Option<Role> {
        match self {
            Self::Anyone | Self::Holder | Self::SignedIn | Self::Staff => None,
            Self::Organizer => Some(Role::Organizer),
            Self::Support => Some(Role::Support),
            Self::Operator => Some(Role::Operator),
        }
    }
}

/// How often a route may be tried.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rate {
    /// As often as `limits.per_address` and `limits.per_account` say.
    Usual,
    /// As often as `limits.sign_in` says, too: it tells whether a password is right, or an address known.
    Guess,
}

/// How large a body may be.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Body {
    /// `limits.body`.
    Small,
    /// `limits.upload`. Who may not send it is refused before it is read.
    Large,
    /// As large as a picture may be; refused as early.
    Photo,
}

/// A request's route.
#[derive(Debug, Clone, Copy)]
pub struct Found<'p> {
    /// The route.
    pub route: &'static Route,
    /// What the path has in the place of `{id}`.
    pub id: Option<&'p str>,
}

impl Found<'_> {
    /// Whether this is that route.
    #[must_use]
    pub fn is(&self, route: &'static Route) -> bool {
        std::ptr::eq(self.route, route)
    }
}

/// Finds a request's route; none if nothing is served there.
#[must_use]
pub fn find<'p>(method: &Method, path: &'p str) -> Option<Found<'p>> {
    static PATHS: LazyLock<matchit::Router<Vec<&'static Route>>> = LazyLock::new(by_path);
    let method = if method == Method::HEAD { &Method::GET } else { method };
    let found = PATHS.at(path).ok()?;
    let route = found.value.iter().find(|route| route.method == *method)?;
    Some(Found { route, id: found.params.get("id") })
}

fn by_path() -> matchit::Router<Vec<&'static Route>> {
    let mut routes = routes::ALL.to_vec();
    routes.sort_by_key(|route| route.path);
    let mut paths = matchit::Router::new();
    for same in routes.chunk_by(|one, other| one.path == other.path) {
        if let Err(conflict) = paths.insert(same[0].path, same.to_vec()) {
            // A test looks every route up.
            tracing::error!(path = same[0].path, %conflict, "two paths cannot be told apart");
        }
    }
    paths
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_route_is_found_by_what_it_serves() {
        for route in routes::ALL {
            let path = route.path.replace("{*name}", "a/b.js").replace(['{', '}'], "");
            let found = find(&route.method, &path).unwrap_or_else(|| panic!("{route:?}"));
            assert!(found.is(route), "{path} leads to {:?}", found.route);
            assert_eq!(found.id.is_some(), route.path.contains("{id}"), "{path}");
        }
        assert!(find(&Method::HEAD, "/v1/events").is_some_and(|found| found.is(&routes::EVENTS)));
        for (method, path) in
            [(Method::GET, "/nothing"), (Method::DELETE, "/v1/events"), (Method::GET, "/v1/events/")]
        {
            assert!(find(&method, path).is_none(), "{method} {path}");
        }
    }
}
