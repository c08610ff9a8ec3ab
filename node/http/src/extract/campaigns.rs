//! Carries the `utm_*` parameters of a landing URL to the checkout.
//!
//! A node or edge node removes them before any cache or handler sees the request, and adds a cookie to the finished
//! response. Browsers send that cookie only to the checkout, so the visitor's other pages stay shared. It names the
//! landing page instead of the seller, because an edge node has no catalog.

use axum::extract::Request;
use axum::http::{HeaderMap, HeaderValue, Uri, header};
use axum::response::Response;
use data_encoding::BASE64URL_NOPAD;
use marquee_ledger::PerformanceId;
use marquee_ledger::reports::campaigns::{CAMPAIGN_PARAMETERS, Campaign};
use marquee_state::organizations::Resource;
use marquee_state::sanitize::normalize_text;

use crate::App;
use crate::credentials::cookies;
use crate::routing::{self, Caching, RouteKind};

/// Holds the landing page's path and the campaign's values as lines, in Base64. It ends with the browser session.
/// It grants nothing and edge nodes set it, so it is not encrypted on a seller's host.
pub(crate) const CAMPAIGN_COOKIE: &str = "marquee_campaign";
/// A landing page with a longer path sets no cookie, because browsers limit a cookie to 4 KiB.
const PATH_BYTES_MAX: usize = 1_000;
/// Parameters that advertising and e-mail services add to each click. They are never stored.
const CLICK_IDS: [&str; 15] = [
    "_ga",
    "_gl",
    "dclid",
    "fbclid",
    "gad_campaignid",
    "gad_source",
    "gbraid",
    "gclid",
    "mc_cid",
    "mc_eid",
    "msclkid",
    "srsltid",
    "ttclid",
    "twclid",
    "wbraid",
];

/// A visit to a page whose URL names a campaign.
pub(crate) struct Landing {
    /// `None` if the visitor has opted out.
    cookie: Option<String>,
}

impl Landing {
    /// Removes campaign parameters and click ids from the URL of a cacheable page.
    pub(crate) fn take(request: &mut Request) -> Option<Self> {
        let query = request.uri().query().filter(|query| query.split('&').any(is_tracking))?;
        let path = request.uri().path();
        let policy = routing::find_route(request.method(), path)?.route.policy();
        if policy.kind != RouteKind::Page || policy.caching == Caching::NoStore {
            return None;
        }
        // The widget, feeds and files set no cookies.
        let landing =
            if policy.caching == Caching::Shared { None } else { Self::new(path, query, request.headers()) };
        let others: Vec<&str> =
            query.split('&').filter(|pair| !pair.is_empty() && !is_tracking(pair)).collect();
        let target = if others.is_empty() { path.to_owned() } else { format!("{path}?{}", others.join("&")) };
        let mut parts = request.uri().clone().into_parts();
        parts.path_and_query = Some(target.parse().ok()?);
        *request.uri_mut() = Uri::from_parts(parts).ok()?;
        landing
    }

    /// Sets the cookie, and keeps CDNs from storing the response. A stored response without the cookie would lose
    /// other visitors' campaigns.
    pub(crate) fn remember(&self, response: &mut Response, is_https: bool) {
        let secure = if is_https { "; Secure" } else { "" };
        let headers = response.headers_mut();
        if let Some(value) = &self.cookie {
            let cookie = format!("{CAMPAIGN_COOKIE}={value}; Path=/checkout; HttpOnly; SameSite=Lax{secure}");
            let Ok(cookie) = HeaderValue::try_from(cookie) else { return };
            headers.append(header::SET_COOKIE, cookie);
        }
        if headers.get(header::CACHE_CONTROL).is_some_and(|value| value != "no-store") {
            headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("private, no-cache"));
        }
    }

    fn new(path: &str, query: &str, headers: &HeaderMap) -> Option<Self> {
        let values = CAMPAIGN_PARAMETERS.map(|parameter| {
            let found = form_urlencoded::parse(query.as_bytes()).find(|(name, _value)| name == parameter);
            found.map(|(_name, value)| value).unwrap_or_default()
        });
        let campaign = Campaign::new(values.each_ref().map(|value| &**value))?;
        let lines = format!("{path}\n{}", campaign.values().join("\n"));
        let cookie = (!has_opted_out(headers)).then(|| BASE64URL_NOPAD.encode(lines.as_bytes()));
        (path.len() <= PATH_BYTES_MAX).then_some(Self { cookie })
    }
}

/// Returns the campaign of the visitor's last landing page, unless that page belongs to another seller than
/// `performance`. A page of the whole site, such as the home page, counts for every seller. Returns `None` for a
/// visitor who sends Global Privacy Control, even if they have an earlier cookie.
#[must_use]
pub fn visitor_campaign(app: &App, headers: &HeaderMap, performance: PerformanceId) -> Option<Campaign> {
    if has_opted_out(headers) {
        return None;
    }
    let cookie = BASE64URL_NOPAD.decode(cookies::get(headers, CAMPAIGN_COOKIE)?.as_bytes()).ok()?;
    let mut lines = str::from_utf8(&cookie).ok()?.split('\n');
    let mut segments = lines.next()?.split('/').skip(1);
    let section = segments.next()?;
    let id = segments.next().unwrap_or_default();
    let catalog = app.replica.catalog_cache().read();
    let landing_page = match section {
        "s" => Resource::Organization(catalog.seller_by_slug(id)?),
        "sellers" => Resource::Organization(id.parse().ok()?),
        "venues" => Resource::Venue(id.parse().ok()?),
        "events" => Resource::Event(id.parse().ok()?),
        "performances" => Resource::Performance(id.parse().ok()?),
        _ => Resource::Performance(performance),
    };
    if landing_page.organization(&catalog)? != Resource::Performance(performance).organization(&catalog)? {
        return None;
    }
    let values = CAMPAIGN_PARAMETERS.map(|_parameter| normalize_text(lines.next().unwrap_or_default()));
    Campaign::new(values.each_ref().map(String::as_str))
}

/// Returns whether the browser sends Global Privacy Control. `navigator.globalPrivacyControl` reflects the same
/// setting, so scripts need no check of their own.
fn has_opted_out(headers: &HeaderMap) -> bool {
    headers.get_all("sec-gpc").iter().any(|value| value == "1")
}

fn is_tracking(pair: &str) -> bool {
    let name = pair.split_once('=').map_or(pair, |(name, _value)| name);
    name.starts_with("utm_") || CLICK_IDS.contains(&name)
}

#[cfg(test)]
mod tests {
    use axum::body::Body;

    use super::*;

    #[test]
    fn only_tracking_parameters_are_removed() {
        for (url, remaining, has_campaign) in [
            ("/search?utm_source=a&q=b%26c+d&gclid=1&page=2", "/search?q=b%26c+d&page=2", true),
            ("https://example.com/?fbclid=1&utm_id=2&", "https://example.com/", false),
            ("/?utm_source=%20%0A&utm_medium", "/", false),
            ("/search?q=utm_source", "/search?q=utm_source", false),
            ("/embed/venues/1?utm_source=a&lang=de", "/embed/venues/1?lang=de", false),
            ("/v1/events?utm_source=a", "/v1/events?utm_source=a", false),
        ] {
            let mut request = Request::builder().uri(url).body(Body::empty()).unwrap();
            assert_eq!(Landing::take(&mut request).is_some(), has_campaign, "{url}");
            assert_eq!(request.uri().to_string(), remaining);
        }
    }
}
