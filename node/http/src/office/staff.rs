//! Authentication and authorization of box office staff.

use std::sync::Arc;

use axum::extract::{FromRequestParts, Path};
use axum::http::request::Parts;
use axum::http::{HeaderMap, header};
use marquee_ledger::office::member::{Duty, Member};
use marquee_ledger::{OfficeId, VenueId};
use marquee_services::office::staff;
use marquee_services::office::staff::MemberKey;
use marquee_state::accounts::{Claims, Role};
use marquee_state::catalog::entity::Venue;

use super::fields::NAME_CHARS_MAX;
use crate::bookings::short;
use crate::extract::Caller;
use crate::{App, Problem, kinds};

/// The credentials of a staff member. [`at`](Self::at) checks them against a specific box office.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Staff {
    Key(MemberKey),
    Account(Claims),
}

/// The kind of work that a request needs permission for.
#[derive(Debug, Clone, Copy)]
pub(super) enum Work {
    /// View the box office, its performances and its stock.
    Look,
    Scanning,
    /// Look up and admit attendees by name.
    Searching,
    Counter,
    Reselling,
}

/// An authorized staff member of a box office.
pub(super) struct Worker {
    /// The member's name, or the account id of the venue's manager.
    pub(super) name: String,
    /// `None` for the venue's manager.
    pub(super) duty: Option<Duty>,
}

/// Returns the member key in the request's bearer token, if there is one.
pub(crate) fn member_key(headers: &HeaderMap) -> Option<MemberKey> {
    let (scheme, token) = headers.get(header::AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    token.trim().parse().ok().filter(|_key| scheme.eq_ignore_ascii_case("bearer"))
}

impl Staff {
    pub(crate) fn of(headers: &HeaderMap, caller: &Caller) -> Result<Self, Problem> {
        if let Some(key) = member_key(headers) {
            return Ok(Self::Key(key));
        }
        let role =
            if caller.account()?.roles.contains(Role::Organizer) { Role::Organizer } else { Role::BoxOffice };
        Ok(Self::Account(*caller.require(role)?))
    }

    /// Checks that the caller may do `work` at `office`, and returns their identity there.
    pub(super) fn at(&self, app: &App, office: OfficeId, work: Work) -> Result<Worker, Problem> {
        let member = match self {
            Self::Key(key) if key.office == office => {
                let member =
                    staff::by_key(&app.replica, *key)?.ok_or_else(|| Problem::new(kinds::KEY_ENDED))?;
                app.limits.member((office.0, member.number))?;
                Some(member)
            }
            Self::Key(_of_another) => None,
            Self::Account(claims) if staff::manages(claims, &*venue(app, office)?) => {
                return Ok(Worker { name: claims.account.to_string(), duty: None });
            }
            Self::Account(claims) => staff::by_account(&app.replica, office, claims)?,
        };
        let may = |member: &Member| match member.duty {
            Duty::Clerk { .. } => !matches!(work, Work::Reselling),
            Duty::Scanner { may_search, .. } => {
                matches!((work, may_search), (Work::Look | Work::Scanning, _) | (Work::Searching, true))
            }
            Duty::Reseller => matches!(work, Work::Look | Work::Reselling),
        };
        let Some(member) = member.filter(may) else {
            tracing::info!(%office, ?work, "box office access denied: the caller is not a member or lacks the required duty");
            return Err(Problem::forbidden(
                "you are not allowed to do this at this box office; ask the venue's organizer for access",
            ));
        };
        Ok(Worker { name: member.name, duty: Some(member.duty) })
    }
}

impl Worker {
    /// Returns the gate to record for a scan. A scanner always uses its assigned gate, whatever the request
    /// names.
    pub(super) fn gate(&self, named: Option<&str>) -> Result<String, Problem> {
        match &self.duty {
            Some(Duty::Scanner { gate, .. }) => Ok(gate.clone()),
            Some(Duty::Clerk { .. } | Duty::Reseller) | None => {
                short(named.unwrap_or_default(), "/gate", NAME_CHARS_MAX)
            }
        }
    }
}

impl FromRequestParts<App> for Staff {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let caller = Caller::of(parts, app)?;
        Self::of(&parts.headers, &caller)
    }
}

/// Returns the venue that a box office sells for.
pub(super) fn venue(app: &App, office: OfficeId) -> Result<Arc<Venue>, Problem> {
    staff::venue_of(&app.replica, office).ok_or_else(|| Problem::not_found("office"))
}

/// Checks that the caller manages the box office's venue.
pub(super) fn manager(app: &App, caller: &Caller, office: OfficeId) -> Result<(), Problem> {
    match staff::manages(caller.account()?, &*venue(app, office)?) {
        true => Ok(()),
        false => Err(Problem::forbidden("the venue belongs to another organizer")),
    }
}

/// A box office id parsed from a path. A venue id is also accepted, and means that venue's own box office.
pub(super) struct OfficePath(pub(super) OfficeId);

impl std::str::FromStr for OfficePath {
    type Err = marquee_ledger::ids::NotAnId;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        text.parse()
            .map(|venue: VenueId| OfficeId::own(venue.partition()))
            .or_else(|_no_venue| text.parse())
            .map(Self)
    }
}

impl crate::problem::Named for OfficePath {
    const WHAT: &'static str = "office";
}

/// A path's `{id}` and `{number}`.
pub(super) struct Numbered<T>(pub(super) T, pub(super) u64);

impl<T: std::str::FromStr> FromRequestParts<App> for Numbered<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let path = Path::<(String, u64)>::from_request_parts(parts, app).await.ok();
        path.and_then(|Path((id, number))| Some(Self(id.parse().ok()?, number)))
            .ok_or_else(|| Problem::new(kinds::NOT_FOUND))
    }
}
