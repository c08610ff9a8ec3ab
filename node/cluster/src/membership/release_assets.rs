//! Shares each release's scripts among nodes. During an upgrade, one node may render a page and a node of another
//! release serve its scripts.
//!
//! Every node gossips the hash of its *bundle*, which contains all its embedded scripts and images. Gossip only says
//! whom to ask: the directory decides who is a full node, and the receiver verifies the hash. A confined box office,
//! which cannot authenticate gossip, can therefore ask too. Releases must agree on [`AssetBundle`]'s encoding and hash.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::{DirectoryView, GroupKind};

use crate::images::request_assets;
use crate::membership::net::ClusterNetwork;
use crate::rpc;

/// The largest bundle that a node accepts, several times the size of today's.
pub const BUNDLE_BYTES_MAX: usize = 8 << 20;
const GOSSIP_KEY: &str = "assets";
const HASH_CHARS: usize = 16;
/// The number of nodes that one download tries.
const SOURCES_MAX: usize = 3;

/// The encoded files of one release.
#[derive(Clone)]
pub struct AssetBundle {
    encoded: Bytes,
    hash: String,
}

impl AssetBundle {
    /// Bundles files, which are keyed by their path in a URL.
    #[must_use]
    pub fn new(files: &BTreeMap<String, Bytes>) -> Self {
        Self::from_encoded(rpc::encode_message(files))
    }

    /// Returns the hash that the files' URLs contain.
    #[must_use]
    pub fn hash(&self) -> &str {
        &self.hash
    }

    fn from_encoded(encoded: Bytes) -> Self {
        let hash = blake3::hash(&encoded).to_hex()[..HASH_CHARS].to_owned();
        Self { encoded, hash }
    }
}

impl ClusterNetwork {
    /// Offers this node's assets to its peers.
    pub fn announce_assets(&self, bundle: AssetBundle) {
        let hash = bundle.hash.clone();
        *self.assets.lock() = Some(bundle);
        self.gossip.set(GOSSIP_KEY, hash);
    }

    /// Returns the live full nodes that announce `hash`, nearest first. This sends no request.
    #[must_use]
    pub fn asset_sources(&self, view: &DirectoryView, hash: &str) -> Vec<NodeId> {
        let gossip = self.gossip.watch_values().borrow().clone();
        let mut sources = self.live_peers();
        sources.retain(|peer| {
            gossip
                .get(peer)
                .and_then(|values| values.get(GOSSIP_KEY))
                .is_some_and(|announced| announced == hash)
                && view.groups().get(&GroupId(peer.0)).is_some_and(|group| group.kind == GroupKind::Shared)
        });
        sources.sort_by_cached_key(|peer| self.transport.round_trip(*peer).unwrap_or(Duration::MAX));
        sources
    }

    /// Downloads the files with this hash from one of its [sources](Self::asset_sources).
    pub async fn download_assets(&self, view: &DirectoryView, hash: &str) -> Option<BTreeMap<String, Bytes>> {
        for peer in self.asset_sources(view, hash).into_iter().take(SOURCES_MAX) {
            let Some(encoded) = request_assets(self, peer, hash).await else { continue };
            if encoded.len() <= BUNDLE_BYTES_MAX && AssetBundle::from_encoded(encoded.clone()).hash == hash {
                return rpc::decode_message(&encoded);
            }
            tracing::warn!(%peer, hash, "rejected another release's scripts from a peer: wrong hash or too large");
        }
        None
    }

    /// Returns this node's encoded bundle if it has this hash.
    pub(crate) fn own_assets(&self, hash: &str) -> Option<Bytes> {
        self.assets.lock().as_ref().filter(|bundle| bundle.hash == hash).map(|bundle| bundle.encoded.clone())
    }
}
