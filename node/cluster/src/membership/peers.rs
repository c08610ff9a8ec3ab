//! Lists the cluster's nodes that customers can be routed to. Box offices are excluded, because they serve
//! only local clients.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use marquee_replication::NodeId;
use marquee_search::places::Point;
use marquee_state::directory::{NodeStatus, SharedDirectoryView};
use parking_lot::Mutex;

use super::net::{ADDRESSES_MAC_GOSSIP_KEY, ClusterNetwork};
use crate::geo::{CandidateNode, CandidateSource, NodeList};

/// How long the node list is cached.
const CACHE_TTL: Duration = Duration::from_millis(250);

/// The routable nodes of a cluster, derived from the directory, membership and gossip.
pub struct RoutablePeers {
    net: Arc<ClusterNetwork>,
    views: Arc<SharedDirectoryView>,
    own: Arc<CandidateNode>,
    /// The cached list and when it was built. It is read on every request, and may be slightly stale.
    cached: Mutex<(Instant, NodeList)>,
}

impl RoutablePeers {
    /// Creates the list. `own` describes this node.
    #[must_use]
    pub fn new(net: Arc<ClusterNetwork>, views: Arc<SharedDirectoryView>, own: CandidateNode) -> Self {
        let own = Arc::new(own);
        let cached = Mutex::new((Instant::now(), Arc::from([Arc::clone(&own)])));
        Self { net, views, own, cached }
    }
}

impl CandidateSource for RoutablePeers {
    fn own(&self) -> NodeId {
        self.own.node
    }

    /// Returns the same `Arc` as long as nothing has changed.
    fn all(&self) -> NodeList {
        let mut cached = self.cached.lock();
        if cached.0.elapsed() >= CACHE_TTL || cached.1.len() == 1 {
            let now = self.build_node_list();
            if cached.1 != now {
                cached.1 = now;
            }
            cached.0 = Instant::now();
        }
        Arc::clone(&cached.1)
    }
}

impl RoutablePeers {
    fn build_node_list(&self) -> NodeList {
        let view = self.views.current();
        let cached = self.net.gossip.watch_values();
        let cached = cached.borrow().clone();
        let others = view.members().filter(|node| node.id != self.own.node && !view.is_box_office(node.id));
        let others = others.map(|node| {
            let said = cached.get(&node.id);
            let addresses = said.and_then(|said| {
                said.get("addresses").filter(|addresses| {
                    view.offices().is_empty()
                        || self.net.verify_gossip_mac(node.id, addresses, said.get(ADDRESSES_MAC_GOSSIP_KEY))
                })
            });
            let addresses: Vec<IpAddr> = match addresses {
                Some(said) => said.split(',').filter_map(|address| address.parse().ok()).collect(),
                None if node.facts.quic.ip().is_unspecified() => Vec::new(),
                None => vec![node.facts.quic.ip()],
            };
            let load = said.and_then(|said| said.get("load")).and_then(|load| load.parse().ok());
            Arc::new(CandidateNode {
                node: node.id,
                name: node.facts.name.clone(),
                region: node.facts.region.clone(),
                zone: node.facts.zone.clone(),
                location: node.facts.location.and_then(|at| Point::new(at.latitude, at.longitude)),
                url: node.facts.http.clone(),
                addresses,
                healthy: self.is_in_service(node.id, node.status),
                load_permille: load.unwrap_or(0),
            })
        });
        // A node that has just joined is not in its own copy of the directory yet.
        let status = view.nodes().get(&self.own.node).map_or(NodeStatus::Active, |own| own.status);
        let own = match self.is_in_service(self.own.node, status) {
            true => Arc::clone(&self.own),
            false => Arc::new(CandidateNode { healthy: false, ..CandidateNode::clone(&self.own) }),
        };
        std::iter::once(own).chain(others).collect()
    }

    fn is_in_service(&self, node: NodeId, status: NodeStatus) -> bool {
        status == NodeStatus::Active && self.net.is_alive(node) && !self.net.is_shutting_down(node)
    }
}
