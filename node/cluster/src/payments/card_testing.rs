//! Detects card testing from the payment results that this node sees, also if it is spread over many IP addresses.

use std::collections::BTreeMap;

use parking_lot::Mutex;

const WINDOW_MS: u64 = 10 * 60_000;
/// A venue is suspected once its blocked payments, plus its declines in excess of its paid orders, reach this number.
const FAILURES_MIN: u64 = 30;
/// An operator who reads the cluster status once a day sees every suspicion.
const SUSPICION_LIFETIME_MS: u64 = 24 * 3_600_000;

/// The result of a buyer's attempt to pay online.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PaymentOutcome {
    /// The gateway captured the payment.
    Paid,
    /// The gateway declined or rejected the payment.
    Declined,
    /// The limit on declined payments kept it from the gateway.
    Blocked,
}

/// Payment results by venue number.
#[derive(Debug, Default)]
pub struct CardTestingMonitor(Mutex<BTreeMap<u32, VenuePayments>>);

#[derive(Debug, Default)]
struct VenuePayments {
    window: Window,
    suspected_until_ms: u64,
    suspicious_total: u64,
    declined_total: u64,
}

#[derive(Debug, Default)]
struct Window {
    until_ms: u64,
    paid: u64,
    declined: u64,
    blocked: u64,
    is_logged: bool,
}

impl CardTestingMonitor {
    /// Counts a result. Logs a suspicion at most once per venue and window.
    pub fn record(&self, venue: u32, outcome: PaymentOutcome, now_ms: u64) {
        let mut venues = self.0.lock();
        let payments = venues.entry(venue).or_default();
        let window = &mut payments.window;
        if window.until_ms <= now_ms {
            *window = Window { until_ms: now_ms + WINDOW_MS, ..Window::default() };
        }
        match outcome {
            PaymentOutcome::Paid => window.paid += 1,
            PaymentOutcome::Blocked => window.blocked += 1,
            PaymentOutcome::Declined => {
                window.declined += 1;
                payments.declined_total += 1;
            }
        }
        let Window { paid, declined, blocked, .. } = *window;
        if outcome == PaymentOutcome::Paid || blocked + declined.saturating_sub(paid) < FAILURES_MIN {
            return;
        }
        payments.suspected_until_ms = now_ms + SUSPICION_LIFETIME_MS;
        payments.suspicious_total += 1;
        if !std::mem::replace(&mut window.is_logged, true) {
            tracing::warn!(
                venue,
                paid,
                declined,
                blocked,
                "possible card testing; review the venue's recent payments at the gateway"
            );
        }
    }

    /// Returns the venues that were suspected within the last day.
    pub fn suspected_venues(&self, now_ms: u64) -> Vec<u32> {
        let venues = self.0.lock();
        let suspected = venues.iter().filter(|(_venue, payments)| payments.suspected_until_ms > now_ms);
        suspected.map(|(venue, _payments)| *venue).collect()
    }

    /// Returns the number of declines since the node started.
    pub fn declined_total(&self) -> u64 {
        self.0.lock().values().map(|payments| payments.declined_total).sum()
    }

    /// Returns the number of declined or blocked payments that have raised or renewed a suspicion.
    pub fn suspicious_total(&self) -> u64 {
        self.0.lock().values().map(|payments| payments.suspicious_total).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paid_orders_offset_declines_but_not_blocked_payments() {
        let monitor = CardTestingMonitor::default();
        for _round in 0..FAILURES_MIN {
            assert!(monitor.suspected_venues(0).is_empty());
            monitor.record(1, PaymentOutcome::Paid, 0);
            monitor.record(1, PaymentOutcome::Declined, 0);
            monitor.record(2, PaymentOutcome::Paid, 0);
            monitor.record(2, PaymentOutcome::Blocked, 0);
            monitor.record(3, PaymentOutcome::Declined, 0);
        }
        monitor.record(3, PaymentOutcome::Declined, WINDOW_MS);
        assert_eq!(monitor.suspected_venues(WINDOW_MS), [2, 3]);
        assert!(monitor.suspected_venues(SUSPICION_LIFETIME_MS).is_empty());
    }
}
