//! Runs commands and queries on this node's replicas.

use std::sync::{Arc, Weak};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use marquee_compile_once::compile_once;
use marquee_ledger::store::rows_read;
use marquee_replication::{GroupId, NodeId};

use super::{Reply, RpcRequest};
use crate::context::NodeContext;
use crate::migration::arrival;
use crate::migration::drill::run_drill;
use crate::migration::pacing::ReplicaProgressQuery;
use crate::migration::standby::ArrivalQuery;
use crate::migration::takeover::HasVenueQuery;
use crate::queries::registry::ReceivedQuery;
use crate::queries::{CopyStatus, Query, registry};
use crate::replica::{Failure, Replica};
use crate::rpc::leader_client::{LocalHandler, RpcResponse};

/// A replica's reply to [`RpcRequest::Reconcile`](super::RpcRequest::Reconcile) when it resolved a
/// divergence.
pub(crate) const DIVERGENCE_RESOLVED_REPLY: &[u8] = b"decided";
const NO_DIVERGENCE_REPLY: &[u8] = b"nothing to decide";

/// Proposes an encoded command or answers an encoded query, if the replica exists and is the leader.
#[compile_once]
pub async fn handle_command(replica: Option<&Replica>, command: Bytes) -> Reply {
    let Some(replica) = replica else { return not_leader_reply(None) };
    // A query that this version lacks is rejected like an unknown command.
    if let Some(query) = Query::decode(&command)
        && let Some(received) = registry::resolve(&query)
    {
        return answer_query(replica, &query, received).await;
    }
    match arrival::check_and_propose(replica, command).await {
        Ok(answer) => Reply::Answer(answer.encode()),
        Err(failure) => failure_reply(replica, &failure),
    }
}

/// Applies an operator's decision that node `right` has the correct state after a divergence.
#[must_use]
pub fn handle_reconcile(replica: Option<&Replica>, right: NodeId) -> Reply {
    let Some(replica) = replica else { return not_leader_reply(None) };
    let was_open = replica.group().resolve_divergence(right);
    tracing::warn!(group = %replica.id(), %right, was_open, "operator selected the node with the correct state");
    Reply::Answer(Bytes::from_static(if was_open { DIVERGENCE_RESOLVED_REPLY } else { NO_DIVERGENCE_REPLY }))
}

/// Simulates the loss of a box office, using a copy of the replica's data for `venue`.
pub async fn handle_drill(replica: Option<&Replica>, venue: u32) -> Reply {
    let Some(replica) = replica else { return not_leader_reply(None) };
    match run_drill(replica.clone(), venue).await {
        Ok(played) => Reply::Answer(crate::rpc::encode_message(&played)),
        Err(why) => Reply::Failed(why),
    }
}

/// Answers a query, if the replica exists and is the leader. Any replica answers `Arrival`, `CopyStatus`, `HasVenue`
/// and `ReplicaProgress`.
#[compile_once]
pub async fn handle_query(replica: Option<&Replica>, query: Query) -> Reply {
    let Some(replica) = replica else { return not_leader_reply(None) };
    if query == Query::GROUP_STATUS {
        // No read barrier: operators need the status of a leader that has lost its quorum.
        return if replica.is_leader() {
            replica.status().to_reply()
        } else {
            not_leader_reply(Some(replica))
        };
    }
    if query == Query::COPY_STATUS {
        return replica
            .copy_status()
            .map_or_else(|failure| failure_reply(replica, &failure), CopyStatus::to_reply);
    }
    match registry::resolve(&query) {
        Some(received) => answer_query(replica, &query, received).await,
        None => Reply::Failed("the query is unknown or malformed".to_owned()),
    }
}

async fn answer_query(replica: &Replica, query: &Query, received: Box<dyn ReceivedQuery>) -> Reply {
    if let Some(arrival) = query.get::<ArrivalQuery>() {
        return arrival.answer(replica).await.unwrap_or_else(|failure| failure_reply(replica, &failure));
    }
    if query.is::<HasVenueQuery>() || query.is::<ReplicaProgressQuery>() {
        // The caller wants this replica's local state, even without a leader.
        return replica.run_query(received).unwrap_or_else(|failure| failure_reply(replica, &failure));
    }
    let venues = received.venues();
    let reads_many = received.reads_many();
    read_as_leader(replica, &venues, reads_many, |replica| replica.run_query(received)).await
}

/// Runs `read` after a read barrier, on a blocking thread if `reads_many` is set.
async fn read_as_leader(
    replica: &Replica,
    venues: &[u32],
    reads_many: bool,
    read: impl FnOnce(&Replica) -> Result<Reply, Failure> + Send + 'static,
) -> Reply {
    if let Err(failure) = replica.read_barrier().await {
        return failure_reply(replica, &failure);
    }
    if is_venue_in_other_group(replica, venues) {
        return Reply::Moved;
    }
    let reply = if reads_many {
        let reader = replica.clone();
        tokio::task::spawn_blocking(rows_read::inherit(move || read(&reader)))
            .await
            .unwrap_or(Err(Failure::Stopping))
    } else {
        read(replica)
    };
    reply.unwrap_or_else(|failure| failure_reply(replica, &failure))
}

/// Returns whether the directory places a queried venue in another group. The caller's directory may be
/// stale, so it must get a redirect rather than "not found".
fn is_venue_in_other_group(replica: &Replica, venues: &[u32]) -> bool {
    let view = replica.context().views.current();
    let is_away = |venue: &u32| {
        let placement = view.placements().get(venue);
        placement.is_some_and(|placement| placement.group != replica.id())
    };
    venues.iter().any(is_away)
}

/// Returns a redirect to the leader, as far as the replica knows it.
#[must_use]
pub fn not_leader_reply(replica: Option<&Replica>) -> Reply {
    let view = replica.map(|replica| *replica.watch_leader().borrow()).unwrap_or_default();
    Reply::NotHome { home: view.home, term: view.term }
}

/// Converts a replica's failure into the reply for the caller.
#[must_use]
pub fn failure_reply(replica: &Replica, failure: &Failure) -> Reply {
    match failure {
        Failure::Overloaded => Reply::Overloaded,
        Failure::Moved { .. } => Reply::Moved,
        Failure::OutcomeUnknown => Reply::Unknown,
        Failure::TooLarge => Reply::TooLarge,
        // The caller should retry: another replica may take over, or the clock check may finish shortly.
        Failure::Untimed | Failure::Stopping | Failure::NotHome { .. } => not_leader_reply(Some(replica)),
        Failure::KeyReused
        | Failure::Confined
        | Failure::TooNew { .. }
        | Failure::Broken(_)
        | Failure::Store(_) => Reply::Failed(failure.to_string()),
    }
}

/// Lets a context's replicas answer its commands and queries, for groups that are opened without a node. Each replica
/// must be its group's only voter.
pub fn serve_own_replicas(context: &Arc<NodeContext>) {
    context.home_client.set_local_handler(Arc::new(OwnReplicas(Arc::downgrade(context))));
}

struct OwnReplicas(Weak<NodeContext>);

impl OwnReplicas {
    fn replica(&self, group: GroupId) -> Option<Replica> {
        self.0.upgrade()?.replica(group)
    }
}

impl LocalHandler for OwnReplicas {
    fn is_home(&self, group: GroupId) -> bool {
        self.replica(group).is_some()
    }

    fn run(&self, group: GroupId, request: RpcRequest) -> BoxFuture<'_, RpcResponse> {
        let replica = self.replica(group);
        Box::pin(async move {
            RpcResponse::from(match request {
                RpcRequest::Command(command) => handle_command(replica.as_ref(), command).await,
                RpcRequest::Query(query) => handle_query(replica.as_ref(), query).await,
                RpcRequest::Http(_)
                | RpcRequest::WhoIsHome
                | RpcRequest::Reconcile { .. }
                | RpcRequest::Drill { .. }
                | RpcRequest::Gateway { .. }
                | RpcRequest::WatchSeats { .. } => not_leader_reply(replica.as_ref()),
            })
        })
    }
}
