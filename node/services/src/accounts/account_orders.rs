//! Keeps orders and accounts consistent: indexes each account's orders, and anonymizes the orders of deleted
//! accounts.

use marquee_cluster::workers::Worker;
use marquee_ledger::{AccountId, Command, OrderId};
use marquee_state::accounts;
use marquee_state::partition::Partition;

use crate::accounts::finish_deletions;
use crate::outbox::{Outbox, RetryBackoff};

impl Outbox {
    /// Adds an order to its account's index, in the group that owns the account.
    pub(crate) async fn index_order(&self, number: u64, account: AccountId, order: OrderId) {
        let mut pause = RetryBackoff::new();
        loop {
            let command = accounts::Command::IndexOrder { account, order };
            match self.0.replica.submit_accounts(None, command).await {
                Ok(Ok(_noted)) => break,
                Ok(Err(refusal)) => {
                    tracing::error!(%account, %order, %refusal, "adding an order to its account's index was rejected");
                    break;
                }
                Err(failure) => {
                    tracing::debug!(%failure, "failed to add an order to its account's index; will retry")
                }
            }
            if self.back_off(&mut pause).await.is_none() {
                return;
            }
        }
        if let Err(refusal) = self.submit_with_retry(Command::FinishTasks { tasks: vec![number] }).await {
            tracing::error!(%order, %refusal, "the ledger rejected removing a finished task");
        }
        if self.is_account_deleted(account) {
            self.trigger_anonymization();
        }
    }

    /// Triggers anonymization of deleted accounts' orders. After a crash, it resumes at the next start.
    pub(crate) fn trigger_anonymization(&self) {
        self.0.deletions.notify_one();
    }

    pub(crate) async fn run_anonymization(&self, worker: &Worker) {
        let stopping = self.stop_token();
        // A shard that moves into this group can bring unfinished deletions.
        let mut directory_changes = self.0.replica.context().views.subscribe();
        let mut pause = RetryBackoff::new();
        loop {
            let done = worker.try_round(finish_deletions(&self.0.replica)).await;
            if let Err(failure) = done {
                tracing::warn!(%failure, "failed to anonymize the orders of deleted accounts; will retry");
                if self.back_off(&mut pause).await.is_none() {
                    return;
                }
                continue;
            }
            pause = RetryBackoff::new();
            tokio::select! {
                () = self.0.deletions.notified() => {}
                Ok(()) = directory_changes.changed() => {}
                () = stopping.cancelled() => return,
            }
        }
    }

    /// Returns whether an account owned by this group was deleted. Other groups detect their own deletions.
    fn is_account_deleted(&self, account: AccountId) -> bool {
        if self.0.replica.context().owning_group(Partition::Shard(account.partition()), self.0.replica.id())
            != self.0.replica.id()
        {
            return false;
        }
        let read =
            self.0.replica.snapshot().and_then(|state| Ok(state.accounts().account(account)?.is_none()));
        read.unwrap_or(true)
    }
}
