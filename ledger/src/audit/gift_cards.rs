//! Verifies that no card's balance is negative, and that the balances equal their histories and the liability account.

use std::collections::BTreeMap;

use redb::ReadableTable;

use super::Findings;
use super::accounting::is_sold;
use crate::accounting::{Account, JournalRow};
use crate::gift_cards::Card;
use crate::money::Transaction;
use crate::operations::migration::venue_from_key;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::record;
use crate::store::rows::OfficeRecord;
use crate::store::tables::split_pair;

pub(super) fn check(ledger: &Reader<'_>, findings: &mut Findings<'_>) -> Result<(), FatalError> {
    let Some(rows) = ledger.open_office_table()? else { return Ok(()) };
    // Liabilities are negative, so each seller's sum must be zero.
    let mut sums: BTreeMap<_, i64> = BTreeMap::new();
    for row in rows.iter()? {
        let (key, bytes) = row?;
        let kind = split_pair(key.value()).0 as u8;
        let venue = venue_from_key(key.value());
        if kind == Transaction::KIND
            && let Ok(transaction) = record::decode::<Transaction>(bytes.value())
        {
            let books = (venue, transaction.seller.organization, transaction.currency);
            let lines = JournalRow::Transaction(transaction).lines();
            for line in lines.iter().filter(|line| line.account == Account::StoredValue) {
                *sums.entry(books).or_default() += line.amount;
            }
        } else if kind == Card::KIND
            && is_sold(ledger, venue)
            && let Some(card) =
                findings.decode_or_report::<Card>(bytes.value(), || format!("a card of venue {venue}"))
        {
            *sums.entry((venue, card.seller, card.currency)).or_default() += card.balance;
            findings.check(card.balance >= 0, || format!("{} has a negative balance", card.id));
            let history = ledger.card_history(&card, usize::MAX).unwrap_or_default();
            findings.check(history.iter().map(|entry| entry.amount).sum::<i64>() == card.balance, || {
                format!("the history of {} does not sum to its balance", card.id)
            });
        }
    }
    for ((venue, _seller, currency), sum) in sums {
        findings.check(sum == 0 || !is_sold(ledger, venue), || {
            format!("the card balances of venue {venue} differ from the liability account by {sum} minor units of {currency}")
        });
    }
    Ok(())
}
