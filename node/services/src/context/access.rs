//! Authorization of a signed-in caller against this node's catalog copy.

use marquee_cluster::replica::Replica;
use marquee_ledger::{EventId, OrganizationId, PerformanceId, VenueId};
use marquee_state::accounts::roles::StaffRestriction;
use marquee_state::accounts::{Claims, Role};
use marquee_state::organizations;
use marquee_state::organizations::{Capability, Denial, Grant, Permission, Principal, Resource};

use crate::holds::unpaid_limit::ClientNetwork;
use crate::{Problem, kinds};

/// Checks that the caller has a permission for a resource, and logs a denial.
///
/// # Errors
/// The reason for the denial.
pub fn authorize(
    replica: &Replica,
    claims: &Claims,
    permission: Permission,
    resource: Resource,
) -> Result<Grant, Denial> {
    decide(replica, claims, permission, resource).inspect_err(|denial| {
        if *denial != Denial::UnknownResource {
            tracing::info!(account = %claims.account, ?permission, ?resource, "access denied: {denial}");
        }
    })
}

/// Returns the problem for a denial by [`authorize`]. Unlike `Problem::from`, it names the organization's restriction.
#[must_use]
pub fn explain(replica: &Replica, denial: Denial, permission: Permission, resource: Resource) -> Problem {
    let restriction = replica.catalog_cache().read().restriction(permission.capability(), resource);
    restriction.filter(|_restriction| denial == Denial::Pending).map_or_else(|| denial.into(), Problem::from)
}

/// Checks a capability that an action needs beyond its permission. Operators are exempt.
///
/// # Errors
/// `forbidden`, with the restriction.
pub fn require_capability(
    replica: &Replica,
    claims: &Claims,
    capability: Capability,
    organization: OrganizationId,
) -> Result<(), Problem> {
    require_capability_for(replica, claims, capability, Resource::Organization(organization))
}

/// Like [`require_capability`], but also considers a takedown of the resource's event.
pub(crate) fn require_capability_for(
    replica: &Replica,
    claims: &Claims,
    capability: Capability,
    resource: Resource,
) -> Result<(), Problem> {
    match replica.catalog_cache().read().restriction(capability, resource) {
        Some(restriction) if !claims.roles.contains(Role::Operator) => Err(restriction.into()),
        Some(_) | None => Ok(()),
    }
}

/// Returns the venue of a new promo code that names none. A member who is limited to venues cannot create a code for
/// all venues, because the event may later play at others.
///
/// # Errors
/// `invalid` if such a member must choose among several venues.
pub(crate) fn default_code_venue(
    replica: &Replica,
    claims: &Claims,
    event: EventId,
) -> Result<Option<VenueId>, Problem> {
    let grant = authorize(replica, claims, Permission::EditCatalog, Resource::Event(event))?;
    let catalog = replica.catalog_cache().read();
    if grant.is_within_venue_limit(&catalog, Resource::Organization(grant.organization)) {
        return Ok(None);
    }
    let mut venues = catalog.event_venues(event);
    let only = venues.next().filter(|_first| venues.next().is_none());
    only.map(Some)
        .ok_or_else(|| Problem::invalid("/venue_id", "is required, because your access is limited to venues"))
}

/// Returns whether the caller has a permission for a resource. Logs nothing, so it suits lists and links.
#[must_use]
pub fn is_allowed(replica: &Replica, claims: &Claims, permission: Permission, resource: Resource) -> bool {
    decide(replica, claims, permission, resource).is_ok()
}

/// Checks that the caller may act in a role of the platform, and logs a denial.
///
/// # Errors
/// `forbidden`, or the [`staff_denial`].
pub fn require_role(claims: &Claims, role: Role) -> Result<(), Problem> {
    if claims.roles.may_act_as(role) {
        return Ok(());
    }
    tracing::info!(account = %claims.account, %role, "access denied: the account lacks the required role");
    Err(staff_denial(claims)
        .unwrap_or_else(|| Problem::new(kinds::FORBIDDEN).detail(format!("this requires the role {role}"))))
}

/// Returns the problem that explains why the staff policy withholds roles from this caller, if it does.
#[must_use]
pub fn staff_denial(claims: &Claims) -> Option<Problem> {
    Some(Problem::new(match claims.roles.staff_restriction()? {
        StaffRestriction::NoSecondFactor => kinds::STAFF_TWO_FACTOR_REQUIRED,
        StaffRestriction::SessionTooOld => kinds::STAFF_SESSION_EXPIRED,
    }))
}

/// Returns `network` unless the caller sells on behalf of others, which exempts it from buyers' limits and quotas.
#[must_use]
pub(crate) fn buyer_network(
    claims: Option<&Claims>,
    network: Option<ClientNetwork>,
) -> Option<ClientNetwork> {
    network.filter(|_network| claims.is_none_or(|claims| claims.roles.is_customer_only()))
}

/// Returns whether the caller is on the team that sells a performance.
pub(crate) fn is_team_member(replica: &Replica, claims: Option<&Claims>, performance: PerformanceId) -> bool {
    claims.is_some_and(|claims| {
        is_allowed(replica, claims, Permission::View, Resource::Performance(performance))
    })
}

fn decide(
    replica: &Replica,
    claims: &Claims,
    permission: Permission,
    resource: Resource,
) -> Result<Grant, Denial> {
    let principal = Principal::from_claims(claims, replica.now_ms());
    organizations::authorize(&replica.catalog_cache().read(), &principal, permission, resource)
}
