//! A child process with its log.

use std::fs::{self, File};
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::{Mutex, PoisonError, mpsc};
use std::time::{Duration, Instant};

use futures_util::future::BoxFuture;
use rustix::process::{Pid, Signal, kill_process};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

/// Timeout of each wait. It is long enough for an unoptimized build on a busy machine.
const WAIT_TIMEOUT: Duration = Duration::from_secs(180);
const HEALTH_CHECK_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
const QUOTED_LOG_LINES: usize = 20;

/// A child process, which is killed on drop. Errors name the process and quote the end of its log.
#[derive(Debug)]
pub struct Process {
    name: String,
    child: Child,
    has_exited: bool,
    /// The unread lines of standard output. The mutex only makes the type `Sync`.
    output: Mutex<mpsc::Receiver<String>>,
    log: Option<PathBuf>,
}

impl Process {
    /// Starts a command and appends all its output to `log`. Without a log, it shares this process's standard error.
    pub fn spawn(name: &str, command: &mut Command, log: Option<&Path>) -> io::Result<Self> {
        let mut file = log.map(|log| File::options().create(true).append(true).open(log)).transpose()?;
        if let Some(file) = &file {
            command.stderr(file.try_clone()?);
        }
        let spawned = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        let mut child =
            spawned.map_err(|error| io::Error::other(format!("{name} cannot be run: {error}")))?;
        let stdout = child.stdout.take().expect("the output is piped");
        let (lines, output) = mpsc::channel();
        std::thread::spawn(move || {
            for line in BufReader::new(stdout).split(b'\n').map_while(Result::ok) {
                let line = format!("{}\n", String::from_utf8_lossy(&line));
                // Keep reading after an error, so that the child never blocks on a full pipe.
                _ = file.as_mut().map(|file| file.write_all(line.as_bytes()));
                _ = lines.send(line);
            }
        });
        let name = name.to_owned();
        let log = log.map(Path::to_owned);
        Ok(Self { name, child, has_exited: false, output: Mutex::new(output), log })
    }

    /// Starts `marquee serve`. The node stops when its standard input closes, even if this process is killed.
    pub fn serve(name: &str, marquee: &mut Command, config: &Path, log: Option<&Path>) -> io::Result<Self> {
        Self::spawn(name, marquee.args(["serve", "--stop-with-input", "--config"]).arg(config), log)
    }

    /// Starts a demo with one node and no catalog, which logs beside `data`. It prints a line of JSON when ready.
    pub fn empty_demo(marquee: &mut Command, data: &Path) -> io::Result<Self> {
        marquee
            .args(["demo", "--single", "--empty", "--json", "--listen", "127.0.0.1:0", "--data"])
            .arg(data);
        Self::spawn("the demo", marquee, Some(&data.with_extension("log")))
    }

    /// Starts the sandbox gateway, which logs in `directory`, and blocks until it listens.
    pub fn gateway(marquee: &mut Command, address: SocketAddr, directory: &Path) -> io::Result<Self> {
        marquee.args(["gateway", "--listen", &address.to_string()]);
        let mut gateway = Self::spawn("the gateway", marquee, Some(&directory.join("gateway.log")))?;
        gateway.read_line()?;
        Ok(gateway)
    }

    /// Returns the process id.
    #[must_use]
    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Blocks until the process has printed its next line.
    pub fn read_line(&mut self) -> io::Result<String> {
        let line = self.output.get_mut().unwrap_or_else(PoisonError::into_inner).recv_timeout(WAIT_TIMEOUT);
        line.map_err(|_closed_or_late| self.error("did not print the expected line"))
    }

    /// Writes to standard input. A process that has exited is reported by the next wait.
    pub fn write_input(&mut self, input: &str) {
        _ = self.child.stdin.as_mut().map(|stdin| stdin.write_all(input.as_bytes()));
    }

    /// Closes standard input, which stops a node gracefully.
    pub fn close_input(&mut self) {
        self.child.stdin = None;
    }

    /// Returns the exit status, or `None` while the process runs.
    pub fn exit_status(&mut self) -> io::Result<Option<ExitStatus>> {
        let status = self.child.try_wait()?;
        self.has_exited = status.is_some();
        Ok(status)
    }

    /// Fails if the process has exited.
    pub fn check_running(&mut self) -> io::Result<()> {
        self.exit_status()?
            .map_or(Ok(()), |status| Err(self.error(&format!("exited unexpectedly ({status})"))))
    }

    /// Sends a signal. Fails once the exit has been observed, because the id may belong to another process by then.
    pub fn signal(&self, signal: Signal) -> io::Result<()> {
        if self.has_exited {
            return Err(self.error("is not running"));
        }
        Ok(kill_process(Pid::from_child(&self.child), signal)?)
    }

    /// Waits until the node passes its health check over plain HTTP.
    pub fn wait_until_healthy(&mut self, address: SocketAddr) -> BoxFuture<'_, io::Result<()>> {
        Box::pin(async move {
            let began = Instant::now();
            while began.elapsed() < WAIT_TIMEOUT {
                let response = timeout(HEALTH_CHECK_TIMEOUT, is_healthy(address)).await;
                self.check_running()?;
                if matches!(response, Ok(Ok(true))) {
                    return Ok(());
                }
                sleep(POLL_INTERVAL).await;
            }
            Err(self.error("did not become ready in time"))
        })
    }

    /// Waits for the process to exit by itself.
    pub fn wait_for_exit(&mut self) -> BoxFuture<'_, io::Result<ExitStatus>> {
        Box::pin(async move {
            let began = Instant::now();
            while began.elapsed() < WAIT_TIMEOUT {
                if let Some(status) = self.exit_status()? {
                    return Ok(status);
                }
                sleep(POLL_INTERVAL).await;
            }
            Err(self.error("did not exit in time"))
        })
    }

    /// Waits for a successful exit, and returns the unread standard output.
    pub fn wait_for_success(mut self) -> BoxFuture<'static, io::Result<String>> {
        Box::pin(async move {
            let status = self.wait_for_exit().await?;
            self.collect_output(status)
        })
    }

    /// Like [`wait_for_success`](Self::wait_for_success), after writing `input` and closing standard input.
    pub fn finish(mut self, input: &str) -> BoxFuture<'static, io::Result<String>> {
        self.write_input(input);
        self.close_input();
        self.wait_for_success()
    }

    /// Sends SIGTERM, and blocks until the process has exited successfully.
    pub fn terminate(mut self) -> io::Result<()> {
        self.signal(Signal::TERM)?;
        let began = Instant::now();
        while began.elapsed() < WAIT_TIMEOUT {
            if let Some(status) = self.exit_status()? {
                return self.collect_output(status).map(drop);
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        Err(self.error("did not exit in time"))
    }

    /// Sends SIGKILL, which also ends a paused process, and blocks until it has taken effect.
    pub fn kill(self) {
        drop(self);
    }

    /// Returns the last lines of the log.
    #[must_use]
    pub fn log_tail(&self) -> String {
        let log = self.log.as_ref().and_then(|log| fs::read_to_string(log).ok()).unwrap_or_default();
        let lines: Vec<_> = log.lines().collect();
        lines[lines.len().saturating_sub(QUOTED_LOG_LINES)..].join("\n")
    }

    fn collect_output(&mut self, status: ExitStatus) -> io::Result<String> {
        let output = std::iter::from_fn(|| self.read_line().ok()).collect();
        if status.success() { Ok(output) } else { Err(self.error(&format!("failed ({status})"))) }
    }

    fn error(&self, problem: &str) -> io::Error {
        let tail = self.log_tail();
        let separator = if tail.is_empty() { "" } else { "; its log ends with:\n" };
        io::Error::other(format!("{} {problem}{separator}{tail}", self.name))
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // Both fail only if the process has already exited.
        _ = self.child.kill();
        _ = self.child.wait();
    }
}

async fn is_healthy(address: SocketAddr) -> io::Result<bool> {
    let mut stream = TcpStream::connect(address).await?;
    let request = format!("GET /health HTTP/1.1\r\nhost: {address}\r\nconnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).await?;
    let mut status_line = [0; 12];
    stream.read_exact(&mut status_line).await?;
    Ok(status_line == *b"HTTP/1.1 204")
}
