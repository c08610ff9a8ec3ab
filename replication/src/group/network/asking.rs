//! Requests between replicas that are not part of Raft.

use std::sync::atomic::Ordering;
use std::time::Duration;

use super::super::verdict::Reply;
use super::wire::{Answer, Ask, CALL, Question, Refusal, opening, read_message};
use super::{GroupNetwork, Unanswered};
use crate::identity::{GroupId, NodeId};

impl GroupNetwork {
    /// Requests a peer's state digest at a log index. Returns `None` if the peer has not applied that index
    /// or does not respond.
    pub(in crate::group) async fn digest_of(
        &self,
        peer: NodeId,
        group: GroupId,
        index: u64,
        deadline: Duration,
    ) -> Option<Reply> {
        self.digests_asked.fetch_add(1, Ordering::Relaxed);
        match self.ask(peer, group, Ask::Digest { index }, deadline).await {
            Ok(Answer::Digest(digest)) => Some(Reply::Digest(digest)),
            // Older versions do not know the digest request, and reject it as unreadable.
            Ok(Answer::Refused(Refusal::Unreadable)) => Some(Reply::Mute),
            Ok(
                Answer::Behind { .. }
                | Answer::Renewal { .. }
                | Answer::Vote { .. }
                | Answer::HandOver { .. }
                | Answer::Refused(Refusal::UnknownGroup | Refusal::Stopped),
            )
            | Err(_) => None,
        }
    }

    /// Asks a peer to send a snapshot at this index or later. Returns whether the peer agreed.
    pub(in crate::group) async fn renewal_by(
        &self,
        peer: NodeId,
        group: GroupId,
        index: u64,
        deadline: Duration,
    ) -> bool {
        let answer = self.ask(peer, group, Ask::Renewal { index }, deadline).await;
        matches!(answer, Ok(Answer::Renewal { begins: true }))
    }

    async fn ask(
        &self,
        peer: NodeId,
        group: GroupId,
        ask: Ask,
        deadline: Duration,
    ) -> Result<Answer, Unanswered> {
        let question = opening(CALL, &Question { group: group.0, ask });
        Ok(read_message(&self.call(peer, question, deadline).await?)?)
    }
}
