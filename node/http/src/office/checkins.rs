//! Ticket scans at the door. An invalid code produces a verdict, not an HTTP error.

use std::collections::BTreeMap;

use axum::extract::State;
use futures_util::future::try_join_all;
use jiff::Timestamp;
use marquee_cluster::replica::Failure;
use marquee_ledger::attendees::Attendees;
use marquee_ledger::office::OfficeRefusal;
use marquee_ledger::office::door::{Denial, Scan, ScanResult, ScanUndo, Visitors};
use marquee_ledger::office::till::DoorNote;
use marquee_ledger::packages::SeriesTicket;
use marquee_ledger::pricing::OrderLine;
use marquee_ledger::{BookingNumber, OfficeId, Order, PerformanceId, Refusal, TicketId};
use marquee_services::RequestContext;
use marquee_services::office::{door, old_barcodes, read_ledger, staff};
use marquee_services::selling::SalesError;
use marquee_services::selling::codes::TicketClaims;
use marquee_texts::Texts;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::bookings::OfficeSeat;
use super::door_groups::{TicketRun, companion_claims};
use super::fields::RequestLanguage;
use super::order_lines::{DoorAddOn, DoorAnswer};
use super::staff::{AuthorizedStaff, StaffCredentials, StaffPermission};
use crate::api::display_text::format_seat_with_kind;
use crate::api::timestamps::format_timestamp;
use crate::extract::{IdempotencyKey, Json, PagedList};
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::selling::selection::SeatResolver;
use crate::{App, Problem, routes, selling::guest_tokens};

/// Maximum number of scans in a batch.
pub(crate) const BATCH_SCANS_MAX: usize = 100;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::CHECKINS, routes!(check_in))
        .api_route(&routes::CHECKINS_BATCH, routes!(check_in_batch))
        .api_route(&routes::CHECKINS_UNDO, routes!(undo_check_in))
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
    /// Defaults to the venue's performances that are running or start within twelve hours of now, or to all if
    /// there are none.
    #[serde(default)]
    #[schema(value_type = Vec<String>)]
    performance_ids: Vec<PerformanceId>,
    /// A random key for each scan. An accepted scan counts once, however often it is sent.
    key: Option<String>,
    /// For an offline scan, the time of passage. The passage is recorded even if the ticket was invalid.
    #[schema(value_type = Option<String>, format = DateTime)]
    at: Option<Timestamp>,
}

/// Scans in chronological order.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ScanBatch {
    scans: Vec<ScanForm>,
}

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
    pub(super) fn new(
        shop: &SeatResolver,
        order: &Order,
        attendees: &Attendees,
        index: u8,
        note: &DoorNote,
        extras: &[OrderLine],
        texts: Texts,
    ) -> Option<Self> {
        let ticket = order.tickets.get(usize::from(index))?;
        let OfficeSeat { place, kind, seat_kind, .. } = OfficeSeat::new(shop, texts, &ticket.place);
        Some(Self {
            name: attendees.ticket_name(order, index.into()).to_owned(),
            place,
            kind,
            seat_kind,
            category: ticket.place.category,
            note: note.text.clone(),
            answers: DoorAnswer::list(order),
            add_ons: DoorAddOn::list(extras),
            group: TicketRun::group_of(order, index),
        })
    }

    pub(super) fn remove_personal_data(&mut self) {
        self.name.clear();
        self.note.clear();
        self.answers.clear();
    }
}

impl ScannedTicket {
    pub(super) fn load(
        app: &App,
        id: TicketId,
        performance_id: PerformanceId,
        texts: Texts,
    ) -> Result<Option<Self>, Problem> {
        let Some(showing) = app.selling.performance_details_or_draft(performance_id) else { return Ok(None) };
        let known = read_ledger(&app.replica, |ledger| {
            ledger
                .order(id.order())?
                .map(|order| Ok((ledger.door_note(&order)?, ledger.sold_extras(&order)?, order)))
                .transpose()
        })?;
        let shop = SeatResolver::for_published_or_draft(app, performance_id)?;
        let attendees = read_ledger(&app.replica, |ledger| ledger.attendees(id.order()))?;
        let order = known.as_ref().map(|(_note, _extras, order)| order);
        Ok(Some(Self {
            id,
            booking_number: order.map_or_else(|| id.order().into(), shown_number).to_string(),
            exchanged_for: order.map_or(Ok(None), |order| describe_replacement(app, texts, order, id))?,
            performance_id,
            title: showing.event.facts.title.clone(),
            starts_at: format_timestamp(showing.performance.schedule.starts_at_ms),
            bearer: known.and_then(|(note, extras, order)| {
                TicketHolderInfo::new(&shop, &order, &attendees, id.index()?, &note, &extras, texts)
            }),
        }))
    }
}

/// Follows the exchanges of a ticket, and describes the valid one that has replaced it.
fn describe_replacement(
    app: &App,
    texts: Texts,
    old: &Order,
    id: TicketId,
) -> Result<Option<String>, Problem> {
    let successor = |order: &Order, index: u8| {
        order.successors().iter().find_map(|later| {
            Some((later.order, later.tickets.iter().position(|replaced| *replaced == index)?))
        })
    };
    let mut next = id.index().and_then(|index| successor(old, index));
    while let Some((order, index)) = next {
        let Some(new) = read_ledger(&app.replica, |ledger| ledger.order(order))? else { break };
        // The cast is safe: an order has at most 200 tickets.
        next = successor(&new, index as u8);
        if new.valid_ticket_indices().contains(&index)
            && let Some(details) = app.selling.performance_details_or_draft(new.performance)
        {
            let hall = app.selling.seat_map(&details.performance)?;
            let seat = format_seat_with_kind(texts, &hall, new.tickets[index].place.place);
            if new.performance == old.performance {
                return Ok(Some(seat));
            }
            let start =
                texts.format_time(details.performance.schedule.starts_at_ms, &details.zone, app.now_ms());
            return Ok(Some(format!("{}, {}, {seat}", details.event.facts.title, start.text)));
        }
    }
    Ok(None)
}

/// Returns the number that the buyer knows. The e-mail about a seat move has only that of the purchase.
pub(super) fn shown_number(order: &Order) -> BookingNumber {
    BookingNumber::from(if order.is_seat_move() { order.purchase_id() } else { order.id })
}

pub(super) const fn denial_name(denial: Denial) -> &'static str {
    match denial {
        Denial::Used => "used",
        Denial::Forged => "forged",
        Denial::NotHere => "not_here",
        Denial::OtherDate => "other_date",
        Denial::Unknown => "unknown",
        Denial::Cancelled => "cancelled",
        Denial::GivenAway => "given_away",
        Denial::Blocked => "blocked",
        Denial::TooEarly => "too_early",
        Denial::TooLate => "too_late",
        Denial::OtherGate => "other_gate",
        Denial::NotInside => "not_inside",
    }
}

impl CheckinResult {
    const fn refused(denial: Denial, ticket: Option<ScannedTicket>) -> Self {
        Self {
            result: "refused",
            reason: Some(denial_name(denial)),
            first_at: None,
            first_gate: None,
            ticket,
            count: None,
            is_inconclusive: false,
        }
    }
}

impl ScanForm {
    fn claimed_ticket_id(&self) -> Option<TicketId> {
        claimed_ticket_id(self.code.as_deref(), self.ticket_id)
    }

    fn old_barcode(&self) -> Option<&str> {
        self.code.as_deref().map(str::trim).filter(|code| TicketClaims::parse_unverified(code).is_none())
    }

    fn passed_at_ms(&self) -> Option<u64> {
        self.at.map(|at| u64::try_from(at.as_millisecond()).unwrap_or(0))
    }

    fn claims(
        &self,
        app: &App,
        own: Result<TicketClaims, Denial>,
    ) -> Result<Result<TicketClaims, Denial>, Failure> {
        match (own, self.companion_id) {
            (Ok(shown), Some(companion)) => companion_claims(app, shown, companion),
            (claims, _) => Ok(claims),
        }
    }

    fn own_claims(&self, app: &App, office: OfficeId) -> Result<Result<TicketClaims, Denial>, Failure> {
        let Some(barcode) = self.old_barcode() else {
            return verified_claims(app, office, self.code.as_deref(), self.ticket_id);
        };
        let claims = old_barcodes::find_claims(
            &app.replica,
            office,
            barcode,
            &self.performance_ids,
            self.passed_at_ms(),
        )?;
        Ok(claims.ok_or_else(|| self.denial_without_ticket()))
    }

    /// Returns whether another node may have issued the scanned code, whose verified claims are `own`, after this ledger's
    /// last news. The ledger then cannot judge the other tickets of its booking either.
    fn has_newer_code(&self, app: &App, own: Option<TicketClaims>) -> Result<bool, Failure> {
        let own = own.filter(|own| {
            self.code.as_deref().is_some_and(|code| TicketClaims::names_cluster_key(code.trim()))
                && self.companion_id.is_none_or(|companion| companion.order() == own.ticket.order())
        });
        let Some(own) = own else { return Ok(false) };
        read_ledger(&app.replica, |ledger| door::is_newer_than_ledger(ledger, &own))
    }

    /// Only its order can verify a series barcode. The scan may not name that order's venue, and a restore or a takeover
    /// may have lost the order.
    fn denial_without_ticket(&self) -> Denial {
        let is_series = self.old_barcode().and_then(SeriesTicket::first_ticket).is_some();
        if is_series { Denial::Unknown } else { Denial::Forged }
    }
}

/// A scan whose ticket has been looked up.
struct ResolvedScan<'f> {
    form: &'f ScanForm,
    /// The verified claims of the scanned ticket itself. For a companion, they differ from `claims`.
    own: Option<TicketClaims>,
    claims: Result<TicketClaims, Denial>,
    key: u128,
    gate: String,
}

/// Returns the ticket that a request claims to be for, without verifying the code.
fn claimed_ticket_id(code: Option<&str>, ticket: Option<TicketId>) -> Option<TicketId> {
    code.map_or(ticket, |code| Some(TicketClaims::parse_unverified(code.trim())?.ticket))
}

/// Verifies a request's code, or looks up its ticket if it has no code.
fn verified_claims(
    app: &App,
    office: OfficeId,
    code: Option<&str>,
    ticket: Option<TicketId>,
) -> Result<Result<TicketClaims, Denial>, Failure> {
    Ok(match code {
        Some(code) => door::verify_ticket_code(app.selling.ticket_keys(), office, code.trim()),
        None => ticket
            .map_or(Ok(None), |ticket| current_ticket_claims(app, office, ticket))?
            .ok_or(Denial::Unknown),
    })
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
    State(app): State<App>,
    who: StaffCredentials,
    RequestLanguage(texts): RequestLanguage,
    key: IdempotencyKey,
    Json(form): Json<ScanForm>,
) -> Result<axum::Json<CheckinResult>, Problem> {
    let verdict = process_scans(&app, who, &key, &[form], texts).await?.pop();
    verdict.map(axum::Json).ok_or_else(|| Problem::unexpected(&"no verdict"))
}

/// Check in several tickets or upload offline scans
#[utoipa::path(
    post, path = routes::CHECKINS_BATCH.path, tag = "box office", request_body = ScanBatch,
    responses((status = 200, description = "The verdict on each scan, in request order", body = PagedList<CheckinResult>)),
)]
async fn check_in_batch(
    State(app): State<App>,
    who: StaffCredentials,
    RequestLanguage(texts): RequestLanguage,
    key: IdempotencyKey,
    Json(batch): Json<ScanBatch>,
) -> Result<axum::Json<PagedList<CheckinResult>>, Problem> {
    if batch.scans.len() > BATCH_SCANS_MAX {
        return Err(Problem::invalid("/scans", &format!("at most {BATCH_SCANS_MAX} scans per request")));
    }
    Ok(axum::Json(PagedList::new(process_scans(&app, who, &key, &batch.scans, texts).await?, None::<()>)))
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
    State(app): State<App>,
    who: StaffCredentials,
    context: RequestContext,
    key: IdempotencyKey,
    Json(form): Json<UndoScanForm>,
) -> Result<axum::Json<AttendanceBody>, Problem> {
    let claimed = claimed_ticket_id(form.code.as_deref(), form.ticket_id)
        .ok_or_else(|| Problem::invalid("/code", "specify a ticket's \"code\" or \"ticket_id\""))?;
    let office = OfficeId::for_venue(claimed.partition());
    let worker = if door::may_undo_any_scan(&context, office) {
        None
    } else {
        Some(who.authorize(&app, office, StaffPermission::Scanning)?)
    };
    // Otherwise a clerk could turn any used ticket into an unused one and return it.
    if form.key.is_none() && worker.is_some() {
        return Err(Problem::forbidden(
            "send the \"key\" of your own scan; only the venue's organizer can undo other scans",
        ));
    }
    let TicketClaims { ticket, performance, .. } =
        verified_claims(&app, office, form.code.as_deref(), form.ticket_id)?
            .map_err(|_denial| Problem::not_found("ticket"))?;
    let scan_by = |name: &str| form.key.as_ref().map(|key| scan_idempotency_key(name, key));
    let result = if let Some(worker) = worker {
        let undo = ScanUndo { ticket, performance, key: scan_by(&worker.name), by: worker.name };
        door::undo_scan(&app.replica, key.key(), undo).await?
    } else {
        let scan = scan_by(&context.account()?.account.to_string());
        door::undo_any_scan(&context, key.key(), ticket, performance, scan).await?
    };
    Ok(axum::Json(result.count.into()))
}

/// Decides a batch of scans. Scans of one ticket run in order; different tickets run concurrently.
async fn process_scans(
    app: &App,
    who: StaffCredentials,
    key: &IdempotencyKey,
    forms: &[ScanForm],
    texts: Texts,
) -> Result<Vec<CheckinResult>, Problem> {
    if forms.iter().any(|form| form.code.is_none() && form.ticket_id.is_none()) {
        return Err(Problem::invalid("/code", "specify \"code\" or \"ticket_id\""));
    }
    let office = match who {
        StaffCredentials::Key(key) if !key.office.is_venue_office() => {
            return Err(OfficeRefusal::OtherOffice.into());
        }
        StaffCredentials::Key(key) => Some(key.office),
        StaffCredentials::Account(_) => {
            let named = forms
                .iter()
                .find_map(ScanForm::claimed_ticket_id)
                .map(|ticket| OfficeId::for_venue(ticket.partition()))
                .or_else(|| forms.iter().find_map(|form| Some(form.performance_ids.first()?.office())));
            named.filter(|office| staff::office_venue(&app.replica, *office).is_some())
        }
    };
    let Some(office) = office else {
        return Ok(forms
            .iter()
            .map(|form| CheckinResult::refused(form.denial_without_ticket(), None))
            .collect());
    };
    let worker = who.authorize(
        app,
        office,
        if forms.iter().all(|form| form.code.is_some()) {
            StaffPermission::Scanning
        } else {
            StaffPermission::Searching
        },
    )?;
    let request = guest_tokens::new_secret(key).0;
    let mut by_ticket = BTreeMap::<_, Vec<_>>::new();
    for (nth, form) in (0_u128..).zip(forms) {
        let own = form.own_claims(app, office)?;
        let scan = ResolvedScan {
            form,
            own: own.ok(),
            claims: form.claims(app, own)?,
            key: form.key.as_ref().map_or(request ^ nth, |key| scan_idempotency_key(&worker.name, key)),
            gate: worker.resolve_gate(form.gate.as_deref())?,
        };
        by_ticket.entry(scan.claims.ok().map(|claims| claims.ticket)).or_default().push((nth, scan));
    }
    let worker = &worker;
    let mut deciding = Vec::with_capacity(by_ticket.len());
    for scans in by_ticket.into_values() {
        deciding.push(async move {
            let mut verdicts = Vec::with_capacity(scans.len());
            for (nth, scan) in scans {
                verdicts.push((nth, process_scan(app, office, worker, scan, texts).await?));
            }
            Ok::<_, Problem>(verdicts)
        });
    }
    let in_order: BTreeMap<_, _> = try_join_all(deciding).await?.into_iter().flatten().collect();
    Ok(in_order.into_values().collect())
}

/// Hashes a scan's idempotency key with the scanner's name, so that two scanners that both count from 1 do
/// not collide.
fn scan_idempotency_key(worker: &str, key: &str) -> u128 {
    let mut hash = [0; 16];
    blake3::Hasher::new()
        .update(worker.as_bytes())
        .update(b"\n")
        .update(key.as_bytes())
        .finalize_xof()
        .fill(&mut hash);
    u128::from_be_bytes(hash)
}

async fn process_scan(
    app: &App,
    office: OfficeId,
    worker: &AuthorizedStaff,
    scan: ResolvedScan<'_>,
    texts: Texts,
) -> Result<CheckinResult, Problem> {
    let ResolvedScan { form, own, claims, key, gate } = scan;
    let may_be_promoted = may_miss_promotion(app);
    let TicketClaims { ticket, performance, serial, .. } = match claims {
        Ok(claims) => claims,
        Err(denial) => {
            tracing::info!(%office, gate, ?denial, has_passed = form.at.is_some(), "scan rejected: invalid ticket code");
            let is_inconclusive = may_be_promoted && form.has_newer_code(app, own)?;
            return Ok(CheckinResult { is_inconclusive, ..CheckinResult::refused(denial, None) });
        }
    };
    let mut shown = ScannedTicket::load(app, ticket, performance, texts)?;
    // Otherwise a lost scanner could list the guests by guessing barcodes.
    if form.old_barcode().is_some_and(|barcode| SeriesTicket::first_ticket(barcode).is_none())
        && !worker.may_search()
        && let Some(ScannedTicket { bearer: Some(holder), .. }) = &mut shown
    {
        holder.remove_personal_data();
    }
    if form.at.is_none() && !door::admits_performance(&app.replica, &form.performance_ids, performance) {
        return Ok(CheckinResult::refused(Denial::OtherDate, shown));
    }
    let (passed_at_ms, by) = (form.passed_at_ms(), worker.name.clone());
    let scan =
        Scan { key, ticket, performance, serial, gate, is_exit: form.is_exit, passed_at_ms, by, day: None };
    let ScanResult { denial, first, count } = match door::submit_scan(&app.replica, scan).await {
        Err(SalesError::Refused(Refusal::UnknownPerformance)) => {
            return Ok(CheckinResult::refused(Denial::Unknown, shown));
        }
        decided => decided?,
    };
    let (result, reason) = match denial {
        None => (if form.is_exit { "left" } else { "admitted" }, None),
        Some(Denial::Used) => ("used", None),
        Some(denial) => ("refused", Some(denial_name(denial))),
    };
    let (first_at, first_gate) = first.map(|first| (format_timestamp(first.at_ms), first.gate)).unzip();
    let is_inconclusive = may_be_promoted && form.has_newer_code(app, own)?;
    Ok(CheckinResult {
        result,
        reason,
        first_at,
        first_gate,
        ticket: shown,
        count: Some(count.into()),
        is_inconclusive,
    })
}

/// Returns whether this node is a box office without current news from the directory. It then cannot know whether its
/// venues were taken over and sell elsewhere. That lasts a little longer than an outage.
fn may_miss_promotion(app: &App) -> bool {
    app.replica.context().views.current().is_box_office(app.geo.local_node_id())
        && !crate::web::staleness::is_directory_current(app)
}

/// Returns the ticket id, performance and serial that the ticket's current QR code would contain, for a
/// check-in without a code.
fn current_ticket_claims(
    app: &App,
    office: OfficeId,
    ticket: TicketId,
) -> Result<Option<TicketClaims>, Failure> {
    let order = read_ledger(&app.replica, |ledger| ledger.office_order(office, ticket.order()))?;
    Ok(order.and_then(|order| {
        let serial = order.tickets.get(usize::from(ticket.index()?))?.serial;
        Some(TicketClaims { ticket, performance: order.performance, serial, starts_at_ms: 0 })
    }))
}
