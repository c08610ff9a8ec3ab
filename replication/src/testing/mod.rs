//! Support for tests, benchmarks and simulations: a disk with power failures and corruption, a seeded random
//! number generator, and a minimal state machine.

mod disk;
mod recorder;
mod rng;

#[doc(hidden)]
pub use crate::compat::testing::*;
pub use disk::{PowerSupply, SimulatedDisk, corrupt_pages};
pub use recorder::RecordingMachine;
pub use rng::SeededRng;
