//! Broadcasts a store failure to all waiting tasks.

use std::sync::Arc;
use std::thread;

use tokio::sync::watch;

use super::DatabaseFile;
use super::error::StoreFailure;

/// The store's failure, if any. Only the first one is retained.
#[derive(Clone, Debug)]
pub(super) struct FailureFlag(Arc<watch::Sender<Option<StoreFailure>>>);

impl FailureFlag {
    pub(super) fn new() -> Self {
        Self(Arc::new(watch::Sender::new(None)))
    }

    pub(super) fn raise(&self, failure: StoreFailure) {
        if self.reason().as_ref() != Some(&failure) {
            tracing::error!(%failure, "the store has failed; this node must stop");
        }
        self.0.send_if_modified(|first| {
            let fresh = first.is_none();
            if fresh {
                *first = Some(failure);
            }
            fresh
        });
    }

    pub(super) fn reason(&self) -> Option<StoreFailure> {
        self.0.borrow().clone()
    }

    pub(super) async fn wait_until_raised(&self) -> StoreFailure {
        let mut flag = self.0.subscribe();
        // The sender lives as long as `self`, so the wait only ends with a failure.
        match flag.wait_for(Option::is_some).await.map(|failure| failure.clone()) {
            Ok(Some(failure)) => failure,
            Ok(None) | Err(_) => std::future::pending().await,
        }
    }

    /// Returns a guard that raises a failure if the thread holding it panics.
    pub(super) fn panic_guard(&self, volume: DatabaseFile) -> PanicGuard {
        PanicGuard { flag: self.clone(), volume }
    }
}

/// See [`FailureFlag::panic_guard`].
pub(super) struct PanicGuard {
    flag: FailureFlag,
    volume: DatabaseFile,
}

impl Drop for PanicGuard {
    fn drop(&mut self) {
        if thread::panicking() {
            self.flag.raise(StoreFailure::Panicked { volume: self.volume });
        }
    }
}
