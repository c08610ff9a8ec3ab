//! Lets a leader answer a command that would change nothing, without a log entry.

use std::any::Any;
use std::sync::atomic::Ordering;
use std::time::Duration;

use super::{Group, GroupResources, ProposeError};
use crate::machine::Machine;

/// The delays before trying again to lock a state machine that is in use. They grow, because hundreds of callers wait
/// during an overload, and their attempts would take CPU time from the state thread.
const LOCK_RETRY_DELAY_MIN: Duration = Duration::from_millis(1);
const LOCK_RETRY_DELAY_MAX: Duration = Duration::from_millis(100);

impl<M: Machine> Group<M> {
    /// Like [`read_barrier`](Self::read_barrier), but also waits for the commands that were proposed before the call
    /// and have no response yet, even if their callers gave up. Afterward, each of them is applied or never will be.
    /// Like a proposal, this needs a verified clock.
    ///
    /// # Errors
    /// Those of `read_barrier`; [`ProposeError::Untimed`]; [`ProposeError::Overloaded`] if the earlier commands take
    /// too long.
    pub async fn proposal_barrier(&self) -> Result<(), ProposeError> {
        let GroupResources { counts, marks, .. } = &self.inner.lasting;
        let accepted = counts.commands_accepted.load(Ordering::SeqCst);
        let barrier = async {
            self.wait_for_clock_check().await?;
            self.wait_for_clock_quorum().await?;
            // `self` owns the senders of both watches, so neither closes.
            let mut finished = counts.commands_finished.subscribe();
            let mut applied = marks.applied.subscribe();
            _ = finished.wait_for(|finished| *finished >= accepted).await;
            // A command that finished with an unknown outcome may still be in the log.
            let last_index = self.inner.engine.load().log.last_index();
            self.read_barrier().await?;
            _ = applied.wait_for(|applied| *applied >= last_index).await;
            Ok::<(), ProposeError>(())
        };
        let timeout = self.inner.engine.load().options.response_timeout();
        tokio::time::timeout(timeout, barrier).await.unwrap_or(Err(ProposeError::Overloaded))
    }

    /// Calls `read` with the state machine, between two entries. It delays the state thread, so it must be quick.
    /// The machine may be ahead of a [`snapshot`](Self::snapshot), but only by entries that Raft has committed.
    pub async fn inspect<T>(&self, read: impl FnOnce(&M) -> T) -> T {
        let mut applied = self.inner.lasting.marks.applied.subscribe();
        let mut delay = LOCK_RETRY_DELAY_MIN;
        loop {
            // Do not block the runtime while a large entry is applied.
            if let Some(running) = self.inner.lasting.receiver.running.try_lock() {
                let machine: &dyn Any = &*running.machine;
                return read(machine.downcast_ref().expect("the group was opened with an `M`"));
            }
            // The lock is usually free just after an entry has been applied.
            let has_applied = tokio::time::timeout(delay, applied.changed()).await.is_ok();
            delay = if has_applied { LOCK_RETRY_DELAY_MIN } else { (delay * 4).min(LOCK_RETRY_DELAY_MAX) };
        }
    }
}
