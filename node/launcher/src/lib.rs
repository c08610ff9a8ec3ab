//! Runs nodes as child processes, for the demo, drills, benchmarks and tests.

mod port;
mod process;

pub use port::ReservedPort;
pub use process::Process;
