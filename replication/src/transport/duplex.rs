//! The sending and receiving halves of a stream.

use std::fmt;

use bytes::Bytes;
use futures_util::future::BoxFuture;

use super::error::TransportError;

/// A bidirectional stream of frames. Dropping an unfinished half resets it, which the peer sees as a broken
/// stream.
pub struct DuplexStream {
    /// Sends frames to the peer.
    pub sender: Box<dyn FrameSender>,
    /// Receives frames from the peer.
    pub receiver: Box<dyn FrameReceiver>,
}

/// Sends frames in order.
pub trait FrameSender: Send {
    /// Sends a frame, waiting while the peer applies backpressure.
    fn send(&mut self, frame: Bytes) -> BoxFuture<'_, Result<(), TransportError>>;

    /// Ends the stream. The receiver sees the end after the last frame.
    fn finish(&mut self) -> Result<(), TransportError>;
}

/// Receives frames in order.
pub trait FrameReceiver: Send {
    /// Returns the next frame, or `None` once the peer has finished. An error also ends the stream, but
    /// abnormally.
    fn receive(&mut self) -> BoxFuture<'_, Result<Option<Bytes>, TransportError>>;
}

impl fmt::Debug for DuplexStream {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Duplex")
    }
}
