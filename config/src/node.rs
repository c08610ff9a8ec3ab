//! Node identity and location.

use std::fmt;
use std::net::SocketAddr;
use std::path::PathBuf;

use serde::Deserialize;

use crate::Location;

/// This node's name and location.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Node {
    /// Node name, unique within the cluster. Default: `node-1`.
    pub name: NodeName,
    /// The region that the node serves. Customers are routed to a node in their nearest region. Default:
    /// `local`.
    pub region: RegionName,
    /// Failure domain within the region, such as a data center or a rack. Replicas are placed in different
    /// zones where possible. Default: `a`.
    pub zone: ZoneName,
    /// The node's coordinates. Default: those of its region.
    pub location: Option<Location>,
    /// Failover mode of the Raft group that this node creates. Use `solo` for a box office that must keep
    /// selling while offline. Read only when the node joins a cluster. Default: `shared`.
    pub group: FailoverMode,
    /// A PEM file of CA certificates that outgoing TLS connections trust, in addition to the system trust store
    /// and the built-in public CAs. Default: unset.
    pub extra_ca_file: Option<PathBuf>,
    /// The DNS resolver that checks host names. Default: the system's.
    pub dns_resolver: Option<SocketAddr>,
    /// The directory of Fluent files that add languages or replace built-in texts. It is read at startup.
    pub languages: Option<PathBuf>,
}

/// Failover mode of the Raft group that a node creates when it joins a cluster.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FailoverMode {
    /// Any node with a replica takes over automatically when this node fails.
    #[default]
    Shared,
    /// No node takes over without an operator command. The node keeps selling while disconnected.
    Solo,
}

impl Default for Node {
    fn default() -> Self {
        Self {
            name: NodeName("node-1".to_owned()),
            region: RegionName("local".to_owned()),
            zone: ZoneName("a".to_owned()),
            location: None,
            group: FailoverMode::Shared,
            extra_ca_file: None,
            dns_resolver: None,
            languages: None,
        }
    }
}

/// A node name: 1 to 63 lowercase letters, digits and hyphens, as in a host name.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Deserialize)]
#[serde(try_from = "String")]
pub struct NodeName(String);

/// A region name, with the same syntax as a [`NodeName`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Deserialize)]
#[serde(try_from = "String")]
pub struct RegionName(String);

/// A zone name, with the same syntax as a [`NodeName`]. Zones in different regions are distinct even if their
/// names match.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Deserialize)]
#[serde(try_from = "String")]
pub struct ZoneName(String);

/// Error returned when a string is not a valid node, region or zone name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a name; write 1 to 63 lower-case letters, digits and hyphens, beginning with a letter")]
pub struct InvalidName(String);

/// Implements the methods and traits common to all name types.
macro_rules! name {
    ($name:ident) => {
        impl $name {
            /// Returns the name as a string.
            #[must_use]
            pub fn as_str(&self) -> &str {
                &self.0
            }
        }

        impl TryFrom<String> for $name {
            type Error = InvalidName;

            fn try_from(text: String) -> Result<Self, InvalidName> {
                if is_valid_name(&text) { Ok(Self(text)) } else { Err(InvalidName(text)) }
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&self.0)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Debug::fmt(&self.0, f)
            }
        }
    };
}

name!(NodeName);
name!(RegionName);
name!(ZoneName);

fn is_valid_name(text: &str) -> bool {
    (1..=63).contains(&text.len())
        && text.starts_with(|c: char| c.is_ascii_lowercase())
        && !text.ends_with('-')
        && text.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_follow_host_name_syntax() {
        for text in ["a", "node-1", "us-east", &"x".repeat(63)] {
            assert!(NodeName::try_from(text.to_owned()).is_ok(), "{text:?} should be accepted");
        }
        for text in ["", "1a", "-a", "a-", "A", "a_b", "é", &"x".repeat(64)] {
            assert_eq!(NodeName::try_from(text.to_owned()), Err(InvalidName(text.to_owned())));
        }
    }
}
