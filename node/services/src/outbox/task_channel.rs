//! The channel that passes tasks and hold expiry times from the commit thread to the outbox. The commit
//! thread never blocks: if the channel is full, a flag tells the outbox to read the task table.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use marquee_ledger::Change;
use marquee_ledger::change::OutboxTask;
use marquee_state::machine::CommitListener;
use parking_lot::RwLock;
use tokio::sync::{Notify, mpsc, watch};

use super::PriorAttempt;

/// The capacity of the task channel.
const CHANNEL_CAPACITY: usize = 32_768;
/// The placeholder expiry time until the ledger reports one.
pub(crate) const EXPIRY_UNKNOWN: u64 = 0;

/// The commit thread's end of the channel. Tasks committed while no outbox is attached remain in the task
/// table.
#[derive(Default)]
pub struct TaskChannel {
    attached: RwLock<Option<ChannelSenders>>,
}

struct ChannelSenders {
    tasks: mpsc::Sender<(u64, OutboxTask, PriorAttempt)>,
    overflow: Arc<OverflowFlag>,
    next_expiry_ms: watch::Sender<u64>,
}

/// The outbox's end of the channel.
pub(super) struct ChannelReceivers {
    tasks: TaskReceiver,
    expiries: watch::Receiver<u64>,
}

#[derive(Default)]
struct OverflowFlag {
    happened: AtomicBool,
    notify: Notify,
}

/// The receiver of committed tasks.
pub(super) struct TaskReceiver {
    waiting: mpsc::Receiver<(u64, OutboxTask, PriorAttempt)>,
    overflow: Arc<OverflowFlag>,
}

/// The next item from the task channel.
#[expect(
    clippy::large_enum_variant,
    reason = "nearly every item is a task, so boxing would only add an allocation"
)]
pub(super) enum ChannelEvent {
    /// A task, with its number and whether it may already have been started.
    Task(u64, OutboxTask, PriorAttempt),
    /// The task table has tasks that were not sent through the channel.
    InTable,
    /// The channel is closed.
    Closed,
}

impl TaskChannel {
    /// Attaches a new outbox. Its first item is `InTable`, so that it starts with the existing tasks.
    pub(super) fn attach(&self) -> ChannelReceivers {
        let (tasks, waiting) = mpsc::channel(CHANNEL_CAPACITY);
        let overflow = Arc::new(OverflowFlag::default());
        overflow.happened.store(true, Ordering::Release);
        let (next_expiry_ms, expiries) = watch::channel(EXPIRY_UNKNOWN);
        *self.attached.write() =
            Some(ChannelSenders { tasks, overflow: Arc::clone(&overflow), next_expiry_ms });
        ChannelReceivers { tasks: TaskReceiver { waiting, overflow }, expiries }
    }

    /// Detaches the outbox and closes the channel.
    pub(super) fn detach(&self) {
        *self.attached.write() = None;
    }
}

impl CommitListener for TaskChannel {
    fn ledger_changed(&self, changes: &[Change]) {
        let attached = self.attached.read();
        let Some(attached) = attached.as_ref() else { return };
        for change in changes {
            match change {
                Change::Task { number, task, is_begun } => {
                    let asked = if *is_begun { PriorAttempt::Perhaps } else { PriorAttempt::NotYet };
                    if attached.tasks.try_send((*number, task.clone(), asked)).is_err() {
                        attached.overflow.happened.store(true, Ordering::Release);
                        attached.overflow.notify.notify_one();
                    }
                }
                Change::NextExpiry(at_ms) => _ = attached.next_expiry_ms.send_replace(*at_ms),
                Change::Seats(_) | Change::Performance(_) | Change::Order { .. } | Change::Venue { .. } => {}
            }
        }
    }
}

impl ChannelReceivers {
    pub(super) fn split(self) -> (TaskReceiver, watch::Receiver<u64>) {
        (self.tasks, self.expiries)
    }
}

impl TaskReceiver {
    /// Makes the next call of [`next`](Self::next) return `InTable`, so that the outbox rereads the task
    /// table.
    pub(super) fn request_rescan(&self) {
        self.overflow.happened.store(true, Ordering::Release);
    }

    /// Returns the next item. An overflow is reported first, because the tasks in the table are older than
    /// those sent after them.
    pub(crate) async fn next(&mut self) -> ChannelEvent {
        loop {
            if self.overflow.happened.swap(false, Ordering::AcqRel) {
                return ChannelEvent::InTable;
            }
            tokio::select! {
                biased;
                task = self.waiting.recv() => {
                    return task.map_or(ChannelEvent::Closed, |(number, task, asked)| ChannelEvent::Task(number, task, asked));
                }
                () = self.overflow.notify.notified() => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use marquee_ledger::PerformanceId;

    use super::*;

    fn task(number: u64) -> Change {
        let task = OutboxTask::CancelOrders { performance: PerformanceId(1) };
        Change::Task { number, task, is_begun: number == 1 }
    }

    #[tokio::test]
    async fn overflow_is_reported_as_in_table() {
        let door = TaskChannel::default();
        let (mut tasks, expiries) = door.attach().split();
        assert!(matches!(tasks.next().await, ChannelEvent::InTable), "existing tasks come first");
        let many: Vec<_> = (1..=CHANNEL_CAPACITY as u64 + 5).map(task).collect();
        door.ledger_changed(&many);
        assert!(matches!(tasks.next().await, ChannelEvent::InTable));
        assert!(matches!(tasks.next().await, ChannelEvent::Task(1, _, PriorAttempt::Perhaps)));
        assert!(matches!(tasks.next().await, ChannelEvent::Task(2, _, PriorAttempt::NotYet)));
        door.ledger_changed(&[Change::NextExpiry(7)]);
        assert_eq!(*expiries.borrow(), 7);
        door.detach();
        for _waiting in 2..CHANNEL_CAPACITY {
            assert!(matches!(tasks.next().await, ChannelEvent::Task(..)));
        }
        assert!(matches!(tasks.next().await, ChannelEvent::Closed));
    }
}
