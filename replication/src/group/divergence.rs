//! A replica's divergence status, and whether it may serve.

use std::fmt;

use tokio::sync::watch;

use crate::identity::NodeId;

/// Whether a replica's state matches the other replicas, as of the last comparison.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DivergenceStatus {
    /// The state matches a majority of the voters up to this index. The index is 0 if nothing has been
    /// compared since the group was opened, as with a sole voter.
    Agrees {
        /// The last log index that was compared.
        upto: u64,
    },
    /// The replica has diverged: a majority of the voters agree with each other but not with it. It serves no
    /// requests, applies no entries, and fetches a replacement state from one of them.
    Diverged {
        /// The log index at which the divergence was detected. The first difference may be earlier.
        since: u64,
    },
    /// The replicas have diverged, and no state has a majority of the voters. No replica serves or sends its
    /// state until the tie is broken, either by a replica that was unreachable or by an operator; see
    /// [`resolve_divergence`](crate::Group::resolve_divergence).
    NoMajority {
        /// The log index at which the divergence was detected. The first difference may be earlier.
        since: u64,
    },
}

impl Default for DivergenceStatus {
    fn default() -> Self {
        Self::Agrees { upto: 0 }
    }
}

impl fmt::Display for DivergenceStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Agrees { upto } => write!(f, "agrees up to entry {upto}"),
            Self::Diverged { since } => write!(f, "diverged from the majority since entry {since}"),
            Self::NoMajority { since } => write!(f, "no majority since entry {since}"),
        }
    }
}

/// The shared divergence status, which the group's tasks read without blocking.
#[derive(Debug, Default)]
pub(super) struct DivergenceTracker(watch::Sender<TrackerState>);

/// The value held by [`DivergenceTracker`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct TrackerState {
    pub(super) standing: DivergenceStatus,
    /// The Raft term in which this node is the leader. It is 0 if the node is not the leader, or has not yet
    /// applied everything that earlier leaders acknowledged.
    pub(super) elected: u64,
    /// The last leadership term in which this node's state was confirmed, which allows it to serve.
    pub(super) confirmed: u64,
    /// Whether a diverged replica has a replacement state that has not been compared yet.
    is_renewed: bool,
    /// The node that an operator declared authoritative. Cleared once there is a majority again.
    chosen: Option<NodeId>,
}

impl TrackerState {
    /// Returns whether this node was elected and is waiting for the other voters' digests.
    pub(super) fn is_unconfirmed_leader(&self) -> bool {
        self.elected > self.confirmed && self.matches_majority()
    }

    fn matches_majority(&self) -> bool {
        matches!(self.standing, DivergenceStatus::Agrees { .. })
    }
}

impl DivergenceTracker {
    pub(super) fn watch(&self) -> watch::Receiver<TrackerState> {
        self.0.subscribe()
    }

    pub(super) fn status(&self) -> DivergenceStatus {
        self.0.borrow().standing
    }

    /// Returns whether this replica has the majority's state, as far as is known.
    pub(super) fn matches_majority(&self) -> bool {
        self.0.borrow().matches_majority()
    }

    pub(super) fn is_diverged(&self) -> bool {
        matches!(self.status(), DivergenceStatus::Diverged { .. })
    }

    /// Returns whether the state has diverged and must not be modified.
    pub(super) fn is_frozen(&self) -> bool {
        let found = self.0.borrow();
        matches!(found.standing, DivergenceStatus::Diverged { .. }) && !found.is_renewed
    }

    /// Records that the diverged state was replaced, or turned out to match the majority. The next comparison
    /// verifies the state.
    pub(super) fn mark_replaced(&self) {
        self.update(|found| found.is_renewed = true);
    }

    /// Returns whether this node may respond as the leader of `term`. A confirmation in a later term covers
    /// earlier terms too.
    pub(super) fn may_serve(&self, term: u64) -> bool {
        let found = self.0.borrow();
        found.matches_majority() && found.confirmed >= term
    }

    /// Records that this node leads in `term` and has applied everything that earlier leaders acknowledged.
    /// Pass 0 if it does not lead.
    pub(super) fn set_elected_term(&self, term: u64) {
        self.update(|found| found.elected = term);
    }

    /// Returns the node that an operator declared authoritative, if any.
    pub(super) fn authoritative_node(&self) -> Option<NodeId> {
        self.0.borrow().chosen
    }

    /// Records an operator's choice of the authoritative node. Returns `false` if there is no conflict that
    /// the choice could resolve.
    pub(super) fn set_authoritative_node(&self, right: NodeId) -> bool {
        let is_open = |found: &TrackerState| matches!(found.standing, DivergenceStatus::NoMajority { .. });
        self.update(|found| {
            if is_open(found) {
                found.chosen = Some(right);
            }
        });
        let found = self.0.borrow();
        is_open(&found) || found.chosen == Some(right)
    }

    /// Returns whether this node may send its state to other replicas.
    pub(super) fn may_send_state(&self, node: NodeId) -> bool {
        let found = self.0.borrow();
        found.matches_majority()
            || (matches!(found.standing, DivergenceStatus::NoMajority { .. }) && found.chosen == Some(node))
    }

    /// Waits until the state has been compared up to `index` or found to differ.
    pub(super) async fn wait_until_compared(&self, index: u64) {
        // The channel cannot close while `self` is borrowed.
        let _ = self
            .watch()
            .wait_for(|found| !matches!(found.standing, DivergenceStatus::Agrees { upto } if upto < index))
            .await;
    }

    /// Lets this node serve as the leader of `term` without comparing states. Used for a sole voter.
    pub(super) fn confirm_term(&self, term: u64) {
        self.update(|found| found.confirmed = term);
    }

    /// Records that a majority of the voters has this replica's state at index `upto`. `elected` is the term
    /// in which this node was the leader when the comparison started, or 0; the node may now serve in that
    /// term.
    pub(super) fn record_agreement(&self, upto: u64, elected: u64) {
        self.update(|found| {
            found.standing = DivergenceStatus::Agrees { upto };
            found.is_renewed = false;
            found.chosen = None;
            found.confirmed = found.confirmed.max(elected);
        });
    }

    /// Records that this replica has stopped serving, and returns whether the status changed. A diverged
    /// replica stays diverged until its state is replaced.
    pub(super) fn stop_serving(&self, standing: DivergenceStatus) -> bool {
        self.update(|found| {
            let is_news = match (found.standing, standing) {
                (DivergenceStatus::Agrees { .. }, _)
                | (DivergenceStatus::NoMajority { .. }, DivergenceStatus::Diverged { .. }) => true,
                (DivergenceStatus::Diverged { .. }, DivergenceStatus::Diverged { .. }) => found.is_renewed,
                (DivergenceStatus::Diverged { .. } | DivergenceStatus::NoMajority { .. }, _) => false,
            };
            if is_news {
                found.standing = standing;
                found.is_renewed = false;
            }
        })
    }

    fn update(&self, change: impl FnOnce(&mut TrackerState)) -> bool {
        self.0.send_if_modified(|found| {
            let before = *found;
            change(found);
            *found != before
        })
    }
}
