//! Sales totals from the present state of each order, which changes past days.

use crate::apply::LedgerEntry;
use crate::orders::order::{Order, OrderStatus};
use crate::store::error::FatalError;
use crate::store::order_progress::read_order_progress;
use crate::store::tables;

impl LedgerEntry<'_> {
    /// Subtracts the order's stored version, and adds the new one.
    pub(crate) fn recount_order(&mut self, order: &Order) -> Result<(), FatalError> {
        if let Some(turnover) = self.memory.sales_totals_mut(&self.tables, order.performance)?
            && order.id <= turnover.through
        {
            match read_order_progress(&*self.tables.orders, order.id)? {
                None => {}
                Some((OrderStatus::AwaitingPayment, _)) => turnover.subtract_waiting(),
                Some(_) => {
                    if let Some(before) = tables::read_order(&*self.tables.orders, order.id)? {
                        turnover.subtract(&before);
                    }
                }
            }
            turnover.add(order);
        }
        Ok(())
    }
}
