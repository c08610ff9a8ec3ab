//! JSON response types for search and suggestions.

use std::collections::BTreeMap;

use jiff::tz::TimeZone;
use marquee_formats::timestamps::{format_local_time, format_timestamp};
use marquee_http::App;
use marquee_ledger::{EventId, VenueId};
use marquee_search::document::{Currency, EntityClass, Kind, PriceRange};
use marquee_search::places::Point;
use marquee_search::query::{
    Facets, Hit, MatchStrictness, PriceBand, QueryInterpretation, Results, SearchOutcome, TextWithHighlights,
};
use marquee_search::suggest::{Suggestion, SuggestionTarget};
use marquee_services::organizations::storefronts::Shop;
use marquee_services::search::availability::PerformanceFilter;
use marquee_services::search::help::ARTICLES;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Performance;
use serde::Serialize;
use utoipa::ToSchema;

use crate::catalog::availability::AvailabilityBody;
use crate::catalog::reviews::RatingBody;
use crate::references::VenueReference;

/// A page of results.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SearchResults)]
pub struct SearchResultsBody {
    /// The results, best first.
    pub items: Vec<SearchHitBody>,
    /// Total number of results across all pages.
    pub total: usize,
    /// The filters parsed from the search text.
    pub understood: ParsedQueryBody,
    /// A suggested spelling correction.
    pub did_you_mean: Option<String>,
    /// Result counts by facet.
    pub facets: Option<FacetsBody>,
    /// The cursor of the next page.
    pub next: Option<String>,
}

/// A page of results.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SearchResults)]
pub struct SearchOutcomeBody {
    /// The matches of the whole query.
    #[serde(flatten)]
    #[schema(inline)]
    pub results: SearchResultsBody,
    /// If the search has a location, date, time or audience and its words match nothing: up to `limit` other events that
    /// meet its conditions. `items` is then empty.
    pub alternatives: Vec<SearchHitBody>,
    /// The conditions beyond `understood`.
    pub conditions: ConditionsBody,
}

/// Further conditions of a search, and those that it could not apply.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SearchConditions)]
pub struct ConditionsBody {
    /// The audience from the text or the parameter, in the parameter's format.
    #[schema(example = "children")]
    pub audience: Option<String>,
    /// The start times from the text or the parameter, in the parameter's format.
    #[schema(example = "21:00-05:59")]
    pub time_of_day: Option<String>,
    /// The accessibility features that the text asks for, in the format of the `accessibility` parameter.
    #[schema(example = "wheelchair")]
    pub accessibility: Option<String>,
    /// Whether the text excludes sold-out performances.
    pub available: bool,
    /// Whether the text has "near me" although the caller's location is unknown. The results are then from anywhere, so
    /// ask for a location.
    pub needs_location: bool,
    /// Set if nothing matched the whole query: `words` if the results have only some of its words, or `conditions` if the
    /// location, date, time or price in the text was searched as words. The audience always applies.
    #[schema(example = "words")]
    pub dropped: Option<&'static str>,
}

/// A search result.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Found)]
pub struct SearchHitBody {
    /// `event`, `venue`, `performer` or `help`.
    #[schema(example = "event")]
    pub class: &'static str,
    /// The specific kind, such as `concert` or `movie`.
    #[schema(example = "concert")]
    pub kind: &'static str,
    /// Id of the event or venue, or the performer's name.
    pub id: String,
    /// Path of the result's page.
    pub path: String,
    /// The title or name.
    pub title: HighlightedText,
    /// An excerpt from the description.
    pub snippet: Option<HighlightedText>,
    /// Names of the performers.
    pub performers: Vec<String>,
    /// Genres of the event.
    pub(crate) genres: Vec<String>,
    /// The earliest matching performance.
    pub performance: Option<MatchingPerformance>,
    /// The venue.
    pub venue: Option<VenueReference>,
    /// Distance from the searched location or from the caller, in kilometers.
    pub distance_km: Option<f64>,
    /// Price range.
    pub prices: Option<PriceRangeBody>,
    /// Aggregate rating.
    pub rating: Option<RatingBody>,
    /// Whether the organizer promotes the event. Label it as promoted wherever you list it.
    pub is_promoted: bool,
}

/// Text with the matching parts highlighted.
#[derive(Debug, Clone, Serialize, ToSchema)]
#[schema(as = Marked)]
pub struct HighlightedText {
    /// Plain text.
    pub text: String,
    /// Highlighted byte ranges, each as start (inclusive) and end (exclusive).
    #[schema(value_type = Vec<Vec<usize>>)]
    pub marks: Vec<[usize; 2]>,
}

/// A matching performance.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = FoundPerformance)]
pub struct MatchingPerformance {
    /// Unique id of the performance.
    pub id: String,
    /// Start time.
    pub(crate) starts_at: String,
    /// Start time in the venue's time zone.
    pub(crate) local_starts_at: String,
    /// Number of free seats, including those that the public cannot buy, as last reported by the venue's leader.
    pub free: Option<u32>,
    /// Total capacity.
    pub(crate) capacity: Option<u32>,
    /// The tickets that the public can buy.
    availability: AvailabilityBody,
    /// Start time in Unix milliseconds, for rendering pages.
    #[serde(skip)]
    pub starts_at_ms: u64,
}

/// A price range.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Prices)]
pub struct PriceRangeBody {
    /// Lowest price, in minor units.
    #[schema(example = 2500)]
    pub min: u64,
    /// Highest price, in minor units.
    #[schema(example = 9000)]
    pub max: u64,
    /// ISO 4217 code.
    #[schema(example = "USD")]
    pub currency: String,
}

/// The filters parsed from a search text.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Understood)]
pub struct ParsedQueryBody {
    /// The words that were searched for.
    pub text: String,
    /// The location given in `place`, `zip` or the text.
    pub place: Option<ParsedLocationBody>,
    /// Start of the time range, inclusive.
    pub from: Option<String>,
    /// End of the time range, exclusive.
    pub to: Option<String>,
    /// The time zone of `from` and `to`. Dates apply to each venue in its own zone; this is the first result's.
    pub zone: Option<String>,
    /// Maximum price.
    pub price_max: Option<PriceMaxBody>,
    /// An unknown postal code in the text, with the nearest existing codes.
    pub unknown_zip: Option<UnknownZipBody>,
}

/// A location recognized in the search.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = UnderstoodPlace)]
pub struct ParsedLocationBody {
    /// Display name, such as `Chicago, IL`.
    pub label: String,
    /// Latitude in degrees.
    pub(crate) lat: f64,
    /// Longitude in degrees.
    pub(crate) lon: f64,
    /// Search radius in kilometers.
    pub radius_km: f64,
    /// ISO 3166 country code; null for "near me".
    pub country: Option<String>,
    /// Whether only a prefix of the postal code was recognized.
    pub approximate: bool,
    /// Other locations with the same name or code, each usable as `place`.
    pub others: Vec<String>,
}

impl ParsedLocationBody {
    /// Returns the center of the search.
    #[must_use]
    pub fn point(&self) -> Option<Point> {
        Point::new(self.lat, self.lon)
    }
}

/// A maximum price.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PriceMax)]
pub struct PriceMaxBody {
    /// In minor units.
    pub amount: u64,
    /// ISO 4217 code.
    pub currency: String,
}

/// A postal code that does not exist.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = UnknownZip)]
pub struct UnknownZipBody {
    /// The unknown code.
    pub zip: String,
    /// Nearby postal codes that exist.
    pub near: Vec<String>,
}

/// Result counts by facet.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Facets)]
pub struct FacetsBody {
    /// By kind.
    pub kinds: BTreeMap<&'static str, usize>,
    /// By genre.
    pub(crate) genres: BTreeMap<String, usize>,
    /// By city.
    pub(crate) cities: BTreeMap<String, usize>,
    /// By language.
    pub(crate) languages: BTreeMap<String, usize>,
    /// By currency and lowest price: `free`, `under_25`, `under_50`, `under_100`, `from_100`.
    #[schema(value_type = std::collections::HashMap<String, std::collections::HashMap<String, usize>>)]
    pub(crate) prices: BTreeMap<String, BTreeMap<&'static str, usize>>,
}

/// Autocomplete suggestions.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Suggestions)]
pub struct SuggestionListBody {
    /// Up to ten suggestions, best first.
    pub(crate) items: Vec<SuggestionBody>,
}

/// An autocomplete suggestion.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Suggestion)]
pub(crate) struct SuggestionBody {
    /// The text to display.
    text: String,
    /// `movie`, `concert` …, `venue`, `performer`, `help`, `city` or `genre`.
    what: &'static str,
    /// Path of the suggestion's page.
    path: String,
}

impl SearchOutcomeBody {
    /// Adds current catalog data, and the shop's paths.
    pub(super) fn new(app: &App, shop: &Shop, outcome: SearchOutcome, filter: &PerformanceFilter) -> Self {
        let conditions = ConditionsBody::new(&outcome);
        let mut results = SearchResultsBody::with_filter(app, outcome.results, filter);
        let catalog = app.replica.catalog_cache().read();
        let mut alternatives: Vec<_> = outcome
            .alternatives
            .into_iter()
            .filter_map(|hit| SearchHitBody::new(app, &catalog, filter, hit))
            .collect();
        for item in results.items.iter_mut().chain(&mut alternatives) {
            if let Some(event) = item.id.parse().ok().and_then(|id| catalog.event(id)) {
                item.path = shop.event_path(&catalog, event);
            }
        }
        Self { results, alternatives, conditions }
    }
}

impl ConditionsBody {
    fn new(SearchOutcome { results, conditions, .. }: &SearchOutcome) -> Self {
        let has_events = results.hits.iter().any(|hit| hit.kind != Kind::Help);
        let dropped = if conditions.are_searched_as_words {
            Some("conditions")
        } else {
            (has_events && results.effort == MatchStrictness::Partial).then_some("words")
        };
        Self {
            audience: conditions.audience.map(|audience| audience.to_string()),
            time_of_day: conditions.time_of_day.map(|times| times.to_string()),
            accessibility: super::params::format_accessibility(conditions.accessibility),
            available: conditions.only_available,
            needs_location: conditions.needs_location,
            dropped,
        }
    }
}

impl SearchResultsBody {
    /// Adds current catalog data to the results of a search.
    #[must_use]
    pub fn new(app: &App, found: Results) -> Self {
        Self::with_filter(app, found, &PerformanceFilter::new(app))
    }

    fn with_filter(app: &App, mut found: Results, filter: &PerformanceFilter) -> Self {
        let zone = found.understood.zone.take().unwrap_or(TimeZone::UTC);
        let catalog = app.replica.catalog_cache().read();
        // Skip hits that were just deleted from the catalog but are still in the index.
        let items = found.hits.into_iter().filter_map(|hit| SearchHitBody::new(app, &catalog, filter, hit));
        Self {
            items: items.collect(),
            total: found.total,
            understood: ParsedQueryBody {
                zone: zone.iana_name().map(str::to_owned),
                ..found.understood.into()
            },
            did_you_mean: found.did_you_mean,
            facets: found.facets.map(FacetsBody::from),
            next: found.next,
        }
    }
}

impl SearchHitBody {
    fn new(app: &App, catalog: &CatalogIndex, filter: &PerformanceFilter, hit: Hit) -> Option<Self> {
        let id = hit.key.id;
        let mut venue = None;
        let mut performance = None;
        let mut rating = None;
        let mut is_promoted = false;
        let (class, id, path) = match hit.key.class {
            EntityClass::Event => {
                let event = catalog.listed_event(EventId(id))?;
                venue = catalog.venue(VenueId(hit.key.at)).map(|venue| VenueReference::new(venue));
                let shown = hit.next_start.and_then(|start| filter.find(catalog, hit.key, start));
                performance = shown.map(|shown| MatchingPerformance::new(app, catalog, shown));
                rating = Some(RatingBody::for_event(catalog, event.id)).filter(|rating| rating.count > 0);
                is_promoted = event.showcase.is_promoted;
                ("event", event.id.to_string(), format!("/events/{}", event.id))
            }
            EntityClass::Venue => {
                let found = catalog.listed_venue(VenueId(id))?;
                venue = Some(VenueReference::new(found));
                ("venue", found.id.to_string(), format!("/venues/{}", found.id))
            }
            EntityClass::Person => ("performer", hit.title.text.clone(), performer_path(&hit.title.text)),
            EntityClass::Help => {
                let article = ARTICLES.get(usize::try_from(id).ok()?)?;
                ("help", article.title.to_owned(), article.address.to_owned())
            }
        };
        Some(Self {
            class,
            kind: hit.kind.word(),
            id,
            path,
            title: hit.title.into(),
            snippet: hit.snippet.map(HighlightedText::from),
            performers: hit.people,
            genres: hit.genres,
            performance,
            venue,
            distance_km: hit.distance_km.map(|km| (km * 10.0).round() / 10.0),
            prices: hit.prices.map(PriceRangeBody::from),
            rating,
            is_promoted,
        })
    }
}

impl MatchingPerformance {
    /// Describes a performance, with the availability that this node currently knows.
    pub fn new(app: &App, catalog: &CatalogIndex, shown: &Performance) -> Self {
        let availability = app.replica.context().spread.public_availability(shown, app.now_ms());
        let starts_at_ms = shown.schedule.starts_at_ms;
        Self {
            id: shown.id.to_string(),
            starts_at: format_timestamp(starts_at_ms),
            local_starts_at: format_local_time(starts_at_ms, &catalog.time_zone(shown.venue)),
            free: availability.totals().map(|totals| totals.free),
            capacity: availability.totals().map(|totals| totals.capacity),
            availability: AvailabilityBody::new(&availability, shown.sale.currency),
            starts_at_ms,
        }
    }
}

/// Returns the path of the search results page for `text`.
pub fn search_path(text: &str) -> String {
    let query = form_urlencoded::Serializer::new(String::new()).append_pair("q", text).finish();
    format!("/search?{query}")
}

/// Returns the path of a performer's page.
#[must_use]
pub fn performer_path(name: &str) -> String {
    // A literal plus sign is percent-encoded, so every remaining `+` was a space.
    let encoded: String = form_urlencoded::byte_serialize(name.as_bytes()).collect();
    format!("/people/{}", encoded.replace('+', "%20"))
}

impl From<TextWithHighlights> for HighlightedText {
    fn from(marked: TextWithHighlights) -> Self {
        let marks = marked.marks.into_iter().map(|range| [range.start, range.end]).collect();
        Self { text: marked.text, marks }
    }
}

impl From<PriceRange> for PriceRangeBody {
    fn from(prices: PriceRange) -> Self {
        Self { min: prices.min_minor, max: prices.max_minor, currency: prices.currency.code().to_owned() }
    }
}

impl From<QueryInterpretation> for ParsedQueryBody {
    fn from(understood: QueryInterpretation) -> Self {
        let place = understood.place.map(|place| ParsedLocationBody {
            label: place.label,
            lat: place.point.lat_deg(),
            lon: place.point.lon_deg(),
            radius_km: place.radius_km,
            country: place.country.map(|country| country.to_string()),
            approximate: place.is_approximate,
            others: place.others,
        });
        let price_max = understood
            .price_max
            .map(|money| PriceMaxBody { amount: money.minor, currency: money.currency.code().to_owned() });
        let unknown_zip = understood.unknown_zip.map(|unknown| UnknownZipBody {
            zip: unknown.zip.to_string(),
            near: unknown.near.iter().map(ToString::to_string).collect(),
        });
        Self {
            text: understood.text,
            place,
            from: understood.dates.map(|(from, _to)| from.to_string()),
            to: understood.dates.map(|(_from, to)| to.to_string()),
            zone: None,
            price_max,
            unknown_zip,
        }
    }
}

impl From<Facets> for FacetsBody {
    fn from(facets: Facets) -> Self {
        let band = |band| match band {
            PriceBand::Free => "free",
            PriceBand::Under25 => "under_25",
            PriceBand::Under50 => "under_50",
            PriceBand::Under100 => "under_100",
            PriceBand::From100 => "from_100",
        };
        let mut prices: BTreeMap<String, BTreeMap<&'static str, usize>> = BTreeMap::new();
        for ((currency, of), count) in facets.prices {
            let currency: Currency = currency;
            prices.entry(currency.code().to_owned()).or_default().insert(band(of), count);
        }
        Self {
            kinds: facets.kinds.into_iter().map(|(kind, count)| (kind.word(), count)).collect(),
            genres: facets.genres,
            cities: facets.cities,
            languages: facets.languages,
            prices,
        }
    }
}

impl SuggestionListBody {
    /// Adds the path of its page in `shop` to each suggestion, and keeps their order.
    pub fn new(catalog: &CatalogIndex, shop: &Shop, found: Vec<Suggestion>) -> Self {
        Self {
            items: found
                .into_iter()
                .map(|suggestion| SuggestionBody::new(catalog, shop, suggestion))
                .collect(),
        }
    }
}

impl SuggestionBody {
    fn new(catalog: &CatalogIndex, shop: &Shop, Suggestion { text, what }: Suggestion) -> Self {
        let search = search_path(&text);
        let (what, path) = match what {
            SuggestionTarget::City => ("city", search),
            SuggestionTarget::Genre => ("genre", search),
            SuggestionTarget::Named(kind, key) => {
                let path = match key.class {
                    EntityClass::Event => {
                        catalog.event(EventId(key.id)).map_or(search, |event| shop.event_path(catalog, event))
                    }
                    EntityClass::Venue => format!("/venues/{}", VenueId(key.id)),
                    EntityClass::Person => performer_path(&text),
                    EntityClass::Help => usize::try_from(key.id)
                        .ok()
                        .and_then(|number| ARTICLES.get(number))
                        .map_or(search, |article| article.address.to_owned()),
                };
                let word = if kind == Kind::Person { "performer" } else { kind.word() };
                (word, path)
            }
        };
        Self { text, what, path }
    }
}
