//! Verifies that the accounting journal has no gaps, that each row balances, and that each order's rows sum to its
//! lines and payments. Other checks report corrupt records.

use std::collections::BTreeMap;

use redb::ReadableTable;

use super::Findings;
use crate::accounting::{Account, JournalEntry, JournalRow, Method, TaxClass, sequence_start};
use crate::ids::OrderId;
use crate::money::currency::PostingAccount;
use crate::money::{
    Amount, Balances, Charge, ChargeKind, Initiator, Movement, OrderAccount, Purchase, Seller, Tender,
    Transaction, TransactionCause, read_purchase,
};
use crate::operations::migration::venue_from_key;
use crate::orders::order::Order;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::record;
use crate::store::rows::OfficeRecord;
use crate::store::tables::split_pair;

pub(super) fn check(ledger: &Reader<'_>, findings: &mut Findings<'_>) -> Result<(), FatalError> {
    let mut journaled = sum_rows(ledger, findings)?;
    let rows = ledger.open_office_table()?;
    for row in ledger.orders_table()?.iter()? {
        let Ok(order) = record::decode::<Order>(row?.1.value()) else { continue };
        let purchase = rows.and_then(|rows| read_purchase(rows, &order).ok().flatten());
        let stored = purchase
            .as_ref()
            .and_then(|purchase| Some(totals(&order, purchase, purchase.account(order.id)?)));
        let id = order.id;
        let expected = stored.map_or_else(|| Fingerprint::of_position(&order), Fingerprint::of_transaction);
        let is_journaled = order.pricing.is_some() || order.is_imported();
        let is_right = match journaled.remove(&id) {
            Some((_earlier_postings, sum)) if is_journaled => sum == expected,
            Some((earlier_postings, sum)) => {
                has_opening(order, earlier_postings, expected.amounts.wrapping_sub(sum.amounts))
            }
            None => !is_journaled || expected == Fingerprint::default() || !is_sold(ledger, id.partition()),
        };
        findings.check(is_right, || format!("the journal entries of {id} do not sum to its position"));
    }
    for id in journaled.into_keys() {
        findings.add_violation(|| format!("{id} has journal entries, but cannot be read"));
    }
    Ok(())
}

/// Returns whether an order that may predate the journal had the `opening` position before its first row. The platform
/// fee cannot be derived. Only an entry says how many postings there were, so for a transaction each number is tried.
fn has_opening(mut order: Order, earlier_postings: Option<u32>, opening: u64) -> bool {
    order.purchase = None;
    let counts = earlier_postings.map_or(0..=order.postings.len(), |count| count as usize..=count as usize);
    counts.rev().any(|count| {
        order.postings.truncate(count);
        Fingerprint::of_position(&order).amounts == opening
    })
}

/// Returns the sum that an order's transactions must have.
fn totals(order: &Order, purchase: &Purchase, account: &OrderAccount) -> Transaction {
    let mut sum =
        Transaction::new(0, purchase.seller, TransactionCause::Sale, Initiator::System, order.currency);
    for (index, line) in (0..).zip(&account.lines) {
        let sold = if line.is_sold { line.price } else { Amount::ZERO };
        let parts = [
            (ChargeKind::Sale, sold),
            (ChargeKind::Retained, line.retained),
            (ChargeKind::Reduction, -line.reduced),
        ];
        sum.charges.extend(parts.map(|(kind, amount)| Charge {
            kind,
            line: Some((index, line.item)),
            rate: line.rate,
            amount,
        }));
    }
    for (kind, amount) in
        [(ChargeKind::BadDebt, -account.bad_debt), (ChargeKind::ForfeitedRefund, account.forfeited)]
    {
        sum.charges.push(Charge { kind, line: None, rate: TaxClass::None, amount: Amount::new(amount, 0) });
    }
    let payments = purchase.payments.iter().filter(|payment| payment.order == order.id);
    sum.movements.extend(payments.map(|payment| Movement::new(payment.tender, payment.held)));
    let rounding =
        order.till_payments().iter().map(|payment| payment.rounding).sum::<i64>() + account.cash_rounding;
    sum.movements.push(Movement { rounding, ..Movement::new(Tender::Cash, 0) });
    sum.platform_fee = order.withheld_platform_fee();
    sum.balances = Balances {
        receivable: account.receivable,
        charged_back: account.charged_back,
        owed: order.owed(),
        shared: order.balance(PostingAccount::Exchange),
    };
    sum
}

/// Returns for each order the number of postings before its first row, if that is known, and the sum of its rows.
fn sum_rows(
    ledger: &Reader<'_>,
    findings: &mut Findings<'_>,
) -> Result<BTreeMap<OrderId, (Option<u32>, Fingerprint)>, FatalError> {
    let mut orders = BTreeMap::new();
    let mut last_numbers = BTreeMap::new();
    let Some(rows) = ledger.open_office_table()? else { return Ok(orders) };
    for row in rows.iter()? {
        let (key, bytes) = row?;
        let (scope, number) = split_pair(key.value());
        let venue = venue_from_key(key.value());
        if ![JournalEntry::KIND, Transaction::KIND].contains(&(scope as u8)) || !is_sold(ledger, venue) {
            continue;
        }
        let number = number as u64;
        if last_numbers.insert(venue, number).unwrap_or(0) + 1 != number {
            let rollbacks = ledger.rollbacks(venue).unwrap_or_default();
            findings.check(rollbacks.iter().any(|rollback| sequence_start(rollback.epoch) == number), || {
                format!("the accounting journal of venue {venue} has a gap before entry {number}")
            });
        }
        let decoded = match scope as u8 {
            JournalEntry::KIND => record::decode(bytes.value()).map(|entry: JournalEntry| {
                (
                    Some(entry.order),
                    Some(entry.earlier_postings),
                    Fingerprint::of_row(&JournalRow::Entry(entry)),
                )
            }),
            _ => record::decode(bytes.value()).map(|transaction: Transaction| {
                (transaction.order.map(|order| order.id), None, Fingerprint::of_transaction(transaction))
            }),
        };
        let Ok((order, earlier_postings, lines)) = decoded else { continue };
        findings.check(lines.balance == 0, || {
            format!("journal entry {number} of venue {venue} does not balance")
        });
        if let Some(order) = order {
            orders.entry(order).or_insert((earlier_postings, Fingerprint::default())).1.add(lines);
        }
    }
    Ok(orders)
}

/// A venue that is not sold here may be mid-migration and missing some rows.
pub(super) fn is_sold(ledger: &Reader<'_>, venue: u32) -> bool {
    ledger.migration_state(venue).is_ok_and(|state| state.is_selling())
}

/// A sum of journal lines, each weighted by a hash of its account and tax rate. It takes far less memory than the
/// balances of every order.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Fingerprint {
    amounts: u64,
    platform_fee: u64,
    /// The sum without weights.
    balance: i64,
}

impl Fingerprint {
    fn of_position(order: &Order) -> Self {
        Self::of(order.position().into_iter().map(|line| {
            let account = Account::from(line.account);
            let is_elsewhere = order.is_imported() && account == Account::Resellers;
            (if is_elsewhere { Account::PaidElsewhere } else { account }, line.tax, line.amount)
        }))
    }

    /// Ignores the host and the channel, so that a guest's or branch's money appears on the account of its tender.
    fn of_transaction(mut transaction: Transaction) -> Self {
        // The lines of an imported order have only gross amounts, although an exchange reverses their tax.
        if transaction.order.is_some_and(|order| order.method == Method::Elsewhere) {
            for charge in transaction.charges.iter_mut().filter(|charge| charge.line.is_some()) {
                (charge.rate, charge.amount) = (TaxClass::NotRecorded, Amount::new(charge.amount.gross(), 0));
            }
        }
        Self::of_row(&JournalRow::Transaction(Transaction {
            seller: Seller::default(),
            order: None,
            ..transaction
        }))
    }

    fn of_row(row: &JournalRow) -> Self {
        Self::of(row.lines().into_iter().map(|line| (line.account, line.tax, line.amount)))
    }

    fn of(lines: impl Iterator<Item = (Account, TaxClass, i64)>) -> Self {
        let mut sum = Self::default();
        for (account, tax, balance) in lines {
            let rate = match tax {
                TaxClass::Rate(rate) => u64::from(rate.0) + 2,
                TaxClass::NotRecorded => 1,
                TaxClass::None => 0,
            };
            let mixed = ((rate << 8) + account as u64 + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
            let weighted = ((mixed ^ (mixed >> 29)) | 1).wrapping_mul(balance as u64);
            let is_fee = matches!(account, Account::PlatformFee | Account::PlatformFeeWithheld);
            let (amounts, platform_fee) = if is_fee { (0, weighted) } else { (weighted, 0) };
            sum.add(Self { amounts, platform_fee, balance });
        }
        sum
    }

    const fn add(&mut self, other: Self) {
        self.amounts = self.amounts.wrapping_add(other.amounts);
        self.platform_fee = self.platform_fee.wrapping_add(other.platform_fee);
        self.balance = self.balance.wrapping_add(other.balance);
    }
}
