//! Chooses which of an IP address's allowances a request counts toward.
//!
//! A venue's visitors, tills and doors often share one IP address, so they are counted separately. The number of
//! allowances is fixed: more accounts, sessions or keys do not add any.

use axum::http::{HeaderMap, Uri, header};
use marquee_services::box_office::staff::{MemberKey, member_by_key};

use crate::credentials::cookies;
use crate::extract::headers::parse_member_key;
use crate::pipeline::group_servers::GroupServers;
use crate::routing::{AccessRule, Route, RouteKind};
use crate::{App, routes};

static FILE_ROUTES: [&Route; 4] =
    [&routes::ASSET, &routes::SWITCH_WORKER, &routes::DOOR_WORKER, &routes::EMBED_SCRIPT];
static SESSION_ROUTES: [&Route; 7] = [
    &routes::PAGE_SIGN_IN,
    &routes::PAGE_SIGN_IN_POST,
    &routes::PAGE_SIGN_IN_CODE,
    &routes::PAGE_SESSION,
    &routes::SESSIONS_POST,
    &routes::SESSION_REFRESH,
    &routes::PERFORMANCE_SEATS_STREAM,
];
static DEVICE_SETUP_ROUTES: [&Route; 5] = [
    &routes::PAGE_DOOR,
    &routes::PAGE_TILL,
    &routes::OFFICES,
    &routes::OFFICE_SHIFTS_POST,
    &routes::OFFICE_KEYS_POST,
];

/// One of the token buckets of an IP address. Nodes exchange hashes of the numbers, so the order is fixed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Allowance {
    Visitors,
    /// Images, scripts, style sheets and fonts.
    Files,
    /// Routes that both visitors and staff call without credentials.
    Sessions,
    /// Staff routes, with credentials that are missing, wrong or expired, or that only another node can verify.
    UnverifiedStaff,
    StaffAccounts,
    OfficeKeys,
}

impl Allowance {
    pub(crate) fn for_request(
        app: &App,
        servers: &GroupServers,
        route: Option<&Route>,
        headers: &HeaderMap,
    ) -> Self {
        let Some(route) = route else { return Self::Visitors };
        let anonymous = Self::for_route(route);
        if anonymous == Self::Files {
            return anonymous;
        }
        let is_till_route = route.who == AccessRule::Staff || std::ptr::eq(route, &routes::PERFORMANCE_SEATS);
        match parse_member_key(headers).filter(|_key| is_till_route) {
            Some(key) if is_valid_key(app, servers, key) => Self::OfficeKeys,
            Some(_unverified) => Self::UnverifiedStaff,
            None if has_staff_session(app, headers) => Self::StaffAccounts,
            None if (is_till_route || anonymous == Self::Sessions) && is_from_till_page(headers) => {
                Self::UnverifiedStaff
            }
            None => anonymous,
        }
    }

    fn for_route(route: &Route) -> Self {
        let is_in = |list: &[&Route]| list.iter().any(|listed| std::ptr::eq(*listed, route));
        if route.policy().kind == RouteKind::Image || is_in(&FILE_ROUTES) {
            Self::Files
        } else if is_in(&SESSION_ROUTES) {
            Self::Sessions
        } else if route.who == AccessRule::Staff
            || route.who.required_role().is_some()
            || is_in(&DEVICE_SETUP_ROUTES)
        {
            Self::UnverifiedStaff
        } else {
            Self::Visitors
        }
    }
}

/// Uses only local replicas, so that a wrong key costs other nodes nothing. The leader still authorizes the request.
fn is_valid_key(app: &App, servers: &GroupServers, key: MemberKey) -> bool {
    let group = app.replica.context().views.current().group_of_venue(key.office.partition());
    let server = servers.server(group);
    let replica = server.as_ref().map_or(&app.replica, |server| &server.app.replica);
    matches!(member_by_key(replica, key), Ok(Some(_)))
}

/// A till has no valid credentials on its seat stream, or when its session needs renewal. Forging the header gains
/// only an allowance that needs no credentials anyway.
fn is_from_till_page(headers: &HeaderMap) -> bool {
    let page = headers.get(header::REFERER).and_then(|url| Uri::try_from(url.as_bytes()).ok());
    page.is_some_and(|page| page.path() == routes::PAGE_TILL.path)
}

fn has_staff_session(app: &App, headers: &HeaderMap) -> bool {
    let bearer = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok()?.split_once(' '));
    bearer
        .map(|(_scheme, token)| token.trim())
        .or_else(|| cookies::get(headers, cookies::ACCESS_TOKEN_COOKIE))
        .and_then(|token| app.tokens.check(token, app.now_ms()).ok())
        .is_some_and(|claims| !claims.roles.is_customer_only() || app.is_seller(&claims))
}

#[cfg(test)]
mod tests {
    use std::net::IpAddr;

    use marquee_config::{Limits, RateLimit};

    use super::*;
    use crate::limits::rate_limits::RateLimiter;

    #[test]
    fn default_burst_fits_300_ticket_holders_and_30_buyers() {
        // The slow refill makes the result independent of the machine's speed.
        let per_address = RateLimit { per_minute: 1, ..Limits::default().per_address };
        let limits = RateLimiter::new(&Limits { per_address, ..Limits::default() }, &[]);
        let wifi = IpAddr::from([192, 0, 2, 1]);
        let ticket_holder = [
            (&routes::PAGE_TICKET, 3),
            (&routes::NEAREST, 1),
            (&routes::TICKET_QR, 2),
            (&routes::PAGE_TICKETS, 1),
            (&routes::ASSET, 30),
        ];
        let buyer = [
            (&routes::PAGE_STOREFRONT, 2),
            (&routes::PAGE_PERFORMANCE, 1),
            (&routes::NEAREST, 4),
            (&routes::PERFORMANCE_SEATS, 2),
            (&routes::PERFORMANCE_SEATS_STREAM, 1),
            (&routes::PAGE_SESSION, 1),
            (&routes::PAGE_HOLD, 2),
            (&routes::PAGE_CHECKOUT, 1),
            (&routes::PAGE_CHECKOUT_CHANGES_POST, 2),
            (&routes::PAGE_CHECKOUT_POST, 1),
            (&routes::PAGE_TICKET, 5),
            (&routes::PAGE_TICKETS, 1),
            (&routes::ASSET, 50),
            (&routes::IMAGE, 30),
        ];
        for (people, visit) in [(300, ticket_holder.as_slice()), (30, buyer.as_slice())] {
            for &(route, requests) in visit {
                for _request in 0..people * requests {
                    let counted = limits.count_request(wifi, Allowance::for_route(route), route.cost());
                    assert!(counted.is_ok(), "{}", route.path);
                }
            }
        }
        // Over HTTP/1.1, a browser opens six connections. The venue has 20 devices of its own.
        let _connections: Vec<_> =
            (0..350 * 6).map(|_slot| limits.acquire_connection_slot(wifi).unwrap()).collect();
        let _streams: Vec<_> = (0..50).map(|_slot| limits.acquire_stream_slot(wifi).unwrap()).collect();
    }
}
