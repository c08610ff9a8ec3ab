//! Returns and payouts at a box office.

use crate::apply::LedgerEntry;
use crate::box_office::till_exchange::RefundSource;
use crate::ids::OrderId;
use crate::money::currency::PostingAccount;
use crate::orders::history::{Actor, OrderAction};
use crate::orders::order::{Order, RefundStatus};
use crate::orders::rules::history::Cause;
use crate::store::error::FatalError;

impl LedgerEntry<'_> {
    pub(super) fn refund_by_postings(&self, order: &Order) -> Result<RefundSource, FatalError> {
        self.other_orders(order).map(RefundSource::Postings)
    }

    #[allow(clippy::unnecessary_wraps, reason = "the current rule has the same signature")]
    pub(super) fn post_payout(
        &self,
        order: &mut Order,
        cash_increment: i64,
        clerk: &Actor,
    ) -> Result<(), FatalError> {
        let owed = order.counter_refund_amount(0);
        if owed > 0 {
            let open = order.refunds.iter_mut().filter(|refund| refund.status == RefundStatus::Requested);
            open.for_each(|refund| refund.status = RefundStatus::Settled);
            self.post_till_payout(order, owed, cash_increment, clerk);
        }
        Ok(())
    }

    /// Records that the till paid out the refunds that were just requested from `payers`.
    pub(super) fn post_shares(
        &mut self,
        payers: &[(OrderId, i64)],
        cash_increment: i64,
        clerk: &Actor,
    ) -> Result<(), FatalError> {
        for &(id, amount) in payers {
            let mut payer = self.load_linked_order(id)?;
            let newest = payer.refunds.last_mut();
            if let Some(refund) =
                newest.filter(|refund| refund.status == RefundStatus::Requested && refund.amount == amount)
            {
                refund.status = RefundStatus::Settled;
                self.post_till_payout(&mut payer, amount, cash_increment, clerk);
                self.save_order(&mut payer)?;
            }
        }
        Ok(())
    }

    fn post_till_payout(&self, order: &mut Order, amount: i64, cash_increment: i64, clerk: &Actor) {
        order.record_till_payouts(order.till_payouts(amount, cash_increment));
        self.add_posting(order, &[(PostingAccount::Gateway, -amount), (PostingAccount::Owed, amount)]);
        self.add_remark(order, OrderAction::PaidOut(amount), &Cause::by(clerk.clone()));
    }
}
