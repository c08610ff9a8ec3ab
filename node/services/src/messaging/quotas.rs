//! Counts actions in the replicated [quota counters](marquee_state::messages::quotas).
//!
//! If the counters' group does not respond, the action is allowed. A quota must not
//! stop sales while another group has no leader, or while a box office is offline.

use std::time::Duration;

use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_state::messages::quotas::QuotaCharge;
use marquee_state::messages::{Command, Outcome, Refusal};

use crate::messaging::queueing::SHARD_TIMEOUT;

/// A charge exceeds its quota. Nothing was counted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct QuotaExceeded {
    /// The position of the charge in the request.
    pub index: usize,
    /// The time until its counter resets.
    pub wait: Duration,
}

/// Counts the charges of an action. Returns `true` if this call added them, and `false` if the action was
/// already counted or the counters are unavailable.
///
/// # Errors
/// If a charge exceeds its quota.
#[compile_once]
pub async fn count(
    replica: &Replica,
    action: u128,
    charges: Vec<QuotaCharge>,
) -> Result<bool, QuotaExceeded> {
    if charges.is_empty() {
        return Ok(false);
    }
    match submit(replica, Command::Count { action, charges }).await {
        Some(Err(Refusal::OverQuota { index, wait_ms })) => {
            Err(QuotaExceeded { index: index as usize, wait: Duration::from_millis(wait_ms) })
        }
        answer => Ok(answer == Some(Ok(Outcome::Counted { is_new: true }))),
    }
}

/// Subtracts the charges of an action that did not happen. If this fails, they count until their windows end.
pub(crate) async fn uncount(replica: &Replica, action: u128, charges: Vec<QuotaCharge>) {
    _ = submit(replica, Command::Uncount { action, charges }).await;
}

async fn submit(replica: &Replica, command: Command) -> Option<Result<Outcome, Refusal>> {
    let answer = tokio::time::timeout(SHARD_TIMEOUT, replica.submit_messages(command)).await;
    match answer.unwrap_or(Err(Failure::OutcomeUnknown)) {
        Ok(answer) => Some(answer),
        Err(failure) => {
            tracing::warn!(%failure, "failed to update the quota counters; continuing without them");
            None
        }
    }
}
