//! Venue moves between three real processes. Failover is tested by running the `failover` benchmark.

use marquee_simulations::fleet::Program;
use marquee_simulations::fleet::moving::move_about;

use crate::marquee::{binary, folder};

/// Moves a venue of 50,000 seats twice undisturbed, then several times while killing a leader.
#[tokio::test]
async fn venue_moves_under_load_survive_leader_failures() {
    let folder = folder();
    let program = Program { file: binary(), before: Vec::new() };
    // Visible with `--nocapture`.
    #[allow(clippy::print_stderr, reason = "prints measurements for the developer")]
    let tell = |words: String| eprintln!("{words}");
    let moved = move_about(program, folder.path(), 2, 4, tell).await.unwrap();
    assert!(moved.is_right(), "{moved:?}");
    // Six seconds is how long a buyer waits before being asked to retry; an idle machine needs a fraction of
    // that. Only one move must meet the limit, because another may be delayed by a leader election.
    assert!(moved.frozen_ms.iter().any(|frozen| *frozen < 6_000), "{moved:?}");
}
