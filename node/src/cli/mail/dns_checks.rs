//! Checks a domain's SPF, DKIM, DMARC and MX records.

use std::net::SocketAddr;

use hickory_resolver::TokioResolver;
use hickory_resolver::config::{ConnectionConfig, NameServerConfig, ResolverConfig};
use hickory_resolver::net::runtime::TokioRuntimeProvider;
use hickory_resolver::proto::rr::{RData, RecordType};
use marquee_mail::Signer;

use super::CheckResult;
use crate::cli::CliError;

/// A DNS resolver for mail records.
pub(super) struct RecordChecker(TokioResolver);

/// A failed lookup, which says nothing about whether the records exist.
struct LookupError(String);

impl RecordChecker {
    /// Uses the DNS server `dns`, or the system resolver if that is `None`.
    pub(super) fn new(dns: Option<SocketAddr>) -> Result<Self, CliError> {
        let Some(dns) = dns else { return Ok(Self(TokioResolver::builder_tokio()?.build()?)) };
        let connections = [ConnectionConfig::udp(), ConnectionConfig::tcp()].map(|mut connection| {
            connection.port = dns.port();
            connection
        });
        let server = NameServerConfig::new(dns.ip(), true, connections.into());
        let config = ResolverConfig::from_name_servers(vec![server]);
        Ok(Self(TokioResolver::builder_with_config(config, TokioRuntimeProvider::default()).build()?))
    }

    /// Returns a name's records of one type. Empty if there are none.
    async fn look_up(&self, name: &str, kind: RecordType) -> Result<Vec<RData>, LookupError> {
        // The trailing dot prevents the local search domain from being appended.
        match self.0.lookup(format!("{name}."), kind).await {
            Ok(found) => Ok(found.answers().iter().map(|record| record.data.clone()).collect()),
            Err(error) if error.is_no_records_found() || error.is_nx_domain() => Ok(Vec::new()),
            Err(error) => Err(LookupError(format!("DNS lookup of {name} failed: {error}"))),
        }
    }

    /// Returns a name's TXT records that start with `begins`.
    async fn txt_records(&self, name: &str, begins: &str) -> Result<Vec<String>, LookupError> {
        let found = self.look_up(name, RecordType::TXT).await?;
        let texts = found.into_iter().filter_map(|data| {
            let RData::TXT(text) = data else { return None };
            Some(String::from_utf8_lossy(&text.txt_data.concat()).into_owned())
        });
        Ok(texts.filter(|text| text.to_ascii_lowercase().starts_with(begins)).collect())
    }

    /// Checks the SPF record of the envelope domain (RFC 7208).
    pub(super) async fn check_spf(&self, domain: &str) -> CheckResult {
        let finding = |right, words: String| CheckResult::new("SPF", right, words);
        let found = match self.txt_records(domain, "v=spf1").await {
            Ok(found) => found,
            Err(LookupError(because)) => return finding(false, because),
        };
        match &*found {
            [] => finding(
                false,
                format!(
                    "add a TXT record at {domain}: \"v=spf1 include:YOUR-MAIL-SERVERS -all\", as your \
                     mail provider instructs"
                ),
            ),
            [one] if one.split(' ').any(|word| matches!(word, "+all" | "all")) => {
                finding(false, format!("{domain} allows anyone to send; end its record with -all ({one})"))
            }
            [one] => finding(true, format!("{domain}: {one}")),
            _ => finding(
                false,
                format!(
                    "{domain} has {} SPF records, which makes all of them invalid; keep only one",
                    found.len()
                ),
            ),
        }
    }

    /// Checks that the published DKIM key matches the node's.
    pub(super) async fn check_dkim(&self, signer: Option<&Signer>) -> CheckResult {
        let finding = |right, words: String| CheckResult::new("DKIM", right, words);
        let Some(signer) = signer else {
            let words = "the node does not sign e-mails; set cluster.mail.dkim, unless your mail server signs for \
             this domain";
            return finding(true, words.to_owned());
        };
        let name = signer.record_name();
        // The version tag is optional, so match any record.
        let found = match self.txt_records(&name, "").await {
            Ok(found) => found,
            Err(LookupError(because)) => return finding(false, because),
        };
        let key = |record: &str| {
            let tags = record.split(';').filter_map(|tag| tag.split_once('='));
            let key = tags
                .into_iter()
                .find(|(name, _value)| name.trim() == "p")
                .map(|(_name, value)| value.to_owned());
            key.unwrap_or_default().replace([' ', '\t'], "")
        };
        match &*found {
            [] => finding(false, format!("add this record: {}", super::format_dkim_record(signer))),
            [one] if key(one) == key(&signer.record()) => {
                finding(true, format!("{name} has this node's key"))
            }
            [_other] => finding(
                false,
                format!("{name} has a different key; replace it with {}", super::format_dkim_record(signer)),
            ),
            _ => finding(
                false,
                format!("{name} has {} records; keep only the one from `marquee mail key`", found.len()),
            ),
        }
    }

    /// Checks the DMARC policy of the domain or its nearest parent domain that has one (RFC 7489).
    pub(super) async fn check_dmarc(&self, domain: &str) -> CheckResult {
        let finding = |right, words: String| CheckResult::new("DMARC", right, words);
        let mut above = domain;
        while above.contains('.') {
            let name = format!("_dmarc.{above}");
            match self.txt_records(&name, "v=dmarc1").await {
                Err(LookupError(because)) => return finding(false, because),
                Ok(found) if found.len() > 1 => {
                    return finding(
                        false,
                        format!(
                            "{name} has {} records, which makes all of them invalid; keep only one",
                            found.len()
                        ),
                    );
                }
                Ok(found) => {
                    if let Some(one) = found.first() {
                        return finding(true, format!("{name}: {one}"));
                    }
                }
            }
            above = above.split_once('.').map_or("", |(_label, above)| above);
        }
        let record = format!("\"v=DMARC1; p=none; rua=mailto:postmaster@{domain}\"");
        finding(
            false,
            format!(
                "add a TXT record at _dmarc.{domain}: {record}, and switch to p=reject once all e-mails pass"
            ),
        )
    }

    /// Checks that the bounce domain has an MX record.
    pub(super) async fn check_mx(&self, domain: &str) -> CheckResult {
        match self.look_up(domain, RecordType::MX).await {
            Err(LookupError(because)) => CheckResult::new("returns", false, because),
            Ok(found) if found.is_empty() => CheckResult::new(
                "returns",
                false,
                format!("{domain} has no MX record, so it cannot receive bounces"),
            ),
            Ok(_servers) => CheckResult::new("returns", true, format!("{domain} can receive bounces")),
        }
    }
}
