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
use marquee_replication::transport::{FrameReceiver, Kind, Transport, TransportError};
use marquee_replication::{GroupId, NodeId};
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

#[cfg(test)]
mod tests;

use marquee_state::directory::Views;

use super::rpc::{self, Envelope, Reply, RpcRequest};

/// Pause before the next attempt when a replica is not the leader and knows of none.
const HOMELESS_PAUSE: Duration = Duration::from_millis(10);
/// Pause after a failed attempt to reach a node.
const UNREACHABLE_PAUSE: Duration = Duration::from_millis(20);
/// Time without a response after which the other replicas are probed for the current leader.
const PROBE_AFTER: Duration = Duration::from_millis(120);
/// Timeout for a probe.
const PROBE_MAX: Duration = Duration::from_millis(500);
/// Time after which the next replica is tried, if the current target is not known to be the leader.
const GUESS_MAX: Duration = Duration::from_millis(300);
/// After this node is elected, how many times a request checks whether it is ready to lead before trying
/// other nodes.
const TAKING_OVER_MAX: u32 = 30;

/// Runs requests on this node, for the groups that it leads.
pub trait Local: Send + Sync {
    /// Returns whether this node is the group's leader.
    fn is_home(&self, group: GroupId) -> bool;

    /// Runs a request. Returns [`Reply::NotHome`] if this node is not the leader or loses leadership
    /// meanwhile.
    fn run(&self, group: GroupId, request: RpcRequest) -> BoxFuture<'_, RpcResponse>;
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
struct Hint {
    term: u64,
    home: NodeId,
}

/// Client that routes requests to group leaders. See the module documentation.
pub struct HomeClient {
    node: NodeId,
    transport: Option<Arc<dyn Transport>>,
    views: Arc<Views>,
    local: OnceLock<Arc<dyn Local>>,
    hints: Arc<Hints>,
}

/// The newest leader hint for each group.
struct Hints {
    by_group: Mutex<BTreeMap<GroupId, Hint>>,
    changed: watch::Sender<u64>,
}

impl Hints {
    fn take(&self, group: GroupId, home: NodeId, term: u64) {
        let mut by_group = self.by_group.lock();
        if by_group.get(&group).is_none_or(|known| known.term < term) {
            by_group.insert(group, Hint { term, home });
            drop(by_group);
            self.changed.send_modify(|generation| *generation += 1);
        }
    }
}

impl HomeClient {
    /// Creates a client for `node`. Without a transport, it can only run requests locally.
    #[must_use]
    pub fn new(node: NodeId, transport: Option<Arc<dyn Transport>>, views: Arc<Views>) -> Arc<Self> {
        Arc::new(Self {
            node,
            transport,
            views,
            local: OnceLock::new(),
            hints: Arc::new(Hints { by_group: Mutex::default(), changed: watch::Sender::new(0) }),
        })
    }

    /// Returns whether this is a standalone node.
    #[must_use]
    pub const fn is_lone(&self) -> bool {
        self.transport.is_none()
    }

    /// Sets the handler for local requests. Call it once, before the first request.
    pub fn employ(&self, local: Arc<dyn Local>) {
        // A second call is a programming error, but harmless, so it is ignored.
        let _ = self.local.set(local);
    }

    /// Records that node `home` is reported to lead the group in `term`. Ignored if that node is not allowed
    /// to have a replica of the group.
    pub fn hint(&self, group: GroupId, home: NodeId, term: u64) {
        if self.views.now().may_hold(home, group) {
            self.hints.take(group, home, term);
        }
    }

    /// Wakes in-flight requests to recheck the leader. Call it when this node gains or loses leadership.
    pub fn look_again(&self) {
        self.hints.changed.send_modify(|generation| *generation += 1);
    }

    /// Subscribes to changes of the leader hints.
    #[must_use]
    pub fn changes(&self) -> watch::Receiver<u64> {
        self.hints.changed.subscribe()
    }

    /// Returns a group's last known leader and its term.
    #[must_use]
    pub fn home_of(&self, group: GroupId) -> Option<(NodeId, u64)> {
        self.hints.by_group.lock().get(&group).map(|hint| (hint.home, hint.term))
    }

    /// Returns whether this node is the group's leader.
    #[must_use]
    pub fn is_home(&self, group: GroupId) -> bool {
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
        let mut trip = Trip { group, tried: 0, looked: 0, avoid: None, in_doubt: false, is_undecided: false };
        while Instant::now() < deadline {
            if self.is_home(group)
                && let Some(local) = self.local.get()
            {
                let Ok(response) = tokio::time::timeout_at(deadline, local.run(group, request.clone())).await
                else {
                    trip.in_doubt = true;
                    break;
                };
                match self.judge(&mut trip, self.node, response, again) {
                    Verdict::Done(response) => return Ok(response),
                    Verdict::RpcError => return Err(RpcError::Unknown),
                    // This node redirects but is still the leader: it is transferring leadership. Pause to
                    // avoid spinning.
                    Verdict::Go if self.is_home(group) => {
                        tracing::trace!(target: "probe", request_during_handover = true);
                        tokio::time::sleep(HOMELESS_PAUSE).await;
                    }
                    Verdict::Go => {}
                    Verdict::Wait => tokio::time::sleep(HOMELESS_PAUSE).await,
                }
                continue;
            }
            let Some((transport, target)) = self.transport.as_ref().zip(self.target(&mut trip)) else {
                tokio::time::sleep(HOMELESS_PAUSE).await;
                continue;
            };
            match self.attempt(&**transport, &trip, target, request, deadline, again).await {
                Attempt::Answered(response) => match self.judge(&mut trip, target, response, again) {
                    Verdict::Done(response) => return Ok(response),
                    Verdict::RpcError => return Err(RpcError::Unknown),
                    Verdict::Go => {}
                    Verdict::Wait => tokio::time::sleep(HOMELESS_PAUSE).await,
                },
                Attempt::Failed(error) => {
                    tracing::debug!(%group, %target, %error, "request to peer failed");
                    trip.avoid = Some(target);
                    trip.in_doubt |= error.may_have_arrived();
                    if trip.in_doubt && !again {
                        return Err(RpcError::Unknown);
                    }
                    tokio::time::sleep(UNREACHABLE_PAUSE).await;
                }
                Attempt::GivenUp => {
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
    pub async fn ask(
        &self,
        node: NodeId,
        group: GroupId,
        request: &RpcRequest,
        deadline: Instant,
    ) -> Option<Reply> {
        if node == self.node {
            return Some(self.local.get()?.run(group, request.clone()).await.reply);
        }
        let asked = exchange(self.transport.as_deref()?, group, node, request, deadline).await;
        asked.ok().map(|response| response.reply)
    }

    /// Picks the next node to try: the hinted leader unless it just failed, otherwise the replicas in turn.
    fn target(&self, trip: &mut Trip) -> Option<NodeId> {
        let hint = self.home_of(trip.group).map(|(home, _term)| home);
        if let Some(home) = hint.filter(|home| *home != self.node && trip.avoid != Some(*home)) {
            return Some(home);
        }
        if hint == Some(self.node) && trip.looked < TAKING_OVER_MAX {
            // This node was elected but has not caught up yet.
            trip.looked += 1;
            return None;
        }
        trip.looked = 0;
        trip.avoid = None;
        let view = self.views.now();
        let known = view.replicas(trip.group);
        let mut others: Vec<_> = known.iter().copied().filter(|replica| *replica != self.node).collect();
        if others.is_empty() {
            // The group's replicas are not known yet, but any member may know the leader.
            others = view.members().map(|node| node.id).filter(|node| *node != self.node).collect();
        }
        if others.is_empty() {
            return hint.filter(|home| *home != self.node);
        }
        let target = others[trip.tried % others.len()];
        trip.tried += 1;
        Some(target)
    }

    /// Makes one attempt on one node. The attempt is abandoned if a newer hint names another node or this
    /// node becomes the leader. A retryable request is also abandoned after `GUESS_MAX` if the target is not
    /// known to be the leader.
    async fn attempt(
        &self,
        transport: &dyn Transport,
        trip: &Trip,
        target: NodeId,
        request: &RpcRequest,
        deadline: Instant,
        again: bool,
    ) -> Attempt {
        let mut hinted = self.hints.changed.subscribe();
        let term = self.home_of(trip.group).map_or(0, |(_home, term)| term);
        let mut exchange = std::pin::pin!(exchange(transport, trip.group, target, request, deadline));
        let mut probe = std::pin::pin!(tokio::time::sleep(PROBE_AFTER));
        let mut guess = std::pin::pin!(tokio::time::sleep(GUESS_MAX));
        let (mut is_probed, mut is_guessed) = (false, false);
        loop {
            tokio::select! {
                biased;
                answered = exchange.as_mut() => {
                    return match answered {
                        Ok(response) => Attempt::Answered(response),
                        Err(error) => Attempt::Failed(error),
                    };
                }
                changed = hinted.changed() => {
                    let newer = self.home_of(trip.group).filter(|(_home, newer)| *newer > term);
                    let is_elsewhere = newer.is_some_and(|(home, _term)| home != target);
                    if changed.is_err() || is_elsewhere || self.is_home(trip.group) {
                        return Attempt::GivenUp;
                    }
                }
                () = guess.as_mut(), if !is_guessed => {
                    is_guessed = true;
                    if again && self.home_of(trip.group).is_none_or(|(home, _term)| home != target) {
                        return Attempt::GivenUp;
                    }
                }
                () = probe.as_mut(), if !is_probed => {
                    is_probed = true;
                    self.probe(trip.group, target);
                }
            }
        }
    }

    /// Asks the other replicas for the current leader, and records their replies as hints.
    fn probe(&self, group: GroupId, except: NodeId) {
        let Some(transport) = &self.transport else { return };
        let view = self.views.now();
        for replica in view.replicas(group) {
            if *replica == self.node || *replica == except {
                continue;
            }
            let (transport, replica) = (Arc::clone(transport), *replica);
            let hints = Arc::clone(&self.hints);
            tokio::spawn(async move {
                let deadline = Instant::now() + PROBE_MAX;
                let asked = exchange(&*transport, group, replica, &RpcRequest::WhoIsHome, deadline).await;
                if let Ok(RpcResponse { reply: Reply::NotHome { home: Some(home), term }, .. }) = asked {
                    hints.take(group, home, term);
                }
            });
        }
    }

    fn judge(&self, trip: &mut Trip, by: NodeId, response: RpcResponse, again: bool) -> Verdict {
        trip.is_undecided = matches!(response.reply, Reply::Unknown);
        match &response.reply {
            Reply::NotHome { home, term } => {
                if let Some(home) = home {
                    self.hint(trip.group, *home, *term);
                }
                let known = self.home_of(trip.group).map(|(home, _term)| home);
                // A node that redirects to itself was elected but is not ready yet.
                trip.avoid = (known != Some(by) || *home != Some(by)).then_some(by);
                if known.is_some_and(|home| home != by) { Verdict::Go } else { Verdict::Wait }
            }
            Reply::Unknown => {
                trip.in_doubt = true;
                if again { Verdict::Wait } else { Verdict::RpcError }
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
            | Reply::Nothing => Verdict::Done(response),
        }
    }
}

/// The retry state of one request.
struct Trip {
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

enum Attempt {
    Answered(RpcResponse),
    Failed(TransportError),
    GivenUp,
}

enum Verdict {
    Done(RpcResponse),
    RpcError,
    Go,
    Wait,
}

async fn exchange(
    transport: &dyn Transport,
    group: GroupId,
    target: NodeId,
    request: &RpcRequest,
    deadline: Instant,
) -> Result<RpcResponse, TransportError> {
    let left = deadline.saturating_duration_since(Instant::now());
    let envelope = Envelope {
        group,
        wait_ms: u64::try_from(left.as_millis()).unwrap_or(u64::MAX),
        request: request.clone(),
    };
    let asked = async {
        let mut stream = transport.open(target, Kind::Forward, left).await?;
        // Never send another group's request to a confined box office, whatever the leader hints say:
        // requests contain passwords, and responses are trusted.
        if transport.is_confined(target) && group.0 != target.0 {
            let reason = format!("the peer is a confined box office and has no replica of {group}");
            return Err(TransportError::Unreachable { peer: target, reason });
        }
        stream.sender.send(rpc::write(&envelope)).await?;
        stream.sender.finish()?;
        let frame: Option<Bytes> = stream.receiver.receive().await?;
        let broken = |reason: &str| TransportError::Broken { peer: target, reason: reason.to_owned() };
        let frame = frame.ok_or_else(|| broken("the stream ended without a response"))?;
        let reply: Reply = rpc::read(&frame).ok_or_else(|| broken("the response cannot be decoded"))?;
        let is_open = reply.is_open();
        Ok(RpcResponse { reply, rest: is_open.then_some(stream.receiver) })
    };
    tokio::time::timeout_at(deadline, asked).await.unwrap_or(Err(TransportError::Late { peer: target }))
}
