//! Percentages with four decimals, in integer arithmetic.

use std::fmt;
use std::str::FromStr;

use marquee_schema::Stored;
use serde::Deserialize;

/// A share in millionths: 190,000 is 19 %.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
#[stored(since = 12)]
pub struct Percent(pub u32);

/// Error for text that is not a [`Percent`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("expected a percentage from 0 to 100 with at most four decimals, such as 8.875")]
pub struct NotAPercent;

const ONE_PERCENT: u32 = 10_000;

impl Percent {
    /// 100 %.
    pub const WHOLE: Self = Self(100 * ONE_PERCENT);

    /// Returns this share of `amount`, rounded half up.
    #[must_use]
    pub fn of(self, amount: i64) -> i64 {
        scale(amount, self.0.into(), Self::WHOLE.0.into(), 1)
    }

    /// Returns the net part of an amount that includes tax at this rate, rounded half up.
    #[must_use]
    pub(crate) fn net_of(self, gross: i64) -> i64 {
        scale(gross, Self::WHOLE.0.into(), self.with_whole(), 1)
    }

    /// Returns 100 % plus this share, in millionths.
    pub(super) fn with_whole(self) -> i64 {
        i64::from(Self::WHOLE.0) + i64::from(self.0)
    }
}

/// Returns `amount * part / whole`, rounded half up to a multiple of `step`. No argument may be negative.
pub(super) fn scale(amount: i64, part: i64, whole: i64, step: i64) -> i64 {
    let product = i128::from(amount) * i128::from(part);
    let unit = i128::from(whole) * i128::from(step);
    i64::try_from((product + unit / 2) / unit * i128::from(step)).unwrap_or(i64::MAX)
}

impl FromStr for Percent {
    type Err = NotAPercent;

    fn from_str(text: &str) -> Result<Self, NotAPercent> {
        let (whole, decimals) = text.split_once('.').unwrap_or((text, "0"));
        let is_number = |digits: &str| {
            (1..=4).contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit())
        };
        if !is_number(whole) || !is_number(decimals) {
            return Err(NotAPercent);
        }
        let millionths = format!("{whole}{decimals:0<4}").parse().ok();
        millionths.map(Self).filter(|percent| *percent <= Self::WHOLE).ok_or(NotAPercent)
    }
}

/// Formats the number without trailing zeros and without a percent sign, such as `8.875`.
impl fmt::Display for Percent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = format!("{}.{:04}", self.0 / ONE_PERCENT, self.0 % ONE_PERCENT);
        f.write_str(text.trim_end_matches('0').trim_end_matches('.'))
    }
}
