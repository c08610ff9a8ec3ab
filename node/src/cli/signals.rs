//! Signals for graceful shutdown.

use std::io;

use tokio::signal::unix::{SignalKind, signal};

/// Installs the signal handlers and returns a future that resolves on the first SIGINT or SIGTERM. Call it
/// before announcing that the process is ready.
///
/// # Errors
/// If the handlers cannot be installed.
pub(super) fn shutdown_signal() -> io::Result<impl Future<Output = ()> + Send + 'static> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    Ok(async move {
        tokio::select! {
            _signal = interrupt.recv() => {}
            _signal = terminate.recv() => {}
        }
    })
}
