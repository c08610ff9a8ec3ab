//! Venue moves between three real processes. Failover is tested by running the `failover` benchmark.

use marquee_simulations::fleet::Program;
use marquee_simulations::fleet::moving::move_about;

use crate::marquee::{binary, folder};

/// The moves of a venue of 50,000 seats: two that nothing disturbs, and some whose home is killed on the way.
#[tokio::test]
async fn a_venue_moves_while_it_sells_whatever_happens_to_the_home() {
    let folder = folder();
    let program = Program { file: binary(), before: Vec::new() };
    // Seen by who runs the test with --nocapture.
    #[allow(clippy::print_stderr, reason = "figures for people")]
    let tell = |words: String| eprintln!("{words}");
    let moved = move_about(program, folder.path(), 2, 4, tell).await.unwrap();
    assert!(moved.is_right(), "{moved:?}");
    // So long a buyer waits before they are told to try again; on a quiet machine it takes a small part of that. A home may be
    // lost in the middle of one of them, and another must be elected.
    assert!(moved.frozen_ms.iter().any(|frozen| *frozen < 6_000), "{moved:?}");
}
