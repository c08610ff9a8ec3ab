//! Publishing events: drafts, publication, promotion, trailers, screening formats and embedding.

mod drafts;
mod scheduled_publication;
mod showcase;

use marquee_config::SalesDefaults;
use marquee_formats::file_format;
use marquee_formats::file_format::{ImportFormat, ImportParams};
use marquee_formats::import::SourceFile;
use marquee_formats::import::builder::ImportContext;
use marquee_services::catalog::CatalogWriter;
use marquee_services::imports::schedule::plan::{Plan, Report};
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::TestResponse;

/// Sends a request as the organizer.
async fn send_as_organizer(show: &SalesFixture, method: &str, path: &str, body: Value) -> TestResponse {
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    show.send(method, path, &[("authorization", &bearer), ("if-match", "*")], &body).await
}

/// Creates a resource as the organizer and returns its id.
async fn create_as_organizer(show: &SalesFixture, path: &str, body: Value) -> String {
    let made = send_as_organizer(show, "POST", path, body).await;
    assert_eq!(made.status, 201, "{made:?}");
    made.json()["id"].as_str().unwrap().to_owned()
}

fn movie_body() -> Value {
    json!({"kind": "movie", "title": "Zanzibar Nights", "performers": ["Zanzibar Trio"]})
}

fn performance_body(show: &SalesFixture, event: &str) -> Value {
    let hall = show.house.app.selling.performance(show.performance).unwrap().hall;
    json!({
        "event_id": event, "hall_id": hall.to_string(), "starts_at": "2099-05-01T19:30", "currency": "USD",
        "prices": [{"category": "best", "amount": 900}],
    })
}

/// Imports with `--update`.
async fn import_with_update(
    show: &SalesFixture,
    name: &str,
    text: &str,
    as_drafts: bool,
) -> Result<Report, String> {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join(name);
    std::fs::write(&path, text).unwrap();
    let sources = SourceFile::read(&path).unwrap();
    let replica = &show.house.app.replica;
    let selling = &SalesDefaults::default();
    let now_ms = replica.now_ms();
    let reader = ImportContext { replica, owner: ORGANIZER, now_ms, selling };
    let checked = file_format::parse_files(
        &sources,
        ImportFormat::detect(&sources[0]),
        &ImportParams::default(),
        reader,
        selling,
    )
    .unwrap();
    let plan = Plan::new(&checked, replica, ORGANIZER, now_ms, selling, true).unwrap();
    let plan = if as_drafts { plan.into_drafts(replica)? } else { plan };
    Ok(plan.execute(&CatalogWriter::new(replica.clone(), ORGANIZER, false), &|_progress| {}).await.unwrap())
}
