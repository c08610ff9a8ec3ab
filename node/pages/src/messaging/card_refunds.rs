//! The sentences in e-mails about refunds to gift cards, passes and credit.

use marquee_cluster::queries::cards::CardSelection;
use marquee_http::Problem;
use marquee_http::selling::card_text::{describe_card_refund, describe_credit};
use marquee_ledger::change::OrderNotice;
use marquee_ledger::commerce::PurchaseState;
use marquee_ledger::order::{RefundId, RefundStatus};
use marquee_ledger::{Order, OrderId};
use marquee_services::selling::gift_cards::query_cards;
use marquee_texts::Texts;

use super::emails::MessageComposer;

/// A sentence for each of a purchase's refunds to a card.
#[derive(Default)]
pub(super) struct CardRefundTexts(Vec<(OrderId, RefundId, String)>);

impl CardRefundTexts {
    pub(super) fn get(&self, order: OrderId, refund: RefundId) -> Option<String> {
        self.0.iter().find(|entry| (entry.0, entry.1) == (order, refund)).map(|entry| entry.2.clone())
    }
}

/// Returns the notice's refund if it, or another part of the same change, may have gone to a card.
pub(super) fn possible_card_refund(order: &Order, notice: OrderNotice) -> Option<RefundId> {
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
    pub(super) async fn card_refund_texts(
        &self,
        texts: Texts,
        order: &Order,
        state: &PurchaseState,
        venue: &str,
    ) -> Result<CardRefundTexts, Problem> {
        let refunds = &state.purchase.card_refunds;
        let mut cards = Vec::new();
        if refunds.iter().any(|refund| refund.is_credit) {
            cards =
                query_cards(&self.0.replica, order.id.partition(), CardSelection::PurchaseCards(order.id))
                    .await?
                    .cards;
        }
        let mut sentences = Vec::new();
        for refund in refunds {
            let sentence = if refund.is_credit {
                let code = cards
                    .iter()
                    .find(|known| known.card.id == refund.card)
                    .and_then(|known| known.card.code_for_buyer());
                describe_credit(texts, &texts.money(refund.amount, order.currency), venue, code)
            } else {
                describe_card_refund(texts, &state.purchase, refund, order.currency)
            };
            sentences.push((refund.order, refund.refund, sentence));
        }
        Ok(CardRefundTexts(sentences))
    }
}
