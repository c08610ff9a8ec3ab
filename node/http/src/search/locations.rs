//! Resolves the locations in requests, and reports unknown ones.

use marquee_search::places::{Country, PlaceResolver, ResolvedPlace, UnknownPlace, VenueLocations};
use marquee_texts::Texts;

use crate::kinds;
use crate::problem::Problem;

/// Returns a parser for place names and postal codes that prefers the country of the visitor's locale. API
/// routes do not use it, because their responses are cached and shared between callers.
#[must_use]
pub fn location_parser(texts: Texts) -> PlaceResolver {
    PlaceResolver { country: texts.country().and_then(Country::new), near: None }
}

/// Resolves a `zip` parameter.
///
/// # Errors
/// `unknown-zip`, with nearby codes.
pub(crate) fn resolve_zip(text: &str, listed: &dyn VenueLocations) -> Result<ResolvedPlace, Problem> {
    PlaceResolver::default()
        .resolve_postal_code(text, listed)
        .map_err(|unknown| unknown_location_problem(&unknown))
}

pub(crate) fn unknown_location_problem(unknown: &UnknownPlace) -> Problem {
    let near: Vec<String> = match unknown {
        UnknownPlace::Zip(zip) => zip.near.iter().map(ToString::to_string).collect(),
        UnknownPlace::Code | UnknownPlace::City => Vec::new(),
    };
    Problem::new(kinds::UNKNOWN_ZIP).detail(unknown.to_string()).with_extension("near", near)
}
