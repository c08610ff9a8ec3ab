//! Maps sellers to their own host names and back. Every lookup reads only this node's catalog copy, and may lock it.

use marquee_cluster::replica::Replica;
use marquee_ledger::OrganizationId;
use marquee_replication::NodeId;

use super::host_checks::url_host;

/// The site that a host name serves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HostOwner {
    /// The operator's name, or one that no seller has ever verified. An unverified claim has no effect, because any
    /// seller can claim an alias that the operator has not listed.
    Platform,
    /// The storefront of this organization.
    Seller(OrganizationId),
    /// Nothing: the seller removed the name, no longer proves ownership, or is suspended. A browser may still accept
    /// a certificate for the name, so it must not serve the platform's pages either.
    Retired,
}

/// Returns the site that `host` serves. `host` is in lowercase, without a port or a trailing dot.
#[must_use]
pub fn owner_of_host(replica: &Replica, host: &str) -> HostOwner {
    // This runs for every request, so the platform's hosts must not wait for the catalog's lock. They also take
    // precedence, because the operator may have changed the settings since a seller claimed the name.
    if !replica.catalog_cache().may_contain_host(host) || is_listed_host(replica, host) {
        return HostOwner::Platform;
    }
    let is_allowed = !shares_cookies(replica, host);
    let catalog = replica.catalog_cache().read();
    let organizations = catalog.organizations();
    if organizations.host_owners(host).next().is_none() {
        return HostOwner::Platform;
    }
    let seller = organizations.host_owners(host).find(|id| {
        organizations.host_claim(*id).is_some_and(|claim| claim.is_verified && claim.name == host)
    });
    seller.filter(|_id| is_allowed).map_or(HostOwner::Retired, HostOwner::Seller)
}

/// Returns whether the operator's settings have `host` as a name of the shop or of this node.
#[must_use]
pub fn is_listed_host(replica: &Replica, host: &str) -> bool {
    platform_hosts(replica).iter().any(|name| name == host)
}

/// Returns the organization whose storefront `host` serves; see [`owner_of_host`].
#[must_use]
pub fn seller_of_host(replica: &Replica, host: &str) -> Option<OrganizationId> {
    if let HostOwner::Seller(id) = owner_of_host(replica, host) { Some(id) } else { None }
}

/// Returns a seller's host name once links may use it: it is verified, leads to the platform and has a certificate.
#[must_use]
pub fn host_of_seller(replica: &Replica, id: OrganizationId) -> Option<String> {
    let claim = replica.catalog_cache().read().organizations().host_claim(id).cloned()?;
    (claim.is_ready() && seller_of_host(replica, &claim.name) == Some(id)).then_some(claim.name)
}

/// Returns the base URL of [`host_of_seller`], with the scheme and port of the platform's base URL.
#[must_use]
pub fn url_of_seller(replica: &Replica, id: OrganizationId, platform_url: &str) -> Option<String> {
    base_url(&host_of_seller(replica, id)?, platform_url)
}

/// Returns the host of the staff URL that an operator has assigned to a box office, if that URL uses HTTPS.
#[must_use]
pub fn staff_host(replica: &Replica, office: NodeId) -> Option<String> {
    replica.context().assignments().staff_url(office).filter(|url| url.starts_with("https://")).map(url_host)
}

/// Returns whether `host` is a name of the shop, of a seller or of a node other than `office`, or receives the shop's
/// cookies. A certificate for it would let that box office impersonate them. Only a full node knows all of these names.
#[must_use]
pub fn is_host_of_others(replica: &Replica, office: NodeId, host: &str) -> bool {
    let view = replica.context().views.current();
    let mut other_nodes = view.members().filter(|node| node.id != office);
    is_listed_host(replica, host)
        || owner_of_host(replica, host) != HostOwner::Platform
        || shares_cookies(replica, host)
        || other_nodes.any(|node| {
            url_host(&node.facts.http) == host || staff_host(replica, node.id).as_deref() == Some(host)
        })
}

/// Replaces the host in the platform's base URL.
pub(crate) fn base_url(host: &str, platform_url: &str) -> Option<String> {
    let platform: http::Uri = platform_url.parse().ok()?;
    let port = platform.port_u16().map(|port| format!(":{port}")).unwrap_or_default();
    Some(format!("{}://{host}{port}", platform.scheme_str()?))
}

/// Returns the names of the shop and of this node.
pub(super) fn platform_hosts(replica: &Replica) -> Vec<String> {
    let settings = replica.context().settings();
    let mut hosts: Vec<String> = replica.context().shop_names().hosts().map(str::to_owned).collect();
    hosts.extend(settings.http.public_url.iter().map(|url| url.host().to_ascii_lowercase()));
    hosts.extend(settings.http.acme.iter().flat_map(|acme| &acme.extra_domains).map(ToString::to_string));
    hosts.extend(settings.dns.zone.iter().map(ToString::to_string));
    hosts
}

/// Returns whether browsers send the platform's cookies to `host`.
pub(super) fn shares_cookies(replica: &Replica, host: &str) -> bool {
    let settings = replica.context().settings();
    settings.cluster.accounts.cookie_domain.as_ref().is_some_and(|domain| domain.contains_host(host))
}
