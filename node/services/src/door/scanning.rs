//! Door scanning: stores door rules and notes, verifies ticket codes, and encrypts guest names for scanners, which
//! may get lost.

use data_encoding::BASE64URL_NOPAD;
use jiff::tz::TimeZone;
use marquee_cluster::audit_notes::note_change;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::box_office::till::{DeskCommand, DoorNote};
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::door::{AdmissionRules, Denial, DoorCommand, Scan, ScanResult, ScanUndo};
use marquee_ledger::orders::order::TicketStatus;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, OfficeId, OrderId, PerformanceId, Refusal, RequestKey, TicketId};
use marquee_state::catalog::program_day;
use marquee_state::organizations::{Permission, Resource};
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::digest::{SHA256, digest};

use super::admission_window;
use crate::box_office::staff_access::{StaffPermission, authorize, require_manager, require_venue};
use crate::box_office::{Parsed, read_ledger, staff, submit_action};
use crate::sales::{SalesError, unexpected_outcome};
use crate::tickets::codes::{TicketClaims, TicketKeys};
use crate::{Problem, RequestContext};

/// Like [`rules`], for staff who may scan.
pub fn read_rules(
    context: &RequestContext,
    office: OfficeId,
    performance: Option<PerformanceId>,
) -> Result<AdmissionRules, Problem> {
    authorize(context, office, StaffPermission::Scanning)?;
    if performance.is_some_and(|performance| performance.office() != office) {
        return Err(Refusal::UnknownPerformance.into());
    }
    Ok(rules(context.replica(), office, performance)?)
}

/// Like [`set_rules`], for the venue's manager. With `updates_performances`, the venue's default rules also reach the
/// performances whose own rules differ only in the admission window.
#[compile_once]
pub async fn change_rules(
    context: &RequestContext,
    office: OfficeId,
    performance: Option<PerformanceId>,
    rules: Parsed<AdmissionRules>,
    updates_performances: bool,
) -> Result<(), Problem> {
    require_manager(context, office)?;
    let rules = rules?;
    if performance.is_none() && updates_performances {
        admission_window::update_slots(context.replica(), office, &rules).await?;
    }
    Ok(set_rules(context.replica(), office, performance, rules).await?)
}

/// Returns the door rules in effect for a performance, or the venue's default rules for `None`.
pub fn rules(
    replica: &Replica,
    office: OfficeId,
    performance: Option<PerformanceId>,
) -> Result<AdmissionRules, Failure> {
    read_ledger(replica, |ledger| ledger.door_rules(office, performance))
}

/// Replaces the door rules of a performance, or the venue's default rules for `None`.
pub async fn set_rules(
    replica: &Replica,
    office: OfficeId,
    performance: Option<PerformanceId>,
    rules: AdmissionRules,
) -> Result<(), SalesError> {
    submit_action(replica, None, office, OfficeCommand::Door(DoorCommand::SetRules(performance, rules)))
        .await
        .map(drop)
}

/// Replaces an order's note for door staff, which may block its tickets.
pub async fn set_note(
    context: &RequestContext,
    order: OrderId,
    note: Parsed<DoorNote>,
) -> Result<(), Problem> {
    let office = OfficeId::for_venue(order.partition());
    let staff = authorize(context, office, StaffPermission::Counter)?;
    let command =
        DeskCommand::SetNote { order, note: note?, clerk: staff.name, permissions: staff.permissions };
    submit_action(context.replica(), None, office, OfficeCommand::Desk(command)).await?;
    Ok(())
}

/// Returns a denial's name in the API.
#[must_use]
pub const fn denial_name(denial: Denial) -> &'static str {
    match denial {
        Denial::Used => "used",
        Denial::Forged => "forged",
        Denial::NotHere => "not_here",
        Denial::OtherDate => "other_date",
        Denial::Unknown => "unknown",
        Denial::Cancelled => "cancelled",
        Denial::Transferred => "given_away",
        Denial::Blocked => "blocked",
        Denial::TooEarly => "too_early",
        Denial::TooLate => "too_late",
        Denial::OtherGate => "other_gate",
        Denial::NotInside => "not_inside",
    }
}

/// Verifies a ticket code and returns its claims, if it belongs to this office's venue.
pub(super) fn verify_ticket_code(
    keys: &TicketKeys,
    office: OfficeId,
    code: &str,
) -> Result<TicketClaims, Denial> {
    let said = TicketClaims::parse_unverified(code).ok_or(Denial::Forged)?;
    if said.ticket.partition() != office.venue() || said.performance.office() != office {
        return Err(Denial::NotHere);
    }
    // Skip the expiry check. The performance may last for days or have been rescheduled, so the ledger decides
    // whether it is too late.
    keys.verify(code, 0).map_err(|_not_ours| Denial::Forged)
}

/// Returns whether a code describes a sale, payment or transfer that the ledger has not recorded. Branch sales do not
/// count, because the ledger decides those by their allotment.
pub(super) fn is_newer_than_ledger(ledger: &Reader<'_>, claims: &TicketClaims) -> Result<bool, FatalError> {
    let id = claims.ticket.order();
    let Some(order) = ledger.order(id)? else {
        let allotments = ledger.allotments(claims.performance)?;
        return Ok(!allotments.iter().any(|allotment| allotment.id.has_order(id, allotment.seats)));
    };
    let ticket = claims.ticket.index().and_then(|index| order.tickets.get(usize::from(index)));
    Ok(ticket.is_some_and(|ticket| ticket.status == TicketStatus::Pending || ticket.serial < claims.serial))
}

/// Returns the starts of `count` consecutive program days in `zone`, in Unix milliseconds. The first is the day that
/// contains `at_ms`.
pub(super) fn day_starts_ms(zone: &TimeZone, at_ms: u64, count: usize) -> Vec<u64> {
    std::iter::successors(Some(program_day::at(zone, at_ms)), |day| day.tomorrow().ok())
        .take(count)
        .map(|day| program_day::start_ms(zone, day).unwrap_or(0))
        .collect()
}

/// Returns the time zone of a performance's venue, or UTC if this node does not know the performance.
pub(super) fn venue_time_zone(replica: &Replica, performance: PerformanceId) -> TimeZone {
    let catalog = replica.catalog_cache().read();
    catalog.performance_or_draft(performance).map_or(TimeZone::UTC, |known| catalog.time_zone(known.venue))
}

/// Submits a scan to the ledger and returns its verdict. Sets [`Scan::day`].
#[compile_once]
pub async fn submit_scan(replica: &Replica, mut scan: Scan) -> Result<ScanResult, SalesError> {
    let office = scan.performance.office();
    let at_ms = scan.passed_at_ms.unwrap_or(u64::MAX).min(replica.now_ms());
    let starts = day_starts_ms(&venue_time_zone(replica, scan.performance), at_ms, 2);
    scan.day = starts.first().copied().zip(starts.get(1).copied());
    submit_door_command(replica, None, office, DoorCommand::Scan(scan)).await
}

/// Returns whether the caller may undo every scan at an office. The door's records belong to the venue's organization.
#[must_use]
pub fn may_undo_any_scan(context: &RequestContext, office: OfficeId) -> bool {
    staff::office_venue(context.replica(), office)
        .is_some_and(|venue| context.is_allowed(Permission::EditOrders, Resource::Venue(venue.id)))
}

/// Undoes a scan for a member of the venue's organization. Without `scan`, it undoes the ticket's last one.
#[compile_once]
pub async fn undo_any_scan(
    context: &RequestContext,
    key: Option<RequestKey>,
    ticket: TicketId,
    performance: PerformanceId,
    scan: Option<u128>,
) -> Result<ScanResult, Problem> {
    let venue = require_venue(context.replica(), performance.office())?;
    let grant = context.authorize(Permission::EditOrders, Resource::Venue(venue.id))?;
    let undo = ScanUndo { ticket, performance, key: scan, by: grant.account.to_string() };
    let result = undo_scan(context.replica(), key, undo).await?;
    note_change(Some(grant.organization), format!("undid scan ticket={ticket}"));
    Ok(result)
}

/// Undoes a scan and returns the attendance without it.
pub(super) async fn undo_scan(
    replica: &Replica,
    key: Option<RequestKey>,
    undo: ScanUndo,
) -> Result<ScanResult, SalesError> {
    let office = undo.performance.office();
    submit_door_command(replica, key, office, DoorCommand::Undo(undo)).await
}

async fn submit_door_command(
    replica: &Replica,
    key: Option<RequestKey>,
    office: OfficeId,
    command: DoorCommand,
) -> Result<ScanResult, SalesError> {
    let outcome = submit_action(replica, key, office, OfficeCommand::Door(command)).await?;
    if let Some(OfficeOutcome::Scanned(verdict)) = outcome {
        Ok(verdict)
    } else {
        Err(unexpected_outcome(&outcome))
    }
}

/// Encrypts `content` so that only someone with the ticket code can read it. Returns a lookup tag and the
/// ciphertext, both in base64url.
///
/// The tag is the first 16 bytes of the SHA-256 of `tag:` and the code. The ciphertext is a 12-byte nonce
/// followed by AES-256-GCM output, keyed with the SHA-256 of `key:` and the code. Browsers support both
/// algorithms.
#[must_use]
pub fn encrypt_for_ticket(code: &str, mut content: Vec<u8>) -> Option<(String, String)> {
    let hash = |purpose: &str| digest(&SHA256, format!("{purpose}:{code}").as_bytes());
    let key = LessSafeKey::new(UnboundKey::new(&AES_256_GCM, hash("key").as_ref()).ok()?);
    let nonce: [u8; NONCE_LEN] = marquee_state::keys::random_bytes();
    key.seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::empty(), &mut content).ok()?;
    Some((
        BASE64URL_NOPAD.encode(&hash("tag").as_ref()[..16]),
        BASE64URL_NOPAD.encode(&[&nonce[..], &content].concat()),
    ))
}

#[cfg(test)]
mod tests {
    use jiff::Timestamp;

    use super::*;

    fn ms(time: &str) -> u64 {
        u64::try_from(time.parse::<Timestamp>().unwrap().as_millisecond()).unwrap()
    }

    #[test]
    fn days_begin_at_six_local_time_across_a_clock_change() {
        let berlin = TimeZone::get("Europe/Berlin").unwrap();
        let saturday = ms("2027-03-27T06:00+01:00");
        let sunday = ms("2027-03-28T06:00+02:00");
        assert_eq!(day_starts_ms(&berlin, sunday - 1, 2), [saturday, sunday]);
        assert_eq!(day_starts_ms(&berlin, sunday, 1), [sunday]);
    }
}
