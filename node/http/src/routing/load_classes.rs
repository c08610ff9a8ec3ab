//! The cost of each route for the rate limits, and its class for load shedding. Both derive from the route table.

use axum::http::Method;
use marquee_cluster::load::WorkClass;

use super::{AccessRule, Route, find_route};
use crate::routes;

/// The cost of rendering a document or an image, or of scanning many orders.
const EXPENSIVE_COST: u32 = 4;
const EXPENSIVE_PATH_SUFFIXES: [&str; 8] =
    [".pdf", ".pkpass", ".png", ".csv", ".xlsx", "/export", "/analytics", "/reports"];

/// Public reads under these paths are browsing. The seat selection page and the seat maps are not, because buyers
/// and tills need them.
const BROWSING_PATH_PREFIXES: [&str; 18] = [
    "/calendar.ics",
    "/embed/",
    "/events/",
    "/feed.atom",
    "/help",
    "/lists/",
    "/people/",
    "/search",
    "/sellers/",
    "/sitemap",
    "/v1/events",
    "/v1/feed",
    "/v1/movies",
    "/v1/search",
    "/v1/suggest",
    "/v1/theaters",
    "/v1/venues",
    "/venues/",
];

impl Route {
    /// Returns how many requests a call counts as in `limits.per_address` and `limits.per_account`.
    #[must_use]
    pub fn cost(&self) -> u32 {
        let is_expensive = self.method == Method::GET
            && self.who != AccessRule::Staff
            && EXPENSIVE_PATH_SUFFIXES.iter().any(|suffix| self.path.ends_with(suffix));
        let scans_customers =
            self.is_one_of(&[&routes::CUSTOMERS, &routes::ORGANIZER_CUSTOMERS, &routes::ORGANIZER_CUSTOMER]);
        let reprices = self.is_one_of(&[&routes::HOLD_PATCH, &routes::PAGE_CHECKOUT_CHANGES_POST]);
        let sums_journal = self.is_one_of(&[&routes::ACCOUNTING_SETTLEMENT, &routes::ORGANIZER_ACCOUNTING]);
        if is_expensive || scans_customers || reprices || sums_journal { EXPENSIVE_COST } else { 1 }
    }

    /// Returns the class with which the route is shed, or `None` if it never is.
    #[must_use]
    pub fn work_class(&self) -> Option<WorkClass> {
        if self.is_one_of(&[&routes::PERFORMANCE_HOLDS, &routes::PAGE_HOLD, &routes::EVENT_BOOKINGS]) {
            return Some(WorkClass::NewHolds);
        }
        if self.is_one_of(&[&routes::ACCOUNTS, &routes::PAGE_SIGN_UP_POST]) {
            return Some(WorkClass::SignUps);
        }
        let is_browsing = self.method == Method::GET
            && self.who == AccessRule::Anyone
            && !self.path.ends_with("/seats")
            && (self.path == "/"
                || BROWSING_PATH_PREFIXES.iter().any(|prefix| self.path.starts_with(prefix)));
        is_browsing.then_some(WorkClass::Browsing)
    }

    /// Returns whether the route orders the seats of an existing hold.
    pub(crate) fn is_checkout(&self) -> bool {
        self.is_one_of(&[&routes::BOOKINGS, &routes::PAGE_CHECKOUT_POST])
    }

    fn is_one_of(&self, routes: &[&Self]) -> bool {
        routes.iter().any(|route| std::ptr::eq(self, *route))
    }
}

/// Returns the [cost](Route::cost) of a request. A request that matches no route costs 1.
pub(crate) fn request_cost(method: &Method, path: &str) -> u32 {
    // Only reads and changes to holds have a higher cost, which spares purchases the lookup.
    if method.is_safe() || method == Method::PATCH || path.ends_with("/changes") {
        find_route(method, path).map_or(1, |found| found.route.cost())
    } else {
        1
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_anonymous_browsing_sign_ups_and_new_holds_are_shed() {
        assert!(
            routes::ALL.iter().all(|route| route.work_class().is_none() || route.who == AccessRule::Anyone)
        );
        for route in [
            &routes::HEALTH,
            &routes::WEBHOOK,
            &routes::SESSIONS_POST,
            &routes::TICKET_KEYS,
            &routes::PERFORMANCE_SEATS,
            &routes::EVENT_SEATS,
            &routes::PAGE_DOOR,
            &routes::PAGE_TILL,
            &routes::ASSET,
        ] {
            assert_eq!(route.work_class(), None, "{route:?}");
        }
        for route in [&routes::PAGE_EVENTS, &routes::PAGE_EVENT, &routes::SEARCH, &routes::EVENTS] {
            assert_eq!(route.work_class(), Some(WorkClass::Browsing), "{route:?}");
        }
    }

    #[test]
    fn repricing_costs_more_than_ordering() {
        assert_eq!(request_cost(&Method::POST, "/checkout/hld_1/changes"), EXPENSIVE_COST);
        assert_eq!(request_cost(&Method::POST, "/checkout/hld_1"), 1);
    }

    #[test]
    fn documents_cost_more_than_pages() {
        assert_eq!(request_cost(&Method::GET, "/v1/bookings/ord_1/tickets.pdf"), EXPENSIVE_COST);
        assert_eq!(request_cost(&Method::GET, "/events/evt_1"), 1);
        assert_eq!(request_cost(&Method::GET, "/nothing.pdf"), 1);
    }
}
