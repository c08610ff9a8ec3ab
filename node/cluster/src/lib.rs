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
//! | [`rpc`], [`home_client`] | sending requests to a group's leader, on this node or another |
//! | [`queries`] | the read queries that leaders run |
//! | [`following`] | retrying requests while a venue moves |
//! | [`serving`], [`answering`] | serving other nodes' requests; running commands and queries on local replicas |
//! | [`spread`] | public data cached on every node: catalog, directory and seat availability |
//! | [`pictures`] | distributing image files to the nodes that need them |
//! | [`context`] | state shared by a node's replicas |
//! | [`workers`] | supervising background work: restarts, health and draining |
//! | [`identity`], [`newcomer`], [`joining`] | a node's identity, and joining a cluster |
//! | [`confinement`], [`admission`] | the credentials of a confined box office, and the requests that it may send |
//! | [`peers`] | the nodes that customers can be routed to |
//! | [`net`] | a node's transport, membership, gossip and feed |
//! | [`steward`] | the rebalancer, which keeps replicas and leaders on the right nodes |
//! | [`migration`] | moving venues between groups while sales continue |
//! | [`limits`] | changing the sales limits of all groups |
//! | [`books`] | reports for organizers, read from the ledger |
//! | [`geo`] | ranking nodes by their distance from a customer |
//! | [`parted`] | honoring the responses that a diverged replica gave |
//! | [`reconciling`] | letting an operator choose the correct state when diverged replicas have no majority |
//! | [`planning`] | previewing the effects of an operator's change |
//! | [`pace`] | measuring round-trip times and adapting Raft timeouts to them |
//! | [`timekeeper`] | the clock that timestamps log entries |
//! | [`wan`] | simulating wide-area network latency |
//!
//! **Architecture invariants**: only the log decides which node is a group's leader; membership and gossip
//! are hints. This crate knows nothing about HTTP: a forwarded request is opaque bytes.

pub mod admission;
pub mod answering;
pub mod books;
pub mod confinement;
pub mod context;
pub mod following;
pub mod geo;
pub mod home_client;
pub mod identity;
pub mod joining;
pub mod limits;
pub mod migration;
pub mod net;
pub mod newcomer;
pub mod pace;
pub mod parted;
pub mod peers;
pub mod pictures;
pub mod planning;
pub mod queries;
pub mod reconciling;
pub mod replica;
pub mod rpc;
pub mod serving;
pub mod spread;
pub mod steward;
pub mod timekeeper;
pub mod wan;
pub mod workers;
