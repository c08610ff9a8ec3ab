//! The workers that publish a group's public state and seat availability to the feed.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::blocking::run_in_place;
use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::workers::Worker;
use marquee_ledger::operations::migration::MigrationState;
use marquee_ledger::{Change, PerformanceId};
use marquee_replication::feed::Feed;
use marquee_state::machine::CommitListener;
use parking_lot::Mutex;

/// Interval at which a group's leader publishes seat availability to the other nodes.
const AVAILABILITY_INTERVAL: Duration = Duration::from_secs(1);
/// The number of performances that a new leader checks per interval.
const BACKFILL_BATCH_SIZE: usize = 500;
/// An import changes hundreds of performances a second. Reading more than this many would stall the thread's other tasks.
const INLINE_READS_MAX: usize = 64;

/// Performances whose availability has changed since it was last published.
#[derive(Default)]
pub struct AvailabilityChanges(Mutex<BTreeSet<PerformanceId>>);

impl CommitListener for AvailabilityChanges {
    fn ledger_changed(&self, changes: &[Change]) {
        let mut dirty = self.0.lock();
        for change in changes {
            match change {
                Change::Seats(seats) => _ = dirty.insert(seats.performance),
                Change::Performance(performance) => _ = dirty.insert(*performance),
                Change::Task { .. } | Change::NextExpiry(_) | Change::Order { .. } | Change::Venue { .. } => {
                }
            }
        }
    }
}

/// Publishes changed seat availability to all nodes once a second, while this node is the group's leader. A
/// confined box office is not trusted to publish, so the other replicas of its group do that on its behalf.
pub(crate) async fn run_availability_feed(replica: Replica, dirty: Arc<AvailabilityChanges>) {
    let worker = replica.register_worker("availability-feed");
    worker.run(|| publish_availability(&worker, &replica, &dirty)).await;
}

async fn publish_availability(worker: &Worker, replica: &Replica, dirty: &AvailabilityChanges) {
    let spread = Arc::clone(&replica.context().spread);
    loop {
        tokio::time::sleep(AVAILABILITY_INTERVAL).await;
        let changed = std::mem::take(&mut *dirty.0.lock());
        let view = *replica.watch_leader().borrow();
        if changed.is_empty() || !(view.is_home || is_office_group(replica)) {
            continue;
        }
        let Ok(snapshot) = replica.snapshot() else { return };
        let Ok(ledger) = snapshot.ledger() else { continue };
        let publish = || {
            for &performance in &changed {
                if let Ok(Some((seq, report))) = replica.seat_report(&ledger, performance) {
                    let standing = ledger.migration_state(performance.partition()).ok();
                    let epoch = standing.and_then(MigrationState::ownership_epoch).unwrap_or(0);
                    let term = marquee_cluster::public_cache::ephemeral_term(epoch, view.term);
                    spread.publish_seat_report(replica.id(), performance, (term, seq), report);
                }
            }
        };
        if changed.len() > INLINE_READS_MAX {
            run_in_place(publish);
        } else {
            publish();
        }
        worker.record_success();
    }
}

fn is_office_group(replica: &Replica) -> bool {
    replica.context().views.current().office_of(replica.id()).is_some()
}

/// Once per Raft term, has the availability published that the feed lacks. The feed keeps it only in memory, and a
/// failed leader may not have published its last changes. Lists, searches and nodes without a replica have no other
/// source.
pub(super) async fn run_availability_backfill(replica: Replica, dirty: Arc<AvailabilityChanges>) {
    let worker = replica.register_worker("availability-backfill");
    worker.run(|| backfill_each_term(&worker, &replica, &dirty)).await;
}

async fn backfill_each_term(worker: &Worker, replica: &Replica, dirty: &AvailabilityChanges) {
    let mut completed_term = None;
    loop {
        tokio::time::sleep(AVAILABILITY_INTERVAL).await;
        let view = *replica.watch_leader().borrow();
        if completed_term == Some(view.term) || !(view.is_home || is_office_group(replica)) {
            worker.record_success();
            continue;
        }
        match worker.try_round(backfill(replica, dirty)).await {
            Ok(()) => completed_term = Some(view.term),
            Err(failure) => {
                tracing::warn!(group = %replica.id(), %failure, "failed to read the seat availability; will retry");
            }
        }
    }
}

async fn backfill(replica: &Replica, dirty: &AvailabilityChanges) -> Result<(), Failure> {
    let mut performances = unfinished_performances(replica);
    // Counting needs the hall's layout, and only a few are cached.
    performances.sort_by_key(|id| id.partition());
    for batch in performances.chunks(BACKFILL_BATCH_SIZE) {
        // This counts the seats of each performance that has not changed since the replica was opened.
        run_in_place(|| batch.iter().try_for_each(|id| mark_if_outdated(replica, dirty, *id)))?;
        tokio::time::sleep(AVAILABILITY_INTERVAL).await;
    }
    Ok(())
}

fn mark_if_outdated(
    replica: &Replica,
    dirty: &AvailabilityChanges,
    id: PerformanceId,
) -> Result<(), Failure> {
    let stored = replica.seat_report(&replica.snapshot()?.ledger()?, id)?.map(|(_seq, report)| report);
    let published = replica.context().spread.seat_report(id);
    // A standby replica may be older than the published value.
    if stored != published && (published.is_none() || replica.is_leader()) {
        dirty.0.lock().insert(id);
    }
    Ok(())
}

/// Lists the group's performances that have not started or are still on sale.
fn unfinished_performances(replica: &Replica) -> Vec<PerformanceId> {
    let view = replica.context().views.current();
    let now_ms = replica.now_ms();
    let catalog = replica.catalog_cache().read();
    catalog
        .unfinished_schedule(now_ms)
        .filter(|performance| view.group_of_venue(performance.id.partition()) == replica.id())
        .filter(|performance| catalog.is_published(performance))
        .map(|performance| performance.id)
        .collect()
}

/// Calls `publish` to republish a replica's public state whenever the state is opened or replaced, or the
/// feed loses its data.
pub(crate) async fn run_state_feed<P>(replica: Replica, feed: Feed, publish: impl Fn(Replica) -> P)
where
    P: Future<Output = Result<(), Failure>>,
{
    let worker = replica.register_worker("state-feed");
    worker.run(|| publish_state(&worker, &replica, &feed, &publish)).await;
}

async fn publish_state<P>(worker: &Worker, replica: &Replica, feed: &Feed, publish: &impl Fn(Replica) -> P)
where
    P: Future<Output = Result<(), Failure>>,
{
    let mut openings = replica.context().spread.watch_replica_opens();
    let mut lost = feed.watch_rebuilds();
    let mut published = None;
    loop {
        let opening = openings.borrow_and_update().get(&replica.id()).copied();
        let wanted = (opening, *lost.borrow_and_update());
        if let (Some(opening), _) = wanted
            && published != Some(wanted)
        {
            // A newly installed state is announced before it can be read, so wait until its log index has
            // been applied.
            let mut applied = replica.group().watch_applied_index();
            if applied.wait_for(|applied| *applied >= opening.index).await.is_err() {
                return;
            }
            match worker.try_round(publish(replica.clone())).await {
                Ok(()) => published = Some(wanted),
                Err(failure) => {
                    tracing::error!(%failure, "failed to read the state for the feed; will retry");
                    return;
                }
            }
        }
        tokio::select! {
            changed = openings.changed() => if changed.is_err() { return },
            changed = lost.changed() => if changed.is_err() { return },
        }
    }
}
