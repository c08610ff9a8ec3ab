//! Tracks whether a request has changed anything, so that its failure is not reported as "not processed".

use std::cell::Cell;

use marquee_state::machine::Answer;

use super::Failure;

tokio::task_local! {
    /// The number of commands that were proposed, less those that are known to have had no effect.
    static WRITES: Cell<usize>;
}

/// Runs a handler, and counts the commands that it proposes in this task.
pub fn track<F: Future>(handler: F) -> impl Future<Output = F::Output> {
    WRITES.scope(Cell::new(0), handler)
}

/// Returns whether one of the current handler's commands was or may still be applied. Outside [`track`], none was.
#[must_use]
pub fn has_written() -> bool {
    WRITES.try_with(|writes| writes.get() > 0).unwrap_or(false)
}

/// Counts a command before its result is known, because it can commit after the handler has stopped waiting for it.
pub(super) fn note_proposal() {
    _ = WRITES.try_with(|writes| writes.set(writes.get() + 1));
}

pub(super) fn note_result(result: &Result<Answer, Failure>) {
    let may_be_applied = match result {
        Ok(answer) => answer.is_accepted(),
        Err(failure) => matches!(failure, Failure::OutcomeUnknown | Failure::Broken(_) | Failure::Store(_)),
    };
    if !may_be_applied {
        _ = WRITES.try_with(|writes| writes.set(writes.get().saturating_sub(1)));
    }
}
