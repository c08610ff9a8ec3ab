//! Distinguishes a Raft instance that is being restarted from a group that has stopped.

use std::sync::atomic::{AtomicU64, Ordering};

use super::ProposeError;

/// Counts both the start and the end of each restart, so the count is odd during one. Restarts never overlap.
#[derive(Default)]
pub(super) struct Restarts(AtomicU64);

/// A restart in progress. Dropping it ends the restart, whether or not Raft runs again.
pub(super) struct Restart<'a>(&'a AtomicU64);

impl Restarts {
    pub(super) fn begin(&self) -> Restart<'_> {
        self.0.fetch_add(1, Ordering::SeqCst);
        Restart(&self.0)
    }

    /// Returns a function that reports [`ProposeError::Stopped`] as a missing leader if a restart overlapped the
    /// request. Call this before loading the Raft instance. If the restart failed, the caller's retry gets `Stopped`.
    pub(super) fn error_mapper(&self) -> impl Fn(ProposeError) -> ProposeError + Copy {
        let before = self.0.load(Ordering::SeqCst);
        move |error| {
            let has_overlapped = before % 2 == 1 || self.0.load(Ordering::SeqCst) != before;
            if error == ProposeError::Stopped && has_overlapped {
                ProposeError::NotHome { home: None }
            } else {
                error
            }
        }
    }
}

impl Drop for Restart<'_> {
    fn drop(&mut self) {
        self.0.fetch_add(1, Ordering::SeqCst);
    }
}
