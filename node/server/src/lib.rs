//! A running node: startup and shutdown, its groups and their workers, backup, recovery, HTTPS certificates and DNS.
//!
//! The command line, the tests and the simulator all start nodes through [`node`].

pub mod backup;
pub mod control;
pub mod diagnostics;
pub mod dns;
pub mod generated_files;
pub mod go_live;
pub mod groups;
pub mod https;
pub mod node;
pub mod recovery;
mod secrets;
mod shared_limits;
pub mod shutdown;
pub mod workers;
