//! Interprets a query as search words, a location, dates and other constraints.

use std::sync::Arc;

use jiff::Timestamp;
use jiff::civil::{Date, Time};
use jiff::tz::TimeZone;
use tantivy::TantivyError;
use tantivy::query::Query as TantivyQuery;

use crate::analysis::split_words;
use crate::audience::Audience;
use crate::bare_city::BareCity;
use crate::collector::{ExactFilters, GeoCircle, RankingParams};
use crate::constraints::{self, ConstraintSpan, LocaleContext, QueryConstraint, TimeRange};
use crate::document::Kind;
use crate::expand::document_frequency;
use crate::general_words::{could_be_name, is_function_word};
use crate::index::Snapshot;
use crate::named_kinds::{kind_mask, named_kind_mask};
use crate::names::{
    NamesInQuery, WholeName, drop_spans_in_names, drop_times_and_audiences_in_names, folded_words,
    genre_filter, is_genre, is_in_a_name, is_name,
};
use crate::namesakes::Namesake;
use crate::places::{self, CityName, Country, PlaceResolver, ResolvedPlace};
use crate::plan::any_tag_query;
use crate::query::{
    Conditions, ExtractedPlace, LocationConstraint, Query, QueryInterpretation, RADIUS_KM_DEFAULT,
    RADIUS_KM_MAX, Refusal, Scope, SearchError, Sort,
};
use crate::query_words::QueryWords;
use crate::schema::{encode_language, tag};
use crate::scope::any_event_query;
use crate::text::{self, QueryChunk};
use crate::time_of_day::TimeOfDay;
use crate::venue_days::{ClockFilter, StartFilter, StartWindow};
use crate::venue_locations::{IndexGazetteer, grid_cell_tags};
use crate::{compounds, misspelled_conditions};

/// An interpreted query, ready to run.
pub(crate) struct InterpretedQuery {
    pub(crate) words: QueryWords,
    pub(crate) tags: Vec<Box<dyn TantivyQuery>>,
    /// Filters that follow from the words, and therefore do not apply to alternatives.
    pub(crate) name_filters: Vec<Box<dyn TantivyQuery>>,
    pub(crate) exact: ExactFilters,
    pub(crate) order: RankingParams,
    pub(crate) understood: QueryInterpretation,
    pub(crate) conditions: Conditions,
    /// Whether a condition was extracted from the text.
    pub(crate) has_understood: bool,
    /// The folded words of the extracted dates, times and prices, without function words.
    pub(crate) condition_words: Vec<String>,
    /// Set if the words of a condition are also a whole name.
    pub(crate) namesake: Option<Namesake>,
    /// Set if the location is a city name without a preposition.
    pub(crate) bare_city: Option<BareCity>,
}

impl InterpretedQuery {
    /// Beside other conditions, a genre or a kind is one too: "horror movies after 9pm".
    fn enforce_genres_and_kinds(&mut self, snapshot: &Snapshot) -> Result<(), TantivyError> {
        for term in &self.words.required {
            let text = term.text();
            if is_genre(snapshot, &text)? {
                self.words.genres.push(text);
            }
        }
        if let Some(genre) = self.words.only_genre() {
            self.name_filters.push(genre_filter(&snapshot.fields, genre));
        }
        if self.exact.kinds == 0 {
            self.exact.kinds = named_kind_mask(snapshot, &self.words)?;
        }
        Ok(())
    }

    /// Reports the dates of the text as they apply to one venue, so that they agree with its result.
    pub(crate) fn report_dates_at(&mut self, venue: u128) {
        let Some(zone) = self.exact.starts.zone_at(venue) else { return };
        self.understood.zone = Some(zone.clone());
        if self.understood.dates.is_some() {
            let window = self.exact.starts.window_at(|| venue);
            self.understood.dates =
                Timestamp::from_second(window.from).ok().zip(Timestamp::from_second(window.to).ok());
        }
    }
}

/// The constraints to extract from the text of a query.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Extraction {
    /// The text is plain words.
    Nothing,
    /// The text is plain words, except for its audience.
    Audience,
    /// Dates, times, audiences, prices, event kinds, and locations that are marked as such.
    Explicit,
    /// Like `Explicit`, except in the chunks from `start` to before `end`, which are a name.
    OutsideName { start: usize, end: usize },
    /// Also a [`BareCity`].
    WithBareCity,
}

/// Interprets a query at time `now`.
pub(crate) fn interpret_query(
    snapshot: &Snapshot,
    query: &Query,
    scope: &Scope,
    now: Timestamp,
    extraction: Extraction,
) -> Result<InterpretedQuery, SearchError> {
    let is_indexed = |word: &str| document_frequency(snapshot, word).is_ok_and(|count| count > 0);
    let mut chunks = text::parse_keeping_symbols(&query.text, is_indexed).map_err(Refusal::from)?;
    if let [signs] = &chunks[..]
        && !signs.raw.contains(char::is_alphanumeric)
        && document_frequency(snapshot, &signs.words.concat())? == 0
    {
        // Symbols are searched only if they are an indexed name. Otherwise, as for "*", match everything.
        chunks.clear();
    }
    if extraction != Extraction::Nothing {
        match constraints::detect_language(&chunks, scope.language) {
            Some(language) => chunks = constraints::add_glosses(&chunks, language),
            // In French, "montage" is no misspelled "Montag".
            None => misspelled_conditions::correct(&mut chunks, &is_indexed),
        }
        chunks =
            compounds::regroup(&chunks, &is_indexed, &|words| is_in_a_name(snapshot, words).unwrap_or(false));
    }
    let mut asking = QueryInterpreter {
        snapshot,
        query,
        scope,
        understood: QueryInterpretation::default(),
        dates: None,
        area: None,
        located: None,
        bare_city: None,
        conditions: Conditions {
            audience: scope.audience,
            time_of_day: scope.time_of_day,
            ..Conditions::default()
        },
        times: scope.time_of_day,
        names: NamesInQuery::default(),
    };
    let readings = match extraction {
        Extraction::Nothing => Vec::new(),
        Extraction::Audience
        | Extraction::Explicit
        | Extraction::OutsideName { .. }
        | Extraction::WithBareCity => asking.extract_constraints(now, &chunks, extraction)?,
    };
    let namesake = asking.find_namesake(&readings)?;
    let condition_words = condition_words(&chunks, &readings);
    let mut taken = vec![None; chunks.len()];
    let mut has_understood = false;
    for reading in readings {
        match asking.apply_constraint(&reading.meaning)? {
            ConstraintEffect::Said => {
                has_understood = true;
                taken[reading.chunks].fill(Some(None));
            }
            ConstraintEffect::Kind(kind) => taken[reading.chunks].fill(Some(Some(kind))),
            ConstraintEffect::Words => {}
        }
    }
    let words: Vec<(QueryChunk, Option<Kind>)> = chunks
        .into_iter()
        .zip(taken)
        .filter_map(|(chunk, taken)| match taken {
            None => Some((chunk, None)),
            Some(Some(kind)) => Some((chunk, Some(kind))),
            Some(None) => None,
        })
        .collect();
    asking.understood.text = words.iter().map(|(chunk, _)| chunk.raw.as_str()).collect::<Vec<_>>().join(" ");
    let mut words = QueryWords::new(&words);
    if words.required.is_empty() && could_be_name(&words.all) && is_name(snapshot, &words.all.join(" "))? {
        words.require(|_word| true);
    }
    let mut interpreted =
        InterpretedQuery { condition_words, namesake, ..asking.finish(words, now, has_understood)? };
    if has_understood || scope.audience.is_some() || scope.time_of_day.is_some() {
        interpreted.enforce_genres_and_kinds(snapshot)?;
    }
    if let Some(events) = &scope.events {
        interpreted.tags.push(any_event_query(&snapshot.fields, events));
        if let Some(city) = &mut interpreted.bare_city {
            city.tags.push(any_event_query(&snapshot.fields, events));
        }
    }
    Ok(interpreted)
}

fn condition_words(chunks: &[QueryChunk], spans: &[ConstraintSpan]) -> Vec<String> {
    let is_condition = |span: &&ConstraintSpan| {
        !span.meaning.is_location()
            && !matches!(span.meaning, QueryConstraint::Kind(_) | QueryConstraint::Audience(_))
    };
    let words = spans.iter().filter(is_condition).flat_map(|span| folded_words(&chunks[span.chunks.clone()]));
    words.filter(|word| !is_function_word(word)).collect()
}

/// The effect that an extracted constraint has on the query.
enum ConstraintEffect {
    /// The constraint is applied, and its words are removed from the query text.
    Said,
    /// The words name an event kind, and stay in the query text.
    Kind(Kind),
    /// The constraint cannot be applied, so its words are searched as plain text.
    Words,
}

/// State of a query during interpretation.
struct QueryInterpreter<'a> {
    snapshot: &'a Snapshot,
    query: &'a Query,
    scope: &'a Scope,
    understood: QueryInterpretation,
    /// The dates named in the text.
    dates: Option<StartFilter>,
    area: Option<GeoCircle>,
    /// The location named in the text.
    located: Option<ResolvedPlace>,
    bare_city: Option<BareCity>,
    conditions: Conditions,
    /// The times to filter by. Unlike `conditions`, this omits a part of the day that `dates` already enforces.
    times: Option<TimeOfDay>,
    names: NamesInQuery,
}

impl QueryInterpreter<'_> {
    fn place_resolver(&self) -> PlaceResolver {
        PlaceResolver { country: self.query.country, near: self.query.near }
    }

    /// Extracts the constraints from the query text. If the text names a location,
    /// dates use its time zone and amounts use its currency.
    fn extract_constraints(
        &mut self,
        now: Timestamp,
        chunks: &[QueryChunk],
        extraction: Extraction,
    ) -> Result<Vec<ConstraintSpan>, TantivyError> {
        let snapshot = self.snapshot;
        let query = self.query;
        let reader = self.place_resolver();
        let mut habits = LocaleContext {
            now: now.to_zoned_datetime(query.zone.clone()),
            currency: query.currency,
            is_day_first: query.country.is_some_and(|country| country != Country::US),
        };
        // An invalid radius is rejected later, where it is applied.
        let radius_km = validate_radius(query.radius_km).unwrap_or(RADIUS_KM_DEFAULT);
        let gazetteer = IndexGazetteer { snapshot, reader, radius_km };
        let mut all = constraints::parse_constraints(chunks, &habits, &gazetteer);
        self.names = drop_times_and_audiences_in_names(snapshot, chunks, &mut all)?;
        let mut readings = drop_spans_in_names(snapshot, chunks, &all)?;
        readings.retain(|reading| match extraction {
            Extraction::Audience => matches!(reading.meaning, QueryConstraint::Audience(_)),
            Extraction::OutsideName { start, end } => {
                reading.chunks.end <= start || end <= reading.chunks.start
            }
            Extraction::Nothing | Extraction::Explicit | Extraction::WithBareCity => true,
        });
        constraints::add_leading_words(chunks, &mut readings);
        self.combine_times(&readings);
        // A span is dropped if it is part of a name, as in "Chicago Tonight".
        if extraction == Extraction::WithBareCity && readings.len() == all.len() {
            self.bare_city = BareCity::find(&gazetteer, chunks, &readings)?;
            readings.extend(self.bare_city.as_ref().map(BareCity::to_span));
        }
        self.located = readings.iter().find_map(|reading| match &reading.meaning {
            QueryConstraint::Code(text) => reader.resolve_postal_code(text, snapshot).ok(),
            QueryConstraint::City { name, region: None } => reader.resolve_city(name, snapshot),
            QueryConstraint::City { name, region: Some(region) } => {
                reader.resolve_city(&format!("{name},{region}"), snapshot)
            }
            QueryConstraint::UnknownZip(_)
            | QueryConstraint::NearMe
            | QueryConstraint::Days(_)
            | QueryConstraint::Time(_)
            | QueryConstraint::Audience(_)
            | QueryConstraint::Access(_)
            | QueryConstraint::Available
            | QueryConstraint::PriceMax(_)
            | QueryConstraint::Kind(_) => None,
        });
        if let (Some(ResolvedPlace { place, .. }), None) = (&self.located, &query.filters.place) {
            self.understood.zone = place.zone.as_ref().and_then(|zone| TimeZone::get(zone).ok());
            habits.now = now.to_zoned_datetime(self.understood.zone.as_ref().unwrap_or(&query.zone).clone());
            habits.currency =
                place.country.currency().filter(|_| query.currency_by_place).unwrap_or(query.currency);
            constraints::reparse_dates_and_prices(chunks, &habits, &mut readings);
        }
        self.dates = readings.iter_mut().find_map(|reading| {
            let QueryConstraint::Days(dates) = reading.meaning else { return None };
            let adjusted = |dates: TimeRange, zone: &TimeZone| TimeRange {
                from: if dates.from == now { now } else { self.day_boundary(dates.from, zone) },
                to: self.day_boundary(dates.to, zone),
                ..dates
            };
            let default = adjusted(dates, habits.now.time_zone());
            reading.meaning = QueryConstraint::Days(default);
            Some(StartFilter::per_zone(StartWindow::of_dates(default, now), &self.scope.zones, |zone| {
                let local = LocaleContext { now: now.to_zoned_datetime(zone.clone()), ..habits };
                let there = constraints::parse_dates_at(chunks, reading.chunks.start, &local);
                StartWindow::of_dates(there.map_or(default, |there| adjusted(there, zone)), now)
            }))
        });
        Ok(readings)
    }

    /// Combines the times in the text, as in "tonight before 9", unless the scope has its own.
    fn combine_times(&mut self, readings: &[ConstraintSpan]) {
        if self.times.is_some() {
            return;
        }
        let part = readings.iter().find_map(|reading| {
            if let QueryConstraint::Days(dates) = reading.meaning { dates.part } else { None }
        });
        let times = readings.iter().filter_map(|reading| {
            if let QueryConstraint::Time(times) = reading.meaning { Some(times) } else { None }
        });
        self.times = times.reduce(TimeOfDay::narrowed_by);
        self.conditions.time_of_day = part.into_iter().chain(self.times).reduce(TimeOfDay::narrowed_by);
    }

    fn day_boundary(&self, boundary: Timestamp, zone: &TimeZone) -> Timestamp {
        self.times.map_or(boundary, |times| times.day_boundary(boundary, zone))
    }

    /// Returns the name that the whole query is, or else an ambiguous one within it. A bare city has its own rule.
    fn find_namesake(&self, readings: &[ConstraintSpan]) -> Result<Option<Namesake>, TantivyError> {
        let conditions =
            readings.iter().filter(|reading| !matches!(reading.meaning, QueryConstraint::Kind(_)));
        if conditions.count() == usize::from(self.bare_city.is_some()) {
            return Ok(None);
        }
        let name = split_words(&self.query.text).join(" ");
        if is_name(self.snapshot, &name)? {
            return Ok(Some(Namesake { name, extraction: Extraction::Nothing }));
        }
        Ok(self.names.ambiguous.as_ref().map(|WholeName { chunks, name }| Namesake {
            extraction: Extraction::OutsideName { start: chunks.start, end: chunks.end },
            name: name.clone(),
        }))
    }

    fn apply_constraint(&mut self, meaning: &QueryConstraint) -> Result<ConstraintEffect, SearchError> {
        let filters = &self.query.filters;
        Ok(match meaning {
            QueryConstraint::Kind(kind) => {
                self.understood.kinds.insert(*kind);
                ConstraintEffect::Kind(*kind)
            }
            QueryConstraint::Days(span) => {
                self.understood.dates = Some((span.from, span.to));
                ConstraintEffect::Said
            }
            QueryConstraint::Time(_) => ConstraintEffect::Said,
            QueryConstraint::Audience(audience) => {
                let youngest = self.conditions.audience.map_or(*audience, |other| other.youngest(*audience));
                self.conditions.audience = self.scope.audience.or(Some(youngest));
                ConstraintEffect::Said
            }
            QueryConstraint::Access(feature) => {
                self.conditions.accessibility = self.conditions.accessibility.with(*feature);
                ConstraintEffect::Said
            }
            QueryConstraint::Available => {
                self.conditions.only_available = true;
                ConstraintEffect::Said
            }
            QueryConstraint::PriceMax(money) => {
                if filters.price_max.is_none() {
                    self.understood.price_max = Some(*money);
                }
                ConstraintEffect::Said
            }
            QueryConstraint::NearMe => {
                let near = self.query.near.filter(|_point| !self.scope.is_near_guessed);
                self.conditions.needs_location = near.is_none() && filters.place.is_none();
                if let Some(point) = near {
                    let label = String::new();
                    let others = Vec::new();
                    let radius_km = validate_radius(self.query.radius_km)?;
                    self.set_location(ExtractedPlace {
                        label,
                        point,
                        radius_km,
                        country: None,
                        is_approximate: false,
                        others,
                    });
                }
                ConstraintEffect::Said
            }
            QueryConstraint::UnknownZip(zip) => {
                self.understood.unknown_zip = places::by_zip(*zip).err();
                ConstraintEffect::Words
            }
            QueryConstraint::Code(_) | QueryConstraint::City { .. } => {
                let radius_km = validate_radius(self.query.radius_km)?;
                match self.located.as_ref().and_then(|located| ExtractedPlace::new(located, radius_km)) {
                    Some(place) => {
                        self.set_location(place);
                        ConstraintEffect::Said
                    }
                    None => ConstraintEffect::Words,
                }
            }
        })
    }

    fn set_location(&mut self, place: ExtractedPlace) {
        if self.query.filters.place.is_none() {
            self.area = Some(GeoCircle { middle: place.point, radius_km: place.radius_km });
            self.understood.place = Some(place);
        }
    }

    fn finish(
        mut self,
        words: QueryWords,
        now: Timestamp,
        has_understood: bool,
    ) -> Result<InterpretedQuery, SearchError> {
        let query = self.query;
        let filters = &self.query.filters;
        let mut tags = self.filter_tag_queries();
        let mut bare_city = self.bare_city.take().filter(|_| self.area.is_some());
        if let Some(city) = &mut bare_city {
            city.tags = self.filter_tag_queries();
        }
        let mut origin = self.area.map(|area| area.middle);
        if let Some(place) = &filters.place {
            let (area, city) = self.resolve_location_filter(place)?;
            self.area = area;
            origin = area.map(|area| area.middle);
            if let LocationConstraint::City(name) = place {
                tags.push(any_tag_query(
                    &self.snapshot.fields,
                    self.snapshot.city_tags(&CityName::new(name))?.into_keys(),
                ));
                origin = city;
            }
        }
        tags.extend(
            self.area.and_then(grid_cell_tags).map(|cells| any_tag_query(&self.snapshot.fields, cells)),
        );
        let origin = origin.or(query.near);
        if query.sort == Sort::Distance && origin.is_none() {
            return Err(Refusal::SortWithoutPlace.into());
        }
        let explicit_dates = self.explicit_dates(now)?;
        if explicit_dates.is_some() {
            self.understood.dates = None;
            self.conditions.time_of_day = self.times;
        }
        let dates = explicit_dates.or(self.dates);
        let days = dates.as_ref().and_then(StartFilter::day_tags);
        tags.extend(days.map(|days| any_tag_query(&self.snapshot.fields, days)));
        let price_max = filters.price_max.or(self.understood.price_max);
        let exact = ExactFilters {
            kinds: kind_mask(filters.kinds.iter().copied()),
            needs_start: dates.is_some() || self.times.is_some(),
            clock: self.times.map(|times| ClockFilter {
                times,
                zones: Arc::clone(&self.scope.zones),
                default_zone: query.zone.clone(),
            }),
            audience: self.conditions.audience,
            starts: dates.unwrap_or_else(|| StartFilter::everywhere(StartWindow::between(None, None, now))),
            area: self.area,
            price_max: price_max.map(|money| (money.currency.to_number(), money.minor)),
            language: filters.language.as_deref().map(encode_language),
            accessibility: filters.accessibility.with(self.conditions.accessibility),
            origin,
        };
        let order = RankingParams {
            sort: query.sort,
            has_text: !words.is_empty(),
            base: if words.is_empty() { 1.0 } else { 0.0 },
            by_popularity: if words.is_empty() {
                RankingParams::POPULARITY_WEIGHT_NO_TEXT
            } else {
                RankingParams::POPULARITY_WEIGHT_WITH_TEXT
            },
            now: now.as_second(),
            has_origin: origin.is_some(),
        };
        Ok(InterpretedQuery {
            words,
            tags,
            name_filters: self.names.filters,
            exact,
            order,
            understood: self.understood,
            conditions: self.conditions,
            has_understood,
            condition_words: Vec::new(),
            namesake: None,
            bare_city,
        })
    }

    /// Returns the date filters, if there are any. They override dates in the text.
    fn explicit_dates(&self, now: Timestamp) -> Result<Option<StartFilter>, Refusal> {
        let bounds_in = |zone: &TimeZone| {
            // The last representable days saturate to the maximum timestamp.
            let start_of = |day: Date| {
                let midnight = zone.to_timestamp(day.to_datetime(Time::midnight()));
                midnight.map_or(Timestamp::MAX, |midnight| self.day_boundary(midnight, zone))
            };
            let end_of = |day: Date| day.tomorrow().map_or(Timestamp::MAX, start_of);
            let from = self.scope.first_day.map(start_of).or(self.query.filters.from);
            (from, self.scope.last_day.map(end_of).or(self.query.filters.to))
        };
        let window_in = |zone: &TimeZone| {
            let (from, to) = bounds_in(zone);
            StartWindow::between(from, to, now)
        };
        match bounds_in(&self.query.zone) {
            (None, None) => Ok(None),
            (Some(from), Some(to)) if from >= to => Err(Refusal::Dates),
            (_, _) => {
                Ok(Some(StartFilter::per_zone(window_in(&self.query.zone), &self.scope.zones, window_in)))
            }
        }
    }

    /// Returns queries on the `tags` field for the kind, genre, audience, venue, language and accessibility filters.
    fn filter_tag_queries(&self) -> Vec<Box<dyn TantivyQuery>> {
        let fields = &self.snapshot.fields;
        let filters = &self.query.filters;
        let mut tags = Vec::new();
        if !filters.kinds.is_empty() {
            tags.push(any_tag_query(fields, filters.kinds.iter().map(|kind| tag::kind(*kind))));
        }
        if !filters.genres.is_empty() {
            tags.push(any_tag_query(fields, filters.genres.iter().map(|genre| tag::genre(genre))));
        }
        if self.conditions.audience.is_some_and(Audience::is_children) {
            tags.push(any_tag_query(fields, [tag::CHILDREN.to_owned()]));
        }
        if let Some(venue) = filters.venue {
            tags.push(any_tag_query(fields, [tag::venue(venue)]));
        }
        if let Some(language) = &filters.language {
            tags.push(any_tag_query(fields, [tag::language(language)]));
        }
        for bit in tag::accessibility_bits(filters.accessibility.with(self.conditions.accessibility)) {
            tags.push(any_tag_query(fields, [tag::accessibility(bit)]));
        }
        tags
    }

    /// Resolves a location filter to its area, or to the center of its city.
    fn resolve_location_filter(
        &self,
        place: &LocationConstraint,
    ) -> Result<(Option<GeoCircle>, Option<places::Point>), SearchError> {
        Ok(match place {
            LocationConstraint::Zip { zip, radius_km } => {
                let middle =
                    places::by_zip(*zip).map_err(Refusal::from)?.point.ok_or(Refusal::NowhereZip(*zip))?;
                (Some(GeoCircle { middle, radius_km: validate_radius(*radius_km)? }), None)
            }
            LocationConstraint::Point { point, radius_km } => {
                (Some(GeoCircle { middle: *point, radius_km: validate_radius(*radius_km)? }), None)
            }
            LocationConstraint::City(name) => (
                None,
                self.place_resolver().resolve_city(name, self.snapshot).and_then(|city| city.place.point),
            ),
        })
    }
}

fn validate_radius(radius_km: Option<f64>) -> Result<f64, Refusal> {
    let radius_km = radius_km.unwrap_or(RADIUS_KM_DEFAULT);
    // This comparison also rejects NaN.
    if radius_km > 0.0 && radius_km <= RADIUS_KM_MAX { Ok(radius_km) } else { Err(Refusal::Radius) }
}
