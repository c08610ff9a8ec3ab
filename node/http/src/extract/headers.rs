//! The request headers that middleware and handlers share.

use axum::http::{HeaderMap, header};
use marquee_services::box_office::staff::MemberKey;
use marquee_state::accounts::UserAgent;

/// The header with which an API client confirms a sensitive change.
pub const CODE_HEADER: &str = "marquee-otp";

/// Returns the one-time code of an API request.
#[must_use]
pub fn code_from(headers: &HeaderMap) -> Option<&str> {
    headers.get(CODE_HEADER)?.to_str().ok()
}

/// Returns the request's `User-Agent`.
pub fn user_agent(headers: &HeaderMap) -> UserAgent {
    headers.get(header::USER_AGENT).map(|said| UserAgent::new(said.as_bytes())).unwrap_or_default()
}

/// Returns the member key in the request's bearer token, if there is one.
pub(crate) fn parse_member_key(headers: &HeaderMap) -> Option<MemberKey> {
    // Every signed-in request passes here several times, and `to_str` checks a long access token byte by byte.
    let value = std::str::from_utf8(headers.get(header::AUTHORIZATION)?.as_bytes()).ok()?;
    let (scheme, token) = value.split_once(' ')?;
    token.trim_ascii().parse().ok().filter(|_key| scheme.eq_ignore_ascii_case("bearer"))
}
