//! Settings for the built-in DNS server.

use std::fmt;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use serde::Deserialize;

use crate::error::{ValidationRule, rule};
use crate::{ListenAddress, RateLimit};

/// Settings for the built-in DNS server, which resolves the cluster's domain name to the healthy nodes
/// nearest to the client. The parent zone must delegate the name, with NS records, to nodes that have this
/// section.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Dns {
    /// The zone to serve: the domain name that customers type. Default: unset, which disables the DNS server.
    pub zone: Option<DomainName>,
    /// Listen address for UDP and TCP. Default: `0.0.0.0:53`.
    pub listen: ListenAddress,
    /// How long resolvers may cache a response, and therefore how long customers may be sent to a failed
    /// node. Default: 30 s.
    #[serde(with = "crate::duration")]
    pub ttl: Duration,
    /// Maximum number of nodes in a response. Several nodes let a browser try another one. Default: 3.
    pub answers_max: u8,
    /// Whether to add nodes from the next nearest regions when the nearest region has too few. This gives
    /// browsers a fallback if a region has only one node. However, resolvers shuffle records, so customers
    /// reach a distant node as often as a nearby one. Default: off.
    pub fill_from_other_regions: bool,
    /// The zone's name servers, as listed in the parent zone. Default: this node, under its own name in the
    /// zone (`new-york-1.tickets.example.com`). A name server within the zone that is not a node's name
    /// resolves to the node that receives the query.
    pub name_servers: Vec<DomainName>,
    /// Contact e-mail address for the zone, with the `@` written as a dot. Default: `hostmaster.` followed by
    /// the zone.
    pub contact: Option<DomainName>,
    /// Query rate limit per IP address (per /64 for IPv6). Excess queries are dropped, so that spoofed
    /// queries cannot flood a third party with responses. Default: 3,000 per minute, burst 500.
    pub per_address: RateLimit,
    /// Total queries per second from all clients. Excess queries are dropped. Default: 20,000.
    pub per_second: u32,
    /// A city-level MMDB file, with which the server locates clients outside the listed networks.
    pub geoip_database: Option<PathBuf>,
}

impl Default for Dns {
    fn default() -> Self {
        Self {
            zone: None,
            listen: ListenAddress::from(SocketAddr::from((Ipv4Addr::UNSPECIFIED, 53))),
            ttl: Duration::from_secs(30),
            answers_max: 3,
            fill_from_other_regions: false,
            name_servers: Vec::new(),
            contact: None,
            per_address: RateLimit { per_minute: 3_000, burst: 500 },
            per_second: 20_000,
            geoip_database: None,
        }
    }
}

impl Dns {
    pub(crate) fn validation_rules(&self) -> [ValidationRule; 4] {
        let ttl = Duration::from_secs(1)..=Duration::from_secs(24 * 60 * 60);
        let whole_seconds = self.ttl.subsec_nanos() == 0;
        [
            rule("dns.ttl", ttl.contains(&self.ttl) && whole_seconds, "must be whole seconds from 1s to 24h"),
            rule("dns.answers_max", (1..=16).contains(&self.answers_max), "must be from 1 to 16"),
            rule(
                "dns.per_address",
                self.per_address.is_positive(),
                "per_minute and burst must be at least 1",
            ),
            rule("dns.per_second", self.per_second > 0, "must be at least 1"),
        ]
    }
}

/// A domain name, in lowercase and without a trailing dot.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(try_from = "String")]
pub struct DomainName(String);

/// Error returned when a string is not a valid domain name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a domain name; write letters, digits, hyphens and dots, such as tickets.example.com")]
pub struct NotADomainName(String);

impl DomainName {
    /// Returns the name as a string.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns whether `host` is this domain or one of its subdomains.
    #[must_use]
    pub fn contains_host(&self, host: &str) -> bool {
        let above = host.len().checked_sub(self.0.len()).and_then(|at| host.split_at_checked(at));
        above.is_some_and(|(below, name)| {
            name.eq_ignore_ascii_case(&self.0) && (below.is_empty() || below.ends_with('.'))
        })
    }
}

impl TryFrom<String> for DomainName {
    type Error = NotADomainName;

    fn try_from(text: String) -> Result<Self, NotADomainName> {
        let name = text.strip_suffix('.').unwrap_or(&text).to_ascii_lowercase();
        let is_label = |label: &str| {
            (1..=63).contains(&label.len())
                && label.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-')
                && !label.starts_with('-')
                && !label.ends_with('-')
        };
        // The 255-octet limit of RFC 1035 leaves 253 characters in text form.
        if name.len() <= 253 && name.split('.').all(is_label) {
            Ok(Self(name))
        } else {
            Err(NotADomainName(text))
        }
    }
}

impl fmt::Display for DomainName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for DomainName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.0, f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Settings;

    #[test]
    fn domain_names_follow_rfc_1035() {
        for (text, name) in
            [("tickets.example.com", "tickets.example.com"), ("Tickets.Example.", "tickets.example")]
        {
            assert_eq!(DomainName::try_from(text.to_owned()).unwrap().as_str(), name);
        }
        let long = ["a"; 128].join(".");
        for text in ["", ".", "a..b", "-a.b", "a-.b", "a_b.c", "é.com", "a b", &"x".repeat(64), &long] {
            assert!(DomainName::try_from(text.to_owned()).is_err(), "{text:?} should be rejected");
        }
    }

    #[test]
    fn domain_contains_its_subdomains() {
        let domain = DomainName::try_from("example.com".to_owned()).unwrap();
        for (host, expected) in [
            ("example.com", true),
            ("a.b.EXAMPLE.com", true),
            ("anexample.com", false),
            ("com", false),
            ("", false),
        ] {
            assert_eq!(domain.contains_host(host), expected, "{host}");
        }
        let parse = |url: &str| {
            let text = format!("http.public_url = {url:?}\ncluster.accounts.cookie_domain = \"example.com\"");
            Settings::parse(&text, "x.toml")
        };
        assert!(parse("https://ny.example.com:8443").is_ok());
        assert_eq!(parse("https://ny.example.org").unwrap_err().key, "cluster.accounts.cookie_domain");
    }

    #[test]
    fn errors_report_their_position() {
        let cases = [
            (
                "[dns]\nzone = \"tickets\"\nttl = \"1500ms\"",
                "x.toml:3:7: dns.ttl: must be whole seconds from 1s to 24h",
            ),
            ("[dns]\nanswers_max = 0", "x.toml:2:15: dns.answers_max: must be from 1 to 16"),
            (
                "[dns]\nzone = \"http://a\"",
                "x.toml:2:8: dns.zone: \"http://a\" is not a domain name; write letters, digits, hyphens and dots, \
                 such as tickets.example.com",
            ),
        ];
        for (text, expected) in cases {
            assert_eq!(Settings::parse(text, "x.toml").unwrap_err().to_string(), expected, "for {text:?}");
        }
    }
}
