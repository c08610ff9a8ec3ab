//! Limits refunds to half of the outbox's concurrent tasks. They can be pending for days, and the dispatcher starts no
//! charge while the outbox is full.

use std::collections::VecDeque;

use parking_lot::Mutex;

use crate::outbox::{MAX_CONCURRENT_TASKS, Outbox, PriorAttempt, RetryBackoff};

pub(crate) const MAX_CONCURRENT_REFUNDS: usize = MAX_CONCURRENT_TASKS / 2;

/// The refunds of one run of the outbox.
#[derive(Default)]
pub(crate) struct RefundSlots(Mutex<Slots>);

#[derive(Default)]
struct Slots {
    taken: usize,
    /// The numbers of the tasks that wait in the task table, oldest first.
    queued: VecDeque<u64>,
}

impl RefundSlots {
    /// Returns whether the task got a slot. Otherwise, it is executed when another refund finishes.
    pub(crate) fn take_or_queue(&self, number: u64) -> bool {
        let mut slots = self.0.lock();
        let is_free = slots.taken < MAX_CONCURRENT_REFUNDS;
        if is_free {
            slots.taken += 1;
        } else {
            slots.queued.push_back(number);
        }
        is_free
    }

    /// Returns the task that takes over a finished refund's slot, or releases the slot.
    fn next_or_release(&self) -> Option<u64> {
        let mut slots = self.0.lock();
        let next = slots.queued.pop_front();
        slots.taken -= usize::from(next.is_none());
        next
    }
}

impl Outbox {
    /// Uses a finished refund's slot for queued refunds until none is left.
    pub(crate) async fn execute_queued_refunds(&self) {
        let run = self.0.work.load_full();
        while let Some(number) = run.refunds.next_or_release() {
            let mut pause = RetryBackoff::new();
            let stored = loop {
                let read =
                    self.0.replica.snapshot().and_then(|state| Ok(state.ledger()?.tasks(number - 1, 1)?));
                match self.0.worker.record_result(read) {
                    Ok(mut tasks) => break tasks.pop(),
                    Err(error) => tracing::error!(%error, "failed to read a queued refund; will retry"),
                }
                self.back_off_in_task(&mut pause).await;
            };
            // The task is gone if the refund was settled or its venue has moved.
            if let Some((_number, task)) = stored.filter(|(found, _task)| *found == number) {
                self.execute_catching_panics(number, &task, PriorAttempt::Perhaps).await;
            }
        }
    }
}
