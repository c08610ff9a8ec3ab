//! Queries without a name: general words, cities in any position, and days.

use std::sync::Arc;

use jiff::civil::date;
use jiff::tz::TimeZone;
use marquee_search::document::{Document, DocumentKey, EntityClass, Kind};
use marquee_search::index::{Index, Options};
use marquee_search::query::{Query, Scope};

use crate::queries::{CATALOG, hit_names, name_set, run_search, test_query, zip_point};

#[test]
fn a_day_is_the_day_at_the_venue_in_any_zone_of_the_query() {
    let zones = ["America/Los_Angeles", "Asia/Tokyo"].map(|name| TimeZone::get(name).unwrap());
    let index = Index::in_memory(Options::default()).unwrap();
    let mut writer = index.writer().unwrap();
    for (venue, zone) in (1..).zip(&zones) {
        for day in 11..=18_u8 {
            let key = DocumentKey::event_at_venue(venue * 100 + u128::from(day), venue);
            let mut document = Document::new(key, Kind::Theatre, "Hamlet");
            let starts = [7, 22].map(|hour| date(2027, 1, day.cast_signed()).at(hour, 0, 0, 0));
            document.starts = starts.map(|start| zone.to_timestamp(start).unwrap()).into();
            writer.put(&document).unwrap();
        }
    }
    writer.commit(b"").unwrap();
    let scope = Scope { zones: Arc::new((1..).zip(zones).collect()), ..Scope::default() };
    let mut one_day = scope.clone();
    one_day.first_day = Some(date(2027, 1, 14));
    one_day.last_day = one_day.first_day;

    // It is Monday, January 11 in Los Angeles, and already Tuesday in Tokyo.
    let now = "2027-01-11T20:00Z".parse().unwrap();
    for (text, scope, expected) in [
        ("hamlet Jan 13", &scope, [113, 213]),
        ("tomorrow", &scope, [112, 213]),
        ("monday", &scope, [111, 218]),
        ("tomorrow", &one_day, [114, 214]),
    ] {
        let [utc, sydney] = ["UTC", "Australia/Sydney"].map(|zone| {
            let query = Query { zone: TimeZone::get(zone).unwrap(), ..Query::new(text, now) };
            index.search_in(scope, &query, None).unwrap().results
        });
        assert_eq!(utc, sydney, "{text}");
        let mut found: Vec<u128> = utc.hits.iter().map(|hit| hit.key.id).collect();
        found.sort_unstable();
        assert_eq!(found, expected, "{text}");
    }
}

#[test]
fn general_words_and_word_order_change_no_result() {
    let events = |text: &str| {
        let mut results = run_search(&Query { near: Some(zip_point("94610")), ..test_query(text) });
        results.hits.retain(|hit| hit.key.class == EntityClass::Event);
        name_set(&hit_names(&results))
    };
    for (typed, plain) in [
        ("events near me", "near me"),
        ("shows next weekend", "next weekend"),
        ("things to do in nashville", "in nashville"),
        ("what's on tomorrow?", "tomorrow"),
        ("showtimes 94610", "94610"),
        ("Was ist los in Nashville", "in nashville"),
        ("Veranstaltungen in meiner Nähe", "near me"),
        ("qué hacer en Nashville", "in nashville"),
        ("Brooklyn NY", "in brooklyn"),
        ("nyc events", "in new york"),
        ("concerts in LA", "concerts in los angeles"),
        ("san francisco movies", "movies in san francisco"),
        ("Kinoprogramm San Francisco", "Kino in san francisco"),
        ("oakland california jazz this weekend", "jazz in oakland this weekend"),
        ("kid-friendly chicago", "kids in chicago"),
        ("moveis in chicago", "Filme in chicago"),
        ("El lago de los cisnes", "swan lake"),
        ("two tickets to an opera", "opera"),
        ("at 8pm on friday movies", "movies friday 7:30-8:30pm"),
        ("talks", "lectures"),
    ] {
        assert!(!events(plain).is_empty(), "{plain}");
        assert_eq!(events(typed), events(plain), "{typed}");
    }
    assert!(hit_names(&run_search(&test_query("the who tickets")))[..2].contains(&"the-who"));
}

#[test]
fn alternatives_need_a_location_or_date_and_an_empty_result() {
    let search = |text: &str| CATALOG.1.search_in(&Scope::default(), &test_query(text), None).unwrap();
    for (text, general) in [
        ("xyzzy in nashville", "events in nashville"),
        ("bluegrass in la this month", "events in los angeles this month"),
        ("nashville movies", "events in nashville"),
        ("xyzzy tomorrow under $30", "events tomorrow under $30"),
    ] {
        let mut outcome = search(text);
        assert_eq!(outcome.results.total, 0, "{text}");
        assert!(!outcome.alternatives.is_empty(), "{text}");
        outcome.results.hits = outcome.alternatives;
        assert_eq!(name_set(&hit_names(&outcome.results)), name_set(&hit_names(&search(general).results)));
    }
    for text in ["xyzzy", "jazz in chicago"] {
        assert_eq!(search(text).alternatives, [], "{text}");
    }
}

#[test]
fn a_title_of_general_words_is_not_dropped() {
    let index = Index::in_memory(Options::default()).unwrap();
    let mut writer = index.writer().unwrap();
    for (id, title, start) in [
        (1, "Our Town", "2026-12-03T20:00Z"),
        (2, "7 años", "2026-12-04T20:00Z"),
        (3, "Things to Do", "2026-12-05T20:00Z"),
    ] {
        let mut document = Document::new(DocumentKey::event_at_venue(id, 1), Kind::Theatre, title);
        document.starts = vec![start.parse().unwrap()];
        writer.put(&document).unwrap();
    }
    writer.commit(b"").unwrap();
    for (text, total) in [
        ("our town", 1),
        ("our town thursday", 1),
        ("our town friday", 0),
        ("things to do friday", 1),
        ("7 años", 1),
    ] {
        assert_eq!(index.search(&test_query(text), None).unwrap().total, total, "{text}");
    }
}
