//! Limits how many seat map streams a node writes to per second.
//!
//! A viewer with changes to send waits for its *turn* in one queue per node. Turns are granted in small slices,
//! so a hold never waits behind a burst of writes. Each viewer is therefore updated once per
//! `viewers ÷ budget` seconds, and sleeps in between.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::context::NodeContext;
use marquee_cluster::load::WorkClass;
use parking_lot::Mutex;
use tokio::sync::oneshot;
use tokio::time::MissedTickBehavior;

const SLICE_INTERVAL: Duration = Duration::from_millis(8);
/// Turns per slice, for a budget of 2,500 writes a second.
const SLICE_TURNS: usize = 20;
/// Turns per slice while the node sheds live updates, for 1,000 writes a second.
const SLICE_TURNS_SHEDDING: usize = 8;

/// Wakes one viewer.
pub(super) type Turn = oneshot::Sender<()>;

/// A node's budget of writes to seat map streams, shared by all performances.
pub struct StreamPacer {
    queue: Mutex<TurnQueue>,
    is_shedding: Box<dyn Fn() -> bool + Send + Sync>,
}

#[derive(Default)]
struct TurnQueue {
    turns: VecDeque<Turn>,
    /// Whether a task is granting turns. It ends when it finds the queue empty.
    is_running: bool,
}

impl StreamPacer {
    /// Creates a pacer that slows down while the node sheds [`WorkClass::LiveUpdates`].
    #[must_use]
    pub fn for_node(context: &Arc<NodeContext>) -> Arc<Self> {
        // The context owns the replicas, whose channels refer to the pacer.
        let context = Arc::downgrade(context);
        Self::new(move || context.upgrade().is_some_and(|node| node.load.is_shedding(WorkClass::LiveUpdates)))
    }

    pub(super) fn new(is_shedding: impl Fn() -> bool + Send + Sync + 'static) -> Arc<Self> {
        Arc::new(Self { queue: Mutex::default(), is_shedding: Box::new(is_shedding) })
    }

    pub(super) fn enqueue(self: &Arc<Self>, turns: impl IntoIterator<Item = Turn>) {
        let mut queue = self.queue.lock();
        queue.turns.extend(turns);
        if !queue.turns.is_empty() && !queue.is_running {
            queue.is_running = true;
            drop(queue);
            tokio::spawn(Arc::clone(self).grant_turns());
        }
    }

    async fn grant_turns(self: Arc<Self>) {
        let mut slices = tokio::time::interval(SLICE_INTERVAL);
        slices.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            slices.tick().await;
            if !self.grant_slice() {
                return;
            }
        }
    }

    /// Returns `false` if no viewer was waiting.
    fn grant_slice(&self) -> bool {
        let mut left = if (self.is_shedding)() { SLICE_TURNS_SHEDDING } else { SLICE_TURNS };
        let mut queue = self.queue.lock();
        queue.is_running = !queue.turns.is_empty();
        while left > 0
            && let Some(turn) = queue.turns.pop_front()
        {
            // A viewer that has disconnected uses none of the budget.
            left -= usize::from(turn.send(()).is_ok());
        }
        queue.is_running
    }
}
