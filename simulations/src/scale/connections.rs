//! A model of the QUIC connections between simulated nodes: handshakes, keep-alives and the closing of unused
//! connections. The intervals, and the rule that selects the connections to close, are those of the transport.

use std::collections::BTreeMap;
use std::time::Duration;

use marquee_replication::NodeId;
use marquee_replication::transport::QuicOptions;
use tokio::time::Instant;

/// Estimated bytes that both sides together send to open and close a connection: padded initial packets, two
/// certificates, and probes of the path MTU.
const HANDSHAKE_BYTES: u64 = 16_000;
/// Estimated bytes of a keep-alive and its acknowledgment.
const KEEP_ALIVE_BYTES: u64 = 130;

/// The cost of connections in the whole cluster during some period.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ConnectionCosts {
    /// Number of connections opened.
    pub handshakes: u64,
    /// Bytes sent to open and close them.
    pub handshake_bytes: u64,
    /// Bytes of keep-alives.
    pub keep_alive_bytes: u64,
}

struct Connection {
    acceptor: NodeId,
    /// The end of the handshake.
    ready_at: Instant,
    used_at: Instant,
}

/// The open connections of all nodes.
pub(super) struct Connections {
    options: QuicOptions,
    open: BTreeMap<(NodeId, NodeId), Connection>,
    costs: ConnectionCosts,
}

fn pair(one: NodeId, other: NodeId) -> (NodeId, NodeId) {
    (one.min(other), one.max(other))
}

impl Connections {
    pub(super) fn new() -> Self {
        let options = QuicOptions::new(([0, 0, 0, 0], 0).into());
        Self { options, open: BTreeMap::new(), costs: ConnectionCosts::default() }
    }

    /// Returns the interval at which [`Self::run_round`] must be called.
    pub(super) const fn round_interval(&self) -> Duration {
        self.options.keep_alive
    }

    /// Records a packet, and returns when it can leave. Opening a connection takes one `round_trip`.
    pub(super) fn record_use(
        &mut self,
        from: NodeId,
        to: NodeId,
        round_trip: Duration,
        now: Instant,
    ) -> Instant {
        let connection = self.open.entry(pair(from, to)).or_insert_with(|| {
            self.costs.handshakes += 1;
            self.costs.handshake_bytes += HANDSHAKE_BYTES;
            Connection { acceptor: to, ready_at: now + round_trip, used_at: now }
        });
        connection.used_at = now;
        connection.ready_at.max(now)
    }

    pub(super) fn is_open(&self, one: NodeId, other: NodeId) -> bool {
        self.open.contains_key(&pair(one, other))
    }

    pub(super) fn close_all_of(&mut self, node: NodeId) {
        self.open.retain(|(one, other), _connection| *one != node && *other != node);
    }

    /// Counts the keep-alives of one interval, and closes the connections that their acceptors find unused.
    pub(super) fn run_round(&mut self, now: Instant) {
        let mut by_node: BTreeMap<NodeId, Vec<_>> = BTreeMap::new();
        for (&(one, other), connection) in &self.open {
            let unused = now.saturating_duration_since(connection.used_at);
            if unused >= self.options.keep_alive {
                self.costs.keep_alive_bytes += KEEP_ALIVE_BYTES;
            }
            for (node, peer) in [(one, other), (other, one)] {
                by_node.entry(node).or_default().push((unused, (peer, connection.acceptor)));
            }
        }
        for (node, connections) in by_node {
            for (peer, acceptor) in self.options.select_unused(connections) {
                if acceptor == node {
                    self.open.remove(&pair(node, peer));
                }
            }
        }
    }

    pub(super) fn count_by_node(&self) -> BTreeMap<NodeId, u64> {
        let mut counts = BTreeMap::new();
        for node in self.open.keys().flat_map(|(one, other)| [*one, *other]) {
            *counts.entry(node).or_default() += 1;
        }
        counts
    }

    pub(super) fn take_costs(&mut self) -> ConnectionCosts {
        std::mem::take(&mut self.costs)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn acceptor_closes_surplus_connections_and_reopening_costs_a_round_trip() {
        let mut connections = Connections::new();
        let start = Instant::now();
        let round_trip = Duration::from_millis(80);
        for peer in 2..=100 {
            connections.record_use(NodeId(peer), NodeId(1), round_trip, start);
        }
        let later = start + connections.options.unused_timeout;
        assert_eq!(connections.record_use(NodeId(1), NodeId(100), round_trip, later), later);
        connections.run_round(later);
        assert_eq!(connections.count_by_node()[&NodeId(1)], connections.options.connections_kept as u64);
        assert!(connections.is_open(NodeId(1), NodeId(100)));
        assert_eq!(connections.record_use(NodeId(1), NodeId(99), round_trip, later), later + round_trip);
        assert_eq!(connections.take_costs().handshakes, 100);
    }
}
