//! Looks up DNS records, for checks of e-mail domains and sellers' host names.

use std::net::{IpAddr, SocketAddr};

use hickory_resolver::TokioResolver;
use hickory_resolver::config::{ConnectionConfig, NameServerConfig, ResolveHosts, ResolverConfig};
use hickory_resolver::net::runtime::TokioRuntimeProvider;
use hickory_resolver::proto::rr::{RData, RecordType};
use marquee_compile_once::compile_once;

/// A DNS client. It caches responses, so each check needs a new one.
pub struct DnsResolver(TokioResolver);

/// A failed lookup, which leaves open whether the records exist.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct LookupError(pub String);

impl DnsResolver {
    /// Uses `server`, or the system's resolver if that is `None`.
    ///
    /// # Errors
    /// If the system's DNS configuration cannot be read.
    pub fn new(server: Option<SocketAddr>) -> Result<Self, LookupError> {
        Self::build(server, ResolveHosts::Auto)
    }

    /// Like [`Self::new`], but ignores `/etc/hosts`, so that it gets the answers that other devices get.
    ///
    /// # Errors
    /// If the system's DNS configuration cannot be read.
    pub fn without_hosts_file(server: Option<SocketAddr>) -> Result<Self, LookupError> {
        Self::build(server, ResolveHosts::Never)
    }

    fn build(server: Option<SocketAddr>, hosts_file: ResolveHosts) -> Result<Self, LookupError> {
        let builder = server.map_or_else(TokioResolver::builder_tokio, |server| {
            let connections = [ConnectionConfig::udp(), ConnectionConfig::tcp()].map(|mut connection| {
                connection.port = server.port();
                connection
            });
            let server = NameServerConfig::new(server.ip(), true, connections.into());
            let config = ResolverConfig::from_name_servers(vec![server]);
            Ok(TokioResolver::builder_with_config(config, TokioRuntimeProvider::default()))
        });
        let resolver = builder.and_then(|mut builder| {
            builder.options_mut().use_hosts_file = hosts_file;
            builder.build()
        });
        resolver.map(Self).map_err(|error| LookupError(format!("cannot set up the DNS resolver: {error}")))
    }

    /// Returns a name's records of one type. Empty if there are none.
    #[compile_once]
    pub async fn look_up(&self, name: &str, kind: RecordType) -> Result<Vec<RData>, LookupError> {
        // The trailing dot prevents the local search domain from being appended.
        match self.0.lookup(format!("{name}."), kind).await {
            Ok(found) => Ok(found.answers().iter().map(|record| record.data.clone()).collect()),
            Err(error) if error.is_no_records_found() => Ok(Vec::new()),
            Err(error) => Err(LookupError(format!("DNS lookup of {name} failed: {error}"))),
        }
    }

    /// Returns a name's TXT records that start with the lowercase `prefix`, in any case.
    pub async fn txt_records(&self, name: &str, prefix: &str) -> Result<Vec<String>, LookupError> {
        let found = self.look_up(name, RecordType::TXT).await?;
        let texts = found.into_iter().filter_map(|data| {
            let RData::TXT(text) = data else { return None };
            Some(String::from_utf8_lossy(&text.txt_data.concat()).into_owned())
        });
        Ok(texts.filter(|text| text.to_ascii_lowercase().starts_with(prefix)).collect())
    }

    /// Returns the IPv4 and IPv6 addresses of `host`, which may itself be an IP address.
    pub async fn ip_addresses(&self, host: &str) -> Result<Vec<IpAddr>, LookupError> {
        if let Ok(ip) = host.parse::<IpAddr>() {
            return Ok(vec![ip]);
        }
        let mut records = self.look_up(host, RecordType::A).await?;
        records.extend(self.look_up(host, RecordType::AAAA).await?);
        Ok(records.iter().filter_map(RData::ip_addr).collect())
    }
}
