//! Relaying: short messages are put in words and handed to the operator's relay, by the home of each account's shard.
//!
//! A home that is lost before it has noted the answer leaves a message that waits, which the next one sends under the same id.

use std::sync::Arc;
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

/// How many messages are on their way at a time.
const AT_ONCE: usize = 16;
/// The longest sleep: a clock that was set forward is noticed by then.
const LONGEST: Duration = Duration::from_secs(30);
/// Delays between attempts to send a message.
const RETRY: Backoff = Backoff::exponential(Duration::from_secs(2), Duration::from_secs(512));
/// The delay before a failed read or commit is retried.
const PAUSE: Duration = Duration::from_secs(2);
/// How long a message is tried. What is older would wake somebody with what their e-mail has told them.
const TRIED_MS: u64 = 2 * 3_600_000;

/// Puts short messages in words.
pub trait ShortComposer: Send + Sync {
    /// None if it is not wanted any more, or there is nothing to say.
    fn compose_short(
        &self,
        message: &ShortMessage,
        profile: &Profile,
    ) -> Result<Option<Dispatch>, Uncomposed>;
}

/// Sends what waits in a group, as long as this node is its home. Never ends.
pub async fn relay_all(
    replica: Replica,
    relay: Arc<Relay>,
    composer: Arc<dyn ShortComposer>,
    slot: Arc<Slot>,
) {
    let worker = replica.worker("sms-push");
    let start = || async {
        loop {
            match worker.try_round(relay_some(&worker, &replica, &relay, composer.as_ref())).await {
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

/// Sends the first that are due; tells how long it is until the next ones are.
async fn relay_some(
    worker: &Worker,
    replica: &Replica,
    relay: &Relay,
    composer: &dyn ShortComposer,
) -> Result<Duration, Failure> {
    let now_ms = replica.now_ms();
    let (due, next_ms) = replica.snapshot()?.messages().short().due(now_ms, AT_ONCE)?;
    if due.is_empty() {
        return Ok(next_ms.map_or(LONGEST, |next_ms| Duration::from_millis(next_ms.saturating_sub(now_ms))));
    }
    // A home that is cut off could not note what it has sent, and would send it over and over.
    replica.read_barrier().await?;
    let sent = due.iter().map(|message| async {
        let (account, serial) = (message.account, message.serial);
        let result = worker.isolate(send(replica, relay, composer, message)).await;
        let result = result.unwrap_or_else(|panicked| Ok(later(replica, message, panicked.to_string())))?;
        if let Sending::GivenUp { because } = &result {
            tracing::warn!(%account, serial, because, "a short message is given up");
        }
        // What is not noted would be sent again.
        let settle = || Command::SettleShort { account, serial, result: result.clone() };
        while worker.record(ask(replica, settle()).await).is_err() {
            tokio::time::sleep(PAUSE).await;
        }
        Ok(())
    });
    join_all(sent).await.into_iter().collect::<Result<(), _>>().map(|()| Duration::ZERO)
}

async fn send(
    replica: &Replica,
    relay: &Relay,
    composer: &dyn ShortComposer,
    message: &ShortMessage,
) -> Result<Sending, Failure> {
    if replica.now_ms().saturating_sub(message.written_ms) > TRIED_MS {
        return Ok(Sending::GivenUp { because: "it was not taken within two hours".to_owned() });
    }
    let later = |because| later(replica, message, because);
    let profile = replica.snapshot()?.messages().short().profile(message.account)?;
    let dispatch = match composer.compose_short(message, &profile) {
        Ok(Some(dispatch)) => dispatch,
        Ok(None) => return Ok(Sending::Unwanted),
        Err(Uncomposed(because)) => return Ok(later(because)),
    };
    // With its time: a state that was restored gives out running numbers again.
    let id = format!("{}_{}_{}", message.account, message.serial, message.written_ms);
    Ok(match relay.send(&id, message.channel.name(), &dispatch, instant(replica.clock_ms())).await {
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
        tracing::warn!(account = %message.account, because, "a short message is tried again");
    }
    Sending::Later { next_ms: replica.now_ms() + RETRY.delay_ms(message.failures.into()), because }
}
