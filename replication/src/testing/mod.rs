//! Support for tests, benchmarks and simulations: a disk with power failures and corruption, a seeded random
//! number generator, a minimal state machine, and the fuzz targets for the wire formats.

mod disk;
mod recorder;
mod rng;

pub use crate::feed::fuzz::{check_feed_frame, sample_feed_frames};
pub use crate::group::fuzz::{check_group_frame, sample_group_frames};
pub use disk::{PowerSupply, SimulatedDisk, corrupt_pages};
pub use recorder::RecordingMachine;
pub use rng::SeededRng;
