//! The tax in the price of an [imported](crate::imports) ticket, which another system has declared.

use super::{Amount, ChargeKind, Transaction};
use crate::accounting::TaxClass;
use crate::orders::order::Order;
use crate::pricing::Percent;

impl Transaction {
    /// Splits the charges that reverse exchanged tickets of an imported `order` into net and tax. The new tickets are
    /// taxed in full, so the seller would otherwise pay tax twice. `rate` is that of the order's performance.
    pub(crate) fn reverse_imported_tax(&mut self, order: &Order, rate: Option<Percent>) {
        if !order.is_imported() {
            return;
        }
        let split = |gross: i64| {
            let net = rate.map_or(gross, |rate| gross.signum() * rate.net_of(gross.abs()));
            Amount::new(net, gross - net)
        };
        let reversals = self.charges.iter().filter(|charge| charge.kind == ChargeKind::Reversal);
        // An imported order has one line for each ticket.
        let exchanged: Vec<_> = reversals
            .filter_map(|charge| charge.line)
            .filter(|(index, _item)| order.exchanged_for(usize::from(*index)).is_some())
            .collect();
        for line in exchanged {
            // Splitting the running sum rounds the line's tax only once.
            let mut sum = Amount::ZERO;
            for charge in &mut self.charges {
                // An adopted order can be sold and exchanged in one transaction.
                if charge.line == Some(line) && charge.kind != ChargeKind::Sale {
                    charge.rate = rate.map_or(TaxClass::None, TaxClass::Rate);
                    charge.amount = split(sum.gross() + charge.amount.gross()) - sum;
                    sum += charge.amount;
                }
            }
        }
    }
}
