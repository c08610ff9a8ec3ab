//! Pipelined appends on a long-lived stream: many requests in flight, with responses in order.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::{BufMut, Bytes};
use futures_util::stream::{self, BoxStream};
use futures_util::{Stream, StreamExt};
use openraft::raft::{AppendEntriesRequest, StreamAppendResult};
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::super::consensus::Consensus;
use super::wire::{APPENDS, AppendAnswer, Asked, append_frame, opening_raw, read_message};
use super::{GroupNetwork, Unanswered};
use crate::identity::{GroupId, NodeId};
use crate::transport::{Duplex, FrameReceiver, FrameSender, Kind, TransportError};

/// The append requests that were sent on a stream and are awaiting a response.
#[derive(Default)]
struct Open {
    asked: Mutex<VecDeque<Asked>>,
    /// Notified when a request is added.
    grown: Notify,
    /// Set after the last request has been sent.
    is_finished: AtomicBool,
}

impl Open {
    /// Returns whether all requests have been sent and answered.
    fn is_done(&self) -> bool {
        // The order matters: the writer records every request before it sets `is_finished`.
        self.is_finished.load(Ordering::Acquire) && self.asked.lock().is_empty()
    }
}

/// Opens the stream that carries a group's appends to a peer.
pub(super) async fn open(
    network: &GroupNetwork,
    peer: NodeId,
    group: GroupId,
    deadline: Duration,
) -> Result<Duplex, Unanswered> {
    let mut opening = opening_raw(APPENDS);
    opening.put_u64_le(group.0);
    let mut stream = network.transport()?.open(peer, Kind::Consensus, deadline).await?;
    let sent = tokio::time::timeout(deadline, stream.sender.send(opening.freeze())).await;
    sent.map_err(|_elapsed| TransportError::Late { peer })??;
    Ok(stream)
}

/// Sends the requests and yields their responses in order. Fails if a request is pending and no response
/// arrives within `patience` of the previous one. A stream without pending requests may stay idle
/// indefinitely.
pub(super) fn run<'s>(
    stream: Duplex,
    peer: NodeId,
    requests: impl Stream<Item = AppendEntriesRequest<Consensus>> + Send + Unpin + 'static,
    patience: Duration,
) -> BoxStream<'s, Result<StreamAppendResult<Consensus>, Unanswered>> {
    let Duplex { sender, receiver } = stream;
    let open = Arc::new(Open::default());
    let writes = stream::once(write(sender, requests, Arc::clone(&open)));
    let writes = writes.filter_map(async |written| written.err().map(|error| Err(error.into())));
    let reads = stream::unfold(Some((receiver, open)), move |reading| async move {
        let (mut receiver, open) = reading?;
        let answer = read(receiver.as_mut(), peer, &open, patience).await;
        match answer {
            Ok(None) => None,
            Ok(Some(answer)) => Some((Ok(answer), Some((receiver, open)))),
            Err(error) => Some((Err(error), None)),
        }
    });
    stream::select(writes, reads).boxed()
}

async fn write(
    mut sender: Box<dyn FrameSender>,
    mut requests: impl Stream<Item = AppendEntriesRequest<Consensus>> + Unpin,
    open: Arc<Open>,
) -> Result<(), TransportError> {
    while let Some(request) = requests.next().await {
        open.asked.lock().push_back(Asked::new(&request));
        open.grown.notify_one();
        sender.send(append_frame(&request)).await?;
    }
    open.is_finished.store(true, Ordering::Release);
    open.grown.notify_one();
    sender.finish()
}

/// Reads the next response. Returns `None` once all requests have been sent and answered.
async fn read(
    receiver: &mut dyn FrameReceiver,
    peer: NodeId,
    open: &Open,
    patience: Duration,
) -> Result<Option<StreamAppendResult<Consensus>>, Unanswered> {
    let frame = tokio::select! {
        biased;
        frame = receiver.receive() => frame?,
        end = no_answer(open, patience) => match end {
            End::Done => return Ok(None),
            End::Late => return Err(TransportError::Late { peer }.into()),
        },
    };
    let broken = |reason: &str| TransportError::Broken { peer, reason: reason.to_owned() };
    let Some(frame): Option<Bytes> = frame else {
        // The peer closes the stream after its last response, which may be observed before `no_answer`
        // resolves.
        return if open.is_done() {
            Ok(None)
        } else {
            Err(broken("the stream ended with requests still pending").into())
        };
    };
    let answer: AppendAnswer = read_message(&frame)?;
    let asked = open.asked.lock().pop_front();
    let asked = asked.ok_or_else(|| broken("received a response without a pending request"))?;
    Ok(Some(answer.read(&asked)??))
}

/// The reason to stop waiting for the response to an append request.
enum End {
    /// All requests have been sent and answered.
    Done,
    Late,
}

async fn no_answer(open: &Open, patience: Duration) -> End {
    loop {
        if open.is_done() {
            return End::Done;
        }
        if !open.asked.lock().is_empty() {
            tokio::time::sleep(patience).await;
            return End::Late;
        }
        open.grown.notified().await;
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;
    use futures_util::future::BoxFuture;
    use tokio::sync::mpsc;

    use super::super::super::consensus::{ConsensusVote, Leader};
    use super::super::wire::message;
    use super::*;

    /// A peer that acknowledges every request and closes its stream as soon as the caller does.
    struct Prompt(mpsc::UnboundedReceiver<Bytes>);
    struct Caller(Option<mpsc::UnboundedSender<Bytes>>);

    impl FrameReceiver for Prompt {
        fn receive(&mut self) -> BoxFuture<'_, Result<Option<Bytes>, TransportError>> {
            async { Ok(self.0.recv().await.map(|_request| message(&AppendAnswer::Done))) }.boxed()
        }
    }

    impl FrameSender for Caller {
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
        let stream = Duplex { sender: Box::new(Caller(Some(sender))), receiver: Box::new(Prompt(receiver)) };
        let request = || AppendEntriesRequest::<Consensus> {
            vote: ConsensusVote { leader_id: Leader { term: 1, voted_for: NodeId(1) }, committed: true },
            prev_log_id: None,
            entries: Vec::new(),
            leader_commit: None,
        };
        let requests = stream::iter([request(), request()]);
        let answers: Vec<_> = run(stream, NodeId(2), requests, Duration::from_secs(1)).collect().await;
        assert!(matches!(answers[..], [Ok(Ok(None)), Ok(Ok(None))]), "{answers:?}");
    }
}
