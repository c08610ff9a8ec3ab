//! Order counts per minute.

use marquee_ledger::order::OrderStatus;
use marquee_ledger::read::Reader;
use marquee_ledger::{OrderId, PerformanceId};

use super::{MAX_SCANNED_ORDERS, SCAN_BATCH_SIZE};
use crate::replica::Failure;

/// Number of minutes reported.
pub const WINDOW_MINUTES: usize = 30;
const MINUTE_MS: u64 = 60_000;

/// Counts the orders placed in each of the last [`WINDOW_MINUTES`] minutes, ending with the current one. Expired,
/// declined and unfulfilled orders are excluded. Only the first [`MAX_SCANNED_ORDERS`] orders in the period are
/// scanned.
///
/// # Errors
/// If reading the state fails.
pub fn orders_per_minute(
    ledger: &Reader<'_>,
    performance: PerformanceId,
    now_ms: u64,
) -> Result<[u32; WINDOW_MINUTES], Failure> {
    let mut minutes = [0; WINDOW_MINUTES];
    let this = now_ms / MINUTE_MS;
    let first = (this + 1).saturating_sub(WINDOW_MINUTES as u64);
    // Ids begin with their creation time.
    let mut after = OrderId::from_parts(first * MINUTE_MS, 0, 0);
    for _ in 0..MAX_SCANNED_ORDERS / SCAN_BATCH_SIZE {
        let orders = ledger.performance_orders(performance, Some(after), SCAN_BATCH_SIZE)?;
        for order in &orders {
            let counts = match order.status {
                OrderStatus::AwaitingPayment | OrderStatus::Booked | OrderStatus::Cancelled => true,
                OrderStatus::Lapsed | OrderStatus::Declined | OrderStatus::Unfulfilled => false,
            };
            let minute = (order.placed_at_ms / MINUTE_MS).clamp(first, this) - first;
            // The index is below `WINDOW_MINUTES`.
            if counts && let Some(count) = minutes.get_mut(minute as usize) {
                *count += 1;
            }
        }
        let Some(last) = orders.last().filter(|_last| orders.len() == SCAN_BATCH_SIZE) else { break };
        after = last.id;
    }
    Ok(minutes)
}
