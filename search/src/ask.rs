//! Interprets a query as search words, a location, dates and other constraints.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use tantivy::TantivyError;
use tantivy::Term;
use tantivy::query::{EnableScoring, PhraseQuery, Query as TantivyQuery};

use crate::analysis::stem;
use crate::collect::{Area, Exact, Order};
use crate::document::Kind;
use crate::expand::documents_with;
use crate::index::Snapshot;
use crate::places::{self, CityName, Country, Located, Reader};
use crate::plan::{Words, any_tag};
use crate::query::{
    Query, RADIUS_KM_DEFAULT, RADIUS_KM_MAX, Refusal, SearchError, Sort, Understood, UnderstoodPlace, Where,
};
use crate::schema::{language_number, tag};
use crate::text::{self, Chunk};
use crate::understand::{self, Habits, Meaning, Reading, Span};
use crate::whereabouts::{InText, cells};

/// Maximum length, in days, of a date range that is prefiltered with one index term per day. Longer ranges
/// use only the exact per-document check.
const DAYS_MAX: i64 = 62;

/// Minimum length of a phrase, in words, that counts as a name if it occurs in a title.
const NAME_PHRASE_WORDS: usize = 3;

/// An interpreted query, ready to run.
pub(crate) struct Asked {
    pub(crate) words: Words,
    pub(crate) tags: Vec<Box<dyn TantivyQuery>>,
    pub(crate) exact: Exact,
    pub(crate) order: Order,
    pub(crate) understood: Understood,
    /// Whether a location, date or price was extracted from the text.
    pub(crate) has_understood: bool,
}

/// Interprets a query at time `now`. With `understand`, extracts locations, dates and prices from the text.
pub(crate) fn ask(
    snapshot: &Snapshot,
    query: &Query,
    now: Timestamp,
    understand: bool,
) -> Result<Asked, SearchError> {
    let is_name = |signs: &str| documents_with(snapshot, signs).is_ok_and(|count| count > 0);
    let mut chunks = text::parse_with_signs(&query.text, is_name).map_err(Refusal::from)?;
    if let [signs] = &chunks[..]
        && !signs.raw.contains(char::is_alphanumeric)
        && documents_with(snapshot, &signs.words.concat())? == 0
    {
        // Symbols are searched only if they are an indexed name. Otherwise, as for "*", match everything.
        chunks.clear();
    }
    let mut asking =
        Asking { snapshot, query, understood: Understood::default(), dates: None, area: None, located: None };
    let readings = if understand { asking.read(now, &chunks)? } else { Vec::new() };
    let mut taken = vec![None; chunks.len()];
    let mut has_understood = false;
    for reading in readings {
        match asking.take(&reading.meaning)? {
            Taken::Said => {
                has_understood = true;
                taken[reading.chunks].fill(Some(None));
            }
            Taken::Kind(kind) => taken[reading.chunks].fill(Some(Some(kind))),
            Taken::Words => {}
        }
    }
    let words: Vec<(Chunk, Option<Kind>)> = chunks
        .into_iter()
        .zip(taken)
        .filter_map(|(chunk, taken)| match taken {
            None => Some((chunk, None)),
            Some(Some(kind)) => Some((chunk, Some(kind))),
            Some(None) => None,
        })
        .collect();
    asking.understood.text = words.iter().map(|(chunk, _)| chunk.raw.as_str()).collect::<Vec<_>>().join(" ");
    let words = Words::new(&words);
    asking.finish(words, now, has_understood)
}

/// Returns the extracted constraints that are not part of an indexed name. For example, drops the location in
/// "Midnight in Paris".
fn outside_names(
    snapshot: &Snapshot,
    chunks: &[Chunk],
    all: &[Reading],
) -> Result<Vec<Reading>, TantivyError> {
    let mut said = Vec::new();
    for reading in all {
        let is_kind = |reading: &Reading| matches!(reading.meaning, Meaning::Kind(_));
        if is_kind(reading) {
            said.push(reading.clone());
            continue;
        }
        let others = all.iter().filter(|other| *other != reading);
        let (mut first, mut end) = (0, chunks.len());
        for other in others {
            if other.chunks.end <= reading.chunks.start {
                first = first.max(other.chunks.end);
            } else {
                end = end.min(other.chunks.start);
            }
        }
        if !is_in_name(snapshot, chunks, reading, first, end)? {
            said.push(reading.clone());
        }
    }
    Ok(said)
}

/// Returns whether the words of an extracted constraint, together with adjacent chunks in `first..end`, form
/// a complete indexed name or a phrase in a title.
fn is_in_name(
    snapshot: &Snapshot,
    chunks: &[Chunk],
    reading: &Reading,
    first: usize,
    end: usize,
) -> Result<bool, TantivyError> {
    for from in first..=reading.chunks.start {
        for to in (reading.chunks.end..=end).rev() {
            if from == reading.chunks.start && to == reading.chunks.end {
                continue;
            }
            let words: Vec<&str> =
                chunks[from..to].iter().flat_map(|chunk| chunk.words.iter().map(String::as_str)).collect();
            let name = Term::from_field_text(snapshot.fields.name, &words.join(" "));
            if snapshot.searcher.doc_freq(&name)? > 0 {
                return Ok(true);
            }
            if words.len() >= NAME_PHRASE_WORDS && is_in_title(snapshot, &words)? {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

fn is_in_title(snapshot: &Snapshot, words: &[&str]) -> Result<bool, TantivyError> {
    let field = snapshot.fields.title;
    let terms: Vec<Term> = words.iter().map(|word| Term::from_field_text(field, &stem(word))).collect();
    for term in &terms {
        if snapshot.searcher.doc_freq(term)? == 0 {
            return Ok(false);
        }
    }
    let weight = PhraseQuery::new(terms).weight(EnableScoring::disabled_from_searcher(&snapshot.searcher))?;
    for segment in snapshot.searcher.segment_readers() {
        if weight.scorer(segment, 1.0)?.doc() != tantivy::TERMINATED {
            return Ok(true);
        }
    }
    Ok(false)
}

/// The effect that an extracted constraint has on the query.
enum Taken {
    /// The constraint is applied, and its words are removed from the query text.
    Said,
    /// The words name an event kind, and stay in the query text.
    Kind(Kind),
    /// The constraint cannot be applied, so its words are searched as plain text.
    Words,
}

/// State of a query during interpretation.
struct Asking<'a> {
    snapshot: &'a Snapshot,
    query: &'a Query,
    understood: Understood,
    dates: Option<Span>,
    area: Option<Area>,
    /// The location named in the text.
    located: Option<Located>,
}

impl Asking<'_> {
    fn reader(&self) -> Reader {
        Reader { country: self.query.country, near: self.query.near }
    }

    /// Extracts locations, dates, prices and event kinds from the query text. If the text names a location,
    /// dates use its time zone and amounts use its currency.
    fn read(&mut self, now: Timestamp, chunks: &[Chunk]) -> Result<Vec<Reading>, TantivyError> {
        let (snapshot, query, reader) = (self.snapshot, self.query, self.reader());
        let mut habits = Habits {
            now: now.to_zoned_datetime(query.zone.clone()),
            currency: query.currency,
            is_day_first: query.country.is_some_and(|country| country != Country::US),
        };
        // An invalid radius is rejected later, where it is applied.
        let radius_km = radius(query.radius_km).unwrap_or(RADIUS_KM_DEFAULT);
        let all = understand::read(chunks, &habits, &InText { snapshot, reader, radius_km });
        let mut readings = outside_names(snapshot, chunks, &all)?;
        self.located = readings.iter().find_map(|reading| match &reading.meaning {
            Meaning::Code(text) => reader.code(text, snapshot).ok(),
            Meaning::City { name, region } => {
                reader.city(&format!("{name},{}", region.as_deref().unwrap_or_default()), snapshot)
            }
            Meaning::UnknownZip(_)
            | Meaning::NearMe
            | Meaning::Days(_)
            | Meaning::PriceMax(_)
            | Meaning::Kind(_) => None,
        });
        if let (Some(Located { place, .. }), None) = (&self.located, &query.filters.place) {
            self.understood.zone = place.zone.as_ref().and_then(|zone| TimeZone::get(zone).ok());
            habits.now = now.to_zoned_datetime(self.understood.zone.as_ref().unwrap_or(&query.zone).clone());
            habits.currency =
                place.country.currency().filter(|_| query.currency_by_place).unwrap_or(query.currency);
            understand::read_again(chunks, &habits, &mut readings);
        }
        Ok(readings)
    }

    fn take(&mut self, meaning: &Meaning) -> Result<Taken, SearchError> {
        let filters = &self.query.filters;
        Ok(match meaning {
            Meaning::Kind(kind) => {
                self.understood.kinds.insert(*kind);
                Taken::Kind(*kind)
            }
            Meaning::Days(span) => {
                self.dates = Some(*span);
                self.understood.dates = Some((span.from, span.to));
                Taken::Said
            }
            Meaning::PriceMax(money) => {
                if filters.price_max.is_none() {
                    self.understood.price_max = Some(*money);
                }
                Taken::Said
            }
            Meaning::NearMe => {
                if let Some(point) = self.query.near {
                    let (label, others, radius_km) =
                        (String::new(), Vec::new(), radius(self.query.radius_km)?);
                    self.take_place(UnderstoodPlace {
                        label,
                        point,
                        radius_km,
                        country: None,
                        is_approximate: false,
                        others,
                    });
                }
                Taken::Said
            }
            Meaning::UnknownZip(zip) => {
                self.understood.unknown_zip = places::by_zip(*zip).err();
                Taken::Words
            }
            Meaning::Code(_) | Meaning::City { .. } => {
                let radius_km = radius(self.query.radius_km)?;
                match self.located.as_ref().and_then(|located| UnderstoodPlace::new(located, radius_km)) {
                    Some(place) => {
                        self.take_place(place);
                        Taken::Said
                    }
                    None => Taken::Words,
                }
            }
        })
    }

    fn take_place(&mut self, place: UnderstoodPlace) {
        if self.query.filters.place.is_none() {
            self.area = Some(Area { middle: place.point, radius_km: place.radius_km });
            self.understood.place = Some(place);
        }
    }

    fn finish(mut self, words: Words, now: Timestamp, has_understood: bool) -> Result<Asked, SearchError> {
        let (query, filters) = (self.query, &self.query.filters);
        let mut tags = self.tags_of_filters();
        let mut origin = self.area.map(|area| area.middle);
        if let Some(place) = &filters.place {
            let (area, city) = self.place_of_filter(place)?;
            self.area = area;
            origin = area.map(|area| area.middle);
            if let Where::City(name) = place {
                tags.push(any_tag(
                    &self.snapshot.fields,
                    self.snapshot.city_tags(&CityName::new(name))?.into_keys(),
                ));
                origin = city;
            }
        }
        tags.extend(self.area.and_then(cells).map(|cells| any_tag(&self.snapshot.fields, cells)));
        let origin = origin.or(query.near);
        if query.sort == Sort::Distance && origin.is_none() {
            return Err(Refusal::SortWithoutPlace.into());
        }
        if filters.from.zip(filters.to).is_some_and(|(from, to)| from >= to) {
            return Err(Refusal::Dates.into());
        }
        let dates = self.dates.filter(|_| filters.from.is_none() && filters.to.is_none());
        if dates.is_none() {
            self.understood.dates = None;
        }
        let from = filters.from.or(dates.map(|span| span.from)).unwrap_or(now).as_second();
        let to = filters.to.or(dates.map(|span| span.to)).map_or(i64::MAX, Timestamp::as_second);
        if to != i64::MAX && (tag::day_number(to) - tag::day_number(from)) < DAYS_MAX {
            let days = (tag::day_number(from)..=tag::day_number(to)).map(tag::day);
            tags.push(any_tag(&self.snapshot.fields, days));
        }
        let price_max = filters.price_max.or(self.understood.price_max);
        let exact = Exact {
            kinds: filters.kinds.iter().fold(0, |bits, kind| bits | 1 << kind.code()),
            from,
            to,
            needs_start: filters.from.is_some() || to != i64::MAX,
            area: self.area,
            price_max: price_max.map(|money| (money.currency.to_number(), money.minor)),
            language: filters.language.as_deref().map(language_number),
            accessibility: filters.accessibility,
            origin,
        };
        let order = Order {
            sort: query.sort,
            has_text: !words.is_empty(),
            base: if words.is_empty() { 1.0 } else { 0.0 },
            by_popularity: if words.is_empty() { Order::WITHOUT_WORDS } else { Order::BESIDE_WORDS },
            now: now.as_second(),
            has_origin: origin.is_some(),
        };
        Ok(Asked { words, tags, exact, order, understood: self.understood, has_understood })
    }

    /// Returns queries on the `tags` field for the kind, genre, venue, language and accessibility filters.
    fn tags_of_filters(&self) -> Vec<Box<dyn TantivyQuery>> {
        let (fields, filters) = (&self.snapshot.fields, &self.query.filters);
        let mut tags = Vec::new();
        if !filters.kinds.is_empty() {
            tags.push(any_tag(fields, filters.kinds.iter().map(|kind| tag::kind(*kind))));
        }
        if !filters.genres.is_empty() {
            tags.push(any_tag(fields, filters.genres.iter().map(|genre| tag::genre(genre))));
        }
        if let Some(venue) = filters.venue {
            tags.push(any_tag(fields, [tag::venue(venue)]));
        }
        if let Some(language) = &filters.language {
            tags.push(any_tag(fields, [tag::language(language)]));
        }
        for bit in tag::accessibility_bits(filters.accessibility) {
            tags.push(any_tag(fields, [tag::accessibility(bit)]));
        }
        tags
    }

    /// Resolves a location filter to its area, or to the center of its city.
    fn place_of_filter(&self, place: &Where) -> Result<(Option<Area>, Option<places::Point>), SearchError> {
        Ok(match place {
            Where::Zip { zip, radius_km } => {
                let middle =
                    places::by_zip(*zip).map_err(Refusal::from)?.point.ok_or(Refusal::NowhereZip(*zip))?;
                (Some(Area { middle, radius_km: radius(*radius_km)? }), None)
            }
            Where::Point { point, radius_km } => {
                (Some(Area { middle: *point, radius_km: radius(*radius_km)? }), None)
            }
            Where::City(name) => {
                (None, self.reader().city(name, self.snapshot).and_then(|city| city.place.point))
            }
        })
    }
}

fn radius(radius_km: Option<f64>) -> Result<f64, Refusal> {
    let radius_km = radius_km.unwrap_or(RADIUS_KM_DEFAULT);
    // This comparison also rejects NaN.
    if radius_km > 0.0 && radius_km <= RADIUS_KM_MAX { Ok(radius_km) } else { Err(Refusal::Radius) }
}
