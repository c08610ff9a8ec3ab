//! Helpers for running the `marquee` binary.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::time::{Duration, Instant};

use marquee_launcher::{Process, ReservedPort};
use marquee_simulations::node::resolve_url;
use marquee_simulations::test_directory::TestDirectory;
use rustix::process::Signal;
use serde_json::Value;
use tokio::process::Command;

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

pub(crate) fn marquee() -> std::process::Command {
    std::process::Command::new(binary_path())
}

/// Returns a loopback socket address that is reserved until the test ends.
pub(crate) fn reserve_address() -> SocketAddr {
    ReservedPort::find().unwrap().keep()
}

/// Starts the sandbox gateway and returns its URL.
pub(crate) fn start_gateway(folder: &Path) -> (Process, String) {
    let address = reserve_address();
    (Process::gateway(&mut marquee(), address, folder).unwrap(), format!("http://{address}"))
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
pub(crate) fn create_temp_dir() -> TestDirectory {
    TestDirectory::create().unwrap()
}

/// A `marquee demo` process with the sandbox gateway and an empty catalog.
pub(crate) struct DemoProcess {
    process: Process,
    startup: Value,
}

impl DemoProcess {
    /// Starts the demo on a data directory and waits until it is ready.
    pub(crate) async fn start(data: &Path) -> Self {
        let mut process = Process::empty_demo(&mut marquee(), data).unwrap();
        let ready = move || Self { startup: process.read_line().unwrap().parse().unwrap(), process };
        tokio::task::spawn_blocking(ready).await.unwrap()
    }

    /// Returns the JSON that the process printed when it became ready.
    pub(crate) fn startup_info(&self) -> &Value {
        &self.startup
    }

    /// Returns the node's base URL.
    pub(crate) fn url(&self) -> &str {
        self.startup["nodes"][0]["http"].as_str().unwrap()
    }

    /// Returns an anonymous client.
    pub(crate) fn guest(&self) -> Client {
        Client::new(self.url())
    }

    /// Returns a client signed in with the demo account for `role`.
    pub(crate) async fn signed_in(&self, role: &str) -> Client {
        let accounts = self.startup["accounts"].as_array().unwrap();
        let login = accounts.iter().find(|account| account["role"] == role).unwrap();
        let email = login["email"].as_str().unwrap();
        let password = login["password"].as_str().unwrap();
        self.guest().sign_in(email, password).await
    }

    /// Sends SIGKILL to simulate a crash.
    pub(crate) fn kill(self) {
        self.process.kill();
    }

    /// Sends SIGTERM to request a graceful shutdown.
    pub(crate) fn terminate(&self) {
        self.process.signal(Signal::TERM).unwrap();
    }

    /// Waits for the process to exit and asserts that it succeeded.
    pub(crate) async fn wait_for_exit(self) {
        self.process.wait_for_success().await.unwrap();
    }

    /// Shuts the process down gracefully and waits for it to exit.
    pub(crate) async fn stop(self) {
        self.terminate();
        self.wait_for_exit().await;
    }
}

/// Starts `marquee serve` with a settings file and waits until it responds. Dropping the child kills it.
pub(crate) async fn serve(settings: &Path, url: &str) -> Process {
    let log = settings.with_extension("log");
    let mut node = Process::serve("the node", &mut marquee(), settings, Some(&log)).unwrap();
    node.wait_until_healthy(resolve_url(url).unwrap()).await.unwrap();
    node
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

#[test]
fn a_failed_test_keeps_the_logs_of_its_processes() {
    let name = format!("deliberate-failure-{}", std::process::id());
    let failing = std::thread::Builder::new().name(name.clone()).spawn(|| {
        let folder = create_temp_dir();
        std::fs::create_dir(folder.path().join("nested")).unwrap();
        let _gateway = start_gateway(&folder.path().join("nested"));
        panic!("deliberate failure");
    });
    failing.unwrap().join().unwrap_err();
    let kept = Path::new(env!("CARGO_MANIFEST_DIR")).join("output/failed").join(name);
    let run = kept.read_dir().unwrap().next().unwrap().unwrap().path();
    assert!(std::fs::read_to_string(run.join("nested/gateway.log")).unwrap().contains("is listening"));
    std::fs::remove_dir_all(kept).unwrap();
}
