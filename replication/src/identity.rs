//! The names of groups and nodes.

use std::fmt;

pub use marquee_schema::Level;
use serde::{Deserialize, Serialize};

/// A replicated log with its state. Numbers are never used again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct GroupId(pub u64);

impl GroupId {
    /// What stands before the names of the group's tables in `state.redb`: `g1` for group 1.
    #[must_use]
    pub fn namespace(self) -> String {
        format!("g{}", self.0)
    }
}

impl fmt::Display for GroupId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "g{}", self.0)
    }
}

marquee_schema::scalar!(GroupId, NodeId);

/// A node that holds replicas. A number is never used again: a wiped or damaged node comes back
/// under another one, since an old number that replays an old configuration could elect itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct NodeId(pub u64);

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}

/// One of a node's starts. Its nonce is made anew each time, so that two copies of one node differ.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Start {
    /// Higher than that of the node's last start in which a peer met it.
    pub number: u64,
    /// By chance.
    pub nonce: u64,
}

impl fmt::Display for Start {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "start {} {:016x}", self.number, self.nonce)
    }
}

impl std::str::FromStr for Start {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (number, nonce) =
            text.strip_prefix("start ").unwrap_or(text).split_once(' ').unwrap_or((text, ""));
        Ok(Self { number: number.parse()?, nonce: u64::from_str_radix(nonce, 16)? })
    }
}
