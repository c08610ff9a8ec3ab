//! Replaces the `base2histogram` crate, for openraft only.
//!
//! openraft creates histograms even without its `runtime-stats` feature. The first histogram of the published
//! crate fills lookup tables for all 16 precisions, which stay in memory: over three million `u64` values. This
//! crate has one bucket per power of two and no tables. It provides the items that openraft uses without that
//! feature. Marquee does not read the statistics.

use std::fmt;
use std::marker::PhantomData;

/// Counts values by their number of significant bits. openraft names the type parameter, but it has no effect.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Histogram<T = ()> {
    /// Indexed by the number of significant bits. Ends at the highest bucket that was used.
    counts: Vec<u64>,
    marker: PhantomData<T>,
}

impl<T> Histogram<T> {
    /// Creates an empty histogram without allocating.
    #[must_use]
    pub const fn new() -> Self {
        Self { counts: Vec::new(), marker: PhantomData }
    }

    /// Records one sample.
    pub fn record(&mut self, value: u64) {
        self.record_n(value, 1);
    }

    /// Records `count` samples with the same value.
    pub fn record_n(&mut self, value: u64, count: u64) {
        let bits = (u64::BITS - value.leading_zeros()) as usize;
        if self.counts.len() <= bits {
            self.counts.resize(bits + 1, 0);
        }
        self.counts[bits] = self.counts[bits].saturating_add(count);
    }

    /// Returns the percentiles, each rounded down to a power of two or zero.
    #[must_use]
    pub fn percentile_stats(&self) -> PercentileStats {
        let samples = self.counts.iter().copied().fold(0, u64::saturating_add);
        let at = |permille: u128| {
            let mut seen = 0;
            let bits = self.counts.iter().position(|count| {
                seen += u128::from(*count);
                seen * 1_000 >= u128::from(samples) * permille
            });
            bits.and_then(|bits| bits.checked_sub(1)).map_or(0, |shift| 1_u64 << shift)
        };
        PercentileStats { samples, p50: at(500), p90: at(900), p99: at(990), p99_9: at(999) }
    }
}

/// Summary of a [`Histogram`]. All fields are zero if it is empty.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PercentileStats {
    /// Number of recorded samples.
    pub samples: u64,
    /// The median.
    pub p50: u64,
    /// The 90th percentile.
    pub p90: u64,
    /// The 99th percentile.
    pub p99: u64,
    /// The 99.9th percentile.
    pub p99_9: u64,
}

impl fmt::Display for PercentileStats {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { samples, p50, p90, p99, p99_9 } = self;
        write!(f, "n={samples} p50={p50} p90={p90} p99={p99} p99.9={p99_9}")
    }
}

/// Labeled histograms, displayed as one line of percentiles each.
#[derive(Debug, Clone, Default)]
pub struct AsciiChart {
    series: Vec<(String, PercentileStats)>,
}

impl AsciiChart {
    /// Creates a chart without histograms.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Appends a histogram.
    #[must_use]
    #[allow(clippy::needless_pass_by_value, reason = "openraft determines the signature")]
    pub fn add(mut self, label: &str, histogram: Histogram) -> Self {
        self.series.push((label.to_owned(), histogram.percentile_stats()));
        self
    }
}

impl fmt::Display for AsciiChart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.series.iter().try_for_each(|(label, stats)| writeln!(f, "{label}: {stats}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentiles_round_down_to_powers_of_two() {
        let mut histogram = Histogram::<()>::new();
        assert_eq!(histogram.percentile_stats().to_string(), "n=0 p50=0 p90=0 p99=0 p99.9=0");
        histogram.record_n(0, 50);
        histogram.record_n(7, 40);
        histogram.record_n(1_024, 9);
        histogram.record(u64::MAX);
        let expected = PercentileStats { samples: 100, p50: 0, p90: 4, p99: 1_024, p99_9: 1 << 63 };
        assert_eq!(histogram.percentile_stats(), expected);
    }
}
