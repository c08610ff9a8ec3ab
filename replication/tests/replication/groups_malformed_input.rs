//! Tests of malformed input from faulty peers.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use marquee_replication::testing::SeededRng;
use marquee_replication::transport::{Dispatcher, MemoryTransport, TrafficKind, Transport};
use marquee_replication::{GroupId, NodeId};
use parking_lot::Mutex;

use crate::cluster::{Cluster, GROUP_ID, with_timeout};

const OPEN_TIMEOUT: Duration = Duration::from_secs(5);

/// Sends frames on one stream and collects the responses until the node closes it.
async fn send_frames(peer: &MemoryTransport, kind: TrafficKind, frames: Vec<Bytes>) -> Vec<Bytes> {
    let mut stream = peer.open(NodeId(1), kind, OPEN_TIMEOUT).await.unwrap();
    for frame in frames {
        if stream.sender.send(frame).await.is_err() {
            break;
        }
    }
    let _ = stream.sender.finish();
    let mut answers = Vec::new();
    while let Ok(Some(answer)) =
        with_timeout("waiting for the stream to end", stream.receiver.receive()).await
    {
        answers.push(answer);
    }
    answers
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn garbage_from_a_peer_is_rejected_counted_and_harmless() {
    let cluster = Cluster::with_voters(3).await;
    let reported = Arc::new(Mutex::new(Vec::new()));
    let notify = Arc::clone(&reported);
    cluster.node(1).network.on_unknown_group(move |group, from| notify.lock().push((group, from)));
    let peer = cluster.links.join(NodeId(9), Dispatcher::new());
    let term = cluster.node(1).group.metrics().term;

    let mut dice = SeededRng::new(7);
    let mut noise = |length: u64| -> Vec<u8> { (0..length).map(|_| dice.next_below(256) as u8).collect() };
    let group = GROUP_ID.0.to_le_bytes();
    let appends = [&[1, 2][..], &group].concat();
    let before = cluster.node(1).network.metrics().refused;
    let mut sent = 0;
    for length in [0, 1, 2, 3, 10, 100, 5000] {
        let streams: [(TrafficKind, Vec<Vec<u8>>); 6] = [
            (TrafficKind::Consensus, vec![noise(length)]),
            (TrafficKind::Consensus, vec![[&[1, 1][..], &noise(length)].concat()]),
            (TrafficKind::Consensus, vec![appends.clone(), noise(length)]),
            (TrafficKind::Consensus, vec![[&[1, 3][..], &group, &8_u32.to_le_bytes(), &noise(8)].concat()]),
            (TrafficKind::Consensus, vec![[&[200][..], &noise(length)].concat()]),
            (TrafficKind::Snapshot, vec![[&[1][..], &noise(length)].concat(), noise(length)]),
        ];
        for (kind, frames) in streams {
            send_frames(&peer, kind, frames.into_iter().map(Bytes::from).collect()).await;
            sent += 1;
        }
    }
    let refused = cluster.node(1).network.metrics().refused - before;
    assert!(refused >= sent * 2 / 3, "{refused} of {sent}");

    // A well-formed request for an unknown group.
    let unknown = [&[1, 2][..], &77_u64.to_le_bytes()].concat();
    let answers = send_frames(&peer, TrafficKind::Consensus, vec![unknown.into()]).await;
    assert_eq!(answers.len(), 1, "the peer receives a rejection");
    assert_eq!(*reported.lock(), [(GroupId(77), NodeId(9))]);

    cluster.write("still there").await;
    assert_eq!(cluster.assert_converged().await.len(), 1);
    assert_eq!(cluster.node(1).group.metrics().term, term);
    cluster.stop_all().await;
}
