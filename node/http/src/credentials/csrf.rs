//! Protection against cross-site request forgery (CSRF).
//!
//! A form on a personal page carries a token: a hash of the session id or the guest cookie, keyed with the node's secret.
//! Another site can make a browser send its cookies, but cannot read the token. The token gets a new random
//! mask on every page, so that response compression does not leak it (BREACH).
//!
//! Public pages are shared by all guests and have no token. A request without a token is judged by the
//! `Sec-Fetch-Site` and `Origin` headers, which browsers set and pages cannot forge.
//!
//! With neither header, it is accepted only if it has no `marquee_*` cookie other than the language and location. The
//! hold, waiting room, waiting list and language forms also allow a guest's cookies, but no session. A guest whose
//! cookie was issued in response to such a request is not using a browser, and needs no token for any form.

use axum::http::request::Parts;
use axum::http::{HeaderMap, header};
use data_encoding::BASE64URL_NOPAD;
use marquee_services::problem::{Problem, kinds};
use subtle::ConstantTimeEq;

use crate::App;
use crate::credentials::cookies;
use crate::extract::{Caller, PageCaller};
use crate::pipeline::siblings::is_shop_origin;
use crate::routing::{self, RouteFlag};

/// The header in which page scripts send the token.
pub const HEADER: &str = "x-csrf-token";

const SECRET_BYTES: usize = 16;

/// Returns a newly masked token for this caller's forms, or an empty string on a public page.
pub fn token(app: &App, caller: &PageCaller) -> String {
    if caller.is_anonymous() {
        return String::new();
    }
    let mask: [u8; SECRET_BYTES] = marquee_state::keys::random_bytes();
    let mut bytes = mask.to_vec();
    bytes.extend(mask.iter().zip(unmasked_token(app, caller)).map(|(mask, byte)| mask ^ byte));
    BASE64URL_NOPAD.encode(&bytes)
}

/// Verifies the token submitted with a form.
///
/// # Errors
/// `csrf-token-wrong` if it was not issued to this caller.
pub fn check(app: &App, caller: &PageCaller, token: &str) -> Result<(), Problem> {
    let wrong = || Problem::new(kinds::CSRF_TOKEN_WRONG);
    let bytes = BASE64URL_NOPAD.decode(token.as_bytes()).map_err(|_garbage| wrong())?;
    let (mask, masked) = bytes.split_at_checked(SECRET_BYTES).ok_or_else(wrong)?;
    let unmasked: Vec<u8> = mask.iter().zip(masked).map(|(mask, byte)| mask ^ byte).collect();
    let is_by = |secret: &[u8; 32]| bool::from(unmasked.ct_eq(&derive_token(secret, caller)));
    let is_right = masked.len() == SECRET_BYTES && (is_by(&app.request_secret) || is_by(&app.form_secret));
    if is_right { Ok(()) } else { Err(wrong()) }
}

/// Verifies a form submission by its token or, if `token` is empty, by its origin.
///
/// # Errors
/// `csrf-token-wrong` if the token was not issued to this caller, or if another site may have sent the form.
pub fn check_form(app: &App, caller: &PageCaller, request: &Parts, token: &str) -> Result<(), Problem> {
    let is_public_form = routing::find_route(&request.method, request.uri.path())
        .is_some_and(|found| found.route.has(RouteFlag::GuestForm));
    check_token_or_origin(app, caller, &request.headers, token, is_public_form)
}

/// Verifies a script's request by the token in its [`HEADER`] or, without a token, by its origin.
///
/// # Errors
/// See [`check_form`].
pub fn check_header(app: &App, caller: &PageCaller, headers: &HeaderMap) -> Result<(), Problem> {
    let token = headers.get(HEADER).and_then(|token| token.to_str().ok());
    check_token_or_origin(app, caller, headers, token.unwrap_or_default(), false)
}

/// Like [`check_header`], for a guest's API request that has the [`HEADER`], even if it is empty. Another site cannot
/// make a browser send that header.
pub(crate) fn check_guest_header(app: &App, guest: &PageCaller, headers: &HeaderMap) -> Result<(), Problem> {
    let is_empty = headers.get(HEADER).is_some_and(|token| token.is_empty());
    if is_empty && !names_sender(headers) { Ok(()) } else { check_header(app, guest, headers) }
}

/// Returns whether the request has one of the headers in which browsers name its sender.
pub(crate) fn names_sender(headers: &HeaderMap) -> bool {
    headers.contains_key(header::ORIGIN) || headers.contains_key("sec-fetch-site")
}

/// Returns whether a guest needs pages with a token: without one, its cookie would get its forms rejected unless they
/// name their sender, and this request does not.
pub(crate) fn guest_needs_token(headers: &HeaderMap) -> bool {
    cookies::get(headers, cookies::GUEST_COOKIE).is_some()
        && !cookies::is_non_browser_guest(headers)
        && !names_sender(headers)
}

fn check_token_or_origin(
    app: &App,
    caller: &PageCaller,
    headers: &HeaderMap,
    token: &str,
    is_public_form: bool,
) -> Result<(), Problem> {
    if !token.is_empty() {
        // A confined box office can compute tokens, and browsers send cookies with the forms of a neighboring host.
        let is_foreign =
            headers.get("sec-fetch-site").is_some_and(|site| site == "same-site" || site == "cross-site")
                && has_confined_offices(app)
                && is_from_own_page(app, headers) == Some(false);
        return if is_foreign {
            Err(Problem::new(kinds::CSRF_TOKEN_WRONG))
        } else {
            check(app, caller, token)
        };
    }
    let is_trusted = match is_from_own_page(app, headers) {
        Some(is_own) => is_own,
        // The client is not a current browser, so accept only requests that gain nothing from their cookies.
        // The forms of public pages do nothing that a guest's cookies authorize.
        // A client that got its cookie without a browser may reuse a public page's empty token for every form.
        None if is_public_form || cookies::is_non_browser_guest(headers) => !cookies::has_session(headers),
        None => !cookies::has_own_except(headers, &[cookies::LANGUAGE, cookies::LOCATION]),
    };
    // A script without cookies would create holds that its browser cannot check out.
    if is_trusted && !caller.is_anonymous() { Ok(()) } else { Err(Problem::new(kinds::CSRF_TOKEN_WRONG)) }
}

/// Returns whether a page of this cluster sent the request, or `None` if the client does not name the sender.
fn is_from_own_page(app: &App, headers: &HeaderMap) -> Option<bool> {
    // Pages send their requests to a sibling when their own node fails.
    if app.siblings.allowed_origin(app, headers).is_some() {
        return Some(true);
    }
    let origin = headers.get(header::ORIGIN).map(|origin| origin.to_str().unwrap_or_default());
    // A sibling may have forwarded the request of this node's page.
    if origin
        .is_some_and(|origin| origin.eq_ignore_ascii_case(&app.public_url) || is_shop_origin(app, origin))
    {
        return Some(true);
    }
    if let Some(site) = headers.get("sec-fetch-site") {
        return Some(site == "same-origin");
    }
    // Browsers send `Sec-Fetch-Site` only over HTTPS and to localhost.
    let origin = origin?;
    let insecure = origin.strip_prefix("http://").filter(|_host| !app.settings.http.is_https());
    let host = headers.get(header::HOST).and_then(|host| host.to_str().ok());
    let hosts = origin.strip_prefix("https://").or(insecure).zip(host);
    Some(hosts.is_some_and(|(sender, receiver)| sender.eq_ignore_ascii_case(receiver)))
}

/// Returns the unmasked token, a secret shared by the caller and this node.
pub fn unmasked_token(app: &App, caller: &PageCaller) -> [u8; SECRET_BYTES] {
    // A confined box office has a different `request_secret`, so a cluster with one uses `form_secret`.
    let secret = if has_confined_offices(app) { &app.form_secret } else { &app.request_secret };
    derive_token(secret, caller)
}

fn has_confined_offices(app: &App) -> bool {
    app.is_confined_box_office() || !app.replica.context().views.current().offices().is_empty()
}

fn derive_token(secret: &[u8; 32], caller: &PageCaller) -> [u8; SECRET_BYTES] {
    let mut hasher = blake3::Hasher::new_keyed(secret);
    match caller.caller() {
        // The session id does not change when its tokens are refreshed.
        Caller::Account(signed) => hasher.update(b"session's form\0").update(&signed.session.0.to_be_bytes()),
        Caller::Guest(Some(visitor)) => hasher.update(b"guest's form\0").update(&visitor.0.to_be_bytes()),
        // Without a cookie, use a random value that no token matches.
        Caller::Guest(None) => hasher.update(&marquee_state::keys::random_bytes::<32>()),
    };
    let mut half = [0; SECRET_BYTES];
    half.copy_from_slice(&hasher.finalize().as_bytes()[..SECRET_BYTES]);
    half
}
