//! Decides whether a node can read a group's data from its own replica.
//!
//! An open replica is not enough. A new one is empty until it has caught up, and the replica of a node's own group
//! stays open after it was replaced, because its server receives the node's HTTP requests.

use std::time::Duration;

use marquee_compile_once::compile_once;
use marquee_replication::Level;
use marquee_state::directory::{DIRECTORY_GROUP, GroupKind};
use marquee_state::partition::Partition;

use super::Replica;

const REFRESH_INTERVAL: Duration = Duration::from_secs(2);

impl Replica {
    /// Returns this node's replica of the group that owns a partition, if it has a [current](Self::is_current) one.
    #[must_use]
    pub fn replica_for(&self, owner: Partition) -> Option<Self> {
        let group = self.context().owning_group(owner, self.id());
        let replica = if group == self.id() { self.clone() } else { self.context().replica(group)? };
        replica.is_current().then_some(replica)
    }

    /// Returns whether this replica has finished joining its group and is still assigned to this node. It may lag
    /// like any follower.
    #[must_use]
    pub fn is_current(&self) -> bool {
        if self.is_leader() {
            return true;
        }
        let view = self.context().views.current();
        let node = self.context().home_client.local_node();
        let Some(record) = view.groups().get(&self.id()) else { return !view.is_written_off(self.id()) };
        let members = self.group().members();
        let is_standby = record.kind == GroupKind::Solo && members.learners.contains(&node);
        record.replicas.contains(&node) && (is_standby || members.voters.contains(&node))
    }

    /// Returns whether this is the node's own group, and the directory no longer assigns it to the node.
    #[must_use]
    pub fn is_replaced(&self) -> bool {
        let view = self.context().views.current();
        let node = self.context().home_client.local_node();
        let is_elsewhere =
            view.groups().get(&self.id()).is_some_and(|record| !record.replicas.contains(&node));
        self.id().0 == node.0 && !self.is_leader() && (is_elsewhere || view.is_written_off(self.id()))
    }

    /// Returns the group's feature level. Unlike the level of the local log, it also rises after this replica was
    /// [replaced](Self::is_replaced).
    #[must_use]
    pub fn feature_level(&self) -> Level {
        let local = self.group().level();
        if local >= self.0.level_max {
            return local;
        }
        let (reported, _limits) = *self.0.leader_rules.read();
        local.max(reported.min(self.0.level_max))
    }

    /// Updates the [feature level](Self::feature_level) and the [limits](Self::current_limits) of a replaced replica
    /// from the group's leader. They stay unchanged while the leader does not respond. Runs until dropped.
    #[compile_once]
    pub async fn follow_leader_while_replaced(self) {
        loop {
            let is_gone = self.context().views.current().is_written_off(self.id());
            let group = if is_gone { DIRECTORY_GROUP } else { self.id() };
            if self.is_replaced()
                && let Ok(status) = self.fetch_group_status(group).await
            {
                *self.0.leader_rules.write() = (status.level, status.limits);
            }
            tokio::time::sleep(REFRESH_INTERVAL).await;
        }
    }
}
