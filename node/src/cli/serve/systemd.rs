//! The readiness notification for which `systemctl start` waits. See `sd_notify(3)`.

use std::ffi::OsStr;
use std::io;
#[cfg(target_os = "linux")]
use std::os::linux::net::SocketAddrExt;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::time::Duration;

use marquee_http::App;
use marquee_http::monitor::not_ready_reason;
use tokio::time::{Instant, sleep};

/// A node that is drained or lacks a quorum has started too, and must not hold up the boot or the start of its peers.
const READINESS_TIMEOUT: Duration = Duration::from_secs(15);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Notifies systemd once `/readyz` would succeed, or after a timeout. Does nothing outside such a service.
pub(super) async fn notify_when_ready(app: App) {
    let Some(socket) = std::env::var_os("NOTIFY_SOCKET") else { return };
    let deadline = Instant::now() + READINESS_TIMEOUT;
    while let Some(reason) = not_ready_reason(&app) {
        if Instant::now() >= deadline {
            tracing::warn!(reason, "the node has started, but is not ready for customers yet");
            break;
        }
        sleep(POLL_INTERVAL).await;
    }
    if let Err(error) = send_ready(&socket) {
        tracing::warn!(%error, "failed to notify systemd of the start; `systemctl start` keeps waiting");
    }
}

fn send_ready(socket: &OsStr) -> io::Result<()> {
    let address = match socket.as_bytes().strip_prefix(b"@") {
        #[cfg(target_os = "linux")]
        Some(name) => SocketAddr::from_abstract_name(name)?,
        #[cfg(not(target_os = "linux"))]
        Some(_name) => return Err(io::ErrorKind::Unsupported.into()),
        None => SocketAddr::from_pathname(socket)?,
    };
    UnixDatagram::unbound()?.send_to_addr(b"READY=1", &address).map(drop)
}
