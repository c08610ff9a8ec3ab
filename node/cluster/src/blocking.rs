//! Keeps slow work from stalling the other tasks of an async worker thread.

use tokio::runtime::{Handle, RuntimeFlavor};

/// Runs slow work on this thread, and hands the thread's other tasks to another one meanwhile. Unlike with
/// `spawn_blocking`, the work may borrow, and the caller cannot be canceled while it runs.
pub fn run_in_place<T>(work: impl FnOnce() -> T) -> T {
    if is_single_threaded() { work() } else { tokio::task::block_in_place(work) }
}

/// Returns whether work must stay on this thread, which keeps a simulation deterministic.
pub(crate) fn is_single_threaded() -> bool {
    matches!(Handle::current().runtime_flavor(), RuntimeFlavor::CurrentThread)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn other_tasks_run_during_blocking_work() {
        let working = tokio::spawn(async {
            let (heartbeat, received) = std::sync::mpsc::channel();
            tokio::spawn(async move { heartbeat.send(()) });
            run_in_place(|| received.recv_timeout(Duration::from_secs(60)))
        });
        assert_eq!(working.await.unwrap(), Ok(()));
    }
}
