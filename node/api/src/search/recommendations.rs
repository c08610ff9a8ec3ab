//! The recommendation feed: upcoming nearby events that the caller may like.

use std::ops::RangeInclusive;

use axum::Extension;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Response;
use marquee_http::caches::shared_cache::private_response;
use marquee_http::extract::Query;
use marquee_http::responses::content_encoding::accepts_encoding;
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_search::places::{PlaceResolver, UnknownPlace};
use marquee_services::RequestContext;
use marquee_services::problem::Problem;
use marquee_services::reports::params::{invalid_param, non_empty_param};
use marquee_services::search::feed::{self, DEFAULT_RADIUS_KM, FeedOptions, Recommendations};
use marquee_services::search::recommendations::{Recommendation, RecommendationReason};
use marquee_views::catalog::reviews::RatingBody;
use marquee_views::references::VenueReference;
use marquee_views::search::body::{MatchingPerformance, PriceRangeBody};
use marquee_views::search::locations::{LocationParams, RequestedLocation, unknown_location_problem};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::feed_bodies::FeedBodies;

/// Default number of feed items.
const DEFAULT_FEED_SIZE: usize = 20;
pub(crate) const FEED_SIZE_RANGE: RangeInclusive<usize> = 1..=100;
/// Allowed radius, in kilometers.
pub(crate) const FEED_RADIUS_KM_RANGE: RangeInclusive<f64> = 1.0..=20_000.0;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::WHATS_NEXT, api_handler!(read_feed)).with_extension(FeedBodies::new())
}

/// Radius and size of a feed.
#[derive(Debug, Default, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct FeedRequest {
    /// Radius in kilometers. Defaults to 100. If nothing is on within it, it widens in steps.
    pub radius_km: Option<String>,
    /// Maximum number of items. Defaults to 20.
    pub limit: Option<String>,
}

/// A recommendation feed.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Feed)]
pub(crate) struct FeedBody {
    /// The recommendations, best first.
    items: Vec<FeedItem>,
    /// The location that the feed is centered on.
    near: Option<FeedLocation>,
    /// Whether the feed is based on the caller's follows and bookings.
    personal: bool,
}

/// The location of a feed.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = FeedPlace)]
pub(crate) struct FeedLocation {
    /// Latitude in degrees.
    lat: f64,
    /// Longitude in degrees.
    lon: f64,
    /// Source of the location: `point`, `zip`, `city`, `account`, `address` (the IP address) or `region`.
    by: &'static str,
}

/// A recommended event.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct FeedItem {
    /// The event's id.
    id: String,
    /// Path of the event's page.
    path: String,
    /// Kind of event, such as `concert`.
    kind: &'static str,
    /// Title of the event.
    title: String,
    /// Names of the performers.
    performers: Vec<String>,
    /// The next matching performance.
    performance: MatchingPerformance,
    /// The venue.
    venue: Option<VenueReference>,
    /// Distance to the venue, in kilometers.
    distance_km: Option<f64>,
    /// Price range.
    prices: Option<PriceRangeBody>,
    /// Aggregate rating.
    rating: Option<RatingBody>,
    /// The reason for the recommendation.
    because: RecommendationReasonBody,
}

/// The reason for a recommendation.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BecauseBody)]
struct RecommendationReasonBody {
    /// `followed`, `like_booked`, `near` (within 100 km) or `popular`.
    #[schema(example = "followed")]
    reason: &'static str,
    /// Name of the followed item or the booked event.
    name: Option<String>,
}

/// Get recommended events
///
/// Followed events, venues and performers come first, at any distance. Next is a varied mix of events that
/// resemble your bookings, are well rated, start soon or are nearby. Guests get popular events near them.
#[utoipa::path(
    get, operation_id = "read_feed", path = routes::WHATS_NEXT.path, tag = "catalog", params(LocationParams, FeedRequest),
    responses((status = 200, description = "The feed", body = FeedBody)),
)]
async fn read_feed(
    State(app): State<App>,
    Extension(bodies): Extension<FeedBodies>,
    context: RequestContext,
    headers: HeaderMap,
    Query(request): Query<FeedRequest>,
    Query(location): Query<LocationParams>,
) -> Result<Response, Problem> {
    let feed = feed::recommend(&context, parse_options(&app, &request, &location)?).await?;
    if accepts_encoding(&headers, "gzip") {
        bodies.respond(&app, feed)
    } else {
        private_response(&FeedBody::new(&app, feed))
    }
}

impl FeedBody {
    pub(super) fn new(app: &App, feed: Recommendations) -> Self {
        let catalog = app.replica.catalog_cache().read();
        let now_ms = app.now_ms();
        let item = |picked: Recommendation| {
            let Recommendation { event, performance, distance_km, because } = picked;
            let (reason, name) = match because {
                RecommendationReason::Followed(name) => ("followed", Some(name)),
                RecommendationReason::LikeBooked(title) => ("like_booked", Some(title)),
                RecommendationReason::Near => ("near", None),
                RecommendationReason::Popular => ("popular", None),
            };
            let prices =
                catalog.with_open_tiers(&performance).price_range(now_ms).map(|(min, max)| PriceRangeBody {
                    min: u64::try_from(min).unwrap_or(0),
                    max: u64::try_from(max).unwrap_or(0),
                    currency: performance.sale.currency.code().to_owned(),
                });
            FeedItem {
                id: event.id.to_string(),
                path: format!("/events/{}", event.id),
                kind: event.facts.kind.word(),
                title: event.facts.title.clone(),
                performers: event.facts.performers.clone(),
                venue: catalog.venue(performance.venue).map(|venue| VenueReference::new(venue)),
                distance_km: distance_km.map(|km| (km * 10.0).round() / 10.0),
                prices,
                rating: Some(RatingBody::for_event(&catalog, event.id)).filter(|rating| rating.count > 0),
                performance: MatchingPerformance::new(app, &catalog, &performance),
                because: RecommendationReasonBody { reason, name },
            }
        };
        let near =
            feed.near.map(|(point, by)| FeedLocation { lat: point.lat_deg(), lon: point.lon_deg(), by });
        let items = feed.picked.into_iter().map(item).collect();
        Self { items, near, personal: feed.personal }
    }
}

fn parse_options(
    app: &App,
    request: &FeedRequest,
    location: &LocationParams,
) -> Result<FeedOptions, Problem> {
    let limit = match non_empty_param(&request.limit) {
        None => DEFAULT_FEED_SIZE,
        Some(text) => text.parse().ok().filter(|limit| FEED_SIZE_RANGE.contains(limit)).ok_or_else(|| {
            invalid_param("limit", &format!("enter a number from 1 to {}", FEED_SIZE_RANGE.end()))
        })?,
    };
    let radius_km = match non_empty_param(&request.radius_km) {
        None => DEFAULT_RADIUS_KM,
        Some(text) => {
            text.parse().ok().filter(|radius| FEED_RADIUS_KM_RANGE.contains(radius)).ok_or_else(|| {
                invalid_param(
                    "radius_km",
                    &format!("enter a distance from 1 to {} kilometers", FEED_RADIUS_KM_RANGE.end()),
                )
            })?
        }
    };
    let near = match location.resolve(PlaceResolver::default(), app.finder.index())? {
        None => None,
        Some(RequestedLocation::Point(point)) => Some((point, "point")),
        // Military postal codes have no location, so fall back to the IP address.
        Some(RequestedLocation::Around(found) | RequestedLocation::City(_, Some(found))) => {
            found.place.point.map(|point| (point, if found.place.code.is_empty() { "city" } else { "zip" }))
        }
        Some(RequestedLocation::City(_, None)) => return Err(unknown_location_problem(&UnknownPlace::City)),
    };
    Ok(FeedOptions::new(near, radius_km, limit))
}
