//! Seat routes: a performance's seat map, its live changes, and availability by event.

mod geometry;
mod status;
mod stream;

use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue};
use axum::response::Response;
pub use geometry::geometry_version;
use marquee_formats::timestamps::{format_local_time, format_timestamp};
use marquee_http::extract::{DraftAccess, Id, IfNoneMatch, PagedList, Pagination};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::{EventId, PerformanceId};
use marquee_services::problem::Problem;
use marquee_state::catalog::EventKind;
use marquee_state::catalog::query::TimeBound;
use marquee_views::catalog::availability::AvailabilityBody;
use marquee_views::holds::geometry_version::geometry_version_for;
use marquee_views::references::{HallReference, MoneyBody, VenueReference};
use serde::Serialize;
use utoipa::ToSchema;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::PERFORMANCE_SEATS, api_handler!(read_performance_seats))
        .api_route(&routes::PERFORMANCE_SEATS_GEOMETRY, api_handler!(geometry::read_seat_geometry))
        .api_route(&routes::PERFORMANCE_SEATS_STATUS, api_handler!(status::read_seat_status))
        .api_route(&routes::PERFORMANCE_SEATS_STREAM, api_handler!(stream::stream_seat_changes))
        .api_route(&routes::EVENT_SEATS, api_handler!(read_event_availability))
        .api_route(&routes::MOVIE_SEATS, api_handler!(read_movie_availability))
}

/// A performance's seats with their status and prices.
#[derive(ToSchema)]
#[schema(as = Seats)]
#[allow(dead_code, reason = "schema only; the JSON is written by hand")]
struct SeatsBody {
    /// The performance.
    performance_id: String,
    /// Sequence number that increases with every change. Stream events continue from it.
    seq: u64,
    /// Dimensions and stage. Lengths are in hundredths of the distance between two seats.
    seat_map: SeatMapLayoutBody,
    /// The sections.
    sections: Vec<SectionBody>,
    /// The rows, in the same order as `seats`.
    rows: Vec<RowBody>,
    /// The price categories.
    categories: Vec<PriceCategoryBody>,
    /// The numbered seats.
    seats: Vec<SeatBody>,
    /// The general-admission areas.
    areas: Vec<AreaBody>,
    /// Prices by category and concession. A combination that is not listed is not sold.
    prices: Vec<PriceBody>,
    /// The public concessions; the first is the default.
    #[schema(example = json!(["adult", "child"]))]
    concessions: Vec<String>,
    /// Currency of all prices.
    #[schema(example = "USD")]
    currency: String,
}

#[derive(ToSchema)]
#[schema(as = SeatsMap)]
#[allow(dead_code, reason = "schema only; the JSON is written by hand")]
struct SeatMapLayoutBody {
    width: u32,
    height: u32,
    stage: Option<StageBody>,
    /// The best available seats are those nearest to this point. Omitted if row ranks decide.
    focal_point: Option<[u32; 2]>,
    version: u32,
}

#[derive(ToSchema)]
#[schema(as = SeatsStage)]
#[allow(dead_code, reason = "schema only; the JSON is written by hand")]
struct StageBody {
    #[schema(example = "stage")]
    shape: String,
    label: String,
    outline: Vec<[u32; 2]>,
}

#[derive(ToSchema)]
#[schema(as = SeatsSection)]
#[allow(dead_code, reason = "schema only; the JSON is written by hand")]
struct SectionBody {
    name: String,
    key: String,
    /// Background color of the section. Omitted if it has none.
    #[schema(example = "#3b6fd4")]
    color: Option<String>,
}

/// A row with its first seat and its rank. A row label that spans two blocks appears as two rows.
#[derive(ToSchema)]
#[schema(as = SeatsRow)]
#[allow(dead_code, reason = "schema only; the JSON is written by hand")]
struct RowBody {
    /// Index of the row's first seat: the number after the dash in the seat's id.
    first: u32,
    /// Best-available selection prefers lower ranks, then the order of this list.
    /// If the map has a `focal_point`, ranks only break ties.
    rank: u32,
    /// The table number, such as `1` for the row `Table 1`. Omitted if the row is not a table.
    table: Option<String>,
}

#[derive(ToSchema)]
#[schema(as = SeatsCategory)]
#[allow(dead_code, reason = "schema only; the JSON is written by hand")]
struct PriceCategoryBody {
    key: String,
    name: String,
    #[schema(example = "#8a2be2")]
    color: String,
}

#[derive(ToSchema)]
#[schema(as = SeatsSeat)]
#[allow(dead_code, reason = "schema only; the JSON is written by hand")]
struct SeatBody {
    /// Seat id, valid only for this hall and seat map.
    #[schema(example = "k7m2-118")]
    id: String,
    /// The section's name.
    section: String,
    row: String,
    number: String,
    x: u32,
    y: u32,
    /// The category's key.
    price_category: String,
    /// Whether this is a wheelchair space.
    accessible: bool,
    /// Whether this is a companion seat next to a wheelchair space.
    companion: bool,
    /// True if the view is restricted; omitted otherwise.
    restricted_view: Option<bool>,
    /// True if an aisle or gap separates the seat from the previous one; omitted otherwise.
    apart: Option<bool>,
    /// `free`, `held`, `booked` or `killed`.
    #[schema(example = "free")]
    status: String,
}

#[derive(ToSchema)]
#[schema(as = SeatsArea)]
#[allow(dead_code, reason = "schema only; the JSON is written by hand")]
struct AreaBody {
    #[schema(example = "k7m2-a0")]
    id: String,
    name: String,
    /// The section's name.
    section: String,
    /// The category's key.
    price_category: String,
    /// The capacity at this performance.
    capacity: u32,
    /// The tickets that are for sale, without withheld ones.
    free: u32,
    outline: Vec<[u32; 2]>,
}

#[derive(ToSchema)]
#[schema(as = SeatsPrice)]
#[allow(dead_code, reason = "schema only; the JSON is written by hand")]
struct PriceBody {
    /// The category's key.
    category: String,
    concession: String,
    /// The current price in minor units, including tax and per-ticket fees.
    amount: i64,
}

/// The availability of a performance.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PerformanceSeats)]
struct PerformanceSeatsBody {
    /// The performance.
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// Start time.
    starts_at: String,
    /// Start time in the venue's time zone.
    local_starts_at: String,
    /// The venue.
    venue: VenueReference,
    /// The hall.
    hall: HallReference,
    /// Number of seats that are not sold, held or off sale, including those that the public cannot buy.
    free: u32,
    /// Total capacity.
    capacity: u32,
    /// The lowest price of the default ticket type, including tax and per-ticket fees, even if its seats are sold out.
    from_price: Option<MoneyBody>,
    /// The tickets that the public can buy.
    availability: AvailabilityBody,
}

/// Get a performance's seats
///
/// Returns every seat with its position, price category and status, and every general-admission area with its
/// availability. `seq` identifies the state, and the event stream continues from it. For halls with 5,000 or
/// more seats, the response may be up to half a second old.
#[utoipa::path(
    operation_id = "read_performance_seats",
    get, path = routes::PERFORMANCE_SEATS.path, tag = "selling",
    params(("id" = String, Path, description = "The performance")),
    responses((status = 200, description = "The seats", body = SeatsBody), (status = 304, description = "Not modified")),
)]
async fn read_performance_seats(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    own: DraftAccess,
    has: IfNoneMatch,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let map = if own.can_see_performance(&app, id) {
        app.seat_maps.get(&app.selling, id, app.now_ms()).await?
    } else {
        None
    };
    let map = map.ok_or_else(|| Problem::not_found("performance"))?;
    map.written
        .respond(&has, &headers, HeaderValue::from_static("no-cache"))
        .await
        .map(|answer| own.prevent_caching(answer))
}

/// Loads a performance's seat map, and encodes its seats if the group of `app` sells it. A failure is left to the first
/// request to report.
pub async fn warm_seat_map(app: &App, id: PerformanceId) {
    let Some(performance) = app.selling.performance(id) else { return };
    _ = app.selling.seat_map(&performance);
    _ = app.seat_maps.get(&app.selling, id, app.now_ms()).await;
    let performance = app.selling.with_open_tiers(performance);
    let prices = performance.price_table(app.now_ms(), &[]);
    let version = geometry_version_for(&performance, &prices);
    _ = app.seat_maps.geometry(&app.selling, performance, prices, version).await;
}

/// Get an event's availability
///
/// Lists the event's upcoming performances by start time.
#[utoipa::path(
    get, operation_id = "of_event", path = routes::EVENT_SEATS.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The event"),
        ("limit" = Option<usize>, Query, description = "1 to 200. Defaults to 50"),
        ("cursor" = Option<String>, Query, description = "The `next` value of the previous page"),
    ),
    responses((status = 200, description = "A page of performances", body = PagedList<PerformanceSeatsBody>)),
)]
async fn read_event_availability(
    State(app): State<App>,
    Id(id): Id<EventId>,
    page: Pagination,
) -> Result<axum::Json<PagedList<PerformanceSeatsBody>>, Problem> {
    list_availability(&app, id, &page, None)
}

/// Get a movie's availability
///
/// Lists the movie's upcoming performances by start time.
#[utoipa::path(
    get, operation_id = "of_movie", path = routes::MOVIE_SEATS.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The movie"),
        ("limit" = Option<usize>, Query, description = "1 to 200. Defaults to 50"),
        ("cursor" = Option<String>, Query, description = "The `next` value of the previous page"),
    ),
    responses((status = 200, description = "A page of performances", body = PagedList<PerformanceSeatsBody>)),
)]
async fn read_movie_availability(
    State(app): State<App>,
    Id(id): Id<EventId>,
    page: Pagination,
) -> Result<axum::Json<PagedList<PerformanceSeatsBody>>, Problem> {
    list_availability(&app, id, &page, Some(EventKind::Movie))
}

fn list_availability(
    app: &App,
    event: EventId,
    page: &Pagination,
    kind: Option<EventKind>,
) -> Result<axum::Json<PagedList<PerformanceSeatsBody>>, Problem> {
    let after = page.decode_cursor::<(u64, PerformanceId)>()?;
    let (shown, next) = {
        let catalog = app.replica.catalog_cache().read();
        let known = catalog.event(event).filter(|known| kind.is_none_or(|kind| known.facts.kind == kind));
        known.ok_or_else(|| Problem::not_found("event"))?;
        let from = Some(TimeBound::Instant(app.now_ms()));
        let page = catalog.performances(event, from, None, after, page.limit);
        (page.items, page.next)
    };
    let items = shown.iter().filter_map(|performance| {
        let availability = app.replica.public_availability(performance, app.now_ms());
        let free = availability.totals().filter(|free| free.is_scheduled)?;
        let showing = app.selling.performance_details(performance.id)?;
        let starts_at_ms = showing.performance.schedule.starts_at_ms;
        Some(PerformanceSeatsBody {
            performance_id: performance.id,
            starts_at: format_timestamp(starts_at_ms),
            local_starts_at: format_local_time(starts_at_ms, &showing.zone),
            venue: VenueReference::new(&showing.venue),
            hall: HallReference::new(&showing.hall),
            free: free.free,
            capacity: free.capacity,
            availability: AvailabilityBody::new(&availability, performance.sale.currency),
            from_price: MoneyBody::lowest_price(
                &app.selling.with_open_tiers(showing.performance),
                app.now_ms(),
            ),
        })
    });
    Ok(axum::Json(PagedList::new(items.collect(), next)))
}
