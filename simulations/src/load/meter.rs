//! Records the outcomes and latencies of a load run, in total and over time.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use hdrhistogram::Histogram;

/// Maximum number of time slices.
const SLICES_MAX: usize = 240;
const INITIAL_SLICE_DURATION: Duration = Duration::from_millis(50);

/// A recorder shared by all customers of a run.
#[derive(Debug)]
pub(crate) struct Meter {
    began: Instant,
    ended: AtomicU64,
    counts: Mutex<LoadStats>,
}

/// The recorded outcomes and latencies.
#[derive(Debug)]
pub struct LoadStats {
    /// Latency of successful operations from their scheduled start, in microseconds.
    pub latency_us: Histogram<u64>,
    /// The same latencies, grouped into time slices by completion time.
    pub slices: Vec<Histogram<u64>>,
    /// Duration of a time slice.
    pub slice: Duration,
    /// Number of successful operations.
    pub succeeded: u64,
    /// Rejections by problem code.
    pub refusals: BTreeMap<String, u64>,
    /// Responses with a status of 500 or above.
    pub status_5xx: u64,
    /// Requests without a response, and orders whose payment never completed.
    pub unanswered: u64,
    /// The cause of the first unanswered request, for diagnosis.
    pub unanswered_because: Option<String>,
    /// Time from the start to the last success.
    pub span: Duration,
}

/// Creates a histogram of microseconds up to two minutes, with two significant digits.
fn histogram() -> Histogram<u64> {
    // The bounds are valid constants.
    Histogram::new_with_bounds(1, 120_000_000, 2).expect("valid histogram bounds")
}

impl Meter {
    /// Creates a meter for a run that starts at `began`.
    #[must_use]
    pub(crate) fn start(began: Instant) -> Self {
        let counts = LoadStats {
            latency_us: histogram(),
            slices: Vec::new(),
            slice: INITIAL_SLICE_DURATION,
            succeeded: 0,
            refusals: BTreeMap::new(),
            status_5xx: 0,
            unanswered: 0,
            unanswered_because: None,
            span: Duration::ZERO,
        };
        Self { began, ended: AtomicU64::new(0), counts: Mutex::new(counts) }
    }

    /// Returns the start time of the run.
    #[must_use]
    pub(crate) fn started_at(&self) -> Instant {
        self.began
    }

    /// Returns the number of customers that have finished, with any outcome.
    #[must_use]
    pub(crate) fn finished_count(&self) -> u64 {
        self.ended.load(Ordering::Relaxed)
    }

    /// Records a successful operation that was scheduled for `due`.
    pub(crate) fn record_success(&self, due: Instant) {
        let at = Instant::now();
        self.ended.fetch_add(1, Ordering::Relaxed);
        self.counts().record_success(at.duration_since(due), at.duration_since(self.began));
    }

    /// Records a rejection with its status and problem code.
    pub(crate) fn record_rejection(&self, status: u16, code: String) {
        self.ended.fetch_add(1, Ordering::Relaxed);
        let mut counts = self.counts();
        counts.status_5xx += u64::from(status >= 500);
        *counts.refusals.entry(code).or_default() += 1;
    }

    /// Records a request that got no response.
    pub(crate) fn record_no_response(&self, because: impl FnOnce() -> String) {
        self.ended.fetch_add(1, Ordering::Relaxed);
        let mut counts = self.counts();
        counts.unanswered += 1;
        counts.unanswered_because.get_or_insert_with(because);
    }

    /// Returns the final results.
    #[must_use]
    pub(crate) fn finish(self) -> LoadStats {
        self.counts.into_inner().unwrap_or_else(PoisonError::into_inner)
    }

    fn counts(&self) -> MutexGuard<'_, LoadStats> {
        // Updates cannot panic halfway, so a poisoned lock is still consistent.
        self.counts.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl LoadStats {
    fn record_success(&mut self, latency: Duration, at: Duration) {
        // A `u64` holds half a million years of microseconds. The histogram saturates at two minutes.
        let latency_us = latency.as_micros() as u64;
        self.succeeded += 1;
        self.span = self.span.max(at);
        self.latency_us.saturating_record(latency_us);
        let mut nth = self.slice_index(at);
        while nth >= SLICES_MAX {
            self.merge_slice_pairs();
            nth = self.slice_index(at);
        }
        if self.slices.len() <= nth {
            self.slices.resize_with(nth + 1, histogram);
        }
        self.slices[nth].saturating_record(latency_us);
    }

    fn slice_index(&self, at: Duration) -> usize {
        // There are far fewer than 2^32 slices.
        (at.as_nanos() / self.slice.as_nanos()) as usize
    }

    /// Doubles the slice duration by merging pairs, which bounds the number of slices in a long run.
    fn merge_slice_pairs(&mut self) {
        self.slice *= 2;
        let mut slices = std::mem::take(&mut self.slices).into_iter();
        while let Some(mut first) = slices.next() {
            if let Some(second) = slices.next() {
                // All histograms have the same bounds.
                first.add(second).expect("the same bounds");
            }
            self.slices.push(first);
        }
    }

    /// Returns the successful operations per second.
    #[must_use]
    pub fn per_second(&self) -> f64 {
        let seconds = self.span.as_secs_f64();
        if seconds > 0.0 { self.succeeded as f64 / seconds } else { 0.0 }
    }

    /// Returns the latency of successful operations at quantile `share`, in milliseconds.
    #[must_use]
    pub(crate) fn latency_ms(&self, share: f64) -> f64 {
        self.latency_us.value_at_quantile(share) as f64 / 1_000.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantiles_and_rates_are_computed_from_successes() {
        let mut counts = Meter::start(Instant::now()).finish();
        for nth in 1..=1_000u64 {
            counts.record_success(Duration::from_micros(nth * 100), Duration::from_millis(nth * 2));
        }
        assert!((counts.per_second() - 500.0).abs() < 1e-9);
        assert!((counts.latency_ms(0.5) - 50.0).abs() < 1.0, "{}", counts.latency_ms(0.5));
        assert!((counts.latency_ms(0.999) - 99.9).abs() < 1.0, "{}", counts.latency_ms(0.999));
    }

    #[test]
    fn a_long_run_keeps_every_success_in_few_slices() {
        let mut counts = Meter::start(Instant::now()).finish();
        for second in 0..3_600 {
            counts.record_success(Duration::from_millis(1), Duration::from_secs(second));
        }
        assert!(counts.slices.len() <= SLICES_MAX, "{}", counts.slices.len());
        assert_eq!(counts.slices.iter().map(Histogram::len).sum::<u64>(), 3_600);
        assert_eq!(counts.slices[counts.slice_index(Duration::from_secs(3_599))].len(), {
            let in_last = counts.slice.as_secs_f64();
            (3_600.0 - (3_599.0 / in_last).floor() * in_last).round() as u64
        });
    }

    #[test]
    fn rejections_are_counted_by_code_and_5xx_separately() {
        let meter = Meter::start(Instant::now());
        meter.record_rejection(409, "seats-taken".to_owned());
        meter.record_rejection(409, "seats-taken".to_owned());
        meter.record_rejection(503, "overloaded".to_owned());
        meter.record_no_response(|| "closed".to_owned());
        assert_eq!(meter.finished_count(), 4);
        let counts = meter.finish();
        let expected = [("overloaded".to_owned(), 1), ("seats-taken".to_owned(), 2)];
        assert_eq!((counts.refusals, counts.status_5xx), (BTreeMap::from(expected), 1));
        assert_eq!((counts.unanswered, counts.unanswered_because.as_deref()), (1, Some("closed")));
    }
}
