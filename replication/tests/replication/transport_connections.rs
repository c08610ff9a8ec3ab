//! Tests of the QUIC connection lifecycle.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use marquee_replication::NodeId;
use marquee_replication::transport::{Dispatcher, QuicOptions, QuicTransport, TrafficKind, Transport, call};
use marquee_replication::trust::Validity;

use crate::transport_networks::{QuicTestNetwork, TEST_TIMEOUT, echo_dispatcher, quic_options};

const TRAFFIC_KIND: TrafficKind = TrafficKind::Consensus;

async fn assert_echo(from: &Arc<QuicTransport>, to: u64) {
    let question = Bytes::from_static(b"?");
    assert_eq!(call(&**from, NodeId(to), TRAFFIC_KIND, question.clone(), TEST_TIMEOUT).await, Ok(question));
}

async fn eventually(what: &str, is_so: impl Fn() -> bool) {
    let waiting = async {
        while !is_so() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(TEST_TIMEOUT, waiting).await.unwrap_or_else(|_late| panic!("{what}"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn simultaneous_dials_leave_one_connection() {
    let network = QuicTestNetwork::default();
    let one = network.start_node(1, echo_dispatcher(TRAFFIC_KIND));
    let two = network.start_node(2, echo_dispatcher(TRAFFIC_KIND));
    for _ in 0..20 {
        tokio::join!(assert_echo(&one, 2), assert_echo(&two, 1));
    }
    eventually("both connections are still open", || {
        one.metrics().connections == 1 && two.metrics().connections == 1
    })
    .await;
    assert_echo(&one, 2).await;
    assert_echo(&two, 1).await;
    assert_eq!(one.metrics().dials + two.metrics().dials, one.metrics().accepted + two.metrics().accepted);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn callers_share_a_dial() {
    let network = QuicTestNetwork::default();
    let one = network.start_node(1, echo_dispatcher(TRAFFIC_KIND));
    let _two = network.start_node(2, echo_dispatcher(TRAFFIC_KIND));
    let calls: Vec<_> = (0..100)
        .map(|_| {
            let one = Arc::clone(&one);
            tokio::spawn(async move { assert_echo(&one, 2).await })
        })
        .collect();
    for call in calls {
        call.await.unwrap();
    }
    assert_eq!(one.metrics().dials, 1);
    assert!(one.round_trip(NodeId(2)).is_some());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unused_connection_closes_and_reopens_on_demand() {
    let network = QuicTestNetwork::default();
    let options = QuicOptions {
        connections_kept: 0,
        unused_timeout: Duration::from_secs(1),
        keep_alive: Duration::from_millis(50),
        ..quic_options()
    };
    let server = network.start_node_with(options, 1, echo_dispatcher(TRAFFIC_KIND));
    let streaming = network.start_node(2, Dispatcher::new());
    let idle = network.start_node(3, Dispatcher::new());
    let _stream = streaming.open(NodeId(1), TRAFFIC_KIND, TEST_TIMEOUT).await.unwrap();
    assert_echo(&idle, 1).await;

    eventually("the unused connection is still open", || idle.metrics().connections == 0).await;
    assert!(server.round_trip(NodeId(2)).is_some(), "a connection with an open stream is in use");
    assert_echo(&idle, 1).await;
    assert_eq!(idle.metrics().dials, 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restarted_peer_resets_its_old_connection() {
    // Use a very long idle timeout, so that the test cannot pass by waiting for it.
    let patient = QuicOptions {
        idle_timeout: Duration::from_secs(600),
        keep_alive: Duration::from_secs(300),
        ..quic_options()
    };
    let network = QuicTestNetwork::default();
    let identity = network.issue_identity(2);
    let one = network.start_node_with(patient.clone(), 1, Dispatcher::new());
    // A separate runtime stands in for a process that dies without closing its connections.
    let life = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
    let lost = {
        let _life = life.enter();
        QuicTransport::bind(patient.clone(), echo_dispatcher(TRAFFIC_KIND), Arc::clone(&identity)).unwrap()
    };
    let address = lost.local_addr();
    one.set_address(NodeId(2), address);
    assert_echo(&one, 2).await;
    tokio::task::spawn_blocking(move || life.shutdown_timeout(TEST_TIMEOUT)).await.unwrap();
    drop(lost);
    let rebound = async {
        loop {
            let options = QuicOptions { listen: address, ..patient.clone() };
            if let Ok(again) =
                QuicTransport::bind(options, echo_dispatcher(TRAFFIC_KIND), Arc::clone(&identity))
            {
                return again;
            }
            tokio::task::yield_now().await;
        }
    };
    let _again = tokio::time::timeout(TEST_TIMEOUT, rebound).await.expect("the port is not free");
    let answered = async {
        while call(&*one, NodeId(2), TRAFFIC_KIND, Bytes::new(), Duration::from_millis(200)).await.is_err() {}
    };
    tokio::time::timeout(TEST_TIMEOUT, answered).await.expect("the stale connection is still in use");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_renewed_certificate_is_used_from_the_next_handshake_on() {
    let network = QuicTestNetwork::default();
    let identity = network.issue_identity(1);
    let one =
        QuicTransport::bind(quic_options(), echo_dispatcher(TRAFFIC_KIND), Arc::clone(&identity)).unwrap();
    let two = network.start_node(2, echo_dispatcher(TRAFFIC_KIND));
    two.set_address(NodeId(1), one.local_addr());
    assert_echo(&two, 1).await;
    let renewed = Validity::starting_at(SystemTime::now(), Validity::NODE_LIFETIME * 2);
    identity.replace(network.authority.issue(NodeId(1), renewed).unwrap()).unwrap();
    // The existing connection is unaffected.
    assert_echo(&two, 1).await;
    assert_eq!(two.metrics().dials, 1);
    let three = network.start_node(3, echo_dispatcher(TRAFFIC_KIND));
    three.set_address(NodeId(1), one.local_addr());
    assert_echo(&three, 1).await;
}
