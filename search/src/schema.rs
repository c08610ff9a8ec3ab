//! The index schema, and the mapping from a [`Document`] to its fields.
//!
//! - Full-text fields: `title`, `people`, `venue`, `city`, `genres` and `description` are stemmed and have
//!   positions. `words` has the same names unstemmed, for exact matches, typo correction and "did you mean".
//!   `name` has whole names as single terms. `beginnings` has word prefixes for autocompletion.
//!   `endings` has the suffixes of long title words, for compounds.
//! - Posting-list filters: `tags` has prefixed terms (see [`tag`]).
//! - Fast fields: all others. They provide the exact check after tags have narrowed the candidates.
//! - Stored fields: the texts returned in results.

use jiff::Timestamp;
use tantivy::TantivyDocument;
use tantivy::schema::{
    FAST, Field, INDEXED, IndexRecordOption, STORED, STRING, Schema, SchemaBuilder, TextFieldIndexing,
    TextOptions, Value as _,
};
use tantivy::tokenizer::RAW_TOKENIZER_NAME;

use crate::analysis::{
    PLAIN_ANALYZER, PREFIX_ANALYZER, PROSE_ANALYZER, STEMMED_ANALYZER, SUFFIX_ANALYZER, split_words,
};
use crate::audience::{Audience, CHILD_AGE_MAX, Suitability};
use crate::document::{
    Accessibility, Currency, DESCRIPTION_CHARS_MAX, Document, DocumentKey, DocumentSupplement, Kind,
    LIST_ITEMS_MAX, NAME_CHARS_MAX, START_TIMES_MAX, VenueLocation,
};
use crate::fold::fold;
use crate::places::{Point, PostalCode, state_name};

/// Increment this whenever the fields or the analysis change. An index with another version is rebuilt.
pub(crate) const SCHEMA_VERSION: u32 = 7;

/// Unit of stored coordinates, in degrees: about one meter.
pub(crate) const COORDINATE_UNIT_DEG: f64 = 1e-5;

/// Handles of all fields.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Fields {
    pub(crate) key: Field,
    pub(crate) group: Field,
    pub(crate) title: Field,
    pub(crate) people: Field,
    pub(crate) venue: Field,
    pub(crate) city: Field,
    pub(crate) genres: Field,
    pub(crate) description: Field,
    pub(crate) words: Field,
    pub(crate) endings: Field,
    pub(crate) name: Field,
    pub(crate) beginnings: Field,
    pub(crate) tags: Field,
    region: Field,
    country: Field,
    zip: Field,
    group_high: Field,
    group_low: Field,
    at_high: Field,
    at_low: Field,
    kind: Field,
    starts: Field,
    late_starts: Field,
    late_ends: Field,
    lat: Field,
    lon: Field,
    price_min: Field,
    price_max: Field,
    currency: Field,
    language: Field,
    accessibility: Field,
    suitability: Field,
    popularity: Field,
    rating: Field,
    fingerprint: Field,
    genre_facet: Field,
    city_facet: Field,
}

/// Names of the fast fields, used to open their columns.
pub(crate) mod fast {
    pub(crate) const RESULT_ID_HIGH: &str = "group_high";
    pub(crate) const RESULT_ID_LOW: &str = "group_low";
    pub(crate) const VENUE_ID_HIGH: &str = "at_high";
    pub(crate) const VENUE_ID_LOW: &str = "at_low";
    pub(crate) const KIND: &str = "kind";
    pub(crate) const START_TIMES: &str = "starts";
    /// The start and end of each late sale, in the same order.
    pub(crate) const LATE_STARTS: &str = "late_starts";
    pub(crate) const LATE_ENDS: &str = "late_ends";
    pub(crate) const LAT: &str = "lat";
    pub(crate) const LON: &str = "lon";
    pub(crate) const PRICE_MIN: &str = "price_min";
    pub(crate) const PRICE_MAX: &str = "price_max";
    pub(crate) const CURRENCY: &str = "currency";
    pub(crate) const LANGUAGE: &str = "language";
    pub(crate) const ACCESSIBILITY: &str = "accessibility";
    pub(crate) const SUITABILITY: &str = "suitability";
    pub(crate) const POPULARITY: &str = "popularity";
    pub(crate) const RATING: &str = "rating";
    pub(crate) const FINGERPRINT: &str = "fingerprint";
    pub(crate) const GENRE_FACET: &str = "genre_facet";
    pub(crate) const CITY_FACET: &str = "city_facet";
}

/// Builds the schema and its field handles.
pub(crate) fn build_schema() -> (Schema, Fields) {
    let mut s = SchemaBuilder::new();
    let fields = Fields {
        key: s.add_bytes_field("key", INDEXED | STORED),
        group: s.add_bytes_field("group", INDEXED),
        title: s.add_text_field("title", full_text_options(STEMMED_ANALYZER).set_stored()),
        people: s.add_text_field("people", full_text_options(STEMMED_ANALYZER).set_stored()),
        venue: s.add_text_field("venue", full_text_options(STEMMED_ANALYZER).set_stored()),
        city: s.add_text_field("city", full_text_options(STEMMED_ANALYZER)),
        genres: s.add_text_field("genres", full_text_options(STEMMED_ANALYZER).set_stored()),
        description: s.add_text_field("description", full_text_options(PROSE_ANALYZER).set_stored()),
        words: s.add_text_field("words", indexed_text_options(PLAIN_ANALYZER, IndexRecordOption::WithFreqs)),
        endings: s
            .add_text_field("endings", indexed_text_options(SUFFIX_ANALYZER, IndexRecordOption::WithFreqs)),
        name: s.add_text_field("name", STRING),
        beginnings: s
            .add_text_field("beginnings", indexed_text_options(PREFIX_ANALYZER, IndexRecordOption::Basic)),
        tags: s.add_text_field("tags", STRING),
        region: s.add_text_field("region", STORED),
        country: s.add_text_field("country", STORED),
        zip: s.add_text_field("zip", STORED),
        group_high: s.add_u64_field(fast::RESULT_ID_HIGH, FAST),
        group_low: s.add_u64_field(fast::RESULT_ID_LOW, FAST),
        at_high: s.add_u64_field(fast::VENUE_ID_HIGH, FAST),
        at_low: s.add_u64_field(fast::VENUE_ID_LOW, FAST),
        kind: s.add_u64_field(fast::KIND, FAST),
        starts: s.add_i64_field(fast::START_TIMES, FAST),
        late_starts: s.add_i64_field(fast::LATE_STARTS, FAST),
        late_ends: s.add_i64_field(fast::LATE_ENDS, FAST),
        lat: s.add_i64_field(fast::LAT, FAST),
        lon: s.add_i64_field(fast::LON, FAST),
        price_min: s.add_u64_field(fast::PRICE_MIN, FAST),
        price_max: s.add_u64_field(fast::PRICE_MAX, FAST),
        currency: s.add_u64_field(fast::CURRENCY, FAST),
        language: s.add_u64_field(fast::LANGUAGE, FAST),
        accessibility: s.add_u64_field(fast::ACCESSIBILITY, FAST),
        suitability: s.add_u64_field(fast::SUITABILITY, FAST),
        popularity: s.add_u64_field(fast::POPULARITY, FAST),
        rating: s.add_u64_field(fast::RATING, FAST),
        fingerprint: s.add_u64_field(fast::FINGERPRINT, FAST),
        genre_facet: s.add_text_field(fast::GENRE_FACET, facet_options()),
        city_facet: s.add_text_field(fast::CITY_FACET, facet_options().set_stored()),
    };
    (s.build(), fields)
}

fn full_text_options(analyzer: &str) -> TextOptions {
    indexed_text_options(analyzer, IndexRecordOption::WithFreqsAndPositions)
}

fn indexed_text_options(analyzer: &str, option: IndexRecordOption) -> TextOptions {
    let indexing = TextFieldIndexing::default().set_tokenizer(analyzer).set_index_option(option);
    let with_lengths = !matches!(option, IndexRecordOption::Basic);
    TextOptions::default().set_indexing_options(indexing.set_fieldnorms(with_lengths))
}

fn facet_options() -> TextOptions {
    TextOptions::default().set_fast(RAW_TOKENIZER_NAME)
}

/// Builders for the terms of the `tags` field.
pub(crate) mod tag {
    use super::{Accessibility, Kind, Point, PostalCode, VenueLocation, fold};

    /// Marks documents that can match on a day without a start.
    pub(crate) const LATE_SALE: &str = "late-sale";
    /// Marks events that suit a child of some age.
    pub(crate) const CHILDREN: &str = "children";

    /// Size of a geographic grid cell, in degrees of latitude and longitude.
    pub(crate) const GRID_CELL_DEG: f64 = 0.5;
    const SECONDS_PER_DAY: i64 = 86_400;

    pub(crate) fn kind(kind: Kind) -> String {
        format!("k:{kind}")
    }

    pub(crate) fn genre(genre: &str) -> String {
        format!("g:{}", fold(genre))
    }

    pub(crate) fn person(name: &str) -> String {
        format!("p:{}", fold(name))
    }

    pub(crate) fn venue(id: u128) -> String {
        format!("v:{id:032x}")
    }

    /// Returns the tag for a language's primary subtag: `pt` for `pt-BR`.
    pub(crate) fn language(tag: &str) -> String {
        format!("l:{}", primary_language(tag))
    }

    pub(crate) fn primary_language(tag: &str) -> String {
        tag.split(['-', '_']).next().unwrap_or_default().to_ascii_lowercase()
    }

    /// Returns the index term that marks performances with one accessibility feature.
    pub(crate) fn accessibility(bit: u32) -> String {
        format!("a:{bit}")
    }

    /// Returns the positions of the set bits.
    pub(crate) fn accessibility_bits(set: Accessibility) -> impl Iterator<Item = u32> {
        (0..u64::BITS).filter(move |bit| set.bits() >> bit & 1 == 1)
    }

    /// Returns the tag for a UTC day, counted from the Unix epoch.
    pub(crate) fn day(number: i64) -> String {
        format!("d:{number}")
    }

    pub(crate) fn day_number(second: i64) -> i64 {
        second.div_euclid(SECONDS_PER_DAY)
    }

    /// Returns the tag for a grid cell. Columns wrap around at the antimeridian.
    pub(crate) fn grid_cell(row: i64, column: i64) -> String {
        let around = (360.0 / GRID_CELL_DEG) as i64;
        let column = (column + around / 2).rem_euclid(around) - around / 2;
        format!("c:{row}:{column}")
    }

    /// Returns the row and column of the cell that contains a point.
    pub(crate) fn grid_position(point: Point) -> (i64, i64) {
        // The casts are safe: both values are within ±360.
        ((point.lat_deg() / GRID_CELL_DEG).floor() as i64, (point.lon_deg() / GRID_CELL_DEG).floor() as i64)
    }

    /// Returns the tag for a city: the [`city_name_prefix`] prefix of its name, followed by its region and
    /// country.
    pub(crate) fn city(place: &VenueLocation) -> String {
        format!("{}{}|{}", city_name_prefix(&fold(&place.city)), fold(&place.region), fold(&place.country))
    }

    /// Returns the tag for a city's primary name, used if the venue spells it differently.
    pub(crate) fn city_primary_name(first_name: &str, place: &VenueLocation) -> String {
        format!("{}{}|{}", primary_name_prefix(first_name), fold(&place.region), fold(&place.country))
    }

    pub(crate) fn primary_name_prefix(first_name: &str) -> String {
        format!("x:{first_name}|")
    }

    /// Returns the tag for a postal code. An empty `country` gives the prefix of all tags for that code.
    pub(crate) fn postal_code(code: &PostalCode, country: &str) -> String {
        format!("z:{}|{country}", code.as_str())
    }

    pub(crate) fn country(code: &str) -> String {
        format!("n:{code}")
    }

    pub(crate) fn city_name_prefix(folded: &str) -> String {
        format!("w:{folded}|")
    }
}

/// Packs a primary language subtag of up to eight letters into a number, which avoids a term dictionary.
pub(crate) fn encode_language(tag: &str) -> u64 {
    let mut bytes = [0; 8];
    for (to, from) in bytes.iter_mut().zip(tag::primary_language(tag).bytes()) {
        *to = from;
    }
    u64::from_be_bytes(bytes)
}

/// Reverses `encode_language`.
pub(crate) fn decode_language(number: u64) -> String {
    let bytes = number.to_be_bytes();
    String::from_utf8_lossy(&bytes).trim_end_matches('\0').to_owned()
}

/// Returns a city's facet label: `Chicago, IL`.
pub(crate) fn city_label(place: &VenueLocation) -> String {
    let region = if place.region.is_empty() { &place.country } else { &place.region };
    if region.is_empty() { place.city.clone() } else { format!("{}, {region}", place.city) }
}

impl Fields {
    /// Converts `document` to a tantivy document, truncating long texts and lists.
    pub(crate) fn build_document(
        &self,
        document: &Document,
        supplement: &DocumentSupplement,
    ) -> TantivyDocument {
        let mut d = TantivyDocument::new();
        d.add_bytes(self.key, &document.key.to_bytes());
        d.add_bytes(self.group, &document.key.to_bytes()[..17]);
        d.add_u64(self.fingerprint, document.fingerprint_with(supplement));
        d.add_u64(self.group_high, (document.key.id >> 64) as u64);
        d.add_u64(self.group_low, document.key.id as u64);
        if document.key.at != 0 {
            d.add_u64(self.at_high, (document.key.at >> 64) as u64);
            d.add_u64(self.at_low, document.key.at as u64);
        }
        self.add_text_fields(document, &mut d);
        self.add_tags(document, &mut d);
        self.add_numeric_fields(document, &mut d);
        let suitability = Suitability::of(document, &supplement.age_rating);
        d.add_u64(self.suitability, suitability.to_number());
        if suitability.suits(Audience::Aged(CHILD_AGE_MAX)) {
            d.add_text(self.tags, tag::CHILDREN);
        }
        for period in supplement.late_sales.iter().take(START_TIMES_MAX) {
            d.add_i64(self.late_starts, period.start.as_second());
            d.add_i64(self.late_ends, period.end.as_second());
        }
        if !supplement.late_sales.is_empty() {
            d.add_text(self.tags, tag::LATE_SALE);
        }
        d
    }

    fn add_text_fields(&self, document: &Document, d: &mut TantivyDocument) {
        let title = truncate_chars(&document.title, NAME_CHARS_MAX);
        d.add_text(self.title, title);
        d.add_text(self.words, title);
        d.add_text(self.beginnings, title);
        d.add_text(self.endings, title);
        d.add_text(self.name, split_words(title).join(" "));
        for person in document.people.iter().take(LIST_ITEMS_MAX) {
            let person = truncate_chars(person, NAME_CHARS_MAX);
            d.add_text(self.people, person);
            d.add_text(self.words, person);
            d.add_text(self.name, split_words(person).join(" "));
        }
        for genre in document.genres.iter().take(LIST_ITEMS_MAX) {
            let genre = truncate_chars(genre, NAME_CHARS_MAX);
            d.add_text(self.genres, genre);
            d.add_text(self.words, genre);
            d.add_text(self.genre_facet, genre);
        }
        d.add_text(self.description, truncate_chars(&document.description, DESCRIPTION_CHARS_MAX));
        if let Some(place) = &document.place {
            let venue = truncate_chars(&place.venue, NAME_CHARS_MAX);
            d.add_text(self.venue, venue);
            d.add_text(self.words, venue);
            let city = truncate_chars(&place.city, NAME_CHARS_MAX);
            let region = truncate_chars(&place.region, NAME_CHARS_MAX);
            d.add_text(self.city, city);
            d.add_text(self.words, city);
            d.add_text(self.city, region);
            let country = truncate_chars(&place.country, NAME_CHARS_MAX);
            if let Some(name) = state_name(region).filter(|_| country.is_empty() || country == "US") {
                d.add_text(self.city, name);
            }
            d.add_text(self.region, region);
            d.add_text(self.country, country);
            let zip = truncate_chars(&place.zip, NAME_CHARS_MAX);
            d.add_text(self.zip, zip);
            // Make postal codes searchable as plain words, which non-US codes rely on.
            d.add_text(self.city, zip);
            if !city.is_empty() {
                d.add_text(self.city_facet, city_label(place));
            }
        }
    }

    fn add_tags(&self, document: &Document, d: &mut TantivyDocument) {
        d.add_text(self.tags, tag::kind(document.kind));
        for genre in document.genres.iter().take(LIST_ITEMS_MAX) {
            d.add_text(self.tags, tag::genre(truncate_chars(genre, NAME_CHARS_MAX)));
        }
        for person in document.people.iter().take(LIST_ITEMS_MAX) {
            d.add_text(self.tags, tag::person(truncate_chars(person, NAME_CHARS_MAX)));
        }
        if document.key.at != 0 {
            d.add_text(self.tags, tag::venue(document.key.at));
        }
        if !document.language.is_empty() {
            d.add_text(self.tags, tag::language(truncate_chars(&document.language, NAME_CHARS_MAX)));
        }
        for bit in tag::accessibility_bits(document.accessibility) {
            d.add_text(self.tags, tag::accessibility(bit));
        }
        if let Some(place) = &document.place {
            d.add_text(self.tags, truncate_chars(&tag::city(place), NAME_CHARS_MAX));
            let first_name = place.address().primary_city_name();
            if first_name != fold(&place.city) {
                d.add_text(
                    self.tags,
                    truncate_chars(&tag::city_primary_name(&first_name, place), NAME_CHARS_MAX),
                );
            }
            let country = truncate_chars(&place.country, NAME_CHARS_MAX);
            d.add_text(self.tags, tag::country(country));
            if let Some(code) = PostalCode::new(&place.zip) {
                d.add_text(self.tags, tag::postal_code(&code, country));
            }
            if let Some(point) = place.point {
                let (row, column) = tag::grid_position(point);
                d.add_text(self.tags, tag::grid_cell(row, column));
            }
        }
        let mut days: Vec<i64> = sorted_start_times(document).into_iter().map(tag::day_number).collect();
        days.dedup();
        for day in days {
            d.add_text(self.tags, tag::day(day));
        }
    }

    fn add_numeric_fields(&self, document: &Document, d: &mut TantivyDocument) {
        d.add_u64(self.kind, document.kind.code());
        for start in sorted_start_times(document) {
            d.add_i64(self.starts, start);
        }
        if let Some(point) = document.place.as_ref().and_then(|place| place.point) {
            d.add_i64(self.lat, encode_coordinate(point.lat_deg()));
            d.add_i64(self.lon, encode_coordinate(point.lon_deg()));
        }
        if let Some(prices) = document.prices {
            d.add_u64(self.price_min, prices.min_minor);
            d.add_u64(self.price_max, prices.max_minor);
            d.add_u64(self.currency, prices.currency.to_number());
        }
        if !document.language.is_empty() {
            d.add_u64(self.language, encode_language(&document.language));
        }
        d.add_u64(self.accessibility, document.accessibility.bits());
        d.add_u64(self.popularity, document.popularity);
        // The mean is between 1 and 5, so the cast is safe.
        d.add_u64(self.rating, (document.rating.bayesian_mean() * 1_000.0).round() as u64);
    }

    /// Reads the stored fields of a document.
    pub(crate) fn read_stored(&self, d: &TantivyDocument) -> StoredFields {
        let text = |field| d.get_first(field).and_then(|value| value.as_str()).unwrap_or_default().to_owned();
        let texts = |field| d.get_all(field).filter_map(|value| value.as_str()).map(str::to_owned).collect();
        StoredFields {
            key: d.get_first(self.key).and_then(|value| value.as_bytes()).and_then(DocumentKey::from_bytes),
            title: text(self.title),
            people: texts(self.people),
            genres: texts(self.genres),
            description: text(self.description),
            place: d.get_first(self.venue).is_some().then(|| self.read_place(d)),
        }
    }

    fn read_place(&self, d: &TantivyDocument) -> VenueLocation {
        let text = |field| d.get_first(field).and_then(|value| value.as_str()).unwrap_or_default().to_owned();
        let label = text(self.city_facet);
        let region = text(self.region);
        let country = text(self.country);
        let ends = [&region, &country].map(|part| format!(", {part}"));
        let city = ends.iter().find_map(|end| label.strip_suffix(end.as_str())).unwrap_or(&label).to_owned();
        VenueLocation { venue: text(self.venue), city, region, country, zip: text(self.zip), point: None }
    }
}

/// The stored fields of a document.
pub(crate) struct StoredFields {
    pub(crate) key: Option<DocumentKey>,
    pub(crate) title: String,
    pub(crate) people: Vec<String>,
    pub(crate) genres: Vec<String>,
    pub(crate) description: String,
    /// The location without coordinates, which are in the fast fields.
    pub(crate) place: Option<VenueLocation>,
}

/// Returns the earliest start times in Unix seconds, sorted.
fn sorted_start_times(document: &Document) -> Vec<i64> {
    let mut starts: Vec<i64> = document.starts.iter().copied().map(Timestamp::as_second).collect();
    starts.sort_unstable();
    starts.dedup();
    starts.truncate(START_TIMES_MAX);
    starts
}

/// Converts degrees to the stored coordinate unit.
pub(crate) fn encode_coordinate(deg: f64) -> i64 {
    (deg / COORDINATE_UNIT_DEG).round() as i64
}

/// Decodes a currency from its fast-field value.
pub(crate) fn decode_currency(number: u64) -> Option<Currency> {
    Currency::from_number(number)
}

/// Returns the first `chars_max` characters of `text`.
pub(crate) fn truncate_chars(text: &str, chars_max: usize) -> &str {
    match text.char_indices().nth(chars_max) {
        Some((end, _)) => &text[..end],
        None => text,
    }
}
