//! Pipelined appends on a long-lived stream: many requests in flight, with responses in order.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::{BufMut, Bytes};
use futures_util::stream::{self, BoxStream};
use futures_util::{Stream, StreamExt};
use openraft::raft::{AppendEntriesRequest, AppendResult};
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::super::consensus::Consensus;
use super::wire::{
    APPEND_STREAM_TAG, AppendResponse, SentAppend, begin_first_frame, decode_message, encode_append,
};
use super::{GroupNetwork, PeerCallError};
use crate::identity::{GroupId, NodeId};
use crate::transport::{DuplexStream, FrameReceiver, FrameSender, TrafficKind, TransportError};

/// A request gets one more second for every this many bytes. Otherwise, a backlog would never cross a slow link: its
/// first request would time out and be sent again.
const BYTES_PER_SECOND_MIN: usize = 32 << 10;

/// The append requests that were sent on a stream and are awaiting a response.
#[derive(Default)]
struct PendingAppends {
    /// Each request with the time allowed for sending it.
    asked: Mutex<VecDeque<(SentAppend, Duration)>>,
    /// Notified when a request is added.
    grown: Notify,
    /// Set after the last request has been sent.
    is_finished: AtomicBool,
}

impl PendingAppends {
    /// Returns whether all requests have been sent and answered.
    fn is_done(&self) -> bool {
        // The order matters: the writer records every request before it sets `is_finished`.
        self.is_finished.load(Ordering::Acquire) && self.asked.lock().is_empty()
    }
}

/// Opens the stream that carries a group's appends to a peer.
pub(super) async fn open_stream(
    network: &GroupNetwork,
    peer: NodeId,
    group: GroupId,
    deadline: Duration,
) -> Result<DuplexStream, PeerCallError> {
    let mut opening = begin_first_frame(APPEND_STREAM_TAG);
    opening.put_u64_le(group.0);
    let mut stream = network.transport()?.open(peer, TrafficKind::Consensus, deadline).await?;
    let sent = tokio::time::timeout(deadline, stream.sender.send(opening.freeze())).await;
    sent.map_err(|_elapsed| TransportError::Late { peer })??;
    Ok(stream)
}

/// Sends the requests and yields their responses in order. Fails if a request is pending and no response
/// arrives within `patience` of the previous one, plus an allowance for the request's size. A stream without pending
/// requests may stay idle indefinitely.
pub(super) fn pipeline_appends<'s>(
    stream: DuplexStream,
    peer: NodeId,
    requests: impl Stream<Item = AppendEntriesRequest<Consensus>> + Send + Unpin + 'static,
    patience: Duration,
) -> BoxStream<'s, Result<AppendResult<Consensus>, PeerCallError>> {
    let DuplexStream { sender, receiver } = stream;
    let open = Arc::new(PendingAppends::default());
    let writes = stream::once(write_requests(sender, requests, Arc::clone(&open)));
    let writes = writes.filter_map(async |written| written.err().map(|error| Err(error.into())));
    let reads = stream::unfold(Some((receiver, open)), move |reading| async move {
        let (mut receiver, open) = reading?;
        let answer = read_response(receiver.as_mut(), peer, &open, patience).await;
        match answer {
            Ok(None) => None,
            Ok(Some(answer)) => Some((Ok(answer), Some((receiver, open)))),
            Err(error) => Some((Err(error), None)),
        }
    });
    // Raft drains the stream of a closed replication, so a blocked writer must not outlast an error.
    stream::unfold(Some(stream::select(writes, reads).boxed()), |answers| async move {
        let mut answers = answers?;
        let answer = answers.next().await?;
        let rest = answer.is_ok().then_some(answers);
        Some((answer, rest))
    })
    .boxed()
}

async fn write_requests(
    mut sender: Box<dyn FrameSender>,
    mut requests: impl Stream<Item = AppendEntriesRequest<Consensus>> + Unpin,
    open: Arc<PendingAppends>,
) -> Result<(), TransportError> {
    while let Some(request) = requests.next().await {
        let frame = encode_append(&request);
        let allowance = Duration::from_secs((frame.len() / BYTES_PER_SECOND_MIN) as u64);
        open.asked.lock().push_back((SentAppend::new(&request), allowance));
        open.grown.notify_one();
        sender.send(frame).await?;
    }
    open.is_finished.store(true, Ordering::Release);
    open.grown.notify_one();
    sender.finish()
}

/// Reads the next response. Returns `None` once all requests have been sent and answered.
async fn read_response(
    receiver: &mut dyn FrameReceiver,
    peer: NodeId,
    open: &PendingAppends,
    patience: Duration,
) -> Result<Option<AppendResult<Consensus>>, PeerCallError> {
    let frame = tokio::select! {
        biased;
        frame = receiver.receive() => frame?,
        end = wait_done_or_timeout(open, patience) => match end {
            WaitOutcome::Done => return Ok(None),
            WaitOutcome::Late => return Err(TransportError::Late { peer }.into()),
        },
    };
    let broken = |reason: &str| TransportError::Broken { peer, reason: reason.to_owned() };
    let Some(frame): Option<Bytes> = frame else {
        // The peer closes the stream after its last response, which may be observed before `wait_done_or_timeout`
        // resolves.
        return if open.is_done() {
            Ok(None)
        } else {
            Err(broken("the stream ended with requests still pending").into())
        };
    };
    let answer: AppendResponse = decode_message(&frame)?;
    let asked = open.asked.lock().pop_front();
    let (asked, _allowance) = asked.ok_or_else(|| broken("received a response without a pending request"))?;
    Ok(Some(answer.to_append_result(&asked)??))
}

/// The reason to stop waiting for the response to an append request.
enum WaitOutcome {
    /// All requests have been sent and answered.
    Done,
    Late,
}

async fn wait_done_or_timeout(open: &PendingAppends, patience: Duration) -> WaitOutcome {
    loop {
        if open.is_done() {
            return WaitOutcome::Done;
        }
        let allowance = open.asked.lock().front().map(|(_request, allowance)| *allowance);
        if let Some(allowance) = allowance {
            tokio::time::sleep(patience + allowance).await;
            return WaitOutcome::Late;
        }
        open.grown.notified().await;
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;
    use futures_util::future::BoxFuture;
    use tokio::sync::mpsc;

    use super::super::super::consensus::{ConsensusLeaderId, ConsensusVote};
    use super::super::wire::encode_message;
    use super::*;

    /// A peer that acknowledges every request and closes its stream as soon as the caller does.
    struct AckingPeer(mpsc::UnboundedReceiver<Bytes>);
    struct ChannelSender(Option<mpsc::UnboundedSender<Bytes>>);

    impl FrameReceiver for AckingPeer {
        fn receive(&mut self) -> BoxFuture<'_, Result<Option<Bytes>, TransportError>> {
            async { Ok(self.0.recv().await.map(|_request| encode_message(&AppendResponse::Done))) }.boxed()
        }
    }

    impl FrameSender for ChannelSender {
        fn send(&mut self, frame: Bytes) -> BoxFuture<'_, Result<(), TransportError>> {
            self.0.as_ref().unwrap().send(frame).unwrap();
            async { Ok(()) }.boxed()
        }

        fn finish(&mut self) -> Result<(), TransportError> {
            self.0 = None;
            Ok(())
        }
    }

    #[tokio::test(start_paused = true)]
    async fn peer_closing_after_the_last_response_is_not_an_error() {
        let (sender, receiver) = mpsc::unbounded_channel();
        let stream = DuplexStream {
            sender: Box::new(ChannelSender(Some(sender))),
            receiver: Box::new(AckingPeer(receiver)),
        };
        let request = || AppendEntriesRequest::<Consensus> {
            vote: ConsensusVote {
                leader_id: ConsensusLeaderId { term: 1, voted_for: NodeId(1) },
                committed: true,
            },
            prev_log_id: None,
            entries: Vec::new(),
            leader_commit: None,
        };
        let requests = stream::iter([request(), request()]);
        let answers: Vec<_> =
            pipeline_appends(stream, NodeId(2), requests, Duration::from_secs(1)).collect().await;
        assert!(matches!(answers[..], [Ok(Ok(None)), Ok(Ok(None))]), "{answers:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn responses_end_at_the_first_error() {
        let stream = DuplexStream {
            sender: Box::new(ChannelSender(None)),
            receiver: Box::new(AckingPeer(mpsc::unbounded_channel().1)),
        };
        let answers = pipeline_appends(stream, NodeId(2), stream::pending(), Duration::from_secs(1));
        let answers: Vec<_> = tokio::time::timeout(Duration::from_secs(60), answers.collect()).await.unwrap();
        assert!(matches!(answers[..], [Err(_)]), "{answers:?}");
    }
}
