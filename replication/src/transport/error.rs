//! Transport errors.

use crate::identity::NodeId;

/// An error sending to a peer or receiving its response.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TransportError {
    /// The peer is unreachable. Nothing was sent.
    #[error("{peer} cannot be reached: {reason}")]
    Unreachable {
        /// The unreachable peer.
        peer: NodeId,
        /// The cause.
        reason: String,
    },
    /// The stream ended prematurely. The data sent may have arrived.
    #[error("the stream with {peer} broke: {reason}")]
    Broken {
        /// The peer at the other end.
        peer: NodeId,
        /// The cause.
        reason: String,
    },
    /// The operation timed out. The data sent may have arrived.
    #[error("{peer} did not answer in time")]
    Late {
        /// The peer that did not respond.
        peer: NodeId,
    },
    /// The frame exceeds the size limit. Nothing was sent.
    #[error("a frame of {bytes} bytes exceeds the limit of {bytes_max}")]
    TooLarge {
        /// The frame's size, in bytes.
        bytes: usize,
        /// The size limit, in bytes.
        bytes_max: usize,
    },
    /// The transport was closed. Nothing was sent.
    #[error("the transport is closed")]
    Closed,
}

impl TransportError {
    /// Returns whether the peer may have received and acted on the data sent.
    #[must_use]
    pub const fn may_have_arrived(&self) -> bool {
        match self {
            Self::Broken { .. } | Self::Late { .. } => true,
            Self::Unreachable { .. } | Self::TooLarge { .. } | Self::Closed => false,
        }
    }
}
