//! Benchmarks building and querying the search index.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use jiff::Timestamp;
use marquee_search::feed::Interests;
use marquee_search::index::{Index, Options};
use marquee_search::query::{Query, Where};

use super::catalog::{Catalog, Event};
use super::questions::{Question, RADIUS_KM};

/// Number of events updated one at a time to measure indexing latency.
const CHANGES: usize = 200;

/// Latencies of a series of queries, in ascending order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Times {
    sorted: Vec<Duration>,
    /// Total number of results.
    pub results: usize,
}

impl Times {
    /// Times all queries, after running the first tenth once as a warm-up.
    ///
    /// # Errors
    /// Returns the first error of `ask`, which otherwise returns the number of results.
    pub fn of<Q>(questions: &[Q], mut ask: impl FnMut(&Q) -> anyhow::Result<usize>) -> anyhow::Result<Self> {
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
    pub fn ms(&self, share: f64) -> f64 {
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
pub struct Built {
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
    pub following: Times,
    /// Time to open the index, which includes checking all files.
    pub opening: Duration,
}

/// Builds an index of all documents in `folder`, updates some of them, and reopens it.
///
/// # Errors
/// Fails if the index cannot be created or written.
pub fn build(catalog: &Catalog, folder: &Path) -> anyhow::Result<(Index, Built)> {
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
    let (bytes, memory_bytes) = (index.bytes()?, memory_most()?);
    let changed: Vec<Event> = catalog.events().take(CHANGES).collect();
    let following = Times::of(&changed, |event| {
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
    Ok((index, Built { documents, time, generating, bytes, memory_bytes, following, opening }))
}

/// A kind of query.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Asked {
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

impl Asked {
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
pub fn ask(index: &Index, now: Timestamp, questions: &[Question], way: Asked) -> anyhow::Result<Times> {
    Times::of(questions, |question| {
        let mut query = Query::new("", now);
        let around = Where::Point { point: question.point, radius_km: Some(RADIUS_KM) };
        match way {
            Asked::TextPlaceDate | Asked::WithFacets | Asked::PlaceDate => {
                query.filters.place = Some(around);
                query.filters.from = Some(question.from);
                query.filters.to = Some(question.to);
                query.facets = way == Asked::WithFacets;
                if way != Asked::PlaceDate {
                    query.text.clone_from(&question.words);
                }
            }
            Asked::FreeText => {
                query.text = format!("{} near {}", question.words, question.place.zip);
                query.filters.from = Some(question.from);
                query.filters.to = Some(question.to);
            }
            Asked::TextOnly => query.text.clone_from(&question.words),
            Asked::Misspelled => query.text.clone_from(&question.misspelled),
            Asked::Suggest => {
                return Ok(index.suggest(&question.beginning, Some(question.point), now)?.len());
            }
            Asked::SuggestFirst => {
                let letters = 1 + question.beginning.len() % 2;
                let first: String = question.beginning.chars().take(letters).collect();
                return Ok(index.suggest(&first, Some(question.point), now)?.len());
            }
            Asked::Feed => {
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
                return Ok(index.candidates(&interests, None)?.len());
            }
        }
        Ok(index.search(&query, None)?.hits.len())
    })
}

/// Returns the peak resident memory of this process, in bytes.
fn memory_most() -> anyhow::Result<u64> {
    let status = std::fs::read_to_string("/proc/self/status").context("cannot read /proc/self/status")?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).context("no VmHWM")?;
    let kib: u64 = line.trim().trim_end_matches("kB").trim().parse()?;
    Ok(kib * 1024)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::search::catalog::Size;
    use crate::search::questions::questions;

    #[test]
    fn every_generated_query_has_results() {
        let from: Timestamp = "2027-01-01T00:00:00Z".parse().unwrap();
        let catalog = Catalog::new(Size { seed: 3, events: 400, performances: 2_000, from });
        let folder = tempfile::tempdir().unwrap();
        let (index, built) = build(&catalog, folder.path()).unwrap();
        assert_eq!(built.documents, index.documents());
        assert!(built.bytes > 0 && built.memory_bytes > built.bytes);
        let questions = questions(&catalog, 400, 5, 60);
        for question in &questions {
            let times = ask(&index, from, std::slice::from_ref(question), Asked::TextPlaceDate).unwrap();
            assert!(times.results > 0, "{question:?} finds nothing");
        }
        for way in Asked::ALL {
            let times = ask(&index, from, &questions, way).unwrap();
            assert_eq!(times.count(), 60);
            assert!(times.results >= 30, "only {} results for {}", times.results, way.name());
            assert!(times.ms(0.5) <= times.ms(0.99));
        }
    }
}
