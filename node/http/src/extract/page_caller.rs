//! The visitor of a web page.

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use marquee_services::problem::{Problem, kinds};

use super::caller::{Caller, VerifiedClaims};
use crate::App;

/// The visitor of a web page: an account authenticated by cookies, or a guest. A guest has a guest cookie, except
/// while a public page is rendered for the [page cache](crate::caches::page_cache).
/// Available only behind the [`page_session::session_middleware`](crate::credentials::page_session::session_middleware)
/// middleware.
#[derive(Debug, Clone, Copy)]
pub struct PageCaller(Caller);

impl PageCaller {
    pub(crate) const fn new(caller: Caller) -> Self {
        Self(caller)
    }

    /// Returns the visitor as a [`Caller`].
    pub const fn caller(&self) -> &Caller {
        &self.0
    }

    /// Returns whether the page is rendered for all guests, and so must contain nothing personal.
    pub const fn is_anonymous(&self) -> bool {
        matches!(self.0, Caller::Guest(None))
    }

    /// Returns the account, or `None` for guests.
    pub fn claims(&self) -> Option<&VerifiedClaims> {
        self.0.optional_account()
    }
}

impl FromRequestParts<App> for PageCaller {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _app: &App) -> Result<Self, Problem> {
        parts.extensions.get::<Self>().copied().ok_or_else(|| {
            tracing::error!(path = parts.uri.path(), "page route is missing the session middleware");
            Problem::new(kinds::INTERNAL)
        })
    }
}
