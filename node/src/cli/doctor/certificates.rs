//! Checks of the HTTPS certificate, the node's cluster certificate and the wallet credentials.

use std::path::Path;
use std::time::{Duration, SystemTime};

use marquee_cluster::membership::identity::ClusterMembership;
use marquee_config::{Acme, PublicUrl, Tls};
use marquee_http::listener::tls::Certificate;
use marquee_outbound::trust;
use marquee_server::https::{Slot, read_acme_certificate};
use marquee_state::secret_files::SecretFiles;
use marquee_wallets::{Providers, SetupError};

use super::Target;
use super::report::{Finding, Status};
use crate::cli::format_error_chain;

/// An HTTPS certificate gets a warning this long before it expires, or in the last quarter of a short lifetime.
const EXPIRY_NOTICE: Duration = Duration::from_secs(14 * 86_400);

pub(super) fn check_certificates(target: &Target) -> Vec<Finding> {
    let settings = &target.settings;
    let now = SystemTime::now();
    let files = SecretFiles::from_settings(&settings.storage);
    let host = settings.http.public_url.as_ref().map(PublicUrl::host);
    let mut findings = vec![match (&settings.http.tls, &settings.http.acme) {
        (Some(tls), _) => check_https(tls, host, now),
        (None, Some(acme)) => check_acme(target, &files, acme, host, now),
        (None, None) => Finding::skipped("the node does not serve HTTPS itself"),
    }];
    let extra_ca = settings.node.extra_ca_file.as_deref();
    // The files check reports a missing file.
    if let Some(Err(error)) = extra_ca.filter(|file| file.is_file()).map(trust::add_ca_file) {
        let fix = "store the CA's certificate there, in PEM format";
        findings.push(Finding::failed(format!("node.extra_ca_file: {error}"), fix));
    }
    // The data check reports unreadable membership files.
    if let Ok(Some(member)) = ClusterMembership::read_with(target.data_dir(), &files) {
        findings.push(check_node_certificate(target, &member, now));
    }
    match Providers::new(&settings.cluster.wallets) {
        // The files check reports unreadable secrets.
        Ok(_) | Err(SetupError::Unreadable(_)) => {}
        Err(error) => findings.push(Finding::failed(
            format!("cluster.wallets: {}", format_error_chain(&error)),
            "replace the wallet's certificate or key; see wallets.md",
        )),
    }
    findings
}

fn check_https(tls: &Tls, host: Option<&str>, now: SystemTime) -> Finding {
    let renew = format!("renew it and replace {}; the node reloads the file", tls.cert.display());
    match Certificate::read(&tls.cert, &tls.key) {
        Ok(certificate) => judge_https(&certificate, host, now, &renew),
        Err(error) => Finding::failed(
            format!("HTTPS: {error}"),
            "put the certificate chain in http.tls.cert and its private key in http.tls.key, both as PEM",
        ),
    }
}

fn check_acme(
    target: &Target,
    files: &SecretFiles,
    acme: &Acme,
    host: Option<&str>,
    now: SystemTime,
) -> Finding {
    // The shared certificate covers the node's host if that is one of the shop's.
    let [own, shared] = Slot::PLATFORM.map(|slot| slot.file(target.data_dir(), acme));
    let covered_until = |file: &Path| {
        let certificate = read_acme_certificate(files, file).ok()?;
        let validity = certificate.validity()?;
        certificate.covers(host?).then_some(validity.end)
    };
    let is_unreadable = !files.is_usable() && shared.exists();
    let file = if is_unreadable || covered_until(&shared) > covered_until(&own) { shared } else { own };
    let fix = if ClusterMembership::is_confined_directory(target.data_dir()).unwrap_or(false) {
        "the running box office orders a certificate; `marquee cluster status` reports what it lacks"
    } else {
        "the running node orders a certificate; search its log for `failed to obtain`, and check that \
         the domain reaches it on port 443"
    };
    match read_acme_certificate(files, &file) {
        Ok(certificate) => judge_https(&certificate, host, now, fix),
        Err(error) if file.exists() && !files.is_usable() => {
            Finding::skipped(format!("cannot check the ACME certificate: {error}"))
        }
        Err(error) => {
            let status = if target.running().is_some() { Status::Failed } else { Status::Warning };
            Finding::problem(status, format!("the node has no ACME certificate yet: {error}"), fix)
        }
    }
}

fn judge_https(certificate: &Certificate, host: Option<&str>, now: SystemTime, renew: &str) -> Finding {
    let Some(validity) = certificate.validity() else {
        return Finding::failed("the HTTPS certificate is malformed", renew);
    };
    let [from, until] =
        [validity.start, validity.end].map(|at| SystemTime::try_from(at).unwrap_or(SystemTime::UNIX_EPOCH));
    if now < from {
        let detail = format!("the HTTPS certificate is not valid before {}", format_time(from));
        return Finding::failed(detail, "check the clock, or install a certificate that is valid now");
    }
    let Ok(left) = until.duration_since(now) else {
        return Finding::failed(format!("the HTTPS certificate expired at {}", format_time(until)), renew);
    };
    let expires = format!("the HTTPS certificate expires at {}", format_time(until));
    if left < EXPIRY_NOTICE.min(until.duration_since(from).unwrap_or_default() / 4) {
        return Finding::warning(expires, renew);
    }
    match host {
        Some(host) if !certificate.covers(host.trim_matches(['[', ']'])) => Finding::warning(
            format!("the HTTPS certificate is not issued for {host}, the host of http.public_url"),
            "get a certificate for that host, unless a proxy or CDN presents its own to customers",
        ),
        Some(_) | None => Finding::ok(expires),
    }
}

fn check_node_certificate(target: &Target, member: &ClusterMembership, now: SystemTime) -> Finding {
    let until = member.identity().validity().until;
    let detail = format!("the cluster certificate is valid until {}", format_time(until));
    // A node renews its certificate when a third of the lifetime is left.
    if until > now + target.settings.cluster.trust.certificate_lifetime / 4 {
        Finding::ok(detail)
    } else if member.is_confined() {
        Finding::warning(detail, "connect this box office to a full node, which renews the certificate")
    } else if target.running().is_none() {
        Finding::ok("the node renews its cluster certificate when it starts")
    } else {
        let fix = "renewal is failing; look for the error in the node's log";
        if until > now { Finding::warning(detail, fix) } else { Finding::failed(detail, fix) }
    }
}

fn format_time(time: SystemTime) -> String {
    jiff::Timestamp::try_from(time).unwrap_or(jiff::Timestamp::MAX).to_string()
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, KeyPair, date_time_ymd};

    use super::*;

    #[test]
    fn the_https_certificate_must_be_current_and_match_its_host_and_key() {
        let folder = tempfile::tempdir().unwrap();
        let tls = Tls { cert: folder.path().join("cert.pem"), key: folder.path().join("key.pem") };
        let key = KeyPair::generate().unwrap();
        let mut params = CertificateParams::new(["*.example.com".to_owned()]).unwrap();
        params.not_before = date_time_ymd(2030, 1, 1);
        params.not_after = date_time_ymd(2030, 4, 1);
        std::fs::write(&tls.cert, params.self_signed(&key).unwrap().pem()).unwrap();
        std::fs::write(&tls.key, key.serialize_pem()).unwrap();
        let status = |host: &str, day: &str| {
            let now: jiff::Timestamp = format!("{day}T00:00:00Z").parse().unwrap();
            check_https(&tls, Some(host), SystemTime::try_from(now).unwrap()).status
        };
        assert_eq!(status("tickets.example.com", "2030-02-01"), Status::Ok);
        assert_eq!(status("tickets.example.org", "2030-02-01"), Status::Warning);
        assert_eq!(status("tickets.example.com", "2030-03-25"), Status::Warning);
        assert_eq!(status("tickets.example.com", "2030-04-02"), Status::Failed);
        assert_eq!(status("tickets.example.com", "2029-12-01"), Status::Failed);
        std::fs::write(&tls.key, KeyPair::generate().unwrap().serialize_pem()).unwrap();
        assert_eq!(status("tickets.example.com", "2030-02-01"), Status::Failed);
    }
}
