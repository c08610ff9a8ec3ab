//! Fast-field columns of a segment, opened once and shared by all searches.
//!
//! The columns are compressed, and reading one costs about as much as scoring a match. The values that every match needs
//! are therefore decoded into memory: 36 bytes per document, and 8 per start time.

use tantivy::columnar::{Column, StrColumn};
use tantivy::{DocId, SegmentReader, TantivyError};

use crate::audience::Suitability;
use crate::document::{Accessibility, DocumentKey, EntityClass, Kind, PriceRange};
use crate::places::Point;
use crate::schema::{COORDINATE_UNIT_DEG, decode_currency, fast};

/// Identifies a result. Documents with the same class and id form one result.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct ResultId {
    pub(crate) id: u128,
    pub(crate) class: EntityClass,
}

const NO_START: i64 = i64::MAX;

/// The decoded values of one document. The alignment keeps them in one cache line.
#[repr(align(32))]
struct Row {
    id: u128,
    /// Usually the next start, because past ones are removed. [`NO_START`] if there is none.
    first_start: i64,
    log_popularity: f32,
    rating_thousandths: u16,
    kind: Kind,
    has_late_sales: bool,
}

/// The start times of all documents of a segment. Those of one document are sorted.
struct StartTimes {
    times: Vec<i64>,
    /// The position in `times` at which each document begins, followed by the length of `times`.
    offsets: Vec<u32>,
}

impl StartTimes {
    fn decode(segment: &SegmentReader) -> Result<Self, TantivyError> {
        let column = segment.fast_fields().i64(fast::START_TIMES)?;
        let mut times = Vec::with_capacity(column.values.num_vals() as usize);
        let mut offsets = vec![0];
        for doc in 0..segment.max_doc() {
            let first = times.len();
            times.extend(column.values_for_doc(doc));
            times[first..].sort_unstable();
            // A column has fewer than 2^32 values.
            offsets.push(times.len() as u32);
        }
        Ok(Self { times, offsets })
    }

    fn of(&self, doc: DocId) -> &[i64] {
        &self.times[self.offsets[doc as usize] as usize..self.offsets[doc as usize + 1] as usize]
    }
}

/// One segment's columns.
pub(crate) struct SegmentColumns {
    /// By document id.
    rows: Vec<Row>,
    starts: StartTimes,
    at_high: Column<u64>,
    at_low: Column<u64>,
    late_starts: Column<i64>,
    late_ends: Column<i64>,
    lat: Column<i64>,
    lon: Column<i64>,
    price_min: Column<u64>,
    price_max: Column<u64>,
    currency: Column<u64>,
    language: Column<u64>,
    accessibility: Column<u64>,
    suitability: Column<u64>,
    popularity: Column<u64>,
    fingerprint: Column<u64>,
    /// `None` if no document in the segment has a value.
    pub(crate) genres: Option<StrColumn>,
    pub(crate) cities: Option<StrColumn>,
}

impl SegmentColumns {
    pub(crate) fn open(segment: &SegmentReader) -> Result<Self, TantivyError> {
        let fields = segment.fast_fields();
        let starts = StartTimes::decode(segment)?;
        Ok(Self {
            rows: decode_rows(segment, &starts)?,
            starts,
            at_high: fields.u64(fast::VENUE_ID_HIGH)?,
            at_low: fields.u64(fast::VENUE_ID_LOW)?,
            late_starts: fields.i64(fast::LATE_STARTS)?,
            late_ends: fields.i64(fast::LATE_ENDS)?,
            lat: fields.i64(fast::LAT)?,
            lon: fields.i64(fast::LON)?,
            price_min: fields.u64(fast::PRICE_MIN)?,
            price_max: fields.u64(fast::PRICE_MAX)?,
            currency: fields.u64(fast::CURRENCY)?,
            language: fields.u64(fast::LANGUAGE)?,
            accessibility: fields.u64(fast::ACCESSIBILITY)?,
            suitability: fields.u64(fast::SUITABILITY)?,
            popularity: fields.u64(fast::POPULARITY)?,
            fingerprint: fields.u64(fast::FINGERPRINT)?,
            genres: fields.str(fast::GENRE_FACET)?,
            cities: fields.str(fast::CITY_FACET)?,
        })
    }

    fn row(&self, doc: DocId) -> &Row {
        &self.rows[doc as usize]
    }

    /// Loads the rows of documents into the CPU's cache. The reads of this short loop overlap, whereas
    /// a search would wait for each in turn.
    pub(crate) fn prefetch(&self, docs: impl Iterator<Item = DocId>) {
        for doc in docs {
            std::hint::black_box(self.row(doc).first_start);
        }
    }

    pub(crate) fn kind(&self, doc: DocId) -> Kind {
        self.row(doc).kind
    }

    pub(crate) fn result_id(&self, doc: DocId, kind: Kind) -> ResultId {
        ResultId { id: self.row(doc).id, class: kind.class() }
    }

    pub(crate) fn key(&self, doc: DocId, group: ResultId) -> DocumentKey {
        DocumentKey { class: group.class, id: group.id, at: read_u128(&self.at_high, &self.at_low, doc) }
    }

    pub(crate) fn has_starts(&self, doc: DocId) -> bool {
        self.row(doc).first_start != NO_START
    }

    /// Returns the earliest start time in `from..to`, in Unix seconds.
    pub(crate) fn next_start(&self, doc: DocId, from: i64, to: i64) -> Option<i64> {
        let first = self.row(doc).first_start;
        let next = if first >= from { first } else { self.start_times(doc).find(|start| *start >= from)? };
        (next < to).then_some(next)
    }

    pub(crate) fn has_late_sales(&self, doc: DocId) -> bool {
        self.row(doc).has_late_sales
    }

    /// Returns the past start times that are still on sale at `now`, in Unix seconds.
    pub(crate) fn started_on_sale(&self, doc: DocId, now: i64) -> impl Iterator<Item = i64> + '_ {
        let periods = self.late_starts.values_for_doc(doc).zip(self.late_ends.values_for_doc(doc));
        periods.filter(move |(start, end)| *start < now && now < *end).map(|(start, _end)| start)
    }

    /// Returns all start times in ascending order, in Unix seconds.
    pub(crate) fn start_times(&self, doc: DocId) -> impl Iterator<Item = i64> + '_ {
        self.starts.of(doc).iter().copied()
    }

    pub(crate) fn point(&self, doc: DocId) -> Option<Point> {
        let lat = self.lat.first(doc)?;
        let lon = self.lon.first(doc)?;
        Point::new(lat as f64 * COORDINATE_UNIT_DEG, lon as f64 * COORDINATE_UNIT_DEG)
    }

    /// Returns the lowest price in minor units, and its numerically encoded currency.
    pub(crate) fn min_price(&self, doc: DocId) -> Option<(u64, u64)> {
        Some((self.price_min.first(doc)?, self.currency.first(doc)?))
    }

    pub(crate) fn prices(&self, doc: DocId) -> Option<PriceRange> {
        Some(PriceRange {
            currency: decode_currency(self.currency.first(doc)?)?,
            min_minor: self.price_min.first(doc)?,
            max_minor: self.price_max.first(doc)?,
        })
    }

    pub(crate) fn language(&self, doc: DocId) -> Option<u64> {
        self.language.first(doc)
    }

    pub(crate) fn accessibility(&self, doc: DocId) -> Accessibility {
        Accessibility::from_bits(self.accessibility.first(doc).unwrap_or_default())
    }

    pub(crate) fn suitability(&self, doc: DocId) -> Suitability {
        Suitability::from_number(self.suitability.first(doc).unwrap_or_default())
    }

    pub(crate) fn popularity(&self, doc: DocId) -> u64 {
        self.popularity.first(doc).unwrap_or_default()
    }

    /// Returns the natural logarithm of the popularity plus one.
    pub(crate) fn log_popularity(&self, doc: DocId) -> f32 {
        self.row(doc).log_popularity
    }

    pub(crate) fn fingerprint(&self, doc: DocId) -> u64 {
        self.fingerprint.first(doc).unwrap_or_default()
    }

    /// Returns the Bayesian mean rating.
    pub(crate) fn rating(&self, doc: DocId) -> f64 {
        f64::from(self.row(doc).rating_thousandths) / 1_000.0
    }
}

fn decode_rows(segment: &SegmentReader, starts: &StartTimes) -> Result<Vec<Row>, TantivyError> {
    let fields = segment.fast_fields();
    let id_high = fields.u64(fast::RESULT_ID_HIGH)?;
    let id_low = fields.u64(fast::RESULT_ID_LOW)?;
    let kind = fields.u64(fast::KIND)?;
    let late_starts = fields.i64(fast::LATE_STARTS)?;
    let popularity = fields.u64(fast::POPULARITY)?;
    let rating = fields.u64(fast::RATING)?;
    let decode = |doc| Row {
        id: read_u128(&id_high, &id_low, doc),
        first_start: starts.of(doc).first().copied().unwrap_or(NO_START),
        log_popularity: (1.0 + popularity.first(doc).unwrap_or_default() as f32).ln(),
        // At most 5,000.
        rating_thousandths: rating.first(doc).unwrap_or_default() as u16,
        kind: kind.first(doc).and_then(Kind::from_code).unwrap_or(Kind::Other),
        has_late_sales: late_starts.first(doc).is_some(),
    };
    Ok((0..segment.max_doc()).map(decode).collect())
}

/// Reads a 128-bit number that is stored in two columns.
fn read_u128(high: &Column<u64>, low: &Column<u64>, doc: DocId) -> u128 {
    u128::from(high.first(doc).unwrap_or_default()) << 64 | u128::from(low.first(doc).unwrap_or_default())
}
