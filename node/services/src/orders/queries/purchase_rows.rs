//! Lists each purchase once, although the indexes and scans find its orders one by one.
//!
//! Of a purchase's matching orders, the one with the lowest rank stands for it. A rank depends only on the order and the
//! query, so every page makes the same choice, and no cursor has to remember the purchases of earlier pages.

use std::collections::BTreeMap;

use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, Order, OrderId};

/// The order that stands for each purchase that a page has met. It saves reading a purchase once per order.
#[derive(Default)]
pub(crate) struct PurchaseRows(BTreeMap<OrderId, Option<OrderId>>);

impl PurchaseRows {
    /// Returns whether `order` stands for its purchase. `rank` returns `None` for an order that the query does not list.
    /// The oldest order wins a tie.
    pub(crate) fn is_row<R: Ord, E: From<FatalError>>(
        &mut self,
        ledger: &Reader<'_>,
        order: &Order,
        mut rank: impl FnMut(&Order) -> Result<Option<R>, E>,
    ) -> Result<bool, E> {
        if order.purchase.is_none() {
            return Ok(rank(order)?.is_some());
        }
        if let Some(chosen) = self.0.get(&order.purchase_id()) {
            return Ok(*chosen == Some(order.id));
        }
        let mut ranked = Vec::new();
        for member in ledger.purchase(order.id)?.map(|purchase| purchase.orders).unwrap_or_default() {
            ranked.extend(rank(&member)?.map(|rank| (rank, member.placed_at_ms, member.id)));
        }
        let chosen = ranked.into_iter().min().map(|(_rank, _placed_at_ms, id)| id);
        self.0.insert(order.purchase_id(), chosen);
        Ok(chosen == Some(order.id))
    }
}
