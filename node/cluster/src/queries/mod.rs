//! Read queries that any node can send to a group's leader.
//!
//! A query is a type that implements [`ReadQuery`], which defines its result and how a replica reads it.
//! [`NodeContext::query`] sends it to the leader. To add one, define the type and register it with
//! [`remote_query!`](crate::remote_query).
//!
//! This folder has the transport, the registry and the queries that the cluster layer itself needs. A feature's
//! queries are in its folder in `marquee-services`.
//!
//! [`NodeContext::query`]: crate::context::NodeContext::query

pub mod accounts;
pub mod indexed;
pub mod rebalancing;
pub mod registry;
pub mod stored_orders;
pub mod variant;
pub mod venues;
mod wire;

use marquee_replication::GroupId;
use marquee_state::directory::{DIRECTORY_GROUP, DirectoryView};
use marquee_state::partition::Partition;
pub use wire::{CopyStatus, NamedQuery, Query, RemoteQuery};

use self::registry::ReceivedQuery;
use crate::box_office::admission::ConfinedSender;
use crate::replica::{Failure, Replica, Snapshot};
use crate::rpc::Reply;

/// Decides whether a confined box office may send a query. With `None`, it may send no query of the type.
pub type ConfinedAccess<Q> = Option<fn(&Q, &ConfinedSender<'_>) -> bool>;

/// A read query.
pub trait ReadQuery {
    /// The query's result.
    type Answer;

    /// Whether the query is slow enough to need a blocking thread.
    const READS_MANY: bool = false;

    /// The queries of this type that a confined box office may send.
    const CONFINED_ACCESS: ConfinedAccess<Self> = None;

    /// Returns the venues that the answering group must currently own. Any other group's data about them may
    /// be stale.
    fn sold(&self) -> Vec<u32> {
        Vec::new()
    }

    /// Returns the account shards whose complete data the answering group must have.
    fn shards(&self) -> Vec<u32> {
        Vec::new()
    }

    /// Runs the query on a replica's state.
    ///
    /// # Errors
    /// If reading the state fails.
    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure>;

    /// Returns whether `group` may give this result. This node signs the tickets in returned orders, so a box office may
    /// return only orders of its own venues.
    fn is_answer_trusted(_answer: &Self::Answer, _view: &DirectoryView, _group: GroupId) -> bool {
        true
    }
}

impl Replica {
    /// Answers a query from this replica's state.
    ///
    /// # Errors
    /// If reading the state fails, or the group no longer has one of the venues or account shards.
    pub(crate) fn run_query(&self, query: Box<dyn ReceivedQuery>) -> Result<Reply, Failure> {
        let state = self.snapshot_owning(query.venues(), query.account_shards())?;
        query.reply(self, &state)
    }

    pub(crate) fn copy_status(&self) -> Result<CopyStatus, Failure> {
        let head = self.snapshot()?.ledger()?.chain_head()?;
        let (index, at_ms) = head.map_or((0, 0), |head| (head.index, head.now_ms));
        Ok(CopyStatus { index, at_ms })
    }

    /// Returns a snapshot, unless the group lacks one of these venues or account shards in it.
    fn snapshot_owning(&self, venues: Vec<u32>, shards: Vec<u32>) -> Result<Snapshot, Failure> {
        let state = self.snapshot()?;
        for venue in venues {
            if !state.ledger()?.migration_state(venue)?.is_selling() {
                return Err(Failure::Moved { group: self.id() });
            }
        }
        if !shards.is_empty() && !self.can_read_shards(&state, shards)? {
            return Err(Failure::Moved { group: self.id() });
        }
        Ok(state)
    }

    /// Returns whether `state`, a snapshot of this replica, has the complete and current rows of these account shards.
    ///
    /// # Errors
    /// If reading the state fails.
    pub fn can_read_shards(
        &self,
        state: &Snapshot,
        shards: impl IntoIterator<Item = u32>,
    ) -> Result<bool, Failure> {
        let states = state.shards()?;
        // The directory's group gives empty shards to new groups without a move, which only the shard map records.
        // A node that has not received the map yet sends every request to that group.
        let owners = if self.id() == DIRECTORY_GROUP { Some(state.directory().shards()?) } else { None };
        Ok(shards.into_iter().all(|shard| {
            states.is_readable(shard)
                && owners.as_ref().is_none_or(|owners| owners.group(shard) == DIRECTORY_GROUP)
        }))
    }

    /// Runs a query on this node's replica of the group that owns `partition`, which may lag, or else on that
    /// group's leader.
    ///
    /// # Errors
    /// See [`NodeContext::query_owner`](crate::context::NodeContext::query_owner).
    pub async fn query_nearest<Q: RemoteQuery>(
        &self,
        partition: Partition,
        query: Q,
    ) -> Result<Q::Answer, Failure> {
        if let Some(local) = self.replica_for(partition)
            && let Ok(state) = local.snapshot_owning(query.sold(), query.shards())
        {
            return query.read(&local, &state);
        }
        self.context().query_owner(self.id(), partition, query).await
    }

    /// Like [`query_nearest`](Self::query_nearest), but returns `None` if this node cannot answer alone.
    pub fn query_local<Q: ReadQuery>(&self, partition: Partition, query: Q) -> Option<Q::Answer> {
        let local = self.replica_for(partition)?;
        let state = local.snapshot_owning(query.sold(), query.shards()).ok()?;
        let answer = query.read(&local, &state).ok()?;
        Q::is_answer_trusted(&answer, &self.context().views.current(), local.id()).then_some(answer)
    }

    /// Runs a query on this replica, without a read barrier, if its group has `shard`. Otherwise, runs it on the
    /// leader of the group that does.
    ///
    /// # Errors
    /// If the request fails or times out.
    pub async fn query_shard<Q: RemoteQuery>(&self, shard: u32, query: Q) -> Result<Q::Answer, Failure> {
        let group = self.context().views.current().group_of_shard(shard);
        if group == self.id() {
            let state = self.snapshot()?;
            if self.can_read_shards(&state, [shard])? {
                return query.read(self, &state);
            }
        }
        self.context().query(group, query).await
    }
}

/// Sorts and deduplicates venue numbers.
pub fn distinct_venues(ids: impl Iterator<Item = u32>) -> Vec<u32> {
    ids.collect::<std::collections::BTreeSet<_>>().into_iter().collect()
}
