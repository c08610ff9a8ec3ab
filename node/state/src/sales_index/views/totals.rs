//! Sums of the ledger's [`SalesTotals`], and the performances that they lack.
//!
//! | view | key | sums |
//! |---|---|---|
//! | `DailySales` | day, currency, event | a [`DaySales`] |
//! | `EventDailySales` | event, day, currency | the same |
//! | `AllTimeSales` | currency, highest concession, legend | the counters, then tickets and amount by category and concession |
//! | `EventAllTimeSales` | event, and the same | the same |
//! | `Uncounted` | event, performance | orders minus counted orders; 1 during a backfill |
//! | `TimeZones` | year of creation, fingerprint of the UTC offsets | performances |
//! | `OpenBalances` | 0 with a failed refund or else 1, performance, order | none |
//!
//! Sales totals name ticket types by number. The performance's
//! [legend](marquee_ledger::store::sources::SourceTables::legend) says what the numbers mean. It can change, so the
//! index stores the one under which it has summed each performance.

use std::ops::RangeInclusive;

use marquee_ledger::payments::debts::DebtKind;
use marquee_ledger::reports::sales_totals::{
    CurrencySales, Day, DaySales, MoneyTotals, TicketTypeSales, UtcOffsets,
};
use marquee_ledger::store::record::decode;
use marquee_ledger::{
    Currency, EventId, FatalError, HallId, Order, OrderId, OrganizationId, PerformanceId, SalesTotals,
};

use crate::sales_index::entries::Entries;
use crate::sales_index::{
    Direction, IndexRows, KeyRange, Sale, SalesIndex, Scope, View, bytes_at, currency_at, id_at,
};

const YEAR_MS: u64 = 366 * 24 * 3_600_000;
/// The number of all-time sums before the ticket types.
const COUNTERS: usize = 7;
/// The position of the concession keys in an all-time key, after the currency, highest concession, hall and version.
const CONCESSIONS_OFFSET: usize = 24;

type BalanceCandidate = (PerformanceId, OrderId, bool);

/// The all-time sales of some performances that share a seat map and concessions.
#[derive(Debug)]
pub struct AllTimeSales {
    /// The number of seat map views.
    pub views: u64,
    /// The number of online holds.
    pub holds: u64,
    /// The number of online holds that were bought.
    pub holds_bought: u64,
    /// The number of orders with valid tickets.
    pub booked: u64,
    /// The sales without their days, or `None` if nothing was sold.
    pub sales: Option<(Currency, CurrencySales)>,
    /// The hall whose seat map names the price categories.
    pub hall: HallId,
    /// The version of that seat map.
    pub seat_map_version: u32,
    concessions: String,
}

impl AllTimeSales {
    /// Returns the key of the concession with this number.
    #[must_use]
    pub fn concession(&self, number: u8) -> &str {
        self.concessions.split('\0').nth(usize::from(number)).unwrap_or_default()
    }

    /// The key ends early if nothing was sold, or if the performance's record has not arrived with its venue yet.
    fn decode(key: &[u8], value: &[u8]) -> Result<Self, FatalError> {
        let sums: Vec<i64> = decode(value)?;
        let sum = |position: usize| sums.get(position).copied().unwrap_or(0);
        let mut sales = None;
        if let Some(&highest_concession) = key.get(3) {
            let money = MoneyTotals { net: sum(4), refunded: sum(5), at_stake: sum(6) };
            let mut sold = CurrencySales { sums: money, ..CurrencySales::default() };
            let types = (0..=u8::MAX)
                .flat_map(|category| (0..=highest_concession).map(move |concession| (category, concession)));
            for (ticket_type, position) in types.zip((COUNTERS..sums.len()).step_by(2)) {
                if sum(position) != 0 {
                    sold.types.insert(
                        ticket_type,
                        TicketTypeSales { tickets: sum(position), amount: sum(position + 1) },
                    );
                }
            }
            sales = Some((currency_at(key, 0)?, sold));
        }
        Ok(Self {
            views: sum(0) as u64,
            holds: sum(1) as u64,
            holds_bought: sum(2) as u64,
            booked: sum(3) as u64,
            sales,
            hall: HallId(id_at(key, 4).unwrap_or(0)),
            seat_map_version: bytes_at(key, 20).map_or(0, u32::from_be_bytes),
            concessions: String::from_utf8_lossy(key.get(CONCESSIONS_OFFSET..).unwrap_or_default())
                .into_owned(),
        })
    }
}

/// Returns the start of a performance's table of UTC offsets, in Unix milliseconds. A venue's performances that were
/// created in the same year share one table.
#[must_use]
pub fn offset_table_start_ms(performance: PerformanceId) -> u64 {
    performance.millis() / YEAR_MS * YEAR_MS
}

impl SalesIndex {
    /// Returns a seller's scopes at these venues, or those of all sellers with sales totals.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn sales_scopes(
        &self,
        venues: &[u32],
        seller: Option<OrganizationId>,
    ) -> Result<Vec<Scope>, FatalError> {
        self.scopes(View::TimeZones, venues, seller)
    }

    /// Visits the daily sales of one event, or of all.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn for_each_sales_day(
        &self,
        scope: Scope,
        event: Option<EventId>,
        days: RangeInclusive<Day>,
        callback: &mut dyn FnMut(EventId, Day, Currency, DaySales),
    ) -> Result<(), FatalError> {
        let view = if event.is_some() { View::EventDailySales } else { View::DailySales };
        let prefix = event_prefix(event);
        let (first, last) = days.into_inner();
        // Every currency sorts between these two bytes.
        let bound = |day: Day, next: u8| [&prefix[..], &day.to_be_bytes()[..], &[next][..]].concat();
        let keys = KeyRange::default().starting_at(&bound(first, 0)).below(&bound(last, u8::MAX));
        for row in self.scan(view, &[scope], &keys, Direction::Ascending)? {
            let row = row?;
            let key = &row.key()[prefix.len()..];
            let [tickets, cancelled, sold, refunded] = row.sums::<4>()?;
            let event = event.map_or_else(|| id_at(key, 7).map(EventId), Ok)?;
            let day = Day::from_be_bytes(bytes_at(key, 0)?);
            callback(event, day, currency_at(key, 4)?, DaySales { tickets, cancelled, sold, refunded });
        }
        Ok(())
    }

    /// Returns the all-time sales of one event, or of all. There are a few elements for each hall.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn all_time_sales(
        &self,
        scope: Scope,
        event: Option<EventId>,
    ) -> Result<Vec<AllTimeSales>, FatalError> {
        let view = if event.is_some() { View::EventAllTimeSales } else { View::AllTimeSales };
        let prefix = event_prefix(event);
        let mut sales = Vec::new();
        for row in self.scan(view, &[scope], &KeyRange::prefixed(&prefix), Direction::Ascending)? {
            let row = row?;
            sales.push(AllTimeSales::decode(&row.key()[prefix.len()..], row.value())?);
        }
        Ok(sales)
    }

    /// Returns the performances that the sums lack, each with its number of orders. The list is empty unless the index
    /// [covers](Self::covers) the venues, because a build reads all orders before any totals.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn uncounted_performances(
        &self,
        venues: &[u32],
        seller: Option<OrganizationId>,
    ) -> Result<Vec<(EventId, PerformanceId, u64)>, FatalError> {
        let mut uncounted = Vec::new();
        if self.covers(venues)? {
            for row in self.whole_view(View::Uncounted, venues, seller)? {
                let row = row?;
                let key = row.key();
                let [orders] = row.sums::<1>()?;
                uncounted.push((EventId(id_at(key, 0)?), PerformanceId(id_at(key, 16)?), orders as u64));
            }
        }
        Ok(uncounted)
    }

    /// Returns whether all of a venue's totals use the offsets that `expected` returns for their
    /// [start](offset_table_start_ms).
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn uses_offsets(&self, venue: u32, expected: &dyn Fn(u64) -> UtcOffsets) -> Result<bool, FatalError> {
        for row in self.whole_view(View::TimeZones, &[venue], None)? {
            let row = row?;
            let start_ms = u64::from_be_bytes(bytes_at(row.key(), 0)?);
            if bytes_at::<8>(row.key(), 8)? != offsets_fingerprint(&expected(start_ms)) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Lists the orders with an open balance or a chargeback, which may be settled. The flag marks those with a failed
    /// refund, and they come first.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn balance_candidates(
        &self,
        venue: u32,
        seller: Option<OrganizationId>,
    ) -> Result<impl Iterator<Item = Result<BalanceCandidate, FatalError>>, FatalError> {
        let rows = self.whole_view(View::OpenBalances, &[venue], seller)?;
        Ok(rows.map(|row| -> Result<BalanceCandidate, FatalError> {
            let row = row?;
            let key = row.key();
            Ok((PerformanceId(id_at(key, 1)?), OrderId(id_at(key, 17)?), key.starts_with(&[0])))
        }))
    }

    fn whole_view(
        &self,
        view: View,
        venues: &[u32],
        seller: Option<OrganizationId>,
    ) -> Result<IndexRows, FatalError> {
        self.scan(view, &self.scopes(view, venues, seller)?, &KeyRange::default(), Direction::Ascending)
    }
}

/// In a purchase, the order's count cancels out against that of the totals, so nothing is written.
pub(super) fn add_order(entries: &mut Entries, order: &Order, sale: Sale) {
    if order.is_in_order_counts() {
        entries.add(
            View::Uncounted,
            sale.scope,
            &[&sale.event.0.to_be_bytes(), &order.performance.0.to_be_bytes()],
            &[1],
        );
    }
    if order.has_open_balance() || order.is_charged_back() {
        let has_failed_refund = order.debts().iter().any(|debt| matches!(debt.kind, DebtKind::Failed));
        let key: [&[u8]; 3] =
            [&[u8::from(!has_failed_refund)], &order.performance.0.to_be_bytes(), &order.id.0.to_be_bytes()];
        entries.post(View::OpenBalances, sale.scope, &key, Vec::new());
    }
}

/// Adds everything but the [all-time sums](add_all_time).
pub(super) fn add_totals(
    entries: &mut Entries,
    performance: PerformanceId,
    totals: &SalesTotals,
    sale: Sale,
) {
    let scope = sale.scope;
    let event = sale.event.0.to_be_bytes();
    let counts =
        if totals.is_complete() { [-(totals.waiting + totals.booked + totals.cancelled), 0] } else { [0, 1] };
    entries.add(View::Uncounted, scope, &[&event, &performance.0.to_be_bytes()], &counts);
    if !totals.is_complete() {
        return;
    }
    let start = offset_table_start_ms(performance).to_be_bytes();
    entries.add(View::TimeZones, scope, &[&start, &offsets_fingerprint(&totals.clock)], &[1]);
    for (currency, sales) in &totals.sales {
        for (day, sold) in &sales.days {
            let day = day.to_be_bytes();
            let currency = currency.code().as_bytes();
            let sums = [sold.tickets, sold.cancelled, sold.sold, sold.refunded];
            entries.add(View::DailySales, scope, &[&day, currency, &event], &sums);
            entries.add(View::EventDailySales, scope, &[&event, &day, currency], &sums);
        }
    }
}

/// Packs all figures of a currency into one row per view, so that a purchase changes only two rows.
pub(in crate::sales_index) fn add_all_time(
    entries: &mut Entries,
    totals: &SalesTotals,
    sale: Sale,
    legend: &[u8],
) {
    if !totals.is_complete() {
        return;
    }
    let mut add = |key: &[u8], sums: &[i64]| {
        entries.add(View::AllTimeSales, sale.scope, &[key], sums);
        entries.add(View::EventAllTimeSales, sale.scope, &[&sale.event.0.to_be_bytes(), key], sums);
    };
    let (holds, holds_bought) = totals.online_holds();
    // These have no currency, and share the row of the first.
    let mut counts = [totals.views() as i64, holds as i64, holds_bought as i64, totals.booked];
    if totals.sales.is_empty() {
        add(&[], &counts);
    }
    for (currency, sales) in &totals.sales {
        let money = [sales.sums.net, sales.sums.refunded, sales.sums.at_stake];
        let mut sums = [&std::mem::take(&mut counts)[..], &money[..]].concat();
        let highest_concession =
            sales.types.keys().map(|(_category, concession)| *concession).max().unwrap_or(0);
        for (&(category, concession), sold) in &sales.types {
            let number =
                usize::from(category) * (usize::from(highest_concession) + 1) + usize::from(concession);
            sums.resize(COUNTERS + 2 * number, 0);
            sums.extend([sold.tickets, sold.amount]);
        }
        add(&[currency.code().as_bytes(), &[highest_concession][..], legend].concat(), &sums);
    }
}

/// Removes the days that two versions of a row share. They would cancel out, and a long sale has hundreds.
pub(in crate::sales_index) fn remove_unchanged_days(old: &mut SalesTotals, new: &mut SalesTotals) {
    if old.is_complete() != new.is_complete() {
        return;
    }
    for (currency, before) in &mut old.sales {
        let Some(after) = new.sales.get_mut(currency) else { continue };
        while !before.days.is_empty() && before.days.first_key_value() == after.days.first_key_value() {
            before.days.pop_first();
            after.days.pop_first();
        }
    }
}

fn event_prefix(event: Option<EventId>) -> Vec<u8> {
    event.map_or_else(Vec::new, |event| event.0.to_be_bytes().to_vec())
}

/// A multiplicative hash suffices, because the inputs come from the time zone database.
fn offsets_fingerprint(offsets: &UtcOffsets) -> [u8; 8] {
    let words = offsets.0.iter().flat_map(|&(from_ms, offset_s)| [from_ms, offset_s as u64]);
    words
        .fold(1_u64, |hash, word| (hash.rotate_left(29) ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15))
        .to_be_bytes()
}

#[cfg(test)]
mod tests {
    use marquee_ledger::reports::sales_totals::ALL_ORDERS_COUNTED;

    use super::*;
    use crate::sales_index::SCOPE_BYTES;
    use crate::sales_index::entries::Batch;

    const SALE: Sale = Sale { scope: Scope::new(1, OrganizationId(2)), event: EventId(3) };

    /// Returns totals with these tickets by day, and three ticket types.
    fn sales_totals(days: &[(Day, i64)]) -> SalesTotals {
        let mut totals = SalesTotals::new(UtcOffsets::default(), 0);
        totals.through = ALL_ORDERS_COUNTED;
        totals.holds = 5;
        totals.holds_bought = 4;
        totals.booked = 3;
        let sales = totals.sales.entry("EUR".parse().unwrap()).or_default();
        sales.sums = MoneyTotals { net: 900, refunded: 100, at_stake: 800 };
        sales
            .days
            .extend(days.iter().map(|&(day, tickets)| (day, DaySales { tickets, ..DaySales::default() })));
        for (ticket_type, amount) in [((0, 2), 500), ((1, 0), 400), ((3, 1), 0)] {
            sales.types.insert(ticket_type, TicketTypeSales { tickets: 2, amount });
        }
        totals
    }

    #[test]
    fn all_time_row_keeps_sparse_and_free_ticket_types() {
        let legend =
            [&7_u128.to_be_bytes()[..], &2_u32.to_be_bytes()[..], &b"adult\0comp\0child"[..]].concat();
        let mut totals = sales_totals(&[]);
        let mut entries = Entries::default();
        let mut batch = Batch::default();
        add_all_time(&mut entries, &totals, SALE, &legend);
        batch.replace(Entries::default(), entries);
        let (key, value) = batch.into_rows().pop_first().unwrap();
        let row = AllTimeSales::decode(&key[SCOPE_BYTES..], &value).unwrap();
        assert_eq!((row.hall, row.seat_map_version, row.concession(2)), (HallId(7), 2, "child"));
        assert_eq!((row.holds, row.holds_bought, row.booked), (5, 4, 3));
        assert_eq!(row.sales, totals.sales.pop_first());
    }

    #[test]
    fn removing_unchanged_days_leaves_the_same_change() {
        let change = |old: &SalesTotals, new: &SalesTotals| {
            let mut removed = Entries::default();
            let mut added = Entries::default();
            let mut batch = Batch::default();
            add_totals(&mut removed, PerformanceId(4), old, SALE);
            add_totals(&mut added, PerformanceId(4), new, SALE);
            batch.replace(removed, added);
            batch.into_rows()
        };
        // The end of a backfill adds all days, and changes two more views.
        for (through, rows) in [(ALL_ORDERS_COUNTED, 4), (OrderId(9), 8)] {
            let mut old = SalesTotals { through, ..sales_totals(&[(1, 1), (2, 1)]) };
            let mut new = sales_totals(&[(1, 1), (2, 2), (3, 1)]);
            let expected = change(&old, &new);
            remove_unchanged_days(&mut old, &mut new);
            assert_eq!((expected.len(), change(&old, &new)), (rows, expected));
        }
    }
}
