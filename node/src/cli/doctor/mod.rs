//! `marquee doctor`: checks a running or stopped node and its environment.
//!
//! No check opens a database or takes a lock, and none writes anything except an unlinked scratch file. Each
//! check runs on its own thread, because a system call on a dead disk or network mount cannot be cancelled.
//! A check that misses the deadline is reported as failed, and its thread ends with the process.

mod backups;
mod certificates;
mod files;
mod host;
mod peers;
mod report;
mod services;
mod setup_page;
mod storage;
mod systemd;
mod venue_dns;

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::mpsc::{self, Receiver};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use clap::Args;
use marquee_config::Settings;
use marquee_server::control;
use marquee_server::diagnostics::Diagnostics;

use self::report::{Finding, Report, Status};
pub use self::setup_page::run_setup_check;
use self::systemd::Unit;
use super::cluster::printed_commands::ConnectionOptions;
use super::{CliError, load_settings, logging, output};

/// Time limit for the whole command.
const TOTAL_TIMEOUT: Duration = Duration::from_secs(9);
/// Time limit for a response from the node, the gateway or an SMTP server.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);
/// Together with [`RESPONSE_TIMEOUT`], this must stay below [`TOTAL_TIMEOUT`].
const QUICK_RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

/// A check's name, which is stable in the JSON output, and its function.
type Check = (&'static str, fn(&Target) -> Vec<Finding>);

const FILES_CHECK: Check = ("files", files::check_files);
const ALL_CHECKS: [Check; 16] = [
    ("node", check_node),
    FILES_CHECK,
    ("permissions", files::check_permissions),
    ("data", storage::check_data),
    ("disk", storage::check_disk),
    ("fsync", storage::check_fsync),
    ("ports", host::check_ports),
    ("clock", host::check_clock),
    ("file-limit", host::check_file_limit),
    ("certificates", certificates::check_certificates),
    ("peers", peers::check_peers),
    ("dns", venue_dns::check_host_name),
    ("gateway", services::check_gateway),
    ("mail", services::check_mail),
    ("archive", services::check_archive),
    ("backup", backups::check_backups),
];

#[derive(Debug, Args)]
pub(super) struct DoctorArgs {
    /// The node's configuration file.
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// Print the results as JSON.
    #[arg(long)]
    json: bool,
}

/// The node under examination.
struct Target {
    config: PathBuf,
    settings: Settings,
    process: OnceLock<Process>,
    unit: OnceLock<Option<Unit>>,
}

/// The state of the node's process, according to its control socket.
enum Process {
    Stopped,
    Running(Diagnostics),
    /// The node cannot be queried. The finding says why.
    Unknown(Finding),
}

impl Target {
    fn new(config: &Path, settings: Settings) -> Arc<Self> {
        Arc::new(Self {
            config: config.to_owned(),
            settings,
            process: OnceLock::new(),
            unit: OnceLock::new(),
        })
    }

    fn data_dir(&self) -> &Path {
        &self.settings.storage.data_dir
    }

    /// Queries the node on first use.
    fn process(&self) -> &Process {
        self.process.get_or_init(|| query_node(self.data_dir()))
    }

    /// Queries systemd on first use.
    fn unit(&self) -> Option<&Unit> {
        self.unit.get_or_init(|| Unit::load(&self.config)).as_ref()
    }

    fn running(&self) -> Option<&Diagnostics> {
        if let Process::Running(diagnostics) = self.process() { Some(diagnostics) } else { None }
    }

    /// Like [`Self::running`], for a check that needs time for its own request. Gives up early if the node hangs.
    fn running_if_responsive(&self) -> Option<&Diagnostics> {
        let deadline = Instant::now() + QUICK_RESPONSE_TIMEOUT;
        // The `node` check sends the query.
        while self.process.get().is_none() && Instant::now() < deadline {
            std::thread::sleep(Duration::from_millis(10));
        }
        self.process.get().and_then(|_process| self.running())
    }
}

pub(super) fn run(arguments: &DoctorArgs) -> Result<ExitCode, CliError> {
    let deadline = Instant::now() + TOTAL_TIMEOUT;
    let file = arguments.config.clone();
    let settings = wait_until(deadline, &spawn(move || load_settings(&file)))
        .ok_or_else(|| CliError::usage(format!("timed out reading {}", arguments.config.display())))??;
    logging::start(&settings.logging)?;
    let report = run_checks(&Target::new(&arguments.config, settings), &ALL_CHECKS, deadline);
    if arguments.json {
        output::json(&report);
    } else {
        output::text(&ConnectionOptions::local(&arguments.config).complete(&report.render()));
    }
    Ok(if report.passed { ExitCode::SUCCESS } else { ExitCode::from(3) })
}

/// Prints a warning to standard error for each configured file or secret that is unusable.
pub(super) fn warn_about_files(config: &Path, settings: Settings) {
    let report = run_checks(&Target::new(config, settings), &[FILES_CHECK], Instant::now() + TOTAL_TIMEOUT);
    for Finding { detail, fix, .. } in report.checks.iter().map(|row| &row.finding) {
        if let Some(fix) = fix {
            output::notice(&format!("warning: {detail}\n  fix: {fix}"));
        }
    }
}

fn run_checks(target: &Arc<Target>, checks: &[Check], deadline: Instant) -> Report {
    let mut started = Vec::new();
    for &(name, check) in checks {
        let target = Arc::clone(target);
        started.push((name, spawn(move || check(&target))));
    }
    let unfinished = || {
        let fix = "look for a stalled disk or network mount in the kernel log (`dmesg`)";
        vec![Finding::failed("the check did not finish", fix)]
    };
    let mut report = Report::new();
    for (name, findings) in started {
        report.add(name, wait_until(deadline, &findings).unwrap_or_else(unfinished));
    }
    report
}

fn spawn<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Receiver<T> {
    let (sender, receiver) = mpsc::channel();
    // The receiver is gone if the deadline has passed.
    std::thread::spawn(move || _ = sender.send(work()));
    receiver
}

fn wait_until<T>(deadline: Instant, result: &Receiver<T>) -> Option<T> {
    result.recv_timeout(deadline.saturating_duration_since(Instant::now())).ok()
}

/// Runs a request on its own runtime, for at most [`RESPONSE_TIMEOUT`].
fn request<T>(future: impl Future<Output = T>) -> Result<T, String> {
    request_within(RESPONSE_TIMEOUT, future)
}

fn request_within<T>(limit: Duration, future: impl Future<Output = T>) -> Result<T, String> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| error.to_string())?;
    let result = runtime.block_on(async { tokio::time::timeout(limit, future).await });
    // Dropping the runtime would wait for a stalled DNS lookup.
    runtime.shutdown_background();
    result.map_err(|_elapsed| format!("no response within {} seconds", limit.as_secs()))
}

fn query_node(data_dir: &Path) -> Process {
    // `send_request` treats an inaccessible socket as a stopped node.
    let directory = std::fs::read_dir(data_dir.join(control::SOCKET_DIR));
    if directory.is_err_and(|error| error.kind() == ErrorKind::PermissionDenied) {
        let detail = "cannot tell whether the node is running: no permission to open its control socket";
        return Process::Unknown(Finding::failed(detail, files::RUN_AS_NODE_USER));
    }
    let mut body = Vec::new();
    let response = request(control::send_request(data_dir, control::DIAGNOSTICS_ROUTE, |bytes| {
        body.extend_from_slice(bytes);
        Ok::<(), std::io::Error>(())
    }));
    match response {
        Ok(Ok(None)) => Process::Stopped,
        Ok(response) => match response.ok().and_then(|_sent| serde_json::from_slice(&body).ok()) {
            Some(diagnostics) => Process::Running(diagnostics),
            None => Process::Unknown(Finding::warning(
                "the node is running but sent no diagnostics; it is stopping, or is an older version",
                "restart the node with this version, then run this command again",
            )),
        },
        Err(reason) => Process::Unknown(Finding::failed(
            format!("the node is running but does not respond: {reason}"),
            "check whether its process is suspended or overloaded, read its log, and restart it",
        )),
    }
}

fn check_node(target: &Target) -> Vec<Finding> {
    let mut findings = vec![match target.process() {
        Process::Stopped => Finding::ok("stopped"),
        Process::Running(node) => Finding::ok(format!("running version {}", node.version)),
        Process::Unknown(finding) => finding.clone(),
    }];
    let settings = &target.settings;
    if let Some((domain, url)) =
        settings.cluster.accounts.cookie_domain.as_ref().zip(settings.http.public_url.as_ref())
        && domain.contains_host(url.host())
        && super::serve::is_box_office(settings)
    {
        findings.push(Finding::warning(
            format!(
                "browsers send the shop's cookies to this box office, because its host is within {domain}"
            ),
            "give it a host name outside cluster.accounts.cookie_domain",
        ));
    }
    findings
}

/// Returns the status for an unreachable peer or service. A box office is designed to sell offline.
fn unreachable_status(settings: &Settings) -> Status {
    if super::serve::is_box_office(settings) { Status::Warning } else { Status::Failed }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_check_that_hangs_fails_at_the_deadline() {
        fn hang(_target: &Target) -> Vec<Finding> {
            loop {
                std::thread::park();
            }
        }
        let target = Target::new(Path::new("node.toml"), Settings::default());
        let report = run_checks(&target, &[("disk", hang)], Instant::now() + Duration::from_millis(10));
        assert!(!report.passed);
        assert!(report.render().contains("did not finish"));
    }
}
