//! Decides what the caller of a use case may do at a box office.

use std::sync::Arc;

use marquee_cluster::replica::Replica;
use marquee_ledger::box_office::OfficeRefusal;
use marquee_ledger::box_office::member::{ClerkPermissions, Member, OfficeRole};
use marquee_ledger::box_office::till::DeviceJob;
use marquee_ledger::{OfficeId, TillId};
use marquee_state::catalog::entity::Venue;
use marquee_state::organizations::{Permission, Resource};

use super::staff;
use super::tills::{self, Clerk};
use crate::sales::input::validate_line;
use crate::{Problem, RequestContext, kinds};

/// Maximum length of the name of a member, gate, branch or customer.
pub const NAME_CHARS_MAX: usize = 100;

/// The kind of work that a request needs permission for.
#[derive(Debug, Clone, Copy)]
pub(crate) enum StaffPermission {
    /// View the box office, its performances and its stock.
    Look,
    Scanning,
    /// Look up and admit attendees by name.
    Searching,
    Counter,
    Reselling,
}

/// An authorized staff member of a box office.
pub struct AuthorizedStaff {
    /// The member's name, or the account id of the venue's manager.
    pub name: String,
    /// `None` for the venue's manager.
    pub role: Option<OfficeRole>,
    /// The caller's permissions at a till. The venue's manager has every permission.
    pub permissions: ClerkPermissions,
}

/// A caller who may work at a till. The use cases of a till take it in place of the context, so that a request is
/// authorized before its body is read.
pub struct TillClerk {
    pub(crate) context: RequestContext,
    pub(super) till: TillId,
    pub(super) staff: AuthorizedStaff,
    /// The language tag of printed receipts.
    pub(super) language: &'static str,
}

impl TillClerk {
    /// Checks that the caller may work at the counter of the till's box office.
    pub fn authorize(context: RequestContext, till: TillId, language: &'static str) -> Result<Self, Problem> {
        let staff = authorize(&context, till.office(), StaffPermission::Counter)?;
        Ok(Self { context, till, staff, language })
    }

    /// Returns the till that the clerk is authorized for.
    #[must_use]
    pub const fn till(&self) -> TillId {
        self.till
    }

    /// Returns the venue's number, unless the till belongs to a branch.
    pub(super) fn own_venue(&self) -> Result<u32, OfficeRefusal> {
        let office = self.till.office();
        if office.is_venue_office() { Ok(office.venue()) } else { Err(OfficeRefusal::OtherOffice) }
    }

    pub(super) fn device_job(&self) -> DeviceJob {
        tills::device_job(self.context.till_devices(self.till), self.language)
    }
}

impl AuthorizedStaff {
    /// Returns whether the caller may look up attendees without their tickets.
    pub(crate) const fn may_search(&self) -> bool {
        matches!(
            self.role,
            None | Some(OfficeRole::Clerk { .. } | OfficeRole::Scanner { may_search: true, .. })
        )
    }

    /// Returns the gate to record for a scan. A scanner always uses its assigned gate, whatever the request
    /// names.
    pub(crate) fn resolve_gate(&self, named: Option<&str>) -> Result<String, Problem> {
        match &self.role {
            Some(OfficeRole::Scanner { gate, .. }) => Ok(gate.clone()),
            Some(OfficeRole::Clerk { .. } | OfficeRole::Reseller) | None => {
                validate_line(named.unwrap_or_default(), "/gate", NAME_CHARS_MAX)
            }
        }
    }

    pub(super) fn to_clerk(&self) -> Clerk {
        Clerk { name: self.name.clone(), permissions: self.permissions }
    }
}

/// Returns the venue that a box office sells for.
///
/// # Errors
/// `not-found` if the catalog lacks it.
pub fn require_venue(replica: &Replica, office: OfficeId) -> Result<Arc<Venue>, Problem> {
    staff::office_venue(replica, office).ok_or_else(|| Problem::not_found("office"))
}

/// Checks that the caller manages the box office's venue.
pub(crate) fn require_manager(context: &RequestContext, office: OfficeId) -> Result<(), Problem> {
    let venue = require_venue(context.replica(), office)?;
    context.authorize(Permission::ManageBoxOffice, Resource::Venue(venue.id)).map(drop)
}

/// Checks that the caller may do `work` at `office`, and returns their identity there.
pub(crate) fn authorize(
    context: &RequestContext,
    office: OfficeId,
    work: StaffPermission,
) -> Result<AuthorizedStaff, Problem> {
    let replica = context.replica();
    let member = match context.member_key {
        Some(key) if key.office == office => {
            let member = staff::member_by_key(replica, key)?.ok_or_else(|| Problem::new(kinds::KEY_ENDED))?;
            context.count_staff_request(office, member.number)?;
            Some(member)
        }
        Some(_of_another) => None,
        None => {
            let claims = context.account()?;
            if staff::is_office_manager(replica, claims, &*require_venue(replica, office)?) {
                let name = claims.account.to_string();
                return Ok(AuthorizedStaff { name, role: None, permissions: ClerkPermissions::ALL });
            }
            staff::clerk_by_account(replica, office, claims)?
        }
    };
    let may = |member: &Member| match member.role {
        OfficeRole::Clerk { .. } => !matches!(work, StaffPermission::Reselling),
        OfficeRole::Scanner { may_search, .. } => {
            matches!(
                (work, may_search),
                (StaffPermission::Look | StaffPermission::Scanning, _) | (StaffPermission::Searching, true)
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
    Ok(AuthorizedStaff { name: member.name, role: Some(member.role), permissions: member.permissions })
}
