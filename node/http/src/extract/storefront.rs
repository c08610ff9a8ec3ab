//! Extracts the base URLs for redirects and links.

use std::convert::Infallible;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, Uri};

use crate::App;
use crate::pipeline::seller_hosts;
use crate::pipeline::seller_hosts::requested_host;

/// The base URL that the customer connected to, and therefore has cookies for, without a trailing slash. It is taken
/// from the request's host if that belongs to the shop, a seller or a node, and is the shop's URL otherwise. A forwarded
/// request keeps its original host.
pub struct StorefrontUrl(pub String);

/// The base URL for links that are stored or passed on: that of the first host in `cluster.shop.hosts`, or the
/// [`StorefrontUrl`] without that setting and on a seller's host.
pub struct CanonicalUrl(pub String);

impl FromRequestParts<App> for CanonicalUrl {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Infallible> {
        Ok(Self::for_request(app, &parts.uri, &parts.headers))
    }
}

impl CanonicalUrl {
    pub(crate) fn for_request(app: &App, uri: &Uri, headers: &HeaderMap) -> Self {
        if let Some(host) = seller_hosts::from_headers(headers) {
            return Self(host.url);
        }
        Self(app.replica.context().shop_names().link_url(&StorefrontUrl::for_request(app, uri, headers).0))
    }
}

impl FromRequestParts<App> for StorefrontUrl {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Infallible> {
        Ok(Self::for_request(app, &parts.uri, &parts.headers))
    }
}

impl StorefrontUrl {
    /// The path of [`Self::payment_return_url`].
    pub const PAYMENT_RETURN_PREFIX: &'static str = "/payment-return/";

    pub(crate) fn for_request(app: &App, uri: &Uri, headers: &HeaderMap) -> Self {
        match seller_hosts::from_headers(headers) {
            Some(host) => Self(host.url),
            None => Self::on_platform(app, requested_host(uri, headers)),
        }
    }

    pub(crate) fn on_platform(app: &App, named: Option<&str>) -> Self {
        // The client controls the header, so accept only the shop's hosts and those in the directory.
        let view = app.replica.context().views.current();
        let shop = app.replica.context().shop_names();
        let nodes = view.members().map(|node| node.facts.http.as_str());
        let mut known = shop.urls().chain(nodes).chain([app.public_url.as_str()]);
        let known = known.find(|url| {
            // A confined box office can report any text as its URL, and links with tokens start with the result.
            let authority = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"));
            named.zip(authority).is_some_and(|(named, authority)| named.eq_ignore_ascii_case(authority))
        });
        Self(known.map_or_else(|| shop.link_url(&app.public_url), str::to_owned))
    }

    /// Returns the URL prefix of booking pages; append an order id.
    pub fn bookings_url(&self) -> String {
        [self.0.as_str(), "/bookings/"].concat()
    }

    /// Returns the URL prefix for a buyer who returns from the gateway, and may have no cookie; append an order id.
    pub fn payment_return_url(&self) -> String {
        [self.0.as_str(), Self::PAYMENT_RETURN_PREFIX].concat()
    }
}
