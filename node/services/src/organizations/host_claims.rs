//! The use cases for a storefront's own host name: claiming, verifying and removing it.

use marquee_compile_once::compile_once;
use marquee_config::DomainName;
use marquee_ledger::{OrganizationId, RequestKey};
use marquee_state::messages::HostNotice;
use marquee_state::organizations::{Capability, Edit, HostClaim, HostNames, Permission};

use super::host_checks::{DnsRecord, TXT_PREFIX, check_dns, cluster_hosts, report_change};
use super::host_names::{shares_cookies, url_of_seller};
use super::use_cases::{confirm, load};
use crate::{NodeServices, Problem, RequestContext};

/// The number of different names that an organization can ever verify. Each costs certificates, and stays recorded.
const NAMES_MAX: usize = 10;
/// Leaves room for the name of the TXT record.
const NAME_BYTES_MAX: usize = 253 - TXT_PREFIX.len();
/// Labels under which countries register domains, as in `co.uk`.
const REGISTRY_LABELS: [&str; 10] = ["ac", "co", "com", "edu", "gob", "gov", "ne", "net", "or", "org"];

/// A claimed host name with its setup instructions.
#[derive(Debug)]
pub struct HostSetup {
    /// The name, and the state of each step.
    pub claim: HostClaim,
    /// The record that proves ownership.
    pub ownership_record: DnsRecord,
    /// The record that leads buyers to the platform.
    pub routing_record: DnsRecord,
    /// The storefront's URL, once links use the name.
    pub url: Option<String>,
    /// The earlier name, which stays in service until this one is verified.
    pub replaces: Option<String>,
}

/// Returns the host name that an organization claimed last, if any.
///
/// # Errors
/// If the caller may not edit the profile.
#[compile_once]
pub async fn read(context: &RequestContext, id: OrganizationId) -> Result<Option<HostSetup>, Problem> {
    load(context, id, Permission::EditProfile).await?;
    let platform_url = context.replica().context().shop_names().link_url(context.public_url());
    let names = stored(context, id);
    let replaces = names.replacement.as_ref().and(names.verified()).map(|current| current.name.clone());
    Ok(names.replacement.or(names.claim).map(|claim| HostSetup {
        ownership_record: DnsRecord::for_ownership(id, &claim),
        routing_record: DnsRecord::for_routing(context.node(), &claim),
        url: url_of_seller(context.replica(), id, &platform_url).filter(|_url| replaces.is_none()),
        replaces,
        claim,
    }))
}

/// Claims a name, which replaces the current one once it is verified. This is a sensitive change, because
/// buyers' links will lead there.
///
/// # Errors
/// If the caller lacks the permission or one-time code, the organization is not active, or the name is not allowed.
#[compile_once]
pub async fn claim(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrganizationId,
    name: &str,
) -> Result<(), Problem> {
    load(context, id, Permission::EditProfile).await?;
    context.require_capability(Capability::Publish, id)?;
    let invalid = |detail: &str| Problem::invalid("/name", detail);
    let name = normalize(name).ok_or_else(|| invalid("must be a host name such as tickets.example.com"))?;
    if is_reserved(context.node(), &name) {
        return Err(invalid("must be outside the platform's own domains"));
    }
    let used = stored(context, id).used;
    if used.len() >= NAMES_MAX && !used.contains(&name) {
        return Err(invalid(&format!("must be a name that you used before: the limit is {NAMES_MAX} names")));
    }
    confirm(context, key).await?;
    let detail = format!("claimed host={name}");
    let edit = Edit::HostName(Some(name));
    context.organizations().apply_validated(key, context.account()?, id, edit, detail).await?;
    Ok(())
}

/// Checks the DNS records now. Returns `false` if a lookup failed, which leaves its step unchanged.
///
/// # Errors
/// If the caller may not edit the profile.
#[compile_once]
pub async fn verify(context: &RequestContext, id: OrganizationId) -> Result<bool, Problem> {
    load(context, id, Permission::EditProfile).await?;
    let names = stored(context, id);
    let Some(claim) = names.replacement.or(names.claim) else { return Ok(true) };
    let is_complete = check_dns(context.node(), id, &claim).await?;
    let is_verified = stored(context, id).verified().is_some_and(|current| current.name == claim.name);
    marquee_cluster::audit_notes::note_change(
        Some(id),
        format!("checked host={} verified={is_verified}", claim.name),
    );
    Ok(is_complete)
}

/// Gives up the name, which stops serving the storefront, and any pending replacement.
///
/// # Errors
/// If the caller may not edit the profile.
#[compile_once]
pub async fn remove(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrganizationId,
) -> Result<(), Problem> {
    load(context, id, Permission::EditProfile).await?;
    let claim = stored(context, id).claim.unwrap_or_default();
    let detail = format!("removed host={}", claim.name);
    context
        .organizations()
        .apply_validated(key, context.account()?, id, Edit::HostName(None), detail)
        .await?;
    if claim.is_verified {
        report_change(context.node(), id, &claim.name, HostNotice::Removed, claim.claimed_ms).await;
    }
    Ok(())
}

fn stored(context: &RequestContext, id: OrganizationId) -> HostNames {
    context.replica().catalog_cache().read().organizations().supplement(id).host_names.clone()
}

/// Returns a name as browsers send it.
fn normalize(text: &str) -> Option<String> {
    let name = DomainName::try_from(idna::domain_to_ascii(text.trim()).ok()?).ok()?.to_string();
    // Browsers read a host whose last label is a number as an IP address.
    let is_domain = name.rsplit_once('.')?.1.starts_with(|first: char| first.is_ascii_alphabetic());
    (is_domain && name.len() <= NAME_BYTES_MAX).then_some(name)
}

/// Returns whether a server at `name` could read or set cookies of the shop or of a node.
fn is_reserved(node: &dyn NodeServices, name: &str) -> bool {
    shares_cookies(node.replica(), name) || cluster_hosts(node).iter().any(|host| is_same_site(host, name))
}

/// Returns whether two names are within one registered domain. An unknown public suffix counts as such a domain.
fn is_same_site(one: &str, other: &str) -> bool {
    let labels = one.rsplit('.').zip(other.rsplit('.'));
    let common: Vec<&str> = labels.clone().map_while(|(one, other)| (one == other).then_some(one)).collect();
    let is_registry =
        matches!(common[..], [country, label] if country.len() == 2 && REGISTRY_LABELS.contains(&label));
    common.len() == labels.count() || (common.len() >= 2 && !is_registry)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_normalized_or_rejected() {
        assert_eq!(normalize(" Karten.MÜNCHEN.test. ").unwrap(), "karten.xn--mnchen-3ya.test");
        let long = "a.".repeat(121) + "test";
        for text in [
            "",
            "test",
            "*.a.test",
            "192.0.2.1",
            "1.0x7f",
            "[::1]",
            "a.test:443",
            "https://a.test",
            "a..test",
            &long,
        ] {
            assert_eq!(normalize(text), None, "{text}");
        }
    }

    #[test]
    fn parents_children_and_siblings_are_one_site() {
        for (one, other, expected) in [
            ("tickets.example.com", "example.com", true),
            ("tickets.example.com", "a.b.example.com", true),
            ("localhost", "a.localhost", true),
            ("a.example.co.uk", "b.example.co.uk", true),
            ("example.co.uk", "other.co.uk", false),
            ("tickets.example.com", "tickets.anexample.com", false),
            ("", "example.com", false),
        ] {
            assert_eq!(is_same_site(one, other), expected, "{one} {other}");
        }
    }
}
