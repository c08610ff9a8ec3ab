//! The waiting room's protocol, without IO. Time and randomness are arguments.
//!
//! Every visitor has a *place*, a number that orders the queue. Places below [`DRAW_END`] belong to visitors who
//! joined before the sale opened, and are drawn from the room's seed. Later visitors follow in order of arrival.
//!
//! 1. Any node signs a [`Token`] that fixes the visitor's place ([`QueueKey::join`]). No node stores the token.
//! 2. Each node keeps a fixed-size [`Sample`] of the visitors who poll it, and sends it to the venue's leader every
//!    [`REPORT_INTERVAL_MS`]. The leader merges the samples, so its traffic does not grow with the queue.
//! 3. The leader's `Controller` raises one threshold, and the leader publishes it in a [`RoomStatus`].
//! 4. Any node exchanges a token whose place is below the threshold for a pass ([`QueueKey::answer`]).
//!
//! A node needs only the [`QueueKey`] and the status to serve visitors. [`crate::waiting_room`] connects this module
//! to the log, the feed and the other nodes.

mod controller;
mod sample;
mod status;
#[cfg(test)]
mod tests;
mod tokens;

pub(crate) use controller::Controller;
pub use controller::Pressure;
pub use sample::{RollingSample, Sample};
pub use status::{QueueAnswer, QueueError, RoomMode, RoomStatus, Sale, SaleState};
pub use tokens::{QueueKey, Token};

/// The first place that is ordered by arrival. All draw values are lower.
pub const DRAW_END: u64 = 1 << 63;
/// Interval at which a node reports its sample, while the sample is not empty.
pub const REPORT_INTERVAL_MS: u64 = 500;
/// The period of a node's [`RollingSample`]. It exceeds the longest interval between a visitor's polls.
pub const NODE_SAMPLE_PERIOD_MS: u64 = 120_000;
/// The period of the leader's [`RollingSample`]. It exceeds the report interval.
pub(crate) const LEADER_SAMPLE_PERIOD_MS: u64 = 5_000;

/// Returns the hash that is published before the draw: BLAKE3 of the seed's 16 big-endian bytes.
#[must_use]
pub fn seed_commitment(seed: u128) -> [u8; 32] {
    *blake3::hash(&seed.to_be_bytes()).as_bytes()
}

/// Returns a visitor's place in the draw: the first 63 bits of BLAKE3 of the seed and the visitor id.
#[must_use]
pub fn draw_value(seed: u128, visitor: u64) -> u64 {
    let mut value = [0; 8];
    let mut hasher = blake3::Hasher::new();
    hasher.update(&seed.to_be_bytes()).update(&visitor.to_be_bytes()).finalize_xof().fill(&mut value);
    u64::from_be_bytes(value) >> 1
}

/// Returns the place of a visitor who joined at `joined_ms`. The visitor id breaks ties within a millisecond.
#[must_use]
pub const fn arrival_place(joined_ms: u64, visitor: u64) -> u64 {
    DRAW_END | (joined_ms << 16) | (visitor & 0xffff)
}

/// Returns a visitor's place, or `None` if the visitor is in a draw whose seed is still secret.
fn place_of(seed: Option<u128>, visitor: u64, joined_ms: u64) -> Option<u64> {
    match joined_ms {
        0 => seed.map(|seed| draw_value(seed, visitor)),
        _ => Some(arrival_place(joined_ms, visitor)),
    }
}
