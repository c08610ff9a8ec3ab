//! Query and result types.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;

pub use crate::audience::Audience;
pub use crate::constraints::{Money, QueryLanguage, parse_amount};
use crate::document::{Accessibility, Currency, DocumentKey, Kind, PriceRange, VenueLocation};
use crate::places::{Country, Locality, LocalitySource, Point, ResolvedPlace, UnknownZip, Zip};
use crate::text::QueryTooLong;
pub use crate::time_of_day::TimeOfDay;
pub use crate::venue_days::VenueZones;

/// Maximum number of results per page.
pub const PAGE_SIZE_MAX: usize = 100;

/// Default search radius, about 25 miles.
pub const RADIUS_KM_DEFAULT: f64 = 40.0;

/// Maximum search radius: half the Earth's circumference.
pub const RADIUS_KM_MAX: f64 = 20_040.0;

/// A search request.
#[derive(Debug, Clone)]
pub struct Query {
    /// The user's input. Empty matches everything.
    pub text: String,
    /// Whether to extract locations, dates and prices from the text. Otherwise they are plain words.
    pub understand: bool,
    /// Reference time for words such as "tonight". Earlier starts are excluded unless `filters.from` is
    /// earlier.
    pub now: Timestamp,
    /// Time zone for words such as "tonight", at venues that are not in [`Scope::zones`].
    pub zone: TimeZone,
    /// The user's location. Nearer results rank higher, and distances are measured from here.
    pub near: Option<Point>,
    /// Currency of an amount that has no symbol.
    pub currency: Currency,
    /// Whether a location in the text replaces `currency` with its local currency.
    pub currency_by_place: bool,
    /// The user's country. It disambiguates postal codes and dates such as `4/6`.
    pub country: Option<Country>,
    /// Radius around a location in the text. Defaults to [`RADIUS_KM_DEFAULT`].
    pub radius_km: Option<f64>,
    /// Explicit filters. They override constraints extracted from the text.
    pub filters: Filters,
    /// The order of the results.
    pub sort: Sort,
    /// Whether to compute facet counts.
    pub facets: bool,
    /// Page size, up to [`PAGE_SIZE_MAX`].
    pub limit: usize,
    /// Pagination cursor: [`Results::next`] from the same query.
    pub cursor: Option<String>,
}

impl Query {
    /// Creates a query with no filters.
    #[must_use]
    pub fn new(text: impl Into<String>, now: Timestamp) -> Self {
        Self {
            text: text.into(),
            understand: true,
            now,
            zone: TimeZone::UTC,
            near: None,
            currency: Currency::USD,
            currency_by_place: true,
            country: None,
            radius_km: None,
            filters: Filters::default(),
            sort: Sort::Relevance,
            facets: false,
            limit: 20,
            cursor: None,
        }
    }
}

/// The events, venues and days that a [`Query`] applies to.
#[derive(Debug, Clone, Default)]
pub struct Scope {
    /// The ids of the only events to match, count and rank. `None` searches everything.
    pub events: Option<Vec<u128>>,
    /// Dates apply to each of these venues in its own time zone.
    pub zones: Arc<VenueZones>,
    /// The first day at the venue. It overrides [`Filters::from`].
    pub first_day: Option<Date>,
    /// The last day at the venue, inclusive. It overrides [`Filters::to`].
    pub last_day: Option<Date>,
    /// The audience that events must suit. It overrides one in the text.
    pub audience: Option<Audience>,
    /// The start times at the venue. They override those in the text.
    pub time_of_day: Option<TimeOfDay>,
    /// Whether [`Query::near`] is only a guess, which must not answer "near me".
    pub is_near_guessed: bool,
    /// The language of the text, unless its words show another.
    pub language: Option<QueryLanguage>,
}

/// Conditions that every result must meet. Empty or `None` fields are ignored.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Filters {
    /// Matches any of these kinds.
    pub kinds: BTreeSet<Kind>,
    /// Matches any of these genres, ignoring case and accents.
    pub genres: Vec<String>,
    /// Earliest start time, inclusive.
    pub from: Option<Timestamp>,
    /// Latest start time, exclusive.
    pub to: Option<Timestamp>,
    /// Maximum price of the cheapest ticket. Prices in other currencies do not match unless they are 0.
    pub price_max: Option<Money>,
    /// Language. Only the primary subtag is compared, so `pt` matches `pt-BR`.
    pub language: Option<String>,
    /// Accessibility features, all of which are required.
    pub accessibility: Accessibility,
    /// Location of the venue.
    pub place: Option<LocationConstraint>,
    /// Id of the venue.
    pub venue: Option<u128>,
}

/// A location filter.
#[derive(Debug, Clone, PartialEq)]
pub enum LocationConstraint {
    /// Within a radius of a ZIP code.
    Zip {
        /// The ZIP code.
        zip: Zip,
        /// The radius. Defaults to [`RADIUS_KM_DEFAULT`].
        radius_km: Option<f64>,
    },
    /// In a city, as named by its venues: `Chicago` or `Portland, ME`.
    City(String),
    /// Within a radius of a point.
    Point {
        /// The center.
        point: Point,
        /// The radius. Defaults to [`RADIUS_KM_DEFAULT`].
        radius_km: Option<f64>,
    },
}

/// The order of results.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
#[repr(u8)]
pub enum Sort {
    /// By a combination of text score, popularity, start time and distance.
    #[default]
    Relevance = 1,
    /// Earliest first. Results without a start time come last.
    Date = 2,
    /// Nearest first. Results without a location come last.
    Distance = 3,
    /// Cheapest first, comparing minor units regardless of currency. Results without a price come last.
    Price = 4,
    /// Highest rating first.
    Rating = 5,
}

/// Error for an invalid query. Retrying does not help.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum Refusal {
    /// The text is too long.
    #[error(transparent)]
    Text(#[from] QueryTooLong),
    /// The filter's ZIP code does not exist.
    #[error(transparent)]
    UnknownZip(#[from] UnknownZip),
    /// The ZIP code has no coordinates, as for military post offices.
    #[error("the zip code {0} has no known location")]
    NowhereZip(Zip),
    /// The radius is out of range.
    #[error("the radius must be more than 0 and at most {RADIUS_KM_MAX} km")]
    Radius,
    /// The date range is empty or reversed.
    #[error("the end date must be after the start date")]
    Dates,
    /// The cursor is malformed or belongs to another query.
    #[error("the cursor does not belong to this query; start again without a cursor")]
    Cursor,
    /// Sorting by distance was requested without a location.
    #[error("sorting by distance requires a location")]
    SortWithoutPlace,
}

/// Error from a search.
#[derive(Debug, thiserror::Error)]
pub enum SearchError {
    /// The query is invalid.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The index failed and should be rebuilt.
    #[error("the search index failed")]
    Index(#[from] tantivy::TantivyError),
}

/// A page of results, or else something to offer instead.
#[derive(Debug, Clone, PartialEq)]
pub struct SearchOutcome {
    /// The matches of the whole query.
    pub results: Results,
    /// If the query has a location, date, time or audience and its words match nothing, up to one page of events that
    /// pass all filters.
    pub alternatives: Vec<Hit>,
    /// The rest of [`Results::understood`].
    pub conditions: Conditions,
}

/// The conditions of a search beyond its [`QueryInterpretation`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Conditions {
    /// The audience, from the text or the scope.
    pub audience: Option<Audience>,
    /// The start times, from the text or the scope.
    pub time_of_day: Option<TimeOfDay>,
    /// The accessibility features that the text asks for. The index knows only that some performance has them, so the
    /// caller also applies them with its availability check.
    pub accessibility: Accessibility,
    /// Whether the text excludes sold-out performances. The caller applies this with its availability check.
    pub only_available: bool,
    /// Whether the text asks for "near me" although the user's location is unknown. Results are then from anywhere.
    pub needs_location: bool,
    /// Whether nothing met the conditions in the text, so that their words were searched as text. An audience is never
    /// dropped in this way.
    pub are_searched_as_words: bool,
}

impl From<Results> for SearchOutcome {
    fn from(results: Results) -> Self {
        Self { results, alternatives: Vec::new(), conditions: Conditions::default() }
    }
}

/// A search response.
#[derive(Debug, Clone, PartialEq)]
pub struct Results {
    /// The results on this page.
    pub hits: Vec<Hit>,
    /// Total number of results across all pages.
    pub total: usize,
    /// Facet counts, if requested.
    pub facets: Option<Facets>,
    /// The interpretation of the query text.
    pub understood: QueryInterpretation,
    /// How much the query was relaxed to find results.
    pub effort: MatchStrictness,
    /// The query text with unknown words corrected.
    pub did_you_mean: Option<String>,
    /// The cursor of the next page, if there is one.
    pub next: Option<String>,
}

/// One search result. An event appears once, with its best matching venue.
#[derive(Debug, Clone, PartialEq)]
pub struct Hit {
    /// Key of the matching document.
    pub key: DocumentKey,
    /// Type of the result.
    pub kind: Kind,
    /// The title or name, with matches highlighted.
    pub title: TextWithHighlights,
    /// Names of the performers.
    pub people: Vec<String>,
    /// Genres of the event.
    pub genres: Vec<String>,
    /// Location, if any.
    pub place: Option<VenueLocation>,
    /// First matching start time.
    pub next_start: Option<Timestamp>,
    /// Distance from the searched location, or else from the user.
    pub distance_km: Option<f64>,
    /// Range of ticket prices.
    pub prices: Option<PriceRange>,
    /// The Bayesian mean of the user ratings, from 1 to 5.
    pub rating: f64,
    /// Relevance score. Comparable only within one response.
    pub score: f32,
    /// The excerpt of the description that matches the most query words.
    pub snippet: Option<TextWithHighlights>,
}

/// Text with highlighted ranges. It is plain text and must be escaped in HTML.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TextWithHighlights {
    /// The text.
    pub text: String,
    /// Byte ranges to highlight, sorted and non-overlapping.
    pub marks: Vec<Range<usize>>,
}

/// Result counts by attribute.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Facets {
    /// By kind.
    pub kinds: BTreeMap<Kind, usize>,
    /// By genre, in its original spelling.
    pub genres: BTreeMap<String, usize>,
    /// By city, such as `Chicago, IL`. An event counts in every city where it matches.
    pub cities: BTreeMap<String, usize>,
    /// By primary language subtag.
    pub languages: BTreeMap<String, usize>,
    /// By the price of the cheapest ticket.
    pub prices: BTreeMap<(Currency, PriceBand), usize>,
}

/// A range of prices, in major units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum PriceBand {
    /// Free of charge.
    Free,
    /// Less than 25.
    Under25,
    /// At least 25 and less than 50.
    Under50,
    /// At least 50 and less than 100.
    Under100,
    /// 100 or more.
    From100,
}

/// How much a query was relaxed to find results.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum MatchStrictness {
    /// All words match.
    Strict,
    /// Unknown words were treated as misspelled, and the last required word as a prefix.
    Tolerant,
    /// All words were treated as possibly misspelled.
    Fuzzy,
    /// Only some of the words match.
    Partial,
}

/// The interpretation of a query's text.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct QueryInterpretation {
    /// The words that remained for the full-text search.
    pub text: String,
    /// The extracted location.
    pub place: Option<ExtractedPlace>,
    /// The extracted time range. The end is exclusive.
    pub dates: Option<(Timestamp, Timestamp)>,
    /// The time zone of `dates`: that of the first result's venue, or else of the location. `None` means the query's.
    pub zone: Option<TimeZone>,
    /// The extracted maximum price.
    pub price_max: Option<Money>,
    /// Event kinds named in the text, whose results rank higher. If the text has no other words, they act as
    /// a filter.
    pub kinds: BTreeSet<Kind>,
    /// A ZIP code that does not exist, with similar ones that do. It was searched as a plain word.
    pub unknown_zip: Option<UnknownZip>,
}

/// A location extracted from the query text.
#[derive(Debug, Clone, PartialEq)]
pub struct ExtractedPlace {
    /// A label such as `Chicago, IL`. Empty for the user's own location.
    pub label: String,
    /// The center.
    pub point: Point,
    /// The search radius.
    pub radius_km: f64,
    /// `None` for the user's own location.
    pub country: Option<Country>,
    /// Whether only a prefix of the postal code was found.
    pub is_approximate: bool,
    /// Labels of other places with the same name or code.
    pub others: Vec<String>,
}

impl ExtractedPlace {
    /// Converts a resolved place. Returns `None` if it has no coordinates.
    #[must_use]
    pub fn new(ResolvedPlace { place, others }: &ResolvedPlace, radius_km: f64) -> Option<Self> {
        Some(Self {
            label: place.label(),
            point: place.point?,
            radius_km,
            country: Some(place.country),
            is_approximate: place.source == LocalitySource::Prefix,
            others: others.iter().map(Locality::label).collect(),
        })
    }
}
