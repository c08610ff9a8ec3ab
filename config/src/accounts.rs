//! Authentication settings.

use std::time::Duration;

use serde::{Deserialize, Deserializer};

use crate::error::{ValidationRule, rule};
use crate::{ByteSize, DomainName};

/// Authentication settings for customers and organizers.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Accounts {
    /// Lifetime of an access token. Tokens are verified locally, without a lookup, so keep this short.
    /// Default: 15 min.
    #[serde(with = "crate::duration")]
    pub access_token_lifetime: Duration,
    /// How long an inactive customer stays signed in. Default: 30 days.
    #[serde(with = "crate::duration")]
    pub refresh_token_lifetime: Duration,
    /// The parent domain shared by the nodes' public URLs (`tickets.example.com` for `ny.tickets.example.com`
    /// and `london.tickets.example.com`). Browsers then send the session cookie to every node, so customers
    /// stay signed in and keep their holds if their node fails. Default: unset, so a session is valid only on
    /// the host that created it.
    pub cookie_domain: Option<DomainName>,
    /// Whether the support and operator roles work only for accounts with two-factor authentication.
    /// Default: false.
    pub staff_requires_second_factor: bool,
    /// How long after signing in the support and operator roles work. Default: unset, so they work as long as
    /// the session lasts.
    #[serde(deserialize_with = "deserialize_some_duration")]
    pub staff_session_max: Option<Duration>,
    /// Password hashing cost.
    pub password: PasswordCost,
}

/// Argon2id parameters. Higher values make stolen password hashes harder to crack, but slow down each
/// sign-in. The defaults are the 19 MiB recommendation of the OWASP Password Storage Cheat Sheet.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PasswordCost {
    /// Memory per hash. Default: 19 MiB.
    pub memory: ByteSize,
    /// Number of passes over the memory. Default: 2.
    pub iterations: u32,
    /// Number of lanes. Default: 1.
    pub parallelism: u32,
}

fn deserialize_some_duration<'de, D: Deserializer<'de>>(source: D) -> Result<Option<Duration>, D::Error> {
    crate::duration::deserialize(source).map(Some)
}

impl Default for Accounts {
    fn default() -> Self {
        Self {
            access_token_lifetime: Duration::from_secs(15 * 60),
            refresh_token_lifetime: Duration::from_secs(30 * 24 * 60 * 60),
            cookie_domain: None,
            staff_requires_second_factor: false,
            staff_session_max: None,
            password: PasswordCost::default(),
        }
    }
}

impl Default for PasswordCost {
    fn default() -> Self {
        Self { memory: ByteSize::mib(19), iterations: 2, parallelism: 1 }
    }
}

impl Accounts {
    pub(crate) fn validation_rules(&self) -> [ValidationRule; 6] {
        let minute = Duration::from_secs(60);
        let access = minute..=60 * minute;
        let refresh = self.access_token_lifetime..=Duration::from_secs(366 * 24 * 60 * 60);
        let password = &self.password;
        let memory = ByteSize::kib(64)..=ByteSize::mib(1_024);
        [
            rule(
                "cluster.accounts.access_token_lifetime",
                access.contains(&self.access_token_lifetime),
                "must be from 1m to 60m",
            ),
            rule(
                "cluster.accounts.refresh_token_lifetime",
                refresh.contains(&self.refresh_token_lifetime),
                "must be from access_token_lifetime to 366d",
            ),
            rule(
                "cluster.accounts.staff_session_max",
                self.staff_session_max.is_none_or(|max| max >= minute),
                "must be at least 1m",
            ),
            rule(
                "cluster.accounts.password.memory",
                memory.contains(&password.memory),
                "must be from 64KiB to 1GiB",
            ),
            rule(
                "cluster.accounts.password.iterations",
                (1..=100).contains(&password.iterations),
                "must be from 1 to 100",
            ),
            rule(
                "cluster.accounts.password.parallelism",
                (1..=8).contains(&password.parallelism),
                "must be from 1 to 8",
            ),
        ]
    }
}
