//! Checks that the venue's DNS resolver sends tills and doors to this box office.
//!
//! The public record of its name is a `CNAME` for the shop. A router that overrides only the `A` record passes that on
//! for every other record type, and a phone that follows it reaches the shop.

use std::net::{IpAddr, UdpSocket};

use futures_util::future::join_all;
use hickory_resolver::proto::rr::rdata::svcb::SvcParamValue;
use hickory_resolver::proto::rr::{RData, RecordType};
use marquee_services::context::dns_resolver::{DnsResolver, LookupError};

use super::report::Finding;
use super::{Target, request};
use crate::cli::serve::is_box_office;

/// The record types that browsers ask for.
const RECORD_TYPES: [RecordType; 3] = [RecordType::A, RecordType::AAAA, RecordType::HTTPS];

pub(super) fn check_host_name(target: &Target) -> Vec<Finding> {
    let Some(url) = target.settings.http.public_url.as_ref().filter(|_url| is_box_office(&target.settings))
    else {
        return Vec::new();
    };
    let host = url.host();
    if host == "localhost" || host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok() {
        return Vec::new();
    }
    let server = target.settings.node.dns_resolver;
    if server.is_some_and(|server| server.port() == 0) {
        return vec![Finding::skipped("node.dns_resolver turns DNS checks off")];
    }
    let lookups = request(Box::pin(async {
        let resolver = DnsResolver::without_hosts_file(server)?;
        let lookups = join_all(RECORD_TYPES.map(|kind| resolver.look_up(host, kind))).await;
        lookups.into_iter().collect::<Result<Vec<_>, LookupError>>()
    }));
    match lookups {
        Ok(Ok(answers)) => judge_answers(host, &answers, is_own_address),
        Ok(Err(LookupError(reason))) | Err(reason) => vec![Finding::warning(
            format!("the DNS resolver does not answer every query for {host}: {reason}"),
            router_advice(host),
        )],
    }
}

/// `answers` has the records for each of [`RECORD_TYPES`].
fn judge_answers(host: &str, answers: &[Vec<RData>], is_own: fn(IpAddr) -> bool) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (kind, records) in RECORD_TYPES.iter().zip(answers) {
        if let Some(place) = records.iter().find_map(|record| foreign_target(host, record, is_own)) {
            findings.push(Finding::failed(
                format!("the {kind} record of {host} leads to {place}, so tills and doors can miss this box office"),
                router_advice(host),
            ));
        }
    }
    if findings.is_empty() {
        findings.push(if answers.iter().flatten().any(|record| record.ip_addr().is_some()) {
            Finding::ok(format!("{host} leads only to this machine"))
        } else {
            Finding::failed(format!("the DNS resolver has no IP address for {host}"), router_advice(host))
        });
    }
    findings
}

/// Returns the host name or IP address to which a record leads, unless that is this machine.
fn foreign_target(host: &str, record: &RData, is_own: fn(IpAddr) -> bool) -> Option<String> {
    let foreign = |ip: IpAddr| (!is_own(ip)).then(|| ip.to_string());
    if let RData::CNAME(alias) = record {
        return Some(alias.to_string().trim_end_matches('.').to_owned());
    }
    let RData::HTTPS(service) = record else { return foreign(record.ip_addr()?) };
    let name = service.target_name.to_string();
    let name = name.trim_end_matches('.');
    if !name.is_empty() && !name.eq_ignore_ascii_case(host) {
        return Some(name.to_owned());
    }
    service.svc_params.iter().find_map(|(_key, value)| {
        if let SvcParamValue::Ipv4Hint(hints) = value {
            return hints.0.iter().find_map(|hint| foreign(hint.0.into()));
        }
        let SvcParamValue::Ipv6Hint(hints) = value else { return None };
        hints.0.iter().find_map(|hint| foreign(hint.0.into()))
    })
}

/// Only an IP address of this machine can be bound. A phone would take a loopback address for its own.
fn is_own_address(ip: IpAddr) -> bool {
    !ip.is_loopback() && !ip.is_unspecified() && UdpSocket::bind((ip, 0)).is_ok()
}

fn router_advice(host: &str) -> String {
    format!(
        "make the venue's router answer every record type for the name itself. With dnsmasq, set local=/{host}/ and \
         host-record={host},IP with this machine's IP address. If this machine asks another resolver than the phones \
         do, set node.dns_resolver to the router"
    )
}

#[cfg(test)]
mod tests {
    use hickory_resolver::proto::rr::rdata::svcb::{IpHint, SVCB, SvcParamKey};
    use hickory_resolver::proto::rr::rdata::{A, AAAA, CNAME, HTTPS};

    use super::*;
    use crate::cli::doctor::report::Status;

    fn judge(answers: &[Vec<RData>; 3]) -> Vec<(Status, String)> {
        let findings = judge_answers("door.example.com", answers, |ip| ip == IpAddr::from([192, 168, 1, 9]));
        findings.into_iter().map(|finding| (finding.status, finding.detail)).collect()
    }

    fn assert_leads_to(answers: &[Vec<RData>; 3], expected: &[&str]) {
        let findings = judge(answers);
        assert_eq!(findings.len(), expected.len(), "{findings:?}");
        for ((status, detail), expected) in findings.iter().zip(expected) {
            assert!(*status == Status::Failed && detail.contains(expected), "{detail}");
        }
    }

    #[test]
    fn every_record_type_must_lead_to_this_machine() {
        let own = || vec![RData::A(A::new(192, 168, 1, 9))];
        assert_eq!(judge(&[own(), vec![], vec![]])[0].0, Status::Ok);
        assert_leads_to(&[vec![], vec![], vec![]], &["no IP address"]);
        assert_leads_to(&[vec![RData::A(A::new(203, 0, 113, 5))], vec![], vec![]], &["leads to 203.0.113.5"]);

        let alias = RData::CNAME(CNAME("tickets.example.com.".parse().unwrap()));
        let shop = RData::AAAA(AAAA::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, 1));
        assert_leads_to(
            &[own(), vec![alias.clone(), shop], vec![alias]],
            &["AAAA record of door.example.com leads to tickets.example.com,", "HTTPS record"],
        );

        let hint = (SvcParamKey::Ipv4Hint, SvcParamValue::Ipv4Hint(IpHint(vec![A::new(203, 0, 113, 5)])));
        let service = RData::HTTPS(HTTPS(SVCB::new(1, ".".parse().unwrap(), vec![hint])));
        assert_leads_to(&[own(), vec![], vec![service]], &["leads to 203.0.113.5"]);
    }
}
