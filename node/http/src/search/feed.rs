//! The recommendation feed: upcoming nearby events that the caller may like.

use std::ops::RangeInclusive;

use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Response;
use jiff::Timestamp;
use marquee_cluster::geo::Sight;
use marquee_ledger::{AccountId, EventId, PerformanceId};
use marquee_search::places::Point;
use marquee_services::finding::Unfound;
use marquee_services::finding::taste::{Because, Picked, Taste, Whereabouts};
use marquee_state::accounts::Followed;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::asked::{near_of, point_of};
use super::body::{Availability, FoundPerformance, PricesBody};
use super::stopping;
use crate::extract::{Caller, Client, Query};
use crate::nearest::zip_point;
use crate::problem::Problem;
use crate::references::VenueReference;
use crate::reviews::RatingBody;
use crate::routing::Routes;
use crate::shared_cache::encoded_private;
use crate::venues::{said, strange};
use crate::{App, routes};

/// Default number of feed items.
const LIMIT_USUAL: usize = 20;
pub(crate) const FEED_ITEMS: RangeInclusive<usize> = 1..=100;
/// Default radius, in kilometers.
const RADIUS_KM: f64 = 100.0;
/// Allowed radius, in kilometers.
pub(crate) const FEED_KM: RangeInclusive<f64> = 1.0..=20_000.0;
/// Number of recent bookings used to infer the caller's taste.
const BOOKED: usize = 30;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app).api(&routes::WHATS_NEXT, routes!(feed))
}

/// Location and size of a feed.
#[derive(Debug, Default, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub struct FeedRequest {
    /// Center the feed on this postal code.
    pub zip: Option<String>,
    /// Center the feed on these coordinates, such as `40.7,-74.0`.
    pub near: Option<String>,
    /// Radius in kilometers. Defaults to 100.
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
    near: Option<FeedPlace>,
    /// Whether the feed is based on the caller's follows and bookings.
    personal: bool,
}

/// The location of a feed.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct FeedPlace {
    /// Latitude in degrees.
    lat: f64,
    /// Longitude in degrees.
    lon: f64,
    /// Source of the location: `point`, `zip`, `account`, `address` (the IP address) or `region`.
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
    performance: FoundPerformance,
    /// The venue.
    venue: Option<VenueReference>,
    /// Distance to the venue, in kilometers.
    distance_km: Option<f64>,
    /// Price range.
    prices: Option<PricesBody>,
    /// Aggregate rating.
    rating: Option<RatingBody>,
    /// The reason for the recommendation.
    because: BecauseBody,
}

/// The reason for a recommendation.
#[derive(Debug, Serialize, ToSchema)]
struct BecauseBody {
    /// `followed`, `like_booked`, `near` or `popular`.
    #[schema(example = "followed")]
    reason: &'static str,
    /// Name of the followed item or the booked event.
    name: Option<String>,
}

/// A computed feed, with the location that it is based on.
pub struct Made {
    pub picked: Vec<Picked>,
    pub near: Option<(Point, &'static str)>,
    pub personal: bool,
}

/// Get recommended events
///
/// Followed events, venues and performers come first, at any distance. Next is a varied mix of events that
/// resemble your bookings, are well rated, start soon or are nearby. Guests get popular events near them.
#[utoipa::path(
    get, path = routes::WHATS_NEXT.path, tag = "catalog", params(FeedRequest),
    responses((status = 200, description = "The feed", body = FeedBody)),
)]
async fn feed(
    State(app): State<App>,
    caller: Caller,
    Client(address): Client,
    _headers: HeaderMap,
    Query(request): Query<FeedRequest>,
) -> Result<Response, Problem> {
    let made = feed_of(&app, caller.account_id(), Sight::whole(address), &request).await?;
    let catalog = app.replica.catalog_copy().read();
    let spread = &app.replica.context().spread;
    let item = |picked: Picked| {
        let Picked { event, performance, distance_km, because } = picked;
        let (reason, name) = match because {
            Because::Followed(name) => ("followed", Some(name)),
            Because::LikeBooked(title) => ("like_booked", Some(title)),
            Because::Near => ("near", None),
            Because::Popular => ("popular", None),
        };
        let amounts = performance.sale.prices.iter().map(|price| price.amount);
        let prices = amounts.clone().min().zip(amounts.max()).map(|(min, max)| PricesBody {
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
            rating: Some(RatingBody::of(&catalog, event.id)).filter(|rating| rating.count > 0),
            performance: FoundPerformance::new(&catalog, &performance, spread.free(performance.id)),
            because: BecauseBody { reason, name },
        }
    };
    let near = made.near.map(|(point, by)| FeedPlace { lat: point.lat_deg(), lon: point.lon_deg(), by });
    let items = made.picked.into_iter().map(item).collect();
    encoded_private(&FeedBody { items, near, personal: made.personal })
}

/// Computes a feed. If the account's leader is unavailable, the feed is based on location only.
///
/// # Errors
/// `invalid-query` or `unknown-zip` for invalid parameters.
pub async fn feed_of(
    app: &App,
    account: Option<AccountId>,
    sight: Sight,
    request: &FeedRequest,
) -> Result<Made, Problem> {
    let limit = match said(&request.limit) {
        None => LIMIT_USUAL,
        Some(text) => text
            .parse()
            .ok()
            .filter(|limit| FEED_ITEMS.contains(limit))
            .ok_or_else(|| strange("limit", &format!("enter a number from 1 to {}", FEED_ITEMS.end())))?,
    };
    let radius_km = match said(&request.radius_km) {
        None => RADIUS_KM,
        Some(text) => text.parse().ok().filter(|radius| FEED_KM.contains(radius)).ok_or_else(|| {
            strange("radius_km", &format!("enter a distance from 1 to {} kilometers", FEED_KM.end()))
        })?,
    };
    let near = match (near_of(&request.near)?, said(&request.zip)) {
        (Some(point), _) => Some((point, "point")),
        // Military postal codes have no location, so fall back to the IP address.
        (None, Some(zip)) => zip_point(app, zip)?.map(|point| (point, "zip")),
        (None, None) => None,
    };
    let replica = &app.replica;
    let (mut follows, mut booked, mut own_place) = (Vec::new(), Vec::new(), None);
    if let Some(account) = account {
        let context = replica.context();
        let (known, followed, orders) = tokio::join!(
            context.account(replica.id(), account),
            context.follows(replica.id(), account),
            context.orders_of(replica.id(), account, None, BOOKED),
        );
        own_place = known.ok().flatten().as_ref().and_then(|known| point_of(app, known));
        follows =
            followed.unwrap_or_default().into_iter().map(|follow| follow.what).collect::<Vec<Followed>>();
        booked =
            orders.unwrap_or_default().iter().map(|(order, _)| (order.event, order.performance)).collect();
    }
    let near = near.or_else(|| Some((own_place?, "account"))).or_else(|| {
        let origin = app.geo.geography().at_address(sight);
        Some((origin.point?, origin.kind.word()))
    });
    let personal = !follows.is_empty() || !booked.is_empty();
    let picked = pick(app, &follows, &booked, near.map(|(point, _by)| point), radius_km, limit).await?;
    Ok(Made { picked, near, personal })
}

async fn pick(
    app: &App,
    follows: &[Followed],
    booked: &[(EventId, PerformanceId)],
    near: Option<Point>,
    radius_km: f64,
    limit: usize,
) -> Result<Vec<Picked>, Problem> {
    let taste = Taste::new(&app.replica.catalog_copy().read(), follows, booked);
    // If nothing is nearby, retry without a radius. Distance then affects only the ranking.
    for radius_km in [radius_km, 0.0] {
        let from = Whereabouts { point: near, radius_km };
        let interests = taste.interests(from, Timestamp::now(), limit);
        let candidates = app.finder.candidates(interests).await.map_err(|unfound| match &*unfound {
            Unfound::Stopping => stopping(),
            Unfound::Index(failed) => Problem::internal(failed),
        })?;
        let availability = Availability::new(app);
        let catalog = app.replica.catalog_copy().read();
        let candidates =
            taste.with_followed(&catalog, &candidates, near, |id| availability.has_free(id), app.now_ms());
        let picked = taste.pick(&catalog, &candidates, from, |id| availability.has_free(id), limit);
        let is_near = |one: &Picked| one.distance_km.is_none_or(|km| km <= radius_km);
        if picked.iter().any(is_near) || radius_km == 0.0 {
            return Ok(picked);
        }
    }
    Ok(Vec::new())
}
