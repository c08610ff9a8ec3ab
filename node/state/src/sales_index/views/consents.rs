//! Orders that were placed with marketing consent, which has not been withdrawn on them. The key is the [`Recency`].

use marquee_ledger::{FatalError, Order};

use super::orders::{Recency, recency};
use crate::sales_index::entries::Entries;
use crate::sales_index::{Direction, KeyRange, SalesIndex, Scope, View, bytes_at};

impl SalesIndex {
    /// Returns the first `limit` orders with marketing consent behind the position `after`, paid or not.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn orders_with_consent(
        &self,
        scopes: &[Scope],
        after: &Recency,
        limit: usize,
    ) -> Result<Vec<Recency>, FatalError> {
        let rows =
            self.scan(View::Consents, scopes, &KeyRange::default().above(after), Direction::Ascending)?;
        rows.take(limit).map(|row| bytes_at(row?.key(), 0)).collect()
    }
}

pub(super) fn add_order(entries: &mut Entries, order: &Order, scope: Scope) {
    if order.choice.marketing.is_some_and(|choice| choice.is_granted) {
        entries.post(View::Consents, scope, &[&recency(order.placed_at_ms, order.id)], Vec::new());
    }
}
