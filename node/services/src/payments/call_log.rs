//! The per-order log of gateway calls and events.
//!
//! Most payments take one successful call. The order then has all the information, and nothing is logged.
//! Otherwise the ledger stores the number of attempts, the last response and the gateway's webhook events. An
//! entry is proposed together with the command that reports the result, so it needs no commit of its own.
//! During a long outage, interim entries are written each time the number of attempts doubles.

use std::time::Duration;

use marquee_cluster::replica::Failure;
use marquee_ledger::orders::order::RefundId;
use marquee_ledger::payments::gateway_calls::GatewayCall;
use marquee_ledger::{Command, OrderId, Request};
use marquee_payments::{EventId, IntentStatus, RefundStatus};

use crate::outbox::{Outbox, RetryBackoff};

/// The number of gateway calls before an unfinished payment or refund is first written to the order's call
/// log, reached after about 13 seconds.
const MIN_ATTEMPTS_TO_LOG: u32 = 8;
/// A task that pauses this long is logged after fewer calls.
const MIN_PAUSE_TO_LOG: Duration = Duration::from_secs(10 * 60);

/// The calls that this leader has made for one payment or refund.
pub(crate) struct CallAttempts {
    refund: Option<RefundId>,
    from_ms: u64,
    tries: u32,
    said: String,
}

impl CallAttempts {
    /// Counts a call and stores its result.
    pub(crate) fn add(&mut self, said: String) {
        self.tries = self.tries.saturating_add(1);
        self.said = said;
    }
}

impl Outbox {
    /// Starts counting the calls for an order's payment or for one of its refunds.
    pub(crate) fn start_call_log(&self, refund: Option<RefundId>) -> CallAttempts {
        CallAttempts { refund, from_ms: self.0.replica.now_ms(), tries: 0, said: String::new() }
    }

    /// Writes the final entry to the order's call log, if the task needed more than one gateway call.
    pub(crate) async fn finish_call_log(&self, order: OrderId, calls: &CallAttempts) {
        if calls.tries > 1 {
            Box::pin(self.log_calls(order, calls, 0)).await;
        }
    }

    /// Writes an interim entry to the order's call log each time the number of attempts doubles.
    pub(crate) async fn log_interim_calls(&self, order: OrderId, calls: &CallAttempts, pause: &RetryBackoff) {
        let is_slow = calls.tries >= MIN_ATTEMPTS_TO_LOG || pause.0.peek() >= MIN_PAUSE_TO_LOG;
        if is_slow && calls.tries.is_power_of_two() {
            // The pause is at most an hour, so the cast cannot truncate.
            let next_ms = self.0.replica.now_ms() + pause.0.peek().as_millis() as u64;
            Box::pin(self.log_calls(order, calls, next_ms)).await;
        }
    }

    pub(crate) async fn log_calls(&self, order: OrderId, calls: &CallAttempts, next_ms: u64) {
        let CallAttempts { refund, from_ms, tries, ref said } = *calls;
        let event = String::new();
        let at_ms = self.0.replica.now_ms();
        let said = said.clone();
        self.append_call_log(order, GatewayCall { refund, event, from_ms, at_ms, tries, next_ms, said })
            .await;
    }

    /// Logs a webhook event from the gateway.
    pub(super) async fn log_gateway_event(
        &self,
        order: OrderId,
        event: &EventId,
        refund: Option<RefundId>,
        said: String,
    ) {
        let at_ms = self.0.replica.now_ms();
        let event = event.to_string();
        self.append_call_log(
            order,
            GatewayCall { refund, event, from_ms: at_ms, at_ms, tries: 1, next_ms: 0, said },
        )
        .await;
    }

    async fn append_call_log(&self, order: OrderId, call: GatewayCall) {
        let mut pause = RetryBackoff::new();
        loop {
            let command = Command::NoteCall { order, call: call.clone() };
            match self.0.replica.submit_ledger(Request { key: None, command }).await {
                Ok(answer) => {
                    if let Err(refusal) = answer.result {
                        tracing::debug!(%order, %refusal, "the ledger rejected a gateway call log entry");
                    }
                    return;
                }
                // The order's group is broken.
                Err(failure @ Failure::Broken(_)) => {
                    return tracing::debug!(%order, %failure, "failed to log a gateway call; dropping the entry");
                }
                Err(failure) => tracing::debug!(%order, %failure, "failed to log a gateway call; will retry"),
            }
            self.back_off_in_task(&mut pause).await;
        }
    }
}

/// Formats a payment's status for the call log.
pub(super) fn format_intent_status(status: &IntentStatus) -> String {
    match status {
        IntentStatus::Processing => "processing".to_owned(),
        IntentStatus::RequiresAction { .. } => "requires_action".to_owned(),
        IntentStatus::Succeeded => "succeeded".to_owned(),
        IntentStatus::Failed { code, .. } => format!("failed: {code}"),
        IntentStatus::Canceled => "canceled".to_owned(),
    }
}

/// Formats a refund's status for the call log.
pub(crate) fn format_refund_status(status: &RefundStatus) -> String {
    match status {
        RefundStatus::Pending => "pending".to_owned(),
        RefundStatus::Succeeded => "succeeded".to_owned(),
        RefundStatus::Failed { code } => format!("failed: {code}"),
    }
}
