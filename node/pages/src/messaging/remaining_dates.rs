//! The money in the one e-mail about canceling all remaining dates. The ledger grants refunds for each date, and the
//! e-mail adds up those that reach the buyer the same way.

use marquee_ledger::Order;
use marquee_ledger::cards::CardRefund;
use marquee_ledger::commerce::{PurchaseCancellation, PurchaseState};
use marquee_ledger::order::RefundId;
use marquee_texts::Texts;

use super::gift_card_refunds::CardRefundTexts;
use super::refund_text::describe_refund_with_amount;

/// Returns the e-mail's paragraphs.
pub(super) fn describe_remaining_dates(
    texts: Texts,
    order: &Order,
    state: &PurchaseState,
    cancellation: &PurchaseCancellation,
    cards: &CardRefundTexts<'_>,
) -> Vec<String> {
    let money = |amount: i64| texts.money(amount, order.currency);
    let mut to_cards: Vec<CardRefund> = Vec::new();
    // Refunds whose sentences differ only in the amount become one.
    let mut payouts: Vec<(Option<String>, &Order, RefundId, i64)> = Vec::new();
    let mut total = 0;
    for (payer, id) in cancellation.refunds.iter().copied() {
        let Some(payer) = state.orders.iter().find(|order| order.id == payer) else { continue };
        let Some(refund) = payer.refunds.get(usize::from(id.0)) else { continue };
        total += refund.amount;
        if let Some(part) =
            state.purchase.card_refunds.iter().find(|part| (part.order, part.refund) == (payer.id, id))
        {
            if let Some(earlier) = to_cards.iter_mut().find(|earlier| earlier.card == part.card) {
                earlier.amount += part.amount;
                earlier.visits += part.visits;
            } else {
                to_cards.push(*part);
            }
            continue;
        }
        let sentence = describe_refund_with_amount(texts, payer, id, 0);
        if let Some((.., amount)) = payouts.iter_mut().find(|(known, ..)| *known == sentence) {
            *amount += refund.amount;
        } else {
            payouts.push((sentence, payer, id, refund.amount));
        }
    }

    let mut paragraphs = vec![texts.t("email-remaining-canceled").into_owned()];
    paragraphs
        .extend(cancellation.ends_subscription.then(|| texts.t("email-subscription-ended").into_owned()));
    let parts = payouts.len() + to_cards.len();
    for (_sentence, payer, id, amount) in payouts {
        paragraphs.extend(describe_refund_with_amount(texts, payer, id, amount));
    }
    paragraphs.extend(to_cards.iter().map(|refund| cards.describe(refund)));
    if parts > 1 {
        paragraphs.push(texts.with("email-refund-sum", "amount", money(total)));
    }
    if cancellation.credited > 0 {
        paragraphs.push(texts.with("email-invoice-credited", "amount", money(cancellation.credited)));
    }
    paragraphs
}
