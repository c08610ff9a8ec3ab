//! Benchmarks building and querying the search index.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use jiff::Timestamp;
use marquee_search::feed::Interests;
use marquee_search::index::{Index, Options};
use marquee_search::query::{LocationConstraint, Query};

use super::catalog::{Catalog, Event};
use super::queries::{RADIUS_KM, SearchQuery};

/// Number of events updated one at a time to measure indexing latency.
const UPDATED_EVENT_COUNT: usize = 200;

/// Latencies of a series of queries, in ascending order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Latencies {
    sorted: Vec<Duration>,
    /// Total number of results.
    pub results: usize,
}

impl Latencies {
    /// Times all queries, after running the first tenth once as a warm-up.
    ///
    /// # Errors
    /// Returns the first error of `ask`, which otherwise returns the number of results.
    pub fn measure<Q>(
        questions: &[Q],
        mut ask: impl FnMut(&Q) -> anyhow::Result<usize>,
    ) -> anyhow::Result<Self> {
        for question in &questions[..questions.len() / 10] {
            ask(question)?;
        }
        let mut times = Self { sorted: Vec::with_capacity(questions.len()), results: 0 };
        for question in questions {
            let began = Instant::now();
            times.results += ask(question)?;
            times.sorted.push(began.elapsed());
        }
        times.sorted.sort_unstable();
        Ok(times)
    }

    /// Returns the latency at quantile `share`, in milliseconds.
    #[must_use]
    pub(crate) fn quantile_ms(&self, share: f64) -> f64 {
        let at = (self.sorted.len() as f64 * share) as usize;
        self.sorted
            .get(at.min(self.sorted.len().saturating_sub(1)))
            .map_or(0.0, |time| time.as_secs_f64() * 1e3)
    }

    /// Returns the number of timed queries.
    #[must_use]
    pub fn count(&self) -> usize {
        self.sorted.len()
    }
}

/// Measurements of an index build.
#[derive(Debug, Clone, PartialEq)]
pub struct IndexBuildStats {
    /// Number of documents.
    pub documents: u64,
    /// Build time, including generating the catalog.
    pub time: Duration,
    /// Time to generate the catalog alone.
    pub generating: Duration,
    /// Size of the index files.
    pub bytes: u64,
    /// Peak resident memory of the process.
    pub memory_bytes: u64,
    /// Time until a changed event is searchable at all its venues.
    pub following: Latencies,
    /// Time to open the index, which includes checking all files.
    pub opening: Duration,
}

/// Builds an index of all documents in `folder`, updates some of them, and reopens it.
///
/// # Errors
/// Fails if the index cannot be created or written.
pub fn build_index(catalog: &Catalog, folder: &Path) -> anyhow::Result<(Index, IndexBuildStats)> {
    let began = Instant::now();
    let documents = catalog.documents().count() as u64;
    let generating = began.elapsed();
    let (index, _opened) = Index::open(folder, Options::default())?;
    let began = Instant::now();
    let mut rebuild = index.rebuild(|_documents| {})?;
    for document in catalog.documents() {
        rebuild.put(&document)?;
    }
    let mut writer = rebuild.finish(b"")?;
    let time = began.elapsed();
    let bytes = index.size_bytes()?;
    let memory_bytes = peak_memory_bytes()?;
    let changed: Vec<Event> = catalog.events().take(UPDATED_EVENT_COUNT).collect();
    let following = Latencies::measure(&changed, |event| {
        for document in event.clone().documents(catalog.venues()) {
            writer.put(&document)?;
        }
        writer.commit(b"")?;
        Ok(event.performances.len())
    })?;
    drop((writer, index));
    let began = Instant::now();
    let (index, _opened) = Index::open(folder, Options::default())?;
    let opening = began.elapsed();
    Ok((index, IndexBuildStats { documents, time, generating, bytes, memory_bytes, following, opening }))
}

/// A kind of query.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum QueryKind {
    /// Text with location and date filters.
    TextPlaceDate,
    /// Like `TextPlaceDate`, with facet counts by kind, genre, city, language and price.
    WithFacets,
    /// Free text that includes the location, such as "jazz near 60601", with date filters.
    FreeText,
    /// Text without filters.
    TextOnly,
    /// Location and date filters without text.
    PlaceDate,
    /// A misspelled word.
    Misspelled,
    /// Suggestions for a prefix of three or more characters.
    Suggest,
    /// Suggestions for a prefix of one or two characters.
    SuggestFirst,
    /// Candidates for a visitor's feed.
    Feed,
}

impl QueryKind {
    /// All kinds of query.
    pub const ALL: [Self; 9] = [
        Self::TextPlaceDate,
        Self::WithFacets,
        Self::FreeText,
        Self::TextOnly,
        Self::PlaceDate,
        Self::Misspelled,
        Self::Suggest,
        Self::SuggestFirst,
        Self::Feed,
    ];

    /// Returns the label used in the results table.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::TextPlaceDate => "text + location + date",
            Self::WithFacets => "text + location + date, facets",
            Self::FreeText => "free text with a zip code, dates",
            Self::TextOnly => "text only",
            Self::PlaceDate => "location + date",
            Self::Misspelled => "misspelled word",
            Self::Suggest => "suggest",
            Self::SuggestFirst => "suggest, first letters",
            Self::Feed => "feed candidates",
        }
    }
}

/// Times all questions as one kind of query. `now` must be before all performances.
///
/// # Errors
/// Fails if the index fails or rejects a query.
pub fn time_queries(
    index: &Index,
    now: Timestamp,
    questions: &[SearchQuery],
    way: QueryKind,
) -> anyhow::Result<Latencies> {
    Latencies::measure(questions, |question| {
        let mut query = Query::new("", now);
        let around = LocationConstraint::Point { point: question.point, radius_km: Some(RADIUS_KM) };
        match way {
            QueryKind::TextPlaceDate | QueryKind::WithFacets | QueryKind::PlaceDate => {
                query.filters.place = Some(around);
                query.filters.from = Some(question.from);
                query.filters.to = Some(question.to);
                query.facets = way == QueryKind::WithFacets;
                if way != QueryKind::PlaceDate {
                    query.text.clone_from(&question.words);
                }
            }
            QueryKind::FreeText => {
                query.text = format!("{} near {}", question.words, question.place.zip);
                query.filters.from = Some(question.from);
                query.filters.to = Some(question.to);
            }
            QueryKind::TextOnly => query.text.clone_from(&question.words),
            QueryKind::Misspelled => query.text.clone_from(&question.misspelled),
            QueryKind::Suggest => {
                return Ok(index.suggest(&question.beginning, Some(question.point), now)?.len());
            }
            QueryKind::SuggestFirst => {
                let letters = 1 + question.beginning.len() % 2;
                let first: String = question.beginning.chars().take(letters).collect();
                return Ok(index.suggest(&first, Some(question.point), now)?.len());
            }
            QueryKind::Feed => {
                let interests = Interests {
                    near: Some(question.point),
                    radius_km: 2.0 * RADIUS_KM,
                    from: question.from,
                    kinds: std::collections::BTreeSet::new(),
                    genres: vec![question.words.clone()],
                    people: vec![question.words.clone()],
                    venues: Vec::new(),
                    limit: 200,
                };
                return Ok(index.feed_candidates(&interests, None)?.len());
            }
        }
        Ok(index.search(&query, None)?.hits.len())
    })
}

/// Returns the peak resident memory of this process, in bytes.
fn peak_memory_bytes() -> anyhow::Result<u64> {
    let status = std::fs::read_to_string("/proc/self/status").context("cannot read /proc/self/status")?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).context("no VmHWM")?;
    let kib: u64 = line.trim().trim_end_matches("kB").trim().parse()?;
    Ok(kib * 1024)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::search::catalog::CatalogSize;
    use crate::search::queries::generate_queries;

    #[test]
    fn every_generated_query_has_results() {
        let from: Timestamp = "2027-01-01T00:00:00Z".parse().unwrap();
        let catalog = Catalog::new(CatalogSize { seed: 3, events: 400, performances: 2_000, from });
        let folder = tempfile::tempdir().unwrap();
        let (index, built) = build_index(&catalog, folder.path()).unwrap();
        assert_eq!(built.documents, index.document_count());
        assert!(built.bytes > 0 && built.memory_bytes > built.bytes);
        let questions = generate_queries(&catalog, 400, 5, 60);
        for question in &questions {
            let times =
                time_queries(&index, from, std::slice::from_ref(question), QueryKind::TextPlaceDate).unwrap();
            assert!(times.results > 0, "{question:?} finds nothing");
        }
        for way in QueryKind::ALL {
            let times = time_queries(&index, from, &questions, way).unwrap();
            assert_eq!(times.count(), 60);
            assert!(times.results >= 30, "only {} results for {}", times.results, way.name());
            assert!(times.quantile_ms(0.5) <= times.quantile_ms(0.99));
        }
    }
}
