//! Tests for valid documents, and for each kind of error with its position.

use super::*;
use crate::import::diagnostic::DIAGNOSTICS_MAX;

const SAMPLE_DOCUMENT: &str = r##"{
  "marquee_catalog": 1,
  "venues": [
    {"key": "fox", "kind": "theater", "name": "Fox Theater", "city": "Oakland", "country": "US",
     "time_zone": "America/Los_Angeles",
     "halls": [
       {"key": "main", "name": "Main hall", "seat_map": {
         "price_categories": [{"key": "stalls", "name": "Stalls", "color": "#aa0000"}],
         "sections": [{"key": "s", "name": "Stalls", "price_category": "stalls",
                       "blocks": [{"rows": "A-C", "seats": 5, "at": [0, 4]}]}]}}
     ]}
  ],
  "offers": [{"key": "play", "currency": "USD", "prices": [{"category": "stalls", "amount": 4500}]}],
  "events": [{"key": "hamlet", "kind": "theatre", "title": "Hamlet"}],
  "performances": [
    {"event": "hamlet", "hall": "main", "offer": "play", "starts": ["+3d 19:30"]}
  ]
}"##;

fn to_sources(texts: &[&str]) -> Vec<SourceFile> {
    let source =
        |(nth, text): (usize, &&str)| SourceFile { name: format!("{nth}.json"), text: (*text).to_owned() };
    texts.iter().enumerate().map(source).collect()
}

fn validation_errors(texts: &[&str]) -> Vec<String> {
    let messages = check(&to_sources(texts), &SalesDefaults::default()).unwrap_err();
    messages.iter().map(ToString::to_string).collect()
}

/// Returns the errors for `SAMPLE_DOCUMENT` after replacing `from` with `to`.
fn errors_after_replacing(from: &str, to: &str) -> Vec<String> {
    assert!(SAMPLE_DOCUMENT.contains(from), "{from}");
    validation_errors(&[&SAMPLE_DOCUMENT.replacen(from, to, 1)])
}

#[test]
fn a_catalog_may_be_spread_over_documents_in_any_order() {
    let whole = check(&to_sources(&[SAMPLE_DOCUMENT]), &SalesDefaults::default()).unwrap();
    assert_eq!((whole.venues.len(), whole.halls.len(), whole.events.len()), (1, 1, 1));
    assert_eq!(whole.performances[0].key, "hamlet/main/+3d 19:30");
    assert_eq!(whole.halls[0].map.seats.len(), 15);
    let document: Value = serde_json::from_str(SAMPLE_DOCUMENT).unwrap();
    let parts: Vec<String> = TOP_LEVEL_LISTS
        .iter()
        .rev()
        .map(|list| serde_json::json!({"marquee_catalog": 1, *list: document[*list]}).to_string())
        .collect();
    let parts: Vec<&str> = parts.iter().map(String::as_str).collect();
    let spread = check(&to_sources(&parts), &SalesDefaults::default()).unwrap();
    assert_eq!(format!("{spread:?}"), format!("{whole:?}"));
}

#[test]
fn objects_are_counted_per_hall() {
    let objects = format!(r#""unknown": [{}0], "seat_map""#, "{},".repeat(200_000));
    let sources = to_sources(&[&SAMPLE_DOCUMENT.replace(r#""seat_map""#, &objects)]);
    let error = check(&sources, &SalesDefaults::default()).unwrap_err().remove(0);
    assert_eq!(error.pointer, "/venues/0/halls/0");
    assert_eq!(error.detail, "the file exceeds the limit of 200000 objects per entry");
}

#[test]
fn non_catalog_documents_are_rejected() {
    assert_eq!(
        validation_errors(&["{\n  \"marquee_catalog\": 1,\n  x}"]),
        ["0.json:3:3: invalid JSON: key must be a string"]
    );
    assert!(
        validation_errors(&["[]"])[0].starts_with("0.json:1:1: a catalog document must be a JSON object")
    );
    assert!(validation_errors(&["{\"venues\": []}"])[0].contains("it must have \"marquee_catalog\": 1"));
    assert!(
        validation_errors(&["{\n\"marquee_catalog\": 2}"])[0]
            .starts_with("0.json:2:20: /marquee_catalog: only version 1")
    );
    let unknown = validation_errors(&["{\"marquee_catalog\": 1,\n \"venue\": []}"]);
    assert!(
        unknown[0].starts_with("0.json:2:11: /venue: unknown field; expected one of: venues"),
        "{unknown:?}"
    );
    assert!(
        validation_errors(&["{\"marquee_catalog\": 1, \"events\": {}}"])[0]
            .ends_with("/events: must be a list")
    );
}

#[test]
fn every_error_has_its_line_and_field() {
    // Each case: old text, new text, then the expected line, text at the reported column, pointer and
    // message.
    let cases = [
        ("\"name\": \"Fox Theater\"", "\"name\": 7", 4, "7,", "/venues/0/name", "invalid type"),
        ("\"city\"", "\"town\"", 4, "\"Oakland\"", "/venues/0/town", "unknown field `town`"),
        ("\"US\"", "\"Utopia\"", 4, "\"Utopia\"", "/venues/0/country", "must be an ISO 3166 code"),
        ("Los_Angeles", "Gotham", 5, "\"America/G", "/venues/0/time_zone", "must be a zone"),
        (
            "A-C",
            "A-9",
            10,
            "\"A-9\"",
            "/venues/0/halls/0/seat_map/sections/0/blocks/0/rows",
            "A-9 is not a valid range",
        ),
        (
            "\"seats\": 5",
            "\"seats\": -5",
            10,
            "-5",
            "/venues/0/halls/0/seat_map/sections/0/blocks/0/seats",
            "invalid value",
        ),
        ("USD", "ZZZ", 13, "\"ZZZ\"", "/offers/0/currency", "ZZZ is not an ISO 4217 currency"),
        ("4500", "-1", 13, "-1}", "/offers/0/prices/0/amount", "must be between 0"),
        (
            "{\"category\": \"stalls\"",
            "{\"category\": \"boxes\"",
            16,
            "\"play\"",
            "/performances/0/offer",
            "the offer \"play\" has a price for \"boxes\"",
        ),
        ("Hamlet", "", 14, "\"\"}", "/events/0/title", "must not be empty"),
        ("theatre", "circus", 14, "\"circus\"", "/events/0/kind", "write one of: movie"),
        ("\"key\": \"hamlet\", ", "", 14, "{\"kind\"", "/events/0/key", "must have a key"),
        ("+3d 19:30", "+3d 7:30", 16, "\"+3d", "/performances/0/starts/0", "7:30 may be 07:30 or"),
        (
            "+3d 19:30",
            "2027-03-14T02:30",
            16,
            "[\"2027",
            "/performances/0/starts",
            "2027-03-14T02:30: there is no 2027-03-14T02:30",
        ),
        (", \"starts\": [\"+3d 19:30\"]", "", 16, "{\"event", "/performances/0", "must have \"starts\""),
        (
            "\"event\": \"hamlet\"",
            "\"event\": \"macbeth\"",
            16,
            "\"macbeth\"",
            "/performances/0/event",
            "there is no event with the key \"macbeth\"",
        ),
    ];
    for (from, to, line, place, field, words) in cases {
        assert!(SAMPLE_DOCUMENT.contains(from), "{from}");
        let text = SAMPLE_DOCUMENT.replacen(from, to, 1);
        let messages = check(&to_sources(&[&text]), &SalesDefaults::default()).unwrap_err();
        let found = messages.iter().any(|messages| {
            let rest = &text.lines().nth(messages.line - 1).unwrap()[messages.column - 1..];
            messages.line == line
                && rest.starts_with(place)
                && messages.pointer == field
                && messages.detail.starts_with(words)
        });
        assert!(found, "{line} {place} {field} {words}\n{messages:#?}");
    }
}

#[test]
fn errors_are_reported_together_up_to_a_limit() {
    let two = SAMPLE_DOCUMENT.replace("\"US\"", "\"Atlantis\"").replace("\"Hamlet\"", "\"\"");
    let messages = validation_errors(&[&two]);
    assert_eq!(messages.len(), 2, "{messages:#?}");
    let twice = validation_errors(&[
        SAMPLE_DOCUMENT,
        "{\"marquee_catalog\": 1, \"events\": [{\"key\": \"hamlet\", \"kind\": \"talk\", \"title\": \"H\"}]}",
    ]);
    assert_eq!(twice, ["1.json:1:43: /events/0/key: there is another event with the key \"hamlet\""]);
    let events = vec!["{}"; 1_000].join(",\n");
    let many = validation_errors(&[&format!("{{\"marquee_catalog\": 1, \"events\": [{events}]}}")]);
    assert_eq!(many.len(), DIAGNOSTICS_MAX);
}

#[test]
fn series_size_is_limited_and_duplicate_starts_are_rejected() {
    let daily = |days: u64| {
        format!("\"daily\": {{\"from_day\": 1, \"days\": {days}, \"times\": [\"14:00\", \"19:30\"]}}")
    };
    let runs = SAMPLE_DOCUMENT.replace("\"starts\": [\"+3d 19:30\"]", &daily(30));
    assert_eq!(check(&to_sources(&[&runs]), &SalesDefaults::default()).unwrap().performances.len(), 60);
    let messages = errors_after_replacing("\"starts\": [\"+3d 19:30\"]", &daily(4_000_000_000));
    assert!(
        messages[0].contains("/performances/0/daily/days: must be at most 2000 performances"),
        "{messages:?}"
    );
    let messages = errors_after_replacing("[\"+3d 19:30\"]", "[\"+3d 19:30\", \"+3d 19:30\"]");
    assert!(
        messages[0].contains("there is another performance with the key \"hamlet/main/+3d 19:30\""),
        "{messages:?}"
    );
}

#[test]
fn demo_catalog_is_valid_and_has_the_documented_size() {
    let sources = SourceFile::demo();
    let checked = check(&sources, &SalesDefaults::default());
    let checked = checked.unwrap_or_else(|mistakes| {
        panic!("{}", mistakes.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"))
    });
    assert_eq!((checked.venues.len(), checked.events.len(), checked.performances.len()), (12, 60, 300));
    let seats = |key: &str| {
        let hall = checked.halls.iter().find(|hall| hall.key == key).unwrap();
        hall.map.summary().capacity()
    };
    assert!((49_000..52_000).contains(&seats("rice-eccles-bowl")), "{}", seats("rice-eccles-bowl"));
    assert!((1_400..1_800).contains(&seats("majestic-main")), "{}", seats("majestic-main"));
    assert_eq!(checked.halls.iter().filter(|hall| hall.key.starts_with("grand-lake")).count(), 3);
    assert!(sources.iter().map(|source| source.text.len()).sum::<usize>() < 400_000);
    // Every description has at least two sentences.
    assert!(checked.events.iter().all(|event| event.facts.description.matches(['.', '?']).count() >= 2));
}
