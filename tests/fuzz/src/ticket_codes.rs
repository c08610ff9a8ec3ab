//! Ticket codes. The input is verified as a code, and also supplies claims that are signed with a test key.

use std::fs;
use std::sync::LazyLock;

use marquee_ledger::{OrderId, PerformanceId, TicketId};
use marquee_services::tickets::codes::{TicketClaims, TicketKeys};
use marquee_state::keys::KeyFolder;

use crate::{NOW_MS, numbers};

/// The key is fixed, so that a saved input behaves the same in every process.
static KEYS: LazyLock<TicketKeys> = LazyLock::new(|| {
    let data_dir = tempfile::tempdir().unwrap();
    let folder = KeyFolder::open(data_dir.path()).unwrap();
    fs::write(data_dir.path().join("keys/ticket-1.key"), "2a".repeat(32)).unwrap();
    TicketKeys::open(&folder).unwrap()
});

pub(crate) fn run(input: &[u8]) -> bool {
    let [ticket, performance, serial, start] = numbers(input);
    let claims = TicketClaims {
        ticket: TicketId(ticket),
        performance: PerformanceId(performance),
        serial: serial as u32,
        // A code has 48 bits for the start.
        starts_at_ms: (start as u64) >> 16,
    };
    assert_eq!(KEYS.verify(&KEYS.sign_code(&claims), 0), Ok(claims));

    let code = String::from_utf8_lossy(input);
    let unverified = TicketClaims::parse_unverified(&code);
    let Ok(verified) = KEYS.verify(&code, NOW_MS) else { return false };
    assert_eq!(unverified, Some(verified));
    assert_eq!(KEYS.sign_code(&verified), code, "a ticket must have only one valid code per key");
    true
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let claims = TicketClaims {
        ticket: OrderId::from_parts(NOW_MS, 7, 41).ticket(2),
        performance: PerformanceId::from_parts(NOW_MS, 7, 3),
        serial: 1,
        starts_at_ms: NOW_MS,
    };
    vec![KEYS.sign_code(&claims).into_bytes()]
}
