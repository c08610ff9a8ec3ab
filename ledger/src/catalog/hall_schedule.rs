//! Hall schedules, used to detect overlapping performances. A hall hosts one at a time unless it is marked as
//! shared.

use std::collections::BTreeMap;

use crate::store::packed_map::PackedMap;

/// An index of shows by hall and time, with at most one slot per show. An overlap lookup scans only nearby
/// shows, so its cost does not grow with the length of the season.
#[derive(Debug, Clone)]
pub struct HallSchedule<H, S> {
    /// End time, keyed by hall, start time and show.
    taken: PackedMap<(H, u64, S), u64>,
    shows: PackedMap<S, (H, u64)>,
    /// Duration of the longest show in each hall. It bounds how far back an overlap search must look.
    longest_ms: BTreeMap<H, u64>,
}

impl<H, S> Default for HallSchedule<H, S> {
    fn default() -> Self {
        Self { taken: PackedMap::default(), shows: PackedMap::default(), longest_ms: BTreeMap::new() }
    }
}

impl<H: Copy + Ord, S: Copy + Ord> HallSchedule<H, S> {
    /// Schedules `show` in `hall` from `from_ms` until `until_ms`, replacing its previous slot.
    pub fn put(&mut self, show: S, hall: H, from_ms: u64, until_ms: u64) {
        self.remove(show);
        self.taken.insert((hall, from_ms, show), until_ms);
        self.shows.insert(show, (hall, from_ms));
        let longest_ms = self.longest_ms.entry(hall).or_default();
        *longest_ms = (*longest_ms).max(until_ms.saturating_sub(from_ms));
    }

    /// Removes a show from the schedule.
    pub fn remove(&mut self, show: S) {
        if let Some((hall, from_ms)) = self.shows.remove(&show) {
            self.taken.remove(&(hall, from_ms, show));
        }
    }

    /// Returns the latest-starting show, other than `show`, that overlaps the given interval in `hall`.
    #[must_use]
    pub fn find_overlap(&self, show: Option<S>, hall: H, from_ms: u64, until_ms: u64) -> Option<S> {
        let longest_ms = self.longest_ms.get(&hall)?;
        let first = *self.shows.keys().next()?;
        let last = *self.shows.keys().next_back()?;
        let since_ms = from_ms.saturating_sub(*longest_ms);
        // Back-to-back shows do not overlap.
        let before = until_ms.saturating_sub(1).max(from_ms);
        let around = self.taken.range((hall, since_ms, first)..=(hall, before, last)).rev();
        let mut others = around.filter(|((_hall, _from, other), _until)| Some(*other) != show);
        others.find(|(_place, until)| *until > from_ms).map(|((_hall, _from, other), _until)| *other)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overlapping_shows_in_a_hall_are_found() {
        let mut halls = HallSchedule::default();
        for (show, hall, from, until) in [(1, 'a', 100, 200), (2, 'a', 200, 250), (3, 'b', 100, 900)] {
            halls.put(show, hall, from, until);
        }
        for (show, hall, from, until, other) in [
            (None, 'a', 0, 100, None),
            (None, 'a', 0, 101, Some(1)),
            (None, 'a', 150, 160, Some(1)),
            (None, 'a', 199, 300, Some(2)),
            (None, 'a', 250, 300, None),
            (Some(1), 'a', 120, 180, None),
            (Some(1), 'a', 120, 220, Some(2)),
            (None, 'b', 899, 901, Some(3)),
            (None, 'c', 0, 1_000, None),
        ] {
            assert_eq!(
                halls.find_overlap(show, hall, from, until),
                other,
                "{show:?} in {hall} from {from} to {until}"
            );
        }
        halls.put(1, 'b', 950, 960);
        halls.remove(2);
        assert_eq!(halls.find_overlap(None, 'a', 0, 1_000), None);
        assert_eq!(halls.find_overlap(None, 'b', 955, 956), Some(1));
    }
}
