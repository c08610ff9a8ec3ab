//! Ticket scans at the door. An invalid code produces a verdict, not an HTTP error.

use jiff::Timestamp;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{IdempotencyKey, Json, PagedList};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::door::{Denial, Visitors};
use marquee_ledger::{PerformanceId, TicketId};
use marquee_services::RequestContext;
use marquee_services::box_office::seating::Seating;
use marquee_services::box_office::staff_access::NAME_CHARS_MAX;
use marquee_services::door::check_ins;
use marquee_services::door::check_ins::{ScanRequest, ScanVerdict};
use marquee_services::door::scanning::denial_name;
use marquee_services::door::tickets::{DoorTicket, ReplacementTicket, TicketHolder};
use marquee_services::problem::Problem;
use marquee_texts::Texts;
use marquee_views::catalog::display_text::format_seat_with_kind;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::groups::TicketRun;
use crate::box_office::bookings::OfficeSeat;
use crate::box_office::fields::RequestLanguage;
use crate::box_office::order_lines::{DoorAddOn, DoorAnswer};
use crate::constraints::constraints;

/// Maximum number of scans in a batch.
const BATCH_SCANS_MAX: usize = 100;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::CHECKINS, api_handler!(check_in))
        .api_route(&routes::CHECKINS_BATCH, api_handler!(check_in_batch))
        .api_route(&routes::CHECKINS_UNDO, api_handler!(undo_check_in))
}

/// A scanned ticket.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ScanForm {
    /// The scanned code, or the old barcode of an imported ticket. An old barcode does not name its venue, so send
    /// `performance_ids` with it, unless you use the key of a scanner or clerk.
    code: Option<String>,
    /// Alternative to `code`, for an attendee who was found by name.
    #[schema(value_type = Option<String>)]
    ticket_id: Option<TicketId>,
    /// With `code`: checks in this ticket of the code's `group` instead. It needs no permission to search.
    #[schema(value_type = Option<String>)]
    companion_id: Option<TicketId>,
    /// Name of the gate. A scanner always uses its assigned gate.
    gate: Option<String>,
    /// Whether the attendee is leaving.
    #[serde(default)]
    is_exit: bool,
    /// The performances that this door admits to.
    /// Without any, an entry is refused as `other_date` outside the period from `admits_from` to `admits_until` in the box
    /// office's list of performances. That is usually the performance's day, until the next one in its hall is due.
    #[serde(default)]
    #[schema(value_type = Vec<String>)]
    performance_ids: Vec<PerformanceId>,
    /// A random key for each scan. An accepted scan counts once, however often it is sent.
    key: Option<String>,
    /// For an offline scan, the time of passage. The passage is recorded even if the ticket was invalid.
    #[schema(value_type = Option<String>, format = DateTime)]
    at: Option<Timestamp>,
}

constraints!(ScanForm {
    ticket_id: prefixed_id(TicketId::PREFIX),
    companion_id: prefixed_id(TicketId::PREFIX),
    gate: optional_line(NAME_CHARS_MAX),
    performance_ids: each_item(prefixed_id(PerformanceId::PREFIX))
});

/// Scans in chronological order.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ScanBatch {
    scans: Vec<ScanForm>,
}

constraints!(ScanBatch { scans: max_items(BATCH_SCANS_MAX) });

/// A scan to undo.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct UndoScanForm {
    /// The scanned code. For an old barcode, send the id of the verdict's ticket instead.
    code: Option<String>,
    /// Alternative to `code`.
    #[schema(value_type = Option<String>)]
    ticket_id: Option<TicketId>,
    /// The `key` that the caller sent with the scan. The organizer may omit it to undo the ticket's last scan.
    key: Option<String>,
}

constraints!(UndoScanForm { ticket_id: prefixed_id(TicketId::PREFIX) });

/// The verdict on a scan.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Checkin)]
struct CheckinResult {
    /// `admitted`, `used` or `refused`; for an exit, `left` or `refused`.
    result: &'static str,
    /// Reason for a refusal: `forged`, `not_here`, `other_date`, `unknown`, `cancelled`, `given_away`,
    /// `blocked`, `too_early`, `too_late`, `other_gate` or `not_inside`.
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<&'static str>,
    /// Time of the ticket's first entry, excluding this scan.
    #[serde(skip_serializing_if = "Option::is_none")]
    first_at: Option<String>,
    /// Gate of the ticket's first entry.
    #[serde(skip_serializing_if = "Option::is_none")]
    first_gate: Option<String>,
    /// Null if the code is not for this venue.
    ticket: Option<ScannedTicket>,
    /// Attendance of the performance. Omitted if the scan was rejected before it was recorded.
    #[serde(skip_serializing_if = "Option::is_none")]
    count: Option<AttendanceBody>,
    /// Whether an offline box office cannot judge this code, because another node may have issued it since. Decide as if
    /// you were offline, and report the scan again until this field is missing. Omitted if false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_inconclusive: bool,
}

/// A scanned ticket. The holder's fields are missing if a branch has not reported the sale yet.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct ScannedTicket {
    #[schema(value_type = String)]
    id: TicketId,
    booking_number: String,
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// Title of the event.
    title: String,
    starts_at: String,
    /// If the ticket was exchanged for one that is valid, its seat, and its performance if that is another one.
    #[serde(skip_serializing_if = "Option::is_none")]
    exchanged_for: Option<String>,
    #[serde(flatten)]
    bearer: Option<TicketHolderInfo>,
}

/// Details of a ticket's holder and seat. For an old barcode, only staff who may search get the name, note and answers.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TicketBearer)]
pub(super) struct TicketHolderInfo {
    /// The attendee's name, or else the holder's; may be empty.
    name: String,
    /// Section, row and seat.
    place: String,
    /// Concession, price category, and any wheelchair space, companion seat or restricted view.
    kind: String,
    /// `wheelchair` for a wheelchair space, or `companion` for a companion seat. Otherwise omitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    seat_kind: Option<&'static str>,
    /// Index of the price category, as used in the door manifest's `bars`.
    category: u8,
    /// The box office's note for door staff.
    note: String,
    /// The buyer's answers that are meant for door staff. Omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    answers: Vec<DoorAnswer>,
    /// The add-ons of the whole booking. Omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    add_ons: Vec<DoorAddOn>,
    /// The valid tickets that the buyer holds in this booking, if this is one of several. Otherwise omitted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    group: Vec<TicketRun>,
}

/// Attendance counts.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = DoorCount)]
pub(super) struct AttendanceBody {
    /// Number of tickets used.
    admitted: u32,
    /// Number of attendees inside: entries minus exits.
    inside: u32,
    /// Entries allowed by an offline scanner that the ledger would have refused. A performance's `door/count` also
    /// includes the entries on lost branch sales.
    objections: u32,
}

impl From<Visitors> for AttendanceBody {
    fn from(Visitors { admitted, inside, objections }: Visitors) -> Self {
        Self { admitted, inside, objections }
    }
}

impl TicketHolderInfo {
    pub(crate) fn new(seating: &Seating, holder: &TicketHolder, texts: Texts) -> Self {
        let OfficeSeat { place, kind, seat_kind, .. } = OfficeSeat::new(seating, texts, &holder.seat);
        Self {
            name: holder.name.clone(),
            place,
            kind,
            seat_kind,
            category: holder.seat.category,
            note: holder.note.clone(),
            answers: DoorAnswer::list(&holder.answers),
            add_ons: DoorAddOn::list(&holder.add_ons),
            group: holder.group.iter().map(TicketRun::from).collect(),
        }
    }
}

impl ScannedTicket {
    pub(crate) fn new(ticket: DoorTicket, texts: Texts, now_ms: u64) -> Self {
        let performance = &ticket.seating.performance;
        Self {
            id: ticket.id,
            booking_number: ticket.number.to_string(),
            exchanged_for: ticket.replacement.map(|new| describe_replacement(&new, texts, now_ms)),
            performance_id: performance.id,
            title: ticket.title,
            starts_at: format_timestamp(performance.schedule.starts_at_ms),
            bearer: ticket.holder.map(|holder| TicketHolderInfo::new(&ticket.seating, &holder, texts)),
        }
    }
}

fn describe_replacement(new: &ReplacementTicket, texts: Texts, now_ms: u64) -> String {
    let seat = format_seat_with_kind(texts, &new.map, new.seat);
    let Some(details) = &new.other_performance else { return seat };
    let start = texts.format_time(details.performance.schedule.starts_at_ms, &details.zone, now_ms);
    format!("{}, {}, {seat}", details.event.facts.title, start.text)
}

impl CheckinResult {
    fn new(verdict: ScanVerdict, texts: Texts, now_ms: u64) -> Self {
        let (result, reason) = match verdict.denial {
            None => (if verdict.is_exit { "left" } else { "admitted" }, None),
            Some(Denial::Used) => ("used", None),
            Some(denial) => ("refused", Some(denial_name(denial))),
        };
        let (first_at, first_gate) =
            verdict.first.map(|first| (format_timestamp(first.at_ms), first.gate)).unzip();
        Self {
            result,
            reason,
            first_at,
            first_gate,
            ticket: verdict.ticket.map(|ticket| ScannedTicket::new(ticket, texts, now_ms)),
            count: verdict.count.map(Into::into),
            is_inconclusive: verdict.is_inconclusive,
        }
    }
}

impl From<ScanForm> for ScanRequest {
    fn from(form: ScanForm) -> Self {
        Self {
            code: form.code,
            ticket: form.ticket_id,
            companion: form.companion_id,
            gate: form.gate,
            is_exit: form.is_exit,
            performances: form.performance_ids,
            key: form.key,
            passed_at_ms: form.at.map(|at| u64::try_from(at.as_millisecond()).unwrap_or(0)),
        }
    }
}

/// Check in a ticket
///
/// The venue's ledger decides, so all gates see the same state. For the venue's scanners, clerks and
/// organizer.
#[utoipa::path(
    post, path = routes::CHECKINS.path, tag = "box office", request_body = ScanForm,
    responses((status = 200, description = "The verdict", body = CheckinResult)),
)]
async fn check_in(
    context: RequestContext,
    RequestLanguage(texts): RequestLanguage,
    key: IdempotencyKey,
    Json(form): Json<ScanForm>,
) -> Result<axum::Json<CheckinResult>, Problem> {
    let verdict = check_ins::check_in(&context, &[form.into()], guest_tokens::new_secret(&key)).await?.pop();
    let verdict = verdict.ok_or_else(|| Problem::unexpected(&"no verdict"))?;
    Ok(axum::Json(CheckinResult::new(verdict, texts, context.now_ms())))
}

/// Check in several tickets or upload offline scans
#[utoipa::path(
    post, path = routes::CHECKINS_BATCH.path, tag = "box office", request_body = ScanBatch,
    responses((status = 200, description = "The verdict on each scan, in request order", body = PagedList<CheckinResult>)),
)]
async fn check_in_batch(
    context: RequestContext,
    RequestLanguage(texts): RequestLanguage,
    key: IdempotencyKey,
    Json(batch): Json<ScanBatch>,
) -> Result<axum::Json<PagedList<CheckinResult>>, Problem> {
    if batch.scans.len() > BATCH_SCANS_MAX {
        return Err(Problem::invalid("/scans", &format!("at most {BATCH_SCANS_MAX} scans per request")));
    }
    let scans: Vec<ScanRequest> = batch.scans.into_iter().map(Into::into).collect();
    let verdicts = check_ins::check_in(&context, &scans, guest_tokens::new_secret(&key)).await?;
    let items = verdicts.into_iter().map(|verdict| CheckinResult::new(verdict, texts, context.now_ms()));
    Ok(axum::Json(PagedList::new(items.collect(), None::<()>)))
}

/// Undo a scan
///
/// The scan no longer counts, but stays in the ticket's history with the caller's name. A ticket without other
/// entries is unused again. Staff can undo their own scans; members of the venue's organization who may edit
/// orders can undo any.
#[utoipa::path(
    post, path = routes::CHECKINS_UNDO.path, tag = "box office", request_body = UndoScanForm,
    responses((status = 200, description = "The performance's attendance without the scan", body = AttendanceBody)),
)]
async fn undo_check_in(
    context: RequestContext,
    key: IdempotencyKey,
    Json(form): Json<UndoScanForm>,
) -> Result<axum::Json<AttendanceBody>, Problem> {
    let UndoScanForm { code, ticket_id, key: scan } = form;
    let count =
        check_ins::undo_check_in(&context, key.key(), code.as_deref(), ticket_id, scan.as_deref()).await?;
    Ok(axum::Json(count.into()))
}
