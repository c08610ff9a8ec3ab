//! Opens the groups of a temporary restore, so that the usual services can read them.
//!
//! **Architecture invariant**: nothing here starts a network, an outbox or another worker. A node on the same data would
//! repeat the backup's pending payments, refunds, e-mails and webhooks.

use std::sync::Arc;

use marquee_cluster::context::NodeContext;
use marquee_cluster::replica::{Failure, Replica, ReplicaOptions};
use marquee_cluster::rpc::handlers::serve_own_replicas;
use marquee_replication::{GroupError, GroupId, GroupNetwork, GroupOptions, Store, StoreError};
use marquee_services::holds::live::LiveUpdates;
use marquee_services::holds::unpaid_limit::UnpaidSeatLimiter;
use marquee_services::sales::SalesService;
use marquee_services::tickets::codes::TicketKeys;
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::keys::{KeyError, KeyFolder, PublicKeys};
use marquee_state::levels;
use marquee_state::secret_files::SecretFiles;

use super::TemporaryRestore;
use crate::node::system_clock;

/// The restored groups, which this process leads.
pub struct OfflineCluster<'r> {
    restored: &'r TemporaryRestore,
    store: Store,
    context: Arc<NodeContext>,
}

/// Error returned when the restored groups cannot be opened.
#[derive(Debug, thiserror::Error)]
pub enum OfflineError {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Group(#[from] GroupError),
    #[error(transparent)]
    Keys(#[from] KeyError),
    #[error(transparent)]
    Failed(#[from] Failure),
}

impl<'r> OfflineCluster<'r> {
    /// Opens only the store. Call [`close`](Self::close) even if opening the groups fails.
    pub fn new(restored: &'r TemporaryRestore) -> Result<Self, StoreError> {
        let context = NodeContext::standalone(system_clock());
        serve_own_replicas(&context);
        Ok(Self { restored, store: Store::open(restored.store.clone())?, context })
    }

    /// Opens every group, and returns a service that reaches them all.
    pub async fn open_groups(&self) -> Result<SalesService, OfflineError> {
        // The directory decides which part of a box office's catalog is trusted.
        let directory = self.open_group(DIRECTORY_GROUP).await?;
        for group in self.restored.summary.found.keys().filter(|group| **group != DIRECTORY_GROUP) {
            self.open_group(*group).await?;
        }
        let options = &self.restored.store;
        let folder = KeyFolder::open(&options.data_dir)?.with_files(&SecretFiles::new(options.key.as_ref()));
        // A new key would sign codes that no ticket has.
        folder.require_key("ticket")?;
        let keys =
            TicketKeys::open(&folder)?.with_cluster_keys(Arc::clone(&self.context.views), &PublicKeys::new());
        Ok(SalesService::new(
            directory,
            Arc::new(LiveUpdates::new(&self.context.workers, None)),
            Arc::new(UnpaidSeatLimiter::new(0)),
            Arc::new(keys),
            &self.context.settings().cluster,
        ))
    }

    /// Closes the replicas, and then their store.
    pub async fn close(self) -> Result<(), StoreError> {
        for replica in self.context.replicas() {
            replica.close().await;
        }
        self.store.close().await
    }

    async fn open_group(&self, group: GroupId) -> Result<Replica, OfflineError> {
        let options = ReplicaOptions {
            group: GroupOptions::new(group, self.restored.summary.node, system_clock()),
            network: GroupNetwork::standalone(),
            founds: true,
            ledger: marquee_ledger::Options::default(),
            level_max: levels::LATEST,
            clock: system_clock(),
            context: Arc::clone(&self.context),
        };
        let replica = Replica::open(&self.store, options, Vec::new()).await?;
        // A leader has applied the restore's last entry, which can hold erasures.
        replica.read_barrier().await?;
        Ok(replica)
    }
}
