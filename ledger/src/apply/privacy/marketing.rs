//! Withdrawing [marketing consent](crate::marketing).

use crate::apply::after_sales::history::Cause;
use crate::apply::{CommandResult, LedgerEntry};
use crate::command::Outcome;
use crate::history::{Actor, OrderAction};
use crate::ids::{AccountId, OrderId};
use crate::marketing::MarketingChoice;
use crate::order::Order;

impl LedgerEntry<'_> {
    pub(in crate::apply) fn withdraw_marketing_consent(
        &mut self,
        id: OrderId,
        by: Option<AccountId>,
    ) -> CommandResult {
        let mut order = self.load_order(id)?;
        // Without an e-mail address, the order belongs to no customer.
        if !order.buyer.email.is_empty() {
            self.record_withdrawal(&mut order, &Cause::account("", by, Actor::Buyer));
            self.save_order(&mut order)?;
        }
        Ok(Outcome::Done)
    }

    /// A repeated withdrawal only advances the time, so that it overrides consent given with another order in
    /// between. The caller must save the order.
    pub(in crate::apply) fn record_withdrawal(&self, order: &mut Order, cause: &Cause<'_>) {
        let withdrawal = MarketingChoice { is_granted: false, at_ms: self.at.now_ms };
        if order.choice.marketing.replace(withdrawal).is_none_or(|previous| previous.is_granted) {
            self.add_remark(order, OrderAction::MarketingConsentWithdrawn, cause);
        }
    }
}
