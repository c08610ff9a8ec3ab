//! Retries requests for a venue while it moves, until they reach its new group.

use std::time::Duration;

use marquee_state::directory::SharedDirectoryView;
use tokio::time::Instant;

/// How long a request waits for a moving venue, unless it has its own deadline.
const MOVE_TIMEOUT: Duration = Duration::from_secs(6);
/// How long to wait for a directory change before retrying anyway, since change events may be late.
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// The outcome of one attempt.
#[derive(Debug)]
pub enum AttemptOutcome<T> {
    /// A final result: a response, or an error that a retry would not fix.
    Answered(T),
    /// The venue is moving or has moved. The value is returned if the deadline has passed.
    Moved(T),
    /// There was no response for a while. Retry, because the venue may be in another group by now.
    Again,
}

/// Returns the default deadline for waiting on a moving venue.
#[must_use]
pub fn default_deadline() -> Instant {
    Instant::now() + MOVE_TIMEOUT
}

/// Calls `ask` until it has a final result, or until the deadline passes while the venue is moving. `ask`
/// must look up the venue's group on every call.
pub async fn retry_while_moving<T, F: Future<Output = AttemptOutcome<T>>>(
    views: &SharedDirectoryView,
    deadline: Instant,
    mut ask: impl FnMut() -> F,
) -> T {
    let mut changes = views.subscribe();
    loop {
        // Do this before `ask` looks up the group, so that no later change is missed.
        changes.mark_unchanged();
        match ask().await {
            AttemptOutcome::Answered(answer) => return answer,
            AttemptOutcome::Moved(answer) => {
                _ = tokio::time::timeout(RETRY_INTERVAL, changes.changed()).await;
                if Instant::now() >= deadline {
                    return answer;
                }
            }
            AttemptOutcome::Again => {}
        }
    }
}
