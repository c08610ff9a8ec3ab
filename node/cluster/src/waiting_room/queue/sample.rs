//! A fixed-size sample of the waiting visitors.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{arrival_place, place_of};

/// The number of visitors in a full sample. Counts of larger queues have a standard error of about 4 %.
const SAMPLE_SIZE: usize = 512;

/// The waiting visitors with the lowest visitor ids (a bottom-k sample). Visitor ids are uniform hashes, so the sample
/// is unbiased. It is exact until it is full. Adding a visitor or merging a sample twice changes nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sample {
    /// The lowest visitor id that was dropped. Ids from this value up are not sampled.
    cutoff: Option<u64>,
    /// [`Token::joined_ms`](super::Token::joined_ms) by visitor id.
    visitors: BTreeMap<u64, u64>,
}

impl Sample {
    /// Returns whether no visitor is waiting.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.visitors.is_empty()
    }

    /// Returns the estimated number of waiting visitors.
    #[must_use]
    pub fn count(&self) -> u64 {
        let share = self.cutoff.map_or(1.0, |cutoff| cutoff.max(1) as f64 / u64::MAX as f64);
        (self.visitors.len() as f64 / share).round() as u64
    }

    /// Returns the sampled places in ascending order. Visitors in the draw are missing until `seed` is known.
    #[must_use]
    pub fn places(&self, seed: Option<u128>) -> Vec<u64> {
        let places =
            self.visitors.iter().filter_map(|(visitor, joined_ms)| place_of(seed, *visitor, *joined_ms));
        let mut places: Vec<_> = places.collect();
        places.sort_unstable();
        places
    }

    /// Removes the visitors whose place is below `threshold`.
    pub(crate) fn remove_admitted(&mut self, seed: Option<u128>, threshold: u64) {
        self.visitors.retain(|visitor, joined_ms| {
            place_of(seed, *visitor, *joined_ms).is_none_or(|place| place >= threshold)
        });
        if self.visitors.is_empty() {
            // The few visitors who may be left are added again when they poll.
            self.cutoff = None;
        }
    }

    pub(super) const fn is_exact(&self) -> bool {
        self.cutoff.is_none()
    }

    pub(super) fn joined_ms(&self, visitor: u64) -> Option<u64> {
        self.visitors.get(&visitor).copied()
    }

    fn insert(&mut self, visitor: u64, joined_ms: u64) {
        if self.cutoff.is_some_and(|cutoff| visitor >= cutoff) {
            return;
        }
        let known_ms = self.visitors.entry(visitor).or_insert(joined_ms);
        *known_ms = joined_ms.min(*known_ms);
        if self.visitors.len() > SAMPLE_SIZE {
            self.cutoff = self.visitors.pop_last().map(|(dropped, _joined_ms)| dropped);
        }
    }

    fn merge(&mut self, other: &Self) {
        self.cutoff = self.cutoff.into_iter().chain(other.cutoff).min();
        if let Some(cutoff) = self.cutoff {
            self.visitors.retain(|visitor, _joined_ms| *visitor < cutoff);
        }
        for (visitor, joined_ms) in &other.visitors {
            self.insert(*visitor, *joined_ms);
        }
    }
}

/// A [`Sample`] that forgets a visitor one to two periods after last seeing them, so that visitors who have left do
/// not use up admissions.
#[derive(Debug, Clone, Default)]
pub struct RollingSample {
    current: Sample,
    previous: Sample,
    rotated_ms: Option<u64>,
}

impl RollingSample {
    /// Adds another node's report.
    pub fn merge(&mut self, report: &Sample) {
        self.current.merge(report);
    }

    /// Forgets admitted and departed visitors, and returns the rest. Call it at least once per period.
    pub fn collect(&mut self, seed: Option<u128>, threshold: u64, period_ms: u64, now_ms: u64) -> Sample {
        if now_ms.abs_diff(*self.rotated_ms.get_or_insert(now_ms)) >= period_ms {
            self.previous = std::mem::take(&mut self.current);
            self.rotated_ms = Some(now_ms);
        }
        self.current.remove_admitted(seed, threshold);
        self.previous.remove_admitted(seed, threshold);
        let mut all = self.current.clone();
        all.merge(&self.previous);
        all
    }

    pub(super) fn insert(&mut self, visitor: u64, joined_ms: u64) {
        self.current.insert(visitor, joined_ms);
    }

    pub(super) fn joined_ms(&self, visitor: u64) -> Option<u64> {
        self.previous.joined_ms(visitor).or_else(|| self.current.joined_ms(visitor))
    }

    /// Counts the recent visitors who are ordered by arrival and have a place in `places`. Returns 0 if the sample is
    /// not exact.
    pub(super) fn count_arrivals(&self, places: std::ops::Range<u64>) -> u64 {
        if !self.current.is_exact() {
            return 0;
        }
        let visitors = self.current.visitors.iter().filter(|(_visitor, joined_ms)| **joined_ms > 0);
        visitors
            .filter(|(visitor, joined_ms)| places.contains(&arrival_place(**joined_ms, **visitor)))
            .count() as u64
    }
}
