//! The progress of continuous backup, as the metrics report it.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// The time since which a task has had unfinished work, if it has any.
type BehindSince = Mutex<Option<Instant>>;

/// The state of this node's archiving tasks.
#[derive(Debug, Default)]
pub struct ArchiveStatus {
    tasks: Mutex<Vec<Weak<BehindSince>>>,
    gaps: AtomicU64,
}

impl ArchiveStatus {
    /// Adds a task, which counts toward the lag until the returned handle is dropped.
    #[must_use]
    pub fn track(&self) -> ArchiveLag {
        let task = Arc::<BehindSince>::default();
        let mut tasks = self.tasks.lock();
        tasks.retain(|task| task.strong_count() > 0);
        tasks.push(Arc::downgrade(&task));
        ArchiveLag(task)
    }

    /// Counts that a group's archiving restarted from a snapshot.
    pub fn record_gap(&self) {
        self.gaps.fetch_add(1, Ordering::Relaxed);
    }

    pub(super) fn gaps(&self) -> u64 {
        self.gaps.load(Ordering::Relaxed)
    }

    /// Returns the lag of the task that is furthest behind.
    pub fn lag(&self) -> Duration {
        let tasks: Vec<_> = self.tasks.lock().iter().filter_map(Weak::upgrade).collect();
        let oldest = tasks.iter().filter_map(|task| *task.lock()).min();
        oldest.map_or(Duration::ZERO, |since| since.elapsed())
    }
}

/// One task's contribution to the lag.
#[derive(Debug)]
pub struct ArchiveLag(Arc<BehindSince>);

impl ArchiveLag {
    /// Starts counting, unless the task is already behind.
    pub fn fall_behind(&self) {
        self.0.lock().get_or_insert_with(Instant::now);
    }

    /// Resets the task's lag to zero.
    pub fn catch_up(&self) {
        *self.0.lock() = None;
    }
}
