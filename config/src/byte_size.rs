//! Sizes written as `"1MiB"`.

use std::fmt;
use std::str::FromStr;

use serde::Deserialize;

/// A number of bytes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(try_from = "String")]
pub struct ByteSize(u64);

/// Error returned when a string is not a valid size.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a size; write a whole number and a unit (B, KiB, MiB, GiB), such as 1MiB")]
pub struct NotAByteSize(String);

impl ByteSize {
    /// Creates a size of `count` bytes.
    #[must_use]
    pub const fn bytes(count: u64) -> Self {
        Self(count)
    }

    /// Creates a size of `count` KiB (1,024 bytes each).
    #[must_use]
    pub const fn kib(count: u64) -> Self {
        Self(count << 10)
    }

    /// Creates a size of `count` MiB (1,048,576 bytes each).
    #[must_use]
    pub const fn mib(count: u64) -> Self {
        Self(count << 20)
    }

    /// Returns the size in bytes.
    #[must_use]
    pub const fn as_u64(self) -> u64 {
        self.0
    }

    /// Returns the size in bytes, saturating at `usize::MAX`.
    #[must_use]
    pub fn as_usize(self) -> usize {
        usize::try_from(self.0).unwrap_or(usize::MAX)
    }
}

impl FromStr for ByteSize {
    type Err = NotAByteSize;

    fn from_str(text: &str) -> Result<Self, NotAByteSize> {
        let refused = || NotAByteSize(text.to_owned());
        let text = text.trim();
        let digits = text.find(|c: char| !c.is_ascii_digit()).ok_or_else(refused)?;
        let (number, unit) = text.split_at(digits);
        let unit_bytes = match unit.trim_start().to_ascii_lowercase().as_str() {
            "b" => 1_u64,
            "kib" => 1 << 10,
            "mib" => 1 << 20,
            "gib" => 1 << 30,
            _ => return Err(refused()),
        };
        let count: u64 = number.parse().map_err(|_number| refused())?;
        count.checked_mul(unit_bytes).map(Self).ok_or_else(refused)
    }
}

impl TryFrom<String> for ByteSize {
    type Error = NotAByteSize;

    fn try_from(text: String) -> Result<Self, NotAByteSize> {
        text.parse()
    }
}

impl fmt::Display for ByteSize {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (shift, unit) = match self.0.trailing_zeros() {
            30..=63 => (30, "GiB"),
            20..=29 => (20, "MiB"),
            10..=19 => (10, "KiB"),
            _ => (0, "B"),
        };
        write!(f, "{}{unit}", self.0 >> shift)
    }
}

impl fmt::Debug for ByteSize {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_round_trip_through_text() {
        for (text, bytes) in
            [("0B", 0), ("1B", 1), ("1000B", 1_000), ("1KiB", 1_024), ("3MiB", 3 << 20), ("2GiB", 2 << 30)]
        {
            let size: ByteSize = text.parse().unwrap();
            assert_eq!(size.as_u64(), bytes);
            assert_eq!(size.to_string(), text);
        }
        assert_eq!(" 3 mib ".parse(), Ok(ByteSize::mib(3)));
        for text in ["", "1", "MiB", "1MB", "1.5MiB", "-1B", "99999999999GiB"] {
            assert_eq!(text.parse::<ByteSize>(), Err(NotAByteSize(text.to_owned())));
        }
    }
}
