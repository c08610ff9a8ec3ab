//! Runs the many actions of a bulk form concurrently. Each has its own idempotency key, so the form can be
//! resubmitted.

use futures_util::StreamExt;
use marquee_http::Problem;
use marquee_ledger::RequestKey;
use marquee_services::catalog::terms::RecordExtension;
use marquee_services::catalog::{CatalogWriter, derive_idempotency_key};
use marquee_state::catalog::command::Action;

/// Maximum number of actions in flight. The Raft leader paces and batches them.
const IN_FLIGHT_MAX: usize = 128;

/// Runs actions in order until one fails. Returns the number completed and the error, if any.
///
/// Each action's key is derived from the form's, so a resubmission skips completed actions and resumes where
/// it stopped.
pub(in crate::organizer) async fn run_actions(
    writer: &CatalogWriter,
    key: Option<RequestKey>,
    actions: Vec<(Action, RecordExtension)>,
) -> (usize, Option<Problem>) {
    let writes = (0u64..).zip(actions).map(|(nth, (action, extension))| {
        writer.write_with_terms(key.map(|key| derive_idempotency_key(key, nth)), action, extension)
    });
    let mut answers = futures_util::stream::iter(writes).buffered(IN_FLIGHT_MAX);
    let mut done = 0;
    while let Some(answer) = answers.next().await {
        match answer {
            Ok(_outcome) => done += 1,
            Err(error) => return (done, Some(error.into())),
        }
    }
    (done, None)
}
