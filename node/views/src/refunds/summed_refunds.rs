//! The money in the e-mail about an exchange, about canceling all remaining dates, or about refunds that were paid
//! together. The ledger grants a refund for each payment or date, and the e-mail adds up those that reach the buyer the
//! same way.

use marquee_ledger::change::OrderNotice;
use marquee_ledger::gift_cards::CardRefund;
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::money::{EXCHANGE_REFUND_REASON, PurchaseState, granting_orders};
use marquee_ledger::orders::history::OrderAction;
use marquee_ledger::orders::order::{RefundId, RefundStatus};
use marquee_ledger::refunds::remaining_dates::PurchaseCancellation;
use marquee_ledger::{Currency, Order, OrderId};
use marquee_services::orders::history::sum;
use marquee_texts::Texts;

use super::refund_text::describe_refund_with_amount;
use crate::gift_cards::refund_text::CardRefundTexts;

/// Returns the paragraphs of the e-mail about canceling all remaining dates.
pub(crate) fn describe_remaining_dates(
    texts: Texts,
    order: &Order,
    state: &PurchaseState,
    cancellation: &PurchaseCancellation,
    cards: &CardRefundTexts<'_>,
    is_pass: bool,
) -> Vec<String> {
    let mut paragraphs = vec![texts.t("email-remaining-canceled").into_owned()];
    let ends_subscription = cancellation.ends_subscription && !is_pass;
    paragraphs.extend(ends_subscription.then(|| texts.t("email-subscription-ended").into_owned()));
    paragraphs.extend(describe_refunds(texts, order.currency, state, &cancellation.refunds, cards));
    paragraphs.extend(describe_invoice_credit(texts, order.currency, cancellation.credited));
    paragraphs
}

/// States how the difference of the exchange that booked `order` reaches the buyer.
pub(crate) fn describe_exchange_refunds(
    texts: Texts,
    order: &Order,
    state: &PurchaseState,
    cards: &CardRefundTexts<'_>,
) -> Vec<String> {
    let Some(replaced) = order.replacement().map(|replacement| replacement.order) else { return Vec::new() };
    let exchange =
        order.remarks().find(|(_at_ms, remark)| remark.action == OrderAction::ExchangedFrom(replaced));
    let Some((at_ms, _remark)) = exchange else { return Vec::new() };
    let mut refunds = Vec::new();
    for payer in &state.orders {
        let granted = payer.refunds.iter().zip(granting_orders(payer, &state.orders));
        for (index, (refund, granting)) in (0..=u16::MAX).zip(granted) {
            if granting == replaced
                && refund.requested_at_ms == at_ms
                && refund.reason == EXCHANGE_REFUND_REASON
            {
                refunds.push((payer.id, RefundId(index)));
            }
        }
    }
    let postings =
        state.orders.iter().flat_map(|order| &order.postings).filter(|posting| posting.at_ms == at_ms);
    let invoiced: i64 = postings.map(|posting| sum(posting, PostingAccount::Receivable)).sum();
    let mut paragraphs = describe_refunds(texts, order.currency, state, &refunds, cards);
    paragraphs.extend(describe_invoice_credit(texts, order.currency, -invoiced));
    paragraphs
}

/// Returns whether the notice repeats the e-mail about an exchange. The ledger sends one for an imported order.
pub(crate) fn repeats_exchange(order: &Order, notice: OrderNotice) -> bool {
    let OrderNotice::Refunded { refund } = notice else { return false };
    order.is_imported()
        && order.refunds.get(usize::from(refund.0)).is_some_and(|refund| {
            refund.status == RefundStatus::Requested && refund.reason == EXCHANGE_REFUND_REASON
        })
}

/// `refunds` has the paying order of each.
pub(crate) fn describe_refunds(
    texts: Texts,
    currency: Currency,
    state: &PurchaseState,
    refunds: &[(OrderId, RefundId)],
    cards: &CardRefundTexts<'_>,
) -> Vec<String> {
    let mut to_cards: Vec<CardRefund> = Vec::new();
    // Refunds whose sentences differ only in the amount become one.
    let mut payouts: Vec<(Option<String>, &Order, RefundId, i64)> = Vec::new();
    let mut total = 0;
    for (payer, id) in refunds.iter().copied() {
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

    let mut paragraphs = Vec::new();
    let parts = payouts.len() + to_cards.len();
    for (_sentence, payer, id, amount) in payouts {
        paragraphs.extend(describe_refund_with_amount(texts, payer, id, amount));
    }
    paragraphs.extend(to_cards.iter().map(|refund| cards.describe(refund)));
    if parts > 1 {
        paragraphs.insert(0, texts.with("email-refund-sum", "amount", texts.money(total, currency)));
    }
    paragraphs
}

fn describe_invoice_credit(texts: Texts, currency: Currency, credited: i64) -> Option<String> {
    (credited > 0).then(|| texts.with("email-invoice-credited", "amount", texts.money(credited, currency)))
}
