//! The sizes of this node's ledgers, for metrics and the operator's setup.

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::store::read::RecordCounts;

/// Counts the holds, orders and outbox tasks of a replica's group.
pub fn record_counts(replica: &Replica) -> Result<RecordCounts, Failure> {
    Ok(replica.snapshot()?.ledger()?.counts()?)
}

/// Returns the age of a group's oldest pending outbox task, or 0 if there is none.
pub fn oldest_task_age_ms(replica: &Replica) -> Result<u64, Failure> {
    let since_ms = replica.snapshot()?.ledger()?.oldest_task_time_ms()?;
    Ok(since_ms.map_or(0, |since_ms| replica.now_ms().saturating_sub(since_ms)))
}

/// Returns whether any group on the replica's node has an order.
pub fn has_orders(replica: &Replica) -> Result<bool, Failure> {
    for replica in replica.context().replicas() {
        if record_counts(&replica)?.orders > 0 {
            return Ok(true);
        }
    }
    Ok(false)
}
