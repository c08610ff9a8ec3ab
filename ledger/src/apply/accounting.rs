//! Appending to the [accounting journal](crate::accounting), and closing its periods.

use super::{CommandResult, LedgerEntry};
use crate::accounting::{
    self, AccountingPeriod, DayBoundary, JournalEntry, JournalHead, JournalLine, PaymentMethod, PeriodClosing,
};
use crate::command::Outcome;
use crate::error::FatalError;
use crate::ids::OfficeId;
use crate::office::rows::OfficeRows;
use crate::order::{Order, OrderStatus};
use crate::order_progress::decode_progress;
use crate::refusal::Refusal;
use crate::tables::id_key;
use crate::{levels, record};

impl LedgerEntry<'_> {
    /// Stores an order, and journals the change in its position.
    pub(super) fn write_order(&mut self, order: &Order) -> Result<(), FatalError> {
        let (key, bytes) = (id_key(order.id.0), record::encode(order));
        if self.level < levels::ORDER_LINES || order.capture_posting().is_none() {
            return self.tables.orders.insert(&key, &bytes);
        }
        let replaced = self.tables.orders.replace(&key, &bytes, |stored| stored_position(order, stored))?;
        let (before, earlier_postings) = replaced.unwrap_or_default();
        let lines = accounting::difference(&before, order.position());
        if lines.is_empty() {
            return Ok(());
        }
        let method = order.journal_method();
        let reference = order.intent.as_ref().filter(|_intent| method == PaymentMethod::Gateway);
        self.append_journal_entry(&JournalEntry {
            at_ms: self.at.now_ms,
            sold_at_ms: order.placed_at_ms,
            order: order.id,
            performance: order.performance,
            event: order.event,
            channel: order.journal_channel(),
            method,
            gateway_reference: reference.cloned().unwrap_or_default(),
            currency: order.currency,
            lines,
            earlier_postings,
        })
    }

    pub(super) fn close_period(&mut self, closing: &PeriodClosing) -> CommandResult {
        let PeriodClosing { venue, last_entry, until_ms, time_zone, by } = closing;
        let (rows, scope) = (&mut self.tables.offices, OfficeId::for_venue(venue.partition()).0);
        let previous: Option<AccountingPeriod> =
            match rows.items_down_from::<AccountingPeriod>(scope, u128::MAX, 1)?.pop() {
                Some(end) => rows.one(scope, end)?,
                None => None,
            };
        let open_from = previous.as_ref().map_or(0, |previous| u128::from(previous.last_entry) + 1);
        let first = rows.some::<JournalEntry>(scope, open_from, 1)?.pop();
        let last = rows.one::<JournalEntry>(scope, (*last_entry).into())?;
        let (Some((first_entry, first)), Some(last), true) =
            (first, last, u128::from(*last_entry) >= open_from)
        else {
            return Err(Refusal::NothingToClose.into());
        };
        // All checks passed; no rejection past this point.
        let from_ms = previous.map_or(first.at_ms, |previous| previous.until_ms);
        let period = AccountingPeriod {
            first_entry: first_entry as u64,
            last_entry: *last_entry,
            from_ms,
            until_ms: last.at_ms.saturating_add(1).max(*until_ms).max(from_ms),
            time_zone: time_zone.clone(),
            closed_at_ms: self.at.now_ms,
            closed_by: *by,
        };
        rows.put_record(scope, (*last_entry).into(), &period)?;
        Ok(Outcome::Done)
    }

    fn append_journal_entry(&mut self, entry: &JournalEntry) -> Result<(), FatalError> {
        let (venue, scope) = (entry.performance.partition(), entry.performance.office().0);
        let previous = match self.memory.journal_heads.get(&venue) {
            Some(head) => Some(*head),
            None => accounting::read_head(&*self.tables.offices, scope)?,
        };
        let next = previous.map_or(1, |previous| previous.number.saturating_add(1));
        let head =
            JournalHead::new(next.max(accounting::series_start(self.rollback_epoch(venue))), entry.at_ms);
        if previous.is_none_or(|previous| previous.day != head.day) {
            for boundary in previous.into_iter().chain([head]) {
                self.tables.offices.put_record(scope, boundary.boundary_key(), &DayBoundary)?;
            }
        }
        self.memory.journal_heads.insert(venue, head);
        self.tables.offices.put_record(scope, head.number.into(), entry)
    }
}

/// Returns the position and the number of postings of the stored version that `order` replaces.
fn stored_position(order: &Order, stored: &[u8]) -> Result<(Vec<JournalLine>, u32), FatalError> {
    // In a purchase, the only posting is the one that has just booked the order. That saves decoding the old version.
    if order.status == OrderStatus::Booked
        && order.postings.len() == 1
        && decode_progress(stored)?.0 == OrderStatus::AwaitingPayment
    {
        return Ok((Vec::new(), 0));
    }
    let stored: Order = record::decode(stored)?;
    // The cast is safe: refunds and remarks are limited, and each causes few postings.
    Ok((stored.position(), stored.postings.len() as u32))
}
