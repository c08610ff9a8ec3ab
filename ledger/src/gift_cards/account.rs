//! The cards with which a signed-in buyer can pay without entering a code. They follow from the account's orders, so an
//! erasure or a change of the buyer ends them too.

use super::{Card, CardCredential, CardEntry, CardEvent, CardState, history_key};
use crate::ids::{AccountId, OfficeId, OrderId};
use crate::money::{Purchase, read_purchase};
use crate::orders::history::OrderAction;
use crate::orders::order::Order;
use crate::store::error::FatalError;
use crate::store::read::Reader;

impl Reader<'_> {
    /// Returns the orders of the purchase that `first` began, if a card paid for it or received a refund. Only these
    /// can have [cards of an account](Self::cards_of_account). It reads no order, and at most one row.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn orders_with_cards(&self, first: OrderId) -> Result<Vec<OrderId>, FatalError> {
        let stored: Option<Purchase> =
            self.read_office_record(OfficeId::for_venue(first.partition()).0, first.0)?;
        let stored =
            stored.filter(|purchase| !purchase.card_payments.is_empty() || !purchase.card_refunds.is_empty());
        Ok(stored.into_iter().flat_map(|purchase| purchase.accounts).map(|account| account.order).collect())
    }

    /// Returns the credit whose code an order shows to `account`, and the passes whose current code the account entered
    /// for that order, whatever their status. A gift card is never included, because it may have been passed on.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn cards_of_account(
        &self,
        account: AccountId,
        order: OrderId,
        now_ms: u64,
    ) -> Result<Vec<(CardCredential, CardState)>, FatalError> {
        let mut found = Vec::new();
        let order = self.order(order)?.filter(|order| order.buyer.account == Some(account));
        let (Some(order), Some(cards)) = (order, self.card_rows(now_ms)?) else { return Ok(Vec::new()) };
        let Some(purchase) = read_purchase(cards.rows, &order)? else { return Ok(Vec::new()) };
        for refund in purchase.card_refunds.iter().filter(|refund| refund.is_credit) {
            let is_shown = |card: &Card| card.order == Some(order.id) && card.code_for_buyer().is_some();
            found.extend(cards.get(refund.card)?.filter(|state| is_shown(&state.card)));
        }
        for payment in purchase.card_payments.iter().filter(|payment| payment.order == order.id) {
            if let Some(state) = cards.get(payment.card)?
                && state.card.pass.is_some()
                && has_original_account(&order)
                // An adopted history can change a code without an entry.
                && state.card.suffix() == payment.suffix
                && !self.is_replaced_since(&state.card, order.placed_at_ms)?
            {
                found.push(state);
            }
        }
        Ok(found.into_iter().map(|state| (state.card.credential.clone(), state)).collect())
    }

    fn is_replaced_since(&self, card: &Card, since_ms: u64) -> Result<bool, FatalError> {
        let office = OfficeId::for_venue(card.id.partition()).0;
        for number in (0..card.entries).rev() {
            let entry: Option<CardEntry> = self.read_office_record(office, history_key(card.id, number))?;
            let Some(entry) = entry.filter(|entry| entry.at_ms >= since_ms) else { break };
            if entry.event == CardEvent::Replaced {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// Returns whether the order's account placed it. A guest or a clerk can enter anybody's e-mail address.
fn has_original_account(order: &Order) -> bool {
    let is_reassignment = |action: &OrderAction| {
        matches!(action, OrderAction::BuyerChanged { .. } | OrderAction::LinkedToAccount)
    };
    order.replacement().is_none()
        && order.sold_by().is_none()
        && !order.remarks().any(|(_at_ms, remark)| is_reassignment(&remark.action))
}
