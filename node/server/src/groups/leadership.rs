//! The worker that follows a group's leadership.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use marquee_cluster::replica::Replica;
use marquee_cluster::workers::Worker;
use marquee_services::outbox::Outbox;
use tokio_util::sync::CancellationToken;

/// Reacts to a group's leadership changes: tells other nodes about the leader through gossip, and runs the
/// outbox while this node is the leader.
pub(crate) async fn run_leadership_worker(
    replica: Replica,
    outbox: Outbox,
    gossip: Option<marquee_replication::gossip::Gossip>,
    stopping: CancellationToken,
) {
    let worker = replica.register_worker("leadership").with_stop_token(stopping.clone());
    // Whether the outbox is running. The flag lives outside the loop because the outbox keeps running when
    // the loop restarts.
    let works = AtomicBool::new(false);
    worker.run(|| follow_leadership(&worker, &replica, (&outbox, &works), gossip.as_ref(), &stopping)).await;
    if works.into_inner() {
        outbox.stop().await;
    }
}

async fn follow_leadership(
    worker: &Worker,
    replica: &Replica,
    (outbox, works): (&Outbox, &AtomicBool),
    gossip: Option<&marquee_replication::gossip::Gossip>,
    stopping: &CancellationToken,
) {
    let id = replica.id();
    let context = Arc::clone(replica.context());
    let key = marquee_replication::gossip::leader_hint_key(id);
    let mut views = replica.watch_leader();
    loop {
        let view = *views.borrow_and_update();
        if let Some(known) = view.home {
            context.home_client.record_hint(id, known, view.term);
        }
        context.spread.set_leader(id, view.is_home);
        if let Some(gossip) = gossip {
            match view.is_home {
                true => gossip.set(&key, marquee_replication::gossip::leader_hint_value(view.term, 0)),
                false => gossip.remove(&key),
            }
        }
        if view.is_home != works.load(Ordering::Relaxed) {
            context.home_client.notify_leader_change();
            if view.is_home {
                tracing::info!(group = %id, term = view.term, "this node became the leader");
                outbox.launch();
            } else {
                tracing::info!(group = %id, "this node is no longer the leader");
                outbox.stop().await;
            }
            works.store(view.is_home, Ordering::Relaxed);
        }
        worker.record_success();
        tokio::select! {
            changed = views.changed() => if changed.is_err() { break },
            () = stopping.cancelled() => break,
        }
    }
}
