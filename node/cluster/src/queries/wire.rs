//! How a query and its result travel.
//!
//! A query travels in [`RpcRequest::Command`], behind a prefix that no command has. A leader that does not know it
//! rejects it with [`Failure::TooNew`], like an unknown command. No query enters the log. A query with a
//! [named result](NamedQuery::RESULT_NAME) travels in [`RpcRequest::Query`].

use bytes::Bytes;
use marquee_ledger::FatalError;
use marquee_ledger::store::codec::PREFIX;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::ReadQuery;
use super::variant::Variant;
use crate::replica::Failure;
use crate::rpc::{GroupStatus, Reply, RpcRequest, decode_message, encode_message};

const QUERY_PREFIX: &[u8] = &[PREFIX; 2];
const COPY_STATUS: &str = "CopyStatus";
const GROUP_STATUS: &str = "GroupStatus";

/// The names of a query on the wire. [`remote_query!`](crate::remote_query) implements it.
pub trait NamedQuery {
    /// The name of the query.
    const NAME: &'static str;
    /// The name of its result in [`Reply::Found`]. A new query has none, so that an earlier version can reject it.
    const RESULT_NAME: Option<&'static str>;
}

/// A query that can be sent to another node.
pub trait RemoteQuery:
    ReadQuery<Answer: Serialize + DeserializeOwned> + NamedQuery + Serialize + DeserializeOwned + Send + 'static
{
    /// Returns the request that carries the query.
    fn to_request(&self) -> RpcRequest {
        let query = Query(Variant::new(Self::NAME, self));
        if Self::RESULT_NAME.is_some() { RpcRequest::Query(query) } else { query.behind_prefix() }
    }

    /// Extracts the result from the leader's reply.
    ///
    /// # Errors
    /// If the reply is malformed or of another type.
    fn decode_answer(reply: &Reply) -> Result<Self::Answer, Failure> {
        encoded_result(reply, Self::RESULT_NAME)
            .and_then(decode_message)
            .ok_or_else(|| Failure::Broken(FatalError::Damaged { what: "a query's result".to_owned() }))
    }
}

impl<Q> RemoteQuery for Q where
    Q: ReadQuery<Answer: Serialize + DeserializeOwned>
        + NamedQuery
        + Serialize
        + DeserializeOwned
        + Send
        + 'static
{
}

fn encoded_result<'r>(reply: &'r Reply, name: Option<&str>) -> Option<&'r Bytes> {
    match (reply, name) {
        (Reply::Found(found), Some(name)) => found.encoded(name),
        (Reply::Answer(encoded), None) => Some(encoded),
        _ => None,
    }
}

/// A query of any type.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Query(pub(super) Variant);

impl Query {
    /// Fetches a replica's [`CopyStatus`]. Any replica answers for itself.
    pub const COPY_STATUS: Self = Self(Variant::unit(COPY_STATUS));
    /// Fetches the [`GroupStatus`]. A leader answers even if it has lost its quorum.
    pub(crate) const GROUP_STATUS: Self = Self(Variant::unit(GROUP_STATUS));

    /// Returns whether a [`RpcRequest::Command`] carries a query.
    pub(crate) fn is_in(command: &[u8]) -> bool {
        command.starts_with(QUERY_PREFIX)
    }

    /// Returns the query in a [`RpcRequest::Command`], or `None` for a command.
    pub(crate) fn decode(command: &Bytes) -> Option<Self> {
        if Self::is_in(command) { decode_message(&command.slice(QUERY_PREFIX.len()..)) } else { None }
    }

    /// Returns whether this is one of the two queries for a status, which need no read barrier.
    pub(crate) fn is_status(&self) -> bool {
        *self == Self::COPY_STATUS || *self == Self::GROUP_STATUS
    }

    pub(crate) fn is<Q: NamedQuery>(&self) -> bool {
        self.0.name() == Q::NAME
    }

    /// Returns the query if it is a `Q`.
    pub(crate) fn get<Q: RemoteQuery>(&self) -> Option<Q> {
        self.0.decode(Q::NAME)
    }

    fn behind_prefix(&self) -> RpcRequest {
        RpcRequest::Command([QUERY_PREFIX, &encode_message(self)[..]].concat().into())
    }
}

/// The result of [`Query::COPY_STATUS`].
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct CopyStatus {
    /// Index of the last ledger entry.
    pub index: u64,
    /// Time of that entry, in Unix milliseconds.
    pub at_ms: u64,
}

impl CopyStatus {
    /// Returns `None` if the reply is of another type.
    #[must_use]
    pub fn from_reply(reply: &Reply) -> Option<Self> {
        decode_message(encoded_result(reply, Some(COPY_STATUS))?)
    }

    pub(crate) fn to_reply(self) -> Reply {
        Reply::Found(Variant::new(COPY_STATUS, &self))
    }
}

impl GroupStatus {
    pub(crate) fn from_reply(reply: &Reply) -> Option<Self> {
        decode_message(encoded_result(reply, Some(GROUP_STATUS))?)
    }

    pub(crate) fn to_reply(&self) -> Reply {
        Reply::Found(Variant::new(GROUP_STATUS, self))
    }
}
