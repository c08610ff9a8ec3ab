//! Queries of the [sales index](marquee_state::sales_index) that span venues in several groups.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::join_all;
use marquee_compile_once::compile_once;
use marquee_ledger::OrganizationId;
use marquee_replication::GroupId;
use marquee_state::partition::Partition;
use marquee_state::sales_index::SalesIndex;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::{NamedQuery, ReadQuery, RemoteQuery};
use crate::replica::{Failure, Replica, Snapshot};
use crate::rpc::{Reply, RpcRequest};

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

/// The form in which an [`IndexQuery`] is sent.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Indexed<Q> {
    selection: Selection,
    query: Q,
}

impl<Q: NamedQuery> NamedQuery for Indexed<Q> {
    const NAME: &'static str = Q::NAME;
    const RESULT_NAME: Option<&'static str> = Q::RESULT_NAME;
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
        Indexed<Q>: RemoteQuery<Answer = (Q::Answer, bool)>,
    {
        let selections = self.split_by_group(selection).into_iter();
        let queries = selections.map(|selection| Indexed { selection, query: query.clone() }).collect();
        let mut answers = Vec::new();
        let mut gaps = Gaps::default();
        for (venues, answer) in self.query_leaders::<Indexed<Q>>(queries).await {
            match answer.filter(|(answer, _is_complete)| Q::is_trusted(answer, &venues)) {
                Some((answer, is_complete)) => {
                    answers.push(answer);
                    gaps.is_indexing |= !is_complete;
                }
                None => gaps.unreachable.extend(venues),
            }
        }
        (answers, gaps)
    }

    /// Returns one selection for each group that has some of the venues.
    #[must_use]
    pub fn split_by_group(&self, selection: &Selection) -> Vec<Selection> {
        let mut groups = BTreeMap::<GroupId, Vec<u32>>::new();
        for &venue in &selection.venues {
            groups
                .entry(self.context().owning_group(Partition::Venue(venue), self.id()))
                .or_default()
                .push(venue);
        }
        groups.into_values().map(|venues| Selection { seller: selection.seller, venues }).collect()
    }

    /// Sends each query to the leader of its venues, all at once. Returns each query's venues, with its result unless
    /// that leader fails.
    pub async fn query_leaders<Q: RemoteQuery>(&self, queries: Vec<Q>) -> Vec<(Vec<u32>, Option<Q::Answer>)> {
        let requests = queries.into_iter().map(|query| (query.sold(), query.to_request())).collect();
        let mut answers = Vec::new();
        for (venues, reply) in self.send_to_leaders(requests).await {
            let answer =
                reply.and_then(|(group, reply)| self.context().trusted_answer::<Q>(group, &reply).ok());
            answers.push((venues, answer));
        }
        answers
    }

    #[compile_once]
    async fn send_to_leaders(
        &self,
        requests: Vec<(Vec<u32>, RpcRequest)>,
    ) -> Vec<(Vec<u32>, Option<(GroupId, Reply)>)> {
        join_all(requests.into_iter().map(|(venues, request)| async move {
            let reply = self.send_to_leader(&venues, request).await;
            (venues, reply)
        }))
        .await
    }

    /// Returns `None` if the leader fails.
    async fn send_to_leader(&self, venues: &[u32], request: RpcRequest) -> Option<(GroupId, Reply)> {
        let partition = Partition::Venue(*venues.first()?);
        let local = self.replica_for(partition);
        let request = self.context().send_to_owner(self.id(), partition, request);
        let result = if local.as_ref().is_some_and(Self::is_leader) {
            request.await
        } else {
            tokio::time::timeout(REMOTE_TIMEOUT, request).await.ok()?
        };
        result
            .inspect_err(|failure| tracing::debug!(?partition, %failure, "a query of the sales index failed"))
            .ok()
    }
}
