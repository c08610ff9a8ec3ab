//! Draft events, their publication, and event promotion.
//!
//! Drafts are created through their own route, not through a parameter of `POST /v1/events`. An older node
//! rejects the unknown route, whereas it would ignore an unknown parameter and publish the event.

use std::collections::BTreeSet;

use axum::extract::State;
use axum::response::Response;
use jiff::Timestamp;
use jiff::tz::TimeZone;
use marquee_formats::forms::EventForm;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Access, Id, IdempotencyKey, Json, PagedList, Pagination};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::EventId;
use marquee_services::RequestContext;
use marquee_services::catalog::CatalogWriter;
use marquee_services::catalog::publishing::{change_publication, withdraw_publication};
use marquee_services::organizations::moderation::set_takedown;
use marquee_services::problem::Problem;
use marquee_state::catalog::command::{Action, EVENT_BATCH_MAX};
use marquee_state::catalog::publication::{PreviewKey, PublicationAction};
use marquee_state::catalog::{Event, validation};
use marquee_views::catalog::preview::preview_path;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use crate::catalog::event_request::EventRequest;
use crate::catalog::events::EventBody;
use crate::catalog::organizer_access::{created_response, updated_response, validate_form};
use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::DRAFTS, api_handler!(list_drafts))
        .api_route(&routes::DRAFTS_POST, api_handler!(create_draft))
        .api_route(&routes::DRAFTS_PUBLICATION, api_handler!(publish_drafts))
        .api_route(&routes::EVENT_PUBLICATION_DELETE, api_handler!(unschedule_publication))
        .api_route(&routes::EVENT_PREVIEW, api_handler!(renew_preview_link))
        .api_route(&routes::EVENT_PROMOTION_PUT, api_handler!(begin_promotion))
        .api_route(&routes::EVENT_PROMOTION_DELETE, api_handler!(end_promotion))
        .api_route(&routes::EVENT_TAKEDOWN_PUT, api_handler!(take_event_down))
        .api_route(&routes::EVENT_TAKEDOWN_DELETE, api_handler!(restore_event))
}

/// Draft details of an unpublished event.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Draft)]
pub(crate) struct DraftBody {
    /// Path of the preview page. Anyone who has it can view the draft, on any node.
    preview_path: String,
    /// Scheduled publication time; null if the draft is published manually.
    publish_at: Option<String>,
}

impl DraftBody {
    pub(crate) fn from_event(event: &Event) -> Option<Self> {
        Some(Self {
            preview_path: preview_path(event)?,
            publish_at: event.publish_at_ms().map(format_timestamp),
        })
    }
}

/// Drafts to publish, and the publication time.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct PublicationForm {
    /// Ids of the draft events.
    #[schema(value_type = Vec<String>)]
    events: Vec<EventId>,
    /// A future timestamp with a UTC offset. Omit it to publish immediately.
    #[serde(default)]
    at: Option<String>,
}

constraints!(PublicationForm {
    events: array_of(1..=EVENT_BATCH_MAX, prefixed_id(EventId::PREFIX)),
    at: json!({"format": "date-time", "examples": ["2099-12-01T10:00:00-05:00"]})
});

/// List your drafts
///
/// Sorted by creation time. Operators see the drafts of all organizers.
#[utoipa::path(
    get, path = routes::DRAFTS.path, tag = "organizing", params(Pagination),
    responses((status = 200, description = "A page of drafts", body = PagedList<EventBody>)),
)]
async fn list_drafts(
    State(app): State<App>,
    Access(grant): Access,
    page: Pagination,
) -> Result<axum::Json<PagedList<EventBody>>, Problem> {
    let after = page.decode_cursor::<EventId>()?;
    let ids: Vec<EventId> = {
        let catalog = app.replica.catalog_cache().read();
        let own = catalog.drafts().filter(|draft| grant.covers(draft.stamp.owner, None));
        own.map(|draft| draft.id).filter(|id| Some(*id) > after).take(page.limit + 1).collect()
    };
    let (shown, more) = ids.split_at(ids.len().min(page.limit));
    let next = shown.last().copied().filter(|_last| !more.is_empty());
    Ok(axum::Json(PagedList::new(load_event_bodies(&app, shown), next)))
}

/// Create a draft event
///
/// A draft is visible only to you and is not on sale until it is published. You can update it, add
/// performances and delete it like any other event.
#[utoipa::path(
    post, path = routes::DRAFTS_POST.path, tag = "organizing", request_body = EventForm,
    responses((status = 201, description = "The new draft", body = EventBody)),
)]
async fn create_draft(
    State(app): State<App>,
    Access(grant): Access,
    key: IdempotencyKey,
    Json(EventRequest { form, visitor_note, policy }): Json<EventRequest>,
) -> Result<Response, Problem> {
    let writer = CatalogWriter::for_grant(&app.replica, &grant);
    let facts = validate_form(|faults| form.validate(None, faults))?;
    let action = Action::create_events(vec![(form.key, facts)], true);
    let id = writer.create_event_with_policy(key.key(), action, visitor_note, policy).await?;
    let body = EventBody::load(&app, id, None)?;
    Ok(created_response(&format!("{}/{id}", routes::EVENTS.path), body.version, body))
}

/// Publish drafts now or at a scheduled time
///
/// Publishes all the drafts with their performances, or none of them. Events that are already published are
/// unchanged; an event cannot become a draft again.
#[utoipa::path(
    post, operation_id = "publish_drafts", path = routes::DRAFTS_PUBLICATION.path, tag = "organizing", request_body = PublicationForm,
    responses((status = 200, description = "The events, in request order", body = PagedList<EventBody>)),
)]
async fn publish_drafts(
    State(app): State<App>,
    context: RequestContext,
    Access(grant): Access,
    key: IdempotencyKey,
    Json(form): Json<PublicationForm>,
) -> Result<axum::Json<PagedList<EventBody>>, Problem> {
    // The response repeats an event for each mention, so duplicates count.
    if form.events.len() > EVENT_BATCH_MAX {
        return Err(Problem::invalid("/events", &format!("must be between 1 and {EVENT_BATCH_MAX}")));
    }
    let events: BTreeSet<_> = form.events.iter().copied().collect();
    let action = match &form.at {
        None => PublicationAction::Publish(events),
        Some(at) => {
            let at_ms = parse_timestamp(at).map_err(|detail| Problem::invalid("/at", &detail))?;
            PublicationAction::Schedule(events, Some(at_ms))
        }
    };
    change_publication(&context, key.key(), grant.organization, action).await?;
    Ok(axum::Json(PagedList::new(load_event_bodies(&app, &form.events), None::<()>)))
}

/// Cancel a draft's scheduled publication
///
/// If an operator calls this for another seller's published event, it takes the event down.
#[utoipa::path(
    delete, operation_id = "unschedule_publication", path = routes::EVENT_PUBLICATION_DELETE.path, tag = "organizing",
    params(("id" = String, Path, description = "The event's id")),
    responses((status = 200, description = "The event", body = EventBody)),
)]
async fn unschedule_publication(
    State(app): State<App>,
    context: RequestContext,
    Id(id): Id<EventId>,
    Access(grant): Access,
    key: IdempotencyKey,
) -> Result<Response, Problem> {
    withdraw_publication(&context, key.key(), grant.organization, id).await?;
    event_response(&app, id)
}

/// Replace a draft's preview link
///
/// The previous link stops working.
#[utoipa::path(
    post, operation_id = "renew_preview", path = routes::EVENT_PREVIEW.path, tag = "organizing",
    params(("id" = String, Path, description = "The event's id")),
    responses((status = 200, description = "The event", body = EventBody)),
)]
async fn renew_preview_link(
    State(app): State<App>,
    context: RequestContext,
    Id(id): Id<EventId>,
    Access(grant): Access,
    key: IdempotencyKey,
) -> Result<Response, Problem> {
    change_publication(
        &context,
        key.key(),
        grant.organization,
        PublicationAction::RenewPreview(id, PreviewKey::random()),
    )
    .await?;
    event_response(&app, id)
}

/// Promote an event
///
/// Listings feature the event and label it as promoted. An organizer can promote at most three events at a
/// time.
#[utoipa::path(
    put, path = routes::EVENT_PROMOTION_PUT.path, tag = "organizing",
    params(("id" = String, Path, description = "The event's id")),
    responses((status = 200, description = "The event", body = EventBody)),
)]
async fn begin_promotion(
    State(app): State<App>,
    context: RequestContext,
    Id(id): Id<EventId>,
    Access(grant): Access,
    key: IdempotencyKey,
) -> Result<Response, Problem> {
    change_publication(&context, key.key(), grant.organization, PublicationAction::Promote(id, true)).await?;
    event_response(&app, id)
}

/// Stop promoting an event
#[utoipa::path(
    delete, path = routes::EVENT_PROMOTION_DELETE.path, tag = "organizing",
    params(("id" = String, Path, description = "The event's id")),
    responses((status = 200, description = "The event", body = EventBody)),
)]
async fn end_promotion(
    State(app): State<App>,
    context: RequestContext,
    Id(id): Id<EventId>,
    Access(grant): Access,
    key: IdempotencyKey,
) -> Result<Response, Problem> {
    change_publication(&context, key.key(), grant.organization, PublicationAction::Promote(id, false))
        .await?;
    event_response(&app, id)
}

/// Take an event down
///
/// Hides the event and stops its sales and announcements until an operator restores it. Its tickets stay valid.
#[utoipa::path(
    put, path = routes::EVENT_TAKEDOWN_PUT.path, tag = "organizing",
    params(("id" = String, Path, description = "The event's id")),
    responses((status = 200, description = "The event", body = EventBody)),
)]
async fn take_event_down(
    State(app): State<App>,
    context: RequestContext,
    Id(id): Id<EventId>,
) -> Result<Response, Problem> {
    set_takedown(&context, id, true).await?;
    event_response(&app, id)
}

/// Restore an event that was taken down
#[utoipa::path(
    delete, path = routes::EVENT_TAKEDOWN_DELETE.path, tag = "organizing",
    params(("id" = String, Path, description = "The event's id")),
    responses((status = 200, description = "The event", body = EventBody)),
)]
async fn restore_event(
    State(app): State<App>,
    context: RequestContext,
    Id(id): Id<EventId>,
) -> Result<Response, Problem> {
    set_takedown(&context, id, false).await?;
    event_response(&app, id)
}

fn event_response(app: &App, id: EventId) -> Result<Response, Problem> {
    let body = EventBody::load(app, id, None)?;
    Ok(updated_response(body.version, body))
}

/// Returns the response bodies of these events, skipping any that were deleted meanwhile.
fn load_event_bodies(app: &App, ids: &[EventId]) -> Vec<EventBody> {
    ids.iter().filter_map(|id| EventBody::load(app, *id, None).ok()).collect()
}

/// Parses a timestamp. The offset is required because an event has no time zone.
fn parse_timestamp(text: &str) -> Result<u64, String> {
    if text.parse::<Timestamp>().is_err() {
        return Err("must be a timestamp with a UTC offset, such as 2026-12-01T10:00:00-05:00".to_owned());
    }
    validation::parse_instant(text, &TimeZone::UTC)
}
