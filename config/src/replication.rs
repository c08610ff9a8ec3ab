//! Replication and node authentication settings.

use std::time::Duration;

use serde::Deserialize;

use crate::error::{ValidationRule, rule};

/// Replication settings.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Replication {
    /// Number of voting replicas in each Raft group. 3 tolerates the loss of one node, and 5 the loss of two.
    /// A smaller cluster uses all of its nodes. Default: 3.
    pub replicas: u8,
    /// Whether the cluster spans continents. If so, failure detection is slower, and groups use longer
    /// timeouts until round-trip times have been measured. Default: off.
    pub wan: bool,
    /// How long followers wait for a silent leader, not counting the allowance for round trips. An election
    /// follows after a further random delay of half to all of this time. Default: 250 ms.
    #[serde(with = "crate::duration")]
    pub election_timeout: Duration,
}

impl Default for Replication {
    fn default() -> Self {
        Self { replicas: 3, wan: false, election_timeout: Duration::from_millis(250) }
    }
}

impl Replication {
    pub(crate) fn validation_rules(&self) -> [ValidationRule; 2] {
        let election_timeouts = Duration::from_millis(250)..=Duration::from_secs(5);
        [
            rule(
                "cluster.replication.replicas",
                matches!(self.replicas, 1 | 3 | 5 | 7),
                "must be 1, 3, 5 or 7; an even number does not improve fault tolerance",
            ),
            rule(
                "cluster.replication.election_timeout",
                election_timeouts.contains(&self.election_timeout),
                "must be from 250ms to 5s",
            ),
        ]
    }
}

/// Lifetimes of node certificates and join tokens.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CredentialLifetimes {
    /// Lifetime of a node certificate. Nodes renew their certificates well before expiry. Default: 30 days.
    #[serde(with = "crate::duration")]
    pub certificate_lifetime: Duration,
    /// Lifetime of a single-use join token. Default: 1 h.
    #[serde(with = "crate::duration")]
    pub token_lifetime: Duration,
}

const MINUTE: Duration = Duration::from_secs(60);
const DAY: Duration = Duration::from_secs(24 * 60 * 60);

impl Default for CredentialLifetimes {
    fn default() -> Self {
        Self { certificate_lifetime: 30 * DAY, token_lifetime: 60 * MINUTE }
    }
}

impl CredentialLifetimes {
    pub(crate) fn validation_rules(&self) -> [ValidationRule; 2] {
        [
            rule(
                "cluster.trust.certificate_lifetime",
                (60 * MINUTE..=825 * DAY).contains(&self.certificate_lifetime),
                "must be from 1h to 825d",
            ),
            rule(
                "cluster.trust.token_lifetime",
                (MINUTE..=30 * DAY).contains(&self.token_lifetime),
                "must be from 1m to 30d",
            ),
        ]
    }
}

/// Self-repair.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Repair {
    /// Whether the cluster replaces the replicas of dead nodes, and spreads data over new nodes.
    pub enabled: bool,
    /// How long a node must be unreachable before its replicas are replaced. Default: 5 min.
    #[serde(with = "crate::duration")]
    pub dead_after: Duration,
}

impl Default for Repair {
    fn default() -> Self {
        Self { enabled: false, dead_after: Duration::from_secs(300) }
    }
}

impl Repair {
    pub(crate) fn validation_rules(&self) -> [ValidationRule; 1] {
        let range = Duration::from_secs(1)..=7 * DAY;
        [rule("cluster.repair.dead_after", range.contains(&self.dead_after), "must be from 1s to 7d")]
    }
}
