//! Passing on and withdrawing [marketing consent](crate::customers::marketing).

use crate::apply::{CommandResult, LedgerEntry};
use crate::box_office::phone_orders::PaymentLink;
use crate::command::Outcome;
use crate::customers::marketing::{EndedConsent, MAX_ENDED_CONSENTS, MarketingChoice};
use crate::ids::{AccountId, OrderId};
use crate::orders::history::{Actor, OrderAction};
use crate::orders::order::Order;
use crate::orders::rules::history::Cause;
use crate::store::error::FatalError;

impl LedgerEntry<'_> {
    pub(crate) fn withdraw_marketing_consent(&mut self, id: OrderId, by: Option<AccountId>) -> CommandResult {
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
    pub(crate) fn record_withdrawal(&self, order: &mut Order, cause: &Cause<'_>) {
        let withdrawal = MarketingChoice { is_granted: false, at_ms: self.at.now_ms };
        if order.choice.marketing.replace(withdrawal).is_none_or(|previous| previous.is_granted) {
            self.add_remark(order, OrderAction::MarketingConsentWithdrawn, cause);
        }
    }

    /// Gives a phone order the consent that its clerk recorded, unless the buyer gave it again at checkout.
    pub(crate) fn inherit_link_consent(&mut self, id: OrderId, link: &PaymentLink) -> Result<(), FatalError> {
        if link.consent_at_ms.is_none() {
            return Ok(());
        }
        let mut order = self.load_linked_order(id)?;
        order.choice.marketing = order.choice.marketing.or_else(|| link.consent_of(&order.buyer));
        self.save_order(&mut order)
    }

    /// Removes the choice of a buyer whom the order loses. The caller must save the order.
    pub(crate) fn remove_marketing_choice(&mut self, order: &mut Order) -> Result<(), FatalError> {
        self.record_ended_consent(order, "")?;
        order.choice.marketing = None;
        Ok(())
    }

    /// Records that the order's choice, if it has one, no longer applies to `email`. A withdrawal counts too, because a
    /// mailing list may not have read it yet. An entry without an e-mail address replaces all others.
    pub(crate) fn record_ended_consent(&mut self, order: &Order, email: &str) -> Result<(), FatalError> {
        if !self.has_customers() || order.choice.marketing.is_none() {
            return Ok(());
        }
        let email = email.to_lowercase();
        let mut supplement = self.load_supplement(order.id)?;
        let ended = &mut supplement.ended_consents;
        ended.retain(|earlier| !email.is_empty() && earlier.email != email);
        if ended.len() >= MAX_ENDED_CONSENTS {
            ended.remove(0);
        }
        ended.push(EndedConsent { performance: order.performance, at_ms: self.at.now_ms, email });
        self.save_supplement(order.id, &supplement)
    }
}
