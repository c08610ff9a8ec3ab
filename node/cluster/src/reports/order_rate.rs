//! Order counts per minute.

use marquee_ledger::order::OrderStatus;
use marquee_ledger::read::Reader;
use marquee_ledger::{OrderId, PerformanceId};

use crate::replica::Failure;

/// Number of minutes reported.
pub(crate) const WINDOW_MINUTES: usize = 30;
const MINUTE_MS: u64 = 60_000;

/// Counts the orders placed in each of the last [`WINDOW_MINUTES`] minutes, ending with the current one. Expired,
/// declined and unfulfilled orders are excluded.
///
/// # Errors
/// If reading the state fails.
pub(crate) fn orders_per_minute(
    ledger: &Reader<'_>,
    performance: PerformanceId,
    now_ms: u64,
) -> Result<[u32; WINDOW_MINUTES], Failure> {
    let mut minutes = [0; WINDOW_MINUTES];
    let this = now_ms / MINUTE_MS;
    let first = (this + 1).saturating_sub(WINDOW_MINUTES as u64);
    // Ids begin with their creation time.
    ledger.for_each_order_status(
        performance,
        OrderId::from_parts(first * MINUTE_MS, 0, 0),
        &mut |id, status| match status {
            OrderStatus::AwaitingPayment | OrderStatus::Booked | OrderStatus::Cancelled => {
                minutes[((id.millis() / MINUTE_MS).clamp(first, this) - first) as usize] += 1;
            }
            OrderStatus::Lapsed | OrderStatus::Declined | OrderStatus::Unfulfilled => {}
        },
    )?;
    Ok(minutes)
}
