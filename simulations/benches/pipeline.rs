//! Measures hold commands per second through the commit pipeline, on disk and without HTTP.
//!
//! Run with `cargo bench -p marquee-simulations --bench pipeline`. Concurrent callers hold single seats
//! across a stadium of 50,000. Each caller waits for its response before sending the next command, and every
//! command has an idempotency key. `simulate capacity` shows how the results change with the number of
//! booked tickets.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};

use divan::Bencher;
use divan::counter::ItemsCount;
use marquee_simulations::pipeline::{KeySource, Pipeline, STADIUM_SEATS, Stadium, propose};
use tempfile::TempDir;
use tokio::runtime::Runtime;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() {
    divan::main();
}

/// A group stored on disk and the stadiums that it sells.
struct Bench {
    runtime: Runtime,
    pipeline: Pipeline,
    keys: Arc<KeySource>,
    stadiums: AtomicU64,
    _folder: TempDir,
}

impl Bench {
    fn new() -> Self {
        // Unlike /tmp, /var/tmp is conventionally on disk.
        let folder = tempfile::tempdir_in("/var/tmp").expect("/var/tmp is writable");
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
        let pipeline = runtime
            .block_on(Pipeline::open(folder.path()))
            .expect("the pipeline opens in an empty directory");
        let keys = Arc::new(KeySource::new().expect("randomness"));
        Self { runtime, pipeline, keys, stadiums: AtomicU64::new(0), _folder: folder }
    }

    fn open_stadium(&self) -> Stadium {
        let nth = self.stadiums.fetch_add(1, Ordering::Relaxed);
        self.runtime.block_on(Stadium::open(&self.pipeline.replica(), nth)).expect("a stadium opens")
    }

    /// Places `count` holds from `callers` concurrent callers.
    fn place_holds(&self, stadium: Stadium, callers: u32, count: u32, best: bool) {
        self.runtime.block_on(async {
            let next = Arc::new(AtomicU32::new(0));
            let mut lanes = tokio::task::JoinSet::new();
            for _caller in 0..callers {
                let home = self.pipeline.replica();
                let next = next.clone();
                let keys = self.keys.clone();
                lanes.spawn(async move {
                    loop {
                        let nth = next.fetch_add(1, Ordering::Relaxed);
                        if nth >= count {
                            return;
                        }
                        let command = if best { stadium.hold_best() } else { stadium.hold_chosen(nth) };
                        propose(&home, Some(keys.next()), command).await.expect("the seat is free");
                    }
                });
            }
            lanes.join_all().await;
        });
    }
}

/// Holds specific seats. A single caller waits for every disk write, while concurrent callers share them.
#[divan::bench(args = [1, 64, 1_024], sample_count = 10, sample_size = 1)]
fn hold_one_chosen_seat(bencher: Bencher<'_, '_>, callers: u32) {
    let bench = Bench::new();
    let count = holds_per_sample(callers);
    bencher
        .counter(ItemsCount::new(count))
        .with_inputs(|| bench.open_stadium())
        .bench_local_values(|stadium| bench.place_holds(stadium, callers, count, false));
}

/// Holds the best available seat of one contended performance.
#[divan::bench(args = [1, 64, 1_024], sample_count = 10, sample_size = 1)]
fn hold_best_seat(bencher: Bencher<'_, '_>, callers: u32) {
    let bench = Bench::new();
    let count = holds_per_sample(callers);
    bencher
        .counter(ItemsCount::new(count))
        .with_inputs(|| bench.open_stadium())
        .bench_local_values(|stadium| bench.place_holds(stadium, callers, count, true));
}

/// Returns a number of holds that takes about a second.
fn holds_per_sample(callers: u32) -> u32 {
    STADIUM_SEATS.min(callers * 1_000)
}
