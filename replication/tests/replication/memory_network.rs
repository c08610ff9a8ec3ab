//! Tests that the in-memory network behaves like a real one under partitions, poor links and crashes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use marquee_replication::transport::{
    BanNotice, Dispatcher, DuplexStream, IDLE_TIMEOUT, LinkConditions, MemoryNetwork, MemoryTransport,
    NetworkConditions, PeerStarts, RejectionReason, TrafficKind, Transport, TransportError,
};
use marquee_replication::{NodeId, NodeStart};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};

const NODE_ONE: NodeId = NodeId(1);
const NODE_TWO: NodeId = NodeId(2);
const SHORT_TIMEOUT: Duration = Duration::from_secs(1);

struct Node {
    transport: Arc<MemoryTransport>,
    streams: mpsc::UnboundedReceiver<DuplexStream>,
    datagrams: mpsc::UnboundedReceiver<Bytes>,
}

fn join_node(network: &MemoryNetwork, node: NodeId) -> Node {
    join_node_with(|switch| network.join(node, switch))
}

fn join_node_with(join: impl FnOnce(Arc<Dispatcher>) -> Arc<MemoryTransport>) -> Node {
    let switch = Dispatcher::new();
    let (take_stream, streams) = mpsc::unbounded_channel();
    let (take_datagram, datagrams) = mpsc::unbounded_channel();
    switch.on_stream(TrafficKind::Admin, move |_from, stream| take_stream.send(stream).unwrap());
    switch.on_datagram(TrafficKind::Membership, move |_from, payload| take_datagram.send(payload).unwrap());
    Node { transport: join(switch), streams, datagrams }
}

fn lossy_conditions() -> NetworkConditions {
    let link = LinkConditions {
        delay: Duration::from_millis(20),
        jitter: Duration::from_millis(10),
        loss_per_mille: 100,
        doubled_per_mille: 100,
        bytes_per_second: 0,
    };
    NetworkConditions::new(3, link)
}

async fn open_stream_pair(one: &Node, two: &mut Node) -> (DuplexStream, DuplexStream) {
    let mut here = one.transport.open(NODE_TWO, TrafficKind::Admin, SHORT_TIMEOUT).await.unwrap();
    here.sender.send(numbered_frame(0)).await.unwrap();
    let mut there = timeout(SHORT_TIMEOUT, two.streams.recv()).await.unwrap().unwrap();
    assert_eq!(there.receiver.receive().await.unwrap(), Some(numbered_frame(0)));
    (here, there)
}

fn numbered_frame(number: u32) -> Bytes {
    Bytes::copy_from_slice(&number.to_le_bytes())
}

#[tokio::test(start_paused = true)]
async fn frames_are_delayed_and_stay_in_order() {
    let network = MemoryNetwork::with_conditions(lossy_conditions());
    let one = join_node(&network, NODE_ONE);
    let mut two = join_node(&network, NODE_TWO);
    let (mut here, mut there) = open_stream_pair(&one, &mut two).await;
    let began = Instant::now();
    let sending = async {
        for number in 1..500 {
            here.sender.send(numbered_frame(number)).await.unwrap();
        }
        here.sender.finish().unwrap();
    };
    let receiving = async {
        for number in 1..500 {
            assert_eq!(there.receiver.receive().await.unwrap(), Some(numbered_frame(number)));
            assert!(began.elapsed() >= Duration::from_millis(20));
        }
        assert_eq!(there.receiver.receive().await.unwrap(), None);
        assert_eq!(there.receiver.receive().await.unwrap(), None, "it stays finished");
    };
    tokio::join!(sending, receiving);
}

#[tokio::test(start_paused = true)]
async fn datagrams_are_lost_duplicated_and_reordered() {
    let network = MemoryNetwork::with_conditions(lossy_conditions());
    let one = join_node(&network, NODE_ONE);
    let mut two = join_node(&network, NODE_TWO);
    for number in 0..200 {
        one.transport.send_datagram(NODE_TWO, TrafficKind::Membership, numbered_frame(number));
    }
    sleep(SHORT_TIMEOUT).await;
    let mut arrived = Vec::new();
    while let Ok(payload) = two.datagrams.try_recv() {
        arrived.push(u32::from_le_bytes(payload[..].try_into().unwrap()));
    }
    let mut different = arrived.clone();
    different.sort_unstable();
    different.dedup();
    assert!(!arrived.is_sorted() && different.len() < arrived.len() && different.len() < 200, "{arrived:?}");
}

#[tokio::test(start_paused = true)]
async fn short_partition_delays_frames_and_long_one_breaks_streams() {
    for weather in [None, Some(lossy_conditions())] {
        let network = weather.map_or_else(MemoryNetwork::new, MemoryNetwork::with_conditions);
        let one = join_node(&network, NODE_ONE);
        let mut two = join_node(&network, NODE_TWO);
        let (mut here, mut there) = open_stream_pair(&one, &mut two).await;

        network.cut_link(NODE_ONE, NODE_TWO);
        here.sender.send(numbered_frame(1)).await.unwrap();
        there.sender.send(numbered_frame(2)).await.unwrap();
        assert_eq!(
            here.receiver.receive().await.unwrap(),
            Some(numbered_frame(2)),
            "the other way is not cut"
        );
        timeout(IDLE_TIMEOUT / 2, there.receiver.receive()).await.unwrap_err();
        network.heal();
        assert_eq!(
            timeout(SHORT_TIMEOUT, there.receiver.receive()).await.unwrap().unwrap(),
            Some(numbered_frame(1))
        );

        network.cut_link(NODE_TWO, NODE_ONE);
        let broken = |error: &TransportError| matches!(error, TransportError::Broken { .. });
        let ends = async { tokio::join!(here.receiver.receive(), there.receiver.receive()) };
        let (at_here, at_there) = timeout(IDLE_TIMEOUT + SHORT_TIMEOUT, ends).await.unwrap();
        assert!(broken(&at_here.unwrap_err()) && broken(&at_there.unwrap_err()));
        assert!(broken(&here.sender.send(numbered_frame(3)).await.unwrap_err()));
        let silence = one.transport.open(NODE_TWO, TrafficKind::Admin, SHORT_TIMEOUT).await.unwrap_err();
        assert!(matches!(silence, TransportError::Unreachable { .. }), "{silence}");
        network.heal();
        open_stream_pair(&one, &mut two).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_node_that_crashes_is_silent_until_it_is_back() {
    let network = MemoryNetwork::with_conditions(lossy_conditions());
    let one = join_node(&network, NODE_ONE);
    let mut two = join_node(&network, NODE_TWO);
    let (mut here, there) = open_stream_pair(&one, &mut two).await;
    network.leave(NODE_TWO);
    drop((there, two));
    timeout(SHORT_TIMEOUT, here.receiver.receive()).await.unwrap_err();
    let mut two = join_node(&network, NODE_TWO);
    timeout(SHORT_TIMEOUT, here.receiver.receive()).await.unwrap().unwrap_err();
    open_stream_pair(&one, &mut two).await;
}

#[tokio::test(start_paused = true)]
async fn dropping_a_stream_or_closing_a_node_breaks_the_peers_stream() {
    let network = MemoryNetwork::with_conditions(lossy_conditions());
    let one = join_node(&network, NODE_ONE);
    let mut two = join_node(&network, NODE_TWO);
    let (mut here, there) = open_stream_pair(&one, &mut two).await;
    drop(there);
    timeout(SHORT_TIMEOUT, here.receiver.receive()).await.unwrap().unwrap_err();

    let (mut here, _there) = open_stream_pair(&one, &mut two).await;
    two.transport.close().await;
    timeout(SHORT_TIMEOUT, here.receiver.receive()).await.unwrap().unwrap_err();
}

#[tokio::test(start_paused = true)]
async fn outdated_copy_of_a_node_is_rejected_and_notified() {
    for weather in [None, Some(lossy_conditions())] {
        let network = weather.map_or_else(MemoryNetwork::new, MemoryNetwork::with_conditions);
        let began = Instant::now();
        let join = |node: NodeId, number, nonce| {
            let start = NodeStart { number, nonce };
            let starts = PeerStarts::new(BTreeMap::new());
            join_node_with(|switch| network.join_with_starts(node, switch, began.elapsed(), start, starts))
        };
        let mut two = join(NODE_TWO, 1, 20);
        for (number, nonce) in [(4, 40), (4, 40), (5, 50)] {
            let one = join(NODE_ONE, number, nonce);
            open_stream_pair(&one, &mut two).await;
            assert_eq!(*one.transport.watch_ban().borrow(), None);
        }
        let outdated = Some(BanNotice { by: NODE_TWO, why: RejectionReason::Outdated });
        for (number, nonce) in [(4, 40), (5, 51)] {
            let one = join(NODE_ONE, number, nonce);
            let refused = one.transport.open(NODE_TWO, TrafficKind::Admin, SHORT_TIMEOUT).await.unwrap_err();
            assert!(matches!(refused, TransportError::Unreachable { .. }), "{refused}");
            assert_eq!(*one.transport.watch_ban().borrow(), outdated);

            let mut one = join(NODE_ONE, number, nonce);
            let refused = loop {
                match two.transport.open(NODE_ONE, TrafficKind::Admin, SHORT_TIMEOUT).await {
                    // This used the stale connection to the node's previous start.
                    Ok(mut earlier) => _ = earlier.receiver.receive().await.unwrap_err(),
                    Err(refused) => break refused,
                }
            };
            assert!(matches!(refused, TransportError::Unreachable { .. }), "{refused}");
            assert_eq!(*one.transport.watch_ban().borrow(), outdated);

            for datagram in 0..50 {
                one.transport.send_datagram(NODE_TWO, TrafficKind::Membership, numbered_frame(datagram));
                two.transport.send_datagram(NODE_ONE, TrafficKind::Membership, numbered_frame(datagram));
            }
            sleep(SHORT_TIMEOUT).await;
            assert!(one.datagrams.try_recv().is_err() && two.datagrams.try_recv().is_err());
        }
        assert_eq!(*two.transport.watch_ban().borrow(), None);
        let one = join(NODE_ONE, 5, 50);
        open_stream_pair(&one, &mut two).await;
        for datagram in 0..50 {
            one.transport.send_datagram(NODE_TWO, TrafficKind::Membership, numbered_frame(datagram));
        }
        sleep(SHORT_TIMEOUT).await;
        assert!(two.datagrams.try_recv().is_ok(), "datagrams from the latest start are delivered");
    }
}
