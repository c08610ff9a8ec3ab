//! Authentication and authorization of box office staff.

use std::sync::Arc;

use axum::extract::{FromRequestParts, Path};
use axum::http::request::Parts;
use axum::http::{HeaderMap, header};
use marquee_ledger::office::member::{ClerkPermissions, Member, OfficeRole};
use marquee_ledger::{OfficeId, VenueId};
use marquee_services::office::staff;
use marquee_services::office::staff::MemberKey;
use marquee_state::accounts::{Claims, Role};
use marquee_state::catalog::entity::Venue;
use marquee_state::organizations::{Permission, Resource};

use super::fields::NAME_CHARS_MAX;
use crate::extract::Caller;
use crate::selling::bookings::validate_line;
use crate::{App, Problem, kinds};

/// The credentials of a staff member. [`authorize`](Self::authorize) checks them against a specific box office.
#[derive(Debug, Clone, Copy)]
pub(crate) enum StaffCredentials {
    Key(MemberKey),
    Account(Claims),
}

/// The kind of work that a request needs permission for.
#[derive(Debug, Clone, Copy)]
pub(super) enum StaffPermission {
    /// View the box office, its performances and its stock.
    Look,
    Scanning,
    /// Look up and admit attendees by name.
    Searching,
    Counter,
    Reselling,
}

/// An authorized staff member of a box office.
pub(super) struct AuthorizedStaff {
    /// The member's name, or the account id of the venue's manager.
    pub(super) name: String,
    /// `None` for the venue's manager.
    pub(super) duty: Option<OfficeRole>,
    /// The caller's permissions at a till. The venue's manager has every permission.
    pub(super) permissions: ClerkPermissions,
}

/// Returns the member key in the request's bearer token, if there is one.
pub(crate) fn parse_member_key(headers: &HeaderMap) -> Option<MemberKey> {
    // Every signed-in request passes here three times, and `to_str` checks a long access token byte by byte.
    let value = std::str::from_utf8(headers.get(header::AUTHORIZATION)?.as_bytes()).ok()?;
    let (scheme, token) = value.split_once(' ')?;
    token.trim_ascii().parse().ok().filter(|_key| scheme.eq_ignore_ascii_case("bearer"))
}

impl StaffCredentials {
    pub(crate) fn from_request_headers(
        app: &App,
        headers: &HeaderMap,
        caller: &Caller,
    ) -> Result<Self, Problem> {
        if let Some(key) = parse_member_key(headers) {
            return Ok(Self::Key(key));
        }
        let claims = caller.account()?;
        Ok(Self::Account(if app.is_seller(claims) { *claims } else { *caller.require(Role::BoxOffice)? }))
    }

    /// Checks that the caller may do `work` at `office`, and returns their identity there.
    pub(super) fn authorize(
        &self,
        app: &App,
        office: OfficeId,
        work: StaffPermission,
    ) -> Result<AuthorizedStaff, Problem> {
        let member = match self {
            Self::Key(key) if key.office == office => {
                let member = staff::member_by_key(&app.replica, *key)?
                    .ok_or_else(|| Problem::new(kinds::KEY_ENDED))?;
                app.limits.count_staff_request((office.0, member.number))?;
                Some(member)
            }
            Self::Key(_of_another) => None,
            Self::Account(claims)
                if staff::is_office_manager(&app.replica, claims, &*office_venue(app, office)?) =>
            {
                let name = claims.account.to_string();
                return Ok(AuthorizedStaff { name, duty: None, permissions: ClerkPermissions::ALL });
            }
            Self::Account(claims) => staff::clerk_by_account(&app.replica, office, claims)?,
        };
        let may = |member: &Member| match member.duty {
            OfficeRole::Clerk { .. } => !matches!(work, StaffPermission::Reselling),
            OfficeRole::Scanner { may_search, .. } => {
                matches!(
                    (work, may_search),
                    (StaffPermission::Look | StaffPermission::Scanning, _)
                        | (StaffPermission::Searching, true)
                )
            }
            OfficeRole::Reseller => matches!(work, StaffPermission::Look | StaffPermission::Reselling),
        };
        let Some(member) = member.filter(may) else {
            tracing::info!(%office, ?work, "box office access denied: the caller is not a member or lacks the required duty");
            return Err(Problem::forbidden(
                "you are not allowed to do this at this box office; ask the venue's organizer for access",
            ));
        };
        Ok(AuthorizedStaff { name: member.name, duty: Some(member.duty), permissions: member.permissions })
    }
}

impl AuthorizedStaff {
    /// Returns whether the caller may look up attendees without their tickets.
    pub(super) const fn may_search(&self) -> bool {
        matches!(
            self.duty,
            None | Some(OfficeRole::Clerk { .. } | OfficeRole::Scanner { may_search: true, .. })
        )
    }

    /// Returns the gate to record for a scan. A scanner always uses its assigned gate, whatever the request
    /// names.
    pub(super) fn resolve_gate(&self, named: Option<&str>) -> Result<String, Problem> {
        match &self.duty {
            Some(OfficeRole::Scanner { gate, .. }) => Ok(gate.clone()),
            Some(OfficeRole::Clerk { .. } | OfficeRole::Reseller) | None => {
                validate_line(named.unwrap_or_default(), "/gate", NAME_CHARS_MAX)
            }
        }
    }
}

impl FromRequestParts<App> for StaffCredentials {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let caller = Caller::authenticate(parts, app)?;
        Self::from_request_headers(app, &parts.headers, &caller)
    }
}

/// Returns the venue that a box office sells for.
pub(super) fn office_venue(app: &App, office: OfficeId) -> Result<Arc<Venue>, Problem> {
    staff::office_venue(&app.replica, office).ok_or_else(|| Problem::not_found("office"))
}

/// Checks that the caller manages the box office's venue.
pub(super) fn require_manager(app: &App, caller: &Caller, office: OfficeId) -> Result<(), Problem> {
    app.authorize(caller, Permission::ManageBoxOffice, Resource::Venue(office_venue(app, office)?.id))
        .map(drop)
}

/// A box office id parsed from a path. A venue id is also accepted, and means that venue's own box office.
pub(super) struct OfficePathId(pub(super) OfficeId);

impl std::str::FromStr for OfficePathId {
    type Err = marquee_ledger::ids::NotAnId;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        text.parse()
            .map(|venue: VenueId| OfficeId::for_venue(venue.partition()))
            .or_else(|_no_venue| text.parse())
            .map(Self)
    }
}

impl crate::extract::ResourceId for OfficePathId {
    const WHAT: &'static str = "office";
}

/// A path's `{id}` and `{number}`.
pub(super) struct IdAndNumber<T>(pub(super) T, pub(super) u64);

impl<T: std::str::FromStr> FromRequestParts<App> for IdAndNumber<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let path = Path::<(String, u64)>::from_request_parts(parts, app).await.ok();
        path.and_then(|Path((id, number))| Some(Self(id.parse().ok()?, number)))
            .ok_or_else(|| Problem::new(kinds::NOT_FOUND))
    }
}
