//! Helpers for running the `marquee` binary.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::time::{Duration, Instant};

use serde_json::Value;
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::{Child, ChildStdout, Command};

use crate::client::Client;

/// Timeout that is long enough for a debug build on a busy machine. Only a failing test reaches it.
pub(crate) const TEST_TIMEOUT: Duration = Duration::from_secs(120);

/// Returns the path of the binary under test.
pub(crate) fn binary_path() -> PathBuf {
    if let Some(given) = std::env::var_os("MARQUEE_BIN") {
        return given.into();
    }
    // The test executable is in `target/<profile>/deps/`.
    let test = std::env::current_exe().unwrap();
    let binary = test.parent().and_then(Path::parent).unwrap().join("marquee");
    assert!(binary.is_file(), "{} is missing: run `cargo build -p marquee-node`", binary.display());
    binary
}

/// Runs a `marquee` command to completion.
pub(crate) async fn run(arguments: &[&str]) -> Output {
    run_with_input(arguments, "").await
}

/// Like `run`, with `input` on standard input.
pub(crate) async fn run_with_input(arguments: &[&str], input: &str) -> Output {
    use tokio::io::AsyncWriteExt;
    let mut child = Command::new(binary_path())
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    let mut stdin = child.stdin.take().unwrap();
    // A command that does not read its input may already have exited.
    _ = stdin.write_all(input.as_bytes()).await;
    drop(stdin);
    tokio::time::timeout(TEST_TIMEOUT, child.wait_with_output())
        .await
        .expect("the command exits in time")
        .unwrap()
}

/// Decodes process output as UTF-8.
pub(crate) fn decode_utf8(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).unwrap()
}

/// Creates a temporary directory for a test's data.
pub(crate) fn create_temp_dir() -> TempDir {
    tempfile::Builder::new().prefix("marquee-e2e-").tempdir().unwrap()
}

/// A `marquee demo` process with the sandbox gateway and an empty catalog.
pub(crate) struct DemoProcess {
    child: Child,
    /// Held open, because the process may exit if its standard output is closed.
    _output: BufReader<ChildStdout>,
    told: Value,
    log: PathBuf,
}

impl DemoProcess {
    /// Starts the demo on a data directory and waits until it is ready.
    pub(crate) async fn start(data: &Path) -> Self {
        let arguments = ["demo", "--single", "--empty", "--json", "--listen", "127.0.0.1:0", "--data"];
        let arguments = arguments.iter().map(OsStr::new).chain([data.as_os_str()]);
        let log = data.with_extension("log");
        // A restart appends to the same log file.
        let errors = std::fs::OpenOptions::new().create(true).append(true).open(&log).unwrap();
        let mut child = Command::new(binary_path())
            .args(arguments)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(errors)
            .kill_on_drop(true)
            .spawn()
            .unwrap();
        let mut output = BufReader::new(child.stdout.take().unwrap());
        let mut line = String::new();
        let read = tokio::time::timeout(TEST_TIMEOUT, output.read_line(&mut line)).await;
        assert!(matches!(read, Ok(Ok(1..))), "the node is not ready: {}", read_log(&log));
        let told: Value = serde_json::from_str(&line).unwrap_or_else(|error| panic!("{error}: {line}"));
        Self { child, _output: output, told, log }
    }

    /// Returns the JSON that the process printed when it became ready.
    pub(crate) fn startup_info(&self) -> &Value {
        &self.told
    }

    /// Returns the node's base URL.
    pub(crate) fn url(&self) -> &str {
        self.told["nodes"][0]["http"].as_str().unwrap()
    }

    /// Returns an anonymous client.
    pub(crate) fn guest(&self) -> Client {
        Client::new(self.url())
    }

    /// Returns a client signed in with the demo account for `role`.
    pub(crate) async fn signed_in(&self, role: &str) -> Client {
        let accounts = self.told["accounts"].as_array().unwrap();
        let login = accounts.iter().find(|account| account["role"] == role).unwrap();
        let (email, password) = (login["email"].as_str().unwrap(), login["password"].as_str().unwrap());
        self.guest().sign_in(email, password).await
    }

    /// Sends SIGKILL to simulate a crash.
    pub(crate) async fn kill(mut self) {
        self.child.kill().await.unwrap();
    }

    /// Sends SIGTERM to request a graceful shutdown.
    pub(crate) fn terminate(&self) {
        let pid = i32::try_from(self.child.id().expect("the process is running")).unwrap();
        let pid = rustix::process::Pid::from_raw(pid).unwrap();
        rustix::process::kill_process(pid, rustix::process::Signal::TERM).unwrap();
    }

    /// Waits for the process to exit and asserts that it succeeded.
    pub(crate) async fn wait_for_exit(mut self) {
        let status = tokio::time::timeout(TEST_TIMEOUT, self.child.wait())
            .await
            .expect("the process exits in time")
            .unwrap();
        assert!(status.success(), "{status}: {}", read_log(&self.log));
    }

    /// Shuts the process down gracefully and waits for it to exit.
    pub(crate) async fn stop(self) {
        self.terminate();
        self.wait_for_exit().await;
    }
}

/// Starts `marquee serve` with a settings file and waits until it responds. Dropping the child kills it.
pub(crate) async fn serve(settings: &Path, url: &str) -> Child {
    let log = settings.with_extension("log");
    let mut command = Command::new(binary_path());
    command.args(["serve", "--config"]).arg(settings).stderr(std::fs::File::create(&log).unwrap());
    let mut child = command.stdin(Stdio::null()).kill_on_drop(true).spawn().unwrap();
    poll_until("a node that answers", async || {
        assert!(child.try_wait().unwrap().is_none(), "{}", read_log(&log));
        Client::new(url).try_send(hyper::Method::GET, "/health", &[], None).await.ok()
    })
    .await;
    child
}

fn read_log(log: &Path) -> String {
    std::fs::read_to_string(log).unwrap_or_default()
}

/// Polls `look` until it returns a value.
pub(crate) async fn poll_until<T>(what: &str, mut look: impl AsyncFnMut() -> Option<T>) -> T {
    let deadline = Instant::now() + TEST_TIMEOUT;
    loop {
        if let Some(found) = look().await {
            return found;
        }
        assert!(Instant::now() < deadline, "timed out waiting for {what}");
        tokio::time::sleep(Duration::from_millis(30)).await;
    }
}
