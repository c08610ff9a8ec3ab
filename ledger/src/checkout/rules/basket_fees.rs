//! Records in a new purchase which order fees its orders share.

use crate::apply::LedgerEntry;
use crate::money::{Item, Purchase};
use crate::orders::order::Order;
use crate::pricing::{LineKind, SaleKind, highest_fixed_fees};
use crate::store::error::FatalError;
use crate::store::tables;
use crate::store::tables::PerformanceRecord;

impl LedgerEntry<'_> {
    /// Marks the fixed order fees of a basket, so that its other order fees end with their own tickets.
    pub(crate) fn mark_shared_fees(
        &self,
        purchase: &mut Purchase,
        orders: &[Order],
    ) -> Result<(), FatalError> {
        if orders.len() < 2 {
            return Ok(());
        }
        purchase.has_separate_fees = true;
        let mut records = Vec::new();
        for (index, order) in orders.iter().enumerate() {
            if order.lines().iter().any(|line| line.kind == LineKind::OrderFee) {
                let record: Option<PerformanceRecord> =
                    tables::read_record(&*self.tables.offers, order.performance.0)?;
                records.extend(record.map(|record| (index, record)));
            }
        }
        let kind = if orders[0].is_paid_at_counter() { SaleKind::Counter } else { SaleKind::Online };
        let (owner, fixed) =
            highest_fixed_fees(records.iter().map(|(index, record)| (*index, &record.terms)), kind);
        let fees = purchase.accounts[owner].lines.iter_mut().filter(|line| line.item == Item::OrderFee);
        for line in fees.rev().take(fixed.len()) {
            line.is_shared = true;
        }
        Ok(())
    }
}
