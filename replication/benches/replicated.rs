//! Benchmarks three nodes in one process: commands per second, and failover time after the leader dies.
//!
//! Run with `cargo bench -p marquee-replication --bench replicated`. The nodes and the callers share the
//! machine's CPUs and disk.

#![allow(missing_docs, clippy::unwrap_used, clippy::print_stdout, reason = "a benchmark")]

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use marquee_replication::testing::RecordingMachine;
use marquee_replication::transport::{Dispatcher, MemoryNetwork, MemoryTransport};
use marquee_replication::{
    Group, GroupId, GroupNetwork, GroupOptions, NodeId, ProposeError, Store, StoreOptions,
};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const SAMPLE_COMMAND: &[u8] = &[7; 64];
const FAILOVER_ROUNDS: u64 = 20;

struct BenchNode {
    id: NodeId,
    store: Store,
    group: Group<RecordingMachine>,
    _transport: Arc<MemoryTransport>,
    _switch: Arc<Dispatcher>,
}

struct Cluster {
    links: MemoryNetwork,
    folder: PathBuf,
    nodes: Vec<BenchNode>,
}

impl Cluster {
    async fn start_three_nodes() -> Self {
        let target = std::env::var_os("CARGO_TARGET_DIR").map_or_else(|| "target".into(), PathBuf::from);
        let folder = target.join("bench-replicated").join(std::process::id().to_string());
        let mut cluster = Self { links: MemoryNetwork::new(), folder, nodes: Vec::new() };
        for id in 1..=3 {
            cluster.start_node(NodeId(id)).await;
        }
        let voters = (1..=3).map(NodeId).collect();
        cluster.nodes[0].group.set_members(voters, [].into()).await.unwrap();
        cluster
    }

    async fn start_node(&mut self, id: NodeId) {
        let store = Store::open(StoreOptions::new(self.folder.join(id.to_string()))).unwrap();
        let switch = Dispatcher::new();
        let transport = self.links.join(id, Arc::clone(&switch));
        let network = GroupNetwork::new(Arc::clone(&transport) as _, &switch);
        let clock = || SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis() as u64;
        let options = GroupOptions::new(GroupId(1), id, Arc::new(clock));
        let machine = RecordingMachine::default();
        let group = if id == NodeId(1) {
            Group::open_or_create(&store, &network, options, machine).await.unwrap()
        } else {
            Group::open(&store, &network, options, machine).await.unwrap()
        };
        self.nodes.push(BenchNode { id, store, group, _transport: transport, _switch: switch });
    }

    async fn wait_for_leader(&self) -> &BenchNode {
        let waits = self.nodes.iter().map(|node| {
            let mut home = node.group.watch_leader();
            Box::pin(async move {
                home.wait_for(|view| view.is_home).await.unwrap();
                node
            })
        });
        futures_util::future::select_all(waits).await.0
    }

    /// Splits the commands among concurrent callers, each of which proposes its share sequentially.
    async fn propose_concurrently(&self, callers: u64, commands: u64) {
        let group = self.wait_for_leader().await.group.clone();
        let callers: Vec<_> = (0..callers)
            .map(|_| {
                let group = group.clone();
                tokio::spawn(async move {
                    for _ in 0..commands / callers {
                        group.propose(Bytes::from_static(SAMPLE_COMMAND)).await.unwrap();
                    }
                })
            })
            .collect();
        for caller in callers {
            caller.await.unwrap();
        }
    }

    /// Disconnects the leader and returns the time until a new one acknowledges a command.
    async fn measure_failover(&mut self) -> Duration {
        let id = self.wait_for_leader().await.id;
        let place = self.nodes.iter().position(|node| node.id == id).unwrap();
        let dead = self.nodes.remove(place);
        let died = Instant::now();
        self.links.leave(id);
        loop {
            match self.wait_for_leader().await.group.propose(Bytes::from_static(SAMPLE_COMMAND)).await {
                Ok(_) => break,
                Err(ProposeError::NotHome { .. }) => tokio::task::yield_now().await,
                Err(error) => panic!("{error}"),
            }
        }
        let took = died.elapsed();
        dead.group.close().await;
        dead.store.close().await.unwrap();
        self.start_node(id).await;
        took
    }
}

fn main() {
    // `cargo bench` passes `--bench`. Without that flag, or with `--test`, run only a short smoke test.
    let has = |flag: &str| std::env::args().any(|argument| argument == flag);
    let (divisor, rounds) = if has("--bench") && !has("--test") { (1, FAILOVER_ROUNDS) } else { (128, 1) };
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
    runtime.block_on(async {
        let mut cluster = Cluster::start_three_nodes().await;
        for (callers, commands) in [(1, 2_000), (64, 64 * 1024), (1024, 512 * 1024)] {
            let commands = commands / divisor;
            cluster.propose_concurrently(callers, commands / 4).await;
            let mut rates: Vec<f64> = Vec::new();
            for _sample in 0..5 {
                let begin = Instant::now();
                cluster.propose_concurrently(callers, commands).await;
                rates.push(commands as f64 / begin.elapsed().as_secs_f64());
            }
            rates.sort_by(f64::total_cmp);
            println!(
                "{callers:5} callers: {:8.0} commands/s (slowest {:.0}, fastest {:.0})",
                rates[2], rates[0], rates[4]
            );
        }
        let mut deaths = Vec::new();
        for _ in 0..rounds {
            deaths.push(cluster.measure_failover().await);
        }
        deaths.sort();
        println!(
            "leader killed -> first command committed by its successor: median {:?}, worst {:?} of {rounds}",
            deaths[deaths.len() / 2],
            deaths[deaths.len() - 1]
        );
        let folder = cluster.folder.clone();
        for node in cluster.nodes {
            node.group.close().await;
            node.store.close().await.unwrap();
        }
        std::fs::remove_dir_all(folder).unwrap();
    });
}
