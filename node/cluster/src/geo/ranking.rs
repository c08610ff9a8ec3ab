//! Sorts nodes by distance from a customer.

use std::sync::Arc;

use marquee_search::places::Point;

use super::{CandidateNode, ClientLocation, Geography};

/// Granularity of distance comparisons. 50 km is about a millisecond of latency, and finer than customer
/// locations are known.
const DISTANCE_STEP_KM: f64 = 50.0;

/// A healthy node and its distance from the customer.
#[derive(Debug, Clone, PartialEq)]
pub struct RankedNode {
    /// The node.
    pub candidate: Arc<CandidateNode>,
    /// Great-circle distance, if both locations are known.
    pub distance_km: Option<f64>,
}

/// Returns the healthy nodes, nearest to `origin` first.
///
/// The sort keys are: being in the origin's region; distance in steps of 50 km, with unknown locations last;
/// load; and node id, which makes the order deterministic.
#[must_use]
pub fn rank_nodes(
    geography: &Geography,
    candidates: &[Arc<CandidateNode>],
    origin: &ClientLocation,
) -> Vec<RankedNode> {
    let place = |candidate: &CandidateNode| -> Option<Point> {
        candidate.location.or_else(|| geography.region_point(&candidate.region))
    };
    let mut ranked: Vec<RankedNode> = candidates
        .iter()
        .filter(|candidate| candidate.healthy)
        .map(|candidate| RankedNode {
            candidate: Arc::clone(candidate),
            distance_km: origin.point.zip(place(candidate)).map(|(from, to)| from.distance_km(to)),
        })
        .collect();
    ranked.sort_by(|a, b| {
        let elsewhere =
            |it: &RankedNode| origin.region.as_ref().is_some_and(|own| *own != it.candidate.region);
        let steps = |it: &RankedNode| {
            it.distance_km.map_or(f64::INFINITY, |distance| (distance / DISTANCE_STEP_KM).floor())
        };
        elsewhere(a)
            .cmp(&elsewhere(b))
            .then(steps(a).total_cmp(&steps(b)))
            .then(a.candidate.load_permille.cmp(&b.candidate.load_permille))
            .then(a.candidate.node.cmp(&b.candidate.node))
    });
    ranked
}

#[cfg(test)]
mod tests {
    use marquee_config::Settings;
    use marquee_replication::NodeId;

    use super::*;
    use crate::geo::{IpPrefix, LocationSource};

    const REGIONS: &str = r#"
        [node]
        region = "us-east"
        [cluster.regions.us-east]
        location = { lat = 39.0, lon = -77.5 }
        addresses = ["10.1.0.0/16"]
        [cluster.regions.eu-west]
        location = { lat = 53.3, lon = -6.3 }
        addresses = ["10.2.0.0/16"]
        [cluster.regions.ap-south]
        location = { lat = 19.1, lon = 72.9 }
        addresses = ["10.3.0.0/16"]
    "#;

    fn parse_geography(settings: &str) -> Geography {
        Geography::new(&Settings::parse(settings, "x.toml").unwrap())
    }

    /// Parses nodes written as `number region [lat,lon] [load=…] [down]`, separated by semicolons.
    fn parse_nodes(text: &str) -> Vec<Arc<CandidateNode>> {
        let node = |line: &str| {
            let mut words = line.split_whitespace();
            let number: u64 = words.next().unwrap().parse().unwrap();
            let mut candidate = CandidateNode {
                node: NodeId(number),
                name: format!("n{number}"),
                region: words.next().unwrap().to_owned(),
                zone: "a".to_owned(),
                location: None,
                url: format!("https://n{number}.example.com"),
                addresses: Vec::new(),
                healthy: true,
                load_permille: 0,
            };
            for word in words {
                if word == "down" {
                    candidate.healthy = false;
                } else if let Some(load) = word.strip_prefix("load=") {
                    candidate.load_permille = load.parse().unwrap();
                } else {
                    let (lat, lon) = word.split_once(',').unwrap();
                    candidate.location = Point::new(lat.parse().unwrap(), lon.parse().unwrap());
                }
            }
            Arc::new(candidate)
        };
        text.split(';').map(node).collect()
    }

    /// Returns the ranked node ids, such as `1 2 3`, for a customer at an IP address or at `lat,lon`.
    fn ranked_ids(geography: &Geography, candidates: &str, from: &str) -> String {
        let origin = match from.split_once(',') {
            Some((lat, lon)) => {
                Geography::locate_point(Point::new(lat.parse().unwrap(), lon.parse().unwrap()).unwrap())
            }
            None if from.is_empty() => geography.default_location(),
            None => geography.locate_ip(IpPrefix::from_ip(from.parse().unwrap())),
        };
        let ranked = rank_nodes(geography, &parse_nodes(candidates), &origin);
        ranked.iter().map(|it| it.candidate.node.0.to_string()).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn the_nearest_healthy_node_comes_first() {
        let geography = parse_geography(REGIONS);
        let world = "1 us-east;2 eu-west;3 ap-south";
        let table = [
            // Berlin, Chicago, Singapore, Sydney.
            (world, "52.5,13.4", "2 3 1"),
            (world, "41.9,-87.6", "1 2 3"),
            (world, "1.35,103.8", "3 2 1"),
            (world, "-33.9,151.2", "3 1 2"),
            // By IP address, falling back to this node's region if no range matches.
            (world, "10.2.9.9", "2 1 3"),
            (world, "10.3.9.9", "3 2 1"),
            (world, "203.0.113.1", "1 2 3"),
            (world, "", "1 2 3"),
            // Unhealthy nodes are omitted.
            ("1 us-east;2 eu-west down;3 ap-south", "10.2.9.9", "1 3"),
            ("1 us-east down;2 eu-west down", "10.2.9.9", ""),
            // A node's own location overrides its region's.
            ("1 us-east 37.4,-122.1;2 us-east", "37.8,-122.3", "1 2"),
            // At equal distance: lower load first, then lower id.
            ("1 eu-west load=800;2 eu-west load=100;3 eu-west load=100", "10.2.9.9", "2 3 1"),
            ("1 eu-west 53.34,-6.26 load=9;2 eu-west 53.30,-6.20", "53.35,-6.26", "2 1"),
            // The customer's region wins, even if another region's node is closer to its center.
            ("1 us-east 53.3,-6.3;2 eu-west 37.9,23.7", "10.2.9.9", "2 1"),
            // Nodes without a location come last.
            ("1 mars;2 ap-south", "52.5,13.4", "2 1"),
        ];
        for (candidates, from, expected) in table {
            assert_eq!(ranked_ids(&geography, candidates, from), expected, "{candidates} from {from:?}");
        }
    }

    #[test]
    fn without_coordinates_nodes_rank_by_region_then_load() {
        let geography = parse_geography("[node]\nregion = \"b\"");
        assert_eq!(ranked_ids(&geography, "1 a;2 b load=7;3 b;4 c load=1", "10.2.9.9"), "3 2 1 4");
    }

    #[test]
    fn distance_requires_both_locations() {
        let geography = parse_geography(REGIONS);
        let origin = geography.locate_ip(IpPrefix::from_ip("10.2.0.1".parse().unwrap()));
        assert_eq!(origin.kind, LocationSource::AddressRange);
        let ranked = rank_nodes(&geography, &parse_nodes("1 us-east;2 eu-west;3 mars"), &origin);
        let distances: Vec<_> = ranked.iter().map(|it| it.distance_km.map(f64::round)).collect();
        assert_eq!(distances, [Some(0.0), Some(5_464.0), None]);
    }
}
