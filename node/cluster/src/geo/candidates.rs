//! The nodes that customers can be routed to.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use marquee_config::Settings;
use marquee_replication::NodeId;
use marquee_search::places::Point;
use parking_lot::RwLock;

use super::geography::to_point;
use super::{ClientLocation, Geography, RankedNode, rank_nodes};

/// A node that customers can be routed to.
#[derive(Debug, Clone, PartialEq)]
pub struct CandidateNode {
    /// The node's id.
    pub node: NodeId,
    /// The node's name.
    pub name: String,
    /// The node's region.
    pub region: String,
    /// The node's zone.
    pub zone: String,
    /// The node's configured coordinates. If `None`, those of its region apply.
    pub location: Option<Point>,
    /// Public URL, without a trailing slash.
    pub url: String,
    /// Public IP addresses.
    pub addresses: Vec<IpAddr>,
    /// Whether the node is up and accepts customers.
    pub healthy: bool,
    /// Load, from 0 (idle) to 1,000 (at capacity).
    pub load_permille: u16,
}

/// An immutable snapshot of the node list.
pub type NodeList = Arc<[Arc<CandidateNode>]>;

/// A source of the cluster's current node list.
pub trait CandidateSource: Send + Sync + 'static {
    /// Returns this node's id.
    fn own(&self) -> NodeId;

    /// Returns all nodes, including this one, in any order.
    fn all(&self) -> NodeList;
}

/// The node list of a standalone node: only the node itself.
#[derive(Debug, Clone)]
pub struct StandaloneNode(NodeList);

impl StandaloneNode {
    /// Creates the list from the node's settings. `address` is its HTTP listen address.
    #[must_use]
    pub fn new(node: NodeId, settings: &Settings, address: SocketAddr) -> Self {
        Self(Arc::from([Arc::new(local_candidate(node, settings, address))]))
    }
}

impl CandidateSource for StandaloneNode {
    fn own(&self) -> NodeId {
        self.0.first().map_or(NodeId(0), |candidate| candidate.node)
    }

    fn all(&self) -> NodeList {
        Arc::clone(&self.0)
    }
}

/// Describes this node from its settings. `address` is its HTTP listen address.
#[must_use]
pub fn local_candidate(node: NodeId, settings: &Settings, address: SocketAddr) -> CandidateNode {
    let said = &settings.http.public_addresses;
    let listens = Some(address.ip()).filter(|address| !address.is_unspecified());
    CandidateNode {
        node,
        name: settings.node.name.to_string(),
        region: settings.node.region.to_string(),
        zone: settings.node.zone.to_string(),
        location: settings.node.location.and_then(to_point),
        url: public_url(settings, address),
        addresses: if said.is_empty() { listens.into_iter().collect() } else { said.clone() },
        healthy: true,
        load_permille: 0,
    }
}

/// Geographic routing: combines customer locations with the current node list.
pub struct GeoRouter {
    geography: Geography,
    candidates: RwLock<Arc<dyn CandidateSource>>,
    ready_nodes: RwLock<BTreeSet<NodeId>>,
    nodes_without_certificate: RwLock<BTreeSet<NodeId>>,
    shop_hosts: RwLock<Arc<Vec<String>>>,
}

impl GeoRouter {
    /// Creates a router from the configured geography and a source of nodes.
    #[must_use]
    pub fn new(geography: Geography, candidates: Arc<dyn CandidateSource>) -> Self {
        Self {
            geography,
            candidates: RwLock::new(candidates),
            ready_nodes: RwLock::default(),
            nodes_without_certificate: RwLock::default(),
            shop_hosts: RwLock::default(),
        }
    }

    /// Replaces the source of nodes, as when the node becomes part of a cluster.
    pub fn set_node_source(&self, candidates: Arc<dyn CandidateSource>) {
        *self.candidates.write() = candidates;
    }

    /// Returns the geography used to locate customers.
    #[must_use]
    pub const fn geography(&self) -> &Geography {
        &self.geography
    }

    /// Returns this node's id.
    #[must_use]
    pub fn local_node_id(&self) -> NodeId {
        self.candidates().own()
    }

    /// Returns all nodes.
    #[must_use]
    pub fn all_nodes(&self) -> NodeList {
        self.candidates().all()
    }

    /// Returns the healthy nodes, nearest to `origin` first.
    #[must_use]
    pub fn nearest(&self, origin: &ClientLocation) -> Vec<RankedNode> {
        rank_nodes(&self.geography, &self.all_nodes(), origin)
    }

    /// Returns the nodes that DNS lists under the shared names, nearest to `origin` first: the ready ones that have an
    /// IP address. If none is ready, all healthy ones remain, so that a CA can still validate the names. If none is
    /// healthy, this node remains.
    #[must_use]
    pub fn nearest_ready(&self, origin: &ClientLocation) -> Vec<RankedNode> {
        let mut nodes = self.nearest(origin);
        nodes.retain(|node| !node.candidate.addresses.is_empty());
        if nodes.is_empty() {
            let all = self.all_nodes();
            let own_id = self.local_node_id();
            let own = all.iter().find(|node| node.node == own_id && !node.addresses.is_empty());
            nodes.extend(own.map(|node| RankedNode { candidate: Arc::clone(node), distance_km: None }));
        }
        let ready = self.ready_nodes.read();
        if nodes.iter().any(|node| ready.contains(&node.candidate.node)) {
            nodes.retain(|node| ready.contains(&node.candidate.node));
        }
        nodes
    }

    /// Replaces the nodes that [`nearest_ready`](Self::nearest_ready) prefers.
    pub fn set_ready_nodes(&self, nodes: BTreeSet<NodeId>) {
        *self.ready_nodes.write() = nodes;
    }

    /// Like [`nearest`](Self::nearest), but omits the nodes that lack a valid certificate for their own URL, unless all
    /// do.
    #[must_use]
    pub fn nearest_with_certificate(&self, origin: &ClientLocation) -> Vec<RankedNode> {
        let mut nodes = self.nearest(origin);
        let omitted = self.nodes_without_certificate.read();
        if nodes.iter().any(|node| !omitted.contains(&node.candidate.node)) {
            nodes.retain(|node| !omitted.contains(&node.candidate.node));
        }
        nodes
    }

    /// Replaces the nodes that [`nearest_with_certificate`](Self::nearest_with_certificate) omits.
    pub fn set_nodes_without_certificate(&self, nodes: BTreeSet<NodeId>) {
        *self.nodes_without_certificate.write() = nodes;
    }

    /// Returns the host names that DNS resolves like its zone, if they are within it.
    #[must_use]
    pub fn shop_hosts(&self) -> Arc<Vec<String>> {
        Arc::clone(&self.shop_hosts.read())
    }

    /// Replaces the [`shop_hosts`](Self::shop_hosts).
    pub fn set_shop_hosts(&self, hosts: Vec<String>) {
        *self.shop_hosts.write() = Arc::new(hosts);
    }

    fn candidates(&self) -> Arc<dyn CandidateSource> {
        Arc::clone(&self.candidates.read())
    }
}

/// Returns the node's public URL, without a trailing slash.
#[must_use]
pub fn public_url(settings: &Settings, address: SocketAddr) -> String {
    let http = &settings.http;
    let scheme = if http.is_https() { "https" } else { "http" };
    http.public_url.as_ref().map_or_else(|| format!("{scheme}://{address}"), |url| url.as_str().to_owned())
}
