//! Benchmarks calls between two nodes over QUIC on loopback. Each node has its own single-worker runtime.
//!
//! Run with `cargo bench -p marquee-replication --bench transport`. `small_calls` reports calls, and
//! `large_calls` reports bytes.

#![allow(clippy::unwrap_used, reason = "benchmarks panic on failure")]

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use divan::Bencher;
use divan::counter::{BytesCount, ItemsCount};
use marquee_replication::NodeId;
use marquee_replication::transport::{
    Dispatcher, QuicOptions, QuicTransport, TrafficKind, Transport, call, serve_call,
};
use marquee_replication::trust::{ClusterAuthority, IdentityStore, Validity};
use tokio::runtime::Runtime;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const CALL_TIMEOUT: Duration = Duration::from_secs(30);

fn main() {
    divan::main();
}

struct NodePair {
    caller: (Runtime, Arc<QuicTransport>),
    _answerer: (Runtime, Arc<QuicTransport>),
}

impl NodePair {
    fn start() -> Self {
        let authority = ClusterAuthority::create("bench", SystemTime::now()).unwrap();
        let node = |node: u64, switch: Arc<Dispatcher>| {
            let validity = Validity::starting_at(SystemTime::now(), Validity::NODE_LIFETIME);
            let identity = IdentityStore::new(authority.issue(NodeId(node), validity).unwrap()).unwrap();
            let runtime =
                tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
            let transport = {
                let _runtime = runtime.enter();
                let loopback: SocketAddr = ([127, 0, 0, 1], 0).into();
                QuicTransport::bind(QuicOptions::new(loopback), switch, identity).unwrap()
            };
            (runtime, transport)
        };
        let switch = Dispatcher::new();
        switch.on_stream(TrafficKind::Consensus, |from, stream| {
            tokio::spawn(async move {
                serve_call(stream, from, |_question| async { Bytes::from_static(&[7; 40]) }).await.unwrap();
            });
        });
        let caller = node(1, Dispatcher::new());
        let answerer = node(2, switch);
        caller.1.set_address(NodeId(2), answerer.1.local_addr());
        let pair = Self { caller, _answerer: answerer };
        pair.call_concurrently(1, 10, 100);
        pair
    }

    /// Splits the calls among concurrent callers, each of which makes its share sequentially.
    fn call_concurrently(&self, callers: u64, calls: u64, question_bytes: usize) {
        let (runtime, transport) = &self.caller;
        let question = Bytes::from(vec![7; question_bytes]);
        runtime.block_on(async {
            let callers: Vec<_> = (0..callers)
                .map(|_| {
                    let transport = Arc::clone(transport);
                    let question = question.clone();
                    tokio::spawn(async move {
                        for _ in 0..calls / callers {
                            let question = question.clone();
                            call(&*transport, NodeId(2), TrafficKind::Consensus, question, CALL_TIMEOUT)
                                .await
                                .unwrap();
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

#[divan::bench(args = [1, 4, 64, 512], sample_count = 10, sample_size = 1)]
fn small_calls(bencher: Bencher<'_, '_>, callers: u64) {
    let calls = if callers == 1 { 2_000 } else { 16 * 1024 };
    let pair = NodePair::start();
    bencher.counter(ItemsCount::new(calls)).bench_local(|| pair.call_concurrently(callers, calls, 100));
}

/// Benchmarks calls that are as large as a log entry under peak load, which holds a few thousand commands.
#[divan::bench(args = [1, 2, 8], sample_count = 10, sample_size = 1)]
fn large_calls(bencher: Bencher<'_, '_>, callers: u64) {
    const LENGTH: usize = 256 << 10;
    let calls = 256;
    let pair = NodePair::start();
    bencher
        .counter(BytesCount::new(calls * LENGTH as u64))
        .bench_local(|| pair.call_concurrently(callers, calls, LENGTH));
}
