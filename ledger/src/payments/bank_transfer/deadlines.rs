//! The due date, reminder and expiry of a bank transfer, in the venue's days. Business days are Monday to Friday.

use crate::pricing::PayLater;
use crate::reports::sales_totals::{Day, UtcOffsets};

const HOUR_MS: u64 = 3_600_000;
/// A payment is due at least this many days before the day of the performance.
const DUE_DAYS_BEFORE_START: Day = 2;
const REMINDER_BUSINESS_DAYS: usize = 2;
/// Reminders are sent at 09:00.
const REMINDER_BEFORE_MIDNIGHT_MS: u64 = 15 * HOUR_MS;
/// Bank statements arrive late, so the seats stay held for this long after the due date.
const GRACE_BUSINESS_DAYS: usize = 2;
/// The grace period ends at least this long before the start, so that the seats can still be sold.
const EXPIRY_BEFORE_START_MS: u64 = 12 * HOUR_MS;

/// Computes the deadlines of one performance's bank transfers from feature level 15 on. Times are Unix milliseconds.
#[derive(Debug)]
pub struct TransferDeadlines {
    offsets: UtcOffsets,
    starts_at_ms: u64,
}

impl TransferDeadlines {
    /// Takes the venue's UTC offsets and the performance's start.
    #[must_use]
    pub const fn new(offsets: UtcOffsets, starts_at_ms: u64) -> Self {
        Self { offsets, starts_at_ms }
    }

    /// Returns the last second of the day on which an order placed at `now_ms` is due, or `None` if the performance
    /// starts too soon.
    #[must_use]
    pub fn due_at_ms(&self, rule: &PayLater, now_ms: u64) -> Option<u64> {
        rule.due_at_ms(now_ms, self.starts_at_ms)?;
        let day = self.offsets.day(now_ms).saturating_add(rule.days.into());
        Some(self.last_second_ms(nth_business_day(day..=Day::MAX, 1).min(self.latest_due_day())))
    }

    /// Returns the due date after a rescheduling. It never moves later, and leaves the buyer a day if the start allows.
    pub(crate) fn rescheduled_due_ms(&self, due_at_ms: u64, now_ms: u64) -> u64 {
        let day = self.latest_due_day().max(self.next_day(now_ms));
        due_at_ms.min(self.last_second_ms(day)).min(self.starts_at_ms)
    }

    /// Returns the time of the reminder, which is never today, or the expiry if no time is left for one.
    pub(crate) fn reminder_or_expiry_ms(&self, due_at_ms: u64, now_ms: u64) -> u64 {
        let day = nth_business_day((0..self.offsets.day(due_at_ms)).rev(), REMINDER_BUSINESS_DAYS);
        let midnight_ms = self.offsets.day_end_ms(day.max(self.next_day(now_ms)));
        let reminder_ms = midnight_ms.saturating_sub(REMINDER_BEFORE_MIDNIGHT_MS);
        if reminder_ms < due_at_ms { reminder_ms } else { self.expiry_ms(due_at_ms) }
    }

    /// Returns the end of the grace period, which is never before the due date.
    pub(crate) fn expiry_ms(&self, due_at_ms: u64) -> u64 {
        let day = nth_business_day(self.next_day(due_at_ms)..=Day::MAX, GRACE_BUSINESS_DAYS);
        let latest_ms = self.starts_at_ms.saturating_sub(EXPIRY_BEFORE_START_MS);
        self.offsets.day_end_ms(day).min(latest_ms).max(due_at_ms)
    }

    fn latest_due_day(&self) -> Day {
        self.offsets.day(self.starts_at_ms).saturating_sub(DUE_DAYS_BEFORE_START)
    }

    fn next_day(&self, at_ms: u64) -> Day {
        self.offsets.day(at_ms).saturating_add(1)
    }

    fn last_second_ms(&self, day: Day) -> u64 {
        self.offsets.day_end_ms(day).saturating_sub(1_000)
    }
}

/// Counts from 1.
fn nth_business_day(days: impl Iterator<Item = Day>, nth: usize) -> Day {
    // Day 0 was a Thursday.
    days.filter(|day| !matches!(day % 7, 2 | 3)).nth(nth - 1).unwrap_or(0)
}
