//! SMS and push delivery. The leader of each account's shard renders the queued messages and sends them to
//! the operator's relay.
//!
//! If the leader fails before recording the result, the message stays queued and the next leader sends it
//! again with the same id.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::future::join_all;
use http::StatusCode;
use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::workers::Worker;
use marquee_retry::Backoff;
use marquee_state::messages::Command;
use marquee_state::messages::command::Sending;
use marquee_state::messages::short::{Profile, ShortMessage};
use marquee_webhooks::{Dispatch, Relay};

use crate::posting::{Slot, Uncomposed};
use crate::telling::ask;
use crate::webhooks::delivering::instant;

/// The maximum number of concurrent sends.
const AT_ONCE: usize = 16;
/// The maximum sleep, which bounds how late a forward clock jump is noticed.
const LONGEST: Duration = Duration::from_secs(30);
/// Delays between attempts to send a message.
const RETRY: Backoff = Backoff::exponential(Duration::from_secs(2), Duration::from_secs(512));
/// The delay before a failed read or commit is retried.
const PAUSE: Duration = Duration::from_secs(2);
/// How long a message is retried. A later SMS or push could wake the recipient with news that they have
/// already read by e-mail.
const TRIED_MS: u64 = 2 * 3_600_000;

/// Renders SMS and push messages.
pub trait ShortComposer: Send + Sync {
    /// Renders a message. Returns `None` if the recipient has opted out or the message is no longer relevant.
    fn compose_short(
        &self,
        message: &ShortMessage,
        profile: &Profile,
    ) -> Result<Option<Dispatch>, Uncomposed>;
}

/// Sends a group's queued SMS and push messages whenever this node is its leader. Runs until the replica
/// closes.
pub async fn relay_all(
    replica: Replica,
    relay: Arc<Relay>,
    composer: Arc<dyn ShortComposer>,
    slot: Arc<Slot>,
) {
    let worker = replica.worker("sms-push");
    let start = || async {
        // Whether the relay itself failed the last attempt, and messages are still queued.
        let is_down = AtomicBool::new(false);
        loop {
            let busy = worker.admit().await;
            let sent = relay_some(&worker, &replica, (&relay, &is_down), composer.as_ref()).await;
            match sent.is_err() || is_down.load(Ordering::Relaxed) {
                true => worker.failed(),
                false => worker.succeeded(),
            }
            drop(busy);
            match sent {
                Ok(pause) => _ = tokio::time::timeout(pause.min(LONGEST), slot.written()).await,
                Err(failure) => {
                    tracing::warn!(%failure, "failed to send SMS and push messages; will retry");
                    tokio::time::sleep(PAUSE).await;
                }
            }
        }
    };
    worker.run_on_leader(start).await;
}

/// Sends the next batch of due messages. Returns how long to wait before the next batch.
async fn relay_some(
    worker: &Worker,
    replica: &Replica,
    (relay, is_down): (&Relay, &AtomicBool),
    composer: &dyn ShortComposer,
) -> Result<Duration, Failure> {
    let now_ms = replica.now_ms();
    let (due, next_ms) = replica.snapshot()?.messages().short().due(now_ms, AT_ONCE)?;
    if due.is_empty() {
        is_down.fetch_and(next_ms.is_some(), Ordering::Relaxed);
        return Ok(next_ms.map_or(LONGEST, |next_ms| Duration::from_millis(next_ms.saturating_sub(now_ms))));
    }
    // Confirm leadership first. A partitioned leader could not record its results and would send the same
    // messages repeatedly.
    replica.read_barrier().await?;
    if worker.is_draining() {
        return Ok(Duration::ZERO);
    }
    let sent = due.iter().map(|message| async {
        let (account, serial) = (message.account, message.serial);
        let result = worker.isolate(send(replica, (relay, is_down), composer, message)).await;
        let result = result.unwrap_or_else(|panicked| Ok(later(replica, message, panicked.to_string())))?;
        if let Sending::GivenUp { because } = &result {
            tracing::warn!(%account, serial, because, "giving up on an SMS or push message");
        }
        // Retry until the result is recorded, because an unrecorded message would be sent again.
        let settle = || Command::SettleShort { account, serial, result: result.clone() };
        while ask(replica, settle()).await.is_err() {
            worker.failed();
            tokio::time::sleep(PAUSE).await;
        }
        Ok(())
    });
    join_all(sent).await.into_iter().collect::<Result<(), _>>().map(|()| Duration::ZERO)
}

async fn send(
    replica: &Replica,
    (relay, is_down): (&Relay, &AtomicBool),
    composer: &dyn ShortComposer,
    message: &ShortMessage,
) -> Result<Sending, Failure> {
    if replica.now_ms().saturating_sub(message.written_ms) > TRIED_MS {
        return Ok(Sending::GivenUp {
            because: "the relay did not accept the message within two hours".to_owned(),
        });
    }
    let later = |because| later(replica, message, because);
    let profile = replica.snapshot()?.messages().short().profile(message.account)?;
    let dispatch = match composer.compose_short(message, &profile) {
        Ok(Some(dispatch)) => dispatch,
        Ok(None) => return Ok(Sending::Unwanted),
        Err(Uncomposed(because)) => return Ok(later(because)),
    };
    // The id includes the time, because serial numbers are reused after a restore from backup.
    let id = format!("{}_{}_{}", message.account, message.serial, message.written_ms);
    let answer = relay.send(&id, message.channel.name(), &dispatch, instant(replica.clock_ms())).await;
    // Only these statuses indicate an outage of the relay. Other 4xx statuses can be caused by a single
    // recipient.
    let is_outage = |status: StatusCode| matches!(status.as_u16(), 300..=399 | 401 | 403 | 404 | 500..);
    is_down.store(answer.as_ref().ok().is_none_or(|answer| is_outage(answer.status)), Ordering::Relaxed);
    Ok(match answer {
        Ok(answer) if answer.status.is_success() => Sending::Sent,
        Ok(answer) if answer.status == StatusCode::UNPROCESSABLE_ENTITY => {
            Sending::GivenUp { because: "the relay cannot reach this phone".to_owned() }
        }
        Ok(answer) => later(format!("the relay answered {}", answer.status)),
        Err(unanswered) => later(unanswered.to_string()),
    })
}

fn later(replica: &Replica, message: &ShortMessage, because: String) -> Sending {
    if message.failures == 0 {
        tracing::warn!(account = %message.account, because, "failed to send an SMS or push message; will retry");
    }
    Sending::Later { next_ms: replica.now_ms() + RETRY.delay_ms(message.failures.into()), because }
}
