//! Reads a venue's accounting journal, so that audits can compare it with the records of the gateway, tills and bank.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use marquee_ledger::accounting::{Account, JournalRow, JournalSelection};
use marquee_ledger::money::{Initiator, Tender, Transaction, TransactionCause};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, OrderId, TillId};

/// The accounts in which entries from below feature level 15 record money.
const ENTRY_TENDERS: [(Account, Tender); 5] = [
    (Account::Gateway, Tender::Gateway),
    (Account::Cash, Tender::Cash),
    (Account::Terminal, Tender::Terminal),
    (Account::Bank, Tender::Bank),
    (Account::Resellers, Tender::Reseller),
];

/// A venue's rows. Methods that take an order select the rows without one for `None`.
pub(super) struct VenueJournal {
    pub(super) rows: Vec<(u64, JournalRow)>,
    /// The indices in `rows`, by order.
    pub(super) by_order: BTreeMap<Option<OrderId>, Vec<usize>>,
}

impl VenueJournal {
    pub(super) fn read(ledger: &Reader<'_>, venue: u32) -> Result<Self, FatalError> {
        let mut journal = Self { rows: Vec::new(), by_order: BTreeMap::new() };
        let selection = JournalSelection::Numbers(1..=u64::MAX);
        let mut next = Some(0);
        while let Some(after) = next {
            next = ledger.scan_journal_rows(venue, &selection, after, |number, row| {
                journal
                    .by_order
                    .entry(row.order().map(|order| order.id))
                    .or_default()
                    .push(journal.rows.len());
                journal.rows.push((number, row));
                ControlFlow::Continue(())
            })?;
        }
        Ok(journal)
    }

    pub(super) fn rows_of(&self, order: Option<OrderId>) -> impl Iterator<Item = &JournalRow> {
        self.by_order.get(&order).into_iter().flatten().map(|index| &self.rows[*index].1)
    }

    pub(super) fn transactions_of(&self, order: OrderId) -> impl Iterator<Item = &Transaction> {
        self.rows_of(Some(order)).filter_map(JournalRow::transaction)
    }

    /// Returns whether the order has entries from below feature level 15.
    pub(super) fn has_entries(&self, order: OrderId) -> bool {
        self.rows_of(Some(order)).any(|row| row.transaction().is_none())
    }

    /// Debits are positive.
    pub(super) fn balance(&self, order: OrderId, account: Account) -> i64 {
        let lines = self.rows_of(Some(order)).flat_map(JournalRow::lines);
        lines.filter(|line| line.account == account).map(|line| line.amount).sum()
    }

    /// Describes an invalid row of the order, or how its movements differ from the money that actually moved.
    pub(super) fn check_movements(&self, order: Option<OrderId>, actual: &[(Tender, i64)]) -> Option<String> {
        let subject = order.map_or_else(|| "the rows without an order".to_owned(), |id| id.to_string());
        compare(&subject, self.rows_of(order), actual)
    }

    /// Like [`check_movements`](Self::check_movements), for an open drawer that got only its float from the safe.
    pub(super) fn check_float(&self, till: TillId, float: i64) -> Option<String> {
        let is_own = |transaction: &Transaction| matches!(transaction.by, Initiator::Clerk(Some((id, _))) if id == till);
        let rows = self.rows_of(None).filter(|row| row.transaction().is_some_and(is_own));
        compare(&format!("the drawer of {till}"), rows, &[(Tender::Cash, float), (Tender::Safe, -float)])
    }
}

/// Describes a flaw that a row has by itself.
pub(super) fn check_row(row: &JournalRow) -> Option<String> {
    if row.lines().iter().map(|line| line.amount).sum::<i64>() != 0 {
        return Some(format!("a journal row does not balance: {row:?}"));
    }
    let transaction = row.transaction()?;
    let is_chargeback = transaction.cause == TransactionCause::Dispute && transaction.moved() < 0;
    (is_chargeback && transaction.balances.owed > 0)
        .then(|| format!("a chargeback created a refund: {row:?}"))
}

/// Sums amounts by key, and omits the sums that are zero.
pub(super) fn nonzero_sums<K: Ord>(amounts: impl IntoIterator<Item = (K, i64)>) -> BTreeMap<K, i64> {
    let mut sums = BTreeMap::<K, i64>::new();
    for (key, amount) in amounts {
        *sums.entry(key).or_default() += amount;
    }
    sums.retain(|_key, sum| *sum != 0);
    sums
}

fn compare<'j>(
    subject: &str,
    rows: impl Iterator<Item = &'j JournalRow>,
    actual: &[(Tender, i64)],
) -> Option<String> {
    let rows: Vec<&JournalRow> = rows.collect();
    let recorded = nonzero_sums(rows.iter().copied().flat_map(movements));
    let actual = nonzero_sums(actual.iter().copied());
    if recorded != actual {
        return Some(format!("the journal has {recorded:?} for {subject}, but {actual:?} moved"));
    }
    rows.into_iter().find_map(check_row)
}

fn movements(row: &JournalRow) -> Vec<(Tender, i64)> {
    if let Some(transaction) = row.transaction() {
        return transaction
            .movements
            .iter()
            .map(|moved| (moved.tender, moved.amount + moved.rounding))
            .collect();
    }
    let tender =
        |account: Account| ENTRY_TENDERS.into_iter().find(|known| known.0 == account).map(|known| known.1);
    row.lines().into_iter().filter_map(|line| Some((tender(line.account)?, line.amount))).collect()
}
