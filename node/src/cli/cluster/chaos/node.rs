//! One node of the drill: its ports, its files and its process.

use std::fs;
use std::net::SocketAddr;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use marquee_launcher::{Process, ReservedPort};
use parking_lot::Mutex;
use rustix::process::Signal;
use tokio::time::Instant;

use super::host::{self, Tmpfs};
use crate::cli::CliError;

/// Timeout for the cluster to recover.
pub(super) const RECOVERY_TIMEOUT: Duration = Duration::from_secs(120);
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The requests that a node is expected to serve.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Service {
    Nothing,
    /// The node runs, but a fault may keep it from reaching the leader.
    Reads,
    Everything,
}

/// The view of a node that the workload shares with the fault injector.
pub(super) struct Endpoint {
    /// The HTTP port over TCP, and the cluster port over UDP.
    pub(super) address: SocketAddr,
    pub(super) monitor: SocketAddr,
    /// The expected service, and when it last changed.
    service: Mutex<(Service, Instant)>,
}

impl Endpoint {
    pub(super) fn set_service(&self, service: Service) {
        *self.service.lock() = (service, Instant::now());
    }

    /// Returns whether the node has been expected to provide `service` from `since` until now.
    pub(super) fn has_provided(&self, service: Service, since: Instant) -> bool {
        let (current, changed) = *self.service.lock();
        current >= service && changed <= since
    }
}

/// A node. Dropping it kills its process.
pub(super) struct DrillNode {
    pub(super) endpoint: Arc<Endpoint>,
    pub(super) binary: PathBuf,
    /// How far the node's clock is ahead from its next start on.
    pub(super) clock_skew_hours: u8,
    pub(super) disk: Option<Tmpfs>,
    name: String,
    config: PathBuf,
    log: PathBuf,
    process: Option<Process>,
}

/// Returns the name of the node with this index, which is also its id in the cluster.
pub(super) fn node_name(index: usize) -> String {
    format!("n{}", index + 1)
}

impl DrillNode {
    /// Writes the node's configuration, which ends with `shared_settings`. Uses only settings that the last release
    /// knows.
    pub(super) fn create(
        index: usize,
        binary: &Path,
        directory: &Path,
        shared_settings: &str,
        has_tmpfs: bool,
    ) -> Result<Self, CliError> {
        let name = node_name(index);
        let address = ReservedPort::find()?.keep();
        let monitor = ReservedPort::find()?.keep();
        let data = directory.join(&name);
        let config = data.with_extension("toml");
        let log = data.with_extension("log");
        let data_dir = serde_json::to_string(&data)?;
        let settings = format!(
            "node.name = \"{name}\"\nnode.zone = \"{name}\"\nhttp.listen = \"{address}\"\nhttp.monitor = \"{monitor}\"\n\
             network.listen = \"{address}\"\nstorage.data_dir = {data_dir}\n{shared_settings}\n"
        );
        fs::write(&config, settings)?;
        fs::create_dir(&data)?;
        let disk = if has_tmpfs { Some(Tmpfs::mount(data)?) } else { None };
        let service = Mutex::new((Service::Nothing, Instant::now()));
        let endpoint = Arc::new(Endpoint { address, monitor, service });
        let binary = binary.to_path_buf();
        Ok(Self { endpoint, binary, clock_skew_hours: 0, disk, name, config, log, process: None })
    }

    /// Builds a command for this node. It has its own process group, so that Ctrl-C reaches only the drill, and no
    /// environment, which could name a real node or its credentials.
    fn command(&self) -> Command {
        let mut command = Command::new(&self.binary);
        command.env_clear().process_group(0);
        command
    }

    /// Runs a command on the stopped node, and returns its standard output.
    pub(super) async fn run(&self, arguments: &[&str], input: &str) -> Result<String, CliError> {
        let name = format!("`{}` on {}", arguments[..2].join(" "), self.label());
        let mut command = self.command();
        command.args(arguments).arg("--config").arg(&self.config);
        Ok(Process::spawn(&name, &mut command, Some(&self.log))?.finish(input).await?)
    }

    /// Starts the node, and waits until it responds.
    pub(super) async fn start(&mut self) -> Result<(), CliError> {
        let mut command = self.command();
        if self.clock_skew_hours > 0 {
            host::skew_clock(&mut command, self.clock_skew_hours)?;
        }
        let process = Process::serve(&self.label(), &mut command, &self.config, Some(&self.log))?;
        Ok(self.process.insert(process).wait_until_healthy(self.endpoint.address).await?)
    }

    pub(super) fn process(&mut self) -> Result<&mut Process, CliError> {
        let stopped = self.error("is not running");
        self.process.as_mut().ok_or(stopped)
    }

    pub(super) fn signal(&mut self, signal: Signal) -> Result<(), CliError> {
        self.process()?.check_running()?;
        Ok(self.process()?.signal(signal)?)
    }

    /// Sends SIGTERM, as a service manager does, and waits for the node to exit successfully.
    pub(super) async fn stop(&mut self) -> Result<(), CliError> {
        self.endpoint.set_service(Service::Nothing);
        self.signal(Signal::TERM)?;
        self.wait_for_clean_exit().await
    }

    pub(super) async fn wait_for_clean_exit(&mut self) -> Result<(), CliError> {
        self.process.take().ok_or_else(|| self.error("is not running"))?.wait_for_success().await?;
        Ok(())
    }

    pub(super) fn kill(&mut self) {
        self.endpoint.set_service(Service::Nothing);
        if let Some(process) = self.process.take() {
            if self.clock_skew_hours > 0 {
                host::remove_libfaketime_files(process.pid());
            }
            process.kill();
        }
    }

    pub(super) fn error(&self, problem: &str) -> CliError {
        CliError::new(format!("{} {problem}", self.label()))
    }

    fn label(&self) -> String {
        format!("node {} ({})", self.name, self.binary.display())
    }
}

impl Drop for DrillNode {
    fn drop(&mut self) {
        self.kill();
    }
}
