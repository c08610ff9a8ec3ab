//! The demand model: ridge regression on logarithms, with a correction for each venue.
//!
//! A fixed rule of thumb turns an on-sale's signals into a first guess. The regression learns the logarithm of the
//! factor by which that guess is wrong. Its coefficients shrink toward zero, so without history the forecast is the
//! rule of thumb. The range comes from the quantiles of the remaining errors.
//!
//! This module uses only the standard library.

#[cfg(test)]
mod evaluation;

use std::collections::BTreeMap;

const FEATURES: usize = 9;
/// The ridge penalty, which is roughly the number of outcomes that weigh as much as the rule of thumb.
const PENALTY: f64 = 4.0;
/// The number of outcomes at which half of a venue's mean error is corrected.
const VENUE_PRIOR_OUTCOMES: f64 = 3.0;
/// The number of outcomes at which the observed errors weigh as much as [`PRIOR_LOG_SPREAD`].
const RANGE_PRIOR_OUTCOMES: f64 = 10.0;
/// The distance to each end of the range without history: a factor of 5.
const PRIOR_LOG_SPREAD: f64 = 1.6;
/// The share of outcomes that should fall outside each end of the range.
const TAIL: f64 = 0.1;
/// The upper limit of every forecast.
const VISITORS_MAX: f64 = 100_000_000.0;

type Vector = [f64; FEATURES];

/// The facts about an on-sale that are known before it opens. `None` means unknown, which differs from zero.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Signals {
    /// The venue's number.
    pub venue: u32,
    /// Total capacity of the performances.
    pub seats: u64,
    /// Follows of the event, its performers and the venue.
    pub followers: Option<u64>,
    /// Requests for a reminder when the sale opens.
    pub reminders: Option<u64>,
    /// Seat map views of the event's performances that went on sale earlier.
    pub views: Option<u64>,
}

/// A forecast number of visitors. Four of five outcomes should lie between `low` and `high`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct DemandRange {
    /// The 10th percentile.
    pub low: u64,
    /// The median.
    pub expected: u64,
    /// The 90th percentile.
    pub high: u64,
}

/// A model fitted to past on-sales.
#[derive(Debug, Clone)]
pub struct DemandModel {
    coefficients: Vector,
    /// The sum and number of each venue's errors after the regression.
    venue_errors: BTreeMap<u32, (f64, f64)>,
    log_low: f64,
    log_high: f64,
}

impl DemandModel {
    /// Fits the model to past on-sales, each with its number of visitors. The history may be empty.
    #[must_use]
    pub fn fit(history: &[(Signals, u64)]) -> Self {
        let rows: Vec<(Vector, f64)> = history
            .iter()
            .map(|(signals, visitors)| (features(signals), log_count(*visitors) - log_guess(signals)))
            .collect();
        let coefficients = solve_ridge(&rows);
        let errors: Vec<f64> = rows.iter().map(|(row, target)| target - dot(row, &coefficients)).collect();
        let mut venue_errors = BTreeMap::<u32, (f64, f64)>::new();
        for ((signals, _visitors), error) in history.iter().zip(&errors) {
            let (sum, count) = venue_errors.entry(signals.venue).or_default();
            *sum += error;
            *count += 1.0;
        }
        // Leave each outcome out of its own venue's correction. Otherwise the range would be too narrow.
        let remaining = history.iter().zip(&errors).map(|((signals, _visitors), error)| {
            let (sum, count) = venue_errors[&signals.venue];
            error - venue_correction(sum - error, count - 1.0)
        });
        let mut remaining: Vec<f64> = remaining.collect();
        remaining.sort_by(f64::total_cmp);
        let trust = history.len() as f64 / (history.len() as f64 + RANGE_PRIOR_OUTCOMES);
        let blend = |share: f64, prior: f64| trust * quantile(&remaining, share) + (1.0 - trust) * prior;
        Self {
            coefficients,
            venue_errors,
            log_low: blend(TAIL, -PRIOR_LOG_SPREAD).min(0.0),
            log_high: blend(1.0 - TAIL, PRIOR_LOG_SPREAD).max(0.0),
        }
    }

    /// Forecasts the visitors of an on-sale.
    #[must_use]
    pub fn predict(&self, signals: &Signals) -> DemandRange {
        let (sum, count) = self.venue_errors.get(&signals.venue).copied().unwrap_or_default();
        let center =
            log_guess(signals) + dot(&features(signals), &self.coefficients) + venue_correction(sum, count);
        let visitors = |offset: f64| (center + offset).exp_m1().clamp(0.0, VISITORS_MAX).round() as u64;
        DemandRange { low: visitors(self.log_low), expected: visitors(0.0), high: visitors(self.log_high) }
    }
}

/// The rule of thumb: two visitors per reminder request, and one per 10 followers, 20 views or 50 seats.
fn log_guess(signals: &Signals) -> f64 {
    let known = |count: Option<u64>| count.unwrap_or(0) as f64;
    let interest =
        2.0 * known(signals.reminders) + known(signals.followers) / 10.0 + known(signals.views) / 20.0;
    (interest + signals.seats as f64 / 50.0).ln_1p()
}

/// Logarithms are centered on a count of about 150, so that the penalty treats large and small on-sales alike.
fn features(signals: &Signals) -> Vector {
    let centered = |log: f64| (log - 5.0) / 2.0;
    let size = |count: Option<u64>| count.map_or(0.0, |count| centered(log_count(count)));
    let missing = |count: Option<u64>| f64::from(u8::from(count.is_none()));
    [
        1.0,
        centered(log_guess(signals)),
        size(Some(signals.seats)),
        size(signals.followers),
        size(signals.reminders),
        size(signals.views),
        missing(signals.followers),
        missing(signals.reminders),
        missing(signals.views),
    ]
}

/// Solves the normal equations by Gauss-Jordan elimination. The penalty makes their matrix positive definite, so no
/// pivot is zero.
fn solve_ridge(rows: &[(Vector, f64)]) -> Vector {
    // The last column is the right-hand side.
    let mut system = [[0.0; FEATURES + 1]; FEATURES];
    for (index, equation) in system.iter_mut().enumerate() {
        equation[index] = PENALTY;
        for (row, target) in rows {
            for (cell, value) in equation.iter_mut().zip(row.iter().chain([target])) {
                *cell += row[index] * value;
            }
        }
    }
    for column in 0..FEATURES {
        let pivot = system[column].map(|cell| cell / system[column][column]);
        for (index, equation) in system.iter_mut().enumerate() {
            let factor = equation[column];
            for (cell, value) in equation.iter_mut().zip(pivot) {
                *cell = if index == column { value } else { *cell - factor * value };
            }
        }
    }
    system.map(|equation| equation[FEATURES])
}

fn venue_correction(error_sum: f64, outcomes: f64) -> f64 {
    error_sum / (outcomes + VENUE_PRIOR_OUTCOMES)
}

fn log_count(count: u64) -> f64 {
    (count as f64).ln_1p()
}

fn dot(left: &Vector, right: &Vector) -> f64 {
    left.iter().zip(right).map(|(left, right)| left * right).sum()
}

/// Returns 0 for an empty list.
fn quantile(sorted: &[f64], share: f64) -> f64 {
    sorted.get((sorted.len() as f64 * share) as usize).copied().unwrap_or(0.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    const CONCERT: Signals =
        Signals { venue: 1, seats: 5_000, followers: Some(1_000), reminders: Some(400), views: None };

    #[test]
    fn forecast_without_history_is_the_rule_of_thumb() {
        let range = DemandModel::fit(&[]).predict(&CONCERT);
        assert_eq!(range, DemandRange { low: 201, expected: 1_000, high: 4_957 });
    }

    #[test]
    fn outcomes_move_the_forecast_and_narrow_the_range() {
        let elsewhere = Signals { venue: 2, ..CONCERT };
        let model = DemandModel::fit(&[[(CONCERT, 8_000); 30], [(elsewhere, 2_000); 30]].concat());
        let busy = model.predict(&CONCERT);
        let quiet = model.predict(&elsewhere);
        assert!((7_000..8_000).contains(&busy.expected) && busy.high < 2 * busy.low, "{busy:?}");
        assert!((2_000..2_300).contains(&quiet.expected), "{quiet:?}");
    }

    #[test]
    fn extreme_counts_give_an_ordered_range() {
        let most = Some(u64::MAX);
        let huge = Signals { venue: 1, seats: u64::MAX, followers: most, reminders: most, views: most };
        let model = DemandModel::fit(&[(huge, 0), (Signals::default(), u64::MAX)]);
        for signals in [huge, Signals::default(), CONCERT] {
            let range = model.predict(&signals);
            assert!([range.low, range.expected, range.high, VISITORS_MAX as u64].is_sorted(), "{range:?}");
        }
    }
}
