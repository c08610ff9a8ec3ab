//! Process-wide counts of the stored rows and in-memory catalog entries that have been read.
//!
//! A row counts for the worker or command that the thread is [running](RowCounter::enter). All other rows are
//! [`unattributed`], and belong mostly to requests. The counts reveal work that grows with the history. They never
//! affect a result.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};

/// The scope of the counters of background workers.
pub const WORKER_SCOPE: &str = "worker";
/// The scope of the counters of changes to the in-memory catalog, which any request or worker may apply.
pub const CATALOG_CACHE_SCOPE: &str = "catalog-cache";
const STRIPE_COUNT: usize = 64;

/// A counter on its own cache line, so that threads do not contend.
#[repr(align(128))]
struct Stripe(AtomicU64);

static STRIPES: [Stripe; STRIPE_COUNT] = [const { Stripe(AtomicU64::new(0)) }; STRIPE_COUNT];
static NEXT_STRIPE: AtomicUsize = AtomicUsize::new(0);
/// Counters by name and scope.
static COUNTERS: Mutex<BTreeMap<(&str, &str), &RowCounter>> = Mutex::new(BTreeMap::new());

thread_local! {
    static CURRENT: Cell<&'static AtomicU64> =
        Cell::new(&STRIPES[NEXT_STRIPE.fetch_add(1, Ordering::Relaxed) % STRIPE_COUNT].0);
}

/// The rows that one worker, or one kind of command or catalog change, has read. It lasts as long as the process.
#[derive(Debug)]
pub struct RowCounter {
    /// [`WORKER_SCOPE`], [`CATALOG_CACHE_SCOPE`], or the component of the state that applies the command.
    pub scope: &'static str,
    /// The name of the worker or command, or the kind of catalog change.
    pub name: &'static str,
    rows: AtomicU64,
    runs: AtomicU64,
}

impl RowCounter {
    /// Returns a counter, and creates it on first use.
    #[must_use]
    pub fn named(scope: &'static str, name: &'static str) -> &'static Self {
        let create = || -> &'static Self {
            Box::leak(Box::new(Self { scope, name, rows: AtomicU64::new(0), runs: AtomicU64::new(0) }))
        };
        let mut counters = COUNTERS.lock().unwrap_or_else(PoisonError::into_inner);
        let &mut counter = counters.entry((name, scope)).or_insert_with(create);
        counter
    }

    /// Returns all counters, ordered by name.
    #[must_use]
    pub fn all() -> Vec<&'static Self> {
        COUNTERS.lock().unwrap_or_else(PoisonError::into_inner).values().copied().collect()
    }

    /// Attributes this thread's rows to the counter until the guard is dropped. The innermost guard counts.
    #[must_use]
    pub fn enter(&'static self) -> AttributionGuard {
        self.runs.fetch_add(1, Ordering::Relaxed);
        AttributionGuard::new(&self.rows)
    }

    /// Returns the rows read so far.
    #[must_use]
    pub fn rows(&self) -> u64 {
        self.rows.load(Ordering::Relaxed)
    }

    /// Returns how often the counter was entered.
    #[must_use]
    pub fn runs(&self) -> u64 {
        self.runs.load(Ordering::Relaxed)
    }
}

/// Restores the thread's previous counter. It is not `Send`, because it must not be held across an `await`.
#[derive(Debug)]
pub struct AttributionGuard(&'static AtomicU64, PhantomData<*const ()>);

impl AttributionGuard {
    fn new(rows: &'static AtomicU64) -> Self {
        Self(CURRENT.replace(rows), PhantomData)
    }
}

impl Drop for AttributionGuard {
    fn drop(&mut self) {
        CURRENT.set(self.0);
    }
}

/// Adds `rows` to this thread's counter.
pub fn count(rows: u64) {
    CURRENT.get().fetch_add(rows, Ordering::Relaxed);
}

/// Counts one row. Scans that decode no record pass it to [`Iterator::inspect`].
pub fn count_key<T>(_row: &T) {
    count(1);
}

/// Makes `work` count for this thread's current counter, even if another thread runs it.
pub fn inherit<T>(work: impl FnOnce() -> T) -> impl FnOnce() -> T {
    let rows = CURRENT.get();
    move || {
        let _attribution = AttributionGuard::new(rows);
        work()
    }
}

/// Returns the rows that were read outside any [`RowCounter`].
#[must_use]
pub fn unattributed() -> u64 {
    STRIPES.iter().map(|stripe| stripe.0.load(Ordering::Relaxed)).sum()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::record::{decode, encode};

    fn decode_rows(rows: u64) {
        (0..rows).for_each(|row| assert_eq!(decode::<u64>(&encode(&row)).unwrap(), row));
    }

    #[test]
    fn rows_count_for_the_innermost_counter_and_follow_inherited_work() {
        let outer = RowCounter::named("test", "outer");
        let inner = RowCounter::named("test", "inner");
        let before = unattributed();
        {
            let _outer = outer.enter();
            for _run in 0..2 {
                let _inner = RowCounter::named("test", "inner").enter();
                decode_rows(3);
            }
            decode_rows(1);
            std::thread::spawn(inherit(|| decode_rows(10))).join().unwrap();
            std::thread::spawn(|| decode_rows(100)).join().unwrap();
        }
        decode_rows(100);
        assert_eq!([outer.rows(), outer.runs(), inner.rows(), inner.runs()], [11, 1, 6, 2]);
        assert!(unattributed() >= before + 200);
    }
}
