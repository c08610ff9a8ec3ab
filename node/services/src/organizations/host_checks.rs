//! The DNS records that a seller's host name needs, and the checks for them.

use std::net::IpAddr;
use std::time::Duration;

use hickory_resolver::proto::rr::{RData, RecordType};
use http::Uri;
use jiff::Timestamp;
use marquee_compile_once::compile_once;
use marquee_ledger::OrganizationId;
use marquee_state::messages::{DirectSubject, HostNotice};
use marquee_state::organizations::{Edit, HostCheck, HostClaim};
use serde::Serialize;
use tokio::time::timeout;
use utoipa::ToSchema;

use super::host_names::{platform_hosts, seller_of_host};
use super::owner_notices::{OwnerNotice, notify_owners};
use super::{Error, await_outcome};
use crate::NodeServices;
use crate::context::dns_resolver::{DnsResolver, LookupError};

/// The TXT record needs its own name, because a name with a CNAME record can have no other.
pub(super) const TXT_PREFIX: &str = "_marquee.";
/// The timeout for all lookups of one step.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(4);
const DAY_MS: u64 = 86_400_000;

/// A record that the seller creates at its DNS provider.
#[derive(Debug, Serialize, ToSchema)]
pub struct DnsRecord {
    /// `TXT`, `CNAME`, `A` or `AAAA`.
    #[serde(rename = "type")]
    pub kind: &'static str,
    /// The fully qualified name.
    pub name: String,
    /// The record's content.
    pub value: String,
}

impl DnsRecord {
    /// The token needs no secret: publishing it only consents to this claim of this organization.
    pub(super) fn for_ownership(id: OrganizationId, claim: &HostClaim) -> Self {
        let hash = blake3::hash(format!("{id} {} {}", claim.name, claim.claimed_ms).as_bytes()).to_string();
        let value = format!("marquee-verification={}", &hash[..40]);
        Self { kind: "TXT", name: format!("{TXT_PREFIX}{}", claim.name), value }
    }

    pub(super) fn for_routing(node: &dyn NodeServices, claim: &HostClaim) -> Self {
        let value = url_host(&node.replica().context().shop_names().link_url(node.public_url()));
        let kind = value.parse::<IpAddr>().map_or("CNAME", |ip| if ip.is_ipv4() { "A" } else { "AAAA" });
        Self { kind, name: claim.name.clone(), value }
    }
}

/// Looks up both records, and stores the results. Returns `false` if a lookup failed, which leaves its step unchanged.
///
/// # Errors
/// If a result cannot be stored.
#[compile_once]
pub async fn check_dns(
    node: &dyn NodeServices,
    id: OrganizationId,
    claim: &HostClaim,
) -> Result<bool, Error> {
    let (ownership, routing) = tokio::join!(
        timeout(LOOKUP_TIMEOUT, check_ownership(node, id, claim)),
        timeout(LOOKUP_TIMEOUT, check_routing(node, claim)),
    );
    let mut is_complete = true;
    for result in [ownership, routing] {
        match result.unwrap_or_else(|elapsed| Err(LookupError(elapsed.to_string()))) {
            Ok(check) => record_check(node, id, claim, check).await?,
            Err(error) => {
                tracing::info!(host = claim.name.as_str(), %error, "failed to look up a seller's host name; will retry");
                is_complete = false;
            }
        }
    }
    Ok(is_complete)
}

/// Stores the result of a check if it changes the claim, and e-mails the owners if a name is verified or taken over,
/// a grace period begins, or a live name stops working.
///
/// # Errors
/// If the organizations' group does not respond.
#[compile_once]
pub async fn record_check(
    node: &dyn NodeServices,
    id: OrganizationId,
    claim: &HostClaim,
    check: HostCheck,
) -> Result<(), Error> {
    let updated = claim.after(check, node.replica().clock_ms());
    if updated != *claim {
        let previous_owner = seller_of_host(node.replica(), &claim.name);
        let edit = Edit::HostCheck { name: claim.name.clone(), claimed_ms: claim.claimed_ms, check };
        let outcome = node.organizations().submit_validated(None, None, id, edit).await?;
        tracing::info!(organization = %id, host = claim.name.as_str(), ?check, "a seller's host name changed its state");
        await_outcome(node.replica(), &outcome).await;
        if updated.is_verified && !claim.is_verified {
            report_change(node, id, &claim.name, HostNotice::Verified, claim.claimed_ms).await;
            if let Some(previous) = previous_owner.filter(|previous| *previous != id) {
                report_change(node, previous, &claim.name, HostNotice::TakenOver, claim.claimed_ms).await;
            }
        } else if let (None, Some(expires_ms)) = (claim.expires_ms, updated.expires_ms) {
            // A record that comes and goes causes at most one e-mail a day.
            let cause = format!("{} {}", claim.name, expires_ms / DAY_MS);
            OwnerNotice::HostRecordMissing.send(node, id, cause.as_bytes()).await;
        } else if claim.is_ready() && !updated.is_ready() {
            let day = node.replica().clock_ms() / DAY_MS;
            report_change(node, id, &claim.name, HostNotice::Offline, day).await;
        }
    }
    Ok(())
}

/// E-mails the owners once per host name, notice and `cause`.
pub(super) async fn report_change(
    node: &dyn NodeServices,
    id: OrganizationId,
    host: &str,
    notice: HostNotice,
    cause: u64,
) {
    let about = DirectSubject::HostName(id, host.to_owned(), notice);
    notify_owners(node, id, about, &format!("{host} {} {cause}", notice.name())).await;
}

/// E-mails the owners of `host` that its certificate has not been renewed. Repeated calls about the same
/// certificate cause one e-mail.
#[compile_once]
pub async fn report_failing_renewal(node: &dyn NodeServices, host: &str, expires_at: Timestamp) {
    if let Some(id) = seller_of_host(node.replica(), host) {
        report_change(node, id, host, HostNotice::RenewalOverdue, expires_at.as_second().unsigned_abs())
            .await;
    }
}

/// Returns a client for the resolver in `node.dns_resolver`.
///
/// # Errors
/// If port 0 disables the lookups. See also [`DnsResolver::new`].
pub fn resolver(node: &dyn NodeServices) -> Result<DnsResolver, LookupError> {
    let server = node.replica().context().settings().node.dns_resolver;
    if server.is_some_and(|server| server.port() == 0) {
        return Err(LookupError("lookups are disabled, because node.dns_resolver has port 0".to_owned()));
    }
    DnsResolver::new(server)
}

/// Returns the name or IP address in a URL, or an empty string.
#[must_use]
pub fn url_host(url: &str) -> String {
    let uri: Uri = url.parse().unwrap_or_default();
    uri.host().unwrap_or_default().trim_matches(['[', ']', '.']).to_ascii_lowercase()
}

async fn check_ownership(
    node: &dyn NodeServices,
    id: OrganizationId,
    claim: &HostClaim,
) -> Result<HostCheck, LookupError> {
    let record = DnsRecord::for_ownership(id, claim);
    let found = resolver(node)?.txt_records(&record.name, &record.value).await?;
    Ok(HostCheck::Ownership(!found.is_empty()))
}

/// Accepts an alias of the shop or of any node, so that the result does not depend on the node that checks. An apex
/// domain cannot be an alias, so the shop's IP addresses count too.
async fn check_routing(node: &dyn NodeServices, claim: &HostClaim) -> Result<HostCheck, LookupError> {
    let resolver = resolver(node)?;
    let hosts = cluster_hosts(node);
    for record in resolver.look_up(&claim.name, RecordType::CNAME).await? {
        if let RData::CNAME(alias) = record
            && hosts.contains(&alias.0.to_ascii().trim_end_matches('.').to_ascii_lowercase())
        {
            return Ok(HostCheck::Routing(true));
        }
    }
    let found = resolver.ip_addresses(&claim.name).await?;
    let expected = resolver.ip_addresses(&DnsRecord::for_routing(node, claim).value).await?;
    Ok(HostCheck::Routing(found.iter().any(|ip| expected.contains(ip))))
}

/// Returns the names of the shop and of all nodes.
pub(super) fn cluster_hosts(node: &dyn NodeServices) -> Vec<String> {
    let mut hosts = platform_hosts(node.replica());
    hosts.extend(node.geo().all_nodes().iter().map(|peer| url_host(&peer.url)));
    hosts
}
