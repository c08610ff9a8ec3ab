//! Requests between replicas that are not part of Raft.

use std::sync::atomic::Ordering;
use std::time::Duration;

use super::super::digest_majority::DigestReply;
use super::super::quorum::Quorum;
use super::wire::{
    CALL_STREAM_TAG, GroupRequest, GroupResponse, PeerRejection, RequestBody, decode_message,
    encode_first_frame,
};
use super::{GroupNetwork, PeerCallError};
use crate::identity::{GroupId, NodeId};

impl GroupNetwork {
    /// Returns a group's quorum as the replica on `node` sees it. That may be this node. Returns `None` if the node
    /// has no running replica, does not respond, or runs a version that does not know the request.
    pub async fn request_quorum(&self, node: NodeId, group: GroupId, deadline: Duration) -> Option<Quorum> {
        if self.transport().ok()?.node() == node {
            return self.find_replica(group, node).ok()?.quorum().ok();
        }
        let response = self.send_request(node, group, RequestBody::Quorum, deadline).await;
        let Ok(GroupResponse::Quorum(quorum)) = response else { return None };
        Some(quorum)
    }

    /// Requests a peer's state digest at a log index. Returns `None` if the peer has not applied that index
    /// or does not respond.
    pub(in crate::group) async fn request_digest(
        &self,
        peer: NodeId,
        group: GroupId,
        index: u64,
        deadline: Duration,
    ) -> Option<DigestReply> {
        self.digests_asked.fetch_add(1, Ordering::Relaxed);
        match self.send_request(peer, group, RequestBody::Digest { index }, deadline).await {
            Ok(GroupResponse::Digest(digest)) => Some(DigestReply::Digest(digest)),
            // Older versions do not know the digest request, and reject it as unreadable.
            Ok(GroupResponse::Refused(PeerRejection::Unreadable)) => Some(DigestReply::Mute),
            Ok(
                GroupResponse::Behind { .. }
                | GroupResponse::Renewal { .. }
                | GroupResponse::Quorum(_)
                | GroupResponse::Vote { .. }
                | GroupResponse::HandOver { .. }
                | GroupResponse::Refused(PeerRejection::UnknownGroup | PeerRejection::Stopped),
            )
            | Err(_) => None,
        }
    }

    /// Asks a peer to send a snapshot at this index or later. Returns whether the peer agreed.
    pub(in crate::group) async fn request_replacement(
        &self,
        peer: NodeId,
        group: GroupId,
        index: u64,
        deadline: Duration,
    ) -> bool {
        let answer = self.send_request(peer, group, RequestBody::Renewal { index }, deadline).await;
        matches!(answer, Ok(GroupResponse::Renewal { begins: true }))
    }

    async fn send_request(
        &self,
        peer: NodeId,
        group: GroupId,
        ask: RequestBody,
        deadline: Duration,
    ) -> Result<GroupResponse, PeerCallError> {
        let question = encode_first_frame(CALL_STREAM_TAG, &GroupRequest { group: group.0, ask });
        Ok(decode_message(&self.call(peer, question, deadline).await?)?)
    }
}
