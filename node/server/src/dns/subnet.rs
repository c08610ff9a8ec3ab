//! EDNS client subnet (RFC 7871): the client's IP prefix, as forwarded by a resolver.

use std::net::IpAddr;

use hickory_server::proto::op::Edns;
use hickory_server::proto::rr::rdata::opt::{ClientSubnet, EdnsCode, EdnsOption};
use marquee_cluster::geo::IpPrefix;

/// A query's client subnet option.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct SubnetOption {
    address: IpAddr,
    source_bits: u8,
}

/// Error for an option that RFC 7871 forbids.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct InvalidSubnetOption;

impl SubnetOption {
    /// Reads the query's client subnet option, if it has one.
    ///
    /// # Errors
    /// [`InvalidSubnetOption`] if there are several, or if the option has a scope or bits beyond its source prefix (RFC
    /// 7871, 7.1.2 and 7.2.1).
    pub(super) fn from_edns(edns: &Edns) -> Result<Option<Self>, InvalidSubnetOption> {
        let options = edns.options().get_all(EdnsCode::Subnet);
        let option = match options[..] {
            [] => return Ok(None),
            [EdnsOption::Subnet(option)] => option,
            [..] => return Err(InvalidSubnetOption),
        };
        let address = option.addr();
        let source_bits = option.source_prefix();
        let beyond = match address {
            IpAddr::V4(address) => {
                source_bits > 32 || u32::from(address).checked_shl(source_bits.into()).unwrap_or(0) != 0
            }
            IpAddr::V6(address) => {
                source_bits > 128 || u128::from(address).checked_shl(source_bits.into()).unwrap_or(0) != 0
            }
        };
        if beyond || option.scope_prefix() != 0 {
            Err(InvalidSubnetOption)
        } else {
            Ok(Some(Self { address, source_bits }))
        }
    }

    /// Returns the client's prefix, or `None` if the client opted out with a zero-length prefix.
    pub(super) fn client_prefix(self) -> Option<IpPrefix> {
        (self.source_bits > 0).then(|| IpPrefix::from_prefix(self.address, self.source_bits))
    }

    /// Builds the response's option. Its scope is the prefix length that the response depends on, or 0 if it
    /// is the same for all clients.
    pub(super) fn to_response_option(self, scope_bits: u8) -> EdnsOption {
        EdnsOption::Subnet(ClientSubnet::new(self.address, self.source_bits, scope_bits))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_option(
        address: &str,
        source: u8,
        scope: u8,
    ) -> Result<Option<SubnetOption>, InvalidSubnetOption> {
        let mut edns = Edns::new();
        let option = ClientSubnet::new(address.parse().unwrap(), source, scope);
        edns.options_mut().insert(EdnsOption::Subnet(option));
        SubnetOption::from_edns(&edns)
    }

    #[test]
    fn bits_beyond_the_prefix_and_nonzero_scope_are_rejected() {
        assert_eq!(SubnetOption::from_edns(&Edns::new()), Ok(None));
        for (address, source) in
            [("10.1.0.0", 16), ("10.1.2.3", 32), ("0.0.0.0", 0), ("2001:db8::", 32), ("::1", 128)]
        {
            let subnet = parse_option(address, source, 0).unwrap().unwrap();
            assert_eq!(
                subnet.client_prefix(),
                (source > 0).then(|| IpPrefix::from_prefix(address.parse().unwrap(), source))
            );
        }
        for (address, source, scope) in [
            ("10.1.0.1", 16, 0),
            ("10.1.0.0", 15, 0),
            ("0.0.0.1", 0, 0),
            ("10.1.0.0", 16, 16),
            ("::1", 127, 0),
            ("10.0.0.0", 33, 0),
        ] {
            assert_eq!(
                parse_option(address, source, scope),
                Err(InvalidSubnetOption),
                "{address}/{source}/{scope}"
            );
        }
    }
}
