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
//! | [`rpc`], [`leader_client`] | sending requests to a group's leader, on this node or another |
//! | [`queries`] | the read queries that leaders run |
//! | [`move_retry`] | retrying requests while a venue moves |
//! | [`rpc_server`], [`rpc_handlers`] | serving other nodes' requests; running commands and queries on local replicas |
//! | [`public_cache`] | public data cached on every node: catalog, directory and seat availability |
//! | [`availability`] | the tickets that the public can buy: "sold out", "left" and "from" |
//! | [`images`] | distributing image files to the nodes that need them |
//! | [`context`] | state shared by a node's replicas |
//! | [`workers`] | supervising background work: restarts, health and draining |
//! | [`identity`], [`join_key`], [`join_protocol`] | a node's identity, and joining a cluster |
//! | [`key_rotation`] | distributing and activating new signing keys |
//! | [`confinement`], [`admission`] | the credentials of a confined box office, and the requests that it may send |
//! | [`office_certificates`] | ordering a confined box office's HTTPS certificate through a full node |
//! | [`reenrollment`] | admitting a confined box office with its data after a restore |
//! | [`peers`] | the nodes that customers can be routed to |
//! | [`edge_protocol`] | exchanging an edge node's credential for a certificate |
//! | [`net`] | a node's transport, membership, gossip and feed |
//! | [`peer_names`] | finding peers by their host names |
//! | [`rebalancer`] | the rebalancer, which keeps replicas and leaders on the right nodes |
//! | [`self_repair`] | replacing the replicas of dead nodes, and spreading data over new nodes |
//! | [`placement_rules`] | keeping replicas within a region, or spread across regions |
//! | [`migration`] | moving venues between groups while sales continue |
//! | [`assignments`] | opening and closing the box offices that venues are assigned to |
//! | [`shard_moves`] | moving account shards between groups |
//! | [`placeholder_events`] | replacing the events that a rollback has lost |
//! | [`placement_check`] | checking that each venue and account shard is in the group that the directory names |
//! | [`limits`] | changing the sales limits of all groups |
//! | [`paused_sales`] | listing and reopening the online sales that a rollback paused |
//! | [`reports`] | reports for organizers, read from the ledger |
//! | [`geo`] | ranking nodes by their distance from a customer |
//! | [`divergence_repair`] | honoring the responses that a diverged replica gave |
//! | [`divergence_resolution`] | letting an operator choose the correct state when diverged replicas have no majority |
//! | [`planning`] | previewing the effects of an operator's change |
//! | [`adaptive_timeouts`] | measuring round-trip times and adapting Raft timeouts to them |
//! | [`dead_leaders`] | electing a leader sooner when the last one's process has died |
//! | [`timekeeper`], [`clock_peers`] | the clock that timestamps log entries; the peers that it is compared with |
//! | [`provider_lookup`] | the cluster's gateway and e-mail sender, for a node without such settings |
//! | [`local_records`] | durable records that belong to one node |
//! | [`load`] | deciding which work an overloaded node sheds |
//! | [`pacing`] | limiting the rate of bulk work, so that it does not delay sales |
//! | [`blocking`] | running slow work without stalling other tasks |
//! | [`queue`], [`waiting_room`] | the waiting room's protocol; running it on a node |
//! | [`wan`] | simulating wide-area network latency |
//!
//! **Architecture invariants**: only the log decides which node is a group's leader; membership and gossip
//! are hints. This crate knows nothing about HTTP: a forwarded request is opaque bytes.

pub mod adaptive_timeouts;
pub mod admission;
pub mod assignments;
pub mod audit_notes;
pub mod availability;
pub mod blocking;
pub mod card_testing;
pub mod clock_peers;
pub mod confinement;
pub mod context;
pub mod dead_leaders;
pub mod divergence_repair;
pub mod divergence_resolution;
pub mod edge_protocol;
mod email_budget;
pub mod geo;
pub mod identity;
pub mod images;
pub mod join_key;
pub mod join_protocol;
pub mod key_rotation;
pub mod leader_client;
pub mod limits;
pub mod load;
pub mod local_records;
mod merchant_signals;
pub mod migration;
pub mod move_retry;
mod named_records;
pub mod net;
pub mod office_certificates;
pub mod opaque_arc;
mod own_address;
pub mod pacing;
pub mod paused_sales;
pub mod payment_mode;
pub mod peer_names;
pub mod peers;
pub mod placeholder_events;
pub mod placement_check;
pub mod placement_rules;
pub mod planning;
pub mod provider_lookup;
pub mod public_cache;
pub mod queries;
pub mod queue;
mod read_witness;
pub mod rebalancer;
pub mod reenrollment;
pub mod release_assets;
pub mod replica;
pub mod reports;
pub mod rpc;
pub mod rpc_handlers;
pub mod rpc_server;
mod sales_rush;
pub mod self_repair;
pub mod settings;
pub mod shard_moves;
pub mod timekeeper;
pub mod trace;
pub mod venue_secrets;
pub mod waiting_room;
pub mod wan;
pub mod workers;
