//! Request-response calls, each on its own stream.

use std::time::Duration;

use bytes::Bytes;

use super::Transport;
use super::duplex::DuplexStream;
use super::error::TransportError;
use super::kind::TrafficKind;
use crate::identity::NodeId;

/// Sends a request to a peer and waits for the response. `deadline` limits the whole call.
///
/// # Errors
/// Use [`TransportError::may_have_arrived`] to check whether the peer may have acted on the request.
pub async fn call(
    transport: &dyn Transport,
    to: NodeId,
    kind: TrafficKind,
    question: Bytes,
    deadline: Duration,
) -> Result<Bytes, TransportError> {
    let ends_at = tokio::time::Instant::now() + deadline;
    // `open` enforces the deadline itself, and its timeout error means that nothing was sent.
    let mut stream = transport.open(to, kind, deadline).await?;
    let exchange = async {
        stream.sender.send(question).await?;
        stream.sender.finish()?;
        let answer = stream.receiver.receive().await?;
        answer.ok_or_else(|| TransportError::Broken {
            peer: to,
            reason: "the stream ended without a response".to_owned(),
        })
    };
    tokio::time::timeout_at(ends_at, exchange).await.unwrap_or(Err(TransportError::Late { peer: to }))
}

/// Serves a [`call`]: reads the request, passes it to `answer`, and sends the result.
///
/// # Errors
/// Fails if the stream breaks or ends without a request.
pub async fn serve_call<F>(
    mut stream: DuplexStream,
    from: NodeId,
    answer: impl FnOnce(Bytes) -> F,
) -> Result<(), TransportError>
where
    F: Future<Output = Bytes>,
{
    let question = stream.receiver.receive().await?;
    let question = question.ok_or_else(|| TransportError::Broken {
        peer: from,
        reason: "the stream ended without a request".to_owned(),
    })?;
    let answer = answer(question).await;
    stream.sender.send(answer).await?;
    stream.sender.finish()
}
