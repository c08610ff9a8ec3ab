//! Previews the refunds of canceling whole performances.
//!
//! The [sales totals](crate::reports::sales_totals::MoneyTotals::at_stake) cannot give these amounts: a purchase's fee
//! and donation are refunded with its last ticket, so they depend on which other performances are canceled.

use std::collections::BTreeMap;

use marquee_schema::Level;

use crate::command::CancellingParty;
use crate::ids::{OrderId, PerformanceId};
use crate::legacy::Steps;
use crate::levels;
use crate::money::currency::Currency;
use crate::money::{ChangeContext, PurchaseChange, PurchaseState, PurchaseView, plan};
use crate::orders::order::Order;
use crate::store::error::FatalError;
use crate::store::read::Reader;

const BATCH_SIZE: usize = 250;

impl Reader<'_> {
    /// Returns what each performance refunds if they are canceled in this sequence, in a group at feature level `level`.
    /// Amounts are in minor units.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn preview_performance_refunds(
        &self,
        performances: &[PerformanceId],
        level: Level,
        now_ms: u64,
    ) -> Result<Vec<BTreeMap<Currency, i64>>, FatalError> {
        let mut preview = Preview { ledger: self, level, now_ms, purchases: BTreeMap::new() };
        performances.iter().map(|performance| preview.cancel_performance(*performance)).collect()
    }
}

struct Preview<'r, 's> {
    ledger: &'r Reader<'s>,
    level: Level,
    now_ms: u64,
    /// The purchases with several orders, as the cancellations so far leave them.
    purchases: BTreeMap<OrderId, PurchaseState>,
}

impl Preview<'_, '_> {
    fn cancel_performance(&mut self, id: PerformanceId) -> Result<BTreeMap<Currency, i64>, FatalError> {
        let mut refunds = BTreeMap::<Currency, i64>::new();
        let mut after = None;
        loop {
            let orders = self.ledger.performance_orders(id, after, BATCH_SIZE)?;
            for order in &orders {
                let amount = self.cancel_order(order)?;
                if amount != 0 {
                    *refunds.entry(order.currency).or_default() += amount;
                }
            }
            if orders.len() < BATCH_SIZE {
                return Ok(refunds);
            }
            after = orders.last().map(|order| order.id);
        }
    }

    fn cancel_order(&mut self, order: &Order) -> Result<i64, FatalError> {
        let uses_plans = self.level >= levels::TRANSACTIONS;
        // A bank transfer may be paid in part.
        let tickets: Vec<usize> = if uses_plans && order.awaits_transfer() {
            (0..order.tickets.len()).collect()
        } else {
            order.valid_ticket_indices()
        };
        if tickets.is_empty() {
            return Ok(0);
        }
        let party = CancellingParty::Seller;
        if !uses_plans || !order.has_other_orders() {
            let purchase = PurchaseView::new(order, self.level, || self.ledger.purchase_state(order.id))?;
            return Ok(purchase.cancellation_refund(&tickets, party, self.now_ms));
        }
        let state = match self.purchases.remove(&order.purchase_id()) {
            Some(state) => Some(state),
            None => self.ledger.purchase_state(order.id)?,
        };
        let Some(state) = state else { return Ok(0) };
        let change = PurchaseChange::Cancel { tickets: &tickets, party, refund: None };
        let context = ChangeContext::for_quote(Steps::at(self.level), self.now_ms);
        let planned = plan(state, order.id, change, context)
            .map_err(|refusal| FatalError::contradiction(format!("{}: {refusal}", order.id)))?;
        self.purchases.insert(order.purchase_id(), planned.state);
        Ok(planned.quote.amount)
    }
}
