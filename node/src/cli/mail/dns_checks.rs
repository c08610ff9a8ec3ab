//! Checks a domain's SPF, DKIM, DMARC and MX records.

use std::net::SocketAddr;

use hickory_resolver::proto::rr::{RData, RecordType};
use marquee_config::Mail;
use marquee_mail::Signer;
use marquee_services::context::dns_resolver::{DnsResolver, LookupError};

use super::CheckResult;
use crate::cli::CliError;

/// A DNS resolver for mail records.
pub(super) struct RecordChecker(DnsResolver);

impl RecordChecker {
    /// Uses the DNS server `dns`, or the system resolver if that is `None`.
    pub(super) fn new(dns: Option<SocketAddr>) -> Result<Self, CliError> {
        Ok(Self(DnsResolver::new(dns)?))
    }

    /// Checks the SPF record of the envelope domain (RFC 7208).
    pub(super) async fn check_spf(&self, domain: &str) -> CheckResult {
        let finding = |right, words: String| CheckResult::new("SPF", right, words);
        let found = match self.0.txt_records(domain, "v=spf1").await {
            Ok(found) => found,
            Err(LookupError(because)) => return finding(false, because),
        };
        match &*found {
            [] => finding(
                false,
                format!(
                    "add a TXT record at {domain}: \"{}\", as your mail provider instructs",
                    Mail::SPF_RECORD
                ),
            ),
            [one] => match spf_problem(one) {
                Some(problem) => finding(false, format!("{domain} {problem} ({one})")),
                None => finding(true, format!("{domain}: {one}")),
            },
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
            let words =
                "no DKIM key is configured, so your mail server must sign the e-mails for this domain";
            return finding(true, words.to_owned());
        };
        let name = signer.record_name();
        // The version tag is optional, so match any record.
        let found = match self.0.txt_records(&name, "").await {
            Ok(found) => found,
            Err(LookupError(because)) => return finding(false, because),
        };
        let expected = signer.record();
        let key = |record: &str| tag_value(record, "p").unwrap_or_default().replace([' ', '\t'], "");
        // Verifiers assume RSA if the record has no key type.
        let key_type = |record: &str| tag_value(record, "k").unwrap_or("rsa").to_ascii_lowercase();
        match &*found {
            [] => finding(false, format!("add this record: {}", super::format_dkim_record(signer))),
            [one] if key(one) == key(&expected) && key_type(one) != key_type(&expected) => finding(
                false,
                format!(
                    "{name} has the wrong key type (k=); replace it with {}",
                    super::format_dkim_record(signer)
                ),
            ),
            [one] if key(one) == key(&expected) => finding(true, format!("{name} has this node's key")),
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
            match self.0.txt_records(&name, "v=dmarc1").await {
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
                        let policy = tag_value(one, "p").unwrap_or_default().to_ascii_lowercase();
                        return if matches!(policy.as_str(), "none" | "quarantine" | "reject") {
                            finding(true, format!("{name}: {one}"))
                        } else {
                            let fix = "add p=none, p=quarantine or p=reject after v=DMARC1";
                            finding(false, format!("{name} has no valid policy; {fix} ({one})"))
                        };
                    }
                }
            }
            above = above.split_once('.').map_or("", |(_label, above)| above);
        }
        let record = format!("\"{}\"", Mail::dmarc_record(domain));
        finding(
            false,
            format!(
                "add a TXT record at _dmarc.{domain}: {record}, and switch to p=reject once all e-mails pass"
            ),
        )
    }

    /// Checks that the bounce domain has an MX record, and not a null MX (RFC 7505).
    pub(super) async fn check_mx(&self, domain: &str) -> CheckResult {
        let is_null = |data: &RData| matches!(data, RData::MX(mx) if mx.exchange.is_root());
        match self.0.look_up(domain, RecordType::MX).await {
            Err(LookupError(because)) => CheckResult::new("returns", false, because),
            Ok(found) if found.is_empty() => CheckResult::new(
                "returns",
                false,
                format!("{domain} has no MX record, so it cannot receive bounces"),
            ),
            Ok(found) if found.iter().any(is_null) => CheckResult::new(
                "returns",
                false,
                format!("{domain} has a null MX record, so it cannot receive bounces"),
            ),
            Ok(_servers) => CheckResult::new("returns", true, format!("{domain} can receive bounces")),
        }
    }
}

/// Returns why an SPF record cannot authorize the sender's servers, as a phrase that follows the domain.
/// Included records are not looked up.
fn spf_problem(record: &str) -> Option<String> {
    let record = record.to_ascii_lowercase();
    let mut allows_some = false;
    let mut redirects = false;
    for term in record.split_whitespace().skip(1) {
        let allows = !term.starts_with(['-', '~', '?']);
        let mechanism = term.trim_start_matches(['+', '-', '~', '?']);
        let (name, value) = mechanism.split_once([':', '=', '/']).unwrap_or((mechanism, ""));
        match name {
            "all" if allows => return Some("allows anyone to send; end its record with -all".to_owned()),
            // Receivers ignore every later mechanism, and a redirect.
            "all" => {
                redirects = false;
                break;
            }
            // `%` begins a macro, which may expand to a domain.
            "include" | "redirect" if !value.contains(['.', '%']) => {
                return Some(format!("has no valid domain in {term}; use the one from your mail provider"));
            }
            "redirect" => redirects = true,
            "include" | "a" | "mx" | "ptr" | "ip4" | "ip6" | "exists" => allows_some |= allows,
            _modifier if term.contains('=') => {}
            _unknown => return Some(format!("has the unknown SPF mechanism {term}; correct or remove it")),
        }
    }
    (!allows_some && !redirects)
        .then(|| "allows no server to send; add your mail provider's include: before -all".to_owned())
}

/// Returns the value of a tag in a DKIM or DMARC record.
fn tag_value<'r>(record: &'r str, tag: &str) -> Option<&'r str> {
    let mut tags = record.split(';').filter_map(|pair| pair.split_once('='));
    tags.find(|(name, _value)| name.trim() == tag).map(|(_name, value)| value.trim())
}
