//! The net revenue of season tickets, including the tickets that they were exchanged for.
//!
//! A key has the subject, a quarter of an hour and the currency. An order does not know its time zone, but every zone's
//! days begin at a full quarter.

use std::ops::RangeInclusive;

use marquee_ledger::reports::sales_totals::Day;
use marquee_ledger::{Currency, FatalError, Order};

use super::campaigns::{CampaignSubject, PREFIX_BYTES};
use crate::sales_index::entries::Entries;
use crate::sales_index::{Direction, KeyRange, SalesIndex, Scope, View, bytes_at, currency_at};

const QUARTER_MS: u64 = 15 * 60_000;
const QUARTERS_PER_DAY: u32 = 96;

impl SalesIndex {
    /// Returns the changes in revenue with their times in Unix milliseconds. They cover `days` in any time zone.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn season_sales(
        &self,
        scope: Scope,
        subject: CampaignSubject,
        days: RangeInclusive<Day>,
    ) -> Result<Vec<(u64, Currency, i64)>, FatalError> {
        let bound = |day: Day| subject.prefix(day.saturating_mul(QUARTERS_PER_DAY));
        let keys = KeyRange::default()
            .starting_at(&bound(days.start().saturating_sub(1)))
            .below(&bound(days.end().saturating_add(2)));
        let mut changes = Vec::new();
        for row in self.scan(View::SeasonSales, &[scope], &keys, Direction::Ascending)? {
            let row = row?;
            let quarter = u32::from_be_bytes(bytes_at(row.key(), PREFIX_BYTES - 4)?);
            let [net] = row.sums::<1>()?;
            changes.push((u64::from(quarter) * QUARTER_MS, currency_at(row.key(), PREFIX_BYTES)?, net));
        }
        Ok(changes)
    }
}

pub(super) fn add_order(entries: &mut Entries, order: &Order, scope: Scope) {
    for posting in order.postings.iter().filter(|_posting| order.is_package()) {
        let quarter = (posting.at_ms / QUARTER_MS) as u32;
        for subject in CampaignSubject::all_of(order.event, order.performance) {
            let key: [&[u8]; 2] = [&subject.prefix(quarter), order.currency.code().as_bytes()];
            entries.add(View::SeasonSales, scope, &key, &[posting.net_revenue()]);
        }
    }
}
