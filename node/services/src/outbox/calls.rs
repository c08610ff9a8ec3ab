//! What is written down of what gateways say.
//!
//! Most payments are one call that is answered: then the order says all there is to know, and nothing is written here. Else the ledger
//! keeps how often a gateway was asked and what it said last, and what it told by itself. That goes with the command that tells the
//! ledger what came of it, so it costs no commit of its own. While a gateway gives no answer for long, it is written down in between,
//! after twice as many calls each time.

use marquee_cluster::replica::Failure;
use marquee_ledger::calls::Call;
use marquee_ledger::order::RefundId;
use marquee_ledger::{Command, OrderId, Request};
use marquee_payments::{EventId, IntentStatus, RefundStatus};
use marquee_state::levels;

use super::{Outbox, Pause};

/// After how many calls something is written down for the first time while there is no end: some 13 seconds.
const TRIES_MIN: u32 = 8;

/// The calls about one payment or refund, since this home began to ask.
pub(super) struct Calls {
    refund: Option<RefundId>,
    from_ms: u64,
    tries: u32,
    said: String,
}

impl Calls {
    /// Notes what a call brought.
    pub(super) fn add(&mut self, said: String) {
        (self.tries, self.said) = (self.tries.saturating_add(1), said);
    }
}

impl Outbox {
    /// Begins to count the calls about an order's payment, or about one of its refunds.
    pub(super) fn begin_calls(&self, refund: Option<RefundId>) -> Calls {
        Calls { refund, from_ms: self.0.replica.now_ms(), tries: 0, said: String::new() }
    }

    /// Writes down what calls came to, if there is more to know than what the order says.
    pub(super) async fn end_calls(&self, order: OrderId, calls: &Calls) {
        if calls.tries > 1 {
            self.keep_calls(order, calls, 0).await;
        }
    }

    /// Writes down from time to time that a gateway is asked still.
    pub(super) async fn go_on_with_calls(&self, order: OrderId, calls: &Calls, pause: &Pause) {
        if calls.tries >= TRIES_MIN && calls.tries.is_power_of_two() {
            // At most half a minute.
            let next_ms = self.0.replica.now_ms() + pause.0.peek().as_millis() as u64;
            self.keep_calls(order, calls, next_ms).await;
        }
    }

    async fn keep_calls(&self, order: OrderId, calls: &Calls, next_ms: u64) {
        let Calls { refund, from_ms, tries, ref said } = *calls;
        let (event, at_ms, said) = (String::new(), self.0.replica.now_ms(), said.clone());
        self.keep(order, Call { refund, event, from_ms, at_ms, tries, next_ms, said }).await;
    }

    /// Writes down what a gateway told by itself.
    pub(super) async fn keep_event(
        &self,
        order: OrderId,
        event: &EventId,
        refund: Option<RefundId>,
        said: String,
    ) {
        let at_ms = self.0.replica.now_ms();
        let event = event.to_string();
        self.keep(order, Call { refund, event, from_ms: at_ms, at_ms, tries: 1, next_ms: 0, said }).await;
    }

    async fn keep(&self, order: OrderId, call: Call) {
        let mut pause = Pause::new();
        while self.0.replica.group().level() >= levels::CALLS {
            let command = Command::NoteCall { order, call: call.clone() };
            match self.0.replica.ledger(Request { key: None, command }).await {
                Ok(answer) => {
                    if let Err(refusal) = answer.result {
                        tracing::debug!(%order, %refusal, "what a gateway said is not kept");
                    }
                    return;
                }
                // The order's group goes by earlier rules, or cannot keep anything.
                Err(failure @ (Failure::TooNew { .. } | Failure::Broken(_))) => {
                    return tracing::debug!(%order, %failure, "what a gateway said is not kept");
                }
                Err(failure) => tracing::debug!(%order, %failure, "what a gateway said is kept later"),
            }
            self.pause_in_task(&mut pause).await;
        }
    }
}

/// A payment's status in a word.
pub(super) fn intent_words(status: &IntentStatus) -> String {
    match status {
        IntentStatus::Processing => "processing".to_owned(),
        IntentStatus::RequiresAction { .. } => "requires_action".to_owned(),
        IntentStatus::Succeeded => "succeeded".to_owned(),
        IntentStatus::Failed { code, .. } => format!("failed: {code}"),
        IntentStatus::Canceled => "canceled".to_owned(),
    }
}

/// A refund's status in a word.
pub(super) fn refund_words(status: &RefundStatus) -> String {
    match status {
        RefundStatus::Pending => "pending".to_owned(),
        RefundStatus::Succeeded => "succeeded".to_owned(),
        RefundStatus::Failed { code } => format!("failed: {code}"),
    }
}
