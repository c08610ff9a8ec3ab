//! Leaving the [sandbox mode](PaymentMode) on an installation's only node.
//!
//! The groups are opened without a listener, a cluster network or workers, so nothing is sold, charged or sent
//! meanwhile. Every change is a log entry, which nodes that join later and the archive replay.

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_cluster::context::NodeContext;
use marquee_cluster::membership::identity::ClusterMembership;
use marquee_cluster::payments::payment_mode::{GATEWAY_IN_USE, PaymentMode, has_gateway_payments};
use marquee_cluster::replica::{Clock, Failure, Replica, ReplicaOptions};
use marquee_cluster::settings::SettingsFile;
use marquee_config::Settings;
use marquee_ledger::operations::migration::MigrationPhase;
use marquee_ledger::{FatalError, Order};
use marquee_replication::{GroupError, GroupId, GroupNetwork, GroupOptions, NodeId, Store, StoreError};
use marquee_state::directory::{
    self, DIRECTORY_GROUP, DirectoryView, GroupKind, NamedRecord, SharedDirectoryView,
};
use marquee_state::levels;
use marquee_state::machine::{Answer, Command};
use marquee_state::sandbox::{PAYMENT_MODE_RECORD, SandboxData, plan_removal};

/// The reason why an installation cannot go live, or cannot start.
#[derive(Debug, thiserror::Error)]
pub enum GoLiveError {
    /// The settings are for live payments, but the data has sandbox sales.
    #[error(
        "it has sandbox data, and cluster.payments has a live key or gateway = \"none\"; run `marquee go-live`, or \
         restore the test settings"
    )]
    LiveKey,
    /// The installation is live, but the settings are for test payments.
    #[error(
        "it is live, and cluster.payments has the sandbox or a test key, whose orders would stay in the books; use \
         live keys or gateway = \"none\", and test on a separate installation"
    )]
    TestKey,
    /// The settings turn the payment gateway off, although it is in use.
    #[error("{}", GATEWAY_IN_USE)]
    GatewayInUse,
    /// The configuration file of one node in a cluster turns the payment gateway off.
    #[error(
        "one node's file cannot turn off a cluster's gateway; restore cluster.payments, run `marquee cluster settings \
         adopt`, and then `marquee cluster settings set cluster.payments.gateway=none`"
    )]
    GatewayOfCluster,
    /// An earlier run removed only part of the sandbox data.
    #[error("going live was interrupted; repeat `marquee go-live` with --delete-orders to finish it")]
    Interrupted,
    /// The cluster has other nodes, which the text lists.
    #[error(
        "going live needs a cluster of one node, but it also has {0}. With the test keys, start all nodes, and run \
         `marquee cluster remove NODE --yes` for each of the others while it runs. Join them again after going live"
    )]
    OtherNodes(String),
    /// This group has a replica on another node.
    #[error(
        "this node is not the only replica of {0}. With the test keys, start the node, and wait until `marquee \
         cluster groups` lists no other replica"
    )]
    OtherReplicas(GroupId),
    /// A venue or an account shard is moving, or a takeover is unfinished.
    #[error(
        "a move or takeover is unfinished. With the test keys, start the node, and wait until `marquee cluster \
         status` reports no move and no conflict"
    )]
    Moving,
    /// This group rejected a command, for the given reason.
    #[error("{0} rejected a step of going live: {1}")]
    Rejected(GroupId, String),
    /// The node's storage failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// A Raft group failed.
    #[error(transparent)]
    Group(#[from] GroupError),
    /// A command or read got no result.
    #[error(transparent)]
    Failure(#[from] Failure),
    /// The stored state could not be read.
    #[error(transparent)]
    State(#[from] FatalError),
}

/// The sandbox data of all groups, and the commands that remove it.
#[derive(Default)]
pub struct RemovalPlan {
    /// A summary of the data that would be removed.
    pub data: SandboxData,
    /// Whether a restore or recovery may have undone the record of an earlier live key.
    pub has_lost_history: bool,
    /// The imported orders that were scanned or changed in Marquee, perhaps as a test.
    pub touched_orders: Vec<Order>,
    commands: Vec<(Replica, Vec<Command>)>,
}

/// The groups of a node that is not running. Call [`close`](Self::close) after use.
pub struct StoppedNode {
    store: Store,
    node: NodeId,
    has_peers: bool,
    context: Arc<NodeContext>,
}

/// Rejects the start of a node whose data is partly deleted, or that would mix test and live payments. Without sandbox
/// data, a live key ends the sandbox mode.
pub(crate) async fn check_start(
    store: &Store,
    membership: Option<&ClusterMembership>,
    settings: &Settings,
    is_test_mode: bool,
) -> Result<(), GoLiveError> {
    let stopped = StoppedNode::new(store, membership);
    let mode = match stopped.mode() {
        // Opening the groups reports unreadable storage with advice for its repair.
        Err(_unreadable) if is_test_mode => return Ok(()),
        mode => mode?,
    };
    if matches!(mode, PaymentMode::Live | PaymentMode::WithoutGateway) && is_test_mode {
        // A node of a larger cluster may have yet to fetch the live settings.
        return if stopped.is_alone()? { Err(GoLiveError::TestKey) } else { Ok(()) };
    }
    if mode == PaymentMode::WithoutGateway && stopped.is_alone()? {
        let result = stopped.set_mode(PaymentMode::Live).await;
        stopped.close().await;
        return result;
    }
    if mode != PaymentMode::GoingLive && (is_test_mode || mode != PaymentMode::Sandbox) {
        return Ok(());
    }
    // A node that joined later can be in the middle of the log. A key in the replicated settings was checked there.
    if !stopped.is_alone()? {
        let is_checked = is_test_mode || SettingsFile::exists(&settings.storage.data_dir);
        return if is_checked { Ok(()) } else { Err(GoLiveError::LiveKey) };
    }
    let result = stopped.go_live_if_unused().await;
    stopped.close().await;
    result
}

/// Like [`check_start`], for settings that turn the gateway off. Also rejects data with real gateway payments.
pub(crate) async fn check_start_without_gateway(
    store: &Store,
    membership: Option<&ClusterMembership>,
    settings: &Settings,
) -> Result<(), GoLiveError> {
    let stopped = StoppedNode::new(store, membership);
    // Opening the groups reports unreadable storage with advice for its repair.
    let Ok(mode) = stopped.mode() else { return Ok(()) };
    if mode == PaymentMode::WithoutGateway || stopped.is_catching_up()? {
        return Ok(());
    }
    if !stopped.is_alone()? {
        let is_checked = SettingsFile::exists(&settings.storage.data_dir);
        return if is_checked { Ok(()) } else { Err(GoLiveError::GatewayOfCluster) };
    }
    let result = stopped.turn_gateway_off(mode).await;
    stopped.close().await;
    result
}

impl StoppedNode {
    /// Wraps the store without opening a group. `membership` is `None` for a standalone node.
    pub fn new(store: &Store, membership: Option<&ClusterMembership>) -> Self {
        Self {
            store: store.clone(),
            node: membership.map_or(NodeId(1), ClusterMembership::node),
            has_peers: membership.is_some_and(|membership| !membership.peers().is_empty()),
            context: NodeContext::standalone(stopped_clock()),
        }
    }

    /// Returns the stored mode. After a crash, it can be behind the log until [`plan`](Self::plan) has run.
    pub fn mode(&self) -> Result<PaymentMode, GoLiveError> {
        Ok(PaymentMode::from_record(&self.named_record(PAYMENT_MODE_RECORD)?))
    }

    /// Returns the directory's record of the cluster settings, which can be behind the log like the [mode](Self::mode).
    pub fn settings_record(&self) -> Result<NamedRecord, GoLiveError> {
        self.named_record(directory::SETTINGS_RECORD)
    }

    /// Stores the mode in the directory, replacing the current one.
    pub async fn set_mode(&self, mode: PaymentMode) -> Result<(), GoLiveError> {
        let directory = self.open_group(DIRECTORY_GROUP).await?;
        let version = self.named_record(PAYMENT_MODE_RECORD)?.version;
        Ok(mode.store(&directory, version).await?)
    }

    /// Applies the rest of each group's log, and plans the removal.
    pub async fn plan(&self) -> Result<RemovalPlan, GoLiveError> {
        self.require_only_node()?;
        let mut replicas = vec![self.open_group(DIRECTORY_GROUP).await?];
        self.require_only_node()?;
        let view = self.directory()?;
        if view.shards().moving.is_some() || view.placements().values().any(|venue| venue.moving_to.is_some())
        {
            return Err(GoLiveError::Moving);
        }
        for group in view.groups().values() {
            let is_former_office = group.kind == GroupKind::Solo
                && group.preferred != self.node
                && view.placements().values().all(|venue| venue.group != group.id);
            if group.id == DIRECTORY_GROUP || group.replicas.is_empty() || is_former_office {
                continue;
            }
            if !group.replicas.contains(&self.node) {
                return Err(GoLiveError::OtherReplicas(group.id));
            }
            replicas.push(self.open_group(group.id).await?);
        }
        let mut plan = RemovalPlan::default();
        for replica in replicas {
            let snapshot = replica.snapshot()?;
            let ledger = snapshot.ledger()?;
            let states = ledger.migration_states()?;
            if states
                .values()
                .any(|state| !matches!(state.stage, MigrationPhase::Owned | MigrationPhase::Gone))
            {
                return Err(GoLiveError::Moving);
            }
            plan.has_lost_history |= ledger.has_lost_history()?;
            plan.touched_orders.extend(ledger.all_touched_orders()?);
            let commands =
                plan_removal(&self.store.snapshot()?, &replica.id().table_prefix(), &mut plan.data)?;
            plan.commands.push((replica, commands));
        }
        Ok(plan)
    }

    /// Deletes the sandbox data and enters the live mode. The state file must already have [`PaymentMode::GoingLive`].
    pub async fn remove_sandbox_data(&self) -> Result<(), GoLiveError> {
        for (replica, commands) in self.plan().await?.commands {
            replica.raise_feature_level().await?;
            for command in commands {
                let answer = replica.propose_locally(command.encode()).await?;
                let is_applied = matches!(
                    answer,
                    Answer::Ledger(marquee_ledger::Answer { result: Ok(_), .. })
                        | Answer::Organizations(Ok(_))
                        | Answer::Shards(Ok(_))
                );
                if !is_applied {
                    return Err(GoLiveError::Rejected(replica.id(), format!("{answer:?}")));
                }
            }
        }
        self.set_mode(PaymentMode::Live).await
    }

    /// Closes the groups, but not the store.
    pub async fn close(self) {
        for replica in self.context.replicas() {
            replica.close().await;
        }
    }

    async fn go_live_if_unused(&self) -> Result<(), GoLiveError> {
        let data = self.plan().await?.data;
        let mode = self.mode()?;
        if mode == PaymentMode::GoingLive {
            Err(GoLiveError::Interrupted)
        } else if mode != PaymentMode::Sandbox {
            Ok(())
        } else if data == SandboxData::default() {
            self.set_mode(PaymentMode::Live).await
        } else {
            Err(GoLiveError::LiveKey)
        }
    }

    async fn turn_gateway_off(&self, mode: PaymentMode) -> Result<(), GoLiveError> {
        if matches!(mode, PaymentMode::Sandbox | PaymentMode::GoingLive) {
            self.go_live_if_unused().await?;
        }
        let mut groups = BTreeSet::from([DIRECTORY_GROUP]);
        groups.extend(self.directory()?.placements().values().map(|venue| venue.group));
        for group in groups {
            let snapshot = self.open_group(group).await?.snapshot()?;
            if has_gateway_payments(&snapshot.ledger()?)? {
                return Err(GoLiveError::GatewayInUse);
            }
        }
        self.set_mode(PaymentMode::WithoutGateway).await
    }

    async fn open_group(&self, id: GroupId) -> Result<Replica, GoLiveError> {
        if let Some(replica) = self.context.replica(id) {
            return Ok(replica);
        }
        let mut group = GroupOptions::new(id, self.node, stopped_clock());
        // The archive has yet to upload these entries.
        group.log_entries_kept = u64::MAX;
        let options = ReplicaOptions {
            group,
            network: GroupNetwork::standalone(),
            founds: false,
            ledger: marquee_ledger::Options::default(),
            level_max: levels::LATEST,
            clock: stopped_clock(),
            context: Arc::clone(&self.context),
        };
        let replica = Replica::open(&self.store, options, Vec::new()).await?;
        let members = replica.group().members();
        if !members.voters.iter().eq([&self.node]) || !members.learners.is_empty() {
            return Err(GoLiveError::OtherReplicas(id));
        }
        Ok(replica)
    }

    fn is_alone(&self) -> Result<bool, GoLiveError> {
        Ok(self.other_nodes()?.is_empty() && !self.is_catching_up()?)
    }

    fn require_only_node(&self) -> Result<(), GoLiveError> {
        let others = self.other_nodes()?;
        if others.is_empty() { Ok(()) } else { Err(GoLiveError::OtherNodes(others.join(", "))) }
    }

    /// Returns the names of the other members. A restored node has no peers, but still lists the lost ones.
    fn other_nodes(&self) -> Result<Vec<String>, GoLiveError> {
        let view = self.directory()?;
        let others = view.members().filter(|node| self.has_peers && node.id != self.node);
        Ok(others.map(|node| node.facts.name.clone()).collect())
    }

    /// Returns whether the stored directory is from before this node joined.
    fn is_catching_up(&self) -> Result<bool, GoLiveError> {
        Ok(self.has_peers && !self.directory()?.nodes().contains_key(&self.node))
    }

    fn directory(&self) -> Result<Arc<DirectoryView>, GoLiveError> {
        let state = self.store.snapshot()?;
        let views = SharedDirectoryView::default();
        views.apply_changes(
            &directory::Snapshot::new(&state, &DIRECTORY_GROUP.table_prefix()).all_as_changes()?,
        );
        Ok(views.current())
    }

    fn named_record(&self, name: &str) -> Result<NamedRecord, GoLiveError> {
        let state = self.store.snapshot()?;
        Ok(directory::Snapshot::new(&state, &DIRECTORY_GROUP.table_prefix()).named_record(name)?)
    }
}

/// A group's time never decreases, so entries keep the time of the last one. The running node checks the real clock.
fn stopped_clock() -> Clock {
    Arc::new(|| 1)
}

#[cfg(test)]
mod tests {
    use marquee_cluster::payments::payment_mode::forget_sandbox_mode;

    use super::*;

    async fn open_in_mode(mode: PaymentMode) -> (Replica, Store) {
        let (replica, store) = Replica::in_memory().await;
        mode.store(&replica, 0).await.unwrap();
        (replica, store)
    }

    #[tokio::test]
    async fn interrupted_removal_prevents_the_start_until_it_is_finished() {
        let (replica, store) = open_in_mode(PaymentMode::GoingLive).await;
        assert!(replica.put_named_record("gateway-jobs", 0, "job".into()).await.unwrap());
        replica.close().await;
        for is_test_mode in [true, false] {
            let result = check_start(&store, None, &Settings::default(), is_test_mode).await;
            assert!(matches!(result, Err(GoLiveError::Interrupted)), "{result:?}");
        }
        let node = StoppedNode::new(&store, None);
        node.remove_sandbox_data().await.unwrap();
        node.close().await;
        check_start(&store, None, &Settings::default(), false).await.unwrap();
        let state = store.snapshot().unwrap();
        assert_eq!(directory::Snapshot::new(&state, "g1").named_record("gateway-jobs").unwrap().version, 0);
    }

    #[tokio::test]
    async fn first_start_with_a_live_key_ends_the_sandbox_mode_for_good() {
        let (replica, store) = open_in_mode(PaymentMode::Sandbox).await;
        replica.close().await;
        for (is_test_mode, mode) in [(true, PaymentMode::Sandbox), (false, PaymentMode::Live)] {
            check_start(&store, None, &Settings::default(), is_test_mode).await.unwrap();
            assert_eq!(StoppedNode::new(&store, None).mode().unwrap(), mode);
        }
        let result = check_start(&store, None, &Settings::default(), true).await;
        assert!(matches!(result, Err(GoLiveError::TestKey)), "{result:?}");
    }

    #[tokio::test]
    async fn installation_without_a_gateway_accepts_a_live_key_but_no_test_key() {
        let (replica, store) = open_in_mode(PaymentMode::Sandbox).await;
        replica.close().await;
        check_start_without_gateway(&store, None, &Settings::default()).await.unwrap();
        assert_eq!(StoppedNode::new(&store, None).mode().unwrap(), PaymentMode::WithoutGateway);
        let result = check_start(&store, None, &Settings::default(), true).await;
        assert!(matches!(result, Err(GoLiveError::TestKey)), "{result:?}");
        check_start(&store, None, &Settings::default(), false).await.unwrap();
        assert_eq!(StoppedNode::new(&store, None).mode().unwrap(), PaymentMode::Live);
    }

    #[tokio::test]
    async fn unchecked_keys_make_the_mode_unknown() {
        let (replica, store) = open_in_mode(PaymentMode::Sandbox).await;
        forget_sandbox_mode(&replica).await.unwrap();
        assert_eq!(StoppedNode::new(&store, None).mode().unwrap(), PaymentMode::Unknown);
    }
}
