//! Authorization of a signed-in caller against this node's catalog copy.

use marquee_cluster::replica::Replica;
use marquee_state::accounts::Claims;
use marquee_state::organizations::{self, Denial, Grant, Permission, Principal, Resource};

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

fn decide(
    replica: &Replica,
    claims: &Claims,
    permission: Permission,
    resource: Resource,
) -> Result<Grant, Denial> {
    let principal = Principal::from_claims(claims, replica.now_ms());
    organizations::authorize(&replica.catalog_cache().read(), &principal, permission, resource)
}
