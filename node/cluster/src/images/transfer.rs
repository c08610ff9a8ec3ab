//! Transfers master images between nodes: one request and one reply per stream of [`TrafficKind::Pictures`], which
//! has lower priority than sales traffic. [Bundles of scripts](crate::membership::release_assets) use the same streams
//! and limits.
//!
//! A confined box office can only fetch files that the catalog references, and cannot push any. The other
//! replicas of its group fetch its files instead.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use marquee_images::MASTER_BYTES_MAX;
use marquee_replication::transport::{TrafficKind, call, serve_call};
use marquee_replication::{GroupId, NodeId};
use marquee_state::catalog::presentation::ImageHash;
use marquee_state::keys::random_bytes;
use serde::{Deserialize, Serialize};
use tokio::sync::Semaphore;

use super::ImageStore;
use crate::membership::net::ClusterNetwork;
use crate::rpc;

/// Timeout for one file transfer.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(15);
/// Maximum concurrent requests, counted separately for full and confined nodes. Further requests wait unread.
const MAX_CONCURRENT_REQUESTS: usize = 8;

#[derive(Serialize, Deserialize)]
enum ImageRequest {
    Keep(Bytes),
    Give(ImageHash),
    /// Requests the node's own bundle of scripts, if it has this hash.
    Assets(String),
}

#[derive(Serialize, Deserialize)]
enum ImageReply {
    Kept,
    Master(Bytes),
    Assets(Bytes),
    Declined,
}

impl ImageStore {
    pub(super) fn serve_peers(self: &Arc<Self>) {
        let Some(net) = &self.net else { return };
        let store = Arc::downgrade(self);
        let [full, confined] = [MAX_CONCURRENT_REQUESTS; 2].map(|places| Arc::new(Semaphore::new(places)));
        net.switch.on_stream(TrafficKind::Images, move |from, stream| {
            let Some(store) = store.upgrade() else { return };
            let Some(net) = store.net.clone() else { return };
            let is_confined = net.transport.is_confined(from);
            let places = Arc::clone(if is_confined { &confined } else { &full });
            let answered = async move {
                let _place = places.acquire().await;
                serve_call(stream, from, |frame| store.handle_request(frame, is_confined)).await
            };
            net.spawn(async move {
                if !matches!(tokio::time::timeout(TRANSFER_TIMEOUT, answered).await, Ok(Ok(()))) {
                    tracing::debug!(%from, "image request from a peer failed or timed out");
                }
            });
        });
    }

    /// Stores a master image on node `to`, which may be this node. Returns whether it is durable there.
    pub(super) async fn send(self: Arc<Self>, to: NodeId, master: Bytes) -> bool {
        match self.net.as_ref().filter(|net| net.belonging.node() != to) {
            Some(net) => matches!(
                request_from_peer(net, to, &ImageRequest::Keep(master)).await,
                Some(ImageReply::Kept)
            ),
            None => self.store_locally(master).await,
        }
    }

    /// Fetches a master image from the replicas of `groups`, nearest first. Then tries up to `others_max`
    /// other nodes, because the venue may have moved from one of them. If there are more, each call tries a
    /// random range.
    pub(super) async fn fetch(
        &self,
        hash: ImageHash,
        groups: &[GroupId],
        others_max: usize,
    ) -> Option<Bytes> {
        let net = self.net.as_ref()?;
        let view = self.context.views.current();
        let mut peers = net.live_peers();
        let has_replica = |peer: &NodeId| groups.iter().any(|group| view.replicas(*group).contains(peer));
        peers.sort_by_cached_key(|peer| {
            (
                !has_replica(peer),
                view.is_box_office(*peer),
                net.transport.round_trip(*peer).unwrap_or(Duration::MAX),
            )
        });
        let replicas = peers.partition_point(has_replica);
        let others = peers.len() - replicas;
        if others > others_max {
            peers[replicas..].rotate_left(usize::from_le_bytes(random_bytes()) % others);
            peers.truncate(replicas + others_max);
        }
        for peer in peers {
            if let Some(ImageReply::Master(master)) =
                request_from_peer(net, peer, &ImageRequest::Give(hash)).await
            {
                if master.len() <= MASTER_BYTES_MAX && ImageHash::from_content(&master) == hash {
                    return Some(master);
                }
                tracing::warn!(%peer, %hash, "rejected an image from a peer: wrong hash or too large");
            }
        }
        None
    }

    async fn handle_request(self: Arc<Self>, frame: Bytes, is_confined: bool) -> Bytes {
        let reply = match rpc::decode_message(&frame) {
            Some(ImageRequest::Keep(master)) if !is_confined => {
                self.store_locally(master).await.then_some(ImageReply::Kept)
            }
            Some(ImageRequest::Give(hash)) if !is_confined || self.is_referenced(hash) => {
                self.read(hash).await.map(ImageReply::Master)
            }
            Some(ImageRequest::Assets(hash)) => {
                self.net.as_ref().and_then(|net| net.own_assets(&hash)).map(ImageReply::Assets)
            }
            Some(ImageRequest::Keep(_) | ImageRequest::Give(_)) | None => None,
        };
        rpc::encode_message(&reply.unwrap_or(ImageReply::Declined))
    }
}

/// Returns a peer's encoded bundle of scripts, which the caller must verify.
pub(crate) async fn request_assets(net: &ClusterNetwork, peer: NodeId, hash: &str) -> Option<Bytes> {
    match request_from_peer(net, peer, &ImageRequest::Assets(hash.to_owned())).await? {
        ImageReply::Assets(encoded) => Some(encoded),
        ImageReply::Kept | ImageReply::Master(_) | ImageReply::Declined => None,
    }
}

async fn request_from_peer(net: &ClusterNetwork, peer: NodeId, request: &ImageRequest) -> Option<ImageReply> {
    let reply =
        call(&*net.transport, peer, TrafficKind::Images, rpc::encode_message(request), TRANSFER_TIMEOUT)
            .await;
    rpc::decode_message(
        &reply.inspect_err(|error| tracing::debug!(%peer, %error, "image request to a peer failed")).ok()?,
    )
}
