//! Injects delays and crashes into a node's commit pipeline.

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use marquee_replication::testing::SeededRng;
use marquee_replication::{PipelinePacer, PipelineStep};
use parking_lot::Mutex;

/// Interval at which a hanging pipeline checks whether it may continue.
const HANG_CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// Controls the commit pipeline of one node. Clones share the same state.
#[derive(Clone)]
pub(crate) struct PipelineFaults(Arc<Mutex<PipelineFaultState>>);

struct PipelineFaultState {
    dice: SeededRng,
    /// Maximum delay per step, in milliseconds.
    step_ms_max: u64,
    /// The step at which to crash, and how many times to pass it first.
    crash_at: Option<(PipelineStep, u64)>,
    /// Crash condition, evaluated after each state commit and before any response is sent.
    crash_if: Option<Box<dyn Fn() -> bool + Send>>,
    has_crashed: bool,
    hangs_at: Option<PipelineStep>,
}

impl PipelineFaults {
    /// Creates a pipeline control with random delays of up to `step_ms_max` per step.
    #[must_use]
    pub(crate) fn new(dice: SeededRng, step_ms_max: u64) -> Self {
        Self(Arc::new(Mutex::new(PipelineFaultState {
            dice,
            step_ms_max,
            crash_at: None,
            crash_if: None,
            has_crashed: false,
            hangs_at: None,
        })))
    }

    /// Sets the maximum delay for future steps.
    pub(crate) fn set_step_ms_max(&self, step_ms_max: u64) {
        self.0.lock().step_ms_max = step_ms_max;
    }

    /// Stops the pipeline permanently at `step`, after it has passed that step `passes` times.
    pub(crate) fn crash_at(&self, step: PipelineStep, passes: u64) {
        self.0.lock().crash_at = Some((step, passes));
    }

    /// Stops the pipeline permanently between a state commit and its responses if `is_due` returns true.
    pub(crate) fn crash_if(&self, is_due: impl Fn() -> bool + Send + 'static) {
        self.0.lock().crash_if = Some(Box::new(is_due));
    }

    /// Blocks the pipeline at a step while the node keeps running, or unblocks it.
    pub(super) fn set_hanging_step(&self, step: Option<PipelineStep>) {
        self.0.lock().hangs_at = step;
    }

    fn hangs_at(&self, step: PipelineStep) -> bool {
        self.0.lock().hangs_at == Some(step)
    }

    /// Returns whether the pipeline has stopped permanently.
    #[must_use]
    pub(crate) fn has_crashed(&self) -> bool {
        self.0.lock().has_crashed
    }
}

impl PipelinePacer for PipelineFaults {
    fn reached(&self, step: PipelineStep) -> BoxFuture<'static, ()> {
        let mut inner = self.0.lock();
        match &mut inner.crash_at {
            Some((at, 0)) if *at == step => inner.has_crashed = true,
            Some((at, passes)) if *at == step => *passes -= 1,
            Some(_) | None => {}
        }
        if step == PipelineStep::StateCommitted && !inner.has_crashed {
            inner.has_crashed = inner.crash_if.as_ref().is_some_and(|is_due| is_due());
        }
        if inner.has_crashed {
            return std::future::pending().boxed();
        }
        if inner.hangs_at == Some(step) {
            let faults = self.clone();
            return Box::pin(async move {
                while faults.hangs_at(step) {
                    tokio::time::sleep(HANG_CHECK_INTERVAL).await;
                }
            });
        }
        // Most steps take far less than a millisecond. Only writes are routinely delayed.
        let is_work =
            matches!(step, PipelineStep::LogTaken | PipelineStep::StateTaken | PipelineStep::StateSyncing);
        let wait_ms = match inner.step_ms_max {
            0 => 0,
            most if is_work => inner.dice.next_below(most + 1),
            most => {
                if inner.dice.chance(50) {
                    inner.dice.next_below(most + 1)
                } else {
                    0
                }
            }
        };
        drop(inner);
        if wait_ms == 0 {
            return std::future::ready(()).boxed();
        }
        tokio::time::sleep(Duration::from_millis(wait_ms)).boxed()
    }
}
