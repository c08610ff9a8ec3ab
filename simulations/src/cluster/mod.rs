//! Deterministic simulation of whole clusters, in one thread on virtual time. A seed determines the faults
//! that are injected while customers buy tickets.
//!
//! # Scope
//!
//! Every node runs production code from the storage backend and the transport upward: the commit pipeline
//! with both of its files, Raft, snapshots, membership changes, leadership transfers, failure detection,
//! gossip and the feed. On top of these run the state machine (ledger, catalog, accounts and directory), the
//! group leaders and the client that finds them, RPC, the rebalancer, venue migration, the outbox with its
//! workers, and the timekeeper.
//!
//! The environment is simulated: [disks](marquee_replication::testing::SimulatedDisk) that lose writes, tear
//! them and corrupt data; an in-memory network with unreliable links and partitions; a payment [gateway] that
//! loses responses; clocks that jump; and [customers]. Each node has its own runtime, and a crash drops its
//! tasks.
//!
//! The simulation does not cover HTTP, pages, sessions, QUIC, certificates, processes or a store's threads.
//! The store's loops run as tasks, which can be delayed or stopped permanently at each step. Only
//! [`self_repair`] runs the production code that opens, closes and deletes replicas. The other scenarios use a
//! simpler loop in `sim_node`, which never closes one.
//!
//! # Phases of a run
//!
//! The `admin` module builds a cluster with the same commands that operators use. Customers start buying,
//! and the seed's fault [plan] is executed. Then all faults are healed, and `convergence` waits for
//! convergence: every group makes progress, all replicas have equal rows, and all nodes have the same
//! catalog. The auditor checks invariants throughout, and each seat's history is checked at the end. A
//! violation is reported with its seed, which reproduces it: two runs of a seed have byte-identical [trace]s.
//!
//! A run also reports which rare [situations](situation) it reached. Each of them has a [script], which
//! replaces the random faults and customers.
//!
//! A cluster with a box [office] is a separate scenario, with clerks and gates instead of customers.
//! So is the [recovery] from a disaster that loses part of the history, and [commerce] with taxes, promo codes,
//! exchanges, waitlists and documents. [`self_repair`] adds the controller, account shards and replicated settings.
//!
//! All randomness comes from the seed. This includes randomness requested from the operating system (hash
//! tables, election timeouts, jitter), provided that the process links the seeded `getrandom`. The
//! `simulate-cluster` binary does so. It also runs each seed in its own process, so that process-wide counters are
//! the same in every run.

pub(crate) mod admin;
pub(crate) mod auditor;
pub mod commerce;
mod convergence;
pub mod customers;
mod faults;
pub(crate) mod frontend;
pub mod gateway;
pub(crate) mod history;
pub(crate) mod identity_file;
mod journal;
pub mod office;
pub(crate) mod pipeline_faults;
pub mod plan;
pub mod recovery;
pub mod script;
mod season;
pub mod self_repair;
pub(crate) mod sim_node;
pub mod situation;
pub mod trace;
mod waits;
pub mod world;
