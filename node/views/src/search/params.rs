//! Parses search parameters from the query string.

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use marquee_formats::forms::amount::parse_amount_with_code;
use marquee_http::App;
use marquee_search::document::{Accessibility, Currency, Kind};
use marquee_search::places::{
    Country, LocalitySource, PlaceResolver, Point, ResolvedPlace, VenueLocations as _,
};
use marquee_search::query::{
    Audience, ExtractedPlace, LocationConstraint, Money, PAGE_SIZE_MAX, Query, QueryLanguage,
    RADIUS_KM_DEFAULT, Sort, TimeOfDay, parse_amount,
};
use marquee_services::problem::Problem;
use marquee_services::reports::params::{invalid_param, non_empty_param};
use marquee_services::search::documents::{accessibility_flag_for, timestamp_from_ms};
use marquee_services::search::use_cases::{InferredLocation, Search};
use marquee_state::catalog::entity::{Aid, EventKind};
use marquee_state::catalog::query::TimeBound;
use serde::Deserialize;

use crate::search::coordinates_and_times::{parse_point, parse_time_param};
use crate::search::locations::{LocationParams, RequestedLocation};

/// Default number of results per page.
const DEFAULT_PAGE_SIZE: usize = 20;

/// Search parameters.
#[derive(Debug, Default, Clone, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub struct SearchParams {
    /// Search text, at most 16 words.
    #[param(example = "jazz near 60601 this weekend")]
    pub q: Option<String>,
    /// Only results near this city or postal code: `Londres`, `SW7 2AP`, `10115 Berlin`.
    #[param(ignore)]
    pub place: Option<String>,
    /// Only results near this postal code. Add the country if it is ambiguous: `60601`, `10115 DE`.
    #[param(ignore)]
    pub zip: Option<String>,
    /// Only results in this city: `Portland`, `Portland, ME`.
    #[param(ignore)]
    pub city: Option<String>,
    /// Only results near these coordinates, such as `40.7,-74.0`.
    #[param(ignore)]
    pub near: Option<String>,
    /// Radius around `place`, `zip` or `near`, in kilometers. Defaults to 40.
    pub radius_km: Option<String>,
    /// Comma-separated kinds to include: `concert,opera`, `venue`, `person`, `help`.
    pub kind: Option<String>,
    /// Comma-separated genres to include.
    pub genre: Option<String>,
    /// Earliest start, as a date at the venue or a timestamp.
    pub from: Option<String>,
    /// Latest start, as a date (inclusive) or a timestamp.
    pub to: Option<String>,
    /// Maximum price of the cheapest ticket, such as `50` or `49.50`. Use 0 for free events.
    pub price_max: Option<String>,
    /// Currency of `price_max`. Defaults to the currency of `place`, or else USD.
    pub currency: Option<String>,
    /// Only results in this language, given as a BCP 47 tag.
    pub language: Option<String>,
    /// `true` to include only performances with tickets that the public can buy, if only a wheelchair space.
    pub available: Option<String>,
    /// Comma-separated features that results must all have: `wheelchair` (wheelchair spaces), `captions`,
    /// `audio_description`, `sign_language`, `hearing`, `relaxed`.
    pub accessibility: Option<String>,
    /// `relevance`, `date`, `distance`, `price` or `rating`.
    pub sort: Option<String>,
    /// `true` to count all results by kind, genre, city, language and price.
    pub facets: Option<String>,
    /// Maximum number of results. Defaults to 20.
    pub limit: Option<String>,
    /// The `next` value of the previous page.
    pub cursor: Option<String>,
}

/// Search parameters beyond [`SearchParams`].
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub struct ConditionParams {
    /// Only events for this audience: `children`, `adults` (not made for children), `adults-only`, a person's age as in
    /// `age-5`, or an exact rating as in `rated-16` and `rated-pg`.
    pub audience: Option<String>,
    /// Earliest and latest start on the venue's clock, both inclusive: `18:00-20:30`, `21:00-`, `-16:59`. The day lasts
    /// from 06:00 to 05:59.
    pub time_of_day: Option<String>,
}

/// The caller's inferred location, and whether it is specific to this caller.
#[derive(Debug, Clone, Copy)]
pub struct CallerLocation {
    point: Option<Point>,
    is_own: bool,
    country: Option<Country>,
}

impl CallerLocation {
    /// Creates the location that a visitor has entered.
    #[must_use]
    pub const fn at(point: Point) -> Self {
        Self { point: Some(point), is_own: true, country: None }
    }

    /// Returns whether this is the caller's location, and not just the node's own.
    #[must_use]
    pub const fn is_known(&self) -> bool {
        self.is_own && self.point.is_some()
    }

    /// Adds the browser's country. Use it only for responses that are not shared between callers.
    #[must_use]
    pub const fn with_country(self, country: Option<Country>) -> Self {
        Self { country, ..self }
    }
}

impl From<InferredLocation> for CallerLocation {
    fn from(location: InferredLocation) -> Self {
        Self { point: location.point, is_own: location.is_own, country: None }
    }
}

/// A parsed and validated search request.
#[derive(Debug)]
pub struct SearchRequest {
    /// The text and filters for the search index.
    pub query: Query,
    /// The location that `place` or `zip` resolved to.
    pub(crate) place: Option<ExtractedPlace>,
    /// Whether to include only results with available tickets.
    pub(crate) wants_free: bool,
    /// Whether the results are the same for every caller, and can be cached.
    pub is_shared: bool,
    first_day: Option<Date>,
    last_day: Option<Date>,
    audience: Option<Audience>,
    time_of_day: Option<TimeOfDay>,
    is_location_guessed: bool,
    uses_prices_left: bool,
    language: Option<QueryLanguage>,
}

impl From<SearchRequest> for Search {
    fn from(request: SearchRequest) -> Self {
        Self::new(request.query, request.place, request.wants_free)
            .on_days(request.first_day, request.last_day)
            .at_times(request.time_of_day)
            .for_audience(request.audience)
            .with_guessed_location(request.is_location_guessed)
            .with_prices_left(request.uses_prices_left)
            .in_language(request.language)
    }
}

impl SearchRequest {
    /// Parses the parameters. Without a location parameter, the caller's inferred location is used.
    ///
    /// # Errors
    /// `invalid-query` with the parameter's name.
    pub fn from_params(app: &App, params: &SearchParams, location: &CallerLocation) -> Result<Self, Problem> {
        let SearchParams { place, zip, city, near, .. } = params.clone();
        Self::parse(app, params, &LocationParams { place, zip, zipcode: None, city, near }, location)
    }

    /// Like [`from_params`](Self::from_params), with the location parameters in `named`.
    pub fn parse(
        app: &App,
        params: &SearchParams,
        named: &LocationParams,
        location: &CallerLocation,
    ) -> Result<Self, Problem> {
        let now = Timestamp::now();
        let mut query = Query::new(non_empty_param(&params.q).unwrap_or_default(), now);
        query.country = location.country;
        query.limit = parse_limit(params)?;
        query.sort = parse_sort(params)?;
        query.facets = parse_bool("facets", &params.facets)?;
        query.cursor = non_empty_param(&params.cursor).map(str::to_owned);

        let radius_km = non_empty_param(&params.radius_km).map(str::parse::<f64>).transpose();
        let radius_km = radius_km
            .map_err(|_no_number| invalid_param("radius_km", "enter a distance in kilometers, such as 40"))?;
        let (place, located) = resolve_location(app, named, location, radius_km)?;
        let country = match located.as_ref().filter(|_| named.place().is_some()) {
            Some(located) => Some(located.place.country),
            None => location.country.filter(|country| app.finder.index().countries().contains(country)),
        };
        query.currency = parse_currency(params, country)?;
        query.currency_by_place = non_empty_param(&params.currency).is_none();
        query.radius_km = radius_km;
        let filters = &mut query.filters;
        filters.place.clone_from(&place);
        for word in split_comma_list(&params.kind) {
            // An event's kind can have a second spelling.
            let kind = Kind::from_word(word.parse::<EventKind>().map_or(word, |kind| kind.word()));
            let words: Vec<_> = Kind::ALL.iter().map(|kind| kind.word()).collect();
            let kind =
                kind.ok_or_else(|| invalid_param("kind", &format!("use one of: {}", words.join(" "))))?;
            filters.kinds.insert(kind);
        }
        filters.genres = split_comma_list(&params.genre).map(str::to_owned).collect();
        filters.language = non_empty_param(&params.language).map(str::to_owned);
        filters.price_max = parse_max_price(params, query.currency)?;
        for word in split_comma_list(&params.accessibility) {
            filters.accessibility = filters.accessibility.with(parse_accessibility(word)?);
        }

        let middle = parse_near(&named.near)?.or_else(|| located.as_ref()?.place.point);
        // With an explicit location the response is shared between callers, so ignore the caller's own
        // location.
        query.near = if place.is_some() { middle } else { location.point };
        let middle = middle.or(query.near);
        let zone = located.as_ref().and_then(|located| TimeZone::get(located.place.zone.as_ref()?).ok());
        query.zone = zone.unwrap_or_else(|| app.finder.time_zone_near(middle));
        let (from, first_day) = parse_time_bound("from", &params.from)?;
        let (to, last_day) = parse_time_bound("to", &params.to)?;
        query.filters.from = from;
        query.filters.to = to;
        let around = located.filter(|_| matches!(place, Some(LocationConstraint::Point { .. })));
        Ok(Self {
            query,
            place: around
                .and_then(|located| ExtractedPlace::new(&located, radius_km.unwrap_or(RADIUS_KM_DEFAULT))),
            wants_free: parse_bool("available", &params.available)?,
            is_shared: place.is_some() || !location.is_own,
            first_day,
            last_day,
            audience: None,
            time_of_day: None,
            is_location_guessed: place.is_none() && !location.is_own,
            uses_prices_left: false,
            language: None,
        })
    }

    /// Sets the `audience` and `time_of_day` parameters. An empty text sets none.
    ///
    /// # Errors
    /// `invalid-query` with the parameter's name.
    pub fn with_conditions(mut self, audience: &str, time_of_day: &str) -> Result<Self, Problem> {
        if !audience.trim().is_empty() {
            let hint =
                "use children, adults, adults-only, an age such as age-5, or a rating such as rated-16";
            self.audience =
                Some(Audience::from_word(audience.trim()).ok_or_else(|| invalid_param("audience", hint))?);
        }
        if !time_of_day.trim().is_empty() {
            let hint = "enter a range such as 18:00-20:30, 21:00- or -16:59";
            self.time_of_day =
                Some(TimeOfDay::parse(time_of_day.trim()).ok_or_else(|| invalid_param("time_of_day", hint))?);
        }
        Ok(self)
    }

    /// Applies a maximum price and the order by price to the tickets that are left, as pages do.
    #[must_use]
    pub const fn with_prices_left(mut self) -> Self {
        self.uses_prices_left = true;
        self
    }

    /// Reads the text in the language with this BCP 47 tag, unless its words show another.
    #[must_use]
    pub fn in_language(mut self, tag: &str) -> Self {
        self.language = QueryLanguage::from_tag(tag);
        self
    }

    /// Sets the maximum price from user input such as `19,50` or `£20`.
    ///
    /// # Errors
    /// `invalid-query` if the text is not an amount.
    pub fn with_max_price(mut self, typed: &str) -> Result<Self, Problem> {
        if !typed.trim().is_empty() {
            let most = parse_amount(typed, self.query.currency);
            self.query.filters.price_max =
                Some(most.ok_or_else(|| invalid_param("price_max", "enter an amount such as 50 or 49.50"))?);
        }
        Ok(self)
    }
}

/// Returns the search's location filter. If the request gave a place name or postal code, also returns the
/// location that it resolved to.
fn resolve_location(
    app: &App,
    named: &LocationParams,
    location: &CallerLocation,
    radius_km: Option<f64>,
) -> Result<(Option<LocationConstraint>, Option<ResolvedPlace>), Problem> {
    if named.has_several() {
        return Err(invalid_param("near", "use only one of place, zip, city and near"));
    }
    // Clients of this parameter rely on `invalid-query`. Everywhere else, such a text is an `unknown-zip`.
    if non_empty_param(&named.zip).is_some_and(|zip| !zip.contains(char::is_numeric)) {
        return Err(invalid_param("zip", "enter a postal code, such as 94612 or SW7 2AP"));
    }
    let resolver = PlaceResolver { country: location.country, near: None };
    let located = match named.resolve(resolver, app.finder.index())? {
        None => return Ok((None, None)),
        Some(RequestedLocation::Point(point)) => {
            return Ok((Some(LocationConstraint::Point { point, radius_km }), None));
        }
        Some(RequestedLocation::City(name, city)) => {
            return Ok((Some(LocationConstraint::City(name.to_owned())), city));
        }
        Some(RequestedLocation::Around(located)) => located,
    };
    let found = &located.place;
    let place = match found.point {
        Some(point) => LocationConstraint::Point { point, radius_km },
        None if found.source == LocalitySource::Venues => {
            LocationConstraint::City(format!("{}, {}", found.city, found.country))
        }
        None => {
            return Err(invalid_param(
                if named.zip().is_some() { "zip" } else { "place" },
                &format!("the postal code {} has no known location", found.code),
            ));
        }
    };
    Ok((Some(place), Some(located)))
}

/// Parses the coordinates in the `near` parameter.
///
/// # Errors
/// `invalid-query` if they are malformed.
pub fn parse_near(text: &Option<String>) -> Result<Option<Point>, Problem> {
    non_empty_param(text).map(|text| parse_point("near", text)).transpose()
}

fn split_comma_list(text: &Option<String>) -> impl Iterator<Item = &str> {
    non_empty_param(text).unwrap_or_default().split(',').map(str::trim).filter(|word| !word.is_empty())
}

fn parse_accessibility(word: &str) -> Result<Accessibility, Problem> {
    if word == "wheelchair" {
        return Ok(Accessibility::WHEELCHAIR);
    }
    let words = Aid::ALL.iter().map(|aid| aid.word()).collect::<Vec<_>>().join(" ");
    let aid = word.parse().map_err(|_unknown| {
        invalid_param("accessibility", &format!("use a comma-separated list of: wheelchair {words}"))
    })?;
    Ok(accessibility_flag_for(aid))
}

/// Formats features like the `accessibility` parameter. Returns `None` for the empty set.
pub(super) fn format_accessibility(features: Accessibility) -> Option<String> {
    let wheelchair = features.has(Accessibility::WHEELCHAIR).then_some("wheelchair");
    let aids =
        Aid::ALL.iter().filter(|aid| features.has(accessibility_flag_for(**aid))).map(|aid| aid.word());
    let words: Vec<&str> = wheelchair.into_iter().chain(aids).collect();
    (!words.is_empty()).then(|| words.join(","))
}

fn parse_bool(parameter: &str, text: &Option<String>) -> Result<bool, Problem> {
    match non_empty_param(text) {
        None | Some("false" | "0") => Ok(false),
        Some("true" | "1" | "on") => Ok(true),
        Some(_other) => Err(invalid_param(parameter, "use true or false")),
    }
}

fn parse_limit(params: &SearchParams) -> Result<usize, Problem> {
    let Some(text) = non_empty_param(&params.limit) else { return Ok(DEFAULT_PAGE_SIZE) };
    let limit = text.parse().ok().filter(|limit| (1..=PAGE_SIZE_MAX).contains(limit));
    limit.ok_or_else(|| invalid_param("limit", &format!("enter a number from 1 to {PAGE_SIZE_MAX}")))
}

fn parse_sort(params: &SearchParams) -> Result<Sort, Problem> {
    Ok(match non_empty_param(&params.sort) {
        None | Some("relevance") => Sort::Relevance,
        Some("date") => Sort::Date,
        Some("distance") => Sort::Distance,
        Some("price") => Sort::Price,
        Some("rating") => Sort::Rating,
        Some(_other) => return Err(invalid_param("sort", "use relevance, date, distance, price or rating")),
    })
}

fn parse_currency(params: &SearchParams, country: Option<Country>) -> Result<Currency, Problem> {
    let Some(code) = non_empty_param(&params.currency) else {
        return Ok(country.and_then(Country::currency).unwrap_or(Currency::USD));
    };
    Currency::new(code)
        .ok_or_else(|| invalid_param("currency", "enter a three-letter currency code, such as USD"))
}

/// Parses `price_max`, an amount in major units such as `50`, `49.50`, `19,50` or `$25`.
fn parse_max_price(params: &SearchParams, currency: Currency) -> Result<Option<Money>, Problem> {
    let Some(text) = non_empty_param(&params.price_max) else { return Ok(None) };
    let minor = parse_amount_with_code(text, currency.code())
        .map_err(|wrong| invalid_param("price_max", &wrong.to_string()))?;
    Ok(Some(Money { currency, minor: minor.unsigned_abs() }))
}

/// Parses a parameter that is either a timestamp or a day at the venue.
fn parse_time_bound(
    parameter: &str,
    text: &Option<String>,
) -> Result<(Option<Timestamp>, Option<Date>), Problem> {
    Ok(match parse_time_param(parameter, text)? {
        None => (None, None),
        Some(TimeBound::Instant(ms)) => (Some(timestamp_from_ms(ms).unwrap_or(Timestamp::MAX)), None),
        Some(TimeBound::Day(day)) => (None, Some(day)),
    })
}
