//! Tells a new request from a retry without a log entry, so that a guard can reject only the former.

use std::collections::hash_map::Entry;
use std::collections::{HashMap, VecDeque};

use futures_util::FutureExt;
use marquee_compile_once::compile_once;
use marquee_ledger::RequestKey;
use marquee_state::machine::{Answer, Command, GroupStateMachine};
use marquee_state::partition::Partition;
use parking_lot::Mutex;
use tokio::sync::oneshot;

use super::{Failure, Replica, from_propose_error};

/// More than a leader's queue and uncommitted entries hold by default, so an older abandoned command has finished.
const ABANDONED_MAX: usize = 1 << 16;
/// Bounds the lookups that accumulate while the state machine is in use, including those whose caller gave up.
const LOOKUPS_MAX: usize = 1 << 16;

/// The idempotency keys of the commands that this replica has proposed and that may still be applied.
#[derive(Default)]
pub(super) struct PendingKeys(Mutex<KeyTable>);

#[derive(Default)]
struct KeyTable {
    /// The number of commands with each key, including abandoned ones.
    counts: HashMap<u128, u32>,
    /// The keys of commands whose caller gave up or learned no outcome, oldest first.
    abandoned: VecDeque<u128>,
}

/// The venues and keys whose callers wait for the state machine, each with the channel for its result.
pub(super) type KeyLookups = Mutex<Vec<(u32, RequestKey, oneshot::Sender<bool>)>>;

/// A proposed command's key. Dropping it without [`finish`](Self::finish) marks the command as abandoned.
pub(super) struct PendingKey<'a> {
    keys: &'a PendingKeys,
    id: Option<u128>,
}

impl Replica {
    /// Returns whether the ledger of `venue` has no response for `key`, and no earlier command can still produce one.
    /// If it returns `false`, the ledger answers a command with this key without executing it.
    ///
    /// # Errors
    /// A transient failure if the answer is unknown, because this node does not lead the venue or an earlier command
    /// with the key takes too long. The caller must then neither admit the request nor reject it for good.
    #[compile_once]
    pub async fn is_key_unused(&self, venue: u32, key: RequestKey) -> Result<bool, Failure> {
        if self.0.context.owning_group(Partition::Venue(venue), self.0.id) != self.0.id {
            return Err(Failure::Moved { group: self.0.id });
        }
        let group = &self.0.group;
        // Either barrier covers the commands of earlier leaders.
        let barrier = if self.0.pending_keys.contains(key) {
            group.proposal_barrier().await
        } else {
            group.read_barrier().await
        };
        barrier.map_err(|error| from_propose_error(self.0.id, error))?;
        self.look_up_key(venue, key).await
    }

    /// Returns `false` if this leader sells `venue`, and has neither proposed nor applied a ledger command with `key`.
    /// Unlike [`is_key_unused`](Self::is_key_unused), it does not confirm that this node is still the leader.
    pub(crate) async fn may_know_key(&self, venue: u32, key: RequestKey) -> Result<bool, Failure> {
        let is_used = self.0.pending_keys.contains(key) || !self.look_up_key(venue, key).await?;
        // Every key counts as used once the venue is frozen. Only its next owner can tell.
        if is_used && !self.sells_venue(venue)? {
            return Err(Failure::Moved { group: self.0.id });
        }
        Ok(is_used)
    }

    /// Returns whether the applied state leaves the key unused.
    async fn look_up_key(&self, venue: u32, key: RequestKey) -> Result<bool, Failure> {
        let (sender, receiver) = oneshot::channel();
        let is_first = {
            let mut lookups = self.0.key_lookups.lock();
            if lookups.len() >= LOOKUPS_MAX {
                return Err(Failure::Overloaded);
            }
            lookups.push((venue, key, sender));
            lookups.len() == 1
        };
        // During an overload, hundreds of callers find the state machine in use. One task waits for all of them.
        if self.look_up_keys().now_or_never().is_none() && is_first {
            let replica = self.clone();
            tokio::spawn(async move { replica.look_up_keys().await });
        }
        receiver.await.map_err(|_dropped| Failure::Overloaded)
    }

    async fn look_up_keys(&self) {
        let look_up = |machine: &GroupStateMachine| {
            let lookups = std::mem::take(&mut *self.0.key_lookups.lock());
            for (venue, key, sender) in lookups {
                // The caller may have given up.
                _ = sender.send(machine.is_key_unused(venue, key));
            }
        };
        self.0.group.inspect(look_up).await;
    }
}

impl PendingKeys {
    pub(super) fn insert(&self, command: &Command) -> PendingKey<'_> {
        let key = if let Command::Ledger(request) = command { request.key } else { None };
        if let Some(key) = key {
            *self.0.lock().counts.entry(key.id).or_default() += 1;
        }
        PendingKey { keys: self, id: key.map(|key| key.id) }
    }

    fn contains(&self, key: RequestKey) -> bool {
        self.0.lock().counts.contains_key(&key.id)
    }
}

impl KeyTable {
    fn remove(&mut self, id: u128) {
        if let Entry::Occupied(mut count) = self.counts.entry(id) {
            *count.get_mut() -= 1;
            if *count.get() == 0 {
                count.remove();
            }
        }
    }
}

impl PendingKey<'_> {
    pub(super) fn finish(mut self, result: Result<Answer, Failure>) -> Result<Answer, Failure> {
        if !matches!(result, Err(Failure::OutcomeUnknown))
            && let Some(id) = self.id.take()
        {
            self.keys.0.lock().remove(id);
        }
        result
    }
}

impl Drop for PendingKey<'_> {
    fn drop(&mut self) {
        let Some(id) = self.id else { return };
        let mut table = self.keys.0.lock();
        table.abandoned.push_back(id);
        if table.abandoned.len() > ABANDONED_MAX
            && let Some(oldest) = table.abandoned.pop_front()
        {
            table.remove(oldest);
        }
    }
}
