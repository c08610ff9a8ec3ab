//! Document numbers.

use std::fmt;
use std::str::FromStr;

use marquee_schema::Stored;
use serde::Deserialize;

/// Largest epoch that fits in a key. Like the time in an id, it has 48 bits.
const EPOCH_MAX: u64 = (1 << 48) - 1;

/// The number of a document, such as `7-1-2027-00012`: venue, seller, year and sequence. After a
/// [rollback](crate::recovery::rollback), its epoch precedes the sequence in hexadecimal: `7-1-2027-1A3185C5000-00001`.
///
/// All fields but the sequence identify the series.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
#[stored(since = 12, fields = 5)]
pub struct DocumentNumber {
    /// The venue's number.
    pub venue: u32,
    /// The seller's number at this venue, from 1.
    pub seller: u32,
    /// The year of issue at the venue.
    pub year: u16,
    /// The epoch of the venue's latest rollback plus that of its latest repair. Each is 0 if there was none.
    pub epoch: u64,
    /// The position in the series, from 1.
    pub sequence: u32,
}

/// Error for text that is not a [`DocumentNumber`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not a document number such as 7-1-2027-00012")]
pub struct NotADocumentNumber;

impl DocumentNumber {
    /// Returns the number before the first one of the series that is open at `at_ms`.
    pub(crate) fn sequence_start(venue: u32, seller: u32, epoch: u64, at_ms: u64, utc_offset_s: i32) -> Self {
        let year = year_of(at_ms.saturating_add_signed(i64::from(utc_offset_s) * 1_000));
        Self { venue, seller, year, epoch: epoch.min(EPOCH_MAX), sequence: 0 }
    }

    /// Returns the item key in the record table. Keys sort like numbers, and the sequence is the lowest 32 bits.
    pub(crate) fn key(self) -> u128 {
        (u128::from(self.seller) << 96)
            | (u128::from(self.year) << 80)
            | (u128::from(self.epoch & EPOCH_MAX) << 32)
            | u128::from(self.sequence)
    }

    fn parse(text: &str) -> Option<Self> {
        let mut parts = text.split('-');
        Some(Self {
            venue: parts.next()?.parse().ok()?,
            seller: parts.next()?.parse().ok()?,
            year: parts.next()?.parse().ok()?,
            sequence: parts.next_back()?.parse().ok()?,
            epoch: u64::from_str_radix(parts.next().unwrap_or("0"), 16).ok()?,
        })
    }
}

impl fmt::Display for DocumentNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}-{}-", self.venue, self.seller, self.year)?;
        if self.epoch > 0 {
            write!(f, "{:X}-", self.epoch)?;
        }
        write!(f, "{:05}", self.sequence)
    }
}

impl FromStr for DocumentNumber {
    type Err = NotADocumentNumber;

    fn from_str(text: &str) -> Result<Self, NotADocumentNumber> {
        Self::parse(text).filter(|number| number.to_string() == text).ok_or(NotADocumentNumber)
    }
}

/// Returns the Gregorian year of a time in Unix milliseconds, at most 9999.
fn year_of(at_ms: u64) -> u16 {
    let mut days = at_ms / 86_400_000;
    for year in 1970..9999_u16 {
        let is_leap = year.is_multiple_of(4) && (!year.is_multiple_of(100) || year.is_multiple_of(400));
        let Some(rest) = days.checked_sub(365 + u64::from(is_leap)) else { return year };
        days = rest;
    }
    9999
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn year_changes_at_local_midnight() {
        // 2029-01-01T00:00:00Z, after a leap year.
        let new_year_ms = 1_861_920_000_000;
        let year = |at_ms, offset_s| DocumentNumber::sequence_start(7, 1, 0, at_ms, offset_s).year;
        assert_eq!([year(new_year_ms - 1, 0), year(new_year_ms, 0)], [2028, 2029]);
        assert_eq!([year(new_year_ms - 1, 3_600), year(new_year_ms, -3_600)], [2029, 2028]);
    }

    #[test]
    fn only_the_canonical_text_is_a_number() {
        for text in ["7-1-2027-00012", "7-2-2027-1A3185C5000-123456"] {
            assert_eq!(text.parse::<DocumentNumber>().unwrap().to_string(), text);
        }
        for text in ["", "7-1-2027", "7-1-2027-12", "7-1-2027-0-00012", "7-1-2027-A-B-00012"] {
            assert_eq!(text.parse::<DocumentNumber>(), Err(NotADocumentNumber), "{text}");
        }
    }
}
