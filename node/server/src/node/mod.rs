//! A node's lifecycle: open, serve and shut down without losing data.
//!
//! [`Node::open`] starts everything below HTTP: keys, storage, replicas and the outbox. CLI commands use it
//! too. [`Node::serve`] serves HTTP until shutdown is requested or the storage fails. Shutdown runs in
//! reverse order. In-flight requests finish first, because buyers may be waiting for payments in the outbox.
//! [`Node::close`] then stops the outbox, and closes the log and the state.

mod admin;
mod errors;
mod open;
mod providers;
mod reconfiguration;
mod serve;
mod storage;
mod workers;

use std::sync::Arc;

use marquee_cluster::membership::net::ClusterNetwork;
use marquee_cluster::timekeeper::Timekeeper;
use marquee_compile_once::compile_once;
use marquee_http::App;
use marquee_http::pipeline::group_servers::{GroupServer, GroupServers};
use marquee_replication::StoreError;
use tokio::task::JoinHandle;

pub use self::admin::{ClockCorrection, backup_source, confirm_clock};
pub use self::errors::{OpenError, ServeError};
pub use self::open::system_clock;
pub use self::providers::{
    build_email_sender, build_gateways, build_stripe, check_providers, inline_secrets,
};
pub(crate) use self::reconfiguration::SettingsWatcher;
pub use self::storage::{is_replicated_elsewhere, load_membership, store_options, with_replicated_settings};
pub use self::workers::{describe_node, follow_leader_hints, register_node, remove_lost_nodes};
use crate::groups::GroupManager;

/// A running node with its storage, replicas and background workers. It accepts requests only during
/// [`Node::serve`].
pub struct Node {
    front: GroupServer,
    groups: Arc<GroupManager>,
    net: Option<Arc<ClusterNetwork>>,
    keeper: Arc<Timekeeper>,
    /// The task that keeps the search index in sync with the catalog.
    indexing: JoinHandle<()>,
    /// The task that fetches and garbage-collects image files.
    upkeep: JoinHandle<Option<()>>,
    /// The task that measures the load and sets the shedding level.
    load_monitor: JoinHandle<Option<()>>,
    /// The task that fetches and activates rotated signing keys.
    key_rotation: JoinHandle<Option<()>>,
    /// The task that observes the gateway, e-mail, the disk and backups for the cluster status.
    health_monitor: JoinHandle<()>,
    /// The task that applies changed settings.
    reconfiguration: JoinHandle<Option<()>>,
    /// The task that acts on demand forecasts.
    forecasting: JoinHandle<Option<()>>,
    sales_indexing: JoinHandle<Option<()>>,
    /// The task that removes erased data from the database files.
    overwriting: JoinHandle<()>,
    /// The task that compresses past performances in memory.
    compaction: JoinHandle<Option<()>>,
}

impl Node {
    /// Returns the application state that request handlers use.
    #[must_use]
    pub const fn app(&self) -> &App {
        &self.front.app
    }

    /// Returns the servers of the groups that this node replicates.
    #[must_use]
    pub fn servers(&self) -> &GroupServers {
        self.groups.servers()
    }

    /// Returns the node's clock.
    #[must_use]
    pub const fn timekeeper(&self) -> &Arc<Timekeeper> {
        &self.keeper
    }

    /// Returns the cluster networking, or `None` on a standalone node.
    #[must_use]
    pub const fn net(&self) -> Option<&Arc<ClusterNetwork>> {
        self.net.as_ref()
    }

    /// Shuts down everything below HTTP. Acknowledged writes are durable.
    ///
    /// # Errors
    /// If the storage failed. The next start then replays the missing state from the log.
    #[compile_once]
    pub async fn close(self) -> Result<(), StoreError> {
        self.app().stopping.cancel();
        // Commit the e-mails in flight while this node still leads. Otherwise the next leader resends them.
        self.app().replica.context().workers.drain_groups().await;
        if let Some(net) = &self.net {
            net.stop().await;
        }
        // Wait for the indexer to release its lock on the search index. Ignore a panic: the next start
        // repairs the index.
        let _ = self.indexing.await;
        let _ = self.upkeep.await;
        let _ = self.load_monitor.await;
        let _ = self.key_rotation.await;
        let _ = self.health_monitor.await;
        let _ = self.reconfiguration.await;
        let _ = self.forecasting.await;
        let _ = self.sales_indexing.await;
        let _ = self.overwriting.await;
        let _ = self.compaction.await;
        self.groups.close().await;
        if let Some(net) = &self.net {
            net.close().await;
        }
        self.groups.store().clone().close().await
    }
}
