//! Rules that each need a few particular events: languages, accessibility, completions and the order by price.

use std::cell::Cell;

use jiff::ToSpan as _;
use marquee_search::PricedResult;
use marquee_search::document::{Accessibility, Currency, Document, DocumentKey, Kind, PriceRange};
use marquee_search::index::{Index, Options};
use marquee_search::query::{Query, QueryLanguage, Scope, Sort};

use crate::queries::test_query;

/// Returns an event that starts in an hour, on a Wednesday.
fn event(id: u128, kind: Kind, title: &str) -> Document {
    let starts = vec![test_query("").now + 1.hour()];
    Document { starts, ..Document::new(DocumentKey::event_at_venue(id, 1), kind, title) }
}

fn index_of(documents: &[Document]) -> Index {
    let index = Index::in_memory(Options::default()).unwrap();
    let mut writer = index.writer().unwrap();
    for document in documents {
        writer.put(document).unwrap();
    }
    writer.commit(b"").unwrap();
    index
}

fn index_of_plays(titles: &[&str]) -> Index {
    index_of(&Vec::from_iter((1..).zip(titles).map(|(id, title)| event(id, Kind::Theatre, title))))
}

fn titles(index: &Index, language: Option<QueryLanguage>, text: &str) -> Vec<String> {
    let scope = Scope { language, ..Scope::default() };
    let hits = index.search_in(&scope, &test_query(text), None).unwrap().results.hits;
    hits.into_iter().map(|hit| hit.title.text).collect()
}

#[test]
fn titles_are_found_in_every_language_of_the_page() {
    let all = [
        "Les Enfants du Paradis",
        "La Nuit des rois",
        "Ce soir on improvise",
        "Sexta-Feira 13",
        "Bruno Mars",
        "Pour Some Sugar",
        "Mardi Gras Ball",
        "One Piece",
    ];
    let index = index_of_plays(&all);
    for language in [None, Some(QueryLanguage::French), Some(QueryLanguage::Portuguese)] {
        for title in all {
            assert_eq!(titles(&index, language, title), [title], "{language:?}");
        }
    }
}

#[test]
fn an_ambiguous_word_is_a_condition_only_in_its_language() {
    let index = index_of_plays(&["Hamlet"]);
    let has_dates = |language, text: &str| {
        let scope = Scope { language, ..Scope::default() };
        index.search_in(&scope, &test_query(text), None).unwrap().results.understood.dates.is_some()
    };
    assert!(has_dates(Some(QueryLanguage::Portuguese), "hamlet quarta"));
    assert!(has_dates(None, "ingressos hamlet quarta"));
    assert!(!has_dates(None, "hamlet quarta"));
    assert!(!has_dates(Some(QueryLanguage::French), "hamlet quarta"));
    // A title in the other language does not hide the date.
    assert!(has_dates(Some(QueryLanguage::Portuguese), "amanhã Les Enfants du Paradis"));
    assert!(has_dates(None, "Les Enfants du Paradis amanhã"));

    for text in ["peça", "peças", "peça quarta"] {
        assert_eq!(titles(&index, Some(QueryLanguage::Portuguese), text), ["Hamlet"], "{text}");
    }
    assert_eq!(titles(&index, Some(QueryLanguage::French), "pièce hamlet"), ["Hamlet"]);
}

#[test]
fn valid_words_get_no_spelling_suggestion() {
    let index = index_of_plays(&["Your Hamlet", "Marie", "Four Seasons"]);
    let suggestion = |text| index.search(&test_query(text), None).unwrap().did_you_mean;
    for text in ["billets pour hamlet", "magie", "yout hamlet"] {
        assert_eq!(suggestion(text), None, "{text}");
    }
    assert_eq!(suggestion("billets pour hamlt").as_deref(), Some("billets pour hamlet"));
}

#[test]
fn the_text_can_ask_for_accessibility() {
    let index = index_of(&[
        Document { accessibility: Accessibility::WHEELCHAIR, ..event(1, Kind::Opera, "Tosca") },
        Document { accessibility: Accessibility::CAPTIONS, ..event(2, Kind::Opera, "Carmen") },
        event(3, Kind::Sport, "Wheelchair Rugby"),
    ]);
    for (text, title) in [
        ("wheelchair accessible opera", "Tosca"),
        ("opéra accessible en fauteuil roulant", "Tosca"),
        ("opera with captions", "Carmen"),
        ("wheelchair rugby", "Wheelchair Rugby"),
    ] {
        assert_eq!(titles(&index, None, text), [title], "{text}");
    }
}

#[test]
fn a_rare_word_also_finds_longer_ones() {
    let index = index_of_plays(&["Stargazers", "Star Wars"]);
    assert_eq!(titles(&index, None, "star"), ["Star Wars", "Stargazers"]);
    assert_eq!(titles(&index, None, "star wars"), ["Star Wars"]);
}

#[test]
fn pages_are_sorted_by_the_shown_price() {
    let priced = |id: u8| {
        let minor = u64::from(id) * 1_000;
        let prices = Some(PriceRange { currency: Currency::USD, min_minor: minor, max_minor: 90_000 });
        Document { prices, ..event(id.into(), Kind::Concert, "Recital") }
    };
    let index = index_of(&Vec::from_iter((1..=6).map(priced)));
    let lookups = Cell::new(0);
    let shown_price = |result: PricedResult| {
        lookups.set(lookups.get() + 1);
        match result.key.id {
            1 => Some(4_500),
            3 => None,
            id => u64::try_from(id * 1_000).ok(),
        }
    };
    let mut query = Query { sort: Sort::Price, limit: 2, ..test_query("") };
    for expected in [[2, 4], [1, 5], [6, 3]] {
        let found = index.search_with_prices(&Scope::default(), &query, None, Some(&shown_price)).unwrap();
        assert_eq!(Vec::from_iter(found.results.hits.iter().map(|hit| hit.key.id)), expected);
        assert!(query.cursor.is_some() || lookups.get() == 4, "the first page needs no price beyond its end");
        query.cursor = found.results.next;
    }
    assert_eq!(query.cursor, None);
}
