//! Retries the queueing of a notice about a change that is already committed.
//!
//! The retries are kept in memory, so they end when the replica closes.

use std::time::Duration;

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::AccountId;
use marquee_retry::Backoff;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep, timeout};

use super::queueing::SHARD_TIMEOUT;

const BACKOFF: Backoff = Backoff::exponential(Duration::from_millis(250), Duration::from_secs(300));
const RETRY_TIMEOUT: Duration = Duration::from_secs(30);
const RETRY_PERIOD: Duration = Duration::from_secs(24 * 3_600);
/// Limits the notices that await a retry. Further ones are logged and dropped.
static PENDING: Semaphore = Semaphore::const_new(10_000);

/// Awaits one attempt to queue a notice, and retries a failure in the background. `attempt` must be idempotent.
pub(crate) async fn queue_notice<A, F>(replica: Replica, recipient: AccountId, kind: &'static str, attempt: A)
where
    A: FnOnce(Replica) -> F + Clone + Send + Sync + 'static,
    F: Future<Output = Result<(), Failure>> + Send + 'static,
{
    let mut leadership = replica.watch_leader();
    let run = move |limit: Duration| timeout(limit, Box::pin(attempt.clone()(replica.clone())));
    let Err(failure) = run(SHARD_TIMEOUT).await.unwrap_or(Err(Failure::OutcomeUnknown)) else { return };
    let is_permanent = matches!(failure, Failure::Confined);
    let Some(permit) = PENDING.try_acquire().ok().filter(|_permit| !is_permanent) else {
        tracing::warn!(%recipient, kind, %failure, "failed to queue a notice; it is not sent");
        return;
    };
    tracing::warn!(%recipient, kind, %failure, "failed to queue a notice; will retry");
    let retries = async move {
        let started = Instant::now();
        let mut delays = BACKOFF.delays();
        while started.elapsed() < RETRY_PERIOD {
            sleep(delays.advance()).await;
            if matches!(run(RETRY_TIMEOUT).await, Ok(Ok(()))) {
                return true;
            }
        }
        false
    };
    let closed = async move { while leadership.changed().await.is_ok() {} };
    tokio::spawn(async move {
        let is_queued = tokio::select! {
            biased;
            () = closed => false,
            is_queued = retries => is_queued,
        };
        drop(permit);
        if !is_queued {
            tracing::warn!(%recipient, kind, "stopped retrying a notice; it is not sent");
        }
    });
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    /// Queues a notice whose first attempts fail, and returns the counter of attempts.
    async fn queue_failing(replica: &Replica, failures: u32) -> Arc<AtomicU32> {
        let attempts = Arc::new(AtomicU32::new(0));
        let counter = Arc::clone(&attempts);
        queue_notice(replica.clone(), AccountId(1), "test", move |_replica| async move {
            if counter.fetch_add(1, Ordering::SeqCst) < failures { Err(Failure::Overloaded) } else { Ok(()) }
        })
        .await;
        attempts
    }

    async fn wait_until_dropped(attempts: &Arc<AtomicU32>) {
        let dropped = async {
            while Arc::strong_count(attempts) > 1 {
                sleep(Duration::from_millis(10)).await;
            }
        };
        timeout(Duration::from_secs(30), dropped).await.unwrap();
    }

    #[tokio::test]
    async fn a_notice_is_retried_until_it_is_queued_or_the_replica_closes() {
        let (replica, _store) = Replica::in_memory().await;
        let attempts = queue_failing(&replica, 2).await;
        wait_until_dropped(&attempts).await;
        assert_eq!(attempts.load(Ordering::SeqCst), 3);

        let attempts = queue_failing(&replica, u32::MAX).await;
        replica.close().await;
        wait_until_dropped(&attempts).await;
    }
}
