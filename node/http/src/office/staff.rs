//! The member keys and path parameters of box office requests.

use axum::extract::{FromRequestParts, Path};
use axum::http::request::Parts;
use axum::http::{HeaderMap, header};
use marquee_ledger::{OfficeId, VenueId};
use marquee_services::office::staff::MemberKey;

use crate::{App, Problem, kinds};

/// Returns the member key in the request's bearer token, if there is one.
pub(crate) fn parse_member_key(headers: &HeaderMap) -> Option<MemberKey> {
    // Every signed-in request passes here several times, and `to_str` checks a long access token byte by byte.
    let value = std::str::from_utf8(headers.get(header::AUTHORIZATION)?.as_bytes()).ok()?;
    let (scheme, token) = value.split_once(' ')?;
    token.trim_ascii().parse().ok().filter(|_key| scheme.eq_ignore_ascii_case("bearer"))
}

/// A box office id parsed from a path. A venue id is also accepted, and means that venue's own box office.
pub(super) struct OfficePathId(pub(super) OfficeId);

impl std::str::FromStr for OfficePathId {
    type Err = marquee_ledger::ids::NotAnId;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        text.parse()
            .map(|venue: VenueId| OfficeId::for_venue(venue.partition()))
            .or_else(|_no_venue| text.parse())
            .map(Self)
    }
}

impl crate::extract::ResourceId for OfficePathId {
    const WHAT: &'static str = "office";
}

/// A path's `{id}` and `{number}`.
pub(super) struct IdAndNumber<T>(pub(super) T, pub(super) u64);

impl<T: std::str::FromStr> FromRequestParts<App> for IdAndNumber<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let path = Path::<(String, u64)>::from_request_parts(parts, app).await.ok();
        path.and_then(|Path((id, number))| Some(Self(id.parse().ok()?, number)))
            .ok_or_else(|| Problem::new(kinds::NOT_FOUND))
    }
}
