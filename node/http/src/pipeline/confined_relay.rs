//! Limits what a confined box office can make a browser do on the origin of the node that relays its responses.
//!
//! A stolen box office chooses the status, headers and body. Its body is not parsed. Instead, this node rebuilds the
//! headers from the allow-lists below, which gives two guarantees:
//!
//! - No relayed response has a script's media type, and a page may not run inline scripts. `'self'` therefore means
//!   the assets of this node, or of another full node's release.
//! - Markup can point those scripts and its own forms at any URL, so a page may send requests only to the paths of its
//!   own object, and to paths that receive no cookie that is withheld from the box office.

use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use marquee_ledger::{Money, OrderId, PerformanceId, TicketId};
use marquee_payments::PaymentForm;
use marquee_replication::NodeId;
use marquee_services::problem::{Problem, kinds};
use marquee_state::partition::Partition;

use super::siblings;
use crate::audit::AuditReport;
use crate::credentials::bookings_cookie::{
    BOOKINGS_COOKIE, BOOKINGS_PATH, RECEIVED_TICKET_PREFIX, WithheldBookings,
};
use crate::credentials::{bookings_cookie, cookies};
use crate::routing::{self, Route, RouteMatch};
use crate::{App, routes};

/// Headers that are relayed with any value.
const INERT_HEADERS: [&str; 6] =
    ["age", "content-disposition", "content-language", "retry-after", "vary", "warning"];
/// Media types that any route may return. Browsers do not run them, and do not render them as markup.
const INERT_MEDIA_TYPES: [&str; 7] = [
    "application/json",
    "application/pdf",
    "application/problem+json",
    "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
    "text/calendar",
    "text/csv",
    "text/plain",
];
/// The longest time for which an API response may be cached, so that it does not outlast the box office's removal.
const CACHE_SECONDS_MAX: u32 = 60;
/// Targets of the forms in every page's header, sidebar and footer.
static LAYOUT_FORMS: [&Route; 6] = [
    &routes::PAGE_SEARCH,
    &routes::ORGANIZER_SEARCH,
    &routes::PAGE_SUPPORT,
    &routes::PAGE_LANGUAGE,
    &routes::PAGE_SIGN_OUT,
    &routes::ORGANIZER_SWITCH,
];
/// Paths that every page's scripts may request. The API accepts no cookie of a booking, ticket or conversation.
const SCRIPT_PATHS: [&str; 3] = ["/v1/", "/session", "/health"];
/// Routes that can render the checkout with the payment gateway's form.
static CHECKOUT_ROUTES: [&Route; 5] = [
    &routes::PAGE_CHECKOUT,
    &routes::PAGE_CHECKOUT_POST,
    &routes::PAGE_CHECKOUT_CHANGES,
    &routes::PAGE_CHECKOUT_CHANGES_POST,
    &routes::PAGE_EXTENSION,
];
/// Pages that can show another performance's seat map, with its public forms for the queue and the waiting list.
static EXCHANGE_PAGES: [&Route; 3] =
    [&routes::PAGE_EXCHANGE, &routes::ORGANIZER_ORDER_EXCHANGE, &routes::SUPPORT_ORDER_EXCHANGE];
/// Policy for everything but pages. An SVG document can contain a form.
const INERT_CSP: HeaderValue =
    HeaderValue::from_static("default-src 'none'; form-action 'none'; frame-ancestors 'none'");

/// One request that is forwarded to a confined box office.
pub(super) struct ConfinedRelay<'r> {
    app: &'r App,
    request: &'r Parts,
    found: Option<RouteMatch<'r>>,
    venue: u32,
    withheld: WithheldBookings,
}

impl<'r> ConfinedRelay<'r> {
    /// Also returns the request to forward, without the secrets that the box office does not need.
    pub(crate) fn new(app: &'r App, request: &'r Parts, venue: u32) -> (Self, Parts) {
        let mut forwarded = request.clone();
        let headers = &mut forwarded.headers;
        cookies::remove(headers, cookies::REFRESH_TOKEN_COOKIE);
        cookies::remove(headers, cookies::KNOWN_BROWSER_COOKIE);
        cookies::retain(headers, |name| venue_of_cookie(name).is_none_or(|owner| owner == venue));
        if request.method.is_safe() {
            // The previous page's URL can contain a token.
            headers.remove(header::REFERER);
        }
        let found = routing::find_route(&request.method, request.uri.path());
        let relay = Self { app, request, found, venue, withheld: WithheldBookings::take(headers, venue) };
        if relay.is_page() {
            headers.remove(header::IF_NONE_MATCH);
        }
        (relay, forwarded)
    }

    /// Replaces the access tokens in `headers` with tokens that only `office` accepts. They keep the session id, on
    /// which CSRF tokens and revocation depend.
    pub(super) fn scope_tokens(&self, headers: &mut HeaderMap, office: NodeId) {
        // A confined box office cannot sign tokens.
        if self.app.is_confined_box_office() {
            return;
        }
        let scope = |token: &str| self.app.tokens.scope_to(office, token.trim(), self.app.now_ms());
        if let Some(original) = headers.remove(header::AUTHORIZATION) {
            let scoped = original.to_str().ok().and_then(|value| {
                let (scheme, token) = value.split_at(value.find(' ').map_or(0, |space| space + 1));
                HeaderValue::try_from(format!("{scheme}{}", scope(token)?)).ok()
            });
            headers.insert(header::AUTHORIZATION, scoped.unwrap_or(original));
        }
        if let Some(original) = cookies::get(headers, cookies::ACCESS_TOKEN_COOKIE) {
            let token = scope(original).unwrap_or_else(|| original.to_owned());
            cookies::replace(headers, cookies::ACCESS_TOKEN_COOKIE, &token);
        }
    }

    /// Returns the response with rebuilt headers, or an error if the route never sends such a response.
    pub(super) fn restrict(&self, mut response: Response) -> Response {
        if let Some(report) = AuditReport::read(response.headers()) {
            response.extensions_mut().insert(report);
        }
        match self.rebuild_headers(response.status(), response.headers()) {
            Ok(headers) => {
                *response.headers_mut() = headers;
                response
            }
            Err(part) => {
                tracing::warn!(
                    venue = self.venue,
                    route = self.found.map(|found| found.route.path),
                    "rejected a confined box office's response because of its {part}; returning 500"
                );
                Problem::new(kinds::INTERNAL).into_response()
            }
        }
    }

    /// The error names the part of the response that is not allowed.
    fn rebuild_headers(&self, status: StatusCode, received: &HeaderMap) -> Result<HeaderMap, &'static str> {
        match (status.as_u16(), self.is_page()) {
            // A 307 or 308 would resend a form elsewhere, and browsers ignore a policy's paths after a redirect.
            (200..300 | 400..600, _) | (303, true) | (304, false) => {}
            _ => return Err("status"),
        }
        let mut headers = HeaderMap::new();
        for (name, value) in received {
            if self.allows_header(status, name.as_str(), value.to_str().unwrap_or_default()) {
                headers.append(name, value.clone());
            }
        }
        if let Some(location) = received.get(header::LOCATION) {
            if !location.to_str().is_ok_and(is_local_path) {
                return Err("location");
            }
            headers.insert(header::LOCATION, location.clone());
        }
        headers.insert(header::CONTENT_SECURITY_POLICY, INERT_CSP);
        // The headers of a 304 replace those of the cached response.
        if status != StatusCode::NOT_MODIFIED
            && let Some(content_type) = received.get(header::CONTENT_TYPE)
        {
            match media_type(content_type) {
                Some("text/html") if self.is_page() => self.set_page_policy(&mut headers).ok_or("URL")?,
                Some("image/svg+xml") if self.is_route(&routes::TICKET_QR) => {}
                Some(other) if INERT_MEDIA_TYPES.contains(&other) => {}
                Some(_) | None => return Err("content type"),
            }
            headers.insert(header::CONTENT_TYPE, content_type.clone());
        }
        if self.is_page() {
            for cookie in received.get_all(header::SET_COOKIE) {
                if let Some(cookie) = self.rebuild_cookie(cookie) {
                    headers.append(header::SET_COOKIE, cookie);
                }
            }
            self.withheld.restore(&mut headers, |list| bookings_cookie::set_cookie_header(self.app, list));
        }
        Ok(headers)
    }

    fn allows_header(&self, status: StatusCode, name: &str, value: &str) -> bool {
        match name {
            // A page is never cached. This node may add a refreshed session's cookies to it, and a later 304 from a
            // full node could give the cached markup an ordinary page's policy.
            "cache-control" => !self.is_page() && is_short_lived(value),
            "etag" => !self.is_page(),
            "content-encoding" => status != StatusCode::NOT_MODIFIED,
            "content-length" => self.request.method == Method::HEAD,
            // Other schemes open the browser's password dialog.
            "www-authenticate" => value.starts_with("Bearer") && value.split(',').skip(1).all(is_parameter),
            _ => INERT_HEADERS.contains(&name),
        }
    }

    /// Sets two policies, which both apply: the first limits the origins, and the second the paths on those origins.
    fn set_page_policy(&self, headers: &mut HeaderMap) -> Option<()> {
        let found = self.found?;
        let id = found.id.filter(|id| self.is_of_venue(id))?;
        let object = format!("{}{id}", found.route.path.split_once("{id}")?.0);
        let own = format!("{}{}/", path_source(&object), path_source(&object));
        let mut forms: String = LAYOUT_FORMS.iter().map(|route| path_source(route.path)).collect();
        // The header of a seller's page searches its storefront, which has only public pages.
        forms.push_str(&path_source("/s/"));
        if id.parse::<OrderId>().is_ok() {
            forms.push_str(&path_source(&routes::PAGE_DOCUMENTS_POST.path.replace("{id}", id)));
        }
        if found.is(&routes::PAGE_BOOKING_QUESTION) {
            forms.push_str(&path_source(routes::PAGE_CONVERSATION_NEW_POST.path));
        }
        if found.is(&routes::PAGE_QUEUE_POST) {
            forms.push_str(&path_source(routes::PAGE_ADDRESS_EMAIL.path));
        }
        if found.route.path == routes::ORGANIZER_CARD_PRODUCTS.path {
            // The query names the product that is being edited.
            let values = self.request.uri.query().unwrap_or_default().split(['&', '=']);
            if let Some(product) = values
                .filter_map(|value| value.parse::<PerformanceId>().ok())
                .find(|product| product.partition() == self.venue)
            {
                forms.push_str(&path_source(&format!("/organizer/card-products/{product}/deletion")));
            }
        }
        if EXCHANGE_PAGES.iter().any(|page| page.path == found.route.path) {
            forms.push_str(&path_source("/performances/"));
        }
        let requests = SCRIPT_PATHS.map(path_source).concat();
        let payment = self.payment_form();
        let (frames, gateway) = payment
            .as_ref()
            .map_or(("'none'", ""), |form| (form.sources.frames.as_str(), form.sources.connections.as_str()));
        let paths =
            format!("form-action{own}{forms}; connect-src{own}{requests} {gateway}; frame-src {frames}");
        let origins = self.app.siblings.relayed_page_csp(&self.app.geo, payment.as_ref())?;
        headers.insert(header::CONTENT_SECURITY_POLICY, format!("{origins}, {paths}").try_into().ok()?);
        if payment.is_some() {
            siblings::allow_payment_popups(headers);
        }
        Some(())
    }

    /// Returns this node's payment form for a checkout. Its sources do not depend on the amount.
    fn payment_form(&self) -> Option<PaymentForm> {
        if !CHECKOUT_ROUTES.iter().any(|route| self.is_route(route)) {
            return None;
        }
        let amount = Money { amount: 1_000, currency: "USD".parse().ok()? };
        self.app.outbox.payment_form(self.app.selling.gateway_name(), amount)
    }

    /// Returns the cookie with this node's attributes, or `None` if the box office may not set it.
    fn rebuild_cookie(&self, set_cookie: &HeaderValue) -> Option<HeaderValue> {
        let mut fields = set_cookie.to_str().ok()?.split(';');
        let (name, value) = fields.next()?.split_once('=')?;
        let attribute = |prefix: &str| fields.clone().find_map(|field| field.trim().strip_prefix(prefix));
        let path = attribute("Path=")?;
        let seconds = attribute("Max-Age=")?.parse().ok()?;
        let is_own_path =
            is_local_path(path) && path.split('/').nth(2).is_some_and(|id| self.is_of_venue(id));
        let is_allowed = match name {
            cookies::GUEST_COOKIE => path == "/" && cookies::visitor_id(&self.request.headers).is_none(),
            // For other pages, the browser has not sent the entries that this node must keep.
            BOOKINGS_COOKIE => self.request.uri.path().starts_with(BOOKINGS_PATH),
            "marquee_offer" => is_own_path || path == BOOKINGS_PATH,
            "marquee_buyer" | "marquee_checkout" | "marquee_code" | "marquee_held" | "marquee_order"
            | "marquee_paid" | "marquee_ticket" => is_own_path,
            "marquee_basket" | "marquee_return" => path == "/",
            _ if name.starts_with(RECEIVED_TICKET_PREFIX) => {
                path == BOOKINGS_PATH && venue_of_cookie(name) == Some(self.venue)
            }
            _ => matches!(path, "/" | "/checkout") && venue_of_cookie(name) == Some(self.venue),
        };
        if !is_allowed {
            return None;
        }
        if path == "/" || attribute("Domain=").is_some() {
            cookies::set_path_cookie_header(self.app, name, value, path, seconds)
        } else {
            cookies::set_host_cookie_header(self.app, name, value, path, seconds)
        }
    }

    fn is_of_venue(&self, id: &str) -> bool {
        routing::partition_of_id(id) == Some(Partition::Venue(self.venue))
    }

    fn is_route(&self, route: &'static Route) -> bool {
        self.found.is_some_and(|found| found.is(route))
    }

    fn is_page(&self) -> bool {
        self.found.is_some_and(|found| !found.route.is_api())
    }
}

/// Returns the venue of the cookie of a waiting room, a gift card or a received ticket, or `None` for other cookies.
fn venue_of_cookie(name: &str) -> Option<u32> {
    if let Some(venue) = name.strip_prefix(cookies::GIFT_CARDS_PREFIX) {
        return venue.parse().ok();
    }
    if let Some(ticket) = name.strip_prefix(RECEIVED_TICKET_PREFIX) {
        return ticket.parse::<TicketId>().ok().map(TicketId::partition);
    }
    let room = name.strip_prefix("marquee_queue_").or_else(|| name.strip_prefix("marquee_pass_"))?;
    // A room's id has the same layout as a performance's.
    Some(PerformanceId(u128::from_str_radix(room, 16).ok()?).partition())
}

/// Returns a space and the policy source for a path on any origin. In a policy, `http` also matches `https`.
fn path_source(path: &str) -> String {
    format!(" http://*:*{path}")
}

/// Returns the media type without its parameters, or `None` for a list, of which browsers use the last item.
fn media_type(content_type: &HeaderValue) -> Option<&str> {
    content_type.to_str().ok().filter(|text| !text.contains(','))?.split(';').next()
}

fn is_local_path(url: &str) -> bool {
    url.starts_with('/')
        && !url.starts_with("//")
        && url.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\')
}

/// Returns whether an item of `WWW-Authenticate` continues a challenge instead of starting another.
fn is_parameter(item: &str) -> bool {
    item.trim().split_once('=').is_some_and(|(name, _value)| !name.contains(char::is_whitespace))
}

fn is_short_lived(cache_control: &str) -> bool {
    cache_control.split(',').map(str::trim).all(|directive| match directive.split_once('=') {
        Some((_name, seconds)) => seconds.parse::<u32>().is_ok_and(|seconds| seconds <= CACHE_SECONDS_MAX),
        None => ["public", "private", "no-cache", "no-store", "must-revalidate"].contains(&directive),
    })
}
