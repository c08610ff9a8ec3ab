//! Venue moves between three real processes. Failover is tested by running the `failover` benchmark.

use marquee_simulations::fleet::Executable;
use marquee_simulations::fleet::venue_moves::run_moves;

use crate::process::{binary_path, create_temp_dir};

/// Moves a venue of 50,000 seats twice undisturbed, then several times while killing a leader.
#[tokio::test]
async fn venue_moves_under_load_survive_leader_failures() {
    let folder = create_temp_dir();
    let program = Executable { file: binary_path(), before: Vec::new() };
    // Visible with `--nocapture`.
    #[allow(clippy::print_stderr, reason = "prints measurements for the developer")]
    let notify = |words: String| eprintln!("{words}");
    let moved = run_moves(program, folder.path(), 2, 4, notify).await.unwrap();
    assert!(moved.is_correct(), "{moved:?}");
}
