//! Simulated connections between two nodes, and how they break.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

use super::super::error::TransportError;
use super::IDLE_TIMEOUT;
use super::routers::Passage;
use super::{MemoryNetwork, NodeClock, Topology};
use crate::identity::{NodeId, NodeStart};

/// One incarnation of a node on the network. A node that rejoins knows none of its earlier connections.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct NodeInstance {
    pub(super) node: NodeId,
    pub(super) joined: u64,
    /// The node's restart counter and nonce, if it announces them to its peers.
    pub(super) start: Option<NodeStart>,
}

/// Carries the streams and messages between two nodes until it breaks.
#[derive(Debug)]
pub(super) struct Connection {
    pub(super) ends: (NodeInstance, NodeInstance),
    broken: watch::Sender<bool>,
    /// The network time since which traffic has been blocked. Set by the first task that waits.
    silent_since: parking_lot::Mutex<Option<Duration>>,
}

impl Connection {
    fn new(ends: (NodeInstance, NodeInstance)) -> Self {
        Self { ends, broken: watch::Sender::new(false), silent_since: parking_lot::Mutex::default() }
    }

    pub(super) fn is_broken(&self) -> bool {
        *self.broken.borrow()
    }

    /// Returns the end opposite to `end`.
    pub(super) fn opposite_end(&self, end: NodeInstance) -> NodeInstance {
        if self.ends.0 == end { self.ends.1 } else { self.ends.0 }
    }

    fn is_open_both_ways(&self, links: &Topology) -> bool {
        links.can_deliver(self.ends.0, self.ends.1) && links.can_deliver(self.ends.1, self.ends.0)
    }

    /// Resolves when the connection breaks.
    pub(super) async fn wait_until_broken(&self, network: &MemoryNetwork, clock: NodeClock) {
        let mut broken = self.broken.subscribe();
        let mut changed = network.0.changed.subscribe();
        loop {
            changed.borrow_and_update();
            if *broken.borrow_and_update() {
                return;
            }
            let due = self.break_deadline(&network.0.links.lock(), clock.now());
            let sleep = async {
                match due {
                    Some(due) => tokio::time::sleep_until(clock.to_instant(due)).await,
                    None => std::future::pending().await,
                }
            };
            // These cannot fail: the senders live as long as the network and the connection.
            tokio::select! {
                biased;
                _ = broken.changed() => {}
                _ = changed.changed() => {}
                () = sleep => {
                    if self.break_deadline(&network.0.links.lock(), clock.now()).is_some_and(|due| due <= clock.now()) {
                        self.broken.send_replace(true);
                    }
                }
            }
        }
    }

    /// Returns when the connection will break if nothing changes, or `None` while traffic flows both ways.
    fn break_deadline(&self, links: &Topology, now: Duration) -> Option<Duration> {
        let mut since = self.silent_since.lock();
        if self.is_open_both_ways(links) {
            *since = None;
            return None;
        }
        let since = *since.get_or_insert(now);
        let reborn = |end: NodeInstance| links.nodes.get(&end.node).is_some_and(|there| there.end != end);
        let is_reachable = !links.cut.contains(&(self.ends.0.node, self.ends.1.node))
            && !links.cut.contains(&(self.ends.1.node, self.ends.0.node));
        // A restarted node responds to an unknown connection with a reset.
        if is_reachable && (reborn(self.ends.0) || reborn(self.ends.1)) {
            return Some(now);
        }
        Some(since + IDLE_TIMEOUT)
    }

    /// Waits until traffic can flow from `from` to the other end. Fails if the connection breaks first.
    pub(super) async fn wait_until_deliverable(
        &self,
        network: &MemoryNetwork,
        clock: NodeClock,
        from: NodeInstance,
    ) -> Result<(), ConnectionBroken> {
        let to = self.opposite_end(from);
        let mut changed = network.0.changed.subscribe();
        loop {
            changed.borrow_and_update();
            if self.is_broken() {
                return Err(ConnectionBroken);
            }
            if network.0.links.lock().can_deliver(from, to) {
                return Ok(());
            }
            tokio::select! {
                biased;
                () = self.wait_until_broken(network, clock) => return Err(ConnectionBroken),
                _ = changed.changed() => {}
            }
        }
    }
}

/// The connection broke.
#[derive(Debug)]
pub(super) struct ConnectionBroken;

impl ConnectionBroken {
    pub(super) fn into_transport_error(self, peer: NodeId) -> TransportError {
        TransportError::Broken { peer, reason: "the connection timed out".to_owned() }
    }
}

/// Returns the connection between two nodes, establishing it if needed.
pub(super) async fn get_or_connect(
    network: &MemoryNetwork,
    from: NodeInstance,
    to: NodeId,
    clock: NodeClock,
    deadline: Duration,
) -> Result<Arc<Connection>, TransportError> {
    if from.node == to {
        return Err(TransportError::Unreachable { peer: to, reason: "it is this node".to_owned() });
    }
    if let Some(connection) = existing_connection(&network.0.links.lock(), from, to) {
        return Ok(connection);
    }
    let shake_hands = async {
        let mut changed = network.0.changed.subscribe();
        loop {
            changed.borrow_and_update();
            let found = {
                let mut links = network.0.links.lock();
                if !links.is_present(from) {
                    return Err(TransportError::Closed);
                }
                check_reachability(&mut links, from, to, clock.now())
            };
            match found {
                Reachability::Nobody => {
                    return Err(TransportError::Unreachable {
                        peer: to,
                        reason: "connection refused".to_owned(),
                    });
                }
                Reachability::Silence => _ = changed.changed().await,
                Reachability::Reachable(round_trip) => {
                    if round_trip > Duration::ZERO {
                        tokio::time::sleep(round_trip).await;
                    }
                    if let Some(connected) = connect(&mut network.0.links.lock(), from, to) {
                        return connected;
                    }
                }
            }
        }
    };
    let silence = || TransportError::Unreachable { peer: to, reason: "no answer".to_owned() };
    tokio::time::timeout(deadline, shake_hands).await.unwrap_or_else(|_late| Err(silence()))
}

enum Reachability {
    Nobody,
    Silence,
    /// The peer responds after this round-trip time.
    Reachable(Duration),
}

fn check_reachability(links: &mut Topology, from: NodeInstance, to: NodeId, now: Duration) -> Reachability {
    if links.cut.contains(&(from.node, to)) || links.cut.contains(&(to, from.node)) {
        return Reachability::Silence;
    }
    if links.pass_routers(from, to, now) == Passage::Blocked {
        return Reachability::Silence;
    }
    if !links.nodes.contains_key(&to) {
        // The peer is not on the network. Without simulated link conditions, model a refused connection. With
        // them, model a host that is switched off and never responds.
        return if links.weather.is_some() { Reachability::Silence } else { Reachability::Nobody };
    }
    Reachability::Reachable(links.weather.as_mut().map_or(Duration::ZERO, |weather| {
        weather.frame_arrival_time(from.node, to, 1, now) + weather.frame_arrival_time(to, from.node, 1, now)
            - now
            - now
    }))
}

fn connection_key(one: NodeId, other: NodeId) -> (NodeId, NodeId) {
    (one.min(other), one.max(other))
}

/// Returns the existing connection if this node considers it alive. The peer may already be gone.
fn existing_connection(links: &Topology, from: NodeInstance, to: NodeId) -> Option<Arc<Connection>> {
    let connection = links.connections.get(&connection_key(from.node, to))?;
    let knows_it = connection.ends.0 == from || connection.ends.1 == from;
    (knows_it && links.is_present(from) && !connection.is_broken()).then(|| Arc::clone(connection))
}

/// Establishes a connection. Returns `None` while traffic is blocked in either direction.
fn connect(
    links: &mut Topology,
    from: NodeInstance,
    to: NodeId,
) -> Option<Result<Arc<Connection>, TransportError>> {
    let there = links.nodes.get(&to)?.end;
    if !links.can_deliver(from, there) || !links.can_deliver(there, from) {
        return None;
    }
    if !links.exchange_starts(from, there) {
        let reason = "one of the two nodes was rejected as outdated".to_owned();
        return Some(Err(TransportError::Unreachable { peer: to, reason }));
    }
    if let Some(standing) = existing_connection(links, from, to)
        && standing.opposite_end(from) == there
    {
        return Some(Ok(standing));
    }
    let connection = Arc::new(Connection::new((from, there)));
    let before = links.connections.insert(connection_key(from.node, to), Arc::clone(&connection));
    if let Some(before) = before {
        // Both sides now know that the old connection is dead.
        before.broken.send_replace(true);
    }
    Some(Ok(connection))
}

/// Closes all connections of a node that shuts down gracefully.
pub(super) fn close_all(network: &MemoryNetwork, end: NodeInstance) {
    let links = network.0.links.lock();
    for connection in links.connections.values() {
        if connection.ends.0 == end || connection.ends.1 == end {
            connection.broken.send_replace(true);
        }
    }
}
