//! Runs the many actions of a bulk form concurrently. Each has its own idempotency key, so the form can be
//! resubmitted.

use futures_util::StreamExt;
use marquee_http::Problem;
use marquee_ledger::RequestKey;
use marquee_services::catalog::CatalogWriter;
use marquee_state::catalog::command::Action;

/// Maximum number of actions in flight. The Raft leader paces and batches them.
const IN_FLIGHT_MAX: usize = 128;

/// Runs actions in order until one fails. Returns the number completed and the error, if any.
///
/// Each action's key is derived from the form's, so a resubmission skips completed actions and resumes where
/// it stopped.
pub(super) async fn run_actions(
    writer: &CatalogWriter,
    key: Option<RequestKey>,
    actions: Vec<Action>,
) -> (usize, Option<Problem>) {
    let asked = (0u64..)
        .zip(actions)
        .map(|(nth, action)| writer.write(key.map(|key| derive_idempotency_key(key, nth)), action));
    let mut answers = futures_util::stream::iter(asked).buffered(IN_FLIGHT_MAX);
    let mut done = 0;
    while let Some(answer) = answers.next().await {
        match answer {
            Ok(_outcome) => done += 1,
            Err(error) => return (done, Some(error.into())),
        }
    }
    (done, None)
}

/// Derives the key of the nth action. Key ids are hashes, so the index is spread over all bits to avoid
/// collisions.
pub(super) fn derive_idempotency_key(key: RequestKey, nth: u64) -> RequestKey {
    const SPREAD: u128 = 0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835;
    RequestKey { id: key.id ^ (u128::from(nth) + 1).wrapping_mul(SPREAD), body: key.body }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn every_action_gets_a_distinct_key() {
        let key = RequestKey { id: 7, body: 9 };
        let keys: BTreeSet<u128> = (0..5_000).map(|nth| derive_idempotency_key(key, nth).id).collect();
        assert_eq!(keys.len(), 5_000);
        assert!(!keys.contains(&key.id));
        assert_eq!(derive_idempotency_key(key, 3), derive_idempotency_key(key, 3));
    }
}
