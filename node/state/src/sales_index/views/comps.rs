//! Complimentary orders, which make up the guest lists. The key is the performance, followed by the order's id.

use marquee_ledger::{FatalError, Order, OrderId, PerformanceId};

use crate::sales_index::entries::Entries;
use crate::sales_index::{Direction, KeyRange, SalesIndex, Scope, View, id_at};

impl SalesIndex {
    /// Returns a performance's [comps](Order::is_comp), including canceled ones, oldest first. It is `None` while the
    /// index is incomplete.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn comps(&self, performance: PerformanceId) -> Result<Option<Vec<OrderId>>, FatalError> {
        let venues = [performance.partition()];
        if !self.covers(&venues)? {
            return Ok(None);
        }
        let scopes = self.scopes(View::Comps, &venues, None)?;
        let prefix = performance.0.to_be_bytes();
        let mut orders = Vec::new();
        for row in self.scan(View::Comps, &scopes, &KeyRange::prefixed(&prefix), Direction::Ascending)? {
            orders.push(OrderId(id_at(row?.key(), prefix.len())?));
        }
        Ok(Some(orders))
    }
}

pub(super) fn add_order(entries: &mut Entries, order: &Order, scope: Scope) {
    if order.is_comp() {
        let key: [&[u8]; 2] = [&order.performance.0.to_be_bytes(), &order.id.0.to_be_bytes()];
        entries.post(View::Comps, scope, &key, Vec::new());
    }
}
