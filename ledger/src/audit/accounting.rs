//! Verifies that the accounting journal has no gaps, that each entry balances, and that each order's entries sum to its
//! position. Other checks report corrupt records.

use std::collections::BTreeMap;

use redb::ReadableTable;

use super::Findings;
use crate::accounting::{JournalAccount, JournalEntry, JournalLine, TaxClass, series_start};
use crate::error::FatalError;
use crate::ids::OrderId;
use crate::migration::venue_from_key;
use crate::office::rows::OfficeRecord;
use crate::order::Order;
use crate::read::Reader;
use crate::record;
use crate::tables::split_pair;

pub(super) fn check(ledger: &Reader<'_>, findings: &mut Findings<'_>) -> Result<(), FatalError> {
    let mut journaled = sum_entries(ledger, findings)?;
    for row in ledger.orders_table()?.iter()? {
        let Ok(mut order) = record::decode::<Order>(row?.1.value()) else { continue };
        let (id, expected) = (order.id, Fingerprint::of(&order.position()));
        let is_right = match journaled.remove(&id) {
            Some((_earlier_postings, sum)) if order.pricing.is_some() => sum == expected,
            Some((earlier_postings, sum)) => {
                // The order may predate the journal. Its opening position follows from its earlier postings, except
                // for the platform fee.
                order.postings.truncate(earlier_postings as usize);
                order.purchase = None;
                let opening = Fingerprint::of(&order.position());
                sum.amounts.wrapping_add(opening.amounts) == expected.amounts
            }
            None => {
                order.pricing.is_none()
                    || expected == Fingerprint::default()
                    || !is_sold(ledger, id.partition())
            }
        };
        findings.check(is_right, || format!("the journal entries of {id} do not sum to its position"));
    }
    for id in journaled.into_keys() {
        findings.add_violation(|| format!("{id} has journal entries, but cannot be read"));
    }
    Ok(())
}

/// Returns for each order the number of postings before its first entry, and the sum of its entries.
fn sum_entries(
    ledger: &Reader<'_>,
    findings: &mut Findings<'_>,
) -> Result<BTreeMap<OrderId, (u32, Fingerprint)>, FatalError> {
    let (mut orders, mut last_numbers) = (BTreeMap::new(), BTreeMap::new());
    let Some(rows) = ledger.open_office_table()? else { return Ok(orders) };
    for row in rows.iter()? {
        let (key, bytes) = row?;
        let ((scope, number), venue) = (split_pair(key.value()), venue_from_key(key.value()));
        if scope as u8 != JournalEntry::KIND || !is_sold(ledger, venue) {
            continue;
        }
        let number = number as u64;
        if last_numbers.insert(venue, number).unwrap_or(0) + 1 != number {
            let rollbacks = ledger.rollbacks(venue).unwrap_or_default();
            findings.check(rollbacks.iter().any(|rollback| series_start(rollback.epoch) == number), || {
                format!("the accounting journal of venue {venue} has a gap before entry {number}")
            });
        }
        let Ok(entry) = record::decode::<JournalEntry>(bytes.value()) else { continue };
        findings.check(entry.lines.iter().map(|line| i128::from(line.amount)).sum::<i128>() == 0, || {
            format!("journal entry {number} of venue {venue} does not balance")
        });
        orders
            .entry(entry.order)
            .or_insert((entry.earlier_postings, Fingerprint::default()))
            .1
            .add(&entry.lines);
    }
    Ok(orders)
}

/// A venue that is not sold here may be mid-migration and missing some rows.
fn is_sold(ledger: &Reader<'_>, venue: u32) -> bool {
    ledger.migration_state(venue).is_ok_and(|state| state.is_selling())
}

/// A sum of journal lines, each weighted by a hash of its account and tax rate. It takes far less memory than the
/// balances of every order.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Fingerprint {
    amounts: u64,
    platform_fee: u64,
}

impl Fingerprint {
    fn of(lines: &[JournalLine]) -> Self {
        let mut sum = Self::default();
        sum.add(lines);
        sum
    }

    fn add(&mut self, lines: &[JournalLine]) {
        for line in lines {
            let rate = match line.tax {
                TaxClass::Rate(rate) => u64::from(rate.0) + 2,
                TaxClass::NotRecorded => 1,
                TaxClass::None => 0,
            };
            let mixed = ((rate << 8) + line.account as u64 + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
            let weight = (mixed ^ (mixed >> 29)) | 1;
            let is_fee =
                matches!(line.account, JournalAccount::PlatformFee | JournalAccount::PlatformFeeWithheld);
            let sum = if is_fee { &mut self.platform_fee } else { &mut self.amounts };
            *sum = sum.wrapping_add(weight.wrapping_mul(line.amount as u64));
        }
    }
}
