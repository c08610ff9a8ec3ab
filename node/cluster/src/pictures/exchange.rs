//! Transfers master images between nodes: one request and one reply per stream of [`Kind::Pictures`], which
//! has lower priority than sales traffic.
//!
//! A confined box office can only fetch files that the catalog references, and cannot push any. The other
//! replicas of its group fetch its files instead.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use marquee_pictures::MASTER_BYTES_MAX;
use marquee_replication::transport::{Kind, answer_call, call};
use marquee_replication::{GroupId, NodeId};
use marquee_state::catalog::showcase::PictureHash;
use marquee_state::levels;
use serde::{Deserialize, Serialize};
use tokio::sync::Semaphore;

use super::PictureStore;
use crate::net::Net;
use crate::rpc;

/// Timeout for one file transfer.
const EXCHANGE_MAX: Duration = Duration::from_secs(15);
/// Maximum concurrent requests, counted separately for full and confined nodes. Further requests wait unread.
const ANSWERS_MAX: usize = 8;

#[derive(Serialize, Deserialize)]
enum Request {
    Keep(Bytes),
    Give(PictureHash),
}

#[derive(Serialize, Deserialize)]
enum Reply {
    Kept,
    Master(Bytes),
    Declined,
}

impl PictureStore {
    pub(super) fn answer_peers(self: &Arc<Self>) {
        let Some(net) = &self.net else { return };
        let store = Arc::downgrade(self);
        let [full, confined] = [ANSWERS_MAX; 2].map(|places| Arc::new(Semaphore::new(places)));
        net.switch.on_stream(Kind::Pictures, move |from, stream| {
            let Some(store) = store.upgrade() else { return };
            let Some(net) = store.net.clone() else { return };
            let is_confined = net.transport.is_confined(from);
            let places = Arc::clone(if is_confined { &confined } else { &full });
            let answered = async move {
                let _place = places.acquire().await;
                answer_call(stream, from, |frame| store.answer(frame, is_confined)).await
            };
            net.spawn(async move {
                if !matches!(tokio::time::timeout(EXCHANGE_MAX, answered).await, Ok(Ok(()))) {
                    tracing::debug!(%from, "image request from a peer failed or timed out");
                }
            });
        });
    }

    /// Stores a master image on node `to`, which may be this node. Returns whether it is durable there.
    pub(super) async fn send(self: Arc<Self>, to: NodeId, master: Bytes) -> bool {
        match self.net.as_ref().filter(|net| net.belonging.node() != to) {
            Some(net) => matches!(ask(net, to, &Request::Keep(master)).await, Some(Reply::Kept)),
            None => self.keep(master).await,
        }
    }

    /// Fetches a master image from the replicas of `groups`, nearest first. Then tries the other nodes,
    /// because the venue may have moved from one of them.
    pub(super) async fn fetch(&self, hash: PictureHash, groups: &[GroupId]) -> Option<Bytes> {
        let (net, view) = (self.net.as_ref()?, self.context.views.now());
        let mut peers = net.others();
        peers
            .retain(|peer| levels::told_by(&net.gossip, *peer).is_none_or(|level| level >= levels::SHOWCASE));
        peers.sort_by_cached_key(|peer| {
            let has_replica = groups.iter().any(|group| view.replicas(*group).contains(peer));
            (
                !has_replica,
                view.is_box_office(*peer),
                net.transport.round_trip(*peer).unwrap_or(Duration::MAX),
            )
        });
        for peer in peers {
            if let Some(Reply::Master(master)) = ask(net, peer, &Request::Give(hash)).await {
                if master.len() <= MASTER_BYTES_MAX && PictureHash::of(&master) == hash {
                    return Some(master);
                }
                tracing::warn!(%peer, %hash, "rejected an image from a peer: wrong hash or too large");
            }
        }
        None
    }

    async fn answer(self: Arc<Self>, frame: Bytes, is_confined: bool) -> Bytes {
        let reply = match rpc::read(&frame) {
            Some(Request::Keep(master)) if !is_confined => self.keep(master).await.then_some(Reply::Kept),
            Some(Request::Give(hash)) if !is_confined || self.is_named(hash) => {
                self.read(hash).await.map(Reply::Master)
            }
            Some(Request::Keep(_) | Request::Give(_)) | None => None,
        };
        rpc::write(&reply.unwrap_or(Reply::Declined))
    }
}

async fn ask(net: &Net, peer: NodeId, request: &Request) -> Option<Reply> {
    let reply = call(&*net.transport, peer, Kind::Pictures, rpc::write(request), EXCHANGE_MAX).await;
    rpc::read(
        &reply.inspect_err(|error| tracing::debug!(%peer, %error, "image request to a peer failed")).ok()?,
    )
}
