//! Locates the client of a DNS query, and determines for which other clients a resolver may cache the answer.

use std::net::IpAddr;
use std::sync::{Arc, PoisonError, RwLock};

use marquee_cluster::geo::{ClientLocation, Geography, IpPrefix, LocationSource};

use super::geoip::GeoIpDatabase;

/// Locates clients by the listed networks, and then by the database, which all clones share.
#[derive(Debug, Clone, Default)]
pub(crate) struct ClientLocator {
    /// The standard lock keeps the public [`Zone`](super::Zone) unwind-safe.
    database: Arc<RwLock<Option<GeoIpDatabase>>>,
}

pub(super) struct LocatedClient {
    pub(super) location: ClientLocation,
    /// The scope of RFC 7871: all of the resolver's clients that share this many bits get the same location.
    pub(super) scope_bits: u8,
}

impl ClientLocator {
    pub(super) fn set_database(&self, database: Option<GeoIpDatabase>) {
        *self.database.write().unwrap_or_else(PoisonError::into_inner) = database;
    }

    pub(super) fn locate(
        &self,
        geography: &Geography,
        subnet: Option<IpPrefix>,
        resolver: IpAddr,
    ) -> LocatedClient {
        let database = self.database.read().unwrap_or_else(PoisonError::into_inner);
        let locate = |prefix| locate_prefix(geography, database.as_ref(), prefix);
        let locate_resolver = || locate(IpPrefix::from_ip(resolver)).location;
        let Some(subnet) = subnet else {
            return LocatedClient { location: locate_resolver(), scope_bits: 0 };
        };
        let mut client = locate(subnet);
        // An unknown or private subnet keeps its scope. With scope 0, the resolver would reuse the answer for everyone.
        if database.is_some() && client.location.kind == LocationSource::OwnRegion {
            client.location = locate_resolver();
        }
        client
    }
}

fn locate_prefix(geography: &Geography, database: Option<&GeoIpDatabase>, prefix: IpPrefix) -> LocatedClient {
    let listed =
        LocatedClient { location: geography.locate_ip(prefix), scope_bits: geography.scope_bits(prefix) };
    let Some(database) = database.filter(|_database| listed.location.kind == LocationSource::OwnRegion)
    else {
        return listed;
    };
    let network = database.look_up(prefix.address());
    let network_bits = network.as_ref().map_or(prefix.known_bits(), |network| network.prefix_bits);
    LocatedClient {
        location: network.and_then(|network| network.point).map_or(listed.location, Geography::locate_point),
        // The scope must also exclude every listed network inside the database's network.
        scope_bits: network_bits.max(listed.scope_bits),
    }
}
