//! Expires holds. The leader proposes a command for this, so that all replicas agree on the moment. The log's
//! time determines whether a hold has expired; see `ledger/src/holds/rules/lifecycle.rs`.

use std::time::Duration;

use marquee_cluster::workers::Worker;
use marquee_ledger::{Command, Outcome};
use tokio::sync::watch;

use crate::outbox::Outbox;
use crate::outbox::task_channel::EXPIRY_UNKNOWN;

/// The maximum number of holds that one command expires.
const EXPIRY_BATCH_SIZE: u32 = 1_000;
/// The maximum sleep, which bounds how late a forward clock jump is noticed.
const MAX_SLEEP: Duration = Duration::from_secs(5);
/// The minimum sleep, which prevents a busy loop.
const MIN_SLEEP: Duration = Duration::from_millis(20);

impl Outbox {
    /// Sleeps until the next hold expires, releases all expired holds, and repeats.
    pub(crate) async fn run_hold_expiry(&self, worker: &Worker, mut next: watch::Receiver<u64>) {
        let stopping = self.stop_token();
        let read = self.0.replica.snapshot().and_then(|state| Ok(state.ledger()?.next_expiry()?));
        // Used until the ledger reports a change. After a read error, expiring immediately is safe: at worst
        // it costs a no-op command.
        let mut at_start_ms = read.map_or(0, |at_ms| at_ms.unwrap_or(u64::MAX));
        loop {
            let queued_ms = *next.borrow_and_update();
            let next_ms = if queued_ms == EXPIRY_UNKNOWN { at_start_ms } else { queued_ms };
            let now_ms = self.0.replica.now_ms();
            if next_ms <= now_ms {
                worker.run_round(self.release_expired_holds()).await;
                at_start_ms = u64::MAX;
            }
            // The ledger reports the next expiry time before it answers the command. If it reported none, the
            // log's time has not reached the expiry yet, so retry shortly.
            let wait = Duration::from_millis(next_ms.saturating_sub(now_ms)).clamp(MIN_SLEEP, MAX_SLEEP);
            tokio::select! {
                changed = next.changed() => if changed.is_err() { return },
                () = tokio::time::sleep(wait) => {}
                () = stopping.cancelled() => return,
            }
        }
    }

    async fn release_expired_holds(&self) {
        loop {
            match self.submit_with_retry(Command::ExpireHolds { limit: EXPIRY_BATCH_SIZE }).await {
                Ok(Outcome::Treated { count: EXPIRY_BATCH_SIZE }) => {}
                Ok(_none_left) => return,
                Err(refusal) => {
                    tracing::error!(%refusal, "the ledger rejected the command to release expired holds");
                    return;
                }
            }
        }
    }
}
