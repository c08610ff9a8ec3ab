//! The cluster's DNS zone and its records.

use std::net::IpAddr;
use std::sync::Arc;

use hickory_server::proto::op::ResponseCode;
use hickory_server::proto::rr::rdata::{A, AAAA, NS, SOA};
use hickory_server::proto::rr::{DNSClass, LowerName, Name, RData, Record, RecordType};
use marquee_cluster::geo::{CandidateNode, ClientLocation, GeoRouter};
use marquee_config::{Dns, DomainName, Settings};

use super::locator::ClientLocator;

/// Serial number in the SOA record. It can be constant because the zone is never transferred to a secondary
/// server.
const SOA_SERIAL: u32 = 1;
/// SOA timers recommended by RIPE-203. They are unused, because there are no secondaries.
const SOA_REFRESH_SECONDS: i32 = 86_400;
const SOA_RETRY_SECONDS: i32 = 7_200;
const SOA_EXPIRE_SECONDS: i32 = 3_600_000;

/// The DNS zone for which the cluster is authoritative.
#[derive(Debug, Clone)]
pub struct Zone {
    apex: Name,
    lower: LowerName,
    name_servers: Vec<Name>,
    /// This node's name.
    own: String,
    soa: Record,
    ttl_seconds: u32,
    answers_max: usize,
    fill_from_other_regions: bool,
    pub(crate) locator: ClientLocator,
}

/// Error returned when the configured zone has an invalid name.
#[derive(Debug, thiserror::Error)]
#[error("dns: {name} is not a valid DNS name: {reason}")]
pub struct ZoneError {
    /// The invalid name.
    pub name: String,
    /// The reason it is invalid.
    pub reason: String,
}

/// The response code and records for a query.
#[derive(Debug)]
pub(super) struct Answer {
    pub(super) code: ResponseCode,
    pub(super) answers: Vec<Record>,
    pub(super) authorities: Vec<Record>,
    pub(super) additionals: Vec<Record>,
    /// Whether the answer depends on the client's location.
    pub(super) depends_on_client: bool,
}

impl Default for Answer {
    fn default() -> Self {
        Self {
            code: ResponseCode::NoError,
            answers: Vec::new(),
            authorities: Vec::new(),
            additionals: Vec::new(),
            depends_on_client: false,
        }
    }
}

/// The requested IP address families.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum AddressFamily {
    V4,
    V6,
    Both,
}

impl AddressFamily {
    fn from_record_type(kind: RecordType) -> Option<Self> {
        // Answer ANY with only the address records, as RFC 8482 allows.
        let families =
            [(RecordType::A, Self::V4), (RecordType::AAAA, Self::V6), (RecordType::ANY, Self::Both)];
        families.into_iter().find(|(of, _family)| *of == kind).map(|(_of, family)| family)
    }

    fn matches(self, address: IpAddr) -> bool {
        match self {
            Self::V4 => address.is_ipv4(),
            Self::V6 => address.is_ipv6(),
            Self::Both => true,
        }
    }
}

impl Zone {
    /// Builds the zone from the configuration. Returns `None` if no zone is configured.
    ///
    /// # Errors
    /// `ZoneError` if a combined name is too long.
    pub fn new(settings: &Settings) -> Result<Option<Self>, ZoneError> {
        let Dns { zone, ttl, answers_max, name_servers, contact, fill_from_other_regions, .. } =
            &settings.dns;
        let Some(zone) = zone else { return Ok(None) };
        let apex = parse_name(zone.as_str())?;
        let name_servers = if name_servers.is_empty() {
            vec![parse_name(&format!("{}.{zone}", settings.node.name))?]
        } else {
            name_servers.iter().map(|server| parse_name(server.as_str())).collect::<Result<_, _>>()?
        };
        let default_contact = format!("hostmaster.{zone}");
        let contact = parse_name(contact.as_ref().map_or(default_contact.as_str(), DomainName::as_str))?;
        // Configuration validation limits the TTL.
        let ttl_seconds = u32::try_from(ttl.as_secs()).unwrap_or(u32::MAX);
        // `name_servers` is never empty, so the fallback is not used.
        let primary = name_servers.first().cloned().unwrap_or_else(|| apex.clone());
        let soa = SOA::new(
            primary,
            contact,
            SOA_SERIAL,
            SOA_REFRESH_SECONDS,
            SOA_RETRY_SECONDS,
            SOA_EXPIRE_SECONDS,
            // The TTL for negative caching.
            ttl_seconds,
        );
        let soa = Record::from_rdata(apex.clone(), ttl_seconds, RData::SOA(soa));
        Ok(Some(Self {
            lower: LowerName::from(&apex),
            apex,
            name_servers,
            own: settings.node.name.to_string(),
            soa,
            ttl_seconds,
            answers_max: usize::from(*answers_max),
            fill_from_other_regions: *fill_from_other_regions,
            locator: ClientLocator::default(),
        }))
    }

    /// Answers one query.
    pub(super) fn answer(
        &self,
        geo: &GeoRouter,
        asked: &LowerName,
        kind: RecordType,
        class: DNSClass,
        client: &ClientLocation,
    ) -> Answer {
        let transfer = kind == RecordType::AXFR || kind == RecordType::IXFR;
        if class != DNSClass::IN || transfer || !self.lower.zone_of(asked) {
            return Answer { code: ResponseCode::Refused, ..Answer::default() };
        }
        if *asked == self.lower {
            return self.answer_apex(geo, kind, client);
        }
        let asked_name = Name::from(asked.clone());
        match self.find_node(&geo.all_nodes(), &asked_name) {
            None => self.answer_shop_host(geo, &asked_name, kind, client),
            Some(node) => {
                let answers = self.address_records(&asked_name, node, AddressFamily::from_record_type(kind));
                if answers.is_empty() {
                    self.no_data_answer()
                } else {
                    Answer { answers, ..Answer::default() }
                }
            }
        }
    }

    fn answer_apex(&self, geo: &GeoRouter, kind: RecordType, client: &ClientLocation) -> Answer {
        if kind == RecordType::SOA {
            return Answer { answers: vec![self.soa.clone()], ..Answer::default() };
        }
        if kind == RecordType::NS {
            return Answer {
                answers: self.ns_records(),
                additionals: self.glue_records(geo),
                ..Answer::default()
            };
        }
        self.answer_shared_name(geo, &self.apex, kind, client)
    }

    /// Answers for a name below the apex that belongs to no node.
    fn answer_shop_host(
        &self,
        geo: &GeoRouter,
        name: &Name,
        kind: RecordType,
        client: &ClientLocation,
    ) -> Answer {
        let hosts: Vec<Name> = geo.shop_hosts().iter().filter_map(|host| parse_name(host).ok()).collect();
        if hosts.contains(name) {
            self.answer_shared_name(geo, name, kind, client)
        } else if hosts.iter().any(|host| name.zone_of(host)) {
            // NXDOMAIN would also deny the names below this one (RFC 8020).
            self.no_data_answer()
        } else {
            Answer { code: ResponseCode::NXDomain, ..self.no_data_answer() }
        }
    }

    fn answer_shared_name(
        &self,
        geo: &GeoRouter,
        name: &Name,
        kind: RecordType,
        client: &ClientLocation,
    ) -> Answer {
        let Some(family) = AddressFamily::from_record_type(kind) else { return self.no_data_answer() };
        let Some(answers) = self.nearest_node_records(geo, name, family, client) else {
            // No usable node has an IP address. SERVFAIL makes the resolver try another name server.
            return Answer { code: ResponseCode::ServFail, ..Answer::default() };
        };
        let answer =
            if answers.is_empty() { self.no_data_answer() } else { Answer { answers, ..Answer::default() } };
        Answer { depends_on_client: true, ..answer }
    }

    /// Returns records for up to `answers_max` nearest nodes, or `None` if no healthy node has an IP address.
    /// The region is chosen regardless of address family. Otherwise, a dual-stack client could be sent to a
    /// distant region that has the rarer family.
    fn nearest_node_records(
        &self,
        geo: &GeoRouter,
        name: &Name,
        family: AddressFamily,
        client: &ClientLocation,
    ) -> Option<Vec<Record>> {
        let mut nearest = geo.nearest_ready(client);
        // A client's coordinates are useless if no node has any.
        if client.region.is_none() && nearest.first()?.distance_km.is_none() {
            nearest = geo.nearest_ready(&geo.geography().default_location());
        }
        let region = &nearest.first()?.candidate.region;
        let mut records = Vec::new();
        let mut nodes = 0;
        for near in &nearest {
            if nodes == self.answers_max {
                break;
            }
            if near.candidate.region != *region && !self.fill_from_other_regions {
                continue;
            }
            let addresses = self.address_records(name, &near.candidate, Some(family));
            if !addresses.is_empty() {
                nodes += 1;
                records.extend(addresses);
            }
        }
        Some(records)
    }

    fn address_records(
        &self,
        name: &Name,
        node: &CandidateNode,
        family: Option<AddressFamily>,
    ) -> Vec<Record> {
        let asked =
            node.addresses.iter().filter(|address| family.is_some_and(|family| family.matches(**address)));
        let record = |address: &IpAddr| {
            let data = match address {
                IpAddr::V4(address) => RData::A(A(*address)),
                IpAddr::V6(address) => RData::AAAA(AAAA(*address)),
            };
            Record::from_rdata(name.clone(), self.ttl_seconds, data)
        };
        asked.map(record).collect()
    }

    fn ns_records(&self) -> Vec<Record> {
        let record = |server: &Name| {
            Record::from_rdata(self.apex.clone(), self.ttl_seconds, RData::NS(NS(server.clone())))
        };
        self.name_servers.iter().map(record).collect()
    }

    /// Returns glue records for the name servers within the zone.
    fn glue_records(&self, geo: &GeoRouter) -> Vec<Record> {
        let all = geo.all_nodes();
        self.name_servers
            .iter()
            .filter_map(|server| Some((server, self.find_node(&all, server)?)))
            .flat_map(|(server, node)| self.address_records(server, node, Some(AddressFamily::Both)))
            .collect()
    }

    /// Returns the node that a name in the zone refers to. A name server that is not named after a node, such
    /// as `ns1`, resolves to this node, which is known to be up.
    fn find_node<'n>(&self, all: &'n [Arc<CandidateNode>], name: &Name) -> Option<&'n Arc<CandidateNode>> {
        let node = all.iter().find(|node| self.node_name(node).as_ref() == Some(name));
        let is_server = || self.name_servers.contains(name) && self.lower.zone_of(&LowerName::from(name));
        node.or_else(|| if is_server() { all.iter().find(|node| node.name == self.own) } else { None })
    }

    /// Returns a node's host name in the zone.
    fn node_name(&self, node: &CandidateNode) -> Option<Name> {
        self.apex.prepend_label(node.name.as_bytes()).ok()
    }

    /// Builds the answer for a name that exists but has no records of the requested type.
    fn no_data_answer(&self) -> Answer {
        Answer { authorities: vec![self.soa.clone()], ..Answer::default() }
    }
}

/// Parses a fully qualified name, adding the trailing dot.
fn parse_name(text: &str) -> Result<Name, ZoneError> {
    let read = Name::from_ascii(format!("{text}."));
    read.map_err(|error| ZoneError { name: text.to_owned(), reason: error.to_string() })
}
