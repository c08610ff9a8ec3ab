//! Settings for traffic between nodes.

use std::collections::BTreeMap;
use std::fmt;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use serde::Deserialize;

use crate::error::{ValidationRule, rule};
use crate::{DomainName, ListenAddress, RegionName};

/// Settings for traffic between nodes. Without this section the node runs standalone: it opens no cluster
/// port, and all other features still work.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct NodeNetwork {
    /// Listen address of the cluster port (QUIC over UDP). Port 0 lets the operating system choose. Default:
    /// `0.0.0.0:7400`.
    pub listen: ListenAddress,
    /// The IP address or host name, and the port, that other nodes connect to. Set it behind a NAT, or when listening on all
    /// interfaces of a machine that has several. Default: the listen address or, if that is a wildcard, the
    /// local IP address used to reach peers.
    pub advertise: Option<Advertised>,
    /// Artificial delay for packets sent to each region, to simulate a WAN on one machine. Not for
    /// production. Default: none.
    #[serde(deserialize_with = "crate::duration::by_name")]
    pub delay: BTreeMap<RegionName, Duration>,
}

impl Default for NodeNetwork {
    fn default() -> Self {
        Self {
            listen: ListenAddress::from(SocketAddr::from((Ipv4Addr::UNSPECIFIED, 7400))),
            advertise: None,
            delay: BTreeMap::new(),
        }
    }
}

impl NodeNetwork {
    /// Returns `advertise` if it is an IP address and port.
    #[must_use]
    pub const fn advertised_address(&self) -> Option<ListenAddress> {
        if let Some(Advertised::Address(address)) = &self.advertise { Some(*address) } else { None }
    }

    /// Returns `advertise` if it is a host name and port.
    #[must_use]
    pub const fn advertised_name(&self) -> Option<&PeerName> {
        if let Some(Advertised::Name(name)) = &self.advertise { Some(name) } else { None }
    }

    pub(crate) fn validation_rules(&self) -> Vec<ValidationRule> {
        let reachable = |address: ListenAddress| {
            let address = address.socket_addr();
            !address.ip().is_unspecified() && address.port() != 0
        };
        let mut rules = vec![rule(
            "network.advertise",
            self.advertised_address().is_none_or(reachable),
            "must be an IP address and a port that other nodes can reach, such as 203.0.113.7:7400",
        )];
        rules.extend(self.delay.iter().map(|(region, delay)| {
            rule(
                format!("network.delay.{region}"),
                *delay <= Duration::from_secs(2),
                "must be from 0ms to 2s",
            )
        }));
        rules
    }
}

/// The value of `network.advertise`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub enum Advertised {
    /// An IP address, or `localhost`, with a port.
    Address(ListenAddress),
    /// Peers resolve this name again while the node is unreachable.
    Name(PeerName),
}

impl TryFrom<String> for Advertised {
    type Error = NotAPeerName;

    fn try_from(text: String) -> Result<Self, NotAPeerName> {
        text.parse().map(Self::Address).or_else(|_no_address| PeerName::try_from(text).map(Self::Name))
    }
}

/// A host name and port at which other nodes reach a node, such as `london-1.example.com:7400`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub struct PeerName(String);

/// Error returned when a string is not a host name with a port.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a host and a port, such as london-1.example.com:7400 or 203.0.113.7:7400")]
pub struct NotAPeerName(String);

impl TryFrom<String> for PeerName {
    type Error = NotAPeerName;

    fn try_from(text: String) -> Result<Self, NotAPeerName> {
        let is_valid = text.split_once(':').is_some_and(|(host, port)| {
            // Container names may have underscores. A host without letters is a mistyped IP address.
            DomainName::try_from(host.replace('_', "a")).is_ok()
                && host.bytes().any(|byte| byte.is_ascii_alphabetic())
                && port.len() <= 5
                && port.parse::<u16>().is_ok_and(|port| port != 0)
        });
        if is_valid { Ok(Self(text)) } else { Err(NotAPeerName(text)) }
    }
}

impl fmt::Display for PeerName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use crate::Settings;

    #[test]
    fn empty_network_section_enables_the_cluster_port() {
        assert_eq!(Settings::parse("", "x").unwrap().network, None);
        let network = Settings::parse("[network]", "x").unwrap().network.unwrap();
        assert_eq!(network.listen.to_string(), "0.0.0.0:7400");
    }

    #[test]
    fn advertise_takes_a_host_name_or_an_ip_address() {
        let parse = |value: &str| Settings::parse(&format!("[network]\nadvertise = {value:?}"), "x");
        for (value, is_name) in [
            ("a.example.com.:7400", true),
            ("node_1:1", true),
            ("[::1]:7400", false),
            ("localhost:7400", false),
        ] {
            let network = parse(value).unwrap().network.unwrap();
            assert_eq!(network.advertised_address().is_none(), is_name, "{value}");
            assert_eq!(
                network.advertised_name().map(ToString::to_string).as_deref(),
                is_name.then_some(value)
            );
        }
        for invalid in ["", "node", "node:0", "node:65536", "a b:7400", "10.0.0.256:7400", "udp://node:7400"]
        {
            let error = parse(invalid).unwrap_err();
            assert_eq!((error.key.as_str(), error.line), ("network.advertise", 2), "{invalid}");
        }
    }

    #[test]
    fn errors_report_their_position() {
        let cases = [
            (
                "[network]\nadvertise = \"0.0.0.0:7400\"",
                "x.toml:2:13: network.advertise: must be an IP address and a port that other nodes can \
                 reach, such as 203.0.113.7:7400",
            ),
            (
                "[network.delay]\neu-west = \"40ms\"\nap-south = \"3s\"",
                "x.toml:3:12: network.delay.ap-south: must be from 0ms to 2s",
            ),
            (
                "[network]\ndelay = { eu-west = 40 }",
                "x.toml:2:21: network.delay.eu-west: invalid type: integer `40`, expected a duration: a whole number \
                 and a unit (ms, s, m, h, d), such as \"10m\"",
            ),
        ];
        for (text, expected) in cases {
            assert_eq!(Settings::parse(text, "x.toml").unwrap_err().to_string(), expected, "for {text:?}");
        }
    }
}
