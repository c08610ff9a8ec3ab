//! An index of performances by time, at 24 bytes for each entry.

use std::collections::BTreeMap;
use std::ops::{Range, RangeBounds};

use marquee_ledger::PerformanceId;
use marquee_ledger::store::packed_map::PackedMap;

/// A time in Unix milliseconds, and the performance that it belongs to.
type Entry = (u64, PerformanceId);
/// An [`Entry`] without the padding that the alignment of `u128` requires.
type PackedEntry = (u64, u64, u64);

/// For each parent, such as an event or venue, its performances ordered by time and id.
pub(in crate::catalog) struct Timelines<P>(BTreeMap<P, PackedMap<PackedEntry, ()>>);

impl<P> Default for Timelines<P> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<P: Copy + Ord> Timelines<P> {
    pub(super) fn set(&mut self, parent: P, entry: Entry, is_present: bool) {
        let timeline = self.0.entry(parent).or_default();
        if is_present {
            timeline.insert(pack(entry), ());
        } else {
            timeline.remove(&pack(entry));
        }
        if timeline.is_empty() {
            self.0.remove(&parent);
        }
    }

    /// Iterates over the parents in the range that have a performance.
    pub(super) fn parents(&self, range: impl RangeBounds<P>) -> impl Iterator<Item = P> {
        self.0.range(range).map(|(parent, _timeline)| *parent)
    }

    pub(super) fn last(&self, parent: P) -> Option<Entry> {
        self.0.get(&parent)?.keys().next_back().copied().map(unpack)
    }

    pub(super) fn between(&self, parent: P, times_ms: Range<u64>) -> impl DoubleEndedIterator<Item = Entry> {
        let Range { start, end } = times_ms;
        let entries = self.0.get(&parent).map(|timeline| timeline.range((start, 0, 0)..(end, 0, 0)));
        entries.into_iter().flatten().map(|(entry, ())| unpack(*entry))
    }

    /// Iterates over a parent's entries from `first` to `last`, inclusive.
    pub(in crate::catalog) fn span(
        &self,
        parent: P,
        first: Entry,
        last: Entry,
    ) -> impl Iterator<Item = Entry> {
        let entries = self.0.get(&parent).map(|timeline| timeline.range(pack(first)..=pack(last)));
        entries.into_iter().flatten().map(|(entry, ())| unpack(*entry))
    }
}

const fn pack((time_ms, id): Entry) -> PackedEntry {
    (time_ms, (id.0 >> 64) as u64, id.0 as u64)
}

fn unpack((time_ms, high, low): PackedEntry) -> Entry {
    (time_ms, PerformanceId((u128::from(high) << 64) | u128::from(low)))
}
