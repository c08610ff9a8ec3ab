//! Relevance test: runs `relevance/queries.txt` against `relevance/catalog.txt` and scores the results by
//! nDCG@10.
//!
//! The discounted cumulative gain of a list is the sum of (2^grade − 1) / log2(position + 1). It is
//! normalized by dividing by the gain of the ideal list. A query that should find nothing scores 1 if it
//! finds nothing, and 0 otherwise.

use std::collections::BTreeMap;

use marquee_search::index::{Index, Options};
use marquee_search::places;
use marquee_search::query::Query;

use crate::catalog::{NOW, TestCatalog};

const NDCG_CUTOFF: usize = 10;
const MEAN_NDCG_MIN: f64 = 0.9;
/// Minimum score of any single query.
const QUERY_NDCG_MIN: f64 = 0.4;

#[test]
fn relevance_meets_ndcg_thresholds() {
    let catalog = TestCatalog::load();
    let index = Index::in_memory(Options::default()).unwrap();
    let mut writer = index.writer().unwrap();
    for document in &catalog.documents {
        writer.put(document).unwrap();
    }
    writer.commit(b"").unwrap();

    let judged: Vec<(f64, String)> = include_str!("relevance/queries.txt")
        .lines()
        .filter(|line| !line.is_empty() && !line.starts_with('#'))
        .map(|line| score_query(&index, &catalog, line))
        .collect();
    assert!(judged.len() >= 60, "only {} queries", judged.len());
    let mean = judged.iter().map(|(gain, _)| gain).sum::<f64>() / judged.len() as f64;
    let worst: Vec<&str> =
        judged.iter().filter(|(gain, _)| *gain < 0.9).map(|(_, reported)| reported.as_str()).collect();
    let reported = format!("mean {mean:.4} of {} queries; below 0.9:\n{}", judged.len(), worst.join("\n"));
    if let Ok(path) = std::env::var("RELEVANCE_REPORT") {
        std::fs::write(path, &reported).unwrap();
    }
    assert!(mean >= MEAN_NDCG_MIN, "{reported}");
    assert!(judged.iter().all(|(gain, _)| *gain >= QUERY_NDCG_MIN), "{reported}");
}

/// Returns the normalized gain of one query line, and a description of its results.
fn score_query(index: &Index, catalog: &TestCatalog, line: &str) -> (f64, String) {
    let (asked, expected) = line.split_once(" | ").unwrap_or_else(|| panic!("no `|` in {line:?}"));
    let (text, zip) = asked.split_once(" @ ").map_or((asked, None), |(text, zip)| (text, Some(zip)));
    let mut query = Query::new(text.trim(), NOW.parse().unwrap());
    query.zone = jiff::tz::TimeZone::get("America/Chicago").unwrap();
    query.near = zip.and_then(|zip| places::by_zip(zip.trim().parse().unwrap()).unwrap().point);
    query.limit = NDCG_CUTOFF;
    let results = index.search(&query, None).unwrap();
    let found: Vec<&str> = results.hits.iter().map(|hit| catalog.name_for_key(hit.key)).collect();
    let reported =
        |gain: f64| format!("{gain:.3} {asked:?} ({:?}) finds {}", results.effort, found.join(", "));
    if expected.trim() == "nothing" {
        let gain = if found.is_empty() { 1.0 } else { 0.0 };
        return (gain, reported(gain));
    }
    let grades: BTreeMap<&str, i32> = expected
        .split(',')
        .map(|part| part.trim().rsplit_once(' ').unwrap_or_else(|| panic!("no grade in {line:?}")))
        .map(|(id, grade)| (id, grade.parse().unwrap()))
        .collect();
    for id in grades.keys() {
        assert!(catalog.contains_name(id), "{id:?} of {line:?} is not in the catalog");
    }
    let mut best: Vec<i32> = grades.values().copied().collect();
    best.sort_unstable_by(|a, b| b.cmp(a));
    let gain = discounted_cumulative_gain(found.iter().map(|id| grades.get(id).copied().unwrap_or(0)))
        / discounted_cumulative_gain(best);
    (gain, reported(gain))
}

fn discounted_cumulative_gain(grades: impl IntoIterator<Item = i32>) -> f64 {
    (2..)
        .zip(grades.into_iter().take(NDCG_CUTOFF))
        .map(|(position, grade)| (2_f64.powi(grade) - 1.0) / f64::from(position).log2())
        .sum()
}
