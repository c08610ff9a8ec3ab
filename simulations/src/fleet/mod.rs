//! A cluster of real processes on this machine. Each node has its own directory and IP address and, if the
//! system allows it, its own network namespace with links that can be cut.
//!
//! [`Fleet::start`] sets up the cluster as an operator would, with the commands `cluster init`,
//! `account create`, `serve` and `cluster join`, and the admin API for join tokens. Nodes can then be
//! [killed](Fleet::kill), [paused](Fleet::pause), partitioned and restarted, while [buyers](buyer) purchase
//! through the other nodes and record the responses.

pub mod archive_cost;
mod browser;
pub mod buyer;
pub mod failover;
mod network;
pub mod office;
mod settings;
pub mod venue_moves;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use marquee_launcher::Process;
use serde_json::{Value, json};

pub(crate) use self::network::FleetNetwork;
use crate::load::session::Session;
use crate::node::Login;

/// Timeout for every wait.
const WAIT_TIMEOUT: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
const PASSWORD: &str = "correct horse battery";
const OPERATOR_EMAIL: &str = "operator@fleet.example";
const ORGANIZER_EMAIL: &str = "organizer@fleet.example";

/// The command that runs `marquee`: an executable and leading arguments.
#[derive(Debug, Clone)]
pub struct Executable {
    /// Path of the executable.
    pub file: PathBuf,
    /// Arguments placed before those of `marquee`.
    pub before: Vec<OsString>,
}

impl Executable {
    /// Returns the current executable, which must handle [`SUBCOMMAND`](crate::node::SUBCOMMAND) as `simulate`
    /// does.
    ///
    /// # Errors
    /// Fails if the executable's path cannot be determined.
    pub fn current() -> anyhow::Result<Self> {
        let file = std::env::current_exe().context("cannot find the current executable")?;
        Ok(Self { file, before: vec![crate::node::SUBCOMMAND.into()] })
    }
}

/// A running cluster. Its processes are killed on drop.
#[derive(Debug)]
pub struct Fleet {
    program: Executable,
    folder: PathBuf,
    members: BTreeMap<u8, Process>,
    _gateway: Process,
    /// Dropped last, so that no other fleet takes the subnet while these processes still listen on it.
    ground: FleetNetwork,
}

/// A group's leader and replication status.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GroupView {
    /// Member number of the leader.
    pub home: Option<u8>,
    /// Number of voters.
    pub voters: usize,
    /// Number of entries by which the slowest replica lags.
    pub lag_max: u64,
}

impl Fleet {
    /// Starts a cluster of `nodes` nodes in an empty directory.
    ///
    /// # Errors
    /// Fails if a node does not become ready. The error includes the end of its log.
    pub async fn start(program: Executable, nodes: u8, folder: &Path) -> anyhow::Result<Self> {
        let ground = FleetNetwork::choose()?;
        let folder = folder.to_owned();
        let gateway = Process::gateway(&mut program.command(), settings::gateway_address(&ground), &folder)?;
        let mut fleet = Self { program, folder, members: BTreeMap::new(), _gateway: gateway, ground };
        fleet.init_cluster().await?;
        for member in 2..=nodes {
            fleet.join(member).await?;
        }
        fleet.wait_until_replicated(nodes.into()).await?;
        Ok(fleet)
    }

    /// Returns the fleet's network.
    #[must_use]
    pub const fn network(&self) -> &FleetNetwork {
        &self.ground
    }

    /// Returns a member's HTTP socket address.
    #[must_use]
    pub fn address(&self, member: u8) -> SocketAddr {
        settings::http_address(&self.ground, member)
    }

    /// Returns the socket address at which a member serves `/metrics` and `/readyz`.
    #[must_use]
    pub fn monitor_address(&self, member: u8) -> SocketAddr {
        settings::monitor_address(&self.ground, member)
    }

    /// Returns the numbers of the running members.
    pub fn running(&self) -> impl Iterator<Item = u8> {
        self.members.keys().copied()
    }

    /// Returns a member's data directory.
    #[must_use]
    pub fn data_dir(&self, member: u8) -> PathBuf {
        settings::member_data_dir(&self.folder, member)
    }

    async fn init_cluster(&mut self) -> anyhow::Result<()> {
        let file = settings::write(&self.ground, &self.folder, 1, false, "")?;
        self.run(1, &["cluster", "init", "--name", "fleet", "--config", &file], "").await?;
        for (email, role) in [(OPERATOR_EMAIL, "operator"), (ORGANIZER_EMAIL, "organizer")] {
            let make =
                ["account", "create", "--config", &file, "--email", email, "--name", role, "--role", role];
            let make = [&make[..], &["--password-stdin"]].concat();
            self.run(1, &make, PASSWORD).await?;
        }
        self.restart(1).await
    }

    /// Joins a new member through member 1 and starts it. Its data directory must be empty.
    pub async fn join(&mut self, member: u8) -> anyhow::Result<()> {
        self.join_with_token(member, &json!({"lifetime_seconds": 600})).await
    }

    /// Like `join`, for a confined box office: it gets none of the cluster's secret keys, and its group has
    /// no automatic failover.
    pub async fn join_box_office(&mut self, member: u8) -> anyhow::Result<()> {
        self.join_with_token(member, &json!({"lifetime_seconds": 600, "box_office": true})).await
    }

    /// Joins a member with a token created from `form`.
    async fn join_with_token(&mut self, member: u8, form: &Value) -> anyhow::Result<()> {
        let file = settings::write(&self.ground, &self.folder, member, form["box_office"] == true, "")?;
        let mut operator = self.sign_in(1, OPERATOR_EMAIL).await?;
        let made: Value = operator.create("/v1/cluster/tokens", form).await?;
        let token = made["token"].as_str().context("the response has no join token")?;
        let at = settings::quic_address(&self.ground, 1).to_string();
        let join = ["cluster", "join", &at, "--token", token, "--config", &file];
        self.run(member, &join, "").await?;
        self.restart(member).await
    }

    /// Rewrites a member's settings with the given lines under `[cluster.selling]`. They take effect at its
    /// next start.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn write_selling_settings(&self, member: u8, selling: &str) -> anyhow::Result<()> {
        settings::write(&self.ground, &self.folder, member, false, selling)?;
        Ok(())
    }

    /// Runs a `marquee` command to completion at the IP address of a stopped member.
    ///
    /// # Errors
    /// Fails if the command fails. The error includes the end of the member's log.
    pub async fn run(&self, member: u8, arguments: &[&str], input: &str) -> anyhow::Result<()> {
        ensure!(
            !self.members.contains_key(&member),
            "member {member} is running, so its IP address is in use"
        );
        let finished = self.spawn(member, &self.program, arguments)?.finish(input).await;
        finished.map(drop).with_context(|| format!("marquee {}", arguments.join(" ")))
    }

    /// Starts a `marquee` command at a member's IP address.
    fn spawn(&self, member: u8, program: &Executable, arguments: &[&str]) -> anyhow::Result<Process> {
        let mut command = self.ground.deferred_command();
        command.arg(&program.file).args(&program.before).args(arguments);
        let log = self.folder.join(format!("{member}.log"));
        let mut process = Process::spawn(&format!("member {member}"), &mut command, Some(&log))?;
        self.ground.connect(member, process.pid())?;
        process.write_input("go\n");
        Ok(process)
    }

    fn process(&self, member: u8) -> anyhow::Result<&Process> {
        self.members.get(&member).context("the member is not running")
    }

    fn take_process(&mut self, member: u8) -> anyhow::Result<Process> {
        self.members.remove(&member).context("the member is not running")
    }

    /// Starts a stopped member and waits until it responds.
    ///
    /// # Errors
    /// Fails if it does not become ready.
    pub async fn restart(&mut self, member: u8) -> anyhow::Result<()> {
        self.start_member(member)?;
        self.wait_until_ready(member).await
    }

    /// Starts a stopped member without waiting for it.
    ///
    /// # Errors
    /// Fails if the process cannot be started.
    pub fn start_member(&mut self, member: u8) -> anyhow::Result<()> {
        self.start_member_as(member, &self.program.clone())
    }

    fn start_member_as(&mut self, member: u8, program: &Executable) -> anyhow::Result<()> {
        let running =
            self.spawn(member, program, &["serve", "--stop-with-input", "--config", &self.settings(member)])?;
        self.members.insert(member, running);
        Ok(())
    }

    /// Waits until a member responds.
    ///
    /// # Errors
    /// Fails if it times out or exits. The error includes the end of its log.
    pub async fn wait_until_ready(&mut self, member: u8) -> anyhow::Result<()> {
        let address = self.address(member);
        let running = self.members.get_mut(&member).context("the member is not running")?;
        Ok(running.wait_until_healthy(address).await?)
    }

    /// Kills a member with SIGKILL.
    ///
    /// # Errors
    /// Fails if the member is not running.
    pub fn kill(&mut self, member: u8) -> anyhow::Result<()> {
        self.take_process(member).map(Process::kill)
    }

    /// Waits for a member to exit with an error by itself, and returns the end of its log.
    ///
    /// # Errors
    /// Fails if it keeps running or exits successfully.
    pub async fn wait_for_failure(&mut self, member: u8) -> anyhow::Result<String> {
        let mut process = self.take_process(member)?;
        ensure!(!process.wait_for_exit().await?.success(), "member {member} was expected to fail");
        Ok(process.log_tail())
    }

    /// Returns the path of a member's settings file.
    #[must_use]
    pub fn settings(&self, member: u8) -> String {
        settings::file_path(&self.folder, member).display().to_string()
    }

    /// Shuts a member down gracefully.
    ///
    /// # Errors
    /// Fails if it exits unsuccessfully.
    pub async fn stop(&mut self, member: u8) -> anyhow::Result<()> {
        Ok(self.take_process(member)?.finish("").await.map(drop)?)
    }

    /// Suspends a member with SIGSTOP.
    ///
    /// # Errors
    /// Fails if the member is not running.
    pub fn pause(&self, member: u8) -> anyhow::Result<()> {
        Ok(self.process(member)?.signal(rustix::process::Signal::STOP)?)
    }

    /// Resumes a member with SIGCONT.
    ///
    /// # Errors
    /// Fails if the member is not running.
    pub fn resume(&self, member: u8) -> anyhow::Result<()> {
        Ok(self.process(member)?.signal(rustix::process::Signal::CONT)?)
    }

    /// Drops all packets from one member to another.
    ///
    /// # Errors
    /// Fails if the [network](FleetNetwork) does not use namespaces.
    pub(crate) fn cut_link(&self, from: u8, to: u8) -> anyhow::Result<()> {
        self.ground.cut_link(from, self.process(to)?.pid())
    }

    /// Partitions a member from all other members in both directions. Clients can still reach it.
    ///
    /// # Errors
    /// Fails if the [network](FleetNetwork) does not use namespaces.
    pub(crate) fn isolate(&self, member: u8) -> anyhow::Result<()> {
        for other in self.running().filter(|other| *other != member) {
            self.cut_link(member, other)?;
            self.cut_link(other, member)?;
        }
        Ok(())
    }

    /// Restores all links.
    ///
    /// # Errors
    /// Fails if the firewall rules cannot be removed.
    pub(crate) fn heal(&self) -> anyhow::Result<()> {
        self.members.values().try_for_each(|member| self.ground.heal(member.pid()))
    }

    /// Signs in as the organizer through a member.
    ///
    /// # Errors
    /// Fails if signing in does not succeed in time.
    pub async fn organizer(&self, member: u8) -> anyhow::Result<Session> {
        self.sign_in(member, ORGANIZER_EMAIL).await
    }

    /// Signs in as the operator through a member.
    ///
    /// # Errors
    /// Fails if signing in does not succeed in time.
    pub async fn operator(&self, member: u8) -> anyhow::Result<Session> {
        self.sign_in(member, OPERATOR_EMAIL).await
    }

    async fn sign_in(&self, member: u8, email: &str) -> anyhow::Result<Session> {
        let login = Login { role: String::new(), email: email.to_owned(), password: PASSWORD.to_owned() };
        let address = self.address(member);
        // Retry, because signing in fails while the account's group has no leader.
        poll_until("signing in", async || Session::open(address, &login).await.ok()).await
    }

    /// Returns the status of all groups as a member reports it.
    ///
    /// # Errors
    /// Fails if the member does not respond.
    pub async fn groups(&self, member: u8) -> anyhow::Result<BTreeMap<String, GroupView>> {
        Self::read_groups(&mut self.operator(member).await?).await
    }

    async fn read_groups(operator: &mut Session) -> anyhow::Result<BTreeMap<String, GroupView>> {
        let cluster: Value = operator.call("GET", "/v1/cluster", None).await?;
        let groups = cluster["groups"].as_array().context("the cluster status lists no groups")?;
        let number = |node: &Value| node.as_str()?.strip_prefix('n')?.parse().ok();
        let view = |group: &Value| {
            let replicas = group["replicas"].as_array().map(Vec::as_slice).unwrap_or_default();
            let voters = replicas.iter().filter(|replica| replica["role"] == "voter").count();
            let lags = replicas.iter().filter_map(|replica| replica["lag"].as_u64());
            let lag_max = lags.max().unwrap_or_default();
            GroupView { home: number(&group["home"]), voters, lag_max }
        };
        Ok(groups
            .iter()
            .map(|group| (group["id"].as_str().unwrap_or_default().to_owned(), view(group)))
            .collect())
    }

    /// Returns the id of the group that owns a venue.
    ///
    /// # Errors
    /// Fails if the member does not respond or does not know the venue.
    pub async fn group_of(&self, member: u8, venue: &str) -> anyhow::Result<String> {
        let mut operator = self.sign_in(member, OPERATOR_EMAIL).await?;
        let cluster: Value = operator.call("GET", "/v1/cluster?venues=100000", None).await?;
        let venues = cluster["venues"].as_array().context("the cluster status lists no venues")?;
        let known = venues
            .iter()
            .find(|known| known["id"] == venue)
            .context("the cluster status does not list the venue")?;
        Ok(known["group"].as_str().context("the venue has no group")?.to_owned())
    }

    /// Waits until every group has a leader, `voters` voters and no lagging replica.
    ///
    /// # Errors
    /// Fails on timeout.
    pub async fn wait_until_replicated(&self, voters: usize) -> anyhow::Result<()> {
        let member = self.running().next().context("no node is running")?;
        let mut operator = self.operator(member).await?;
        let is_whole = async || {
            let groups = Self::read_groups(&mut operator).await.ok()?;
            let is_so = |view: &GroupView| view.home.is_some() && view.voters == voters && view.lag_max <= 64;
            (groups.len() >= voters && groups.values().all(is_so)).then_some(())
        };
        poll_until("full replication of all groups", is_whole).await
    }

    /// Waits until member `home` leads a group.
    ///
    /// # Errors
    /// Fails on timeout.
    pub async fn wait_for_leader(&self, group: &str, home: u8) -> anyhow::Result<()> {
        let mut operator = self.operator(home).await?;
        let is_home = async || {
            let groups = Self::read_groups(&mut operator).await.ok()?;
            (groups.get(group)?.home == Some(home)).then_some(())
        };
        poll_until("the expected group leader", is_home).await
    }

    /// Waits until the catalog of every running member has the performance.
    async fn wait_for_performance(&self, performance: &str) -> anyhow::Result<()> {
        let path = format!("/v1/performances/{performance}");
        for member in self.running() {
            let mut guest = office::client::Client::new(self.address(member));
            poll_until("the performance in every catalog", async || guest.get(&path).await.ok()).await?;
        }
        Ok(())
    }

    /// Shuts all nodes down gracefully.
    ///
    /// # Errors
    /// Fails if a node exits unsuccessfully.
    pub async fn stop_all(&mut self) -> anyhow::Result<()> {
        for member in self.running().collect::<Vec<_>>() {
            self.stop(member).await?;
        }
        Ok(())
    }

    /// Runs `marquee ledger verify` on a stopped member and returns its report.
    ///
    /// # Errors
    /// Fails if verification fails.
    pub fn verify(&self, member: u8) -> anyhow::Result<Value> {
        let file = settings::file_path(&self.folder, member);
        let output =
            self.program.command().args(["ledger", "verify", "--json", "--config"]).arg(file).output()?;
        let text = String::from_utf8_lossy(&output.stdout);
        ensure!(
            output.status.success(),
            "member {member}: {text}{}",
            String::from_utf8_lossy(&output.stderr)
        );
        Ok(serde_json::from_str(&text)?)
    }
}

impl Executable {
    pub(crate) fn command(&self) -> std::process::Command {
        let mut command = std::process::Command::new(&self.file);
        command.args(&self.before).stdin(std::process::Stdio::null());
        command
    }
}

/// Polls `look` until it returns a value.
///
/// # Errors
/// Fails on timeout.
pub async fn poll_until<T>(what: &str, mut look: impl AsyncFnMut() -> Option<T>) -> anyhow::Result<T> {
    let seen = async {
        loop {
            if let Some(seen) = look().await {
                return seen;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    let waited = tokio::time::timeout(WAIT_TIMEOUT, seen).await;
    waited.with_context(|| format!("timed out waiting for {what} after {} s", WAIT_TIMEOUT.as_secs()))
}
