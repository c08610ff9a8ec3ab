//! The first step of a planned shutdown: a cluster member gives up its work while it still serves requests.

use std::time::Duration;

use marquee_cluster::membership::net::ClusterNetwork;
use marquee_cluster::replica::Replica;
use marquee_http::App;
use tokio::time::{Instant, sleep, sleep_until};

/// After this time, the node stops even if it still leads a group. The other replicas then elect a leader.
const HANDOVER_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Fails `/readyz`, then waits until other nodes lead this node's groups and load balancers have had
/// `limits.shutdown_delay` to notice. A node without live peers returns at once, because no other node can
/// take over.
pub async fn leave_service(app: &App) {
    let Some(net) = app.net.as_ref().filter(|net| !net.live_peers().is_empty()) else { return };
    tracing::info!("stopping: failing the readiness check and transferring leadership");
    // The rebalancer of each group reacts to this by transferring leadership.
    net.announce_shutdown();
    let began = Instant::now();
    wait_for_handover(app, net).await;
    if app.settings.http.monitor.is_some() {
        sleep_until(began + app.settings.limits.shutdown_delay).await;
        // A peer that runs an older release ignores the announcement, and may have handed leadership back.
        wait_for_handover(app, net).await;
    }
}

async fn wait_for_handover(app: &App, net: &ClusterNetwork) {
    let deadline = Instant::now() + HANDOVER_TIMEOUT;
    while app.replica.context().replicas().iter().any(|replica| awaits_successor(replica, net)) {
        if Instant::now() >= deadline {
            tracing::warn!("failed to transfer leadership in time; the other replicas will hold an election");
            return;
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Returns whether this node leads the group, and the voters that stay are a quorum without it.
fn awaits_successor(replica: &Replica, net: &ClusterNetwork) -> bool {
    let voters = replica.group().members().voters;
    let staying = voters.iter().filter(|voter| net.is_alive(**voter) && !net.is_shutting_down(**voter));
    replica.is_leader() && 2 * staying.count() > voters.len()
}
