//! Extractors for path ids and the `PreferHeader` header.

use std::convert::Infallible;
use std::str::FromStr;
use std::time::Duration;

use axum::extract::{FromRequestParts, Path};
use axum::http::request::Parts;
use marquee_ledger::ids;
use marquee_services::problem::Problem;

use crate::App;

/// The path's `{id}`. A malformed id is rejected with 404.
#[derive(Debug, Clone, Copy)]
pub struct Id<T>(pub T);

impl<T: ResourceId + FromStr> FromRequestParts<App> for Id<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let unknown = || Problem::not_found(T::WHAT);
        let Path(text) = Path::<String>::from_request_parts(parts, app).await.map_err(|_none| unknown())?;
        text.parse().map(Self).map_err(|_no_id| unknown())
    }
}

/// The `Prefer: wait=SECONDS` header (RFC 7240). Unknown preferences are ignored, as the RFC requires.
#[derive(Debug, Clone, Copy)]
pub struct PreferHeader {
    /// The longest time that the client is willing to wait.
    wait: Option<Duration>,
}

impl PreferHeader {
    /// Returns the client's preferred wait, or else `usual`, capped at `longest`.
    pub fn wait_duration(self, default: Duration, longest: Duration) -> Duration {
        self.wait.unwrap_or(default).min(longest)
    }
}

impl FromRequestParts<App> for PreferHeader {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _app: &App) -> Result<Self, Infallible> {
        let headers = parts.headers.get_all("prefer").iter().filter_map(|value| value.to_str().ok());
        let mut preferences = headers.flat_map(|value| value.split([',', ';']));
        let wait = preferences.find_map(|preference| {
            let (name, value) = preference.split_once('=')?;
            name.trim().eq_ignore_ascii_case("wait").then(|| value.trim().parse().ok())?
        });
        Ok(Self { wait: wait.map(Duration::from_secs) })
    }
}

/// An id type that appears in paths.
pub trait ResourceId {
    /// Name of the resource type, as used in the problem code `unknown-…`.
    const WHAT: &'static str;
}

macro_rules! named {
    ($($id:ident $what:literal),* $(,)?) => {
        $(impl ResourceId for ids::$id { const WHAT: &'static str = $what; })*
    };
}

named! {
    VenueId "venue", HallId "hall", EventId "event", PerformanceId "performance", HoldId "hold",
    OrderId "order", TicketId "ticket", AccountId "account", ConversationId "conversation",
    TillId "till", AllotmentId "allotment", OrganizationId "organization", PriceListId "price-list",
    ImportId "import", PackageId "package", CardId "card",
}
