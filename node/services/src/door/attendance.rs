//! The attendance and scan conflicts of performances.

use marquee_compile_once::compile_once;
use marquee_ledger::door::{TicketAttendance, Visitors};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, OfficeId, PerformanceId, Refusal};

use super::snapshot::{has_door, take_turn};
use super::tickets::DoorTicket;
use crate::box_office::staff_access::{StaffPermission, authorize};
use crate::box_office::{Parsed, read_ledger, run_blocking};
use crate::{Problem, RequestContext};

/// The attendance of a performance.
pub struct Attendance {
    /// The totals across all gates.
    pub visitors: Visitors,
    /// The number of valid tickets.
    pub sold: u32,
}

/// Returns a performance's attendance to staff who may scan.
pub fn read_attendance(context: &RequestContext, id: PerformanceId) -> Result<Attendance, Problem> {
    authorize(context, id.office(), StaffPermission::Scanning)?;
    let attendance = read_ledger(context.replica(), |ledger| Attendance::read(ledger, id))?;
    Ok(attendance.ok_or(Refusal::UnknownPerformance)?)
}

/// Like [`read_attendance`], for those of the `performances` that the venue has.
pub fn list_attendance(
    context: &RequestContext,
    office: OfficeId,
    performances: Parsed<Vec<PerformanceId>>,
) -> Result<Vec<(PerformanceId, Attendance)>, Problem> {
    authorize(context, office, StaffPermission::Scanning)?;
    let mut performances = performances?;
    performances.retain(|id| has_door(context.replica(), office, *id));
    Ok(read_ledger(context.replica(), |ledger| {
        let mut found = Vec::new();
        for id in performances {
            found.extend(Attendance::read(ledger, id)?.map(|attendance| (id, attendance)));
        }
        Ok(found)
    })?)
}

/// Lists the invalid tickets that were admitted, each with all its scans, for staff who may search.
#[compile_once]
pub async fn list_conflicts(
    context: &RequestContext,
    id: PerformanceId,
) -> Result<Vec<(Option<DoorTicket>, TicketAttendance)>, Problem> {
    authorize(context, id.office(), StaffPermission::Searching)?;
    let turn = take_turn().await;
    run_blocking(context, move |node| {
        let _turn = turn;
        let conflicts = read_ledger(node.replica(), |ledger| ledger.scan_conflicts(id))?;
        conflicts
            .into_iter()
            .map(|(ticket, scans)| Ok((DoorTicket::load(node, ticket, id)?, scans)))
            .collect()
    })
    .await
}

impl Attendance {
    /// Returns `None` for an unknown performance.
    fn read(ledger: &Reader<'_>, id: PerformanceId) -> Result<Option<Self>, FatalError> {
        let Some(performance) = ledger.performance(id)? else { return Ok(None) };
        Ok(Some(Self {
            visitors: ledger.visitors_with_conflicts(id)?,
            sold: performance.seats.booked + performance.areas.iter().map(|area| area.booked).sum::<u32>(),
        }))
    }
}
