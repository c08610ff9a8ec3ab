//! Linking guest orders to an account.

use super::history::Cause;
use crate::apply::{CommandResult, LedgerEntry};
use crate::change::OutboxTask;
use crate::command::Outcome;
use crate::holds::hold::CustomerKey;
use crate::ids::{AccountId, OrderId};
use crate::orders::history::{Actor, OrderAction};
use crate::store::tables;

impl LedgerEntry<'_> {
    /// Links the orders to `account`. Skips orders that do not exist, already have an account or have a
    /// different e-mail address, because the list comes from another group and may be stale.
    pub(crate) fn link_guest_orders(
        &mut self,
        orders: &[OrderId],
        email: &str,
        account: AccountId,
    ) -> CommandResult {
        let address = CustomerKey::from_email(email);
        let mut count = 0;
        for id in orders {
            let Some(mut order) = tables::read_order(&*self.tables.orders, *id)? else { continue };
            if order.buyer.account.is_some() || CustomerKey::from_email(&order.buyer.email) != address {
                continue;
            }
            order.buyer.account = Some(account);
            if self.counts_people() {
                self.count_for_buyer(&mut order)?;
            }
            // Tickets that the buyer transferred to their own account no longer count as transferred.
            for ticket in &mut order.tickets {
                ticket.transferred = ticket
                    .transferred
                    .take()
                    .filter(|transferred| transferred.holder.account != Some(account));
            }
            self.add_task(OutboxTask::IndexOrder { account, order: *id })?;
            self.add_remark(&mut order, OrderAction::LinkedToAccount, &Cause::by(Actor::Buyer));
            self.save_order(&mut order)?;
            count += 1;
        }
        Ok(Outcome::Treated { count })
    }
}
