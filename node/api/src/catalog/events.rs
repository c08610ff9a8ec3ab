//! Event routes. A movie is an event of kind `movie`.

use axum::Extension;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use marquee_formats::forms::EventForm;
use marquee_formats::timestamps::{format_local_time, format_timestamp};
use marquee_http::caches::shared_cache::{ListCache, unversioned_response, versioned_response};
use marquee_http::extract::{
    Access, BatchJson, Caller, DraftAccess, Id, IdempotencyKey, IfMatch, IfNoneMatch, Json, PagedList,
    Pagination, Query,
};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::{EventId, PerformanceId, VenueId};
use marquee_search::matching;
use marquee_services::catalog::CatalogWriter;
use marquee_services::organizations::branding::single_seller;
use marquee_services::organizations::storefronts::event_url;
use marquee_services::problem::{Problem, kinds};
use marquee_services::reports::params::{invalid_param, non_empty_param, parse_param};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::command::{Action, EVENT_BATCH_MAX, Outcome};
use marquee_state::catalog::entity::{Event, Performance};
use marquee_state::catalog::query::{CursorPosition, EventCursor, EventFilter, PerformanceFilter};
use marquee_state::catalog::{CreatedEntity, EventKind};
use marquee_state::organizations::{Grant, Permission, Resource};
use marquee_views::catalog::availability::AvailabilityBody;
use marquee_views::catalog::reviews::RatingBody;
use marquee_views::references::{HallReference, MoneyBody, VenueReference};
use marquee_views::search::coordinates_and_times::parse_time_param;
use marquee_views::search::locations::LocationParams;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::catalog::event_request::{EventRequest, TicketPolicyBody};
use crate::catalog::images::ImageBody;
use crate::catalog::organizer_access::{
    check_key_unchanged, created_response, expected_version, updated_response, validate_form,
};
use crate::catalog::performances::PerformanceBody;
use crate::catalog::publishing::DraftBody;
use crate::catalog::venues::location_filter;
use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::EVENTS, api_handler!(list_all_events))
        .api_route(&routes::EVENTS_POST, api_handler!(create_event))
        .api_route(&routes::EVENT, api_handler!(read_event))
        .api_route(&routes::EVENT_PUT, api_handler!(update_event))
        .api_route(&routes::EVENT_DELETE, api_handler!(delete_event))
        .api_route(&routes::EVENT_DETAILS, api_handler!(read_event_details))
        .api_route(&routes::EVENT_PERFORMANCES, api_handler!(list_event_performances))
        .api_route(&routes::MOVIES, api_handler!(list_movies))
        .api_route(&routes::MOVIES_POST, api_handler!(create_movie))
        .api_route(&routes::MOVIE, api_handler!(read_movie))
        .api_route(&routes::MOVIE_PUT, api_handler!(update_movie))
        .api_route(&routes::MOVIE_DELETE, api_handler!(delete_movie))
        .api_route(&routes::MOVIE_DETAILS, api_handler!(read_movie_details))
        .api_route(&routes::MOVIE_PERFORMANCES, api_handler!(list_movie_performances))
        .with_extension(ListCache::default())
        .api_route(&routes::EVENTS_BATCH, api_handler!(create_event_batch))
}

/// An event.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Event)]
pub(crate) struct EventBody {
    /// Unique id of the event.
    id: String,
    /// URL of the event's page in the shop.
    url: String,
    /// The event's editable fields.
    #[serde(flatten)]
    fields: EventForm,
    /// Plain text for confirmations, tickets and reminders. Only the seller gets it, and never in a public list. Omitted
    /// if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    visitor_note: Option<String>,
    /// The rules for names and transfers. Omitted if the event asks for no names and allows transfers.
    #[serde(skip_serializing_if = "Option::is_none")]
    ticket_policy: Option<TicketPolicyBody>,
    /// Version number, incremented by every change.
    pub(crate) version: u64,
    /// Whether the organizer promotes the event. Label it as promoted wherever you list it.
    is_promoted: bool,
    /// Present until the event is published. Only its owner and operators can read a draft.
    #[serde(skip_serializing_if = "Option::is_none")]
    draft: Option<DraftBody>,
    /// The next performance; in a list, the next one that matches the filters.
    next_performance: Option<NextPerformance>,
    /// Aggregate rating; null if there are no reviews.
    rating: Option<RatingBody>,
    /// Images in gallery order. Omitted if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[serde(rename = "pictures")]
    images: Vec<ImageBody>,
    /// Only in the response to an update: the performances that kept their end, because the event's duration would make
    /// them overlap another. Omitted if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    overlapping_performance_ids: Vec<String>,
}

/// The next performance of an event.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct NextPerformance {
    /// Unique id of the performance.
    id: String,
    /// Start time.
    starts_at: String,
    /// Start time in the venue's time zone.
    local_starts_at: String,
    /// The venue's time zone.
    time_zone: String,
    /// The venue.
    venue: VenueReference,
    /// The hall.
    hall: HallReference,
    /// The lowest price of the default ticket type, including tax and per-ticket fees, even if its seats are sold out.
    from_price: Option<MoneyBody>,
    /// The tickets that the public can buy.
    availability: AvailabilityBody,
}

/// Filters for the event list.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct EventQuery {
    /// Only events of this kind, such as `concert`.
    kind: Option<String>,
    /// Words to find in the title, performers, genres, host, venue or city. Word prefixes also match.
    q: Option<String>,
    #[serde(flatten)]
    #[param(ignore)]
    location: LocationParams,
    /// Radius around `place`, `zip` or `near`, in kilometers. Defaults to 50.
    radius_km: Option<String>,
    /// Earliest start, as a date in the venue's time zone or a timestamp.
    #[param(example = "2026-12-01")]
    from: Option<String>,
    /// Latest start, as a date (inclusive) or a timestamp.
    to: Option<String>,
}

/// The venue filter of the event lists whose path names no venue.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct VenueFilter {
    /// Only events with a performance at this venue.
    venue_id: Option<String>,
}

/// Filters for a list of performances.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct PerformanceListQuery {
    /// Only performances at this venue.
    venue_id: Option<String>,
    /// Earliest start, as a date in the venue's time zone or a timestamp.
    from: Option<String>,
    /// Latest start, as a date (inclusive) or a timestamp.
    to: Option<String>,
    /// Also lists unpublished performances, whose `on_sale_from` equals `on_sale_until`. Ignored unless you are a member
    /// of the event's organization or an operator.
    include_drafts: Option<bool>,
}

/// A batch of events.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct EventBatch {
    /// The events to create, in order.
    #[schema(value_type = Vec<EventForm>)]
    events: Vec<EventRequest>,
}

constraints!(EventBatch { events: item_count(1..=EVENT_BATCH_MAX) });

/// Pagination cursor of the event list.
#[derive(Debug, Serialize, Deserialize)]
enum EventListCursor {
    Performance { from_ms: u64, start_ms: u64, id: PerformanceId },
    Event { from_ms: u64, id: EventId },
}

impl EventBody {
    /// Returns the public fields.
    fn new(app: &App, index: &CatalogIndex, event: &Event, next: Option<&Performance>, now_ms: u64) -> Self {
        Self {
            id: event.id.to_string(),
            url: event_url(&app.replica, &app.shop_url(), event),
            fields: EventForm::from_event(event),
            visitor_note: None,
            ticket_policy: Some(index.ticket_policy(event.id))
                .filter(|policy| !policy.is_default())
                .map(Into::into),
            version: event.stamp.version,
            is_promoted: event.showcase.is_promoted,
            draft: DraftBody::from_event(event),
            next_performance: next.and_then(|next| NextPerformance::new(app, index, next, now_ms)),
            rating: Some(RatingBody::for_event(index, event.id)).filter(|rating| rating.count > 0),
            images: ImageBody::from_images(&event.showcase.images),
            overlapping_performance_ids: Vec::new(),
        }
    }

    /// Loads an event for the caller. A draft is reported as unknown unless the caller may see it.
    fn load_visible(
        app: &App,
        id: EventId,
        kind: Option<EventKind>,
        own: DraftAccess,
    ) -> Result<Self, Problem> {
        let body = Self::load(app, id, kind)?;
        if body.draft.is_none() || own.0 { Ok(body) } else { Err(Problem::new(kinds::UNKNOWN_EVENT)) }
    }

    /// Loads an event or draft for its seller, with its next performance. An event of another kind than `kind` is
    /// reported as unknown.
    pub(crate) fn load(app: &App, id: EventId, kind: Option<EventKind>) -> Result<Self, Problem> {
        let copy = app.replica.catalog_cache();
        if !copy.may_contain(id.0) {
            return Err(Problem::new(kinds::UNKNOWN_EVENT));
        }
        let index = copy.read();
        let event = index.event_or_draft(id).filter(|event| kind.is_none_or(|kind| event.facts.kind == kind));
        let event = event.ok_or_else(|| Problem::new(kinds::UNKNOWN_EVENT))?;
        let now_ms = app.now_ms();
        let body =
            Self::new(app, &index, event, index.next_performance(id, now_ms).map(|next| &**next), now_ms);
        Ok(Self { visitor_note: index.visitor_note(id).map(str::to_owned), ..body })
    }

    /// Responds on a public route. Only the seller gets the note for visitors, and no cache may store it.
    fn into_public_response(
        mut self,
        app: &App,
        id: EventId,
        own: DraftAccess,
        has: &IfNoneMatch,
        request: Request,
    ) -> Result<Response, Problem> {
        self.visitor_note = self.visitor_note.filter(|_note| may_view(app, id, request));
        let private = DraftAccess(own.0 || self.visitor_note.is_some());
        versioned_response(has, self.version, &self).map(|answer| private.prevent_caching(answer))
    }
}

impl NextPerformance {
    fn new(app: &App, index: &CatalogIndex, next: &Performance, now_ms: u64) -> Option<Self> {
        let venue = index.venue(next.venue)?;
        let hall = index.hall(next.hall)?;
        let starts_at_ms = next.schedule.starts_at_ms;
        Some(Self {
            id: next.id.to_string(),
            starts_at: format_timestamp(starts_at_ms),
            local_starts_at: format_local_time(starts_at_ms, &index.time_zone(next.venue)),
            time_zone: venue.facts.time_zone.clone(),
            venue: VenueReference::new(venue),
            hall: HallReference::new(hall),
            from_price: MoneyBody::lowest_price(&index.with_open_tiers(next), now_ms),
            availability: AvailabilityBody::new(
                &app.replica.public_availability(next, now_ms),
                next.sale.currency,
            ),
        })
    }
}

/// Returns whether the request comes from a member of the event's organization or an operator.
fn may_view(app: &App, id: EventId, request: Request) -> bool {
    Caller::authenticate(&mut request.into_parts().0, app)
        .and_then(|caller| app.authorize(&caller, Permission::View, Resource::Event(id)))
        .is_ok()
}

/// Returns a page of events that match the query.
pub(crate) fn list_events(
    app: &App,
    query: &EventQuery,
    kind: Option<EventKind>,
    venue: Option<VenueId>,
    page: &Pagination,
) -> Result<PagedList<EventBody>, Problem> {
    let asked = parse_param::<EventKind>("kind", &query.kind)?;
    if let (Some(kind), Some(asked)) = (kind, asked)
        && kind != asked
    {
        return Err(invalid_param("kind", &format!("must be {kind} on this route")));
    }
    let filter = EventFilter {
        kind: kind.or(asked),
        query: matching::Query::new(non_empty_param(&query.q).unwrap_or_default()),
        place: location_filter(app, &query.location, &query.radius_km)?,
        venue,
        from: parse_time_param("from", &query.from)?,
        to: parse_time_param("to", &query.to)?,
    };
    let cursor = page.decode_cursor::<EventListCursor>()?.map(EventCursor::from);
    let seller = single_seller(&app.replica);
    let index = app.replica.catalog_cache().read();
    let now_ms = app.now_ms();
    let found = index.events_of(seller, &filter, cursor, now_ms, page.limit);
    let items = found
        .items
        .iter()
        .map(|listed| EventBody::new(app, &index, &listed.event, listed.next.as_deref(), now_ms));
    Ok(PagedList::new(items.collect(), found.next.map(EventListCursor::from)))
}

impl From<EventListCursor> for EventCursor {
    fn from(cursor: EventListCursor) -> Self {
        match cursor {
            EventListCursor::Performance { from_ms, start_ms, id } => {
                Self { from_ms, after: CursorPosition::Performance(start_ms, id) }
            }
            EventListCursor::Event { from_ms, id } => Self { from_ms, after: CursorPosition::Event(id) },
        }
    }
}

impl From<EventCursor> for EventListCursor {
    fn from(EventCursor { from_ms, after }: EventCursor) -> Self {
        match after {
            CursorPosition::Performance(start_ms, id) => Self::Performance { from_ms, start_ms, id },
            CursorPosition::Event(id) => Self::Event { from_ms, id },
        }
    }
}

/// List events
///
/// Sorted by the next matching performance. Events without an upcoming performance come last, unless you
/// filter by venue, location or time. A single-seller installation lists only that seller's events, and past ones only with `from`.
#[utoipa::path(
    operation_id = "list_events",
    get, path = routes::EVENTS.path, tag = "catalog", params(EventQuery, VenueFilter, LocationParams, Pagination),
    responses((status = 200, description = "A page of events", body = PagedList<EventBody>)),
)]
async fn list_all_events(
    State(app): State<App>,
    Extension(lists): Extension<ListCache>,
    uri: Uri,
    client: HeaderMap,
    Query(query): Query<EventQuery>,
    Query(filter): Query<VenueFilter>,
    page: Pagination,
) -> Result<Response, Problem> {
    let venue = parse_param::<VenueId>("venue_id", &filter.venue_id)?;
    lists.get_or_build(&app, &uri, &client, || list_events(&app, &query, None, venue, &page)).await
}

/// List movies
#[utoipa::path(
    get, path = routes::MOVIES.path, tag = "catalog", params(EventQuery, VenueFilter, LocationParams, Pagination),
    responses((status = 200, description = "A page of movies", body = PagedList<EventBody>)),
)]
async fn list_movies(
    State(app): State<App>,
    Extension(lists): Extension<ListCache>,
    uri: Uri,
    client: HeaderMap,
    Query(query): Query<EventQuery>,
    Query(filter): Query<VenueFilter>,
    page: Pagination,
) -> Result<Response, Problem> {
    let venue = parse_param::<VenueId>("venue_id", &filter.venue_id)?;
    lists
        .get_or_build(&app, &uri, &client, || list_events(&app, &query, Some(EventKind::Movie), venue, &page))
        .await
}

/// Get an event
#[utoipa::path(
    operation_id = "read_event",
    get, path = routes::EVENT.path, tag = "catalog", params(("id" = String, Path, description = "The event's id")),
    responses((status = 200, description = "The event", body = EventBody)),
)]
async fn read_event(
    State(app): State<App>,
    Id(id): Id<EventId>,
    own: DraftAccess,
    has: IfNoneMatch,
    request: Request,
) -> Result<Response, Problem> {
    EventBody::load_visible(&app, id, None, own)?.into_public_response(&app, id, own, &has, request)
}

/// Get event details
///
/// Alias of `GET /v1/events/{id}`.
#[utoipa::path(
    get, operation_id = "read_event_details", path = routes::EVENT_DETAILS.path, tag = "catalog", params(("id" = String, Path, description = "The event's id")),
    responses((status = 200, description = "The event", body = EventBody)),
)]
async fn read_event_details(
    app: State<App>,
    id: Id<EventId>,
    own: DraftAccess,
    has: IfNoneMatch,
    request: Request,
) -> Result<Response, Problem> {
    read_event(app, id, own, has, request).await
}

/// Get a movie
#[utoipa::path(
    get, path = routes::MOVIE.path, tag = "catalog", params(("id" = String, Path, description = "The movie's id")),
    responses((status = 200, description = "The movie", body = EventBody)),
)]
async fn read_movie(
    State(app): State<App>,
    Id(id): Id<EventId>,
    own: DraftAccess,
    has: IfNoneMatch,
    request: Request,
) -> Result<Response, Problem> {
    EventBody::load_visible(&app, id, Some(EventKind::Movie), own)?
        .into_public_response(&app, id, own, &has, request)
}

/// Get movie details
///
/// Alias of `GET /v1/movies/{id}`.
#[utoipa::path(
    get, operation_id = "movie_details", path = routes::MOVIE_DETAILS.path, tag = "catalog", params(("id" = String, Path, description = "The movie's id")),
    responses((status = 200, description = "The movie", body = EventBody)),
)]
async fn read_movie_details(
    app: State<App>,
    id: Id<EventId>,
    own: DraftAccess,
    has: IfNoneMatch,
    request: Request,
) -> Result<Response, Problem> {
    read_movie(app, id, own, has, request).await
}

/// List an event's performances
///
/// Sorted by start time. Includes cancelled performances.
#[utoipa::path(
    get, operation_id = "list_event_performances", path = routes::EVENT_PERFORMANCES.path, tag = "catalog",
    params(("id" = String, Path, description = "The event's id"), PerformanceListQuery, Pagination),
    responses((status = 200, description = "A page of performances", body = PagedList<PerformanceBody>)),
)]
async fn list_event_performances(
    State(app): State<App>,
    Id(id): Id<EventId>,
    own: DraftAccess,
    has: IfNoneMatch,
    Query(query): Query<PerformanceListQuery>,
    page: Pagination,
    request: Request,
) -> Result<Response, Problem> {
    EventBody::load_visible(&app, id, None, own)?;
    let after = page.decode_cursor::<(u64, PerformanceId)>()?;
    let filter = PerformanceFilter {
        event: Some(id),
        venue: parse_param("venue_id", &query.venue_id)?,
        seller: None,
        from: parse_time_param("from", &query.from)?,
        to: parse_time_param("to", &query.to)?,
    };
    let wants_planned = query.include_drafts == Some(true);
    let with_planned = wants_planned && may_view(&app, id, request);
    // A cache must not give a member the list that a guest got.
    let own = DraftAccess(own.0 || wants_planned);
    let found = app.replica.catalog_cache().read().performance_page(filter, after, page.limit, with_planned);
    let items = PerformanceBody::from_performances(&app, &found.items);
    unversioned_response(&has, &PagedList::new(items, found.next)).map(|answer| own.prevent_caching(answer))
}

/// List a movie's performances
#[utoipa::path(
    get, operation_id = "movie_performances", path = routes::MOVIE_PERFORMANCES.path, tag = "catalog",
    params(("id" = String, Path, description = "The movie's id"), PerformanceListQuery, Pagination),
    responses((status = 200, description = "A page of performances", body = PagedList<PerformanceBody>)),
)]
async fn list_movie_performances(
    State(app): State<App>,
    Id(id): Id<EventId>,
    own: DraftAccess,
    has: IfNoneMatch,
    query: Query<PerformanceListQuery>,
    page: Pagination,
    request: Request,
) -> Result<Response, Problem> {
    EventBody::load_visible(&app, id, Some(EventKind::Movie), own)?;
    list_event_performances(State(app), Id(id), own, has, query, page, request).await
}

/// Create an event
///
/// Requires the organizer role. You become the event's owner.
#[utoipa::path(
    operation_id = "create_event",
    post, path = routes::EVENTS_POST.path, tag = "organizing", request_body = EventForm,
    responses((status = 201, description = "The new event", body = EventBody)),
)]
async fn create_event(
    State(app): State<App>,
    Access(grant): Access,
    key: IdempotencyKey,
    Json(request): Json<EventRequest>,
) -> Result<Response, Problem> {
    create_event_of_kind(&app, &grant, &key, request, None).await
}

/// Create a movie
///
/// Creates an event of kind `movie`.
#[utoipa::path(
    post, path = routes::MOVIES_POST.path, tag = "organizing", request_body = EventForm,
    responses((status = 201, description = "The new movie", body = EventBody)),
)]
async fn create_movie(
    State(app): State<App>,
    Access(grant): Access,
    key: IdempotencyKey,
    Json(request): Json<EventRequest>,
) -> Result<Response, Problem> {
    create_event_of_kind(&app, &grant, &key, request, Some(EventKind::Movie)).await
}

async fn create_event_of_kind(
    app: &App,
    grant: &Grant,
    key: &IdempotencyKey,
    EventRequest { form, visitor_note, policy }: EventRequest,
    kind: Option<EventKind>,
) -> Result<Response, Problem> {
    let writer = CatalogWriter::for_grant(&app.replica, grant);
    let facts = validate_form(|faults| form.validate(kind, faults))?;
    if let Some(kind) = kind
        && facts.kind != kind
    {
        return Err(Problem::invalid("/kind", &format!("must be {kind} on this route")));
    }
    let action = Action::CreateEvents { events: vec![(form.key, facts)] };
    let id = writer.create_event_with_policy(key.key(), action, visitor_note, policy).await?;
    let body = EventBody::load(app, id, None)?;
    let path = if kind.is_some() { routes::MOVIES.path } else { routes::EVENTS.path };
    Ok(created_response(&format!("{path}/{id}"), body.version, body))
}

/// Create several events
///
/// Creates all the events or none. Validation errors are reported for all of them at once.
#[utoipa::path(
    post, operation_id = "create_batch", path = routes::EVENTS_BATCH.path, tag = "organizing", request_body = EventBatch,
    responses((status = 201, description = "The new events, in request order", body = PagedList<EventBody>)),
)]
async fn create_event_batch(
    State(app): State<App>,
    Access(grant): Access,
    key: IdempotencyKey,
    BatchJson(batch): BatchJson<EventBatch>,
) -> Result<Response, Problem> {
    let writer = CatalogWriter::for_grant(&app.replica, &grant);
    if !(1..=EVENT_BATCH_MAX).contains(&batch.events.len()) {
        return Err(Problem::invalid("/events", &format!("must be between 1 and {EVENT_BATCH_MAX}")));
    }
    let mut notes = Vec::new();
    let policies = batch.events.iter().map(|event| event.policy.unwrap_or_default()).collect();
    let events = validate_form(|faults| {
        let forms = batch.events.into_iter().enumerate();
        let read = forms.map(|(nth, EventRequest { form, visitor_note, .. })| {
            let facts = faults.with_prefix(&format!("/events/{nth}"), |faults| {
                notes.push(faults.check_visitor_note(&visitor_note.unwrap_or_default()));
                form.validate(None, faults)
            });
            Some((form.key, facts?))
        });
        // Collect first, so that every form is validated and all errors are reported.
        read.collect::<Vec<_>>().into_iter().collect::<Option<Vec<_>>>()
    })?;
    let outcome = writer.write_events(key.key(), Action::CreateEvents { events }, notes, policies).await?;
    let Outcome::Created(created) = outcome else { return Err(Problem::unexpected(&outcome)) };
    let ids = created.into_iter().filter_map(CreatedEntity::event);
    let items = ids.map(|id| EventBody::load(&app, id, None)).collect::<Result<Vec<_>, _>>()?;
    Ok((StatusCode::CREATED, axum::Json(PagedList::new(items, None::<()>))).into_response())
}

/// Update an event
///
/// A new duration also changes the end of the event's unfinished performances, except those that would then overlap.
#[utoipa::path(
    operation_id = "update_event",
    put, path = routes::EVENT_PUT.path, tag = "organizing", request_body = EventForm,
    params(("id" = String, Path, description = "The event's id"), ("If-Match" = String, Header, description = "The event's current ETag")),
    responses((status = 200, description = "The updated event", body = EventBody)),
)]
async fn update_event(
    State(app): State<App>,
    Id(id): Id<EventId>,
    Access(grant): Access,
    if_match: IfMatch,
    key: IdempotencyKey,
    Json(EventRequest { mut form, visitor_note, policy }): Json<EventRequest>,
) -> Result<Response, Problem> {
    let writer = CatalogWriter::for_grant(&app.replica, &grant);
    let kind = app.replica.catalog_cache().read().event_or_draft(id).map(|event| event.facts.kind);
    let known = EventBody::load(&app, id, None)?;
    form.trailer = form.trailer.or(known.fields.trailer);
    form.waitlist_offers = form.waitlist_offers.or(known.fields.waitlist_offers);
    let facts = validate_form(|faults| {
        check_key_unchanged(form.key.as_deref(), known.fields.key.as_deref(), faults);
        form.validate(kind, faults)
    })?;
    let overlaps = writer.duration_overlaps(id, &facts);
    let action = Action::UpdateEvent { event: id, version: if_match.version(), facts };
    writer.write_events(key.key(), action, Vec::from_iter(visitor_note), Vec::from_iter(policy)).await?;
    let mut body = EventBody::load(&app, id, None)?;
    body.overlapping_performance_ids =
        overlaps.iter().map(|overlap| overlap.performance.id.to_string()).collect();
    Ok(updated_response(body.version, body))
}

/// Update a movie
#[utoipa::path(
    put, operation_id = "put_movie", path = routes::MOVIE_PUT.path, tag = "organizing", request_body = EventForm,
    params(("id" = String, Path, description = "The movie's id"), ("If-Match" = String, Header, description = "The movie's current ETag")),
    responses((status = 200, description = "The updated movie", body = EventBody)),
)]
async fn update_movie(
    State(app): State<App>,
    Id(id): Id<EventId>,
    Access(grant): Access,
    if_match: IfMatch,
    key: IdempotencyKey,
    form: Json<EventRequest>,
) -> Result<Response, Problem> {
    EventBody::load(&app, id, Some(EventKind::Movie))?;
    update_event(State(app), Id(id), Access(grant), if_match, key, form).await
}

/// Options for deleting an event.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct DeletionQuery {
    /// Whether to delete its performances too. Fails if one ever had an order, or if there are more than 5,000.
    with_performances: Option<bool>,
}

/// Delete an event
///
/// Fails while the event has performances, unless `with_performances` is set.
#[utoipa::path(
    operation_id = "delete_event",
    delete, path = routes::EVENT_DELETE.path, tag = "organizing", params(DeletionQuery, ("id" = String, Path, description = "The event's id")),
    responses((status = 204, description = "The event was deleted")),
)]
async fn delete_event(
    State(app): State<App>,
    Id(id): Id<EventId>,
    Access(grant): Access,
    if_match: Option<IfMatch>,
    Query(query): Query<DeletionQuery>,
    key: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    let version = expected_version(if_match);
    let with_performances = query.with_performances == Some(true);
    CatalogWriter::for_grant(&app.replica, &grant)
        .delete_event(key.key(), id, version, with_performances)
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Delete a movie
///
/// Fails while the movie has performances, unless `with_performances` is set.
#[utoipa::path(
    delete, path = routes::MOVIE_DELETE.path, tag = "organizing", params(DeletionQuery, ("id" = String, Path, description = "The movie's id")),
    responses((status = 204, description = "The movie was deleted")),
)]
async fn delete_movie(
    State(app): State<App>,
    Id(id): Id<EventId>,
    Access(grant): Access,
    if_match: Option<IfMatch>,
    Query(query): Query<DeletionQuery>,
    key: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    EventBody::load(&app, id, Some(EventKind::Movie))?;
    delete_event(State(app), Id(id), Access(grant), if_match, Query(query), key).await
}
