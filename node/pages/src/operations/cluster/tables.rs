//! The tables and counters below the picture of the cluster.

use marquee_services::operations::status_types::{
    ClusterStatusBody, FeedPositionBody, GroupStatusBody, NetworkCounters, NodeStatusBody, TakeoverBody,
};
use marquee_texts::Texts;

use super::topology::ReplicaView;
use super::{localize_timestamp, node_name};

/// Fills a cell that has no value.
const NO_VALUE: &str = "–";

pub(super) struct NodeRow {
    pub(super) id: String,
    pub(super) name: String,
    pub(super) http: String,
    pub(super) round_trip: String,
    pub(super) replicas: usize,
    /// Zone, load, version and certificate, as far as they are known.
    pub(super) about: String,
}

pub(super) struct GroupRow {
    pub(super) id: String,
    pub(super) leader: String,
    /// Whether the group's leader is a node other than the preferred one.
    pub(super) is_away: bool,
    pub(super) is_solo: bool,
    pub(super) term: u64,
    pub(super) replicas: Vec<ReplicaView>,
    pub(super) log_index: u64,
    pub(super) venues: usize,
    pub(super) shards: usize,
    pub(super) feed_lag: String,
}

/// A venue that was failed over from its box office node to another node.
pub(super) struct TakeoverRow {
    pub(super) venue: u32,
    pub(super) name: String,
    pub(super) from: String,
    pub(super) to: String,
    pub(super) as_of: String,
    /// CSS class of the badge. `state` is its label.
    pub(super) kind: &'static str,
    pub(super) state: String,
}

/// The counters of one protocol, each with its label.
pub(super) struct CounterView {
    pub(super) name: String,
    pub(super) counts: Vec<(String, String)>,
}

impl NodeRow {
    pub(super) fn new(texts: Texts, cluster: &ClusterStatusBody, node: &NodeStatusBody) -> Self {
        let round_trip = match node.round_trip_ms {
            _ if node.id == cluster.answered_by => texts.t("cluster-this-node").into_owned(),
            Some(trip) if !cluster.is_down(&node.id) => {
                texts.with("cluster-milliseconds", "ms", texts.decimal(trip, 1))
            }
            Some(_) | None => texts.t("cluster-not-connected").into_owned(),
        };
        let zone = (!node.zone.is_empty()).then(|| texts.with("cluster-zone", "zone", &node.zone));
        let load = node.load_permille.filter(|_load| !cluster.is_down(&node.id));
        let load = load.map(|load| texts.with("cluster-load", "percent", load / 10));
        let version = node.version.as_ref().map(|version| texts.with("cluster-version", "version", version));
        let until = node.certificate_until.as_ref();
        let until =
            until.map(|until| texts.with("cluster-certificate", "until", localize_timestamp(texts, until)));
        let about: Vec<_> = [zone, load, version, until].into_iter().flatten().collect();
        Self {
            id: node.id.clone(),
            name: node.name.clone(),
            http: node.http.clone(),
            round_trip,
            replicas: node.replicas,
            about: about.join(" · "),
        }
    }
}

impl GroupRow {
    pub(super) fn new(texts: Texts, cluster: &ClusterStatusBody, group: &GroupStatusBody) -> Self {
        let leader = group.home.as_deref().filter(|home| !cluster.is_down(home));
        let replicas = group.replicas.iter();
        Self {
            id: group.id.clone(),
            leader: leader.map_or_else(
                || texts.t("cluster-nobody").into_owned(),
                |leader| node_name(cluster, leader).to_owned(),
            ),
            is_away: leader.is_some_and(|leader| leader != group.preferred),
            is_solo: group.kind == "solo",
            term: group.term,
            replicas: replicas.map(|replica| ReplicaView::new(texts, cluster, group, replica)).collect(),
            log_index: group.log_index,
            venues: group.venues,
            shards: group.account_shards.len(),
            feed_lag: group
                .feed
                .as_ref()
                .map_or_else(|| NO_VALUE.to_owned(), |feed| describe_feed(texts, feed)),
        }
    }
}

fn describe_feed(texts: Texts, feed: &FeedPositionBody) -> String {
    match feed.silent_ms {
        Some(silent) if silent < 1_000 => texts.with("cluster-news-current", "index", feed.index),
        Some(silent) => texts.with2("cluster-news-old", "index", feed.index, "seconds", silent / 1_000),
        None => texts.with("cluster-news-unheard", "index", feed.index),
    }
}

impl TakeoverRow {
    pub(super) fn new(texts: Texts, takeover: &TakeoverBody) -> Self {
        let (kind, state) = match (takeover.state.as_str(), takeover.open) {
            ("under-way", _) => ("warn", texts.t("cluster-takeover-under-way").into_owned()),
            (_, None) => ("bad", texts.t("cluster-takeover-unheard").into_owned()),
            (_, Some(0)) => ("", texts.t("cluster-takeover-settled").into_owned()),
            (_, Some(open)) => ("bad", texts.count("cluster-takeover-open", open)),
        };
        Self {
            venue: takeover.venue,
            name: takeover.name.clone(),
            from: takeover.from.clone(),
            to: takeover.to.clone(),
            as_of: localize_timestamp(texts, takeover.base_at.as_deref().unwrap_or(NO_VALUE)),
            kind,
            state,
        }
    }
}

impl CounterView {
    /// Returns no counters on a standalone node.
    pub(super) fn all(texts: Texts, counters: &NetworkCounters) -> Vec<Self> {
        let protocols = [
            ("cluster-count-transport", &counters.transport),
            ("cluster-count-membership", &counters.membership),
            ("cluster-count-gossip", &counters.gossip),
            ("cluster-count-feed", &counters.feed),
            ("cluster-count-refused", &counters.refused),
        ];
        let label =
            |(name, count): (&String, &u64)| (texts.word("cluster-counter", name), texts.number(*count));
        protocols
            .into_iter()
            .filter(|(_key, counts)| !counts.is_empty())
            .map(|(key, counts)| Self {
                name: texts.t(key).into_owned(),
                counts: counts.iter().map(label).collect(),
            })
            .collect()
    }
}
