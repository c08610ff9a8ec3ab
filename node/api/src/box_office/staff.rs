//! The member keys and path parameters of box office requests.

use axum::extract::{FromRequestParts, Path};
use axum::http::request::Parts;
use marquee_http::App;
use marquee_ledger::{OfficeId, VenueId};
use marquee_services::problem::{Problem, kinds};

/// A box office id parsed from a path. A venue id is also accepted, and means that venue's own box office.
pub(crate) struct OfficePathId(pub(crate) OfficeId);

impl std::str::FromStr for OfficePathId {
    type Err = marquee_ledger::ids::NotAnId;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        text.parse()
            .map(|venue: VenueId| OfficeId::for_venue(venue.partition()))
            .or_else(|_no_venue| text.parse())
            .map(Self)
    }
}

impl marquee_http::extract::ResourceId for OfficePathId {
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
