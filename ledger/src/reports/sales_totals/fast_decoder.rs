//! A fast decoder for records of sales totals. An analytics query reads thousands of them, each with about a
//! hundred days.
//!
//! It returns the same value as [`record::decode`](crate::store::record::decode) but is faster, because it hard-codes
//! the field layout. Records with an unexpected encoding fall back to the generic decoder.

use std::collections::BTreeMap;
use std::num::NonZeroU64;

use super::{CurrencySales, Day, DaySales, MoneyTotals, SalesTotals, TicketTypeSales, UtcOffsets};
use crate::ids::OrderId;
use crate::money::currency::Currency;
use crate::store::error::FatalError;
use crate::store::record;

/// Maximum number of days to preallocate, so that a corrupt length cannot cause a large allocation.
const MAX_PREALLOCATED_DAYS: usize = 1_024;

/// Verifies the checksum and decodes a performance's sales totals.
///
/// # Errors
/// Returns [`FatalError::Damaged`] if the bytes are not a record of sales totals.
pub(crate) fn decode_sales_totals(bytes: &[u8]) -> Result<SalesTotals, FatalError> {
    let content = record::verify_checksum(bytes)?;
    Decoder(content).read_sales_totals().map_or_else(|| record::decode_without_checksum(content), Ok)
}

/// The unread remainder of a record, in `MessagePack` with structs encoded as arrays.
struct Decoder<'b>(&'b [u8]);

impl Decoder<'_> {
    fn read_sales_totals(mut self) -> Option<SalesTotals> {
        let fields = self.read_len(0x90, 0xdc)?;
        let turnover = SalesTotals {
            through: self.read_order_id()?,
            clock: self.read_utc_offsets()?,
            holds_after: self.read_number()?,
            holds: self.read_i64()?,
            holds_bought: self.read_i64()?,
            booked: self.read_i64()?,
            waiting: self.read_i64()?,
            cancelled: self.read_i64()?,
            refunds_under_way: self.read_i64()?,
            refunds_failed: self.read_i64()?,
            sales: (0..self.read_map_len()?)
                .map(|_nth| Some((self.read_currency()?, self.read_sales()?)))
                .collect::<Option<_>>()?,
            views: match fields {
                11 => None,
                12 => Some(NonZeroU64::new(self.read_number()?)?),
                13 if self.0.first() == Some(&0xc0) => self.read_bytes::<1>().map(|_nil| None)?,
                13 => Some(NonZeroU64::new(self.read_number()?)?),
                _other => return None,
            },
            counter_sales: if fields == 13 { self.read_number()? } else { 0 },
        };
        self.0.is_empty().then_some(turnover)
    }

    fn read_utc_offsets(&mut self) -> Option<UtcOffsets> {
        let changes = (0..self.read_len(0x90, 0xdc)?).map(|_nth| {
            self.expect_array(2)?;
            Some((self.read_number()?, self.read_number()?))
        });
        changes.collect::<Option<_>>().map(UtcOffsets)
    }

    fn read_sales(&mut self) -> Option<CurrencySales> {
        self.expect_array(3)?;
        self.expect_array(3)?;
        let sums =
            MoneyTotals { net: self.read_i64()?, refunded: self.read_i64()?, at_stake: self.read_i64()? };
        Some(CurrencySales { sums, days: self.read_daily_sales()?, types: self.read_type_sales()? })
    }

    fn read_daily_sales(&mut self) -> Option<BTreeMap<Day, DaySales>> {
        let count = self.read_map_len()?;
        let mut days = Vec::with_capacity(count.min(MAX_PREALLOCATED_DAYS));
        for _nth in 0..count {
            let day = self.read_number()?;
            self.expect_array(4)?;
            let tickets = self.read_i64()?;
            let cancelled = self.read_i64()?;
            let sold = self.read_i64()?;
            let refunded = self.read_i64()?;
            days.push((day, DaySales { tickets, cancelled, sold, refunded }));
        }
        // The days are already sorted, so the map is built in bulk.
        Some(days.into_iter().collect())
    }

    fn read_type_sales(&mut self) -> Option<BTreeMap<(u8, u8), TicketTypeSales>> {
        let types = (0..self.read_map_len()?).map(|_nth| {
            self.expect_array(2)?;
            let kind = (self.read_number()?, self.read_number()?);
            self.expect_array(2)?;
            Some((kind, TicketTypeSales { tickets: self.read_i64()?, amount: self.read_i64()? }))
        });
        types.collect()
    }

    fn read_order_id(&mut self) -> Option<OrderId> {
        let is_id = self.read_bytes::<2>()? == [0xc4, 16];
        let id = self.read_bytes()?;
        is_id.then(|| OrderId(u128::from_be_bytes(id)))
    }

    fn read_currency(&mut self) -> Option<Currency> {
        let [0xa3, code @ ..] = self.read_bytes::<4>()? else { return None };
        std::str::from_utf8(&code).ok()?.parse().ok()
    }

    /// Reads an array header and checks its length.
    fn expect_array(&mut self, length: usize) -> Option<()> {
        (self.read_len(0x90, 0xdc)? == length).then_some(())
    }

    fn read_map_len(&mut self) -> Option<usize> {
        self.read_len(0x80, 0xde)
    }

    /// Reads a length: either up to 15 embedded in the `short` marker, or two bytes after the `long` marker.
    fn read_len(&mut self, short: u8, long: u8) -> Option<usize> {
        let [marker] = self.read_bytes()?;
        if marker & 0xf0 == short {
            Some(usize::from(marker & 0x0f))
        } else if marker == long {
            self.read_bytes().map(|length| usize::from(u16::from_be_bytes(length)))
        } else {
            None
        }
    }

    fn read_number<N: TryFrom<i64>>(&mut self) -> Option<N> {
        N::try_from(self.read_i64()?).ok()
    }

    #[inline]
    fn read_i64(&mut self) -> Option<i64> {
        let [marker] = self.read_bytes()?;
        Some(match marker {
            0x00..=0x7f => i64::from(marker),
            0xe0..=0xff => i64::from(marker.cast_signed()),
            0xcc => i64::from(u8::from_be_bytes(self.read_bytes()?)),
            0xcd => i64::from(u16::from_be_bytes(self.read_bytes()?)),
            0xce => i64::from(u32::from_be_bytes(self.read_bytes()?)),
            0xcf => i64::try_from(u64::from_be_bytes(self.read_bytes()?)).ok()?,
            0xd0 => i64::from(i8::from_be_bytes(self.read_bytes()?)),
            0xd1 => i64::from(i16::from_be_bytes(self.read_bytes()?)),
            0xd2 => i64::from(i32::from_be_bytes(self.read_bytes()?)),
            0xd3 => i64::from_be_bytes(self.read_bytes()?),
            _other => return None,
        })
    }

    #[inline]
    fn read_bytes<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (bytes, rest) = self.0.split_first_chunk()?;
        self.0 = rest;
        Some(*bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::reports::sales_totals::ALL_ORDERS_COUNTED;

    /// Builds sales totals with positive and negative integers of every encoded width.
    fn sample_totals(days: u32) -> SalesTotals {
        let mut turnover = SalesTotals::new(UtcOffsets(vec![(0, -21_600), (1 << 41, 3_600)]), 1 << 39);
        turnover.through = ALL_ORDERS_COUNTED;
        turnover.holds = -1;
        turnover.booked = i64::MIN;
        turnover.views = NonZeroU64::new(days.into());
        let sales = turnover.sales.entry("USD".parse().unwrap()).or_default();
        sales.sums = MoneyTotals { net: i64::MAX, refunded: -129, at_stake: 40_000 };
        for day in 0..days {
            let size = 1_i64 << (day % 63);
            let sold = DaySales { tickets: size, cancelled: -size, sold: size - 1, refunded: 1 - size };
            sales.days.insert(day * 70_000, sold);
        }
        sales.types.insert((255, 127), TicketTypeSales { tickets: 3, amount: 65_536 });
        turnover.sales.insert("EUR".parse().unwrap(), CurrencySales::default());
        turnover
    }

    #[test]
    fn fast_decoder_matches_the_generic_decoder() {
        for (days, counter_sales) in [(0, 0), (0, 3), (1, 0), (15, 300), (16, 0), (100, 0), (2_000, 0)] {
            let known = SalesTotals { counter_sales, ..sample_totals(days) };
            let bytes = record::encode_without_checksum(&known);
            assert_eq!(
                Decoder(&bytes).read_sales_totals().as_ref(),
                Some(&known),
                "fast decoder, {days} days"
            );
            let whole = record::encode(&known);
            assert_eq!(decode_sales_totals(&whole).unwrap(), record::decode(&whole).unwrap());
        }
    }

    #[test]
    fn truncated_or_foreign_records_are_rejected() {
        let bytes = record::encode_without_checksum(&sample_totals(3));
        for length in 0..bytes.len() {
            assert_eq!(Decoder(&bytes[..length]).read_sales_totals(), None, "truncated to {length} bytes");
        }
        assert!(decode_sales_totals(&record::encode(&("USD", 7))).is_err());
        assert!(decode_sales_totals(&[]).is_err());
    }
}
