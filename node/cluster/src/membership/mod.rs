//! A node's identity and connections: joining, finding peers, gossip and timeouts.

pub mod adaptive_timeouts;
pub mod edge_protocol;
pub mod identity;
pub mod join_key;
pub mod join_protocol;
pub mod net;
mod own_address;
pub mod peer_names;
pub mod peers;
pub mod release_assets;
mod wan;
