//! The operator's security policy for the support and operator roles.
//!
//! The policy is applied when a caller is authenticated. A session that does not meet it loses both roles for the
//! request, so no later permission check has to know about the policy.

use axum::http::StatusCode;
use axum::http::request::Parts;
use marquee_services::accounts::second_factor::LOCAL_OPERATOR;
use marquee_services::context::access::staff_denial;
use marquee_services::problem::Problem;
use marquee_state::accounts::roles::StaffRestriction;
use marquee_state::accounts::{Claims, Role};
use marquee_state::organizations::{Denial, Principal, SecurityPolicy};

use crate::App;
use crate::extract::Caller;

/// Returns the claims without the roles that the policy withholds.
pub(crate) fn apply(app: &App, claims: Claims) -> Claims {
    if !claims.roles.may_act_as(Role::Support) || claims.account == LOCAL_OPERATOR {
        return claims;
    }
    let settings = &app.settings().cluster.accounts;
    let policy = SecurityPolicy {
        requires_second_factor: settings.staff_requires_second_factor,
        session_max_ms: settings.staff_session_max.and_then(|max| u64::try_from(max.as_millis()).ok()),
    };
    let reason = match policy.check(&Principal::from_claims(&claims, app.now_ms())) {
        Ok(()) => return claims,
        Err(Denial::SecondFactor) => StaffRestriction::NoSecondFactor,
        Err(_too_old) => StaffRestriction::SessionTooOld,
    };
    Claims { roles: claims.roles.restrict_staff(reason), ..claims }
}

/// Replaces an API route's permission error if the policy withholds roles from the caller.
pub(crate) fn explain(parts: &Parts, refused: Problem) -> Problem {
    match parts.extensions.get::<Caller>() {
        Some(Caller::Account(claims)) if refused.status() == StatusCode::FORBIDDEN => {
            staff_denial(claims).unwrap_or(refused)
        }
        Some(_) | None => refused,
    }
}
