//! The boundary around sellers' own host names.
//!
//! A seller can point its name at its own server, and read every cookie, URL and form there. The node that receives a
//! request on such a host therefore:
//!
//! - serves only the routes with [`RouteFlag::SellerHost`], and only for the seller's own objects;
//! - encrypts the cookies that it sets for that host, and drops all other cookies and the `Authorization` header;
//! - replaces a [buyer-only session](marquee_services::accounts::buyer_sessions) with an access token that never
//!   reaches the browser;
//! - names the seller in a header, which reaches the handler on any node.

use std::ops::ControlFlow;

use axum::extract::Request;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Uri, header};
use axum::response::{IntoResponse, Redirect, Response};
use marquee_cluster::box_office::admission;
use marquee_services::accounts::buyer_sessions;
use marquee_services::organizations::host_names::{HostOwner, is_listed_host, owner_of_host};
use marquee_services::problem::{Problem, kinds};
use marquee_services::{HostCipher, SellerHost};

use crate::App;
use crate::credentials::cookies;
use crate::credentials::cookies::ACCESS_TOKEN_COOKIE;
use crate::extract::campaigns::CAMPAIGN_COOKIE;
use crate::routing::{self, Caching, Route, RouteFlag, RouteKind, seller_scope};

/// Carries the organization's id and the host's base URL. It is removed from clients' requests.
pub(crate) const SELLER_HOST_HEADER: HeaderName = HeaderName::from_static(admission::SELLER_HOST_HEADER);
/// The scheme with which the client reached a proxy. It needs no trust, because it can only get a request refused.
const FORWARDED_PROTO_HEADER: &str = "x-forwarded-proto";

/// Returns the seller's host that received a request, or `None` for the platform's hosts.
#[must_use]
pub fn from_headers(headers: &HeaderMap) -> Option<SellerHost> {
    let (organization, url) = headers.get(SELLER_HOST_HEADER)?.to_str().ok()?.split_once(' ')?;
    Some(SellerHost::new(organization.parse().ok()?, url.to_owned()))
}

/// Returns the `Set-Cookie` header that stores a buyer-only session.
#[must_use]
pub fn session_cookie(app: &App, token: &str) -> Option<HeaderValue> {
    cookies::set_cookie_header(app, ACCESS_TOKEN_COOKIE, token, buyer_sessions::SESSION_SECONDS)
}

/// Returns the host and port that the client asked for.
pub(crate) fn requested_host<'r>(uri: &'r Uri, headers: &'r HeaderMap) -> Option<&'r str> {
    let named = headers.get(header::HOST).and_then(|host| host.to_str().ok());
    named.or_else(|| uri.authority().map(|authority| authority.as_str()))
}

/// A request's host, if it is, was or may be a seller's.
pub(crate) enum HostGuard {
    Active(SellerHost, HostCipher),
    Closed,
}

impl HostGuard {
    /// Returns `None` for the platform's hosts.
    pub(crate) fn for_request(app: &App, request: &Request) -> Option<Self> {
        let name = requested_host(request.uri(), request.headers())?.split(':').next()?;
        let name = name.trim_end_matches('.').to_ascii_lowercase();
        let owner = owner_of_host(&app.replica, &name);
        // A confined box office lacks the keys for the host's cookies and sessions.
        if let HostOwner::Seller(id) = owner
            && !app.is_confined_box_office()
            && let Some((host, cipher)) = SellerHost::find(app, id)
        {
            return Some(Self::Active(host, cipher));
        }
        (owner != HostOwner::Platform || is_page_on_unproven_host(app, request, &name))
            .then_some(Self::Closed)
    }

    /// Responds to a request that the host does not serve, and prepares any other for its handler.
    pub(crate) async fn admit(
        &self,
        app: &App,
        route: Option<&'static Route>,
        request: Request,
    ) -> ControlFlow<Response, Request> {
        let (mut parts, body) = request.into_parts();
        let is_served = route.is_none_or(|route| route.has(RouteFlag::SellerHost));
        let (Self::Active(host, cipher), true) = (self, is_served) else {
            return ControlFlow::Break(refuse(app, route, &parts.uri));
        };
        if let Some(route) = route.filter(|route| seller_scope::is_checked_on_arrival(route)) {
            let id = routing::decoded_id(&parts.method, parts.uri.path());
            if let Err(problem) = seller_scope::require_own(app, host, route, &id).await {
                return ControlFlow::Break(problem.into_response());
            }
        }
        let Ok(seller) = HeaderValue::try_from(format!("{} {}", host.organization, host.url)) else {
            return ControlFlow::Break(Problem::new(kinds::INTERNAL).into_response());
        };
        let headers = &mut parts.headers;
        headers.insert(SELLER_HOST_HEADER, seller);
        headers.remove(header::AUTHORIZATION);
        cookies::rewrite(headers, |name, value| match name {
            CAMPAIGN_COOKIE => Some(value.to_owned()),
            _encrypted => String::from_utf8(cipher.decrypt(name, value)?).ok(),
        });
        if let Some(token) = cookies::get(headers, ACCESS_TOKEN_COOKIE).map(str::to_owned) {
            cookies::remove(headers, ACCESS_TOKEN_COOKIE);
            if route.is_none_or(|route| route.policy().caching != Caching::Shared)
                && let Some(claims) = buyer_sessions::authenticate(app, host, cipher, &token).await
            {
                cookies::replace(headers, ACCESS_TOKEN_COOKIE, &app.tokens.sign(&claims));
            }
        }
        ControlFlow::Continue(Request::from_parts(parts, body))
    }

    /// Limits a response's cookies and HSTS policy to this host, and lets its forms redirect to the platform.
    pub(super) fn restrict(&self, app: &App, headers: &mut HeaderMap) {
        if let Some(policy) = headers.get_mut(header::STRICT_TRANSPORT_SECURITY) {
            *policy = super::request_pipeline::HSTS_FOR_HOST;
        }
        let Self::Active(_host, cipher) = self else { return };
        if let Some(policy) = headers.get_mut(header::CONTENT_SECURITY_POLICY)
            && let Some(widened) = allow_redirect_to_platform(app, policy)
        {
            *policy = widened;
        }
        let plain = headers.get_all(header::SET_COOKIE).into_iter();
        let encrypted: Vec<_> = plain.filter_map(|cookie| encrypt_cookie(cipher, cookie)).collect();
        headers.remove(header::SET_COOKIE);
        for cookie in encrypted {
            headers.append(header::SET_COOKIE, cookie);
        }
    }
}

/// Returns whether a browser asks for a page of an HTTPS platform over plain HTTP, under a name that is not listed.
///
/// Anyone can point a name at the platform, and only a certificate shows that the operator uses it. Claims play no
/// part here, so a seller can neither disable the operator's alias nor evade the rule by not claiming the name.
fn is_page_on_unproven_host(app: &App, request: &Request, host: &str) -> bool {
    let schemes = request.headers().get(FORWARDED_PROTO_HEADER).and_then(|value| value.to_str().ok());
    // Behind several proxies, the client's scheme comes first.
    let scheme = schemes.and_then(|schemes| schemes.split(',').next());
    scheme.is_some_and(|scheme| scheme.trim().eq_ignore_ascii_case("http"))
        && app.shop_url().starts_with("https://")
        && !is_listed_host(&app.replica, host)
        && routing::find_route(request.method(), request.uri().path())
            .is_some_and(|found| found.route.policy().kind == RouteKind::Page)
}

/// Redirects a request for a page to the platform's host, and rejects any other.
fn refuse(app: &App, route: Option<&Route>, uri: &Uri) -> Response {
    if route.is_some_and(|route| route.method.is_safe() && !route.is_api())
        && let Some(target) = uri.path_and_query()
    {
        return Redirect::to(&format!("{}{target}", app.shop_url())).into_response();
    }
    let detail = format!("this host does not serve the request; send it to {}", app.shop_url());
    Problem::new(kinds::NOT_FOUND).detail(detail).into_response()
}

/// Browsers also apply `form-action` to a form's redirects, such as to the sign-in page. They then ignore the path.
fn allow_redirect_to_platform(app: &App, policy: &HeaderValue) -> Option<HeaderValue> {
    let policy = policy.to_str().ok().filter(|policy| policy.contains("form-action 'self'"))?;
    HeaderValue::try_from(policy.replace("form-action", &format!("form-action {}/continue/", app.shop_url())))
        .ok()
}

/// Also removes the platform's cookie domain, for which the browser would reject the cookie.
fn encrypt_cookie(cipher: &HostCipher, set_cookie: &HeaderValue) -> Option<HeaderValue> {
    let mut fields = set_cookie.to_str().ok()?.split("; ");
    let (name, value) = fields.next()?.split_once('=')?;
    let is_plain = value.is_empty() || name == CAMPAIGN_COOKIE;
    let value = if is_plain { value.to_owned() } else { cipher.encrypt(name, value.as_bytes())? };
    let attributes: Vec<_> = fields.filter(|field| !field.starts_with("Domain=")).collect();
    HeaderValue::try_from(format!("{name}={value}; {}", attributes.join("; "))).ok()
}
