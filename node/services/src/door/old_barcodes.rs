//! Finds the ticket that a series barcode, or the old barcode of an imported ticket, stands for.

use data_encoding::BASE64URL_NOPAD;
use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::imports::{MAX_TEXT_BYTES, OLD_BARCODE_SERIAL};
use marquee_ledger::{OfficeId, PerformanceId};
use ring::digest::{SHA256, digest};

use super::admission_period::ScanScope;
use crate::box_office::{read_ledger, staff};
use crate::tickets::codes::TicketClaims;

/// The performances that start within this time are searched first. It covers the longest program day.
const LOOKAHEAD_MS: u64 = 25 * 3_600_000;

/// Returns the claims with which an old barcode is scanned. `is_offline` is set for an uploaded scan.
///
/// A season pass has one barcode for several performances, among which [`preference`] chooses. If the door's performances
/// lack the barcode, an online scan gets any upcoming ticket, which the door refuses with its date.
pub(super) fn find_claims(
    replica: &Replica,
    office: OfficeId,
    barcode: &str,
    scope: ScanScope<'_>,
    is_offline: bool,
) -> Result<Option<TicketClaims>, Failure> {
    if barcode.len() > MAX_TEXT_BYTES {
        return Ok(None);
    }
    let ScanScope { named, at_ms, .. } = scope;
    let at_door = if named.is_empty() {
        unfinished_performances(replica, office, at_ms, at_ms + LOOKAHEAD_MS)
    } else {
        named.iter().copied().filter(|id| id.office() == office).collect()
    };
    let mut found = find_tickets(replica, barcode, &at_door)?;
    if found.is_empty() && !is_offline {
        found = find_tickets(replica, barcode, &unfinished_performances(replica, office, at_ms, u64::MAX))?;
    }
    let mut ranked = Vec::with_capacity(found.len());
    for Candidate { claims, is_preferred } in found {
        let is_accepted = scope.accepts(replica, claims.performance)?;
        ranked.push((preference(is_accepted, is_preferred, claims.starts_at_ms, at_ms), claims));
    }
    Ok(ranked.into_iter().min_by_key(|(rank, _claims)| *rank).map(|(_rank, claims)| claims))
}

/// Returns the sort key of one of a barcode's tickets. First comes a performance that the door accepts, then a valid imported
/// ticket, and then the nearest start. Use is ignored, so that a second scan does not spend the next ticket.
pub(super) const fn preference(
    is_accepted: bool,
    is_preferred: bool,
    starts_at_ms: u64,
    at_ms: u64,
) -> (bool, bool, u64) {
    (!is_accepted, !is_preferred, starts_at_ms.abs_diff(at_ms))
}

/// Returns the digest under which a door's manifest lists a barcode. A short barcode can be guessed from it, so the
/// entry must hold no personal data.
#[must_use]
pub fn barcode_digest(performance: PerformanceId, barcode: &str) -> String {
    BASE64URL_NOPAD.encode(&digest(&SHA256, format!("{performance}:{barcode}").as_bytes()).as_ref()[..16])
}

struct Candidate {
    claims: TicketClaims,
    is_preferred: bool,
}

fn find_tickets(
    replica: &Replica,
    barcode: &str,
    performances: &[PerformanceId],
) -> Result<Vec<Candidate>, Failure> {
    read_ledger(replica, |ledger| {
        let mut found = Vec::new();
        for &performance in performances {
            let (ticket, serial, is_preferred) =
                if let Some(series) = ledger.ticket_by_subscription_barcode(performance, barcode)? {
                    // Otherwise a subscriber who gave away the matinee would enter it with the evening's ticket.
                    (series.ticket, series.serial, true)
                } else if let Some(ticket) = ledger.ticket_by_barcode(performance, barcode)? {
                    let is_valid =
                        ledger.order(ticket.order())?.zip(ticket.index()).is_some_and(|(order, index)| {
                            order.denial_reason(index, OLD_BARCODE_SERIAL).is_none()
                        });
                    (ticket, OLD_BARCODE_SERIAL, is_valid)
                } else {
                    continue;
                };
            let catalog = replica.catalog_cache().read();
            let starts_at_ms =
                catalog.performance_or_draft(performance).map_or(0, |known| known.schedule.starts_at_ms);
            let claims = TicketClaims { ticket, performance, serial, starts_at_ms };
            found.push(Candidate { claims, is_preferred });
        }
        Ok(found)
    })
}

fn unfinished_performances(
    replica: &Replica,
    office: OfficeId,
    at_ms: u64,
    last_start_ms: u64,
) -> Vec<PerformanceId> {
    let Some(venue) = staff::office_venue(replica, office) else { return Vec::new() };
    let catalog = replica.catalog_cache().read();
    catalog
        .unfinished_at_venue(venue.id, at_ms)
        .take_while(|performance| performance.schedule.starts_at_ms <= last_start_ms)
        .map(|performance| performance.id)
        .collect()
}
