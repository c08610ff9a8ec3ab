//! Finds the nodes nearest to a customer.
//!
//! A [`Geography`] determines a customer's [`ClientLocation`] from coordinates, a zip code, or the narrowest
//! configured IP range that matches. If none is available, it uses this node's location, on the assumption
//! that the customer was routed to a nearby node.
//!
//! [`rank_nodes`] sorts the healthy [`CandidateNode`]s: the customer's own region first, if known, then by great-circle
//! distance. Nodes in the same city count as equally near and are sorted by load.
//!
//! These functions are pure. The node list and node health come from a [`CandidateSource`] implementation: the
//! cluster, or a standalone node.
//!
//! **Architecture invariant**: the ranking is only a hint. Correctness never depends on it, because any node
//! can serve any request.

mod candidates;
mod geography;
mod ranking;

pub use candidates::{
    CandidateNode, CandidateSource, GeoRouter, NodeList, StandaloneNode, local_candidate, public_url,
};
pub use geography::{ClientLocation, Geography, IpPrefix, LocationSource};
pub use ranking::{RankedNode, rank_nodes};
