//! Tests that hostile input on a node's UDP port is rejected and counted, and does not affect other peers.

use std::net::{SocketAddr, UdpSocket};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use marquee_replication::NodeId;
use marquee_replication::transport::{
    Dispatcher, QuicOptions, QuicTransport, RejectionReason, TrafficKind, Transport, TransportError, call,
    send_join_request, serve_call,
};
use marquee_replication::trust::{IdentityStore, NodeIdentity, Validity};
use quinn::crypto::rustls::QuicClientConfig;
use quinn::{ClientConfig, Connection, Endpoint, VarInt};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{DigitallySignedStruct, SignatureScheme};

use crate::transport_networks::{
    QuicTestNetwork, TEST_TIMEOUT, echo_dispatcher, loopback, next_arrival, quic_options,
    recording_dispatcher,
};

const TRAFFIC_KIND: TrafficKind = TrafficKind::Forward;

/// A node under attack, and an honest peer of it.
struct AttackFixture {
    network: QuicTestNetwork,
    node: Arc<QuicTransport>,
    honest: Arc<QuicTransport>,
}

impl AttackFixture {
    fn new(options: QuicOptions) -> Self {
        let network = QuicTestNetwork::default();
        let node = network.start_node_with(options, 1, echo_dispatcher(TRAFFIC_KIND));
        let honest = network.start_node(2, Dispatcher::new());
        Self { network, node, honest }
    }

    /// Asserts that the honest peer can still call the node.
    async fn assert_still_serving(&self) {
        let answer =
            call(&*self.honest, NodeId(1), TRAFFIC_KIND, Bytes::from_static(b"?"), TEST_TIMEOUT).await;
        assert_eq!(answer, Ok(Bytes::from_static(b"?")));
    }

    async fn expect_rejections(&self, refusal: RejectionReason, least: u64) {
        wait_for_rejections(&self.node, refusal, least).await;
    }

    /// Opens a raw connection with a valid member certificate, which can violate the protocol.
    async fn connect_raw(&self, node: u64) -> (Endpoint, Connection) {
        let validity = Validity::starting_at(SystemTime::now(), Validity::NODE_LIFETIME);
        let identity = self.network.authority.issue(NodeId(node), validity).unwrap();
        connect(self.node.local_addr(), Some(&identity)).await
    }
}

async fn wait_for_rejections(transport: &QuicTransport, refusal: RejectionReason, least: u64) {
    let counted = async {
        while transport.metrics().rejection_count(refusal) < least {
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
    };
    let waited = tokio::time::timeout(TEST_TIMEOUT, counted).await;
    assert!(waited.is_ok(), "{} is not counted: {:?}", refusal.name(), transport.metrics());
}

/// A verifier that accepts any server certificate.
#[derive(Debug)]
struct AcceptAnyVerifier;

impl ServerCertVerifier for AcceptAnyVerifier {
    fn verify_server_cert(
        &self,
        _end_entity: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _message: &[u8],
        _cert: &CertificateDer<'_>,
        _dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _message: &[u8],
        _cert: &CertificateDer<'_>,
        _dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        rustls::crypto::ring::default_provider().signature_verification_algorithms.supported_schemes()
    }
}

fn client_config(identity: Option<&NodeIdentity>, protocol: &[u8]) -> ClientConfig {
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let config = rustls::ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&rustls::version::TLS13])
        .unwrap()
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(AcceptAnyVerifier));
    let mut config = match identity {
        Some(identity) => config.with_client_cert_resolver(IdentityStore::new(identity.clone()).unwrap()),
        None => config.with_no_client_auth(),
    };
    config.alpn_protocols = vec![protocol.to_vec()];
    ClientConfig::new(Arc::new(QuicClientConfig::try_from(config).unwrap()))
}

async fn connect(to: SocketAddr, identity: Option<&NodeIdentity>) -> (Endpoint, Connection) {
    let endpoint = Endpoint::client(loopback()).unwrap();
    let connecting =
        endpoint.connect_with(client_config(identity, b"marquee/1"), to, "anybody.marquee").unwrap();
    let connection = tokio::time::timeout(TEST_TIMEOUT, connecting).await.unwrap().unwrap();
    (endpoint, connection)
}

/// Sends these bytes on a stream and asserts that the node rejects it with this code.
async fn assert_stream_rejected(connection: &Connection, bytes: &[u8], refusal: RejectionReason) {
    let (mut send, _receive) = connection.open_bi().await.unwrap();
    // The stream may be rejected before the write completes.
    let _ = send.write_all(bytes).await;
    let stopped =
        tokio::time::timeout(TEST_TIMEOUT, send.stopped()).await.expect("the stream was not rejected");
    assert_eq!(stopped, Ok(Some(VarInt::from_u32(refusal.number().into()))));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn certificate_of_another_cluster_is_rejected() {
    let scene = AttackFixture::new(quic_options());
    // A cluster with the same name but a different authority.
    let others = QuicTestNetwork::default();
    let intruder = others.start_node(3, echo_dispatcher(TRAFFIC_KIND));
    intruder.set_address(NodeId(1), scene.node.local_addr());
    let refused = intruder.open(NodeId(1), TRAFFIC_KIND, TEST_TIMEOUT).await;
    assert!(matches!(refused, Err(TransportError::Unreachable { .. })), "unexpected result: {refused:?}");

    // A client that does not verify the server.
    let validity = Validity::starting_at(SystemTime::now(), Validity::NODE_LIFETIME);
    let identity = others.authority.issue(NodeId(2), validity).unwrap();
    let (_endpoint, connection) = connect(scene.node.local_addr(), Some(&identity)).await;
    tokio::time::timeout(TEST_TIMEOUT, connection.closed()).await.expect("the connection was not rejected");

    // The reverse direction: the node dials the intruder.
    scene.node.set_address(NodeId(3), intruder.local_addr());
    let refused = scene.node.open(NodeId(3), TRAFFIC_KIND, TEST_TIMEOUT).await;
    assert!(matches!(refused, Err(TransportError::Unreachable { .. })), "unexpected result: {refused:?}");
    scene.expect_rejections(RejectionReason::Handshake, 3).await;
    scene.assert_still_serving().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn expired_certificate_is_rejected() {
    let scene = AttackFixture::new(quic_options());
    let now = SystemTime::now();
    let day = Duration::from_secs(24 * 3600);
    let past = Validity { from: now - 90 * day, until: now - day };
    let identity = scene.network.authority.issue(NodeId(3), past).unwrap();
    let (_endpoint, connection) = connect(scene.node.local_addr(), Some(&identity)).await;
    tokio::time::timeout(TEST_TIMEOUT, connection.closed()).await.expect("the connection was not rejected");
    scene.expect_rejections(RejectionReason::Handshake, 1).await;
    scene.assert_still_serving().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn another_protocol_is_refused_in_the_handshake() {
    let scene = AttackFixture::new(quic_options());
    let endpoint = Endpoint::client(loopback()).unwrap();
    let connecting = endpoint
        .connect_with(client_config(None, b"h3"), scene.node.local_addr(), "anybody.marquee")
        .unwrap();
    assert!(tokio::time::timeout(TEST_TIMEOUT, connecting).await.unwrap().is_err());
    scene.expect_rejections(RejectionReason::Handshake, 1).await;
    scene.assert_still_serving().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn peer_without_a_certificate_may_only_join() {
    let scene = AttackFixture::new(quic_options());
    let (_endpoint, connection) = connect(scene.node.local_addr(), None).await;
    for kind in TrafficKind::ALL.into_iter().filter(|kind| *kind != TrafficKind::Join) {
        assert_stream_rejected(&connection, &[1, kind.number(), 0, 0, 0, 0], RejectionReason::NoCertificate)
            .await;
    }
    scene.expect_rejections(RejectionReason::NoCertificate, TrafficKind::ALL.len() as u64 - 1).await;
    scene.assert_still_serving().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn joining_node_verifies_the_member_it_calls() {
    let (there, .., mut streams) = recording_dispatcher(TrafficKind::Join);
    let network = QuicTestNetwork::default();
    let node = network.start_node(1, there);
    let ask = |authority| {
        send_join_request(node.local_addr(), authority, Bytes::from_static(b"may I?"), TEST_TIMEOUT)
    };
    let asking = tokio::spawn(ask(network.authority.fingerprint()));
    let (from, stream) = next_arrival(&mut streams).await;
    assert_eq!(from, NodeId(0), "a peer without a certificate is node 0");
    let answer = |question: Bytes| async move {
        assert_eq!(question, "may I?");
        Bytes::from_static(b"welcome")
    };
    serve_call(stream, from, answer).await.unwrap();
    assert_eq!(asking.await.unwrap(), Ok(Bytes::from_static(b"welcome")));

    let others = QuicTestNetwork::default();
    let refused = ask(others.authority.fingerprint()).await;
    assert!(matches!(refused, Err(TransportError::Unreachable { .. })), "unexpected result: {refused:?}");
    wait_for_rejections(&node, RejectionReason::Handshake, 1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_cannot_impersonate_another() {
    let (there, .., mut streams) = recording_dispatcher(TRAFFIC_KIND);
    let network = QuicTestNetwork::default();
    let one = network.start_node(1, there);
    let seven = network.start_node(7, echo_dispatcher(TRAFFIC_KIND));
    // Node 7 listens at the socket address configured for node 8.
    one.set_address(NodeId(8), seven.local_addr());
    let refused = one.open(NodeId(8), TRAFFIC_KIND, TEST_TIMEOUT).await;
    assert!(matches!(refused, Err(TransportError::Unreachable { .. })), "unexpected result: {refused:?}");
    wait_for_rejections(&one, RejectionReason::Handshake, 1).await;
    // A peer's identity comes only from its certificate.
    let mut stream = seven.open(NodeId(1), TRAFFIC_KIND, TEST_TIMEOUT).await.unwrap();
    stream.sender.send(Bytes::from_static(b"I am node 8")).await.unwrap();
    assert_eq!(next_arrival(&mut streams).await.0, NodeId(7));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn peer_with_the_nodes_own_id_is_rejected() {
    let scene = AttackFixture::new(quic_options());
    let (_endpoint, connection) = scene.connect_raw(1).await;
    tokio::time::timeout(TEST_TIMEOUT, connection.closed()).await.expect("the connection was not rejected");
    scene.expect_rejections(RejectionReason::OwnName, 1).await;
    scene.assert_still_serving().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn removed_peer_cannot_reconnect() {
    let scene = AttackFixture::new(quic_options());
    scene.assert_still_serving().await;
    scene.node.forget(NodeId(2));
    let refused = async {
        // The first call may still use the connection that is being closed.
        while call(&*scene.honest, NodeId(1), TRAFFIC_KIND, Bytes::new(), TEST_TIMEOUT).await.is_ok()
            || scene.node.metrics().rejection_count(RejectionReason::Forgotten) == 0
        {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(TEST_TIMEOUT, refused).await.expect("the removed peer was not rejected");
    assert!(scene.node.open(NodeId(2), TRAFFIC_KIND, TEST_TIMEOUT).await.is_err());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn garbage_is_counted() {
    let scene = AttackFixture::new(quic_options());
    scene.assert_still_serving().await;
    let socket = UdpSocket::bind(loopback()).unwrap();
    socket.connect(scene.node.local_addr()).unwrap();
    let mut random = fastrand::Rng::with_seed(7);
    for _ in 0..500 {
        let garbage: Vec<u8> = (0..random.usize(0..1_400)).map(|_| random.u8(..)).collect();
        socket.send(&garbage).unwrap();
    }
    // Some datagrams may be lost, but none may be accepted as a packet.
    scene.expect_rejections(RejectionReason::StrayDatagram, 100).await;
    scene.assert_still_serving().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn frame_declaring_a_gigabyte_is_rejected_immediately() {
    let scene = AttackFixture::new(quic_options());
    let (_endpoint, connection) = scene.connect_raw(3).await;
    let mut frame = vec![1, TRAFFIC_KIND.number()];
    frame.extend((1_u32 << 30).to_be_bytes());
    assert_stream_rejected(&connection, &frame, RejectionReason::FrameLength).await;
    // Send the same frame as a message.
    let mut message = connection.open_uni().await.unwrap();
    message.write_all(&frame).await.unwrap();
    tokio::time::timeout(TEST_TIMEOUT, message.stopped()).await.unwrap().unwrap();
    scene.expect_rejections(RejectionReason::FrameLength, 2).await;
    scene.assert_still_serving().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unfinished_frames_cannot_exhaust_memory() {
    let scene = AttackFixture::new(QuicOptions { assembly_bytes_max: 4 << 20, ..quic_options() });
    let (_endpoint, connection) = scene.connect_raw(3).await;
    // Each frame declares the maximum length and sends 900 KiB.
    let mut frame = vec![1, TRAFFIC_KIND.number()];
    frame.extend((32_u32 << 20).to_be_bytes());
    frame.resize(900 << 10, 7);
    let mut held = Vec::new();
    for _ in 0..10 {
        let mut message = connection.open_uni().await.unwrap();
        // The stream may be rejected before the write completes.
        let _ = message.write_all(&frame).await;
        held.push(message);
    }
    scene.expect_rejections(RejectionReason::FrameMemory, 1).await;
    scene.assert_still_serving().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unknown_versions_and_kinds_are_refused() {
    let scene = AttackFixture::new(quic_options());
    let (_endpoint, connection) = scene.connect_raw(3).await;
    assert_stream_rejected(&connection, &[2, TRAFFIC_KIND.number(), 0, 0, 0, 0], RejectionReason::Version)
        .await;
    assert_stream_rejected(&connection, &[1, 200, 0, 0, 0, 0], RejectionReason::Kind).await;
    connection.send_datagram(Bytes::from_static(&[200, 1, 2])).unwrap();
    connection.send_datagram(Bytes::new()).unwrap();
    scene.expect_rejections(RejectionReason::Version, 1).await;
    scene.expect_rejections(RejectionReason::Kind, 2).await;
    scene.assert_still_serving().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn streams_per_peer_are_limited() {
    let limited = QuicOptions { streams_per_peer_max: 100, ..quic_options() };
    let network = QuicTestNetwork::default();
    let (there, .., mut streams) = recording_dispatcher(TRAFFIC_KIND);
    let node = network.start_node_with(limited, 1, there);
    let honest = network.start_node(2, Dispatcher::new());
    let flood = network.start_node(3, Dispatcher::new());
    let opens = (0..1_000).map(|_| {
        let flood = Arc::clone(&flood);
        tokio::spawn(async move { flood.open(NodeId(1), TRAFFIC_KIND, Duration::from_secs(2)).await })
    });
    let mut held = Vec::new();
    for open in opens.collect::<Vec<_>>() {
        match open.await.unwrap() {
            Ok(stream) => held.push(stream),
            Err(error) => assert!(!error.may_have_arrived(), "nothing should have been sent: {error}"),
        }
    }
    assert_eq!(held.len(), 100);
    let mut answers = Vec::new();
    for _ in 0..100 {
        answers.push(next_arrival(&mut streams).await);
    }
    // The limit applies per peer.
    let mut stream = honest.open(NodeId(1), TRAFFIC_KIND, TEST_TIMEOUT).await.unwrap();
    stream.sender.send(Bytes::from_static(b"?")).await.unwrap();
    assert_eq!(next_arrival(&mut streams).await.0, NodeId(2));
    // Once streams are closed, new ones are accepted.
    drop((held, answers));
    flood.open(NodeId(1), TRAFFIC_KIND, TEST_TIMEOUT).await.unwrap();
    assert!(node.metrics().connections >= 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stream_without_a_header_times_out() {
    let scene =
        AttackFixture::new(QuicOptions { arrival_timeout: Duration::from_millis(100), ..quic_options() });
    let (_endpoint, connection) = scene.connect_raw(3).await;
    assert_stream_rejected(&connection, &[1], RejectionReason::Late).await;
    let mut message = connection.open_uni().await.unwrap();
    message.write_all(&[1, TRAFFIC_KIND.number(), 0, 0, 1, 0, 42]).await.unwrap();
    scene.expect_rejections(RejectionReason::Late, 2).await;
    scene.assert_still_serving().await;
}
