//! Finds an account's new orders, which the outbox has yet to add to the account's index.

use std::collections::{BTreeMap, VecDeque};

use marquee_ledger::change::OutboxTask;
use marquee_ledger::{AccountId, Change, OrderId};
use marquee_state::machine::CommitListener;
use parking_lot::Mutex;

use super::{Failure, Replica, Snapshot};

/// The number of tasks that a replica remembers, in about 2 MB. The order of a forgotten task appears once it is indexed.
const TASKS_MAX: usize = 10_000;

/// A group's latest [`OutboxTask::IndexOrder`] tasks. The task table is too large to search for each list.
#[derive(Default)]
pub(super) struct IndexTasks(Mutex<Remembered>);

#[derive(Default)]
struct Remembered {
    numbers: BTreeMap<(AccountId, OrderId), u64>,
    oldest_first: VecDeque<(AccountId, OrderId)>,
}

impl CommitListener for IndexTasks {
    fn ledger_changed(&self, changes: &[Change]) {
        let Remembered { numbers, oldest_first } = &mut *self.0.lock();
        for change in changes {
            if let Change::Task { number, task: OutboxTask::IndexOrder { account, order }, .. } = change
                && numbers.insert((*account, *order), *number).is_none()
            {
                oldest_first.push_back((*account, *order));
                if oldest_first.len() > TASKS_MAX
                    && let Some(oldest) = oldest_first.pop_front()
                {
                    numbers.remove(&oldest);
                }
            }
        }
    }
}

impl IndexTasks {
    /// Returns up to `limit` orders that precede `before`, newest first, each with the number of its task.
    fn of_account(&self, account: AccountId, before: Option<OrderId>, limit: usize) -> Vec<(OrderId, u64)> {
        let keys = (account, OrderId(0))..(account, before.unwrap_or(OrderId(u128::MAX)));
        let remembered = self.0.lock();
        let newest = remembered.numbers.range(keys).rev().take(limit);
        newest.map(|((_account, order), number)| (*order, *number)).collect()
    }
}

impl Replica {
    /// Returns up to `limit` of an account's orders that precede `before`, newest first. An order of this group is
    /// included as soon as it is placed, and one of another group once it is indexed.
    ///
    /// # Errors
    /// If reading the state fails.
    pub fn account_order_ids(
        &self,
        state: &Snapshot,
        account: AccountId,
        before: Option<OrderId>,
        limit: usize,
    ) -> Result<Vec<OrderId>, Failure> {
        let mut ids = state.accounts().orders(account, before, limit)?;
        for (order, number) in self.0.index_tasks.of_account(account, before, limit) {
            let Err(position) = ids.binary_search_by(|listed| order.cmp(listed)) else { continue };
            // The memory is only a hint: a repair or a move can remove a task.
            let task = OutboxTask::IndexOrder { account, order };
            if position < limit && state.ledger()?.tasks(number.saturating_sub(1), 1)? == [(number, task)] {
                ids.insert(position, order);
            }
        }
        ids.truncate(limit);
        Ok(ids)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_latest_tasks_are_remembered() {
        let tasks = IndexTasks::default();
        for number in 1..=TASKS_MAX as u64 + 2 {
            let task = OutboxTask::IndexOrder {
                account: AccountId((number % 2).into()),
                order: OrderId(number.into()),
            };
            tasks.ledger_changed(&[Change::Task { number, task, is_begun: false }]);
        }
        assert_eq!(tasks.of_account(AccountId(1), Some(OrderId(7)), 9), [(OrderId(5), 5), (OrderId(3), 3)]);
        assert_eq!(tasks.of_account(AccountId(0), None, 1)[0].1, TASKS_MAX as u64 + 2);
        assert_eq!(tasks.of_account(AccountId(0), None, usize::MAX).len(), TASKS_MAX / 2);
    }
}
