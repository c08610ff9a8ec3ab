//! Identifiers of groups and nodes.

use std::fmt;

pub use marquee_schema::Level;
use serde::{Deserialize, Serialize};

/// The id of a group: a replicated log and its state. Ids are never reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct GroupId(pub u64);

impl GroupId {
    /// Returns the prefix of the group's table names in `state.redb`: `g1` for group 1.
    #[must_use]
    pub fn table_prefix(self) -> String {
        format!("g{}", self.0)
    }
}

impl fmt::Display for GroupId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "g{}", self.0)
    }
}

marquee_schema::scalar!(GroupId, NodeId);

/// The id of a node that hosts replicas. Ids are never reused: a wiped or damaged node rejoins under a new
/// id, because under its old id it could replay an old membership configuration and elect itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct NodeId(pub u64);

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}

/// Identifies one run of a node's process. The nonce is regenerated on every start, so two copies of the same
/// node can be distinguished.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct NodeStart {
    /// A counter that increases with each restart. It is higher than in any earlier run that connected to a
    /// peer.
    pub number: u64,
    /// A random value, generated when the process starts.
    pub nonce: u64,
}

impl fmt::Display for NodeStart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "start {} {:016x}", self.number, self.nonce)
    }
}

impl std::str::FromStr for NodeStart {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (number, nonce) =
            text.strip_prefix("start ").unwrap_or(text).split_once(' ').unwrap_or((text, ""));
        Ok(Self { number: number.parse()?, nonce: u64::from_str_radix(nonce, 16)? })
    }
}
