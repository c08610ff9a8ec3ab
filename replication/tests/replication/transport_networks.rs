//! Test networks for the transport tests.

use std::collections::BTreeMap;
use std::net::{SocketAddr, UdpSocket};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use marquee_replication::NodeId;
use marquee_replication::transport::{
    Dispatcher, DuplexStream, MemoryNetwork, QuicOptions, QuicTransport, TrafficKind, Transport,
};
use marquee_replication::trust::{ClusterAuthority, IdentityStore, Validity};
use parking_lot::Mutex;
use tokio::sync::mpsc;

/// A timeout that is long enough even on a busy machine.
pub(crate) const TEST_TIMEOUT: Duration = Duration::from_secs(20);

/// A network whose nodes know each other's socket addresses.
pub(crate) trait TestNetwork {
    /// Starts a node. Its id may have been used by a node that has left.
    fn join(&self, node: u64, switch: Arc<Dispatcher>) -> Arc<dyn Transport>;

    /// Adds a node that has a socket address but never responds.
    fn join_silent(&self, node: u64);
}

#[derive(Default)]
pub(crate) struct MemoryTestNetwork {
    network: MemoryNetwork,
    nodes: Mutex<Vec<NodeId>>,
}

impl TestNetwork for MemoryTestNetwork {
    fn join(&self, node: u64, switch: Arc<Dispatcher>) -> Arc<dyn Transport> {
        self.nodes.lock().push(NodeId(node));
        self.network.join(NodeId(node), switch)
    }

    fn join_silent(&self, node: u64) {
        drop(self.join(node, Dispatcher::new()));
        for other in self.nodes.lock().iter() {
            self.network.cut_link(*other, NodeId(node));
        }
    }
}

pub(crate) struct QuicTestNetwork {
    pub(crate) authority: ClusterAuthority,
    nodes: Mutex<BTreeMap<NodeId, Arc<QuicTransport>>>,
    silent: Mutex<Vec<UdpSocket>>,
}

impl Default for QuicTestNetwork {
    fn default() -> Self {
        Self::with_cluster_name("box-office")
    }
}

impl QuicTestNetwork {
    pub(crate) fn with_cluster_name(name: &str) -> Self {
        let authority = ClusterAuthority::create(name, SystemTime::now()).unwrap();
        Self { authority, nodes: Mutex::default(), silent: Mutex::default() }
    }

    pub(crate) fn issue_identity(&self, node: u64) -> Arc<IdentityStore> {
        let validity = Validity::starting_at(SystemTime::now(), Validity::NODE_LIFETIME);
        IdentityStore::new(self.authority.issue(NodeId(node), validity).unwrap()).unwrap()
    }

    pub(crate) fn start_node(&self, node: u64, switch: Arc<Dispatcher>) -> Arc<QuicTransport> {
        self.start_node_with(quic_options(), node, switch)
    }

    pub(crate) fn start_node_with(
        &self,
        options: QuicOptions,
        node: u64,
        switch: Arc<Dispatcher>,
    ) -> Arc<QuicTransport> {
        let transport = QuicTransport::bind(options, switch, self.issue_identity(node)).unwrap();
        let mut nodes = self.nodes.lock();
        nodes.remove(&NodeId(node));
        for (other, there) in &*nodes {
            there.set_address(NodeId(node), transport.local_addr());
            transport.set_address(*other, there.local_addr());
        }
        nodes.insert(NodeId(node), Arc::clone(&transport));
        transport
    }
}

impl TestNetwork for QuicTestNetwork {
    fn join(&self, node: u64, switch: Arc<Dispatcher>) -> Arc<dyn Transport> {
        self.start_node(node, switch)
    }

    fn join_silent(&self, node: u64) {
        let socket = UdpSocket::bind(loopback()).unwrap();
        for there in self.nodes.lock().values() {
            there.set_address(NodeId(node), socket.local_addr().unwrap());
        }
        self.silent.lock().push(socket);
    }
}

pub(crate) fn loopback() -> SocketAddr {
    ([127, 0, 0, 1], 0).into()
}

pub(crate) fn quic_options() -> QuicOptions {
    QuicOptions::new(loopback())
}

/// The traffic that a node received, in order.
pub(crate) type TrafficReceiver<T> = mpsc::UnboundedReceiver<(NodeId, T)>;

/// Returns a switch that accepts datagrams, messages and streams of one kind, with their receivers.
pub(crate) fn recording_dispatcher(
    kind: TrafficKind,
) -> (Arc<Dispatcher>, TrafficReceiver<Bytes>, TrafficReceiver<Bytes>, TrafficReceiver<DuplexStream>) {
    let switch = Dispatcher::new();
    let (to_datagrams, datagrams) = mpsc::unbounded_channel();
    let (to_messages, messages) = mpsc::unbounded_channel();
    let (to_streams, streams) = mpsc::unbounded_channel();
    // The test may have dropped the receivers.
    switch.on_datagram(kind, move |from, payload| _ = to_datagrams.send((from, payload)));
    switch.on_message(kind, move |from, payload| _ = to_messages.send((from, payload)));
    switch.on_stream(kind, move |from, stream| _ = to_streams.send((from, stream)));
    (switch, datagrams, messages, streams)
}

/// Waits for the next arrival.
pub(crate) async fn next_arrival<T>(arrivals: &mut TrafficReceiver<T>) -> (NodeId, T) {
    tokio::time::timeout(TEST_TIMEOUT, arrivals.recv()).await.expect("nothing arrived").unwrap()
}

/// Returns a switch that echoes calls of one kind.
pub(crate) fn echo_dispatcher(kind: TrafficKind) -> Arc<Dispatcher> {
    let switch = Dispatcher::new();
    switch.on_stream(kind, |from, stream| {
        tokio::spawn(async move {
            // The caller may have stopped waiting.
            let _ =
                marquee_replication::transport::serve_call(stream, from, |question| async { question }).await;
        });
    });
    switch
}
