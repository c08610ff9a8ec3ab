//! The kinds of traffic between nodes.

/// The kind of a datagram, message or stream. The numbers must never change, because nodes of different
/// versions communicate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum TrafficKind {
    /// Raft votes, appends and leadership transfers.
    Consensus = 1,
    /// Snapshots of a group's state, sent to lagging replicas.
    Snapshot = 2,
    /// Membership and failure detection.
    Membership = 3,
    /// Gossip of per-node values.
    Gossip = 4,
    /// Feed changes, pushed as they happen.
    FeedBroadcast = 5,
    /// Requests for feed ranges and snapshots.
    FeedPull = 6,
    /// Requests forwarded to the node that can serve them.
    Forward = 7,
    /// Live seat maps.
    Seats = 8,
    /// Requests to join the cluster. The only kind that a peer without a certificate may open.
    Join = 9,
    /// Operator requests that one node relays to another.
    Admin = 10,
    /// Image files.
    Images = 11,
    /// Snapshots of groups, copied for another node's backup.
    Backup = 12,
    /// Signing keys, during a rotation.
    Keys = 13,
}

impl TrafficKind {
    /// All kinds.
    pub const ALL: [Self; 13] = [
        Self::Consensus,
        Self::Snapshot,
        Self::Membership,
        Self::Gossip,
        Self::FeedBroadcast,
        Self::FeedPull,
        Self::Forward,
        Self::Seats,
        Self::Join,
        Self::Admin,
        Self::Images,
        Self::Backup,
        Self::Keys,
    ];

    /// Returns the kind with this number, if this version knows it.
    #[must_use]
    pub(crate) fn from_number(number: u8) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.number() == number)
    }

    /// Returns the kind's number on the wire.
    #[must_use]
    pub const fn number(self) -> u8 {
        self as u8
    }

    /// Returns the send priority. Higher values go first when the connection is congested.
    #[must_use]
    pub const fn priority(self) -> i32 {
        match self {
            Self::Consensus | Self::Membership => 100,
            Self::Forward | Self::Admin | Self::Join | Self::Keys => 50,
            Self::Gossip | Self::Seats => 30,
            Self::FeedBroadcast => 20,
            Self::FeedPull => 10,
            Self::Snapshot | Self::Images | Self::Backup => 0,
        }
    }
}
