//! The built-in DNS server, which resolves the cluster's domain name to the nodes nearest to the client.
//!
//! The parent zone delegates the name to the nodes that have a `dns` section. They are authoritative for that
//! zone only:
//!
//! | query | response |
//! |---|---|
//! | `A`, `AAAA` of the zone, or of a shop host in it | the nearest ready nodes, or healthy ones if none is ready |
//! | `A`, `AAAA` of `NODE.zone` | that node, healthy or not |
//! | `NS`, `SOA` of the zone | the zone's own records |
//! | another type for an existing name | no data (`SOA` in the authority section) |
//! | another name in the zone | `NXDOMAIN` |
//! | another zone, a zone transfer, another class | `REFUSED`: this is not a resolver |
//!
//! The client is located by the EDNS client subnet option (RFC 7871) if present, and otherwise by the
//! resolver's IP address. The listed networks take precedence over `dns.geoip_database`.
//! The response includes its scope, so that resolvers cache it separately for each
//! subnet. By default, a response lists nodes of one region only, because resolvers shuffle records.
//!
//! [`reply`] maps query bytes to response bytes, using hickory to parse and encode messages. This module
//! manages its own sockets, so that packets are rate-limited before parsing, connections are bounded, and
//! malformed input cannot affect other clients.

mod geoip;
mod geoip_worker;
mod locator;
mod message;
mod server;
mod subnet;
mod zone;

pub use geoip::GeoIpDatabase;
pub(crate) use geoip_worker::run_geoip_worker;
pub use message::{DnsTransport, reply};
pub(crate) use server::BindError;
pub use server::Responder;
pub use zone::Zone;
pub(crate) use zone::ZoneError;
