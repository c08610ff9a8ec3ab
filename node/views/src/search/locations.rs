//! Resolves the locations in requests, and reports unknown ones.

use marquee_search::places::{Country, PlaceResolver, Point, ResolvedPlace, UnknownPlace, VenueLocations};
use marquee_services::problem::{Problem, kinds};
use marquee_services::reports::params::non_empty_param;
use marquee_texts::Texts;
use serde::Deserialize;

use super::params::parse_near;

/// The location parameters of search, the feed, and the lists of events and venues.
#[derive(Debug, Default, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub struct LocationParams {
    /// Near this city or postal code: `Londres`, `SW7 2AP`, `10115 Berlin`.
    pub place: Option<String>,
    /// Near this postal code. Add the country if it is ambiguous: `60601`, `10115 DE`.
    pub(super) zip: Option<String>,
    /// Another name for `zip`.
    #[serde(alias = "Zipcode")]
    pub(super) zipcode: Option<String>,
    /// In this city, or for the feed, near it: `Portland`, `Portland, ME`, `Oakland CA`.
    pub(super) city: Option<String>,
    /// Near these coordinates, such as `40.7,-74.0`.
    pub near: Option<String>,
}

/// The location that a request names.
pub enum RequestedLocation<'a> {
    /// The coordinates of the `near` parameter.
    Point(Point),
    /// The area around a postal code or a city.
    Around(ResolvedPlace),
    /// A city as entered, and its location unless it is unknown.
    City(&'a str, Option<ResolvedPlace>),
}

impl LocationParams {
    /// Returns the postal code from `zip`, or else from `zipcode`. An empty parameter counts as absent.
    pub fn zip(&self) -> Option<&str> {
        non_empty_param(&self.zip).or(non_empty_param(&self.zipcode))
    }

    /// Returns the `city` parameter, unless it is empty.
    pub fn city(&self) -> Option<&str> {
        non_empty_param(&self.city)
    }

    /// Returns the `place` parameter, unless it is empty.
    pub fn place(&self) -> Option<&str> {
        non_empty_param(&self.place)
    }

    pub(super) fn has_several(&self) -> bool {
        [non_empty_param(&self.near), self.zip(), self.place(), self.city()].iter().flatten().count() > 1
    }

    /// Resolves the first of `near`, `zip`, `place` and `city` that is given.
    ///
    /// # Errors
    /// `invalid-query` for malformed coordinates; `unknown-zip` for an unknown `zip` or `place`.
    pub fn resolve(
        &self,
        resolver: PlaceResolver,
        venues: &dyn VenueLocations,
    ) -> Result<Option<RequestedLocation<'_>>, Problem> {
        if let Some(point) = parse_near(&self.near)? {
            return Ok(Some(RequestedLocation::Point(point)));
        }
        let around = match (self.zip(), self.place()) {
            (Some(zip), _) => resolver.resolve_postal_code(zip, venues),
            (None, Some(place)) => resolver.resolve(place, venues),
            (None, None) => {
                return Ok(self
                    .city()
                    .map(|city| RequestedLocation::City(city, resolver.resolve_city(city, venues))));
            }
        };
        Ok(Some(RequestedLocation::Around(around.map_err(|unknown| unknown_location_problem(&unknown))?)))
    }
}

/// Returns a parser for place names and postal codes that prefers the country of the visitor's locale. API
/// routes do not use it, because their responses are cached and shared between callers.
#[must_use]
pub fn location_parser(texts: Texts) -> PlaceResolver {
    PlaceResolver { country: texts.country().and_then(Country::new), near: None }
}

/// Returns the `unknown-zip` problem. For a zip code, its `near` member lists known codes to try instead.
pub fn unknown_location_problem(unknown: &UnknownPlace) -> Problem {
    let near: Vec<String> = match unknown {
        UnknownPlace::Zip(zip) => zip.near.iter().map(ToString::to_string).collect(),
        UnknownPlace::Code | UnknownPlace::City => Vec::new(),
    };
    Problem::new(kinds::UNKNOWN_ZIP).detail(unknown.to_string()).with_extension("near", near)
}
