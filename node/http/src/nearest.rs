//! Lookup of the nodes nearest to the caller.

use axum::extract::State;
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use marquee_cluster::geo::{Geography, Origin, Ranked, Sight};
use marquee_formats::forms::venue::PointForm;
use marquee_search::places::Point;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::extract::{Client, Query};
use super::problem::Problem;
use super::routing::Routes;
use super::venues::{said, strange};
use super::{App, routes};

/// Maximum number of alternative nodes in a response.
const ALTERNATIVES_MAX: usize = 8;
/// `Cache-Control` for a response that does not depend on the caller's IP address.
const FOR_A_MOMENT: HeaderValue = HeaderValue::from_static("public, max-age=5");

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app).api(&routes::NEAREST, routes!(nearest))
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
struct NearestBody {
    /// The nearest healthy node. Null only if no node is currently serving customers.
    node: Option<NodeBody>,
    /// The next nearest nodes, in order, to use if a node does not respond.
    alternatives: Vec<NodeBody>,
    /// The location that distances are measured from.
    origin: OriginBody,
    /// Name of the responding node.
    #[schema(example = "new-york-1")]
    answered_by: String,
}

/// A node that serves customers.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = NearestNode)]
struct NodeBody {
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
struct OriginBody {
    /// Source: `point`, `zip`, `address` (the IP address) or `region` (the responding node's, as a fallback).
    #[schema(example = "address")]
    by: &'static str,
    /// The region, if known.
    region: Option<String>,
    /// The coordinates, if known.
    point: Option<PointForm>,
}

impl NearestBody {
    fn new(answered_by: String, origin: Origin, ranked: &[Ranked]) -> Self {
        let mut nodes = ranked.iter().map(NodeBody::new);
        Self {
            node: nodes.next(),
            alternatives: nodes.take(ALTERNATIVES_MAX).collect(),
            origin: OriginBody {
                by: origin.kind.word(),
                region: origin.region,
                point: origin.point.map(|point| PointForm { lat: point.lat_deg(), lon: point.lon_deg() }),
            },
            answered_by,
        }
    }
}

impl NodeBody {
    fn new(ranked: &Ranked) -> Self {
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
    get, path = routes::NEAREST.path, tag = "node", params(NearestQuery),
    responses((status = 200, description = "The nearest node and its alternatives", body = NearestBody)),
)]
async fn nearest(
    State(app): State<App>,
    Client(address): Client,
    Query(query): Query<NearestQuery>,
) -> Result<Response, Problem> {
    let named = match (said(&query.point), said(&query.zip)) {
        (Some(_), Some(_)) => return Err(strange("zip", "use either point or zip, not both")),
        (Some(point), None) => Some(Geography::at_point(parse_point("point", point)?)),
        // Military postal codes have no location, so fall back to the IP address.
        (None, Some(zip)) => zip_point(&app, zip)?.map(Geography::at_zip),
        (None, None) => None,
    };
    let cache = if named.is_some() { FOR_A_MOMENT } else { HeaderValue::from_static("no-store") };
    let origin = named.unwrap_or_else(|| app.geo.geography().at_address(Sight::whole(address)));
    let ranked = app.geo.nearest(&origin);
    let body = NearestBody::new(app.settings.node.name.to_string(), origin, &ranked);
    Ok(([(header::CACHE_CONTROL, cache)], axum::Json(body)).into_response())
}

/// Parses `latitude,longitude` from a query parameter.
///
/// # Errors
/// `invalid-query` if the text is malformed or out of range.
pub(crate) fn parse_point(parameter: &str, text: &str) -> Result<Point, Problem> {
    let point = text
        .split_once(',')
        .and_then(|(lat, lon)| Point::new(lat.trim().parse().ok()?, lon.trim().parse().ok()?));
    point.ok_or_else(|| {
        strange(
            parameter,
            "enter latitude (-90 to 90) and longitude (-180 to 180) in degrees, such as 40.7,-74.0",
        )
    })
}

/// Returns the center of a postal code, if it has a location.
///
/// # Errors
/// `unknown-zip`, with nearby codes.
pub(crate) fn zip_point(app: &App, text: &str) -> Result<Option<Point>, Problem> {
    Ok(crate::places::of_zip(text, app.finder.index())?.place.point)
}
