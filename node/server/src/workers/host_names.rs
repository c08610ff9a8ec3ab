//! Rechecks the DNS records and certificates of sellers' host names, on the leader of the directory.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use hyper::Uri;
use jiff::Timestamp;
use marquee_http::App;
use marquee_http::listener::tls::parse_validity;
use marquee_ledger::OrganizationId;
use marquee_services::organizations::Error;
use marquee_services::organizations::host_checks::{
    check_dns, record_check, report_failing_renewal, resolver, url_host,
};
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::organizations::{HostCheck, HostClaim};
use rustls::pki_types::ServerName;
use tokio::net::TcpStream;
use tokio::time::Instant;
use tokio_rustls::TlsConnector;

const ROUND_INTERVAL: Duration = Duration::from_secs(1);
/// Further checks wait for the next round, and the most overdue go first.
const CHECKS_PER_ROUND: usize = 32;
/// The pause between checks grows with the time since a claim last changed, up to this limit.
const PAUSE_MAX: Duration = Duration::from_secs(3_600);
const PAUSE_MIN: Duration = Duration::from_secs(60);
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);
/// A long-lived certificate is usually renewed in its last month, so an earlier warning would be a false alarm.
const RENEWAL_WARNING_SECONDS_MAX: i64 = 15 * 86_400;

struct Schedule {
    claim: HostClaim,
    changed_at: Instant,
    checked_at: Instant,
}

impl Schedule {
    fn due_at(&self) -> Instant {
        // After verification, the seller is waiting for steps that usually take seconds.
        let shortest =
            if self.claim.is_verified && !self.claim.is_ready() { ROUND_INTERVAL } else { PAUSE_MIN };
        self.checked_at + ((self.checked_at - self.changed_at) / 4).clamp(shortest, PAUSE_MAX)
    }
}

/// Runs until it is dropped. A seller's broken DNS is not a failure of the worker.
pub(crate) async fn run(app: &App) {
    let mut schedules = BTreeMap::new();
    loop {
        tokio::time::sleep(ROUND_INTERVAL).await;
        if !app.replica.context().replica(DIRECTORY_GROUP).is_some_and(|directory| directory.is_leader()) {
            continue;
        }
        let mut checks = Vec::new();
        for (id, claim) in take_due(app, &mut schedules) {
            checks.push(async move {
                if let Err(error) = check(app, id, &claim).await {
                    tracing::warn!(host = claim.name.as_str(), %error, "failed to store the state of a seller's host name; will retry");
                }
            });
        }
        join_all(checks).await;
    }
}

/// Returns whether a certificate is in the last sixth of its lifetime, and in its last 15 days.
pub(crate) fn is_renewal_overdue(validity: &Range<Timestamp>, now: Timestamp) -> bool {
    let end = validity.end.as_second();
    now.as_second() >= end - RENEWAL_WARNING_SECONDS_MAX.min((end - validity.start.as_second()) / 6)
}

/// Updates the schedules from the catalog, and returns the claims to check now.
fn take_due(
    app: &App,
    schedules: &mut BTreeMap<(OrganizationId, String), Schedule>,
) -> Vec<(OrganizationId, HostClaim)> {
    let catalog = app.replica.catalog_cache().read();
    let now = Instant::now();
    let index = catalog.organizations();
    schedules.retain(|(id, _name), schedule| {
        index.host_claim(*id).is_some()
            && index.supplement(*id).host_names.claims().any(|claim| *claim == schedule.claim)
    });
    for (id, _current) in index.host_claims() {
        for claim in index.supplement(id).host_names.claims() {
            schedules.entry((id, claim.name.clone())).or_insert_with(|| Schedule {
                claim: claim.clone(),
                changed_at: now,
                checked_at: now,
            });
        }
    }
    let mut due: Vec<_> = schedules.iter_mut().filter(|(_id, schedule)| schedule.due_at() <= now).collect();
    due.sort_by_key(|(_id, schedule)| schedule.due_at());
    let mut claims = Vec::new();
    for ((id, _name), schedule) in due.into_iter().take(CHECKS_PER_ROUND) {
        schedule.checked_at = now;
        claims.push((*id, schedule.claim.clone()));
    }
    claims
}

async fn check(app: &App, id: OrganizationId, claim: &HostClaim) -> Result<(), Error> {
    check_dns(app, id, claim).await?;
    if claim.needs_certificate()
        && let Some(is_valid) = has_certificate(app, &claim.name).await
    {
        record_check(app, id, claim, HostCheck::Certificate(is_valid)).await?;
    }
    Ok(())
}

/// Returns `None` if the server that terminates TLS cannot be reached.
async fn has_certificate(app: &App, host: &str) -> Option<bool> {
    if !app.shop_url().starts_with("https:") || app.serves_certificate_for(host) {
        return Some(true);
    }
    if app.orders_seller_certificates() {
        return Some(false);
    }
    tokio::time::timeout(PROBE_TIMEOUT, probe_certificate(app, host)).await.ok()?
}

/// Requests the certificate for `host` from the proxy or edge node at the shop's URL. The seller's DNS records have no
/// influence on where the node connects. Warns the owners if the certificate is about to expire.
async fn probe_certificate(app: &App, host: &str) -> Option<bool> {
    let url = app.shop_url();
    let port = url.parse::<Uri>().ok()?.port_u16().unwrap_or(443);
    let ips = resolver(app).ok()?.ip_addresses(&url_host(&url)).await.ok()?;
    let addresses: Vec<SocketAddr> = ips.into_iter().map(|ip| SocketAddr::new(ip, port)).collect();
    let stream = TcpStream::connect(addresses.as_slice()).await.ok()?;
    let config = marquee_outbound::trust::client_config_builder().with_no_client_auth();
    let name = ServerName::try_from(host.to_owned()).ok()?;
    match TlsConnector::from(Arc::new(config)).connect(name, stream).await {
        Ok(stream) => {
            let certificate = stream.get_ref().1.peer_certificates().and_then(|chain| chain.first());
            if let Some(validity) = certificate.and_then(|certificate| parse_validity(certificate))
                && is_renewal_overdue(&validity, Timestamp::now())
            {
                report_failing_renewal(app, host, validity.end).await;
            }
            Some(true)
        }
        // TLS errors have this kind, unlike network errors.
        Err(error) => (error.kind() == ErrorKind::InvalidData).then_some(false),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_renewal_is_overdue_in_the_last_sixth_but_for_at_most_15_days() {
        let day = |number: i64| Timestamp::from_second(number * 86_400).unwrap();
        for (lifetime, first_warning) in [(6, 5), (90, 75), (365, 350)] {
            let validity = day(0)..day(lifetime);
            assert!(!is_renewal_overdue(&validity, day(first_warning - 1)), "{lifetime}");
            assert!(is_renewal_overdue(&validity, day(first_warning)), "{lifetime}");
        }
    }
}
