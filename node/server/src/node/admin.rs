//! Operator actions that the CLI and the control socket share: confirming the clock and starting a backup.

use std::sync::Arc;

use marquee_cluster::membership::net::ClusterNetwork;
use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::timekeeper::Timekeeper;
use marquee_http::App;
use marquee_state::keys::{KeyError, KeyFolder};
use serde::{Deserialize, Serialize};

use crate::backup::BackupSource;

/// The effect of a clock confirmation on one group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClockCorrection {
    /// The group's id.
    pub group: String,
    /// How far the group's time was ahead of the clock, in milliseconds.
    pub was_ahead_ms: u64,
}

/// Applies an operator's confirmation that this machine's clock is correct. A standalone node resumes sales,
/// and the groups that this node leads reset their time to the clock.
///
/// # Errors
/// If a group does not respond.
pub async fn confirm_clock(app: &App, keeper: &Timekeeper) -> Result<Vec<ClockCorrection>, Failure> {
    keeper.confirm();
    let mut set = Vec::new();
    // A standalone node that was just opened is about to become the leader.
    let is_home = |replica: &Replica| app.net.is_none() || replica.is_leader();
    for replica in app.replica.context().replicas().into_iter().filter(is_home) {
        if app.net.is_none() {
            replica.raise_feature_level().await?;
        }
        let was_ahead_ms = replica.reset_time_to_clock().await?;
        tracing::info!(group = %replica.id(), was_ahead_ms, "operator confirmed the clock");
        set.push(ClockCorrection { group: replica.id().to_string(), was_ahead_ms });
    }
    Ok(set)
}

/// Returns the data that a backup on this node starts from.
///
/// # Errors
/// If the node's keys cannot be read.
pub fn backup_source(app: &App) -> Result<BackupSource, KeyError> {
    let context = app.replica.context();
    let view = context.views.current();
    let cluster = |net: &Arc<ClusterNetwork>| {
        let members = view.members().map(|node| node.id).collect();
        (net.belonging.cluster_name().to_owned(), members, view.groups().keys().copied().collect())
    };
    Ok(BackupSource {
        node: app.geo.local_node_id(),
        cluster: app.net.as_ref().map(cluster),
        replicas: context.replicas(),
        net: app.net.clone(),
        images: Arc::clone(&app.images.store),
        keys: KeyFolder::open(&app.settings.storage.data_dir)?.with_files(&context.secret_files()),
        now_ms: app.replica.now_ms(),
    })
}
