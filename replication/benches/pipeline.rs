//! Benchmarks the commit pipeline on real files. Callers propose small commands sequentially, and the state
//! machine writes one record for each.
//!
//! Run with `cargo bench -p marquee-replication`. The files are created under the target folder, so that they
//! are on a real disk. Reported items are commands.

#![allow(
    clippy::unwrap_used,
    clippy::print_stderr,
    reason = "benchmarks print their results and panic on failure"
)]

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use divan::Bencher;
use divan::counter::ItemsCount;
use marquee_replication::testing::RecordingMachine;
use marquee_replication::{
    Group, GroupId, GroupNetwork, GroupOptions, NodeId, StorageKey, Store, StoreOptions,
};
use tokio::runtime::Runtime;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const SAMPLE_COMMAND: &[u8] = &[7; 64];

fn main() {
    divan::main();
}

struct BenchNode {
    runtime: Runtime,
    store: Option<Store>,
    group: Option<Group<RecordingMachine>>,
    folder: PathBuf,
}

impl BenchNode {
    fn open(name: &str, key: Option<StorageKey>) -> Self {
        let target = std::env::var_os("CARGO_TARGET_DIR").map_or_else(|| "target".into(), PathBuf::from);
        let folder = target.join("bench-pipeline").join(format!("{name}-{}", std::process::id()));
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
        let store = Store::open(StoreOptions { key, ..StoreOptions::new(&folder) }).unwrap();
        let clock = || SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis() as u64;
        let options = GroupOptions::new(GroupId(1), NodeId(1), Arc::new(clock));
        let group = runtime
            .block_on(Group::open_or_create(
                &store,
                &GroupNetwork::standalone(),
                options,
                RecordingMachine::default(),
            ))
            .unwrap();
        Self { runtime, store: Some(store), group: Some(group), folder }
    }

    /// Splits the commands among concurrent callers, each of which proposes its share sequentially.
    fn propose_concurrently(&self, callers: u64, commands: u64) {
        let group = self.group.as_ref().unwrap();
        self.runtime.block_on(async {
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
        });
    }
}

impl Drop for BenchNode {
    fn drop(&mut self) {
        let group = self.group.take().unwrap();
        let store = self.store.take().unwrap();
        let metrics = (group.metrics(), store.metrics());
        self.runtime.block_on(async {
            group.close().await;
            store.close().await.unwrap();
        });
        std::fs::remove_dir_all(&self.folder).unwrap();
        if std::env::var_os("PIPELINE_METRICS").is_some() {
            eprintln!("{metrics:?}");
        }
    }
}

/// Returns the number of commands per sample, chosen so that a sample takes a few tenths of a second.
fn commands_per_sample(callers: u64) -> u64 {
    match callers {
        1 => 1_000,
        64 => 32 * 1024,
        _ => 256 * 1024,
    }
}

#[divan::bench(args = [1, 64, 1024, 4096], sample_count = 10, sample_size = 1)]
fn callers(bencher: Bencher<'_, '_>, callers: u64) {
    let node = BenchNode::open("plain", None);
    node.propose_concurrently(callers, commands_per_sample(callers));
    bencher
        .counter(ItemsCount::new(commands_per_sample(callers)))
        .bench_local(|| node.propose_concurrently(callers, commands_per_sample(callers)));
}

#[divan::bench(args = [1, 64, 1024], sample_count = 10, sample_size = 1)]
fn callers_of_an_encrypted_store(bencher: Bencher<'_, '_>, callers: u64) {
    let key = StorageKey::new(std::array::from_fn(|place| place as u8)).unwrap();
    let node = BenchNode::open("encrypted", Some(key));
    node.propose_concurrently(callers, commands_per_sample(callers));
    bencher
        .counter(ItemsCount::new(commands_per_sample(callers)))
        .bench_local(|| node.propose_concurrently(callers, commands_per_sample(callers)));
}
