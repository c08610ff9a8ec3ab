//! The leader's choice of the admission rate and of the next threshold.

use super::{DRAW_END, REPORT_INTERVAL_MS, RoomStatus, arrival_place};

/// Minimum time between two thresholds, and between two changes of the rate.
const STEP_MS: u64 = 1_000;
/// An arrival is admitted only after this time, when every node has reported the arrivals before it.
const SETTLE_MS: u64 = REPORT_INTERVAL_MS + 250;
/// The first rate and the lowest rate, in admissions per second. The organizer's ceiling may be lower.
const INITIAL_RATE: f64 = 200.0;
const RATE_MIN: f64 = 5.0;
/// The factor by which each second of overload lowers the rate.
const RATE_DECREASE_FACTOR: f64 = 0.8;
/// Each second in which visitors wait without overload raises the rate by this much, in admissions per second,
/// or by the factor if that is more.
const RATE_INCREASE: f64 = 25.0;
const RATE_INCREASE_FACTOR: f64 = 1.1;
/// Unused admissions carry over for this many seconds.
const BURST_SECONDS: f64 = 1.5;

/// The measured load of the leader and of the payment gateway.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Pressure {
    /// Whether the leader is shedding new holds, or has too many purchases in flight.
    pub is_overloaded: bool,
    /// The time that a new charge would wait for the gateway.
    pub gateway_backlog_ms: u64,
    /// The charges that the gateway answers per second.
    pub gateway_per_second: u64,
}

impl Pressure {
    /// From this backlog on, admissions are limited to the gateway's rate.
    pub(crate) const GATEWAY_BUSY_MS: u64 = 3_000;
    /// From this backlog on, admissions are limited to half of the gateway's rate, and unscheduled rooms start.
    pub(crate) const GATEWAY_OVERLOADED_MS: u64 = 10_000;
}

/// Admits visitors at the highest rate that the organizer, the seats, the gateway and the leader allow. A new leader
/// starts with a new controller, and does not make up for lost time.
#[derive(Debug, Clone)]
pub(crate) struct Controller {
    /// Admissions per second: additive increase, multiplicative decrease.
    rate: f64,
    /// The number of visitors who may be admitted now.
    budget: f64,
    /// The part of the next sampled place's weight that has been paid from the budget.
    paid: f64,
    refilled_ms: u64,
    adjusted_ms: u64,
    advanced_ms: u64,
}

impl Controller {
    /// Creates a controller. It admits nobody in its first second, in which the nodes report their samples.
    #[must_use]
    pub(crate) const fn new(now_ms: u64) -> Self {
        Self {
            rate: INITIAL_RATE,
            budget: 1.0,
            paid: 0.0,
            refilled_ms: now_ms,
            adjusted_ms: now_ms,
            advanced_ms: now_ms,
        }
    }

    /// Raises the rate to `per_second` if it is lower. The organizer's ceiling and the free seats still limit it.
    pub(crate) const fn raise_rate(&mut self, per_second: f64) {
        self.rate = self.rate.max(per_second);
    }

    /// Returns the value for [`RoomStatus::per_minute`].
    #[must_use]
    pub(crate) fn per_minute(&self, status: &RoomStatus) -> u32 {
        (self.limited_rate(status) * 60.0).round() as u32
    }

    /// Returns a higher threshold if visitors can be admitted. Call it a few times per second; it returns a threshold
    /// at most once per second, and never while nobody waits.
    pub(crate) fn next_threshold(
        &mut self,
        status: &RoomStatus,
        pressure: Pressure,
        now_ms: u64,
    ) -> Option<u64> {
        if now_ms.abs_diff(self.adjusted_ms) >= STEP_MS {
            self.adjusted_ms = now_ms;
            self.adjust_rate(status, pressure, now_ms);
        }
        let rate = self.limited_rate(status);
        let elapsed_seconds = now_ms.saturating_sub(self.refilled_ms) as f64 / 1_000.0;
        self.budget = (self.budget + rate * elapsed_seconds).min((rate * BURST_SECONDS).max(1.0));
        self.refilled_ms = now_ms;
        if !status.is_admitting(now_ms) || self.budget < 1.0 || now_ms.abs_diff(self.advanced_ms) < STEP_MS {
            return None;
        }
        let threshold = self.spend_budget(status, arrival_place(now_ms.saturating_sub(SETTLE_MS), 0));
        if threshold <= status.threshold {
            return None;
        }
        self.advanced_ms = now_ms;
        Some(threshold)
    }

    /// Applies the organizer's ceiling, and admits no more visitors per second than there are free seats.
    fn limited_rate(&self, status: &RoomStatus) -> f64 {
        let ceiling =
            status.settings.admissions_per_minute.map_or(f64::INFINITY, |rate| f64::from(rate) / 60.0);
        self.rate.min(ceiling).min(status.sale.free_seats.max(1) as f64)
    }

    fn adjust_rate(&mut self, status: &RoomStatus, pressure: Pressure, now_ms: u64) {
        let limited = self.limited_rate(status);
        let gateway_rate = pressure.gateway_per_second as f64;
        if pressure.is_overloaded {
            self.rate = limited * RATE_DECREASE_FACTOR;
        }
        if pressure.gateway_backlog_ms >= Pressure::GATEWAY_OVERLOADED_MS {
            self.rate = self.rate.min(gateway_rate / 2.0);
        } else if pressure.gateway_backlog_ms >= Pressure::GATEWAY_BUSY_MS {
            self.rate = self.rate.min(gateway_rate);
        } else if !pressure.is_overloaded && status.is_admitting(now_ms) && status.waiting as f64 > limited {
            self.rate = self.rate.max(limited + RATE_INCREASE).max(limited * RATE_INCREASE_FACTOR);
        }
        self.rate = self.rate.max(RATE_MIN);
    }

    /// Returns the threshold that admits the budgeted number of visitors, among those with a place below `limit`.
    fn spend_budget(&mut self, status: &RoomStatus, limit: u64) -> u64 {
        let mut threshold = status.threshold;
        if let Some(count) = status.sampled_draw_count() {
            let admitted = self.budget.min(count);
            self.budget -= admitted;
            let step = ((DRAW_END - threshold) as f64 * admitted / count) as u64;
            return if admitted < count { threshold.saturating_add(step).min(DRAW_END) } else { DRAW_END };
        }
        let weight = status.weight();
        let is_exact = status.waiting == status.places.len() as u64;
        if is_exact {
            self.paid = 0.0;
        }
        for &place in status.places.iter().take_while(|place| **place < limit) {
            let cost = (weight - self.paid).max(0.0);
            if self.budget >= cost {
                self.budget -= cost;
                self.paid = 0.0;
                threshold = place + 1;
                continue;
            }
            if !is_exact {
                // Visitors who are not in the sample wait in front of this place. Admit a part of them.
                let start = threshold.max(DRAW_END);
                // Before the first arrival is admitted, the time at which arrivals began is unknown.
                let gap = if start == DRAW_END { 0 } else { place.saturating_sub(start) };
                threshold = start + (gap as f64 * self.budget / cost) as u64;
                self.paid += std::mem::take(&mut self.budget);
            }
            break;
        }
        threshold
    }
}
