//! The cluster status, shared by the API, the CLI and the operator page.

use std::collections::BTreeMap;

use marquee_ledger::Limits;
use marquee_texts::Texts;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Cluster status as seen by the responding node.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = Cluster)]
pub struct ClusterStatusBody {
    /// Name of the cluster; null on a standalone node.
    #[schema(example = "stage")]
    pub cluster: Option<String>,
    /// The responding node.
    #[schema(example = "n1")]
    pub answered_by: String,
    /// Time of the response.
    pub at: String,
    /// True if `findings` is empty.
    pub healthy: bool,
    /// Problems that need an operator's attention, the most severe first.
    pub findings: Vec<HealthFinding>,
    /// Problems of severity `notice`, such as open disputes. They do not affect `healthy`.
    pub notices: Vec<HealthFinding>,
    /// Target number of replicas per group.
    pub replicas_wanted: usize,
    /// All nodes that have not been removed.
    pub nodes: Vec<NodeStatusBody>,
    /// All replication groups.
    pub groups: Vec<GroupStatusBody>,
    /// Total number of venues.
    pub venues_total: usize,
    /// Venues with the Raft group that owns each, up to the requested limit.
    pub venues: Vec<VenuePlacementBody>,
    /// Takeovers from box offices that are in progress or have unresolved conflicts.
    pub takeovers: Vec<TakeoverBody>,
    /// The responding node's counters since it started.
    pub counters: NetworkCounters,
}

impl ClusterStatusBody {
    /// Looks up a node by its id, such as `n2`.
    #[must_use]
    pub fn node(&self, id: &str) -> Option<&NodeStatusBody> {
        self.nodes.iter().find(|node| node.id == id)
    }

    /// Returns whether a node is down, stopped or not seen yet. A suspected node does not count.
    #[must_use]
    pub fn is_down(&self, id: &str) -> bool {
        self.node(id).is_some_and(|node| !matches!(node.liveness.as_str(), "alive" | "suspect"))
    }

    /// Returns whether a node's own group is a solo group. A full node that got such a group in a restore does not count.
    #[must_use]
    pub fn is_box_office(&self, id: &str) -> bool {
        let is_own = |group: &GroupStatusBody| group.id.strip_prefix('g') == id.strip_prefix('n');
        self.groups.iter().any(|group| group.kind == "solo" && is_own(group))
    }
}

/// A takeover of a venue from a box office that is in progress or has unresolved conflicts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = ClusterTakeover)]
pub struct TakeoverBody {
    /// The venue's number.
    pub venue: u32,
    /// The venue's name.
    pub name: String,
    /// The box office's group.
    #[schema(example = "g3")]
    pub from: String,
    /// The group that takes over the venue.
    #[schema(example = "g2")]
    pub to: String,
    /// The node whose replica of the box office's data was used for the takeover.
    #[schema(example = "n2")]
    pub by: String,
    /// Index of the last ledger entry replicated from the box office before the takeover, once known.
    pub base_index: Option<u64>,
    /// Time of the ledger entry at `base_index`.
    pub base_at: Option<String>,
    /// `under-way` during the takeover, then `unheard` until the box office reports its sales, then `listed`.
    #[schema(example = "listed")]
    pub state: String,
    /// Number of unresolved conflicts, once they are listed.
    pub open: Option<u64>,
}

/// A problem that needs an operator's attention.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = ClusterFinding)]
pub struct HealthFinding {
    /// Stable machine-readable code.
    #[schema(example = "node-down")]
    pub code: String,
    /// `critical` if customers are affected now, `warning` if they soon may be, otherwise `notice`.
    #[schema(example = "warning")]
    pub severity: String,
    /// Description in English.
    pub words: String,
    /// Recommended action, in English.
    pub action: String,
    /// Time at which the problem began or was first observed; null if unknown.
    pub since: Option<String>,
    /// The affected node.
    pub node: Option<String>,
    /// The affected group.
    pub group: Option<String>,
    /// Number of the affected venue.
    pub venue: Option<u32>,
    /// Name of the affected venue.
    pub venue_name: Option<String>,
    /// The description in translatable form.
    #[serde(skip)]
    #[schema(ignore)]
    pub sentence: TranslatableMessage,
}

/// A translatable message: a text key and its arguments.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TranslatableMessage {
    /// The message's key in the translation files.
    pub key: &'static str,
    /// Names and values of the message's arguments.
    pub arguments: Vec<(&'static str, String)>,
}

impl HealthFinding {
    /// Returns the description in the language of `texts`.
    pub fn localized_text(&self, texts: Texts) -> String {
        texts.with_all(self.sentence.key, &self.sentence.arguments)
    }

    /// Returns the recommended action in the language of `texts`.
    #[must_use]
    pub fn localized_action(&self, texts: Texts) -> String {
        // `solo-away` also covers a removed box office, for which waiting does not help.
        let is_removed = self.sentence.key == "finding-removal-unfinished";
        let code = if is_removed { "removal-unfinished" } else { self.code.as_str() };
        let (_severity, key) = super::health_checks::classify(code);
        let mut arguments = self.sentence.arguments.clone();
        arguments.retain(|(name, _value)| *name != "code");
        arguments.push(("code", self.code.clone()));
        texts.with_all(key, &arguments)
    }
}

/// A node.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = ClusterNode)]
pub struct NodeStatusBody {
    /// Node number; never reused.
    #[schema(example = "n2")]
    pub id: String,
    /// Name of the node.
    #[schema(example = "london-1")]
    pub name: String,
    /// Region of the node.
    #[schema(example = "eu-west")]
    pub region: String,
    /// Zone of the node.
    pub zone: String,
    /// Public base URL.
    pub http: String,
    /// QUIC socket address used by other nodes.
    pub quic: Option<String>,
    /// `active`, or `draining` if the node is assigned no new work.
    #[schema(example = "active")]
    pub status: String,
    /// `alive`, `suspect`, `down`, `left`, or `unknown` if not seen since the responding node started.
    #[schema(example = "alive")]
    pub liveness: String,
    /// Whether the node is a confined box office, which has none of the cluster's secrets.
    pub confined: bool,
    /// Round-trip time from the responding node, in milliseconds.
    pub round_trip_ms: Option<f64>,
    /// Load, from 0 to 1,000.
    pub load_permille: Option<u16>,
    /// Software version.
    pub version: Option<String>,
    /// Time at which the node joined.
    pub joined_at: Option<String>,
    /// Expiry of the node's certificate. Reported only for the responding node.
    pub certificate_until: Option<String>,
    /// Seconds by which the node's clock is ahead of the cluster's; negative if behind, null if correct.
    pub clock_ahead_seconds: Option<i64>,
    /// The groups that this node leads.
    pub homes: Vec<String>,
    /// Number of replicas assigned to the node.
    pub replicas: usize,
}

/// A replication group.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = ClusterGroup)]
pub struct GroupStatusBody {
    /// Group number.
    #[schema(example = "g2")]
    pub id: String,
    /// `shared` (automatic failover) or `solo` (no automatic failover).
    pub kind: String,
    /// The preferred leader.
    pub preferred: String,
    /// The current leader; null if there is none, or if the group has no quorum.
    pub home: Option<String>,
    /// The current Raft term.
    pub term: u64,
    /// Source of the status: `home` (the leader), `replica` (the responding node's) or `nobody`.
    #[serde(rename = "told_by")]
    pub reported_by: String,
    /// The group's replicas.
    pub replicas: Vec<ReplicaStatusBody>,
    /// Index of the last log entry.
    pub log_index: u64,
    /// Index of the last applied entry.
    pub applied_index: u64,
    /// Index of the last applied entry whose state is on disk.
    pub durable_index: u64,
    /// Number of queued commands.
    pub commands_waiting: u64,
    /// Number of commands that the leader has applied since it opened the group.
    pub commands: u64,
    /// Milliseconds since the leader last heard from a quorum.
    /// If the leader has completed no waiting write for more than 10 seconds, at least that time.
    pub quorum_silent_ms: Option<u64>,
    /// Milliseconds by which the group's log time is ahead of the system clock. Sales end this much early.
    pub time_ahead_ms: u64,
    /// Feature level: the version of the rules for applying commands. It rises once all nodes are upgraded.
    pub level: u16,
    /// Hold limits; null below feature level 1, where each node's configuration applies.
    pub limits: Option<HoldLimitsBody>,
    /// Number of venues that the group owns.
    pub venues: usize,
    /// Number of those venues whose online sales are paused after a rollback.
    pub paused_venues: usize,
    /// Numbers of the account shards (partitions of the accounts) that the group owns.
    pub account_shards: Vec<u32>,
    /// The responding node's position in the group's change feed; null on a standalone node.
    pub feed: Option<FeedPositionBody>,
}

/// A group's hold limits.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = ClusterLimits)]
pub struct HoldLimitsBody {
    /// Maximum number of seats in one hold.
    #[schema(example = 50)]
    pub places_per_hold: u32,
    /// Maximum number of concurrent holds per buyer; 0 for no limit.
    #[schema(example = 5)]
    pub holds_per_buyer: u32,
}

impl From<Limits> for HoldLimitsBody {
    fn from(limits: Limits) -> Self {
        Self { places_per_hold: limits.places_per_hold_max, holds_per_buyer: limits.holds_per_holder_max }
    }
}

/// A replica of a group.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = ClusterReplica)]
pub struct ReplicaStatusBody {
    /// The node.
    pub node: String,
    /// `voter`, `learner` (non-voting), `joining` (assigned but not yet a member) or `leaving`.
    pub role: String,
    /// Number of entries by which the replica is behind, if the leader reports it.
    pub lag: Option<u64>,
    /// Log index at which the replica diverged from the majority, if it has.
    /// A diverged replica does not serve requests and copies the state again.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "parted_since")]
    pub diverged_since: Option<u64>,
    /// Log index at which the replicas diverged with no majority state, which stops sales. Usually omitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub split_since: Option<u64>,
}

/// The responding node's position in a group's change feed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = ClusterFeed)]
pub struct FeedPositionBody {
    /// Epoch of the latest change event that the responding node received.
    pub epoch: u64,
    /// Log index of the latest change event that the responding node received.
    pub index: u64,
    /// Milliseconds since the leader last confirmed this position; null if it has not done so since startup.
    pub silent_ms: Option<u64>,
}

/// A venue and the group that owns it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = ClusterVenue)]
pub struct VenuePlacementBody {
    /// Unique id of the venue.
    #[schema(example = "ven_01hqj8p6q80000040000000080")]
    pub id: String,
    /// Name of the venue.
    pub name: String,
    /// City of the venue.
    pub city: String,
    /// The group that owns the venue.
    #[schema(example = "g2")]
    pub group: String,
    /// Increases with every completed or canceled move of the venue, and with every attempt at a takeover.
    pub epoch: u64,
    /// Destination group of a move in progress.
    pub moving_to: Option<String>,
}

/// A node's counters since it started, by name.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = ClusterCounters)]
pub struct NetworkCounters {
    /// Counters of connections with other nodes.
    pub transport: BTreeMap<String, u64>,
    /// Rejected connections and messages, by reason.
    pub refused: BTreeMap<String, u64>,
    /// Counters of the membership protocol.
    pub membership: BTreeMap<String, u64>,
    /// Counters of the gossip protocol.
    pub gossip: BTreeMap<String, u64>,
    /// Counters of the change feed.
    pub feed: BTreeMap<String, u64>,
}
