//! Extracts the base URL of the node whose web pages the customer is using.

use std::convert::Infallible;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, Uri, header};

use crate::App;

/// The base URL of the node that the customer connected to, without a trailing slash. It is taken from the
/// request's host if that belongs to a cluster node, and is this node's URL otherwise. A forwarded request
/// keeps its original host.
pub struct StorefrontUrl(pub String);

impl FromRequestParts<App> for StorefrontUrl {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Infallible> {
        Ok(Self::for_request(app, &parts.uri, &parts.headers))
    }
}

impl StorefrontUrl {
    pub(crate) fn for_request(app: &App, uri: &Uri, headers: &HeaderMap) -> Self {
        let named = headers.get(header::HOST).and_then(|host| host.to_str().ok());
        let named = named.or_else(|| uri.authority().map(|authority| authority.as_str()));
        // The client controls the header, so accept only hosts listed in the directory.
        let view = app.replica.context().views.current();
        let mut known = view.members().map(|node| node.facts.http.as_str());
        let known = known.find(|url| {
            // A confined box office can report any text as its URL, and links with tokens start with the result.
            let authority = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"));
            named.zip(authority).is_some_and(|(named, authority)| named.eq_ignore_ascii_case(authority))
        });
        Self(known.unwrap_or(&app.public_url).to_owned())
    }

    /// Returns the URL prefix of booking pages; append an order id.
    pub fn bookings_url(&self) -> String {
        format!("{}/bookings/", self.0)
    }
}
