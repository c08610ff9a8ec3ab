//! Door scanning: verifies ticket codes, and encrypts guest names for scanners, which may get lost.

use data_encoding::BASE64URL_NOPAD;
use marquee_cluster::replica::Replica;
use marquee_ledger::office::door::{Denial, DoorCommand, Scan, ScanResult};
use marquee_ledger::office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{OfficeId, PerformanceId};
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::digest::{SHA256, digest};

#[doc(hidden)]
pub use crate::compat::office::door::*;
use crate::selling::codes::{TicketClaims, TicketKeys};
use crate::selling::{SalesError, unexpected_outcome};

/// A scanner that is not assigned to specific performances accepts tickets for those that start within this
/// time before or after now.
const ADMISSION_WINDOW_MS: u64 = 12 * 3_600_000;

/// Verifies a ticket code and returns its claims, if it belongs to this office's venue.
pub fn verify_ticket_code(keys: &TicketKeys, office: OfficeId, code: &str) -> Result<TicketClaims, Denial> {
    let said = TicketClaims::parse_unverified(code).ok_or(Denial::Forged)?;
    if said.ticket.partition() != office.venue() || said.performance.office() != office {
        return Err(Denial::NotHere);
    }
    // Skip the expiry check. The performance may have been rescheduled, so the ledger decides whether it is
    // too late.
    keys.verify(code, 0).map_err(|_not_ours| Denial::Forged)
}

/// Returns whether a scanner accepts tickets for `performance`. The performance must be in `named`, or be one
/// of today's performances if `named` is empty. On a day without performances, any is accepted.
#[must_use]
pub fn admits_performance(replica: &Replica, named: &[PerformanceId], performance: PerformanceId) -> bool {
    if !named.is_empty() {
        return named.contains(&performance);
    }
    let (catalog, now_ms) = (replica.catalog_cache().read(), replica.now_ms());
    if catalog
        .performance_or_draft(performance)
        .is_some_and(|known| known.schedule.starts_at_ms.abs_diff(now_ms) <= ADMISSION_WINDOW_MS)
    {
        return true;
    }
    let mut today = catalog
        .performances_between(now_ms.saturating_sub(ADMISSION_WINDOW_MS), now_ms + ADMISSION_WINDOW_MS);
    !today.any(|other| {
        other.id.office() == performance.office() && other.status == PerformanceStatus::Scheduled
    })
}

/// Submits a scan to the ledger and returns its verdict.
pub async fn submit_scan(replica: &Replica, scan: Scan) -> Result<ScanResult, SalesError> {
    let outcome = super::submit_action(
        replica,
        None,
        scan.performance.office(),
        OfficeCommand::Door(DoorCommand::Scan(scan)),
    )
    .await?;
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
