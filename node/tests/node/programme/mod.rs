//! Publishing events: drafts, publication, promotion, trailers, screening formats and embedding.

mod drafts;
mod showcase;
mod timing;

use marquee_config::Selling;
use marquee_node::accounts::Role;
use marquee_node::catalog::service::Writer;
use marquee_node::formats::reading::{self, Format, Given};
use marquee_node::import::intake::Reader;
use marquee_node::import::{Plan, Report, Source};
use serde_json::{Value, json};

use crate::house::Answer;
use crate::show::{ORGANIZER, Show};

/// Sends a request as the organizer.
async fn own(show: &Show, method: &str, path: &str, body: Value) -> Answer {
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    show.send(method, path, &[("authorization", &bearer), ("if-match", "*")], &body).await
}

/// Creates a resource as the organizer and returns its id.
async fn make(show: &Show, path: &str, body: Value) -> String {
    let made = own(show, "POST", path, body).await;
    assert_eq!(made.status, 201, "{made:?}");
    made.json()["id"].as_str().unwrap().to_owned()
}

fn film() -> Value {
    json!({"kind": "movie", "title": "Zanzibar Nights", "performers": ["Zanzibar Trio"]})
}

fn date(show: &Show, event: &str) -> Value {
    let hall = show.house.app.selling.performance(show.performance).unwrap().hall;
    json!({
        "event_id": event, "hall_id": hall.to_string(), "starts_at": "2099-05-01T19:30", "currency": "USD",
        "prices": [{"category": "best", "amount": 900}],
    })
}

/// Imports with `--update`.
async fn import(show: &Show, name: &str, text: &str, as_drafts: bool) -> Result<Report, String> {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join(name);
    std::fs::write(&path, text).unwrap();
    let (sources, replica) = (Source::read(&path).unwrap(), &show.house.app.replica);
    let (selling, now_ms) = (&Selling::default(), replica.now_ms());
    let reader = Reader { replica, owner: ORGANIZER, now_ms, selling };
    let checked =
        reading::read(&sources, Format::of(&sources[0]), &Given::default(), reader, selling).unwrap();
    let plan = Plan::new(&checked, replica, ORGANIZER, now_ms, selling, true).unwrap();
    let plan = if as_drafts { plan.drafted(replica)? } else { plan };
    Ok(plan.carry_out(&Writer::new(replica.clone(), ORGANIZER, false), &|_progress| {}).await.unwrap())
}
