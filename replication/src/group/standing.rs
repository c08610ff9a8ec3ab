//! A replica's divergence status, and whether it may serve.

use std::fmt;

use tokio::sync::watch;

use crate::identity::NodeId;

/// Whether a replica's state matches the other replicas, as of the last comparison.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// The state matches a majority of the voters up to this index. The index is 0 if nothing has been
    /// compared since the group was opened, as with a sole voter.
    Agrees {
        /// The last log index that was compared.
        upto: u64,
    },
    /// The replica has diverged: a majority of the voters agree with each other but not with it. It serves no
    /// requests, applies no entries, and fetches a replacement state from one of them.
    Parted {
        /// The log index at which the divergence was detected. The first difference may be earlier.
        since: u64,
    },
    /// The replicas have diverged, and no state has a majority of the voters. No replica serves or sends its
    /// state until the tie is broken, either by a replica that was unreachable or by an operator; see
    /// [`reconcile`](crate::Group::reconcile).
    NoMajority {
        /// The log index at which the divergence was detected. The first difference may be earlier.
        since: u64,
    },
}

impl Default for Standing {
    fn default() -> Self {
        Self::Agrees { upto: 0 }
    }
}

impl fmt::Display for Standing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Agrees { upto } => write!(f, "agrees up to entry {upto}"),
            Self::Parted { since } => write!(f, "diverged from the majority since entry {since}"),
            Self::NoMajority { since } => write!(f, "no majority since entry {since}"),
        }
    }
}

/// The shared divergence status, which the group's tasks read without blocking.
#[derive(Debug, Default)]
pub(super) struct Accord(watch::Sender<Found>);

/// The value held by [`Accord`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Found {
    pub(super) standing: Standing,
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

impl Found {
    /// Returns whether this node was elected and is waiting for the other voters' digests.
    pub(super) fn is_unconfirmed(&self) -> bool {
        self.elected > self.confirmed && self.agrees()
    }

    fn agrees(&self) -> bool {
        matches!(self.standing, Standing::Agrees { .. })
    }
}

impl Accord {
    pub(super) fn watch(&self) -> watch::Receiver<Found> {
        self.0.subscribe()
    }

    pub(super) fn standing(&self) -> Standing {
        self.0.borrow().standing
    }

    /// Returns whether this replica has the majority's state, as far as is known.
    pub(super) fn agrees(&self) -> bool {
        self.0.borrow().agrees()
    }

    pub(super) fn is_parted(&self) -> bool {
        matches!(self.standing(), Standing::Parted { .. })
    }

    /// Returns whether the state has diverged and must not be modified.
    pub(super) fn is_frozen(&self) -> bool {
        let found = self.0.borrow();
        matches!(found.standing, Standing::Parted { .. }) && !found.is_renewed
    }

    /// Records that the diverged state was replaced, or turned out to match the majority. The next comparison
    /// verifies the state.
    pub(super) fn note_renewed(&self) {
        self.change(|found| found.is_renewed = true);
    }

    /// Returns whether this node may respond as the leader of `term`. A confirmation in a later term covers
    /// earlier terms too.
    pub(super) fn lets_serve(&self, term: u64) -> bool {
        let found = self.0.borrow();
        found.agrees() && found.confirmed >= term
    }

    /// Records that this node leads in `term` and has applied everything that earlier leaders acknowledged.
    /// Pass 0 if it does not lead.
    pub(super) fn note_elected(&self, term: u64) {
        self.change(|found| found.elected = term);
    }

    /// Returns the node that an operator declared authoritative, if any.
    pub(super) fn chosen(&self) -> Option<NodeId> {
        self.0.borrow().chosen
    }

    /// Records an operator's choice of the authoritative node. Returns `false` if there is no conflict that
    /// the choice could resolve.
    pub(super) fn choose(&self, right: NodeId) -> bool {
        let is_open = |found: &Found| matches!(found.standing, Standing::NoMajority { .. });
        self.change(|found| {
            if is_open(found) {
                found.chosen = Some(right);
            }
        });
        let found = self.0.borrow();
        is_open(&found) || found.chosen == Some(right)
    }

    /// Returns whether this node may send its state to other replicas.
    pub(super) fn may_give(&self, node: NodeId) -> bool {
        let found = self.0.borrow();
        found.agrees()
            || (matches!(found.standing, Standing::NoMajority { .. }) && found.chosen == Some(node))
    }

    /// Waits until the state has been compared up to `index` or found to differ.
    pub(super) async fn compared(&self, index: u64) {
        // The channel cannot close while `self` is borrowed.
        let _ = self
            .watch()
            .wait_for(|found| !matches!(found.standing, Standing::Agrees { upto } if upto < index))
            .await;
    }

    /// Lets this node serve as the leader of `term` without comparing states. Used for a sole voter.
    pub(super) fn confirm(&self, term: u64) {
        self.change(|found| found.confirmed = term);
    }

    /// Records that a majority of the voters has this replica's state at index `upto`. `elected` is the term
    /// in which this node was the leader when the comparison started, or 0; the node may now serve in that
    /// term.
    pub(super) fn agree(&self, upto: u64, elected: u64) {
        self.change(|found| {
            found.standing = Standing::Agrees { upto };
            (found.is_renewed, found.chosen) = (false, None);
            found.confirmed = found.confirmed.max(elected);
        });
    }

    /// Records that this replica has stopped serving, and returns whether the status changed. A diverged
    /// replica stays diverged until its state is replaced.
    pub(super) fn stop_serving(&self, standing: Standing) -> bool {
        self.change(|found| {
            let is_news = match (found.standing, standing) {
                (Standing::Agrees { .. }, _) | (Standing::NoMajority { .. }, Standing::Parted { .. }) => true,
                (Standing::Parted { .. }, Standing::Parted { .. }) => found.is_renewed,
                (Standing::Parted { .. } | Standing::NoMajority { .. }, _) => false,
            };
            if is_news {
                (found.standing, found.is_renewed) = (standing, false);
            }
        })
    }

    fn change(&self, change: impl FnOnce(&mut Found)) -> bool {
        self.0.send_if_modified(|found| {
            let before = *found;
            change(found);
            *found != before
        })
    }
}
