//! Matches the dates in a calendar to the performances that earlier imports created.
//!
//! A performance keeps the key `UID/original start` for life, even when its series moves. So keys alone
//! cannot identify it, and dates are matched in this order:
//!
//! 1. The same start in the same series.
//! 2. The same key.
//! 3. The same start in another series: calendar applications split a series when it is edited.
//! 4. The same day in the same series.
//! 5. Less than a week apart in the same series, in chronological order.
//!
//! The last two are guesses. They apply only to upcoming performances that the file does not exclude.

use std::collections::{BTreeMap, BTreeSet};

use jiff::tz::TimeZone;

use super::{local_time, parse_date_time};
use crate::import::builder::StoredPerformance;

const WEEK_MS: u64 = 7 * 24 * 60 * 60 * 1_000;
/// Keeps dates that are a week apart from matching when the clocks change between them.
const CLOCK_CHANGE_MS: u64 = 60 * 60 * 1_000;

/// One date of a calendar entry.
#[derive(Debug, Clone)]
pub(super) struct Occurrence {
    /// Line number of the entry's `DTSTART`.
    pub(super) line: usize,
    pub(super) uid: String,
    pub(super) key: Option<String>,
    /// The key with `RECURRENCE-ID` as the file spells it, which existing performances may have.
    pub(super) literal_key: Option<String>,
    pub(super) at_ms: u64,
}

/// The stored performance of an occurrence.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Match {
    /// Index into the stored performances.
    pub(super) stored: usize,
    pub(super) is_guess: bool,
}

/// Returns the match of each occurrence. `stored` must be sorted by start.
pub(super) fn match_occurrences(
    occurrences: &[Occurrence],
    excluded: &[Occurrence],
    stored: &[StoredPerformance],
    zone: &TimeZone,
) -> Vec<Option<Match>> {
    let mut matcher =
        Matcher { occurrences, stored, matches: vec![None; occurrences.len()], taken: BTreeSet::new() };
    matcher.match_equal(false, &|new| Some(format!("{} {}", new.uid, new.at_ms)), &|old| {
        Some(format!("{} {}", series_of(&old.key), old.at_ms))
    });
    matcher.match_equal(false, &|new| new.key.clone(), &|old| Some(old.key.clone()));
    matcher.match_equal(false, &|new| new.literal_key.clone(), &|old| Some(old.key.clone()));
    matcher.match_equal(false, &|new| Some(new.at_ms.to_string()), &|old| {
        (old.is_on_sale && series_of(&old.key) != old.key).then(|| old.at_ms.to_string())
    });

    let starts: BTreeSet<(&str, u64)> = excluded.iter().map(|date| (date.uid.as_str(), date.at_ms)).collect();
    let keys: BTreeSet<&str> = excluded.iter().filter_map(|date| date.key.as_deref()).collect();
    for (nth, old) in stored.iter().enumerate() {
        if !old.is_on_sale
            || keys.contains(old.key.as_str())
            || starts.contains(&(series_of(&old.key), old.at_ms))
        {
            matcher.taken.insert(nth);
        }
    }
    let day = |series: &str, at_ms: u64| Some(format!("{series} {}", local_time(at_ms, zone).date()));
    matcher.match_equal(true, &|new| day(&new.uid, new.at_ms), &|old| day(series_of(&old.key), old.at_ms));
    matcher.match_nearby();
    matcher.matches
}

/// Returns `key`, with a suffix if a performance that has moved to another date already has it.
pub(super) fn unused_key(key: &str, used: &BTreeSet<&str>) -> String {
    let mut unused = key.to_owned();
    let mut copy = 1;
    while used.contains(unused.as_str()) {
        copy += 1;
        unused = format!("{key}~{copy}");
    }
    unused
}

/// Returns the `UID` in a key.
fn series_of(key: &str) -> &str {
    let is_date = |date: &str| parse_date_time(date.split('~').next().unwrap_or(date)).is_some();
    key.rsplit_once('/').filter(|(_uid, date)| is_date(date)).map_or(key, |(uid, _date)| uid)
}

struct Matcher<'m> {
    occurrences: &'m [Occurrence],
    stored: &'m [StoredPerformance],
    matches: Vec<Option<Match>>,
    /// Indexes of the stored performances that are no longer available.
    taken: BTreeSet<usize>,
}

impl Matcher<'_> {
    /// Matches the remaining occurrences and performances for which the two functions return the same text.
    fn match_equal(
        &mut self,
        is_guess: bool,
        of_new: &dyn Fn(&Occurrence) -> Option<String>,
        of_old: &dyn Fn(&StoredPerformance) -> Option<String>,
    ) {
        let mut available = BTreeMap::new();
        for (nth, old) in self.stored.iter().enumerate().filter(|(nth, _old)| !self.taken.contains(nth)) {
            // A performance on sale takes precedence over a cancelled one.
            if let Some(text) = of_old(old)
                && (old.is_on_sale || !available.contains_key(&text))
            {
                available.insert(text, nth);
            }
        }
        for (new, found) in self.occurrences.iter().zip(&mut self.matches) {
            if found.is_none()
                && let Some(stored) = of_new(new).and_then(|text| available.remove(&text))
            {
                *found = Some(Match { stored, is_guess });
                self.taken.insert(stored);
            }
        }
    }

    fn match_nearby(&mut self) {
        let occurrences = self.occurrences;
        let stored = self.stored;
        let available = stored.iter().enumerate().filter(|(nth, _old)| !self.taken.contains(nth));
        let mut available: BTreeSet<(&str, u64, usize)> =
            available.map(|(nth, old)| (series_of(&old.key), old.at_ms, nth)).collect();
        let mut unmatched: Vec<usize> =
            (0..occurrences.len()).filter(|nth| self.matches[*nth].is_none()).collect();
        unmatched.sort_by_key(|nth| occurrences[*nth].at_ms);
        for nth in unmatched {
            let uid = occurrences[nth].uid.as_str();
            let at_ms = occurrences[nth].at_ms;
            let reach_ms = WEEK_MS - CLOCK_CHANGE_MS - 1;
            let nearby = (uid, at_ms.saturating_sub(reach_ms), 0)..=(uid, at_ms + reach_ms, usize::MAX);
            let earliest = available.range(nearby).next().copied();
            if let Some(old) = earliest {
                available.remove(&old);
                self.matches[nth] = Some(Match { stored: old.2, is_guess: true });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use marquee_ledger::PerformanceId;

    use super::*;

    /// Matches dates to performances. Each is a day of the month in its key, and the day and hour of its start.
    /// Returns the index of each match, followed by `?` for a guess.
    fn check(stored: &[(u64, u64, u64)], file: &[(u64, u64, u64)], excluded: &[(u64, u64, u64)]) -> String {
        let occurrence = |&(original, day, hour): &(u64, u64, u64)| Occurrence {
            line: 1,
            uid: "run".to_owned(),
            key: Some(format!("run/203005{original:02}T190000")),
            literal_key: None,
            at_ms: (day * 24 + hour) * 3_600_000,
        };
        let stored = stored.iter().map(occurrence).map(|date| StoredPerformance {
            id: PerformanceId(1),
            key: date.key.unwrap(),
            at_ms: date.at_ms,
            is_on_sale: true,
        });
        let [file, excluded] = [file, excluded].map(|dates| dates.iter().map(occurrence).collect::<Vec<_>>());
        let matches = match_occurrences(&file, &excluded, &stored.collect::<Vec<_>>(), &TimeZone::UTC);
        let format = |found: Match| format!("{}{}", found.stored, if found.is_guess { "?" } else { "" });
        matches
            .into_iter()
            .map(|found| found.map_or_else(|| "new".to_owned(), format))
            .collect::<Vec<_>>()
            .join(" ")
    }

    #[test]
    fn changed_series_is_matched_to_its_performances() {
        let fridays = [(3, 3, 19), (10, 10, 19), (17, 17, 19)];
        let saturdays = [(4, 4, 19), (11, 11, 19), (18, 18, 19)];
        assert_eq!(check(&fridays, &saturdays, &[]), "0? 1? 2?");
        assert_eq!(check(&[(3, 4, 19), (10, 11, 19), (17, 18, 19)], &saturdays, &[]), "0 1 2");
        assert_eq!(check(&fridays, &[(10, 25, 15)], &[]), "1");
        assert_eq!(check(&fridays, &[(10, 10, 19), (17, 17, 19), (24, 24, 19)], &[]), "1 2 new");
        assert_eq!(check(&fridays, &[(11, 11, 19)], &[(10, 10, 19), (17, 17, 19)]), "new");
        assert_eq!(check(&[(3, 3, 19), (4, 4, 19)], &[(5, 4, 15)], &[]), "1?");
    }

    #[test]
    fn key_of_a_moved_performance_is_not_reused() {
        let key = unused_key("a/b/20300503T190000", &BTreeSet::from(["a/b/20300503T190000"]));
        assert_eq!((key.as_str(), series_of(&key)), ("a/b/20300503T190000~2", "a/b"));
    }
}
