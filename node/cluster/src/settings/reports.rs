//! The gossip in which each node reports the state of its settings, and the comparison of these reports.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use marquee_config::SharedSettings;
use marquee_replication::NodeId;
use marquee_replication::gossip::Gossip;
use marquee_state::directory::DirectoryView;
use marquee_state::keys::SecretKey;
use serde::{Deserialize, Serialize};

use super::SettingsStore;
use super::record::effective_digest;
use crate::membership::net::ClusterNetwork;

/// The version in effect. It is a hint to ask the directory, and absent while a node uses its file.
const VERSION_GOSSIP_KEY: &str = "settings-version";
/// A [`FileReport`] as JSON.
const FILE_GOSSIP_KEY: &str = "settings-file";

/// A node's report about its configuration file.
#[derive(Clone, Serialize, Deserialize)]
pub(super) enum FileReport {
    /// The file is in effect. Each value that is not the default has a hash.
    Hashes(BTreeMap<String, String>),
    /// The settings are replicated, and the edits of these keys have no effect.
    Ignored(Vec<String>),
}

impl FileReport {
    /// Confined box offices receive all gossip, so the hash of a withheld value has a key that they lack.
    pub(super) fn hashes(values: &SharedSettings, secret: Option<&SecretKey>) -> Self {
        let hash_key =
            secret.map(|secret| blake3::derive_key("marquee 2026 hashes of settings", secret.as_slice()));
        let hashes = values.keys().filter_map(|key| {
            let hash_key = if SharedSettings::is_public(key) { [0; 32] } else { hash_key? };
            let hash =
                blake3::keyed_hash(&hash_key, format!("{key} {}", effective_digest(values, key)?).as_bytes());
            Some((key.to_owned(), hash.to_hex()[..12].to_owned()))
        });
        Self::Hashes(hashes.collect())
    }
}

/// The state of one node's settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeSettings {
    /// The version in effect, or 0 while the node uses its file.
    pub version: u64,
    /// With version 0, the keys that differ from the reference node. Otherwise, the ignored edits in its file.
    pub differing_keys: Vec<String>,
}

impl SettingsStore {
    /// Publishes this node's report.
    pub fn gossip(&self, gossip: &Gossip) {
        if let version @ 1.. = self.version() {
            gossip.set(VERSION_GOSSIP_KEY, version.to_string());
        }
        let report = self.report.lock().clone();
        if let Some(report) = report {
            // Encoding strings cannot fail.
            gossip.set(FILE_GOSSIP_KEY, serde_json::to_string(&report).unwrap_or_default());
        }
    }

    /// Returns whether a running peer reports a later version.
    pub(super) fn is_behind(&self, gossip: &Gossip) -> bool {
        let gossip = Arc::clone(&gossip.watch_values().borrow());
        let own = self.version();
        gossip
            .values()
            .filter_map(|values| values.get(VERSION_GOSSIP_KEY)?.parse::<u64>().ok())
            .any(|peer| peer > own)
    }

    /// Returns the node with whose file the status compares the others: the first full node that reports one.
    #[must_use]
    pub fn reference_node(&self, net: &ClusterNetwork, view: &DirectoryView) -> NodeId {
        let mut full = view.members().map(|node| node.id).filter(|node| !view.offices().contains_key(node));
        full.find(|node| self.report_of(net, *node).is_some()).unwrap_or(self.node)
    }

    /// Returns the state of `node`, or `None` if it is down or runs an older version.
    #[must_use]
    pub fn compare(
        &self,
        net: &ClusterNetwork,
        view: &DirectoryView,
        node: NodeId,
        reference: NodeId,
    ) -> Option<NodeSettings> {
        let (version, report) = self.report_of(net, node)?;
        let differing_keys = match (report, self.report_of(net, reference)) {
            (FileReport::Ignored(keys), _) => keys,
            (FileReport::Hashes(hashes), Some((_version, FileReport::Hashes(expected)))) => {
                let is_confined = view.offices().contains_key(&node);
                let mut keys: BTreeSet<&String> = hashes.keys().chain(expected.keys()).collect();
                keys.retain(|key| hashes.get(*key) != expected.get(*key));
                keys.into_iter()
                    .filter(|key| !is_confined || is_compared_on_box_office(key, &hashes))
                    .cloned()
                    .collect()
            }
            (FileReport::Hashes(_), _) => Vec::new(),
        };
        Some(NodeSettings { version, differing_keys })
    }

    fn report_of(&self, net: &ClusterNetwork, node: NodeId) -> Option<(u64, FileReport)> {
        if node == self.node {
            let report = self.report.lock().clone()?;
            return Some((self.version(), report));
        }
        let gossip = Arc::clone(&net.gossip.watch_values().borrow());
        let values = gossip.get(&node)?;
        let version = values.get(VERSION_GOSSIP_KEY).and_then(|version| version.parse().ok());
        Some((version.unwrap_or(0), serde_json::from_str(values.get(FILE_GOSSIP_KEY)?).ok()?))
    }
}

/// A confined box office without its own gateway or sender uses those of the full nodes.
fn is_compared_on_box_office(key: &str, hashes: &BTreeMap<String, String>) -> bool {
    let is_own = match key.split('.').nth(1) {
        Some("payments") => {
            hashes.contains_key("cluster.payments.gateway") || hashes.contains_key("cluster.payments.url")
        }
        Some("mail") => hashes.contains_key(key),
        _ => true,
    };
    is_own && SharedSettings::is_public(key)
}
