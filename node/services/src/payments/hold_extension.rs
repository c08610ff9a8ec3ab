//! Extends the holds of orders whose payment is queued behind the gateway's rate limit. At 25 calls per
//! second, the last of 10,000 buyers waits longer than a hold lasts. The ledger limits the extension; see
//! `ledger/src/holds/rules/lifecycle.rs`.

use std::time::Duration;

use marquee_cluster::replica::Failure;
use marquee_ledger::{Command, OrderId, Request};
use marquee_payments::GatewayError;

use crate::outbox::Outbox;

/// A gateway call that takes longer than this is assumed to be waiting for the rate limiter.
const QUEUED_CALL_THRESHOLD: Duration = Duration::from_secs(20);
/// A hold is extended when it has less time left than this. The value exceeds the maximum retry backoff plus
/// [`QUEUED_CALL_THRESHOLD`].
const MIN_REMAINING_HOLD_MS: u64 = 60_000;

impl Outbox {
    /// Makes a gateway call for an order, and extends its hold while the call is queued or if it is rate
    /// limited.
    pub(super) async fn call_with_hold_extension<T>(
        &self,
        order: OrderId,
        call: impl Future<Output = Result<T, GatewayError>>,
    ) -> Result<T, GatewayError> {
        let keeping = async {
            loop {
                tokio::time::sleep(QUEUED_CALL_THRESHOLD).await;
                Box::pin(self.extend_hold_if_needed(order)).await;
            }
        };
        let answer = tokio::select! {
            biased;
            answer = call => answer,
            never = keeping => never,
        };
        if matches!(answer, Err(GatewayError::Busy { .. })) {
            Box::pin(self.extend_hold_if_needed(order)).await;
        }
        answer
    }

    async fn extend_hold_if_needed(&self, order: OrderId) {
        let replica = &self.0.replica;
        if self.hold_expires_soon(order).unwrap_or(false)
            && let Err(failure) =
                replica.submit_ledger(Request { key: None, command: Command::AwaitTurn { order } }).await
        {
            tracing::debug!(%order, %failure, "failed to extend a hold; will retry");
        }
    }

    fn hold_expires_soon(&self, order: OrderId) -> Result<bool, Failure> {
        let state = self.0.replica.snapshot()?;
        let ledger = state.ledger()?;
        let Some(order) = ledger.order(order)? else { return Ok(false) };
        let soon_ms = self.0.replica.now_ms().saturating_add(MIN_REMAINING_HOLD_MS);
        Ok(ledger.hold(order.hold)?.is_some_and(|hold| hold.expires_at_ms < soon_ms))
    }
}
