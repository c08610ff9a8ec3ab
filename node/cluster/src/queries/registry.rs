//! The registry in which a leader finds the type of a query that it has received. Any crate can add to it.

use std::collections::HashMap;
use std::sync::LazyLock;

use bytes::Bytes;
#[doc(hidden)]
pub use inventory::submit;

use super::variant::Variant;
use super::{Query, RemoteQuery};
use crate::box_office::admission::ConfinedSender;
use crate::replica::{Failure, Replica, Snapshot};
use crate::rpc::{Reply, decode_message, encode_message};

/// Registers a query under the name that nodes of different versions exchange, which must never change.
///
/// `remote_query!(Name(Type))` registers a [`ReadQuery`](super::ReadQuery), and `remote_query!(Name(Indexed<Type>))` an
/// [`IndexQuery`](super::indexed::IndexQuery). For `-> ResultName`, see [`NamedQuery::RESULT_NAME`](super::NamedQuery).
#[macro_export]
macro_rules! remote_query {
    ($name:ident(Indexed<$query:ty>)) => {
        $crate::remote_query!(@register $name, None, $query, $crate::queries::indexed::Indexed<$query>);
    };
    ($name:ident($query:ty)) => {
        $crate::remote_query!(@register $name, None, $query, $query);
    };
    ($name:ident($query:ty) -> $result:ident) => {
        $crate::remote_query!(@register $name, Some(stringify!($result)), $query, $query);
    };
    (@register $name:ident, $result:expr, $query:ty, $sent:ty) => {
        impl $crate::queries::NamedQuery for $query {
            const NAME: &'static str = stringify!($name);
            const RESULT_NAME: Option<&'static str> = $result;
        }

        $crate::queries::registry::submit!($crate::queries::registry::Registration::of::<$sent>());
    };
}

/// A registered query type.
#[derive(Debug)]
pub struct Registration {
    /// The query's name on the wire.
    pub name: &'static str,
    /// See [`NamedQuery::RESULT_NAME`](super::NamedQuery::RESULT_NAME).
    pub result_name: Option<&'static str>,
    /// Whether a confined box office may send some queries of this type.
    pub has_confined_access: bool,
    decode: fn(&Bytes) -> Option<Box<dyn ReceivedQuery>>,
}

inventory::collect!(Registration);

impl Registration {
    /// Describes the type `Q`.
    #[must_use]
    pub const fn of<Q: RemoteQuery>() -> Self {
        Self {
            name: Q::NAME,
            result_name: Q::RESULT_NAME,
            has_confined_access: Q::CONFINED_ACCESS.is_some(),
            decode: decode_as::<Q>,
        }
    }

    /// Returns the query types of all crates, in no particular order.
    pub fn all() -> impl Iterator<Item = &'static Self> {
        inventory::iter::<Self>.into_iter()
    }
}

/// A [`RemoteQuery`] whose type only the registry knows.
pub(crate) trait ReceivedQuery: Send {
    fn venues(&self) -> Vec<u32>;
    fn account_shards(&self) -> Vec<u32>;
    fn reads_many(&self) -> bool;
    fn is_allowed_for(&self, sender: &ConfinedSender<'_>) -> bool;
    fn reply(self: Box<Self>, replica: &Replica, state: &Snapshot) -> Result<Reply, Failure>;
}

impl<Q: RemoteQuery> ReceivedQuery for Q {
    fn venues(&self) -> Vec<u32> {
        self.sold()
    }

    fn account_shards(&self) -> Vec<u32> {
        self.shards()
    }

    fn reads_many(&self) -> bool {
        Q::READS_MANY
    }

    fn is_allowed_for(&self, sender: &ConfinedSender<'_>) -> bool {
        Q::CONFINED_ACCESS.is_some_and(|is_allowed| is_allowed(self, sender))
    }

    fn reply(self: Box<Self>, replica: &Replica, state: &Snapshot) -> Result<Reply, Failure> {
        let answer = self.read(replica, state)?;
        Ok(match Q::RESULT_NAME {
            Some(name) => Reply::Found(Variant::new(name, &answer)),
            None => Reply::Answer(encode_message(&answer)),
        })
    }
}

/// Returns `None` for a query that is malformed, or that this version lacks.
pub(crate) fn resolve(query: &Query) -> Option<Box<dyn ReceivedQuery>> {
    static BY_NAME: LazyLock<HashMap<&str, &Registration>> =
        LazyLock::new(|| Registration::all().map(|registration| (registration.name, registration)).collect());
    let registration = BY_NAME.get(query.0.name())?;
    (registration.decode)(query.0.encoded(registration.name)?)
}

fn decode_as<Q: RemoteQuery>(encoded: &Bytes) -> Option<Box<dyn ReceivedQuery>> {
    Some(Box::new(decode_message::<Q>(encoded)?))
}
