//! The period in which a scanner that names no performances accepts a performance's tickets.
//!
//! The ledger's door rules apply in addition. Offline scanners download the period, so they need no rule of their own.

use std::ops::Range;

use jiff::tz::TimeZone;
use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::PerformanceId;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::door::AdmissionRules;
use marquee_state::catalog::entity::{Performance, Schedule};

use super::scanning;

/// A ticket admits this long before and after its start, even on another program day.
const NEAR_START_MS: u64 = 3 * 3_600_000;
/// From this long before a start, the guests at the door are taken to be that performance's.
const CHANGEOVER_MS: u64 = 30 * 60_000;

/// The circumstances of a scan that decide which performances it can be for.
#[derive(Clone, Copy)]
pub(super) struct ScanScope<'s> {
    /// The performances that the scanner names. If there are none, the admission periods decide.
    pub(super) named: &'s [PerformanceId],
    pub(super) is_exit: bool,
    /// The time of the scan, in Unix milliseconds.
    pub(super) at_ms: u64,
}

impl ScanScope<'_> {
    /// Returns whether the scanner accepts tickets for the performance `id`.
    pub(super) fn accepts(self, replica: &Replica, id: PerformanceId) -> Result<bool, Failure> {
        if !self.named.is_empty() {
            return Ok(self.named.contains(&id));
        }
        Ok(self.is_accepted_in(&read(replica, id)?))
    }

    fn is_accepted_in(self, period: &Range<u64>) -> bool {
        self.is_exit || period.contains(&self.at_ms)
    }
}

/// Returns a performance's admission period in Unix milliseconds. It is empty if this node does not know the performance.
pub fn read(replica: &Replica, id: PerformanceId) -> Result<Range<u64>, Failure> {
    let known = replica.catalog_cache().read().performance_or_draft(id).cloned();
    let Some(performance) = known else { return Ok(Range::default()) };
    Ok(for_rules(replica, &performance, &scanning::rules(replica, id.office(), Some(id))?))
}

/// Like [`read`], for a caller that has the performance's door rules.
pub(crate) fn for_rules(replica: &Replica, performance: &Performance, rules: &AdmissionRules) -> Range<u64> {
    let catalog = replica.catalog_cache().read();
    let zone = catalog.time_zone(performance.venue);
    let starts_at_ms = performance.schedule.starts_at_ms;
    let last_start_ms = same_day(&zone, starts_at_ms).end.saturating_add(CHANGEOVER_MS);
    let later = catalog
        .venue_schedule(performance.venue, starts_at_ms..last_start_ms)
        .filter(|other| other.hall == performance.hall && other.status == PerformanceStatus::Scheduled)
        .filter(|other| catalog.is_published(other))
        .map(|other| other.schedule);
    period(&zone, &performance.schedule, rules, later)
}

/// `hall` yields the schedules of the performances in the same hall, in the order of their starts.
fn period(
    zone: &TimeZone,
    own: &Schedule,
    rules: &AdmissionRules,
    mut hall: impl Iterator<Item = Schedule>,
) -> Range<u64> {
    let starts_at_ms = own.starts_at_ms;
    let Range { start: mut from_ms, end: mut until_ms } = same_day(zone, starts_at_ms);
    if let Some(before_ms) = rules.opens_ms_before {
        from_ms = from_ms.min(starts_at_ms.saturating_sub(before_ms));
    }
    if !rules.has_default_closing {
        // The seller's last entry replaces the changeover. After it, the ledger refuses the ticket as too late.
        until_ms = until_ms.max(starts_at_ms.saturating_add(rules.closes_ms_after));
    } else if own.known_end_ms().is_some()
        && !own.shares_hall()
        && let Some(next) = hall.find(|other| other.starts_at_ms > starts_at_ms && !other.shares_hall())
    {
        until_ms = until_ms.min(next.starts_at_ms.saturating_sub(CHANGEOVER_MS));
    }
    from_ms..until_ms.max(own.known_end_ms().unwrap_or(0))
}

/// Returns the program day of a start, extended to [`NEAR_START_MS`] on both sides of that start.
fn same_day(zone: &TimeZone, starts_at_ms: u64) -> Range<u64> {
    let near_from_ms = starts_at_ms.saturating_sub(NEAR_START_MS);
    let near_until_ms = starts_at_ms.saturating_add(NEAR_START_MS);
    match scanning::day_starts_ms(zone, starts_at_ms, 2)[..] {
        [day_ms, next_day_ms] => day_ms.min(near_from_ms)..next_day_ms.max(near_until_ms),
        _ => near_from_ms..near_until_ms,
    }
}

#[cfg(test)]
mod tests {
    use jiff::Timestamp;
    use marquee_ledger::catalog::terms::HallOccupancy;
    use serde_json::Value;

    use super::*;
    use crate::door::old_barcodes::preference;

    /// `tests/browser/tests/door-barcodes.test.js` runs the same scans through the offline page.
    const TABLE: &str = include_str!("admission_table.json");

    fn ms(time: &Value) -> u64 {
        u64::try_from(time.as_str().unwrap().parse::<Timestamp>().unwrap().as_millisecond()).unwrap()
    }

    fn schedule(row: &Value) -> Schedule {
        let starts_at_ms = ms(&row["starts_at"]);
        let occupancy = HallOccupancy {
            until_ms: row.get("ends_at").map_or(starts_at_ms + 3_600_000, ms),
            is_shared: row["shares_hall"] == true,
            ends_sale: row.get("ends_at").is_some(),
            moved: None,
        };
        Schedule { starts_at_ms, occupancy: Some(occupancy), ..Schedule::PLACEHOLDER }
    }

    fn period_of(table: &Value, row: &Value) -> Range<u64> {
        let duration_ms = |key: &str| row[key].as_u64().map(|minutes| minutes * 60_000);
        let closes_ms_after = duration_ms("closes_minutes_after");
        let rules = AdmissionRules {
            opens_ms_before: duration_ms("opens_minutes_before"),
            closes_ms_after: closes_ms_after.unwrap_or(0),
            has_default_closing: closes_ms_after.is_none(),
            ..AdmissionRules::default()
        };
        let zone = TimeZone::get(table["time_zone"].as_str().unwrap()).unwrap();
        let hall =
            table["performances"].as_array().unwrap().iter().filter(|other| other["hall"] == row["hall"]);
        period(&zone, &schedule(row), &rules, hall.map(schedule))
    }

    #[test]
    fn scans_get_the_answers_of_the_shared_table() {
        let table: Value = serde_json::from_str(TABLE).unwrap();
        let performances = table["performances"].as_array().unwrap();
        for row in performances {
            assert_eq!(period_of(&table, row), ms(&row["admits_from"])..ms(&row["admits_until"]), "{row}");
        }
        for scan in table["scans"].as_array().unwrap() {
            let scope = ScanScope { named: &[], is_exit: scan["kind"] == "exit", at_ms: ms(&scan["at"]) };
            let is_accepted = |row: &Value| scope.is_accepted_in(&period_of(&table, row));
            let chosen = performances
                .iter()
                .filter(|row| scan["for"].as_array().unwrap().contains(&row["id"]))
                .min_by_key(|row| preference(is_accepted(row), true, ms(&row["starts_at"]), scope.at_ms))
                .unwrap();
            assert_eq!(is_accepted(chosen).then_some(&chosen["id"]), scan.get("accepted"), "{scan}");
        }
    }
}
