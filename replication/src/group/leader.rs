//! Tracks the group's leader.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use openraft::async_runtime::watch::WatchReceiver;
use openraft::{Raft, ServerState};
use tokio::sync::watch;

use super::consensus::Consensus;
use super::state::{GroupState, GroupStatus};
use crate::identity::NodeId;

/// This node's view of a group's leadership.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LeaderView {
    /// The leader. This is only a hint: it may have failed without being detected yet.
    pub home: Option<NodeId>,
    /// The Raft term. A view with a higher term is more recent.
    pub term: u64,
    /// Whether this node is the leader, has applied everything that earlier leaders acknowledged, and has the
    /// same state as a majority of the voters. A partitioned node keeps this flag until it learns of a new
    /// leader; use [`read_barrier`](crate::Group::read_barrier) to confirm leadership.
    pub is_home: bool,
}

/// The id of the leader if it is another node, readable without blocking.
#[derive(Debug, Default)]
pub(super) struct RemoteLeader(AtomicU64);

impl RemoteLeader {
    /// Returns the leader if it is another node.
    pub(super) fn leader_id(&self) -> Option<NodeId> {
        let home = self.0.load(Ordering::Acquire);
        (home != 0).then_some(NodeId(home))
    }
}

/// Publishes leadership changes until Raft stops.
pub(super) async fn track_leader(
    raft: Raft<Consensus, GroupState>,
    node: NodeId,
    view: watch::Sender<LeaderView>,
    elsewhere: Arc<RemoteLeader>,
    marks: Arc<GroupStatus>,
) {
    let mut found = marks.accord.watch();
    let mut server = raft.server_metrics();
    let mut data = raft.data_metrics();
    loop {
        let (home, term, leads) = {
            let server = server.borrow_and_update();
            (server.current_leader, server.vote.leader_id.term, server.state == ServerState::Leader)
        };
        // A new leader first appends a blank entry. Once an entry of its term is applied, all entries of
        // earlier leaders are applied too.
        let applied = data.borrow_and_update().last_applied;
        let is_elected = leads && home == Some(node) && applied.is_some_and(|at| at.leader_id.term == term);
        marks.accord.set_elected_term(if is_elected { term } else { 0 });
        if leads && marks.is_sole_voter(node) {
            marks.accord.confirm_term(term);
        }
        found.mark_unchanged();
        let is_home = is_elected && marks.accord.may_serve(term);
        // Do not report this node as the leader while divergence prevents it from serving.
        let home = home.filter(|home| *home != node || marks.accord.matches_majority());
        let other = home.filter(|home| *home != node);
        elsewhere.0.store(other.map_or(0, |home| home.0), Ordering::Release);
        view.send_if_modified(|view| {
            let now = LeaderView { home, term, is_home };
            let is_other = *view != now;
            *view = now;
            is_other
        });
        let changed = tokio::select! {
            biased;
            changed = server.changed() => changed,
            changed = data.changed(), if leads && !is_elected => changed,
            // `marks` owns the sender, so the channel never closes.
            _ = found.changed() => Ok(()),
        };
        if changed.is_err() {
            view.send_if_modified(|view| {
                let was_home = view.is_home;
                view.is_home = false;
                was_home
            });
            marks.accord.set_elected_term(0);
            return;
        }
    }
}
