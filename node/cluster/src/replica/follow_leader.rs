//! Lets a handler's commands follow a change of leader.
//!
//! A command that this node proposes just as it loses leadership normally fails, and a handler that was routed to the
//! leader is then run again on the next one. A handler that any node may run is not repeated, so its command is sent
//! to the next leader instead, as it would be from any other node.

tokio::task_local! {
    static IS_ON: bool;
}

/// Runs a handler that needs no particular leader.
pub fn enable<F: Future>(handler: F) -> impl Future<Output = F::Output> {
    IS_ON.scope(true, handler)
}

/// Wraps a future that continues the current handler in another task.
pub fn inherit<F: Future>(future: F) -> impl Future<Output = F::Output> {
    IS_ON.scope(is_on(), future)
}

pub(super) fn is_on() -> bool {
    IS_ON.try_with(|is_on| *is_on).unwrap_or(false)
}
