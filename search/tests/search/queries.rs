//! Tests for filters, sorting, pagination, facets, availability and invalid queries, using the fixed catalog.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use jiff::{Timestamp, ToSpan};
use marquee_search::document::{
    Accessibility, Currency, Document, DocumentKey, DocumentSupplement, EntityClass, Kind,
};
use marquee_search::feed::Interests;
use marquee_search::index::{Index, Options};
use marquee_search::places::{self, Point};
use marquee_search::query::{
    LocationConstraint, Money, PriceBand, Query, Refusal, Results, SearchError, Sort,
};
use marquee_search::suggest::SuggestionTarget;

use crate::catalog::{NOW, TestCatalog};

pub(crate) static CATALOG: LazyLock<(TestCatalog, Index)> = LazyLock::new(|| {
    let catalog = TestCatalog::load();
    let index = Index::in_memory(Options::default()).unwrap();
    let mut writer = index.writer().unwrap();
    for document in &catalog.documents {
        writer.put(document).unwrap();
    }
    writer.commit(b"").unwrap();
    (catalog, index)
});

pub(crate) fn test_query(text: &str) -> Query {
    let mut query = Query::new(text, NOW.parse().unwrap());
    query.zone = jiff::tz::TimeZone::get("America/Chicago").unwrap();
    query.limit = 100;
    query
}

pub(crate) fn run_search(query: &Query) -> Results {
    CATALOG.1.search(query, None).unwrap()
}

pub(crate) fn hit_names(results: &Results) -> Vec<&'static str> {
    results.hits.iter().map(|hit| CATALOG.0.name_for_key(hit.key)).collect()
}

pub(crate) fn name_set(names: &[&'static str]) -> BTreeSet<&'static str> {
    names.iter().copied().collect()
}

pub(crate) fn zip_point(zip: &str) -> Point {
    places::by_zip(zip.parse().unwrap()).unwrap().point.unwrap()
}

fn expect_refusal(query: &Query) -> Refusal {
    match CATALOG.1.search(query, None) {
        Err(SearchError::Refused(refusal)) => refusal,
        other => panic!("expected a refusal, got {other:?}"),
    }
}

#[test]
fn parts_of_a_compound_word_find_it() {
    let index = Index::in_memory(Options::default()).unwrap();
    let mut writer = index.writer().unwrap();
    for (id, title) in (1..).zip(["Oratorium", "Weihnachtsoratorium", "The Nutcracker", "Remembering"]) {
        let key = DocumentKey { class: EntityClass::Event, id, at: 0 };
        let mut document = Document::new(key, Kind::Concert, title);
        document.starts = vec![NOW.parse::<Timestamp>().unwrap() + 48.hours()];
        writer.put(&document).unwrap();
    }
    writer.commit(b"").unwrap();
    for (text, expected) in [
        ("oratorium", vec![1, 2]),
        ("weihnachts oratorium", vec![2]),
        ("nut cracker", vec![3]),
        ("ring", vec![]),
    ] {
        let results = index.search(&test_query(text), None).unwrap();
        assert_eq!(results.hits.iter().map(|hit| hit.key.id).collect::<Vec<_>>(), expected, "{text}");
    }
}

#[test]
fn trailing_city_name_is_a_location() {
    for (text, label, words, nearby) in [
        ("san francisco", "San Francisco, CA", "", "sunday-brunch"),
        ("stand-up brooklyn", "Brooklyn, NY", "stand-up", "cellar-late"),
        ("jazz oakland this weekend", "Oakland, CA", "jazz", "sunday-brunch"),
    ] {
        let results = run_search(&test_query(text));
        assert!(hit_names(&results).contains(&nearby), "{text}");
        assert_eq!(results.understood.text, words);
        assert_eq!(results.understood.place.unwrap().label, label);
    }
    for text in ["hamilton", "casablanca", "music for hamburg", "\"san francisco\""] {
        assert_eq!(run_search(&test_query(text)).understood.place, None, "{text}");
    }
}

#[test]
fn event_named_like_a_city_comes_before_the_events_there() {
    // The musical plays in Los Angeles, and the folk jam in Evanston.
    let found = hit_names(&run_search(&test_query("chicago")));
    assert_eq!(found[0], "chicago-musical");
    assert!(found.contains(&"free-folk"));
    assert!(!hit_names(&run_search(&test_query("comedy chicago"))).contains(&"chicago-musical"));
}

#[test]
fn filters_hold_for_every_result() {
    let mut by_kind = test_query("");
    by_kind.filters.kinds = BTreeSet::from([Kind::Opera]);
    assert_eq!(
        name_set(&hit_names(&run_search(&by_kind))),
        name_set(&["magic-flute", "carmen", "boheme", "traviata"])
    );

    let mut by_genre = test_query("");
    by_genre.filters.genres = vec!["BLUEGRASS".to_owned()];
    assert_eq!(name_set(&hit_names(&run_search(&by_genre))), name_set(&["opry", "bluegrass-ryman"]));

    let mut by_language = test_query("");
    by_language.filters.language = Some("fr-CA".to_owned());
    assert_eq!(
        name_set(&hit_names(&run_search(&by_language))),
        name_set(&["bourgeois", "carmen", "paris-jazz", "amelie"])
    );

    let mut by_price = test_query("movie");
    by_price.filters.price_max = Some(Money { currency: Currency::USD, minor: 900 });
    assert_eq!(
        name_set(&hit_names(&run_search(&by_price))),
        name_set(&["up", "elf", "totoro", "planet-earth", "jazz-loft"])
    );

    let mut in_city = test_query("");
    in_city.filters.place = Some(LocationConstraint::City("Nashville".to_owned()));
    assert_eq!(
        name_set(&hit_names(&run_search(&in_city))),
        name_set(&["v:ryman", "v:grand-ole", "willie", "opry", "bluegrass-ryman", "dolly"])
    );
    in_city.filters.place = Some(LocationConstraint::City("montreal".to_owned()));
    assert!(hit_names(&run_search(&in_city)).contains(&"canadiens"));
    in_city.filters.place = Some(LocationConstraint::City("Portland, OR".to_owned()));
    assert_eq!(hit_names(&run_search(&in_city)), ["v:crystal-or"]);
    in_city.filters.place = Some(LocationConstraint::City("Atlantis".to_owned()));
    assert_eq!(run_search(&in_city).total, 0);

    let mut around = test_query("");
    around.filters.kinds = BTreeSet::from([Kind::Concert]);
    around.filters.place =
        Some(LocationConstraint::Zip { zip: "60035".parse().unwrap(), radius_km: Some(5.0) });
    assert_eq!(name_set(&hit_names(&run_search(&around))), name_set(&["guess-who", "blues-chi"]));
    around.filters.place =
        Some(LocationConstraint::Point { point: zip_point("60035"), radius_km: Some(20_000.0) });
    assert!(run_search(&around).total > 40);
}

#[test]
fn date_filter_selects_the_matching_venue() {
    let day = |day: i64| "2026-12-01T06:00:00Z".parse::<Timestamp>().unwrap() + ((day - 1) * 24).hours();
    let mut by_dates = test_query("hamilton");
    by_dates.filters.from = Some(day(5));
    by_dates.filters.to = Some(day(6));
    by_dates.near = Some(zip_point("94103"));
    let hit = &run_search(&by_dates).hits[0];
    assert_eq!(hit.place.as_ref().unwrap().venue, "Orpheum Theatre");
    assert_eq!(hit.next_start.unwrap().to_string(), "2026-12-06T01:00:00Z");
    assert!(hit.distance_km.unwrap() < 5.0);
    // The San Francisco run has ended by then.
    by_dates.filters.from = Some(day(20));
    by_dates.filters.to = Some(day(21));
    assert_eq!(run_search(&by_dates).hits[0].place.as_ref().unwrap().venue, "Richard Rodgers Theatre");
    by_dates.filters.from = Some(day(200));
    by_dates.filters.to = None;
    assert_eq!(run_search(&by_dates).total, 0);
    // Past events are found only with an explicit date range.
    assert!(!hit_names(&run_search(&test_query("radiohead"))).contains(&"past"));
    let mut earlier = test_query("radiohead");
    earlier.filters.from = Some(day(-30));
    assert_eq!(hit_names(&run_search(&earlier)), ["past"]);
    // An event without performances is found unless the query has a date.
    assert!(hit_names(&run_search(&test_query("adele"))).contains(&"coming-soon"));
    assert!(!hit_names(&run_search(&test_query("adele in december"))).contains(&"coming-soon"));
}

#[test]
fn filters_override_the_query_text() {
    let mut typed = test_query("jazz in new orleans");
    typed.filters.place = Some(LocationConstraint::City("Toronto".to_owned()));
    let results = run_search(&typed);
    assert_eq!(hit_names(&results), ["gregory-porter"]);
    assert_eq!((results.understood.text.as_str(), &results.understood.place), ("jazz", &None));

    let results = run_search(&test_query("jazz near 60601 this weekend under $40"));
    let understood = results.understood;
    assert_eq!(understood.text, "jazz");
    assert_eq!(understood.place.unwrap().label, "60601 Chicago, IL");
    assert_eq!(understood.dates.unwrap().0.to_string(), "2026-12-04T23:00:00Z");
    assert_eq!(understood.price_max, Some(Money { currency: Currency::USD, minor: 4_000 }));

    let unknown = run_search(&test_query("jazz 60627"));
    assert!(unknown.understood.unknown_zip.unwrap().near.contains(&"60626".parse().unwrap()));

    let mut literal = test_query("jazz tonight");
    literal.understand = false;
    assert_eq!(run_search(&literal).understood.dates, None);
}

#[test]
fn results_follow_the_requested_sort_order() {
    let sorted = |sort, text: &str| {
        let mut query = test_query(text);
        query.sort = sort;
        query.near = Some(zip_point("60601"));
        run_search(&query).hits
    };
    let by_date = sorted(Sort::Date, "jazz");
    assert!(by_date[0].next_start.is_some());
    // Results without a start time come last.
    assert!(by_date.is_sorted_by_key(|hit| hit.next_start.unwrap_or(Timestamp::MAX)));
    let by_distance = sorted(Sort::Distance, "jazz");
    assert!(by_distance.is_sorted_by(|a, b| a.distance_km.unwrap_or(1e9) <= b.distance_km.unwrap_or(1e9)));
    let by_price = sorted(Sort::Price, "jazz");
    let price = |hit: &marquee_search::query::Hit| hit.prices.map_or(u64::MAX, |prices| prices.min_minor);
    assert!(by_price.is_sorted_by_key(price) && price(&by_price[0]) <= 1_500);
    let by_rating = sorted(Sort::Rating, "jazz");
    assert!(by_rating.is_sorted_by(|a, b| a.rating >= b.rating));
    assert!(sorted(Sort::Relevance, "jazz").is_sorted_by(|a, b| a.score >= b.score));
}

#[test]
fn pagination_has_no_gaps_or_duplicates() {
    for sort in [Sort::Relevance, Sort::Date, Sort::Price, Sort::Rating] {
        let mut query = test_query("");
        query.sort = sort;
        query.limit = 7;
        let total = run_search(&query).total;
        let mut all = Vec::new();
        loop {
            let page = run_search(&query);
            all.extend(hit_names(&page));
            // Time advances between pages.
            query.now += 90.seconds();
            match page.next {
                Some(next) => query.cursor = Some(next),
                None => break,
            }
        }
        assert_eq!(all.len(), total, "by {sort:?}");
        assert_eq!(name_set(&all).len(), total, "by {sort:?}");
    }
}

#[test]
fn facets_count_results() {
    let mut counted = test_query("jazz");
    counted.facets = true;
    let results = run_search(&counted);
    let facets = results.facets.unwrap();
    assert_eq!(facets.kinds.values().sum::<usize>(), results.total);
    let concerts = results.hits.iter().filter(|hit| hit.kind == Kind::Concert).count();
    assert_eq!(facets.kinds[&Kind::Concert], concerts);
    // An event in both cities counts in both.
    assert!(facets.cities["Chicago, IL"] >= 3 && facets.cities["New York, NY"] >= 2, "{:?}", facets.cities);
    assert!(facets.genres["jazz"] >= 10);
    assert_eq!(facets.languages["fr"], 1);
    let cheap = |band| facets.prices.get(&(Currency::USD, band)).copied().unwrap_or_default();
    assert!(cheap(PriceBand::Under25) >= 1 && cheap(PriceBand::Free) == 0);
    assert_eq!(run_search(&test_query("jazz")).facets, None);
}

#[test]
fn sold_out_performances_are_excluded() {
    let (catalog, index) = &*CATALOG;
    let venue_of =
        |name: &str| catalog.documents.iter().find(|d| catalog.name_for_key(d.key) == name).unwrap().key.id;
    let rodgers = venue_of("v:rodgers");
    let evening = "2026-12-04T01:00:00Z".parse::<Timestamp>().unwrap();
    // New York is sold out, and so is one evening in San Francisco.
    let is_available =
        |key: DocumentKey, start: Timestamp| key.at != rodgers && start != evening + 24.hours();
    let results = index.search(&test_query("hamilton"), Some(&is_available)).unwrap();
    assert_eq!(results.hits[0].place.as_ref().unwrap().venue, "Orpheum Theatre");
    assert_eq!(results.hits[0].next_start, Some(evening));
    let nothing = index.search(&test_query("hamilton"), Some(&|_, _| false)).unwrap();
    assert!(nothing.hits.iter().all(|hit| hit.key.class != EntityClass::Event));
}

#[test]
fn corrections_are_offered_and_words_marked() {
    let results = run_search(&test_query("tayler swift tour"));
    assert_eq!(results.did_you_mean.as_deref(), Some("taylor swift tour"));
    assert_eq!(run_search(&test_query("taylor swift")).did_you_mean, None);
    let hit = &run_search(&test_query("chekhov estate")).hits[0];
    let snippet = hit.snippet.as_ref().unwrap();
    let marked: Vec<&str> = snippet.marks.iter().map(|mark| &snippet.text[mark.clone()]).collect();
    assert_eq!(marked, ["Chekhov's", "estate"]);
    let title = &run_search(&test_query("boheme")).hits[0].title;
    assert_eq!(&title.text[title.marks[0].clone()], "Bohème");
}

#[test]
fn invalid_queries_are_rejected() {
    let mut far = test_query("jazz");
    for radius_km in [-1.0, 0.0, f64::NAN, f64::INFINITY, 1e9] {
        far.filters.place =
            Some(LocationConstraint::Point { point: zip_point("60601"), radius_km: Some(radius_km) });
        assert_eq!(expect_refusal(&far), Refusal::Radius, "for {radius_km}");
    }
    far.filters.place = Some(LocationConstraint::Zip { zip: "60600".parse().unwrap(), radius_km: None });
    assert!(expect_refusal(&far).to_string().starts_with("there is no zip code 60600; similar codes are 60"));
    far.filters.place = Some(LocationConstraint::Zip { zip: "09002".parse().unwrap(), radius_km: None });
    assert!(matches!(expect_refusal(&far), Refusal::NowhereZip(_)));

    let mut reversed = test_query("jazz");
    reversed.filters.from = Some(reversed.now);
    reversed.filters.to = Some(reversed.now - 1.hours());
    assert_eq!(expect_refusal(&reversed), Refusal::Dates);

    let mut by_distance = test_query("jazz");
    by_distance.sort = Sort::Distance;
    assert_eq!(expect_refusal(&by_distance), Refusal::SortWithoutPlace);

    for text in ["x".repeat(10_000), "a ".repeat(100)] {
        assert!(matches!(expect_refusal(&test_query(&text)), Refusal::Text(_)));
    }

    let mut paged = test_query("jazz");
    paged.limit = 2;
    let next = run_search(&paged).next.unwrap();
    for cursor in ["", "x", "🎭", &next[1..], &format!("{next}{next}")] {
        paged.cursor = Some(cursor.to_owned());
        assert_eq!(expect_refusal(&paged), Refusal::Cursor, "for {cursor:?}");
    }
    let mut other = test_query("opera");
    other.cursor = Some(next);
    assert_eq!(expect_refusal(&other), Refusal::Cursor);
}

#[test]
fn special_characters_are_plain_text() {
    let texts = [
        r#"""#,
        r#""unbalanced quote jazz"#,
        "jazz)",
        "title:jazz AND (",
        "^.*$",
        "jazz^9999999999",
        "[* TO *]",
        "-jazz",
        "+jazz",
        "*",
        "\\",
        "jazz\0jazz",
        "'; DROP TABLE events; --",
        "<b>jazz</b>",
        "\u{202e}jazz",
        "near near near",
        "in in in",
        "under under",
        "0/0 1/1/1 -1-1-1",
        "99999",
        "$",
        "$$$",
        "tonight tonight",
        "a",
        "é",
        "ﷺ",
        "🎭",
        "\t\n",
    ];
    for text in texts {
        let _results = run_search(&test_query(text));
        let _suggestions = CATALOG.1.suggest(text, None, NOW.parse().unwrap()).unwrap();
    }
    assert!(
        hit_names(&run_search(&test_query(r#""unbalanced jazz"#))).contains(&"herbie"),
        "an unmatched quote counts as a space"
    );
    assert_eq!(run_search(&test_query("jazz)")).total, run_search(&test_query("jazz")).total);
}

#[test]
fn names_cities_and_genres_are_suggested() {
    let suggested = |typed: &str, near: Option<&str>| -> Vec<(String, &'static str)> {
        let suggestions = CATALOG.1.suggest(typed, near.map(zip_point), NOW.parse().unwrap()).unwrap();
        assert!(suggestions.len() <= 10);
        let what = |what| match what {
            SuggestionTarget::Named(kind, _) => kind.word(),
            SuggestionTarget::City => "city",
            SuggestionTarget::Genre => "genre",
        };
        suggestions.into_iter().map(|s| (s.text, what(s.what))).collect()
    };
    let first =
        |typed: &str| suggested(typed, None).first().map(|(text, _)| text.clone()).unwrap_or_default();
    let cases = [
        ("ham", "Hamilton"),
        ("hamilton", "Hamilton"),
        ("HAML", "Hamlet"),
        ("beyo", "Beyoncé"),
        ("tay", "Taylor Swift"),
        ("swift tay", "Taylor Swift"),
        ("the wh", "The Who"),
        ("hamlte", "Hamlet"),
        ("metalica", "Metallica"),
        ("chicago", "Chicago"),
        ("theatre st", "Théâtre St-Denis"),
        ("internationallyy", ""),
        ("", ""),
        ("zzzz", ""),
    ];
    for (typed, expected) in cases {
        assert_eq!(first(typed), expected, "for {typed:?}");
    }
    assert!(suggested("chic", None).contains(&("Chicago, IL".to_owned(), "city")));
    assert!(suggested("blueg", None).contains(&("bluegrass".to_owned(), "genre")));
    // Two venues with the same name produce one suggestion.
    let paramount = suggested("paramount", Some("94612"));
    assert_eq!(paramount.iter().filter(|(text, _)| text == "Paramount Theatre").count(), 1);
    // A past event is not suggested, but its performer is.
    assert_eq!(suggested("radioh", None), [("Radiohead".to_owned(), "person")]);
    assert!(CATALOG.1.suggest(&"x".repeat(300), None, NOW.parse().unwrap()).is_err());
}

#[test]
fn feed_ranks_nearby_and_liked_events_first() {
    let mut interests = Interests {
        near: Some(zip_point("60601")),
        radius_km: 60.0,
        from: NOW.parse().unwrap(),
        kinds: BTreeSet::new(),
        genres: Vec::new(),
        people: Vec::new(),
        venues: Vec::new(),
        limit: 20,
    };
    let candidates = |interests: &Interests| CATALOG.1.feed_candidates(interests, None).unwrap();
    let anonymous = candidates(&interests);
    assert_eq!(anonymous.len(), 20);
    assert!(anonymous.iter().all(|c| c.distance_km.unwrap() <= 60.0 && c.next_start.is_some()));
    assert!(anonymous.is_sorted_by(|a, b| a.score >= b.score));
    assert!(anonymous[..3].iter().any(|c| CATALOG.0.name_for_key(c.key) == "taylor"));
    interests.people = vec!["Bill Frisell".to_owned()];
    interests.genres = vec!["jazz".to_owned()];
    let personal = candidates(&interests);
    let place_of = |name: &str, list: &[marquee_search::feed::Candidate]| {
        list.iter().position(|c| CATALOG.0.name_for_key(c.key) == name).unwrap_or(usize::MAX)
    };
    assert!(place_of("bill-frisell", &personal) < place_of("bill-frisell", &anonymous));
    assert!(place_of("bill-frisell", &personal) < 5);
    interests.near = None;
    assert!(candidates(&interests).iter().any(|c| CATALOG.0.name_for_key(c.key) == "preservation-band"));
}

#[test]
fn accessibility_filter_requires_all_features() {
    let index = Index::in_memory(Options::default()).unwrap();
    let mut writer = index.writer().unwrap();
    for (id, set) in [
        (1, Accessibility::NONE),
        (2, Accessibility::WHEELCHAIR),
        (3, Accessibility::WHEELCHAIR.with(Accessibility::CAPTIONS)),
    ] {
        let mut document =
            Document::new(DocumentKey::standalone(EntityClass::Event, id), Kind::Theatre, "Everyman");
        document.accessibility = set;
        writer.put(&document).unwrap();
    }
    writer.commit(b"").unwrap();
    let count = |accessibility| {
        let mut query = test_query("everyman");
        query.filters.accessibility = accessibility;
        index.search(&query, None).unwrap().total
    };
    assert_eq!(count(Accessibility::NONE), 3);
    assert_eq!(count(Accessibility::WHEELCHAIR), 2);
    assert_eq!(count(Accessibility::WHEELCHAIR.with(Accessibility::CAPTIONS)), 1);
    assert_eq!(count(Accessibility::RELAXED), 0);
}

#[test]
fn a_started_event_is_found_until_its_sale_ends() {
    let start: Timestamp = "2027-03-04T20:00Z".parse().unwrap();
    let sale = start..start + 26.hours();
    let mut document = Document::new(DocumentKey::event_at_venue(1, 1), Kind::Other, "Basement");
    document.starts = vec![start];
    let index = Index::in_memory(Options::default()).unwrap();
    let mut writer = index.writer().unwrap();
    let supplement = DocumentSupplement { late_sales: vec![sale], ..DocumentSupplement::default() };
    writer.put_with(&document, &supplement).unwrap();
    writer.commit(b"").unwrap();
    let found =
        |query: &Query| index.search(query, None).unwrap().hits.first().and_then(|hit| hit.next_start);

    for text in ["basement", "tonight"] {
        let mut query = Query::new(text, start + 25.hours());
        assert_eq!(found(&query), Some(start), "{text}");
        query.filters.from = Some(query.now);
        assert_eq!(found(&query), None, "a date filter selects by start");
        assert_eq!(found(&Query::new(text, start + 26.hours())), None, "{text}");
    }
}
