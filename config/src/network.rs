//! Settings for traffic between nodes.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use serde::Deserialize;

use crate::error::{ValidationRule, rule};
use crate::{ListenAddress, RegionName};

/// Settings for traffic between nodes. Without this section the node runs standalone: it opens no cluster
/// port, and all other features still work.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct NodeNetwork {
    /// Listen address of the cluster port (QUIC over UDP). Port 0 lets the operating system choose. Default:
    /// `0.0.0.0:7400`.
    pub listen: ListenAddress,
    /// The IP address and port that other nodes connect to. Set it behind a NAT, or when listening on all
    /// interfaces of a machine that has several. Default: the listen address or, if that is a wildcard, the
    /// local IP address used to reach peers.
    pub advertise: Option<ListenAddress>,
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
    pub(crate) fn validation_rules(&self) -> Vec<ValidationRule> {
        let reachable = |address: ListenAddress| {
            let address = address.socket_addr();
            !address.ip().is_unspecified() && address.port() != 0
        };
        let mut rules = vec![rule(
            "network.advertise",
            self.advertise.is_none_or(reachable),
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
