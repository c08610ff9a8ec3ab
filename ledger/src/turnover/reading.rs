//! A fast decoder for records of sales totals. An analytics query reads thousands of them, each with about a
//! hundred days.
//!
//! It returns the same value as [`record::decode`] but is faster, because it hard-codes the field layout.
//! Records with an unexpected encoding fall back to the generic decoder.

use std::collections::BTreeMap;
use std::num::NonZeroU64;

use super::{Clock, Day, DaySales, Sales, Sums, Turnover, TypeSales};
use crate::broken::Broken;
use crate::ids::OrderId;
use crate::money::Currency;
use crate::record;

/// Maximum number of days to preallocate, so that a corrupt length cannot cause a large allocation.
const DAYS_EXPECTED: usize = 1_024;

/// Verifies the checksum and decodes a performance's sales totals.
///
/// # Errors
/// Returns [`Broken::Damaged`] if the bytes are not a record of sales totals.
pub(crate) fn read(bytes: &[u8]) -> Result<Turnover, Broken> {
    let content = record::unseal(bytes)?;
    Record(content).turnover().map_or_else(|| record::decode_bare(content), Ok)
}

/// The unread remainder of a record, in `MessagePack` with structs encoded as arrays.
struct Record<'b>(&'b [u8]);

impl Record<'_> {
    fn turnover(mut self) -> Option<Turnover> {
        let fields = self.length(0x90, 0xdc)?;
        let turnover = Turnover {
            through: self.order()?,
            clock: self.clock()?,
            holds_after: self.number()?,
            holds: self.integer()?,
            holds_bought: self.integer()?,
            booked: self.integer()?,
            waiting: self.integer()?,
            cancelled: self.integer()?,
            refunds_under_way: self.integer()?,
            refunds_failed: self.integer()?,
            sales: (0..self.map()?)
                .map(|_nth| Some((self.currency()?, self.sales()?)))
                .collect::<Option<_>>()?,
            views: match fields {
                11 => None,
                12 => Some(NonZeroU64::new(self.number()?)?),
                _other => return None,
            },
        };
        self.0.is_empty().then_some(turnover)
    }

    fn clock(&mut self) -> Option<Clock> {
        let changes = (0..self.length(0x90, 0xdc)?).map(|_nth| {
            self.array(2)?;
            Some((self.number()?, self.number()?))
        });
        changes.collect::<Option<_>>().map(Clock)
    }

    fn sales(&mut self) -> Option<Sales> {
        self.array(3)?;
        self.array(3)?;
        let sums = Sums { net: self.integer()?, refunded: self.integer()?, at_stake: self.integer()? };
        Some(Sales { sums, days: self.days()?, types: self.types()? })
    }

    fn days(&mut self) -> Option<BTreeMap<Day, DaySales>> {
        let count = self.map()?;
        let mut days = Vec::with_capacity(count.min(DAYS_EXPECTED));
        for _nth in 0..count {
            let day = self.number()?;
            self.array(4)?;
            let (tickets, cancelled) = (self.integer()?, self.integer()?);
            let (sold, refunded) = (self.integer()?, self.integer()?);
            days.push((day, DaySales { tickets, cancelled, sold, refunded }));
        }
        // The days are already sorted, so the map is built in bulk.
        Some(days.into_iter().collect())
    }

    fn types(&mut self) -> Option<BTreeMap<(u8, u8), TypeSales>> {
        let types = (0..self.map()?).map(|_nth| {
            self.array(2)?;
            let kind = (self.number()?, self.number()?);
            self.array(2)?;
            Some((kind, TypeSales { tickets: self.integer()?, amount: self.integer()? }))
        });
        types.collect()
    }

    fn order(&mut self) -> Option<OrderId> {
        let is_id = self.bytes::<2>()? == [0xc4, 16];
        let id = self.bytes()?;
        is_id.then(|| OrderId(u128::from_be_bytes(id)))
    }

    fn currency(&mut self) -> Option<Currency> {
        let [0xa3, code @ ..] = self.bytes::<4>()? else { return None };
        std::str::from_utf8(&code).ok()?.parse().ok()
    }

    /// Reads an array header and checks its length.
    fn array(&mut self, length: usize) -> Option<()> {
        (self.length(0x90, 0xdc)? == length).then_some(())
    }

    fn map(&mut self) -> Option<usize> {
        self.length(0x80, 0xde)
    }

    /// Reads a length: either up to 15 embedded in the `short` marker, or two bytes after the `long` marker.
    fn length(&mut self, short: u8, long: u8) -> Option<usize> {
        let [marker] = self.bytes()?;
        if marker & 0xf0 == short {
            Some(usize::from(marker & 0x0f))
        } else if marker == long {
            self.bytes().map(|length| usize::from(u16::from_be_bytes(length)))
        } else {
            None
        }
    }

    fn number<N: TryFrom<i64>>(&mut self) -> Option<N> {
        N::try_from(self.integer()?).ok()
    }

    #[inline]
    fn integer(&mut self) -> Option<i64> {
        let [marker] = self.bytes()?;
        Some(match marker {
            0x00..=0x7f => i64::from(marker),
            0xe0..=0xff => i64::from(marker.cast_signed()),
            0xcc => i64::from(u8::from_be_bytes(self.bytes()?)),
            0xcd => i64::from(u16::from_be_bytes(self.bytes()?)),
            0xce => i64::from(u32::from_be_bytes(self.bytes()?)),
            0xcf => i64::try_from(u64::from_be_bytes(self.bytes()?)).ok()?,
            0xd0 => i64::from(i8::from_be_bytes(self.bytes()?)),
            0xd1 => i64::from(i16::from_be_bytes(self.bytes()?)),
            0xd2 => i64::from(i32::from_be_bytes(self.bytes()?)),
            0xd3 => i64::from_be_bytes(self.bytes()?),
            _other => return None,
        })
    }

    #[inline]
    fn bytes<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (bytes, rest) = self.0.split_first_chunk()?;
        self.0 = rest;
        Some(*bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::turnover::EVERY_ORDER;

    /// Builds sales totals with positive and negative integers of every encoded width.
    fn turnover(days: u32) -> Turnover {
        let mut turnover = Turnover::new(Clock(vec![(0, -21_600), (1 << 41, 3_600)]), 1 << 39);
        (turnover.through, turnover.holds, turnover.booked) = (EVERY_ORDER, -1, i64::MIN);
        turnover.views = NonZeroU64::new(days.into());
        let sales = turnover.sales.entry("USD".parse().unwrap()).or_default();
        sales.sums = Sums { net: i64::MAX, refunded: -129, at_stake: 40_000 };
        for day in 0..days {
            let size = 1_i64 << (day % 63);
            let sold = DaySales { tickets: size, cancelled: -size, sold: size - 1, refunded: 1 - size };
            sales.days.insert(day * 70_000, sold);
        }
        sales.types.insert((255, 127), TypeSales { tickets: 3, amount: 65_536 });
        turnover.sales.insert("EUR".parse().unwrap(), Sales::default());
        turnover
    }

    #[test]
    fn fast_decoder_matches_the_generic_decoder() {
        for days in [0, 1, 15, 16, 100, 2_000] {
            let known = turnover(days);
            let bytes = record::encode_bare(&known);
            assert_eq!(Record(&bytes).turnover().as_ref(), Some(&known), "fast decoder, {days} days");
            let whole = record::encode(&known);
            assert_eq!(read(&whole).unwrap(), record::decode(&whole).unwrap());
        }
    }

    #[test]
    fn truncated_or_foreign_records_are_rejected() {
        let bytes = record::encode_bare(&turnover(3));
        for length in 0..bytes.len() {
            assert_eq!(Record(&bytes[..length]).turnover(), None, "truncated to {length} bytes");
        }
        assert!(read(&record::encode(&("USD", 7))).is_err());
        assert!(read(&[]).is_err());
    }
}
