//! Journal entries as differences between an order's positions.

use crate::accounting::{self, JournalEntry, JournalLine, PaymentMethod};
use crate::apply::LedgerEntry;
use crate::levels;
use crate::orders::order::{Order, OrderStatus};
use crate::store::error::FatalError;
use crate::store::order_progress::decode_progress;
use crate::store::record;
use crate::store::tables::id_key;

impl LedgerEntry<'_> {
    /// Stores an order, and journals the change in its position.
    pub(crate) fn write_and_journal_order(&mut self, order: &Order) -> Result<(), FatalError> {
        let key = id_key(order.id.0);
        let bytes = record::encode(order);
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
        self.append_journal_row(
            order.performance.partition(),
            self.at.now_ms,
            &JournalEntry {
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
            },
        )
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
