//! No result breaks a condition: runs `relevance/conditions.txt` against `relevance/cinema_and_club.txt`.

use std::sync::LazyLock;

use jiff::ToSpan as _;
use jiff::civil::Time;
use marquee_search::document::{Document, DocumentKey, DocumentSupplement, EntityClass, Kind};
use marquee_search::index::{Index, Options};
use marquee_search::query::{Audience, Hit, Query, Scope, SearchOutcome, Sort};

use crate::catalog::TestCatalog;
use crate::queries::{test_query, zip_point};

const CATALOG_TEXT: &str = include_str!("relevance/cinema_and_club.txt");

static CATALOG: LazyLock<(TestCatalog, Index)> = LazyLock::new(|| {
    let catalog = TestCatalog::parse(CATALOG_TEXT);
    let index = Index::in_memory(Options::default()).unwrap();
    let mut writer = index.writer().unwrap();
    for document in &catalog.documents {
        let supplement = DocumentSupplement {
            age_rating: event_field(catalog.name_for_key(document.key), 11).to_owned(),
            ..DocumentSupplement::default()
        };
        writer.put_with(document, &supplement).unwrap();
    }
    writer.commit(b"").unwrap();
    (catalog, index)
});

#[test]
fn no_result_breaks_a_condition() {
    let mut faults = Vec::new();
    let lines = include_str!("relevance/conditions.txt").lines();
    for line in lines.filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let fields: Vec<&str> = line.split('|').map(str::trim).collect();
        let [text, conditions, answers] = fields[..] else { panic!("{line:?} needs three fields") };
        let outcome = search(&Scope::default(), &test_query(text));
        let found = names(&outcome.results.hits);
        let is_answer = |name: &&str| answers.split(' ').any(|answer| answer == *name);
        let is_right =
            if answers == "nothing" { found.is_empty() } else { found.iter().take(3).any(is_answer) };
        if !is_right {
            faults.push(format!("{text:?} finds {found:?}"));
        }
        let exception = conditions.split_once("except=").map(|(_conditions, title)| title);
        for hit in outcome.results.hits.iter().chain(&outcome.alternatives) {
            let name = CATALOG.0.name_for_key(hit.key);
            let mut broken = conditions.split_whitespace().filter(|condition| !meets(hit, name, condition));
            if let Some(condition) = broken.next().filter(|_condition| exception != Some(name)) {
                faults.push(format!("{text:?}: {name} breaks {condition}"));
            }
        }
    }
    assert!(faults.is_empty(), "{faults:#?}");
}

#[test]
fn an_audience_is_reported_only_if_every_result_suits_it() {
    let outcome = search(&Scope::default(), &test_query("kids"));
    assert_eq!((outcome.conditions.audience, outcome.results.understood.text.as_str()), (None, "kids"));

    let scope = Scope { audience: Some(Audience::Children), ..Scope::default() };
    let outcome = search(&scope, &test_query("kids"));
    assert_eq!(outcome.conditions.audience, Some(Audience::Children));
    assert!(!names(&outcome.results.hits).contains(&"kids"));
}

#[test]
fn finished_events_rank_last_unless_named() {
    for (text, sort) in [("", Sort::Relevance), ("movies", Sort::Relevance), ("animation", Sort::Rating)] {
        let hits = search(&Scope::default(), &Query { sort, ..test_query(text) }).results.hits;
        let is_finished = |hit: &Hit| hit.key.class == EntityClass::Event && hit.next_start.is_none();
        assert!(hits.is_sorted_by_key(is_finished) && hits.iter().any(is_finished), "{text}");
    }
    assert_eq!(names(&search(&Scope::default(), &test_query("dune")).results.hits), ["dune3", "dune"]);
}

#[test]
fn a_long_run_does_not_lower_the_rank() {
    let index = Index::in_memory(Options::default()).unwrap();
    let mut writer = index.writer().unwrap();
    let query = test_query("movies");
    for (id, days) in [(1, 1), (2, 60)] {
        let mut document = Document::new(DocumentKey::event_at_venue(id, 1), Kind::Movie, "Heat");
        document.starts = (1..=days).map(|day: i64| query.now + (day * 24).hours()).collect();
        writer.put(&document).unwrap();
    }
    writer.commit(b"").unwrap();
    let hits = index.search(&query, None).unwrap().hits;
    assert_eq!(hits[0].score, hits[1].score);
}

#[test]
fn a_general_word_does_not_hide_the_completion_of_a_word() {
    for text in ["padding", "padding show", "padding movie tickets"] {
        let hits = search(&Scope::default(), &test_query(text)).results.hits;
        assert_eq!(names(&hits), ["paddington"], "{text}");
    }
}

#[test]
fn a_suggested_genre_keeps_its_accents() {
    let index = Index::in_memory(Options::default()).unwrap();
    let mut writer = index.writer().unwrap();
    let mut document = Document::new(DocumentKey::event_at_venue(1, 1), Kind::Movie, "Heat");
    document.genres = vec!["Drama".to_owned(), "Títeres".to_owned()];
    writer.put(&document).unwrap();
    writer.commit(b"").unwrap();
    let suggestions = index.suggest("tite", None, test_query("").now).unwrap();
    assert_eq!(suggestions.into_iter().map(|suggestion| suggestion.text).collect::<Vec<_>>(), ["títeres"]);
}

#[test]
fn a_guessed_location_does_not_answer_near_me() {
    let query = Query { near: Some(zip_point("53202")), ..test_query("movies near me") };
    for is_guessed in [false, true] {
        let scope = Scope { is_near_guessed: is_guessed, ..Scope::default() };
        let outcome = search(&scope, &query);
        assert_eq!(outcome.conditions.needs_location, is_guessed);
        assert_eq!(names(&outcome.results.hits).contains(&"jaws"), is_guessed);
    }
}

fn search(scope: &Scope, query: &Query) -> SearchOutcome {
    CATALOG.1.search_in(scope, query, None).unwrap()
}

fn names(hits: &[Hit]) -> Vec<&'static str> {
    hits.iter().map(|hit| CATALOG.0.name_for_key(hit.key)).collect()
}

/// Returns an empty string if `name` is not an event.
fn event_field(name: &str, position: usize) -> &'static str {
    let line = CATALOG_TEXT.lines().find(|line| line.starts_with(&format!("event {name} |")));
    line.map_or("", |line| line.split('|').nth(position).unwrap().trim())
}

/// Judges by the catalog's labels and the performance that the hit shows.
fn meets(hit: &Hit, name: &str, condition: &str) -> bool {
    let label = event_field(name, 12);
    let minimum_age = label.split(' ').next().unwrap().parse::<u8>().ok();
    let start = hit.next_start.map(|start| test_query("").zone.to_datetime(start));
    let (key, value) = condition.split_once('=').unwrap_or((condition, ""));
    let (first, last) = value.split_once('-').unwrap_or_default();
    match key {
        "kids" => label.ends_with("kids"),
        "adults" => !label.ends_with("kids"),
        "age" => minimum_age.is_some_and(|age| age <= value.parse::<u8>().unwrap()),
        "least" => minimum_age.is_some_and(|age| age >= value.parse::<u8>().unwrap()),
        "days" => start.is_some_and(|start| {
            let day = (start - 6.hours()).day();
            let days = first.parse::<i8>().unwrap()..=last.parse().unwrap();
            start.month() == 12 && days.contains(&day)
        }),
        "time" => start.is_some_and(|start| {
            let [first, last] = [first, last].map(|time| time.parse::<Time>().unwrap());
            let time = start.time();
            if first <= last { first <= time && time <= last } else { first <= time || time <= last }
        }),
        "max" => hit.prices.is_some_and(|prices| prices.min_minor <= value.parse::<u64>().unwrap() * 100),
        "city" => hit.place.as_ref().is_some_and(|place| place.city == value),
        "kind" => hit.kind.word() == value,
        "genre" => hit.genres.iter().any(|genre| genre == value),
        "only" => name == value,
        "except" => true,
        _ => panic!("unknown condition {condition:?}"),
    }
}
