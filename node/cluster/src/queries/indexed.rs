//! Queries of the [sales index](marquee_state::sales_index) that span venues in several groups.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use marquee_compile_once::compile_once;
use marquee_ledger::OrganizationId;
use marquee_replication::GroupId;
use marquee_state::partition::Partition;
use marquee_state::sales_index::SalesIndex;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::{Query, QueryResult, ReadQuery};
use crate::replica::{Failure, Replica, Snapshot};
use crate::rpc::decode_message;

/// How long a result waits for a leader on another node before it leaves that group's venues out.
const REMOTE_TIMEOUT: Duration = Duration::from_secs(3);

/// The sales that a query covers.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Selection {
    /// `None` selects all sellers.
    pub seller: Option<OrganizationId>,
    /// The venues' numbers, in ascending order.
    pub venues: Vec<u32>,
}

impl Selection {
    /// Selects a seller's sales, or everybody's, at these venues.
    #[must_use]
    pub fn new(seller: Option<OrganizationId>, venues: impl IntoIterator<Item = u32>) -> Self {
        Self { seller, venues: BTreeSet::from_iter(venues).into_iter().collect() }
    }
}

/// The sales that a result lacks. The default is none.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Gaps {
    /// Whether older sales are still being indexed.
    pub is_indexing: bool,
    /// The venues whose groups did not respond.
    pub unreachable: BTreeSet<u32>,
}

impl Gaps {
    /// Returns whether the result is complete.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        !self.is_indexing && self.unreachable.is_empty()
    }

    /// Adds the gaps of another result.
    pub fn merge(&mut self, other: Self) {
        self.is_indexing |= other.is_indexing;
        self.unreachable.extend(other.unreachable);
    }
}

/// A question that each group answers for its part of a [`Selection`].
pub trait IndexQuery: Clone {
    /// One group's result.
    type Answer: Serialize + DeserializeOwned;

    /// Runs the query on a replica's state.
    ///
    /// # Errors
    /// If reading the state fails.
    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure>;

    /// Returns whether a group that was asked about `venues` may give this result, because a box office is trusted only
    /// for its own orders. Otherwise the venues count as unreachable.
    fn is_trusted(_answer: &Self::Answer, _venues: &[u32]) -> bool {
        true
    }
}

/// The form in which an [`IndexQuery`] is listed in [`Query`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Indexed<Q> {
    selection: Selection,
    query: Q,
}

impl<Q: IndexQuery> ReadQuery for Indexed<Q> {
    /// The result, and whether the index was complete.
    type Answer = (Q::Answer, bool);

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        self.selection.venues.clone()
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let index = state.sales_index()?;
        Ok((self.query.read(&self.selection, &index, state)?, index.covers(&self.selection.venues)?))
    }
}

impl Replica {
    /// Asks the leaders of all selected venues at once, and returns the results of those that respond.
    pub async fn query_index<Q>(&self, selection: &Selection, query: Q) -> (Vec<Q::Answer>, Gaps)
    where
        Q: IndexQuery,
        Indexed<Q>: Into<Query>,
    {
        let mut queries = Vec::new();
        for selection in self.split_by_group(selection) {
            queries.push(Indexed { selection, query: query.clone() }.into());
        }
        let (mut answers, mut gaps) = (Vec::new(), Gaps::default());
        for (venues, encoded) in self.query_leaders(queries).await {
            let decoded = encoded.as_ref().and_then(decode_message::<(Q::Answer, bool)>);
            match decoded.filter(|(answer, _is_complete)| Q::is_trusted(answer, &venues)) {
                Some((answer, is_complete)) => {
                    answers.push(answer);
                    gaps.is_indexing |= !is_complete;
                }
                None => gaps.unreachable.extend(venues),
            }
        }
        (answers, gaps)
    }

    pub(super) fn split_by_group(&self, selection: &Selection) -> Vec<Selection> {
        let mut groups = BTreeMap::<GroupId, Vec<u32>>::new();
        for &venue in &selection.venues {
            groups
                .entry(self.context().owning_group(Partition::Venue(venue), self.id()))
                .or_default()
                .push(venue);
        }
        groups.into_values().map(|venues| Selection { seller: selection.seller, venues }).collect()
    }

    #[compile_once]
    pub(super) async fn query_leaders(&self, queries: Vec<Query>) -> Vec<(Vec<u32>, Option<Bytes>)> {
        join_all(
            queries.into_iter().map(|query| async move { (query.sold(), self.query_leader(query).await) }),
        )
        .await
    }

    /// Returns `None` if the leader fails.
    async fn query_leader(&self, query: Query) -> Option<Bytes> {
        let partition = Partition::Venue(*query.sold().first()?);
        let local = self.replica_for(partition);
        let request = self.context().send_to_owner(self.id(), partition, query);
        let result = match local.as_ref().is_some_and(Self::is_leader) {
            true => request.await,
            false => tokio::time::timeout(REMOTE_TIMEOUT, request).await.ok()?,
        };
        let result = result.inspect_err(
            |failure| tracing::debug!(?partition, %failure, "a query of the sales index failed"),
        );
        if let Ok(QueryResult::Encoded(bytes)) = result { Some(bytes) } else { None }
    }
}
