//! Sends requests to a group's current leader.
//!
//! The client first tries the hinted leader and follows redirects. If a node does not respond, it tries the
//! other replicas. A hint is a leader and its term, and the higher term wins. Hints come from gossip and from
//! this node's own replicas. If a newer hint arrives while a request is in flight, the client abandons the
//! old leader immediately and tries the new one, which keeps failovers short. It waits for a newly elected
//! leader, local or remote, to become ready.
//!
//! Idempotent requests (reads, and commands with a key) are retried until the deadline. Other requests are
//! not retried once they may have arrived; the caller gets an "outcome unknown" error instead.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use marquee_compile_once::compile_once;
use marquee_ledger::OrderId;
use marquee_replication::transport::{FrameReceiver, TrafficKind, Transport, TransportError};
use marquee_replication::{GroupId, NodeId, ObservedVote};
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

#[cfg(test)]
mod tests;

use marquee_state::directory::SharedDirectoryView;

use super as rpc;
use super::{Envelope, Reply, RpcRequest, read_witness};
use crate::trace;

/// Pause before the next attempt when a replica is not the leader and knows of none.
const NO_LEADER_RETRY_DELAY: Duration = Duration::from_millis(10);
/// Pause after a failed attempt to reach a node.
const UNREACHABLE_RETRY_DELAY: Duration = Duration::from_millis(20);
/// Time without a response after which the other replicas are probed for the current leader.
const PROBE_AFTER: Duration = Duration::from_millis(120);
/// Timeout for a probe.
const PROBE_TIMEOUT: Duration = Duration::from_millis(500);
/// Time after which the next replica is tried, if the current target is not known to be the leader.
const GUESSED_LEADER_TIMEOUT: Duration = Duration::from_millis(300);
/// After this node is elected, how many times a request checks whether it is ready to lead before trying
/// other nodes.
const MAX_READINESS_CHECKS: u32 = 30;

/// Runs requests on this node, for the groups that it leads.
pub trait LocalHandler: Send + Sync {
    /// Returns whether this node is the group's leader.
    fn is_home(&self, group: GroupId) -> bool;

    /// Runs a request. Returns [`Reply::NotHome`] if this node is not the leader or loses leadership
    /// meanwhile.
    fn run(&self, group: GroupId, request: RpcRequest) -> BoxFuture<'_, RpcResponse>;

    /// Returns the vote of this node's replica of the group, to be sent with a forwarded read; see
    /// [`Group::observe_vote`](marquee_replication::Group::observe_vote).
    fn observe_vote(&self, _group: GroupId) -> BoxFuture<'_, Option<ObservedVote>> {
        Box::pin(std::future::ready(None))
    }

    /// Receives the traces that came with a request, before the request runs.
    fn record_traces(&self, _group: GroupId, _traces: &[(OrderId, String)]) {}
}

/// A reply and, if it is streamed, the rest of its body.
pub struct RpcResponse {
    /// The reply.
    pub reply: Reply,
    /// The remaining frames of a streamed reply.
    pub rest: Option<Box<dyn FrameReceiver>>,
}

impl From<Reply> for RpcResponse {
    fn from(reply: Reply) -> Self {
        Self { reply, rest: None }
    }
}

/// Error returned when a request gets no definite reply.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum RpcError {
    /// No leader was reached before the deadline. The request had no effect.
    #[error("could not reach the leader of group {0} in time; nothing was done")]
    NobodyHome(GroupId),
    /// The request may have taken effect, or may still do so.
    #[error("the outcome of the request is unknown")]
    Unknown,
    /// The outcome is unknown, and the leader itself reported that because it lacks a quorum.
    #[error("the leader of group {0} cannot reach a quorum; the outcome of the request is unknown")]
    Undecided(GroupId),
}

/// A group's reported leader and its term.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct LeaderHint {
    term: u64,
    home: NodeId,
}

/// Client that routes requests to group leaders. See the module documentation.
pub struct LeaderClient {
    node: NodeId,
    transport: Option<Arc<dyn Transport>>,
    views: Arc<SharedDirectoryView>,
    local: OnceLock<Arc<dyn LocalHandler>>,
    hints: Arc<LeaderHints>,
}

/// The newest leader hint for each group.
struct LeaderHints {
    by_group: Mutex<BTreeMap<GroupId, LeaderHint>>,
    changed: watch::Sender<u64>,
}

impl LeaderHints {
    fn update(&self, group: GroupId, home: NodeId, term: u64) {
        let mut by_group = self.by_group.lock();
        if by_group.get(&group).is_none_or(|known| known.term < term) {
            by_group.insert(group, LeaderHint { term, home });
            drop(by_group);
            self.changed.send_modify(|generation| *generation += 1);
        }
    }
}

impl LeaderClient {
    /// Creates a client for `node`. Without a transport, it can only run requests locally.
    #[must_use]
    pub fn new(
        node: NodeId,
        transport: Option<Arc<dyn Transport>>,
        views: Arc<SharedDirectoryView>,
    ) -> Arc<Self> {
        Arc::new(Self {
            node,
            transport,
            views,
            local: OnceLock::new(),
            hints: Arc::new(LeaderHints { by_group: Mutex::default(), changed: watch::Sender::new(0) }),
        })
    }

    pub(crate) const fn local_node(&self) -> NodeId {
        self.node
    }

    /// Returns whether this is a standalone node.
    #[must_use]
    pub const fn is_standalone(&self) -> bool {
        self.transport.is_none()
    }

    /// Sets the handler for local requests. Call it once, before the first request.
    pub fn set_local_handler(&self, local: Arc<dyn LocalHandler>) {
        // A second call is a programming error, but harmless, so it is ignored.
        let _ = self.local.set(local);
    }

    /// Records that node `home` is reported to lead the group in `term`. Ignored if that node is not allowed
    /// to have a replica of the group.
    pub fn record_hint(&self, group: GroupId, home: NodeId, term: u64) {
        if self.views.current().may_hold_replica(home, group) {
            self.hints.update(group, home, term);
        }
    }

    /// Wakes in-flight requests to recheck the leader. Call it when this node gains or loses leadership.
    pub fn notify_leader_change(&self) {
        self.hints.changed.send_modify(|generation| *generation += 1);
    }

    /// Subscribes to changes of the leader hints.
    #[must_use]
    pub fn watch_hints(&self) -> watch::Receiver<u64> {
        self.hints.changed.subscribe()
    }

    /// Returns a group's last known leader and its term.
    #[must_use]
    pub fn leader_of(&self, group: GroupId) -> Option<(NodeId, u64)> {
        self.hints.by_group.lock().get(&group).map(|hint| (hint.home, hint.term))
    }

    /// Returns whether this node is the group's leader.
    #[must_use]
    pub fn is_leader(&self, group: GroupId) -> bool {
        self.local.get().is_some_and(|local| local.is_home(group))
    }

    /// Sends a request to the group's leader and returns the response. Set `again` if the request is safe to
    /// retry.
    ///
    /// # Errors
    /// If there is no definite reply by the deadline; see [`RpcError`].
    pub async fn send(
        &self,
        group: GroupId,
        request: &RpcRequest,
        deadline: Instant,
        again: bool,
    ) -> Result<RpcResponse, RpcError> {
        self.send_with_deadlines(group, request, deadline, deadline, again).await
    }

    /// Like [`send`](Self::send), but starts no attempt after `search_deadline`. An attempt in progress may run until
    /// `deadline`.
    ///
    /// # Errors
    /// If there is no definite reply in time; see [`RpcError`].
    #[compile_once]
    pub async fn send_with_deadlines(
        &self,
        group: GroupId,
        request: &RpcRequest,
        search_deadline: Instant,
        deadline: Instant,
        again: bool,
    ) -> Result<RpcResponse, RpcError> {
        let mut trip =
            RetryState { group, tried: 0, looked: 0, avoid: None, in_doubt: false, is_undecided: false };
        while Instant::now() < search_deadline {
            if self.views.current().is_written_off(group) {
                // Pause, because callers may retry at once.
                tokio::time::sleep(UNREACHABLE_RETRY_DELAY).await;
                break;
            }
            if self.is_leader(group)
                && let Some(local) = self.local.get()
            {
                let Ok(response) = tokio::time::timeout_at(deadline, local.run(group, request.clone())).await
                else {
                    trip.in_doubt = true;
                    break;
                };
                match self.classify_response(&mut trip, self.node, response, again) {
                    RetryDecision::Done(response) => return Ok(response),
                    RetryDecision::OutcomeUnknown => return Err(RpcError::Unknown),
                    // This node redirects but is still the leader: it is transferring leadership. Pause to
                    // avoid spinning.
                    RetryDecision::Go if self.is_leader(group) => {
                        tracing::trace!(target: "probe", request_during_handover = true);
                        tokio::time::sleep(NO_LEADER_RETRY_DELAY).await;
                    }
                    RetryDecision::Go => {}
                    RetryDecision::Wait => tokio::time::sleep(NO_LEADER_RETRY_DELAY).await,
                }
                continue;
            }
            let Some((transport, target)) = self.transport.as_ref().zip(self.next_target(&mut trip)) else {
                tokio::time::sleep(NO_LEADER_RETRY_DELAY).await;
                continue;
            };
            match self.try_send(&**transport, &trip, target, request, deadline, again).await {
                AttemptResult::Answered(response) => {
                    match self.classify_response(&mut trip, target, response, again) {
                        RetryDecision::Done(response) => return Ok(response),
                        RetryDecision::OutcomeUnknown => return Err(RpcError::Unknown),
                        RetryDecision::Go => {}
                        RetryDecision::Wait => tokio::time::sleep(NO_LEADER_RETRY_DELAY).await,
                    }
                }
                AttemptResult::Failed(error) => {
                    tracing::debug!(%group, %target, %error, "request to peer failed");
                    trip.avoid = Some(target);
                    trip.in_doubt |= error.may_have_arrived();
                    if trip.in_doubt && !again {
                        return Err(RpcError::Unknown);
                    }
                    tokio::time::sleep(UNREACHABLE_RETRY_DELAY).await;
                }
                AttemptResult::GivenUp => {
                    trip.in_doubt = true;
                    if !again {
                        return Err(RpcError::Unknown);
                    }
                }
            }
        }
        Err(match (trip.in_doubt, trip.is_undecided) {
            (true, true) => RpcError::Undecided(group),
            (true, false) => RpcError::Unknown,
            (false, _) => RpcError::NobodyHome(group),
        })
    }

    /// Sends a request once to a specific node's replica, whether or not it is the leader.
    pub async fn send_to_node(
        &self,
        node: NodeId,
        group: GroupId,
        request: &RpcRequest,
        deadline: Instant,
    ) -> Option<Reply> {
        if node == self.node {
            return Some(self.local.get()?.run(group, request.clone()).await.reply);
        }
        let asked = send_rpc(self.transport.as_deref()?, group, node, request, None, deadline).await;
        asked.ok().map(|response| response.reply)
    }

    /// Picks the next node to try: the hinted leader unless it just failed, otherwise the replicas in turn.
    fn next_target(&self, trip: &mut RetryState) -> Option<NodeId> {
        let view = self.views.current();
        let group = trip.group;
        // A confined box office must neither see nor answer another group's requests.
        let is_eligible = |node: &NodeId| view.may_hold_replica(*node, group);
        let hint = self.leader_of(group).map(|(home, _term)| home).filter(is_eligible);
        if let Some(home) = hint.filter(|home| *home != self.node && trip.avoid != Some(*home)) {
            return Some(home);
        }
        if hint == Some(self.node) && trip.looked < MAX_READINESS_CHECKS {
            // This node was elected but has not caught up yet.
            trip.looked += 1;
            return None;
        }
        trip.looked = 0;
        trip.avoid = None;
        let known = view.replicas(trip.group);
        let mut others: Vec<_> = known.iter().copied().filter(|replica| *replica != self.node).collect();
        if others.is_empty() {
            // The group's replicas are not known yet, but any member may know the leader.
            others = view
                .members()
                .map(|node| node.id)
                .filter(|node| *node != self.node && is_eligible(node))
                .collect();
        }
        if others.is_empty() {
            return hint.filter(|home| *home != self.node);
        }
        let target = others[trip.tried % others.len()];
        trip.tried += 1;
        Some(target)
    }

    /// Makes one attempt on one node. The attempt is abandoned if a newer hint names another node or this
    /// node becomes the leader. A retryable request is also abandoned after `GUESSED_LEADER_TIMEOUT` if the target is not
    /// known to be the leader.
    async fn try_send(
        &self,
        transport: &dyn Transport,
        trip: &RetryState,
        target: NodeId,
        request: &RpcRequest,
        deadline: Instant,
        again: bool,
    ) -> AttemptResult {
        let mut hinted = self.hints.changed.subscribe();
        let term = self.leader_of(trip.group).map_or(0, |(_home, term)| term);
        let mut exchange = std::pin::pin!(async {
            let vote = match self.local.get() {
                Some(local) if read_witness::begins_with_barrier(request) => {
                    local.observe_vote(trip.group).await
                }
                Some(_) | None => None,
            };
            send_rpc(transport, trip.group, target, request, vote, deadline).await
        });
        let mut probe = std::pin::pin!(tokio::time::sleep(PROBE_AFTER));
        let mut guess = std::pin::pin!(tokio::time::sleep(GUESSED_LEADER_TIMEOUT));
        let mut is_probed = false;
        let mut is_guessed = false;
        loop {
            tokio::select! {
                biased;
                answered = exchange.as_mut() => {
                    return match answered {
                        Ok(response) => AttemptResult::Answered(response),
                        Err(error) => AttemptResult::Failed(error),
                    };
                }
                changed = hinted.changed() => {
                    let newer = self.leader_of(trip.group).filter(|(_home, newer)| *newer > term);
                    let is_elsewhere = newer.is_some_and(|(home, _term)| home != target);
                    if changed.is_err() || is_elsewhere || self.is_leader(trip.group) {
                        return AttemptResult::GivenUp;
                    }
                }
                () = guess.as_mut(), if !is_guessed => {
                    is_guessed = true;
                    if again && self.leader_of(trip.group).is_none_or(|(home, _term)| home != target) {
                        return AttemptResult::GivenUp;
                    }
                }
                () = probe.as_mut(), if !is_probed => {
                    is_probed = true;
                    self.probe_replicas(trip.group, target);
                }
            }
        }
    }

    /// Asks the other replicas for the current leader, and records their replies as hints.
    fn probe_replicas(&self, group: GroupId, except: NodeId) {
        let Some(transport) = &self.transport else { return };
        let view = self.views.current();
        for replica in view.replicas(group) {
            if *replica == self.node || *replica == except {
                continue;
            }
            let transport = Arc::clone(transport);
            let replica = *replica;
            let hints = Arc::clone(&self.hints);
            tokio::spawn(async move {
                let deadline = Instant::now() + PROBE_TIMEOUT;
                let asked =
                    send_rpc(&*transport, group, replica, &RpcRequest::WhoIsHome, None, deadline).await;
                if let Ok(RpcResponse { reply: Reply::NotHome { home: Some(home), term }, .. }) = asked {
                    hints.update(group, home, term);
                }
            });
        }
    }

    fn classify_response(
        &self,
        trip: &mut RetryState,
        by: NodeId,
        response: RpcResponse,
        again: bool,
    ) -> RetryDecision {
        trip.is_undecided = matches!(response.reply, Reply::Unknown);
        match &response.reply {
            Reply::NotHome { home, term } => {
                if let Some(home) = home {
                    self.record_hint(trip.group, *home, *term);
                }
                let known = self.leader_of(trip.group).map(|(home, _term)| home);
                // A node that redirects to itself was elected but is not ready yet.
                trip.avoid = (known != Some(by) || *home != Some(by)).then_some(by);
                if known.is_some_and(|home| home != by) { RetryDecision::Go } else { RetryDecision::Wait }
            }
            Reply::Unknown => {
                trip.in_doubt = true;
                if again { RetryDecision::Wait } else { RetryDecision::OutcomeUnknown }
            }
            // On `Moved`, the caller must look up the venue's new group.
            Reply::Moved
            | Reply::Answer(_)
            | Reply::Found(_)
            | Reply::Http(_)
            | Reply::Overloaded
            | Reply::TooLarge
            | Reply::Failed(_)
            | Reply::Seats
            | Reply::Nothing => RetryDecision::Done(response),
        }
    }
}

/// The retry state of one request.
struct RetryState {
    group: GroupId,
    tried: usize,
    /// Number of times this node was checked for readiness as leader.
    looked: u32,
    /// The node that just failed.
    avoid: Option<NodeId>,
    /// Whether the request may have taken effect.
    in_doubt: bool,
    /// Whether the last reply was a leader reporting an unknown outcome.
    is_undecided: bool,
}

enum AttemptResult {
    Answered(RpcResponse),
    Failed(TransportError),
    GivenUp,
}

enum RetryDecision {
    Done(RpcResponse),
    OutcomeUnknown,
    Go,
    Wait,
}

async fn send_rpc(
    transport: &dyn Transport,
    group: GroupId,
    target: NodeId,
    request: &RpcRequest,
    vote: Option<ObservedVote>,
    deadline: Instant,
) -> Result<RpcResponse, TransportError> {
    let left = deadline.saturating_duration_since(Instant::now());
    let envelope = Envelope {
        group,
        wait_ms: u64::try_from(left.as_millis()).unwrap_or(u64::MAX),
        request: request.clone(),
        vote,
        traces: trace::attached_traces(),
    };
    let asked = async {
        let mut stream = transport.open(target, TrafficKind::Forward, left).await?;
        // Never send another group's request to a confined box office, whatever the leader hints say:
        // requests contain passwords, and responses are trusted.
        if transport.is_confined(target) && group.0 != target.0 {
            let reason = format!("the peer is a confined box office and has no replica of {group}");
            return Err(TransportError::Unreachable { peer: target, reason });
        }
        stream.sender.send(rpc::encode_message(&envelope)).await?;
        stream.sender.finish()?;
        let frame: Option<Bytes> = stream.receiver.receive().await?;
        let broken = |reason: &str| TransportError::Broken { peer: target, reason: reason.to_owned() };
        let frame = frame.ok_or_else(|| broken("the stream ended without a response"))?;
        let reply: Reply =
            rpc::decode_message(&frame).ok_or_else(|| broken("the response cannot be decoded"))?;
        let is_open = reply.has_more_frames();
        Ok(RpcResponse { reply, rest: is_open.then_some(stream.receiver) })
    };
    tokio::time::timeout_at(deadline, asked).await.unwrap_or(Err(TransportError::Late { peer: target }))
}
