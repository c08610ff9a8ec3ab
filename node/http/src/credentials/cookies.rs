//! Cookies used by the web pages: session tokens, guest identity, language and location.

use axum::http::{HeaderMap, HeaderValue, header};
use data_encoding::BASE64URL_NOPAD;
use marquee_config::DomainName;
use marquee_services::accounts::SessionTokens;

use crate::App;
use crate::pipeline::dispatch::forwarding_key;
use crate::pipeline::request_secrets;
use crate::pipeline::request_secrets::RoutedVenue;

/// Starts the name of every cookie that affects a guest's requests. Other sites under the same domain can add others.
const OWN_PREFIX: &str = "marquee_";
/// Cookie that identifies a browser, signed in or not. A guest's holds belong to this identity.
pub(crate) const GUEST_COOKIE: &str = "marquee_guest";
/// Starts the value of a guest cookie that was issued to a client that is not a browser. The dot is not Base64.
const NON_BROWSER_PREFIX: &str = "client.";
/// The cookie with the access token.
pub(crate) const ACCESS_TOKEN_COOKIE: &str = "marquee_access";
/// The cookie with the refresh token.
pub(crate) const REFRESH_TOKEN_COOKIE: &str = "marquee_refresh";

/// The cookie with the visitor's chosen language.
pub const LANGUAGE: &str = "marquee_lang";
/// The cookie with the location that the visitor entered on the home page.
pub const LOCATION: &str = "marquee_place";
/// Followed by a venue's number, names the cookie with the gift cards that were applied in a checkout.
pub const GIFT_CARDS_PREFIX: &str = "marquee_cards_";
/// A longer location cookie is ignored.
const LOCATION_BYTES_MAX: usize = 512;

/// Cookie that lists hashes of the accounts that most recently signed in with this browser.
pub(crate) const KNOWN_BROWSER_COOKIE: &str = "marquee_known";
/// Maximum number of accounts that one browser is remembered for.
const KNOWN_ACCOUNTS_MAX: usize = 4;
/// Length of one account hash in the known-browser cookie, in characters.
const ACCOUNT_HASH_LEN: usize = 22;

/// Lifetime of the guest, language and known-browser cookies: one year.
const COOKIE_LIFETIME_SECONDS: u64 = 365 * 24 * 60 * 60;

/// The identity of a guest's browser: a hash of its cookie.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct VisitorId(pub u128);

impl VisitorId {
    fn from_cookie(cookie: &str) -> Self {
        let hash = blake3::derive_key("marquee 2026 visitor", cookie.as_bytes());
        let mut half = [0; 16];
        half.copy_from_slice(&hash[..16]);
        Self(u128::from_be_bytes(half))
    }

    /// Creates an identity for a first-time visitor, and the `Set-Cookie` header that stores it. A form that a node
    /// sends again after a failover gets the same identity, and therefore the outcome of its first attempt.
    pub fn generate(
        app: &App,
        headers: &HeaderMap,
        venue: Option<RoutedVenue>,
        is_non_browser: bool,
    ) -> (Self, Option<HeaderValue>) {
        let secret: [u8; 32] = match forwarding_key(headers) {
            Some(key) => blake3::keyed_hash(
                &request_secrets::for_forwarding(app, venue),
                &[b"new guest\0", key].concat(),
            )
            .into(),
            None => marquee_state::keys::random_bytes(),
        };
        let mut cookie = String::from(if is_non_browser { NON_BROWSER_PREFIX } else { "" });
        BASE64URL_NOPAD.encode_append(&secret[..16], &mut cookie);
        (Self::from_cookie(&cookie), set_cookie_header(app, GUEST_COOKIE, &cookie, COOKIE_LIFETIME_SECONDS))
    }
}

/// Returns the value of a request cookie.
pub fn get<'h>(headers: &'h HeaderMap, name: &str) -> Option<&'h str> {
    parse(headers).find(|cookie| cookie.0 == name).map(|cookie| cookie.1)
}

/// Returns the names of a request's cookies. Among cookies with the same path, browsers send the oldest first.
pub fn names(headers: &HeaderMap) -> impl Iterator<Item = &str> {
    parse(headers).map(|(name, _value)| name)
}

/// Returns whether the request has an access or refresh token, valid or not.
pub(crate) fn has_session(headers: &HeaderMap) -> bool {
    parse(headers).any(|(name, _value)| name == ACCESS_TOKEN_COOKIE || name == REFRESH_TOKEN_COOKIE)
}

/// Returns whether the request's guest cookie was issued to a client that is not a browser.
pub(crate) fn is_non_browser_guest(headers: &HeaderMap) -> bool {
    get(headers, GUEST_COOKIE).is_some_and(|cookie| cookie.starts_with(NON_BROWSER_PREFIX))
}

/// Returns whether the request has one of Marquee's cookies, apart from those in `ignored`.
pub(crate) fn has_own_except(headers: &HeaderMap, ignored: &[&str]) -> bool {
    parse(headers).any(|(name, _value)| name.starts_with(OWN_PREFIX) && !ignored.contains(&name))
}

/// Returns the names and values of a request's cookies. Skips non-ASCII cookies, which only other sites set.
fn parse(headers: &HeaderMap) -> impl Iterator<Item = (&str, &str)> {
    let lists = headers.get_all(header::COOKIE).iter();
    let cookies = lists.flat_map(|list| list.as_bytes().split(|byte| *byte == b';'));
    cookies
        .filter(|cookie| cookie.is_ascii())
        .filter_map(|cookie| str::from_utf8(cookie).ok()?.trim().split_once('='))
}

/// Returns the guest's identity, if the request has the guest cookie.
pub fn visitor_id(headers: &HeaderMap) -> Option<VisitorId> {
    get(headers, GUEST_COOKIE).filter(|cookie| !cookie.is_empty()).map(VisitorId::from_cookie)
}

/// Returns the URL-encoded value of the location cookie.
pub fn location(headers: &HeaderMap) -> Option<&str> {
    get(headers, LOCATION).filter(|value| (1..=LOCATION_BYTES_MAX).contains(&value.len()))
}

/// Returns the `Set-Cookie` headers for a sign-in or a token refresh.
pub fn sign_in_cookies(app: &App, signed_in: &SessionTokens) -> [Option<HeaderValue>; 2] {
    // Both cookies live as long as the refresh token, because an expired access token triggers a refresh.
    let seconds = signed_in.refresh_until_ms.saturating_sub(app.now_ms()) / 1_000;
    [
        set_cookie_header(app, ACCESS_TOKEN_COOKIE, &signed_in.access_token, seconds),
        set_cookie_header(app, REFRESH_TOKEN_COOKIE, &signed_in.refresh_token, seconds),
    ]
}

/// Returns the `Set-Cookie` headers for a sign-out.
pub fn sign_out_cookies(app: &App) -> [Option<HeaderValue>; 2] {
    [set_cookie_header(app, ACCESS_TOKEN_COOKIE, "", 0), set_cookie_header(app, REFRESH_TOKEN_COOKIE, "", 0)]
}

/// Returns whether the account with this normalized e-mail address has signed in with this browser before.
pub fn is_known_browser(app: &App, headers: &HeaderMap, folded_email: &str) -> bool {
    let mark = account_hash(&app.request_secret, folded_email);
    get(headers, KNOWN_BROWSER_COOKIE).is_some_and(|marks| marks.split('.').any(|known| known == mark))
}

/// Returns the `Set-Cookie` header that marks this browser as known for the account.
pub fn known_browser_cookie(app: &App, headers: &HeaderMap, folded_email: &str) -> Option<HeaderValue> {
    let mark = account_hash(&app.request_secret, folded_email);
    let others = get(headers, KNOWN_BROWSER_COOKIE).unwrap_or_default().split('.');
    let others = others.filter(|known| known.len() == ACCOUNT_HASH_LEN && *known != mark);
    let marks: Vec<_> = std::iter::once(mark.as_str()).chain(others).take(KNOWN_ACCOUNTS_MAX).collect();
    set_cookie_header(app, KNOWN_BROWSER_COOKIE, &marks.join("."), COOKIE_LIFETIME_SECONDS)
}

/// Returns a keyed hash of the e-mail address. It cannot be forged without the cluster secret, and does not
/// reveal the e-mail address.
fn account_hash(secret: &[u8; 32], folded_email: &str) -> String {
    let mut hasher = blake3::Hasher::new_keyed(secret);
    hasher.update(b"known browser\0").update(folded_email.as_bytes());
    BASE64URL_NOPAD.encode(&hasher.finalize().as_bytes()[..16])
}

/// Returns the `Set-Cookie` header that stores the chosen language.
pub fn language_cookie(app: &App, tag: &str) -> Option<HeaderValue> {
    set_cookie_header(app, LANGUAGE, tag, COOKIE_LIFETIME_SECONDS)
}

/// Returns the name of the cookie that a `Set-Cookie` header sets.
pub(crate) fn cookie_name(header: &HeaderValue) -> Option<&str> {
    header.to_str().ok()?.split_once('=').map(|(name, _value)| name)
}

/// Builds a `Set-Cookie` header. The cookie is hidden from scripts and is not sent with cross-site form
/// posts.
pub fn set_cookie_header(app: &App, name: &str, value: &str, max_age_s: u64) -> Option<HeaderValue> {
    set_path_cookie_header(app, name, value, "/", max_age_s)
}

/// Like [`set_cookie_header`], for a cookie that the browser sends only to `path` and the pages below it.
pub fn set_path_cookie_header(
    app: &App,
    name: &str,
    value: &str,
    path: &str,
    max_age_s: u64,
) -> Option<HeaderValue> {
    // With a shared cookie domain, the browser sends the cookie to every node, so the session survives a node
    // failure.
    let settings = app.settings();
    let domain = settings.cluster.accounts.cookie_domain.as_ref();
    let domain = domain.map(|domain| format!("; Domain={domain}")).unwrap_or_default();
    build_header(app, name, value, path, max_age_s, &domain)
}

/// Like [`set_path_cookie_header`], for a cookie that is not shared with other nodes.
pub fn set_host_cookie_header(
    app: &App,
    name: &str,
    value: &str,
    path: &str,
    max_age_s: u64,
) -> Option<HeaderValue> {
    build_header(app, name, value, path, max_age_s, "")
}

fn build_header(
    app: &App,
    name: &str,
    value: &str,
    path: &str,
    max_age_s: u64,
    domain: &str,
) -> Option<HeaderValue> {
    let secure = if app.settings.http.is_https() { "; Secure" } else { "" };
    HeaderValue::try_from(format!(
        "{name}={value}; Path={path}; HttpOnly; SameSite=Lax; Max-Age={max_age_s}{domain}{secure}"
    ))
    .ok()
}

/// Makes a response's cookies host-only on a box office outside their domain, where browsers would reject them. This
/// happens on the node that the browser asked, because a box office and a full node each forward requests to the other.
pub(crate) fn restrict_to_box_office(app: &App, headers: &mut HeaderMap) {
    if !headers.contains_key(header::SET_COOKIE) || !app.is_box_office() {
        return;
    }
    let host = app.own_host().unwrap_or_default();
    let is_foreign_domain = |field: &str| {
        let domain =
            field.strip_prefix("Domain=").and_then(|name| DomainName::try_from(name.to_owned()).ok());
        domain.is_some_and(|domain| !domain.contains_host(&host))
    };
    let header::Entry::Occupied(cookies) = headers.entry(header::SET_COOKIE) else { return };
    for cookie in cookies {
        let Ok(text) = cookie.to_str() else { continue };
        let fields: Vec<&str> = text.split("; ").filter(|field| !is_foreign_domain(field)).collect();
        if let Ok(restricted) = HeaderValue::try_from(fields.join("; ")) {
            *cookie = restricted;
        }
    }
}

/// Removes a cookie from a request.
pub(crate) fn remove(headers: &mut HeaderMap, name: &str) {
    retain(headers, |other| other != name);
}

/// Removes the request cookies whose names fail `keep`.
pub(crate) fn retain(headers: &mut HeaderMap, keep: impl Fn(&str) -> bool) {
    rewrite(headers, |name, value| keep(name).then(|| value.to_owned()));
}

/// Replaces the value of each request cookie, or removes the cookie if `new_value` returns `None`.
pub(crate) fn rewrite(headers: &mut HeaderMap, new_value: impl Fn(&str, &str) -> Option<String>) {
    let others: Vec<_> = parse(headers)
        .filter_map(|(name, value)| Some(format!("{name}={}", new_value(name, value)?)))
        .collect();
    match HeaderValue::try_from(others.join("; ")) {
        Ok(others) if !others.is_empty() => headers.insert(header::COOKIE, others),
        Ok(_) | Err(_) => headers.remove(header::COOKIE),
    };
}

/// Replaces all request cookies of this name with one.
pub(crate) fn replace(headers: &mut HeaderMap, name: &str, value: &str) {
    remove(headers, name);
    if let Ok(cookie) = HeaderValue::try_from(format!("{name}={value}")) {
        headers.append(header::COOKIE, cookie);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cookies_are_found_among_others() {
        let mut headers = HeaderMap::new();
        headers.append(header::COOKIE, HeaderValue::from_static("a=1; marquee_guest=x=y;marquee_access=z"));
        headers.append(header::COOKIE, HeaderValue::from_static("b=2"));
        assert_eq!(get(&headers, GUEST_COOKIE), Some("x=y"));
        assert_eq!(get(&headers, ACCESS_TOKEN_COOKIE), Some("z"));
        assert_eq!(get(&headers, "b"), Some("2"));
        assert_eq!(get(&headers, "guest"), None);
        assert_eq!(visitor_id(&headers), Some(VisitorId::from_cookie("x=y")));
    }

    #[test]
    fn cookie_is_removed_from_every_header_line() {
        let mut headers = HeaderMap::new();
        headers.append(header::COOKIE, HeaderValue::from_static("a=1;marquee_refresh=x"));
        headers.append(header::COOKIE, HeaderValue::from_static("marquee_refresh=y; b=2"));
        remove(&mut headers, REFRESH_TOKEN_COOKIE);
        assert!(headers.get_all(header::COOKIE).iter().eq(["a=1; b=2"]));
    }

    #[test]
    fn unreadable_cookie_hides_no_other() {
        let list = b"city=M\xc3\xbcnchen; marquee_access=a; latin=\xfc; flag; marquee_refresh=r";
        let mut headers = HeaderMap::new();
        headers.append(header::COOKIE, HeaderValue::from_bytes(list).unwrap());
        assert_eq!(get(&headers, REFRESH_TOKEN_COOKIE), Some("r"));
        remove(&mut headers, REFRESH_TOKEN_COOKIE);
        assert_eq!(headers[header::COOKIE], "marquee_access=a");
    }

    #[test]
    fn empty_guest_cookie_is_ignored() {
        let mut headers = HeaderMap::new();
        headers.append(header::COOKIE, HeaderValue::from_static("marquee_guest="));
        assert_eq!(visitor_id(&headers), None);
    }
}
