//! The removal of sandbox sales when an installation goes live.
//!
//! The ledger is inconsistent between the first and the last [`RemovalStep`], and must get no other command meanwhile.
//! An interrupted removal is planned again from the remaining rows.
//!
//! The id counter and the hash chain continue, so no order id, booking number or ticket code is issued twice. The
//! `kinds!` list in `store/rows.rs` and `operations/rules/sandbox.rs` decide which rows stay.
//!
//! [Imported orders](crate::imports) are real. They keep their ids and the state of their tickets, so no barcode
//! or ticket code starts or stops working. Only their money is booked again, in `imports/rules/after_going_live.rs`.
//! Imported cards are real too. They keep their codes and blocks, and return to their imported or last
//! corrected balances.

use std::collections::{BTreeMap, BTreeSet};

use marquee_schema::Stored;
use redb::{ReadableTable, ReadableTableMetadata};
use serde::Deserialize;

use crate::accounting::documents::Document;
use crate::box_office::till::Receipt;
use crate::customers::Customer;
use crate::gift_cards::{Card, CardEvent, CardOfCode, CardOrigin, history_key};
use crate::ids::{CardId, CustomerId, OrderId, PerformanceId, TicketId};
use crate::imports::records::is_touched;
use crate::money::Transaction;
use crate::orders::order::Order;
use crate::recovery::rollback::{Rollback, RollbackCause, office_partitions};
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::record;
use crate::store::rows::{BranchOrder, OfficeRecord, at_go_live};
use crate::store::tables::{KillRecord, split_pair};

/// The number of rows that one step deletes from a table.
const STEP_ROWS: u32 = 64;

/// The work of one log entry.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum RemovalStep {
    /// Frees a performance's held, booked and allotted seats, resets its totals, and voids its ticket codes. Imported
    /// orders keep their numbered seats and their codes.
    #[stored(since = 17)]
    Performance(PerformanceId),
    /// Deletes the rows of the record table that have these keys.
    #[stored(since = 17)]
    OfficeRows(Vec<(u128, u128)>),
    /// Deletes up to this many rows from each table that has only sales.
    #[stored(since = 17)]
    SalesRows(u32),
    /// Deletes these orders, or books them again if they are imported. Must follow all other steps.
    #[stored(since = 18)]
    Orders(Vec<OrderId>),
    /// Books these imported cards again. Must follow the deletion of the record table's rows.
    #[stored(since = 20)]
    Cards(Vec<CardId>),
    /// Deletes those of these customers that no import has a record of. Must follow the deletion of the record table's
    /// rows.
    #[stored(since = 22)]
    Customers(Vec<CustomerId>),
}

/// The counts of the records that a removal deletes, and of the orders that it keeps.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SandboxSales {
    /// Orders that went to the payment gateway, whatever their status.
    pub gateway_orders: u64,
    /// Orders of tills and resellers.
    pub counter_orders: u64,
    /// Orders to be paid by bank transfer.
    pub transfer_orders: u64,
    /// Imported orders that stay.
    pub kept_orders: u64,
    /// Orders whose import was undone.
    pub undone_orders: u64,
    /// Other orders, which cost nothing.
    pub free_orders: u64,
    /// Sales of branches and resellers. Those that were reported to their venue are also `counter_orders`.
    pub branch_sales: u64,
    /// Till receipts, including those for opening and closing a till.
    pub receipts: u64,
    /// Transactions of the accounting journal.
    pub transactions: u64,
    /// Numbered receipts, invoices and credit notes.
    pub documents: u64,
    /// Gift cards, credit and passes that were sold, issued or written off.
    pub cards: u64,
    /// Imported cards that stay.
    pub kept_cards: u64,
}

impl SandboxSales {
    /// Returns the number of deleted orders of all channels.
    #[must_use]
    pub const fn orders(&self) -> u64 {
        self.gateway_orders
            + self.counter_orders
            + self.transfer_orders
            + self.undone_orders
            + self.free_orders
    }
}

/// The effect of going live on a kind of row.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum AtGoLive {
    Keep,
    /// The row's item is an order or one of its tickets. The row stays if that order does.
    KeepWithOrder,
    /// An imported card stays with its codes and the first entry of its history, unless it was written off and not
    /// corrected since.
    KeepWithCard,
    Remove,
}

/// The last id counter issued before going live. Deleted tickets up to it have valid signatures, but must not admit.
#[derive(Stored, Deserialize)]
#[stored(since = 17)]
pub(crate) struct LastSandboxCounter(pub(crate) u64);

/// The killed seats that were bought with a promo code, with the ids of the kills that going live returns them to.
#[derive(Stored, Deserialize)]
#[stored(since = 17)]
pub(crate) struct SoldKilledSeats(pub(crate) Vec<(u128, KillRecord)>);

impl Order {
    /// An undone order stays only for its withdrawal of consent, which must override the next import.
    pub(crate) fn survives_going_live(&self) -> bool {
        self.is_imported() && (!self.is_undone_import() || self.choice.marketing.is_some())
    }
}

impl Reader<'_> {
    /// Returns the steps that remove the sandbox sales, in order, and adds their counts to `sales`. Reads the whole ledger. No
    /// venue may be moving.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn plan_sandbox_removal(&self, sales: &mut SandboxSales) -> Result<Vec<RemovalStep>, FatalError> {
        let state = self.state;
        let names = &self.names;
        let mut steps = Vec::new();
        // These come first, because only the rows of the record table tell allotments and held-back seats from other
        // kills.
        for row in state.open_table(names.performances_table())?.iter()? {
            steps.push(RemovalStep::Performance(PerformanceId(u128::from_be_bytes(*row?.0.value()))));
        }
        let mut orders = Vec::new();
        let mut kept = BTreeSet::new();
        for row in state.open_table(names.orders())?.iter()? {
            let order: Order = record::decode(row?.1.value())?;
            orders.push(order.id);
            if order.survives_going_live() {
                kept.insert(order.id);
                sales.kept_orders += 1;
            } else if order.is_undone_import() {
                sales.undone_orders += 1;
            } else if order.is_paid_at_counter() {
                sales.counter_orders += 1;
            } else if order.is_paid_by_transfer() {
                sales.transfer_orders += 1;
            } else if order.total == 0 {
                sales.free_orders += 1;
            } else {
                sales.gateway_orders += 1;
            }
        }
        let mut keys = Vec::new();
        let mut cards = BTreeMap::new();
        let mut customers = Vec::new();
        for row in state.open_table(names.offices())?.iter()? {
            let (key, bytes) = row?;
            let (scope, item) = split_pair(key.value());
            let kind = scope as u8;
            let is_kept = match at_go_live(kind)? {
                AtGoLive::Keep => true,
                AtGoLive::KeepWithOrder => kept.contains(&TicketId(item).order()),
                AtGoLive::KeepWithCard => self.keeps_card_row(scope, item, bytes.value(), &mut cards)?,
                AtGoLive::Remove => false,
            };
            if !is_kept {
                keys.push((scope, item));
            }
            customers.extend((kind == Customer::KIND).then_some(CustomerId(item)));
            sales.branch_sales += u64::from(kind == BranchOrder::KIND);
            sales.receipts += u64::from(kind == Receipt::KIND);
            sales.transactions += u64::from(kind == Transaction::KIND);
            sales.documents += u64::from(kind == Document::KIND);
            sales.cards += u64::from(kind == Card::KIND && !is_kept);
        }
        steps.extend(keys.chunks(STEP_ROWS as usize).map(|keys| RemovalStep::OfficeRows(keys.to_vec())));
        steps.extend(customers.chunks(STEP_ROWS as usize).map(|ids| RemovalStep::Customers(ids.to_vec())));
        let cards: Vec<CardId> = cards.into_values().collect();
        sales.kept_cards += cards.len() as u64;
        steps.extend(cards.chunks(STEP_ROWS as usize).map(|ids| RemovalStep::Cards(ids.to_vec())));
        let lengths = [
            state.open_table(names.holds())?.len()?,
            state.open_table(names.customers())?.len()?,
            state.open_table(names.gateway_calls())?.len()?,
            state.open_table(names.outbox())?.len()?,
        ];
        let count = lengths.into_iter().max().unwrap_or(0).div_ceil(u64::from(STEP_ROWS));
        steps.extend((0..count).map(|_step| RemovalStep::SalesRows(STEP_ROWS)));
        steps.extend(orders.chunks(STEP_ROWS as usize).map(|ids| RemovalStep::Orders(ids.to_vec())));
        Ok(steps)
    }

    /// Collects the `kept` cards by office and first history entry. A venue's cards precede their other rows.
    fn keeps_card_row(
        &self,
        scope: u128,
        item: u128,
        bytes: &[u8],
        kept: &mut BTreeMap<(u128, u128), CardId>,
    ) -> Result<bool, FatalError> {
        let office = scope >> 8;
        let kind = scope as u8;
        let entry = if kind == Card::KIND {
            let card: Card = record::decode(bytes)?;
            let first = history_key(card.id, 0);
            let history = self.card_history(&card, usize::MAX)?;
            let mut events = history.iter().map(|entry| entry.event);
            let latest = events.find(|event| matches!(event, CardEvent::Expired | CardEvent::Corrected));
            if card.origin == CardOrigin::Imported && latest != Some(CardEvent::Expired) {
                kept.insert((office, first), card.id);
            }
            first
        } else if kind == CardOfCode::KIND {
            history_key(record::decode::<CardOfCode>(bytes)?.0, 0)
        } else {
            item
        };
        Ok(kept.contains_key(&(office, entry)))
    }

    /// Returns the [touched](Self::touched_orders) orders of all imports. Reads every order of the ledger.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn all_touched_orders(&self) -> Result<Vec<Order>, FatalError> {
        let mut touched = Vec::new();
        let Some(rows) = self.open_office_table()? else { return Ok(touched) };
        for row in self.state.open_table(self.names.orders())?.iter()? {
            let order: Order = record::decode(row?.1.value())?;
            if order.is_imported() && !order.is_undone_import() && is_touched(rows, &order)? {
                touched.push(order);
            }
        }
        Ok(touched)
    }

    /// Returns whether a restore or recovery has discarded history, in which the installation may have gone live.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn has_lost_history(&self) -> Result<bool, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(false) };
        let is_loss = |rollback: &Rollback| rollback.cause != RollbackCause::Takeover;
        for partition in office_partitions(rows)? {
            if self.rollbacks(partition)?.iter().any(is_loss) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
