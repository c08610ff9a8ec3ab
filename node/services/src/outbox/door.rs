//! The channel that passes tasks and hold expiry times from the commit thread to the outbox. The commit
//! thread never blocks: if the channel is full, a flag tells the outbox to read the task table.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use marquee_ledger::Change;
use marquee_ledger::change::Task;
use marquee_state::machine::Listener;
use parking_lot::RwLock;
use tokio::sync::{Notify, mpsc, watch};

use super::Asked;

/// The capacity of the task channel.
const WAITING_MAX: usize = 32_768;
/// The placeholder expiry time until the ledger reports one.
pub(super) const UNTOLD: u64 = 0;

/// The commit thread's end of the channel. Tasks committed while no outbox is attached remain in the task
/// table.
#[derive(Default)]
pub struct Door {
    attached: RwLock<Option<Attached>>,
}

struct Attached {
    tasks: mpsc::Sender<(u64, Task, Asked)>,
    overflow: Arc<Overflow>,
    next_expiry_ms: watch::Sender<u64>,
}

/// The outbox's end of the channel.
pub(super) struct Incoming {
    tasks: Tasks,
    expiries: watch::Receiver<u64>,
}

#[derive(Default)]
struct Overflow {
    happened: AtomicBool,
    notify: Notify,
}

/// The receiver of committed tasks.
pub(super) struct Tasks {
    waiting: mpsc::Receiver<(u64, Task, Asked)>,
    overflow: Arc<Overflow>,
}

/// The next item from the task channel.
pub(super) enum Next {
    /// A task, with its number and whether it may already have been started.
    Task(u64, Task, Asked),
    /// The task table has tasks that were not sent through the channel.
    InTable,
    /// The channel is closed.
    Closed,
}

impl Door {
    /// Attaches a new outbox. Its first item is `InTable`, so that it starts with the existing tasks.
    pub(super) fn attach(&self) -> Incoming {
        let (tasks, waiting) = mpsc::channel(WAITING_MAX);
        let overflow = Arc::new(Overflow::default());
        overflow.happened.store(true, Ordering::Release);
        let (next_expiry_ms, expiries) = watch::channel(UNTOLD);
        *self.attached.write() = Some(Attached { tasks, overflow: Arc::clone(&overflow), next_expiry_ms });
        Incoming { tasks: Tasks { waiting, overflow }, expiries }
    }

    /// Detaches the outbox and closes the channel.
    pub(super) fn detach(&self) {
        *self.attached.write() = None;
    }
}

impl Listener for Door {
    fn ledger_changed(&self, changes: &[Change]) {
        let attached = self.attached.read();
        let Some(attached) = attached.as_ref() else { return };
        for change in changes {
            match change {
                Change::Task { number, task, is_begun } => {
                    let asked = if *is_begun { Asked::Perhaps } else { Asked::NotYet };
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

impl Incoming {
    pub(super) fn split(self) -> (Tasks, watch::Receiver<u64>) {
        (self.tasks, self.expiries)
    }
}

impl Tasks {
    /// Makes the next call of [`next`](Self::next) return `InTable`, so that the outbox rereads the task
    /// table.
    pub(super) fn rescan(&self) {
        self.overflow.happened.store(true, Ordering::Release);
    }

    /// Returns the next item. An overflow is reported first, because the tasks in the table are older than
    /// those sent after them.
    pub(super) async fn next(&mut self) -> Next {
        loop {
            if self.overflow.happened.swap(false, Ordering::AcqRel) {
                return Next::InTable;
            }
            tokio::select! {
                biased;
                task = self.waiting.recv() => {
                    return task.map_or(Next::Closed, |(number, task, asked)| Next::Task(number, task, asked));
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
        let task = Task::CancelOrders { performance: PerformanceId(1) };
        Change::Task { number, task, is_begun: number == 1 }
    }

    #[tokio::test]
    async fn overflow_is_reported_as_in_table() {
        let door = Door::default();
        let (mut tasks, expiries) = door.attach().split();
        assert!(matches!(tasks.next().await, Next::InTable), "existing tasks come first");
        let many: Vec<_> = (1..=WAITING_MAX as u64 + 5).map(task).collect();
        door.ledger_changed(&many);
        assert!(matches!(tasks.next().await, Next::InTable));
        assert!(matches!(tasks.next().await, Next::Task(1, _, Asked::Perhaps)));
        assert!(matches!(tasks.next().await, Next::Task(2, _, Asked::NotYet)));
        door.ledger_changed(&[Change::NextExpiry(7)]);
        assert_eq!(*expiries.borrow(), 7);
        door.detach();
        for _waiting in 2..WAITING_MAX {
            assert!(matches!(tasks.next().await, Next::Task(..)));
        }
        assert!(matches!(tasks.next().await, Next::Closed));
    }
}
