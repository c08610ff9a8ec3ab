//! The RPC protocol for requests to a group's leader.
//!
//! A request is one frame on a stream of [`Kind::Forward`](marquee_replication::transport::TrafficKind): a version
//! byte followed by an `Envelope` with named fields. The first response frame is a version byte followed by
//! a [`Reply`]. Long HTTP bodies and seat updates follow in further frames.

pub mod dead_leaders;
pub mod handlers;
pub mod leader_client;
pub mod move_retry;
pub(crate) mod read_witness;
pub mod server;

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use bytes::Bytes;
use marquee_ledger::{Limits, OrderId, PerformanceId};
use marquee_replication::{GroupId, Level, NodeId, ObservedVote};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::queries::Query;
use super::queries::variant::Variant;

/// The protocol version.
pub(crate) const PROTOCOL_VERSION: u8 = 1;

/// A request with its target group and timeout.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Envelope {
    /// The group whose leader should answer.
    pub group: GroupId,
    /// The sender's timeout, in milliseconds.
    pub wait_ms: u64,
    /// The request itself.
    #[serde(rename = "errand")]
    pub request: RpcRequest,
    /// For a read, the sender's vote in the group, observed after the read began. It may save the leader a
    /// quorum round.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vote: Option<ObservedVote>,
    /// For a command that queues e-mails or webhooks, the [traces](crate::trace::OrderTraces) of their orders.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub traces: Vec<(OrderId, String)>,
}

/// A request from another node.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum RpcRequest {
    /// A command, encoded for the log, or an encoded [`Query`].
    Command(Bytes),
    /// A read query.
    Query(Query),
    /// A forwarded HTTP request.
    Http(HttpRequest),
    /// Asks for the current leader. Any replica may answer.
    WhoIsHome,
    /// An operator's choice of the correct state after a divergence. Each replica handles it locally, and
    /// replies whether it had a divergence to resolve.
    Reconcile {
        /// The node with the correct state.
        right: NodeId,
    },
    /// Simulates the loss of the group's box office. Any replica runs it locally and replies with a
    /// [`DrillReport`](crate::migration::drill::DrillReport).
    Drill {
        /// The number of the venue to take over.
        venue: u32,
    },
    /// A payment gateway call that a full node makes for a confined box office. The reply is a [`Reply::Answer`].
    Gateway {
        /// The only order that the call may concern.
        order: OrderId,
        /// The call, as the payment gateway's client encodes it.
        call: Bytes,
    },
    /// Streams a performance's seat availability and all changes to it, until the sender disconnects.
    WatchSeats {
        /// The performance to watch.
        performance: PerformanceId,
        /// The last sequence number that the sender already has.
        after: Option<u64>,
    },
}

/// A leader that completes no command for longer than this, although one is waiting, has stalled.
pub const COMMIT_STALL_MS_MAX: u64 = 10_000;

/// A group's status as seen by one replica. Only the leader has complete information.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct GroupStatus {
    /// The current leader.
    pub home: Option<NodeId>,
    /// The current Raft term.
    pub term: u64,
    /// Voting replicas.
    pub voters: BTreeSet<NodeId>,
    /// Non-voting replicas.
    pub learners: BTreeSet<NodeId>,
    /// Replication lag of each other replica, in log entries.
    pub lags: BTreeMap<NodeId, u64>,
    /// Index of the last log entry.
    pub log_index: u64,
    /// Index of the last applied entry.
    pub applied_index: u64,
    /// Index of the last applied entry whose state is synced to disk.
    pub durable_index: u64,
    /// Number of queued commands.
    pub commands_waiting: u64,
    /// Number of commands applied since the replica was opened.
    pub commands: u64,
    /// Milliseconds since a majority of voters last acknowledged the leader, or the duration of a longer stall that
    /// exceeds [`COMMIT_STALL_MS_MAX`].
    pub quorum_silent_ms: Option<u64>,
    /// Number of unresolved conflicts for each venue taken over from the group.
    pub conflicts: BTreeMap<u32, u64>,
    /// The group's feature level.
    pub level: Level,
    /// The group's limits, if a command has set them.
    pub limits: Option<Limits>,
    /// How far the group's time is ahead of its leader's clock, in milliseconds.
    pub time_ahead_ms: u64,
    /// Number of venues whose online sales are paused after a rollback.
    pub paused_venues: usize,
    /// Time of the oldest data from which one of those venues was restored, in Unix milliseconds.
    pub restore_point_ms: Option<u64>,
}

/// A client's HTTP request, forwarded to another node.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct HttpRequest {
    /// The HTTP method.
    pub method: String,
    /// The path and query string.
    pub target: String,
    /// The request headers.
    pub headers: Vec<(String, Bytes)>,
    /// The complete request body.
    pub body: Bytes,
    /// The client's IP address.
    pub client: IpAddr,
}

/// The response to a forwarded HTTP request.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct HttpReply {
    /// The HTTP status code.
    pub status: u16,
    /// The response headers.
    pub headers: Vec<(String, Bytes)>,
    /// The body, or its first chunk.
    pub body: Bytes,
    /// Whether the rest of the body follows in further frames.
    pub is_open: bool,
}

/// The reply to a request.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Reply {
    /// The encoded response to a command, or the encoded result of a query.
    Answer(Bytes),
    /// The named result of a query.
    Found(Variant),
    /// The response to a forwarded HTTP request.
    Http(HttpReply),
    /// This node is not the leader, or lost leadership meanwhile. The request had no effect.
    NotHome {
        /// The leader, as far as this node knows.
        home: Option<NodeId>,
        /// That leader's term.
        term: u64,
    },
    /// The venue is moving or belongs to another group. The request had no effect.
    Moved,
    /// The command may or may not take effect. Retry it with the same idempotency key.
    Unknown,
    /// The command queue is full. The request had no effect.
    Overloaded,
    /// The command exceeds the size limit. The request had no effect.
    TooLarge,
    /// The request failed, with a message for the log.
    Failed(String),
    /// [`SeatUpdate`] frames follow, until leadership changes or the changes are no longer available.
    Seats,
    /// The requested object does not exist.
    Nothing,
}

impl Reply {
    /// Returns whether more frames follow.
    #[must_use]
    pub(crate) const fn has_more_frames(&self) -> bool {
        match self {
            Self::Http(answer) => answer.is_open,
            Self::Seats => true,
            Self::Answer(_)
            | Self::Found(_)
            | Self::NotHome { .. }
            | Self::Unknown
            | Self::Overloaded
            | Self::TooLarge
            | Self::Failed(_)
            | Self::Moved
            | Self::Nothing => false,
        }
    }
}

/// A seat availability update, sent after [`Reply::Seats`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum SeatUpdate {
    /// The full availability. Sent first, unless the changes since the requested sequence number are
    /// available.
    All {
        /// The sequence number.
        seq: u64,
        /// One status byte per seat.
        statuses: Bytes,
        /// Remaining capacity of each area.
        areas: Vec<u32>,
    },
    /// An incremental update.
    Changed {
        /// The sequence number of the first included change.
        first_seq: u64,
        /// The sequence number after applying the update.
        seq: u64,
        /// Changed seats and their status bytes.
        seats: Vec<(u32, u8)>,
        /// Changed areas and their remaining capacity.
        areas: Vec<(u16, u32)>,
    },
}

/// Encodes a message, prefixed with the version byte.
///
/// # Panics
/// Never: writing to memory cannot fail, and messages have no maps of unknown length.
#[must_use]
#[expect(clippy::expect_used, reason = "encoding cannot fail; see the doc comment")]
#[inline(never)]
pub fn encode_message<T: Serialize>(message: &T) -> Bytes {
    let mut bytes = vec![PROTOCOL_VERSION];
    rmp_serde::encode::write_named(&mut bytes, message).expect("encoding a message cannot fail");
    bytes.into()
}

/// Decodes a message. Returns `None` if it is malformed or has another version.
#[must_use]
#[inline(never)]
pub fn decode_message<T: DeserializeOwned>(frame: &Bytes) -> Option<T> {
    let (version, message) = frame.split_first()?;
    if *version != PROTOCOL_VERSION {
        tracing::debug!(version, "ignored an RPC message with an unknown version");
        return None;
    }
    rmp_serde::from_slice(message)
        .inspect_err(|error| tracing::debug!(%error, "failed to decode an RPC message"))
        .ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn envelope_wire_names_match_earlier_versions() {
        let request = RpcRequest::Query(Query::GROUP_STATUS);
        let frame = encode_message(&Envelope {
            group: GroupId(3),
            wait_ms: 70,
            request,
            vote: None,
            traces: Vec::new(),
        });
        let (version, message) = frame.split_first().unwrap();
        let sent: serde_json::Value = rmp_serde::from_slice(message).unwrap();
        let known = serde_json::json!({"group": 3, "wait_ms": 70, "errand": {"Query": "GroupStatus"}});
        assert_eq!((*version, sent), (1, known));
    }

    #[test]
    fn earlier_versions_skip_the_traces_of_an_envelope() {
        #[derive(Deserialize)]
        struct EarlierEnvelope {
            wait_ms: u64,
        }
        let request = RpcRequest::WhoIsHome;
        let traces = vec![(OrderId(u128::MAX), "trace".to_owned())];
        let sent = Envelope { group: GroupId(3), wait_ms: 70, request, vote: None, traces };
        let frame = encode_message(&sent);
        assert_eq!(decode_message::<EarlierEnvelope>(&frame).unwrap().wait_ms, 70);
        assert_eq!(decode_message::<Envelope>(&frame).unwrap().traces, sent.traces);
    }
}
