//! Amounts with their tax, and dividing them without losing a minor unit.

use std::cmp::Reverse;
use std::iter::Sum;
use std::ops::{Add, AddAssign, Neg, Sub};

use marquee_schema::Stored;
use serde::Deserialize;

/// A net amount and its tax, in minor units.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 2)]
pub struct Amount {
    /// The amount without tax.
    pub net: i64,
    /// The tax.
    pub tax: i64,
}

impl Amount {
    /// No money.
    pub const ZERO: Self = Self::new(0, 0);

    /// Creates an amount.
    #[must_use]
    pub const fn new(net: i64, tax: i64) -> Self {
        Self { net, tax }
    }

    /// Returns the amount with tax.
    #[must_use]
    pub const fn gross(self) -> i64 {
        self.net + self.tax
    }

    /// Returns a part of the amount with its share of the tax. `gross` must be between zero and the whole. Neither the
    /// part nor the rest then has a negative net amount or tax.
    #[must_use]
    pub fn part(self, gross: i64) -> Self {
        let whole = i128::from(self.gross().max(1));
        // The cast is safe: the result is at most the whole tax.
        let tax = ((i128::from(gross) * i128::from(self.tax) + whole / 2) / whole) as i64;
        Self::new(gross - tax, tax)
    }
}

/// Divides `amount` in proportion to `limits`, by largest remainder. No share exceeds its limit, so the shares sum to
/// less than `amount` if the limits do. Negative inputs count as zero.
pub(crate) fn spread(amount: i64, limits: &[i64]) -> Vec<i64> {
    let limit = |index: usize| i128::from(limits[index].max(0));
    let whole: i128 = (0..limits.len()).map(limit).sum();
    let amount = i128::from(amount).clamp(0, whole);
    let divisor = whole.max(1);
    // The casts are safe: a share is at most its limit, and less than one unit per share is left over.
    let mut shares: Vec<i64> =
        (0..limits.len()).map(|index| (amount * limit(index) / divisor) as i64).collect();
    let left_over = (amount as i64 - shares.iter().sum::<i64>()) as usize;
    let mut ranking: Vec<usize> = (0..limits.len()).collect();
    ranking.sort_by_key(|index| Reverse(amount * limit(*index) % divisor));
    ranking.into_iter().take(left_over).for_each(|index| shares[index] += 1);
    shares
}

/// Rounds each amount to a neighboring multiple of `step` within its limit, by largest remainder, because gateways
/// refund no others. Changes nothing unless that keeps the sum.
pub(super) fn round_to_steps(amounts: &mut [i64], limits: &[i64], step: i64) {
    let left_over: i64 = amounts.iter().map(|amount| amount % step).sum();
    if left_over == 0 || left_over % step != 0 || limits.iter().any(|limit| limit % step != 0) {
        return;
    }
    let mut ranking: Vec<&mut i64> = amounts.iter_mut().collect();
    ranking.sort_by_key(|amount| Reverse(**amount % step));
    for (rank, amount) in (0..).zip(ranking) {
        *amount = (*amount / step + i64::from(rank < left_over / step)) * step;
    }
}

impl Add for Amount {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self::new(self.net + other.net, self.tax + other.tax)
    }
}

impl AddAssign for Amount {
    fn add_assign(&mut self, other: Self) {
        *self = *self + other;
    }
}

impl Sub for Amount {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        Self::new(self.net - other.net, self.tax - other.tax)
    }
}

impl Neg for Amount {
    type Output = Self;

    fn neg(self) -> Self {
        Self::ZERO - self
    }
}

impl Sum for Amount {
    fn sum<I: Iterator<Item = Self>>(amounts: I) -> Self {
        amounts.fold(Self::ZERO, Add::add)
    }
}

/// Adds `amount` to the sum for `key`. Only a positive amount begins a new sum.
pub(crate) fn add_to<K: PartialEq>(sums: &mut Vec<(K, i64)>, key: K, amount: i64) {
    if let Some(sum) = sums.iter_mut().find(|sum| sum.0 == key) {
        sum.1 += amount;
    } else if amount > 0 {
        sums.push((key, amount));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_sum_to_the_amount_and_stay_within_their_limits() {
        assert_eq!(spread(5_000, &[5_000, 5_000, 5_000]), [1_667, 1_667, 1_666]);
        assert_eq!(spread(1, &[0, 1, 3]), [0, 0, 1]);
        assert_eq!(spread(10, &[2, -4, 3]), [2, 0, 3]);
        assert_eq!(spread(-1, &[2]), [0]);
        assert_eq!(spread(7, &[0]), [0]);
        assert_eq!(spread(i64::MAX, &[i64::MAX, i64::MAX]), [i64::MAX / 2 + 1, i64::MAX / 2]);
    }

    #[test]
    fn taking_parts_never_leaves_negative_tax() {
        for step in 1..=107 {
            let mut rest = Amount::new(100, 7);
            while rest.gross() > 0 {
                rest = rest - rest.part(step.min(rest.gross()));
                assert!(rest.net >= 0 && rest.tax >= 0, "{rest:?} in steps of {step}");
            }
        }
    }
}
