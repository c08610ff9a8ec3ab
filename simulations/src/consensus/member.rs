//! A benchmark member: a process that hosts one Marquee replica and reads instructions from standard input.

use std::io::{BufRead, BufReader, Write as _};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, bail};
use bytes::Bytes;
use marquee_cluster::replica;
use marquee_launcher::ReservedPort;
use marquee_ledger::audit::audit;
use marquee_replication::testing::RecordingMachine;
use marquee_replication::transport::{
    Dispatcher, QuicOptions, QuicTransport, TrafficKind, Transport, call, serve_call,
};
use marquee_replication::trust::{ClusterAuthority, IdentityStore, NodeIdentity, Validity};
use marquee_replication::{Group, GroupId, GroupNetwork, GroupOptions, NodeId, Store, StoreOptions};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use super::measure::{Measurement, measure};
use super::{COMMAND_BYTES, Workload};
use crate::pipeline::{Pipeline, STADIUM_SEATS, Stadium, propose};

/// First argument that makes the program run as a member. Its `MemberConfig` follows as JSON.
pub const SUBCOMMAND: &str = "__member";

/// Default number of stadiums on sale: enough seats for every hold of a full-size run.
pub const DEFAULT_STADIUM_COUNT: u64 = 200;

const MEMBER_COUNT: u64 = 3;
/// Node id of the measuring process.
const CALLER_NODE_ID: u64 = 9;
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);

/// Startup configuration of a member.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct MemberConfig {
    node: u64,
    folder: PathBuf,
    addresses: Vec<SocketAddr>,
    work: Workload,
}

/// An instruction to a member, sent as one line of JSON. The response is also one line.
#[derive(Debug, Serialize, Deserialize)]
enum MemberRequest {
    /// Makes all three members voters and, for [`Workload::Hold`], puts `stadiums` stadiums on sale.
    Gather { stadiums: u64 },
    /// Returns the number of commands that this member acknowledged, and its last applied log index.
    Acknowledged,
    /// Waits until the log is applied up to `index`, and returns the number of commands that are stored.
    Stored { index: u64 },
    /// Measures callers that propose commands inside the member's own process.
    Run { callers: usize, seconds: u64 },
}

/// The measuring process's handle on three running members.
#[derive(Debug)]
pub struct BenchCluster {
    members: Vec<(Child, ChildStdin, BufReader<ChildStdout>)>,
    transport: Arc<QuicTransport>,
    _switch: Arc<Dispatcher>,
}

impl BenchCluster {
    /// Starts three members in an empty directory. Must be called within a runtime.
    ///
    /// # Errors
    /// Fails if a member does not start.
    pub fn start(folder: &Path, work: Workload) -> anyhow::Result<Self> {
        Self::start_with(folder, work, DEFAULT_STADIUM_COUNT)
    }

    /// Like [`Self::start`], with `stadiums` stadiums on sale.
    ///
    /// # Errors
    /// If a member fails to start.
    pub fn start_with(folder: &Path, work: Workload, stadiums: u64) -> anyhow::Result<Self> {
        let authority = ClusterAuthority::create("three", SystemTime::now())?;
        let issue = |node| {
            authority.issue(NodeId(node), Validity::starting_at(SystemTime::now(), Validity::NODE_LIFETIME))
        };
        let addresses = free_addresses(MEMBER_COUNT)?;
        let program = std::env::current_exe()?;
        let mut members = Vec::new();
        for node in 1..=MEMBER_COUNT {
            let folder = folder.join(node.to_string());
            std::fs::create_dir_all(&folder)?;
            std::fs::write(folder.join("node.pem"), issue(node)?.to_pem().as_bytes())?;
            let orders = MemberConfig { node, folder, addresses: addresses.clone(), work };
            let mut child = Command::new(&program)
                .args([SUBCOMMAND, &serde_json::to_string(&orders)?])
                .stdin(Stdio::piped())
                .stdout(Stdio::piped())
                .spawn()?;
            let input = child.stdin.take().context("the member has no standard input")?;
            let output = BufReader::new(child.stdout.take().context("the member has no standard output")?);
            members.push((child, input, output));
        }
        let switch = Dispatcher::new();
        let options = QuicOptions::new(([127, 0, 0, 1], 0).into());
        let transport =
            QuicTransport::bind(options, Arc::clone(&switch), IdentityStore::new(issue(CALLER_NODE_ID)?)?)?;
        for (node, address) in (1..).zip(addresses) {
            transport.set_address(NodeId(node), address);
        }
        let mut three = Self { members, transport, _switch: switch };
        for node in 0..three.members.len() {
            three.read_response::<()>(node)?;
        }
        three.send_request::<()>(0, &MemberRequest::Gather { stadiums })?;
        Ok(three)
    }

    /// Measures callers in the leader's own process.
    ///
    /// # Errors
    /// Fails if a command gets no response.
    pub fn measure_in_leader(&mut self, callers: usize, lasts: Duration) -> anyhow::Result<Measurement> {
        self.send_request(0, &MemberRequest::Run { callers, seconds: lasts.as_secs() })
    }

    /// Measures callers in this process, which send each command over QUIC.
    ///
    /// # Errors
    /// Fails if a command gets no response.
    pub async fn measure_over_quic(&self, callers: usize, lasts: Duration) -> anyhow::Result<Measurement> {
        let transport = Arc::clone(&self.transport);
        measure(callers, lasts, move |_caller| {
            let transport = Arc::clone(&transport);
            async move {
                let command = Bytes::from_static(&[7; COMMAND_BYTES]);
                let answer =
                    call(&*transport, NodeId(1), TrafficKind::Forward, command, RESPONSE_TIMEOUT).await?;
                anyhow::ensure!(!answer.is_empty(), "a command was rejected");
                Ok(())
            }
        })
        .await
    }

    /// Checks that every member stores exactly the acknowledged commands, and returns their number.
    ///
    /// # Errors
    /// If a member stores more or fewer, or its ledger fails the audit.
    pub fn audit(&mut self) -> anyhow::Result<u64> {
        let (acknowledged, index): (u64, u64) = self.send_request(0, &MemberRequest::Acknowledged)?;
        for member in 0..self.members.len() {
            let stored: u64 = self.send_request(member, &MemberRequest::Stored { index })?;
            anyhow::ensure!(
                stored == acknowledged,
                "{acknowledged} commands were acknowledged, but member {} stores {stored}",
                member + 1
            );
        }
        Ok(acknowledged)
    }

    /// Stops the members.
    ///
    /// # Errors
    /// Fails if a member exits unsuccessfully.
    pub fn stop(mut self) -> anyhow::Result<()> {
        for (mut child, input, _output) in self.members.drain(..) {
            drop(input);
            let status = child.wait()?;
            anyhow::ensure!(status.success(), "a member exited with {status}");
        }
        Ok(())
    }

    fn send_request<T: for<'de> Deserialize<'de>>(
        &mut self,
        member: usize,
        question: &MemberRequest,
    ) -> anyhow::Result<T> {
        let (_child, input, _output) = &mut self.members[member];
        writeln!(input, "{}", serde_json::to_string(question)?)?;
        self.read_response(member)
    }

    fn read_response<T: for<'de> Deserialize<'de>>(&mut self, member: usize) -> anyhow::Result<T> {
        let mut line = String::new();
        self.members[member].2.read_line(&mut line)?;
        serde_json::from_str(&line)
            .with_context(|| format!("unexpected response from member {}: {line:?}", member + 1))
    }
}

impl Drop for BenchCluster {
    fn drop(&mut self) {
        for (child, ..) in &mut self.members {
            // Ignore errors: the process may already have exited.
            let _killed = child.kill();
            let _status = child.wait();
        }
    }
}

pub(super) fn free_addresses(count: u64) -> anyhow::Result<Vec<SocketAddr>> {
    (0..count).map(|_| Ok(ReservedPort::find()?.keep())).collect()
}

/// Runs as a member until standard input is closed.
///
/// # Errors
/// Fails if the replica cannot start or a command gets no response.
pub fn run(orders: &str) -> anyhow::Result<()> {
    let orders: MemberConfig = serde_json::from_str(orders)?;
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    runtime.block_on(Replica::serve(orders))
}

/// The state machine that commands are proposed to.
#[derive(Clone)]
enum ProposalTarget {
    Records { group: Group<RecordingMachine>, next: Arc<AtomicU64> },
    Holds { home: replica::Replica, next: Arc<AtomicU64> },
}

impl ProposalTarget {
    async fn propose_one(&self) -> anyhow::Result<()> {
        match self {
            Self::Records { group, next } => {
                next.fetch_add(1, Ordering::Relaxed);
                group.propose(Bytes::from_static(&[7; COMMAND_BYTES])).await?;
            }
            Self::Holds { home, next } => {
                let nth = next.fetch_add(1, Ordering::Relaxed);
                let stadium = Stadium::nth(nth / u64::from(STADIUM_SEATS));
                // The remainder is below `STADIUM_SEATS`, so it fits.
                let seat = (nth % u64::from(STADIUM_SEATS)) as u32;
                propose(home, None, stadium.hold_chosen(seat)).await?;
            }
        }
        Ok(())
    }

    /// Number of commands proposed here. A command that is not acknowledged ends the run.
    fn proposed_count(&self) -> u64 {
        let (Self::Records { next, .. } | Self::Holds { next, .. }) = self;
        next.load(Ordering::Relaxed)
    }

    fn applied_index(&self) -> watch::Receiver<u64> {
        match self {
            Self::Records { group, .. } => group.watch_applied_index(),
            Self::Holds { home, .. } => home.group().watch_applied_index(),
        }
    }

    fn stored_count(&self) -> anyhow::Result<u64> {
        match self {
            Self::Records { group, .. } => RecordingMachine::count(&group.snapshot()?)
                .map_err(|error| anyhow::anyhow!(error.format_chain())),
            Self::Holds { home, .. } => {
                let report =
                    audit(&home.group().snapshot()?, &home.id().table_prefix(), &mut |_progress| {})?;
                anyhow::ensure!(report.is_clean(), "the ledger audit failed: {:?}", report.violations);
                Ok(report.holds)
            }
        }
    }

    async fn set_voters(&self) -> anyhow::Result<()> {
        let voters = (1..=MEMBER_COUNT).map(NodeId).collect();
        match self {
            Self::Records { group, .. } => group.set_members(voters, [].into()).await?,
            Self::Holds { home, .. } => home.group().set_members(voters, [].into()).await?,
        }
        Ok(())
    }
}

struct Replica {
    proposed: ProposalTarget,
    work: Workload,
}

impl Replica {
    async fn serve(orders: MemberConfig) -> anyhow::Result<()> {
        let MemberConfig { node, folder, addresses, work } = orders;
        let own = addresses.get(usize::try_from(node - 1)?).context("no socket address for this member")?;
        let identity = NodeIdentity::from_pem(&std::fs::read_to_string(folder.join("node.pem"))?)?;
        let switch = Dispatcher::new();
        let transport =
            QuicTransport::bind(QuicOptions::new(*own), Arc::clone(&switch), IdentityStore::new(identity)?)?;
        for (peer, address) in (1..).zip(&addresses).filter(|(peer, _address)| *peer != node) {
            transport.set_address(NodeId(peer), *address);
        }
        let network = GroupNetwork::new(Arc::clone(&transport) as _, &switch);
        let founds = node == 1;
        let store = Store::open(StoreOptions::new(&folder))?;
        let proposed = match work {
            Workload::Record => {
                let clock =
                    || SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as u64;
                let options = GroupOptions::new(GroupId(1), NodeId(node), Arc::new(clock));
                let group = match founds {
                    true => {
                        Group::open_or_create(&store, &network, options, RecordingMachine::default()).await?
                    }
                    false => Group::open(&store, &network, options, RecordingMachine::default()).await?,
                };
                ProposalTarget::Records { group, next: Arc::default() }
            }
            Workload::Hold => {
                let pipeline = Pipeline::with_store(store, NodeId(node), network, founds).await?;
                ProposalTarget::Holds { home: pipeline.replica(), next: Arc::default() }
            }
        };
        let answering = proposed.clone();
        switch.on_stream(TrafficKind::Forward, move |from, stream| {
            let proposed = answering.clone();
            tokio::spawn(async move {
                let answered =
                    serve_call(stream, from, async |_command| match proposed.propose_one().await {
                        Ok(()) => Bytes::from_static(&[1]),
                        Err(_refused) => Bytes::new(),
                    });
                // Ignore errors: the caller may have disconnected.
                let _ = answered.await;
            });
        });
        Self { proposed, work }.handle_requests().await
    }

    /// Executes instructions until standard input is closed.
    async fn handle_requests(self) -> anyhow::Result<()> {
        let mut out = std::io::stdout();
        writeln!(out, "null")?;
        let (lines, mut questions) = tokio::sync::mpsc::channel(1);
        // Reading standard input blocks, so it needs its own thread.
        std::thread::spawn(move || {
            for line in std::io::stdin().lines().map_while(Result::ok) {
                if lines.blocking_send(line).is_err() {
                    return;
                }
            }
        });
        while let Some(line) = questions.recv().await {
            let answer = match serde_json::from_str(&line)? {
                MemberRequest::Gather { stadiums } => {
                    self.proposed.set_voters().await?;
                    if self.work == Workload::Hold {
                        self.put_on_sale(stadiums).await?;
                    }
                    serde_json::Value::Null
                }
                MemberRequest::Acknowledged => serde_json::to_value((
                    self.proposed.proposed_count(),
                    *self.proposed.applied_index().borrow(),
                ))?,
                MemberRequest::Stored { index } => {
                    let mut applied = self.proposed.applied_index();
                    tokio::time::timeout(RESPONSE_TIMEOUT, applied.wait_for(|applied| *applied >= index))
                        .await??;
                    self.proposed.stored_count()?.into()
                }
                MemberRequest::Run { callers, seconds } => {
                    let proposed = self.proposed.clone();
                    let asked = move |_caller| {
                        let proposed = proposed.clone();
                        async move { proposed.propose_one().await }
                    };
                    serde_json::to_value(measure(callers, Duration::from_secs(seconds), asked).await?)?
                }
            };
            writeln!(out, "{answer}")?;
        }
        Ok(())
    }

    async fn put_on_sale(&self, stadiums: u64) -> anyhow::Result<()> {
        let ProposalTarget::Holds { home, .. } = &self.proposed else { bail!("this workload has no ledger") };
        for nth in 0..stadiums {
            Stadium::open(home, nth).await?;
        }
        Ok(())
    }
}
