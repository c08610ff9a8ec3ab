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
//! | [`context`] | state shared by a node's replicas |
//! | [`rpc`] | sending requests to a group's leader, and serving those of other nodes |
//! | [`queries`] | the transport and registry of the read queries that leaders run |
//! | [`membership`] | a node's identity, joining a cluster, peers and gossip |
//! | [`placement`] | keeping replicas, leaders and account shards on the right nodes |
//! | [`migration`] | moving venues between groups while sales continue |
//! | [`recovery`] | diverged replicas, and the effects of a rollback |
//! | [`public_cache`] | public data cached on every node: catalog, directory and seat availability |
//! | [`availability`] | the tickets that the public can buy: "sold out", "left" and "from" |
//! | [`images`] | distributing image files to the nodes that need them |
//! | [`settings`], `named_records`, [`limits`] | the settings, records and sales limits of the whole cluster |
//! | [`local_records`] | durable records that belong to one node |
//! | [`key_rotation`] | distributing and activating new signing keys |
//! | [`timekeeper`] | the clock that timestamps log entries |
//! | [`geo`] | ranking nodes by their distance from a customer |
//! | [`workers`] | supervising background work: restarts, health and draining |
//! | [`load`], [`blocking`] | shedding and pacing work; running slow work without stalling other tasks |
//! | [`trace`], [`audit_notes`] | a request's ids for the log, and its facts for the audit log |
//! | [`box_office`], [`payments`], [`waiting_room`] | the work of these features that spans nodes or groups |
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
