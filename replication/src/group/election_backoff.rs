//! Lengthens a replica's timeouts after repeated elections without a lasting leader.
//!
//! A vote counts only if the voter syncs it to disk within the election timeout. With slower disks or peers, every
//! election would fail and start the next one. Likewise, a late response to a heartbeat is discarded. A leader that
//! gets only late responses cannot renew its lease and rejects all writes, while its followers see no reason to replace it.

use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::{Instant, ServerState};

use super::stalls::ALLOWANCE_MAX;
use super::{Group, GroupError, LeaderView, Timeouts, startup};
use crate::machine::Machine;

/// The number of checks that must find a new term. A failover with a split vote causes at most two.
const NEW_TERMS_MIN: u32 = 3;
/// A leader reports a voter as unresponsive after four leases, which must fit in the status's detection time.
const LEASE_MAX: Duration = Duration::from_secs(2);

#[derive(Debug, Default)]
pub(super) struct ElectionHistory {
    last: LeaderView,
    /// The number of checks that found a new term since a leader lasted from one check to the next.
    new_terms: u32,
}

impl ElectionHistory {
    /// Returns whether to back off.
    fn observe(&mut self, view: LeaderView) -> bool {
        let last = std::mem::replace(&mut self.last, view);
        if view.term > last.term {
            self.new_terms += 1;
        } else if view.home.is_some() && view.home == last.home {
            self.new_terms = 0;
        }
        let is_due = self.new_terms >= NEW_TERMS_MIN && view.home.is_none();
        if is_due {
            self.new_terms = 0;
        }
        is_due
    }
}

impl<M: Machine> Group<M> {
    /// Quadruples the election timeouts, up to a lease of two seconds, if elections keep failing. Returns whether it
    /// did. Call it once a second, and undo it later with [`set_timeouts`](Self::set_timeouts).
    ///
    /// # Errors
    /// If Raft fails to restart. The group has then stopped.
    pub async fn back_off_elections(&self) -> Result<bool, GroupError> {
        let inner = &self.inner;
        let view = self.leader_view();
        if !inner.lasting.marks.elections.lock().observe(view) {
            return Ok(false);
        }
        self.lengthen_timeouts().await
    }

    /// Steps down and lengthens the timeouts like [`back_off_elections`](Self::back_off_elections), if this node keeps
    /// stalling and has led for three seconds without renewing its lease. Returns whether it did. Call it only while a
    /// majority of the voters is alive, because longer timeouts cannot help otherwise.
    ///
    /// # Errors
    /// If Raft fails to restart. The group has then stopped.
    pub async fn back_off_heartbeats(&self) -> Result<bool, GroupError> {
        if self.is_starved_leader_without_lease() { self.lengthen_timeouts().await } else { Ok(false) }
    }

    fn is_starved_leader_without_lease(&self) -> bool {
        let engine = self.inner.engine.load_full();
        let lasting = &self.inner.lasting;
        let is_leader = engine.raft.server_metrics().borrow_watched().state == ServerState::Leader;
        let acked = engine.raft.data_metrics().borrow_watched().last_quorum_acked;
        is_leader
            && acked.is_some_and(|acked| acked.elapsed() > ALLOWANCE_MAX)
            && !lasting.network.recurring_stall().is_zero()
            && !lasting.marks.is_sole_voter(engine.options.node)
            && !lasting.marks.accord.is_diverged()
    }

    async fn lengthen_timeouts(&self) -> Result<bool, GroupError> {
        let inner = &self.inner;
        let _changing = inner.changing.lock().await;
        let current = self.timeouts();
        if current.election_max >= LEASE_MAX || inner.lasting.home_sender.lock().is_none() {
            return Ok(false);
        }
        let election_max = (current.election_max * 4).min(LEASE_MAX);
        let election_min = current.election_min.max(election_max / 2);
        startup::restart_engine(inner, Timeouts { election_min, election_max, ..current }, None).await?;
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::identity::NodeId;

    #[test]
    fn successful_failovers_cause_no_backoff() {
        let mut history = ElectionHistory::default();
        let mut observe = |term, home| history.observe(LeaderView { home, term, is_home: false });
        for term in 1..10 {
            assert_eq!([None, Some(NodeId(1)), Some(NodeId(1))].map(|home| observe(term, home)), [false; 3]);
        }
        assert_eq!([10, 11, 11, 12, 13].map(|term| observe(term, None)), [false, false, false, true, false]);
    }
}
