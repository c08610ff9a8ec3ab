//! The route table's columns for cost, load shedding, caching and auditing.

use axum::http::{HeaderMap, HeaderValue, Method, header};
use marquee_cluster::load::WorkClass;
use marquee_state::organizations::Capability;

use super::{Route, find_route};
use crate::routes;

/// The policy that the table declares for a route.
#[derive(Debug)]
pub struct RoutePolicy {
    /// The clients that the route serves.
    pub kind: RouteKind,
    pub(crate) cost: u32,
    /// The behavior of an overloaded node.
    pub shedding: Shedding,
    /// The caches that may store a response.
    pub caching: Caching,
    /// The requests that create an audit log entry.
    pub auditing: Auditing,
    pub(crate) flags: &'static [RouteFlag],
    pub(crate) capability: Capability,
}

/// The clients that a route serves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RouteKind {
    /// API clients, which send JSON and may use an API key.
    Api,
    /// Browsers: a page, a form submission or a file.
    Page,
    /// An image within a page. It has a separate rate limit, and no headers that depend on the caller.
    Image,
}

/// The treatment of a route on an overloaded node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Shedding {
    /// Always served.
    Never,
    /// A public read that no purchase needs. Rejected first.
    Browse,
    /// A report or export. Rejected together with browsing.
    Report,
    /// Creates an account. Rejected after browsing.
    SignUp,
    /// Places a hold. Counts as a purchase in flight, and is sent to a waiting room last.
    Hold,
    /// Orders the seats of a hold. Counts as a purchase in flight, but is always served.
    Order,
}

/// The caches that may store a route's responses. A handler sets the lifetime and may allow less, but not more.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Caching {
    /// No cache.
    NoStore,
    /// Only the visitor's browser, which revalidates the response.
    Browser,
    /// Any cache, including edge nodes and CDNs.
    Shared,
    /// A page that is the same for all guests with the same language and location. The node's page cache and
    /// shared caches store the guests' copy.
    Guests,
}

/// The successful requests that the audit log records. It never records a caller who acts as a customer.
///
/// The text is the entry's action. API clients filter by it, so a released one never changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Auditing {
    /// None. Tills and doors have their own journal.
    Off,
    /// A change by a member, an API key or platform staff.
    Change(&'static str),
    /// A change that can stop midway. Recorded whenever it proposed a command, whatever the response.
    Import(&'static str),
    /// A read of personal data. Recorded for platform staff only.
    Read(&'static str),
    /// A list or download of personal data in bulk. Recorded for members and API keys too.
    Export(&'static str),
}

/// A property that only some routes have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RouteFlag {
    /// Search engines may fetch and index the route.
    Indexed,
    /// The API document offers `If-None-Match`, for which the handler returns 304.
    ETag,
    /// Any API key may call the route, although it has no permission and is no public API read.
    AnyKey,
    /// A Website key may call the route for a visitor. The handler must take the caller from its `RequestContext`, and a
    /// use case that sells must call `check_website_sells`.
    Website,
    /// The path may name another organization's resource, because the handler only selects among the caller's
    /// own data, such as documents in a shared hall.
    OwnData,
    /// The form is on a [`Caching::Guests`] page, so a guest can submit it without a CSRF token.
    GuestForm,
    /// The route displays the venue, hall, event or performance in its path. Before approval and during a takedown,
    /// only members and operators get it.
    Moderated,
    /// A seller's own host serves the route, if its `{id}` is the seller's. The seller can read the request and act as
    /// the buyer, so the route must not take a password, change an account or show data of other sellers.
    SellerHost,
    /// Scripts of other sites cannot read the response, although the route is a public API read. They could otherwise
    /// use their visitors' IP addresses to guess codes, or to look into a venue's network.
    OwnOrigin,
    /// The table downloads as a workbook instead of CSV.
    Xlsx,
    /// The images belong to a venue instead of an event.
    VenueImages,
    /// The API route has a dry run, so the audit log records only the requests that propose a command.
    DryRun,
    /// The handler reads the seller's other venues, which a confined box office may not. A full node therefore handles
    /// the request for a box office's venue, unless that box office has received it while offline.
    AllVenues,
}

impl Caching {
    /// Replaces a `Cache-Control` header that allows more than this policy.
    pub(crate) fn restrict(self, headers: &mut HeaderMap) {
        let Some(value) = headers.get_mut(header::CACHE_CONTROL) else { return };
        let has = |directive: &str| value.to_str().is_ok_and(|text| text.contains(directive));
        let is_allowed = match self {
            Self::NoStore => has("no-store"),
            Self::Browser => has("no-store") || has("private"),
            Self::Shared | Self::Guests => true,
        };
        if !is_allowed {
            *value = HeaderValue::from_static("no-store");
        }
    }
}

impl Auditing {
    pub(crate) const fn action(self) -> Option<&'static str> {
        match self {
            Self::Off => None,
            Self::Change(name) | Self::Import(name) | Self::Read(name) | Self::Export(name) => Some(name),
        }
    }

    /// Returns whether members and API keys are recorded, and not only platform staff.
    pub(crate) const fn includes_members(self) -> bool {
        !matches!(self, Self::Off | Self::Read(_))
    }
}

impl Route {
    /// Returns the route's policy.
    #[must_use]
    pub fn policy(&self) -> &'static RoutePolicy {
        /// Applies to a `Route` that another crate constructed.
        static OUTSIDE_TABLE: RoutePolicy = RoutePolicy {
            kind: RouteKind::Api,
            cost: 1,
            shedding: Shedding::Never,
            caching: Caching::NoStore,
            auditing: Auditing::Off,
            flags: &[],
            capability: Capability::Operate,
        };
        routes::POLICIES.get(self.index).unwrap_or(&OUTSIDE_TABLE)
    }

    /// Returns whether the table sets `flag` for the route.
    #[must_use]
    pub fn has(&self, flag: RouteFlag) -> bool {
        self.policy().flags.contains(&flag)
    }

    /// Returns whether the route belongs to the API.
    #[must_use]
    pub fn is_api(&self) -> bool {
        self.policy().kind == RouteKind::Api
    }

    /// Returns how many requests a call counts as in `limits.per_address` and `limits.per_account`.
    #[must_use]
    pub fn cost(&self) -> u32 {
        self.policy().cost
    }

    /// Returns the class with which the route is shed, or `None` if it never is.
    #[must_use]
    pub fn work_class(&self) -> Option<WorkClass> {
        match self.policy().shedding {
            Shedding::Never | Shedding::Order => None,
            Shedding::Browse | Shedding::Report => Some(WorkClass::Browsing),
            Shedding::SignUp => Some(WorkClass::SignUps),
            Shedding::Hold => Some(WorkClass::NewHolds),
        }
    }
}

/// Returns the [cost](Route::cost) of a request. A request that matches no route costs 1.
pub(crate) fn request_cost(method: &Method, path: &str) -> u32 {
    find_route(method, path).map_or(1, |found| found.route.cost())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_handler_cannot_allow_more_caching_than_its_route() {
        for (caching, from_handler, sent) in [
            (Caching::NoStore, "private, no-cache", "no-store"),
            (Caching::NoStore, "private, no-store", "private, no-store"),
            (Caching::Browser, "max-age=5", "no-store"),
            (Caching::Browser, "private, no-cache", "private, no-cache"),
            (Caching::Shared, "public, max-age=5", "public, max-age=5"),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert(header::CACHE_CONTROL, HeaderValue::from_static(from_handler));
            caching.restrict(&mut headers);
            assert_eq!(headers[header::CACHE_CONTROL], sent, "{caching:?}");
        }
    }

    #[test]
    fn a_request_costs_as_much_as_its_route() {
        assert_eq!(request_cost(&Method::POST, "/checkout/hld_1/changes"), 4);
        assert_eq!(request_cost(&Method::POST, "/checkout/hld_1"), 1);
        assert_eq!(request_cost(&Method::POST, "/v1/tickets/tkt_1/google-wallet"), 4);
        assert_eq!(request_cost(&Method::GET, "/events/evt_1"), 1);
        assert_eq!(request_cost(&Method::GET, "/nothing.pdf"), 1);
    }
}
