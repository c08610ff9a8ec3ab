//! Venue routes. The theater routes are aliases for them.

use axum::Extension;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, Uri};
use axum::response::Response;
use marquee_formats::forms::VenueForm;
use marquee_formats::forms::venue::CoordinatesForm;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::caches::shared_cache::{ListCache, versioned_response};
use marquee_http::extract::{
    Access, Id, IdempotencyKey, IfMatch, IfNoneMatch, Json, PagedList, Pagination, Query,
};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::{OrganizationId, VenueId};
use marquee_search::matching;
use marquee_search::places::{CityName, PlaceResolver};
use marquee_services::catalog::CatalogWriter;
use marquee_services::organizations::branding::single_seller;
use marquee_services::problem::{Problem, kinds};
use marquee_services::reports::params::{invalid_param, non_empty_param};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::command::Action;
use marquee_state::catalog::entity::Venue;
use marquee_state::catalog::query::{
    EventFilter, ListedEvent, ListedVenue, LocationFilter, PostalCodeArea, TimeBound,
};
use marquee_state::catalog::terms::PartialTerms;
use marquee_state::catalog::validation::{KEY_CHARS_MAX, TEXT_CHARS_MAX};
use marquee_state::catalog::{EventKind, VenueKind};
use marquee_views::search::locations::{LocationParams, RequestedLocation};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::catalog::events::{EventBody, EventQuery, list_events};
use crate::catalog::images::ImageBody;
use crate::catalog::organizer_access::{
    check_key_unchanged, created_response, expected_version, updated_response, validate_form,
};
use crate::constraints::constraints;
use crate::pricing::terms::warnings::WarningBody;

/// Default search radius around a postal code.
const DEFAULT_RADIUS_KM: f64 = 50.0;
/// Maximum number of movies listed with a venue.
const MOVIES_MAX: usize = 10;
/// Maximum search radius: half the circumference of the earth.
pub(crate) const RADIUS_KM_MAX: f64 = 20_040.0;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::VENUES, api_handler!(list_venues))
        .api_route(&routes::VENUES_POST, api_handler!(create_venue))
        .api_route(&routes::VENUE, api_handler!(read_venue))
        .api_route(&routes::VENUE_PUT, api_handler!(update_venue))
        .api_route(&routes::VENUE_DELETE, api_handler!(delete_venue))
        .api_route(&routes::VENUE_EVENTS, api_handler!(list_venue_events))
        .api_route(&routes::THEATERS, api_handler!(list_theaters))
        .api_route(&routes::THEATER, api_handler!(read_theater))
        .api_route(&routes::THEATER_MOVIES, api_handler!(list_theater_movies))
        .with_extension(ListCache::default())
}

constraints!(VenueForm {
    key: non_blank_line(KEY_CHARS_MAX),
    kind: one_of(VenueKind::ALL.iter().map(|kind| kind.word())),
    name: non_blank_line(TEXT_CHARS_MAX),
    address: optional_text(TEXT_CHARS_MAX),
    city: optional_line(TEXT_CHARS_MAX),
    region: optional_line(TEXT_CHARS_MAX),
    country: optional_line(TEXT_CHARS_MAX),
    zip: optional_line(TEXT_CHARS_MAX),
    time_zone: matching_pattern("([A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*)?", "America/Los_Angeles")
});

constraints!(CoordinatesForm { lat: number_range(-90..=90), lon: number_range(-180..=180) });

/// A venue.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Venue)]
pub(crate) struct VenueBody {
    /// Unique id of the venue.
    id: String,
    /// The venue's editable fields.
    #[serde(flatten)]
    fields: VenueForm,
    /// Distance from the requested postal code, in kilometers.
    distance_km: Option<f64>,
    /// The venue's halls.
    halls: Vec<VenueHall>,
    /// Images in gallery order. Omitted if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[serde(rename = "pictures")]
    images: Vec<ImageBody>,
    /// Up to ten upcoming movies; only in lists filtered by postal code.
    /// `GET /v1/theaters/{id}/movies` lists all of them.
    #[serde(skip_serializing_if = "Option::is_none")]
    movies: Option<Vec<VenueMovie>>,
    /// Version number, incremented by every change.
    version: u64,
    /// After a write: an accepted but implausible tax rate. Omitted otherwise.
    #[serde(skip_serializing_if = "Option::is_none")]
    warnings: Option<Vec<WarningBody>>,
}

/// A movie showing at a venue.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct VenueMovie {
    /// The movie's event id.
    id: String,
    /// Title of the movie.
    title: String,
    /// Start of its next performance at this venue.
    next_starts_at: String,
}

/// A hall of a venue.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct VenueHall {
    /// Unique id of the hall.
    id: String,
    /// Name of the hall.
    name: String,
    /// Total capacity, seated and standing.
    capacity: u64,
}

/// Filters for the venue list.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct VenueQuery {
    /// Words to find in the name or city. Word prefixes also match.
    q: Option<String>,
    #[serde(flatten)]
    #[param(ignore)]
    location: LocationParams,
    /// Radius around `place`, `zip` or `near`, in kilometers. Defaults to 50.
    radius_km: Option<String>,
}

/// Builds the location filter of a list. With both a city and an area, a venue must be in both.
///
/// # Errors
/// `unknown-zip`, with nearby codes; `invalid-query` for an invalid radius.
pub(crate) fn location_filter(
    app: &App,
    location: &LocationParams,
    radius_km: &Option<String>,
) -> Result<LocationFilter, Problem> {
    let radius_km = match non_empty_param(radius_km) {
        None => DEFAULT_RADIUS_KM,
        Some(text) => {
            text.parse().ok().filter(|radius| (0.0..=RADIUS_KM_MAX).contains(radius)).ok_or_else(|| {
                invalid_param("radius_km", &format!("enter a distance from 0 to {RADIUS_KM_MAX} kilometers"))
            })?
        }
    };
    let resolved = location.resolve(PlaceResolver::default(), &*app.replica.catalog_cache().read());
    let area = |centre| {
        Some(PostalCodeArea { zip: location.zip().unwrap_or_default().to_owned(), centre, radius_km })
    };
    let zip = match resolved {
        Ok(None | Some(RequestedLocation::City(..))) => None,
        Ok(Some(RequestedLocation::Point(point))) => area(Some(point)),
        Ok(Some(RequestedLocation::Around(found))) => area(found.place.point),
        // A venue may have a postal code that the place data does not recognize.
        Err(_unknown) if location.zip().is_some_and(|zip| has_venue_in_zip(app, zip)) => area(None),
        Err(problem) => return Err(problem),
    };
    Ok(LocationFilter { city: location.city().map(CityName::new), zip })
}

fn has_venue_in_zip(app: &App, zip: &str) -> bool {
    let place = PostalCodeArea { zip: zip.to_owned(), centre: None, radius_km: 0.0 };
    let place = LocationFilter { zip: Some(place), city: None };
    !app.replica.catalog_cache().read().venues(&place, &matching::Query::default(), 0, 1).items.is_empty()
}

impl VenueBody {
    pub(crate) fn new(index: &CatalogIndex, venue: &Venue, distance_km: Option<f64>) -> Self {
        let halls = index.halls_of(venue.id).map(|hall| VenueHall {
            id: hall.id.to_string(),
            name: hall.name.clone(),
            capacity: hall.map_summary(hall.latest_map_version()).map_or(0, |map| map.capacity()),
        });
        Self {
            id: venue.id.to_string(),
            fields: VenueForm::from_venue(venue),
            // Round to 100 meters, because the center of a postal code is only approximate.
            distance_km: distance_km.map(|distance| (distance * 10.0).round() / 10.0),
            halls: halls.collect(),
            images: ImageBody::from_images(&venue.images),
            movies: None,
            version: venue.stamp.version,
            warnings: None,
        }
    }

    /// Adds the venue's upcoming movies.
    fn with_movies(
        mut self,
        index: &CatalogIndex,
        seller: Option<OrganizationId>,
        venue: VenueId,
        now_ms: u64,
    ) -> Self {
        let from = Some(TimeBound::Instant(now_ms));
        let filter =
            EventFilter { kind: Some(EventKind::Movie), venue: Some(venue), from, ..EventFilter::default() };
        let found = index.events_of(seller, &filter, None, now_ms, MOVIES_MAX).items;
        let movie = |listed: ListedEvent| {
            Some(VenueMovie {
                id: listed.event.id.to_string(),
                title: listed.event.facts.title.clone(),
                next_starts_at: format_timestamp(listed.next?.schedule.starts_at_ms),
            })
        };
        self.movies = Some(found.into_iter().filter_map(movie).collect());
        self
    }

    fn load(app: &App, id: VenueId) -> Result<Self, Problem> {
        let copy = app.replica.catalog_cache();
        if !copy.may_contain(id.0) {
            return Err(Problem::new(kinds::UNKNOWN_VENUE));
        }
        let index = copy.read();
        let venue = index.venue(id).ok_or_else(|| Problem::new(kinds::UNKNOWN_VENUE))?;
        Ok(Self::new(&index, venue, None))
    }
}

/// List venues
///
/// With `zip`, `place` or `near`, venues are sorted by distance and include their upcoming movies. Otherwise they are
/// sorted by creation time. A single-seller installation lists only the venues that the seller owns or will play at.
#[utoipa::path(
    operation_id = "list_venues",
    get, path = routes::VENUES.path, tag = "catalog", params(VenueQuery, LocationParams, Pagination),
    responses((status = 200, description = "A page of venues", body = PagedList<VenueBody>)),
)]
async fn list_venues(
    State(app): State<App>,
    Extension(lists): Extension<ListCache>,
    uri: Uri,
    client: HeaderMap,
    Query(query): Query<VenueQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    lists
        .get_or_build(&app, &uri, &client, || {
            let place = location_filter(&app, &query.location, &query.radius_km)?;
            let words = matching::Query::new(non_empty_param(&query.q).unwrap_or_default());
            let skip = page.decode_cursor::<usize>()?.unwrap_or(0);
            let now_ms = app.now_ms();
            let is_around = place.zip.is_some();
            let seller = single_seller(&app.replica);
            let index = app.replica.catalog_cache().read();
            let ids = seller.map(|seller| index.storefront_venues(seller, now_ms));
            let found = index.venues_among(ids.as_deref(), &place, &words, skip, page.limit);
            let body = |listed: &ListedVenue| {
                let body = VenueBody::new(&index, &listed.venue, listed.distance_km);
                if is_around { body.with_movies(&index, seller, listed.venue.id, now_ms) } else { body }
            };
            Ok(PagedList::new(found.items.iter().map(body).collect(), found.next))
        })
        .await
}

/// List theaters
///
/// Alias of `GET /v1/venues`.
#[utoipa::path(
    get, path = routes::THEATERS.path, tag = "catalog", params(VenueQuery, LocationParams, Pagination),
    responses((status = 200, description = "A page of venues", body = PagedList<VenueBody>)),
)]
async fn list_theaters(
    app: State<App>,
    lists: Extension<ListCache>,
    uri: Uri,
    client: HeaderMap,
    query: Query<VenueQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    list_venues(app, lists, uri, client, query, page).await
}

/// Get a venue
#[utoipa::path(
    operation_id = "read_venue",
    get, path = routes::VENUE.path, tag = "catalog", params(("id" = String, Path, description = "The venue's id")),
    responses((status = 200, description = "The venue", body = VenueBody)),
)]
async fn read_venue(
    State(app): State<App>,
    Id(id): Id<VenueId>,
    has: IfNoneMatch,
) -> Result<Response, Problem> {
    let body = VenueBody::load(&app, id)?;
    versioned_response(&has, body.version, &body)
}

/// Get a theater
#[utoipa::path(
    get, path = routes::THEATER.path, tag = "catalog", params(("id" = String, Path, description = "The venue's id")),
    responses((status = 200, description = "The venue", body = VenueBody)),
)]
async fn read_theater(app: State<App>, id: Id<VenueId>, has: IfNoneMatch) -> Result<Response, Problem> {
    read_venue(app, id, has).await
}

/// List a venue's events
#[utoipa::path(
    get, operation_id = "list_venue_events", path = routes::VENUE_EVENTS.path, tag = "catalog",
    params(("id" = String, Path, description = "The venue's id"), EventQuery, LocationParams, Pagination),
    responses((status = 200, description = "A page of events, sorted by their next performance at the venue", body = PagedList<EventBody>)),
)]
async fn list_venue_events(
    State(app): State<App>,
    Extension(lists): Extension<ListCache>,
    Id(id): Id<VenueId>,
    uri: Uri,
    client: HeaderMap,
    Query(query): Query<EventQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    lists
        .get_or_build(&app, &uri, &client, || {
            VenueBody::load(&app, id)?;
            list_events(&app, &query, None, Some(id), &page)
        })
        .await
}

/// List a theater's movies
#[utoipa::path(
    get, operation_id = "theater_movies", path = routes::THEATER_MOVIES.path, tag = "catalog",
    params(("id" = String, Path, description = "The venue's id"), EventQuery, LocationParams, Pagination),
    responses((status = 200, description = "A page of movies, sorted by their next performance at the venue", body = PagedList<EventBody>)),
)]
async fn list_theater_movies(
    State(app): State<App>,
    Extension(lists): Extension<ListCache>,
    Id(id): Id<VenueId>,
    uri: Uri,
    client: HeaderMap,
    Query(query): Query<EventQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    lists
        .get_or_build(&app, &uri, &client, || {
            VenueBody::load(&app, id)?;
            list_events(&app, &query, Some(EventKind::Movie), Some(id), &page)
        })
        .await
}

/// Create a venue
///
/// Requires the organizer role. You become the venue's owner.
#[utoipa::path(
    operation_id = "create_venue",
    post, path = routes::VENUES_POST.path, tag = "organizing", request_body = VenueForm,
    responses((status = 201, description = "The new venue", body = VenueBody)),
)]
async fn create_venue(
    State(app): State<App>,
    Access(grant): Access,
    key: IdempotencyKey,
    Json(form): Json<VenueForm>,
) -> Result<Response, Problem> {
    let writer = CatalogWriter::for_grant(&app.replica, &grant);
    let facts = validate_form(|faults| form.validate(faults))?;
    let warnings = WarningBody::for_terms(&PartialTerms::from_tax(facts.tax()), None, app.now_ms());
    let created =
        writer.create(key.key(), Action::CreateVenue { number: None, key: form.key, facts }).await?;
    let id = created.venue().ok_or_else(|| Problem::unexpected(&created))?;
    let body = VenueBody { warnings, ..VenueBody::load(&app, id)? };
    Ok(created_response(&format!("{}/{id}", routes::VENUES.path), body.version, body))
}

/// Update a venue
#[utoipa::path(
    operation_id = "update_venue",
    put, path = routes::VENUE_PUT.path, tag = "organizing", request_body = VenueForm,
    params(("id" = String, Path, description = "The venue's id"), ("If-Match" = String, Header, description = "The venue's current ETag")),
    responses((status = 200, description = "The updated venue", body = VenueBody)),
)]
async fn update_venue(
    State(app): State<App>,
    Id(id): Id<VenueId>,
    Access(grant): Access,
    if_match: IfMatch,
    key: IdempotencyKey,
    Json(form): Json<VenueForm>,
) -> Result<Response, Problem> {
    let writer = CatalogWriter::for_grant(&app.replica, &grant);
    let known = VenueBody::load(&app, id)?;
    let facts = validate_form(|faults| {
        check_key_unchanged(form.key.as_deref(), known.fields.key.as_deref(), faults);
        form.validate(faults)
    })?;
    let warnings = WarningBody::for_terms(&PartialTerms::from_tax(facts.tax()), None, app.now_ms());
    writer.write(key.key(), Action::UpdateVenue { venue: id, version: if_match.version(), facts }).await?;
    let body = VenueBody { warnings, ..VenueBody::load(&app, id)? };
    Ok(updated_response(body.version, body))
}

/// Delete a venue and its halls
///
/// Fails while the venue has performances.
#[utoipa::path(
    operation_id = "delete_venue",
    delete, path = routes::VENUE_DELETE.path, tag = "organizing", params(("id" = String, Path, description = "The venue's id")),
    responses((status = 204, description = "The venue was deleted")),
)]
async fn delete_venue(
    State(app): State<App>,
    Id(id): Id<VenueId>,
    Access(grant): Access,
    if_match: Option<IfMatch>,
    key: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    let delete = Action::DeleteVenue { venue: id, version: expected_version(if_match) };
    CatalogWriter::for_grant(&app.replica, &grant).write(key.key(), delete).await?;
    Ok(StatusCode::NO_CONTENT)
}
