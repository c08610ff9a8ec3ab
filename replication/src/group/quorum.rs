//! The voters that a group needs in order to elect a leader and to commit.

use std::collections::BTreeSet;
use std::time::Duration;

use openraft::RaftMetrics;
use serde::{Deserialize, Serialize};

use super::consensus::Consensus;
use super::members::is_unresponsive;
use crate::identity::NodeId;

/// A replica's view of its group's quorum. Unlike [`Members`](crate::Members), it includes a membership change that
/// is not committed yet, because Raft obeys a change as soon as it is in the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quorum {
    /// The group needs a majority of each set. There are several during a membership change.
    configurations: BTreeSet<BTreeSet<NodeId>>,
    /// The voters that do not respond to the leader. Empty on other replicas.
    unresponsive: BTreeSet<NodeId>,
}

impl Quorum {
    /// Returns the quorum that needs a majority of each of these sets of voters.
    #[must_use]
    pub fn new(configurations: BTreeSet<BTreeSet<NodeId>>) -> Self {
        Self { configurations, unresponsive: BTreeSet::new() }
    }

    /// Returns the voters of all configurations. There are none if the replica has not received a membership yet.
    #[must_use]
    pub fn voters(&self) -> BTreeSet<NodeId> {
        self.configurations.iter().flatten().copied().collect()
    }

    /// Counts the voters of the configuration that tolerates the fewest further failures. A voter is available if it
    /// is alive and responds to the leader.
    #[must_use]
    pub fn count(&self, is_alive: &dyn Fn(NodeId) -> bool) -> VoterCount {
        let counts = self.configurations.iter().map(|voters| VoterCount {
            available: voters.difference(&self.unresponsive).filter(|voter| is_alive(**voter)).count(),
            total: voters.len(),
        });
        counts.min_by_key(|count| count.spare()).unwrap_or_default()
    }

    pub(super) fn from_membership(metrics: &RaftMetrics<Consensus>) -> Self {
        // A new leader may discard an uncommitted change, so the committed membership still counts.
        let memberships = [&metrics.committed_membership_config, &metrics.membership_config];
        let configurations =
            memberships.into_iter().flat_map(|stored| stored.membership().get_joint_config());
        Self::new(configurations.cloned().collect())
    }

    pub(super) fn from_metrics(metrics: &RaftMetrics<Consensus>, lease: Duration) -> Self {
        let timeout = lease * 4;
        let mut quorum = Self::from_membership(metrics);
        if metrics.heartbeat.is_some() {
            quorum.unresponsive = quorum.voters();
            quorum
                .unresponsive
                .retain(|voter| *voter != metrics.id && is_unresponsive(metrics, timeout, *voter));
        }
        quorum
    }
}

/// The result of [`Quorum::count`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct VoterCount {
    /// The number of voters that can acknowledge an entry now.
    pub available: usize,
    /// The number of voters in the configuration.
    pub total: usize,
}

impl VoterCount {
    /// Returns how many more voters may fail, or `None` if the available ones are not a majority.
    #[must_use]
    pub const fn spare(self) -> Option<usize> {
        self.available.checked_sub(self.total / 2 + 1)
    }
}
