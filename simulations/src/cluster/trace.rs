//! The ordered event trace of a run, with a hash over all lines so that two runs can be compared.

use std::fmt;
use std::io::Write as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;

/// Current virtual time in milliseconds, for log timestamps.
static NOW_MS: AtomicU64 = AtomicU64::new(0);

/// Returns the virtual time of the run in this process, in milliseconds.
#[must_use]
pub fn now_ms() -> u64 {
    NOW_MS.load(Ordering::Relaxed)
}

/// The trace of a run. Clones append to the same trace.
#[derive(Clone)]
pub(crate) struct Trace(Arc<Mutex<TraceState>>);

struct TraceState {
    hasher: blake3::Hasher,
    lines: u64,
    now_ms: u64,
    prints_trace: bool,
}

impl Trace {
    /// Creates an empty trace. If `is_told` is set, lines are also printed to standard output.
    #[must_use]
    pub(crate) fn new(prints_trace: bool) -> Self {
        let hasher = blake3::Hasher::new();
        Self(Arc::new(Mutex::new(TraceState { hasher, lines: 0, now_ms: 0, prints_trace })))
    }

    /// Sets the timestamp for subsequent lines.
    pub(crate) fn set_now(&self, now_ms: u64) {
        NOW_MS.store(now_ms, Ordering::Relaxed);
        self.0.lock().now_ms = now_ms;
    }

    /// Appends a line.
    pub(crate) fn note(&self, line: fmt::Arguments<'_>) {
        let mut inner = self.0.lock();
        let line = format!("{:>8} {line}\n", inner.now_ms);
        inner.hasher.update(line.as_bytes());
        inner.lines += 1;
        if inner.prints_trace {
            // Ignore write errors: the pipe may be closed.
            let _written = std::io::stdout().write_all(line.as_bytes());
        }
    }

    /// Returns the hash of all lines and their number.
    #[must_use]
    pub(crate) fn hash(&self) -> (String, u64) {
        let inner = self.0.lock();
        (inner.hasher.finalize().to_hex()[..32].to_owned(), inner.lines)
    }
}

/// Appends a formatted line to a [`Trace`].
macro_rules! note {
    ($trace:expr, $($words:tt)*) => {
        $trace.note(format_args!($($words)*))
    };
}
pub(super) use note;
