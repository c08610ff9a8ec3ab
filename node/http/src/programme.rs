//! An organizer's programme: drafts, their publication, and promotion.
//!
//! Drafts are made at an address of their own. A node of an earlier version refuses that, where it would overlook a parameter and
//! make the event public.

use std::collections::BTreeSet;

use axum::extract::State;
use axum::response::Response;
use jiff::Timestamp;
use jiff::tz::TimeZone;
use marquee_formats::forms::EventForm;
use marquee_ledger::EventId;
use marquee_state::catalog::command::{Action, EVENTS_MAX};
use marquee_state::catalog::programme::{Act, PreviewKey};
use marquee_state::catalog::{Event, checks};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::events::EventBody;
use super::extract::{Caller, Id, Idempotency, Json, List, Page};
use super::instant::instant;
use super::organizing::{changed, made, sound, writer};
use super::routing::Routes;
use super::{App, Problem, routes};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::DRAFTS, routes!(list_drafts))
        .api(&routes::DRAFTS_POST, routes!(create_draft))
        .api(&routes::DRAFTS_PUBLICATION, routes!(publish))
        .api(&routes::EVENT_PUBLICATION_DELETE, routes!(unschedule))
        .api(&routes::EVENT_PREVIEW, routes!(renew_preview))
        .api(&routes::EVENT_PROMOTION_PUT, routes!(begin_promotion))
        .api(&routes::EVENT_PROMOTION_DELETE, routes!(end_promotion))
}

/// Path and query of a draft's preview; none of a public event.
#[must_use]
pub fn preview_path(event: &Event) -> Option<String> {
    Some(format!("/preview/{}?key={}", event.id, event.showcase.draft?.preview))
}

/// What an event has until it is published.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Draft)]
pub(crate) struct DraftBody {
    /// Shows its page to whoever has this address, on any node.
    preview_path: String,
    /// When it is published; by hand, unless that is set.
    publish_at: Option<String>,
}

impl DraftBody {
    pub(crate) fn of(event: &Event) -> Option<Self> {
        Some(Self { preview_path: preview_path(event)?, publish_at: event.publish_at_ms().map(instant) })
    }
}

/// Which drafts are published, and when.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct PublicationForm {
    /// Their ids.
    #[schema(value_type = Vec<String>)]
    events: Vec<EventId>,
    /// An instant that is still to come, with its offset; at once unless it is said.
    #[serde(default)]
    at: Option<String>,
}

/// List your drafts
///
/// In the order in which they were made. Operators see everybody's.
#[utoipa::path(
    get, path = routes::DRAFTS.path, tag = "organizing", params(Page),
    responses((status = 200, description = "A page of drafts", body = List<EventBody>)),
)]
async fn list_drafts(
    State(app): State<App>,
    caller: Caller,
    page: Page,
) -> Result<axum::Json<List<EventBody>>, Problem> {
    let (by, after) = (writer(&app, &caller)?.by(), page.position::<EventId>()?);
    let ids: Vec<EventId> = {
        let catalog = app.replica.catalog_copy().read();
        let own = catalog.drafts().filter(|draft| by.operator || draft.stamp.owner == by.account);
        own.map(|draft| draft.id).filter(|id| Some(*id) > after).take(page.limit + 1).collect()
    };
    let (shown, more) = ids.split_at(ids.len().min(page.limit));
    let next = shown.last().copied().filter(|_last| !more.is_empty());
    Ok(axum::Json(List::new(bodies(&app, shown), next)))
}

/// Make a draft
///
/// An event that only you see, and of which nothing is sold, until it is published. Change it, give it performances and remove it
/// like any event.
#[utoipa::path(
    post, path = routes::DRAFTS_POST.path, tag = "organizing", request_body = EventForm,
    responses((status = 201, description = "It is made", body = EventBody)),
)]
async fn create_draft(
    State(app): State<App>,
    caller: Caller,
    key: Idempotency,
    Json(form): Json<EventForm>,
) -> Result<Response, Problem> {
    let writer = writer(&app, &caller)?;
    let facts = sound(|faults| form.facts(None, faults))?;
    let created = writer.create(key.key(), Action::create_events(vec![(form.key, facts)], true)).await?;
    let id = created.event().ok_or_else(|| Problem::unexpected(&created))?;
    let body = EventBody::of(&app, id, None)?;
    Ok(made(&format!("{}/{id}", routes::EVENTS.path), body.version, body))
}

/// Publish drafts, at once or at a set time
///
/// All or none, with their performances. An event that is public already stays as it is: none becomes a draft again.
#[utoipa::path(
    post, path = routes::DRAFTS_PUBLICATION.path, tag = "organizing", request_body = PublicationForm,
    responses((status = 200, description = "The events, in the order of the request", body = List<EventBody>)),
)]
async fn publish(
    State(app): State<App>,
    caller: Caller,
    key: Idempotency,
    Json(form): Json<PublicationForm>,
) -> Result<axum::Json<List<EventBody>>, Problem> {
    let writer = writer(&app, &caller)?;
    if !(1..=EVENTS_MAX).contains(&form.events.len()) {
        return Err(Problem::invalid("/events", &format!("must be between 1 and {EVENTS_MAX}")));
    }
    let events: BTreeSet<_> = form.events.iter().copied().collect();
    let act = match &form.at {
        None => Act::Publish(events),
        Some(at) => {
            Act::Schedule(events, Some(sound(|faults| faults.take("/at", coming(at, app.now_ms())))?))
        }
    };
    writer.write(key.key(), Action::Programme(act)).await?;
    Ok(axum::Json(List::new(bodies(&app, &form.events), None::<()>)))
}

/// Take back the time at which a draft is published
#[utoipa::path(
    delete, path = routes::EVENT_PUBLICATION_DELETE.path, tag = "organizing",
    params(("id" = String, Path, description = "The event's id")),
    responses((status = 200, description = "The event", body = EventBody)),
)]
async fn unschedule(
    State(app): State<App>,
    Id(id): Id<EventId>,
    caller: Caller,
    key: Idempotency,
) -> Result<Response, Problem> {
    change(&app, &caller, &key, id, Act::Schedule([id].into(), None)).await
}

/// Give a draft another preview link
///
/// The one before ends.
#[utoipa::path(
    post, path = routes::EVENT_PREVIEW.path, tag = "organizing",
    params(("id" = String, Path, description = "The event's id")),
    responses((status = 200, description = "The event", body = EventBody)),
)]
async fn renew_preview(
    State(app): State<App>,
    Id(id): Id<EventId>,
    caller: Caller,
    key: Idempotency,
) -> Result<Response, Problem> {
    change(&app, &caller, &key, id, Act::RenewPreview(id, PreviewKey::random())).await
}

/// Promote an event
///
/// Lists feature it, and label it as promoted. An organizer promotes three events at a time at most.
#[utoipa::path(
    put, path = routes::EVENT_PROMOTION_PUT.path, tag = "organizing",
    params(("id" = String, Path, description = "The event's id")),
    responses((status = 200, description = "The event", body = EventBody)),
)]
async fn begin_promotion(
    State(app): State<App>,
    Id(id): Id<EventId>,
    caller: Caller,
    key: Idempotency,
) -> Result<Response, Problem> {
    change(&app, &caller, &key, id, Act::Promote(id, true)).await
}

/// End an event's promotion
#[utoipa::path(
    delete, path = routes::EVENT_PROMOTION_DELETE.path, tag = "organizing",
    params(("id" = String, Path, description = "The event's id")),
    responses((status = 200, description = "The event", body = EventBody)),
)]
async fn end_promotion(
    State(app): State<App>,
    Id(id): Id<EventId>,
    caller: Caller,
    key: Idempotency,
) -> Result<Response, Problem> {
    change(&app, &caller, &key, id, Act::Promote(id, false)).await
}

async fn change(
    app: &App,
    caller: &Caller,
    key: &Idempotency,
    id: EventId,
    act: Act,
) -> Result<Response, Problem> {
    writer(app, caller)?.write(key.key(), Action::Programme(act)).await?;
    let body = EventBody::of(app, id, None)?;
    Ok(changed(body.version, body))
}

/// Without those that were removed meanwhile.
fn bodies(app: &App, ids: &[EventId]) -> Vec<EventBody> {
    ids.iter().filter_map(|id| EventBody::of(app, *id, None).ok()).collect()
}

/// An event has no clock of its own, so the offset is needed. A mistyped year must not publish at once.
fn coming(text: &str, now_ms: u64) -> Result<u64, String> {
    if text.parse::<Timestamp>().is_err() {
        return Err("must be an instant with its offset, such as 2026-12-01T10:00:00-05:00".to_owned());
    }
    let at_ms = checks::instant(text, &TimeZone::UTC)?;
    if at_ms > now_ms { Ok(at_ms) } else { Err("lies in the past".to_owned()) }
}
