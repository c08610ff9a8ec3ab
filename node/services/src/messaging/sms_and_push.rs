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
use marquee_state::messages::command::SendResult;
use marquee_state::messages::preferences::Channel;
use marquee_state::messages::quotas::QuotaCharge;
use marquee_state::messages::sms_push::{PhoneMessage, PhoneMessageContent, PhoneProfile};
use marquee_webhooks::{RelayMessage, SmsPushRelay};

use crate::messaging::email_delivery::{ComposeError, MessageSignal};
use crate::messaging::queueing::submit_message_command;
use crate::messaging::quotas;
use crate::webhooks::delivery::timestamp_from_ms;

/// The maximum number of concurrent sends.
const MAX_CONCURRENT_SENDS: usize = 16;
/// The maximum sleep, which bounds how late a forward clock jump is noticed.
const MAX_IDLE_SLEEP: Duration = Duration::from_secs(30);
/// Delays between attempts to send a message.
const RETRY_BACKOFF: Backoff = Backoff::exponential(Duration::from_secs(2), Duration::from_secs(512));
/// The delay before a failed read or commit is retried.
const ERROR_RETRY_DELAY: Duration = Duration::from_secs(2);
/// How long a message is retried. A later SMS or push could wake the recipient with news that they have
/// already read by e-mail.
const RETRY_WINDOW_MS: u64 = 2 * 3_600_000;

/// Renders SMS and push messages.
pub trait SmsPushComposer: Send + Sync {
    /// Renders a message. Returns `None` if the recipient has opted out or the message is no longer relevant.
    fn compose_short(
        &self,
        message: &PhoneMessage,
        profile: &PhoneProfile,
    ) -> Result<Option<RelayMessage>, ComposeError>;

    /// Returns the cluster's daily SMS budget, or 0 for no limit.
    fn daily_sms_budget(&self) -> u32 {
        0
    }
}

/// Sends a group's queued SMS and push messages whenever this node is its leader. Runs until the replica
/// closes.
pub async fn run_sms_push_worker(
    replica: Replica,
    relay: Arc<SmsPushRelay>,
    composer: Arc<dyn SmsPushComposer>,
    slot: Arc<MessageSignal>,
) {
    let worker = replica.register_worker("sms-push").sending_messages();
    let start = || async {
        // Whether the relay itself failed the last attempt, and messages are still queued.
        let is_down = AtomicBool::new(false);
        loop {
            let busy = worker.begin_work().await;
            let sent = send_due_batch(&worker, &replica, (&relay, &is_down), composer.as_ref()).await;
            match sent.is_err() || is_down.load(Ordering::Relaxed) {
                true => worker.record_error(),
                false => worker.record_success(),
            }
            drop(busy);
            match sent {
                Ok(pause) => _ = tokio::time::timeout(pause.min(MAX_IDLE_SLEEP), slot.wait()).await,
                Err(failure) => {
                    tracing::warn!(%failure, "failed to send SMS and push messages; will retry");
                    tokio::time::sleep(ERROR_RETRY_DELAY).await;
                }
            }
        }
    };
    worker.run_on_leader(start).await;
}

/// Sends the next batch of due messages. Returns how long to wait before the next batch.
async fn send_due_batch(
    worker: &Worker,
    replica: &Replica,
    (relay, is_down): (&SmsPushRelay, &AtomicBool),
    composer: &dyn SmsPushComposer,
) -> Result<Duration, Failure> {
    let _in_flight = replica.context().deliveries.begin();
    let now_ms = replica.now_ms();
    let (due, next_ms) =
        replica.snapshot()?.messages().phone_messages().due_messages(now_ms, MAX_CONCURRENT_SENDS)?;
    if due.is_empty() {
        is_down.fetch_and(next_ms.is_some(), Ordering::Relaxed);
        return Ok(
            next_ms.map_or(MAX_IDLE_SLEEP, |next_ms| Duration::from_millis(next_ms.saturating_sub(now_ms)))
        );
    }
    // Confirm leadership first. A partitioned leader could not record its results and would send the same
    // messages repeatedly.
    replica.read_barrier().await?;
    if worker.is_draining() {
        return Ok(Duration::ZERO);
    }
    let sent = due.iter().map(|message| async {
        let account = message.account;
        let serial = message.serial;
        let result = worker.catch_panic(send_to_relay(replica, (relay, is_down), composer, message)).await;
        let result =
            result.unwrap_or_else(|panicked| Ok(schedule_retry(replica, message, panicked.to_string())))?;
        if let SendResult::GivenUp { because } = &result {
            tracing::warn!(%account, serial, because, "giving up on an SMS or push message");
        }
        // Retry until the result is recorded, because an unrecorded message would be sent again.
        let settle = || Command::SettleShort { account, serial, result: result.clone() };
        while submit_message_command(replica, settle()).await.is_err() {
            worker.record_error();
            tokio::time::sleep(ERROR_RETRY_DELAY).await;
        }
        Ok(())
    });
    join_all(sent).await.into_iter().collect::<Result<(), _>>().map(|()| Duration::ZERO)
}

async fn send_to_relay(
    replica: &Replica,
    (relay, is_down): (&SmsPushRelay, &AtomicBool),
    composer: &dyn SmsPushComposer,
    message: &PhoneMessage,
) -> Result<SendResult, Failure> {
    if replica.now_ms().saturating_sub(message.written_ms) > RETRY_WINDOW_MS {
        return Ok(SendResult::GivenUp {
            because: "the relay did not accept the message within two hours".to_owned(),
        });
    }
    let later = |because| schedule_retry(replica, message, because);
    let profile = replica.snapshot()?.messages().phone_messages().profile(message.account)?;
    let dispatch = match composer.compose_short(message, &profile) {
        Ok(Some(dispatch)) => dispatch,
        Ok(None) => return Ok(SendResult::Unwanted),
        Err(ComposeError(because)) => return Ok(later(because)),
    };
    // The id includes the time, because serial numbers are reused after a restore from backup.
    let id = format!("{}_{}_{}", message.account, message.serial, message.written_ms);
    if !fits_sms_budget(replica, message, &id, composer.daily_sms_budget()).await {
        return Ok(SendResult::GivenUp { because: "the daily SMS budget is used up".to_owned() });
    }
    let answer =
        relay.send(&id, message.channel.name(), &dispatch, timestamp_from_ms(replica.clock_ms())).await;
    // Only these statuses indicate an outage of the relay. Other 4xx statuses can be caused by a single
    // recipient.
    let is_outage = |status: StatusCode| matches!(status.as_u16(), 300..=399 | 401 | 403 | 404 | 500..);
    is_down.store(answer.as_ref().ok().is_none_or(|answer| is_outage(answer.status)), Ordering::Relaxed);
    Ok(match answer {
        Ok(answer) if answer.status.is_success() => SendResult::Sent,
        Ok(answer) if answer.status == StatusCode::UNPROCESSABLE_ENTITY => {
            SendResult::GivenUp { because: "the relay cannot reach this phone".to_owned() }
        }
        Ok(answer) => later(format!("the relay answered {}", answer.status)),
        Err(unanswered) => later(unanswered.to_string()),
    })
}

/// Counts an SMS toward the daily budget, once for all attempts, and returns whether it may be sent.
/// Cancellations and time changes always may. A verification code was counted when it was requested.
async fn fits_sms_budget(replica: &Replica, message: &PhoneMessage, id: &str, budget: u32) -> bool {
    if message.channel != Channel::Sms || message.content == PhoneMessageContent::Code {
        return true;
    }
    let mut action = [0; 16];
    blake3::Hasher::new().update(id.as_bytes()).finalize_xof().fill(&mut action);
    let charge = QuotaCharge::sms(if message.content.is_about_change() { 0 } else { budget });
    quotas::count(replica, u128::from_be_bytes(action), vec![charge]).await.is_ok()
}

fn schedule_retry(replica: &Replica, message: &PhoneMessage, because: String) -> SendResult {
    if message.failures == 0 {
        tracing::warn!(account = %message.account, because, "failed to send an SMS or push message; will retry");
    }
    SendResult::Later { next_ms: replica.now_ms() + RETRY_BACKOFF.delay_ms(message.failures.into()), because }
}
