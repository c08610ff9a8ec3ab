//! HTTP listener and proxy settings.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::str::FromStr;

use ipnet::IpNet;
use serde::{Deserialize, Deserializer, de};

use crate::DomainName;
use crate::error::{ValidationRule, rule};

/// HTTP listener and proxy settings.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Http {
    /// Listen address for the web pages and the API. Port 0 lets the operating system choose. Default:
    /// `127.0.0.1:8080`.
    pub listen: ListenAddress,
    /// Certificate and key, if the node terminates TLS itself. This also enables HTTP/2.
    pub tls: Option<Tls>,
    /// Obtains and renews the certificate automatically, as an alternative to `tls`.
    pub acme: Option<Acme>,
    /// The node's public URL, used in links and tickets. Default: the listen address.
    pub public_url: Option<PublicUrl>,
    /// The node's public IP addresses, returned by the built-in DNS server (see `dns`). Default: the listen
    /// address, unless it is a wildcard.
    pub public_addresses: Vec<IpAddr>,
    /// Proxies whose `X-Forwarded-For` header is trusted. The header is ignored from all other clients.
    pub trusted_proxies: Vec<Network>,
    /// Listen address for `/metrics`, `/healthz` and `/readyz`. It has no authentication, so do not expose it
    /// publicly. Default: unset, which disables this listener.
    pub monitor: Option<ListenAddress>,
    /// Whether to serve `/styleguide`, a catalog of page components for developers. Default: off.
    pub style_guide: bool,
    /// The load balancers whose connections must start with a PROXY protocol header.
    pub proxy_protocol_from: Vec<Network>,
}

/// A certificate chain and its private key, both in PEM format.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Tls {
    /// Path of the certificate, followed by its intermediates.
    pub cert: PathBuf,
    /// Path of the private key.
    pub key: PathBuf,
}

/// Settings for obtaining the HTTPS certificate through ACME (RFC 8555). The certificate covers the host of
/// `http.public_url`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Acme {
    /// Directory URL of the ACME server. Default: that of Let's Encrypt.
    pub directory: String,
    /// Contact e-mail address, sent when the account is created. Default: none.
    pub email: Option<String>,
    /// Further domain names for the certificate. Default: none.
    pub extra_domains: Vec<DomainName>,
}

impl Default for Acme {
    fn default() -> Self {
        Self {
            directory: "https://acme-v02.api.letsencrypt.org/directory".to_owned(),
            email: None,
            extra_domains: Vec::new(),
        }
    }
}

impl Acme {
    fn has_valid_directory(&self) -> bool {
        let Some(rest) = self.directory.strip_prefix("https://") else { return false };
        let (authority, path) = rest.split_once('/').unwrap_or((rest, ""));
        is_host_and_port(authority)
            && path.bytes().all(|b| b.is_ascii_alphanumeric() || b"/-._~%?=&:".contains(&b))
    }
}

impl Http {
    pub(crate) fn validation_rules(&self) -> [ValidationRule; 6] {
        let acme = self.acme.as_ref();
        let has_domain = self.public_url.as_ref().is_some_and(|url| {
            url.is_https()
                && url.host().parse::<Ipv4Addr>().is_err()
                && DomainName::try_from(url.host().to_owned()).is_ok()
        });
        let insecure = self.tls.is_some() && self.public_url.as_ref().is_some_and(|url| !url.is_https());
        let pointless = |address: &IpAddr| address.is_unspecified() || address.is_multicast();
        [
            rule("http.public_url", !insecure, "must begin with https:// when http.tls is set"),
            rule(
                "http.public_addresses",
                !self.public_addresses.iter().any(pointless),
                "must be IP addresses that customers can reach",
            ),
            rule("http.acme", acme.is_none() || self.tls.is_none(), "cannot be combined with http.tls"),
            rule(
                "http.public_url",
                acme.is_none() || has_domain,
                "must be https:// and a domain name when http.acme is set",
            ),
            rule(
                "http.acme.directory",
                acme.is_none_or(Acme::has_valid_directory),
                "must be an https:// URL",
            ),
            rule(
                "http.acme.email",
                acme.and_then(|acme| acme.email.as_ref()).is_none_or(|email| email.contains('@')),
                "must be an e-mail address",
            ),
        ]
    }

    /// Returns whether the listener itself uses TLS, with a certificate from files or from ACME.
    #[must_use]
    pub const fn terminates_tls(&self) -> bool {
        self.tls.is_some() || self.acme.is_some()
    }

    /// Returns whether customers connect over HTTPS, in which case cookies can be marked `Secure`.
    #[must_use]
    pub fn is_https(&self) -> bool {
        self.terminates_tls() || self.public_url.as_ref().is_some_and(PublicUrl::is_https)
    }
}

/// An IP address and a port. `localhost:8080` and `8080` both mean `127.0.0.1:8080`, so a port is only
/// exposed to the network explicitly.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ListenAddress(SocketAddr);

/// Error returned when a string is not a valid listen address.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not an address; write an IP address and a port, such as 0.0.0.0:8080")]
pub struct NotAListenAddress(String);

impl ListenAddress {
    /// Returns the socket address.
    #[must_use]
    pub fn socket_addr(self) -> SocketAddr {
        self.0
    }
}

impl Default for ListenAddress {
    fn default() -> Self {
        Self(SocketAddr::from((Ipv4Addr::LOCALHOST, 8080)))
    }
}

impl From<SocketAddr> for ListenAddress {
    fn from(address: SocketAddr) -> Self {
        Self(address)
    }
}

impl FromStr for ListenAddress {
    type Err = NotAListenAddress;

    fn from_str(text: &str) -> Result<Self, NotAListenAddress> {
        let address = text.trim().to_ascii_lowercase();
        let address =
            address.strip_prefix("http://").map_or(address.as_str(), |rest| rest.trim_end_matches('/'));
        let port = address.strip_prefix("localhost:").unwrap_or(address).parse::<u16>();
        let address = port
            .map(|port| SocketAddr::from((Ipv4Addr::LOCALHOST, port)))
            .or_else(|_no_port| address.parse());
        address.map(Self).map_err(|_parse| NotAListenAddress(text.to_owned()))
    }
}

impl<'de> Deserialize<'de> for ListenAddress {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct TextOrPort;
        impl de::Visitor<'_> for TextOrPort {
            type Value = ListenAddress;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an IP address and a port, such as \"0.0.0.0:8080\"")
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<ListenAddress, E> {
                text.parse().map_err(E::custom)
            }

            fn visit_i64<E: de::Error>(self, port: i64) -> Result<ListenAddress, E> {
                self.visit_str(&port.to_string())
            }
        }
        deserializer.deserialize_any(TextOrPort)
    }
}

impl TryFrom<String> for ListenAddress {
    type Error = NotAListenAddress;

    fn try_from(text: String) -> Result<Self, NotAListenAddress> {
        text.parse()
    }
}

impl fmt::Display for ListenAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, f)
    }
}

/// A public base URL: scheme, host and optional port, without a path.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub struct PublicUrl(String);

/// Error returned when a string is not a valid public URL.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "{0:?} is not a public URL; write http:// or https:// and a host, such as \
     https://tickets.example.com"
)]
pub struct NotAPublicUrl(String);

impl PublicUrl {
    /// Returns the URL without a trailing slash, so that a path can be appended.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the host, without scheme and port.
    #[must_use]
    pub fn host(&self) -> &str {
        let authority = self.0.split_once("://").map_or(self.0.as_str(), |(_scheme, rest)| rest);
        match authority.rsplit_once(':') {
            Some((host, port)) if !port.ends_with(']') => host,
            Some(_) | None => authority,
        }
    }

    /// Returns whether the scheme is `https`.
    #[must_use]
    pub fn is_https(&self) -> bool {
        self.0.starts_with("https://")
    }
}

impl TryFrom<String> for PublicUrl {
    type Error = NotAPublicUrl;

    fn try_from(text: String) -> Result<Self, NotAPublicUrl> {
        let authority = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"));
        match authority.map(|rest| rest.strip_suffix('/').unwrap_or(rest)) {
            Some(host) if is_host_and_port(host) => {
                Ok(Self(text.strip_suffix('/').map_or_else(|| text.clone(), str::to_owned)))
            }
            Some(_) | None => Err(NotAPublicUrl(text)),
        }
    }
}

impl fmt::Display for PublicUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Returns whether `text` is a host with an optional port, and no user, path, query or fragment.
pub(crate) fn is_host_and_port(text: &str) -> bool {
    let (host, port) = match text.rsplit_once(':') {
        // Colons inside brackets belong to an IPv6 address.
        Some((host, port)) if !port.ends_with(']') => (host, Some(port)),
        Some(_) | None => (text, None),
    };
    let host_is_fine = match host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
        Some(v6) => v6.parse::<std::net::Ipv6Addr>().is_ok(),
        None => {
            !host.is_empty()
                && host.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'.' || b == b'-')
                && !host.starts_with(['.', '-'])
        }
    };
    host_is_fine && port.is_none_or(|port| port.parse::<u16>().is_ok_and(|port| port != 0))
}

/// An IP address range (`10.0.0.0/8`, `::1/128`) or a single IP address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub struct Network(IpNet);

/// Error returned when a string is not a valid IP address range.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a network; write an address and a prefix length, such as 10.0.0.0/8")]
pub struct NotANetwork(String);

impl Network {
    /// Returns an IP address in the range. The bits after the prefix are not significant.
    #[must_use]
    pub fn address(self) -> IpAddr {
        self.0.addr()
    }

    /// Returns the prefix length in bits. A longer prefix means a narrower range.
    #[must_use]
    pub fn prefix_bits(self) -> u8 {
        self.0.prefix_len()
    }

    /// Returns whether `other` is the same range, ignoring the bits after the prefix.
    pub(crate) fn is_same_range(self, other: Self) -> bool {
        self.0.trunc() == other.0.trunc()
    }

    /// Returns whether `address` is in the range. An IPv4-mapped IPv6 address is treated as IPv4.
    #[must_use]
    pub fn contains(&self, address: IpAddr) -> bool {
        self.0.contains(&address.to_canonical())
    }
}

impl FromStr for Network {
    type Err = NotANetwork;

    fn from_str(text: &str) -> Result<Self, NotANetwork> {
        let network = text.parse().or_else(|_no_range| text.parse().map(|address: IpAddr| address.into()));
        network.map(Self).map_err(|_neither| NotANetwork(text.to_owned()))
    }
}

impl TryFrom<String> for Network {
    type Error = NotANetwork;

    fn try_from(text: String) -> Result<Self, NotANetwork> {
        text.parse()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bare_port_listens_on_loopback() {
        let read = |value: &str| {
            let settings = crate::Settings::parse(&format!("http.listen = {value}"), "x.toml");
            settings.map(|settings| settings.http.listen.to_string()).ok()
        };
        for value in ["9000", "'9000'", "'Localhost:9000 '", "'http://127.0.0.1:9000/'"] {
            assert_eq!(read(value).as_deref(), Some("127.0.0.1:9000"), "{value}");
        }
        assert_eq!(read("'[::1]:9000'").as_deref(), Some("[::1]:9000"));
        for value in ["70000", "-1", "':9000'", "'example.com:9000'", "'https://localhost:9000'"] {
            assert_eq!(read(value), None, "{value}");
        }
    }

    #[test]
    fn a_public_url_is_scheme_and_host_only() {
        for (text, expected) in [
            ("https://tickets.example.com", "https://tickets.example.com"),
            ("https://tickets.example.com/", "https://tickets.example.com"),
            ("http://localhost:8080", "http://localhost:8080"),
            ("http://[::1]:8080", "http://[::1]:8080"),
            ("http://[::1]", "http://[::1]"),
        ] {
            assert_eq!(PublicUrl::try_from(text.to_owned()).unwrap().as_str(), expected);
        }
        for text in [
            "",
            "tickets.example.com",
            "ftp://a",
            "https://",
            "https://a/b",
            "https://a?b",
            "https://u@a",
            "https://a:0",
            "http://a//",
        ] {
            assert!(PublicUrl::try_from(text.to_owned()).is_err(), "{text:?} should be rejected");
        }
    }

    #[test]
    fn a_network_contains_its_addresses() {
        let contains = |network: &str, address: &str| {
            network.parse::<Network>().unwrap().contains(address.parse().unwrap())
        };
        assert!(contains("10.0.0.0/8", "10.255.1.2"));
        assert!(contains("10.0.0.0/8", "::ffff:10.1.1.1"));
        assert!(!contains("10.0.0.0/8", "11.0.0.1"));
        assert!(contains("0.0.0.0/0", "203.0.113.9"));
        assert!(!contains("0.0.0.0/0", "2001:db8::1"));
        assert!(contains("127.0.0.1", "127.0.0.1"));
        assert!(!contains("127.0.0.1", "127.0.0.2"));
        assert!(contains("2001:db8::/32", "2001:db8:5::1"));
        assert!(!contains("2001:db8::/32", "2001:db9::1"));
    }

    #[test]
    fn acme_requires_a_domain_name_an_https_directory_and_no_certificate_files() {
        let invalid_key = |url: &str, more: &str| {
            let text = format!("[http]\npublic_url = {url:?}\n{more}");
            crate::Settings::parse(&text, "x").err().map(|error| error.key)
        };
        assert_eq!(invalid_key("https://a.example", "acme = {}"), None);
        for (url, more, key) in [
            ("http://a.example", "acme = {}", "http.public_url"),
            ("https://203.0.113.7", "acme = {}", "http.public_url"),
            ("https://[::1]", "acme = {}", "http.public_url"),
            ("https://a.example", "acme = {}\ntls = { cert = 'c', key = 'k' }", "http.acme"),
            ("https://a.example", "acme.directory = 'http://ca.example/dir'", "http.acme.directory"),
            ("https://a.example", "acme.directory = 'https://ca.example/a b'", "http.acme.directory"),
            ("https://a.example", "acme.email = 'ops'", "http.acme.email"),
        ] {
            assert_eq!(invalid_key(url, more).as_deref(), Some(key), "{url} {more}");
        }
    }

    #[test]
    fn tls_requires_an_https_public_url() {
        let text = "[http]\ntls = { cert = \"c\", key = \"k\" }\npublic_url = \"http://a\"";
        let found = crate::Settings::parse(text, "x").unwrap_err();
        assert_eq!((found.line, found.key.as_str()), (3, "http.public_url"));
    }
}
