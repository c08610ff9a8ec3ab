//! The cluster simulator, load generators and benchmarks.
//!
//! | Subcommand of `simulate` | Purpose |
//! |---|---|
//! | `cluster` | Simulates whole clusters deterministically, with faults and invariant checks. See [`cluster`]. |
//! | `onsale` | Load-tests a new or running node over real HTTP, then reads every order and seat back. |
//! | `capacity` | Measures the commit pipeline's speed and startup time, from ten thousand to ten million tickets. See also [`past_sales`] and [`chain`]. |
//! | `scale` | Measures change propagation in simulated clusters of up to a thousand nodes. See [`scale`]. |
//! | `search` | Benchmarks the search index against Postgres on a generated catalog. See [`search`]. |
//! | `boxoffice` | Disconnects a real box office during sales and scans, and measures it. See [`fleet::office`]. |
//! | `failover` | Measures outages when the leader of a real cluster fails. See [`fleet::failover`]. |
//! | `consensus` | Compares the replicated commit rate with etcd's. See [`consensus`]. |
//!
//! [`load`] is the load generator. It shares the machine with the node that it measures, so its
//! [`connection`](load::connection) is a plain socket with minimal HTTP/1.1 parsing. A
//! [`LoadGenerator`](load::generator::LoadGenerator) of `Customer`s sends requests either as fast as
//! the node responds or at a fixed rate. The `Meter` records results over time, and the
//! [`report`](load::report) prints them. The [`audit`](load::audit) reads everything back, because a
//! throughput figure is worthless if a seat was sold twice.
//!
//! [`node`] manages the node under test, and [`venue_setup`] creates the venue that it sells.
//!
//! [`waiting_room`] simulates the queue of a large on-sale. It has no subcommand; `tests/load` runs it.

pub mod chain;
pub mod cluster;
pub mod consensus;
pub mod cpu;
pub mod fleet;
pub mod load;
pub mod node;
pub mod past_sales;
pub mod pipeline;
pub mod scale;
pub mod search;
pub mod test_directory;
pub mod venue_setup;
pub mod waiting_room;
