//! Restricts outgoing requests to public IP addresses, to prevent server-side request forgery (SSRF).

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::vec::IntoIter;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use http::Uri;
use hyper_util::client::legacy::connect::dns::Name;
use tower::util::{ServiceFn, service_fn};

/// The destinations that outgoing requests may reach.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DestinationPolicy {
    /// Only public IP addresses, over `https`.
    Public,
    /// Any host, also over plain `http`.
    Any,
}

/// The reason a URL is not an allowed destination.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ForbiddenUrl {
    /// It is not an HTTP URL with a host.
    #[error("must be an address such as https://example.com/webhooks")]
    NoUrl,
    /// It uses plain `http`.
    #[error("must begin with https://")]
    Plain,
    /// It contains a user name or password, which would appear in logs.
    #[error("must not have a name or a password in it")]
    Credentials,
    /// It points to a private network or to the node itself.
    #[error("must be a public address, not one of a private network")]
    Private,
}

/// Checks that `url` is an allowed destination, as far as possible without a DNS lookup.
///
/// # Errors
/// The reason the URL is not allowed.
pub fn check_url(url: &str, reach: DestinationPolicy) -> Result<Uri, ForbiddenUrl> {
    let uri: Uri = url.parse().map_err(|_garbage| ForbiddenUrl::NoUrl)?;
    let host = uri.host().filter(|host| !host.is_empty()).ok_or(ForbiddenUrl::NoUrl)?;
    if uri.authority().is_some_and(|authority| authority.as_str().contains('@')) {
        return Err(ForbiddenUrl::Credentials);
    }
    match (uri.scheme_str(), reach) {
        (Some("https"), _) | (Some("http"), DestinationPolicy::Any) => {}
        (Some("http"), DestinationPolicy::Public) => return Err(ForbiddenUrl::Plain),
        _others => return Err(ForbiddenUrl::NoUrl),
    }
    // The HTTP client bypasses the resolver for IP literals, so check them here.
    let literal = host.trim_start_matches('[').trim_end_matches(']').parse::<IpAddr>();
    let is_local = host.trim_end_matches('.').rsplit('.').next().is_some_and(|last| last == "localhost");
    if reach == DestinationPolicy::Public && (is_local || literal.is_ok_and(|address| !is_public_ip(address)))
    {
        return Err(ForbiddenUrl::Private);
    }
    Ok(uri)
}

/// Special-purpose IPv4 ranges from the IANA registry, as network address and prefix length.
const RESERVED_V4_RANGES: [(Ipv4Addr, u32); 15] = [
    // "This network", private networks, carrier-grade NAT, loopback and link-local.
    (Ipv4Addr::new(0, 0, 0, 0), 8),
    (Ipv4Addr::new(10, 0, 0, 0), 8),
    (Ipv4Addr::new(100, 64, 0, 0), 10),
    (Ipv4Addr::new(127, 0, 0, 0), 8),
    (Ipv4Addr::new(169, 254, 0, 0), 16),
    (Ipv4Addr::new(172, 16, 0, 0), 12),
    (Ipv4Addr::new(192, 168, 0, 0), 16),
    // Protocol assignments, documentation, former 6to4 relays and benchmarking.
    (Ipv4Addr::new(192, 0, 0, 0), 24),
    (Ipv4Addr::new(192, 0, 2, 0), 24),
    (Ipv4Addr::new(192, 88, 99, 0), 24),
    (Ipv4Addr::new(198, 18, 0, 0), 15),
    (Ipv4Addr::new(198, 51, 100, 0), 24),
    (Ipv4Addr::new(203, 0, 113, 0), 24),
    // Multicast, and the reserved range including broadcast.
    (Ipv4Addr::new(224, 0, 0, 0), 4),
    (Ipv4Addr::new(240, 0, 0, 0), 4),
];

/// Special-purpose ranges within IPv6 global unicast: protocol assignments (including Teredo), documentation,
/// and 6to4, which embeds IPv4 addresses.
const RESERVED_V6_RANGES: [(Ipv6Addr, u32); 4] = [
    (Ipv6Addr::new(0x2001, 0, 0, 0, 0, 0, 0, 0), 23),
    (Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, 0), 32),
    (Ipv6Addr::new(0x2002, 0, 0, 0, 0, 0, 0, 0), 16),
    (Ipv6Addr::new(0x3fff, 0, 0, 0, 0, 0, 0, 0), 20),
];
/// The IPv6 global unicast range.
const GLOBAL_UNICAST_V6: (Ipv6Addr, u32) = (Ipv6Addr::new(0x2000, 0, 0, 0, 0, 0, 0, 0), 3);
/// The NAT64 prefix, through which IPv6-only networks reach the IPv4 address in the last 32 bits.
const NAT64_PREFIX: (Ipv6Addr, u32) = (Ipv6Addr::new(0x64, 0xff9b, 0, 0, 0, 0, 0, 0), 96);

/// Returns whether an IP address is publicly routable.
#[must_use]
pub(crate) fn is_public_ip(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => {
            let bits = u32::from(address);
            !RESERVED_V4_RANGES.iter().any(|(first, shared)| (bits ^ u32::from(*first)) >> (32 - shared) == 0)
        }
        IpAddr::V6(address) => {
            let bits = u128::from(address);
            let is_in =
                |(first, shared): &(Ipv6Addr, u32)| (bits ^ u128::from(*first)) >> (128 - shared) == 0;
            if is_in(&NAT64_PREFIX) {
                let [.., a, b, c, d] = address.octets();
                return is_public_ip(Ipv4Addr::new(a, b, c, d).into());
            }
            is_in(&GLOBAL_UNICAST_V6) && !RESERVED_V6_RANGES.iter().any(is_in)
        }
    }
}

/// The future of a DNS lookup.
type LookupFuture = BoxFuture<'static, io::Result<IntoIter<SocketAddr>>>;

/// A DNS resolver that enforces a [`DestinationPolicy`].
pub(crate) type FilteringResolver = ServiceFn<fn(Name) -> LookupFuture>;

pub(crate) fn filtering_resolver(reach: DestinationPolicy) -> FilteringResolver {
    let look_up: fn(Name) -> LookupFuture = match reach {
        DestinationPolicy::Public => |name| resolve_host(name, DestinationPolicy::Public).boxed(),
        DestinationPolicy::Any => |name| resolve_host(name, DestinationPolicy::Any).boxed(),
    };
    service_fn(look_up)
}

async fn resolve_host(name: Name, reach: DestinationPolicy) -> io::Result<IntoIter<SocketAddr>> {
    let found: Vec<SocketAddr> = tokio::net::lookup_host((name.as_str(), 0)).await?.collect();
    check_addresses(found, reach)
}

/// Returns the IP addresses if all of them are allowed. A mix of public and private addresses suggests an
/// attack and is rejected.
fn check_addresses(found: Vec<SocketAddr>, reach: DestinationPolicy) -> io::Result<IntoIter<SocketAddr>> {
    if reach == DestinationPolicy::Public && found.iter().any(|address| !is_public_ip(address.ip())) {
        return Err(io::Error::new(io::ErrorKind::PermissionDenied, ForbiddenUrl::Private));
    }
    Ok(found.into_iter())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_private_or_special_address_is_public() {
        for private in [
            "0.0.0.0",
            "10.0.0.1",
            "10.255.255.255",
            "100.64.0.1",
            "100.127.255.255",
            "127.0.0.1",
            "127.255.255.254",
            "169.254.169.254",
            "172.16.0.1",
            "172.31.255.255",
            "192.0.0.1",
            "192.0.2.1",
            "192.88.99.1",
            "192.168.1.1",
            "198.18.0.1",
            "198.19.255.255",
            "198.51.100.1",
            "203.0.113.1",
            "224.0.0.1",
            "239.255.255.255",
            "240.0.0.1",
            "255.255.255.255",
            "::",
            "::1",
            "::7f00:1",
            "::ffff:127.0.0.1",
            "::ffff:8.8.8.8",
            "64:ff9b::10.0.0.1",
            "64:ff9b::7f00:1",
            "64:ff9b:1::1",
            "100::1",
            "2001::1",
            "2001:db8::1",
            "2002:7f00:1::1",
            "3fff::1",
            "5f00::1",
            "fc00::1",
            "fd12:3456::1",
            "fe80::1",
            "fec0::1",
            "ff02::1",
        ] {
            assert!(!is_public_ip(private.parse().unwrap()), "{private}");
        }
    }

    #[test]
    fn addresses_next_to_special_ranges_are_public() {
        for public in [
            "1.1.1.1",
            "9.255.255.255",
            "11.0.0.0",
            "100.63.255.255",
            "100.128.0.0",
            "172.15.255.255",
            "172.32.0.0",
            "192.0.1.1",
            "192.167.255.255",
            "198.17.255.255",
            "198.20.0.0",
            "223.255.255.255",
            "64:ff9b::8.8.8.8",
            "2001:200::1",
            "2001:4860:4860::8888",
            "2003::1",
            "2a00:1450::1",
        ] {
            assert!(is_public_ip(public.parse().unwrap()), "{public}");
        }
    }

    #[test]
    fn invalid_or_private_url_is_rejected_without_lookup() {
        let public = |url: &str| check_url(url, DestinationPolicy::Public).err();
        for url in ["https://example.com", "https://example.com:8443/a?b=c", "https://[2a00:1450::1]/x"] {
            assert_eq!(public(url), None, "{url}");
        }
        for (url, why) in [
            ("", ForbiddenUrl::NoUrl),
            ("example.com", ForbiddenUrl::NoUrl),
            ("/path", ForbiddenUrl::NoUrl),
            ("ftp://example.com", ForbiddenUrl::NoUrl),
            ("https://", ForbiddenUrl::NoUrl),
            ("https://exa mple.com", ForbiddenUrl::NoUrl),
            ("http://example.com", ForbiddenUrl::Plain),
            ("https://ann:secret@example.com", ForbiddenUrl::Credentials),
            ("https://127.0.0.1/", ForbiddenUrl::Private),
            ("https://[::1]:443/", ForbiddenUrl::Private),
            ("https://[::ffff:10.0.0.1]/", ForbiddenUrl::Private),
            ("https://169.254.169.254/latest", ForbiddenUrl::Private),
            ("https://localhost/", ForbiddenUrl::Private),
            ("https://a.localhost./", ForbiddenUrl::Private),
        ] {
            assert_eq!(public(url), Some(why), "{url}");
        }
        assert!(check_url("http://127.0.0.1:8080/", DestinationPolicy::Any).is_ok());
        assert_eq!(check_url("ftp://127.0.0.1/", DestinationPolicy::Any), Err(ForbiddenUrl::NoUrl));
    }

    #[tokio::test]
    async fn loopback_aliases_are_rejected_on_lookup() {
        for host in ["localhost", "2130706433", "127.1"] {
            let refused = resolve_host(host.parse().unwrap(), DestinationPolicy::Public).await.map(drop);
            assert_eq!(refused.map_err(|error| error.kind()), Err(io::ErrorKind::PermissionDenied), "{host}");
            assert!(resolve_host(host.parse().unwrap(), DestinationPolicy::Any).await.is_ok());
        }
    }

    #[test]
    fn host_with_any_private_address_is_rejected() {
        let found = |addresses: &[&str]| -> Vec<SocketAddr> {
            addresses.iter().map(|address| SocketAddr::new(address.parse().unwrap(), 0)).collect()
        };
        assert_eq!(
            check_addresses(found(&["1.1.1.1", "2a00:1450::1"]), DestinationPolicy::Public).unwrap().count(),
            2
        );
        let mixed = found(&["1.1.1.1", "192.168.0.1"]);
        assert!(check_addresses(mixed.clone(), DestinationPolicy::Public).is_err());
        assert_eq!(check_addresses(mixed, DestinationPolicy::Any).unwrap().count(), 2);
    }
}
