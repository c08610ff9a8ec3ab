//! Accessibility features such as captions and sign language: setting, displaying and searching for them.

use marquee_formats::csv_table;
use marquee_formats::forms::TermsForm;
use marquee_state::accounts::Role;
use marquee_state::catalog::entity::Aid;
use serde_json::{Value, json};

use crate::back_office::{expect_redirect, organizer_browser, override_fields};
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::search::queries::{result_titles, search_page, wait_for_index};
use crate::web::pages::{body_text, field_value};

/// Builds the request body that updates the performance with the given accessibility features.
fn performance_body(known: &Value, accessibility: &[&str]) -> Value {
    json!({
        "starts_at": known["starts_at"], "currency": "USD", "concessions": known["concessions"],
        "prices": known["prices"], "accessibility": accessibility,
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn accessibility_features_appear_in_api_pages_search_and_exports() {
    let show = SalesFixture::open().await;
    let path = format!("/v1/performances/{}", show.performance);
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let known = show.get(&path, &[]).await.json();
    assert_eq!(known["accessibility"], json!([]));
    let headers = [("authorization", bearer.as_str()), ("if-match", "*")];
    let wrong = show.send("PUT", &path, &headers, &performance_body(&known, &["captions", "smoke"])).await;
    let wrong = wrong.assert_problem(422, "invalid");
    assert_eq!(wrong["errors"][0]["pointer"], "/accessibility/1");
    let wish = performance_body(&known, &["sign_language", "captions", "hearing"]);
    let written = show.send("PUT", &path, &headers, &wish).await.json();
    assert_eq!(written["accessibility"], json!(["captions", "sign_language", "hearing"]), "{written}");

    // The event page shows the features as text and as structured data.
    let page = show.get(&format!("/events/{}", show.event), &[("accept", "text/html")]).await;
    for words in ["Captions", "Sign language", "Hearing loop or headsets"] {
        assert_eq!(body_text(&page).matches(&format!("data-testid=\"aid\">{words}<")).count(), 1, "{words}");
    }
    let reported = r#""accessibilityFeature":["captions","signLanguage","assistiveListening"]"#;
    assert!(body_text(&page).contains(reported), "{}", body_text(&page));

    // Search filters by one feature or several.
    let found_with = async |words: &str| {
        let found = search_page(&show, &format!("q=harbour&accessibility={words}")).await;
        result_titles(&found).len()
    };
    wait_for_index(&show, async || found_with("captions").await == 1).await;
    assert_eq!((found_with("sign_language,hearing").await, found_with("captions,relaxed").await), (1, 0));
    let page = show.get("/search?q=harbour&accessibility=captions", &[("accept", "text/html")]).await;
    assert!(body_text(&page).contains("value=\"captions\" selected"), "{}", body_text(&page));
    assert!(body_text(&page).contains("data-testid=\"result\""), "{}", body_text(&page));

    // Exports include the features.
    assert_features_exported(&show);
    show.close().await;
}

fn assert_features_exported(show: &SalesFixture) {
    let catalog = show.house.app.replica.catalog_cache().read();
    let performance = catalog.performance(show.performance).unwrap();
    let line = csv_table::write(&show.house.app.replica, std::slice::from_ref(performance)).unwrap();
    assert!(line.contains(",captions; sign_language; hearing,"), "{line}");
    let summary = catalog.hall(performance.hall).unwrap().map_summary(performance.seat_map_version).unwrap();
    let terms = TermsForm::from_performance(performance, summary);
    assert_eq!(terms.accessibility, ["captions", "sign_language", "hearing"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_performances_do_not_inherit_accessibility_features() {
    let show = SalesFixture::open().await;
    let mut browser = organizer_browser(&show.house);
    // Edit the last performance, because it is the template for new ones.
    let last = {
        let catalog = show.house.app.replica.catalog_cache().read();
        catalog.performances_of(show.event).last().unwrap().id
    };
    let path = format!("/organizer/performances/{last}/edit");
    let page = browser.get(&path).await;
    let version = field_value(&page, "version");
    let map = field_value(&page, "seat_map_version");
    let grid = field_value(&page, "grid");
    let start = field_value(&page, "starts_at");
    let base = [
        ("currency", "USD"),
        ("concessions[]", "Adult"),
        ("concessions[]", "Child"),
        ("price-0-0", "45"),
        ("version", version.as_str()),
        ("seat_map_version", &map),
        ("grid", &grid),
        ("starts_at", &start),
    ];
    let ticked = [("accessibility", "captions"), ("accessibility", "relaxed")];
    expect_redirect(&browser.submit(&page, &path, &override_fields(&base, &ticked)).await);
    let has = show.house.app.replica.catalog_cache().read().performance(last).cloned().unwrap();
    assert!(has.accessibility.iter().eq(&[Aid::Captions, Aid::Relaxed]), "{:?}", has.accessibility);
    let page = browser.get(&path).await;
    assert!(body_text(&page).contains("value=\"relaxed\" checked"), "{}", body_text(&page));
    assert!(!body_text(&page).contains("value=\"hearing\" checked"), "{}", body_text(&page));
    // The form for a new performance inherits the sale terms but not the accessibility features.
    let blank = browser.get(&format!("/organizer/events/{}/performances/new", show.event)).await;
    assert!(body_text(&blank).contains("name=\"accessibility\""), "{}", body_text(&blank));
    assert!(!body_text(&blank).contains("\" checked"), "{}", body_text(&blank));
    show.close().await;
}
