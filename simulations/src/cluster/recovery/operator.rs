//! The operator's steps after a rollback. They run production code on a node, as the commands of `marquee` do.

use std::collections::BTreeSet;

use jiff::Timestamp;
use marquee_cluster::recovery::paused_sales;
use marquee_cluster::replica::Replica;
use marquee_replication::testing::SeededRng;
use marquee_replication::{GroupId, NodeId};
use marquee_services::outbox::Outbox;
use marquee_services::recovery::lost_payments::RecoveryOutcome;
use tokio::sync::oneshot;

use crate::cluster::trace::{Trace, note};
use crate::cluster::world::World;

/// Number of times that the operator runs a command before giving up.
const ATTEMPTS_MAX: u32 = 10;
/// Pause between two attempts, in milliseconds.
const RETRY_DELAY_MS: u64 = 200;

/// Returns whether no operator action is waiting for a response.
pub(super) fn is_idle(world: &World) -> bool {
    !world.public.stage.busy_clients().iter().any(|(name, _activity)| name.starts_with("operator"))
}

/// Marks the lost nodes as removed, which a production node does when it starts.
pub(super) fn remove_lost_nodes(world: &mut World, node: NodeId, lost: &BTreeSet<NodeId>) -> Option<()> {
    repeat_on_node(world, node, "removing the lost nodes", |replica, _outbox| {
        let lost = lost.clone();
        async move {
            marquee_server::node::remove_lost_nodes(replica, lost).await;
            true
        }
    })
}

/// Reconciles with the gateway and rebooks or refunds each lost payment, until no difference remains.
pub(super) fn reconcile(world: &mut World, node: NodeId, rebooks_per_mille: u64) -> Option<()> {
    let mut dice = world.dice.fork(node.0);
    let trace = world.trace.clone();
    repeat_on_node(world, node, "reconciliation", |_replica, outbox| {
        reconcile_once(outbox, dice.fork(1), rebooks_per_mille, trace.clone())
    })
}

/// Returns whether the ledgers agreed with the gateway's events. Later pages of a reconciliation recover nothing
/// that a rollback lost, so they are skipped.
async fn reconcile_once(outbox: Outbox, mut dice: SeededRng, rebooks_per_mille: u64, trace: Trace) -> bool {
    let Ok(page) = outbox.reconcile("sandbox", Timestamp::UNIX_EPOCH, None, true).await else { return false };
    note!(trace, "reconciliation: {} unread, {:?}", page.unread, page.differences);
    let is_done = page.unread == 0 && page.differences.iter().all(|difference| difference.is_mended);
    for lost in page.lost_payments {
        let mut outcome =
            outbox.recover_payment("sandbox", lost.intent.clone(), dice.chance(rebooks_per_mille)).await;
        if matches!(outcome, Ok(RecoveryOutcome::Rejected(_) | RecoveryOutcome::SeatsUnknown)) {
            outcome = outbox.recover_payment("sandbox", lost.intent, false).await;
        }
        note!(trace, "lost payment of {}: {outcome:?}", lost.order);
    }
    is_done
}

/// Reopens the online sales that a rollback has paused.
pub(super) fn reopen_sales(world: &mut World, node: NodeId) -> Option<()> {
    repeat_on_node(world, node, "reopening sales", |replica, _outbox| async move {
        paused_sales::reopen_sales(&replica).await.iter().all(|(_group, result)| result.is_ok())
    })
}

/// Runs a command on a node until it returns `true`. The command gets the replica and the outbox of the node's own
/// group. Giving up is a violation.
fn repeat_on_node<F: Future<Output = bool> + Send + 'static>(
    world: &mut World,
    node: NodeId,
    what: &str,
    mut command: impl FnMut(Replica, Outbox) -> F,
) -> Option<()> {
    for _attempt in 0..ATTEMPTS_MAX {
        world.wait_until("the operator's node is open", |world| {
            world.sites.get(&node).and_then(|site| site.life.as_ref()).is_some_and(|life| life.seen.is_open())
        })?;
        let life = world.sites.get(&node)?.life.as_ref()?;
        let running = command(life.seen.context()?.replica(GroupId(node.0))?, life.seen.outbox()?.clone());
        let (sender, result) = oneshot::channel();
        life.spawn(async move { _ = sender.send(running.await) });
        // A crash of the node drops the sender.
        if world.wait_for(async move { result.await.ok() }) == Some(true) {
            return Some(());
        }
        world.run_until(world.now_ms + RETRY_DELAY_MS);
    }
    world.auditor.record_violation(format!("{what} did not succeed in {ATTEMPTS_MAX} attempts"));
    None
}
