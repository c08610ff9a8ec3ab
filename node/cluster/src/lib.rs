//! The cluster layer of a node: replicas, RPC, membership and venue moves.
//!
//! Every Raft group runs the same state machine, and a node holds replicas of several groups. Node `n` founds
//! group `n`. Group 1, founded by the first node, also stores the directory. Each venue and each account
//! shard is placed in one group, whose leader (`home` in identifiers) makes all decisions about it. A
//! standalone node runs the same code with one group and no peers.
//!
//! | module | responsibility |
//! |---|---|
//! | [`replica`] | the services' interface to a group's local replica |
//! | [`rpc`], [`leader_client`](rpc::leader_client) | sending requests to a group's leader, on this node or another |
//! | [`queries`] | the read queries that leaders run |
//! | [`move_retry`](rpc::move_retry) | retrying requests while a venue moves |
//! | [`server`](rpc::server), [`handlers`](rpc::handlers) | serving other nodes' requests; running commands and queries on local replicas |
//! | [`public_cache`] | public data cached on every node: catalog, directory and seat availability |
//! | [`availability`] | the tickets that the public can buy: "sold out", "left" and "from" |
//! | [`images`] | distributing image files to the nodes that need them |
//! | [`context`] | state shared by a node's replicas |
//! | [`workers`] | supervising background work: restarts, health and draining |
//! | [`identity`](membership::identity), [`join_key`](membership::join_key), [`join_protocol`](membership::join_protocol) | a node's identity, and joining a cluster |
//! | [`key_rotation`] | distributing and activating new signing keys |
//! | [`confinement`](box_office::confinement), [`admission`](box_office::admission) | the credentials of a confined box office, and the requests that it may send |
//! | [`certificates`](box_office::certificates) | ordering a confined box office's HTTPS certificate through a full node |
//! | [`reenrollment`](box_office::reenrollment) | admitting a confined box office with its data after a restore |
//! | [`peers`](membership::peers) | the nodes that customers can be routed to |
//! | [`edge_protocol`](membership::edge_protocol) | exchanging an edge node's credential for a certificate |
//! | [`net`](membership::net) | a node's transport, membership, gossip and feed |
//! | [`peer_names`](membership::peer_names) | finding peers by their host names |
//! | [`rebalancer`](placement::rebalancer) | the rebalancer, which keeps replicas and leaders on the right nodes |
//! | [`self_repair`](placement::self_repair) | replacing the replicas of dead nodes, and spreading data over new nodes |
//! | [`rules`](placement::rules) | keeping replicas within a region, or spread across regions |
//! | [`migration`] | moving venues between groups while sales continue |
//! | [`assignments`](box_office::assignments) | opening and closing the box offices that venues are assigned to |
//! | [`shard_moves`](placement::shard_moves) | moving account shards between groups |
//! | [`placeholder_events`](recovery::placeholder_events) | replacing the events that a rollback has lost |
//! | [`check`](placement::check) | checking that each venue and account shard is in the group that the directory names |
//! | [`limits`] | changing the sales limits of all groups |
//! | [`paused_sales`](recovery::paused_sales) | listing and reopening the online sales that a rollback paused |
//! | `reports` | reports for organizers, read from the ledger |
//! | [`geo`] | ranking nodes by their distance from a customer |
//! | [`divergence_repair`](recovery::divergence_repair) | honoring the responses that a diverged replica gave |
//! | [`divergence_resolution`](recovery::divergence_resolution) | letting an operator choose the correct state when diverged replicas have no majority |
//! | [`planning`](placement::planning) | previewing the effects of an operator's change |
//! | [`adaptive_timeouts`](membership::adaptive_timeouts) | measuring round-trip times and adapting Raft timeouts to them |
//! | [`dead_leaders`](rpc::dead_leaders) | electing a leader sooner when the last one's process has died |
//! | [`timekeeper`], [`peers`](timekeeper::peers) | the clock that timestamps log entries; the peers that it is compared with |
//! | [`provider_lookup`](payments::provider_lookup) | the cluster's gateway and e-mail sender, for a node without such settings |
//! | [`local_records`] | durable records that belong to one node |
//! | [`load`] | deciding which work an overloaded node sheds |
//! | [`pacing`](load::pacing) | limiting the rate of bulk work, so that it does not delay sales |
//! | [`blocking`] | running slow work without stalling other tasks |
//! | [`queue`](waiting_room::queue), [`waiting_room`] | the waiting room's protocol; running it on a node |
//! | [`wan`](membership::wan) | simulating wide-area network latency |
//!
//! **Architecture invariants**: only the log decides which node is a group's leader; membership and gossip
//! are hints. This crate knows nothing about HTTP: a forwarded request is opaque bytes.

pub mod audit_notes;
pub mod availability;
pub mod blocking;
pub mod box_office;
pub mod context;
pub mod geo;
pub mod images;
pub mod key_rotation;
pub mod limits;
pub mod load;
pub mod local_records;
pub mod membership;
pub mod migration;
mod named_records;
pub mod opaque_arc;
pub mod payments;
pub mod placement;
pub mod public_cache;
pub mod queries;
pub mod recovery;
pub mod replica;
pub mod rpc;
pub mod settings;
pub mod timekeeper;
pub mod trace;
pub mod waiting_room;
pub mod workers;
