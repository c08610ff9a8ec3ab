//! Lookup of the nodes nearest to the caller.

use axum::extract::State;
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use marquee_cluster::geo::{ClientLocation, Geography, IpPrefix, RankedNode};
use marquee_formats::forms::venue::CoordinatesForm;
use marquee_http::extract::{ClientIp, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_search::places::{PlaceResolver, Point};
use marquee_services::problem::Problem;
use marquee_services::reports::params::{invalid_param, non_empty_param};
use marquee_views::search::coordinates_and_times::parse_point;
use marquee_views::search::locations::unknown_location_problem;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Maximum number of alternative nodes in a response.
const ALTERNATIVES_MAX: usize = 8;
/// `Cache-Control` for a response that does not depend on the caller's IP address.
const SHORT_CACHE_CONTROL: HeaderValue = HeaderValue::from_static("public, max-age=5");

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::NEAREST, api_handler!(find_nearest_node))
}

/// The location to measure from.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct NearestQuery {
    /// Latitude and longitude in degrees, such as `40.7,-74.0`.
    point: Option<String>,
    /// A postal code.
    zip: Option<String>,
}

/// The nearest nodes.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Nearest)]
struct NearestNodesBody {
    /// The nearest healthy node. Null only if no node is currently serving customers.
    node: Option<NearbyNodeBody>,
    /// The next nearest nodes, in order, to use if a node does not respond.
    alternatives: Vec<NearbyNodeBody>,
    /// The location that distances are measured from.
    origin: CallerLocationBody,
    /// Name of the responding node.
    #[schema(example = "new-york-1")]
    answered_by: String,
}

/// A node that serves customers.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = NearestNode)]
struct NearbyNodeBody {
    /// Name of the node.
    #[schema(example = "london-1")]
    pub name: String,
    /// Region of the node.
    #[schema(example = "eu-west")]
    pub region: String,
    /// Zone of the node.
    #[schema(example = "a")]
    pub zone: String,
    /// Base URL, to which a path can be appended.
    #[schema(example = "https://london-1.tickets.example.com")]
    url: String,
    /// Distance in kilometers, if both locations are known.
    distance_km: Option<f64>,
}

/// The caller's location.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = NearestOrigin)]
struct CallerLocationBody {
    /// Source: `point`, `zip`, `address` (the IP address) or `region` (the responding node's, as a fallback).
    #[schema(example = "address")]
    by: &'static str,
    /// The region, if known.
    region: Option<String>,
    /// The coordinates, if known.
    point: Option<CoordinatesForm>,
}

impl NearestNodesBody {
    fn new(answered_by: String, origin: ClientLocation, ranked: &[RankedNode]) -> Self {
        let mut nodes = ranked.iter().map(NearbyNodeBody::new);
        Self {
            node: nodes.next(),
            alternatives: nodes.take(ALTERNATIVES_MAX).collect(),
            origin: CallerLocationBody {
                by: origin.kind.as_str(),
                region: origin.region,
                point: origin
                    .point
                    .map(|point| CoordinatesForm { lat: point.lat_deg(), lon: point.lon_deg() }),
            },
            answered_by,
        }
    }
}

impl NearbyNodeBody {
    fn new(ranked: &RankedNode) -> Self {
        let node = &ranked.candidate;
        Self {
            name: node.name.clone(),
            region: node.region.clone(),
            zone: node.zone.clone(),
            url: node.url.clone(),
            // Locations are not more precise than a kilometer.
            distance_km: ranked.distance_km.map(f64::round),
        }
    }
}

/// Find the nearest node
///
/// Measures from coordinates, a postal code, or else the client's IP address. Lists only healthy nodes that
/// serve customers, nearest first.
#[utoipa::path(
    get, operation_id = "find_nearest_node", path = routes::NEAREST.path, tag = "node", params(NearestQuery),
    responses((status = 200, description = "The nearest node and its alternatives", body = NearestNodesBody)),
)]
async fn find_nearest_node(
    State(app): State<App>,
    ClientIp(address): ClientIp,
    Query(query): Query<NearestQuery>,
) -> Result<Response, Problem> {
    let named = match (non_empty_param(&query.point), non_empty_param(&query.zip)) {
        (Some(_), Some(_)) => return Err(invalid_param("zip", "use either point or zip, not both")),
        (Some(point), None) => Some(Geography::locate_point(parse_point("point", point)?)),
        // Military postal codes have no location, so fall back to the IP address.
        (None, Some(zip)) => locate_zip(&app, zip)?.map(Geography::locate_zip),
        (None, None) => None,
    };
    let cache = if named.is_some() { SHORT_CACHE_CONTROL } else { HeaderValue::from_static("no-store") };
    let origin = named.unwrap_or_else(|| app.geo.geography().locate_ip(IpPrefix::from_ip(address)));
    let ranked = app.geo.nearest_with_certificate(&origin);
    let body = NearestNodesBody::new(app.settings.node.name.to_string(), origin, &ranked);
    Ok(([(header::CACHE_CONTROL, cache)], axum::Json(body)).into_response())
}

/// Returns the center of a postal code, if it has a location.
///
/// # Errors
/// `unknown-zip`, with nearby codes.
fn locate_zip(app: &App, text: &str) -> Result<Option<Point>, Problem> {
    let found = PlaceResolver::default().resolve_postal_code(text, app.finder.index());
    Ok(found.map_err(|unknown| unknown_location_problem(&unknown))?.place.point)
}
