//! Authorization of a signed-in caller against this node's catalog copy.

use marquee_cluster::replica::Replica;
use marquee_state::accounts::roles::StaffRestriction;
use marquee_state::accounts::{Claims, Role};
use marquee_state::organizations::{self, Denial, Grant, Permission, Principal, Resource};

use crate::selling::unpaid_limit::ClientNetwork;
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
pub fn buyer_network(claims: Option<&Claims>, network: Option<ClientNetwork>) -> Option<ClientNetwork> {
    network.filter(|_network| claims.is_none_or(|claims| claims.roles.is_customer_only()))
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
