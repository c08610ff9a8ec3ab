//! Cookie session middleware for the web pages.
//!
//! Every page runs behind [`session_middleware`]. It reads the cookies, refreshes an expired access token, gives a
//! first-time visitor a guest cookie, and sets changed cookies on every response, including errors. Handlers
//! get the result as a [`PageCaller`]. A public page is rendered for nobody in particular, and sets no cookie.

use std::net::IpAddr;

use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, header};
use axum::middleware::Next;
use axum::response::Response;
use marquee_services::accounts::Error;
use marquee_services::problem::Problem;
use marquee_services::problem::kinds::API_KEY_REFUSED;
use marquee_state::accounts::{Claims, RefreshToken};

use crate::App;
use crate::caches::page_cache::PublicPage;
use crate::credentials::cookies::VisitorId;
use crate::credentials::{cookies, csrf, staff_policy};
use crate::extract::{Caller, PageCaller};
use crate::limits::shedding;
use crate::pipeline::request_pipeline::PeerIp;
use crate::pipeline::request_secrets::RoutedVenue;

/// The session middleware. Install it with `axum::middleware::from_fn_with_state(app, page_session::keep)`.
pub async fn session_middleware(State(app): State<App>, mut request: Request, next: Next) -> Response {
    if request.extensions().get::<PublicPage>().is_some() {
        request.extensions_mut().insert(PageCaller::new(Caller::Guest(None)));
        return next.run(request).await;
    }
    let address = request.extensions().get::<PeerIp>().map_or(IpAddr::from([0, 0, 0, 0]), |peer| peer.0);
    let cost = crate::routing::request_cost(request.method(), request.uri().path());
    // Browsers name the origin of every form that they submit.
    let is_non_browser = !request.method().is_safe() && !csrf::names_sender(request.headers());
    let venue = request.extensions().get().copied();
    let visit = match load_session(&app, request.headers(), address, cost, venue, is_non_browser).await {
        Ok(visit) => visit,
        Err(problem) => return shedding::page_rejection(problem, request.headers()),
    };
    request.extensions_mut().insert(PageCaller::new(visit.caller));
    let mut response = next.run(request).await;
    let headers = response.headers_mut();
    for cookie in visit.cookies {
        // A cookie set by the handler, on sign-in or sign-out, takes precedence.
        let is_set = headers
            .get_all(header::SET_COOKIE)
            .iter()
            .any(|set| cookies::cookie_name(set) == cookies::cookie_name(&cookie));
        if !is_set {
            headers.append(header::SET_COOKIE, cookie);
        }
    }
    response
}

/// Refreshes an expired access token before a page request is forwarded to a confined box office, which has
/// no key to issue tokens. Returns the `Set-Cookie` headers for the response.
pub(crate) async fn refresh_before_forwarding(
    app: &App,
    headers: &mut HeaderMap,
) -> Result<Vec<HeaderValue>, Problem> {
    let mut changed = Vec::new();
    if let Some(claims) = authenticate_cookies(app, headers, &mut changed).await?
        && !changed.is_empty()
    {
        cookies::replace(headers, cookies::ACCESS_TOKEN_COOKIE, &app.tokens.sign(&claims));
    }
    Ok(changed)
}

struct PageSession {
    caller: Caller,
    cookies: Vec<HeaderValue>,
}

async fn load_session(
    app: &App,
    headers: &HeaderMap,
    address: IpAddr,
    cost: u32,
    venue: Option<RoutedVenue>,
    is_non_browser: bool,
) -> Result<PageSession, Problem> {
    let mut changed: Vec<HeaderValue> = Vec::new();
    if let Some(signed) = authenticate_cookies(app, headers, &mut changed).await? {
        if signed.is_api_key() {
            return Err(Problem::new(API_KEY_REFUSED));
        }
        app.limits.count_account_request(signed.account.0, address, cost)?;
        return Ok(PageSession {
            caller: Caller::Account(staff_policy::apply(app, signed)),
            cookies: changed,
        });
    }
    let visitor = cookies::visitor_id(headers).unwrap_or_else(|| {
        let (visitor, cookie) = VisitorId::generate(app, headers, venue, is_non_browser);
        changed.extend(cookie);
        visitor
    });
    Ok(PageSession { caller: Caller::Guest(Some(visitor)), cookies: changed })
}

/// Returns the claims of the session cookies, refreshing the tokens first if necessary.
async fn authenticate_cookies(
    app: &App,
    headers: &HeaderMap,
    changed: &mut Vec<HeaderValue>,
) -> Result<Option<Claims>, Problem> {
    let access = cookies::get(headers, cookies::ACCESS_TOKEN_COOKIE);
    let refresh = cookies::get(headers, cookies::REFRESH_TOKEN_COOKIE);
    if access.is_none() && refresh.is_none() {
        return Ok(None);
    }
    if let Some(Ok(claims)) = access.map(|token| app.tokens.check(token, app.now_ms())) {
        return Ok(Some(claims));
    }
    // A confined box office cannot issue tokens. Treat the visitor as a guest, but keep the cookies so that
    // another node can refresh them.
    if app.is_confined_box_office() {
        return Ok(None);
    }
    if let Some(Ok(token)) = refresh.map(str::parse::<RefreshToken>) {
        match app.accounts().refresh(None, &token).await {
            Ok(signed_in) => {
                changed.extend(cookies::sign_in_cookies(app, &signed_in).into_iter().flatten());
                return Ok(Some(signed_in.claims));
            }
            Err(Error::RefreshInvalid) => {}
            Err(error) => return Err(error.into()),
        }
    }
    changed.extend(cookies::sign_out_cookies(app).into_iter().flatten());
    Ok(None)
}
