//! The control socket, through which local CLI commands reach a running node.
//!
//! It is a Unix socket at `control/socket` in the data directory, and speaks HTTP. File permissions are its
//! only access control: anyone who can open the directory can already read the node's keys.
//!
//! The socket also serves the HTTP API, with its usual authentication. A command with `--config` therefore
//! reaches its node regardless of the listen address and the TLS certificate.

use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderValue, Request, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper_util::rt::TokioIo;
use marquee_cluster::timekeeper::Timekeeper;
use marquee_http::App;
use marquee_ledger::AccountId;
use marquee_state::accounts::tokens::{AccessTokens, Claims, SessionId};
use marquee_state::accounts::{Role, Roles};
use tokio::net::{UnixListener, UnixStream};
use tokio_stream::StreamExt;
use tokio_stream::wrappers::ReceiverStream;

use crate::diagnostics::Diagnostics;
use crate::node::backup_source;
use crate::{backup, node, recovery};

/// Path that streams a backup.
pub const BACKUP_ROUTE: &str = "/backup";
/// Path that confirms the system clock.
pub const CONFIRM_CLOCK_ROUTE: &str = "/clock/confirm";
/// Path that confirms that a restored node replaces the old cluster.
pub const CONFIRM_RESTORE_ROUTE: &str = "/restore/confirm";
/// Path that returns the node's [`Diagnostics`].
pub const DIAGNOSTICS_ROUTE: &str = "/diagnostics";
/// Path that plans or carries out a [`recovery`].
pub const RECOVERY_ROUTE: &str = "/recovery";
/// Path that returns an operator's access token, for commands that do not have the storage key.
pub const OPERATOR_TOKEN_ROUTE: &str = "/operator-token";

/// Lifetime of the access token of a local command.
pub const LOCAL_TOKEN_LIFETIME: Duration = Duration::from_secs(3_600);

/// The subdirectory of the data directory that contains the socket.
pub const SOCKET_DIR: &str = "control";
const SOCKET_FILE: &str = "socket";
/// Maximum length of a Unix socket path that the operating system accepts.
const PATH_BYTES_MAX: usize = 100;

/// Returns the control socket's path and an open handle to its directory. If the real path is too long for a
/// Unix socket, the returned path goes through `/proc/self/fd`, so the handle must stay open while the path
/// is used.
fn socket_path(data_dir: &Path) -> io::Result<(PathBuf, File)> {
    let folder = data_dir.join(SOCKET_DIR);
    let open = File::open(&folder)?;
    let path = folder.join(SOCKET_FILE);
    if path.as_os_str().len() <= PATH_BYTES_MAX {
        return Ok((path, open));
    }
    Ok((PathBuf::from(format!("/proc/self/fd/{}/{SOCKET_FILE}", open.as_raw_fd())), open))
}

/// Guard that deletes the control socket file on drop, because some tools cannot copy a directory that
/// contains a socket.
pub struct SocketGuard {
    path: PathBuf,
}

impl Drop for SocketGuard {
    fn drop(&mut self) {
        // Ignore errors: the next start removes it too.
        let _ = fs::remove_file(&self.path);
    }
}

/// Serves the control socket until the node stops.
///
/// # Errors
/// If the socket cannot be created.
pub fn listen(app: &App, keeper: &Arc<Timekeeper>) -> io::Result<SocketGuard> {
    listen_with_api(app, keeper, Router::new())
}

/// Like [`listen`], and passes requests for all other paths to `api`.
pub(crate) fn listen_with_api(app: &App, keeper: &Arc<Timekeeper>, api: Router) -> io::Result<SocketGuard> {
    let data_dir = &app.settings.storage.data_dir;
    DirBuilder::new().recursive(true).mode(0o700).create(data_dir.join(SOCKET_DIR))?;
    let (path, folder) = socket_path(data_dir)?;
    // This process has the store open, so an existing socket is left over from a killed node.
    match fs::remove_file(&path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        Ok(()) | Err(_) => {}
    }
    let listener = UnixListener::bind(&path)?;
    drop(folder);
    let router = Router::new()
        .route(BACKUP_ROUTE, get(back_up))
        .route(CONFIRM_CLOCK_ROUTE, get(confirm_clock))
        .route(CONFIRM_RESTORE_ROUTE, get(confirm_restore))
        .route(DIAGNOSTICS_ROUTE, get(report_diagnostics))
        .route(RECOVERY_ROUTE, post(recover))
        .route(OPERATOR_TOKEN_ROUTE, get(issue_operator_token))
        .with_state((app.clone(), Arc::clone(keeper)))
        .fallback_service(api);
    let stopping = app.stopping.clone().cancelled_owned();
    let serving = axum::serve(listener, router).with_graceful_shutdown(stopping);
    tokio::spawn(async move { serving.await });
    Ok(SocketGuard { path: data_dir.join(SOCKET_DIR).join(SOCKET_FILE) })
}

type ControlState = State<(App, Arc<Timekeeper>)>;

async fn confirm_clock(State((app, keeper)): ControlState) -> Response {
    match node::confirm_clock(&app, &keeper).await {
        Ok(set) => Json(set).into_response(),
        Err(failure) => (StatusCode::SERVICE_UNAVAILABLE, failure.to_string()).into_response(),
    }
}

async fn confirm_restore(State((app, _keeper)): ControlState) -> Response {
    let context = app.replica.context();
    if context.is_restore_unconfirmed() {
        if let Err(error) = backup::confirm_restore(&app.settings.storage.data_dir) {
            return (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response();
        }
        context.set_restore_unconfirmed(false);
        tracing::warn!("an operator confirmed that this restored node replaces the old cluster");
    }
    StatusCode::OK.into_response()
}

async fn report_diagnostics(State((app, keeper)): ControlState) -> Response {
    Json(Diagnostics::collect(&app, &keeper)).into_response()
}

async fn recover(
    State((app, _keeper)): ControlState,
    Json(request): Json<recovery::RecoveryRequest>,
) -> Response {
    // The task outlives an interrupted command, which would otherwise leave a group stopped.
    let result = tokio::spawn(recovery::recover(app, request)).await;
    Json(result.unwrap_or_else(|error| Err(error.to_string()))).into_response()
}

async fn issue_operator_token(State((app, keeper)): ControlState) -> String {
    sign_operator_token(&app.tokens, keeper.now_ms())
}

/// Signs the access token with which a local command acts as an operator.
pub fn sign_operator_token(tokens: &AccessTokens, now_ms: u64) -> String {
    tokens.sign(&Claims {
        account: AccountId(0),
        session: SessionId::random(now_ms),
        roles: Roles::default().with(Role::Operator),
        expires_ms: now_ms.saturating_add(LOCAL_TOKEN_LIFETIME.as_secs() * 1_000),
    })
}

async fn back_up(State((app, _keeper)): ControlState) -> Response {
    tracing::info!("starting a backup");
    let source = backup_source(&app).map_err(io::Error::other);
    match source.and_then(backup::start_backup) {
        Ok(pieces) => {
            let pieces = ReceiverStream::new(pieces).map(Ok::<Bytes, io::Error>);
            Body::from_stream(pieces).into_response()
        }
        Err(error) => (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response(),
    }
}

/// Sends a request, whose URI is a path, to the node running on `data_dir`. Returns `None` if no node is running.
pub async fn exchange(
    data_dir: &Path,
    mut request: Request<Full<Bytes>>,
) -> io::Result<Option<Response<Incoming>>> {
    let Ok((socket, folder)) = socket_path(data_dir) else { return Ok(None) };
    let stream = match UnixStream::connect(&socket).await {
        Ok(stream) => stream,
        Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::ConnectionRefused) => {
            return Ok(None);
        }
        Err(error) => return Err(error),
    };
    drop(folder);
    let (mut sender, connection) =
        hyper::client::conn::http1::handshake(TokioIo::new(stream)).await.map_err(io::Error::other)?;
    tokio::spawn(connection);
    request.headers_mut().insert(header::HOST, HeaderValue::from_static("node"));
    sender.send_request(request).await.map(Some).map_err(io::Error::other)
}

/// Sends a request to the node running on `data_dir`, and streams the response body to `take`. Returns `None`
/// if no node is running.
///
/// # Errors
/// If the request fails, the response is incomplete, or `take` fails.
pub async fn send_request<E: From<io::Error>>(
    data_dir: &Path,
    path: &str,
    mut take: impl FnMut(&[u8]) -> Result<(), E>,
) -> Result<Option<()>, E> {
    let request = Request::get(path).body(Full::default()).map_err(io::Error::other)?;
    let Some(response) = exchange(data_dir, request).await? else { return Ok(None) };
    let status = response.status();
    let mut body = response.into_body();
    let mut refusal = Vec::new();
    while let Some(frame) = body.frame().await {
        let frame = frame.map_err(io::Error::other)?;
        let Some(data) = frame.data_ref() else { continue };
        if status.is_success() {
            take(data)?;
        } else {
            refusal.extend_from_slice(data);
        }
    }
    if !status.is_success() {
        return Err(io::Error::other(String::from_utf8_lossy(&refusal).into_owned()).into());
    }
    Ok(Some(()))
}
