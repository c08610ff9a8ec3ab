//! Faster failure detection for nearby nodes.
//!
//! foca uses one timeout for all members, which has to suit the slowest link. A few peers with a short
//! round-trip time are therefore pinged separately and often. One that stays silent is reported to foca as
//! suspect.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::time::Instant;

use crate::identity::NodeId;

/// The maximum number of nearby peers that a node monitors.
pub const NEIGHBORS_MAX: usize = 3;
/// The maximum round-trip time of a neighbor.
pub(super) const ROUND_TRIP_MAX: Duration = Duration::from_millis(60);
/// The interval between pings to a neighbor.
pub(super) const PING_INTERVAL: Duration = Duration::from_millis(200);
/// The silence after which a neighbor is suspected.
pub(super) const SILENCE_TIMEOUT: Duration = Duration::from_millis(800);

/// The monitored peers, with the time of the last message from each.
#[derive(Default)]
pub(super) struct NeighborMonitor(BTreeMap<NodeId, Instant>);

impl NeighborMonitor {
    /// Selects the nearest active peers, comparing round-trip times in steps of 10 ms. Ties go to the next
    /// node ids in ring order, so that every node is some node's neighbor. A peer that is selected again
    /// keeps its last-seen time.
    pub(super) fn select_nearest(
        &mut self,
        now: Instant,
        own: NodeId,
        peers: impl Iterator<Item = (NodeId, Option<Duration>)>,
    ) {
        let mut near: Vec<(u128, u64, NodeId)> = Vec::new();
        for (peer, round_trip) in peers {
            // A broken connection has no round-trip time. Keep monitoring the peer, since it may have just
            // died.
            let round_trip = round_trip.or_else(|| self.0.contains_key(&peer).then_some(Duration::ZERO));
            if let Some(round_trip) = round_trip.filter(|round_trip| *round_trip <= ROUND_TRIP_MAX) {
                near.push((round_trip.as_millis() / 10, peer.0.wrapping_sub(own.0), peer));
            }
        }
        near.sort_unstable();
        near.truncate(NEIGHBORS_MAX);
        let before = std::mem::take(&mut self.0);
        self.0 = near
            .into_iter()
            .map(|(_round_trip, _place, peer)| (peer, before.get(&peer).copied().unwrap_or(now)))
            .collect();
    }

    pub(super) fn mark_seen(&mut self, now: Instant, peer: NodeId) {
        if let Some(heard) = self.0.get_mut(&peer) {
            *heard = now;
        }
    }

    pub(super) fn mark_all_seen(&mut self, now: Instant) {
        self.0.values_mut().for_each(|seen| *seen = now);
    }

    /// Returns the monitored peers.
    pub(super) fn monitored_peers(&self) -> impl Iterator<Item = NodeId> {
        self.0.keys().copied()
    }

    /// Removes and returns the peers that have been silent for too long. Each is reported once, and is
    /// monitored again after it responds.
    pub(super) fn take_silent_peers(&mut self, now: Instant) -> Vec<NodeId> {
        let silent: Vec<NodeId> = self
            .0
            .iter()
            .filter(|(_peer, heard)| now.saturating_duration_since(**heard) >= SILENCE_TIMEOUT)
            .map(|(peer, _heard)| *peer)
            .collect();
        for peer in &silent {
            self.0.remove(peer);
        }
        silent
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn monitors_nearest_peers_and_reports_silent_ones_once() {
        let start = Instant::now();
        let mut neighbours = NeighborMonitor::default();
        let peer = |number: u64, ms: u64| (NodeId(number), Some(Duration::from_millis(ms)));
        let peers = [peer(1, 90), peer(2, 5), peer(3, 1), peer(4, 20), peer(5, 30), peer(6, 8)];
        neighbours.select_nearest(start, NodeId(4), peers.into_iter().chain([(NodeId(7), None)]));
        assert_eq!(neighbours.monitored_peers().collect::<Vec<_>>(), [2, 3, 6].map(NodeId));

        let later = start + SILENCE_TIMEOUT;
        neighbours.mark_seen(later, NodeId(2));
        assert_eq!(neighbours.take_silent_peers(later), [3, 6].map(NodeId));
        assert_eq!(neighbours.take_silent_peers(later), []);
    }
}
