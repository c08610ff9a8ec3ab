//! Authentication of the caller.

use std::convert::Infallible;
use std::net::IpAddr;

use axum::extract::FromRequestParts;
use axum::http::header;
use axum::http::request::Parts;
use marquee_ledger::AccountId;
use marquee_ledger::command::{Holder, Secret};
use marquee_services::box_office::staff::hash_secret;
use marquee_services::context::access::require_role;
use marquee_services::holds::use_cases::hold_owner;
use marquee_services::problem::{Problem, kinds};
use marquee_state::accounts::{Claims, Role};

use super::page_caller::PageCaller;
use crate::App;
use crate::credentials::api_keys::check_route;
use crate::credentials::cookies::VisitorId;
use crate::credentials::{cookies, csrf, staff_policy};
use crate::extract::headers::parse_member_key;
use crate::pipeline::request_pipeline::PeerIp;

/// The sender of a request.
#[derive(Debug, Clone, Copy)]
pub enum Caller {
    /// An unauthenticated caller. A browser on one of the web pages has a guest cookie.
    Guest(Option<VisitorId>),
    /// An account, authenticated by its access token.
    Account(VerifiedClaims),
}

/// The claims of a verified access token.
pub type VerifiedClaims = Claims;

impl Caller {
    /// Returns the caller's account.
    ///
    /// # Errors
    /// `unauthenticated` for guests.
    pub fn account(&self) -> Result<&VerifiedClaims, Problem> {
        self.optional_account().ok_or_else(|| Problem::new(kinds::UNAUTHENTICATED))
    }

    /// Unlike [`account`](Self::account), allocates no error for a guest.
    pub(crate) const fn optional_account(&self) -> Option<&VerifiedClaims> {
        if let Self::Account(claims) = self { Some(claims) } else { None }
    }

    /// Returns the account id, or `None` for guests.
    pub fn account_id(&self) -> Option<AccountId> {
        match self {
            Self::Account(signed) => Some(signed.account),
            Self::Guest(_) => None,
        }
    }

    /// Returns the caller's account if it has the permissions of `role`.
    ///
    /// # Errors
    /// `unauthenticated` for guests; `forbidden` for other accounts.
    pub fn require(&self, role: Role) -> Result<&VerifiedClaims, Problem> {
        let signed = self.account()?;
        require_role(signed, role).map(|()| signed)
    }

    /// Returns the identity that the per-customer hold limit is counted against. A guest without a cookie is
    /// identified by the new hold's secret.
    pub fn hold_owner(&self, secret: Secret) -> Holder {
        hold_owner(self.account_id(), self.guest_id(), secret)
    }

    pub(crate) const fn guest_id(&self) -> Option<u128> {
        if let Self::Guest(Some(visitor)) = self { Some(visitor.0) } else { None }
    }

    /// Returns the namespace of the caller's idempotency keys, so that keys of different callers never
    /// collide. All guests without a cookie share one namespace.
    pub fn idempotency_namespace(&self) -> u128 {
        match self {
            Self::Account(signed) => signed.account.0,
            Self::Guest(Some(visitor)) => visitor.0,
            Self::Guest(None) => 0,
        }
    }
}

impl FromRequestParts<App> for Caller {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        Self::authenticate(parts, app)
    }
}

impl Caller {
    /// Authenticates a request. The result is cached in the request's extensions, so that the request counts
    /// only once against the account's rate limit.
    ///
    /// # Errors
    /// If a token or cookie is invalid, or the account exceeds its rate limit.
    pub fn authenticate(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        if let Some(known) = parts.extensions.get::<Self>() {
            return Ok(*known);
        }
        let caller = Self::verify_credentials(parts, app)?;
        // A box office sees the tokens of forwarded requests, so a key's token is as restricted as the key.
        if let Some(key) = caller.optional_account().filter(|claims| claims.is_api_key()) {
            let found = crate::routing::find_route(&parts.method, parts.uri.path());
            check_route(found.map(|found| found.route), key)?;
        }
        parts.extensions.insert(caller);
        Ok(caller)
    }

    fn verify_credentials(parts: &Parts, app: &App) -> Result<Self, Problem> {
        let Some(header) = parts.headers.get(header::AUTHORIZATION) else {
            return Self::from_cookies(parts, app);
        };
        if let Some(key) = parse_member_key(&parts.headers) {
            // A box office member key is verified later, against that box office's ledger. Here it only
            // provides a namespace for idempotency keys.
            return Ok(Self::Guest(Some(VisitorId(hash_secret(key.secret)))));
        }
        let token = header.to_str().ok().and_then(|value| {
            let (scheme, token) = value.split_once(' ')?;
            scheme.eq_ignore_ascii_case("bearer").then(|| token.trim())
        });
        let signed = app.tokens.check(token.unwrap_or_default(), app.now_ms())?;
        app.limits.count_account_request(
            signed.account.0,
            client_ip(parts),
            crate::routing::request_cost(&parts.method, parts.uri.path()),
        )?;
        Ok(Self::Account(staff_policy::apply(app, signed)))
    }

    /// Authenticates by cookies. Browsers also send cookies with cross-site requests, so a write additionally
    /// needs the page's CSRF token or origin.
    fn from_cookies(parts: &Parts, app: &App) -> Result<Self, Problem> {
        let headers = &parts.headers;
        let changes = !(parts.method.is_safe());
        if let Some(token) =
            cookies::get(headers, cookies::ACCESS_TOKEN_COOKIE).filter(|token| !token.is_empty())
        {
            let signed = app.tokens.check(token, app.now_ms())?;
            let caller = Self::Account(staff_policy::apply(app, signed));
            if changes {
                csrf::check_header(app, &PageCaller::new(caller), headers)?;
            }
            app.limits.count_account_request(
                signed.account.0,
                client_ip(parts),
                crate::routing::request_cost(&parts.method, parts.uri.path()),
            )?;
            return Ok(caller);
        }
        let visitor = Self::Guest(cookies::visitor_id(headers));
        if changes {
            // Guests do not need a cookie, so ignore one that arrives without a CSRF token.
            if !headers.contains_key(csrf::HEADER) {
                return Ok(Self::Guest(None));
            }
            csrf::check_guest_header(app, &PageCaller::new(visitor), headers)?;
        }
        Ok(visitor)
    }
}

/// The client's IP address.
#[derive(Debug, Clone, Copy)]
pub struct ClientIp(pub IpAddr);

impl FromRequestParts<App> for ClientIp {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _app: &App) -> Result<Self, Infallible> {
        Ok(Self(client_ip(parts)))
    }
}

pub(super) fn client_ip(parts: &Parts) -> IpAddr {
    // The peer IP address is missing only in tests that call the router directly.
    parts.extensions.get::<PeerIp>().map_or(IpAddr::from([0, 0, 0, 0]), |peer| peer.0)
}
