//! A performance's attendance and scan conflicts, and undoing its scans.

use jiff::Timestamp;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::catalog::hall_body::run_blocking;
use marquee_http::extract::{Id, IdempotencyKey, Json, PagedList};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::PerformanceId;
use marquee_ledger::door::{GatePassage, UndoneScan};
use marquee_services::RequestContext;
use marquee_services::door::attendance::Attendance;
use marquee_services::door::scanning::denial_name;
use marquee_services::door::{attendance, scan_reset};
use marquee_services::problem::Problem;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::checkins::{AttendanceBody, ScannedTicket};
use crate::box_office::fields::RequestLanguage;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::DOOR_COUNT, api_handler!(read_attendance))
        .api_route(&routes::DOOR_OBJECTIONS, api_handler!(list_scan_conflicts))
        .api_route(&routes::DOOR_UNDO, api_handler!(undo_scans))
}

/// Attendance counts and the number of tickets sold.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = DoorTally)]
pub(super) struct AttendanceTotals {
    #[serde(flatten)]
    count: AttendanceBody,
    /// Number of valid tickets.
    sold: u32,
}

impl From<Attendance> for AttendanceTotals {
    fn from(Attendance { visitors, sold }: Attendance) -> Self {
        Self { count: visitors.into(), sold }
    }
}

/// A ticket that an offline scanner admitted although it was invalid, or an admitted ticket of a lost branch sale.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = DoorObjection)]
struct ScanConflict {
    ticket: Option<ScannedTicket>,
    /// The ticket's entries and exits, in chronological order.
    passages: Vec<GateScan>,
}

/// An entry or exit at a gate.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = DoorPassage)]
struct GateScan {
    at: String,
    gate: String,
    is_exit: bool,
    /// `used`, or the reason why the ledger would have refused it.
    objection: Option<&'static str>,
    /// The staff member who undid the scan. Omitted if the scan counts.
    #[serde(skip_serializing_if = "Option::is_none")]
    undone_by: Option<String>,
}

impl GateScan {
    fn new(passage: &GatePassage, undone: Option<&UndoneScan>) -> Self {
        Self {
            at: format_timestamp(passage.at_ms),
            gate: passage.gate.clone(),
            is_exit: passage.is_exit,
            objection: passage.objection.map(denial_name),
            undone_by: undone.map(|undone| undone.by.clone()),
        }
    }
}

/// The scans to undo.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ScanResetForm {
    /// Only scans from before this time are undone. It is optional after a rescheduling, until the performance ends. The
    /// default is the time of the rescheduling, or 12 hours before the new start if that is later.
    #[schema(value_type = Option<String>, format = DateTime)]
    before: Option<Timestamp>,
}

/// The result of undoing a performance's scans.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ScanReset)]
struct ScanResetBody {
    /// Number of tickets whose scans were undone.
    undone: usize,
    /// Number of tickets that keep such a scan, because they were scanned out later or have too many undone scans.
    kept: usize,
}

/// Undo a performance's scans
///
/// For a performance that is postponed after its doors opened. The tickets admit again, and their buyers can cancel them.
/// Repeat the request after offline scanners have uploaded their scans. For members of the venue's organization.
#[utoipa::path(
    post, operation_id = "undo_door_scans", path = routes::DOOR_UNDO.path, tag = "box office",
    params(("id" = String, Path, description = "The performance's id")),
    request_body = ScanResetForm,
    responses((status = 200, description = "The numbers of tickets", body = ScanResetBody)),
)]
async fn undo_scans(
    Id(id): Id<PerformanceId>,
    context: RequestContext,
    _key: IdempotencyKey,
    Json(form): Json<ScanResetForm>,
) -> Result<axum::Json<ScanResetBody>, Problem> {
    let before_ms = form.before.map(|before| u64::try_from(before.as_millisecond()).unwrap_or(0));
    let reset = scan_reset::undo_scans_before(&context, id, before_ms).await?;
    Ok(axum::Json(ScanResetBody { undone: reset.undone, kept: reset.kept }))
}

/// Get a performance's attendance
#[utoipa::path(
    get, operation_id = "door_count", path = routes::DOOR_COUNT.path, tag = "box office",
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 200, description = "Totals across all gates", body = AttendanceTotals)),
)]
async fn read_attendance(
    Id(id): Id<PerformanceId>,
    context: RequestContext,
) -> Result<axum::Json<AttendanceTotals>, Problem> {
    Ok(axum::Json(attendance::read_attendance(&context, id)?.into()))
}

/// List scan conflicts
///
/// Lists duplicate and cancelled tickets that a scanner admitted while it was offline. Also lists, as `unknown`, the
/// admitted tickets of a branch's sales that are still unreported after the venue took the allotment back.
#[utoipa::path(
    get, operation_id = "door_objections", path = routes::DOOR_OBJECTIONS.path, tag = "box office",
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 200, description = "The conflicts, each with all of the ticket's scans", body = PagedList<ScanConflict>)),
)]
async fn list_scan_conflicts(
    Id(id): Id<PerformanceId>,
    context: RequestContext,
    RequestLanguage(texts): RequestLanguage,
) -> Result<axum::Json<PagedList<ScanConflict>>, Problem> {
    let conflicts = attendance::list_conflicts(&context, id).await?;
    let now_ms = context.now_ms();
    run_blocking(move || {
        let items = conflicts.into_iter().map(|(ticket, used)| ScanConflict {
            ticket: ticket.map(|ticket| ScannedTicket::new(ticket, texts, now_ms)),
            passages: used.scans().into_iter().map(|(scan, undone)| GateScan::new(scan, undone)).collect(),
        });
        Ok(axum::Json(PagedList::new(items.collect(), None::<()>)))
    })
    .await
}
