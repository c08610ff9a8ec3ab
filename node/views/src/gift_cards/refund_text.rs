//! The sentences in e-mails about refunds to gift cards, passes and credit.

use marquee_ledger::change::OrderNotice;
use marquee_ledger::gift_cards::{Card, CardRefund};
use marquee_ledger::money::{Purchase, PurchaseState};
use marquee_ledger::orders::order::{RefundId, RefundStatus};
use marquee_ledger::{Currency, Order, OrderId};
use marquee_services::gift_cards::queries::cards::CardSelection;
use marquee_services::gift_cards::query_cards;
use marquee_services::problem::Problem;
use marquee_texts::Texts;

use crate::gift_cards::wording::{describe_card_refund, describe_credit};
use crate::messaging::emails::MessageComposer;

/// Words a purchase's refunds to cards.
pub(crate) struct CardRefundTexts<'p> {
    texts: Texts,
    purchase: &'p Purchase,
    currency: Currency,
    venue: &'p str,
    /// The purchase's credit, if it has any.
    cards: Vec<Card>,
}

impl CardRefundTexts<'_> {
    /// Returns the sentence for a refund, or `None` if it did not go to a card.
    pub(crate) fn get(&self, order: OrderId, refund: RefundId) -> Option<String> {
        let found =
            self.purchase.card_refunds.iter().find(|part| (part.order, part.refund) == (order, refund));
        found.map(|refund| self.describe(refund))
    }

    pub(crate) fn describe(&self, refund: &CardRefund) -> String {
        if !refund.is_credit {
            let returned = describe_card_refund(self.texts, self.purchase, refund, self.currency);
            return format!("{returned} {}", self.texts.t("cards-refund-lost"));
        }
        let code = self.cards.iter().find(|card| card.id == refund.card).and_then(Card::code_for_buyer);
        describe_credit(self.texts, &self.texts.money(refund.amount, self.currency), self.venue, code)
    }
}

/// Returns the notice's refund if it, or another part of the same change, may have gone to a card.
pub(crate) fn possible_card_refund(order: &Order, notice: OrderNotice) -> Option<RefundId> {
    let (OrderNotice::Cancelled { refund: Some(refund) }
    | OrderNotice::Refunded { refund }
    | OrderNotice::RefundSent { refund }) = notice
    else {
        return None;
    };
    let at_ms = order.refunds.get(usize::from(refund.0))?.requested_at_ms;
    let mut parts = order.refunds.iter().filter(|part| part.requested_at_ms == at_ms);
    parts.any(|part| part.status == RefundStatus::PaidOtherwise).then_some(refund)
}

impl MessageComposer {
    pub(crate) async fn card_refund_texts<'p>(
        &self,
        texts: Texts,
        order: &Order,
        state: &'p PurchaseState,
        venue: &'p str,
    ) -> Result<CardRefundTexts<'p>, Problem> {
        let purchase = &state.purchase;
        let mut cards = Vec::new();
        if purchase.card_refunds.iter().any(|refund| refund.is_credit) {
            let found =
                query_cards(&self.0.replica, order.id.partition(), CardSelection::PurchaseCards(order.id))
                    .await?;
            cards.extend(found.cards.into_iter().map(|known| known.card));
        }
        Ok(CardRefundTexts { texts, purchase, currency: order.currency, venue, cards })
    }
}
