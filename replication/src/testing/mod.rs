//! Support for tests, benchmarks and simulations: a disk with power failures and corruption, a seeded random
//! number generator, and a minimal state machine.

mod dice;
mod disk;
mod recorder;

pub use dice::Dice;
pub use disk::{Disk, Power, rot};
pub use recorder::Recorder;
