//! The conformance suite that every transport must pass.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use marquee_replication::NodeId;
use marquee_replication::transport::{
    DATAGRAM_BYTES_MAX, Dispatcher, DuplexStream, FRAME_BYTES_MAX, TrafficKind, Transport, TransportError,
    call,
};

use crate::transport_networks::{
    MemoryTestNetwork, QuicTestNetwork, TEST_TIMEOUT, TestNetwork, echo_dispatcher, next_arrival,
    recording_dispatcher,
};

macro_rules! suite {
    ($($name:ident),* $(,)?) => {
        mod memory {
            $(#[tokio::test] async fn $name() { super::$name(&super::MemoryTestNetwork::default()).await; })*
        }
        mod quic {
            $(
                #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
                async fn $name() { super::$name(&super::QuicTestNetwork::default()).await; }
            )*
        }
    };
}

suite! {
    a_datagram_arrives_with_its_sender,
    a_datagram_that_is_too_long_is_dropped,
    a_message_arrives_whole,
    a_stream_carries_frames_both_ways_in_order,
    a_call_is_answered,
    many_calls_at_once_are_answered,
    a_slow_receiver_stops_the_sender,
    the_longest_frame_passes_and_a_longer_one_is_refused,
    dropping_an_unfinished_half_breaks_the_stream,
    a_stream_breaks_when_the_peer_goes,
    traffic_without_a_handler_is_rejected_and_counted,
    nothing_waits_longer_than_its_deadline,
    a_node_does_not_reach_itself,
    a_peer_that_comes_back_elsewhere_is_reached_again,
    a_closed_transport_sends_and_receives_nothing,
}

const TRAFFIC_KIND: TrafficKind = TrafficKind::Forward;

fn test_payload(length: usize, seed: usize) -> Bytes {
    (0..length).map(|place| (place * 31 + seed) as u8).collect::<Vec<_>>().into()
}

async fn open_stream(from: &Arc<dyn Transport>, to: u64) -> DuplexStream {
    from.open(NodeId(to), TRAFFIC_KIND, TEST_TIMEOUT).await.unwrap()
}

async fn receive_frame(stream: &mut DuplexStream) -> Result<Option<Bytes>, TransportError> {
    tokio::time::timeout(TEST_TIMEOUT, stream.receiver.receive())
        .await
        .expect("timed out waiting for a frame or the end of the stream")
}

fn assert_broken<T: std::fmt::Debug>(result: Result<T, TransportError>, peer: u64) {
    match result {
        Err(TransportError::Broken { peer: with, .. }) => assert_eq!(with, NodeId(peer)),
        other => panic!("expected a broken stream, not {other:?}"),
    }
}

fn assert_unreachable<T: std::fmt::Debug>(result: &Result<T, TransportError>) {
    assert!(matches!(result, Err(TransportError::Unreachable { .. })), "unexpected result: {result:?}");
}

async fn a_datagram_arrives_with_its_sender(network: &dyn TestNetwork) {
    let (there, mut datagrams, ..) = recording_dispatcher(TrafficKind::Membership);
    let one = network.join(1, Dispatcher::new());
    let _two = network.join(2, there);
    let payload = test_payload(DATAGRAM_BYTES_MAX, 5);
    let arrival = async {
        loop {
            // Resend until one arrives, since datagrams may be lost.
            one.send_datagram(NodeId(2), TrafficKind::Membership, payload.clone());
            let wait = tokio::time::timeout(Duration::from_millis(100), datagrams.recv()).await;
            if let Ok(arrival) = wait {
                return arrival.unwrap();
            }
        }
    };
    let arrival = tokio::time::timeout(TEST_TIMEOUT, arrival).await.expect("no datagram arrived");
    assert_eq!(arrival, (NodeId(1), payload));
}

async fn a_datagram_that_is_too_long_is_dropped(network: &dyn TestNetwork) {
    let (there, mut datagrams, ..) = recording_dispatcher(TrafficKind::Membership);
    let one = network.join(1, Dispatcher::new());
    let _two = network.join(2, there);
    let arrival = async {
        loop {
            one.send_datagram(NodeId(2), TrafficKind::Membership, test_payload(DATAGRAM_BYTES_MAX + 1, 0));
            one.send_datagram(NodeId(2), TrafficKind::Membership, Bytes::from_static(b"short"));
            let wait = tokio::time::timeout(Duration::from_millis(100), datagrams.recv()).await;
            if let Ok(arrival) = wait {
                return arrival.unwrap();
            }
        }
    };
    let arrival = tokio::time::timeout(TEST_TIMEOUT, arrival).await.expect("no datagram arrived");
    assert_eq!(arrival.1, "short");
}

async fn a_message_arrives_whole(network: &dyn TestNetwork) {
    let (there, _, mut messages, _) = recording_dispatcher(TRAFFIC_KIND);
    let one = network.join(1, Dispatcher::new());
    let _two = network.join(2, there);
    for length in [0, 1, 1_200, 5_000, 3 << 20] {
        one.send_message(NodeId(2), TRAFFIC_KIND, test_payload(length, length), TEST_TIMEOUT).await.unwrap();
        let (from, payload) = next_arrival(&mut messages).await;
        assert_eq!(from, NodeId(1));
        assert!(payload == test_payload(length, length), "a message of {length} bytes");
    }
}

async fn a_stream_carries_frames_both_ways_in_order(network: &dyn TestNetwork) {
    const FRAMES: usize = 500;
    let length = |frame: usize| (frame * frame) % 9_000;
    let (there, .., mut streams) = recording_dispatcher(TRAFFIC_KIND);
    let one = network.join(1, Dispatcher::new());
    let _two = network.join(2, there);
    let DuplexStream { mut sender, mut receiver } = open_stream(&one, 2).await;
    let (from, mut there) = next_arrival(&mut streams).await;
    assert_eq!(from, NodeId(1));
    let echoes = tokio::spawn(async move {
        while let Some(frame) = receive_frame(&mut there).await.unwrap() {
            there.sender.send(frame).await.unwrap();
        }
        there.sender.finish().unwrap();
    });
    let sends = tokio::spawn(async move {
        for frame in 0..FRAMES {
            sender.send(test_payload(length(frame), frame)).await.unwrap();
        }
        sender.finish().unwrap();
    });
    for frame in 0..FRAMES {
        let received = tokio::time::timeout(TEST_TIMEOUT, receiver.receive()).await.unwrap().unwrap();
        assert!(received.unwrap() == test_payload(length(frame), frame), "frame {frame}");
    }
    assert_eq!(receiver.receive().await, Ok(None));
    assert_eq!(receiver.receive().await, Ok(None), "a finished stream stays finished");
    echoes.await.unwrap();
    sends.await.unwrap();
}

async fn a_call_is_answered(network: &dyn TestNetwork) {
    let one = network.join(1, Dispatcher::new());
    let _two = network.join(2, echo_dispatcher(TRAFFIC_KIND));
    for length in [0, 40, 70_000] {
        let answer =
            call(&*one, NodeId(2), TRAFFIC_KIND, test_payload(length, 3), TEST_TIMEOUT).await.unwrap();
        assert!(answer == test_payload(length, 3));
    }
}

async fn many_calls_at_once_are_answered(network: &dyn TestNetwork) {
    let one = network.join(1, echo_dispatcher(TRAFFIC_KIND));
    let two = network.join(2, echo_dispatcher(TRAFFIC_KIND));
    let calls = (0..2_000).map(|number| {
        let (from, to) = if number % 2 == 0 { (&one, 2) } else { (&two, 1) };
        let from = Arc::clone(from);
        tokio::spawn(async move {
            let question = test_payload(100, number);
            let answer = call(&*from, NodeId(to), TRAFFIC_KIND, question.clone(), TEST_TIMEOUT).await;
            assert_eq!(answer, Ok(question));
        })
    });
    for call in calls.collect::<Vec<_>>() {
        call.await.unwrap();
    }
}

async fn a_slow_receiver_stops_the_sender(network: &dyn TestNetwork) {
    const FRAMES: usize = 512;
    const LENGTH: usize = 64 << 10;
    let (there, .., mut streams) = recording_dispatcher(TRAFFIC_KIND);
    let one = network.join(1, Dispatcher::new());
    let _two = network.join(2, there);
    let mut here = open_stream(&one, 2).await;
    let (_, mut there) = next_arrival(&mut streams).await;
    let sent = Arc::new(AtomicUsize::new(0));
    let sends = tokio::spawn({
        let sent = Arc::clone(&sent);
        async move {
            for frame in 0..FRAMES {
                here.sender.send(test_payload(LENGTH, frame)).await.unwrap();
                sent.fetch_add(1, Ordering::SeqCst);
            }
            here.sender.finish().unwrap();
        }
    });
    // Wait until the sender is blocked or has sent everything.
    let mut before = usize::MAX;
    while before != sent.load(Ordering::SeqCst) || before == 0 {
        before = sent.load(Ordering::SeqCst);
        tokio::time::sleep(Duration::from_millis(300)).await;
    }
    assert!(before * LENGTH <= 8 << 20, "{before} unread frames were accepted");
    for frame in 0..FRAMES {
        assert!(
            receive_frame(&mut there).await.unwrap().unwrap() == test_payload(LENGTH, frame),
            "frame {frame}"
        );
    }
    assert_eq!(receive_frame(&mut there).await, Ok(None));
    sends.await.unwrap();
}

async fn the_longest_frame_passes_and_a_longer_one_is_refused(network: &dyn TestNetwork) {
    let (there, _, mut messages, mut streams) = recording_dispatcher(TRAFFIC_KIND);
    let one = network.join(1, Dispatcher::new());
    let _two = network.join(2, there);
    let longest = test_payload(FRAME_BYTES_MAX, 1);
    let longer = test_payload(FRAME_BYTES_MAX + 1, 1);
    let too_large = TransportError::TooLarge { bytes: FRAME_BYTES_MAX + 1, bytes_max: FRAME_BYTES_MAX };

    let refused = one.send_message(NodeId(2), TRAFFIC_KIND, longer.clone(), TEST_TIMEOUT).await;
    assert_eq!(refused, Err(too_large.clone()));
    one.send_message(NodeId(2), TRAFFIC_KIND, longest.clone(), TEST_TIMEOUT).await.unwrap();
    assert!(next_arrival(&mut messages).await.1 == longest);

    let mut here = open_stream(&one, 2).await;
    assert_eq!(here.sender.send(longer).await, Err(too_large));
    let (_, mut there) = next_arrival(&mut streams).await;
    let sends = tokio::spawn(async move {
        here.sender.send(longest).await.unwrap();
        here.sender.finish().unwrap();
        here
    });
    assert_eq!(receive_frame(&mut there).await.unwrap().unwrap().len(), FRAME_BYTES_MAX);
    assert_eq!(receive_frame(&mut there).await, Ok(None), "no part of the oversized frame was sent");
    sends.await.unwrap();
}

async fn dropping_an_unfinished_half_breaks_the_stream(network: &dyn TestNetwork) {
    let (there, .., mut streams) = recording_dispatcher(TRAFFIC_KIND);
    let one = network.join(1, Dispatcher::new());
    let _two = network.join(2, there);

    let mut here = open_stream(&one, 2).await;
    here.sender.send(Bytes::from_static(b"amid")).await.unwrap();
    let (_, mut there) = next_arrival(&mut streams).await;
    assert_eq!(receive_frame(&mut there).await, Ok(Some(Bytes::from_static(b"amid"))));
    drop(here.sender);
    assert_broken(receive_frame(&mut there).await, 1);

    let DuplexStream { mut sender, receiver: _receiver } = open_stream(&one, 2).await;
    let (_, there) = next_arrival(&mut streams).await;
    drop(there.receiver);
    let broken = async {
        loop {
            if let Err(error) = sender.send(test_payload(1_000, 0)).await {
                return error;
            }
            tokio::task::yield_now().await;
        }
    };
    let error =
        tokio::time::timeout(TEST_TIMEOUT, broken).await.expect("the sender never saw the stream break");
    assert_broken(Err::<(), _>(error), 2);
}

async fn a_stream_breaks_when_the_peer_goes(network: &dyn TestNetwork) {
    let (there, .., mut streams) = recording_dispatcher(TRAFFIC_KIND);
    let one = network.join(1, Dispatcher::new());
    let two = network.join(2, there);
    let mut here = open_stream(&one, 2).await;
    let (_, mut held) = next_arrival(&mut streams).await;
    held.sender.send(Bytes::from_static(b"amid")).await.unwrap();
    assert_eq!(receive_frame(&mut here).await, Ok(Some(Bytes::from_static(b"amid"))));
    two.close().await;
    drop(held);
    assert_broken(receive_frame(&mut here).await, 2);
}

async fn traffic_without_a_handler_is_rejected_and_counted(network: &dyn TestNetwork) {
    let there = echo_dispatcher(TRAFFIC_KIND);
    let one = network.join(1, Dispatcher::new());
    let _two = network.join(2, Arc::clone(&there));
    let question = Bytes::from_static(b"?");
    assert_broken(call(&*one, NodeId(2), TrafficKind::Admin, question.clone(), TEST_TIMEOUT).await, 2);
    assert_eq!(there.unhandled_count(), 1);
    one.send_message(NodeId(2), TrafficKind::Gossip, question.clone(), TEST_TIMEOUT).await.unwrap();
    let counted = async {
        while there.unhandled_count() < 2 {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    };
    tokio::time::timeout(TEST_TIMEOUT, counted).await.expect("the message is not counted");
    assert_eq!(call(&*one, NodeId(2), TRAFFIC_KIND, question.clone(), TEST_TIMEOUT).await, Ok(question));
}

async fn nothing_waits_longer_than_its_deadline(network: &dyn TestNetwork) {
    const DEADLINE: Duration = Duration::from_millis(300);
    let (there, .., _streams) = recording_dispatcher(TRAFFIC_KIND);
    let one = network.join(1, Dispatcher::new());
    let _two = network.join(2, there);
    network.join_silent(3);
    let all = async {
        assert_unreachable(&one.open(NodeId(9), TRAFFIC_KIND, DEADLINE).await);
        assert_unreachable(&one.open(NodeId(3), TRAFFIC_KIND, DEADLINE).await);
        assert_unreachable(&call(&*one, NodeId(3), TRAFFIC_KIND, Bytes::new(), DEADLINE).await);
        let sent = one.send_message(NodeId(3), TRAFFIC_KIND, Bytes::new(), DEADLINE).await;
        assert!(!sent.unwrap_err().may_have_arrived(), "nothing is sent to an unreachable peer");
        // Node 2 accepts the request and never responds.
        let unanswered = call(&*one, NodeId(2), TRAFFIC_KIND, Bytes::new(), DEADLINE).await;
        assert_eq!(unanswered, Err(TransportError::Late { peer: NodeId(2) }));
    };
    tokio::time::timeout(TEST_TIMEOUT, all).await.expect("an operation exceeded its deadline");
}

async fn a_node_does_not_reach_itself(network: &dyn TestNetwork) {
    let one = network.join(1, echo_dispatcher(TRAFFIC_KIND));
    assert_unreachable(&one.open(NodeId(1), TRAFFIC_KIND, TEST_TIMEOUT).await);
}

async fn a_peer_that_comes_back_elsewhere_is_reached_again(network: &dyn TestNetwork) {
    let one = network.join(1, echo_dispatcher(TRAFFIC_KIND));
    let two = network.join(2, echo_dispatcher(TRAFFIC_KIND));
    let ask = |from: Arc<dyn Transport>, to: u64| async move {
        call(&*from, NodeId(to), TRAFFIC_KIND, Bytes::from_static(b"?"), TEST_TIMEOUT).await
    };
    ask(Arc::clone(&one), 2).await.unwrap();
    two.close().await;
    let two = network.join(2, echo_dispatcher(TRAFFIC_KIND));
    ask(Arc::clone(&one), 2).await.unwrap();
    ask(two, 1).await.unwrap();
}

async fn a_closed_transport_sends_and_receives_nothing(network: &dyn TestNetwork) {
    let (there, _, mut messages, _) = recording_dispatcher(TRAFFIC_KIND);
    let one = network.join(1, echo_dispatcher(TRAFFIC_KIND));
    let two = network.join(2, there);
    call(&*two, NodeId(1), TRAFFIC_KIND, Bytes::new(), TEST_TIMEOUT).await.unwrap();
    two.close().await;
    assert_eq!(two.open(NodeId(1), TRAFFIC_KIND, TEST_TIMEOUT).await.err(), Some(TransportError::Closed));
    let sent = two.send_message(NodeId(1), TRAFFIC_KIND, Bytes::new(), TEST_TIMEOUT).await;
    assert_eq!(sent, Err(TransportError::Closed));
    assert_eq!(two.round_trip(NodeId(1)), None);
    assert!(one.send_message(NodeId(2), TRAFFIC_KIND, Bytes::new(), Duration::from_secs(1)).await.is_err());
    assert!(messages.try_recv().is_err());
}
